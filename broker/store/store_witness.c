//  store_witness: the file that records how far a store has come
//  SPDX-License-Identifier: MPL-2.0

#include "broker/store/store_witness.h"
#include "broker/store/store_directory.h"
#include "common/os/stint_folder.h"
#include "common/os/stint_little.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#define S_SUM (WITNESS_SIZE - 8)  //  Offset of the checksum

void
witness_encode (const store_position_t *position, uint8_t bytes [WITNESS_SIZE])
{
    stint_little_put (bytes, position->store);
    stint_little_put (bytes + 8, position->epoch);
    stint_little_put (bytes + 16, position->last);
    stint_little_put (bytes + 24, position->anchor);
    stint_little_put (bytes + S_SUM, XXH3_64bits (bytes, S_SUM));
}

store_position_t
witness_decode (const uint8_t bytes [WITNESS_SIZE])
{
    if (stint_little_get (bytes + S_SUM) != XXH3_64bits (bytes, S_SUM))
        return (store_position_t){0};
    return (store_position_t){stint_little_get (bytes), stint_little_get (bytes + 8),
                              stint_little_get (bytes + 16), stint_little_get (bytes + 24)};
}

int
witness_read (const char *directory, store_position_t *position)
{
    uint8_t bytes [WITNESS_SIZE] = {0};
    int file = directory_open (directory, WITNESS_NAME, O_RDONLY);
    int rc = file < 0 || pread (file, bytes, sizeof bytes, 0) < 0 ? errno : 0;
    if (file >= 0)
        close (file);
    *position = witness_decode (bytes);
    return rc == ENOENT ? 0 : rc;
}

int
witness_open (const char *directory)
{
    return directory_open (directory, WITNESS_NAME, O_WRONLY | O_CREAT);
}

int
witness_write (int file, const store_position_t *position)
{
    uint8_t bytes [WITNESS_SIZE];
    witness_encode (position, bytes);
    return directory_write (file, bytes, sizeof bytes, 0);
}

int
witness_save (const char *directory, const store_position_t *position)
{
    int file = witness_open (directory);
    if (file < 0)
        return errno;
    int rc = witness_write (file, position);
    if (rc == 0 && fdatasync (file) != 0)
        rc = errno;
    close (file);
    return rc ? rc : stint_folder_sync (directory);
}
