//  remote_hadoop: chooses among the nodes of a Hadoop cluster, and knows its exceptions
//  SPDX-License-Identifier: MPL-2.0
//
//  One of the name nodes is active, and the others refuse requests. It redirects each
//  transfer to a data node, and goes on offering a dead one for ten minutes, unless the
//  request excludes that node.

#ifndef WORKER_REMOTE_HADOOP_H
#define WORKER_REMOTE_HADOOP_H

#include "worker/data/source/data_exit.h"
#include "worker/data/source/remote_text.h"

#include <stdbool.h>

//  The usual ports of a name node's web server.
#define REMOTE_HADOOP_PORT "9870"
#define REMOTE_HADOOP_TLS_PORT "9871"

typedef struct {
    char **names;           //  URLs of the name nodes, as in http://HOST:PORT
    size_t count;           //  Number of name nodes
    size_t current;         //  The name node that is asked first
    bool found;             //  A name node has accepted a request
    remote_text_t avoided;  //  Data nodes that have failed: ADDRESS,ADDRESS
} remote_hadoop_t;

//  Reads the name nodes of a location, webhdfs://HOST:PORT,HOST:PORT/PATH. Returns its
//  path, or null if it has another form; then there is nothing to clear.
const char *remote_hadoop_init (remote_hadoop_t *self, const char *location);
void remote_hadoop_clear (remote_hadoop_t *self);

//  Returns false, with a message that says what to write instead, for an hdfs:// address.
bool remote_hadoop_check (const char *location, char *fault);

//  Adds the URL of a request at the current name node to a text. `request` is a path with a
//  query.
void remote_hadoop_add_url (const remote_hadoop_t *self, const char *request,
                            remote_text_t *url);

//  Excludes the data node of a URL from later requests, until `avoided` is reset.
void remote_hadoop_avoid (remote_hadoop_t *self, const char *url);

//  The meaning of an exception that another attempt would raise again.

typedef struct {
    const char *name;    //  Part of the name of the exception
    data_exit_t code;    //  Exit code
    const char *what;    //  What has happened
    const char *advice;  //  What helps; null: other credentials
} remote_exception_t;

//  Returns the meaning of an exception, or null if it is not known to be final. WebHDFS
//  gives status 403 to every IOException, so the status does not tell a denied permission
//  from a broken connection between two nodes.
const remote_exception_t *remote_hadoop_explain (const char *name, const char *message);

#endif
