/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "daemon/ring_unblock.h"

#include <corosync/cmap.h>
#include <corosync/votequorum.h>

#include "daemon/log.h"

static cs_error_t
wait_for_all_cancel(void)
{
    cmap_handle_t map;
    cs_error_t error = cmap_initialize(&map);

    if (error == CS_OK) {
        error = cmap_set_uint8(map, "quorum.cancel_wait_for_all", 1);
        (void)cmap_finalize(map);
    }
    return error;
}

static cs_error_t
expected_votes_lower(uint32_t node_id)
{
    struct votequorum_info info;
    votequorum_handle_t handle;
    cs_error_t error = votequorum_initialize(&handle, NULL);

    if (error != CS_OK) {
        return error;
    }
    error = votequorum_getinfo(handle, node_id, &info);
    if (error == CS_OK && info.total_votes < info.quorum) {
        mu_log(MU_TRACE_WARNING,
               "lowering Corosync's expected votes from %u to %u",
               info.highest_expected, info.total_votes);
        error = votequorum_setexpected(handle, info.total_votes);
    }
    (void)votequorum_finalize(handle);
    return error;
}

void
mu_ring_unblock(uint32_t node_id)
{
    cs_error_t error = wait_for_all_cancel();

    if (error == CS_OK) {
        error = expected_votes_lower(node_id);
    }
    if (error != CS_OK) {
        mu_log(
            MU_TRACE_ERROR,
            "cannot make Corosync quorate: %s; run \"corosync-quorumtool -s\"",
            cs_strerror(error));
    }
}
