#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""A cluster starts without loss from the state of release 0.3 after a power failure of all nodes.

The state holds the scenario of test_state_0_2.py, and in addition: a remote node, armed self-fencing with
a witness and an SBD disk, archived jobs, the new options of jobs and schedules, a paused update, a move
by load balancing, drill results, recordings, a report and a backup. The lab needs FUSE.
"""

import re
import sys

sys.dont_write_bytecode = True
import stored
from promise import NODES, holds, main, run_parts, until
from stored import archive, ask, difference, facts, objects, old, preserved, sh
from lab import DEADLINE_S

FILES = dict(dict.fromkeys(NODES, "var/lib/muster etc/corosync/corosync.conf etc/corosync/authkey"),
             remote1="var/lib/muster etc/muster/remote.key", witness="var/lib/muster-witness etc/muster/witness")
stored.IGNORED |= stored.SENTENCES_AND_MEASUREMENTS


def is_armed():
    return [n.get("armed") or (n.get("lease") or {}).get("state") == "armed"
            for n in ask("status").get("nodes", [])] == [True] * 4


def check_fencing():
    def voters():
        state = ask("status")["cluster"]["self_fencing"] or {}
        return {k: state.get(k) for k in ("witness", "disks")}

    holds("the remote node connects with its key",
          until(lambda: facts(ask("status"))["nodes"]["remote1"] == ["remote", True]))
    holds("all nodes are armed again", until(is_armed), ask("status")["problems"])
    was = {k: old("status")["cluster"]["self_fencing"][k] for k in ("witness", "disks")}
    until(lambda: not difference(was, voters()))
    preserved("the witness and the disk grant leases", was, voters())
    preserved("the key for the witness", old("witness"), ask("fence witness-key"))
    preserved("the header and the slots of the SBD disk", old("disks"), ask("fence disk list"), ignore=("heartbeat",))
    sh(f"muster wait --timeout {DEADLINE_S}")


def check_results():
    preserved("the paused update", old("update"), ask("api update"), ignore=("waiting", "next"))
    for node in NODES:
        preserved("the drill results on " + node, old("status")["cluster"]["drill"],
                  ask("status", node)["cluster"].get("drill"), ignore=("counts",))
    preserved("the last result and the next time of a schedule", old("rare"), ask("schedule list rare"))
    holds("automatic balancing is still paused", re.search(r"^muster_balance_paused 1$", sh("muster metrics")[1], re.M))


def check_recordings():
    for at, (status, xml) in old("past").items():
        for name, option in (("recording", ""), ("report", " --recording %s/report" % archive())):
            preserved("the status at %s, from the %s" % (at, name), status, facts(ask("status --at " + at + option)))
        preserved("the configuration at " + at, objects(xml), objects(sh("muster configure show xml --at " + at)[1]))
    result = sh("muster why files --at {0} && muster simulate node-down node1 --at {0}".format(max(old("past"))))
    holds("why and simulate work on the recording", result[0] == 0, result[2])
    preserved("the periods and events of the report", old("replay"), ask("replay %s/report" % archive()))
    for node in NODES:
        result = sh("muster replay %s/%s/var/lib/muster/recording" % (archive(), node))
        holds("the recording of %s can be replayed" % node, result[0] == 0, result[2])


def check_continuation():
    ids = {j["name"]: j["id"] for j in old("jobs")}
    preserved("the jobs that waited for the script follow", 0,
              sh("muster job release {script} && muster job wait {on-failure} {anyway} --timeout {0}".format(DEADLINE_S,
                                                                                                             **ids))[0])
    preserved("the stored script runs the tasks that were not cancelled",
              ["script-%d.log:two words %d" % (n, n) for n in (0, 15, 5)],
              sorted(sh("cd /opt/site; grep . *.log")[1].splitlines()))
    preserved("the schedule runs with its parameters", "two words /opt/site\n",
              sh("muster job output $(muster schedule run --wait rare)")[1])
    sh("muster resource stop often; muster cluster update --resume --detach")
    holds("the update finishes", until(lambda: ask("api update")["state"] == "done"), ask("api update")["text"])
    preserved("the update runs only on the node that was left",
              [n["name"] for n in old("update")["nodes"] if n["phase"] == "pending"],
              [name for node in NODES for name in sh("cat /tmp/updated", node)[1].split()])
    sh("muster cluster restore --yes %s/backup.tar" % archive())
    preserved("the backup restores the configuration", objects(old("cib")), objects(ask("api cib")["xml"]))


class State(stored.StateTest):
    lab_options = ("--no-daemon", "--spare=1", "--witness", "--disks=1", "--no-arm", "--in-memory")

    def boot_from(self, release):
        self.unpack(release)
        self.install_spin()
        for node, paths in FILES.items():
            self.lab.shell(node, f"cd / && rm -rf {paths} && cd {archive()}/{node} && cp -a --parents {paths} /")
        self.lab.shell("node1", f"dd if={archive()}/sbd1 of=/dev/sbd1 bs=64K conv=notrunc,fsync")
        for node in NODES:
            self.lab.ask("restart-corosync", node)
        name = old("witness")["cluster"]
        for node in NODES:
            self.lab.wait(lambda: name in sh("corosync-cmapctl -g totem.cluster_name", node)[1].split()
                          and self.lab.members(node) == self.lab.nodes, "Corosync uses the stored name and key")
        for node in ("witness", *NODES):
            self.lab.ask("start-guard", node)
        for node in ("remote1", *NODES):
            self.lab.start_daemon(node)

    def test_release_0_3(self):
        self.boot_from("0.3")
        self.check_membership()
        run_parts(check_fencing, stored.check_configuration, stored.check_tickets, stored.check_history,
                  stored.check_jobs, check_results, check_recordings, stored.check_continuation, check_continuation,
                  stored.check_rollback)
        self.assert_promises(170)


if __name__ == "__main__":
    main("/dev/fuse")
