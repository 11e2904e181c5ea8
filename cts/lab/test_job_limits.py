#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""What confines a job on its node: its cgroup, its declared needs, and PAM."""

import json
import os
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import Lab, LabTest, run_tests  # noqa: E402

# Prints the CPU quota of the calling process, in cgroup v1 or v2.
QUOTA = """cd /sys/fs/cgroup
cat cpu$(sed -En 's/^[0-9]+:cpu(,cpuacct)?://p' /proc/self/cgroup)/cpu.cfs_quota_us 2>/dev/null ||
    cut -d' ' -f1 .$(sed -n 's/^0:://p' /proc/self/cgroup)/cpu.max"""


class Jobs(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(1)

    @classmethod
    def prepare_lab(cls):
        cls.lab.muster("node1", "configure", "property", "stonith-enabled=false")
        cls.lab.muster("node1", "node", "utilization", "node1", "set", "cpu", "2")
        cls.lab.shell("node1", "useradd -d /tmp ann; useradd -d /tmp -e 2001-01-01 gone; "
                      "echo 'ann - nofile 77' >>/etc/security/limits.conf")

    def finish(self, *words):
        """Runs a job. Returns its exit status, its output and its description."""
        job = self.good("job", "submit", *words).strip()
        status = self.tool("job", "wait", job).returncode
        return status, self.tool("job", "output", job).stdout, self.good("job", "show", job)

    def load(self):
        return json.loads(self.good("api", "load"))["nodes"][0]

    def require_cgroups(self):
        if self.lab.wait(self.load, "the load is measured")["containment"] == "none":
            self.skipTest("this machine gives a lab no cgroups")


class Limits(Jobs):
    def test_declared_memory_is_a_limit(self):
        self.require_cgroups()
        command = ["--", "dd", "if=/dev/zero", "of=/dev/null", "bs=60M", "count=1"]
        declare = ["node", "utilization", "node1", "set", "memory"]
        self.assertEqual(self.finish("--need", "memory=100", *command)[0], 0)
        for capacity, need in ((0, "10"), (self.load()["memory_total_mib"], "10"), (64, "10M")):
            if capacity:
                self.good(*declare, str(capacity))
            status, _, shown = self.finish("--need", f"memory={need}", *command)
            self.assertNotEqual(status, 0)
            self.assertIn("out of memory: the job declares 10 MiB", shown)
        self.assertEqual(self.finish("--need", "memory=4", *command)[0], 0, "4 of 64 GiB")
        for need, status in (("4", 0), ("10M", 137)):
            self.good("--wait", "configure", "primitive", f"s{need}", "ocf:muster:schedule",
                      "params", "when=2199-01-01", f"command={' '.join(command[1:])}",
                      f"needs=memory={need}")
            self.assertEqual(self.tool("schedule", "run", "--wait", f"s{need}").returncode, status)

    def test_a_queue_needs_no_limits(self):
        submit = ["job", "submit", "--wait", "--queue", "reports", "--", "true"]
        done = self.tool(*submit)
        self.assertEqual(done.returncode, 0)
        self.assertIn("it has no limits", done.stderr)
        self.good("configure", "property", "job-queue-reports=at-once=1")
        self.assertEqual(self.tool(*submit).stderr, "")

    def test_limits_of_the_daemon_hold_unless_configured(self):
        self.lab.shell("node1", "useradd -l -d /tmp -u 100000 -G users bob; "
                       "prlimit --nofile=4000: --stack=33554432: --pid $(pgrep -ox musterd)")
        for entry, files in (("# bob - nofile 1024", 4000), ("1:99 - nofile 1024", 4000),
                             ("bob hard nofile 2000", 2000), ("* soft nofile 1024", 1024),
                             ("@users soft nofile 1024", 1024), ("9000: soft nofile 1024", 1024)):
            self.lab.shell("node1", f"echo '{entry}' >/etc/security/limits.d/test.conf")
            output = self.finish("--user", "bob", "--", "sh", "-c", "ulimit -n; ulimit -s; id -Gn")
            self.assertEqual(output[1].split(), [str(files), "32768", "bob", "users"], entry)

    def test_only_declared_cpu_is_a_limit_and_the_user_can_read_it(self):
        self.require_cgroups()
        command = ["--user", "ann", "--", "sh", "-c", QUOTA]
        self.assertEqual(self.finish("--need", "cpu=2", *command)[1], "200000\n")
        self.assertIn(self.finish(*command)[1], ("-1\n", "max\n"))

    def test_a_user_can_open_standard_output_by_name(self):
        script = "echo out >/dev/stdout; echo err >/dev/stderr"
        self.assertEqual(self.finish("--user", "ann", "--", "sh", "-c", script)[:2],
                         (0, "out\nerr\n"))

    def test_pam_applies_with_and_without_its_file(self):
        self.lab.shell("node1", "test -e /etc/pam.d/muster-job")
        for _ in ("installed", "built in"):
            self.assertEqual(self.finish("--user", "ann", "--", "sh", "-c", "ulimit -n; id -un")[1],
                             "77\nann\n")
            status, _, shown = self.finish("--user", "gone", "--", "touch", "/tmp/ran")
            self.assertNotEqual(status, 0)
            self.assertRegex(shown, 'PAM denies the account of user "gone" on node1: .*expired')
            self.lab.shell("node1", "test ! -e /tmp/ran && rm -f /etc/pam.d/muster-job")

    def test_no_process_outlives_a_killed_supervisor(self):
        self.require_cgroups()
        script = ("exec 9>/tmp/lock; flock -n 9 || exit 3; [ $MUSTER_JOB_TRY = 2 ] && exit; "
                  "env -i setsid sh -c 'sleep 999 &'; kill -9 $PPID; sleep 999")
        self.assertEqual(self.finish("--retries", "1", "--", "sh", "-c", script)[0], 0)
        find = "find /sys/fs/cgroup -name 'muster-job-*' || echo changing"
        self.lab.wait(lambda: not self.lab.shell("node1", find), "no cgroup is left")


class SmallNode(Jobs):
    @classmethod
    def make_lab(cls):
        return Lab(1, "--memory", "500")

    def are_counters_current(self):
        """The kernel's memory.stat can lag behind the usage by seconds, and the limit follows it."""
        for group in ".", "$(find . -name muster-jobs)":
            lines = self.lab.shell(
                "node1", f"cd /sys/fs/cgroup; cd memory; cd {group} && cat memory.stat && grep -H ."
                " memory.current memory.usage_in_bytes memory.kmem.usage_in_bytes", check=False)
            values = dict(line.replace(":", " ").split() for line in lines.splitlines())
            usage, *parts = (int(values.get(v2, values.get(v1, 0))) for v2, v1 in (
                ("memory.current", "memory.usage_in_bytes"), ("anon", "total_rss"),
                ("file", "total_cache"), ("kernel", "memory.kmem.usage_in_bytes")))
            if abs(usage - sum(parts)) > 8 << 20:
                return False
        return True

    def finish(self, *words):
        self.lab.wait(self.are_counters_current, "the kernel has updated its memory statistics")
        return super().finish(*words)

    def test_jobs_share_the_memory_that_services_leave(self):
        def allocate(mib):
            return self.finish("--", "sh", "-c", f"dd if=/dev/zero of=/dev/null bs={mib}M count=1; true")
        limit = "cat $(find /sys/fs/cgroup | grep -E 'muster-jobs/memory.(max|limit_in_bytes)$')"
        self.assertLess(int(self.finish("--", "sh", "-c", limit)[1]), 430 << 20)
        self.assertEqual(allocate(180)[0], 0)
        self.lab.shell("node1", "mount -t tmpfs service /mnt && fallocate -l 200M /mnt/cache")
        self.assertLess(int(self.finish("--", "sh", "-c", limit)[1]), 230 << 20)
        if self.lab.shell("node1", "tail -n +2 /proc/swaps") == "":
            status, _, shown = allocate(240)
            self.assertEqual(status, 137)
            self.assertIn("out of memory on node1", shown)
            self.lab.shell("node1", "rm /mnt/cache")
            fill = f"fallocate -l $(($({limit}) * 3 / 4)) /mnt/left"
            self.assertEqual(self.finish("--", "sh", "-c", fill)[0], 0)
            self.assertIn("remove their files", allocate(240)[2])
            self.lab.shell("node1", f"fallocate -l $(($({limit}) / 4 + (30 << 20))) /mnt/cache")
            self.assertIn("remove their files", self.finish("--", "true")[2])
        self.lab.shell("node1", "umount /mnt")
        self.assertEqual(allocate(180)[0], 0)

    def test_a_job_cannot_leave_shared_memory_full(self):
        self.lab.shell("node1", "mount -t tmpfs -o size=64M small /dev/shm")
        self.addCleanup(self.lab.shell, "node1", "umount -l /dev/shm")
        self.assertEqual(self.finish("--", "fallocate", "-l", "20M", "/dev/shm/earlier")[0], 0)
        for ending in ("exit 1", "true", "sleep 999"):
            status, _, shown = self.finish("--", "sh", "-c", "cd /dev/shm; mkdir -p own; echo >lock; "
                                           "fallocate -l 2M smaller; "
                                           f"cat /dev/zero >own/large; {ending}")
            self.assertNotEqual(status, 0)
            self.assertIn("filled /dev/shm on node1", shown)
            self.lab.shell("node1", "cd /dev/shm; test -s earlier -a -s lock -a -s smaller -a ! -s own/large")
        self.lab.shell("node1", "! cat /dev/zero >/dev/shm/service")
        self.assertEqual(self.finish("--", "true")[0], 0)

    def test_only_data_of_the_job_is_discarded(self):
        self.lab.shell("node1", "mount -t tmpfs -o size=64M small /dev/shm")
        self.addCleanup(self.lab.shell, "node1", "umount -l /dev/shm")
        script = ("cd /dev/shm; touch begun; until test -e go; do sleep 0.1; done; "
                  "head -c 17M /dev/zero >>mixed; fallocate -l 13M one; cat /dev/zero >two")
        job = self.good("job", "submit", "--", "sh", "-c", script).strip()
        self.lab.wait(lambda: "begun" in self.lab.shell("node1", "ls /dev/shm"), "the job runs")
        self.lab.shell("node1", "cd /dev/shm; head -c 20M /dev/zero >service; echo >mixed; touch go")
        self.assertNotEqual(self.tool("job", "wait", job).returncode, 0)
        self.assertEqual(self.lab.shell("node1", "cd /dev/shm; stat -c %s service mixed one two").split(),
                         [str(20 << 20), str((17 << 20) + 1), "0", "0"])


if __name__ == "__main__":
    run_tests()
