/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "node/remote_work.h"

#include <inttypes.h>
#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "node/core_private.h"
#include "replica/job_context.h"
#include "replica/load_targets.h"

enum {
    TICK_MS = 1000,
    RETRY_MS = 50, /* For a run that this member may not start at the moment. */
    /* Without quorum, a majority gets this long to take the nodes over with their runs. */
    TAKEOVER_MS = 10000,
    WINDOW_SIZE = 192 << 10, /* No run starts while a node has this much to read. */
    REPLY_SIZE_MAX = 128 << 10,
};

/* ---- The nodes ------------------------------------------------------------------------ */

static size_t
node_position(const struct mu_core_remote_work *all, uint32_t node_id)
{
    return MU_LOWER_BOUND(node, all->nodes.items, all->nodes.count,
                          (*node)->runs.node_id < node_id);
}

static struct mu_remote_work_node *
node_find(const struct mu_core *core, uint32_t node_id)
{
    const struct mu_core_remote_work *all = &core->remote_work;
    size_t at = node_position(all, node_id);

    return at < all->nodes.count && all->nodes.items[at]->runs.node_id == node_id
               ? all->nodes.items[at]
               : NULL;
}

static struct mu_remote_work_node *
node_add(struct mu_core *core, uint32_t node_id)
{
    struct mu_core_remote_work *all = &core->remote_work;
    struct mu_remote_work_node *node =
        all->spares.count > 0 ? all->spares.items[--all->spares.count]
                              : mu_arena_new(&all->arena, struct mu_remote_work_node, 1);
    size_t at = node_position(all, node_id);

    node->runs.arena = &all->arena;
    node->runs.node_id = node_id;
    node->runs.bindings.count = 0;
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): a vector of pointers. */
    (void)mu_vec_add(&all->arena, &all->nodes);
    for (size_t i = all->nodes.count - 1; i > at; i--) {
        all->nodes.items[i] = all->nodes.items[i - 1];
    }
    all->nodes.items[at] = node;
    return node;
}

static void
node_wake(struct mu_core *core, struct mu_remote_work_node *node)
{
    node->due = core->now;
    core->remote_work.due = core->now;
}

/* All orders are resent to the node, from a new list of its runs. */
static void
node_force_resync(struct mu_core *core, struct mu_remote_work_node *node)
{
    mu_runs_reset_tracking(&node->runs);
    node->is_synced = false;
    node->measure_sum = 0;
    node->publisher = (struct mu_load_publisher){0};
    core->remote_work.seen = (struct mu_runs_stamp){0};
    node_wake(core, node);
}

void
mu_remote_work_on_link_change(struct mu_core *core, uint32_t node_id)
{
    uint64_t session = mu_links_session_id(core, node_id);
    struct mu_remote_work_node *node = node_find(core, node_id);

    if (!node && session == 0) {
        return;
    }
    node = node ? node : node_add(core, node_id);
    if (node->session != session) {
        node->session = session;
        node->unread_size = 0;
        node->is_pinging = false;
        node->askers_count = 0;
        mu_remote_addresses_reset(&node->addresses, &core->remote_work.arena);
        node_force_resync(core, node);
    }
    node_wake(core, node);
}

void
mu_remote_work_force_resync(struct mu_core *core)
{
    for (size_t i = 0; i < core->remote_work.nodes.count; i++) {
        node_force_resync(core, core->remote_work.nodes.items[i]);
    }
}

/* Renews the lists of runs if the job table might have changed. */
static void
run_lists_refresh(struct mu_core *core)
{
    struct mu_core_remote_work *all = &core->remote_work;
    const struct mu_jobs *jobs = &core->state.jobs;
    struct mu_runs_stamp stamp = mu_runs_state_stamp(core);

    if ((jobs->runs_count == 0 && !all->had_runs) || mu_runs_stamp_is_equal(&stamp, &all->seen)) {
        return;
    }
    all->seen = stamp;
    all->had_runs = jobs->runs_count > 0;
    for (size_t i = 0; i < all->nodes.count; i++) {
        struct mu_remote_work_node *node = all->nodes.items[i];

        if (node->runs.numbers.count > 0 || node->runs.ends.count > 0) {
            node_wake(core, node);
        }
        node->runs.numbers.count = 0;
    }
    for (uint32_t i = 0; i < jobs->runs_count; i++) {
        struct mu_remote_work_node *node = node_find(core, jobs->runs[i].node_id);

        if (!node || node->session == 0) {
            continue;
        }
        if (node->runs.numbers.count == 0) {
            const struct mu_state_node *row = mu_state_find_node(&core->state, node->runs.node_id);

            node->runs.life = row ? mu_job_hash_boot_id(row->boot_id) : 0;
            node_wake(core, node);
        }
        mu_runs_add_if_assigned(&node->runs, &jobs->runs[i]);
    }
}

/* ---- To a node ------------------------------------------------------------------------ */

void
mu_remote_work_send(struct mu_core *core, uint32_t node_id, const struct mu_work *work)
{
    struct mu_remote_work_node *node = node_find(core, node_id);

    if (node && node->session != 0) {
        struct mu_span payload = mu_work_encode(work, &core->scratch);

        node->unread_size += payload.size;
        mu_links_send_job(core, node_id, payload);
    }
}

static void
query_send(struct mu_core *core, struct mu_remote_work_node *node, struct mu_work_query query,
           struct mu_remote_work_asker asker)
{
    node->askers[node->askers_count++] = asker;
    mu_remote_work_send(core, node->runs.node_id,
                        &(struct mu_work){.type = MU_WORK_QUERY, .query = query});
}

bool
mu_remote_work_check_send_window(struct mu_core *core, uint32_t node_id)
{
    struct mu_remote_work_node *node = node_find(core, node_id);

    if (node->unread_size >= WINDOW_SIZE && !node->is_pinging) {
        node->is_pinging = true;
        query_send(core, node, (struct mu_work_query){.is_ping = true},
                   (struct mu_remote_work_asker){0});
    }
    return !node->is_pinging && mu_links_admit_work(core, node_id);
}

/* The primitives that were probed on the node: it has seen their agents already. */
static void
probed_resources_list(const struct mu_state *state, uint32_t node_id, struct mu_arena *arena,
                      struct mu_work_query *query)
{
    const struct mu_config *config = state->config;
    const struct mu_state_node_history *history = mu_state_node_history(state, node_id);
    const uint32_t position = (uint32_t)(mu_state_find_node(state, node_id) - state->nodes);
    uint32_t last = MU_CONFIG_NONE;

    query->resources =
        mu_arena_new(arena, struct mu_config_resource, history->count + state->inactive_count + 1);
    for (uint32_t i = 0; i < state->inactive_count; i++) {
        if (mu_node_set_has(&state->inactive[i].nodes, position)) {
            query->resources[query->resources_count++] = config->resources[mu_state_find_primitive(
                config, state->inactive[i].row.op.resource)];
        }
    }
    for (uint32_t i = 0; config && i < history->count; i++) {
        uint32_t primitive = mu_state_find_primitive(config, history->rows[i].op.resource);

        if (primitive != MU_CONFIG_NONE && primitive != last) {
            query->resources[query->resources_count++] = config->resources[primitive];
            last = primitive;
        }
    }
}

/* A node that has left too many queries unanswered is silent to further ones. */
static void
query_relay(struct mu_core *core, struct mu_remote_work_node *node,
            const struct mu_event_remote_query *event)
{
    struct mu_work_query query = {.text = event->text};
    struct mu_arena arena;

    if (!node || node->session == 0 || node->askers_count >= MU_REMOTE_WORK_QUERIES_MAX ||
        !mu_job_context_is_job_host(&core->state, node->runs.node_id)) {
        return;
    }
    mu_arena_init(&arena, SIZE_MAX / 2); /* One step can send a list to each of many nodes. */
    if (event->is_about_resources) {
        probed_resources_list(&core->state, node->runs.node_id, &arena, &query);
    }
    query_send(
        core, node, query,
        (struct mu_remote_work_asker){.node_id = event->asker_id, .request = event->request});
    mu_arena_done(&arena);
}

void
mu_remote_work_relay_query(struct mu_core *core, const struct mu_event_remote_query *event)
{
    if (event->node_id != 0) {
        query_relay(core, node_find(core, event->node_id), event);
        return;
    }
    for (size_t i = 0; i < core->remote_work.nodes.count; i++) {
        query_relay(core, core->remote_work.nodes.items[i], event);
    }
}

const struct mu_runs *
mu_remote_work_get_runs(const struct mu_core *core, uint32_t node_id)
{
    const struct mu_remote_work_node *node = node_find(core, node_id);

    return node ? &node->runs : NULL;
}

void
mu_remote_work_stop_for_resource(struct mu_core *core, uint32_t node_id, const char *resource)
{
    struct mu_remote_work_node *node = node_find(core, node_id);

    if (node) {
        run_lists_refresh(core);
        mu_runs_stop_for_resource(core, &node->runs, resource);
    }
}

/* A partition that cannot store the ends has done all it can once it knows them. */
bool
mu_remote_work_stop_node_runs(struct mu_core *core, uint32_t node_id)
{
    struct mu_remote_work_node *node = node_find(core, node_id);
    bool can_store = core->state.is_quorate && core->state.is_complete;

    if (!node || node->session == 0) {
        return true;
    }
    run_lists_refresh(core);
    mu_runs_stop(core, &node->runs, UINT64_MAX);
    for (size_t i = 0; i < node->runs.numbers.count; i++) {
        const uint64_t number = node->runs.numbers.items[i];

        if (!mu_runs_is_exempt_from_stop(core, number) &&
            (can_store || !mu_runs_has_ended(&node->runs, number))) {
            return false;
        }
    }
    return !can_store || !mu_job_context_may_have_grant(&core->state, node_id);
}

/* ---- From a node ---------------------------------------------------------------------- */

/* A run that the table does not have yet reports its end again when it is started. */
static bool
run_result_receive(struct mu_core *core, struct mu_remote_work_node *node,
                   const struct mu_work *work)
{
    const struct mu_job_run *run = mu_job_table_find_run(&core->state.jobs, work->number);

    if (work->result.how == MU_JOB_LOST || (run && run->node_id != node->runs.node_id)) {
        return false;
    }
    if (run) {
        mu_runs_record_result(
            core, &node->runs,
            &(struct mu_event_job_end){
                .number = work->number,
                .how = work->result.how,
                .rc = work->result.rc,
                .text = mu_text_clean(&core->scratch, work->result.text, MU_TEXT_LINE)});
        node_wake(core, node);
    } else if (work->number < mu_job_context_next_run(&core->state)) {
        mu_remote_work_send(core, node->runs.node_id,
                            &(struct mu_work){.type = MU_WORK_TAKEN, .number = work->number});
    }
    return true;
}

static bool
reply_receive(struct mu_core *core, struct mu_remote_work_node *node, const char *text)
{
    struct mu_remote_work_asker asker = node->askers[0];
    const struct mu_state_node *from = mu_state_find_node(&core->state, node->runs.node_id);
    const struct mu_state_node *to = mu_state_find_node(&core->state, asker.node_id);

    if (node->askers_count == 0) {
        return false;
    }
    memmove(node->askers, node->askers + 1, --node->askers_count * sizeof(*node->askers));
    if (asker.node_id == 0) {
        node->is_pinging = false;
        node->unread_size = 0;
        node_wake(core, node);
    } else if (from && to && *text && strlen(text) <= REPLY_SIZE_MAX) {
        mu_outbox_send_request(
            core, MU_LANE_BULK,
            (struct mu_request){.type = MU_REQUEST_NODE_REPLY,
                                .resource = from->name,
                                .node = to->name,
                                .name = mu_text_make(&core->scratch, "%" PRIu64, asker.request),
                                .value = text});
    }
    return true;
}

const char *
mu_remote_work_receive(struct mu_core *core, uint32_t node_id, struct mu_span payload)
{
    struct mu_remote_work_node *node = node_find(core, node_id);
    struct mu_work work;

    if (!mu_work_is_from_remote(payload) || !mu_work_decode(payload, &core->scratch, &work)) {
        return "has sent an invalid JOB frame";
    }
    if (!node || node->session == 0) {
        return NULL;
    }
    if (work.type == MU_WORK_CARRIERS) {
        mu_remote_addresses_store_report(&node->addresses, work.text);
        node_wake(core, node);
        return NULL;
    }
    if (work.type == MU_WORK_LOAD) {
        return mu_remote_loads_store_report(core, node_id, work.bytes)
                   ? NULL
                   : "has sent an invalid load report";
    }
    if (work.type == MU_WORK_END && core->phase != MU_CORE_ACTIVE) {
        node_force_resync(core,
                          node); /* The node repeats the end when its runs are started again. */
        return NULL;
    }
    if (work.type == MU_WORK_END) {
        return run_result_receive(core, node, &work)
                   ? NULL
                   : "has reported on a job run that it was not given";
    }
    return reply_receive(core, node, work.text) ? NULL
                                                : "has replied to a query that it was not sent";
}

/* ---- After each event ----------------------------------------------------------------- */

static void
run_list_send(struct mu_core *core, struct mu_remote_work_node *node)
{
    node->is_synced = true;
    node->has_listed = node->runs.numbers.count > 0;
    mu_remote_work_send(core, node->runs.node_id,
                        &(struct mu_work){.type = MU_WORK_SYNC,
                                          .number = mu_job_context_next_run(&core->state),
                                          .open = node->runs.numbers.items,
                                          .open_count = (uint32_t)node->runs.numbers.count});
}

/* The checksum of the targets includes the revision, and so most changes of the policy. */
static void
load_targets_send(struct mu_core *core, struct mu_remote_work_node *node)
{
    const struct mu_state *state = &core->state;
    uint32_t node_id = node->runs.node_id;
    struct mu_work_measure measure = {.policy = mu_core_get_load_policy(core),
                                      .reporters_count = state->nodes_count,
                                      .targets_sum = mu_load_targets_checksum(state, node_id)};
    uint64_t sum = (measure.targets_sum + (uint64_t)measure.policy.hold_ms * 101 +
                    (uint64_t)measure.policy.threshold)
                       << 1 |
                   1;

    if (sum != node->measure_sum && mu_job_context_is_job_host(state, node_id)) {
        measure.targets = mu_load_targets_list(state, node_id, &core->scratch);
        mu_remote_work_send(core, node_id,
                            &(struct mu_work){.type = MU_WORK_MEASURE, .measure = measure});
    }
    node->measure_sum = sum;
}

static bool
must_stop_runs(const struct mu_core *core)
{
    return mu_runs_must_stop(core) &&
           (!core->state.config->options.fencing_enabled ||
            core->now.ms - core->remote_work.unquorate_since.ms >= TAKEOVER_MS);
}

static void
node_runs_reconcile(struct mu_core *core, struct mu_remote_work_node *node)
{
    struct mu_runs *runs = &node->runs;

    /* The second SYNC ends the runs that were listed, and whose end another member reported. */
    if (node->session != 0 &&
        (!node->is_synced || (node->has_listed && runs->numbers.count == 0)) &&
        !mu_job_context_has_entry(&core->state, MU_JOB_ENTRY_LOST, runs->node_id)) {
        run_list_send(core, node);
    }
    if (node->session != 0 && node->measure_sum == 0) {
        load_targets_send(core, node);
    }
    if (node->is_synced) {
        mu_runs_start_and_stop(core, runs);
    }
    if (must_stop_runs(core)) {
        mu_runs_stop(core, runs, UINT64_MAX);
    }
    mu_runs_report_results(core, runs);
    node->due = mu_runs_deadline(core, runs);
    if (mu_instant_is_due(node->due, core->now) ||
        (runs->is_waiting && runs->prefetched == 0 && core->state.is_quorate)) {
        node->due = mu_instant_after(core->now, RETRY_MS);
    }
}

/* Does what is not urgent, and drops the nodes that are no longer ours. */
static void
periodic_housekeeping(struct mu_core *core)
{
    struct mu_core_remote_work *all = &core->remote_work;
    /* The expected result of a start or stop changes the targets, but not the state's version. */
    uint64_t version = core->state.version + (uint64_t)core->state.next_call_id;
    bool is_changed = all->tick_version != version;
    size_t kept = 0;

    all->tick = mu_instant_after(core->now, TICK_MS);
    all->tick_version = version;
    for (size_t i = 0; i < all->nodes.count; i++) {
        struct mu_remote_work_node *node = all->nodes.items[i];
        uint32_t node_id = node->runs.node_id;
        const struct mu_load *load = mu_remote_loads_find(core, node_id);

        if (node->session == 0 && node->runs.ends.count == 0) {
            /* NOLINTNEXTLINE(bugprone-sizeof-expression): a vector of pointers. */
            *mu_vec_add(&all->arena, &all->spares) = node;
            continue;
        }
        all->nodes.items[kept++] = node;
        node_wake(core, node);
        if (node->session != 0 && load) {
            mu_load_attributes_publish(core, &node->publisher, load);
        }
    }
    all->nodes.count = kept;
    for (size_t i = 0; is_changed && i < all->nodes.count; i++) {
        load_targets_send(core, all->nodes.items[i]);
    }
    mu_remote_loads_send(core);
}

void
mu_remote_work_process_due(struct mu_core *core)
{
    struct mu_core_remote_work *all = &core->remote_work;

    if (all->nodes.count == 0 || core->phase != MU_CORE_ACTIVE) {
        return;
    }
    if (core->state.is_quorate || all->unquorate_since.ms == 0) {
        all->unquorate_since.ms = core->state.is_quorate ? 0 : core->now.ms;
    }
    run_lists_refresh(core);
    /* The report on a new address must precede the result of its probe. */
    if (!mu_digest_is_equal(all->config_digest, core->state.config_digest)) {
        all->config_digest = core->state.config_digest;
        for (size_t i = 0; i < all->nodes.count; i++) {
            mu_remote_addresses_reconcile(core, &all->nodes.items[i]->addresses,
                                          all->nodes.items[i]->runs.node_id);
        }
    }
    if (mu_instant_is_due(all->tick, core->now)) {
        periodic_housekeeping(core);
    }
    if (!mu_instant_is_due(all->due, core->now)) {
        return;
    }
    all->due = MU_INSTANT_NEVER;
    for (size_t i = 0; i < all->nodes.count; i++) {
        struct mu_remote_work_node *node = all->nodes.items[i];

        if (mu_instant_is_due(node->due, core->now)) {
            mu_remote_addresses_reconcile(core, &node->addresses, node->runs.node_id);
            node_runs_reconcile(core, node);
        }
        all->due = mu_instant_min(all->due, node->due);
    }
}

struct mu_instant
mu_remote_work_deadline(const struct mu_core *core)
{
    const struct mu_core_remote_work *all = &core->remote_work;

    return all->nodes.count > 0 && core->phase == MU_CORE_ACTIVE
               ? mu_instant_min(all->due, all->tick)
               : MU_INSTANT_NEVER;
}
