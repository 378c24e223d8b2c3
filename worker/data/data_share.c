//  data_share: serves the temporary files of a worker to other workers
//  SPDX-License-Identifier: MPL-2.0

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "common/config/stint_arguments.h"
#include "worker/data/data_command.h"
#include "worker/data/share/share_server.h"

#define BACKLOG 128    //  Connections that the kernel holds
#define SWEEP_MS 5000  //  Interval for measuring the files

static const stint_option_t s_listen_option = {
    .type = STINT_OPTION_TEXT, .flag = "listen", .minimum = 3, .maximum = 255};
static const stint_option_t s_dir_option = {
    .type = STINT_OPTION_TEXT, .flag = "dir", .minimum = 1, .maximum = PATH_MAX - 64};
static const stint_option_t s_limit_option = {
    .type = STINT_OPTION_SIZE, .flag = "limit", .minimum = 1 << 20};
static const stint_option_t s_keep_option = {
    .type = STINT_OPTION_DURATION, .flag = "keep", .minimum = 60000};

//  The values of the options.

typedef struct {
    const char *listen;  //  HOST:PORT
    const char *dir;     //  Path of the folder
    int64_t limit;       //  Limit for the size of all files; 0: not given
    int64_t keep_ms;     //  Age at which files are deleted
} s_values_t;

//  Reads the command line. Returns false after an error message.

static bool
s_read (int count, char **words, s_values_t *values)
{
    static const stint_option_t *const options [] = {&s_listen_option, &s_dir_option,
                                                     &s_limit_option, &s_keep_option};
    stint_arguments_t line = {.argv = words, .argc = count, .options = options, .count = 4};
    stint_argument_t found;
    while ((found = stint_arguments_next (&line)) == STINT_ARGUMENT_OPTION) {
        char problem [STINT_OPTION_PROBLEM_MAX];
        int64_t number;
        if (!stint_option_read (line.option, line.text, &number, problem)) {
            data_fail (DATA_USAGE, "share: --%s: %s", line.option->flag, problem);
            return false;
        }
        if (line.option == &s_listen_option)
            values->listen = line.text;
        else if (line.option == &s_dir_option)
            values->dir = line.text;
        else if (line.option == &s_limit_option)
            values->limit = number;
        else
            values->keep_ms = number;
    }
    if (found == STINT_ARGUMENT_END && values->listen && values->dir)
        return true;
    if (found == STINT_ARGUMENT_END)
        data_fail (DATA_USAGE, "share: as in: share --listen 10.0.0.7:7120 --dir PATH");
    else
        data_fail (DATA_USAGE, "share: %s%s", line.text,
                   found == STINT_ARGUMENT_WORD ? " is not an option" : "");
    return false;
}

//  Splits HOST:PORT. Returns false if the text has another form, or if the host stands for
//  all addresses: other workers need a real one.

static bool
s_split (const char *listen, char host [256], const char **port)
{
    const char *colon = strrchr (listen, ':');
    bool bracket = colon && *listen == '[' && colon [-1] == ']';
    if (!colon || colon == listen || !colon [1]
        || (!bracket && strchr (listen, ':') != colon))
        return false;
    snprintf (host, 256, "%.*s", (int) (colon - listen) - 2 * bracket, listen + bracket);
    *port = colon + 1;
    return strcmp (host, "0.0.0.0") != 0 && strcmp (host, "::") != 0
           && strcmp (host, "*") != 0;
}

//  Opens the listening socket. Returns -1 and sets *fault after an error.

static int
s_listen (const char *host, const char *port, const char **fault)
{
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    struct addrinfo *found = NULL;
    int on = 1;
    int rc = getaddrinfo (host, port, &hints, &found);
    if (rc != 0) {
        *fault = gai_strerror (rc);
        return -1;
    }
    int server = socket (found->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    bool bound = server >= 0
                 && setsockopt (server, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) == 0
                 && bind (server, found->ai_addr, found->ai_addrlen) == 0
                 && listen (server, BACKLOG) == 0;
    *fault = strerror (errno);
    freeaddrinfo (found);
    if (!bound && server >= 0)
        close (server);
    return bound ? server : -1;
}

//  Returns the port of a socket, because port 0 stands for any free one.

static unsigned
s_port (int server)
{
    char port [16] = "0";
    struct sockaddr_storage own;
    socklen_t size = sizeof own;
    if (getsockname (server, (struct sockaddr *) &own, &size) == 0)
        getnameinfo ((struct sockaddr *) &own, size, NULL, 0, port, sizeof port,
                     NI_NUMERICSERV);
    return (unsigned) strtoul (port, NULL, 10);
}

//  Serves the files until standard input ends, which a worker closes when it ends.

static void
s_serve (const share_folder_t *folder)
{
    struct pollfd input = {.fd = STDIN_FILENO, .events = POLLIN};
    char byte;
    do {
        struct timespec now;
        clock_gettime (CLOCK_REALTIME, &now);
        share_folder_sweep (folder, (int64_t) now.tv_sec);
    } while (poll (&input, 1, SWEEP_MS) <= 0 || read (STDIN_FILENO, &byte, 1) > 0);
}

static int
s_on_share (int count, char **words)
{
    s_values_t values = {.keep_ms = 24 * 3600 * 1000};
    char host [256];
    char fault [PATH_MAX + 128];
    const char *port;
    const char *why;
    if (data_help (&data_share, count, words))
        return DATA_OK;
    if (!s_read (count, words, &values))
        return DATA_USAGE;
    if (!s_split (values.listen, host, &port))
        return data_fail (DATA_USAGE,
                          "share: \"%s\" is not an address at which other workers reach "
                          "this machine, as in 10.0.0.7:7120",
                          values.listen);
    share_folder_t folder = {.limit_bytes = (uint64_t) values.limit,
                             .keep_s = values.keep_ms / 1000};
    if (!share_folder_open (&folder, values.dir, fault, sizeof fault))
        return data_fail (DATA_USAGE, "share: %s", fault);
    int listener = s_listen (host, port, &why);
    if (listener < 0)
        return data_fail (DATA_USAGE, "share: cannot listen on %s: %s", values.listen, why);
    unsigned number = s_port (listener);
    share_server_t *server = share_server_new (&folder, listener);
    if (!server)
        return data_fail (DATA_LATER, "share: the server cannot start");
    bool bracket = strchr (host, ':') != NULL;
    printf ("http://%s%s%s:%u/%s\n", bracket ? "[" : "", host, bracket ? "]" : "", number,
            folder.secret);
    fflush (stdout);
    s_serve (&folder);
    share_server_destroy (&server);
    close (folder.folder);
    return DATA_OK;
}

const data_command_t data_share = {
    "share", "--listen HOST:PORT --dir DIR [--limit SIZE] [--keep TIME]",
    "serve a worker's temporary files to other workers",
    "--listen 10.0.0.7:7120 --dir /var/tmp/share", s_on_share};
