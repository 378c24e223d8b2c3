//  draw_mark: random messages about marks and the history, for fuzz_session
//  SPDX-License-Identifier: MPL-2.0

#include "tests/fuzz/draw_mark.h"

#define ONE_OF(chance, list) ((list) [s_draw (chance, sizeof (list) / sizeof *(list))])

static const char *const s_groups [] = {"apples", "bread", "gone"};
static const char *const s_texts [] = {"ash", "birch", "\xc3\xa9rable", "elm", "fir",
                                       "oak", "",      "two\nlines",    "\xff"};

static uint64_t
s_draw (uint64_t *chance, uint64_t limit)
{
    *chance += 0x9e3779b97f4a7c15u;
    return stint_index_mix (*chance) % limit;
}

static void
s_draw_query (rig_t *rig, uint64_t *chance)
{
    static const char *const queries [] = {"events", "lost", "marks", "rates"};
    const uint64_t numbers [] = {0, 1, 2, (uint64_t) rig->now, UINT64_MAX};
    bool grouped = s_draw (chance, 2);
    rig_begin (rig, STP_QUERY);
    rig_number (rig, 'r', 1);
    rig_text (rig, 'o', ONE_OF (chance, queries));
    char letter = "aciw" [s_draw (chance, 4)];
    rig_number (rig, letter, ONE_OF (chance, numbers));
    if (grouped)
        rig_text (rig, 'g', ONE_OF (chance, s_groups));
}

void
draw_mark (rig_t *rig, uint64_t seed)
{
    static const char *const operations [] = {"set", "set", "remove", "began", "ended", ""};
    static const char *const kinds [] = {"seen", "note", "maintenance", "alert", "other"};
    static const char *const times [] = {"from", "until", "until", "when"};
    const uint64_t now = (uint64_t) rig->now;
    const uint64_t numbers [] = {0, 1, now + 1, now + 5000, INT64_MAX, UINT64_MAX};
    if (s_draw (&seed, 3) == 0) {
        s_draw_query (rig, &seed);
        return;
    }
    bool grouped = s_draw (&seed, 2);
    rig_begin (rig, STP_MARK);
    rig_number (rig, 'r', 1);
    rig_text (rig, 'o', ONE_OF (&seed, operations));
    rig_text (rig, 'n', ONE_OF (&seed, s_texts));
    rig_text (rig, 'm', ONE_OF (&seed, s_texts));
    if (grouped)
        rig_text (rig, 'g', ONE_OF (&seed, s_groups));
    stint_wire_field (&rig->header, 'f');
    stint_write_map (&rig->header, 3);
    stint_write_text (&rig->header, "kind");
    stint_write_text (&rig->header, ONE_OF (&seed, kinds));
    stint_write_text (&rig->header, "alert");
    stint_write_text (&rig->header, ONE_OF (&seed, s_texts));
    stint_write_text (&rig->header, ONE_OF (&seed, times));
    stint_write_number (&rig->header, ONE_OF (&seed, numbers));
}
