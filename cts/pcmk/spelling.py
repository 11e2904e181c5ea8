# SPDX-License-Identifier: GPL-2.0-or-later
"""The ways to write an option, and the options that Pacemaker's commands share."""

import random


def option(rng: random.Random, names: str, value: str | None = None) -> list[str]:
    """One of the space-separated 'names', with its value as a separate argument or attached."""
    name = rng.choice(names.split())
    if value is None:
        return [name]
    return [f"{name}={value}"] if name.startswith("--") and rng.random() < 0.5 else [name, value]


def common_options(rng: random.Random, has_formats: bool = True) -> list[str]:
    plain: list[list[str]] = [[]]
    choices = plain * 60 + [["-V"], ["--verbose"], ["--nonsense"]]
    if has_formats:
        choices += [["--output-as=xml"]] * 14 + [
            ["--output-as", "xml"], ["--output-as=text"], ["--output-as=none"], ["--output-as=yaml"], ["--text-fancy"],
            ["--output-to=out.txt"], ["--output-to", "-"], ["--output-as=xml", "--output-to=out.xml"]]
    return list(rng.choice(choices))
