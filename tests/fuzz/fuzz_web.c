//  fuzz_web: everything that visitors of stint-web send
//  SPDX-License-Identifier: MPL-2.0
//
//  The first byte of an input selects what the rest is: 0 an action in JSON; 1 the path of
//  an URL; 2 a value of its query, "NAME=VALUE"; 3 the headers Host, Cookie and
//  Authorization; 4 a line of /proc/net/tcp. An accepted action must have a valid
//  selection, and what is refused must have a reason.

#include "client/shared/http/tcp_peer.h"
#include "client/shared/http/web_access.h"
#include "client/web/web_action.h"
#include "common/proto/stint_wire.h"
#include "common/text/stint_text.h"
#include "tests/fuzz/fuzz.h"

#include <stdlib.h>
#include <string.h>

static void
s_try_action (stint_bytes_t bytes)
{
    web_action_t action;
    char problem [WEB_PROBLEM_MAX] = "";
    if (!web_action_read (&action, bytes, problem)) {
        must (*problem, "an action is refused without a reason");
        return;
    }
    bool group = *action.group, many = action.what <= WEB_DO_CANCEL;
    must (*web_action_word (action.what), "an action without a word");
    must (!group || stint_wire_name_valid (stint_bytes_of (action.group)), "a wrong group");
    must (stint_text_is_utf8 (stint_bytes_of (action.why)), "a wrong text");
    must (!many || (action.task > 0) != group, "an action for no task, or for too many");
    must (action.what != WEB_DO_DRAIN || action.worker > 0, "an action for no worker");
    must ((action.what == WEB_DO_SEND) == (*action.message != 0),
          "a message without a name");
    must (!*action.from + !*action.step + !*action.message >= 2, "two changes of steps");
    must (!(*action.from | *action.step | *action.message) || action.task > 0,
          "a step of no task");
    must ((action.what == WEB_DO_SET) == (action.setting.name != NULL), "no setting");
    must (action.what != WEB_DO_BREAK || action.token > 0, "all holders lose a lock");
    must (stint_text_is_utf8 (stint_bytes_of (action.value)), "a wrong value");
}

static void
s_try_path (const char *text)
{
    web_want_t want;
    if (!web_want_path (&want, text))
        return;
    must (want.view != WEB_VIEW_NONE && want.view != WEB_VIEW_ASKED, "a path to nothing");
    must (want.view != WEB_VIEW_TASK || want.number > 0, "a task without a number");
    must (want.view != WEB_VIEW_GROUP || *want.group, "a group without a name");
}

static void
s_try_value (char *text)
{
    char problem [WEB_PROBLEM_MAX] = "";
    web_want_t want = {.count = 1};
    char *value = strchr (text, '=');
    if (value)
        *value++ = 0;
    bool good = web_want_value (&want, text, value, problem);
    must (good == !*problem, "a value is refused without a reason");
    must (want.count > 0 && want.count <= WEB_ROWS_MAX, "too many rows");
}

static void
s_try_headers (const char *text)
{
    static const char token [WEB_TOKEN_SIZE] =
        "0123456789abcdefghijklmnopqrstuvwxyzABCDE-_";
    bool found = strstr (text, token);
    must (!web_access_has_bearer (text, token) || found, "a token out of nothing");
    must (!web_access_has_cookie (text, "stint_web_1", token) || found,
          "a cookie out of nothing");
    if (web_access_is_local_host (text))
        must (strspn (text, "[]:.0123456789localhostLOCALHOST") == strlen (text),
              "%s is not this machine", text);
}

int
fuzz_web (const uint8_t *data, size_t size)
{
    if (size == 0)
        return 0;
    uint8_t *bytes = fuzz_copy (data + 1, size - 1);
    char *text = strndup ((const char *) data + 1, size - 1);
    tcp_peer_t none = {.port = 0};
    uid_t user;
    if (data [0] == 0)
        s_try_action ((stint_bytes_t){bytes, size - 1});
    else if (data [0] == 1)
        s_try_path (text);
    else if (data [0] == 2)
        s_try_value (text);
    else if (data [0] == 3)
        s_try_headers (text);
    else
        tcp_peer_is_owner (text, &none, &none, &user);
    free (text);
    free (bytes);
    return 0;
}
