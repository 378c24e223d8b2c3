//  test_containers: lists, heaps, indexes and pools, compared with simple models
//  SPDX-License-Identifier: MPL-2.0

#include "common/containers/stint_chains.h"
#include "common/containers/stint_growing.h"
#include "common/containers/stint_heap.h"
#include "common/containers/stint_list.h"
#include "common/containers/stint_pool.h"

#include <criterion/criterion.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ELEMENTS 60
#define STEPS 20000

typedef struct {
    stint_node_t node;  //  Link in a list
    int64_t when;       //  Key in the heap
    uint32_t place;     //  Position in the heap
    uint64_t name;      //  Key in the index
    bool there;         //  The model contains it
} element_t;

STINT_LIST_DEFINE (line, element_t, node);
STINT_HEAP_DEFINE (alarms, element_t, when, place);
STINT_INDEX_DEFINE (known, element_t, name, stint_index_next);
STINT_INDEX_DEFINE (mixed, element_t, name, stint_index_mix);
STINT_GROWING_DEFINE (crowd, element_t, name, stint_index_mix);
STINT_POOL_DEFINE (elements, element_t);

static element_t s_pool [ELEMENTS + 1];
static uint64_t s_seed;
static uint64_t s_state;

static void
s_begin (void)
{
    const char *given = getenv ("SEED");
    s_seed = s_state = given ? strtoull (given, NULL, 10) : 20240229;
    memset (s_pool, 0, sizeof s_pool);
}

//  Calls an assertion of Criterion only if the condition is false, because Criterion
//  reports each call to another process.

static void
s_check (bool condition, const char *text)
{
    if (!condition)
        cr_assert_fail ("%s (SEED=%" PRIu64 ")", text, s_seed);
}

static uint64_t
s_random (uint64_t limit)
{
    s_state += 0x9e3779b97f4a7c15u;
    return stint_index_mix (s_state) % limit;
}

TestSuite (containers, .init = s_begin);

//  ---------------------------------------------------------------------------------
//  Lists

typedef struct {
    uint32_t slots [ELEMENTS];  //  Slots in order
    uint32_t count;             //  Number of slots
} model_t;

static uint32_t
s_find (const model_t *model, uint32_t slot)
{
    uint32_t at = 0;
    while (at < model->count && model->slots [at] != slot)
        at++;
    return at;
}

static void
s_insert (model_t *model, uint32_t at, uint32_t slot)
{
    memmove (model->slots + at + 1, model->slots + at, (model->count - at) * sizeof slot);
    model->slots [at] = slot;
    model->count++;
}

static void
s_remove (model_t *model, uint32_t slot)
{
    uint32_t at = s_find (model, slot);
    model->count--;
    memmove (model->slots + at, model->slots + at + 1, (model->count - at) * sizeof slot);
}

static void
s_compare (const line_t *line, const model_t *model)
{
    s_check (line->count == model->count, "another length");
    uint32_t slot = line->head;
    uint32_t before = 0;
    for (uint32_t at = 0; at < model->count; at++) {
        s_check (slot == model->slots [at], "another order");
        s_check (line_before (s_pool, slot) == before, "another way back");
        before = slot;
        slot = s_pool [slot].node.next;
    }
    s_check (slot == 0 && line->tail == before, "another end");
}

Test (containers, a_list_keeps_its_order)
{
    line_t line = {0};
    model_t model = {.count = 0};
    for (int step = 0; step < STEPS; step++) {
        uint32_t slot = 1 + (uint32_t) s_random (ELEMENTS);
        bool linked = s_find (&model, slot) < model.count;
        s_check (line_linked (s_pool, slot) == linked, "linked or not");
        if (s_random (4) == 0) {
            line_renew (&line, s_pool, slot);
            if (linked)
                s_remove (&model, slot);
            s_insert (&model, model.count, slot);
        }
        else if (!linked && model.count > 0 && s_random (2)) {
            uint32_t at = (uint32_t) s_random (model.count);
            line_insert (&line, s_pool, slot, model.slots [at]);
            s_insert (&model, at, slot);
        }
        else if (!linked) {
            line_append (&line, s_pool, slot);
            s_insert (&model, model.count, slot);
        }
        else {
            bool rotates = s_random (2);
            s_remove (&model, slot);
            if (rotates) {
                line_rotate (&line, s_pool, slot);
                s_insert (&model, model.count, slot);
            }
            else
                line_remove (&line, s_pool, slot);
        }
        s_compare (&line, &model);
    }
}

//  ---------------------------------------------------------------------------------
//  Heaps

static void
s_check_heap (const stint_heap_t *heap)
{
    int64_t least = INT64_MAX;
    uint32_t count = 0;
    for (uint32_t slot = 1; slot <= ELEMENTS; slot++) {
        if (!s_pool [slot].there)
            continue;
        count++;
        least = s_pool [slot].when < least ? s_pool [slot].when : least;
        s_check (heap->slots [s_pool [slot].place] == slot, "another place");
    }
    s_check (heap->count == count, "another count");
    s_check (count == 0 || s_pool [heap->slots [0]].when == least, "not the least");
}

Test (containers, a_heap_gives_the_least_and_lets_go_of_any)
{
    alarms_t heap = {0};
    for (int step = 0; step < STEPS; step++) {
        uint32_t slot = 1 + (uint32_t) s_random (ELEMENTS);
        if (s_pool [slot].there)
            alarms_remove (&heap, s_pool, slot);
        else {
            s_pool [slot].when = (int64_t) s_random (40) - 20;
            alarms_push (&heap, s_pool, slot);
        }
        s_pool [slot].there = !s_pool [slot].there;
        s_check_heap (&heap);
    }
    free (heap.slots);
}

Test (containers, a_heap_grows_and_empties_in_order)
{
    alarms_t heap = {0};
    element_t *pool = calloc (1001, sizeof *pool);
    for (uint32_t slot = 1; slot <= 1000; slot++) {
        pool [slot].when = (int64_t) s_random (500);
        alarms_push (&heap, pool, slot);
    }
    int64_t before = 0;
    while (heap.count > 0) {
        uint32_t slot = heap.slots [0];
        s_check (pool [slot].when >= before, "out of order");
        before = pool [slot].when;
        alarms_remove (&heap, pool, slot);
    }
    free (heap.slots);
    free (pool);
}

//  ---------------------------------------------------------------------------------
//  Indexes

//  The test uses few different names, so that they collide in the hash table and occupy
//  adjacent entries, even across the end of the table.

Test (containers, an_index_finds_what_is_there_and_nothing_else)
{
    known_t known;
    mixed_t mixed;
    stint_index_init (&known, ELEMENTS, 0);
    stint_index_init (&mixed, ELEMENTS, 77);
    for (int step = 0; step < STEPS; step++) {
        uint32_t slot = 1 + (uint32_t) s_random (ELEMENTS);
        if (s_pool [slot].there) {
            known_drop (&known, s_pool, slot);
            mixed_drop (&mixed, s_pool, slot);
            s_pool [slot].there = false;
        }
        else {
            s_pool [slot].name = 1 + slot + (known.mask + 1) * s_random (3);
            known_put (&known, s_pool, slot);
            mixed_put (&mixed, s_pool, slot);
            s_pool [slot].there = true;
        }
        for (uint32_t other = 1; other <= ELEMENTS; other++) {
            uint32_t found = s_pool [other].there ? other : 0;
            s_check (known_find (&known, s_pool, s_pool [other].name) == found, "known");
            s_check (mixed_find (&mixed, s_pool, s_pool [other].name) == found, "mixed");
        }
        s_check (known_find (&known, s_pool, UINT64_MAX) == 0, "nobody is found");
    }
    stint_index_clear (&known);
    stint_index_clear (&mixed);
}

//  Adds and removes thousands of elements. The hash index grows, becomes empty and starts
//  small again, each time while elements are still moving to the larger table.

Test (containers, a_growing_index_finds_what_is_there_and_nothing_else)
{
    enum {
        MANY = 20000
    };
    crowd_t crowd;
    element_t *pool = calloc (MANY + 1, sizeof *pool);
    stint_growing_init (&crowd, MANY, 77);
    uint32_t there = 0;
    for (int round = 0; round < 40; round++) {
        uint32_t wanted = (uint32_t) s_random (round % 4 == 3   ? 1
                                               : round % 4 == 1 ? 300
                                                                : MANY);
        while (there != wanted) {
            uint32_t slot = 1 + (uint32_t) s_random (MANY);
            if (pool [slot].there == (there < wanted))
                continue;
            pool [slot].name = slot * UINT64_C (3);
            (pool [slot].there ? crowd_drop : crowd_put) (&crowd, pool, slot);
            pool [slot].there = !pool [slot].there;
            there += pool [slot].there ? 1u : UINT32_MAX;
            if (s_random (MANY) == 0)
                crowd_settle (&crowd, pool);
        }
        if (round % 4 == 1)
            crowd_shrink (&crowd, pool);
        s_check (round % 4 != 1 || crowd.now.mask < 128 * there + 8 * STINT_GROWING_LEAST,
                 "not shrunk");
        s_check (stint_growing_count (&crowd) == there, "another count");
        s_check (there > 0 || crowd.now.mask < STINT_GROWING_LEAST, "empty and large");
        for (uint32_t slot = 1; slot <= MANY; slot++) {
            uint32_t found = crowd_find (&crowd, pool, slot * UINT64_C (3));
            s_check (found == (pool [slot].there ? slot : 0), "found wrong");
        }
    }
    stint_growing_clear (&crowd);
    free (pool);
}

Test (containers, texts_that_differ_have_keys_that_differ)
{
    uint64_t empty = stint_index_text ((const uint8_t *) "", 0, 5);
    uint64_t zero = stint_index_text ((const uint8_t *) "", 1, 5);
    uint64_t zeros = stint_index_text ((const uint8_t *) "\0", 2, 5);
    cr_assert (empty != zero && zero != zeros && empty != zeros);
    cr_assert_neq (stint_index_text ((const uint8_t *) "ab", 2, 5),
                   stint_index_text ((const uint8_t *) "ba", 2, 5));
    cr_assert_neq (stint_index_text ((const uint8_t *) "ab", 2, 5),
                   stint_index_text ((const uint8_t *) "ab", 2, 6));
}

//  ---------------------------------------------------------------------------------
//  Pools

Test (containers, a_pool_gives_every_slot_once_and_empty)
{
    elements_t pool = {0};
    bool taken [ELEMENTS + 1] = {false};
    elements_init (&pool, ELEMENTS);
    for (int step = 0; step < STEPS; step++) {
        uint32_t slot = 1 + (uint32_t) s_random (ELEMENTS);
        if (taken [slot]) {
            elements_remove (&pool, slot);
            taken [slot] = false;
        }
        else if (pool.count < pool.capacity) {
            slot = elements_add (&pool);
            s_check (slot >= 1 && slot <= ELEMENTS && !taken [slot], "given twice");
            s_check (pool.pool [slot].name == 0, "not empty");
            pool.pool [slot].name = slot;
            taken [slot] = true;
        }
        uint32_t count = 0;
        for (uint32_t other = 1; other <= ELEMENTS; other++)
            count += taken [other];
        s_check (count == pool.count, "another count");
    }
    elements_clear (&pool);
    cr_assert_null (pool.pool);
}

#define BURST 600000  //  Elements of a pool that is mapped, and has large pages

//  Returns the bytes of a pool that are in memory.

static size_t
s_resident (const elements_t *pool)
{
    size_t pages = BURST * sizeof (element_t) / STINT_REGION_PAGE, count = 0;
    for (size_t page = 0; page < pages; page++) {
        unsigned char there [STINT_REGION_PAGE / 4096];
        s_check (mincore ((char *) pool->pool + page * STINT_REGION_PAGE, 1, there) == 0,
                 "mincore");
        count += there [0] & 1;
    }
    return count * STINT_REGION_PAGE;
}

static void
s_review (elements_t *pool)
{
    stint_slots_review (&pool->slots, false);
    while (stint_slots_trim (&pool->slots))
        continue;
}

Test (containers, a_pool_returns_the_memory_of_a_burst_and_keeps_what_remains)
{
    elements_t pool;
    elements_init (&pool, 2 * BURST);
    for (uint32_t slot = 1; slot <= BURST; slot++)
        pool.pool [elements_add (&pool)].name = slot;
    for (uint32_t slot = 1; slot <= BURST; slot++) {
        if (slot % 70001 != 0)
            elements_remove (&pool, slot);
    }
    s_review (&pool);
    cr_assert_gt (s_resident (&pool), BURST * sizeof (element_t) / 2,
                  "the burst may return");
    s_review (&pool);
    cr_assert_lt (s_resident (&pool), BURST * sizeof (element_t) / 20);
    cr_assert_eq (pool.used, BURST / 70001 * 70001);
    for (uint32_t slot = 1; slot <= BURST; slot++) {
        s_check (pool.pool [slot].name == (slot % 70001 ? 0 : slot),
                 "an element has changed");
        s_check (slot % 70001 == 0 || elements_add (&pool) == slot, "not the lowest slot");
        pool.pool [slot].name = slot;
    }
    elements_clear (&pool);
}

//  ---------------------------------------------------------------------------------
//  Chains

static uint64_t
s_hash_of (const void *table, uint32_t slot)
{
    (void) table;
    return stint_index_mix (slot);
}

Test (containers, chains_find_what_is_there_and_follow_the_number_of_elements)
{
    enum {
        MANY = 3000
    };
    static uint32_t links [MANY + 1];
    static bool there [MANY + 1];
    stint_chains_t chains;
    stint_chains_init (&chains, MANY, links, sizeof *links);
    for (int round = 0; round < 30; round++) {
        for (uint64_t wanted = s_random (round % 3 == 2 ? 2 : MANY);
             chains.count != wanted;) {
            uint32_t slot = 1 + (uint32_t) s_random (MANY);
            if (there [slot] == (chains.count < wanted))
                continue;
            if (there [slot])
                stint_chains_drop (&chains, slot, s_hash_of (NULL, slot));
            else
                stint_chains_put (&chains, slot, s_hash_of (NULL, slot), s_hash_of, NULL);
            there [slot] = !there [slot];
        }
        s_check (chains.size >= chains.count && chains.size <= 2 * chains.count + 1,
                 "size");
        for (uint32_t slot = 1; slot <= MANY; slot++) {
            uint32_t at = *stint_chains_head (&chains, s_hash_of (NULL, slot));
            while (at && at != slot)
                at = links [at];
            s_check ((at == slot) == there [slot], "found wrong");
        }
    }
    stint_chains_clear (&chains);
}
