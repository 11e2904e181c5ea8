#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The installation in MUSTER_TREE agrees with both kinds of packages, the code and the manual."""

import os
import re
import sys
import unittest
from pathlib import Path
from xml.etree import ElementTree

sys.dont_write_bytecode = True
TOP = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(TOP / "cts/lab"))
from lab import run_tests  # noqa: E402

TREE = Path(os.environ.get("MUSTER_TREE", "/nonexistent"))
MACROS = {"_prefix": "usr", "_sysconfdir": "etc", "_bindir": "usr/bin", "_sbindir": "usr/sbin",
          "_libdir": "usr/lib", "_libexecdir": "usr/libexec", "_datadir": "usr/share",
          "_mandir": "usr/share/man", "_includedir": "usr/include"}
# The package builds add these, and all of muster-pacemaker-compat.
ADDED = ("etc/default/muster-web", "usr/share/doc/muster/html")
UDP_CONSTANTS = ("MU_GUARD_PORT",)
COROSYNC_PORT = 5405


def read(name):
    return (TOP / name).read_text("utf-8")


def files_below(path):
    return {str(one.relative_to(TREE)) for one in (path, *path.rglob("*")) if not one.is_dir()}


def debian_patterns():
    return {path.stem: [re.sub(r"^(lib|usr/lib/\*)/", "usr/lib/", line) for line in read(path).splitlines()]
            for path in TOP.glob("debian/*.install")}


def rpm_patterns():
    spec = read("rpm/muster.spec").replace("%config(noreplace) ", "")
    for name, value in (*re.findall(r"^%global (\w+) (.*)", spec, re.M)[::-1], *MACROS.items()):
        spec = spec.replace(f"%{{{name}}}", value)
    return {(name[4:].replace("-devel", "-dev") if " -n " in name else "muster" + name.replace(" ", "-")):
            [line for line in lines.splitlines() if line[0] not in "%#"]
            for name, lines in re.findall(r"^%files(.*)\n((?:.+\n)+)", spec, re.M)}


def rpm_documents():
    """The installed files that the RPM package muster takes from the source tree instead."""
    names = re.search(r"^%doc (.*)", read("rpm/muster.spec"), re.M)[1].split()
    return {f"usr/share/doc/muster/{name}" for name in names} & files_below(TREE)


def ports_of(protocol, numbers):
    first, *last = map(int, re.findall(r"\d+", numbers))
    return {(protocol.lower(), port) for port in range(first, max([first, *last]) + 1)}


def firewall_services():
    return {path.stem: set().union(*(ports_of(one.get("protocol"), one.get("port"))
                                     for one in ElementTree.parse(path).iter("port")))
            for path in TREE.glob("usr/lib/firewalld/services/*.xml")}


@unittest.skipUnless(TREE.is_dir(), "MUSTER_TREE is not set")
class InstalledFiles(unittest.TestCase):
    def expand(self, patterns):
        files = set()
        for pattern in set(patterns) - set(ADDED):
            paths = list(TREE.glob(pattern))
            self.assertTrue(paths, f"{pattern} is not installed")
            files.update(*map(files_below, paths))
        return files

    def test_both_formats_split_the_tree_alike(self):
        debian, rpm, packaged = debian_patterns(), rpm_patterns(), set()
        self.assertEqual(set(debian), set(rpm))
        rpm["muster"] += rpm_documents()
        for name in set(debian) - {"muster-pacemaker-compat"}:
            files = self.expand(debian[name])
            self.assertEqual(files, self.expand(rpm[name]), f"debian/{name}.install, rpm/muster.spec")
            packaged |= files
        self.assertEqual({name for name in files_below(TREE) if "__pycache__" not in name}, packaged)

    def test_sysusers_has_the_accounts_of_units_and_of_debian(self):
        accounts = set()
        for path in TREE.glob("usr/lib/sysusers.d/*"):
            own = set(re.findall(r"^[ug] (\S+)", read(path), re.M))
            script = re.sub(r"#.*", "", read(f"debian/{path.stem}.postinst").partition("#DEBHELPER#")[0])
            self.assertEqual(own, set(re.findall(r"(?<= )(?:muster|hacl)[\w-]*", script)))
            accounts |= own
        used = {name for unit in files_below(TREE / "usr/lib/systemd/system")
                for name in re.findall(r"^(?:Socket)?(?:User|Group)=(.*)", read(TREE / unit), re.M)}
        self.assertLess({"muster-web"}, used)
        self.assertLess(used, accounts)

    def test_firewalld_has_the_ports_of_the_code(self):
        code = "".join(read(path) for top in ("lib", "daemon", "tools") for path in (TOP / top).rglob("*.[ch]"))
        ports = {("udp" if name in UDP_CONSTANTS else "tcp", int(port))
                 for name, port in re.findall(r'\b(\w*(?:PORT|_port)|0\.0\.0\.0)(?: = | "?|:)(\d{4,5})\b', code)}
        links = int(re.search(r"MU_RINGCONF_LINKS_COUNT_MAX = (\d+)", code)[1])
        first, count = (int(re.search(rf"MU_TASK_{name} = (\d+)", code)[1]) for name in ("PORT_FIRST", "PORTS_COUNT"))
        ports |= {("tcp", port) for port in range(first, first + count)}
        self.assertEqual(firewall_services()["muster"],
                         ports | {("udp", COROSYNC_PORT + link) for link in range(links)})

    def test_firewalld_has_the_ports_of_the_manual(self):
        documented = {}
        for protocol, numbers, cell in re.findall(r"^\| (TCP|UDP) ([^|]+).*\|([^|\n]+)\|$",
                                                  read("doc/operations/ports.md"), re.M):
            self.assertRegex(cell, r"^( `[\w-]+`,?)+ $", f"the firewalld service of {protocol} {numbers}")
            for name in re.findall(r"`(muster[\w-]*)`", cell):
                documented.setdefault(name, set()).update(ports_of(protocol, numbers))
        self.assertEqual(firewall_services(), documented)


if __name__ == "__main__":
    run_tests()
