//  sim_counts: prints what a run of the simulator has counted, and its failures
//  SPDX-License-Identifier: MPL-2.0

#include "tests/sim/sim_counts.h"

#include <stddef.h>
#include <stdio.h>
#include <string.h>

static const char *const s_rares [] = {
#define TEXT(name, text) text,
    SIM_RARE (TEXT)};

sim_damage_t
sim_damage (const char *rule)
{
    static const struct {
        char rule [4];
        sim_damage_t damage;
    } damages [] = {{"S1", SIM_LOST},    {"S5", SIM_LOST},    {"S3", SIM_DOUBLED},
                    {"S4", SIM_DOUBLED}, {"S2", SIM_CORRUPT}, {"S14", SIM_CORRUPT},
                    {"S15", SIM_CORRUPT}};
    for (size_t index = 0; index < sizeof damages / sizeof damages [0]; index++) {
        if (strcmp (damages [index].rule, rule) == 0)
            return damages [index].damage;
    }
    return SIM_OTHERWISE;
}

const char *
sim_damage_name (sim_damage_t damage)
{
    static const char *const names [] = {"lost", "doubled", "corrupted", "otherwise"};
    return names [damage];
}

void
sim_counts_print (const sim_counts_t *self, double seconds)
{
    printf ("sometimes\n");
    for (size_t index = 0; index < RARE_COUNT; index++)
        printf ("  %-66s %12lu\n", s_rares [index], self->rare [index]);
    double years = (double) self->moved_ms / 1000 / 3600 / 24 / 365;
    printf ("worlds %lu, events %lu (%.2f million a second), simulated %.2f years\n",
            self->worlds, self->events, (double) self->events / seconds / 1e6, years);
    printf ("crashes %lu, stops in good order %lu, recoveries %lu, blocks replayed %lu\n",
            self->crashes, self->stops, self->recoveries, self->replayed);
    printf ("tasks pushed %lu, accepted %lu, attempts %lu, ends told %lu\n", self->pushed,
            self->accepted, self->given, self->ended);
}

int
sim_counts_missing (const sim_counts_t *self)
{
    int missing = 0;
    for (size_t index = 0; index < RARE_COUNT; index++) {
        if (self->rare [index] == 0) {
            printf ("sim: this never came: %s\n", s_rares [index]);
            missing++;
        }
    }
    return missing;
}

void
sim_counts_close (const sim_counts_t *self, const char *word, double seconds, uint64_t seed)
{
    printf ("sim: %s: lost %lu of %lu accepted, doubled %lu of %lu ended, "
            "silent corruption %lu of %lu damaged, broken otherwise %lu; ",
            word, self->broken [SIM_LOST], self->accepted, self->broken [SIM_DOUBLED],
            self->ended, self->broken [SIM_CORRUPT], self->damaged,
            self->broken [SIM_OTHERWISE]);
    printf ("failures by kind: ");
    for (sim_kind_t kind = 0; kind < SIM_KINDS; kind++)
        printf ("%s %lu%s", sim_kind_name (kind), self->failed [kind],
                kind + 1 < SIM_KINDS ? ", " : "; ");
    printf ("%lu events, %lu recoveries, %.0f s, %.2f million events a second, "
            "first seed %lu\n",
            self->events, self->recoveries, seconds, (double) self->events / seconds / 1e6,
            seed);
}
