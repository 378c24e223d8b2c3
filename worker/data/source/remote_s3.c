//  remote_s3: files at servers that speak the protocol of Amazon S3
//  SPDX-License-Identifier: MPL-2.0

#include "worker/data/source/remote_s3.h"
#include "worker/data/source/remote_file.h"

#include <string.h>

static const char s_letters [] =
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_";

bool
remote_s3_init (remote_s3_t *self, const char *location, char *fault)
{
    const char *bucket = location + strlen ("s3://");
    size_t size = strspn (bucket, s_letters);
    *self = (remote_s3_t){0};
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

void
remote_s3_clear (remote_s3_t *self)
{
    remote_text_clear (&self->bucket);
    explicit_bzero (&self->key, sizeof self->key);
}

void
remote_s3_prepare (const remote_s3_t *self, remote_call_t *call, const char *location)
{
    remote_call_init (call, location, self->hint);
    call->secrets [0] = self->key.secret;
    call->secrets [1] = self->key.token;
}

void
remote_s3_add_url (const remote_s3_t *self, remote_text_t *url)
{
    remote_text_print (url, "%s/", remote_text (&self->bucket));
    remote_text_encode (url, self->object, "/");
}

static void *
s_open (const char *location, uint64_t *size, char *fault)
{
    remote_s3_t self;
    remote_text_t url = {0};
    if (!remote_s3_init (&self, location, fault))
        return NULL;
    if (!self.object [0]) {
        data_fault (fault, DATA_MISSING, "%s: the key is missing", location);
        remote_s3_clear (&self);
        return NULL;
    }
    remote_s3_add_url (&self, &url);
    remote_file_options_t options = {.location = location,
                                     .hint = self.hint,
                                     .url = url.data,
                                     .key = &self.key,
                                     .size = -1};
    remote_file_t *file = remote_file_new (&options, fault);
    if (file)
        *size = remote_file_size (file);
    remote_text_clear (&url);
    remote_s3_clear (&self);
    return file;
}

const data_source_kind_t remote_s3 = {s_open,
                                      remote_file_begin,
                                      remote_file_read,
                                      remote_file_close,
                                      remote_file_version,
                                      remote_s3_list,
                                      remote_s3_store};
