#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Fails when code other than their decoder and their writers names the "#lease" attributes, or when
# their lists are taken apart without lib/guard/absence.h.
#
# usage: leases.sh; srcdir as make sets it.

set -eu
cd "${srcdir:-.}"

if grep -rlE --include='*.c' 'MU_LEASE_ATTRIBUTE|"#lease' lib daemon tools |
    grep -vE '^lib/(model/lease|node/(lease_report|link_lease)|whatif/resets)\.c' >&2; then
    echo "in these files: call mu_lease_read_status()" >&2
    exit 1
fi
if grep -rnE --include='*.c' \
    '\<(str(str|chr|c?spn|tok_r|sep)|sscanf)\([^,]*[.>](missing|silent_links|disks),' \
    lib daemon tools >&2; then
    echo "in these lines: call mu_absence_decode()" >&2
    exit 1
fi
