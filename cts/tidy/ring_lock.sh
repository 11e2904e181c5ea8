#!/bin/sh
# SPDX-License-Identifier: GPL-2.0-or-later
# musterd creates and destroys Corosync handles only under daemon/corosync/ring_lock.h.
# muster-transfer is a separate process.
cd "${srcdir:-.}" || exit 1
call='(cmap|cpg|quorum|votequorum|corosync_cfg)_(model_)?(initialize|finalize|track_add|track_delete)'
grep -rlzP --include='*.c' --exclude=transfer_helper.c \
    "MU_RING_LOCKED\\(\\s*\\w+(*SKIP)(*FAIL)|\\b$call\\w*\\([^)]" daemon
[ $? -eq 1 ] || { echo "these files need MU_RING_LOCKED()"; exit 1; }
