#  Runs the tests of some tiers with programs that are already built.
#  SPDX-License-Identifier: MPL-2.0
"""Runs the tests of some tiers with programs that are already built.

A test is a shell script in a folder of tests/ whose first comment has these lines:

    #  Tier: main sanitize      the tiers that run it; sanitize uses the build with ASan
    #  Needs: curl root         Debian packages, and abilities of the machine; may be repeated
    #  Start: alone             optional; no other script runs beside it

The scripts of the tier platforms start whole systems, so each runs alone, and "all" omits them.
The others start in the order of tests/times.table, the longest first and new ones before those.

A script passes with exit code 0, unless a sanitizer has reported an error. It prints
"SKIP: reason" for each check that it cannot make, and exits with 77 if it made none. If its last
line ends with "N passed, N failed, N skipped", it counts as that many tests.

The exit code is 1 if a test failed, if none passed, or if one was skipped while CI is set.
"""

import argparse
import contextlib
import functools
import math
import os
import re
import signal
import ssl
import subprocess
import sys
import tempfile
import time
from dataclasses import dataclass, field
from pathlib import Path

import timing

TIERS_OF_ALL = ("main", "system", "clients", "sanitize", "mutants", "source", "packages")
TIERS = (*TIERS_OF_ALL, "platforms")
TIMES = Path("tests/times.table")
EXIT_SKIPPED = 77

#  Scripts at a time for each processor. Most scripts wait, so more start while processors are idle.
MIN_JOBS, MAX_JOBS = 2, 5

#  Each need that is not a package: a command that tests for it, and the reason of a skip.
#  $1 is the folder of the build.
ABILITIES = {
    "root": ('[ "$(id -u)" = 0 ]', "needs root"),
    "namespaces": ("unshare -n true || unshare -rn true", "needs network namespaces"),
    "mounts": ("unshare -m mount -t tmpfs none /tmp || unshare -rm mount -t tmpfs none /tmp",
               "needs mount namespaces"),
    "history": ('[ -e .git ] && [ "$(git rev-parse --is-shallow-repository)" = false ]',
                "needs a clone with the whole git history"),
    "cluster": ('grep -q yes "$1/raft"', "needs a build with libraft"),
    "registry": ("npm view --fetch-retries=1 tweetnacl version", "needs the npm registry"),
}

#  Scripts inherit only these variables, so that the user's settings cannot change a result.
INHERITED = re.compile("PATH|USER|LOGNAME|CC|CI|PYTHON|PKG_CONFIG_PATH|LD_LIBRARY_PATH|"
                       "TEST_TIMEOUT|SEED|ONLY|FULL|KEEP|DELAYS|BUILD_CACHE|GOCACHE|RUSTUP_HOME")
INHERITED_FOR_REGISTRY = re.compile("npm_config_.*|https_proxy|NODE_EXTRA_CA_CERTS", re.I)
INHERITED_FOR_PLATFORMS = re.compile("HF_ENDPOINT|HF_HUB_.*|SSL_CERT_FILE|REQUESTS_CA_BUNDLE")

#  A script's own waits fail first, with a better message. The runner ends a script that has
#  printed nothing for this many times TEST_TIMEOUT.
SILENT_TIMEOUTS = 5


@dataclass
class Test:
    """One script in one tier."""
    name: str
    path: Path
    tier: str
    needs: list[str]
    alone: bool


@dataclass
class Totals:
    """The results so far. Failures and skips are printed again at the end."""
    passed: int = 0
    failed: int = 0
    failures: list[str] = field(default_factory=list)
    skips: list[str] = field(default_factory=list)
    costs: dict[str, timing.Cost] = field(default_factory=dict)


def read_tests(path: Path) -> list[Test]:
    """Returns a test for each tier that the first comment of a script names."""
    comment = path.read_text().partition("\n\n")[0]
    header = dict(re.findall(r"^#  (Tier|Start): (.*)", comment, re.M))
    needs = " ".join(re.findall(r"^#  Needs: (.*)", comment, re.M)).split()
    tiers = header.get("Tier", "").split()
    alone = "platforms" in tiers or "Start" in header
    if not set(tiers) <= set(TIERS) or (not tiers and re.search("^e2e_|_test$", path.stem)):
        sys.exit(f"{path}: the first comment needs a line '#  Tier: ' with one of {TIERS}")
    if header.get("Start", "alone") != "alone":
        sys.exit(f"{path}: the line '#  Start: ' can only say 'alone'")
    return [Test(path.stem if tier == tiers[0] else f"{path.stem}.{tier}", path, tier, needs, alone)
            for tier in tiers]


def select(tiers: list[str], pattern: str) -> list[Test]:
    """Returns the matching tests in the order of their start; there is at least one."""
    named = [test for path in sorted(Path("tests").glob("*/*.sh")) for test in read_tests(path)
             if re.search(pattern, test.name)]
    tests = [test for test in named if test.tier in tiers]
    if not tests:
        hints = "".join(f"\n  {test.name} is in make test-{test.tier}" for test in named)
        sys.exit(f"no test of {', '.join(tiers)} matches '{pattern}'{hints}")
    wall_s = {name: cost.wall_s for name, cost in timing.read_costs(TIMES).items()}
    return sorted(tests, key=lambda test: (not test.alone, -wall_s.get(test.name, math.inf)))


@functools.cache
def lacks(need: str, build: Path) -> bool:
    return need in ABILITIES and subprocess.run(
        ["sh", "-c", ABILITIES[need][0], "sh", build], capture_output=True).returncode != 0


def reset_signals() -> None:
    """Undoes what nohup, or a shell's &, has done to the signals."""
    signal.pthread_sigmask(signal.SIG_SETMASK, [])
    for number in signal.valid_signals() - {signal.SIGKILL, signal.SIGSTOP}:
        signal.signal(number, signal.SIG_DFL)


def move_certificates_to_npm(environment: dict[str, str], cafile: Path) -> None:
    """Gives NODE_EXTRA_CA_CERTS to npm alone, because it triples the start-up time of node."""
    if extra := environment.pop("NODE_EXTRA_CA_CERTS", ""):
        #  A cafile replaces the default certificates, so it must contain these too
        paths = {ssl.get_default_verify_paths().cafile or extra, extra}
        cafile.write_bytes(b"\n".join(Path(p).read_bytes() for p in paths if os.path.isfile(p)))
        environment.setdefault("npm_config_cafile", str(cafile))


def excerpt(lines: list[str]) -> list[str]:
    """Returns the lines around the first failed check of a log, or its last lines."""
    for at, line in enumerate(lines):
        if re.search(r"FAILED: |\[FAIL\]|^(ALIVE|WRONG|wrong:)", line):
            return lines[max(at - 10, 0):at + 30]
    return lines[-40:]


class Run:
    """A running script, with a session and a temporary directory of its own."""

    def __init__(self, test: Test, build: Path, logs: Path) -> None:
        self.test = test
        self.log = logs / f"{test.name}.log"
        self.began = self.heard = time.monotonic()
        self.log_size = 0
        self.hung = False
        #  Not in $TMPDIR: the path of a socket has at most 107 bytes
        self.folder = Path(tempfile.mkdtemp(prefix="stint-", dir="/tmp"))
        self.folder.chmod(0o1777)
        (self.folder / "home").mkdir()
        with self.log.open("w") as log:
            self.process = subprocess.Popen(
                ["bash", test.path], stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                env=self.environment(build), umask=0o022, start_new_session=True,
                preexec_fn=reset_signals)

    def environment(self, build: Path) -> dict[str, str]:
        values = {
            "STINT_BIN": str(build.resolve()),
            "STINT_BROKER": f"ipc://{self.folder}/broker.sock",
            "TEST_FOLDER": str(self.folder),
            "TMPDIR": str(self.folder),
            "HOME": f"{self.folder}/home",
            "LANG": "C.UTF-8",
            "STINT_STORE_STALL_AFTER": os.environ["STINT_STORE_STALL_AFTER"],
            "ASAN_OPTIONS": f"log_path={self.folder}/sanitizer",
            "UBSAN_OPTIONS": f"log_path={self.folder}/sanitizer:print_stacktrace=1",
        }
        online = "registry" in self.test.needs
        if online:
            values["npm_config_userconfig"] = str(Path.home() / ".npmrc")
            values["npm_config_cache"] = str(Path(".build/npm-cache").resolve())
        for name, value in os.environ.items():
            if INHERITED.fullmatch(name) or (online and INHERITED_FOR_REGISTRY.fullmatch(name)):
                values[name] = value
            elif self.test.tier == "platforms" and INHERITED_FOR_PLATFORMS.fullmatch(name):
                values[name] = value
        if self.test.tier != "platforms":  # that tier also uses other package managers
            move_certificates_to_npm(values, self.folder / "certificates.pem")
        if self.test.tier == "sanitize":
            values["SANITIZE_FLAGS"] = "-fsanitize=address,undefined"
        elif values.get("DELAYS"):  # ASan must be the first library that a program loads
            values["LD_PRELOAD"] = str((build / "delays.so").resolve(strict=True))
        return values

    def poll(self, silent_s: float) -> float | None:
        """Returns the CPU seconds that the script has used, if it has ended."""
        pid, status, usage = os.wait4(self.process.pid, os.WNOHANG)
        if pid:
            self.process.returncode = os.waitstatus_to_exitcode(status)
            return float(usage.ru_utime + usage.ru_stime)
        if (size := self.log.stat().st_size) != self.log_size:
            self.log_size, self.heard = size, time.monotonic()
        elif time.monotonic() > self.heard + silent_s:
            #  SIGTERM comes first, so that the script can unmount its file systems
            os.killpg(self.process.pid, signal.SIGKILL if self.hung else signal.SIGTERM)
            self.hung, self.heard = True, self.heard + 10
        return None

    def sanitizer_errors(self) -> list[str]:
        """Returns the lines of all reports; a warning about running threads is no error."""
        reports = (path.read_text(errors="replace") for path in self.folder.glob("sanitizer.*"))
        return [line for text in reports if re.search("ERROR: |SUMMARY: |runtime error: ", text)
                for line in text.splitlines()]

    def report(self, cpu_s: float, totals: Totals) -> None:
        """Prints the result of a script that has ended, and adds it to the totals."""
        lines = self.log.read_text(errors="replace").splitlines() or [""]
        skips = [f"{self.test.name}: {line[6:]}" for line in lines if line.startswith("SKIP: ")]
        counts = re.search(r"(\d+) passed, (\d+) failed, (\d+) skipped$", lines[-1])
        passed, failed, skipped = map(int, counts.groups()) if counts else (0, 0, 0)
        code, errors = self.process.returncode, self.sanitizer_errors()
        empty = counts and passed + skipped == 0
        word, text = "ok", lines[-1]
        if self.hung or errors or failed or empty or code not in (0, EXIT_SKIPPED):
            cause = "hung" if self.hung else "sanitizer report" if errors else f"exit code {code}"
            details = "".join(f"\n    {line[:400]}" for line in excerpt(lines) + errors[:60])
            word, text, failed = "FAILED", f"{cause}, see {self.log}{details}", max(failed, 1)
            totals.failures.append(f"{self.test.name}: {text}")
        elif code == EXIT_SKIPPED:
            word, skipped = "skipped", max(skipped, 1)
        elif not counts:
            passed = 1
        totals.passed += passed
        totals.failed += failed
        totals.skips += skips + [f"{self.test.name}: see {self.log}"] * (skipped - len(skips))
        cost = totals.costs[self.test.name] = timing.Cost(time.monotonic() - self.began, cpu_s)
        print(f"{word:7} {self.test.name:22} {cost.wall_s:4.0f} s, "
              f"CPU {cpu_s:4.0f} s  {text}", flush=True)

    def clean_up(self) -> None:
        """Ends the script and the processes that it has left, and removes its files."""
        if self.process.returncode is None:
            os.killpg(self.process.pid, signal.SIGTERM)
            with contextlib.suppress(subprocess.TimeoutExpired):
                self.process.wait(10)
        #  A process that has left the session still has the script's environment
        marker = f"TEST_FOLDER={self.folder}\0".encode()
        for process in Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                if (os.getsid(int(process.name)) == self.process.pid
                        or marker in (process / "environ").read_bytes()):
                    os.kill(int(process.name), signal.SIGKILL)
        if os.environ.get("KEEP") != "1":
            subprocess.run(["rm", "-rf", "--one-file-system", self.folder])


def run_all(tests: list[Test], options: argparse.Namespace, totals: Totals) -> None:
    logs = options.build / "logs"
    logs.mkdir(parents=True, exist_ok=True)
    silent_s = SILENT_TIMEOUTS * float(os.environ["TEST_TIMEOUT"])
    running: list[Run] = []
    processors = timing.Processors()
    limits = [max(options.jobs or jobs * len(processors.names), 1) for jobs in (MIN_JOBS, MAX_JOBS)]

    def wait_for_fewer_than(limit: int, limit_if_idle: int = 1) -> None:
        while len(running) >= (limit_if_idle if processors.were_idle() else limit):
            time.sleep(0.05)
            for run in list(running):
                if (cpu_s := run.poll(silent_s)) is not None:
                    run.report(cpu_s, totals)
                    run.clean_up()
                    running.remove(run)

    try:
        for test in tests:
            build = options.asan if test.tier == "sanitize" else options.build
            if reasons := [ABILITIES[need][1] for need in test.needs if lacks(need, build)]:
                totals.skips.append(f"{test.name}: {', '.join(reasons)}")
                continue
            running.append(Run(test, build, logs))
            wait_for_fewer_than(*([1] if test.alone else limits))
        wait_for_fewer_than(1)
    finally:
        for run in running:
            run.clean_up()


def read_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("tiers", nargs="+", choices=(*TIERS, "all"))
    parser.add_argument("--only", default="", metavar="REGEX",
                        help="run only the scripts with a matching name")
    parser.add_argument("--jobs", type=int,
                        help=f"scripts at a time ({MIN_JOBS} to {MAX_JOBS} for each processor)")
    parser.add_argument("--build", type=Path, default=".build/release")
    parser.add_argument("--asan", type=Path, default=".build/asan")
    parser.add_argument("--packages", action="store_true",
                        help="print the packages that the tests need, and run nothing")
    options = parser.parse_args()
    try:
        re.compile(options.only)
    except re.error as error:
        parser.error(f"'{options.only}' is not a regular expression: {error}")
    return options


def main() -> int:
    options = read_options()
    tiers = [tier for name in options.tiers for tier in (TIERS_OF_ALL if name == "all" else [name])]
    tests = select(tiers, options.only)
    if options.packages:
        print(*sorted({need for test in tests for need in test.needs} - set(ABILITIES)))
        return 0
    for number in signal.SIGINT, signal.SIGTERM, signal.SIGHUP:
        if signal.getsignal(number) != signal.SIG_IGN:
            signal.signal(number, lambda number, _: sys.exit(128 + number))
    totals = Totals()
    run_all(tests, options, totals)
    recorded = options.build / TIMES.name
    timing.write_costs(recorded, (timing.read_costs(recorded) or timing.read_costs(TIMES))
                       | totals.costs)
    if len(totals.costs) > 1:
        timing.print_largest(totals.costs)
    for failure in totals.failures:
        print("FAILED ", failure)
    for skip in totals.skips:
        print("skipped", skip)
    skips_fail = bool(totals.skips) and os.environ.get("CI", "") not in ("", "0", "false")
    if skips_fail:
        print("CI is set, so a skipped test is an error")
    print(f"{totals.passed} passed, {totals.failed} failed, {len(totals.skips)} skipped")
    return int(totals.failed > 0 or totals.passed == 0 or skips_fail)


if __name__ == "__main__":
    sys.exit(main())
