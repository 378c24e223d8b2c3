//  stint_program: what programs do alike: options, errors, the way to the broker
//  SPDX-License-Identifier: MPL-2.0

#ifndef STINT_PROGRAM_H
#define STINT_PROGRAM_H

#include "common/config/stint_config.h"
#include "common/net/stint_key.h"
#include "common/os/stint_exit.h"

//  Rows for the table of options of a program.

#define STINT_PROGRAM_BROKER                                                               \
    {                                                                                      \
        "broker", STINT_OPTION_TEXT, NULL, 1, STINT_BROKERS_SIZE - 1, NULL, "broker", 'b', \
            NULL, false, "ENDPOINT",                                                       \
            "endpoint of the broker, or of all brokers of a cluster; also $STINT_BROKER"   \
    }
#define STINT_PROGRAM_LOG(path, variable)                                                  \
    {                                                                                      \
        path, STINT_OPTION_CHOICE, "info", 0, 0, "error|warning|info|debug", "log", 0,     \
            variable, false, "LEVEL", "log level: error, warning, info or debug"           \
    }
#define STINT_PROGRAM_HELP                                                                 \
    {"help", STINT_OPTION_BOOLEAN, "no", 0, 0, NULL, "help", 'h', NULL, false,             \
     NULL,   "print this help"},                                                           \
    {                                                                                      \
        "version", STINT_OPTION_BOOLEAN, "no", 0, 0, NULL, "version", 'V', NULL, false,    \
            NULL, "print the version"                                                      \
    }

//  Prints the help, which begins with `about`, or the version, if an option asks for it,
//  and else the faults of the configuration. Returns STINT_PROGRAM_GO_ON if there is
//  nothing to print, or an exit code. `program` is the name of the program, as in all
//  functions here.
int stint_program_answer (const char *program, const char *about,
                          const stint_config_t *config);

//  Prints the faults of a configuration, and a line of `advice`, unless it is "". Returns
//  the exit code.
int stint_program_fail (const char *program, const stint_config_t *config,
                        const char *advice);

//  Prints what is wrong with the command line. Returns STINT_PROGRAM_USAGE.
int stint_program_usage (const char *program, const char *text);

//  Reads a key file, unless it is null, and finds the broker, whose endpoint may be in the
//  key file. `given` is the endpoint of the command line, or null. Returns
//  STINT_PROGRAM_GO_ON, or an exit code after an error message.
int stint_program_reach (const char *program, const char *given, const char *key_file,
                         stint_key_t *key, stint_endpoint_t *endpoint);

//  Allows a server as many open files as the system does. It needs one for each connection,
//  and several for each connection to the broker.
void stint_program_raise_files (void);

#endif
