# SPDX-License-Identifier: GPL-2.0-or-later
"""Names, places and settings of a lab: what all its parts agree on."""

import os
import pwd
import re
import shutil

RUN_DIR = "/run/muster-lab"
DISK_DIR = "/var/tmp/muster-lab"
CLIENT = "client"
QNETD = "qnetd"
WITNESS = "witness"
WITNESS_KEYS = "/etc/muster/witness"
OTHER_HOSTS = {CLIENT: 200, QNETD: 201, WITNESS: 202}
WATCHDOG = "/dev/watchdog"
DISKS_MAX = 3
KEEPER_HOST = 254
NODES_MAX = 32
REMOTE = "remote"
REMOTES_MAX = 1000
REMOTES_PER_OCTET = 250
BRIDGE_PORTS_MAX = 1023
PATH = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"


class LabError(Exception):
    """What went wrong, for people, and what to do."""


class Places:
    """Where a lab keeps what. The folders of all labs stay when the last one
    is removed: the next may just be made."""

    def __init__(self, lab):
        if not re.fullmatch(r"[a-z][a-z0-9-]{0,23}", lab):
            raise LabError(f'invalid lab name "{lab}": expected 1 to 24 of the'
                           " characters a-z, 0-9 and '-', starting with a letter")
        self.lab = lab
        self.run = f"{RUN_DIR}/{lab}"
        self.disk = f"{DISK_DIR}/{lab}"
        self.control = f"{self.run}/control"
        self.power = f"{self.run}/power"
        self.identity = f"{self.run}/keeper.json"
        self.cgroups = f"{self.run}/cgroups.json"
        self.events = f"{self.run}/events.jsonl"
        self.keeper_log = f"{self.run}/keeper.log"
        self.devices = f"{self.run}/devices"
        self.authkey = f"{self.disk}/authkey"

    def watchdog(self, node):
        return f"{self.devices}/{node}-watchdog"

    def shared_disk(self, node, number):
        return f"{self.devices}/{node}-sbd{number}"

    def log_dir(self, node):
        return f"{self.disk}/{node}/log"

    def exist(self):
        return os.path.exists(self.run) or os.path.exists(self.disk)

    def remove(self):
        for path in (self.run, self.disk):
            shutil.rmtree(path, ignore_errors=True)
            if os.path.exists(path):
                raise LabError(f'cannot remove "{path}": it might still be in'
                               " use; check with findmnt and fuser")


def node_names(count):
    return [f"node{number}" for number in range(1, count + 1)]


def remote_names(count):
    return [f"{REMOTE}{number}" for number in range(1, count + 1)]


def is_remote(name):
    """Whether the machine is a remote node, or a spare that can become one."""
    return name.startswith(REMOTE)


def is_spare(options, name):
    return is_remote(name) and int(name[len(REMOTE):]) > options["remote"]


def worker_names(options):
    """The machines that can run resources."""
    return node_names(options["count"]) + remote_names(options["remote"] + options["spare"])


def machine_names(options):
    """The nodes, and the machines that are not in the cluster."""
    return worker_names(options) + [CLIENT] + \
        ([QNETD] if options["quorum_device"] else []) + \
        ([WITNESS] if options["witness"] else [])


def has_watchdog(options, node):
    return options["watchdog"] and node not in OTHER_HOSTS


def has_guard(options, node):
    """On a remote node, muster-remoted feeds the watchdog."""
    return node == WITNESS or (has_watchdog(options, node) and not is_remote(node))


def disk_paths(options):
    """The shared disks, as the nodes name them."""
    return [f"/dev/sbd{number}" for number in range(1, options["disks"] + 1)]


def prefix_length(options):
    return 16 if options["remote"] or options["spare"] else 24


def address_of(options, node):
    if is_remote(node):
        head, _, octet = options["network"].rpartition(".")
        block, host = divmod(int(node[len(REMOTE):]) - 1, REMOTES_PER_OCTET)
        return f"{head}.{(int(octet) + 1 + block) % 256}.{host + 1}"
    host = OTHER_HOSTS.get(node) or int(node[len("node"):])
    return f"{options['network']}.{host}"


def quorum_device_lines(options):
    algorithm = options["quorum_device"]
    votes = 1 if algorithm == "ffsplit" else options["count"] - 1
    return [" device {", "  model: net", f"  votes: {votes}", "  net {",
            f"   host: {address_of(options, QNETD)}",
            f"   algorithm: {algorithm}", "   tls: off", "  }", " }"]


def corosync_conf(options):
    cipher, digest = ("aes256", "sha256") if options["has_key"] else ("none", "none")
    lines = [
        "totem {", " version: 2", f" cluster_name: {options['lab']}",
        " transport: knet", f" crypto_cipher: {cipher}", f" crypto_hash: {digest}",
        f" token: {options['token_ms']}", " token_coefficient: 0"]
    if options.get("hold_token"):
        lines.append(" seqno_unchanged_const: 4")
    if options["token_ms"] < 1000:  # As for the profile "fast"; see lib/ring/token_profile.h.
        lines += [" interface {", "  linknumber: 0", "  knet_ping_interval: 200",
                  "  knet_ping_timeout: 500", " }"]
    lines += ["}", "nodelist {"]
    for number, node in enumerate(node_names(options["count"]), 1):
        lines += [" node {", f"  ring0_addr: {address_of(options, node)}",
                  f"  name: {node}", f"  nodeid: {number}", " }"]
    lines += ["}", "quorum {", " provider: corosync_votequorum"]
    if options["quorum_device"]:
        lines += quorum_device_lines(options)
    elif options["count"] == 2:
        lines.append(" two_node: 1")
    if options["wait_for_all"] is not None:
        lines.append(f" wait_for_all: {options['wait_for_all']}")
    lines += [
        "}", "system {", " sched_rr: no", " move_to_root_cgroup: no",
        " allow_knet_handle_fallback: yes", "}",
        "logging {", " to_stderr: no", " to_syslog: no", " to_logfile: yes",
        " logfile: /var/log/corosync/corosync.log", " timestamp: hires", "}"]
    return "\n".join(lines) + "\n"


def node_environment(options, boot_id):
    path = PATH
    if any(os.path.exists(f"{tree}/usr/sbin/musterd") for tree in options["trees"]):
        path = f"/usr/sbin:/usr/bin:{path}"  # Before what is installed below /usr/local.
    if options["musterd"]:
        path = f"{os.path.dirname(options['musterd'])}:{path}"
    environment = {
        "PATH": path, "HOME": "/root", "USER": "root",
        "SHELL": pwd.getpwnam("root").pw_shell,  # As after a login.
        "LANG": "C.UTF-8", "MUSTER_LAB": options["lab"],
        "MUSTER_BOOT_ID": boot_id}
    environment.update(options["environment"])
    return environment
