# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs muster for a module, and turns its JSON into the module's result.

Decisions depend only on exit statuses and JSON fields; messages are passed on unread. Text that
can contain a secret reaches muster on standard input."""

from __future__ import annotations

import json
import os
import shlex
from typing import Any, NamedTuple
from xml.sax.saxutils import escape

from ansible.module_utils.basic import AnsibleModule

try:
    from ansible.module_utils.secrets import register_secret
except ImportError:  # Before ansible-core 2.22, no_log_values controls the masking.
    register_secret = None

NO_DAEMON = 3
NOT_INSTALLED = 127


class Reply(NamedTuple):
    status: int
    fields: dict[str, Any]
    stderr: str


class MusterModule(AnsibleModule):
    def __init__(self, argument_spec: dict[str, Any], **rules: Any) -> None:
        super().__init__(argument_spec, supports_check_mode=True, **rules)
        self.private_values: set[str] = set()

    def mask(self, secret: str) -> None:
        """Also masks the escaped forms that a diff has, which Ansible would not recognize."""
        register = register_secret or self.no_log_values.add
        if secret:
            register(secret)
            register(secret.replace("\\", "\\\\").replace('"', '\\"'))
            register(escape(secret, {'"': "&quot;", "\t": "&#9;", "\n": "&#10;", "\r": "&#13;"}))

    def take_private(self, name: str) -> str | None:
        """Returns a no_log parameter in which muster masks the secrets itself. Ansible would mask
        the whole text, also in the diff; from ansible-core 2.22, that cannot be undone."""
        value = self.params[name]
        if value is not None:
            self.params[name] = "NOT_LOGGING_PARAMETER"
            if not register_secret:
                self.no_log_values.discard(value)
            self.private_values.add(value)
        return value

    def format_options(self, *names: str) -> list[str]:
        """Returns the parameters that are set as command options of the same names."""
        options = []
        for name in names:
            option, value = "--" + name.replace("_", "-"), self.params[name]
            if value is True:
                options.append(option)
            elif value is not None and value is not False:
                options.append(f"{option}={','.join(value) if isinstance(value, list) else value}")
        return options

    def run_with_input(self, command: list[str], stdin: str) -> tuple[int, str, str]:
        """The input is a file in memory, because run_command() fails with "Broken pipe" if the
        command exits before its 'data' is written."""
        with open(os.memfd_create("input"), "w", encoding="utf-8", errors="replace") as file:
            os.fchmod(file.fileno(), 0o600)
            file.write(stdin)
            file.flush()
            return self.run_command(["/bin/sh", "-c", f'exec "$@" </proc/self/fd/{file.fileno()}', "sh", *command],
                                    pass_fds=[file.fileno()], expand_user_and_vars=False, errors="replace")

    def ask(self, arguments: list[str], stdin: str = "", is_private: bool = False) -> Reply:
        """With 'is_private', the arguments are passed as a script, instead of 'stdin'."""
        program = self.get_bin_path("muster")
        if not program:
            return Reply(NOT_INSTALLED, {"error": "muster is not installed; apply the role muster.cluster.muster"}, "")
        if is_private:
            arguments, stdin = ["--run", "-"], shlex.join(arguments)
            if "\n" in stdin:
                self.fail_json(msg="invalid value: a parameter contains a line break")
        status, stdout, stderr = self.run_with_input([program, "--format=json", *arguments], stdin)
        try:
            return Reply(status, json.loads(stdout), stderr)
        except ValueError:
            return Reply(status or 1, {"error": f"muster printed no result (exit status {status}): {stderr}"}, stderr)

    def require(self, reply: Reply, **result: Any) -> dict[str, Any]:
        """Returns the fields of a successful reply, or else ends the module."""
        cause = reply.fields.get("error") or reply.stderr.strip()
        if self.check_mode and reply.status in (NO_DAEMON, NOT_INSTALLED):
            self.warn(f"cannot preview this task, so it is reported as changed: {cause}")
            self.exit_json(changed=True)
        if reply.status:
            for value in self.private_values:  # An error can quote an invalid value.
                self.mask(value)
            self.fail_json(msg=cause, rc=reply.status, stderr=reply.stderr, result=reply.fields, **result)
        return reply.fields

    def read_status(self) -> Reply:
        """The exit status of "muster status" is the cluster's health, which is no failure here."""
        reply = self.ask(["status"])
        return reply._replace(status=0) if "cluster" in reply.fields else reply

    def finish(self, reply: Reply, changed: bool, lines: list[str]) -> None:
        result: dict[str, Any] = {"changed": changed}
        if changed and self._diff:
            result["diff"] = {"prepared": "\n".join(lines)}
        self.require(reply, **result)
        for line in reply.stderr.splitlines():
            self.warn(line)
        self.exit_json(result=reply.fields, **result)

    def change_machine(self, arguments: list[str], stdin: str = "") -> None:
        """Ends the module with a setup command, which reports itself whether it changes anything."""
        reply = self.ask(arguments + ["--yes"] + ["--dry-run"] * self.check_mode, stdin)
        self.finish(reply, reply.fields.get("changed", False),
                    reply.fields.get("steps") or reply.fields.get("messages") or [])

    def change_cluster(self, arguments: list[str], stdin: str = "", is_private: bool = False,
                       always_runs: bool = False) -> None:
        """Ends the module with a command that runs only if its preview shows a change."""
        arguments = arguments + self.format_options("timeout")
        if self.params["reason"]:
            arguments.append(f"--message={self.params['reason']}")
        reply = self.ask([*arguments, "--dry-run"], stdin, is_private)
        preview = self.require(reply)
        if preview.get("refusals"):
            self.fail_json(msg="; ".join(one["text"] for one in preview["refusals"]),
                           stderr=reply.stderr, result=preview)
        # "unchanged" covers the configuration, and "state" a transient attribute.
        is_state_changed = bool(preview.get("state"))
        if not self.check_mode and (always_runs or is_state_changed or not preview.get("unchanged")):
            reply = self.ask(arguments, stdin, is_private)
        is_unchanged = preview.get("unchanged") or reply.fields.get("unchanged")
        self.finish(reply, is_state_changed or not is_unchanged, describe_preview(preview))


def describe_preview(preview: dict[str, Any]) -> list[str]:
    lines = (preview.get("difference", "") + preview.get("state", "")).splitlines()
    lines += [step["text"] for step in preview.get("steps", [])]
    plans = [preview[name] for name in ("plan", "next_plan") if preview.get(name)] + preview.get("later_plans", [])
    for plan in plans:
        lines += [f"{one['node']}: {one['task']} {one['resource'] or ''} ({one['cause']})"
                  for one in plan["actions"] if not one["routine"]]
        lines += [f"{one['resource']} would not run: {one['reason']}" for one in plan["stopped"] if plan is plans[-1]]
        lines += plan["warnings"]
    lines += preview.get("limits", [])
    if preview.get("self_fencing"):
        lines.append(f"self-fencing: {preview['self_fencing']}")
    return lines + [preview[name] for name in ("balance", "deferred", "alarm") if preview.get(name)]
