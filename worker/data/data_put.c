//  data_put: stores a local file under another location
//  SPDX-License-Identifier: MPL-2.0

#include "worker/data/data_command.h"
#include "worker/data/source/data_source.h"

static int
s_on_put (int count, char **words)
{
    char fault [DATA_FAULT_SIZE];
    if (data_help (&data_put, count, words))
        return DATA_OK;
    if (count != 2)
        return data_fail (DATA_USAGE, "put: name a file and a location, as in: "
                                      "result.txt s3://bucket/result.txt");
    if (!data_store (words [1], words [0], fault))
        return data_fail (data_fault_exit (fault), "%s", fault);
    return DATA_OK;
}

const data_command_t data_put = {"put", "FILE LOCATION", "store a file atomically",
                                 "result.txt s3://bucket/result.txt", s_on_put};
