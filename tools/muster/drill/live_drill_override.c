/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Live drill overrides: adds, renews and removes the only changes that a drill makes. */

#include <string.h>

#include "base/time.h"
#include "crm/edit.h"
#include "sys/clock.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/timespec.h"
#include "tools/common/client/live.h"
#include "tools/common/config/cib_edit.h"
#include "tools/muster/drill/live_drill.h"

enum { LIFETIME_MAX_MS = 120000, LIFETIME_MIN_MS = 6000 };

struct change {
    struct mu_live_drill *drill;
    int phase;
    const char *until;
    bool is_first;
};

static int
failover_add(const struct mu_live_drill *drill, const char *until, struct mu_doc *cib,
             struct mu_report *report)
{
    struct mu_edit_place place = {.resource = drill->resource,
                                  .node = drill->origin,
                                  .until = until,
                                  .is_promoted = drill->is_promotable};
    const struct mu_edit_timed standby = {
        .kind = MU_EDIT_TIMED_STANDBY, .node = drill->origin, .until = until};

    switch (drill->method) {
    case MU_LIVE_DRILL_MOVE:
        place.node = drill->target;
        return mu_edit_move(cib, &place, report);
    case MU_LIVE_DRILL_BAN:
        return mu_edit_ban(cib, &place, report);
    case MU_LIVE_DRILL_STANDBY:
        return until ? mu_edit_timed(cib, &standby, report)
                     : mu_edit_node_standby(cib, drill->origin, true, report);
    case MU_LIVE_DRILL_FENCE:
        break;
    }
    return 0;
}

/* Promotion scores follow a promotion with a delay, so the cluster decides when such a move ends. */
static int
return_add(const struct mu_live_drill *drill, const struct mu_live_drill_service *service,
           const char *until, struct mu_doc *cib, struct mu_report *report)
{
    const json_t *host = json_object_get(service->home, drill->origin);
    const struct mu_edit_place place = {
        .resource = service->top,
        .node = json_string_value(host ? host
                                       : json_object_iter_value(json_object_iter(service->home))),
        .until = until,
        .is_promoted = service->is_promoted,
        .is_once = service->is_promoted};

    return mu_edit_move(cib, &place, report);
}

/* Nothing tells whether an agent's demote stops writes, and a drill must not find that out. */
static int
stops_add(const struct mu_live_drill *drill, const char *until, struct mu_doc *cib,
          struct mu_report *report)
{
    struct mu_edit_timed timed = {
        .kind = MU_EDIT_TIMED_DRILL,
        .until = until ? until : mu_moment_text(drill->tool, mu_tool_now_ms() + LIFETIME_MAX_MS)};
    int error = 0;

    for (size_t i = 0; i < drill->services.count && !error; i++) {
        timed.resource = drill->services.items[i].top;
        error = drill->services.items[i].needs_stop ? mu_edit_timed(cib, &timed, report) : 0;
    }
    return error;
}

int
mu_live_drill_add_overrides(const struct mu_live_drill *drill, int phase, const char *until,
                            struct mu_doc *cib)
{
    struct mu_report report;
    int error = 0;

    mu_report_init(&report, &drill->tool->arena);
    if (phase == MU_LIVE_DRILL_FAILOVER) {
        error = failover_add(drill, until, cib, &report);
    }
    for (size_t i = 0; phase == MU_LIVE_DRILL_FAILBACK && !error && i < drill->services.count;
         i++) {
        const struct mu_live_drill_service *service = &drill->services.items[i];

        if (service->is_returning && !mu_live_drill_find_override(drill, service->top)) {
            error = return_add(drill, service, until, cib, &report);
        }
    }
    if (!error && phase != MU_LIVE_DRILL_PHASES) {
        error = stops_add(drill, until, cib, &report);
    }
    if (error) {
        mu_diagnostic_report(drill->tool, NULL, "", &report, true);
    }
    return error ? MU_TOOL_FAILED : MU_TOOL_OK;
}

const json_t *
mu_live_drill_find_override(const struct mu_live_drill *drill, const char *top)
{
    const json_t *one;
    size_t i;

    json_array_foreach(json_object_get(drill->status, "overrides"), i, one)
    {
        const json_t *resource = mu_live_resource(drill->status, mu_field_text(one, "resource"));
        const char *until = mu_field_text(one, "until");
        int64_t until_ms;

        if (mu_field_text(one, "constraint") && mu_live_is_below(drill->status, resource, top) &&
            !(until && mu_time_parse(until, &until_ms) == 0 &&
              json_object_get(drill->expiries, mu_moment_text(drill->tool, until_ms)))) {
            return one;
        }
    }
    return NULL;
}

static const struct mu_doc_element *
configuration_of(const struct mu_doc *cib)
{
    return mu_doc_first_named(mu_doc_root(cib), "configuration");
}

/* An override that a user has replaced has the same ID, but another expiry date. */
static bool
is_own_override(const struct mu_live_drill *drill, const struct mu_doc_element *element)
{
    const struct mu_doc_element *rule = mu_doc_first_named(element, "rule");
    const struct mu_doc_element *date = rule ? mu_doc_first_named(rule, "date_expression") : NULL;
    const char *end = date ? mu_doc_get(date, "end") : NULL;
    const char *id = mu_doc_get(element, "id");

    return end && id && strncmp(id, "cli-", 4) == 0 && json_object_get(drill->expiries, end);
}

/* An override that names a remote node creates an entry for that node. */
static bool
is_own_node(const struct mu_live_drill *drill, const struct mu_doc_element *element)
{
    const struct mu_doc_element *nodes =
        mu_doc_first_named(configuration_of(drill->original), "nodes");

    return nodes && mu_doc_is(element, "node") && !mu_doc_first(element) &&
           mu_text_equal_or_null(mu_doc_get(element, "type"), "remote") &&
           !mu_doc_first_with(nodes, "node", "id", mu_doc_get(element, "id"));
}

static void
overrides_remove(const struct mu_live_drill *drill, struct mu_doc *cib)
{
    const struct mu_doc_element *top = configuration_of(cib);

    for (const struct mu_doc_element *one = top; one; one = mu_doc_walk(one, top)) {
        if (is_own_override(drill, one) || is_own_node(drill, one)) {
            mu_doc_remove(mu_doc_edit(cib, one));
            one = top;
        }
    }
}

static bool
equals_original(const struct mu_live_drill *drill, const struct mu_doc *cib)
{
    return mu_digest_is_equal(mu_doc_digest(configuration_of(drill->original)),
                              mu_doc_digest(configuration_of(cib)));
}

/* Agents such as pgsql record a failover in permanent node attributes. */
static struct mu_digest
digest_without_attributes(const struct mu_doc *cib)
{
    struct mu_doc *copy = mu_doc_copy(cib);
    const struct mu_doc_element *nodes = mu_doc_first_named(configuration_of(copy), "nodes");
    struct mu_digest digest;

    for (const struct mu_doc_element *one = nodes; one; one = mu_doc_walk(one, nodes)) {
        if (mu_doc_is(one, "instance_attributes") && !mu_doc_first_named(one, "rule")) {
            const struct mu_doc_element *node = mu_doc_parent(one);

            mu_doc_remove(mu_doc_edit(copy, one));
            one = node;
        }
    }
    digest = mu_doc_digest(configuration_of(copy));
    mu_doc_free(copy);
    return digest;
}

bool
mu_live_drill_is_original(const struct mu_live_drill *drill)
{
    struct mu_cib_edit edit;
    bool is_original;

    if (mu_cib_edit_open(drill->tool, false, &edit)) {
        return false;
    }
    is_original = mu_digest_is_equal(digest_without_attributes(drill->original),
                                     digest_without_attributes(edit.doc));
    mu_cib_edit_close(&edit);
    return is_original;
}

static int
change_apply(struct mu_cib_edit *edit, void *context)
{
    const struct change *change = context;

    /* This also lets only one of two simultaneous drills start. */
    if (change->is_first && !equals_original(change->drill, edit->doc)) {
        return mu_tool_fail(edit->tool, "cannot start the drill: the configuration has changed "
                                        "since the preview; run the command again");
    }
    overrides_remove(change->drill, edit->doc);
    return mu_live_drill_add_overrides(change->drill, change->phase, change->until, edit->doc);
}

int
mu_live_drill_hold(struct mu_live_drill *drill, int phase)
{
    struct mu_tool *tool = drill->tool;
    int64_t wanted_ms = drill->timeout_ms > LIFETIME_MIN_MS ? drill->timeout_ms : LIFETIME_MIN_MS;
    int64_t lifetime_ms = wanted_ms < LIFETIME_MAX_MS ? wanted_ms : LIFETIME_MAX_MS;
    struct change change = {drill, phase, mu_moment_text(tool, mu_tool_now_ms() + lifetime_ms),
                            json_object_size(drill->expiries) == 0};
    struct mu_tool_voice voice;
    const char *conflict;
    int code;

    /* A drill that was killed must not outlast its overrides. */
    drill->admission.node = drill->origin;
    drill->admission.duration_ms = lifetime_ms * 3 / 4;
    conflict = mu_admission_request(tool, &drill->admission);
    if (conflict && change.is_first) {
        return mu_tool_fail(tool, "cannot start the drill: %s; see \"muster status\"", conflict);
    }
    voice = mu_tool_hush(tool);
    (void)json_object_set_new(drill->expiries, change.until, json_true());
    drill->held = phase;
    drill->renewal = phase == MU_LIVE_DRILL_PHASES
                         ? MU_INSTANT_NEVER
                         : mu_instant_after(mu_clock_now(), lifetime_ms / 2);
    code = mu_cib_edit_run(tool, change_apply, &change);
    mu_tool_speak(tool, voice);
    return code;
}
