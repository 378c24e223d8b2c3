//  remote_s3_list: lists the objects of a bucket
//  SPDX-License-Identifier: MPL-2.0
//
//  Servers answer in pages of 1000 keys, in the order of their bytes. Each page is read
//  twice: the encoding of its keys may stand behind them.

#include "common/proto/stint_piece.h"
#include "worker/data/source/data_source.h"
#include "worker/data/source/remote_s3.h"
#include "worker/data/source/remote_xml.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FILES_MAX 1000000  //  Most files of a prefix

typedef struct {
    const char *location;  //  Location of the prefix
    size_t cut;            //  Size of "s3://BUCKET/" in it
    data_found_fn *found;  //  Receives the files
    void *argument;        //  Its first argument
    char *fault;           //  Receives error messages
    bool encoded;          //  Keys of the page are percent-encoded
    bool more;             //  Another page follows
    char next [2048];      //  Token for the next page
    remote_text_t name;    //  Key of the object that is being read
    uint64_t size;         //  Its size
    int64_t count;         //  Objects so far
    bool wrong;            //  The message of an error is written
} s_list_t;

//  Reads what a page says about itself.

static void
s_take_page (void *argument, const char *name, const char *text)
{
    s_list_t *self = argument;
    if (strcmp (name, "EncodingType") == 0)
        self->encoded = strcmp (text, "url") == 0;
    else if (strcmp (name, "IsTruncated") == 0)
        self->more = strcmp (text, "true") == 0;
    else if (strcmp (name, "NextContinuationToken") == 0)
        snprintf (self->next, sizeof self->next, "%s", text);
}

//  Returns true if a key behind the prefix has a name that begins with "." or "_".

static bool
s_is_hidden (const char *key)
{
    while (*key != '.' && *key != '_') {
        const char *slash = strchr (key, '/');
        if (!slash)
            return false;
        key = slash + 1;
    }
    return true;
}

//  Reports an object, unless it is hidden or stands for a directory.

static void
s_report (s_list_t *self)
{
    remote_text_t location = {0};
    if (self->encoded && self->name.data)
        remote_text_decode (self->name.data);
    const char *name = remote_text (&self->name);
    size_t size = strlen (name);
    size_t prefix = strlen (self->location) - self->cut;
    remote_text_print (&location, "%.*s%s", (int) self->cut, self->location,
                       remote_text (&self->name));
    const char *wrong = stint_piece_check_location (
        (stint_bytes_t){(uint8_t *) location.data, location.size});
    if (wrong) {
        data_fault (self->fault, DATA_MISSING, "%s: %s", location.data, wrong);
        self->wrong = true;
    }
    else if (size > prefix && name [size - 1] != '/' && !s_is_hidden (name + prefix))
        self->found (self->argument, location.data, self->size, "");
    remote_text_clear (&location);
}

static void
s_take_file (void *argument, const char *name, const char *text)
{
    s_list_t *self = argument;
    if (self->wrong)
        return;
    if (strcmp (name, "Key") == 0) {
        remote_text_reset (&self->name);
        remote_text_print (&self->name, "%s", text);
    }
    else if (strcmp (name, "Size") == 0)
        self->size = strtoull (text, NULL, 10);
    else if (strcmp (name, "Contents") == 0) {
        self->count++;
        s_report (self);
    }
}

//  Reads one page. Returns false after an error.

static bool
s_read_page (s_list_t *self, const remote_text_t *page)
{
    char last [sizeof self->next];
    memcpy (last, self->next, sizeof last);
    self->encoded = self->more = false;
    if (!remote_xml_read (remote_text (page), page->size, s_take_page, self)
        || !remote_xml_read (remote_text (page), page->size, s_take_file, self))
        return data_fault (self->fault, DATA_MISSING,
                           "%s: the answer is not from an S3 server: see AWS_ENDPOINT_URL",
                           self->location);
    if (self->wrong)
        return false;
    if (self->count > FILES_MAX)
        return data_fault (self->fault, DATA_MISSING,
                           "%s: there are more than %d files: name a longer prefix",
                           self->location, FILES_MAX);
    if (self->more && (!self->next [0] || strcmp (self->next, last) == 0))
        return data_fault (self->fault, DATA_LATER,
                           "%s: the server repeats a part of its list", self->location);
    return true;
}

//  Writes the URL of the next page. The signature needs the parameters in alphabetical
//  order.

static void
s_write_url (const s_list_t *self, const remote_s3_t *server, remote_text_t *url)
{
    remote_text_reset (url);
    remote_text_print (url, "%s?", remote_text (&server->bucket));
    if (self->next [0]) {
        remote_text_print (url, "continuation-token=");
        remote_text_encode (url, self->next, "");
        remote_text_print (url, "&");
    }
    remote_text_print (url, "encoding-type=url&list-type=2&prefix=");
    remote_text_encode (url, server->object, "");
}

static bool
s_list_prefix (const remote_s3_t *server, s_list_t *self)
{
    remote_call_t call;
    remote_text_t url = {0};
    remote_text_t page = {0};
    remote_s3_prepare (server, &call, self->location);
    bool done;
    do {
        s_write_url (self, server, &url);
        remote_request_t request = {.method = "GET", .url = url.data, .key = &server->key};
        done = remote_call_text (&call, &request, &page, self->fault)
               && s_read_page (self, &page);
    } while (done && self->more);
    if (done && self->count == 0)
        done = data_fault (self->fault, DATA_MISSING, "%s: there are no files",
                           self->location);
    remote_text_clear (&self->name);
    remote_text_clear (&url);
    remote_text_clear (&page);
    remote_call_clear (&call);
    return done;
}

//  Reports a single object.

static bool
s_list_object (const char *location, data_found_fn *found, void *argument, char *fault)
{
    uint64_t size = 0;
    void *file = remote_s3.open (location, &size, fault);
    if (!file)
        return false;
    remote_s3.close (file);
    found (argument, location, size, "");
    return true;
}

bool
remote_s3_list (const char *location, data_found_fn *found, void *argument, char *fault)
{
    remote_s3_t server;
    if (location [strlen (location) - 1] != '/')
        return s_list_object (location, found, argument, fault);
    if (!remote_s3_init (&server, location, fault))
        return false;
    s_list_t self = {.location = location,
                     .cut = (size_t) (server.object - location),
                     .found = found,
                     .argument = argument,
                     .fault = fault};
    bool done = s_list_prefix (&server, &self);
    remote_s3_clear (&server);
    return done;
}
