#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Every option that takes a point in time prints what it has understood; see TIMES in muster(8)."""

import json
import pathlib
import re
import sys
from typing import Any

sys.dont_write_bytecode = True
TOP = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(TOP / "cts/tools"))
from on_file import OnFile, run_tests  # noqa: E402

BERLIN = "CET-1CEST,M3.5.0,M10.5.0/3"  # In 2097, the clocks change on March 31 and October 27.
ON_FILE = ("node standby n1 --for {}", "node drain n1 --dry-run --for {}", "maintenance start --for {}",
           "resource move app n2 --for {}", "resource ban app n3 --for {}", "resource ban app n3 {}",
           "simulate --time {}", "simulate time {}", "simulate time={}")
IN_UTC = (*ON_FILE, "status --at {}", "why --at {}", "simulate --at {}", "configure show --at {}",
          "history --since {}", "events --until {}", "report --from {} -o /dev/null/report.tar.gz",
          "report --to {} -o /dev/null/report.tar.gz")
IN_LOCAL_TIME = ("job submit --at {} -- true", "job submit --begin-by {} -- true",
                 "cluster update --at {} -- true", "schedule preview daily --from {}")


class Times(OnFile):
    start = (TOP / "cts/audit/follows.xml").read_text(encoding="utf-8")

    def call(self, line: str, time: str, zone: str = "", *options: str) -> Any:
        self.write("cib.xml", self.start)
        return self.run_tool(*options, *(one.format(time) for one in line.split()), TZ=BERLIN,
                             MUSTER_TIMEZONE=zone, MUSTER_SOCKET=f"{self.folder}/socket",
                             CIB_file=self.path if line in ON_FILE else None)

    def understood(self, line: str, time: str, zone: str = "") -> list[str]:
        return re.findall(r" means (.*)", self.call(line, time, zone).stderr)

    def test_the_released_defaults_and_the_setting(self) -> None:
        time = "2097-07-01 03:12:00"
        utc, local = f"{time} UTC (local time: 2097-07-01 05:12:00 +02:00)", f"{time} +02:00"
        for line in IN_UTC + IN_LOCAL_TIME:
            for zone, expected in ("", utc if line in IN_UTC else local), ("local", local), ("UTC", utc):
                with self.subTest(line=line, zone=zone):
                    self.assertEqual(self.understood(line, time, zone), [expected])

    def test_clock_changes(self) -> None:
        for time, shown, stored in (("03-31 01:59", "01:59:00 +01:00", "00:59"),
                                    ("03-31 02:30", "03:00:00 +02:00", "01:00"),
                                    ("10-27 02:30", "02:30:00 +02:00", "00:30"),
                                    ("10-27 02:30+01", "02:30:00 +01:00", "01:30"),
                                    ("10-27 02:30Z", "03:30:00 +01:00", "02:30")):
            for line in "history --since {}", IN_LOCAL_TIME[0], ON_FILE[0]:
                self.assertEqual(self.understood(line, f"2097-{time}", "local"), [f"2097-{time[:5]} {shown}"])
            self.assertIn(f"2097-{time[:5]} {stored}:00Z", self.content())

    def test_json_has_no_remark(self) -> None:
        for line in IN_UTC + IN_LOCAL_TIME:
            answer = json.loads(self.call(line, "2097-07-01 03:12", "", "--format", "json").stdout)
            self.assertNotIn(" means ", str(answer), line)

    def test_invalid_input_changes_nothing(self) -> None:
        for time in "1:30", "2097-02-30 10:00:00", "daily", "999999w", "":
            self.refused("node", "standby", "n1", "--for", time, code=2, holds="--for")
        self.refused("node", "standby", "n1", "--for", "2h", holds="MUSTER_TIMEZONE", MUSTER_TIMEZONE="Mars")

    def test_every_option_is_listed_here(self) -> None:
        table = (TOP / "tools/muster/command.def").read_text(encoding="utf-8")
        self.assertEqual(set(re.findall(r'"(--[a-z-]+)", \S+ TEXT, "(?:TIME|DATE)"', table)),
                         set(re.findall(r"(--[a-z-]+) {}", " ".join(IN_UTC + IN_LOCAL_TIME))))


if __name__ == "__main__":
    run_tests()
