//  broker: the main loop, which connects sockets, core, journal and store
//  SPDX-License-Identifier: MPL-2.0
//
//  In each turn of the main loop, the broker reads the clock once, passes at most 256
//  messages to the core, appends the records, and sends the replies that need not wait for
//  the disk. A broker belongs to one thread. Programs and tests can embed it; stint-broker
//  is a main function around it.

#ifndef BROKER_BROKER_H
#define BROKER_BROKER_H

#include "broker/core/core.h"
#include "broker/store/store.h"

typedef struct broker broker_t;

//  A group from the configuration.

typedef struct {
    const char *name;            //  Name of the group
    record_settings_t settings;  //  Settings; 0: the default
} broker_group_t;

typedef struct {
    state_limits_t limits;         //  Limits of all tables
    store_options_t store;         //  Engine and options of the store
    const char *const *endpoints;  //  Endpoints to listen on: ipc:// and tcp://
    size_t endpoint_count;         //  Number of endpoints, at least one
    const char *keys;              //  Folder of the keys for tcp
    bool insecure;                 //  Allow tcp without keys, on the loopback only
    const char *socket_group;      //  Group whose members may use ipc endpoints; null: none
    const broker_group_t *groups;  //  Groups from the configuration
    size_t group_count;            //  Number of groups
    int64_t drain_ms;              //  Time that a drain waits for running tasks
    bool spins;                    //  Poll without sleep between quick messages
    bool no_direct;                //  Refuse direct connections
    bool no_memory;                //  Refuse shared memory
    uint64_t seed;                 //  Random seed for jitter and hashes
    core_t *core;                  //  Core that has applied blocks; the broker owns it
    const char *cluster;           //  Addresses of all brokers of the cluster; null: none
    bool leaves_cluster;           //  A store of a cluster may be used without the others
    bool jumps;                    //  Other brokers may have given out higher numbers
} broker_options_t;

//  The result of a control function.

typedef enum {
    BROKER_GO_ON,   //  Continue
    BROKER_RELOAD,  //  Log that new defaults were set
    BROKER_DRAIN,   //  Stop when no task runs, or after drain_ms
    BROKER_STOP     //  Stop at once
} broker_command_t;

//  Called when the control descriptor, an argument of broker_run, is readable. The function
//  must read everything from the descriptor.
typedef broker_command_t (broker_control_fn) (broker_t *broker, void *argument);

//  Opens the store, recovers its state, and listens. Returns null when the store cannot be
//  opened or an endpoint cannot be bound. On failure, `error` has one line that says what
//  failed, where, and what to do, and `code` is the exit code (64 usage, 69 address in use,
//  74 disk, 78 unusable store).
broker_t *broker_new (const broker_options_t *options, char *error, size_t error_size,
                      int *code);

//  Closes the broker after all appended blocks are durable, unless the store has failed.
//  Sets the caller's pointer to null.
void broker_destroy (broker_t **self_p);

#define BROKER_REPLACED (-1)  //  Another broker of the cluster leads now

//  Runs until the broker stops. Returns the exit code: 0, or 74 after a disk error, which
//  is in the log.
int broker_run (broker_t *self, int control_fd, broker_control_fn *control, void *argument);

//  Changes the default settings of groups. For control functions.
void broker_set_defaults (broker_t *self, const record_settings_t *defaults,
                          state_presets_t presets);

//  Returns the ROUTER socket, so that tests can check its options.
void *broker_socket (const broker_t *self);

//  Returns an endpoint of the broker, with the actual port for tcp "*".
const char *broker_endpoint (const broker_t *self, size_t index);

//  Returns the counters of the core.
totals_t broker_totals (const broker_t *self);

#endif
