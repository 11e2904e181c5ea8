#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Writes a CIB with five members and many remote nodes to standard output, in the state that a
running Muster cluster reports. Without options there is nothing to do."""

import argparse
import hashlib

MEMBERS = [f"node{i}" for i in range(1, 6)]
DUMMY = 'class="ocf" provider="pacemaker" type="Dummy"'
CONNECTION = 'class="ocf" provider="pacemaker" type="remote"'
DEVICE = 'class="stonith" type="fence_dummy"'
UUID = "11111111-2222-3333-4444-555555555555"


def operation(name: str, task: str, interval_ms: int, result: int) -> str:
    timeout = ' CRM_meta_timeout="20000"' if interval_ms else ""
    digest = hashlib.md5(f" <parameters{timeout}/>\n".encode()).hexdigest()
    entry = f"monitor_{interval_ms}" if interval_ms else "last_0"
    return (f'<lrm_rsc_op id="{name}_{entry}" operation="{task}" interval="{interval_ms}" '
            f'call-id="{2 if interval_ms else 1}" rc-code="{result}" op-status="0" '
            f'transition-key="1:1:{result}:{UUID}" op-digest="{digest}"/>')


def record(name: str, agent: str, is_active: bool) -> str:
    inner = (operation(name, "start", 0, 0) + operation(name, "monitor", 10000, 0) if is_active
             else operation(name, "monitor", 0, 7))
    return f'<lrm_resource id="{name}" {agent}>{inner}</lrm_resource>'


def primitive(name: str, agent: str) -> str:
    return (f'<primitive id="{name}" {agent}><operations><op id="{name}-monitor" name="monitor" '
            'interval="10s"/></operations></primitive>')


def configuration(args: argparse.Namespace, remotes: list[str], services: list[str]) -> None:
    print('<configuration><crm_config/><nodes>')
    for number, member in enumerate(MEMBERS, 1):
        print(f'<node id="{number}" uname="{member}"/>')
    print("</nodes><resources>", primitive("power", DEVICE))
    for remote in remotes:
        print(primitive(remote, CONNECTION))
    for name in services:
        text = primitive(name, DUMMY)
        print(f'<clone id="{name}-clone">{text}</clone>' if args.clones else text)
    print("</resources><constraints>")
    for number, name in enumerate(services if args.pinned else []):
        print(f'<rsc_location id="{name}-place" rsc="{name}" score="INFINITY" '
              f'node="{remotes[number % len(remotes)]}" resource-discovery="exclusive"/>')
    print('</constraints><rsc_defaults><meta_attributes id="defaults"><nvpair id="stay" '
          'name="resource-stickiness" value="1"/></meta_attributes></rsc_defaults></configuration>')


def state(attributes: str, records: list[str]) -> None:
    print(f"<node_state {attributes}><lrm><lrm_resources>", *records,
          "</lrm_resources></lrm></node_state>", sep="\n")


def status(args: argparse.Namespace, remotes: list[str], services: list[str]) -> None:
    print("<status>")
    for at, member in enumerate(MEMBERS):
        is_lost = args.lost_member and member == MEMBERS[-1]
        words = ('in_ccm="false" crmd="offline" join="down"' if is_lost
                 else 'in_ccm="true" crmd="online" join="member"')
        records = [record("power", DEVICE, at == 0)]
        records += [record(remote, CONNECTION, True) for remote in remotes[at::len(MEMBERS)]
                    if not is_lost and remote not in remotes[:args.lost]]
        records += [record(name, DUMMY, args.clones) for name in services
                    if not args.pinned and not args.cold]
        state(f'id="{at + 1}" uname="{member}" {words} expected="member"', records)
    for at, remote in enumerate(remotes):
        is_held = args.lost_member and at % len(MEMBERS) == len(MEMBERS) - 1
        word = "unclean" if at < args.lost else "held" if is_held else "online"
        own = set(services[at::len(remotes)])
        state(f'id="{remote}" uname="{remote}" remote_node="true" muster-remote-state="{word}"',
              [record(name, DUMMY, args.clones or name in own) for name in services
               if not args.cold and (name in own or not args.pinned)])
    print("</status>")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("services", type=int)
    parser.add_argument("remotes", type=int)
    parser.add_argument("--clones", action="store_true", help="each service runs on all nodes")
    parser.add_argument("--pinned", action="store_true",
                        help="each service may run, and is probed, on one node only")
    parser.add_argument("--cold", action="store_true", help="no service has been probed yet")
    parser.add_argument("--lost", type=int, default=0, help="so many remote nodes are unclean")
    parser.add_argument("--lost-member", action="store_true",
                        help="a member is lost, and its connections with it")
    args = parser.parse_args()
    remotes = [f"worker{i + 1}" for i in range(args.remotes)]
    services = [f"service{i + 1}" for i in range(args.services)]
    print('<cib admin_epoch="0" epoch="1" num_updates="0" have-quorum="1" dc-uuid="1" '
          'crm_feature_set="3.16.1" validate-with="pacemaker-3.9" execution-date="1600000000">')
    configuration(args, remotes, services)
    status(args, remotes, services)
    print("</cib>")


if __name__ == "__main__":
    main()
