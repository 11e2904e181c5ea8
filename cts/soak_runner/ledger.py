# SPDX-License-Identifier: GPL-2.0-or-later
"""Draws seeds, and records them in a file with one line "FIRST-LAST" for each draw.

Seeds are recorded under a lock before they run, so no two runs with the same ledger share a seed.
Each draw starts at a random free seed, so machines with different ledgers rarely do.
"""

import fcntl
import random
import re
from pathlib import Path
from typing import Iterator, Sequence


def parse(text: str) -> list[range]:
    """Returns the seeds and spans at the starts of the lines."""
    return [range(int(first), int(last or first) + 1)
            for first, last in re.findall(r"^(\d+)(?:-(\d+))?", text, re.M)]


def find_gaps(seeds: range, used: list[range]) -> Iterator[range]:
    start = seeds.start
    for span in sorted(used, key=lambda each: each.start):
        yield range(start, min(span.start, seeds.stop))
        start = max(start, span.stop)
    yield range(start, seeds.stop)


def draw(path: Path, ranges: Sequence[range], count: int, excluded: list[range]) -> list[range]:
    """Returns up to 'count' consecutive seeds from each range that has any left."""
    drawn = []
    with path.open("a+", encoding="utf-8", errors="replace") as ledger:
        fcntl.flock(ledger, fcntl.LOCK_EX)
        ledger.seek(0)
        used = parse(ledger.read()) + excluded
        for seeds in ranges:
            if gaps := [gap for gap in find_gaps(seeds, used) if gap]:
                gap = random.choices(gaps, [len(gap) for gap in gaps])[0]
                drawn.append(gap[random.randint(0, max(0, len(gap) - count)):][:count])
        ledger.writelines(f"{span[0]}-{span[-1]}\n" for span in drawn)
    return drawn
