#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""ocf:muster:volume on a loop device that two nodes share."""

import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
import uuid

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import Lab, LabTest, run_tests  # noqa: E402

AGENT = "/usr/lib/ocf/resource.d/muster/volume"
ROOT = "/run/muster-volumes/files"
WWW, DB = "/run/site/www", "/run/site/db"
# A background process prints a line when it is ready.
IDLE = "sh -c 'echo; exec sleep 9999'"
PYTHON = "exec python3 -c 'import mmap, os, signal, socket; {}; print(flush=True); signal.pause()'"
HOLDERS = {
    "shell": f"cd {WWW}; trap '' TERM; exec {IDLE}",
    "daemon": f"trap '' TERM HUP; exec 3>{DB}/log; echo written >&3; exec {IDLE}",
    "deleted file": f"exec 3>{DB}/gone; rm {DB}/gone; exec {IDLE}",
    "program": f"cp /bin/dash {WWW}; exec {WWW}/dash -c 'echo; kill -STOP $$'",
    "mapping": f"echo x >{DB}/map;" + PYTHON.format(
        f'm = mmap.mmap(os.open("{DB}/map", os.O_RDWR), 0); os.closerange(3, 9)'),
    "socket": PYTHON.format(f's = socket.socket(socket.AF_UNIX); s.bind("{DB}/socket")'),
    "nested mount": f"mount -m -t tmpfs none '{WWW}/a b'; cd '{WWW}/a b'; exec {IDLE}",
    "other bind mount": f"mount -m --bind {DB} /run/site/other; cd /run/site/other; exec {IDLE}",
    "overlay": f"cd {DB}; mkdir l u w; mount -m -t overlay -o lowerdir=l,upperdir=u,workdir=w o m;"
               f"cd m; exec {IDLE}",
    "image": f"mkfs.ext4 -q {WWW}/image 2M >&2; mount -m -o loop {WWW}/image /run/site/image;"
             f"cd /run/site/image; exec {IDLE}",
    "container": f"cd {WWW}; exec unshare -m {IDLE}",
}
BYSTANDERS = {
    "similar path": f"mkdir -p {WWW}2; cd {WWW}2; exec {IDLE}",
    "private namespace": f"exec unshare -m {IDLE}",
    "sandbox": f"exec unshare -m --propagation slave {IDLE}",
    "hidden mount": f'exec unshare -m sh -ec "mount -t tmpfs none /run/site; exec {IDLE}"',
    "user namespace": f"exec unshare -Urm {IDLE}",
}


class Volume(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(2, token_ms=5000)

    def setUp(self):
        super().setUp()
        self.uuid = uuid.uuid4()
        with tempfile.NamedTemporaryFile() as file:
            file.truncate(32 << 20)
            self.device = subprocess.check_output(["losetup", "-f", "--show", file.name], text=True).strip()
        self.addCleanup(subprocess.run, ["losetup", "-d", self.device], check=False)
        self.sh(f"mount --make-shared /run; mkdir -p /run/seed/data{WWW} /run/seed/data{DB};"
                f"touch /run/seed/complete; mkfs.ext4 -q -U {self.uuid} -d /run/seed {self.device}")

    def sh(self, script, node="node1"):
        return self.lab.shell(node, f"set -e; {script}").strip()

    def call(self, action, code=0, node="node1", **params):
        params = {"device": self.device, "directories": f"{WWW} {DB}", **params}
        done = self.lab.run(node, "env", "OCF_RESOURCE_INSTANCE=files", "OCF_CHECK_LEVEL=10",
                            *(f"OCF_RESKEY_{name}={value}" for name, value in params.items()),
                            AGENT, action, check=False)
        self.assertEqual(done.returncode, code, f"{action} {params}: {done.stderr}")
        return done.stderr

    def stop(self):
        self.call("stop")
        os.close(os.open(self.device, os.O_RDONLY | os.O_EXCL))
        self.call("monitor", 7)

    def launch(self, script):
        return self.sh(f"rm -f /run/ready; mkfifo /run/ready; (cd /; {script}) </dev/null >/run/ready"
                       " 2>/run/errors & read -r _ </run/ready || ! cat /run/errors >&2 || exit; echo $!")

    def is_alive(self, pid):
        return bool(self.sh(f"readlink /proc/{pid}/exe || true"))

    def test_a_stop_terminates_only_the_holders(self):
        self.call("start")
        pids = {name: self.launch(script) for name, script in {**BYSTANDERS, **HOLDERS}.items()}
        self.sh("mount -m -t tmpfs none /run/tree; mount -m -t tmpfs none /run/tree/leaf;"
                f"mount -m --rbind /run/tree {WWW}/tree")
        self.stop()
        self.assertEqual({name for name, pid in pids.items() if self.is_alive(pid)}, set(BYSTANDERS))
        self.sh(f"mountpoint /run/tree/leaf; test -d {WWW}")
        self.call("start", node="node2", device=f"UUID={self.uuid}")
        self.assertEqual(self.sh(f"cat {DB}/log", "node2"), "written")
        self.call("stop", node="node2")

    def test_a_mount_point_with_files_of_its_own(self):
        self.sh(f"mkdir -p {WWW}; touch {WWW}/local")
        self.call("start")
        pids = [self.launch(BYSTANDERS[name]) for name in ("private namespace", "user namespace")]
        self.stop()
        self.assertEqual([self.is_alive(pid) for pid in pids], [True, False])
        self.sh(f"rm {WWW}/local")

    def test_a_stop_disables_a_swap_file(self):
        swap = f"{DB}/swap file"
        self.call("start")
        self.sh(f"umask 77; head -c 64K /dev/zero >'{swap}'; mkswap '{swap}'")
        done = self.lab.run("node1", "swapon", swap, check=False)
        self.stop()
        if done.returncode:
            self.skipTest(done.stderr)

    def test_a_full_volume_is_degraded(self):
        self.call("start")
        self.sh(f"! head -c 64M /dev/zero >{DB}/large")
        self.assertIn("delete files", self.call("monitor", 190, CRM_meta_interval=10000))
        self.call("monitor")
        self.sh(f"rm {DB}/large; sync -f {DB}")
        self.call("monitor", CRM_meta_interval=10000)
        self.stop()

    def test_it_is_mounted_once(self):
        self.call("start")
        self.call("start")
        self.assertEqual(self.sh(f"grep -c '^{self.device} ' /proc/mounts"), "3")
        self.assertIn("already in use", self.call("start", 1, "node2"))
        self.call("stop", node="node2")
        self.call("monitor")
        self.stop()
        self.sh(f"mount -m {self.device} /run/by-hand")
        self.call("monitor", 1)
        self.stop()

    def test_a_start_reads_no_outdated_cache(self):
        # A second loop device has its own cache, as another machine would.
        device = subprocess.check_output(["losetup", "-fb4096", "--show", self.device], text=True).strip()
        self.addCleanup(subprocess.run, ["losetup", "-d", device], check=False)
        self.sh(f"mkfs.ext4 -qF -b4096 -d /run/seed {self.device}")
        with open(device, "rb") as reader:
            reader.read()
            self.sh(f"debugfs -wR 'mkdir data{DB}/new' {self.device}")
            self.call("start", device=device)
        names = self.sh(f"ls {DB}")
        self.call("stop", device=device)
        self.assertEqual(names, "new")

    @unittest.skipUnless(shutil.which("rsync"), "rsync is not installed")
    def test_a_transfer_keeps_the_writes_of_a_failed_start(self):
        def run(action, command):
            task = {"action": action, "id": "files", "directories": ["/run/shop"], "units": ["shop.service"],
                    "device": self.device, "path": self.device, "ocf": "/usr/lib/ocf"}
            self.sh(f"PATH=/run/bin:/usr/libexec/muster:$PATH; cd /run/muster-data;"
                    f"echo '{json.dumps(task)}' >request; {command}")
        self.sh(f"debugfs -wR 'rm complete' {self.device}; mkdir /run/bin /run/shop /run/muster-data;"
                "echo old >/run/shop/file; install /dev/null /run/bin/systemctl")
        run("claim", "setup-data <request")
        # The lab has no systemd. This service runs a command at its first start, and then fails.
        for command, expected in ("cat", ["old"]), ("echo new >", ["new", "old"]):
            self.sh("touch /run/first; printf '%s\\n' '#!/bin/sh'"
                    " 'test $1 = start && rm /run/first || exec echo active'"
                    f" '{command} /run/shop/file; false' >/run/bin/systemctl")
            run("switch-in", "setup-data job || setup-data recover; test ! -e /run/first")
            self.assertCountEqual(self.sh("cat /run/shop*/file").split(), expected)
        self.assertEqual(self.sh("cat /run/shop/file"), "new")
        self.stop()

    def test_monitor(self):
        shutdown = f'import fcntl, os; fcntl.ioctl(os.open("{WWW}", 0), 0x8004587d, bytes(4))'
        for fault, code in ((f"fsfreeze -f {WWW}", 0), (f"umount {DB}", 1),
                            (f"mount -t tmpfs none {DB}", 1), (f"mount -o remount,ro {ROOT}", 1),
                            (f"cd {DB}; umount -l {WWW} {DB} {ROOT}", 1), (f"python3 -c '{shutdown}'", 1)):
            with self.subTest(fault):
                self.call("start")
                self.call("monitor")
                self.launch(f"{fault}; exec {IDLE}")
                self.call("monitor", code)
                self.stop()

    def test_validation_finds_missing_storage(self):
        self.call("validate-all", device=f"UUID={self.uuid}")
        self.call("validate-all", 5, device=f"UUID={uuid.uuid4()}")
        self.call("validate-all", 5, device="", source="nas:/export")

    def test_bad_input_fails_only_the_start(self):
        for code, params in ((1, {"device": "/dev/missing"}), (1, {"directories": "/run/site/new"}),
                             (6, {"device": ""}), (6, {"device": "disk"}), (6, {"source": "nas:/a"}),
                             (6, {"directories": "www"}), (6, {"directories": f"{WWW} {WWW}/a"}),
                             (6, {"CRM_meta_clone_max": 2})):
            self.call("monitor", 7, **params)
            self.call("start", code, **params)
            self.call("stop", **params)
        self.sh(f"mount -m {self.device} /run/foreign; rm /run/foreign/complete")
        self.call("start", 1)
        self.call("stop")
        self.sh("umount /run/foreign")
        self.assertIn("no complete copy", self.call("start", 1))
        self.stop()

    def test_a_node_without_the_storage_recovers_by_itself(self):
        def wait_on(node):
            self.lab.wait(lambda: self.sh("ls /run/muster-volumes || true", node).split() == ["disk", "nas"],
                          f"the volumes are on {node}")
        attach = f"mount -m -t tmpfs nas:/export /run/nas; ln -s {self.device} /run/disk"
        self.sh(attach)
        self.good("configure", "load", "update", "-", text=f"""
primitive power stonith:fence_lab params pcmk_host_list="node1 node2"
primitive disk ocf:muster:volume params device=/run/disk directories={WWW} meta failure-backoff=1s
primitive nas ocf:muster:volume params source=nas:/export directories=/run/nas meta failure-backoff=1s
""" + "".join(f"location {name}-home {name} 100: node1\n" for name in ("disk", "nas")))
        wait_on("node1")
        self.good("configure", "load", "update", "--force", "-", text="node node1 attributes standby=on")
        for reason in "/run/disk not found", "is not on nas:/export":
            self.lab.wait(lambda: reason in str(self.status()), reason)
        self.sh(attach, "node2")
        wait_on("node2")
        self.settle()
        self.good("resource", "stop", "disk", "nas")
        self.assertEqual(self.lab.events("power-confirmed"), [])


if __name__ == "__main__":
    run_tests()
