"""Collects the files of the package for npm in a new folder.

usage: node_package.py FOLDER [TREE x86_64|aarch64]

With a TREE of bundle.sh, the package also has the programs. npm links them into node_modules/.bin
as they are, because a launcher in JavaScript would delay each command.
"""
#  SPDX-License-Identifier: MPL-2.0
import json
import shutil
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
SOURCE = ROOT / "client" / "node"
PROCESSORS = {"x86_64": "x64", "aarch64": "arm64"}


def main(target: str, tree: str = "", machine: str = "") -> None:
    folder = Path(target)
    folder.mkdir(parents=True)
    manifest = json.loads((SOURCE / "package.json").read_text(encoding="utf-8"))
    for path in [ROOT / "LICENSE", *(SOURCE / name for name in ["README.md", *manifest["files"]])]:
        if path.is_dir():
            shutil.copytree(path, folder / path.name)
        else:
            shutil.copy(path, folder)
    if tree:
        shutil.copytree(tree, folder / "programs")
        names = sorted(path.name for path in Path(tree, "bin").iterdir())
        manifest.update(files=[*manifest["files"], "programs"], os=["linux"], libc=["glibc"],
                        cpu=[PROCESSORS[machine]])
        manifest["bin"].update({name: f"programs/bin/{name}" for name in names})
    (folder / "package.json").write_text(json.dumps(manifest, indent=4) + "\n", encoding="utf-8")


if __name__ == "__main__":
    main(*sys.argv[1:])
