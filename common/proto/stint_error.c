//  stint_error: texts for status codes and task states, and the table of error causes
//  SPDX-License-Identifier: MPL-2.0

#include "common/proto/stint_error.h"

#include "common/text/stint_text.h"

#include <assert.h>

const char *
stint_strerror (stint_status_t status)
{
    static const char *const texts [] = {
        [STINT_OK] = "ok",
        [-STINT_ERR_TIMEOUT] = "no answer in time; the outcome is unknown",
        [-STINT_ERR_FULL] = "a limit was reached; try again later",
        [-STINT_ERR_DENIED] = "this key may not do that",
        [-STINT_ERR_NOT_FOUND] = "no such task, group or batch",
        [-STINT_ERR_STALE] = "the lease or the lock was lost",
        [-STINT_ERR_PROTOCOL] = "the peer does not speak this version of the protocol",
        [-STINT_ERR_UNREACHABLE] = "no broker answers",
        [-STINT_ERR_INVALID] = "invalid argument",
        [-STINT_ERR_CLOSED] = "it was told to stop",
        [-STINT_ERR_PENDING] = "the task has not ended yet",
        [-STINT_ERR_TAKEN] =
            "another task has the unique key, or another client the batch"};
    size_t at = (size_t) - (int64_t) status;
    //  The peer may use a newer version of stint
    return at < sizeof texts / sizeof texts [0] ? texts [at] : "an unknown status";
}

const char *
stint_state_name (stint_state_t state)
{
    static const char *const names [] = {"unknown", "delayed", "ready",     "running",
                                         "done",    "dead",    "cancelled", "blocked"};
    //  The peer may use a newer version of stint
    return (size_t) state < sizeof names / sizeof names [0] ? names [state] : names [0];
}

#define REFUSAL_ROW(code, status, meaning) {#code, status},

stint_status_t
stint_error_status (stint_bytes_t code)
{
    static const struct {
        const char *code;
        stint_status_t status;
    } refusals [] = {STINT_REFUSALS (REFUSAL_ROW)};
    for (size_t index = 0; index < sizeof refusals / sizeof refusals [0]; index++) {
        if (stint_text_is (code, refusals [index].code))
            return refusals [index].status;
    }
    return STINT_ERR_PROTOCOL;
}

#define CAUSE_ROW(cause, name, code, meaning) {name, code},

static const struct {
    const char *name;
    const char *code;
} s_causes [] = {{"", ""}, STINT_ERROR_CAUSES (CAUSE_ROW, CAUSE_ROW)};

#define CAUSES (sizeof s_causes / sizeof s_causes [0])

const char *
stint_error_name (stint_error_cause_t cause)
{
    assert (cause < CAUSES);
    return s_causes [cause].name;
}

const char *
stint_error_code (stint_error_cause_t cause)
{
    assert (cause < CAUSES && *s_causes [cause].code);
    return s_causes [cause].code;
}

stint_error_cause_t
stint_error_find (stint_bytes_t name)
{
    for (size_t cause = 1; cause < CAUSES; cause++) {
        if (stint_text_is (name, s_causes [cause].name))
            return (stint_error_cause_t) cause;
    }
    return STINT_ERROR_NONE;
}
