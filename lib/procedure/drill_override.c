/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "procedure/drill_override.h"

#include "base/text.h"
#include "base/vec.h"

static bool
is_remote_entry(const struct mu_doc_element *element)
{
    return mu_doc_is(element, "node") && mu_doc_get(element, "id") &&
           mu_text_equal_or_null(mu_doc_get(element, "type"), "remote");
}

struct mu_drill_nodes
mu_drill_override_list_remotes(struct mu_arena *arena, const struct mu_doc *cib)
{
    const struct mu_doc_element *top = mu_doc_root(cib);
    MU_VEC(struct mu_pair) nodes = {0};

    for (const struct mu_doc_element *one = top; one; one = mu_doc_walk(one, top)) {
        if (is_remote_entry(one)) {
            const char *id = mu_arena_strdup(arena, mu_doc_get(one, "id"));

            *mu_vec_add(arena, &nodes) = (struct mu_pair){id, id};
        }
    }
    return (struct mu_drill_nodes){nodes.items, (uint32_t)nodes.count};
}

/* An override that names a remote node creates an entry for that node. */
static bool
is_created_by_drill(const struct mu_drill_record *drill, const struct mu_doc_element *element,
                    struct mu_arena *arena)
{
    const struct mu_doc_element *rule = mu_doc_first_named(element, "rule");
    const struct mu_doc_element *date = rule ? mu_doc_first_named(rule, "date_expression") : NULL;
    const char *end = date ? mu_doc_get(date, "end") : NULL;
    const char *id = mu_doc_get(element, "id");

    if (is_remote_entry(element)) {
        return !mu_doc_first(element) && !mu_drill_record_find_host(drill->listed, id);
    }
    return end && id && strncmp(id, "cli-", 4) == 0 &&
           (mu_text_equal(end, mu_procedure_edit_format_date(arena, drill->progress.until_ms)) ||
            mu_text_equal(end,
                          mu_procedure_edit_format_date(arena, drill->progress.former_until_ms)));
}

static int
failover_override_add(const struct mu_drill_record *drill, const char *until, struct mu_doc *cib,
                      struct mu_report *report)
{
    struct mu_edit_place place = {.resource = drill->resource,
                                  .node = drill->origin,
                                  .until = until,
                                  .is_promoted = drill->is_promotable};
    const struct mu_edit_timed standby = {
        .kind = MU_EDIT_TIMED_STANDBY, .node = drill->origin, .until = until};

    switch (drill->method) {
    case MU_DRILL_MOVE:
        place.node = drill->target;
        return mu_edit_move(cib, &place, report);
    case MU_DRILL_BAN:
        return mu_edit_ban(cib, &place, report);
    case MU_DRILL_STANDBY:
        return mu_edit_timed(cib, &standby, report);
    case MU_DRILL_FENCE:
        /* A node that reboots quickly must not take its services back during their hold time. */
        return drill->progress.is_fenced ? mu_edit_timed(cib, &standby, report) : 0;
    }
    return 0;
}

/* Promotion scores follow a promotion with a delay, so the cluster decides when such a move ends.
 * Nothing tells whether an agent's demote stops writes, and a drill must not find that out. */
static int
service_override_add(const struct mu_drill_record *drill, const struct mu_drill_service *service,
                     const char *until, struct mu_doc *cib, struct mu_report *report)
{
    const char *host = mu_drill_record_find_host(service->home, drill->origin);
    const struct mu_edit_timed stop = {
        .kind = MU_EDIT_TIMED_DRILL, .resource = service->top, .until = until};
    int error = 0;

    if (drill->progress.stage == MU_DRILL_RETURNING && service->is_returning) {
        const struct mu_edit_place place = {.resource = service->top,
                                            .node = host ? host : service->home.items[0].value,
                                            .until = until,
                                            .is_promoted = service->is_promoted,
                                            .is_once = service->is_promoted};

        error = mu_edit_move(cib, &place, report);
    }
    return !error && service->needs_stop ? mu_edit_timed(cib, &stop, report) : error;
}

bool
mu_drill_override_is_needed(const struct mu_drill_record *drill)
{
    const enum mu_drill_stage stage = drill->progress.stage;
    bool is_needed =
        stage == MU_DRILL_LEAVING && (drill->method != MU_DRILL_FENCE || drill->progress.is_fenced);

    for (uint32_t i = 0; stage < MU_DRILL_RELEASING && i < drill->services_count; i++) {
        is_needed |= drill->services[i].needs_stop ||
                     (stage == MU_DRILL_RETURNING && drill->services[i].is_returning);
    }
    return is_needed;
}

int
mu_drill_override_apply(const struct mu_drill_record *drill, struct mu_doc *cib,
                        struct mu_report *report)
{
    const enum mu_drill_stage stage = drill->progress.stage;
    const char *until = mu_procedure_edit_format_date(report->arena, drill->progress.until_ms);
    const struct mu_doc_element *top = mu_doc_root(cib);
    int error;

    for (const struct mu_doc_element *one = top; one; one = mu_doc_walk(one, top)) {
        if (is_created_by_drill(drill, one, report->arena)) {
            mu_doc_remove(mu_doc_edit(cib, one));
            one = top;
        }
    }
    error = stage == MU_DRILL_LEAVING ? failover_override_add(drill, until, cib, report) : 0;
    for (uint32_t i = 0; !error && stage < MU_DRILL_RELEASING && i < drill->services_count; i++) {
        error = service_override_add(drill, &drill->services[i], until, cib, report);
    }
    return error;
}

static int
overrides_apply(const void *record, struct mu_doc *cib, struct mu_report *report)
{
    return mu_drill_override_apply(record, cib, report);
}

struct mu_procedure_edit
mu_drill_override_make_edit(const struct mu_drill_record *drill)
{
    return (struct mu_procedure_edit){
        overrides_apply, drill, {drill->user, drill->groups}, drill->is_restricted, drill->message};
}
