//  web_pools: the metrics of pools and their launches
//  SPDX-License-Identifier: MPL-2.0

#ifndef CLIENT_WEB_POOLS_H
#define CLIENT_WEB_POOLS_H

#include "common/stint.h"
#include <stdio.h>

//  Writes the series of each pool for Prometheus. `rows` has the packed rows of the pools
//  from the answer to "workers", one after another. Pools of one name are summed.
void web_pools_print (stint_bytes_t rows, FILE *file);

#endif
