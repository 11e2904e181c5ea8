#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Fails when the event history or the alerts search the state for new results, nodes or attributes.
#
# usage: events.sh; srcdir as make sets it.

set -eu
cd "${srcdir:-$(dirname -- "$0")/../..}"

if grep -nE 'mu_state_(next|node)_history|state->(nodes|durations|next_call_id)|node->attributes' \
    lib/show/notes.c lib/alert/alert.c >&2; then
    echo "in these lines: render the result of mu_state_find_changes()" >&2
    exit 1
fi
