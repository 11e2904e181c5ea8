#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The RPM packages, and "make install" alone, on a booted copy of this Debian machine.

Needs the packages rpm, rpmlint and firewalld. The RPM packages are built twice, unless MUSTER_RPMS
names a directory that has the releases 1 and 2 in subdirectories of these names. Likewise,
MUSTER_BUILD can name a finished build; it must be on the root file system, and not below /tmp."""

import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.dont_write_bytecode = True
TOP = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(TOP / "cts/lab"))
from booted import WEB_PEM, Machine, first_cluster  # noqa: E402
from lab import run_tests  # noqa: E402

SERVICE = "pgrep -fx '/bin/sleep 100000'"
UNITS = "musterd muster-guard muster-web muster-witness"
NODE = "muster muster-drbd muster-lab muster-postgresql muster-web muster-witness libmuster0 libmuster-devel"
BARE = """set -e
dpkg --purge --force-depends pacemaker pacemaker-cli-utils pacemaker-resource-agents
rm -rf /usr/share/javascript /var/lib/pacemaker /var/log/pacemaker
sed -i '/^hacl\\|^muster/d' /etc/passwd /etc/shadow /etc/group /etc/gshadow"""
# The part of Pacemaker's package that matters when it is replaced.
PACEMAKER = """Provides: pacemaker-ticket-support = 2.0, pacemaker-cli = 2.1.7
%description
%install
mkdir -p %{buildroot}/usr/lib/systemd/system
printf '[Service]\\nExecStart=/bin/true\\n' >%{buildroot}/usr/lib/systemd/system/pacemaker.service
install -D /usr/lib/ocf/resource.d/heartbeat/Dummy %{buildroot}/usr/lib/ocf/resource.d/pacemaker/Dummy
%preun
systemctl daemon-reload; systemctl disable --now pacemaker.service
%files
/usr/lib/ocf/resource.d/pacemaker
/usr/lib/systemd/system/pacemaker.service
"""
# What SUSE's booth, pcs 0.11 and pcs 0.12 require.
CLIENTS = """Requires: pacemaker-ticket-support >= 2.0, pacemaker-cli < 3.0.0, pacemaker >= 3.0.0
%description
%files
"""
# One transaction, as "dnf swap" runs it.
SWAP = """import os, rpm, sys
ts, path = rpm.TransactionSet(), sys.argv[2]
ts.addErase(sys.argv[1])
ts.addInstall(ts.hdrFromFdno(os.open(path, os.O_RDONLY)), path, "u")
ts.check()
assert not ts.problems(), list(map(str, ts.problems()))
ts.order()
assert ts.run(lambda *_: os.open(path, os.O_RDONLY), None) is None
"""


def shell(command, directory=None):
    done = subprocess.run(command, shell=True, cwd=directory, capture_output=True, text=True, check=False)
    assert done.returncode == 0, f"{command}: {done.stdout}{done.stderr}"
    return done.stdout


def files(release, names):
    return " ".join(f"/rpms/{release}/{name}-[0-9]*.rpm" for name in names.split())


class Installation(unittest.TestCase):
    @classmethod
    def make_directory(cls):
        return cls.enterClassContext(tempfile.TemporaryDirectory(prefix="muster-install.", dir="/var/tmp"))

    def boot(self):
        self.machine = Machine()
        self.addCleanup(self.machine.end)
        self.machine.make()
        self.machine.write("etc/corosync/corosync.conf", first_cluster())
        self.assertTrue(self.machine.boot(), self.machine.excuse())
        self.machine.run(BARE)
        return self.machine.run

    def check_system(self, prefix=""):
        """Leaves a service, the console and the witness running."""
        run, wait = self.machine.run, self.machine.wait
        run("! systemctl is-active musterd muster-web && ! systemctl is-enabled musterd muster-web")
        self.assertEqual(run("id -gn hacluster muster-web; stat -c '%G %a' /etc/muster/witness").split(),
                         ["haclient", "muster-view", "muster-witness", "2750"])
        run("corosync-keygen && systemctl enable --now musterd muster-witness")
        wait("muster configure property stonith-enabled=false", "a cluster of one")
        run("muster configure primitive good systemd:test-good op monitor interval=600s")
        wait(f"muster wait --timeout 1 && {SERVICE}", "the service runs")
        run("useradd -m -G muster,muster-job anna && echo anna:test-word | chpasswd && muster cluster web enable")
        login = json.dumps({"user": "anna", "password": "test-word"})
        run(f"curl -fsS --noproxy '*' --cacert {prefix}{WEB_PEM} --json '{login}' https://localhost:7630/api/login")
        run("su - anna -c 'muster job run --wait -- touch done' && test -f /home/anna/done")
        run("test -f /etc/pam.d/muster-web && logrotate -d /etc/logrotate.d/muster")
        self.assertEqual(run(f"systemctl is-active {UNITS}").split(), ["active"] * 4)

    def check_names(self):
        self.assertEqual(self.machine.run("systemctl show -P Id,ActiveState pacemaker"), "musterd.service\nactive")
        self.machine.run("crm_mon -1 && test -x /usr/lib/ocf/resource.d/pacemaker/controld &&"
                         " /usr/lib/pacemaker/pacemaker-fenced metadata &&"
                         " /usr/libexec/pacemaker/pacemaker-fenced metadata")

    def check_removed(self):
        self.assertEqual(self.machine.run(
            f"{SERVICE}; pgrep -l muster; find /usr/bin /usr/sbin /usr/libexec /usr/lib/systemd /usr/lib/ocf"
            " /usr/local/*bin /etc/systemd /etc/pam.d ! -type d '(' -path '*muster*' -o -lname '*muster*' ')'"), "")
        self.machine.run("grep -rq test-good /var/lib/muster")


class Source(Installation):
    def test_install_and_uninstall(self):
        build = os.environ.get("MUSTER_BUILD")
        if not build:
            build = self.make_directory()
            shell(f"{TOP}/cts/copy_source . && autoreconf -fi && ./configure --prefix=/usr/local &&"
                  " make -j$(nproc)", build)
        run = self.boot()
        run(f"umask 077; make -C {build} install", timeout=600)
        self.assertEqual(run("find /usr/libexec/muster /usr/local/libexec/muster /usr/lib/ocf -type d ! -perm -5",
                             check=False), "")
        run("ldconfig -p | grep libmuster")
        self.check_system(run("test ! -d /usr/local/etc/muster || echo /usr/local"))
        run(f"umask 077; make -C {build} install install-names", timeout=600)
        self.check_names()
        run("systemctl disable --now musterd muster-guard muster-web muster-web-login.socket muster-witness")
        run(f"make -C {build} uninstall")
        self.check_removed()


class Rpm(Installation):
    @classmethod
    def setUpClass(cls):
        cls.rpms = os.environ.get("MUSTER_RPMS")
        if not cls.rpms:
            cls.rpms = cls.make_directory()
            for release in 1, 2:
                shell(f"{TOP}/cts/rpm {cls.rpms}/{release} --define 'package_release {release}'")

    def install_stand_in(self, name, text):
        self.machine.write("stand-in.spec", f"Name: {name}\nVersion: 99\nRelease: 1\nSummary: -\nLicense: -\n{text}")
        self.machine.run(f"rpmbuild -bb /stand-in.spec && rpm -i ~/rpmbuild/RPMS/*/{name}-99*")

    def boot(self):
        """One package stands for the distribution, so that rpm checks the dependencies among ours."""
        run = super().boot()
        shutil.copytree(self.rpms, self.machine.path("rpms"))
        needs = {line.split()[0].lstrip("(") for line in run("rpm -qpR /rpms/1/*.rpm").splitlines()
                 if not re.search("muster|rpmlib", line)}
        self.install_stand_in("base", "".join(f"Provides: {one}\n" for one in needs) + "%description\n%files\n")
        return run

    def rpm(self, arguments):
        """A failed scriptlet is only a warning."""
        self.assertNotRegex(self.machine.run(f"rpm {arguments} 2>&1"), "(?i)fail|error|conflict")

    def test_rpmlint_finds_nothing(self):
        self.assertIn(" 0 errors, 0 warnings", shell(
            f"rpmlint -r {TOP}/rpm/muster.rpmlintrc *.rpm source/*.rpm", f"{self.rpms}/1"))

    def test_install_upgrade_and_erase(self):
        run = self.boot()
        self.install_stand_in("pacemaker", PACEMAKER)
        self.install_stand_in("clients", CLIENTS)
        run(f"! rpm -i {files(1, 'muster-web')}")
        self.rpm(f"-i {files(1, NODE)}")
        run(f"rpm -V {NODE} && systemctl is-active muster-witness")
        # Debian's loader does not search /usr/lib64.
        run("ldd $(rpm -E %_libdir)/libmuster.so")
        for name in "muster-remote", "muster-pacemaker-compat":
            self.assertIn("conflicts", run(f"! rpm -U {files(1, name)} 2>&1"))
        self.check_system()
        kept = f"{SERVICE}; systemctl show -P MainPID muster-guard; cat /etc/default/muster-web;" \
            " systemctl is-enabled musterd muster-web muster-witness"
        restarted = "systemctl show -P MainPID musterd muster-web muster-witness"
        before, processes = run(kept), run(restarted).split()

        self.machine.write("swap.py", SWAP)
        run(f"/usr/bin/python3 /swap.py pacemaker {files(1, 'muster-pacemaker-compat')}")
        self.check_names()
        self.rpm(f"-U {files(2, NODE + ' muster-pacemaker-compat')}")
        self.machine.wait("muster wait --timeout 1 && muster cluster web status", "the new daemons run")
        self.assertEqual(run(kept), before)
        self.assertEqual(set(run(restarted).split()) & {"0", *processes}, set())
        self.assertNotIn("deleted", run("readlink /proc/$(systemctl show -P MainPID muster-guard)/exe"))
        self.check_names()
        run("test -x /usr/lib/ocf/resource.d/pacemaker/Dummy")

        self.rpm(f"-e clients {NODE} muster-pacemaker-compat")
        self.check_removed()

    def test_remote_node(self):
        run, names = self.boot(), "muster-remote muster-postgresql"
        self.assertNotRegex(run(f"rpm -qpR {files(1, names)}"), "corosync|libcfg|libcmap|libcpg|quorum")
        self.rpm(f"-i {files(1, names)}")
        run("umask 077; mkdir -p /etc/pacemaker && head -c 256 /dev/urandom >/etc/pacemaker/authkey &&"
            " id hacluster && systemctl enable --now muster-remoted")
        before = run("pgrep -ox muster-remoted")
        self.rpm(f"-U {files(2, names)}")
        self.assertNotEqual(run("pgrep -ox muster-remoted"), before)
        self.rpm(f"-e {names}")
        self.assertEqual(run("pgrep muster; find /etc/systemd /usr/libexec -name 'muster*'"), "")


@unittest.skipUnless(shutil.which("firewall-offline-cmd"), "firewalld is not installed")
class Firewalld(Installation):
    def test_services(self):
        directory = self.make_directory()
        shutil.copy("/etc/firewalld/firewalld.conf", directory)
        shutil.copytree(TOP / "daemon/system/firewalld", f"{directory}/services")
        command = f"unshare --net firewall-offline-cmd --system-config {directory}"
        for path in Path(directory, "services").iterdir():
            shell(f"{command} --zone internal --add-service {path.stem}")
            self.assertEqual(shell(f"{command} --service {path.stem} --get-ports").split(),
                             [f"{port}/{protocol}" for protocol, port in
                              re.findall(r'protocol="(\w+)" port="(.*)"', path.read_text())])
        shell(f"{command} --check-config")


if __name__ == "__main__":
    run_tests()
