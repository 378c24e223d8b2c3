//  api_schema: the members, headers and errors of the api's answers
//  SPDX-License-Identifier: MPL-2.0
//
//  The tables complete the routes for the description in OpenAPI. The tests in tests/http
//  compare each answer that they get with that description. Each list ends in a zeroed row.

#ifndef CLIENT_API_SCHEMA_H
#define CLIENT_API_SCHEMA_H

#include <stdbool.h>

//  A member of a JSON object, or a header.

typedef struct {
    const char *name;  //  Its name
    const char *type;  //  Its type, as members of a JSON schema
    bool required;     //  Each such object has the member; unused for headers
    const char *help;  //  One line for people
} api_member_t;

//  A JSON object. Later versions may add members.

typedef struct {
    const char *name;             //  Name in the description
    const api_member_t *members;  //  Its members
} api_schema_t;

//  An answer of a route that has JSON or headers of its own. The names of headers are
//  separated by blanks, and end in "?" if the header may be missing.

typedef struct {
    const char *path;    //  Path of the route
    unsigned status;     //  HTTP status
    const char *schema;  //  Name of the object in the body or in each of its lines, or null
    const char *other;   //  Name of an object that may be there instead, or null
    const char *headers;  //  Names of its headers, or ""
} api_shape_t;

//  An error. Its body has the schema "Error".

typedef struct {
    unsigned status;      //  HTTP status
    const char *name;     //  Name in the description
    bool outcome;         //  Only routes that return the result of a task have it
    const char *headers;  //  Names of its headers, as in api_shape_t
    const char *help;     //  What it means, as sentences in Markdown
} api_error_t;

extern const api_member_t api_headers [];
extern const api_schema_t api_schemas [];
extern const api_error_t api_errors [];

//  Returns the shape of an answer, which is empty for one without JSON and headers.
api_shape_t api_shape_of (const char *path, unsigned status);

#endif
