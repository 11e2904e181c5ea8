#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The processes muster-guard and muster-witness, in a network namespace of their own.

cts/guard/orderer plays musterd. The watchdog is a stand-in that only records what it is asked:
it never fires, so no result depends on the speed of this machine. Run it in the build directory.
"""

import contextlib
import ctypes
import fcntl
import os
import re
import select
import shutil
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.append(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
import suite  # noqa: E402

GUARD = os.path.abspath("daemon/muster-guard")
WITNESS = os.path.abspath("daemon/muster-witness")
ORDERER = os.path.abspath("cts/guard/orderer")
KEY = "000102030405060708090a0b0c0d0e0f"
# The second node never answers, so the lease depends on the witness.
VOTERS = ("127.0.0.1:5415", "127.0.0.1:9", "witness=127.0.0.2:5416")
PATIENCE_S = 60


class StandIn(threading.Thread):
    def __init__(self, path):
        super().__init__(daemon=True)
        self.server = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        self.server.bind(str(path))
        self.server.listen()
        self.requests = []
        self.connections = 0
        self.is_running = False
        self.is_busy = False
        self.timeout = 60
        self.fails_once = set()
        self.start()

    def run(self):
        while True:
            client, _ = self.server.accept()
            self.connections += 1
            with client, contextlib.suppress(OSError):
                while words := client.recv(100).decode().split():
                    client.send(self.answer(words).encode())

    def answer(self, words):
        if self.is_busy:
            return "error busy"
        if words[0] in self.fails_once:
            self.fails_once.remove(words[0])
            return "error Invalid argument"
        self.is_running = {"feed": True, "stop": False}.get(words[0], self.is_running)
        self.timeout = int(words[1]) if words[0] == "timeout" else self.timeout
        self.requests.append(words[0])
        return f"ok {self.timeout}"


class Case(unittest.TestCase):
    def setUp(self):
        self.top = Path(tempfile.mkdtemp(prefix="guard."))
        self.addCleanup(shutil.rmtree, self.top)
        self.config = self.top / "muster.conf"
        self.config.write_text(f"run_directory = {self.top}/run\n"
                               f"state_directory = {self.top}/state\n"
                               f"watchdog = {self.top}/watchdog\n")
        (self.top / "keys").mkdir()
        self.device = StandIn(self.top / "watchdog")
        self.log_path = self.top / "log"
        self.environment = {"MUSTER_BOOT_ID": "1", "MUSTER_LAB": "guard"}
        self.program = GUARD
        self.wrapper = ()
        self.orderer = None

    def spawn(self, *command, **options):
        with self.log_path.open("a") as log:
            process = subprocess.Popen(command, stderr=log, env=self.environment, **options)
        self.addCleanup(self.end, process)
        return process

    @staticmethod
    def end(process, number=signal.SIGKILL):
        process.send_signal(number)
        return process.wait(PATIENCE_S)

    def log(self):
        return self.log_path.read_text()

    def wait(self, condition):
        end = time.monotonic() + PATIENCE_S
        while not condition():
            if time.monotonic() > end:
                self.fail(f"{self.status()}\n{self.device.requests[-9:]}\n{self.log()}")
            time.sleep(0.02)

    def command(self, *arguments):
        return subprocess.run([GUARD, "--config", self.config, *arguments], env=self.environment,
                              capture_output=True, text=True, check=False, timeout=PATIENCE_S)

    def status(self):
        return self.command("--status").stdout

    def wait_status(self, pattern):
        self.wait(lambda: re.search(pattern, self.status(), re.M | re.S))

    def wait_log(self, text, count=1):
        self.wait(lambda: self.log().count(text) >= count)

    def start(self):
        self.guard = self.spawn(*self.wrapper, self.program, "--config", self.config)
        self.wait_status("^state")

    def start_witness(self, key=KEY):
        if key:
            (self.top / "keys/a.key").write_text(key + "\n")
        self.witness = self.spawn(WITNESS, "--port", "5416", "--keys", self.top / "keys",
                                  "--state", self.top / "witness")

    def order(self, work, outage_s=30):
        if self.orderer:
            self.end(self.orderer)
        self.orderer = self.spawn(ORDERER, self.top / "run/guard.sock", "1", f"{outage_s}000",
                                  work, *VOTERS)

    def arm(self, outage_s=30):
        self.start_witness()
        self.start()
        self.order("some", outage_s)
        self.wait_status("^wait: .*^holding: yes")
        self.assertTrue(self.device.is_running)

    def reboot(self):
        self.end(self.guard)
        self.device.is_running = False
        self.environment["MUSTER_BOOT_ID"] += "1"
        self.start()

    def wait_feeds(self):
        count = self.device.requests.count("feed")
        self.wait(lambda: self.device.requests.count("feed") > count + 1)

    def notes(self):
        with contextlib.suppress(FileNotFoundError):
            return (self.top / "state/guard-notes").read_text()
        return ""


class Node(Case):
    def test_an_unused_guard_opens_and_stores_nothing(self):
        self.start()
        self.assertEqual(self.status(), "state: off\nholding: no\n")
        with socket.socket(type=socket.SOCK_DGRAM) as port:
            port.bind(("", 5415))
        self.assertEqual((self.top / "run/guard.sock").stat().st_mode & 0o077, 0)
        self.assertEqual(self.command().returncode, 3)
        self.assertEqual(self.command("--probe").stdout, f"{self.top}/watchdog (stand-in)\n")
        self.assertEqual(self.end(self.guard, signal.SIGTERM), 0)
        self.assertEqual(self.command("--status").returncode, 3)
        self.assertEqual(self.device.connections, 0)
        self.assertFalse((self.top / "state").exists())

    def test_the_watchdog_runs_on_through_crash_restart_and_upgrade(self):
        self.program = shutil.copy(GUARD, self.top)
        self.arm()
        self.device.requests.clear()
        with self.config.open("r+") as config:
            text = config.read()
            config.seek(0)
            config.write("log_levl = info\n" + text)
        for number in (signal.SIGKILL, signal.SIGTERM):
            self.end(self.guard, number)
            self.start()
            self.wait_feeds()
        connections = self.device.connections
        os.unlink(self.program)
        self.guard.send_signal(signal.SIGHUP)
        self.wait_log("cannot reload")
        shutil.copy(GUARD, self.program)
        self.guard.send_signal(signal.SIGHUP)
        self.wait_log(" starting\n", 4)
        self.wait_feeds()
        for count, number in enumerate((signal.SIGSEGV, signal.SIGSEGV, signal.SIGABRT), 5):
            self.guard.send_signal(number)
            self.wait_log(" starting\n", count)
            self.wait_feeds()
        worker = max({int(name) for name in os.listdir(f"/proc/{self.guard.pid}/task")} - {self.guard.pid})
        self.assertEqual(ctypes.CDLL(None).tgkill(self.guard.pid, worker, signal.SIGSEGV), 0)
        self.wait_log(" starting\n", 8)
        self.wait_feeds()
        self.assertEqual(os.readlink(f"/proc/{self.guard.pid}/exe"), self.program)
        self.assertEqual(self.device.connections, connections)
        self.assertEqual(set(self.device.requests), {"get", "fires", "feed"})
        self.order("none")
        self.wait(lambda: not self.device.is_running)
        self.reboot()
        self.assertNotIn("last-reset", self.status())

    def test_systemd_keeps_the_descriptor_until_the_guard_disarms(self):
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
            def receive(wanted):
                while select.select([systemd], [], [], PATIENCE_S)[0]:
                    text, fds, _, _ = socket.recv_fds(systemd, 1000, 1)
                    if text.startswith(wanted):
                        return fds
                return self.fail(wanted)

            systemd.bind(str(self.top / "notify"))
            self.environment |= {"NOTIFY_SOCKET": str(self.top / "notify"), "FDSTORE": "1"}
            self.arm()
            (kept,) = receive(b"FDSTORE=1\nFDNAME=watchdog")
            self.addCleanup(os.close, kept)
            self.end(self.guard)
            self.guard = self.spawn(
                "/bin/sh", "-c", 'LISTEN_PID=$$ LISTEN_FDS=1 exec "$@" 3<&0 </dev/null', "-", GUARD,
                "--config", self.config, stdin=kept)
            receive(b"READY=1")
            self.wait_feeds()
            self.order("off")
            receive(b"FDSTOREREMOVE=1\nFDNAME=watchdog")
        self.assertFalse(self.device.is_running)
        self.assertEqual(self.device.connections, 1)

    def test_a_node_without_grants_resets_and_tells_why(self):
        self.arm(outage_s=3)
        self.end(self.witness)
        self.wait(lambda: "reset" in self.device.requests)
        self.wait(lambda: "danger=2" in self.notes())
        self.reboot()
        cause = r"\d{4}-\S+Z: its self-fencing lease \(3500 ms\) .* witness: no answer on UDP port 5416"
        self.assertRegex(self.status(), f"(?m)^last-reset: {cause}")
        self.wait_log("this node was reset by self-fencing at 2")
        self.wait(lambda: "last_reset=2" in self.notes())
        self.end(self.guard)
        self.start()
        self.assertIn("last-reset", self.status())
        self.reboot()
        self.assertNotIn("last-reset", self.status())

    def test_one_failed_call_does_not_disarm_the_node(self):
        self.device.fails_once = {"feed", "stop"}
        self.arm()
        self.device.fails_once = {"feed", "stop"}
        self.wait_feeds()
        self.order("none")
        self.wait(lambda: not self.device.is_running)
        self.assertEqual(self.device.fails_once, set())
        self.assertNotIn("cannot arm", self.log())

    def test_a_shutdown_waits_for_a_running_watchdog(self):
        self.arm(outage_s=3)
        self.guard.send_signal(signal.SIGUSR1)
        self.guard.send_signal(signal.SIGTERM)
        self.wait_log("exiting with the watchdog running")
        feeds = self.device.requests.count("feed")
        self.wait(lambda: "reset" in self.device.requests)
        self.assertEqual(self.device.requests.count("feed"), feeds)

    def test_a_forced_reboot_waits_for_a_running_watchdog(self):
        # The guard is a child of process 1 in a PID namespace of its own.
        self.wrapper = ("unshare", "--pid", "--kill-child", "--mount-proc", "sh", "-c",
                        '"$@" & until [ -e "$0" ]; do sleep 0.1; done;'
                        " printf systemd-shutdown >/proc/$$/comm; kill $!; wait", self.top / "reboot")
        if subprocess.run([*self.wrapper[:4], "true"], check=False).returncode != 0:
            self.skipTest("cannot create a PID namespace")
        self.arm(outage_s=3)
        (self.top / "reboot").touch()
        self.wait(lambda: "reset" in self.device.requests)

    def test_a_shutdown_does_not_wait_on_an_empty_node(self):
        self.arm()
        self.order("none")
        self.wait_status("^holding: no")
        self.guard.send_signal(signal.SIGUSR1)
        self.assertEqual(self.end(self.guard, signal.SIGTERM), 0)
        self.assertNotIn("reset", self.device.requests)

    def test_a_disk_that_hangs_stops_no_keepalive(self):
        # To open a FIFO without a reader blocks, as a disk that hangs does.
        (self.top / "state").mkdir()
        os.mkfifo(self.top / "state/guard-notes.spare")
        self.arm()
        self.wait_feeds()
        (self.top / "state/guard.spare").unlink()
        os.mkfifo(self.top / "state/guard.spare")
        self.order("off")
        self.wait_status("^state: off")
        self.assertFalse(self.device.is_running)
        self.assertEqual(self.end(self.guard, signal.SIGTERM), 0)

    def test_a_full_disk_takes_a_disarm(self):
        state = self.top / "state"
        state.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=256k", "full", state], check=True)
        self.addCleanup(subprocess.run, ["umount", "-l", state], check=True)
        self.arm()
        self.wait(lambda: "watched=yes" in self.notes() and (state / "guard-notes.spare").exists())
        with self.assertRaises(OSError):
            (state / "filler").write_bytes(bytes(1 << 20))
        self.order("off")
        self.wait(lambda: (state / "guard").read_bytes()[4] == 0 and "watched=\n" in self.notes())
        self.assertNotIn("cannot write", self.log())

    def test_a_retired_record_is_forgotten_unless_the_node_holds_work(self):
        record = self.top / "state/guard"
        self.arm()
        record.unlink()
        self.order("some")
        self.wait(record.exists)
        self.order("none")
        self.wait_status("^holding: no")
        record.unlink()
        self.order("none")
        self.wait_log("was removed; starting without it")

    def test_unusable_watchdogs_and_ports_are_explained(self):
        for path, cause in (("/dev/zero", "in a container"), (self.config, "not a character"),
                            (self.top / "none", "No such file")):
            result = self.command("--probe", "--watchdog", path)
            self.assertEqual((result.returncode, result.stdout), (1, ""))
            self.assertIn(cause, result.stderr)
        self.device.is_busy = True
        with socket.socket(type=socket.SOCK_DGRAM) as port:
            port.bind(("", 5415))
            self.start_witness()
            self.start()
            self.order("none")
            self.wait_status("^state: unarmed\nproblem: watchdog .* is busy.*"
                             "^missing: this node: .* port 5415: Address already in use")
            self.wait(lambda: "missing: witness" not in self.status())
        self.wait(lambda: "port 5415" not in self.status())

    def test_bad_clients_do_not_displace_musterd(self):
        self.arm()
        with contextlib.ExitStack() as stack:
            for _ in range(20):
                client = stack.enter_context(socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET))
                client.connect(str(self.top / "run/guard.sock"))
            client.send(b"nonsense")
            self.assertEqual(client.recv(1), b"")
            self.wait_feeds()
        self.assertIn("holding: yes", self.status())

    def test_invalid_options_are_refused(self):
        for arguments in (["--port", "1"], ["--witness"], ["--status", "--test"], ["status"],
                          ["--bogus"], ["--watchdog"], ["--test", "--watchdog", "/x"],
                          ["--config", self.top / "none"]):
            result = self.command(*arguments)
            self.assertEqual(result.returncode, 2, arguments)
            self.assertRegex(result.stderr, "^muster-guard: .*\n$")


class WatchdogTest(Case):
    def reboot_after(self, elapsed_ms, timeout_s=3):
        """Reboot as if the test had last recorded this progress."""
        self.assertIn(f"this node resets in {timeout_s} s", self.command("--test").stdout)
        self.wait(lambda: "last_test=running" in self.notes())
        self.assertTrue(self.device.is_running)
        self.end(self.guard)
        (self.top / "state/guard-notes").write_text(
            re.sub(r"elapsed_ms=\d+", f"elapsed_ms={elapsed_ms}", self.notes()))
        self.reboot()

    def test_a_late_watchdog_is_refused_until_it_passes(self):
        self.start()
        self.reboot_after(9010)
        self.assertRegex(self.status(), "last-test: late time=.* limit_ms=3488: reset after 9.01 s")
        self.wait(lambda: "refused=/" in self.notes())
        self.reboot_after(100)
        self.assertIn("last-test: unknown", self.status())
        self.assertIn("has failed its test", self.command("--probe").stderr)
        self.reboot_after(3040)
        self.assertRegex(self.status(), "last-test: passed .*: reset after 3.04 s")
        self.assertNotIn("last-reset", self.status())
        self.wait(lambda: self.command("--probe").returncode == 0)

    def test_a_timeout_is_trusted_as_far_as_it_was_tested(self):
        self.start_witness()
        self.start()
        self.order("none", outage_s=3)
        self.wait_status("^wait: 8.69 s\ntiming: untested")
        for elapsed_ms, expected in ((6010, "8.69 s\ntiming: late"), (3040, "4.19 s\nholding")):
            self.reboot_after(elapsed_ms)
            self.order("none", outage_s=3)
            self.wait_status(f"^wait: {expected}")
        self.order("none", outage_s=30)
        self.wait_status("^wait: 69.44 s\ntiming: untested")
        self.reboot_after(20000, timeout_s=30)
        self.assertIn("last-test: unknown", self.status())

    def test_a_watchdog_that_never_fires_stays_refused(self):
        self.start_witness()
        self.start()
        self.order("none", outage_s=1)
        self.wait_status("^wait:")
        self.device.requests.clear()
        self.assertEqual(self.command("--test").returncode, 0)
        self.assertIn("in progress", self.command("--test").stderr)
        self.wait_status("^state: unarmed.*^last-test: never")
        self.assertEqual(self.device.requests.count("feed"), 1)
        self.assertFalse(self.device.is_running)
        self.wait(lambda: "last_test=never" in self.notes())
        self.reboot()
        self.wait_status("^state: unarmed\nproblem: watchdog .* has failed its test")

    def test_a_node_with_work_is_not_tested(self):
        self.arm()
        result = self.command("--test")
        self.assertEqual(result.returncode, 1)
        self.assertIn("put it in standby first", result.stderr)
        self.wait_feeds()

    def test_a_stop_or_crash_ends_the_test(self):
        for number in (signal.SIGTERM, signal.SIGKILL):
            self.start()
            self.assertEqual(self.command("--test").returncode, 0)
            self.wait(lambda: "last_test=running" in self.notes())
            self.end(self.guard, number)
            self.start()
            self.wait(lambda: not self.device.is_running)
            self.assertRegex(self.status(), "last-test: unknown .* interrupted")
            self.end(self.guard, signal.SIGTERM)


class Witness(Case):
    def test_keys_are_found_as_they_come_and_go(self):
        keys = self.top / "keys"
        self.start_witness(key=None)
        self.wait_log("has no key")
        self.start()
        self.order("none")
        self.wait_status("^missing: witness: wrong key")
        self.wait_log("refusing 127.0.0.1: its key is unknown")
        (keys / "short.key").write_text(KEY[1:])
        (keys / "other.key").write_text("f" * 32)
        (keys / "web.key.txt").write_text(KEY)
        self.wait_log('short.key": expected 32 hexadecimal digits')
        self.wait_log('web.key.txt": its name does not end in ".key"')
        for text, encoding in ((f" {KEY[:16]} {KEY[16:].upper()}\r\n", "utf-8-sig"),
                               (KEY + "\r\n", "utf-16")):
            (keys / "web.key").write_text(text, encoding=encoding)
            self.wait(lambda: "missing: witness" not in self.status())
            (keys / "web.key").unlink()
            self.witness.send_signal(signal.SIGHUP)
            self.wait_status("^missing: witness: wrong key")
        self.assertEqual(self.end(self.witness, signal.SIGTERM), 0)

    def test_a_busy_port_or_state_directory_is_explained(self):
        self.start_witness()
        self.wait_log("serving key")
        for state, status, cause in (("other", 1, "Address already in use"),
                                     ("witness", 3, "another witness")):
            second = self.spawn(GUARD, "--witness", "--port", "5416", "--state", self.top / state)
            self.assertEqual(second.wait(PATIENCE_S), status)
            self.assertIn(cause, self.log())

    def test_an_answer_leaves_from_the_address_that_was_asked(self):
        with socket.socket(type=socket.SOCK_DGRAM) as spy:
            spy.settimeout(PATIENCE_S)
            spy.bind(("127.0.0.2", 5416))
            self.start()
            self.order("none")
            renewals = [spy.recv(4096), spy.recv(4096)]
        # The witness ignores a replay, and a request that is older than one that it has heard.
        self.end(self.guard)
        self.start_witness()
        self.wait_log("serving key")
        families = [(socket.AF_INET, "127.0.0.7")]
        if os.path.exists("/proc/net/if_inet6") and Path("/proc/net/if_inet6").read_text():
            families.append((socket.AF_INET6, "::1"))
        for (family, address), renew in zip(families, renewals):
            with socket.socket(family, socket.SOCK_DGRAM) as asker:
                asker.settimeout(PATIENCE_S)
                asker.connect((address, 5416))
                asker.send(b"")
                asker.send(bytes(5000))
                asker.send(renew)
                self.assertTrue(asker.recv(4096))


def main():
    if os.environ.get("GUARD_TEST_NAMESPACE") != "yes":
        unshare = ["unshare", "--net", "--mount", *(["--map-root-user"] if os.getuid() else [])]
        if subprocess.run([*unshare, "true"], check=False).returncode != 0:
            print("skipped: cannot create a network namespace")
            sys.exit(77)
        os.environ["GUARD_TEST_NAMESPACE"] = "yes"
        os.execvp("unshare", [*unshare, sys.executable, *sys.argv])
    with socket.socket() as any_socket:
        set_flags, up = 0x8914, 1
        fcntl.ioctl(any_socket, set_flags, struct.pack("16sH22x", b"lo", up))
    suite.main()


if __name__ == "__main__":
    main()
