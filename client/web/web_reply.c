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

//  The assembler reads the file. The Makefile runs the compiler in the top directory.

__asm__(".pushsection .rodata\n"
        ".global web_page_begin\n"
        ".hidden web_page_begin\n"
        "web_page_begin: .incbin \"client/web/page.html\"\n"
        ".global web_page_end\n"
        ".hidden web_page_end\n"
        "web_page_end: .byte 0\n"
        ".popsection\n");

extern const uint8_t web_page_begin [];
extern const uint8_t web_page_end [];

stint_bytes_t
web_page (void)
{
    return (stint_bytes_t){web_page_begin,
                           (uintptr_t) web_page_end - (uintptr_t) web_page_begin};
}

void
web_page_print (stint_bytes_t page, const char *nonce, FILE *file)
{
    static const char *const tags [] = {"<style>", "<script>"};
    for (size_t at = 0; at < 2; at++) {
        const uint8_t *found = memmem (page.data, page.size, tags [at], strlen (tags [at]));
        if (!found)
            continue;
        size_t size = (size_t) (found - page.data) + strlen (tags [at]);
        fwrite (page.data, 1, size - 1, file);
        fprintf (file, " nonce=\"%s\">", nonce);
        page = (stint_bytes_t){page.data + size, page.size - size};
    }
    fwrite (page.data, 1, page.size, file);
}

static struct MHD_Response *
s_page (stint_bytes_t page, const char *form)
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
    web_page_print (page, nonce, file);
    fclose (file);
    struct MHD_Response *response = s_create (text, size, "text/html; charset=utf-8");
    s_add (response, "Content-Security-Policy", policy);
    return response;
}

struct MHD_Response *
web_reply_page (void)
{
    return s_page (web_page (), "'none'");
}

struct MHD_Response *
web_reply_form (void)
{
    static const char form [] =
        "<!DOCTYPE html><html lang=\"en\"><meta charset=\"utf-8\">"
        "<meta name=\"viewport\" content=\"width=device-width\"><title>stint</title>"
        "<style>:root{color-scheme:light dark;font:1em/1.5 system-ui,sans-serif}"
        "body{max-width:36em;margin:2em auto;padding:0 1em}"
        "input,button{font:inherit;padding:.4em}</style>"
        "<h1>stint needs a token</h1>"
        "<p>When stint-web started, it printed an address with the token, or the name of "
        "the "
        "file that has it.</p>"
        "<form><label>Token <input name=\"token\" type=\"password\" required "
        "autocomplete=\"off\"></label> <button>Continue</button></form></html>";
    return s_page (stint_bytes_of (form), "'self'");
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
