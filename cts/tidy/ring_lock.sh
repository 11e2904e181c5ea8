#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# musterd creates and destroys Corosync handles only under daemon/corosync/ring_lock.h.
# muster-transfer is a separate process. A thread that calls Corosync's libraries has a large
# stack: their buffers of 1 MiB reach past the guard page of a smaller one.
cd "${srcdir:-$(dirname -- "$0")/../..}" || exit 1
call='(cmap|cpg|quorum|votequorum|corosync_cfg)_(model_)?(initialize|finalize|track_add|track_delete)'
grep -rlzP --include='*.c' --exclude=transfer_helper.c \
    "MU_RING_LOCKED\\(\\s*\\w+(*SKIP)(*FAIL)|\\b$call\\w*\\([^)]" daemon
[ $? -eq 1 ] || { echo "these files need MU_RING_LOCKED()"; exit 1; }
! grep -rE 'MU_THREAD_STACK_(SMALL|NORMAL)' daemon/corosync || exit 1
for file in daemon/corosync/*.c; do
    ! grep -q mu_worker_new "$file" || grep -q 'has_large_stack = true' "$file" ||
        { echo "$file needs a worker with a large stack"; exit 1; }
done
