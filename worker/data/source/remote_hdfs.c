//  remote_hdfs: files in Hadoop's file system, by WebHDFS
//  SPDX-License-Identifier: MPL-2.0

#include "worker/data/source/remote_hdfs.h"
#include "common/containers/stint_memory.h"
#include "worker/data/source/remote_file.h"

#include <pwd.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static const char s_hint [] =
    "set HADOOP_USER_NAME or HADOOP_TOKEN where the worker runs, or "
    "put the password for this host into ~/.netrc";

//  ---------------------------------------------------------------------------------
//  Name node

//  Adds who asks: a token, or the name of a user.

static void
s_add_user (remote_hdfs_t *self)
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

bool
remote_hdfs_init (remote_hdfs_t *self, const char *location, char *fault)
{
    bool safe = *location == 's';
    const char *host = strstr (location, "://") + 3;
    size_t size = strcspn (host, "/");
    *self = (remote_hdfs_t){0};
    if (size == 0 || !host [size] || memchr (host, '@', size) || memchr (host, '?', size)
        || memchr (host, '#', size) || memchr (host, ' ', size))
        return data_fault (fault, DATA_MISSING, "%s: the form is webhdfs://HOST:PORT/PATH",
                           location);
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

void
remote_hdfs_clear (remote_hdfs_t *self)
{
    remote_call_clear (&self->call);
    remote_text_clear (&self->base);
    remote_text_clear (&self->who);
    free (self->location);
    self->location = NULL;
}

void
remote_hdfs_add_url (const remote_hdfs_t *self, const char *path, const char *operation,
                     remote_text_t *url)
{
    remote_text_print (url, "%s", remote_text (&self->base));
    remote_text_encode (url, path, "/");
    remote_text_print (url, "?op=%s%s", operation, remote_text (&self->who));
}

json_t *
remote_hdfs_ask (remote_hdfs_t *self, const char *method, const char *path,
                 const char *operation, char *fault)
{
    remote_text_t url = {0};
    remote_text_t text = {0};
    json_t *answer = NULL;
    remote_hdfs_add_url (self, path, operation, &url);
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
    remote_hdfs_t server;  //  The name node
    remote_file_t *file;   //  The data nodes
    int64_t size;          //  Size of the file
    int64_t modified;      //  When the file was written, in milliseconds
    int64_t number;        //  Number of the file, or 0 from servers that do not tell it
} s_file_t;

//  Reads what identifies the content of the file. Returns false after an error.

static bool
s_read_status (s_file_t *self, s_file_t *now, char *fault)
{
    json_t *answer =
        remote_hdfs_ask (&self->server, "GET", self->server.path, "GETFILESTATUS", fault);
    const json_t *about = json_object_get (answer, "FileStatus");
    const char *type = json_string_value (json_object_get (about, "type"));
    bool done = answer != NULL;
    if (done && (!type || strcmp (type, "FILE") != 0))
        done = data_fault (fault, DATA_MISSING, "%s: this is not a file",
                           self->server.location);
    now->size = json_integer_value (json_object_get (about, "length"));
    now->modified = json_integer_value (json_object_get (about, "modificationTime"));
    now->number = json_integer_value (json_object_get (about, "fileId"));
    json_decref (answer);
    return done;
}

static bool
s_check (void *argument, char *fault)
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
    remote_hdfs_clear (&self->server);
    free (self);
}

static void *
s_open (const char *location, uint64_t *size, char *fault)
{
    s_file_t *self = stint_make (1, sizeof *self);
    if (!remote_hdfs_init (&self->server, location, fault)) {
        free (self);
        return NULL;
    }
    if (!s_read_status (self, self, fault) || self->size < 0) {
        s_close (self);
        return NULL;
    }
    remote_text_t url = {0};
    remote_hdfs_add_url (&self->server, self->server.path, "OPEN", &url);
    remote_file_options_t options = {.location = location,
                                     .hint = s_hint,
                                     .secret = self->server.token,
                                     .url = url.data,
                                     .netrc = true,
                                     .by_query = true,
                                     .size = self->size,
                                     .check = s_check,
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

const data_source_kind_t remote_hdfs = {
    s_open, s_begin, s_read, s_close, s_version, remote_hdfs_list, remote_hdfs_store};
