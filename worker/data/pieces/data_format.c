//  data_format: finds the format of a file by its first bytes
//  SPDX-License-Identifier: MPL-2.0

#include "worker/data/pieces/data_format.h"

#include <string.h>

//  BGZF files are also gzip files, so their format comes first.
static const data_format_t *const s_formats [] = {&data_bgzf, &data_gzip, &data_bzip2,
                                                  &data_xz, &data_zstd};

//  Formats without lines that users may mistake for text, and what helps.

#define UNPACK "unpack it and pass the directory"
#define EXPORT "export its rows as CSV first"

typedef struct {
    size_t from;       //  Offset of the bytes
    size_t size;       //  Their number
    const char *head;  //  The bytes
    const char *name;  //  Name of the format
    const char *help;  //  What to do
} s_other_t;

//  The bytes are a literal, which may contain zeros.
#define OTHER(from, head, name, help)                                                      \
    {                                                                                      \
        from, sizeof (head) - 1, head, name, help                                          \
    }

static const s_other_t s_others [] = {
    OTHER (257, "ustar", "a tar archive", UNPACK),
    OTHER (0, "PK\3\4", "a ZIP archive or a spreadsheet (.xlsx, .ods)",
           "unpack it and name the folder, or save the sheet as CSV"),
    OTHER (0, "PK\5\6", "an empty ZIP archive", "there is nothing to read"),
    OTHER (0, "7z\xbc\xaf\x27\x1c", "a 7z archive", UNPACK),
    OTHER (0, "Rar!\x1a\7", "a RAR archive", UNPACK),
    OTHER (0, "!<arch>\n", "an ar archive or a Debian package", UNPACK),
    OTHER (0, "\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1", "an old Office document (.xls)", EXPORT),
    OTHER (0, "PAR1\x15", "a Parquet file", EXPORT),
    OTHER (0, "Obj\1", "an Avro file", EXPORT),
    OTHER (0, "ARROW1\0\0", "an Arrow file", EXPORT),
    OTHER (0, "SQLite format 3\0", "an SQLite database", EXPORT),
    OTHER (0, "\x89HDF\r\n\x1a\n", "an HDF5 file", EXPORT),
    OTHER (0, "\x93NUMPY", "a file of NumPy", EXPORT),
    OTHER (0, "SEQ\6", "a sequence file of Hadoop", "write it as text: hadoop fs -text"),
    OTHER (0, "%PDF-", "a PDF document", "convert it to text first, as with pdftotext"),
    OTHER (0, "\x04\x22\x4d\x18", "compressed with lz4", "decompress it, or use zstd"),
    OTHER (0, "\xff\6\0\0sNaPpY", "compressed with snappy", "decompress it, or use zstd"),
    OTHER (0, "LZIP\1", "compressed with lzip", "decompress it, or use xz"),
    OTHER (0, "\x5d\0\0", "compressed with lzma", "decompress it, or use xz"),
    OTHER (0, "\x1f\x9d", "compressed with compress (.Z)", "decompress it, or use bgzip"),
};

//  ORC files begin with letters that text may have, too. Text has no zeros.

static bool
s_is_orc (const uint8_t *head, size_t size)
{
    return size > 3 && memcmp (head, "ORC", 3) == 0 && memchr (head, 0, size);
}

bool
data_format_check (data_input_t *input, const uint8_t *head, size_t size)
{
    static const s_other_t orc = {0, 0, "", "an ORC file", EXPORT};
    const s_other_t *found = s_is_orc (head, size) ? &orc : NULL;
    for (size_t at = 0; at < sizeof s_others / sizeof *s_others && !found; at++) {
        const s_other_t *other = &s_others [at];
        if (size >= other->from + other->size
            && memcmp (head + other->from, other->head, other->size) == 0)
            found = other;
    }
    return !found
           || data_input_fail (input, DATA_INPUT, "this is %s; %s", found->name,
                               found->help);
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
