#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""Each rule of the twin oracle, on both sides of its limit."""

import itertools
import sys
import unittest

sys.dont_write_bytecode = True
import twin
from twin_judgment import Observation, Rule, Sample, find_violations

WEB, NONE = frozenset({"web"}), frozenset()
STATES = {".": (NONE, "healthy"), "x": (WEB, "degraded"), "h": (WEB, "healthy"), "o": (NONE, "outage"),
          "d": (NONE, "degraded"), "2": (NONE, "healthy", WEB), "m": (frozenset({"mail"}), "healthy")}


def broken(cluster="", plain="", exempt=(), **fields):
    """Each character is a second."""
    sides = [[Sample(at, *STATES[one]) for at, one in enumerate(text + ".")] for text in (plain, cluster)]
    return [one.rule for one in find_violations(Observation(*sides, **fields), {"web": 2, "mail": 9}, set(exempt))]


class Judgment(unittest.TestCase):
    def test_each_client_may_lose_one_failover_more(self):
        self.assertEqual(broken("xxxxx", "xxx"), [])
        self.assertEqual(broken("xxxx..xx", "xxx"), [Rule.LOSS])
        self.assertEqual(broken("xxx", "mmm", exempt=Rule), [Rule.LOSS])

    def test_an_exemption_covers_one_reset_of_a_target(self):
        self.assertEqual(broken(resets=["a"], targets=["a"]), [Rule.RESET])
        for resets, rules in (["a"], []), (["a", "a"], [Rule.RESET]), (["b"], [Rule.RESET]):
            self.assertEqual(broken(resets=resets, targets=["a"], exempt=[Rule.RESET]), rules)

    def test_a_second_instance_must_end_with_its_cause(self):
        self.assertEqual(broken("2"), [Rule.TWICE])
        self.assertEqual(broken("2" * 16, undone_at=5, exempt=[Rule.TWICE]), [])
        self.assertEqual(broken("2" * 17, undone_at=5, exempt=[Rule.TWICE]), [Rule.TWICE])

    def test_the_status_agrees_with_the_clients(self):
        for state in "ho":
            self.assertEqual(broken(state * 11, "x" * 20), [])
            self.assertEqual(broken(state * 12, "x" * 20), [Rule.STATUS])
        self.assertEqual(broken("d" * 20), [])
        self.assertEqual(broken(is_recovered=False), [Rule.RECOVERY])

    def test_a_seed_draws_every_kind_before_it_repeats_one(self):
        count = len(twin.KINDS)
        first, again, other = ([kind.name for kind in itertools.islice(twin.draw_kinds(twin.KINDS, seed), 2 * count)]
                               for seed in (1, 1, 2))
        self.assertEqual([len(set(first[:count])), len(set(first[count:]))], [count, count])
        self.assertEqual(first, again)
        self.assertNotEqual(first, other)


if __name__ == "__main__":
    unittest.main()
