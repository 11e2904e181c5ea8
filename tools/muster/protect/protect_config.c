/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads and writes the group of a protected service. An update changes single attributes, so it
 * keeps what an administrator has added to the group. */

#include "base/array.h"
#include "base/field.h"
#include "base/ip.h"
#include "base/limits.h"
#include "cib/cib_request.h"
#include "crm/crm.h"
#include "crm/edit.h"
#include "doc/doc_query.h"
#include "model/ip_params.h"
#include "model/names.h"
#include "model/params.h"
#include "model/unit_conflict.h"
#include "model/unit_name.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/config/initial_defaults.h"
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

char *
mu_protect_make_type(struct mu_arena *arena, const char *unit)
{
    return mu_arena_strndup(arena, unit,
                            strlen(unit) - (mu_takeover_is_trigger(unit) ? 0 : strlen(".service")));
}

static const char *
unit_id_make(const struct mu_protect *protect, const char *unit)
{
    return id_sanitize(mu_text_make(&protect->tool->arena, "%s-%s", protect->name, unit));
}

/* Returns whether "muster protect" gives the ID to a primitive of this type. */
static bool
is_member_id(const struct mu_protect *protect, const char *id, const char *type)
{
    const char *unit = unit_name_make(&protect->tool->arena, type);

    return protect->name && unit &&
           (mu_text_equal(id, protect->unit_id) || mu_text_equal(id, unit_id_make(protect, unit)));
}

const char *
mu_protect_find_checked_id(const struct mu_protect *protect)
{
    const struct mu_takeover_unit *unit = mu_takeover_find_checked_unit(&protect->takeover);

    return unit ? unit->id : protect->address_id;
}

/* Puts the configured units before the requested ones. */
static void
units_read(struct mu_protect *protect, const struct mu_doc_element *group)
{
    struct mu_takeover *takeover = &protect->takeover;
    const struct mu_takeover requested = *takeover;

    memset(&takeover->units, 0, sizeof(takeover->units));
    MU_DOC_FOREACH_IN_TREE(one, group)
    {
        const char *id = mu_doc_get_or(one, "id", "");
        const char *type = mu_doc_get(one, "type");

        if (mu_doc_attribute_equals(one, "class", "systemd") && is_member_id(protect, id, type)) {
            *mu_vec_add(takeover->arena, &takeover->units) =
                (struct mu_takeover_unit){.name = unit_name_make(takeover->arena, type),
                                          .id = mu_arena_strdup(takeover->arena, id)};
        }
    }
    protect->old_checked_id = mu_protect_find_checked_id(protect);
    mu_takeover_foreach_unit(unit, &requested)
    {
        mu_takeover_request_unit(takeover, unit->name);
    }
    takeover->is_unit_new =
        MU_ANY(unit, takeover->units.items, takeover->units.count, unit->is_new);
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

    units_read(protect, group);
    if ((group &&
         (!mu_doc_is(group, "group") || !mu_doc_is(mu_doc_parent(group), "resources") ||
          (!address && MU_ALL(one, takeover->units.items, takeover->units.count, one->is_new)))) ||
        (address &&
         (mu_doc_parent(address) != group || !mu_doc_attribute_equals(address, "type", "ip"))) ||
        (unit &&
         (mu_doc_parent(unit) != group || !mu_doc_attribute_equals(unit, "class", "systemd")))) {
        return mu_tool_reject(protect->tool, MU_TOOL_FAILED, "--name",
                              "the name \"%s\" belongs to objects that \"muster protect\" did not "
                              "create; specify another name, or use \"muster configure\"",
                              protect->name);
    }
    address_read(protect, cib, protect->address_id);
    check_read(protect, cib, protect->old_checked_id);
    return MU_TOOL_OK;
}

static bool
manages_unit(const struct mu_protect *protect, const struct mu_config_resource *one,
             const char *unit)
{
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

    mu_takeover_foreach_unit(unit, takeover)
    {
        if (manages_unit(protect, one, unit->name)) {
            return unit->name;
        }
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
    bool is_unit = claim != protect->takeover.address;

    return mu_tool_reject(protect->tool, MU_TOOL_FAILED, is_unit ? "unit" : "--ip",
                          "%s %s is in use by resource \"%s\"; see \"muster configure show %s\"",
                          is_unit ? "unit" : "address", claim, id, id);
}

static const struct mu_config_resource *
manager_find(const struct mu_protect *protect, const char *unit)
{
    const struct mu_config *config = protect->snapshot->config;

    return MU_FIND(one, config->resources, config->resources_count,
                   one->kind == MU_RESOURCE_PRIMITIVE && manages_unit(protect, one, unit));
}

static bool
is_claimed(const struct mu_protect *protect, const char *unit)
{
    return manager_find(protect, unit) ||
           mu_protect_find_object(protect->edit->doc, unit_id_make(protect, unit));
}

/* Returns whether the unit gets the ID NAME-service: the first service of a new list, if it has
 * one. */
static bool
is_main_unit(const struct mu_takeover *takeover, const struct mu_takeover_unit *unit)
{
    const struct mu_takeover_unit *units = takeover->units.items;
    const struct mu_takeover_unit *service =
        MU_FIND(one, units, takeover->units.count, !mu_takeover_is_trigger(one->name));

    return units[0].is_new && unit == (service ? service : units);
}

int
mu_protect_name_units(struct mu_protect *protect)
{
    struct mu_takeover *takeover = &protect->takeover;
    struct mu_takeover_unit *units = takeover->units.items;

    MU_KEEP_IF(unit, units, takeover->units.count,
               mu_takeover_admit_unit(takeover, unit, is_claimed(protect, unit->name)));
    if (takeover->is_unit_new && !units[0].is_new &&
        !MU_ANY(unit, units, takeover->units.count, !unit->is_new && unit->is_requested)) {
        return mu_tool_fail(
            protect->tool,
            "group \"%s\" already protects unit \"%s\"; to extend the group, specify that unit too; otherwise, specify another address and name",
            protect->name, units[0].name);
    }
    mu_takeover_foreach_unit(unit, takeover)
    {
        const struct mu_config_resource *other;

        if (!unit->is_new) {
            continue;
        }
        if (mu_takeover_is_essential_unit(unit->name)) {
            return mu_tool_reject(
                protect->tool, MU_TOOL_FAILED, "unit",
                "cannot protect unit \"%s\": every node needs it; to fail over only "
                "an address, omit the unit",
                unit->name);
        }
        other = manager_find(protect, unit->name);
        if (other) {
            return claim_refuse(protect, unit->name, other->id);
        }
        unit->id =
            is_main_unit(takeover, unit) ? protect->unit_id : unit_id_make(protect, unit->name);
        if (mu_protect_find_object(protect->edit->doc, unit->id)) {
            return mu_tool_reject(
                protect->tool, MU_TOOL_FAILED, "--name",
                "object \"%s\" already exists; delete it, or specify another --name", unit->id);
        }
    }
    return MU_TOOL_OK;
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
    const char *unit = unit_name_make(&protect->tool->arena, text);
    struct mu_protect other = {.tool = protect->tool,
                               .snapshot = protect->snapshot,
                               .takeover.arena = &protect->tool->arena};

    if (unit) {
        mu_takeover_request_unit(&other.takeover, unit);
    }
    other.takeover.address = mu_protect_parse_address(other.takeover.arena, text);
    for (uint32_t i = 0; i < config->resources_count; i++) {
        const struct mu_config_resource *one = &config->resources[i];

        if (one->kind != MU_RESOURCE_PRIMITIVE || one->parent == MU_CONFIG_NONE) {
            continue;
        }
        mu_protect_set_name(&other, config->resources[one->parent].id);
        if ((is_member_id(&other, one->id, one->type) ||
             mu_text_equal(one->id, other.address_id)) &&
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
        bool is_unit = claim != takeover->address;

        if (claim && !protect->name && one->parent != MU_CONFIG_NONE) {
            mu_protect_set_name(protect, config->resources[one->parent].id);
        }
        if (claim && !(is_unit ? is_member_id(protect, one->id, one->type)
                               : mu_text_equal_or_null(one->id, protect->address_id))) {
            return claim_refuse(protect, claim, one->id);
        }
    }
    if (!protect->name) {
        const char *unit = takeover->units.count > 0 ? takeover->units.items[0].name : NULL;
        const char *name = id_sanitize(
            unit ? mu_arena_strndup(takeover->arena, unit, (size_t)(strrchr(unit, '.') - unit))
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

void
mu_protect_parse_pairs(struct mu_arena *arena, const char *text, json_t *object)
{
    char *rest = mu_arena_strdup(arena, text);

    for (char *value; (value = strsep(&rest, " "));) {
        const char *key = strsep(&value, "=");

        mu_field_set(object, key, json_string(value));
    }
}

const char *
mu_protect_format_pairs(struct mu_arena *arena, json_t *object)
{
    const char *text = "";
    const char *key;
    json_t *value;

    json_object_foreach(object, key, value)
    {
        text =
            mu_text_make(arena, "%s%s%s=%s", text, *text ? " " : "", key, json_string_value(value));
    }
    return text;
}

void
mu_protect_remove_object(struct mu_cib_edit *edit, const char *id)
{
    const struct mu_doc_element *element = mu_protect_find_object(edit->doc, id);

    if (element) {
        mu_doc_remove(mu_doc_edit(edit->doc, element));
    }
}

int
mu_protect_write_value(struct mu_cib_edit *edit, const char *id, struct mu_edit_value value)
{
    struct mu_report report;

    mu_report_init(&report, &edit->tool->arena);
    if (!mu_text_equal_or_null(mu_edit_get(edit->doc, id, value.set, value.name), value.value) &&
        mu_edit_resource(edit->doc, id, &value, &report) < 0) {
        mu_diagnostic_report(edit->tool, NULL, "", &report, true);
        return MU_TOOL_FAILED;
    }
    return MU_TOOL_OK;
}

int
mu_protect_write_exclusions(struct mu_cib_edit *edit, const struct mu_protect *protect)
{
    struct mu_tool_voice voice;
    int code = mu_protect_write_limit(edit, protect, protect->name);

    for (size_t i = 0; !code && i < protect->takeover.nodes.count; i++) {
        const struct mu_takeover_node *node = &protect->takeover.nodes.items[i];
        const char *id = mu_protect_make_ban_id(protect, node->name);

        if (node->fault && !mu_protect_find_object(edit->doc, id)) {
            /* A probe would find the node's own database, and the cluster would stop it. */
            const bool is_foreign = protect->database && protect->takeover.is_unit_new;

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
