# SPDX-License-Identifier: GPL-2.0-or-later
"""Calls of cibadmin, crm_shadow, crm_diff and crm_verify."""

import copy
import random
import xml.etree.ElementTree as ET

from calls import EMPTY, Call, Sequence

TOOLS = ["cibadmin", "crm_shadow", "crm_diff", "crm_verify"]
UNTESTED: dict[str, str] = {}

DUMMY = 'class="ocf" provider="heartbeat" type="Dummy"'


def pairs(tag: str, stem: str, **values: str) -> str:
    return (f'<{tag} id="{stem}">' + "".join(
        f'<nvpair id="{stem}-{name}" name="{name.replace("_", "-")}" value="{value}"/>'
        for name, value in values.items()) + f"</{tag}>")


# What a section of the full CIB holds, and what else can be put there.
PRESENT = {
    "crm_config": [pairs("cluster_property_set", "cib-bootstrap-options", stonith_enabled="false",
                         batch_limit="5")],
    "nodes": ['<node id="1" uname="east"/>',
              f'<node id="2" uname="west">{pairs("instance_attributes", "nodes-2", ram="1024")}</node>'],
    "resources": [
        f'<primitive id="web" {DUMMY}>{pairs("meta_attributes", "web-meta", target_role="Started", priority="3")}'
        '<operations><op id="web-monitor" name="monitor" interval="10s"/></operations></primitive>',
        f'<group id="g"><primitive id="ip" {DUMMY}/><primitive id="fs" {DUMMY} description="it\'s ours"/></group>',
        f'<clone id="all"><primitive id="ping" {DUMMY}/>{pairs("meta_attributes", "all-meta", clone_max="2")}'
        '</clone>'],
    "constraints": ['<rsc_location id="near" rsc="web" node="east" score="50"/>',
                    '<rsc_order id="first" first="g" then="web" kind="Mandatory"/>'],
    "rsc_defaults": [pairs("meta_attributes", "rsc-options", resource_stickiness="100")],
    "status": ['<node_state id="1" uname="east" in_ccm="true" crmd="online" join="member" expected="member">'
               f'<transient_attributes id="1">{pairs("instance_attributes", "status-1", pingd="100")}'
               '</transient_attributes></node_state>'],
}
ABSENT = {
    "crm_config": [pairs("cluster_property_set", "more", **{name: value}) for name, value in (
        ("no_quorum_policy", "ignore"), ("no_quorum_policy", "maybe"), ("stonith_action", "poweroff"),
        ("default_resource_stickiness", "5"), ("maintenance_mode", "true"), ("own", "x"))],
    "nodes": ['<node id="3" uname="north" type="member"/>', '<node id="4" uname="south" type="normal"/>'],
    "resources": [
        f'<primitive id="db" {DUMMY}/>', '<primitive id="fence" class="stonith" type="fence_xvm"/>',
        f'<template id="base" {DUMMY}/>', '<primitive id="derived" template="base"/>',
        f'<master id="ms"><primitive id="st" {DUMMY}/></master>', '<group id="hollow"/>',
        '<bundle id="box"><podman image="i" replicas="2"/><network control-port="3121"/></bundle>',
        f'<primitive id="shared" {DUMMY}><meta_attributes id-ref="web-meta"/></primitive>',
        f'<primitive id="twice" {DUMMY}><operations><op id="m1" name="monitor" interval="60"/>'
        '<op id="m2" name="monitor" interval="1min" role="Promoted"/></operations></primitive>',
        f'<primitive id="needy" {DUMMY}>{pairs("meta_attributes", "needy-meta", requires="fencing")}</primitive>'],
    "constraints": [
        '<rsc_colocation id="with" rsc="web" with-rsc="g" score="INFINITY"/>',
        '<rsc_order id="old" first="all" then="web" score="0"/>',
        '<rsc_ticket id="site" rsc="web" ticket="t" loss-policy="fence"/>',
        '<rsc_location id="when" rsc="web"><rule id="r" score="-INFINITY"><expression id="e" attribute="#uname" '
        'operation="eq" value="west"/><date_expression id="d" operation="lt" end="2001-01-01"/></rule></rsc_location>',
        '<rsc_order id="chain"><resource_set id="set" sequential="true"><resource_ref id="web"/>'
        '<resource_ref id="all"/></resource_set></rsc_order>'],
    "op_defaults": [pairs("meta_attributes", "op-options", timeout="30s")],
    "tags": ['<tag id="both"><obj_ref id="web"/><obj_ref id="g"/></tag>'],
    "alerts": ['<alert id="mail" path="/bin/true"><recipient id="to" value="root"/></alert>'],
    "fencing-topology": ['<fencing-level id="level" target="east" index="1" devices="fence"/>'],
    "acls": ['<acl_role id="look"><acl_permission id="see" kind="read" xpath="//*[@id=\'web\']"/></acl_role>'],
    "status": ['<node_state id="2" uname="west" in_ccm="false"/>', '<tickets><ticket_state id="t"/></tickets>'],
}
# What schema 3.0 removed.
LEGACY = {
    "crm_config": [pairs("cluster_property_set", f"old-{name}", **{name: value}) for name, value in (
        ("default_resource_stickiness", "5"), ("default_action_timeout", "20s"), ("expected_quorum_votes", "2"),
        ("is_managed_default", "true"), ("cluster_infrastructure", "cman"))],
    "nodes": ['<node id="5" uname="old" type="normal"/>'],
    "resources": [
        f'<primitive id="aged" {DUMMY}><operations><op id="aged-start" name="start" interval="0" requires="nothing"/>'
        '</operations></primitive>',
        f'<primitive id="dated" {DUMMY}><operations><op id="dated-start" name="start" interval="0">'
        f'{pairs("meta_attributes", "dated-meta", requires="quorum", timeout="9")}</op></operations></primitive>',
        f'<primitive id="ruled" {DUMMY}><operations><op id="ruled-start" name="start" interval="0">'
        '<instance_attributes id="ruled-set"><rule id="ruled-rule" score="1"><date_expression id="ruled-date" '
        'operation="gt" start="2001-01-01"/></rule><nvpair id="ruled-requires" name="requires" value="nothing"/>'
        '<nvpair id="ruled-timeout" name="timeout" value="5"/></instance_attributes></op></operations></primitive>'],
}
XPATHS = ["//primitive", "//primitive[@id='web']", "//nvpair[@name='target-role']", "//nvpair", "/cib", "//op/@id",
          "/cib/configuration/resources", "//node_state", "//nosuch", "//rsc_location", "//meta_attributes", "//a[",
          "//node[@uname='west']", "//transient_attributes", "//group/primitive[2]", "//constraints/*"]
SCHEMAS = ["pacemaker-1.2", "pacemaker-2.0", "pacemaker-2.10", "pacemaker-3.0", "pacemaker-3.7", "none",
           "pacemaker-next", "pacemaker-9999.0"]
UPDATES = ['<cib admin_epoch="admin_epoch++"/>', '<cib epoch="epoch+=10"/>', '<cib epoch="0"/>', '<cib dc-uuid="1"/>',
           '<cib crm_feature_set="9.0.0"/>', '<nvpair id="web-meta-priority" value="value++"/>',
           '<nvpair id="status-1-pingd" value="value+=-30"/>', '<rsc_location id="near" score="score+=INFINITY"/>',
           '<op name="monitor"/>', '<primitive id="web"/>', '<node_state id="1" crmd="offline"/>']


def full(rng: random.Random) -> ET.Element:
    cib = ET.fromstring(EMPTY)
    cib.attrib.update(crm_feature_set="3.16.1", epoch=str(rng.randrange(1, 9)), num_updates=str(rng.randrange(3)))
    for name, members in PRESENT.items():
        section = cib.find(f".//{name}")
        if section is None:
            section = ET.SubElement(cib[0], name)
        section.extend(ET.fromstring(member) for member in members)
    return cib


def text(element: ET.Element) -> str:
    return ET.tostring(element, encoding="unicode")


def mutate(rng: random.Random, top: ET.Element) -> ET.Element:
    """Returns a copy with one change, which may make it invalid."""
    top = copy.deepcopy(top)
    element = rng.choice([one for one in top.iter() if one.tag != "cib" and isinstance(one.tag, str)])
    names = list(element.attrib)
    kind = rng.randrange(9)
    if kind == 0 and names:
        del element.attrib[rng.choice(names)]
    elif kind == 1 and names:
        element.set(rng.choice(names), rng.choice(["web", "7", "other", "two words"]))
    elif kind == 2 and len(element):
        element.remove(rng.choice(list(element)))
    elif kind == 3:
        element[:] = rng.sample(list(element), len(element))
    elif kind == 4:
        element.append(ET.fromstring(rng.choice(ABSENT.get(element.tag, ['<unknown id="u"/>']))))
    elif kind == 5 and top.tag == "cib":
        element.insert(rng.randrange(len(element) + 1), ET.Comment(" note "))
    elif kind == 6:
        element.attrib = dict(reversed(element.attrib.items()))
    else:
        for one in top.iter():
            if one.tag in ("primitive", "nvpair") and rng.random() < 0.3:
                one.set("description" if one.tag == "primitive" else "value", "2")
    return top


def variant(rng: random.Random, cib: ET.Element) -> ET.Element:
    for _ in range(rng.randrange(1, 4)):
        cib = mutate(rng, cib)
    cib.set("epoch", str(max(0, int(cib.get("epoch", "0")) + rng.choice([-1, 0, 1, 20, 20]))))
    return cib


def option(rng: random.Random, short: str, long: str, value: str | None = None) -> list[str]:
    if value is None:
        return [rng.choice([f"-{short}", f"--{long}"])]
    return rng.choice([[f"-{short}", value], [f"--{long}", value], [f"--{long}={value}"]])


def sometimes(rng: random.Random, share: float, words: list[str]) -> list[str]:
    return words if rng.random() < share else []


def weighted(rng: random.Random, choices: list[list[str]], weights: list[int]) -> list[str]:
    return rng.choices(choices, weights)[0]


def with_input(rng: random.Random, argv: list[str], xml: str, files: dict[str, str]) -> Call:
    kind = rng.randrange(60)
    if kind == 0:
        return Call(argv + rng.choice([[], ["-x", "nosuch.xml"], ["-X", "no xml"], ["-p"]]))
    if kind < 8:
        return Call(argv + option(rng, "p", "xml-pipe"), stdin=xml)
    if kind < 16:
        name = f"input{len(files)}.xml"
        files[name] = xml
        return Call(argv + option(rng, "x", "xml-file", name))
    return Call(argv + option(rng, "X", "xml-text", xml))


def query(rng: random.Random) -> Call:
    where: list[str] = rng.choice([
        [], option(rng, "o", "scope", rng.choice([*ABSENT, "configuration", "all", "nosuch"])),
        option(rng, "A", "xpath", rng.choice(XPATHS)) + sometimes(rng, 0.3, option(rng, "e", "node-path"))])
    return Call(["cibadmin", *option(rng, "Q", "query"), *where, *sometimes(rng, 0.2, option(rng, "n", "no-children"))])


def change(rng: random.Random, files: dict[str, str]) -> Call:
    short, long = rng.choice([("C", "create"), ("M", "modify"), ("M", "modify"), ("R", "replace"), ("D", "delete")])
    source = ABSENT if rng.random() < (0.8 if short == "C" else 0.3) else PRESENT
    scope = rng.choice(list(source))
    element = ET.fromstring(rng.choice(source[scope]))
    if short != "C" and rng.random() < 0.3:
        element = rng.choice(list(element.iter()))
    xml = text(mutate(rng, element) if rng.random() < 0.4 else element)
    if rng.random() < 0.15:
        xml = f"<{scope}>{xml}</{scope}>"
    where = weighted(
        rng, [option(rng, "o", "scope", scope), [], ["-o", "configuration"],
              option(rng, "A", "xpath", rng.choice([f"//{element.tag}", rng.choice(XPATHS)]))], [12, 4, 1, 2])
    if rng.random() < 0.2:
        xml, where = rng.choice(UPDATES + [f'<cib validate-with="{rng.choice(SCHEMAS)}"/>'] * 3), []
    create = sometimes(rng, 0.4 if short == "M" else 0.03, option(rng, "c", "allow-create"))
    return with_input(rng, ["cibadmin", *option(rng, short, long), *where, *create], xml, files)


def patch(rng: random.Random, cib: ET.Element) -> str:
    version = "".join(f'<{name} admin_epoch="0" epoch="{int(cib.attrib["epoch"]) + ahead}" '
                      f'num_updates="{cib.get("num_updates")}"/>' for name, ahead in (("source", 0), ("target", 1)))
    top = "/cib/configuration"
    changes = [
        f'<change operation="delete" path="{top}/constraints/rsc_location[@id=\'near\']"/>',
        f'<change operation="create" path="{top}/resources" position="1"><primitive id="new" {DUMMY}/></change>',
        f'<change operation="move" path="{top}/nodes/node[@id=\'2\']" position="0"/>',
        f'<change operation="modify" path="{top}/nodes/node[@id=\'1\']"><change-list><change-attr name="type" '
        'operation="set" value="member"/></change-list><change-result><node id="1" uname="east" type="member"/>'
        '</change-result></change>',
        '<change operation="delete" path="/cib/status/node_state[@id=\'1\']"/>']
    return (f'<diff format="2">{rng.choice(["", f"<version>{version}</version>"])}'
            f'{"".join(rng.sample(changes, rng.randrange(1, 4)))}</diff>')


def whole(rng: random.Random, cib: ET.Element, files: dict[str, str]) -> Call:
    """A call of cibadmin that is not about one element."""
    force = sometimes(rng, 0.85, option(rng, "f", "force"))
    other = text(variant(rng, cib))
    return rng.choice([
        lambda: Call(["cibadmin", *option(rng, "E", "erase"), *force]),
        lambda: Call(["cibadmin", *option(rng, "B", "bump")]),
        lambda: Call(["cibadmin", *option(rng, "u", "upgrade"), *force]),
        lambda: Call(["cibadmin", *option(rng, "a", "empty"), *sometimes(rng, 0.5, [rng.choice(SCHEMAS)])]),
        lambda: Call(["cibadmin", *option(rng, "d", "delete-all"), "-A", rng.choice(XPATHS), *force]),
        lambda: Call(["cibadmin", "-D", "--xpath", rng.choice(XPATHS)]),
        lambda: with_input(rng, ["cibadmin", *option(rng, "5", "md5-sum")], other, files),
        lambda: with_input(rng, ["cibadmin", *option(rng, "6", "md5-sum-versioned")], other, files),
        lambda: with_input(rng, ["cibadmin", "-R"], other, files),
        lambda: with_input(rng, ["cibadmin", "-R", "-o", rng.choice([*PRESENT, "configuration"])], other, files),
        lambda: with_input(rng, ["cibadmin", *option(rng, "P", "patch")], patch(rng, cib), files),
        lambda: Call(["cibadmin", *rng.choice([
            ["--nosuch"], ["-f"], ["-Q", "extra"], ["-Q", "-S"], ["-Q", "--show-access=text", "-U", "root"]])]),
    ])()


def cibadmin(rng: random.Random, cib: ET.Element, files: dict[str, str]) -> Call:
    kind = rng.randrange(10)
    call = query(rng) if kind < 2 else change(rng, files) if kind < 7 else whole(rng, cib, files)
    call.argv += sometimes(rng, 0.1, rng.choice([
        option(rng, "s", "sync-call"), option(rng, "l", "local"), option(rng, "t", "timeout", "5"),
        option(rng, "N", "node", "east"), option(rng, "U", "user", "root"), option(rng, "V", "verbose")]))
    return call


def crm_shadow(rng: random.Random) -> Call:
    name = rng.choice(["work", "work", "work", "other"])
    command = rng.choice([
        option(rng, "w", "which"), option(rng, "p", "display"), option(rng, "E", "edit"), option(rng, "F", "file"),
        option(rng, "d", "diff"), ["--diff"], option(rng, "c", "create", name), option(rng, "r", "reset", name),
        option(rng, "e", "create-empty", name)
        + sometimes(rng, 0.4, option(rng, "v", "validate-with", rng.choice(SCHEMAS[:6]))),
        option(rng, "C", "commit", name) + sometimes(rng, 0.4, option(rng, "a", "all")),
        option(rng, "D", "delete", rng.choice([name, "other"])), option(rng, "s", "switch", name)])
    return Call(["crm_shadow", *command, *sometimes(rng, 0.7, option(rng, "f", "force")),
                 *sometimes(rng, 0.9, option(rng, "b", "batch")), *sometimes(rng, 0.03, option(rng, "V", "verbose"))],
                env=rng.choice([{}, {"EDITOR": "/bin/true"}]))


def crm_diff(rng: random.Random, cib: ET.Element, files: dict[str, str]) -> Call:
    old = text(rng.choice([cib, variant(rng, cib)]))
    new = text(variant(rng, cib))
    stem = f"diff{len(files)}"
    files.update({f"{stem}.old": old, f"{stem}.new": new, f"{stem}.patch": patch(rng, cib)})
    first = weighted(
        rng, [option(rng, "o", "original", f"{stem}.old"), option(rng, "O", "original-string", old),
              ["-o", "nosuch"], []], [20, 8, 1, 1])
    second = weighted(
        rng, [option(rng, "n", "new", f"{stem}.new"), option(rng, "N", "new-string", new),
              option(rng, "p", "patch", f"{stem}.patch"), option(rng, "s", "stdin"), []], [15, 5, 8, 1, 1])
    return Call(["crm_diff", *first, *second, *sometimes(rng, 0.25, option(rng, "c", "cib")),
                 *sometimes(rng, 0.25, option(rng, "u", "no-version")),
                 *sometimes(rng, 0.03, option(rng, "V", "verbose"))], stdin=new)


def crm_verify(rng: random.Random, cib: ET.Element, files: dict[str, str]) -> Call:
    argv = ["crm_verify", *sometimes(rng, 0.3, option(rng, "V", "verbose")), *sometimes(rng, 0.05, ["-VV"]),
            *sometimes(rng, 0.3, [f"--output-as={rng.choice(['xml', 'xml', 'text', 'none'])}"]),
            *sometimes(rng, 0.05, ["--output-to=result.txt"]),
            *sometimes(rng, 0.03, [rng.choice(["--text-fancy", "--xml-legacy", "--xml-simple-list",
                                               "--xml-substitute"])]),
            *sometimes(rng, 0.1, option(rng, "S", "save-xml", "saved.xml"))]
    if rng.random() < 0.5:
        return Call(argv + option(rng, "L", "live-check"))
    return with_input(rng, argv, text(rng.choices([cib, variant(rng, cib), cib[0]], [5, 10, 1])[0]), files)


def generate(rng: random.Random) -> Sequence:
    cib = full(rng)
    if rng.random() < 0.2:
        cib.set("validate-with", rng.choice(SCHEMAS[:7]))
    is_shadow = rng.random() < 0.4
    files: dict[str, str] = {}
    calls = []
    if rng.random() < 0.1:
        cib.set("validate-with", rng.choice(SCHEMAS[:3]))
        for section in cib[0]:
            section.extend(ET.fromstring(old) for old in LEGACY.get(section.tag, []) if rng.random() < 0.4)
        calls.append(Call(["cibadmin", "--upgrade", "--force"]))
    for _ in range(rng.randrange(6, 16)):
        kind = rng.random()
        calls.append(crm_diff(rng, cib, files) if kind < 0.12 else crm_verify(rng, cib, files) if kind < 0.24
                     else crm_shadow(rng) if kind < (0.55 if is_shadow else 0.28) else cibadmin(rng, cib, files))
    start = text(cib) if rng.random() < 0.85 else EMPTY
    return Sequence(start, calls, is_shadow, files)
