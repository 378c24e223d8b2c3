//  web_reply: responses with the headers that protect a visitor
//  SPDX-License-Identifier: MPL-2.0

#include "client/web/web_reply.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include "client/shared/http/http_daemon.h"
#include "client/web/api/api.h"
#include "client/web/web_page.h"
#include "common/containers/stint_memory.h"
#include "common/os/stint_require.h"

#define NONCE_SIZE 33           //  16 random octets as digits, and a null
#define COOKIE_SECONDS 7776000  //  How long a browser keeps the cookie: 90 days

static void
s_add (struct MHD_Response *response, const char *name, const char *value)
{
    enum MHD_Result added = MHD_add_response_header (response, name, value);
    assert (added == MHD_YES);
}

static struct MHD_Response *
s_create (char *text, size_t size, const char *type)
{
    return api_protect (MHD_create_response_from_buffer (size, text, MHD_RESPMEM_MUST_FREE),
                        type);
}

struct MHD_Response *
web_reply_json (char *text, size_t size)
{
    return s_create (text, size, "application/json");
}

struct MHD_Response *
web_reply_text (char *text, size_t size)
{
    return s_create (text, size, "text/plain; version=0.0.4; charset=utf-8");
}

struct MHD_Response *
web_reply_error (const char *error, const char *advice)
{
    char *text;
    size_t size;
    FILE *file = stint_open_text (&text, &size);
    api_print_error (file, error, advice);
    fclose (file);
    return web_reply_json (text, size);
}

//  ---------------------------------------------------------------------------------
//  Pages

static struct MHD_Response *
s_page (void (*print) (const char *nonce, FILE *file), const char *form)
{
    char nonce [NONCE_SIZE];
    char policy [512];
    uint64_t chance [2];
    char *text;
    size_t size;
    ssize_t got = getrandom (chance, sizeof chance, 0);
    stint_require (got == sizeof chance, "getrandom");
    snprintf (nonce, sizeof nonce, "%016" PRIx64 "%016" PRIx64, chance [0], chance [1]);
    snprintf (policy, sizeof policy,
              "default-src 'none'; script-src 'nonce-%s'; style-src 'nonce-%s'; "
              "connect-src 'self'; img-src data:; base-uri 'none'; form-action %s; "
              "frame-ancestors 'none'",
              nonce, nonce, form);
    FILE *file = stint_open_text (&text, &size);
    print (nonce, file);
    fclose (file);
    struct MHD_Response *response = s_create (text, size, "text/html; charset=utf-8");
    s_add (response, "Content-Security-Policy", policy);
    return response;
}

struct MHD_Response *
web_reply_page (void)
{
    return s_page (web_page_print, "'none'");
}

struct MHD_Response *
web_reply_form (void)
{
    return s_page (web_page_print_form, "'self'");
}

struct MHD_Response *
web_reply_cookie (const char *name, const char *value, bool secure)
{
    char cookie [256];
    snprintf (cookie, sizeof cookie, "%s=%s; Max-Age=%d; HttpOnly; SameSite=Lax%s", name,
              value, COOKIE_SECONDS, secure ? "; Secure" : "");
    struct MHD_Response *response = s_create (NULL, 0, "text/plain");
    s_add (response, "Location", "./");
    s_add (response, "Set-Cookie", cookie);
    return response;
}

enum MHD_Result
web_reply_fail (struct MHD_Connection *connection, unsigned status, const char *error,
                const char *advice)
{
    return http_respond (connection, status, web_reply_error (error, advice));
}
