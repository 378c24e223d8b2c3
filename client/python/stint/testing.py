"""Starts a broker of its own for a test."""
#  SPDX-License-Identifier: MPL-2.0
from __future__ import annotations

import contextlib
import os
import pathlib
import shutil
import site
import subprocess
import sysconfig
import tempfile
import time
from typing import Iterator

__all__ = ["private_broker"]


def _find_broker() -> str:
    """Returns the path of stint-broker. The environment of this Python need not be activated."""
    folders = [sysconfig.get_path("scripts"), *os.get_exec_path(), f"{site.getuserbase()}/bin"]
    program = shutil.which("stint-broker", path=os.pathsep.join(folders))
    if program is None:
        raise FileNotFoundError("stint-broker is neither in this environment nor in $PATH; "
                                "install stint's wheel with the programs, or add them to $PATH")
    return program


@contextlib.contextmanager
def _announce(endpoint: str) -> Iterator[None]:
    """Sets $STINT_BROKER, and restores it."""
    before = os.environ.get("STINT_BROKER")
    os.environ["STINT_BROKER"] = endpoint
    try:
        yield
    finally:
        os.environ.pop("STINT_BROKER", None)
        if before is not None:
            os.environ["STINT_BROKER"] = before


@contextlib.contextmanager
def private_broker(*flags: str) -> Iterator[str]:
    """Runs an ephemeral broker for the length of a with statement, and yields its endpoint.

    $STINT_BROKER names the broker meanwhile, so new clients, workers and child processes use it.
    flags are added to the command line of stint-broker, which ignores the settings of the machine.
    Raises FileNotFoundError if there is no stint-broker, and RuntimeError if it does not start.
    """
    program = _find_broker()
    variables = {name: value for name, value in os.environ.items() if not name.startswith("STINT_")}
    #  $TMPDIR may be too long for the path of a socket
    with tempfile.TemporaryDirectory(prefix="stint-test-", dir="/tmp") as folder:
        socket, log = pathlib.Path(folder, "broker.sock"), pathlib.Path(folder, "broker.log")
        endpoint = f"ipc://{socket}"
        with log.open("wb") as output:
            broker = subprocess.Popen(
                [program, "--ephemeral", "--listen", endpoint, "--config", os.devnull, *flags],
                env=variables, stdin=subprocess.DEVNULL, stdout=output, stderr=output)
        try:
            while not socket.exists():
                if broker.poll() is not None:
                    raise RuntimeError(f"{program} ended with exit code {broker.returncode}: "
                                       f"{log.read_text(errors='replace').strip()}")
                time.sleep(0.002)
            with _announce(endpoint):
                yield endpoint
        finally:
            broker.kill()
            broker.wait()
