//  map_claim: keeps the results of two runs apart in the folder of --out
//  SPDX-License-Identifier: MPL-2.0
//
//  Results are files named 1, 2, 3 and so on. Those of an earlier run would remain where a
//  task fails, and behind the end of a shorter list. So a folder with results is refused,
//  except for the run that has written them: the symbolic link .stint-run has its name. No
//  file of an earlier run is deleted or replaced.

#ifndef CLIENT_MAP_CLAIM_H
#define CLIENT_MAP_CLAIM_H

#include "client/cli/call/known_batch.h"
#include "common/stint.h"

//  Longest name of a run, with the final null
#define MAP_CLAIM_SIZE (BATCH_WORD_SIZE + 24)

//  Returns an exit code, after an error message if the folder has results. A folder that
//  does not exist has none.
int map_claim_check (const char *folder);

//  Writes the name of the run whose results are those of a batch, which is an answer of
//  known_batch_find. Returns `run`.
char *map_claim_name (stint_bytes_t batch, char run [MAP_CLAIM_SIZE]);

//  Reserves an existing folder for a run. `begun` is true if the run may have written
//  results before; a folder whose results name no run then counts as its own. Sets *lock to
//  a descriptor, also after an error, or to -1; the folder is locked until the caller
//  closes it. Returns an exit code, after an error message if the folder has results of
//  another run, or if another process writes to it.
int map_claim (const char *folder, const char *run, bool begun, int *lock);

//  Returns an exit code, after an error message if the folder has a result that was not
//  written since map_claim has set `lock`. For runs that write all of their results at
//  once.
int map_claim_check_rest (const char *folder, int lock);

#endif
