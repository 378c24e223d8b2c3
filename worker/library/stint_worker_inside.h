//  stint_worker_inside: the state of a worker's line to the broker
//  SPDX-License-Identifier: MPL-2.0
//
//  This header is private to stint_worker_link.c, stint_worker_say.c and
//  stint_worker_hear.c.

#ifndef STINT_WORKER_INSIDE_H
#define STINT_WORKER_INSIDE_H

#include "common/net/stint_brokers.h"
#include "common/net/stint_peer.h"
#include "worker/library/stint_worker_link.h"

#define READY_REQUESTS                                                                     \
    ((uint64_t) 1 << 63)  //  READY has request numbers from here on, RESULT lower ones

struct stint_line {
    const stint_link_settings_t *settings;  //  Settings of the line
    int64_t now;  //  Current time in milliseconds, read once per turn
    int64_t due;  //  When the next turn is due
    bool sent;    //  A message was sent in the current pass of the turn

    //  The connection
    stint_brokers_t brokers;   //  All brokers, and which one comes next
    const char *endpoint;      //  Endpoint of the broker in use; borrowed from `brokers`
    const char *fault;         //  What is wrong with this endpoint; null: nothing is known
    void *context;             //  A libzmq context of its own, which never delays the exit
    void *dealer;              //  Socket; null while waiting for the next attempt
    int dealer_fd;             //  Descriptor of the socket; -1: none
    int direct_fd;             //  Descriptor of the direct connection; -1: none
    int monitor_fd;            //  Descriptor of the monitor; -1: none
    stint_monitor_t *monitor;  //  Monitor of the socket
    stint_link_t link;         //  State of the connection, from the monitor
    stint_peer_t peer;         //  Heartbeats of the broker
    stint_route_t route;       //  Way of the messages; knows `dealer` while there is one
    bool ready;                //  The last READY was acknowledged
    int64_t ready_at;          //  When the last READY was sent
    uint64_t request;          //  Number of the last READY; ascending
    uint64_t request_first;    //  Number of the first message of the last READY
    bool six;                  //  The broker's host name has only IPv6 addresses
    int64_t connect_until;     //  Latest time for the connection to be established
    int64_t doubt_at;          //  When to report a slow connection; 0: done
    int64_t bye_at;            //  When the broker last sent BYE
    bool broken;               //  Close the connection at the end of this turn
    char cause [STINT_CAUSE_MAX];       //  Reason for closing the connection
    char hint [STINT_HINT_MAX];         //  Remedy for `cause`
    char key [STINT_KEY_NAME_MAX + 1];  //  Name of the worker's key; "": none

    //  Reconnecting
    bool served;       //  The broker has accepted this worker at least once
    int64_t retry_at;  //  When to create the next socket
    uint64_t chance;   //  Random number for the jitter

    //  Tasks and results
    char name [STINT_GROUP_MAX + 1];   //  Name of the worker in lists
    uint32_t capacity;                 //  Limit of tasks to hold
    char unable [STINT_NOTE_MAX + 1];  //  Why the worker can run no task; "": it can
    stint_held_t *held;                //  Attempts that the worker holds
    stint_held_t *revoked;             //  Attempts that were taken away, and may still run
    stint_outbox_t *first;             //  Unacknowledged results, oldest first
    stint_outbox_t *last;              //  The newest unacknowledged results
    stint_outbox_t *unsent;            //  First results not sent on this connection
    stint_words_t words;               //  Progress reports of attempts
    stint_news_t news;                 //  News for the caller

    bool finishing;     //  The worker is being destroyed
    int64_t finish_at;  //  When to stop waiting for acknowledgements

    stint_writer_t writer;                   //  Buffer for message headers
    zmq_msg_t *frames;                       //  Frames of the message being read
    stint_bytes_t bytes [STINT_FRAMES_MAX];  //  Contents of `frames`
};

//  Notifies the caller of a changed state of the connection: whether the worker is
//  connected, and otherwise why not.
void stint_link_tell (stint_line_t *self, bool connected, const char *cause);

//  Marks the connection as broken, so that it is closed at the end of the turn. If this
//  happens more than once in a turn, the first reason is kept.
void __attribute__ ((format (printf, 2, 3)))
stint_link_give_up (stint_line_t *self, const char *format, ...);

//  Sets a remedy for the reason that stint_link_give_up has recorded. Call this function in
//  the same turn.
void __attribute__ ((format (printf, 2, 3)))
stint_link_advise (stint_line_t *self, const char *format, ...);

//  Sends a command without fields.
void stint_link_send_bare (stint_line_t *self, stp_command_t command);

//  Tells the broker how many tasks the worker will hold.
void stint_link_send_credit (stint_line_t *self);

//  Returns tasks to the broker, if there is a connection. READY no longer lists these
//  tasks, so if the message is lost, the next READY has the same effect.
void stint_link_send_return (stint_line_t *self, const stint_refs_t *refs);

//  Sends the results that were not yet sent on this connection.
void stint_link_send_results (stint_line_t *self);

//  Sends what the agreements on shared memory and a direct connection need.
void stint_link_share (stint_line_t *self);

//  Watches the direct connection, if there is a new one.
void stint_link_watch_route (stint_line_t *self);

//  Uses only libzmq's socket, because the broker does not know the worker.
void stint_link_reset_route (stint_line_t *self);

//  Sends all new progress reports.
void stint_link_send_progress (stint_line_t *self);

//  Tells the broker which groups the worker serves and which tasks it holds. After READY,
//  sends all results that the broker may not have. If the worker holds many tasks, several
//  READY messages are sent.
void stint_link_send_ready (stint_line_t *self);

//  Removes attempts from the set of attempts that the worker holds.
void stint_link_drop (stint_line_t *self, const stint_refs_t *refs);

//  Processes one message from the broker, without waiting. Returns false if no message has
//  arrived.
bool stint_link_receive (stint_line_t *self);

#endif
