//  sim_run: the state of a simulated world, and the functions that its parts share
//  SPDX-License-Identifier: MPL-2.0

#ifndef SIM_RUN_H
#define SIM_RUN_H

#include "tests/sim/sim_before.h"

//  Timers. Numbers of the simulation's timers. A timer that is set again replaces its
//  previous time.

enum {
    SIM_AT_UP = 0,                          //  One for each link: a message arrives at the
                                            //  broker
    SIM_AT_DOWN = SIM_AT_UP + SIM_LINKS,    //  One for each link: a message arrives at a
                                            //  player
    SIM_AT_ACT = SIM_AT_DOWN + SIM_LINKS,   //  An actor acts
    SIM_AT_BEAT = SIM_AT_ACT + SIM_ACTORS,  //  A player sends a heartbeat
    SIM_AT_WORK = SIM_AT_BEAT + SIM_PEERS,  //  A worker completes an attempt
    SIM_AT_TURN = SIM_AT_WORK + SIM_PEERS,  //  The broker begins a turn
    SIM_AT_DISK,                            //  A commit ends
    SIM_AT_START,                           //  The broker starts
    SIM_TIMERS = 128
};

_Static_assert(SIM_AT_START < SIM_TIMERS, "there is a place for each timer");

typedef struct {
    uint64_t boot;    //  Number of starts of the machine
    int64_t boot_at;  //  True time of the last start, milliseconds
    int64_t at;       //  True time of the broker's last turn
    int64_t now;      //  Broker's time of that turn
    int64_t step;     //  wall_step at that turn
    uint64_t block;   //  Block with the times of the clocks; 0: none
    int64_t unsure;   //  Possible error of the broker's time since the begin of the world
} sim_clock_t;

struct sim {
    sim_plan_t plan;
    int64_t now;                    //  True time in microseconds
    int64_t at [SIM_TIMERS];        //  Time of each timer
    uint8_t tree [SIM_TIMERS * 2];  //  Tournament tree that finds the first timer
    sim_link_t links [SIM_LINKS];
    sim_peer_t peers [SIM_PEERS];
    uint32_t peer_count;
    uint64_t connections;  //  Number of the last connection
    uint64_t names;        //  Number of the last producer or worker
    uint64_t nonces;       //  Nonce of the last false result
    sim_truth_t truths [SIM_TRUTHS];
    uint32_t truth_count;
    struct {
        uint64_t id;
        uint32_t truth;
    } ids [SIM_TRUTHS * 4];  //  Truth of each task number, by hash
    uint32_t id_count;       //  Number of entries in ids
    uint64_t fence;          //  Last fence that any broker has assigned
    uint64_t life;           //  Base of the fences of the last broker
    struct {
        uint64_t id;
        uint64_t cursor;
        uint64_t request;
        uint32_t session;
        uint32_t turn;
    } acked [SIM_ACKED];              //  Acknowledged outcomes of batches, by number
    sim_grant_t grants [SIM_GRANTS];  //  Holders of locks
    uint64_t tokens [SIM_LOCKS];      //  Highest token of each lock
    uint64_t writers [SIM_LOCKS];     //  Token that wrote each lock's value
    right_t rights [SIM_RIGHTS];      //  Rights of the players' keys, in some worlds
    sim_before_t before;              //  State before the current message
    sim_past_t past;                  //  Numbers of earlier lives
    bool adopting;                    //  Some truth may have an adopter
    bool had_outage;                  //  sim_resume.c has cut all workers off
    int64_t stalled_until;            //  Time until which the broker is suspended
    int64_t wall_step;                //  Steps of the wall clock in milliseconds
    sim_clock_t clock;                //  Clocks of the broker's machine
    uint64_t chance;                  //  Random state of the broker and the disk
    uint32_t acts [SIM_ACTORS];       //  Number of acts of each actor
    uint8_t muted [SIM_ACTORS][SIM_ACTS / 8];  //  Acts that are left out
    uint32_t spins;                            //  Consecutive turns without other events
    uint64_t world_events;                     //  Number of events in this world
    uint64_t events_max;                       //  Event at which to stop; 0: none
    uint64_t hash;                             //  Hash of all events
    bool calm;                                 //  All faults have ended
    bool tracing;                              //  Print the events
    sim_counts_t counts;                       //  Counters of all worlds
    jmp_buf out;                               //  Jump target after a failed check
    jmp_buf fatal;          //  Jump target after a fatal error of the broker
    sim_failure_t failure;  //  Why the last world has failed
    sim_disk_t disk;
    sim_standby_t standby;
    sim_broker_t broker;
};

//  World: sim_world.c
void sim_draw (sim_plan_t *plan, uint64_t seed);
bool sim_live (sim_t *self, const sim_plan_t *plan);
void sim_set (sim_t *self, uint32_t timer, int64_t at);
void sim_seen (sim_t *self, sim_rare_t rare);
uint64_t sim_around (uint64_t *chance, uint64_t mean);

//  Records and counts the failure of a world. Copies the texts.
void sim_fail (sim_t *self, sim_kind_t kind, const char *rule, const char *text);

//  Calls sim_fail, and jumps to the end of sim_live. Checks use the macros of sim_check.h.
void sim_break (sim_t *self, sim_kind_t kind, const char *rule, const char *format, ...)
    __attribute__ ((noreturn, format (printf, 4, 5)));

//  Prints an event: sim_story.c
void sim_tell (const sim_t *self, const char *who, uint32_t number, const char *format, ...)
    __attribute__ ((format (printf, 4, 5)));

#define sim_story(self, ...)                                                               \
    do {                                                                                   \
        if ((self)->tracing)                                                               \
            sim_tell (self, __VA_ARGS__);                                                  \
    } while (0)

void sim_tell_message (const sim_t *self, uint32_t peer, const sim_message_t *message);
void sim_tell_said (const sim_t *self, const sim_said_t *said);

//  The network: sim_link.c
void sim_link_open (sim_t *self, uint32_t peer);
void sim_link_send (sim_t *self, uint32_t peer, const sim_message_t *message);
bool sim_link_say (sim_t *self, const sim_said_t *said);
void sim_link_arrive (sim_t *self, uint32_t link);
void sim_link_deliver (sim_t *self, uint32_t link);
void sim_link_crash (sim_t *self);
void sim_link_break (sim_t *self, uint32_t link);

//  Encoding: sim_wire.c
stint_wire_status_t sim_wire_decode (sim_t *self, const sim_message_t *message,
                                     stint_message_t *decoded);
size_t sim_body_size (const sim_t *self, const sim_body_t *body);
bool sim_body_read (const sim_t *self, stint_bytes_t bytes, bool failure, sim_body_t *body);
extern const char *const sim_groups [SIM_GROUPS];

//  Broker: sim_broker.c; its start and end: sim_start.c
void sim_broker_turn (sim_t *self);
void sim_broker_commit_ended (sim_t *self);
void sim_broker_start (sim_t *self);
void sim_broker_die (sim_t *self, bool in_order);
int64_t sim_broker_now (const sim_t *self);
stint_bytes_t sim_broker_fetch (journal_place_t place, void *self);
stint_bytes_t sim_broker_peek (journal_place_t place, void *argument);

#endif
