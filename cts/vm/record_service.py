# SPDX-License-Identifier: GPL-2.0-or-later
"""A service for a pair of guests that appends records to a file, and a client that remembers them.

The service acknowledges a record only after a synchronous write. The client runs on the host, and
never sends a record twice, so a lost record cannot reappear.
"""

import contextlib
import itertools
import re
import socket
import threading
import time
from typing import Callable, Iterator

from cluster_pair import Node, Pair

TIMEOUT_S = 300
TCP_USER_TIMEOUT = 18  # The type stubs of Debian 12 lack it.
# A record has 16 bytes, so none spans two blocks of a disk.
RECORD = b"record %08d\n"
PATTERN = re.compile(rb"record \d{8}\n")
INSTALL = """set -e
cat >/usr/local/lib/{name}.pl <<'END'
use Fcntl qw(O_WRONLY O_APPEND O_SYNC);
sysopen(my $file, "{directory}/records", O_WRONLY | O_APPEND | O_SYNC) or die $!;
while (<STDIN>) {{ syswrite($file, $_) == length or die $!; syswrite(STDOUT, $_) }}
END
cat >/etc/systemd/system/{name}.service <<END
[Service]
ExecStart=/usr/local/lib/busybox nc -ll -p {port} -e /usr/bin/perl /usr/local/lib/{name}.pl
END
mkdir {directory}
sync
"""


def wait_until(is_done: Callable[[], object], what: str, pause_s: float = 1, limit_s: float = TIMEOUT_S) -> None:
    """A slow reply lengthens the pause, so that polling does not starve a guest."""
    asked = time.monotonic()
    end = asked + limit_s
    while not is_done():
        if time.monotonic() > end:
            raise AssertionError(f"timed out after {limit_s} s while waiting for {what}")
        time.sleep(pause_s + min(2 * (time.monotonic() - asked), 5))
        asked = time.monotonic()


class Service:
    def __init__(self, pair: Pair, name: str, number: int) -> None:
        """Installs the unit 'name' on both nodes. Each service of a pair needs another 'number'."""
        self.name = name
        self.directory = f"/srv/{name}"
        self.address = f"192.0.2.{10 + number}"
        self.port = 7000 + number
        self.acknowledged: list[tuple[bytes, float]] = []  # Each record, with the time of the reply.
        self.numbers = itertools.count()
        for node in pair.nodes:
            node.run(INSTALL.format(name=name, directory=self.directory, port=self.port))

    def start(self, node: Node) -> None:
        node.run(f": >{self.directory}/records && systemctl start {self.name}")

    def protect(self, node: Node, disk: str) -> str:
        return node.run(f"muster protect {self.name} --ip {self.address} --data {self.directory} --disk {disk} --yes")

    def write(self, address: str, pause_s: float, stop: threading.Event) -> None:
        """Uses one connection. It outlasts frozen writes, but not a node that has lost its power."""
        with socket.create_connection((address, self.port), 0.1 + pause_s) as link:
            link.settimeout(TIMEOUT_S)
            link.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
            for option, value in (socket.TCP_KEEPIDLE, 1), (socket.TCP_KEEPINTVL, 1), (TCP_USER_TIMEOUT, 3000):
                link.setsockopt(socket.IPPROTO_TCP, option, value)
            while not stop.is_set():
                record = RECORD % next(self.numbers)
                link.sendall(record)
                if link.recv(len(record)) != record:
                    return
                self.acknowledged.append((record, time.monotonic()))
                stop.wait(pause_s)

    @contextlib.contextmanager
    def client(self, pause_s: float, address: str = "") -> Iterator[None]:
        """Writes are acknowledged before the block starts and after it ends."""
        stop = threading.Event()

        def run() -> None:
            while not stop.wait(max(pause_s, 0.02)):
                with contextlib.suppress(OSError):
                    self.write(address or self.address, pause_s, stop)

        threading.Thread(target=run, daemon=True).start()
        try:
            self.wait_writes()
            yield
            self.wait_writes()
        finally:
            stop.set()

    def wait_writes(self) -> None:
        """The first reply might have been sent before the call."""
        count = len(self.acknowledged) + 3
        wait_until(lambda: len(self.acknowledged) >= count, "an acknowledged write", 0.1)

    def verify(self, read: Callable[[], list[bytes]], place: str) -> None:
        expected = {record for record, _ in self.acknowledged[:]}
        if lost := expected.difference(read()):
            raise AssertionError(f"{place} lacks {len(lost)} acknowledged writes, the first being {min(lost)!r}")

    def verify_file(self, node: Node) -> None:
        self.verify(lambda: PATTERN.findall(node.run(f"cat {self.directory}/records").encode() + b"\n"), node.name)

    def verify_disk(self, node: Node) -> None:
        """Searches the disk's image on the host, and so relies on neither DRBD nor Muster."""
        self.verify(lambda: PATTERN.findall(node.disk.read_bytes()), f"the disk of {node.name}")
