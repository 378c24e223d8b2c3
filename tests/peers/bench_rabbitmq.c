//  bench_rabbitmq: measures RabbitMQ, over AMQP
//  SPDX-License-Identifier: MPL-2.0
//
//  The benchmark uses one queue for tasks and one for results. In the durable variant
//  both are quorum queues, which sync their log before they confirm a message. In the
//  volatile variant both are classic queues, which write messages to disk only if memory
//  is short. The client counts the confirmations of its tasks. A worker acknowledges
//  tasks, many at once, after it has published their results, and in the durable variant
//  after these were confirmed.
//
//  In a cluster of three servers each queue has a copy on each server. A message is
//  confirmed when two servers have synced it, and a result is delivered only afterwards.
//  The client and the workers use the first server, which leads both queues, because the
//  client declares them there.
//
//  The server listens on the given port, the Erlang distribution on the next one, and the
//  name server of Erlang, which is required, on the one after that; all of them only on the
//  loopback interface. The servers of a cluster share a name server. It is started here,
//  and ends with the first server. Memory and CPU time are measured for the virtual machine
//  (beam.smp), which replaces the started process.

#include "tests/bench/bench_home.h"
#include "tests/bench/bench_server.h"
#include "tests/peers/bench_amqp.h"

#include <errno.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#define RABBITMQ_PREFETCH_MAX 2048  //  Most unacknowledged messages
#define RABBITMQ_BODY_MAX (8u << 20)

//  Path of the server script in Debian. The script with the same name in $PATH changes to
//  another user first.
#define RABBITMQ_PROGRAM "/usr/lib/rabbitmq/bin/rabbitmq-server"

//  Records which published messages the server has confirmed. Messages are numbered by
//  their tags, from 1.

typedef struct {
    uint64_t until;  //  All messages up to this one are confirmed
    uint8_t *early;  //  Confirmed messages after it, by tag modulo size
    uint64_t size;   //  Size of early; more than the messages in flight
} confirmed_t;

typedef struct {
    bench_amqp_t amqp;       //  Connection to the server
    confirmed_t confirmed;   //  Confirmations of published tasks
    bench_tally_t *tally;    //  Checks the results
    const uint8_t *payload;  //  Payload of a task, without its number
    size_t size;             //  Size of the payload
    amqp_head_t head;        //  Bytes before the payload
    uint32_t window;         //  Most unconfirmed tasks
} client_t;

typedef struct {
    bench_amqp_t amqp;      //  Connection to the server
    confirmed_t confirmed;  //  Confirmations of published results, if durable
    amqp_head_t head;       //  Bytes before a result
    uint32_t index;         //  Index of the worker
    uint64_t done;          //  Tag of the last completed task
    uint64_t acknowledged;  //  Tag of the last acknowledged task
} worker_t;

static void
s_confirmed_init (confirmed_t *self, uint64_t most)
{
    *self = (confirmed_t){.size = most + 1, .early = calloc (most + 1, 1)};
    if (self->early == NULL)
        bench_fail ("no memory");
}

//  Records the confirmation of a message. It may arrive before the confirmations of
//  earlier messages.

static void
s_confirm (confirmed_t *self, uint64_t tag, bool multiple)
{
    if (tag <= self->until)
        return;
    if (tag >= self->until + self->size)
        bench_fail ("rabbitmq confirms what nobody has published");
    self->early [tag % self->size] = 1;
    while (self->early [(self->until + 1) % self->size] || (multiple && self->until < tag))
        self->early [++self->until % self->size] = 0;
}

//  ---------------------------------------------------------------------------------
//  The client

//  Waits for messages, and processes all that have arrived.

static void
s_client_turn (client_t *self)
{
    amqp_message_t message;
    uint64_t last = 0;
    bench_amqp_wait (&self->amqp, &message);
    do {
        if (message.confirms) {
            s_confirm (&self->confirmed, message.tag, message.multiple);
            continue;
        }
        bench_take (self->tally, message.data, message.size);
        last = message.tag;
    } while (bench_amqp_next (&self->amqp, &message));
    if (last > 0)
        bench_amqp_acknowledge (&self->amqp, last, true);
}

static void
s_push (void *argument, uint64_t first, uint32_t count)
{
    client_t *self = argument;
    while (self->tally->pushed + count > self->confirmed.until + self->window)
        s_client_turn (self);
    for (uint64_t task = first; task < first + count; task++) {
        uint8_t *body = bench_amqp_publish (&self->amqp, &self->head, self->size);
        memcpy (body, self->payload, self->size);
        memcpy (body, &task, sizeof task);
    }
    self->tally->pushed += count;
    bench_stream_flush (&self->amqp.stream);
}

static uint32_t
s_pull (void *argument)
{
    client_t *self = argument;
    uint64_t before = self->tally->taken;
    while (self->tally->taken == before)
        s_client_turn (self);
    return (uint32_t) (self->tally->taken - before);
}

//  Checks that a queue exists on the other servers, too. They have joined the cluster
//  before they accept connections, so a queue that was declared afterwards has a copy on
//  each.

static void
s_check_cluster (const bench_t *bench)
{
    for (uint32_t node = 1; node < bench->nodes; node++) {
        bench_amqp_t other;
        bench_t place = *bench;
        place.port = (uint16_t) (bench->port + node);
        bench_amqp_open (&other, &place, "results");
        bench_stream_close (&other.stream);
    }
}

static void
s_open (const bench_t *bench, bench_tally_t *tally, bench_way_t *way)
{
    static client_t self;
    uint32_t chunk = bench_stream_chunk (bench);
    self.tally = tally;
    self.size = bench->payload;
    self.payload = bench_payload (bench->payload);
    self.window = bench->window > chunk ? bench->window : chunk * 4;
    s_confirmed_init (&self.confirmed, self.window);
    bench_amqp_head (&self.head, "tasks", self.size, bench->store != NULL);
    bench_amqp_open (&self.amqp, bench, NULL);
    bench_amqp_confirm (&self.amqp);
    self.amqp.stream.tally = tally;
    //  Only the client declares the queues, and the workers wait for them, because a quorum
    //  queue that is declared by several clients at once may cause an internal error.
    bench_amqp_declare (&self.amqp, "tasks", bench->store != NULL);
    bench_amqp_declare (&self.amqp, "results", bench->store != NULL);
    s_check_cluster (bench);
    bench_amqp_consume (&self.amqp, "results", RABBITMQ_PREFETCH_MAX);
    *way = (bench_way_t){s_push, s_pull, &self, chunk, 0};
}

//  ---------------------------------------------------------------------------------
//  A worker

static void
s_on_task (worker_t *self, const amqp_message_t *message)
{
    uint64_t answer [2];
    bench_do (message->data, message->size, self->index, answer);
    memcpy (bench_amqp_publish (&self->amqp, &self->head, sizeof answer), answer,
            sizeof answer);
    self->done = message->tag;
}

//  Waits for tasks and confirmations, and processes all that have arrived. A result has
//  the same tag as its task, because the worker publishes exactly one result for each
//  task, in the same order.

static void
s_worker_turn (worker_t *self, bool durable)
{
    amqp_message_t message;
    bench_amqp_wait (&self->amqp, &message);
    do {
        if (message.confirms)
            s_confirm (&self->confirmed, message.tag, message.multiple);
        else
            s_on_task (self, &message);
    } while (bench_amqp_next (&self->amqp, &message));
    uint64_t until = durable ? self->confirmed.until : self->done;
    if (until > self->acknowledged)
        bench_amqp_acknowledge (&self->amqp, until, true);
    self->acknowledged = until;
}

static void
s_work (const bench_t *bench, uint32_t index)
{
    static worker_t self;
    bool durable = bench->store != NULL;
    uint32_t prefetch = bench->window / bench->workers + 1;
    if (prefetch > RABBITMQ_PREFETCH_MAX)
        prefetch = RABBITMQ_PREFETCH_MAX;
    self.index = index;
    s_confirmed_init (&self.confirmed, prefetch);
    bench_amqp_head (&self.head, "results", 16, durable);
    bench_amqp_open (&self.amqp, bench, "results");
    if (durable)
        bench_amqp_confirm (&self.amqp);
    bench_amqp_consume (&self.amqp, "tasks", prefetch);
    for (;;)
        s_worker_turn (&self, durable);
}

//  ---------------------------------------------------------------------------------
//  The server

//  Starts the name server in the same process group.

static void
s_start_names (uint16_t port)
{
    char text [8];
    pid_t parent = getpid (), pid = fork ();
    if (pid == -1)
        bench_fail ("no process: %s", strerror (errno));
    if (pid != 0)
        return;
    if (prctl (PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid () != parent)
        _exit (1);
    snprintf (text, sizeof text, "%u", port);
    execlp ("epmd", "epmd", "-address", "127.0.0.1", "-port", text, (char *) NULL);
    bench_fail ("epmd: %s", strerror (errno));
}

//  Waits until the name server answers a query for its names.

static void
s_await_names (uint16_t port)
{
    bench_stream_t probe;
    bench_stream_connect (&probe, "", port);
    bench_stream_add (&probe, "\0\1n", 3);
    bench_stream_flush (&probe);
    bench_stream_need (&probe, sizeof port);
    bench_stream_close (&probe);
}

//  Sets an environment variable, with the arguments of printf.

__attribute__ ((format (printf, 2, 3))) static void
s_set (const char *name, const char *format, ...)
{
    char text [2 * BENCH_HOME_MAX];
    va_list arguments;
    va_start (arguments, format);
    vsnprintf (text, sizeof text, format, arguments);
    va_end (arguments);
    setenv (name, text, 1);
}

//  Replaces the environment by the variables that configure this server's files, ports and
//  settings.

static void
s_set_environment (const bench_t *bench, const char *home)
{
    const char *path = getenv ("PATH");
    char paths [2 * BENCH_HOME_MAX];
    snprintf (paths, sizeof paths, "%s", path ? path : "/usr/bin:/bin");
    clearenv ();
    s_set ("PATH", "%s", paths);
    s_set ("HOME", "%s", home);
    s_set ("ERL_CRASH_DUMP", "%s/erl_crash.dump", home);
    s_set ("ERL_EPMD_ADDRESS", "127.0.0.1");
    s_set ("ERL_EPMD_PORT", "%u", bench->link_port + bench->nodes);
    s_set ("RABBITMQ_DIST_PORT", "%u", bench->link_port + bench->node);
    s_set ("RABBITMQ_NODENAME", "bench%u@localhost", bench->node);
    s_set ("RABBITMQ_MNESIA_BASE", "%s/mnesia", home);
    s_set ("RABBITMQ_LOG_BASE", "%s/log", home);
    s_set ("RABBITMQ_CONFIG_FILE", "%s/rabbitmq.conf", home);
    s_set ("RABBITMQ_ADVANCED_CONFIG_FILE", "%s/advanced.config", home);
    s_set ("RABBITMQ_ENABLED_PLUGINS_FILE", "%s/plugins", home);
    s_set ("RABBITMQ_CONF_ENV_FILE", "/dev/null");
    //  With this variable, the script replaces itself by the Erlang virtual machine
    //  instead of starting it as a child process.
    s_set ("RABBITMQ_ALLOW_INPUT", "1");
    s_set ("RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS", "-noinput -start_epmd false "
                                                  "-kernel inet_dist_use_interface "
                                                  "{127,0,0,1}");
}

//  Writes the settings with which the servers of a cluster find each other.

static void
s_list_nodes (const bench_t *bench, char *text, size_t room)
{
    size_t size = 0;
    *text = 0;
    for (uint32_t node = 0; node < bench->nodes && bench->nodes > 1; node++)
        size += (size_t) snprintf (
            text + size, room - size,
            "cluster_formation.classic_config.nodes.%u = bench%u@localhost\n", node + 1,
            node);
}

static void
s_serve (const bench_t *bench)
{
    char home [BENCH_HOME_MAX], nodes [256];
    const char *words [] = {RABBITMQ_PROGRAM, NULL};
    if (bench->port == 0)
        bench_fail ("rabbitmq has no unix socket: --port is needed");
    if (bench->payload > RABBITMQ_BODY_MAX)
        bench_fail ("rabbitmq is told to carry up to %u bytes", RABBITMQ_BODY_MAX);
    umask (077);  //  Erlang refuses a cookie that other users can read
    bench_home_make (bench, "mnesia", home);
    s_list_nodes (bench, nodes, sizeof nodes);
    bench_home_write (home, "rabbitmq.conf",
                      "listeners.tcp.1 = 127.0.0.1:%u\n"
                      "frame_max = %u\n"
                      "log.console = false\n"
                      "log.file.level = error\n"
                      "%s",
                      bench->port + bench->node, RABBITMQ_BODY_MAX + 1024, nodes);
    bench_home_write (home, ".erlang.cookie", "%016llx",
                      (unsigned long long) bench->secret);
    bench_home_write (home, "advanced.config", "[].\n");
    bench_home_write (home, "plugins", "[].\n");
    s_set_environment (bench, home);
    if (bench->node == 0)
        s_start_names ((uint16_t) (bench->link_port + bench->nodes));
    s_await_names ((uint16_t) (bench->link_port + bench->nodes));
    if (access (RABBITMQ_PROGRAM, X_OK) != 0)
        words [0] = "rabbitmq-server";
    bench_become (bench, words);
}

const bench_peer_t bench_rabbitmq = {
    .name = "rabbitmq", .serve = s_serve, .work = s_work, .open = s_open, .clusters = true};
