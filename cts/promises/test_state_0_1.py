#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""A cluster starts without loss from the configuration and the revisions that release 0.1 stored."""

import sys
import time
import xml.etree.ElementTree as ET

sys.dont_write_bytecode = True
from promise import holds, main, run_parts, until
from stored import StateTest, archive, ask, old, sh
from lab import DEADLINE_S

BAN, BAN_END = "rsc_location cli-ban-ip-on-node3", (2028, 2, 8)


def old_text(name):
    return (archive() / "expected" / name).read_text(encoding="utf-8")


def changed_lines(text):
    """The lines of a difference are configuration text; the headings around them are prose."""
    return [line for line in text.splitlines() if line.startswith(("  ", "- ", "+ "))]


def canonical(element):
    return (element.tag, tuple(sorted(element.attrib.items())), tuple(canonical(c) for c in element))


def objects(text):
    """What 'configure show xml' prints, by tag and id; the order of objects is free."""
    text = text[text.index("?>") + 2:] if text.lstrip().startswith("<?xml") else text
    root = ET.fromstring("<all>%s</all>" % text)
    config = root.find(".//configuration")
    found = {}
    for section in (config if config is not None else root):
        for one in (section if config is not None else [section]):
            found[one.tag + " " + one.get("id", one.get("name", ""))] = canonical(one)
    return found


def compare():
    was, now = objects(old_text("show.xml")), objects(sh("muster configure show xml")[1])
    if time.gmtime() >= BAN_END:  # The cluster deletes an expired ban; the stored revision keeps it.
        now[BAN] = objects(ask("api revision revision=0.5")["xml"])[BAN]
    holds("all %d objects" % len(was), set(was) <= set(now), set(was) - set(now))
    for name in was:
        if name in now:
            holds(name, was[name] == now[name], now[name])
    was = {r["revision"]: r for r in old("revisions")["revisions"]}
    now = {r["revision"]: r for r in ask("revisions").get("revisions", [])}
    for revision, one in was.items():
        same = all(now.get(revision, {}).get(k) == one[k]
                   for k in ("at", "by", "node", "message", "objects", "program"))
        holds("revision %s with author, time and message" % revision, same, now.get(revision))
    text = sh("muster diff 1 2")[1]
    holds("what a revision held (diff 1 2)", changed_lines(old_text("diff-1-2.txt")) == changed_lines(text), text)
    difference = ask("diff 1 2")
    holds("diff 1 2 compares revisions 0.1 and 0.2", (difference.get("from"), difference.get("to")) == ("0.1", "0.2"),
          difference)
    # 0.1 keeps tickets in memory only: a start of the whole cluster forgets them, so the
    # archive cannot hold them. What can be whole is what depends on them, once granted again.
    holds("ticket geo can be granted again",
          sh("muster site ticket grant geo")[0] == 0 and ask("site ticket show geo").get("granted") is True)
    for node, name, value in (("node1", "site", "north"), ("node1", "rack", "r 1"), ("node2", "site", "south")):
        holds("attribute %s of %s" % (name, node),
              "value=" + value in sh(f"muster node attribute {node} show {name}")[1])
    sh(f"muster wait --timeout {DEADLINE_S}")
    status = ask("status")
    runs = {r["id"] for r in status["resources"] if r["role"] != "Stopped"}
    wanted = {r["id"] for r in old("status")["resources"] if r["role"] != "Stopped"}
    holds("what ran then runs again", wanted <= runs, wanted - runs)
    code, _, error = sh("muster configure property no-quorum-policy=freeze", "node1")
    holds("a change is taken", code == 0, error)


class State(StateTest):
    def test_release_0_1(self):
        self.boot_from("0.1")
        self.lab.wait_online()
        until(lambda: ask("revisions").get("revisions"))
        run_parts(compare)
        self.assert_promises(41)


if __name__ == "__main__":
    main("/usr/lib/ocf/resource.d/pacemaker/Stateful")
