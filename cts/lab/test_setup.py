#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Plain Debian machines, booted, become a cluster by one command on each."""

import json
import os
import re
import shutil
import subprocess
import sys
import time
import unittest

sys.dont_write_bytecode = True
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, HERE)
from booted import CONF, EXAMPLE, command_in  # noqa: E402
from booted_setup import SetupTest, guide  # noqa: E402
from lab import run_tests  # noqa: E402

SECRETS = "/var/lib/pacemaker/lrm/secrets"


class Setup(SetupTest):
    def refused(self, machine, command, reason):
        said = machine.run(f"if {command}; then echo but it did; fi 2>&1")
        self.assertIn(reason, said)
        self.assertNotIn("but it did", said)

    def test_machines_become_a_cluster(self):
        """One command on each, whatever else people say on the way; then the cluster
        does its work."""
        alpha, beta, gamma = (self.boot(name, number) for number, name in
                              enumerate(("alpha", "beta", "gamma"), 1))
        self.refused(alpha, "muster status", "muster cluster init")
        self.check_init_undone(alpha)
        self.check_interrupted(alpha, "muster cluster init --yes")
        self.refused(alpha, "muster cluster init --address 192.0.2.9 --yes",
                     "expected an IP address of this machine")
        first = command_in(alpha.run("muster cluster init --name web --yes"))
        again = alpha.run("muster cluster init --name web")
        self.assertIn("already", again)
        self.refused(alpha, "muster cluster init --name other --yes", "already")
        alpha.run("muster configure property stonith-enabled=false")
        alpha.run("muster configure primitive any ocf:heartbeat:anything"
                  " params binfile=/bin/sleep cmdline_options=54321")
        alpha.wait("muster wait --timeout 1 && pgrep -fx '/bin/sleep 54321'", "it runs")
        processes = "pgrep -fx '/bin/sleep 54321'; pgrep -P 1 -x musterd"
        before = alpha.run(processes)

        self.assertEqual(command_in(again), first)
        second = command_in(alpha.run("muster cluster add --force"))
        self.refused(beta, first, "rejected the join code")
        self.refused(beta, second[:-1] + ("0" if second[-1] != "0" else "1"), "typing error")
        again = self.check_join_undone(alpha, beta, second)
        self.check_interrupted(beta, again)
        alpha.wait(f"! grep beta {CONF}", "it is forgotten")
        third = command_in(beta.run(command_in(alpha.run("muster cluster add"))))
        self.refused(gamma, second, "rejected the join code")
        gamma.run(third)
        self.assertIn("already", gamma.run(third))
        self.assertEqual(alpha.run(processes), before, "neither service nor daemon noticed")
        self.assertEqual(len({each.run(f"cat {CONF}") for each in (alpha, beta, gamma)}), 1)

        self.refused(beta, "muster cluster remove alpha", "it is running any")
        alpha.run("muster cluster remove gamma")
        alpha.run("test $(grep -c ' name:' " + CONF + ") = 2 && grep two_node " + CONF)
        self.wait_destroyed(gamma)
        alpha.run("muster cluster add --for 1s")
        alpha.wait("! pgrep muster-setup", "the code expires")
        self.refused(gamma, third, "is not accepting join requests")
        gamma.run(command_in(beta.run("muster cluster add")))
        self.refused(gamma, f"mv {CONF} /tmp && {third}",
                     "is still in a running cluster")
        gamma.run(f"mv /tmp/corosync.conf {CONF}")

        alpha.end()
        beta.wait("muster status --format json | grep -q '\"online\": false'", "alpha is lost")
        beta.wait("muster wait --timeout 1", "all is done")
        self.assertEqual(len([1 for each in (beta, gamma) if
                              each.run("pgrep -fx '/bin/sleep 54321'", check=False)]), 1)
        beta.run("muster node clearstate alpha --yes")
        beta.wait("muster cluster remove alpha", "who is off is taken out as well")

    @staticmethod
    def wait_destroyed(machine):
        machine.wait(f"! ls {CONF} && ! ls /etc/corosync/authkey"
                     " && ls /var/lib/muster/retired/*/authkey"
                     " && ! systemctl is-active corosync musterd"
                     " && ! systemctl is-enabled corosync musterd", "it is destroyed")

    def test_cluster_is_rebuilt(self):
        """It is stopped and started as a whole, destroyed, and restored from a backup."""
        alpha, beta = self.boot("alpha", 1), self.boot("beta", 2)
        runs = "test -e /run/resource-agents/Dummy-old.state"
        beta.run(command_in(alpha.run("muster cluster init --name web --failover patient --yes")))
        alpha.run(f"grep -E 'cluster_uuid: [0-9a-f]{{32}}$' {CONF}")
        alpha.wait("muster configure property stonith-enabled=false", "it takes changes")
        alpha.run("muster configure primitive old ocf:heartbeat:Dummy")
        alpha.wait(runs, "it runs")
        alpha.run(f"mkdir -p {SECRETS}/old; echo secret >{SECRETS}/old/password;"
                  f" muster cluster backup /root/b.tar; rm -r {SECRETS}")
        beta.run(f"echo {alpha.run('base64 -w0 /root/b.tar')} | base64 -d >/root/b.tar")

        beta.run("muster cluster stop --all")
        alpha.wait(f"! {runs} && test $(systemctl is-active musterd) = inactive", "it stops")
        self.refused(alpha, "muster cluster start --all", 'cannot start node "beta" by ssh')
        alpha.run("! systemctl is-active musterd")
        # In place of ssh, the test carries the command to the other machine.
        alpha.run("printf '#!/bin/sh\\nshift 5; echo \"$1\" >>/run/ssh\\n' >/usr/local/bin/ssh;"
                  " chmod +x /usr/local/bin/ssh; muster cluster start --all >/run/said 2>&1 &")
        alpha.wait("grep 'systemctl start' /run/ssh", "the command for beta is recorded")
        beta.run(alpha.run("cat /run/ssh"))
        alpha.wait(f"grep 'All nodes are online' /run/said && {runs}", "it runs again")

        self.assertIn('"beta" has stopped and is archiving', alpha.run("muster cluster destroy --all --yes"))
        for machine in alpha, beta:
            self.wait_destroyed(machine)
        self.refused(alpha, "muster cluster restore /root/b.tar", "confirmation required")
        self.corosync_does(alpha, "/bin/false")
        self.refused(alpha, "muster cluster restore /root/b.tar --yes", "as it was before")
        alpha.run(f"! ls {SECRETS} && ! ls {CONF} && ! ls /etc/corosync/authkey")
        self.corosync_does(alpha, None)
        self.assertIn("not online yet", alpha.run("muster cluster restore /root/b.tar --yes"
                                                  " --timeout 1"))
        self.assertIn("configuration is restored",
                      beta.run("muster cluster restore /root/b.tar --yes --timeout 120"))
        alpha.wait(runs, "it is restored")
        self.assertEqual(beta.run(f"cat {SECRETS}/old/password"), "secret")

        alpha.run(f"muster cluster stop --all; systemctl stop corosync; rm {CONF}")
        self.assertIn("Moved the state", alpha.run("muster cluster init --name web --yes"))
        self.assertNotIn("old", alpha.run("muster configure show"))

    def test_self_fencing_needs_consent_and_a_watchdog(self):
        """A script is told the command, a terminal is asked, and destroy leaves no guard."""
        alpha, beta = self.boot("alpha", 1), self.boot("beta", 2)
        setting = "muster configure show | grep -o 'self-fencing=[a-z]*'"
        self.refused(alpha, "muster cluster init --self-fencing --yes", "container")
        self.assertEqual(alpha.run(f"cat {CONF}"), EXAMPLE.strip())
        self.refused(alpha, "muster cluster init --witness nowhere --yes", "for --witness")
        self.refused(alpha, "muster cluster init --outage 9s --no-self-fencing", "together")

        stand_in = subprocess.Popen([f"{HERE}/stand_in.py", alpha.path("srv/watchdog")],
                                    stdout=subprocess.PIPE)
        self.addCleanup(stand_in.communicate)
        self.addCleanup(stand_in.kill)
        alpha.wait("test -S /srv/watchdog && ln -s /srv/watchdog /dev/watchdog", "a watchdog")
        self.assertIn("property self-fencing=true", alpha.run("muster cluster init --yes"))
        self.assertEqual(alpha.run(setting, check=False), "")
        printed = alpha.run("echo y | script -qec 'muster cluster add' /dev/null")
        for text in "after about 4.2 s", "for more than 3 s", "until there are three voters":
            self.assertIn(text, printed)
        self.assertEqual(alpha.run(setting), "self-fencing=true")
        self.refused(beta, f"{command_in(printed)} --no-self-fencing", "uses self-fencing")

        alpha.run("systemctl is-active muster-guard && muster cluster destroy --yes")
        alpha.run("! systemctl is-active muster-guard && ! ls /var/lib/muster/guard")
        self.assertIn("starts no resource", alpha.run("muster cluster init --no-self-fencing --yes"))
        self.assertNotIn("self-fencing", alpha.run("script -qec 'muster cluster add' /dev/null"))

    @unittest.skipUnless(shutil.which("corosync-qnetd"), "corosync-qnetd is not installed")
    def test_cluster_with_a_quorum_device(self):
        """It gets its own name, and the device votes again after a forced start."""
        alpha, beta = self.boot("alpha", 1), self.boot("beta", 2)
        self.network.run("sh", "-c", "ip link set lo up; ip address add 192.0.2.20/24 dev ring")
        qnetd = self.start_qnetd()
        init = "muster cluster init --quorum-device 192.0.2.20 --format json"
        voting = "muster cluster status | grep ': voting'"
        other = "\n".join(json.loads(beta.run(f"{init} --failover fast --dry-run"))["messages"])
        result = json.loads(alpha.run(f"{init} --yes"))
        self.assertIn("--name", result["warnings"][0])
        printed = "\n".join(result["messages"])
        self.assertEqual(len(set(re.findall(r'"(muster-\w+)"', printed + other))), 2)
        for plan in printed, other:
            # qnetd declares a node lost after 1.5 heartbeats of 8 s.
            self.assertGreaterEqual(int(re.search(r"after up to (\d+) ms", plan)[1]), 12000)
        beta.run(command_in(printed))
        alpha.wait(voting, "the device votes")

        beta.run("systemctl stop corosync")
        qnetd.kill()
        alpha.wait("muster cluster status | grep 'Quorum: *no'", "quorum is lost")
        alpha.run("muster cluster force-start --yes")
        alpha.wait("systemctl is-failed corosync-qdevice", "the service gives up")
        self.start_qnetd()
        beta.run("systemctl start musterd corosync-qdevice")
        alpha.wait(voting, "the device votes again")

    def test_guide(self):
        """The manual's own words lead to a web server that survives its machine: four
        commands on the first one, and one on each other."""
        _install, init, join, configure, look = guide()
        machines = alpha, beta, gamma = [self.boot(name, number) for number, name in
                                         enumerate(("alpha", "beta", "gamma"), 1)]
        self.plug_in(machines)
        begun = time.monotonic()
        # It asks who sits there.
        said = alpha.run(f"echo y | script -qec '{init.strip()}' /dev/null")
        for machine in beta, gamma:
            command = command_in(said)
            self.assertEqual(command.split()[:-1], join.split()[:-1])
            said = machine.run(command)
        alpha.wait("test $(muster status --format json | grep -o '\"online\": *true'"
                   " | wc -l) = 3", "three nodes")
        alpha.run(configure)
        self.wait_page("it runs")
        commands = look.splitlines()
        self.assertLessEqual(2 + len(commands), 4)
        checked = [alpha.run(f"{command} 2>&1", check=False) for command in commands]
        print(f"a protected service after {time.monotonic() - begun:.0f} s", *checked,
              sep="\n", flush=True)
        self.assertNotIn("nobody", checked[0])

        home = next(machine for machine in machines
                    if "192.0.2.10/" in machine.run("ip address show dev eth0"))
        home.end()
        self.wait_page("it runs elsewhere")

    def check_join_undone(self, member, machine, command):
        """Who does not come is forgotten, and may try again."""
        self.corosync_does(machine, "/bin/false")
        said = machine.run(f"{command} 2>&1; true")
        self.assertIn("as it was before", said)
        self.assertIn("try again", said)
        self.assertEqual(machine.run(f"cat {CONF}"), EXAMPLE.strip())
        member.wait(f"! grep beta {CONF}", "it is forgotten")
        self.corosync_does(machine, None)
        return command_in(said)

    def check_interrupted(self, machine, command):
        """Somebody loses patience."""
        self.corosync_does(machine, "/bin/sleep 1000")
        machine.run(f"{command} >/tmp/said 2>&1 &")
        machine.wait("pgrep -fx '/bin/sleep 1000'", "Corosync hangs")
        machine.run("pkill -TERM -x muster-setup")
        machine.wait("! pgrep muster-setup", "all is put back")
        self.assertIn("as it was before", machine.run("cat /tmp/said"))
        self.assertEqual(machine.run(f"cat {CONF}"), EXAMPLE.strip())
        self.corosync_does(machine, None)

    def check_init_undone(self, machine):
        """What does not come to a running cluster leaves nothing behind."""
        machine.run("muster cluster init --dry-run")
        self.corosync_does(machine, "/bin/false")
        said = machine.run("muster cluster init --yes 2>&1 || echo no")
        self.assertIn("as it was before", said)
        self.assertEqual(machine.run(f"cat {CONF}"), EXAMPLE.strip())
        self.assertEqual(machine.run("ls /etc/corosync/authkey 2>&1 || echo no")
                         .splitlines()[-1], "no")
        self.assertNotIn("enabled", machine.run("systemctl is-enabled corosync musterd",
                                                check=False).split())
        self.corosync_does(machine, None)


if __name__ == "__main__":
    run_tests()
