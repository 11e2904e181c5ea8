# SPDX-License-Identifier: GPL-2.0-or-later
"""Generates a CIB with a status section, for crm_mon and crm_simulate."""

import hashlib
import random
import xml.etree.ElementTree as ET
from dataclasses import dataclass

EPOCH = 1600000000
DUMMY = "ocf:heartbeat:Dummy"
AGENTS = [DUMMY, DUMMY, "ocf:pacemaker:Dummy", "systemd:cron"]


@dataclass
class Primitive:
    name: str
    agent: str


def add(parent: ET.Element, tag: str, **attributes: object) -> ET.Element:
    return ET.SubElement(parent, tag, {name.replace("_", "-"): str(value) for name, value in attributes.items()})


def pairs(parent: ET.Element, tag: str, values: dict[str, object]) -> None:
    if values:
        block = add(parent, tag, id=f"set-{parent.get('id', parent.tag)}-{tag}")
        for name, value in values.items():
            add(block, "nvpair", id=f"{block.get('id')}-{name}".replace("#", ".").replace(":", "."), name=name,
                value=value)


def agent_attributes(agent: str) -> dict[str, str]:
    words = agent.split(":")
    return dict(zip(["class", "provider", "type"] if len(words) == 3 else ["class", "type"], words))


def digest(agent: str, interval: int) -> str:
    """The op-digest of the parameters that Cluster gives to an agent."""
    parameters = ' CRM_meta_timeout="20000"' * bool(interval) + ' host_list="a b" multiplier="1000"' * (agent == "ping")
    return hashlib.md5(f" <parameters{parameters}/>\n".encode(), usedforsecurity=False).hexdigest()


class Cluster:
    """'is_cold' leaves out the histories; 'has_remote' allows remote nodes, guests and bundles."""

    def __init__(self, rng: random.Random, is_cold: bool = False, has_remote: bool = False) -> None:
        self.rng, self.is_cold = rng, is_cold
        self.cib = ET.Element("cib", {"crm_feature_set": "3.16.1", "validate-with": "pacemaker-3.9", "epoch": "7",
                                      "num_updates": "3", "admin_epoch": "0"})
        configuration = add(self.cib, "configuration")
        self.parts = {tag: add(configuration, tag) for tag in ("crm_config", "nodes", "resources", "constraints")}
        self.status = add(self.cib, "status")
        self.nodes = [f"node{number}" for number in range(1, rng.randint(2, 4))] + ["node10"] * self.chance(0.1)
        self.online: list[str] = []
        self.ids: list[str] = []  # Everything that --resource may name.
        self.tops: list[str] = []
        self.primitives: list[str] = []  # As an operation specification names them.
        self.histories: dict[str, ET.Element] = {}
        self.attributes: dict[str, dict[str, object]] = {}
        self.calls = 0
        self.recording = ""  # The node whose history is being written.
        self.options_add()
        self.nodes_add()
        self.resources_add(has_remote)
        self.constraints_add()
        tags = add(configuration, "tags")
        for name, ids in (("some-nodes", ["1"]), ("some-resources", rng.sample(self.tops, 2))):
            tag = add(tags, "tag", id=name)
            for one in ids:
                add(tag, "obj_ref", id=one)
        for state in self.status.iter("node_state"):
            if self.attributes.get(state.attrib["uname"]):
                pairs(add(state, "transient_attributes", id=state.get("id")), "instance_attributes",
                      self.attributes[state.attrib["uname"]])

    def text(self) -> str:
        ET.indent(self.cib)
        return ET.tostring(self.cib, encoding="unicode") + "\n"

    def chance(self, share: float) -> bool:
        return self.rng.random() < share

    def some(self, *choices: tuple[float, str, object]) -> dict[str, object]:
        return {name: value for share, name, value in choices if self.chance(share)}

    def options_add(self) -> None:
        self.has_fencing = self.chance(0.5)
        self.cib.set("have-quorum", "1" if self.chance(0.93) else "0")
        if self.chance(0.8):
            self.cib.set("dc-uuid", "1")
        pairs(self.parts["crm_config"], "cluster_property_set", {
            "stonith-enabled": str(self.has_fencing).lower(),
            **self.some((0.7, "dc-version", "2.1.5"), (0.7, "cluster-infrastructure", "corosync"),
                        (0.06, "maintenance-mode", "true"), (0.03, "stop-all-resources", "true"),
                        (0.04, "symmetric-cluster", "false"), (0.15, "node-health-strategy", "migrate-on-red"),
                        (0.2, "no-quorum-policy", self.rng.choice(["ignore", "freeze", "demote"])),
                        (0.1, "placement-strategy", "utilization"))})

    def state_add(self, name: str, node_id: str) -> ET.Element:
        state = add(self.status, "node_state", id=node_id, uname=name)
        self.attributes[name] = {}
        if not self.is_cold:
            self.histories[name] = add(add(state, "lrm", id=node_id), "lrm_resources")
        return state

    def nodes_add(self) -> None:
        for number, name in enumerate(self.nodes, 1):
            node = add(self.parts["nodes"], "node", id=number, uname=name)
            pairs(node, "instance_attributes", self.some((0.1, "standby", "on"), (0.06, "maintenance", "true"),
                                                         (0.4, "site", self.rng.choice(["east", "west"]))))
            pairs(node, "utilization", self.some((0.5, "cpu", 8)))
            fate = "up" if number == 1 else self.rng.choice(["up"] * 9 + ["down", "lost", "unseen"])
            if fate == "unseen":
                continue
            self.state_add(name, str(number)).attrib.update(
                in_ccm=str(fate == "up").lower(), crmd="online" if fate == "up" else "offline",
                join="member" if fate == "up" else "down", expected="down" if fate == "down" else "member")
            if fate != "down":
                self.online.append(name)
                self.attributes[name] = self.some(
                    (0.5, "#feature-set", self.rng.choice(["3.16.1", "3.16.1", "3.15.1"])),
                    (0.4, "pingd", self.rng.choice([0, 1000, 2000])),
                    (0.1, "#health-disk", self.rng.choice(["red", "yellow", "green"])))

    def record(self, history: ET.Element, task: str, interval: int, rc: int, expected: int) -> ET.Element:
        self.calls += 1
        name = history.attrib["id"]
        entry = "last_failure_0" if rc != expected else f"{task}_{interval}" if interval else "last_0"
        key = f"{self.calls}:1:{expected}:00000000-0000-0000-0000-000000000000"
        op = add(history, "lrm_rsc_op", id=f"{name}_{entry}", operation=task, interval=interval, call_id=self.calls,
                 rc_code=rc, op_status=0, transition_key=key, transition_magic=f"0:{rc};{key}",
                 last_rc_change=EPOCH + self.calls, exec_time=self.rng.choice([0, 12, 1500]), queue_time=0,
                 op_digest=digest(history.attrib["type"], interval))
        op.attrib.update(operation_key=f"{name}_{task}_{interval}", crm_feature_set="3.16.1",
                         on_node=self.recording)
        return op

    def failure_add(self, history: ET.Element, node: str, expected: int) -> None:
        task, interval = self.rng.choice([("monitor", 10000)] * 3 + [("start", 0), ("stop", 0)])
        op = self.record(history, task, interval, self.rng.choice([1, 7] if interval else [1]),
                         expected if interval else 0)
        op.set("exit-reason", self.rng.choices(["", "disk is full", "no <config>"], [5, 4, 1])[0])
        if op.get("rc-code") == "1" and self.chance(0.3):
            op.set("op-status", "2")
        suffix = f"{history.get('id')}#{task}_{interval}"
        self.attributes[node].update({f"fail-count-{suffix}": 1 if interval else "INFINITY",
                                      f"last-failure-{suffix}": EPOCH + self.calls})

    def history_add(self, one: Primitive, node: str, role: str, is_sound: bool = False) -> None:
        if node not in self.histories:
            return
        self.recording = node
        history = add(self.histories[node], "lrm_resource", id=one.name, **agent_attributes(one.agent))
        if role == "Stopped":
            self.record(history, "monitor", 0, 5 if not is_sound and self.chance(0.04) else 7, 7)
            return
        expected = 8 if role == "Promoted" else 0
        self.record(history, "promote" if expected else "start", 0, 0, 0)
        if not is_sound and self.chance(0.03):
            pending = self.record(history, "monitor", 10000, expected, expected)
            pending.attrib.update({"call-id": "-1", "rc-code": "193", "op-status": "-1"})
            return
        self.record(history, "monitor", 9000 if expected else 10000, expected, expected)
        if not is_sound and self.chance(0.08):
            self.failure_add(history, node, expected)

    def meta(self) -> dict[str, object]:
        return self.some((0.08, "target-role", "Stopped"), (0.03, "target-role", "Started"),
                         (0.05, "is-managed", "false"), (0.03, "maintenance", "true"), (0.04, "priority", 10),
                         (0.1, "migration-threshold", 3), (0.2, "resource-stickiness", 100))

    def primitive_add(self, parent: ET.Element, name: str, agent: str = "") -> Primitive:
        one = Primitive(name, agent or self.rng.choice(AGENTS))
        element = add(parent, "primitive", id=name, **agent_attributes(one.agent),
                      **self.some((0.2, "description", f"the {name} service")))
        operations = add(element, "operations")
        add(operations, "op", id=f"{name}-monitor", name="monitor", interval="10s",
            **self.some((0.08, "on_fail", self.rng.choice(["ignore", "block"]))))
        if one.agent.endswith("Stateful"):
            add(operations, "op", id=f"{name}-promoted", name="monitor", interval="9s", role="Promoted")
        if one.agent.endswith("ping"):
            pairs(element, "instance_attributes", {"host_list": "a b", "multiplier": 1000})
        pairs(element, "meta_attributes", self.meta() if self.chance(0.6) else {})
        pairs(element, "utilization", self.some((0.15, "cpu", 2)))
        self.ids.append(name)
        self.primitives.append(name)
        return one

    def top_add(self, tag: str, name: str, meta: dict[str, object]) -> ET.Element:
        element = add(self.parts["resources"], tag, id=name)
        pairs(element, "meta_attributes", {**self.meta(), **meta})
        self.ids.append(name)
        self.tops.append(name)
        return element

    def place(self, members: list[Primitive], roles: dict[str, str], is_sound: bool = False) -> None:
        """Runs the first members, usually all, on the nodes in 'roles', and probes the rest."""
        for node in self.online:
            active = len(members) if is_sound or self.chance(0.85) else self.rng.randrange(len(members))
            for index, one in enumerate(members):
                self.history_add(one, node, roles.get(node, "Stopped") if index < active else "Stopped", is_sound)

    def anywhere(self) -> dict[str, str]:
        return {self.rng.choice(self.online): "Started" for _ in range(1 + self.chance(0.03))}

    def single_add(self, name: str, agent: str = "") -> None:
        self.place([self.primitive_add(self.parts["resources"], name, agent)], self.anywhere())
        self.tops.append(name)

    def members_add(self, group: ET.Element, name: str) -> list[Primitive]:
        return [self.primitive_add(group, f"{name}{number}") for number in range(self.rng.randint(1, 3))]

    def clone_add(self, name: str) -> None:
        kind = self.rng.choice(["ping", "plain", "promotable", "promotable", "group", "unique"])
        clone = self.top_add("clone", f"{name}-clone", {
            **self.some((0.1, "notify", "true"), (0.15, "clone-max", 2), (0.2, "interleave", "true")),
            **({"promotable": "true"} if kind == "promotable" else {}),
            **({"globally-unique": "true"} if kind == "unique" else {})})
        roles = {node: "Started" for node in self.online if self.chance(0.85)}
        self.ids += [f"{name}:0", f"{name}:1"]
        first = len(self.primitives)
        self.instances_add(clone, name, kind, roles)
        if kind == "unique" or self.is_cold:
            self.primitives[first:] = [f"{one}:0" for one in self.primitives[first:]]

    def instances_add(self, clone: ET.Element, name: str, kind: str, roles: dict[str, str]) -> None:
        if kind == "group":
            self.ids.append(name)
            self.place(self.members_add(add(clone, "group", id=name), name), roles)
            return
        one = self.primitive_add(clone, name, {"ping": "ocf:pacemaker:ping",
                                               "promotable": "ocf:pacemaker:Stateful"}.get(kind, DUMMY))
        if kind == "unique":
            for number, node in enumerate(list(roles)[:2]):
                self.place([Primitive(f"{name}:{number}", one.agent)], {node: "Started"})
            return
        if kind == "promotable":
            for node in self.online:
                self.attributes[node][f"master-{name}"] = self.rng.choice([5, 10])
            roles.update({node: "Promoted" for node in list(roles)[:1]})
        self.place([one], roles)

    def remote_add(self, name: str, host: dict[str, str]) -> None:
        self.place([Primitive(name, "ocf:pacemaker:remote")], host, True)
        self.state_add(name, name).set("remote_node", "true")
        self.nodes.append(name)
        self.ids.append(name)

    def bundle_add(self) -> None:
        bundle = self.top_add("bundle", "box", {})
        replicas, has_address = self.rng.randint(1, 3), self.chance(0.7)
        docker = ET.Element("docker", image="box:latest", replicas=str(replicas))
        network = ET.Element("network", {"ip-range-start": "192.0.2.10"} if has_address else {"control-port": "9"})
        bundle.extend([docker, network])
        child = self.primitive_add(bundle, "boxed", DUMMY) if self.chance(0.8) else None
        self.ids += ["box-docker-0", "box-ip-192.0.2.10"]
        for number, node in enumerate(self.online[:replicas]):
            parts = [Primitive(f"box-ip-192.0.2.{10 + number}", "ocf:heartbeat:IPaddr2")] * has_address
            self.place(parts + [Primitive(f"box-docker-{number}", "ocf:heartbeat:docker")], {node: "Started"}, True)
            if child:
                self.remote_add(f"box-{number}", {node: "Started"})
                self.history_add(child, f"box-{number}", "Started")

    def resources_add(self, has_remote: bool) -> None:
        resources = self.parts["resources"]
        if self.has_fencing:
            self.single_add("fence", "stonith:fence_xvm")
        for name in self.rng.sample(["web", "db", "mail", "vip", "store"], self.rng.randint(2, 4)):
            kind = self.rng.choice(["single", "single", "group", "clone", "clone"])
            if kind == "single":
                self.single_add(name)
            elif kind == "group":
                self.place(self.members_add(self.top_add("group", name, {}), name), self.anywhere())
            else:
                self.clone_add(name)
        if self.chance(0.1):
            self.place([Primitive("removed", DUMMY)], self.anywhere(), True)
        if has_remote and self.chance(0.3):
            self.bundle_add()
            if self.chance(0.5):
                self.clone_add("late")
        if has_remote and self.chance(0.15):
            add(resources, "primitive", id="far", **agent_attributes("ocf:pacemaker:remote"))
            self.remote_add("far", {self.online[0]: "Started"} if self.chance(0.8) else {})
        if has_remote and self.chance(0.15):
            pairs(add(resources, "primitive", id="vm", **agent_attributes(DUMMY)), "meta_attributes",
                  {"remote-node": "guest"})
            self.place([Primitive("vm", DUMMY)], {self.online[0]: "Started"}, True)
            self.remote_add("guest", {self.online[0]: "Started"})
            self.history_add(self.primitive_add(resources, "inside"), "guest", "Started")

    def constraints_add(self) -> None:
        constraints = self.parts["constraints"]
        for number in range(self.rng.randint(0, 3)):
            name, score = self.rng.choice(["cli-ban", "avoid"]), self.rng.choice(["-INFINITY", "-50", "200"])
            location = add(constraints, "rsc_location", id=f"{name}-{number}", rsc=self.rng.choice(self.tops))
            if self.chance(0.3):
                add(add(location, "rule", id=f"{name}-{number}-rule", score=score), "expression",
                    id=f"{name}-{number}-site", attribute="site", operation="eq", value="east")
            else:
                location.attrib.update(node=self.rng.choice(self.nodes), score=score)
        first, then = self.rng.sample(self.tops, 2)
        if self.chance(0.3):
            add(constraints, "rsc_order", id="order", first=first, then=then)
        if self.chance(0.3):
            add(constraints, "rsc_colocation", id="together", rsc=then, with_rsc=first, score="INFINITY")
        if self.chance(0.2):
            add(constraints, "rsc_ticket", id="needs-ticket", rsc=then, ticket="site-a")
        if self.chance(0.3):
            add(add(self.status, "tickets"), "ticket_state", id="site-a", granted=str(self.chance(0.7)).lower(),
                **self.some((0.5, "last_granted", EPOCH), (0.2, "standby", "true")))


def option(rng: random.Random, short: str, long: str, value: str = "") -> list[str]:
    """One option, in any of its spellings."""
    if short and rng.random() < 0.5:
        return [f"-{short}", value] if value else [f"-{short}"]
    return rng.choice([[f"--{long}={value}"], [f"--{long}", value]]) if value else [f"--{long}"]
