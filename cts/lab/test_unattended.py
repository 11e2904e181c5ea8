#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Booted machines become one cluster by the same command, which can be repeated.

cts/platform/test_unattended_faults.py has the longer cases."""

import json
import os
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import booted  # noqa: E402
from booted_unattended import CONF, FILES, OTHER, REMOTE_SECRET, SECRET, Machines, init  # noqa: E402
from lab import run_tests  # noqa: E402

PACEMAKER = "/etc/systemd/system/pacemaker.service"


class Unattended(Machines):
    def test_one_cluster(self):
        alpha, beta, far = self.boot("alpha", 1), self.boot("beta", 2), self.boot("far", 3)
        line, piped = init(1, 2), init(1, 2, secret="-")
        self.refused(alpha, f"echo password | {piped}", "too short")
        self.refused(alpha, f"{line} --timeout 1", "1 missing, first 192.0.2.2")
        self.good(alpha, f"{line} --dry-run", True)
        self.assertEqual(alpha.run(f"cat {CONF}"), booted.EXAMPLE.strip())

        far.write("etc/systemd/system/pacemaker_remote.service", "[Service]\nExecStart=sleep 600\n")
        far.run("systemctl daemon-reload; systemctl start pacemaker_remote")
        self.refused(far, f"{line} --remote", "runs pacemaker_remote")
        far.run("systemctl stop pacemaker_remote")

        far.run("umask 077; muster cluster add --print-remote-secret --secret-file /root/secret >/root/remote")
        restricted = init(1, 2, secret="/root/remote")
        self.refused(far, restricted, "admits only remote nodes")
        remote, first = self.start(far, f"{restricted} --remote"), self.start(alpha, line)
        self.refused(beta, f"{OTHER} {piped}", "wrong secret")
        self.stall(far, "192.0.2.1")
        self.refused(beta, f"{line} --name other", '--name is "other"')
        self.good(beta, rf"printf '\357\273\277{SECRET}\r\n' | {piped}", True)
        first.result()
        remote.result()
        files = alpha.run(FILES)
        self.assertEqual(beta.run(FILES), files)
        self.assertNotIn(SECRET, alpha.run("journalctl; muster configure show"))

        alpha.run("muster configure property fencing-enabled=false")
        self.twice(alpha, "echo property batch-limit=7 | muster configure load update -")
        alpha.run("muster configure show | sed s/batch-limit=7/batch-limit=8/ >/root/all")
        self.twice(alpha, "muster apply /root/all")
        self.assertIn("also admits cluster nodes", str(self.good(far, f"{line} --remote", False)["warnings"]))
        self.assertEqual(self.good(far, f"{restricted} --remote", False)["warnings"], [])
        self.assertEqual(beta.run("muster cluster add --print-remote-secret"), REMOTE_SECRET)
        for is_remote in True, False:  # The member enforces the restriction, whatever the client is.
            hello = json.dumps({"name": "far", "address": "192.0.2.3", "repeat": True, "remote": is_remote})
            answer = far.run(rf"printf '%s\0' '{hello}' | openssl s_client -quiet -connect 192.0.2.2:5407"
                             " -psk_identity muster-restricted -ciphersuites TLS_AES_128_GCM_SHA256"
                             r" -psk $(cut -d: -f2 /root/remote) 2>/dev/null | tr -d '\0'", check=False)
            self.assertEqual(answer, '{"joined":true}' if is_remote else "")
        self.good(far, "muster cluster join 192.0.2.1 0113-TZ60-0000-000A --remote"
                       " --address 192.0.2.3", False)
        self.good(beta, line, False)
        self.refused(beta, f"{OTHER} {piped}", "wrong secret")
        self.refused(beta, f"{line} --failover fast", '--failover is "fast"')
        self.refused(beta, init(8, 9), "has no node at 192.0.2.8")
        code = self.twice(beta, "muster cluster add")["join_code"]
        self.assertEqual(self.good(beta, "muster cluster init", False)["join_code"], code)
        self.assertEqual(self.good(far, f"muster cluster join 192.0.2.2 {code} --remote",
                                   False)["warnings"], [])
        far.run(f"muster cluster stop; cp /etc/systemd/system/pacemaker_remote.service {PACEMAKER}.new;"
                f" mv {PACEMAKER}.new {PACEMAKER}; systemctl daemon-reload; systemctl start pacemaker")
        self.refused(far, "muster cluster start", "runs Pacemaker")
        far.run("systemctl stop pacemaker && muster cluster start")
        self.twice(beta, "muster cluster remove far")

        self.good(alpha, f"{line} --no-self-fencing", False)
        self.twice(alpha, "muster cluster stop")
        self.good(alpha, f"{line} --no-self-fencing", False)
        self.good(alpha, line, False)
        alpha.run("! systemctl is-active musterd")
        self.twice(alpha, "muster cluster destroy --yes --force")
        self.good(beta, line, False)
        self.stall(far, "192.0.2.2")
        # The listed addresses are outside the link's subnet.
        for machine, number in (alpha, 1), (beta, 2):
            machine.run(f"ip address add 198.51.100.{number}/24 dev eth0")
        outside = line.replace("192.0.2.", "198.51.100.")
        self.refused(alpha, f"{outside} --address 198.51.100.1", "exists with the address 192.0.2.1")
        alpha.run("ip address add 192.0.2.11/24 dev eth0")
        self.refused(alpha, outside, "several addresses")
        alpha.run("ip address del 192.0.2.11/24 dev eth0")
        self.good(alpha, outside, True)
        self.assertEqual(alpha.run(FILES), files)

        # A stopped node cannot tell that alpha is online.
        beta.run("muster cluster stop")
        far.run("muster cluster destroy --yes --force; hostname alpha")
        self.refused(far, "muster cluster join 192.0.2.2 --secret-file /root/secret --timeout 1",
                     "stopped or has no quorum")
        self.refused(beta, f"{line} --no-self-fencing", "musterd is not running")
        beta.run(rf"rm -f {PACEMAKER}; printf '[Service]\nExecStart=sleep 600\n' >{PACEMAKER};"
                 " systemctl daemon-reload; systemctl start pacemaker")
        for command in line, "muster cluster init", "muster cluster join 192.0.2.1 --secret-file /root/secret":
            self.refused(beta, command, "muster cluster adopt")
        self.assertIn("at the next boot", str(self.result(beta, "muster cluster enable")["warnings"]))
        # In place of ssh, the test carries the command to beta.
        alpha.run("printf '#!/bin/sh\\nshift 5; echo \"$1\" >/run/ssh; exit 1\\n' >/usr/local/bin/ssh;"
                  " chmod +x /usr/local/bin/ssh; ! muster cluster start --all")
        self.assertIn("runs Pacemaker", beta.run(f"! ({alpha.run('cat /run/ssh')}) 2>&1"))
        beta.run("systemctl is-active pacemaker && systemctl stop pacemaker")
        self.twice(beta, "muster cluster init")
        beta.run("systemctl is-active musterd")
        self.refused(far, f"hostname Alpha; {line}", "only in case")


if __name__ == "__main__":
    run_tests()
