#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The manual can be searched: with man -k, and in the HTML site, opened from disk in a browser."""

import glob
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
import urllib.parse

sys.dont_write_bytecode = True
TOP = os.path.abspath(f"{os.path.dirname(__file__)}/../..")
sys.path.insert(0, f"{TOP}/cts/web")
from browser import Browser  # noqa: E402
sys.path.append(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
import suite  # noqa: E402

PROGRAM = os.environ.get("MUSTER_PROGRAM") or os.path.abspath("tools/muster/muster")
KEYWORDS = ("quorum", "fencing", "stonith", "failover", "high availability")
# What users search for, and a page that must be among the results.
TERMS = {
    "split brain": "concepts.html", "virtual IP": "recipes/nginx.html",
    "floating IP": "recipes/nginx.html", "rolling": "operations/upgrade.html",
    "firewall": "operations/ports.html", "troubleshoot": "operations/troubleshooting.html",
    "Prometheus": "operations/monitoring.html", "quorum": "concepts.html",
    "fencing": "fencing.html", "stonith": "fencing.html", "failover": "tutorial.html",
    "high availability": "index.html", "Redfish": "fencing.html", "pcs": "pacemaker.html",
    "backup": "operations/backup.html", "NTP": "tutorial.html", "DC": "pacemaker.html",
    "migration-threshold": "man/muster-properties.7.html",
}
SKIPPED = 77


def read(path):
    with open(path, encoding="utf-8") as file:
        return file.read()


class Manual(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.work = tempfile.mkdtemp(prefix="muster-site.")
        cls.addClassCleanup(shutil.rmtree, cls.work)
        cls.site = f"{cls.work}/html"
        subprocess.run([sys.executable, "-B", f"{TOP}/doc/site/build.py", cls.site], check=True)

    def test_apropos_finds_muster(self):
        pages = f"{self.work}/man"
        for page in glob.glob(f"{TOP}/man/*.[1-9]"):
            os.makedirs(f"{pages}/man{page[-1]}", exist_ok=True)
            shutil.copy(page, f"{pages}/man{page[-1]}")
        subprocess.run(["mandb", "-q", "-u", pages], check=True)
        for keyword in KEYWORDS:
            found = subprocess.run(["man", "-M", pages, "-k", keyword], check=False,
                                   capture_output=True, text=True)
            self.assertIn("muster", found.stdout, keyword)

    def test_search_finds_each_term(self):
        with Browser() as browser:
            for term, page in TERMS.items():
                browser.open(f"file://{self.site}/search.html?q={urllib.parse.quote(term)}")
                browser.wait("/finished|not match/.test(document.body.innerText)")
                self.assertIn(page, browser.value(
                    "[...document.querySelectorAll('ul.search a')]"
                    ".map(link => link.getAttribute('href').split(/[#?]/)[0])"), term)

    def test_site_is_complete_without_a_network(self):
        pages = glob.glob(f"{self.site}/**/*.html", recursive=True)
        self.assertGreater(len(pages), len(glob.glob(f"{TOP}/man/*.[1-9]")))
        for page in pages:
            for target in re.findall(r'<(?:a(?![^>]*"https:)|img|link|script)\b[^>]*'
                                     r' (?:href|src)="([^"#?]+)', read(page)):
                self.assertTrue(os.path.exists(os.path.join(os.path.dirname(page), target)),
                                f"{page}: {target}")

    def test_commands_in_running_text_exist(self):
        """cts/lab/test_guides.py runs the commands in code blocks."""
        guides = glob.glob(f"{TOP}/doc/**/*.md", recursive=True) + [f"{TOP}/README.md"]
        commands = {command for guide in guides
                    for command in re.findall(r"`muster ([a-z][^`]*)`", read(guide))}
        self.assertGreater(len(commands), 20)
        for command in commands:
            done = subprocess.run([PROGRAM, *command.split(" -- ")[0].split(), "--help"], check=False,
                                  capture_output=True, text=True)
            self.assertEqual(done.returncode, 0, f"{command}: {done.stderr}")


if __name__ == "__main__":
    missing = [name for name in ("chromium", "mandb", "mandoc", "sphinx-build")
               if not shutil.which(name)]
    if missing:
        print(f"not installed: {', '.join(missing)}; run cts/packages")
        sys.exit(SKIPPED)
    suite.main()
