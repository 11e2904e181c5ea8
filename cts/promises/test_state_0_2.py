#!/usr/bin/env python3
# SPDX-License-Identifier: GPL-2.0-or-later
"""A cluster starts without loss from the state of release 0.2 after a power failure of all nodes.

The state holds revisions, ACLs, alerts, tickets, a fencing, jobs in every state, their output, and two
schedules. All deadlines are in the year 2199. The job "array" was interrupted after 3 of its 8 tasks.
Its other tasks, and the job "failing", succeed when /tmp/go exists.
"""

import sys

sys.dont_write_bytecode = True
import stored
from promise import main, run_parts


class State(stored.StateTest):
    def test_release_0_2(self):
        self.boot_from("0.2")
        self.check_membership()
        run_parts(stored.check_configuration, stored.check_tickets, stored.check_history, stored.check_jobs,
                  stored.check_continuation, stored.check_rollback)
        self.assert_promises(101)


if __name__ == "__main__":
    main()
