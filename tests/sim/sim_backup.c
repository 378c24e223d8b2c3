//  sim_backup: copies the store of a simulated broker while it runs
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/sim_backup.h"

#include "broker/backup/backups.h"
#include "broker/core/policy/disk_reserve.h"
#include "common/text/stint_text.h"

#include <string.h>

#define READS_MAX 200  //  Most requests for one backup

//  The store that the backup reads, as the broker's engine sees it.

struct store {
    sim_t *sim;
};

static store_t s_store;

static struct {
    backups_t *backups;    //  Running backups of the broker; null: no broker runs
    uint64_t id;           //  Number of the running backup; 0: none
    uint64_t after;        //  All blocks up to this one were read
    uint64_t last;         //  Last block of the backup
    size_t behind;         //  Bytes of the file up to the end of that block
    uint32_t reads;        //  Number of requests
    bool complete;         //  The file is complete
    stint_writer_t file;   //  Bytes of the file
    stint_backup_t check;  //  Checks the file
} s_copy;

//  ---------------------------------------------------------------------------------
//  The engine

static uint64_t
s_epoch (const store_t *store)
{
    return store->sim->disk.epoch;
}

static uint64_t
s_durable (const store_t *store)
{
    return store->sim->disk.confirmed;
}

static stint_bytes_t
s_read (store_t *store, uint64_t number, size_t offset, size_t size)
{
    sim_t *sim = store->sim;
    sim_disk_t *disk = &sim->disk;
    stint_bytes_t none = {NULL, 0};
    sim_audit (sim, number > disk->trimmed && number <= disk->confirmed, "S5",
               "block %lu is needed for a backup, and is not on the disk", number);
    stint_bytes_t block = sim_disk_read (disk, number);
    if (disk->unreadable || offset > block.size || size > block.size - offset)
        return none;
    return (stint_bytes_t){block.data + offset, size};
}

static const store_engine_t s_engine = {
    .name = "sim", .epoch = s_epoch, .durable = s_durable, .read = s_read};

void
sim_backup_open (sim_t *self)
{
    sim_backup_close ();
    s_store.sim = self;
    if (self->plan.faults [SIM_RESTORE])
        s_copy.backups = backups_new (&s_engine, &s_store, self->broker.journal);
}

void
sim_backup_close (void)
{
    s_copy.id = 0;
    backups_destroy (&s_copy.backups);
}

uint64_t
sim_backup_trim (sim_t *self, uint64_t trim)
{
    bool full = disk_is_short (self->broker.core);
    return s_copy.backups ? backups_trim (s_copy.backups, self->broker.now, trim, full)
                          : trim;
}

//  ---------------------------------------------------------------------------------
//  The client

void
sim_backup_forget (void)
{
    s_copy.id = 0;
    s_copy.complete = false;
    s_copy.file.size = 0;
    stint_backup_stop (&s_copy.check);
}

bool
sim_backup_runs (void)
{
    return s_copy.id > 0;
}

stint_bytes_t
sim_backup_file (void)
{
    return s_copy.complete ? stint_writer_bytes (&s_copy.file) : (stint_bytes_t){NULL, 0};
}

//  Asks the broker for a part of the backup. Returns null, or an error message.

static const char *
s_ask (sim_t *self, const char *operation, stint_writer_t *answer)
{
    stint_message_t message = {.command = STP_BACKUP, .worker = s_copy.id};
    message.operation = stint_bytes_of (operation);
    message.after = s_copy.after;
    message.cursor = s_copy.file.size - s_copy.behind;
    answer->size = 0;
    return backups_answer (s_copy.backups, self->broker.now, &message, answer);
}

static uint64_t
s_number (const stint_writer_t *answer, const char *name)
{
    stint_reader_t reader = stint_reader_of (stint_writer_bytes (answer));
    for (uint32_t pairs = stint_read_map (&reader); pairs > 0; pairs--) {
        if (stint_text_is (stint_read_bytes (&reader), name))
            return stint_read_number (&reader);
        stint_read_skip (&reader);
    }
    return 0;
}

static bool
s_put (stint_bytes_t bytes)
{
    stint_write_raw (&s_copy.file, bytes);
    return stint_backup_take (&s_copy.check, bytes);
}

void
sim_backup_begin (sim_t *self)
{
    static stint_writer_t answer;
    uint8_t head [STINT_BACKUP_PART];
    sim_backup_forget ();
    s_copy.id = ++self->names;
    s_copy.reads = 0;
    s_copy.after = s_copy.behind = 0;
    const char *fault = s_ask (self, "begin", &answer);
    if (fault) {
        sim_story (self, "backup", 0, "is refused: %s", fault);
        s_copy.id = 0;
        return;
    }
    stint_backup_head_t known = {.first = s_number (&answer, "first"),
                                 .last = s_number (&answer, "last"),
                                 .at = self->now / 1000,
                                 .version = "sim"};
    //  A standby that has taken over may not have deleted all blocks yet that the leader
    //  before has deleted. In the simulation both have the same disk
    if (known.first <= self->disk.trimmed) {
        sim_backup_forget ();
        return;
    }
    s_copy.after = known.first - 1;
    s_copy.last = known.last;
    stint_backup_start (&s_copy.check);
    stint_backup_write_head (&known, head);
    s_put ((stint_bytes_t){head, sizeof head});
    s_copy.behind = sizeof head;
    sim_story (self, "backup", 0, "begins, blocks %lu to %lu", known.first, known.last);
}

//  Finds the end of the last complete block in the file.

static void
s_count_blocks (void)
{
    for (;;) {
        size_t left = s_copy.file.size - s_copy.behind;
        const uint8_t *block = s_copy.file.data + s_copy.behind;
        if (left < JOURNAL_HEADER || journal_block_size (block) > left)
            return;
        s_copy.behind += journal_block_size (block);
        s_copy.after++;
    }
}

static void
s_complete (sim_t *self)
{
    static stint_writer_t answer;
    uint8_t end [STINT_BACKUP_END];
    stint_backup_write_end (&s_copy.check, end);
    s_copy.complete = s_put ((stint_bytes_t){end, sizeof end});
    sim_promise (self, s_copy.complete && s_copy.check.complete, "S15",
                 "a backup of intact blocks is damaged: %s", s_copy.check.fault);
    s_ask (self, "end", &answer);
    s_copy.id = 0;
    sim_seen (self, s_copy.reads > 1 ? RARE_BACKUP_PIECES : RARE_BACKUP);
    sim_story (self, "backup", 0, "is complete");
}

void
sim_backup_read (sim_t *self, uint64_t *chance)
{
    static stint_writer_t answer;
    const char *fault = s_copy.after < s_copy.last ? s_ask (self, "read", &answer) : NULL;
    if (!fault && s_copy.after < s_copy.last) {
        stint_reader_t reader = stint_reader_of (stint_writer_bytes (&answer));
        stint_bytes_t bytes = {NULL, 0};
        for (uint32_t pairs = stint_read_map (&reader); pairs > 0; pairs--) {
            bool found = stint_text_is (stint_read_bytes (&reader), "bytes");
            if (found)
                bytes = stint_read_bytes (&reader);
            else
                stint_read_skip (&reader);
        }
        //  The client may lose a part of the piece, and ask for it again
        if (sim_random (chance, 2) && s_copy.reads < READS_MAX)
            bytes.size = sim_random (chance, bytes.size + 1);
        if (!s_put (bytes))
            fault = s_copy.check.fault;
        s_copy.reads++;
    }
    if (fault) {
        sim_seen (self, RARE_BACKUP_FAILED);
        sim_story (self, "backup", 0, "fails: %s", fault);
        sim_backup_forget ();
        return;
    }
    s_count_blocks ();
    if (s_copy.after == s_copy.last)
        s_complete (self);
}
