"""Text from outside in messages: its control characters stay text, as in common/os/stint_say.c."""
#  SPDX-License-Identifier: MPL-2.0
from __future__ import annotations

import re

#  Characters that affect a terminal or the order of text, and bytes that are not UTF-8
HIDDEN = "[\x00-\x1f\x7f-\x9f\u200b-\u200f\u2028-\u202e\u2060-\u206f\ufeff\ud800-\udfff]"


def shown(text: str, kept: str = "") -> str:
    """Returns a text with escape sequences for invisible characters, except for the kept ones."""
    return re.sub(HIDDEN, lambda found: found[0] if found[0] in kept else ascii(found[0])[1:-1],
                  text)


def cut(text: str, most: int) -> str:
    """Returns the beginning of a text, with at most so many bytes of whole characters."""
    return text.encode(errors="replace")[:most].decode(errors="ignore")
