/* SPDX-License-Identifier: GPL-2.0-or-later */
/* crm_resource: wait for the cluster, restart, and run an agent by hand. */

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "daemon/agent_ocf.h"
#include "model/names.h"
#include "model/params.h"
#include "model/peer_words.h"
#include "tools/commands/commands.h"
#include "tools/lib/agents.h"
#include "tools/lib/capture.h"
#include "tools/lib/client.h"
#include "tools/lib/field.h"
#include "tools/lib/live.h"
#include "tools/lib/outlet.h"
#include "tools/lib/snapshot.h"
#include "tools/pcmk/classic.h"
#include "tools/pcmk/resource.h"
#include "tools/pcmk/result.h"

enum {
    WAIT_MS = 3600000,   /* Of a call that names no time. */
    AGENT_MS = 60000,    /* The same for an agent without a resource. */
    AGENT_SIZE = 1 << 20 /* What it may say. */
};

/* What an agent is to do, and what came of it. */
struct work {
    const char *name;   /* As it was called: force-check, validate. */
    const char *action; /* The agent's word. */
    const char *class_name;
    struct mu_effect_exec effect;
    char *said;
    int rc;
};

/* What there is still to do, for those who have waited for nothing. */
static void
pending_print(struct mu_tool *tool)
{
    const struct mu_snapshot *snapshot;
    const struct mu_plan *plan;

    if (mu_snapshot_plan(tool, &snapshot, &plan)) {
        return;
    }
    (void)fprintf(stderr, "Pending actions:\n");
    for (uint32_t i = 0; i < plan->actions_count; i++) {
        const struct mu_action *action = &plan->actions[i];

        if (action->resource && action->node != MU_PLAN_NONE) {
            (void)fprintf(stderr,
                          "\tAction %" PRIu32 ": %s_%s_%" PRId64 "\ton %s\n", i,
                          action->resource, mu_plan_task_name(action->task),
                          action->interval_ms,
                          snapshot->status->nodes[action->node].name);
        }
    }
}

/* The tool's own limit is for one answer of the daemon. A timeout of 0 means the
 * default. */
static int64_t
wait_limit_ms(const struct mu_pcmk_resource *call)
{
    return call->timeout_ms > 0 ? call->timeout_ms : (int64_t)WAIT_MS;
}

static int
wait_idle(struct mu_tool *tool, const struct mu_pcmk_resource *call)
{
    bool is_idle = false;
    int code;

    tool->timeout_ms = wait_limit_ms(call);
    code = mu_pcmk_exit_of(mu_client_wait_idle(tool, &is_idle));
    if (code || is_idle) {
        return code;
    }
    pending_print(tool);
    (void)fprintf(stderr, "crm_resource: Error performing operation: Timer "
                          "expired\n");
    return MU_PCMK_TIMEOUT;
}

/* It is stopped and started wherever it runs, so a node must be the only one.
 */
static int
restart(struct mu_tool *tool, const struct mu_pcmk_resource *call)
{
    char *ids[] = {mu_arena_strdup(&tool->arena, call->resource), NULL};
    struct mu_pcmk_places places;
    int64_t end_ms;
    int code = mu_pcmk_look_places(tool, call->resource, &places);

    if (code) {
        return code;
    }
    if (places.count == 0 ||
        (call->node && strcmp(places.node, call->node) != 0)) {
        (void)fprintf(stderr,
                      "crm_resource: %s is not running %s%s and so "
                      "cannot be restarted\n",
                      call->resource, call->node ? "on " : "anywhere",
                      call->node ? call->node : "");
        return MU_PCMK_NOT_THERE;
    }
    if (call->node && places.count > 1) {
        (void)fprintf(stderr,
                      "crm_resource: --node: %s runs on %u nodes, and is "
                      "restarted on all of them: leave the node out\n",
                      call->resource, places.count);
        return MU_PCMK_USAGE;
    }
    tool->timeout_ms = wait_limit_ms(call);
    end_ms = mu_tool_now_ms() + tool->timeout_ms;
    code = mu_pcmk_exit_of(mu_muster_restart_run(tool, 1, ids));
    return code == MU_PCMK_ERROR && mu_tool_now_ms() >= end_ms ? MU_PCMK_TIMEOUT
                                                               : code;
}

/* Runs the agent as the cluster would, without it. */
static int
agent_run(struct mu_tool *tool, struct work *work, const char *node)
{
    const struct mu_exec_config config = {
        .run_folder = "/run/muster",
        .ocf_root = mu_agents_ocf_root(),
        .lsb_folder = "/etc/init.d",
        .fence_folder = "/usr/sbin",
        .helpers_folder = MU_HELPERS_FOLDER,
        .rsctmp_folder = "/run/resource-agents",
        .work_folder = "/var/lib/muster",
        .secrets_folder = "/var/lib/pacemaker/lrm/secrets",
        .bus_address = "",
        .drop_in_folder = "",
        .node_name = node ? node : ""};
    const struct mu_agent_context context = {
        .arena = &tool->arena,
        .config = &config,
        .effect = &work->effect,
        .action = work->action,
        .marker = mu_text_make(&tool->arena, "by-hand-%d", (int)getpid())};
    struct mu_agent_command command;
    struct mu_errbuf err = {.text = ""};
    size_t size;
    int error = work->effect.agent_class == MU_AGENT_LSB
                    ? mu_agent_lsb_command(&context, &command, &err)
                    : mu_agent_ocf_command(&context, &command, &err);

    if (error) {
        (void)fprintf(stderr, "crm_resource: %s: %s\n", work->effect.type,
                      err.text);
        return MU_PCMK_NOT_THERE;
    }
    error = mu_capture_run(
        &tool->arena,
        &(struct mu_capture){.timeout_ms = work->effect.timeout_ms,
                             .size_max = AGENT_SIZE,
                             .with_errors = true,
                             .is_truncated = true,
                             .variables = command.envp,
                             .ret_rc = &work->rc},
        (const char *const *)command.argv, &work->said, &size);
    if (work->rc < 0) {
        (void)fprintf(stderr, "crm_resource: %s: %s\n", work->effect.type,
                      strerror(-error));
        return MU_PCMK_TIMEOUT;
    }
    if (work->effect.agent_class == MU_AGENT_LSB) {
        work->rc = mu_agent_lsb_rc(work->action, work->rc);
    }
    return MU_PCMK_OK;
}

/* What the agent gave as its reason, or null. */
static const char *
reason_of(struct mu_tool *tool, const char *said)
{
    static const char prefix[] = "ocf-exit-reason:";
    const char *found = NULL;

    for (const char *at = said; (at = strstr(at, prefix));) {
        at += sizeof(prefix) - 1;
        found = mu_text_make(&tool->arena, "%.*s", (int)strcspn(at, "\n"), at);
    }
    return found;
}

static void
xml_print(struct mu_tool *tool, const struct mu_pcmk_resource *call,
          const struct work *work)
{
    const char *rc = mu_text_make(&tool->arena, "%d", work->rc);
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, &tool->arena);
    mu_pcmk_result_open(
        &text, 1, "resource-agent-action",
        (const char *[]){"action", work->name, "class", work->class_name, "type",
                         work->effect.type, "provider", work->effect.provider,
                         call->resource ? "rsc" : NULL, call->resource, NULL});
    mu_text_buffer_add(&text, "\n    <overrides/>\n");
    mu_pcmk_result_add(
        &text, 2, "agent-status",
        (const char *[]){"code", rc, "message", mu_peer_words_rc(work->rc),
                         "execution_code", "0", "execution_message", "complete",
                         "reason", reason_of(tool, work->said), NULL},
        NULL);
    if (work->said && *work->said) {
        mu_pcmk_result_open(&text, 2, "command",
                            (const char *[]){"code", rc, NULL});
        mu_text_buffer_add(&text, "\n");
        mu_pcmk_result_add(&text, 3, "output",
                           (const char *[]){"source", "stderr", NULL},
                           work->said);
        mu_text_buffer_add(&text, "    </command>\n");
    }
    mu_text_buffer_add(&text, "  </resource-agent-action>\n");
    mu_outlet_xml(text.data);
}

static int
result_print(struct mu_tool *tool, const struct mu_pcmk_resource *call,
             const struct work *work)
{
    if (call->is_xml) {
        xml_print(tool, call, work);
        return work->rc;
    }
    mu_outlet_format(
        "Operation %s%s%s (%s%s%s:%s) returned %d (%s)\n", work->name,
        call->resource ? " for " : "", call->resource ? call->resource : "",
        work->class_name, work->effect.provider ? ":" : "",
        work->effect.provider ? work->effect.provider : "", work->effect.type,
        work->rc, mu_peer_words_rc(work->rc));
    if (call->is_verbose || work->rc != 0) {
        mu_outlet_write(stderr, work->said);
    }
    return work->rc;
}

/* An agent that is named, with parameters that are. */
static int
agent_read(struct mu_tool *tool, const struct mu_pcmk_resource *call,
           struct work *work)
{
    struct mu_pair *params =
        mu_arena_new(&tool->arena, struct mu_pair, call->options_count + 1);

    if (!call->class_name || !call->type ||
        (strcmp(call->class_name, "ocf") == 0) != (call->provider != NULL)) {
        (void)fprintf(stderr, "crm_resource: --validate: name a resource with "
                              "-r, or an agent with --class, --agent and, for "
                              "ocf, --provider\n");
        return MU_PCMK_USAGE;
    }
    for (unsigned i = 0; i < call->options_count; i++) {
        const char *sign = strchr(call->options[i], '=');

        if (!sign || sign == call->options[i]) {
            (void)fprintf(stderr,
                          "crm_resource: --option %s: is no "
                          "NAME=VALUE\n",
                          call->options[i]);
            return MU_PCMK_USAGE;
        }
        params[i] = (struct mu_pair){
            mu_text_make(&tool->arena, "%.*s", (int)(sign - call->options[i]),
                         call->options[i]),
            sign + 1};
    }
    work->class_name = call->class_name;
    work->effect = (struct mu_effect_exec){
        .agent_class = mu_names_agent_class(call->class_name),
        .provider = call->provider,
        .type = call->type,
        .resource = "test",
        .timeout_ms = AGENT_MS,
        .params = params,
        .params_count = call->options_count};
    return MU_PCMK_OK;
}

/* A resource as it is configured for this node. */
static int
resource_read(struct mu_tool *tool, const struct mu_pcmk_resource *call,
              const char *node, struct work *work)
{
    const struct mu_snapshot *snapshot;
    const struct mu_config_resource *one;
    struct mu_params_context context;
    struct mu_params params;
    int code = mu_pcmk_exit_of(mu_snapshot_get(tool, &snapshot));

    if (code) {
        return code;
    }
    context = mu_pcmk_resource_context(snapshot, call->resource, node);
    if (context.resource == MU_CONFIG_NONE) {
        return mu_pcmk_resource_missing(call->resource);
    }
    one = &snapshot->config->resources[context.resource];
    if (one->kind != MU_RESOURCE_PRIMITIVE) {
        (void)fprintf(stderr,
                      "crm_resource: %s: has no agent of its own; name "
                      "what is in it\n",
                      call->resource);
        return MU_PCMK_USAGE;
    }
    mu_params_resolve(&tool->arena, &context, work->action, 0, &params);
    work->class_name = one->class_name;
    work->effect = (struct mu_effect_exec){.agent_class = one->agent_class,
                                           .provider = one->provider,
                                           .type = one->type,
                                           .resource = one->id,
                                           .timeout_ms = params.timeout_ms,
                                           .params = params.params,
                                           .params_count = params.params_count,
                                           .meta = params.meta,
                                           .meta_count = params.meta_count};
    return MU_PCMK_OK;
}

/* To start a copy by hand where the cluster runs one may make two of them. */
static int
safety_check(struct mu_tool *tool, const struct mu_pcmk_resource *call,
             const char *here)
{
    json_t *status = NULL;
    const json_t *one;
    const json_t *node;
    bool is_active = false;
    size_t i;
    size_t j;
    int code;

    if (call->is_forced || call->what == MU_PCMK_VALIDATE ||
        call->what == MU_PCMK_FORCE_CHECK || call->what == MU_PCMK_FORCE_STOP ||
        tool->file) {
        return MU_PCMK_OK;
    }
    code = mu_pcmk_exit_of(mu_live_status(tool, &status));
    json_array_foreach(json_object_get(status, "resources"), i, one)
    {
        json_array_foreach(json_object_get(one, "nodes"), j, node)
        {
            is_active |= strchr(mu_field_text(one, "id"), ':') &&
                         mu_live_is_below(status, one, call->resource) &&
                         mu_text_equal(json_string_value(node), here);
        }
    }
    json_decref(status);
    if (!code && is_active) {
        (void)fprintf(stderr,
                      "crm_resource: %s: the cluster runs a copy of it "
                      "here; stop that first, or say --force\n",
                      call->resource);
        return MU_PCMK_UNSAFE;
    }
    return code;
}

static int
work_run(struct mu_tool *tool, const struct mu_pcmk_resource *call)
{
    static const char *const words[][2] = {
        {"validate", "validate-all"}, {"force-check", "monitor"},
        {"force-start", "start"},     {"force-stop", "stop"},
        {"force-promote", "promote"}, {"force-demote", "demote"}};
    struct work work = {.name = words[call->what - MU_PCMK_VALIDATE][0],
                        .action = words[call->what - MU_PCMK_VALIDATE][1]};
    const char *node = NULL;
    json_t *nodes = NULL;
    int code = MU_PCMK_OK;

    if (call->resource && !tool->file) {
        code = mu_pcmk_nodes(tool, &nodes);
        node = mu_arena_strdup(&tool->arena, mu_field_text(nodes, "local"));
        json_decref(nodes);
    }
    if (!code && call->resource) {
        code = safety_check(tool, call, node);
    }
    if (!code) {
        code = call->resource ? resource_read(tool, call, node, &work)
                              : agent_read(tool, call, &work);
    }
    if (!code && work.effect.agent_class != MU_AGENT_OCF &&
        (work.effect.agent_class != MU_AGENT_LSB ||
         call->what == MU_PCMK_VALIDATE)) {
        (void)fprintf(stderr,
                      "crm_resource: %s: an agent of class %s cannot be "
                      "asked for that\n",
                      work.effect.type, work.class_name);
        return MU_PCMK_USAGE;
    }
    work.effect.op_name = work.action;
    if (call->timeout_ms > 0) {
        work.effect.timeout_ms = call->timeout_ms;
    }
    if (!code && call->word) {
        (void)setenv("OCF_CHECK_LEVEL", call->word, 1);
    }
    code = code ? code : agent_run(tool, &work, node);
    return code ? code : result_print(tool, call, &work);
}

int
mu_pcmk_act_run(struct mu_tool *tool, const struct mu_pcmk_resource *call)
{
    if (tool->file &&
        (call->what == MU_PCMK_WAIT || call->what == MU_PCMK_RESTART)) {
        (void)fprintf(stderr, "crm_resource: only a cluster can do that, not a "
                              "file\n");
        return MU_PCMK_USAGE;
    }
    switch (call->what) {
    case MU_PCMK_WAIT:
        return wait_idle(tool, call);
    case MU_PCMK_RESTART:
        return restart(tool, call);
    default:
        return work_run(tool, call);
    }
}
