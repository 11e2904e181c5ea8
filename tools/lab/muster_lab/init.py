# SPDX-License-Identifier: GPL-2.0-or-later
"""A node, from inside: the first process of its namespaces."""

import os
import re
import shutil
import signal
import socket
import stat
import subprocess
import sys
import time
import uuid

from muster_lab import containers, guard, reboot, remotes
from muster_lab.guard import CRASH_SIGNALS
from muster_lab.kernel import (
    MS_BIND, MS_NODEV, MS_NOEXEC, MS_NOSUID, MS_REC, MS_SLAVE, mount,
    read_text, set_process_name, set_session_priority, write_text)
from muster_lab.place import (
    CLIENT, QNETD, WATCHDOG, WITNESS, WITNESS_KEYS, Places, address_of, corosync_conf,
    disk_paths, has_guard, has_watchdog, is_remote, is_spare, machine_names, node_environment,
    prefix_length)

# Written by nodes, so each has its own layer over the machine's.
LAYERS = ("etc", "usr", "var/lib", "var/cache", "var/spool", "opt", "srv")
# What the machine's own cluster knows, its passwords among it, is not the lab's.
OWN_CLUSTER = {"var/lib": ("corosync", "muster", "pacemaker")}
# What --hermetic hides as well.
HOMES = ("root", "home")
OWN_SETTINGS = {"etc": ("corosync", "muster")}
# systemd's default pause before it starts a failed service again.
RESTART_S = 0.1
# The unit of musterd has this in RestartPreventExitStatus.
EXIT_CRASH_LOOP = 6
RESTART_COROSYNC_SIGNAL = signal.SIGRTMIN + 2
# A real one runs in real time: other work never keeps its token waiting.
CLOSE_TO_REAL_TIME = -20
# Corosync spins for seconds while it waits for a quorum device. At the highest priority, a few
# nodes would stall everything else on the host.
ABOVE_NORMAL = -5
# corosync-qdevice exits if Corosync does not answer yet.
QDEVICE = """mkdir -p /run/corosync-qdevice
for _ in $(seq 1200); do
    corosync-cmapctl -g totem.cluster_name >/dev/null 2>&1 && break
    sleep 0.1
done
exec corosync-qdevice -f"""
# Corosync can abort when it first meets a node that is registering its quorum device. The nodes
# of a lab boot within milliseconds of each other, which makes that likely.
VOTEQUORUM_ABORT = "sender_node != NULL"


class NodeInit:
    """Set up a node's world, start its daemons, reap what is left behind."""

    def __init__(self, options, node, boot_id, ready_fd, cgroups):
        self.cgroups = cgroups
        self.options = options
        self.ready_fd = ready_fd
        self.places = Places(options["lab"])
        self.node = node
        self.boot_id = boot_id
        self.disk = f"{self.places.disk}/{node}"
        self.musterd_pid = None
        self.corosync_pid = None
        self.qdevice_pid = None
        self.wants_musterd = options["daemon"] or node == QNETD
        self.is_stopping = False   # the daemon was asked to stop
        self.is_halting = False
        self.exit_status = 0
        self.is_restarting = False  # Corosync, and with it the daemon
        self.guard = guard.GuardUnit(self.start_guard)
        self.restart_at = None     # when a daemon that died comes again
        self.environment = node_environment(options, boot_id)
        # What the keeper asks for, by a signal each.
        self.orders = {signal.SIGTERM: self.on_halt,
                       reboot.SIGNAL: self.on_reboot,
                       signal.SIGUSR1: self.on_daemon_stop,
                       signal.SIGUSR2: self.on_daemon_start,
                       guard.STOP_SIGNAL: self.guard.stop,
                       guard.START_SIGNAL: self.guard.start,
                       RESTART_COROSYNC_SIGNAL: self.on_corosync_restart}

    def run(self):
        set_process_name(f"lab:{self.node}")
        # Taken one after the other by reap(), so that nothing is half done.
        signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGCHLD, *self.orders})
        mount(None, "/", None, MS_REC | MS_SLAVE)
        mount("proc", "/proc", "proc", MS_NOSUID | MS_NODEV | MS_NOEXEC)
        if self.node == CLIENT:
            self.set_up_network()
            self.say_ready()
            self.reap()
        self.set_up_files()
        if self.node == WITNESS:  # As its package would.
            os.makedirs(WITNESS_KEYS, 0o750, exist_ok=True)
        self.set_up_identity()
        reboot.set_up()
        self.set_up_network()
        if self.options["containers"] == "docker" and self.node not in (QNETD, WITNESS):
            self.start(["dockerd"], "dockerd.log")
            os.waitpid(self.start(["sh", "-c", containers.DOCKER_WAIT], "dockerd.log"), 0)
        self.say_ready()
        if self.options["daemon"] and has_guard(self.options, self.node):
            self.guard.start()
        if self.node == WITNESS:
            self.reap()
        if self.node != QNETD and not is_remote(self.node):
            self.start_corosync()
        if self.wants_musterd:
            self.start_musterd()
        self.reap()

    def say_ready(self):
        """From now on, commands run in this node's world."""
        os.write(self.ready_fd, b"r")
        os.close(self.ready_fd)

    def set_up_files(self):
        shared = f"{self.disk}/.shared"
        os.makedirs(shared, exist_ok=True)
        os.chmod(f"{self.places.disk}/{self.node}", 0o755)
        mount(self.places.run, shared, None, MS_BIND)
        for name in LAYERS:
            self.mount_layer(name)
        if self.options["containers"]:
            containers.set_up(self.disk)
        self.mount_log()
        self.mount_tmp()
        if self.options["hermetic"]:
            self.mount_homes()
        if has_watchdog(self.options, self.node):
            self.set_up_self_fencing()
        if self.options["has_key"] and not os.path.exists(f"{self.disk}/machine-id"):
            self.install_key()
        mount("tmpfs", "/run", "tmpfs", MS_NOSUID | MS_NODEV, "mode=755")
        mount("tmpfs", "/dev/shm", "tmpfs", MS_NOSUID | MS_NODEV, "mode=1777")
        self.cgroups.mount_sys(self.node)
        # Of the lab's own folder a node sees the power switch's socket.
        os.makedirs(self.places.power)
        mount(f"{shared}/power", self.places.power, None, MS_BIND)
        self.make_run_folders()
        self.hide_machine()

    def set_up_self_fencing(self):
        devices = {path: self.places.shared_disk(self.node, number)
                   for number, path in enumerate(disk_paths(self.options), 1)
                   if not is_remote(self.node)}
        devices[WATCHDOG] = self.places.watchdog(self.node)
        guard.mount_devices(f"{self.disk}/.dev", devices)

    def install_key(self):
        """At the first boot. A remote node gets only the key that is derived for it."""
        remotes.hide_host_keys(keeps_shared=bool(self.options["remoted"]))
        if is_remote(self.node):
            if not is_spare(self.options, self.node):
                remotes.install_key(self.places.authkey, self.node)
        elif self.node not in (QNETD, WITNESS):
            os.makedirs("/etc/corosync", exist_ok=True)
            shutil.copy(self.places.authkey, "/etc/corosync/authkey")

    def mount_layer(self, name):
        target = f"/{name}"
        if not os.path.isdir(target) or os.path.islink(target):
            return
        layer = f"{self.disk}/{name.replace('/', '-')}"
        is_new = not os.path.isdir(f"{layer}/upper")
        for part in ("upper", "work"):
            os.makedirs(f"{layer}/{part}", exist_ok=True)
        own = OWN_CLUSTER | OWN_SETTINGS if self.options["hermetic"] else OWN_CLUSTER
        for hidden in own.get(name, ()) if is_new else ():
            if os.path.isdir(f"{target}/{hidden}"):
                self.hide_files(f"{target}/{hidden}",
                                f"{layer}/upper/{hidden}")
        status = os.stat(target)
        os.chmod(f"{layer}/upper", stat.S_IMODE(status.st_mode))
        lower = [f"{tree}/{name}" for tree in self.options["trees"]
                 if os.path.isdir(f"{tree}/{name}")]
        mount("overlay", target, "overlay", 0,
              f"lowerdir={':'.join(lower + [target])},"
              f"upperdir={layer}/upper,workdir={layer}/work,redirect_dir=on")

    @staticmethod
    def hide_files(path, empty):
        """The same folders without their files in its place."""
        for folder, _, _ in os.walk(path):
            status = os.stat(folder)
            made = empty + folder[len(path):]
            os.mkdir(made)
            os.chown(made, status.st_uid, status.st_gid)
            os.chmod(made, stat.S_IMODE(status.st_mode))
        os.setxattr(empty, "trusted.overlay.opaque", b"y")

    def mount_log(self):
        log = self.places.log_dir(self.node)
        os.makedirs(log, exist_ok=True)
        for entry in os.scandir("/var/log"):
            path = f"{log}/{entry.name}"
            if entry.is_dir(follow_symlinks=False) and \
                    not os.path.exists(path):
                status = entry.stat()
                os.mkdir(path)
                os.chown(path, status.st_uid, status.st_gid)
                os.chmod(path, stat.S_IMODE(status.st_mode))
        os.makedirs(f"{log}/corosync", exist_ok=True)
        mount(log, "/var/log", None, MS_BIND)

    def mount_tmp(self):
        """A private /tmp in which only the shared folders are seen."""
        staging = f"{self.disk}/.tmp"
        os.makedirs(staging, exist_ok=True)
        mount("tmpfs", staging, "tmpfs", MS_NOSUID | MS_NODEV, "mode=1777")
        self.mount_private(staging, "/tmp", self.options["share"])

    def mount_homes(self):
        # This process still imports modules, and Python can be installed in a home directory.
        shared = [*self.options["share"], os.path.realpath(sys.base_prefix)]
        for name in HOMES:
            if os.path.isdir(f"/{name}"):
                os.makedirs(f"{self.disk}/{name}", exist_ok=True)
                shutil.copymode(f"/{name}", f"{self.disk}/{name}")
                self.mount_private(f"{self.disk}/{name}", f"/{name}", shared)

    @staticmethod
    def mount_private(staging, directory, shared):
        """Replace 'directory' with 'staging', except for the paths in 'shared'."""
        for path in shared:
            if path.startswith(f"{directory}/"):
                target = staging + path[len(directory):]
                os.makedirs(target, exist_ok=True)
                mount(path, target, None, MS_BIND | MS_REC)
        mount(staging, directory, None, MS_BIND | MS_REC)

    @staticmethod
    def make_run_folders():
        """What systemd-tmpfiles would make at boot."""
        os.makedirs("/run/lock", exist_ok=True)
        os.chmod("/run/lock", 0o1777)
        pattern = re.compile(
            r"^[dD]!?\s+(?:/var)?(/run/\S+)\s+(\d+)\s+root\s+root\b", re.M)
        for folder in filter(os.path.isdir, ("/usr/lib/tmpfiles.d", "/etc/tmpfiles.d")):
            for entry in sorted(os.listdir(folder)):
                for path, mode in pattern.findall(
                        read_text(f"{folder}/{entry}")):
                    if "systemd" not in path and "%" not in path:
                        os.makedirs(path, exist_ok=True)
                        os.chmod(path, int(mode, 8))

    @staticmethod
    def hide_machine():
        """Keep what would reset the machine itself out of reach."""
        dangerous = ["/proc/sysrq-trigger"] + [
            f"/dev/{name}" for name in os.listdir("/dev")
            if name.startswith("watchdog")]
        for path in dangerous:
            # A socket is the stand-in.
            if os.path.exists(path) and not stat.S_ISSOCK(os.stat(path).st_mode):
                mount("/dev/null", path, None, MS_BIND)

    def set_up_identity(self):
        socket.sethostname(self.node)
        write_text("/etc/hostname", self.node + "\n")
        hosts = "127.0.0.1 localhost\n::1 localhost ip6-localhost\n"
        for name in machine_names(self.options):
            hosts += f"{address_of(self.options, name)} {name}\n"
        write_text("/etc/hosts", hosts)
        # No name server is within reach: let nobody wait for one.
        if os.path.lexists("/etc/resolv.conf"):
            os.unlink("/etc/resolv.conf")
        write_text("/etc/resolv.conf", "# none in a lab\n")
        marker = f"{self.disk}/machine-id"
        is_first_boot = not os.path.exists(marker)
        if not is_remote(self.node):
            if is_first_boot or not os.path.exists("/etc/corosync/corosync.conf"):
                write_text("/etc/corosync/corosync.conf", corosync_conf(self.options))
        elif os.path.isdir("/etc/corosync") and is_first_boot:
            shutil.rmtree("/etc/corosync")
        if is_first_boot:
            write_text(marker, uuid.uuid4().hex + "\n")
        write_text("/etc/machine-id", read_text(marker))
        # Whoever asks the kernel for the boot identity gets the node's own.
        write_text("/run/muster-lab/boot_id", self.boot_id + "\n")
        mount("/run/muster-lab/boot_id", "/proc/sys/kernel/random/boot_id",
              None, MS_BIND)

    def set_up_network(self):
        address = address_of(self.options, self.node)
        # The multicasts of IPv6 autoconfiguration cost the square of the number of machines.
        quiet = "link set eth0 addrgenmode none\n" if is_remote(self.node) else ""
        batch = (f"link set lo up\n{quiet}"
                 f"addr add {address}/{prefix_length(self.options)} brd + dev eth0\n"
                 f"link set eth0 up\n")
        subprocess.run(["ip", "-batch", "-"], input=batch, text=True,
                       check=True, stdout=subprocess.DEVNULL)

    def start(self, command, log_name, priority=0):
        path = f"/var/log/{log_name}"
        pid = os.fork()
        if pid:
            return pid
        try:
            signal.pthread_sigmask(signal.SIG_SETMASK, ())
            os.setsid()
            if priority < 0:
                self.cgroups.leave_cpu_limit()
            set_session_priority(priority)
            out = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o640)
            os.dup2(out, 1)
            os.dup2(out, 2)
            os.chdir("/")
            os.execvpe(command[0], command, self.environment)
        except OSError as error:
            os.write(2, f"muster-lab: {command[0]}: {error}\n".encode())
        finally:
            os._exit(127)

    def start_corosync(self):
        priority = ABOVE_NORMAL if self.options["quorum_device"] else CLOSE_TO_REAL_TIME
        self.corosync_pid = self.start(["corosync", "-f"], "corosync.err", priority)
        if self.options["quorum_device"]:
            self.start_qdevice()

    def start_qdevice(self, pause_s: float = 0) -> None:
        script = f"sleep {pause_s}; {QDEVICE}" if pause_s else QDEVICE
        self.qdevice_pid = self.start(["sh", "-c", script], "qdevice.log", CLOSE_TO_REAL_TIME)

    def start_guard(self):
        options = ["--witness"] if self.node == WITNESS else []
        return self.start(["muster-guard", *options], "muster-guard.log",
                          CLOSE_TO_REAL_TIME)

    def start_musterd(self):
        """Or, on the quorum server or a remote node, the daemon that takes its place."""
        if is_remote(self.node):
            self.musterd_pid = self.start([self.options["remoted"] or "muster-remoted"],
                                          "musterd.log")
            return
        if self.node == QNETD:
            os.makedirs("/run/corosync-qnetd", exist_ok=True)
            self.musterd_pid = self.start(["corosync-qnetd", "-f", "-s", "off"],
                                          "qnetd.log", CLOSE_TO_REAL_TIME)
            return
        command = [self.options["musterd"] or "musterd"]
        self.musterd_pid = self.start(command, "musterd.log")

    def on_daemon_stop(self):
        self.wants_musterd = False
        if self.musterd_pid:
            self.is_stopping = True
            os.kill(self.musterd_pid, signal.SIGTERM)

    def on_daemon_start(self):
        self.wants_musterd = True
        if not self.musterd_pid and not self.is_restarting:
            self.start_musterd()
        elif self.musterd_pid and not read_text(f"/proc/{self.musterd_pid}/cmdline"):
            self.is_stopping = True  # It has exited, but has not been reaped yet.

    def on_corosync_restart(self):
        """As "systemctl restart corosync": musterd stops first."""
        self.is_restarting = True
        self.halt_next()

    def on_reboot(self) -> None:
        self.exit_status = reboot.EXIT_STATUS
        self.on_halt()

    def on_halt(self):
        """An orderly shutdown: musterd first, then Corosync, then the guard."""
        self.is_halting = True
        self.wants_musterd = False
        self.halt_next()

    def halt_next(self):
        if self.musterd_pid:
            os.kill(self.musterd_pid, signal.SIGTERM)
        elif self.qdevice_pid:
            os.kill(self.qdevice_pid, signal.SIGTERM)
        elif self.corosync_pid:
            os.kill(self.corosync_pid, signal.SIGTERM)
        elif not self.is_halting:
            self.is_restarting = False
            self.start_corosync()
            if self.wants_musterd:
                self.start_musterd()
        elif self.guard.pid:
            self.guard.stop()
        else:
            os._exit(self.exit_status)

    def on_exit(self, pid, status):
        if pid == self.musterd_pid:
            self.musterd_pid = None
            if os.WIFSIGNALED(status) and os.WTERMSIG(status) in CRASH_SIGNALS:
                with open("/var/log/musterd.log", "a", encoding="ascii") as log:
                    log.write("muster-lab: musterd crashed: "
                              f"{signal.strsignal(os.WTERMSIG(status))}\n")
            # As Restart=on-failure; a start during a stop waits for the exit.
            is_final = os.waitstatus_to_exitcode(status) in (0, EXIT_CRASH_LOOP)
            if self.wants_musterd and (not is_final or self.is_stopping):
                self.restart_at = time.monotonic() + RESTART_S
            self.is_stopping = False
        is_running = not self.is_halting and not self.is_restarting
        if pid == self.qdevice_pid:
            self.qdevice_pid = None
            if is_running and self.corosync_pid and os.waitstatus_to_exitcode(status) > 0:
                self.start_qdevice(1)
        if pid == self.corosync_pid:
            self.corosync_pid = None
            if is_running and os.waitstatus_to_exitcode(status) == -signal.SIGABRT and \
                    VOTEQUORUM_ABORT in read_text("/var/log/corosync.err")[-1000:]:
                self.is_restarting = True
        if pid == self.guard.pid:
            self.guard.on_exit(status)
        if self.is_halting or self.is_restarting:
            self.halt_next()

    def reap(self):
        """Whoever has ended, and whatever is asked for, for ever."""
        while True:
            if self.restart_at is None and self.guard.restart_at is None:
                number = signal.sigwait({signal.SIGCHLD, *self.orders})
            else:
                number = self.wait_or_restart()
            if number in self.orders:
                self.orders[number]()
            while self.reap_one():
                pass

    def wait_or_restart(self):
        """A signal, or the daemon that was to be started again by now."""
        due = min(at for at in (self.restart_at, self.guard.restart_at) if at is not None)
        pause_s = max(0, due - time.monotonic())
        info = signal.sigtimedwait({signal.SIGCHLD, *self.orders}, pause_s)
        if info:
            return info.si_signo
        self.guard.restart_if_due()
        if due == self.restart_at:
            self.restart_at = None
            if self.wants_musterd and not self.musterd_pid and not self.is_restarting:
                self.start_musterd()
        return None

    def reap_one(self):
        try:
            pid, status = os.waitpid(-1, os.WNOHANG)
        except ChildProcessError:
            return False
        if pid:
            self.on_exit(pid, status)
        return pid
