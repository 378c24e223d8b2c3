//  remote_curl: loads libcurl when it is first needed
//  SPDX-License-Identifier: MPL-2.0
//
//  libcurl comes with about fifty other libraries. To load them takes longer than to read
//  many a piece of a local file, and stint-data is started for each task.

#ifndef WORKER_REMOTE_CURL_H
#define WORKER_REMOTE_CURL_H

//  The macros that check arguments work only with libcurl's own names.
#define CURL_DISABLE_TYPECHECK
#include <curl/curl.h>

//  The functions of libcurl, without the prefix "curl_".

typedef struct {
    CURLcode (*global_init) (long flags);
    CURL *(*easy_init) (void);
    void (*easy_cleanup) (CURL *easy);
    CURLcode (*easy_setopt) (CURL *easy, CURLoption option, ...);
    CURLcode (*easy_getinfo) (CURL *easy, CURLINFO name, ...);
    CURLcode (*easy_pause) (CURL *easy, int actions);
    const char *(*easy_strerror) (CURLcode code);
    CURLM *(*multi_init) (void);
    CURLMcode (*multi_cleanup) (CURLM *multi);
    CURLMcode (*multi_add_handle) (CURLM *multi, CURL *easy);
    CURLMcode (*multi_remove_handle) (CURLM *multi, CURL *easy);
    CURLMcode (*multi_perform) (CURLM *multi, int *running);
    CURLMcode (*multi_poll) (CURLM *multi, struct curl_waitfd *files, unsigned int count,
                             int timeout_ms, int *events);
    CURLMsg *(*multi_info_read) (CURLM *multi, int *left);
    struct curl_slist *(*slist_append) (struct curl_slist *list, const char *text);
    void (*slist_free_all) (struct curl_slist *list);
    CURLMcode (*multi_setopt) (CURLM *multi, CURLMoption option, ...);
    CURLMcode (*multi_socket_action) (CURLM *multi, curl_socket_t file, int events,
                                      int *running);
    CURLU *(*url) (void);
    CURLUcode (*url_set) (CURLU *url, CURLUPart part, const char *text, unsigned int flags);
    void (*url_cleanup) (CURLU *url);
    const char *(*url_strerror) (CURLUcode code);
} remote_curl_t;

//  Loads the library. Returns null, or the error message of data_library_open.
char *remote_curl_open (remote_curl_t *self, const char *purpose);

//  Returns the file with the certificates of the trusted authorities: $CURL_CA_BUNDLE, or
//  that of a distribution that lacks Debian's. Returns null for the default of libcurl.
const char *remote_curl_authorities (void);

#endif
