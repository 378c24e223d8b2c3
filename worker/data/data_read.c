//  data_read: writes the records of a piece of a file to standard output
//  SPDX-License-Identifier: MPL-2.0

#include "common/config/stint_option.h"
#include "worker/data/data_command.h"
#include "worker/data/pieces/data_records.h"
#include "worker/data/source/data_source.h"

#include <string.h>
#include <unistd.h>

static int
s_on_read (int count, char **words)
{
    char fault [DATA_FAULT_SIZE];
    char shown [STINT_OPTION_SHOWN_MAX];
    stint_piece_t piece;
    if (data_help (&data_read, count, words))
        return DATA_OK;
    if (count != 1)
        return data_fail (DATA_USAGE, "read: name one piece, as in: '0+* lines /data/x'");
    //  In a line of "stint-data list", hosts may follow the piece
    stint_bytes_t text = {(uint8_t *) words [0], strcspn (words [0], "\t")};
    const char *wrong = stint_piece_read (text, &piece);
    if (wrong)
        return data_fail (DATA_USAGE, "read: \"%s\" is not a piece: %s",
                          stint_option_shown (words [0], strlen (words [0]), shown), wrong);
    data_exit_t code = data_records_write (&piece, STDOUT_FILENO, fault);
    return code == DATA_OK ? DATA_OK : data_fail (code, "%s", fault);
}

const data_command_t data_read = {"read", "PIECE", "print the records of a piece",
                                  "'0+* lines /data/log'", s_on_read};
