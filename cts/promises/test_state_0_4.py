#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""A cluster starts without loss from the state of release 0.4 after a power failure of all nodes.

The state holds the scenario of test_state_0_2.py, and in addition: the writers of values, a health check,
a map, jobs with several nodes and constraints, a paused update with a hold time, recordings, and a
protected database of PostgreSQL 15 in which node1, the former primary, lacks the last commit.
"""

import sys

sys.dont_write_bytecode = True
import stored
from promise import NODES, holds, main, run_parts, until
from stored import archive, ask, facts, old, preserved, sh
from lab import DEADLINE_S

FILES = "var/lib/muster var/lib/muster-postgresql var/lib/postgresql etc/postgresql"
PSQL = "cd /; runuser -u postgres -- psql -XAtq "
stored.IGNORED |= stored.SENTENCES_AND_MEASUREMENTS
stored.REWRITTEN.add("cluster_property_set postgresql-db-replication")


def replicas():
    return {r["nodes"][0]: r["replication"]["state"] for r in ask("status").get("resources", [])
            if r.get("replication") and r["nodes"]}


def check_additions():
    preserved("the paused update", old("update"), ask("api update"), ignore=("waiting", "next", "scheduled", "started"))
    sh("muster cluster update --abort")
    for at, status in old("past").items():
        preserved("the recorded status", status, facts(ask("status --at " + at)))
    holds("the health check runs", until(lambda: any(sh("test -e /tmp/checked", node)[0] == 0 for node in NODES)))
    ids = {j["name"]: j["id"] for j in old("jobs")}
    for name, nodes in (("wide", ["node2", "node3"]), ("north", ["node1"]), ("south", ["node2"])):
        out = sh("muster job release {0} >&2 && muster job wait {0} --timeout {1} >&2 && muster job output {0}"
                 .format(ids[name], DEADLINE_S))[1]
        preserved("the nodes of job " + name, nodes, sorted(out.strip().split(",")))


def check_writers():
    sh("muster apply --no-wait %s/saved.crm" % archive())
    xml = ask("api cib")["xml"]
    for what, text, stays in (("the value of an agent", 'name="seen"', True), ("a ban", "cli-ban-archive", True),
                              ("no declaration", 'name="declared"', False)):
        preserved("an older file leaves " + what, stays, text in xml)


def check_database():
    holds("a node with all commits is promoted", until(lambda: "primary" in replicas().values()), replicas())
    sh("muster resource clear postgresql")
    holds("all nodes replicate again", until(lambda: sorted(replicas().values()) == ["primary", "sync", "sync"]),
          replicas())
    for node in NODES:
        holds("the rows on " + node, until(lambda: sh(PSQL + '-c "select sum(n) from t"', node)[1] == "3\n"))
        preserved("no new copy on " + node, node + "\n", sh("cat /var/lib/postgresql/15/main/origin", node)[1])


class State(stored.StateTest):
    lab_options = ("--no-daemon", "--in-memory")

    def boot_from(self, release):
        self.unpack(release)
        for node in NODES:  # The lab has another name; without cib.muster, it would count as a new cluster.
            self.lab.shell(node, f"""set -e; cd /; rm -rf {FILES}
                cd {archive()}/{node}; cp -a --no-preserve=links --parents {FILES} /
                uname -n >/var/lib/postgresql/15/main/origin
                install -o postgres /dev/null /var/log/postgresql/postgresql-15-main.log
                mkdir -p /etc/muster /var/lib/pacemaker/cib
                touch /etc/muster/allow-check-commands /var/lib/pacemaker/cib/cib.muster""")
        for node in NODES:
            self.lab.start_daemon(node)

    def test_release_0_4(self):
        self.boot_from("0.4")
        self.check_membership()
        run_parts(stored.check_configuration, stored.check_tickets, stored.check_history, stored.check_jobs,
                  stored.check_continuation, check_additions, check_database, check_writers, stored.check_rollback)
        self.assert_promises(148)


if __name__ == "__main__":
    main("/usr/lib/postgresql/15/bin/postgres")
