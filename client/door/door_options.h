//  door_options: the options of stint-door
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_DOOR_OPTIONS_H
#define CLIENT_DOOR_OPTIONS_H

#include "client/door/sqs/sqs_service.h"
#include "client/door/zguide/door_lane.h"
#include "common/net/stint_program.h"

typedef struct {
    stint_config_t *config;     //  All options; contains the texts below
    stint_endpoint_t endpoint;  //  Endpoint of the broker, or a list
    door_settings_t broker;     //  How to reach the broker, and how to push
    const char *listen [2];     //  Endpoints: clients and MDP workers, pirates
    const char *pirates;   //  Group of pirate workers, and of requests without a service
    int64_t heartbeat_ms;  //  Interval of the heartbeats of MDP workers
    bool everyone;         //  Serve all users of this machine
    bool guide;            //  Serve the protocols of the guide
    sqs_settings_t sqs;    //  Settings for clients of SQS; without `listen`, there are none
} door_options_t;

//  Reads the command line and the environment, finds the broker and starts the log. Borrows
//  the arguments. Returns STINT_PROGRAM_GO_ON, or an exit code: 0 after printing the help
//  or the version, another after error messages.
int door_options_load (door_options_t *self, int argc, char **argv);

//  Frees the options.
void door_options_unload (door_options_t *self);

#endif
