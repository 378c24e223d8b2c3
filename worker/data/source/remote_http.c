//  remote_http: reads files at web servers
//  SPDX-License-Identifier: MPL-2.0

#include "worker/data/source/remote_file.h"

#include <string.h>

static const char s_hint [] =
    "put the name and the password for this host into ~/.netrc of "
    "the worker";

//  Returns null, or why the URL is refused.

static const char *
s_check (const char *url)
{
    const char *host = strstr (url, "://") + 3;
    size_t size = strcspn (host, "/?#");
    if (size == 0)
        return "the URL names no host";
    if (memchr (host, '@', size))
        return "a password does not belong in a URL: put it into ~/.netrc of the worker";
    return NULL;
}

static void *
s_open (const char *location, uint64_t *size, char *fault)
{
    char shown [DATA_SHOWN_SIZE];
    const char *wrong = s_check (location);
    data_shown (location, shown);
    if (wrong) {
        data_fault (fault, DATA_MISSING, "%s: %s", shown, wrong);
        return NULL;
    }
    remote_text_t url = {0};
    remote_text_encode (&url, location, "!#$%&'()*+,/:;=?@[]");
    remote_file_options_t options = {
        .location = shown, .hint = s_hint, .url = url.data, .netrc = true, .size = -1};
    remote_file_t *file = remote_file_new (&options, fault);
    remote_text_clear (&url);
    if (file)
        *size = remote_file_size (file);
    return file;
}

static bool
s_list (const char *location, data_found_fn *found, void *argument, char *fault)
{
    uint64_t size = 0;
    char shown [DATA_SHOWN_SIZE];
    data_shown (location, shown);
    if (shown [strlen (shown) - 1] == '/')
        return data_fault (fault, DATA_MISSING,
                           "%s: web servers do not list their files: name each file",
                           shown);
    void *file = s_open (location, &size, fault);
    if (!file)
        return false;
    remote_file_close (file);
    found (argument, location, size, "");
    return true;
}

static bool
s_store (const char *location, const char *path, char *fault)
{
    char shown [DATA_SHOWN_SIZE];
    (void) path;
    data_shown (location, shown);
    return data_fault (
        fault, DATA_MISSING,
        "%s: files cannot be stored at a web server: use s3://, webhdfs:// or "
        "a folder that all workers see",
        shown);
}

const data_source_kind_t remote_http = {s_open,
                                        remote_file_begin,
                                        remote_file_read,
                                        remote_file_close,
                                        remote_file_version,
                                        s_list,
                                        s_store,
                                        NULL};
