#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Asks the daemon for everything that is in its table of requests, as whoever runs it,
and prints what it said: {request: [answer or refusal, ...]}.

usage: every_request.py all|reading, beside events.py of the client's examples
"""

import json
import sys
import time

import events

CONFIGURATION = '<configuration><crm_config/><nodes/><resources/><constraints/></configuration>'
VALUES = {"node": "node1", "resource": "web", "name": "mark", "value": "grant",
          "xml": CONFIGURATION, "limit": 2000, "word": "cancel", "api": 1,
          "kinds": "result", "since": "2000-01-01T00:00:00Z", "until": "2999-01-01T00:00:00Z",
          "job": {"command": ["/bin/true"]}, "timeout": "5s"}
BY_TYPE = {"text": "x", "number": 1, "flag": True, "object": {}}
OPTIONAL = ("program", "message", "base", "delay")
DEVICE_QUERY = 'fence-device node1 {"device": "power", "operation": "list"}'
TIMEOUT_S = 20.0


def ask(name: str, members: dict[str, object]) -> str:
    """What comes on a connection of its own: the answer, or why there is none."""
    muster = events.Muster(TIMEOUT_S)
    try:
        return json.dumps(muster.ask(name, **members))
    except (RuntimeError, PermissionError, EOFError) as error:
        return f"refused: {error}"
    except (TimeoutError, UnicodeDecodeError, json.JSONDecodeError) as error:
        return f"no answer: {error!r}"
    finally:
        muster.socket.close()


def values(kind: dict[str, list[dict[str, str]]], newest: str) -> list[dict[str, object]]:
    """The members of a request: what it needs, and all that it takes; for surveys what
    is more than a question, too."""
    usable = VALUES | {"revision": newest,
                       "at": time.strftime("%FT%TZ", time.gmtime(time.time() - 1))}
    every = {one["name"]: usable.get(one["name"], BY_TYPE[one["type"]])
             for one in kind["members"] if one["name"] not in OPTIONAL}
    needed = {one["name"]: every[one["name"]] for one in kind["members"] if one["needed"]}
    tried = [needed, every] if needed != every else [every]
    if "at" in every:
        tried = [needed | {"name": name} for name in ("status", "cib", "revisions")]
    elif "name" in every and "node" not in every and "value" not in every:
        tried += [{"name": 'nodelist {"remove": "node9"}'}, {"name": "job-output 1 0"},
                  {"name": DEVICE_QUERY},
                  {"name": 'corosync {"action": "observe"}'}, {"name": "remote-key node1 new"}]
    if "limit" in every:
        tried.append({"limit": every["limit"]})  # Without the filters.
    return tried


def main() -> None:
    """Asks."""
    is_all = sys.argv[1] == "all"
    kinds = events.Muster().ask("hello")["requests"]
    try:
        newest = events.Muster().ask("revisions")["current"]
    except RuntimeError:
        newest = "0.1"
    print(json.dumps({
        kind["name"]: [ask(kind["name"], members) for members in values(kind, newest)]
        for kind in kinds
        if is_all or not (kind["changes"] or kind["name"].startswith("job"))}))


if __name__ == "__main__":
    main()
