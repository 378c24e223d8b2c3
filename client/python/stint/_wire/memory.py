"""Memory that two processes share, through which large payloads go instead of a socket.

Each side places payloads into its own half, and only reads the other one. The other side copies
a payload, and then changes the counter in front of it, so that its space can be used again. The
memory has no name: the kernel frees it when both processes have closed it or have ended.
"""
#  SPDX-License-Identifier: MPL-2.0
from __future__ import annotations

import contextlib
import errno
import fcntl
import mmap
import os
import resource
import socket
import struct
import threading
import weakref
from typing import Optional

from . import memfd  # an ImportError where there is no such memory
from .memfd import F_ADD_SEALS, F_GET_SEALS, F_SEAL_GROW, F_SEAL_SEAL, F_SEAL_SHRINK

HALF = 64 << 20  # bytes of a half, of which unused pages take no space
HEAD = 64  # bytes in front of a payload, for its counter
PAGE = 4096
PAGES = HALF // PAGE
STEPS = 64  # most regions that are examined for a payload
POPULATE = 23  # MADV_POPULATE_WRITE of Linux 5.14


class Memory:
    """A memory as one of its two sides uses it, in one thread at a time."""

    def __init__(self, file: int, first: bool) -> None:
        """Maps a memory, and writes into its first half or its second one. Borrows the file."""
        self._map = mmap.mmap(file, 2 * HALF)
        self._counters = memoryview(self._map).cast("I")
        self._own, self._other = (0, HALF) if first else (HALF, 0)
        self._pages = {1: PAGES - 1}  # size of each region of the own half, by its first page
        self._used: set[int] = set()  # first pages of the regions with a payload
        self._next = 1  # the region to examine next
        self._reached = 0  # bytes of the own half that were ever used
        self._order = threading.Lock()
        _memories.add(self)

    def close(self) -> None:
        """Gives the memory back to the system when the other side has closed it, too."""
        self._counters.release()
        self._map.close()

    def _is_free(self, page: int) -> bool:
        if page in self._used and self._counters[(self._own + page * PAGE) // 4]:
            self._used.discard(page)
        return page not in self._used

    def _fits(self, page: int, pages: int) -> bool:
        """Returns whether a region is large enough, perhaps with the free ones behind it."""
        if not self._is_free(page):
            return False
        while self._pages[page] < pages:
            behind = page + self._pages[page]
            if behind == PAGES or not self._is_free(behind):
                return False
            self._pages[page] += self._pages.pop(behind)
            if self._next == behind:
                self._next = page
        return True

    def _behind(self, page: int) -> int:
        behind = page + self._pages[page]
        return 1 if behind == PAGES else behind

    def _find(self, pages: int) -> int:
        """Returns the first page of a free region, or 0.

        Prefers the first region: new pages are slow, and old ones may still be in the cache.
        """
        if self._fits(1, pages):
            return 1
        for _ in range(STEPS):
            page = self._next
            found = self._fits(page, pages)
            self._next = self._behind(page)
            if found:
                return page
        return 0

    def _reach(self, end: int) -> bool:
        """Takes the pages from the system, which would otherwise end the program if it has none."""
        if end > self._reached:
            try:
                self._map.madvise(POPULATE, self._own + self._reached, end - self._reached)
            except OSError as error:
                if error.errno != errno.EINVAL:  # an older system cannot tell beforehand
                    return False
            self._reached = end
        return True

    def put(self, body: bytes) -> int:
        """Copies a payload into the memory, and returns its place; 0 if there is no room."""
        pages = (HEAD + len(body) + PAGE - 1) // PAGE
        page = self._find(pages)
        if not page or not self._reach((page + pages) * PAGE):
            return 0
        if self._pages[page] > pages:
            self._pages[page + pages] = self._pages[page] - pages
            self._pages[page] = pages
        self._next = self._behind(page)
        self._used.add(page)
        place = self._own + page * PAGE
        self._counters[place // 4] = 0
        self._map[place + HEAD:place + HEAD + len(body)] = body
        return place + HEAD

    def take(self, place: int, size: int) -> bytes:
        """Returns a payload of the other side, which can then use its space again."""
        start = place - self._other
        if not PAGE < start <= start + size <= HALF or start % PAGE != HEAD:
            raise ValueError(f"no payload can be at {place} of the memory")
        with self._order:  # the processor must not change the counter before it has read
            body = self._map[place:place + size]
        with self._order:
            self._counters[(place - HEAD) // 4] += 1
        return body


#  A forked process must not keep the memories of its parent
_memories: weakref.WeakSet[Memory] = weakref.WeakSet()


def _forked() -> None:
    for memory in list(_memories):
        with contextlib.suppress(BufferError):
            memory.close()


os.register_at_fork(after_in_child=_forked)


def create(token: bytes = b"") -> Optional[int]:
    """Returns the descriptor of a new memory that begins with this token, or None.

    A memory needs a descriptor for as long as it is used. A program that has many, for example a
    worker with hundreds of processes, gets no memory for the later ones.
    """
    #  A program with such limits may need all that they allow
    if (resource.getrlimit(resource.RLIMIT_AS)[0] != resource.RLIM_INFINITY
            or 0 <= resource.getrlimit(resource.RLIMIT_FSIZE)[0] < 2 * HALF):
        return None
    file = -1
    try:
        file = memfd.create("stint")
        if 0 <= resource.getrlimit(resource.RLIMIT_NOFILE)[0] < 8 * file:
            raise OSError(errno.EMFILE, "other connections may need the descriptors")
        os.ftruncate(file, 2 * HALF)
        fcntl.fcntl(file, F_ADD_SEALS, F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_SEAL)
        os.pwrite(file, token, 0)
        return file
    except OSError:  # the system forbids it, or there are no more descriptors
        if file >= 0:
            os.close(file)
        return None


def use(file: int, first: bool, token: bytes = b"") -> Optional[Memory]:
    """Returns the memory with this descriptor, or None if it cannot be used. Borrows the file."""
    try:
        fits = (fcntl.fcntl(file, F_GET_SEALS) & F_SEAL_SHRINK
                and os.fstat(file).st_size == 2 * HALF
                and os.pread(file, len(token), 0) == token)
        return Memory(file, first) if fits else None
    except OSError:
        return None


def give(line: socket.socket) -> Optional[Memory]:
    """Creates a memory, and passes it over a new connection. Returns None if that fails."""
    file = create()
    memory = None if file is None else use(file, True)
    parts = [(socket.SOL_SOCKET, socket.SCM_RIGHTS, struct.pack("i", file))] if memory else []
    line.sendmsg([b"m"], parts)
    if file is not None:
        os.close(file)
    return memory


def get(line: socket.socket, first: bool = False, token: bytes = b"") -> Optional[Memory]:
    """Returns the memory that the other side of a connection has passed, or None."""
    _, parts, _, _ = line.recvmsg(1, socket.CMSG_LEN(4), socket.MSG_CMSG_CLOEXEC)
    for _, kind, data in parts:
        if kind == socket.SCM_RIGHTS and len(data) == 4:
            file = struct.unpack("i", data)[0]
            memory = use(file, first, token)
            os.close(file)
            return memory
    return None
