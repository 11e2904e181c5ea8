#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Each row of lib/review/rule.def gives its code and action through every entrance that can make
its change, for root and for a user whose role hides the resources named "secret-*"."""

import json
import re
import sys
from pathlib import Path

sys.dont_write_bytecode = True
TOP = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(TOP / "cts/lab"), str(TOP / "cts/web")]
from console_lab import PASSWORD, serve  # noqa: E402
from lab import DUMMY, Lab, LabTest, run_tests  # noqa: E402

COLUMNS = "name code subjects stage api pacemaker command file removal restore draft forced".split()
RULES = [dict(zip(COLUMNS, re.split(r",\s*", row.lower())))
         for row in re.findall(r"^RULE\((.*?)\)", (TOP / "lib/review/rule.def").read_text(), re.M | re.S)]
CODES = dict(re.findall(r'^code\((\w+), "(.*?)"', (TOP / "lib/base/diagnostic.def").read_text().lower(), re.M))
MODULES = "/tmp/collections/ansible_collections/muster/cluster"

DATABASE = """#!/bin/sh
state=/run/$OCF_RESOURCE_INSTANCE.state
case $1 in
meta-data) echo '<resource-agent name="db"><parameters/><actions/></resource-agent>' ;;
start | demote) echo 0 >$state ;;
promote) echo 8 >$state ;;
stop) rm -f $state ;;
monitor) exit "$(cat $state 2>/dev/null || echo 7)" ;;
esac
"""
# It stands in for a fault in the code that the reviewing process runs.
FATAL = """#!/bin/sh
! grep -qx muster-request /proc/$PPID/comm || kill -SEGV $PPID
echo '<resource-agent name="fatal"><parameters><parameter name="a"/></parameters></resource-agent>'
"""
BASE = f"""
primitive power stonith:fence_lab
primitive web {DUMMY}
role most write xpath:/cib deny xpath:"//*[starts-with(@id,'secret-')]"
role all write xpath:/cib
acl_target olga most
acl_target anna all
property enable-acl=true
"""
CLIENT = 'import events, json, sys; print(json.dumps(events.Muster(60).ask("review", **json.load(sys.stdin))))'
FENCE = "drbd-fence-by-handler-r0-mirror"
MIRROR = ('primitive copy ocf:muster:drbd params resource=r minor=9 port=7788 secret=s disk=/dev/old'
          ' hosts="node1=192.0.2.1 node2=192.0.2.2" meta target-role=Stopped')


class Review(LabTest):
    """The console does not admit root, so an unrestricted user takes root's place there."""

    @classmethod
    def make_lab(cls):
        return Lab(3, "--watchdog", "--outage", "60s", token_ms=10000)

    @classmethod
    def prepare_lab(cls):
        cls.lab.install_agent("db", DATABASE)
        cls.lab.run("node1", "install", "/dev/stdin", "/usr/lib/ocf/resource.d/muster/fatal", text=FATAL)
        for path in (TOP / "tools/ansible").glob("plugins/module*/*.py"):
            cls.lab.run("node1", "install", "-D", "/dev/stdin", str(Path(MODULES, *path.parts[-3:])),
                        text=path.read_text())
        cls.lab.write("node1", "/tmp/events.py", (TOP / "lib/client/examples/events.py").read_text())
        serve(cls.lab, "node1", {"anna": "muster", "olga": "muster"})
        cls.lab.muster("node1", "--wait", "configure", "load", "update", "-", text=BASE)
        cls.base = cls.lab.muster("node1", "configure", "show", "xml").stdout
        cls.tokens = {user: cls.post("login", {"user": name, "password": PASSWORD, "token": True})["token"]
                      for user, name in (("root", "anna"), ("olga", "olga"))}

    @classmethod
    def post(cls, path, body, token=""):
        return json.loads(cls.lab.run(
            "node1", "curl", "-sk", "-H", "Content-Type: application/json", "-H", f"X-Muster-Token: {token}",
            "-d", "@-", f"https://127.0.0.1:7630/api/{path}", text=json.dumps(body)).stdout)

    def setUp(self):
        super().setUp()
        self.good("--force", "--wait", "configure", "load", "replace", "-", "--replace-all", text=self.base)

    def load(self, text):
        self.good("--wait", "configure", "load", "update", "-", text=text)

    def publish(self, node, name="secret-db", **values):
        for key, value in values.items():
            prefix = "master" if key == "score" else f"replication-{key}"
            self.good("node", "status-attr", node, "set", f"{prefix}-{name}", str(value))
        self.settle()

    def add_database(self, required=1, score=10):
        self.load("primitive secret-db ocf:lab:db\nclone secret-dbs secret-db meta promotable=true\n"
                  "location secret-ban secret-dbs -inf: node3")
        self.publish("node1", score=100, state="primary", required=required)
        self.publish("node2", score=score, state="sync")

    def add_fenced_mirror(self):
        self.load("primitive disk ocf:lab:db\nclone mirror disk meta promotable=true target-role=Stopped\n"
                  f"location {FENCE} mirror rule role=Promoted -inf: #uname ne node1")

    def add_address_with_one_link(self, agent):
        for node in self.lab.nodes:
            self.lab.shell(node, "ip link del svc; ip link add svc up type veth peer name switch &&"
                                 f" ip address add 192.0.2.{node[-1]}/24 dev svc")
        self.lab.shell("node1", "ip link set switch up arp off")
        self.load(f"primitive secret-ip {agent} params ip=192.0.2.9 cidr_netmask=24\n"
                  "location secret-home secret-ip inf: node1")
        self.lab.wait(lambda: sum(one["code"] == "link" for one in self.status()["problems"]) == 2, "no links")

    # -- The entrances. Each returns a JSON object that has "diagnostics".

    def run_as(self, user, *command, text=None):
        done = self.lab.run("node1", "runuser", "-u", user, "--", *command, text=text, check=False)
        if user != "root":
            self.assertNotIn("secret-", done.stderr)
        return done.stdout

    def command(self, user, *arguments, text=None):
        return json.loads(self.run_as(user, "muster", "--format=json", "--dry-run", *arguments, text=text))

    def api(self, user, **fields):
        return json.loads(self.run_as(user, "env", "PYTHONPATH=/tmp", "/usr/bin/python3", "-c", CLIENT,
                                      text=json.dumps(fields)))

    def api_edit(self, user, *arguments, text=None, **fields):
        self.run_as(user, "muster", "configure", "save", "xml", f"/tmp/{user}.xml")
        self.run_as(user, "env", "MUSTER_RESTORE=force", "muster", "--force", "--file", f"/tmp/{user}.xml",
                    *arguments, text=text)
        xml = re.search("<configuration>.*</configuration>", self.run_as(user, "cat", f"/tmp/{user}.xml"), re.S)
        return self.api(user, change={"request": "config", "xml": xml[0]}, **fields)

    def console(self, user, verb, **fields):
        response = self.post("do", {"do": verb, "preview": True, **fields}, self.tokens[user])
        return response["result"]["answer"]

    def ansible(self, user, module, **parameters):
        arguments = json.dumps({"ANSIBLE_MODULE_ARGS": {"_ansible_check_mode": True, **parameters}})
        response = json.loads(self.run_as(user, "env", "PYTHONPATH=/tmp/collections", "/usr/bin/python3",
                                          f"{MODULES}/plugins/modules/{module}.py", text=arguments))
        return response.get("result") or response

    # -- The kinds of changes. Each returns pairs of a column of the table and a response.

    def update(self, user, text):
        arguments = "configure", "load", "update", "-"
        return [("api", self.api_edit(user, *arguments, text=text)),
                ("file", self.command(user, *arguments, text=text)),
                ("file", self.console(user, "update", text=text)),
                ("file", self.ansible(user, "config", content=text))]

    def omit(self, user, name):
        text = re.sub(rf"^primitive {name} .*\n", "", self.run_as(user, "muster", "configure", "show"), flags=re.M)
        return [("api", self.api_edit(user, "configure", "delete", name)),
                ("file", self.command(user, "apply", "-", text=text)),
                ("file", self.console(user, "apply", text=text)),
                ("file", self.ansible(user, "config", content=text, exclusive=True))]

    def delete(self, user, name):
        return [("api", self.api_edit(user, "configure", "delete", name, review={"objects": name})),
                ("removal", self.command(user, "configure", "delete", name)),
                ("removal", self.console(user, "delete", ids=[name])),
                ("removal", self.ansible(user, "config", absent=[name]))]

    def standby(self, user, node):
        transient = {"request": "attribute", "node": node, "name": "standby", "value": "on"}
        return [("api", self.api_edit(user, "node", "standby", node)),
                ("api", self.api(user, change=transient)),
                ("command", self.command(user, "node", "standby", node)),
                ("command", self.console(user, "standby", node=node)),
                ("command", self.ansible(user, "node", state="standby", name=node))]

    def drain(self, user, node):
        return [("api", self.api(user, drain=node)),
                ("command", self.command(user, "node", "drain", node)),
                ("command", self.console(user, "drain", node=node)),
                ("command", self.ansible(user, "node", state="drained", name=node))]

    def fence(self, user, node):
        return [("api", self.api(user, change={"request": "fence", "node": node})),
                ("command", self.command(user, "node", "fence", node)),
                ("command", self.console(user, "fence", node=node))]

    def shutdown(self, user, node):
        return [("api", self.api(user, shutdown=node))]

    # -- One case for each rule. It prepares the cluster, and returns a kind and its argument.

    def case_schedule_value(self):
        return self.update, "primitive nightly ocf:muster:schedule params command=true when=daily where=there"

    def case_agent_value(self):
        return self.update, "primitive pg ocf:muster:postgresql params without_standby=maybe meta is-managed=false"

    def case_limit(self):
        return self.update, "location costly /w" + "+" * 24 + "/ 1: node1"

    def case_environment(self):
        return self.update, f"primitive web {DUMMY} params fake={'x' * 140000}"

    def case_fatal(self):
        return self.update, "primitive bad ocf:muster:fatal params a=1"

    def case_named_running(self):
        return self.delete, "web"

    def case_removes_all(self):
        return self.omit, "web"

    def case_removes_running(self):
        self.define("secret-mail")
        return self.omit, "web"

    def case_lost_protection(self):
        self.add_fenced_mirror()
        return self.delete, "disk"

    def case_data_record(self):
        self.add_fenced_mirror()
        return self.delete, FENCE

    def case_mirror_disk(self):
        self.load(MIRROR)
        self.good("--wait", "resource", "param", "copy", "set", "disk", "/dev/new")
        self.assertIn("an old copy", self.tool("--yes", "rollback", "-1").stderr)
        self.assertIn("/dev/new", self.configuration())
        return self.update, MIRROR

    def case_removes_volume(self):
        self.load("primitive files ocf:muster:volume params device=/dev/old directories=/srv meta target-role=Stopped")
        self.assertIn("muster unprotect", self.tool("--yes", "rollback", "-1").stderr)
        self.assertIn("/dev/old", self.configuration())
        return self.delete, "files"

    def case_drain_writes(self):
        self.add_database()
        return self.drain, "node2"

    def case_drain_wait(self):
        self.add_database()
        self.good("--wait", "configure", "delete", "secret-ban")
        self.publish("node3", state="catchup")
        return self.drain, "node2"

    def case_drain_address(self):
        self.add_address_with_one_link("ocf:muster:ip")
        return self.drain, "node1"

    def case_drain_link(self):
        self.add_address_with_one_link("ocf:heartbeat:IPaddr2")
        return self.drain, "node1"

    def case_no_writes(self):
        self.add_database()
        return self.standby, "node2"

    def case_no_primary(self):
        self.add_database(required=0, score="-INFINITY")
        return self.standby, "node1"

    def case_unreplicated(self):
        self.add_database(required=0)
        self.publish("node1", loss="the cache")
        return self.standby, "node1"

    def case_fencing(self):
        self.lab.run("node1", "muster", "api", "ticket", "name=site", "value=grant")
        self.lab.run("node1", "muster", "api", "ticket", "name=site", "value=revoke")
        return self.update, "rsc_ticket needs-site site: web loss-policy=fence"

    def case_outdated(self):
        self.define("mail", more="meta is-managed=false")
        self.good("--wait", "configure", "delete", "mail")
        return self.update, f"primitive mail {DUMMY}"

    def case_undiscoverable(self):
        return self.update, "location hide web resource-discovery=never rule -inf: #kind eq cluster"

    def case_ignored(self):
        return self.update, "clone webs web meta clone-max=2000"

    def case_job_loss(self):
        job = self.good("job", "submit", "--once", "--node", "node2", "--", "sleep", "1000").strip()
        self.addCleanup(self.good, "job", "cancel", job)
        self.lab.wait(lambda: self.lab.shell("node2", "pgrep -x sleep", check=False), "the job runs")
        return self.fence, "node2"

    def case_lease_change(self):
        return self.update, "property self-fencing-outage=70s"

    def case_lease_stop(self):
        self.lab.wait(lambda: list(self.lab.lease_states("node1").values()) == ["armed"] * 3, "all are armed")
        return self.shutdown, "node1"

    def case_incomplete(self):
        for _ in range(3):
            self.lab.crash_daemon("node1")
        self.addCleanup(self.lab.wait, lambda: all(one["code"] != "planning" for one in self.status()["problems"]),
                        "planning has resumed")
        self.addCleanup(self.good, "resource", "cleanup")
        return self.standby, "node2"

    def check_rule(self, rule):
        kind, argument = getattr(self, f"case_{rule['name']}")()
        codes = set()
        for user in "root", "olga":
            for column, response in kind(user, argument):
                found = [one for one in response.get("diagnostics", []) if "action" in one]
                self.assertIn((CODES[rule["code"]], rule[column].replace("ask", "warn")),
                              [(one["code"], one["action"]) for one in found], (user, column, response))
                if user != "root":
                    self.assertNotIn("secret-", json.dumps(found))
                codes.add(frozenset(one["code"] for one in found))
        self.assertEqual(len(codes), 1, codes)

    def test_a_real_change_gets_the_outcome_of_its_entrance(self):
        self.define("mail")
        self.assertIn("is running", self.tool("configure", "delete", "mail").stderr)
        self.assertEqual(self.tool("configure", "erase").returncode, 1)
        self.assertIn("mail", self.done("--yes", "--wait", "rollback", "-1").stderr)
        self.define("mail")
        xml = re.search("<configuration>.*</configuration>", self.base, re.S)[0]
        result = json.loads(self.good("api", "config", f"xml={xml}"))
        self.assertEqual([(one["code"], one["object"]) for one in result["diagnostics"]],
                         [("removes-running", "mail")])
        self.assertNotIn("mail", self.configuration())

    def test_the_daemon_refuses_a_drain_that_no_command_has_checked(self):
        self.add_database()
        for user in "root", "olga":
            response = json.loads(self.run_as(
                user, "muster", "--format=json", "api", "procedure-control", "action=start", "kind=drain", "owner=1",
                "node=node2", "duration_ms=60000", "drain={}"))
            self.assertIn("would accept no writes", response["error"])

    def test_a_restricted_preview_has_the_disruptions_of_hidden_resources(self):
        self.load(f"primitive secret-mail {DUMMY}\norder secret-order Mandatory: web secret-mail")
        self.assertCountEqual(
            [(one["kind"], one["resource"]) for one in self.command("olga", "resource", "stop", "web")["disruptions"]],
            [("stop", "web"), ("stop", "...")])
        self.assertIn("stop ... on ...", self.run_as("olga", "muster", "--dry-run", "resource", "stop", "web"))

    def test_a_script_that_always_reports_success_costs_no_node(self):
        """The second probe waits until the first node has run a monitor too. The third finds no script."""
        for node, status in ("node2", "echo >>/run/asked"), ("node3", "until [ -e /run/go ]; do sleep 0.1; done"):
            self.lab.run(node, "install", "/dev/stdin", "/etc/init.d/part",
                         text=f'#!/bin/sh\n[ "$1" = status ] || exit 1\n{status}\n')
        self.good("--force", "configure", "primitive", "part", "lsb:part", "op", "monitor", "interval=1s",
                  "timeout=300s", "meta", "resource-stickiness=100")
        self.lab.wait(lambda: len(self.lab.shell("node2", "cat /run/asked", check=False)) > 2, "a monitor has run")
        self.lab.run("node3", "touch", "/run/go")
        self.lab.wait(lambda: self.status()["fencing"] or "known" in self.tool("why", "part").stdout, "a stop fails")
        self.assertEqual(self.status()["fencing"], [])

    def test_a_rollback_undoes_all_revisions_of_a_forced_command(self):
        before = self.configuration()
        for offset, *command in ("-1", "delete", "web"), ("-2", "delete", "web"), ("-1", "rename", "web", "www"):
            self.good("--force", "--wait", "configure", *command)
            self.good("--yes", "--wait", "rollback", offset)
            self.assertEqual(self.configuration(), before)

    def test_the_entry_of_a_removed_member_is_outdated(self):
        response = self.command("root", "configure", "load", "update", "-", text="node 4: node4")
        self.assertIn("outdated", [one["code"] for one in response["diagnostics"]])

    def test_a_hidden_node_is_not_reported_as_missing(self):
        self.load("role most write xpath:/cib deny xpath:/cib/configuration/nodes")
        done = self.lab.run("node1", "runuser", "-u", "olga", "--", "muster", "configure", "location", "near", "web",
                            "5:", "node1")
        self.assertNotIn("not configured", done.stdout + done.stderr)

    def test_the_status_explains_why_on_fail_has_fenced_no_node(self):
        self.lab.install_agent("broken", DATABASE.replace("echo 0 >$state", "exit 1"))
        self.tool("--wait", "configure", "primitive", "new", "ocf:lab:broken", "op", "start", "on-fail=fence")
        self.lab.wait(lambda: "on-fail=fence applies only" in json.dumps(self.status()["problems"]), "a start fails")
        self.assertEqual(self.status()["fencing"], [])

    def test_an_ambiguous_pattern_is_refused_only_with_submatches(self):
        self.load("location plain /(^a?)+/ 5: node1")
        done = self.tool("configure", "load", "update", "-", text="location parts /(^a?)+/ rule 5: defined has-%1")
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("regular expression", done.stderr)

    def test_force_does_not_store_what_kills_the_review(self):
        daemon = self.lab.shell("node1", "pgrep -ox musterd")
        done = self.tool("--force", "configure", "primitive", "bad", "ocf:muster:fatal", "params", "a=1")
        self.assertEqual(done.returncode, 1)
        self.assertNotIn("bad", self.configuration())
        self.assertEqual(self.lab.shell("node1", "pgrep -ox musterd"), daemon)

    def test_an_ignored_setting_is_reported_by_the_change_that_adds_it(self):
        self.assertIn("exceeds the limit",
                      self.done("configure", "clone", "webs", "web", "meta", "clone-max=2000").stderr)
        self.assertNotIn("exceeds the limit", self.done("node", "attribute", "node1", "set", "rack", "1").stderr)

    def test_a_prerequisite_without_a_ban_is_reported(self):
        text = "primitive far ocf:pacemaker:remote meta target-role=Stopped\norder route Mandatory: web far\n"
        for more, count in ("", 1), ("location near web -inf: far", 0):
            response = self.command("root", "configure", "load", "update", "-", text=text + more)
            self.assertEqual(json.dumps(response.get("diagnostics")).count("is not banned from remote node"), count)

    def test_concurrent_writers_all_succeed(self):
        self.lab.shell("node1", "seq 16 | xargs -P16 -I@ muster node attribute node1 set writer-@ on")
        self.assertEqual(len(set(re.findall(r"writer-\d+", self.configuration()))), 16)

    def test_a_terminal_is_asked_once(self):
        self.add_fenced_mirror()
        for reply in "n", "y":
            shown = self.lab.run("node1", "script", "-qc", f"muster configure delete {FENCE}", "/dev/null",
                                 text=f"{reply}\n").stdout
            self.assertEqual((shown.count("can be lost"), shown.count("(y/n)")), (1, 1), shown)
            self.assertEqual(FENCE in self.configuration(), reply == "n")


for row in RULES:
    setattr(Review, f"test_rule_{row['name']}", lambda self, rule=row: self.check_rule(rule))

if __name__ == "__main__":
    run_tests()
