# SPDX-License-Identifier: GPL-2.0-or-later
"""A lab of three nodes under Muster or Pacemaker, with the commands that engines.py lacks.

A fenced node stays off until the caller boots it.
"""

import contextlib
import re
from typing import Any, Iterator

import engines
from lab import DEADLINE_S, Lab


class Muster:
    engine: Any = engines.Muster()
    helpers = "/usr/libexec/muster/pcmk"
    properties = "stonith-enabled=true stonith-action=off"

    def __init__(self, trace: bool = False) -> None:
        self.lab = Lab(3, *self.engine.arguments, trace=trace, token_ms=3000)

    @contextlib.contextmanager
    def running(self) -> Iterator[Lab]:
        with self.lab:
            self.wait_for_members()
            self.prepare()
            yield self.lab

    def prepare(self) -> None:
        self.configure(f"property {self.properties}\n")

    def powered(self) -> list[str]:
        return [node for node in self.lab.nodes if self.lab.is_on(node)]

    def members(self) -> list[str]:
        """Includes the nodes in standby."""
        status = self.helper("crm_mon", "--output-as=xml", check=False)
        return sorted(re.findall(r'<node name="(\w+)"[^>]* online="true"', status))

    def is_banned(self, resource: str, node: str) -> bool:
        return f'<ban id="cli-ban-{resource}-on-{node}"' in self.helper("crm_mon", "--output-as=xml")

    def wait_for_members(self) -> None:
        nodes = self.powered()
        self.lab.wait(lambda: self.members() == nodes, f"exactly {nodes} are online", pause_s=1)

    def helper(self, name: str, *arguments: str, check: bool = True) -> str:
        return self.lab.run(self.powered()[0], f"{self.helpers}/{name}", *arguments, check=check).stdout

    def attribute(self, node: str, name: str) -> str:
        return self.helper("crm_attribute", "-l", "reboot", "-N", node, "-n", name, "-G", "-q",
                           check=False).strip()

    def configure(self, text: str) -> None:
        self.engine.configure(self.lab, text)

    def settle(self) -> None:
        self.wait_for_members()
        self.helper("crm_resource", "--wait", f"--timeout={DEADLINE_S}s")

    def promote(self, clone: str, node: str) -> None:
        self.lab.muster(node, "resource", "move", clone, node)


class Pacemaker(Muster):
    engine = engines.Pacemaker()
    helpers = "/usr/sbin"
    # All nodes see the load of one machine, which would make Pacemaker throttle its actions.
    properties = f"{Muster.properties} load-threshold=10000%"
    # Pacemaker 2.1.5 parses the value in "-v -INFINITY" as options, and the pgsql agent retries
    # that command for a day.
    CRM_ATTRIBUTE = """#!/bin/sh
for word; do
    shift
    case $before$word in
    -v) before=--update= ;;
    *) set -- "$@" "$before$word"; before= ;;
    esac
done
exec /usr/lib/pacemaker/crm_attribute "$@"
"""

    def prepare(self) -> None:
        for node in self.lab.nodes:
            self.lab.shell(node, "mv /usr/sbin/crm_attribute /usr/lib/pacemaker/ &&"
                           " install /dev/stdin /usr/sbin/crm_attribute", text=self.CRM_ATTRIBUTE)
        super().prepare()

    def configure(self, text: str) -> None:
        self.lab.run("node1", "crm", "--force", "configure", "load", "update", "-", text=text)

    def promote(self, clone: str, node: str) -> None:
        self.helper("crm_resource", "--move", "--promoted", "-r", clone, "-N", node)


MANAGERS = {"muster": Muster, "pacemaker": Pacemaker}
