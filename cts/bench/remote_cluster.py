# SPDX-License-Identifier: GPL-2.0-or-later
"""The cluster that the benchmarks of remote nodes share: members, and remote nodes with services.

The lab is made with --no-connect, so that connecting can be timed.
"""

import contextlib
import os
import re
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from xml.etree import ElementTree

sys.dont_write_bytecode = True
sys.path.insert(0, f"{os.path.dirname(os.path.abspath(__file__))}/../lab")
from engines import Muster, Pacemaker
from lab import GATE_AGENT, Lab, LabError, kernel

SERVICES = 5
LIMIT_S = 300
STATES = "/run/gate-*"
# The log and the line that show a remote node as connected.
CONNECTED = ("musterd.log", r'node "(\w+)" is active')
PEER_CONNECTED = ("pacemaker/pacemaker.log", r"Result of start operation for (\w+) on \w+: ok")


@contextlib.contextmanager
def installed(build: str | None, tree: str | None) -> Iterator[str | None]:
    """Yield 'tree', or a temporary installation of 'build'."""
    with tempfile.TemporaryDirectory(prefix="muster-bench.") as directory:
        if build:
            tree = f"{directory}/tree"
            subprocess.run(["make", "-s", "-C", build, "install", f"DESTDIR={tree}"],
                           check=True, stdout=subprocess.DEVNULL)
        yield tree


def pairs(tag: str, name: str, values: dict[str, str]) -> str:
    items = "".join(f'<nvpair id="{name}-{key}" name="{key}" value="{value}"/>'
                    for key, value in values.items())
    return f'<{tag} id="{name}">{items}</{tag}>'


def sections(lab: Lab, services: int, is_peer: bool) -> dict[str, str]:
    """Everything is stopped at first. A service is probed only on its own node."""
    resources = ['<primitive id="power" class="stonith" type="fence_lab">'
                 + pairs("instance_attributes", "power-params",
                         {"pcmk_host_list": " ".join(lab.nodes + lab.remotes)})
                 + pairs("meta_attributes", "power-meta", {"target-role": "Started"})
                 + "</primitive>"]
    constraints = []
    for node in lab.remotes:
        resources.append(f'<primitive id="{node}" class="ocf" provider="pacemaker" type="remote">'
                         f'<operations><op id="{node}-monitor" name="monitor" interval="30s"/>'
                         "</operations></primitive>")
        for name in (f"{node}-s{number}" for number in range(services)):
            resources.append(f'<primitive id="{name}" class="ocf" provider="lab" type="Gate">'
                             f'<operations><op id="{name}-monitor" name="monitor" interval="10s"/>'
                             "</operations></primitive>")
            constraints.append(f'<rsc_location id="{name}-home" rsc="{name}" node="{node}"'
                               ' score="100" resource-discovery="exclusive"/>')
    # Pacemaker would take the load of the whole lab for that of one node, and slow down.
    options = {"startup-fencing": "false"} | ({"load-threshold": "10000%"} if is_peer else {})
    return {"crm_config": pairs("cluster_property_set", "options", options),
            "resources": "".join(resources), "constraints": "".join(constraints),
            "rsc_defaults": pairs("meta_attributes", "defaults",
                                  {"target-role": "Stopped", "resource-stickiness": "100"})}


class Cluster:
    """One lab, and the figures that were measured in it."""

    def __init__(self, lab: Lab, is_peer: bool) -> None:
        self.lab = lab
        self.is_peer = is_peer
        self.engine = Pacemaker if is_peer else Muster
        self.tools = "/usr/sbin" if is_peer else "/usr/libexec/muster/pcmk"
        self.values: dict[str, float] = {}

    def wait(self, condition: Callable[[], object], what: str, pause_s: float = 0.1) -> float:
        self.lab.wait(condition, what, LIMIT_S, pause_s)
        return time.monotonic()

    def hosts(self, by: str) -> dict[str, str]:
        """Return the connection host of each remote node that is online."""
        if not self.is_peer:
            return {name: node["connection_host"] for name, node in self.lab.nodes_told(by).items()
                    if node["online"] and node.get("connection_host")}
        text = self.lab.run(by, "crm_mon", "--output-as=xml", check=False).stdout
        status = ElementTree.fromstring(text or "<none/>")
        online = {node.get("name") for node in status.iterfind("nodes/node[@online='true']")}
        return {one.attrib["id"]: host.attrib["name"]
                for one in status.iterfind("resources/resource[@role='Started'][@failed='false']")
                for host in one.iterfind("node") if {one.get("id"), host.get("name")} <= online}

    def time_connecting(self, members: list[str], nodes: list[str],
                        cause: Callable[[], object]) -> tuple[float, float]:
        """Call 'cause', and return when the logs and then a status show 'nodes' as connected.

        Following the logs costs the cluster nothing, whereas a status request runs the scheduler.
        Each Muster member logs every node, but a Pacemaker member only those that it connects.
        """
        path, pattern = PEER_CONNECTED if self.is_peer else CONNECTED
        shared = set(nodes)
        with contextlib.ExitStack() as stack:
            logs = [(stack.enter_context(open(f"{self.lab.root(member)}/var/log/{path}", "rb")),
                     shared if self.is_peer else set(nodes)) for member in members]
            for log, _ in logs:
                log.seek(0, os.SEEK_END)

            def are_logged() -> bool:
                for log, waiting in logs:
                    lines, newline, rest = log.read().rpartition(b"\n")
                    log.seek(-len(rest), os.SEEK_CUR)
                    waiting.difference_update(re.findall(pattern, (lines + newline).decode()))
                return not any(waiting for _, waiting in logs)

            def are_shown() -> bool:
                hosts = self.hosts(members[0])
                return all(hosts.get(node) in members for node in self.lab.remotes)
            cause()
            logged = self.wait(are_logged, "all remote nodes connect", 0.02)
        return logged, self.wait(are_shown, "the status shows all remote nodes as online")

    def daemons(self, node: str) -> list[int]:
        pattern = self.engine.daemons if node in self.lab.nodes else r"-remoted( |$)"
        return list(self.lab.processes(node, pattern))

    def cpu_ms(self) -> float:
        fields = [kernel.read_text(f"/proc/{pid}/stat").rpartition(")")[2].split()
                  for node in self.lab.nodes for pid in self.daemons(node)]
        return sum(int(one[11]) + int(one[12]) for one in fields) * 1000 / os.sysconf("SC_CLK_TCK")

    def memory_mib(self, node: str, field: str) -> float:
        text = "".join(kernel.read_text(f"/proc/{pid}/smaps_rollup") for pid in self.daemons(node))
        return sum(map(int, re.findall(rf"^{field}:\s+(\d+)", text, re.MULTILINE))) / 1024

    def configure(self, services: int) -> None:
        lab = self.lab
        self.wait(lambda: self.engine.online(lab, "node1") == lab.nodes, "the members are online")
        if services:
            lab.install_agent("Gate", GATE_AGENT)
        for node in lab.nodes + lab.remotes if self.is_peer else []:
            # The daemons have read the machine's key, if it has one.
            lab.shell(node, "mkdir -p /etc/pacemaker && cd /etc/pacemaker &&"
                            " { test -s authkey || echo bench >authkey; }")
        cibadmin = [f"{self.tools}/cibadmin", "--scope", "configuration"]
        config = ElementTree.fromstring(lab.run("node1", *cibadmin, "--query").stdout)
        for tag, content in sections(lab, services, self.is_peer).items():
            for old in config.findall(tag):
                config.remove(old)
            config.append(ElementTree.fromstring(f"<{tag}>{content}</{tag}>"))
        lab.run("node1", *cibadmin, "--replace", "--xml-pipe",
                text=ElementTree.tostring(config, "unicode"))
        self.settle()

    def check_daemons(self) -> None:
        """The lab restarts a daemon that has crashed, so the figures alone would not show that."""
        for node in self.lab.nodes + self.lab.remotes:
            if "crashed" in self.lab.log(node, "musterd.log"):
                raise LabError(f'the daemon of node "{node}" has crashed')

    def settle(self) -> None:
        self.lab.run("node1", f"{self.tools}/crm_resource", "--wait", "--timeout", f"{LIMIT_S}s")

    def start(self, services: int) -> None:
        lab, count = self.lab, len(self.lab.remotes)
        self.configure(services)
        cpu_ms, since = self.cpu_ms(), time.monotonic()
        logged, shown = self.time_connecting(lab.nodes, lab.remotes, lambda: lab.run(
            "node1", f"{self.tools}/crm_attribute", "--type", "rsc_defaults", "--name",
            "target-role", "--update", "Started"))
        self.values |= {"connect": logged - since, "connect_shown": shown - since}
        waiting = list(lab.remotes)

        def has_started() -> bool:
            while waiting and len(lab.files(waiting[-1], STATES)) == services:
                waiting.pop()
            return not waiting
        if services:
            self.values["start"] = self.wait(has_started, "all services start") - since
        self.settle()
        self.values["start_cpu"] = (self.cpu_ms() - cpu_ms) / count
