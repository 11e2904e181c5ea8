#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""muster protect --data and its unprotect, on two booted machines that share a loop device.

The tests build on one another. A hook is a script that runs once, at a step of the command."""

import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import booted  # noqa: E402
from lab import SKIPPED, run_tests  # noqa: E402

SHOP = "muster protect shop --yes"
DATA = "--data /srv/db --data /srv/www/"
PROTECT = f"{SHOP} {DATA} --disk /dev/shared"
UNPROTECT = "muster unprotect shop --yes"
AS_HELPER = "setpriv --reuid helper --regid helper --init-groups"
SWAP = "cd /srv/db; mv a c; mv b a; mv c b"
KILL_JOB = "systemctl kill -s KILL muster-data"
FILES = {
    "etc/systemd/system/shop.service": """[Unit]
StartLimitIntervalSec=0
[Service]
ExecStartPre=/bin/sh /opt/hook unit-start
ExecStart=/usr/bin/python3 -S /opt/shop
ExecStopPost=/bin/sh /opt/hook unit-stop
Type=forking
TimeoutStopSec=25
[Install]
WantedBy=multi-user.target
""",
    **{f"etc/systemd/system/{unit}.service":
       f"[Service]\nType=notify\nFileDescriptorStoreMax=1\nExecStart=/usr/bin/python3 -S /opt/store {path}\n"
       for unit, path in (("muster-storer", "/dev/null"), ("storer", "/srv/db"))},
    "etc/systemd/system/bound.service":
        "[Unit]\nBindsTo=storer.service\nAfter=storer.service\n[Service]\nExecStart=/bin/sleep infinity\n",
    # Only systemd keeps the file open.
    "opt/store": """import os, signal, socket, sys
link = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
link.connect(os.environ["NOTIFY_SOCKET"])
fd = os.open(sys.argv[1], os.O_RDONLY)
socket.send_fds(link, [b"FDSTORE=1"], [fd])
os.close(fd)
link.send(b"READY=1")
signal.pause()
""",
    "opt/hook": "! mv /run/hook-$1 /run/ran-$1 2>/dev/null || sh -e /run/ran-$1 >&2\n",
    # The page is dirty from the start, so the write at the stop changes no time by itself.
    "opt/shop": """import mmap, os, signal
page = mmap.mmap(os.open("/srv/db/mapped", os.O_RDWR), 0)
page[0] += 1
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM])
if not os.fork():
    signal.sigwait([signal.SIGTERM])
    page[1] += 1
""",
    "opt/fill": r"""import os, struct
os.system('''mkdir -p /srv/db/a /srv/db/b /srv/www; cd /srv/db; truncate -s 2 mapped
    echo a >a/file; echo b >b/file; touch -r a/file b/file; echo 1 >same; echo x >linked; echo y >pair
    echo 1 >a/g; echo 2 >a/h; echo 3 >b/g; ln b/g b/h
    ln linked /srv/www/linked; ln pair twin; ln -s /nowhere symbolic; mkfifo fifo
    truncate -s 300M sparse; echo end >>sparse; echo x >"$(printf 'odd\\n\\377')"
    head -c 20M /dev/urandom >bulk; chown -hR shop:shop .; chmod 2750 .; chmod 4711 same''')
acl = struct.pack("<I" + "HHi" * 5, 2, 1, 7, -1, 2, 5, 4242, 4, 5, -1, 16, 5, -1, 32, 0, -1)
os.setxattr("/srv/db/linked", "system.posix_acl_access", acl)
os.setxattr("/srv/www", "system.posix_acl_default", acl)
os.setxattr("/srv/db/same", "user.color", b"green")
""",
    "opt/describe": """import glob, os, stat, zlib
for path in sorted(glob.glob("/srv/db/**", recursive=True) + glob.glob("/srv/www/**", recursive=True)):
    one = os.lstat(path)
    facts = [path, one.st_mode, one.st_uid, one.st_gid, one.st_mtime_ns]
    if stat.S_ISLNK(one.st_mode):
        facts.append(os.readlink(path))
    else:
        facts += [(name, os.getxattr(path, name)) for name in sorted(os.listxattr(path))]
    if stat.S_ISREG(one.st_mode):
        with open(path, "rb") as file:
            file.seek(max(0, one.st_size - (20 << 20)))
            facts += [one.st_size, one.st_nlink, one.st_blocks >> 11, zlib.crc32(file.read())]
    if path != "/srv/db/mapped":
        print(ascii(facts))
""",
    # None of these changes alters a size or a modification time.
    "opt/change": """cd /srv/db; touch -r same /run/time; echo $(($(cat same) + 1)) >same; touch -r /run/time same
mv a c; mv b a; mv c b; cp -p twin new; mv new twin; python3 -S /opt/describe >/run/expected
""",
    # The kernel of a test machine might have no NFS server, so this serves an empty directory.
    "opt/filer": """import ctypes, os, struct
fd = os.open("/dev/fuse", os.O_RDWR)
assert not ctypes.CDLL(None).mount(b"filer:/share", b"/srv/net", b"fuse.glusterfs", 0,
                                   b"fd=%d,rootmode=40000,user_id=0,group_id=0" % fd)
INIT, GETATTR, STATFS = 26, 3, 17
REPLIES = {INIT: struct.pack("II16x", 7, 22), GETATTR: struct.pack("16xQ52xII20x", 1, 0o40755, 2), STATFS: bytes(80)}
while True:
    code, unique = struct.unpack_from("4xIQ", os.read(fd, 1 << 20))
    reply = REPLIES.get(code, b"")
    os.write(fd, struct.pack("IiQ", 16 + len(reply), 0 if reply else -38, unique) + reply)
""",
}
WRAPPERS = {
    "usr/bin/rsync": """#!/bin/sh
test "$1" != --version || exec $0.real "$@"
sh /opt/hook before-rsync; $0.real "$@" && sh /opt/hook rsync
""",
    "usr/libexec/muster/setup-data": """#!/bin/sh
read -r task; printf %s "$task" | $0.real; action=${task#*'"action":"'}; sh /opt/hook "${action%%'"'*}"
""",
    "usr/lib/ocf/resource.d/muster/volume": '#!/bin/sh\n$0.real "$@" && sh /opt/hook volume-$1\n',
}


class Data(unittest.TestCase):
    @classmethod
    def attach(cls, name, megabytes, *machines):
        """The device disappears with this process."""
        with tempfile.NamedTemporaryFile(dir="/var/tmp") as file:
            file.truncate(megabytes << 20)
            device = subprocess.check_output(["losetup", "-f", "--show", file.name], text=True).strip()
        cls.addClassCleanup(os.close, os.open(device, os.O_RDONLY))
        subprocess.run(["losetup", "-d", device], check=True)
        for machine in machines:
            machine.run(f"mknod {device} b 7 {os.minor(os.stat(device).st_rdev)}; ln -s {device} /dev/{name}")

    @classmethod
    def setUpClass(cls):
        _, (cls.one, cls.two) = booted.boot_cluster(2, cls.addClassCleanup, FILES)
        cls.attach("shared", 64, cls.one, cls.two)
        cls.attach("small", 24, cls.one, cls.two)
        for machine in cls.one, cls.two:
            cls.attach("own", 64, machine)
            for path, text in WRAPPERS.items():
                machine.run(f"cp /{path} /{path}.real")
                machine.write(path, text)
            machine.run("useradd -u 4000 shop")
        cls.one.run("python3 /opt/fill; python3 /opt/describe >/run/expected; systemctl enable --now shop")

    def refused(self, command, reason, machine=None):
        self.assertIn(reason, (machine or self.one).run(f"{command} 2>&1; test $? != 0"))

    def hook(self, step, script, machine=None):
        (machine or self.one).run(f"cat >/run/hook-{step} <<'END'\n{script}\nEND")

    def kill_at(self, step, command, machine=None):
        self.hook(step, "kill -KILL $(cat /run/command)", machine)
        (machine or self.one).run(f"sh -c 'echo $$ >/run/command; exec {command}'; test $? = 137")

    def assert_serves(self, machine, is_mounted, describer=None):
        machine.wait("! test -e /run/muster-data/job", "the end of the transfer")
        self.assertEqual(machine.run("systemctl is-active shop"), "active")
        self.assertEqual(machine.run("grep -c ' /srv/[dw]' /proc/mounts", check=False), "2" if is_mounted else "0")
        self.assertEqual(machine.run("python3 -S /opt/describe"), (describer or machine).run("cat /run/expected"))
        starts, stops = map(int, machine.run("od -An -tu1 /srv/db/mapped").split())
        self.assertEqual(starts, stops + 1)

    def test_1_bad_input_changes_nothing(self):
        self.refused(PROTECT, "fencing")
        self.one.run("muster --wait configure primitive power stonith:fence_dummy params pcmk_host_list=node1,node2")
        self.one.run("ln -s db /srv/link; ln -s shared /dev/lonely; useradd -G muster helper;"
                     " useradd -G muster-view viewer")
        state = "muster configure show; cksum </dev/shared; systemctl show shop -p MainPID; ls /srv"
        before = self.one.run(state)
        for arguments, reason in (
                ("--disk /dev/shared", "missing argument"), (DATA, "with --disk"), ("--data srv", "invalid value"),
                ("--data /var/lib", "every node needs it"), (f"{DATA} --data /srv/db/a", "nested"),
                ("--data /srv/link --disk /dev/shared", 'specify "/srv/db"'),
                ("--data /srv/typo --disk /dev/shared", '"/srv/typo" not found on any node'),
                ("--data /srv/typo --disk /dev/typo", '"/srv/typo" not found on any node'),
                (f"{DATA} --disk /dev/shared --stateless", "cannot be stateless; omit --stateless"),
                (f"{DATA} --disk /dev/lonely", '"node2": block device "/dev/lonely" not found'),
                (f"{DATA} --disk /dev/small", "too small"),
                (f"{DATA} --disk /dev/own --disk-type shared", "is not the same device")):
            with self.subTest(arguments):
                self.refused(f"{SHOP} {arguments}", reason)
        self.refused(f"runuser -u viewer -- {PROTECT}", "permission denied")
        self.refused(f"cd /srv/db/a; {PROTECT}", "working directory")
        own = f"{SHOP} {DATA} --disk /dev/own --disk-type shared"
        for fault, command, reason, repair in (
                ("mkfs.ext4 -q /dev/own", own, '"node2" has a signature (ext4)', "blkid -p /dev/own"),
                ("mount /dev/own /mnt", own, '"node2" is in use', "umount /mnt"),
                ("usermod -u 4001 shop", PROTECT, "usermod -u 4000 shop", "usermod -u 4000 shop"),
                ("mkdir -p /srv/db/in; mount -t tmpfs none /srv/db/in", PROTECT, "contains the mount point",
                 "umount /srv/db/in")):
            with self.subTest(fault):
                self.two.run(fault)
                self.refused(command, reason)
                self.two.run(repair)
        steps = json.loads(self.one.run(f"{PROTECT} --dry-run --format json"))["steps"]
        self.assertIn("node1: overwrite the shared disk /dev/shared", "".join(one["text"] for one in steps))
        self.assertEqual(self.one.run(f"{PROTECT} --dry-run 2>/dev/null").splitlines()[-len(steps):],
                         [one["text"] for one in steps])
        self.assertEqual(self.one.run(state), before)

    def test_2_a_failure_leaves_the_service_on_its_originals(self):
        self.kill_at("write-token", PROTECT)
        self.hook("rsync", "until grep 'copied .* MiB' /run/output; do sleep 0.2; done\n"
                           "kill $(cat /run/command); sleep infinity")
        self.one.run(f"{PROTECT} >/run/output 2>&1 & echo $! >/run/command; wait $!; test $? = 143")
        self.one.run("! grep muster-data /proc/mounts")
        self.kill_at("copy-in", PROTECT)
        self.hook("unit-stop", "head -c 64M /dev/urandom >/srv/www/late")
        self.refused(PROTECT, "No space left")
        self.one.run("rm /srv/www/late; python3 /opt/describe >/run/expected")
        self.assert_serves(self.one, False)
        self.refused(f"exec 3>>/srv/db/same; {PROTECT}", '"/srv/db/same" open for writing')
        # As after a power cut, no recovery runs. The originals have been renamed by now.
        self.hook("volume-start", f"rm /run/muster-data/request; {KILL_JOB}")
        self.refused(PROTECT, "might be stopped")
        self.hook("unit-stop", "echo false >/run/hook-unit-start")
        self.refused(PROTECT, "still uses its original directories", self.two)
        self.assert_serves(self.one, False)

    def test_3_a_killed_command_is_undone(self):
        self.hook("unit-stop", "sh /opt/change")
        self.hook("rsync", "systemd-run -pType=forking unshare -m setsid -f sleep infinity")
        self.kill_at("switch-in", f"{AS_HELPER} {PROTECT}")
        self.assert_serves(self.one, True)
        self.one.run("! runuser -u viewer cat /run/muster-data.lock")
        self.refused(f"{PROTECT} --nodes node2", 'mounted on node "node1"', self.two)
        self.hook("unit-stop", "sh /opt/change")
        self.hook("await", "false")
        self.assertNotIn("unchanged", json.loads(self.two.run(f"{UNPROTECT} --format json 2>/run/errors")))
        self.assertIn("retrying", self.two.run("cat /run/errors"))
        self.assert_serves(self.one, False)
        self.refused(UNPROTECT, "not found")
        self.refused(PROTECT, "has a signature")
        self.one.run("wipefs --all /dev/shared")

    def test_4_a_protected_service_gets_a_disk(self):
        self.one.run(f"{SHOP} --ip 192.0.2.10 --force")
        self.hook("claim", "while test -e /run/ran-claim; do sleep 0.1; done; kill -KILL $(cat /run/command)")
        self.one.run(f"rm -f /run/ran-claim; {PROTECT} >/dev/null 2>&1 & echo $! >/run/command")
        self.one.wait("test -e /run/ran-claim", "the first command")
        self.refused(PROTECT, 'is running on node "node1"', self.two)
        self.refused(f"{AS_HELPER} {UNPROTECT}", 'is running on node "node1"')
        self.one.run("rm /run/ran-claim; flock /run/muster-data.lock true")

        count = "awk '/^rchar/ { print $2 }' /proc/$(systemctl show --value -p MainPID muster-data)/io"
        self.hook("unit-stop", f"sh /opt/change; {count} >/run/read")
        self.hook("unit-start", f"{count} >>/run/read")
        # In each pass before the stop, rsync reports a file that has shrunk.
        self.hook("rsync", "systemctl -q is-active shop || exit 0; cp /run/ran-rsync /run/hook-rsync; exit 23")
        for step in "require", "unclaim":
            self.kill_at(step, f"{AS_HELPER} {PROTECT}")
        self.two.run("rm -f /etc/systemd/system/shop.service.d/*")
        self.assertFalse(json.loads(self.two.run(f"{PROTECT} --dry-run --format json")).get("unchanged"))
        self.two.run(f"{PROTECT} --wait")
        self.assert_serves(self.one, True)
        at_stop, at_start = map(int, self.one.run("cat /run/read").split())
        self.assertLess(at_start - at_stop, 10 << 20, "the last copy has read the unchanged file")
        self.assertEqual(self.one.run("cat /srv/db.before-muster/same /srv/db.before-muster.2/same"), "2\n4")
        self.assertEqual(*map(int, self.one.run(  # The commit has caused no second restart.
            "od -An -j1 -tu1 /srv/db/mapped; od -An -j1 -tu1 /srv/db.before-muster.2/mapped").split()))
        self.assertIn("nothing to change", self.one.run(f"{PROTECT} 2>&1"))
        self.refused(f"{PROTECT} --data /srv/more", "cannot add directory")
        self.refused(f"{SHOP} {DATA} --disk /dev/small", "not the existing volume")
        self.refused(f"cd /srv/www; {UNPROTECT}", "working directory")
        self.assertIn("leave their data on its disk", self.one.run("muster cluster destroy --all --dry-run"))

    def test_5_the_data_moves_and_returns(self):
        # A package upgrade on the standby writes to the bare directory, and starts the unit.
        self.two.run("muster --wait resource maintenance shop on && echo new >/srv/db/upgrade && systemctl start shop"
                     " && ! systemctl is-active shop && muster --wait resource maintenance shop off")
        self.one.run("systemd-run -u stray --socket-property=ListenStream=/run/muster-volumes/shop-data/socket true")
        essential = self.one.run("systemctl start muster-storer bound && systemctl show -p MainPID muster-storer")
        self.two.run("muster --wait resource move shop node2")
        self.one.run("! systemctl is-active stray.socket")
        self.one.wait("systemctl is-active bound", "the restart of the unit that had stored a descriptor")
        self.assertEqual(self.one.run("systemctl stop storer; systemctl show -p MainPID muster-storer"), essential)
        self.assert_serves(self.two, True, self.one)
        self.assertNotIn("/dev/loop", self.one.run("grep 'srv\\|muster-[dv]' /proc/mounts", check=False))
        self.kill_at("copy-out", UNPROTECT, self.two)
        self.hook("unit-stop", KILL_JOB, self.two)
        self.refused(UNPROTECT, "still uses its volume")
        self.assert_serves(self.two, True, self.one)
        self.hook("unit-stop", "sh /opt/change", self.two)
        self.hook("volume-stop", KILL_JOB, self.two)
        self.one.run("muster resource meta shop-service set maintenance false")
        self.kill_at("switch-out", UNPROTECT, self.two)
        resources = json.loads(self.one.run("muster api status"))["resources"]
        self.assertEqual([one["managed"] for one in resources if one["id"] == "shop-service"], [False])
        self.refused(PROTECT, 'first run "muster unprotect shop"')
        self.kill_at("release", UNPROTECT, self.two)
        self.one.run(f"{AS_HELPER} {UNPROTECT} --wait")
        self.assert_serves(self.two, False)
        self.assertEqual(self.two.run("cat /srv/db.before-muster/upgrade; systemctl is-enabled shop"), "new\nenabled")
        self.assertNotIn("shop", self.one.run("muster configure show"))
        for machine in self.one, self.two:
            self.assertEqual(machine.run("ls -d /.muster-* /var/lib/muster-data/* /etc/systemd/system/shop.service.d",
                                         check=False), "")

    @unittest.skipUnless(os.path.exists("/dev/fuse"), "the kernel has no FUSE")
    def test_6_a_network_file_system(self):
        command = "muster protect test-good --data /srv/net --yes"
        process = "systemctl show --value -p MainPID test-good"
        pid = self.one.run("mknod /dev/fuse c 10 229; mkdir /srv/net; systemd-run python3 /opt/filer;"
                           f" systemctl start test-good; {process}")
        self.one.wait("grep filer /proc/mounts", "the mount")
        self.refused(f"{command} --disk /dev/small", "omit --disk")
        self.refused(command, '"node2" does not have the directories on filer:/share')
        self.one.run(f"{command} --force")
        self.assertRegex(self.one.run("muster configure show test-good-data"), 'source="?filer:/share')
        self.one.run("muster unprotect test-good --yes --wait; grep filer /proc/mounts")
        self.assertEqual(self.one.run(process), pid)

    def test_7_changes_during_the_copy(self):
        self.two.run("wipefs --all /dev/shared")
        for delay, command in (61, PROTECT), (62, UNPROTECT):
            revision = json.loads(self.two.run("muster api revisions"))["current"]
            self.hook("before-rsync", SWAP, self.two)
            self.hook("rsync", f"{SWAP}; python3 -S /opt/describe >/run/expected;"
                               f" muster configure property cluster-delay={delay}", self.two)
            self.two.run(f"{command} --wait --if-revision {revision} && muster configure show | grep delay={delay}")
            self.assert_serves(self.two, command == PROTECT)
        self.assertIn("blk-availability.service", self.two.run("systemctl show -p After musterd"))


if __name__ == "__main__":
    if not all(map(shutil.which, ("systemd-nspawn", "rsync"))) or not os.access("/dev/loop-control", os.W_OK):
        print("systemd-nspawn or rsync is not installed, or there are no loop devices")
        sys.exit(SKIPPED)
    run_tests()
