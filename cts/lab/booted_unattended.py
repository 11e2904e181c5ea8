# SPDX-License-Identifier: GPL-2.0-or-later
"""Booted machines that share a secret, and run repeatable setup commands at the same time."""

import concurrent.futures
import json
from typing import Any

import booted
from booted_setup import SetupTest

CONF = booted.CONF
SECRET = "7c1e9a40b3f85d26e0a47b91c5d3f862"
REMOTE_SECRET = "muster-remote-join:d78031ab74f39af18a68528532abeba500bed6d5fe4bb37064cfd03dcadb5498"
OTHER = "echo 05b8e2d7a1c94f63b07e5a28d1f4c693 |"
FILES = f"cat {CONF}; sha256sum /etc/corosync/authkey"
# More connections than a listener keeps, which stall before or in their first TLS record.
STALL = ("setsid -f bash -c 'for i in {1..70}; do exec {a}<>/dev/tcp/$0/5407 {b}<>/dev/tcp/$0/5407;"
         " printf \"\\26\\3\" >&$b; done; touch /run/stalled-$0; exec sleep 600'")


def init(*numbers: int, secret: str = "/root/secret") -> str:
    nodes = ",".join(f"192.0.2.{number}" for number in numbers)
    return (f"muster cluster init --yes --name web --failover patient --nodes {nodes}"
            f" --secret-file {secret} --timeout 150")


class Machines(SetupTest):
    def setUp(self) -> None:
        self.pool = concurrent.futures.ThreadPoolExecutor(8)
        self.addCleanup(self.pool.shutdown)
        self.network = booted.Network()
        self.addCleanup(self.network.end)

    def boot(self, name: str, number: int) -> booted.Machine:
        machine = super().boot(name, number)
        booted.mask_generators(machine)
        machine.run(f"umask 077; echo {SECRET} >/root/secret; rm -f /etc/pacemaker/authkey")
        return machine

    def result(self, machine: booted.Machine, command: str) -> dict[str, Any]:
        text = machine.run(f"{command} --format json", check=False, timeout=300)
        self.assertNotIn(SECRET, text)
        return json.loads(text)

    def good(self, machine: booted.Machine, command: str, changed: bool) -> dict[str, Any]:
        result = self.result(machine, command)
        self.assertEqual((result.get("ok", True), result.get("changed")), (True, changed),
                         (command, result))
        return result

    def start(self, machine: booted.Machine, command: str) -> concurrent.futures.Future[dict[str, Any]]:
        return self.pool.submit(self.good, machine, command, True)

    def twice(self, machine: booted.Machine, command: str) -> dict[str, Any]:
        for changed in True, False:
            self.good(machine, f"{command} --dry-run", changed)
            result = self.good(machine, command, changed)
        return result

    def stall(self, machine: booted.Machine, address: str) -> None:
        machine.run(f"{STALL} {address} >/dev/null 2>&1")
        machine.wait(f"test -e /run/stalled-{address}", "the connections are open")

    def refused(self, machine: booted.Machine, command: str, cause: str) -> None:
        result = self.result(machine, command)
        self.assertIn(cause, result.get("error", ""), result)
        self.assertFalse(result["changed"])
