//  key_spread: waits until the brokers of a cluster have a change of a key
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_KEY_SPREAD_H
#define CLIENT_KEY_SPREAD_H

#include "client/cli/local/key_folder.h"

typedef enum {
    KEY_SPREAD_ALONE,  //  The folder is not of a cluster's broker
    KEY_SPREAD_ALL,    //  All brokers have the change
    KEY_SPREAD_MOST,   //  The cluster has it, but some brokers do not yet
    KEY_SPREAD_NONE    //  The cluster does not know the change yet
} key_spread_t;

//  Waits for some seconds until a public half is valid, or revoked, at all brokers. Writes
//  the number of brokers into `count`. Writes into `rest` which of them do not have the
//  change or, for KEY_SPREAD_NONE, the reason.
key_spread_t key_spread_await (const key_folder_t *folder, const char *public_key,
                               bool revoked, size_t *count, char *rest, size_t rest_size);

#endif
