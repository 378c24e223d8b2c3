//  remote_hdfs: reads, lists, stores and deletes files in Hadoop, by WebHDFS
//  SPDX-License-Identifier: MPL-2.0
//
//  A location is webhdfs://HOST:PORT/PATH, or swebhdfs:// for https, with the port of the
//  name node's web server (9870 and 9871 if there is none). The path is written as it is,
//  without percent-encoding. Several name nodes are separated by commas. Gateways (HttpFS)
//  work, too.
//
//      HADOOP_USER_NAME   name of the user; the name of the process's user if it is not set
//      HADOOP_TOKEN       delegation token of GETDELEGATIONTOKEN; replaces the name

#include "common/containers/stint_memory.h"
#include "common/os/stint_say.h"
#include "common/os/stint_write.h"
#include "common/proto/stint_piece.h"
#include "worker/data/source/data_source.h"
#include "worker/data/source/remote_call.h"
#include "worker/data/source/remote_file.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <jansson.h>
#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

typedef struct {
    char *location;          //  The location
    const char *path;        //  Path of the file, in the location
    remote_hadoop_t hadoop;  //  The nodes
    remote_text_t who;       //  Parameter that identifies the user
    const char *token;       //  Delegation token, or null
    remote_call_t call;      //  Connection to the name node
} s_server_t;

static const char s_hint [] =
    "set HADOOP_USER_NAME or HADOOP_TOKEN where the worker runs, or "
    "put the password for this host into ~/.netrc";

//  ---------------------------------------------------------------------------------
//  Name node

//  Returns a member of a file's status as text, or "".

static const char *
s_member_text (const json_t *file, const char *name)
{
    const char *text = json_string_value (json_object_get (file, name));
    return text ? text : "";
}

//  Adds who asks: a token, or the name of a user.

static void
s_add_user (s_server_t *self)
{
    const char *name = getenv ("HADOOP_USER_NAME");
    self->token = getenv ("HADOOP_TOKEN");
    if (self->token && *self->token) {
        remote_text_print (&self->who, "&delegation=");
        remote_text_encode (&self->who, self->token, "");
        return;
    }
    const struct passwd *user = name && *name ? NULL : getpwuid (geteuid ());
    if (user)
        name = user->pw_name;
    if (name && *name) {
        remote_text_print (&self->who, "&user.name=");
        remote_text_encode (&self->who, name, "");
    }
}

//  Splits a location and reads the credentials. Returns false after an error.

static bool
s_server_init (s_server_t *self, const char *location, char *fault)
{
    *self = (s_server_t){0};
    const char *path = remote_hadoop_init (&self->hadoop, location);
    if (!path) {
        data_fault (fault, DATA_MISSING,
                    "%s: the form is webhdfs://HOST:PORT/PATH, or with two name nodes "
                    "webhdfs://HOST:PORT,HOST:PORT/PATH",
                    location);
        return false;
    }
    self->location = stint_copy (location);
    self->path = self->location + (path - location);
    s_add_user (self);
    remote_call_init (&self->call, location, s_hint);
    self->call.secrets [0] = self->token;
    self->call.hadoop = &self->hadoop;
    return true;
}

static void
s_server_clear (s_server_t *self)
{
    remote_call_clear (&self->call);
    remote_hadoop_clear (&self->hadoop);
    remote_text_clear (&self->who);
    free (self->location);
    self->location = NULL;
}

//  Adds a path to a URL, without double slashes, which a data node refuses.

static void
s_add_path (remote_text_t *url, const char *path)
{
    for (; *path; path++) {
        if (path [0] != '/' || path [1] != '/')
            remote_text_encode (url, (char []){*path, '\0'}, "/");
    }
}

//  Adds the URL of an operation on a path to a text, without the name node.

static void
s_add_url (const s_server_t *self, const char *path, const char *operation,
           remote_text_t *url)
{
    remote_text_print (url, "/webhdfs/v1");
    s_add_path (url, path);
    remote_text_print (url, "?op=%s%s", operation, remote_text (&self->who));
}

//  Sends an operation to the name node. Returns its answer, which may be an empty object,
//  or null after an error.

static json_t *
s_request (s_server_t *self, const char *method, const char *path, const char *operation,
           char *fault)
{
    remote_text_t url = {0};
    remote_text_t text = {0};
    json_t *answer = NULL;
    s_add_url (self, path, operation, &url);
    remote_request_t request = {.method = method, .url = url.data, .netrc = true};
    if (remote_call_text (&self->call, &request, &text, fault)) {
        answer = text.size == 0 ? json_object ()
                                : json_loadb (remote_text (&text), text.size, 0, NULL);
        if (!json_is_object (answer)) {
            data_fault (fault, DATA_MISSING, "%s: " REMOTE_NOT_HADOOP, self->location);
            json_decref (answer);
            answer = NULL;
        }
    }
    remote_text_clear (&url);
    remote_text_clear (&text);
    return answer;
}

//  Returns true if the last request has failed because its file does not exist.

static bool
s_is_missing (const s_server_t *self)
{
    return remote_call_status (&self->call) == 404 && self->call.code [0];
}

//  ---------------------------------------------------------------------------------
//  Reading

typedef struct {
    s_server_t server;    //  The name node
    remote_file_t *file;  //  The data nodes
    int64_t size;         //  Size of the file
    int64_t modified;     //  When the file was written, in milliseconds
    int64_t number;       //  Number of the file, or 0 from servers that do not tell it
} s_file_t;

//  Reads what identifies the content of the file. Returns false after an error.

static bool
s_read_status (s_file_t *self, s_file_t *now, char *fault)
{
    json_t *answer =
        s_request (&self->server, "GET", self->server.path, "GETFILESTATUS", fault);
    const json_t *about = json_object_get (answer, "FileStatus");
    const char *type = s_member_text (about, "type");
    bool done = answer != NULL;
    if (done && strcmp (type, "FILE") != 0)
        done = data_fault (fault, DATA_MISSING, "%s: this is not a file",
                           self->server.location);
    now->size = json_integer_value (json_object_get (about, "length"));
    now->modified = json_integer_value (json_object_get (about, "modificationTime"));
    now->number = json_integer_value (json_object_get (about, "fileId"));
    json_decref (answer);
    return done;
}

//  A file that has only grown has still the bytes that were read. A data node finds further
//  blocks by the path, so even one answer can have bytes of two files.

static bool
s_check_unchanged (void *argument, char *fault)
{
    s_file_t *self = argument;
    s_file_t now;
    if (!s_read_status (self, &now, fault))
        return false;
    bool kept = now.size > self->size
                    ? now.number != 0
                    : now.size == self->size && now.modified == self->modified;
    return (kept && now.number == self->number)
           || data_fault (fault, DATA_LATER, "%s: the file has changed while it was read",
                          self->server.location);
}

//  A file that was read may be deleted, like a local one.

static bool
s_check (void *state, char *fault)
{
    s_file_t *self = state;
    return s_check_unchanged (self, fault) || s_is_missing (&self->server);
}

static void
s_close (void *state)
{
    s_file_t *self = state;
    if (self->file)
        remote_file_close (self->file);
    s_server_clear (&self->server);
    free (self);
}

static void *
s_open (const char *location, uint64_t *size, char *fault)
{
    s_file_t *self = stint_make (1, sizeof *self);
    if (!s_server_init (&self->server, location, fault)) {
        free (self);
        return NULL;
    }
    if (!s_read_status (self, self, fault) || self->size < 0) {
        s_close (self);
        return NULL;
    }
    remote_text_t url = {0};
    s_add_url (&self->server, self->server.path, "OPEN", &url);
    remote_file_options_t options = {.location = location,
                                     .hint = s_hint,
                                     .secret = self->server.token,
                                     .url = url.data,
                                     .netrc = true,
                                     .hadoop = &self->server.hadoop,
                                     .size = self->size,
                                     .check = s_check_unchanged,
                                     .argument = self};
    self->file = remote_file_new (&options, fault);
    remote_text_clear (&url);
    *size = (uint64_t) self->size;
    return self;
}

static bool
s_begin (void *state, uint64_t from, uint64_t until, char *fault)
{
    s_file_t *self = state;
    return remote_file_begin (self->file, from, until, fault);
}

static ssize_t
s_read (void *state, uint8_t *bytes, size_t room, char *fault)
{
    s_file_t *self = state;
    return remote_file_read (self->file, bytes, room, fault);
}

static stint_piece_version_t
s_version (const void *state)
{
    const s_file_t *self = state;
    return (stint_piece_version_t){.size = (uint64_t) self->size,
                                   .change = (uint64_t) self->modified * 1000,
                                   .file = (uint64_t) self->number};
}

//  ---------------------------------------------------------------------------------
//  Listing

typedef struct {
    bool any;             //  There was a block before
    remote_text_t hosts;  //  Its hosts, with a blank before each
} s_last_block_t;

//  Adds a block to the text, unless it has the same hosts as the block before it.

static void
s_add_block (s_last_block_t *last, uint64_t from, const remote_text_t *hosts,
             remote_text_t *text)
{
    if (!last->any)
        remote_text_print (text, "%s", remote_text (hosts) + (hosts->size > 0));
    else if (strcmp (remote_text (&last->hosts), remote_text (hosts)) == 0)
        return;
    else
        remote_text_print (text, " %" PRIu64 "%s", from, remote_text (hosts));
    last->any = true;
    remote_text_reset (&last->hosts);
    remote_text_print (&last->hosts, "%s", remote_text (hosts));
}

static int
s_compare_hosts (const void *left, const void *right)
{
    return strcmp (*(const char *const *) left, *(const char *const *) right);
}

//  Adds the hosts of a block, with a blank before each. The name node shuffles them for
//  each answer; they are sorted, because a repeated mapreduce must make the same plan.

static void
s_add_hosts (const json_t *hosts, remote_text_t *words)
{
    const char **names = stint_make (json_array_size (hosts) + 1, sizeof *names);
    size_t count = 0;
    for (size_t at = 0; at < json_array_size (hosts); at++) {
        const json_t *about = json_array_get (hosts, at);
        const char *name = json_is_string (about) ? json_string_value (about)
                                                  : s_member_text (about, "hostName");
        if (*name && !strpbrk (name, " \t\r\n"))
            names [count++] = name;
    }
    qsort (names, count, sizeof *names, s_compare_hosts);
    for (size_t at = 0; at < count; at++)
        remote_text_print (words, " %s", names [at]);
    free (names);
}

//  Reads the answer to GETFILEBLOCKLOCATIONS, or to the older GET_BLOCK_LOCATIONS.

static void
s_read_blocks (const json_t *answer, remote_text_t *text)
{
    const json_t *old = json_object_get (answer, "LocatedBlocks");
    const json_t *blocks =
        old ? json_object_get (old, "locatedBlocks")
            : json_object_get (json_object_get (answer, "BlockLocations"), "BlockLocation");
    s_last_block_t last = {0};
    for (size_t at = 0; at < json_array_size (blocks); at++) {
        const json_t *block = json_array_get (blocks, at);
        remote_text_t words = {0};
        s_add_hosts (json_object_get (block, old ? "locations" : "hosts"), &words);
        json_int_t from =
            json_integer_value (json_object_get (block, old ? "startOffset" : "offset"));
        s_add_block (&last, (uint64_t) from, &words, text);
        remote_text_clear (&words);
    }
    remote_text_clear (&last.hosts);
}

//  The operations that tell the blocks of a file. Only the first one says whether the file
//  is open for writing, but not every gateway has it.

static const char *const s_locators [] = {"GET_BLOCK_LOCATIONS", "GETFILEBLOCKLOCATIONS",
                                          NULL};

typedef struct {
    s_server_t server;           //  The name node
    const char *const *locator;  //  First of s_locators that the server has not refused
    bool unpaged;                //  The server has refused to list in pages
    data_found_fn *found;        //  Receives the files
    void *argument;              //  Its first argument
    char *fault;                 //  Receives error messages
} s_list_t;

//  Asks for the blocks of a file, and sets *answer to null if the server does not tell
//  them. Returns false if the server has failed.

static bool
s_find_blocks (s_list_t *self, const char *path, uint64_t size, json_t **answer)
{
    for (*answer = NULL; *self->locator; self->locator++) {
        remote_text_t operation = {0};
        remote_text_print (&operation, "%s&offset=0&length=%" PRIu64, *self->locator, size);
        *answer = s_request (&self->server, "GET", path, operation.data, self->fault);
        remote_text_clear (&operation);
        int status = remote_call_status (&self->server.call);
        if (*answer)
            return true;
        if (data_fault_exit (self->fault) == DATA_LATER && status != 500)
            return false;
        self->server.call.failures = 0;
        //  Only this file may not be read, or is gone; its reader will say so
        if (status == 403 || status == 404)
            return true;
    }
    return true;
}

//  Reports a file with the hosts of its blocks. Returns false after an error.

static bool
s_report_file (s_list_t *self, const char *location, const char *path, uint64_t size)
{
    remote_text_t hosts = {0};
    json_t *answer = NULL;
    if (size > 0 && !s_find_blocks (self, path, size, &answer))
        return false;
    s_read_blocks (answer, &hosts);
    if (json_is_true (json_object_get (json_object_get (answer, "LocatedBlocks"),
                                       "isUnderConstruction")))
        stint_say (
            "stint-data: warning: %s is open for writing: records behind byte %" PRIu64
            " are left out",
            location, size);
    json_decref (answer);
    self->found (self->argument, location, size, remote_text (&hosts));
    remote_text_clear (&hosts);
    return true;
}

typedef struct {
    char *name;      //  Name in the directory; empty for a file that was listed itself
    uint64_t size;   //  Size of a file
    bool is_folder;  //  This is a directory
} s_entry_t;

typedef struct {
    s_entry_t *entries;  //  The files and directories that are not hidden
    size_t count;        //  Number of entries
    char *last;          //  Last name that the server has told, or null
} s_folder_t;

//  Returns true for the names that Hadoop gives to marks and to incomplete files. An upload
//  of "hdfs dfs -put" ends in ._COPYING_ until it is complete.

static bool
s_is_hidden (const char *name)
{
    const char *ending = strrchr (name, '.');
    return *name == '.' || *name == '_' || (ending && strcmp (ending, "._COPYING_") == 0);
}

//  Adds the entries in an answer to LISTSTATUS. Returns false if it ends with the same name
//  as the one before.

static bool
s_add_entries (s_folder_t *folder, const json_t *answer)
{
    const json_t *list =
        json_object_get (json_object_get (answer, "FileStatuses"), "FileStatus");
    size_t count = json_array_size (list);
    const char *name = NULL;
    folder->entries = stint_resize (folder->entries,
                                    (folder->count + count + 1) * sizeof *folder->entries);
    for (size_t at = 0; at < count; at++) {
        const json_t *file = json_array_get (list, at);
        const char *type = s_member_text (file, "type");
        json_int_t size = json_integer_value (json_object_get (file, "length"));
        name = s_member_text (file, "pathSuffix");
        bool is_folder = *name && strcmp (type, "DIRECTORY") == 0;
        if (!s_is_hidden (name) && (is_folder || strcmp (type, "FILE") == 0))
            folder->entries [folder->count++] =
                (s_entry_t){stint_copy (name), size > 0 ? (uint64_t) size : 0, is_folder};
    }
    if (!name || (folder->last && strcmp (name, folder->last) == 0))
        return false;
    free (folder->last);
    folder->last = stint_copy (name);
    return true;
}

//  Reads a directory in pages: as a whole, one with 250,000 files would exceed the limit of
//  an answer. Returns false after an error.

static bool
s_read_pages (s_list_t *self, const char *path, s_folder_t *folder)
{
    for (;;) {
        remote_text_t operation = {0};
        remote_text_print (&operation, "LISTSTATUS_BATCH%s",
                           folder->last ? "&startafter=" : "");
        remote_text_encode (&operation, folder->last ? folder->last : "", "");
        json_t *answer =
            s_request (&self->server, "GET", path, operation.data, self->fault);
        remote_text_clear (&operation);
        if (!answer)
            return false;
        const json_t *page = json_object_get (answer, "DirectoryListing");
        bool moved = s_add_entries (folder, json_object_get (page, "partialListing"));
        bool more = json_integer_value (json_object_get (page, "remainingEntries")) > 0;
        json_decref (answer);
        if (!more)
            return true;
        if (!moved)
            return data_fault (self->fault, DATA_MISSING,
                               "%s: the server repeats a page of the directory %s",
                               self->server.location, path);
    }
}

//  Reads a directory. Hadoop before 2.8 has no pages. Returns false after an error.

static bool
s_read_folder (s_list_t *self, const char *path, s_folder_t *folder)
{
    if (!self->unpaged && s_read_pages (self, path, folder))
        return true;
    if (!self->unpaged && (folder->last || remote_call_status (&self->server.call) != 400))
        return false;
    self->unpaged = true;
    json_t *answer = s_request (&self->server, "GET", path, "LISTSTATUS", self->fault);
    s_add_entries (folder, answer);
    json_decref (answer);
    return answer != NULL;
}

static bool s_list_path (s_list_t *self, const char *path);

//  Reports a file, or the files of a directory.

static bool
s_list_entry (s_list_t *self, const char *folder, const s_entry_t *entry)
{
    size_t host = (size_t) (self->server.path - self->server.location);
    size_t size = strlen (folder);
    char *location =
        stint_format ("%.*s%s%s%s", (int) host, self->server.location, folder,
                      !*entry->name || folder [size - 1] == '/' ? "" : "/", entry->name);
    const char *wrong = stint_piece_check_location (stint_bytes_of (location));
    bool done = wrong ? data_fault (self->fault, DATA_MISSING, "%s: %s", location, wrong)
                : entry->is_folder
                    ? s_list_path (self, location + host)
                    : s_report_file (self, location, location + host, entry->size);
    free (location);
    return done;
}

static int
s_compare_names (const void *left, const void *right)
{
    return strcmp (((const s_entry_t *) left)->name, ((const s_entry_t *) right)->name);
}

//  Reports the files below a path, in the order of their names.

static bool
s_list_path (s_list_t *self, const char *path)
{
    s_folder_t folder = {0};
    bool done = s_read_folder (self, path, &folder);
    if (folder.count > 0)
        qsort (folder.entries, folder.count, sizeof *folder.entries, s_compare_names);
    for (size_t at = 0; at < folder.count; at++) {
        done = done && s_list_entry (self, path, &folder.entries [at]);
        free (folder.entries [at].name);
    }
    free (folder.entries);
    free (folder.last);
    return done;
}

static bool
s_list (const char *location, data_found_fn *found, void *argument, char *fault)
{
    s_list_t self = {
        .locator = s_locators, .found = found, .argument = argument, .fault = fault};
    if (!s_server_init (&self.server, location, fault))
        return false;
    bool done = s_list_path (&self, self.server.path);
    s_server_clear (&self.server);
    return done;
}

//  ---------------------------------------------------------------------------------
//  Storing
//
//  The name node redirects the upload to a data node. The file gets a hidden name there,
//  and its final name when it is complete.

//  Sets *size to the size of the file at a path, or to -1 if there is none. Returns false
//  after an error, and for a directory: the new file would be moved into it.

static bool
s_find_size (s_server_t *self, const char *path, int64_t *size, char *fault)
{
    json_t *answer = s_request (self, "GET", path, "GETFILESTATUS", fault);
    const json_t *about = json_object_get (answer, "FileStatus");
    bool is_file = strcmp (s_member_text (about, "type"), "FILE") == 0;
    *size = answer ? json_integer_value (json_object_get (about, "length")) : -1;
    if (!answer)
        return s_is_missing (self);
    json_decref (answer);
    return is_file
           || data_fault (fault, DATA_MISSING, "%s: this is a directory", self->location);
}

static bool
s_delete (s_server_t *self, const char *path, char *fault)
{
    json_t *answer = s_request (self, "DELETE", path, "DELETE&recursive=false", fault);
    json_decref (answer);
    return answer != NULL;
}

//  Uploads the file to a data node, under a hidden name.

static remote_outcome_t
s_upload (s_server_t *self, const char *hidden, int file, uint64_t size, char *fault)
{
    remote_text_t url = {0};
    s_add_url (self, hidden, "CREATE&overwrite=true", &url);
    const remote_request_t request = {.method = "PUT",
                                      .url = url.data,
                                      .headers = {"Content-Type: application/octet-stream"},
                                      .netrc = true,
                                      .file = file,
                                      .size = size};
    remote_outcome_t outcome = remote_call_upload (&self->call, &request, fault);
    remote_text_clear (&url);
    return outcome;
}

//  Renames the complete file, in place of an older file. Returns REMOTE_AGAIN if the server
//  refuses that, or does not find the file.

static remote_outcome_t
s_rename (s_server_t *self, const char *hidden, char *fault)
{
    remote_text_t operation = {0};
    remote_text_print (&operation, "RENAME&renameoptions=OVERWRITE&destination=");
    s_add_path (&operation, self->path);
    json_t *answer = s_request (self, "PUT", hidden, operation.data, fault);
    remote_text_clear (&operation);
    bool refused =
        answer ? json_is_false (json_object_get (answer, "boolean")) : s_is_missing (self);
    remote_outcome_t outcome = refused ? REMOTE_AGAIN : answer ? REMOTE_DONE : REMOTE_FINAL;
    json_decref (answer);
    return outcome;
}

//  Gives the complete file its name. If the hidden file is gone, an earlier request has
//  renamed it, and its answer was lost. Gateways (HttpFS) ignore the option to overwrite an
//  older file, so there it is deleted first.

static bool
s_replace (s_server_t *self, const char *hidden, uint64_t size, char *fault)
{
    int64_t source;
    int64_t target;
    remote_outcome_t outcome = s_rename (self, hidden, fault);
    for (bool deleted = false; outcome == REMOTE_AGAIN; deleted = true) {
        if (!s_find_size (self, hidden, &source, fault)
            || !s_find_size (self, self->path, &target, fault))
            return false;
        if (source < 0 && target == (int64_t) size)
            return true;
        if (source < 0 || target < 0 || deleted)
            return data_fault (fault, DATA_LATER,
                               "%s: the server could not rename the complete file",
                               self->location);
        outcome = s_delete (self, self->path, fault) ? s_rename (self, hidden, fault)
                                                     : REMOTE_FINAL;
    }
    return outcome == REMOTE_DONE;
}

//  Deletes the file of a failed upload. The request also finds the active name node, which
//  an upload does not: a standby redirects it, too. It does not count as progress.

static void
s_discard (s_server_t *self, const char *hidden)
{
    char ignored [DATA_FAULT_SIZE];
    int failures = self->call.failures;
    s_delete (self, hidden, ignored);
    if (self->call.failures < failures)
        self->call.failures = failures;
}

//  Uploads the open file under a hidden name, and then renames it. Each attempt has its own
//  name, because the data node of an earlier one may still create or write its file.

static bool
s_store_file (s_server_t *self, int file, uint64_t size, char *fault)
{
    int64_t old;
    if (strchr (self->path, ':'))
        return data_fault (fault, DATA_MISSING, "%s: HDFS allows no \":\" in a name",
                           self->location);
    if (!s_find_size (self, self->path, &old, fault))
        return false;
    for (;;) {
        char *hidden = data_hidden (self->path);
        remote_outcome_t outcome = s_upload (self, hidden, file, size, fault);
        bool done = outcome == REMOTE_DONE && s_replace (self, hidden, size, fault);
        bool again = outcome == REMOTE_AGAIN && remote_call_again (&self->call, fault);
        if (!done)
            s_discard (self, hidden);
        free (hidden);
        if (!again)
            return done;
    }
}

static bool
s_store (const char *location, const char *path, char *fault)
{
    s_server_t self;
    struct stat about;
    if (location [strlen (location) - 1] == '/')
        return data_fault (fault, DATA_MISSING, "%s: this is not a file name", location);
    int file = open (path, O_RDONLY | O_CLOEXEC);
    bool done = file >= 0 && fstat (file, &about) == 0;
    if (!done)
        data_fault (fault, DATA_MISSING, "%s: %s", path, strerror (errno));
    if (done && s_server_init (&self, location, fault)) {
        done = s_store_file (&self, file, (uint64_t) about.st_size, fault);
        s_server_clear (&self);
    }
    else
        done = false;
    stint_close (&file);
    return done;
}

//  ---------------------------------------------------------------------------------
//  Deleting

bool
remote_hdfs_delete_folder (const char *folder, char *fault)
{
    s_server_t server;
    if (!s_server_init (&server, folder, fault))
        return false;
    json_t *answer =
        s_request (&server, "DELETE", server.path, "DELETE&recursive=true", fault);
    json_decref (answer);
    s_server_clear (&server);
    return answer != NULL;
}

const data_source_kind_t remote_hdfs = {s_open,    s_begin, s_read,  s_close,
                                        s_version, s_list,  s_store, s_check};
