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
from lab import GATE_AGENT, Lab, kernel

SERVICES = 5
LIMIT_S = 300
STATES = "/run/gate-*"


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


def sections(lab: Lab, services: int) -> dict[str, str]:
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
    return {"crm_config": pairs("cluster_property_set", "options", {"startup-fencing": "false"}),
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

    def wait_connected(self, members: list[str]) -> tuple[float, float]:
        """Return when TCP and the status show it. Only the second question costs the cluster."""
        tables = [f"/proc/{self.lab.node(name)['pid']}/net/tcp" for name in members]
        count = len(self.lab.remotes)

        def has_sockets() -> bool:
            text = "".join(kernel.read_text(table) for table in tables)
            return len(set(re.findall(r" (\w+):0C31 01 ", text))) >= count

        def has_status() -> bool:
            return sum(host in members for host in self.hosts(members[0]).values()) == count
        return (self.wait(has_sockets, "all remote nodes have a TCP connection", 0.02),
                self.wait(has_status, "all remote nodes are online"))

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
        for tag, content in sections(lab, services).items():
            for old in config.findall(tag):
                config.remove(old)
            config.append(ElementTree.fromstring(f"<{tag}>{content}</{tag}>"))
        lab.run("node1", *cibadmin, "--replace", "--xml-pipe",
                text=ElementTree.tostring(config, "unicode"))
        self.settle()

    def settle(self) -> None:
        self.lab.run("node1", f"{self.tools}/crm_resource", "--wait", "--timeout", f"{LIMIT_S}s")

    def start(self, services: int) -> None:
        lab, count = self.lab, len(self.lab.remotes)
        self.configure(services)
        cpu_ms, since = self.cpu_ms(), time.monotonic()
        lab.run("node1", f"{self.tools}/crm_attribute", "--type", "rsc_defaults", "--name",
                "target-role", "--update", "Started")
        self.values["connect"] = self.wait_connected(lab.nodes)[1] - since
        waiting = list(lab.remotes)

        def has_started() -> bool:
            while waiting and len(lab.files(waiting[-1], STATES)) == services:
                waiting.pop()
            return not waiting
        if services:
            self.values["start"] = self.wait(has_started, "all services start") - since
        self.settle()
        self.values["start_cpu"] = (self.cpu_ms() - cpu_ms) / count
