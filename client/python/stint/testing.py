"""Starts a broker of its own for a test."""
#  SPDX-License-Identifier: MPL-2.0
from __future__ import annotations

import contextlib
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile
import time
import weakref
from typing import IO, Iterator

__all__ = ["private_broker"]

#  Takes a folder and a command. When this process dies, the shell's standard input ends; the shell
#  then removes the folder and kills the command.
_GUARD = """folder=$1; shift; exec 3<&0
{ read -r _ <&3; rm -rf "$folder"; kill -9 -$$; } > /dev/null 2>&1 &
exec "$@" 3<&-"""

_lifelines: weakref.WeakSet[IO[bytes]] = weakref.WeakSet()  # the pipes to the guards


def _drop_lifelines() -> None:
    """Keeps a forked child, such as a worker of multiprocessing, from keeping a broker alive."""
    for pipe in _lifelines:
        pipe.close()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_drop_lifelines)


def _find_broker() -> str:
    """Returns the path of stint-broker. The environment of this package need not be activated."""
    packages = pathlib.Path(__file__).absolute().parents[1]
    #  pip install --target puts the programs beside the package, and otherwise above lib/python3/*
    for prefix in (packages, packages.parent.parent.parent):
        if (prefix / "libexec" / "stint").is_dir():
            return str(prefix / "bin" / "stint-broker")
    program = shutil.which("stint-broker")
    if program is None:
        raise FileNotFoundError("stint-broker is neither in this environment nor in $PATH; "
                                "install stint's wheel with the programs, or add them to $PATH")
    return program


def _explain(program: str, code: int, log: str) -> str:
    """Says why the broker did not start. The shell's "not found" may refer to the C library."""
    if code in (126, 127):
        return (f"{program} cannot run on this machine ({log}); it needs Linux with glibc 2.34 or "
                "later, the processor that it was built for, and the permission to execute it")
    return f"{program} ended with exit code {code}: {log}"


@contextlib.contextmanager
def _announce(endpoint: str) -> Iterator[None]:
    """Sets $STINT_BROKER, hides the key for another broker, and restores both variables."""
    names = ("STINT_BROKER", "STINT_KEY_FILE")
    before = {name: os.environ.pop(name) for name in names if name in os.environ}
    os.environ["STINT_BROKER"] = endpoint
    try:
        yield
    finally:
        os.environ.pop("STINT_BROKER", None)
        os.environ.update(before)


@contextlib.contextmanager
def _make_folder(owner: int) -> Iterator[str]:
    """Makes a temporary folder that only the process `owner` removes."""
    folder = tempfile.mkdtemp(prefix="stint-test-", dir="/tmp")  # $TMPDIR may be too long a path
    try:
        yield folder
    finally:
        if os.getpid() == owner:
            shutil.rmtree(folder, ignore_errors=True)


@contextlib.contextmanager
def private_broker(*flags: str) -> Iterator[str]:
    """Runs an ephemeral broker for the length of a with statement, and yields its endpoint.

    Meanwhile, $STINT_BROKER names the broker and $STINT_KEY_FILE is unset, so new clients, workers
    and child processes use it. flags are added to the command line of stint-broker, which ignores
    the settings of the machine. The broker also ends if this process is killed.

    Raises FileNotFoundError if there is no stint-broker, and RuntimeError if it does not start.
    """
    program = _find_broker()
    variables = {name: value for name, value in os.environ.items() if not name.startswith("STINT_")}
    owner = os.getpid()
    with _make_folder(owner) as folder:
        socket, log = pathlib.Path(folder, "broker.sock"), pathlib.Path(folder, "broker.log")
        endpoint = f"ipc://{socket}"
        settings = pathlib.Path(folder, "broker.conf")
        settings.touch()
        with log.open("wb") as output:
            broker = subprocess.Popen(
                ["/bin/sh", "-c", _GUARD, "sh", folder, program, "--ephemeral",
                 "--listen", endpoint, "--config", str(settings), *flags], env=variables,
                start_new_session=True, stdin=subprocess.PIPE, stdout=output, stderr=output)
        assert broker.stdin
        _lifelines.add(broker.stdin)
        with broker:
            try:
                while not socket.exists():
                    if broker.poll() is not None:
                        raise RuntimeError(_explain(program, broker.returncode,
                                                    log.read_text(errors="replace").strip()))
                    time.sleep(0.002)
                with _announce(endpoint):
                    yield endpoint
            finally:
                if os.getpid() == owner:  # a forked child leaves the broker to its parent
                    with contextlib.suppress(ProcessLookupError):
                        os.killpg(broker.pid, signal.SIGKILL)
