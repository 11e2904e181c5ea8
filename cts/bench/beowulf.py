#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Measure "job map" and "job submit --nodes" on remote nodes. Run it as root.

  loss    100,000 lines on 50 remote nodes; five of them and the coordinator lose power
  stream  the client's memory with 64 MiB and 1 GiB through "--pipe -- cat"
  tasks   short tasks on 4 nodes, beside GNU parallel over shared SSH connections
  mpi     mpirun on 16 nodes, from its submission to its end, beside mpirun over SSH

The exit status is 1 if an output differs from that of a sequential run."""

import argparse
import contextlib
import hashlib
import re
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

sys.dont_write_bytecode = True
from remote_cluster import installed  # noqa: E402
from lab import Lab, kernel  # noqa: E402

LINES = 100_000
SHORT_TASKS = 1000
ROUNDS = 5
LIMIT_S = 900
SSH_CONFIG = """StrictHostKeyChecking no
LogLevel error
ControlPath /run/ssh-%h
"""


@contextlib.contextmanager
def cluster(tree: str | None, members: int, remotes: int) -> Iterator[Lab]:
    with Lab(members, tree=tree, token_ms=5000, remote=remotes) as lab:
        lab.wait_online()
        lab.wait_remotes()
        lab.muster("node1", "configure", "property", "job-use-members=false", "--wait")
        yield lab


def start(lab: Lab, node: str, script: str) -> "subprocess.Popen[bytes]":
    command, environment = lab.command_in(node, ["sh", "-c", script])
    return subprocess.Popen(command, env=environment, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE)


def timed(lab: Lab, node: str, script: str) -> tuple[float, str]:
    since = time.monotonic()
    output = lab.shell(node, script, timeout_s=LIMIT_S)
    return time.monotonic() - since, output


def start_ssh(lab: Lab) -> None:
    """Lets root log in from each node to each, with a key of this lab."""
    with tempfile.TemporaryDirectory() as directory:
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", f"{directory}/key"], check=True)
        files = {"id_ed25519": Path(directory, "key").read_text(), "config": SSH_CONFIG,
                 "authorized_keys": Path(directory, "key.pub").read_text()}
    for node in *lab.nodes, *lab.remotes:
        # An empty home keeps this machine's shell profile out of the comparison.
        lab.shell(node, "mount -t tmpfs -o mode=700 home /root && mkdir -p /root/.ssh /run/sshd")
        for name, text in files.items():
            lab.shell(node, f"umask 077; cat >/root/.ssh/{name}", text=text)
        lab.shell(node, "/usr/sbin/sshd -f /dev/null -h /root/.ssh/id_ed25519 -E /run/sshd.log")


def loss(tree: str | None) -> bool:
    expected = subprocess.run(f"seq {LINES} | factor", shell=True, capture_output=True, check=True).stdout
    with cluster(tree, 3, 50) as lab:
        coordinator = lab.cluster("node1")["coordinator"]
        victims = {LINES // 4: lab.remotes[:20:10], LINES // 2: [coordinator, *lab.remotes[20::10]]}
        since = time.monotonic()
        process = start(lab, next(node for node in lab.nodes if node != coordinator),
                        f"seq {LINES} | muster job map -- factor {{}}")
        assert process.stdout
        lines = []
        for line in process.stdout:
            lines.append(line)
            for node in victims.get(len(lines), ()):
                lab.cut(node)
        is_equal = process.wait() == 0 and b"".join(lines) == expected
        print(f"loss: {len(lines)} lines in {time.monotonic() - since:.0f} s,"
              f" {len(lab.events('power-confirmed'))} fencings; equal to a sequential run: {is_equal}")
        return is_equal


def stream_once(lab: Lab, size_mib: int) -> bool:
    source = f"yes 0123456789abcdefghijklmnopqrstuvwxyz | head -c {size_mib}M"
    expected = subprocess.run(f"{source} | md5sum", shell=True, capture_output=True, check=True).stdout
    since = time.monotonic()
    process = start(lab, "node1", f"{source} | muster job map --pipe -- cat")
    assert process.stdout
    digest = hashlib.md5(process.stdout.read(1))
    pid = next(iter(lab.processes("node1", "muster-map")))
    memory_kib = disk = 0
    while data := process.stdout.read(4 << 20):
        digest.update(data)
        with contextlib.suppress(OSError, IndexError):
            memory_kib = int(re.findall(r"VmHWM:\s+(\d+)", kernel.read_text(f"/proc/{pid}/status"))[0])
            disk = max(disk, sum(file.stat().st_blocks * 512 for file in Path(f"/proc/{pid}/fd").iterdir()))
    is_equal = process.wait() == 0 and expected.startswith(digest.hexdigest().encode())
    print(f"stream: {size_mib} MiB in {time.monotonic() - since:.1f} s, peak memory {memory_kib / 1024:.1f} MiB,"
          f" temporary files {disk >> 20} MiB; unchanged: {is_equal}")
    return is_equal


def stream(tree: str | None) -> bool:
    with cluster(tree, 1, 4) as lab:
        return all([stream_once(lab, size_mib) for size_mib in (64, 1024)])


def tasks(tree: str | None) -> bool:
    with cluster(tree, 1, 4) as lab:
        start_ssh(lab)
        for node in lab.remotes:
            lab.shell("node1", f"ssh -M -N -f {node} >/dev/null 2>&1")
        logins = ",".join(f"2/{node}" for node in lab.remotes)
        own_s, own = timed(lab, "node1", f"seq {SHORT_TASKS} | muster job map -j 8 -- echo {{}}")
        peer_s, peer = timed(lab, "node1", f"seq {SHORT_TASKS} | parallel --keep-order -S {logins} echo {{}}")
        print(f"tasks: {SHORT_TASKS} in {own_s:.2f} s, with GNU parallel in {peer_s:.2f} s;"
              f" {peer_s / own_s:.1f} times as fast")
        return own == peer


def mpi(tree: str | None) -> bool:
    with cluster(tree, 1, 16) as lab:
        start_ssh(lab)
        is_equal = True
        for library, option in ("mpich", "-hosts"), ("openmpi", "--allow-run-as-root --host"):
            command = f"mpirun.{library} {option} {','.join(lab.remotes)} hostname"
            own = [timed(lab, "node1", f"muster job submit --nodes 16 --wait -- {command}") for _ in range(ROUNDS)]
            peer = [timed(lab, lab.remotes[0], command) for _ in range(ROUNDS)]
            outputs = [lab.muster("node1", "job", "output", job.strip()).stdout for _, job in own]
            is_equal &= all(sorted(output.split()) == sorted(lab.remotes) for output in outputs)
            print(f"mpi: {library} in {statistics.median(span for span, _ in own):.2f} s,"
                  f" over SSH in {statistics.median(span for span, _ in peer):.2f} s")
        return is_equal


def main() -> int:
    measures = {measure.__name__: measure for measure in (loss, stream, tasks, mpi)}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("measures", nargs="*", metavar="MEASURE", help="default: all")
    parser.add_argument("--build", default=".", metavar="DIR", help="default: %(default)s")
    parser.add_argument("--tree", metavar="DIR", help="an installation to use instead of the build's")
    arguments = parser.parse_args()
    for name in set(arguments.measures) - set(measures):
        parser.error(f'unknown measure "{name}"')
    with installed(None if arguments.tree else arguments.build, arguments.tree) as tree:
        return 0 if all([measures[name](tree) for name in arguments.measures or measures]) else 1


if __name__ == "__main__":
    sys.exit(main())
