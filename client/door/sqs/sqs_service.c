//  sqs_service: what all calls share: the keys with their proxies, and the known queues
//  SPDX-License-Identifier: MPL-2.0

#include "client/door/sqs/sqs_service.h"

#include <dirent.h>
#include <errno.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "common/containers/stint_memory.h"
#include "common/os/stint_clock.h"
#include "common/os/stint_require.h"
#include "common/text/stint_text.h"

//  Adds an account, with a proxy for a key file, which may be null.

static bool
s_add (sqs_service_t *self, const char *file, char *problem, size_t size)
{
    proxy_settings_t settings = {
        .broker = self->settings.broker, .key_file = file, .role = "sqs"};
    proxy_t *proxy = proxy_new (&settings, problem, size);
    if (!proxy)
        return false;
    assert (self->accounts && self->count < SQS_KEYS_MAX);
    sqs_account_t *account = &self->accounts [self->count++];
    account->proxy = proxy;
    account->known = stint_make (SQS_KNOWN, sizeof *account->known);
    struct epoll_event event = {.events = EPOLLIN, .data.ptr = account};
    if (epoll_ctl (self->epoll, EPOLL_CTL_ADD, proxy_fd (proxy), &event) == 0)
        return true;
    snprintf (problem, size, "this process has no free file descriptor");
    return false;
}

static bool
s_add_key (sqs_service_t *self, const char *file, char *problem, size_t size)
{
    stint_key_t key;
    if (stint_key_load (&key, file, problem, size) != STINT_OK)
        return false;
    const char *wrong =
        !*key.secret_key || key.role == STINT_ROLE_BROKER
            ? "this is a file of the broker; use the files that stint key new -o writes"
        : !*key.name || sqs_service_find (self, stint_bytes_of (key.name))
            ? "the key has no name, or that of another key in the folder"
            : NULL;
    if (wrong)
        snprintf (problem, size, "%s: %s", file, wrong);
    if (wrong || !s_add (self, file, problem, size))
        return false;
    sqs_account_t *account = &self->accounts [self->count - 1];
    memcpy (account->name, key.name, sizeof account->name);
    stint_key_token (&key, account->secret);
    return true;
}

static int
s_is_key_file (const struct dirent *entry)
{
    const char *dot = strrchr (entry->d_name, '.');
    return *entry->d_name != '.' && dot && strcmp (dot, ".key") == 0;
}

static bool
s_add_keys (sqs_service_t *self, char *problem, size_t size)
{
    struct dirent **entries = NULL;
    const char *folder = self->settings.keys;
    int count = scandir (folder, &entries, s_is_key_file, alphasort);
    bool well = count > 0 && count <= SQS_KEYS_MAX;
    if (count < 0)
        snprintf (problem, size, "--sqs-keys %s: %s", folder, strerrordesc_np (errno));
    else if (!well)
        snprintf (problem, size,
                  "--sqs-keys %s: the folder needs 1 to %d files NAME.key, and has %d; "
                  "stint key new NAME --http -o FILE writes one",
                  folder, SQS_KEYS_MAX, count);
    for (int at = 0; at < count; at++) {
        char *file = stint_format ("%s/%s", folder, entries [at]->d_name);
        well = well && s_add_key (self, file, problem, size);
        free (file);
        free (entries [at]);
    }
    free (entries);
    return well;
}

bool
sqs_service_start (sqs_service_t *self, const sqs_settings_t *settings, char *problem,
                   size_t size)
{
    *self = (sqs_service_t){.settings = *settings,
                            .accounts = stint_make (SQS_KEYS_MAX, sizeof *self->accounts),
                            .epoll = epoll_create1 (EPOLL_CLOEXEC),
                            .firsts = stint_make (SQS_FIRSTS, sizeof *self->firsts)};
    stint_require (self->epoll >= 0, "epoll_create1");
    return settings->keys ? s_add_keys (self, problem, size)
                          : s_add (self, settings->key_file, problem, size);
}

void
sqs_service_stop (sqs_service_t *self)
{
    while (self->count > 0) {
        sqs_account_t *account = &self->accounts [--self->count];
        proxy_destroy (&account->proxy);
        free (account->known);
    }
    if (self->epoll >= 0)
        close (self->epoll);
    free (self->accounts);
    free (self->firsts);
}

sqs_account_t *
sqs_service_find (const sqs_service_t *self, stint_bytes_t name)
{
    for (size_t at = 0; at < self->count; at++)
        if (stint_text_is (name, self->accounts [at].name))
            return &self->accounts [at];
    return NULL;
}

void
sqs_service_turn (sqs_service_t *self)
{
    struct epoll_event events [SQS_KEYS_MAX];
    int count = epoll_wait (self->epoll, events, SQS_KEYS_MAX, 0);
    for (int at = 0; at < count; at++)
        ((sqs_account_t *) events [at].data.ptr)->due = 0;
    int64_t now = stint_clock_ms ();
    for (size_t at = 0; at < self->count; at++) {
        sqs_account_t *account = &self->accounts [at];
        if (now >= account->due)
            account->due = proxy_turn (account->proxy);
    }
}

int64_t
sqs_service_due (const sqs_service_t *self)
{
    int64_t due = INT64_MAX;
    for (size_t at = 0; at < self->count; at++)
        due = stint_clock_earlier (due, self->accounts [at].due);
    return due;
}
