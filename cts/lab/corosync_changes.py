# SPDX-License-Identifier: GPL-2.0-or-later
"""Changes Corosync's links and keys on armed nodes, and checks that no service is disturbed."""

import json
import os
from typing import Any

from armed import SelfFencing
from lab import kernel

CONF = "/etc/corosync/corosync.conf"
KEY = "/etc/corosync/authkey"
# Node N also has the addresses .N and .1N of this network.
NET = "198.51.100"
ADDRESSES = (f"n=$(uname -n | tr -dc 0-9); ip address replace {NET}.$n/24 dev eth0;"
             f" ip address replace {NET}.1$n/24 dev eth0")
TOKEN = ("--token", os.environ.get("MUSTER_TOKEN", "3000"))


class Changes(SelfFencing):
    @classmethod
    def prepare_lab(cls) -> None:
        super().prepare_lab()
        for node in cls.lab.nodes:
            cls.lab.shell(node, ADDRESSES)

    def setUp(self) -> None:
        super().setUp()
        self.operations = kernel.read_text(f"{self.share}/log")
        self.pairs = " ".join(f"{node}={NET}.{node[-1]}" for node in self.lab.nodes)

    def attempt(self, command: str, node: str = "node1", steps: int = -1) -> dict[str, Any]:
        return json.loads(self.lab.shell(
            node, f"MUSTER_TEST_COROSYNC_STEPS={steps} muster --format json cluster {command}",
            check=False, timeout_s=300))

    def change(self, command: str, changed: bool = True, **options: Any) -> dict[str, Any]:
        result = self.attempt(command, **options)
        self.assertEqual((result["ok"], result["changed"]), (True, changed), result)
        return result

    def refused(self, command: str, text: str, changed: bool = False, **options: Any) -> None:
        result = self.attempt(command, **options)
        self.assertEqual((result["ok"], result["changed"]), (False, changed), result)
        self.assertIn(text, str(result["error"]))

    def stepwise(self, command: str, count: int) -> None:
        """Each step is made by a new command on another node."""
        for step in range(count - 1):
            self.refused(command, "interrupted", True, steps=1, node=self.lab.nodes[step % self.lab.count])
        self.change(command)

    def findings(self) -> list[str]:
        found = json.loads(self.tool("check", "--format", "json").stdout)["findings"]
        return [str(one) for one in found
                if any(text in str(one) for text in ("authkey", "differs from", "unfinished"))]

    def digest(self, node: str = "node1", path: str = f"{CONF} {KEY}*") -> str:
        return self.lab.shell(node, f"sha256sum {path}")

    def assert_consistent(self) -> None:
        self.assertEqual(len({self.digest(node) for node in self.lab.nodes}), 1)
        self.assertEqual(self.findings(), [])
        self.lab.wait_armed()
        self.assert_resets()

    def assert_undisturbed(self) -> None:
        self.assert_consistent()
        self.assertEqual(kernel.read_text(f"{self.share}/log"), self.operations)
        self.assertEqual(self.status()["fencing"], [])
