# SPDX-License-Identifier: GPL-2.0-or-later
"""Calls of crm_attribute, crm_standby, crm_master, crmadmin, crm_node and attrd_updater.

Pacemaker asks a daemon for the local node's name unless an agent's environment has it, and for
everything that crm_node and attrd_updater do. No call here lets it get that far."""

import random

from calls import Call, Sequence
from spelling import common_options, option

TOOLS = ["crm_attribute", "crm_standby", "crm_master", "crmadmin", "crm_node", "attrd_updater"]
UNTESTED = {f"{tool} --{name}": "needs a running cluster" for tool, names in {
    "crmadmin": "status pacemakerd dc",
    "crm_node": "cluster-id list partition quorum name-for-id remove force",
    "attrd_updater": "name refresh"}.items() for name in names.split()}

ON_NODE = "OCF_RESKEY_CRM_meta_on_node"
NODES = ["east", "east", "east", "East", "West", "west", "WEST", "far", "guest", "nowhere"]
NAMES = {
    "crm_config": ["maintenance-mode", "cluster-delay", "batch-limit", "stonith-enabled", "db_REPL_INFO"],
    "rsc_defaults": ["resource-stickiness", "migration-threshold"], "op_defaults": ["timeout", "record-pending"],
    "tickets": ["owner", "expires"], "utilization": ["cpu", "memory"],
    "node": ["rack", "rack", "pingd", "pingd", "standby", "ram", "fail-count-db#start_0", "master-db"]}
VALUES = ["1", "5", "true", "false", "60s", "-INFINITY", "-10", "", "two words", "a<b&\"c'", "value++", "value++",
          "value+=2", "value+=-3"]
ACLS = """<acls><acl_target id="reader"><role id="read"/></acl_target><acl_target id="nobody"/>
<acl_target id="operator"><role id="read"/><role id="edit-nodes"/></acl_target>
<acl_role id="read"><acl_permission id="read-all" kind="read" xpath="/cib"/></acl_role>
<acl_role id="edit-nodes"><acl_permission id="write-nodes" kind="write" xpath="//nodes"/></acl_role></acls>"""


def pair_set(tag: str, name: str, values: dict[str, str]) -> str:
    pairs = "".join(f'<nvpair id="{name}-{key.replace("#", ".")}" name="{key}" value="{value}"/>'
                    for key, value in values.items())
    return f'<{tag} id="{name}">{pairs}</{tag}>'


def cib(rng: random.Random, has_acls: bool) -> str:
    def maybe(text: str) -> str:
        return text if rng.random() < 0.6 else ""

    properties = pair_set("cluster_property_set", "cib-bootstrap-options", {
        "batch-limit": "10", "stonith-enabled": "false", "enable-acl": str(has_acls).lower()})
    transient = pair_set("instance_attributes", "status-1", {
        "pingd": "100", "master-db": "5", "fail-count-db#start_0": "2"})
    guest = pair_set("meta_attributes", "vm-meta", {"remote-node": "guest"})
    return f"""<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="3" num_updates="7" admin_epoch="0">
<configuration><crm_config>{properties if has_acls else maybe(properties)}
{maybe(pair_set("cluster_property_set", "extra", {"batch-limit": "20"}))}</crm_config><nodes>
<node id="1" uname="east">{maybe(pair_set("instance_attributes", "nodes-1", {"rack": "1", "ram": "64"}))}
{maybe(pair_set("instance_attributes", "east-extra", {"rack": "2"}))}
{maybe(pair_set("utilization", "east-load", {"cpu": "4"}))}</node><node id="2" uname="West" type="member"/></nodes>
<resources>{maybe('<primitive id="far" class="ocf" provider="pacemaker" type="remote"/>')}
<primitive id="vm" class="ocf" provider="heartbeat" type="Dummy">{maybe(guest)}</primitive></resources><constraints/>
{maybe(f'<rsc_defaults>{pair_set("meta_attributes", "rsc-options", {"resource-stickiness": "1"})}</rsc_defaults>')}
{ACLS if has_acls else ""}</configuration><status><node_state id="1" uname="east" in_ccm="true" crmd="online">
{maybe(f'<transient_attributes id="1">{transient}</transient_attributes>')}</node_state>
{maybe('<node_state id="2" uname="West" in_ccm="true" crmd="online"/>')}
{maybe('<node_state id="far" uname="far" remote_node="true"/>')}</status></cib>
"""


def command(rng: random.Random, values: list[str]) -> list[str]:
    return rng.choice([[], option(rng, "-G --query"), option(rng, "-G --query --get-value"),
                       option(rng, "-D --delete"), option(rng, "-D --delete"),
                       *(option(rng, "-v -v --update --attr-value", rng.choice(values)) for _ in range(4))])


def place(rng: random.Random) -> tuple[list[list[str]], list[str]]:
    """Returns options that select a section, and names that suit it."""
    node = option(rng, "-N -N --node -U", rng.choice(NODES)) if rng.random() < 0.85 else []
    kind = rng.choice(["crm_config"] * 5 + ["nodes"] * 5 + ["status"] * 5 + ["promotion", "utilization", "tickets",
                                                                             "rsc_defaults", "op_defaults"])
    if rng.random() < 0.01:
        return [node, option(rng, "-t -l", "weekly")], NAMES["node"]
    if kind == "crm_config":
        return [option(rng, "-t --type", kind) if rng.random() < 0.4 else []], NAMES[kind]
    if kind == "promotion":
        return [node, rng.choice([["-p"], ["--promotion"], option(rng, "-p --promotion", "db")])], []
    if kind == "utilization":
        return [node, option(rng, "-z --utilization")], NAMES[kind]
    if kind in NAMES:
        return [option(rng, "-t --type", kind), node if kind != "tickets" else []], NAMES[kind]
    lifetime = rng.choice([kind, "forever" if kind == "nodes" else "reboot"])
    is_implied = kind == "nodes" and rng.random() < 0.5
    return [node, [] if is_implied else option(rng, "-l --lifetime -t --type", lifetime)], NAMES["node"]


def crm_attribute(rng: random.Random) -> Call:
    parts, names = place(rng)
    parts.append(command(rng, VALUES))
    name = rng.choice(names or ["master-db"])
    selector = rng.random()
    if selector < 0.12:
        parts.append(option(rng, "-P --pattern", rng.choice(["^r", "a", ".*", "^(ping|fail-count)", "nosuch"])))
    elif selector < 0.93 and names:
        parts.append(option(rng, "-n -n --name --attr-name", name))
    sets = ["cib-bootstrap-options", "extra", "nodes-1", "east-extra", "mine"]
    for spellings, value, share in (("-s --set-name", rng.choice(sets), 0.12), ("-d --default", "none", 0.15),
                                    ("-i --id --attr-id", f"{rng.choice(sets)}-{name.replace('#', '.')}", 0.08),
                                    ("-q --quiet -Q", None, 0.25)):
        parts.append(option(rng, spellings, value) if rng.random() < share else [])
    rng.shuffle(parts)
    env = {ON_NODE: "east", "OCF_RESOURCE_INSTANCE": rng.choice(["db", "db:1"])} if rng.random() < 0.5 else {}
    return Call(["crm_attribute", *(word for part in parts for word in part), *common_options(rng)], env=env)


def short_form(rng: random.Random) -> Call:
    tool = rng.choice(["crm_standby", "crm_master"])
    argv = [tool] + command(rng, ["on", "off", "true"] if tool == "crm_standby" else ["5", "-1", "INFINITY"])
    for spellings, value, share in (("-N --node", rng.choice(NODES), 0.7), ("-q --quiet", None, 0.3),
                                    ("-l --lifetime", rng.choice(["reboot", "forever"]), 0.5),
                                    ("-i --id", "my-id", 0.04), ("-V --verbose", None, 0.02),
                                    ("-r --resource", "db", 0.5 if tool == "crm_master" else 0)):
        argv += option(rng, spellings, value) if rng.random() < share else []
    return Call(argv, env={ON_NODE: "West", **({"OCF_RESOURCE_INSTANCE": "db"} if rng.random() < 0.9 else {})})


def crmadmin(rng: random.Random) -> Call:
    types = rng.choice([None, None, "all", "cluster", "guest", "remote", "guest,remote", "other"])
    argv = ["crmadmin"] + option(rng, "-N --nodes", types)
    for spellings, value, share in (("-q --quiet", None, 0.3), ("-B --bash-export", None, 0.2),
                                    ("-t --timeout", "30s", 0.1), ("-i --ipc-name", "me", 0.03)):
        argv += option(rng, spellings, value) if rng.random() < share else []
    return Call(argv + common_options(rng))


def without_daemon(rng: random.Random) -> Call:
    if rng.random() < 0.5:
        return Call(["crm_node", *option(rng, "-n --name"), *(["-Q"] if rng.random() < 0.5 else []),
                     *common_options(rng, has_formats=False)], env={ON_NODE: "east"})
    nameless = rng.choice([["-U", "1"], ["-B", "1", "-d", "5"], ["-Y"], ["-Q", "-A"], ["-D", "-N", "east"],
                           ["-U", "1", "-p", "-s", "mine", "-l", "reboot"]])
    return Call(["attrd_updater", *nameless, *common_options(rng)])


def generate(rng: random.Random) -> Sequence:
    has_acls = rng.random() < 0.15
    calls = [rng.choice([crm_attribute] * 20 + [short_form] * 5 + [crmadmin] * 2 + [without_daemon])(rng)
             for _ in range(20)]
    for call in calls:
        if has_acls and rng.random() < 0.7:
            call.env["CIB_user"] = rng.choice(["reader", "operator", "operator", "nobody", "root"])
        if rng.random() < 0.01:
            call.env |= {"CIB_file": "nosuch.xml", "CIB_shadow": "nosuch"}
    return Sequence(cib(rng, has_acls), calls, is_shadow=rng.random() < 0.3)
