# SPDX-License-Identifier: GPL-2.0-or-later
"""What can go wrong in a cluster: power, processes, networks, fencing, disks, people."""

import contextlib
import os
import random
import re
import shutil
import signal
import threading
import time
from collections.abc import Callable, Sequence

from cluster import AGENT, Cluster, LabError, kernel
from writer import Writer

# The nodes that may lose their services, and what mends it.
Broken = tuple[set[str], Callable[[], object] | None]
Mendable = tuple[set[str], Callable[[], object]]
AGAIN_DELAY_S = 5
NEEDS_NFT = {"deaf", "loss", "one-way", "split", "qnetd-unreachable"}
QNETD = "qnetd"


def all_names() -> list[str]:
    return sorted(name[6:].replace("_", "-") for name in dir(Faults)
                  if name.startswith("fault_"))


def is_of_device(name: str) -> bool:
    """The fault is one of the quorum device."""
    return name.startswith(("qnetd-", "qdevice-"))


def names(has_device: bool) -> list[str]:
    """All that can be drawn on this machine and in this cluster."""
    return [name for name in all_names() if (shutil.which("nft") or name not in NEEDS_NFT)
            and (has_device or not is_of_device(name))]


class Faults:
    """One round's; each fault breaks something when it is begun."""

    def __init__(self, cluster: Cluster, rng: random.Random, writers: Sequence[Writer],
                 find: Callable[[str, str], None]) -> None:
        self.cluster = cluster
        self.rng = rng
        self.writers = writers
        self.find = find

    def begin(self, kind: str, node: str) -> Broken:
        broken: Broken = getattr(self, "fault_" + kind.replace("-", "_"))(node)
        return broken

    def run(self, node: str, *command: str, text: str | None = None) -> None:
        """Nothing is left to do in a node that another fault has switched off."""
        pid = self.cluster.node(node)["pid"]
        try:
            self.cluster.run(node, *command, text=text)
        except LabError as error:
            # The lab shows a node as on until its last process has exited.
            self.cluster.wait(lambda: not self.cluster.is_up(node)
                              or self.cluster.node(node)["pid"] != pid, str(error), 10)

    def request(self, op: str, node: str) -> None:
        """Another fault, or an update, might have switched the node off."""
        with contextlib.suppress(LabError):
            self.cluster.ask(op, node)

    # -- power

    def fault_cut(self, node: str) -> Mendable:
        self.cluster.cut(node)
        return {node}, lambda: self.cluster.boot(node)

    def fault_blink(self, node: str) -> Broken:
        """Power is back before anybody has noticed."""
        self.cluster.cut(node)
        self.cluster.boot(node)
        return {node}, None

    def fault_cut_coordinator(self, _node: str) -> Broken:
        """While a change is being stored."""
        node = self.coordinator()
        time.sleep(self.rng.uniform(0, 0.4))
        return self.fault_cut(node)

    def fault_kill_coordinator(self, _node: str) -> Broken:
        node = self.coordinator()
        time.sleep(self.rng.uniform(0, 0.4))
        return self.fault_kill_daemon(node)

    def coordinator(self) -> str:
        for name in self.cluster.nodes:
            found = self.cluster.told(name).get("cluster", {}).get("coordinator")
            if found:
                return found
        return self.cluster.nodes[0]

    def fault_blackout(self, _node: str) -> Broken:
        """All lose power at once, and boot one after the other."""
        threads = [threading.Thread(target=self.cluster.cut, args=(name,))
                   for name in self.cluster.nodes]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()

        def heal() -> None:
            names = list(self.cluster.nodes)
            self.rng.shuffle(names)
            for name in names:
                self.cluster.boot(name)
                time.sleep(self.rng.choice((0, 0, 0.5, 3, 12)))
        return set(self.cluster.nodes), heal

    def fault_half_stored(self, node: str) -> Broken:
        """One node alone has stored a change when all lose power, and boots
        last: by then it was seen that the change is not there. So it must
        stay, whatever happens to the ring or to the power next."""
        others = [name for name in self.cluster.nodes if name != node]
        has = "^primitive half "
        for writer in self.writers:
            writer.rest()
        for name in others:
            self.cluster.kill(name, "musterd", signal.SIGSTOP)
        self.cluster.try_muster(node, "configure", "primitive", "half", AGENT,
                        "op", "monitor", "interval=10s",
                        timeout_s=2)
        self.fault_blackout(node)
        for name in others:
            self.cluster.boot(name)
        if len(others) > 1:  # One of two does not start alone.
            self.wait_members(others, others)
        self.cluster.boot(node)
        self.wait_members(self.cluster.nodes, self.cluster.nodes)
        before = re.search(has, self.shown(others[0]), re.M)
        if self.rng.random() < 0.5:
            self.cluster.cut(others[0])
            self.wait_members(self.cluster.nodes[:1] if others[0] !=
                              self.cluster.nodes[0] else [node],
                              [n for n in self.cluster.nodes if n != others[0]])
        else:
            self.fault_blackout(node)
        for name in self.cluster.nodes:
            self.cluster.boot(name)
        self.wait_members(self.cluster.nodes, self.cluster.nodes)
        after = re.search(has, self.shown(others[0]), re.M)
        if bool(before) != bool(after):
            self.find("lost", "a change that was seen "
                      + ("is gone" if before else "not to be there is back"))
        if after:
            self.cluster.try_muster(node, "--force", "configure", "delete", "half")
        for writer in self.writers:
            writer.resume()
        return set(self.cluster.nodes), None

    def wait_members(self, by: list[str], members: list[str]) -> None:
        def see(name: str) -> bool:
            status = self.cluster.told(name)
            return sorted(node["name"] for node in status.get("nodes", [])
                          if node["online"] and node["kind"] == "member") == sorted(members)
        self.cluster.wait(lambda: all(see(name) for name in by),
                      f"{by} see {members} online")

    def shown(self, by: str) -> str:
        return self.cluster.try_muster(by, "configure", "show").stdout

    def fault_halt(self, node: str) -> Broken:
        """In good order; that can take until other faults are mended."""
        def halt() -> None:
            with contextlib.suppress(LabError):
                self.cluster.halt(node)
        thread = threading.Thread(target=halt, daemon=True)
        thread.start()
        thread.join(10)

        def heal() -> None:
            if not thread.is_alive():
                self.cluster.boot(node)
        return {node}, heal

    # -- processes

    def fault_kill_daemon(self, node: str) -> Broken:
        self.cluster.kill(node, "musterd")
        return set(), None

    def fault_kill_all_daemons(self, _node: str) -> Broken:
        for name in self.cluster.nodes:
            self.cluster.kill(name, "musterd")
        return set(), None

    def fault_kill_daemon_often(self, node: str) -> Broken:
        for _ in range(8):
            self.cluster.kill(node, "musterd")
            time.sleep(self.rng.uniform(0.05, 0.8))
        return set(), None

    def fault_kill_corosync(self, node: str) -> Broken:
        self.cluster.kill(node, "corosync")
        return {node}, None

    def fault_stop_daemon(self, node: str) -> Broken:
        self.request("stop-daemon", node)
        return {node}, lambda: self.request("start-daemon", node)

    def freeze(self, node: str, process: str | None) -> Mendable:
        """As 'muster-lab freeze', which fails when a process ends meanwhile."""
        pids = self.cluster.pids(node, process)
        waiting = kernel.entered_by(pids).values()

        def heal() -> None:
            for pid in [*pids, *waiting]:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGCONT)
        for pid in pids:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGSTOP)
        return {node}, heal

    def fault_freeze_daemon(self, node: str) -> Broken:
        return self.freeze(node, "musterd")

    def fault_freeze_corosync(self, node: str) -> Broken:
        return self.freeze(node, "corosync")

    def fault_freeze_node(self, node: str) -> Broken:
        return self.freeze(node, None)

    def fault_crash_services(self, node: str) -> Broken:
        """Services die by themselves."""
        for name, (where, pid) in sorted(self.cluster.active().items()):
            if where == node and self.rng.random() < 0.4:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
        return {node}, None

    # -- network

    def fault_isolate(self, node: str) -> Mendable:
        self.cluster.isolate(node)
        return {node}, lambda: self.cluster.rejoin(node)

    def filter(self, node: str, rule: str) -> Mendable:
        """A rule for what comes in, in the node's network alone."""
        self.run(node, "nft", "-f", "-",
                 text="table inet chaos {\n"
                 "chain in { type filter hook input priority 0;\n"
                 f"{rule}\n}}\n}}\n")
        return {node}, lambda: self.run(
            node, "nft", "-f", "-",
            text="table inet chaos {}\ndelete table inet chaos\n")

    def fault_split(self, _node: str) -> Broken:
        """Two sides that do not hear each other."""
        names = list(self.cluster.nodes)
        self.rng.shuffle(names)
        few = names[:self.rng.randint(1, len(names) // 2)]
        many = [name for name in names if name not in few]
        heals = []
        for side, others in ((few, many), (many, few)):
            addresses = ", ".join(self.cluster.address(other) for other in others)
            heals += [self.filter(name, f"ip saddr {{ {addresses} }} drop")[1]
                      for name in side]

        def heal() -> None:
            for each in heals:
                each()
        return set(few if len(few) < len(many) else names), heal

    def fault_deaf(self, node: str) -> Broken:
        """It is heard, and hears nobody."""
        return self.filter(node, 'iifname "eth0" drop')

    def fault_one_way(self, node: str) -> Broken:
        """One link works in one direction."""
        other = self.rng.choice([n for n in self.cluster.nodes if n != node])
        address = self.cluster.address(other)
        nodes, heal = self.filter(node, f"ip saddr {address} drop")
        return nodes | {other}, heal

    def fault_loss(self, node: str) -> Broken:
        """30 % of what comes in is lost."""
        return self.filter(node,
                           'iifname "eth0" numgen random mod 100 < 30 drop')

    def fault_flap(self, node: str) -> Broken:
        for _ in range(6):
            self.cluster.isolate(node)
            time.sleep(self.rng.uniform(0.1, 1.5))
            self.cluster.rejoin(node)
            time.sleep(self.rng.uniform(0.1, 1.5))
        return {node}, None

    # -- quorum device: while all nodes see each other, no service may notice

    def fault_qnetd_cut(self, _node: str) -> Broken:
        return set(), self.fault_cut(QNETD)[1]

    def fault_qnetd_crash(self, _node: str) -> Broken:
        """The server starts again at once, without its memory of the votes."""
        self.cluster.kill(QNETD, "corosync-qnetd")
        return set(), None

    def fault_qnetd_freeze(self, _node: str) -> Broken:
        return set(), self.freeze(QNETD, "corosync-qnetd")[1]

    def fault_qnetd_isolate(self, _node: str) -> Broken:
        return set(), self.fault_isolate(QNETD)[1]

    def fault_qnetd_unreachable(self, node: str) -> Broken:
        """Only one node loses the server."""
        return set(), self.filter(QNETD, f"ip saddr {self.cluster.address(node)} drop")[1]

    def fault_qdevice_crash(self, node: str) -> Broken:
        self.cluster.kill(node, "corosync-qdevic")
        return set(), lambda: self.cluster.start_qdevice(node)

    # -- fencing

    def fence(self, node: str, mode: str, delay_ms: int = 0) -> Broken:
        self.cluster.fence_mode(mode, delay_ms)
        nodes, heal = self.rng.choice((self.fault_cut, self.fault_isolate))(
            node)

        def heal_both() -> None:
            if self.rng.random() < 0.5:
                self.cluster.fence_mode("ok")
                time.sleep(self.rng.uniform(0, 4))
                heal()
            else:
                heal()
                time.sleep(self.rng.uniform(0, 4))
                self.cluster.fence_mode("ok")
        return nodes, heal_both

    def fault_fence_fails(self, node: str) -> Broken:
        return self.fence(node, "fail")

    def fault_fence_hangs(self, node: str) -> Broken:
        return self.fence(node, "hang")

    def fault_fence_slow(self, node: str) -> Broken:
        return self.fence(node, "slow", self.rng.randrange(500, 6000))

    # -- disk

    def fault_disk_full(self, node: str) -> Broken:
        def fill(path: str) -> None:
            with contextlib.suppress(OSError):
                with open(path, "wb", buffering=0) as file:
                    while file.write(bytes(4096)):
                        pass
        victims = [node] if self.rng.random() < 0.6 else list(self.cluster.nodes)
        for name in victims:
            with contextlib.suppress(OSError):  # Otherwise no change would be refused.
                os.unlink(f"{self.cluster.state(name)}/reserve")
            fill(f"{self.cluster.state(name)}/ballast")
        if self.rng.random() < 0.5:
            self.cluster.kill(node, "musterd")

        def heal() -> None:
            for name in victims:
                with contextlib.suppress(OSError):
                    os.unlink(f"{self.cluster.state(name)}/ballast")
        return set(), heal

    def fault_disk_read_only(self, node: str) -> Broken:
        """A daemon that starts finds its folder read-only."""
        state = self.cluster.state(node)
        self.run(node, "sh", "-c", f"mount --bind {state} {state}"
                 f" && until mount -o remount,ro,bind {state}; do sleep 0.1; done")
        self.cluster.kill(node, "musterd")
        # A node that has booted meanwhile has it writable.
        return {node}, lambda: self.run(node, "sh", "-c",
                                        f"test -w {state} || umount {state}")

    def fault_damage(self, node: str) -> Broken:
        """Power is lost, and part of the stored state. Not of the recording: its files are always
        the newest, and would draw the damage away from the state."""
        self.cluster.cut(node)
        files = [f"{folder}/{name}" for folder, _, names in
                 os.walk(self.cluster.state(node)) for name in names if not name.endswith(".rec")]
        newest = sorted(files, key=os.path.getmtime)[-2:]
        for path in self.rng.choice((files, newest, newest[:1], newest[-1:])):
            size = os.path.getsize(path)
            way = self.rng.choice(("flip", "cut", "empty", "zero", "gone"))
            if way == "gone":
                os.unlink(path)
                continue
            with open(path, "r+b") as file:
                if way == "flip" and size:
                    at = self.rng.randrange(size)
                    file.seek(at)
                    byte = file.read(1)[0] ^ (1 << self.rng.randrange(8))
                    file.seek(at)
                    file.write(bytes([byte]))
                elif way == "cut":
                    file.truncate(self.rng.randrange(size + 1))
                elif way == "empty":
                    file.truncate(0)
                elif way == "zero":
                    file.write(bytes(size))
        return {node}, lambda: self.cluster.boot(node)

    # -- agents and people

    def fault_stop_hangs(self, node: str) -> Broken:
        """What is to move away does not stop; its node is fenced."""
        path = f"{self.cluster.folder}/hang/{node}"
        with open(path, "w", encoding="ascii"):
            pass
        self.ask("standby", node)

        def heal() -> None:
            self.let_work(node)
            with contextlib.suppress(OSError):
                os.unlink(path)
        return {node}, heal

    def fault_standby(self, node: str) -> Broken:
        self.ask("standby", node)
        return {node}, lambda: self.let_work(node)

    def ask(self, word: str, node: str) -> bool:
        """Through any node that takes it: another fault may have switched some off."""
        names = list(self.cluster.nodes)
        self.rng.shuffle(names)
        return any(self.cluster.try_muster(by, "node", word, node).returncode == 0
                   for by in names)

    def let_work(self, node: str) -> None:
        self.cluster.in_standby.add(node)
        self.cluster.put_online()

    def reload_nodelist(self) -> None:
        for name in self.cluster.nodes:
            if self.cluster.is_up(name):
                self.run(name, "corosync-cfgtool", "-R")
                return

    def fault_nodelist(self, _node: str) -> Broken:
        """A node is added to Corosync's list, and taken out again."""
        conf = "/etc/corosync/corosync.conf"
        for name in self.cluster.nodes:
            self.run(name, "sh", "-c", f"cp {conf} {conf}.before && sed -i"
                     " 's/^nodelist {/nodelist {\\n node {\\n"
                     "  ring0_addr: 10.77.0.99\\n  name: node99\\n"
                     f"  nodeid: 99\\n }}/' {conf}")
        self.reload_nodelist()

        def heal() -> None:
            for name in self.cluster.nodes:
                self.run(name, "sh", "-c",
                         f"! test -e {conf}.before || mv {conf}.before {conf}")
            self.reload_nodelist()
            # The daemons begin anew for it, one after the other.
            time.sleep(AGAIN_DELAY_S * len(self.cluster.nodes))
            self.cluster.wait(lambda: self.cluster.try_muster(
                self.cluster.nodes[0], "--force", "--yes", "node", "delete",
                "node99").returncode == 0 or "node99" not in
                str(self.cluster.told(self.cluster.nodes[0]).get("nodes")),
                "node99 is forgotten")
        return set(), heal
