//  data_drop: deletes the temporary files of a run of stint mapreduce
//  SPDX-License-Identifier: MPL-2.0

#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include "common/os/stint_folder.h"
#include "worker/data/data_command.h"
#include "worker/data/source/data_source.h"
#include "worker/data/source/remote_link.h"

#define RUN "stint-"   //  Beginning of the name of each run
#define STALL_MS 2000  //  Longest silence of a server

//  Tells the server of a worker to delete its files. Files of a worker that has gone are no
//  longer a concern of this run.

static bool
s_drop_shared (const char *folder, char *fault)
{
    remote_link_t *link = remote_link_new (STALL_MS);
    const remote_request_t request = {.method = "DELETE", .url = folder};
    bool answered = remote_link_send (link, &request);
    int status = answered ? remote_link_answer (link)->status : 0;
    remote_link_destroy (&link);
    return !answered || status == 204 || status == 404
           || data_fault (fault, DATA_LATER,
                          "the server of a worker answered with status %d", status);
}

//  Deletes a folder of this machine.

static bool
s_drop_here (const char *folder, char *fault)
{
    struct stat about;
    if (*folder != '/')
        return data_fault (fault, DATA_USAGE, "%s is not an absolute path", folder);
    stint_folder_remove (folder);
    return (lstat (folder, &about) != 0 && errno == ENOENT)
           || data_fault (fault, DATA_LATER, "%s is still there", folder);
}

//  Deletes a folder. Only folders with the name of a run are deleted, so a mistake cannot
//  cost other files.

static int
s_drop (const char *folder)
{
    char fault [DATA_FAULT_SIZE];
    const char *slash = strrchr (folder, '/');
    if (!slash || strncmp (slash + 1, RUN, sizeof RUN - 1) != 0)
        return data_fail (DATA_USAGE, "drop: %s is not a folder of stint mapreduce",
                          folder);
    bool done = strncmp (folder, "http://", 7) == 0 ? s_drop_shared (folder, fault)
                : strncmp (folder, "s3://", 5) == 0
                    ? remote_s3_delete_folder (folder, fault)
                : strstr (folder, "webhdfs://") ? remote_hdfs_delete_folder (folder, fault)
                                                : s_drop_here (folder, fault);
    return done ? DATA_OK : data_fail (data_fault_exit (fault), "drop: %s", fault);
}

static int
s_on_drop (int count, char **words)
{
    int code = DATA_OK;
    if (data_help (&data_drop, count, words))
        return DATA_OK;
    if (count == 0)
        return data_fail (DATA_USAGE, "drop: name the folders");
    for (int at = 0; at < count; at++) {
        int other = s_drop (words [at]);
        code = code == DATA_OK ? other : code;
    }
    return code;
}

const data_command_t data_drop = {"drop", "FOLDER...",
                                  "delete the temporary files of a run",
                                  "\"$run_directory\"", s_on_drop};
