/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads and writes the group of a protected service. An update changes single attributes, so it
 * keeps what an administrator has added to the group. */

#include "base/array.h"
#include "base/ip.h"
#include "base/limits.h"
#include "crm/crm.h"
#include "crm/edit.h"
#include "model/advice.h"
#include "model/cib_request.h"
#include "model/ip_params.h"
#include "model/names.h"
#include "model/params.h"
#include "model/unit_conflict.h"
#include "model/unit_name.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/config/initial_defaults.h"
#include "tools/common/config/xml.h"
#include "tools/muster/protect/protect.h"

const char *
mu_protect_parse_address(struct mu_arena *arena, const char *text)
{
    struct mu_ip ip;

    if (!mu_ip_parse(text, &ip) || ip.bytes[0] == 0 || ip.bytes[0] == 0xff ||
        (ip.size == MU_IP_V4_SIZE && (ip.bytes[0] == 127 || ip.bytes[0] >= 224))) {
        return NULL;
    }
    return mu_arena_strdup(arena, mu_ip_format(&ip).text);
}

static const char *
id_sanitize(char *text)
{
    for (char *at = text; *at; at++) {
        if (!mu_text_is_id((const char[]){'a', *at, '\0'}) || *at == ':') {
            *at = '-';
        }
    }
    return text;
}

const char *
mu_protect_make_ban_id(const struct mu_protect *protect, const char *node)
{
    return id_sanitize(mu_text_make(&protect->tool->arena, "%s-unfit-%s", protect->name, node));
}

void
mu_protect_set_name(struct mu_protect *protect, const char *name)
{
    struct mu_arena *arena = &protect->tool->arena;

    protect->name = name;
    protect->address_id = mu_text_make(arena, "%s-ip", name);
    protect->unit_id = mu_text_make(arena, "%s-service", name);
    protect->release_id = mu_text_make(arena, "%s-unprotect", name);
}

const struct mu_doc_element *
mu_protect_find_object(const struct mu_doc *cib, const char *id)
{
    return mu_doc_find(mu_cib_request_find_section(cib, "configuration"), id);
}

static const char *
unit_name_make(struct mu_arena *arena, const char *type)
{
    char *name = mu_arena_new(arena, char, MU_NAME_SIZE_MAX);

    return type && mu_unit_name_make(type, name, MU_NAME_SIZE_MAX) == 0 ? name : NULL;
}

static char *
unit_stem(const struct mu_protect *protect)
{
    const char *unit = protect->takeover.unit;

    return mu_arena_strndup(&protect->tool->arena, unit, strlen(unit) - strlen(".service"));
}

/* Returns whether the option changes the value. */
static bool
option_merge(struct mu_protect *protect, const char **option, const char *configured)
{
    if (!*option) {
        *option = mu_arena_strdup(&protect->tool->arena, configured);
    } else if (mu_text_equal(*option, "none")) {
        *option = NULL;
    }
    return !mu_text_equal_or_null(*option, configured);
}

/* The text is removed with its check. */
static void
check_read(struct mu_protect *protect, const struct mu_doc *cib, const char *id)
{
    const char *text = mu_edit_get(cib, id, MU_EDIT_META, "health-check-text");
    bool is_changed =
        option_merge(protect, &protect->check, mu_edit_get(cib, id, MU_EDIT_META, "health-check"));

    is_changed |= option_merge(protect, &protect->check_text, protect->check ? text : NULL);
    if (is_changed || protect->is_address_replaced) {
        protect->takeover.check = protect->check;
    }
}

static void
address_read(struct mu_protect *protect, const struct mu_doc *cib, const char *id)
{
    struct mu_takeover *takeover = &protect->takeover;
    const char *old =
        mu_protect_parse_address(takeover->arena, mu_edit_get(cib, id, MU_EDIT_PARAMS, "ip"));
    bool is_changed = option_merge(protect, &takeover->address, old);

    takeover->is_address_new = is_changed;
    protect->is_address_replaced = is_changed && old;
    if (!is_changed) {
        is_changed = option_merge(protect, &protect->prefix,
                                  mu_edit_get(cib, id, MU_EDIT_PARAMS, "cidr_netmask"));
    }
    is_changed |= option_merge(protect, &protect->nic, mu_edit_get(cib, id, MU_EDIT_PARAMS, "nic"));
    is_changed |=
        option_merge(protect, &protect->gateway, mu_edit_get(cib, id, MU_EDIT_PARAMS, "gateway"));
    takeover->is_address_changed = is_changed;
}

int
mu_protect_read_group(struct mu_protect *protect, const struct mu_doc *cib)
{
    struct mu_takeover *takeover = &protect->takeover;
    const struct mu_doc_element *group = mu_protect_find_object(cib, protect->name);
    const struct mu_doc_element *address = mu_protect_find_object(cib, protect->address_id);
    const struct mu_doc_element *unit = mu_protect_find_object(cib, protect->unit_id);
    const char *old_unit = unit_name_make(takeover->arena, mu_doc_get(unit, "type"));
    const char *stateless = mu_edit_get(cib, protect->name, MU_EDIT_META, "stateless");
    bool was_stateless = false;

    if ((group && (!mu_doc_is(group, "group") || !mu_doc_is(mu_doc_parent(group), "resources") ||
                   (!address && !unit))) ||
        (address &&
         (mu_doc_parent(address) != group || !mu_doc_attribute_equals(address, "type", "ip"))) ||
        (unit &&
         (mu_doc_parent(unit) != group || !mu_doc_attribute_equals(unit, "class", "systemd")))) {
        return mu_tool_reject(protect->tool, MU_TOOL_FAILED, "--name",
                              "the name \"%s\" belongs to objects that \"muster protect\" did not "
                              "create; specify another name, or use \"muster configure\"",
                              protect->name);
    }
    takeover->is_unit_new = option_merge(protect, &takeover->unit, old_unit);
    if (takeover->is_unit_new && old_unit) {
        return mu_tool_fail(protect->tool,
                            "group \"%s\" already protects unit \"%s\"; specify another address "
                            "and name, or run \"muster unprotect %s\"",
                            protect->name, old_unit, protect->name);
    }
    address_read(protect, cib, protect->address_id);
    check_read(protect, cib, unit ? protect->unit_id : protect->address_id);
    if (stateless && mu_text_parse_bool(stateless, &was_stateless) == 0 && was_stateless) {
        if (takeover->is_unit_new && !protect->is_stateless) {
            return mu_tool_fail(protect->tool,
                                "group \"%s\" is stateless; if two instances of unit \"%s\" can do "
                                "no harm either, use --stateless",
                                protect->name, takeover->unit);
        }
        protect->is_stateless = true;
    }
    return MU_TOOL_OK;
}

static bool
manages_unit(const struct mu_protect *protect, const struct mu_config_resource *one)
{
    const char *unit = protect->takeover.unit;

    if (one->agent_class != MU_AGENT_OCF) {
        return mu_text_equal_or_null(unit_name_make(&protect->tool->arena, one->type), unit);
    }
    for (const char *const *other = mu_unit_conflict_list(one->type); *other; other++) {
        if (mu_text_equal(*other, unit)) {
            return true;
        }
    }
    return false;
}

/* Returns the unit or the address of the request if the primitive 'index' has it, or null. */
static const char *
claim_find(const struct mu_protect *protect, uint32_t index)
{
    const struct mu_takeover *takeover = &protect->takeover;
    const struct mu_params_context context = {.config = protect->snapshot->config,
                                              .resource = index,
                                              .now_ms = protect->snapshot->now_ms};
    const struct mu_config_resource *one = &context.config->resources[index];
    struct mu_params params;

    if (takeover->unit && manages_unit(protect, one)) {
        return takeover->unit;
    }
    if (!takeover->address ||
        (one->agent_class != MU_AGENT_FENCE && !mu_ip_params_is_address_type(one->type))) {
        return NULL;
    }
    mu_params_resolve(takeover->arena, &context, "start", 0, &params);
    return MU_ANY(pair, params.params, params.params_count,
                  mu_names_is_among(pair->name, "ip ipaddr ipv6addr") &&
                      mu_text_equal_or_null(mu_protect_parse_address(takeover->arena, pair->value),
                                            takeover->address))
               ? takeover->address
               : NULL;
}

static int
claim_refuse(const struct mu_protect *protect, const char *claim, const char *id)
{
    bool is_unit = claim == protect->takeover.unit;

    return mu_tool_reject(protect->tool, MU_TOOL_FAILED, is_unit ? "unit" : "--ip",
                          "%s %s is in use by resource \"%s\"; see \"muster configure show %s\"",
                          is_unit ? "unit" : "address", claim, id, id);
}

int
mu_protect_read_address(struct mu_protect *protect, const struct mu_doc *cib, const char *id)
{
    const struct mu_config *config = protect->snapshot->config;

    address_read(protect, cib, id);
    for (uint32_t i = 0; protect->takeover.is_address_new && i < config->resources_count; i++) {
        if (config->resources[i].kind == MU_RESOURCE_PRIMITIVE && claim_find(protect, i)) {
            return claim_refuse(protect, protect->takeover.address, config->resources[i].id);
        }
    }
    return MU_TOOL_OK;
}

const char *
mu_protect_find_owner(const struct mu_protect *protect, const char *text)
{
    const struct mu_config *config = protect->snapshot->config;
    struct mu_protect other = *protect;

    other.takeover.unit = unit_name_make(other.takeover.arena, text);
    other.takeover.address = mu_protect_parse_address(other.takeover.arena, text);
    for (uint32_t i = 0; i < config->resources_count; i++) {
        const struct mu_config_resource *one = &config->resources[i];

        if (one->kind != MU_RESOURCE_PRIMITIVE || one->parent == MU_CONFIG_NONE) {
            continue;
        }
        mu_protect_set_name(&other, config->resources[one->parent].id);
        if ((mu_text_equal(one->id, other.unit_id) || mu_text_equal(one->id, other.address_id)) &&
            (mu_text_equal(one->id, text) || claim_find(&other, i))) {
            return other.name;
        }
    }
    return NULL;
}

int
mu_protect_find_group(struct mu_protect *protect, const struct mu_doc *cib)
{
    const struct mu_config *config = protect->snapshot->config;
    const struct mu_takeover *takeover = &protect->takeover;

    for (uint32_t i = 0; i < config->resources_count; i++) {
        const struct mu_config_resource *one = &config->resources[i];
        const char *claim = one->kind == MU_RESOURCE_PRIMITIVE ? claim_find(protect, i) : NULL;
        bool is_unit = claim == takeover->unit;

        if (claim && !protect->name && one->parent != MU_CONFIG_NONE) {
            mu_protect_set_name(protect, config->resources[one->parent].id);
        }
        if (claim &&
            !mu_text_equal_or_null(one->id, is_unit ? protect->unit_id : protect->address_id)) {
            return claim_refuse(protect, claim, one->id);
        }
    }
    if (!protect->name) {
        const char *name = id_sanitize(
            takeover->unit ? unit_stem(protect)
                           : mu_text_make(takeover->arena, "vip-%s", takeover->address));

        mu_protect_set_name(
            protect, mu_text_is_id(name) ? name : mu_text_make(takeover->arena, "unit-%s", name));
    }
    if (mu_protect_find_object(cib, protect->release_id)) {
        return mu_tool_fail(protect->tool,
                            "the removal of group \"%s\" is incomplete; first run \"muster "
                            "unprotect %s\"",
                            protect->name, protect->name);
    }
    return mu_protect_read_group(protect, cib);
}

int
mu_protect_apply_crm(struct mu_cib_edit *edit, const char *format, ...)
{
    struct mu_report report;
    const char *text;
    va_list args;

    va_start(args, format);
    text = mu_text_vmake(&edit->tool->arena, format, args);
    va_end(args);
    mu_report_init(&report, &edit->tool->arena);
    if (mu_crm_apply(edit->doc, mu_tool_span(text, strlen(text)),
                     &(struct mu_crm_options){.mode = MU_CRM_TYPED}, &report) < 0) {
        mu_diagnostic_report(edit->tool, NULL, text, &report, true);
        return MU_TOOL_FAILED;
    }
    return MU_TOOL_OK;
}

/* Without a configured timeout, the agent runner follows the unit's own, also when they change. */
static const char *
timeouts_format(const struct mu_protect *protect, const struct mu_doc *cib)
{
    int64_t start_ms = mu_takeover_find_longest_ms(&protect->takeover, "start_ms");
    int64_t stop_ms = mu_takeover_find_longest_ms(&protect->takeover, "stop_ms");

    if (mu_params_unit_advice_ms(start_ms, stop_ms) <= MU_ADVICE_MS_MAX &&
        !mu_xml_search(mu_cib_request_find_section(cib, "op_defaults"), "nvpair", "name",
                       "timeout")) {
        return "";
    }
    return mu_text_make(
        &protect->tool->arena, "timeout=%llds op start timeout=%llds op stop timeout=%llds",
        (long long)(mu_params_unit_advice_ms(start_ms, stop_ms) / 1000),
        (long long)((start_ms ? mu_params_unit_advice_ms(start_ms, 0) : MU_ADVICE_MS_MAX) / 1000),
        (long long)((stop_ms ? mu_params_unit_advice_ms(0, stop_ms) : MU_ADVICE_MS_MAX) / 1000));
}

static int
members_create(const struct mu_protect *protect, struct mu_cib_edit *edit)
{
    const char *name = protect->name;
    bool adds_address =
        protect->takeover.address && !mu_protect_find_object(edit->doc, protect->address_id);
    bool adds_unit = protect->takeover.unit && !mu_protect_find_object(edit->doc, protect->unit_id);
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, &edit->tool->arena);
    if (adds_address) {
        mu_text_buffer_add(&text,
                           "primitive %s ocf:muster:ip params ip=%s op monitor interval=5s\n",
                           protect->address_id, protect->takeover.address);
    }
    if (adds_unit) {
        mu_text_buffer_add(&text, "primitive %s systemd:%s op monitor interval=10s %s\n",
                           protect->unit_id, unit_stem(protect),
                           timeouts_format(protect, edit->doc));
    }
    if (!mu_protect_find_object(edit->doc, name)) {
        mu_text_buffer_add(&text,
                           "group %s %s %s meta resource-stickiness=100 migration-threshold=3 "
                           "failure-backoff=10s\n",
                           name, adds_address ? protect->address_id : "",
                           adds_unit ? protect->unit_id : "");
        if (!protect->snapshot->config->options.symmetric_cluster) {
            mu_text_buffer_add(&text, "location %s-anywhere %s rule 0: defined #uname\n", name,
                               name);
        }
    } else if (adds_address) {
        mu_text_buffer_add(&text, "modgroup %s add %s before %s\n", name, protect->address_id,
                           protect->unit_id);
    } else if (adds_unit) {
        mu_text_buffer_add(&text, "modgroup %s add %s\n", name, protect->unit_id);
    }
    return text.length > 0 ? mu_protect_apply_crm(edit, "%s", text.data) : MU_TOOL_OK;
}

static int
attributes_write(const struct mu_protect *protect, struct mu_cib_edit *edit)
{
    const struct mu_takeover *takeover = &protect->takeover;
    bool is_enabled =
        MU_ANY(node, takeover->nodes.items, takeover->nodes.count, mu_takeover_is_enabled(node));
    const struct {
        const char *id; /* Null: keep the value. */
        struct mu_edit_value value;
    } rows[] = {
        {takeover->is_address_new ? protect->address_id : NULL,
         {MU_EDIT_PARAMS, "ip", takeover->address}},
        {protect->address_id, {MU_EDIT_PARAMS, "cidr_netmask", protect->prefix}},
        {protect->address_id, {MU_EDIT_PARAMS, "nic", protect->nic}},
        {protect->address_id, {MU_EDIT_PARAMS, "gateway", protect->gateway}},
        {takeover->is_unit_new ? protect->address_id : NULL, {MU_EDIT_META, "health-check", NULL}},
        {takeover->unit ? protect->unit_id : protect->address_id,
         {MU_EDIT_META, "health-check", protect->check}},
        {takeover->is_unit_new ? protect->address_id : NULL,
         {MU_EDIT_META, "health-check-text", NULL}},
        {takeover->unit ? protect->unit_id : protect->address_id,
         {MU_EDIT_META, "health-check-text", protect->check_text}},
        {is_enabled ? protect->unit_id : NULL, {MU_EDIT_META, MU_PROTECT_WAS_ENABLED, "true"}},
        {protect->is_stateless ? protect->name : NULL, {MU_EDIT_META, "stateless", "true"}},
    };
    struct mu_report report;

    mu_report_init(&report, takeover->arena);
    for (size_t i = 0; i < MU_COUNT(rows); i++) {
        const struct mu_edit_value *value = &rows[i].value;

        if (rows[i].id &&
            !mu_text_equal_or_null(mu_edit_get(edit->doc, rows[i].id, value->set, value->name),
                                   value->value) &&
            mu_edit_resource(edit->doc, rows[i].id, value, &report) < 0) {
            mu_diagnostic_report(edit->tool, NULL, "", &report, true);
            return MU_TOOL_FAILED;
        }
    }
    return MU_TOOL_OK;
}

/* Adding an address again cannot repair the service that its check tests, so the address moves at
 * once. These options come and go with that check; an administrator's values stay. */
static int
address_recovery_write(const struct mu_protect *protect, struct mu_cib_edit *edit)
{
    static const struct mu_edit_value values[] = {{MU_EDIT_META, "migration-threshold", "1"},
                                                  {MU_EDIT_META, "health-check-grace", "2s"}};
    const char *id = protect->address_id;
    bool had_check = mu_edit_get(edit->doc, id, MU_EDIT_META, "health-check") != NULL;
    bool has_check = protect->takeover.unit ? had_check && !protect->takeover.is_unit_new
                                            : protect->check != NULL;
    struct mu_report report;

    mu_report_init(&report, &edit->tool->arena);
    for (size_t i = 0; had_check != has_check && i < MU_COUNT(values); i++) {
        const struct mu_edit_value value = {MU_EDIT_META, values[i].name,
                                            has_check ? values[i].value : NULL};

        if (mu_text_equal_or_null(mu_edit_get(edit->doc, id, MU_EDIT_META, value.name),
                                  had_check ? values[i].value : NULL) &&
            mu_edit_resource(edit->doc, id, &value, &report) < 0) {
            mu_diagnostic_report(edit->tool, NULL, "", &report, true);
            return MU_TOOL_FAILED;
        }
    }
    return MU_TOOL_OK;
}

int
mu_protect_write_group(struct mu_cib_edit *edit, void *context)
{
    const struct mu_protect *protect = context;
    int code = members_create(protect, edit);

    code = code ? code : address_recovery_write(protect, edit);
    code = code ? code : attributes_write(protect, edit);
    return code ? code : mu_protect_write_exclusions(edit, protect);
}

int
mu_protect_write_exclusions(struct mu_cib_edit *edit, const struct mu_protect *protect)
{
    struct mu_tool_voice voice;
    int code = MU_TOOL_OK;

    for (size_t i = 0; !code && i < protect->takeover.nodes.count; i++) {
        const struct mu_takeover_node *node = &protect->takeover.nodes.items[i];
        const char *id = mu_protect_make_ban_id(protect, node->name);

        if (node->fault && !mu_protect_find_object(edit->doc, id)) {
            /* A probe would find the node's own database, and the cluster would stop it. */
            const bool is_foreign = protect->setup && protect->takeover.is_unit_new;

            code = mu_protect_apply_crm(edit, "location %s %s %s-inf: %s", id, protect->name,
                                        is_foreign ? "resource-discovery=never " : "", node->name);
        } else if (!node->fault && !json_object_get(node->facts, "error") &&
                   mu_protect_find_object(edit->doc, id)) {
            code = mu_protect_apply_crm(edit, "delete %s", id);
        }
    }
    voice = mu_tool_hush(edit->tool); /* The preview shows the defaults. */
    mu_initial_defaults_add(edit, false);
    mu_tool_speak(edit->tool, voice);
    return code;
}
