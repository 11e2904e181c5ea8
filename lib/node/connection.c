/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Answers the operations of ocf:pacemaker:remote, which has no agent.
 *
 * A start succeeds when the state shows its link. A live migration is a start on the target: the
 * source keeps its link until the node has accepted the new one. */

#include "base/text.h"
#include "model/config_bundle.h"
#include "model/remote_salt.h"
#include "node/core_private.h"
#include "node/work.h"
#include "replica/evidence.h"
#include "replica/remotes.h"
#include "replica/removed.h"
#include "replica/runner.h"

/* Between two tries to reach a guest that is booting. */
static const int64_t PAUSE_MS = 250;
/* Any other parameter can change while the connection runs. */
static const char RESTART_PARAMS[] = " addr port server ";

static struct mu_params
params_resolve(struct mu_core *core, struct mu_op op)
{
    uint32_t primitive = mu_state_find_primitive(core->state.config, op.resource);

    return primitive == MU_CONFIG_NONE
               ? (struct mu_params){.params = NULL}
               : mu_agents_resolve_params(core, core->node_id, primitive, op);
}

static void
result_report(struct mu_core *core, const struct mu_pending_op *pending, struct mu_op_result result,
              const struct mu_params *params)
{
    const struct mu_link_done done = {.result.restart_params = RESTART_PARAMS,
                                      .params = params->params,
                                      .params_count = params->params_count};
    char digest[MU_DIGEST_TEXT_SIZE] = "";

    if (mu_state_find_primitive(core->state.config, pending->op.resource) != MU_CONFIG_NONE) {
        mu_params_digest(params, digest);
    }
    result.wall_ms = core->wall_ms;
    result.reason = result.reason ? result.reason : "";
    mu_execution_report(core,
                        &(struct mu_body_result){.op_id = pending->op_id,
                                                 .result = result,
                                                 .params_digest = digest,
                                                 .parts = digest[0] && pending->op.interval_ms == 0
                                                              ? mu_execution_make_parts(core, &done)
                                                              : mu_state_no_parts()});
}

static void
result_report_now(struct mu_core *core, const struct mu_pending_op *pending,
                  struct mu_op_result result)
{
    const struct mu_params params = params_resolve(core, pending->op);

    result_report(core, pending, result, &params);
}

static const char *
address_read(const struct mu_params *params, const char *node)
{
    const char *address = mu_pair_find(params->params, params->params_count, "addr");

    if (!address || !*address) {
        address = mu_pair_find(params->params, params->params_count, "server");
    }
    return address && *address ? address : node;
}

/* Returns the node that runs the container of 'guest', or null. */
static const struct mu_state_node *
container_host_find(const struct mu_core *core, const struct mu_pending_op *pending,
                    const struct mu_config_node *guest)
{
    const struct mu_state *state = &core->state;
    const char *name = mu_pair_find(pending->meta, pending->meta_count, "container_host");

    if (name) {
        return mu_state_find_node_by_name(state, name);
    }
    for (uint32_t i = 0; guest->container != MU_CONFIG_NONE && i < state->nodes_count; i++) {
        const struct mu_state_history *last = mu_evidence_find_last_op(
            state, state->nodes[i].id, state->config->resources[guest->container].id);

        if (last && mu_evidence_get_activity(state, last) == MU_HOLD_YES) {
            return &state->nodes[i];
        }
    }
    return NULL;
}

static const char *
host_address(struct mu_core *core, const struct mu_state_node *host)
{
    struct mu_params params;

    if (!host || !host->is_remote) {
        return host ? host->name : NULL;
    }
    params = params_resolve(core, (struct mu_op){.resource = host->name, .name = "start"});
    return address_read(&params, host->name);
}

static void
attempt_abort(struct mu_core *core, struct mu_core_link *link, const char *reason)
{
    link->attempt_end.ms = 0;
    mu_links_mark_lost(core, link, MU_LINK_CAUSE_CLOSED, reason);
}

/* Returns the newest configuration that has the connection of 'node', or null. */
static const struct mu_config *
config_find(struct mu_core *core, const struct mu_state_node *node)
{
    static const struct mu_agent_spec agent = {
        .class_name = "ocf", .provider = "pacemaker", .type = "remote"};

    return mu_remotes_is_orphaned(&core->state, node)
               ? mu_removed_read_config(&core->scratch, &core->state, node->name, &agent)
               : core->state.config;
}

static struct mu_params
start_params_resolve(struct mu_core *core, const struct mu_config *config, struct mu_op op)
{
    struct mu_params_context context = {.config = config, .now_ms = core->wall_ms};
    struct mu_params params;

    if (config == core->state.config) {
        return params_resolve(core, op);
    }
    context.resource = mu_state_find_primitive(config, op.resource);
    mu_params_resolve(&core->scratch, &context, op.name, 0, &params);
    return params;
}

void
mu_connection_start_attempt(struct mu_core *core, struct mu_core_link *link)
{
    const struct mu_pending_op *pending =
        mu_state_find_pending_op(&core->state, link->number.op_id);
    const struct mu_state_node *node = mu_state_find_node(&core->state, link->node_id);
    const struct mu_config *config = node ? config_find(core, node) : NULL;
    const struct mu_config_node *entry = config ? mu_config_find_node(config, node->name) : NULL;
    struct mu_effect_link *effect;
    struct mu_params params;
    const char *address;
    const char *port_text;
    int64_t port = MU_LINK_PORT;

    if (!pending || !entry || entry->connection == MU_CONFIG_NONE) {
        attempt_abort(core, link, "the connection is no longer configured");
        return;
    }
    params = start_params_resolve(core, config, pending->op);
    port_text = mu_pair_find(params.params, params.params_count, "port");
    address = address_read(&params, node->name);
    if (config == core->state.config && strcmp(address, MU_BUNDLE_HOST_ADDRESS) == 0) {
        address = host_address(core, container_host_find(core, pending, entry));
    }
    if (!address) {
        attempt_abort(core, link, "the container is not running on any node");
    } else if (port_text && *port_text &&
               (mu_text_parse_int64(port_text, &port) < 0 || port < 1 || port > UINT16_MAX)) {
        attempt_abort(
            core, link,
            mu_text_make(&core->scratch, "invalid port \"%s\"; expected 1 to 65535", port_text));
    } else {
        mu_params_digest(&params, link->params_digest);
        effect = mu_links_open(core, link);
        effect->node = node->name;
        effect->salt = mu_remote_salt_find(config, entry, core->wall_ms);
        effect->address = address;
        effect->port = (uint16_t)port;
    }
}

void
mu_connection_on_attempt_failed(struct mu_core *core, struct mu_core_link *link)
{
    const struct mu_pending_op *pending =
        mu_state_find_pending_op(&core->state, link->number.op_id);

    /* After WELCOME, an UP of this link might be on its way. */
    if (pending && link->phase < MU_LINK_PHASE_WELCOMED &&
        core->now.ms + PAUSE_MS < link->attempt_end.ms) {
        link->phase = MU_LINK_PHASE_PAUSING;
        link->limit = mu_instant_after(core->now, PAUSE_MS);
        return;
    }
    if (pending) {
        result_report_now(core, pending,
                          (struct mu_op_result){.end = link->cause == MU_LINK_CAUSE_SILENT
                                                           ? MU_OP_END_TIMEOUT
                                                           : MU_OP_END_EXITED,
                                                .rc = link->is_in_use ? MU_REMOTES_RC_IN_USE : 1,
                                                .exec_ms = core->now.ms - link->began.ms,
                                                .reason = link->reason});
    }
    mu_links_remove(core, link);
}

void
mu_connection_on_established(struct mu_core *core, const struct mu_core_link *link)
{
    const struct mu_pending_op *pending =
        mu_state_find_pending_op(&core->state, link->number.op_id);
    struct mu_params params;
    char digest[MU_DIGEST_TEXT_SIZE];

    if (!pending) {
        return;
    }
    params = params_resolve(core, pending->op);
    mu_params_digest(&params, digest);
    if (strcmp(digest, link->params_digest) != 0) {
        /* The link was made with other parameters: record some that differ, for a restart. */
        params.params = &(const struct mu_pair){.name = "addr", .value = link->params_digest};
        params.params_count = 1;
        result_report(core, pending, (struct mu_op_result){.rc = MU_RC_OK}, &params);
        return;
    }
    result_report(core, pending, (struct mu_op_result){.exec_ms = core->now.ms - link->began.ms},
                  &params);
}

/* A node with an operation in progress or a probe to come cannot be notified that it is empty, and
 * would reset itself when its lease ends. The stop must not time out over that. */
static bool
is_result_awaited(const struct mu_state *state, const struct mu_pending_op *stop)
{
    const struct mu_state_node *node = mu_state_find_node(state, stop->remote_id);

    return node && node->remote.lease_ms > 0 &&
           (mu_state_next_pending_op(state, node, NULL) ||
            mu_work_awaits_remote_probe(state, node)) &&
           mu_runner_age_ms(state, stop) < stop->timeout_ms / 2;
}

bool
mu_connection_stop(struct mu_core *core, struct mu_core_link *link)
{
    const struct mu_pending_op *pending = mu_state_find_pending_op(&core->state, link->stop_op_id);

    if (!pending) {
        link->stop_op_id = 0;
        return false;
    }
    if (link->phase == MU_LINK_PHASE_UP) {
        if (!mu_remote_work_stop_node_runs(core, link->node_id) ||
            is_result_awaited(&core->state, pending)) {
            return false;
        }
        mu_link_lease_notify_before_stop(core, link);
        (void)mu_links_send(core, link, &(struct mu_link_frame){.type = MU_LINK_BYE});
    }
    mu_links_remove(core, link);
    result_report_now(core, pending, (struct mu_op_result){.rc = MU_RC_OK});
    return true;
}

static void
attempt_start(struct mu_core *core, const struct mu_pending_op *pending,
              const struct mu_state_node *node)
{
    struct mu_core_link *link =
        mu_links_add(core, pending->remote_id,
                     (struct mu_state_link){.epoch = pending->link_epoch, .op_id = pending->op_id});

    link->began = link->limit = core->now;
    /* Only a guest that has just been started needs time; any other silence is a fault. */
    if (node && node->remote.kind != MU_REMOTE_KIND_REMOTE &&
        node->state != MU_NODE_STATE_LOST_GRACE && pending->task == MU_TASK_START) {
        link->attempt_end = mu_instant_after(core->now, pending->timeout_ms);
    }
}

void
mu_connection_execute_op(struct mu_core *core, const struct mu_pending_op *pending)
{
    const struct mu_state_node *node = mu_state_find_node(&core->state, pending->remote_id);
    struct mu_core_link *link = mu_links_find(core, pending->remote_id);
    bool is_absent = !node || node->executor_id != core->node_id;

    if (pending->task == MU_TASK_START || pending->task == MU_TASK_MIGRATE_FROM) {
        attempt_start(core, pending, node);
    } else if (pending->task == MU_TASK_STOP && link) {
        link->stop_op_id = pending->op_id;
        mu_links_wake(core, link);
    } else {
        result_report_now(core, pending,
                          (struct mu_op_result){.rc = pending->task == MU_TASK_MONITOR && is_absent
                                                          ? MU_RC_NOT_RUNNING
                                                          : MU_RC_OK});
    }
}
