#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The Debian packages on a machine that boots systemd: they come, are renewed while
services run, and go without a trace.

They are built first, unless MUSTER_PACKAGES names the folder where they are."""

import json
import os
import shutil
import subprocess
import sys
import unittest

sys.dont_write_bytecode = True
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, HERE)
from booted import WEB_PEM, Machine, first_cluster, packages_get  # noqa: E402
from lab import run_tests  # noqa: E402

INSTALL = "DEBIAN_FRONTEND=noninteractive dpkg --force-confold -i /muster.deb"

# The files of Debian's dlm-controld that have a name of Pacemaker's. The real package
# would load kernel modules.
MAKE_DLM = """set -e; cd /tmp; mkdir -p dlm/DEBIAN dlm/usr/sbin dlm/usr/share/man/man8
echo real >dlm/usr/sbin/dlm_stonith
echo real | gzip >dlm/usr/share/man/man8/dlm_stonith.8.gz
printf '%s\\n' 'Package: dlm-controld' 'Version: 99' 'Architecture: all' \\
    'Maintainer: none' 'Description: files of dlm-controld' >dlm/DEBIAN/control
dpkg-deb --build dlm /dlm.deb"""


class Package(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.packages = packages_get(cls)

    def copy_packages(self, machine, *names):
        for name in names:
            package = next(path for path in self.packages if f"/{name}_" in path)
            shutil.copy(package, machine.path(f"{name}.deb"))

    def test_lintian_finds_nothing(self):
        if not shutil.which("lintian"):
            self.skipTest("lintian is not installed")
        done = subprocess.run(["lintian", "--fail-on", "error,warning", "--allow-root",
                               *self.packages], capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_only_the_agent_for_postgresql_needs_libpq(self):
        self.assertEqual([os.path.basename(path).split("_")[0] for path in self.packages
                          if b"libpq" in subprocess.check_output(["dpkg-deb", "-f", path, "Depends"])],
                         ["muster-postgresql"])

    def test_a_remote_node_needs_no_corosync_and_a_member_can_become_one(self):
        def ask(name, *words):
            package = next(path for path in self.packages if f"/{name}_" in path)
            return subprocess.run(["dpkg-deb", words[0], package, *words[1:]], check=True,
                                  capture_output=True, text=True).stdout

        def files(name):
            paths = (line.split()[5] for line in ask(name, "--contents").splitlines())
            own = ("./usr/share/doc/", f"./usr/share/lintian/overrides/{name}")  # Named after the package.
            return {path for path in paths if not path.startswith(own)}

        self.assertNotRegex(ask("muster-remote", "--field", "Pre-Depends", "Depends", "Recommends"),
                            "corosync|libcfg|libcmap|libcpg|quorum")
        self.assertIn("./usr/sbin/muster-remoted", files("muster-remote"))
        self.assertEqual(files("muster-remote") - files("muster"), set())

    def check_web_setup(self, machine):
        """One command sets up TLS and the unit; it can be repeated and undone."""
        run = machine.run

        def web(words):
            return json.loads(run(f"muster --format json cluster web {words}"))

        default = '# kept\nOPTIONS="--page 127.0.0.1:7630 \\\n --metrics=127.0.0.1:9664"\nLANG=C'
        machine.write("etc/default/muster-web", default)
        run("systemctl disable muster-web muster-web-login.socket && useradd -G muster anna")
        run("muster cluster web status; test $? = 4")
        self.assertEqual(len(web("enable --dry-run")["steps"]), 4)
        self.assertEqual(run("cat /etc/default/muster-web; ls /etc/muster | grep web || true"), default)

        first = web("enable")
        self.assertEqual((first["responds"], first["enabled"]), (True, True))
        self.assertIn("anna", first["operators"])
        self.assertEqual(run("stat -c '%U %a' /etc/muster/web-self-signed.key"), "muster-web 400")
        self.assertIn(first["fingerprint"], run(f"openssl x509 -noout -fingerprint -sha256 -in {WEB_PEM}"))
        run(f"curl -fsS --noproxy '*' --cacert {WEB_PEM} -o /dev/null https://localhost:7630/library/codemirror.js")
        self.assertEqual(web("enable"), {**first, "steps": [], "changed": False})
        self.assertIn(first["fingerprint"], run("muster cluster web status"))

        self.assertFalse(web("disable")["responds"])
        self.assertEqual(run("cat /etc/default/muster-web"), '# kept\nOPTIONS="--metrics 127.0.0.1:9664"\nLANG=C')
        run("curl -fsS --noproxy '*' -o /dev/null http://127.0.0.1:9664/metrics")
        machine.write("etc/default/muster-web", "")
        self.assertEqual(web("enable")["fingerprint"], first["fingerprint"])
        last = web("disable")
        self.assertEqual((last["active"], last["enabled"], run("cat /etc/default/muster-web")), (False, False, ""))

    def check_web_failures(self, machine):
        """Neither the command nor the unit reports success if the console cannot serve."""
        run = machine.run

        def refused(words, cause):
            before = run("cat /etc/default/muster-web")
            self.assertIn(cause, run(f"! muster cluster web enable {words} 2>&1"))
            self.assertEqual(run("cat /etc/default/muster-web"), before)
            run("muster cluster web status")

        def unit_fails(options, cause):
            machine.write("etc/default/muster-web", f'OPTIONS="{options}"\n')
            run("systemctl reset-failed muster-web; ! systemctl restart muster-web")
            machine.wait(f"journalctl -u muster-web | grep -q '{cause}'", cause)
            self.assertEqual(run("systemctl show -p SubState --value muster-web"), "failed")

        own = "--certificate /etc/own.pem --key /etc/own.key"
        run("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=own"
            " -keyout /etc/own.key -out /etc/own.pem && chmod 644 /etc/own.pem && chmod 600 /etc/own.key"
            " && openssl x509 -in /etc/own.pem -signkey /etc/own.key -days -1 -out /etc/old.pem")
        unit_fails(f"--page 0.0.0.0:7630 {own}", 'cannot read "/etc/own.key"')
        run("muster cluster web enable --self-signed")
        refused(own, "cannot read")
        run("chown muster-web /etc/own.key /etc/old.pem")
        refused("--certificate /etc/old.pem --key /etc/own.key", "has expired")
        refused(f"--certificate {WEB_PEM} --key /etc/own.key", "does not match")
        run("systemd-run --unit taken --socket-property ListenStream=127.0.0.1:7631 true")
        refused("--page 127.0.0.1:7631", "Address already in use")
        self.assertIn("/etc/own.pem", run(f"muster cluster web enable {own}"))
        self.assertEqual(run("stat -c %Y /run/muster-web/certificate-expiry"),
                         run('date +%s -d "$(openssl x509 -in /etc/own.pem -noout -enddate | cut -d= -f2)"'))
        unit_fails(f"--page 0.0.0.0:7630 --certificate {WEB_PEM} --key /etc/own.key", "key matches")
        run("systemctl mask --now muster-web-login.socket")
        unit_fails("--page 127.0.0.1:7630", "cannot connect to the login socket")
        machine.write("etc/default/muster-web", 'OPTIONS="--page 127.0.0.1:7630 --metrics 127.0.0.1:9664"\n')
        run("systemctl reset-failed muster-web; systemctl restart muster-web")  # Health checks need no login.
        self.assertIn("muster-web-login.socket is not running", run("! muster cluster web status"))
        run("systemctl unmask muster-web-login.socket && muster cluster web enable")

    def check_web_environment(self, machine):
        """The command sees the options and the files as systemd does."""
        run = machine.run

        def metrics():
            return json.loads(run("muster --format json cluster web enable --dry-run"))["metrics"]

        drop_in = "etc/systemd/system/muster-web.service.d"
        run(f"mkdir -p /{drop_in}")
        machine.write(f"{drop_in}/own.conf",
                      '[Service]\nEnvironment="MY_OPTIONS=a b" C=d "OPTIONS=--metrics 127.0.0.1:9665"\n')
        run("systemctl daemon-reload")
        for text, address in (("", "127.0.0.1:9665"), ('OPTIONS=""\n', None),
                              ('OPTIONS = "--metrics 127.0.0.1:9666"\n', "127.0.0.1:9666")):
            machine.write("etc/default/muster-web", text)
            self.assertEqual(metrics(), address, text)
        run(f"rm -r /{drop_in} && systemctl daemon-reload")
        run("groupadd keys && usermod -aG keys muster-web && chown root:keys /etc/own.key && chmod 640 /etc/own.key")
        run("muster cluster web enable --certificate /etc/own.pem --key /etc/own.key")

    def check_cluster_update(self, machine):
        """The command replaces Muster, and restarts Corosync as an upgrade of its package does."""
        script = f"{INSTALL} && systemctl restart corosync && echo run >>/update-runs"
        self.assertIn("1 of 1 node updated", machine.run(
            f"muster cluster update --allow-stop -- sh -c '{script}'", timeout=300))
        self.assertEqual(machine.run("cat /update-runs"), "run")
        machine.run("pgrep -fx '/bin/sleep 54322'")

    def test_install_upgrade_and_purge(self):
        machine = Machine()
        self.addCleanup(machine.end)
        machine.make()
        machine.write("etc/corosync/corosync.conf", first_cluster())
        machine.write("usr/sbin/policy-rc.d", "#!/bin/sh\nexit 0\n")
        os.chmod(machine.path("usr/sbin/policy-rc.d"), 0o755)
        self.copy_packages(machine, "muster", "muster-web")
        if not machine.boot():
            self.skipTest(machine.excuse())
        run, wait = machine.run, machine.wait
        run("corosync-keygen && systemctl daemon-reload && systemctl start corosync")
        install = f"{INSTALL} /muster-web.deb"
        units = "musterd muster-web muster-web-login.socket"
        run(install, timeout=300)
        self.assertEqual(run(f"systemctl is-active {units}; systemctl is-enabled {units}",
                             check=False).split(), ["inactive"] * 3 + ["disabled"] * 3)
        run("getent group muster && getent group muster-view")
        run("runuser -u nobody -- env PATH=/usr/bin muster --version")
        run(f"systemctl enable {units} && systemctl start musterd")
        wait("muster status --format json | grep -q '\"quorate\": *true'", "a cluster of one")
        run("muster configure property stonith-enabled=false")
        run("muster configure primitive any ocf:heartbeat:anything params binfile=/bin/sleep"
            " cmdline_options=54322 op monitor interval=600s")
        wait("muster wait --timeout 1 && pgrep -fx '/bin/sleep 54322'", "the service runs")
        before = run("pgrep -fx '/bin/sleep 54322'")
        daemon = run("systemctl show -p MainPID --value musterd")

        run(install, timeout=300)
        self.assertEqual(run("systemctl is-active muster-web", check=False), "inactive",
                         "an upgrade does not start a unit that is enabled and stopped")
        self.assertEqual(run(f"systemctl is-enabled {units}").split(), ["enabled"] * 3)
        wait("muster wait --timeout 1 && test"
             f" $(systemctl show -p MainPID --value musterd) != {daemon}",
             "the new daemon has taken over")
        self.assertEqual(run("pgrep -fx '/bin/sleep 54322'"), before)

        self.check_cluster_update(machine)
        self.check_web_setup(machine)
        self.check_web_failures(machine)
        self.check_web_environment(machine)
        run("dpkg --purge muster-web", timeout=300)
        self.assertIn("install the package muster-web", run("! muster cluster web enable 2>&1"))
        run("dpkg --purge muster", timeout=300)
        self.assertNotIn("active", run(f"systemctl is-active {units}", check=False).split())
        self.assertEqual(run("pgrep -fx '/bin/sleep 54322'", check=False), "",
                         "the cluster stops its services before its manager goes")
        self.assertEqual(run("ls -d /etc/muster /var/lib/muster /usr/sbin/musterd"
                             " /etc/systemd/system/*.wants/muster*"
                             " 2>/dev/null", check=False), "")

    def test_names_of_pacemaker(self):
        """In its place crm and pcs stay and drive Muster; beside it only one runs."""
        if not shutil.which("pacemakerd") or not shutil.which("crm") or not shutil.which("pcs"):
            self.skipTest("Pacemaker, crmsh and pcs are not installed")
        machine = Machine()
        self.addCleanup(machine.end)
        machine.make()
        machine.write("etc/corosync/corosync.conf", first_cluster())
        machine.write("usr/sbin/policy-rc.d", "#!/bin/sh\nexit 0\n")
        os.chmod(machine.path("usr/sbin/policy-rc.d"), 0o755)
        self.copy_packages(machine, "muster", "muster-pacemaker-compat")
        if not machine.boot():
            self.skipTest(machine.excuse())
        run, wait = machine.run, machine.wait
        run("corosync-keygen && systemctl daemon-reload && systemctl start corosync")
        run("systemctl start pacemaker")
        pacemaker = run("systemctl show -p MainPID --value pacemaker")
        for step in "installation", "upgrade":
            run(INSTALL, timeout=600)
            self.assertEqual(run("systemctl is-active musterd pacemaker", check=False),
                             "inactive\nactive", step)
            self.assertEqual(run("systemctl show -p MainPID --value pacemaker"), pacemaker)
        self.assertIn("pacemaker.service", run("systemctl show -p After musterd"))
        self.assertIn("crm_mon", run("dpkg -S /usr/sbin/crm_mon"))

        run(MAKE_DLM)
        run("dpkg -i /dlm.deb")
        run("DEBIAN_FRONTEND=noninteractive apt-get -y install"
            " /muster-pacemaker-compat.deb", timeout=600)
        self.assertNotIn("ii", run("dpkg-query -W -f '${db:Status-Abbrev}' pacemaker"
                                   " pacemaker-cli-utils", check=False))
        run("dpkg --audit && dpkg -s crmsh pcs resource-agents pacemaker-common")
        for name in "crm_mon", "dlm_stonith":
            self.assertIn("muster", run(f"readlink -f /usr/sbin/{name}"))
        run("dpkg -i /dlm.deb && grep -x real /usr/sbin/dlm_stonith.dlm")
        run("systemctl start pacemaker && systemctl is-active musterd")
        wait("crm_mon -1 | grep -F 'Online: [ alpha ]'", "a cluster of one")
        run("crm configure property stonith-enabled=false && pcs resource create any"
            " ocf:pacemaker:Dummy")
        wait("crm resource status any | grep -F 'running on: alpha'", "the service runs")
        run("systemctl enable musterd &&"
            " systemctl disable pacemaker && ! systemctl is-enabled musterd &&"
            " systemctl enable pacemaker && systemctl is-enabled musterd")
        # As after an adoption. Whether systemd would lose the daemon depends on a hash order.
        for _ in range(2):
            run("dpkg -r --force-depends muster-pacemaker-compat && dpkg -i /muster-pacemaker-compat.deb")
            self.assertEqual(run("systemctl show -P Id,ActiveState pacemaker"), "musterd.service\nactive")


if __name__ == "__main__":
    run_tests()
