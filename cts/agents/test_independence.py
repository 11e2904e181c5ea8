#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Neither the packages nor a documented configuration need anything of Pacemaker."""

import re
import sys
import unittest
from pathlib import Path

sys.dont_write_bytecode = True
TOP = Path(__file__).resolve().parents[2]
sys.path.append(str(TOP / "cts"))
import suite  # noqa: E402

DOCUMENTS = ("README.md", "doc/**/*.md", "man/*.[1-8]", "daemon/web/console/**/*.js",
             "tools/muster/command.def")
# Muster provides "remote" and "controld" itself.
FOREIGN = re.compile(r"ocf:pacemaker:(?!remote|controld)\w+|apt(?:-get)? install.* pacemaker\S*"
                     r"|apt(?:-get)? install (?!--no-install-recommends).*pacemaker-compat")
COMPARISON = "muster-pacemaker.7"


class Independence(unittest.TestCase):
    def test_documents(self):
        for pattern in DOCUMENTS:
            paths = [path for path in TOP.glob(pattern) if path.name != COMPARISON]
            self.assertTrue(paths, pattern)
            for path in paths:
                self.assertEqual(FOREIGN.findall(path.read_text("utf-8")), [], path)

    def test_packages(self):
        control = (TOP / "debian/control").read_text("utf-8").replace("\n ", " ")
        for package in control.split("\nPackage: ")[1:]:
            name = package.split()[0]
            # crmsh relies on the provider of pacemaker-cli-utils to bring the schemas.
            fields = "Depends" if "pacemaker-cli-utils (=" in package else "Depends|Recommends"
            needs = re.findall(rf"^(?:Pre-Depends|{fields}):.*", package, re.M)
            self.assertNotRegex(" ".join(needs), r"pacemaker|libcrm|crmsh|\bpcs\b", name)


if __name__ == "__main__":
    suite.main()
