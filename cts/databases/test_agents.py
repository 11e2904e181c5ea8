#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The distribution's agents: their metadata, and start, failure, recovery and stop."""

import json
import os
import re
import sys
import xml.etree.ElementTree as ET

sys.dont_write_bytecode = True
sys.path.insert(0, f"{os.path.dirname(os.path.abspath(__file__))}/../lab")
from lab import Lab, LabTest, run_tests
from managers import Muster

OCF = "/usr/lib/ocf/resource.d"
# These agents might contact the metadata service of their cloud.
CLOUD = re.compile("aliyun|aws|azure|gcp|oci|openstack|rax")
# Nearly all fence agents print their metadata with the same library, which is slow to load.
FENCE_AGENTS = ("fence_apc", "fence_ipmilan", "fence_scsi")
INIT_SCRIPT = """#!/bin/sh
state=/run/${0##*/}.state
case $1 in
start) touch "$state" ;;
stop) rm -f "$state" ;;
status) [ -e "$state" ] || exit 3 ;;
esac
"""


def attribute(name, pattern, scope="-l reboot"):
    return f"{Muster.helpers}/crm_attribute -N node1 -n '{name}' {scope} -G -q | grep -Ex '{pattern}'"


def with_state(definition, path, effect="true"):
    return definition, f"ls {path} && {effect}", f"rm {path}"


# The definition, a command that succeeds while the resource is active, and one that breaks it.
RESOURCES = {
    "address": ("IPaddr2 params ip=10.77.0.50 cidr_netmask=24 nic=eth0",
                "ip -o addr | grep -w 10.77.0.50", "ip addr del 10.77.0.50/24 dev eth0"),
    "route": ("Route params destination=10.88.0.0/24 device=eth0",
              "ip route | grep 10.88.0.0/24", "ip route del 10.88.0.0/24"),
    "link": with_state("symlink params link=/srv/link target=/etc/hosts", "/srv/link"),
    "process": ("anything params binfile=/bin/sleep cmdline_options=54321",
                "pgrep -fx '/bin/sleep 54321'", "kill -KILL $(pgrep -fx '/bin/sleep 54321')"),
    "lsb": with_state("lsb:first", "/run/first.state"),
    "service": with_state("service:second", "/run/second.state"),
    # The following agents call Pacemaker's commands.
    "page": ("ocf:pacemaker:ClusterMon params pidfile=/run/page.pid htmlfile=/srv/page.html",
             "grep node1 /srv/page.html && kill -0 $(cat /run/page.pid)",
             "kill -KILL $(cat /run/page.pid)"),
    "reach": with_state("ocf:pacemaker:ping params host_list=10.77.0.1 multiplier=10 dampen=1s"
                        " attempts=1 use_fping=0", "/run/ping-pingd", attribute("pingd", "10")),
    "system": with_state("ocf:pacemaker:SysInfo params delay=0s", "/run/SysInfo-system",
                         attribute("cpu_cores", "[0-9]+")),
    "color": with_state("ocf:pacemaker:attribute params state=/run/color name=color active_value=red",
                        "/run/color", attribute("color", "red")),
    # The agent can dampen its attribute by 30 s, and each new value restarts that delay. These
    # limits keep the value independent of the load.
    "health": with_state("ocf:pacemaker:HealthCPU params state=/run/health dampening=1s"
                         " red_limit=0 yellow_limit=0", "/run/health", attribute("#health-cpu", "green")),
    "speed": with_state("ocf:pacemaker:ifspeed params iface=eth0 name=speed dampen=1",
                        "/run/resource-agents/ifspeed-speed", attribute("speed", "[0-9]+")),
    "capacity": with_state("NodeUtilization", "/run/resource-agents/*capacity*",
                           attribute("cpu", "[0-9]+", "-t nodes -z")),
}


class Agents(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(1)

    def wait_active(self, expected):
        for name, (_, check, _) in RESOURCES.items():
            self.lab.wait(
                lambda: (self.lab.run("node1", "sh", "-c", check, check=False).returncode == 0) == expected,
                f'resource "{name}" is {"active" if expected else "stopped"}', pause_s=0.5)
        self.settle()

    def fail_counts(self):
        text = self.lab.run("node1", f"{Muster.helpers}/crm_mon", "--output-as=xml").stdout
        return {one.get("id"): one.get("fail-count")
                for one in ET.fromstring(text).iterfind(".//resource_history[@fail-count]")}

    def test_start_failure_recovery_and_stop(self):
        if not os.path.exists(f"{OCF}/pacemaker/ping") or not os.path.exists("/bin/ping"):
            self.skipTest("needs the packages pacemaker-resource-agents and iputils-ping")
        for name in "first", "second":
            self.lab.run("node1", "install", "/dev/stdin", f"/etc/init.d/{name}", text=INIT_SCRIPT)
        self.good("configure", "load", "update", "-", text=(
            "property stonith-enabled=false\nop_defaults timeout=120s\n" + "".join(
                f"primitive {name} {definition} op monitor interval=8s\n"
                for name, (definition, _, _) in RESOURCES.items())))
        self.wait_active(True)
        self.assertEqual(self.fail_counts(), {})
        for _, _, damage in RESOURCES.values():
            self.lab.shell("node1", damage)
        self.wait_active(True)
        self.assertEqual(self.fail_counts(), dict.fromkeys(RESOURCES, "1"))
        self.good("resource", "stop", *RESOURCES)
        self.wait_active(False)

    def assert_parameters(self, agent, metadata):
        expected = {one.get("name") for one in ET.fromstring(metadata).iter("parameter")}
        shown = json.loads(self.good("--format", "json", "ra", "info", agent))["parameters"]
        self.assertEqual(expected - {one["name"] for one in shown}, set(), agent)

    def test_ra_info_has_every_parameter_of_every_ocf_agent(self):
        names = self.lab.shell("node1", f"ls {OCF}/heartbeat").split()
        self.assertCountEqual(self.good("ra", "list", "ocf", "heartbeat").split(), names)
        compared = 0
        for name in names:
            if CLOUD.search(name):
                continue
            own = self.lab.run("node1", "env", "OCF_ROOT=/usr/lib/ocf", f"{OCF}/heartbeat/{name}",
                               "meta-data", check=False)
            if own.returncode == 0:  # Some agents need their service even for this.
                self.assert_parameters(f"ocf:heartbeat:{name}", own.stdout.strip())
                compared += 1
        self.assertGreater(compared, 100)

    def test_ra_info_has_every_parameter_of_fence_agents(self):
        if not os.path.exists(f"/usr/sbin/{FENCE_AGENTS[0]}"):
            self.skipTest("needs the package fence-agents")
        for name in FENCE_AGENTS:
            self.assert_parameters(f"stonith:{name}", self.lab.shell("node1", f"{name} -o metadata"))


if __name__ == "__main__":
    run_tests()
