# SPDX-License-Identifier: GPL-2.0-or-later
"""Runs one call with the programs of one implementation, and makes its outcome comparable.

Every call names a file or a shadow copy, so none reaches a cluster. Only three things are left
out of a comparison: the current time, the temporary directory, and who last wrote the CIB.
Against Pacemaker 3.0, so are the version stamps; see mask_stamps()."""

import contextlib
import hashlib
import json
import os
import re
import subprocess
import tempfile
import time
import xml.etree.ElementTree as ET
from dataclasses import asdict, dataclass
from pathlib import Path

from calls import Call

DEADLINE_S = 60
WRITER = r' (?:cib-last-written|update-origin|update-client|update-user)="[^"]*"'
# Fixtures have no dates this close to the present.
RECENT_S = 3 * 366 * 86400
CACHE_S = 7 * 86400
# Their answers can depend on the current time without showing it.
CLOCK_TOOLS = ("crm_rule", "iso8601")


@dataclass
class Outcome:
    code: int
    stdout: str
    stderr: str
    files: dict[str, str]


def mask_time(text: str) -> str:
    """Replaces the seconds and minutes of a time that depends on when the call ran."""
    now = time.time()
    years = "|".join(str(time.gmtime(now).tm_year + ahead) for ahead in range(3))
    text = re.sub(rf"\b((?:{years})-\d\d-\d\d[ T])\d\d:\d\d:\d\d", r"\1TIME", text)
    text = re.sub(rf"\b\d\d:\d\d:\d\d((?:\.\d+)? (?:{years}))\b", r"TIME\1", text)
    return re.sub(r"\b\d{10}\b",
                  lambda found: "NOW" if -86400 < int(found[0]) - now < RECENT_S else found[0], text)


def mask_stamps(text: str) -> str:
    """Hides which release wrote a text. The counters of a CIB, such as its epoch, are still compared."""
    return re.sub(r'\b(crm_feature_set|api-version|crm_mon version)="[0-9.]*"', r'\1="STAMP"', text)


def comparable_output(text: str) -> str:
    return mask_time(re.sub(WRITER, "", text))


def comparable_file(text: str) -> str:
    """XML without its indentation and the order of its attributes; other text as it is."""
    try:
        return mask_time(re.sub(WRITER, "", ET.canonicalize(text, strip_text=True))).replace("><", ">\n<")
    except ET.ParseError:
        return mask_time(text)


def is_repeatable(outcome: Outcome) -> bool:
    """Whether the call exited by itself, and nothing that is compared has the current time."""
    text = re.sub(WRITER, "", "\n".join([outcome.stdout, outcome.stderr, *outcome.files.values()]))
    return outcome.code >= 0 and mask_time(text) == text


def installation_digest(programs: Path) -> str:
    """Covers what an outcome depends on besides its call: programs, libraries, agents and the host."""
    paths = [*programs.iterdir(), *Path("/usr/lib/ocf").rglob("*"), Path("/etc/ld.so.cache")]
    stamps = sorted((str(path), path.stat().st_mtime_ns) for path in paths if path.exists())
    facts = [stamps, os.uname().nodename, os.geteuid(), Path(__file__).read_bytes()]
    return hashlib.sha256(repr(facts).encode()).hexdigest()


class Side:
    """The programs in one directory. With 'cache', repeatable outcomes are kept there."""

    def __init__(self, programs: Path, cache: Path | None = None, env: dict[str, str] | None = None) -> None:
        self.env = env or {}
        self.programs = programs
        self.cache = cache
        if cache:
            self.installation = installation_digest(programs)
            for path in cache.glob("[0-9a-f]" * 64):
                with contextlib.suppress(FileNotFoundError):  # Another run has removed it.
                    if path.stat().st_mtime < time.time() - CACHE_S:
                        path.unlink()

    def run(self, call: Call, files: dict[str, str], is_shadow: bool) -> Outcome:
        if not self.cache or call.argv[0] in CLOCK_TOOLS:
            return self.execute(call, files, is_shadow)
        key = json.dumps([asdict(call), files, is_shadow, self.installation], sort_keys=True)
        path = self.cache / hashlib.sha256(key.encode()).hexdigest()
        try:
            return Outcome(**json.loads(path.read_text(encoding="utf-8")))
        except (OSError, ValueError):
            outcome = self.execute(call, files, is_shadow)
        if is_repeatable(outcome):
            path.write_text(json.dumps(asdict(outcome)), encoding="utf-8")
        return outcome

    def execute(self, call: Call, files: dict[str, str], is_shadow: bool) -> Outcome:
        with tempfile.TemporaryDirectory(prefix="muster-pcmk.") as name:
            top = Path(name)
            for file, text in files.items():
                (top / file).write_text(text, encoding="utf-8", errors="surrogateescape", newline="")
            env = {"PATH": f"{self.programs}:/usr/bin:/bin", "LC_ALL": "C", "TZ": "UTC", "HOME": name,
                   "SHELL": "/bin/true", "CIB_shadow_dir": name, "CIB_file": f"{name}/cib.xml",
                   **({"CIB_shadow": "work"} if is_shadow else {}), **self.env, **call.env}
            if not env["CIB_file"] and not env.get("CIB_shadow"):
                raise ValueError(f"{call.argv} would reach a cluster")
            try:
                done = subprocess.run(call.argv, env=env, cwd=top, input=call.stdin, capture_output=True,
                                      encoding="utf-8", errors="surrogateescape", timeout=DEADLINE_S,
                                      check=False)
            except subprocess.TimeoutExpired:
                return Outcome(-1, "", f"timed out after {DEADLINE_S} s", files)
            stdout, stderr = (text.replace(name, "DIR").replace(f"{self.programs}/", "")
                              for text in (done.stdout, done.stderr))
            return Outcome(done.returncode, stdout, stderr,
                           {path.name: path.read_text(encoding="utf-8", errors="surrogateescape")
                            for path in sorted(top.iterdir()) if path.is_file()})
