"""How many tasks a worker holds besides those that run, by the rules of stint-worker."""
#  SPDX-License-Identifier: MPL-2.0
from __future__ import annotations

from .rules import (DISTANT_TRIPS, INSTANT_MS, INSTANT_WAITING, MEAN_SHARE, QUICK_MS, STALL_MS,
                    WAITING_BYTES)


def count_waiting(slots: int, mean_ms: float, trip_ms: float) -> int:
    """Returns the tasks that keep the slots busy. A negative mean duration is unknown."""
    if mean_ms < 0:
        return 0
    if mean_ms < INSTANT_MS:
        return INSTANT_WAITING * slots
    least = slots if mean_ms < QUICK_MS else 0
    if mean_ms >= min(DISTANT_TRIPS * trip_ms, STALL_MS / 2):
        return least
    return min(max(int(2 * trip_ms / mean_ms * slots) + 1, least), INSTANT_WAITING * slots)


class Prefetch:
    """What a relay has measured."""

    def __init__(self, most: int) -> None:
        self._most = most
        self._mean_ms = -1.0
        self._size = 0  # bytes of the largest recent payload
        self.trip_ms = 0.0  # the shortest round trip to a remote broker

    def note_duration(self, seconds: float) -> None:
        """Takes the duration of an attempt."""
        if self._mean_ms < 0:
            self._mean_ms = 1000 * seconds
        self._mean_ms += MEAN_SHARE * (1000 * seconds - self._mean_ms)

    def note_size(self, size: int) -> None:
        """Takes the size of the largest payload of a message."""
        self._size = max(size, self._size // 2)

    def note_trip(self, seconds: float) -> None:
        """Takes the time between a result and its acknowledgement."""
        self.trip_ms = min(self.trip_ms or 1000 * seconds, 1000 * seconds)

    def stop(self) -> None:
        """Prefetches nothing until an attempt has ended."""
        self._mean_ms = -1.0

    def count(self, slots: int) -> int:
        """Returns how many tasks may wait for so many slots."""
        return min(count_waiting(slots, self._mean_ms, self.trip_ms), self._most,
                   WAITING_BYTES // max(self._size, 1)) if slots else 0
