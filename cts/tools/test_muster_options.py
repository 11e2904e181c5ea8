#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The options that tools/muster/command.def declares: each is documented, completed
and obeyed, and any other is refused."""

import glob
import json
import os
import re
import socket
import struct
import sys
import threading
from typing import Any

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from on_file import DUMMY, OnFile, run_tests  # noqa: E402

TOP = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..")
HEADER = struct.Struct("<4sII")
READ = (r"(?:mu_arguments_(?:has|text|number|next_value)|mu_timespec_before|number_option_pack|take\w*)"
        r'\([\w>.-]+, "(-[a-z-]+)"')

# Valid arguments, where a command needs some.
ARGUMENTS = {
    "schedule preview": "hourly --format json",
    "apply": "-", "simulate": "node-down alpha --format json",
    "resource move": "web beta", "resource ban": "web beta",
    "node drain": "alpha --dry-run", "job submit": "-- true", "configure show": "web",
    "configure get_property": "no-quorum-policy", "job output": "1"}
# Sample values by placeholder; "2" for the others.
VALUES = {"ZONE": "Asia/Kolkata",
          "TIME": "2h", "DATE": "1797000000", "REV": "0.1", "NAME=AMOUNT": "cpu=2",
          "NAME[=VALUE]": "A=b", "FILE": os.path.abspath(__file__), "USER": "root"}
# The effect of these shows only in a cluster or on a machine: see cts/lab.
LAB_ONLY = ("balance --apply", "job list --name", "job list --user", "job map ",
            "job output --node", "job output --recompute",
            "schedule run", "schedule import",  # The latter: test_muster_schedule.py.
            "status --at", "status --recording", "why --at", "why --recording", "simulate --at",
            "simulate --recording", "configure show --at", "configure show --recording",
            "cluster ", "drill ", "mirror ", "report ", "apply --no-wait", "node drain --deadline",
            "resource move --stay", "status --format oneline", "fence check --watchdog",
            "node fence --action", "fence witness-key --next", "protect ")
# Only a cluster records writers: see cts/lab/test_revisions.py.
WRITER_OPTIONS = ("--replace-overrides", "--replace-all", "--keep-unknown", "--edited")


def source(path: str) -> str:
    with open(os.path.join(TOP, path), encoding="utf-8") as file:
        return file.read()


def manual_entry(command: str) -> str:
    """The entry of a command, with ".Fl -for" spelled as "--for"."""
    page = f"man/muster-{command.split()[0]}.8" if " " in command else "man/muster.8"
    entry = re.search(rf'^\.It Ic "?{command}"?(?: .*?)?\n.*?(?=^\.It Ic |^\.Sh |\Z)',
                      source(page), re.M | re.S)
    return entry[0].replace("Fl ", "-").replace("\\&", "") if entry else ""


class Recorder:
    """A daemon that records the first request of each client and hangs up."""

    def __init__(self, path: str) -> None:
        self.requests: list[bytes] = []
        self.socket = socket.socket(socket.AF_UNIX)
        self.socket.bind(path)
        self.socket.listen()
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self) -> None:
        while True:
            try:
                client, _ = self.socket.accept()
            except OSError:
                return
            with client, client.makefile("rb") as stream:
                header = stream.read(HEADER.size)
                if len(header) == HEADER.size:
                    self.requests.append(stream.read(HEADER.unpack(header)[2]))


class Options(OnFile):
    def setUp(self) -> None:
        super().setUp()
        self.environment["MUSTER_SOCKET"] = f"{self.folder}/socket"
        table = json.loads(self.good("help", "--format", "json"))
        self.commands = table["commands"]
        self.common = table["options"]
        common = {option["name"] for option in self.common} - {"--format"}
        self.declared = [(command["name"], option) for command in self.commands
                         for option in command["options"]]
        self.own = [(name, option) for name, option in self.declared
                    if option["name"] not in common and option["value"] != "json"]
        self.assertGreater(len(self.own), 45)

    def test_each_option_is_in_the_manual(self) -> None:
        for command, option in self.own:
            names = ([option["value"]] if option["name"] == "--format"
                     else [option["name"], option["short"]])
            for name in filter(None, names):
                with self.subTest(command=command, option=name):
                    self.assertRegex(manual_entry(command), rf"(?<![\w-]){name}(?![\w-])")

    def test_each_option_is_in_help_and_completion(self) -> None:
        for command, option in self.declared:
            with self.subTest(command=command, option=option["name"]):
                self.assertIn(option["help"].splitlines()[0],
                              self.good("help", *command.split()))
                before, wanted = ((["--format", ""], option["value"])
                                  if option["name"] == "--format" else (["-"], option["name"]))
                offered = self.good("--complete", *command.split(), *before).split()
                self.assertEqual(offered.count(wanted), 1)
        self.assertEqual(self.good("--complete", "-").split(),
                         [option["name"] for option in self.common if option["help"]])

    def test_completion_knows_values_and_skips_options(self) -> None:
        for line, wanted in (("job submit --hold --node a", "alpha"),
                             ("cluster init --failover f", "fast"),
                             ("--format json node standby --for 2h b", "beta"),
                             ("job submit -- ls --h", "")):
            self.assertEqual(self.good("--complete", *line.split()).strip(), wanted)

    def test_the_sources_read_exactly_the_declared_options(self) -> None:
        rows = dict(re.findall(r'^COMMAND\("([^"]+)",[^,]*,\s*(\w+)',
                               source("tools/muster/command.def"), re.M))
        setup = dict(re.findall(r'\{"(cluster \w+)", (\w+)', source("tools/setup/main.c")))
        texts = [source(path) for directory in ("muster", "setup")
                 for path in glob.glob(f"{TOP}/tools/{directory}/**/*.c", recursive=True)]
        for command, option in self.own:
            functions = [rows[command], setup.get(command, rows[command])]
            if command == "node drain":
                functions.append(rows["node standby"])
            text = "".join(text for text in texts
                           if any(f"\n{function}(" in text for function in functions))
            if "mu_setup_self_fencing_read_args(" in text:
                text += source("tools/setup/self_fencing.c")
            if "mu_job_options_read_submission(" in text:
                text += source("tools/muster/job/job_options.c")
            if "mu_muster_simulate_run(" in text:
                text += source("tools/muster/simulate/simulate.c")
            if command in ("status", "why", "simulate", "configure show"):
                text += source("tools/muster/cli/at.c")
            if re.search(r"mu_declare_|mu_muster_(configure_put|input_put|draft_merge)|"
                         r"MUSTER_RESTORE", text):
                text += source("tools/muster/configure/declare.c")
            if command in ("cluster max-pause", "cluster rotate-keys"):
                text += source("tools/setup/ring.c")
            if command == "job output":
                text += source("tools/muster/job/job_output_all.c")
            if command == "drill":
                text += source("tools/muster/drill/live_drill.c")
            if command == "protect":
                text += "".join(source(f"tools/muster/protect/{name}.c")
                                for name in ("database", "database_config", "data_options"))
            if command == "report":
                text += source("tools/muster/history/report_logs.c")
            if option["name"] != "--format":
                self.assertIn(option["name"], re.findall(READ, text), command)
        self.assertEqual(set(re.findall(READ, "".join(texts))) - {option["name"] for option in self.common},
                         {option["name"] for _, option in self.own} - {"--format"})

    def outcome(self, command: str, words: list[str], recorder: Recorder) -> list[Any]:
        """What a call does to a fresh file or, for jobs and events, asks of the daemon."""
        before = self.content()
        arguments = ARGUMENTS.get(command, "").split()
        if command in ("node standby", "node online") and "--all" not in words:
            arguments = ["alpha"]
        recorder.requests.clear()
        done = self.run_tool(*command.split(), *words, *arguments,
                             CIB_file=None if command.startswith(("job", "events", "history"))
                             else self.path)
        self.assertNotIn("--help", done.stderr, "a usage error proves nothing")
        after = re.sub(r'cib-last-written="[^"]*"', "", self.content())
        self.write("cib.xml", before)
        # Clocks differ from call to call; hours suffice to tell "2h" from a default.
        return [done.returncode, list(recorder.requests),
                re.sub(r":\d\d:\d\d(\.\d+)?", "", done.stdout + after)]

    def test_each_option_changes_the_outcome(self) -> None:
        recorder = Recorder(self.environment["MUSTER_SOCKET"])
        self.addCleanup(recorder.socket.close)
        self.good("configure", "property", "stonith-enabled=false")
        self.good("configure", "primitive", "web", DUMMY)
        for command, option in self.own:
            words = [option["name"]]
            if option["value"]:
                words.append(option["value"] if option["name"] == "--format"
                             else VALUES.get(option["value"], "2"))
            if " ".join([command, *words]).startswith(LAB_ONLY) or option["name"] in WRITER_OPTIONS:
                continue
            with self.subTest(command=command, option=option["name"]):
                self.good("node", "standby" if command == "node online" else "online", "--all")
                self.assertNotEqual(self.outcome(command, words, recorder),
                                    self.outcome(command, [], recorder))

    def test_every_command_refuses_an_unknown_option(self) -> None:
        for name in ["", "resource"] + [command["name"] for command in self.commands]:
            with self.subTest(command=name):
                self.refused("--dry-run", *name.split(), "--bogus=1", code=2,
                             holds='unknown option "--bogus"')
        for line in ("node -x", "node -- --bogus", "location l web 100: --bogus"):
            self.refused("configure", *line.split(), code=2, holds="unknown option")
        self.refused("job", "submit", "--mem=5", "--", "true", code=2,
                     holds="use --need memory=MIB")

    def test_bad_values_are_usage_errors(self) -> None:
        for line, message in (("node standby alpha --for", '"--for" needs a value'),
                              ("job submit --name -- true", '"--name" needs a value'),
                              ("node standby --all=no", "takes no value"),
                              ("node drain --deadline soon", "expected a duration"),
                              ("job submit --retries x -- true", "expected an integer"),
                              ("why --format xml", "text or json")):
            self.refused(*line.split(), code=2, holds=message)

    def test_a_flag_is_not_turned_on_by_a_false_value(self) -> None:
        for flag in ("--force=false", "--yes=no", "--force="):
            self.refused("node", "standby", "alpha", flag, code=2, holds="takes no value")
        before = self.content()
        self.good("node", "standby", "alpha", "--dry-run=true")
        self.assertEqual(self.content(), before)

    def test_an_option_without_effect_warns(self) -> None:
        for line, warning in (("node show --follow", 'with "events" or "job output"'),
                              ("node show --watch", 'use it with "status"'),
                              ("--classic node show", 'use it with "status"'),
                              ("--utc node show", 'with "status" or "revisions"'),
                              ("node drain alpha --undo --for 2h", "no effect with --undo")):
            done = self.run_tool(*line.split())
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertIn(warning, done.stderr)
        self.assertIn("no effect with --watch",
                      self.run_tool("status", "--classic", "--watch", CIB_file=None).stderr)
        self.assertEqual(self.run_tool("status", "--classic").stderr, "")
        self.assertEqual(self.run_tool("--utc", "-f", "-", text="node show\n").stderr, "")

    def test_options_of_changes_warn_only_where_they_have_no_effect(self) -> None:
        for line, option, name in (("node show", "-w", "--wait"), ("ra classes", "-F", "--force"),
                                   ("configure access", "-v", "--full"),
                                   ("status", "--message=why", "--message")):
            plain, done = (self.run_tool(*line.split(), *more) for more in ([], [option, option]))
            self.assertEqual(done.returncode, plain.returncode)
            self.assertEqual(*(re.sub("Last updated: .*", "", run.stdout) for run in (done, plain)))
            self.assertEqual(done.stderr.count(f'"{name}" has no effect on "{line}"'), 1, line)
        for line in ("-F -w node show", "node show --full", "configure show -v", "why --full",
                     "ra info Dummy --full", "node standby alpha -F -w -v -m why"):
            self.assertNotIn("no effect", self.run_tool(*line.split()).stderr, line)

    def test_apply_compares_the_revision_of_a_file(self) -> None:
        path = self.write("new.crm", "property stonith-enabled=false\n")
        self.refused("apply", path, "--if-revision", "0.6", code=5, holds="0.7, not 0.6")
        self.good("apply", path, "--if-revision", "0.7")
        self.assertIn("stonith-enabled", self.content())

    def test_values_may_start_with_a_dash(self) -> None:
        self.good("configure", "primitive", "web", DUMMY, "params", "fake=1")
        for line, stored in (("configure location a web -inf: beta", "-INFINITY"),
                             ("configure location b web rule 5: flags eq --a", "--a"),
                             ("configure set web.fake --b", "--b"),
                             ("resource param web set fake -c=5", "-c=5"),
                             ("resource param web set fake -- --force", "--force"),
                             ("node attribute alpha set flags -x", "-x")):
            self.good(*line.split())
            self.assertIn(f'="{stored}"', self.content())

    def test_a_job_keeps_its_command_line(self) -> None:
        recorder = Recorder(self.environment["MUSTER_SOCKET"])
        self.addCleanup(recorder.socket.close)
        line = ["ls", "--name", "x", "--force", "--", "-l"]
        self.run_tool("job", "submit", "-n", "a", "--need=cpu=1", "--need", "gpu=2", "--",
                      *line, CIB_file=None)
        job = json.loads(recorder.requests[-1])["job"]
        self.assertEqual((job["command"], job["name"], job["needs"]),
                         (line, "a", {"cpu": 1, "gpu": 2}))

    def test_a_job_takes_its_directory_under_both_names(self) -> None:
        recorder = Recorder(self.environment["MUSTER_SOCKET"])
        self.addCleanup(recorder.socket.close)
        for option, path in (("--directory", "/srv"), ("--folder", "/opt")):
            self.run_tool("job", "submit", option, path, "--", "true", CIB_file=None)
            self.assertEqual(json.loads(recorder.requests[-1])["job"]["folder"], path)

    def test_a_job_query_on_a_file_prints_one_error(self) -> None:
        for query, valid in (("list", []), ("queues", []), ("show", ["1"]), ("wait", ["1"]),
                             ("output", ["1"])):
            for words, code, holds in ((["x"], 2, '"x"'), (valid, 1, "running cluster")):
                done = self.refused("job", query, *words, code=code, holds=holds)
                self.assertEqual(len(done.stderr.splitlines()), 1, done.stderr)

    def test_version_and_a_missing_command_answer_in_json(self) -> None:
        version = self.good("--version").split()[1]
        for words in (["--format", "json", "--version"], ["--version", "--format=json"]):
            self.assertEqual(json.loads(self.good(*words)), {"muster": version})
        for level in ([], ["resource"]):
            done = self.refused("--format", "json", *level, code=2)
            self.assertIn("missing command", json.loads(done.stdout)["error"])


if __name__ == "__main__":
    run_tests()
