# SPDX-License-Identifier: GPL-2.0-or-later
"""Booted Pacemaker clusters for the tests of "muster cluster adopt".

Muster is installed from the packages in MUSTER_PACKAGES, if that is set."""

import glob
import os
import shutil
import unittest

import booted

NAMES = ("alpha", "beta", "gamma")
NODE = " node {{\n  ring0_addr: 192.0.2.{0}\n  name: {1}\n  nodeid: {0}\n }}\n"
WEB = """worker_processes 1;
error_log /var/log/nginx/error.log;
pid /run/nginx.pid;
events { }
http { server { listen 80; location / { return 200 "here\\n"; } } }
"""
FENCE_AGENT = """#!/bin/sh
case $(sed -n 's/^action=//p')$* in
*metadata*) echo '<resource-agent name="fence_recorder"><parameters/><actions>
    <action name="off"/><action name="reboot"/><action name="monitor"/>
    </actions></resource-agent>' ;;
off | reboot) touch /run/fenced; exit 1 ;;
esac
"""
ALERT_AGENT = """#!/bin/sh
echo "$CRM_alert_rsc $CRM_alert_task" >>"$CRM_alert_recipient"
"""
# Pacemaker 2.1.5 misreads "crm_attribute -p -v -INFINITY", which the agent pgsql runs.
FIX_PROMOTION = ("sed -i 's/crm_attribute -p /crm_attribute --promotion=$OCF_RESOURCE_INSTANCE /'"
                 " /usr/lib/ocf/lib/heartbeat/ocf-shellfuncs")


class PacemakerTest(unittest.TestCase):
    """Booted machines on which Pacemaker runs and Muster is installed."""

    names: tuple[str, ...] = NAMES

    def setUp(self) -> None:
        self.network = booted.Network()
        self.addCleanup(self.network.end)
        self.machines = [self.boot(name, number) for number, name in enumerate(self.names, 1)]

    def prepare(self, machine: booted.Machine) -> None:
        """Changes the files of a machine before it boots."""

    def boot(self, name: str, number: int) -> booted.Machine:
        machine = booted.Machine()
        self.addCleanup(machine.end)
        machine.make()
        booted.mask_generators(machine)
        packages = glob.glob(f"{os.environ.get('MUSTER_PACKAGES')}/muster_*.deb")
        if not packages and not booted.install_into(machine):
            self.skipTest("musterd is not built")
        conf = booted.COROSYNC
        start, end = conf.index(" node {"), conf.index("}\nquorum")
        machine.write("etc/corosync/corosync.conf", conf[:start] + "".join(
            NODE.format(*each) for each in enumerate(self.names, 1)) + conf[end:].replace(
                "votequorum\n", f"votequorum\n two_node: {int(len(self.names) == 2)}\n"))
        machine.write("etc/hostname", f"{name}\n")
        machine.write("etc/nginx/test.conf", WEB)
        for path, text in (("usr/sbin/fence_recorder", FENCE_AGENT),
                           ("usr/bin/alert_recorder", ALERT_AGENT),
                           ("usr/sbin/policy-rc.d", "#!/bin/sh\nexit 0\n")):
            machine.write(path, text)
            os.chmod(machine.path(path), 0o755)
        shutil.rmtree(machine.path("var/lib/pacemaker/cib"), ignore_errors=True)
        self.prepare(machine)
        if not machine.boot():
            self.skipTest(machine.excuse())
        self.network.plug(machine, number)
        machine.run("systemctl start corosync && systemctl enable --now pacemaker"
                    " && useradd -G haclient watcher")
        machine.run(FIX_PROMOTION)
        if packages:
            shutil.copy(packages[0], machine.path("muster.deb"))
            machine.run("dpkg --force-unsafe-io -i /muster.deb", timeout=600)
        return machine
