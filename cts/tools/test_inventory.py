#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""What muster-inventory finds for a drill, and what it must not touch. Runs in the build directory."""

import json
import os
import pathlib
import shutil
import socket
import subprocess
import sys
import tempfile
import unittest

sys.dont_write_bytecode = True
sys.path.append(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
import suite  # noqa: E402

PROGRAM = os.path.abspath("daemon/muster-inventory")
# A drill ignores paths with a directory named tmp, and finds no data in a cache.
PARENT = next((path for path in (os.getcwd(), "/var/lib", os.path.expanduser("~"))
               if "tmp" not in path.split("/") and os.access(path, os.W_OK)), None)
SKIPPED = 77


class Inventory(unittest.TestCase):
    def setUp(self):
        top = tempfile.mkdtemp(prefix="muster-inventory-", dir=PARENT)
        self.addCleanup(shutil.rmtree, top)
        self.top = pathlib.Path(top).resolve()

    def write(self, name, text, mode=0o644):
        path = self.top / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        path.chmod(mode)
        return str(path)

    def take(self, agent="App", prepare=None, task=None, **params):
        """Returns the inventory. 'prepare' runs first, in new mount and network namespaces."""
        self.write(f"resource.d/test/{agent}",
                   f'#!/bin/sh\n[ $1 != validate-all ] || : >"{self.top}/validated"\n', 0o755)
        command = [PROGRAM]
        if prepare:
            if subprocess.run(["unshare", "-mn", "sh", "-ec", prepare], check=False).returncode:
                self.skipTest("cannot prepare the namespaces")
            command = ["unshare", "-mn", "sh", "-ec", prepare + '; exec "$0"', PROGRAM]
        task = {"class": "ocf", "provider": "test", "type": agent, "resource": "app", "node": "n1",
                "params": params, "timeout_ms": 120000, "validate": True,
                "host": {"ocf": str(self.top)}, **(task or {})}
        return json.loads(subprocess.check_output(
            command, input=json.dumps(task), text=True, timeout=300,
            env={**os.environ, "PATH": f"{self.top}:{os.environ['PATH']}"}))["inventory"]

    def test_links_lead_to_no_special_file(self):
        os.mkfifo(self.top / "pipe.pid")
        (self.top / "kernel.pid").symlink_to("/proc/self/stat")
        found = self.take(task={"active": True}, data=str(self.top))
        self.assertIn("no PID file", found["port "]["skipped"])

    def test_an_automount_is_not_triggered(self):
        data = self.write("shared/data.conf", "x\n")
        config = self.write("app.conf", f"include {data}\n")
        table = ""
        for kind, is_mounted in ("autofs", False), ("ext4", True):
            table += f"source {self.top}/shared {kind} rw 0 0\n"
            found = self.take(prepare=f"mount --bind {self.write('mounts', table)} /proc/$$/mounts",
                              config=config)
            self.assertEqual("exists" in found[f"file {data}"], is_mounted)
            self.assertEqual((self.top / "validated").exists(), is_mounted)

    def test_an_agent_that_changes_files_is_not_validated(self):
        for agent, is_run in ("rabbitmq-server-ha", False), ("App", True):
            self.take(agent)
            self.assertEqual((self.top / "validated").exists(), is_run)

    def test_programs(self):
        jars = [self.write(f"bin/{name}.jar", name) for name in "ab"]
        script = self.write("bin/run", "#!/usr/bin/env -S no-such-python -u\n", 0o755)
        found = self.take(binary=script, options=f"-cp {':'.join(jars)} /bin/sh")
        for jar in jars:
            self.assertTrue(found[f"program {jar}"]["tolerable"])
            self.assertIn("digest", found[f"program {jar}"])
        self.assertEqual(found[f"program {script}"]["detail"], "no-such-python")
        self.assertNotIn("fault", found["program /bin/sh"])
        self.assertNotIn("program /bin/sh (libraries)", found)

    @unittest.skipUnless(os.geteuid() == 0, "requires root")
    def test_libraries_that_cannot_be_listed(self):
        program = shutil.copy("/bin/sh", self.top)
        self.assertIn("skipped", self.take(binary=program)[f"program {program} (libraries)"])

    def test_document_root(self):
        root = self.top / "www"
        root.mkdir()
        config = self.write("app.conf", f"root {root};\n")
        self.assertTrue(self.take(config=config)[f"file {root}"]["empty"])
        self.write("www/index.html", "")
        found = self.take(config=config, user="nobody")
        self.assertFalse(found[f"file {root}"]["empty"])
        self.assertTrue(found[f"file {root}"]["group"] and found["user nobody"]["groups"])

    def test_links_from_a_served_directory_into_etc(self):
        settings = self.write("etc/wiki/LocalSettings.php", f"include {self.write('other.conf', '')}\n")
        plugin = self.write("etc/plugins/mail.php", "x")
        self.write("wiki/index.php", "x")
        for name, target in (("wiki/LocalSettings.php", "../hop"), ("hop", settings), ("wiki/loop", "loop"),
                             ("wiki/plugins", "../etc/plugins/"), ("wiki/start", "index.php")):
            (self.top / name).symlink_to(target)
        for setting in "Alias /wiki", "DocumentRoot", "alias":
            config = self.write("app.conf", f"{setting} {self.top}/wiki\n")
            active = self.take(config=config)
            self.assertEqual({one["name"]: "advisory" in one for one in active.values() if "neutral" in one},
                             {config: False, settings: True, plugin: True})
        os.unlink(settings)
        missing = self.take(config=config, task={"wanted": active})[f"file {settings}"]
        self.assertEqual((missing.get("exists"), missing["advisory"], missing["need"]),
                         (None, True, active[f"file {settings}"]["need"]))

    def test_local_data(self):
        for name in "www/page", "www/error.log", "www/uploads/a", "spool/a", "logs/a", "db/table", \
                "www/page~", "www/.page.swp", "url/a":
            self.write(name, "x")
        config = self.write("app.conf", f"root {self.top}/www;\nproxy_cache_path {self.top}/spool;\n"
                                        f"pid {self.top}/app.pid;\n<Location {self.top}/url>\n")
        prepare = f"cd {self.top}; echo $$ >app.pid; exec 4>>db/table 5>>spool/a 6>>logs/a 7<www/page"
        task = {"active": True, "protected": True, "provided": [f"{self.top}/www/uploads"]}
        found = self.take(prepare=prepare, task=task, config=config)
        self.assertEqual({one["name"]: (one["use"], one["files"]) for one in found.values() if "use" in one},
                         {f"{self.top}/www": (1, 1), f"{self.top}/db": (3, 1)})

    def test_many_sites_fit_in_a_reply(self):
        roots = [os.path.dirname(self.write(f"{'site' * 5}{number}/page", "x")) for number in range(200)]
        found = self.take(task={"active": True, "protected": True},
                          config=self.write("app.conf", "".join(f"root {root};\n" for root in roots)))
        self.assertLess(len(json.dumps(found, separators=",:")), 120 << 10)
        self.assertIn("too many paths", found["file "]["skipped"])

    def test_network_file_system(self):
        root = os.path.dirname(self.write("www/page", "x"))
        table = self.write("mounts", f"server:/www {root} nfs4 rw 0 0\n")
        wanted = self.take(prepare=f"mount --bind {table} /proc/$$/mounts",
                           task={"active": True, "protected": True}, root=root)
        self.assertNotIn(f"data {root}", wanted)
        self.assertNotIn("fault", wanted[f"share {root}"])
        self.assertIn("fault", self.take(task={"wanted": wanted})[f"share {root}"])

    def test_certificates(self):
        subprocess.run("for name in a b; do openssl req -x509 -newkey ed25519 -nodes -subj /CN=shop"
                       " -keyout $name.key -out $name.crt; done; openssl x509 -in a.crt -key a.key -days 0"
                       " -out old.crt", shell=True, check=True, cwd=self.top, capture_output=True)
        names = "a.crt", "b.crt", "old.crt"
        found = self.take(config=self.write("app.conf", "ssl_certificate_key a.key;\n" + "".join(
            f"ssl_certificate {name};\n" for name in names)))
        self.assertEqual(["advisory" in found[f"file {self.top}/{name}"] for name in ("a.key", "app.conf")],
                         [True, False])
        results = [found[f"certificate {self.top}/{name}"] for name in names]
        self.assertEqual([(one["keyed"], one.get("fault")) for one in results],
                         [(True, None), (False, None), (True, "has expired")])
        own, other = ((self.top / name).read_text() for name in names[:2])
        bad = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"
        for text, is_damaged in ((own + bad, True), (bad, True), (other + bad, False),
                                 (other.replace("CERTIFICATE", "TRUSTED CERTIFICATE"), False)):
            path = self.write("b.crt", text)
            found = self.take(config=f"{self.top}/app.conf")
            self.assertEqual("fault" in found[f"certificate {path}"], is_damaged, text)

    def test_only_an_error_about_run_excuses_a_configuration_test(self):
        server = self.write("haproxy", f"#!/bin/sh\ncat {self.top}/output; exit 1\n", 0o755)
        self.write("systemctl", "#!/bin/sh\necho LoadState=loaded\n"
                                f"echo 'ExecStart={{ path={server} ; argv[]={server} ; }}'\n", 0o755)
        for output, is_fault in (("[ALERT] cannot open '/run/a/map'", False), ("[ALERT] no /var/run/a", False),
                                 ("[WARNING] socket /run/a/s\n[ALERT] unknown keyword", True),
                                 ("[ALERT] parsing [/srv/run/a.cfg:1]", True)):
            self.write("output", output)
            found = self.take("app", task={"class": "systemd"})["validate-all "]
            if "read-only" in found.get("skipped", ""):
                self.skipTest("cannot prepare the namespaces")
            self.assertEqual("fault" in found, is_fault, output)

    def test_floating_address(self):
        link = "ip link add v0 type veth peer name v1; ip address add 192.0.2.1/24 dev v0"
        found = self.take("IPaddr2", link, ip="192.0.2.9")
        self.assertIn("no carrier", found["interface v0"]["risk"])
        self.assertNotIn("risk", found["interface 192.0.2.9"])
        self.assertIn("risk", self.take("IPaddr2", link, ip="192.0.2.1")["interface 192.0.2.1"])

    def test_init_script(self):
        self.write("app", f'#!/bin/sh\nNAME=app\nDAEMON="/opt/bin/$NAME" # x\nPID={self.top}/${{NAME}}.pid\n'
                          'CONFIG=/etc/$NAME/no.cfg\nOTHER=/etc/$(hostname)\nPATH=/sbin/:/bin\n', 0o755)
        self.write("app.pid", str(os.getpid()))
        with socket.create_server(("127.0.0.1", 0)) as server:
            found = self.take("app", task={"class": "lsb", "active": True, "host": {"lsb": str(self.top)}})
            self.assertIn(f"port tcp/127.0.0.1:{server.getsockname()[1]}", found)
        self.assertNotIn("exists", found["program /opt/bin/app"])
        self.assertIn("file /etc/app/no.cfg", found)
        self.assertFalse([key for key in found if "hostname" in key or ":/bin" in key])

    def test_runtime_directories(self):
        config = self.write("app.conf", f"socket /run/named/s /run/made/s\npid {self.top}/app.pid\n")
        starter = self.write("start.py", """import os, socket, sys
sockets = []
for name in "named", "made", "own":
    os.mkdir(f"/run/{name}")
    sockets.append(socket.create_server(f"/run/{name}/s", family=socket.AF_UNIX))
    sockets[-1].set_inheritable(True)
os.execvp(sys.argv[1], sys.argv[1:])
""")
        # The program examines itself, as the process that holds the sockets.
        prepare = (f'mount -t tmpfs run /run; echo $$ >{self.top}/app.pid;'
                   f' [ "$0" = sh ] || exec {sys.executable} {starter} "$0"')
        found = self.take(prepare=prepare, task={"active": True}, config=config, socketdir="/run/made")
        self.assertEqual([key for key in found if key.startswith("file /run")], ["file /run/named"])

    def test_file_in_the_place_of_a_link(self):
        link = self.write("current", "")
        self.assertIn("fault", self.take("symlink", link=link)[f"file {link}"])
        self.assertNotIn(f"file {link}", self.take("symlink", link=link, backup_suffix=".old"))

    def test_locale(self):
        found = self.take(config=self.write("app.conf", "lc_time = 'xx_XX.UTF-8'\n"),
                          task={"wanted": {"c": {"check": "locale", "name": "C.UTF-8"}}})
        self.assertNotIn("exists", found["locale xx_XX.UTF-8"])
        self.assertIn("exists", found["locale C.UTF-8"])

    def test_host_names(self):
        hosts = self.write("hosts", "192.0.2.7\tbackend unused # server\n127.0.1.1 own\n")
        prepare = f"mount --bind {hosts} /etc/hosts"
        config = self.write("app.conf", "server own http://backend:80/\n")
        wanted = self.take(prepare=prepare, task={"active": True}, config=config)
        self.assertEqual([key for key in wanted if key.startswith("host")], ["host backend"])
        self.assertIn("exists", self.take(prepare=prepare, task={"wanted": wanted})["host backend"])
        self.write("hosts", "")
        self.assertNotIn("exists", self.take(prepare=prepare, task={"wanted": wanted})["host backend"])

    def test_nonlocal_bind(self):
        for value in 0, 1:
            found = self.take(prepare=f"echo {value} >/proc/sys/net/ipv4/ip_nonlocal_bind",
                              task={"wanted": {"s": {"check": "sysctl"}}})
            self.assertEqual("risk" in found["sysctl net.ipv4.ip_nonlocal_bind"], not value)

    def test_unit(self):
        unit = self.write("systemd/app.service", "[Unit]\nConditionPathExists=/no/licence\n")
        self.write("systemctl", f"""#!/bin/sh
printf '%s\\n' LoadState=loaded ActiveState=active FragmentPath={unit} TriggeredBy=app.socket \\
    LogsDirectory=no-such-app SupplementaryGroups=no-such-group
""", 0o755)
        with socket.create_server(("127.0.0.1", 0)) as server:
            ports = [f"tcp/{host}:{server.getsockname()[1]}" for host in ("0.0.0.0", "[::]")]
            found = self.take("app", task={"class": "systemd", "wanted": {
                f"port {port}": {"check": "port", "name": port} for port in ports}})
        self.assertIn("already running", found["unit app.service"]["risk"])
        self.assertIn("socket unit", found[f"port {ports[0]}"]["skipped"])
        self.assertTrue(found["file /var/log/no-such-app"]["exists"])
        for key in f"port {ports[1]}", "file /no/licence", "group no-such-group":
            self.assertNotIn("exists", found[key])


if __name__ == "__main__":
    if not PARENT:
        print("no writable directory has a path without a component named tmp")
        sys.exit(SKIPPED)
    suite.main()
