//  test_process: spawned and forked children get the same descriptors, signals and groups
//  SPDX-License-Identifier: MPL-2.0

#include "common/os/stint_process.h"

#include "common/os/stint_children.h"

#include <criterion/criterion.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#define SHELL(line) ((char *[]){"sh", "-c", line, NULL})
#define READ_STAT "read pid name state parent group session rest < /proc/$$/stat; "

static int
s_run_spawned (char *const *argv, stint_process_options_t options)
{
    pid_t pid;
    cr_assert_eq (stint_process_spawn (argv, &options, &pid), 0);
    return stint_children_wait (pid);
}

static int
s_run_forked (char *const *argv, stint_process_options_t options)
{
    pid_t pid = stint_process_fork (&options);
    if (pid == 0)
        stint_process_exec (argv);
    cr_assert_gt (pid, 0);
    return stint_children_wait (pid);
}

//  Runs a program in both ways, and returns the exit code, which must be the same.

static int
s_run (char *const *argv, stint_process_options_t options)
{
    int code = s_run_spawned (argv, options);
    cr_assert_eq (s_run_forked (argv, options), code);
    return code;
}

Test (process, descriptors_are_redirected_and_then_closed)
{
    int ends [2];
    char text [16] = "";
    cr_assert_eq (pipe2 (ends, O_CLOEXEC), 0);
    cr_assert_eq (dup2 (ends [1], 90), 90);
    stint_process_options_t options = {
        .fds = {STINT_FD_NULL, STINT_FD_NULL, STINT_FD (-1), STINT_FD (90)}};
    cr_assert_eq (s_run (SHELL ("[ -e /dev/fd/90 ]"), options), 0);
    options.close_from = 4;
    cr_assert_eq (s_run (SHELL ("[ -e /dev/fd/90 ]"), options), 1);
    cr_assert_eq (s_run (SHELL ("cat >&3 && echo a && echo b >&3"), options), 0);
    cr_assert_eq (read (ends [0], text, sizeof text - 1), 4);
    cr_assert_str_eq (text, "b\nb\n");
}

Test (process, a_descriptor_that_keeps_its_number_survives_exec)
{
    close (STDIN_FILENO);
    cr_assert_eq (open ("/dev/zero", O_RDONLY | O_CLOEXEC), STDIN_FILENO);
    stint_process_options_t options = {.fds = {STINT_FD (STDIN_FILENO)}};
    cr_assert_eq (s_run (SHELL ("[ /dev/fd/0 -ef /dev/zero ]"), options), 0);
}

Test (process, a_child_leads_a_group_or_a_session_on_request)
{
    char **leads = SHELL (READ_STAT "exit $(((group == pid) + (session == pid)))");
    stint_process_options_t join = {.set_group = true, .group = getpgrp ()};
    cr_assert_eq (s_run (leads, (stint_process_options_t){0}), 0);
    cr_assert_eq (s_run (leads, join), join.group == 0);
    cr_assert_eq (s_run (leads, (stint_process_options_t){.set_group = true}), 1);
    cr_assert_eq (s_run (leads, (stint_process_options_t){.new_session = true}), 2);
}

Test (process, an_ignored_signal_stays_ignored_unless_it_is_listed)
{
    signal (SIGPIPE, SIG_IGN);
    stint_process_options_t options = {.default_signals = {SIGUSR1}};
    cr_assert_eq (s_run (SHELL ("kill -PIPE $$"), options), 0);
    options.default_signals [1] = SIGPIPE;
    cr_assert_eq (s_run (SHELL ("kill -PIPE $$"), options), 128 + SIGPIPE);
}

Test (process, the_signal_mask_is_inherited_unless_one_is_given)
{
    char *blocks_none [] = {"grep", "-q", "^SigBlk:.0*$", "/proc/self/status", NULL};
    sigset_t mask = stint_process_unblocked;
    sigaddset (&mask, SIGUSR1);
    sigprocmask (SIG_BLOCK, &mask, NULL);
    stint_process_options_t options = {0};
    cr_assert_eq (s_run (blocks_none, options), 1);
    options.mask = &stint_process_unblocked;
    cr_assert_eq (s_run (blocks_none, options), 0);
}

Test (process, a_spawned_program_gets_its_environment_and_directory)
{
    char *environment [] = {"CODE=7", NULL};
    stint_process_options_t options = {.environment = environment, .directory = "/dev"};
    cr_assert_eq (s_run_spawned (SHELL ("[ . -ef /dev ] && exit $CODE"), options), 7);
}

Test (process, the_name_of_a_spawned_program_may_differ_from_its_path)
{
    char *argv [] = {"other", "-c", "[ $0 = other ]", NULL};
    cr_assert_eq (s_run_spawned (argv, (stint_process_options_t){.path = "/bin/sh"}), 0);
}

Test (process, a_program_that_cannot_be_executed_is_reported)
{
    pid_t pid;
    char *missing [] = {"/no/such/program", NULL};
    char *device [] = {"/dev/null", NULL};
    stint_process_options_t quiet = {.fds [STDERR_FILENO] = STINT_FD_NULL};
    cr_assert_eq (stint_process_spawn (missing, &quiet, &pid), ENOENT);
    cr_assert_eq (stint_process_spawn (device, &quiet, &pid), EACCES);
    cr_assert_eq (s_run_forked (missing, quiet), 127);
    cr_assert_eq (s_run_forked (device, quiet), 126);
}

Test (process, the_death_signal_arrives_even_if_the_parent_ends_at_once)
{
    prctl (PR_SET_CHILD_SUBREAPER, 1);
    pid_t parent = stint_process_fork (&(stint_process_options_t){.set_group = true});
    if (parent == 0) {
        if (stint_process_fork (&(stint_process_options_t){.death_signal = SIGKILL}) == 0)
            pause ();
        _exit (0);
    }
    cr_assert_eq (stint_children_wait (parent), 0);
    cr_assert_eq (stint_children_wait (-parent), 128 + SIGKILL);
}

Test (process, closed_standard_descriptors_are_occupied_and_still_fail)
{
    pid_t child = fork ();
    if (child == 0) {
        char byte = 0;
        close_range (STDIN_FILENO, STDERR_FILENO, 0);
        stint_process_guard_fds ();
        _exit (open ("/dev/null", O_RDONLY) <= STDERR_FILENO            ? 1
               : read (STDIN_FILENO, &byte, 1) >= 0 || errno != EBADF   ? 2
               : write (STDOUT_FILENO, &byte, 1) >= 0 || errno != EBADF ? 3
               : write (STDERR_FILENO, &byte, 1) != 1                   ? 4
                                                                        : 0);
    }
    int status;
    cr_assert_eq (waitpid (child, &status, 0), child);
    cr_expect_eq (status, 0, "check %d has failed", WEXITSTATUS (status));
}
