//  store_anchor: restores the last state of a file that was certainly on the disk
//  SPDX-License-Identifier: MPL-2.0
//
//  The file has an s_anchor_t, the copy of the head, and an s_trailer_t, which earlier
//  versions did not write. It is written under another name and renamed, so it is complete
//  or missing.

#include "broker/store/store_anchor.h"
#include "broker/store/store_directory.h"
#include "broker/store/store_witness.h"
#include "common/os/stint_folder.h"
#include "common/os/stint_log.h"
#include "common/proto/stint_sum.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define S_MAGIC "anchor1"  //  Eight bytes, with the final null
#define S_BOOT "/proc/sys/kernel/random/boot_id"
#define S_HEAD_MAX ((size_t) 1 << 20)  //  A larger head is damaged

typedef struct {
    char magic [8];      //  Marks the file as an anchor: S_MAGIC
    char boot [48];      //  Identifies the start of the kernel; empty: unknown
    uint64_t head_size;  //  Size of the head, which follows
} s_anchor_t;

typedef struct {
    uint8_t position [WITNESS_SIZE];  //  Position of the store with this head
    uint64_t sum;                     //  Checksum of the head
} s_trailer_t;

//  Writes the identifier of this start of the kernel. Leaves the text empty when it is
//  unknown.

static void
s_name_boot (char boot [48])
{
    memset (boot, 0, 48);
    int file = open (S_BOOT, O_RDONLY | O_CLOEXEC);
    if (file < 0)
        return;

    if (read (file, boot, 47) < 0)
        boot [0] = 0;
    close (file);
}

//  Closes the descriptor. Returns 0, or the errno of the failure before when `good` is
//  false.

static int
s_close (int file, bool good)
{
    int rc = good ? 0 : errno;
    close (file);
    return rc;
}

//  Returns true when a read was complete. A short read means that the file was truncated.

static bool
s_whole (ssize_t count, size_t size)
{
    if (count >= 0 && (size_t) count < size)
        errno = EIO;
    return count >= 0 && (size_t) count == size;
}

//  Writes to a new file. A short write means that the disk is full.

static bool
s_write (int file, const void *data, size_t size)
{
    ssize_t count = write (file, data, size);
    if (count >= 0 && (size_t) count < size)
        errno = ENOSPC;
    return count >= 0 && (size_t) count == size;
}

int
anchor_write (const char *directory, int file, size_t head_size,
              const store_position_t *position)
{
    char *path = directory_file (directory, "stint.anchor");
    char *fresh = directory_file (directory, "stint.anchor.new");

    assert (head_size <= S_HEAD_MAX);
    size_t size = sizeof (s_anchor_t) + head_size + sizeof (s_trailer_t);
    s_anchor_t *anchor = calloc (1, size);
    assert (anchor);
    memcpy (anchor->magic, S_MAGIC, sizeof anchor->magic);
    s_name_boot (anchor->boot);
    anchor->head_size = head_size;

    uint8_t *head = (uint8_t *) (anchor + 1);
    bool good = s_whole (pread (file, head, head_size, 0), head_size);
    s_trailer_t trailer = {.sum = stint_sum ((stint_bytes_t){head, head_size})};
    witness_encode (position, trailer.position);
    memcpy (head + head_size, &trailer, sizeof trailer);

    int copy = good ? open (fresh, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600) : -1;
    int rc = copy < 0 ? errno : 0;
    if (rc == 0)
        rc = s_close (copy, s_write (copy, anchor, size) && fdatasync (copy) == 0
                                && rename (fresh, path) == 0);
    if (rc)
        unlink (fresh);
    free (anchor);
    free (fresh);
    free (path);
    return rc ? rc : stint_folder_sync (directory);
}

void
anchor_distrust (const char *directory)
{
    char *path = directory_file (directory, "stint.anchor");
    int copy = open (path, O_WRONLY | O_CLOEXEC);
    free (path);
    if (copy < 0)
        return;

    //  Clear the identifier of the start. The file is in the kernel's memory, so this works
    //  even if the disk fails. If it cannot be written all the same, the first error
    //  remains the message.
    ssize_t count = pwrite (copy, "", 1, offsetof (s_anchor_t, boot));
    (void) count;
    close (copy);
}

int
anchor_remove (const char *directory)
{
    char *path = directory_file (directory, "stint.anchor");
    int rc = unlink (path) == 0 ? 0 : errno;
    free (path);
    if (rc)
        return rc == ENOENT ? 0 : rc;

    return stint_folder_sync (directory);
}

//  Checks a file of `size` bytes, and sets its position, if it has one.

static bool
s_is_valid (const s_anchor_t *anchor, size_t size, store_position_t *position)
{
    s_trailer_t trailer;
    if (memcmp (anchor->magic, S_MAGIC, 8) != 0 || anchor->head_size > S_HEAD_MAX)
        return false;
    stint_bytes_t head = {(const uint8_t *) (anchor + 1), anchor->head_size};
    if (size != sizeof *anchor + head.size + sizeof trailer)
        return size == sizeof *anchor + head.size;
    memcpy (&trailer, head.data + head.size, sizeof trailer);
    *position = witness_decode (trailer.position);
    return position->epoch && trailer.sum == stint_sum (head);
}

//  Writes the head into the file, and syncs the file.

static int
s_put_back (const char *directory, const char *name, stint_bytes_t head)
{
    int file = directory_open (directory, name, O_WRONLY);
    if (file < 0)
        return errno;

    errno = directory_write (file, head.data, head.size, 0);
    return s_close (file, errno == 0 && fdatasync (file) == 0);
}

static int
s_recover (const char *directory, const char *name, const s_anchor_t *anchor, size_t size,
           store_position_t *witness, const char **fault)
{
    char boot [48];
    store_position_t position = {0};
    if (!s_is_valid (anchor, size, &position)) {
        *fault = "stint.anchor is damaged";
        return -1;
    }
    s_name_boot (boot);
    if (boot [0] && memcmp (boot, anchor->boot, sizeof boot) == 0)
        return s_put_back (directory, name, (stint_bytes_t){NULL, 0});

    *fault = store_verify_anchor (witness, &position);
    if (!*fault && anchor->head_size == 0)
        *fault =
            "the machine went down while it was used without syncs, so data.mdb may be "
            "damaged anywhere";
    if (*fault)
        return -1;
    int rc =
        s_put_back (directory, name,
                    (stint_bytes_t){(const uint8_t *) (anchor + 1), anchor->head_size});
    if (rc || !position.epoch)
        return rc;
    stint_log (
        STINT_LOG_WARNING, "store.anchor_restored", stint_field_text ("store", directory),
        stint_field_text ("why", "the machine or its disk failed with --sync interval"),
        stint_field_text ("now", "changes after the last fsync are lost"));
    *witness = position;
    return witness_save (directory, witness);
}

int
anchor_recover (const char *directory, const char *name, store_position_t *witness,
                const char **fault)
{
    int file = directory_open (directory, "stint.anchor", O_RDONLY);
    if (file < 0)
        return errno == ENOENT ? 0 : errno;

    size_t size_max = sizeof (s_anchor_t) + S_HEAD_MAX + sizeof (s_trailer_t);
    s_anchor_t *anchor = calloc (1, size_max);
    assert (anchor);
    ssize_t size = read (file, anchor, size_max);
    int rc = s_close (file, size >= 0);
    if (rc == 0)
        rc = s_recover (directory, name, anchor, (size_t) size, witness, fault);
    free (anchor);
    return rc ? rc : anchor_remove (directory);
}
