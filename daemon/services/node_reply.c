/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/services/node_reply.h"

#include <string.h>

#include "api/node_query.h"
#include "daemon/corosync/nodelist.h"
#include "model/remote_salt.h"
#include "replica/state.h"
#include "sys/log.h"

struct call {
    const struct mu_node_reply_context *context;
    const struct mu_effect_node_query *effect; /* Identifies the asking node and its request. */
    struct mu_node_query query;
};

static char *
host_info_reply(const struct call *call)
{
    mu_api_query_host(call->context->api, call->effect);
    return NULL;
}

static char *
fencing_reply(const struct call *call)
{
    const struct mu_node_reply_context *context = call->context;

    mu_fence_watch_record_check_time(context->fence_watch);
    mu_fence_checks_start(context->fence_checks, context->state, context->node_id, call->effect);
    return NULL;
}

static char *
fence_device_reply(const struct call *call)
{
    const struct mu_node_reply_context *context = call->context;

    return mu_fence_checks_query_device(context->fence_checks, context->state, context->node_id,
                                        call->effect, call->query.text)
               ? NULL
               : strdup("{\"state\":\"missing\"}");
}

static char *
watchdog_test_reply(const struct call *call)
{
    const struct mu_node_reply_context *context = call->context;

    if (strcmp(call->query.text, "start") != 0) {
        return strdup("{}");
    }
    mu_fence_checks_test_watchdog(context->fence_checks, call->effect);
    return NULL;
}

static char *
history_reply(const struct call *call)
{
    return mu_api_missed(call->context->api, call->query.text);
}

static char *
nodelist_reply(const struct call *call)
{
    *call->context->has_cluster_shutdown |= mu_nodelist_is_shutdown_request(call->query.text);
    return mu_nodelist_change(call->query.text, call->context->node);
}

static char *
job_output_reply(const struct call *call)
{
    return mu_job_link_output_reply(call->context->jobs, call->query.run, call->query.offset);
}

static char *
job_transfer_reply(const struct call *call)
{
    return mu_job_transfers_handle_query(call->context->transfers, call->effect, &call->query,
                                         call->context->node_id);
}

static char *
job_results_reply(const struct call *call)
{
    mu_job_lookups_handle_query(call->context->lookups, call->effect, call->query.text);
    return NULL;
}

static char *
logs_reply(const struct call *call)
{
    return mu_log_exports_reply(call->context->logs, call->query.text);
}

/* The asking node sends LOGS instead. */
static char *
service_log_reply(const struct call *call)
{
    (void)call;
    return NULL;
}

static char *
drill_reply(const struct call *call)
{
    return mu_drills_handle_query(call->context->drills, call->effect, &call->query,
                                  call->context->relay);
}

static char *
drill_results_reply(const struct call *call)
{
    return mu_drills_receive_results(call->context->drills, call->query.text);
}

static char *
copy_reply(const struct call *call)
{
    return mu_drills_handle_copy(call->context->drills, call->query.text);
}

/* Only remote nodes are dismissed. */
static char *
dismiss_reply(const struct call *call)
{
    (void)call;
    return strdup("{\"dismissed\": false}");
}

static char *
corosync_reply(const struct call *call)
{
    mu_ring_admin_handle_query(call->context->ring_admin, call->effect, call->query.text,
                               call->context->ring_node);
    return NULL;
}

static char *
remote_key_reply(const struct call *call)
{
    const struct mu_state *state = call->context->state;
    const struct mu_config_node *node =
        state->config ? mu_config_find_node(state->config, call->query.node) : NULL;
    struct mu_effect_node_query effect = *call->effect;
    struct mu_node_query query = call->query;
    char text[MU_REMOTE_KEY_TEXT_SIZE];
    struct mu_remote_secret secret;
    struct mu_remote_key key;
    struct mu_arena arena;

    if (!node || node->connection == MU_CONFIG_NONE ||
        mu_remote_key_read_secret(call->context->keyring.authkey_path, &secret, NULL) < 0) {
        return NULL;
    }
    mu_remote_key_derive(&secret, query.node,
                         mu_remote_salt_find(state->config, node, state->wall_ms), &key);
    explicit_bzero(&secret, sizeof(secret));
    mu_remote_key_format(&key, text);
    query.text = text;
    mu_arena_init(&arena, 1 << 20);
    effect.facts = mu_node_query_format(&query, &arena);
    mu_query_relay_queue_for_remotes(call->context->relay, state, &effect, &query);
    mu_arena_done(&arena);
    return NULL;
}

static char *(*const handlers[])(const struct call *call) = {
#define QUERY(type, handler, name, argument, permission, description) handler##_reply,
#include "api/node_query.def"
#undef QUERY
};

char *
mu_node_reply_make(const struct mu_node_reply_context *context,
                   const struct mu_effect_node_query *effect)
{
    struct call call = {.context = context, .effect = effect};
    struct mu_errbuf err;

    if (mu_node_query_parse(effect->facts, &call.query, &err) < 0) {
        mu_log(MU_TRACE_WARNING, "ignoring a query from node \"%s\": %s", effect->node, err.text);
        return NULL;
    }
    if (call.query.type == MU_NODE_QUERY_DRILL || call.query.type == MU_NODE_QUERY_PROTECT ||
        call.query.type == MU_NODE_QUERY_REMOTE_KEY) {
        return handlers[call.query.type](&call); /* It completes the query before it relays it. */
    }
    mu_query_relay_queue_for_remotes(context->relay, context->state, effect, &call.query);
    return mu_node_query_targets_node(&call.query, context->node) ? handlers[call.query.type](&call)
                                                                  : NULL;
}
