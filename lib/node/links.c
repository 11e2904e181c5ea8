/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "node/links.h"

#include "base/array.h"
#include "base/text.h"
#include "node/core_private.h"
#include "replica/remotes.h"

/* Without quorum, operations wait for so long. */
static const int64_t YIELD_MS = 10000;
/* How often a link is visited while something waits that has no event of its own. */
static const int64_t POLL_MS = 100;
/* A visit that is later than this follows a pause of this daemon. */
static const int64_t LATE_MS = 250;
/* For so many seconds beyond its limit, a link can have input but no complete frame. */
static const uint32_t EXTENSIONS_COUNT_MAX = 10;
/* A monitor must be answered within its timeout and this. */
static const int64_t OVERDUE_MS = 60000;
/* Operations that a node has left unanswered, and that the cluster has given up. */
static const size_t EXECS_COUNT_MAX = 16384;

static size_t
link_index_lower_bound(const struct mu_core *core, uint32_t node_id)
{
    return MU_LOWER_BOUND(link, core->links.sorted.items, core->links.sorted.count,
                          (*link)->node_id < node_id);
}

struct mu_core_link *
mu_links_find(const struct mu_core *core, uint32_t node_id)
{
    size_t at = link_index_lower_bound(core, node_id);

    return at < core->links.sorted.count && core->links.sorted.items[at]->node_id == node_id
               ? core->links.sorted.items[at]
               : NULL;
}

static void
heap_put(struct mu_core_links *links, size_t index, struct mu_core_link *link)
{
    links->heap.items[index] = link;
    link->heap_index = index;
}

static void
link_schedule(struct mu_core_links *links, struct mu_core_link *link, struct mu_instant due)
{
    struct mu_core_link **heap = links->heap.items;
    size_t at = link->heap_index;

    link->due = due;
    while (at > 0 && heap[(at - 1) / 2]->due.ms > due.ms) {
        heap_put(links, at, heap[(at - 1) / 2]);
        at = (at - 1) / 2;
    }
    for (size_t child = 2 * at + 1; child < links->heap.count; child = 2 * at + 1) {
        if (child + 1 < links->heap.count && heap[child + 1]->due.ms < heap[child]->due.ms) {
            child++;
        }
        if (heap[child]->due.ms >= due.ms) {
            break;
        }
        heap_put(links, at, heap[child]);
        at = child;
    }
    heap_put(links, at, link);
}

void
mu_links_wake(struct mu_core *core, struct mu_core_link *link)
{
    if (link && link->due.ms > core->now.ms) {
        link_schedule(&core->links, link, core->now);
    }
}

struct mu_effect_link *
mu_links_open(struct mu_core *core, struct mu_core_link *link)
{
    struct mu_effect_link *effect = &mu_core_add(core, MU_EFFECT_LINK_OPEN)->link;

    link->id = (uint64_t)++core->links.opened_count << 32 | link->node_id;
    link->phase = MU_LINK_PHASE_OPENING;
    link->limit = mu_instant_after(core->now, MU_LINK_SILENCE_MS);
    link->extensions_count = 0;
    link->is_accepted = false;
    effect->id = link->id;
    return effect;
}

void
mu_links_close(struct mu_core *core, struct mu_core_link *link)
{
    if (link->id != 0) {
        mu_core_add(core, MU_EFFECT_LINK_CLOSE)->link.id = link->id;
        link->id = 0;
    }
    if (link->phase == MU_LINK_PHASE_UP) {
        link->phase = MU_LINK_PHASE_LOST;
        mu_agents_clear(&link->agents);
        mu_remote_work_on_link_change(core, link->node_id);
    }
}

struct mu_effect_link *
mu_links_send(struct mu_core *core, const struct mu_core_link *link,
              const struct mu_link_frame *frame)
{
    struct mu_effect_link *effect = &mu_core_add(core, MU_EFFECT_LINK_SEND)->link;

    effect->id = link->id;
    effect->bytes = mu_link_frame_encode(&core->scratch, frame);
    return effect;
}

void
mu_links_remove(struct mu_core *core, struct mu_core_link *link)
{
    struct mu_core_links *links = &core->links;
    struct mu_core_link *last;
    size_t at;

    mu_links_close(core, link);
    at = link_index_lower_bound(core, link->node_id);
    memmove(&links->sorted.items[at], &links->sorted.items[at + 1],
            (--links->sorted.count - at) * sizeof(struct mu_core_link *));
    last = links->heap.items[--links->heap.count];
    if (last != link) {
        last->heap_index = link->heap_index;
        link_schedule(links, last, last->due);
    }
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): a vector of pointers. */
    *mu_vec_add(&core->execution.arena, &links->spares) = link;
}

struct mu_core_link *
mu_links_add(struct mu_core *core, uint32_t node_id, struct mu_state_link number)
{
    struct mu_core_links *links = &core->links;
    struct mu_arena *arena = &core->execution.arena;
    struct mu_core_link *link = mu_links_find(core, node_id);
    struct mu_agents agents;
    size_t at;

    if (link) {
        mu_links_remove(core, link);
    }
    link = links->spares.count > 0 ? links->spares.items[--links->spares.count]
                                   : mu_arena_new(arena, struct mu_core_link, 1);
    agents = link->agents;
    memset(link, 0, sizeof(*link));
    link->node_id = agents.node_id = node_id;
    link->number = number;
    agents.link = link;
    link->agents = agents;
    at = link_index_lower_bound(core, node_id);
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): a vector of pointers. */
    (void)mu_vec_add(arena, &links->sorted);
    memmove(&links->sorted.items[at + 1], &links->sorted.items[at],
            (links->sorted.count - 1 - at) * sizeof(struct mu_core_link *));
    links->sorted.items[at] = link;
    link->heap_index = links->heap.count;
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): a vector of pointers. */
    (void)mu_vec_add(arena, &links->heap);
    link_schedule(links, link, core->now);
    return link;
}

void
mu_links_close_all(struct mu_core *core)
{
    while (core->links.sorted.count > 0) {
        mu_links_remove(core, core->links.sorted.items[core->links.sorted.count - 1]);
    }
    core->links.news.count = 0;
    core->links.seen_view = 0;
}

void
mu_links_mark_lost(struct mu_core *core, struct mu_core_link *link, enum mu_link_cause cause,
                   const char *reason)
{
    bool was_up = link->phase == MU_LINK_PHASE_UP;

    link->cause = cause;
    mu_text_clean_to(link->reason, sizeof(link->reason), reason, MU_TEXT_LINE);
    link->report_due = core->now;
    mu_links_close(core, link);
    mu_links_wake(core, link);
    if (!was_up) {
        mu_connection_on_attempt_failed(core, link);
    }
}

void
mu_links_record_takeover(struct mu_core *core, const struct mu_core_link *link)
{
    core->links.takeover = (struct mu_core_takeover){
        .remote_id = link->node_id, .view = core->state.view, .wall_ms = core->wall_ms};
}

int64_t
mu_links_silence_ms(const struct mu_core *core, const struct mu_core_link *link)
{
    const struct mu_state_node *node =
        core->state.pause_ms > MU_LINK_SILENCE_MS && link->phase == MU_LINK_PHASE_UP
            ? mu_state_find_node(&core->state, link->node_id)
            : NULL;
    /* The cluster waits for the monitor's timeout anyway, after the link is lost. */
    const int64_t silence_ms =
        node ? core->state.pause_ms - mu_remotes_monitor_timeout_ms(&core->state, node) : 0;

    return silence_ms > MU_LINK_SILENCE_MS ? silence_ms : MU_LINK_SILENCE_MS;
}

void
mu_links_mark_unresponsive(struct mu_core *core, struct mu_core_link *link)
{
    if (link->is_accepted && link->phase < MU_LINK_PHASE_WELCOMED) {
        /* An overloaded machine gets as much time as one whose daemon restarts. */
        mu_links_mark_lost(
            core, link, MU_LINK_CAUSE_CLOSED,
            "the machine answers, but muster-remoted does not; check the load of the "
            "machine, and restart muster-remoted if it hangs");
        return;
    }
    mu_links_mark_lost(core, link, MU_LINK_CAUSE_SILENT,
                       mu_text_make(&core->scratch, "no answer within %d s",
                                    (int)(mu_links_silence_ms(core, link) / 1000)));
}

static bool
is_executed_locally(const struct mu_core *core, const struct mu_state_node *node)
{
    return node && node->is_remote && node->executor_id == core->node_id;
}

static void
link_establish(struct mu_core *core, struct mu_core_link *link, const struct mu_state_node *node)
{
    const struct mu_pending_op *pending = NULL;

    link->phase = MU_LINK_PHASE_UP;
    link->report_due = link->beat_due = core->now;
    mu_connection_on_established(core, link);
    mu_remote_work_on_link_change(core, link->node_id);
    while ((pending = mu_state_next_pending_op(&core->state, node, pending))) {
        mu_execution_launch(core, pending->op_id);
    }
    mu_links_wake(core, link);
}

/* Returns the link to the node if it remains. */
static struct mu_core_link *
link_reconcile(struct mu_core *core, uint32_t node_id)
{
    const struct mu_state_node *node = mu_state_find_node(&core->state, node_id);
    struct mu_core_link *link = mu_links_find(core, node_id);

    if (link && is_executed_locally(core, node) && mu_remotes_has_link(node, link->number)) {
        if (link->phase == MU_LINK_PHASE_WELCOMED) {
            link_establish(core, link, node);
        }
        return link;
    }
    if (link && link->phase < MU_LINK_PHASE_UP &&
        mu_state_find_pending_op(&core->state, link->number.op_id)) {
        return link;
    }
    if (link) {
        mu_links_close(core, link);
        if (link->stop_op_id == 0 || !mu_connection_stop(core, link)) {
            mu_links_remove(core, link);
        }
    }
    if (!is_executed_locally(core, node) || core->execution.is_fenced) {
        return NULL;
    }
    /* It was closed while its UP was on the way. */
    link = mu_links_add(core, node_id, node->remote.link);
    link->phase = MU_LINK_PHASE_LOST;
    link->cause = MU_LINK_CAUSE_CLOSED;
    (void)mu_text_format(link->reason, sizeof(link->reason), "the connection was closed");
    return link;
}

void
mu_links_reconcile(struct mu_core *core, uint32_t node_id)
{
    struct mu_core_link *link = link_reconcile(core, node_id);

    mu_links_wake(core, link);
    if (link) {
        link->beat_due = core->now; /* The terms of its lease might have changed. */
        mu_remote_work_on_link_change(core, node_id);
    }
    /* A new executor of a source has not seen the acknowledgement. */
    mu_migration_acknowledge_all(core, node_id);
}

bool
mu_links_awaits_takeover(const struct mu_core *core)
{
    const struct mu_config *config = core->state.config;
    struct mu_instant since = core->links.unquorate_since;

    return !core->state.is_quorate && config && config->options.fencing_enabled &&
           config->options.quorum_policy != MU_QUORUM_IGNORE &&
           (since.ms == 0 || core->now.ms - since.ms < YIELD_MS);
}

uint64_t
mu_links_session_id(const struct mu_core *core, uint32_t node_id)
{
    const struct mu_core_link *link = mu_links_find(core, node_id);

    return link && link->phase == MU_LINK_PHASE_UP ? link->id : 0;
}

void
mu_links_send_job(struct mu_core *core, uint32_t node_id, struct mu_span payload)
{
    const struct mu_core_link *link = mu_links_find(core, node_id);

    if (link && link->phase == MU_LINK_PHASE_UP) {
        (void)mu_links_send(core, link,
                            &(struct mu_link_frame){.type = MU_LINK_JOB, .payload = payload});
    }
}

bool
mu_links_admit_work(struct mu_core *core, uint32_t node_id)
{
    struct mu_core_link *link = mu_links_find(core, node_id);

    return link && link->phase == MU_LINK_PHASE_UP && mu_link_lease_admit_work(core, link);
}

/* Returns how the node neglects its link, or null. */
static const char *
stall_reason_find(const struct mu_core *core, const struct mu_core_link *link)
{
    if (link->agents.execs.count > EXECS_COUNT_MAX) {
        return "the node does not answer operations; restart muster-remoted on it";
    }
    for (size_t i = 0; i < link->agents.execs.count; i++) {
        const struct mu_core_exec *exec = &link->agents.execs.items[i];

        if (exec->exec_id != 0 && exec->kind == MU_CORE_EXEC_RECURRING &&
            core->now.ms - exec->began.ms > exec->timeout_ms + OVERDUE_MS &&
            !mu_agents_find_pending(core, &link->agents, exec->op.resource)) {
            return "the node does not answer monitors; restart muster-remoted on it";
        }
    }
    return NULL;
}

static bool
has_deferred_work(const struct mu_core_link *link)
{
    const struct mu_agents *agents = &link->agents;

    for (size_t i = 0; i < agents->recurring.count; i++) {
        if (agents->recurring.items[i].is_to_choose && agents->recurring.items[i].op.resource[0]) {
            return true;
        }
    }
    return link->stop_op_id != 0 ||
           agents->deferred.count + agents->unheard.count + agents->arrivals.count > 0;
}

/* Returns when the link that is up needs the next visit. */
static struct mu_instant
established_link_service(struct mu_core *core, struct mu_core_link *link)
{
    struct mu_instant due;

    if (mu_instant_is_due(link->beat_due, core->now)) {
        const char *neglect = stall_reason_find(core, link);

        if (neglect) {
            mu_links_mark_lost(core, link, MU_LINK_CAUSE_MISBEHAVED, neglect);
            return MU_INSTANT_NEVER;
        }
        mu_link_lease_send_heartbeat(core, link);
    }
    mu_execution_consider(core, &link->agents);
    due = mu_instant_min(link->beat_due, mu_execution_deadline(core, &link->agents));
    return has_deferred_work(link) ? mu_instant_min(due, mu_instant_after(core->now, POLL_MS))
                                   : due;
}

/* Two silences get a node fenced, so an answer that this daemon has not read yet is none. */
static void
link_timeout_handle(struct mu_core *core, struct mu_core_link *link, bool is_late)
{
    if (link->phase == MU_LINK_PHASE_PAUSING) {
        mu_connection_start_attempt(core, link);
        return;
    }
    if (link->extensions_count == EXTENSIONS_COUNT_MAX) {
        mu_links_mark_unresponsive(core, link);
        return;
    }
    /* If the whole machine has paused, not even the kernel has the answer yet. */
    if (!is_late || link->extensions_count > 0) {
        mu_core_add(core, MU_EFFECT_LINK_EXPIRE)->link.id = link->id;
    }
    link->extensions_count++;
    link->limit = mu_instant_after(core->now, MU_LINK_BEAT_MS);
}

static void
link_process(struct mu_core *core, uint32_t node_id, bool is_late)
{
    struct mu_core_link *link = link_reconcile(core, node_id);
    struct mu_instant due = MU_INSTANT_NEVER;

    if (!link || (link->stop_op_id != 0 && mu_connection_stop(core, link))) {
        return;
    }
    if (link->phase != MU_LINK_PHASE_LOST && mu_instant_is_due(link->limit, core->now)) {
        link_timeout_handle(core, link, is_late);
    }
    if (mu_links_find(core, node_id) != link) {
        return;
    }
    if (link->phase == MU_LINK_PHASE_UP) {
        due = established_link_service(core, link);
    }
    if (link->phase != MU_LINK_PHASE_LOST) {
        due = mu_instant_min(due, link->limit);
    }
    due = mu_instant_min(due, mu_link_report_queue_change(core, link));
    link_schedule(&core->links, link, due.ms > core->now.ms ? due : mu_instant_after(core->now, 1));
}

static void
view_change_handle(struct mu_core *core)
{
    const struct mu_state *state = &core->state;

    core->links.seen_view = state->view;
    core->links.round_sequence = 0;
    core->links.message_due = core->now;
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        if (is_executed_locally(core, &state->nodes[i])) {
            (void)link_reconcile(core, state->nodes[i].id);
        }
    }
}

void
mu_links_process_due(struct mu_core *core)
{
    struct mu_core_links *links = &core->links;

    if (core->state.is_quorate) {
        links->unquorate_since.ms = 0;
    } else if (links->unquorate_since.ms == 0) {
        links->unquorate_since = core->now;
    }
    if (core->execution.is_fenced) {
        mu_links_close_all(core);
        return;
    }
    if (core->phase == MU_CORE_ACTIVE && links->seen_view != core->state.view) {
        view_change_handle(core);
    }
    while (links->heap.count > 0 && mu_instant_is_due(links->heap.items[0]->due, core->now)) {
        const struct mu_core_link *link = links->heap.items[0];

        link_process(core, link->node_id, core->now.ms - link->due.ms > LATE_MS);
    }
    mu_link_report_send_if_due(core);
    links->engaged = NULL;
}

struct mu_instant
mu_links_deadline(const struct mu_core *core)
{
    const struct mu_core_links *links = &core->links;

    if (links->heap.count == 0) {
        return MU_INSTANT_NEVER;
    }
    return core->phase == MU_CORE_ACTIVE
               ? mu_instant_min(links->heap.items[0]->due, links->message_due)
               : links->heap.items[0]->due;
}
