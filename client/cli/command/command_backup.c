//  command_backup: copies the store of a running broker into a file, or checks such a file
//  SPDX-License-Identifier: MPL-2.0

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "client/cli/call/command_call.h"
#include "client/cli/call/command_options.h"
#include "client/library/stint_client_backup.h"
#include "client/shared/json/json.h"
#include "client/shared/print/text.h"
#include "common/containers/stint_memory.h"
#include "common/os/stint_folder.h"
#include "common/os/stint_write.h"
#include "common/proto/stint_backup.h"

#define PIECE ((size_t) 256 << 10)  //  Bytes that are read at once to check a file

typedef struct {
    bool check;  //  --check
} s_options_t;

#define OPTIONS_TYPE s_options_t

static const command_option_t s_options [] = {
    OPTION_SWITCH ("check", 0, check, "verify FILE instead of writing it"),
    OPTIONS_END,
};

typedef struct {
    command_call_t *call;
    const char *name;      //  Name of the file, for people
    char *path;            //  The file; null: standard output
    char *part;            //  File that is renamed to `path` when it is complete
    int file;              //  Descriptor; -1: not open
    stint_copy_t copy;     //  Place up to which the store was read
    stint_backup_t check;  //  Checks everything that is written
} s_backup_t;

//  ---------------------------------------------------------------------------------
//  Writing

static int
s_fail_to_write (const s_backup_t *self, int error)
{
    return command_fail (COMMAND_DISK, NULL, "cannot write %s: %s", self->name,
                         strerror (error));
}

//  Locks and empties the incomplete file, which an earlier backup may have left. Only the
//  user may be able to read it. Returns 0 or errno: EWOULDBLOCK if another backup writes
//  it.

static int
s_take_over (int file, const char *path)
{
    struct stat known, there;
    if (fstat (file, &known) != 0)
        return errno;
    if (known.st_uid != geteuid () || !S_ISREG (known.st_mode))
        return EEXIST;
    if (flock (file, LOCK_EX | LOCK_NB) != 0)
        return errno;
    //  Another backup may have completed and renamed this file since it was opened
    if (lstat (path, &there) != 0 || there.st_ino != known.st_ino
        || there.st_dev != known.st_dev)
        return EWOULDBLOCK;
    return fchmod (file, 0600) == 0 && ftruncate (file, 0) == 0 ? 0 : errno;
}

//  Refuses to replace a directory, a pipe, or a device such as /dev/null.

static int
s_look_at_file (const char *path)
{
    struct stat known;
    if (stat (path, &known) != 0 || S_ISREG (known.st_mode))
        return COMMAND_OK;
    return command_fail (COMMAND_DISK, "into a device or pipe: stint backup - > FILE",
                         "%s is %s", path,
                         S_ISDIR (known.st_mode) ? "a directory: add the name of a file"
                                                 : "not a regular file");
}

//  Lets only the user read the file that the shell has opened for "stint backup - > FILE":
//  it has all payloads. Warns if that is not possible.

static void
s_restrict_output (const s_backup_t *self)
{
    struct stat known;
    if (fstat (STDOUT_FILENO, &known) == 0 && S_ISREG (known.st_mode)
        && (known.st_mode & 077) && fchmod (STDOUT_FILENO, known.st_mode & 0700) != 0)
        command_notice (self->call,
                        "other users may be able to read the backup, which has all "
                        "payloads");
}

//  Opens the file under a name that says that it is incomplete.

static int
s_open (s_backup_t *self)
{
    const char *word = self->call->words [0];
    self->file = STDOUT_FILENO;
    self->name = "to standard output";
    if (strcmp (word, "-") == 0 && self->call->terminal)
        return command_fail (COMMAND_USAGE, "as in: stint backup - | ssh host ...",
                             "cannot write a backup to a terminal");
    if (strcmp (word, "-") == 0) {
        s_restrict_output (self);
        return COMMAND_OK;
    }
    int code = s_look_at_file (word);
    if (code != COMMAND_OK)
        return code;
    self->part = stint_format ("%s.part", word);
    self->path = stint_copy (word);
    self->name = self->part;
    self->file = open (self->part, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (self->file < 0)
        return s_fail_to_write (self, errno);
    int error = s_take_over (self->file, self->part);
    if (error == 0) {
        self->name = word;
        return COMMAND_OK;
    }
    close (self->file);
    self->file = -1;
    return error == EWOULDBLOCK
               ? command_fail (COMMAND_FULL, NULL, "another backup writes %s", self->name)
               : s_fail_to_write (self, error);
}

//  Makes a complete file appear under its name, durably, and removes an incomplete one.

static int
s_close (s_backup_t *self, int code)
{
    if (!self->path || self->file < 0)
        return code;
    int error = 0;
    char *slash = strrchr (self->path, '/');
    if (code == COMMAND_OK
        && (fsync (self->file) != 0 || rename (self->part, self->path) != 0))
        error = errno;
    if (code != COMMAND_OK || error)
        unlink (self->part);
    close (self->file);
    if (slash)
        slash [slash == self->path] = 0;
    if (code == COMMAND_OK && !error)
        error = stint_folder_sync (slash ? self->path : ".");
    return error ? s_fail_to_write (self, error) : code;
}

//  Checks bytes and writes them.

static int
s_put (s_backup_t *self, stint_bytes_t bytes)
{
    if (!stint_backup_take (&self->check, bytes))
        return command_fail (COMMAND_INPUT, "restart the broker to check the store",
                             "the store of the broker is damaged: %s", self->check.fault);
    int error = stint_write (self->file, bytes.data, bytes.size);
    return error ? s_fail_to_write (self, error) : COMMAND_OK;
}

static int
s_put_head (s_backup_t *self)
{
    uint8_t bytes [STINT_BACKUP_PART];
    struct timespec now;
    clock_gettime (CLOCK_REALTIME, &now);
    stint_backup_head_t head = {.first = self->copy.first, .last = self->copy.last};
    head.at = (int64_t) now.tv_sec * 1000 + now.tv_nsec / 1000000;
    memcpy (head.version, self->copy.version, sizeof head.version);
    stint_backup_write_head (&head, bytes);
    return s_put (self, (stint_bytes_t){bytes, sizeof bytes});
}

//  Copies all blocks. Waits for a broker that does not answer: it keeps the backup for a
//  while.

static int
s_copy (s_backup_t *self)
{
    int code = COMMAND_OK;
    int64_t away = 0;
    while (code == COMMAND_OK && stint_backup_wants (&self->check) != STINT_BACKUP_END) {
        stint_bytes_t bytes;
        stint_client_t *client = self->call->client;
        stint_status_t status = stint_client_backup_read (client, &self->copy, &bytes);
        if (command_interrupted ())
            return COMMAND_INTERRUPTED;
        if (status != STINT_OK && command_patient (self->call, status, &away))
            continue;
        if (status != STINT_OK)
            return command_code (self->call, status);
        away = 0;
        if (bytes.size == 0)
            return command_fail (COMMAND_UNREACHABLE, NULL,
                                 "the broker sent an incomplete backup");
        code = s_put (self, bytes);
    }
    return code;
}

//  Prints what a complete file has.

static void
s_describe (const s_backup_t *self)
{
    char size [TEXT_NUMBER_SIZE], at [32], version [32];
    const stint_backup_head_t *head = &self->check.head;
    time_t seconds = (time_t) (head->at / 1000);
    struct tm utc;
    gmtime_r (&seconds, &utc);
    strftime (at, sizeof at, "%Y-%m-%dT%H:%M:%SZ", &utc);
    text_first_line (stint_bytes_of (head->version), 24, version, sizeof version);
    if (!self->call->json) {
        command_notice (self->call, "%s is complete: %s of stint-broker %s, from %s",
                        self->name, text_size (self->check.size, size), version, at);
        return;
    }
    stint_json_t json = stint_json_begin (stdout);
    stint_json_text (&json, "file", self->name);
    stint_json_number (&json, "bytes", self->check.size);
    stint_json_number (&json, "blocks", self->check.blocks);
    stint_json_text (&json, "at", at);
    stint_json_text (&json, "version", version);
    stint_json_end_line (&json);
}

static int
s_write (s_backup_t *self)
{
    uint8_t end [STINT_BACKUP_END];
    command_hold_interrupt ();
    int code = command_connect (self->call);
    if (code != COMMAND_OK)
        return code;
    stint_status_t status = stint_client_backup_begin (self->call->client, &self->copy);
    if (status != STINT_OK)
        return command_code (self->call, status);
    code = s_open (self);
    if (code == COMMAND_OK)
        code = s_put_head (self);
    if (code == COMMAND_OK)
        code = s_copy (self);
    if (code == COMMAND_OK) {
        stint_backup_write_end (&self->check, end);
        code = s_put (self, (stint_bytes_t){end, sizeof end});
    }
    stint_client_backup_end (self->call->client, &self->copy);
    code = s_close (self, code);
    if (code == COMMAND_OK && self->path)
        s_describe (self);
    return code;
}

//  ---------------------------------------------------------------------------------
//  Checking

static int
s_read (s_backup_t *self)
{
    static uint8_t piece [PIECE];
    const char *word = self->call->words [0];
    bool input = strcmp (word, "-") == 0;
    self->name = input ? "the standard input" : word;
    int file = input ? STDIN_FILENO : open (word, O_RDONLY | O_CLOEXEC);
    ssize_t size = file < 0 ? -1 : 1;
    while (size > 0 || (size < 0 && errno == EINTR)) {
        size = read (file, piece, sizeof piece);
        if (size > 0
            && !stint_backup_take (&self->check, (stint_bytes_t){piece, (size_t) size}))
            size = 0;
    }
    int error = errno;
    if (file >= 0 && !input)
        close (file);
    if (size < 0)
        return command_fail (COMMAND_INPUT, NULL, "cannot read %s: %s", self->name,
                             strerror (error));
    if (self->check.fault [0])
        return command_fail (COMMAND_INPUT, "use another backup",
                             "%s cannot be restored: %s", self->name, self->check.fault);
    if (!self->check.complete)
        return command_fail (COMMAND_INPUT, "use another backup",
                             "%s cannot be restored: it was cut after %" PRIu64 " bytes",
                             self->name, self->check.size);
    s_describe (self);
    return COMMAND_OK;
}

static int
s_on_backup (command_call_t *call)
{
    const s_options_t *options = call->options;
    s_backup_t self = {.call = call, .file = -1};
    signal (SIGPIPE, SIG_IGN);
    stint_backup_start (&self.check);
    int code = options->check ? s_read (&self) : s_write (&self);
    stint_backup_stop (&self.check);
    free (self.path);
    free (self.part);
    return command_finish (code);
}

//  ---------------------------------------------------------------------------------
//  The command

static const char s_text [] =
    "The backup contains everything that the broker acknowledged before the backup\n"
    "started. FILE appears only when it is complete. Restore it with stint-broker\n"
    "--restore.\n\n"
    "    stint backup /backup/stint-$(date +%F)\n"
    "    stint backup --check /backup/stint-2026-05-04\n"
    "    stint backup - | ssh other stint-broker --restore -\n\n"
    "A backup includes all payloads, so the file is made readable only by you, even\n"
    "with stint backup - > FILE. Over tcp, the access key must have permission to\n"
    "manage all groups.\n";

const command_t command_backup = {
    .name = "backup",
    .arguments = "FILE|-",
    .summary = "back up the store while the broker runs",
    .text = s_text,
    .words_min = 1,
    .words_max = 1,
    .options = {{.rows = s_options}},
    .options_size = sizeof (s_options_t),
    .alone = true,
    .run = s_on_backup,
};
