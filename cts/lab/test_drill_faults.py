#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Faults on the standby node of two booted containers, with Debian's agents and systemd.

Each fault has the address of a public report, and what that report is about: "cluster" for a
node of a high-availability cluster, "start" for a failed start of the same software elsewhere.
The fault is planted on the services of this test, which are not always those of the report."""

import json
import os
import re
import shutil
import subprocess
import sys
import tempfile

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import booted
from booted_setup import SetupTest
from lab import SKIPPED, run_tests

AGENTS = "/usr/lib/ocf/resource.d/heartbeat"
GITHUB = "https://github.com"
GAPS = "http://www.continuitysoftware.com"
DATA = "/var/lib/pgsql/data"
PREPARE = r"""set -e
ip link add front type veth peer name back; ip link set front up; ip link set back up
useradd -u 2000 app; useradd -u 2001 spare
mkdir -p /etc/app /opt/app/bin /opt/app/lib /var/log/app /srv/volume/www /run/app-sockets
cp /bin/sleep /opt/app/bin/prepare
printf '#!/bin/sh\nexec /usr/bin/python3 -m http.server 8000\n' >/opt/app/bin/app
chmod +x /opt/app/bin/app
echo MODE=live >/etc/app/environment
printf 'name = %s\nlog = /var/log/app/app.log\ndata = /srv/shared/www\n' $(hostname) >/etc/app/app.conf
cat >/etc/systemd/system/app.service <<END
[Service]
User=app
StateDirectory=app
WorkingDirectory=/var/lib/app
EnvironmentFile=/etc/app/environment
ExecStartPre=/opt/app/bin/prepare 0
ExecStart=/opt/app/bin/app /etc/app/app.conf /dev/appdisk
END
systemctl daemon-reload
echo hello >/srv/volume/www/index.html
cat >/etc/nginx/conf.d/site.conf <<END
# Written on $(hostname) by process $$.
server {
    listen 192.0.2.10:443 ssl;
    ssl_certificate /etc/nginx/site.pem;
    ssl_certificate_key /etc/nginx/site.pem;
    root /srv/shared/www;
}
END
install -d -o postgres -g postgres /var/lib/pgsql /srv/volume/data
ln -s /usr/lib/postgresql/*/bin /opt/pgbin
su - postgres -c '/opt/pgbin/initdb -N -D /var/lib/pgsql/data'
rmdir /srv/volume/data; cp -a /var/lib/pgsql/data /srv/volume
chown postgres /run/app-sockets
echo "unix_socket_directories = '/run/postgresql,/run/app-sockets'" >>/var/lib/pgsql/data/postgresql.conf
"""
PGSQL = "ocf:heartbeat:pgsql params pgctl=/opt/pgbin/pg_ctl socketdir=/run/postgresql"
CONFIGURATION = f"""property fencing-enabled=false
op_defaults timeout=120s
primitive fs ocf:heartbeat:Filesystem params device=/srv/volume directory=/srv/shared \
    fstype=none options=bind
primitive ip ocf:heartbeat:IPaddr2 params ip=192.0.2.10 cidr_netmask=24
primitive front-ip ocf:heartbeat:IPaddr2 params ip=198.51.100.10 cidr_netmask=24 nic=front
primitive web ocf:heartbeat:nginx op monitor interval=10s
primitive db {PGSQL} pgdata={DATA}
primitive shared-db {PGSQL} pgdata=/srv/shared/data pgport=5433
primitive app systemd:app op monitor interval=10s
group all fs ip front-ip web db shared-db app
location home all 100: node1
"""


def removed(path):
    return f"mv {path} /root/kept", f"mv /root/kept {path}"


def edited(path, script):
    return f"cp -a {path} /root/kept; sed -i '{script}' {path}", f"mv /root/kept {path}"


def reloaded(commands):
    return tuple(f"{command}; systemctl daemon-reload" for command in commands)


# Title, kind of report, address, resource, (plant, undo), the finding.
FAULTS = [
    ("agent not installed", "cluster", f"{GITHUB}/ClusterLabs/PAF/issues/124",
     "db", removed(f"{AGENTS}/pgsql"), "failed agent pgsql"),
    ("agent's tool missing", "cluster", f"{GITHUB}/NixOS/nixpkgs/issues/207891",
     "ip", removed("/usr/bin/ip"), "failed validate-all"),
    ("other version of the agent", "cluster", f"{GITHUB}/ClusterLabs/resource-agents/issues/1726",
     "ip", edited(f"{AGENTS}/IPaddr2", "2i OCF_RESKEY_nic=eth0"),
     f"warning program {AGENTS}/IPaddr2"),
    ("interface has another name", "cluster", f"{GITHUB}/ClusterLabs/pcs/issues/144",
     "front-ip", ("ip link set front down; ip link set front name en0",
                  "ip link set en0 name front; ip link set front up"), "failed interface front"),
    ("interface down", "cluster", f"{GITHUB}/ClusterLabs/resource-agents/issues/2047",
     "front-ip", ("ip link set front down", "ip link set front up"), "warning interface front"),
    ("volume not mapped", "cluster", f"{GAPS}/samplegaps/example/252",
     "fs", removed("/srv/volume"), "failed device /srv/volume"),
    ("mounted at boot", "cluster", f"{GAPS}/products/samplegaps/example/321",
     "fs", ("echo /srv/volume /srv/shared none bind >>/etc/fstab", "sed -i '$d' /etc/fstab"),
     "warning mount /srv/shared"),
    ("device names swapped", "cluster", f"{GITHUB}/LINBIT/drbd/issues/64",
     "app", ("ln -sf disk2 /dev/appdisk", "ln -sf disk1 /dev/appdisk"),
     "warning device /dev/appdisk"),
    ("other UID", "cluster", f"{GITHUB}/LINBIT/drbd/issues/64",
     "app", edited("/etc/passwd", "s/^app:x:2000/app:x:2002/"), "failed user app"),
    ("error in postgresql.conf", "cluster", f"{GITHUB}/ClusterLabs/PAF/issues/25",
     "db", edited(f"{DATA}/postgresql.conf", "$a shared_bufers = 1"),
     f"warning file {DATA}/postgresql.conf"),
    ("directory in /run missing", "cluster", f"{GITHUB}/patroni/patroni/issues/1005",
     "db", removed("/run/app-sockets"), "warning file /run/app-sockets"),
    ("mode of the data directory", "cluster", f"{GITHUB}/CrunchyData/postgres-operator/issues/2564",
     "db", (f"chmod 775 {DATA}", f"chmod 700 {DATA}"), f"warning file {DATA}"),
    ("owner of the data directory", "cluster", f"{GITHUB}/bitnami/charts/issues/17080",
     "db", (f"chown spare {DATA}", f"chown postgres {DATA}"), "failed validate-all"),
    ("disk full", "cluster", f"{GITHUB}/ClusterLabs/PAF/issues/188",
     "app", ("mount -t tmpfs -o size=4k,mode=755 full /var/log/app; echo >/var/log/app/old",
             "umount /var/log/app"), "failed file /var/log/app"),
    ("configuration not copied", "cluster", f"{GITHUB}/RamSet/pihole-ha-cluster/issues/4",
     "web", removed("/etc/nginx/conf.d/site.conf"), "warning file /etc/nginx/conf.d/site.conf"),
    ("certificate missing", "start", f"{GITHUB}/modoboa/modoboa-installer/issues/376",
     "web", removed("/etc/nginx/site.pem"), "failed file /etc/nginx/site.pem"),
    ("address of another machine", "start",
     f"{GITHUB}/ddometita/mmumshad-kubernetes-the-hard-way/issues/7",
     "web", edited("/etc/nginx/conf.d/site.conf", "s/2.10:/2.1:/"), "failed validate-all"),
    ("port in use", "start", f"{GITHUB}/bigbluebutton/bigbluebutton/issues/1127",
     "web", ("systemd-run -u other --socket-property ListenStream=0.0.0.0:80 true",
             "systemctl stop other.socket"), "failed port tcp/0.0.0.0:80"),
    ("ExecStart missing", "start", f"{GITHUB}/patroni/patroni/issues/1430",
     "app", removed("/opt/app/bin/app"), "failed program /opt/app/bin/app"),
    ("user missing", "start", f"{GITHUB}/systemd/systemd/issues/25888",
     "app", edited("/etc/passwd", "/^app:/d"), "failed user app"),
]
# Further checks, which have no report and do not count for the figure.
OTHERS = [
    ("app", reloaded(removed("/etc/systemd/system/app.service")), "failed unit app.service"),
    ("app", removed("/etc/app/environment"), "failed file /etc/app/environment"),
    ("app", edited("/opt/app/bin/prepare", "s/libc.so.6/libx.so.6/"),
     "failed program /opt/app/bin/prepare"),
    ("shared-db", removed("/opt/pgbin"), "failed program /opt/pgbin/pg_ctl"),
    ("fs", ("touch /srv/shared", "rm /srv/shared"), "failed mount /srv/shared"),
]


class Faults(SetupTest):
    def disk(self, size):
        """Returns the numbers of a new loop device."""
        with tempfile.NamedTemporaryFile() as file:
            file.truncate(size << 20)
            path = subprocess.check_output(["losetup", "-f", "--show", file.name], text=True).strip()
        self.addCleanup(subprocess.run, ["losetup", "-d", path], check=False)
        return os.stat(path).st_rdev

    def setUp(self):
        self.network = booted.Network()
        self.addCleanup(self.network.end)
        self.active, self.standby = self.boot("node1", 1), self.boot("node2", 2)
        certificate = self.active.run("openssl req -x509 -newkey ed25519 -nodes -subj /CN=site"
                                      " -keyout - -out -")
        disks = {number: self.disk(number) for number in (1, 2)}
        for machine in (self.active, self.standby):
            machine.write("etc/nginx/site.pem", certificate + "\n")
            machine.run(PREPARE + "ln -s disk1 /dev/appdisk")
            for number, device in disks.items():
                machine.run(f"mknod /dev/disk{number} b {os.major(device)} {os.minor(device)}")
        invitation = self.active.run("muster cluster init --name drill --yes 2>&1")
        self.standby.run(re.search(r"muster cluster join .*", invitation)[0])
        self.active.wait(f"muster --wait configure load update - <<END\n{CONFIGURATION}END",
                         "the configuration")
        self.active.wait("systemctl is-active app && ss -ltn | grep :8000", "the services")

    def findings(self, resource=""):
        report = json.loads(self.active.run(f"muster drill {resource} --format json || [ $? = 4 ]"))
        self.assertTrue(all(test["checks"] for test in report["tests"]), report)
        return {f"{check['result']} {check['check']} {check['subject']}".strip()
                for test in report["tests"] for check in test["checks"]
                if check["result"] in ("failed", "warning")}

    def findings_with(self, resource, commands):
        self.standby.run(commands[0])
        found = self.findings(resource)
        self.standby.run(commands[1])
        return found

    def services(self):
        return self.active.run(f"head -qn1 /run/nginx.pid {DATA}/postmaster.pid"
                               " /srv/shared/data/postmaster.pid; systemctl show -p MainPID app;"
                               " /usr/libexec/muster/pcmk/cibadmin -Q | grep -o 'call-id=[^ ]*' &&"
                               " curl -sSk --noproxy '*' https://192.0.2.10/")

    def test_planted_faults(self):
        before = self.services()
        sound = self.active.run("muster drill --full")
        self.assertIn("bind() to 192.0.2.10:443 failed", sound)
        self.assertIn("3 partly tested, 4 passed", sound)
        count = 0
        for title, _, _, resource, commands, expected in FAULTS:
            found = self.findings_with(resource, commands)
            print(f"{title}: {', '.join(sorted(found)) or 'NOT FOUND'}")
            count += expected in found
            with self.subTest(title):
                self.assertIn(expected, found)
        print(f"found {count} of {len(FAULTS)} faults")
        self.assertGreaterEqual(count, 18)
        for resource, commands, expected in OTHERS:
            with self.subTest(expected):
                self.assertIn(expected, self.findings_with(resource, commands))
        self.assertEqual(self.findings(), set())
        self.assertEqual(self.services(), before)

        # The standby is really sound, and what a service leaves behind is no finding.
        self.active.run("muster --wait node standby node1")
        self.standby.wait("systemctl is-active app", "the takeover")
        self.active.run("muster wait && muster drill")


if __name__ == "__main__":
    if not shutil.which("systemd-nspawn") or not shutil.which("psql"):
        print("systemd-nspawn or PostgreSQL is not installed")
        sys.exit(SKIPPED)
    run_tests()
