#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Fails when a command or an adapter evaluates a rule of lib/review itself, so that other entrances
# or users would not get that rule. Also fails when a rule has no test, or a code of the review no
# description.
#
# usage: review.sh; srcdir as make sets it.

set -eu
cd "${srcdir:-$(dirname -- "$0")/../..}"

checks='replication_check_drain|link_loss_check_drain|schedule_config_check_change|agent_check_values'
checks="$checks|data_record_list_changes|rule_check_[a-z_]+|review_run(_stage)?"
if grep -rnE --include='*.[ch]' "\\<mu_($checks)\\(" agents daemon tools |
    grep -vE '^(daemon/api/api_review|tools/common/client/review)\.c:.*mu_review_run' >&2; then
    echo "add a row to lib/review/rule.def instead" >&2
    exit 1
fi

missing=$(
    sed -n 's/^RULE(\([a-z_]*\),.*/\1/p' lib/review/rule.def | while read -r rule; do
        grep -q "def case_$rule(" cts/lab/test_review.py ||
            echo "rule $rule has no case; add case_$rule() to cts/lab/test_review.py"
    done
    sed -n '/Findings of the review/,/^$/s/.*"\(.*\)".*/\1/p' lib/base/diagnostic.def |
        while read -r code; do
            grep -qw -- "$code" man/muster.8 ||
                echo "code \"$code\" is not described; add it under REVIEW in man/muster.8"
        done
)
if [ -n "$missing" ]; then
    echo "$missing" >&2
    exit 1
fi
