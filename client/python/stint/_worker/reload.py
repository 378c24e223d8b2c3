"""--reload: a supervisor runs the worker, and restarts it when a source file has changed."""
#  SPDX-License-Identifier: MPL-2.0
from __future__ import annotations

import contextlib
import os
import signal
import subprocess
import sys
import threading
import time
from typing import Iterator, Optional

from .._text import shown

VARIABLE = "STINT_RELOAD_PIPE"  # a descriptor whose end tells the worker to drain
PAUSE_SECONDS = 0.3  # between two scans
SKIPPED = {"__pycache__", "node_modules", "site-packages"}

Stamps = dict[str, tuple[int, int]]  # time and size, by path


def follow_supervisor() -> bool:
    """Returns whether a supervisor has started this process, which then drains at its wish."""
    if not (descriptor := os.environ.pop(VARIABLE, "")):
        return False

    def wait() -> None:
        os.read(int(descriptor), 1)
        from .signals import drain_all
        if not drain_all():  # it is still loading
            os.kill(os.getpid(), signal.SIGTERM)

    os.set_inheritable(int(descriptor), False)
    threading.Thread(target=wait, name="stint reload", daemon=True).start()
    return True


def _scan() -> Stamps:
    """Returns the Python files below the working directory, without installed packages."""
    stamps = {}
    for folder, folders, files in os.walk("."):
        folders[:] = [] if "pyvenv.cfg" in files and folder != "." else [
            name for name in folders if name not in SKIPPED and not name.startswith(".")]
        for path in (os.path.join(folder, name) for name in files
                     if name.endswith(".py") and not name.startswith(".")):
            with contextlib.suppress(OSError):
                status = os.stat(path)
                stamps[path] = status.st_mtime_ns, status.st_size
    return stamps


def _command() -> list[str]:
    """Returns the command line of this process."""
    if sys.version_info >= (3, 10):
        return [sys.executable, *sys.orig_argv[1:]]
    spec = sys.modules["__main__"].__spec__
    return [sys.executable, *(["-m", spec.name] if spec else sys.argv[:1]), *sys.argv[1:]]


def _say(text: str) -> None:
    print(f"stint: {shown(text)}", file=sys.stderr, flush=True)


class _Supervisor:
    def __init__(self) -> None:
        self._worker: Optional[subprocess.Popen[bytes]] = None
        self._signals = 0
        for number in signal.SIGINT, signal.SIGTERM:
            signal.signal(number, self._count_signal)

    def _count_signal(self, *_: object) -> None:
        self._signals += 1
        if self._signals > 1 and self._worker:
            self._worker.kill()

    def run(self) -> None:
        while not self._signals:
            stamps = _scan()
            with self._start() as worker:
                if not self._await_change(worker, stamps):
                    return

    @contextlib.contextmanager
    def _start(self) -> Iterator[subprocess.Popen[bytes]]:
        """Runs a worker, and drains it at the end of the block.

        It writes no bytecode, because Python would miss a second change within the same second.
        """
        reading, writing = os.pipe()
        variables = {**os.environ, VARIABLE: str(reading), "PYTHONDONTWRITEBYTECODE": "1"}
        self._worker = subprocess.Popen(_command(), pass_fds=[reading], env=variables)
        os.close(reading)
        try:
            yield self._worker
        finally:
            os.close(writing)
            self._worker.wait()

    def _await_change(self, worker: subprocess.Popen[bytes], stamps: Stamps) -> bool:
        """Returns False after a signal, and if the worker has left by itself."""
        has_failed = False
        while not self._signals and worker.poll() != 0:
            if worker.returncode and not has_failed:
                has_failed = True
                _say("the worker has failed, and starts again when a file has changed")
            if changed := _scan().items() ^ stamps.items():
                _say(f"{os.path.normpath(min(changed)[0])} has changed, so the worker restarts")
                return True
            time.sleep(PAUSE_SECONDS)
        return False


def supervise() -> None:
    """Runs the command of this process again and again, until a signal or a drain."""
    _Supervisor().run()
