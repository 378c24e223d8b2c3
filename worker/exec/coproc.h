//  coproc: encodes tasks for a resident program, and parses its answers; pure
//  SPDX-License-Identifier: MPL-2.0
//
//  A resident program (--coproc) runs one task after another. The program reads each task
//  from standard input: a line, followed by the payload. The program must answer on
//  standard output before it gets the next task:
//
//      5 812 1 1099511627779 upper     size of the payload, task, attempt, fence, group
//      hello
//
//      done SIZE             success; SIZE bytes of result follow this line
//      retry TEXT            failure; the task is retried while it has attempts left
//      later [TIME] TEXT     retry later, as in "later 30s"; the attempt does not count
//      refuse TEXT           failure; another attempt would fail too
//
//  Empty lines after an answer are ignored, so a result may end in a newline.
//
//  Filters that do not know this protocol, such as awk, jq and sed, use lines instead:
//  each payload is a line, and so is each result.

#ifndef WORKER_COPROC_H
#define WORKER_COPROC_H

#include "worker/exec/program.h"
#include "worker/exec/verdict.h"

#define COPROC_ASK_MAX 384  //  Size of the line before a payload, with the final null

typedef enum {
    COPROC_PART,   //  The answer is incomplete
    COPROC_WHOLE,  //  The answer is complete
    COPROC_WRONG   //  The output is not an answer
} coproc_state_t;

//  An answer while it is parsed. Initially all members are zero.

typedef struct {
    verdict_t verdict;  //  VERDICT_DONE, _RETRY, _LATER or _REFUSED; 0: unknown
    int64_t delay_ms;   //  With "later": the requested delay; 0: none
    size_t at;          //  Offset of the result or text, or of an invalid output
    size_t size;        //  Size of the result, text or invalid output
} coproc_answer_t;

//  Writes the line that precedes a payload on the standard input of the program. Returns
//  its length.
size_t coproc_ask (const program_task_t *task, char text [COPROC_ASK_MAX]);

//  Parses the output that the program has written since it got the task. The first `seen`
//  bytes were already parsed by the previous call for the same answer.
coproc_state_t coproc_read (bool lines, stint_bytes_t bytes, size_t seen,
                            coproc_answer_t *answer);

//  Returns true if output that the program has written without a task can be ignored.
bool coproc_may_ignore (bool lines, stint_bytes_t bytes);

#endif
