//  task_steps: lists the steps and checkpoints of a task
//  SPDX-License-Identifier: MPL-2.0

#include "client/cli/call/task_steps.h"

#include <inttypes.h>
#include <stdio.h>

#include "client/shared/print/answer.h"
#include "client/shared/print/pages.h"
#include "client/shared/print/text.h"

#define SHOWN 20  //  Most steps that are printed for people
#define WIDTH 60  //  Most characters of a value that are printed for people
#define NAME_SIZE 80

uint32_t
task_steps_read (stint_client_t *client, uint64_t task, stint_writer_t *rows)
{
    uint32_t count = 0;
    pages_t pages = {.client = client, .query = {.what = "steps", .task = task}};
    for (stint_bytes_t row; pages_row (&pages, &row); count++)
        stint_write_raw (rows, row);
    return count;
}

//  Prints the batch of a step's children, if it has one, as stint batch takes it.

static void
s_print_batch (stint_bytes_t row)
{
    char group [NAME_SIZE];
    char name [NAME_SIZE];
    if (*answer_text (row, FIELD_BATCH_GROUP, group, sizeof group))
        printf (", batch %s/%s", group,
                answer_text (row, FIELD_BATCH_NAME, name, sizeof name));
}

//  Prints what a step waits for: "waits for the message "approval", 2 d 3 h left".

static void
s_print_wait (stint_bytes_t row)
{
    char name [NAME_SIZE];
    char shown [4 * NAME_SIZE];
    char span [TEXT_NUMBER_SIZE];
    int64_t left = (int64_t) answer_number (row, FIELD_UNTIL);
    bool over = answer_number (row, FIELD_OVER) > 0;
    fputs (over ? "has waited" : "waits", stdout);
    if (*answer_text (row, FIELD_MESSAGE, name, sizeof name))
        printf (" for the message \"%s\"",
                text_first_line (stint_bytes_of (name), NAME_SIZE, shown, sizeof shown));
    if (answer_is (row, FIELD_WAITS, "children"))
        fputs (" for its children", stdout);
    s_print_batch (row);
    if (left > 0 && !over)
        printf (", %s left", text_span (left, span));
    putchar ('\n');
}

//  Prints "charge, 4.2 s ago: receipt 42".

static void
s_print_row (stint_bytes_t row)
{
    char name [NAME_SIZE];
    char kind [16];
    char value [256];
    char line [4 * WIDTH + 8] = "";
    char span [TEXT_NUMBER_SIZE];
    answer_text (row, FIELD_VALUE, value, sizeof value);
    text_first_line (stint_bytes_of (value), WIDTH, line, sizeof line);
    printf ("%s, ", answer_text (row, FIELD_NAME, name, sizeof name));
    if (answer_is (row, FIELD_KIND, "waits")) {
        s_print_wait (row);
        return;
    }
    if (answer_is (row, FIELD_KIND, "children")) {
        fputs ("has children", stdout);
        s_print_batch (row);
        putchar ('\n');
        return;
    }
    if (!answer_is (row, FIELD_KIND, "step"))
        printf ("%s ", answer_text (row, FIELD_KIND, kind, sizeof kind));
    printf ("%s ago%s%s\n", text_span ((int64_t) answer_number (row, FIELD_RECORDED), span),
            *line ? ": " : "", line);
}

void
task_steps_print (stint_bytes_t rows, uint32_t count)
{
    const char *title = "steps";
    if (count > SHOWN) {
        printf ("%-10s%" PRIu32 " earlier ones: stint --json show\n", title, count - SHOWN);
        title = "";
    }
    for (stint_bytes_t row; answer_next (&rows, &row); count--) {
        if (count > SHOWN)
            continue;
        printf ("%-10s", title);
        s_print_row (row);
        title = "";
    }
}

bool
task_steps_has (stint_client_t *client, uint64_t task, const char *name)
{
    bool found = false;
    pages_t pages = {.client = client, .query = {.what = "steps", .task = task}};
    for (stint_bytes_t row; !found && pages_row (&pages, &row);)
        found = answer_is (row, FIELD_NAME, name);
    return found;
}
