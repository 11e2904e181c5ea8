#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Users see and change what their roles permit, and nothing else.

The daemon asks the lists, whatever the user runs: all of it happens as real users of
a real node.
"""

import concurrent.futures
import json
import os
import re
import sys

sys.dont_write_bytecode = True
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, HERE)
from lab import DUMMY, Lab, LabTest, run_tests  # noqa: E402

USERS = {"anna": 7001, "bert": 7002, "eve": 7003, "carl": 7004}
GROUP = 7000
VIEW_GROUP = 7100
PASSWORD = "hunter2-is-secret"
TRY = "/usr/share/every_request"
CONFIGURATION = f"""\
primitive web {DUMMY} params state=/run/web op monitor interval=10s
primitive vault {DUMMY} params state=/run/kept-secret op monitor interval=10s
property stonith-enabled=false
alert mail /bin/true attributes smtp_password="{PASSWORD}"
role look read xpath:/cib
role webmaster read xpath:/cib write ref:web write xpath:"/cib/status" \\
  deny ref:vault deny xpath://acls
acl_target anna look
acl_target bert webmaster
property enable-acl=true
"""
USERDB = "/run/userdb"
DIRECTORY = """\
role outsider deny ref:web
acl_target dora webmaster
acl_target finn webmaster
acl_group contractors outsider
"""


class Access(LabTest):
    """One node, and three people who may use the cluster's tools."""

    @classmethod
    def make_lab(cls):
        return Lab(1)

    @classmethod
    def prepare_lab(cls):
        people = "".join(f"{name}:x:{uid}:{GROUP}::/:/bin/sh\\n"
                         for name, uid in USERS.items())
        cls.lab.shell("node1", f"printf '{people}' >>/etc/passwd;"
                               " sed -i '/^muster:/d' /etc/group;"
                               f" echo muster:x:{GROUP}: >>/etc/group;"
                              f" echo muster-view:x:{VIEW_GROUP}: >>/etc/group;"
                              f" mkdir -p {TRY}")
        for path in (f"{HERE}/every_request.py", f"{HERE}/../../client/examples/events.py"):
            with open(path, encoding="utf-8") as file:
                cls.lab.write("node1", f"{TRY}/{os.path.basename(path)}", file.read())
        cls.lab.run("node1", "chmod", "-R", "a+rX", TRY)

    def run_as(self, name, *command, group=GROUP):
        return self.lab.run("node1", "setpriv", f"--reuid={USERS[name]}",
                            f"--regid={group}", "--clear-groups", *command, check=False)

    def as_user(self, name, *words):
        return self.run_as(name, "muster", *words)

    def refused(self, name, *words):
        done = self.as_user(name, *words)
        self.assertNotEqual(done.returncode, 0, words)
        self.assertIn(f"{name} may not", done.stderr, words)

    def test_long_lines_and_many_groups_keep_their_rights(self):
        self.lab.shell("node1", "cp /etc/group /etc/passwd /run")
        self.addCleanup(self.lab.shell, "node1", "cp /run/group /run/passwd /etc")
        members = ",".join(f"member{number}" for number in range(5000))
        groups = self.lab.shell("node1", "grep -v ^muster: /etc/group")
        users = self.lab.shell("node1", "cat /etc/passwd")
        self.lab.write("node1", "/etc/group", f"staff5000:x:7200:{members}\n"
                       f"muster:x:{GROUP}:{members}\n{groups}")
        self.lab.write("node1", "/etc/passwd",
                       f"long:x:7200:7200:{members}:/:/bin/sh\n{users}")
        others = ",".join(str(gid) for gid in range(8000, 8600))
        ask = ["setpriv", f"--reuid={USERS['anna']}", "--regid=7200"]
        show = ["muster", "configure", "show"]
        done = self.lab.run("node1", *ask, f"--groups={others},{GROUP}", *show)
        self.assertIn("primitive web", done.stdout)
        done = self.lab.run("node1", *ask, f"--groups={others}", *show, check=False)
        self.assertIn("anna may not use the cluster", done.stderr)

    def directory_add(self, kind, name, number, **fields):
        """A user or group that only the NSS module of systemd knows."""
        record = {f"{kind}Name": name, "uid" if kind == "user" else "gid": number, **fields}
        self.lab.write("node1", f"{USERDB}/{name}.{kind}", json.dumps(record))
        self.lab.run("node1", "ln", "-s", f"{name}.{kind}", f"{USERDB}/{number}.{kind}")

    def test_directory_service(self):
        self.lab.shell("node1", f"mkdir -p {USERDB}; sed -i -E"
                                " 's/^(passwd|group):.*/\\1: files systemd/' /etc/nsswitch.conf")
        self.addCleanup(self.lab.shell, "node1", f"rm -r {USERDB}")
        self.directory_add("user", "dora", 50001, gid=GROUP)
        self.directory_add("user", "finn", 50002, gid=GROUP)
        self.directory_add("group", "contractors", 50100)
        self.lab.shell("node1", f"cd {USERDB}; echo {{}} >finn:contractors.membership;"
                                " mkfifo 50003.user; chmod -R a+rX .")
        self.good("configure", "load", "replace", "-", text=CONFIGURATION + DIRECTORY)
        self.addCleanup(self.good, "configure", "load", "replace", "-", text=CONFIGURATION)

        def command(uid, groups, *words):
            # Unlike setpriv, this does not ask the name service itself.
            become = (f"import os, sys; os.setgroups([{groups}]); os.setgid({GROUP});"
                      f" os.setuid({uid}); os.execvp('muster', ['muster', *sys.argv[1:]])")
            return ["python3", "-c", become, *words]

        def ask(*arguments):
            done = self.lab.run("node1", *command(*arguments), check=False)
            return done.stdout + done.stderr

        self.assertIn("primitive web", ask(50001, GROUP, "configure", "show"))
        ask(50001, GROUP, "resource", "meta", "web", "set", "priority", "7")
        self.assertRegex(self.good("revisions"), "dora.*priority")
        # The deny role applies by the process's groups, and by the directory's members.
        for uid, groups in ((50001, 50100), (50002, GROUP)):
            seen = ask(uid, groups, "configure", "show")
            self.assertIn("property", seen)
            self.assertNotIn("primitive web", seen)
        self.assertIn("no entry for gid 50199", ask(50001, 50199, "configure", "show"))

        # Opening the FIFO blocks the lookup. Other users are served meanwhile.
        with concurrent.futures.ThreadPoolExecutor() as pool:
            blocked = pool.submit(ask, 50003, GROUP, "configure", "show")
            self.lab.wait(lambda: self.lab.processes("node1", "muster-passwd 50003"),
                          "the lookup runs", 20)
            self.assertIn("primitive web", self.configuration())
            self.assertIn("primitive web", self.as_user("anna", "configure", "show").stdout)
            self.assertIn("lookup timed out", blocked.result())
        self.assertTrue(self.lab.processes("node1", "muster-passwd 50003"))

    def test_haclient_has_the_rights_of_muster(self):
        self.good("configure", "load", "update", "-", text=CONFIGURATION)
        haclient = self.lab.shell("node1", "groupadd -f haclient; getent group haclient")
        group = haclient.split(":")[2]
        stop = ["muster", "resource", "stop", "web"]
        self.assertIn("in the role look", self.run_as("anna", *stop, group=group).stderr)
        self.assertEqual(self.run_as("bert", *stop, group=group).returncode, 0)

    def everything(self):
        """All that a request could change."""
        return re.sub(r'(execution-date|num_updates|update-[a-z]+)=[^ ]*', "",
                      self.good("api", "cib"))

    def requests_of(self, name, which="all", **options):
        """What the daemon says to each request that a user can think of."""
        done = self.run_as(name, "python3", f"{TRY}/every_request.py", which, **options)
        self.assertEqual(done.returncode, 0, done.stderr)
        return json.loads(done.stdout)

    def reads_only(self, name, **options):
        """Nothing is changed by whatever he tries, and no password is told."""
        before = self.everything()
        told = self.requests_of(name, **options)
        self.assertNotIn(PASSWORD, json.dumps(told))
        self.assertEqual(self.everything(), before)
        for request in ("config", "attribute", "cleanup", "refresh", "fail", "ticket",
                        "fence", "confirm", "alert-test", "job-submit"):
            self.assertTrue(all(one.startswith("refused: ") for one in told[request]),
                            (request, told[request]))
        for request in ("status", "cib", "history", "plan"):
            self.assertFalse(told[request][0].startswith(("refused", "no answer")),
                             (request, told[request]))

    def test_every_request(self):
        """The daemon says which requests there are: new ones are tried, too."""
        self.good("configure", "load", "update", "-",
                  text=CONFIGURATION.replace("enable-acl=true", "enable-acl=false"))
        self.settle()
        self.assertIn(PASSWORD, self.configuration())
        self.reads_only("carl", group=VIEW_GROUP)
        self.done("configure", "property", "enable-acl=true")
        self.reads_only("anna")
        # What she reads can be given back, and nothing is lost by it.
        seen = self.as_user("anna", "configure", "show").stdout
        self.assertIn("smtp_password", seen)
        self.good("configure", "load", "replace", "-", text=seen)
        self.assertIn(PASSWORD, self.configuration())
        told = json.dumps(self.requests_of("bert", "reading"))
        self.assertIn("web", told)
        for word in ("vault", "kept-secret", PASSWORD):
            self.assertNotIn(word, told)

    def test_roles_decide(self):
        self.good("configure", "load", "update", "-", text=CONFIGURATION)
        self.settle()
        before = self.configuration()

        # Who may look sees all, and changes nothing.
        self.assertIn("kept-secret", self.as_user("anna", "configure", "show").stdout)
        for words in (["node", "standby", "node1"], ["resource", "stop", "web"],
                      ["configure", "delete", "--force", "web"],
                      ["configure", "property", "enable-acl=false"],
                      ["resource", "cleanup", "web"], ["node", "fence", "node1"],
                      ["node", "status-attr", "node1", "set", "a", "1"],
                      ["site", "ticket", "grant", "t"]):
            self.refused("anna", *words)
        self.assertEqual(self.configuration(), before)

        # Who may change one thing does, and what he does not see stays.
        for words in (["configure", "show"], ["status", "--format", "json"],
                      ["status", "full"], ["history"]):
            done = self.as_user("bert", *words)
            self.assertIn("web", done.stdout, words)
            self.assertNotIn("vault", done.stdout, words)
            self.assertNotIn("kept-secret", done.stdout, words)
        done = self.as_user("bert", "resource", "stop", "web")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.settle()
        self.assertEqual(self.resource("web")["role"], "Stopped")
        self.assertEqual(self.resource("vault")["role"], "Started")
        self.assertIn("kept-secret", self.configuration())
        self.refused("bert", "node", "standby", "node1")

        # Who has no role sees nothing.
        self.refused("eve", "status", "--format", "json")
        self.refused("eve", "configure", "primitive", "x", DUMMY)

        # Without the option all is as before.
        self.done("configure", "property", "enable-acl=false")
        self.assertEqual(self.as_user("eve", "node", "standby", "node1").returncode, 0)


if __name__ == "__main__":
    run_tests()
