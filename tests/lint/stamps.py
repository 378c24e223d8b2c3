"""Remembers by their content which files have passed a linter, in the cache of tests/cache.sh.

A stamp is a file whose name is a hash of everything that the linter's verdict depends on. Only a
pass leaves a stamp, and a cache that is missing or full only costs time.
"""
#  SPDX-License-Identifier: MPL-2.0
import contextlib
import hashlib
import subprocess
import tempfile
import time
from pathlib import Path

UNUSED_S = 30 * 24 * 3600  # after which a stamp is removed


def hash_file(file: str) -> str:
    try:
        return hashlib.sha256(Path(file).read_bytes()).hexdigest()
    except (OSError, ValueError):  # a damaged list of headers can have any name
        return "missing"


class Stamps:
    """Each stamp belongs to a context, such as a tool with its options, and to a list of files."""

    def __init__(self) -> None:
        cache = subprocess.check_output(["tests/cache.sh", "--folder"], text=True).rstrip("\n")
        self.folder = Path(cache, "stamps") if cache else None
        self.hashes: dict[str, str] = {}  # of each file when it was first looked at

    def name(self, context: str, files: list[str]) -> str:
        for file in files:
            if file not in self.hashes:
                self.hashes[file] = hash_file(file)
        inputs = [(file, self.hashes[file]) for file in files]
        return hashlib.sha256(repr((context, inputs)).encode()).hexdigest()

    def read(self, context: str, files: list[str]) -> str:
        """Returns the text of a stamp, or an empty text if there is none."""
        with contextlib.suppress(OSError, UnicodeError):
            if self.folder:
                stamp = self.folder / self.name(context, files)
                text = stamp.read_text()
                stamp.touch()
                return text
        return ""

    def write(self, context: str, files: list[str], text: str = "passed") -> None:
        """Leaves a stamp, unless one of its files was edited while the linter ran."""
        name = self.name(context, files)
        with contextlib.suppress(OSError):
            if self.folder and all(hash_file(file) == self.hashes[file] for file in files):
                self.folder.mkdir(parents=True, exist_ok=True)
                with tempfile.NamedTemporaryFile("w", dir=self.folder, delete=False) as new:
                    new.write(text)
                Path(new.name).replace(self.folder / name)

    def remove_unused(self) -> None:
        with contextlib.suppress(OSError):
            for stamp in self.folder.iterdir() if self.folder else ():
                if stamp.stat().st_mtime < time.time() - UNUSED_S:
                    stamp.unlink()
