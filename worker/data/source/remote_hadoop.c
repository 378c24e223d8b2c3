//  remote_hadoop: chooses among the nodes of a Hadoop cluster, and knows its exceptions
//  SPDX-License-Identifier: MPL-2.0

#include "worker/data/source/remote_hadoop.h"
#include "common/containers/stint_memory.h"
#include "worker/data/source/data_source.h"

#include <netdb.h>
#include <stdlib.h>
#include <string.h>

//  Adds a name node, with the usual port if it has none.

static void
s_add_name (remote_hadoop_t *self, bool safe, const char *host, size_t size)
{
    const char *bracket = memchr (host, ']', size);
    const char *rest = bracket ? bracket : host;
    const char *port = safe ? ":" REMOTE_HADOOP_TLS_PORT : ":" REMOTE_HADOOP_PORT;
    if (memchr (rest, ':', size - (size_t) (rest - host)))
        port = "";
    self->names = stint_resize (self->names, (self->count + 1) * sizeof *self->names);
    self->names [self->count++] =
        stint_format ("%s://%.*s%s", safe ? "https" : "http", (int) size, host, port);
}

const char *
remote_hadoop_init (remote_hadoop_t *self, const char *location)
{
    const char *host = strstr (location, "://") + 3;
    *self = (remote_hadoop_t){0};
    for (size_t size; (size = strcspn (host, ",/@?# ")) > 0; host += size + 1) {
        s_add_name (self, *location == 's', host, size);
        if (host [size] == '/')
            return host + size;
        if (host [size] != ',')
            break;
    }
    remote_hadoop_clear (self);
    return NULL;
}

void
remote_hadoop_clear (remote_hadoop_t *self)
{
    for (size_t at = 0; at < self->count; at++)
        free (self->names [at]);
    free (self->names);
    remote_text_clear (&self->avoided);
    *self = (remote_hadoop_t){0};
}

void
remote_hadoop_add_url (const remote_hadoop_t *self, const char *request, remote_text_t *url)
{
    remote_text_print (url, "%s%s%s%s", self->names [self->current], request,
                       self->avoided.size > 0 ? "&excludedatanodes=" : "",
                       remote_text (&self->avoided));
}

//  A name node knows its data nodes by their IPv4 addresses. A port would be that of the
//  protocol between them, and not the one in the URL.

void
remote_hadoop_avoid (remote_hadoop_t *self, const char *url)
{
    const struct addrinfo wanted = {.ai_family = AF_INET, .ai_socktype = SOCK_STREAM};
    struct addrinfo *found = NULL;
    char address [NI_MAXHOST];
    const char *host = strstr (url, "://") + 3;
    char *name = stint_copy_part (host, strcspn (host, ":/?#"));
    if (getaddrinfo (name, NULL, &wanted, &found) == 0
        && getnameinfo (found->ai_addr, found->ai_addrlen, address, sizeof address, NULL, 0,
                        NI_NUMERICHOST)
               == 0)
        remote_text_print (&self->avoided, "%s%s", self->avoided.size > 0 ? "," : "",
                           address);
    if (found)
        freeaddrinfo (found);
    free (name);
}

const remote_exception_t *
remote_hadoop_explain (const char *name, const char *message)
{
    static const char refused [] = "the server refuses access";
    static const char full [] = "there is no room";
    static const remote_exception_t below_file = {"ParentNotDirectory", DATA_MISSING,
                                                  "a directory of this path is a file",
                                                  "check the path"};
    static const remote_exception_t others [] = {
        {"AccessControl", DATA_MISSING, refused, NULL},
        {"Authorization", DATA_MISSING, refused, NULL},
        {"Authentication", DATA_MISSING, refused, NULL},
        {"Security", DATA_MISSING, refused, NULL},
        {"InvalidToken", DATA_MISSING, refused, NULL},
        {"Quota", DATA_LATER, full,
         "delete files, or raise the quota that \"hdfs dfs -count -q\" shows"},
        {"MaxDirectoryItems", DATA_LATER, full, "use another directory"},
        {"PathComponentTooLong", DATA_MISSING, "a name is too long", "use a shorter one"},
        {"InvalidPath", DATA_MISSING, "HDFS does not allow this path",
         "use names without \":\", and neither \".\" nor \"..\""}};
    //  A reader gets this as an AccessControlException
    if (strstr (name, below_file.name) || strstr (message, "(is not a directory)"))
        return &below_file;
    //  A standby cannot check a token, and may say so in a SecurityException
    if (strstr (message, "StandbyException"))
        return NULL;
    for (size_t at = 0; at < sizeof others / sizeof *others; at++) {
        if (strstr (name, others [at].name))
            return &others [at];
    }
    return NULL;
}

bool
remote_hadoop_check (const char *location, char *fault)
{
    if (strncmp (location, "hdfs://", 7) != 0)
        return true;
    const char *host = location + 7;
    const char *path = host + strcspn (host, "/");
    int size = (int) strcspn (host, ":/");
    bool named = size > 0 && *host != '[';
    return data_fault (
        fault, DATA_MISSING,
        "%.400s: stint needs the web server of the name node: write "
        "webhdfs://%.*s:9870%.400s, or with two name nodes webhdfs://ONE:9870,TWO:9870/...",
        location, named ? size : 8, named ? host : "NAMENODE", path);
}
