/* SPDX-License-Identifier: GPL-2.0-or-later */
/* crm_resource --validate and --force-*: runs an agent without the cluster. */

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "model/names.h"
#include "sys/agent.h"
#include "tools/common/agent/agents.h"
#include "tools/common/cli/capture.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/pcmk/context.h"
#include "tools/pcmk/hash_order.h"
#include "tools/pcmk/result.h"

enum { AGENT_MS = 20000, OUTPUT_SIZE_MAX = 1 << 20 };

/* An agent call and its result. */
struct work {
    const char *name;     /* The name of the option: force-check, validate. */
    const char *resource; /* Null: the agent is named by options. */
    const char *node;     /* This one, or "". */
    const char *class_name;
    struct mu_exec_request request;
    struct mu_pcmk_pairs params;
    int rc;
    enum mu_op_status status;
    const char *reason; /* Or null. */
    char *output;       /* Or null. */
    char *errors;       /* Or null. */
};

static struct mu_agent_host
agent_paths_make(const char *node)
{
    return (struct mu_agent_host){.ocf_root = mu_agents_ocf_root(),
                                  .lsb_folder = "/etc/init.d",
                                  .fence_folder = "/usr/sbin",
                                  .helpers_folder = MU_HELPERS_FOLDER,
                                  .secrets_folder = "/var/lib/pacemaker/lrm/secrets",
                                  .node_name = node};
}

/* The agent's commands must work on the file that this one works on. */
static char *const *
environment_make(const struct mu_pcmk_context *ctx, char *const *usual)
{
    unsigned verbosity = mu_pcmk_result_verbosity();
    const char *const extra[][2] = {{"OCF_CHECK_LEVEL", ctx->call->argument},
                                    {"HA_debug", verbosity > 0 ? "1" : "0"},
                                    {"OCF_TRACE_RA", verbosity > 1 ? "1" : NULL},
                                    {"OCF_TRACE_FILE", "/dev/stderr"},
                                    {"CIB_file", ctx->tool->file}};
    MU_VEC(char *) all = {0};

    for (; *usual; usual++) {
        *mu_vec_add(ctx->arena, &all) = *usual;
    }
    for (size_t i = 0; i < sizeof(extra) / sizeof(extra[0]); i++) {
        if (extra[i][1]) {
            *mu_vec_add(ctx->arena, &all) =
                mu_text_make(ctx->arena, "%s=%s", extra[i][0], extra[i][1]);
        }
    }
    *mu_vec_add(ctx->arena, &all) = NULL;
    return all.items;
}

static const char *
exit_reason_extract(struct mu_arena *arena, const char *errors)
{
    static const char prefix[] = "ocf-exit-reason:";
    const char *found = NULL;

    for (const char *at = errors; at && (at = strstr(at, prefix));) {
        at += sizeof(prefix) - 1;
        found = mu_arena_strndup(arena, at, strcspn(at, "\n"));
    }
    return found;
}

static void
command_run(const struct mu_pcmk_context *ctx, const struct mu_agent_command *command,
            struct work *work)
{
    size_t size = 0;
    int error =
        mu_capture_run(ctx->arena,
                       &(struct mu_capture){.timeout_ms = work->request.timeout_ms,
                                            .size_max = OUTPUT_SIZE_MAX,
                                            .is_truncated = true,
                                            .variables = environment_make(ctx, command->envp),
                                            .ret_errors = &work->errors,
                                            .ret_rc = &work->rc},
                       (const char *const *)command->argv, &work->output, &size);

    work->output = size > 0 ? work->output : NULL;
    work->reason = exit_reason_extract(ctx->arena, work->errors);
    if (work->rc < 0) {
        work->rc = MU_PCMK_ERROR;
        work->status = error == -ETIMEDOUT ? MU_OP_STATUS_TIMEOUT : MU_OP_STATUS_ERROR;
        work->reason = error == -ETIMEDOUT ? "Process did not exit within specified timeout"
                                           : strerror(-error);
    } else if (work->request.agent_class == MU_AGENT_LSB) {
        work->rc = mu_agent_lsb_to_ocf_rc(work->request.op.name, work->rc);
    }
}

static void
agent_run(const struct mu_pcmk_context *ctx, struct work *work)
{
    const struct mu_agent_host host = agent_paths_make(work->node);
    const struct mu_agent_context context = {
        .arena = ctx->arena,
        .host = &host,
        .request = &work->request,
        .action = work->request.op.name,
        .marker = mu_text_make(ctx->arena, "by-hand-%d", (int)getpid())};
    enum mu_agent_class class = work->request.agent_class;
    struct mu_agent_command command;
    struct mu_errbuf err = {.text = ""};
    int error;

    if (class != MU_AGENT_OCF && class != MU_AGENT_LSB) {
        work->rc = MU_RC_UNIMPLEMENTED;
        work->status = MU_OP_STATUS_ERROR;
        work->reason = mu_text_make(
            ctx->arena, "Manual execution of the %s standard is unsupported", work->class_name);
        return;
    }
    error = class == MU_AGENT_LSB ? mu_agent_lsb_command(&context, &command, &err)
                                  : mu_agent_ocf_command(&context, &command, &err);
    if (error) {
        work->rc = MU_RC_NOT_INSTALLED;
        work->status = MU_OP_STATUS_NOT_INSTALLED;
        work->reason = error == -ENOENT ? strerror(ENOENT) : mu_arena_strdup(ctx->arena, err.text);
        return;
    }
    work->rc = -1;
    command_run(ctx, &command, work);
}

static void
result_print_xml(const struct mu_pcmk_context *ctx, const struct work *work,
                 const struct mu_pcmk_pairs *overrides)
{
    struct mu_arena *arena = ctx->arena;
    const char *rc = mu_text_make(arena, "%d", work->rc);
    struct mu_text_buffer items;
    struct mu_text_buffer inner;

    mu_text_buffer_init(&items, arena);
    mu_text_buffer_init(&inner, arena);
    for (size_t i = 0; i < overrides->all.count; i++) {
        mu_pcmk_result_add_element(&items, 3, "override",
                                   (const char *[]){"name", overrides->all.items[i].name, "value",
                                                    overrides->all.items[i].value, "rsc",
                                                    work->resource, NULL},
                                   NULL);
    }
    mu_text_buffer_add(&inner, "%s", mu_pcmk_xml_wrap(arena, 2, "overrides", NULL, items.data));
    mu_pcmk_result_add_element(
        &inner, 2, "agent-status",
        (const char *[]){"code", rc, "message", mu_pcmk_dialect_format_rc(work->rc),
                         "execution_code", mu_text_make(arena, "%d", work->status),
                         "execution_message", mu_pcmk_dialect_format_status(work->status), "reason",
                         work->reason, NULL},
        NULL);
    if (work->output || work->errors) {
        mu_text_buffer_add(&inner, "%s",
                           mu_pcmk_xml_command_output(arena, work->rc, work->output, work->errors));
    }
    mu_output_xml(
        mu_pcmk_xml_wrap(arena, 1, "resource-agent-action",
                         (const char *[]){"action", work->name, "class", work->class_name, "type",
                                          work->request.type, "rsc", work->resource, "provider",
                                          work->request.provider, NULL},
                         inner.data));
}

static void
result_print(const struct mu_pcmk_context *ctx, const struct work *work,
             const struct mu_pcmk_pairs *overrides)
{
    struct mu_arena *arena = ctx->arena;
    const char *id = work->resource;
    const char *provider = work->request.provider;
    const char *operation = mu_text_make(
        arena, "Operation %s%s%s (%s%s%s:%s)", work->name, id ? " for " : "", id ? id : "",
        work->class_name, provider ? ":" : "", provider ? provider : "", work->request.type);
    const char *reason = work->reason ? mu_text_make(arena, ": %s", work->reason) : "";
    struct mu_pcmk_list list = {.title = "overrides"};

    for (size_t i = 0; i < overrides->all.count; i++) {
        *mu_vec_add(arena, &list.items) =
            mu_text_make(arena, "Overriding the cluster configuration %swith '%s' = '%s'",
                         id ? mu_text_make(arena, "for '%s' ", id) : "",
                         overrides->all.items[i].name, overrides->all.items[i].value);
    }
    mu_pcmk_list_print(ctx->tool, &list);
    if (work->status == MU_OP_STATUS_DONE) {
        mu_pcmk_context_print_info(ctx, "%s returned %d (%s%s)", operation, work->rc,
                                   mu_pcmk_dialect_format_rc(work->rc), reason);
    } else {
        mu_pcmk_result_error_unprefixed(ctx->tool, "%s could not be executed (%s%s)", operation,
                                        mu_pcmk_dialect_format_status(work->status), reason);
    }
    if (work->output) {
        mu_output_line(work->output);
    }
    if (work->errors) {
        mu_output_line(work->errors);
    }
}

static bool
is_installed(struct mu_arena *arena, const struct mu_pcmk_resource *call)
{
    struct mu_agents_list types = {0};

    if (call->class_name && call->type &&
        (strcmp(call->class_name, "ocf") == 0) == (call->provider != NULL)) {
        types = mu_agents_types(arena, call->class_name, call->provider);
    }
    for (size_t i = 0; i < types.count; i++) {
        if (strcmp(types.names[i], call->type) == 0) {
            return true;
        }
    }
    return false;
}

static int
agent_options_read(struct mu_pcmk_context *ctx, struct work *work)
{
    const struct mu_pcmk_resource *call = ctx->call;
    const char *type = call->type ? call->type : "";
    bool is_fencing = mu_text_equal_or_null(call->class_name, "stonith");

    if (is_fencing && call->provider) {
        return mu_pcmk_context_fail(ctx, MU_PCMK_USAGE, "stonith does not support providers");
    }
    if (!is_installed(ctx->arena, call)) {
        return is_fencing
                   ? mu_pcmk_context_fail(ctx, MU_PCMK_USAGE, "%s is not a known stonith agent",
                                          type)
                   : mu_pcmk_context_fail(ctx, MU_PCMK_USAGE, "%s:%s:%s is not a known resource",
                                          call->class_name ? call->class_name : "",
                                          call->provider ? call->provider : "", type);
    }
    work->class_name = call->class_name;
    work->params = call->options;
    work->request.provider = call->provider;
    work->request.type = call->type;
    work->request.op.resource = "test";
    work->request.timeout_ms = AGENT_MS;
    return MU_PCMK_OK;
}

/* Finds the primitive to run. Returns an exit code. */
static int
primitive_find(const struct mu_pcmk_context *ctx, const struct work *work,
               const struct mu_tree_item **ret_item)
{
    const struct mu_tree_item *item = ctx->item;
    const struct mu_tree_item *top = mu_pcmk_context_top_parent(item);
    uint32_t here = mu_pcmk_context_find_node(ctx, work->node);
    bool is_active = top->kind == MU_RESOURCE_CLONE && (item == top || here != MU_CONFIG_NONE) &&
                     mu_pcmk_is_active_on(top, item == top ? MU_CONFIG_NONE : here);

    if (is_active && !ctx->call->is_forced &&
        mu_names_is_among(work->request.op.name, "start promote demote")) {
        mu_pcmk_result_error_unprefixed(ctx->tool,
                                        "It is not safe to %s %s here: the cluster "
                                        "claims it is already active",
                                        work->name, item->name);
        mu_pcmk_result_error_unprefixed(ctx->tool, "Try setting target-role=Stopped first "
                                                   "or specifying the force option");
        return MU_PCMK_UNSAFE;
    }
    if (item->kind == MU_RESOURCE_CLONE && item->children.count > 0) {
        item = item->children.items[0];
    }
    if (item->kind != MU_RESOURCE_PRIMITIVE || top->parent) {
        mu_pcmk_result_error_unprefixed(
            ctx->tool, "Sorry, the %s option doesn't support %s resources", work->name,
            item->kind == MU_RESOURCE_GROUP ? "group" : "bundled");
        return MU_PCMK_UNIMPLEMENTED;
    }
    *ret_item = item;
    return item->index == MU_CONFIG_NONE ? MU_PCMK_NOT_THERE : MU_PCMK_OK;
}

/* Reads a resource as it is configured for this node. */
static int
resource_read(struct mu_pcmk_context *ctx, struct work *work)
{
    const struct mu_tree_item *item = NULL;
    const struct mu_config_resource *one;
    struct mu_params_context context;
    struct mu_params params;
    json_t *nodes = NULL;
    int code = ctx->tool->file ? MU_PCMK_OK : mu_pcmk_nodes(ctx->tool, &nodes);

    if (mu_field_text(nodes, "local")) {
        work->node = mu_arena_strdup(ctx->arena, mu_field_text(nodes, "local"));
    }
    json_decref(nodes);
    code = code ? code : primitive_find(ctx, work, &item);
    if (code) {
        return code;
    }
    context =
        mu_pcmk_context_for_params(ctx, item->index, mu_pcmk_context_find_node(ctx, work->node));
    one = &ctx->config->resources[item->index];
    mu_params_resolve(ctx->arena, &context, work->request.op.name, 0, &params);
    for (uint32_t i = 0; i < params.params_count; i++) {
        *mu_vec_add(ctx->arena, &work->params.all) = params.params[i];
    }
    work->resource =
        item->parent && item->parent->kind == MU_RESOURCE_CLONE && !item->parent->is_unique
            ? ctx->call->resource
            : item->name;
    work->class_name = one->class_name;
    work->request.provider = one->provider;
    work->request.type = one->type;
    work->request.op.resource = item->resource;
    work->request.timeout_ms = params.timeout_ms;
    work->request.meta = params.meta;
    work->request.meta_count = params.meta_count;
    return MU_PCMK_OK;
}

int
mu_pcmk_execute_run(struct mu_pcmk_context *ctx)
{
    static const char *const names[][2] = {
        {"validate", "validate-all"}, {"force-check", "monitor"},   {"force-start", "start"},
        {"force-stop", "stop"},       {"force-promote", "promote"}, {"force-demote", "demote"}};
    const struct mu_pcmk_resource *call = ctx->call;
    struct work work = {.name = names[call->what - MU_PCMK_VALIDATE][0],
                        .node = "",
                        .request.op.name = names[call->what - MU_PCMK_VALIDATE][1]};
    struct mu_pcmk_pairs overrides = call->overrides;
    int code = ctx->item ? resource_read(ctx, &work) : agent_options_read(ctx, &work);

    if (code) {
        return code;
    }
    mu_pcmk_hash_order(ctx->arena, overrides.all.items, overrides.all.count);
    for (size_t i = 0; i < overrides.all.count; i++) {
        mu_pcmk_pairs_put(ctx->arena, &work.params, overrides.all.items[i]);
    }
    work.request.agent_class = mu_names_agent_class(work.class_name);
    work.request.params = work.params.all.items;
    work.request.params_count = (uint32_t)work.params.all.count;
    if (call->timeout_ms > 0) {
        work.request.timeout_ms = call->timeout_ms;
    }
    agent_run(ctx, &work);
    (ctx->is_xml ? result_print_xml : result_print)(ctx, &work, &overrides);
    return work.rc;
}
