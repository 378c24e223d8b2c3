//  stint_config_inside: private declarations of the stint_config sources
//  SPDX-License-Identifier: MPL-2.0

#ifndef STINT_CONFIG_INSIDE_H
#define STINT_CONFIG_INSIDE_H

#include "common/config/stint_config.h"

#define STINT_CONFIG_LEVELS 8      //  Most names in a path
#define STINT_CONFIG_NAME_MAX 128  //  Bytes of one name of a path
#define STINT_CONFIG_PATH_MAX (STINT_CONFIG_LEVELS * (STINT_CONFIG_NAME_MAX + 1))

//  The source of a value. Values of a later source in this enumeration replace those of an
//  earlier source.

typedef enum {
    STINT_SOURCE_DEFAULT,
    STINT_SOURCE_FILE,
    STINT_SOURCE_ENVIRONMENT,
    STINT_SOURCE_FLAG
} stint_source_t;

typedef struct {
    stint_source_t source;  //  The kind of source
    unsigned round;         //  Number of the file; values of a list add up within one round
    const char *where;      //  "/etc/stint/broker.zpl:14", "$STINT_STORE_DIR", "--store"
} stint_origin_t;

//  The value of an option. An option whose path has a "*" has one value for each section
//  that sets the option, and a default value without a section name.

typedef struct {
    const stint_option_t *option;  //  Row of the option in the table
    char *name;                    //  Section name in place of "*"; null for the default,
                                   //  or without "*"
    char **texts;                  //  Values as given; only a list has more than one
    size_t count;                  //  Number of texts
    int64_t number;                //  Parsed value, unless it is a text; for a choice its
                                   //  index
    stint_source_t source;         //  Kind of the source that set the value
    unsigned round;                //  Round of the source that set the value
    char *where;                   //  Place of the value, as messages show it
    unsigned file_round;           //  Number of the last file with this option, even if
                                   //  another source won
    unsigned file_line;            //  Line of the option in that file
} stint_value_t;

//  A section in a configuration file.

typedef struct {
    char *section;   //  First name of the path: "groups"
    char *name;      //  Second name of the path: "resize"
    unsigned round;  //  Number of the last file with this section
    unsigned line;   //  Line of the section in that file
} stint_section_t;

struct stint_config {
    const stint_option_t **options;  //  Rows of all tables
    size_t option_count;             //  Number of options
    stint_value_t *values;           //  Values of all options and named sections
    size_t value_count;              //  Number of values
    stint_section_t *sections;       //  Sections in the order of the files
    size_t section_count;            //  Number of sections
    char **faults;                   //  One readable line for each error
    size_t fault_count;              //  Number of faults
    bool usage;                      //  A flag has an error
    bool settings;                   //  A file or a variable has an error
    const char **positionals;        //  Words that are not flags; borrowed
    size_t positional_count;         //  Number of positionals
    unsigned round;                  //  Number of files loaded so far
};

//  How a path in a file matches the path of an option, which may contain "*".

typedef enum {
    STINT_MATCH_NONE,
    STINT_MATCH_SECTION,  //  The path is the beginning of the pattern
    STINT_MATCH_OPTION    //  The path matches the whole pattern
} stint_match_kind_t;

typedef struct {
    stint_match_kind_t kind;                //  Kind of the match
    char name [STINT_CONFIG_NAME_MAX + 1];  //  Name in the path that matched "*"; "" if
                                            //  there is none
    const char *rest;                       //  Remainder of the pattern after the path
    bool named;                             //  The last name of the path matched "*"
} stint_match_t;

//  Compares a path in a file with the path of an option, which may contain "*".
stint_match_t stint_config_match (const char *pattern, const char *path);

//  Writes the path of an option, with `name` in place of "*", into `path`, which must have
//  STINT_CONFIG_PATH_MAX bytes.
void stint_config_path (const stint_option_t *option, const char *name, char *path);

//  Sets the value of an option in the section `name`, or adds a fault if the value is
//  invalid. `name` may be null. Copies.
void stint_config_put (stint_config_t *self, const stint_option_t *option, const char *name,
                       const stint_origin_t *origin, const char *text);

//  Returns the value of an option in a section, and creates it if necessary. Valid until
//  the next call.
stint_value_t *stint_config_value (stint_config_t *self, const stint_option_t *option,
                                   const char *name);

//  Returns the value in effect: the value of the section, or else the default.
const stint_value_t *stint_config_effective (const stint_config_t *self,
                                             const stint_option_t *option,
                                             const char *name);

//  Returns a section, or null if the files do not have it.
const stint_section_t *stint_config_find_section (const stint_config_t *self,
                                                  const char *section, const char *name);

//  Returns a section, and adds it if necessary. Valid until the next call.
stint_section_t *stint_config_section (stint_config_t *self, const char *section,
                                       const char *name);

//  Adds a fault. `usage` is true if the error is in a flag.
void stint_config_fault_add (stint_config_t *self, bool usage, const char *format, ...)
    __attribute__ ((format (printf, 3, 4)));

#endif
