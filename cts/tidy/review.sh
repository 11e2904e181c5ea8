#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Fails when a command or an adapter evaluates a rule of lib/review itself, so that other entrances
# or users would not get that rule.
#
# usage: review.sh; srcdir as make sets it.

set -eu
cd "${srcdir:-.}"

checks='replication_check_drain|link_loss_check_drain|schedule_config_check_change|agent_check_values'
checks="$checks|data_record_list_changes|rule_check_[a-z_]+|review_run(_stage)?"
if grep -rnE --include='*.[ch]' "\\<mu_($checks)\\(" agents daemon tools |
    grep -vE '^(daemon/api/api_review|tools/common/client/review)\.c:.*mu_review_run' >&2; then
    echo "add a row to lib/review/rule.def instead" >&2
    exit 1
fi
