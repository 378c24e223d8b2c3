//  stint_config: the settings of a program, from one table of options
//  SPDX-License-Identifier: MPL-2.0
//
//  A setting gets its value from a flag, else from the environment, else from a ZPL file,
//  else from its default, in whatever order these sources are loaded. Each error in a
//  source becomes a fault: a line for users that names the place of the error. Loading
//  continues after a fault, so that a user sees all faults together. A program must not use
//  the values of a configuration that has faults.

#ifndef STINT_CONFIG_H
#define STINT_CONFIG_H

#include "common/config/stint_option.h"

typedef struct stint_config stint_config_t;

//  Creates a configuration with all default values. The table of options is borrowed until
//  the configuration is destroyed. Asserts that the defaults are in range and that no path
//  or flag occurs twice.
stint_config_t *stint_config_new (const stint_option_t *options, size_t count);

//  Destroys the configuration and sets the caller's pointer to null.
void stint_config_destroy (stint_config_t **self_p);

//  Sets a default that is known only at run time; for a list option, adds a value. Copies.
void stint_config_set_default (stint_config_t *self, const char *path, const char *text);

//  Loads a ZPL file of at most 1 MiB and 10 000 lines. A missing file is a fault only if
//  `required` is true. Values of a later file replace values of an earlier file.
void stint_config_load_file (stint_config_t *self, const char *filename, bool required);

//  Loads a required file that holds a secret. Faults do not quote a malformed line.
void stint_config_load_secret_file (stint_config_t *self, const char *filename);

//  Loads the environment variables that the table names. An empty variable counts as unset.
void stint_config_load_environment (stint_config_t *self);

//  Loads the options of a command line (see stint_arguments.h) whose first word is the
//  program's name. The last value of an option wins; a list collects all values. Words that
//  are not options are kept as positionals. Returns the index in argv of the first word
//  after "--", or argc if no word follows. Borrows the words.
int stint_config_load_flags (stint_config_t *self, int argc, char *const *argv);

//  Return the number of positionals before "--", and the positional with an index.
size_t stint_config_positionals (const stint_config_t *self);
const char *stint_config_positional (const stint_config_t *self, size_t at);

//  Return the number of faults, and the fault with an index: "/etc/stint/broker.zpl:14:
//  ...", "--slots: ..." or "$STINT_STORE_DIR: ...". At most a hundred faults are kept.
size_t stint_config_faults (const stint_config_t *self);
const char *stint_config_fault (const stint_config_t *self, size_t at);

//  Adds a fault for the value at a path, for errors that the table of options cannot
//  express.
void stint_config_add_fault (stint_config_t *self, const char *path, const char *text);

//  Returns the exit code for a program that has loaded this configuration: 0 without
//  faults, 64 if only flags are wrong, else 78.
int stint_config_exit_code (const stint_config_t *self);

//  Return the value at a path, which may be in a named section ("groups/resize/max_tasks").
//  Each function asserts that the table has an option of the function's type at the path.
//  For an option without a value they return null, 0, false or an empty list. Returned
//  texts are valid until another source is loaded or the configuration is destroyed.
const char *stint_config_text (const stint_config_t *self, const char *path);
int64_t stint_config_number (const stint_config_t *self, const char *path);
bool stint_config_boolean (const stint_config_t *self, const char *path);
size_t stint_config_list_size (const stint_config_t *self, const char *path);
const char *stint_config_list_at (const stint_config_t *self, const char *path, size_t at);

//  Returns the index of the selected choice in the order of the table. stint_config_text
//  returns the choice, or a number, as it was written.
size_t stint_config_choice (const stint_config_t *self, const char *path);

//  Returns true if the value was set by a file, the environment or a flag.
bool stint_config_given (const stint_config_t *self, const char *path);

//  Returns the source of a value: "default", "/etc/stint/broker.zpl:14", "$STINT_STORE_DIR"
//  or "--store". The text is valid until another source is loaded or the configuration is
//  destroyed.
const char *stint_config_source (const stint_config_t *self, const char *path);

//  Return the number of sections that the files define under "groups", and the name of the
//  section with an index, in the order of the files.
size_t stint_config_names (const stint_config_t *self, const char *section);
const char *stint_config_name (const stint_config_t *self, const char *section, size_t at);

//  A function that is called for each difference between two configurations. `before` and
//  `after` are the values of an option as texts, or null if the option has no value; the
//  values of a list are joined with ", ". All texts are borrowed for the call.
typedef void (stint_config_change_fn) (const char *path, const char *before,
                                       const char *after, bool reloadable, void *argument);

//  Calls change for each difference from another configuration of the same tables, in the
//  order of the table. Returns how many of the differences take effect only after a
//  restart. Options that exist only as flags are not compared.
size_t stint_config_compare (const stint_config_t *self, const stint_config_t *other,
                             stint_config_change_fn *change, void *argument);

//  Prints a line of help for each flag, 80 columns wide.
void stint_config_print_help (const stint_config_t *self, FILE *file);

//  Ends a program that has only printed something. Returns 0 when standard output has taken
//  all of it, or 74 after an error message.
int stint_config_end_print (const char *program);

//  Prints all values as a ZPL file that can be loaded again, with the help as comments. An
//  option without a value, or with a value that ZPL cannot hold, is printed as a comment.
void stint_config_print (const stint_config_t *self, FILE *file);

#endif
