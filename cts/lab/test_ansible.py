#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The Ansible collection as a user installs it: its lint, its reference, and its modules in a lab.
cts/platform/test_playbook.py tests the role on real machines.
NODE_PYTHON names another Python for the modules."""

import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from booted_unattended import REMOTE_SECRET, SECRET
from lab import SKIPPED, Lab, LabTest, run_tests

TOP = Path(__file__).resolve().parents[2]
WEB = "primitive web Dummy params fake='HIDDEN\\1' meta password='a\"HIDDEN2' op monitor interval=10s"
CHECK = {"check_mode": True}


def task(module, expected, keywords=None, **parameters):
    """A task that fails unless the expression 'expected' holds for its result 'r'."""
    return {f"muster.cluster.{module}": parameters, "register": "r", "failed_when": f"not ({expected})",
            **(keywords or {})}


def changes(module, keywords=None, diff="", **parameters):
    return task(module, f"r.changed and r.msg is undefined and {diff!r} in r.diff.prepared", keywords, **parameters)


def keeps(module, **parameters):
    return task(module, "not r.changed and r.msg is undefined", **parameters)


class Collection(unittest.TestCase):
    def test_lint_and_reference(self):
        home = self.enterContext(tempfile.TemporaryDirectory())
        source = shutil.copytree(TOP / "tools/ansible", f"{home}/source")

        def run(*command):
            done = subprocess.run(command, cwd=source, input="", capture_output=True, text=True, timeout=300,
                                  env={"PATH": os.environ["PATH"], "HOME": home, "LANG": "C.UTF-8"})
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
            return done.stdout

        run("ansible-galaxy", "collection", "install", "--offline", source)
        playbook = re.search(r"```yaml\n(.*?)```", (TOP / "doc/ansible.md").read_text(), re.S).group(1)
        self.assertLessEqual(len(playbook.splitlines()), 25)
        Path(source, "site.yml").write_text(playbook)
        Path(source, "secrets.yml").write_text("bmc_password: none\n")
        run("ansible-lint", "--offline", "--strict")
        modules = {f"muster.cluster.{path.stem}" for path in Path(source).glob("plugins/modules/*.py")}
        self.assertEqual(set(json.loads(run("ansible-doc", "--json", *modules))), modules)


class Installation(unittest.TestCase):
    """The role on a host that has Muster 0.10-1. Its programs only record their arguments."""

    PROGRAMS = {"rpm": 'test "$3" = muster && echo installed 0.10-1', "dnf": "", "firewall-cmd": "echo ssh",
                "muster": """case $* in --version) exec echo muster $RELEASE;; *--secret-file*) cat >>~/secrets;;
                             *status) test $RELEASE != 0.4.0 || exit 3;;
                             *add\\ --remote*) exec echo '{"join_command": "muster cluster join --remote a HIDDEN"}';;
                             esac
                             echo '{"changed": false, "cluster": {}}'"""}
    INVENTORY = ("[muster]\nmember ansible_python_interpreter='/usr/bin/env RELEASE=0.10.0 /usr/bin/python3'\n"
                 "[muster_remote]\nlocalhost ansible_python_interpreter=/usr/bin/python3\n"
                 "[all:vars]\nansible_connection=local\nmuster_firewalld=false\n")

    def play(self, variables=None, release="0.10.0", facts=None, **keywords):
        """With 'facts', the host is the remote node of an inventory, and reports them."""
        self.home = home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(TOP / "tools/ansible", home / "collections/ansible_collections/muster/cluster")
        for name, body in self.PROGRAMS.items():
            (home / name).write_text(f'#!/bin/sh\necho {name} "$@" >>{home}/calls\n{body}\n')
            (home / name).chmod(0o755)
        known = {"ansible_facts": {"pkg_mgr": "dnf", "hostname": "node1"}, "muster_nodes": ["localhost"]}
        (home / "inventory").write_text("" if facts is None else self.INVENTORY)
        if facts is not None:
            result = json.dumps({"ansible_facts": {**known["ansible_facts"], **facts}})
            (home / "library").mkdir()
            (home / "library/report").write_text(f"#!/bin/sh\necho '{result}'\n")
            known, keywords = {}, {"pre_tasks": [{"report": {}}], **keywords}
        (home / "play.yml").write_text(json.dumps([{
            "hosts": "localhost", "gather_facts": False, "roles": ["muster.cluster.muster"], **keywords,
            "vars": {**known, "muster_secret": "HIDDEN", "muster_console": True, "muster_quorum_device": "arbiter",
                     **(variables or {})}}]))
        done = subprocess.run(["ansible-playbook", "play.yml"], cwd=home, input="", capture_output=True, text=True,
                              timeout=300, env={"PATH": f"{home}:{os.environ['PATH']}", "HOME": str(home),
                                                "LANG": "C.UTF-8", "ANSIBLE_PIPELINING": "1", "RELEASE": release,
                                                "ANSIBLE_INVENTORY": "inventory"})
        self.output = done.stdout + done.stderr
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return re.findall(r"^dnf .*|--add-service|--reload", (home / "calls").read_text(), re.M)

    def test_an_added_package_upgrades_nothing(self):
        self.assertEqual(self.play(), ["dnf install --assumeyes corosync-qdevice muster-web-0.10-1",
                                       "--reload", "--add-service", "--add-service"])

    def test_the_keyword_check_mode_changes_nothing(self):
        self.assertEqual(self.play(check_mode=True), [])

    def test_a_remote_node_gets_the_remote_secret(self):
        for release, expected in ("0.10.0", REMOTE_SECRET), ("0.4.0", SECRET):
            self.play({"muster_secret": f"{SECRET}\n", "muster_nodes": ["127.0.0.1"], "muster_firewalld": False,
                       "muster_remote_nodes": ["localhost"]}, release)
            self.assertEqual((self.home / "secrets").read_text().strip(), expected)

    def test_facts_make_no_member_of_a_remote_node(self):
        for facts in {"muster_nodes": ["localhost"], "muster_remote_nodes": []}, {"inventory_hostname": "member"}:
            self.play({"muster_secret": SECRET, "muster_fence_agent": "fence_dummy"}, facts=facts)
            self.assertEqual((self.home / "secrets").read_text(), REMOTE_SECRET)

    def test_a_remote_node_of_0_4_joins_with_a_code(self):
        self.play(release="0.4.0", facts={})
        self.assertRegex((self.home / "calls").read_text(), "(?s)add --remote --count=1 .*join --remote a HIDDEN")
        self.assertFalse((self.home / "secrets").exists())
        self.assertIn("[WARNING]: this remote node runs release 0.4", self.output)

    def test_the_join_port_can_be_closed(self):
        self.play({"muster_accept_joins": False, "muster_firewalld": False})
        self.assertIn("cluster add --no-secret", (self.home / "calls").read_text())
        self.assertFalse((self.home / "secrets").exists())


class Command(unittest.TestCase):
    def evaluate(self, expression, before=""):
        script = (f"{before}\nimport command\nmodule = command.MusterModule({{}})\n"
                  f"module.exit_json(value={expression})")
        return json.loads(subprocess.check_output(
            ["/usr/bin/python3", "-Bc", script], cwd=TOP / "tools/ansible/plugins/module_utils", text=True,
            input='{"ANSIBLE_MODULE_ARGS": {}}', timeout=300))["value"]

    def test_arguments_are_literal_and_input_may_stay_unread(self):
        self.assertEqual(self.evaluate("module.run_with_input(['echo', '~', '$PATH'], 'x' * 1000000)"),
                         [0, "~ $PATH\n", ""])

    def test_escaped_secrets_reach_the_registry_of_ansible_2_22(self):
        registry = ("import sys, types, ansible.module_utils.basic; seen = []\n"
                    "sys.modules['ansible.module_utils.secrets'] = types.SimpleNamespace(register_secret=seen.append)")
        self.assertEqual(self.evaluate("""module.mask('a"<b') or seen""", registry),
                         ['a"<b', 'a\\"<b', "a&quot;&lt;b"])


class Modules(LabTest):
    @classmethod
    def make_lab(cls):
        return Lab(2, token_ms=5000)

    @classmethod
    def prepare_lab(cls):
        for path in (TOP / "tools/ansible").glob("plugins/module*/*.py"):
            target = Path("/tmp/collections/ansible_collections/muster/cluster", *path.parts[-3:])
            cls.lab.run("node1", "install", "-D", "/dev/stdin", str(target), text=path.read_text())

    def play(self, *tasks):
        self.lab.write("node1", "/tmp/play.yml", json.dumps([{
            "hosts": "localhost", "gather_facts": False, "tasks": tasks,
            "vars": {"ansible_python_interpreter": os.environ.get("NODE_PYTHON", "/usr/bin/python3")}}]))
        done = self.lab.run("node1", "env", "LC_ALL=C.UTF-8", "HOME=/tmp", "ANSIBLE_PIPELINING=1",
                            "ansible-playbook", "--diff", "-vvv", "/tmp/play.yml", check=False, timeout_s=300)
        self.assertEqual(done.returncode, 0, done.stdout[-4000:] + done.stderr)
        self.assertFalse(re.findall(".*HIDDEN.*", done.stdout + done.stderr + self.good("revisions")))

    def test_modules(self):
        web = {"content": WEB, "secrets": ["HIDDEN\\1"]}
        address = {"name": "vip", "ip": "10.77.0.150", "nodes": ["all"], "check": "/bin/true --password HIDDEN3"}
        self.good("configure", "property", "stonith-enabled=false")
        self.play(
            changes("protect", CHECK, "+ group vip", **address),
            changes("protect", **address),
            changes("config", CHECK, "start web", **web),
            changes("config", reason="it's $HOME", **web),
            task("config", "'line 2' in r.msg", content="primitive db Dummy\npassword='a\"b HIDDEN4'"),
            task("config", "'running' in r.msg", CHECK, absent=["web"], secrets=["HIDDEN\\1"]),
            task("config", "'empty' in r.msg", content="# none\n", exclusive=True, force=True),
            task("protect", "'invalid value' in r.msg", name="vip", check="true --password HIDDEN5"),
            task("protect", "'are nested' in r.msg", unit="shop", data=["/var/www", "/var/www/html"]),
            task("protect", "'a block device' in r.msg", unit="shop", data=["/srv/a"], disk="sdb", disk_type="shared"),
            task("node", "'empty' in r.msg", name="", state="standby"),
            task("node", "'deadline' in r.msg", state="online", deadline="1min"),
            keeps("node", name="NODE1", state="online"),
            changes("node", name="node2", state="drained", deadline="2min"),
            keeps("node", name="node2", state="drained"),
            changes("node", CHECK, "web would not run", state="standby"),
            changes("node", state="maintenance"),
            {"command": "muster resource stop web"},
            keeps("config", **web),
            keeps("protect", **address),
            changes("config", CHECK, "- group vip", exclusive=True, force=True, **web),
            changes("config", CHECK, "target-role", replace_overrides=True, **web),
            changes("node", state="ready"),
            {"command": "muster --wait node standby node2 reboot"},
            changes("node", name="node2", state="online"),
            changes("config", absent=["web", "gone"], secrets=["HIDDEN\\1"]),
            changes("protect", name="vip", state="absent"),
            keeps("protect", name="vip", state="absent"),
            task("facts", "r.ansible_facts.muster.resources == [] and not r.ansible_facts.muster.nodes[1].standby"))
        self.assertIn("it's $HOME", self.good("revisions"))


if __name__ == "__main__":
    if not shutil.which("ansible-lint"):
        print("ansible-lint is not installed")
        sys.exit(SKIPPED)
    run_tests()
