//  reduce_output: prints the partitions of a mapreduce in order
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/reduce/reduce_output.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/shared/json/json.h"
#include "common/containers/stint_memory.h"

#define PART_SIZE ((size_t) 1 << 20)  //  Size of a read

typedef struct {
    bool ended;   //  The answer is in the temporary file
    off_t from;   //  Offset of the answer
    size_t size;  //  Size of the answer
} s_answer_t;

struct reduce_output {
    reduce_print_t print;         //  Form of the results
    bool json;                    //  Print lines of JSON
    uint32_t partitions;          //  Number of partitions
    uint32_t next;                //  Partition to print next
    s_answer_t *answers;          //  An element for each partition
    FILE *file;                   //  Answers that wait; null if none has waited
    off_t end;                    //  Size of this file
    char fault [PATH_MAX + 128];  //  The last error message
};

reduce_output_t *
reduce_output_new (reduce_print_t print, uint32_t partitions, bool json)
{
    reduce_output_t *self = stint_make (1, sizeof *self);
    self->answers = stint_make (partitions, sizeof *self->answers);
    self->print = print;
    self->json = json;
    self->partitions = partitions;
    return self;
}

void
reduce_output_set (reduce_output_t *self, reduce_print_t print)
{
    self->print = print;
}

void
reduce_output_destroy (reduce_output_t **self_p)
{
    assert (self_p);
    reduce_output_t *self = *self_p;
    if (!self)
        return;
    if (self->file)
        fclose (self->file);
    free (self->answers);
    free (self);
    *self_p = NULL;
}

static const char *
s_fail (reduce_output_t *self, const char *what, const char *name)
{
    snprintf (self->fault, sizeof self->fault, "%s %s: %s", what, name, strerror (errno));
    return self->fault;
}

//  Prints a file and deletes it.

static const char *
s_print_file (reduce_output_t *self, const char *name)
{
    static char part [PART_SIZE];
    int file = open (name, O_RDONLY | O_CLOEXEC);
    ssize_t size = file < 0 ? -1 : 0;
    while (file >= 0 && (size = read (file, part, sizeof part)) != 0) {
        if (size < 0 && errno != EINTR)
            break;
        if (size > 0)
            fwrite (part, 1, (size_t) size, stdout);
    }
    const char *fault = size < 0 ? s_fail (self, "cannot read", name) : NULL;
    if (file >= 0)
        close (file);
    unlink (name);
    return fault;
}

//  Prints the answer of the next partition.

static const char *
s_print (reduce_output_t *self, stint_bytes_t answer)
{
    uint32_t partition = self->next++;
    self->answers [partition].ended = true;
    if (self->print == REDUCE_PRINT_RESULT && !self->json) {
        fwrite (answer.data, 1, answer.size, stdout);
        return NULL;
    }
    if (self->print == REDUCE_PRINT_RESULT) {
        stint_json_t json = stint_json_begin (stdout);
        stint_json_number (&json, "partition", partition);
        json_body (&json, "result", answer);
        stint_json_end_line (&json);
        return NULL;
    }
    char name [PATH_MAX];
    const uint8_t *tab = memrchr (answer.data, '\t', answer.size);
    int size = tab ? (int) (tab - answer.data) : 0;
    snprintf (name, sizeof name, "%.*s", size, (const char *) answer.data);
    if (self->print == REDUCE_PRINT_FILE)
        return s_print_file (self, name);
    if (!self->json) {
        puts (name);
        return NULL;
    }
    char number [24];
    snprintf (number, sizeof number, "%.*s",
              tab ? (int) (answer.size - (size_t) size - 1) : 0,
              (const char *) answer.data + size + (tab != NULL));
    stint_json_t json = stint_json_begin (stdout);
    stint_json_number (&json, "partition", partition);
    stint_json_text (&json, "file", name);
    stint_json_signed (&json, "size", strtoll (number, NULL, 10));
    stint_json_end_line (&json);
    return NULL;
}

//  Opens a file without a name in $TMPDIR.

static FILE *
s_open (char *path, size_t room)
{
    const char *place = getenv ("TMPDIR");
    snprintf (path, room, "%s/stint-result-XXXXXX", place && *place ? place : "/tmp");
    int file = mkostemp (path, O_CLOEXEC);
    if (file < 0)
        return NULL;
    unlink (path);
    return fdopen (file, "w+");
}

const char *
reduce_output_add (reduce_output_t *self, uint32_t partition, stint_bytes_t bytes)
{
    char path [PATH_MAX] = "a temporary file";
    s_answer_t *kept = &self->answers [partition];
    if (!self->file)
        self->file = s_open (path, sizeof path);
    if (!self->file || fseeko (self->file, self->end, SEEK_SET) != 0
        || fwrite (bytes.data, 1, bytes.size, self->file) != bytes.size
        || fflush (self->file) != 0)
        return s_fail (self, "cannot keep results in", path);
    if (kept->size == 0)
        kept->from = self->end;
    kept->size += bytes.size;
    self->end += (off_t) bytes.size;
    return NULL;
}

//  Frees the disk space of an answer. A file system that cannot do so frees it at the end.

static void
s_release (const reduce_output_t *self, const s_answer_t *kept)
{
    if (kept->size > 0)
        fallocate (fileno (self->file), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
                   kept->from, (off_t) kept->size);
}

void
reduce_output_undo (reduce_output_t *self, uint32_t partition)
{
    s_release (self, &self->answers [partition]);
    self->answers [partition].size = 0;
}

//  Prints an answer of any size from the temporary file.

static const char *
s_copy (reduce_output_t *self, const s_answer_t *kept)
{
    static char part [PART_SIZE];
    size_t left = kept->size;
    bool read = left == 0 || fseeko (self->file, kept->from, SEEK_SET) == 0;
    while (read && left > 0) {
        size_t size = left < sizeof part ? left : sizeof part;
        read = fread (part, 1, size, self->file) == size;
        if (read)
            fwrite (part, 1, size, stdout);
        left -= size;
    }
    return read ? NULL : s_fail (self, "cannot read results from", "a temporary file");
}

//  Prints the next partition from the temporary file. Plain output is
//  copied in parts; a line of JSON and the name of a file are needed as a whole.

static const char *
s_print_next (reduce_output_t *self)
{
    const s_answer_t *kept = &self->answers [self->next];
    if (self->print == REDUCE_PRINT_RESULT && !self->json) {
        self->next++;
        return s_copy (self, kept);
    }
    uint8_t *bytes = stint_make (kept->size + 1, 1);
    bool read = kept->size == 0
                || (fseeko (self->file, kept->from, SEEK_SET) == 0
                    && fread (bytes, 1, kept->size, self->file) == kept->size);
    const char *fault = read
                            ? s_print (self, (stint_bytes_t){bytes, kept->size})
                            : s_fail (self, "cannot read results from", "a temporary file");
    free (bytes);
    return fault;
}

//  Prints the partitions that have waited for the last one.

static const char *
s_print_kept (reduce_output_t *self)
{
    const char *fault = NULL;
    while (!fault && self->next < self->partitions && self->answers [self->next].ended) {
        const s_answer_t *kept = &self->answers [self->next];
        fault = s_print_next (self);
        s_release (self, kept);
    }
    return fault;
}

const char *
reduce_output_take (reduce_output_t *self, uint32_t partition, stint_bytes_t answer)
{
    assert (partition < self->partitions);
    s_answer_t *kept = &self->answers [partition];
    if (kept->ended)
        return NULL;
    const char *fault = NULL;
    if (partition == self->next && kept->size == 0)
        fault = s_print (self, answer);
    else if (answer.size > 0)
        fault = reduce_output_add (self, partition, answer);
    kept->ended = true;
    return fault ? fault : s_print_kept (self);
}
