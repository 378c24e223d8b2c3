//  bench_tls: encrypts a stream of the benchmark with TLS
//  SPDX-License-Identifier: MPL-2.0
//
//  OpenSSL reads and writes through functions of this file, which pass on the flags of
//  the caller. So a stream waits in the same system calls with and without TLS.

#include "tests/bench/bench_stream.h"

#include <errno.h>
#include <openssl/ssl.h>
#include <stdlib.h>
#include <sys/socket.h>

#define READ_AHEAD (256 * 1024)  //  Bytes that OpenSSL may read at once

struct bench_tls {
    SSL *ssl;   //  State of the encryption
    int file;   //  Socket
    int flags;  //  Flags for recv and send
};

static int
s_read (BIO *bio, char *bytes, int size)
{
    const bench_tls_t *self = BIO_get_data (bio);
    int got = (int) recv (self->file, bytes, (size_t) size, self->flags);
    BIO_clear_retry_flags (bio);
    if (got == -1 && (errno == EAGAIN || errno == EINTR))
        BIO_set_retry_read (bio);
    return got;
}

static int
s_write (BIO *bio, const char *bytes, int size)
{
    const bench_tls_t *self = BIO_get_data (bio);
    int sent = (int) send (self->file, bytes, (size_t) size, self->flags | MSG_NOSIGNAL);
    BIO_clear_retry_flags (bio);
    if (sent == -1 && (errno == EAGAIN || errno == EINTR))
        BIO_set_retry_write (bio);
    return sent;
}

static long
s_control (BIO *bio, int command, long number, void *pointer)
{
    (void) bio, (void) number, (void) pointer;
    return command == BIO_CTRL_FLUSH;
}

bench_tls_t *
bench_tls_new (int file, const char *pem)
{
    bench_tls_t *self = calloc (1, sizeof *self);
    SSL_CTX *context = SSL_CTX_new (TLS_client_method ());
    BIO_METHOD *method = BIO_meth_new (BIO_TYPE_SOURCE_SINK, "bench");
    if (self == NULL || context == NULL || method == NULL)
        abort ();
    if (SSL_CTX_use_certificate_file (context, pem, SSL_FILETYPE_PEM) != 1
        || SSL_CTX_use_PrivateKey_file (context, pem, SSL_FILETYPE_PEM) != 1
        || SSL_CTX_load_verify_locations (context, pem, NULL) != 1)
        bench_fail ("%s has no key and certificate", pem);
    SSL_CTX_set_verify (context, SSL_VERIFY_PEER, NULL);
    SSL_CTX_set_mode (context,
                      SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
    SSL_CTX_set_read_ahead (context, 1);
    SSL_CTX_set_default_read_buffer_len (context, READ_AHEAD);
    BIO_meth_set_read (method, s_read);
    BIO_meth_set_write (method, s_write);
    BIO_meth_set_ctrl (method, s_control);
    BIO *bio = BIO_new (method);
    *self = (bench_tls_t){SSL_new (context), file, 0};
    BIO_set_data (bio, self);
    BIO_set_init (bio, 1);
    SSL_set_bio (self->ssl, bio, bio);
    if (SSL_connect (self->ssl) != 1)
        bench_fail ("the TLS handshake has failed");
    return self;
}

//  Converts the result of SSL_read or SSL_write to that of recv or send.

static ssize_t
s_result (const bench_tls_t *self, int code)
{
    if (code > 0)
        return code;
    int error = SSL_get_error (self->ssl, code);
    errno = error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE ? EAGAIN : EPROTO;
    return -1;
}

ssize_t
bench_tls_receive (bench_tls_t *self, void *bytes, size_t size, int flags)
{
    self->flags = flags;
    return s_result (self, SSL_read (self->ssl, bytes, (int) size));
}

ssize_t
bench_tls_send (bench_tls_t *self, const void *bytes, size_t size)
{
    self->flags = MSG_DONTWAIT;
    return s_result (self, SSL_write (self->ssl, bytes, (int) size));
}
