//  stint_program: what programs do alike: options, errors, the way to the broker
//  SPDX-License-Identifier: MPL-2.0

#include "common/net/stint_program.h"
#include "common/os/stint_say.h"

#include <sys/resource.h>

int
stint_program_usage (const char *program, const char *text)
{
    stint_say ("%s: %s\n"
               "       %s --help shows the usage",
               program, text, program);
    return STINT_PROGRAM_USAGE;
}

int
stint_program_fail (const char *program, const stint_config_t *config, const char *advice)
{
    for (size_t at = 0; at < stint_config_faults (config); at++)
        stint_say ("%s: %s", program, stint_config_fault (config, at));
    if (*advice)
        stint_say ("       %s", advice);
    stint_say ("       %s --help shows the usage", program);
    return stint_config_exit_code (config);
}

int
stint_program_answer (const char *program, const char *about, const stint_config_t *config)
{
    if (stint_config_boolean (config, "help")) {
        puts (about);
        stint_config_print_help (config, stdout);
    }
    else if (stint_config_boolean (config, "version"))
        printf ("%s " STINT_VERSION "\n", program);
    else
        return stint_config_faults (config) ? stint_program_fail (program, config, "")
                                            : STINT_PROGRAM_GO_ON;
    return stint_config_end_print (program);
}

int
stint_program_reach (const char *program, const char *given, const char *key_file,
                     stint_key_t *key, stint_endpoint_t *endpoint)
{
    char error [512];
    *key = (stint_key_t){.role = STINT_ROLE_CLIENT};
    if (key_file && stint_key_load (key, key_file, error, sizeof error) != STINT_OK) {
        stint_say ("%s: %s", program, error);
        return STINT_PROGRAM_DENIED;
    }
    if (stint_endpoint_find (endpoint, given, key->broker) != STINT_OK) {
        stint_say ("%s: \"%s\" (from %s) %s; as in ipc://PATH or tcp://HOST:PORT", program,
                   endpoint->address, endpoint->source, endpoint->fault);
        return given && *given ? STINT_PROGRAM_USAGE : STINT_PROGRAM_CONFIG;
    }
    return STINT_PROGRAM_GO_ON;
}

void
stint_program_raise_files (void)
{
    struct rlimit limit;
    if (getrlimit (RLIMIT_NOFILE, &limit) == 0) {
        limit.rlim_cur = limit.rlim_max;
        setrlimit (RLIMIT_NOFILE, &limit);
    }
}
