#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""muster protect and unprotect, on two machines with a real systemd and Debian's nginx."""

import json
import os
import shutil
import sys
import unittest

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import booted  # noqa: E402
from lab import SKIPPED, run_tests  # noqa: E402

VIP = "192.0.2.10"
PROTECT = "muster protect --stateless --yes"
SLEEPS = "[Install]\nWantedBy=multi-user.target\n[Service]\nExecStart=/bin/sleep 100000\n"
FILES = {
    "opt/linked.service": SLEEPS + "Restart=always\nTimeoutStopSec=1.5\n",
    "etc/systemd/system/endless.service": SLEEPS + "TimeoutStopSec=infinity\n",
    "etc/systemd/system/lazy.service": SLEEPS,
    "etc/systemd/system/unrelated.service": SLEEPS,
    "etc/systemd/system/lazy.socket": "[Socket]\nListenStream=7777\n[Install]\nWantedBy=sockets.target\n",
    "etc/systemd/system/front.service": SLEEPS + "[Unit]\nRequires=lazy.service\nAfter=lazy.service\n",
    "etc/systemd/system/front.socket": "[Socket]\nListenStream=7778\n",
    "etc/systemd/system/sweep.service": "[Service]\nType=oneshot\nExecStart=/bin/true\n",
    "etc/systemd/system/sweep.timer": "[Timer]\nOnActiveSec=1d\n[Install]\nWantedBy=timers.target\n",
    "etc/systemd/system/partial.service": SLEEPS + "EnvironmentFile=/etc/partial\n",
    "etc/systemd/system/db@.service": SLEEPS + "[Unit]\nPartOf=db.service\n",
    "etc/systemd/system/db.service": "[Unit]\nWants=db@one.service db@two.service\n[Service]\n"
                                     "Type=oneshot\nRemainAfterExit=yes\nExecStart=/bin/true\n",
    "etc/systemd/system/recovers.service": SLEEPS + "Type=notify\nTimeoutStartSec=1h\n",
    "etc/systemd/system/uplink.service": SLEEPS + "[Unit]\nBefore=network.target\n",
    "etc/systemd/system/pinned.service": SLEEPS + "[Unit]\nRefuseManualStop=yes\n",
    "etc/systemd/system/passive.service": SLEEPS + "[Unit]\nRefuseManualStart=yes\n",
    "etc/systemd/system/owner.service": SLEEPS,
    "etc/systemd/system/tied@.service": SLEEPS,
    "etc/systemd/system/tied@.timer": "[Unit]\nPartOf=owner.service\n[Timer]\nOnActiveSec=1d\n",
    "etc/systemd/system/low.service": SLEEPS + "[Unit]\nBefore=nss-lookup.target\nWants=nss-lookup.target\n",
    "etc/systemd/system/middle.service": SLEEPS + "[Unit]\nAfter=nss-lookup.target\n",
    "etc/systemd/system/top.service": SLEEPS + "[Unit]\nAfter=middle.service\nWants=middle.service\n",
    "etc/systemd/system/report.service": "[Service]\nType=oneshot\nExecStart=/bin/sleep 100000\n",
    "etc/systemd/system/report.timer": "[Timer]\nOnActiveSec=1d\n",
    "etc/systemd/system/store.service": SLEEPS,
    "etc/systemd/system/orders.service": SLEEPS + "StateDirectory=orders\n",
    "etc/systemd/system/smbd.service": SLEEPS,
    "etc/samba/smb.conf": "include = /etc/samba/shares.conf\n",
    "etc/systemd/system/spare.service": SLEEPS,
}


class Protect(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.network, (cls.one, cls.two) = booted.boot_cluster(2, cls.addClassCleanup, FILES)

    def both(self, command):
        return [machine.run(command, check=False) for machine in (self.one, self.two)]

    def refused(self, command, reason):
        self.assertIn(reason, self.one.run(f"! {command} 2>&1"))

    def fetch(self):
        return self.network.run("curl", "-sm", "20", "--noproxy", "*", VIP).stdout.strip()

    def test_1_bad_input_changes_nothing(self):
        self.both("systemctl enable --now nginx")
        self.one.run("touch /etc/partial; useradd guest; systemctl mask getty@tty9")
        state = ("muster configure show; ip -4 -o address;"
                 " systemctl show nginx -p MainPID,UnitFileState")
        before = self.both(state)
        self.refused("muster protect nginx --yes", "has no fencing")
        self.refused("muster protect nginx --stateless </dev/null", "use --yes")
        self.refused(f"runuser -u guest -- {PROTECT} nginx", "ermission denied")
        self.refused("muster unprotect nginx --yes", "not found")
        for arguments, reason in (
                ("", "missing argument"), ("ngnix", "no node is suitable"),
                ("corosync", "every node needs it"), ("nginx postgresql", "cannot combine"),
                ("nginx --nodes node1,node9", "invalid value"), ("nginx --nodes ,", "invalid value"),
                ("getty@tty9", "is masked"),
                ("test-fails", "Type=oneshot"),
                ("partial", '"node2" cannot run the service: file /etc/partial not found'),
                ("nginx --nic eth0", "require --ip"), ("--ip 192.0.2.300", "invalid value"),
                ("--ip 192.0.2.255", "broadcast"), ("--ip 192.0.2.2", "own address"),
                ("--ip 192.0.2.99", "in use by host 02:00:00:00:00:fe"),
                ("--ip 198.51.100.1", "no interface"), (f"--ip {VIP} --nic eth9", "not found"),
                (f"--ip {VIP} --gateway auto", "no default route"),
                (f"--ip {VIP} --ip 192.0.2.11", "modgroup NAME add"), ("--ip fe80::5", "use --nic"),
                ("nginx --check /bin/true --check /bin/false", "only once"),
                ("nginx --check-text node", "only an http://"),
                ("nginx --check http://localhost/ --check-text shop", "without the expected text"),
                ("nginx --check localhost", "invalid value"),
                ("nginx --check http://192.0.2.1/", "would fail after a failover"),
                ("nginx --check tcp://localhost:81", "fails the health check"),
                ("nginx --check '/bin/sleep 1000'", "timed out"),
                (f"nginx --ip {VIP} --check http://{VIP}/typo", "HTTP status 404")):
            with self.subTest(arguments):
                self.refused(f"{PROTECT} {arguments}", reason)
        preview = f"{PROTECT} --ip {VIP} --dry-run 2>&1 --gateway"
        self.assertIn("192.0.2.98 does not answer", self.one.run(f"{preview} 192.0.2.98"))
        self.assertNotIn("does not answer", self.one.run(f"{preview} 192.0.2.99"))
        self.assertNotIn("every node needs", self.one.run(
            f"{PROTECT} systemd-nspawn@box --dry-run 2>&1", check=False))
        self.assertEqual(self.both(state), before)

    def test_2_takeover_and_return(self):
        process = "systemctl show nginx --value -p MainPID"
        command = f"{PROTECT} nginx --ip {VIP} --check http://{VIP}/"
        pid = self.both(f"systemctl enable --now nginx; {process}")[1]
        preview = json.loads(self.two.run(f"{command} --dry-run --format json"))
        self.assertEqual({one["step"]: one["nodes"] for one in preview["steps"]}, {
            "keep": ["node2"], "add-address": ["node2"], "check": ["node2"], "stop": ["node1"],
            "disable": ["node1", "node2"]})
        self.assertEqual(preview["plan"]["services"], [])
        self.assertEqual(json.loads(self.two.run(f"{command} --format json"))["node"], "node2")
        self.assertEqual(self.both(process), ["0", pid])
        self.assertEqual(self.fetch(), "node2")
        self.assertIn("nothing to change", self.one.run(f"{command} 2>&1"))
        self.one.run("muster --wait resource maintenance nginx on && systemctl start nginx")
        self.assertIn("nothing to change", self.two.run(f"{command} 2>&1"))
        self.one.run("systemctl is-active nginx && systemctl stop nginx && "
                     "muster --wait resource maintenance nginx off")
        self.refused(f"{PROTECT} test-good --ip {VIP}", "already protects")
        self.refused(f"{PROTECT} --name other --ip {VIP}", 'in use by resource "nginx-ip"')
        for part in "nginx-ip", "nginx.service", VIP:
            self.refused(f"muster unprotect {part} --yes", 'run "muster unprotect nginx"')
        self.one.run("systemctl enable nginx")  # As after an interruption.
        self.one.run("muster protect nginx --check tcp://localhost:80 --yes")
        self.assertEqual(self.both("systemctl is-enabled nginx"), ["disabled", "disabled"])
        self.assertEqual(self.both(process), ["0", pid])

        pid = self.one.run(f"muster --wait resource move nginx node1 >&2 && {process}")
        self.assertIn("would do nothing", self.two.run("muster unprotect nginx --yes --wait"))
        self.assertNotIn("nginx", self.one.run("muster configure show"))
        self.both("systemctl restart musterd")
        self.one.wait("muster wait --timeout 5", "the cluster is idle")
        self.assertEqual(self.both(process), [pid, "0"])
        self.assertEqual(self.both("systemctl is-enabled nginx"), ["enabled", "disabled"])
        self.assertEqual(self.fetch(), "node1")

    def test_3_address_of_keepalived(self):
        self.two.run("ip address add 192.0.2.11/32 dev eth0")
        self.assertIn("runs on node2", self.one.run(f"{PROTECT} --ip 192.0.2.11 2>&1"))
        self.one.run("muster --wait resource move vip-192.0.2.11 node1")
        self.assertEqual(self.both("ip -o address | grep -c 192.0.2.11/"), ["1", "0"])
        self.one.run(f"{PROTECT} --name vip-192.0.2.11 --ip 192.0.2.13")
        self.assertEqual(self.both("ip address | grep -o '192.0.2.1[13]'"), ["192.0.2.13", ""])
        self.one.run("muster --wait resource stop vip-192.0.2.11")
        self.one.run(f"{PROTECT} --ip 192.0.2.13 --check /bin/true")
        self.assertIn("is not running", self.one.run(f"{PROTECT} --ip 192.0.2.13 2>&1"))
        self.both("touch /run/well")
        self.one.run(f"{PROTECT} --ip 192.0.2.13 --check '/bin/test -e /run/well'")
        self.one.run("muster --wait resource start vip-192.0.2.11; rm /run/well")
        self.two.wait("ip address | grep -q 192.0.2.13", "the address has moved")
        self.assertIn("its monitor failed", self.one.run("muster why vip-192.0.2.11-ip"))
        show = "muster configure show vip-192.0.2.11-ip"
        self.assertIn("health-check-grace=2s", self.one.run(show))
        self.one.run(f"touch /run/well; {PROTECT} spare --ip 192.0.2.13")
        self.assertNotRegex(self.one.run(show), "health-check|migration-threshold")

    def test_4_service_grows(self):
        process = "systemctl show linked -p MainPID,Restart,UnitFileState"
        before = self.one.run(f"systemctl enable --now /opt/linked.service; {process}")
        self.one.run("muster configure op_defaults timeout=60s")
        self.assertIn("stop timeout=1800s", self.one.run(f"{PROTECT} test-slow --dry-run"))
        self.refused(f"{PROTECT} linked", "--force to exclude")
        self.assertIn("linked-unfit-node2", self.one.run(f"{PROTECT} linked --force"))
        self.assertIn("stop timeout=13s", self.one.run("muster configure show linked-service"))
        self.two.run("systemctl enable --now /opt/linked.service")
        self.one.run(f"{PROTECT} linked --ip 192.0.2.12")
        self.assertNotIn("unfit", self.one.run("muster configure show"))
        self.assertIn("start  linked-service on node2",
                      self.one.run("muster node standby node1 --dry-run"))
        self.one.run("muster unprotect linked --yes --wait")
        self.assertEqual(self.one.run(process), before)

    def test_5_units_that_escape_or_cut_off(self):
        self.one.run("systemctl enable db@one; systemctl start db;"
                     " systemctl start --no-block recovers")
        for unit, reason in (("db@one", '"db.service" depends on'), ("endless", "waits 30 minutes"),
                             ("db@two", '"db.service" depends on'), ("db", "only groups"),
                             ("recovers", "starting or stopping"),
                             ("uplink", "sets up the network"), ("ifup@eth9", "every node needs")):
            with self.subTest(unit):
                self.refused(f"muster protect --stateless {unit} </dev/null", reason)
        self.assertIn("RefuseManualStop=yes", self.one.run(f"{PROTECT} pinned --dry-run 2>&1"))
        self.assertIn("RefuseManualStart=yes", self.one.run(f"{PROTECT} passive --dry-run 2>&1"))

    def test_5_a_unit_that_is_only_tied_causes_no_refusal(self):
        self.two.run("systemctl mask tied@masked.timer; systemctl start tied@away.timer")
        self.one.run("systemctl start owner tied@masked.timer tied@fit.timer")
        preview = self.one.run(f"{PROTECT} owner --dry-run 2>&1")
        self.assertIn("owner-tied-fit.timer", preview)
        for name, reason in ("masked", "is masked"), ("away", "the rest of the service"):
            self.assertIn(f'omitting the related unit "tied@{name}.timer"', preview)
            self.refused(f"{PROTECT} owner tied@{name}.timer", reason)

    def test_5_an_indirect_order_counts(self):
        for unit in "middle", "top":
            self.assertRegex(self.one.run(f"{PROTECT} {unit} low --name site --dry-run"),
                             r"group site\W+site-low.service\W+site-service")

    def test_5_the_first_service_gets_the_name(self):
        self.assertIn("shop-service systemd:low",
                      self.one.run(f"{PROTECT} sweep.timer low top --name shop --dry-run"))

    def test_5_the_job_of_a_timer_runs_on_one_node(self):
        process = "systemctl show -P MainPID report"
        self.both("systemctl start report.timer; systemctl start --no-block report")
        for machine in self.one, self.two:
            machine.wait(f"{process} | grep -vx 0", "the job runs")
        pid = self.one.run(process)
        self.assertIn('is running on node "node2"', self.one.run(f"{PROTECT} report.timer 2>&1"))
        self.two.wait(f"{process} | grep -x 0 && systemctl cat report | grep ^Condition",
                      "the standby has stopped the job")
        self.two.run("systemctl start report")
        self.assertEqual(self.both(process), [pid, "0"])
        self.one.run("muster unprotect report --yes --wait")
        self.two.wait(f"systemctl start --no-block report; {process} | grep -vx 0", "the job is released")

    def test_5_an_invalid_configuration_is_named(self):
        self.two.run("echo 'nonsense;' >/etc/nginx/conf.d/bad.conf")
        self.addCleanup(self.two.run, "rm /etc/nginx/conf.d/bad.conf")
        self.both("cp /lib/systemd/system/nginx.service /etc/systemd/system/proxy.service")
        output = self.one.run(f"{PROTECT} proxy --dry-run 2>&1")
        self.assertRegex(output, '"node2" will not count.*rejects the configuration')
        self.assertNotIn('"node1" will not count', output)

    def test_5_a_default_configuration_causes_no_refusal(self):
        self.one.run("touch /etc/samba/shares.conf; systemctl start smbd")
        output = self.one.run(f"{PROTECT} smbd --dry-run 2>&1")
        self.assertRegex(output, '"node2" will not count.*shares.conf not found')
        self.assertNotIn("unfit", output)

    def test_5_local_data_counts_until_it_is_accepted(self):
        self.one.run("systemctl start orders; mkdir -p /var/lib/orders; echo 1 >/var/lib/orders/first")
        self.assertIn("local data in /var/lib/orders", self.one.run(f"{PROTECT} orders 2>&1"))
        self.addCleanup(self.one.run, "muster unprotect orders --yes --wait")
        self.assertIn("orders-service (data)", self.one.run("! muster status"))
        self.one.run("muster resource meta orders set drill-accept /var/lib/orders")
        self.one.wait("muster status | grep '[1-9] passed'", "the cluster has compared the nodes again")
        self.assertNotIn("orders-service (data)", self.one.run("muster status", check=False))

    def test_6_the_user_chooses_the_data(self):
        self.one.run("muster --force configure property fencing-enabled=false")
        self.two.run("systemctl enable store")
        self.refused("muster protect store --yes", 'is enabled on node "node2" but is not running')
        self.both("systemctl start store")
        with self.subTest("local"):
            self.refused("muster protect store </dev/null", "copies no data")
        self.one.run("muster --wait node standby node1")
        self.addCleanup(self.one.run, "muster --wait node online node1")
        self.refused("muster protect store --force </dev/null", "which instance")

    def test_7_interruption(self):
        self.one.run("systemctl start store nginx")
        self.one.run("printf '#!/bin/sh\\nkill $(cat /run/tool)\\n' >/opt/end; chmod +x /opt/end")
        command = f"{PROTECT} store --ip 192.0.2.14 --check"
        with self.subTest("message"):
            self.refused(f"""sh -c 'echo $$ >/run/tool; exec {command} "/opt/end 192.0.2.14"'""",
                         "takeover is incomplete; repeat the command")
            self.assertNotIn("192.0.2.14", self.one.run("ip address"))
        self.one.run(f"{command} 'http://me:s3cret@localhost/?token=s3cret'")
        self.assertNotIn("s3cret", self.one.run("muster log; journalctl -u musterd"))

    def test_8_several_units_on_named_nodes(self):
        units = "lazy.socket lazy front sweep.timer"
        state = f"systemctl show {units} -p MainPID,ActiveState,UnitFileState"
        active = f"systemctl is-active {units} | grep -cx active"
        before = self.both(f"systemctl enable --now {units}; {state}")
        pid = self.one.run("systemctl show front -p MainPID")
        preview = self.one.run(f"{PROTECT} lazy unrelated --nodes node1 --dry-run 2>&1")
        self.assertRegex(preview, r"(?s)group lazy\W+lazy-lazy.socket\W+lazy-service\W+lazy-unrelated")
        self.assertIn('"unrelated.service" runs on none of the listed nodes', preview)
        self.one.run(f"{PROTECT} front lazy --ip 192.0.2.15 --nodes node1")
        self.assertEqual(self.two.run(state), before[1])
        self.refused(f"{PROTECT} front --nodes node2", "which --nodes omits")
        self.one.run(f"muster configure op_defaults timeout=60s; {PROTECT} sweep front")
        self.assertIn("stop timeout=1800s", self.one.run("muster configure show front-sweep.timer"))
        self.assertRegex(self.one.run("muster configure show front").replace("\\", ""), r"\s+".join(
            ("front-ip", "front-lazy.socket", "front-lazy.service", "front-service", "front-sweep.timer")))
        self.assertIn("nothing to change", self.one.run(f"{PROTECT} front lazy sweep --nodes node1 2>&1"))
        self.assertEqual(self.two.run(state), before[1])

        self.one.run(f"{PROTECT} front --nodes node2,node1")
        self.assertEqual(self.both(active), ["4", "0"])
        self.assertEqual(self.one.run("systemctl show front -p MainPID"), pid)
        self.one.run(f"{PROTECT} front --nodes node1")
        self.two.wait("systemctl start front && systemctl is-active front", "the omitted node is free again")
        self.one.run(f"{PROTECT} front --nodes node2,node1")
        self.two.wait("! systemctl is-active front lazy", "it is a standby again")
        self.one.run("muster --wait resource move front node2")
        self.refused("muster unprotect sweep.timer --yes", 'run "muster unprotect front"')
        self.one.run("muster unprotect front --yes --wait")
        self.assertNotIn("front", self.one.run("muster configure show"))
        self.assertEqual(self.both(active), ["0", "4"])
        self.assertEqual(self.both(f"systemctl is-enabled {units} | grep -cx enabled"), ["0", "4"])


if __name__ == "__main__":
    if not shutil.which("systemd-nspawn") or not shutil.which("nginx"):
        print("systemd-nspawn or nginx is not installed")
        sys.exit(SKIPPED)
    run_tests()
