#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""The layout of the console's dependency graph, on random graphs with cycles and parallel edges."""

import itertools
import json
import random
import shutil
import subprocess
import sys
import unittest
from pathlib import Path

sys.dont_write_bytecode = True
TOP = Path(__file__).resolve().parents[2]
sys.path.append(str(TOP / "cts"))
import suite  # noqa: E402


def generate(seed):
    rng = random.Random(seed)
    count = rng.randint(2, 30)
    pairs = [rng.sample(range(count), 2) for _ in range(rng.randint(1, 3 * count))]
    return ([{"width": rng.randint(10, 270), "height": 46} for _ in range(count)],
            [{"from": a, "to": b, "width": rng.randint(8, 190), "height": 16} for a, b in pairs], seed % 2)


def gap(a, b):
    """The distance between two rectangles or points; negative if they overlap."""
    return max(abs(a[at] - b[at]) - (a.get(size, 0) + b.get(size, 0)) / 2
               for at, size in (("x", "width"), ("y", "height")))


class Layers(unittest.TestCase):
    def test_nothing_overlaps_and_edges_reach_their_vertices(self):
        graphs = [generate(seed) for seed in range(60)]
        script = (TOP / "daemon/web/console/map/layers.js").read_text("utf-8") + \
            f"console.log(JSON.stringify({json.dumps(graphs)}.map(one => drawLayers(...one))))"
        layouts = json.loads(subprocess.check_output(["node", "--input-type=module"], input=script, text=True))
        for (_, edges, _), layout in zip(graphs, layouts):
            areas = layout["boxes"] + [{**edge, **path} for edge, path in zip(edges, layout["paths"])]
            self.assertGreater(min(gap(*pair) for pair in itertools.combinations(areas, 2)), 0)
            for area, (at, size) in itertools.product(areas, (("x", "width"), ("y", "height"))):
                self.assertTrue(area[size] / 2 <= area[at] <= layout[size] - area[size] / 2)
            for edge, path in zip(edges, layout["paths"]):
                self.assertAlmostEqual(gap(path["points"][0], layout["boxes"][edge["from"]]), 0)
                self.assertAlmostEqual(gap(path["points"][-1], layout["boxes"][edge["to"]]), 0)


if __name__ == "__main__":
    if not shutil.which("node"):
        print("Node.js is not installed")
        sys.exit(77)
    suite.main()
