# SPDX-License-Identifier: GPL-2.0-or-later
"""What the guests boot: Debian's kernel, an initramfs, and an overlay copy of this machine.

apt downloads the packages from this machine's sources. They are only unpacked, never installed
here: sbd would reset this machine. They stay in /var/cache/muster-vm; remove it to get newer ones.
"""

import contextlib
import fcntl
import lzma
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Iterator, Sequence

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "lab"))
import booted

WAIT_S = 600
CACHE = Path("/var/cache/muster-vm")
BOOT_MODULES = "virtio_pci 9pnet_virtio 9p overlay virtio_blk virtio_net virtio_console crc32c_generic ext4".split()
READY = "test-shell: ready"
# One command per line in base64, answered by its output and "@@ STATUS".
SHELL = f"""exec </dev/ttyS1 >/dev/ttyS1 2>&1
stty raw -echo
echo "{READY}" >/dev/console
while read -r line; do
    echo "$line" | base64 -d >/run/command
    bash /run/command </dev/null >/run/output 2>&1
    status=$?
    cat /run/output
    printf '\\n@@ %s\\n' "$status"
done
"""
SHELL_UNIT = """[Unit]
After={target}
[Service]
Environment=HOME=/root LANG=C.UTF-8
WorkingDirectory=/root
ExecStart=/bin/sh /usr/local/lib/test-shell
[Install]
WantedBy=multi-user.target
"""
INSTALL = """set -e
printf '#!/bin/sh\\nexit 101\\n' >/usr/sbin/policy-rc.d
chmod +x /usr/sbin/policy-rc.d
mkdir -p /run/lock
cd /root
rm -f /var/lib/man-db/auto-update
DEBIAN_FRONTEND=noninteractive apt-get -qq -y -o Dpkg::Use-Pty=0 -o Dpkg::Options::=--force-unsafe-io \\
    -o Dir::Cache::archives=/mnt install --no-install-recommends $*
rm -rf /usr/sbin/policy-rc.d /etc/apt/sources.list* /var/lib/apt/lists/*
echo 'APT::Get::Assume-Yes "1";' >/etc/apt/apt.conf.d/99test
"""
BUSY_DIRECTORIES = ["etc", "usr/lib/systemd", "usr/lib/drbd", "usr/lib/ocf", "usr/lib/tmpfiles.d", "usr/libexec/muster",
                    "usr/share/dbus-1", "usr/lib/locale/C.utf8"]
BUSY_PROGRAMS = """/usr/lib/systemd/systemd /usr/local/lib/busybox /usr/lib/*/kronosnet/crypto_nss.so awk basename bash
    blkid cat corosync cut date dbus-daemon dirname drbdadm drbdmeta drbdsetup env expr findmnt grep id ip ln logger
    mkdir modprobe mount muster muster-guard musterd perl readlink rm rsync sed sh sleep systemctl systemd-run
    systemd-tmpfiles tr umount uname"""
# Writes an archive of the directories $1, and of the programs $2 with their libraries and symbolic links.
PACK = """PATH=/usr/sbin:/usr/bin
programs=$(which $2)
files=$(ldd $programs 2>&1 | grep -o '/[^ ]*\\.so[^ :]*' | sed 's|^/lib|/usr/lib|' | sort -u)
tar -c bin sbin lib lib64 $1 $({ realpath -s $programs $files; realpath $programs $files; } | cut -c2- | sort -u)
"""
# Emulation is slow: start little, and wait long.
TRIM = """set -e
cd "$1"
rm -rf .dockerenv var/log/journal etc/systemd/system/*.wants var/lib/pacemaker/cib/* etc/resolv.conf \\
    lib/systemd/system/multi-user.target.wants lib/systemd/system/timers.target.wants
find lib/systemd/system-generators ! -type d ! -name rpc-pipefs-generator -delete
find lib/systemd/system/sysinit.target.wants -type l ! -name '*journald*' ! -name '*tmpfiles*' -delete
: >etc/fstab
: >etc/resolv.conf
echo DefaultTimeoutStartSec=600 >>etc/systemd/system.conf
systemctl -q --root=. enable test-shell
systemctl -q --root=. set-default multi-user.target
"""


def run_on_host(*arguments: object) -> str:
    return subprocess.check_output(list(map(str, arguments)), stdin=subprocess.DEVNULL, text=True, timeout=WAIT_S)


def corosync_conf(names: Sequence[str], totem: str = "") -> str:
    nodes = "".join(f"node {{\nname: {name}\nnodeid: {n}\nring0_addr: 192.0.2.{n}\n}}\n"
                    for n, name in enumerate(names, 1))
    return (f"totem {{\nversion: 2\ncluster_name: vm\n{totem}}}\nnodelist {{\n{nodes}}}\n"
            f"quorum {{\nprovider: corosync_votequorum\ntwo_node: {int(len(names) == 2)}\n}}\n")


def list_modules(root: Path, names: Sequence[str]) -> list[str]:
    """Returns the files of kernel modules and of their dependencies, in the order of loading."""
    version = next(root.glob("lib/modules/*")).name
    listing = run_on_host("modprobe", "-d", root, "-S", version, "--show-depends", "-a", *names)
    return list(dict.fromkeys(re.findall(r"^insmod (\S+)", listing, re.M)))


def download(root: Path, packages: Sequence[str]) -> None:
    (root / "debs/partial").mkdir(parents=True)
    run_on_host("apt-get", "install", "-qq", "--download-only", "--reinstall", "--no-install-recommends",
                "-o", f"Dir::Cache::archives={root}/debs", "-o", "DPkg::Lock::Timeout=300", *packages)
    for name in "bin", "sbin", "lib":
        (root / "usr" / name).mkdir(parents=True)
        (root / name).symlink_to(f"usr/{name}")
    for deb in root.glob("debs/*.deb"):
        run_on_host("sh", "-c", 'dpkg-deb --fsys-tarfile "$1" | tar -x --keep-directory-symlink -C "$2"',
                    "sh", deb, root)
    shutil.rmtree(root / "debs")


def prepare_kernel(root: Path) -> None:
    """Emulation would spend seconds on decompressing the kernel, and on the types and signatures of modules."""
    kernel = next(root.glob("boot/vmlinuz-*"))
    packed = kernel.read_bytes()
    (root / "boot/vmlinux").write_bytes(lzma.LZMADecompressor().decompress(packed[packed.index(b"\xfd7zXZ\0"):]))
    run_on_host("depmod", "-b", root, kernel.name.partition("-")[2])
    for module in list_modules(root, [*BOOT_MODULES, "drbd", "autofs4"]):
        run_on_host("objcopy", "--remove-section=.BTF", module)


def unpack(packages: Sequence[str]) -> Path:
    """Returns a directory with the kernel, 'packages', and the dependencies that this machine lacks."""
    root = CACHE / "+".join(["kernel", *packages])
    CACHE.mkdir(exist_ok=True)
    with (CACHE / "lock").open("wb") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not root.exists():
            kernel = re.findall(r": (linux-image-\d\S+)", run_on_host("apt-cache", "depends", "linux-image-amd64"))
            if not kernel:
                sys.exit('package "linux-image-amd64" not found; run "apt-get update"')
            partial = CACHE / "partial"
            shutil.rmtree(partial, ignore_errors=True)
            download(partial, [kernel[0], "busybox-static", *packages])
            prepare_kernel(partial)
            partial.rename(root)
    return root


class Image:
    def __init__(self, directory: Path, packages: Sequence[str]) -> None:
        self.directory = directory
        self.unpacked = unpack(packages)
        self.files = booted.Machine()
        self.local = directory / "local"  # The initial contents of each guest's root disk.
        self.local.mkdir()

    def copy_to_disk(self) -> None:
        """Each use of a shared file waits for the host, so put the busiest ones on the guests' own disks."""
        upper = self.local / "upper"
        upper.mkdir()
        run_on_host("sh", "-c", 'chroot "$1" sh -c "$3" sh "$4" "$5" | tar -xC "$2"', "sh", self.files.root, upper,
                    PACK, " ".join(BUSY_DIRECTORIES), BUSY_PROGRAMS)
        for name in BUSY_DIRECTORIES:
            os.setxattr(upper / name, "trusted.overlay.opaque", b"y")

    def install(self, packages: Sequence[str]) -> None:
        """Installs packages into the image with apt, which the guests cannot use for lack of an uplink."""
        (CACHE / "archives/partial").mkdir(parents=True, exist_ok=True)
        run_on_host("systemd-nspawn", "-q", "--register=no", "--keep-unit", "--pipe", "-D", self.files.root,
                    f"--bind={CACHE}/archives:/mnt", f"--machine=image{os.getpid()}",
                    "sh", "-c", INSTALL, "sh", *packages)

    def make_initramfs(self) -> None:
        root = self.directory / "initramfs"
        (root / "modules").mkdir(parents=True)
        (root / "bin").mkdir()
        for number, module in enumerate(list_modules(self.unpacked, BOOT_MODULES)):
            shutil.copy(module, root / f"modules/{number:02}-{os.path.basename(module)}")
        shutil.copy(self.unpacked / "bin/busybox", root / "bin")
        shutil.copy(HERE / "init", root)
        (root / "init").chmod(0o755)
        run_on_host("sh", "-c", 'cd "$1" && find . | bin/busybox cpio -o -H newc >../initramfs.cpio', "sh", root)

    def finish(self, names: Sequence[str], target: str) -> None:
        """Guest N gets the Nth name, and accepts commands once systemd has reached 'target'."""
        self.files.write("usr/local/lib/test-shell", SHELL)
        self.files.write("etc/systemd/system/test-shell.service", SHELL_UNIT.format(target=target))
        self.files.write("etc/hosts", "127.0.0.1 localhost\n" + "".join(
            f"192.0.2.{number} {name}\n" for number, name in enumerate(names, 1)))
        run_on_host("sh", "-c", TRIM, "sh", self.files.root)


@contextlib.contextmanager
def prepare(packages: Sequence[str] = ()) -> Iterator[Image]:
    """The caller adds its files to the image, and then calls finish()."""
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with tempfile.TemporaryDirectory(prefix="muster-vm.", dir="/var/tmp") as directory:
        image = Image(Path(directory), packages)
        try:
            image.make_initramfs()
            image.files.make()
            yield image
        finally:
            image.files.end()
