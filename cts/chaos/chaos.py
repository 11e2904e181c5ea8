#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Random faults on a real cluster, while people work on it.

    cts/chaos/chaos.py --seed 7 --rounds 20

makes a lab with about twenty services and two writers that change the configuration
through different nodes all the time. Each round breaks something, often two things,
mends it, and then the cluster must come to rest by itself with every service as
wanted. What must hold:

  active      nothing is active, nor promoted, twice at any moment
  lost        no acknowledged change of the configuration is lost, none is there in
              part, none that was refused is there; all nodes tell the same
  told        what status says of the services is what runs
  needless    no service stops on a node that no fault has touched
  forgot      the state of a cluster that runs outlives all faults
  settle      the cluster rests again within --bound seconds
  daemon      no daemon crashes, diverges from the coordinator or grows
  recording   replay reaches the recorded digests, and "status --at" equals sampled statuses
  reset       no watchdog resets a node unless a rule in oracle.py requires it

With --nodes 2 Corosync runs with two_node, or with --quorum-device beside a
corosync-qnetd, which then has faults too. With --watchdog the cluster has no fence device
and fences by lease; two nodes then get a witness.

--combined adds two remote nodes with faults of their own to --watchdog, and lets the faults
meet jobs, updates and balance=auto; see workload.py. Then "active" and "lost" also cover
tasks and the commands of updates.

One line sums up; the exit status is 0 only when all holds. A fault can be played by
itself:

  cts/chaos/chaos.py --script 'cut node1 for 5; kill-daemon node2 + loss node3 for 8'
"""

import argparse
import os
import random
import re
import signal
import sys
import time

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import faults  # noqa: E402
import lease_faults  # noqa: E402
from cluster import (  # noqa: E402
    GROUP, SINGLES, Cluster, LabError, combined_configuration, configuration, kernel)
from oracle import Oracle  # noqa: E402
from sampler import Sampler  # noqa: E402
from workload import Workload  # noqa: E402
from writer import Writer  # noqa: E402

# cts/tidy/chaos_messages.py checks that the product still has these messages.
BAD_MESSAGES = ("assertion failed", "state differs from the coordinator's",
                "fence-reaction=panic", "musterd crashed", "muster-guard crashed")
COLD_START_MESSAGES = ("starting the cluster from its stored state",)
BAD_LINES = BAD_MESSAGES + ("AddressSanitizer", "runtime error")
ALONE = {"nodelist", "blackout", "half-stored", "halt-all", "isolate-empty"}
# Each relies on nodes that neither reboot nor get work.
NO_UPDATE = ALONE - {"blackout"}
ALL_AT_ONCE = {"blackout", "kill-all-daemons", "half-stored", "halt-all"}
# One of two nodes is alive and out of touch: either node can win the fencing or the
# vote of the quorum device.
CONTESTED = {"deaf", "fence-fails", "fence-hangs", "fence-slow", "flap", "freeze-corosync",
             "freeze-daemon", "freeze-node", "isolate", "isolate-empty", "loss", "one-way",
             "split"}
# Corosync can return while the quorum device still decides, which then denies its vote to both nodes.
RETURNING = {"blink", "cut", "cut-coordinator", "damage", "halt", "kill-corosync"}
MEMORY_GROWTH_KB = 48 << 10
DESCRIPTORS_GROWTH = 40  # Each agent that runs has two.

Round = tuple[list[tuple[str, str]], float]


class Chaos:
    """Rounds on one lab, and what they have shown."""

    def __init__(self, options: argparse.Namespace) -> None:
        self.options = options
        self.findings: list[str] = []
        self.recoveries_s: list[float] = []
        self.deck: list[str] = []
        self.count = 0
        self.seen_log = 0
        self.read_logs: dict[str, int] = {}
        self.daemons: dict[int, tuple[int, int]] = {}  # {pid: first (kB, descriptors)}
        self.cluster = Cluster(options.nodes, options.quorum_device, options.watchdog,
                               2 if options.combined else 0)
        self.workload = Workload(self.cluster, self.find)
        self.is_settled = True
        self.oracle = Oracle(self.cluster)
        self.sampler = Sampler(self.cluster, options.seed)
        self.writers = [Writer(self.cluster, letter, options.seed) for letter in "ab"]

    def tell(self, text: str) -> None:
        print(f"{time.strftime('%H:%M:%S')} {text}", flush=True)

    def find(self, what: str, text: str) -> None:
        self.findings.append(f"round {self.count}: {what}: {text}")
        self.tell(f"  FOUND {what}: {text}")

    # -- rounds

    def run(self) -> None:
        """All rounds, or up to the first that finds something."""
        script = parse_script(self.options.script)
        with self.cluster as cluster:
            cluster.wait_online()
            cluster.wait(lambda: cluster.try_muster(
                "node1", "configure", "load", "update", "-",
                text=configuration(cluster.nodes, not cluster.has_watchdog)).returncode == 0,
                "the configuration is taken")
            if self.options.combined:
                self.workload.run("configure", "load", "update", "-", text=combined_configuration(cluster))
            for writer in self.writers:
                writer.start()
            self.sampler.start()
            self.settle("the first start")
            self.check_daemons()
            while self.may_continue() and self.count < (len(script) or self.options.rounds):
                self.count += 1
                rng = random.Random(f"{self.options.seed}/{self.count}")
                try:
                    self.play(*(script[self.count - 1] if script else self.draw(rng)), rng)
                except LabError as error:
                    self.find("trouble", str(error))
                    self.is_settled = False
            if self.options.combined and not script and not self.findings:
                self.workload.check_coverage()
            for writer in self.writers:
                writer.end()
            for wrong in self.sampler.check():
                self.find("recording", wrong)
            if self.findings:
                self.explain()

    def may_continue(self) -> bool:
        return self.is_settled if self.options.keep_going else not self.findings

    def explain(self) -> None:
        """What helps to understand a finding."""
        for name in self.cluster.nodes:
            for words in (("status",), ("why",), ("events",)):
                done = self.cluster.try_muster(name, *words, timeout_s=20)
                self.tell(f"{name}: muster {' '.join(words)}\n{done.stdout}{done.stderr}")
        self.tell("\n".join(line for writer in self.writers for line in writer.log[-12:]))
        self.cluster.keep_logs()

    def draw(self, rng: random.Random) -> Round:
        """Faults of a round: each kind once before any comes again."""
        kinds: list[str] = []
        for _ in range(2 if rng.random() < 0.4 else 1):
            if not self.deck:
                self.deck = lease_faults.names(self.cluster.has_witness) \
                    if self.options.watchdog else faults.names(bool(self.options.quorum_device))
                self.deck += lease_faults.REMOTE if self.options.combined else []
                rng.shuffle(self.deck)
            kinds.append(self.deck.pop())
        if ALONE & set(kinds):
            self.deck += kinds[1:]
            kinds = kinds[:1]
        nodes = rng.sample(self.cluster.nodes, len(kinds))
        remotes = rng.sample(self.cluster.remotes, len(self.cluster.remotes))
        nodes = [remotes.pop() if kind in lease_faults.REMOTE else node for kind, node in zip(kinds, nodes)]
        return list(zip(kinds, nodes)), rng.choice((0.5, 1, 2, 4, 7, 12))

    def play(self, broken: list[tuple[str, str]], hold_s: float, rng: random.Random) -> None:
        tale = " + ".join(f"{kind} {node}" for kind, node in broken)
        self.tell(f"round {self.count}: {tale} for {hold_s:g}")
        kinds = [kind for kind, _ in broken]
        before = self.cluster.active()
        losses = self.cluster.count_quorum_losses()
        self.oracle.begin_round()
        if self.options.combined:
            self.tell("  " + self.workload.start(self.count, rng, not NO_UPDATE & set(kinds)))
        for writer in self.writers:
            writer.resume()
        time.sleep(rng.uniform(0.2, 1.2))
        box = self.make_faults(rng)
        touched: set[str] = set()
        heals = []
        for kind, node in broken:
            nodes, heal = box.begin(kind, node)
            touched |= nodes
            if heal:
                heals.append(heal)
        self.oracle.orderly |= self.workload.rebooted - touched - {node for _, node in broken}
        time.sleep(hold_s)
        rng.shuffle(heals)
        for heal in heals:
            heal()
        time.sleep(rng.choice((0, 0, 1, 3)))
        for writer in self.writers:
            writer.rest()
        is_settled = self.settle(tale)
        has_reset_all = self.check_resets()
        if is_settled:
            if self.may_stop_all(kinds, (touched | self.workload.rebooted) & set(self.cluster.nodes)):
                touched = set(self.cluster.nodes + self.cluster.remotes)
            if self.options.quorum_device and RETURNING & set(kinds):
                touched |= self.find_outvoted(losses, touched)
            self.check_needless(before, touched | self.workload.updated)
            self.check_configuration()
            self.check_status()
        self.check_agents()
        self.workload.check_starts()
        self.check_daemons(has_reset_all or self.may_end_all_daemons(kinds))
        # Failures that faults have left are forgotten, as people would.
        self.cluster.try_muster("node1", "resource", "cleanup")

    def make_faults(self, rng: random.Random) -> faults.Faults:
        if not self.options.watchdog:
            return faults.Faults(self.cluster, rng, self.writers, self.find)
        box = lease_faults.LeaseFaults(self.cluster, rng, self.writers, self.find)
        box.oracle = self.oracle
        return box

    def may_stop_all(self, kinds: list[str], touched: set[str]) -> bool:
        """The faults can cost a node that they did not touch its quorum or its power."""
        if len(self.cluster.nodes) > 2:
            return 2 * len(touched) >= len(self.cluster.nodes)
        return bool(CONTESTED & set(kinds) or (touched and len(kinds) > 1))

    def find_outvoted(self, losses: dict[str, int], touched: set[str]) -> set[str]:
        """Survivors to which the quorum device has denied its vote; they must stop their services."""
        names = {name for name, count in self.cluster.count_quorum_losses().items()
                 if count > losses[name]} - touched
        for name in sorted(names):
            self.tell(f"  Corosync has lost quorum on {name}")
        return names

    def may_end_all_daemons(self, kinds: list[str]) -> bool:
        """The faults can leave no daemon with the state of the running cluster."""
        if len(kinds) + bool(self.workload.rebooted & set(self.cluster.nodes)) >= len(self.cluster.nodes):
            return True
        return bool(ALL_AT_ONCE & set(kinds)) or (len(self.cluster.nodes) == 2 and (
            len(kinds) > 1 or bool(CONTESTED & set(kinds))))

    # -- coming to rest

    def unrest(self) -> str:
        """Why the cluster is not as it is to be; empty when it is."""
        names = self.cluster.nodes
        if self.cluster.in_standby:
            return f"{sorted(self.cluster.in_standby)} cannot be put online"
        for name in names + self.cluster.remotes:
            if not self.cluster.is_up(name):
                return f"{name} is off"
        for name in names:
            status = self.cluster.told(name)
            if not status.get("cluster"):
                return f"the daemon of {name} does not answer"
            if not status["cluster"]["quorate"]:
                return f"{name} has no quorum"
            online = [node["name"] for node in status["nodes"] if node["online"]]
            if sorted(online) != names + self.cluster.remotes:
                return f"{name} sees online only {online}"
            if unfinished := self.workload.finish():
                return unfinished
            if not status["cluster"]["idle"]:
                return f"{name} says that there is work left"
            if self.options.quorum_device and not self.cluster.has_device_vote(name):
                return f"{name} lacks the vote of the quorum device"
            if self.options.watchdog and (unarmed := [
                    node["name"] for node in status["nodes"]
                    if not node.get("armed") and (node.get("lease") or {}).get("state") != "armed"]):
                return f"{name} says that {unarmed} are not armed"
        if self.options.quorum_device and not self.cluster.is_device_connected():
            return "the quorum server does not vote for all nodes"
        active = self.cluster.active()
        wanted = self.cluster.wanted()
        for lock, node in wanted.items():
            if lock not in active:
                return f"{lock} is not active"
            if node and active[lock][0] != node:
                return f"{lock} is active on {active[lock][0]}"
        more = set(active) - set(wanted) - {each for writer in self.writers
                                            for each in writer.wanted()}
        if more:
            return f"not configured, and active: {sorted(more)}"
        return "" if len({active[name][0] for name in GROUP}) == 1 else \
            "the group is torn apart"

    def settle(self, after: str) -> bool:
        begun = time.monotonic()
        why, count = "?", 0
        while time.monotonic() - begun < self.options.bound:
            self.cluster.put_online()
            why = self.unrest()
            if not why:
                self.recoveries_s.append(time.monotonic() - begun)
                self.tell(f"  at rest after {self.recoveries_s[-1]:.1f} s")
                return True
            count += 1
            if count % 8 == 0:
                self.revive(time.monotonic() - begun)
            time.sleep(0.8 if self.options.combined else 0.4)
        self.is_settled = False
        self.find("settle", f"not at rest {self.options.bound:g} s after {after}: {why}")
        return False

    def revive(self, since_s: float) -> None:
        """What no cluster can do: switch on what is off, and start a node again that
        has no Corosync and that nobody had a reason to fence."""
        for name in self.cluster.nodes + self.cluster.remotes:
            node = self.cluster.node(name)
            if not node["pid"]:
                if not node["mains"] or since_s > 15:
                    self.cluster.boot(name)
            elif name in self.cluster.remotes:
                continue
            elif node["ready"] and since_s > 25 and not self.cluster.pids(name, "corosync"):
                self.tell(f"  {name} has no Corosync: booted by hand")
                self.cluster.cut(name)
                self.cluster.boot(name)
            elif self.options.quorum_device and since_s > 15:
                self.cluster.start_qdevice(name)

    # -- checks

    def check_resets(self) -> bool:
        """Tell whether resets and other faults together have taken every daemon."""
        verdicts = self.oracle.judge()
        for is_required, text in verdicts:
            if is_required:
                self.tell(f"  {text}")
            else:
                self.find("reset", text)
        return len({event["node"] for event in self.cluster.events("off", self.oracle.begun)}
                   & set(self.cluster.nodes)) * 2 > len(self.cluster.nodes) and bool(verdicts)

    def check_needless(self, before: dict[str, tuple[str, int]], touched: set[str]) -> None:
        after = self.cluster.active()
        for lock, (node, pid) in before.items():
            if node not in touched and lock in self.cluster.wanted() and \
                    after.get(lock) != (node, pid):
                self.find("needless", f"{lock} on {node} was stopped; now {after.get(lock)}")

    def check_configuration(self) -> None:
        texts = {}
        for name in self.cluster.nodes:
            done = self.cluster.try_muster(name, "configure", "show", "xml")
            texts[name] = re.sub(r' (execution-date|num_updates)="\d+"', "", done.stdout) \
                if done.returncode == 0 else f"exit {done.returncode}: {done.stderr}"
        if len(set(texts.values())) > 1:
            self.find("lost", "nodes tell different configurations")
        text = texts[self.cluster.nodes[0]]
        ids = set(re.findall(r'<(?:primitive|rsc_location)\s[^>]*?\bid="([^"]+)"', text))
        missing = set(SINGLES + GROUP + ["c", "p"] + ([] if self.options.watchdog else ["power"])
                      ) - ids
        if missing:
            self.find("lost", f"not configured any more: {sorted(missing)}")
        values = dict(re.findall(r'name="(pe-\w+-series-max)" value="(\d+)"', text))
        for writer in self.writers:
            for wrong in writer.check(ids, values):
                self.find("lost", wrong)

    def check_status(self) -> None:
        """What people are told is what is true."""
        active = self.cluster.active()
        for name in self.cluster.nodes:
            told = {one["id"]: one["nodes"] for one in
                    self.cluster.told(name).get("resources", []) if one["kind"] == "primitive"}
            for lock in SINGLES + GROUP:
                if told.get(lock) != [active.get(lock, ("?",))[0]]:
                    self.find("told", f"{name} says that {lock} runs on {told.get(lock)}, not"
                              f" {active.get(lock)}")

    def check_agents(self) -> None:
        """What the agents wrote."""
        text = kernel.read_text(f"{self.cluster.folder}/log")
        fresh, self.seen_log = text[self.seen_log:], len(text)
        for line in fresh.splitlines():
            if " TWICE " in line or " ORDER " in line:
                self.find("active", line)

    def check_daemons(self, may_forget: bool = True) -> None:
        """'may_forget': all daemons were gone at one moment."""
        for name in self.cluster.nodes + self.cluster.remotes:
            for line in self.cluster.log(name, "muster-guard.log").splitlines():
                if any(text in line for text in BAD_LINES):
                    self.find("daemon", f"{name}: {line}")
            log = self.cluster.log(name, "musterd.log")
            for line in log[self.read_logs.get(name, 0):].splitlines():
                if any(text in line for text in BAD_LINES):
                    self.find("daemon", f"{name}: {line}")
                if any(text in line for text in COLD_START_MESSAGES) and not may_forget:
                    self.find("forgot", f"{name}: the state of a running cluster was thrown"
                              f" away: {line}")
            self.read_logs[name] = len(log)
            for pid in self.cluster.pids(name, "musterd"):
                memory = re.search(r"VmRSS:\s+(\d+)", kernel.read_text(f"/proc/{pid}/status"))
                if not memory:
                    continue
                now = (int(memory[1]), len(os.listdir(f"/proc/{pid}/fd")))
                first = self.daemons.setdefault(pid, now)
                if now[0] - first[0] > MEMORY_GROWTH_KB or now[1] - first[1] > DESCRIPTORS_GROWTH:
                    self.find("daemon", f"{name}: musterd grew from {first} to {now} (kB,"
                              " descriptors)")


def parse_script(text: str) -> list[Round]:
    """'kind node [+ kind node] [for S]; ...' -> [([(kind, node)], seconds)]"""
    rounds = []
    for part in filter(str.strip, text.split(";")):
        broken, _, hold = part.partition(" for ")
        words = [(each.split() + ["node1"])[:2] for each in broken.split("+")]
        rounds.append(([(kind, node) for kind, node in words], float(hold or 4)))
    return rounds


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--seed", default="1")
    parser.add_argument("--rounds", type=int, default=10)
    parser.add_argument("--nodes", type=int, choices=(2, 3, 4, 5), default=3)
    parser.add_argument("--quorum-device", nargs="?", const="ffsplit",
                        choices=("ffsplit", "lms"), help="add corosync-qnetd (ffsplit)")
    parser.add_argument("--watchdog", action="store_true", help="fence by lease")
    parser.add_argument("--combined", action="store_true",
                        help="--watchdog with remote nodes, jobs, updates and balance=auto")
    parser.add_argument("--keep-going", action="store_true",
                        help="continue after a finding, if the cluster has settled")
    parser.add_argument("--script", default="", help="play just this")
    parser.add_argument("--bound", type=float, default=180,
                        help="seconds until the cluster must be at rest")
    parser.add_argument("--list", action="store_true", help="name the faults")
    options = parser.parse_args()
    options.watchdog |= options.combined
    if options.list:
        print("\n".join(lease_faults.names(True) + lease_faults.REMOTE * options.combined
                        if options.watchdog else faults.all_names()))
        return 0
    if options.watchdog and options.quorum_device:
        parser.error("--watchdog cannot be combined with --quorum-device")
    if os.geteuid() != 0:
        sys.exit("chaos.py: needs root, as a lab does")
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda *_: sys.exit(143))
    chaos = Chaos(options)
    chaos.run()
    rests_s = sorted(chaos.recoveries_s) or [0]
    print(f"seed {options.seed}: {chaos.count} rounds,"
          f" {sum(writer.counts['done'] for writer in chaos.writers)} changes acknowledged;"
          + (f" {chaos.workload.describe()};" if options.combined else "")
          + (f" {chaos.oracle.judged_count} resets;" if options.watchdog else "") +
          " {digests} digests replayed, {equal} past statuses equal, {unrecorded} not recorded;"
          .format(**chaos.sampler.counts) +
          f" at rest after {rests_s[len(rests_s) // 2]:.1f} s (median), {rests_s[-1]:.1f} s"
          f" (worst); {'FAILED: ' + chaos.findings[0] if chaos.findings else 'all holds'}")
    return 1 if chaos.findings else 0


if __name__ == "__main__":
    sys.exit(main())
