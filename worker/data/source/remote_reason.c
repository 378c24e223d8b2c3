//  remote_reason: finds out why a server refuses a request
//  SPDX-License-Identifier: MPL-2.0

#include "worker/data/source/remote_call.h"
#include "worker/data/source/remote_xml.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

static void
s_take (void *argument, const char *name, const char *text)
{
    remote_reason_t *self = argument;
    if (strcmp (name, "Code") == 0)
        snprintf (self->code, sizeof self->code, "%s", text);
    else if (strcmp (name, "Message") == 0)
        snprintf (self->text, sizeof self->text, "%s", text);
}

static void
s_read_json (remote_reason_t *self, const char *text, size_t size)
{
    json_t *root = json_loadb (text, size, 0, NULL);
    const json_t *about = json_object_get (root, "RemoteException");
    const char *code = json_string_value (json_object_get (about, "exception"));
    const char *message = json_string_value (json_object_get (about, "message"));
    snprintf (self->code, sizeof self->code, "%s", code ? code : "");
    snprintf (self->text, sizeof self->text, "%s", message ? message : "");
    char *trace = strstr (self->text, "\n\tat ");
    if (trace)
        *trace = '\0';
    json_decref (root);
}

//  Removes the queries of URLs.

static void
s_cut_queries (char *text)
{
    char *to = text;
    while (*text) {
        *to++ = *text;
        if (*text++ == '?')
            text += strcspn (text, " \t\r\n\"'<>)");
    }
    *to = '\0';
}

void
remote_reason_read (remote_reason_t *self, const char *text, size_t size)
{
    *self = (remote_reason_t){0};
    while (size > 0 && strchr (" \t\r\n", *text)) {
        text++;
        size--;
    }
    if (size > 0 && *text == '<')
        remote_xml_read (text, size, s_take, self);
    else if (size > 0 && *text == '{')
        s_read_json (self, text, size);
    else if (size > 0)
        snprintf (self->text, sizeof self->text, "%.*s", (int) strcspn (text, "\r\n"),
                  text);
    s_cut_queries (self->text);
}

void
remote_reason_hide (char *text, const char *secret)
{
    size_t size = secret ? strlen (secret) : 0;
    for (char *at = text; size > 0 && (at = strstr (at, secret)); at += size)
        memset (at, '*', size);
}
