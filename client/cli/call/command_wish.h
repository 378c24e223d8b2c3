//  command_wish: the options of key, mapreduce, of commands that watch, and about steps
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_COMMAND_WISH_H
#define CLIENT_COMMAND_WISH_H

#include <stdbool.h>
#include <stdint.h>

//  All texts are borrowed from the command line. An option that was not given is null or 0,
//  if its comment does not say otherwise.

//  Options of key.

typedef struct {
    const char *listen;       //  init: --listen
    const char *address;      //  init: --address
    const char *role;         //  new: --role
    const char *push;         //  new: --push
    const char *serve;        //  new: --serve
    const char *manage;       //  new: --manage
    const char *see;          //  new: --see
    const char *scope;        //  new: --scope
    int64_t max_tasks;        //  new: --max-tasks
    const char *max_bytes;    //  new: --max-bytes
    int64_t max_connections;  //  new: --max-connections
    const char *out;          //  new, rotate: --out
    bool http;                //  new, rotate: --http
    bool finish;              //  rotate, init: --finish
    bool renew;               //  init: --renew
} key_wish_t;

//  Options of mapreduce.

typedef struct {
    const char *map;      //  --map: shell line for each piece
    const char *map2;     //  --map2: the same for the second input
    const char *reduce;   //  --reduce: shell line for each partition
    const char *combine;  //  --combine: shell line for the output of --map
    bool count;           //  --count
    bool sum;             //  --sum
    int64_t key;          //  --key: number of fields; -1 if not given
    const char *shuffle;  //  --shuffle: folder or URL that all workers reach
    const char *records;  //  --records: how records end
    int64_t split;        //  --split: size of a piece in bytes
    int64_t partitions;   //  --partitions
    int64_t memory;       //  --memory: limit for sorting in bytes
} reduce_wish_t;

//  Options of alerts, notify and top.

typedef struct {
    int64_t late_ms;      //  --late
    const char *program;  //  notify: --exec
    const char *file;     //  notify: --state
    int64_t hold_ms;      //  notify: --hold
    int64_t repeat_ms;    //  notify: --repeat
    int64_t gap_ms;       //  notify: --gap
    int64_t every_ms;     //  notify, top: --every
    bool all;             //  notify: --all
    bool once;            //  notify: --once
    const char *sort;     //  top: --sort
    const char *worker;   //  events: --worker
    int64_t task;         //  events: --task
    int64_t since_ms;     //  events: --since
} watch_wish_t;

//  Options of seen, note and maintenance.

typedef struct {
    const char *from;   //  maintenance: --from
    const char *until;  //  --until
    bool remove;        //  --remove
} mark_wish_t;

//  Options of step and retry.

typedef struct {
    bool once;            //  step: --at-most-once
    int64_t delay_ms;     //  step: --delay
    const char *at;       //  step: --at
    const char *map;      //  step: --map
    const char *message;  //  step: --message
    int64_t within_ms;    //  step: --within
    const char *other;    //  step: --default
    const char *from;     //  retry: --from
    const char *given;    //  retry: --step
} step_wish_t;

#endif
