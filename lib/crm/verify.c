/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "crm/verify.h"

#include <errno.h>
#include <stdint.h>
#include <string.h>

#include "base/array.h"
#include "base/limits.h"
#include "base/panic.h"
#include "base/text.h"
#include "base/value.h"
#include "base/vec.h"
#include "crm/acl_check.h"
#include "crm/agent_check.h"
#include "crm/apply.h"
#include "crm/alert_check.h"
#include "crm/bundle_check.h"
#include "crm/ip_check.h"
#include "crm/lease_check.h"
#include "crm/operation.h"
#include "crm/contradiction_check.h"
#include "crm/delay_check.h"
#include "crm/refs.h"
#include "crm/remote_check.h"
#include "crm/role_check.h"
#include "crm/load_check.h"
#include "crm/schedule_check.h"
#include "crm/duplicate_check.h"
#include "crm/stateless_check.h"
#include "crm/values.h"
#include "crm/verify_queue.h"
#include "crm/workspace.h"
#include "doc/doc_query.h"
#include "model/config.h"
#include "model/device.h"
#include "model/health_check.h"
#include "model/lease.h"
#include "model/names.h"
#include "model/stateless.h"

enum { PARAMETERS_COUNT_MAX = 128 };

struct verify {
    struct mu_arena arena;
    struct mu_workspace workspace;
    const struct mu_verify_options *options;
    struct mu_report *report;
    const char *subject; /* Kind and name of the object that is being checked. */
    bool is_wrong; /* Something is an error. */
    bool is_self_fencing;
    bool is_all_stateless;
    const struct mu_doc *cib;
    const struct mu_config *lenient; /* Read when a node is not found in the document. */
};

/* The first resource with each value that should be unique. */
struct owners {
    const struct mu_doc_element **items;
    size_t count;
    size_t capacity;
};

/* Tells whether findings about the object 'name', which may be null, are requested. */
static bool
is_name_wanted(const struct verify *verify, const char *name)
{
    for (size_t i = 0; i < verify->options->names_count && name; i++) {
        if (strcmp(verify->options->names[i], name) == 0) {
            return true;
        }
    }
    return !verify->options->names;
}

/* Tells whether the reader has a word about the constraint 'id' already. */
static bool
is_told(const struct mu_config *config, const char *id)
{
    return MU_ANY(warning, config->warnings, config->warnings_count,
                  mu_text_equal_or_null(warning->object, id));
}

/* A rule whose last day is over is left from long ago, or has a slip in its
 * date. */
static void
ended_check(struct verify *verify, const struct mu_config *config)
{
    for (uint32_t i = 0; i < config->locations_count; i++) {
        const struct mu_config_location *location = &config->locations[i];

        for (uint32_t k = 0; k < location->rules_count; k++) {
            const struct mu_rule *rule = location->rules[k].rule;

            if (mu_rule_end_ms(rule) <= verify->options->now_ms &&
                !is_told(config, location->id)) {
                mu_report_warning(verify->report, NULL, location->id,
                                  "constraint \"%.80s\" has expired: its rule "
                                  "will never match again",
                                  location->id);
            }
        }
    }
}

/* A node that no device can switch is found out when it is lost. */
static void
coverage_check(struct verify *verify, const struct mu_config *config)
{
    const struct mu_params_context context = {.config = config,
                                              .now_ms = verify->options->now_ms};

    for (uint32_t i = 0; i < config->nodes_count; i++) {
        uint32_t device;

        if (config->options.fencing_enabled && config->nodes[i].kind == MU_NODE_MEMBER &&
            !mu_lease_allows_target(&verify->arena, &context, config->nodes[i].name, &device) &&
            mu_device_cover(&verify->arena, &context, config->nodes[i].name) ==
                MU_DEVICE_MISSES) {
            const char *hint = mu_device_near_miss(&verify->arena, &context,
                                                   config->nodes[i].name);

            mu_report_warning(verify->report, NULL, NULL,
                              "no fence device can fence node \"%.80s\": if "
                              "the node fails, its resources cannot be "
                              "recovered elsewhere; %s",
                              config->nodes[i].name,
                              hint ? hint : "check pcmk_host_list");
        }
    }
}

static void
delays_check(struct verify *verify, const struct mu_config *config)
{
    for (uint32_t i = 0; i < config->devices_count; i++) {
        const struct mu_params_context device = {
            .config = config, .resource = config->devices[i], .now_ms = verify->options->now_ms};

        if (is_name_wanted(verify, config->resources[device.resource].id)) {
            mu_delay_check(&device, &verify->arena, verify->report);
        }
    }
}

static void
findings_check(struct verify *verify, const struct mu_doc *cib,
               const struct mu_config *config)
{
    struct mu_report found;

    mu_report_init(&found, &verify->arena);
    if (verify->options->roles != MU_VERIFY_ROLES_LATER) {
        mu_role_check(config, verify->options->now_ms, &found);
    }
    mu_agent_check_settings(config, verify->options->now_ms, &found);
    mu_duplicate_check_options(config, &found);
    mu_contradiction_check_constraints(config, &found);
    mu_schedule_check(config, &found);
    mu_acl_check_warn_of_risks(cib, &found);
    mu_remote_check(config, &found);
    mu_bundle_check(config, &found);
    for (size_t i = 0; i < found.count; i++) {
        const struct mu_diagnostic *one = &found.items[i];

        if (!is_name_wanted(verify, one->object)) {
            continue;
        }
        if (one->severity == MU_SEVERITY_ERROR) {
            verify->is_wrong |=
                mu_report_error(verify->report, one->code, NULL, "%s", one->message) < 0;
            verify->report->items[verify->report->count - 1].object =
                mu_arena_strdup(verify->report->arena, one->object);
        } else {
            mu_report_warning(verify->report, NULL, one->object, "%s", one->message);
        }
    }
}

/* A node that such a device has cut off stays so for ever, unless the cluster
 * knows that it has to let it in. */
static void
unfencing_check(struct verify *verify, const struct mu_config *config)
{
    for (uint32_t i = 0; i < config->resources_count; i++) {
        const struct mu_config_resource *resource = &config->resources[i];
        const struct mu_params_context device = {
            .config = config, .resource = i, .now_ms = verify->options->now_ms};
        const struct mu_verify_agent *agent =
            verify->options->agent && resource->agent_class == MU_AGENT_FENCE &&
                    resource->kind == MU_RESOURCE_PRIMITIVE
                ? verify->options->agent(verify->options->context, "stonith",
                                         NULL, resource->type)
                : NULL;

        if (agent && agent->is_automatic && !mu_device_unfences(&device) &&
            is_name_wanted(verify, resource->id)) {
            mu_report_warning(verify->report, NULL, resource->id,
                              "fence device \"%.80s\" fences a node by cutting "
                              "off its storage or network access, but is not "
                              "configured to restore that access; add \"meta "
                              "provides=unfencing\"",
                              resource->id);
        }
    }
}

static void
unit_stops_check(struct verify *verify, const struct mu_config *config)
{
    const struct mu_verify_options *options = verify->options;

    for (uint32_t i = 0; i < config->resources_count; i++) {
        const struct mu_config_resource *resource = &config->resources[i];
        const struct mu_params_context context = {
            .config = config, .resource = i, .now_ms = options->now_ms};
        const char *remedy = NULL;
        const char *problem;

        if (resource->kind != MU_RESOURCE_PRIMITIVE ||
            (resource->agent_class != MU_AGENT_SYSTEMD &&
             resource->agent_class != MU_AGENT_SERVICE) ||
            !is_name_wanted(verify, resource->id)) {
            continue;
        }
        problem = mu_params_check_unit_stop(
            &verify->arena, &context,
            options->unit_stop(&verify->arena, resource->type), &remedy);
        if (problem) {
            mu_report_warning(verify->report, NULL, resource->id, "%s; %s",
                              problem, remedy);
        }
    }
}

static void
self_fencing_check(struct verify *verify, const struct mu_config *config)
{
    size_t errors_count = verify->report->errors_count;

    for (uint32_t i = 0; i < config->resources_count; i++) {
        if (mu_lease_is_device(config, i) && is_name_wanted(verify, config->resources[i].id)) {
            mu_lease_check_device(config, i, verify->options->now_ms, verify->report);
        }
    }
    if (!verify->options->names || is_name_wanted(verify, "cib-bootstrap-options") ||
        is_name_wanted(verify, "fencing_topology")) {
        mu_lease_check_cluster(config, verify->options->now_ms, verify->report);
    }
    verify->is_wrong |= verify->report->errors_count > errors_count;
    verify->is_self_fencing =
        mu_lease_read_policy(&verify->arena, config, verify->options->now_ms).is_on;
}

static void
agent_settings_check(struct verify *verify, const struct mu_config *config)
{
    size_t errors_count = verify->report->errors_count;

    for (uint32_t i = 0; i < config->resources_count; i++) {
        if (is_name_wanted(verify, config->resources[i].id)) {
            mu_schedule_check_values(config, i, verify->options, verify->report);
            mu_agent_check_values(config, i, NULL, verify->options, verify->report);
            mu_ip_check_values(config, i, verify->report);
        }
        if (is_name_wanted(verify, config->resources[i].id) ||
            is_name_wanted(verify, mu_apply_default_id(MU_KIND_OP_DEFAULTS))) {
            mu_agent_check_stop_timeout(config, i, verify->options, verify->report);
        }
    }
    verify->is_wrong |= verify->report->errors_count > errors_count;
}

static void
health_checks_check(struct verify *verify, const struct mu_config *config)
{
    /* An invalid duration has been reported already. */
    for (uint32_t i = 0; i <= config->resources_count && !verify->is_wrong; i++) {
        uint32_t index = i < config->resources_count ? i : MU_CONFIG_NONE;
        const char *fault = mu_health_check_validate(&verify->arena, config, index);

        if (fault && (index == MU_CONFIG_NONE || is_name_wanted(verify, config->resources[i].id))) {
            verify->is_wrong |= mu_report_error(verify->report, MU_CODE_VALUE, NULL, "%s", fault) < 0;
        }
    }
}

/* What shows only when the configuration is read as a cluster reads it. */
static void
meaning_check(struct verify *verify, const struct mu_doc *cib)
{
    const struct mu_config *config;

    if (mu_config_read(&verify->arena, cib, MU_CONFIG_STRICT, &config, NULL)) {
        return; /* Whoever reads it will refuse it, or say what is left out. */
    }
    for (uint32_t i = 0; i < config->warnings_count; i++) {
        const struct mu_diagnostic *warning = &config->warnings[i];

        if (is_name_wanted(verify, warning->object) && mu_remote_check_is_fatal_warning(config, warning)) {
            verify->is_wrong |= mu_report_error(verify->report, MU_CODE_VALUE, NULL, "%s",
                                                warning->message) < 0;
        } else if (is_name_wanted(verify, warning->object) ||
            (warning->code == MU_CODE_TOPOLOGY &&
             is_name_wanted(verify, "fencing_topology"))) {
            mu_report_warning(verify->report, NULL, NULL, "%s", warning->message);
        }
    }
    findings_check(verify, cib, config);
    verify->is_all_stateless = mu_stateless_applies_to_all(config, verify->options->now_ms);
    verify->is_wrong |= !mu_stateless_check(config, verify->options->now_ms, verify->report);
    health_checks_check(verify, config);
    unfencing_check(verify, config);
    delays_check(verify, config);
    self_fencing_check(verify, config);
    agent_settings_check(verify, config);
    if (verify->options->unit_stop) {
        unit_stops_check(verify, config);
    }
    if (!verify->options->names) {
        ended_check(verify, config);
        coverage_check(verify, config);
        mu_remote_check_fencing(config, verify->options->now_ms, verify->report);
    }
}

static bool
is_wanted(const struct verify *verify, const struct mu_doc_element *object)
{
    return is_name_wanted(verify, mu_kinds_name_of(object));
}

/* Tells whether 'set' holds values that count always. */
static bool
is_plain_set(const struct mu_doc_element *set)
{
    return (mu_doc_is(set, "instance_attributes") ||
            mu_doc_is(set, "meta_attributes")) &&
           !mu_doc_first_named(set, "rule") && !mu_doc_get(set, "score");
}

/* Looks for a value that another set of the same kind gives as well: which one
 * counts shows only to those who know the order. */
static void
sets_check(struct verify *verify, const struct mu_doc_element *object)
{
    const char *id = mu_kinds_name_of(object);

    MU_DOC_FOREACH (set, object) {
        const struct mu_doc_element *other = mu_doc_next(set);

        for (; other && mu_doc_name(set); other = mu_doc_next(other)) {
            if (!mu_doc_is(other, mu_doc_name(set)) || !is_plain_set(set) ||
                !is_plain_set(other)) {
                continue;
            }
            MU_DOC_FOREACH (pair, set) {
                const char *name = mu_doc_get(pair, "name");
                const char *value = name ? mu_doc_get(pair, "value") : NULL;
                const struct mu_doc_element *twin =
                    name ? mu_doc_first_with(other, "nvpair", "name", name)
                         : NULL;

                if (value && twin && mu_doc_get(twin, "value") &&
                    strcmp(mu_doc_get(twin, "value"), value) != 0) {
                    mu_report_warning(verify->report, NULL, id,
                                      "%s: %.80s has different values "
                                      "in two attribute sets; the last value "
                                      "is used",
                                      verify->subject, name);
                }
            }
        }
    }
}

/* Capacities are whole numbers; of others nothing counts, or a part. */
static void
utilization_check(struct verify *verify, const struct mu_doc_element *object)
{
    const char *id = mu_kinds_name_of(object);

    MU_DOC_FOREACH_NAMED (set, object, "utilization") {
        MU_DOC_FOREACH (pair, set) {
            const char *value = mu_doc_get(pair, "value");
            int64_t number;

            if (value && mu_text_parse_int64(value, &number) < 0) {
                mu_report_warning(
                    verify->report, NULL, id,
                    "%s: utilization %.80s=%.80s is not an integer",
                    verify->subject, mu_doc_get(pair, "name"), value);
            }
        }
    }
}

/* Options of a clone do nothing on what it is made of. */
static void
clone_options_check(struct verify *verify, const struct mu_doc_element *object)
{
    const char *id = mu_doc_get(object, "id");
    const struct mu_doc_element *set =
        mu_doc_first_named(object, "meta_attributes");

    MU_DOC_FOREACH (pair, set) {
        const char *name = mu_doc_get(pair, "name");
        const struct mu_option *option =
            name ? mu_option_find(MU_SCOPE_RESOURCE, name) : NULL;

        if (option && option->is_for_clones) {
            mu_report_warning(verify->report, NULL, id,
                              "resource \"%.80s\": %.80s has no effect, "
                              "because it applies only to clones; set it on a "
                              "clone, as in \"clone ID %.80s meta ...\"",
                              id, name, id);
        }
    }
}

/* A node whose standby is misspelt goes on as before. */
static void
node_attribute_check(struct verify *verify, const char *node,
                     const struct mu_doc_element *pair)
{
    const char *name = mu_doc_get(pair, "name");
    const char *value = mu_doc_get(pair, "value");
    const struct mu_option *option =
        name ? mu_option_find(MU_SCOPE_NODE, name) : NULL;
    const struct mu_option *near = NULL;
    const char *fault =
        option && value ? mu_option_judge(option, value, &verify->arena) : NULL;

    while (name && !option && (near = mu_option_next(MU_SCOPE_NODE, near))) {
        if (mu_text_casecmp(name, near->name) == 0 ||
            (strcmp(name, "maintenance-mode") == 0 &&
             strcmp(near->name, "maintenance") == 0)) {
            mu_report_warning(verify->report, NULL, node,
                              "node \"%.80s\": attribute \"%.80s\" has no "
                              "special meaning; did you mean \"%s\"?",
                              node, name, near->name);
        }
    }
    if (fault) {
        mu_report_warning(
            verify->report, NULL, node,
            "node \"%.80s\": %s=%.80s has no effect: the value %s", node, name,
            value, fault);
    }
}

static void
node_attributes_check(struct verify *verify, const struct mu_doc_element *node)
{
    MU_DOC_FOREACH_NAMED (set, node, "instance_attributes") {
        MU_DOC_FOREACH (pair, set) {
            if (mu_doc_is(pair, "nvpair")) {
                node_attribute_check(verify, mu_kinds_name_of(node), pair);
            }
        }
    }
}

/* What is taken and not obeyed is said, with the reason. */
static void
effect_check(struct verify *verify, const char *id,
             const struct mu_option *option, const char *value)
{
    if (option && value &&
        mu_option_effect(option, value) != MU_OPTION_IS_OBEYED) {
        mu_report_warning(verify->report, NULL, id,
                          "%s: %.80s=%.80s has no effect: %s", verify->subject,
                          option->old_name ? option->old_name : option->name,
                          value, option->help);
    }
}

static void
pair_effect_check(struct verify *verify, const char *id,
                  enum mu_option_scope scope, const struct mu_doc_element *pair)
{
    const char *name = mu_doc_get(pair, "name");
    const char *value = name ? mu_doc_get(pair, "value") : NULL;

    if (name) {
        effect_check(verify, id, mu_option_find(scope, name), value);
    }
    if (value && scope == MU_SCOPE_OPERATION &&
        mu_names_is_among(name, "name interval enabled")) {
        mu_report_warning(verify->report, NULL, id,
                          "resource \"%.80s\": %.80s=%.80s has no effect in an "
                          "attribute set; specify it directly after the "
                          "operation name",
                          id, name, value);
    }
}

static void
unknown_option(struct verify *verify, const char *id,
               enum mu_option_scope scope, const char *name)
{
    const char *nearest = mu_values_nearest(scope, name);

    mu_report_warning(verify->report, NULL, id,
                      "%s: unknown option \"%.80s\" has no effect%s", verify->subject, name,
                      mu_report_hint(verify->report, nearest));
    mu_report_set_name(verify->report, verify->report->count - 1, name);
}

static void
meta_check(struct verify *verify, const struct mu_doc_element *object,
           enum mu_option_scope scope)
{
    const char *id = mu_doc_get(object, "id");
    const struct mu_doc_element *element = mu_doc_first(object);
    /* In sets of other names agents keep what they like, and ours counts, too. */
    bool is_shared = scope == MU_SCOPE_CLUSTER &&
                     (!id || strcmp(id, "cib-bootstrap-options") != 0);

    for (; element; element = mu_doc_next(element)) {
        const struct mu_doc_element *pair =
            mu_doc_is(element, "nvpair")            ? element
            : mu_doc_is(element, "meta_attributes") ? mu_doc_first(element)
                                                    : NULL;

        for (; pair; pair = element == pair ? NULL : mu_doc_next(pair)) {
            const char *name = mu_doc_get(pair, "name");

            if (!name || mu_values_is_known(scope, name)) {
                pair_effect_check(verify, id, scope, pair);
                continue;
            }
            if (!is_shared &&
                (scope != MU_SCOPE_CLUSTER ||
                 !mu_verify_queue(verify->report, verify->subject, id, pair))) {
                unknown_option(verify, id, scope, name);
            }
        }
    }
}

/* Parameters of a fence device that are not for its agent. */
static void
device_params_check(struct verify *verify,
                    const struct mu_doc_element *primitive)
{
    const char *id = mu_doc_get(primitive, "id");

    if (!mu_doc_attribute_equals(primitive, "class", "stonith")) {
        return;
    }
    MU_DOC_FOREACH_NAMED (set, primitive, "instance_attributes") {
        MU_DOC_FOREACH (pair, set) {
            const char *name = mu_doc_get(pair, "name");

            pair_effect_check(verify, id, MU_SCOPE_DEVICE, pair);
            if (name && strncmp(name, "pcmk_", 5) == 0 &&
                !mu_option_find(MU_SCOPE_DEVICE, name)) {
                unknown_option(verify, id, MU_SCOPE_DEVICE, name);
            }
        }
    }
}

/* Returns the element that names the agent: the template, if there is one. */
static const struct mu_doc_element *
agent_source(const struct verify *verify,
             const struct mu_doc_element *primitive)
{
    const char *template = mu_doc_get(primitive, "template");

    return template ? mu_workspace_find(&verify->workspace, template)
                    : primitive;
}

static bool
is_connection(const struct verify *verify,
              const struct mu_doc_element *primitive)
{
    const struct mu_doc_element *agent = agent_source(verify, primitive);

    return mu_config_is_connection(mu_doc_get(agent, "provider"),
                                   mu_doc_get(agent, "type"));
}

/* Agents of other classes have no description of parameters. */
static bool
is_described(const char *class)
{
    return strcmp(class, "ocf") == 0 || strcmp(class, "stonith") == 0;
}

/* Returns what is known of the agent of a primitive, or null. */
static const struct mu_verify_agent *
agent_of(const struct verify *verify, const struct mu_doc_element *primitive)
{
    const struct mu_doc_element *source = agent_source(verify, primitive);
    const char *class = source ? mu_doc_get(source, "class") : NULL;
    const char *type = source ? mu_doc_get(source, "type") : NULL;

    if (!verify->options->agent || !class || !type || !is_described(class)) {
        return NULL;
    }
    return verify->options->agent(verify->options->context, class,
                                  mu_doc_get(source, "provider"), type);
}

/* Returns the value of a parameter, that of the template included; "" when it
 * cannot be told because it comes by reference. */
static const char *
parameter_get(const struct verify *verify,
              const struct mu_doc_element *primitive, const char *name)
{
    const char *template = mu_doc_get(primitive, "template");
    const struct mu_doc_element *source =
        template ? mu_workspace_find(&verify->workspace, template) : NULL;

    MU_DOC_FOREACH_NAMED (set, primitive, "instance_attributes") {
        const struct mu_doc_element *pair;

        pair = mu_doc_first_with(set, "nvpair", "name", name);
        if (pair) {
            const char *value = mu_doc_get(pair, "value");

            return value ? value : "";
        }
        if (mu_doc_get(set, "id-ref") || mu_doc_first_named(set, "rule")) {
            return "";
        }
        for (pair = mu_doc_first(set); pair; pair = mu_doc_next(pair)) {
            if (mu_doc_get(pair, "id-ref")) {
                return "";
            }
        }
    }
    return mu_doc_is(source, "template") ? parameter_get(verify, source, name)
                                         : NULL;
}

static bool
is_common_parameter(const char *name)
{
    return strncmp(name, "pcmk_", 5) == 0 ||
           strncmp(name, "CRM_meta_", 9) == 0 ||
           strncmp(name, "trace_", 6) == 0 ||
           strcmp(name, "OCF_CHECK_LEVEL") == 0;
}

/* Tells whether a parameter is for the cluster, not for the agent. */
/* Tells whether an agent, or who calls it, knows the parameter. */
static bool
is_parameter(const struct mu_verify_agent *agent, const char *name)
{
    return MU_ANY(parameter, agent->parameters, agent->parameters_count,
                  strcmp(parameter->name, name) == 0) ||
           is_common_parameter(name);
}

static void
unknown_parameter(struct verify *verify, const struct mu_verify_agent *agent,
                  const char *id, const char *name)
{
    const char *names[PARAMETERS_COUNT_MAX];
    const char *nearest;
    size_t count = 0;

    for (; count < agent->parameters_count && count < PARAMETERS_COUNT_MAX;
         count++) {
        names[count] = agent->parameters[count].name;
    }
    nearest = mu_report_nearest(name, names, count);
    verify->is_wrong |=
        mu_report_error(verify->report, MU_CODE_AGENT, NULL,
                        "resource \"%.80s\": the agent has no parameter "
                        "\"%.80s\"%s",
                        id, name, mu_report_hint(verify->report, nearest)) < 0;
    mu_report_set_name(verify->report, verify->report->count - 1, name);
}

/* An action that a fence agent is to be asked for in the place of another one
 * must be among its own. */
static void
asked_action_check(struct verify *verify, const struct mu_verify_agent *agent,
                   const char *id, const struct mu_doc_element *pair)
{
    const char *name = mu_doc_get(pair, "name");
    const char *value = mu_doc_get(pair, "value");
    size_t length = strlen(name);

    if (strncmp(name, "pcmk_", 5) != 0 || length < 7 || !value ||
        strcmp(name + length - 7, "_action") != 0 || agent->actions_count == 0) {
        return;
    }
    if (MU_ANY(item, agent->actions, agent->actions_count, strcmp(item->name, value) == 0)) {
        return;
    }
    mu_report_warning(verify->report, NULL, id,
                      "fence device \"%.80s\": %.80s=%.80s: the agent does not "
                      "support this action",
                      id, name, value);
}

static void
parameters_check(struct verify *verify, const struct mu_doc_element *primitive,
                 const struct mu_verify_agent *agent)
{
    const char *id = mu_doc_get(primitive, "id");
    bool is_template = mu_doc_is(primitive, "template");

    for (size_t i = 0; i < agent->parameters_count && !is_template; i++) {
        const struct mu_verify_parameter *parameter = &agent->parameters[i];

        if (parameter->is_required &&
            !parameter_get(verify, primitive, parameter->name) &&
            !(parameter->old_name &&
              parameter_get(verify, primitive, parameter->old_name))) {
            verify->is_wrong |=
                mu_report_error(verify->report, MU_CODE_AGENT, NULL,
                                "resource \"%.80s\": required parameter "
                                "\"%.80s\" is missing",
                                id, parameter->name) < 0;
            mu_report_set_name(verify->report, verify->report->count - 1, parameter->name);
        }
    }
    MU_DOC_FOREACH_NAMED (set, primitive, "instance_attributes") {
        MU_DOC_FOREACH (pair, set) {
            const char *name = mu_doc_get(pair, "name");

            if (name && !is_parameter(agent, name)) {
                unknown_parameter(verify, agent, id, name);
            }
            if (name) {
                asked_action_check(verify, agent, id, pair);
            }
        }
    }
}

/* What a service needs stands in its unit. */
static void
unit_params_check(struct verify *verify, const struct mu_doc_element *primitive,
                  const char *type)
{
    const struct mu_doc_element *set =
        mu_doc_first_named(primitive, "instance_attributes");
    const struct mu_doc_element *pair =
        set ? mu_doc_first_named(set, "nvpair") : NULL;
    const char *id = mu_doc_get(primitive, "id");

    if (pair && mu_doc_get(pair, "name")) {
        mu_report_warning(verify->report, NULL, id,
                          "resource \"%.80s\": parameter \"%.80s\" has no "
                          "effect, because systemd units take no parameters; "
                          "use \"systemctl edit %.80s\"",
                          id, mu_doc_get(pair, "name"), type);
    }
}

/* Returns the operations that count for a primitive, or null. */
static const struct mu_doc_element *
operations_of(const struct verify *verify,
              const struct mu_doc_element *primitive)
{
    const struct mu_doc_element *operations =
        mu_doc_first_named(primitive, "operations");
    const char *reference =
        operations ? mu_doc_get(operations, "id-ref") : NULL;
    const char *template = mu_doc_get(primitive, "template");
    const struct mu_doc_element *source =
        template ? mu_workspace_find(&verify->workspace, template) : NULL;

    if (reference) {
        return mu_workspace_find(&verify->workspace, reference);
    }
    if (!operations && mu_doc_is(source, "template")) {
        return mu_doc_first_named(source, "operations");
    }
    return operations;
}

/* Returns the interval of an operation; -1 when it is none. */
static int64_t
interval_of(const struct mu_doc_element *op)
{
    return mu_value_duration_ms(mu_doc_get_or(op, "interval", "0"), -1);
}

static void
op_check(struct verify *verify, const struct mu_doc_element *primitive,
         const struct mu_doc_element *op)
{
    static const char *const names[] = {
        "start",        "stop",      "monitor",     "promote",      "demote",
        "notify",       "reload",    "migrate_to",  "migrate_from", "status",
        "validate-all", "meta-data", "reload-agent"};
    const char *id = mu_doc_get(primitive, "id");
    const char *name = mu_doc_get(op, "name");
    const char *nearest;
    size_t i = 0;
    enum { NAMES_COUNT = sizeof(names) / sizeof(names[0]) };

    while (i < NAMES_COUNT && strcmp(names[i], name) != 0) {
        i++;
    }
    if (i == NAMES_COUNT) {
        nearest = mu_report_nearest(name, names, NAMES_COUNT);
        mu_report_warning(verify->report, NULL, id,
                          "resource \"%.80s\": unknown operation \"%.80s\"%s",
                          id, name, mu_report_hint(verify->report, nearest));
    } else if (strcmp(name, "monitor") == 0 && interval_of(op) == 0) {
        mu_report_warning(verify->report, NULL, id,
                          "resource \"%.80s\": a monitor with interval 0 is a "
                          "probe, not a recurring monitor",
                          id);
    } else if (strcmp(name, "monitor") != 0 && interval_of(op) > 0) {
        mu_report_warning(verify->report, NULL, id,
                          "resource \"%.80s\": %s is not a recurring "
                          "operation; set its interval to 0",
                          id, name);
    }
}

/* Options of an operation are its attributes, or stand in its sets of meta
 * attributes; other sets are for the agent. */
static void
op_sets_check(struct verify *verify, const char *id,
              const struct mu_doc_element *op,
              const struct mu_verify_agent *agent)
{
    MU_DOC_FOREACH (set, op) {
        bool is_meta = mu_doc_is(set, "meta_attributes");

        MU_DOC_FOREACH (pair, set) {
            const char *name = mu_doc_get(pair, "name");

            if (is_meta) {
                pair_effect_check(verify, id, MU_SCOPE_OPERATION, pair);
            } else if (name && agent && !is_parameter(agent, name)) {
                mu_report_warning(
                    verify->report, NULL, id,
                    "resource \"%.80s\": operation %.80s: the agent has no "
                    "parameter \"%.80s\"",
                    id, mu_doc_get(op, "name"), name);
            }
        }
    }
}

static void
op_effects_check(struct verify *verify, const struct mu_doc_element *primitive,
                 const struct mu_doc_element *op,
                 const struct mu_verify_agent *agent)
{
    const char *id = mu_doc_get(primitive, "id");
    const struct mu_option *option = NULL;

    while ((option = mu_option_next(MU_SCOPE_OPERATION, option))) {
        effect_check(verify, id, option, mu_doc_get(op, option->name));
    }
    op_sets_check(verify, id, op, agent);
}

static void
timeout_check(struct verify *verify, const struct mu_doc_element *primitive,
              const struct mu_doc_element *op,
              const struct mu_verify_agent *agent)
{
    const char *id = mu_doc_get(primitive, "id");
    const char *level = parameter_get(verify, op, "OCF_CHECK_LEVEL");
    const char *advised = mu_operation_find_longer_timeout(
        agent, op, level ? level : parameter_get(verify, primitive, "OCF_CHECK_LEVEL"));

    if (advised) {
        mu_report_warning(verify->report, NULL, id,
                          "resource \"%.80s\": the timeout %s of operation %s is shorter than "
                          "the %s that the agent recommends",
                          id, mu_doc_get(op, "timeout"), mu_doc_get(op, "name"), advised);
    }
}

/* Such a device needs no monitor: each node reports the state of its guard. */
static bool
is_lease_device(struct verify *verify, const struct mu_doc_element *primitive)
{
    const struct mu_doc_element *source = agent_source(verify, primitive);
    const char *type = source ? mu_doc_get(source, "type") : NULL;

    return type && mu_text_equal_or_null(mu_doc_get(source, "class"), "stonith") &&
           mu_lease_classify_agent(type) != MU_LEASE_AGENT_NONE;
}

static void
operations_check(struct verify *verify, const struct mu_doc_element *primitive,
                 const struct mu_verify_agent *agent)
{
    const struct mu_doc_element *operations = operations_of(verify, primitive);
    const struct mu_doc_element *op =
        operations ? mu_doc_first(operations) : NULL;
    const char *id = mu_doc_get(primitive, "id");
    bool has_monitor = false;

    for (; op; op = mu_doc_next(op)) {
        const char *name = mu_doc_get(op, "name");

        if (!name) {
            continue;
        }
        has_monitor |= strcmp(name, "monitor") == 0 && interval_of(op) > 0;
        if (mu_doc_parent(operations) == primitive) {
            op_check(verify, primitive, op);
            op_effects_check(verify, primitive, op, agent);
        }
        if (agent) {
            timeout_check(verify, primitive, op, agent);
        }
    }
    if (!has_monitor && mu_doc_is(primitive, "primitive") &&
        !is_connection(verify, primitive) && !is_lease_device(verify, primitive)) {
        mu_report_warning(verify->report, NULL, id,
                          "resource \"%.80s\" has no monitor operation, so "
                          "failures will not be detected; run \"muster "
                          "configure monitor %.80s 30s\"",
                          id, id);
    }
}

/* Tells whether the agent of 'source' is not on this machine. */
static bool
is_missing(const struct verify *verify, const struct mu_doc_element *source)
{
    return verify->options->agent &&
           !verify->options->agent(
               verify->options->context, mu_doc_get(source, "class"),
               mu_doc_get(source, "provider"), mu_doc_get(source, "type"));
}

static void
missing_report(struct verify *verify, const char *id,
               const struct mu_doc_element *source)
{
    const char *class = mu_doc_get(source, "class");
    const char *provider = mu_doc_get(source, "provider");
    const char *type = mu_doc_get(source, "type");
    const char *nearest = verify->options->nearest
                              ? verify->options->nearest(&verify->arena, class, provider, type)
                              : NULL;
    const bool is_installed = mu_text_equal_or_null(nearest, type);
    const char *text = mu_text_make(
        &verify->arena, "resource \"%.80s\": agent %s:%s%s%s %s%s", id, class,
        provider ? provider : "", provider ? ":" : "", type,
        is_installed ? "returns no valid metadata on this node; run its metadata action manually"
                     : "is not installed on this node",
        is_installed ? "" : mu_report_hint(verify->report, nearest));

    if (verify->options->may_lack_agents) {
        mu_report_warning(verify->report, NULL, id, "%s", text);
        return;
    }
    verify->is_wrong |= mu_report_error(verify->report, MU_CODE_AGENT, NULL, "%s", text) < 0;
}

static void
agent_check(struct verify *verify, const struct mu_doc_element *primitive)
{
    const struct mu_doc_element *source = agent_source(verify, primitive);
    const char *id = mu_doc_get(primitive, "id");
    const char *class = source ? mu_doc_get(source, "class") : NULL;
    const char *type = source ? mu_doc_get(source, "type") : NULL;
    const struct mu_verify_agent *agent = agent_of(verify, primitive);

    if (agent) {
        parameters_check(verify, primitive, agent);
        if (agent->lack) {
            mu_report_warning(verify->report, NULL, id, "%s: %s",
                              verify->subject, agent->lack);
        }
    } else if (class && type && is_missing(verify, source)) {
        missing_report(verify, id, source);
    }
    if (class && type && mu_names_is_among(class, "systemd service")) {
        unit_params_check(verify, primitive, type);
    }
    operations_check(verify, primitive, agent);
}

static void
primitive_check(struct verify *verify, const struct mu_doc_element *primitive)
{
    meta_check(verify, primitive, MU_SCOPE_RESOURCE);
    device_params_check(verify, primitive);
    agent_check(verify, primitive);
}

/* An option behind "params" of a clone goes to the agents, and the cluster
 * never hears of it. */
static void
misplaced_check(struct verify *verify, const struct mu_doc_element *object)
{
    const char *id = mu_doc_get(object, "id");

    MU_DOC_FOREACH_NAMED (set, object, "instance_attributes") {
        MU_DOC_FOREACH (pair, set) {
            const char *name = mu_doc_get(pair, "name");

            if (name && mu_values_is_known(MU_SCOPE_RESOURCE, name)) {
                mu_report_warning(verify->report, NULL, id,
                                  "resource \"%.80s\": %.80s is a meta "
                                  "attribute and has no effect as a parameter; "
                                  "move it after \"meta\"",
                                  id, name);
            }
        }
    }
}

static void
member_check(struct verify *verify, const struct mu_doc_element *constraint,
             const char *id)
{
    const struct mu_doc_element *resource =
        mu_workspace_resource(&verify->workspace, id);
    const char *name = mu_doc_get(constraint, "id");

    if (resource &&
        mu_kinds_is_container(mu_kinds_of(mu_doc_parent(resource))) &&
        !mu_doc_is(mu_doc_parent(resource), "bundle")) {
        const char *kind = mu_doc_name(mu_doc_parent(resource));
        const char *parent = mu_doc_get(mu_doc_parent(resource), "id");

        mu_report_warning(verify->report, NULL, name,
                          "constraint \"%.80s\" refers to resource \"%.80s\", "
                          "which is part of %s \"%.80s\", so it can affect that whole %s; "
                          "name \"%.80s\" in the constraint if you intend that",
                          name, id, kind, parent, kind, parent);
    }
}

static bool
has_node_entry(const struct verify *verify, const char *name)
{
    const struct mu_doc_element *nodes =
        mu_workspace_section_find(&verify->workspace, "nodes");

    MU_DOC_FOREACH (node, nodes) {
        const char *uname = mu_doc_get(node, "uname");

        if (uname && mu_text_casecmp(uname, name) == 0) {
            return true;
        }
    }
    return false;
}

/* A resource may bring a remote node of its name. */
static bool
is_node(const struct verify *verify, const char *name)
{
    const struct mu_doc_element *object =
        mu_workspace_object(&verify->workspace, name);

    return (object && mu_kinds_is_resource(mu_kinds_of(object))) || has_node_entry(verify, name);
}

/* Only the connection to a remote node must have the name of a node. */
static void
resource_name_check(struct verify *verify, const struct mu_doc_element *resource)
{
    const char *id = mu_doc_get(resource, "id");

    if (id && has_node_entry(verify, id) &&
        !(mu_doc_is(resource, "primitive") && is_connection(verify, resource))) {
        mu_report_warning(verify->report, NULL, id,
                          "resource \"%.80s\" has the name of a node, which makes commands and "
                          "messages ambiguous; choose another name",
                          id);
    }
}

static void
node_check(struct verify *verify, const struct mu_doc_element *object,
           const char *node)
{
    const struct mu_doc_element *nodes = mu_workspace_section_find(&verify->workspace, "nodes");
    const bool may_be_hidden = verify->options->may_lack_nodes;

    if (is_node(verify, node) || (may_be_hidden && (!nodes || !mu_doc_first(nodes)))) {
        return;
    }
    if (!verify->lenient &&
        mu_config_read(&verify->arena, verify->cib, MU_CONFIG_LENIENT, &verify->lenient, NULL)) {
        verify->lenient = NULL;
    }
    if (!verify->lenient || !mu_config_find_node(verify->lenient, node)) {
        mu_report_warning(verify->report, NULL, mu_kinds_name_of(object),
                          "%s refers to node \"%.80s\", which is not configured%s",
                          verify->subject, node, may_be_hidden ? " or is hidden by your roles" : "");
    }
}

/* A node that is named in a rule, in any letter case. */
static void
expressions_check(struct verify *verify, struct mu_doc_element *constraint)
{
    const char *id = mu_doc_get(constraint, "id");

    MU_DOC_FOREACH_IN_TREE (one, constraint) {
        const char *attribute =
            mu_doc_is(one, "expression") ? mu_doc_get(one, "attribute") : NULL;
        const char *value = attribute ? mu_doc_get(one, "value") : NULL;

        if (value && strcmp(attribute, "#uname") == 0 &&
            !mu_doc_get(one, "value-source")) {
            node_check(verify, constraint, value);
        } else if (value && strcmp(attribute, "uname") == 0) {
            mu_report_warning(verify->report, NULL, id,
                              "constraint \"%.80s\": \"uname\" is not a "
                              "built-in node attribute; did you mean "
                              "\"#uname\"?",
                              id);
        }
    }
}

/* Preferences end where necessity begins. */
static void
strength_check(struct verify *verify, struct mu_doc_element *constraint)
{
    const char *id = mu_doc_get(constraint, "id");

    MU_DOC_FOREACH_IN_TREE (one, constraint) {
        const char *score = mu_doc_get(one, "score");
        int32_t number;

        if (score && strpbrk(score, "123456789") &&
            mu_text_parse_score(score, &number) == 0 &&
            (number >= MU_SCORE_INFINITY || number <= -MU_SCORE_INFINITY)) {
            mu_report_warning(
                verify->report, NULL, id,
                "constraint \"%.80s\": score %.40s is treated as %sINFINITY, "
                "which makes the constraint mandatory",
                id, score, number < 0 ? "-" : "");
        }
    }
}

/* Tells whether a preference says how strong it is, itself or in a part. */
static bool
has_strength(const struct mu_doc_element *constraint, enum mu_kind kind)
{
    const struct mu_doc_element *part = mu_doc_first(constraint);

    if ((kind != MU_KIND_COLOCATION && kind != MU_KIND_LOCATION) ||
        mu_doc_get(constraint, "score")) {
        return true;
    }
    while (part && !mu_doc_get(part, "score") && !mu_doc_get(part, "id-ref") &&
           !(kind == MU_KIND_LOCATION && mu_doc_get(part, "score-attribute"))) {
        part = mu_doc_next(part);
    }
    return part != NULL;
}

static void
constraint_check(struct verify *verify, struct mu_doc_element *constraint)
{
    static const char *const references[] = {"rsc", "with-rsc", "first",
                                             "then"};
    const char *id = mu_doc_get(constraint, "id");
    const char *node = mu_doc_get(constraint, "node");
    enum mu_kind kind = mu_kinds_of(constraint);
    size_t count = 0;
    const struct mu_doc_element *set = mu_doc_first(constraint);

    for (size_t i = 0; i < sizeof(references) / sizeof(references[0]); i++) {
        const char *reference = mu_doc_get(constraint, references[i]);

        if (reference) {
            count++;
            member_check(verify, constraint, reference);
        }
    }
    for (; set; set = mu_doc_next(set)) {
        const struct mu_doc_element *member =
            mu_doc_is(set, "resource_set") ? mu_doc_first(set) : NULL;

        for (; member; member = mu_doc_next(member)) {
            count++;
        }
    }
    if (node) {
        node_check(verify, constraint, node);
    }
    expressions_check(verify, constraint);
    strength_check(verify, constraint);
    if (!has_strength(constraint, kind)) {
        mu_report_warning(verify->report, NULL, id,
                          "constraint \"%.80s\" has no effect, because it has "
                          "no score",
                          id);
    }
    if ((kind == MU_KIND_COLOCATION || kind == MU_KIND_ORDER) && count < 2) {
        mu_report_warning(verify->report, NULL, id,
                          "constraint \"%.80s\" has no effect, because it "
                          "refers to only one resource",
                          id);
    }
}

static void
fencing_check(struct verify *verify, const struct mu_doc_element *topology)
{
    MU_DOC_FOREACH (level, topology) {
        const char *target = mu_doc_get(level, "target");

        if (target) {
            node_check(verify, topology, target);
        }
    }
}

/* A value check knows no object: in a statement, the position of the word says enough. */
static void
values_check(struct verify *verify, enum mu_kind kind, struct mu_doc_element *object)
{
    struct mu_report *report = verify->report;
    const char *id = mu_doc_get(object, "id");
    size_t first = report->count;

    verify->is_wrong |= mu_values_check(report, kind, object) < 0;
    for (size_t i = first; id && i < report->count; i++) {
        report->items[i].object = mu_arena_strdup(report->arena, id);
        report->items[i].message =
            mu_text_make(report->arena, "%s: %s", verify->subject, report->items[i].message);
    }
}

/* Returns how a message refers to 'object': resource "web". */
static const char *
subject_make(struct mu_arena *arena, enum mu_kind kind, const struct mu_doc_element *object)
{
    const char *name = mu_kinds_name_of(object);
    const char *noun = mu_kinds_is_resource(kind)     ? "resource"
                       : mu_kinds_is_constraint(kind) ? "constraint"
                       : kind == MU_KIND_TEMPLATE     ? "template"
                       : kind == MU_KIND_NONE         ? "object"
                                                      : mu_kinds_info(kind)->keyword;

    if (name && strcmp(name, "cib-bootstrap-options") == 0) {
        return "cluster properties";
    }
    if (!name || kind == MU_KIND_FENCING) {
        return noun;
    }
    return mu_text_make(arena, "%s%s \"%.80s\"", noun, mu_kinds_is_options(kind) ? " set" : "",
                        name);
}

static void
object_check(struct verify *verify, struct mu_doc_element *object)
{
    enum mu_kind kind = mu_kinds_of(object);
    size_t first = verify->report->count;

    verify->subject = subject_make(&verify->arena, kind, object);
    verify->is_wrong |= mu_refs_check(&verify->workspace, object) < 0;
    values_check(verify, kind, object);
    sets_check(verify, object);
    utilization_check(verify, object);
    mu_load_check_rules(object, verify->subject, verify->report);
    if (kind == MU_KIND_PRIMITIVE || kind == MU_KIND_GROUP) {
        clone_options_check(verify, object);
    }
    if (mu_kinds_is_resource(kind)) {
        resource_name_check(verify, object);
    }
    if (kind == MU_KIND_NODE) {
        node_attributes_check(verify, object);
    }
    if (kind == MU_KIND_PRIMITIVE || kind == MU_KIND_TEMPLATE) {
        primitive_check(verify, object);
    } else if (mu_kinds_is_container(kind)) {
        meta_check(verify, object, MU_SCOPE_RESOURCE);
        misplaced_check(verify, object);
    } else if (mu_kinds_is_constraint(kind)) {
        constraint_check(verify, object);
    } else if (kind == MU_KIND_FENCING) {
        fencing_check(verify, object);
    } else if (kind == MU_KIND_ALERT) {
        verify->is_wrong |= mu_alert_check(object, verify->options->program, verify->report) < 0;
    } else if (mu_kinds_is_options(kind)) {
        meta_check(verify, object,
                   kind == MU_KIND_PROPERTY      ? MU_SCOPE_CLUSTER
                   : kind == MU_KIND_OP_DEFAULTS ? MU_SCOPE_OPERATION
                                                 : MU_SCOPE_RESOURCE);
    }
    for (size_t i = first; i < verify->report->count; i++) {
        struct mu_diagnostic *one = &verify->report->items[i];

        if (!one->object) {
            one->object = mu_arena_strdup(verify->report->arena, mu_kinds_name_of(object));
        }
    }
}

static void
unique_check(struct verify *verify, const struct mu_doc_element *primitive,
             const char *name, struct mu_index *values, struct owners *owners)
{
    const char *value = parameter_get(verify, primitive, name);
    const char *type = mu_doc_get(agent_source(verify, primitive), "type");
    const struct mu_doc_element *owner;
    const char *key;

    if (!value || !*value) {
        return;
    }
    key = mu_text_make(&verify->arena, "%s %s %s", type, name, value);
    if (mu_index_add(values, key, (uint32_t)owners->count)) {
        *mu_vec_add(&verify->arena, owners) = primitive;
        return;
    }
    owner = owners->items[mu_index_find(values, key)];
    if (is_wanted(verify, primitive) || is_wanted(verify, owner)) {
        mu_report_warning(verify->report, NULL, mu_doc_get(primitive, "id"),
                          "resources \"%.80s\" and \"%.80s\" both have "
                          "%s=%.80s, but this parameter should be unique",
                          mu_doc_get(owner, "id"), mu_doc_get(primitive, "id"),
                          name, value);
    }
}

/* Reports resources of one agent that share a value which should be unique.
 * An index keeps this from comparing each with each. */
static void
uniques_check(struct verify *verify)
{
    struct owners owners = {0};
    struct mu_index values;
    struct mu_doc_element *object = NULL;

    mu_index_init(&values, &verify->arena);
    while ((object = mu_workspace_next(&verify->workspace, object))) {
        const struct mu_verify_agent *agent =
            mu_doc_is(object, "primitive") ? agent_of(verify, object) : NULL;

        for (size_t i = 0; agent && i < agent->parameters_count; i++) {
            if (agent->parameters[i].is_unique) {
                unique_check(verify, object, agent->parameters[i].name, &values,
                             &owners);
            }
        }
    }
}

/* Returns the value of an option of the cluster, by either name, or null. */
static const char *
property_get(const struct verify *verify, const char *name)
{
    struct mu_doc_element *properties =
        mu_workspace_section_find(&verify->workspace, "crm_config");
    const char *value = NULL;

    MU_DOC_FOREACH (set, properties) {
        const struct mu_doc_element *pair = mu_values_find(set, name);

        value = pair ? mu_doc_get(pair, "value") : value;
    }
    return value;
}

/* Returns the first object of 'kind' that has utilization, or null. */
static const struct mu_doc_element *
utilization_find(const struct verify *verify, enum mu_kind kind)
{
    struct mu_doc_element *object = NULL;

    while ((object = mu_workspace_next(&verify->workspace, object))) {
        const struct mu_doc_element *set =
            mu_doc_first_named(object, "utilization");

        if (mu_kinds_of(object) == kind && set && mu_doc_first(set)) {
            return object;
        }
    }
    return NULL;
}

/* What resources need is counted only when the cluster is told to. Some agents
 * write down what theirs need: it is meant when that of nodes is there, too. */
static void
placement_check(const struct verify *verify)
{
    const char *strategy = property_get(verify, "placement-strategy");
    const struct mu_doc_element *resource =
        utilization_find(verify, MU_KIND_PRIMITIVE);

    if (resource && utilization_find(verify, MU_KIND_NODE) &&
        (!strategy || strcmp(strategy, "default") == 0)) {
        const char *id = mu_doc_get(resource, "id");

        mu_report_warning(verify->report, NULL, id,
                          "resource \"%.80s\": utilization has no effect while "
                          "placement-strategy is \"default\"; set "
                          "placement-strategy=balanced",
                          id);
    }
}

/* Tells whether an option is set to something that starts resources without a
 * fence device, as if watchdogs fenced. */
static bool
relies_on_watchdog(const struct verify *verify, const char *name)
{
    const char *value = property_get(verify, name);

    return value && mu_option_effect(mu_option_find(MU_SCOPE_CLUSTER, name),
                                     value) != MU_OPTION_IS_OBEYED;
}

/* What is missing in the configuration as a whole. */
static void
cluster_check(struct verify *verify)
{
    struct mu_doc_element *object = NULL;
    const char *fencing = property_get(verify, "fencing-enabled");
    bool has_device = false;
    bool has_primitive = false;
    bool is_enabled = true;

    placement_check(verify);
    while ((object = mu_workspace_next(&verify->workspace, object))) {
        const char *class = mu_doc_get(object, "class");

        has_primitive |= mu_kinds_of(object) == MU_KIND_PRIMITIVE;
        has_device |= class && strcmp(class, "stonith") == 0;
    }
    if (fencing && mu_text_parse_bool(fencing, &is_enabled) < 0) {
        is_enabled = true; /* It is reported as a value. */
    }
    if (!is_enabled) {
        mu_report_warning(verify->report, NULL, NULL,
                          "fencing is disabled (fencing-enabled=false): a lost "
                          "node might still run resources that are started "
                          "elsewhere, which can corrupt data");
    } else if (has_primitive && !has_device && !verify->is_self_fencing &&
               !verify->is_all_stateless) {
        bool starts = relies_on_watchdog(verify, "have-watchdog");

        mu_report_warning(
            verify->report, NULL, NULL,
            starts ? "no fence device is configured: the resources of a lost "
                     "node are not recovered until an administrator confirms "
                     "that the node is off"
                   : "no fence device is configured: no resource starts until "
                     "you add one or set fencing-enabled=false");
    }
}

int
mu_verify_config(const struct mu_doc *cib,
                 const struct mu_verify_options *options,
                 struct mu_report *report)
{
    struct verify verify = {.options = options, .report = report, .cib = cib};
    struct mu_doc_element *object = NULL;
    int r;

    mu_assert(report->arena);
    mu_arena_init(&verify.arena, SIZE_MAX);
    if (options->roles == MU_VERIFY_ROLES_ONLY) {
        const struct mu_config *config;

        if (mu_config_read(&verify.arena, cib, MU_CONFIG_STRICT, &config, NULL) == 0) {
            mu_role_check(config, options->now_ms, report);
        }
        mu_arena_done(&verify.arena);
        return 0;
    }
    r = mu_workspace_open(&verify.workspace, &verify.arena, cib, report);
    while (r == 0 && (object = mu_workspace_next(&verify.workspace, object))) {
        if (is_wanted(&verify, object)) {
            object_check(&verify, object);
        }
    }
    if (r == 0) {
        uniques_check(&verify);
        meaning_check(&verify, cib);
    }
    if (r == 0 && !options->names) {
        cluster_check(&verify);
    }
    mu_workspace_close(&verify.workspace);
    mu_arena_done(&verify.arena);
    return r < 0 || verify.is_wrong ? -EBADMSG : 0;
}
