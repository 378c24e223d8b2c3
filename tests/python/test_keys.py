"""A client with the rights of a client's key."""
#  SPDX-License-Identifier: MPL-2.0
import os
import subprocess
import unittest

import scene
import stint
from scene import TIMEOUT


class Keys(scene.Scene):

    @classmethod
    def start_broker(cls):
        cls.key, keys = cls.home / "shop.key", cls.home / "keys"
        run = {"env": {**os.environ, "STINT_KEYS": str(keys)}, "check": True}
        subprocess.run([scene.BIN / "stint", "-q", "key", "init", "--address", "tcp://x:1"], **run)
        cls.key.touch(0o600)
        with open(cls.key, "w") as key:
            subprocess.run([scene.BIN / "stint", "-q", "key", "new", "shop"], stdout=key, **run)
        cls.options = ["--keys", keys]
        super().start_broker()

    def test_wait_deletes_the_task_whose_result_it_returns(self):
        self.serve("upper", "return payload.upper()")
        with stint.Client(os.environ["STINT_BROKER"], self.key, timeout=TIMEOUT) as client:
            with self.assertRaises(stint.Refused) as refused:
                client.group.pause("upper")
            self.assertEqual(refused.exception.code, "denied")
            for _ in range(3):
                self.assertEqual(client.wait(client.push("upper", "x")), b"X")
            scene.until("no task is left", lambda: client.ls("upper") == [])
        self.assertEqual((self.home / "log").read_text().count("peer.denied"), 1)


if __name__ == "__main__":
    unittest.main()
