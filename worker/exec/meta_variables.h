//  meta_variables: the metadata of a task as variables for its program
//  SPDX-License-Identifier: MPL-2.0
//
//  $STINT_META has all metadata as a JSON object. Each value is also in a variable of its
//  own: "customer-id" is in $STINT_META_CUSTOMER_ID. But the trace of the task is in
//  $TRACEPARENT and $TRACESTATE, where libraries for tracing look for it.

#ifndef WORKER_META_VARIABLES_H
#define WORKER_META_VARIABLES_H

#include "common/proto/stint_meta.h"

#define META_VARIABLES (STINT_META_ENTRIES + 1)  //  Most variables

//  Returns true for a variable of the worker that the programs of tasks must not inherit: a
//  task without metadata or without a trace has none of these variables.
bool meta_variables_are (const char *variable);

//  Writes the variables, each as "NAME=value" in memory that the caller frees, and a null
//  behind the last one. If two names lead to the same variable, it has the first value.
void meta_variables_make (stint_bytes_t meta, char *variables [META_VARIABLES + 1]);

//  Returns the metadata as a JSON object that is a single word, "{}" if there is none, with
//  a character behind it, in memory that the caller frees.
char *meta_variables_word (stint_bytes_t meta, char end);

//  Returns that word in ASCII, for an HTTP header: servers disagree about the encoding of
//  other bytes. The caller frees it.
char *meta_variables_header (stint_bytes_t meta);

#endif
