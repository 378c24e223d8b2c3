#!/usr/bin/python3
"""Runs the steps of Containerfile and kubernetes.yaml with the installed packages.

SPDX-License-Identifier: MPL-2.0

usage: packages_container.py FOLDER      with the packages and both files

packages_inside.sh calls it on a machine of its own. It is no test of podman or Kubernetes:
users, environments, commands, mounts and probes are read from the files, and systemd runs
each container with them. The keys are made by the commands in the comment of kubernetes.yaml.
"""
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import time
import urllib.request

import yaml

PLACE = "/pods"  # the volumes of all pods
TIMEOUT = int(os.environ["TEST_TIMEOUT"])


def run(*command, **options):
    """Runs a command, and ends the test with its output if it fails."""
    done = subprocess.run(command, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          check=False, **options)
    if done.returncode:
        sys.exit(f"{shlex.join(command)}: exit code {done.returncode}\n{done.stdout}")
    return done.stdout


def until(what, check):
    """Waits until a check returns something."""
    end = time.monotonic() + TIMEOUT
    while not (result := check()):
        if time.monotonic() > end:
            sys.exit(f"not within {TIMEOUT} s: {what}")
        time.sleep(0.05)
    return result


def read_image(file):
    """Returns the instructions of the last stage, as pairs of a name and a text."""
    with open(file, encoding="utf-8") as stream:
        text = re.sub(r"^#.*\n", "", stream.read(), flags=re.M).replace("\\\n", " ")
    pairs = [line.split(None, 1) for line in text.splitlines() if line.strip()]
    start = max(at for at, (name, _) in enumerate(pairs) if name == "FROM")
    return pairs[start + 1:]


class Image:
    """What the image gives to each container: a user, an environment, commands."""

    def __init__(self, file):
        self.steps = read_image(file)
        last = dict(self.steps)
        self.user = last["USER"]
        self.command = json.loads(last["CMD"])
        self.health = json.loads(last["HEALTHCHECK"].split("CMD", 1)[1])
        self.environment = [word for name, text in self.steps if name == "ENV"
                            for word in shlex.split(text)]

    def build(self):
        """Runs the steps of the last stage, which install the packages."""
        for name, text in self.steps:
            if name == "RUN":
                run("sh", "-c", re.sub(r"^(--\S+\s+)*", "", text))


class Container:
    """A container that systemd runs: with the user, the mounts and the limits of its pod."""

    def __init__(self, image, name, pod=None, spec=None):
        pod, spec = pod or {}, spec or {}
        user = pod.get("securityContext", {})
        limits = spec.get("securityContext", {})
        self.name = f"pod-{name}"
        self.command = spec.get("command", image.command)
        self.options = [f"--setenv={pair}" for pair in image.environment]
        self.options += [f"--property={pair}" for pair in (
            f"User={user.get('runAsUser', image.user)}",
            f"Group={user.get('runAsGroup', image.user)}",
            f"NoNewPrivileges={not limits.get('allowPrivilegeEscalation', True)}",
            f"TimeoutStopSec={pod.get('terminationGracePeriodSeconds', 30)}",
            "CapabilityBoundingSet=", "KillMode=mixed", "Type=exec")]
        if limits.get("readOnlyRootFilesystem"):
            self.options.append("--property=ProtectSystem=strict")
        for mount in spec.get("volumeMounts", []):
            path = mount["mountPath"]
            self.options += [f"--property=BindPaths={PLACE}/{name}/{mount['name']}:{path}",
                             f"--property=ReadWritePaths={path}"]

    def start(self):
        """Starts the container, which goes on running."""
        run("systemd-run", "--quiet", f"--unit={self.name}", "--remain-after-exit",
            *self.options, *self.command)

    def execute(self, command):
        """Returns true if a command succeeds in the container's place."""
        return subprocess.run(["systemd-run", "--quiet", "--wait", "--pipe", *self.options,
                               *command], check=False).returncode == 0

    def probe(self, what, probe):
        """Waits until a probe of Kubernetes succeeds."""
        if "exec" in probe:
            until(what, lambda: self.execute(probe["exec"]["command"]))
        else:
            where = probe["httpGet"]
            until(what, lambda: fetch(where["port"], where["path"]))

    def stop(self):
        """Stops the container, which has to end by itself and in time."""
        run("systemctl", "stop", self.name)
        log = run("journalctl", "--no-pager", "-u", self.name)
        if re.search("Killing process|Failed with result|status=[1-9]", log):
            sys.exit(f"{self.name} does not end by itself:\n{log}")


def fetch(port, path):
    """Returns a page of this machine, or nothing."""
    try:
        with urllib.request.urlopen(f"http://127.0.0.1:{port}{path}", timeout=TIMEOUT) as answer:
            return answer.read().decode()
    except OSError:
        return None


class Cluster:
    """What kubernetes.yaml describes, with its keys and volumes in folders below PLACE."""

    def __init__(self, file, image):
        with open(file, encoding="utf-8") as stream:
            text = stream.read()
        self.image = image
        self.parts = list(yaml.safe_load_all(text))
        self.secrets = self.make_secrets(re.findall(r"^#      (.*)", text, flags=re.M))
        self.running = []
        with open("/etc/hosts", "a", encoding="utf-8") as hosts:
            for part in self.parts:
                if part["kind"] == "Service":
                    hosts.write(f"127.0.0.1 {part['metadata']['name']}\n")

    @staticmethod
    def make_secrets(lines):
        """Runs the commands of the comment, except kubectl. Returns the files of each secret."""
        os.makedirs(f"{PLACE}/made")
        script = [line for line in lines if not line.startswith("kubectl")]
        run("sh", "-ec", "\n".join(script), cwd=f"{PLACE}/made")
        found = re.findall(r"create secret generic (\S+) --from-file=(\S+)", "\n".join(lines))
        return {name: f"{PLACE}/made/{path}" for name, path in found}

    def make_volume(self, path, volume, group):
        """Creates the folder of a volume, with the owner and the modes that Kubernetes sets."""
        os.makedirs(path)
        if "secret" in volume:
            made = self.secrets[volume["secret"]["secretName"]]
            run("cp", "-r", f"{made}/." if os.path.isdir(made) else made, path)
            for name in os.listdir(path):
                os.chown(f"{path}/{name}", 0, group)
                os.chmod(f"{path}/{name}", volume["secret"]["defaultMode"])
        elif "emptyDir" not in volume:
            os.mkdir(f"{path}/lost+found", 0o700)
        os.chown(path, 0, group)
        os.chmod(path, 0o2777 if "emptyDir" in volume else 0o2775)

    def start(self, part):
        """Starts the containers of a pod, one after the other, and waits for their probes."""
        pod = part["spec"]["template"]["spec"]
        group = pod["securityContext"]["fsGroup"]
        claims = [{"name": claim["metadata"]["name"]}
                  for claim in part["spec"].get("volumeClaimTemplates", [])]
        base = f"{PLACE}/{part['metadata']['name']}"
        for volume in pod["volumes"] + claims:
            self.make_volume(f"{base}/{volume['name']}", volume, group)
        for spec in pod.get("initContainers", []) + pod["containers"]:
            os.symlink(base, f"{PLACE}/{spec['name']}")
            container = Container(self.image, spec["name"], pod, spec)
            if spec not in pod["containers"]:
                if not container.execute(container.command):
                    sys.exit(f"the container {spec['name']} fails")
                continue
            container.start()
            self.running.append(container)
            for probe in ("startupProbe", "readinessProbe", "livenessProbe"):
                if probe in spec:
                    container.probe(f"{probe} of {spec['name']}", spec[probe])


def check_image(image):
    """A broker of the image alone: its health check succeeds, and it accepts a task."""
    broker = Container(image, "alone")
    broker.start()
    until("health check of the image", lambda: broker.execute(image.health))
    if broker.execute(["env", "STINT_BROKER=ipc:///run/none", *image.health]):
        sys.exit("the image is healthy although its broker does not answer")
    if not broker.execute(["stint", "push", "any", "kept"]):
        sys.exit("the broker of the image accepts no task")
    broker.stop()


def check_far_worker(image, key):
    """A worker whose key is only in its options is healthy, also while its broker is away."""
    run("install", "-o", image.user, "-m", "600", key, "/tmp/far.key")
    script = 'stint-worker upper -k /tmp/far.key --exec cat & "$@" && kill $!'
    run("unshare", "--pid", "--fork", "--kill-child", "--mount-proc", "setpriv", "--reuid",
        image.user, "--regid", image.user, "--clear-groups", "env", *image.environment,
        "sh", "-c", script, "sh", *image.health)


def check_cluster(cluster):
    """The broker and the workers of the example run a task for a client with a key."""
    for part in cluster.parts:
        if "template" in part["spec"]:
            cluster.start(part)
    key = f"{PLACE}/made/ann.key"
    result = run("stint", "-q", "-k", key, "push", "--wait", "upper", "hello", timeout=TIMEOUT)
    if result != "HELLO":
        sys.exit(f"the worker of kubernetes.yaml answers {result!r}")
    until("the metric for autoscalers",
          lambda: "stint_slots_wanted{" in (fetch(7119, "/metrics") or ""))
    for container in reversed(cluster.running):
        container.stop()


def main():
    """Checks the image first, and then the example for Kubernetes."""
    folder = sys.argv[1]
    shutil.rmtree(PLACE, ignore_errors=True)
    os.mkdir(PLACE)
    os.environ.pop("STINT_KEYS", None)
    os.symlink(folder, "/packages")
    image = Image(f"{folder}/Containerfile")
    image.build()
    check_image(image)
    cluster = Cluster(f"{folder}/kubernetes.yaml", image)
    check_far_worker(image, f"{PLACE}/made/worker.key")
    check_cluster(cluster)


main()
