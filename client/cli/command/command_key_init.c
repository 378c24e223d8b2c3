//  command_key_init: creates the key of a broker on this machine, and sets its endpoints
//  SPDX-License-Identifier: MPL-2.0

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/call/command_call.h"
#include "client/cli/command/command_key.h"
#include "common/net/stint_brokers.h"

#define LISTEN "tcp://*:5570"

static int
s_bad_endpoint (const char *option, const char *text)
{
    return command_fail (COMMAND_USAGE, "as in: tcp://*:5570 tcp://192.0.2.7:5570",
                         "key init: --%s: \"%s\" is not tcp://HOST:PORT", option, text);
}

//  Returns true for a list of one to `most` tcp endpoints.

static bool
s_is_tcp (const char *text, uint32_t most)
{
    const char *item;
    stint_brokers_t brokers;
    stint_brokers_start (&brokers, text);
    bool valid = brokers.count <= most && !stint_brokers_fault (&brokers, &item);
    for (uint32_t index = 0; index < brokers.count; index++)
        valid = valid && strncmp (brokers.items [index], "tcp://", 6) == 0;
    stint_brokers_stop (&brokers);
    return valid;
}

//  Sets the endpoint on which the broker listens, and the endpoint for other machines,
//  which is a list for a cluster. If the broker listens on all addresses, the endpoint for
//  other machines contains the host name of this machine. An endpoint that is not given
//  remains unchanged. Then stores the key.

static int
s_store (const key_wish_t *wish, key_folder_t *folder, stint_key_t *key, key_kind_t kind)
{
    if (wish->listen && !s_is_tcp (wish->listen, 1))
        return s_bad_endpoint ("listen", wish->listen);
    if (wish->address
        && (!s_is_tcp (wish->address, STINT_BROKERS_MAX) || strchr (wish->address, '*')))
        return s_bad_endpoint ("address", wish->address);
    char host [128] = "";
    gethostname (host, sizeof host - 1);
    if (wish->listen || !key->listen [0])
        snprintf (key->listen, sizeof key->listen, "%s",
                  wish->listen ? wish->listen : LISTEN);
    if (wish->address || !strchr (key->listen, '*'))
        snprintf (key->broker, sizeof key->broker, "%s",
                  wish->address ? wish->address : key->listen);
    else if (wish->listen || !key->broker [0])
        snprintf (key->broker, sizeof key->broker, "tcp://%s%s", host,
                  strrchr (key->listen, ':'));
    return key_folder_save (folder, key, kind) == STINT_OK
               ? COMMAND_OK
               : command_fail (COMMAND_DISK, NULL, "%s", folder->error);
}

//  Makes the key that is to replace the broker's own one. The broker listens with both, at
//  different endpoints, so that the other machines can change to the new one in turn.

static int
s_renew (const command_call_t *call, key_folder_t *folder)
{
    stint_key_t key;
    if (key_folder_load (folder, KEY_FOLDER_OWN, KEY_NEXT, &key) != STINT_ERR_NOT_FOUND)
        return command_fail (COMMAND_INPUT, "end the former one: stint key init --finish",
                             "the key of the broker is being renewed already");
    if (!call->key.listen)
        return command_fail (COMMAND_USAGE, "as in: --listen tcp://*:5571",
                             "key init --renew: the new key needs an endpoint of its own");
    key = (stint_key_t){.name = KEY_FOLDER_OWN, .role = STINT_ROLE_BROKER};
    stint_key_renew (&key);
    int code = s_store (&call->key, folder, &key, KEY_NEXT);
    if (code != COMMAND_OK)
        return code;
    command_notice (call,
                    "from its next start the broker listens on %s with the new key, and "
                    "elsewhere with the old one",
                    key.listen);
    command_notice (call, "then replace each key file: stint key rotate NAME > NAME.key    "
                          "  and finally: stint key init --finish");
    return COMMAND_OK;
}

static int
s_finish (const command_call_t *call, key_folder_t *folder)
{
    stint_key_t key;
    if (key_folder_load (folder, KEY_FOLDER_OWN, KEY_NEXT, &key) != STINT_OK)
        return command_fail (COMMAND_INPUT, "renew it: stint key init --renew",
                             "the key of the broker is not being renewed");
    int code = key_folder_move (folder, KEY_FOLDER_OWN, KEY_NEXT, KEY_VALID);
    if (code)
        return command_fail (COMMAND_DISK, NULL, "cannot replace the key: %s",
                             strerror (code));
    command_notice (call, "from its next start the broker has only the new key, on %s",
                    key.listen);
    command_notice (call,
                    "if --listen or its configuration names endpoints, put %s in the place "
                    "of the former one",
                    key.listen);
    return COMMAND_OK;
}

int
command_key_init (command_call_t *call)
{
    key_folder_t folder;
    stint_key_t key = {.role = STINT_ROLE_CLIENT};
    stint_status_t status = key_folder_open (&folder, true);
    if (status != STINT_OK)
        return command_key_fail (&folder, status);
    status = key_folder_load (&folder, KEY_FOLDER_OWN, KEY_VALID, &key);
    if (status == STINT_OK && (call->key.renew || call->key.finish))
        return (call->key.renew ? s_renew : s_finish) (call, &folder);
    if (status == STINT_OK && !call->key.listen && !call->key.address)
        return command_fail (COMMAND_INPUT,
                             "show it: stint key show broker      a key for another "
                             "machine: stint key new NAME",
                             "the broker has a key already, in %s", folder.path);
    if (status != STINT_OK && status != STINT_ERR_NOT_FOUND)
        return command_key_fail (&folder, status);
    if (status == STINT_ERR_NOT_FOUND) {
        key = (stint_key_t){.name = KEY_FOLDER_OWN, .role = STINT_ROLE_BROKER};
        stint_key_renew (&key);
    }
    int code = s_store (&call->key, &folder, &key, KEY_VALID);
    if (code != COMMAND_OK)
        return code;
    command_notice (call, "the broker listens on %s, too, from its next start", key.listen);
    command_notice (call, "if --listen or its configuration names endpoints, add %s",
                    key.listen);
    command_notice (call,
                    "other machines reach it at %s; to change that: stint key init "
                    "--address tcp://HOST:PORT",
                    key.broker);
    command_notice (call, "a key for another machine: stint key new NAME > NAME.key");
    return COMMAND_OK;
}
