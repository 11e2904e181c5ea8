# SPDX-License-Identifier: GPL-2.0-or-later
"""A cluster of two guests with power fencing and real DRBD, which runs the installation MUSTER_TREE.

The process that calls start_pair() enters the guests' network as 192.0.2.254, so clients cost no
emulation. It is also the fence device, and no cut link separates it from a guest.
"""

import contextlib
import ctypes
import json
import os
import re
import shutil
import socket
import socketserver
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path
from typing import Any, Iterator, Optional, Sequence, TextIO

from guest_image import HERE, READY, WAIT_S, Image, corosync_conf, prepare, run_on_host
from guests import BRIDGE, NAMESPACE, Guest, ip, network

NAMES = ("node1", "node2")
HOST = "192.0.2.254"
FENCE_PORT = 623
SHELL_PORT = 514
OBSERVER_PORT = 515
# Unlike the serial shell, this one runs commands concurrently.
LISTENER = f"""mount -t 9p -o trans=virtio,version=9p2000.L,msize=512000 host /host
perl /usr/local/lib/test-observer {OBSERVER_PORT} &
echo "{READY}" >/dev/console
exec /usr/local/lib/busybox nc -ll -p {SHELL_PORT} -e /usr/bin/env --default-signal bash /usr/local/lib/test-command
"""
COMMAND = """IFS= read -r -d '' command
(eval "$command") </dev/null 2>&1
printf '\\0%s\\n' $?
"""
# Polling with commands would cost more CPU time than the cluster. So would Perl's module for the constants.
OBSERVER = r"""my ($unix, $inet, $stream, $request) = (1, 2, 1, '{"request": "status"}');
$SIG{PIPE} = "IGNORE";
socket(SERVER, $inet, $stream, 0) && bind(SERVER, pack("Snx12", $inet, shift)) && listen(SERVER, 5) or die $!;
while (accept(LINK, SERVER)) {
    if (<LINK> eq "drbd\n") {
        print LINK <SOURCE> if open(SOURCE, "/proc/drbd");
    } elsif (socket(SOURCE, $unix, $stream, 0) && connect(SOURCE, pack("SZ*", $unix, "/run/muster/musterd.sock"))) {
        syswrite(SOURCE, pack("a4 V V/a", "MUS1", 1, $request));
        print LINK $reply if read(SOURCE, $header, 12) && read(SOURCE, $reply, unpack("x8 V", $header));
    }
    close(SOURCE);
    close(LINK);
}
"""
# By default the token circles 30 times after each message, which is most of the cost of an idle guest.
TOTEM = "join: 500\nseqno_unchanged_const: 1\n"
# Kronosnet's threads and encryption take a third of the CPU time. Joining a node and copying files need them.
PLAIN_UDP = "transport: udpu\ncrypto_cipher: none\ncrypto_hash: none\n"
KRONOSNET = """crypto_cipher: aes128
crypto_hash: sha1
interface {
linknumber: 0
knet_ping_interval: 1000
knet_ping_timeout: 6000
knet_pong_count: 1
}
"""
LOGGING = "logging {\nsyslog_priority: warning\n}\n"
# The resource defaults are those of "muster cluster init", which would cost more than the boot.
CONFIGURATION = """primitive power stonith:fence_pair params pcmk_host_list=node1,node2
rsc_defaults resource-stickiness=1 migration-threshold=3 failure-backoff=10s
op_defaults timeout=120s
property pe-input-series-max=0
"""
FILES = {
    "etc/corosync/authkey": os.urandom(128).hex(),
    "etc/modprobe.d/test.conf": "blacklist sctp\nblacklist crc32c_intel\n",
    "usr/local/lib/test-shell": LISTENER,
    "usr/local/lib/test-command": COMMAND,
    "usr/local/lib/test-observer": OBSERVER,
    "etc/systemd/system/musterd.service.d/slow.conf": "[Service]\nWatchdogSec=0\nTimeoutStartSec=600\n"
                                                      "Environment=SYSTEMD_BUS_TIMEOUT=600\n",
    # Locking its memory takes Corosync longer than the rest of its start.
    "etc/systemd/system/corosync.service.d/slow.conf":
        "[Service]\nPrivateTmp=no\nCapabilityBoundingSet=~CAP_IPC_LOCK CAP_SYS_RESOURCE\n",
    # If a slow reload delays its authentication, systemd never connects to D-Bus again.
    "etc/dbus-1/system.d/slow.conf": '<busconfig><limit name="auth_timeout">600000</limit></busconfig>\n',
    # The journal must survive a power cut.
    "etc/systemd/journald.conf.d/test.conf":
        "[Journal]\nStorage=volatile\nCompress=no\nReadKMsg=no\nForwardToConsole=yes\nTTYPath=/dev/hvc0\n",
}
ADJUST = """set -e
cd "$1"
tar -C "$2" -c . | tar -x --keep-directory-symlink --no-overwrite-dir
systemd-sysusers --root="$1" 2>/dev/null
mkdir -p host var/lib/drbd
systemctl -q --root=. enable musterd
ln -s /lib/systemd/system/corosync.service etc/systemd/system/multi-user.target.wants
(cd usr/lib/tmpfiles.d && rm -f systemd* journal* x11* home* man-db* provision* static* tmp.conf var.conf)
rm -f var/lib/dbus/machine-id \\
    lib/systemd/system/sysinit.target.wants/*setup-dev* lib/systemd/system/local-fs.target.wants/*
find lib/systemd/system/sockets.target.wants -type l ! -name '*journald*' ! -name 'dbus*' -delete
# Each unit that another one mentions makes every reload slower.
cd lib/systemd/system
rm -rf initrd* rescue* emergency* graphical* runlevel* remote-* *setup*.target *machines* docker.* containerd.* \\
    systemd-fsck* systemd-pcr* systemd-re[mp]* systemd-sys[eu]* systemd-update* time-* syslog.socket *-audit.socket \\
    corosync-q* dbus-org* default.target
"""
CUTS = {"all": "drop", "mirror": "tcp dport 7788-7799 drop; tcp sport 7788-7799 drop", "none": ""}


def enter_network(namespace: str) -> None:
    """Threads that already run stay outside."""
    with open(f"/run/netns/{namespace}", "rb") as file:
        if ctypes.CDLL(None, use_errno=True).setns(file.fileno(), 0):
            raise OSError(ctypes.get_errno(), f'cannot enter the network namespace "{namespace}"')


def execute(number: int, command: str, echo: Optional[TextIO] = None) -> tuple[int, str]:
    """Returns the exit status and the output of a shell command. The status is 255 if the guest is lost."""
    output = ""
    try:
        with socket.create_connection((f"192.0.2.{number}", SHELL_PORT), WAIT_S) as link:
            link.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
            for option in socket.TCP_KEEPIDLE, socket.TCP_KEEPINTVL:
                link.setsockopt(socket.IPPROTO_TCP, option, 3)
            link.sendall(command.encode() + b"\0")
            for line in link.makefile(errors="replace"):
                end = re.search(r"\0(\d+)\n", line)
                text = line[:end.start()] if end else line
                output += text
                if echo:
                    print(text, end="", file=echo, flush=True)
                if end:
                    return int(end[1]), output.strip()
    except OSError as error:
        output += f"\n{error}"
    return 255, output


class Node(Guest):
    memory_mb = 1024

    def __init__(self, number: int, image: Image, logs: Path, disk_mb: int) -> None:
        self.name = NAMES[number - 1]
        self.disk = image.directory / f"{self.name}-data"
        self.disk.touch()
        os.truncate(self.disk, disk_mb << 20)
        self.is_disk_failed = False
        self.expected_boots = 0  # What boots() returns unless the guest has reset itself.
        self.used_s = 0.0  # The CPU time of QEMU processes that have exited.
        super().__init__(number, image, image.directory, [
            "-virtfs", f"local,path={logs},mount_tag=host,security_model=none",
            "-chardev", f"file,id=journal,path={logs}/{self.name}.log,append=on",
            "-device", "virtio-serial-pci,max_ports=1", "-device", "virtconsole,chardev=journal",
            "-machine", "sata=off,smbus=off,smm=off,i8042=off", "-cpu", "qemu64,+rdrand,-svm", "-S"])

    def make_data_disk(self) -> list[str]:
        errors = ",".join(f"inject-error.{index}.event={kind}_aio,inject-error.{index}.iotype={kind}"
                          for index, kind in enumerate(["read", "write"]))
        return ["-blockdev", f"file,node-name=good,filename={self.disk},locking=off,cache.no-flush=on",
                "-blockdev", f"blkdebug,node-name=failed,image=good,{errors}",
                "-blockdev", "raw,node-name=data,file=good",
                "-device", "virtio-blk-pci,drive=data,werror=report,rerror=report,share-rw=on"]

    def control(self, command: str, **arguments: object) -> None:
        reply = self.qmp(command, **arguments)
        if '"error"' in reply:
            raise RuntimeError(f"{self.name}: {command}: {reply}")

    def is_on(self) -> bool:
        return self.pidfd is not None and Path(f"{self.base}.pid").exists()

    def start(self) -> None:
        super().start()
        self.expected_boots = 1
        self.set_disk_failed(self.is_disk_failed)
        self.control("cont")

    def kill(self) -> None:
        self.used_s = self.cpu_s()
        super().kill()

    def cpu_s(self) -> float:
        with contextlib.suppress(OSError, ValueError):
            if self.is_on():
                fields = Path(f"/proc/{self.pid()}/stat").read_text(encoding="ascii").split()
                return self.used_s + (int(fields[13]) + int(fields[14])) / os.sysconf("SC_CLK_TCK")
        return self.used_s

    def set_disk_failed(self, is_failed: bool) -> None:
        """Every read and write of a failed /dev/vdc returns EIO, also after a reboot. Its contents stay."""
        self.is_disk_failed = is_failed
        if self.is_on():
            self.control("blockdev-reopen",
                         options=[{"driver": "raw", "node-name": "data", "file": "failed" if is_failed else "good"}])

    def replace_disk(self) -> None:
        run_on_host("fallocate", "--punch-hole", "--length", os.path.getsize(self.disk), self.disk)
        self.set_disk_failed(False)

    def grow_disk(self) -> None:
        self.control("block_resize", **{"node-name": "data", "size": 2 * os.path.getsize(self.disk)})

    def observe(self, subject: str) -> str:
        address = f"192.0.2.{self.node}", OBSERVER_PORT
        with contextlib.suppress(OSError), socket.create_connection(address, 60) as link:
            link.sendall(f"{subject}\n".encode())
            return link.makefile().read()
        return ""

    def read_drbd(self) -> str:
        return self.observe("drbd") if self.is_on() else ""

    def read_status(self) -> dict[str, Any]:
        """Returns what "muster status --format json" prints, or nothing while the node or its daemon is down."""
        with contextlib.suppress(ValueError):
            return dict(json.loads(self.observe("status")).get("result", {}))
        return {}

    def exec(self, command: str) -> tuple[int, str]:
        return execute(self.node, command)

    def run(self, command: str) -> str:
        status, output = self.exec(command)
        if status:
            raise AssertionError(f"{self.name}: {command}: exit status {status}:\n{output}")
        return output

    def wait(self, command: str = "true") -> str:
        """Repeats a command until it succeeds."""
        end = time.monotonic() + WAIT_S
        while time.monotonic() < end:
            with contextlib.suppress(AssertionError):
                return self.run(command)
            time.sleep(1)
        return self.run(command)


class Pair:
    def __init__(self, image: Image, logs: Path, disk_mb: int) -> None:
        self.logs = logs
        self.nodes = [Node(number, image, logs, disk_mb) for number in (1, 2)]
        self.lock = threading.RLock()  # Guards the power of both nodes.
        self.fenced: list[Node] = []  # The nodes that fencing has powered off while they were running.
        self.is_fencing_broken = False

    def power(self, node: Node, is_on: bool) -> None:
        with self.lock:
            if not is_on:
                node.kill()
            elif not node.is_on():
                node.start()

    def fence(self, action: str, node: Node) -> int:
        """Returns the exit status of the fence agent. A node without power stays off after a "reboot"."""
        with self.lock:
            if self.is_fencing_broken:
                return 1
            if action == "status":
                return 0 if node.is_on() else 2
            if action == "on":
                self.power(node, True)
            elif node.is_on():
                self.fenced.append(node)
                self.power(node, False)
                self.power(node, action == "reboot")
            return 0

    def cut(self, traffic: str) -> None:
        """Drops the packets between the nodes that a key of CUTS names."""
        run_on_host("nft", "add table bridge pair; delete table bridge pair; table bridge pair { chain cut {"
                    f" type filter hook forward priority 0; {CUTS[traffic]}\n}}\n}}")

    def cpu_s(self) -> float:
        return sum(node.cpu_s() for node in self.nodes)

    def mark_logs(self, text: str) -> None:
        for name in NAMES:
            with (self.logs / f"{name}.log").open("a", encoding="utf-8") as log:
                print(f"=== {text}", file=log)

    def create_cluster(self) -> None:
        self.nodes[0].run(f"muster cluster wait_for_startup {WAIT_S}; muster wait --timeout {WAIT_S}")
        self.nodes[0].wait(f"muster --wait configure load update - <<END\n{CONFIGURATION}END")


@contextlib.contextmanager
def serve_fencing(pair: Pair) -> Iterator[None]:
    class Handler(socketserver.StreamRequestHandler):
        timeout = WAIT_S

        def handle(self) -> None:
            action, name = self.rfile.readline().decode().split()
            node = pair.nodes[name != NAMES[0]]  # A test can rename the second node.
            self.wfile.write(b"%d\n" % pair.fence(action, node))

    with socketserver.ThreadingTCPServer((HOST, FENCE_PORT), Handler) as server:
        server.daemon_threads = True
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield
        finally:
            pair.is_fencing_broken = True
            server.shutdown()


@contextlib.contextmanager
def log_directory() -> Iterator[Path]:
    """The directory is kept after an exception."""
    path = tempfile.mkdtemp(prefix="muster-mirror.", dir=os.environ.get("MUSTER_LAB_LOGS", "/var/tmp"))
    print(f"logs: {path}", flush=True)
    yield Path(path).resolve()
    if "MUSTER_LAB_LOGS" not in os.environ:
        shutil.rmtree(path)


def find_tree() -> str:
    tree = os.environ.get("MUSTER_TREE")
    if not tree or not os.path.exists(f"{tree}/usr/sbin/musterd"):
        sys.exit('no installation found; run "make install DESTDIR=DIR", and set MUSTER_TREE=DIR')
    return os.path.abspath(tree)


@contextlib.contextmanager
def start_pair(logs: Path, packages: Sequence[str] = (), disk_mb: int = 512, transport: str = KRONOSNET,
               token_ms: int = 8000) -> Iterator[Pair]:
    """Starts the cluster. The directory 'logs' receives their journals, and is their /host."""
    tree = find_tree()
    with prepare() as image, network(), contextlib.ExitStack() as stack:
        if packages:
            image.install(packages)
        image.finish(NAMES, "basic.target")
        subprocess.run(["sh", "-c", ADJUST, "sh", image.files.root, tree], check=True, timeout=WAIT_S)
        for path, text in FILES.items():
            image.files.write(path, text)
        image.files.write("etc/corosync/corosync.conf",
                          corosync_conf(NAMES, f"token: {token_ms}\n{TOTEM}{transport}") + LOGGING)
        shutil.copy(HERE / "fence_pair", image.files.path("usr/sbin"))
        shutil.copy(image.unpacked / "bin/busybox", image.files.path("usr/local/lib"))
        image.copy_to_disk()
        ip("link", "set", BRIDGE, "address", "52:54:00:00:00:fe")
        ip("link", "set", "lo", "up")
        ip("address", "add", f"{HOST}/24", "dev", BRIDGE)
        enter_network(NAMESPACE)
        pair = Pair(image, logs, disk_mb)
        for node in pair.nodes:
            stack.callback(pair.power, node, False)
            node.start()
        stack.enter_context(serve_fencing(pair))
        for node in pair.nodes:
            node.wait_boot()
            node.wait()
        try:
            pair.create_cluster()
            yield pair
        except AssertionError:
            for node in filter(Node.is_on, pair.nodes):
                print(f"{node.name}:", node.exec(f"dmesg >/host/{node.name}.kernel; cat /proc/drbd; muster status")[1])
            raise
