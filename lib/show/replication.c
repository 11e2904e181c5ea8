/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "show/replication.h"

#include "base/text.h"
#include "model/replication_mark.h"
#include "show/show.h"

static json_t *
number_to_json(int64_t number)
{
    return number < 0 ? json_null() : json_integer(number);
}

static const char *
text_clean(const char *text, struct mu_arena *arena)
{
    return text ? mu_show_clean(mu_arena_strdup(arena, text)) : NULL;
}

json_t *
mu_show_replication(const struct mu_replication *replica, struct mu_arena *arena)
{
    return json_pack(
        "{s:s, s:o, s:o, s:b, s:b, s:b, s:s?, s:s?, s:s*, s:s}", "state",
        mu_replication_state_name(replica->state), "lag_bytes", number_to_json(replica->lag_bytes),
        "progress", number_to_json(replica->progress), "promotable", replica->is_promotable,
        "healthy", replica->is_healthy, "rejoining", replica->is_rejoining, "problem",
        text_clean(replica->problem, arena), "notice", text_clean(replica->notice, arena), "loss",
        text_clean(replica->loss, arena), "text", mu_replication_describe(arena, replica));
}

static struct mu_diagnostic *
problem_add(struct mu_diagnostics *list, const struct mu_replication *replica, const char *prefix,
            const char *message)
{
    struct mu_diagnostic *problem = mu_vec_add(list->arena, list);

    *problem = (struct mu_diagnostic){
        .code = MU_CODE_RESOURCE,
        .severity = replica->is_outage ? MU_SEVERITY_ERROR : MU_SEVERITY_WARNING,
        .object = replica->id,
        .node = replica->node,
        .field = mu_text_make(list->arena, "%s%s", prefix, replica->id),
        .message = message};
    return problem;
}

static void
state_problem_add(struct mu_diagnostics *list, const struct mu_replication *replica)
{
    const char *message = mu_text_make(list->arena, "%s: its replication state is \"%s\"",
                                       replica->is_outage     ? "the primary acknowledges no writes"
                                       : replica->is_promoted ? "the primary is not confirmed"
                                                              : "the standby is not current",
                                       mu_replication_state_name(replica->state));

    problem_add(list, replica, MU_REPLICATION_MARK_STATE, message)->detail =
        replica->is_rejoining && replica->state > MU_REPLICATION_ASYNC
            ? "the standby catches up automatically once it can follow a primary"
            : mu_text_make(list->arena, "for the state of all instances, run: muster why %s",
                           replica->id);
}

struct mu_diagnostics
mu_show_replication_problems(const struct mu_snapshot *snapshot, const struct mu_plan *plan,
                             struct mu_arena *arena)
{
    const mu_replications replicas = mu_replication_list(arena, snapshot, plan);
    struct mu_diagnostics list = {.arena = arena};

    for (size_t i = 0; i < replicas.count; i++) {
        const struct mu_replication *one = &replicas.items[i];

        /* A failed operation is a problem of its own. */
        if (one->is_outage || (!one->is_current && !one->problem && !one->place->is_failed)) {
            state_problem_add(&list, one);
        }
        if (one->problem) {
            problem_add(&list, one, MU_REPLICATION_MARK_PROBLEM, one->problem)->severity =
                MU_SEVERITY_WARNING;
        }
        if (one->loss && one->is_promoted) {
            problem_add(&list, one, MU_REPLICATION_MARK_LOSS,
                        mu_text_make(arena, "a switchover or failover leaves behind %s", one->loss))
                ->severity = MU_SEVERITY_NOTICE;
        }
        if (one->notice) {
            problem_add(&list, one, MU_REPLICATION_MARK_NOTICE, one->notice)->severity =
                MU_SEVERITY_NOTICE;
        }
    }
    return list;
}

struct mu_diagnostics
mu_show_replication_hazards(const struct mu_snapshot *snapshot, const struct mu_plan *plan,
                            struct mu_arena *arena)
{
    const mu_replications replicas = mu_replication_list(arena, snapshot, plan);
    struct mu_diagnostics list = {.arena = arena};

    for (size_t i = 0; i < replicas.count; i++) {
        const struct mu_replication *one = &replicas.items[i];

        if (one->is_outage && mu_replication_is_blocked(&replicas, one->place->primitive)) {
            *mu_vec_add(arena, &list) = (struct mu_diagnostic){
                .code = MU_CODE_RESOURCE,
                .severity = MU_SEVERITY_ERROR,
                .object = one->id,
                .message = mu_text_make(arena, "the primary of %s on %s blocks writes", one->id,
                                        one->node)};
        }
        if (!one->place->is_failed && (one->problem || one->state == MU_REPLICATION_FAILED)) {
            *mu_vec_add(arena, &list) = (struct mu_diagnostic){
                .code = MU_CODE_RESOURCE,
                .severity = MU_SEVERITY_WARNING,
                .object = mu_text_make(arena, "replication %s %s", one->id, one->node),
                .message = mu_text_make(arena, "%s on %s: %s", one->id, one->node,
                                        one->problem ? text_clean(one->problem, arena)
                                                     : "replication has failed")};
        }
    }
    return list;
}
