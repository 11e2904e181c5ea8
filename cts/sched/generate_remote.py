# SPDX-License-Identifier: GPL-2.0-or-later
"""Remote and guest nodes for a generated cluster (generate.py): they take part in its constraints
and its history as members do, and their connections and containers have stories of their own."""

import xml.etree.ElementTree as ET
from typing import Any

from generate_history import NOW_S, History, Operation

Node = dict[str, Any]

CONNECTION = {"class": "ocf", "provider": "pacemaker", "type": "remote"}
CONTAINER = {"class": "ocf", "provider": "pacemaker", "type": "Dummy"}
MONITOR_S = 30

# What has happened to a node, the likely often.
STORIES = {
    "remote": ["up"] * 8 + ["new", "stopped", "leaving", "failed", "failed", "fenced",
                            "unreached", "migrating"],
    "guest": ["up"] * 8 + ["new", "stopped", "leaving", "failed", "unreached", "unconnected",
                           "container failed", "container failed", "container cleaned"],
}
# For History: whether the node has a history, a state without one, or neither.
STATES = {"new": "unseen", "stopped": "offline", "fenced": "offline", "unreached": "offline",
          "unconnected": "offline", "leaving": "leaving"}
# What a running Muster cluster makes of the stories; the others are "online".
LIVE_STATES = {"new": ["down"], "stopped": ["down"], "fenced": ["down"], "unreached": ["down"],
               "unconnected": ["down"], "failed": ["held", "unclean"]}


def nodes_add(cluster: Any) -> None:
    make = cluster.maker
    for number in range(1, make.pick([1, 1, 2, 2, 3]) + 1):
        kind = make.pick(["remote", "guest"])
        name = f"{kind}{number}"
        values = {}
        if cluster.has("attributes") and make.chance(0.5):
            values["site"] = make.pick(["east", "west"])
        if cluster.has("node-modes") and make.chance(0.3):
            values[make.pick(["standby", "maintenance"])] = "true"
        if values or cluster.has("strategy"):
            element = ET.SubElement(cluster.sections["nodes"], "node", id=name, uname=name,
                                    type="remote")
            make.pairs(element, "instance_attributes", values)
            if cluster.has("strategy"):
                make.pairs(element, "utilization", {"cpu": make.pick([1, 3, 8]), "memory": 4})
        cluster.nodes.append({"id": name, "name": name, "attributes": values, "kind": kind})


def primitive_add(cluster: Any, node: Node) -> str:
    """Adds the connection of a remote node or the container of a guest, and returns its id."""
    make = cluster.maker
    meta = cluster.meta_make()
    node["params"] = {}
    if node["kind"] == "guest":
        name, agent = f"vm-{node['name']}", CONTAINER
        meta["remote-node"] = node["name"]
        if cluster.has("migrate") and make.chance(0.6):
            meta["allow-migrate"] = "true"
            if make.chance(0.5):
                meta["remote-allow-migrate"] = make.pick(["true", "false"])
    else:
        name, agent = node["name"], CONNECTION
        if make.chance(0.3):
            node["params"]["reconnect_interval"] = make.pick(["30s", "10min"])
        if make.chance(0.15):
            meta["allow-migrate"] = "false"
    element = ET.SubElement(cluster.sections["resources"], "primitive", {"id": name, **agent})
    make.pairs(element, "instance_attributes", node["params"])
    make.pairs(element, "meta_attributes", meta)
    ET.SubElement(ET.SubElement(element, "operations"), "op", id=make.id("op"), name="monitor",
                  interval=f"{MONITOR_S}s", timeout=f"{MONITOR_S}s")
    return name


def resources_add(cluster: Any) -> None:
    make = cluster.maker
    members = [one["name"] for one in cluster.nodes if "kind" not in one]
    ordinary = [one.id for one in cluster.ordinary()]

    def constrain(tag: str, attributes: dict[str, str]) -> None:
        ET.SubElement(cluster.sections["constraints"], tag, {"id": make.id("rem"), **attributes})

    for node in [one for one in cluster.nodes if "kind" in one]:
        name = primitive_add(cluster, node)
        for member in members:
            if make.chance(0.7 if cluster.has("asymmetric") else 0.12):
                constrain("rsc_location", {"rsc": name, "node": member, "score": make.score()})
        if make.chance(0.4):
            constrain("rsc_location", {"rsc": make.pick(ordinary), "node": node["name"],
                                       "score": make.pick(["100", "INFINITY"])})
        if make.chance(0.08):
            constrain("rsc_order", {"first": name, "then": make.pick(ordinary)})
    if make.chance(0.15):
        location = ET.SubElement(cluster.sections["constraints"], "rsc_location",
                                 id=make.id("rem"), rsc=make.pick(ordinary))
        rule = ET.SubElement(location, "rule", id=make.id("rule"), score=make.score())
        ET.SubElement(rule, "expression", id=make.id("expr"), attribute="#kind",
                      operation=make.pick(["eq", "ne"]),
                      value=make.pick(["cluster", "remote", "container"]))


class RemoteHistory(History):
    def __init__(self, cluster: Any, is_live: bool) -> None:
        super().__init__(cluster)
        self.is_live = is_live
        self.members = [one for one in cluster.nodes if "kind" not in one]
        self.remotes = [one for one in cluster.nodes if "kind" in one]

    def states_draw(self) -> None:
        self.cluster.nodes = self.members
        super().states_draw()
        self.cluster.nodes = self.members + self.remotes
        for node in self.remotes:
            node["story"] = self.make.pick(STORIES[node["kind"]])
            node["state"] = STATES.get(node["story"], "online")
            if self.is_live and node["state"] == "unseen":
                node["state"] = "offline"

    def settle(self) -> None:
        super().settle()
        devices = [one.id for one in self.cluster.resources if one.is_fencing]
        hosts = [one["name"] for one in self.hosts() if "kind" not in one]
        for node in self.remotes:
            for device in devices:
                self.operations[node["name"]].pop(device, None)
            self.story_tell(node, self.make.pick(hosts))

    def timeout_ms(self, operation: Operation) -> int | None:
        if operation.interval_s == MONITOR_S:
            return MONITOR_S * 1000
        return super().timeout_ms(operation)

    def probed(self, name: str, agent: dict[str, str]) -> None:
        self.agents[name] = agent
        for member in self.members:
            if not self.entry(member["name"], name) and self.make.chance(0.95):
                self.entry(member["name"], name).append(Operation("monitor", 7, 7))

    def started(self, host: str, name: str) -> None:
        self.entry(host, name).extend([Operation("start"),
                                       Operation("monitor", interval_s=MONITOR_S)])

    def failed(self, host: str, name: str, task: str) -> None:
        operations = self.entry(host, name)
        failed = Operation(task, 1, 0, MONITOR_S if task == "monitor" else 0)
        failed.entry = "last_failure_0"
        failed.ago_s = self.make.pick([10, 10, 60, 1000])
        failed.same_call = operations[-1] if task == "monitor" else None
        operations.append(failed)
        key = f"{name}#{task}_{failed.interval_s * 1000}"
        self.attributes[host][f"fail-count-{key}"] = "1" if task == "monitor" else "INFINITY"
        self.attributes[host][f"last-failure-{key}"] = str(NOW_S - failed.ago_s)

    def migrating(self, host: str, name: str) -> None:
        others = [one["name"] for one in self.members
                  if one["name"] != host and one["state"] == "online"]
        if others:
            left = Operation("migrate_to")
            left.attributes = {"migrate_source": host, "migrate_target": self.make.pick(others)}
            self.entry(host, name)[1:] = [left]

    def story_tell(self, node: Node, host: str) -> None:
        name, story = node["name"], node["story"]
        container = f"vm-{name}"
        if story == "new":
            return
        if node["kind"] == "guest":
            if story not in ("stopped", "container cleaned"):
                self.started(host, container)
            if story == "container failed":
                self.failed(host, container, "monitor")
            if story != "container cleaned":
                self.probed(container, CONTAINER)
        self.params[name] = node["params"]
        if self.is_live and story in LIVE_STATES:
            return  # A connection that is lost is not running, and has not failed.
        if story == "unreached":
            self.failed(host, name, "start")
        elif story not in ("stopped", "unconnected"):
            self.started(host, name)
        if story in ("failed", "fenced"):
            self.failed(host, name, "monitor")
        if story == "fenced":
            self.entry(host, name).append(Operation("stop"))
            del self.entry(host, name)[1]
        if story == "migrating":
            self.migrating(host, name)
        self.probed(name, CONNECTION)

    def node_make(self, status: ET.Element, node: Node) -> None:
        super().node_make(status, node)
        if "kind" in node:
            element = status[-1]
            for word in ("crmd", "join", "expected"):
                del element.attrib[word]
            element.set("remote_node", "true")
            if self.is_live:
                element.set("muster-remote-state",
                            self.make.pick(LIVE_STATES.get(node["story"], ["online"])))
            if node["story"] == "fenced":
                element.set("node_fenced", str(NOW_S - 5))
