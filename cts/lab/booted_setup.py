# SPDX-License-Identifier: GPL-2.0-or-later
"""Booted machines that are in no cluster yet, with a power strip and a quorum device on demand."""

import os
import re
import subprocess
import sys
import time
import unittest
from typing import Any

from booted import CONF, EXAMPLE, Machine, Network, install_into
from lab import HERE

FAILS = "/run/systemd/system/corosync.service.d/fails.conf"
# Takes the place of the agent for a power strip, and asks the one of this test.
STRIP_AGENT = """#!/usr/bin/python3
import os, socket, sys
words = dict(line.strip().split("=", 1) for line in sys.stdin if "=" in line) \\
    if len(sys.argv) == 1 else {"action": "metadata"}
action = words.get("action", "reboot")
if action == "metadata":
    os.execv("/usr/sbin/fence_apc.real", ["fence_apc", "-o", "metadata"])
with socket.create_connection((words["ip"], 23), 20) as strip:
    strip.sendall(f"{action} {words.get('plug') or words.get('port') or ''}\\n".encode())
    answer = strip.makefile().read().strip()
print(answer)
sys.exit({"failed": 1, "off": 2}.get(answer, 0))
"""
# Outlet N feeds the machine whose first process is the Nth argument.
STRIP = """
import os, signal, socket, sys, time
def is_on(pid):
    try:
        with open(f"/proc/{pid}/stat") as file:
            return file.read().rpartition(")")[2].split()[0] != "Z"
    except OSError:
        return False
server = socket.create_server(("192.0.2.20", 23))
print(flush=True)
while True:
    client = server.accept()[0]
    action, _, outlet = client.makefile().readline().strip().partition(" ")
    answer = "on"
    if outlet:
        pid = int(sys.argv[int(outlet)])
        if action in ("off", "reboot"):
            if is_on(pid):
                os.kill(pid, signal.SIGKILL)
            while is_on(pid):
                time.sleep(0.01)
        elif not is_on(pid):
            answer = "off"
    client.sendall(answer.encode())
    client.close()
"""


def guide() -> list[str]:
    """What the manual says for the first cluster, display by display."""
    with open(f"{HERE}/../../man/muster-setup.7", encoding="utf-8") as page:
        part: Any = re.search(r"^\.Sh CREATING A CLUSTER$(.*?)^\.Sh ", page.read(), re.M | re.S)
    return [text.replace("\\e", "\\") for text in
            re.findall(r"^\.Bd -literal.*?\n(.*?)^\.Ed", part.group(1), re.M | re.S)]


class SetupTest(unittest.TestCase):
    def setUp(self) -> None:
        self.network = Network()
        self.addCleanup(self.network.end)

    def boot(self, name: str, number: int) -> Machine:
        """A machine as it is after its packages were installed."""
        machine = Machine()
        self.addCleanup(machine.end)
        machine.make()
        if not install_into(machine):
            self.skipTest("musterd is not built")
        machine.write(CONF[1:], EXAMPLE)
        machine.write("etc/hostname", f"{name}\n")
        if os.path.exists(machine.path("etc/corosync/authkey")):
            os.unlink(machine.path("etc/corosync/authkey"))
        if not machine.boot():
            self.skipTest(machine.excuse())
        self.network.plug(machine, number)
        return machine

    def start_qnetd(self) -> subprocess.Popen[bytes]:
        qnetd = subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", "--", "nsenter", "-t",
             str(self.network.process.pid), "-n", "unshare", "-m", "sh", "-c",
             "mount -t tmpfs run /run && mkdir /run/corosync-qnetd"
             " && exec corosync-qnetd -f -s off"], stderr=subprocess.DEVNULL)
        self.addCleanup(qnetd.wait)
        self.addCleanup(qnetd.kill)
        return qnetd

    def plug_in(self, machines: list[Machine]) -> None:
        """All get their power from a strip that the agent in them can reach."""
        for machine in machines:
            machine.run("cp /usr/sbin/fence_apc /usr/sbin/fence_apc.real")
            machine.run(f"cat >/usr/sbin/fence_apc <<'EOF'\n{STRIP_AGENT}EOF")
        self.network.run("sh", "-c", "ip link set lo up; ip address add 192.0.2.20/24 dev ring")
        strip: Any = subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", "--", "nsenter", "-t",
             str(self.network.process.pid), "-n", sys.executable, "-c", STRIP,
             *(str(machine.init) for machine in machines)], stdout=subprocess.PIPE)
        self.addCleanup(strip.communicate)
        self.addCleanup(strip.kill)
        strip.stdout.readline()

    def wait_page(self, text: str) -> None:
        """Until people get the web page."""
        end = time.monotonic() + 120
        while self.network.run("curl", "-sfm", "2", "http://192.0.2.10/").returncode:
            self.assertLess(time.monotonic(), end, text)
            time.sleep(0.2)

    @staticmethod
    def corosync_does(machine: Machine, command: str | None) -> None:
        """Another program takes Corosync's place; None: it is itself again."""
        machine.run(f"mkdir -p {os.path.dirname(FAILS)}; printf '[Service]\\nExecStart=\\n"
                    f"ExecStart={command}\\n' >{FAILS}" if command else f"rm {FAILS}")
        machine.run("systemctl daemon-reload; systemctl reset-failed")
