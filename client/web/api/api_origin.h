//  api_origin: lets pages of the origins in --allow-origin call the api (CORS)
//  SPDX-License-Identifier: MPL-2.0
//
//  Such a page needs a token. It never gets the rights of the local user: the answer to a
//  preflight does not allow the header X-Stint, and api_dispatch.c refuses every request
//  from another origin that has no token.

#ifndef CLIENT_API_ORIGIN_H
#define CLIENT_API_ORIGIN_H

#include <microhttpd.h>
#include <stdbool.h>

//  Returns true for origins that are separated by commas, each in the form in which
//  browsers send it: a scheme, "://", a host, and perhaps a port.
bool api_origin_is_list (const char *origins);

//  Returns true if a request is a preflight from one of the origins, which may be null.
bool api_origin_is_preflight (const char *origins, struct MHD_Connection *connection,
                              const char *method);

//  Creates the answer to a preflight, which api_origin_allow completes.
struct MHD_Response *api_origin_preflight (void);

//  Lets the page read a response, if its request comes from one of the origins.
void api_origin_allow (const char *origins, struct MHD_Connection *connection,
                       struct MHD_Response *response);

#endif
