"""Controls Chromium over WebDriver, with nothing but the standard library."""
#  SPDX-License-Identifier: MPL-2.0
import base64
import json
import os
import re
import shutil
import subprocess
import tempfile
import time
import urllib.error
import urllib.request

#  The browser must not ask any other server for anything.
ARGUMENTS = ["--headless", "--disable-gpu", "--disable-quic", "--no-first-run",
             "--disable-background-networking", "--disable-component-update", "--disable-sync",
             "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1", "--hide-scrollbars",
             "--disable-dev-shm-usage"]
KEYS = {"Tab": "\ue004", "Enter": "\ue007", "Escape": "\ue00c"}
WAIT = int(os.environ["TEST_TIMEOUT"])  # seconds


def until(what, condition):
    """Returns the first true value of a condition, or fails."""
    end, pause = time.monotonic() + WAIT, 0.02
    while not (value := condition()):
        if time.monotonic() > end:
            raise AssertionError(f"not within {WAIT} s: {what}")
        time.sleep(pause)
        pause = min(pause * 1.25, 0.2)  # each check costs the browser processor time
    return value


class Browser:
    """A browser with an empty profile, and one window."""

    def __init__(self, port):
        self._profile = tempfile.mkdtemp(prefix="stint-browser-")
        self._driver = subprocess.Popen(["chromedriver", f"--port={port}"], stdout=subprocess.PIPE,
                                        stderr=subprocess.DEVNULL, text=True)
        try:
            self._start()
        except BaseException:
            self._end_driver()
            raise

    def _start(self):
        port = next(filter(None, (re.search(r"successfully on port (\d+)", line)
                                  for line in self._driver.stdout)))[1]
        self._url = f"http://127.0.0.1:{port}/session"
        arguments = [*ARGUMENTS, f"--user-data-dir={self._profile}"]
        if os.geteuid() == 0:
            arguments.append("--no-sandbox")  # Chromium refuses to run as root with it
        options = {"binary": shutil.which("chromium"), "args": arguments}
        session = self._post("", {"capabilities": {"alwaysMatch": {
            "timeouts": {"script": WAIT * 1000, "pageLoad": WAIT * 1000},
            "goog:chromeOptions": options, "goog:loggingPrefs": {"browser": "ALL"}}}})
        self._url += "/" + session["sessionId"]

    def _end_driver(self):
        self._driver.terminate()
        self._driver.wait(WAIT)
        self._driver.stdout.close()
        shutil.rmtree(self._profile, ignore_errors=True)

    def close(self):
        try:
            self._send("DELETE", "")
        finally:
            self._end_driver()

    def _send(self, method, path, body=None):
        request = urllib.request.Request(self._url + path, body, method=method,
                                         headers={"Content-Type": "application/json"})
        try:
            with urllib.request.urlopen(request, timeout=WAIT) as answer:
                return json.load(answer)["value"]
        except urllib.error.HTTPError as error:
            raise AssertionError(json.load(error)["value"]["message"]) from None

    def _post(self, path, body):
        return self._send("POST", path, json.dumps(body).encode())

    def open(self, url):
        """Opens an address in an empty window, so that nothing of the last page remains."""
        self._post("/url", {"url": "about:blank"})
        self._post("/url", {"url": url})

    def run(self, script, *arguments):
        """Runs the body of a function in the page, and returns its result."""
        return self._post("/execute/sync", {"script": script, "args": arguments})

    def resolve(self, script, *arguments):
        """Like run, for an expression that is a promise."""
        body = ("const done = arguments[arguments.length - 1];"
                f"Promise.resolve({script}).then(done, (error) => done(String(error)));")
        return self._post("/execute/async", {"script": body, "args": arguments})

    def wait(self, what, script, *arguments):
        return until(what, lambda: self.run(script, *arguments))

    def click(self, element):
        """Clicks an element, which `run` has returned, in its middle."""
        self._post(f"/element/{next(iter(element.values()))}/click", {})

    def press(self, *keys):
        """Presses keys: names of KEYS, or characters."""
        actions = [{"type": kind, "value": KEYS.get(key, key)}
                   for key in keys for kind in ("keyDown", "keyUp")]
        self._post("/actions", {"actions": [{"type": "key", "id": "keys", "actions": actions}]})

    def command(self, name, **parameters):
        """Sends a command of the Chrome DevTools Protocol."""
        return self._post("/goog/cdp/execute", {"cmd": name, "params": parameters})

    def look(self, width, scheme, height=900):
        """Sets the size of the window and the colour scheme of the user."""
        self.command("Emulation.setDeviceMetricsOverride", width=width, height=height,
                     deviceScaleFactor=1, mobile=False)
        self.command("Emulation.setEmulatedMedia",
                     features=[{"name": "prefers-color-scheme", "value": scheme}])

    def log(self):
        """Returns the messages of the console since the last call."""
        return [entry["message"] for entry in self._post("/se/log", {"type": "browser"})]

    def picture(self, path):
        """Saves the whole page as a PNG file."""
        width, height = self.run("return [innerWidth, document.documentElement.scrollHeight]")
        shot = self.command("Page.captureScreenshot", captureBeyondViewport=True, clip={
            "x": 0, "y": 0, "width": width, "height": min(height, 3000), "scale": 1})
        with open(path, "wb") as file:
            file.write(base64.b64decode(shot["data"]))
