#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Tests "muster cluster copy" between real nodes."""

import json
import os
import pty
import struct
import subprocess
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import COMMAND_S, Lab, LabTest, run_tests

SECRET = "PRIVATE-KEY-4711"
RENEW = """
umask 022; mkdir -p /etc/acme/live/site /etc/acme/archive/site; cd /etc/acme; chmod 700 archive
echo {0}-{1} >archive/site/key{1}.pem; chown web:web archive/site/*; chmod 640 archive/site/*
ln -sf ../../archive/site/key{1}.pem live/site/key.pem; echo {1} >'renewal é.conf'; : >empty
"""
RESTORE = r"find . ! -type d -exec cp -Pp --remove-destination {} /{} \;"


class Copy(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(3, remote=0, token_ms=3000)  # It has a key, and no configuration yet.

    @classmethod
    def prepare_lab(cls):
        for number, node in enumerate(cls.lab.nodes):
            cls.lab.shell(node, f"groupadd -f muster; groupadd -g 470{number} web;"
                          f" useradd -l -u 470{number} -g web -G muster web")

    def copy(self, *arguments):
        """Copies to node2, and returns that node's report."""
        report, = json.loads(self.good("cluster", "copy", "--node=node2", "--format=json", *arguments))["nodes"]
        return report

    def assert_refused(self, path, cause):
        done = self.tool("cluster", "copy", path, "node2", text="")
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertIn(cause, done.stderr)

    def list_tree(self, node, path):
        return self.lab.shell(node, f"find {path} -printf '%p %M %u %g %l\\n' -type f -exec md5sum {{}} + | sort")

    def assert_same(self, path):
        self.assertEqual(self.list_tree("node2", path), self.list_tree("node1", path))

    def test_a_certificate_is_renewed_and_restored(self):
        self.lab.shell("node1", RENEW.format(SECRET, 1))
        self.assertIn({"path": "/etc/acme/empty", "action": "create"}, self.copy("/etc/acme", "--dry-run")["changes"])
        self.assert_refused("/etc/acme/live/site", 'key1.pem" is missing; copy it too')
        self.assertEqual(self.list_tree("node2", "/etc/acme"), "")
        self.copy("/etc/acme/live/site/", "/etc/acme/live/../archive/site")
        self.assert_same("/etc/acme/archive /etc/acme/live")
        self.assertNotIn("backup", self.copy("/etc/acme"))
        self.assertEqual(self.copy("/etc/acme", "/etc/acme/live")["changes"], [])
        before = self.list_tree("node2", "/etc/acme")

        self.lab.shell("node1", RENEW.format(SECRET, 2) + "chown web empty; chmod 4750 empty")
        report = self.copy("/etc/acme")
        self.assertEqual([one["action"] for one in report["changes"]], ["create", "permissions", "replace", "replace"])
        self.assert_same("/etc/acme")
        self.lab.shell("node2", f"cd {report['backup']} && {RESTORE} && rm /etc/acme/archive/site/key2.pem")
        self.assertEqual(self.list_tree("node2", "/etc/acme"), before)

        self.lab.shell("node1", "chmod 750 /etc/acme/live")
        hook = self.lab.run("node1", "sh", "-c", "cd /etc/acme && muster cluster copy . node2 </dev/null")
        self.assertEqual(hook.stderr, "")
        self.assertIn("to restore", hook.stdout)
        self.assert_same("/etc/acme")
        self.assertEqual(self.list_tree("node3", "/etc/acme"), "")
        for node in self.lab.nodes:
            found = self.lab.run(node, "grep", "-rl", "-e", SECRET, "-e", SECRET.encode().hex(),
                                 "/var/log", "/var/lib/muster", "/run/muster", check=False)
            self.assertEqual(found.stdout, "")

    def test_a_terminal_is_asked(self):
        self.lab.write("node1", "/etc/asked", "new")
        command, environment = self.lab.command_in("node1", ["muster", "cluster", "copy", "/etc/asked", "node2"])
        keyboard, terminal = pty.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        for answer, status in (b"n\n", 1), (b"y\n", 0):
            os.write(keyboard, answer)
            done = subprocess.run(command, env=environment, stdin=terminal, capture_output=True, text=True,
                                  timeout=COMMAND_S, check=False)
            self.assertEqual(done.returncode, status, done.stderr)
            self.assertIn("node2: create /etc/asked", done.stdout)
        self.assert_same("/etc/asked")

    def test_a_full_disk_leaves_all_old_files(self):
        self.lab.shell("node1", "mkdir /srv/full; cd /srv/full; echo new >a; head -c 200k /dev/urandom >b")
        for full in "/srv/full", "/var/lib/muster-copy":
            self.lab.shell("node2", f"mkdir -p {full}; mount -t tmpfs -o size=4k,mode=755 none {full}; cd /srv/full;"
                           + (" : >a; : >b" if full == "/srv/full" else " echo old | tee a b"))
            before = self.list_tree("node2", "/srv/full/. -mindepth 1")
            self.assert_refused("/srv/full", "No space left on device; no file was replaced")
            self.assertEqual(self.list_tree("node2", "/srv/full/. -mindepth 1"), before)
            self.lab.run("node2", "umount", full)

    def test_the_size_limit(self):
        self.lab.shell("node1", "mkdir /srv/large; head -c 300k /dev/urandom >/srv/large/a")
        self.copy("/srv/large")
        self.assert_same("/srv/large")
        self.lab.run("node1", "truncate", "-s", "4M", "/srv/large/a")
        self.copy("/srv/large", "--dry-run")
        self.lab.write("node1", "/srv/large/b", "x")
        self.assert_refused("/srv/large", "limited to 4 MiB")

    def test_links_of_users_are_not_followed(self):
        for node in "node1", "node2":
            self.lab.shell(node, f"mkdir /srv/home /srv/private; chown web /srv/home; echo {node} >/srv/private/a;"
                           " ln -s private /srv/by-root; ln -s ../private /srv/home/by-user")
        self.lab.shell("node1", "cd /srv/home; mkdir sub; echo node2 | tee sub/a soft hard; chown -hR web .;"
                       " ln -s private /srv/only-here")
        self.lab.shell("node2", "cd /srv/home; ln -s ../private sub; ln -s ../private/a soft; ln ../private/a hard")
        before = self.list_tree("node2", "/srv/private")
        self.assert_refused("/srv/home/by-user/a", "a user other than root can replace")
        self.assert_refused("/srv/home/sub/a", "a user other than root can replace")
        self.assert_refused("/srv/home", "a directory on only one")
        self.assert_refused("/srv/only-here/a", "only on the source node")
        self.lab.shell("node2", "rm /srv/home/sub; mkdir /srv/home/sub")
        self.assert_refused("/srv/home/sub", "another user can rename it")
        self.copy("/srv/home/soft", "/srv/home/hard")
        self.assert_same("/srv/home/soft /srv/home/hard")
        self.assertEqual(self.list_tree("node2", "/srv/private"), before)
        self.copy("/srv/by-root/a")
        self.assert_same("/srv/private")

    def test_refused_paths(self):
        self.lab.shell("node1", "cd /srv; mkdir -p shop/data; mkfifo fifo; useradd -l lone; touch lone acl;"
                       " chown lone lone; ln -s /var/lib/muster state; ln -s loop loop")
        entries = ((0x01, 6, -1), (0x02, 4, 4700), (0x04, 0, -1), (0x10, 4, -1), (0x20, 0, -1))  # u:web:r
        os.setxattr(f"{self.lab.root('node1')}/srv/acl", "system.posix_acl_access",
                    struct.pack("<I", 2) + b"".join(struct.pack("<HHi", *one) for one in entries))
        self.good("configure", "load", "update", "-", "--force", text="primitive shop-data ocf:muster:volume params"
                  ' device=/dev/absent directories="/srv/other /srv/shop/data" meta target-role=Stopped\n')
        for path, cause in (("/srv/absent", "No such file"), ("/srv/fifo", "FIFO"), ("/srv/loop/a", "Too many levels"),
                            ("/srv/lone", 'user "lone" not found'), ("/srv/acl", "ACLs are not supported"),
                            ("/", "specific to each node"), ("/srv/state/a", "specific to each node"),
                            ("/etc/corosync", "rotate-keys"), ("/srv/shop", 'volume "shop-data"')):
            with self.subTest(path):
                self.assert_refused(path, cause)

    def test_only_root_may_copy(self):
        done = self.lab.run("node1", "setpriv", "--reuid=web", "--regid=web", "--init-groups",
                            "muster", "cluster", "copy", "/etc/shells", check=False)
        self.assertIn("permission denied", done.stderr)
        self.copy("/etc/shells")
        for line in 'refused for user "web".*"copy"', 'requested by user "root".*"copy" node=node2':
            self.lab.wait(lambda line=line: self.lab.run("node1", "grep", "-r", line, "/var/log", check=False).stdout,
                          line)

    def test_unreachable_nodes_are_named(self):
        self.good("configure", "load", "update", "-", "--force",
                  text="primitive remote1 ocf:pacemaker:remote meta target-role=Stopped\n")
        self.lab.stop_daemon("node3")
        self.lab.wait(lambda: "node3" not in self.lab.online("node1"), "node3 has left")
        self.lab.write("node1", "/etc/missed", "new")
        done = self.tool("cluster", "copy", "/etc/missed", "--format=json")
        self.assertEqual((done.returncode, json.loads(done.stdout)["missed"]), (1, ["node3", "remote1"]))
        self.assertIn("has missed node3, remote1", done.stderr)
        self.assert_same("/etc/missed")


if __name__ == "__main__":
    run_tests()
