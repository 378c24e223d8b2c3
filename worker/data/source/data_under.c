//  data_under: limits which files the tasks of a worker can name
//  SPDX-License-Identifier: MPL-2.0

#include "worker/data/source/data_under.h"
#include "common/containers/stint_memory.h"
#include "common/text/stint_text.h"
#include "worker/data/source/data_source.h"
#include "worker/data/source/remote_hadoop.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#define FILE_SCHEME "file://"
#define OUTSIDE "not under a --data ROOT of this worker"

static data_under_t s_limits;  //  The roots of this process

//  ---------------------------------------------------------------------------------
//  URLs

//  The parts of a URL. All texts are borrowed, and have no final null.

typedef struct {
    const char *scheme;  //  "https"
    size_t scheme_size;
    const char *hosts;  //  "example.org", "[::1]:80", or for HDFS "one:9870,two"
    const char *path;   //  Path: "" or "/data/a", with the query of a web server
    bool web;           //  This is an address of a web server
} s_url_t;

typedef struct {
    const char *name;  //  "example.org" or "[::1]"
    size_t size;       //  Size of the name
    long port;         //  Port, also if it is the usual one of the scheme; 0: unknown
} s_host_t;

static long
s_usual_port (const char *scheme, size_t size)
{
    static const struct {
        const char *scheme;
        const char *port;
    } usual [] = {{"http", "80"},
                  {"https", "443"},
                  {"webhdfs", REMOTE_HADOOP_PORT},
                  {"swebhdfs", REMOTE_HADOOP_TLS_PORT}};
    for (size_t at = 0; at < sizeof usual / sizeof *usual; at++) {
        if (strlen (usual [at].scheme) == size
            && strncasecmp (scheme, usual [at].scheme, size) == 0)
            return strtol (usual [at].port, NULL, 10);
    }
    return 0;
}

//  Reads the host of a URL that begins at `name`. Returns null if it is invalid, and
//  otherwise the position of the next host; after the last one, this is beyond `url->path`.

static const char *
s_read_host (const s_url_t *url, const char *name, s_host_t *host)
{
    bool several = memmem (url->scheme, url->scheme_size, "webhdfs", 7);
    size_t size = strcspn (name, several ? ",/?" : "/?");
    const char *end = name + size;
    const char *inside = *name == '[' ? memchr (name, ']', size) : name;
    const char *colon = inside ? memchr (inside, ':', (size_t) (end - inside)) : NULL;
    *host = (s_host_t){name, colon ? (size_t) (colon - name) : size,
                       s_usual_port (url->scheme, url->scheme_size)};
    if (colon) {
        size_t digits = strspn (colon + 1, "0123456789");
        if (digits == 0 || digits > 5 || colon + 1 + digits != end)
            return NULL;
        host->port = strtol (colon + 1, NULL, 10);
    }
    return inside && host->size > 0 ? end + 1 : NULL;
}

//  Splits a URL. Returns false if it has a user name, or anything that two programs might
//  read in two ways. Only web servers get the path as it is written; in other paths, every
//  character is a part of a name.

static bool
s_read_url (const char *text, s_url_t *url)
{
    const char *mark = strstr (text, "://");
    if (!mark || mark == text)
        return false;
    url->scheme = text;
    url->scheme_size = (size_t) (mark - text);
    url->hosts = mark + 3;
    size_t size = strcspn (url->hosts, "/?");
    url->path = url->hosts + size;
    url->web = strncasecmp (text, "http", 4) == 0;
    const char *odd = strpbrk (text, "\\# \t\r\n");
    if (memchr (url->hosts, '@', size) || (odd && (url->web || odd < url->path)))
        return false;
    s_host_t host;
    const char *next = url->hosts;
    while (next && next <= url->path)
        next = s_read_host (url, next, &host);
    return next != NULL;
}

//  Replaces %2e by "." and so on. Returns true if anything was replaced.

static bool
s_decode (char *text)
{
    char *out = text;
    bool any = false;
    for (const char *at = text; *at; at++) {
        int high = *at == '%' ? stint_hex_digit (at [1]) : -1;
        int low = high >= 0 ? stint_hex_digit (at [2]) : -1;
        bool coded = low >= 0 && high + low > 0;
        *out++ = (char) (coded ? high << 4 | low : *at);
        at += coded ? 2 : 0;
        any |= coded;
    }
    *out = 0;
    return any;
}

//  Returns true if a path has the name "." or "..", however often it is encoded. Some
//  servers ignore what follows a semicolon in a name.

static bool
s_has_dots (const char *path, bool web)
{
    char *copy = stint_copy_part (path, strcspn (path, web ? "?" : ""));
    while (s_decode (copy))
        continue;
    bool found = false;
    for (const char *name = copy; name && !found;) {
        size_t size = strcspn (name, web ? "/\\;" : "/\\");
        found = (size == 1 || size == 2) && strncmp (name, "..", size) == 0;
        name = name [size] ? name + size + 1 : NULL;
    }
    free (copy);
    return found;
}

//  Returns true if a path begins with the names of a root.

static bool
s_begins (const char *path, const char *root, bool web)
{
    size_t size = strlen (root);
    while (size > 0 && root [size - 1] == '/')
        size--;
    return strncmp (path, root, size) == 0
           && (path [size] == 0 || path [size] == '/' || (web && path [size] == '?'));
}

static bool
s_has_host (const s_url_t *url, const s_host_t *wanted)
{
    s_host_t host;
    for (const char *next = url->hosts; next && next <= url->path;) {
        next = s_read_host (url, next, &host);
        if (host.size == wanted->size && host.port == wanted->port
            && strncasecmp (host.name, wanted->name, host.size) == 0)
            return true;
    }
    return false;
}

//  Returns true if a root has each host of a URL.

static bool
s_has_hosts (const s_url_t *root, const s_url_t *url)
{
    s_host_t host;
    for (const char *next = url->hosts; next && next <= url->path;) {
        next = s_read_host (url, next, &host);
        if (!s_has_host (root, &host))
            return false;
    }
    return true;
}

static bool
s_has_root (const s_url_t *url, const char *root)
{
    s_url_t other;
    return s_read_url (root, &other) && url->scheme_size == other.scheme_size
           && strncasecmp (url->scheme, other.scheme, url->scheme_size) == 0
           && s_has_hosts (&other, url) && s_begins (url->path, other.path, url->web);
}

static bool
s_is_url_under (const data_under_t *self, const s_url_t *url)
{
    for (size_t at = 0; at < self->count; at++) {
        if (s_has_root (url, self->roots [at]))
            return true;
    }
    return false;
}

bool
data_under_redirects (const char *url)
{
    s_url_t parts;
    return s_limits.count == 0
           || (s_read_url (url, &parts) && !s_has_dots (parts.path, true)
               && s_is_url_under (&s_limits, &parts));
}

//  ---------------------------------------------------------------------------------
//  Paths

//  Returns true if the real path of a file is the real path of a root, or below it.

static bool
s_is_path_under (const char *path, const char *root)
{
    char *real = root [0] == '/' ? realpath (root, NULL) : NULL;
    bool under = real && s_begins (path, real, false);
    free (real);
    return under;
}

static data_exit_t
s_refuse (const char *location, const char *why, char *fault)
{
    char shown [DATA_SHOWN_SIZE];
    data_fault (fault, DATA_MISSING, "%s: %s", data_shown (location, shown), why);
    return DATA_MISSING;
}

//  Handles a file that cannot be opened. Says why only if the file would be under a root:
//  nobody shall find out by a task which other files exist.

static data_exit_t
s_fail_file (const data_under_t *self, int error, const char *location, const char *path,
             char *fault)
{
    size_t at = 0;
    while (at < self->count && !s_begins (path, self->roots [at], false))
        at++;
    if (at == self->count || s_has_dots (path, false))
        return s_refuse (location, OUTSIDE, fault);
    data_fault_errno (fault, location, error);
    return data_fault_exit (fault);
}

//  Opens a file without reading it, which has no effect on devices, and asks the kernel for
//  its real path.

static data_exit_t
s_check_file (const data_under_t *self, const char *location, int *opened, char *fault)
{
    char path [40];
    char real [PATH_MAX];
    struct stat about;
    size_t scheme = strncmp (location, FILE_SCHEME, 7) == 0 ? 7 : 0;
    if (location [scheme] != '/')
        return s_refuse (location, "the path is not absolute", fault);
    int file = open (location + scheme, O_PATH | O_CLOEXEC);
    *opened = file;
    if (file < 0 || fstat (file, &about) != 0)
        return s_fail_file (self, errno, location, location + scheme, fault);
    snprintf (path, sizeof path, "/proc/self/fd/%d", file);
    ssize_t size = readlink (path, real, sizeof real - 1);
    if (size <= 0)
        return s_refuse (location, OUTSIDE, fault);
    real [size] = 0;
    for (size_t at = 0; at < self->count; at++) {
        if (!s_is_path_under (real, self->roots [at]))
            continue;
        return S_ISREG (about.st_mode) || S_ISDIR (about.st_mode)
                   ? DATA_OK
                   : s_refuse (location, "neither a file nor a directory", fault);
    }
    return s_refuse (location, OUTSIDE, fault);
}

data_exit_t
data_under_check (const data_under_t *self, const char *location, int *file, char *fault)
{
    s_url_t url;
    *file = -1;
    if (self->count == 0)
        return DATA_OK;
    if (location [0] == '/' || strncasecmp (location, FILE_SCHEME, 7) == 0) {
        data_exit_t code = s_check_file (self, location, file, fault);
        if (code != DATA_OK && *file >= 0)
            close (*file);
        return code;
    }
    if (!remote_hadoop_check (location, fault))
        return DATA_MISSING;
    if (!s_read_url (location, &url) || s_has_dots (url.path, url.web))
        return s_refuse (location,
                         "not a plain address; user names and passwords belong to the "
                         "environment of the worker",
                         fault);
    return s_is_url_under (self, &url) ? DATA_OK : s_refuse (location, OUTSIDE, fault);
}

const char *
data_under_read (data_under_t *self, char **roots, int count, char **words, int *taken)
{
    *self = (data_under_t){roots, 0};
    *taken = 0;
    while (*taken < count && strcmp (words [*taken], "--under") == 0) {
        if (*taken + 1 == count || !*words [*taken + 1])
            return "--under needs a path or the beginning of a URL";
        if (self->count == DATA_UNDER_MAX)
            return "there are more than 64 --under";
        roots [self->count++] = words [*taken + 1];
        *taken += 2;
    }
    s_limits = *self;
    return NULL;
}
