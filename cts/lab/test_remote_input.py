#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Bad peers at both ends of a remote node's connection, and what its clients may do."""

import os
import re
import subprocess
import sys

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lab import Lab, LabTest, run_tests

MOCK = os.path.abspath("cts/lab/mock_remote")
HELPERS = "/usr/libexec/muster/pcmk"
SECRET = "hunter2-for-members"
# What pacemaker-remoted does with a key that is not its own.
CLOSER = """import socket, sys
server = socket.create_server(("", int(sys.argv[1])))
while True:
    with server.accept()[0] as peer:
        peer.recv(4096)
"""
STRANGERS = """import socket, sys, time
peers = [socket.create_connection(("remote1", 3121)) for _ in range(200)]
peers[-1].send(b"GET / HTTP/1.0\\r\\n\\r\\n")
print("connected", flush=True)
sys.stdin.read()
"""
CLIENT = """import json, socket, struct, sys
def send(peer, **request):
    text = json.dumps(request).encode()
    peer.sendall(b"MUS1" + struct.pack("<II", 1, len(text)) + text)
def read(peer, size):
    data = b""
    while len(data) < size:
        data += peer.recv(size - len(data)) or sys.exit("closed")
    return data
def receive(peer):
    return read(peer, struct.unpack("<8xI", read(peer, 12))[0]).decode()
"""
SUBSCRIBER = CLIENT + """peer = socket.socket(socket.AF_UNIX)
peer.connect("/run/muster/musterd.sock")
peer.settimeout(150)
send(peer, request="events")
print(receive(peer), flush=True)
while "quoted: " not in (event := receive(peer)):
    pass
print(event)
"""
CLIENTS = CLIENT + """peers = [socket.socket(socket.AF_UNIX) for _ in range(3)]
for peer in peers:
    peer.connect("/run/muster/musterd.sock")
    while send(peer, request="version") or "result" not in receive(peer):
        pass
print("connected", flush=True)
sys.stdin.readline()
send(peers[0], request="refresh", node="remote1", resource="vault")
send(peers[1], request="attribute", node="remote1", name="shape", value="round")
# The daemon refuses this itself, after it has passed the others on.
send(peers[2], request="x" * 70000)
receive(peers[2])
print("sent", flush=True)
print(receive(peers[0]), receive(peers[1]), sep="\\n")
"""
PROMOTABLE = f"""#!/bin/sh
state=/run/promotable
case $1 in
meta-data) echo '<resource-agent name="Promotable" version="1.0"><parameters/><actions>
    <action name="promote" timeout="20s"/><action name="demote" timeout="20s"/>
    </actions></resource-agent>' ;;
start) echo 0 >$state; {HELPERS}/crm_master -v 10 ;;
promote) echo 8 >$state ;;
demote) echo 0 >$state ;;
stop) rm -f $state ;;
monitor) [ -e $state ] || exit 7; {HELPERS}/crm_master -v 10; exit $(cat $state) ;;
esac
"""
KEY = "muster-remote-key-1 {} " + "0" * 64
# node: (its key, or None for the shared one; what status must show)
DAEMONS = {
    "wrong": (KEY.format("wrong"), r"wrong key at .*; .*cluster destroy.*join it again"),
    "misaddressed": (KEY.format("other"), r"key of another node .*; check the address"),
    "keyless": ("", r"there is no key .*; join the node"),
    "claimed": (None, r'belongs to the cluster "another".*; .*delete /run/claimed/remote-cluster'),
}
MOCKS = {
    "old": r"protocol versions .*; upgrade Muster on the remote node",
    "flood": r"floods its connection; check the machine",
    "requests": r"floods the cluster with requests; check",
    "unasked": r"an operation that it was not given; check the machine",
    "garbage": r"cannot be decoded; check the machine",
    "oversized": r"too large came from .*; run",
    "deaf": r"stopped reading its connection; check the machine",
}
EXPECTED = {**{name: text for name, (_, text) in DAEMONS.items()}, **MOCKS,
            "pacemaker": r"; if pacemaker-remoted listens there, replace it"}
PORTS = {name: 4000 + number for number, name in enumerate(EXPECTED)}


class RemoteInput(LabTest):
    """remote1 is healthy. All bad peers are on the spare machine remote2, each on its own port."""

    @classmethod
    def make_lab(cls):
        return Lab(1, "--spare", "1", "--share", os.path.dirname(MOCK), remote=1)

    @classmethod
    def peers_start(cls):
        lab = cls.lab
        lab.shell("remote2", "mkdir -p /etc/pacemaker /run/claimed;"
                             "echo another >/run/claimed/remote-cluster")
        # Members fall back to Pacemaker's key.
        for node in ("node1", "remote2"):
            lab.shell(node, "mkdir -p /etc/pacemaker; echo shared >/etc/pacemaker/authkey")
        lab.write("remote2", "/run/closer.py", CLOSER)
        commands = [f"{MOCK} {mode} {PORTS[mode]}" for mode in MOCKS]
        commands.append(f"python3 /run/closer.py {PORTS['pacemaker']}")
        script = ""
        for name, (key, _) in DAEMONS.items():
            script += (f"printf '%s_directory = /run/{name}\\n' run state >/run/{name}.conf;"
                       + (f"echo {key} >/run/{name}.key;" if key else ""))
            commands.append(f"muster-remoted --config /run/{name}.conf --port {PORTS[name]}"
                            + ("" if key is None else f" --key /run/{name}.key"))
        lab.shell("remote2", script + "".join(
            f"setsid {command} >>/var/log/peers.log 2>&1 &\n" for command in commands))
        lab.wait(lambda: all(f":{port} " in lab.shell("remote2", "ss -ltn")
                             for port in PORTS.values()), "all peers listen")

    @classmethod
    def prepare_lab(cls):
        cls.lab.install_agent("Promotable", PROMOTABLE)
        cls.peers_start()
        cls.lab.muster("node1", "configure", "load", "update", "-", "--force", text=f"""
            property symmetric-cluster=false stonith-enabled=false
            primitive vault ocf:heartbeat:Dummy params password={SECRET} meta target-role=Stopped
            primitive data ocf:lab:Promotable
            clone copies data meta promotable=true clone-max=1
            location copies-home copies resource-discovery=exclusive 10: remote1
            location remote1-host remote1 0: node1
            """ + "".join(
                f"primitive {name} ocf:pacemaker:remote params server=remote2 port={port}\n"
                f"location {name}-host {name} 0: node1\n" for name, port in PORTS.items()))

    def helper(self, *words):
        return self.lab.run("remote1", f"{HELPERS}/{words[0]}", *words[1:], check=False)

    def wait_promoted(self):
        self.lab.wait(lambda: "remote1" in self.helper("crm_resource", "-r", "copies", "-W").stdout,
                      "the cluster has found the resource")
        self.lab.wait(lambda: self.lab.shell("remote1", "cat /run/promotable", check=False)
                      == "8\n", "the agent's promotion score takes effect")

    def test_agents_use_their_helpers(self):
        self.wait_promoted()
        self.assertEqual(self.helper("crm_node", "-n").stdout, "remote1\n")
        self.assertEqual(self.helper("attrd_updater", "-n", "color", "-U", "red").returncode, 0)
        self.assertEqual(self.helper("crm_attribute", "-l", "reboot", "-n", "color", "-Gq").stdout,
                         "red\n")
        self.assertEqual(self.lab.cluster("remote1")["local"], "remote1")

    def test_a_large_response_arrives_whole(self):
        self.wait_promoted()
        values = {name: name.join(map(str, range(20000))) for name in "abcdef"}
        for name, value in values.items():
            self.lab.run("node1", f"{HELPERS}/attrd_updater", "-n", name, "-U", value)
            self.addCleanup(self.lab.run, "node1", f"{HELPERS}/attrd_updater", "-n", name, "-D")
        for node in ("remote1", "remote1", "node1", "node1"):
            text = self.lab.run(node, f"{HELPERS}/cibadmin", "-Q").stdout
            self.assertTrue(all(value in text for value in values.values()), node)

    def test_a_remote_node_changes_nothing_else_and_reads_no_secret(self):
        self.wait_promoted()
        for words, text in (
                (("muster", "resource", "start", "vault"), "cannot change the configuration"),
                ((f"{HELPERS}/attrd_updater", "-N", "node1", "-n", "standby", "-U", "on"),
                 "can change only its own status"),
                (("muster", "api", "fence", "node=node1"), "cannot send the request"),
                (("muster", "api", "state"), "cannot send the request")):
            done = self.lab.run("remote1", *words, check=False)
            self.assertNotEqual(done.returncode, 0, words)
            self.assertIn(text, done.stderr + done.stdout)
        for words in ((f"{HELPERS}/cibadmin", "-Q"), ("muster", "configure", "show")):
            self.assertIn(SECRET, self.lab.run("node1", *words).stdout)
            text = self.lab.run("remote1", *words).stdout
            self.assertIn("[removed]", text)
            self.assertNotIn(SECRET, text)

    def test_no_response_or_event_quotes_a_secret(self):
        self.wait_promoted()
        quote = f"quoted: {SECRET} now"
        command, environment = self.lab.command_in("remote1", ["python3", "-c", SUBSCRIBER])
        with subprocess.Popen(command, env=environment, stdout=subprocess.PIPE,
                              text=True) as subscriber:
            self.assertIn("subscribed", subscriber.stdout.readline())
            self.lab.run("node1", f"{HELPERS}/attrd_updater", "-n", "note", "-U", quote)
            self.good("resource", "meta", "vault", "set", "priority", "1", "--message", quote)
            self.assertIn("quoted: [removed] now", subscriber.stdout.readline())
        self.good("job", "submit", "--hold", "--", "echo", quote)
        for words in (["status"], ["nodes"], ["history"], ["revisions"], ["cib"], ["jobs", "id=1"]):
            self.assertIn(SECRET, self.good("api", *words), words)
            text = self.lab.run("remote1", "muster", "api", *words).stdout
            self.assertIn("held" if words[0] == "jobs" else "[removed]", text, words)
            self.assertNotIn(SECRET, text, words)
        done = self.lab.run("remote1", "muster", "api", "job-output", "id=1", check=False)
        self.assertIn("permission denied", done.stdout + done.stderr)

    def test_peers_without_a_key_do_not_keep_the_cluster_out(self):
        self.wait_promoted()
        command, environment = self.lab.command_in("remote2", ["python3", "-c", STRANGERS])
        with subprocess.Popen(command, env=environment, stdin=subprocess.PIPE,
                              stdout=subprocess.PIPE, text=True) as strangers:
            self.assertEqual(strangers.stdout.readline(), "connected\n")
            count = self.connections_count()
            self.lab.shell("node1", "kill -KILL $(cat /run/muster/musterd.pid)")
            self.lab.wait(lambda: self.connections_count() > count, "the cluster connects again")

    def connections_count(self):
        return self.lab.log("remote1", "musterd.log").count("connected as")

    def test_a_node_keeps_its_key_when_the_authkey_is_replaced(self):
        self.wait_promoted()
        count = self.connections_count()
        self.lab.shell("node1", "cp /etc/corosync/authkey /run/authkey;"
                                "head -c 256 /dev/urandom >/etc/corosync/authkey")
        self.addCleanup(self.lab.shell, "node1", "cp /run/authkey /etc/corosync/authkey")
        self.lab.shell("node1", "kill -KILL $(cat /run/muster/musterd.pid)")
        self.lab.wait(lambda: self.connections_count() > count, "the cluster connects again")

    def requests_interrupt(self):
        """Returns the responses to two requests that a musterd has taken with it."""
        command, environment = self.lab.command_in("remote1", ["python3", "-c", CLIENTS])
        with subprocess.Popen(command, env=environment, stdin=subprocess.PIPE,
                              stdout=subprocess.PIPE, text=True) as clients:
            self.assertEqual(clients.stdout.readline(), "connected\n")
            self.lab.shell("node1", "kill -STOP $(cat /run/muster/musterd.pid)")
            try:
                print(file=clients.stdin, flush=True)
                self.assertEqual(clients.stdout.readline(), "sent\n")
            finally:
                self.lab.shell("node1", "kill -KILL $(cat /run/muster/musterd.pid)")
            return clients.stdout.readlines()

    def test_only_an_idempotent_request_is_repeated_after_a_takeover(self):
        def is_shown():
            refresh, attribute = self.requests_interrupt()
            return "it is unknown whether" in refresh and '"result"' in attribute

        self.wait_promoted()
        # On a starved machine the connection can break before the requests are sent.
        self.lab.wait(is_shown, "the refresh is not sent again, but the attribute is")

    def test_bad_peers_are_named_in_the_status(self):
        unseen = dict(EXPECTED)

        def is_complete():
            for name, node in self.lab.nodes_told("node1").items():
                if name in unseen and re.search(unseen[name], node.get("connection_failure") or ""):
                    del unseen[name]
            return not unseen
        try:
            self.lab.wait(is_complete, "the status names each failure", pause_s=0.2)
        finally:
            print("".join(f"not seen: {name}\n" for name in unseen), end="")
        self.lab.wait(lambda: "wrong key at remote2" in self.tool("status").stdout,
                      "the text of the status names a failure")
        self.wait_promoted()


if __name__ == "__main__":
    run_tests()
