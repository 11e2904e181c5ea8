#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""With Muster's messages scrambled (see link.py), decisions, exit codes and the fields that the
console marks are unchanged."""

import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import unittest
from typing import Any

sys.dont_write_bytecode = True
TOP = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(TOP / "cts/tools"))
from on_file import DEADLINE_S, DUMMY, EMPTY, OnFile, run_tests  # noqa: E402

SCHEDULE = "configure primitive s ocf:muster:schedule params command=true "
# A command, and the field that the console marks for it.
REJECTED = {
    "job submit --array 9-1 -- true": "array",
    "job submit --limit long -- true": "limit",
    "job submit --need cpu -- true": "need",
    "job submit --at daily -- true": "at",
    "node standby alpha --for soon": "for",
    "node standby alpha --for 2001-01-01T00:00:00Z": "for",
    SCHEDULE + "when='61 2 * * *'": "when",
    SCHEDULE + "when=daily timezone=command": "timezone",
    SCHEDULE + "when=daily limit=user": "limit",
    "configure property batch-limit=many": "batch-limit",
}


def without_wording(value: Any) -> Any:
    """Leaves the structure, numbers, names and keywords."""
    if isinstance(value, dict):
        return {key: without_wording(one) for key, one in value.items()}
    if isinstance(value, list):
        return [without_wording(one) for one in value]
    return "text" if isinstance(value, str) and " " in value else value


class Scrambled(OnFile):
    maxDiff = None

    def run_both(self, program: str, line: str, cib: str = EMPTY) -> list[str]:
        """Returns the plain and the scrambled output, once the effects are known to be equal."""
        environment = {**self.environment, "MUSTER_SOCKET": f"{self.folder}/socket"}
        if line.startswith(("job", "cluster")):
            del environment["CIB_file"]
        effects, outputs = [], []
        for path in program, f"{program}-scrambled":
            self.write("cib.xml", cib)
            done = subprocess.run([os.path.abspath(path), *shlex.split(line)], input="", text=True, check=False,
                                  capture_output=True, timeout=DEADLINE_S, env=environment)
            self.assertGreaterEqual(done.returncode, 0, done.stderr)
            effects.append((done.returncode, re.sub(r'cib-last-written="[^"]*"', "", self.content())))
            outputs.append(done.stdout)
        self.assertEqual(effects[0], effects[1], line)
        return outputs

    def answer(self, line: str, cib: str = EMPTY) -> Any:
        plain, scrambled = map(json.loads, self.run_both("tools/muster/muster", f"--format json {line}", cib))
        self.assertEqual(without_wording(plain), without_wording(scrambled), line)
        return scrambled

    def console(self, expression: str, data: Any) -> Any:
        source = (TOP / "daemon/web/console/core/rejection.js").read_text(encoding="utf-8")
        return json.loads(subprocess.check_output(
            ["node", "--input-type=module"], text=True, timeout=DEADLINE_S,
            input=f"{source}\nconst data = {json.dumps(data)};\nconsole.log(JSON.stringify({expression}));"))

    def test_messages_are_scrambled(self) -> None:
        error = self.answer("resource start web")["error"]
        self.assertNotIn("not found", error)
        self.assertIn("not found", error.lower())

    def test_a_reader_of_a_message_is_detected(self) -> None:
        """The exit code of this program depends on a message from another object."""
        os.mkdir(f"{self.folder}/lib")
        self.write("lib/writer.c", 'const char *cause = "the node is offline";')
        self.write("lib/reader.c", '#include <string.h>\nextern const char *cause;\n'
                                   'int main(void) { return !strstr(cause, "offline"); }')
        subprocess.check_call(["cc", "-c", "writer.c", "reader.c"], cwd=f"{self.folder}/lib")
        link = ["cc", "lib/writer.o", "lib/reader.o", "-o"]
        subprocess.check_call([*link, "reader"], cwd=self.folder)
        subprocess.check_call([TOP / "cts/scramble/link.py", *link, "reader-scrambled"], cwd=self.folder)
        with self.assertRaisesRegex(AssertionError, "Tuples differ"):
            self.run_both(f"{self.folder}/reader", "")

    def test_plans_verdicts_and_findings(self) -> None:
        paths = sorted((TOP / "cts/audit").glob("*.xml"))
        self.assertTrue(paths)
        for path in paths:
            cib = path.read_text(encoding="utf-8")
            resource = re.findall(r'<primitive id="([^"]+)"', cib)[-1]
            for line in "audit", "check", "check --verdict", f"why {resource}", "simulate node-down n1":
                with self.subTest(path=path.name, line=line):
                    self.answer(line, cib)

    def test_changes_and_refusals(self) -> None:
        cib = (TOP / "cts/audit/follows.xml").read_text(encoding="utf-8")
        for line in ("resource stop app", "resource ban app n3", "resource move disk n1", "node standby n3",
                     "configure delete disk", "configure rename app disk", "configure group g app nosuch",
                     "configure property self-fencing=true", "resource meta app set priority high"):
            with self.subTest(line):
                self.answer(line, cib)
                self.answer(f"--dry-run {line}", cib)

    def test_simulated_clusters(self) -> None:
        """The totals count every step, operation and fencing. The fingerprint covers messages too."""
        plain, scrambled = (re.sub(r"in [\d.]+ s|fingerprint \w+", "", output)
                            for output in self.run_both("cts/sim/sim", "--seeds 1-20"))
        self.assertIn("20 passed", plain)
        self.assertEqual(plain, scrambled)

    @unittest.skipUnless(shutil.which("node"), "nodejs is not installed")
    def test_the_fields_that_the_console_marks(self) -> None:
        self.assertEqual(self.console("data.map(answer => fieldOf({answer}))", list(map(self.answer, REJECTED))),
                         list(REJECTED.values()))
        changes = [{"names": ["timeout"], "value": value, "operation": operation}
                   for operation, value in (("start", "long"), ("stop", "20s"), ("stop", "long"))]
        answer = self.answer(f"configure primitive web {DUMMY} op stop timeout=long")
        self.assertEqual(self.console("changeOf(...data)", [{"answer": answer}, changes]), changes[2])


if __name__ == "__main__":
    run_tests()
