#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs every command of the guides in doc/ on booted machines; guide.py describes the format.

GUIDE_VERBOSE=1 prints all output.
"-k nginx" selects the test that has this page."""

import os
import shutil
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import booted_site  # noqa: E402
from lab import SKIPPED, run_tests  # noqa: E402

# These pages share a cluster, which costs more than most pages do. Only the configuration is reset
# in between, so no page may follow one that does a part of its work or leaves a node unusable.
SEQUENCES = (
    ("operations/post-mortem", "jobs", "concepts", "operations/maintenance", "pacemaker"),
    ("operations/upgrade", "operations/monitoring", "fencing", "operations/backup"),
    ("recipes/nginx", "operations/ports"),
    ("operations/drills", "operations/troubleshooting"),
)


class Guides(booted_site.Site):
    """pages_add() adds the tests."""


if __name__ == "__main__":
    if not shutil.which("ipmi_sim") or not shutil.which("systemd-nspawn"):
        print("ipmi_sim or systemd-nspawn is not installed")
        sys.exit(SKIPPED)
    Guides.pages_add(sequences=SEQUENCES)
    run_tests()
