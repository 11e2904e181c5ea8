/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "crm/agent_check.h"

#include <string.h>

#include "base/array.h"
#include "base/size.h"
#include "base/text.h"
#include "base/value.h"
#include "base/vec.h"
#include "model/names.h"
#include "model/params.h"

/* Of agents of ocf:heartbeat in a promotable clone. */
static const struct {
    const char *type;
    const char *name;  /* Parameter or meta attribute. */
    const char *value; /* When it is not set. */
    const char
        *harmful; /* Space-separated values; for a path, its suffix. Null: all but 'remedy'. */
    const char *consequence;
    const char *remedy;
    bool is_meta;
} rows[] = {
    {.type = "mariadb",
     .name = "binary",
     .value = "mysqld_safe",
     .harmful = "mysqld_safe mariadbd-safe safe_mysqld",
     .consequence = "this wrapper restarts a crashed primary before the "
                    "cluster detects the failure, so committed rows might be "
                    "lost",
     .remedy = "the path of the server, such as /usr/sbin/mariadbd"},
    {.type = "mariadb",
     .name = "migration-threshold",
     .value = "INFINITY",
     .consequence = "a crashed primary restarts at once, and can be elected "
                    "without its last commit",
     .remedy = "1",
     .is_meta = true},
    {.type = "pgsql",
     .name = "migration-threshold",
     .value = "INFINITY",
     .harmful = "1",
     .consequence = "a database replica that fails once during promotion is "
                    "banned from its node, which might leave no instance to "
                    "accept writes",
     .remedy = "3",
     .is_meta = true},
};

static const char *
resource_param_get(const struct mu_params_context *context, const char *name,
                   struct mu_arena *arena)
{
    struct mu_params params;

    mu_params_resolve_values(arena, context, "start", 0, &params);
    return mu_pair_find(params.params, params.params_count, name);
}

static void
on_fail_ignore_warn(const struct mu_params_context *context, const char *op_name,
                    const char *consequence, struct mu_report *report)
{
    const char *id = context->config->resources[context->resource].id;
    struct mu_params params;

    mu_params_resolve_values(report->arena, context, op_name, 0, &params);
    if (params.on_fail == MU_ON_FAIL_IGNORE) {
        mu_report_warning(report, NULL, id,
                          "resource \"%.80s\": %s has on-fail=ignore, so after a failure %s; "
                          "use on-fail=fence for safe recovery",
                          id, op_name, consequence);
    }
}

/* Warns where on-fail=ignore is risky or has no effect. */
static void
on_fail_ignore_check(const struct mu_params_context *context, struct mu_report *report)
{
    static const char held[] = "no other instance is promoted, because the "
                               "failed instance might still be promoted";

    if (mu_params_is_promotable(context->config, context->resource, context->now_ms)) {
        on_fail_ignore_warn(context, "demote", held, report);
        on_fail_ignore_warn(context, "stop", held, report);
    } else {
        on_fail_ignore_warn(context, "stop",
                            "the resource is started elsewhere while "
                            "it might still be running",
                            report);
    }
}

void
mu_agent_check_settings(const struct mu_config *config, int64_t now_ms, struct mu_report *report)
{
    for (uint32_t i = 0; i < config->resources_count; i++) {
        const struct mu_config_resource *resource = &config->resources[i];
        const struct mu_params_context context = {
            .config = config, .resource = i, .now_ms = now_ms};

        if (resource->kind == MU_RESOURCE_PRIMITIVE) {
            on_fail_ignore_check(&context, report);
        }
        for (size_t k = 0; k < sizeof(rows) / sizeof(rows[0]); k++) {
            const char *value;
            const char *end;

            if (resource->agent_class != MU_AGENT_OCF || !resource->type || !resource->provider ||
                strcmp(resource->provider, "heartbeat") != 0 ||
                strcmp(resource->type, rows[k].type) != 0 ||
                !mu_params_is_promotable(config, i, now_ms)) {
                continue;
            }
            value = rows[k].is_meta ? mu_params_meta(&context, rows[k].name, NULL)
                                    : resource_param_get(&context, rows[k].name, report->arena);
            value = value ? value : rows[k].value;
            end = strrchr(value, '/');
            if (rows[k].harmful ? mu_names_is_among(end ? end + 1 : value, rows[k].harmful)
                                : !mu_text_equal(value, rows[k].remedy)) {
                mu_report_warning(report, NULL, resource->id,
                                  "resource \"%.80s\": %s is %.80s: %s; set it "
                                  "to %s",
                                  resource->id, rows[k].name, value, rows[k].consequence,
                                  rows[k].remedy);
            }
        }
    }
}

void
mu_agent_check_stop_timeout(const struct mu_config *config, uint32_t index,
                            const struct mu_verify_options *options, struct mu_report *report)
{
    const struct mu_config_resource *resource = &config->resources[index];
    const struct mu_params_context context = {
        .config = config, .resource = index, .now_ms = options->now_ms};
    const struct mu_verify_agent *agent;
    struct mu_params params;

    if (resource->kind != MU_RESOURCE_PRIMITIVE || resource->agent_class != MU_AGENT_OCF ||
        resource->is_implied || !options->agent || config->op_defaults.count == 0) {
        return;
    }
    agent =
        options->agent(options->context, resource->class_name, resource->provider, resource->type);
    mu_params_resolve_values(report->arena, &context, "stop", 0, &params);
    if (!agent || !params.is_timeout_set || params.is_configured) {
        return;
    }
    for (size_t i = 0; i < agent->actions_count; i++) {
        const struct mu_verify_action *action = &agent->actions[i];
        int64_t advised_ms;

        if (strcmp(action->name, "stop") == 0 && action->timeout &&
            mu_text_parse_duration(action->timeout, &advised_ms) == 0 &&
            params.timeout_ms < advised_ms) {
            mu_report_info(report, resource->id,
                           "resource \"%.80s\": the timeout of %lld s in op_defaults is shorter "
                           "than the %s that the agent recommends for a stop, so a slow stop can "
                           "fence the node; add \"op stop timeout=%s\" to the resource",
                           resource->id, (long long)(params.timeout_ms / 1000), action->timeout,
                           action->timeout);
            return;
        }
    }
}

typedef MU_VEC(struct mu_pair) pair_list;

/* Includes inherited values, and those under any rule. */
static pair_list
values_list(struct mu_arena *arena, const struct mu_config *config, uint32_t index)
{
    pair_list list = {0};

    for (; index != MU_CONFIG_NONE; index = config->resources[index].parent) {
        const struct mu_config_blocks *sets = &config->resources[index].params;

        for (uint32_t i = 0; i < sets->count; i++) {
            for (uint32_t k = 0; k < sets->blocks[i].pairs_count; k++) {
                *mu_vec_add(arena, &list) = sets->blocks[i].pairs[k];
            }
        }
    }
    return list;
}

static bool
has_pair(const pair_list *list, const struct mu_pair *pair)
{
    return MU_ANY(one, list->items, list->count,
                  mu_text_equal(one->name, pair->name) &&
                      mu_text_equal_or_null(one->value, pair->value));
}

static bool
is_literal(const char *value)
{
    return value && *value && !mu_text_equal(value, "lrm://") &&
           !mu_text_equal(value, MU_NAMES_HIDDEN) && !mu_text_equal(value, "#default");
}

/* Returns what the agent expects instead of the value, or null if nothing rules it out. */
static const char *
expectation_find(struct mu_arena *arena, const struct mu_verify_agent *agent,
                 const struct mu_pair *pair)
{
    const struct mu_verify_parameter *parameter = MU_FIND(
        one, agent->parameters, agent->parameters_count, mu_text_equal(one->name, pair->name));
    const char *text = NULL;

    if (!parameter) {
        return NULL;
    }
    if (mu_text_equal_or_null(parameter->type, "size")) {
        return mu_size_parse(pair->value) > 0 ? NULL : MU_SIZE_EXPECTED;
    }
    if (mu_text_equal_or_null(parameter->type, "duration")) {
        return mu_value_duration_ms(pair->value, -1) >= 0 ? NULL : "a duration, such as 5s";
    }
    for (size_t i = 0; i < parameter->options_count; i++) {
        const char *option = parameter->options[i];

        if (mu_text_equal(option, pair->value)) {
            return NULL;
        }
        text = text ? mu_text_make(arena, "%s or %s", text, option) : option;
    }
    return text;
}

void
mu_agent_check_values(const struct mu_config *config, uint32_t index,
                      const struct mu_config *former, const struct mu_verify_options *options,
                      struct mu_report *report)
{
    const struct mu_config_resource *resource = &config->resources[index];
    pair_list old = {0};
    pair_list values;

    if (resource->kind != MU_RESOURCE_PRIMITIVE || !options->agent ||
        !mu_text_equal_or_null(resource->provider, MU_AGENT_CHECK_PROVIDER)) {
        return;
    }
    if (former) {
        old = values_list(report->arena, former, mu_config_find_resource(former, resource->id));
    }
    values = values_list(report->arena, config, index);
    for (size_t i = 0; i < values.count; i++) {
        const struct mu_pair *pair = &values.items[i];
        const struct mu_verify_agent *agent;
        const char *expected;

        if (!is_literal(pair->value) || has_pair(&old, pair)) {
            continue;
        }
        agent = options->agent(options->context, resource->class_name, resource->provider,
                               resource->type);
        expected = agent ? expectation_find(report->arena, agent, pair) : NULL;
        if (expected) {
            (void)mu_report_error(report, MU_CODE_VALUE, NULL,
                                  "resource \"%.80s\": invalid value \"%.80s\" for %s; specify %s",
                                  resource->id, pair->value, pair->name, expected);
            mu_report_set_name(report, report->count - 1, pair->name);
        }
    }
}
