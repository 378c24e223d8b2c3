//  launch_line: tells whether a launch command becomes the worker itself
//  SPDX-License-Identifier: MPL-2.0
//
//  A pool must know before the start whether a worker is its child, because a program reads
//  its devices at any time. Any program may pass its environment to another machine, as
//  sbatch does, so only the programs in which workers are written count.

#ifndef WORKER_LAUNCH_LINE_H
#define WORKER_LAUNCH_LINE_H

#include <stdbool.h>

//  Returns true if a shell line is one command, `exec PROGRAM ...`, that does not mention
//  STINT_LAUNCH, and PROGRAM is Python, Node, stint-node, stint-worker, or a compiled
//  program that has the symbol stint_worker_new. Expands variables in PROGRAM, and runs no
//  command.
bool launch_line_is_worker (const char *line);

#endif
