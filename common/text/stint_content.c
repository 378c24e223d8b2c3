//  stint_content: tells from the first bytes of a file whether it has lines, and their ends
//  SPDX-License-Identifier: MPL-2.0

#include "common/text/stint_content.h"

#include <string.h>

#include "common/text/stint_text.h"

#define UNPACK "unpack it and name its files"
#define EXPORT "export its rows as CSV first"
#define CONVERT "convert it first: iconv -f UTF-32 -t UTF-8 FILE"

//  The bytes by which a format is recognized.

typedef struct {
    size_t from;              //  Offset of the bytes
    size_t size;              //  Their number
    const char *head;         //  The bytes
    stint_content_t content;  //  The format
} s_other_t;

//  The bytes are a literal, which may contain zeros.
#define OTHER(from, head, name, help)                                                      \
    {                                                                                      \
        from, sizeof (head) - 1, head,                                                     \
        {                                                                                  \
            name, help, NULL                                                               \
        }                                                                                  \
    }

#define PACKED(from, head, program)                                                        \
    {                                                                                      \
        from, sizeof (head) - 1, head,                                                     \
        {                                                                                  \
            "compressed with " program, "decompress it first: " program " -dc FILE",       \
                program                                                                    \
        }                                                                                  \
    }

static const s_other_t s_others [] = {
    PACKED (0, "\x1f\x8b\x08", "gzip"),
    PACKED (4, "1AY&SY", "bzip2"),
    PACKED (0, "\3757zXZ\0", "xz"),
    PACKED (0, "\x28\xb5\x2f\xfd", "zstd"),
    PACKED (0, "P*M\x18", "zstd"),
    OTHER (0, "\xff\xfe\0\0", "encoded in UTF-32", CONVERT),
    OTHER (0, "\0\0\xfe\xff", "encoded in UTF-32", CONVERT),
    OTHER (257, "ustar\0", "a tar archive", UNPACK),
    OTHER (257, "ustar  \0", "a tar archive", UNPACK),
    OTHER (0, "PK\3\4", "a ZIP archive or a spreadsheet (.xlsx, .ods)",
           "unpack it and name its files, or save the sheet as CSV"),
    OTHER (0, "PK\5\6", "an empty ZIP archive", "there is nothing to read"),
    OTHER (0, "7z\xbc\xaf\x27\x1c", "a 7z archive", UNPACK),
    OTHER (0, "Rar!\x1a\7", "a RAR archive", UNPACK),
    OTHER (0, "!<arch>\n", "an ar archive or a Debian package", UNPACK),
    OTHER (0, "\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1", "an old Office document (.xls)", EXPORT),
    OTHER (0, "PAR1\x15", "a Parquet file",
           "read it as examples/parquet/row_groups.py does: see stint-spark(7)"),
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

//  Returns true if one of the first `most` bytes is `wanted`.

static bool
s_has (stint_bytes_t head, size_t most, uint8_t wanted)
{
    return head.size > 0 && memchr (head.data, wanted, head.size < most ? head.size : most);
}

const stint_content_t *
stint_content_find (stint_bytes_t head)
{
    static const stint_content_t orc = {"an ORC file", EXPORT, NULL};
    for (size_t at = 0; at < sizeof s_others / sizeof *s_others; at++) {
        const s_other_t *other = &s_others [at];
        if (head.size >= other->from + other->size
            && memcmp (head.data + other->from, other->head, other->size) == 0)
            return &other->content;
    }
    //  ORC files begin with letters that text may have, too. Text has no zeros.
    bool letters = head.size > 3 && memcmp (head.data, "ORC", 3) == 0;
    return letters && s_has (head, STINT_CONTENT_HEAD, 0) ? &orc : NULL;
}

bool
stint_content_is_binary (stint_bytes_t head, bool last)
{
    size_t mark;
    return s_has (head, STINT_CONTENT_HEAD, 0)
           && stint_text_form (head, last, &mark) == STINT_TEXT_PLAIN;
}

bool
stint_content_has_returns (stint_bytes_t head)
{
    return !s_has (head, STINT_CONTENT_LINE, '\n')
           && s_has (head, STINT_CONTENT_LINE, '\r');
}
