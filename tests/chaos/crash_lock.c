//  crash_lock: acquires a lock repeatedly, and records its tokens
//  SPDX-License-Identifier: MPL-2.0
//
//  usage: crash_lock ENDPOINT LOCK PLACE
//
//  Runs until it is killed. All holders of the lock share these files in PLACE:
//
//    told       each token, as soon as it was received
//    register   tokens of all writes in order; a token lower than the last one is refused.
//               The holder writes without asking whether it still has the lock
//    refused    tokens of refused writes
//    held       token; time when it was received; last time when the broker accepted a
//               write of the lock's value, which proves that the lock was held; in
//               microseconds
//    suspend    the next holder removes this file, and suspends itself before it writes

#include "client/library/stint_client_lock.h"
#include "tests/chaos/crash.h"

#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <sys/file.h>
#include <time.h>

#define DELAY_MS 100    //  Time that a lost holder's place is kept
#define ANSWER_MS 1000  //  Longest wait for the broker
#define LINE "%020" PRIu64 "\n"
#define LINE_SIZE 21

static uint64_t
s_now_us (void)
{
    struct timespec now;
    clock_gettime (CLOCK_MONOTONIC, &now);
    return (uint64_t) now.tv_sec * 1000000 + (uint64_t) now.tv_nsec / 1000;
}

static int
s_open (const char *place, const char *name)
{
    char path [256];
    snprintf (path, sizeof path, "%s/%s", place, name);
    int file = open (path, O_RDWR | O_APPEND | O_CREAT | O_CLOEXEC, 0600);
    if (file < 0)
        crash_fail ("cannot open %s", path);
    return file;
}

static void
s_append (int file, const char *line)
{
    if (write (file, line, strlen (line)) != (ssize_t) strlen (line))
        crash_fail ("cannot write");
}

typedef struct {
    stint_client_t *client;
    int told, registered, refused, held;  //  Descriptors of the files
    char suspend [256];                   //  Path of the file "suspend"
    uint64_t chance;
} s_holder_t;

//  Writes the token to the register that all holders share. The register refuses a token
//  that is lower than the last one, and does not check who holds the lock.

static void
s_register (const s_holder_t *self, uint64_t token)
{
    char line [LINE_SIZE + 1] = "0";
    if (flock (self->registered, LOCK_EX) != 0)
        crash_fail ("cannot lock the register");
    off_t end = lseek (self->registered, 0, SEEK_END);
    if (end >= LINE_SIZE
        && pread (self->registered, line, LINE_SIZE, end - LINE_SIZE) != LINE_SIZE)
        crash_fail ("cannot read the register");
    bool stale = token < strtoull (line, NULL, 10);
    snprintf (line, sizeof line, LINE, token);
    s_append (stale ? self->refused : self->registered, line);
    flock (self->registered, LOCK_UN);
}

static uint64_t
s_chance (s_holder_t *self, uint64_t limit)
{
    self->chance = crash_mix (self->chance);
    return self->chance % limit;
}

//  Writes to the shared register while the client holds the lock, until the broker
//  reports that the lock is lost.

static void
s_work (s_holder_t *self, stint_lock_t *lock)
{
    char line [80];
    uint64_t told_at = s_now_us ();
    uint64_t token = lock->token;
    snprintf (line, sizeof line, LINE, token);
    s_append (self->told, line);
    if (unlink (self->suspend) == 0)
        raise (SIGSTOP);
    for (uint64_t steps = 1 + s_chance (self, 8); steps > 0; steps--) {
        s_register (self, token);
        stint_client_set_timeout (self->client, (int) s_chance (self, 8));
        if (lock->token)
            stint_client_keep (self->client, lock);
    }
    stint_client_set_timeout (self->client, ANSWER_MS);
    uint64_t held_at = s_now_us ();
    if (stint_client_put (self->client, lock->name, token, stint_bytes_of ("here"))
        != STINT_OK)
        return;
    snprintf (line, sizeof line, "%" PRIu64 " %" PRIu64 " %" PRIu64 "\n", token, told_at,
              held_at);
    s_append (self->held, line);
}

int
main (int argc, char **argv)
{
    if (argc != 4)
        crash_fail ("usage: crash_lock ENDPOINT LOCK PLACE");
    s_holder_t self = {.client = stint_client_new (argv [1]),
                       .told = s_open (argv [3], "told"),
                       .registered = s_open (argv [3], "register"),
                       .refused = s_open (argv [3], "refused"),
                       .held = s_open (argv [3], "held"),
                       .chance = (uint64_t) getpid ()};
    snprintf (self.suspend, sizeof self.suspend, "%s/suspend", argv [3]);
    stint_lock_t lock = {.name = argv [2], .delay_ms = DELAY_MS};
    for (;;) {
        stint_client_set_timeout (self.client, ANSWER_MS);
        if (stint_client_lock (self.client, &lock, true) != STINT_OK)
            continue;
        s_work (&self, &lock);
        //  A client whose release has timed out may still hold the lock, and would get the
        //  same token again
        do
            stint_client_unlock (self.client, &lock);
        while (lock.token);
    }
}
