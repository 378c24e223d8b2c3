//  meta_option: the metadata of new tasks, from --meta and from the environment
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/call/meta_option.h"

#include <stdlib.h>
#include <string.h>

#include "client/cli/call/command_call.h"
#include "client/library/stint_client_meta.h"
#include "client/shared/print/text.h"
#include "common/containers/stint_memory.h"
#include "common/proto/stint_meta.h"

static const char s_hint [] = "as in: --meta customer=42 --meta source=shop";

//  Splits each NAME=VALUE and gives all of them to the client.

static int
s_apply (command_call_t *call)
{
    stint_meta_t entries [COMMAND_META_MAX] = {{NULL, NULL}};
    char *names [COMMAND_META_MAX] = {NULL};
    int count = call->meta.count;
    int code = COMMAND_OK;
    for (int at = 0; at < count && code == COMMAND_OK; at++) {
        const char *word = call->meta.list [at];
        const char *equals = strchr (word, '=');
        char shown [80];
        if (!equals)
            code = command_fail (
                COMMAND_USAGE, s_hint, "--meta: \"%s\" has no value",
                text_first_line (stint_bytes_of (word), 40, shown, sizeof shown));
        else {
            names [at] = stint_copy_part (word, (size_t) (equals - word));
            entries [at] = (stint_meta_t){names [at], equals + 1};
            if (strncmp (word, STINT_META_RESERVED, strlen (STINT_META_RESERVED)) == 0)
                command_notice (call,
                                "--meta %s: names that begin with \"" STINT_META_RESERVED
                                "\" are reserved for future versions",
                                names [at]);
        }
    }
    if (code == COMMAND_OK
        && stint_client_set_meta (call->client, entries, (size_t) count) != STINT_OK)
        code = command_fail (COMMAND_USAGE, s_hint, "--meta: %s",
                             stint_client_error (call->client));
    for (int at = 0; at < count; at++)
        free (names [at]);
    return code;
}

int
meta_option_apply (command_call_t *call, bool trace)
{
    int code = call->meta.count > 0 ? s_apply (call) : COMMAND_OK;
    if (code != COMMAND_OK || !trace)
        return code;
    return command_code (call, stint_client_take_trace (call->client));
}
