//  stint_config_print: prints a configuration as ZPL, and compares two configurations
//  SPDX-License-Identifier: MPL-2.0

#include "common/config/stint_config_inside.h"
#include "common/containers/stint_memory.h"
#include "common/text/stint_text.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define COMMENT_COLUMN 44  //  Column where the help of a setting begins

//  Returns the length of the part of an option's path before "/*".
static size_t
s_open_size (const stint_option_t *option)
{
    const char *star = strchr (option->path, '*');
    return star ? (size_t) (star - option->path) - 1 : 0;
}

//  A function that is called for an option in the section with this name, or without a name
//  if the path of the option has no "*".
typedef void (visit_fn) (void *argument, const stint_option_t *option, const char *name);

//  Visits the options of a path with "*", from the row `first` to the one before `end`, in
//  each section of a configuration that the configuration `known` does not have.
static void
s_visit_sections (const stint_config_t *self, const stint_config_t *known, size_t first,
                  size_t end, visit_fn *visit, void *argument)
{
    char section [STINT_CONFIG_PATH_MAX];
    snprintf (section, sizeof section, "%.*s", (int) s_open_size (self->options [first]),
              self->options [first]->path);
    size_t names = stint_config_names (self, section);
    for (size_t place = 0; place < names; place++) {
        const char *name = stint_config_name (self, section, place);
        for (size_t at = first;
             at < end && !(known && stint_config_find_section (known, section, name)); at++)
            visit (argument, self->options [at], name);
    }
}

//  Visits all options that a file can have, in the order of the table. In `other`, which
//  may be null, only the sections that the first configuration does not have are visited.
static void
s_visit (const stint_config_t *self, const stint_config_t *other, visit_fn *visit,
         void *argument)
{
    const stint_option_t **options = self->options;
    for (size_t at = 0, end; at < self->option_count; at = end) {
        size_t size = s_open_size (options [at]);
        end = at + 1;
        if (size == 0 && strchr (options [at]->path, '/'))
            visit (argument, options [at], NULL);
        if (size == 0)
            continue;
        while (end < self->option_count && s_open_size (options [end]) == size
               && memcmp (options [end]->path, options [at]->path, size) == 0)
            end++;
        s_visit_sections (self, NULL, at, end, visit, argument);
        if (other)
            s_visit_sections (other, self, at, end, visit, argument);
    }
}

//  -------------------------------------------------------------------------------------
//  ZPL

//  The state of printing.

typedef struct {
    const stint_config_t *config;         //  Configuration to print
    FILE *file;                           //  Output
    char before [STINT_CONFIG_PATH_MAX];  //  Path of the previous line
} writer_t;

//  Prints a line for each section of a path that was not printed yet. Returns the
//  indentation level of the line that follows.
static int
s_print_sections (writer_t *self, const char *path)
{
    int level = 0;
    const char *next = path;
    const char *slash;
    while ((slash = strchr (next, '/'))) {
        size_t size = (size_t) (slash - path) + 1;
        if (strncmp (self->before, path, size) != 0) {
            fprintf (self->file, "%s%*s%.*s\n", level ? "" : "\n", level * 4, "",
                     (int) (slash - next), next);
            //  All sections below are new, too
            self->before [0] = 0;
        }
        next = slash + 1;
        level++;
    }
    snprintf (self->before, sizeof self->before, "%s", path);
    return level;
}

//  Returns a text as a ZPL value, or null if ZPL, which has quotes but no escapes, cannot
//  express the text. The caller frees the result.
static char *
s_quoted (const stint_option_t *option, const char *text)
{
    bool is_text = option->type == STINT_OPTION_TEXT || option->type == STINT_OPTION_LIST
                   || option->type == STINT_OPTION_PATH;
    if (!stint_text_is_utf8 (stint_bytes_of (text)))
        return NULL;
    for (const char *letter = text; *letter; letter++) {
        if ((unsigned char) *letter < 0x20 || *letter == 0x7f)
            return NULL;
    }
    const char *quote = "\"";
    if (!is_text)
        quote = "";
    else if (strchr (text, '"'))
        quote = "'";
    if (*quote && strchr (text, *quote)) {
        //  A text with both kinds of quotes is valid only without quotes around it
        if (strchr (" \"'", text [0]) || strchr (text, '#')
            || text [strlen (text) - 1] == ' ')
            return NULL;
        quote = "";
    }
    return stint_format ("%s%s%s", quote, text, quote);
}

//  Prints a setting with its help. If `text` is null, the setting is printed as a comment.
static void
s_print_setting (writer_t *self, const stint_option_t *option, const char *path,
                 const char *text, const char *help)
{
    int level = s_print_sections (self, path);
    const char *slash = strrchr (path, '/');
    char *quoted = text ? s_quoted (option, text) : NULL;
    const char *shown = quoted ? quoted : option->argument ? option->argument : "VALUE";
    if (text && !quoted)
        help = "set, but ZPL cannot hold the value";
    int used = fprintf (self->file, "%*s%s%s = %s", level * 4, "", quoted ? "" : "#   ",
                        slash + 1, shown);
    if (help)
        fprintf (self->file, "%*s#   %s", used < COMMENT_COLUMN ? COMMENT_COLUMN - used : 1,
                 "", help);
    fputc ('\n', self->file);
    free (quoted);
}

static void
s_print_value (void *argument, const stint_option_t *option, const char *name)
{
    writer_t *self = argument;
    char path [STINT_CONFIG_PATH_MAX];
    stint_config_path (option, name, path);
    const stint_value_t *value = stint_config_effective (self->config, option, name);
    if (value->count == 0)
        s_print_setting (self, option, path, NULL, option->help);
    for (size_t at = 0; at < value->count; at++)
        s_print_setting (self, option, path, value->texts [at], at ? NULL : option->help);
}

void
stint_config_print (const stint_config_t *self, FILE *file)
{
    assert (self && file);
    writer_t writer = {.config = self, .file = file};
    fputs ("#   ZPL: four spaces a level\n", file);
    s_visit (self, NULL, s_print_value, &writer);
}

//  -------------------------------------------------------------------------------------
//  Comparison

//  The state of a comparison.

typedef struct {
    const stint_config_t *before;    //  Configuration in force
    const stint_config_t *after;     //  New configuration
    stint_config_change_fn *change;  //  Called for each difference
    void *argument;                  //  Argument of change
    size_t restarts;                 //  Number of changes that need a restart
    const char *name;                //  Name of the current section
    bool in_before;                  //  The old configuration has this section
    bool in_after;                   //  The new configuration has this section
} comparison_t;

//  Returns the texts of a list joined with ", ", or null if the list is empty. The caller
//  frees the result.
static char *
s_joined (const stint_value_t *value)
{
    char *joined = NULL;
    for (size_t at = 0; value && at < value->count; at++) {
        char *before = joined;
        joined = stint_format ("%s%s%s", before ? before : "", before ? ", " : "",
                               value->texts [at]);
        free (before);
    }
    return joined;
}

//  Returns true if both values are equal, even if written differently, as "60s" and "1m".
static bool
s_same (const stint_value_t *one, const stint_value_t *other)
{
    size_t one_count = one ? one->count : 0;
    if (one_count != (other ? other->count : 0))
        return false;
    if (one_count == 0)
        return true;
    if (one->option->type != STINT_OPTION_TEXT && one->option->type != STINT_OPTION_LIST
        && one->option->type != STINT_OPTION_PATH)
        return one->number == other->number;

    for (size_t at = 0; at < one_count; at++) {
        if (strcmp (one->texts [at], other->texts [at]) != 0)
            return false;
    }
    return true;
}

static void
s_tell (comparison_t *self, const char *path, const char *before, const char *after,
        bool reloadable)
{
    self->restarts += !reloadable;
    if (self->change)
        self->change (path, before, after, reloadable, self->argument);
}

//  Compares the sections with a name themselves, before their options.
static void
s_compare_section (comparison_t *self, const stint_option_t *option, const char *name)
{
    char path [STINT_CONFIG_PATH_MAX];
    snprintf (path, sizeof path, "%.*s", (int) s_open_size (option), option->path);
    self->name = name;
    self->in_before = !name || stint_config_find_section (self->before, path, name);
    self->in_after = !name || stint_config_find_section (self->after, path, name);
    if (self->in_before == self->in_after)
        return;

    size_t used = strlen (path);
    snprintf (path + used, sizeof path - used, "/%s", name);
    s_tell (self, path, self->in_before ? "" : NULL, self->in_after ? "" : NULL,
            option->reloadable);
}

//  Compares one option. In a missing section the option has no value.
static void
s_compare_value (void *argument, const stint_option_t *option, const char *name)
{
    comparison_t *self = argument;
    if (name != self->name)
        s_compare_section (self, option, name);
    const stint_value_t *before =
        self->in_before ? stint_config_effective (self->before, option, name) : NULL;
    const stint_value_t *after =
        self->in_after ? stint_config_effective (self->after, option, name) : NULL;
    if (s_same (before, after))
        return;

    char path [STINT_CONFIG_PATH_MAX];
    char *before_text = s_joined (before);
    char *after_text = s_joined (after);
    stint_config_path (option, name, path);
    s_tell (self, path, before_text, after_text, option->reloadable);
    free (before_text);
    free (after_text);
}

size_t
stint_config_compare (const stint_config_t *self, const stint_config_t *other,
                      stint_config_change_fn *change, void *argument)
{
    assert (self && other && self->option_count == other->option_count);
    comparison_t comparison = {.before = self,
                               .after = other,
                               .change = change,
                               .argument = argument,
                               .in_before = true,
                               .in_after = true};
    s_visit (self, other, s_compare_value, &comparison);
    return comparison.restarts;
}

int
stint_config_end_print (const char *program)
{
    if (fflush (stdout) == 0 && !ferror (stdout))
        return 0;
    fprintf (stderr, "%s: cannot write the output: %s\n", program, strerror (errno));
    return 74;
}
