//  stint_shm_pass: passes a shared memory from the broker to a process of another user
//  SPDX-License-Identifier: MPL-2.0

#include "common/net/stint_shm_pass.h"

#include <stddef.h>
#include <string.h>
#include <unistd.h>

//  A message of one octet, with room for a descriptor.
typedef struct {
    char octet;
    struct iovec part;
    struct msghdr message;
    _Alignas(struct cmsghdr) char control [CMSG_SPACE (sizeof (int))];
} s_parcel_t;

static void
s_prepare (s_parcel_t *self)
{
    memset (self, 0, sizeof *self);
    self->part = (struct iovec){&self->octet, 1};
    self->message.msg_iov = &self->part;
    self->message.msg_iovlen = 1;
    self->message.msg_control = self->control;
    self->message.msg_controllen = sizeof self->control;
}

socklen_t
stint_shm_pass_address (const char *path, struct sockaddr_un *address)
{
    size_t size = strlen (path), end = strlen (STINT_SHM_PASS_END);
    memset (address, 0, sizeof *address);
    address->sun_family = AF_UNIX;
    if (size == 0 || size + end >= sizeof address->sun_path)
        return 0;
    memcpy (address->sun_path, path, size);
    memcpy (address->sun_path + size, STINT_SHM_PASS_END, end);
    //  The name of an abstract socket begins with a zero, and has none at its end
    bool abstract = path [0] == '@';
    if (abstract)
        address->sun_path [0] = 0;
    return (socklen_t) (offsetof (struct sockaddr_un, sun_path) + size + end + !abstract);
}

int
stint_shm_pass_request (const char *endpoint, uint64_t token)
{
    struct sockaddr_un address;
    socklen_t size = stint_shm_pass_address (endpoint + strlen ("ipc://"), &address);
    int self =
        size > 0 ? socket (AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0) : -1;
    if (self < 0)
        return -1;
    if (connect (self, (struct sockaddr *) &address, size) == 0
        && send (self, &token, sizeof token, MSG_NOSIGNAL) == (ssize_t) sizeof token)
        return self;
    close (self);
    return -1;
}

bool
stint_shm_pass_send (int connection, int file)
{
    s_parcel_t parcel;
    s_prepare (&parcel);
    struct cmsghdr *head = CMSG_FIRSTHDR (&parcel.message);
    head->cmsg_level = SOL_SOCKET;
    head->cmsg_type = SCM_RIGHTS;
    head->cmsg_len = CMSG_LEN (sizeof file);
    memcpy (CMSG_DATA (head), &file, sizeof file);
    return sendmsg (connection, &parcel.message, MSG_NOSIGNAL | MSG_DONTWAIT) == 1;
}

int
stint_shm_pass_receive (int connection)
{
    s_parcel_t parcel;
    s_prepare (&parcel);
    int file = -1;
    ssize_t got = recvmsg (connection, &parcel.message, MSG_CMSG_CLOEXEC | MSG_DONTWAIT);
    struct cmsghdr *head = got == 1 ? CMSG_FIRSTHDR (&parcel.message) : NULL;
    if (head && head->cmsg_level == SOL_SOCKET && head->cmsg_type == SCM_RIGHTS
        && head->cmsg_len == CMSG_LEN (sizeof file))
        memcpy (&file, CMSG_DATA (head), sizeof file);
    return file;
}
