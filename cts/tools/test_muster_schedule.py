#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Schedules without a cluster: the validation of their parameters, and the import."""

import json
import os
import shlex
import subprocess
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from on_file import EMPTY, OnFile, run_tests  # noqa: E402

SCHEDULE = ("configure", "primitive", "s", "ocf:muster:schedule", "params", "command=true")
STORED = EMPTY.replace("<resources/>", """<resources>
<primitive id="old" class="ocf" provider="muster" type="schedule">
<instance_attributes id="i"><nvpair id="w" name="when" value="61 * * * *"/>
<nvpair id="c" name="command" value="true"/></instance_attributes></primitive></resources>""")


class Values(OnFile):
    start = STORED

    def test_invalid_values_are_refused_even_with_force(self):
        for value in ("timezone=Europe", "timezone=zone.tab", "timezone=../../../etc/localtime",
                      "where=there", "missed=all", "overlap=yes", "limit=2x", "retries=1001",
                      "retries=-1", "retry_delay=soon", "random_delay=900d", "directory=tmp",
                      "shell=bash", "shell=/bin/bash -e", "priority=1001", "needs=cpu",
                      "needs=cpu=0",
                      "needs=cpu=1,cpu=2", "environment=A=1 B", "environment=A='1",
                      "environment=A=1 A=2", "environment=A=" + "x" * 4090):
            with self.subTest(value=value[:40]):
                self.refused(*SCHEDULE, "when=daily", value, "--force", holds='schedule "s"')
        for when in ("", "0 2 * *", "0 2 * * * root", "@reboot", "02:30 Mon", "0~30 * * * *",
                     "*:*:0/0.5", "2027-02-29", "daily Mars/Base"):
            with self.subTest(when=when):
                self.refused(*SCHEDULE, f"when={when}", "--force", holds='schedule "s"')
        self.refused(*SCHEDULE, "when=daily UTC", "timezone=Asia/Tokyo", holds="conflicting")

    def test_every_route_validates(self):
        self.good(*SCHEDULE, "when=daily")
        self.refused("configure", "set", "s.when", "25:00", holds="for the hour")
        self.refused("resource", "param", "s", "set", "timezone", "Europe", holds="Europe")
        self.refused("configure", "load", "update", "-", holds="for the hour", text=(
            "primitive t ocf:muster:schedule params rule #uname eq beta when=25:00"
            " params when=daily command=true\n"))
        self.refused("configure", "load", "update", "-", holds="for the hour", text=(
            "rsc_template base ocf:muster:schedule params when=25:00\n"
            "primitive t @base params command=true\n"))

    def test_a_stored_invalid_value_blocks_nothing(self):
        self.good("configure", "property", "batch-limit=5")
        self.good("resource", "stop", "old")
        self.good("resource", "param", "old", "set", "limit", "1h")
        done = self.run_tool("verify")
        self.assertIn('invalid value "61"', done.stdout + done.stderr)
        self.assertIn('invalid value "61"', self.good("schedule", "list"))
        self.refused("configure", "set", "old.when", "62 * * * *")
        self.good("configure", "set", "old.when", "1 * * * *")

    def test_doubtful_values_are_warned_of(self):
        for values, warning in ((["when=*/90 * * * *"], "not every 90 minutes"),
                                (["when=2020-01-01"], "no due time in the future"),
                                (["when=daily", "user=no-such-user"], "no-such-user"),
                                (["when=daily", "needs=memory=1.5G mem=5"], 'capacity "mem"'),
                                (["when=daily", "environment=PATH=$PATH:/x"], "not expanded"),
                                (["when=daily", "retry_delay=5m"], "set retries")):
            done = self.run_tool(*SCHEDULE, *values)
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertIn(warning, done.stderr)
            self.write("cib.xml", STORED)
        done = self.run_tool(*SCHEDULE[:-1], "when=daily", 'command=date "+\\%F"')
        self.assertIn("unlike in a crontab", done.stderr)

    def test_preview_prefers_a_schedule_to_a_shorthand(self):
        self.good("configure", "primitive", "daily", *SCHEDULE[3:], "when=02:30",
                  "timezone=Europe/Berlin")
        self.assertEqual(
            self.good("schedule", "preview", "daily", "--from", "2027-03-27", "-n", "2"),
            "Sat 2027-03-27 02:30:00 +01:00\nSun 2027-03-28 03:00:00 +02:00\n")
        self.refused("schedule", "preview", "dayly", holds='"daily"')
        self.refused("schedule", "preview", "hourly", "--from", "02:00", holds="--from")
        self.refused("schedule", "preview", "hourly", "--from", "2027", holds="--from")
        self.refused("schedule", "preview", "dayly", CIB_file=None, holds="calendar expression",
                     MUSTER_SOCKET=f"{self.folder}/none")


class Import(OnFile):
    def convert(self, *words, code=0):
        """Returns the parameters by schedule and the omissions, once the text has loaded."""
        if not words[0].endswith(".timer"):
            words = ("--environment-file", "/dev/null", *words)
        done = self.run_tool("schedule", "import", *words, "--format", "json")
        self.assertEqual(done.returncode, code, done.stderr)
        answer = json.loads(done.stdout)
        text = self.run_tool("schedule", "import", *words).stdout
        self.assertEqual(text, answer["crm"])
        self.good("configure", "load", "update", "-", text=text)
        for one in answer["schedules"]:
            for name, value in one["parameters"].items():
                self.assertEqual(self.good("resource", "param", one["name"], "show", name),
                                 value + "\n")
        return ({one["name"]: one["parameters"] for one in answer["schedules"]},
                "\n".join(f"{one['source']}: {one['text']}" for one in answer["omissions"]))

    @staticmethod
    def output(parameters):
        variables = dict(item.split("=", 1)
                         for item in shlex.split(parameters.get("environment", "")))
        return subprocess.run([parameters.get("shell", "/bin/sh"), "-c", parameters["command"]],
                              env={"PATH": "/usr/bin:/bin", **variables}, check=False,
                              capture_output=True, text=True).stdout

    def test_crontab_of_a_user(self):
        found, notes = self.convert("--user", "nobody", self.write("tab", "\ufeff" + "\r\n".join((
            "# m h dom mon dow", "", 'MAILTO=""', "5 4 * * sun  echo \"[$NOTE]\" # it's $HOME",
            "NOTE = \" it's $two \"  ", "CRON_TZ=Europe/Vienna", "SHELL=/bin/bash", "HOME=/tmp",
            "RANDOM_DELAY=5", "\t@daily\techo \"[$NOTE]\" 100\\%",
            "*/5 * * * * cat%one 'a'%two\\%"))), code=4)
        self.assertRegex(notes, r"\A\S*:6: check the times: CRON_TZ.*\n\S*:9: .*RANDOM_DELAY.*\Z")
        self.assertEqual(found["nobody-echo"], {
            "when": "5 4 * * sun", "user": "nobody", "missed": "skip",
            "directory": "/", "environment": "SHELL=/bin/sh PATH=/usr/bin:/bin MAILTO=''",
            "command": "cd 2>/dev/null; echo \"[$NOTE]\" # it's $HOME"})
        second = found["nobody-echo-2"]
        self.assertEqual([second[name] for name in ("timezone", "shell", "directory",
                                                    "random_delay")],
                         ["Europe/Vienna", "/bin/bash", "/tmp", "5min"])
        self.assertEqual(self.output(second), "[ it's $two] 100%\n")
        self.assertEqual(self.output(found["nobody-cat"]), "one 'a'\ntwo%\n")

    def test_whatever_is_left_out_is_named(self):
        path = f"{self.folder}/tab"
        with open(path, "wb") as file:
            file.write(b"MAILTO=ops--team@example.org\n@reboot root start\n61 * * * * root late\n"
                       b"0 1 * * * root\nnonsense\n0 2 * * * root rm caf\xe9\n0 3 * * * nobody ok\n"
                       b"CRON_TZ=Mars\n0 4 * * * root shifted\n")
        found, omissions = self.convert(path, code=4)
        self.assertEqual({name: one["user"] for name, one in found.items()}, {"tab-ok": "nobody"})
        for number, part in ((1, "MAILTO"), (2, "@reboot"), (3, '"61"'), (4, "command"),
                             (5, "NAME=VALUE"), (6, "UTF-8"), (9, "Mars")):
            self.assertRegex(omissions, f"tab:{number}: .*{part}")

    def test_other_dialects_are_not_misread(self):
        found, omissions = self.convert("--user", "root", self.write("tab", "\n".join((
            "0 0 1 * * * seconds", "0 0 1 * * ? quartz", "@monthly 15 cron.monthly run-parts /x",
            "0 1 * * * root /bin/x", "0 1 * * *\u00a0/bin/x y", "0 2 * * * 7z a\u00a0b",
            "0 3 * * * rootcheck a"))), code=4)
        self.assertEqual([one["command"] for one in found.values()],
                         ["7z a\u00a0b", "rootcheck a"])
        for number, part in ((1, "seconds"), (2, "seconds"), (3, "anacron"), (4, "--system"),
                             (5, "no-break")):
            self.assertRegex(omissions, f"tab:{number}: not imported: .*{part}")
        for text, cause in (("# a\r0 1 * * * a\r", "carriage return"),
                            ("#!/bin/sh\nls\n", "script"),
                            ("[Timer]\nOnCalendar=daily\n", "timer unit")):
            self.refused("schedule", "import", self.write("other", text), code=1, holds=cause)
        done = self.run_tool("schedule", "import", self.write("tab", "*/90 * * * * root a\n"))
        self.assertIn("not every 90 minutes", done.stderr)

    def test_variables_of_the_system(self):
        system = self.write("env", 'export LANG="de_DE"\n# A=1\nPATH=/opt\nHOME=/x\nB=1\nC=a#b\n')
        tab = self.write("tab", "B=2\n@daily root a\n")
        found, _ = self.convert("--environment-file", system, tab)
        self.assertEqual(found["tab-a"]["environment"],
                         "LANG=de_DE PATH=/usr/bin:/bin B=2 C=a SHELL=/bin/sh")
        self.refused("schedule", "import", "--environment-file", f"{system}.none", tab,
                     holds="env.none")

    def test_background_processes_are_named(self):
        quiet = ("a && b 2>&1 <&-", "curl 'x?a&b' x\\&y", "a # b &")
        awaited = ("a &", "a & # b", "a &>/dev/null")
        detached = ("(a &)", "sh -c 'a &'", "/usr/bin/setsid a")
        found, notes = self.convert("--user", "root", self.write("tab", "".join(
            f"@daily {one}\n" for one in quiet + awaited + detached)), code=4)
        self.assertEqual([one["command"] for one in found.values()],
                         [*quiet, *(f"trap wait EXIT; {one}" for one in awaited), *detached])
        self.assertEqual(["killed" in one for one in notes.splitlines()], [False] * 3 + [True] * 3)
        self.convert("--user", "root", self.write("tab", "SHELL=/bin/bash\n@daily a &>/dev/null\n"))

    def test_files_that_cron_ignores_are_named(self):
        os.mkdir(f"{self.folder}/cron.d")
        line = "@daily root a\n"
        for name, text, mode, cause in (
                ("a.dpkg-old", line, 0o644, "name"), ("b", line, 0o664, "can write"),
                ("c", line[:-1], 0o644, "newline" if os.getuid() == 0 else "can write"),
                ("d", "A=\n" + line, 0o644, "empty value"),
                ("e", 'A="b" c\n' + line, 0o644, "quotes"),
                ("f", "5/10 * * * * root a\n", 0o644, "step"),
                ("g", f"@daily root {'a' * 999}\n", 0o644, "999 bytes")):
            path = self.write(f"cron.d/{name}", text)
            os.chmod(path, mode)
            self.assertRegex(self.convert(path, code=4)[1], f"cron ignores .*{cause}")

    def test_large_crontab(self):
        """Quadratic code needs gigabytes for each of the three parts."""
        text = ("@daily root a-3\n" + "@daily root a\n" * 20000 + "@daily root cat" + "%" * 200000
                + "\n" + "".join(f"V{number}=1\n" for number in range(40000)) + "@daily root b\n")
        done = self.run_tool("schedule", "import", "--format", "json", self.write("tab", text))
        self.assertEqual(done.returncode, 4, done.stderr[-500:])
        self.assertEqual([one["name"] for one in json.loads(done.stdout)["schedules"]],
                         ["tab-a-3", "tab-a", "tab-a-2",
                          *(f"tab-a-{number}" for number in range(4, 20002))])

    def test_the_format_is_not_guessed(self):
        path = self.write("tab", "0 1 * * * nobody report\n")
        self.refused("schedule", "import", path, code=2, holds="--system")
        self.assertEqual(self.convert(path, "--system")[0]["tab-report"]["user"], "nobody")
        self.assertEqual(self.convert(path, "--user", "root")[0]["root-nobody"]["command"],
                         "nobody report")
        self.refused("schedule", "import", self.write("empty", "# nothing\n"), code=1)

    def test_timer_with_its_service(self):
        os.mkdir(f"{self.folder}/dump@.timer.d")
        self.write("dump@.timer", "[Timer]\nOnCalendar=hourly\nPersistent=yes\n"
                   "RandomizedDelaySec=1h 30min\n[Install]\nWantedBy=timers.target\n")
        self.write("dump@.timer.d/1.conf", "[Timer]\nOnCalendar=\nOnCalendar=Tue 06:00 UTC\n")
        self.write("dump@.service", "\n".join((
            "[Unit]", "Description=Dump %i", "[Service]", "TimeoutStartSec=2h", "Type=oneshot",
            "User=nobody", 'Environment="A=x *" B=%i', "ExecStartPre=-/bin/false",
            "ExecStart=/usr/bin/printf [%%s] $A \\", "# remark", "  a${A}b $$B '> c' \"\" ${B}")))
        found, _ = self.convert(f"{self.folder}/dump@db.timer")
        self.assertEqual(self.output(found["dump-db"]), "[x][*][ax *b][$B][> c][][db]")
        del found["dump-db"]["command"], found["dump-db"]["environment"]
        self.assertEqual(found, {"dump-db": {"when": "Tue 06:00 UTC", "user": "nobody",
                                             "limit": "2h", "random_delay": "1h30min",
                                             "directory": "/"}})
        self.refused("schedule", "import", f"{self.folder}/dump@.timer", holds="specifier")

    def test_timer_settings_that_are_left_out_are_named(self):
        timer = self.write("a.timer", "[Timer]\nOnCalendar=daily\nOnCalendar=12:00\nOnBootSec=5\n"
                           "RandomizedDelaySec=1M\nUnit=b.service\n")
        self.refused("schedule", "import", timer, holds='"b.service" not found')
        service = self.write("b.service", "[Service]\nExecStart=/bin/true\nPrivateTmp=yes\n")
        found, omissions = self.convert(timer, code=4)
        self.assertEqual([one["when"] for one in found.values()], ["daily", "12:00"])
        for part in ("a.timer:4: OnBootSec", "a.timer:5: Randomized", "b.service:3: PrivateTmp"):
            self.assertIn(part, omissions)
        self.refused("schedule", "import", service, code=2, holds="specify the timer")
        self.write("b.service", "[Service]\nExecStart=/bin/true\nDynamicUser=yes\n")
        self.refused("schedule", "import", timer, holds="DynamicUser")


if __name__ == "__main__":
    run_tests()
