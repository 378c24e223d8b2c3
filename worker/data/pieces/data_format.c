//  data_format: finds the format of a file by its first bytes
//  SPDX-License-Identifier: MPL-2.0

#include "worker/data/pieces/data_format.h"

#include "common/text/stint_content.h"

//  BGZF files are also gzip files, so their format comes first.
static const data_format_t *const s_formats [] = {&data_bgzf, &data_gzip, &data_bzip2,
                                                  &data_xz, &data_zstd};

bool
data_format_check (data_input_t *input, const uint8_t *head, size_t size)
{
    const stint_content_t *found = stint_content_find ((stint_bytes_t){head, size});
    return !found
           || data_input_fail (input, DATA_INPUT,
                               "this is %s; %s; or pass it on whole: map --files, or "
                               "mapreduce --records bytes",
                               found->name, found->help);
}

bool
data_format_check_content (data_input_t *input, const data_format_t *format)
{
    data_part_t part;
    void *state = format->open (input, 0, 1);
    bool good = !state || format->next (state, &part) != DATA_FLOW_PART
                || data_format_check (input, part.bytes, part.size);
    if (state)
        format->close (state);
    return good && input->code == DATA_OK;
}

bool
data_format_find (data_input_t *input, const data_format_t **format)
{
    *format = NULL;
    if (!data_input_seek (input, 0, DATA_FORMAT_HEAD)
        || !data_input_fill (input, DATA_FORMAT_HEAD))
        return false;
    for (size_t at = 0; at < sizeof s_formats / sizeof *s_formats; at++) {
        if (s_formats [at]->is (input->bytes, input->size)) {
            *format = s_formats [at];
            return true;
        }
    }
    return data_format_check (input, input->bytes, input->size);
}
