//  test_replay: a replay of the journal restores the live state, whatever has happened
//  SPDX-License-Identifier: MPL-2.0

#include "tests/support/check.h"
#include "tests/support/core_story.h"

#include <criterion/criterion.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define STORIES 100
#define EVENTS 400

static uint64_t s_seed;  //  Seed of the current story

static void
s_name_seed (void)
{
    if (s_seed)
        fprintf (stderr, "test_replay: SEED=%" PRIu64 " tells this story again\n", s_seed);
}

static void
s_tell (uint64_t seed, uint64_t *crashes, uint64_t *adoptions)
{
    s_seed = seed;
    story_t *story = story_new (seed);
    for (int event = 0; event < EVENTS; event++)
        story_event (story);
    story_end (story);
    *crashes += story->crashes;
    *adoptions += story->adoptions;
    story_destroy (&story);
    s_seed = 0;
}

//  Runs random "stories": simulated clients and workers, a slow disk and crashes
//  (core_story.h). After each crash, the state that the journal replay gives is compared
//  with the state before the crash. STORIES=n runs n stories, half of them in each of two
//  parallel tests.

static void
s_tell_half (uint64_t half)
{
    const char *given = getenv ("SEED");
    const char *stories = getenv ("STORIES");
    uint64_t count = stories ? strtoull (stories, NULL, 10) / 2 : given ? 1 : STORIES / 2;
    uint64_t first = (given ? strtoull (given, NULL, 10) : 1) + half * count;
    uint64_t crashes = 0;
    uint64_t adoptions = 0;
    for (uint64_t seed = first; seed < first + count; seed++)
        s_tell (seed, &crashes, &adoptions);
    if (!given)
        cr_assert (crashes > count && adoptions > count / 4);
}

TestSuite (replay, .fini = s_name_seed, .description = CHECK_LONG);

Test (replay, gives_the_live_state_after_each_crash)
{
    s_tell_half (0);
}

Test (replay, gives_the_live_state_after_each_crash_in_other_stories)
{
    s_tell_half (1);
}
