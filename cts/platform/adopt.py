#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Adopts three booted nodes with Debian's paths, and returns them. Needs MUSTER_TREE."""

import os
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../lab"))
import booted_pacemaker  # noqa: E402
import test_adopt_settings  # noqa: E402
from lab import run_tests  # noqa: E402


class ThreeNodes(test_adopt_settings.Settings):
    names = booted_pacemaker.NAMES
    sysconfig = "/etc/default"


if __name__ == "__main__":
    run_tests()
