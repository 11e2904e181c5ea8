#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""muster-check against servers of the test's own. Runs in the build directory."""

import contextlib
import http.server
import os
import shutil
import socket
import ssl
import subprocess
import tempfile
import threading
import time
import unittest
from pathlib import Path

PASSED = (0, "")


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.server.seen = self.headers
        if self.path.endswith("stuck"):
            self.rfile.read(1)  # Until the client gives up.
            return
        self.send_response(int(self.path[1:4]))
        self.send_header("Location", "/500")
        if self.path.endswith("truncated"):
            self.send_header("Transfer-Encoding", "chunked")
        self.end_headers()
        with contextlib.suppress(OSError):
            if self.path.endswith("large"):
                self.wfile.write(bytes(3 << 20))
            if self.path.endswith("split"):
                self.wfile.write(b"\0WelWel")
                time.sleep(0.05)
                self.wfile.write(b"come!")
            while self.path.endswith("endless"):
                self.wfile.write(bytes(2 << 20))
                time.sleep(0.1)

    def log_message(self, *_):
        pass


def check(url, **variables):
    done = subprocess.run(
        ["daemon/muster-check"], capture_output=True, text=True, check=False,
        env={"MUSTER_CHECK": url, "MUSTER_CHECK_TIMEOUT_MS": "60000", **variables})
    return done.returncode, done.stderr.strip()


class Helper(unittest.TestCase):
    def serve(self, context=None):
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        if context:
            server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return server

    def test_http(self):
        server, proxy = self.serve(), self.serve()
        url = f"http://ann:secret@127.0.0.1:{server.server_port}"
        self.assertEqual(check(f"{url}/200", http_proxy=f"127.0.0.1:{proxy.server_port}"), PASSED)
        self.assertEqual(server.seen["Authorization"], "Basic YW5uOnNlY3JldA==")
        self.assertEqual(check(f"{url}/302"), PASSED)
        self.assertEqual(check(f"{url}/404"), (1, "HTTP status 404"))
        self.assertEqual(check(f"{url}/500/endless"), (1, "HTTP status 500"))
        self.assertEqual(check(f"{url}/200/large"), PASSED)
        status, message = check(f"{url}/200/endless", MUSTER_CHECK_TIMEOUT_MS="4000")
        self.assertEqual(status, 126)
        self.assertIn("did not end within health-check-timeout", message)

    def test_expected_text(self):
        url = f"http://127.0.0.1:{self.serve().server_port}"
        missing = (1, "HTTP status 200 without the expected text (health-check-text)")
        for path, text, result in (
                ("200/split", "Welcome", PASSED), ("200/split", "!", PASSED),
                ("200/split", "welcome", missing), ("200", "Location", missing),
                ("200/split", "x" * 200, missing), ("500/split", "Welcome", (1, "HTTP status 500")),
                ("200", "x" * 201, (126, "health-check-text is too long; shorten it"))):
            self.assertEqual(check(f"{url}/{path}", MUSTER_CHECK_TEXT=text), result, text)
        self.assertEqual(check(url.replace("http", "tcp"), MUSTER_CHECK_TEXT="Welcome"), PASSED)

    def test_closed_and_silent_port(self):
        with socket.socket() as server:
            server.bind(("127.0.0.1", 0))
            place = f"127.0.0.1:{server.getsockname()[1]}"
            self.assertEqual(check(f"tcp://{place}"), (1, "cannot connect: Connection refused"))
            server.listen()
            self.assertEqual(check(f"tcp://{place}"), PASSED)
            self.assertEqual(check(f"http://{place}", MUSTER_CHECK_TIMEOUT_MS="2000"),
                             (1, "no response within 2000 ms (health-check-timeout)"))

    def test_kinds_of_failure(self):
        def kind(url, timeout="60000"):
            return check(url, MUSTER_CHECK_DETAIL="true", MUSTER_CHECK_TIMEOUT_MS=timeout)[0]

        url = f"http://127.0.0.1:{self.serve().server_port}"
        self.assertEqual([kind(f"{url}/{status}") for status in (200, 403, 502)], [0, 12, 13])
        self.assertEqual(kind(f"{url}/200/stuck", "6000"), 14)
        with socket.socket() as server:
            server.bind(("127.0.0.1", 0))
            url = f"http://127.0.0.1:{server.getsockname()[1]}"
            self.assertEqual(kind(url), 10)
            server.listen()
            self.assertEqual(kind(url, "2000"), 11)

    def test_has_no_privileges_when_it_connects(self):
        with socket.create_server(("127.0.0.1", 0)) as server, subprocess.Popen(
                ["daemon/muster-check"],
                env={"MUSTER_CHECK": f"http://127.0.0.1:{server.getsockname()[1]}",
                     "MUSTER_CHECK_TIMEOUT_MS": "60000"}) as helper:
            server.settimeout(60)
            with server.accept()[0] as peer:
                lines = Path(f"/proc/{helper.pid}/status").read_text().splitlines()
                environment_owner = os.stat(f"/proc/{helper.pid}/environ").st_uid
                peer.recv(4096)
                peer.sendall(b"HTTP/1.0 200 OK\r\n\r\n")
        status = {name: values for name, *values in map(str.split, lines)}
        self.assertNotIn("0", status["Uid:"] + status["Gid:"] + status["Groups:"])
        self.assertEqual(status["CapPrm:"] + status["NoNewPrivs:"], ["0" * 16, "1"])
        self.assertEqual((environment_owner, helper.returncode), (0, 0))

    @unittest.skipUnless(shutil.which("openssl"), "openssl is not installed")
    def test_virtual_host_with_private_certificate(self):
        # Only its owner, who can be root, may read this directory.
        with tempfile.TemporaryDirectory() as top:
            subprocess.run("openssl req -x509 -newkey ed25519 -nodes -subj /CN=shop.localhost "
                           "-keyout key -out cert".split(), cwd=top, capture_output=True, check=True)
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(f"{top}/cert", f"{top}/key")
            server = self.serve(context)
            for name, ca, status in (("shop", "", 126), ("shop", f"{top}/cert", 0),
                                     ("other", f"{top}/cert", 126), ("shop", f"{top}/gone", 126),
                                     ("other", "none", 0)):
                host = f"{name}.localhost:{server.server_port}"
                result = check(f"https://{host}/200", MUSTER_CHECK_CA=ca,
                               MUSTER_CHECK_ADDRESS="127.0.0.1")
                self.assertEqual(result[0], status, (name, ca, result))
            self.assertEqual(server.seen["Host"], host)
            url = f"https://localhost:{server.server_port}/200"
            for junk in ("", "junk\n", Path(top, "key").read_text(),
                         "-----BEGIN CERTIFICATE-----\njunk\n-----END CERTIFICATE-----\n"):
                Path(top, "junk").write_text(junk)
                status, message = check(url, MUSTER_CHECK_CA=f"{top}/junk")
                self.assertEqual(status, 126)
                self.assertRegex(message, "contains no certificate|cannot read the trusted")
            self.assertEqual([check(url + path, MUSTER_CHECK_CA="none")[0]
                              for path in ("", "/truncated")], [0, 1])


if __name__ == "__main__":
    unittest.main()
