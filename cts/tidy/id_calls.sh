#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
#
# User and group IDs are set by the system calls for 32-bit IDs, also on i386.

set -eu
cd "${srcdir:-$(dirname -- "$0")/../..}"

if grep -rnE --include='*.c' '(SYS|__NR)_[gs]et(groups|[a-z]*[gu]id)' lib daemon tools agents; then
    echo "these calls take 16-bit IDs on i386; use lib/sys/id_calls.h"
    exit 1
fi

# The kernel headers of amd64 include those of i386.
headers=/usr/include/x86_64-linux-gnu
[ "$(uname -m)" = x86_64 ] && [ -d $headers ] || exit 0
cc -m32 -fsyntax-only -isystem $headers -include lib/sys/id_calls.h -x c - <<EOF
_Static_assert(MU_SYS_SETGROUPS == __NR_setgroups32, "setgroups");
_Static_assert(MU_SYS_SETRESGID == __NR_setresgid32, "setresgid");
_Static_assert(MU_SYS_SETRESUID == __NR_setresuid32, "setresuid");
EOF
