/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "adopt/cib_review.h"

#include "base/array.h"
#include "base/index.h"
#include "base/limits.h"
#include "base/value.h"
#include "cib/cib_request.h"
#include "doc/doc_query.h"
#include "model/cib_pacemaker3.h"
#include "model/names.h"
#include "model/option.h"
#include "model/override.h"
#include "model/params.h"
#include "model/unit_name.h"

enum { PACEMAKER_TIMEOUT_MS = 20000, UNIT_NAME_SIZE = 256 };

/* The meta attributes that Pacemaker 2.1.5 and 3.0 read. Neither lists all of them. */
static const char PACEMAKER_META[] =
    "priority critical target-role is-managed maintenance resource-stickiness requires provides "
    "migration-threshold failure-timeout multiple-active allow-migrate allow-unhealthy-nodes "
    "clone-max clone-node-max clone-min globally-unique notify ordered collocated interleave "
    "promotable promoted-max promoted-node-max master-max master-node-max container "
    "container-attribute-target remote-node remote-addr remote-port remote-connect-timeout "
    "remote-allow-migrate";

/* Options that are only records for tools and administrators. */
static const char RECORDS[] =
    "description unit-was-enabled former-unit last-lrm-refresh dc-version "
    "cluster-infrastructure cluster-name have-watchdog";

/* What takes the place of Muster's own options, by the start of their names. */
static const struct mu_pair replacements[] = {
    {"self-fencing", "use sbd with stonith-watchdog-timeout, or a fence device"},
    {"fencing-watchdog-timeout", "rename the property to stonith-watchdog-timeout"},
    {"fencing-check-interval", "give each fence device a monitor"},
    {"failure-backoff", "set failure-timeout, or a ban after failures lasts until a cleanup"},
    {"health-check", "use an agent whose monitor tests the service"},
    {"stateless", "expect the recovery to wait for fencing, or set requires=quorum"},
    {"exclusive-unit", "add a monitor with role=Stopped"},
    {"balance", "use utilization and placement-strategy"},
    {"job-", "let the jobs finish first; see \"muster job list\""},
    {"events", "filter with the alert's select, or in its agent"},
    {"min-severity", "filter with the alert's select, or in its agent"},
    {"enabled", "delete the alert or the recipient"},
    {"remote-key-salt", "give the remote node Pacemaker's daemon and /etc/pacemaker/authkey"},
    {"", "there is no equivalent, so check that you can do without it"},
};

static bool
has_prefix(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

static const struct mu_doc_element *
configuration_get(const struct mu_doc *cib)
{
    return mu_doc_first_named(mu_doc_root(cib), "configuration");
}

/* Returns the object that contains 'element', as a message names it. */
static const char *
owner_describe(struct mu_arena *arena, const struct mu_doc_element *element)
{
    static const struct mu_pair kinds[] = {
        {"primitive group clone master bundle template", "resource"},
        {"rsc_location rsc_colocation rsc_order rsc_ticket", "constraint"},
        {"cluster_property_set", "property set"},
        {"alert", "alert"},
        {"node", "node"},
    };

    for (; !mu_doc_is(mu_doc_parent(element), "configuration"); element = mu_doc_parent(element)) {
        for (const struct mu_pair *kind = kinds; kind < kinds + MU_COUNT(kinds); kind++) {
            if (mu_names_is_among(mu_doc_name(element), kind->name)) {
                return mu_text_make(
                    arena, "%s \"%s\"", kind->value,
                    mu_doc_get_or(element, "uname", mu_doc_get_or(element, "id", "")));
            }
        }
    }
    return mu_doc_name(element);
}

/* ---- Options ------------------------------------------------------------- */

void
mu_cib_review_add_options(struct mu_arena *arena, const char *metadata,
                          struct mu_cib_review_pacemaker *pacemaker)
{
    struct mu_errbuf err = {0};
    struct mu_doc *doc = NULL;

    if (mu_doc_parse((struct mu_span){(const unsigned char *)metadata, strlen(metadata)}, &doc,
                     &err)) {
        return;
    }
    MU_DOC_FOREACH_IN_TREE(one, mu_doc_root(doc))
    {
        if (mu_doc_is(one, "content") && mu_doc_is(mu_doc_parent(one), "parameter")) {
            *mu_vec_add(arena, &pacemaker->options) = (struct mu_pair){
                mu_arena_strdup(arena, mu_doc_get_or(mu_doc_parent(one), "name", "")),
                mu_arena_strdup(arena, mu_doc_get_or(one, "default", ""))};
        }
    }
    mu_doc_free(doc);
}

static bool
is_default(const struct mu_option *option, const char *value)
{
    const char *own = option->default_value;
    int64_t own_ms;
    int64_t ms;

    if (own && option->type == MU_OPTION_BOOL) {
        return mu_value_bool(own, false) == mu_value_bool(value, false);
    }
    return mu_text_equal_or_null(own, value) ||
           (own && mu_text_parse_duration(own, &own_ms) == 0 &&
            mu_text_parse_duration(value, &ms) == 0 && own_ms == ms);
}

static bool
has_effect_in_muster(enum mu_option_scope scope, const struct mu_doc_element *pair)
{
    const struct mu_option *option = mu_option_find(scope, mu_doc_get(pair, "name"));

    return option && mu_option_is_obeyed(option) && !mu_names_is_among(option->name, RECORDS) &&
           !is_default(option, mu_doc_get_or(pair, "value", ""));
}

static void
muster_option_report(struct mu_review *review, const struct mu_doc_element *pair)
{
    const char *owner = owner_describe(review->arena, pair);
    const char *name = mu_doc_get(pair, "name");
    const struct mu_pair *replacement = replacements;

    while (!has_prefix(name, replacement->name)) {
        replacement++;
    }
    if (review->is_back) {
        mu_review_warn(review, "%s: %s will have no effect: only Muster obeys the option; %s",
                       owner, name, replacement->value);
    } else {
        mu_review_warn(review,
                       "%s: %s will take effect: Pacemaker ignores the option, but Muster obeys "
                       "it; remove the option if you do not want that",
                       owner, name);
    }
}

static void
unknown_option_report(struct mu_review *review, enum mu_option_scope scope,
                      const struct mu_doc_element *pair)
{
    if (!review->is_back && !mu_option_find(scope, mu_doc_get(pair, "name"))) {
        mu_review_warn(review,
                       "%s: %s will have no effect on the cluster: unknown option; see "
                       "muster-properties(7) for a replacement",
                       owner_describe(review->arena, pair), mu_doc_get(pair, "name"));
    }
}

/* Pacemaker obeys "enabled" in an alert since 2.1.6. */
static bool
is_alert_switch_ignored(const struct mu_doc_element *pair,
                        const struct mu_cib_review_pacemaker *pacemaker)
{
    return mu_doc_attribute_equals(pair, "name", "enabled") &&
           !mu_value_bool(mu_doc_get(pair, "value"), true) && pacemaker->features &&
           mu_text_natural_cmp(pacemaker->features, "Pacemaker 2.1.6") < 0;
}

static void
pair_review(struct mu_review *review, const struct mu_doc_element *pair,
            const struct mu_cib_review_pacemaker *pacemaker)
{
    const char *name = mu_doc_get(pair, "name");
    const struct mu_doc_element *set = mu_doc_parent(pair);
    const struct mu_doc_element *owner = mu_doc_parent(set);
    bool is_muster_only = false;

    if (mu_doc_is(set, "cluster_property_set")) {
        if (mu_pair_find(pacemaker->options.items, (uint32_t)pacemaker->options.count, name)) {
            unknown_option_report(review, MU_SCOPE_CLUSTER, pair);
        } else if (pacemaker->options.count > 0) {
            is_muster_only =
                has_effect_in_muster(MU_SCOPE_CLUSTER, pair) || has_prefix(name, "job-queue-");
        }
    } else if (!mu_doc_is(set, "meta_attributes")) {
        if (has_prefix(name, "pcmk_") && mu_doc_get(owner, "template")) {
            unknown_option_report(review, MU_SCOPE_DEVICE, pair);
        }
    } else if (mu_doc_is(owner, "op")) {
        unknown_option_report(review, MU_SCOPE_OPERATION, pair);
    } else if (mu_names_is_among(mu_doc_name(owner), "alert recipient")) {
        is_muster_only = mu_names_is_among(name, "events min-severity") ||
                         is_alert_switch_ignored(pair, pacemaker);
    } else {
        is_muster_only = !mu_names_is_among(name, PACEMAKER_META) &&
                         has_effect_in_muster(MU_SCOPE_RESOURCE, pair);
    }
    if (is_muster_only) {
        muster_option_report(review, pair);
    }
}

static void
default_review(struct mu_review *review, const struct mu_doc *cib, const struct mu_pair *theirs)
{
    const struct mu_option *option = mu_option_find(MU_SCOPE_CLUSTER, theirs->name);
    const struct mu_doc_element *properties = mu_cib_request_find_section(cib, "crm_config");
    const char *old;

    if (!option || !option->default_value || *theirs->value == '\0' ||
        mu_names_is_among(option->name, RECORDS) || is_default(option, theirs->value) ||
        mu_option_effect(option, theirs->value) == MU_OPTION_IS_MOOT) {
        return;
    }
    MU_DOC_FOREACH_IN_TREE(one, properties)
    {
        if (mu_option_is(option, mu_doc_get_or(one, "name", ""))) {
            return;
        }
    }
    old = review->is_back ? option->default_value : theirs->value;
    mu_review_warn(review, "the default of property %s will change from %s to %s; %s", theirs->name,
                   old, review->is_back ? theirs->value : option->default_value,
                   review->is_back || mu_option_is_obeyed(option)
                       ? "set the property to keep the value"
                       : option->help);
}

/* ---- To Muster ----------------------------------------------------------- */

/* Only <configuration> is handed over. */
static void
root_review(struct mu_review *review, const struct mu_doc_element *root)
{
    static const char generated[] =
        "validate-with crm_feature_set admin_epoch epoch num_updates cib-last-written have-quorum "
        "dc-uuid update-origin update-client update-user execution-date no-quorum-panic";

    for (unsigned i = 0; i < mu_doc_attributes_count(root); i++) {
        const char *name = mu_doc_attribute_name(root, i);

        if (!mu_names_is_among(name, generated)) {
            mu_review_warn(review, "attribute %s of <cib> will have no effect: %s", name,
                           has_prefix(name, "remote-")
                               ? "musterd has no port for remote administration; use ssh or "
                                 "muster-web(8)"
                               : "Muster does not store it; check that you can do without it");
        }
    }
}

/* Returns what Muster accepts in 'element' but ignores, with the remedy; or null. */
static const char *
pacemaker_feature_find(const struct mu_doc_element *element)
{
    for (unsigned i = 0; i < mu_doc_attributes_count(element); i++) {
        if (mu_names_is_among(mu_doc_attribute_name(element, i),
                              "rsc-instance with-rsc-instance first-instance then-instance")) {
            return "the constraint will apply to the whole clone, not to one instance; use "
                   "separate primitives";
        }
    }
    if (mu_doc_is(element, "expression") && mu_doc_get(element, "attribute") &&
        mu_names_is_among(mu_doc_get(element, "attribute"), "#feature-set #ra-version")) {
        return "Muster sets neither #feature-set nor #ra-version; test a node attribute of your own";
    }
    return NULL;
}

/* ---- To Pacemaker -------------------------------------------------------- */

/* Returns why 'element' does not work under Pacemaker, with the remedy; or null. */
static const char *
muster_feature_find(const struct mu_doc_element *element,
                    const struct mu_cib_review_pacemaker *pacemaker)
{
    if (mu_doc_attribute_equals(element, "provider", "muster") &&
        !mu_doc_is(element, "rsc_expression")) {
        return mu_names_is_among(mu_doc_get_or(element, "type", ""), "ip ping diskfree")
                   ? "the agent is part of Muster; keep the package, or use another agent"
                   : "the agent does not work without musterd; replace or delete the resource "
                     "first";
    }
    if (mu_doc_is(element, "alert") && strstr(mu_doc_get_or(element, "path", ""), "/muster/")) {
        return "the agent is part of Muster, and will get single events instead of incidents; "
               "keep the package, or use another agent";
    }
    if (mu_doc_is(element, "expression") &&
        has_prefix(mu_doc_get_or(element, "attribute", ""), "#load-")) {
        return "Pacemaker does not set the #load attributes; use ocf:pacemaker:HealthCPU or "
               "ocf:pacemaker:SysInfo";
    }
    if (mu_doc_attribute_equals(element, "value", "lrm://") && pacemaker->features &&
        !strstr(pacemaker->features, "cibsecrets")) {
        return "the installed Pacemaker does not support cibsecret; run \"cibsecret unstash\" "
               "for each secret parameter first";
    }
    return NULL;
}

static void
timeouts_review(struct mu_review *review, const struct mu_params_context *context)
{
    static const char *const actions[] = {"stop", "start", "monitor", "promote", "demote"};
    const struct mu_config_resource *resource = &context->config->resources[context->resource];
    struct mu_text_buffer list;

    mu_text_buffer_init(&list, review->arena);
    for (size_t i = 0; i < MU_COUNT(actions); i++) {
        struct mu_params params;

        mu_params_resolve_values(review->arena, context, actions[i], 0, &params);
        if (!params.is_timeout_set && params.timeout_ms > PACEMAKER_TIMEOUT_MS) {
            mu_text_buffer_add(&list, "%s%s %lld s", list.data ? ", " : "", actions[i],
                               (long long)(params.timeout_ms / 1000));
        }
    }
    if (list.data) {
        mu_review_warn(review,
                       "resource \"%s\": the default timeouts (%s) will fall to 20 s; set them on "
                       "the operations or in op_defaults",
                       resource->id, list.data);
    }
}

static void
behavior_review(struct mu_review *review, const struct mu_doc *cib, int64_t now_ms)
{
    struct mu_params_context context = {.now_ms = now_ms};
    struct mu_overrides overrides;

    if (mu_config_read(review->arena, cib, MU_CONFIG_LENIENT, &context.config, NULL)) {
        return;
    }
    for (; context.resource < context.config->resources_count; context.resource++) {
        const struct mu_config_resource *one = &context.config->resources[context.resource];

        if (one->kind == MU_RESOURCE_PRIMITIVE && !one->is_implied &&
            one->agent_class != MU_AGENT_FENCE) {
            timeouts_review(review, &context);
        }
    }
    overrides = mu_override_list(review->arena, context.config);
    for (uint32_t i = 0; i < overrides.count; i++) {
        if (overrides.items[i].is_once && overrides.items[i].id) {
            mu_review_warn(review,
                           "Pacemaker will not remove \"%s\" when its %s is complete; run "
                           "\"muster wait\" first",
                           overrides.items[i].id, mu_override_word(overrides.items[i].kind));
        }
    }
}

void
mu_cib_review_upgrade(struct mu_review *review, const struct mu_doc *before,
                      const struct mu_doc *after)
{
    struct mu_index ids;

    mu_index_init(&ids, review->arena);
    MU_DOC_FOREACH_IN_TREE(one, configuration_get(after))
    {
        (void)mu_index_add(&ids, mu_doc_get_or(one, "id", ""), 0);
    }
    MU_DOC_FOREACH_IN_TREE(one, configuration_get(before))
    {
        const char *id = mu_doc_get(one, "id");

        if (mu_doc_get(one, "moon")) {
            mu_review_warn(review, "%s: Pacemaker 3 will ignore the attribute moon; use dates",
                           owner_describe(review->arena, one));
        }
        /* Other elements are containers, which an upgrade can rename. */
        if (id && mu_index_find(&ids, id) == MU_INDEX_NONE &&
            mu_names_is_among(
                mu_doc_name(one),
                "nvpair expression date_expression op primitive bundle fencing-level")) {
            mu_review_warn(review,
                           "%s: %s \"%s\" will be removed: schema %s does not support it; check "
                           "that you can do without it",
                           owner_describe(review->arena, one), mu_doc_name(one),
                           mu_doc_get_or(one, "name", id),
                           mu_doc_get_or(mu_doc_root(after), "validate-with", ""));
        }
    }
}

/* ---- Both directions ----------------------------------------------------- */

/* Muster and Pacemaker 2.1.6 or later also place resources by the capacities in <status>. */
static void
status_review(struct mu_review *review, const struct mu_doc_element *root)
{
    MU_DOC_FOREACH_IN_TREE(one, root)
    {
        if (mu_doc_is(one, "utilization") && mu_doc_first(one) &&
            mu_doc_is(mu_doc_parent(one), "transient_attributes")) {
            mu_review_warn(
                review,
                "node \"%s\": its transient utilization will not be copied; set the values with \"crm_attribute --utilization --lifetime forever\"",
                mu_doc_get_or(mu_doc_parent(mu_doc_parent(one)), "uname", ""));
        }
    }
}

/* Names the settings that are neither in the CIB nor in the files of a cluster node. */
static void
unreachable_review(struct mu_review *review, const struct mu_doc_element *element)
{
    const char *type = mu_doc_get_or(element, "type", "");

    if (mu_config_is_connection(mu_doc_get(element, "provider"), type) ||
        (mu_doc_is(element, "nvpair") && mu_doc_attribute_equals(element, "name", "remote-node")) ||
        (mu_doc_is(element, "bundle") && mu_doc_first_named(element, "primitive"))) {
        mu_review_warn(
            review,
            "the settings on remote, guest and bundle nodes are neither checked nor copied; on each, compare the drop-ins and environment files in \"systemctl cat pacemaker_remote muster-remoted\", or check /etc/pacemaker/pcmk-init.env in its image");
    }
    if (mu_doc_attribute_equals(element, "class", "ocf") &&
        mu_names_is_among(type, "mariadb pgsqlms rabbitmq-server-ha")) {
        mu_review_warn(
            review,
            "%s: the private node attributes of its agent will not be copied, because they are not in the CIB; let any promotion or recovery finish first",
            owner_describe(review->arena, element));
    }
}

static bool
is_in_operation_meta(const struct mu_doc_element *expression)
{
    const struct mu_doc_element *set = mu_doc_parent(expression);

    while (mu_doc_is(set, "rule")) {
        set = mu_doc_parent(set);
    }
    return mu_doc_is(set, "meta_attributes") &&
           mu_names_is_among(mu_doc_name(mu_doc_parent(set)), "op op_defaults");
}

static bool
names_promoted_role(const struct mu_doc_element *element)
{
    MU_DOC_FOREACH_IN_TREE(one, element)
    {
        for (unsigned i = 0; i < mu_doc_attributes_count(one); i++) {
            if (strstr(mu_doc_attribute_name(one, i), "role") &&
                mu_names_is_among(mu_doc_attribute_value(one, i), "Promoted Master")) {
                return true;
            }
        }
    }
    return false;
}

/* Returns whether 'element' is an optional colocation with a promoted role, or makes a cloned
 * group promotable. */
static bool
affects_promotion_priority(const struct mu_doc_element *element)
{
    int32_t score = mu_value_score(mu_doc_get(element, "score"), 0);

    if (mu_doc_is(element, "rsc_colocation") && score > -MU_SCORE_INFINITY &&
        score < MU_SCORE_INFINITY) {
        return names_promoted_role(element);
    }
    return mu_doc_is(element, "nvpair") && mu_doc_attribute_equals(element, "name", "promotable") &&
           mu_value_bool(mu_doc_get(element, "value"), false) &&
           mu_doc_first_named(mu_doc_parent(mu_doc_parent(element)), "group");
}

/* Names the settings to which Pacemaker 3 gives another meaning than 2.1 and Muster do. */
static void
pacemaker3_review(struct mu_review *review, const struct mu_doc_element *element)
{
    const char *difference = NULL;

    if (mu_doc_is(element, "expression") && is_in_operation_meta(element)) {
        difference =
            "Muster tests node attributes in the rules of operations, but Pacemaker 3 does not; remove the expression";
    } else if (mu_doc_is(element, "date_spec") && mu_doc_get(element, "moon")) {
        difference = "Muster obeys the attribute moon, but Pacemaker 3 does not; use dates";
    } else if (affects_promotion_priority(element)) {
        difference =
            "Muster and Pacemaker 3 compute its promotion priority differently, so they can promote different nodes; compare the scores of \"crm_simulate -sL\"";
    }
    if (difference) {
        mu_review_warn(review, "%s: %s", owner_describe(review->arena, element), difference);
    }
}

void
mu_cib_review_run(struct mu_review *review, const struct mu_doc *cib,
                  const struct mu_cib_review_pacemaker *pacemaker, int64_t now_ms)
{
    MU_DOC_FOREACH_IN_TREE(one, configuration_get(cib))
    {
        const char *feature =
            review->is_back ? muster_feature_find(one, pacemaker) : pacemaker_feature_find(one);

        unreachable_review(review, one);
        if (mu_cib_pacemaker3_is_required(mu_doc_root(cib))) {
            pacemaker3_review(review, one);
        }
        if (feature) {
            mu_review_warn(review, "%s: %s", owner_describe(review->arena, one), feature);
            /* Without musterd, its supervisor cannot keep the database safe. */
            if (mu_doc_attribute_equals(one, "type", "postgresql")) {
                review->casualty = owner_describe(review->arena, one);
            }
        } else if (mu_doc_is(one, "nvpair") && mu_doc_get(one, "name")) {
            pair_review(review, one, pacemaker);
        }
    }
    for (size_t i = 0; i < pacemaker->options.count; i++) {
        default_review(review, cib, &pacemaker->options.items[i]);
    }
    if (pacemaker->options.count == 0) {
        mu_review_warn(review, "cannot compare the cluster properties: Pacemaker did not list its "
                               "options; compare its manual with muster-properties(7)");
    }
    if (review->is_back) {
        behavior_review(review, cib, now_ms);
    } else {
        root_review(review, mu_doc_root(cib));
    }
    status_review(review, mu_doc_root(cib));
}

const char *
mu_cib_review_list_units(struct mu_arena *arena, const struct mu_doc *cib)
{
    struct mu_text_buffer list;
    char unit[UNIT_NAME_SIZE];

    mu_text_buffer_init(&list, arena);
    MU_DOC_FOREACH_IN_TREE(one, configuration_get(cib))
    {
        if (mu_names_is_among(mu_doc_get_or(one, "class", "ocf"), "systemd service") &&
            mu_unit_name_make(mu_doc_get_or(one, "type", ""), unit, sizeof(unit)) == 0) {
            mu_text_buffer_add(&list, "%s%s", list.data ? " " : "", unit);
        }
    }
    return list.data ? list.data : "";
}
