# SPDX-License-Identifier: GPL-2.0-or-later
"""Makes up clusters with bundles: a configuration, the history of a cluster that runs it, and a
few things that have happened since.

The parameters of containers are written here a second time, from Pacemaker's documentation. If
their digests differed from a scheduler's, that scheduler would restart every replica."""

import dataclasses
import xml.etree.ElementTree as ET

import lots
import more_bundles
from draft import Draft
from generate_history import NOW_S, STATES, UUID, digest

DUMMY = {"class": "ocf", "provider": "pacemaker", "type": "Dummy"}
STATEFUL = {**DUMMY, "type": "Stateful"}
REMOTE = {**DUMMY, "type": "remote"}
KEY = "/etc/pacemaker/authkey"
MORE_SEED_MIN = 250001  # From here on, a cluster gets additions from more_bundles.py.


def heartbeat(name: str) -> dict[str, str]:
    return {"class": "ocf", "provider": "heartbeat", "type": name}


@dataclasses.dataclass
class Part:
    """A primitive as its history knows it."""
    id: str
    agent: dict[str, str]
    params: dict[str, str] = dataclasses.field(default_factory=dict)
    interval_s: int = 0  # Of its monitor; 0: it has none.
    timeout_s: int = 20
    more: dict[str, str] = dataclasses.field(default_factory=dict)  # For its <lrm_resource>.


@dataclasses.dataclass
class Bundle:
    id: str
    runtime: str
    replicas: int
    per_host: int
    network: str | None  # The first three numbers of its addresses.
    port: int
    has_primitive: bool
    is_promotable: bool
    has_mappings: bool
    on_host: bool  # container-attribute-target=host

    def options(self, number: int) -> tuple[str, str]:
        """The parameters run_opts and mount_points of a container."""
        name = f"{self.id}-{number}"
        address = f"{self.network}.{number + 1}:" if self.network else ""
        mounts = [f"/srv/{name}"] if self.has_mappings else []
        text = " --restart=no" if self.runtime == "docker" else ""
        text += f" -h {name}" if self.network else ""
        text += f" -e PCMK_stderr=1 -e PCMK_remote_port={self.port}"
        text += f" -v /srv/{name}:/data:rw" if self.has_mappings else ""
        if self.has_primitive:
            mounts.append(f"/var/log/pacemaker/bundles/{name}")
            text += f" -v {KEY}:{KEY} -v {mounts[-1]}:/var/log"
        text += f" -p {address}80:8080" if self.has_mappings else ""
        text += f" -p {address}{self.port}:{self.port}" if self.has_primitive else ""
        text += " "
        for other in range(self.replicas if self.network else 0):
            text += f" --add-host={self.id}-{other}:{self.network}.{other + 1}"
        return text, ",".join(mounts)

    def container(self, number: int) -> Part:
        options, mounts = self.options(number)
        params = {"image": "image:1", "allow_pull": "true", "force_kill": "false",
                  "reuse": "false", "run_opts": options, "mount_points": mounts,
                  "monitor_cmd": "/bin/true"}
        if self.has_primitive:
            params["run_cmd"] = "/usr/sbin/pacemaker-remoted"
        return Part(f"{self.id}-{self.runtime}-{number}", heartbeat(self.runtime), params, 60)

    def address(self, number: int) -> Part:
        address = f"{self.network}.{number + 1}"
        return Part(f"{self.id}-ip-{address}", heartbeat("IPaddr2"),
                    {"ip": address, "cidr_netmask": "32"}, 60)

    def connection(self, number: int, host: str) -> Part:
        address = f"{self.network}.{number + 1}" if self.network else host
        return Part(f"{self.id}-{number}", REMOTE, {"addr": address, "port": str(self.port)},
                    30, 30, {"container": f"{self.id}-{self.runtime}-{number}"})

    def inner(self, number: int) -> Part:
        name = f"{self.id}-app" + (f":{number}" if self.per_host > 1 else "")
        return Part(name, STATEFUL if self.is_promotable else DUMMY, {}, 10)


class Cluster:
    def __init__(self, seed: int) -> None:
        self.lots = lots.Lots(f"bundles {seed}")
        self.cib = ET.Element("cib", {
            "crm_feature_set": "3.16.1", "validate-with": "pacemaker-3.9", "epoch": "1",
            "num_updates": "0", "admin_epoch": "0", "execution-date": str(NOW_S),
            "have-quorum": "1", "dc-uuid": "1"})
        configuration = ET.SubElement(self.cib, "configuration")
        for name in ("crm_config", "nodes", "resources", "constraints"):
            ET.SubElement(configuration, name)
        self.status = ET.SubElement(self.cib, "status")
        self.draft = Draft(self.cib, self.lots, "id")
        self.states: dict[str, ET.Element] = {}
        self.calls = 0
        self.members = [f"n{number}" for number in range(1, self.lots.between(2, 4) + 1)]
        self.remotes = ["far"] if self.lots.chance(0.15) else []
        self.fresh = self.members[-1] if self.lots.chance(0.1) else None  # Nothing is probed.
        self.failures = self.lots.pick([0, 0, 0.04, 0.1])
        self.promotable: list[str] = []
        self.nodes_make()
        names = [self.bundle_make(number) for number in range(self.lots.pick([1, 1, 2]))]
        names += [self.other_make(number) for number in range(self.lots.pick([0, 0, 1, 2]))]
        for _ in range(self.lots.pick([0, 1, 1, 2])):
            self.constraint_make(names)
        self.trouble_make()

    def state_add(self, name: str, node_id: str, **attributes: str) -> None:
        self.states[name] = ET.SubElement(self.status, "node_state", attributes, id=node_id,
                                          uname=name)
        ET.SubElement(ET.SubElement(self.states[name], "lrm", id=node_id), "lrm_resources")

    def nodes_make(self) -> None:
        self.draft.block_add(self.draft.section("crm_config"), "cluster_property_set",
                             {"stonith-enabled": "true"})
        for number, name in enumerate(self.members, 1):
            ET.SubElement(self.draft.section("nodes"), "node", id=str(number), uname=name)
            self.state_add(name, str(number),
                           **dict(zip(("in_ccm", "crmd", "join", "expected"), STATES["online"])))
        self.plain_add(Part("fence", {"class": "stonith", "type": "fence_dummy"}), ["n1"])
        for name in self.remotes:
            self.plain_add(Part(name, REMOTE), ["n1"])
            self.state_add(name, name, remote_node="true", in_ccm="true")

    def plain_add(self, part: Part, hosts: list[str], parent: ET.Element | None = None) -> None:
        ET.SubElement(self.draft.section("resources") if parent is None else parent, "primitive",
                      part.agent, id=part.id)
        self.history_add(part, hosts, may_fail=False)

    def op_add(self, record: ET.Element, part: Part, name: str, **facts: int) -> None:
        """'facts' are interval_s, rc and expected, each 0 by default."""
        interval_ms = facts.get("interval_s", 0) * 1000
        rc, expected = facts.get("rc", 0), facts.get("expected", 0)
        ending = f"monitor_{interval_ms}" if interval_ms else "last_0"
        self.calls += 1
        key = f"{self.calls}:1:{expected}:{UUID}"
        ET.SubElement(record, "lrm_rsc_op", {
            "id": f"{part.id}_{ending if rc == expected else 'last_failure_0'}",
            "operation_key": f"{part.id}_{name}_{interval_ms}", "operation": name,
            "crm_feature_set": "3.16.1", "transition-key": key,
            "transition-magic": f"0:{rc};{key}", "call-id": str(self.calls), "rc-code": str(rc),
            "op-status": "0", "interval": str(interval_ms), "last-rc-change": str(NOW_S - 100),
            "op-digest": digest(part.params, part.timeout_s * 1000 if interval_ms else None)})

    def record_add(self, part: Part, node: str) -> ET.Element:
        records = self.states[node].find("lrm/lrm_resources")
        assert records is not None
        return ET.SubElement(records, "lrm_resource", {**part.agent, **part.more}, id=part.id)

    def active_add(self, part: Part, node: str, is_promoted: bool, may_fail: bool) -> None:
        record = self.record_add(part, node)
        interval_s, rc = (part.interval_s + 1, 8) if is_promoted else (part.interval_s, 0)
        self.op_add(record, part, "promote" if is_promoted else "start")
        if part.interval_s:
            self.op_add(record, part, "monitor", interval_s=interval_s, rc=rc, expected=rc)
        if part.interval_s and may_fail and self.lots.chance(self.failures):
            self.op_add(record, part, "monitor", interval_s=interval_s, rc=1, expected=rc)
            self.draft.transient_set(self.states[node],
                                     f"fail-count-{part.id}#monitor_{interval_s * 1000}",
                                     self.lots.pick(["1", "1", "INFINITY"]))

    def history_add(self, part: Part, hosts: list[str], may_fail: bool = True) -> None:
        """It runs on 'hosts', and has been probed on the other nodes."""
        is_for_members = part.agent == REMOTE or part.agent["class"] == "stonith"
        for node in self.members + ([] if is_for_members else self.remotes):
            if node in hosts:
                self.active_add(part, node, False, may_fail)
            elif node != self.fresh:
                self.op_add(self.record_add(part, node), part, "monitor", rc=7, expected=7)

    def bundle_draw(self, number: int) -> Bundle:
        network = f"10.0.{number}" if self.lots.chance(0.5) else None
        has_primitive = self.lots.chance(0.8)
        return Bundle(
            id=f"box{number}", runtime=self.lots.pick(["docker", "podman"]),
            replicas=self.lots.between(1, 3),
            per_host=2 if network and self.lots.chance(0.2) else 1, network=network,
            port=3121 if network else 3130 + number, has_primitive=has_primitive,
            is_promotable=has_primitive and self.lots.chance(0.4),
            has_mappings=self.lots.chance(0.5), on_host=self.lots.chance(0.5))

    def bundle_write(self, bundle: Bundle) -> ET.Element:
        element = ET.SubElement(self.draft.section("resources"), "bundle", id=bundle.id)
        runtime = ET.SubElement(element, bundle.runtime, {
            "image": "image:1", "replicas": str(bundle.replicas),
            "replicas-per-host": str(bundle.per_host)})
        network = ET.SubElement(element, "network", {"ip-range-start": f"{bundle.network}.1"}
                                if bundle.network else {"control-port": str(bundle.port)})
        if bundle.has_mappings:
            ET.SubElement(network, "port-mapping", {"port": "80", "internal-port": "8080"},
                          id=self.draft.id())
            ET.SubElement(ET.SubElement(element, "storage"), "storage-mapping",
                          {"source-dir-root": "/srv", "target-dir": "/data", "options": "rw"},
                          id=self.draft.id())
        if not bundle.has_primitive:
            return element
        inner = ET.SubElement(element, "primitive", bundle.inner(0).agent, id=f"{bundle.id}-app")
        operations = ET.SubElement(inner, "operations")
        ET.SubElement(operations, "op", id=self.draft.id(), name="monitor", interval="10s")
        if bundle.is_promotable:
            runtime.set("promoted-max", "1")
            self.promotable.append(bundle.id)
            ET.SubElement(operations, "op", id=self.draft.id(), name="monitor", interval="11s",
                          role="Promoted")
        if bundle.on_host:
            self.draft.pair_set(inner, "meta_attributes", "container-attribute-target", "host")
        if self.lots.chance(0.3):
            self.draft.pair_set(inner, "meta_attributes", "notify", "true")
        return element

    def replica_settle(self, bundle: Bundle, number: int, host: str | None) -> None:
        hosts = [host] if host else []
        self.history_add(bundle.container(number), hosts)
        if bundle.network:
            self.history_add(bundle.address(number), hosts)
        if not bundle.has_primitive:
            return
        self.history_add(bundle.connection(number, host or "#uname"),
                         ["n1"] if host in self.remotes else hosts)
        if host:
            node = f"{bundle.id}-{number}"
            self.state_add(node, node, remote_node="true", in_ccm="true")
            self.active_add(bundle.inner(number), node, bundle.is_promotable and number == 0, True)
        if host and bundle.is_promotable:
            self.draft.transient_set(self.states[host if bundle.on_host else node],
                                     f"master-{bundle.inner(number).id}",
                                     str(self.lots.pick([1, 2, 3]) * 100 + 10 - number))

    def bundle_make(self, number: int) -> str:
        bundle = self.bundle_draw(number)
        element = self.bundle_write(bundle)
        usable = [node for node in self.members + self.remotes if node != self.fresh]
        free = self.lots.some(usable * bundle.per_host, 99)
        is_cold = self.lots.chance(0.2)
        for replica in range(0 if is_cold and self.lots.chance(0.5) else bundle.replicas):
            runs = free and not is_cold and self.lots.chance(0.9)
            self.replica_settle(bundle, replica, free.pop() if runs else None)
        for name, values, chance in (("target-role", ["Stopped"], 0.1),
                                     ("is-managed", ["false"], 0.04),
                                     ("interleave", ["true"], 0.3),
                                     ("resource-stickiness", ["1", "1000"], 0.3)):
            if self.lots.chance(chance):
                self.draft.pair_set(element, "meta_attributes", name, self.lots.pick(values))
        runtime = element.find(bundle.runtime)
        assert runtime is not None
        if self.lots.chance(0.06):
            runtime.set("image", "image:2")
        elif self.lots.chance(0.1):
            runtime.set("replicas", str(self.lots.between(1, 4)))
        return bundle.id

    def other_make(self, number: int) -> str:
        part = Part(f"app{number}", DUMMY)
        usable = [node for node in self.members if node != self.fresh]
        if self.lots.chance(0.5):
            self.plain_add(part, self.lots.some(usable, 0, 1))
            return part.id
        clone = ET.SubElement(self.draft.section("resources"), "clone", id=f"{part.id}-clone")
        self.draft.block_add(clone, "meta_attributes", {
            "interleave": self.lots.pick(["true", "false"]), "clone-max": len(self.members)})
        self.plain_add(part, usable if self.lots.chance(0.7) else [], clone)
        return f"{part.id}-clone"

    def constraint_make(self, names: list[str]) -> None:
        section = self.draft.section("constraints")
        score = self.lots.pick(["INFINITY", "INFINITY", "-INFINITY", "500"])
        if len(names) < 2 or self.lots.chance(0.3):
            ET.SubElement(section, "rsc_location", id=self.draft.id(), rsc=self.lots.pick(names),
                          node=self.lots.pick(self.members + self.remotes), score=score)
            return
        # Later resources depend on earlier ones, or all the other way round: there are no loops.
        first, then = sorted(self.lots.some(names, 2, 2), reverse=len(self.members) % 2 == 0)
        has_role = first in self.promotable and self.lots.chance(0.5)
        if self.lots.chance(0.5):
            ET.SubElement(section, "rsc_order",
                          {"first-action": "promote" if has_role else "start",
                           "then-action": "start"}, id=self.draft.id(), first=first, then=then,
                          kind=self.lots.pick(["Mandatory", "Mandatory", "Optional"]))
        else:
            ET.SubElement(section, "rsc_colocation",
                          {"with-rsc": first,
                           "with-rsc-role": "Promoted" if has_role else "Started"},
                          id=self.draft.id(), rsc=then, score=score)

    def trouble_make(self) -> None:
        state = self.states[self.lots.pick(self.members[1:])]
        kind = self.lots.below(10)
        if kind < 2:
            state.attrib.update(zip(("in_ccm", "crmd", "join", "expected"), STATES["lost"]))
        elif kind == 2:
            self.draft.transient_set(state, "standby", "on")
        elif kind == 3:
            self.draft.transient_set(state, "shutdown", str(NOW_S))


def generate(seed: int) -> ET.Element:
    cib = Cluster(seed).cib
    if seed >= MORE_SEED_MIN:
        at = Draft(cib, lots.Lots(f"more bundles {seed}"), "more")
        for add in at.lots.some(more_bundles.ADDITIONS, 1, 3):
            add(at)
    return cib
