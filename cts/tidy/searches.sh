#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
#
# Fails when a file has its own binary search instead of MU_LOWER_BOUND() from lib/base/array.h.
#
# usage: searches.sh; srcdir as make sets it.

set -eu
cd "${srcdir:-$(dirname -- "$0")/../..}"

# job_tidy.c searches a range of numbers, not an array.
if grep -rnE --include='*.c' --exclude=job_tidy.c '\bmid(dle)? = .* / 2;' daemon lib >&2; then
    echo "a binary search is written by hand; use MU_LOWER_BOUND()" >&2
    exit 1
fi
