//  remote_key: the credentials of this machine for S3 servers
//  SPDX-License-Identifier: MPL-2.0
//
//  They come from the environment or from the files of Amazon's tools, in this order:
//
//      AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY, AWS_SESSION_TOKEN
//      the section AWS_PROFILE, or "default", of ~/.aws/credentials
//      the same profile in ~/.aws/config
//
//  Without credentials, requests are not signed. The region comes from AWS_REGION,
//  AWS_DEFAULT_REGION, the profile, or is us-east-1.

#ifndef WORKER_REMOTE_KEY_H
#define WORKER_REMOTE_KEY_H

#include <stdbool.h>

typedef struct {
    char name [256];      //  Access key; empty if requests are not signed
    char secret [256];    //  Secret key
    char token [4096];    //  Session token, or empty
    char region [64];     //  Region
    char endpoint [512];  //  URL of the server, without a "/" at its end
    bool elsewhere;       //  There is no key, but the profile says where one can be got
} remote_key_t;

//  Reads the credentials. Returns null, or a message that says what is wrong with them.
const char *remote_key_read (remote_key_t *key);

#endif
