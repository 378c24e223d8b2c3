//  sim_step_known: what the simulator knows of the steps of each task, and of its messages
//  SPDX-License-Identifier: MPL-2.0
//
//  Known is what has left the broker: acknowledged and shown results, the order to run a
//  step once, the order to wait, and acknowledged messages. All of this must remain true
//  over crashes, other leaders and copies of blocks.
//
//  A step has a version, which rises when its value may change: when a program writes the
//  checkpoint or takes a beginning back, when a person gives the result, and when the task
//  is retried from an earlier step. An answer counts only if the version is still that of
//  its request.

#ifndef SIM_STEP_KNOWN_H
#define SIM_STEP_KNOWN_H

#include "tests/sim/sim_step.h"

#define SIM_MESSAGES 12             //  Messages to a task that are known
#define SIM_LAST_UNKNOWN UINT8_MAX  //  It is unknown which step was recorded last

typedef struct {
    sim_body_t value;  //  Value that was acknowledged or shown; size 0: unknown
    uint32_t version;  //  Number of possible changes
    uint32_t order;    //  Order in which results were recorded; 0: unknown
    uint64_t used;     //  Last attempt that has used the step
    uint64_t use;      //  Number of the command that did; 0: unknown
    uint64_t once;     //  Attempt that was told to run the step, which runs only once
    uint64_t batch;    //  Batch of its children that was shown; 0: unknown
    uint64_t waits;    //  Attempt in which the step waits
    bool told;         //  Its program has been told to wait
    int64_t from;      //  Earliest time at which a wait ends without a message; 0: unknown
    int64_t until;     //  Latest such time
} sim_step_t;

typedef struct {
    uint32_t nonce;         //  Nonce of its value
    int64_t at;             //  When the broker took it
    uint8_t word;           //  Its name
    uint8_t unique;         //  Its unique key; 0: none
    const right_t *sender;  //  Access key that has sent it; null: none
    uint8_t taker;          //  Step that has taken it, from 1
    bool acked;             //  It was acknowledged
    bool shown;             //  The step that has taken it was shown to a program
    bool unsure;            //  A crash may have undone that a step has taken it
} sim_post_t;

typedef struct {
    uint64_t id;  //  Task; 0: nothing is known
    sim_step_t steps [SIM_STEPS];
    sim_post_t posts [SIM_MESSAGES];  //  Messages in the order of their numbers
    uint32_t post_count;
    uint32_t orders;    //  Last order of a result
    bool begun;         //  A program was answered under this number
    bool many;          //  There were more messages
    bool forgot;        //  A retry has deleted taken messages with their unique keys
    uint8_t last;       //  Step that was recorded last, from 1
    uint64_t recorded;  //  Last attempt that has recorded a new step
    uint64_t changed;   //  Last attempt that has overwritten the checkpoint
    uint64_t parted;    //  Attempt that ended while steps waited; 0: the task does not wait
    bool heard;         //  Its worker has heard that
    bool unsure;        //  A crash may have undone a wait of that attempt
    bool undone;        //  A task that cleans up after it has begun
    uint64_t decided;   //  Life in which it was last retried from a step: see s_life
    bool undecided;     //  A crash may have undone that
} sim_steps_t;

//  Returns what is known of a task, or null. sim_steps_of also begins to know a task that a
//  client has pushed.
sim_steps_t *sim_steps_find (sim_t *self, uint64_t task);
sim_steps_t *sim_steps_of (sim_t *self, uint64_t task);

//  Returns the place for an answered request.
sim_step_ask_t *sim_step_note (uint64_t request);

//  Returns the message with this nonce, or null.
sim_post_t *sim_post_find (sim_steps_t *known, uint32_t nonce);

//  Returns the first message with a name that waits at its task for certain, or null.
//  sim_post_count returns their number.
sim_post_t *sim_post_first (sim_steps_t *known, uint8_t word);
uint32_t sim_post_count (const sim_steps_t *known, uint8_t word);

//  Forget and copy all that is known, when a new world or a backup begins, and when the
//  backup is restored.
void sim_step_begin (sim_t *self);

//  Learns from an answer that leaves the broker.
void sim_step_leaves (sim_t *self, const sim_said_t *said);

//  Checks that a broker has recovered all that is known.
void sim_step_recovered (sim_t *self);

//  Check an accepted message to a task, and the message that a step has got.
void sim_post_sent (sim_t *self, sim_steps_t *known, const sim_message_t *message,
                    const reply_t *reply, sim_step_ask_t *ask);
void sim_post_taken (sim_t *self, sim_steps_t *known, const sim_step_ask_t *ask);

//  Notes which attempts have ended while steps waited. sim_step_ran checks that a task does
//  not wait any longer when its steps have what they wait for.
void sim_step_results (sim_t *self, const sim_message_t *message, uint32_t session);
void sim_step_ran (sim_t *self, bool done);

#endif
