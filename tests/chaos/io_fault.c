//  io_fault: makes the n-th write or sync of a file fail
//  SPDX-License-Identifier: MPL-2.0
//
//  This file replaces the disk functions of the C library by functions that can fail on
//  purpose, and otherwise call the kernel directly.

#include "tests/chaos/io_fault.h"
#include "common/stint.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

typedef struct {
    char path [PATH_MAX];  //  Real path of the directory; empty: no faults
    char calls [256];      //  Names of calls, with a comma at both ends; empty: all
    uint64_t nth;          //  Number of the first failing call; 0: none
    int error;             //  errno of the failing call
    bool half;             //  Write only half of the data instead of failing
    bool forever;          //  All later calls fail, too
    int count_file;        //  File for the number of calls, or -1
    uint64_t count;        //  Number of calls so far
} s_settings_t;

//  Global, because the replaced functions have no argument for it.
static s_settings_t s_settings = {.count_file = -1};
static pthread_mutex_t s_mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_once_t s_once = PTHREAD_ONCE_INIT;
static io_fault_watch_fn *s_watch;                          //  Null: there is none
static pthread_mutex_t s_turn = PTHREAD_MUTEX_INITIALIZER;  //  One watched call at a time

static const char *
s_setting (const char *name)
{
    const char *value = getenv (name);
    return value ? value : "";
}

static void
s_read_settings (void)
{
    s_settings_t *self = &s_settings;
    if (self->count_file >= 0)
        close (self->count_file);
    memset (self, 0, sizeof *self);
    self->count_file = -1;

    const char *path = s_setting ("IO_FAULT_PATH");
    if (*path == 0 || !realpath (path, self->path)) {
        self->path [0] = 0;
        return;
    }
    const char *calls = s_setting ("IO_FAULT_CALL");
    if (*calls)
        snprintf (self->calls, sizeof self->calls, ",%s,", calls);
    self->nth = strtoull (s_setting ("IO_FAULT_NTH"), NULL, 10);
    const char *error = s_setting ("IO_FAULT_ERRNO");
    self->error = strcmp (error, "ENOSPC") == 0  ? ENOSPC
                  : strcmp (error, "EINTR") == 0 ? EINTR
                                                 : EIO;
    self->half = strcmp (error, "SHORT") == 0;
    self->forever = strcmp (s_setting ("IO_FAULT_FOREVER"), "1") == 0;
    const char *count = s_setting ("IO_FAULT_COUNT");
    if (*count)
        self->count_file = open (count, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
}

void
io_fault_reset (void)
{
    pthread_once (&s_once, s_read_settings);
    pthread_mutex_lock (&s_mutex);
    s_read_settings ();
    pthread_mutex_unlock (&s_mutex);
}

static bool
s_is_below (const char *path)
{
    size_t size = strlen (s_settings.path);
    return strncmp (path, s_settings.path, size) == 0
           && (path [size] == '/' || path [size] == 0);
}

static bool
s_file_counts (int file)
{
    char link [64], path [PATH_MAX];
    snprintf (link, sizeof link, "/proc/self/fd/%d", file);
    ssize_t size = readlink (link, path, sizeof path - 1);
    if (size < 0)
        return false;

    path [size] = 0;
    return s_is_below (path);
}

//  msync has no file descriptor as an argument, so the file is looked up in the kernel's
//  list of memory mappings.

static bool
s_mapping_counts (const void *address)
{
    FILE *maps = fopen ("/proc/self/maps", "re");
    if (!maps)
        return false;

    bool counts = false;
    char line [PATH_MAX + 128];
    while (!counts && fgets (line, sizeof line, maps)) {
        char *end;
        uintptr_t from = strtoull (line, &end, 16);
        uintptr_t to = strtoull (end + 1, NULL, 16);
        char *path = strchr (line, '/');
        counts = path && (uintptr_t) address >= from && (uintptr_t) address < to
                 && s_is_below (path);
    }
    fclose (maps);
    return counts;
}

static bool
s_call_counts (const char *call)
{
    char sought [32];
    snprintf (sought, sizeof sought, ",%s,", call);
    return s_settings.calls [0] == 0 || strstr (s_settings.calls, sought);
}

//  Counts a call. Returns true and sets errno if this call must fail.

static bool
s_fails (const char *call, int file, const void *address)
{
    pthread_once (&s_once, s_read_settings);
    pthread_mutex_lock (&s_mutex);
    s_settings_t *self = &s_settings;
    bool fails = false;
    int before = errno;
    if (self->path [0] && s_call_counts (call)
        && (address ? s_mapping_counts (address) : s_file_counts (file))) {
        self->count++;
        fails = self->nth
                && (self->forever ? self->count >= self->nth : self->count == self->nth);
        char text [32];
        int size = snprintf (text, sizeof text, "%llu\n", (unsigned long long) self->count);
        if (self->count_file >= 0)
            syscall (SYS_pwrite64, self->count_file, text, (size_t) size, 0L);
    }
    errno = fails ? self->error : before;
    pthread_mutex_unlock (&s_mutex);
    return fails;
}

//  Returns how many bytes a write that is chosen to fail must still write.

static size_t
s_short (size_t size)
{
    return s_settings.half ? size / 2 : 0;
}

void
io_fault_watch (io_fault_watch_fn *watch)
{
    s_watch = watch;
}

//  Writes at an offset, or syncs if `data` is null, by this system call.

static ssize_t
s_call (long call, int file, const void *data, size_t size, off_t offset)
{
    if (!s_watch || !s_file_counts (file))
        return syscall (call, file, data, size, offset);
    pthread_mutex_lock (&s_turn);
    s_watch (file, data, size, offset);
    ssize_t result = syscall (call, file, data, size, offset);
    pthread_mutex_unlock (&s_turn);
    return result;
}

//  Writes all parts at the present position with one call at an offset.

static ssize_t
s_write_joined (int file, const struct iovec *parts, int count)
{
    size_t size = 0, at = 0;
    for (int part = 0; part < count; part++)
        size += parts [part].iov_len;
    char *data = malloc (size + 1);
    for (int part = 0; data && part < count; part++) {
        memcpy (data + at, parts [part].iov_base, parts [part].iov_len);
        at += parts [part].iov_len;
    }
    ssize_t result = s_call (SYS_pwrite64, file, data, size, lseek (file, 0, SEEK_CUR));
    if (result > 0)
        lseek (file, result, SEEK_CUR);
    free (data);
    return result;
}

STINT_EXPORT ssize_t
write (int file, const void *data, size_t size)
{
    pthread_testcancel ();  //  The C library's write is a cancellation point
    if (s_fails ("write", file, NULL) && (size = s_short (size)) == 0)
        return -1;
    return syscall (SYS_write, file, data, size);
}

STINT_EXPORT ssize_t
pwrite (int file, const void *data, size_t size, off_t offset)
{
    if (s_fails ("pwrite", file, NULL) && (size = s_short (size)) == 0)
        return -1;
    return s_call (SYS_pwrite64, file, data, size, offset);
}

STINT_EXPORT ssize_t
pwrite64 (int file, const void *data, size_t size, off64_t offset)
{
    return pwrite (file, data, size, offset);
}

STINT_EXPORT ssize_t
writev (int file, const struct iovec *parts, int count)
{
    if (s_fails ("writev", file, NULL) && (count = (int) s_short ((size_t) count)) == 0)
        return -1;
    if (s_watch && s_file_counts (file))
        return s_write_joined (file, parts, count);
    return syscall (SYS_writev, file, parts, count);
}

//  The system call takes the high half of the offset as a separate argument, which it
//  ignores on 64-bit systems.

STINT_EXPORT ssize_t
pwritev (int file, const struct iovec *parts, int count, off_t offset)
{
    if (s_fails ("pwritev", file, NULL) && (count = (int) s_short ((size_t) count)) == 0)
        return -1;
    return syscall (SYS_pwritev, file, parts, count, offset, (int64_t) offset >> 32);
}

STINT_EXPORT ssize_t
pwritev64 (int file, const struct iovec *parts, int count, off64_t offset)
{
    return pwritev (file, parts, count, offset);
}

STINT_EXPORT int
fdatasync (int file)
{
    if (s_fails ("fdatasync", file, NULL))
        return -1;
    return (int) s_call (SYS_fdatasync, file, NULL, 0, 0);
}

STINT_EXPORT int
fsync (int file)
{
    if (s_fails ("fsync", file, NULL))
        return -1;
    return (int) s_call (SYS_fsync, file, NULL, 0, 0);
}

STINT_EXPORT int
msync (void *address, size_t size, int flags)
{
    if (s_fails ("msync", -1, address))
        return -1;
    return (int) syscall (SYS_msync, address, size, flags);
}
