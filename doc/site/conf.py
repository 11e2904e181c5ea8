# SPDX-License-Identifier: GPL-2.0-or-later
"""Sphinx configuration of the manual. The site works from disk, without a web server."""

from typing import Any

project = "Muster"
html_title = "Muster manual"
extensions = ["myst_parser"]
myst_heading_anchors = 3
highlight_language = "text"
smartquotes = False
html_theme = "furo"
html_static_path = ["static"]
html_css_files = ["manual.css"]
html_copy_source = False
html_use_index = False
html_show_copyright = False
html_show_sphinx = False


def libraries_remove(app: Any) -> None:
    """Sphinx 5 links libraries that neither the theme nor the search uses."""
    app.builder.script_files[:] = [
        script for script in app.builder.script_files
        if not any(name in script for name in ("jquery", "underscore", "_compat"))]


def setup(app: Any) -> None:
    app.connect("builder-inited", libraries_remove)
