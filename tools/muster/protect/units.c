/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The target for the systemd units of a group. They are disabled after the commit: at no time is
 * neither systemd nor the cluster in charge of them. */

#include "base/array.h"
#include "cib/cib_request.h"
#include "model/advice.h"
#include "model/params.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/cli/field.h"
#include "tools/common/client/request.h"
#include "tools/common/config/xml.h"
#include "tools/muster/protect/protect.h"

/* The meta attribute from which "muster unprotect" restores the start at boot. */
static const char was_enabled[] = "unit-was-enabled";

static bool
is_enabled(const struct mu_takeover *takeover, const struct mu_takeover_unit *unit,
           const struct mu_takeover_node *node)
{
    (void)takeover;
    return mu_takeover_is_enabled(unit, node);
}

static bool
is_repaired(const struct mu_takeover *takeover, const struct mu_takeover_unit *unit,
            const struct mu_takeover_node *node)
{
    (void)takeover;
    return !unit->is_new && node->lacked_unit && !node->fault &&
           !json_object_get(node->facts, "error");
}

static bool
is_enabled_again(const struct mu_takeover *takeover, const struct mu_takeover_unit *unit,
                 const struct mu_takeover_node *node)
{
    return unit->was_enabled && node == takeover->holder;
}

/* Returns the timeout of a start or a stop in seconds. The other limit is 0, as is an infinite one.
 */
static long long
timeout_choose(const struct mu_takeover *takeover, const struct mu_takeover_unit *unit,
               int64_t start_ms, int64_t stop_ms)
{
    const int64_t advised_ms = mu_params_unit_advice_ms(start_ms, stop_ms);
    const bool is_open =
        start_ms + stop_ms == 0 ||
        MU_ANY(node, takeover->nodes.items, takeover->nodes.count,
               mu_field_is_true(mu_takeover_get_facts(unit, node), "can_exceed_timeouts"));

    return (is_open && advised_ms < MU_ADVICE_MS_MAX ? MU_ADVICE_MS_MAX : advised_ms) / 1000;
}

/* Without a configured timeout, the agent runner follows the unit's own, also when they change. */
static const char *
timeouts_format(const struct mu_protect *protect, const struct mu_takeover_unit *unit)
{
    int64_t start_ms = mu_takeover_find_longest_ms(unit, "start_ms");
    int64_t stop_ms = mu_takeover_find_longest_ms(unit, "stop_ms");
    const bool has_default =
        mu_xml_search(mu_cib_request_find_section(protect->edit->doc, "op_defaults"), "nvpair",
                      "name", "timeout") != NULL;

    /* The stop of a trigger includes that of its services, which systemd limits. */
    if (mu_takeover_is_trigger(unit->name)) {
        return has_default ? mu_text_make(&protect->tool->arena, "op stop timeout=%ds",
                                          MU_ADVICE_MS_MAX / 1000)
                           : "";
    }
    if (mu_params_unit_advice_ms(start_ms, stop_ms) <= MU_ADVICE_MS_MAX && !has_default) {
        return "";
    }
    return mu_text_make(&protect->tool->arena,
                        "timeout=%llds op start timeout=%llds op stop timeout=%llds",
                        (long long)(mu_params_unit_advice_ms(start_ms, stop_ms) / 1000),
                        timeout_choose(&protect->takeover, unit, start_ms, 0),
                        timeout_choose(&protect->takeover, unit, 0, stop_ms));
}

static int
units_examine(struct mu_protect *protect)
{
    struct mu_takeover *takeover = &protect->takeover;
    const size_t named_count = takeover->units.count;
    int code = MU_TOOL_OK;

    for (size_t i = 0; !code && i < takeover->units.count; i++) {
        code = mu_protect_examine_unit(protect, &takeover->units.items[i]);
        if (i < named_count || !mu_takeover_is_trigger(takeover->units.items[i].name)) {
            mu_takeover_add_companions(takeover, i);
        }
    }
    mu_takeover_prune_units(takeover, named_count);
    return code;
}

static int
units_inspect(struct mu_protect *protect)
{
    struct mu_takeover *takeover = &protect->takeover;
    int code = units_examine(protect);

    code = code ? code : mu_protect_name_units(protect);
    mu_takeover_sort_units(takeover);
    mu_takeover_foreach_unit(unit, takeover)
    {
        *mu_vec_add(takeover->arena, &protect->members) = (struct mu_protect_member){
            unit->id, mu_text_make(takeover->arena, "systemd:%s op monitor interval=10s %s",
                                   mu_protect_make_type(takeover->arena, unit->name),
                                   timeouts_format(protect, unit))};
    }
    return code;
}

static bool
is_running_anywhere(const struct mu_takeover *takeover, const struct mu_takeover_unit *unit)
{
    return MU_ANY(node, takeover->nodes.items, takeover->nodes.count,
                  mu_takeover_is_running(unit, node));
}

static void
jobs_review(struct mu_protect *protect, const struct mu_takeover_unit *unit)
{
    const struct mu_takeover *takeover = &protect->takeover;

    for (size_t i = 0; i < takeover->nodes.count; i++) {
        const struct mu_takeover_node *node = &takeover->nodes.items[i];
        const char *job = mu_field_text(mu_takeover_get_facts(unit, node), "running_job");

        if (job && node != takeover->holder && !mu_takeover_find_unit(takeover, job)) {
            mu_tool_warn(
                protect->tool,
                "job \"%s\" of unit \"%s\" is running on node \"%s\", where the cluster might stop it; to let it finish, protect the unit later",
                job, unit->name, node->name);
        }
    }
}

static int
units_review(struct mu_protect *protect)
{
    const struct mu_takeover *takeover = &protect->takeover;
    int code = MU_TOOL_OK;

    mu_takeover_foreach_unit(unit, takeover)
    {
        if (protect->nodes && unit->is_new && !is_running_anywhere(takeover, unit)) {
            mu_tool_warn(
                protect->tool,
                "unit \"%s\" runs on none of the listed nodes, and the others are not checked; if it runs on one of those, stop it first",
                unit->name);
        }
        jobs_review(protect, unit);
        if (!code && protect->data) {
            mu_tool_say(protect->tool, "comparing the nodes for unit \"%s\"", unit->name);
        }
        code = code ? code : mu_protect_compare_nodes(protect, unit);
    }
    return code;
}

static bool
is_enabled_anywhere(const struct mu_takeover *takeover, const struct mu_takeover_unit *unit)
{
    return MU_ANY(node, takeover->nodes.items, takeover->nodes.count,
                  mu_takeover_is_enabled(unit, node));
}

static int
units_configure(struct mu_protect *protect)
{
    const struct mu_takeover *takeover = &protect->takeover;
    const struct mu_edit_value exclusive = {MU_EDIT_META, "exclusive-unit", "true"};
    int code = MU_TOOL_OK;

    if (takeover->is_unit_new &&
        !mu_edit_get(protect->edit->doc, protect->name, exclusive.set, exclusive.name)) {
        code = mu_protect_write_value(protect->edit, protect->name, exclusive);
    }
    mu_takeover_foreach_unit(unit, takeover)
    {
        if (!code && is_enabled_anywhere(takeover, unit)) {
            code = mu_protect_write_value(
                protect->edit, unit->id, (struct mu_edit_value){MU_EDIT_META, was_enabled, "true"});
        }
    }
    return code;
}

static int
units_preview(struct mu_protect *protect)
{
    mu_protect_announce_units(protect, "stop", mu_takeover_needs_stop, "stop", "");
    mu_protect_announce_units(protect, "probe", is_repaired, "probe",
                              " again, as it is now installed");
    mu_protect_announce_units(protect, "disable", is_enabled, "disable", " at boot");
    return MU_TOOL_OK;
}

static int
unit_refresh(struct mu_protect *protect, const struct mu_takeover_unit *unit)
{
    struct mu_tool_voice voice = mu_tool_hush(protect->tool);
    int code = MU_TOOL_OK;

    for (size_t i = 0; !code && i < protect->takeover.nodes.count; i++) {
        const struct mu_takeover_node *node = &protect->takeover.nodes.items[i];

        if (is_repaired(&protect->takeover, unit, node)) {
            code =
                mu_request_send(protect->tool, "refresh",
                                (const char *[]){"resource", unit->id, "node", node->name, NULL});
        }
    }
    mu_tool_speak(protect->tool, voice);
    return code;
}

/* The triggers stop first, or they could start a service again. */
static int
units_prepare(struct mu_protect *protect)
{
    const struct mu_takeover *takeover = &protect->takeover;
    int code = MU_TOOL_OK;

    protect->is_incomplete = true;
    mu_takeover_foreach_unit(unit, takeover)
    {
        if (!code && mu_takeover_is_trigger(unit->name)) {
            code = mu_protect_run_unit_step(protect, "stop", unit, mu_takeover_needs_stop);
        }
    }
    for (size_t i = takeover->units.count; !code && i-- > 0;) {
        const struct mu_takeover_unit *unit = &takeover->units.items[i];

        if (!mu_takeover_is_trigger(unit->name)) {
            code = mu_protect_run_unit_step(protect, "stop", unit, mu_takeover_needs_stop);
        }
        code = code ? code : unit_refresh(protect, unit);
    }
    return code;
}

static int
units_finish(struct mu_protect *protect)
{
    const struct mu_takeover *takeover = &protect->takeover;
    int code = MU_TOOL_OK;

    mu_takeover_foreach_unit(unit, takeover)
    {
        code = code ? code : mu_protect_run_unit_step(protect, "disable", unit, is_enabled);
    }
    return code;
}

static int
units_inspect_undo(struct mu_protect *protect)
{
    const struct mu_takeover *takeover = &protect->takeover;
    int code = MU_TOOL_OK;

    mu_takeover_foreach_unit(unit, takeover)
    {
        const char *mark = mu_edit_get(protect->edit->doc, unit->id, MU_EDIT_META, was_enabled);
        bool is_set = false;

        unit->was_enabled = mark && mu_text_parse_bool(mark, &is_set) == 0 && is_set;
        code = code ? code : mu_protect_examine_unit(protect, unit);
    }
    return code;
}

static bool
is_kept(const struct mu_takeover *takeover, const struct mu_takeover_unit *unit,
        const struct mu_takeover_node *node)
{
    return node == takeover->holder && mu_takeover_is_running(unit, node);
}

static int
units_preview_undo(struct mu_protect *protect)
{
    const struct mu_takeover *takeover = &protect->takeover;

    mu_protect_announce_units(protect, "keep", is_kept, "keep", " running, without failover");
    mu_protect_announce_units(protect, "enable", is_enabled_again, "enable", " at boot");
    mu_takeover_foreach_unit(unit, takeover)
    {
        if (!mu_takeover_is_running(unit, takeover->holder)) {
            mu_tool_warn(
                protect->tool,
                "unit \"%s\" is not running; to start it once it is unprotected, run \"systemctl enable --now %s\" on %s",
                unit->name, unit->name, takeover->holder ? takeover->holder->name : "one node");
        }
    }
    return MU_TOOL_OK;
}

static int
units_undo(struct mu_protect *protect)
{
    const struct mu_takeover *takeover = &protect->takeover;
    int code = MU_TOOL_OK;

    mu_takeover_foreach_unit(unit, takeover)
    {
        code = code ? code : mu_protect_run_unit_step(protect, "enable", unit, is_enabled_again);
        code = code ? code : mu_protect_run_unit_step(protect, "release", unit, NULL);
    }
    return code;
}

const struct mu_protect_target mu_protect_units = {{
    [MU_PROTECT_INSPECT] = units_inspect,
    [MU_PROTECT_REVIEW] = units_review,
    [MU_PROTECT_CONFIGURE] = units_configure,
    [MU_PROTECT_PREVIEW] = units_preview,
    [MU_PROTECT_PREPARE] = units_prepare,
    [MU_PROTECT_FINISH] = units_finish,
    [MU_PROTECT_UNDO_INSPECT] = units_inspect_undo,
    [MU_PROTECT_UNDO_PREVIEW] = units_preview_undo,
    [MU_PROTECT_UNDO] = units_undo,
}};
