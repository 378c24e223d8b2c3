//  sim: runs simulated worlds and reports their failures
//  SPDX-License-Identifier: MPL-2.0
//
//  usage: sim [--seed N] [--seeds N] [--seconds S] [--events N] [--recoveries N]
//             [--processes N] [--go-on] [--mutant]
//
//  Runs one simulation for each of N seeds, beginning with --seed or a random one. More
//  seeds follow until the given numbers of seconds, events and recoveries are reached.
//  When a check fails, the program prints the shortest run
//  that shows it and the kind of the check (sim_check.h), and exits with 1. It also exits
//  with 1 if a rare event never occurred in a long enough run. --seed without other options
//  prints all events of that simulation. --go-on lists all failing simulations instead of
//  stopping at the first. --mutant prints a failure in one line: the number of worlds, the
//  damage, the rule, the kind, and the description.

#include "common/os/stint_log.h"
#include "tests/sim/sim_shrink.h"

#include <getopt.h>
#include <malloc.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define PROCESSES_MAX 64
#define WORLD_SECONDS 20       //  CPU time of a world, unless TEST_TIMEOUT is set
#define MUTANT_SECONDS 5       //  The same with a planted bug, some of which loop forever
#define RARE_EVENTS 100000000  //  After this many events, each rare one must have occurred

typedef struct {
    uint64_t seed;        //  First seed
    uint64_t seeds;       //  Minimum number of worlds
    uint64_t events;      //  Minimum number of events
    uint64_t recoveries;  //  Minimum number of recoveries
    uint64_t seconds;     //  Minimum duration
    uint64_t processes;   //  Number of parallel processes
    bool seeded;          //  A seed was given
    bool amount;          //  An amount of work was given
    bool going_on;        //  Continue after a failure
    bool mutant;          //  Print only one line
} s_options_t;

//  What each simulator process reports to the main process at its end.

typedef struct {
    sim_counts_t counts;
    uint64_t failed;        //  First seed that has failed; 0: none
    sim_failure_t failure;  //  Failure of that seed
} s_report_t;

//  ---------------------------------------------------------------------------------
//  Guards: an error in the tested code ends the world, not the program

static sim_t *s_world;
static sigjmp_buf s_guard;
static time_t s_world_seconds;  //  CPU time after which a world hangs

static void
s_caught (const char *cause, const char *text, const char *file, unsigned line)
{
    char located [sizeof s_world->failure.text];
    snprintf (located, sizeof located, "%s (%s:%u)", text, file, line);
    sim_fail (s_world, SIM_CRASHED, cause, located);
    siglongjmp (s_guard, 1);
}

//  Replaces the function that the C library calls for a failed assertion, so that the
//  failure is reported as a result of the simulation.

void
__assert_fail (const char *assertion, const char *file, unsigned line, const char *function)
{
    (void) function;
    if (s_world)
        s_caught ("assert", assertion, file, line);
    fprintf (stderr, "%s:%u: %s\n", file, line, assertion);
    abort ();
}

static void
s_on_signal (int number)
{
    s_caught (number == SIGVTALRM ? "hang" : "signal", strsignal (number), "signal", 0);
}

static void
s_guard_signals (void)
{
    static uint8_t stack [65536];
    sigaltstack (&(stack_t){.ss_sp = stack, .ss_size = sizeof stack}, NULL);
    struct sigaction action = {.sa_handler = s_on_signal, .sa_flags = SA_ONSTACK};
    const int numbers [] = {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT, SIGVTALRM};
    for (size_t index = 0; index < sizeof numbers / sizeof numbers [0]; index++)
        sigaction (numbers [index], &action, NULL);
}

bool
sim_guarded (sim_t *world, const sim_plan_t *plan)
{
    s_world = world;
    setitimer (ITIMER_VIRTUAL, &(struct itimerval){.it_value = {s_world_seconds, 0}}, NULL);
    bool well = sigsetjmp (s_guard, 1) == 0 && sim_live (world, plan);
    s_world = NULL;
    return well;
}

//  ---------------------------------------------------------------------------------
//  One process

static sim_t *
s_new_world (void)
{
    sim_t *world = calloc (1, sizeof *world);
    if (!world)
        abort ();
    world->broker.waits = calloc (32768, sizeof (sim_said_t));
    world->broker.ready = calloc (32768, sizeof (sim_said_t));
    if (!world->broker.waits || !world->broker.ready)
        abort ();
    return world;
}

static double
s_clock (void)
{
    struct timespec at;
    clock_gettime (CLOCK_MONOTONIC, &at);
    return (double) at.tv_sec + (double) at.tv_nsec / 1e9;
}

//  Checks that a simulation that is repeated with the same seed has exactly the same
//  events.

static bool
s_repeats (sim_t *world, const sim_plan_t *plan)
{
    uint64_t hash = world->hash;
    sim_counts_t *counts = malloc (sizeof *counts);
    if (!counts)
        abort ();
    *counts = world->counts;
    bool well = sim_guarded (world, plan);
    world->counts = *counts;
    free (counts);
    if (well && hash == world->hash)
        return true;
    sim_failure_t failure = world->failure;
    if (well)
        failure = (sim_failure_t){SIM_AUDIT, "repeat", "the seed tells another story"};
    sim_fail (world, failure.kind, failure.rule, failure.text);
    return false;
}

//  Returns true when a process, whose next seed is `seed`, has done its share of the work.

static bool
s_has_done (const s_options_t *options, const sim_counts_t *counts, uint64_t seed,
            double lasted)
{
    return seed - options->seed >= options->seeds
           && counts->events * options->processes >= options->events
           && counts->recoveries * options->processes >= options->recoveries
           && lasted >= (double) options->seconds;
}

static void
s_run (const s_options_t *options, uint32_t part, s_report_t *report)
{
    sim_t *world = s_new_world ();
    sim_plan_t plan;
    double began = s_clock ();
    for (uint64_t seed = options->seed + part;; seed += options->processes) {
        if (s_has_done (options, &world->counts, seed, s_clock () - began))
            break;
        sim_draw (&plan, seed);
        bool well = sim_guarded (world, &plan);
        if (well && seed % 512 == 0)
            well = s_repeats (world, &plan);
        if (!well && !report->failed) {
            report->failed = seed;
            report->failure = world->failure;
        }
        if (!well && !options->going_on)
            break;
        if (!well)
            sim_failure_print (&world->failure, seed, stderr);
    }
    report->counts = world->counts;
}

//  ---------------------------------------------------------------------------------
//  All processes

static void
s_add (sim_counts_t *sum, const sim_counts_t *part)
{
    uint64_t *to = (uint64_t *) sum;
    const uint64_t *from = (const uint64_t *) part;
    for (size_t index = 0; index < sizeof *sum / sizeof *to; index++)
        to [index] += from [index];
}

static int
s_spawn (const s_options_t *options, uint32_t part, pid_t *pid)
{
    int ends [2];
    if (pipe (ends) != 0)
        abort ();
    *pid = fork ();
    if (*pid == 0) {
        s_report_t report = {0};
        close (ends [0]);
        s_guard_signals ();
        s_run (options, part, &report);
        ssize_t written = write (ends [1], &report, sizeof report);
        _exit (written == (ssize_t) sizeof report ? 0 : 1);
    }
    close (ends [1]);
    return ends [0];
}

//  Collects the reports of all simulator processes. When a process has found an error,
//  the other processes are stopped.

static bool
s_gather (const s_options_t *options, s_report_t *sum)
{
    struct pollfd ends [PROCESSES_MAX];
    pid_t pids [PROCESSES_MAX];
    bool whole = true;
    for (uint32_t part = 0; part < options->processes; part++)
        ends [part] = (struct pollfd){s_spawn (options, part, &pids [part]), POLLIN, 0};
    for (uint64_t left = options->processes; left > 0;) {
        poll (ends, (nfds_t) options->processes, -1);
        for (uint32_t part = 0; part < options->processes; part++) {
            s_report_t report = {0};
            if (ends [part].fd < 0 || !ends [part].revents)
                continue;
            ssize_t size = read (ends [part].fd, &report, sizeof report);
            close (ends [part].fd);
            ends [part].fd = -1;
            left--;
            waitpid (pids [part], NULL, 0);
            pids [part] = 0;
            whole &= size == (ssize_t) sizeof report || sum->failed;
            s_add (&sum->counts, &report.counts);
            if (report.failed && !sum->failed) {
                sum->failed = report.failed;
                sum->failure = report.failure;
                for (uint32_t other = 0; other < options->processes; other++) {
                    if (pids [other] > 0 && !options->going_on)
                        kill (pids [other], SIGKILL);
                }
            }
        }
    }
    return whole;
}

//  Prints the events that lead to the first failure.

static void
s_tell (const s_report_t *sum)
{
    sim_failure_print (&sum->failure, sum->failed, stdout);
    fflush (stdout);  //  Shrinking can take minutes
    sim_plan_t plan;
    sim_t *world = s_new_world ();
    s_guard_signals ();
    sim_draw (&plan, sum->failed);
    if (!sim_guarded (world, &plan))
        sim_shrink (world, &plan);
    else
        printf ("sim: %s\n", sim_kind_advice (sum->failure.kind));
    printf ("sim: this story again: sim --seed %lu\n", sum->failed);
}

static int
s_judge (const s_options_t *options, const s_report_t *sum, double seconds)
{
    const sim_counts_t *counts = &sum->counts;
    sim_counts_print (counts, seconds);
    if (sum->failed)
        s_tell (sum);
    int missing = 0;
    if (counts->events >= RARE_EVENTS)
        missing = sim_counts_missing (counts);
    if (counts->events < options->events || counts->recoveries < options->recoveries)
        printf ("sim: it stopped before %lu events and %lu recoveries\n", options->events,
                options->recoveries);
    bool well = !sum->failed && missing == 0;
    sim_counts_close (counts, well ? "ok" : "FAILED", seconds, options->seed);
    return !well;
}

static int
s_tell_one (const s_options_t *options)
{
    sim_plan_t plan;
    sim_t *world = s_new_world ();
    s_guard_signals ();
    sim_draw (&plan, options->seed);
    if (sim_guarded (world, &plan)) {
        world->tracing = true;
        sim_guarded (world, &plan);
        printf ("sim: seed %lu breaks nothing, %lu events, hash %lx\n", options->seed,
                world->world_events, world->hash);
        return 0;
    }
    sim_shrink (world, &plan);
    return 1;
}

static s_options_t
s_read_options (int argc, char **argv)
{
    static const struct option names [] = {
        {"seed", required_argument, NULL, 's'},
        {"seeds", required_argument, NULL, 'n'},
        {"seconds", required_argument, NULL, 't'},
        {"events", required_argument, NULL, 'e'},
        {"go-on", no_argument, NULL, 'g'},
        {"mutant", no_argument, NULL, 'm'},
        {"processes", required_argument, NULL, 'p'},
        {"recoveries", required_argument, NULL, 'r'},
        {NULL, 0, NULL, 0},
    };
    s_options_t options = {0};
    long processors = sysconf (_SC_NPROCESSORS_ONLN);
    options.processes = processors > 0 ? (uint64_t) processors : 1;
    uint64_t *numbers [128] = {
        ['s'] = &options.seed,   ['n'] = &options.seeds,      ['t'] = &options.seconds,
        ['e'] = &options.events, ['r'] = &options.recoveries, ['p'] = &options.processes};
    int option;
    while ((option = getopt_long (argc, argv, "", names, NULL)) != -1) {
        if (option == '?')
            exit (64);
        if (numbers [option])
            *numbers [option] = strtoull (optarg, NULL, 10);
        options.seeded |= option == 's';
        options.amount |= option == 'n' || option == 't' || option == 'e' || option == 'r';
        options.going_on |= option == 'g';
        options.mutant |= option == 'm';
    }
    if (options.processes < 1 || options.processes > PROCESSES_MAX)
        options.processes = PROCESSES_MAX;
    if (!options.amount)
        options.seeds = 10000;
    return options;
}

static uint64_t
s_new_seed (void)
{
    struct timespec at;
    clock_gettime (CLOCK_REALTIME, &at);
    uint64_t chance = (uint64_t) at.tv_sec * 1000000000 + (uint64_t) at.tv_nsec;
    return 1 + sim_random (&chance, 1000000000);
}

int
main (int argc, char **argv)
{
    //  Each recovery allocates blocks of a megabyte: keep freed memory in the process
    mallopt (M_MMAP_THRESHOLD, 1 << 30);
    mallopt (M_TRIM_THRESHOLD, 1 << 30);
    stint_log_set_level (STINT_LOG_ERROR);
    s_options_t options = s_read_options (argc, argv);
    const char *limit = getenv ("TEST_TIMEOUT");
    s_world_seconds = limit ? strtol (limit, NULL, 10) : WORLD_SECONDS;
    if (options.mutant)
        s_world_seconds = MUTANT_SECONDS;
    if (options.seeded && !options.amount)
        return s_tell_one (&options);
    if (!options.seeded)
        options.seed = s_new_seed ();
    if (!options.mutant)
        printf ("sim: the first seed is %lu\n", options.seed);
    fflush (stdout);
    double began = s_clock ();
    s_report_t sum = {0};
    bool whole = s_gather (&options, &sum);
    if (!whole && !sum.failed) {
        printf ("%s a process has ended without a report\n",
                options.mutant ? "0 otherwise exit crash" : "sim: FAILED: crash:");
        return 1;
    }
    if (!options.mutant)
        return s_judge (&options, &sum, s_clock () - began);
    if (sum.failed)
        printf ("%lu %s %s %s %s\n", sum.counts.worlds,
                sim_damage_name (sim_damage (sum.failure.rule)), sum.failure.rule,
                sim_kind_name (sum.failure.kind), sum.failure.text);
    return sum.failed ? 1 : 0;
}
