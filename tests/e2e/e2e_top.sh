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

begin broker stint-broker --ephemeral --listen "$STINT_BROKER"
stint --timeout 20s -q ping > /dev/null || fail 'no broker comes up'
stint -q group set mail max_attempts=1 || fail 'no group'
begin worker stint-worker mail --name "w 1" --exec 'exit 1'
worker=$last
seq 3 | stint -q map mail > /dev/null 2>&1
for name in alpha beta gamma; do stint -q push "$name" x > /dev/null || fail 'no push'; done

#  Another broker, where the only work that waits is a schedule whose runs are missed
begin late stint-broker --ephemeral --listen "ipc://$home/late.sock"
stint -b "ipc://$home/late.sock" --timeout 20s -q group drain closed || fail 'no group that drains'
stint -b "ipc://$home/late.sock" schedule set nightly closed '@every 1s' > /dev/null || fail 'no schedule'

#  A third broker, with alerts that keys can mend
acts=ipc://$home/acts.sock
begin acts stint-broker --ephemeral --listen "$acts"
begin photos stint-worker -b "$acts" photos --exec 'exit 65'
begin later stint-worker -b "$acts" later --exec 'exit 75'
stint -b "$acts" --timeout 20s -q push photos cat.txt --wait > /dev/null 2>&1
stint -b "$acts" -q group set small max_tasks=1 || fail 'no group'
stint -b "$acts" -q push small x --delay 1h > /dev/null || fail 'no push'
begin refused stint -b "$acts" push small x --delay 1h
await 'the group is full' says ' is full' stint -b "$acts" alerts
murder "$last"
stint -b "$acts" -q group set later put_off_max=1s backoff=10ms || fail 'no group'
stint -b "$acts" -q push later x > /dev/null || fail 'no push'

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
            self.lines[int(row)] = re.sub(r"\x1b\[[?\d;]*[a-zA-Z]", "", text.decode())

    def text(self):
        return "\n".join(self.lines[row] for row in sorted(self.lines))

    def expect(self, pattern):
        until = time.monotonic() + 20
        while not re.search(pattern, self.text(), re.M):
            assert time.monotonic() < until, "no %r in:\n%s" % (pattern, self.text())
            self.read(0.1)

    def press(self, keys, pattern):
        os.write(self.ours, keys)
        self.expect(pattern)

    def end(self, code):
        assert self.program.wait(20) == code, "exit code %s" % self.program.returncode
        self.read(0.1)
        assert self.raw.endswith(b"\x1b[?1049l"), "the alternate screen remains"
        assert termios.tcgetattr(self.theirs) == self.before, "the terminal is not as before"

screen = Screen(24, 80)
screen.expect(r"^mail +0 +- +0 +3 ")
screen.expect(r"^enter look .* q quit$")
assert all(len(line) <= 80 for line in screen.lines.values()), screen.text()
screen.press(b"/mail\n", r"only: mail")
screen.press(b"r", r"^retry 3 dead tasks of mail\?  y/n")
screen.press(b"n", r"^enter look")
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
screen.press(b"y", r"^drain: the worker was told")
screen.press(b"a", r"^FAILS .*mail")
screen.press(b"o", r"^tell others that you take care of dead:mail:\w+ until \d\d:\d\d\?  y/n")
screen.press(b"y", r"^seen +by .*: 3 tasks of .mail. are dead")
screen.press(b"\n", r"^  seen by .*, until ")
screen.press(b"\x1b", r"^ +1  try again: stint retry")
screen.press(b"x", r'^run 3 tasks of "mail" again\?  y/n')
screen.press(b"n", r"^enter open")
screen.press(b"g\x1b[15~\x1b[F", r"^enter look")  # F5 is no key of it

#  The program stands still, so that no line of the old size comes after the change
screen.program.send_signal(signal.SIGSTOP)
os.waitid(os.P_PID, screen.program.pid, os.WSTOPPED | os.WNOWAIT)
screen.read(0)
screen.lines, screen.raw = {}, b""
screen.resize(10, 30)
screen.program.send_signal(signal.SIGCONT)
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
screen.expect(r"put off again")
screen.press(b"a", r"^ +2  delete: stint drop")
screen.press(b"1", r"^input of task 1:")
screen.expect(r"^cat.txt")
screen.press(b"\x1b", r"^ +2  delete: stint drop")
screen.press(b"2", r'^delete 1 task of "photos" for good\?  y/n')
screen.press(b"y", r"^ +1  raise the limit")
screen.press(b"1", r'^set max_tasks of "small" to 2\?  y/n')
screen.press(b"y", r"^ +2  cancel the task")
screen.press(b"2", r'^cancel task 3 of "later"\?  y/n')
screen.press(b"y", r"^nothing needs a person")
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
timeout 120 "$PYTHON" "$home/terminal.py" > "$home/terminal.log" 2>&1 || fail "$(cat "$home/terminal.log")"
await 'the drained worker has ended' has_ended "$worker"

echo 'keys do what they say after a question, frames fit, and the terminal is restored'
