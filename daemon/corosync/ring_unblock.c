/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "daemon/corosync/ring_unblock.h"

#include <corosync/cmap.h>
#include <corosync/votequorum.h>
#include <unistd.h>

#include "daemon/corosync/ring_lock.h"
#include "sys/log.h"
#include "sys/spawn.h"

static cs_error_t
cmap_key_set(const char *key, const void *value, size_t size, cmap_value_types_t type)
{
    cmap_handle_t map;
    cs_error_t error = MU_RING_LOCKED(cmap_initialize(&map));

    if (error == CS_OK) {
        error = cmap_set(map, key, value, size, type);
        (void)MU_RING_LOCKED(cmap_finalize(map));
    }
    return error;
}

static cs_error_t
qdevice_votes_set(uint32_t votes)
{
    return cmap_key_set("quorum.device.votes", &votes, sizeof(votes), CMAP_VALUETYPE_UINT32);
}

/* A change of any "quorum." key makes Corosync read its configuration again and
 * multicast the device's votes. Each node, the sender included, later keeps the
 * larger of that number and its own. The device must therefore lose its votes
 * before another key changes, or the message would give them back. */
static cs_error_t
quorum_force(votequorum_handle_t handle, uint32_t node_id, uint32_t *device_votes)
{
    struct votequorum_info info;
    cs_error_t error = votequorum_getinfo(handle, node_id, &info);
    bool lacks_votes;
    bool must_cancel;

    if (error != CS_OK || (info.flags & VOTEQUORUM_INFO_QUORATE) != 0) {
        return error;
    }
    lacks_votes = info.total_votes < info.quorum;
    must_cancel = (info.flags & VOTEQUORUM_INFO_WAIT_FOR_ALL) != 0;
    /* Corosync expects the votes of a device even while it casts none. */
    if (lacks_votes && info.qdevice_votes > 0 &&
        (info.flags & VOTEQUORUM_INFO_QDEVICE_CAST_VOTE) == 0) {
        struct votequorum_info after;

        *device_votes = info.qdevice_votes;
        error = qdevice_votes_set(0);
        /* If the key was 0 already, only another key makes Corosync read it. */
        must_cancel |=
            votequorum_getinfo(handle, node_id, &after) != CS_OK || after.qdevice_votes > 0;
    }
    if (error == CS_OK && must_cancel) {
        error = cmap_key_set("quorum.cancel_wait_for_all", &(uint8_t){1}, sizeof(uint8_t),
                             CMAP_VALUETYPE_UINT8);
    }
    if (error == CS_OK && lacks_votes) {
        mu_log(MU_TRACE_WARNING, "lowering Corosync's expected votes from %u to %u",
               info.highest_expected, info.total_votes);
        error = votequorum_setexpected(handle, info.total_votes);
    }
    return error;
}

void
mu_ring_unblock_quorum(uint32_t node_id, uint32_t *device_votes)
{
    votequorum_handle_t handle;
    cs_error_t error = MU_RING_LOCKED(votequorum_initialize(&handle, NULL));

    if (error == CS_OK) {
        error = quorum_force(handle, node_id, device_votes);
        (void)MU_RING_LOCKED(votequorum_finalize(handle));
    }
    if (error != CS_OK) {
        mu_log(MU_TRACE_ERROR, "cannot make Corosync quorate: %s; run \"corosync-quorumtool -s\"",
               cs_strerror(error));
    }
}

/* corosync-qdevice has exited when it lost its votes, often enough to reach
 * systemd's start limit. The shell returns at once: the event loop must not
 * wait for systemd. */
static bool
qdevice_restart(void)
{
    static const char script[] = "{ systemctl reset-failed corosync-qdevice; "
                                 "systemctl restart --no-block corosync-qdevice; } &";
    const struct mu_spawn spawn = {.argv = (const char *const[]){"/bin/sh", "-c", script, NULL}};

    /* The shell exits at once. */
    return access("/run/systemd/system", F_OK) == 0 &&
           mu_spawn_run(&spawn, MU_SPAWN_NO_TIMEOUT) >= 0;
}

/* Returns the votes that the device can have without ending the quorum while it casts none, or 0.
 * After a node was removed, the reload of corosync.conf can have replaced the saved number. */
static uint32_t
qdevice_votes_choose(uint32_t node_id, uint32_t saved_votes)
{
    votequorum_handle_t handle;
    struct votequorum_info info;
    uint32_t votes = 0;

    if (MU_RING_LOCKED(votequorum_initialize(&handle, NULL)) != CS_OK) {
        return 0;
    }
    if (votequorum_getinfo(handle, node_id, &info) == CS_OK) {
        votes = info.qdevice_votes > 0 ? info.qdevice_votes : saved_votes;
        votes = votes < info.total_votes ? votes : 0;
    }
    (void)MU_RING_LOCKED(votequorum_finalize(handle));
    return votes;
}

void
mu_ring_unblock_restore_qdevice(uint32_t node_id, uint32_t *device_votes)
{
    const uint32_t votes = *device_votes > 0 ? qdevice_votes_choose(node_id, *device_votes) : 0;

    if (votes > 0 && qdevice_votes_set(votes) == CS_OK) {
        mu_log(MU_TRACE_WARNING,
               "restored the votes of the quorum device after a forced start; "
               "%s",
               qdevice_restart() ? "restarting corosync-qdevice"
                                 : "run \"systemctl restart corosync-qdevice\" "
                                   "on this node");
        *device_votes = 0;
    }
}
