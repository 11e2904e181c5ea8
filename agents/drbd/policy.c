/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/drbd/policy.h"

struct mu_drbd_evidence
mu_drbd_policy_update_evidence(const struct mu_drbd_facts *facts)
{
    const struct mu_drbd_state *state = &facts->state;
    const bool is_compared = state->peer_disk >= MU_DRBD_INCONSISTENT;
    struct mu_drbd_evidence evidence = facts->evidence;

    evidence.is_trusted = state->disk == MU_DRBD_UP_TO_DATE && (evidence.is_trusted || is_compared);
    if (state->is_primary || state->disk < MU_DRBD_INCONSISTENT ||
        state->peer_disk == MU_DRBD_UP_TO_DATE) {
        evidence.is_forced = false;
    }
    return evidence;
}

bool
mu_drbd_policy_is_flag_stale(const struct mu_drbd_flags *flags)
{
    return flags->is_peer_outdated && flags->is_connected;
}

static bool
is_current(const struct mu_drbd_facts *facts)
{
    const struct mu_drbd_state *state = &facts->state;

    if (state->is_primary) {
        return state->disk == MU_DRBD_UP_TO_DATE;
    }
    if (facts->holders != MU_DRBD_SELF) {
        return facts->evidence.is_trusted && !facts->is_split;
    }
    return facts->evidence.is_trusted || facts->evidence.is_forced;
}

enum mu_drbd_verdict
mu_drbd_policy_check_promotion(const struct mu_drbd_facts *facts)
{
    if (facts->holders == MU_DRBD_OTHER || !is_current(facts)) {
        return MU_DRBD_REFUSE;
    }
    if (facts->holders == MU_DRBD_BOTH && mu_drbd_state_is_in_sync(&facts->state)) {
        return MU_DRBD_PERMIT;
    }
    return MU_DRBD_PERMIT_IF_STORED;
}

bool
mu_drbd_policy_needs_force(const struct mu_drbd_facts *facts, bool has_failed)
{
    if (facts->state.disk < MU_DRBD_CONSISTENT) {
        return facts->evidence.is_forced;
    }
    /* The handler would agree, but drbdadm does not reach it after an error in any file of
     * /etc/drbd.d, or after a change of the host name. */
    return has_failed && facts->holders == MU_DRBD_SELF && facts->state.link != MU_DRBD_CONNECTED;
}

enum mu_drbd_verdict
mu_drbd_policy_check_fence(const struct mu_drbd_facts *facts)
{
    /* The kernel also calls the handler during a promotion, which has just stored the record. */
    if (!facts->state.is_primary) {
        return facts->holders == MU_DRBD_SELF ? MU_DRBD_PERMIT : MU_DRBD_REFUSE;
    }
    if (facts->holders == MU_DRBD_OTHER || facts->state.disk != MU_DRBD_UP_TO_DATE ||
        facts->state.link == MU_DRBD_CONNECTED) {
        return MU_DRBD_REFUSE;
    }
    return MU_DRBD_PERMIT_IF_STORED;
}

static enum mu_drbd_step
request_step_choose(const struct mu_drbd_facts *facts)
{
    const struct mu_drbd_state *state = &facts->state;

    if (state->disk < MU_DRBD_INCONSISTENT) {
        return MU_DRBD_NO_STEP;
    }
    /* Copies that are in sync need no choice, unless the record has a node's former name. */
    if (facts->is_promotion_requested &&
        (state->peer_disk != MU_DRBD_UP_TO_DATE ||
         (state->disk == MU_DRBD_UP_TO_DATE && facts->holders == MU_DRBD_OTHER))) {
        return MU_DRBD_RECORD_AND_FORCE;
    }
    if (facts->is_discard_requested && state->link != MU_DRBD_CONNECTED &&
        !(state->is_primary || facts->holders == MU_DRBD_SELF)) {
        return MU_DRBD_DISCARD;
    }
    return MU_DRBD_NO_STEP;
}

static enum mu_drbd_step
link_step_choose(const struct mu_drbd_facts *facts)
{
    const struct mu_drbd_state *state = &facts->state;

    if (!facts->manages_link) {
        return MU_DRBD_NO_STEP;
    }
    /* Only after a disconnection does the primary's metadata have this node as outdated, so that
     * the primary can boot alone. */
    if (state->disk == MU_DRBD_DISKLESS) {
        return state->is_primary || state->link == MU_DRBD_STANDALONE ? MU_DRBD_NO_STEP
                                                                      : MU_DRBD_DISCONNECT;
    }
    /* After a split brain, the holder listens until the other copy is discarded. */
    return state->link == MU_DRBD_STANDALONE &&
                   !(facts->is_split && facts->holders == MU_DRBD_OTHER)
               ? MU_DRBD_CONNECT
               : MU_DRBD_NO_STEP;
}

static enum mu_drbd_step
record_step_choose(const struct mu_drbd_facts *facts)
{
    const struct mu_drbd_state *state = &facts->state;

    if (mu_drbd_state_is_in_sync(state)) {
        return facts->holders == MU_DRBD_SELF ? MU_DRBD_RECORD_BOTH : MU_DRBD_NO_STEP;
    }
    if (!state->is_primary || facts->holders == MU_DRBD_OTHER) {
        return MU_DRBD_NO_STEP;
    }
    if (state->is_suspended) {
        return facts->is_handler_lost && mu_drbd_policy_check_fence(facts) != MU_DRBD_REFUSE
                   ? MU_DRBD_RECORD_AND_RESUME
                   : MU_DRBD_NO_STEP;
    }
    if (state->peer_disk == MU_DRBD_UP_TO_DATE) {
        return MU_DRBD_RECORD_PEER;
    }
    return state->disk == MU_DRBD_UP_TO_DATE && facts->holders == MU_DRBD_BOTH ? MU_DRBD_RECORD_SELF
                                                                               : MU_DRBD_NO_STEP;
}

enum mu_drbd_step
mu_drbd_policy_choose_step(const struct mu_drbd_facts *facts)
{
    enum mu_drbd_step step = request_step_choose(facts);

    step = step != MU_DRBD_NO_STEP ? step : link_step_choose(facts);
    return step != MU_DRBD_NO_STEP ? step : record_step_choose(facts);
}
