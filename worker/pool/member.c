//  member: starts a worker of a pool, here or by a launch command
//  SPDX-License-Identifier: MPL-2.0

#include "worker/pool/member.h"
#include "common/containers/stint_memory.h"
#include "worker/exec/environment.h"
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <spawn.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

//  Starts a process. `life` is the end of a pipe for the process, and `error` the file for
//  its standard error; -1: none.

static int
s_spawn (const char *path, char *const *argv, char *const *environment, int life, int error,
         pid_t *pid)
{
    sigset_t none;
    sigemptyset (&none);
    posix_spawnattr_t attributes;
    posix_spawn_file_actions_t actions;
    int failed = posix_spawnattr_init (&attributes);
    failed |= posix_spawnattr_setflags (&attributes,
                                        POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK);
    failed |= posix_spawnattr_setpgroup (&attributes, 0);
    failed |= posix_spawnattr_setsigmask (&attributes, &none);
    failed |= posix_spawn_file_actions_init (&actions);
    failed |=
        posix_spawn_file_actions_addopen (&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
    if (life >= 0)
        failed |= posix_spawn_file_actions_adddup2 (&actions, life, MEMBER_LIFE_FD);
    if (error >= 0)
        failed |= posix_spawn_file_actions_adddup2 (&actions, error, STDERR_FILENO);
    failed |=
        posix_spawn_file_actions_addclosefrom_np (&actions, MEMBER_LIFE_FD + (life >= 0));
    if (failed)
        abort ();  //  The calls above fail only if memory runs out
    failed = posix_spawn (pid, path, &actions, &attributes, argv, environment);
    posix_spawn_file_actions_destroy (&actions);
    posix_spawnattr_destroy (&attributes);
    return failed;
}

//  Writes the words of a command line for a shell, in single quotes if necessary.

static void
s_write_words (FILE *file, char *const *words)
{
    static const char plain [] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
                                 "0123456789%+,-./:=@_";
    for (; *words; words++) {
        const char *at = *words;
        bool quoted = !*at || at [strspn (at, plain)];
        fputs (quoted ? "'" : "", file);
        for (; *at; at++) {
            if (*at == '\'')
                fputs ("'\\''", file);
            else
                fputc (*at, file);
        }
        fputs (quoted ? "'" : "", file);
        fputs (words [1] ? " " : "", file);
    }
}

//  Returns a variable for the environment whose value is a command line, quoted for a
//  shell.

static char *
s_name_words (const char *name, char *const *words)
{
    char *variable = NULL;
    size_t size = 0;
    FILE *file = stint_open_text (&variable, &size);
    fprintf (file, "%s=", name);
    s_write_words (file, words);
    if (fclose (file) != 0)
        abort ();
    return variable;
}

int
member_start (const char *path, char *const *argv, uint32_t place, int life, pid_t *pid)
{
    char variable [40];
    char *const own [] = {variable, NULL};
    snprintf (variable, sizeof variable, MEMBER_PLACE "=%" PRIu32, place);
    char **environment = environment_with (own, environ);
    int error = s_spawn (path, argv, environment, life, -1, pid);
    free (environment);
    return error;
}

int
member_launch (const char *line, char *const *argv, const char *name, int said, pid_t *pid)
{
    char *const shell [] = {"/bin/sh", "-c", (char *) line, NULL};
    char *own [] = {s_name_words ("STINT_LAUNCH", argv),
                    stint_format ("STINT_WORKER=%s", name), NULL};
    char **environment = environment_with (own, environ);
    int error = s_spawn ("/bin/sh", shell, environment, -1, said, pid);
    free (environment);
    free (own [0]);
    free (own [1]);
    return error;
}
