//  chaos_power: simulates power failures at random times of a recorded run
//  SPDX-License-Identifier: MPL-2.0
//
//  usage: chaos_power LOG HISTORIES SEED CHANCE IMAGES SYNC WORK BROKER
//
//  LOG is the log of disk operations (chaos_disk.h), and HISTORIES has the answers to
//  clients. Creates IMAGES images of the store in the directory WORK, for random
//  times and losses derived from CHANCE, and opens each like a
//  broker. All tasks that were accepted before the simulated power failure must exist.
//  SYNC is the setting of the store. With "interval", tasks may be missing that were
//  accepted after the start of the sync that the anchor refers to. With "none", the
//  anchor and the witness are removed, so that the broker opens the store although data is
//  missing. This proves that the test detects losses. For one image in 25, the real BROKER
//  is also started, which must report the same number of tasks.
//
//  Prints one line of NAME=NUMBER, and exits with 1 if a task was lost. The first image
//  with a lost task is kept in WORK/bad. "durable" counts the images in which any accepted
//  task had been synced.

#include "broker/store/store_witness.h"
#include "tests/chaos/chaos_open.h"
#include "tests/chaos/chaos_replica.h"
#include "tests/chaos/crash.h"

#include <dirent.h>
#include <sys/stat.h>

#define S_SAMPLE 25           //  One in so many images is also tested with the real broker
#define S_PASS 100            //  Images created in one pass through the log
#define S_LATE_NS 1000000000  //  An image without a sync for this time counts as late

typedef struct {
    chaos_plan_t plan;         //  Answers to clients
    chaos_replica_t *replica;  //  Recorded disk
    uint64_t chance;           //  Random state
    const char *work;          //  Directory for images
    const char *program;       //  Broker program
    store_sync_t sync;         //  Sync setting of the store
    int64_t at;                //  Time of the last image
    uint64_t images, unsure, late, durable, opened, refused, crashed, real, tasks, lost,
        duplicated, unexpected, bad;
    char image [256];  //  Directory of the current image
} s_power_t;

static void
s_remove (const char *directory)
{
    DIR *listed = opendir (directory);
    struct dirent *entry;
    while (listed && (entry = readdir (listed)) != NULL)
        if (entry->d_name [0] != '.')
            unlinkat (dirfd (listed), entry->d_name, 0);
    if (listed)
        closedir (listed);
    rmdir (directory);
}

static void
s_remove_file (const s_power_t *self, const char *name)
{
    char path [300];
    snprintf (path, sizeof path, "%s/%s", self->image, name);
    unlink (path);
}

static void
s_make (s_power_t *self, uint64_t chance)
{
    s_remove (self->image);
    if (mkdir (self->image, 0700) != 0)
        crash_fail ("cannot make %s", self->image);
    self->unsure += chaos_replica_image (self->replica, self->image, &chance);
    if (self->sync == STORE_SYNC_NONE) {
        s_remove_file (self, "stint.anchor");
        s_remove_file (self, WITNESS_NAME);
    }
}

//  Creates an image a second time, and opens it with the real broker.

static void
s_ask_broker (s_power_t *self, uint64_t chance, const chaos_verdict_t *verdict)
{
    char text [1024];
    s_make (self, chance);
    int64_t tasks = chaos_broker (self->program, self->image, text, sizeof text);
    int64_t wanted = verdict->opened ? (int64_t) verdict->tasks : -1;
    self->real++;
    if (tasks == wanted)
        return;
    self->bad++;
    printf ("the real broker holds %lld tasks, not %lld: %s\n", (long long) tasks,
            (long long) wanted, text);
}

static void
s_keep_bad (s_power_t *self, uint64_t operation, uint64_t chance,
            const chaos_verdict_t *verdict)
{
    if (self->bad++ > 0)
        return;
    printf ("operation %llu, chance %llu: lost %llu, duplicated %llu, unexpected %llu, %s "
            "%s\n",
            (unsigned long long) operation, (unsigned long long) chance,
            (unsigned long long) verdict->lost, (unsigned long long) verdict->duplicated,
            (unsigned long long) verdict->unexpected,
            verdict->crashed  ? "crashed"
            : verdict->opened ? "opened"
                              : "refused",
            verdict->text);
    char bad [300];
    snprintf (bad, sizeof bad, "%s/bad", self->work);
    s_remove (bad);
    s_make (self, chance);
    if (rename (self->image, bad) != 0)
        fprintf (stderr, "the image is not kept\n");
}

//  Checks one image. The store must open after a power failure, unless it was used
//  without syncs.

static void
s_try (s_power_t *self, uint64_t operation, int64_t at)
{
    int64_t slack = 0;
    if (self->sync == STORE_SYNC_INTERVAL)
        slack = at - chaos_replica_synced (self->replica) + 1;
    self->late += slack > S_LATE_NS;
    self->durable += chaos_plan_accepted (&self->plan, at - slack) > 0;
    uint64_t chance = self->chance = crash_mix (self->chance);
    s_make (self, chance);
    chaos_verdict_t verdict =
        chaos_open (self->image, STORE_SYNC_ALWAYS, &self->plan, at, slack);
    self->images++;
    self->opened += verdict.opened;
    self->crashed += verdict.crashed;
    self->refused += !verdict.opened && !verdict.crashed;
    self->tasks += verdict.tasks;
    self->lost += verdict.lost;
    self->duplicated += verdict.duplicated;
    self->unexpected += verdict.unexpected;
    if (!verdict.opened || !chaos_verdict_good (&verdict))
        s_keep_bad (self, operation, chance, &verdict);
    else if (self->images % S_SAMPLE == 0)
        s_ask_broker (self, chance, &verdict);
}

static int
s_by_number (const void *left, const void *right)
{
    uint64_t one = *(const uint64_t *) left, other = *(const uint64_t *) right;
    return one < other ? -1 : one > other;
}

//  Reads the log once from its beginning to its end, and creates disk images for random
//  times in between.

static void
s_pass (s_power_t *self, uint64_t images)
{
    uint64_t operations = chaos_replica_operations (self->replica);
    uint64_t *moments = calloc (images, sizeof *moments);
    if (!moments)
        abort ();
    for (uint64_t image = 0; image < images; image++) {
        self->chance = crash_mix (self->chance);
        moments [image] = (self->chance >> 16) % operations;
    }
    qsort (moments, images, sizeof *moments, s_by_number);
    for (uint64_t image = 0; image < images; image++) {
        int64_t at = chaos_replica_go (self->replica, moments [image]);
        s_try (self, moments [image], at);
        self->at = at > self->at ? at : self->at;
    }
    free (moments);
}

//  Each pass creates images for the whole recorded run.

static void
s_run (s_power_t *self, const char *log, uint64_t images)
{
    while (self->images < images) {
        uint64_t left = images - self->images;
        self->replica = chaos_replica_new (log);
        s_pass (self, left < S_PASS ? left : S_PASS);
        chaos_replica_destroy (&self->replica);
    }
}

#define NUMBER(name) printf (#name "=%llu ", (unsigned long long) self.name)

int
main (int argc, char **argv)
{
    if (argc != 9)
        crash_fail ("usage: chaos_power LOG HISTORIES SEED CHANCE IMAGES SYNC WORK BROKER");
    s_power_t self = {.work = argv [7], .program = argv [8], .chance = 1};
    self.chance = crash_number (argv [4]);
    self.sync = *argv [6] == 'i'   ? STORE_SYNC_INTERVAL
                : *argv [6] == 'n' ? STORE_SYNC_NONE
                                   : STORE_SYNC_ALWAYS;
    self.plan = chaos_plan_read (argv [2], crash_number (argv [3]));
    snprintf (self.image, sizeof self.image, "%s/image", self.work);
    int64_t began = history_now ();
    s_run (&self, argv [1], crash_number (argv [5]));
    s_remove (self.image);
    NUMBER (images);
    NUMBER (unsure);
    NUMBER (late);
    NUMBER (durable);
    NUMBER (opened);
    NUMBER (refused);
    NUMBER (crashed);
    NUMBER (real);
    NUMBER (tasks);
    NUMBER (lost);
    NUMBER (duplicated);
    NUMBER (unexpected);
    NUMBER (bad);
    printf ("accepted=%llu ",
            (unsigned long long) chaos_plan_accepted (&self.plan, self.at));
    printf ("ms=%lld\n", (long long) (history_now () - began) / 1000000);
    chaos_plan_clear (&self.plan);
    return self.bad == 0 ? 0 : 1;
}
