#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Fails when code bypasses the entry point of procedures (lib/procedure/procedure_step.h) or their
# admission rule, or when recovery could wait for a procedure, or when musterd runs "muster".
#
# usage: procedures.sh; srcdir as make sets it.

set -eu
cd "${srcdir:-$(dirname -- "$0")/../..}"
status=0

# restrict PATTERN ALLOWED_PATHS PROBLEM
restrict() {
    if grep -rlE --include='*.[ch]' "$1" lib daemon tools | grep -vE "^($2)" >&2; then
        echo "in these files: $3" >&2
        status=1
    fi
}

restrict '\<mu_(update_step_compute|update_review_before_batch|balance_step|balance_step_compute)\(' \
    'lib/procedure/|tools/common/preview/load_preview' 'call mu_procedure_step()'
restrict '\<mu_procedure_step\(' 'lib/procedure/|daemon/services/procedure_runner' \
    'one adapter drives all procedures'
restrict 'MU_PROCEDURE_(UPDATE|BALANCE|DRAIN|REMOVAL|DRILL)\>' \
    'lib/(job|procedure|api|show)/|tools/' 'the daemon and recovery know no kind of procedure'
restrict 'procedures\.current' 'lib/(job|procedure)/' \
    'call mu_procedure_find_active() or mu_procedure_find_conflict()'
restrict '\<mu_drain_step\(' 'lib/procedure/|tools/muster/node/drain_follow.c' 'call mu_procedure_step()'
restrict '\<mu_drill_step\(' 'lib/procedure/|tools/muster/drill/live_drill.c' 'call mu_procedure_step()'
if grep -l 'state->fences' lib/procedure/*.c | grep -v /procedure_inspect.c >&2; then
    echo 'in these files: call mu_procedure_find_fencing()' >&2
    status=1
fi
if grep -lE '\<mu_verdict_(make|assess)\(' lib/procedure/*.c | grep -vE '/(tolerance|balance_trial).c' >&2; then
    echo 'in these files: call mu_tolerance_measure()' >&2
    status=1
fi
if grep -rnE --include='*.[ch]' --include='*.am' '(bin|dir\)|DIR *")/muster"|[{(,] *"muster" *[,)}]' daemon lib/sys |
    grep -v '^daemon/web/' >&2; then
    echo 'in these lines: musterd must run no muster command; share the logic through lib/' >&2
    status=1
fi
exit $status
