#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Audits each cluster of this folder and compares the words with those in the
comment at the end of its file. The reason of each is on its top. Then sees that
a change which leaves a service a single node is told before it is made.

usage: test_audit.py [--update] [NAME...], in the build folder"""

import glob
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile

HERE = os.path.dirname(os.path.abspath(__file__))
MUSTER = os.path.join(os.getcwd(), "tools", "muster", "muster")
BEGIN = "<!-- what is said:\n"
END = "-->\n"
DEADLINE_S = 60


def said_of(path):
    environment = {"PATH": os.environ["PATH"], "LC_ALL": "C", "COLUMNS": "80"}
    done = subprocess.run([MUSTER, "audit", path], env=environment, text=True,
                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, timeout=DEADLINE_S)
    return done.stdout


def ban(path, node, *options):
    words = [MUSTER, "--file", path, *options, "configure", "location",
             f"no-{node}", "web", "-inf:", node]
    return subprocess.run(words, text=True, stdin=subprocess.DEVNULL,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          timeout=DEADLINE_S).stdout


def alarm_test():
    """The first of two bans does no harm, the second leaves node n1 alone."""
    alarm = "no longer tolerate the failure of n1: web: no node can run it"
    with tempfile.TemporaryDirectory(prefix="muster-audit-") as folder:
        path = f"{folder}/cib.xml"
        shutil.copy(f"{HERE}/quorum.xml", path)
        told = [ban(path, "n2", "--dry-run"), ban(path, "n2"),
                ban(path, "n3", "--dry-run")]
    is_good = (alarm not in told[0] and "+ location" in told[0] and
               alarm in told[2])
    if not is_good:
        print("FAIL alarm: it says\n" + "\n".join(told))
    return is_good


def told(path, *words):
    """What a command says of the cluster in a file, in one line."""
    done = subprocess.run([MUSTER, "--file", path, *words], text=True,
                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, timeout=DEADLINE_S)
    return " ".join(done.stdout.split())


def advice_test(paths):
    """With the stickiness that is advised nothing is moved that way, and nobody
    speaks of it any more."""
    marks = {("audit",): "moved only to rebalance",
             ("check",): "resource-stickiness: a failure of node",
             ("why",): "off healthy node"}
    tried = 0
    wrong = []
    with tempfile.TemporaryDirectory(prefix="muster-audit-") as folder:
        for path in paths:
            found = re.search(r"^ +([\w-]+)[^:\n]*: would be moved only to.*?"
                              r"resource-stickiness=(\d+)",
                              said_of(path), re.S | re.M)
            if not found:
                continue
            tried += 1
            copy = f"{folder}/{os.path.basename(path)}"
            shutil.copy(path, copy)
            about = {("why",): (found[1],)}
            silent = [words for words, mark in marks.items() if mark not in
                      told(copy, *words, *about.get(words, ()))]
            subprocess.run([MUSTER, "--file", copy, "configure",
                            "rsc_defaults", f"resource-stickiness={found[2]}"],
                           check=True, capture_output=True, timeout=DEADLINE_S)
            loud = [words for words, mark in marks.items() if mark in
                    told(copy, *words, *about.get(words, ()))]
            if silent or loud:
                wrong.append((os.path.basename(path), silent, loud))
    if wrong or not tried:
        print(f"FAIL advice: {tried} tried, wrong: {wrong}")
    return tried > 0 and not wrong


def many_remotes_test():
    """Events that differ only in the remote node are shown once, and nothing is
    tolerated while the fencing of remote nodes is paused."""
    with open(f"{HERE}/quorum.xml") as file:
        cluster = file.read().partition(BEGIN)[0]
    more = "".join(f'<primitive id="r{number}" class="ocf" provider="pacemaker" '
                   'type="remote"/>' for number in range(10))
    cluster = cluster.replace("</resources>", f"{more}</resources>")
    paused = cluster.replace("<status>", '<status muster-remote-fencing-paused="true">')
    with tempfile.NamedTemporaryFile("w", prefix="muster-audit-") as file:
        said = []
        for text, words in ((cluster, ()), (cluster, ("-v",)), (paused, ())):
            file.seek(0)
            file.write(text)
            file.flush()
            said.append(told(file.name, "audit", *words))
    counts = [len(re.findall(r"node r\d is put in standby", one)) for one in said]
    is_good = (counts[:2] == [1, 10] and said[0].startswith("tolerates 1") and
               "failure: the fencing of remote nodes is paused" in said[2])
    if not is_good:
        print("FAIL many remote nodes: it says\n" + "\n".join(said))
    return is_good


def unknown_test():
    """A limit on file sizes ends each worker after a few rows. The other rows are unaffected."""
    def audit(limit, *options):
        return subprocess.check_output(
            ["prlimit", "--core=0", f"--fsize={limit}", MUSTER, *options, "audit",
             f"{HERE}/remote.xml"], text=True, timeout=DEADLINE_S,
            env={**os.environ, "GCOV_PREFIX": os.devnull})

    whole, part = (json.loads(audit(limit, "--format", "json"))["events"]
                   for limit in (1 << 20, 600))
    known = [row for row in part if row["level"] != "unknown"]
    said = audit(0)
    is_good = (0 < len(known) < len(part) == len(whole) and all(row in whole for row in known) and
               said.startswith("it is unknown") and "The outcome is unknown if" in said and
               "remain available" not in said)
    if not is_good:
        print(f"FAIL unknown: it says\n{part}\n{said}")
    return is_good


def main():
    words = sys.argv[1:]
    is_update = "--update" in words
    names = [word for word in words if word != "--update"]
    paths = sorted(glob.glob(f"{HERE}/*.xml"))
    failed = 0
    if not os.access(MUSTER, os.X_OK):
        print(f"test_audit: {MUSTER} is not built")
        return 77
    for path in paths:
        name = os.path.basename(path)[:-len(".xml")]
        if names and name not in names:
            continue
        with open(path) as file:
            cluster, _, wanted = file.read().partition(BEGIN)
        said = said_of(path)
        if is_update:
            with open(path, "w") as file:
                file.write(f"{cluster}{BEGIN}{said}{END}")
        elif said + END != wanted:
            failed += 1
            print(f"FAIL {name}: it says\n{said}")
    if not names:
        failed += not alarm_test()
        failed += not advice_test(paths)
        failed += not many_remotes_test()
        failed += not unknown_test()
    print(f"{len(paths)} audits, {failed} failed")
    return 1 if failed or not paths else 0


if __name__ == "__main__":
    sys.exit(main())
