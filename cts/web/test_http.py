#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Sessions and health checks of muster-web, in front of a simulated cluster."""

import http.client
import json
import os
import re
import socket
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor, as_completed
from pathlib import Path
from unittest import mock

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from actions import actions, questions, read, routes  # noqa: E402
from cluster import PASSWORD, Cluster, example, free_address  # noqa: E402
sys.path.append(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
import suite  # noqa: E402

SKIPPED = 77
PROGRAM = "daemon/web/muster-web"
BODY_SIZE_MAX = 4 << 20


def request(address, path, body=None, source=1, **headers):
    """Returns the response, with its text."""
    connection = http.client.HTTPConnection(address, timeout=30,
                                            source_address=(f"127.0.0.{source}", 0))
    connection.request("GET" if body is None else "POST", path,
                       None if body is None else json.dumps(body),
                       {"Content-Type": "application/json", **headers})
    response = connection.getresponse()
    response.text = response.read().decode()
    connection.close()
    return response


class CryptoPolicy(unittest.TestCase):
    def accepted(self, policy, *offers):
        directory = self.enterContext(tempfile.TemporaryDirectory())
        Path(directory, "policy").write_text(f"[overrides]\ndefault-priority-string = {policy}\n")
        subprocess.run("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test"
                       " -keyout key -out pem".split(), cwd=directory, check=True, capture_output=True)
        with mock.patch.dict(os.environ, GNUTLS_SYSTEM_PRIORITY_FILE=f"{directory}/policy"), \
                Cluster(example("healthy"), "--certificate", f"{directory}/pem", "--key", f"{directory}/key") as web:
            return [subprocess.run(f"openssl s_client -connect {web.address} -cipher ALL@SECLEVEL=0 {offer}".split(),
                                   input=b"", capture_output=True, check=False, timeout=60).returncode == 0
                    for offer in offers]

    def test_the_policy_of_the_system_is_obeyed(self):
        self.assertEqual(self.accepted("NORMAL:-VERS-TLS1.2:-AES-128-GCM", "-tls1_2",
                                       "-ciphersuites TLS_AES_128_GCM_SHA256", "-tls1_3"), [False, False, True])

    def test_obsolete_versions_are_refused_under_any_policy(self):
        self.assertEqual(self.accepted("NORMAL", "-tls1", "-tls1_1", "-tls1_2"), [False, False, True])


class Http(unittest.TestCase):
    """Each test has its own muster-web."""

    def setUp(self):
        self.open = free_address()
        self.cluster = self.enterContext(
            Cluster(example("healthy"), "--metrics", self.open, program=PROGRAM))
        self.page = self.cluster.address

    def log_in(self, user, source=1):
        return request(self.page, "/api/login", {"user": user, "password": PASSWORD}, source)

    def test_health_is_not_rate_limited(self):
        others = {request(self.open, "/other").status for _ in range(1000)}
        self.assertIn(429, others)
        self.assertEqual({request(self.open, "/health/local").status for _ in range(1000)},
                         {200})

    def test_an_invalid_health_check_is_refused(self):
        for query, reason in (("resource=web&rol=promoted", "unknown parameter"),
                              ("resourse=web", "unknown parameter"),
                              ("role=promoted", "role requires resource"),
                              ("resource", "missing value"),
                              ("resource=web&role=", "missing value"),
                              ("resource=web&resource=db", "repeated parameter")):
            response = request(self.open, f"/health/local?{query}")
            self.assertEqual(response.status, 400, query)
            self.assertIn(reason, response.text)
        self.assertEqual(request(self.open, "/health/local?").status, 200)
        self.assertEqual(request(self.open, "/health/local?resource=nosuch&").status, 404)

    def test_idle_connections_do_not_starve_health(self):
        host, port = self.open.split(":")
        balancer = http.client.HTTPConnection(self.open, source_address=("127.0.0.2", 0))
        self.addCleanup(balancer.close)
        balancer.connect()
        for i in range(400):
            self.enterContext(socket.create_connection((host, int(port))))
            if i % 20 == 0:
                self.assertEqual(request(self.open, "/health/local").status, 200)
        balancer.request("GET", "/health/local")
        self.assertEqual(balancer.getresponse().status, 200)

    def test_cookie_alone_changes_nothing(self):
        login = self.log_in("anna")
        cookie, guard = login.getheader("Set-Cookie").split(";")[0], json.loads(login.text)["guard"]
        name, secret = cookie.split("=")
        self.assertEqual(name, f"muster-{self.page.split(':')[1]}")
        for path in "/", "/api/me", "/api/hello", "/api/status":
            response = request(self.page, path, Cookie=cookie)
            self.assertEqual(response.status, 200)
            self.assertNotIn(guard, response.text)
        self.assertEqual(request(self.page, "/api/logout", {}, Cookie=cookie).status, 403)
        for token in secret, f"{secret}.":
            self.assertEqual(
                request(self.page, "/api/logout", {}, **{"X-Muster-Token": token}).status, 401)
        self.assertEqual(request(self.page, "/api/logout", {}, Cookie=f"muster={secret}",
                                 **{"X-Muster-Guard": guard}).status, 200)

    def test_one_user_cannot_take_all_sessions(self):
        cookie = self.log_in("anna").getheader("Set-Cookie").split(";")[0]
        self.assertEqual({self.log_in("bert", source).status for source in range(10, 40)}, {200})
        self.assertEqual(request(self.page, "/api/me", Cookie=cookie).status, 200)
        self.assertEqual(self.log_in("carl").status, 200)

    def test_long_request_is_refused(self):
        self.assertEqual(request(self.page, "/api/login", {"user": "a" * 5000}).status, 413)
        response = request(self.page, "/api/do", {"do": "apply", "text": "a" * BODY_SIZE_MAX},
                           **self.token("anna"))
        self.assertEqual(response.status, 413)
        self.assertIn("the limit is 4096 KiB", response.text)

    def token(self, user, source=1):
        login = request(self.page, "/api/login", {"user": user, "password": PASSWORD, "token": True}, source)
        return {"X-Muster-Token": json.loads(login.text)["token"]}

    def test_routes_of_0_2(self):
        self.cluster.timelines[None] = {}
        self.cluster.deeds = dict.fromkeys(("why", "audit", "stop"), lambda _: (0, {}, ""))
        token = self.token("anna")
        for path, body in (("me", None), ("status", None), ("history", None), ("timeline", None), ("audit", None),
                           ("why?resource=web", None), ("do", {"do": "stop", "resource": "web", "preview": True})):
            self.assertEqual(request(self.page, f"/api/{path}", body).status, 401, path)
            response = request(self.page, f"/api/{path}", body, **token)
            self.assertEqual((response.status, json.loads(response.text).get("error")), (200, None), path)
        self.assertEqual(request(self.page, "/api/do", {}, **token).status, 400)
        self.assertEqual(request(self.page, "/api/why?resource=%ff", **token).status, 400)

    def test_a_large_request_of_an_expired_session_asks_for_a_login(self):
        self.assertEqual(request(self.page, "/api/do", {"do": "apply", "text": "a" * 100000},
                                 **{"X-Muster-Token": "gone.gone"}).status, 401)

    def test_large_requests_share_a_budget(self):
        tokens = [self.token(f"user{i}", 10 + i) for i in range(16)]
        large = {"do": "apply", "text": "a" * (BODY_SIZE_MAX - 100)}
        release = threading.Event()
        self.cluster.deeds = {"apply": lambda _: (int(not release.wait(60)), None, ""),
                              "stop": lambda _: (0, None, "")}
        with ThreadPoolExecutor(len(tokens)) as pool:
            self.addCleanup(release.set)
            done = as_completed([pool.submit(request, self.page, "/api/do", large, **one) for one in tokens], 60)
            self.assertEqual([next(done).result().status for _ in range(14)], [503] * 14)
            self.assertEqual(request(self.page, "/api/do", {"do": "stop"}, **tokens[0]).status, 200)
            release.set()
            self.assertEqual([one.result().status for one in done], [200] * 2)
        deadline = time.monotonic() + 30
        while request(self.page, "/api/do", large, **tokens[0]).status != 200:
            self.assertLess(time.monotonic(), deadline, "the budget is never released")
        with open(PROGRAM, "rb") as program, open(f"/proc/{self.cluster.process.pid}/status", "rb") as status:
            if b"__asan_init" not in program.read():
                self.assertLess(int(re.search(rb"VmHWM:\s+(\d+)", status.read())[1]), 24 * 1024)

    def test_users_behind_one_address_do_not_starve_each_other(self):
        token = self.token("anna")
        modules = re.findall(r'"modulepreload" href="([^"]+)"', request(self.page, "/").text)
        self.assertLessEqual({"main.js", "dom.js", "overview.js"}, {os.path.basename(one) for one in modules})
        self.assertIn(429, (request(self.page, "/api/me").status for _ in range(5000)))
        self.assertEqual({request(self.page, path, **token).status for path in ["/api/status"] * 100}, {200})
        self.assertEqual({request(self.page, path).status for path in modules * 10}, {200})
        host, port = self.page.split(":")
        for _ in range(6 * 12):
            self.enterContext(socket.create_connection((host, int(port))))
        self.assertEqual(request(self.page, "/api/status", **token).status, 200)

    def test_hidden_events_do_not_silence_the_stream(self):
        self.cluster.sees_all = False
        connection = http.client.HTTPConnection(self.page, timeout=30)
        self.addCleanup(connection.close)
        connection.request("GET", "/api/events", headers=self.token("anna"))
        deadline = time.monotonic() + 60
        stream, count = connection.getresponse(), 0
        while count < 4:
            count += b"changed" in stream.readline()
            self.assertLess(time.monotonic(), deadline)


class Manual(unittest.TestCase):
    """muster-web-api(7) agrees with the server's tables."""

    @staticmethod
    def section(title):
        return read("man/muster-web-api.7").split(f".Sh {title}\n")[1].split("\n.Sh ")[0]

    def test_actions(self):
        self.assertEqual(
            {verb: set(fields.split()) - {"Ar", "Op"}
             for verb, fields in re.findall(r"^\.It Ic (\S+)(.*)", self.section("ACTIONS"), re.M)},
            {one.verb: set(one.fields) for one in actions()})

    def test_routes(self):
        text = self.section("ROUTES")
        listed = re.findall(r"^\.It (GET|POST) ([\w/-]+)", text, re.M)
        self.assertCountEqual([(path, method) for method, path in listed], routes())
        self.assertCountEqual(re.findall(r"^\.Ic ([\w-]+)", text.split("/api/ask")[1].split(".It ")[0], re.M),
                              questions())


class Metrics(unittest.TestCase):
    """A script stands in for "muster metrics"."""

    def start(self, script):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        with open(f"{folder}/muster", "w", encoding="ascii") as file:
            file.write(f"#!/bin/sh\ncd {folder}\n{script}\necho muster_health 0\n")
        os.chmod(f"{folder}/muster", 0o755)
        self.open = free_address()
        return self.enterContext(Cluster(example("healthy"), "--metrics", self.open,
                                         program=PROGRAM, path=f"{folder}:{os.environ['PATH']}"))

    def test_no_cached_metrics_while_musterd_hangs(self):
        cluster = self.start("")
        self.assertEqual(request(self.open, "/metrics").text, "muster_health 0\n")
        with cluster.daemon_lock:
            response = request(self.open, "/metrics")
        self.assertEqual(response.status, 503)
        self.assertIn("musterd", response.text)
        time.sleep(0.5)  # The failure is cached for 250 ms.
        self.assertEqual(request(self.open, "/metrics").status, 200)

    def test_a_run_that_timed_out_is_repeated_for_the_next_scrape(self):
        self.start("[ -e failed ] || { touch failed; sleep 3; exit 1; }")
        self.assertEqual(request(self.open, "/metrics").status, 503)
        self.assertEqual(request(self.open, "/metrics").status, 200)


if __name__ == "__main__":
    if not os.path.exists(PROGRAM):
        print("needs muster-web")
        sys.exit(SKIPPED)
    suite.main()
