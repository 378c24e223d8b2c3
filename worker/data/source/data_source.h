//  data_source: reads a file at any offset, on this machine or at a server
//  SPDX-License-Identifier: MPL-2.0
//
//  A source is opened by its location, an absolute path or a URL. Each kind of location has
//  a table of functions; data_source.c finds it by the scheme of the URL.
//
//  Every function that can fail writes one line for people to `fault`, which has
//  DATA_FAULT_SIZE bytes: what has failed, where, and if possible what helps.

#ifndef WORKER_DATA_SOURCE_H
#define WORKER_DATA_SOURCE_H

#include "worker/data/source/data_exit.h"

#include "common/proto/stint_piece.h"
#include <stdbool.h>
#include <stddef.h>

#include <sys/types.h>

#define DATA_FAULT_SIZE 1024  //  Bytes of an error message, with the final null
#define DATA_SHOWN_SIZE 512   //  Bytes of a location in it, with the final null

typedef struct data_source data_source_t;

//  Receives the location of a file, its size as stored, and the hosts that have its bytes:
//  words separated by blanks, or "". In "a b 134217728 c", the hosts a and b have the first
//  134217728 bytes, and c has the others: see data_source_hosts. All are borrowed.
typedef void (data_found_fn) (void *argument, const char *location, uint64_t size,
                              const char *hosts);

typedef struct {
    //  Opens a file and sets *size to its size as stored. Returns null after an error.
    void *(*open) (const char *location, uint64_t *size, char *fault);

    //  Prepares to read from an offset. Bytes from `until` on will probably not be read.
    bool (*begin) (void *self, uint64_t from, uint64_t until, char *fault);

    //  Reads the next 1 to `room` bytes. Returns their number, 0 at the end of the file, or
    //  -1 after an error which repeated attempts could not overcome.
    ssize_t (*read) (void *self, uint8_t *bytes, size_t room, char *fault);

    //  Closes the file.
    void (*close) (void *self);

    //  Returns the version of the file.
    stint_piece_version_t (*version) (const void *self);

    //  Lists and stores files: see data_source_list and data_store.
    bool (*list) (const char *location, data_found_fn *found, void *argument, char *fault);
    bool (*store) (const char *location, const char *path, char *fault);

    //  Returns false if the file was replaced since it was opened. Null if `read` or
    //  `version` shows that.
    bool (*check) (void *self, char *fault);
} data_source_kind_t;

//  Returns the descriptor of a file that data_file has opened.
int data_file_descriptor (const void *state);

//  Files of this machine, of web servers, S3 servers and WebHDFS: see data_file.c and
//  remote_*.c.
extern const data_source_kind_t data_file;
extern const data_source_kind_t remote_http;
extern const data_source_kind_t remote_s3;
extern const data_source_kind_t remote_hdfs;

//  Delete the files below a location that does not end in "/". Return false after an error.
bool remote_s3_delete_folder (const char *folder, char *fault);
bool remote_hdfs_delete_folder (const char *folder, char *fault);

//  Opens the file at a location. Returns null after an error. The source writes later
//  errors to the same `fault`, which must exist as long as the source.
data_source_t *data_source_open (const char *location, char *fault);

//  Closes the file and sets the caller's pointer to null.
void data_source_close (data_source_t **self_p);

//  Returns the size of the file in bytes, as stored.
uint64_t data_source_size (const data_source_t *self);

//  Returns the version of the file. That of a file of this machine is its present one;
//  servers are asked for the version that was opened, so it stays the same.
stint_piece_version_t data_source_version (const data_source_t *self);

//  Returns the descriptor of a file of this machine, or -1 for a file at a server.
int data_source_descriptor (const data_source_t *self);

//  The same functions as in the table above, for any source.
bool data_source_begin (data_source_t *self, uint64_t from, uint64_t until);
ssize_t data_source_read (data_source_t *self, uint8_t *bytes, size_t room);
bool data_source_check (data_source_t *self);

//  Calls `found` for the file at a location, or for each file below a directory or a prefix
//  that ends in "/", in the order of their names. Files and directories that begin with "."
//  or "_" are left out. Returns false after an error; `found` may have been called before.
bool data_source_list (const char *location, data_found_fn *found, void *argument,
                       char *fault);

//  Copies the hosts that have most bytes of a part of a file, as words separated by blanks,
//  to `picked`. `hosts` are those that data_source_list has found for the file.
void data_source_hosts (const char *hosts, uint64_t from, uint64_t size, char *picked,
                        size_t room);

//  Stores a complete local file under a location, so that it appears there whole or not at
//  all, and survives a crash. Replaces a file that is there, and creates missing
//  directories. A temporary file without a name (O_TMPFILE) can be given as
//  /proc/self/fd/N; on the same file system it is not copied, and must not be changed any
//  more.
bool data_store (const char *location, const char *path, char *fault);

//  Returns a location without file://, which is the path of a file of this machine.
const char *data_path (const char *location);

//  Creates the missing folders above a path. `mode` returns the mode of a new folder; null:
//  0777.
void data_make_folders (const char *path, mode_t (*mode) (const char *folder));

//  Returns a hidden name for a new file beside a path. The caller frees it.
char *data_hidden (const char *path);

//  Writes an error message and its exit code to `fault`, and returns false. Control
//  characters become blanks, so that a message of a server stays one line.
bool data_fault (char *fault, data_exit_t code, const char *format, ...)
    __attribute__ ((format (printf, 3, 4)));

//  Writes the message for an error number about a path, and returns false. Disks may
//  recover, and room may become free; a file that is missing or refused stays so.
bool data_fault_errno (char *fault, const char *path, int why);

//  Copies a location for messages, and returns `shown`, which must have DATA_SHOWN_SIZE
//  bytes. The query of an address of a web server may contain a signature, and the part
//  before an "@" a password: both are left out.
const char *data_shown (const char *location, char *shown);

//  Returns the exit code of an error message that a function of this header has written.
data_exit_t data_fault_exit (const char *fault);

#endif
