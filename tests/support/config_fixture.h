//  config_fixture: options and helpers that the tests of stint_config share
//  SPDX-License-Identifier: MPL-2.0

#ifndef CONFIG_FIXTURE_H
#define CONFIG_FIXTURE_H

#include "common/config/stint_config.h"
#include "tests/support/check.h"

#define FIXTURE_TOLD_MAX 1024  //  Bytes that fixture_on_change may fill

//  Returns a configuration whose table has options of all types.
stint_config_t *fixture_new (void);

//  Writes a text into a temporary file, and loads this file as a configuration.
void fixture_load (stint_config_t *config, const char *text);

//  Writes bytes, which may include zeros, into a temporary file, and loads this file as a
//  configuration.
void fixture_load_bytes (stint_config_t *config, const void *text, size_t size);

//  Returns the name of the temporary configuration file.
const char *fixture_file (void);

//  Loads a command line of up to fifteen words; the argument after the last word is null.
int fixture_flags (stint_config_t *config, const char *const *words);

#define FLAGS(config, ...)                                                                 \
    fixture_flags ((config), (const char *const []){__VA_ARGS__, NULL})

//  Returns all errors of the configuration as one text, with "FILE" in place of the name
//  of the file. The text is valid until the next call.
const char *fixture_faults (const stint_config_t *config);

//  Returns what a function prints to a stream; the caller frees the text.
char *fixture_printed (const stint_config_t *config,
                       void (*print) (const stint_config_t *config, FILE *file));

//  Appends a line about a changed option to the text that `argument` points to.
stint_config_change_fn fixture_on_change;

//  Seeds the random numbers from check_seed.
void fixture_seed (void);

//  Returns a random number that is less than the limit.
size_t fixture_random (size_t limit);

#endif
