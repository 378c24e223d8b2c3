//  remote_xml: reads the answers of S3 servers
//  SPDX-License-Identifier: MPL-2.0

#include "worker/data/source/remote_xml.h"
#include "worker/data/source/remote_text.h"

#include <assert.h>
#include <expat.h>
#include <limits.h>
#include <string.h>

#define DEPTH_MAX 16  //  Answers of S3 servers have 4

typedef struct {
    XML_Parser parser;        //  The parser
    int depth;                //  Number of open elements
    bool wrong;               //  The document was refused
    remote_text_t text;       //  Text of the innermost element
    remote_element_fn *take;  //  Receives the elements
    void *argument;           //  Its first argument
} s_reader_t;

static void
s_refuse (s_reader_t *self)
{
    self->wrong = true;
    XML_StopParser (self->parser, XML_FALSE);
}

static void
s_on_start (void *argument, const char *name, const char **attributes)
{
    s_reader_t *self = argument;
    (void) name;
    (void) attributes;
    remote_text_reset (&self->text);
    if (++self->depth > DEPTH_MAX)
        s_refuse (self);
}

static void
s_on_text (void *argument, const char *text, int size)
{
    s_reader_t *self = argument;
    remote_text_add (&self->text, text, (size_t) size);
}

static void
s_on_end (void *argument, const char *name)
{
    s_reader_t *self = argument;
    const char *colon = strrchr (name, ':');
    self->take (self->argument, colon ? colon + 1 : name, remote_text (&self->text));
    remote_text_reset (&self->text);
    self->depth--;
}

//  Entities could make a short document very large. No server needs them.

static void
s_on_doctype (void *argument, const char *name, const char *system, const char *public,
              int inside)
{
    (void) name;
    (void) system;
    (void) public;
    (void) inside;
    s_refuse (argument);
}

bool
remote_xml_read (const char *text, size_t size, remote_element_fn *take, void *argument)
{
    s_reader_t self = {
        .parser = XML_ParserCreate (NULL), .take = take, .argument = argument};
    assert (self.parser);
    XML_SetUserData (self.parser, &self);
    XML_SetElementHandler (self.parser, s_on_start, s_on_end);
    XML_SetCharacterDataHandler (self.parser, s_on_text);
    XML_SetStartDoctypeDeclHandler (self.parser, s_on_doctype);
    bool done = size <= INT_MAX
                && XML_Parse (self.parser, text, (int) size, XML_TRUE) == XML_STATUS_OK
                && !self.wrong;
    XML_ParserFree (self.parser);
    remote_text_clear (&self.text);
    return done;
}
