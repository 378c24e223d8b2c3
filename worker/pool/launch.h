//  launch: asks the broker for the workers that a pool has launched elsewhere
//  SPDX-License-Identifier: MPL-2.0
//
//  Workers that a pool launches (--launch) may run on any machine. Each launched worker has
//  the name of the pool with a number. The pool asks the broker once a second which
//  launched workers are connected, and tells them to drain when the pool ends.

#ifndef WORKER_LAUNCH_H
#define WORKER_LAUNCH_H

#include "worker/pool/pool.h"

typedef struct launch launch_t;

//  Creates the state for the workers NAME/1 to NAME/MOST. Borrows the name. key_file is the
//  key file for asking the broker, and may be null. Aborts when memory runs out.
launch_t *launch_new (const char *endpoint, const char *key_file, const char *name,
                      uint32_t most);

//  Frees the state and sets the caller's pointer to null.
void launch_destroy (launch_t **self_p);

//  Tells the pool which workers are connected, at most once a second. Waits up to a
//  second for the broker's answer. `connected` is false if the broker is unreachable.
void launch_turn (launch_t *self, pool_t *pool, bool connected, int64_t now);

//  Tells all workers of the pool to drain, including those that connect later.
void launch_stop (launch_t *self);

//  Returns the latest time for the next call of launch_turn.
int64_t launch_deadline (const launch_t *self);

#endif
