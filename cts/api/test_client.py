#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The examples for programs run, in C, Python and shell, and the library behind the one in C.

They ask a stand-in of the daemon, which says what a test wants to be said.

usage: test_client.py, in the build folder after "make check TESTS=".
"""

import json
import os
import socket
import struct
import subprocess
import sys
import tempfile
import threading
import unittest

sys.dont_write_bytecode = True
sys.path.append(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
import suite  # noqa: E402

SOURCE = os.path.abspath(os.environ.get("srcdir") or ".")
BUILD = os.getcwd()
HEADER = struct.Struct("<4sII")
REQUEST, RESPONSE, EVENT, REFUSAL = 1, 2, 3, 4
STATUS = {"resources": [{"id": "web", "role": "Started", "nodes": ["node1"]},
                        {"id": "db", "role": "Stopped", "nodes": []}], "problems": []}


class Daemon:
    """Answers each request with what 'answers' has under its name: a list of frames."""

    def __init__(self, folder, answers):
        self.path = f"{folder}/socket"
        self.answers = answers
        self.asked = []
        self.socket = socket.socket(socket.AF_UNIX)
        self.socket.bind(self.path)
        self.socket.listen(8)
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        """Takes one client after the other, until the socket is closed."""
        while True:
            try:
                client, _ = self.socket.accept()
            except OSError:
                return
            threading.Thread(target=self.talk, args=(client,), daemon=True).start()

    def talk(self, client):
        """Answers until the client goes."""
        with client, client.makefile("rb") as stream:
            while len(head := stream.read(HEADER.size)) == HEADER.size:
                request = json.loads(stream.read(HEADER.unpack(head)[2]))
                self.asked.append(request)
                for kind, what in self.answers.get(request["request"], []):
                    text = what if kind == REFUSAL else json.dumps(what)
                    client.sendall(HEADER.pack(b"MUS1", kind, len(text)) + text.encode())


def result(value):
    """A good answer."""
    return [(RESPONSE, {"result": value})]


class Client(unittest.TestCase):
    """What programs of others rely on."""

    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = folder.name
        os.symlink(f"{BUILD}/lib/client/libmuster.so.0.1.0", f"{self.folder}/libmuster.so.0")
        os.symlink(f"{BUILD}/tools/muster/muster", f"{self.folder}/muster")

    def run_with(self, answers, *command):
        """Runs a program that finds the stand-in where it looks for the daemon."""
        daemon = Daemon(self.folder, answers)
        done = subprocess.run(command, capture_output=True, text=True, check=False,
                              env={"PATH": f"{self.folder}:/usr/bin:/bin",
                                   "LD_LIBRARY_PATH": self.folder,
                                   "MUSTER_SOCKET": daemon.path})
        daemon.socket.shutdown(socket.SHUT_RDWR)
        daemon.socket.close()
        return done, daemon.asked

    def test_example_in_c(self):
        done, _ = self.run_with({"status": result(STATUS)}, "lib/client/examples/status")
        self.assertEqual((done.returncode, done.stdout),
                         (0, "web: Started on node1\ndb: Stopped\n"), done.stderr)

    def refused_with(self, *answer):
        """The sentence of the daemon reaches people."""
        done, _ = self.run_with({"status": answer}, "lib/client/examples/status")
        self.assertEqual(done.returncode, 2)
        self.assertIn("anna may not", done.stderr)

    def test_refused_request(self):
        self.refused_with((RESPONSE, {"error": {"code": -13, "text": "anna may not"}}))

    def test_refused_client(self):
        self.refused_with((REFUSAL, "anna may not"))

    def test_joining_daemon_is_asked_again(self):
        """The first answer after the start of a node is none yet."""
        answers = {"status": [(RESPONSE, {"error": {"code": -11, "text": "not yet",
                                                    "soon": True}})]}
        original = Daemon.talk

        def talk(daemon, client):
            threading.Timer(0.2, lambda: answers.update(status=result(STATUS))).start()
            original(daemon, client)
        Daemon.talk = talk
        self.addCleanup(setattr, Daemon, "talk", original)
        done, asked = self.run_with(answers, "lib/client/examples/status")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertGreater(len(asked), 1)

    def test_library(self):
        """What the examples leave out; a daemon that says nothing is not waited for."""
        done, asked = self.run_with(
            {"history": [(EVENT, {"text": "early"}), *result({"a.b": 5, "c": [[True]]})]},
            "cts/api/use")
        self.assertEqual((done.returncode, done.stdout), (0, "good\n"), done.stderr)
        self.assertEqual(asked[0], {"request": "history", "limit": 7, "id": "x",
                                    "flag": True})

    def test_example_in_python(self):
        event = {"at": "now", "kind": "node", "text": "node1 is lost"}
        done, _ = self.run_with(
            {"events": result({"subscribed": True}) + [(EVENT, event)]},
            sys.executable, f"{SOURCE}/lib/client/examples/events.py", "0.5")
        self.assertEqual((done.returncode, done.stdout), (0, "now node node1 is lost\n"),
                         done.stderr)

    def test_example_in_shell(self):
        """Members have the types that the daemon wants."""
        with open(f"{self.folder}/hello", "w", encoding="utf-8") as file:
            subprocess.run(["cts/api/hello"], check=True, stdout=file)
        with open(f"{self.folder}/hello", encoding="utf-8") as file:
            hello = [(RESPONSE, json.load(file))]
        done, asked = self.run_with(
            {"hello": hello, "nodes": result({"local": "node1"}), "attribute": result({}),
             "wait": result({"idle": True})},
            "sh", f"{SOURCE}/lib/client/examples/backup.sh", "echo", "saved")
        self.assertEqual((done.returncode, done.stdout), (0, "saved\n"), done.stderr)
        self.assertEqual([one for one in asked if one["request"] != "hello"],
                         [{"request": "nodes"},
                          {"request": "attribute", "node": "node1", "name": "backup",
                           "value": "running"},
                          {"request": "wait"},
                          {"request": "attribute", "node": "node1", "name": "backup"}])


if __name__ == "__main__":
    suite.main()
