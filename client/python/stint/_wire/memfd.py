"""memfd_create(2) and file seals, also in a Python that was built for a glibc without them.

The builds of conda-forge are of that kind. The import fails if the system itself has no such call.
"""
#  SPDX-License-Identifier: MPL-2.0
import os
import sys

#  From <linux/memfd.h> and <linux/fcntl.h>, where they are the same for all processors
MFD_CLOEXEC, MFD_ALLOW_SEALING = 1, 2
F_ADD_SEALS, F_GET_SEALS = 1033, 1034
F_SEAL_SEAL, F_SEAL_SHRINK, F_SEAL_GROW = 1, 2, 4

if sys.platform != "linux":
    raise ImportError("memfd_create needs Linux")

_libc = None
if not hasattr(os, "memfd_create"):
    import ctypes

    try:
        _libc = ctypes.CDLL(None, use_errno=True)
        _libc.memfd_create.argtypes = [ctypes.c_char_p, ctypes.c_uint]
    except (AttributeError, OSError) as error:
        raise ImportError("the C library has no memfd_create") from error


def create(name: str) -> int:
    """Returns the descriptor of a new file in memory, which can be sealed. Raises OSError."""
    flags = MFD_CLOEXEC | MFD_ALLOW_SEALING
    if _libc is None:
        return os.memfd_create(name, flags)
    file: int = _libc.memfd_create(name.encode(), flags)
    if file < 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    return file
