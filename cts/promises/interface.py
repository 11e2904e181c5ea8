# SPDX-License-Identifier: GPL-2.0-or-later
"""Clients of Muster's commands, socket API, metrics and HTTP API, for the test_interface_* programs.

The clients use no code of Muster, and run on node1; see InterfaceTest.inside(). They note each key and
name that they receive. check_contract() then requires all those that a release has recorded.
"""

import glob
import http.client
import json
import os
import re
import select
import shlex
import shutil
import socket
import struct
import subprocess
import sys
import time
from pathlib import Path
from typing import Any, Optional, Union

import promise
from promise import HERE, TOP, TREE, Part, holds, until
from lab import COMMAND_S, DEADLINE_S

NO_DAEMON = {"MUSTER_SOCKET": "/tmp/no-daemon.sock"}
TIME = r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z"
ALERT = """#!/bin/sh
[ -d /tmp/alerts ] || exit 0
f=$(mktemp /tmp/alerts/XXXXXXXX) && env >"$f" && mv "$f" "$f.env"
"""
# JSON objects whose keys are data. The test of a later release adds its own.
MAPS = [".attributes", ".waiting"]
# The label of each metric whose values are promised, likewise.
ENUMERATED = {"ha_cluster_pacemaker_nodes": "status", "ha_cluster_pacemaker_resources": "status",
              "muster_resources": "state", "ha_cluster_corosync_quorum_votes": "type",
              "muster_plan_seconds_bucket": "le"}

Environment = Optional[dict[str, str]]
seen: dict[str, dict[str, list[str]]] = {}  # {topic: {name: types}}, for the comparison with contract.txt


def run(command: Union[str, list[str]], env: Environment = None, stdin: str = "") -> tuple[int, str, str]:
    done = subprocess.run(command, shell=isinstance(command, str), input=stdin, text=True, errors="replace",
                          capture_output=True, timeout=COMMAND_S, env={**os.environ, **(env or {})})
    return done.returncode, done.stdout, done.stderr


def same(name: str, got: object, wanted: object) -> None:
    holds(name, got == wanted, "%r, expected %r" % (got, wanted))


def exits(command: str, wanted: int, **how: Any) -> str:
    code, out, err = run(command, **how)
    holds("exit status %s: %s" % (wanted, command), code == wanted, "got %s: %s" % (code, err or out))
    return out


def note(topic: str, name: str, kind: str = "-") -> None:
    kinds = seen.setdefault(topic, {}).setdefault(name, [])
    if kind not in kinds:
        kinds.append(kind)


def shape(topic: str, value: Any, path: str = "") -> Any:
    """Notes every key of a JSON value with its type. The items of a list are merged."""
    kind = {dict: "object", list: "array", str: "string", bool: "boolean", int: "integer", float: "real",
            type(None): "null"}[type(value)]
    note(topic, path or ".", "time" if kind == "string" and re.fullmatch(TIME, value) else kind)
    if kind == "object":
        is_map = path.endswith(tuple(MAPS)) or (topic, path) == ("json check", ".nodes")
        for key, one in value.items():  # The keys of a map are data, not names.
            shape(topic, one, path + "." + ("*" if is_map else key))
    elif kind == "array":
        for one in value:
            shape(topic, one, path + "[]")
    return value


def query(words: str) -> Any:
    try:
        return json.loads(run("muster --format json " + words)[1])
    except ValueError:
        return None


def answer(words: str, code: int = 0, topic: str = "") -> Any:
    """Checks the exit status of 'muster --format json WORDS' and notes the keys of its output."""
    out = exits("muster --format json " + words, code)
    try:
        return shape("json " + (topic or words), json.loads(out))
    except ValueError:
        holds("muster %s prints JSON" % words, False, out)


def write(path: str, text: str, mode: int = 0o644) -> None:
    with open(path, "w") as f:
        f.write(text)
    os.chmod(path, mode)


def prefix() -> str:
    return os.path.dirname(os.path.dirname(os.path.realpath(shutil.which("muster") or "")))


def idle() -> None:
    run(f"muster wait --timeout {DEADLINE_S}")


def variables(text: str) -> dict[str, str]:
    return dict(line.split("=", 1) for line in text.splitlines() if re.match(r"\w+=", line))


def prepare_cluster(configuration: str) -> None:
    os.makedirs("/tmp/alerts", exist_ok=True)
    os.chmod("/tmp/alerts", 0o1777)
    run("""for g in muster muster-view muster-job; do groupadd -f $g; done
        useradd -M -G muster admin1; useradd -M -G muster-view viewer
        useradd -M -G muster-job worker; useradd -M guest1
        id muster-web || useradd -r -M muster-web; usermod -aG muster-view muster-web
        printf 'admin1:lab-only\\nviewer:lab-only\\n' | chpasswd""")
    exits("muster -w configure load update -", 0, stdin=configuration)
    idle()
    write("/tmp/cib.xml", query("api cib")["xml"] + "\n")


def submit(words: str, code: int = 0) -> int:
    """The plain output of 'job submit' is the number of the job."""
    return int(exits("muster job submit " + words, code))


def job(number: int) -> Any:
    return query("job show %d" % number)


# -- Commands, options and names
def watch(command: list[str]) -> tuple[int, str, str]:
    """Like run(), for a command that does not exit: its first output counts as success."""
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                          text=True) as process:
        assert process.stdout
        has_output = select.select([process.stdout], [], [], DEADLINE_S)[0] and process.stdout.read(1)
        process.kill()
        out, err = process.communicate(timeout=DEADLINE_S)
    return 0 if has_output else process.returncode, out, err


def check_commands(release: str) -> None:
    """Options are really passed, because a help text proves nothing about the parser."""
    run("rm -f /tmp/in.crm; touch /tmp/in.crm")
    helps: dict[str, str] = {}
    for line in (HERE / release / "commands.txt").read_text().splitlines():
        if line.startswith("#") or not line.strip():
            continue
        name, aliases, operands, options = (part.strip() for part in line.split("|"))
        words = name.split() if name != "*" else []
        if words:
            code, text, _ = run(["muster", "help"] + words)
            # A word that has gone may be taken for an abbreviation of another command.
            bad = [name] if code or helps.setdefault(text, name) != name else []
            bad += [a for a in aliases.split() if run(["muster", "help"] + words[:-1] + [a])[:2] != (0, text)]
            holds("command: " + " / ".join([name] + aliases.split()), not bad, "not accepted: %s" % bad)
        for option in [o.strip() for o in options.split(";") if o.strip()]:
            command = ["muster"] + words + shlex.split(option) + shlex.split(operands)
            code, _, err = watch(command) if option == "--watch" else run(command, env=NO_DAEMON)
            holds("option: %s %s" % (name, option), code in (0, 1, 3, 4), "exit status %s: %s" % (code, err))
    for words in ("qqq", "job qqq", "status --qqq", "job submit --qqq -- true", "cluster init --qqq --dry-run",
                  "apply /tmp/in.crm --qqq", "job list --format xml"):
        exits("muster " + words, 2, env=NO_DAEMON)
    for words in ("status", "metrics", "history", "job list", "job submit -- true", "alert test", "fence check",
                  "cluster status", "api hello"):
        exits("muster " + words, 3, env=NO_DAEMON)


def installed_names() -> None:
    for topic, directory in (("Pacemaker-compatible programs", "libexec/muster/pcmk"),
                             ("alert programs", "share/muster/alerts")):
        for path in glob.glob("%s/%s/*" % (prefix(), directory)):
            if os.access(path, os.X_OK) and os.path.basename(path) != "sentence":  # internal to the others
                note(topic, os.path.basename(path))
    # The nodes do not see the /lib of the installation.
    units = {unit.name: unit.read_text() for unit in Path(TREE).glob("**/systemd/system/muster*") if unit.is_file()}
    for name in units:
        note("systemd units", name)
    for name in ("muster", "musterd", "muster-web", "muster-lab", "fence_lab", "mu_simulate"):
        holds("program " + name, shutil.which(name))
    for path in ("/etc/pam.d/muster-web", prefix() + "/share/muster/muster-grafana.json"):
        holds("file " + os.path.basename(path), os.path.exists(path))
    unit = units["muster-web.service"]
    holds("muster-web.service takes OPTIONS from /etc/default/muster-web",
          "/etc/default/muster-web" in unit and "$OPTIONS" in unit)
    holds("musterd.service reads /etc/default/muster", "/etc/default/muster\n" in units["musterd.service"])


# -- The socket API
class Connection:
    """muster-api(7), implemented without any code of Muster."""
    def __init__(self) -> None:
        self.socket = socket.socket(socket.AF_UNIX)
        self.socket.settimeout(DEADLINE_S)
        self.socket.connect("/run/muster/musterd.sock")
        self.file = self.socket.makefile("rb")

    def send(self, request: str, **members: Any) -> None:
        body = json.dumps(dict(members, request=request)).encode()
        self.socket.sendall(b"MUS1" + struct.pack("<II", 1, len(body)) + body)

    def receive(self, wanted: int = 2) -> Any:
        magic, kind, size = struct.unpack("<4sII", self.file.read(12))
        if (magic, kind) != (b"MUS1", wanted):
            raise ValueError("frame %r of kind %d, expected kind %d" % (magic, kind, wanted))
        return json.loads(self.file.read(size))

    def ask(self, request: str, is_promise: bool = True, **members: Any) -> Any:
        time.sleep(0.02)  # muster-api(7) allows 100 requests per second.
        self.send(request, **members)
        reply = self.receive()
        if is_promise:
            holds("api %s(%s)" % (request, ", ".join(members)), "result" in reply, reply)
        return shape("api " + request, reply.get("result"))

    def refused(self, code: int, why: str, request: str, **members: Any) -> None:
        self.send(request, **members)
        reply = shape("api error", self.receive())
        same("api error code for " + why, reply.get("error", {}).get("code"), code)


def note_requests(hello: Any) -> None:
    for request in hello["requests"]:
        if request["name"] not in ("state", "survey"):  # muster-api(7) makes no promise about these
            note("api requests", request["name"], "changes" if request["changes"] else "reads")
            for member in request["members"]:
                note("api requests", request["name"] + "." + member["name"], member["type"])


# -- Metrics and muster-web
def metrics(text: str) -> None:
    topic = "metrics"
    for name, kind in re.findall(r"^# TYPE (\S+) (\S+)$", text, re.M):
        if not name.startswith("muster_revision"):  # Only its sample name and label are promised, not its type.
            note(topic, name, kind)
    for name, labels in re.findall(r"^(\w+)(?:\{(.*)\})? \S+$", text, re.M):
        note(topic, name + "{}")
        for label, value in re.findall(r'(\w+)="((?:[^"\\]|\\.)*)"', labels):
            note(topic, "%s{%s}" % (name, label))
            if ENUMERATED.get(name) == label:
                note(topic, "%s{%s=%s}" % (name, label, value))
    holds('%s end with "# EOF"' % topic, text.endswith("# EOF\n"), text[-60:])


def request(port: int, method: str, path: str, body: Any = None, **headers: str) -> Any:
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=DEADLINE_S)
    if body is not None:
        headers.setdefault("Content-Type", "application/json")
    connection.request(method, path, None if body is None else json.dumps(body), headers)
    reply: Any = connection.getresponse()
    reply.text = "" if "event-stream" in reply.getheader("Content-Type", "") else reply.read().decode()
    connection.close()
    return reply


def route(port: int, method: str, path: str, status: int, body: Any = None, why: str = "", **headers: str) -> Any:
    reply = request(port, method, path, body, **headers)
    holds("muster-web: %s %s%s: %d" % (method, path, why, status), reply.status == status,
          "%d %s" % (reply.status, reply.text))
    return reply


def start_web(*options: str) -> subprocess.Popen[bytes]:
    process = subprocess.Popen(["muster-web", *options], user="muster-web", group="muster-view", extra_groups=[],
                               stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    until(lambda: socket.socket().connect_ex(("127.0.0.1", int(options[1].split(":")[1]))) == 0)
    return process


def start_login() -> subprocess.Popen[bytes]:
    login = subprocess.Popen(["systemd-socket-activate", "--accept", "--inetd", "-l", "/run/muster-web-login.sock",
                              prefix() + "/libexec/muster/muster-web-login"], stdout=subprocess.DEVNULL,
                             stderr=subprocess.DEVNULL)
    until(lambda: os.path.exists("/run/muster-web-login.sock"))
    shutil.chown("/run/muster-web-login.sock", "muster-web")
    return login


# -- Alerts
def alerts_seen(**wanted: str) -> list[dict[str, str]]:
    found = [variables(open(name).read()) for name in glob.glob("/tmp/alerts/*.env")]
    return [e for e in found if all(e.get("CRM_alert_" + k) == v for k, v in wanted.items())]


def alert_environment(kind: str, **wanted: str) -> dict[str, str]:
    found = until(lambda: alerts_seen(kind=kind, **wanted))
    holds("alert of kind %s with %s" % (kind, wanted), found, [e.get("CRM_alert_desc") for e in alerts_seen(kind=kind)])
    for name in found[0] if found else ():
        if name.startswith(("CRM_alert_", "CRM_notify_")):
            note('environment of alert "%s"' % kind, name)
    return found[0] if found else {}


# -- Outside the nodes
def read_contract(release: str) -> dict[str, dict[str, set[str]]]:
    contract: dict[str, dict[str, set[str]]] = {}
    for line in (HERE / release / "contract.txt").read_text().splitlines():
        if line.startswith("["):
            topic = contract.setdefault(line[1:-1], {})
        elif line and not line.startswith("#"):
            name, kinds = line.strip().rsplit(" ", 1)
            topic[name] = set(kinds.split("|"))
    return contract


def check_contract(release: str) -> None:
    for topic, entries in read_contract(release).items():
        bad = []
        for name, wanted in entries.items():
            got = set(seen.get(topic, {}).get(name, ()))
            allowed = wanted | {"null"} | ({"time"} if "string" in wanted else set())
            if not got:
                bad.append(name + " is missing")
            elif wanted != {"null"} and (got - allowed or got == {"null"} and "null" not in wanted):
                bad.append("%s is %s, not %s" % (name, "|".join(sorted(got)), "|".join(sorted(wanted))))
        holds("%s (%d entries)" % (topic, len(entries)), not bad, "; ".join(bad))


def check_packages(*names: str) -> None:
    packages = re.findall(r"^Package: *(\S+)", (TOP / "debian/control").read_text(), re.M)
    for name in names:
        holds("package " + name, name in packages, packages)


class InterfaceTest(promise.PromiseTest):
    def install_alert(self) -> None:
        for node in self.lab.nodes:
            self.lab.shell(node, "cat >/tmp/alert && chmod 755 /tmp/alert", text=ALERT)

    def stop_daemon(self) -> None:
        """Lab.stop_daemon() can return while the daemon is still shutting down."""
        self.lab.stop_daemon("node1")
        self.lab.wait(lambda: not self.lab.processes("node1", r"^\S*musterd( |$)"), "musterd exits on node1")

    def inside(self, *parts: Part) -> None:
        """Run functions of the test program in a new process on node1, in the scratch directory."""
        ledger = Path(self.scratch, "ledger.json")
        ledger.write_text(json.dumps([promise.results, seen]))
        command, environment = self.lab.command_in(
            "node1", ["env", "-C", self.scratch, f"MUSTER_TREE={os.path.abspath(TREE)}", "python3",
                      os.path.realpath(sys.argv[0]), "--inside", *(part.__name__ for part in parts)])
        subprocess.run(command, env=environment, stdin=subprocess.DEVNULL, check=True,
                       timeout=2 * COMMAND_S * len(parts))
        promise.results[:], topics = json.loads(ledger.read_text())
        seen.update(topics)


def main(*needed: str) -> None:
    """Like promise.main(); also the entry point for InterfaceTest.inside()."""
    if sys.argv[1:2] != ["--inside"]:
        promise.main(*needed)
    if not os.environ.get("MUSTER_LAB") or socket.gethostname() != "node1":
        sys.exit("cannot use --inside outside a lab: the checks create users; omit the option")
    ledger = Path("ledger.json")
    promise.results[:], topics = json.loads(ledger.read_text())
    seen.update(topics)
    promise.run_parts(*(getattr(sys.modules["__main__"], name) for name in sys.argv[2:]))
    ledger.write_text(json.dumps([promise.results, seen]))
