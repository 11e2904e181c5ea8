#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Sessions and health checks of muster-web, in front of a simulated cluster."""

import http.client
import json
import os
import socket
import sys
import tempfile
import time
import unittest

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from cluster import PASSWORD, Cluster, example, free_address  # noqa: E402

SKIPPED = 77
PROGRAM = "daemon/web/muster-web"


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


class Http(unittest.TestCase):
    """Each test has its own muster-web."""

    def setUp(self):
        self.open = free_address()
        self.page = self.enterContext(
            Cluster(example("healthy"), "--metrics", self.open, program=PROGRAM)).address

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
    unittest.main(verbosity=2)
