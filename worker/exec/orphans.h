//  orphans: ends processes that programs have left behind, also outside their group
//  SPDX-License-Identifier: MPL-2.0
//
//  When the parent of a process ends, the worker becomes the parent of this process,
//  whatever its process group or session. $STINT_SLOT and $STINT_WORKER in the environment
//  of the process identify the task program that has started the process. If this program
//  has ended, the process is killed. A process without these variables may continue while
//  any program is running that is older than the process, because this program may have
//  started it.

#ifndef WORKER_ORPHANS_H
#define WORKER_ORPHANS_H

#include "worker/exec/slot.h"

#define ORPHANS_NAME SLOT_HOLDER  //  Size of the name of a process, with the final null

typedef bool (orphans_fn) (pid_t pid, const void *argument);

//  Calls a function for each child of a process; those of this one include orphans. Returns
//  how often the function has returned true.
size_t orphans_each (pid_t parent, orphans_fn *fn, const void *argument);

//  Returns true if a process that the ended program of a slot has left behind is at work:
//  it uses the processor or the disk, and does not wait for an event. Sets `name` to the
//  name of one such process, at work or not; "": there is none, or it cannot be found.
bool orphans_work (const slot_t *slot, const char *worker, char name [ORPHANS_NAME]);

//  Kills orphans whose program has ended, and reaps orphans that have ended by
//  themselves. Returns their number. Repeat the call until it returns 0, because further
//  orphans may appear. Does nothing if the kernel does not list the children of a
//  process. Any child but the programs and the guard counts as an orphan.
size_t orphans_end (const slot_t *slots, const exec_settings_t *settings);

//  Reaps orphans that have ended by themselves, up to the first ended program, whose end
//  leads to a call of orphans_end.
void orphans_reap (const slot_t *slots, uint32_t count);

//  Kills all child processes and their descendants, and waits for them. A process that
//  must not be killed, because it belongs to another user, continues.
void orphans_end_all (void);

#endif
