//  lazy: loads libzmq and CZMQ when a command first needs them
//  SPDX-License-Identifier: MPL-2.0
//
//  With their dependencies these are over 20 shared libraries, which take longer to load
//  than a command at a local broker takes (see stint_zmtp.h). So the program `stint` is
//  linked with this folder in their place. lazy_library.c forwards their functions, and
//  lazy_message.c implements zmq_msg_t, which is needed without a socket of libzmq, too.
//  If the program begins to use another of their functions, it fails to link until this
//  function is added here.

#ifndef LAZY_H
#define LAZY_H

#include <zmq.h>

//  The functions of libzmq for its own messages. They differ from those of the program,
//  which have the names zmq_msg_*.
int lazy_msg_init (zmq_msg_t *message);
int lazy_msg_init_data (zmq_msg_t *message, void *bytes, size_t size, zmq_free_fn *release,
                        void *hint);
int lazy_msg_close (zmq_msg_t *message);
void *lazy_msg_data (zmq_msg_t *message);
int lazy_msg_more (const zmq_msg_t *message);
int lazy_msg_send (zmq_msg_t *message, void *socket, int flags);
int lazy_msg_recv (zmq_msg_t *message, void *socket, int flags);

#endif
