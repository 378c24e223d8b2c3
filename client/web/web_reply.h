//  web_reply: responses with the headers that protect a visitor
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_WEB_REPLY_H
#define CLIENT_WEB_REPLY_H

#include <microhttpd.h>
#include <stdio.h>

#include "common/stint.h"

//  Creates a response, which the caller destroys after it was queued. Takes the text, which
//  must come from malloc.
struct MHD_Response *web_reply_json (char *text, size_t size);
struct MHD_Response *web_reply_text (char *text, size_t size);

//  Creates a response with an error as JSON: a sentence, and what helps, which may be null.
struct MHD_Response *web_reply_error (const char *error, const char *advice);

//  Creates a response with the page. Its scripts and styles run only because they have the
//  random number that the header Content-Security-Policy names, so text of users that gets
//  into the page does not run.
struct MHD_Response *web_reply_page (void);

//  Creates a response with a form that asks for the token.
struct MHD_Response *web_reply_form (void);

//  Creates a response that sends the visitor to the same page without the token in the
//  address, and sets a cookie. `secure` limits the cookie to TLS.
struct MHD_Response *web_reply_cookie (const char *name, const char *value, bool secure);

//  Sends an error as JSON. `advice` may be null.
enum MHD_Result web_reply_fail (struct MHD_Connection *connection, unsigned status,
                                const char *error, const char *advice);

#endif
