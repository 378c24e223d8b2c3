"""Parses durations, sizes, rates and percentages, as common/text/stint_units.c does.

Each function returns None if the text is invalid, or if its value exceeds NUMBER_MAX.
"""
#  SPDX-License-Identifier: MPL-2.0
from __future__ import annotations

import re
from typing import Mapping, Optional

NUMBER_MAX = (1 << 63) - 1
NS_PER_MS = 1_000_000
DURATION_PART = r"([0-9]+)(?:\.([0-9]+))?(ms|[dhms])"
MILLISECONDS = {"d": 86400000, "h": 3600000, "m": 60000, "s": 1000, "ms": 1}
BYTES = {"": 1, "k": 1 << 10, "m": 1 << 20, "g": 1 << 30, "t": 1 << 40,
         "K": 1 << 10, "M": 1 << 20, "G": 1 << 30, "T": 1 << 40}
PER_HOUR = {"/s": 3600, "/m": 60, "/h": 1}


def _bounded(number: int) -> Optional[int]:
    return number if number <= NUMBER_MAX else None


def _divide_up(number: int, divisor: int) -> int:
    return (number + divisor - 1) // divisor


def _parse(text: str, units: Mapping[str, int]) -> Optional[int]:
    """Returns the value of a whole number that is followed by one of the units."""
    found = re.fullmatch(r"([0-9]+)(.*)", text)
    return _bounded(int(found[1]) * units[found[2]]) if found and found[2] in units else None


def parse_duration(text: str) -> Optional[int]:
    """Returns the milliseconds of "1h30m" or "1.5s", rounded up."""
    if not re.fullmatch(f"0|({DURATION_PART})+", text):
        return None
    ns = sum(_divide_up(int(whole + decimals) * MILLISECONDS[unit] * NS_PER_MS, 10 ** len(decimals))
             for whole, decimals, unit in re.findall(DURATION_PART, text))
    return _bounded(_divide_up(ns, NS_PER_MS))


def parse_size(text: str) -> Optional[int]:
    """Returns the bytes of "4096" or "64M"."""
    return _parse(text, BYTES)


def parse_rate(text: str) -> Optional[int]:
    """Returns the number per hour of "100/s"."""
    return 0 if text == "0" else _parse(text, PER_HOUR)


def parse_percent(text: str) -> Optional[int]:
    """Returns the number of "20%" or "20"."""
    return _parse(text, {"": 1, "%": 1})


def parse_count(text: str) -> Optional[int]:
    """Returns the number of "1000"."""
    return _parse(text, {"": 1})
