# SPDX-License-Identifier: GPL-2.0-or-later
"""The disks, processes and network of the nodes of postgresql.py.

Each node has one file system for the database (its /home) and one for /var/lib, with the state of the
agent and of Muster. They are mounted in the lab's keeper, and so survive a power cut.
"""

import contextlib
import os
import re
import shutil
import signal
import subprocess
import tempfile
import time
from typing import Iterable, Iterator

from lab import COMMAND_S, Lab, LabError, client, kernel
from postgresql import DATA, STATE

VOLUMES = ("home", "var-lib")
VOLUME_BYTES = 4 << 30
SCAN_PAUSE_S = 0.01


class Process:
    """A process of a node, by its directory in that node's /proc."""

    def __init__(self, node: str, path: str) -> None:
        self.node, self.path = node, path

    def send(self, number: int) -> None:
        with contextlib.suppress(OSError):
            descriptor = os.open(self.path, os.O_RDONLY)
            try:
                signal.pidfd_send_signal(descriptor, number)
            finally:
                os.close(descriptor)

    def freeze(self) -> bool:
        """Return whether it was still running."""
        self.send(signal.SIGSTOP)
        Lab.wait(lambda: self.state() not in ("R", "S", "D"), "a process stops", pause_s=SCAN_PAUSE_S)
        return self.state() == "T"

    def state(self) -> str:
        return str(kernel.read_text(f"{self.path}/stat").rpartition(") ")[2][:1])


def scan(roots: dict[str, str], pattern: str) -> Iterator[Process]:
    """Lab.processes() reads all processes of the host, which is too slow to catch a short one."""
    for node, root in roots.items():
        with contextlib.suppress(OSError):
            for pid in filter(str.isdigit, os.listdir(f"{root}/proc")):
                with contextlib.suppress(OSError), open(f"{root}/proc/{pid}/cmdline", "rb", 0) as file:
                    if re.search(pattern.encode(), file.read(512).replace(b"\0", b" ")):
                        yield Process(node, f"{root}/proc/{pid}")


class Machines:
    def __init__(self, lab: Lab) -> None:
        self.lab = lab
        self.keeper = client.keeper_pid(lab.places)
        self.disk = f"/proc/{self.keeper}/root{lab.places.disk}"
        self.faults = contextlib.ExitStack()

    def run_on_disk(self, node: str, script: str) -> None:
        subprocess.run(["nsenter", "--mount", "--target", str(self.keeper), "sh", "-ec",
                        f"cd {self.lab.places.disk}/{node}; {script}"], check=True, timeout=COMMAND_S)

    def mount_volumes(self) -> None:
        self.cut(self.lab.nodes)
        for node in self.lab.nodes:
            self.run_on_disk(node, f"""mv var-lib old
                for name in {' '.join(VOLUMES)}; do
                    mkdir -p $name; mount -nt tmpfs -o size={VOLUME_BYTES},mode=755 tmpfs $name
                done
                cp -a old/upper var-lib
                ln -s /home var-lib/upper/{DATA.split('/')[3]}""")
        self.heal()

    def resize(self, node: str, volume: str, size: str) -> None:
        self.run_on_disk(node, f"mount -no remount,size={size} {volume}")

    def fill(self, node: str, volume: str) -> None:
        """The file system shrinks first, so that filling it takes little memory."""
        path = f"{self.disk}/{node}/{volume}"
        self.resize(node, volume, str(shutil.disk_usage(path).used + (32 << 20)))
        self.faults.callback(self.resize, node, volume, str(VOLUME_BYTES))
        self.faults.callback(os.unlink, f"{path}/filler")
        self.exhaust(node, volume)

    def exhaust(self, node: str, volume: str) -> None:
        with open(f"{self.disk}/{node}/{volume}/filler", "ab", 0) as filler, contextlib.suppress(OSError):
            while filler.write(bytes(1 << 20)):
                pass

    def erase_database(self, node: str) -> None:
        shutil.rmtree(f"{self.disk}/{node}/home/{os.path.basename(DATA)}")

    def list_leftovers(self) -> list[str]:
        return [f"{node}:{name}" for node in self.lab.nodes
                for name in os.listdir(f"{self.disk}/{node}/home") if name != os.path.basename(DATA)]

    def cut(self, nodes: Iterable[str]) -> None:
        for node in nodes:
            self.lab.cut(node)

    def filter(self, node: str, rules: str) -> None:
        try:
            self.lab.run(node, "nft", rules)
        except LabError as error:
            if "Error:" in str(error):  # Otherwise the node is off, and has lost its rules.
                raise

    def drop(self, node: str, peers: Iterable[str], port: int = 0) -> None:
        """Drop the traffic between a node and its peers. The clients still reach all of them."""
        addresses = ", ".join(self.lab.node(peer)["address"] for peer in peers if peer != node)
        matches = [f"tcp sport {port}", f"tcp dport {port}"] if port else [""]
        self.faults.callback(self.filter, node, "add table ip fault; delete table ip fault")
        self.filter(node, "add table ip fault;" + "".join(
            f"add chain ip fault {hook} {{ type filter hook {hook} priority 0; }};"
            f"add rule ip fault {hook} ip {field} {{ {addresses} }} {match} drop;"
            for hook, field in (("input", "saddr"), ("output", "daddr")) for match in matches))

    def find_roots(self, nodes: list[str]) -> dict[str, str]:
        """Until a node is ready, its /proc can still be that of the host."""
        return {node["name"]: f"/proc/{node['pid']}/root" for node in map(self.lab.node, nodes) if node["ready"]}

    def send(self, node: str, pattern: str, number: int) -> bool:
        processes = list(scan(self.find_roots([node]), pattern))
        for process in processes:
            process.send(number)
            if number == signal.SIGSTOP:
                self.faults.callback(process.send, signal.SIGCONT)
        return bool(processes)

    def catch(self, nodes: list[str], pattern: str, timeout_s: float) -> Process | None:
        deadline = time.monotonic() + timeout_s
        while time.monotonic() < deadline:
            roots = self.find_roots(nodes)
            for _ in range(30):
                if process := next(scan(roots, pattern), None):
                    return process
                time.sleep(SCAN_PAUSE_S)
        return None

    def heal(self) -> None:
        """End all faults. Nothing of the database or the cluster is repaired."""
        self.faults.close()
        for node in self.lab.nodes:
            self.lab.boot(node)

    def read_log(self, node: str) -> str:
        return str(kernel.read_text(f"{self.disk}/{node}/var-lib/upper/{os.path.relpath(STATE, '/var/lib')}/log"))

    def keep_logs(self) -> str:
        target = tempfile.mkdtemp(prefix="muster-lab-logs.", dir=os.environ.get("MUSTER_LAB_LOGS"))
        shutil.copy(self.lab.places.events, target)
        for node in self.lab.nodes:
            for source in "log", f"var-lib/upper/{os.path.relpath(STATE, '/var/lib')}":
                with contextlib.suppress(OSError):
                    shutil.copytree(f"{self.disk}/{node}/{source}", f"{target}/{node}", dirs_exist_ok=True)
        return target
