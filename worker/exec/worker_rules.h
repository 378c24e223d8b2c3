//  worker_rules: the numbers and variables that the workers of all languages share
//  SPDX-License-Identifier: MPL-2.0
//
//  `make tables` copies them into the packages for Python and Node. serve_capacity in
//  serve.c shows how the numbers of the prefetch work together.

#ifndef WORKER_RULES_H
#define WORKER_RULES_H

//  Whole numbers, with the name, the value and the meaning of each.

#define WORKER_RULES(ROW)                                                                  \
    ROW (QUICK_MS, 50, "Tasks that take less time are quick")                              \
    ROW (INSTANT_MS, 1, "Tasks that take less time are instant")                           \
    ROW (INSTANT_WAITING, 64, "Waiting tasks per slot if tasks are instant")               \
    ROW (DISTANT_TRIPS, 10, "Tasks shorter than so many round trips need prefetch")        \
    ROW (STALL_MS, 1000, "Waiting tasks are returned if no slot is free for this time")    \
    ROW (PAUSE_FIRST_MS, 1000, "First pause after a failed start; doubles each time")      \
    ROW (PAUSE_LAST_MS, 60000, "Longest pause after a failed start")                       \
    ROW (SHARED_WAITING, 256, "Most waiting tasks if all slots share one process")         \
    ROW (WAITING_BYTES, 16 << 20, "Most bytes of the payloads of waiting tasks")           \
    ROW (BULK_ROWS, 4096, "Most rows in a call of a bulk function")                        \
    ROW (BULK_WAIT_MS, 10000, "Longest wait of a row for the others of its call")          \
    ROW (BULK_STOP_MS, 5000, "A call that outlasts its time limit by this time hangs")

#define WORKER_RULES_CONSTANT(name, value, meaning) WORKER_##name = (value),

enum {
    WORKER_RULES (WORKER_RULES_CONSTANT)
};

#define WORKER_MEAN_SHARE 0.125  //  Weight of the newest task in the mean duration

//  Variables from which programs take their GPUs.
#define WORKER_DEVICES                                                                     \
    "CUDA_VISIBLE_DEVICES", "HIP_VISIBLE_DEVICES", "GPU_DEVICE_ORDINAL", "ZE_AFFINITY_MASK"

//  Variables from which numerical libraries take their number of threads.
#define WORKER_THREADS "OMP_NUM_THREADS", "OPENBLAS_NUM_THREADS", "MKL_NUM_THREADS"

#endif
