#!/bin/bash
#  Uses stint top on a pseudo terminal: keys, sizes, and the terminal after each way to end.
#  SPDX-License-Identifier: MPL-2.0
#
#    STINT_BIN    directory of the programs                      (.build/release)
#
#  Tier: system

set -uo pipefail
cd "$(dirname "$0")/../.." || exit
. tests/e2e/scene.sh e2e_top
. tests/e2e/clock.sh

#  On the simulated clock, no alert begins or ends between a frame and the next key
simulate_clock
start_broker --ephemeral
stint -q group set mail max_attempts=1 || fail 'no group'
start_worker mail --name "w 1" --exec 'exit 1'
seq 3 | stint -q map mail > /dev/null 2>&1
for name in alpha beta gamma; do stint -q push "$name" x > /dev/null || fail 'no push'; done

#  Another broker, where the only work that waits is a schedule whose runs are missed
broker_log=late start_broker --ephemeral --listen "ipc://$home/late.sock"
stint -b "ipc://$home/late.sock" -q group drain closed || fail 'no group that drains'
stint -b "ipc://$home/late.sock" schedule set nightly closed '@every 1s' > /dev/null || fail 'no schedule'

#  A third broker, with alerts that keys can mend
acts=ipc://$home/acts.sock
broker_log=acts start_broker --ephemeral --listen "$acts"
begin_watched photos stint-worker -b "$acts" photos --exec 'exit 65'
begin_watched later stint-worker -b "$acts" later --exec 'exit 75'
stint -b "$acts" -q push photos cat.txt --wait > /dev/null 2>&1
stint -b "$acts" -q group set small max_tasks=1 || fail 'no group'
stint -b "$acts" -q push small x --delay 1h > /dev/null || fail 'no push'
STINT_BROKER=$acts overflows max_tasks small x --delay 1h
stint -b "$acts" -q group set later put_off_max=1s backoff=10ms || fail 'no group'
stint -b "$acts" -q push later x > /dev/null || fail 'no push'
await 'the task is put off' says '^state  *delayed' stint -b "$acts" show 3
STINT_BROKER=$acts pass_time 2500
await 'the task is put off again' says 'deferred repeatedly' stint -b "$acts" alerts
await 'a run is missed' ticking says 'has missed a run' stint -b "ipc://$home/late.sock" alerts

#  Without a terminal it prints one frame
stint top > "$home/frame" || fail "it fails without a terminal: $(cat "$home/frame")"
grep -q '^mail  *0  *-  *0  *3 ' "$home/frame" || fail "no row of the group: $(cat "$home/frame")"
! grep -q $'\033' "$home/frame" || fail 'attributes of a terminal in a file'

cat > "$home/terminal.py" <<'END'
import fcntl, os, pty, re, select, signal, struct, subprocess, sys, termios, time

class Screen:
    """A program on a pseudo terminal, and the lines that the terminal shows."""
    def __init__(self, rows, columns, **variables):
        self.ours, self.theirs = pty.openpty()
        self.lines, self.raw = {}, b""
        self.resize(rows, columns)
        self.before = termios.tcgetattr(self.theirs)
        self.program = subprocess.Popen(["stint", "top", "--every", "200ms"],
            stdin=self.theirs, stdout=self.theirs, stderr=self.theirs,
            env=dict(os.environ, TERM="xterm", **variables), start_new_session=True,
            preexec_fn=lambda: fcntl.ioctl(0, termios.TIOCSCTTY, 0))

    def resize(self, rows, columns):
        fcntl.ioctl(self.theirs, termios.TIOCSWINSZ, struct.pack("HHHH", rows, columns, 0, 0))

    def read(self, seconds):
        while select.select([self.ours], [], [], seconds)[0]:
            self.raw += os.read(self.ours, 65536)
            seconds = 0
        for row, text in re.findall(rb"\x1b\[(\d+);1H((?:(?!\x1b\[\d+;1H).)*)", self.raw, re.S):
            self.lines[int(row)] = re.sub(r"\x1b\[[?\d;]*[a-zA-Z]", "", text.decode(errors="ignore"))

    def text(self):
        return "\n".join(self.lines[row] for row in sorted(self.lines))

    def wait(self, what, condition):
        until = time.monotonic() + float(os.environ["TEST_TIMEOUT"])
        while not condition():
            assert time.monotonic() < until, "no %r in:\n%s" % (what, self.text())
            self.read(0.1)

    def expect(self, pattern):
        self.wait(pattern, lambda: re.search(pattern, self.text(), re.M))

    def press(self, keys, pattern):
        os.write(self.ours, keys)
        self.expect(pattern)

    def end(self, code):
        self.wait("end of the alternate screen", lambda: self.raw.endswith(b"\x1b[?1049l"))
        self.wait("exit", lambda: self.program.poll() is not None)
        assert self.program.returncode == code, "exit code %s" % self.program.returncode
        assert termios.tcgetattr(self.theirs) == self.before, "the terminal is not as before"

screen = Screen(24, 80)
screen.expect(r"^mail +0 +- +0 +3 ")
screen.expect(r"^enter view .* q quit$")
assert all(len(line) <= 80 for line in screen.lines.values()), screen.text()
screen.press(b"/mail\n", r"only: mail")
screen.press(b"r", r"^retry 3 dead tasks of mail\?  y/n")
screen.press(b"n", r"^enter view")
screen.press(b"p", r"^start no more tasks of mail\?  y/n")
screen.press(b"y", r"^pause: mail")
screen.expect(r"^mail .*paused")
screen.press(b"u", r"^resume mail\?")
screen.press(b"y", r"^resume: mail")
screen.press(b"\x1b", r"^alpha ")
screen.press(b"w", r"^w 1 ")
screen.press(b"\n", r"^no running tasks")
screen.press(b"\x1b", r"^w 1 ")
screen.press(b"d", r"^finish the running tasks and end w 1\?")
screen.press(b"y", r"^drain: the worker is draining")
screen.press(b"a", r"^FAILS .*mail")
screen.press(b"o", r"^acknowledge dead:mail:\w+ until \d\d:\d\d\?  y/n")
screen.press(b"y", r"^seen +by .*: 3 tasks of .mail. are dead")
screen.press(b"\n", r"^  seen by .*, until ")
screen.press(b"\x1b", r"^ +1  try again: stint retry")
screen.press(b"x", r'^run 3 tasks of "mail" again\?  y/n')
screen.press(b"n", r"^enter open")
screen.press(b"g\x1b[15~\x1b[F", r"^enter view")  # F5 is no key of it

#  Frames of the old size may still come; the first of the new size begins with a short line
screen.resize(10, 30)
screen.wait("narrow frame", lambda: 0 < len(screen.lines[1]) <= 30 and
            b"\x1b[10;1H" in screen.raw.rpartition(b"\x1b[1;1H")[2])
screen.lines, screen.raw = {}, screen.raw[screen.raw.rindex(b"\x1b[1;1H"):]
screen.expect(r"^GROUP +READY")
assert max(screen.lines) == 10 and all(len(line) <= 30 for line in screen.lines.values())
os.write(screen.ours, b"q")
screen.end(0)

#  The advice for a schedule is about the schedule, not about a worker
screen = Screen(24, 80, STINT_BROKER=os.environ["STINT_BROKER"].replace("broker.sock", "late.sock"))
screen.expect(r'^waits +schedule "nightly" has missed a run')
screen.press(b"a", r"^ +1  resume: stint schedule resume nightly")
screen.press(b"x", r'^resume schedule "nightly"\?  y/n')
screen.press(b"y", r"^resume: nightly")
os.write(screen.ours, b"q")
screen.end(0)

#  The keys of alerts: a wrong input is shown and deleted, a limit raised, a task cancelled
acts = os.environ["STINT_BROKER"].replace("broker.sock", "acts.sock")
screen = Screen(24, 80, STINT_BROKER=acts)
screen.expect(r"deferred repeatedly")
screen.press(b"a", r"^ +2  delete: stint drop")
screen.press(b"1", r"^input of task 1:")
screen.expect(r"^cat.txt")
screen.press(b"\x1b", r"^ +2  delete: stint drop")
screen.press(b"2", r'^delete 1 task of "photos" permanently\?  y/n')
screen.press(b"y", r"^ +1  raise the limit")
screen.press(b"1", r'^set max_tasks of "small" to 2\?  y/n')
screen.press(b"y", r"^ +2  cancel the task")
screen.press(b"2", r'^cancel task 3 of "later"\?  y/n')
screen.press(b"y", r"^no active alerts")
os.write(screen.ours, b"q")
screen.end(0)

#  Ctrl-C, SIGTERM and SIGHUP restore the terminal, too
for act, code in ((lambda one: os.write(one.ours, b"\x03"), 130),
                  (lambda one: one.program.send_signal(signal.SIGTERM), 143),
                  (lambda one: one.program.send_signal(signal.SIGHUP), 129)):
    screen = Screen(24, 80)
    screen.expect(r"^GROUP ")
    act(screen)
    screen.end(code)
END
"$PYTHON" "$home/terminal.py" > "$home/terminal.log" 2>&1 || fail "$(cat "$home/terminal.log")"
await 'the drained worker has ended' has_ended "$worker"

echo 'keys do what they say after a question, frames fit, and the terminal is restored'
