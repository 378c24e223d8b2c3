//  json: writes packed answers, names and payloads as JSON
//  SPDX-License-Identifier: MPL-2.0
//
//  The json functions write JSON (RFC 8259) to a stream. Check ferror for write errors.
//  Strings are always valid UTF-8: invalid bytes become U+FFFD. Numbers are written with
//  all digits, up to 64 bits, as RFC 8259 allows. But jq and JavaScript store numbers as
//  doubles, and lose digits above 2^53. Fences, tokens and worker numbers can exceed 2^53,
//  so they are also written as text: "fence":1099511627777,"fence_text":"1099511627777".

#ifndef CLIENT_JSON_H
#define CLIENT_JSON_H

#include <stdio.h>

#include "common/text/stint_json.h"

//  Writes "name":"text" if the bytes are valid UTF-8, otherwise "name_base64":"...", so
//  that a reader can restore the exact bytes.
void json_body (stint_json_t *json, const char *name, stint_bytes_t bytes);

//  Writes "name":number,"name_text":"number".
void json_long (stint_json_t *json, const char *name, uint64_t number);

//  A JSON name for a key of a packed map. An array of such names ends in an element without
//  a name.

typedef struct {
    const char *name;   //  Key in the packed map
    const char *shown;  //  Name in JSON; null: omit the entry
} json_name_t;

//  Writes a packed value, which may come from an untrusted source. Bytes are written as
//  strings, like texts, and keys of maps become strings. Reals and extensions, which
//  stint does not use, become null. Keys are renamed as in `names`, which may be null.
//  Returns false, and writes null, if the value is not valid msgpack (see
//  stint_pack_valid).
bool json_packed (stint_json_t *json, const char *name, stint_bytes_t packed,
                  const json_name_t *names);

//  Writes the entries of a packed map like json_packed, but without braces, so that
//  further entries can be added. Returns false, and writes nothing, if the value is not a
//  map.
bool json_entries (stint_json_t *json, stint_bytes_t map, const json_name_t *names);

#endif
