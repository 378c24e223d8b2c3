"""Workers: serve() and serve_async() call a function for each task of a group.

A second process keeps the connection (see _relay), and takes longest to start. So serve() starts
it first, and only then loads what this process needs.
"""
#  SPDX-License-Identifier: MPL-2.0
from __future__ import annotations

import json
import os
import socket
import subprocess
import sys
from typing import TYPE_CHECKING, Any, Iterable, Optional, Union

from ._address import Address, own_name
from ._choices import fails_unknown_functions, records_failures
from ._pooled import Renewal, take_settings
from ._terms import Span, check_name, check_worker, milliseconds

if TYPE_CHECKING:
    from ._pieces import Path
    from ._slots import Handler

    Data = Union[Path, Iterable[Path]]  # folders, or beginnings of URLs

SLOTS_MAX = 4096
GROUPS_MAX = 16

#  Loads the relay in a new interpreter, whatever the path of the modules says, and no other part
#  of this package. asyncio can do without TLS, which is slow to load. Arguments: folder of the
#  package, descriptor, options, and the path of the modules.
_BOOT = """\
import signal; signal.signal(signal.SIGINT, signal.SIG_IGN)
import sys, types
sys.path[:] = sys.argv[4:]
sys.modules["stint"] = stint = types.ModuleType("stint")
stint.__path__, sys.modules["ssl"] = [sys.argv[1]], None
from stint._relay import main; main(*sys.argv[2:4])"""

#  Has the relay keep freed memory for the next large payload: new pages are slow. glibc reads it.
_ALLOCATOR = {"MALLOC_MMAP_THRESHOLD_": str(32 << 20), "MALLOC_TRIM_THRESHOLD_": str(64 << 20)}


def describe(groups: Union[str, Iterable[str]], handler: Handler, slots: int, address: Address,
             name: Optional[str] = None, offers: str = "", idle: int = 0,
             quota: int = 0) -> list[Any]:
    """Returns the options of the second process after a check of what the user has given."""
    names = [groups] if isinstance(groups, str) else list(groups)
    processes = sys.modules.get("multiprocessing")
    if processes and getattr(processes.current_process(), "_inheriting", False):
        raise RuntimeError("a worker was started while a new process of it imported the main"
                           " program: call stint.serve() under  if __name__ == '__main__':")
    if not callable(handler):
        raise TypeError(f"a handler is a function, not {type(handler).__name__}")
    if not 1 <= len(names) <= GROUPS_MAX:
        raise ValueError(f"a worker serves 1 to {GROUPS_MAX} groups, not {len(names)}")
    if not isinstance(slots, int) or not 1 <= slots <= SLOTS_MAX:
        raise ValueError(f"a worker has 1 to {SLOTS_MAX} slots, not {slots}")
    return [os.getpid(), str(address), address.key_file, [check_name(group) for group in names],
            slots, check_worker(name or own_name()), offers, idle, quota]


def start(options: list[Any]) -> tuple[socket.socket, subprocess.Popen[bytes]]:
    """Starts the second process, which ends when the returned socket is closed."""
    ours, theirs = socket.socketpair()
    folder = os.path.dirname(os.path.abspath(__file__))
    with theirs:
        process = subprocess.Popen(
            [sys.executable, "-c", _BOOT, folder, str(theirs.fileno()), json.dumps(options),
             *map(str, sys.path)], pass_fds=[theirs.fileno()], stdin=subprocess.DEVNULL,
            env={**_ALLOCATOR, **os.environ})
    return ours, process


def _read_pieces(handler: Handler, offers: str, data: Optional[Data]) -> tuple[Handler, str]:
    """Returns the handler and the offers of a worker that reads files, if it has folders."""
    if data is None:
        return handler, offers
    from ._pieces import NEED, Reader
    return Reader(handler, data), offers if NEED in offers.split() else f"{offers} {NEED}".strip()


def _prepare(groups: Union[str, Iterable[str]], handler: Handler, address: Address, processes: bool,
             data: Optional[Data], **given: Any) -> tuple[list[Any], Handler, Renewal]:
    """Returns what a Worker needs. The settings of a pool replace the given ones."""
    fails_unknown_functions()  # a wrong value is reported here, and not by a task
    records_failures()
    given["idle"] = milliseconds(given["idle"] or 0, "idle")
    given.update(take_settings())
    renewal = Renewal(given["renew_tasks"], given["renew_memory"])
    handler, offers = _read_pieces(handler, given["offers"], data)
    options = describe(groups, handler, given["slots"], address, given["name"], offers,
                       given["idle"], 0 if processes else renewal.tasks)
    return options, handler, renewal


def _is_in_loop() -> bool:
    asyncio = sys.modules.get("asyncio")
    return bool(asyncio and asyncio._get_running_loop())


async def serve_async(groups: Union[str, Iterable[str]], handler: Handler, slots: int = 1,
                      endpoint: Optional[str] = None, key_file: Optional[str] = None, *,
                      processes: bool = False, name: Optional[str] = None,
                      offers: str = "", data: Optional[Data] = None, idle: Optional[Span] = None,
                      renew_tasks: int = 0, renew_memory: Union[int, str] = 0) -> None:
    """Does what serve() does in the running event loop, and handles no signals.

    A handler that is a coroutine function runs in this event loop, and is cancelled when its
    task is cancelled or its time limit is over. Returns when the broker has drained the worker.
    When it is cancelled, the broker gives the running tasks to other workers.

    >>> async def fetch(payload):
    ...     await asyncio.sleep(0.01)
    ...     return payload.upper()
    >>> worker = asyncio.create_task(stint.serve_async("fetch", fetch, slots=100))
    >>> await client.wait(await client.push("fetch", "one"))
    b'ONE'
    >>> worker.cancel()
    True
    """
    from ._worker import Worker
    options, handler, renewal = _prepare(
        groups, handler, Address(endpoint, key_file), processes, data, slots=slots, name=name,
        offers=offers, idle=idle, renew_tasks=renew_tasks, renew_memory=renew_memory)
    await Worker(options, handler, processes, renewal).run()


def serve(groups: Union[str, Iterable[str]], handler: Handler, slots: int = 1,
          endpoint: Optional[str] = None, key_file: Optional[str] = None, *,
          processes: bool = False, name: Optional[str] = None, offers: str = "",
          data: Optional[Data] = None, idle: Optional[Span] = None, renew_tasks: int = 0,
          renew_memory: Union[int, str] = 0) -> None:
    """Calls a function for each task of a group, or of up to 16 groups, until it is told to leave.

    The handler gets a Payload, which is bytes, and returns the result as text, bytes or None. An
    exception is a failed attempt, and the broker tries the task again later. After Refused it
    does not; Later postpones the task without counting the attempt. Up to slots tasks run at
    once. offers says what the worker has for tasks with needs, as "gpu=1 zone=eu".

    The handler runs in a thread, or in the event loop if it is a coroutine function. A thread
    cannot be ended: a handler that goes on after its time limit keeps its slot until it returns,
    while other slots continue. It can look at payload.over. With processes=True each slot is a
    process, which is killed when the task is cancelled or its time limit is over; use it, too,
    for handlers that compute on several processors, or that may crash.

    With data=["/data"] the handler gets an open binary file instead: the piece of a file that the
    task names (see split in Client.map), or the payload. Tasks can only name files in these
    folders, or under these URLs.

    With idle="60s" the worker leaves when it was not needed for so long. A process that has run
    renew_tasks tasks, or has a resident size of renew_memory after a task, gets no further one:
    with processes=True it is replaced, and otherwise the worker leaves. A pool that launches this
    program overrides these three arguments, and name, slots and offers.

    The heartbeats come from a process of their own, so a handler may run for hours, and may block
    the interpreter. SIGTERM and Ctrl-C let the worker finish its tasks and leave; a second signal
    ends it at once.

    >>> def upper(payload):
    ...     if payload == b"bad":
    ...         raise stint.Refused("no such word")
    ...     return payload.upper()
    >>> stint.serve("upper", upper, slots=4)                                 # doctest: +SKIP
    """
    if _is_in_loop():
        raise RuntimeError("an event loop runs here already, as in a notebook or a web server:"
                           " write  await stint.serve_async(...)  with the same arguments")
    options, handler, renewal = _prepare(
        groups, handler, Address(endpoint, key_file), processes, data, slots=slots, name=name,
        offers=offers, idle=idle, renew_tasks=renew_tasks, renew_memory=renew_memory)
    relay = start(options)
    from ._worker import Worker, work
    work(Worker(options, handler, processes, renewal, relay))
