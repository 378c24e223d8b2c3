"""Reads key files, which are ZPL (ZeroMQ RFC 4): see common/net/stint_key.h."""
#  SPDX-License-Identifier: MPL-2.0
from __future__ import annotations

import codecs
import os
import re
from typing import Optional

SETTING = r""" +([^\s=#]+) *= *(?:"([^"]*)"|'([^']*)'|([^"'# ][^#]*?)) *(?:#.*)?"""
HOME = r"^\$(HOME|\{HOME\})(?=/)"
CURVE_KEYS = ("public-key", "secret-key", "broker-key")
Z85 = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.-:+=^!/*?&<>()[]{}@%$#"


def _is_curve_key(text: str) -> bool:
    """Returns whether a text is 32 octets in Z85 (ZeroMQ RFC 32): five digits for four octets."""
    digits = [Z85.find(letter) for letter in text]
    largest = [Z85.find(letter) for letter in "%nSc0"]  # 0xffffffff
    return (len(digits) == 40 and -1 not in digits
            and all(digits[at:at + 5] <= largest for at in range(0, 40, 5)))


def _read_text(file: str) -> str:
    """Returns the text of a file in UTF-8, or in UTF-16 as PowerShell writes it."""
    path = file if os.path.exists(file) else os.path.expanduser(re.sub(HOME, "~", file))
    with open(path, "rb") as stream:
        octets = stream.read()
    encoding = ("utf-16" if octets.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
                else {0: "utf-16-be", 1: "utf-16-le"}.get(octets.find(0), "utf-8-sig"))
    return octets.decode(encoding, "replace")


def read_key(file: Optional[str], endpoint: str = "") -> dict[str, str]:
    """Returns the values of a key file by name; nothing without a file.

    A tcp endpoint needs all three CURVE keys. Over ipc the public key is enough.
    """
    if not file:
        return {}
    lines = (re.fullmatch(SETTING, line) for line in re.split(r"[\r\n]", _read_text(file)))
    key = {line[1]: line[2] or line[3] or line[4] or "" for line in lines if line}
    needed = CURVE_KEYS if endpoint.startswith("tcp:") else ("public-key",)
    faults = [f"it has no {name}" for name in needed if name not in key]
    faults += [f"its {name} is not a CURVE key" for name in CURVE_KEYS
               if name in key and not _is_curve_key(key[name])]
    if faults:
        raise ValueError(f"{file} is not a stint key file, because {faults[0]};"
                         " make one on the broker's machine: stint key new NAME")
    return key
