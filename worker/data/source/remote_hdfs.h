//  remote_hdfs: files in Hadoop's file system, by WebHDFS
//  SPDX-License-Identifier: MPL-2.0
//
//  A location is webhdfs://HOST:PORT/PATH, or swebhdfs:// for https, with the port of the
//  name node's web server (9870 and 9871 if there is none). The path is written as it is,
//  without percent-encoding. Gateways (HttpFS) work, too.
//
//      HADOOP_USER_NAME   name of the user; the name of the process's user if it is not set
//      HADOOP_TOKEN       delegation token of GETDELEGATIONTOKEN; replaces the name

#ifndef WORKER_REMOTE_HDFS_H
#define WORKER_REMOTE_HDFS_H

#include "worker/data/source/data_source.h"
#include "worker/data/source/remote_call.h"

#include <jansson.h>

typedef struct {
    char *location;      //  The location
    const char *path;    //  Path of the file, in the location
    remote_text_t base;  //  URL of the file system's root
    remote_text_t who;   //  Parameter that identifies the user
    const char *token;   //  Delegation token, or null
    remote_call_t call;  //  Connection to the name node
} remote_hdfs_t;

//  Splits a location and reads the credentials. Returns false after an error.
bool remote_hdfs_init (remote_hdfs_t *self, const char *location, char *fault);
void remote_hdfs_clear (remote_hdfs_t *self);

//  Adds the URL of an operation on a path to a text.
void remote_hdfs_add_url (const remote_hdfs_t *self, const char *path,
                          const char *operation, remote_text_t *url);

//  Sends an operation to the name node. Returns its answer, which may be an empty object,
//  or null after an error.
json_t *remote_hdfs_ask (remote_hdfs_t *self, const char *method, const char *path,
                         const char *operation, char *fault);

//  The functions for data_source_kind_t.
bool remote_hdfs_list (const char *location, data_found_fn *found, void *argument,
                       char *fault);
bool remote_hdfs_store (const char *location, const char *path, char *fault);

#endif
