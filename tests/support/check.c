//  check: runs each unit test in a forked process
//  SPDX-License-Identifier: MPL-2.0
//
//  usage: check [--filter PATTERN] [--root] [--list] [--times] [-j JOBS]
//
//    --filter PATTERN  only tests whose SUITE/NAME matches, such as 'core*/*'
//    --root            the suites named root_*, which need root, instead of the others
//    --list            prints the names of the tests
//    --times           prints the elapsed and the processor seconds of each test
//    -j JOBS           number of parallel processes            (four for each processor)
//
//    TEST_TIMEOUT      seconds after which a wait has hung                        (180)
//    SEED              chooses other random numbers                                 (1)
//
//  The tests use Criterion's macros. Criterion's own runner restarts the program for each
//  test, which takes 0.1 s, and 0.4 s under AddressSanitizer. This file therefore
//  replaces Criterion's runner: it has a main function, and defines the functions of
//  Criterion through which a test reports its results.
//
//  A test fails by an assertion, a signal, an exit code other than 0 (as after a sanitizer
//  report) or by hanging. The output of a failed test is printed, and the processes and
//  files that a test has left are removed. The exit code is 0 if at least one test passed
//  and none failed.

#include "tests/support/check.h"
#include "broker/cluster/raft/replica.h"
#include "common/containers/stint_index.h"
#include "common/os/stint_clock.h"
#include "tests/support/check_assert.h"

#include <fcntl.h>
#include <fnmatch.h>
#include <ftw.h>
#include <limits.h>
#include <pthread.h>
#include <sched.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <sysexits.h>
#include <unistd.h>

#define JOBS_MAX 32
#define FAILED 101         //  Exit code of a test whose assertion failed
#define SKIPPED 102        //  Exit code of a test that cannot run here
#define PROGRESS_MS 10000  //  Least time between two lines about the progress

//  A test's own waits fail first, with a better message. The runner ends a test after this
//  many times TEST_TIMEOUT.
#define HUNG_TIMEOUTS 3

//  The linker places pointers to all tests and suites between these symbols, which it
//  defines.
extern struct criterion_test *__start_cr_tst [], *__stop_cr_tst [];
extern struct criterion_suite *__start_cr_sts [], *__stop_cr_sts [];

//  Null in a build without a sanitizer.
extern size_t __sanitizer_get_current_allocated_bytes (void) __attribute__ ((weak));

//  The process of a test.

typedef struct {
    const struct criterion_test *test;  //  Null: the entry is free
    pid_t pid;                          //  Leads a process group
    int output;                         //  File with the output of the test
    int64_t began;                      //  Time of the start
    bool hung;                          //  The runner has killed it
    char folder [40];                   //  See check_folder
    char memory_folder [40];            //  See check_memory_folder
} job_t;

typedef struct {
    const char *pattern;     //  Pattern for the names of tests
    bool root, list, times;  //  Options of the same names
    int jobs;                //  Number of parallel processes
    job_t job [JOBS_MAX];
    int chosen, running, passed, skipped, failed;  //  Numbers of tests
    int64_t told;     //  Time of the last line about the progress
    sigset_t waited;  //  SIGCHLD, and the signals that end the run
} check_t;

//  ---------------------------------------------------------------------------------
//  In the process of a test: functions called by Criterion's macros

static struct {
    const struct criterion_test *test;
    const struct criterion_test_extra_data *suite;  //  Options of the suite; null: none
    jmp_buf end;                                    //  Jump target after a failed assertion
    pthread_t thread;                               //  Thread that runs the test
    const job_t *job;                               //  Has the folders
    uint64_t seed;                                  //  Last result of check_seed
    bool failed;
    bool in_body;  //  The test function runs, and not its set-up or teardown
} s_current;

void
criterion_internal_test_setup (void)
{
    if (s_current.suite && s_current.suite->init)
        s_current.suite->init ();
    if (s_current.test->data->init)
        s_current.test->data->init ();
}

void
criterion_internal_test_main (void (*body) (void))
{
    if (setjmp (s_current.end) == 0) {
        s_current.in_body = true;
        body ();
    }
    s_current.in_body = false;
}

void
criterion_internal_test_teardown (void)
{
    if (s_current.test->data->fini)
        s_current.test->data->fini ();
    if (s_current.suite && s_current.suite->fini)
        s_current.suite->fini ();
}

void
criterion_send_assert (struct criterion_assert_stats *stats)
{
    if (stats->passed)
        return;
    s_current.failed = true;
    fprintf (stderr, "%s:%u: %s\n", stats->file, stats->line, stats->message);
}

void
check_report (const char *file, int line, char *standard, const char *format, ...)
{
    char *own = NULL;
    va_list arguments;
    va_start (arguments, format);
    cr_vasprintf (&own, format, arguments);
    va_end (arguments);
    criterion_send_assert (
        &(struct criterion_assert_stats){.message = own && own [1] ? own + 1 : standard,
                                         .line = (unsigned) line,
                                         .file = file});
    cr_asprintf_free (own);
    cr_asprintf_free (standard);
}

void
cri_asserts_passed_incr (void)
{
}

//  Ends the current test function after a failure; the teardown of the test still runs.
//  Ends the whole process if another thread calls this function, or if the set-up or the
//  teardown fails.

void
criterion_abort_test (void)
{
    s_current.failed = true;
    if (!s_current.in_body || !pthread_equal (s_current.thread, pthread_self ())) {
        fflush (NULL);
        _exit (FAILED);
    }
    longjmp (s_current.end, 1);
}

void
criterion_continue_test (void)
{
}

void
criterion_skip_test (const char *format, ...)
{
    va_list arguments;
    va_start (arguments, format);
    fflush (NULL);
    //  The reason replaces the output of the test
    if (ftruncate (STDOUT_FILENO, 0) != 0)
        _exit (FAILED);
    vdprintf (STDOUT_FILENO, format, arguments);
    va_end (arguments);
    _exit (SKIPPED);
}

void
cr_log (enum criterion_severity severity, const char *format, ...)
{
    (void) severity;
    va_list arguments;
    va_start (arguments, format);
    vfprintf (stderr, format, arguments);
    va_end (arguments);
    fputc ('\n', stderr);
}

//  Returns the options of the suite that a test belongs to, or null.

static const struct criterion_test_extra_data *
s_suite (const struct criterion_test *test)
{
    for (struct criterion_suite **suite = __start_cr_sts; suite != __stop_cr_sts; suite++)
        if (*suite && strcmp ((*suite)->name, test->category) == 0)
            return (*suite)->data;
    return NULL;
}

int
check_timeout_ms (void)
{
    static int timeout_ms;  //  Read once by main, because tests change the environment
    if (timeout_ms == 0) {
        const char *text = getenv ("TEST_TIMEOUT");
        double given_ms = 1000 * (text && *text ? strtod (text, NULL) : 180);
        timeout_ms = given_ms > INT_MAX ? INT_MAX : given_ms >= 1 ? (int) given_ms : -1;
    }
    return timeout_ms;
}

const char *
check_folder (void)
{
    return s_current.job->folder;
}

const char *
check_memory_folder (void)
{
    mkdir (s_current.job->memory_folder, 0700);
    return s_current.job->memory_folder;
}

void
check_needs_raft (void)
{
    if (!replica_available)
        criterion_skip_test ("needs a build with libraft");
}

void
check_needs_files (unsigned count)
{
    struct rlimit files;
    getrlimit (RLIMIT_NOFILE, &files);
    if (files.rlim_cur < count)
        files.rlim_cur = count;
    if (setrlimit (RLIMIT_NOFILE, &files) != 0)
        criterion_skip_test ("needs %u open files: raise ulimit -Hn", count);
}

uint64_t
check_seed (void)
{
    if (s_current.seed == 0) {
        const char *given = getenv ("SEED"), *name = s_current.test->data->identifier_;
        s_current.seed = stint_index_text ((const uint8_t *) name, strlen (name),
                                           given ? strtoull (given, NULL, 10) : 1);
    }
    do
        s_current.seed = stint_index_mix (s_current.seed + 1);
    while (s_current.seed == 0);
    return s_current.seed;
}

//  Resets what the process has inherited from the runner and from the runner's caller.

static void
s_isolate (const job_t *job)
{
    setpgid (0, 0);
    dup2 (job->output, STDOUT_FILENO);
    dup2 (job->output, STDERR_FILENO);
    dup2 (open ("/dev/null", O_RDONLY), STDIN_FILENO);
    closefrom (STDERR_FILENO + 1);
    for (int number = 1; number < NSIG; number++) {
        //  The handlers of a sanitizer stay
        struct sigaction action;
        if (sigaction (number, NULL, &action) == 0 && action.sa_handler == SIG_IGN)
            signal (number, SIG_DFL);
    }
    sigset_t none;
    sigemptyset (&none);
    sigprocmask (SIG_SETMASK, &none, NULL);
    umask (022);
    setenv ("TMPDIR", job->folder, 1);
}

//  Runs a test, and ends the process. The search for leaks in exit takes longer than most
//  tests, so it is left out if the test has failed, or has freed all that it allocated.

static void __attribute__ ((noreturn)) s_run (const job_t *job)
{
    s_isolate (job);
    s_current.job = job;
    s_current.test = job->test;
    s_current.suite = s_suite (job->test);
    s_current.thread = pthread_self ();
    size_t (*allocated) (void) = __sanitizer_get_current_allocated_bytes;
    size_t before = allocated ? allocated () : 0;
    job->test->test ();
    fflush (NULL);
    if (s_current.failed)
        _exit (FAILED);
    if (allocated && allocated () == before)
        _exit (0);
    exit (0);
}

//  ---------------------------------------------------------------------------------
//  In the runner

static int
s_remove (const char *path, const struct stat *about, int kind, struct FTW *place)
{
    (void) about, (void) kind, (void) place;
    remove (path);
    return 0;
}

//  Removes the processes and files of a test, and frees its entry.

static void
s_clear (job_t *job)
{
    if (job->pid > 0) {
        kill (-job->pid, SIGKILL);
        waitpid (job->pid, NULL, 0);
    }
    nftw (job->folder, s_remove, 16, FTW_DEPTH | FTW_PHYS);
    nftw (job->memory_folder, s_remove, 16, FTW_DEPTH | FTW_PHYS);
    close (job->output);
    job->test = NULL;
}

static void __attribute__ ((noreturn)) s_abandon (check_t *self, int code)
{
    for (job_t *job = self->job; job < self->job + self->jobs; job++)
        if (job->test)
            s_clear (job);
    exit (code);
}

//  Starts the process of a test, and records it in a free table entry.

static void
s_start (check_t *self, const struct criterion_test *test)
{
    job_t *job = self->job;
    while (job->test)
        job++;
    *job = (job_t){.pid = -1, .began = stint_clock_ms ()};
    //  Not in $TMPDIR, which may be too long for a socket. tests/run.py sets $TEST_FOLDER.
    const char *parent = getenv ("TEST_FOLDER");
    snprintf (job->folder, sizeof job->folder, "%s/stint-XXXXXX", parent ? parent : "/tmp");
    job->output = memfd_create ("output", 0);
    if (fcntl (job->output, F_SETFL, O_APPEND) == 0 && mkdtemp (job->folder)) {
        job->test = test;
        chmod (job->folder, 0755);  //  Some tests act as another user
        snprintf (job->memory_folder, sizeof job->memory_folder, "/dev/shm%s",
                  strrchr (job->folder, '/'));
        job->pid = fork ();
    }
    if (job->pid < 0) {
        perror ("check: cannot start a test");
        s_abandon (self, EX_OSERR);
    }
    if (job->pid == 0)
        s_run (job);
    setpgid (job->pid, job->pid);
    self->running++;
}

static void
s_print_output (const job_t *job)
{
    char text [4096];
    ssize_t size;
    lseek (job->output, 0, SEEK_SET);
    while ((size = read (job->output, text, sizeof text)) > 0)
        fwrite (text, 1, (size_t) size, stdout);
    putchar ('\n');
}

//  Counts the result of a test that has ended, and prints it unless the test has passed.

static void
s_report (check_t *self, const job_t *job, int status)
{
    const struct criterion_test_extra_data *test = job->test->data;
    if (status == 0) {
        self->passed++;
        return;
    }
    if (WIFEXITED (status) && WEXITSTATUS (status) == SKIPPED) {
        self->skipped++;
        printf ("SKIP: %s: ", test->identifier_);
        s_print_output (job);
        return;
    }
    self->failed++;
    printf ("[FAIL] %s (%s:%u): ", test->identifier_, test->file_, test->line_);
    if (job->hung)
        printf ("no end within %d times TEST_TIMEOUT\n", HUNG_TIMEOUTS);
    else if (WIFSIGNALED (status))
        printf ("ended by signal %d, %s\n", WTERMSIG (status),
                strsignal (WTERMSIG (status)));
    else if (WEXITSTATUS (status) == FAILED)
        puts ("an assertion failed");
    else
        printf ("exit code %d\n", WEXITSTATUS (status));
    s_print_output (job);
}

static double
s_seconds (struct timeval span)
{
    return (double) span.tv_sec + (double) span.tv_usec / 1e6;
}

//  Checks whether a test has ended, or hangs.

static void
s_look (check_t *self, job_t *job, int64_t now)
{
    int status;
    struct rusage used;
    if (wait4 (job->pid, &status, WNOHANG, &used) != job->pid) {
        job->hung = now - job->began > (int64_t) HUNG_TIMEOUTS * check_timeout_ms ();
        if (job->hung)
            kill (job->pid, SIGKILL);
        return;
    }
    s_report (self, job, status);
    if (self->times)
        printf ("%7.2f %7.2f %s\n", (double) (now - job->began) / 1000,
                s_seconds (used.ru_utime) + s_seconds (used.ru_stime),
                job->test->data->identifier_);
    s_clear (job);
    self->running--;
    if (now >= self->told + PROGRESS_MS) {
        self->told = now;
        printf ("check: %d of %d tests have ended\n",
                self->passed + self->failed + self->skipped, self->chosen);
    }
    fflush (stdout);
}

//  Waits until fewer than `fewer` tests are running.

static void
s_wait (check_t *self, int fewer)
{
    while (self->running >= fewer) {
        int number = sigtimedwait (&self->waited, NULL, &(struct timespec){.tv_sec = 1});
        if (number > 0 && number != SIGCHLD)
            s_abandon (self, 128 + number);
        for (job_t *job = self->job; job < self->job + self->jobs; job++)
            if (job->test)
                s_look (self, job, stint_clock_ms ());
    }
}

static void
s_block_signals (check_t *self)
{
    static const int ending [] = {SIGHUP, SIGINT, SIGPIPE, SIGTERM};
    signal (SIGCHLD, SIG_DFL);
    sigemptyset (&self->waited);
    sigaddset (&self->waited, SIGCHLD);
    for (size_t index = 0; index < sizeof ending / sizeof ending [0]; index++) {
        struct sigaction action;
        if (sigaction (ending [index], NULL, &action) == 0 && action.sa_handler != SIG_IGN)
            sigaddset (&self->waited, ending [index]);
    }
    sigprocmask (SIG_BLOCK, &self->waited, NULL);
}

//  Returns false if an option is invalid.

static bool
s_read_options (check_t *self, int count, char **word)
{
    cpu_set_t usable;
    long jobs = sched_getaffinity (0, sizeof usable, &usable) == 0 ? 4 * CPU_COUNT (&usable)
                                                                   : JOBS_MAX;
    for (int option = 1; option < count; option++) {
        if (strcmp (word [option], "--list") == 0)
            self->list = true;
        else if (strcmp (word [option], "--root") == 0)
            self->root = true;
        else if (strcmp (word [option], "--times") == 0)
            self->times = true;
        else if (strcmp (word [option], "--filter") == 0 && option + 1 < count)
            self->pattern = word [++option];
        else if (strcmp (word [option], "-j") == 0 && option + 1 < count)
            jobs = strtol (word [++option], NULL, 10);
        else
            return false;
    }
    self->jobs = jobs > JOBS_MAX ? JOBS_MAX : (int) jobs;
    return jobs > 0;
}

static bool
s_is_long (const struct criterion_test_extra_data *options)
{
    return options && options->description
           && strcmp (options->description, CHECK_LONG) == 0;
}

//  Moves the selected tests to the front of the list, the long ones first, and counts them.

static void
s_choose (check_t *self)
{
    int long_count = 0;
    for (struct criterion_test **each = __start_cr_tst; each != __stop_cr_tst; each++) {
        struct criterion_test *test = *each;
        if (!test || fnmatch (self->pattern, test->data->identifier_, 0) != 0
            || (fnmatch ("root_*", test->category, 0) == 0) != self->root)
            continue;
        int place = s_is_long (test->data) || s_is_long (s_suite (test)) ? long_count++
                                                                         : self->chosen;
        __start_cr_tst [self->chosen++] = __start_cr_tst [place];
        __start_cr_tst [place] = test;
    }
}

int
main (int argc, char **argv)
{
    check_t self = {.pattern = "*", .told = stint_clock_ms ()};
    if (!s_read_options (&self, argc, argv) || check_timeout_ms () < 0) {
        fputs ("usage: [TEST_TIMEOUT=SECONDS] check [--filter PATTERN] [--root] [--list] "
               "[--times] [-j JOBS]\n",
               stderr);
        return EX_USAGE;
    }
    s_choose (&self);
    if (self.chosen == 0) {
        fprintf (stderr, "check: no test matches '%s' %s --root\n", self.pattern,
                 self.root ? "with" : "without");
        return 1;
    }
    if (self.list) {
        for (int index = 0; index < self.chosen; index++)
            puts (__start_cr_tst [index]->data->identifier_);
        return 0;
    }
    s_block_signals (&self);
    for (int index = 0; index < self.chosen; index++) {
        s_wait (&self, self.jobs);
        s_start (&self, __start_cr_tst [index]);
    }
    s_wait (&self, 1);
    printf ("check: %d passed, %d failed, %d skipped\n", self.passed, self.failed,
            self.skipped);
    return self.failed > 0 || self.passed == 0;
}
