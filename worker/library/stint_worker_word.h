//  stint_worker_word: progress reports of attempts, until they are sent to the broker
//  SPDX-License-Identifier: MPL-2.0
//
//  Each attempt has one progress report, which only the attempt changes, while its thread
//  holds the worker's lock. The connection to the broker has a list of all reports, and
//  sends new reports in one message, at most once a second.

#ifndef STINT_WORKER_WORD_H
#define STINT_WORKER_WORD_H

#include "common/proto/stint_note.h"
#include "common/proto/stint_wire.h"

#define STINT_WORDS_MS 1000  //  Shortest interval between two PROGRESS messages

typedef struct stint_word {
    struct stint_word *next;      //  Next report in the list
    struct stint_word *previous;  //  Previous report in the list
    uint64_t id;                  //  Number of the task
    uint64_t fence;               //  Fence of the attempt
    int64_t at;                   //  When the program has made the report
    bool fresh;                   //  The report was not sent yet
    uint16_t done;                //  Progress in thousandths
    uint8_t size;                 //  Size of the text
    char text [STINT_NOTE_MAX];   //  Text of the report
} stint_word_t;

//  The progress reports of all attempts. All members of an empty list are zero.

typedef struct {
    stint_word_t *first;  //  First report in the list
    bool fresh;           //  There may be new reports
    int64_t at;           //  When the next message may be sent
} stint_words_t;

//  Creates an empty progress report for an attempt, and adds it to the list. Aborts when
//  memory runs out.
stint_word_t *stint_word_new (stint_words_t *words, uint64_t id, uint64_t fence);

//  Removes a report from the list, frees it, and sets the caller's pointer to null.
//  `words` is null if the list no longer exists.
void stint_word_destroy (stint_words_t *words, stint_word_t **self_p);

//  Return whether a progress report has this content, and set its content. Copy the text.
bool stint_word_is (const stint_word_t *self, uint32_t done, stint_bytes_t text);
void stint_word_set (stint_word_t *self, int64_t now, uint32_t done, stint_bytes_t text);

//  Marks all reports as new, because the broker may have lost them. They keep their age.
void stint_words_renew (stint_words_t *self);

//  Writes a PROGRESS message with new reports, beginning at *word_p, and marks them as
//  sent. Moves *word_p past the last report that fits into the message. Returns the number
//  of reports in the message.
uint32_t stint_words_write (stint_word_t **word_p, int64_t now, stint_writer_t *out);

#endif
