//  remote_s3_store: stores files at S3 servers
//  SPDX-License-Identifier: MPL-2.0
//
//  A small file is sent in one request. A larger one is uploaded in parts, and appears when
//  the server has put them together, so a part that has failed can be sent again.
//
//  If an upload fails, it is aborted: servers keep, and charge for, the parts of incomplete
//  uploads. A process that was killed cannot do this, so later uploads for the same key
//  abort those that began more than a day ago. Younger ones may belong to a live process.

#include "common/os/stint_write.h"
#include "worker/data/source/remote_s3.h"
#include "worker/data/source/remote_xml.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

//  The same type for small and large files: servers keep it, and tell it to browsers.
#define FILE_TYPE "Content-Type: application/octet-stream"

#define ABANDONED_S 86400                //  Age of an upload that nobody continues
#define PART_SIZE ((uint64_t) 32 << 20)  //  Least size of a part
#define PARTS_MAX 10000                  //  Most parts that servers accept

typedef struct {
    remote_s3_t server;   //  Server and credentials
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
s_add_id (remote_text_t *query, const char *id)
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
s_abort (s_store_t *self, const char *id)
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
            s_add_id (&self->ids, self->id);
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
        s_abort (self, uploads.ids.data + at);
    remote_text_clear (&uploads.ids);
    remote_text_clear (&url);
    remote_text_clear (&text);
}

//  ---------------------------------------------------------------------------------
//  Upload in parts

static void
s_take_id (void *argument, const char *name, const char *text)
{
    s_store_t *self = argument;
    if (strcmp (name, "UploadId") == 0 && *text)
        s_add_id (&self->id, text);
}

static bool
s_start (s_store_t *self)
{
    remote_text_t text = {0};
    bool done = s_send (self, (remote_request_t){.method = "POST"}, "uploads=", &text);
    if (done) {
        remote_xml_read (remote_text (&text), text.size, s_take_id, self);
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
s_finish (s_store_t *self)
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
    if (!s_start (self))
        return false;
    int number = 1;
    bool done = true;
    for (uint64_t at = 0; done && at < self->size; at += part)
        done = s_send_part (self, number++, at,
                            self->size - at < part ? self->size - at : part);
    done = done && s_finish (self);
    if (!done)
        s_abort (self, self->id.data);
    return done;
}

//  Opens the file. Returns false after an error.

static bool
s_open (s_store_t *self, const char *path)
{
    struct stat about;
    self->file = open (path, O_RDONLY | O_CLOEXEC);
    if (self->file < 0 || fstat (self->file, &about) != 0)
        return data_fault (self->fault, DATA_MISSING, "%s: %s", path, strerror (errno));
    self->size = (uint64_t) about.st_size;
    return true;
}

bool
remote_s3_store (const char *location, const char *path, char *fault)
{
    s_store_t self = {.fault = fault, .file = -1};
    if (!remote_s3_init (&self.server, location, fault))
        return false;
    remote_s3_prepare (&self.server, &self.call, location);
    remote_s3_add_url (&self.server, &self.url);
    bool done =
        location [strlen (location) - 1] != '/'
        || data_fault (fault, DATA_MISSING, "%s: this is not a file name", location);
    done = done && s_open (&self, path);
    if (done)
        done = self.size <= PART_SIZE ? s_send_file (&self, "", 0, self.size)
                                      : s_upload (&self);
    stint_close (&self.file);
    remote_text_clear (&self.url);
    remote_text_clear (&self.id);
    remote_text_clear (&self.parts);
    remote_call_clear (&self.call);
    remote_s3_clear (&self.server);
    return done;
}
