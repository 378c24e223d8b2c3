//  api_origin: lets pages of the origins in --allow-origin call the api (CORS)
//  SPDX-License-Identifier: MPL-2.0

#include "client/web/api/api_origin.h"

#include <string.h>

#include "client/web/api/api_route.h"
#include "client/web/api/api_schema.h"

#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-"

bool
api_origin_is_list (const char *origins)
{
    do {
        size_t scheme = strspn (origins, LETTERS "+");
        if (scheme == 0 || strncmp (origins + scheme, "://", strlen ("://")) != 0)
            return false;
        origins += scheme + strlen ("://");
        size_t host = strspn (origins, LETTERS "_:[]");
        if (host == 0)
            return false;
        origins += host;
    } while (*origins++ == ',');
    return !origins [-1];
}

//  Returns the origin of a request if it is in the list, or null.

static const char *
s_allowed (const char *origins, struct MHD_Connection *connection)
{
    const char *origin =
        MHD_lookup_connection_value (connection, MHD_HEADER_KIND, MHD_HTTP_HEADER_ORIGIN);
    while (origin && origins && *origins) {
        size_t size = strcspn (origins, ",");
        if (size == strlen (origin) && strncasecmp (origins, origin, size) == 0)
            return origin;
        origins += size + (origins [size] == ',');
    }
    return NULL;
}

bool
api_origin_is_preflight (const char *origins, struct MHD_Connection *connection,
                         const char *method)
{
    return strcmp (method, "OPTIONS") == 0 && s_allowed (origins, connection)
           && MHD_lookup_connection_value (connection, MHD_HEADER_KIND,
                                           "Access-Control-Request-Method");
}

//  Libraries for tracing add headers of their own, so all headers are allowed. The wildcard
//  does not cover Authorization (Fetch Standard, "CORS non-wildcard request-header name").

struct MHD_Response *
api_origin_preflight (void)
{
    struct MHD_Response *response =
        MHD_create_response_from_buffer (0, NULL, MHD_RESPMEM_PERSISTENT);
    MHD_add_response_header (response, "Access-Control-Allow-Methods", "GET, HEAD, POST");
    MHD_add_response_header (response, "Access-Control-Allow-Headers", "Authorization, *");
    MHD_add_response_header (response, "Access-Control-Max-Age", "7200");
    return response;
}

void
api_origin_allow (const char *origins, struct MHD_Connection *connection,
                  struct MHD_Response *response)
{
    const char *origin = s_allowed (origins, connection);
    if (origins)
        MHD_add_response_header (response, MHD_HTTP_HEADER_VARY, "Origin");
    if (!origin)
        return;
    char names [512] = "";
    for (const api_member_t *header = api_headers; header->name; header++) {
        size_t size = strlen (names);
        snprintf (names + size, sizeof names - size, "%s%s", size ? ", " : "",
                  header->name);
    }
    MHD_add_response_header (response, "Access-Control-Allow-Origin", origin);
    MHD_add_response_header (response, "Access-Control-Expose-Headers", names);
}
