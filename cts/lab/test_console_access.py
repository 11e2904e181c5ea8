#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Users of the web console can do and see only what their groups and roles permit.

The requests come from action.def and login.c. A new action needs a sample for each field."""

import json
import os
import re
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, f"{os.path.dirname(os.path.abspath(__file__))}/../web")
from actions import actions, questions, routes  # noqa: E402
from console_lab import PASSWORD, Console, ConsoleTest, run_console_tests, serve  # noqa: E402
from lab import DUMMY  # noqa: E402

USERS = {"anna": "muster", "bert": "muster-view", "carl": "muster", "dora": "muster"}
SECRETS = ["s3cret-" + place for place in ("now", "old", "fence", "alert", "environment", "output")]
CONFIGURATION = f"""\
primitive power stonith:fence_lab params password=s3cret-fence meta failure-backoff=0
primitive web {DUMMY} op monitor interval=60s
primitive db {DUMMY} params password=s3cret-old op monitor interval=60s
alert mail /bin/true attributes smtp_password=s3cret-alert
role admin write xpath:/cib
role look read xpath:/cib
role webmaster read xpath:/cib write ref:web deny xpath:"//*[starts-with(@id,'unseen')]"
role narrow read ref:power read xpath://nodes
acl_target anna admin
acl_target bert look
acl_target carl webmaster
acl_target dora look
"""
# By the name of the field; "verb.field" takes precedence.
SAMPLES = {
    "directory": "/",
    "resource": "db", "node": "node3", "nodes": ["node3"], "ids": ["db"], "for": "1h",
    "class": "ocf", "provider": "heartbeat", "agent": DUMMY,
    "text": f"primitive extra {DUMMY}\nproperty stonith-enabled=false\n",
    "job": "1", "script": "#!/bin/sh\ntrue\n", "name": "sample", "array": "1-2", "queue": "default",
    "need": ["cpu=1"], "limit": "1h", "retries": "1", "at": "2h", "command": "true",
    "expression": "daily", "timezone": "UTC", "status.at": "1s", "why.at": "1s",
    "unit": "absent", "ip": "10.77.0.99", "check": "http://localhost/", "check-text": "ok",
    "gateway": "auto", "nic": "eth0", "read-ip": "10.77.0.98", "mode": "sync",
    "async-nodes": "none",
    "without-standby": "block", "max-lag": "1MB", "pgdata": "/absent", "units": ["other"], "protect.nodes": "all",
    "data": ["/absent"], "disk": "/dev/absent", "disk-type": "mirror",
}
USAGE_ERROR = 2
LISTS = ("NAMES", "OPTIONAL_NAMES", "VALUES")
REQUIRED = ("NAME", "NAMES", "INPUT", "TEXT")
# The commands run in the directory "/".
PATHS = ["/probe", "probe", "--file=/probe", "../../../probe", "lsb:../../probe", "stonith:../../probe"]
TEXTS = ["primitive x lsb:../../probe", "primitive x stonith:../../probe", "alert x /probe",
         '<configuration><crm_config/><nodes/><resources><primitive id="x" class="stonith" '
         'type="../../probe"/></resources><constraints/></configuration>',
         '<!DOCTYPE x [<!ENTITY e SYSTEM "file:///probe">]><configuration>&e;</configuration>']
SEND = """(async (token, requests) => {
    const texts = [];
    for (const [path, body] of requests) {
        for (;;) {
            const response = await fetch(path, {...body && {method: "POST", body: JSON.stringify(body)},
                headers: {"Content-Type": "application/json", "X-Muster-Token": token}});
            if (response.status !== 429) { texts.push(await response.text()); break; }
            await new Promise(done => setTimeout(done, 100));
        }
    }
    return texts;
})"""
MODULE = """import(document.querySelector("script[type=module]").src.replace("main.js", "core/%s.js"))"""
BATCH_COUNT = 20


class Access(ConsoleTest):
    @classmethod
    def prepare_lab(cls):
        lab = cls.lab
        address = serve(lab, "node2", USERS)
        for node in "node1", "node3":
            lab.shell(node, f"useradd -m -b /var/lib -u {lab.shell('node2', 'id -u anna').strip()} anna")
        lab.muster("node2", "--force", "configure", "load", "update", "-", text=CONFIGURATION)
        cls.old = json.loads(lab.muster("node2", "api", "revisions").stdout)["current"]
        lab.muster("node2", "--force", "resource", "param", "db", "set", "password", "s3cret-now")
        lab.shell("node2", "cd /; TOKEN=s3cret-environment runuser -u anna -- $(command -v muster) job submit "
                  "--node node2 --env TOKEN -- sh -c 'echo ${TOKEN%-*}-output; exec sleep 900'")
        lab.wait(lambda: "s3cret-output" in lab.muster("node2", "job", "output", "1", check=False).stdout,
                 "the job has printed its secret")
        # From a node, because the browser's address has only five logins per minute.
        cls.tokens = {user: json.loads(lab.run(
            "node1", "curl", "-sk", f"{address}api/login", "-H", "Content-Type: application/json", "-d",
            json.dumps({"user": user, "password": PASSWORD, "token": True})).stdout)["token"] for user in USERS}
        cls.console = cls.enterClassContext(Console(lab, address))
        cls.console.open(address)
        cls.console.wait("document.activeElement.name === 'user'")

    def send(self, user, requests):
        """Returns the text of the response to each (path, body)."""
        return [text for i in range(0, len(requests), BATCH_COUNT) for text in self.console.value(
            f"{SEND}({json.dumps(self.tokens[user])}, {json.dumps(requests[i:i + BATCH_COUNT])})")]

    def answer(self, user, path, body):
        return json.loads(self.send(user, [(path, body)])[0])["result"]

    def use_acls(self, is_on):
        self.good("--force", "configure", "property", f"enable-acl={str(is_on).lower()}", node="node2")

    def variants(self, action):
        """The action with only its required fields, with one more, and with all."""
        samples = {**SAMPLES, "from": self.old, "to": self.old, "diff.to": "current"}
        values = {key: True if macro == "FLAG" else samples.get(f"{action.verb}.{key}", samples.get(key))
                  for key, macro in action.fields.items()}
        self.assertEqual([key for key, value in values.items() if value is None], [],
                         f"add these fields of {action.verb} to SAMPLES")
        least = {key: values[key] for key, macro in action.fields.items() if macro in REQUIRED}
        found = [least, *({**least, key: values[key]} for key, macro in action.fields.items()
                          if macro in ("KEYWORD", "FLAG") or key == "unit")]
        return [{"do": action.verb, **one} for one in found + [values] * (values not in found)]

    def readings(self):
        """Every route that reads, and every request of the daemon, forwarded or not."""
        values = {"revision": self.old, "node": "node3", "resource": "db", "word": "cancel"}
        by_type = {"text": "x", "number": 1, "flag": True, "object": {"command": ["true"]}}
        found = [(f"{path}?resource=db", None) for path, method in routes()
                 if method == "GET" and path != "/api/events"]
        kinds = self.answer("anna", "/api/hello", None)["requests"]
        self.assertEqual(set(questions()) - {kind["name"] for kind in kinds if not kind["changes"]}, set())
        for kind in kinds:
            every = {one["name"]: values.get(one["name"], by_type[one["type"]]) for one in kind["members"]}
            least = {one["name"]: every[one["name"]] for one in kind["members"] if one["needed"]}
            found += [("/api/ask", {"request": kind["name"], **least, **more})
                      for more in [{}] + [{key: every[key]} for key in every
                                          if key not in least and kind["name"] in questions()]]
        return found + [("/api/do", {"do": "show", "ids": ["xml"]}), ("/api/do", {"do": "delete", "ids": ["mail"]})]

    def snapshot(self):
        self.settle("node2")
        cib, jobs = (json.loads(self.good("api", name, node="node2")) for name in ("cib", "jobs"))
        # num_updates also counts the memberships that Corosync forms again on a busy machine.
        return (re.sub(r' (execution-date|num_updates)="\d+"', "", cib["xml"]), cib["fencing"],
                [(job["id"], job["state"]) for job in jobs["jobs"]])

    @staticmethod
    def secrets_in(text):
        return [one for one in SECRETS if one in text or one.encode().hex() in text.lower()]

    def test_the_samples_are_valid_and_the_secrets_are_there(self):
        """Otherwise a viewer's requests would fail, or reveal nothing, for the wrong reason."""
        self.use_acls(False)
        texts = self.send("anna", self.readings())
        for action in actions():
            for request in self.variants(action):
                texts += self.send("anna", [("/api/do", request)])
                if json.loads(texts[-1]).get("result", {}).get("code", USAGE_ERROR) != USAGE_ERROR:
                    break
            else:
                self.fail(f"no valid sample of {action.verb}: {texts[-1]}")
        # Not even the owner gets a job's environment; the job has made its output from it.
        self.assertLessEqual(set(SECRETS) - set(self.secrets_in("".join(texts))), {"s3cret-environment"})

    def test_a_viewer_changes_nothing_and_sees_no_secret(self):
        requests = self.readings() + [
            ("/api/do", {**request, "preview": is_preview}) for action in actions()
            for request in self.variants(action)
            for is_preview in ([False] if action.effect == "READ" else [True, False])]
        self.good("resource", "ban", "db", "node1", node="node2")
        for user, has_acls in ("bert", False), ("dora", True):
            self.use_acls(has_acls)
            before = self.snapshot()
            for request, text in zip(requests, self.send(user, requests)):
                self.assertEqual(self.secrets_in(text), [], (user, request, text))
                self.assertNotIn("authentication required", text)
            self.assertEqual(self.snapshot(), before, user)

    def test_no_field_names_a_file(self):
        self.use_acls(False)
        self.lab.shell("node2", "printf '#!/bin/sh\\n' >/probe; chmod 777 /probe; touch -d @1000 /probe")
        for action in actions():
            least = self.variants(action)[0]
            fields = {**action.fields, **({"message": "VALUE", "revision": "VALUE"} if action.verb == "stop" else {})}
            self.send("anna", [
                ("/api/do", {**least, key: [value] if macro in LISTS else value})
                for key, macro in fields.items() if macro != "FLAG"
                for value in (TEXTS if macro == "INPUT" else PATHS[:4] if macro.startswith("VALUE") else PATHS)])
            self.assertEqual(self.lab.shell("node2", "stat -c '%X %Y' /probe").split(), ["1000"] * 2, action.verb)
        if self.lab.shell("node2", "cat /probe >/dev/null; stat -c %X /probe").strip() == "1000":
            self.skipTest("the file system does not record reads")

    def test_output_that_is_not_utf8_arrives(self):
        self.lab.write("node2", "/run/garbled", "#!/bin/sh\nprintf '\"a\\377\"'; printf 'b\\303' >&2\n")
        self.lab.shell("node2", "chmod 755 /run/garbled; mount --bind /run/garbled $(command -v muster)")
        self.addCleanup(self.lab.shell, "node2", "umount $(command -v muster)")
        self.assertEqual(self.answer("bert", "/api/audit", None), {"code": 0, "answer": "a?", "said": "b?"})

    def become(self, user):
        self.console.value(f"localStorage.token = {json.dumps(self.tokens[user])}; window.isOld = true; "
                           "location.hash = '#/resource/web'; location.reload()")
        self.console.wait("!window.isOld")
        self.console.wait_text("#user", user)
        self.console.wait(f"{MODULE % 'state'}.then(({{state}}) => !!state.permissions)")

    def test_the_controls_match_the_permissions(self):
        for user, has_acls, changeable in (("bert", False, []), ("carl", False, ["web", "db"]),
                                           ("carl", True, ["web"]), ("dora", True, []),
                                           ("anna", True, ["web", "db"])):
            with self.subTest(user=user, has_acls=has_acls):
                self.use_acls(has_acls)
                self.become(user)
                self.assertEqual(self.console.value(
                    f"""{MODULE % 'access'}.then(({{may}}) => [["web", "db"].filter(id => may("start", id)),
                        ...["new-resource", "rollback", "jobs", "fence", "standby"].map(what => may(what))])"""),
                    [changeable] + [len(changeable) == 2] * 5)
                if changeable:
                    self.console.focus("button", "Stop")
                else:
                    self.console.wait_text("#page h1", "web")
                    self.assertFalse(self.console.has("Stop"))
                for name in "web", "db":
                    code = self.answer(user, "/api/do", {"do": "stop", "resource": name, "preview": False})["code"]
                    self.assertEqual(code == 0, name in changeable, name)
                    self.good("resource", "start", name, node="node2")
                self.settle("node2")

    def test_a_preview_counts_the_stops_of_hidden_resources(self):
        self.use_acls(True)
        self.addCleanup(self.good, "--wait", "--force", "configure", "delete", "unseen", node="node2")
        self.good("--wait", "configure", "load", "update", "-", node="node2",
                  text="primitive unseen ocf:heartbeat:Dummy\norder unseen-last web unseen")
        preview = self.answer("carl", "/api/do", {"do": "stop", "resource": "web"})
        self.assertIn("1 resource that your roles hide", self.console.value(
            f"""{MODULE % 'preview'}.then(({{previewOf}}) =>
                previewOf({{remarks: [], ...{json.dumps(preview)}}})({{hasVerdict: true}})[1].textContent)"""))

    def test_updates_arrive_although_acls_hide_them_from_the_server(self):
        self.use_acls(True)
        self.become("dora")
        changes = f"{MODULE % 'state'}.then(({{state}}) => state.changes)"
        for step in "no role", "narrow role":
            if step == "narrow role":
                self.good("configure", "acl_target", "muster-web", "narrow", node="node2")
                self.lab.wait(lambda: self.lab.run("node2", "curl", "-s", "127.0.0.1:9664/health/local").stdout
                              .find("permission denied") < 0, "muster-web has its role")
            for verb, state in ("stop", "stopped"), ("start", "started"):
                before = self.console.value(changes)
                self.good("resource", verb, "web", node="node2")
                self.console.wait(f"{changes}.then(count => count > {before})")
                self.console.wait(f"""{MODULE % 'state'}.then(({{state}}) =>
                    state.status.resources.find(one => one.id === "web").state === "{state}")""")

    def expire(self):
        self.console.value(f"{SEND}(localStorage.token, [['/api/logout', {{}}]])")
        self.console.wait_text("#expiry", "expired")
        self.console.wait("document.activeElement.name === 'user'")
        self.assertNotIn("web", self.console.read("body"))

    def test_typed_text_outlasts_a_login_but_not_its_user(self):
        console = self.console
        self.use_acls(False)
        console.value("delete localStorage.token")
        console.open(console.address)
        console.log_in("anna", PASSWORD)
        console.wait_text("#user", "anna")
        console.go("resource/web")
        console.choose("Stop")
        console.fill("Reason", "half a thought")
        self.expire()
        self.check_page("expired")
        console.log_in("anna", PASSWORD)
        typed = "[...document.querySelectorAll('input')].some(one => one.value === 'half a thought')"
        console.wait(f"!!document.querySelector('dialog:modal') && {typed}")
        self.expire()
        console.value("window.isOld = true")
        console.log_in("bert", PASSWORD)
        console.wait_text("#user", "bert")
        self.assertEqual(console.value(f"[!!window.isOld, {typed}, location.hash]"), [False, False, ""])
        token = console.value("localStorage.draft = window.isOld = localStorage.token")
        console.choose("Log out")
        console.wait("!window.isOld && document.activeElement.name === 'user'")
        self.assertEqual(console.value("[localStorage.length, document.querySelector('#page').innerHTML]"), [0, ""])
        self.assertIn("authentication required", console.value(f"{SEND}('{token}', [['/api/me']])")[0])


if __name__ == "__main__":
    run_console_tests()
