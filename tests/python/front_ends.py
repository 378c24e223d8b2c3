"""The command, the libraries of three languages and stint-web, as clients of one broker."""
#  SPDX-License-Identifier: MPL-2.0
import ctypes
import json
import os
import pathlib
import subprocess
import urllib.error
import urllib.parse
import urllib.request

from scene import BIN, STINT, TIMEOUT, Scene, until

import stint

#  The broker of a release, which tests/e2e/e2e_released.sh tries with the present clients
OLD_BROKER = os.environ.get("OLD_BROKER")
PACKAGE = pathlib.Path(__file__).resolve().parents[2] / "client/node/stint.mjs"

#  Evaluates each line with a client, and prints its value or its error, and the warnings
NODE = f"""
import {{ createInterface }} from "node:readline";
import {{ setImmediate }} from "node:timers/promises";
import * as stint from {json.dumps(str(PACKAGE))};
const client = new stint.Client(undefined, {{ timeout: {TIMEOUT * 1000} }});
const warnings = [];
process.on("warning", ({{ message }}) => warnings.push(message));
for await (const line of createInterface({{ input: process.stdin }})) {{
    const said = await eval(line).then((value) => ({{ value }}),
        ({{ name, causeCode, message }}) => ({{ name, causeCode, message }}));
    await setImmediate();
    console.log(JSON.stringify({{ ...said, warnings: warnings.splice(0) }}));
}}
await client.close();
"""


class Bytes(ctypes.Structure):
    _fields_ = [("data", ctypes.c_char_p), ("size", ctypes.c_size_t)]


class FrontEnds(Scene):
    """Starts each front end once. All of them connect to endpoint()."""

    @classmethod
    def endpoint(cls):
        return os.environ["STINT_BROKER"]

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.address = cls.endpoint()
        cls.python = stint.Client(cls.address, timeout=TIMEOUT)
        cls.addClassCleanup(cls.python.close)
        cls.library = ctypes.CDLL(str(BIN / "libstint.so"))
        cls.library.stint_client_new.restype = ctypes.c_void_p
        cls.c_client = ctypes.c_void_p(cls.library.stint_client_new(cls.address.encode()))
        cls.addClassCleanup(cls.library.stint_client_destroy, ctypes.byref(cls.c_client))
        cls.library.stint_client_set_timeout(cls.c_client, TIMEOUT * 1000)
        cls.evaluator = subprocess.Popen(
            ["node", "--no-warnings", "--input-type=module", "-e", NODE], text=True,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            env={**os.environ, "STINT_BROKER": cls.address})
        cls.addClassCleanup(cls.evaluator.communicate, timeout=TIMEOUT)
        cls.port = cls.free_port()
        web = cls.start(BIN / "stint-web", "--broker", cls.address, "--listen",
                        f"127.0.0.1:{cls.port}", "--token-file", cls.home / "token")
        cls.addClassCleanup(cls.end, web)
        until("stint-web is ready", lambda: cls.http("../readyz")[0] == 200)

    def command(self, *words):
        """Returns the exit status, the output, and the hint below an error message."""
        done = subprocess.run([*STINT, *map(str, words)], text=True, input="", capture_output=True,
                              env={**os.environ, "STINT_BROKER": self.address}, timeout=TIMEOUT)
        return done.returncode, done.stdout, done.stderr.strip().rpartition("\n")[2].strip()

    def node(self, expression):
        print(expression, file=self.evaluator.stdin, flush=True)
        return json.loads(self.evaluator.stdout.readline())

    @classmethod
    def http(cls, path, body=None, **headers):
        """Returns the status and the body of the answer. With a body, the request is a POST."""
        url = urllib.parse.urljoin(f"http://127.0.0.1:{cls.port}/api/", path)
        headers = {"X-Stint": "1", "Content-Type": "application/json", **headers}
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        try:
            with opener.open(urllib.request.Request(url, body, headers), timeout=TIMEOUT) as answer:
                return answer.status, answer.read()
        except urllib.error.HTTPError as error:
            with error:
                return error.code, error.read()
        except OSError:
            return 0, b""
