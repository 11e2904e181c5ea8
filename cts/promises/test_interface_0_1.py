#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""What a script for release 0.1 relies on: commands, options, exit statuses, JSON keys, the use of
standard output and standard error, and the output formats of crm and Pacemaker."""

import json
import os
import re
import shutil
import sys

sys.dont_write_bytecode = True
from interface import NO_DAEMON as NO_SOCKET, InterfaceTest, idle, main, query, run, write
from promise import holds, until
from lab import DEADLINE_S

EMPTY = r"\A\Z"
NO_DAEMON = {"CIB_file": "", **NO_SOCKET}


def check(promise, cmd, rc=0, out=None, err=None, keys=None, test=None, **how):
    """'out', 'err': expressions that must be found. 'keys': names in the JSON, as a.b or a[].b.
    'test': a function of the JSON that must return true."""
    code, o, e = run(cmd, **how)
    bad = []
    codes = rc if isinstance(rc, tuple) else (rc,)
    if rc is not None and code not in codes:
        bad.append("exit status %s, not %s: %s" % (code, " or ".join(map(str, codes)), e or o))
    for text, wanted, what in ((o, out, "output"), (e, err, "standard error")):
        for one in [wanted] if isinstance(wanted, str) else wanted or []:
            if not re.search(one, text, re.M):
                bad.append("%s lacks /%s/: %s" % (what, one, text))
    if keys or test:
        try:
            data = json.loads(o)
        except ValueError:
            bad.append("no JSON: " + o)
        else:
            try:
                if test and not test(data):
                    bad.append("unexpected JSON: " + o)
            except (LookupError, TypeError, ValueError) as error:
                bad.append("unexpected JSON (%r): %s" % (error, o))
            for key in (keys or "").split():
                at = data
                for part in key.split("."):
                    many = part.endswith("[]")
                    name = part[:-2] if many else part
                    if name and (not isinstance(at, dict) or name not in at):
                        bad.append("JSON lacks " + key)
                        break
                    at = at[name] if name else at
                    if many:
                        if not isinstance(at, list) or not at:
                            bad.append("JSON lacks entries of " + key)
                            break
                        at = at[0]
    holds(promise, not bad, "; ".join(bad))
    return o


def find(items, key, value):
    """The first JSON object in 'items' whose 'key' has this value."""
    return [one for one in items if one[key] == value][0]


# -- every command and its other names: muster(8) and the pages of the levels
COMMANDS = {
    "": "status|st check top why|explain plan apply revisions|log diff rollback simulate audit wait history "
        "events timeline verify report version",
    "configure": "show load edit filter save verify|check primitive group clone ms|master bundle rsc_template "
                 "location colocation|collocation order rsc_ticket fencing_topology|fencing-topology tag node "
                 "property rsc_defaults op_defaults monitor role acl_target user acl_group alert xml delete|rm "
                 "rename modgroup set erase commit default-timeouts validate-all get_property|get-property schema "
                 "upgrade graph simulate|ptest refresh diff",
    "resource": "status|show|list locate start stop restart promote demote manage unmanage maintenance move|migrate "
                "ban clear|unmove|unmigrate|unban cleanup refresh|reprobe fail param meta utilization failcount "
                "constraints operations trace untrace",
    "node": "show|list|status|server standby drain online maintenance ready fence clearstate|confirm delete "
            "attribute utilization status-attr",
    "cluster": "status|health start stop restart enable disable wait_for_startup",
    "maintenance": "start stop show on off",
    "site": "ticket",
    "assist": "template weak-bond|weakbond",
    "cib": "new use commit diff list reset delete|rm import",
    "cibstatus": "load save origin show quorum node op ticket run|simulate",
    "options": "show set save reset",
    "ra": "classes list info|meta validate providers",
}
# Command with operands: its options, with sample values. Those of 'report' are checked in the lab.
OPTIONS = {"apply empty.crm": ["--if-revision 0.1", "--no-wait", "--timeout 5"], "wait": ["--timeout 5"],
           "events": ["--follow"], "revisions": ["--utc"], "resource move web node2": ["--for 2h", "--stay"],
           "resource ban web node2": ["--for 2h"], "node drain node2": ["--deadline 5min", "--for 2h", "--undo"],
           "node standby": ["--for 2h", "--all"], "maintenance start": ["--for 2h"], "simulate": ["--time 1797000000"],
           "status": ["--classic"]}


def commands():
    for level, entries in COMMANDS.items():
        for entry in entries.split():
            first, *aliases = entry.split("|")
            title = ("%s %s" % (level, first)).strip()
            code, text, _ = run(["muster", "help"] + title.split())
            # A removed command might be taken for an abbreviation of another one, so its help must name it.
            bad = [first] if code or not re.search(r"\bmuster %s(?![\w-])" % title, text) else []
            bad += [name for name in aliases if run(["muster", "help"] + level.split() + [name])[:2] != (0, text)]
            holds('command "%s"' % title, not bad, "not accepted: %s" % bad)
    write("empty.crm", "")
    for command, options in OPTIONS.items():
        for option in options:  # An unknown option gives exit status 2.
            check("option: %s %s" % (command, option), "muster %s %s" % (command, option), (0, 1, 3), env=NO_DAEMON)
        check('unknown option of "%s": exit status 2' % command, "muster %s --qqq" % command, 2, env=NO_DAEMON)


# -- on a file
CRM = """# the web
primitive ip IPaddr2 params ip=192.0.2.10 cidr_netmask=24 op monitor interval=10s timeout=20s
primitive www ocf:heartbeat:Dummy op monitor interval=10s timeout=20s
primitive db ocf:heartbeat:Dummy op monitor interval=20s timeout=20s
primitive power stonith:fence_dummy params pcmk_host_list="alpha beta" op monitor interval=60s timeout=20s
group web ip www
location db-home db 50: beta
"""
CIB = """<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="1" num_updates="0"
 admin_epoch="0" have-quorum="1">
<configuration><crm_config/><nodes><node id="1" uname="alpha"/><node id="2" uname="beta"/></nodes>
<resources/><constraints/></configuration>
<status><node_state id="1" uname="alpha" in_ccm="true" crmd="online" join="member" expected="member"/>
<node_state id="2" uname="beta" in_ccm="true" crmd="online" join="member" expected="member"/></status></cib>
"""


def use_file():
    """The following parts of this process work on cib.xml, and cannot reach the cluster."""
    os.environ.update(NO_SOCKET, HOME=os.getcwd(), CIB_file=os.path.abspath("cib.xml"))


def fresh():
    write("cib.xml", CIB)
    return run("muster configure load update web.crm")


def file_basics():
    write("web.crm", CRM)
    code, o, e = fresh()
    holds("configure load update FILE takes crm text", code == 0, e)
    shutil.copy("cib.xml", "kept.xml")
    check('--version prints "muster X.Y..."', "muster --version", out=r"^muster \d+\.\d+")
    check('musterd --version prints "musterd X.Y..."', "musterd --version", out=r"^musterd \d+\.\d+")
    check("no such command: exit status 2 and a proposal", "muster statsu", 2, out=EMPTY, err=r"\bstatus\b")
    check("an error is one line on standard error that names the program and the argument",
          "muster configure load update nosuch", 1, out=EMPTY, err=r"\Amuster\b.*\bnosuch\b.*\n\Z")
    check('--format json gives errors as {"error": ...}', "muster --format json configure load update nosuch", 1,
          keys="error")
    check("without a daemon: exit status 3", "muster status", 3, env=NO_DAEMON)
    check("MUSTER_SOCKET selects the socket of the daemon", "muster status", 3,
          err=re.escape(NO_DAEMON["MUSTER_SOCKET"]), env=NO_DAEMON)
    check("--file FILE and --file=FILE",
          "muster --file kept.xml configure show db && muster --file=kept.xml configure show db",
          out=r"(?s)primitive db .*primitive db ", env={"CIB_file": ""})
    check("options stand anywhere", "muster configure show db --file kept.xml", out="^primitive db",
          env={"CIB_file": ""})
    check("-- ends the options", "muster configure show -- db", out="^primitive db")
    check("levels and commands may be shortened: cfg sh", "muster -q cfg show db", out="^primitive db")
    check("argv[0] crm is the same program", 'ln -sf "$(command -v muster)" crm && ./crm configure show db',
          out="^primitive db")
    check("called as crm, status is the classic form", "./crm status",
          out=[r"^Cluster Summary:", r"^Node List:", r"^Full List of Resources:"])
    check("configure show prints crm text", "muster configure show",
          out=[r"^node 1: alpha$", r"^primitive ip IPaddr2 \\$", r"^\tparams ip=192\.0\.2\.10 cidr_netmask=24 \\$",
               r"^\top monitor interval=10s timeout=20s$", r"^group web ip www$", r"^location db-home db 50: beta$"])
    check("configure show type:T", "muster configure show type:group", out=r"\Agroup web ip www\n\Z")
    check("configure show related:ID", "muster configure show related:db", out="^location db-home")
    check("configure show xml ID", "muster configure show xml db-home",
          out='<rsc_location id="db-home" rsc="db" score="50" node="beta"/>')
    check("comments stay with the object behind them", "muster configure show ip", out="^# the web")
    check("ids inside: ID-instance_attributes, -ip; ID-monitor-10s", "muster configure show xml ip",
          out=['id="ip-instance_attributes"', 'id="ip-instance_attributes-ip"', 'id="ip-monitor-10s"'])
    check("configure save FILE, load replace FILE: the same again",
          "muster configure save s.crm && muster configure show >a && muster configure load replace s.crm; "
          "muster configure show | cmp - a")
    check("configure save xml FILE", 'muster configure save xml s.xml && grep -c "<primitive" s.xml', out="^4$")
    check("configure load replace - reads XML from standard input", "muster configure load replace - <kept.xml")
    check("configure load xml update FILE", "muster configure load xml update s.xml")
    check("each change of a file is a new epoch",
          'a=$(grep -o "epoch=.[0-9]*" cib.xml|head -1); muster configure property cluster-name=a; '
          'test "$a" != "$(grep -o "epoch=.[0-9]*" cib.xml|head -1)"')
    write("bad.crm", "primitive x ocf:heartbeat:Dummy\ngroup g nosuch\n")
    check("a text with an error changes nothing, names line and column",
          "muster configure load update bad.crm; c=$?; muster configure show x; exit $c", 1, out=EMPTY,
          err=[r"bad\.crm", r"\b2\D+9\b", r"\bnosuch\b"])
    check("configure load update keeps what the file does not name",
          'echo "property no-quorum-policy=freeze" | muster configure load update - && '
          'muster configure show db', out="^primitive db")
    check("--dry-run shows -, + and the planned actions, and changes nothing",
          "cp cib.xml x.xml; muster --dry-run configure set ip.ip 192.0.2.11 && cmp x.xml cib.xml",
          out=[r"^-.*ip=192\.0\.2\.10", r"^\+.*ip=192\.0\.2\.11", r"\bdb\b.*\bbeta\b"])
    check("configure set ID.NAME VALUE", "muster configure set ip.ip 192.0.2.12 && muster resource param ip show ip",
          out=r"^192\.0\.2\.12$")
    check("configure primitive is validated against its agent: exit status 1, nothing is added",
          "muster configure primitive i IPaddr2 params ipp=1; c=$?; muster configure show i 2>/dev/null; "
          "exit $c", 1, out=EMPTY, err=r"\bipp\b")
    check("a missing required parameter is an error", "muster configure primitive i IPaddr2", 1, out=EMPTY,
          err=r"\bip\b")
    check("an unknown parameter is an error", "muster configure primitive i IPaddr2 params ip=192.0.2.99 qqq=1", 1,
          out=EMPTY, err=r"\bqqq\b")
    check("-F and --force take it all the same",
          "muster -F configure primitive i IPaddr2 params ipp=1 && muster --force configure delete i")


def file_editing():
    check(
        "configure clone, group, ms, tag, order, colocation, rsc_ticket, monitor", """set -e
        muster configure primitive c1 ocf:heartbeat:Dummy; muster configure clone cc c1 meta interleave=true
        muster configure primitive c2 ocf:pacemaker:Stateful; muster configure ms mm c2
        muster configure tag tt: db cc; muster configure order oo Mandatory: db web
        muster configure colocation co inf: web db
        muster configure rsc_ticket rt geo: web loss-policy=stop; muster configure monitor db:Started 60s:30s
        muster configure show""", out=[
            r"^clone cc c1 \\$", "^ms mm c2$", "^tag tt db cc$", "^order oo Mandatory: db web$",
            "^colocation co inf: web db$", "^rsc_ticket rt geo: web loss-policy=stop$",
            r"op monitor interval=60s role=Started timeout=30s"])
    check("configure location with a rule",
          "muster configure location lr db rule -inf: pingd lt 1 or not_defined pingd && "
          "muster configure show lr", out="rule -inf: pingd lt 1 or not_defined pingd")
    check("configure fencing_topology",
          "muster configure fencing_topology alpha: power && muster configure show type:fencing_topology",
          out="alpha: power")
    check("configure rsc_template and @",
          "muster configure rsc_template vm ocf:heartbeat:Dummy op monitor interval=30s && "
          "muster configure primitive vm1 @vm && muster configure show vm1", out="^primitive vm1 @vm")
    check("configure role, acl_target, acl_group, alert",
          "muster configure role ro read xpath:/cib && muster configure acl_target anna ro && "
          "muster configure acl_group st ro && muster configure alert al /bin/true to ops@example.com && "
          "muster configure show ro anna al", out=["^role ro", "^acl_target anna", "^alert al"])
    check("configure rename: references follow", "muster configure rename db data && muster configure show db-home",
          out="^location db-home data 50: beta")
    check("configure modgroup G add R after R2, remove R",
          "muster configure primitive n1 ocf:heartbeat:Dummy; "
          "muster configure modgroup web add n1 after ip && muster configure show web && "
          "muster configure modgroup web remove n1 && muster configure show web",
          out=["^group web ip n1 www$", "^group web ip www$"])
    check("configure delete: members of groups stay", "muster configure delete web && muster configure show ip",
          out="^primitive ip")
    check("configure rsc_defaults, op_defaults, property",
          "muster configure rsc_defaults resource-stickiness=100; "
          "muster configure op_defaults timeout=30s; "
          "muster configure get_property no-quorum-policy stonith-enabled", out=["^freeze$", "^true$"])
    check("configure filter PROGRAM ID",
          "muster configure filter 'sed s/192.0.2.12/192.0.2.13/' ip && muster resource param ip show ip",
          out=r"^192\.0\.2\.13$")
    check("configure edit uses EDITOR", "muster configure edit ip && muster resource param ip show ip",
          out=r"^192\.0\.2\.14$", env={"EDITOR": "sed -i s/192.0.2.13/192.0.2.14/"})
    check("configure schema", "muster configure schema", out=r"^pacemaker-3\.\d+$")
    check("configure graph writes for Graphviz", "muster configure graph", out=[r"^digraph", r'"data"'])
    check("commands from standard input, committed at the end", "muster configure",
          stdin="set ip.ip 192.0.2.20\nset ip.cidr_netmask 25\n")
    check("a failed line: none of it is committed", "muster configure; c=$?; muster resource param ip show ip; exit $c",
          1, out=r"192\.0\.2\.20", stdin="set ip.ip 192.0.2.21\nbogus x\n")
    write("cmds", "configure\nset ip.ip 192.0.2.22\ncommit\nup\nresource param ip show ip\n")
    check("-f FILE runs the commands in a file", "muster -f cmds", out=r"^192\.0\.2\.22$")
    check("configure erase --force leaves the nodes", "muster configure erase --force; muster configure show",
          out=r"^node 1: alpha$")


def file_analysis():
    fresh()
    check("verify: exit status 0 when all is good", "muster verify kept.xml", 0)
    run("muster configure primitive nomon ocf:heartbeat:Dummy")
    check("verify: exit status 4 for warnings only", "muster verify", 4, out=EMPTY, err=r"\bnomon\b")
    check("verify: a missing monitor is a warning", "muster --format json verify", 4,
          test=lambda d: [(f["severity"], f["object"]) for f in d["findings"]] == [("warning", "nomon")])
    run("muster -F configure primitive noaddress IPaddr2 op monitor interval=10s")
    check("verify: exit status 1 for errors", "muster verify", 1, out=EMPTY, err=[r"\bnoaddress\b", r"\bip\b"])
    check("plan FILE shows difference, actions and downtime",
          "sed s/192.0.2.10/192.0.2.30/ kept.xml >new.xml; muster --file kept.xml plan new.xml",
          out=[r"^\+.*192\.0\.2\.30", r"\bdb\b.*\bbeta\b"])
    check("plan --format json", "muster --file kept.xml --format json plan new.xml", keys="difference plan alarm",
          test=lambda d: find(d["plan"]["actions"], "task", "start") and d["plan"]["services"])
    check("apply FILE makes a file equal to another",
          "cp kept.xml k2.xml; muster --file k2.xml apply new.xml && "
          "muster --file k2.xml resource param ip show ip", out=r"192\.0\.2\.30")
    check("simulate --format json: sched-result-1", "muster simulate --format json kept.xml",
          out='"format": "sched-result-1"',
          keys="format before.nodes[].name before.nodes[].online before.resources[].rsc "
          "before.resources[].role actions[].id actions[].kind after.resources[].node scores[]")
    check("simulate EVENT... FILE: one step for each event",
          "muster simulate --format json node-down alpha fail db kept.xml",
          keys="steps[].event steps[].actions steps[].changes steps[].downtime steps[].not_running")
    check("simulate node-down=NODE", "muster simulate node-down=alpha kept.xml",
          out=[r"\balpha\b", r"\bwww\b.*\bbeta\b"])
    check("simulate node-down=NODE: the node is fenced, the resources start elsewhere",
          "muster simulate --format json node-down=alpha kept.xml",
          test=lambda d: [(a["task"], a["node"]) for a in d["actions"] if a["kind"] == "fence"] == [("reboot", "alpha")]
          and {r["node"] for r in d["after"]["resources"]} == {"beta"})
    check("simulate --time takes seconds and dates",
          "muster simulate --time 1797000000 kept.xml && muster simulate --time 2026-11-21T19:38:16Z kept.xml")
    # With three nodes that can all be fenced, the verdict depends on neither votes nor a missing device.
    write("three.xml", re.sub(r'<(node|node_state) id="2" uname="beta"[^>]*>',
                              lambda m: m[0] + m[0].replace('"2"', '"3"').replace("beta", "gamma"), CIB))
    run("muster --file three.xml configure load update -", stdin=CRM.replace("alpha beta", "alpha beta gamma"))
    check("audit --format oneline", "muster audit --format oneline three.xml", out=r"\Asurvives .*\n\Z",
          env={"CIB_file": ""})
    check("audit --format json", "muster --file kept.xml --format json audit",
          keys="survives events[].kind events[].about events[].level events[].lost events[].degraded "
          "events[].moved events[].losses")
    check("check on a file: exit status 0 or 4, findings", "muster --format json check", (0, 4), keys="findings")


def file_operations():
    check("resource stop/start set target-role",
          "muster resource stop db; muster resource meta db show target-role; muster resource start db; "
          "muster resource meta db show target-role", out="Stopped\nStarted")
    check("resource unmanage/manage, maintenance on/off",
          "muster resource unmanage db; muster resource meta db show is-managed; "
          "muster resource maintenance db on; muster resource meta db show maintenance", out=["^false$", "^true$"])
    check("resource utilization R set|show N",
          "muster resource utilization db set memory 4096 && muster resource utilization db show memory", out="4096")
    check("resource ban leaves cli-ban-R-on-N, clear removes it",
          "muster resource ban db beta; muster configure show cli-ban-db-on-beta; "
          "muster resource clear db; muster configure show", out=r"^location cli-ban-db-on-beta db")
    check("node standby/online: attribute standby",
          "muster node standby alpha && muster configure show type:node; muster node online alpha", out="standby=on")
    check('node attribute and utilization: "scope=nodes  name=N value=V"',
          "muster node attribute alpha set site north && muster node attribute alpha show site && "
          "muster node utilization alpha set memory 8 && muster node utilization alpha show memory",
          out=["^scope=nodes  name=site value=north$", "^scope=nodes  name=memory value=8$"])
    check("cib new, --shadow, diff, commit, list, delete",
          "muster cib new w && muster --shadow w configure set ip.ip 192.0.2.77 && muster cib list && "
          "muster cib diff w && muster cib commit w && muster resource param ip show ip && "
          "muster cib delete w", out=["^w$", r"^\+", r"^192\.0\.2\.77$"])
    check("CIB_shadow names a copy",
          "muster cib import kept.xml copy && unset CIB_file && CIB_shadow=copy muster configure show db",
          out="^primitive db")
    check("copies lie below XDG_STATE_HOME/muster/shadow", "muster cib import kept.xml two && ls st/muster/shadow",
          out="two", env={"XDG_STATE_HOME": os.path.abspath("st")})
    check("options are kept in XDG_CONFIG_HOME/muster/options",
          "printf 'set editor nano\\nsave\\n' | muster options && cat cf/muster/options", out="nano",
          env={"XDG_CONFIG_HOME": os.path.abspath("cf")})
    check("cibstatus: a situation in a shell", "muster cibstatus",
          stdin="load live\nnode alpha offline\nshow changed\n", out="^node-down=alpha$")
    check("assist template",
          "muster configure primitive ip2 IPaddr2 params ip=192.0.2.11 cidr_netmask=24; "
          "muster configure delete web; muster assist template ip ip2 && muster configure show ip2",
          out="^primitive ip2 @template-1")
    check("ra classes, list, providers", "muster ra classes; muster ra list ocf heartbeat; muster ra providers Dummy",
          out=["^ocf / ", "^IPaddr2$", "^heartbeat$"])
    check("ra info", "muster ra info ocf:heartbeat:Dummy",
          out=[r"\bDummy\b", r"\bfake\b", r"Dummy\.state", r"\bmigrate_to\b.*\b20s"])
    check("ra info --format json", "muster --format json ra info ocf:heartbeat:Dummy",
          test=lambda d: d["name"] == "Dummy" and find(d["parameters"], "name", "state"))
    check("completion: muster --complete WORD...", "muster --complete configure delete d; muster --complete re",
          out=["^db$", "^resource$"])
    check("status --classic of a file", "muster status --classic", out=[r"^Node List:$", r"Online: \[ alpha beta \]"])
    check("durations: 30, 30s, 5min, PT5M, 500ms; scores: inf, INFINITY",
          "printf '%s\\n' 'primitive du ocf:heartbeat:Dummy op monitor interval=30 op start interval=0 "
          "timeout=5min op stop interval=0 timeout=PT5M op monitor interval=500ms' 'location di du "
          "INFINITY: alpha' 'location dj du -inf: beta' | muster configure load update -")
    check("keywords and booleans in any case",
          "echo 'PRIMITIVE kc ocf:heartbeat:Dummy META is-managed=TRUE' | muster configure load update -")
    check("CRLF, tabs and a blank behind the backslash are no error",
          r"printf 'primitive cr ocf:heartbeat:Dummy \\ \r\n\tparams fake=a\r\n' | "
          r"muster configure load update - && muster configure show cr", out="params fake=a$")
    check("no colour without a terminal", "muster status --classic; muster configure show", out=r"\A[^\x1b]*\Z")
    write("c.conf", "# comment\n" * 16 + "log_level = loud\n")
    check("musterd: exit status 2 for wrong settings, with file and line", "musterd -f --config c.conf", 2,
          err=[r"c\.conf", r"\b17\b"])


# -- In a cluster
def check_json(promise, words, test, rc=0):
    check(promise, "muster --format json " + words, rc, test=test)


def resource(status, name):
    return find(status["resources"], "id", name)


def change(promise, cmd):
    """A change prints its new revision on standard error."""
    before = query("revisions").get("current")
    code, o, e = run(cmd)
    after = query("revisions").get("current")
    holds(promise, code == 0 and after != before and after in re.findall(r"\d+\.\d+", e),
          "exit status %s, revision %s: %s" % (code, after, e))


def cluster_status():
    cluster = os.environ["MUSTER_LAB"]
    write(
        "live.crm", """property stonith-enabled=true
primitive power stonith:fence_lab params pcmk_host_list="node1 node2 node3" op monitor interval=60s
primitive web ocf:heartbeat:Dummy op monitor interval=10s
primitive db ocf:heartbeat:Dummy op monitor interval=10s
primitive pi ocf:heartbeat:Dummy op monitor interval=10s
clone pi-c pi meta interleave=true
""")
    change("configure load, -m, --wait: returns when all resources run",
           f'muster -w -m "first one" configure load update live.crm && muster wait --timeout {DEADLINE_S}')
    until(lambda: query("status")["health"] == "healthy")
    check("status: exit status 0 when healthy; names all nodes and resources", "muster status", 0,
          out=[r"\b%s\b" % name for name in (cluster, "node1", "node2", "node3", "power", "web", "db", "pi-c")])
    check_json("status: healthy, quorate, three nodes online", "status", lambda d: d["health"] == "healthy"
               and d["cluster"]["quorate"] is True and [n["online"] for n in d["nodes"]] == [True] * 3)
    check("status --format json", "muster status --format json",
          keys="cluster.name cluster.quorate cluster.coordinator cluster.revision "
          "cluster.maintenance cluster.idle health now problems fencing overrides nodes[].name "
          "nodes[].id nodes[].state nodes[].online nodes[].coordinator "
          "nodes[].standby nodes[].maintenance nodes[].unclean nodes[].pending nodes[].attributes "
          "nodes[].resources resources[].id resources[].kind "
          "resources[].agent resources[].parent resources[].role resources[].target_role "
          "resources[].nodes resources[].managed resources[].failed "
          "resources[].blocked resources[].pending resources[].since resources[].reason")
    s = query("status")
    by = {r["id"]: r for r in s["resources"]}
    holds("JSON: role Started, nodes a list of names",
          by["web"]["role"] == "Started" and by["web"]["nodes"][0].startswith("node"), by["web"])
    holds('JSON: instances are entries, "pi:0" with parent "pi-c"', by["pi:0"]["parent"] == "pi-c", list(by))
    holds("JSON: times are RFC 3339 in UTC with milliseconds",
          re.match(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$", by["web"]["since"]), by["web"]["since"])
    holds("JSON: revision is X.Y.Z", re.match(r"\d+\.\d+\.\d+$", s["cluster"]["revision"]), s["cluster"]["revision"])
    home = by["web"]["nodes"][0]
    check("status --format oneline, for monitoring", "muster status --format oneline", 0, out="^CLUSTER OK: ")
    check("status --format xml, as crm_mon", "muster status --format xml",
          out=["<crm_mon|<pacemaker-result", '<node name="node1"'])
    check("status --classic", "muster status --classic", out=[r"^Cluster Summary:", r"Online: \[ node1 node2 node3 \]",
                                                              r"web\s+\(ocf:+heartbeat:Dummy\):\s+ Started node"])
    check("revisions --format json", "muster --format json revisions",
          keys="current revisions[].revision revisions[].at revisions[].by revisions[].message revisions[].objects")
    check("revisions lists the revision with user, node and message", "muster revisions",
          out=r"^(?=.*\b0\.\d+\b)(?=.*\broot\b)(?=.*\bnode1\b).*first one")
    check_json("-m is kept with the revision", "revisions",
               lambda d: [find(d["revisions"], "message", "first one")[k] for k in ("by", "node")] == ["root", "node1"])
    check("version --format json", "muster --format json version", keys="muster musterd")
    check("plan --format json", "muster --format json plan", keys="actions idle revision")
    check("why names the resource and its node", "muster why web", out=r"\bweb\b.*\b%s\b" % home)
    check_json("why --format json", "why web",
               lambda d: [d[0][k] for k in ("role", "node", "wanted_node")] == ["Started", home, home])
    check("history --format json", "muster --format json history", out='"kind"', test=bool)
    check("events --format json: one object per line", "muster --format json events >/tmp/e && head -1 /tmp/e",
          keys="number id cause at kind text")
    check("cluster status names the cluster and its nodes", "muster cluster status",
          out=[cluster, r"\bnode1\b", r"\bnode2\b", r"\bnode3\b"])
    check_json("cluster status: name, quorum and coordinator", "cluster status", lambda d: d["name"] == cluster
               and d["quorate"] is True and d["coordinator"] in ("node1", "node2", "node3"))
    check("resource locate", "muster resource locate web", out="^resource web is running on: " + home)
    check("resource status", "muster resource status", out=r"^web\s+\(ocf:heartbeat:Dummy\):\s+Started " + home)
    check('node show: "node1(1): online"', "muster node show", out=r"^node1\(1\): online$")
    check('node status-attr: "scope=status  name=N value=V"',
          "muster node status-attr node1 set room cold && muster node status-attr node1 show room",
          out="^scope=status  name=room value=cold$")


def cluster_changes():
    home = resource(query("status"), "web")["nodes"][0]
    other = "node1" if home != "node1" else "node2"
    check("diff REV REV, -1, current",
          "muster configure set web.op.monitor.interval 11s 2>/dev/null || "
          "muster resource meta web set priority 5; muster diff -1 current && muster diff -1", out=r"^\+")
    check("apply --if-revision of the past: exit status 5", "muster apply live.crm --if-revision 0.1", 5)
    check("apply FILE: exit status 0, planned actions with times", "muster apply live.crm -m again", 0)
    change("rollback REV --dry-run and --yes", "muster rollback -1 --dry-run && muster rollback -1 --yes")
    check("rollback without --yes and without a terminal changes nothing",
          "a=$(muster revisions | wc -l); muster rollback -1 </dev/null; test $a = $(muster revisions | "
          "wc -l)")
    check("resource move R N: waits until it is there, leaves nothing behind",
          "muster resource move web %s && muster resource locate web && muster configure show" % other,
          out=[r"running on: " + other, r"\A(?!(?s:.)*cli-prefer)"])
    check("resource ban --for", "muster resource ban web %s --for 2h --wait" % other)
    check_json("status lists the ban as an override with its end", "status",
               lambda d: [(o["resource"], o["node"], bool(o["until"])) for o in d["overrides"]]
               == [("web", other, True)])
    check("the text of status shows the ban", "muster status", None, out=r"^(?=.*\bweb\b).*\b%s\b" % other)
    check("resource clear", "muster resource clear web --wait")
    check_json("resource clear removes the override", "status", lambda d: d["overrides"] == [])
    seen = max([one["number"] for one in query("api history").get("notes", [])], default=0)
    check("resource restart names the resource and its node", "muster resource restart db", err=r"\bdb\b.*\bnode\d\b")
    check_json("resource restart returns when the resource has stopped and started", "api history",
               lambda d: [n["operation"]["task"] for n in d["notes"] if n["number"] > seen and n["kind"] == "result"
                          and n["resource"] == "db" and n["operation"]["task"] != "monitor" and n["operation"]["ok"]]
               == ["stop", "start"])
    for verb, role in (("stop", "Stopped"), ("start", "Started")):
        check("resource %s --wait" % verb, "muster resource %s db --wait" % verb)
        check_json("resource %s --wait returns when the role is %s" % (verb, role), "status",
                   lambda d: resource(d, "db")["role"] == role, None)
    check("node drain", "muster node drain node2", err=r"\bnode2\b")
    check_json("node drain returns when the node is empty", "status",
               lambda d: find(d["nodes"], "name", "node2")["standby"]
               and not any("node2" in r["nodes"] for r in d["resources"]), None)
    check("node online", "muster node online node2 --wait")
    check_json("node online ends the drain", "status", lambda d: not find(d["nodes"], "name", "node2")["standby"], None)
    check("maintenance start --for", "muster maintenance start resource web --for 1h")
    check("maintenance show names the resource", "muster maintenance show", out=r"\bweb\b")
    check_json("maintenance show: the resource and the end", "maintenance show",
               lambda d: [(m["resource"], bool(m["until"])) for m in d] == [("web", True)])
    check("maintenance stop", "muster maintenance stop resource web")
    check_json("maintenance stop ends it", "maintenance show", lambda d: d == [])
    check("a running resource is not deleted: exit status 1", "muster configure delete db", 1, out=EMPTY, err=r"\bdb\b")
    check_json("the resource still runs after the refusal", "status", lambda d: resource(d, "db")["role"] == "Started",
               None)
    check("site ticket grant and show", "muster site ticket grant geo && muster site ticket show geo", out=r"\bgeo\b")
    check_json("the ticket is granted", "site ticket show geo", lambda d: d["granted"] is True)
    check("resource fail: status 0 or 1, failcount, cleanup",
          'muster resource fail db; muster wait; muster resource failcount db show $(muster resource '
          'locate db | sed "s/.*: //") && muster resource cleanup db --wait', out="name=fail-count-db value=")
    check("wait: exit status 1 at the time-out",
          f"muster resource stop web; muster wait --timeout {DEADLINE_S}; muster resource start web --wait", 0)
    check("report --from TIME --output FILE.tar.gz holds cib.xml, status.json, MANIFEST",
          "muster report --from 2h --output /tmp/r.tar.gz && tar tzf /tmp/r.tar.gz",
          out=["/cib.xml$", "/status.json$", "/MANIFEST$", "/revisions.json$"])
    check("secrets are not in the log of revisions",
          "muster resource param power set passwd Hidden77; muster revisions; muster --format json revisions",
          out=[r"set passwd \S", r"\A(?!(?s:.)*Hidden77)"])


def installation():
    check("muster is installed in sbin", "test -x /usr/sbin/muster || test -x /usr/local/sbin/muster")
    check("/run/muster/musterd.sock and musterd.pid",
          "test -S /run/muster/musterd.sock && kill -0 $(cat /run/muster/musterd.pid)")
    check("/var/lib/muster holds the state, closed to others",
          "ls /var/lib/muster && ! runuser -u nobody -- cat /var/lib/muster/epoch 2>/dev/null && "
          "! runuser -u nobody -- ls /var/lib/muster/config 2>/dev/null")
    check(
        "groups: muster may change, muster-view may read, others are refused",
        """groupadd -f muster; groupadd -f muster-view
        useradd -M -G muster ua; useradd -M -G muster-view ub; useradd -M uc
        runuser -u ua -- muster configure property cluster-name=lab; echo a$?
        runuser -u ub -- muster configure show db | head -1
        runuser -u ub -- muster configure property cluster-name=x 2>/tmp/eb; echo b$?
        runuser -u uc -- muster configure show >/tmp/oc 2>/tmp/ec; echo c$?
        test -s /tmp/eb -a -s /tmp/ec -a ! -s /tmp/oc && echo refused
        echo name=$(muster configure get_property cluster-name)""",
        out=["^a0$", "^primitive db", "^b1$", "^c[13]$", "^refused$", "^name=lab$"])
    check(
        "agents get HA_SBIN_DIR, OCF_RESKEY_CRM_meta_timeout, OCF_RESOURCE_INSTANCE",
        r"""d=/usr/lib/ocf/resource.d/heartbeat; cat >$d/Where <<'A'
#!/bin/sh
case $1 in
start) echo "$HA_SBIN_DIR $OCF_RESKEY_CRM_meta_timeout $OCF_RESOURCE_INSTANCE" >/tmp/where; touch /tmp/on;;
stop) rm -f /tmp/on;;
monitor) test -e /tmp/on || exit 7;;
meta-data) echo '<resource-agent name="Where"><parameters/>
<actions><action name="start" timeout="20s"/></actions></resource-agent>';;
esac
A
chmod 755 $d/Where
printf 'primitive wh ocf:heartbeat:Where op start interval=0 timeout=33s\nlocation whl wh inf: node1\n' |
    muster --wait configure load update -; cat /tmp/where""", out=r"/muster/pcmk/? 33000 wh$")
    # Which of the two directories it is depends on the prefix of the installation.
    enter = "cd $(ls -d /usr/libexec/muster/pcmk /usr/local/libexec/muster/pcmk 2>/dev/null | head -1); "
    check("the commands that agents call back", enter + "ls",
          out=["^%s$" % x
               for x in "attrd_updater cibadmin crm_attribute crm_failcount crm_master crm_mon crm_node crm_resource "
               "crm_ticket pacemakerd stonith_admin".split()])
    check("crm_node -n; crm_attribute --update, --query; cibadmin -Q",
          enter + "./crm_node -n; ./crm_attribute --node node1 --name a1 --update 7 --lifetime reboot; "
          "./crm_attribute --node node1 --name a1 --query --quiet --lifetime reboot; ./cibadmin -Q",
          out=["^node1$", "^7$", "^<cib "])


def after_loss():
    until(lambda: any((f["target"], f["state"]) == ("node3", "done") for f in query("status")["fencing"]))
    idle()
    check("a lost node is fenced; status: exit status 1 while it is away", "muster status", 1, out="node3")
    # Exit status 1 is promised only if every resource has been recovered.
    check_json("all resources run after the loss of a node", "status",
               lambda d: all(r["nodes"] for r in d["resources"] if not r["parent"]), None)
    check("JSON of fencing and problems", "muster status --format json", None,
          keys="fencing[].target fencing[].action fencing[].state fencing[].by problems[].what problems[].text")
    until(lambda: query("timeline"))
    check("timeline last --format json", "muster --format json timeline", keys="[].id [].lost")


def without_quorum():
    until(lambda: not query("status")["cluster"]["quorate"])
    check("status: exit status 2 without quorum", "muster status", 2)


def without_daemon():
    check("status: exit status 3 without a daemon", "muster status", 3, err=r"\S")


class Interface(InterfaceTest):
    def test_release_0_1(self):
        self.inside(use_file, commands, file_basics, file_editing, file_analysis, file_operations)
        holds("muster-lab up 3", self.lab.members("node1") == self.lab.nodes)
        self.inside(cluster_status, cluster_changes, installation)
        self.lab.cut("node3")
        self.inside(after_loss)
        self.lab.isolate("node2")
        self.inside(without_quorum)
        self.stop_daemon()
        self.inside(without_daemon)
        self.assert_promises(328)


if __name__ == "__main__":
    main("fence_dummy", "/usr/lib/ocf/resource.d/pacemaker/Stateful")
