#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The recorder on a real cluster: past states, reports, permissions and failing disks."""

import glob
import json
import os
import struct
import subprocess
import sys
import tarfile
import tempfile
import zlib

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import GATE, GATE_AGENT, LabTest, run_tests  # noqa: E402
from recorded import difference  # noqa: E402

DIRECTORY = "/var/lib/muster/recording"
SECRETS = ("first-hunter2", "new-hunter2x", "attribute-hunter2", "job-hunter2", "comment-hunter2",
           "update-hunter2", "other-hunter2", "url-hunter2", "query-hunter2")
VIEWER = ("setpriv", "--reuid", "nobody", "--regid", "muster-view", "--clear-groups")
HEADER_SIZE = 65
# It quotes the password of another resource when it finds the service stopped.
AGENT = GATE_AGENT.replace("<parameters/>", """<parameters><parameter name="password">
<longdesc lang="en"/><shortdesc lang="en"/><content type="string"/></parameter></parameters>""").replace(
    "|| exit 7", '|| { echo "ocf-exit-reason:no login with other-hunter2" >&2; exit 7; }')


def entries(path):
    """Reads a file as muster-replay(8) specifies it."""
    with open(path, "rb") as file:
        data = file.read()
    assert data.startswith(b"muster recording\1\0\0\0")
    stream, at, result = zlib.decompressobj(-15), HEADER_SIZE, b""
    while at < len(data):
        end = at + 12 + (struct.unpack_from("<I", data, at)[0] & 0x7fffffff)
        assert struct.unpack_from("<I", data, end)[0] == zlib.crc32(data[at:end])
        result += stream.decompress(data[at + 12:end])
        at = end + 4
    return result


class Recording(LabTest):
    @classmethod
    def prepare_lab(cls):
        cls.lab.install_agent("Gate", AGENT)
        cls.lab.run("node1", "groupadd", "-f", "muster-view")
        cls.lab.muster("node1", "--wait", "configure", "load", "update", "-", text=f"""
            primitive power stonith:fence_lab params pcmk_host_list="node1 node2 node3"
            # {SECRETS[4]}
            primitive db {GATE} params password={SECRETS[0]} op monitor interval=1s \\
                op start timeout=1h op stop timeout=1h
            primitive other {GATE} params password={SECRETS[6]} op monitor interval=1h \\
                meta target-role=Stopped \\
                health-check="http://ann:{SECRETS[7]}@localhost/?token={SECRETS[8]}"
            location first db 200: node3
            location second db 100: node2
            """)

    def past(self, live, *words, node="node1"):
        return self.tool(*words, "--at", live["now"], node=node)

    def assert_recorded(self, live, *words):
        done = self.past(live, "status", "--format", "json", *words)
        self.assertEqual(done.returncode, ["healthy", "degraded", "outage"].index(live["health"]),
                         done.stderr)
        self.assertEqual(difference(live, json.loads(done.stdout)), "")

    def assert_unknown(self, time, text, *words, node="node1"):
        done = self.tool("status", "--at", time, *words, node=node)
        self.assertEqual((done.returncode, done.stdout), (3, ""))
        self.assertIn(text, done.stderr)

    def test_a_failover_is_shown_and_explained_afterwards(self):
        before = self.status()
        simulated = self.good("simulate", "node-down", "node3")
        self.lab.run("node2", "touch", "/run/gate-db-start-shut")
        self.past(before, "status", node="node3")  # Waits until node3 has written that far.
        self.lab.cut("node3")
        self.lab.wait(lambda: self.resource("db")["pending"], "db starts on node2")
        during = self.status()
        self.lab.run("node2", "rm", "/run/gate-db-start-shut")
        self.lab.boot("node3")
        self.lab.wait_online()
        self.settle()

        self.assert_recorded(before)
        self.assert_recorded(during)
        self.assertEqual(self.past(before, "simulate", "node-down", "node3").stdout,
                         f"As of {before['now']}, from the recording of node1\n{simulated}")
        self.assertIn("Started on node3", self.past(before, "why", "db").stdout)
        self.assertRegex(self.past(during, "why", "db").stdout, "not on node3: .*(offline|down|fenced)")
        self.assertRegex(self.past(during, "status", "--classic").stdout, r"OFFLINE: \[ node3 \]")
        self.assertIn('start of resource "db" on node "node2"', self.good("replay", "--full"))
        self.past(self.status("node3"), "status", node="node3")
        self.assert_unknown(during["now"], "has a gap", node="node3")
        self.assertIn("of node3", self.past(before, "status", node="node3").stdout)
        for node in self.lab.nodes:
            self.lab.wait(lambda n=node: json.loads(self.good("replay", "--format", "json", node=n))["digests"],
                          "a digest is verified")

    def test_bad_input(self):
        self.assert_unknown("2d", "the oldest record is of")
        self.assert_unknown("2999-01-01 00:00", "the recording ends at")
        self.assert_unknown("now", "is not a recording", "--recording", "/etc/passwd")
        self.assert_unknown("now", "no recording found", "--recording", "/etc")
        self.assert_unknown("now", "No such file", "--recording", "/nowhere")
        for words in ("status --at teatime", "status --at 1s --watch", "why --recording /tmp",
                      "simulate --at now /etc/passwd", "status --at 1s --file /etc/passwd"):
            self.assertEqual(self.tool(*words.split()).returncode, 2, words)

    def test_a_truncated_copy_is_read_up_to_the_cut(self):
        live = self.status()
        self.assert_recorded(live)
        self.assert_recorded(self.status())
        self.lab.shell("node1", f"cp -r {DIRECTORY} /tmp/cut; truncate -s -3 $(ls /tmp/cut/* | tail -1)")
        done = self.tool("replay", "/tmp/cut")
        self.assertEqual(done.returncode, 4)
        self.assertIn("is truncated after", done.stderr)
        self.assert_recorded(live, "--recording", "/tmp/cut")
        self.assert_unknown("2999-01-01 00:00", "is truncated", "--recording", "/tmp/cut")

    def test_full_disk_pauses_only_the_recording(self):
        def notices():
            return [one["text"] for one in self.status("node2")["problems"] if one["what"] == "recorder"]

        self.lab.run("node2", "mount", "-t", "tmpfs", "-o", "size=64k", "full", DIRECTORY)
        self.assertIn("less than 16 MiB free", self.lab.wait(notices, "the notice")[0])
        self.good("--wait", "resource", "move", "db", "node2", "--stay", node="node2")
        paused = self.status("node2")
        self.assertEqual(self.resource("db")["nodes"], ["node2"])
        self.good("--wait", "resource", "clear", "db")
        self.lab.run("node2", "umount", "-l", DIRECTORY)
        self.lab.wait(lambda: not notices(), "recording resumes")
        self.assert_unknown(paused["now"], "has a gap", node="node2")
        self.good("why", "--at", "now", node="node2")

    def leave_secrets(self):
        """Returns the status after a failure, during a change of the password, and at the end."""
        self.lab.run("node3", "rm", "/run/gate-db")
        self.lab.wait(lambda: SECRETS[6] in json.dumps(self.status()), "the exit reason")
        self.settle()
        samples = [self.status()]
        self.good("--wait", "configure", "delete", "other")
        self.good("node", "status-attr", "node2", "set", "token", SECRETS[2])
        self.good("job", "submit", "--wait", "--", "true", f"-p{SECRETS[3]}")
        self.good("cluster", "update", "--yes", "--node", "node2", "--", "true", f"-p{SECRETS[5]}")
        self.shut("db", "stop")
        self.good("resource", "param", "db", "set", "password", SECRETS[1])
        self.lab.wait(lambda: self.resource("db")["pending"], "db restarts")
        samples.append(self.status())
        self.open("db", "stop")
        self.settle()
        self.lab.stop_daemon("node1")  # The next file has all of that in its checkpoint.
        self.lab.wait(lambda: not self.lab.processes("node1", "musterd"), "musterd exits")
        self.assert_recorded(samples[0])
        self.lab.start_daemon("node1")
        self.lab.wait_online()
        self.settle()
        return samples + [self.status()]

    def test_secrets_reach_neither_a_viewer_nor_a_report(self):
        samples = self.leave_secrets()
        at = samples[0]["now"]
        self.assertRegex(self.good("configure", "show", "other", "--at", at), "^primitive other ")
        for words in (f"status --at {at}", f"why db --at {at}", f"simulate --at {at} node-down node3",
                      f"api recorded at={at} name=cib"):
            done = self.lab.run("node1", *VIEWER, "muster", *words.split(), check=False)
            self.assertIn("db", done.stdout, done.stderr)
            # A viewer may read comments.
            self.assertNotIn("hunter2", (done.stdout + done.stderr).replace(SECRETS[4], ""))
        self.assertIn("as root", self.lab.run("node1", *VIEWER, "muster", "replay", check=False).stderr)

        self.good("report", "-o", "/tmp/report.tar.gz")
        root = self.lab.root("node1")
        original = b"".join(map(entries, sorted(glob.glob(f"{root}{DIRECTORY}/*"))[:-1]))
        self.assertEqual([one for one in SECRETS if one.encode() not in original], [])
        with tempfile.TemporaryDirectory() as top, tarfile.open(f"{root}/tmp/report.tar.gz") as archive:
            archive.extractall(top)
            report = glob.glob(f"{top}/*")[0]
            self.assertEqual(b"".join(map(entries, glob.glob(f"{report}/recording/*"))).count(b"hunter2"), 0)
            self.assertEqual([one.name for one in archive if one.isfile() for secret in SECRETS[7:]
                              if secret.encode() in archive.extractfile(one).read()], [])

            def elsewhere(*words):
                program = self.lab.shell("node1", "readlink -f $(command -v muster)").strip()
                return json.loads(subprocess.run([root + program, *words, "--format", "json"],
                                                 stdout=subprocess.PIPE, check=False).stdout)

            replay = elsewhere("replay", report)
            self.assertEqual(replay["problems"], [])
            self.assertGreater(replay["digests"], 0)
            for live in samples:
                past = elsewhere("status", "--at", live["now"], "--recording", report)
                self.assertTrue(past["recorded"]["redacted"])
                self.assertEqual([line for line in difference(live, past).splitlines()[2:]
                                  if line[0] in "+-" and "hunter2" not in line and "[removed]" not in line], [])
            self.assertEqual(elsewhere("simulate", "--at", samples[-1]["now"], "--recording", report)["actions"], [])
            largest = max(glob.glob(f"{report}/recording/*"), key=os.path.getsize)
            os.truncate(largest, os.path.getsize(largest) - 1)
            self.assertGreater(elsewhere("replay", largest)["events"], 0)


if __name__ == "__main__":
    run_tests()
