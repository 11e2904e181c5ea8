#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Fails when a feature level is compared with a bare number: each gate has a name in
# lib/replica/feature.h. Zero stands for "no level" and is accepted.
#
# usage: levels.sh; srcdir as make sets it.

set -eu
cd "${srcdir:-$(dirname -- "$0")/../..}"
operator='[[:space:]]*([<>]=?|[=!]=)[[:space:]]*'

# Prints the comparisons of what the pattern $1 matches in the directories that follow.
comparisons() {
    level=$1
    shift
    grep -rnE --include='*.[ch]' \
        "($level)${operator}[1-9]|[^[:alnum:]_][1-9][0-9]*${operator}[[:alnum:]_.>-]*($level)" \
        "$@" || true
}

# Outside the protocol a plain "level" is that of a log message or of a fencing topology.
found=$(
    comparisons 'mu_state_level\([^)]*\)|feature_level' daemon lib tools cts
    comparisons 'level(_before)?(\([^)]*\))?' lib/node lib/replica
)
if [ -n "$found" ]; then
    printf '%s\n' "$found" | sort -u >&2
    echo "a feature level is compared with a number; name the gate in lib/replica/feature.h" >&2
    exit 1
fi
if grep -rn --include='*.[ch]' --exclude-dir=replica MU_FEATURE_RULES_0_3 agents daemon lib tools >&2
then
    echo "this gate is open in every live cluster; only the replay in lib/replica needs it" >&2
    exit 1
fi
