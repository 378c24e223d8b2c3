//  bench_server: starts and ends the servers of a measured system
//  SPDX-License-Identifier: MPL-2.0

#include "tests/bench/bench_server.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#define START_S 30  //  Longest time until a server listens, for each server

//  ---------------------------------------------------------------------------------
//  In the process that becomes a server

void
bench_make_store (const bench_t *bench)
{
    if (bench->store && mkdir (bench->store, 0700) != 0 && errno != EEXIST)
        bench_fail ("%s: %s", bench->store, strerror (errno));
}

void
bench_become (const bench_t *bench, const char *const *words)
{
    const char *name = bench->program ? bench->program : words [0];
    char path [256];
    bench_make_store (bench);
    int silence = open ("/dev/null", O_WRONLY | O_CLOEXEC);
    int voice = fcntl (STDERR_FILENO, F_DUPFD_CLOEXEC, 3);
    if (silence == -1 || voice == -1 || dup2 (silence, STDOUT_FILENO) == -1
        || dup2 (silence, STDERR_FILENO) == -1)
        bench_fail ("%s cannot be silenced: %s", name, strerror (errno));
    execvp (name, (char *const *) words);
    if (errno == ENOENT) {
        snprintf (path, sizeof path, "/usr/sbin/%s", name);
        execv (path, (char *const *) words);
    }
    dup2 (voice, STDERR_FILENO);
    bench_fail ("%s: %s", name, strerror (errno));
}

//  ---------------------------------------------------------------------------------
//  Addresses

void
bench_server_socket (const bench_t *bench, uint32_t node, char *path, size_t size)
{
    if (node == 0)
        snprintf (path, size, "%s", bench->socket);
    else
        snprintf (path, size, "%s.%u", bench->socket, node);
}

void
bench_server_endpoints (const bench_t *bench, uint32_t first, uint32_t end,
                        char text [BENCH_ENDPOINT])
{
    struct sockaddr_un local;
    size_t size = 0;
    for (uint32_t node = first; node < end; node++) {
        const char *comma = node > first ? "," : "";
        bench_server_socket (bench, node, local.sun_path, sizeof local.sun_path);
        int length = bench->port
                         ? snprintf (text + size, BENCH_ENDPOINT - size,
                                     "%stcp://127.0.0.1:%u", comma, bench->port + node)
                         : snprintf (text + size, BENCH_ENDPOINT - size, "%sipc://%s",
                                     comma, local.sun_path);
        size += (size_t) length;
        if (size >= BENCH_ENDPOINT)
            bench_fail ("%s is too long a path", bench->socket);
    }
}

bool
bench_listens (const bench_t *bench, uint32_t node)
{
    struct sockaddr_in tcp = {.sin_family = AF_INET};
    struct sockaddr_un local = {.sun_family = AF_UNIX};
    tcp.sin_port = htons ((uint16_t) (bench->port + node));
    tcp.sin_addr.s_addr = htonl (INADDR_LOOPBACK);
    bench_server_socket (bench, node, local.sun_path, sizeof local.sun_path);
    int end = socket (bench->port ? AF_INET : AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    int code = bench->port ? connect (end, (struct sockaddr *) &tcp, sizeof tcp)
                           : connect (end, (struct sockaddr *) &local, sizeof local);
    close (end);
    return code == 0;
}

//  ---------------------------------------------------------------------------------
//  Start and end

void
bench_server_start (bench_t *bench)
{
    for (uint32_t node = 0; node < bench->nodes; node++) {
        bench->servers [node] = bench_fork ();
        if (bench->servers [node] == 0) {
            setpgid (0, 0);
            bench->node = node;
            bench->peer->serve (bench);
        }
    }
    double start = bench_seconds (CLOCK_MONOTONIC);
    for (uint32_t node = 0; node < bench->nodes; node++) {
        while (!bench_listens (bench, node)) {
            if (waitpid (bench->servers [node], NULL, WNOHANG) != 0
                || bench_seconds (CLOCK_MONOTONIC) - start > START_S * bench->nodes)
                bench_fail ("%s does not come up", bench->peer->name);
            poll (NULL, 0, 2);
        }
    }
}

//  Sends a signal to a server. A server that cannot be stopped may have started further
//  processes, which are in its process group.

static void
s_signal (const bench_t *bench, uint32_t node)
{
    if (bench->peer->stops)
        kill (bench->servers [node], SIGTERM);
    else
        kill (-bench->servers [node], SIGKILL);
}

void
bench_server_end (const bench_t *bench)
{
    for (uint32_t node = 0; node < bench->nodes; node++)
        s_signal (bench, node);
    for (uint32_t node = 0; node < bench->nodes; node++) {
        int status = 0;
        while (waitpid (bench->servers [node], &status, 0) == -1 && errno == EINTR)
            ;
        if (bench->peer->stops && status != 0)
            bench_fail ("%s ended with status %d", bench->peer->name, status);
    }
}

//  ---------------------------------------------------------------------------------
//  Costs

double
bench_server_cpu (const bench_t *bench)
{
    double sum = 0;
    for (uint32_t node = 0; node < bench->nodes; node++) {
        clockid_t clock;
        if (clock_getcpuclockid (bench->servers [node], &clock) != 0)
            bench_fail ("the server's CPU time cannot be read");
        sum += bench_seconds (clock);
    }
    return sum;
}

//  Returns the peak memory of a process in KiB.

static unsigned long
s_memory (pid_t pid)
{
    char path [64], line [256];
    unsigned long kilobytes = 0;
    snprintf (path, sizeof path, "/proc/%ld/status", (long) pid);
    FILE *file = fopen (path, "r");
    while (file != NULL && fgets (line, sizeof line, file) != NULL)
        if (strncmp (line, "VmHWM:", 6) == 0)
            kilobytes = strtoul (line + 6, NULL, 10);
    if (file != NULL)
        fclose (file);
    return kilobytes;
}

double
bench_server_memory (const bench_t *bench)
{
    unsigned long sum = 0;
    for (uint32_t node = 0; node < bench->nodes; node++)
        sum += s_memory (bench->servers [node]);
    return (double) sum / 1024;
}
