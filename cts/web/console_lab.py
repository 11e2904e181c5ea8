# SPDX-License-Identifier: GPL-2.0-or-later
"""A lab that serves the web console, and a user's hands on it.

The tests find controls as users do, by their text or label, never by their place in the page.
"""

import json
import os
import shutil
import sys
import time
from typing import Any

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [HERE, f"{HERE}/../lab"]
from browser import ATTEMPTS_MAX, Browser, BrowserError  # noqa: E402
from lab import SKIPPED, Lab, LabTest, run_tests  # noqa: E402

PASSWORD = "correct horse"
USERS = {"anna": "muster", "bert": "muster-view", "carl": "muster"}
PORT = 7630
LOGIN_ATTEMPTS_MAX = 30
HAS_PAGE = "!!document.querySelector('#page h1')"
AXE = "/var/cache/muster-test-tools/node_modules/axe-core/axe.min.js"
# What systemd does where it runs.
SERVE = """
web=$(command -v muster-web)
if [ ! -S /run/muster-web-login.sock ]; then
    setsid systemd-socket-activate --accept --inetd -l /run/muster-web-login.sock \
        "${web%/sbin/*}/libexec/muster/muster-web-login" >/var/log/web-login.log 2>&1 </dev/null &
    until [ -S /run/muster-web-login.sock ]; do sleep 0.05; done
    chown muster-web /run/muster-web-login.sock
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=muster \
        -keyout /run/key.pem -out /run/page.pem 2>/dev/null
    chown muster-web /run/key.pem
fi
setsid setpriv --reuid=muster-web --regid=muster-view --clear-groups --no-new-privs \
    --bounding-set=-all "$web" --page 0.0.0.0:7630 --certificate /run/page.pem \
    --key /run/key.pem --metrics 0.0.0.0:9664 >/var/log/web.log 2>&1 </dev/null &
echo $! >/run/muster-web.pid
"""
# The visible element that matches a selector and has a text; in the top dialog, if one is open.
FIND = """((selector, text) => {
    const scope = [...document.querySelectorAll("dialog[open]")].at(-1) || document;
    const nameOf = one => one.getAttribute("aria-label") || one.textContent.replace(/ \\*$/, "").trim();
    return [...scope.querySelectorAll(selector)].find(one =>
        one.checkVisibility() && !one.disabled && nameOf(one) === text);
})"""
# A view that has just loaded takes the focus. A key that would reach another element is dropped.
GUARD = """window.isMissed = false;
addEventListener("keydown", event => {
    window.isMissed = event.target !== window.aim;
    if (!window.isMissed) return;
    event.preventDefault();
    event.stopImmediatePropagation();
}, {capture: true, once: true})"""
# Collects script errors and violations of the content security policy.
WATCH = """window.faults = [];
addEventListener("error", event => faults.push(`${event.message} ${event.error?.stack}`));
addEventListener("unhandledrejection", event => faults.push(`${event.reason?.stack}`));
addEventListener("securitypolicyviolation", event =>
    faults.push(`${event.violatedDirective} ${event.sourceFile}:${event.lineNumber}`));"""


def serve(lab: Any, node: str, users: dict[str, str] | None = None) -> str:
    """Creates the accounts on a node and starts muster-web there. Returns its address."""
    script = "for g in muster muster-view; do getent group $g || groupadd -r $g; done\n" \
        "id muster-web || useradd -r -g muster-view muster-web\n"
    for name, group in (users or USERS).items():
        script += f"id {name} || {{ useradd -m -b /var/lib -g {group} {name};" \
            f" echo '{name}:{PASSWORD}' | chpasswd; }}\n"
    lab.shell(node, script)
    with open(f"{HERE}/../../daemon/web/pam/muster-web", encoding="utf-8") as file:
        lab.write(node, "/etc/pam.d/muster-web", file.read())
    lab.shell(node, SERVE)
    address = f"https://10.77.0.{lab.nodes.index(node) + 1}:{PORT}/"
    lab.wait(lambda: lab.run("client", "curl", "-sk", address, check=False).returncode == 0,
             f"{node} serves the console")
    return address


class Console(Browser):
    """A browser on the lab's client; without a lab, on this machine."""

    def __init__(self, lab: Any, address: str) -> None:
        super().__init__("--ignore-certificate-errors",
                         place=lab and (lambda command: lab.command_in("client", command)))
        self.address = address
        self.send("Page.addScriptToEvaluateOnNewDocument", source=WATCH)
        self.look(1400, 900, False)

    def enter(self, user: str) -> None:
        if self.value("!!document.querySelector('#leave')"):
            self.value("window.isLeft = true; document.querySelector('#leave').click()")
            self.wait("!window.isLeft")  # Logging out reloads the page.
        else:
            self.open(self.address)
        for _ in range(LOGIN_ATTEMPTS_MAX):
            self.log_in(user, PASSWORD)
            self.wait(f"{HAS_PAGE} || document.body.innerText.includes('Too many login attempts')")
            if self.value(HAS_PAGE):
                return
            time.sleep(2)  # The server allows five logins a minute, which quick tests exceed.
            self.value("window.isLeft = true; location.reload()")
            self.wait("!window.isLeft")
        raise BrowserError(f"{user} cannot log in")

    def go(self, path: str) -> None:
        """Opens the view at "#/path" and waits until it replaces the current one."""
        view, address = "document.querySelector('#page main > [data-key^=view]')", json.dumps(f"#/{path}")
        self.value(f"window.formerView = location.hash !== {address} && {view}; location.hash = {address}")
        self.wait(f"{view} !== window.formerView && !!document.querySelector('#page h1')")

    def focus(self, selector: str, text: str) -> None:
        self.wait(f"""(one => (one?.focus(), (window.aim = one) && document.activeElement === one))
            ((one => one?.control ?? one)({FIND}({json.dumps(selector)}, {json.dumps(text)})))""")

    def choose(self, text: str) -> None:
        """Activates the button, link or summary with this text, by keyboard."""
        for _ in range(ATTEMPTS_MAX):
            self.focus("button, a, summary, [role=button]", text)
            self.value(GUARD)
            self.press("Enter", 13, "\r")
            if not self.wait("[window.isMissed]")[0]:
                return
        raise BrowserError(f'"{text}" keeps losing the focus')

    def fill(self, label: str, value: str | bool) -> None:
        """Sets the text field, list or check box with this label."""
        self.focus("label", label)
        if isinstance(value, bool):
            self.value(f"document.activeElement.checked != {json.dumps(value)} && document.activeElement.click()")
        elif self.value("document.activeElement.tagName") == "SELECT":
            self.wait(f"""(one => (one.value = {json.dumps(value)}) === one.value &&
                one.dispatchEvent(new Event("input", {{bubbles: true}})))(document.activeElement)""")
        else:
            self.value("document.activeElement.select()")
            self.press("Backspace", 8)
            self.type(value)

    def evaluate(self, path: str, call: str) -> Any:
        """The result of a call such as "call('/api/status')" in a module of the console."""
        return self.value(f"import(new URL({json.dumps(path)}, document.querySelector('script[type=module]').src))"
                          f".then(module => module.{call})")

    def has(self, text: str) -> bool:
        """Whether there is a button or link with this text now."""
        return bool(self.value(f"!!{FIND}('button, a', {json.dumps(text)})"))

    def apply(self, *expected: str, reason: str = "") -> None:
        """Waits for a preview with the expected texts, applies it and closes the dialog."""
        for text in expected:
            self.wait_text("#plan", text)
        if reason:
            self.fill("Reason", reason)
        self.choose("Apply")
        self.wait_text("#outcome", "Done")
        self.choose("Close")

    def serious_findings(self) -> list[str]:
        """What axe-core reports as serious or critical in the page as it is now."""
        if not self.value("!!window.axe"):
            with open(AXE, encoding="utf-8") as file:
                self.value(file.read() + ";0")
        return list(self.value("""axe.run({resultTypes: ["violations"]}).then(result => result.violations
            .filter(one => ["serious", "critical"].includes(one.impact))
            .map(one => `${one.id}: ${one.nodes.slice(0, 3).map(node => node.html.slice(0, 160))}`))"""))

    def pictures(self, name: str) -> None:
        """Saves the page in four variants, if MUSTER_PICTURES names a directory."""
        directory = os.environ.get("MUSTER_PICTURES")
        if not directory:
            return
        for width, is_dark in ((1400, True), (390, False), (390, True), (1400, False)):
            self.look(width, 900, is_dark)
            self.value("new Promise(done => setTimeout(done, 300))")
            self.picture(f"{directory}/{name}-{width}-{'dark' if is_dark else 'light'}.png",
                         is_whole=not self.value("!!document.querySelector('dialog[open]')"))


class ConsoleTest(LabTest):
    """Three nodes, the console on node2, and one browser in which anna is logged in.

    A test fails if the page has raised an error or violated its content security policy."""

    console: Console

    @classmethod
    def prepare_lab(cls) -> None:
        cls.console = cls.enterClassContext(Console(cls.lab, serve(cls.lab, "node2")))
        cls.console.enter("anna")

    def tearDown(self) -> None:
        self.assertEqual(self.console.value("faults.splice(0)"), [])

    def check_page(self, name: str) -> None:
        """The page as it is now is accessible; it is saved under 'name' on request."""
        self.console.pictures(name)
        self.assertEqual(self.console.serious_findings(), [], name)


def run_console_tests() -> None:
    missing = [program for program in ("chromium", "curl", "openssl", "systemd-socket-activate")
               if not shutil.which(program)] + [AXE] * (not os.path.exists(AXE))
    if missing:
        print("not installed:", ", ".join(missing) + "; cts/packages installs what tests need")
        sys.exit(SKIPPED)
    run_tests()


__all__ = ["PASSWORD", "Console", "ConsoleTest", "Lab", "run_console_tests", "serve"]
