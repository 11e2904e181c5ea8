#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Measure three members with N remote nodes and N resources, with default settings.

Every resource is probed on every node. The members and their Corosync are real. A size such as 100
runs one muster-remoted for each node, with a shell agent. A size such as 1000f uses
cts/bench/remote_fleet, which has the real protocol but runs no agent. Run it as root."""

import argparse
import contextlib
import hmac
import itertools
import json
import multiprocessing
import os
import re
import resource
import socket
import statistics
import struct
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

sys.dont_write_bytecode = True
from remote_cluster import installed  # noqa: E402
from lab import Lab, kernel, place  # noqa: E402

HEADER = struct.Struct("<4sII")
RESPONSE = 2
FIRST_PORT = 20000
LIMIT_S = 900
QUIET_S = 10
LOSSES = 3
AGENT = """#!/bin/sh
state=/run/scale-$OCF_RESOURCE_INSTANCE
case $1 in
monitor) [ -e "$state" ] || exit 7 ;;
start) : >"$state" ;;
stop) rm -f "$state" ;;
meta-data) echo '<resource-agent name="Small"><version>1.1</version><parameters/><actions/></resource-agent>' ;;
esac
"""
# The benchmark has already cut the power.
FENCE_AGENT = """#!/bin/bash
now=$EPOCHREALTIME
while read -r line; do
    case $line in
    action=metadata) echo '<resource-agent name="fence_scale"><parameters/><actions/></resource-agent>' ;;
    action=reboot | action=off) echo "$now" >>%s/fenced ;;
    esac
done
"""
ROWS = {
    "first": "configuration loaded -> first resource started, s",
    "all": "  -> all probed and started, s",
    "cpu": "CPU time of the coordinator until then, s",
    "idle": "CPU of the coordinator when idle, % of a core",
    "status": "status request after a change, ms",
    "status_again": "  repeated, ms",
    "command": "muster status after a change, ms",
    "plan": "node is unclean -> fence agent starts, ms",
    "recovery": "  -> its resource has started elsewhere, ms",
    "step_start": "longest step of the coordinator's loop: start, CPU ms",
    "step_idle": "  idle, with status requests",
    "step_loss": "  loss of a node",
    "memory": "peak memory of the coordinator (RSS), MiB",
}


class Client:
    """A connection to the musterd of a node, from outside."""

    def __init__(self, lab: Lab, node: str) -> None:
        self.link = socket.socket(socket.AF_UNIX)
        self.link.connect(f"{lab.root(node)}/run/muster/musterd.sock")
        self.reader = self.link.makefile("rb")

    def exchange(self, request: str, **fields: object) -> bytes:
        text = json.dumps({"request": request, **fields}).encode()
        self.link.sendall(HEADER.pack(b"MUS1", 1, len(text)) + text)
        while True:
            _, kind, size = HEADER.unpack(self.reader.read(HEADER.size))
            text = self.reader.read(size)
            if kind == RESPONSE:
                return text

    def time_ms(self, request: str) -> float:
        since = time.monotonic()
        self.exchange(request)
        return (time.monotonic() - since) * 1000


class Run:
    def __init__(self, lab: Lab, share: str, count: int) -> None:
        self.lab, self.share, self.count = lab, share, count
        self.fleet: subprocess.Popen[bytes] | None = None
        self.values: dict[str, float] = {}
        lab.wait_online()
        self.node = lab.wait(lambda: lab.cluster("node1").get("coordinator"), "a coordinator")
        self.pid = next(iter(lab.processes(self.node, r"(^|/)musterd( |$)")))
        self.client = Client(lab, self.node)
        self.log = Path(f"{lab.root(self.node)}/var/log/musterd.log").open("rb")
        self.text = b""

    def loop_ms(self) -> float:
        return int(kernel.read_text(f"/proc/{self.pid}/schedstat").split()[0]) / 1e6

    @contextlib.contextmanager
    def longest_step(self, key: str) -> Iterator[None]:
        """The most CPU time that the loop uses while a request waits; it can span several steps."""
        longest = multiprocessing.RawValue("d", 0.0)

        def sample() -> None:
            # A sampler that waits for a CPU would count the steps that ran meanwhile.
            with contextlib.suppress(PermissionError):
                os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(1))
            client = Client(self.lab, self.node)
            while True:
                time.sleep(0.004)
                before = self.loop_ms()
                client.exchange("version")
                longest.value = max(longest.value, self.loop_ms() - before)
        sampler = multiprocessing.get_context("fork").Process(target=sample)
        sampler.start()
        try:
            yield
            assert sampler.is_alive(), "the coordinator has closed the connection"
        finally:
            sampler.kill()
            sampler.join()
        self.values[key] = longest.value

    def wait_logged(self, pattern: str, pause_s: float) -> float:
        """Returns the wall clock at which the coordinator's log has a new match."""
        def is_logged() -> bool:
            self.text += self.log.read()
            found = re.search(pattern.encode(), self.text)
            self.text = self.text[found.end() if found else self.text.rfind(b"\n") + 1:]
            return bool(found)
        self.lab.wait(is_logged, pattern, LIMIT_S, pause_s)
        return time.time()

    def start_fleet(self, program: str) -> dict[str, str]:
        """Returns the parameters of each connection."""
        lab = self.lab
        key = Path(f"{lab.root(self.node)}/etc/corosync/authkey").read_bytes()
        secret = hmac.digest(b"muster cluster secret for remote nodes", key, "sha256")
        names = [f"fleet{number + 1}" for number in range(self.count)]
        for name in names:
            derived = hmac.digest(secret, f"{name}\0".encode(), "sha256").hex()
            Path(self.share, name).touch(0o600)
            Path(self.share, name).write_text(f"muster-remote-key-1 {name} {derived}\n")
        Path(self.share, "fleet").write_bytes(Path(program).read_bytes())
        Path(self.share, "fleet").chmod(0o755)
        command, environment = lab.command_in(
            place.CLIENT, [f"{self.share}/fleet", self.share, str(FIRST_PORT), str(self.count)])
        self.fleet = subprocess.Popen(command, env=environment, stdin=subprocess.PIPE)
        lab.wait(lambda: lab.shell(place.CLIENT, f"ss -Hltn sport = {FIRST_PORT + self.count - 1}"),
                 "the fleet listens")
        address = lab.addresses(place.CLIENT)[-1]
        return {name: f"server={address} port={FIRST_PORT + at}" for at, name in enumerate(names)}

    def start(self, connections: dict[str, str]) -> None:
        lab = self.lab
        lab.install_agent("Small", AGENT)
        for node in lab.nodes:
            lab.write(node, "/usr/sbin/fence_scale", FENCE_AGENT % self.share)
            lab.run(node, "chmod", "755", "/usr/sbin/fence_scale")
        lines = ["primitive power stonith:fence_scale params pcmk_host_check=none"]
        lines += [f"primitive {name} ocf:pacemaker:remote params {params}" for name, params in connections.items()]
        lines += [f"primitive r{number} ocf:lab:Small op monitor interval=60s" for number in range(self.count)]
        with self.longest_step("step_start"):
            cpu_ms = self.loop_ms()
            lab.run("node1", "muster", "configure", "load", "update", "-", text="\n".join(lines) + "\n")
            since = time.time()
            for _ in range(self.count):
                now = self.wait_logged(r'start of resource "r\d+" on node "\w+" succeeded', 0.05)
                self.values.setdefault("first", now - since)
            self.client.exchange("wait")
        self.values |= {"all": time.time() - since, "cpu": (self.loop_ms() - cpu_ms) / 1000}

    def idle(self) -> None:
        times: dict[str, list[float]] = {"status": [], "status_again": [], "command": []}
        with self.longest_step("step_idle"):
            for number, key in zip(range(10), itertools.cycle(("status", "command"))):
                self.client.exchange("attribute", node="node1", name="bench", value=str(number))
                self.client.exchange("wait")
                since = time.monotonic()
                if key == "command":
                    self.lab.run(self.node, "muster", "status", check=False)
                else:
                    self.client.exchange("status")
                times[key].append((time.monotonic() - since) * 1000)
                times["status_again"].append(self.client.time_ms("status"))
        self.values |= {key: statistics.median(values) for key, values in times.items()}
        cpu_ms = self.loop_ms()
        time.sleep(QUIET_S)
        self.values["idle"] = (self.loop_ms() - cpu_ms) / QUIET_S / 10

    def lose(self) -> tuple[float, float]:
        status: dict[str, Any] = json.loads(self.client.exchange("status"))["result"]
        name, node = next((one["id"], one["nodes"][0]) for one in status["resources"]
                          if re.fullmatch(r"r\d+", one["id"]) and one["nodes"][0] not in self.lab.nodes)
        if self.fleet and self.fleet.stdin:
            self.fleet.stdin.write(f"{node.removeprefix('fleet')}\n".encode())
            self.fleet.stdin.flush()
        else:
            self.lab.cut(node)
        lost = self.wait_logged(f'node "{node}" is unclean', 0.001)
        started = self.wait_logged(rf'start of resource "{name}" on node "\w+" succeeded', 0.001)
        fenced = float(Path(self.share, "fenced").read_text().split()[-1])
        return (fenced - lost) * 1000, (started - lost) * 1000

    def measure(self, fleet: str | None) -> None:
        lab = self.lab
        self.start(self.start_fleet(fleet) if fleet else
                   {name: f"server={lab.addresses(name)[-1]}" for name in lab.remotes})
        self.idle()
        with self.longest_step("step_loss"):
            plans, recoveries = zip(*(self.lose() for _ in range(LOSSES)))
        peak = re.findall(r"VmHWM:\s+(\d+)", kernel.read_text(f"/proc/{self.pid}/status"))
        self.values |= {"plan": statistics.median(plans), "recovery": statistics.median(recoveries),
                        "memory": int(peak[0]) / 1024}


def run_size(size: str, tree: str | None, fleet: str) -> dict[str, float]:
    count, is_played = int(size.rstrip("f")), size.endswith("f")
    with tempfile.TemporaryDirectory(prefix="muster-scale.") as share, Lab(
            3, "--share", share, "--in-memory", *([] if is_played else ["--no-connect"]), tree=tree,
            token_ms=10000, remote=0 if is_played else count) as lab:
        run = Run(lab, share, count)
        try:
            run.measure(fleet if is_played else None)
        finally:
            print(f"{size}: {run.values}", file=sys.stderr)
            if run.fleet:
                run.fleet.communicate(timeout=60)
        return run.values


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("sizes", nargs="*", default=["10", "100", "250", "100f", "1000f"], metavar="SIZE")
    parser.add_argument("--build", default=".", metavar="DIR", help="has remote_fleet; default: %(default)s")
    parser.add_argument("--tree", metavar="DIR", help="an installation to use instead of the build's")
    arguments = parser.parse_args()
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    with installed(None if arguments.tree else arguments.build, arguments.tree) as tree:
        columns = [run_size(size, tree, os.path.join(arguments.build, "cts/bench/remote_fleet"))
                   for size in arguments.sizes]
    print(f"{'nodes and resources':56}", *(f"{size:>8}" for size in arguments.sizes))
    for key, text in ROWS.items():
        print(f"{text:56}", *(f"{column[key]:8.1f}" for column in columns))


if __name__ == "__main__":
    main()
