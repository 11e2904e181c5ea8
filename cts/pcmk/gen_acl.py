# SPDX-License-Identifier: GPL-2.0-or-later
"""Calls by users whom ACLs restrict (CIB_user)."""

import random
import xml.etree.ElementTree as ET

import gen_cib
from calls import Call, Sequence

TOOLS: list[str] = []
UNTESTED: dict[str, str] = {}

# "daemon" is a user and a group on every system.
USERS = ["ann", "ann", "bob", "bob", "daemon", "stranger", "root", "hacluster"]
XPATHS = ["/cib", "/cib", "/cib/configuration", "//resources", "//crm_config", "/cib/status", "//meta_attributes",
          "//nvpair[@name='target-role']", "//nvpair[@name='stonith-enabled']", "//constraints", "//nodes", "//acls",
          "//primitive[@id='web']", "//primitive/@description"]


def permission(rng: random.Random, name: str, is_old: bool) -> str:
    kind = rng.choice(["read", "write", "write", "deny"])
    reference, element_type = ("ref", "tag") if is_old else ("reference", "object-type")
    what = rng.choices([f'xpath="{rng.choice(XPATHS)}"', f'{reference}="{rng.choice(["web", "g", "web-meta"])}"',
                        f'{element_type}="{rng.choice(["primitive", "nvpair", "rsc_location", "cib"])}"',
                        f'{element_type}="primitive" attribute="description"'], [6, 2, 2, 1])[0]
    return f'<{kind} id="{name}" {what}/>' if is_old else f'<acl_permission id="{name}" kind="{kind}" {what}/>'


def acls(rng: random.Random, is_old: bool) -> str:
    reader = '<read id="read-all" xpath="/cib"/>' if is_old else (
        '<acl_permission id="read-all" kind="read" xpath="/cib"/>')
    parts = [f'<acl_role id="role0">{reader}</acl_role>']
    parts += [f'<acl_role id="role{role}">'
              + "".join(permission(rng, f"p{role}{number}", is_old) for number in range(rng.randrange(1, 4)))
              + "</acl_role>" for role in (1, 2, 3)]
    for name in ("ann", "bob", "daemon"):
        holder = "acl_user" if is_old else "acl_group" if name == "daemon" else "acl_target"
        roles = [0] * (rng.random() < 0.7) + rng.sample([1, 2, 3], rng.randrange(1, 3))
        content = "".join(f'<{"role_ref" if is_old else "role"} id="role{role}"/>' for role in roles)
        if is_old and rng.random() < 0.3:
            content = permission(rng, f"own-{name}", True)
        identity = f'id="{name}"' if is_old or rng.random() < 0.8 else f'id="the-{name}" name="{name}"'
        parts.append(f"<{holder} {identity}>{content}</{holder}>")
    return f'<acls>{"".join(parts)}</acls>'


def replacement(rng: random.Random, cib: ET.Element) -> Call:
    """What an editor does: it replaces a part of the CIB with a changed copy."""
    part = rng.choice([cib, cib[0], *cib[0][:4], cib[0][2], cib[0][2][0]])
    scope: list[str] = rng.choice([[], ["-o", part.tag]]) if part.tag != "primitive" else []
    return Call(["cibadmin", "--replace", *scope, "-X", gen_cib.text(gen_cib.mutate(rng, part))])


def other_tool(rng: random.Random) -> Call:
    meta = ["crm_resource", "-r", rng.choice(["web", "ip"]), "--meta"]
    return Call(rng.choice([
        ["crm_attribute", "-n", rng.choice(["stonith-enabled", "enable-acl", "cluster-delay"]),
         *rng.choice([["-v", "true"], ["-v", "false"], ["-G"], ["-D"]])],
        ["crm_attribute", "-N", "west", "-n", "ram", *rng.choice([["-v", "2048"], ["-G"], ["-D"]])],
        ["crm_attribute", "-N", "east", "-l", "reboot", "-n", "pingd", "-v", "1"],
        [*meta, "-p", "target-role", "-v", "Stopped"], [*meta, "-g", "target-role"], [*meta, "-d", "target-role"],
        ["crm_resource", "-r", "web", "--ban", "-N", "west"], ["crm_resource", "--list-raw"],
        ["crm_ticket", "-t", "site", "--grant", "--force"], ["crm_verify", "-L"]]))


def generate(rng: random.Random) -> Sequence:
    cib = gen_cib.full(rng)
    is_old = rng.random() < 0.2
    if is_old:
        cib.set("validate-with", "pacemaker-1.3")
    cib[0].append(ET.fromstring(acls(rng, is_old)))
    ET.SubElement(cib[0][0][0], "nvpair", id="cib-bootstrap-options-enable-acl", name="enable-acl",
                  value="true" if rng.random() < 0.9 else "false")
    files: dict[str, str] = {}
    calls = []
    for _ in range(rng.randrange(6, 16)):
        kind, user = rng.randrange(20), rng.choice(USERS)
        call = (gen_cib.query(rng) if kind < 4 else gen_cib.change(rng, files) if kind < 8
                else gen_cib.whole(rng, cib, files) if kind < 10 else replacement(rng, cib) if kind < 14
                else other_tool(rng))
        if kind == 19:
            form = rng.choice(["", "=text", "=color", "=namespace"])
            call = Call(["cibadmin", "-Q", f"--show-access{form}", "-U", user])
        elif call.argv[0] == "cibadmin" and rng.random() < 0.15:
            call.argv += ["--user", user]
        else:
            call.env["CIB_user"] = user
        calls.append(call)
    return Sequence(gen_cib.text(cib), calls, rng.random() < 0.3, files)
