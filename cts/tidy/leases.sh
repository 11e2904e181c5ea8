#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Fails when code other than their codec names the "#lease" attributes or reads their lists.
#
# usage: leases.sh; srcdir as make sets it.

set -eu
cd "${srcdir:-$(dirname -- "$0")/../..}"

if grep -rnE --include='*.[ch]' --include='*.js' \
    '^[^*]*"#lease|[(=,] *"#lease|\<(missing|silent_links|disks|list)\.encoded' lib daemon tools |
    grep -v '^lib/model/lease_status\.c:' >&2; then
    echo "in these lines: use struct mu_lease_status and its functions in model/lease.h" >&2
    exit 1
fi
