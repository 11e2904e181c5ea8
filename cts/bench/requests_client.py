#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The part of cts/bench/requests that runs on the node. All figures are CPU time in ms.

The hold is the most that musterd's main thread used between two responses to a second client, which
keeps sending "version". It can span a few turns of the event loop. Caches are cold, and the best
of three runs counts. The cost of a command includes all children of musterd; the best of four
series counts, because some of these children do unrelated work.
"""

import concurrent.futures
import itertools
import json
import os
import pathlib
import pwd
import socket
import struct
import subprocess
import sys
import time
from collections.abc import Callable
from typing import Any

HOLD_MS_MAX = 20
RATIO_MAX = 2
ROUNDS = 8
PID = int(subprocess.check_output(["pgrep", "-ox", "musterd"]))
NUMBERS = itertools.count(1)
HEADER = struct.Struct("<4sII")
RESPONSE = 2
READS = ("hello", "permissions", "status", "nodes", "load", "load-history", "plan", "wait",
         "events", "history", "timeline", "counts", "cib", "revisions", "state", "update", "jobs",
         "survey", "alert-test")


def connect(user: str) -> socket.socket:
    entry = pwd.getpwnam(user)
    os.setegid(entry.pw_gid)
    os.seteuid(entry.pw_uid)
    link = socket.socket(socket.AF_UNIX)
    link.connect("/run/muster/musterd.sock")
    os.seteuid(0)
    os.setegid(0)
    return link


def frame(request: str, **fields: object) -> bytes:
    text = json.dumps({"request": request, **fields}).encode()
    return HEADER.pack(b"MUS1", 1, len(text)) + text


def exchange(link: socket.socket, frames: list[bytes]) -> bytes:
    link.sendall(b"".join(frames))
    left, text = len(frames), b""
    while left:
        _, kind, size = HEADER.unpack(link.recv(HEADER.size, socket.MSG_WAITALL))
        text = link.recv(size, socket.MSG_WAITALL)
        left -= kind == RESPONSE
    return text


def ask(request: str, **fields: object) -> dict[str, Any]:
    with connect("root") as link:
        return dict(json.loads(exchange(link, [frame(request, **fields)]))["result"])


def loop_ms() -> float:
    return int(pathlib.Path(f"/proc/{PID}/schedstat").read_bytes().split()[0]) / 1e6


def total_ms() -> float:
    fields = pathlib.Path(f"/proc/{PID}/stat").read_bytes().split()
    return loop_ms() + sum(map(int, fields[15:17])) * 1000 / os.sysconf("SC_CLK_TCK")


def settle() -> None:
    ask("wait")
    time.sleep(0.1)


def invalidate() -> None:
    ask("attribute", node="node1", name="bench", value="1")
    settle()


def hold_ms(user: str, frames: list[bytes]) -> float:
    invalidate()
    with connect(user) as link, concurrent.futures.ThreadPoolExecutor() as pool:
        samples = [loop_ms()]
        done = pool.submit(exchange, link, frames)
        while len(samples) == 1 or not done.done():
            with connect("root") as probe:
                for _ in range(20):
                    exchange(probe, [frame("version")])
                    samples.append(loop_ms())
                    time.sleep(0.001)
        done.result()
    return max(after - before for before, after in itertools.pairwise(samples))


def changed_configuration() -> str:
    xml = str(ask("cib", status=False)["xml"])
    xml = xml[xml.index("<configuration"):xml.rindex("</cib>")]
    return xml.replace('name="note" value="', 'name="note" value="1')


def list_cases() -> dict[str, Callable[[], list[bytes]]]:
    def fixed(request: str, count: int = 1, **fields: object) -> Callable[[], list[bytes]]:
        return lambda: [frame(request, **fields)] * count

    return {name: fixed(name) for name in READS} | {
        "revision": fixed("revision", revision="1"),
        "recorded": fixed("recorded", at=ask("status")["now"]),
        "50 pipelined": fixed("nodes", 50),
        "12 MB of JSON": fixed("status", unknown=[0] * 4_000_000),
        "job-submit": fixed("job-submit", job={"command": ["true"]}),
        "job-wait": fixed("job-wait", id=1),
        "job-output": fixed("job-output", id=1),
        "authorize": fixed("authorize",
                           change={"request": "config", "xml": changed_configuration()}),
        "config": lambda: [frame("config", xml=changed_configuration())],
        "8 MB of bad XML": fixed("config", xml="<configuration>" + "<a/>" * 2_000_000),
        "attribute": lambda: [frame("attribute", node="node1", name="a", value=str(next(NUMBERS)))],
        "8 MB of name": fixed("cleanup", resource="x" * 8_000_000),
        "8 MB of message": fixed("cleanup", resource="r1", message="x" * 8_000_000),
        "8 MB of bad query": fixed("survey", name=f"drill-results {[0] * 2_600_000}"),
        "cleanup": fixed("cleanup", resource="r1"),
        "refresh": fixed("refresh", resource="r1"),
        "fail": fixed("fail", resource="r1", node="node1"),
        "ticket": lambda: [frame("ticket", name=f"t{next(NUMBERS)}", value="grant")],
        "fence, refused": fixed("fence", node="none"),
        "unfence, refused": fixed("unfence", node="none"),
        "confirm, refused": fixed("confirm", node="node1"),
        "fence-release": fixed("fence-release"),
        "force-start, refused": fixed("force-start"),
        "procedure-control": fixed("procedure-control", action="check", kind="drain", owner=1),
        "update-control, refused": fixed("update-control", action="abort")}


def muster(user: str, *words: str, text: str = "") -> None:
    subprocess.run(["muster", *words], user=user, group=pwd.getpwnam(user).pw_gid, check=True,
                   input=text.encode(), capture_output=True)


def set_role(rules: int, extra: str = "") -> None:
    writes = " ".join(f"write xpath:\"//primitive[@id='r{number}']/meta_attributes\""
                      for number in range(rules))
    muster("root", "configure", "load", "update", "-", text=(
        f"role shift read xpath:/cib {writes} {extra}\n"
        "acl_target olga shift\nproperty enable-acl=true\n"))


def run_command(user: str, name: str) -> None:
    if name == "change":
        muster(user, "resource", "meta", "r1", "set", "note", str(next(NUMBERS)))
        settle()
    elif name.endswith("cib"):
        with connect(user) as link:
            exchange(link, [frame("cib")])
    elif name.endswith("why"):
        muster(user, "why", "r1")
    else:
        muster(user, name.split()[-1])


def cost_ms(user: str, name: str) -> float:
    spent = 0.0
    run_command(user, name)
    for _ in range(ROUNDS):
        if name.startswith("cold"):
            invalidate()
        before = total_ms()
        run_command(user, name)
        spent += total_ms() - before
    return spent / ROUNDS


def report(name: str, figures: list[float], is_missed: bool) -> bool:
    print(f"{name:24}", *(f"{one:7.1f}" for one in figures), "MISSED" * is_missed, flush=True)
    return is_missed


def report_holds(name: str, make: Callable[[], list[bytes]]) -> bool:
    holds = [min(hold_ms(user, make()) for _ in range(3)) for user in ("root", "olga")]
    return report(name, holds, max(holds) > HOLD_MS_MAX)


def main() -> int:
    missed = 0
    set_role(20)
    print(f"{'COST':24}    root    role   ratio")
    for name in ("cold status", "repeated status", "cold cib", "repeated cib", "cold why",
                 "cold metrics", "change"):
        root, role = (min(cost_ms(user, name) for _ in range(4)) for user in ("root", "olga"))
        missed += report(name, [root, role, role / root], role / root > RATIO_MAX)
    print(f"{'HOLD':24}    root    role")
    cases = list_cases()
    missed += sum(itertools.starmap(report_holds, cases.items()))
    set_role(1000)
    missed += report_holds("status, 1,000 rules", cases["status"])
    set_role(1, 'read xpath:"//*[count(//*) = 0]"')
    missed += report_holds("status, quadratic XPath", cases["status"])
    tags = "".join(f'<tag id="x{n}"><obj_ref id="r1"/></tag>' for n in range(25000))
    hold = hold_ms("root", [frame("config", xml=changed_configuration().replace(
        "<acls>", f"<tags>{tags}</tags><acls>"))])
    missed += report("config, 1 MB more", [hold], hold > HOLD_MS_MAX)
    return 1 if missed else 0


if __name__ == "__main__":
    sys.exit(main())
