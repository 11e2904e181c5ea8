#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""How long a scrape and the first view of the page take with a thousand resources.

Run it in the build tree, on a quiet machine. Of each measurement the fastest and the
median are printed: what is above them is the work of others."""

import http.client
import os
import re
import statistics
import subprocess
import sys
import tempfile
import time

sys.dont_write_bytecode = True
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, f"{HERE}/../web")
from browser import Browser  # noqa: E402
from cluster import PASSWORD, Cluster, free_address, large  # noqa: E402

RESOURCES_COUNT = 1000
SCRAPES_COUNT = 50
VIEWS_COUNT = 15
# When the first picture with the services was there, from the click on.
FIRST_VIEW = """new Promise(done => new PerformanceObserver(list =>
    list.getEntriesByName("first-contentful-paint").forEach(one => done(one.startTime)))
    .observe({type: "paint", buffered: true}))"""


def tell(what: str, times_ms: list[float], budget_ms: int) -> None:
    print(f"{what}: {min(times_ms):.1f} ms, median {statistics.median(times_ms):.1f} ms"
          f" (at most {budget_ms})", flush=True)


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


def measure_views(cluster: Cluster) -> None:
    with Browser() as browser:
        browser.open(f"http://{cluster.address}/")
        browser.log_in("anna", PASSWORD)
        browser.wait("!!document.querySelector('#services .folded')")
        times: list[float] = []
        works: list[float] = []
        browser.send("Performance.enable", timeDomain="threadTicks")
        for _ in range(VIEWS_COUNT):
            browser.open(f"http://{cluster.address}/")
            browser.wait("!!document.querySelector('#services .folded')")
            times.append(browser.value(FIRST_VIEW))
            works += [one["value"] * 1000 for one in browser.send("Performance.getMetrics")["metrics"]
                      if one["name"] == "TaskDuration"]
        tell("the first view of the page", times, 100)
        tell("processor time of the browser for it", works, 100)


def main() -> None:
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
                     path=f"{folder}:{os.environ['PATH']}") as cluster:
            measure_scrapes(metrics)
            measure_views(cluster)
            with open(f"/proc/{cluster.process.pid}/status", encoding="ascii") as status:
                found = re.search(r"VmHWM:\s+(\d+)", status.read())
            print(f"muster-web: at most {int(found[1]) / 1024 if found else 0:.1f} MiB (at most 16)")


if __name__ == "__main__":
    main()
