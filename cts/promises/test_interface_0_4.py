#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""What release 0.4 has added for programs: protect, health checks, Muster's agents, replication, writers,
procedures, check, history, maps, jobs on several nodes, links and the options of the Ansible collection.

A lab has no systemd, so "protect" is tested with an address and with a database, but not with a unit.
"""

import glob
import json
import os
import re
import runpy
import subprocess
import sys
import types
import xml.etree.ElementTree as ET

sys.dont_write_bytecode = True
from interface import (MAPS, Connection, InterfaceTest, answer, check_commands, check_contract, check_packages, exits,
                       idle, installed_names, job, main, metrics, note, note_requests, prefix, prepare_cluster, query,
                       request, run, same, shape, start_login, start_web, submit, variables, write)
from promise import TOP, TREE, holds, until

MAPS.extend([".parameters", ".versions"])
CONFIGURATION = '''
primitive power stonith:fence_lab params pcmk_host_list="node1 node2 node3" op monitor interval=60s
node node2 attributes gpu=true site=north
node node3 attributes site=south
primitive web ocf:heartbeat:Dummy op monitor interval=10s
location web-home web 500: node1
'''
AGENTS = "/usr/lib/ocf/resource.d/muster/"


def pcmk(name):
    return "%s/libexec/muster/pcmk/%s" % (prefix(), name)


def where(name):
    return [node for r in query("status")["resources"] if r["id"] == name for node in r["nodes"]]


# -- Commands, options and names
def setup():
    prepare_cluster(CONFIGURATION)


def commands():
    check_commands("0.4")


def names():
    for path in glob.glob(TREE + "/**/firewalld/services/muster*.xml", recursive=True):
        note("firewalld services", os.path.basename(path))
    for name in re.findall(r"alert: *(\w+)", open(prefix() + "/share/muster/muster-alerts.yml").read()):
        note("Prometheus rules", name)
    for one in query("configure describe")["options"]:
        if one["effect"] == "obeyed":
            note('options of scope "%s"' % one["scope"], one["name"])
    for agent, required in (("ip", "ip"), ("postgresql", "pgdata bindir replication_password"), ("ping", "host_list"),
                            ("diskfree", "min_disk_free"),
                            ("schedule", "when command")):
        root = ET.fromstring(exits(AGENTS + agent + " meta-data", 0))
        for one in root.iter("parameter"):
            note("parameters of ocf:muster:" + agent, one.get("name"),
                 "default=" + one.find("content").get("default", "").replace(" ", "_"))
        for one in root.iter("action"):
            note("actions of ocf:muster:" + agent, one.get("name"))
        same("further required parameters of ocf:muster:" + agent,
             {p.get("name") for p in root.iter("parameter") if p.get("required") == "1"} - set(required.split()), set())
    note_requests(Connection().ask("hello", api=1))


def ansible():
    """Runs each module until it declares its options."""
    class AnsibleModule:
        def __init__(self, argument_spec, **_):
            raise StopIteration(argument_spec)

    top = f"{TOP}/tools/ansible"
    sys.modules["ansible.module_utils.basic"] = types.SimpleNamespace(AnsibleModule=AnsibleModule)
    for name in ("ansible", "ansible_collections", "ansible_collections.muster", "ansible_collections.muster.cluster"):
        sys.modules[name] = types.ModuleType(name)
        sys.modules[name].__path__ = [top]
    for path in glob.glob(top + "/plugins/modules/*.py"):
        try:
            runpy.run_path(path, run_name="__main__")
        except StopIteration as stop:
            module = os.path.basename(path)[:-3]
            note("Ansible modules", module,
                 "requires=" + ",".join(sorted(n for n, o in stop.value.items() if o.get("required"))))
            for first, option in stop.value.items():
                for name in [first, *option.get("aliases", ())]:
                    note("Ansible modules", module + "." + name,
                         "%s,default=%s" % (option.get("type", "str"), option.get("default", "")))
                    for choice in option.get("choices", ()):
                        note("Ansible modules", "%s.%s=%s" % (module, name, choice))
    for path in glob.glob(top + "/roles/muster/meta/argument_specs.yml"):
        for name in re.findall(r"^ +(muster_\w+):", open(path).read(), re.M):
            note("Ansible role", name)


# -- Configuration and planned work
def writers():
    def kept():
        xml = query("api cib")["xml"]
        return ['name="seen"' in xml, "cli-ban-web-on-node3" in xml]

    exits("muster configure save /tmp/saved.crm && muster resource ban web node3", 0)
    run(pcmk("crm_attribute") + " -N node2 -n seen -v 1", env={"OCF_RESOURCE_INSTANCE": "web"})
    same("revisions: writers",
         {"operator", "override", "agent"} - {r["writer"] for r in answer("revisions")["revisions"]}, set())
    write("/tmp/more.crm", "property job-user-limit=50\n")
    same("apply --update: changed",
         [answer("apply --update /tmp/more.crm", topic="apply FILE")["changed"] for _ in range(2)], [True, False])
    run(pcmk("crm_attribute") + " -N node2 -n seen -v 2", env={"OCF_RESOURCE_INSTANCE": "web"})
    exits("muster rollback -1 --yes && ! muster configure show | grep job-user-limit", 0)
    for option, wanted in (("", [True, True]), ("--replace-overrides", [True, False]),
                           ("--replace-all", [False, False])):
        exits("muster apply /tmp/saved.crm " + option, 0)
        same("what apply %s keeps of an agent and of a ban" % option, kept(), wanted)


def check():
    def verdict(wanted):
        holds("check --verdict: %r" % (wanted,), until(lambda: run("muster check --verdict")[:2] == wanted),
              query("check")["failover"])

    run("muster fence check; muster drill")
    verdict((0, "ready\n"))
    for area in shape("json check", query("check"))["failover"]["areas"]:
        note("areas of check", area["area"])
    run('muster -w configure location only web rule -inf: "#uname" ne node1')
    verdict((4, "at risk\n"))
    run("muster -w configure delete only")
    shape("json status", query("status"))
    same("history --kind --resource",
         {(e["kind"], e["resource"]) for e in answer("history --kind result --resource web", topic="history")["notes"]},
         {("result", "web")})
    same("history --until", query("history --until @1000")["notes"], [])


def procedures():
    c = Connection()
    drain = {"kind": "drain", "node": "node3", "duration_ms": 120000}
    c.ask("procedure-control", action="check", kind="drain", owner=7)
    c.ask("procedure-control", action="start", owner=7, **drain)
    now = shape("json status", {"procedure": query("status")["procedure"]})["procedure"]
    same("status: a procedure", [now[k] for k in ("kind", "node", "user")], ["drain", "node3", "root"])
    c.refused(-16, "a second procedure", "procedure-control", action="start", owner=8, **dict(drain, node="node2"))
    c.ask("procedure-control", action="finish", kind="drain", node="node3", owner=7)
    c.refused(-2, "no procedure to cancel", "procedure-control", action="cancel", kind="drain")
    holds("history --kind procedure", query("history --kind procedure")["notes"])
    exits("muster node drain node3", 0)
    same("status: a drained node", [(n["empty"], n["tasks"]) for n in query("status")["nodes"] if n["name"] == "node3"],
         [(True, 0)])
    run("muster -w node online node3")


def links():
    def changed(words):
        return shape("json cluster link, rotate-keys",
                     json.loads(exits("muster --format json cluster " + words, 0)))["changed"]

    add = "link add node1=10.78.0.1 node2=10.78.0.2 node3=10.78.0.3"
    same("cluster link add: changed", [changed(add), changed(add)], [True, False])
    same("cluster link: values",
         [(k["address"], k["state"]) for k in answer("cluster link")["links"]
          if (k["link"], k["node"]) == (1, "node2")],
         [("10.78.0.2", "up")])
    same("cluster link change and remove, rotate-keys: changed",
         [changed(w)
          for w in ("link change --link 1 node2=10.78.0.12 --dry-run", "link remove 1", "rotate-keys --dry-run")],
         [True] * 3)
    exits("muster cluster link remove 0", 1)


# -- Jobs
def jobs():
    for words, stdin, code, wanted in (
            ("-j 2 -- echo {} {.} {/} {/.} {//} {#}", "a/b.c\nd/e.f\n", 0,
             "a/b.c a/b b.c b a 1\nd/e.f d/e e.f e d 2\n"),
            ("--pipe --block 4 -- wc -l", "1\n2\n3\n", 0, "2\n1\n"),
            ("--null --node node2 --send /tmp/alert -- ls", "alert\0missing\0", 2, "alert\n")):
        same("the output of job map " + words, exits("muster job map " + words, code, stdin=stdin), wanted)
    wide = submit("""--wait --nodes 2 --exclude node1 --need memory=64M -- sh -c """
                  """'env; echo ALL=$(for n in $(sort $MUSTER_JOB_HOSTFILE); """
                  """do $MUSTER_JOB_RSH -n $n uname -n; done)'""")
    env = variables(run("muster job output %d" % wide)[1])
    same("job submit --nodes", [sorted(env["MUSTER_JOB_NODES"].split(",")), env["ALL"], env["MUSTER_JOB_MEMORY_MIB"]],
         [["node2", "node3"], "node2 node3", "64"])
    shape("json job show", job(wide))
    same("kinds of jobs", {j.get("kind") for j in query("job list --all")["jobs"]}, {"map", "wide"})
    for terms, node in (("gpu,site=north|east", "node2"), ("!gpu,site,site!=north", "node3")):
        number = submit("--wait --array 2 --constraint '%s' -- printenv MUSTER_JOB_TASK MUSTER_JOB_NODE" % terms)
        same("job output --all with --constraint " + terms, run("muster job output --all %d" % number)[1].split(),
             ["1", node, "2", node])
    shape("json job show", job(number))
    run('muster configure property job-queue-gpu="constraint=gpu exclude=node1"')
    answer("job queues")
    c = Connection()
    c.ask("job-word", id=number, word="rerun", tasks="1")
    c.ask("job-submit", job={"command": ["true"], "nodes": 2, "constraint": "site", "exclude": "node1", "held": True})


# -- Services
def health_checks():
    def failures():
        return ET.fromstring(query("api cib")["xml"]).findall('.//lrm_resource[@id="app"]/*[@rc-code="256"]')

    write("/tmp/check", "#!/bin/sh\necho $1 $MUSTER_CHECK_RESOURCE $MUSTER_CHECK_ROLE >>/tmp/checked; ! rm /tmp/ill\n",
          0o755)
    exits("muster -w configure load update -", 0,
          stdin="location app-home app inf: node1\nprimitive app ocf:heartbeat:Dummy op monitor interval=10s "
          'meta health-check="/tmp/check a" health-check-interval=1s health-check-timeout=10s '
          'health-check-failures=1\n')
    same("a start waits for its health check, which gets its environment", open("/tmp/checked").readline(),
         "a app Started\n")
    write("/tmp/ill", "")
    holds("a failed health check has the code 256", until(failures))
    idle()
    shape("json why, after a failure", [{"logs": i["logs"]} for i in query("why app")])
    run("muster -F -w configure delete app")


def protect():
    os.mkdir("/tmp/www")
    write("/tmp/www/index.html", "fine")
    server = subprocess.Popen(["python3", "-m", "http.server", "-d", "/tmp/www", "8080"], stdout=subprocess.DEVNULL,
                              stderr=subprocess.DEVNULL)
    try:
        until(lambda: run('curl --noproxy "*" http://127.0.0.1:8080/')[0] == 0)
        run("ip address add 10.79.0.100/24 dev front")   # so that it is taken over on this node
        words = "protect --yes --name shop --ip 10.79.0.100 --check http://127.0.0.1:8080/ --check-text fine"
        answer(words + " --dry-run", topic="protect --dry-run")
        result = answer(words, topic="protect")
        same("protect: values", [result["name"], result["node"], result["changed"], query(words)["changed"]],
             ["shop", "node1", True, False])
        again = query(words)
        same("protect, repeated", [again[k] for k in ("name", "node", "steps")], ["shop", "node1", []])
        holds("status: tolerance_unverified", until(lambda: query("status")["cluster"].get("tolerance_unverified")))
        metrics(run("muster metrics")[1])
        exits("muster protect --yes --name shop --ip 10.79.0.100 --check none", 0)
    finally:
        server.terminate()
    exits("muster protect --yes --ip 10.77.0.2", 1)
    run("ip link set back down")
    holds('status: a problem with the code "link"',
          until(lambda: "link" in [p["code"] for p in query("status")["problems"]]))
    holds("ocf:muster:ip leaves a node without a carrier", until(lambda: where("shop-ip") in (["node2"], ["node3"])))
    same("the attribute #links", query("api nodes")["nodes"][0]["attributes"].get("#links"), "no-carrier front shop-ip")
    answer("unprotect --yes shop", topic="unprotect")


def postgresql():
    def replicas():
        return [r["replication"] for r in query("status")["resources"] if r.get("replication")]

    exits("pg_createcluster --locale C.UTF-8 -o shared_buffers=8MB $(ls /usr/lib/postgresql | tail -n 1) main "
          "-- -N --wal-segsize=1", 0)
    result = shape("json protect", json.loads(exits(
        "muster --format json protect postgresql --yes --ip 10.77.0.100 --read-ip 10.77.0.101 --max-lag 8MB", 0)))
    same("protect postgresql: values", [result["name"], result["node"], result["standbys"], where("postgresql-ip")],
         ["postgresql", "node1", 2, ["node1"]])
    same("status: replication", sorted(r["state"] for r in shape("json status, replication", replicas())),
         ["primary", "sync", "sync"])
    same("the attribute replication-state-ID",
         query("api nodes")["nodes"][0]["attributes"].get("replication-state-postgresql-db"), "primary")
    for one in ET.fromstring(query("api cib")["xml"]).iter():
        if one.tag in ("primitive", "clone", "cluster_property_set") and one.get("id").startswith("postgresql"):
            note("objects of protect postgresql", one.get("id"), one.tag)
    metrics(run("muster metrics")[1])
    exits('muster unprotect --yes postgresql && runuser -u postgres -- psql -c "create table t ()"', 0)


def web():
    login, server = start_login(), start_web("--page", "127.0.0.1:7630")
    try:
        def post(path, body, **headers):
            return json.loads(request(7630, "POST", "/api/" + path, body, **headers).text)

        token = {"X-Muster-Token": post("login", {"user": "admin1", "password": "lab-only", "token": True})["token"]}
        holds("muster-web: /api/ask update", "result" in post("ask", {"request": "update"}, **token))
        for action, fields in {
                "drill": {}, "unprotect": {"name": "web"}, "rollback": {"to": "0.1", "force": False, "keep": True},
                "protect": {"ip": "10.77.0.100", "check": "http://127.0.0.1/", "check-text": "a", "stateless": True,
                            "name": "x", "force": False},
                "update": {"text": "property balance=off", "force": False, "overrides": True, "keep": True,
                           "edited": False},
                "job-run": {"command": "true", "directory": "/tmp"}}.items():
            reply = post("do", {"do": action, **fields}, **token)
            holds("muster-web: /api/do %s(%s)" % (action, " ".join(fields)),
                  reply.get("result", {}).get("code") in (0, 1, 4), reply)
    finally:
        login.terminate()
        server.terminate()


def fencing():
    exits("muster node fence node3 --action off --yes --wait", 0)
    same("node fence --action", [(f["target"], f["action"]) for f in answer("fence history node3")["fencing"]],
         [("node3", "off")])


class Interface(InterfaceTest):
    lab_options = ("--in-memory",)
    remotes_count = 0  # It gives Corosync a key.

    def test_release_0_4(self):
        ansible()
        self.install_alert()
        for n in "123":  # The addresses for a second link, and an interface that can lose its carrier.
            self.lab.shell(f"node{n}", f"""rm -rf /etc/postgresql/* /var/lib/postgresql/*
                ip address add 10.78.0.{n}/24 dev eth0; ip address add 10.78.0.1{n}/24 dev eth0
                ip link add front type veth peer name back; ip address add 10.79.0.{n}/24 dev front
                ip link set front up; ip link set back up""")
        self.inside(setup, check, writers, procedures, jobs, web, commands, installed_names, names, health_checks,
                    protect, links, postgresql, fencing)
        check_packages("muster-postgresql")
        check_contract("0.4")
        self.assert_promises(299)


if __name__ == "__main__":
    main("systemd-socket-activate", "curl", "pg_createcluster")
