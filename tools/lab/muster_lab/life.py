# SPDX-License-Identifier: GPL-2.0-or-later
"""Making a lab and ending it."""

import contextlib
import json
import os
import re
import shutil
import signal
import subprocess

from muster_lab import arming, cgroups, containers, kernel, remotes
from muster_lab.client import (
    exec_command, keeper_pid, ready_node, request, wait_until)
from muster_lab.keeper import Keeper
from muster_lab.place import (
    DISK_DIR, DISKS_MAX, NODES_MAX, PATH, LabError, Places, node_names, worker_names)

# A slow machine may need it; one that is well never does.
QUORUM_S = 120


def up(arguments):
    places = Places(arguments.name)
    arguments.tree = arguments.tree or own_tree(arguments)
    check_self_fencing(arguments)
    remotes.check_options(arguments)
    check_can_up(arguments, places)
    cgroups.remove(places)
    places.remove()
    os.makedirs(places.power)
    os.makedirs(places.disk)
    os.chmod(DISK_DIR, 0o700)
    try:
        options = prepare_options(arguments, places)
        start_keeper(options, places)
        if not arguments.no_wait:
            wait_quorate(arguments.name, options["count"], options["quorum_device"])
            # The peer would never answer muster.
            if options["daemon"] and os.path.basename(arguments.musterd or "") != "pacemakerd":
                wait_answered(arguments.name, options["count"])
        if options["watchdog"] and not arguments.no_arm:
            arming.arm(options)
        if options["remote"] and not arguments.no_connect:
            remotes.connect(options, has_switch=not options["watchdog"] or arguments.no_arm)
    except BaseException:
        # What went wrong first is what people have to hear.
        with contextlib.suppress(LabError):
            down(places)
        raise
    print(f"lab '{arguments.name}' is up: "
          + ", ".join(node_names(options["count"]) + remotes.summary(options)))


def own_tree(arguments):
    """The staged tree that this program is in, if there is no other musterd."""
    here = os.path.dirname(os.path.realpath(__file__))
    tree = here.removesuffix("/usr/share/muster/muster_lab")
    has_other = (arguments.build or arguments.musterd
                 or shutil.which("musterd", path=PATH))
    if has_other or not os.path.exists(f"{tree}/usr/sbin/musterd"):
        return None
    return tree


def check_self_fencing(arguments):
    if not 0 <= arguments.disks <= DISKS_MAX:
        raise LabError(f'invalid value "{arguments.disks}" for --disks: expected'
                       f" 0 to {DISKS_MAX}")
    if arguments.disks and not os.path.exists("/dev/fuse"):
        raise LabError('--disks requires /dev/fuse; run "modprobe fuse"')
    arguments.watchdog = bool(arguments.watchdog or arguments.witness or arguments.disks)
    if (arguments.no_arm or arguments.outage) and not arguments.watchdog:
        raise LabError("--no-arm and --outage require --watchdog")
    if arguments.no_arm and arguments.outage:
        raise LabError("--no-arm configures nothing; omit --outage, and set the"
                       " property self-fencing-outage yourself")
    if arguments.watchdog and (arguments.no_wait or arguments.no_daemon) \
            and not arguments.no_arm:
        raise LabError("cannot arm the nodes with --no-wait or --no-daemon; add --no-arm")


def check_can_up(arguments, places):
    if os.geteuid() != 0:
        raise LabError("permission denied: a lab requires root; use sudo")
    if not 1 <= arguments.count <= NODES_MAX:
        raise LabError(f'invalid value "{arguments.count}" for N: expected'
                       f" 1 to {NODES_MAX} nodes")
    if arguments.quorum_device and arguments.count < 2:
        raise LabError("a quorum device needs at least 2 nodes")
    device = ("corosync-qdevice", "corosync-qnetd") if arguments.quorum_device else ()
    for program in ("corosync", "ip", "nsenter", *device):
        if not shutil.which(program, path=PATH):
            raise LabError(f'program "{program}" is not installed; install it, or run'
                           " cts/packages in the source tree")
    if arguments.containers:
        containers.check_installed(arguments.containers)
    has_daemon = (arguments.no_daemon or arguments.build or arguments.tree
                  or arguments.musterd or shutil.which("musterd", path=PATH))
    if not has_daemon:
        raise LabError("musterd is not installed; use --build DIR to run a"
                       " build tree, or --no-daemon to run only Corosync")
    if keeper_pid(places):
        raise LabError(f'lab "{arguments.name}" already exists; to remove it,'
                       f' run "muster-lab down --name {arguments.name}"')


def prepare_options(arguments, places):
    trees = []
    if arguments.tree:
        trees.append(os.path.abspath(arguments.tree))
    if arguments.build:
        trees.append(stage_tree(places, os.path.abspath(arguments.build)))
    own = stage_fence_agent(places)
    if own:
        trees.append(own)
    share = [os.path.abspath(path) for path in arguments.share]
    musterd = arguments.musterd and os.path.abspath(arguments.musterd)
    remoted = arguments.remoted and os.path.abspath(arguments.remoted)
    share += [os.path.dirname(program) for program in (musterd, remoted) if program]
    counts = {"count": arguments.count, "remote": arguments.remote or 0, "spare": arguments.spare}
    environment = dict(item.split("=", 1) for item in arguments.env)
    return {
        "lab": arguments.name, **counts, "remoted": remoted,
        "has_key": bool(arguments.watchdog or arguments.remote is not None or arguments.spare
                        or arguments.containers),
        "containers": arguments.containers,
        "daemon": not arguments.no_daemon, "musterd": musterd,
        "trees": trees, "share": share, "in_memory": arguments.in_memory,
        "environment": environment, "hermetic": arguments.hermetic,
        "network": arguments.network, "token_ms": arguments.token,
        "hold_token": arguments.hold_token,
        "wait_for_all": arguments.wait_for_all,
        "quorum_device": arguments.quorum_device,
        "watchdog": arguments.watchdog, "witness": arguments.witness,
        "disks": arguments.disks, "outage": arguments.outage,
        "boot_delay_ms": arguments.boot_delay, "trace": arguments.trace,
        "cpus": cgroups.parse_limits("--cpus", arguments.cpus, worker_names(counts)),
        "memory": cgroups.parse_limits("--memory", arguments.memory, worker_names(counts)),
        "owner": arguments.owner}


def stage_tree(places, build):
    """Install a build tree into the lab's own folder."""
    tree = f"{places.disk}/tree"
    done = subprocess.run(
        ["make", "-s", "-C", build, "install", f"DESTDIR={tree}"],
        capture_output=True, text=True, check=False)
    if done.returncode:
        raise LabError(f"cannot install the build tree {build}:\n"
                       + done.stderr[-2000:])
    return tree


def stage_fence_agent(places):
    """fence_lab for nodes of a machine that has none installed."""
    target = f"{places.disk}/own/usr/sbin/fence_lab"
    here = os.path.dirname(os.path.realpath(__file__))
    source = next((path for path in (
        f"{here}/../../../agents/fence/fence_lab",
        f"{here}/../../../sbin/fence_lab") if os.path.exists(path)), None)
    if os.path.exists("/usr/sbin/fence_lab") or not source:
        return None
    os.makedirs(os.path.dirname(target), exist_ok=True)
    shutil.copy(source, target)
    os.chmod(target, 0o755)
    return f"{places.disk}/own"


def start_keeper(options, places):
    pid = os.fork()
    if pid == 0:
        os.setsid()
        os.chdir("/")
        null = os.open("/dev/null", os.O_RDWR)
        log = os.open(places.keeper_log,
                      os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o600)
        for source, target in ((null, 0), (log, 1), (log, 2)):
            os.dup2(source, target)
        kernel.close_all_but(0, 1, 2)
        # Whole or not at all: who reads half of it takes us for dead.
        kernel.write_text(f"{places.identity}.new", json.dumps(
            {"pid": os.getpid(), "start": kernel.process_start(os.getpid())}))
        os.rename(f"{places.identity}.new", places.identity)
        try:
            Keeper(options).run()
        except LabError as error:
            os.write(2, f"{error}\n".encode())
            os._exit(1)
        except BaseException as error:  # pylint: disable=broad-except
            os.write(2, f"muster-lab: {error!r}\n".encode())
            os._exit(1)
        os._exit(0)
    wait_until(lambda: os.path.exists(f"{places.power}/socket")
               or os.waitpid(pid, os.WNOHANG)[0], 60 + len(worker_names(options)))
    try:
        request(options["lab"], op="status")
    except LabError as error:
        raise LabError("the lab did not start: "
                       + (kernel.read_text(places.keeper_log).strip()
                          or str(error))) from error


def wait_quorate(lab, count, quorum_device):
    def is_quorate(name):
        done = subprocess.run(
            exec_command(ready_node(lab, name), ["corosync-quorumtool", "-s"]),
            capture_output=True, text=True, check=False)
        return re.search(r"^Quorate:\s+Yes", done.stdout, re.M) and \
            re.search(rf"^Nodes:\s+{count}$", done.stdout, re.M) and \
            (not quorum_device or done.stdout.count(" A,V,") == count)
    for name in node_names(count):
        # Each call makes Corosync set up megabytes of buffers.
        if not wait_until(lambda n=name: is_quorate(n), QUORUM_S, pause_s=0.2):
            logs = "".join(subprocess.run(
                exec_command(ready_node(lab, each), [
                    "sh", "-c", "hostname; tail -qn 2 /var/log/corosync.err /var/log/qdevice.log"]),
                capture_output=True, text=True, check=False).stdout for each in node_names(count))
            raise LabError(f"timed out after {QUORUM_S} s waiting for quorum"
                           f' on node "{name}"; the logs of Corosync end with:\n{logs}')


def wait_answered(lab, count):
    """Until every daemon has the state of the cluster: what comes next is often
    a command. Where muster is not installed nobody can ask."""
    def is_answered(name):
        done = subprocess.run(
            exec_command(ready_node(lab, name), ["muster", "configure", "show"]),
            capture_output=True, check=False)
        return done.returncode in (0, 127)
    for name in node_names(count):
        if not wait_until(lambda n=name: is_answered(n), QUORUM_S):
            raise LabError(f"timed out after {QUORUM_S} s waiting for musterd"
                           f' on node "{name}"; run "muster-lab logs {name}"')


def keep_logs(places, target):
    os.makedirs(target, exist_ok=True)
    for path in (places.events, places.keeper_log):
        if os.path.exists(path):
            shutil.copy(path, target)
    if not os.path.isdir(places.disk):
        return
    for node in sorted(os.listdir(places.disk)):
        log = places.log_dir(node)
        if os.path.isdir(log):
            shutil.copytree(log, f"{target}/{node}", dirs_exist_ok=True)


def down(places, logs=None):
    """End a lab, whatever is left of it; keep its logs in 'logs'."""
    def is_gone():
        # After a failed "up" the keeper is a child, and stays until it is reaped.
        with contextlib.suppress(ChildProcessError):
            os.waitpid(pid, os.WNOHANG)
        return not keeper_pid(places)

    pid = keeper_pid(places)
    if pid:
        try:
            request(places.lab, timeout_s=30, op="down")
            wait_until(is_gone, 30)
        except LabError:
            pass
        if keeper_pid(places):
            # Its nodes die with it.
            os.kill(pid, signal.SIGKILL)
            wait_until(is_gone, 30)
    if logs:
        keep_logs(places, logs)
    cgroups.remove(places)
    if places.exist():
        places.remove()
