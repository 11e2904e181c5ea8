#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs the playbook of doc/ansible.md over ssh, from a client against bare booted machines.

MUSTER_PACKAGES names a directory with the packages; otherwise they are built. ANSIBLE_BIN names
the directory of another ansible-core. GUIDE_VERBOSE=1 prints Ansible's output."""

import json
import os
import re
import shutil
import sys
import threading
from pathlib import Path

sys.dont_write_bytecode = True
TOP = Path(__file__).resolve().parents[2]
sys.path.insert(0, f"{TOP}/cts/lab")
import booted
import booted_site
from lab import run_tests
from muster_lab import watchdog

PAGE = dict(re.findall(r"^```(\w+)\n(.*?)^```", (TOP / "doc/ansible.md").read_text(), re.M | re.S))
BIN = os.environ.get("ANSIBLE_BIN", "/usr/bin")
SECRET = "5f1c09be77a2d4e8936b0cd1a45e82f7"
# The machines have no mirror, so they get a repository with this machine's nginx and Muster.
CLIENT = f"""set -e; cd /root; mkdir -p packages .ssh nginx/DEBIAN; mv *.deb packages
ssh-keygen -q -t ed25519 -N '' -f .ssh/id_ed25519; cp .ssh/id_ed25519.pub /srv/images/keys
cp --parents /usr/sbin/nginx /usr/lib/systemd/system/nginx.service nginx
printf '%s\\n' 'Package: nginx' 'Version: 99' 'Architecture: all' 'Maintainer: none' 'Description: nginx' \\
    >nginx/DEBIAN/control
printf '#!/bin/sh\\nsystemctl daemon-reload; systemctl enable --now nginx\\n' >nginx/DEBIAN/postinst
chmod +x nginx/DEBIAN/postinst; dpkg-deb -Znone --build nginx /srv/images
(cp packages/* /srv/images; cd /srv/images; dpkg-scanpackages . >Packages)
{BIN}/ansible-galaxy collection install ./tools/ansible </dev/null
printf 'muster_secret: {SECRET}\\nbmc_password: secret\\n' >secrets.yml
echo vault >vault; {BIN}/ansible-vault encrypt secrets.yml </dev/null"""
SETTINGS = """[defaults]
forks=2
host_key_checking=false
vault_password_file=vault
interpreter_python=/usr/bin/python3
[connection]
pipelining=true
"""
NODE = """set -e; dpkg --no-triggers --remove $(dpkg-query -W -f '${Package} ' '*nginx*')
echo 'deb [trusted=yes] file:/srv/images ./' >/etc/apt/sources.list; apt-get update
mkdir -p /var/www/html /var/lib/nginx /run/sshd; hostname >/var/www/html/index.html
rm -f /etc/init.d/nginx /etc/systemd/system/nginx.service /run/nologin; systemctl daemon-reload
ssh-keygen -q -t ed25519 -N '' -f /root/host
systemd-run /usr/sbin/sshd -D -f /dev/null -h /root/host -o AuthorizedKeysFile=/srv/images/keys \\
    -o StrictModes=no -o 'Subsystem sftp internal-sftp'"""
SELF_FENCING = """- hosts: all
  gather_facts: false
  vars_files: [secrets.yml]
  roles: [{role: muster.cluster.muster, muster_self_fencing: true, muster_outage: 10s, muster_console: false}]
"""


class Playbook(booted_site.Site):
    @classmethod
    def setUpClass(cls):
        cls.packages = [path for path in booted.packages_get(cls) if "-dbgsym_" not in path]

    def setUp(self):
        super().setUp()
        self.client = self.machine("client", is_installed=False)
        shutil.copytree(TOP / "tools/ansible", self.client.path("root/tools/ansible"))
        self.client.write("root/ansible.cfg", SETTINGS)
        self.client.run(CLIENT)

    def boot(self, *names):
        for name in names:
            self.machine(name, is_installed=False).run(NODE)

    def play(self, options="", failed=(), unreachable=()):
        """Returns the hosts that changed."""
        self.output = self.client.run(
            f"cd; {BIN}/ansible-playbook -i inventory --diff -vvv {options} site.yml 2>&1 </dev/null",
            check=False, timeout=900)
        if os.environ.get("GUIDE_VERBOSE"):
            print(self.output, flush=True)
        self.assert_no_secret(self.output)
        rows = re.findall(r"^(\w+) +: ok=\d+ +changed=(\d+) +unreachable=(\d+) +failed=(\d+)", self.output, re.M)
        changed, *problems = (tuple(row[0] for row in rows if row[column] != "0") for column in (1, 2, 3))
        self.assertTrue(rows, self.output[-5000:])
        self.assertEqual(problems, [unreachable, failed], re.findall(r'"msg": .*', self.output)[-9:])
        return changed

    def assert_no_secret(self, text):
        self.assertEqual(re.findall(rf".*(?:{SECRET}|password\W+secret\b).*", text), [])

    def visit(self):
        return self.client.wait("curl -fsS -m 2 http://192.0.2.10/", "the site")

    def test_the_guide(self):
        nodes = ("node1", "node2", "node3")
        self.boot(*nodes)
        one, two = self.machines["node1"], self.machines["node2"]
        self.client.write("root/site.yml", PAGE["yaml"])
        self.client.write("root/inventory", PAGE["ini"])
        # The machines share a CPU, and have no sudo.
        self.client.write("root/group_vars/all.yml", "muster_failover: patient\nansible_become: false\n")
        self.assertEqual(self.play("--check"), nodes)
        one.run("! command -v muster")

        self.assertEqual(self.play(), nodes)
        self.assertEqual(self.visit(), "node1")
        self.client.run("curl -fsk https://192.0.2.3:7630/")
        process = one.run("cat /run/nginx.pid")
        self.assertEqual(self.play(), ())

        one.run("muster --wait node standby node3 && muster resource stop fence-node2 && muster maintenance start")
        before = one.run("muster configure show")
        self.assertEqual(self.play(), ())
        self.assertEqual(one.run("muster configure show"), before)
        one.run("muster --yes maintenance stop && muster node online node3 && muster resource start fence-node2")

        self.boot("node4", "worker1")
        inventory = PAGE["ini"] + "node4 ansible_host=192.0.2.4 bmc=192.0.2.104\n"
        self.client.write("root/inventory", inventory)
        self.assertIn("node4", self.play())
        self.client.write("root/inventory", inventory + "[muster_remote]\nworker1 bmc=192.0.2.111\n")
        self.assertEqual(self.play("--limit worker1"), ("worker1",))
        status = json.loads(one.wait("muster status --format json", "a healthy cluster"))
        self.assertEqual([node["online"] for node in status["nodes"]], [True] * 5)
        self.assertEqual(one.run("cat /run/nginx.pid"), process)
        self.machines["node4"].run("! systemctl is-active nginx && ! systemctl is-enabled nginx")
        self.assert_no_secret(one.run("journalctl -o export | strings; muster revisions; cat /root/.ansible_async/*"))

        self.event_crash("node1")
        one.process.wait(timeout=60)
        self.assertNotEqual(self.visit(), "node1")
        two.run("muster wait")
        self.assertEqual(self.play(unreachable=("node1",)), ())

    def test_a_repository_self_fencing_and_a_late_node(self):
        nodes = ("node1", "node2", "node3", "worker1")
        for name in nodes:
            server = self.enterContext(watchdog.listen(f"{self.shared}/watchdog.{name}"))
            threading.Thread(target=self.watchdog_serve, args=(name, server), daemon=True).start()
        self.boot(*nodes)
        self.client.write("root/site.yml", SELF_FENCING)
        self.client.write("root/inventory", "[muster_remote]\nworker1 muster_address=192.0.2.11\n[muster]\nnode[1:3]\n")
        self.play("--limit node1,node2 -e muster_timeout=10", failed=nodes[:2])
        self.assertRegex(self.output, '"msg": .*node3')
        self.assertEqual(self.play(), nodes)
        self.machines["node1"].wait("muster fence check", "armed nodes")
        self.machines["node1"].run("muster cluster stop")
        self.assertEqual(self.play(), ())
        self.assertIn('"muster_delegate": "node2"', self.output)
        self.event_resets()


if __name__ == "__main__":
    run_tests()
