//  web_pools: the metrics of pools and their launches
//  SPDX-License-Identifier: MPL-2.0

#include "client/web/web_pools.h"

#include <inttypes.h>
#include <string.h>

#include "client/shared/print/answer.h"
#include "common/containers/stint_memory.h"
#include "common/proto/stint_launch.h"

static const struct {
    const char *metric;  //  Name of the metric
    const char *type;    //  "gauge" or "counter"
    const char *name;    //  Name of the number in the row of a pool
    const char *help;    //  Description of the metric
} s_numbers [] = {
    {"stint_pool_max_workers", "gauge", FIELD_MAX_WORKERS, "Maximum size of the pool."},
    {"stint_pool_consecutive_failures", "gauge", FIELD_LAUNCHES_FAILING,
     "Launches that have failed since a worker of the pool last connected."},
    {"stint_pool_launches_total", "counter", FIELD_LAUNCHES_BEGUN, "Launches of workers."},
    {"stint_pool_launches_failed_total", "counter", FIELD_LAUNCHES_FAILED,
     "Launches that have failed."}};

#define NUMBERS (sizeof s_numbers / sizeof s_numbers [0])

typedef struct {
    char label [2 * STINT_GROUP_MAX + 1];        //  Name of the pool, escaped
    uint64_t numbers [NUMBERS];                  //  See s_numbers
    uint64_t states [STINT_LAUNCH_STATE_COUNT];  //  Launches in each state
} s_pool_t;

//  A name may have any bytes, and one invalid label would make Prometheus drop all metrics.

static void
s_escape (stint_bytes_t name, char *label)
{
    for (size_t at = 0; at < name.size && at < STINT_GROUP_MAX; at++) {
        uint8_t byte = name.data [at];
        if (byte == '"' || byte == '\\')
            *label++ = '\\';
        *label++ = (char) (byte >= ' ' && byte <= '~' ? byte : '?');
    }
}

//  During a replacement only the active pool adds its numbers. The counters then restart
//  from zero, instead of falling by a part.

static void
s_add (s_pool_t *pool, stint_bytes_t row)
{
    bool active =
        !answer_number (row, FIELD_STOPPING) && !answer_number (row, FIELD_STANDBY);
    for (size_t at = 0; active && at < NUMBERS; at++)
        pool->numbers [at] += answer_number (row, s_numbers [at].name);
    stint_bytes_t launches = answer_elements (row, FIELD_LAUNCHES);
    for (stint_bytes_t launch; answer_next (&launches, &launch);) {
        for (int state = 0; state < STINT_LAUNCH_STATE_COUNT; state++)
            pool->states [state] += answer_is (
                launch, FIELD_STATE, stint_launch_name ((stint_launch_state_t) state));
    }
}

//  Returns the pools, which the caller frees, and sets their number.

static s_pool_t *
s_read (stint_bytes_t rows, size_t *count)
{
    s_pool_t *pools = NULL;
    *count = 0;
    for (stint_bytes_t row; answer_next (&rows, &row);) {
        s_pool_t pool = {.label = ""};
        s_escape (answer_bytes (row, FIELD_NAME), pool.label);
        size_t at = 0;
        while (at < *count && strcmp (pools [at].label, pool.label) != 0)
            at++;
        if (at == *count) {
            pools = stint_resize (pools, ++*count * sizeof *pools);
            pools [at] = pool;
        }
        s_add (&pools [at], row);
    }
    return pools;
}

static void
s_put_states (const s_pool_t *pools, size_t count, FILE *file)
{
    fputs ("# HELP stint_pool_places Places of the pool by the state of their launch.\n"
           "# TYPE stint_pool_places gauge\n",
           file);
    for (const s_pool_t *pool = pools; pool < pools + count; pool++) {
        for (int state = STINT_LAUNCH_GONE + 1; state < STINT_LAUNCH_STATE_COUNT; state++)
            fprintf (file, "stint_pool_places{pool=\"%s\",state=\"%s\"} %" PRIu64 "\n",
                     pool->label, stint_launch_name ((stint_launch_state_t) state),
                     pool->states [state]);
    }
}

void
web_pools_print (stint_bytes_t rows, FILE *file)
{
    size_t count;
    s_pool_t *pools = s_read (rows, &count);
    if (!pools)
        return;
    s_put_states (pools, count, file);
    for (size_t at = 0; at < NUMBERS; at++) {
        const char *metric = s_numbers [at].metric;
        fprintf (file, "# HELP %s %s\n# TYPE %s %s\n", metric, s_numbers [at].help, metric,
                 s_numbers [at].type);
        for (const s_pool_t *pool = pools; pool < pools + count; pool++)
            fprintf (file, "%s{pool=\"%s\"} %" PRIu64 "\n", metric, pool->label,
                     pool->numbers [at]);
    }
    free (pools);
}
