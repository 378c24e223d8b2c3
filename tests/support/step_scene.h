//  step_scene: a running task at a simulated broker, and its program that records steps
//  SPDX-License-Identifier: MPL-2.0

#ifndef TESTS_STEP_SCENE_H
#define TESTS_STEP_SCENE_H

#include "tests/support/core_fixture.h"

//  A STEP message about task 1.

typedef struct {
    const char *what;   //  Operation
    const char *name;   //  Name of the step or message
    const char *value;  //  Payload; null: none
    const char *field;  //  A further member of `f`, with a number or a text
    const char *text;   //  The text
    uint64_t number;    //  The number
    uint64_t use;       //  Random number of the command
    uint64_t fence;     //  Attempt
    uint64_t task;      //  Another task instead of task 1
    const char *group;  //  Field `g`; null: none
} step_scene_ask_t;

typedef struct {
    rig_t *rig;
    uint32_t worker;  //  Session of the worker
    uint32_t client;  //  Session of the program
    uint64_t fence;   //  Attempt of task 1
} step_scene_t;

//  Create a broker with a task that runs, and destroy it after a check of its tables.
void step_scene_begin (step_scene_t *self);
void step_scene_end (step_scene_t *self);

//  Sends a message.
void step_scene_say (step_scene_t *self, step_scene_ask_t ask);

//  Expect the answer to the last message: a state, with this value if it is not null;
//  ACCEPTED; or an error code.
void step_scene_told (step_scene_t *self, stint_state_t state, const char *value);
void step_scene_accepted (step_scene_t *self);
void step_scene_refused (step_scene_t *self, const char *code);

//  step_scene_enter asks for a step, and step_scene_record also records its result.
void step_scene_enter (step_scene_t *self, const char *name, uint64_t use);
void step_scene_record (step_scene_t *self, const char *name, uint64_t use,
                        const char *value);

//  Ends the attempt with a failure, and begins the next one.
void step_scene_fail (step_scene_t *self);

//  Kills and restarts the broker, and lets the worker return.
void step_scene_crash (step_scene_t *self);

//  Asks for a step that waits for a message (or null), with a time-out or without (0). Its
//  default is "late".
void step_scene_wait (step_scene_t *self, const char *name, uint64_t use,
                      const char *message, uint64_t delay);

//  The worker reports the end of an attempt whose program was ended for a wait.
void step_scene_leave (step_scene_t *self);

//  Sends a message to the task, with a unique key or null.
void step_scene_message (step_scene_t *self, const char *name, const char *value,
                         const char *unique);

//  Advances the time, with heartbeats of the worker. A new client asks after that.
void step_scene_pass (step_scene_t *self, int64_t span_ms);

#endif
