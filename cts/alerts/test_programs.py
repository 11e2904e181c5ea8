#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The programs for alerts that Muster brings tell what happened, in words of a person,
to a mail server, a web server and a log, which are stand-ins here.

usage: test_programs.py, in the build folder
"""

import http.server
import json
import os
import shutil
import subprocess
import sys
import tempfile
import threading
import unittest

sys.dont_write_bytecode = True
sys.path.append(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
import suite  # noqa: E402

PROGRAMS = os.path.abspath(f"{os.environ.get('srcdir') or '.'}/agents/alerts")
FAILED = {"CRM_alert_kind": "resource", "CRM_alert_rsc": "web", "CRM_alert_task": "monitor",
          "CRM_alert_node": "node1", "CRM_alert_rc": "7", "CRM_alert_target_rc": "0",
          "CRM_alert_desc": "not running", "CRM_alert_timestamp": "22:15:23"}
SENTENCE = "monitor of web on node1: not running"


class Programs(unittest.TestCase):
    """What each of them says, and that it fails when nobody can have heard it."""

    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = folder.name

    def stand_in(self, name):
        """A program that writes down its words and what it reads."""
        with open(f"{self.folder}/{name}", "w", encoding="utf-8") as file:
            file.write(f'#!/bin/sh\n{{ echo "$*"; [ {name} = logger ] || cat; }}'
                       f' >"{self.folder}/said"\n')
        os.chmod(f"{self.folder}/{name}", 0o755)

    def run_program(self, name, **more):
        return subprocess.run(
            [f"{PROGRAMS}/{name}"], capture_output=True, text=True, check=False,
            stdin=subprocess.DEVNULL,
            env={"PATH": f"{self.folder}:/usr/bin:/bin", **FAILED, **more})

    def said(self):
        with open(f"{self.folder}/said", encoding="utf-8") as file:
            return file.read()

    def test_mail(self):
        self.stand_in("sendmail")
        done = self.run_program("mail", CRM_alert_recipient="ops@example.com",
                                CRM_alert_desc="not running\nBcc: all@example.com")
        self.assertEqual(done.returncode, 0, done.stderr)
        head, _, body = self.said().partition("\n\n")
        self.assertIn("To: ops@example.com\n", head)
        self.assertIn(f"Subject: [muster] {SENTENCE} Bcc:", head)
        self.assertNotIn("\nBcc", head)
        self.assertIn(SENTENCE, body)
        self.assertIn("no recipient address", self.run_program("mail").stderr)

    def test_incident_is_recognized_at_a_glance(self):
        self.stand_in("sendmail")
        self.stand_in("logger")
        incident = {"CRM_alert_incident": "service:web", "CRM_alert_severity": "critical",
                    "CRM_alert_summary": "web is down"}
        for phase, label, level in ("begin", "CRITICAL", "crit"), ("end", "RESOLVED", "notice"):
            self.run_program("mail", CRM_alert_recipient="ops", CRM_alert_phase=phase, **incident)
            self.assertIn(f"Subject: [muster] {label}: web is down\nX-Muster-Severity: critical\n"
                          "X-Muster-Incident: service:web\n", self.said())
            self.run_program("syslog", CRM_alert_phase=phase, **incident)
            self.assertIn(f"daemon.{level} -- {label}: web is down\n", self.said())

    def test_subject_is_the_main_fault(self):
        self.stand_in("sendmail")
        for phase, cause, subject in (("begin", "no disk", "CRITICAL: web is down: no disk"),
                                      ("begin", "x" * 100, "CRITICAL: web is down"),
                                      ("end", "no disk", "RESOLVED: web is down")):
            self.run_program("mail", CRM_alert_recipient="ops", CRM_alert_phase=phase,
                             CRM_alert_severity="critical",
                             CRM_alert_summary=f"web is down: {cause}; node n1 is lost")
            self.assertIn(f"Subject: [muster] {subject}\n", self.said())
            self.assertIn(f"web is down: {cause}\nnode n1 is lost\n", self.said())

    def test_syslog(self):
        self.stand_in("logger")
        self.assertEqual(self.run_program("syslog").returncode, 0)
        self.assertIn(f"daemon.warning -- {SENTENCE}\n", self.said())
        self.run_program("syslog", CRM_alert_recipient="local0.info", CRM_alert_kind="node",
                         CRM_alert_desc="member", CRM_alert_test="true")
        self.assertIn("local0.info -- test: node node1 is member\n", self.said())

    @unittest.skipUnless(shutil.which("curl"), "curl is not installed")
    def test_webhook(self):
        heard = []

        class Server(http.server.BaseHTTPRequestHandler):
            """Accepts /good, and /busy at the second attempt."""

            def do_POST(self):  # pylint: disable=invalid-name
                size = int(self.headers["Content-Length"])
                heard.append((self.headers["Authorization"],
                              json.loads(self.rfile.read(size))))
                self.send_response({"/good": 200, "/busy": 503 if len(heard) == 1 else 200}
                                   .get(self.path, 404))
                self.end_headers()

            def log_message(self, *_):  # pylint: disable=arguments-differ
                pass

        server = http.server.HTTPServer(("127.0.0.1", 0), Server)
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        url = f"http://127.0.0.1:{server.server_port}"
        reason = 'a "quoted" \\ path\tand ü'
        done = self.run_program("webhook", CRM_alert_recipient=f"{url}/good",
                                webhook_token='x"y', CRM_alert_desc=reason)
        self.assertEqual(done.returncode, 0, done.stderr)
        authorization, event = heard[0]
        self.assertEqual(authorization, 'Bearer x"y')
        self.assertEqual(event["text"],
                         f"monitor of web on node1: {reason}".replace("\t", " "))
        self.assertEqual((event["bad"], event["rsc"], event["rc"]), (True, "web", "7"))
        self.assertNotIn("recipient", event)
        self.assertNotEqual(
            self.run_program("webhook", CRM_alert_recipient=f"{url}/bad").returncode, 0)
        heard.clear()
        done = self.run_program("webhook", CRM_alert_recipient=f"{url}/busy")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual([event["text"] for _, event in heard], [SENTENCE] * 2)


if __name__ == "__main__":
    suite.main()
