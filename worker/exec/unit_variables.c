//  unit_variables: the GPUs and other units of a program, in its environment
//  SPDX-License-Identifier: MPL-2.0

#include "worker/exec/unit_variables.h"
#include "common/containers/stint_memory.h"
#include "common/os/stint_say.h"
#include "common/text/stint_text.h"
#include "worker/exec/environment.h"
#include "worker/exec/worker_rules.h"
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

static const char *const s_devices [] = {WORKER_DEVICES};

#define DEVICES (sizeof s_devices / sizeof s_devices [0])

//  The units of one kind.

typedef struct {
    uint32_t numbers [STINT_PORTION_UNITS];
    uint32_t count;
} numbers_t;

static uint32_t
s_length (const char *list)
{
    uint32_t count = 1;
    for (const char *at = list; *at; at++)
        count += *at == ',';
    return count;
}

//  Writes an element of a list such as "4,5". If there are more units than elements,
//  several units are the same device.

static void
s_write_element (FILE *file, const char *list, uint32_t index)
{
    for (index %= s_length (list); index > 0; index--)
        list += strcspn (list, ",") + 1;
    fprintf (file, "%.*s", (int) strcspn (list, ","), list);
}

//  Returns "NAME=numbers", or the elements of a list with these numbers. The name is in
//  capitals, with "_" for other characters.

static char *
s_make (const char *prefix, stint_bytes_t name, const numbers_t *units, const char *list)
{
    char *text = NULL;
    size_t size = 0;
    FILE *file = stint_open_text (&text, &size);
    environment_put_name (file, prefix, name);
    for (uint32_t at = 0; at < units->count; at++) {
        putc (at == 0 ? '=' : ',', file);
        if (list)
            s_write_element (file, list, units->numbers [at]);
        else
            fprintf (file, "%" PRIu32, units->numbers [at]);
    }
    if (fclose (file) != 0)
        abort ();
    return text;
}

//  Returns the devices that the worker was given, for a variable that programs read. HIP
//  also reads the variable of CUDA.

static const char *
s_given (const char *device)
{
    const char *list = getenv (device);
    for (size_t index = 0; index < DEVICES && (!list || !*list); index++)
        list = getenv (s_devices [index]);
    return list && *list ? list : NULL;
}

void
unit_variables_make (const stint_portions_t *portions, const stint_portion_t *portion,
                     char *variables [UNIT_VARIABLES + 1])
{
    numbers_t units;
    stint_bytes_t name;
    for (uint32_t word = 0; (name = stint_portions_name (portions, word)).size; word++) {
        units.count = stint_portions_numbers (portions, portion, word, units.numbers,
                                              STINT_PORTION_UNITS);
        if (units.count == 0)
            continue;
        *variables++ = s_make ("STINT_UNITS_", name, &units, NULL);
        for (size_t at = 0; at < DEVICES && stint_text_is (name, UNIT_VARIABLES_GPU); at++)
            *variables++ = s_make ("", stint_bytes_of (s_devices [at]), &units,
                                   s_given (s_devices [at]));
    }
    *variables = NULL;
}

void
unit_variables_warn (const char *offers, uint32_t workers)
{
    stint_need_t all, gpu;
    const char *list = s_given (s_devices [0]);
    if (!list || stint_need_read (&all, stint_bytes_of (offers), 0)
        || stint_need_read (&gpu, stint_bytes_of (UNIT_VARIABLES_GPU), 0))
        return;
    for (const stint_need_word_t *word = all.words; word < all.words + all.count; word++) {
        if (word->name == gpu.words [0].name && word->amount * workers > s_length (list))
            stint_say (
                "stint-worker: %" PRIu64
                " GPUs are offered, but only %s are visible, so tasks will share them\n"
                "       --offers applies to each worker; lower it, or --max",
                word->amount * workers, list);
    }
}
