//  remote_hdfs: reads, lists, stores and deletes files in Hadoop, by WebHDFS
//  SPDX-License-Identifier: MPL-2.0
//
//  A location is webhdfs://HOST:PORT/PATH, or swebhdfs:// for https, with the port of the
//  name node's web server (9870 and 9871 if there is none). The path is written as it is,
//  without percent-encoding. Gateways (HttpFS) work, too.
//
//      HADOOP_USER_NAME   name of the user; the name of the process's user if it is not set
//      HADOOP_TOKEN       delegation token of GETDELEGATIONTOKEN; replaces the name

#include "common/containers/stint_memory.h"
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
    char *location;      //  The location
    const char *path;    //  Path of the file, in the location
    remote_text_t base;  //  URL of the file system's root
    remote_text_t who;   //  Parameter that identifies the user
    const char *token;   //  Delegation token, or null
    remote_call_t call;  //  Connection to the name node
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
    bool safe = *location == 's';
    const char *host = strstr (location, "://") + 3;
    size_t size = strcspn (host, "/");
    *self = (s_server_t){0};
    if (size == 0 || !host [size] || memchr (host, '@', size) || memchr (host, '?', size)
        || memchr (host, '#', size) || memchr (host, ' ', size)) {
        data_fault (fault, DATA_MISSING, "%s: the form is webhdfs://HOST:PORT/PATH",
                    location);
        return false;
    }
    self->location = stint_copy (location);
    self->path = self->location + (host + size - location);
    const char *bracket = memchr (host, ']', size);
    bool has_port = memchr (bracket ? bracket : host, ':',
                            size - (size_t) (bracket ? bracket - host : 0));
    remote_text_print (&self->base, "%s://%.*s%s/webhdfs/v1", safe ? "https" : "http",
                       (int) size, host,
                       has_port ? ""
                       : safe   ? ":9871"
                                : ":9870");
    s_add_user (self);
    remote_call_init (&self->call, location, s_hint);
    self->call.secrets [0] = self->token;
    return true;
}

static void
s_server_clear (s_server_t *self)
{
    remote_call_clear (&self->call);
    remote_text_clear (&self->base);
    remote_text_clear (&self->who);
    free (self->location);
    self->location = NULL;
}

//  Adds the URL of an operation on a path to a text.

static void
s_add_url (const s_server_t *self, const char *path, const char *operation,
           remote_text_t *url)
{
    remote_text_print (url, "%s", remote_text (&self->base));
    remote_text_encode (url, path, "/");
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
            data_fault (fault, DATA_MISSING,
                        "%s: the answer is not from WebHDFS: is this the port of the name "
                        "node's web server?",
                        self->location);
            json_decref (answer);
            answer = NULL;
        }
    }
    remote_text_clear (&url);
    remote_text_clear (&text);
    return answer;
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

static bool
s_check_unchanged (void *argument, char *fault)
{
    s_file_t *self = argument;
    s_file_t now;
    if (!s_read_status (self, &now, fault))
        return false;
    return (now.size == self->size && now.modified == self->modified)
           || data_fault (fault, DATA_LATER, "%s: the file has changed while it was read",
                          self->server.location);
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
                                     .by_query = true,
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
        const json_t *hosts = json_object_get (block, old ? "locations" : "hosts");
        remote_text_t words = {0};
        for (size_t host = 0; host < json_array_size (hosts); host++) {
            const json_t *about = json_array_get (hosts, host);
            const char *name =
                old ? s_member_text (about, "hostName") : json_string_value (about);
            if (name && *name && !strpbrk (name, " \t\r\n"))
                remote_text_print (&words, " %s", name);
        }
        json_int_t from =
            json_integer_value (json_object_get (block, old ? "startOffset" : "offset"));
        s_add_block (&last, (uint64_t) from, &words, text);
        remote_text_clear (&words);
    }
    remote_text_clear (&last.hosts);
}

//  Writes the hosts of the blocks of a file, for data_source_hosts. Returns false if the
//  server does not tell.

static bool
s_find_hosts (s_server_t *self, const char *path, uint64_t size, remote_text_t *hosts)
{
    static const char *const operations [] = {"GETFILEBLOCKLOCATIONS",
                                              "GET_BLOCK_LOCATIONS"};
    char fault [DATA_FAULT_SIZE];
    json_t *answer = NULL;
    for (size_t at = 0; !answer && at < sizeof operations / sizeof *operations; at++) {
        remote_text_t operation = {0};
        remote_text_print (&operation, "%s&offset=0&length=%" PRIu64, operations [at],
                           size);
        answer = s_request (self, "GET", path, operation.data, fault);
        remote_text_clear (&operation);
    }
    if (!answer)
        return false;
    s_read_blocks (answer, hosts);
    json_decref (answer);
    return true;
}

static int
s_compare_names (const void *left, const void *right)
{
    return strcmp (s_member_text (*(json_t *const *) left, "pathSuffix"),
                   s_member_text (*(json_t *const *) right, "pathSuffix"));
}

typedef struct {
    s_server_t server;     //  The name node
    bool has_hosts;        //  It tells the hosts of blocks
    data_found_fn *found;  //  Receives the files
    void *argument;        //  Its first argument
    char *fault;           //  Receives error messages
} s_list_t;

//  Reports a file with the hosts of its blocks. If the server does not tell the hosts of
//  one file, it is not asked again.

static void
s_report_file (s_list_t *self, const char *location, const char *path, const json_t *file)
{
    json_int_t size = json_integer_value (json_object_get (file, "length"));
    remote_text_t hosts = {0};
    if (self->has_hosts && size > 0)
        self->has_hosts = s_find_hosts (&self->server, path, (uint64_t) size, &hosts);
    self->found (self->argument, location, size > 0 ? (uint64_t) size : 0,
                 remote_text (&hosts));
    remote_text_clear (&hosts);
}

static bool s_list_path (s_list_t *self, const char *path);

//  Reports a file, or the files of a directory. The name of a file that was listed itself
//  is empty.

static bool
s_list_entry (s_list_t *self, const char *folder, const json_t *file)
{
    const char *name = s_member_text (file, "pathSuffix");
    const char *type = s_member_text (file, "type");
    size_t host = (size_t) (self->server.path - self->server.location);
    size_t size = strlen (folder);
    remote_text_t location = {0};
    if (*name == '.' || *name == '_')
        return true;
    remote_text_print (&location, "%.*s%s%s%s", (int) host, self->server.location, folder,
                       !*name || folder [size - 1] == '/' ? "" : "/", name);
    const char *path = location.data + host;
    const char *wrong = stint_piece_check_location (stint_bytes_of (location.data));
    bool done = true;
    if (wrong)
        done = data_fault (self->fault, DATA_MISSING, "%s: %s", location.data, wrong);
    else if (strcmp (type, "FILE") == 0)
        s_report_file (self, location.data, path, file);
    else if (strcmp (type, "DIRECTORY") == 0 && *name)
        done = s_list_path (self, path);
    remote_text_clear (&location);
    return done;
}

//  Reports the files below a path, in the order of their names.

static bool
s_list_path (s_list_t *self, const char *path)
{
    json_t *answer = s_request (&self->server, "GET", path, "LISTSTATUS", self->fault);
    const json_t *list =
        json_object_get (json_object_get (answer, "FileStatuses"), "FileStatus");
    size_t count = json_array_size (list);
    json_t **files = stint_make (count + 1, sizeof *files);
    for (size_t at = 0; at < count; at++)
        files [at] = json_array_get (list, at);
    qsort (files, count, sizeof *files, s_compare_names);
    bool done = answer != NULL;
    for (size_t at = 0; done && at < count; at++)
        done = s_list_entry (self, path, files [at]);
    free (files);
    json_decref (answer);
    return done;
}

static bool
s_list (const char *location, data_found_fn *found, void *argument, char *fault)
{
    s_list_t self = {
        .has_hosts = true, .found = found, .argument = argument, .fault = fault};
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

//  Uploads the file to a data node. Each attempt asks the name node for one again.

static bool
s_upload (s_server_t *self, const char *hidden, int file, uint64_t size, char *fault)
{
    remote_text_t url = {0};
    s_add_url (self, hidden, "CREATE&overwrite=true", &url);
    remote_outcome_t outcome = REMOTE_AGAIN;
    while (outcome == REMOTE_AGAIN) {
        outcome = remote_call_target (&self->call, url.data, fault);
        if (outcome == REMOTE_DONE) {
            char *target = stint_copy (self->call.target);
            remote_request_t request = {
                .method = "PUT",
                .url = target,
                .headers = {"Content-Type: application/octet-stream"},
                .netrc = true,
                .file = file,
                .size = size};
            outcome = remote_call_try (&self->call, &request, fault);
            free (target);
        }
        if (outcome == REMOTE_AGAIN && !remote_call_again (&self->call, fault))
            outcome = REMOTE_FINAL;
    }
    remote_text_clear (&url);
    return outcome == REMOTE_DONE;
}

//  Finds out whether there is a file at the path. Returns false after an error, and for a
//  directory: the new file would be moved into it.

static bool
s_check_path (s_server_t *self, bool *exists, char *fault)
{
    json_t *answer = s_request (self, "GET", self->path, "GETFILESTATUS", fault);
    const json_t *about = json_object_get (answer, "FileStatus");
    const char *type = s_member_text (about, "type");
    bool is_file = strcmp (type, "FILE") == 0;
    *exists = answer != NULL;
    json_decref (answer);
    if (!*exists)
        return remote_call_status (&self->call) == 404;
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

//  Gives the complete file its name, in place of an older file. Returns false after an
//  error. If the answer says that nothing was renamed, sets *refused.

static bool
s_rename (s_server_t *self, const char *hidden, bool *refused, char *fault)
{
    remote_text_t operation = {0};
    remote_text_print (&operation, "RENAME&renameoptions=OVERWRITE&destination=");
    remote_text_encode (&operation, self->path, "/");
    json_t *answer = s_request (self, "PUT", hidden, operation.data, fault);
    remote_text_clear (&operation);
    *refused = json_is_false (json_object_get (answer, "boolean"));
    json_decref (answer);
    //  An earlier attempt may have succeeded although its answer was lost.
    if ((!answer && remote_call_status (&self->call) == 404) || *refused)
        return data_fault (fault, DATA_LATER,
                           "%s: the server could not rename the complete file",
                           self->location);
    return answer != NULL;
}

//  Replaces an older file. Gateways (HttpFS) ignore the option to overwrite it, so there it
//  is deleted first.

static bool
s_replace (s_server_t *self, const char *hidden, bool exists, char *fault)
{
    bool refused;
    if (s_rename (self, hidden, &refused, fault))
        return true;
    return refused && exists && s_delete (self, self->path, fault)
           && s_rename (self, hidden, &refused, fault);
}

//  Uploads the open file under a hidden name, and then renames it.

static bool
s_store_file (s_server_t *self, int file, uint64_t size, char *fault)
{
    char ignored [DATA_FAULT_SIZE];
    bool exists = false;
    if (!s_check_path (self, &exists, fault))
        return false;
    char *hidden = data_hidden (self->path);
    bool done = s_upload (self, hidden, file, size, fault)
                && s_replace (self, hidden, exists, fault);
    if (!done)
        s_delete (self, hidden, ignored);
    free (hidden);
    return done;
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

const data_source_kind_t remote_hdfs = {s_open,    s_begin, s_read, s_close,
                                        s_version, s_list,  s_store};
