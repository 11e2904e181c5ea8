# SPDX-License-Identifier: GPL-2.0-or-later
"""Starts a lab from an archive in cts/stored, for the test_state_* programs.

The checks compare what the cluster reports with what the earlier release reported (expected/ in the
archive), and then let the interrupted work continue. They compare data, never the wording of a message.
The archives of 0.2 and later share one scenario, whose checks are here.
"""

import json
import subprocess
import xml.etree.ElementTree as ET
from pathlib import Path
from typing import Any

from promise import NODES, TOP, PromiseTest, holds, until
from lab import DEADLINE_S

# What the stored configurations need outside /var/lib/muster.
SITE = r"""set -e
for group in muster muster-view muster-job auditors; do groupadd -f $group; done
useradd -M -u 61001 -G muster anna
useradd -M -u 61002 -G muster-view,auditors vera
useradd -M -u 61003 -G muster-job jo
mkdir -p /opt/site
printf '#!/bin/sh\necho "$CRM_alert_recipient $team" >>/tmp/alerts\n' >/opt/site/alert
chmod 755 /opt/site/alert
"""
IGNORED: set[str] = set()  # Keys that are compared nowhere; set by the test of a release.
REWRITTEN: set[str] = set()  # Objects that an agent changes after the start; likewise.
SENTENCES_AND_MEASUREMENTS = {"text", "reason", "fence_cause", "problem", "usage"}


class StateTest(PromiseTest):
    lab_options: tuple[str, ...] = ("--no-daemon",)
    current: "StateTest"

    def unpack(self, release: str) -> None:
        StateTest.current = self
        # The files get the current time, because job output expires after seven days.
        subprocess.run(["tar", "xzpf", f"{TOP}/cts/stored/{release}.tar.gz", "--touch", "-C", self.scratch], check=True,
                       timeout=DEADLINE_S)
        for node in NODES:
            self.lab.shell(node, SITE)

    def boot_from(self, release: str) -> None:
        """For an archive that holds only NODE/muster."""
        self.unpack(release)
        for node in NODES:
            self.lab.shell(node,
                           "mkdir -p /var/lib/muster && find /var/lib/muster -mindepth 1 -delete && "
                           f"cp -a {archive()}/{node}/muster/. /var/lib/muster/")
        for node in NODES:
            self.lab.start_daemon(node)

    def check_membership(self) -> None:
        is_formed = until(lambda: [n["state"] for n in ask("api nodes").get("nodes", []) if n["name"] in NODES]
                          == ["active"] * 3)
        holds("the three nodes form a cluster", is_formed)
        self.assertTrue(is_formed)
        self.settle("node2")


def archive() -> Path:
    """The unpacked archive, on this machine and on the nodes."""
    return Path(StateTest.current.scratch)


def old(name: str) -> Any:
    return json.loads((archive() / f"expected/{name}.json").read_bytes())


def sh(command: str, node: str = "node2") -> tuple[int, str, str]:
    done = StateTest.current.lab.run(node, "sh", "-c", command, check=False)
    return done.returncode, done.stdout, done.stderr


def ask(words: str, node: str = "node2") -> Any:
    try:
        return json.loads(sh("muster --format json " + words, node)[1])
    except ValueError:
        return {}


def all_jobs() -> dict[int, Any]:
    """The jobs named "filler" only served to push others into the job archive."""
    return {j["id"]: ask("job show %d" % j["id"]) for j in ask("job list --all").get("jobs", [])
            if j["name"] != "filler"}


def facts(status: Any) -> Any:
    """What was the case, without what a release concludes from it."""
    return {"cluster": {k: status["cluster"][k] for k in ("revision", "quorate", "coordinator")},
            "nodes": {n["name"]: [n["kind"], n["online"]] for n in status["nodes"]},
            "resources": {r["id"]: [r["role"], r["nodes"]] for r in status["resources"] if r["kind"] == "primitive"},
            "fencing": [[f["target"], f["state"]] for f in status["fencing"]]} if "cluster" in status else status


def difference(was: Any, now: Any, ignore: tuple[str, ...] = (), path: str = "") -> Any:
    """The first place where 'now' lacks or contradicts something of 'was', or None. New keys are allowed."""
    if isinstance(was, dict) and isinstance(now, dict):
        found = (difference(v, now.get(k, "(missing)"), ignore, path + "." + k) for k, v in was.items()
                 if k not in ignore and k not in IGNORED)
    elif isinstance(was, list) and isinstance(now, list) and len(was) == len(now):
        found = (difference(a, b, ignore, "%s[%d]" % (path, i)) for i, (a, b) in enumerate(zip(was, now)))
    else:
        return None if was == now else "%s is %.100r, was %.100r" % (path or "it", now, was)
    return next(filter(None, found), None)


def preserved(what: str, was: Any, now: Any, ignore: tuple[str, ...] = ()) -> None:
    found = difference(was, now, ignore)
    holds(what, not found, found)


def objects(xml: str, section: str = "configuration") -> dict[str, Any]:
    """The objects of a configuration by tag and id, with their comments. Their order is free."""
    def canonical(e: Any) -> list[Any]:
        return [str(e.tag) if e.tag is not ET.Comment else "#" + e.text.strip(), dict(e.attrib),
                [canonical(c) for c in e]]

    try:
        root: Any = ET.fromstring(xml, ET.XMLParser(target=ET.TreeBuilder(insert_comments=True)))
    except ET.ParseError:
        return {}
    return {"%s %s" % (e.tag, e.get("id")) if e.tag is not ET.Comment else "comment " + e.text.strip(): canonical(e)
            for top in root.iter(section) for part in top for e in part}


def check_configuration() -> None:
    now = objects(ask("api cib").get("xml", ""))
    for name, was in objects(old("cib")).items():
        if name not in REWRITTEN:
            preserved(name, was, now.get(name))
    for node in NODES:
        listed = {r["revision"]: r for r in ask("revisions", node).get("revisions", [])}
        preserved("the list of revisions on " + node, {r["revision"]: r for r in old("revisions")}, listed,
                  ignore=("xml",))
    for was in old("revisions"):
        preserved("the content of revision " + was["revision"], objects(was["xml"]),
                  objects(ask("api revision revision=" + was["revision"]).get("xml", "")))
    code, text, _ = sh("runuser -u vera -- muster configure show xml")
    holds("ACLs: an auditor sees the services but not the fence device",
          code == 0 and 'id="shop"' in text and '<primitive id="power"' not in text, text)
    sh("rm -f /tmp/alerts; muster alert test")
    preserved("the alert reaches its recipients", ["ops@example.com blue", "second@example.com blue"],
              sorted(set(sh("cat /tmp/alerts")[1].splitlines())))


def check_tickets() -> None:
    def states(xml: str) -> dict[Any, Any]:
        return {t.get("id"): dict(t.attrib) for t in ET.fromstring(xml).iter("ticket_state")}

    for name, was in old("tickets").items():
        preserved("ticket " + name, was, ask("site ticket show " + name), ignore=("error",))
    preserved("the attributes of tickets", states(old("cib")), states(ask("api cib").get("xml", "<cib/>")))


def check_history() -> None:
    for node, was in old("history").items():
        now = ask("api history limit=5000", node)
        notes: dict[Any, list[Any]] = {}
        for one in now.get("notes", []):
            notes.setdefault((one["id"], one["at"]), []).append(one)
        # "number" counts the events of one daemon; "text" and "reason" are sentences.
        missing = [n for n in was["notes"] if all(difference(n, m, ("number", "text", "reason"))
                                                  for m in notes.get((n["id"], n["at"]), [None]))]
        holds("%d events in the history of %s" % (len(was["notes"]), node), not missing,
              "%d, such as %s" % (len(missing), missing[:1]))
        fencings = [n for n in was["notes"] if n["kind"] == "fencing"]
        holds("the fencing in the history of " + node, fencings and not any(n in missing for n in fencings))
        preserved("the failovers of " + node, {f["lost"]: f for f in was["failovers"]},
                  {f["lost"]: f for f in now.get("failovers", [])})
    for was in old("timelines"):
        preserved("the steps of failover " + was["id"], was, ask("timeline " + was["id"]),
                  ignore=("number", "text", "reason"))


def check_jobs() -> None:
    now = all_jobs()
    preserved("the numbers of the jobs", sorted(j["id"] for j in old("jobs")), sorted(now))
    for was in old("jobs"):
        one = now.get(was["id"], {})
        if was["name"] == "array":  # Its interrupted parts are being started again.
            preserved("job array: finished parts", [was["parts"]["ok"], was["ends"]],
                      [one.get("parts", {}).get("ok"), one.get("ends", [])[:3]], ("text",))
        preserved("job %d, %s" % (was["id"], was["name"]), was, one,
                  ignore=("reason", "text") + (("state", "parts", "runs", "ends") if was["name"] == "array" else ()))
    for part, text in old("outputs").items():
        preserved("the output of job " + part, text, sh("muster job output " + part)[1])
    preserved("queues", old("queues"), ask("job queues").get("queues"), ignore=("running", "waiting"))
    for name, due in old("schedules").items():
        preserved("the last due time of schedule " + name, due, ask("api jobs schedule=" + name).get("newest_due_ms"))


def check_continuation() -> None:
    def active(status: Any) -> dict[str, bool]:
        return {r["id"]: r["role"] != "Stopped" for r in status.get("resources", []) if r["kind"] == "primitive"}

    def finishes(name: str) -> tuple[int, str]:
        return sh(f"muster job wait %d --timeout {DEADLINE_S} && muster job output %d" % (ids[name], ids[name]))[:2]

    ids = {j["name"]: j["id"] for j in old("jobs")}
    until(lambda: active(ask("status")) == active(old("status")))
    status = ask("status")
    preserved("what ran runs again, and nothing else", active(old("status")), active(status))
    preserved("the ban with its end", old("status")["overrides"], status.get("overrides"),
              ignore=("at_end", "clear", "text"))
    for node in NODES:
        sh("touch /tmp/go", node)
    preserved("the array finishes", (0, "frame 1\n"), finishes("array"))
    preserved("the array runs each unfinished part once, and no finished one", list("45678"),
              sorted(part for node in NODES for part in sh("cat /tmp/frames", node)[1].split()))
    sh("muster job release %d; muster job retry %d; muster resource start archive" % (ids["held"], ids["failing"]))
    preserved("the held job runs with its user, directory, arguments and environment",
              (0, "s3cret value jo /opt/site two words\n"), finishes("held"))
    preserved("the job that waited for it follows", (0, "after\n"), finishes("after"))
    preserved("the job that waited for a resource follows", (0, "with\n"), finishes("with"))
    preserved("the failed job can be retried", 0, finishes("failing")[0])
    number = ask("job submit --hold -- true").get("id", 0)
    holds("job numbers are not used again", number > max(ids.values()), number)
    sh("muster resource start often")
    holds("the paused schedule continues",
          until(lambda: any(j["schedule"] == "often" and j["id"] > number and j["parts"]["ok"]
                            for j in ask("job list --all").get("jobs", []))))
    preserved("the schedule that was due once does not run again", 1,
              sum(j["schedule"] == "once" for j in ask("job list --all").get("jobs", [])))


def check_rollback() -> None:
    result = sh("runuser -u anna -- muster rollback 0.3 --yes --force")
    holds("an operator can roll back to a stored revision", result[0] == 0, result[2])
