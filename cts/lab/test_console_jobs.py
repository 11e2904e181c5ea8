#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Jobs and schedules in the web console. Each step is verified from outside the page."""

import json
import os
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, f"{os.path.dirname(os.path.abspath(__file__))}/../web")
from console_lab import ConsoleTest, run_console_tests  # noqa: E402

MARKUP = "<img src=x>"
# Prints half of a character, and waits for the test before each further step.
SCRIPT = """#!/bin/sh
step() { until [ -e /run/step$1 ]; do sleep 0.1; done; }
seq 100; printf '<img src=x> \\033\\000\\377 half:\\303'
step 1; printf '\\251\\n'; seq 101 200
step 2; seq 201 300
step 3; seq 200000; echo the end"""
# The node receives the next change, but its response is lost.
LOSE_RESPONSE = """{const real = fetch; window.fetch = async (path, options) => {
    const response = await real(path, options);
    if (!options?.body?.includes('"preview":false')) return response;
    window.fetch = real;
    throw new TypeError("lost");
}}"""
BOX = "document.querySelector('#output')"
IS_AT_END = f"{BOX}.scrollHeight - {BOX}.scrollTop - {BOX}.clientHeight < 8"


class Jobs(ConsoleTest):
    @classmethod
    def prepare_lab(cls):
        cls.lab.muster("node1", "configure", "primitive", "power", "stonith:fence_lab")
        super().prepare_lab()

    def answer(self, *words):
        return json.loads(self.good("--format", "json", *words))

    def jobs(self, name):
        return [job for job in self.answer("job", "list", "--all")["jobs"] if job["name"] == name]

    def wait_job(self, name, **expected):
        self.lab.wait(lambda: [expected.items() <= job.items() for job in self.jobs(name)] == [True],
                      f"one job {name} with {expected}")
        return self.jobs(name)[0]

    def fill_job(self, command, name):
        """The accounts are only on node2."""
        self.console.go("jobs")
        self.console.choose("New job")
        self.console.fill("Command or script", command)
        self.console.fill("Name", name)
        self.console.fill("Node", "node2")

    def wait_marked(self, label):
        self.console.wait("document.activeElement.ariaInvalid == 'true' && "
                          f"document.activeElement.labels[0].textContent.startsWith('{label}')")

    def test_live_output(self):
        console = self.console
        self.fill_job(SCRIPT, MARKUP)
        console.choose("Preview")
        console.wait_text("#plan", "on node2")
        console.choose("Apply")
        console.press("Enter", 13, "\r")
        console.go(f"job/{self.wait_job(MARKUP, state='running', user='anna')['id']}")
        console.wait_text("#output", "<img src=x> ␛␀\ufffd half:")
        self.lab.shell("node2", "touch /run/step1")
        console.wait_text("#output", "half:é\n101")
        console.wait_text("#output", "200")
        self.assertTrue(console.value(IS_AT_END))
        console.value(f"{BOX}.scrollTop = 50")
        self.lab.shell("node2", "touch /run/step2")
        console.wait_text("#output", "300")
        self.assertEqual(console.value(f"{BOX}.scrollTop"), 50)
        self.check_page("job")
        self.assertFalse(console.value("!!document.querySelector('#page img')"))
        console.choose("Go to the end")
        self.lab.shell("node2", "touch /run/step3")
        console.wait_text("#output-state", "End of the output")
        text = console.value(f"{BOX}.textContent")
        self.assertEqual(len(self.jobs(MARKUP)), 1, "a second Enter submits nothing")
        self.assertLessEqual(len(text), 200000)
        self.assertTrue(text.endswith("200000\nthe end\n"))
        self.assertEqual(text.split()[:-2], [str(line) for line in range(int(text.split()[0]), 200001)])

    def test_array(self):
        console = self.console
        self.good("configure", "property", "job-queue-night=at-once=2")
        self.fill_job("echo task $MUSTER_JOB_TASK; test $MUSTER_JOB_TASK != 3 -o -e /run/fixed", "frames")
        console.fill("Array", "five")
        console.fill("Queue", "night")
        console.choose("More options")
        console.fill("Hold until released", True)
        console.fill("Time limit", "1h")
        console.choose("Preview")
        self.wait_marked("Array")
        self.check_page("new-job")
        console.fill("Array", "0-4")
        console.choose("Preview")
        console.apply("Held", "5 pending")
        number = self.wait_job("frames", held=True, queue="night")["id"]
        console.choose("Release job")
        console.apply("Running")
        console.wait_text("#progress", "5 of 5 tasks finished: 4 succeeded, 1 failed")
        self.assertEqual(console.value("[...document.querySelectorAll('#by-node tbody :is(th, td)')]"
                                       ".map(cell => cell.textContent)"), ["node2", "0", "4", "1", "0", ""])
        console.wait_text("#output", "task 0")
        console.fill("Task", "3")
        console.choose("Show output")
        console.wait_text("#output", "task 3")
        self.check_page("array")
        self.lab.shell("node2", "touch /run/fixed")
        console.go("jobs")
        console.choose(f"Retry job {number}")
        console.apply("frames")
        self.wait_job("frames", outcome="ok")

    def test_lost_response_and_permissions(self):
        console = self.console
        self.good("job", "submit", "--name", "theirs", "--with", "nothing", "--", "true")
        self.fill_job("sleep 1000", "single")
        console.value(LOSE_RESPONSE)
        for button, expected in (("Preview", "No response"), ("Preview again", "already received")):
            console.choose(button)
            console.choose("Apply")
            console.wait_text("dialog", expected)
        console.choose("Close")
        console.choose("Preview")
        console.wait_text("#page form [role=alert]", "may have been submitted already")
        console.choose("Preview")
        console.wait_text("#plan", "single")
        console.choose("Cancel")
        number = self.wait_job("single", state="running")["id"]
        theirs = self.jobs("theirs")[0]["id"]
        console.go("jobs")
        console.wait_text("#jobs", "nothing is not active")
        self.check_page("jobs")
        self.assertFalse(console.has(f"Cancel job {theirs}"))
        console.fill("Find a job", "single")
        console.wait("document.querySelectorAll('#jobs tbody tr').length == 1")
        console.choose(f"Cancel job {number}")
        console.apply("Cancelled")
        self.wait_job("single", outcome="cancelled")

    def test_schedule(self):
        console = self.console
        command = "echo \"<b>$HOME</b>\" 'it'"
        console.go("schedules")
        console.choose("New schedule")
        console.fill("Name", "report")
        console.fill("Command", command)
        console.fill("When", "61 2 * * *")
        console.choose("Preview")
        self.wait_marked("When")
        console.fill("When", "*/5 * * * *")
        console.wait("document.querySelectorAll('#due li').length == 5")
        console.fill("When", "2099-03-04 12:00")
        console.wait_text("#due", "2099-03-0")
        self.check_page("new-schedule")
        console.choose("Preview")
        console.apply("report")
        self.good("configure", "location", "account", "report", "inf:", "node2")
        self.settle()
        number = self.lab.muster("node2", "schedule", "run", "--wait", "report").stdout.strip()
        self.assertEqual(self.good("job", "output", number), "<b>/var/lib/anna</b> it\n")
        console.wait_text("#schedules", "Succeeded")
        self.check_page("schedules")
        console.choose("Jobs of report")
        console.wait_text("#jobs", f"{number} report")

        console.enter("bert")
        for path, controls in (("jobs", ["New job"]),
                               ("schedules", ["New schedule", "Disable report"])):
            console.go(path)
            console.wait_text(f"#{path}", "report")
            self.assertEqual([text for text in controls if console.has(text)], [])
        console.enter("anna")
        console.go("schedules")

        for verb, state in (("Disable", "stopped"), ("Enable", "active"), ("Disable", "stopped"), ("Delete", None)):
            console.choose(f"{verb} report")
            console.apply("report")
            self.lab.wait(lambda state=state: [one["state"] for one in self.answer("schedule", "list")["schedules"]] ==
                          [state] * bool(state), f"the schedule is {state}")

    def test_user_with_a_role(self):
        # The effect cannot be previewed, but the user can still submit a job.
        self.good("configure", "load", "update", "-", text="""role look read xpath:/cib
acl_target muster-web look
acl_target carl look
property enable-acl=true
""")
        self.addCleanup(self.good, "configure", "property", "enable-acl=false")
        self.lab.shell("node2", "groupadd -rf muster-job; usermod -aG muster-job carl")
        self.console.enter("carl")
        self.fill_job("echo allowed", "restricted")
        self.console.choose("Preview")
        self.console.apply("the syntax was checked")
        self.console.wait_text("#output", "allowed")
        self.wait_job("restricted", outcome="ok", user="carl")


if __name__ == "__main__":
    run_console_tests()
