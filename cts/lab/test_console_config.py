#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The web console's previews, text editor, templates and revisions, on a real cluster."""

import json
import os
import re
import sys

sys.dont_write_bytecode = True
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, f"{HERE}/../web")
from console_lab import PASSWORD, ConsoleTest, run_console_tests  # noqa: E402

MARKUP = "<img src=x onerror=alert(1)>"
EDITOR = "document.querySelector('.CodeMirror')?.CodeMirror"
# Lets the next change reach the server, and loses its response.
LOSE_RESPONSE = """(real => window.fetch = async (path, options) => {
    const response = await real(path, options);
    if (!options?.body?.includes('"preview":false')) return response;
    window.fetch = real;
    throw new TypeError("lost");
})(fetch), 0"""


class Configuration(ConsoleTest):
    def setUp(self):
        self.good("--force", "configure", "load", "replace", "--replace-all", "-", text=f"""
            primitive power stonith:fence_lab
            primitive mail ocf:heartbeat:Dummy params fake="{MARKUP}" op monitor interval=5s
            primitive web ocf:heartbeat:Dummy op monitor interval=5s
            rsc_defaults resource-stickiness=100""")
        self.settle()

    def tearDown(self):
        # The browser would ask before it leaves a page with an edited text.
        self.console.evaluate("configuration/draft.js", "currentDraft().text = module.currentDraft().base")
        self.console.evaluate("core/dialog.js", "closeDialogs()")
        super().tearDown()

    def shown(self):
        return self.good("configure", "show")

    def revisions(self):
        return json.loads(self.good("--format", "json", "revisions"))["revisions"]

    def propose(self, request):
        self.console.evaluate("core/change.js", f"propose('Test', {json.dumps(request)}) && 0")

    def preview(self, request, *expected):
        self.propose(request)
        for text in expected:
            self.console.wait_text("dialog", text)

    def replace(self, old, new):
        """Selects a text in the editor and types another."""
        self.console.wait(f"""(editor => {{
            const at = editor?.getValue().indexOf({json.dumps(old)}) ?? -1;
            if (at < 0) return false;
            editor.focus();
            editor.setSelection(editor.posFromIndex(at), editor.posFromIndex(at + {len(old)}));
            return true;
        }})({EDITOR})""")
        self.console.type(new)
        self.console.wait(f"{EDITOR}.getValue().includes({json.dumps(new)})")

    def test_dialog(self):
        console = self.console
        node = self.resource("mail")["nodes"][0]
        self.preview({"do": "restart", "resource": "mail"}, "1 resource will be interrupted", "1 stop, 1 start")
        self.assertNotIn("cli-restart", console.read("dialog"))
        console.choose("Cancel")
        self.preview({"do": "fence", "node": node}, "will be interrupted", "1 reboot")
        console.choose("Cancel")
        self.preview({"do": "rollback", "to": "current"}, "Nothing to change")
        self.assertFalse(console.has("Apply"))
        console.choose("Close")

        self.preview({"do": "drain", "node": node}, f"{node} → ")
        self.check_page("preview")
        self.good("resource", "meta", "web", "set", "priority", "7", "-m", MARKUP)
        console.choose("Apply")
        for text in ("Nothing was changed", "root on node1", MARKUP, "priority=7"):
            console.wait_text("dialog", text)
        self.check_page("conflict")
        self.assertNotIn("standby", self.shown())
        before = len(self.revisions())
        console.choose("Preview again")
        console.fill("Reason", "twice")
        console.press("Enter", 13, "\r")
        console.press("Enter", 13, "\r")
        console.wait_text("#progress", "ended up as planned")
        self.assertEqual([one["message"] for one in self.revisions()[:-before]], ["twice"])
        self.assertNotEqual(self.resource("mail")["nodes"], [node])
        console.choose("Close")

        console.value(LOSE_RESPONSE)
        self.preview({"do": "online", "node": node}, "No resource is interrupted.")
        console.choose("Apply")
        console.wait_text("#outcome", "The result is unknown")
        console.choose("Preview again")
        console.wait_text("#outcome", "Nothing to change")
        console.choose("Close")

        self.preview({"do": "delete", "ids": ["web"]}, "would be refused", "is running")
        self.assertFalse(console.has("Apply"))
        console.choose("Override")
        console.apply("1 resource will stop")
        self.assertNotIn("primitive web", self.shown())

        self.preview({"do": "update", "text": "primitive lost ocf:heartbeat:Missing"}, "is not installed")
        console.choose("Apply")
        console.wait_text("#progress", "did not end up as planned")
        self.check_page("progress")
        console.choose("Close")

    def test_values_of_unknown_writers_can_be_kept(self):
        self.good("configure", "load", "update", "-",
                  text="primitive db ocf:heartbeat:Stateful\nms dbs db meta target-role=Stopped")
        old = self.shown()
        self.good("configure", "property", "db_REPL_INFO=node2", "--force")
        self.preview({"do": "apply", "text": old.replace("stickiness=100", "stickiness=7")}, "stale replica")
        self.console.choose("Keep those values")
        self.console.apply("stickiness=7")
        self.assertRegex(self.shown(), "(?s)db_REPL_INFO=node2.*stickiness=7")

    def test_editor_and_revisions(self):
        console = self.console
        console.go("editor?id=web")
        console.wait(f"(editor => editor?.getLine(editor.getCursor().line).startsWith('primitive web'))({EDITOR})")
        console.press("Tab", 9)
        console.wait("document.activeElement.tagName != 'TEXTAREA'")
        self.replace("primitive web", "primitve web")
        console.wait_text(".code-problem.error", 'did you mean "primitive"?')
        self.assertEqual(console.read(".code-mark"), "primitve")
        self.replace("primitve web Dummy", "primitive web Dummy meta prioity=1")
        console.wait_text(".code-problem.warning", 'unknown option "prioity"')
        self.assertEqual(console.read(".code-mark"), "prioity")
        self.check_page("editor")
        self.replace("prioity=1", "priority=1")

        # The text survives another view, an expired login, and a change of another object.
        console.go("revisions")
        console.evaluate("core/api.js", "call('/api/logout', {})")
        console.log_in("anna", PASSWORD)
        console.wait("document.querySelector('#page h1')?.checkVisibility()")
        self.good("resource", "meta", "mail", "set", "priority", "5")
        console.go("editor")
        console.wait_text("#meanwhile", "priority=5")
        console.choose("Preview")
        console.apply("priority=1", reason=MARKUP)
        self.assertRegex(self.shown(), r"(?s)priority=5.*primitive web.*priority=1")
        edited = self.revisions()[0]["revision"]
        console.wait_text("#page main", f"This is revision {edited}")

        self.replace("priority=1", "priority=2")
        self.good("resource", "meta", "web", "set", "priority", "3")
        console.choose("Preview")
        console.wait_text("dialog", "Another user has also changed web")
        console.choose("Close")
        self.assertRegex(console.value(f"{EDITOR}.getValue()"), r"(?s)<<<<<<<.*priority=2.*=======.*priority=3")
        console.wait_text("#check", "error")
        console.choose("Discard changes")
        console.choose("Discard")

        console.go("revisions")
        console.wait_text("#revisions", MARKUP)
        self.check_page("revisions")
        console.choose(edited)
        console.wait_text("#revision", "anna on node2")
        console.wait_text("#page main", "priority=3")
        self.check_page("revision")
        console.choose(f"Roll back to {edited}")
        console.apply("priority=1")
        self.assertNotIn("priority=3", self.shown())

    def test_editor_without_codemirror(self):
        console, field = self.console, "document.querySelector('textarea.code')"
        console.send("Network.enable")
        console.send("Network.setBlockedURLs", urls=["*/library/*"])
        self.addCleanup(console.enter, "anna")
        self.addCleanup(console.send, "Network.disable")
        console.enter("anna")
        console.go("editor")
        console.wait(f"{field}?.value.includes('primitive web')")
        console.value(f"{field}.focus(), {field}.setSelectionRange(1e6, 1e6)")
        console.type("\nprimitiv plain")
        console.wait_text(".code-problems", "1 error")
        console.click(".code-jump")
        console.wait(f"{field}.value.slice({field}.selectionStart, {field}.selectionEnd) == 'primitiv plain'")
        console.type("primitive plain ocf:heartbeat:Dummy op monitor interval=5s")
        console.wait_text(".code-problems", "No new errors")
        self.check_page("plain-editor")
        console.choose("Preview")
        console.apply("plain")
        self.assertIn("primitive plain", self.shown())

    def test_permissions(self):
        console = self.console
        self.addCleanup(console.enter, "anna")
        console.enter("bert")
        console.go("editor")
        console.wait(f"{EDITOR}?.getValue().includes('primitive web') && {EDITOR}.getOption('readOnly')")
        self.assertFalse(console.has("Preview"))
        self.preview({"do": "stop", "resource": "web"}, "would be refused", "read-only")
        self.assertFalse(console.has("Apply") or console.has("Override"))
        console.choose("Close")

        self.good("configure", "load", "update", "-", text="""
            colocation together 10: web mail
            role owner write ref:web read xpath:/cib/configuration/constraints
            acl_target carl owner
            property enable-acl=true""")
        self.addCleanup(self.good, "configure", "property", "enable-acl=false")
        console.enter("carl")
        console.go("editor")
        self.replace("primitive web Dummy", "primitive web Dummy meta priority=4")
        self.assertNotIn("primitive mail", console.value(f"{EDITOR}.getValue()"))
        console.choose("Preview")
        console.apply("The effect on the cluster is unknown")
        self.assertRegex(self.shown(), r"(?s)primitive mail.*priority=4.*colocation together.*enable-acl=true")
        self.preview({"do": "update", "text": "primitive other ocf:heartbeat:Dummy"}, "Permission denied")
        console.choose("Close")

    def test_templates_give_the_recipes(self):
        texts = dict(self.console.evaluate("configuration/recipes.js", """RECIPES &&
            Object.entries(module.RECIPES).map(([name, {fields, write}]) =>
                [name, write(Object.fromEntries(fields.map(one => [one[0], one[3]])))])"""))
        directory = f"{HERE}/../../doc/recipes"
        forms = self.console.evaluate("configuration/recipes.js", "FORMS && Object.keys(module.FORMS)")
        self.assertEqual(sorted(f"{name}.md" for name in [*texts, *forms]), sorted(os.listdir(directory)))
        for name, text in texts.items():
            with open(f"{directory}/{name}.md", encoding="utf-8") as file:
                recipe = re.search(r"configure <<END\n(.*?)^END", file.read(), re.S | re.M)[1]
            self.assertEqual(*([line.split() for line in one.replace("\\\n", " ").splitlines()]
                               for one in (text, recipe)), name)

    def test_template(self):
        console = self.console
        path = f"/etc/a b/\"c\" \\ 'd' #{MARKUP}"
        self.good("configure", "property", "maintenance-mode=true")
        console.go("templates")
        self.check_page("templates")
        console.choose("Virtual IP with nginx")
        console.fill("Service name", "web")
        console.fill("Virtual IP address", "10.77.0.99")
        console.fill("nginx configuration file", path)
        console.choose("Preview")
        console.wait_text("#page form .bad", "already exists")
        self.check_page("template")
        console.fill("Service name", "shop")
        console.choose("Preview")
        console.apply("group shop ip nginx")
        self.assertEqual(self.good("resource", "param", "nginx", "show", "configfile").strip(), path)

        # This template sets cluster options, and must keep the others.
        console.wait("location.hash == '#/resources'")
        console.go("templates?name=virtual-machines")
        console.choose("Open in the editor")
        console.wait(f"{EDITOR}?.getValue().includes('primitive vm2')")
        console.choose("Preview")
        console.apply("primitive vm2")
        for text in ("maintenance-mode=true", "placement-strategy=balanced"):
            self.assertIn(text, self.shown())


if __name__ == "__main__":
    run_console_tests()
