#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""What release 0.3 has added for programs: self-fencing, remote nodes, drills, updates, load balancing,
schedules, --at and the HTTP API of the console. The lab needs FUSE and writable cgroups."""

import glob
import json
import os
import re
import subprocess
import sys
import time

sys.dont_write_bytecode = True
from interface import (ENUMERATED, MAPS, Connection, InterfaceTest, alert_environment, answer, check_commands,
                       check_contract, check_packages, exits, idle, installed_names, job, main, metrics, note,
                       note_requests, prefix, prepare_cluster, query, request, route, run, same, shape, start_login,
                       start_web, submit, variables, write)
from promise import holds, until
from lab import DEADLINE_S

MAPS.extend([".parameters", ".versions"])
ENUMERATED.update(muster_lease_state="state", muster_job_tasks="state", muster_remote_nodes="state")
CONFIGURATION = """
property fencing-enabled=true job-user-limit=50 job-aging-time=5min \
    balance=suggest balance-hold=3s balance-threshold=50%
rsc_defaults resource-stickiness=100
op_defaults timeout=60s
primitive web ocf:heartbeat:Dummy op monitor interval=10s
primitive far ocf:heartbeat:Dummy op monitor interval=10s
location web-home web 50: node2
location far-home far 500: node3
location web-members web -inf: remote1
location far-members far -inf: remote1
location host remote1 inf: node1
alert log /tmp/alert to ops
"""


def setup():
    prepare_cluster(CONFIGURATION)


def commands():
    check_commands("0.3")


def witness_options():
    os.mkdir("/tmp/witness")
    command = "muster-witness --port 5416 --keys /tmp/witness --state /tmp/witness"
    with subprocess.Popen(command.split(), stderr=subprocess.DEVNULL) as witness:
        until(lambda: witness.poll() is not None or run("ss -Hlntu sport = :5416")[1])
        same("starts and listens: " + command, witness.poll(), None)
        witness.kill()


def names():
    for name in ("muster-guard", "muster-remoted", "muster-witness"):
        exits(name + " --version", 0)
        exits(name + " --qqq", 2)
    exits("muster-guard --status", 0)
    exits("muster-remoted -f -v --port 3122 --listen 127.0.0.1 --key /tmp/none --config /dev/null", 3)
    for path in ("/etc/pam.d/muster-job", prefix() + "/bin/muster"):
        holds("file " + "/".join(path.split("/")[-2:]), os.path.exists(path))
    for name in re.findall(r"alert: *(\w+)", open(prefix() + "/share/muster/muster-alerts.yml").read()):
        note("Prometheus rules", name)
    # Exit status 3 (another musterd runs here) shows that the file was accepted.
    for line in ("recording_size = 4M", "recording_size = 1G", "recording_size = none", "transfer_port = 5407",
                 "transfer_port = none", "remote_port = 3122", "remote_address = 127.0.0.1",
                 "state_directory = /var/lib/muster", "run_directory = /run/muster", "lsb_directory = /etc/init.d",
                 "fence_directory = /usr/sbin", "helpers_directory = /tmp"):
        write("/tmp/muster.conf", line + "\n")
        same("muster.conf: " + line, run("musterd --foreground --config /tmp/muster.conf")[0], 3)
    for one in answer("configure describe")["options"]:
        for name in filter(None, (one["name"], one["old_name"])) if one["effect"] == "obeyed" else ():
            for entry in [name] + ["%s=%s" % (name, choice) for choice in one["choices"]]:
                note('options of scope "%s"' % one["scope"], entry)


# -- A healthy cluster
def general():
    until(lambda: (s := query("status"))["cluster"]["survives"] and s["health"] == "healthy"
          and all(n["load"] for n in s["nodes"]))
    nodes = {n["name"]: n for n in answer("status")["nodes"]}
    same("status: a member", (nodes["node1"]["kind"], nodes["node1"]["lease"]["state"]), ("member", "armed"))
    same("status: a remote node", [nodes["remote1"][k] for k in ("kind", "connection_host", "armed")],
         ["remote", "node1", True])
    for words in ("cluster status", "why node2", "why web", "audit", "resource locate web",
                  "configure get_property balance", "node show", "ra classes", "ra list ocf muster",
                  "ra providers Dummy", "simulate --brief node-down node2", "fence devices", "fence check",
                  "fence release", "fence disk list", "fence disk clear node2", "resource meta far set priority 2",
                  "resource meta far show priority", "resource failcount web show node2", "resource clear web",
                  "resource operations web", "cluster backup /tmp/backup.tar"):
        answer(words)
    holds("fence witness-key: 32 digits", re.fullmatch("[0-9a-f]{32}", answer("fence witness-key")["key"]))
    exits("muster simulate load node1 cpu 90", 0)
    exits("muster resource stop web --if-revision 0.1", 5)
    exits("muster resource meta far set priority 3 --if-revision " + query("revisions")["current"], 0)
    same("events --kind --resource",
         {(e["kind"], e["resource"])
          for e in map(json.loads, exits("muster --format json events --kind result --resource web", 0).splitlines())},
         {("result", "web")})


def past():
    idle()
    moment = query("status")["now"]
    run("muster -w configure primitive later ocf:heartbeat:Dummy meta target-role=Stopped")
    until(lambda: (query("replay").get("last") or {}).get("at", "") > moment)
    then = query("status --at " + moment)
    shape("json status --at", {"recorded": then["recorded"]})
    same("status --at shows the past", {"web", "later"} & {r["id"] for r in then["resources"]}, {"web"})
    for words in ("why web", "simulate node-down node2", "configure show web"):
        same("exit status of %s --at" % words, run("muster %s --at %s" % (words, moment))[0], 0)
    exits("muster status --at @1000", 3)
    answer("replay --full")
    exits("muster replay /etc/passwd", 1)
    c = Connection()
    for name in ("status", "nodes", "plan", "cib", "revisions", "jobs"):
        c.send("recorded", at=moment, name=name)
        same("api recorded: " + name, c.receive().get("result", {}).get("recorded", {}).get("node"), "node1")
    c.refused(-34, "a time that is not recorded", "recorded", at="2001-01-01T00:00:00Z")
    run("muster -w configure delete later")


def jobs():
    write("/tmp/script", 'echo "$1 $MUSTER_JOB_TASK $PWD"; test $MUSTER_JOB_TASK != 2\n')
    array = submit("--wait -n steps --node node1 --script /tmp/script --array 0-4:2 --directory /tmp --retries "
                   "1 --retry-delay 1s -- a", 1)
    same("job submit --script, --array, --directory", exits("muster job output %d.4" % array, 0), "a 4 /tmp\n")
    shown = answer("job show %d" % array, topic="job show")
    same("job show: a failed task", [shown[k] for k in ("outcome", "exit_status", "unsuccessful")],
         ["failed", 1, [[2, 2]]])
    answer("job output %d.0" % array, topic="job output")
    good = submit("--wait -n x --node node1 --after-failure %d --output /tmp/out-%%j-%%A-%%a-%%x-%%N-%%%% -- true"
                  % array)
    same("job submit --output: placeholders", glob.glob("/tmp/out-*"), ["/tmp/out-%d-%d-1-x-node1-%%" % (good, good)])
    gate = submit("--hold --node node1 -- true")
    needless = submit("--after-failure %d -- true" % gate)
    exits("muster job release %d && muster job wait %d" % (gate, needless), 125)
    shape("json job show", job(needless))
    number = submit("--wait --node remote1 --after-any %d,%d -- uname -n" % (array, good))
    same("a job on a remote node", exits("muster job output %d" % number, 0), "remote1\n")
    same("job list --failed",
         [j["id"] for j in answer("job list --failed --name steps --user root", topic="job list --all")["jobs"]],
         [array])
    held = submit("--hold --array 10 --need memory=1G -- true")
    exits("muster job cancel {0}.1-5:2,8 && muster job retry {0}.8".format(held), 0)
    same("job cancel and retry of tasks; memory with a unit",
         (job(held)["parts"]["cancelled"], job(held)["needs"]["memory"]), (3, 1024))
    c = Connection()
    c.ask("job-word", id=held, word="cancel", tasks="1-10")
    number = c.ask("job-submit",
                   job={"command": ["name", {"hex": "ff"}], "script": 'printf %s "$1"', "directory": "/tmp",
                        "node": "node1", "parts": 2, "first_index": 0, "index_step": 5, "after_failure": [array],
                        "after_any": [good], "retries": 1, "retry_delay_ms": 1000})["job"]
    same("api job-wait", c.ask("job-wait", id=number)["outcome"], "ok")
    same("api job-submit: an argument that is not UTF-8", c.ask("job-output", id=number, part=5)["facts"]["data"], "ff")
    c.ask("jobs", id=array, task=0, last_task=2)
    c.ask("jobs", all=True, above=0)


def schedules():
    same("schedule preview", [t[:16] for t in answer('schedule preview -n 2 --from 2024-03-30 "02:30 Europe/Berlin"',
                                                     topic="schedule preview")["times"]],
         ["2024-03-30T01:30", "2024-03-31T01:00"])
    write("/tmp/crontab", "30 2 * * 1-5 /bin/true\n@reboot /bin/true\n")
    exits("muster --dry-run configure load update -", 0,
          stdin=answer("schedule import --user root /tmp/crontab", 4, "schedule import")["crm"])
    write("/tmp/one.timer", "[Timer]\nOnCalendar=daily\n")
    write("/tmp/one.service", "[Service]\nType=oneshot\nExecStart=/bin/true\n")
    answer("schedule import /tmp/one.timer", topic="schedule import")
    exits("muster -w configure load update -", 0, stdin="location tick-home tick inf: node1\n"
          'primitive tick ocf:muster:schedule params when="2199-01-01 00:00 UTC" command="env; '
          'test ! -e /tmp/fail" directory=/tmp '
          'environment="A=\'b c\'" shell=/bin/bash priority=3 needs="cpu=1 memory=64M" retries=1 '
          'retry_delay=1s random_delay=1min '
          "op monitor interval=30s\n")
    number = int(exits("muster schedule run --wait tick", 0))
    env = variables(run("muster job output %d" % number)[1])
    same("the parameters of a schedule", [env.get("A"), env.get("PWD"), job(number)["priority"], job(number)["needs"]],
         ["b c", "/tmp", 3, {"cpu": 1, "memory": 64}])
    one, = answer("schedule list")["schedules"]
    same("schedule list: values", [one["state"], one["next"][:10], one["last"]["job"], one["last"]["outcome"]],
         ["active", "2199-01-01", number, "ok"])
    Connection().ask("jobs", schedule="tick")
    shape("json status", {"schedules": query("status")["schedules"]})
    metrics(run("muster metrics")[1])
    exits("touch /tmp/fail; muster schedule run --wait tick", 1)
    alert_environment("job", rsc="tick")
    run("muster -w resource stop tick; muster -w configure delete tick-home tick")


def api():
    c = Connection()
    note_requests(c.ask("hello", api=1))
    for name in ("permissions", "nodes", "counts", "fence-release"):
        c.ask(name)
    c.ask("authorize", change={"request": "cleanup"})
    page = c.ask("history", limit=2, kinds="result", routine=False, since="2001-01-01T00:00:00Z")
    holds("api history: pages", c.ask("history", limit=2, kinds="result", before=page["next"])["notes"][-1]["number"]
          < page["notes"][0]["number"])
    same("api permissions of a viewer",
         json.loads(run("runuser -u viewer -- muster api permissions")[1])["configuration"], False)


def drills():
    same("drill: format", answer("drill web", topic="drill")["format"], "drill-1")
    run("muster job submit --wait --node node2 -- touch /etc/web.conf; "
        "muster -w resource meta web set drill-files /etc/web.conf")
    same("drill: a missing file",
         {(t["node"], t["result"], c["check"]) for t in answer("drill web node3", 4, "drill")["tests"]
          for c in t["checks"] if c["subject"] == "/etc/web.conf"}, {("node3", "failed", "file")})
    until(lambda: query("status")["cluster"]["drill"]["findings"])
    shape("json status", {"cluster": {"drill": query("status")["cluster"]["drill"]}})
    exits("muster status", 1)
    exits("muster -w resource meta web set drill-accept /etc/web.conf && muster drill web", 0)
    until(lambda: query("status")["health"] == "healthy")
    same("drill --live --dry-run", answer("drill --live web --dry-run", topic="drill --live")["verdict"], "planned")
    report = answer("drill --live web --yes -m why -o /tmp/drill.json", topic="drill --live")
    same("drill --live: values", [report[k] for k in ("verdict", "method", "node", "configuration_restored")],
         ["passed", "move", "node2", True])
    same("drill --live --output", json.load(open("/tmp/drill.json"))["verdict"], "passed")


def update():
    def state():
        return answer("cluster update --status")["state"]

    same("update: state before the first", state(), "none")
    answer("cluster update --dry-run --node node2 -- true", topic="cluster update --dry-run")
    c = Connection()
    c.ask("update-control", action="start",
          update={"command": ["true"], "nodes": ["node2"], "batch": 1, "allow_stop": False, "failback": False,
                  "message": "why", "start_ms": int(time.time() + 3600) * 1000,
                  **{p + "_timeout_ms": DEADLINE_S * 1000 for p in ("drain", "command", "reboot", "wait")}})
    same("update: state before its time", state(), "scheduled")
    exits("muster cluster update --abort", 0)
    holds("update: state after --abort", until(lambda: query("cluster update --status")["state"] == "aborted"))
    exits('muster cluster update -y --node node2 -- sh -c "! mkdir /tmp/second-try"', 1)
    same("update: state after a failure", state(), "failed")
    exits("muster cluster update --resume", 0)
    same("update: state at the end", (state(), [n["phase"] for n in c.ask("update")["nodes"]]), ("done", ["done"]))


def overload():
    exits("muster -w configure load update -", 0, stdin="primitive spin ocf:heartbeat:Spin meta balance=true\n"
          "location spin-home spin 50: remote1\nlocation spin-away spin -inf: node3\n")


def balance():
    if not until(lambda: query("balance")["moves"]):
        return holds("balance proposes a move", False, query("balance")["obstacles"])
    answer("balance needs")
    load, text = Connection().ask("load")["nodes"][0], run("muster metrics")[1]
    metrics(text)
    for kind in ("cpu", "memory", "io"):  # if the kernel reports it
        holds("metric for the pressure on " + kind,
              load["pressure_" + kind] is None or "\nmuster_node_%s_pressure_ratio{" % kind in text)
    moved = shape("json balance", until(lambda: (b := query("balance --apply")).get("moves") and b))
    same("balance --apply", [(m["resource"], m["from"]["node"], m["metric"], m["moved"]) for m in moved["moves"]],
         [("spin", "remote1", "cpu", True)])
    exits("muster balance resume", 0)
    run("muster -w configure property balance=off")
    holds('balance: condition "off"', "off" in [o["condition"] for o in answer("balance")["obstacles"]])


# -- muster-web-api(7)
# Every action with every field. Those that change something are previews.
JOB = "name array queue node need limit retries at once hold"
ACTIONS = {"status": "at", "why": "resource node at", "check": "", "simulate-node": "node",
           "simulate-resource": "resource", "agent-classes": "", "agent-list": "class provider", "agent-info": "agent",
           "show": "ids", "describe": "", "diff": "from to", "apply": "text force", "update": "text",
           "delete": "ids force", "rollback": "to", "move": "resource node stay for force", "ban": "resource node for",
           "clear": "resource node", "start": "resource", "restart": "resource", "cleanup": "resource node",
           "manage": "resource", "stop-all-end": "", "standby": "node for", "online": "node", "drain": "node for",
           "fence": "node", "fence-devices": "", "clearstate": "node", "fence-release": "", "fence-check": "nodes",
           "maintenance-start": "node for", "maintenance-stop": "resource", "job-submit": "script " + JOB,
           "job-run": "command " + JOB, "job-cancel": "job", "job-hold": "job", "job-release": "job",
           "job-retry": "job", "schedule-list": "", "schedule-preview": "expression timezone"}
FIELDS = {"at": "2s", "resource": "web", "node": "node3", "class": "ocf", "provider": "muster",
          "agent": "ocf:heartbeat:Dummy", "ids": ["web"], "from": "0.1", "to": "0.2", "text": "property balance=off",
          "force": True, "stay": False, "for": "1h", "nodes": ["node3"], "script": "true", "command": "true",
          "name": "x", "array": "1-2", "queue": "night", "need": ["cpu=1"], "limit": "1h", "retries": "1",
          "once": False, "hold": True, "job": "1", "expression": "daily", "timezone": "UTC"}


def web():
    def post(path, body):
        return json.loads(request(7630, "POST", path, body, **token).text)

    login, server = start_login(), start_web("--page", "127.0.0.1:7630")
    try:
        reply = route(7630, "POST", "/api/login", 200, {"user": "admin1", "password": "lab-only", "token": True})
        token = {"X-Muster-Token": shape("web /api/login", json.loads(reply.text))["token"]}
        shape("web /api/me", json.loads(route(7630, "GET", "/api/me", 200, **token).text))
        route(7630, "GET", "/api/events?seen=0", 200, **token)
        route(7630, "POST", "/api/ask", 401, {"request": "status"}, " without login")
        for name in "cib counts hello history jobs load load-history nodes permissions plan revisions status".split():
            reply = post("/api/ask", {"request": name})
            holds("muster-web: /api/ask " + name, "result" in reply, reply)
        revision = query("revisions")["current"]
        for action, fields in ACTIONS.items():
            reply = post("/api/do", {"do": action, **{f: FIELDS[f] for f in fields.split()}})
            result = reply.get("result", {})
            holds("muster-web: /api/do %s(%s)" % (action, fields),
                  result.get("code") in (0, 1, 4) and {"answer", "said"} <= set(result), reply)
        same("muster-web: an action is a preview by default", query("revisions")["current"], revision)
        change = {"do": "update", "text": "property job-user-limit=40", "preview": False, "message": "why"}
        same('muster-web: field "revision"',
             [post("/api/do", dict(change, revision=r))["result"]["code"] for r in ("0.1", revision)], [5, 0])
        os.makedirs("/tmp/home")
        run("usermod -d /tmp/home admin1")
        for _ in range(2):
            post("/api/do", {"do": "job-run", "command": 'printf "<b>"', "name": "twice", "node": "node1",
                             "preview": False, "nonce": "n1"})
        found = query("job list --all --name twice")["jobs"]
        same('muster-web: field "nonce"', [j["user"] for j in found], ["admin1"])
        run("muster job wait %d" % found[0]["id"])
        same("muster-web: /api/ask job-output",
             post("/api/ask", {"request": "job-output", "id": found[0]["id"]})["result"]["facts"]["data"], "3c623e")
    finally:
        login.terminate()
        server.terminate()


# -- After the loss of a node
def after_loss():
    until(lambda: any(f["state"] == "done" for f in query("fence history")["fencing"]))
    idle()
    same("fence history: values",
         {(f["target"], f["state"], f["by_lease"]) for f in answer("fence history node3")["fencing"]},
         {("node3", "done", True)})
    until(lambda: query("timeline"))
    c = Connection()
    c.ask("timeline")
    until(lambda: query("api load-history")["series"])
    c.ask("load-history", minutes=60, node="node1")
    alert_environment("node", node="node3", desc="lost")
    run('muster -w configure location nowhere web rule -inf: defined "#uname"')
    same("status: an outage", [json.loads(exits("muster --format json status", 2))[k] for k in ("health", "down")],
         ["outage", ["web"]])
    metrics(run("muster metrics")[1])


class Interface(InterfaceTest):
    lab_options = ("--witness", "--disks=1", "--cpus=max,max,max,0.1", "--in-memory")
    remotes_count = 1

    def test_release_0_3(self):
        self.install_alert()
        self.install_spin()
        os.mkdir(f"{self.scratch}/alerts")
        for node in self.lab.nodes:  # Any node might send an alert.
            self.lab.run(node, "ln", "-s", f"{self.scratch}/alerts", "/tmp/")
        self.inside(setup, general, past, drills, update, jobs, schedules, api, overload, commands, installed_names,
                    names, witness_options, balance, web)
        self.lab.cut("node3")
        self.inside(after_loss)
        check_packages("muster-remote", "muster-witness")
        check_contract("0.3")
        self.assert_promises(488)


if __name__ == "__main__":
    main("systemd-socket-activate", "/dev/fuse")
