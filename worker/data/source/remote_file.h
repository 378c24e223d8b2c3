//  remote_file: reads parts of a file at a web server
//  SPDX-License-Identifier: MPL-2.0
//
//  When an answer breaks off, the next request begins behind the last byte that arrived.
//  The file must have the same version and size in all answers: mixed content is an error.

#ifndef WORKER_REMOTE_FILE_H
#define WORKER_REMOTE_FILE_H

#include "worker/data/source/remote_call.h"

typedef struct remote_file remote_file_t;

//  Returns false, with an error message, if the file is no longer the one that was opened.
//  It is called before each request that continues or repeats another one.
typedef bool (remote_check_fn) (void *argument, char *fault);

typedef struct {
    const char *location;     //  Location for messages, without a query
    const char *hint;         //  Advice if the server refuses the credentials
    const char *secret;       //  Text that messages must not contain, or null
    const char *url;          //  URL of the file
    const remote_key_t *key;  //  Key that signs the requests, or null; copied
    bool netrc;               //  ~/.netrc may have a password
    remote_hadoop_t *hadoop;  //  The nodes, for a file in HDFS, or null; borrowed
    int64_t size;             //  Size of the file, or -1 to ask the server
    remote_check_fn *check;   //  For servers whose answers name no version, or null
    void *argument;           //  Its first argument
} remote_file_options_t;

//  Opens a file. Returns null after an error.
remote_file_t *remote_file_new (const remote_file_options_t *options, char *fault);

//  The functions for data_source_kind_t.
uint64_t remote_file_size (const remote_file_t *self);
bool remote_file_begin (void *self, uint64_t from, uint64_t until, char *fault);
ssize_t remote_file_read (void *self, uint8_t *bytes, size_t room, char *fault);
void remote_file_close (void *self);
stint_piece_version_t remote_file_version (const void *self);

#endif
