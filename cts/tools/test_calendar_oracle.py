#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Compares the due times of generated calendar expressions with those of systemd-analyze.

Muster differs from systemd on purpose around a change of daylight saving time. There the
oracle supplies the wall clock times, and the rule of muster-schedule(8) is applied to them.

usage: [ROUNDS=N] [SEED=N] test_calendar_oracle.py
"""

import datetime
import functools
import json
import os
import random
import re
import shutil
import subprocess
import sys
import unittest
import zoneinfo

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from on_file import DEADLINE_S, OnFile, run_tests  # noqa: E402

ROUNDS = int(os.environ.get("ROUNDS", "60"))
SEED = int(os.environ.get("SEED", "1"))
COUNT = 12
DAY_S = 86400
# With changes at midnight, of 30 minutes and of two hours, and without any.
ZONES = ("Europe/Berlin", "America/New_York", "Australia/Lord_Howe", "America/Santiago",
         "Pacific/Chatham", "Antarctica/Troll", "Africa/Casablanca", "Asia/Kolkata")
DAYS = ("Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday", "Sunday")
MONTHS = "jan feb mar apr may jun jul aug sep oct nov dec".split()
SHORTHANDS = "minutely hourly daily weekly monthly quarterly semiannually yearly annually".split()
# The forms of systemd.time(7).
FORMS = ("Sat,Thu,Mon..Wed,Sat..Sun", "Mon,Sun 32-*-* 2,1:23", "Wed *-1", "Wed..Wed,Wed *-1",
         "Wed, 17:48", "Mon-Wed", "*-*-7 0:0:0", "10-15", "monday *-12-* 17:00", "*:2/3",
         "12..14:10,20,30", "mon,fri *-1/2-1,3 *:30:45", "05:40:23.4200004/3.1700005",
         "2033-02..04-05", "2033-03-05 05:40 UTC", "daily utc", "weekly Pacific/Auckland",
         "*-02~03", "Mon *-05~07/1", "*-*~7/2,10", "*-*~2..8/3", "@1900000000", "69-1-1")


def utc(seconds):
    return datetime.datetime.fromtimestamp(seconds, datetime.timezone.utc)


def offset(zone, seconds):
    return int(utc(seconds).astimezone(zoneinfo.ZoneInfo(zone)).utcoffset().total_seconds())


def change_between(zone, before, after):
    while after - before > 1:
        middle = (before + after) // 2
        if offset(zone, middle) == offset(zone, after):
            after = middle
        else:
            before = middle
    return after


@functools.cache
def changes(zone):
    """From 2024 to 2036."""
    return [change_between(zone, at, at + 7 * DAY_S)
            for at in range(1704067200, 2082758400, 7 * DAY_S)
            if offset(zone, at) != offset(zone, at + 7 * DAY_S)]


def instants(zone, wall, is_hourly):
    """The due times that the manual promises for a wall clock time."""
    offsets = {offset(zone, wall - 2 * DAY_S), offset(zone, wall + 2 * DAY_S)}
    found = sorted(wall - one for one in offsets if offset(zone, wall - one) == one)
    if is_hourly:
        return found
    return found[:1] or [change_between(zone, wall - 2 * DAY_S, wall + 2 * DAY_S)]


def systemd(expression, after):
    """Null if systemd refuses the expression, or fails to compute its times."""
    done = subprocess.run(
        ["systemd-analyze", "calendar", f"--iterations={COUNT}", f"--base-time=@{after}",
         expression], env={**os.environ, "TZ": "UTC"}, capture_output=True, text=True,
        check=False, timeout=DEADLINE_S)
    times = re.findall(r"(?:Next elapse|Iter[a-z.]* #\d+): \w+ (\S+ \S+) UTC", done.stdout)
    return None if done.returncode else [
        int(datetime.datetime.fromisoformat(f"{time}+00:00").timestamp()) for time in times]


class Generator(random.Random):
    def items(self, low, high, dots="..", star=0.4):
        """Returns a list of values, ranges and steps, and the numbers that it means."""
        if self.random() < star:
            return "*", set(range(low, high + 1))
        texts, numbers = [], set()
        for _ in range(self.choice((1, 1, 1, 2, 3))):
            first = self.randint(low, high)
            last = self.randint(first, high)
            step = self.randint(1, max(1, (high - first) // 2))
            text, meant = self.choice((
                (f"{first}", [first]), (f"{first:02}", [first]),
                (f"{first}{dots}{last}", range(first, last + 1)),
                (f"{first}/{step}", range(first, high + 1, step)),
                (f"{first}{dots}{last}/{step}", range(first, last + 1, step))))
            texts.append(text)
            numbers.update(meant)
        return ",".join(texts), numbers

    def weekdays(self):
        def name(day):
            return self.choice((DAYS[day], DAYS[day][:3], DAYS[day][:3].lower()))
        ranges = [sorted(self.choices(range(7), k=2)) for _ in range(self.randint(1, 2))]
        return ",".join(self.choice((name(first), f"{name(first)}..{name(last)}"))
                        for first, last in ranges) + self.choice(("", "", ","))

    def date(self):
        year = self.choice(("", "*-", "*-", self.items(2026, 2036)[0] + "-",
                            self.items(26, 36)[0] + "-"))
        day = self.choice(("-" + self.items(1, 31)[0], "~" + self.items(1, 25)[0]))
        return year + self.items(1, 12, star=0.6)[0] + day

    def event(self, is_daily):
        """Returns a calendar event, and whether it matches in every hour."""
        if self.random() < 0.05:
            word = self.choice(SHORTHANDS)
            return word, word in ("minutely", "hourly")
        hours, meant = self.items(0, self.choice((3, 23)) if is_daily else 23, star=0.2)
        meant = set(range(24)) if hours == "*" else meant
        if "/" in hours and is_daily:
            hours, meant = "0/2", set(range(0, 24, 2))
        time = f"{hours}:{self.items(0, 59, star=0.05)[0]}"
        if not is_daily and self.random() < 0.4:
            time += ":" + self.items(0, 59, star=0.1)[0]
        fields = [self.weekdays() if not is_daily and self.random() < 0.4 else "",
                  self.date() if not is_daily and self.random() < 0.8 else "", time]
        return " ".join(filter(None, fields)), len(meant) == 24

    def cron_field(self, low, high, names=()):
        step = self.randint(2, high)
        first, last = sorted(self.choices(range(len(names) or 1), k=2))
        return self.choice([self.items(low, high, dots="-")] * 3 + [
            (f"*/{step}", set(range(low, high + 1, step)))] + ([
                (f"{names[first]}-{names[last].upper()}", set(range(low + first, low + last + 1)))
            ] if names else []))


class Oracle(OnFile):
    def muster(self, expression, after, count=COUNT):
        done = self.run_tool("schedule", "preview", expression, "--from", f"@{after}", "--count",
                             str(count), "--format", "json", TZ="UTC")
        if "never matches" in done.stderr:
            return []
        self.assertEqual(done.returncode, 0, done.stderr)
        return [int(datetime.datetime.fromisoformat(time[:19] + "+00:00").timestamp())
                for time in json.loads(done.stdout)["times"]]

    def same(self, found, expected, what):
        self.assertEqual([str(utc(one)) for one in found], [str(utc(one)) for one in expected],
                         what)

    def compare(self, event, is_hourly, zone, after):
        what = f"'{event} {zone}' after @{after}"
        start = after + offset(zone, after)
        walls = systemd(event, start)
        if walls is None:
            return 0
        found = self.muster(f"{event} {zone}", after, 2 * COUNT)
        # What follows the last time of the oracle is unknown.
        end = walls[-1] - max(offset(zone, walls[-1] + shift) for shift in (-DAY_S, DAY_S)) \
            if len(walls) == COUNT else float("inf")
        expected = sorted({one for wall in walls for one in instants(zone, wall, is_hourly)})
        end = min(end, found[-1]) if len(found) == 2 * COUNT else end
        # So is a wall clock time before the start, to which the clock is set back.
        self.same([one for one in found if one <= end and one + offset(zone, one) > start],
                  [one for one in expected if one <= end], what)
        zoned = systemd(f"{event} {zone}", after)
        if zoned and all(offset(zone, one - DAY_S) == offset(zone, one + DAY_S)
                         for one in zoned + found[:COUNT]):
            self.same(found[:COUNT], zoned, what)
        return 1

    @unittest.skipUnless(shutil.which("systemd-analyze"), "systemd is not installed")
    def test_the_forms_of_the_manual(self):
        for form in FORMS:
            self.same(self.muster(form, 1798300000), systemd(form, 1798300000), form)

    @unittest.skipUnless(shutil.which("systemd-analyze"), "systemd is not installed")
    def test_generated_events(self):
        generator = Generator(SEED)
        compared = 0
        for number in range(ROUNDS):
            zone = generator.choice(ZONES)
            is_near = number % 2 == 0 and changes(zone)
            after = generator.choice(changes(zone) or [1798300000]) - generator.randint(
                1, 2 * 3600 if is_near else 100 * DAY_S)
            if offset(zone, after - 2 * 3600) == offset(zone, after):
                compared += self.compare(*generator.event(is_near), zone, after)
        self.assertGreater(compared, ROUNDS // 2)

    def test_generated_cron_fields(self):
        generator = Generator(SEED)
        for _ in range(ROUNDS):
            texts, (minutes, hours, days, months, weekdays) = zip(
                generator.cron_field(0, 59), generator.cron_field(0, 23),
                generator.cron_field(1, 31), generator.cron_field(1, 12, MONTHS),
                generator.cron_field(0, 7, [day[:3] for day in DAYS[6:] + DAYS[:6]]))
            combine = all if texts[2][0] == "*" or texts[4][0] == "*" else any
            start = generator.randint(20000, 24000) * DAY_S
            expected = []
            for day in range(start, start + 4 * 366 * DAY_S, DAY_S):
                date = utc(day)
                if len(expected) < COUNT and date.month in months and combine(
                        (date.day in days, date.isoweekday() % 7 in {one % 7 for one in weekdays})):
                    expected += sorted(day + hour * 3600 + minute * 60
                                       for hour in hours for minute in minutes)
            found = self.muster(" ".join(texts), start - 1)
            self.same([one for one in found if one < start + 4 * 366 * DAY_S], expected[:COUNT],
                      " ".join(texts))


if __name__ == "__main__":
    run_tests()
