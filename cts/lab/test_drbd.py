#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""DRBD's own handlers keep a peer without good data from promotion, and let it again.

What DRBD would tell them comes from a few lines here: its module is rarely there."""

import os
import sys
import unittest

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import booted  # noqa: E402
from lab import SKIPPED, run_tests  # noqa: E402

HANDLERS = "/usr/lib/drbd"
PROGRAMS = "usr/libexec/muster/pcmk"
CONFIGURATION = """property stonith-enabled=false
primitive disk ocf:pacemaker:Stateful params drbd_resource=r0 \\
 op monitor interval=20s role=Master op monitor interval=30s role=Slave
ms disks disk meta notify=true
"""
STATE = """#!/bin/sh
test "$1" != events2 || cat <<END
exists resource name:r0 role:Primary suspended:fencing
exists connection name:r0 peer-node-id:1 conn-name:beta {0}
exists device name:r0 volume:0 minor:0 disk:UpToDate
exists peer-device name:r0 peer-node-id:1 conn-name:beta volume:0 {1}
exists -
END
"""
LOST = STATE.format("connection:Connecting role:Unknown",
                    "replication:Off peer-disk:DUnknown")
BACK = STATE.format("connection:Connected role:Secondary",
                    "replication:Established peer-disk:UpToDate")
# As DRBD calls them.
CALL = f"""env -i PATH=/sbin:/usr/sbin:/bin:/usr/bin DRBD_RESOURCE=r0 DRBD_PEER=beta \
 DRBD_PEERS=beta DRBD_MINOR=0 DRBD_MY_NODE_ID=0 DRBD_PEER_NODE_ID=1 DRBD_NODE_ID_0=alpha \
 DRBD_NODE_ID_1=beta UP_TO_DATE_NODES=0x1 {HANDLERS}/"""


class Drbd(unittest.TestCase):
    def setUp(self):
        self.machine = machine = booted.Machine()
        self.addCleanup(machine.end)
        machine.make()
        if not booted.install_into(machine):
            self.skipTest("musterd is not built")
        machine.write("etc/corosync/corosync.conf", booted.first_cluster())
        for name in os.listdir(machine.path(PROGRAMS)):
            path = machine.path(f"usr/sbin/{name}")
            if os.path.lexists(path):
                os.unlink(path)
            os.symlink(f"/{PROGRAMS}/{name}", path)
        self.tell(LOST)
        if not machine.boot():
            self.skipTest(machine.excuse())

    def tell(self, state):
        self.machine.write("usr/sbin/drbdsetup", state)
        os.chmod(self.machine.path("usr/sbin/drbdsetup"), 0o755)

    def test_peer_is_kept_from_promotion_while_it_is_lost(self):
        run, wait = self.machine.run, self.machine.wait
        run("corosync-keygen && systemctl start corosync musterd")
        wait("muster status --format json | grep -q '\"quorate\": *true'", "a cluster")
        self.machine.write("root/disks.crm", CONFIGURATION)
        run("muster -F configure load update /root/disks.crm")
        wait("crm_mon -1 | grep -E 'Promoted: .*alpha'", "promoted")

        fenced = run(f"{CALL}crm-fence-peer.9.sh --timeout 20 >/dev/null; echo $?")
        self.assertIn(fenced, ("4", "5", "7"), "DRBD may go on")
        self.assertIn("ne alpha", run("muster configure show"))
        self.tell(BACK)
        run(f"{CALL}crm-unfence-peer.9.sh")
        self.assertNotIn("alpha", run("cibadmin -Q -o constraints"))


if __name__ == "__main__":
    if not os.path.exists(f"{HANDLERS}/crm-fence-peer.9.sh"):
        print("drbd-utils is not installed")
        sys.exit(SKIPPED)
    run_tests()
