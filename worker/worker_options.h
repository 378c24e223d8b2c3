//  worker_options: the options of stint-worker
//  SPDX-License-Identifier: MPL-2.0

#ifndef WORKER_OPTIONS_H
#define WORKER_OPTIONS_H

#include "common/net/stint_program.h"
#include "common/proto/stint_need.h"
#include "worker/exec/exec.h"
#include "worker/pool/pool.h"
#include "worker/post/post.h"

#define HOST_OFFER_SIZE (STINT_NEED_TEXT_MAX + 1)  //  Bytes of all offers
#define WORKER_OPTIONS_GROUPS 16                   //  Limit of groups
#define WORKER_OPTIONS_NAME 64  //  Limit in bytes for the name of a group or a worker

typedef struct {
    stint_config_t *config;     //  All options; contains the texts below
    stint_endpoint_t endpoint;  //  Endpoint of the broker, or a list
    const char *key_file;       //  Key file as given; null: none
    const char *group_list;     //  List of groups as given: "one,two"
    char groups [WORKER_OPTIONS_GROUPS][WORKER_OPTIONS_NAME + 1];  //  Names of the groups
    size_t group_count;                                            //  Number of groups
    char name [WORKER_OPTIONS_NAME + 1];                           //  Name of the worker
    bool named;                     //  Pass `name` to the workers of a pool
    char offers [HOST_OFFER_SIZE];  //  Offers of the worker; "": none
    exec_settings_t run;            //  How programs run
    post_settings_t post;           //  Where tasks are posted instead
    char *secret_file;              //  File from which post.secret was read; or null
    bool folders;                   //  Create a working directory for each program
    pool_settings_t pool;           //  The pool to start; limits.most is 0: none
    int64_t idle_ms;                //  Time without need after which to exit; 0: never
    bool member;                    //  This is a worker of a pool
    const char *log;                //  Level of the log
} worker_options_t;

//  Reads the command line and finds the broker. Borrows the arguments. Returns
//  STINT_PROGRAM_GO_ON, or an exit code: 0 after printing the help or the version, 64
//  after error messages.
int worker_options_load (worker_options_t *self, int argc, char **argv);

//  Returns the arguments for a worker of the pool, with a null at the end. `stays` is false
//  for a worker that may leave when it is idle. Sets *name to the index of the argument
//  with the worker's name, or to 0 if the worker has no name. Free the arguments with
//  worker_options_free_member.
char **worker_options_for_member (const worker_options_t *self, bool stays, size_t *name);
void worker_options_free_member (char ***argv_p);

//  Frees the options.
void worker_options_unload (worker_options_t *self);

//  ---------------------------------------------------------------------------------
//  The program: worker_program.c

#define WORKER_PROGRAM_FOLLOWS "--"  //  Value of --coproc if the program follows

//  Returns the index of the program after "--coproc --", or 0 if the command line does not
//  contain these words. If other options are between both, moves --coproc behind them.
int worker_program_find (int argc, char **argv);

//  Reads how the worker runs its program: --exec, --coproc, or `rest`, the words after
//  "--". Returns an error text, or null.
const char *worker_program_read (worker_options_t *self, char *const *rest);

//  Warns of texts in braces that are not what they seem to be.
void worker_program_warn (const worker_options_t *self);

//  ---------------------------------------------------------------------------------
//  --post: worker_post.c

//  Reads --post and its options, and refuses options that do not go with them. `rest` are
//  the words after "--". Returns false after an error message.
bool worker_post_read (worker_options_t *self, char *const *rest);

//  Loads libcurl and the secret, unless the worker runs programs or the workers run on
//  other machines. Returns false after an error message.
bool worker_post_prepare (worker_options_t *self);

//  ---------------------------------------------------------------------------------
//  --data: worker_roots.c

//  Sets `roots` and `reader` of the limits, or leaves them null if --data was not given.
//  Relative paths become absolute. `launched` is true if the workers run on other machines,
//  whose files cannot be checked here. Returns false after an error message.
bool worker_roots_read (const stint_config_t *config, bool launched,
                        program_limits_t *limits);

//  Writes the offers of the worker with the word "pieces" into `text`, which must have
//  STINT_NEED_TEXT_MAX + 1 bytes. `offers` may be null. Returns an error message or null.
const char *worker_roots_offer (const char *offers, char *text);

//  Frees what worker_roots_read has set.
void worker_roots_free (program_limits_t *limits);

//  ---------------------------------------------------------------------------------
//  The name of the machine among the offers: host_offer.c

//  Writes the offers of a worker and host=NAME into `offers`, which has HOST_OFFER_SIZE
//  bytes. `own` are the offers that the user has set, or null; their host=NAME stays. NAME
//  is `host` ($STINT_HOST) or, if that is null, the name of this machine up to its first
//  dot. Without a valid name, or without room for it, only the own offers are written.
//  Returns null, or an error text if the user has set invalid offers or an invalid name.
const char *host_offer_write (char *offers, const char *own, const char *host);

#endif
