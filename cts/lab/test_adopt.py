#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""A cluster of real Pacemaker nodes becomes one of Muster and goes back, as
muster-setup(7) says, while clients ask its web server and write into its database all
the time.

Muster is installed from the packages in MUSTER_PACKAGES, if that is set."""

import os
import shutil
import signal
import subprocess
import sys
import unittest

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from booted_pacemaker import NAMES, PacemakerTest  # noqa: E402
from lab import SKIPPED, run_tests  # noqa: E402
from pgsql import DATA, PROGRAMS  # noqa: E402

ADDRESS = "192.0.2.100"
CONFIGURATION = f"""
property dc-deadtime=5s no-quorum-policy=stop enable-acl=true maintenance-mode=false
primitive address ocf:heartbeat:IPaddr2 params ip={ADDRESS} cidr_netmask=24 \
 op monitor interval=10s
primitive nginx ocf:heartbeat:nginx params configfile=/etc/nginx/test.conf \
 op monitor interval=10s
group web address nginx
primitive state ocf:pacemaker:Stateful op monitor interval=10s role=Master \
 op monitor interval=11s role=Slave
ms states state
primitive job ocf:heartbeat:anything params binfile=/bin/sleep cmdline_options=54321 \
 op monitor interval=10s
location job-here job 100: beta
primitive db ocf:heartbeat:pgsql params pgctl={PROGRAMS}/pg_ctl pgdata={DATA} \
 rep_mode=sync node_list="beta gamma" master_ip=192.0.2.3 xlog_check_count=1 \
 socketdir=/run/postgresql logfile=/var/lib/pgsql/log psql={PROGRAMS}/psql \
 op start timeout=120s op stop timeout=120s op promote timeout=120s op notify timeout=90s \
 op monitor interval=4s timeout=60s role=Master op monitor interval=3s timeout=60s role=Slave
ms databases db meta notify=true clone-max=2
location db-not-here databases -inf: alpha
location primary-here databases rule $role=Master -inf: #uname ne gamma
rsc_ticket job-needs paper: job loss-policy=stop
primitive power stonith:fence_recorder params pcmk_host_list="alpha beta gamma" \
 op monitor interval=60s
role reader read xpath:"/cib"
acl_target watcher reader
alert record "/usr/bin/alert_recorder" to "/var/tmp/alerts"
"""
AS_POSTGRES = """set -e; cd /
as() { runuser -u postgres -- "$@"; }
install -d -o postgres -m 700 /var/lib/pgsql
install -d -o postgres -m 2775 /run/postgresql
"""
MAKE_DATABASE = AS_POSTGRES + f"""\
as {PROGRAMS}/initdb -N -D {DATA} -A trust --locale=C.UTF-8 >/dev/null
printf '%s\\n' "listen_addresses = '*'" "fsync = off" >>{DATA}/postgresql.conf
echo 'host all,replication all 192.0.2.0/24 trust' >>{DATA}/pg_hba.conf
as {PROGRAMS}/pg_ctl -D {DATA} -l /dev/null -w start >/dev/null
as psql -qc 'create table written (number int primary key)'
"""
COPY_DATABASE = AS_POSTGRES + f"as {PROGRAMS}/pg_basebackup -N -h 192.0.2.3 -D {DATA} -c fast"
STOP_DATABASE = AS_POSTGRES + f"as {PROGRAMS}/pg_ctl -D {DATA} -w stop"
BROKEN_UNIT = "etc/systemd/system/musterd.service.d/broken.conf"
# One connection, and one row after the other until the file is there; then how many
# were sent and how many are there.
WRITER = f"""{sys.executable} -uc 'import os, sys, time
number = 0
while not os.path.exists(sys.argv[1]):
    number += 1
    print("insert into written values (%d);" % number)
    time.sleep(0.03)
' "$1" | {PROGRAMS}/psql -XAtq -v ON_ERROR_STOP=1 "host=192.0.2.3 user=postgres" || exit
{PROGRAMS}/psql -XAtq "host=192.0.2.3 user=postgres" \
    -c "select count(*) > 100 and count(*) = max(number) from written"
"""
# Prints how many requests there were, and each that failed.
CLIENT = f"""
import signal, socket, sys, time
count = 0
def end(*_):
    print(count, "requests", flush=True)
    sys.exit()
signal.signal(signal.SIGTERM, end)
while True:
    count += 1
    try:
        with socket.create_connection(("{ADDRESS}", 80), 5) as server:
            server.sendall(b"GET / HTTP/1.0\\r\\n\\r\\n")
            response = server.makefile("rb").read()
        if not response.startswith(b"HTTP/1.1 200") or not response.endswith(b"here\\n"):
            print("failed:", response, flush=True)
    except OSError as error:
        print("failed:", error, flush=True)
    time.sleep(0.02)
"""


class TwoNodes(PacemakerTest):
    names = NAMES[:2]

    def test_failure_half_way_is_recovered_by_pacemaker(self):
        alpha, beta = self.machines
        runs = "pgrep -fx '/bin/sleep 54321'"
        alpha.wait("crm_mon -1 | grep -F 'Online: [ alpha beta ]'", "Pacemaker runs")
        alpha.run("crm configure property stonith-enabled=false dc-deadtime=5s && crm configure"
                  " primitive job ocf:heartbeat:anything params binfile=/bin/sleep"
                  " cmdline_options=54321 op monitor interval=10s"
                  " && crm configure location job-here job 100: beta && crm_resource --wait")
        alpha.run("muster cluster adopt --yes")
        for command in ("status", "cluster force-start --yes"):
            self.assertIn("migration from Pacemaker is not finished",
                          alpha.run(f"! muster {command} 2>&1"))
        beta.run(f"kill $({runs})")
        self.assertIn("Pacemaker manages this cluster as before",
                      beta.run("! muster cluster adopt --yes 2>&1", timeout=400))
        beta.wait(runs, "the service is recovered")

        alpha.run("crm_resource --cleanup && crm_resource --wait && muster cluster adopt --yes")
        alpha.end()
        beta.wait("! corosync-quorumtool -l | grep alpha", "the loss is detected")
        self.assertIn('node "alpha" is down', beta.run("! muster cluster adopt --yes 2>&1"))
        self.assertIn("as before", beta.run("muster cluster adopt --back --yes"))
        self.assertNotIn("maintenance-mode", beta.run("crm configure show"))


@unittest.skipUnless(PROGRAMS, "PostgreSQL is not installed")
class Adopt(PacemakerTest):
    def clients(self):
        """One that reads and one that writes, and the file that ends the latter."""
        inside = ["nsenter", "-t", str(self.network.process.pid), "-n"]
        subprocess.run([*inside, "ip", "address", "add", "192.0.2.99/24", "dev", "ring"],
                       check=True)
        end = self.machines[0].path("end")
        clients = [subprocess.Popen([*inside, *words], stdout=subprocess.PIPE,
                                    stderr=subprocess.STDOUT, text=True,
                                    start_new_session=True)
                   for words in ([sys.executable, "-c", CLIENT],
                                 ["sh", "-c", WRITER, "writer", end])]
        for client in clients:
            self.addCleanup(self.end_client, client)
        return *clients, end

    @staticmethod
    def end_client(client):
        """With all that it has started."""
        if client.poll() is None:
            os.killpg(client.pid, signal.SIGKILL)
            client.communicate()

    def processes(self):
        """What runs where, as which processes."""
        return [each.run("pgrep -fx '/bin/sleep 54321|nginx: master.*|"
                         f"{PROGRAMS}/postgres .*'; ip -o -4 address show dev eth0;"
                         " cat /run/Stateful-state.state; ls /run/fenced"
                         f" {DATA}/standby.signal", check=False)
                for each in self.machines]

    def change(self, command):
        """The command on each node, the next as the one before says it."""
        for machine in self.machines[:-1]:
            said = machine.run(f"{command} --yes")
            self.assertIn(f"\n  {command}", said)
        self.assertIn("no resource was affected", self.machines[-1].run(f"{command} --yes"))
        self.assertIn("manages this", self.machines[0].run(command))

    def assert_undone(self, configuration):
        self.assertEqual(self.machines[0].run("crm configure show"), configuration)
        for machine in self.machines:
            states = machine.run("systemctl is-active pacemaker musterd muster-adopt;"
                                 " systemctl is-enabled pacemaker musterd", check=False)
            self.assertEqual(states.replace("failed", "inactive").split(),
                             ["active", "inactive", "inactive", "enabled", "disabled"])

    def fail_and_cancel(self):
        """A failure on any node is undone at once, and half a change by the opposite command."""
        first = self.machines[0]
        configuration = first.run("crm configure show")
        for index in (0, len(self.machines) - 1):
            broken = self.machines[index]
            broken.write(BROKEN_UNIT, "[Service]\nExecStartPre=/bin/false\nRestart=no\n")
            broken.run("systemctl daemon-reload")
            for machine in self.machines[:index]:
                machine.run("muster cluster adopt --yes")
            self.assertIn("Pacemaker manages this cluster as before",
                          broken.run("! muster cluster adopt --yes 2>&1", timeout=400))
            self.assert_undone(configuration)
            os.unlink(broken.path(BROKEN_UNIT))
            broken.run("systemctl daemon-reload")
        first.run("muster cluster adopt --yes")
        self.assertIn("as before", first.run("muster cluster adopt --back --yes"))
        self.assert_undone(configuration)

    def assert_access(self, programs):
        as_watcher = f"runuser -u watcher -- {programs}"
        self.assertIn('id="power"', self.machines[0].run(f"{as_watcher}/cibadmin -Q"))
        self.machines[0].run(f"! {as_watcher}/crm_attribute -n batch-limit -v 7")

    def test_there_and_back(self):
        first = self.machines[0]
        first.wait("crm_mon -1 | grep -F 'Online: [ alpha beta gamma ]'", "Pacemaker runs")
        self.machines[2].run(MAKE_DATABASE)
        self.machines[1].run(COPY_DATABASE)
        self.machines[2].run(STOP_DATABASE)
        first.write("root/web.crm", CONFIGURATION)
        first.run("crm_ticket -t paper -g --force && crm configure load update /root/web.crm")
        first.wait("crm_mon -1A | grep HS:sync && crm_resource --wait", "services run")
        first.run("crm resource move job gamma && crm_resource --wait && crm resource clear job"
                  " && crm_resource --wait")
        before = self.processes()
        reader, writer, end = self.clients()

        self.assertRegex(first.run("muster cluster adopt --dry-run"),
                         "(?s)disable --now pacemaker.*muster-pacemaker-compat")
        first.run("systemctl is-active pacemaker")
        self.fail_and_cancel()
        self.assertEqual(self.processes(), before)
        self.change("muster cluster adopt")
        self.assertEqual(self.processes(), before)
        first.run("muster wait --timeout 60")
        self.assertNotIn("maintenance-mode=true", first.run("muster configure show"))
        self.assertIn("running on", first.run("muster resource locate power"))
        self.assert_access("/usr/libexec/muster/pcmk")
        self.assertIn("paper: granted", first.run("muster site ticket show paper"))

        first.run("muster configure primitive later ocf:heartbeat:Dummy"
                  " && muster configure location later-here later inf: alpha")
        first.run("muster wait --timeout 60")
        first.wait("grep -x 'later start' /var/tmp/alerts", "the alert agent runs")
        first.run("/usr/libexec/muster/pcmk/crm_attribute -t op_defaults -n timeout -v PT2M")
        first.run("muster configure property fencing-max-attempts=7")
        self.assertIn("misread 2 settings", first.run("muster cluster adopt --back --dry-run"))
        # Makes musterd write cib.xml while it stops, as it does on a busy machine.
        first.write("etc/systemd/system/musterd.service.d/late.conf",
                    "[Service]\nExecStop=/usr/libexec/muster/pcmk/crm_attribute -N alpha -n late -v 1\n")
        first.run("systemctl daemon-reload")
        self.change("muster cluster adopt --back")
        self.assertIn("timeout=2min", first.run("crm configure show"))
        self.assertIn("stonith-max-attempts=7", first.run("crm configure show"))
        self.assert_access("/usr/sbin")
        self.assertEqual(self.processes(), before)
        self.assertIn("later", first.run("crm configure show"))
        first.run("crm_resource --wait")
        self.assertEqual(self.processes(), before)

        reader.terminate()
        with open(end, "w", encoding="ascii"):
            said = reader.communicate()[0].splitlines()
        self.assertEqual(len(said), 1, said)
        self.assertGreater(int(said[0].split()[0]), 100)
        self.assertEqual(writer.communicate()[0], "t\n", "every row was written")


if __name__ == "__main__":
    if not shutil.which("pacemakerd") or not shutil.which("systemd-nspawn"):
        print("pacemaker or systemd-nspawn is not installed")
        sys.exit(SKIPPED)
    run_tests()
