//  command_options: macros for tables of options, and the tables that commands share
//  SPDX-License-Identifier: MPL-2.0
//
//  A command has a struct for the values of its options, and defines OPTIONS_TYPE as this
//  struct before the table. A row does not compile unless its member has the type that the
//  parser stores. The command finds the struct in call->options. Texts in it are borrowed
//  from the command line, and an option that was not given is null, 0 or false, unless the
//  command has `defaults`.

#ifndef CLIENT_COMMAND_OPTIONS_H
#define CLIENT_COMMAND_OPTIONS_H

#include "client/cli/call/command.h"

#include <limits.h>
#include <stddef.h>

//  The type of the member for each kind of option.
#define OPTION_TYPE_BOOLEAN bool
#define OPTION_TYPE_TEXT const char *
#define OPTION_TYPE_PATH const char *
#define OPTION_TYPE_CHOICE const char *
#define OPTION_TYPE_COUNT int64_t
#define OPTION_TYPE_DURATION int64_t
#define OPTION_TYPE_SIZE int64_t
#define OPTION_TYPE_LIST command_meta_t

//  The offset of a member of OPTIONS_TYPE, which must have this type.
#define OPTION_OFFSET(member, type)                                                        \
    _Generic(((OPTIONS_TYPE *) NULL)->member, type : offsetof (OPTIONS_TYPE, member))

//  A row of a table of options. The arguments of this macro are the type, the long name,
//  the letter or 0, the member of OPTIONS_TYPE for the value, the name of the value in
//  the help, the smallest and the largest value, and a line of help.

#define OPTION_ROW(kind, name, short, property, value, least, most, text)                  \
    {                                                                                      \
        .row = {.type = STINT_OPTION_##kind,                                               \
                .flag = name,                                                              \
                .letter = short,                                                           \
                .argument = value,                                                         \
                .minimum = least,                                                          \
                .maximum = most,                                                           \
                .help = text},                                                             \
        .offset = OPTION_OFFSET (property, OPTION_TYPE_##kind)                             \
    }

//  An option without a value, stored as a bool.
#define OPTION_SWITCH(name, letter, property, help)                                        \
    OPTION_ROW (BOOLEAN, name, letter, property, NULL, 0, 0, help)

//  A text of at least one byte, stored as a const char *.
#define OPTION_TEXT(name, letter, property, value, help)                                   \
    OPTION_ROW (TEXT, name, letter, property, value, 1, INT_MAX, help)

//  A path of at least one byte, stored as a const char *. A "~" at the beginning of the
//  path is replaced by the home directory.
#define OPTION_PATH(name, letter, property, value, help)                                   \
    OPTION_ROW (PATH, name, letter, property, value, 1, PATH_MAX, help)

//  A number, stored as an int64_t.
#define OPTION_COUNT(name, letter, property, value, least, most, help)                     \
    OPTION_ROW (COUNT, name, letter, property, value, least, most, help)

//  A size in bytes above 0, stored as an int64_t.
#define OPTION_SIZE(name, letter, property, help)                                          \
    OPTION_ROW (SIZE, name, letter, property, "SIZE", 1, INT64_MAX / 4, help)

//  A duration above 0, stored as an int64_t in milliseconds.
#define OPTION_TIME(name, letter, property, most, help)                                    \
    OPTION_ROW (DURATION, name, letter, property, "TIME", 1, most, help)

//  The last row of each table of options.
#define OPTIONS_END                                                                        \
    {                                                                                      \
        .row = {.flag = NULL }                                                             \
    }

//  Mistakes in a command line. command_check prints an error message about the first one
//  that was made, and returns an exit code.

typedef struct {
    bool made;         //  The command line has this mistake
    const char *what;  //  What the mistake is
    const char *hint;  //  What helps, or null
} command_mistake_t;

int command_check (const command_call_t *call, const command_mistake_t *mistakes,
                   size_t count);

//  Prints a warning about each mistake that was made, for those that do no harm.
void command_warn (const command_call_t *call, const command_mistake_t *mistakes,
                   size_t count);

extern const command_option_t options_common [];  //  Options of all commands

#endif
