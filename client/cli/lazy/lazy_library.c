//  lazy_library: forwards calls to libzmq and CZMQ, and loads them at the first call
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/lazy/lazy.h"
#include "common/os/stint_say.h"

#include <czmq.h>
#include <dlfcn.h>
#include <stdatomic.h>
#include <sysexits.h>

#define ZMQ "libzmq.so.5"
#define CZMQ "libczmq.so.4"

typedef void s_function_t (void);

//  Returns a function of a library, and remembers it in *known. Ends the program if the
//  library cannot be loaded, as the dynamic linker would have done at the start.

static s_function_t *
s_find (s_function_t *_Atomic *known, const char *library, const char *name)
{
    s_function_t *function = *known;
    if (function)
        return function;
    void *loaded = dlopen (library, RTLD_NOW | RTLD_LOCAL);
    void *address = loaded ? dlsym (loaded, name) : NULL;
    if (!address) {
        stint_say ("stint: cannot load %s, which this command needs: %s", library,
                   dlerror ());
        exit (EX_UNAVAILABLE);
    }
    //  ISO C has no conversion between pointers to objects and to functions.
    memcpy (&function, &address, sizeof function);
    *known = function;
    return function;
}

//  Defines the function `own`, which calls the function `name` of a library.
#define FORWARD_AS(own, library, type, name, parameters, arguments)                        \
    type own parameters                                                                    \
    {                                                                                      \
        static s_function_t *_Atomic known;                                                \
        return ((__typeof__ (name) *) s_find (&known, library, #name)) arguments;          \
    }
#define FORWARD(library, type, name, parameters, arguments)                                \
    FORWARD_AS (name, library, type, name, parameters, arguments)
#define MESSAGE(type, verb, parameters, arguments)                                         \
    FORWARD_AS (lazy_msg_##verb, ZMQ, type, zmq_msg_##verb, parameters, arguments)

// clang-format off
FORWARD (ZMQ, void *, zmq_ctx_new, (void), ())
FORWARD (ZMQ, int, zmq_ctx_term, (void *context), (context))
FORWARD (ZMQ, void *, zmq_socket, (void *context, int type), (context, type))
FORWARD (ZMQ, int, zmq_close, (void *socket), (socket))
FORWARD (ZMQ, int, zmq_connect, (void *socket, const char *endpoint), (socket, endpoint))
FORWARD (ZMQ, int, zmq_socket_monitor, (void *socket, const char *endpoint, int events),
         (socket, endpoint, events))
FORWARD (ZMQ, int, zmq_getsockopt, (void *socket, int option, void *value, size_t *size),
         (socket, option, value, size))
FORWARD (ZMQ, int, zmq_setsockopt, (void *socket, int option, const void *value, size_t size),
         (socket, option, value, size))
FORWARD (ZMQ, int, zmq_send, (void *socket, const void *bytes, size_t size, int flags),
         (socket, bytes, size, flags))
FORWARD (ZMQ, const char *, zmq_strerror, (int error), (error))
FORWARD (ZMQ, int, zmq_poll, (zmq_pollitem_t *items, int count, long wait_ms),
         (items, count, wait_ms))
FORWARD (ZMQ, int, zmq_curve_keypair, (char *public_key, char *secret_key),
         (public_key, secret_key))
FORWARD (ZMQ, int, zmq_curve_public, (char *public_key, const char *secret_key),
         (public_key, secret_key))
FORWARD (ZMQ, uint8_t *, zmq_z85_decode, (uint8_t *bytes, const char *text), (bytes, text))
FORWARD (ZMQ, char *, zmq_z85_encode, (char *text, const uint8_t *bytes, size_t size),
         (text, bytes, size))

MESSAGE (int, init, (zmq_msg_t *message), (message))
MESSAGE (int, init_data,
         (zmq_msg_t *message, void *bytes, size_t size, zmq_free_fn *release, void *hint),
         (message, bytes, size, release, hint))
MESSAGE (int, close, (zmq_msg_t *message), (message))
MESSAGE (void *, data, (zmq_msg_t *message), (message))
MESSAGE (int, more, (const zmq_msg_t *message), (message))
MESSAGE (int, send, (zmq_msg_t *message, void *socket, int flags), (message, socket, flags))
MESSAGE (int, recv, (zmq_msg_t *message, void *socket, int flags), (message, socket, flags))

FORWARD (CZMQ, zconfig_t *, zconfig_str_load, (const char *text), (text))
FORWARD (CZMQ, zconfig_t *, zconfig_child, (zconfig_t *item), (item))
FORWARD (CZMQ, char *, zconfig_name, (zconfig_t *item), (item))
FORWARD (CZMQ, char *, zconfig_value, (zconfig_t *item), (item))
// clang-format on

void
zconfig_destroy (zconfig_t **root_p)
{
    static s_function_t *_Atomic known;
    ((__typeof__ (zconfig_destroy) *) s_find (&known, CZMQ, "zconfig_destroy")) (root_p);
}

//  On POSIX systems, libzmq reports its errors in errno.

int
zmq_errno (void)
{
    return errno;
}
