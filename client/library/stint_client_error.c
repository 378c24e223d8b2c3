//  stint_client_error: the status, the message and the hint of a failed call
//  SPDX-License-Identifier: MPL-2.0

#include "client/library/stint_client_error.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "client/library/stint_client_compat.h"
#include "client/library/stint_client_key.h"
#include "client/library/stint_client_self.h"
#include "common/os/stint_clock.h"
#include "common/proto/stint_error.h"
#include "common/text/stint_text.h"

const char *
stint_client_error (const stint_client_t *self)
{
    return self->error;
}

stint_error_cause_t
stint_client_cause (const stint_client_t *self)
{
    return self->cause;
}

#define TEXT_ROW(cause, code, words) {STINT_ERROR_##cause, code, words},

stint_error_cause_t
stint_client_cause_of (const stint_message_t *message)
{
    static const struct {
        stint_error_cause_t cause;
        const char *code;
        const char *words;
    } rows [] = {STINT_COMPAT_TEXTS (TEXT_ROW)};
    if (stint_wire_has (message, 'o'))
        return stint_error_find (message->operation);
    stint_bytes_t code =
        message->command == STP_FULL ? stint_bytes_of ("full") : message->error;
    for (size_t at = 0; at < sizeof rows / sizeof *rows && message->text.size > 0; at++) {
        if (stint_text_is (code, rows [at].code)
            && memmem (message->text.data, message->text.size, rows [at].words,
                       strlen (rows [at].words)))
            return rows [at].cause;
    }
    return STINT_ERROR_NONE;
}

stint_status_t
stint_client_failure (const stint_client_t *self)
{
    return self->failure;
}

const char *
stint_client_hint (const stint_client_t *self)
{
    return self->hint;
}

stint_status_t
stint_client_fail (stint_client_t *self, stint_status_t status, const char *format, ...)
{
    va_list arguments;
    va_start (arguments, format);
    vsnprintf (self->error, sizeof self->error, format, arguments);
    va_end (arguments);
    self->error [stint_text_head (stint_bytes_of (self->error), sizeof self->error - 1)
                     .size] = '\0';
    if (status == STINT_ERR_DENIED && !self->hint [0] && self->dealer.key [0])
        snprintf (self->hint, sizeof self->hint,
                  "rights of this key, on the broker's machine: stint key show %s",
                  self->dealer.key);
    self->failure = status;
    return status;
}

static void
s_advise (stint_client_t *self, const char *hint)
{
    snprintf (self->hint, sizeof self->hint, "%s", hint);
}

stint_status_t
stint_client_bad_name (stint_client_t *self, const char *name)
{
    char text [2 * STINT_GROUP_MAX];
    stint_text_copy_line (text, sizeof text, stint_bytes_of (name));
    return stint_client_fail (self, STINT_ERR_INVALID,
                              "\"%s\" is not a name: 1 to %d of A-Z a-z 0-9 . _ -, "
                              "not beginning with . or -",
                              text, STINT_GROUP_MAX);
}

static const char *
s_span (int64_t ms, char *text, size_t size)
{
    if (ms < 1000)
        snprintf (text, size, "%lld ms", (long long) ms);
    else
        snprintf (text, size, "%lld s", (long long) ((ms + 500) / 1000));
    return text;
}

stint_status_t
stint_client_late (stint_client_t *self, bool sent)
{
    stint_dealer_t *dealer = &self->dealer;
    char span [32];
    s_span (stint_clock_ms () - self->begun_at, span, sizeof span);
    stint_status_t status;
    const char *cause = stint_dealer_cause (dealer, &status);
    s_advise (self, stint_dealer_hint (dealer));
    if (dealer->brokers.only_standbys [0] && status == STINT_ERR_UNREACHABLE) {
        cause = dealer->brokers.only_standbys;
        s_advise (self, "check the way to the leader, or let another broker lead: "
                        "stint cluster handover");
    }
    if (!dealer->alive || !sent) {
        uint32_t tried = stint_brokers_tried (&dealer->brokers);
        char brokers [32] = "";
        if (tried > 1)
            snprintf (brokers, sizeof brokers, " %u brokers", tried);
        return stint_client_fail (self, status, "%s, tried%s for %s", cause, brokers, span);
    }
    bool explains = !dealer->up || cause == dealer->brokers.only_standbys;
    bool moved = !dealer->heard && dealer->brokers.count > 1;
    return stint_client_fail (
        self, STINT_ERR_TIMEOUT,
        "no answer from the broker at %s within %s%s%s; the outcome is unknown",
        moved ? stint_brokers_last (&dealer->brokers) : dealer->endpoint, span,
        explains ? "; " : "", explains ? cause : "");
}

stint_status_t
stint_client_too_large (stint_client_t *self, size_t size)
{
    return stint_client_fail (self, STINT_ERR_INVALID,
                              "the payload has %zu bytes, and the limit is %zu", size,
                              STINT_PAYLOAD_MAX);
}

stint_status_t
stint_client_refuse (stint_client_t *self, const stint_message_t *message)
{
    char text [256];
    stint_text_copy_line (text, sizeof text, message->text);
    self->cause = stint_client_cause_of (message);
    if (message->command == STP_FULL)
        return stint_client_fail (self, STINT_ERR_FULL, "%s",
                                  text [0] ? text : stint_strerror (STINT_ERR_FULL));
    char code [32];
    stint_text_copy_line (code, sizeof code, message->error);
    return stint_client_fail (self, stint_error_status (message->error),
                              "the broker refused it: %s (%s)", text, code);
}

stint_status_t
stint_client_fail_full (stint_client_t *self)
{
    self->cause = self->pushes.cause;
    return stint_client_fail (self, STINT_ERR_FULL, "%s", self->pushes.text);
}

stint_status_t
stint_client_hopeless (stint_client_t *self)
{
    const stint_dealer_t *dealer = &self->dealer;
    if (dealer->invalid)
        return stint_client_fail (self, STINT_ERR_INVALID, "cannot connect to \"%s\": %s",
                                  dealer->endpoint, dealer->cause);
    if (dealer->refused) {
        s_advise (self, dealer->hint);
        return stint_client_fail (self, dealer->status, "%s", dealer->cause);
    }
    if (dealer->version != 0 || stint_dealer_garbled (dealer))
        s_advise (self, "install the same version on both machines; here: stint version");
    if (stint_dealer_garbled (dealer))
        return stint_client_fail (
            self, STINT_ERR_PROTOCOL,
            "the broker at %s answers with messages that this client cannot read",
            dealer->endpoint);
    if (dealer->version != 0)
        return stint_client_fail (
            self, STINT_ERR_PROTOCOL,
            "the broker at %s speaks version %u of the protocol, this client version %u",
            dealer->endpoint, dealer->version, STINT_WIRE_VERSION);
    return self->refused;
}
