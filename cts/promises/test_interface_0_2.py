#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""What release 0.2 has added for programs: jobs, the socket API, the C library, metrics, muster-web,
alerts and settings."""

import glob
import http.server
import json
import re
import shutil
import sys
import threading
import xml.etree.ElementTree as ET

sys.dont_write_bytecode = True
from interface import (Connection, InterfaceTest, alert_environment, alerts_seen, answer, check_commands,
                       check_contract, check_packages, exits, idle, installed_names, job, main, metrics, note,
                       note_requests, prefix, prepare_cluster, query, request, route, run, same, shape, start_login,
                       start_web, submit, variables, write)
from promise import HERE, holds, until
from lab import DEADLINE_S, GATE_AGENT

CONFIGURATION = """
property stonith-enabled=true job-queue-night="at-once=4 per-node=1" fencing-check-interval=1h
node node1 attributes site=north utilization cpu=8 memory=8192
primitive power stonith:fence_lab params pcmk_host_list="node1 node2 node3" op monitor interval=60s
primitive web ocf:heartbeat:Dummy op monitor interval=10s
primitive far ocf:heartbeat:Dummy op monitor interval=10s
primitive db ocf:heartbeat:Stateful op monitor interval=10s role=Promoted op monitor interval=11s role=Unpromoted
group site web
clone db-c db meta promotable=true
location site-home site 100: node1
location far-home far 100: node3
location db-home db-c role=Promoted inf: node1
role look read xpath:/cib
acl_target viewer look
alert log /tmp/alert attributes color=blue meta timeout=20s timestamp-format="%Y/%06N" \
    select nodes fencing resources attributes to ops
"""


def setup():
    prepare_cluster(CONFIGURATION)


def commands():
    check_commands("0.2")


def general():
    run("muster -w -m second resource meta far set priority 1; muster site ticket grant geo")
    until(lambda: query("status")["cluster"]["survives"])
    c = Connection()
    until(lambda: "corosync" in c.ask("counts", is_promise=False))  # left out while Corosync is slow to answer
    status = answer("status")
    same("status: health of a healthy cluster", status["health"], "healthy")
    same("status: state of a node", {n["state"] for n in status["nodes"]}, {"online"})
    same("status: roles", {r["role"] for r in status["resources"]}, {"Started", "Promoted", "Unpromoted"})
    same("status: kinds of resources", {r["kind"] for r in status["resources"]}, {"primitive", "group", "clone"})
    for words in ("cluster status", "version", "revisions", "plan", "wait", "why web", "why db-c", "audit", "diff 1 2",
                  "resource status", "node show", "configure show web", "configure access", "options show",
                  "site ticket show geo", "resource constraints site", "ra info ocf:muster:schedule",
                  "simulate node-down node1", "--dry-run resource stop web", "--dry-run node standby node3",
                  "rollback 1 --dry-run", "resource meta far set priority 2"):
        answer(words)


def plans():
    run("(muster configure show; echo primitive extra ocf:heartbeat:Dummy op monitor interval=10s) "
        ">/tmp/new.crm")
    answer("plan /tmp/new.crm", topic="plan FILE")
    answer("apply /tmp/new.crm", topic="apply FILE")
    write("/run/gate-slow-start-shut", "")  # The plan stays in flight while this file exists.
    run("muster configure load update -", stdin="primitive slow ocf:lab:Gate op start interval=0 timeout=1h\n"
        "primitive next ocf:heartbeat:Dummy op monitor interval=10s\n"
        "location slow-home slow inf: node1\norder first Mandatory: slow next\n")
    until(lambda: run(["pgrep", "-f", "lab/Gate start"])[0] == 0)
    answer("plan")
    answer("why start next")
    Connection().ask("plan")
    shape("json status", query("status"))
    exits("muster wait --timeout 1", 1)
    run("rm /run/gate-slow-start-shut; muster wait; muster -w resource stop slow next; "
        "muster -w configure delete first slow-home slow next")


def diagnostics():
    run("cp /tmp/cib.xml /tmp/v.xml; muster --file /tmp/v.xml configure primitive bare ocf:heartbeat:Dummy")
    same("verify: severity", {f["severity"] for f in answer("verify /tmp/v.xml", 4, "verify FILE")["findings"]},
         {"warning"})
    holds("check: risk", {f["risk"] for f in answer("check", 4)["findings"]} <= {"high", "medium", "low"})
    fence = answer("fence check")
    same("fence check: values",
         {(n["can_be_fenced"], d["state"], d["good"]) for n in fence["nodes"] for d in n["devices"]},
         {(True, "on", True)})
    same("fence check NODE", [n["node"] for n in query("fence check node2")["nodes"]], ["node2"])
    exits("muster check fencing", 0)
    exits(f"muster cluster wait_for_startup {DEADLINE_S}", 0)
    run('muster -w configure location only far rule -inf: "#uname" ne node3')  # "far" would be lost with node3
    alert_environment("resilience")
    run("muster -w configure delete only")
    exits("muster cluster remove nosuch --dry-run", 1)
    for verb in ("start", "stop", "restart", "enable", "disable"):
        exits("muster cluster %s --dry-run" % verb, 0)
    run("muster -w maintenance start resource far --for 1h; muster -w resource ban far node2 --for 1h")
    answer("maintenance show")
    shape("json status", query("status"))
    metrics(complete(lambda: run("muster metrics")[1]))
    run("muster -w maintenance stop resource far; muster -w resource clear far")


# -- Jobs
def jobs():
    first = submit("--wait -n hello --node node1 --folder /tmp --env A=b --array 1-2 -- env")
    env = variables(exits("muster job output %d.2" % first, 0))
    wanted = {"MUSTER_JOB": str(first), "MUSTER_JOB_NAME": "hello", "MUSTER_JOB_PART": "2", "MUSTER_JOB_PARTS": "2",
              "MUSTER_JOB_TRY": "1", "MUSTER_JOB_NODE": "node1", "A": "b", "USER": "root", "LOGNAME": "root",
              "HOME": "/root"}
    for name, value in wanted.items():
        same("job environment: " + name, env.get(name), value)
    holds("job environment: PATH and SHELL", "PATH" in env and "SHELL" in env, env)
    number = submit('--wait --node node2 --user nobody --folder /tmp -- sh -c "id -un; pwd; echo e >&2"')
    same("job output: exactly what the job printed, from another node", run("muster job output %d" % number)[1],
         "nobody\n/tmp\ne\n")
    submit("--wait --node node1 --output /tmp/job.out -- echo filed")
    same("job submit --output", open("/tmp/job.out").read(), "filed\n")
    failed = submit('--wait --retries 1 --queue night -- sh -c "exit \\$((2 + MUSTER_JOB_TRY))"', 4)
    same("job show: ends of a job that was retried",
         [(e["how"], e["code"], e["tries"], e["final"]) for e in job(failed)["ends"]],
         [("exited", 3, 1, False), ("exited", 4, 2, True)])
    for words, code in (("--limit 1 -- sleep 60", 124), ("-- /etc/passwd", 126), ("-- /no/such/program", 127),
                        ('-- sh -c "kill -9 \\$\\$"', 137)):
        for end in shape("json job show", job(submit("--wait " + words, code)))["ends"]:
            note("values of job ends[].how", "%s:%s" % (code, end["how"]))
    gate = submit("--hold -- true")
    full = submit("--hold -n full --array 1-5%%2 --need cpu=2 --need memory=64 --priority 7 --queue night --with web "
                  '--after %d --at "2099-01-31 22:00" --begin-by "2099-02-01 22:00" --limit 90 --once --folder /tmp '
                  '--output /tmp/full.out --env A=secret -- echo a "b c"' % gate)
    shown = answer("job show %d" % full, topic="job show")
    wanted = {"name": "full", "state": "waiting", "held": True, "at_once": 2, "needs": {"cpu": 2, "memory": 64},
              "priority": 7, "queue": "night", "resource": "web", "after": [gate], "limit_ms": 90000, "once": True,
              "folder": "/tmp", "output": "/tmp/full.out", "environment": ["A"], "command": ["echo", "a", "b c"],
              "user": "root"}
    same("job show reflects the options of job submit", {k: shown.get(k) for k in wanted}, wanted)
    running = answer("job submit --node node1 -- sleep infinity", topic="job submit")["id"]
    holds('job state "running"', until(lambda: job(running)["state"] == "running"))
    answer("job show %d" % running, topic="job show")
    same("job list: jobs that have not ended", [j["id"] for j in answer("job list")["jobs"]], [gate, full, running])
    same("job list --all: states", {j["state"] for j in answer("job list --all")["jobs"]},
         {"waiting", "running", "ended"})
    same("job queues: limits", [(q["name"], q["at_once"], q["per_node"]) for q in answer("job queues")["queues"]],
         [("night", 4, 1)])
    answer("job submit --dry-run -- true", topic="job submit --dry-run")
    shape("json status", query("status"))
    shape("json simulate node-down node1", query("simulate node-down node1"))
    exits("muster job wait %d --timeout 1" % running, 1)
    for verb, held in (("release", False), ("hold", True)):
        exits("muster job %s %d" % (verb, full), 0)
        same('job %s sets "held"' % verb, job(full)["held"], held)
    exits("muster job cancel %d %d %d" % (full, gate, running), 0)
    exits("muster job wait %d" % running, 125)
    same("job cancel: parts", job(full)["parts"]["cancelled"], 5)
    exits("muster job wait %d" % first, 0)
    exits("muster job retry %d" % failed, 0)
    holds("job retry runs a failed job again", until(lambda: len(job(failed)["ends"]) > 2))
    answer("job show 9999", 1, "error")
    exits("muster job submit", 2)
    exits("runuser -u worker -- muster job submit --hold -- true", 0)
    same("group muster-job sees its own jobs only",
         [j["user"] for j in json.loads(run("runuser -u worker -- muster --format json job list --all")[1])["jobs"]],
         ["worker"])
    exits("runuser -u viewer -- muster job submit -- true", 1)


def schedule():
    agent = "/usr/lib/ocf/resource.d/muster/schedule"
    root = ET.fromstring(exits(agent + " meta-data", 0))
    for one in root.iter("parameter"):
        content = one.find("content")
        note("parameters of ocf:muster:schedule", one.get("name"),
             "%s,default=%s" % (content.get("type"), content.get("default", "")))
    holds("ocf:muster:schedule requires no further parameter",
          {p.get("name") for p in root.iter("parameter") if p.get("required") == "1"} <= {"when", "command"})
    for one in root.iter("action"):
        note("actions of ocf:muster:schedule", one.get("name"))
    for setting, code in [(s, 0) for s in ("when=30 2 * * 1-5", "when=@daily", "when=Mon..Fri 02:30", "when=weekly",
                                           "where=here", "where=best", "missed=once", "missed=skip", "overlap=skip",
                                           "overlap=queue", "limit=2h", "retries=2", "user=nobody",
                                           "timezone=UTC")] + [("when=qqq", 6), ("where=qqq", 6)]:
        exits('env OCF_RESKEY_when=daily OCF_RESKEY_command=true "OCF_RESKEY_%s" %s validate-all' % (setting, agent),
              code)
    exits('muster configure primitive tick ocf:muster:schedule params when="*:*:0/2" command=env '
          'where=best limit=1min retries=1 '
          "op monitor interval=30s meta critical=false", 0)
    done = until(lambda: [j for j in query("job list --all")["jobs"] if j["schedule"] == "tick" and j["parts"]["ok"]])
    run("muster -w resource stop tick")
    shown = shape("json job show", job(done[0]["id"]))
    due = variables(run("muster job output %d" % shown["id"])[1]).get("MUSTER_JOB_DUE")
    same("job environment: MUSTER_JOB_DUE", due, shown["due"][:19] + "Z")
    same("a schedule passes on limit and retries", (shown["limit_ms"], shown["retries"]), (60000, 1))


# -- The socket API
def api():
    c = Connection()
    why = {"program": "compat", "message": "a test"}
    hello = c.ask("hello", api=1)
    same("api hello: values", [hello[k] for k in ("api", "program", "user", "may_change")],
         [1, "musterd", "root", True])
    note_requests(hello)
    c.ask("attribute", node="node1", name="backup", value="running", **why)
    c.ask("attribute", node="node1", name="slow", value="1", delay="1h")
    same("api attribute sets a value", c.ask("nodes")["nodes"][0]["attributes"].get("backup"), "running")
    c.ask("attribute", node="node1", name="backup")
    same("api attribute without a value deletes", c.ask("nodes")["nodes"][0]["attributes"].get("backup"), None)
    for name in ("version", "wait", "status", "plan", "counts", "revisions", "cib", "alert-test"):
        c.ask(name)
    same("api history limit", len(c.ask("history", limit=3)["notes"]), 3)
    c.ask("revision", revision="0.1")
    cib = c.ask("cib", status=False)
    xml = re.search(r"(?s)<configuration>.*</configuration>", cib["xml"])[0]
    c.ask("config", xml=xml.replace('"north"', '"south"'), base=cib["base"], **why)
    newest = max(c.ask("revisions")["revisions"], key=lambda r: int(r["revision"].split(".")[1]))
    same("api config records program and message", {k: newest[k] for k in why}, why)
    c.refused(-116, "an outdated base", "config", xml=xml, base=cib["base"])
    c.refused(-38, "an unknown request", "nosuch")
    c.refused(-22, "an unknown member", "status", nosuch="x")
    c.refused(-22, "a missing member", "revision")
    c.refused(-2, "a job that does not exist", "job-word", id=9999, word="hold")
    for value in ("grant", "standby", "activate", "owner=me", "-owner", "revoke", "forget"):
        c.ask("ticket", name="spare", value=value, **why)
    listener = Connection()
    same("api events: subscribed", listener.ask("events")["subscribed"], True)
    c.ask("fail", resource="web", node="node1", **why)
    while not shape("api event", listener.receive(3)).get("operation"):
        pass
    listener.socket.close()
    for name in ("cleanup", "refresh"):
        c.ask("wait")
        c.ask(name, resource="web", node="node1", **why)
    c.ask("wait")


def api_jobs():
    c = Connection()
    number = c.ask("job-submit",
                   job={"command": ["sh", "-c", "printf $A"], "name": "api", "environment": {"A": "abc"},
                        "needs": {"cpu": 1}, "folder": "/tmp", "queue": "night", "node": "node1", "resource": "web",
                        "priority": 1, "parts": 2, "at_once": 1, "retries": 1, "limit_ms": 60000, "after": [1],
                        "held": True, "once": False, "not_before_ms": 1, "begin_by_ms": 4102444800000})["job"]
    for word in ("cancel", "retry", "hold", "release"):
        c.ask("job-word", id=number, word=word)
    exits(f"muster job wait %d --timeout {DEADLINE_S}" % number, 0)
    same("api job-output: hexadecimal data from an offset",
         c.ask("job-output", id=number, part=2, offset=1)["facts"]["data"], "6263")
    for members in ({}, {"all": True}, {"id": number}, {"schedule": "tick"}):
        c.ask("jobs", **members)
    c.send("version")
    c.send("nodes")
    holds("api: pipelined requests are answered in order",
          "program" in c.receive()["result"] and "nodes" in c.receive()["result"])
    same("muster api prints the result as JSON", len(json.loads(exits("muster api history limit=2", 0))["notes"]), 2)
    exits("muster api nosuch", 1)
    same("api hello: group muster-view may not change",
         json.loads(run("runuser -u viewer -- muster api hello")[1])["may_change"], False)
    exits("runuser -u viewer -- muster api cleanup", 1)
    exits("runuser -u worker -- muster api status", 1)
    exits("runuser -u guest1 -- muster api status", 1)


def library():
    env = {
        "PKG_CONFIG_PATH": ":".join(glob.glob(prefix() + "/lib*/pkgconfig") + glob.glob(prefix() + "/lib/*/pkgconfig"))}
    directory = exits("pkg-config --variable=libdir muster", 0, env=env).strip()
    exits("cc -std=c11 -Werror=implicit-function-declaration -o /tmp/client client.c $(pkg-config "
          "--cflags --libs muster)", 0, env=env)
    for name in re.findall(r" T (\S+)", run(["nm", "-D", "--defined-only", directory + "/libmuster.so.0"])[1]):
        note("symbols of libmuster.so.0", name.replace("@@", "@"))
    for line in exits("/tmp/client", 0, env={"LD_LIBRARY_PATH": directory}).splitlines():
        holds("C library: " + line[2:], line[0] == "1")
    idle()
    metrics(run("muster metrics")[1])
    run("muster -w resource cleanup web")


# -- Metrics and muster-web
def complete(fetch):
    """The metrics of Corosync are left out while it is slow to answer."""
    texts = []
    until(lambda: texts.append(fetch()) or "ha_cluster_corosync_member_votes" in texts[-1])
    return texts[-1]


def web():
    login = start_login()
    server = start_web("--page", "127.0.0.1:7630", "--metrics", "127.0.0.1:9664")
    try:
        until(lambda: request(9664, "GET", "/health/local?resource=web").status == 200
              and request(9664, "GET", "/metrics").status == 200)
        for path, status in (("local", 200), ("node2", 200), ("nosuch", 404), ("local?resource=web", 200),
                             ("node1?resource=site&role=started", 200), ("node2?resource=web", 503),
                             ("local?resource=nosuch", 404), ("local?resource=db-c&role=promoted", 200),
                             ("node2?resource=db-c&role=promoted", 503), ("node2?resource=db&role=unpromoted", 200),
                             ("local?resource=web&role=qqq", 400)):
            route(9664, "GET", "/health/" + path, status)
        for method in ("HEAD", "OPTIONS"):
            route(9664, method, "/health/local?resource=web", 200)
            route(9664, method, "/health/node2?resource=web", 503)
        reply = route(9664, "GET", "/metrics", 200)
        note("content type of /metrics", reply.getheader("Content-Type").split(";")[0])
        for name, kind in re.findall(r"^# TYPE (\S+) (\S+)$", reply.text, re.M):
            if name in ("ha_cluster_pacemaker_nodes", "ha_cluster_pacemaker_resources", "muster_health",
                        "muster_operation_seconds"):
                note("metrics of muster-web", name,
                     kind)  # The text is cached; the full set is checked with 'muster metrics'.
        route(9664, "GET", "/nosuch", 404)
        route(7630, "GET", "/", 200)
        route(7630, "GET", "/nosuch", 404)
        reading = ("me", "hello", "status", "history", "why?resource=web", "audit", "events", "timeline")
        for path in reading:
            route(7630, "GET", "/api/" + path, 401, why=" without login")
        route(7630, "POST", "/api/do", 401, {"do": "audit"}, " without login")
        route(7630, "POST", "/api/login", 400, {}, " without a name")
        route(7630, "POST", "/api/login", 415, {}, " as text", **{"Content-Type": "text/plain"})
        route(7630, "POST", "/api/login", 403, {"user": "admin1", "password": "mistyped"}, " with a wrong password")
        reply = route(7630, "POST", "/api/login", 200, {"user": "admin1", "password": "lab-only"})
        cookie = {"Cookie": reply.getheader("Set-Cookie").split(";")[0]}
        guard = dict(cookie, **{"X-Muster-Guard": shape("web /api/login", json.loads(reply.text))["guard"]})
        for path in reading[:-1]:
            route(7630, "GET", "/api/" + path, 200, **cookie)
        route(7630, "POST", "/api/do", 403, {"do": "audit"}, " without X-Muster-Guard", **cookie)
        route(7630, "POST", "/api/do", 400, {}, " without an action", **guard)
        route(7630, "POST", "/api/do", 200, {"do": "stop", "resource": "web", "preview": True}, **guard)
        route(7630, "POST", "/api/logout", 200, {}, **guard)
        route(7630, "GET", "/api/me", 401, why=" after logout", **cookie)
        exits("muster-web --metrics 127.0.0.1:9664", 1)
        exits("muster-web --qqq", 2)
        exits("muster-web --page 127.0.0.1:7631 --certificate /tmp/none.pem --key /tmp/none.key", 1)
    finally:
        login.terminate()
        server.terminate()
    same("muster-web: exit status after SIGTERM", server.wait(DEADLINE_S), 0)


# -- Alerts and settings
def alerts():
    same("alert test: values", [(r["alert"], r["recipient"], r["ok"]) for r in answer("alert test")["runs"]],
         [("log", "ops", True)])
    env = alert_environment("resource", rsc="web", task="start", rc="0", target_rc="0", status="0", interval="0",
                            node="node1")
    same("alert: attributes and recipient", (env.get("color"), env.get("CRM_alert_recipient")), ("blue", "ops"))
    holds("alert: timestamp-format", re.fullmatch(r"\d{4}/\d{6}", env.get("CRM_alert_timestamp", "")), env)
    alert_environment("attribute", attribute_name="backup", attribute_value="running")
    holds("alert test sets CRM_alert_test", alerts_seen(kind="node", test="true", desc="member"))
    received = []

    class Hook(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            received.append((self.headers["Authorization"],
                             json.loads(self.rfile.read(int(self.headers["Content-Length"])))))
            self.send_response(204)
            self.end_headers()

        def log_message(self, *_):
            pass

    server = http.server.HTTPServer(("127.0.0.1", 8099), Hook)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    run("muster configure load update -",
        stdin="alert bad /bin/false select fencing\nalert hook %s/share/muster/alerts/webhook "
        'attributes webhook_token=abc select fencing to "http://127.0.0.1:8099/"\n' % prefix())
    answer("alert test bad", 4, "alert test")
    exits("muster alert test hook", 0)
    same("webhook: webhook_token", received[0][0], "Bearer abc")
    shape("json of the webhook", received[0][1])
    run("muster configure delete bad hook")


def settings():
    """Exit status 3 (another musterd runs here) shows that the file was accepted; 2 that it was not."""
    for line in ("log_level = debug", "log_level = info", "log_level = warning", "log_level = error",
                 "memory_lock = yes", "memory_lock = no", "watchdog = /tmp/no-watchdog",
                 "state_folder = /var/lib/muster", "run_folder = /run/muster", "ocf_root = /usr/lib/ocf",
                 "lsb_folder = /etc/init.d", "fence_folder = /usr/sbin", "helpers_folder = /tmp",
                 'ocf_root="/usr/lib/ocf" # comment', "nosuch = 1"):
        write("/tmp/muster.conf", "# comment\n\n%s\n" % line)
        code, _, err = run("musterd --foreground --verbose --config /tmp/muster.conf")
        holds("muster.conf: " + line, code == (2 if "nosuch" in line else 3), "exit status %s: %s" % (code, err))


# -- After the loss of a node
def before_loss():
    number = submit("-n doomed --once --node node3 -- sleep infinity")
    until(lambda: job(number)["runs"])
    idle()
    same("no node has been fenced so far", query("status")["fencing"], [])


def after_loss():
    until(lambda: any(f["target"] == "node3" for f in query("status")["fencing"]))
    until(lambda: any(r["id"] == "far" and r["nodes"] and "node3" not in r["nodes"]
                      for r in query("status")["resources"]))
    idle()
    status = answer("status", 1)  # Exit status 1 is promised only if every resource has been recovered.
    same("all resources run after the loss of a node",
         [r["id"] for r in status["resources"] if not (r["nodes"] or r["parent"] or r["target_role"] == "Stopped")], [])
    same("status: health after the loss of a node", status["health"], "degraded")
    for one in status["fencing"]:
        note("values of status", "fencing:%s,%s" % (one["action"], one["state"]))
    note("values of status", "lost node:" + status["nodes"][2]["state"])
    number = [j["id"] for j in query("job list --all")["jobs"] if j["name"] == "doomed"][0]
    exits(f"muster job wait %d --timeout {DEADLINE_S}" % number, 125)
    same("a job with --once is lost with its node", job(number)["parts"]["lost"], 1)
    until(lambda: query("timeline"))
    answer("history")
    answer("timeline")
    answer("timeline last")
    for line in exits("muster --format json events", 0).splitlines():
        shape("json events", json.loads(line))
    c = Connection()
    for one in c.ask("history", limit=5000)["notes"]:
        if one["kind"] in ("view", "coordinator", "node", "fencing", "configuration", "plan", "begin", "result"):
            note("kinds of events", one["kind"])
    c.ask("timeline")
    c.ask("cib")
    c.ask("status")
    alert_environment("node", node="node3", desc="lost")
    alert_environment("fencing", node="node3", rc="0")
    c.ask("confirm", node="node3", program="compat", message="a test")
    c.ask("fence", node="node3", program="compat", message="a test")
    until(lambda: "muster_nodes_needed" in run("muster metrics")[1])
    metrics(exits("muster metrics", 0))
    c.ask("counts")
    c.ask("cleanup", name="fencing")
    run("muster -F -w configure primitive broken ocf:heartbeat:Dummy params "
        "state=/no/such/folder/state op monitor interval=10s")
    alert_environment("service", rsc="broken")
    shape("json status", query("status"))
    answer("why broken")
    run("muster -F resource param power set socket /tmp/no-switch.sock")
    fence = answer("fence check node2", 4, "fence check")
    same("fence check: values for a device that fails",
         {(n["can_be_fenced"], d["good"]) for n in fence["nodes"] for d in n["devices"]}, {(False, False)})


def daemon_gone():
    server = start_web("--metrics", "127.0.0.1:9664")
    try:
        route(9664, "GET", "/health/local", 503, why=" without a daemon")
    finally:
        server.terminate()


class Interface(InterfaceTest):
    def test_release_0_2(self):
        self.install_alert()
        self.lab.install_agent("Gate", GATE_AGENT)
        shutil.copy(HERE / "0.2/client.c", self.scratch)
        self.inside(setup, commands, general, plans, diagnostics, jobs, schedule, api, api_jobs, library, web, alerts,
                    installed_names, settings, before_loss)
        self.lab.cut("node3")
        self.inside(after_loss)
        self.stop_daemon()
        self.inside(daemon_gone)
        check_packages("muster", "muster-pacemaker-compat", "muster-lab", "muster-web", "libmuster0", "libmuster-dev")
        check_contract("0.2")
        self.assert_promises(724)


if __name__ == "__main__":
    main("cc", "pkg-config", "nm", "curl", "systemd-socket-activate")
