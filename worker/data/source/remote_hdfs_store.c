//  remote_hdfs_store: stores files in Hadoop's file system
//  SPDX-License-Identifier: MPL-2.0
//
//  The name node redirects the upload to a data node. The file gets a hidden name there,
//  and its final name when it is complete.

#include "common/containers/stint_memory.h"
#include "common/os/stint_write.h"
#include "worker/data/source/remote_hdfs.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

//  Uploads the file to a data node. Each attempt asks the name node for one again.

static bool
s_upload (remote_hdfs_t *self, const char *hidden, int file, uint64_t size, char *fault)
{
    remote_text_t url = {0};
    remote_hdfs_add_url (self, hidden, "CREATE&overwrite=true", &url);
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
s_check_path (remote_hdfs_t *self, bool *exists, char *fault)
{
    json_t *answer = remote_hdfs_ask (self, "GET", self->path, "GETFILESTATUS", fault);
    const json_t *about = json_object_get (answer, "FileStatus");
    const char *type = json_string_value (json_object_get (about, "type"));
    bool is_file = type && strcmp (type, "FILE") == 0;
    *exists = answer != NULL;
    json_decref (answer);
    if (!*exists)
        return remote_call_status (&self->call) == 404;
    return is_file
           || data_fault (fault, DATA_MISSING, "%s: this is a directory", self->location);
}

static bool
s_delete (remote_hdfs_t *self, const char *path, char *fault)
{
    json_t *answer =
        remote_hdfs_ask (self, "DELETE", path, "DELETE&recursive=false", fault);
    json_decref (answer);
    return answer != NULL;
}

//  Gives the complete file its name, in place of an older file. Returns false after an
//  error. If the answer says that nothing was renamed, sets *refused.

static bool
s_rename (remote_hdfs_t *self, const char *hidden, bool *refused, char *fault)
{
    remote_text_t operation = {0};
    remote_text_print (&operation, "RENAME&renameoptions=OVERWRITE&destination=");
    remote_text_encode (&operation, self->path, "/");
    json_t *answer = remote_hdfs_ask (self, "PUT", hidden, operation.data, fault);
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
s_replace (remote_hdfs_t *self, const char *hidden, bool exists, char *fault)
{
    bool refused;
    if (s_rename (self, hidden, &refused, fault))
        return true;
    return refused && exists && s_delete (self, self->path, fault)
           && s_rename (self, hidden, &refused, fault);
}

//  Uploads the open file under a hidden name, and then renames it.

static bool
s_store (remote_hdfs_t *self, int file, uint64_t size, char *fault)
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

bool
remote_hdfs_store (const char *location, const char *path, char *fault)
{
    remote_hdfs_t self;
    struct stat about;
    if (location [strlen (location) - 1] == '/')
        return data_fault (fault, DATA_MISSING, "%s: this is not a file name", location);
    int file = open (path, O_RDONLY | O_CLOEXEC);
    bool done = file >= 0 && fstat (file, &about) == 0;
    if (!done)
        data_fault (fault, DATA_MISSING, "%s: %s", path, strerror (errno));
    if (done && remote_hdfs_init (&self, location, fault)) {
        done = s_store (&self, file, (uint64_t) about.st_size, fault);
        remote_hdfs_clear (&self);
    }
    else
        done = false;
    stint_close (&file);
    return done;
}
