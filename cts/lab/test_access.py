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
import shlex
import sys

sys.dont_write_bytecode = True
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, HERE)
from commands import read_definitions  # noqa: E402
from lab import DUMMY, GATE_AGENT, Lab, LabTest, run_tests  # noqa: E402

USERS = {"anna": 7001, "bert": 7002, "eve": 7003, "carl": 7004}
GROUP = 7000
VIEW_GROUP = 7100
NO_GROUP = 7300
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
OPERATOR = """\
role operator read xpath:/cib write xpath:"//*[@id='cli-prefer-web']" \
  write xpath:"//rsc_location[@rsc='web']" \
  write xpath:"//nodes//nvpair[@name='standby' or @name='maintenance']" \
  write xpath:"//resources//nvpair[@name='target-role' or @name='is-managed']" \
  write xpath:"//resources//nvpair[@name='maintenance']" \
  write xpath:"//crm_config//nvpair[@name='maintenance-mode']"
acl_target eve operator
"""
USERDB = "/run/userdb"
DIRECTORY = """\
role outsider deny ref:web
acl_target dora webmaster
acl_target finn webmaster
acl_group contractors outsider
"""


class Users(LabTest):
    """One node, and the users of the cluster's tools."""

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
        for path in (f"{HERE}/every_request.py", f"{HERE}/every_command.py",
                     f"{HERE}/../../lib/client/examples/events.py"):
            with open(path, encoding="utf-8") as file:
                cls.lab.write("node1", f"{TRY}/{os.path.basename(path)}", file.read())
        cls.lab.run("node1", "chmod", "-R", "a+rX", TRY)

    def run_as(self, name, *command, group=GROUP, text=None):
        return self.lab.run("node1", "setpriv", f"--reuid={USERS[name]}",
                            f"--regid={group}", "--clear-groups", *command, check=False,
                            text=text)

    def as_user(self, name, *words):
        return self.run_as(name, "muster", *words)

    def pcmk_directory(self):
        programs = self.lab.shell("node1", "dirname $(command -v muster)").strip()
        return f"{programs}/../libexec/muster/pcmk"

    def refused(self, name, *words):
        done = self.as_user(name, *words)
        self.assertNotEqual(done.returncode, 0, words)
        self.assertIn(f'permission denied: user "{name}"', done.stderr, words)

    def requests_of(self, name, which="all", **options):
        """What the daemon says to each request that a user can think of."""
        done = self.run_as(name, "python3", f"{TRY}/every_request.py", which, **options)
        self.assertEqual(done.returncode, 0, done.stderr)
        return json.loads(done.stdout)


class Access(Users):
    """Roles and groups."""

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
        self.assertIn('"anna" has no access to the cluster', done.stderr)

    def test_a_worker_assesses_the_cluster_right_after_a_change(self):
        self.good("configure", "primitive", "large", DUMMY, "params", f"fake={'x' * 40000}")
        self.addCleanup(self.good, "--force", "configure", "delete", "large")
        self.lab.shell("node1", "muster resource stop large && muster wait && muster api status")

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
        self.directory_add("user", "gina", 50004, gid=50199)
        self.directory_add("group", "contractors", 50100)
        self.lab.shell("node1", f"cd {USERDB}; echo {{}} >finn:contractors.membership;"
                                " mkfifo 50003.user; chmod -R a+rX .")
        self.good("configure", "load", "replace", "--replace-all", "-", text=CONFIGURATION + DIRECTORY)
        self.addCleanup(self.good, "configure", "load", "replace", "--replace-all", "-", text=CONFIGURATION)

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
        self.assertRegex(self.good("configure", "access"), "finn +may read everything except web")
        # The deny role applies by the process's groups, and by the directory's members.
        for uid, groups in ((50001, 50100), (50002, GROUP)):
            seen = ask(uid, groups, "configure", "show")
            self.assertIn("property", seen)
            self.assertNotIn("primitive web", seen)
        self.assertIn("no entry for gid 50199", ask(50001, 50199, "configure", "show"))
        self.assertIn("which deny roles apply", ask(50004, GROUP, "configure", "show"))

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
        self.assertIn('in role "look"', self.run_as("anna", *stop, group=group).stderr)
        self.assertEqual(self.run_as("bert", *stop, group=group).returncode, 0)

    def test_cib_user_is_obeyed_or_refused(self):
        self.good("configure", "load", "replace", "--replace-all", "-", text=CONFIGURATION)
        pcmk = self.lab.shell("node1", "dirname $(command -v muster)").strip() + "/../libexec/muster/pcmk"
        query = [f"{pcmk}/cibadmin", "-Q"]
        change = [f"{pcmk}/crm_attribute", "-n", "batch-limit", "-v", "7"]

        def as_root(name, command):
            return self.lab.run("node1", "env", f"CIB_user={name}", *command, check=False)

        self.assertIn('user "anna" may not', as_root("anna", change).stderr)
        self.assertNotIn("batch-limit", self.good("configure", "show"))
        seen = as_root("bert", query).stdout
        self.assertIn("/run/web", seen)
        self.assertNotIn("kept-secret", seen)
        self.assertIn("kept-secret", as_root("hacluster", query).stdout)
        self.assertIn('user "stranger" not found', as_root("stranger", query).stderr)
        self.assertIn("requires root", self.run_as("bert", "env", "CIB_user=anna", *query).stderr)
        self.assertEqual(self.run_as("bert", "env", "CIB_user=bert", *query).returncode, 0)
        self.assertRegex(as_root("stranger", [f"{pcmk}/crm_mon", "-1"]).stderr,
                         '^crm_mon: user "stranger" not found; unset CIB_user')

    def test_operator_undoes_what_he_may_do(self):
        self.good("configure", "load", "replace", "--replace-all", "-", text=CONFIGURATION + OPERATOR)
        self.addCleanup(self.good, "configure", "load", "replace", "--replace-all", "-", text=CONFIGURATION)
        self.settle()
        for line in ("resource restart web",
                     "node standby node1", "node online node1",
                     "node standby node1 reboot", "node online node1",
                     "node standby node1 --for 1h", "node online node1",
                     "node maintenance node1", "node ready node1",
                     "maintenance start node node1 --for 1h", "maintenance stop node node1",
                     "maintenance start resource web --for 1h",
                     "maintenance stop resource web",
                     "maintenance start --for 1h", "maintenance stop",
                     "resource maintenance web on", "resource maintenance web off",
                     "resource unmanage web", "resource manage web",
                     "-F resource ban web node1", "resource clear web"):
            done = self.as_user("eve", *line.split())
            self.assertEqual(done.returncode, 0, f"{line}: {done.stderr}")
        self.good("node", "attribute", "node1", "delete", "standby")
        for line in ("node standby node1 reboot", "node online node1"):  # With status only.
            done = self.as_user("bert", *line.split())
            self.assertEqual(done.returncode, 0, f"{line}: {done.stderr}")
        self.assertEqual(self.status()["overrides"], [])
        self.refused("eve", "resource", "param", "web", "set", "state", "/run/other")
        self.refused("eve", "node", "status-attr", "node1", "set", "pingd", "1")
        # Her role names an id that does not exist, which must not become a resource.
        done = self.as_user("eve", "configure", "primitive", "cli-prefer-web", DUMMY)
        self.assertIn("root access", done.stderr)
        done = self.done("configure", "role", "bare", "deny", "xpath://primitive[@id=web]")
        self.assertIn("added missing quotes", done.stderr)
        self.assertIn("[@id='web']", self.good("configure", "show", "bare"))
        access = json.loads(self.good("configure", "access", "--format", "json"))["access"]
        self.assertEqual([one["who"] for one in access if "root" in one], ["bert"])
        self.assertIn('"bert" is effectively root', self.tool("check").stdout)

    def everything(self):
        """All that a request could change."""
        return re.sub(r'(execution-date|num_updates|update-[a-z]+)=[^ ]*', "",
                      self.good("api", "cib"))

    def reads_only(self, name, **options):
        """Nothing is changed by whatever he tries, and no password is told."""
        before = self.everything()
        told = self.requests_of(name, **options)
        self.assertNotIn(PASSWORD, json.dumps(told))
        self.assertEqual(self.everything(), before)
        for request in ("config", "attribute", "cleanup", "refresh", "fail", "ticket",
                        "fence", "unfence", "confirm", "alert-test", "job-submit"):
            self.assertTrue(all(one.startswith("refused: ") for one in told[request]),
                            (request, told[request]))
        for answer in told["survey"][-3:]:  # The queries of a fence device and of the keys.
            self.assertIn("permission denied", answer)
        self.assertRegex(self.lab.log("node1", "musterd.log"), f'refused for user "{name}" .*node query "nodelist"')
        for request in ("status", "cib", "history", "plan"):
            self.assertFalse(told[request][0].startswith(("refused", "no answer")),
                             (request, told[request]))
        for change in ({"request": "cleanup"}, {"request": "job-submit", "job": {"command": ["true"]}},
                       {"request": "job-word", "id": 1, "word": "cancel"}):
            words = "api", "authorize", f"change={json.dumps(change)}"
            self.assertIn("permitted", self.good(*words))
            self.assertIn("permission denied", self.run_as(name, "muster", *words, **options).stderr, change)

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
        # Constraints of a hidden resource are no errors, and results say what they lack.
        self.good("configure", "location", "near", "vault", "50:", "node1")
        self.addCleanup(self.good, "configure", "delete", "near")
        for line in ("--dry-run resource stop web", "verify", "why web", "simulate"):
            done = self.as_user("bert", *line.split())
            self.assertIn(done.returncode, (0, 4), f"{line}: {done.stderr}")
            self.assertIn("your roles hide", done.stderr, line)
            self.assertNotIn("vault", done.stdout + done.stderr, line)
        for action in ("restart", "stop"):
            done = self.as_user("bert", "resource", action, "web")
            self.assertEqual(done.returncode, 0, done.stderr)
        self.settle()
        self.assertEqual(self.resource("web")["role"], "Stopped")
        self.assertEqual(self.resource("vault")["role"], "Started")
        self.assertIn("kept-secret", self.configuration())
        self.refused("bert", "node", "standby", "node1")

        # Who has no role sees nothing.
        self.refused("eve", "status", "--format", "json")
        self.assertEqual(self.as_user("eve", "status").returncode, 1)
        self.refused("eve", "configure", "primitive", "x", DUMMY)
        self.assertIn("including eve, carl", self.good("configure", "access"))
        self.assertIn('user "eve" has no access', self.tool("verify").stderr)
        done = self.done("configure", "acl_target", "ana", "look")
        self.assertIn('user "ana" does not exist', done.stderr)
        self.good("configure", "delete", "ana")
        ban = f"{self.pcmk_directory()}/crm_resource -r web --ban -N node1"
        self.assertEqual(self.run_as("anna", *ban.split()).returncode, 4)

        # Without the option all is as before.
        self.done("configure", "property", "enable-acl=false")
        self.assertEqual(self.as_user("eve", "node", "standby", "node1").returncode, 0)


# Fails once, and quotes its parameters in the exit reason.
TALKER = GATE_AGENT.replace("<parameters/>", "<parameters>" + "".join(
    f'<parameter name="{name}"><content type="string"/></parameter>'
    for name in ("password", "url", "options", "private")) + "</parameters>").replace(
    "monitor) ", """monitor) if [ -e "$state" ] && [ ! -e "$state-failed" ]; then
        : >"$state-failed"
        echo "ocf-exit-reason:$OCF_RESKEY_password $OCF_RESKEY_url $OCF_RESKEY_options" \\
            "$OCF_RESKEY_private" >&2
        exit 1
    fi
    """)
FORGED = "\n2026-01-01T00:00:00.000Z  fencing  Forged"
# No user but root may see a Marker. The role of bert also hides what is Hidden.
PLANTED = [
    "configure property stonith-enabled=false",
    f"configure primitive web {DUMMY}",
    "configure primitive db ocf:lab:Talker params password=Marker1 private=Hidden1"
    " url=https://u:Marker2@h/p?key=Marker3 options=user=u,password=Marker4"
    " op monitor interval=1s",
    "configure primitive Hidden2 ocf:lab:Talker params private=Hidden3"
    " op monitor interval=1s",
    "configure primitive Hidden4 ocf:lab:Talker params private=Hidden5"
    " op monitor interval=1s",
    "configure alert chat /bin/false attributes token=Marker5"
    " to https://bot:Marker6@127.0.0.1:9/hook/Marker7",
    "configure alert old /bin/false to https://127.0.0.1:9/Marker8",
    "configure delete old",
    "configure primitive power stonith:fence_lab params pcmk_host_list=node1"
    " password=Marker9 meta target-role=Stopped",
    "configure primitive nightly ocf:muster:schedule params when=03:00"
    " 'command=dump --password=Marker10 --token Marker18' meta target-role=Stopped",
    "node attribute node1 set api_key Marker11",
    "node status-attr node1 set auth_token Marker12",
    "node status-attr node1 set endpoint https://u:Marker13@h/",
    "resource param db set password Marker14 -m 'now password=Marker14'",
    "job submit --env KEY=Marker15 -- sh -c 'echo Marker16; exit 1'",
    "job submit -- /no/such/program Marker17",
    f"job submit --name 'a{FORGED}' -- true",
    f"node status-attr node1 set note 'a{FORGED}'",
    f"resource meta web set priority 1 -m 'a{FORGED}'",
    "configure role webmaster read xpath:/cib write meta:web deny ref:Hidden2"
    " deny ref:Hidden4 deny params:db:private deny xpath://acls",
    "configure acl_target bert webmaster",
]
PCMK_CALLS = ["cibadmin -Q", "crm_mon -1rfAtn", "crm_mon --output-as=xml", "crm_simulate -LRs",
              "crm_verify -LVVV", "crm_resource -L", "crm_resource -r db -q", "crm_resource -O",
              "crm_resource -r db -g password", "crm_resource -r db -Y", "crm_resource -o",
              "crm_resource -r db -N node1 --digests", "crm_attribute -N node1 -n api_key -G",
              "attrd_updater -Q -A -n auth_token", "attrd_updater -Q -A -n endpoint",
              "stonith_admin -H '*'", "crm_failcount -G -r db", "stonith_admin -U node1 -t 1",
              "stonith_admin -Q db", "stonith_admin -s db", "stonith_admin -l node1",
              "crm_node -l --output-as=xml"]


class Views(Users):
    """A user with fewer rights gets the answer of root, or learns that it is hidden."""

    def load(self, text):
        self.good("configure", "load", "update", "-", text=text)
        self.settle()

    def printed(self, name, *words):
        done = self.as_user(name, *words)
        self.assertIn(done.returncode, (0, 1) if "status" in words else (0,), done.stderr)
        return done.stdout


class NarrowRole(Views):
    def test_hidden_nodes_are_not_reported_as_missing(self):
        self.load(CONFIGURATION + "role only write meta:web read ref:web\nacl_target eve only\n")
        answers = []
        for line, expected in (("resource locate web", "is running on: (hidden)"),
                               ("status", "nodes hidden by your roles"),
                               ("--format oneline status", "nodes hidden by your roles"),
                               ("metrics", 'muster_resources{state="running"} 1'),
                               ("revisions", "REV")):
            answers.append(self.printed("eve", *line.split()))
            self.assertIn(expected, answers[-1])
        self.assertNotRegex("".join(answers), "node1|vault|ha_cluster_pacemaker_resources")
        self.assertIn("ha_cluster_pacemaker_resources", self.printed("bert", "metrics"))
        self.check_no_plan_from_hidden_status()
        self.check_changes_need_no_status()
        self.check_changes_need_no_nodes_section()
        self.check_hidden_job_is_unknown()
        answer = self.printed("eve", "--format", "json", "resource", "restart", "web")
        self.assertTrue(json.loads(answer)[0]["restarted"])
        self.printed("eve", "-w", "resource", "stop", "web")
        self.assertIn("is NOT running", self.printed("eve", "resource", "locate", "web"))
        self.assertIn("is not running", self.as_user("eve", "resource", "restart", "web").stderr)

    def check_no_plan_from_hidden_status(self) -> None:
        for line in ("simulate", "simulate fail web", "why web", "audit", "resource ban web"):
            done = self.as_user("eve", *line.split())
            self.assertEqual((done.returncode, done.stdout), (1, ""), line)
            self.assertIn("read access to /cib/configuration/nodes and /cib/status", done.stderr)
        for verb in ("stop", "restart"):
            self.assertRegex(self.as_user("eve", "--dry-run", "resource", verb, "web").stdout,
                             r"(?s)\+ .*the effect on the cluster is unknown[^\n]*\n$")
        answer = json.loads(self.as_user("eve", "--format", "json", "--dry-run", "resource",
                                         "stop", "web").stdout)
        self.assertEqual((answer["plan"], answer["status_hidden"]), (None, True))
        pcmk = self.pcmk_directory()
        for line in ("muster status --classic", "muster status --format xml", f"{pcmk}/crm_mon -1r",
                     f"{pcmk}/crm_resource --locate -r web", f"{pcmk}/crm_simulate -L"):
            done = self.run_as("eve", *line.split())
            self.assertEqual(done.returncode, 0, (line, done.stderr))
            self.assertIn("cannot show the state", done.stderr, line)
            self.assertNotIn("your roles", done.stdout, line)
        for line in ("resource operations", "resource operations web", "cibstatus show",
                     "cibstatus save /tmp/status.xml", "site ticket show east"):
            self.assertIn("cannot show the state", self.as_user("eve", *line.split()).stderr, line)
            self.assertNotIn("your roles", self.as_user("anna", *line.split()).stderr, line)

    def check_changes_need_no_status(self) -> None:
        self.load("role editor write xpath:/cib/configuration\nacl_target carl editor\n")
        for line in ("resource move web node1 --stay", "maintenance start resource web"):
            before = self.configuration()
            done = self.as_user("carl", *line.split())
            self.assertEqual(done.returncode, 0, (line, done.stderr))
            self.assertIn("the effect on the cluster is unknown", done.stdout + done.stderr)
            self.assertNotEqual(self.configuration(), before, line)
        self.printed("carl", "maintenance", "stop", "resource", "web")
        self.settle()

    def check_changes_need_no_nodes_section(self) -> None:
        self.load("role editor read cib write meta:web deny xpath:/cib/configuration/nodes\n")
        self.assertRegex(self.as_user("carl", "--dry-run", "resource", "stop", "web").stdout,
                         "stop +web on")
        for verb in ("stop", "start"):
            self.printed("carl", "resource", verb, "web")
        self.settle()

    def check_hidden_job_is_unknown(self) -> None:
        for resource in ("web", "vault"):
            self.good("job", "submit", "--with", resource, "--wait", "--", "true")
        self.printed("eve", "api", "job-wait", "id=1")
        self.printed("anna", "api", "job-wait", "id=2")
        for request in ("job-wait", "jobs", "job-output"):
            hidden, missing = (self.as_user("eve", "api", request, f"id={number}")
                               for number in (2, 99))
            self.assertIn("job not found", hidden.stdout + hidden.stderr, request)
            self.assertEqual((hidden.stdout, hidden.stderr), (missing.stdout, missing.stderr))


class HiddenJob(Views):
    def test_requests_do_not_reveal_it(self) -> None:
        self.load(CONFIGURATION + "role most write xpath:/cib deny ref:vault\n"
                  "acl_target eve most\nacl_target carl look\n")
        for resource in ("web", "vault"):
            self.good("job", "submit", "--with", resource, "--hold", "--", "true")
        self.assertIn('belongs to user "root"', self.as_user("eve", "job", "cancel", "1").stderr)
        for line in ("job cancel {}", "job submit --after {} -- true"):
            hidden, missing = (self.as_user("eve", *line.format(number).split())
                               for number in (2, 99))
            self.assertIn("job not found", hidden.stderr, line)
            self.assertEqual((hidden.stdout, hidden.stderr), (missing.stdout, missing.stderr))
        self.check_waiting_clients_are_authorized_again()

    def check_waiting_clients_are_authorized_again(self) -> None:
        with concurrent.futures.ThreadPoolExecutor() as pool:
            waits = {name: pool.submit(self.as_user, name, "--timeout", "30", "api", "job-wait", job)
                     for name, job in (("anna", "id=2"), ("carl", "id=2"), ("eve", "id=1"))}
            self.assertFalse(concurrent.futures.wait(waits.values(), timeout=2).done)
            self.load("acl_target carl most\n")
            self.good("configure", "delete", "eve")
            for name, refusal in (("carl", "job not found"), ("eve", "has no role that grants read access")):
                done = waits[name].result()
                self.assertIn(refusal, done.stdout + done.stderr, name)
            self.assertFalse(waits["anna"].done())
            self.good("job", "cancel", "2")
            self.assertEqual(waits["anna"].result().returncode, 0)


class ChangedRole(Views):
    def test_metrics_follow_changes_after_a_refusal(self):
        def scrape():
            return self.lab.run("node1", "curl", "-s", "http://127.0.0.1:9664/metrics", check=False).stdout

        def wait_for(text):
            """Unchanged metrics expire after 15 s, which must not be what updates them."""
            self.lab.wait(lambda: text in scrape(), text, 12)

        self.load(CONFIGURATION)
        self.lab.shell("node1", f"setsid setpriv --reuid={USERS['carl']} --regid={VIEW_GROUP} --clear-groups"
                                " muster-web --metrics 127.0.0.1:9664 --page 127.0.0.1:7630"
                                " >/dev/null 2>&1 </dev/null &")
        wait_for("has no role that grants read access")
        self.load("acl_target carl look\n")
        wait_for('muster_resources{state="running"} 2')
        self.load("role narrow read ref:web\nacl_target carl narrow\n")
        wait_for('muster_resources{state="running"} 1')
        self.good("configure", "delete", "carl")
        wait_for("has no role that grants read access")


class AbsentNode(Views):
    def test_a_node_that_corosync_does_not_list_is_not_unclean(self):
        self.load(CONFIGURATION + "primitive power stonith:fence_lab params pcmk_host_list=node1\n"
                  "property stonith-enabled=true\nnode ghost\n")
        self.assertEqual(self.printed("anna", "audit"), self.good("audit"))
        self.assertNotIn("ghost", self.printed("anna", "simulate", "node-down", "node1"))


class Secrets(Users):
    """Markers in every place that can hold a secret, and a search of every output."""

    def command_lines(self):
        """Each command of the table, with each kind of argument, and Pacemaker's tools."""
        names = [name for name, row in read_definitions().items() if row.startswith("COMMAND")]
        self.assertIn("revisions", names)
        lines = [f"muster {name} {arguments}" for name in names
                 for arguments in ("--full", "--format json", "db --full", "1 --format json")]
        lines += ["muster diff 0.1", "muster status --classic", "muster resource param db show"
                  " password", "muster job show 2", "muster job list --all"]
        pcmk = self.pcmk_directory()
        lines += [f"{pcmk}/{call}" for call in PCMK_CALLS + self.lab.shell(
            "node1", f"ls {pcmk}").split()]
        return [shlex.split(line) for line in lines]

    def outputs_of(self, name, group):
        """{source: text} of all that a user can get, files included."""
        home = f"/tmp/{name}"
        self.lab.run("node1", "install", "-d", "-o", name, home)
        done = self.run_as(name, "env", "-C", home, f"HOME={home}", "EDITOR=cat", "python3",
                           f"{TRY}/every_command.py", group=group,
                           text=json.dumps(self.command_lines()))
        outputs = json.loads(done.stdout)
        outputs["files"] = self.lab.shell(
            "node1", f"find {home} -type f -exec zcat -f {{}} + | tr -cd '\\n -~'")
        if group != NO_GROUP:
            outputs |= {f"request {request}": json.dumps(answers) for request, answers
                        in self.requests_of(name, group=group).items()}
        return outputs

    def assert_absent(self, pattern, outputs):
        found = {source: re.findall(f".{{0,60}}{pattern}.{{0,20}}", text)[:2]
                 for source, text in outputs.items() if re.search(pattern, text)}
        self.assertFalse(found, "\n".join(f"{key}: {value}" for key, value in found.items()))

    def test_no_output_has_a_marker(self):
        self.lab.install_agent("Talker", TALKER)
        for line in PLANTED:
            self.good("-F", *shlex.split(line))
            if "Talker" in line:
                self.lab.wait(lambda name=line.split()[2]: self.lab.files(
                    "node1", f"/run/gate-{name}-failed"), "the monitor fails")
                self.settle()
        self.good("-F", "configure", "delete", "Hidden4")
        self.settle()
        self.assertIn("Marker6", self.configuration())

        viewer = self.outputs_of("carl", VIEW_GROUP)
        # A masked parameter is not a changed one.
        for words in (["why", "db"], ["simulate"]):
            done = self.run_as("carl", "muster", *words, group=VIEW_GROUP)
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertNotRegex(done.stdout, "changed|reload|stop +db")
        self.assertIn("1 of 1 nodes responded", viewer["muster check --full"])
        self.assertIn("https://[removed]@127.0.0.1:9/[removed]",
                      viewer["muster configure show --full"])
        self.assertIn("Hidden3", viewer["muster history --full"])
        self.assertIn("cib.xml", viewer["files"])
        self.assert_absent("Marker", viewer)
        self.assert_absent("(?:Marker|Hidden)", self.outputs_of("eve", NO_GROUP))
        root = {"report": self.lab.shell("node1", "muster report --output /tmp/r.tar.gz;"
                                                  " tar xzOf /tmp/r.tar.gz | tr -cd '\\n -~'"),
                "log": self.lab.log("node1", "musterd.log")}
        self.assertIn("alert chat", root["log"])
        self.assert_absent("Marker", root)
        self.assertIn("fencing  Forged", viewer["muster history --full"])
        self.assert_absent("\n2026-01-01", {
            source: text for source, text in (viewer | root).items()
            if re.search("history|events|timeline|revisions|job|log", source)})

        self.good("configure", "property", "enable-acl=true")
        limited = self.outputs_of("bert", GROUP)
        self.assertIn("primitive db", limited["muster configure show --full"])
        self.assert_absent("(?:Marker|Hidden)", limited)
        done = self.as_user("bert", "--dry-run", "resource", "stop", "web")
        self.assertRegex(done.stdout, "stop +web")
        self.assertNotRegex(done.stdout, "(stop|reload.*) +db")

        # A configuration with masked values can be loaded, and loses nothing.
        before = self.configuration()
        self.good("configure", "load", "update", "-", text=self.run_as(
            "bert", "muster", "configure", "show", "chat", "nightly").stdout)
        self.assertEqual(self.configuration(), before)


if __name__ == "__main__":
    run_tests()
