#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The real promtool, node_exporter and Prometheus read the metrics of a healthy and of a
broken cluster; every query of the dashboard and the alerting rules are evaluated."""

import json
import math
import os
import re
import shutil
import sys
import time
from datetime import datetime

sys.dont_write_bytecode = True
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, HERE)
from lab import DUMMY, SKIPPED, LabError, LabTest, run_tests  # noqa: E402

STARTED = math.floor(time.time())
CONFIGURATION = f"""\
primitive power stonith:fence_lab op monitor interval=60s
primitive web {DUMMY} op monitor interval=1s meta migration-threshold=3
primitive pinned {DUMMY}
primitive stuck {DUMMY} op monitor interval=1s on-fail=block
primitive db ocf:heartbeat:Stateful
clone db-clone db meta promotable=true target-role=Stopped
location power-home power 100: node1
location web-home web 100: node1
location stuck-home stuck 100: node2
location db-home db-clone role=Promoted 50: node1
location pinned-not-1 pinned -inf: node1
location pinned-not-2 pinned -inf: node2
"""
PROMETHEUS = """\
global: {scrape_interval: 500ms, evaluation_interval: 500ms}
rule_files: [/run/rules.yml]
scrape_configs:
  - {job_name: muster, static_configs: [{targets: ["10.77.0.1:9664", "10.77.0.2:9664"]}]}
"""
# The name is that of ha_cluster_exporter, and was released as a gauge.
KNOWN_REMARK = ("ha_cluster_pacemaker_fail_count non-histogram and non-summary metrics"
                ' should not have "_count" suffix\n')
CONSTRAINTS = {"power-home node1 power": 100, "web-home node1 web": 100,
               "stuck-home node2 stuck": 100, "db-home node1 db-clone": 50,
               "pinned-not-1 node1 pinned": -math.inf, "pinned-not-2 node2 pinned": -math.inf}


class Between:
    """Equal to any number in the range."""

    def __init__(self, low, high):
        self.low, self.high = low, high

    def __eq__(self, other):
        return isinstance(other, float) and self.low <= other <= self.high

    def __repr__(self):
        return f"{self.low}..{self.high}"


def read(name):
    with open(f"{HERE}/../../daemon/web/{name}", encoding="utf-8") as file:
        return file.read()


class Monitoring(LabTest):
    """Prometheus runs on node1, and scrapes node1 and node2."""

    def spawn(self, node, command):
        self.lab.shell(node, f"setsid {command} >>/var/log/monitoring.log 2>&1 </dev/null &")

    def fetch(self, url, *options):
        return self.lab.run("node1", "curl", "-s", *options, url, check=False).stdout

    def query(self, expression):
        """{label values: value}; NaN is "no data", as in Grafana."""
        text = self.fetch("127.0.0.1:9090/api/v1/query", "--data-urlencode",
                          "query=" + expression.replace("$instance", ".*"))
        if not text.startswith("{"):
            return None
        return {" ".join(value for _, value in sorted(one["metric"].items())):
                float(one["value"][1])
                for one in json.loads(text)["data"]["result"] if one["value"][1] != "NaN"}

    def evaluate(self):
        found = {panel["title"]: [self.query(target["expr"]) for target in panel["targets"]]
                 for panel in json.loads(read("muster-grafana.json"))["panels"]}
        found["alerts"] = self.query("count by (alertname, node, resource) (ALERTS)")
        return found

    def expect(self, expected):
        try:
            self.lab.wait(lambda: self.evaluate() == expected, "the expected values", 40, 0.5)
        except LabError:
            found = self.evaluate()
            self.fail({title: f"{found.get(title)}, expected {expected.get(title)}"
                       for title in found | expected if found.get(title) != expected.get(title)})

    def check_format(self):
        text = self.good("metrics")
        for one in text, self.fetch("10.77.0.1:9664/metrics"):
            done = self.lab.run("node1", "promtool", "check", "metrics", text=one, check=False)
            self.assertEqual(done.stdout + done.stderr, KNOWN_REMARK)
        self.lab.write("node1", "/run/textfiles/muster.prom", text)
        served = self.lab.wait(lambda: self.fetch("127.0.0.1:9100/metrics"), "node_exporter")
        self.assertIn("\nnode_textfile_scrape_error 0\n", served)
        samples = re.compile(r"^(?:muster|ha_cluster)_\w+", re.M)
        self.assertEqual(sorted(samples.findall(served)), sorted(samples.findall(text)))
        return text

    def start_servers(self):
        for node in "node1", "node2":
            self.spawn(node, "muster-web --metrics 0.0.0.0:9664")
        self.lab.shell("node1", "mkdir /run/textfiles")
        self.lab.write("node1", "/run/rules.yml", read("muster-alerts.yml"))
        self.lab.write("node1", "/run/prometheus.yml", PROMETHEUS)
        self.spawn("node1", "prometheus --config.file=/run/prometheus.yml --storage.tsdb.path"
                            "=/run/tsdb --web.listen-address=127.0.0.1:9090")
        self.spawn("node1", "prometheus-node-exporter --collector.disable-defaults"
                            " --collector.textfile --collector.textfile.directory=/run/textfiles"
                            " --web.listen-address=127.0.0.1:9100")

    def test_healthy_and_broken(self):
        self.good("configure", "load", "update", "-", text=CONFIGURATION)
        # A change has the time of the cluster's last tick, which can be a second old.
        newest = max(one["at"] for one in
                     json.loads(self.good("revisions", "--format", "json"))["revisions"])
        changed = math.floor(datetime.fromisoformat(newest).timestamp()) * 1000
        self.assertTrue(STARTED * 1000 <= changed <= time.time() * 1000, newest)
        self.settle()
        self.start_servers()
        duration = Between(0, 1200)
        healthy = {
            "Quorum": [{"": 1}], "Nodes online": [{"": 3}], "Failed resources": [{"": 0}],
            "Blocked resources": [{"": 0}], "Fencing enabled": [{"": 1}],
            "Last configuration change": [{"": changed}],
            "Node online status": [{"node1": 1, "node2": 1, "node3": 1}],
            "Active resources per node": [{"node1": 2, "node2": 1, "node3": 1}],
            "Fail counts": [{}], "Failures until migration threshold": [{}],
            "Location constraints": [CONSTRAINTS], "Failover duration": [{}, {}],
            "Resources moving, broken or down": [{"broken": 0, "moving": 0}, {"": 0}],
            "Operation duration": [{}], "Nodes whose failure would cause an outage": [{"": 1}],
            "Self-fencing": [{}],
            # "pinned" can run on one node only.
            "alerts": {"MusterNoRedundancy": 1}}
        self.expect(healthy)
        self.assertIn('constraint="db-home",node="node1",resource="db-clone",role="promoted"} 50',
                      self.check_format())
        variable, = json.loads(read("muster-grafana.json"))["templating"]["list"]
        metric, label = re.fullmatch(r"label_values\((\w+), (\w+)\)", variable["query"]).groups()
        self.assertEqual(self.query(f"count by ({label}) ({metric})"),
                         {"10.77.0.1:9664": 1, "10.77.0.2:9664": 1})

        self.lab.run("node1", "rm", "/run/resource-agents/Dummy-web.state")
        self.lab.run("node2", "rm", "/run/resource-agents/Dummy-stuck.state")
        self.lab.cut("node3")
        self.expect(healthy | {
            "Nodes online": [{"": 2}], "Failed resources": [{"": 1}],
            "Blocked resources": [{"": 1}],
            "Node online status": [{"node1": 1, "node2": 1, "node3": 0}],
            "Active resources per node": [{"node1": 2, "node2": 1}],
            "Fail counts": [{"node1 web": 1, "node2 stuck": 1}],
            "Failures until migration threshold": [{"node1 web": 2, "node2 stuck": 2}],
            "Failover duration": [{"": duration}, {"": duration}],
            "Resources moving, broken or down": [{"broken": 1, "moving": 0}, {"": 2}],
            "Operation duration": [{"monitor": duration, "start": duration, "stop": duration}],
            "Nodes whose failure would cause an outage": [{"": 2}],
            "alerts": {"MusterNoRedundancy": 1, "MusterNodeOffline node3": 1,
                       "MusterResourceFailed node1 web": 1, "MusterResourceFailed node2 stuck": 1,
                       "MusterServiceDown pinned": 1, "MusterServiceDown stuck": 1}})
        self.check_format()

        # What has failed to start everywhere is stopped, and has no status "failed".
        self.good("configure", "primitive", "broken", DUMMY, "params", "state=/nowhere/state")
        self.lab.wait(lambda: 'muster_resource_down{resource="broken"}' in self.good("metrics"),
                      "broken is down")
        self.lab.wait(lambda: self.evaluate()["Failed resources"] == [{"": 2}], "it has failed")


if __name__ == "__main__":
    missing = [program for program in ("prometheus", "prometheus-node-exporter", "curl")
               if not shutil.which(program)]
    if not os.environ.get("MUSTER_TREE") and not shutil.which("muster-web"):
        missing.append("muster-web")
    if missing:
        print("not installed:", ", ".join(missing))
        sys.exit(SKIPPED)
    run_tests()
