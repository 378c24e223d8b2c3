"""The logger of this package. Control characters in its messages and tracebacks stay text."""
#  SPDX-License-Identifier: MPL-2.0
from __future__ import annotations

import logging

from ._text import shown


def _escape(record: logging.LogRecord) -> bool:
    """Changes only records that need it, because tools group records by msg."""
    message = record.getMessage()
    if (text := shown(message)) != message:
        record.msg, record.args = text, ()
    if record.exc_info:
        trace = logging.Formatter().formatException(record.exc_info)
        if (text := shown(trace, "\n\t")) != trace:
            record.exc_text = text
    return True


log = logging.getLogger("stint")
log.addFilter(_escape)
