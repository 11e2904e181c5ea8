#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Measure ocf:muster:postgresql beside Patroni with etcd: three nodes and 1 GiB under pgbench.

A round is a switchover, one with an archive backlog, the change of a setting that needs a restart,
and a power cut of the primary. The figures are:

  outage    the longest time between two acknowledged writes
  rejoin    until the old primary streams again: from the command for a switchover, or from its
            boot, which follows the first write after a power cut

The client inserts a row every 20 ms. With Muster, it knows only the virtual IP address. Patroni
manages no address, so the client tries all nodes at once, like a proxy without any delay.

Muster's throughput is that of pgbench without a rate limit, in alternating runs on the same servers:
as usual, with flushes of 200 ms on one standby, and with all of Muster and Corosync stopped.

The exit status is 1 if a median misses its target, or if an acknowledged row is lost.
"""

import abc
import argparse
import concurrent.futures
import contextlib
import itertools
import json
import os
import random
import re
import shutil
import statistics
import subprocess
import sys
import time

sys.dont_write_bytecode = True
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, f"{HERE}/../lab")
from lab import Lab, LabError, kernel  # noqa: E402
from pg_surroundings import delay_flushes, install_slow_disk  # noqa: E402
from postgresql import ADDRESS, BINDIR, CLONE, DATA, Database  # noqa: E402

# The defaults; the documented minima; and less, which Debian's Patroni 3.0 does not yet refuse.
TIMERS = {"patroni": {"ttl": 30, "loop_wait": 10, "retry_timeout": 10},
          "patroni-ttl20": {"ttl": 20, "loop_wait": 1, "retry_timeout": 3},
          "patroni-ttl5": {"ttl": 5, "loop_wait": 1, "retry_timeout": 2}}
SYSTEMS = (*TIMERS, "muster")
TOKEN_MS = 1200  # Of the default profile on three nodes (lib/ring/token_profile.c).
EVENTS = ("switchover", "backlog", "setting", "power cut")
SCALE = 70
PGBENCH = f"PGDATABASE=app {BINDIR}/pgbench -n -U app"
HOSTS = {f"node{number}": f"10.77.0.{number}" for number in (1, 2, 3)}
HOME = os.path.dirname(DATA)
AS_POSTGRES = "setpriv --reuid postgres --regid postgres --clear-groups"
CREATE = f"""set -e; cd {HOME}; PATH={BINDIR}:$PATH
initdb -D data --no-sync --auth=trust
cat >>data/postgresql.conf <<END
listen_addresses = '*'
wal_keep_size = 256MB
wal_log_hints = on
archive_mode = on
archive_command = 'test ! -e /run/slow-archive || sleep 2'
END
cat >>data/pg_hba.conf <<END
host app all samenet trust
host all,replication all samenet scram-sha-256
END
pg_ctl -D data -l log -w start
psql -c "alter role postgres password 'secret'" -c 'create role app login' \\
    -c "create role replicator login replication password 'secret'" \\
    -c 'create database app owner app'
for writer in 0 1 2; do
    psql -U app -c "create schema writer$writer create table written (number int primary key)"
done
pgbench -i -I dtGvp -s {SCALE} -U app app
pg_ctl -D data -w stop
"""

Times = dict[str, float]


class Cluster(abc.ABC):
    """The database, its client and the measurements. A subclass is the manager."""

    addresses: list[str]  # Each has a writer, and a schema for its rows.
    period_s: float  # The manager renews its lease at least so often.

    def __init__(self, system: str, lab: Lab) -> None:
        self.system = system
        self.lab = lab

    @abc.abstractmethod
    def start(self) -> None:
        """Take over the stopped database of node1."""

    @abc.abstractmethod
    def is_ready(self, primary: str) -> bool:
        """Return whether the manager would promote either standby."""

    @abc.abstractmethod
    def switch_over(self, old: str, new: str) -> None:
        """Request a switchover; this may wait for it."""

    @abc.abstractmethod
    def change_setting(self, primary: str, name: str, value: int) -> None:
        """Change it on all nodes, and restart the servers."""

    def boot(self, node: str) -> None:
        self.lab.boot(node)

    def list_actions(self, since: float) -> list[str]:
        return []

    def create(self) -> None:
        for node in HOSTS:
            self.lab.shell(node, f"install -d -o postgres {HOME} /run/postgresql")
        self.lab.run("node1", *AS_POSTGRES.split(), "sh", "-c", CREATE)
        self.start()
        self.wait_redundant()
        os.sync()

    def start_clients(self, stack: contextlib.ExitStack, rate: int) -> None:
        target = (f"host={','.join(self.addresses)} target_session_attrs=primary connect_timeout=2"
                  " keepalives_idle=1 tcp_user_timeout=3000")
        self.lab.shell("client", f"while sleep 0.2; do {PGBENCH} -c 4 -R {rate} -T 3600 '{target}'; done"
                       " >/dev/null 2>&1 &")
        for number, address in enumerate(self.addresses):
            writer = stack.enter_context(subprocess.Popen(
                ["setpriv", "--pdeathsig", "KILL", "--", "nsenter", "--net", "--target",
                 str(self.lab.node("client")["pid"]), sys.executable,
                 f"{HERE}/../lab/sql_writer.py", f"{self.lab.places.run}/writer{number}", address],
                env={"PATH": os.environ["PATH"], "PGOPTIONS": f"-c search_path=writer{number}"},
                stderr=subprocess.DEVNULL))  # libpq prints the server's warnings.
            stack.callback(writer.kill)

    def query(self, node: str, statement: str) -> list[str]:
        return str(self.lab.run(node, f"{BINDIR}/psql", "-XAt", "-U", "postgres", "app",
                                "-c", statement, check=False).stdout).split()

    def read_writes(self, writer: int) -> list[list[str]]:
        text = kernel.read_text(f"{self.lab.places.run}/writer{writer}")
        return [line.split() for line in text.split("\n")[:-1]]

    def wait_write(self) -> list[float]:
        """Wait for new writes, and return the times of all. The first might have been in flight."""
        def read() -> list[float]:
            times = sorted(float(at) for writer in range(len(self.addresses))
                           for _, at in self.read_writes(writer))
            return times if len(times) > 1 and times[-2] > since else []
        since = time.monotonic()
        return list(self.lab.wait(read, f"{self.system} acknowledges a write", pause_s=0.5))

    def wait_redundant(self) -> str:
        """Return the primary."""
        def find() -> str | None:
            return next((node for node in HOSTS if self.lab.processes(node, ": walwriter")
                         and self.query(node, "select count(*) from pg_stat_replication"
                                        " where sync_state in ('sync', 'quorum')") == ["2"]
                         and self.is_ready(node)), None)
        return str(self.lab.wait(find, f"{self.system} has two synchronous standbys", pause_s=0.5))

    def wait_streaming(self, node: str) -> float:
        """The process title shows received WAL, and costs the servers no connection."""
        self.lab.wait(lambda: self.lab.processes(node, ": walreceiver +streaming"),
                      f"{node} of {self.system} streams", pause_s=0.1)
        return time.monotonic()

    def measure(self, event: str, phase: float) -> Times:
        old = self.wait_redundant()
        self.wait_write()
        time.sleep(3)  # The load dirties the buffers.
        if event == "backlog":
            self.lab.write(old, "/run/slow-archive", "")
            self.query(old, "select pg_create_restore_point('backlog'), pg_switch_wal();" * 10)
            self.wait_write()
        if event == "setting":
            since = returned = streaming = time.monotonic()
            value = int(self.query(old, "show max_files_per_process")[0]) + 1
            self.change_setting(old, "max_files_per_process", value)
            self.lab.wait(lambda: all(self.query(node, "show max_files_per_process") == [str(value)] for node in HOSTS),
                          "all servers have the new value", pause_s=0.5)
        elif event != "power cut":
            since = returned = time.monotonic()
            with concurrent.futures.ThreadPoolExecutor() as pool:
                request = pool.submit(self.switch_over, old, random.choice(list(HOSTS.keys() - {old})))
                try:
                    streaming = self.wait_streaming(old)
                finally:
                    request.result()
        else:
            time.sleep(phase * self.period_s)
            since = time.monotonic()
            self.lab.cut(old)
            self.wait_write()
            returned = time.monotonic()
            self.boot(old)
            streaming = self.wait_streaming(old)
        self.lab.run(old, "rm", "-f", "/run/slow-archive")
        new = self.wait_redundant()
        first, last = max((pair for pair in itertools.pairwise(self.wait_write()) if pair[1] > since),
                          key=lambda pair: pair[1] - pair[0])
        print(f"{self.system}: {event}, {old} to {new}: no write from {first - since:.2f} to"
              f" {last - since:.2f} s; rejoin from {returned - since:.2f} to {streaming - since:.2f} s",
              *self.list_actions(since), sep="\n    ", file=sys.stderr)
        self.check(new)
        if self.query(new, "select max(mtime) is not null from pgbench_history") != ["t"]:
            raise LabError("pgbench has written nothing")
        rejoin = {} if event == "setting" else {f"{event} rejoin": streaming - returned}
        return {f"{event} outage": last - first} | rejoin

    def check(self, primary: str) -> None:
        for writer in range(len(self.addresses)):
            lost = {number for number, _ in self.read_writes(writer)}
            lost -= set(self.query(primary, f"table writer{writer}.written"))
            if lost:
                raise LabError(f"{self.system} has lost {len(lost)} acknowledged rows")
        if self.lab.resets():
            raise LabError(f"the watchdogs of {self.lab.resets()} have expired")


class Muster(Cluster):
    addresses = [ADDRESS]
    period_s = 1

    def start(self) -> None:
        Database(self.lab).configure("mode=quorum")

    def is_ready(self, primary: str) -> bool:
        if "--watchdog" in self.lab.command:
            self.lab.wait_armed(primary)
        self.lab.wait_settled(primary)
        scores = Database(self.lab).attributes("master", primary)
        return all(float(scores.get(node) or 0) > 0 for node in HOSTS)

    def switch_over(self, old: str, new: str) -> None:
        self.lab.muster(old, "resource", "move", CLONE, new)

    def change_setting(self, primary: str, name: str, value: int) -> None:
        self.query(primary, f"alter system set {name} = {value}")
        self.lab.muster(primary, "postgresql", "reload")
        self.lab.muster(primary, "resource", "restart", CLONE)

    def run_pgbench(self, seconds: int, delay_ms: int = 0) -> float:
        for node in HOSTS:
            self.query(node, "checkpoint")
        delay_flushes(self.lab, "node3", delay_ms)
        output = self.lab.shell("client", f"{PGBENCH} -h {ADDRESS} -c 8 -T {seconds}")
        delay_flushes(self.lab, "node3", 0)
        return float(re.findall(r"tps = (\S+)", output)[0])

    def measure_throughput(self, seconds: int) -> Times:
        lab = self.lab
        lab.muster("node1", "configure", "property", "maintenance-mode=true", "--wait")
        for node in HOSTS:
            lab.shell(node, "pkill -KILL -x muster-postgres")
        for node in HOSTS:
            lab.stop_daemon(node)
        for node in HOSTS:
            lab.freeze(node, "corosync")
        time.sleep(8)  # As below, so that both runs find the storage rested.
        alone = self.run_pgbench(seconds)
        for node in HOSTS:
            lab.thaw(node, "corosync")
        lab.wait(lambda: all(len(lab.members(node)) == len(HOSTS) for node in HOSTS), "Corosync has all members")
        for node in HOSTS:
            lab.start_daemon(node)
        lab.wait_online()
        lab.muster("node1", "resource", "refresh", "--wait")
        lab.muster("node1", "configure", "property", "maintenance-mode=false", "--wait")
        self.wait_redundant()
        time.sleep(8)  # A new supervisor polls more often.
        usual = self.run_pgbench(seconds)
        slow = self.run_pgbench(seconds, 200)
        self.run_pgbench(1)
        self.wait_redundant()
        print(f"muster: {usual:.0f} tps; {slow:.0f} with a slow standby, {alone:.0f} without a manager",
              file=sys.stderr)
        return {"slow standby, % of usual": 100 * slow / usual, "usual, % of no manager": 100 * usual / alone}

    def list_actions(self, since: float) -> list[str]:
        if "--trace" not in self.lab.command:
            return []
        return [f"{event['begun'] - since:5.2f} to {event['at'] - since:5.2f} s"
                f"  {event['command'][-1]} {event['instance']} on {event['node']}"
                for event in self.lab.events("exit", since)
                if event["command"][-1] in ("start", "stop", "promote", "demote")]


class Patroni(Cluster):
    addresses = list(HOSTS.values())

    def start(self) -> None:
        self.period_s = TIMERS[self.system]["loop_wait"]
        for node, host in HOSTS.items():
            settings = {
                "scope": "bench", "name": node,
                "restapi": {"listen": f"{host}:8008", "connect_address": f"{host}:8008"},
                "etcd3": {"hosts": [f"{one}:2379" for one in self.addresses]},
                "watchdog": {"mode": "off"},  # It would be that of this machine.
                "bootstrap": {"dcs": {
                    **TIMERS[self.system], "synchronous_mode": True, "synchronous_node_count": 2,
                    "postgresql": {"use_pg_rewind": True, "parameters": {"wal_keep_size": "256MB"}}}},
                "postgresql": {
                    "listen": "*:5432", "connect_address": f"{host}:5432", "bin_dir": BINDIR,
                    "data_dir": DATA, "pgpass": f"{HOME}/pgpass",
                    "basebackup": {"checkpoint": "fast"},
                    "authentication": {
                        "superuser": {"username": "postgres", "password": "secret"},
                        "replication": {"username": "replicator", "password": "secret"}}}}
            self.lab.write(node, f"{HOME}/patroni.yml", json.dumps(settings))
            self.start_etcd(node)
        for node in HOSTS:
            self.spawn(node, "patroni", "patroni.yml")
            # Without a leader, the next node would create a database of its own.
            self.lab.wait(lambda: self.is_in_role("node1", "primary"), "Patroni promotes node1")

    def spawn(self, node: str, program: str, arguments: str) -> None:
        self.lab.shell(node, f"install -d -o postgres /run/postgresql; cd {HOME}; HOME={HOME} setsid -f"
                             f" {AS_POSTGRES} {program} {arguments} >>/var/log/{program}.log 2>&1")

    def start_etcd(self, node: str) -> None:
        url = f"http://{HOSTS[node]}"
        peers = ",".join(f"{name}=http://{host}:2380" for name, host in HOSTS.items())
        self.spawn(node, "etcd", f"--name {node} --initial-cluster {peers}"
                   f" --listen-peer-urls {url}:2380 --initial-advertise-peer-urls {url}:2380"
                   f" --listen-client-urls {url}:2379 --advertise-client-urls {url}:2379")

    def boot(self, node: str) -> None:
        super().boot(node)
        self.start_etcd(node)
        self.spawn(node, "patroni", "patroni.yml")

    def is_in_role(self, node: str, role: str) -> bool:
        return not self.lab.run("client", "curl", "-f", f"http://{HOSTS[node]}:8008/{role}",
                                check=False).returncode

    def is_ready(self, primary: str) -> bool:
        # A standby's own endpoint lags by up to one loop_wait.
        reply = self.lab.run("client", "curl", f"http://{HOSTS[primary]}:8008/cluster").stdout
        return [member["role"] for member in json.loads(reply)["members"]].count("sync_standby") == 2

    def post(self, node: str, path: str, body: dict[str, str]) -> None:
        """A switchover is refused while the last report of its target shows a lag."""
        self.lab.wait(lambda: self.lab.run("client", "curl", "-so", "/dev/null", "-w", "%{http_code}",
                                           "-d", json.dumps(body), f"http://{HOSTS[node]}:8008/{path}").stdout != "412",
                      path, pause_s=0.5)

    def switch_over(self, old: str, new: str) -> None:
        self.post(old, "switchover", {"leader": old, "candidate": new})

    def change_setting(self, primary: str, name: str, value: int) -> None:
        for node in sorted(HOSTS, key=primary.__eq__):
            self.query(node, f"alter system set {name} = {value}")
            self.post(node, "restart", {})


def measure_outages(system: str, options: argparse.Namespace) -> list[Times]:
    """An outage depends on the age of the lease, so the power cuts are spread over its period."""
    cluster = Patroni(system, Lab(3, daemon=False, token_ms=options.token)) if system in TIMERS else \
        Muster(system, Lab(3, "--watchdog", tree=options.tree, token_ms=options.token, trace=options.trace))
    with cluster.lab, contextlib.ExitStack() as stack:
        cluster.create()
        cluster.start_clients(stack, options.rate)
        samples = [cluster.measure(event, (number + 0.5) / options.rounds)
                   for event in EVENTS if event in options.parts for number in range(options.rounds)]
    return samples


def measure_throughput(options: argparse.Namespace) -> list[Times]:
    cluster = Muster("muster", Lab(3, tree=options.tree, token_ms=options.token))
    with cluster.lab:
        install_slow_disk(cluster.lab, "node3")
        cluster.create()
        cluster.run_pgbench(options.seconds)
        samples = [cluster.measure_throughput(options.seconds) for _ in range(options.rounds)]
    return samples


def report(results: dict[str, list[Times]]) -> bool:
    """Return whether Muster meets all targets that this run can evaluate."""
    medians: dict[str, Times] = {system: {} for system in SYSTEMS}
    for system, samples in results.items():
        for name in {name: None for sample in samples for name in sample}:
            values = [sample[name] for sample in samples if name in sample]
            medians[system][name] = statistics.median(values)
            print(f"{system:14} {name:26} {medians[system][name]:6.2f} ({min(values):.2f}-{max(values):.2f})")
    own, factors = medians["muster"], {"switchover outage": 0.5, "backlog outage": 0.5, "power cut outage": 0.25}
    most = {name: value * factors.get(name, 1) for name, value in medians["patroni"].items()}
    most["setting outage"] = own.get("switchover outage", float("inf"))
    most["power cut outage"] = min(6, most.get("power cut outage", 6))
    least = {"slow standby, % of usual": 90, "usual, % of no manager": 98}
    missed = [f"missed: {name} is {value:.2f}; the target is {least.get(name) or most[name]:.2f}"
              for name, value in own.items() if not least.get(name, 0) <= value <= most.get(name, value)]
    print(*missed, sep="\n")
    return not missed


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--system", choices=SYSTEMS, action="append", help="default: muster and patroni")
    parser.add_argument("--parts", nargs="+", choices=(*EVENTS, "throughput"), default=(*EVENTS, "throughput"))
    parser.add_argument("--rate", type=int, default=300, metavar="TPS", help="during the events (default: 300)")
    parser.add_argument("--seconds", type=int, default=10, help="of each run for the throughput (default: 10)")
    parser.add_argument("--token", type=int, default=TOKEN_MS, metavar="MS")
    parser.add_argument("--trace", action="store_true", help="show the times of Muster's actions")
    parser.add_argument("--tree", metavar="DIR")
    options = parser.parse_args()
    if min(options.rounds, options.rate, options.seconds) < 1:
        parser.error("--rounds, --rate and --seconds must be at least 1")
    systems = options.system or ("muster", "patroni")
    programs = [f"{BINDIR}/initdb", *(("patroni", "etcd") if TIMERS.keys() & systems else ())]
    if os.geteuid() != 0 or not all(map(shutil.which, programs)):
        print('cts/bench/postgresql.py: needs root and "cts/packages bench"', file=sys.stderr)
        return 77
    results: dict[str, list[Times]] = {system: [] for system in systems}
    try:
        for system in systems if set(EVENTS) & set(options.parts) else ():
            results[system] += measure_outages(system, options)
        if "muster" in systems and "throughput" in options.parts:
            results["muster"] += measure_throughput(options)
    finally:
        print(f"Seconds or percent: median (least-most) of {options.rounds} rounds\n")
        is_met = report(results)
    return 0 if is_met else 1


if __name__ == "__main__":
    sys.exit(main())
