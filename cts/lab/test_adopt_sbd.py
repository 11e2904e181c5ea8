#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Real Pacemaker nodes that run sbd become Muster nodes and go back, without a reset.

The real sbd would reset the machine that runs the tests, so a script stands in for it."""

import os
import shutil
import struct
import subprocess
import sys
import tempfile
import threading

sys.dont_write_bytecode = True
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [HERE, f"{HERE}/../../tools/lab"]
import booted_pacemaker  # noqa: E402
from lab import SKIPPED, run_tests  # noqa: E402
from muster_lab import watchdog  # noqa: E402

# The dependencies and refusals are those of sbd's own unit.
UNIT = """[Unit]
Before=pacemaker.service
PartOf=corosync.service
RefuseManualStop=true
RefuseManualStart=true
[Service]
Type=forking
PIDFile=/run/sbd.pid
ExecStart=@/usr/sbin/sbd "sbd: inquisitor" /usr/lib/sbd-stand-in.py
ExecStop=/bin/kill -TERM $MAINPID
Restart=on-abort
[Install]
RequiredBy=corosync.service pacemaker.service
"""
# Stricter than sbd: it resets the node as soon as Pacemaker is gone.
STAND_IN = """
import os, signal, socket, subprocess, sys
device = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
device.connect("/var/watchdog")
def send(text):
    device.send(text.encode())
    assert device.recv(99).startswith(b"ok"), "the watchdog is busy"
send("timeout 30")
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
if pid := os.fork():
    open("/run/sbd.pid", "w").write(f"{pid}\\n")
    sys.exit()
was_running = False
while not signal.sigtimedwait([signal.SIGTERM], 1):
    is_running = not subprocess.call(["pgrep", "-x", "pacemakerd"], stdout=subprocess.DEVNULL)
    send("reset" if was_running and not is_running else "feed")
    was_running = is_running
    subprocess.run(["/usr/sbin/crmadmin", "-P", "--ipc-name", "sbd"], capture_output=True)
send("stop")
"""
SETTINGS = """SBD_WATCHDOG_DEV=/var/watchdog
SBD_WATCHDOG_TIMEOUT=20
SBD_SYNC_RESOURCE_STARTUP=yes
"""
HEADER = struct.pack(">8sBB2x5IB16s", b"SBD_SBD_", 2, 255, 512, 25, 2, 1, 50, 1, b"u" * 16)
PROCESSES = "pgrep -fx '/bin/sleep 54321' && pgrep -x corosync"
UNITS = "systemctl is-active sbd pacemaker muster-guard musterd; systemctl is-enabled sbd"


class SbdTest(booted_pacemaker.PacemakerTest):
    settings = SETTINGS

    def setUp(self):
        self.watchdogs = []
        super().setUp()

    def prepare(self, machine):
        # Pacemaker recognizes sbd by the path of its program.
        shutil.copy("/usr/bin/python3", machine.path("usr/sbin/sbd"))
        machine.write("usr/lib/sbd-stand-in.py", STAND_IN)
        machine.write("usr/lib/systemd/system/sbd.service", UNIT)
        machine.write("etc/default/sbd", self.settings)
        machine.write("etc/corosync/authkey", "k" * 256)
        for unit in ("corosync", "pacemaker"):
            os.makedirs(machine.path(f"etc/systemd/system/{unit}.service.requires"))
            os.symlink("/lib/systemd/system/sbd.service",
                       machine.path(f"etc/systemd/system/{unit}.service.requires/sbd.service"))
        self.watchdogs.append(watchdog.StandIn(watchdog.listen(machine.path("var/watchdog"))))
        threading.Thread(target=self.watchdogs[-1].serve, daemon=True).start()

    def configure(self, text):
        first = self.machines[0]
        first.wait(f"crm_mon -1 | grep -F 'Online: [ {' '.join(self.names)} ]'", "Pacemaker runs")
        first.write("root/test.crm", text + "".join(
            f"primitive job{number} ocf:heartbeat:anything params binfile=/bin/sleep"
            f" cmdline_options=54321\nlocation on{number} job{number} inf: {name}\n"
            for number, name in enumerate(self.names)))
        first.run("crm -F configure load update /root/test.crm && crm_resource --wait")
        self.before = [machine.wait(PROCESSES, "the service runs") for machine in self.machines]
        first.run("crm_resource --wait")

    def assert_managed_by(self, manager, timeout_s):
        expected = {"Muster": "inactive inactive active active disabled",
                    "Pacemaker": "active active inactive inactive enabled"}[manager]
        for machine, device, before in zip(self.machines, self.watchdogs, self.before):
            self.assertIsNone(device.cause)
            self.assertEqual(machine.run(UNITS, check=False).split(), expected.split())
            self.assertEqual(machine.run(PROCESSES), before)
            self.assertEqual(device.timeout_s, timeout_s)
            self.assertIsNotNone(device.due, "the watchdog runs")

    def change(self, options):
        said = [machine.run(f"muster cluster adopt --yes {options}", timeout=400)
                for machine in self.machines]
        self.assertIn("no resource was affected", said[-1])
        return said[0]


class WithDisk(SbdTest):
    names = booted_pacemaker.NAMES[:2]
    settings = SETTINGS + 'SBD_DEVICE="/var/disk"\n'

    def setUp(self):
        self.disk = self.enterContext(tempfile.NamedTemporaryFile(dir="/var/tmp", buffering=0))
        self.disk.write(HEADER.ljust(1 << 20, b"\0"))
        super().setUp()

    def prepare(self, machine):
        super().prepare(machine)
        machine.write("var/disk", "")
        subprocess.run(["mount", "--bind", self.disk.name, machine.path("var/disk")], check=True)
        shutil.copy(machine.path("usr/sbin/fence_recorder"), machine.path("usr/sbin/fence_sbd"))

    def test_there_and_back(self):
        alpha = self.machines[0]
        self.configure("primitive sbd stonith:fence_sbd params pcmk_host_list=alpha,beta\n"
                       "property dc-deadtime=5s\n")
        self.assertIn("SBD_SYNC_RESOURCE_STARTUP is ignored", self.change(""))
        self.assert_managed_by("Muster", 25)
        self.assertRegex(alpha.run("muster fence disk list"), r"beta +active +clear")
        alpha.write("etc/default/sbd", self.settings.replace("/var/disk", "/var/other"))
        self.assertIn('cannot use disk "/var/other"',
                      alpha.run("! muster cluster adopt --back --yes 2>&1"))
        alpha.write("etc/default/sbd", self.settings)
        self.change("--back")
        self.assert_managed_by("Pacemaker", 30)


class Diskless(SbdTest):
    def test_there_and_back_after_a_failure(self):
        last = self.machines[-1]
        self.configure("property stonith-watchdog-timeout=60s dc-deadtime=5s\n")
        last.write("etc/systemd/system/muster-guard.service.d/broken.conf",
                   "[Service]\nExecStartPre=/bin/false\nRestart=no\n")
        last.run("systemctl daemon-reload")
        for machine in self.machines[:-1]:
            machine.run("muster cluster adopt --yes")
        said = last.run("! muster cluster adopt --yes --timeout 30 2>&1", timeout=400)
        self.assertIn("is not armed", said)
        self.assertIn("Pacemaker manages this cluster as before", said)
        last.run("rm -r /etc/systemd/system/muster-guard.service.d; systemctl daemon-reload;"
                 " systemctl reset-failed")
        self.assert_managed_by("Pacemaker", 30)
        self.change("")
        self.assert_managed_by("Muster", 20)
        self.change("--back")
        self.assert_managed_by("Pacemaker", 30)
        self.assertIn("stonith-watchdog-timeout=60s", last.run("crm configure show"))


if __name__ == "__main__":
    if not shutil.which("pacemakerd") or not shutil.which("systemd-nspawn"):
        print("pacemaker or systemd-nspawn is not installed")
        sys.exit(SKIPPED)
    run_tests()
