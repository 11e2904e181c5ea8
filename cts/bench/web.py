#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Measures muster-web and the console with 1,000 resources: a scrape, the first view, a change
on screen, and memory.

The console is measured with 200 nodes in a lab, with TLS and the real login service. Only musterd
is played, so the time that it takes to compute a status is not included.

usage: web.py [REPETITIONS], in the build tree, on a quiet machine.
It prints the fastest and the median of each time."""

import base64
import hashlib
import http.client
import json
import os
import re
import statistics
import subprocess
import sys
import tempfile
import time
from typing import Any

sys.dont_write_bytecode = True
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, f"{HERE}/../web")
from browser import Browser  # noqa: E402
from cluster import Cluster, Daemon, free_address, generate, large, listen  # noqa: E402
from console_lab import PASSWORD, Lab, serve  # noqa: E402

NODES_COUNT = 200
RESOURCES_COUNT = 1000
SCRAPES_COUNT = 50
VIEWS_COUNT = int(sys.argv[1]) if len(sys.argv) > 1 else 15
SOCKET = "/run/muster/musterd.sock"
# painted(test) resolves to the time of the first frame after test() has become true.
PAINTED = """window.painted = test => new Promise(done => new MutationObserver((_, observer) => {
    if (!test()) return;
    observer.disconnect();
    requestAnimationFrame(() => scheduler.postTask(() => done(performance.now()), {priority: "user-blocking"}));
}).observe(document, {subtree: true, childList: true, characterData: true}));
window.firstView = painted(() => document.querySelector("#services > *"));"""
DOWNLOADS = """performance.getEntriesByType("resource")
    .filter(one => one.name.includes("/console/") && one.transferSize).length"""
# A process that serves a request is short-lived, so look at all of them many times.
LOGIN_MEMORY = "for i in $(seq 100); do cat $(pgrep muster-web-logi | sed 's,.*,/proc/&/status,'); done; :"


def tell(what: str, times_ms: list[float], budget_ms: int | None = None) -> None:
    print(f"{what}: {min(times_ms):.1f} ms, median {statistics.median(times_ms):.1f} ms"
          + (f" (at most {budget_ms})" if budget_ms else ""), flush=True)


def scrape(address: str) -> int:
    connection = http.client.HTTPConnection(address)
    connection.request("GET", "/metrics")
    answer = connection.getresponse()
    size = len(answer.read())
    if answer.status != 200:
        raise SystemExit(f"/metrics: {answer.status}")
    return size


def measure_scrapes(address: str) -> None:
    size = scrape(address)  # The first one waits until there is something.
    times = []
    for _ in range(SCRAPES_COUNT):
        begun = time.perf_counter()
        scrape(address)
        times.append((time.perf_counter() - begun) * 1000)
    tell(f"a scrape of {size // 1024} KiB", times, 20)


def measure_metrics() -> None:
    with tempfile.TemporaryDirectory() as folder:
        cib = subprocess.run([sys.executable, f"{HERE}/make_cib.py", str(RESOURCES_COUNT), "16"],
                             check=True, capture_output=True).stdout
        with open(f"{folder}/cib.xml", "wb") as file:
            file.write(cib)
        # The numbers are those of the real command, of a file instead of a cluster.
        with open(f"{folder}/muster", "w", encoding="ascii") as file:
            file.write(f"#!/bin/sh\nexec {os.path.abspath('tools/muster/muster')} --file {folder}/cib.xml \"$@\"\n")
        os.chmod(f"{folder}/muster", 0o755)
        metrics = free_address()
        with Cluster(large(RESOURCES_COUNT), "--metrics", metrics,
                     path=f"{folder}:{os.environ['PATH']}"):
            measure_scrapes(metrics)


def processor_ms(browser: Browser) -> float:
    """The processor time of the page's main thread since it was loaded."""
    return next(float(one["value"]) * 1000 for one in browser.send("Performance.getMetrics")["metrics"]
                if one["name"] == "TaskDuration")


def measure_views(browser: Browser, address: str, cache: str) -> None:
    times, works = [], []
    for _ in range(VIEWS_COUNT):
        if cache == "cold":
            browser.send("Network.clearBrowserCache")
        browser.value("window.isOld = true")
        browser.open(address)
        times.append(browser.wait("!window.isOld && window.firstView"))
        works.append(processor_ms(browser))
        time.sleep(0.3)
    tell(f"first view, {cache} cache ({browser.value(DOWNLOADS)} files downloaded)", times, 200)
    tell("  processor time of the page", works)


def measure_changes(browser: Browser, daemon: Daemon) -> None:
    """A resource stops or starts. The cluster's name shows that this status is on screen."""
    times, works = [], []
    for i in range(VIEWS_COUNT):
        time.sleep(0.3)
        name = f"change-{i}"
        browser.value(f"""window.change = painted(() => document.querySelector("#cluster")?.textContent === "{name}")
            .then(time => performance.timeOrigin + time); 0""")
        before = processor_ms(browser)
        with daemon.daemon_lock:
            daemon.status["cluster"]["name"] = name
            daemon.status["resources"][4].update(
                {"state": "started", "role": "Started", "nodes": ["node1"]} if i % 2 else
                {"state": "stopped", "role": "Stopped", "nodes": []})
            begun_ms = time.time() * 1000
            daemon.tell()
        times.append(browser.value("change") - begun_ms)
        works.append(processor_ms(browser) - before)
    tell("a change, from the event to the screen", times, 100)
    tell("  processor time of the page", works)


def measure_memory(browser: Browser, lab: Any) -> None:
    def sizes_mib(field: str, text: str) -> list[float]:
        return [int(size) / 1024 for size in re.findall(rf"{field}:\s+(\d+)", text)]

    browser.value("""setInterval(() => fetch("/api/status", {headers: {"X-Muster-Token": localStorage.token}})
        .then(response => response.text()), 20)""")
    logins = lab.shell("node1", LOGIN_MEMORY)
    server = lab.shell("node1", "cat /proc/$(cat /run/muster-web.pid)/status")
    print(f"muster-web: a peak of {sizes_mib('VmHWM', server)[0]:.1f} MiB (at most 24)")
    print(f"login service: {sizes_mib('VmRSS', logins)[0]:.1f} MiB per session, up to"
          f" {max(sizes_mib('VmRSS', logins)):.1f} MiB in one process while it serves requests, and a peak of"
          f" {max(sizes_mib('VmHWM', logins)):.1f} MiB with the password check")


def trust(lab: Any) -> str:
    """The browser's option to trust the certificate. It caches nothing from an untrusted server."""
    key = "".join(lab.shell("node1", "openssl pkey -in /run/key.pem -pubout").splitlines()[1:-1])
    digest = hashlib.sha256(base64.b64decode(key)).digest()
    return f"--ignore-certificate-errors-spki-list={base64.b64encode(digest).decode()}"


def measure_console() -> None:
    daemon = Daemon(*generate(NODES_COUNT, RESOURCES_COUNT))
    print(f"a status of {len(json.dumps(daemon.status)) // 1024} KiB")
    with Lab(1) as lab:  # type: ignore[no-untyped-call]
        lab.wait_online()
        lab.stop_daemon("node1")
        lab.shell("node1", f"mkdir -p {os.path.dirname(SOCKET)}; rm -f {SOCKET}")
        listen(lab.root("node1") + SOCKET, daemon.play_daemon)
        os.chmod(lab.root("node1") + SOCKET, 0o666)
        address = serve(lab, "node1")
        with Browser(trust(lab), place=lambda command: lab.command_in("client", command)) as browser:
            browser.send("Page.addScriptToEvaluateOnNewDocument", source=PAINTED)
            browser.send("Performance.enable", timeDomain="threadTicks")
            browser.look(1400, 900, False)
            browser.open(address)
            browser.log_in("anna", PASSWORD)
            browser.wait("firstView")
            for cache in "cold", "warm":
                measure_views(browser, address, cache)
            measure_changes(browser, daemon)
            measure_memory(browser, lab)


if __name__ == "__main__":
    measure_metrics()
    measure_console()
