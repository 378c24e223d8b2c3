//  stint_slots: how many open files a worker needs for its programs
//  SPDX-License-Identifier: MPL-2.0

#ifndef STINT_SLOTS_H
#define STINT_SLOTS_H

#define STINT_SLOTS_FILES 5  //  For each program that runs; eight more while one is started
#define STINT_SLOTS_SPARE 64  //  For sockets, threads and inherited files

#endif
