#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Builds the HTML manual from the guides in doc/ and the manual pages in man/.

usage: build.py OUTPUT-DIRECTORY

The navigation is the list of links in doc/README.md. A page that is missing there, and a link
to a page or heading that does not exist, fail the build.
"""

import html
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

SITE = pathlib.Path(__file__).resolve().parent
TOP = SITE.parent.parent
UNUSED = ("_static/jquery*", "_static/underscore*", "_static/*_compat.js", "_static/**/*.map",
          "_static/debug.css", "_static/skeleton.css", ".buildinfo", "objects.inv")


def man_convert(page: pathlib.Path) -> str:
    """Returns Markdown with the headings of a manual page, and its text as HTML."""
    text = subprocess.run(["mandoc", "-Thtml", "-Ofragment,man=%N.%S.html", str(page)],
                          check=True, capture_output=True, encoding="utf-8").stdout
    text = re.sub(r'<table class="(head|foot)">.*?</table>|</?section[^>]*>', "", text, flags=re.S)
    text = text.strip().removeprefix('<div class="manual-text">').removesuffix("</div>")
    # Only Muster's own pages are in the site.
    text = re.sub(r'<a class="Xr" href="([^"]*)\.html">(.*?)</a>',
                  lambda link: link[0] if (page.parent / link[1]).exists() else link[2], text)
    text = re.sub(r'<a class="(?:Sx|permalink)"[^>]*>(.*?)</a>', r"\1", text, flags=re.S)
    parts = re.split(r'<h([12]) class="S[hs]"[^>]*>(.*?)</h\1>', text, flags=re.S)
    result = f"# {page.stem}({page.suffix[1:]})\n"
    for level, title, body in zip(parts[1::3], parts[2::3], parts[3::3]):
        result += f"\n#{'#' * int(level)} {' '.join(html.unescape(title).split())}\n"
        if body.strip():
            result += f"\n````{{raw}} html\n{body.strip()}\n````\n"
    return result


def navigation(index: str) -> str:
    result = ""
    for section in index.split("\n## ")[1:]:
        pages = re.findall(r"^(?:[-|]) \[[^]]*\]\(([^)#]+)\.md\)", section, re.M)
        result += (f"\n```{{toctree}}\n:hidden:\n:caption: {section.splitlines()[0]}\n\n"
                   + "".join(f"{page}\n" for page in pages) + "```\n")
    return result


def sources_write(directory: pathlib.Path) -> None:
    shutil.copytree(TOP / "doc/images", directory / "images", copy_function=shutil.copyfile)
    (directory / "images").chmod(0o755)
    (directory / "man").mkdir()
    for page in (TOP / "man").glob("*.[1-9]"):
        (directory / f"man/{page.name}.md").write_text(man_convert(page), encoding="utf-8")
    for guide in (TOP / "doc").rglob("*.md"):
        text = re.sub(r"(?m)^ *<!-- test: .*\n", "", guide.read_text(encoding="utf-8"))
        text = re.sub(r"\]\(\.\./((?:\.\./)*man/[\w.-]+\.\d)(?=[#)])", r"](\1.md", text)
        target = directory / guide.relative_to(TOP / "doc")
        if guide == TOP / "doc/README.md":
            target = directory / "index.md"
            text += navigation(text)
        target.parent.mkdir(exist_ok=True)
        target.write_text(text, encoding="utf-8")


def main() -> int:
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    for program in ("mandoc", "sphinx-build"):
        if not shutil.which(program):
            sys.exit(f"cannot build the manual: {program} is not installed; on Debian, install "
                     "mandoc, python3-sphinx, python3-myst-parser and furo")
    output = pathlib.Path(sys.argv[1])
    with tempfile.TemporaryDirectory() as work:
        sources = pathlib.Path(work, "sources")
        sources_write(sources)
        status = subprocess.run(["sphinx-build", "-q", "-W", "--keep-going", "-c", str(SITE), "-d",
                                 f"{work}/cache", str(sources), str(output)],
                                check=False).returncode
    for pattern in UNUSED:
        for path in list(output.glob(pattern)):
            path.unlink()
    return status


if __name__ == "__main__":
    sys.exit(main())
