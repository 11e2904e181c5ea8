# SPDX-License-Identifier: GPL-2.0-or-later
"""What the guests boot: Debian's kernel, an initramfs, and an overlay copy of this machine.

apt downloads the packages from this machine's sources. They are only unpacked, never installed
here: sbd would reset this machine.
"""

import contextlib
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
BOOT_MODULES = "virtio_pci 9pnet_virtio 9p overlay virtio_blk virtio_net crc32c_generic ext4".split()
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


class Image:
    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.unpacked = directory / "unpacked"
        self.files = booted.Machine()

    def unpack(self, packages: Sequence[str]) -> None:
        """Unpacks the kernel, 'packages', and the dependencies that this machine lacks."""
        debs = self.directory / "debs"
        (debs / "partial").mkdir(parents=True)
        self.directory.chmod(0o755)  # apt downloads as an unprivileged user.
        kernel = re.findall(r": (linux-image-\d\S+)", run_on_host("apt-cache", "depends", "linux-image-amd64"))
        if not kernel:
            sys.exit('package "linux-image-amd64" not found; run "apt-get update"')
        run_on_host("apt-get", "install", "-qq", "--download-only", "--reinstall", "--no-install-recommends",
                    "-o", f"Dir::Cache::archives={debs}", "-o", "DPkg::Lock::Timeout=300",
                    kernel[0], "busybox-static", *packages)
        for name in "bin", "sbin", "lib":
            (self.unpacked / "usr" / name).mkdir(parents=True)
            (self.unpacked / name).symlink_to(f"usr/{name}")
        for deb in debs.glob("*.deb"):
            run_on_host("sh", "-c", 'dpkg-deb --fsys-tarfile "$1" | tar -x --keep-directory-symlink -C "$2"',
                        "sh", deb, self.unpacked)

    def make_initramfs(self) -> None:
        kernel = next(self.unpacked.glob("boot/vmlinuz-*"))
        version = kernel.name.partition("-")[2]
        kernel.rename(self.directory / "vmlinuz")
        run_on_host("depmod", "-b", self.unpacked, version)
        listing = run_on_host("modprobe", "-d", self.unpacked, "-S", version, "--show-depends", "-a", *BOOT_MODULES)
        root = self.directory / "initramfs"
        (root / "modules").mkdir(parents=True)
        (root / "bin").mkdir()
        for number, module in enumerate(dict.fromkeys(re.findall(r"^insmod (\S+)", listing, re.M))):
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
        image = Image(Path(directory))
        try:
            image.unpack(packages)
            image.make_initramfs()
            image.files.make()
            yield image
        finally:
            image.files.end()
