# SPDX-License-Identifier: GPL-2.0-or-later
"""A lab of self-fencing nodes with two services that must never run twice.

A service is a lock that all nodes see (cts/chaos/Lock)."""

import contextlib
import os
import shutil
import tempfile
import time
from typing import Iterator

from lab import HERE, Lab, LabTest, kernel

# After so long, a watchdog that is no longer fed has fired. A slow machine can only hide
# a reset from a test that waits for it, and never fails one.
LEASE_S = 4


class SelfFencing(LabTest):
    """Service "a" prefers node1, and "b" node2. Each test starts with all nodes armed."""

    arguments: tuple[int | str, ...] = ()
    device = "watchdog"  # In the fencing history.

    @classmethod
    def make_lab(cls) -> Lab:
        cls.share = tempfile.mkdtemp(prefix="muster-locks.")
        cls.addClassCleanup(shutil.rmtree, cls.share)
        os.mkdir(f"{cls.share}/locks")
        os.mkdir(f"{cls.share}/hang")
        return Lab(*cls.arguments, "--share", cls.share, "--boot-delay", "200")

    @classmethod
    def prepare_lab(cls) -> None:
        cls.lab.install_agent(
            "Lock", kernel.read_text(f"{HERE}/../chaos/Lock").replace("@SHARE@", cls.share))
        cls.lab.muster("node1", "configure", "load", "update", "-", text="".join(
            f"primitive {name} ocf:lab:Lock op monitor interval=10s timeout=120s"
            " op start timeout=120s op stop timeout=120s\n"
            f"location {name}-home {name} 200: {home}\n"
            f"location {name}-next {name} 100: {other}\n"
            for name, home, other in (("a", "node1", "node2"), ("b", "node2", "node1"))))

    def setUp(self) -> None:
        super().setUp()
        self.restore()
        self.since = time.monotonic()

    def restore(self) -> None:
        for node in self.lab.nodes:
            self.lab.rejoin(node)
            self.lab.boot(node)
        self.lab.wait_online()
        self.lab.wait_armed()
        self.wait_running("a", "node1")
        self.wait_running("b", "node2")
        self.lab.wait_settled()

    def tearDown(self) -> None:
        self.assertNotIn("TWICE", kernel.read_text(f"{self.share}/log"))

    def wait_running(self, name: str, node: str) -> None:
        self.lab.wait(lambda: self.lab.files(node, f"/run/chaos-{name}"), f"{name} runs on {node}")

    def wait_status(self, node: str, text: str) -> None:
        self.lab.wait(lambda: text in " ".join(self.tool("status", node=node).stdout.split()),
                      f'the status on {node} has "{text}"')

    def assert_resets(self, *nodes: str) -> None:
        self.assertEqual(self.lab.resets(self.since), list(nodes))

    def assert_no_reset_follows(self) -> None:
        time.sleep(LEASE_S)
        self.assert_resets()

    @contextlib.contextmanager
    def stops_hang(self, node: str) -> Iterator[None]:
        """A node without quorum stops its services, and once it is empty it is not reset."""
        kernel.write_text(f"{self.share}/hang/{node}", "")
        try:
            yield
        finally:
            os.unlink(f"{self.share}/hang/{node}")

    def check_power_cut(self) -> None:
        self.lab.cut("node1")
        self.wait_running("a", "node2")
        self.assert_resets()
        self.assertEqual([one["device"] for one in self.status("node2")["fencing"]
                          if one["target"] == "node1" and one["state"] == "done"][-1:],
                         [self.device])

    def check_isolation(self) -> None:
        with self.stops_hang("node1"):
            self.lab.isolate("node1")
            self.wait_running("a", "node2")
        self.assert_resets("node1")
