//  post_secret: the secret that a worker shares with a web application, and its file
//  SPDX-License-Identifier: MPL-2.0
//
//  The file has the form of Standard Webhooks 1.0.0: "whsec_" and 24 to 64 bytes in base64.

#ifndef WORKER_POST_SECRET_H
#define WORKER_POST_SECRET_H

#include "common/stint.h"

#define POST_SECRET_PREFIX "whsec_"
#define POST_SECRET_LEAST 24  //  Size in bytes of the shortest secret
#define POST_SECRET_MOST 64   //  Size in bytes of the longest secret

typedef struct {
    uint8_t bytes [POST_SECRET_MOST];  //  The key of the signatures
    size_t size;                       //  Number of bytes
} post_secret_t;

//  Reads the text of a file. The prefix is optional, and white space is ignored. Returns
//  false if the text is no secret.
bool post_secret_parse (post_secret_t *self, stint_bytes_t text);

//  Reads a file. Returns null, or an error message that the caller frees: the file cannot
//  be read, has no secret, or is readable for all users.
char *post_secret_load (post_secret_t *self, const char *path);

//  Returns the path of this user's default file, which the caller frees: stint/post-secret
//  in $XDG_CONFIG_HOME or ~/.config. Returns null if there is no home directory.
char *post_secret_path (void);

//  Creates a file with a random secret, and its directories, unless the file exists. Of
//  several workers that do so at once, all find the same secret. Returns 0 or an errno.
int post_secret_make (const char *path);

#endif
