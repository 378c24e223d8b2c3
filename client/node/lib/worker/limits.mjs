//  limits: the numbers and names that this worker shares with stint-worker and with Python's
//  SPDX-License-Identifier: MPL-2.0

export const QUICK_MS = 50; //  Handlers that run for less time are quick
export const INSTANT_MS = 1; //  Handlers that run for less time are instant
export const INSTANT_WAITING = 64; //  Waiting tasks for each slot if handlers are instant
export const DISTANT_TRIPS = 10; //  Handlers shorter than so many round trips need prefetch
export const MEAN_SHARE = 0.125; //  Weight of the newest value in a mean
export const STALL_MS = 1000; //  A task that has waited for so long returns to the broker
export const SHARED_WAITING = 256; //  Most waiting tasks if all slots share one process
export const WAITING_BYTES = 16 << 20; //  Of the payloads of all waiting tasks
export const PAUSE_FIRST_MS = 1000; //  After a process has failed to start; doubles each time
export const PAUSE_LAST_MS = 60_000;
export const UNITS_MOST = 256; //  The units of a larger amount have no numbers
export const DEVICE_VARIABLES =
    ["CUDA_VISIBLE_DEVICES", "HIP_VISIBLE_DEVICES", "GPU_DEVICE_ORDINAL", "ZE_AFFINITY_MASK"];
export const THREAD_VARIABLES = ["OMP_NUM_THREADS", "OPENBLAS_NUM_THREADS", "MKL_NUM_THREADS"];
