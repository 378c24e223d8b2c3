//  remote_hdfs_list: lists the files of a directory in Hadoop's file system
//  SPDX-License-Identifier: MPL-2.0

#include "common/containers/stint_memory.h"
#include "common/proto/stint_piece.h"
#include "worker/data/source/remote_hdfs.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

//  Returns a member of a file's status as text, or "".

static const char *
s_get (const json_t *file, const char *name)
{
    const char *text = json_string_value (json_object_get (file, name));
    return text ? text : "";
}

typedef struct {
    bool any;             //  There was a block before
    remote_text_t hosts;  //  Its hosts, with a blank before each
} s_last_t;

//  Adds a block to the text, unless it has the same hosts as the block before it.

static void
s_add_block (s_last_t *last, uint64_t from, const remote_text_t *hosts, remote_text_t *text)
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
    s_last_t last = {0};
    for (size_t at = 0; at < json_array_size (blocks); at++) {
        const json_t *block = json_array_get (blocks, at);
        const json_t *hosts = json_object_get (block, old ? "locations" : "hosts");
        remote_text_t words = {0};
        for (size_t host = 0; host < json_array_size (hosts); host++) {
            const json_t *about = json_array_get (hosts, host);
            const char *name = old ? s_get (about, "hostName") : json_string_value (about);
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
s_find_hosts (remote_hdfs_t *self, const char *path, uint64_t size, remote_text_t *hosts)
{
    static const char *const operations [] = {"GETFILEBLOCKLOCATIONS",
                                              "GET_BLOCK_LOCATIONS"};
    char fault [DATA_FAULT_SIZE];
    json_t *answer = NULL;
    for (size_t at = 0; !answer && at < sizeof operations / sizeof *operations; at++) {
        remote_text_t operation = {0};
        remote_text_print (&operation, "%s&offset=0&length=%" PRIu64, operations [at],
                           size);
        answer = remote_hdfs_ask (self, "GET", path, operation.data, fault);
        remote_text_clear (&operation);
    }
    if (!answer)
        return false;
    s_read_blocks (answer, hosts);
    json_decref (answer);
    return true;
}

static int
s_compare (const void *left, const void *right)
{
    return strcmp (s_get (*(json_t *const *) left, "pathSuffix"),
                   s_get (*(json_t *const *) right, "pathSuffix"));
}

typedef struct {
    remote_hdfs_t server;  //  The name node
    bool has_hosts;        //  It tells the hosts of blocks
    data_found_fn *found;  //  Receives the files
    void *argument;        //  Its first argument
    char *fault;           //  Receives error messages
} s_list_t;

//  Reports a file with the hosts of its blocks. If the server does not tell the hosts of
//  one file, it is not asked again.

static void
s_report (s_list_t *self, const char *location, const char *path, const json_t *file)
{
    json_int_t size = json_integer_value (json_object_get (file, "length"));
    remote_text_t hosts = {0};
    if (self->has_hosts && size > 0)
        self->has_hosts = s_find_hosts (&self->server, path, (uint64_t) size, &hosts);
    self->found (self->argument, location, size > 0 ? (uint64_t) size : 0,
                 remote_text (&hosts));
    remote_text_clear (&hosts);
}

static bool s_list (s_list_t *self, const char *path);

//  Reports a file, or the files of a directory. The name of a file that was listed itself
//  is empty.

static bool
s_list_entry (s_list_t *self, const char *folder, const json_t *file)
{
    const char *name = s_get (file, "pathSuffix");
    const char *type = s_get (file, "type");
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
        s_report (self, location.data, path, file);
    else if (strcmp (type, "DIRECTORY") == 0 && *name)
        done = s_list (self, path);
    remote_text_clear (&location);
    return done;
}

//  Reports the files below a path, in the order of their names.

static bool
s_list (s_list_t *self, const char *path)
{
    json_t *answer =
        remote_hdfs_ask (&self->server, "GET", path, "LISTSTATUS", self->fault);
    const json_t *list =
        json_object_get (json_object_get (answer, "FileStatuses"), "FileStatus");
    size_t count = json_array_size (list);
    json_t **files = stint_make (count + 1, sizeof *files);
    for (size_t at = 0; at < count; at++)
        files [at] = json_array_get (list, at);
    qsort (files, count, sizeof *files, s_compare);
    bool done = answer != NULL;
    for (size_t at = 0; done && at < count; at++)
        done = s_list_entry (self, path, files [at]);
    free (files);
    json_decref (answer);
    return done;
}

bool
remote_hdfs_list (const char *location, data_found_fn *found, void *argument, char *fault)
{
    s_list_t self = {
        .has_hosts = true, .found = found, .argument = argument, .fault = fault};
    if (!remote_hdfs_init (&self.server, location, fault))
        return false;
    bool done = s_list (&self, self.server.path);
    remote_hdfs_clear (&self.server);
    return done;
}
