//  stint_config_file: loads a ZPL file into a configuration
//  SPDX-License-Identifier: MPL-2.0
//
//  ZPL (ZeroMQ RFC 4) has one "name = value" or "name" per line, and four spaces for each
//  level. CZMQ's zconfig reads it, but reports no line numbers, stops at the first error,
//  logs it instead of returning it, and reads "name = # comment" as a value. So zconfig
//  gets one line at a time, after a check for errors, and each name is looked up in the
//  table of options. What stands below an invalid line is not looked up.

#include "common/config/stint_config_inside.h"
#include "common/containers/stint_memory.h"
#include "common/text/stint_text.h"

#include <assert.h>
#include <czmq.h>

#define FILE_SIZE_MAX (1 << 20)
#define FILE_LINES_MAX 10000  //  Finding a section takes time linear in their number

#define NAME_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789$-_@.&+"

typedef struct {
    stint_config_t *config;  //  Configuration to fill
    const char *filename;    //  Name of the file, for faults
    bool secret;             //  Faults must not quote the file
    unsigned number;         //  Number of the current line, from 1
    unsigned level;          //  Its indentation; 0 is none
    bool assigned;           //  It has a "="
    unsigned deepest;        //  Deepest level that it may have
    unsigned ignored;        //  Lines deeper than this level are not looked up
    bool below_setting;      //  These lines are below a setting
    char names [STINT_CONFIG_LEVELS][STINT_CONFIG_NAME_MAX + 1];  //  Current path
} reader_t;

//  -------------------------------------------------------------------------------------
//  Errors of a line

static void
s_fault (reader_t *self, const char *what)
{
    stint_config_fault_add (self->config, false, "%s:%u: %s", self->filename, self->number,
                            what);
}

//  Adds a fault like s_fault, whose message begins with a part of the line, in quotes
//  unless the part contains quotes. In a damaged file, any part may belong to a secret.
static void
s_fault_about (reader_t *self, const char *text, size_t size, const char *what)
{
    if (self->secret) {
        stint_config_fault_add (self->config, false, "%s:%u: text in this line %s",
                                self->filename, self->number, what);
        return;
    }
    char shown [STINT_OPTION_SHOWN_MAX];
    stint_option_shown (text, size, shown);
    const char *quote = strpbrk (shown, "\"'") ? "" : "\"";
    stint_config_fault_add (self->config, false, "%s:%u: %s%s%s %s", self->filename,
                            self->number, quote, shown, quote, what);
}

//  Returns the end of the value after "=", where its comment begins, or null after a fault.
static const char *
s_scan_value (reader_t *self, const char *value)
{
    value += strspn (value, " ");
    if (*value == '#') {
        s_fault (self, "no value before the comment; an empty one is written \"\"");
        return NULL;
    }
    if (*value != '"' && *value != '\'')
        return value + strcspn (value, "#");

    const char *end = strchr (value + 1, *value);
    if (!end) {
        s_fault_about (self, value, strlen (value),
                       "begins with a quote that is not closed");
        return NULL;
    }
    end++;
    end += strspn (end, " ");
    if (*end && *end != '#') {
        s_fault_about (self, end, strlen (end), "follows the closing quote");
        return NULL;
    }
    return end;
}

//  Returns the start of the comment in a line, or the end of a line without a comment, or
//  null after a fault.
static const char *
s_scan_setting (reader_t *self, const char *text)
{
    size_t length = strspn (text, NAME_LETTERS);
    const char *end = text + length + strspn (text + length, " ");
    self->assigned = *end == '=';
    if (length > STINT_CONFIG_NAME_MAX) {
        s_fault_about (self, text, length, "is too long for a name");
        return NULL;
    }
    if (length && self->assigned)
        return s_scan_value (self, end + 1);
    if (length && (!*end || *end == '#'))
        return end;

    if (strchr (text, '\t'))
        s_fault (self, "a tab; ZPL requires spaces");
    else
        s_fault_about (self, text, strlen (text), "is not written as NAME or NAME = VALUE");
    return NULL;
}

//  Reads the indentation of a line. If the indentation is invalid, adds a fault, returns
//  false, and sets the level that was probably meant, so that the following lines can still
//  be checked.
static bool
s_scan_level (reader_t *self, const char *text, size_t blanks)
{
    size_t tabs = 0;
    for (size_t at = 0; at < blanks; at++)
        tabs += text [at] == '\t';
    self->level = (unsigned) (tabs + (blanks - tabs + 2) / 4);
    bool fits = tabs == 0 && blanks % 4 == 0 && self->level <= self->deepest
                && self->level < STINT_CONFIG_LEVELS;

    if (tabs)
        s_fault (self, "a tab; ZPL requires four spaces per level");
    else if (blanks % 4)
        stint_config_fault_add (
            self->config, false,
            "%s:%u: indented by %zu spaces; ZPL requires four per level", self->filename,
            self->number, blanks);
    else if (!fits)
        s_fault (self, "indented too deep: there is no section that it belongs to");
    if (self->level > self->deepest)
        self->level = self->deepest;
    self->deepest = self->level + 1;
    return fits;
}

static bool
s_scan_letters (reader_t *self, const char *text, const char *end)
{
    if (!stint_text_is_utf8 (
            (stint_bytes_t){(const uint8_t *) text, (size_t) (end - text)})) {
        s_fault (self, "not UTF-8; of a file from Windows: iconv -f WINDOWS-1252 -t UTF-8");
        return false;
    }
    for (; text < end; text++) {
        unsigned char letter = (unsigned char) *text;
        if (letter < 0x20 || letter == 0x7f) {
            s_fault (self,
                     letter == '\t' ? "a tab; ZPL requires spaces" : "a control character");
            return false;
        }
    }
    return true;
}

//  -------------------------------------------------------------------------------------
//  Look-up in the table of options

//  Writes the first `names` names of the path of the current item.
static void
s_path (reader_t *self, unsigned names, char *path)
{
    size_t used = 0;
    path [0] = 0;
    for (unsigned level = 0; level < names; level++)
        used += (size_t) snprintf (path + used, STINT_CONFIG_PATH_MAX - used, "%s%s",
                                   level ? "/" : "", self->names [level]);
}

//  Writes the name of a section for an error message, for example "a group" for a section
//  under "groups".
static void
s_section_text (reader_t *self, const stint_match_t *section, unsigned level, char *text,
                size_t size)
{
    if (!section->named || level < 2) {
        snprintf (text, size, "%s", self->names [level - 1]);
        return;
    }
    const char *plural = self->names [level - 2];
    size_t length = strlen (plural);
    length -= length > 1 && plural [length - 1] == 's';
    snprintf (text, size, "%s %.*s", strchr ("aeiou", plural [0]) ? "an" : "a",
              (int) length, plural);
}

//  Returns the path of an option that ends in the given name, or null if no option has this
//  name.
static const char *
s_elsewhere (reader_t *self, const char *name)
{
    for (size_t at = 0; at < self->config->option_count; at++) {
        const char *path = self->config->options [at]->path;
        const char *slash = strrchr (path, '/');
        if (slash && strcmp (slash + 1, name) == 0)
            return path;
    }
    return NULL;
}

//  Adds a fault for a name in the file that is not in the table of options.
static void
s_on_unknown (reader_t *self, const char *name)
{
    char parent [STINT_CONFIG_PATH_MAX];
    s_path (self, self->level, parent);
    stint_nearest_t nearest = stint_nearest_new (name, strlen (name));
    stint_match_t section = {.kind = STINT_MATCH_NONE};
    for (size_t at = 0; at < self->config->option_count; at++) {
        const char *rest = self->config->options [at]->path;
        if (!strchr (rest, '/'))
            continue;  //  Exists only as a flag
        if (self->level) {
            stint_match_t match = stint_config_match (rest, parent);
            if (match.kind != STINT_MATCH_SECTION)
                continue;
            section = match;
            rest = match.rest;
        }
        stint_nearest_offer (&nearest, rest, strcspn (rest, "/"));
    }
    char what [STINT_CONFIG_NAME_MAX + 16];
    if (self->level)
        s_section_text (self, &section, self->level, what, sizeof what);
    const char *meant = nearest.best [0] ? nearest.best : s_elsewhere (self, name);
    if (self->secret && !meant) {
        s_fault_about (self, name, strlen (name), "is not a setting or section");
        return;
    }
    char shown [STINT_OPTION_SHOWN_MAX];
    stint_option_shown (name, strlen (name), shown);
    stint_config_fault_add (self->config, false, "%s:%u: \"%s\" is not a %s%s%s%s%s",
                            self->filename, self->number, shown,
                            self->level ? "setting of " : "section",
                            self->level ? what : "", meant ? "; did you mean \"" : "",
                            meant ? meant : "", meant ? "\"?" : "");
}

//  Adds the fault for a setting or section that occurred before in the same file.
static void
s_on_twice (reader_t *self, const char *name, unsigned before)
{
    char shown [STINT_OPTION_SHOWN_MAX];
    stint_config_fault_add (self->config, false, "%s:%u: \"%s\" is already in line %u",
                            self->filename, self->number,
                            stint_option_shown (name, strlen (name), shown), before);
}

static void
s_on_section (reader_t *self, const char *name, const stint_match_t *match)
{
    if (self->assigned) {
        s_fault_about (self, name, strlen (name), "is a section; it takes no value");
        return;
    }
    if (!match->named)
        return;

    char parent [STINT_CONFIG_PATH_MAX];
    s_path (self, self->level, parent);
    stint_section_t *section = stint_config_section (self->config, parent, name);
    if (section->round == self->config->round) {
        s_on_twice (self, name, section->line);
        self->ignored = self->level;
        return;
    }
    section->round = self->config->round;
    section->line = self->number;
}

static void
s_on_setting (reader_t *self, const char *text, const stint_option_t *option,
              const stint_match_t *match)
{
    const char *name = self->names [self->level];
    self->ignored = self->level;
    self->below_setting = true;
    if (!self->assigned) {
        s_fault_about (self, name, strlen (name),
                       "has no value; it is written NAME = VALUE");
        return;
    }
    const char *section = match->name [0] ? match->name : NULL;
    stint_value_t *value = stint_config_value (self->config, option, section);
    unsigned round = self->config->round;
    if (value->file_round == round && option->type != STINT_OPTION_LIST) {
        s_on_twice (self, name, value->file_line);
        return;
    }
    value->file_round = round;
    value->file_line = self->number;

    char *where = stint_format ("%s:%u", self->filename, self->number);
    stint_origin_t origin = {STINT_SOURCE_FILE, round, where};
    stint_config_put (self->config, option, section, &origin, text);
    free (where);
}

static void
s_on_item (reader_t *self, const char *name, const char *text)
{
    char path [STINT_CONFIG_PATH_MAX];
    snprintf (self->names [self->level], sizeof self->names [0], "%s", name);
    s_path (self, self->level + 1, path);
    for (size_t at = 0; at < self->config->option_count; at++) {
        const stint_option_t *option = self->config->options [at];
        stint_match_t match = stint_config_match (option->path, path);
        if (match.kind == STINT_MATCH_SECTION) {
            s_on_section (self, name, &match);
            return;
        }
        if (match.kind == STINT_MATCH_OPTION && strchr (path, '/')) {
            s_on_setting (self, text, option, &match);
            return;
        }
    }
    s_on_unknown (self, name);
    self->ignored = self->level;
}

//  Returns true if a line has no error of its own.
static bool
s_scan (reader_t *self, const char *text, size_t blanks)
{
    bool level_fits = s_scan_level (self, text, blanks);
    const char *end = s_scan_setting (self, text + blanks);
    return end && s_scan_letters (self, text + blanks, end) && level_fits;
}

static void
s_on_line (reader_t *self, const char *text)
{
    size_t blanks = strspn (text, " \t");
    if (!text [blanks] || text [blanks] == '#')
        return;

    bool fits = s_scan (self, text, blanks);
    bool ignored = self->level > self->ignored;
    if (fits && ignored && self->below_setting)
        s_fault_about (self, text + blanks, strspn (text + blanks, NAME_LETTERS),
                       "is nested under a setting, which is not a section");
    if (fits || !ignored)
        self->below_setting = false;  //  Report only the first one
    if (ignored)
        return;

    self->ignored = fits ? UINT_MAX : self->level;
    zconfig_t *root = fits ? zconfig_str_load (text + blanks) : NULL;
    zconfig_t *item = root ? zconfig_child (root) : NULL;
    if (item)
        s_on_item (self, zconfig_name (item), zconfig_value (item));
    else if (fits)
        s_fault (self, "cannot be read as ZPL");
    zconfig_destroy (&root);
}

//  -------------------------------------------------------------------------------------
//  Reading

//  Returns the text as UTF-8, without its byte order mark. Frees the original.
static char *
s_decode (char *text, size_t *size)
{
    size_t mark;
    stint_bytes_t bytes = {(uint8_t *) text, *size};
    stint_text_t state = {.form = stint_text_form (bytes, true, &mark)};
    bytes = stint_text_skip (bytes, mark);
    char *decoded = stint_resize (NULL, STINT_TEXT_ROOM (bytes.size) + 1);
    if (state.form == STINT_TEXT_PLAIN)
        memcpy (decoded, bytes.data, *size = bytes.size);
    else
        *size = stint_text_decode (&state, bytes, true, (uint8_t *) decoded);
    decoded [*size] = 0;
    free (text);
    return decoded;
}

//  Returns the text of the file as UTF-8, or null after a fault.
static char *
s_read (stint_config_t *config, const char *filename, bool required)
{
    //  Nonblocking, because the file may be a pipe without a writer
    int handle = open (filename, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    FILE *file = handle >= 0 ? fdopen (handle, "r") : NULL;
    if (!file) {
        if (required || errno != ENOENT)
            stint_config_fault_add (config, false, "%s: %s", filename, strerror (errno));
        return NULL;
    }
    struct stat status;
    bool is_file = fstat (handle, &status) == 0 && S_ISREG (status.st_mode);
    char *text = stint_resize (NULL, FILE_SIZE_MAX + 1);
    size_t size = is_file ? fread (text, 1, FILE_SIZE_MAX + 1, file) : 0;
    const char *problem = NULL;
    if (!is_file)
        problem = "not a file";
    else if (ferror (file))
        problem = strerror (errno);
    else if (size > FILE_SIZE_MAX)
        problem = "more than 1 MiB; too large for a configuration file";
    else {
        text = s_decode (text, &size);
        problem = memchr (text, 0, size) ? "has a null byte; that is not valid text" : NULL;
    }
    fclose (file);
    if (!problem)
        return text;

    stint_config_fault_add (config, false, "%s: %s", filename, problem);
    free (text);
    return NULL;
}

static void
s_load (stint_config_t *self, const char *filename, bool required, bool secret)
{
    assert (self && filename);
    char *text = s_read (self, filename, required);
    if (!text)
        return;

    self->round++;
    reader_t reader = {
        .config = self, .filename = filename, .secret = secret, .ignored = UINT_MAX};
    for (char *line = text; *line && reader.number < FILE_LINES_MAX;) {
        size_t size = strcspn (line, "\r\n");
        char *next = line + size + (line [size] != 0);
        next += line [size] == '\r' && *next == '\n';
        line [size] = 0;
        reader.number++;
        s_on_line (&reader, line);
        line = next;
        if (*line && reader.number == FILE_LINES_MAX)
            stint_config_fault_add (self, false, "%s: more than %d lines", filename,
                                    FILE_LINES_MAX);
    }
    free (text);
}

void
stint_config_load_file (stint_config_t *self, const char *filename, bool required)
{
    s_load (self, filename, required, false);
}

void
stint_config_load_secret_file (stint_config_t *self, const char *filename)
{
    s_load (self, filename, true, true);
}
