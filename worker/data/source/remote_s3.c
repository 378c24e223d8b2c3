//  remote_s3: reads, lists, stores and deletes objects by the protocol of Amazon S3
//  SPDX-License-Identifier: MPL-2.0
//
//  A location is s3://BUCKET/KEY; the key is written as it is, without percent-encoding.
//  The bucket is a part of the path of each URL, which all servers support.

#include "common/os/stint_write.h"
#include "common/proto/stint_piece.h"
#include "worker/data/source/data_source.h"
#include "worker/data/source/remote_call.h"
#include "worker/data/source/remote_file.h"
#include "worker/data/source/remote_key.h"
#include "worker/data/source/remote_xml.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

typedef struct {
    remote_key_t key;      //  Credentials, region and server
    remote_text_t bucket;  //  URL of the bucket, without a "/" at its end
    const char *object;    //  Key of the object or prefix; a part of the location
    const char *hint;      //  Advice if the server refuses the credentials
} s_server_t;

static const char s_letters [] =
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_";

//  Splits a location and reads the credentials. Returns false after an error. The location
//  must exist as long as the object.

static bool
s_server_init (s_server_t *self, const char *location, char *fault)
{
    const char *bucket = location + strlen ("s3://");
    size_t size = strspn (bucket, s_letters);
    *self = (s_server_t){0};
    if (size == 0 || bucket [size] != '/') {
        data_fault (fault, DATA_MISSING, "%s: the form is s3://BUCKET/KEY", location);
        return false;
    }
    const char *wrong = remote_key_read (&self->key);
    if (wrong) {
        data_fault (fault, DATA_MISSING, "%s: %s", location, wrong);
        return false;
    }
    remote_text_print (&self->bucket, "%s/%.*s", self->key.endpoint, (int) size, bucket);
    self->object = bucket + size + 1;
    self->hint =
        self->key.name [0]
            ? "check AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN, "
              "or AWS_PROFILE and ~/.aws/credentials, where the worker runs"
        : self->key.elsewhere
            ? "the profile has a role or a login instead of a key, and only Amazon's tools "
              "can use it: start the worker after "
              "eval \"$(aws configure export-credentials --format env)\""
            : "the worker has no credentials: set AWS_ACCESS_KEY_ID and "
              "AWS_SECRET_ACCESS_KEY, or AWS_PROFILE, where it runs";
    return true;
}

static void
s_server_clear (s_server_t *self)
{
    remote_text_clear (&self->bucket);
    explicit_bzero (&self->key, sizeof self->key);
}

//  Prepares calls that hide the credentials in messages.

static void
s_prepare_call (const s_server_t *self, remote_call_t *call, const char *location)
{
    remote_call_init (call, location, self->hint);
    call->secrets [0] = self->key.secret;
    call->secrets [1] = self->key.token;
}

//  Adds the URL of the object to a text.

static void
s_add_url (const s_server_t *self, remote_text_t *url)
{
    remote_text_print (url, "%s/", remote_text (&self->bucket));
    remote_text_encode (url, self->object, "/");
}

//  ---------------------------------------------------------------------------------
//  Reading

static void *
s_open (const char *location, uint64_t *size, char *fault)
{
    s_server_t self;
    remote_text_t url = {0};
    if (!s_server_init (&self, location, fault))
        return NULL;
    if (!self.object [0]) {
        data_fault (fault, DATA_MISSING, "%s: the key is missing", location);
        s_server_clear (&self);
        return NULL;
    }
    s_add_url (&self, &url);
    remote_file_options_t options = {.location = location,
                                     .hint = self.hint,
                                     .url = url.data,
                                     .key = &self.key,
                                     .size = -1};
    remote_file_t *file = remote_file_new (&options, fault);
    if (file)
        *size = remote_file_size (file);
    remote_text_clear (&url);
    s_server_clear (&self);
    return file;
}

//  ---------------------------------------------------------------------------------
//  Listing
//
//  Servers answer in pages of 1000 keys, in the order of their bytes. Each page is read
//  twice: the encoding of its keys may stand behind them.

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
s_report_object (s_list_t *self)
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
        s_report_object (self);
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
s_write_page_url (const s_list_t *self, const s_server_t *server, remote_text_t *url)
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
s_list_prefix (const s_server_t *server, s_list_t *self)
{
    remote_call_t call;
    remote_text_t url = {0};
    remote_text_t page = {0};
    s_prepare_call (server, &call, self->location);
    bool done;
    do {
        s_write_page_url (self, server, &url);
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
    void *file = s_open (location, &size, fault);
    if (!file)
        return false;
    remote_file_close (file);
    found (argument, location, size, "");
    return true;
}

static bool
s_list (const char *location, data_found_fn *found, void *argument, char *fault)
{
    s_server_t server;
    if (location [strlen (location) - 1] != '/')
        return s_list_object (location, found, argument, fault);
    if (!s_server_init (&server, location, fault))
        return false;
    s_list_t self = {.location = location,
                     .cut = (size_t) (server.object - location),
                     .found = found,
                     .argument = argument,
                     .fault = fault};
    bool done = s_list_prefix (&server, &self);
    s_server_clear (&server);
    return done;
}

//  ---------------------------------------------------------------------------------
//  Storing
//
//  A small file is sent in one request. A larger one is uploaded in parts, and appears when
//  the server has put them together, so a part that has failed can be sent again.
//
//  If an upload fails, it is aborted: servers keep, and charge for, the parts of incomplete
//  uploads. A process that was killed cannot do this, so later uploads for the same key
//  abort those that began more than a day ago. Younger ones may belong to a live process.

//  The same type for small and large files: servers keep it, and tell it to browsers.
#define FILE_TYPE "Content-Type: application/octet-stream"

#define ABANDONED_S 86400                //  Age of an upload that nobody continues
#define PART_SIZE ((uint64_t) 32 << 20)  //  Least size of a part
#define PARTS_MAX 10000                  //  Most parts that servers accept

typedef struct {
    s_server_t server;    //  Server and credentials
    remote_call_t call;   //  Connection to it
    remote_text_t url;    //  URL of the object
    int file;             //  The file
    uint64_t size;        //  Its size
    remote_text_t id;     //  Query that names the upload; empty without one
    remote_text_t parts;  //  List of the uploaded parts, in XML
    char *fault;          //  Receives error messages
} s_store_t;

//  Adds the query that names an upload.

static void
s_add_upload_id (remote_text_t *query, const char *id)
{
    remote_text_print (query, "uploadId=");
    remote_text_encode (query, id, "");
}

//  Sends a request about the object. Reads the answer into `text`, or drops it if that is
//  null.

static bool
s_send (s_store_t *self, remote_request_t request, const char *query, remote_text_t *text)
{
    remote_text_t url = {0};
    remote_text_t dropped = {0};
    remote_text_print (&url, "%s%s%s", self->url.data, *query ? "?" : "", query);
    request.url = url.data;
    request.key = &self->server.key;
    request.headers [0] = request.text ? "Content-Type: application/xml" : FILE_TYPE;
    request.slow = request.text;  //  The server may copy all parts before it answers
    bool done =
        remote_call_text (&self->call, &request, text ? text : &dropped, self->fault);
    remote_text_clear (&url);
    remote_text_clear (&dropped);
    return done;
}

static bool
s_send_file (s_store_t *self, const char *query, uint64_t from, uint64_t size)
{
    return s_send (
        self,
        (remote_request_t){.method = "PUT", .file = self->file, .from = from, .size = size},
        query, NULL);
}

//  ---------------------------------------------------------------------------------
//  Incomplete uploads

//  Deletes the parts of an upload. A failure does no harm: the next upload tries again.

static void
s_abort_upload (s_store_t *self, const char *id)
{
    char ignored [DATA_FAULT_SIZE];
    char *fault = self->fault;
    self->fault = ignored;
    s_send (self, (remote_request_t){.method = "DELETE"}, id, NULL);
    self->fault = fault;
}

typedef struct {
    const char *object;  //  Key whose uploads are wanted
    char key [2048];     //  Key of the upload that is being read
    char id [1024];      //  Its identifier
    char begun [64];     //  When it began, as in 2026-12-21T09:00:00.000Z
    char limit [64];     //  Only uploads that began before this time are wanted
    remote_text_t ids;   //  Queries that name the wanted uploads, each with its final null
} s_uploads_t;

static void
s_take_upload (void *argument, const char *name, const char *text)
{
    s_uploads_t *self = argument;
    if (strcmp (name, "Key") == 0)
        snprintf (self->key, sizeof self->key, "%s", text);
    else if (strcmp (name, "UploadId") == 0)
        snprintf (self->id, sizeof self->id, "%s", text);
    else if (strcmp (name, "Initiated") == 0)
        snprintf (self->begun, sizeof self->begun, "%s", text);
    else if (strcmp (name, "Upload") == 0) {
        if (strcmp (self->key, self->object) == 0 && *self->begun
            && strcmp (self->begun, self->limit) < 0) {
            s_add_upload_id (&self->ids, self->id);
            remote_text_add (&self->ids, "", 1);
        }
        *self->begun = '\0';
    }
}

//  Writes the time before which an upload must have begun to be abandoned.

static void
s_set_limit (s_uploads_t *self)
{
    struct timespec now;
    struct tm day;
    clock_gettime (CLOCK_REALTIME, &now);
    now.tv_sec -= ABANDONED_S;
    gmtime_r (&now.tv_sec, &day);
    strftime (self->limit, sizeof self->limit, "%Y-%m-%dT%H:%M:%S", &day);
}

//  Aborts abandoned uploads for the same key. Servers that cannot list them are left alone.

static void
s_abort_abandoned (s_store_t *self)
{
    char ignored [DATA_FAULT_SIZE];
    remote_text_t url = {0};
    remote_text_t text = {0};
    s_uploads_t uploads = {.object = self->server.object};
    s_set_limit (&uploads);
    remote_text_print (&url, "%s?prefix=", remote_text (&self->server.bucket));
    remote_text_encode (&url, self->server.object, "");
    remote_text_print (&url, "&uploads=");
    remote_request_t request = {.method = "GET", .url = url.data, .key = &self->server.key};
    if (remote_call_text (&self->call, &request, &text, ignored))
        remote_xml_read (remote_text (&text), text.size, s_take_upload, &uploads);
    for (size_t at = 0; at < uploads.ids.size; at += strlen (uploads.ids.data + at) + 1)
        s_abort_upload (self, uploads.ids.data + at);
    remote_text_clear (&uploads.ids);
    remote_text_clear (&url);
    remote_text_clear (&text);
}

//  ---------------------------------------------------------------------------------
//  Upload in parts

static void
s_take_upload_id (void *argument, const char *name, const char *text)
{
    s_store_t *self = argument;
    if (strcmp (name, "UploadId") == 0 && *text)
        s_add_upload_id (&self->id, text);
}

static bool
s_start_upload (s_store_t *self)
{
    remote_text_t text = {0};
    bool done = s_send (self, (remote_request_t){.method = "POST"}, "uploads=", &text);
    if (done) {
        remote_xml_read (remote_text (&text), text.size, s_take_upload_id, self);
        if (self->id.size == 0)
            done =
                data_fault (self->fault, DATA_MISSING,
                            "%s: the answer is not from an S3 server: see AWS_ENDPOINT_URL",
                            self->call.location);
    }
    remote_text_clear (&text);
    return done;
}

static bool
s_send_part (s_store_t *self, int number, uint64_t from, uint64_t size)
{
    remote_text_t query = {0};
    remote_text_print (&query, "partNumber=%d&%s", number, self->id.data);
    bool done = s_send_file (self, query.data, from, size);
    const char *version = remote_link_answer (self->call.link)->version;
    if (done && strpbrk (version, "<&"))
        done = data_fault (self->fault, DATA_LATER, "%s: the server sends an invalid ETag",
                           self->call.location);
    remote_text_print (&self->parts,
                       "<Part><PartNumber>%d</PartNumber><ETag>%s</ETag></Part>", number,
                       version);
    remote_text_clear (&query);
    return done;
}

//  Asks the server to put the parts together. It may report an error after the status 200.

static bool
s_complete_upload (s_store_t *self)
{
    remote_text_t body = {0};
    remote_text_t text = {0};
    remote_reason_t reason = {0};
    remote_text_print (&body, "<CompleteMultipartUpload>%s</CompleteMultipartUpload>",
                       remote_text (&self->parts));
    bool done = s_send (self, (remote_request_t){.method = "POST", .text = body.data},
                        self->id.data, &text);
    //  An earlier attempt may have succeeded although its answer was lost. Only a new
    //  upload can tell.
    if (!done && remote_call_status (&self->call) == 404)
        data_fault (self->fault, DATA_LATER, "%s: the upload has ended at the server",
                    self->call.location);
    if (done)
        remote_reason_read (&reason, remote_text (&text), text.size);
    if (reason.code [0])
        done = data_fault (self->fault, DATA_LATER,
                           "%s: the server cannot complete the upload (%s: %s)",
                           self->call.location, reason.code, reason.text);
    remote_text_clear (&body);
    remote_text_clear (&text);
    return done;
}

static bool
s_upload (s_store_t *self)
{
    uint64_t part = PART_SIZE;
    while (self->size / part >= PARTS_MAX)
        part *= 2;
    s_abort_abandoned (self);
    if (!s_start_upload (self))
        return false;
    int number = 1;
    bool done = true;
    for (uint64_t at = 0; done && at < self->size; at += part)
        done = s_send_part (self, number++, at,
                            self->size - at < part ? self->size - at : part);
    done = done && s_complete_upload (self);
    if (!done)
        s_abort_upload (self, self->id.data);
    return done;
}

//  Opens the file. Returns false after an error.

static bool
s_open_local (s_store_t *self, const char *path)
{
    struct stat about;
    self->file = open (path, O_RDONLY | O_CLOEXEC);
    if (self->file < 0 || fstat (self->file, &about) != 0)
        return data_fault (self->fault, DATA_MISSING, "%s: %s", path, strerror (errno));
    self->size = (uint64_t) about.st_size;
    return true;
}

static bool
s_store (const char *location, const char *path, char *fault)
{
    s_store_t self = {.fault = fault, .file = -1};
    if (!s_server_init (&self.server, location, fault))
        return false;
    s_prepare_call (&self.server, &self.call, location);
    s_add_url (&self.server, &self.url);
    bool done =
        location [strlen (location) - 1] != '/'
        || data_fault (fault, DATA_MISSING, "%s: this is not a file name", location);
    done = done && s_open_local (&self, path);
    if (done)
        done = self.size <= PART_SIZE ? s_send_file (&self, "", 0, self.size)
                                      : s_upload (&self);
    stint_close (&self.file);
    remote_text_clear (&self.url);
    remote_text_clear (&self.id);
    remote_text_clear (&self.parts);
    remote_call_clear (&self.call);
    s_server_clear (&self.server);
    return done;
}

//  ---------------------------------------------------------------------------------
//  Deleting

typedef struct {
    char *fault;  //  Receives error messages
    bool failed;  //  An object could not be deleted
} s_delete_t;

//  Deletes an object that the listing has found.

static void
s_delete_object (void *argument, const char *location, uint64_t size, const char *hosts)
{
    s_delete_t *self = argument;
    s_server_t server;
    remote_call_t call;
    remote_text_t url = {0};
    remote_text_t answer = {0};
    (void) size;
    (void) hosts;
    if (!s_server_init (&server, location, self->fault))
        return;
    s_prepare_call (&server, &call, location);
    s_add_url (&server, &url);
    const remote_request_t request = {
        .method = "DELETE", .url = url.data, .key = &server.key};
    self->failed |= !remote_call_text (&call, &request, &answer, self->fault);
    remote_text_clear (&answer);
    remote_text_clear (&url);
    remote_call_clear (&call);
    s_server_clear (&server);
}

bool
remote_s3_delete_folder (const char *folder, char *fault)
{
    char prefix [PATH_MAX];
    s_delete_t self = {.fault = fault};
    snprintf (prefix, sizeof prefix, "%s/", folder);
    return s_list (prefix, s_delete_object, &self, fault) && !self.failed;
}

const data_source_kind_t remote_s3 = {s_open,
                                      remote_file_begin,
                                      remote_file_read,
                                      remote_file_close,
                                      remote_file_version,
                                      s_list,
                                      s_store,
                                      NULL};
