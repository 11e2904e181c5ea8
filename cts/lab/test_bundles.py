#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Bundles and a guest node with real containers: doc/recipes/bundles.md with podman, and what
the recipe does not show with docker."""

import os
import sys
import unittest

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import guide  # noqa: E402
import image  # noqa: E402
from lab import DEADLINE_S, DUMMY, Lab, LabTest, run_tests  # noqa: E402

DATABASE = f"""primitive state ocf:heartbeat:Stateful op monitor interval=600s role=Promoted \\
    op monitor interval=601s role=Unpromoted
bundle db docker image={image.NAME} replicas=2 promoted-max=1 \\
    network ip-range-start=10.77.0.100 host-interface=eth0 host-netmask=16 control-port=3122 \\
    storage storage-mapping source-dir-root=/srv/db target-dir=/data \\
    primitive state
"""
# On a busy machine, an operation in a container needs more than the default 20 s.
PATIENCE = ("configure", "op_defaults", f"timeout={DEADLINE_S}s")


@unittest.skipUnless(os.path.exists("/usr/bin/podman"), "podman is not installed")
class Recipe(guide.Runner):
    wait_s = DEADLINE_S
    pause_s = 0.05
    lab = None

    def run(self, result=None):
        with Lab(3, "--containers", "podman", "--network", "192.0.2") as self.lab:
            failed = len(result.failures) + len(result.errors)
            super().run(result)
            if len(result.failures) + len(result.errors) > failed:
                self.lab.keep_logs()

    def execute(self, host, command):
        done = self.lab.run(host, "sh", "-c", command, check=False)
        return done.returncode, done.stdout + done.stderr

    def event_setup(self, _kind):
        self.nodes = self.lab.nodes
        self.lab.wait_online()
        self.lab.muster("node1", "configure", "primitive", "power", "stonith:fence_lab")
        self.lab.muster("node1", *PATIENCE)
        image.build(self.lab, "podman", self.nodes, image.NGINX)

    def servers(self):
        return [self.lab.shell(name, "cat /proc/$(pgrep -f '^nginx: master')/stat").split()[:22:21]
                for name in ("node2", "node3")]

    def event_crash(self, name):
        self.before = self.servers()
        self.lab.cut(name)

    def event_untouched(self):
        self.lab.wait_settled("node2")
        self.assertEqual(self.servers(), self.before)


@unittest.skipUnless(os.path.exists("/usr/sbin/dockerd"), "docker.io is not installed")
class Docker(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(1, "--containers", "docker", remote=1)

    @classmethod
    def prepare_lab(cls):
        cls.lab.muster("node1", *PATIENCE)
        image.build(cls.lab, "docker", ["node1", "remote1"], image.STATEFUL)

    def containers(self, pattern):
        """{name: (host, id)}"""
        return {line.split()[0]: (host, line.split()[1]) for host in ("node1", "remote1")
                for line in self.lab.run(host, "docker", "ps", "--filter", f"name={pattern}",
                                         "--format", "{{.Names}} {{.ID}}").stdout.splitlines()}

    def roles(self):
        return {one["nodes"][0]: one["role"] for one in self.status()["resources"]
                if one["id"].startswith("state") and one["nodes"]}

    def wait_promoted(self):
        def find():
            roles = self.roles()
            is_complete = sorted(roles.values()) == ["Promoted", "Unpromoted"]
            return is_complete and min(roles, key=roles.get)
        return self.lab.wait(find, "one replica is promoted, and the other runs")

    def test_promotable_replicas_on_a_member_and_a_remote_node(self):
        self.good("configure", text=DATABASE)
        promoted = self.wait_promoted()
        before = self.containers("db-")
        self.assertEqual({host for host, _ in before.values()}, {"node1", "remote1"})
        for name, (host, _) in before.items():
            replica = name.replace("-docker", "")
            seen = self.lab.run(host, "docker", "exec", name, "sh", "-c",
                                "touch /data/mark; cut -d' ' -f2 /etc/muster/remote.key;"
                                " ls /etc/pacemaker/authkey; uname -n", check=False).stdout
            self.assertEqual(seen.split(), [replica, replica], "its own key only, and its name")
            self.assertTrue(self.lab.files(host, f"/srv/db/{replica}/mark"))
            self.assertIn(f"10.77.0.10{replica[-1]}", self.lab.addresses(host))

        self.assertNotIn("172.17.0.1", self.tool("check").stdout, "docker's bridge is local")
        self.assertEqual(sorted(line.split(": ")[1].split()[0] for line in
                                self.good("resource", "locate", "db").splitlines()),
                         ["node1", "remote1"])

        self.settle()
        dead = promoted.replace("-", "-docker-")
        self.lab.run(before[dead][0], "docker", "kill", dead)
        self.lab.wait(lambda: self.containers(dead).get(dead) not in (None, before[dead]),
                      "the container is replaced")
        self.settle()
        self.wait_promoted()
        self.assertIn(dead, [one["what"] for one in self.status()["problems"]])
        self.assertNotRegex(self.good("events"), "bundle node.*(system|journal)ctl")
        del before[dead]
        self.assertLessEqual(before.items(), self.containers("db-").items())
        self.assertEqual(self.lab.events("power-asked"), [])

        [(name, (host, _))] = before.items()
        self.good("resource", "move", "db", host)
        self.assertEqual(self.wait_promoted(), name.replace("-docker", ""))

        self.good("resource", "stop", "db")
        self.lab.wait(lambda: not self.containers("db-"), "the containers stop")
        for host in ("node1", "remote1"):
            self.assertFalse(self.lab.files(host, "/run/muster/bundles/*"))

    def test_a_guest_is_recovered_by_a_restart_of_its_container(self):
        """As an imported guest, it has Pacemaker's key."""
        self.lab.shell("node1", "mkdir -p /etc/pacemaker;"
                       " head -c 256 /dev/urandom >/etc/pacemaker/authkey")
        self.good("configure", text=f"""primitive box ocf:heartbeat:docker \\
    params image={image.NAME} run_cmd=/usr/sbin/muster-remoted \\
    run_opts="-p 3123:3121 -v /etc/pacemaker/authkey:/etc/pacemaker/authkey" \\
    op monitor interval=1s \\
    meta remote-node=guest remote-addr=10.77.0.1 remote-port=3123
primitive inner {DUMMY}
location box-at box resource-discovery=exclusive inf: node1
location inner-at inner resource-discovery=exclusive inf: guest
""")

        def running():
            before = self.containers("box")
            done = self.lab.run("node1", "docker", "exec", "box", "ls",
                                "/run/resource-agents/Dummy-inner.state", check=False)
            return done.returncode == 0 and before == self.containers("box") and before
        before = self.lab.wait(running, "the service runs in the guest")
        self.lab.run("node1", "docker", "cp", "box:/run/muster", "/tmp/used")
        self.lab.run("node1", "docker", "kill", "box")
        self.lab.wait(lambda: running() not in (False, {}, before), "it runs in a new container")
        self.assertEqual(self.lab.events("power-asked"), [])

        # A container with the files of an earlier run has nothing that must move before it exits.
        self.lab.run("node1", "docker", "run", "-d", "--name", "used", "--network", "none",
                     "-v", "/tmp/used:/run/muster", "-v", "/etc/pacemaker:/etc/pacemaker",
                     image.NAME, "/usr/sbin/muster-remoted")
        self.lab.wait(lambda: "listening" in self.lab.run("node1", "docker", "logs", "used").stderr,
                      "the daemon has started")
        self.lab.run("node1", "docker", "kill", "--signal", "TERM", "used")
        self.assertEqual(self.lab.run("node1", "docker", "wait", "used").stdout, "0\n")


if __name__ == "__main__":
    Recipe.pages_add("lab")
    run_tests()
