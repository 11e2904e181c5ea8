# SPDX-License-Identifier: GPL-2.0-or-later
"""What the lab asks of the kernel: namespaces, mounts, bridge ports, /proc."""

import ctypes
import errno
import os
import signal
import socket
import struct

LIBC = ctypes.CDLL(None, use_errno=True)
CLONE_NEWNS, CLONE_NEWUTS, CLONE_NEWIPC = 0x20000, 0x4000000, 0x8000000
CLONE_NEWPID, CLONE_NEWNET = 0x20000000, 0x40000000
MS_BIND, MS_REC, MS_SLAVE = 0x1000, 0x4000, 0x80000
MS_NOSUID, MS_NODEV, MS_NOEXEC = 2, 4, 8
PR_SET_PDEATHSIG, PR_SET_NAME = 1, 15


def check_call(result, what):
    if result < 0:
        number = ctypes.get_errno()
        raise OSError(number, f"{what}: {os.strerror(number)}")


def unshare(flags):
    check_call(LIBC.unshare(flags), "unshare")


def set_namespace(fd, flags):
    check_call(LIBC.setns(fd, flags), "setns")


def pidfd_open(pid):
    """Builds of Python for old kernels lack os.pidfd_open()."""
    if hasattr(os, "pidfd_open"):
        return os.pidfd_open(pid)
    fd = LIBC.syscall(434, pid, 0)  # The same number on all architectures but Alpha and MIPS.
    check_call(fd, "pidfd_open")
    return fd


def mount(source, target, kind=None, flags=0, data=None):
    def text(value):
        return None if value is None else os.fsencode(value)
    check_call(LIBC.mount(text(source), text(target), text(kind),
                          ctypes.c_ulong(flags), text(data)),
               f"mount {target}")


def unmount(target):
    detach = 2
    check_call(LIBC.umount2(os.fsencode(target), detach), f"umount {target}")


def die_with_parent():
    LIBC.prctl(PR_SET_PDEATHSIG, 9, 0, 0, 0)


def close_all_but(*kept):
    for name in os.listdir("/proc/self/fd"):
        if int(name) not in kept:
            try:
                os.close(int(name))
            except OSError:
                pass               # the descriptor of this listing


def fork_helper(name, function, *kept):
    """Run 'function' in a child that has only the descriptors 'kept', and
    dies with its parent. Return its pid."""
    pid = os.fork()
    if pid:
        return pid
    try:
        die_with_parent()
        set_process_name(name)
        signal.set_wakeup_fd(-1)
        close_all_but(0, 1, 2, *kept)
        function()
    except BaseException as error:  # pylint: disable=broad-except
        os.write(2, f"muster-lab: {name}: {error!r}\n".encode())
    finally:
        os._exit(0)


def set_priority(niceness):
    """Where it is not allowed, things go on as they are."""
    try:
        os.setpriority(os.PRIO_PROCESS, 0, niceness)
    except OSError:
        pass


def set_session_priority(niceness):
    """For the leader of a new session. Where the kernel groups processes by
    session, only the group's niceness counts against other sessions."""
    set_priority(niceness)
    try:
        with open("/proc/self/autogroup", "w", encoding="ascii") as file:
            file.write(str(niceness))
    except OSError:
        pass


def set_process_name(name):
    LIBC.prctl(PR_SET_NAME, name.encode()[:15], 0, 0, 0)


def netlink_attribute(kind, payload):
    length = 4 + len(payload)
    padding = b"\0" * (-length % 4)
    return struct.pack("=HH", length, kind) + payload + padding


def set_link(name, family, attributes):
    """Change a network interface; its program would take longer. That of a
    node whose last process just ends is gone before anybody has reaped it."""
    rtm_setlink, request_and_acknowledge = 19, 1 | 4
    try:
        index = socket.if_nametoindex(name)
    except OSError:
        return
    body = struct.pack("=BxHiII", family, 0, index, 0, 0) + attributes
    header = struct.pack("=IHHII", 16 + len(body), rtm_setlink,
                         request_and_acknowledge, 1, 0)
    with socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, 0) as netlink:
        netlink.send(header + body)
        answer = netlink.recv(4096)
    error = struct.unpack_from("=i", answer, 16)[0]
    if error and -error != errno.ENODEV:
        raise OSError(-error, f"{name}: {os.strerror(-error)}")


def close_port(port):
    """Close a port of a bridge, at once: it drops without a word."""
    protinfo_nested, brport_state, disabled = 12 | 0x8000, 1, 0
    set_link(port, socket.AF_BRIDGE, netlink_attribute(
        protinfo_nested, netlink_attribute(brport_state, bytes([disabled]))))


def set_port_bridge(port, bridge):
    """Plug a port into a bridge, or with 'bridge' None, into nothing."""
    master = 10
    index = socket.if_nametoindex(bridge) if bridge else 0
    set_link(port, socket.AF_UNSPEC,
             netlink_attribute(master, struct.pack("=I", index)))


def process_start(pid):
    """When a process began, in ticks: with the pid, its identity."""
    try:
        with open(f"/proc/{pid}/stat", encoding="ascii",
                  errors="replace") as file:
            return int(file.read().rpartition(")")[2].split()[19])
    except (OSError, IndexError, ValueError):
        return None


def process_parent(pid):
    """None for a process that has exited."""
    fields = read_text(f"/proc/{pid}/stat").rpartition(")")[2].split()
    return int(fields[1]) if fields else None


def command_line(pid):
    return read_text(f"/proc/{pid}/cmdline").replace("\0", " ").strip()


def pid_namespace(pid):
    try:
        return os.readlink(f"/proc/{pid}/ns/pid")
    except OSError:
        return None


def pids_in(namespace):
    return [int(name) for name in os.listdir("/proc")
            if name.isdigit() and pid_namespace(name) == namespace]


def entered_by(pids):
    """{pid: the nsenter outside that waits for it}. nsenter stops when its child
    does, and a namespace cannot end before nsenter has reaped that child."""
    parents = {pid: process_parent(pid) for pid in pids}
    return {pid: parent for pid, parent in parents.items() if parent not in parents
            and read_text(f"/proc/{parent}/comm") == "nsenter\n"}


def send_signal(pids, number):
    for pid in pids:
        try:
            os.kill(pid, number)
        except ProcessLookupError:
            pass


def read_text(path):
    try:
        with open(path, encoding="utf-8", errors="replace") as file:
            return file.read()
    except OSError:
        return ""


def write_text(path, text):
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "w", encoding="utf-8") as file:
        file.write(text)
