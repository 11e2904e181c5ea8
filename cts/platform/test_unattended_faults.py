#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The cases of cts/lab/test_unattended.py that take too long for CI. Set MUSTER_TREE."""

import os
import subprocess
import sys

sys.dont_write_bytecode = True
LAB = f"{os.path.dirname(os.path.abspath(__file__))}/../lab"
sys.path.insert(0, LAB)
from booted_unattended import CONF, FILES, OTHER, Machines, init  # noqa: E402
from lab import run_tests  # noqa: E402


class Faults(Machines):
    def together(self, machines, command):
        for run in [self.start(machine, command) for machine in machines]:
            run.result()

    def kill_during_start(self, machine, command):
        self.corosync_does(machine, "/bin/sleep 1000")
        pid = machine.run(f"setsid {command} >/dev/null 2>&1 & echo $!")
        machine.wait("pgrep -fx '/bin/sleep 1000'", "Corosync hangs", 150)
        machine.run(f"kill -KILL -{pid}; systemctl stop musterd corosync")
        self.corosync_does(machine, None)

    def test_killed_and_later_nodes(self):
        first, *later = machines = [self.boot(f"n{number}", number) for number in range(1, 5)]
        self.kill_during_start(first, init(1))
        self.good(first, init(1), True)
        self.kill_during_start(later[0], init(1))
        first.wait(f"! grep n2 {CONF}", "the node is dropped")
        self.together(later, init(1, 2, 3, 4))
        self.assertEqual(len({machine.run(FILES) for machine in machines}), 1)

        # No listed machine knows the cluster any more, and at first no member answers.
        for machine in later:
            self.twice(machine, "muster cluster add --no-secret")
        first.run("muster cluster destroy --yes --force")
        self.refused(first, f"{init(1)} --timeout 5", "has this machine as a node")
        self.refused(first, f"{init(1, 2)} --timeout 5", "1 missing")
        for machine in later:
            self.twice(machine, f"{OTHER} muster cluster add --secret-file -")
        self.refused(first, init(1), "wrong secret")
        self.good(first, f"{OTHER} {init(1, secret='-')}", True)
        self.assertEqual(first.run(FILES), later[0].run(FILES))

    def test_replacement_waits_for_fencing(self):
        """Also IPv6, two links, a quorum device, and machines without musterd."""
        def boot(name, number, port):
            machine = self.boot(name, port)
            machine.run(f"ip address add 2001:db8::{number}/64 dev eth0 nodad;"
                        f" ip address add 198.51.100.{number}/24 dev eth0")
            if name == "far":
                machine.run("rm /usr/sbin/musterd")
            return machine

        def member(number):
            return f"{line} --address 2001:db8::{number},198.51.100.{number}"

        self.network.run("sh", "-c", "ip link set lo up; ip address add 192.0.2.20/24 dev ring")
        self.start_qnetd()
        line = f"{init(1)} --nodes 2001:db8::1,2001:db8::2 --quorum-device 192.0.2.20"
        first, second, far = boot("n1", 1, 1), boot("n2", 2, 2), boot("far", 3, 3)
        for run in self.start(first, member(1)), self.start(second, member(2)), self.start(far, line):
            run.result()
        self.good(far, line, False)
        other = self.boot("other", 9)
        self.refused(far, self.good(other, "muster cluster init --yes", True)["join_command"],
                     "another cluster")
        other.end()
        first.wait("muster cluster status | grep ': voting'", "the device votes")
        for statement in ("property fencing-enabled=false", "primitive d ocf:heartbeat:Dummy",
                          "clone all d", "location home far inf: n1"):
            first.run(f"muster configure {statement}")
        first.run("muster wait --timeout 60; muster -F configure property fencing-enabled=true")
        for old, name, number, command in (far, "far", 3, line), (second, "n2", 2, member(2)):
            old.run("ip link set eth0 down")
            new = boot(name, number, number + 10)
            first.wait(f"muster status | grep -i '{name}.*unclean'", "the node is lost", 150)
            self.refused(new, f"{command} --timeout 8", "is not fenced yet")
            code = first.run(f"muster cluster add --force {'--remote' * (name == 'far')} | tail -n 1")
            self.refused(new, f"{code} {'--address 2001:db8::2,198.51.100.2' * (name == 'n2')}", "is not fenced yet")
            if name == "n2":
                for path in CONF, "/etc/corosync/authkey":
                    new.run(f"echo {old.run(f'base64 -w0 {path}')} | base64 -d >{path}")
                self.refused(new, f"{command} --timeout 8", "is not fenced yet")
                new.run(f"! systemctl is-active corosync && rm {CONF} /etc/corosync/authkey")
            old.end()
            first.run(f"muster node clearstate {name} --yes --force")
            if name == "n2":
                self.refused(new, f"{line} --address 2001:db8::2,192.0.2.12", "address 198.51.100.2")
            self.good(new, command, True)

    def test_names_and_self_fencing(self):
        machines = [self.boot(f"n{number}", number) for number in range(1, 4)]
        for own, machine in enumerate(machines, 1):
            hosts = "".join(f"{'127.0.1.1' if n == own else f'192.0.2.{n}'} n{n}\n" for n in (1, 2, 3))
            machine.run(f"echo '{hosts}' >/etc/hosts")
            stand_in = subprocess.Popen([f"{LAB}/stand_in.py", machine.path("srv/watchdog")],
                                        stdout=subprocess.PIPE)
            self.addCleanup(stand_in.communicate)
            self.addCleanup(stand_in.kill)
            machine.wait("test -S /srv/watchdog && ln -s /srv/watchdog /dev/watchdog", "a watchdog")
        line = f"{init(1)} --nodes n1,n2,n3 --outage 20s"
        first = machines[0]
        self.refused(first, f"sleep 3 | {line} --secret-file - --timeout 1", "timed out")
        first.run(f"bash -c '{line} --dry-run --secret-file <(cat /root/secret)'")
        self.together(reversed(machines), line)
        self.assertIn("the nodes are armed", first.run(line))
        self.assertEqual(first.run("stat -c %a /etc/muster/join.key"), "600")
        line += " --outage 30s"
        self.twice(first, line)
        self.refused(first, f"{init(1)} --no-self-fencing", "uses self-fencing")
        protect = "muster protect --ip 192.0.2.10/24 --yes"
        self.twice(first, protect)
        for verb in "disable", "enable":
            self.twice(first, f"muster cluster {verb}")
        self.good(first, "muster cluster start --all", False)

        self.twice(machines[2], "muster cluster stop")
        self.good(first, protect, False)
        first.run("muster configure property maintenance-mode=true")
        self.good(first, protect, False)
        self.good(first, line, False)
        machines[1].end()
        machines[2].end()
        first.wait("muster cluster status | grep 'Quorum: *no'", "quorum is lost")
        self.good(first, line, False)


if __name__ == "__main__":
    run_tests()
