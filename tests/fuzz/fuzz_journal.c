//  fuzz_journal: a core that recovers from blocks of another source
//  SPDX-License-Identifier: MPL-2.0
//
//  An input that begins with 0xc1, which is invalid msgpack, is used as a block. Any
//  other input consists of journal records, one msgpack value each, and a nil ends a
//  block. The target adds a valid header and checksum, so that the broker reads the
//  records. The broker may refuse such a journal. If it accepts the journal, its core
//  must run for hours of simulated time, and a replay of the journal that it writes must
//  give the same state.

#include "tests/fuzz/fuzz.h"
#include "tests/support/core_fixture.h"

#include <stdlib.h>
#include <string.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#define BLOCKS_MAX 16

static void
s_put (uint8_t *at, uint64_t value)
{
    for (size_t index = 0; index < 8; index++)
        at [index] = (uint8_t) (value >> (8 * index));
}

//  Creates a journal block with the given records. The caller frees the block.

static uint8_t *
s_block (uint64_t number, stint_bytes_t records, size_t *size)
{
    *size = JOURNAL_HEADER + records.size;
    uint8_t *block = malloc (*size);
    must (block, "no memory");
    memcpy (block, "STINTBL1", 8);
    s_put (block + 8, number);
    s_put (block + 16, 1 + number / 4);
    s_put (block + 24, 1000 * number);
    s_put (block + 32, 1);
    s_put (block + 40, 1);
    s_put (block + 48, *size);
    if (records.size > 0)
        memcpy (block + JOURNAL_HEADER, records.data, records.size);
    uint64_t before = XXH3_64bits (block, 56);
    s_put (block + 56, XXH3_64bits_withSeed (block + JOURNAL_HEADER, records.size, before));
    return block;
}

//  Replays the input as one journal block, first unchanged, and then with a valid size
//  and checksum.

static void
s_try_raw (stint_bytes_t bytes)
{
    journal_header_t header;
    uint8_t *copy = fuzz_copy (bytes.data, bytes.size);
    journal_check ((stint_bytes_t){copy, bytes.size}, &header);
    if (bytes.size >= JOURNAL_HEADER) {
        s_put (copy + 48, bytes.size);
        uint64_t before = XXH3_64bits (copy, 56);
        s_put (copy + 56, XXH3_64bits_withSeed (copy + JOURNAL_HEADER,
                                                bytes.size - JOURNAL_HEADER, before));
        const char *fault = journal_check ((stint_bytes_t){copy, bytes.size}, &header);
        bool known =
            memcmp (copy, "STINTBL", 7) == 0 && (copy [7] == '1' || copy [7] == '2');
        must (!fault == known, "checked wrongly");
    }
    free (copy);
}

//  Returns the number of bytes before the nil that ends the block.

static size_t
s_find_end (stint_bytes_t bytes)
{
    size_t at = 0;
    while (at < bytes.size && bytes.data [at] != 0xc0) {
        size_t items = SIZE_MAX;
        stint_bytes_t left = {bytes.data + at, bytes.size - at};
        size_t size = stint_pack_measure (left, STINT_PACK_DEPTH, &items);
        if (size == 0)
            return bytes.size;
        at += size;
    }
    return at;
}

//  Lets the core run after the replay, and then simulates a second restart, which replays
//  the original blocks and the new ones.

static void
s_go_on (rig_t *rig)
{
    rig_turn (rig);
    uint32_t session = core_open (rig->core, rig->now, NULL);
    rig->peers [session]++;
    rig_begin (rig, STP_READY);
    rig_number (rig, 'r', 1);
    rig_number (rig, 'w', 1);
    rig_number (rig, 'c', 10);
    rig_groups (rig, (const char *const []){"a", "b"}, 2);
    rig_send (rig, session);
    rig_pass (rig, 5000);
    rig_pass (rig, 3700000);
    rig_crash (rig, rig->sealed);
}

//  Adds a block to the fake disk of the test, and replays it.

static const char *
s_replay (rig_t *rig, stint_bytes_t records)
{
    size_t size;
    uint8_t *block = s_block (++rig->sealed, records, &size);
    rig->blocks [rig->sealed] = (rig_block_t){block, size, 0};
    rig->durable = rig->sealed;
    return core_replay (rig->core, rig->sealed, (stint_bytes_t){block, size});
}

int
fuzz_journal (const uint8_t *data, size_t size)
{
    stint_bytes_t left = {data, size};
    if (size > 0 && data [0] == 0xc1) {
        s_try_raw ((stint_bytes_t){data + 1, size - 1});
        return 0;
    }
    state_limits_t limits = rig_limits ();
    limits.tasks = 32;
    limits.above = 64;
    limits.groups = 4;
    limits.batches = 3;
    limits.producers = 3;
    limits.sessions = 4;
    limits.pasts = 16;
    limits.events = 4;
    limits.block = 100;
    rig_t *rig = rig_new (&limits);
    core_destroy (&rig->core);
    rig->core = core_new (&limits, 1);
    rig->slack = 2000;
    journal_set_slack (core_journal (rig->core), rig->slack);
    rig->room = BLOCKS_MAX + 1;
    rig->blocks = calloc (rig->room, sizeof *rig->blocks);
    must (rig->blocks, "no memory");
    const char *fault = NULL;
    while (!fault && left.size > 0 && rig->sealed < BLOCKS_MAX) {
        size_t end = s_find_end (left);
        fault = s_replay (rig, (stint_bytes_t){left.data, end});
        size_t taken = end < left.size ? end + 1 : end;
        left = (stint_bytes_t){left.data + taken, left.size - taken};
    }
    rig->epoch = 100;
    if (!fault && !core_recovered (rig->core, rig->now, rig->epoch))
        s_go_on (rig);
    rig_destroy (&rig);
    return 0;
}
