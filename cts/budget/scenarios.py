# SPDX-License-Identifier: GPL-2.0-or-later
"""Measures musterd and muster in a lab of four nodes with 100 resources.

The measured daemon is the coordinator. All waiting and polling happens on another node, so that
it costs the measured daemon nothing. Each scenario can be repeated, and returns one sample.
"""

import contextlib
import json
import re
import shlex
import tempfile
import time
from pathlib import Path
from typing import Iterator, Optional

import callgrind
from lab import DEADLINE_S, GATE, GATE_AGENT, Lab, LabError, kernel

Sample = dict[tuple[str, str], float]  # By program and metric.
# With fewer nodes, a status would run the audit, which under valgrind blocks the daemon for seconds.
NODES = ["node1", "node2", "node3", "node4"]
MEASURED, OBSERVER, _, VICTIM = NODES
METRICS = ("instructions", "allocations", "system-calls")
GROUPS = 32
# The recorder and the alerts defer work by up to a second.
DEFERRED_S = 1.2
UNSTEADY = ("mu_load_host_read",  # Depends on the host's cgroups and processors.
            "mu_resilience_refresh",  # Runs only until the background audit has finished.
            "reap_until", "sysmalloc")  # Valgrind has no pidfd_open, and limits brk.
# Periodic work counts only for the idle minute. Elsewhere it would measure the elapsed time.
PERIODIC = ("mu_state_digest'mu_coordination_tick", "mu_load_", "mu_recording_record_status",
            "mu_segment_store_write", "mu_fence_watch_", "mu_readings_receive_reply", "malloc_trim",
            "on_machine_poll", "writers_reap", "mu_background_reap",
            # The wakeups of the event loop, but not the handlers that they call.
            "epoll_wait", "timerfd_settime", "read'on_clock", "qb_ipcc_event_recv")
PERIODIC_THREAD = re.compile("corosync/sensor.c|load/usage.c|disk_probe.c|symptom_file.c")
# glibc's libmemusage prints the peak of the heap when the program exits.
MEMUSAGE = ("env", "LD_PRELOAD=libmemusage.so")
MEASURE_HEAP = f"exec {shlex.join(MEMUSAGE)} MEMUSAGE_PROG_NAME=musterd musterd"
MEASURE_COUNTS = f"""[ "$(hostname)" = {MEASURED} ] || exec musterd
exec {shlex.join(callgrind.command("/run/musterd.%p", callers=12))} musterd"""
MEASURE_COMMAND = callgrind.command("/run/command")
# With the pause and batch-limit=1, results arrive one by one, however fast the machine is.
AGENT = GATE_AGENT.replace("start | stop)", "start | stop) sleep 0.05").replace(
    "<parameters/>",
    '<parameters><parameter name="port"><content type="string"/></parameter></parameters>')


def primitive(name: str, interval: str = "1h") -> str:
    return f"primitive {name} {GATE} params port=0 op monitor interval={interval}\n"


def configuration() -> str:
    text = (f'primitive power stonith:fence_lab params pcmk_host_list="{" ".join(NODES)}"\n'
            f"location power-home power 100: {OBSERVER}\n"
            "property stonith-enabled=true stonith-action=off node-action-limit=2\n"
            "rsc_defaults resource-stickiness=0\nop_defaults timeout=1h\n"
            f"{primitive('storage')}clone storages storage meta interleave=true\n")
    for number in range(GROUPS):
        members = [f"{kind}{number}" for kind in ("fs", "ip", "app")]
        text += "".join(map(primitive, members)) + (
            f"group g{number} {' '.join(members)}\n"
            f"location home{number} g{number} 100: {NODES[number % len(NODES)]}\n"
            f"colocation with{number} inf: g{number} storages\n"
            f"order after{number} Optional: storages g{number}\n")
    return text


def run_status(lab: Lab, node: str, *prefix: str) -> str:
    """Return the standard error. The exit status is 1 if a busy machine delays Corosync."""
    done = lab.run(node, *prefix, "muster", "status", check=False)
    if "storages" not in done.stdout:
        raise LabError(f'"muster status" shows no resources: {done.stdout}{done.stderr}')
    return done.stderr


def heap_peaks(output: str) -> list[int]:
    return [int(size) for size in re.findall(r"heap peak: (\d+)", output)]


def sample(program: str, counts: callgrind.Counts, divisor: float = 1) -> Sample:
    return {(program, metric): counts[metric] / divisor for metric in METRICS}


class Cluster:
    def __init__(self, lab: Lab, kept: Optional[Path]) -> None:
        self.lab, self.kept = lab, kept
        self.pid = ""
        self.dumps = self.changes = 0

    def configure(self, text: str) -> None:
        self.lab.muster(OBSERVER, "configure", "load", "update", "-", text=text)
        self.settle()

    def settle(self) -> None:
        self.lab.muster(OBSERVER, "wait", "--timeout", str(DEADLINE_S))
        time.sleep(DEFERRED_S)

    def wait_for(self, nodes: list[str]) -> None:
        self.lab.wait(lambda: self.lab.online(OBSERVER) == nodes, f"{nodes} are online", pause_s=1)
        self.settle()

    def populate(self) -> None:
        self.lab.install_agent("Gate", AGENT)
        self.configure(configuration())

    def prepare(self) -> None:
        # The oldest member is the coordinator.
        for node in NODES[1:]:
            self.lab.stop_daemon(node)
            self.lab.wait(lambda: not self.lab.processes(node, "musterd"), f"musterd on {node} exits")
            self.lab.start_daemon(node)
            self.wait_for(NODES)
        self.populate()
        self.configure("property batch-limit=1\n")
        self.pid = self.lab.shell(MEASURED, "pgrep --oldest callgrind").strip()

    def profiles(self, prefix: str, name: str) -> list[str]:
        """Take the profile of each thread from the node."""
        texts = []
        for path in sorted(Path(self.lab.root(MEASURED), "run").glob(f"{prefix}-*")):
            texts.append(kernel.read_text(str(path)))
            path.unlink()
            if self.kept and name:
                (self.kept / f"{name}.{path.name}").write_text(texts[-1], encoding="utf-8")
        if not texts:
            raise LabError(f"callgrind has written no profile /run/{prefix}-* on {MEASURED}")
        return texts

    def dump(self, name: str = "") -> list[str]:
        """Return the daemon's profiles since the last dump."""
        self.lab.run(MEASURED, "vgdb", "--max-invoke-ms=0", f"--pid={self.pid}", "dump")
        self.dumps += 1
        return self.profiles(f"musterd.{self.pid}.{self.dumps}", name)

    def measure(self, scenario: str) -> Sample:
        if not self.lab.is_on(VICTIM):
            self.lab.boot(VICTIM)
            self.wait_for(NODES)
        return getattr(self, scenario.replace("-", "_"))()

    def begin(self) -> None:
        coordinator = self.lab.cluster(OBSERVER).get("coordinator")
        if coordinator != MEASURED:
            raise LabError(f"the coordinator is {coordinator} instead of {MEASURED}")
        self.dump()

    def end(self, name: str) -> callgrind.Counts:
        threads = [text for text in self.dump(name)
                   if "mu_loop_run" in text or not PERIODIC_THREAD.search(text)]
        return callgrind.count(threads, UNSTEADY + PERIODIC)

    def command_sample(self, name: str) -> Sample:
        return sample("muster", callgrind.count(self.profiles("command", name)))

    def next_change(self, resource: str = "app0") -> list[str]:
        self.changes += 1
        return ["resource", "param", resource, "set", "port", str(self.changes)]

    def change(self) -> Sample:
        """Change a parameter, which restarts one resource on the coordinator."""
        self.begin()
        self.lab.muster(MEASURED, *self.next_change())
        self.settle()
        return sample("musterd", self.end("change"))

    def status(self) -> Sample:
        """Show the status after a change, so that no cache has the response."""
        # On another node: some time after a start, a daemon searches for the resource's processes.
        self.lab.muster(OBSERVER, *self.next_change("app1"))
        self.settle()
        self.begin()
        run_status(self.lab, MEASURED)
        return sample("musterd", self.end("status"))

    def change_command(self) -> Sample:
        self.lab.muster(MEASURED, *self.next_change())  # Fills the cache of agent metadata.
        self.settle()
        self.lab.run(MEASURED, *MEASURE_COMMAND, "muster", *self.next_change())
        self.settle()
        return self.command_sample("change-command")

    def status_command(self) -> Sample:
        run_status(self.lab, MEASURED, *MEASURE_COMMAND)
        return self.command_sample("status-command")

    def failover(self) -> Sample:
        """Cut the power of a node with 25 resources, which is fenced."""
        # Otherwise the slow daemon might never see the node as unclean, and record no failover.
        self.lab.fence_mode("slow", 2000)
        self.begin()
        self.lab.cut(VICTIM)
        self.wait_for(NODES[:-1])
        counts = self.end("failover")
        running = sum(len(self.lab.files(node, "/run/gate-app*")) for node in NODES[:-1])
        if running != GROUPS:
            raise LabError(f"{running} of {GROUPS} groups run after the failover")
        return sample("musterd", counts)

    def idle_minute(self) -> Sample:
        """No monitor is due. The counts are scaled to exactly 60 s."""
        self.begin()
        since = time.monotonic()
        time.sleep(60)
        profiles = self.dump("idle-minute")
        minutes = (time.monotonic() - since) / 60
        return sample("musterd", callgrind.count(profiles, UNSTEADY), minutes)

    def monitor(self) -> Sample:
        """The recurring monitors of a few seconds, scaled to 100 monitors."""
        self.configure(primitive("app0", "100ms"))
        self.begin()
        time.sleep(4)
        counts = self.end("monitor")
        self.configure(primitive("app0"))
        return sample("musterd", counts, max(1, counts["launches"]) / 100)


@contextlib.contextmanager
def lab_with(script: str) -> Iterator[Lab]:
    """A lab whose nodes start musterd with 'script'."""
    with tempfile.TemporaryDirectory(prefix="muster-budget.") as directory:
        wrapper = Path(directory, "wrapper")
        wrapper.write_text(f"#!/bin/sh\n{script}\n", encoding="ascii")
        wrapper.chmod(0o755)
        with Lab(len(NODES), "--musterd", str(wrapper), token_ms=3000) as lab:
            # This makes up for valgrind: on a busy machine, so slow a daemon would be fenced.
            for cgroup in json.loads(kernel.read_text(lab.places.cgroups)):
                for name, tenfold in ("cpu.shares", "10240"), ("cpu.weight", "1000"):
                    if Path(cgroup, name).exists():
                        kernel.write_text(f"{cgroup}/{name}", tenfold)
            lab.wait_online()
            yield lab


@contextlib.contextmanager
def running(kept: Optional[Path]) -> Iterator[Cluster]:
    """'kept' is a directory for copies of the profiles."""
    with lab_with(MEASURE_COUNTS) as lab:
        cluster = Cluster(lab, kept)
        cluster.prepare()
        yield cluster


def heap() -> Sample:
    """The peaks of a coordinator that starts all resources and shuts down, and of a status."""
    with lab_with(MEASURE_HEAP) as lab:
        Cluster(lab, None).populate()
        node = lab.cluster(OBSERVER)["coordinator"]
        command = heap_peaks(run_status(lab, node, *MEMUSAGE))
        lab.stop_daemon(node)
        daemon = lab.wait(lambda: heap_peaks(lab.log(node, "musterd.log")), "musterd exits")
        return {("musterd", "heap-bytes"): daemon[-1], ("muster", "heap-bytes"): command[-1]}
