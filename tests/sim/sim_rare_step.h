//  sim_rare_step: the rare events of steps and of messages to tasks; see sim_rare.h
//  SPDX-License-Identifier: MPL-2.0

#ifndef SIM_RARE_STEP_H
#define SIM_RARE_STEP_H

#define SIM_RARE_STEPS(X)                                                                  \
    X (RARE_STEP_SHOWN, "program got the recorded result of a step")                       \
    X (RARE_STEP_ALL, "program was told that it has all recorded results")                 \
    X (RARE_STEP_PROGRESS, "new step reset the failures of its task")                      \
    X (RARE_STEP_USED, "second use of a step in an attempt was refused")                   \
    X (RARE_STEP_STALE, "step of an attempt that is over was refused")                     \
    X (RARE_STEP_BEGUN, "step that runs only once did not begin again")                    \
    X (RARE_STEP_GIVEN, "person gave the result of a step")                                \
    X (RARE_STEP_FROM, "task was retried from one of its steps")                           \
    X (RARE_STEP_TOO_NEW, "step was refused until an older broker is upgraded")            \
    X (RARE_STEP_DOUBTED, "step that runs only once did not begin after a restore")        \
    X (RARE_CHILDREN_JOINED, "parent went on after its children")                          \
    X (RARE_CHILDREN_AGAIN, "retried parent was told to retry its children")               \
    X (RARE_CHILDREN_CANCELLED, "child was cancelled with its parent")                     \
    X (RARE_CHILDREN_NEEDED, "full or draining group took children of its own task")       \
    X (RARE_CHILDREN_DEEP, "children were refused for their depth")                        \
    X (RARE_CLEAN_UP_BARS, "task with steps was not retried after its clean-up")           \
    X (RARE_FLOW_RACE, "later attempt got the same winner of a race")                      \
    X (RARE_FLOW_CATCH, "later attempt caught the same failure")                           \
    X (RARE_FLOW_DEFER, "deferral discarded the failure of a step")                        \
    X (RARE_FLOW_LEADER, "standby took over a program with branches")                      \
    X (RARE_SUCCESSOR, "unread message started a successor")                               \
    X (RARE_CONTINUED, "task continued as a new one")                                      \
    X (RARE_UNREAD, "unread message was counted")                                          \
    X (RARE_END_LOST, "crash undid the success of a task with unread messages")            \
    X (RARE_MESSAGE_LATE, "message was repeated after the end of its task")                \
    X (RARE_WAITED, "attempt ended because a step waits")                                  \
    X (RARE_WAIT_OVER, "task began again when its steps had waited")                       \
    X (RARE_MESSAGE_TAKEN, "step took a message to its task")                              \
    X (RARE_MESSAGE_AGAIN, "repeated message to a task was recognized")

#endif
