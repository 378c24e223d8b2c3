//  rules: the numbers and variables that all workers share (worker/exec/worker_rules.h)
//  SPDX-License-Identifier: MPL-2.0

//  begin table worker_rules_node: make tables
export const MEAN_SHARE = 0.125; //  Weight of the newest task in the mean duration
export const UNITS_MAX = 256; //  The units of a larger amount have no numbers
export const QUICK_MS = 50; //  Tasks that take less time are quick
export const INSTANT_MS = 1; //  Tasks that take less time are instant
export const INSTANT_WAITING = 64; //  Waiting tasks per slot if tasks are instant
export const DISTANT_TRIPS = 10; //  Tasks shorter than so many round trips need prefetch
export const STALL_MS = 1000; //  Waiting tasks are returned if no slot is free for this time
export const PAUSE_FIRST_MS = 1000; //  First pause after a failed start; doubles each time
export const PAUSE_LAST_MS = 60000; //  Longest pause after a failed start
export const SHARED_WAITING = 256; //  Most waiting tasks if all slots share one process
export const WAITING_BYTES = 16777216; //  Most bytes of the payloads of waiting tasks
export const BULK_ROWS = 4096; //  Most rows in a call of a bulk function
export const BULK_WAIT_MS = 10000; //  Longest wait of a row for the others of its call
export const BULK_STOP_MS = 5000; //  A call that outlasts its time limit by this time hangs
export const DEVICES = [ //  Variables that list GPUs
    "CUDA_VISIBLE_DEVICES", "HIP_VISIBLE_DEVICES", "GPU_DEVICE_ORDINAL", "ZE_AFFINITY_MASK"];
export const THREADS = [ //  Variables that limit threads
    "OMP_NUM_THREADS", "OPENBLAS_NUM_THREADS", "MKL_NUM_THREADS"];
//  end table
