#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Fails when code bypasses the scheduler's entry point (lib/sched/sched.h), and
# so could show or run another plan than the cluster's.
#
# usage: bare_plan.sh; srcdir as make sets it.

set -eu
cd "${srcdir:-$(dirname -- "$0")/../..}"
status=0

# restrict PATTERN ALLOWED_PATHS PROBLEM
restrict() {
    # shellcheck disable=SC2013  # source paths contain no whitespace
    for file in $(grep -rlE --include='*.[ch]' "$1" lib daemon tools agents cts |
        grep -vE "^($2)"); do
        echo "$file: $3; see lib/sched/sched.h" >&2
        status=1
    done
}

# "muster simulate FILE" prints the transition that is compared with Pacemaker's.
restrict 'MU_SCHED_BARE' 'lib/sched/|tools/pcmk/|tools/muster/simulate/simulate\.c|cts/sched/' \
    'the bare plan is only for Pacemaker-compatible output and conformance tests'
restrict '"sched/(bare|converge|probe_gate|replan|stages|start_delay|switchover)\.h"' 'lib/sched/|cts/unit/' \
    'only the entry point may run a stage of the scheduler'
restrict '\<mu_sched_run\>' 'lib/sched/|lib/explain/annotate\.c' \
    'call mu_sched_plan() or mu_annotate_plan()'
restrict '\<mu_bare_(place|plan)\>' 'lib/sched/(bare\.[ch]|replan\.c)' \
    'only lib/sched/replan.c may run a placement, so that their number stays bounded'
restrict '\<mu_replan_run\>' 'lib/sched/(replan\.[ch]|stages\.c|suspension\.c)' \
    'a rule proposes another input to lib/sched/replan.c, and does not plan by itself'
restrict '\<mu_stages_run\>' 'lib/sched/(stages\.[ch]|replan\.h|sched\.c|damper\.c)' 'call mu_sched_plan()'
exit $status
