//  api_description: describes all calls in OpenAPI 3.0, from their routes
//  SPDX-License-Identifier: MPL-2.0

#include <ctype.h>
#include <inttypes.h>

#include "client/shared/json/json.h"
#include "client/web/api/api_reply.h"

#define DURATION "^(0|([0-9]+([.][0-9]+)?(ms|s|m|h|d))+)$"
#define NAME "^[A-Za-z0-9_][A-Za-z0-9._-]{0,63}$"

static const char s_head [] =
    "{\"openapi\":\"3.0.3\",\"info\":{\"title\":\"stint\",\"version\":\"" STINT_VERSION
    "\",\"description\":\"Tasks over HTTP; see the manual page "
    "stint-http(7).\"},\"servers\":[{\"url\":\".\"}],\"security\":[{\"token\":[]},{"
    "\"local\":[]}],\"components\":{\"securitySchemes\":{\"token\":{\"type\":\"http\","
    "\"scheme\":\"bearer\"},\"local\":{\"type\":\"apiKey\",\"in\":\"header\",\"name\":\"X-"
    "Stint\",\"description\":\"1, for the user of stint-web on its "
    "machine\"}},\"responses\":{\"error\":{\"description\":\"the error and a suggested "
    "remedy\",\"content\":{\"" API_JSON
    "\":{\"schema\":{\"type\":\"object\",\"required\":[\"error\",\"advice\"],"
    "\"properties\":{\"error\":{\"type\":\"string\"},\"advice\":{\"type\":\"string\"}}}}}}}"
    "},"
    "\"paths\":{";

//  Writes a comma before each element of a list but the first.

static void
s_separate (FILE *file, bool *begun)
{
    if (*begun)
        putc (',', file);
    *begun = true;
}

static void
s_print_schema (FILE *file, const api_parameter_t *parameter)
{
    static const char *const types [] = {
        [API_COUNT] = "\"integer\"",
        [API_DURATION] = "\"string\",\"pattern\":\"" DURATION "\"",
        [API_SWITCH] = "\"boolean\"",
        [API_NAME] = "\"string\",\"pattern\":\"" NAME "\"",
        [API_TEXT] = "\"string\"",
        [API_NUMBERS] = "\"array\",\"items\":{\"type\":\"integer\",\"format\":\"int64\"}"};
    fprintf (file, ",\"schema\":{\"type\":%s", types [parameter->kind]);
    if (parameter->kind == API_COUNT)
        fprintf (file, ",\"format\":\"int64\",\"minimum\":%" PRId64 ",\"maximum\":%" PRId64,
                 parameter->least, parameter->most);
    if (parameter->kind == API_TEXT)
        fprintf (file, ",\"minLength\":%" PRId64 ",\"maxLength\":%" PRId64,
                 parameter->least, parameter->most);
    if (parameter->initial && parameter->kind != API_SWITCH)
        fprintf (file,
                 parameter->kind == API_COUNT ? ",\"default\":%s" : ",\"default\":\"%s\"",
                 parameter->initial);
    putc ('}', file);
}

static void
s_print_parameter (FILE *file, const api_parameter_t *parameter, const char *place,
                   bool *begun)
{
    s_separate (file, begun);
    json_put_string (file, "{\"name\":", parameter->name);
    json_put_string (file, ",\"in\":", place);
    json_put_string (file, ",\"description\":", parameter->help);
    s_print_schema (file, parameter);
    putc ('}', file);
}

static void
s_print_parameters (FILE *file, const api_route_t *route)
{
    static const api_parameter_t repeat = {
        .name = API_REPEAT,
        .kind = API_TEXT,
        .least = 1,
        .most = 1024,
        .help = "a repeated push with the same key returns the original tasks"};
    bool begun = false;
    fputs (",\"parameters\":[", file);
    for (const char *at = strchr (route->path, '{'); at; at = strchr (at + 1, '{')) {
        stint_bytes_t variable = {(const uint8_t *) at, strcspn (at, "}") + 1};
        s_separate (file, &begun);
        fprintf (
            file,
            "{\"name\":\"%.*s\",\"in\":\"path\",\"required\":true,\"schema\":{\"type\":"
            "\"string\",\"pattern\":\"%s\"}}",
            (int) variable.size - 2, at + 1, api_is_number (variable) ? "^[0-9]+$" : NAME);
    }
    for (size_t at = 0; at < API_OPTIONS; at++)
        if (route->parameters & 1u << at)
            s_print_parameter (file, &api_parameters [at], "query", &begun);
    for (const api_parameter_t *option = api_options; option->name; option++)
        if (route->parameters & API_HAS (OPTIONS))
            s_print_parameter (file, option, "query", &begun);
    if (api_is_push (route))
        s_print_parameter (file, &repeat, "header", &begun);
    putc (']', file);
}

static void
s_print_content (FILE *file, const char *type)
{
    fprintf (file, "\"content\":{\"%s\":{\"schema\":{\"type\":%s}}}", type,
             strcmp (type, API_JSON) == 0    ? "\"object\""
             : strcmp (type, API_BYTES) == 0 ? "\"string\",\"format\":\"binary\""
                                             : "\"string\"");
}

static void
s_print_operation (FILE *file, const api_route_t *route)
{
    const char *method = strcmp (route->method, "GET") == 0 ? "get" : "post";
    fprintf (file, "\"%s\":{\"operationId\":\"%s_", method, method);
    for (const char *at = route->path; *at; at++)
        if (*at != '{' && *at != '}')
            putc (isalpha ((unsigned char) *at) ? *at : '_', file);
    json_put_string (file, "\",\"summary\":", route->help);
    s_print_parameters (file, route);
    if (route->takes) {
        fputs (",\"requestBody\":{", file);
        s_print_content (file, route->takes);
        putc ('}', file);
    }
    fputs (",\"responses\":{", file);
    for (const api_outcome_t *answer = route->answers; answer->status; answer++) {
        fprintf (file, "\"%u\":{", answer->status);
        json_put_string (file, "\"description\":", answer->help);
        if (answer->type) {
            putc (',', file);
            s_print_content (file, answer->type);
        }
        fputs ("},", file);
    }
    fputs ("\"default\":{\"$ref\":\"#/components/responses/error\"}}}", file);
}

//  Routes with the same path stand next to each other.

static void
s_describe (api_visit_t *self)
{
    api_text_t text;
    FILE *file = api_text_open (&text);
    const api_route_t *route, *before = NULL;
    fputs (s_head, file);
    for (size_t at = 0; (route = api_route_at (at)); at++, before = route) {
        if (before && strcmp (before->path, route->path) == 0)
            fputs (",\n", file);
        else
            fprintf (file, "%s\n\"/%s\":{", before ? "}," : "", route->path);
        s_print_operation (file, route);
    }
    fputs ("}}}\n", file);
    api_reply (self, MHD_HTTP_OK, api_response (&text, API_JSON));
}

const api_route_t api_description_routes [] = {
    {"GET",
     "openapi.json",
     0,
     NULL,
     "describes these calls in OpenAPI 3.0",
     {{200, API_JSON, "the description"}},
     s_describe,
     false},
    {.method = NULL},
};
