//  remote_curl: loads libcurl when it is first needed
//  SPDX-License-Identifier: MPL-2.0

#include "worker/data/source/remote_curl.h"
#include "worker/data/source/data_library.h"

#include <assert.h>
#include <stdlib.h>
#include <unistd.h>

char *
remote_curl_open (remote_curl_t *self, const char *purpose)
{
    static const char *const names [] = {"curl_global_init",
                                         "curl_easy_init",
                                         "curl_easy_cleanup",
                                         "curl_easy_setopt",
                                         "curl_easy_getinfo",
                                         "curl_easy_pause",
                                         "curl_easy_strerror",
                                         "curl_multi_init",
                                         "curl_multi_cleanup",
                                         "curl_multi_add_handle",
                                         "curl_multi_remove_handle",
                                         "curl_multi_perform",
                                         "curl_multi_poll",
                                         "curl_multi_info_read",
                                         "curl_slist_append",
                                         "curl_slist_free_all",
                                         "curl_multi_setopt",
                                         "curl_multi_socket_action",
                                         "curl_url",
                                         "curl_url_set",
                                         "curl_url_cleanup",
                                         "curl_url_strerror"};
    static_assert (sizeof names / sizeof *names == sizeof *self / sizeof (void *),
                   "a name for each function");
    char *fault = data_library_open ("libcurl.so.4", "libcurl4", purpose, names,
                                     sizeof names / sizeof *names, self);
    if (!fault)
        self->global_init (CURL_GLOBAL_DEFAULT);
    return fault;
}

//  The libcurl of make dist knows only Debian's file, but also runs on Red Hat and SUSE.

const char *
remote_curl_authorities (void)
{
    static const char *const others [] = {
        "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", "/etc/ssl/ca-bundle.pem"};
    const char *chosen = getenv ("CURL_CA_BUNDLE");
    if (chosen && *chosen)
        return chosen;
    if (access ("/etc/ssl/certs/ca-certificates.crt", R_OK) == 0)
        return NULL;
    for (size_t at = 0; at < sizeof others / sizeof *others; at++)
        if (access (others [at], R_OK) == 0)
            return others [at];
    return NULL;
}
