//  remote_s3: files at servers that speak the protocol of Amazon S3
//  SPDX-License-Identifier: MPL-2.0
//
//  A location is s3://BUCKET/KEY; the key is written as it is, without percent-encoding.
//  The bucket is a part of the path of each URL, which all servers support.

#ifndef WORKER_REMOTE_S3_H
#define WORKER_REMOTE_S3_H

#include "worker/data/source/data_source.h"
#include "worker/data/source/remote_call.h"
#include "worker/data/source/remote_key.h"

typedef struct {
    remote_key_t key;      //  Credentials, region and server
    remote_text_t bucket;  //  URL of the bucket, without a "/" at its end
    const char *object;    //  Key of the object or prefix; a part of the location
    const char *hint;      //  Advice if the server refuses the credentials
} remote_s3_t;

//  Splits a location and reads the credentials. Returns false after an error. The location
//  must exist as long as the object.
bool remote_s3_init (remote_s3_t *self, const char *location, char *fault);
void remote_s3_clear (remote_s3_t *self);

//  Prepares calls that hide the credentials in messages.
void remote_s3_prepare (const remote_s3_t *self, remote_call_t *call, const char *location);

//  Adds the URL of the object to a text.
void remote_s3_add_url (const remote_s3_t *self, remote_text_t *url);

//  The functions for data_source_kind_t.
bool remote_s3_list (const char *location, data_found_fn *found, void *argument,
                     char *fault);
bool remote_s3_store (const char *location, const char *path, char *fault);

#endif
