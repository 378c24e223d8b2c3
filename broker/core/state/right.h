//  right: the groups to which an API key may push, and which it may serve and manage
//  SPDX-License-Identifier: MPL-2.0
//
//  A client with an API key has the rights of this key. A client that may connect without a
//  key, as a local user, has no right_t and may do everything.

#ifndef BROKER_RIGHT_H
#define BROKER_RIGHT_H

#include "common/proto/stint_stp.h"
#include "common/stint.h"

#define RIGHT_NAME_MAX STINT_KEY_NAME_MAX    //  Most bytes of a key's name
#define RIGHT_NAMES_MAX STINT_KEY_NAMES_MAX  //  Most bytes of a list of groups

#define RIGHT_NO_CLUSTER "the key may not manage the cluster: it takes a right to manage *"

typedef enum {
    RIGHT_PUSH,    //  Push tasks, see and cancel them, take their results
    RIGHT_SERVE,   //  Work on tasks
    RIGHT_MANAGE,  //  Change the group, delete its tasks; of a lock: break it
    RIGHT_SEE,     //  See tasks and their results, and change nothing
    RIGHT_KINDS
} right_kind_t;

//  The rights of one key. The rights are created outside of the core, which borrows them
//  while a session uses them. The rights may change at any time; the core checks them for
//  each message.

typedef struct {
    char name [RIGHT_NAME_MAX + 1];                  //  Name of the key
    char groups [RIGHT_KINDS][RIGHT_NAMES_MAX + 1];  //  Groups: "thumbs, etl-*"; "": none
    uint64_t max_tasks;                              //  Most unfinished tasks; 0: no limit
    uint64_t max_bytes;     //  Most bytes of unfinished tasks; 0: no limit
    uint64_t max_sessions;  //  Most connections; 0: no limit
    uint64_t sessions;      //  Present connections; counted by the core
    const char *refused;    //  Reason why the key is refused; null: it is valid
    bool own;               //  The key only sees its own tasks: see scope.h
    bool changed;           //  Changed since the last review: see core_rights_changed
} right_t;

//  Returns the rights of the valid key that owns tasks under this name, or null.
typedef const right_t *(right_find_fn) (void *argument, stint_bytes_t owner);

//  Returns true when a key has a right for the group with a name; "*" stands for all
//  groups.
bool right_has (const right_t *self, right_kind_t kind, stint_bytes_t name);

//  Returns true when a key may see tasks that others have pushed to a group. A key with the
//  scope "own" may do so only in groups that it may serve or manage, and in those that it
//  may see but not push to.
bool right_has_others (const right_t *self, stint_bytes_t name);

//  Returns true when the key has this name.
bool right_owns (const right_t *self, stint_bytes_t owner);

//  Returns true when the key has any right for the group, so that it may see tasks there.
bool right_sees (const right_t *self, stint_bytes_t name);

//  Returns true when the key has a right for the group that allows more than looking.
bool right_uses (const right_t *self, stint_bytes_t name);

#endif
