# SPDX-License-Identifier: GPL-2.0-or-later
"""Reads and rewrites budgets.txt, and compares a figure with its budget.

A rewrite changes only the figures and the description of the build; comments and margins stay.
"""

import re
from pathlib import Path
from typing import NamedTuple, Optional

PATH = Path(__file__).resolve().with_name("budgets.txt")
ROW = re.compile(r"^([\w-]+) +(\S+) +(\S+) +([\d,]+) +(\d+)%$", re.M)
SETTING = re.compile(r"^(\w+): (.*)$", re.M)


class Budget(NamedTuple):
    scenario: str
    program: str
    metric: str
    amount: int
    margin_percent: int

    def problem(self, figure: float) -> Optional[str]:
        if figure > self.amount * (1 + self.margin_percent / 100):
            return f"more than {self.margin_percent}% above the budget; fix the cause, or raise it"
        if figure * (1 + 3 * self.margin_percent / 100) < self.amount:
            return "far below the budget; lower it"
        return None

    def __str__(self) -> str:
        return (f"{self.scenario:16}{self.program:16}{self.metric:14}{self.amount:>12,}"
                f"{self.margin_percent:>6}%")


def parse_row(row: "re.Match[str]") -> Budget:
    return Budget(row[1], row[2], row[3], int(row[4].replace(",", "")), int(row[5]))


def read() -> tuple[dict[str, str], list[Budget]]:
    """Return the description of the build, and the budgets."""
    text = PATH.read_text(encoding="ascii")
    for number, line in enumerate(text.splitlines(), 1):
        if line and not (line.startswith("#") or ROW.match(line) or SETTING.match(line)):
            raise ValueError(f'{PATH}:{number}: expected "SCENARIO PROGRAM METRIC BUDGET MARGIN%"')
    return dict(SETTING.findall(text)), list(map(parse_row, ROW.finditer(text)))


def rewrite(build: dict[str, str], figures: dict[Budget, float]) -> None:
    def updated(row: "re.Match[str]") -> str:
        budget = parse_row(row)
        return str(budget._replace(amount=round(float(f"{figures.get(budget, budget.amount):.3g}"))))

    text = ROW.sub(updated, PATH.read_text(encoding="ascii"))
    PATH.write_text(SETTING.sub(lambda line: f"{line[1]}: {build[line[1]]}", text), encoding="ascii")
