//  sqs_signature: checks signatures of version 4
//  SPDX-License-Identifier: MPL-2.0

#include "client/door/sqs/sqs_signature.h"

#include <nettle/hmac.h>
#include <nettle/memops.h>
#include <strings.h>
#include <time.h>

#include "client/door/sqs/sqs_form.h"
#include "common/containers/stint_memory.h"
#include "common/text/stint_text.h"

#define TERMINATOR "aws4_request"  //  Last part of a credential
#define DAY_SIZE 8                 //  Digits of a day
#define TIME_SIZE 16               //  Bytes of a time, as 20261225T120000Z

//  Removes the bytes up to a separator, and the separator, from a text. Returns the bytes.

static stint_bytes_t
s_cut (stint_bytes_t *text, char separator)
{
    const uint8_t *end = text->size > 0 ? memchr (text->data, separator, text->size) : NULL;
    stint_bytes_t part = {text->data, end ? (size_t) (end - text->data) : text->size};
    *text = stint_text_skip (*text, part.size + (end != NULL));
    return part;
}

static bool
s_is_named (const sqs_header_t *header, stint_bytes_t name)
{
    return strlen (header->name) == name.size
           && strncasecmp (header->name, (const char *) name.data, name.size) == 0;
}

const char *
sqs_head_find (const sqs_head_t *self, const char *name)
{
    for (size_t at = 0; at < self->count; at++)
        if (strcasecmp (self->headers [at].name, name) == 0)
            return self->headers [at].value;
    return NULL;
}

//  ---------------------------------------------------------------------------------
//  The header

//  Returns the value behind a name and its equals sign, or no bytes.

static stint_bytes_t
s_field (const char *header, const char *name)
{
    size_t length = strlen (name);
    while (*header) {
        header += strspn (header, ", ");
        size_t size = strcspn (header, ", ");
        if (strncmp (header, name, length) == 0)
            return (stint_bytes_t){(const uint8_t *) header + length, size - length};
        header += size;
    }
    return (stint_bytes_t){NULL, 0};
}

bool
sqs_signature_read (sqs_signature_t *self, const char *header, sqs_fault_t *fault)
{
    if (!header || strncmp (header, SQS_SCHEME " ", sizeof SQS_SCHEME) != 0)
        return sqs_fail (fault, SQS_UNSIGNED,
                         "The request needs the header \"Authorization: " SQS_SCHEME
                         " ...\". Give the client an access key id and a secret.");
    stint_bytes_t credential = s_field (header, "Credential=");
    self->names = s_field (header, "SignedHeaders=");
    self->signature = s_field (header, "Signature=");
    self->key = s_cut (&credential, '/');
    self->day = s_cut (&credential, '/');
    stint_bytes_t region = s_cut (&credential, '/');
    self->service = s_cut (&credential, '/');
    stint_text_copy_line (self->region, sizeof self->region, region);
    if (self->day.size == DAY_SIZE && region.size < sizeof self->region
        && sqs_text_is_word (self->region, SQS_LETTERS, region.size)
        && stint_text_is (credential, TERMINATOR) && self->names.size > 0
        && self->signature.size > 0)
        return true;
    return sqs_fail (
        fault, SQS_INCOMPLETE,
        "The header Authorization needs Credential=KEY/DAY/REGION/sqs/" TERMINATOR
        ", SignedHeaders and Signature.");
}

static bool
s_signs (const sqs_signature_t *self, const char *name)
{
    for (stint_bytes_t names = self->names; names.size > 0;)
        if (stint_text_is (s_cut (&names, ';'), name))
            return true;
    return false;
}

//  Returns true if the names of the signed headers are sorted and distinct, so that the
//  canonical request is not longer than the request.

static bool
s_is_sorted (stint_bytes_t names)
{
    stint_bytes_t before = s_cut (&names, ';');
    for (int count = 1; names.size > 0; count++) {
        stint_bytes_t name = s_cut (&names, ';');
        int order = strncasecmp ((const char *) before.data, (const char *) name.data,
                                 before.size < name.size ? before.size : name.size);
        if (order > 0 || (order == 0 && before.size >= name.size)
            || count == SQS_HEADERS_MAX)
            return false;
        before = name;
    }
    return true;
}

bool
sqs_signature_admit (const sqs_signature_t *self, const sqs_head_t *head, int64_t wall_s,
                     sqs_fault_t *fault)
{
    struct tm parts = {.tm_year = 0};
    const char *date = sqs_head_find (head, "X-Amz-Date");
    const char *end = date ? strptime (date, "%Y%m%dT%H%M%SZ", &parts) : NULL;
    if (!end || *end || end - date != TIME_SIZE)
        return sqs_fail (fault, SQS_INCOMPLETE,
                         "The request needs the header X-Amz-Date, as 20261225T120000Z.");
    if (!s_signs (self, "host") || !s_is_sorted (self->names)
        || (sqs_head_find (head, "X-Amz-Target") && !s_signs (self, "x-amz-target")))
        return sqs_fail (fault, SQS_INCOMPLETE,
                         "SignedHeaders must be sorted, and contain host, and x-amz-target "
                         "if the request has that header.");
    if (memcmp (date, self->day.data, DAY_SIZE) != 0
        || !stint_text_is (self->service, "sqs"))
        return sqs_fail (fault, SQS_BAD_SIGNATURE,
                         "Credential must name the day of X-Amz-Date and the service sqs.");
    long long ahead_s = timegm (&parts) - wall_s;
    if (llabs (ahead_s) > SQS_SKEW_S)
        return sqs_fail (
            fault, SQS_EXPIRED,
            "Signature expired: its time %s is %lld s %s that of the door, and "
            "%d s are allowed. Set both clocks.",
            date, llabs (ahead_s), ahead_s > 0 ? "after" : "before", SQS_SKEW_S);
    return true;
}

//  ---------------------------------------------------------------------------------
//  The canonical request

//  Appends bytes with percent signs for all but the unreserved characters of RFC 3986.

static void
s_add_escaped (stint_writer_t *out, stint_bytes_t bytes)
{
    for (size_t at = 0; at < bytes.size; at++) {
        char text [4] = {(char) bytes.data [at]};
        if (!*text || !strchr (SQS_LETTERS ".~", *text))
            snprintf (text, sizeof text, "%%%02X", bytes.data [at]);
        sqs_text_add (out, text);
    }
}

//  Appends the path without empty segments. The path that was sent is escaped once more.

static void
s_add_path (stint_writer_t *out, stint_bytes_t path)
{
    bool folder = path.size == 0 || path.data [path.size - 1] == '/';
    while (path.size > 0) {
        stint_bytes_t segment = s_cut (&path, '/');
        if (segment.size > 0)
            sqs_text_add (out, "/");
        s_add_escaped (out, segment);
    }
    sqs_text_add (out, folder ? "/\n" : "\n");
}

//  Removes the first field from a query. Returns its name and value, escaped anew, with a
//  blank between them, which sorts before all other characters. The caller frees the text.

static char *
s_next_field (stint_bytes_t *query)
{
    stint_bytes_t parts [2];
    stint_writer_t plain = {NULL, 0, 0}, field = {NULL, 0, 0};
    sqs_form_next (query, &parts [0], &parts [1]);
    for (size_t at = 0; at < 2; at++) {
        plain.size = 0;
        bool valid = sqs_text_unescape (&plain, parts [at]);
        s_add_escaped (&field, valid ? stint_writer_bytes (&plain) : parts [at]);
        stint_write_raw (&field, (stint_bytes_t){(const uint8_t *) (at ? "" : " "), 1});
    }
    stint_writer_clear (&plain);
    return (char *) field.data;
}

static int
s_compare (const void *one, const void *other)
{
    return strcmp (*(char *const *) one, *(char *const *) other);
}

static void
s_add_query (stint_writer_t *out, stint_bytes_t query)
{
    char **fields = NULL;
    size_t count = 0;
    for (; query.size > 0; count++) {
        fields = stint_grow (fields, count, sizeof *fields);
        fields [count] = s_next_field (&query);
    }
    if (fields)
        qsort (fields, count, sizeof *fields, s_compare);
    for (size_t at = 0; at < count; at++) {
        fields [at][strcspn (fields [at], " ")] = '=';
        sqs_text_add (out, at > 0 ? "&" : "");
        sqs_text_add (out, fields [at]);
        free (fields [at]);
    }
    free (fields);
    sqs_text_add (out, "\n");
}

//  Appends the values of all headers with a name, with one blank between their words.

static void
s_add_header (stint_writer_t *out, const sqs_head_t *head, stint_bytes_t name)
{
    const char *separator = "";
    stint_write_raw (out, name);
    sqs_text_add (out, ":");
    for (size_t at = 0; at < head->count; at++) {
        if (!s_is_named (&head->headers [at], name))
            continue;
        sqs_text_add (out, separator);
        separator = ",";
        const char *word = head->headers [at].value;
        for (word += strspn (word, " \t"); *word;) {
            size_t size = strcspn (word, " \t");
            stint_write_raw (out, (stint_bytes_t){(const uint8_t *) word, size});
            word += size + strspn (word + size, " \t");
            sqs_text_add (out, *word ? " " : "");
        }
    }
    sqs_text_add (out, "\n");
}

static void
s_hash_request (const sqs_signature_t *self, const sqs_head_t *head, stint_bytes_t body,
                char digits [SQS_SHA256_SIZE])
{
    stint_writer_t out = {NULL, 0, 0};
    stint_bytes_t target = stint_bytes_of (head->target);
    sqs_text_add (&out, head->method);
    sqs_text_add (&out, "\n");
    s_add_path (&out, s_cut (&target, '?'));
    s_add_query (&out, target);
    for (stint_bytes_t names = self->names; names.size > 0;)
        s_add_header (&out, head, s_cut (&names, ';'));
    sqs_text_add (&out, "\n");
    stint_write_raw (&out, self->names);
    sqs_text_add (&out, "\n");
    sqs_text_add (&out, sqs_text_sha256 (body, digits));
    sqs_text_sha256 (stint_writer_bytes (&out), digits);
    stint_writer_clear (&out);
}

//  ---------------------------------------------------------------------------------
//  The signature

void
sqs_signature_compute (const sqs_signature_t *self, const sqs_head_t *head,
                       stint_bytes_t body, const char *secret,
                       char digits [SQS_SHA256_SIZE])
{
    uint8_t sum [SHA256_DIGEST_SIZE];
    s_hash_request (self, head, body, digits);
    char *first = stint_format ("AWS4%s", secret);
    char *text = stint_format (SQS_SCHEME "\n%s\n%.*s/%s/sqs/" TERMINATOR "\n%s",
                               sqs_head_find (head, "X-Amz-Date"), DAY_SIZE,
                               (const char *) self->day.data, self->region, digits);
    //  Each HMAC is the key of the next one
    stint_bytes_t key = stint_bytes_of (first);
    const stint_bytes_t parts [] = {self->day, stint_bytes_of (self->region), self->service,
                                    stint_bytes_of (TERMINATOR), stint_bytes_of (text)};
    for (size_t at = 0; at < sizeof parts / sizeof parts [0]; at++) {
        struct hmac_sha256_ctx context;
        hmac_sha256_set_key (&context, key.size, key.data);
        hmac_sha256_update (&context, parts [at].size, parts [at].data);
        hmac_sha256_digest (&context, sizeof sum, sum);
        key = (stint_bytes_t){sum, sizeof sum};
    }
    sqs_text_hex (key, digits);
    free (text);
    free (first);
}

bool
sqs_signature_check (const sqs_signature_t *self, const sqs_head_t *head,
                     stint_bytes_t body, const char *secret, sqs_fault_t *fault)
{
    char digits [SQS_SHA256_SIZE];
    sqs_signature_compute (self, head, body, secret, digits);
    return (self->signature.size == SQS_SHA256_SIZE - 1
            && memeql_sec (self->signature.data, digits, self->signature.size))
           || sqs_fail (fault, SQS_BAD_SIGNATURE,
                        "The signature does not match the request. The secret must be the "
                        "token of the key, and a proxy must change neither the path nor "
                        "the header Host.");
}
