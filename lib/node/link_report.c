/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The LINKS message: repeats what the state lacks, shows that this member is alive, and confirms
 * the BEAT frames that have arrived before it.
 *
 * Only one round is open at a time. If the messages of several waited in a frozen Corosync, each
 * would prolong the leases when it thaws. */

#include "node/core_private.h"
#include "replica/remotes.h"

static const int64_t MESSAGE_MS = 1000;

static int64_t
watchdog_ms(const struct mu_core_link *link)
{
    return link->lease.terms.watchdog_ms;
}

/* Returns whether the state lacks something of the link, and what. */
static bool
unreported_change_find(const struct mu_core *core, const struct mu_core_link *link,
                       enum mu_link_news *ret_change)
{
    const struct mu_state_node *node = mu_state_find_node(&core->state, link->node_id);

    if (link->phase != MU_LINK_PHASE_UP || !node) {
        *ret_change = link->phase == MU_LINK_PHASE_LOST ? MU_LINK_NEWS_DOWN : MU_LINK_NEWS_UP;
        return link->phase == MU_LINK_PHASE_LOST || link->phase == MU_LINK_PHASE_WELCOMED;
    }
    if (node->remote.lease_ms > 0 && node->remote.watchdog_ms != watchdog_ms(link)) {
        *ret_change = MU_LINK_NEWS_ARMED;
        return true;
    }
    if (!link->is_leaving && mu_machine_id_is_unrecorded(&core->state, node, link->machine_id)) {
        *ret_change = MU_LINK_NEWS_MACHINE;
        return true;
    }
    *ret_change = MU_LINK_NEWS_LEAVE;
    return link->is_leaving && node->state == MU_NODE_STATE_ACTIVE;
}

struct mu_instant
mu_link_report_queue_change(struct mu_core *core, struct mu_core_link *link)
{
    enum mu_link_news change;

    if (!unreported_change_find(core, link, &change)) {
        return MU_INSTANT_NEVER;
    }
    if (mu_instant_is_due(link->report_due, core->now)) {
        link->report_due = mu_instant_after(core->now, MESSAGE_MS);
        if (!link->has_change) {
            link->has_change = true;
            *mu_vec_add(&core->execution.arena, &core->links.news) = link->node_id;
        }
    }
    return link->report_due;
}

static struct mu_body_links
body_make(struct mu_core *core)
{
    struct mu_body_links body = {
        .entries = mu_arena_new(&core->scratch, struct mu_body_link, core->links.news.count + 1)};

    for (size_t i = 0; i < core->links.news.count; i++) {
        struct mu_core_link *link = mu_links_find(core, core->links.news.items[i]);
        enum mu_link_news change;

        if (!link || !link->has_change) {
            continue;
        }
        link->has_change = false;
        if (unreported_change_find(core, link, &change)) {
            body.entries[body.entries_count++] =
                (struct mu_body_link){.news = change,
                                      .node_id = link->node_id,
                                      .link = link->number,
                                      .boot_id = link->boot_id,
                                      .machine_id = link->machine_id,
                                      .incarnation = link->incarnation,
                                      .previous = link->previous,
                                      .sequence = link->sequence,
                                      .processors = link->processors,
                                      .version = link->release,
                                      .watchdog_ms = watchdog_ms(link),
                                      .cause = link->cause,
                                      .reason = link->reason};
        }
    }
    core->links.news.count = 0;
    return body;
}

void
mu_link_report_send_if_due(struct mu_core *core)
{
    struct mu_core_links *links = &core->links;
    bool is_wanted = links->news.count > 0 || links->is_grant_awaited;
    struct mu_body_links body;
    uint64_t sequence;

    if (links->sorted.count == 0 || core->phase != MU_CORE_ACTIVE ||
        !(mu_instant_is_due(links->message_due, core->now) ||
          (is_wanted && links->round_sequence == 0))) {
        return;
    }
    body = body_make(core);
    sequence = mu_outbox_send(core, MU_MSG_LINKS, MU_LANE_RESULT,
                              mu_body_encode(&core->scratch, mu_body_links, &body));
    links->message_due = mu_instant_after(core->now, MESSAGE_MS);
    links->last_sequence = sequence;
    if (links->round_sequence == 0) {
        links->round++;
        links->round_sequence = sequence;
        links->is_round_awaited = links->is_grant_awaited;
        links->is_grant_awaited = false;
    }
}

void
mu_link_report_on_delivered(struct mu_core *core, uint64_t sequence)
{
    struct mu_core_links *links = &core->links;
    const struct mu_state_member *member = mu_state_find_member(&core->state, core->node_id);

    if (links->round_sequence == 0 ||
        (sequence != links->round_sequence && sequence != links->last_sequence)) {
        return;
    }
    links->round_sequence = 0;
    if (core->phase != MU_CORE_ACTIVE || !core->membership.is_decided || !core->state.is_quorate ||
        !member || member->incarnation != core->incarnation) {
        return;
    }
    /* One of two nodes keeps its quorum when it is fenced by its lease. */
    if (mu_arming_may_have_been_fenced(core) && !mu_remotes_has_sole_quorum(&core->state)) {
        return;
    }
    links->confirmed_round = links->round;
    for (size_t i = 0; links->is_round_awaited && i < links->sorted.count; i++) {
        struct mu_core_link *link = links->sorted.items[i];

        if (link->phase == MU_LINK_PHASE_UP && link->lease.is_awaiting) {
            link->lease.is_awaiting = false;
            link->beat_due = core->now;
            mu_links_wake(core, link);
        }
    }
}
