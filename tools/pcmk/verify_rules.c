/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "base/value.h"
#include "cib/cib_request.h"
#include "model/names.h"
#include "model/option.h"
#include "tools/common/cli/output.h"
#include "tools/common/config/xml.h"
#include "tools/pcmk/dialect.h"
#include "tools/pcmk/result.h"
#include "tools/pcmk/verify.h"

#define ERROR(check, ...) mu_pcmk_verify_report_finding((check)->findings, true, __VA_ARGS__)
#define WARNING(check, ...) mu_pcmk_verify_report_finding((check)->findings, false, __VA_ARGS__)
#define DEPRECATED "deprecated and will be removed in a future release"

struct check {
    struct mu_pcmk_findings *findings;
    const struct mu_doc *cib;
    bool is_fencing;
    bool has_device;
    bool has_order_score; /* It is reported once. */
};

void
mu_pcmk_verify_report_finding(struct mu_pcmk_findings *findings, bool is_error, const char *origin,
                              const char *format, ...)
{
    va_list args;

    findings->has_error |= is_error;
    findings->has_warning |= !is_error;
    if (mu_pcmk_is_v3() && (findings->verbosity > 0 || mu_pcmk_result_wants_xml())) {
        va_start(args, format);
        mu_pcmk_result_error_unprefixed(findings->tool, "%s: %s", is_error ? "error" : "warning",
                                        mu_text_vmake(findings->arena, format, args));
        va_end(args);
        return;
    }
    if (findings->verbosity < (is_error ? 1U : 2U)) {
        return;
    }
    va_start(args, format);
    (void)fprintf(stderr, "(%s) \t%s: ", origin, is_error ? "error" : "warning");
    mu_output_write(stderr, mu_text_vmake(findings->arena, format, args));
    (void)fputc('\n', stderr);
    va_end(args);
}

/* Returns the first value of 'name' in the sets of 'owner' that have no rule.
 */
static const char *
nvpair_value(const struct mu_doc_element *owner, const char *set_name, const char *name)
{
    return mu_doc_get(mu_xml_find_pair(owner, set_name, name), "value");
}

static const char *
property_get(const struct check *check, const char *name)
{
    return nvpair_value(mu_cib_request_find_section(check->cib, "crm_config"),
                        "cluster_property_set", name);
}

static bool
equals_ignoring_case(const char *text, const char *word)
{
    return text && mu_text_casecmp(text, word) == 0;
}

static void
properties_check(struct check *check)
{
    for (const struct mu_option *option = mu_option_next(MU_SCOPE_CLUSTER, NULL); option;
         option = mu_option_next(MU_SCOPE_CLUSTER, option)) {
        const char *name = option->old_name && property_get(check, option->old_name)
                               ? option->old_name
                               : option->name;
        const char *value = property_get(check, name);

        if (value && option->type != MU_OPTION_SCORE &&
            mu_option_judge(option, value, check->findings->arena)) {
            ERROR(check, "cluster_option_value",
                  "Using default value for cluster option '%s' because '%s' is "
                  "invalid",
                  name, value);
        }
    }
    check->is_fencing = mu_value_bool(property_get(check, "stonith-enabled"), true);
    check->has_device = mu_value_bool(property_get(check, "have-watchdog"), false) ||
                        mu_value_bool(property_get(check, "self-fencing"), false);
    if (equals_ignoring_case(property_get(check, "stonith-action"), "poweroff")) {
        WARNING(check, "unpack_config",
                "Support for stonith-action of 'poweroff' is " DEPRECATED " (use 'off' instead)");
    }
    if (mu_value_bool(property_get(check, "remove-after-stop"), false)) {
        WARNING(check, "unpack_config",
                "Support for the remove-after-stop cluster property "
                "is " DEPRECATED);
    }
}

static void
node_check(struct check *check, const struct mu_doc_element *node)
{
    const char *name = mu_doc_get(node, "uname");

    if (name && mu_doc_first_with(mu_doc_parent(node), "node", "uname", name) != node) {
        WARNING(check, "pe_create_node", "More than one node entry has name '%s'", name);
    }
    if (name && equals_ignoring_case(mu_doc_get(node, "type"), "ping")) {
        WARNING(check, "pe_create_node",
                "Support for nodes of type 'ping' (such as %s) is " DEPRECATED, name);
    }
}

static bool
is_promotable(const struct mu_doc_element *resource)
{
    for (; resource; resource = mu_doc_parent(resource)) {
        if (mu_doc_is(resource, "master") || mu_doc_is(resource, "bundle") ||
            mu_value_bool(nvpair_value(resource, "meta_attributes", "promotable"), false)) {
            return true;
        }
    }
    return false;
}

static void
resource_check(struct check *check, const struct mu_doc_element *resource, const char *id)
{
    const char *role = nvpair_value(resource, "meta_attributes", "target-role");
    const char *requires = nvpair_value(resource, "meta_attributes", "requires");
    const char *template = mu_doc_get(resource, "template");
    const struct mu_doc_element *agent =
        template ? mu_doc_find(mu_doc_root(check->cib), template) : resource;
    enum mu_role parsed;

    check->has_device |= agent && equals_ignoring_case(mu_doc_get(agent, "class"), "stonith");
    if (nvpair_value(resource, "meta_attributes", "restart-type")) {
        WARNING(check, "pe__unpack_resource", "Support for restart-type is " DEPRECATED);
    }
    if (equals_ignoring_case(requires, "fencing") && !check->is_fencing) {
        WARNING(check, "unpack_requires", "%s requires fencing but fencing is disabled", id);
    } else if (equals_ignoring_case(requires, "unfencing") && !check->is_fencing) {
        WARNING(check, "unpack_requires",
                "Resetting \"requires\" for %s to \"quorum\" because fencing "
                "is disabled",
                id);
    } else if (requires && !mu_names_is_among(requires, "nothing quorum fencing unfencing")) {
        ERROR(check, "unpack_requires",
              "Resetting 'requires' for %s to '%s' because '%s' is not valid", id,
              check->is_fencing ? "fencing" : "quorum", requires);
    }
    if (role && !equals_ignoring_case(role, "default") && !mu_names_parse_role(role, &parsed)) {
        ERROR(check, "text2role", "Unknown role: %s", role);
        ERROR(check, "get_target_role", "Ignoring 'target-role' for %s because '%s' is not valid",
              id, role);
    }
    if (role && mu_names_is_among(role, "Master Slave Promoted Unpromoted") &&
        !is_promotable(resource)) {
        ERROR(check, "get_target_role",
              "Ignoring 'target-role' for %s because '%s' only makes sense for "
              "promotable clones",
              id, role);
    }
}

static void
constraint_check(struct check *check, const struct mu_doc_element *constraint, const char *id)
{
    const char *ticket = mu_doc_get(constraint, "ticket");

    if (mu_doc_first_named(constraint, "lifetime")) {
        WARNING(check, "pcmk__unpack_constraints",
                "Support for 'lifetime' attribute (in %s) is deprecated (the "
                "rules it "
                "contains should instead be direct descendents of the "
                "constraint object)",
                id);
    }
    if (mu_doc_is(constraint, "rsc_order") && mu_doc_get(constraint, "score") &&
        !check->has_order_score) {
        check->has_order_score = true;
        WARNING(check, "get_ordering_type",
                "Support for 'score' in rsc_order is " DEPRECATED " (use 'kind' instead)");
    }
    if (equals_ignoring_case(mu_doc_get(constraint, "kind"), "Serialize") &&
        mu_value_bool(mu_doc_get(constraint, "symmetrical"), false)) {
        WARNING(check, "get_ordering_symmetry",
                "Ignoring symmetrical for '%s' because not valid with kind of "
                "'Serialize'",
                id);
    }
    if (ticket && equals_ignoring_case(mu_doc_get(constraint, "loss-policy"), "fence") &&
        !check->is_fencing) {
        ERROR(check, "rsc_ticket_new",
              "Resetting 'loss-policy' for ticket '%s' to 'stop' because "
              "fencing is not "
              "configured",
              ticket);
    }
}

static void
op_check(struct check *check, const struct mu_doc_element *op, const char *id)
{
    const char *name = mu_doc_get(op, "name");
    int64_t interval = mu_value_duration_ms(mu_doc_get(op, "interval"), 0);

    if (!name || interval == 0) {
        return;
    }
    for (const struct mu_doc_element *one = mu_doc_first(mu_doc_parent(op)); one != op;
         one = mu_doc_next(one)) {
        if (equals_ignoring_case(mu_doc_get(one, "name"), name) && mu_doc_get(one, "id") &&
            mu_value_duration_ms(mu_doc_get(one, "interval"), 0) == interval) {
            ERROR(check, "is_op_dup",
                  "Operation %s is duplicate of %s (do not use same name and "
                  "interval "
                  "combination more than once per resource)",
                  id, mu_doc_get(one, "id"));
            return;
        }
    }
    if (mu_names_is_among(name, "start stop promote demote reload-agent migrate_to "
                                "migrate_from")) {
        ERROR(check, "is_recurring_history", "Ignoring %s because %s action cannot be recurring",
              id, name);
    }
}

static void
node_state_check(struct check *check, const struct mu_doc_element *state, const char *id)
{
    const struct mu_doc_element *nodes = mu_cib_request_find_section(check->cib, "nodes");
    const char *name = mu_doc_get(state, "uname");

    if (!mu_pcmk_is_v3() && nodes && name && !mu_doc_get(state, "remote_node") &&
        !mu_doc_first_with(nodes, "node", "id", id) &&
        !mu_doc_first_with(nodes, "node", "uname", name)) {
        WARNING(check, "unpack_node_state",
                "Ignoring recorded node state for '%s' because it is no longer "
                "in the "
                "configuration",
                name);
    }
}

static void
elements_visit(struct check *check, const char *section, const char *names,
               void (*visit)(struct check *, const struct mu_doc_element *, const char *))
{
    const struct mu_doc_element *top = mu_cib_request_find_section(check->cib, section);

    MU_DOC_FOREACH_IN_TREE(one, top)
    {
        if (mu_doc_get(one, "id") && mu_names_is_among(mu_doc_name(one), names)) {
            visit(check, one, mu_doc_get(one, "id"));
        }
    }
}

void
mu_pcmk_verify_rules(struct mu_pcmk_findings *findings, const struct mu_doc *cib)
{
    const struct mu_doc_element *nodes = mu_cib_request_find_section(cib, "nodes");
    struct check check = {.findings = findings, .cib = cib};

    properties_check(&check);
    MU_DOC_FOREACH(node, nodes)
    {
        node_check(&check, node);
    }
    elements_visit(&check, "resources", "primitive group clone master", resource_check);
    if (check.is_fencing && !check.has_device) {
        ERROR(&check, "unpack_resources",
              "Resource start-up disabled since no STONITH resources have been "
              "defined");
        ERROR(&check, "unpack_resources",
              "Either configure some or disable STONITH with the "
              "stonith-enabled option");
        ERROR(&check, "unpack_resources",
              "NOTE: Clusters with shared data need STONITH to ensure data "
              "integrity");
    }
    elements_visit(&check, "status", "node_state", node_state_check);
    elements_visit(&check, "constraints", "rsc_location rsc_colocation rsc_order rsc_ticket",
                   constraint_check);
    elements_visit(&check, "resources", "op", op_check);
}
