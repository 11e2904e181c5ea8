#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The dashboard for Grafana asks only for metrics and labels that there are."""

import json
import os
import re
import subprocess
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
CLUSTER = f"{HERE}/../man/web.xml"
DASHBOARD = f"{HERE}/../../daemon/web/muster-grafana.json"
# Where the names stand that only a running cluster has.
LIVE = f"{HERE}/../../tools/common/metrics/metrics_live.c"
# What Prometheus itself adds to each sample.
SCRAPED = {"instance", "job"}


def exported():
    """{name: labels}, as the manual's cluster has them."""
    with open(CLUSTER, encoding="utf-8") as file:
        # A daemon notes when the configuration was changed.
        cib = file.read().replace(
            "<cib ", '<cib cib-last-written="2026-12-24T09:00:00Z" ', 1)
    text = subprocess.run(["tools/muster/muster", "--file", "-", "metrics"], check=True,
                          input=cib, capture_output=True, text=True).stdout
    found = {}
    for name, labels in re.findall(r"^(\w+)(?:\{(.*)\})? ", text, re.M):
        found.setdefault(name, set()).update(re.findall(r'(\w+)="', labels))
    return found


def expressions(part):
    """All queries in a part of the dashboard."""
    if isinstance(part, list):
        return [one for item in part for one in expressions(item)]
    if not isinstance(part, dict):
        return []
    return [part[key] for key in ("expr", "query") if isinstance(part.get(key), str)] \
        + [one for item in part.values() for one in expressions(item)]


def live():
    """The names of metrics that a file does not have."""
    with open(LIVE, encoding="utf-8") as file:
        return set(re.findall(r'"(muster_[a-z_]+)"', file.read()))


def main():
    known = exported()
    running = live()
    with open(DASHBOARD, encoding="utf-8") as file:
        asked = expressions(json.load(file))
    wrong = []
    for query in asked:
        names = re.findall(r"\bha_cluster_\w+", query)
        wrong += [f"no metric {name}" for name in names if name not in known]
        wrong += [f"no metric {name}" for name in re.findall(r"\bmuster_[a-z_]+", query)
                  if name.removesuffix("_bucket") not in running]
        for name, labels in re.findall(r"(ha_cluster_\w+)\{([^}]*)\}", query):
            wrong += [f"{name} has no label {label}"
                      for label in re.findall(r"(\w+)=", labels)
                      if label not in known.get(name, set()) | SCRAPED]
    for line in wrong:
        print(line)
    print(f"{len(asked)} queries, {len(wrong)} wrong")
    sys.exit(1 if wrong or not asked else 0)


if __name__ == "__main__":
    main()
