//  settings: the table of all settings of stint-broker, and their translation into options
//  SPDX-License-Identifier: MPL-2.0

#ifndef BROKER_SETTINGS_H
#define BROKER_SETTINGS_H

#include "broker/broker.h"
#include "common/config/stint_config.h"
#include "common/net/stint_key.h"

//  Returns a configuration with the table of settings and the defaults for the present
//  user.
stint_config_t *settings_new (void);

//  Adds the endpoints in the broker's key file, unless the configuration says where to
//  listen. An unreadable key file is reported as a fault of the configuration.
void settings_listen_by_key (stint_config_t *config);

//  Returns true when the configuration has endpoints but no tcp endpoint, although the
//  broker's key file names a tcp endpoint. The tcp endpoint in the key file is then in
//  `listen`, of `size` bytes.
bool settings_passes_over_key (const broker_options_t *options, char *listen, size_t size);

//  Returns $STINT_BROKER if no endpoint of the configuration is in it, although none was
//  chosen: the clients of the same shell then look elsewhere. Otherwise returns null.
const char *settings_misses_clients (const stint_config_t *config);

//  settings_options translates a configuration without faults. Borrows its texts. The
//  caller frees the arrays in the options with settings_clear.
broker_options_t settings_options (const stint_config_t *config);
void settings_clear (broker_options_t *options);

//  Loads the broker's own key, which all brokers of a cluster share, when one of them is
//  not on this machine. Returns false when the brokers need no key, or with an exit code in
//  *code and one line in `error`.
bool settings_cluster_key (const broker_options_t *options, stint_key_t *key, char *error,
                           size_t error_size, int *code);

//  Returns the default settings of groups, for a reload.
record_settings_t settings_defaults (const stint_config_t *config);

//  Returns which of these defaults the configuration leaves out.
state_presets_t settings_presets (const stint_config_t *config);

#endif
