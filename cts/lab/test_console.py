#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""A day's work in the web console, without a terminal. Each step is verified from outside."""

import os
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, f"{os.path.dirname(os.path.abspath(__file__))}/../web")
from console_lab import ConsoleTest, run_console_tests  # noqa: E402


class Day(ConsoleTest):
    def test_day(self):
        console = self.console
        self.good("configure", "primitive", "power", "stonith:fence_lab")
        self.define("mail")
        console.wait_text("#services", "mail")
        self.check_page("overview")
        console.choose("mail")
        console.choose("Stop")
        console.wait_text("#plan", "target-role=Stopped")
        self.check_page("preview")
        console.apply("mail", reason="<b>tired</b>")
        self.settle()
        self.assertEqual(self.resource("mail")["state"], "stopped")
        self.assertIn("<b>tired</b>", self.good("revisions"))


if __name__ == "__main__":
    run_console_tests()
