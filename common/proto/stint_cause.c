//  stint_cause: why work waits or is refused, in one wording for all programs
//  SPDX-License-Identifier: MPL-2.0

#include "common/proto/stint_cause.h"

#include <string.h>

static const struct {
    const char *name;
    const char *words;
    const char *advice;
} s_causes [] = {
#define X(cause, name, words, advice) {name, words, advice},
    STINT_CAUSES (X)
#undef X
};

const char *
stint_cause_name (stint_cause_t cause)
{
    return s_causes [cause].name;
}

const char *
stint_cause_words (stint_cause_t cause)
{
    return s_causes [cause].words;
}

bool
stint_cause_is_application (const char *reason)
{
    return strncmp (reason, STINT_CAUSE_APPLICATION, strlen (STINT_CAUSE_APPLICATION)) == 0;
}

void
stint_cause_advise (stint_words_t *out, const char *name, const char *subject)
{
    for (size_t at = 0; at < sizeof s_causes / sizeof s_causes [0]; at++) {
        if (strcmp (s_causes [at].name, name) != 0)
            continue;
        for (const char *next = s_causes [at].advice; *next; next++) {
            if (memcmp (next, "%s", 2) == 0) {
                stint_words_add (out, subject);
                next++;
            }
            else
                stint_words_add (out, (char [2]){*next, 0});
        }
        return;
    }
}

void
stint_cause_stopped (stint_words_t *out, const char *by, uint64_t since_ms,
                     const char *reason)
{
    if (*by) {
        stint_words_add (out, " by ");
        stint_words_add (out, by);
    }
    if (since_ms > 0) {
        stint_words_add (out, ", for ");
        stint_words_span (out, since_ms);
    }
    if (*reason) {
        stint_words_add (out, ": \"");
        stint_words_add (out, reason);
        stint_words_add (out, "\"");
    }
}

void
stint_cause_put_off (stint_words_t *out, uint64_t count, const char *group,
                     uint64_t longest_ms)
{
    stint_words_count (out, count, "task");
    if (group) {
        stint_words_add (out, " of \"");
        stint_words_add (out, group);
        stint_words_add (out, "\"");
    }
    stint_words_add (out, count == 1 ? " has " : " have ");
    stint_words_add (out, stint_cause_words (STINT_CAUSE_PUT_OFF));
    stint_words_add (out, count == 1 ? ", for " : ", the first one for ");
    stint_words_span (out, longest_ms);
}

void
stint_cause_failing (stint_words_t *out, uint64_t failed, uint64_t done, uint64_t span_ms)
{
    stint_words_count (out, failed, "attempt");
    stint_words_add (out, " failed and ");
    if (done > 0)
        stint_words_number (out, done);
    else
        stint_words_add (out, "none");
    stint_words_add (out, " succeeded in ");
    stint_words_span (out, span_ms);
}
