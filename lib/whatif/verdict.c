/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "whatif/verdict.h"

#include "base/size.h"
#include "base/text.h"
#include "base/vec.h"
#include "model/address_link.h"
#include "model/health_check.h"
#include "sched/replication.h"
#include "whatif/audit_bundle.h"
#include "whatif/wanted.h"

enum { SETS_MAX = 130 }; /* Of one size above 2: enough for 9 nodes. */
static const size_t scratch_size_max = MU_SIZE_GIB(4);

const char *
mu_verdict_find_current_fault(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                              const struct mu_plan *plan)
{
    if (!snapshot->is_quorate) {
        return "the cluster has no quorum";
    }
    if (snapshot->status->is_remote_fencing_paused) {
        return "the fencing of remote nodes is paused";
    }
    for (uint32_t i = 0; i < plan->nodes_count; i++) {
        /* A remote node without a state in the file is only to be connected. */
        if (plan->nodes_before[i].is_unclean &&
            !(snapshot->status->nodes[i].is_remote &&
              plan->nodes_before[i].unclean_kind == MU_UNCLEAN_UNSEEN &&
              plan->nodes_after[i].is_online)) {
            return mu_text_make(arena, "%s is %s", snapshot->status->nodes[i].name,
                                snapshot->config->options.fencing_enabled
                                    ? "still waiting to be fenced"
                                    : "unclean, and fencing is disabled");
        }
    }
    for (uint32_t i = 0; i < plan->before_count; i++) {
        const struct mu_plan_placement *one = &plan->before[i];

        if (i > 0 && one->index == one[-1].index && !one->is_pending) {
            /* A deleted resource counts as active wherever it was never probed. */
            return mu_text_make(arena, "%s %s", one->resource,
                                one->primitive == MU_PLAN_NONE
                                    ? "was deleted, and is not yet known to be stopped"
                                    : "is active on several nodes");
        }
        if (one->is_blocked && one->is_failed) {
            return mu_text_make(arena, "%s is blocked", one->resource);
        }
    }
    return NULL;
}

static const char *
down_service_describe(struct mu_arena *arena, const struct mu_audit *audit)
{
    const struct mu_config *config = audit->snapshot->config;
    const enum mu_role *roles = mu_wanted_roles(arena, audit->snapshot, audit->plan);
    const mu_replications replicas = mu_replication_list(arena, audit->snapshot, audit->plan);

    for (uint32_t i = 0; i < config->resources_count; i++) {
        uint32_t bundle = mu_audit_bundle_of_container(config, i);
        uint32_t counted = bundle == MU_CONFIG_NONE ? i : bundle;

        /* A remote node that is down is a node less, and a replica an instance less. */
        if (bundle == MU_CONFIG_NONE && !mu_audit_bundle_is_service(config, i)) {
            continue;
        }
        if (roles[i] > MU_ROLE_STOPPED && audit->tally.running[counted] == 0) {
            return mu_text_make(arena, "resource %s is already down",
                                config->resources[counted].id);
        }
        if (mu_replication_is_blocked(&replicas, i)) {
            return mu_text_make(arena, "%s acknowledges no writes", config->resources[i].id);
        }
        if (roles[i] == MU_ROLE_PROMOTED && audit->tally.promoted[i] == 0) {
            return mu_text_make(arena, "%s has no promoted instance", config->resources[i].id);
        }
    }
    return NULL;
}

struct search {
    const struct mu_audit *audit;
    const bool *known;
    struct mu_arena scratch;
    uint32_t *online; /* Indexes into status->nodes. */
    uint32_t online_count;
    bool has_fault;
};

/* The result is valid until the next call. */
static const char *
event_outage_reason(struct search *search, uint32_t event)
{
    if (search->known && search->known[event]) {
        return NULL;
    }
    mu_arena_reset(&search->scratch);
    return mu_audit_run(&search->scratch, search->audit, search->audit->events[event])->cause;
}

static bool
tolerates_two_node_losses(struct search *search)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < search->audit->events_count; i++) {
        if (search->audit->events[i].kind == MU_AUDIT_PAIR) {
            if (event_outage_reason(search, i)) {
                return false;
            }
            count++;
        }
    }
    return count > 0 && mu_audit_has_all_pairs(search->audit);
}

/* Advances 'picks', ascending numbers below 'end', to the next set. */
static bool
combination_next(uint32_t *picks, uint32_t size, uint32_t end)
{
    for (uint32_t i = size; i-- > 0;) {
        if (picks[i] + size - i < end) {
            picks[i]++;
            for (uint32_t k = i + 1; k < size; k++) {
                picks[k] = picks[k - 1] + 1;
            }
            return true;
        }
    }
    return false;
}

static bool
tolerates_n_node_losses(struct mu_arena *arena, struct search *search, uint32_t size)
{
    uint32_t *picks = mu_arena_new(arena, uint32_t, size);
    uint32_t *nodes = mu_arena_new(arena, uint32_t, size);
    uint64_t sets = 1;

    if (size >= search->online_count) {
        return false;
    }
    for (uint32_t i = 0; i < size; i++) {
        picks[i] = i;
        sets = sets * (search->online_count - i) / (i + 1);
    }
    if (sets > SETS_MAX) {
        return false;
    }
    do {
        for (uint32_t i = 0; i < size; i++) {
            nodes[i] = search->online[picks[i]];
        }
        mu_arena_reset(&search->scratch);
        if (mu_audit_lose(&search->scratch, search->audit, nodes, size)->cause) {
            return false;
        }
    } while (combination_next(picks, size, search->online_count));
    return true;
}

/* Fills 'causes', and returns the first one. */
static const char *
single_node_losses_simulate(struct mu_arena *arena, struct search *search, const char **causes)
{
    const struct mu_audit *audit = search->audit;
    const char *fault = mu_verdict_find_current_fault(arena, audit->snapshot, audit->first_plan);
    const char *first;

    fault = fault ? fault : down_service_describe(arena, audit);
    search->has_fault = fault != NULL;
    first = fault;
    for (uint32_t i = 0; i < audit->events_count; i++) {
        uint32_t node = audit->events[i].first;
        const char *cause;

        if (audit->events[i].kind != MU_AUDIT_NODE) {
            continue;
        }
        search->online[search->online_count++] = node;
        cause = fault ? fault : event_outage_reason(search, i);
        causes[node] = cause ? mu_arena_strdup(arena, cause) : NULL;
        first = first ? first : causes[node];
    }
    return first || search->online_count > 0 ? first : "no node is online";
}

static const char *
caveat_text(const struct mu_audit *audit)
{
    if (!audit->snapshot->config->options.fencing_enabled) {
        return ", but not a network split";
    }
    return audit->leases && audit->leases->is_assumed ? " if the nodes are armed, which is unknown"
                                                      : "";
}

/* The check of an address tests a service that a failover of the address does not start. */
static const char *
checked_address_find(const struct mu_audit *audit)
{
    const struct mu_config *config = audit->snapshot->config;

    for (uint32_t i = 0; i < config->resources_count; i++) {
        if (audit->tally.running[i] == 1 && mu_health_check_is_set(&config->resources[i]) &&
            mu_address_link_classify(config, i) != MU_ADDRESS_NONE) {
            return config->resources[i].id;
        }
    }
    return NULL;
}

/* Returns 'audit' with further obstacles, for the nodes that are untested since a failure. */
static struct mu_audit
untested_assume_broken(struct mu_arena *arena, struct mu_audit audit)
{
    mu_audit_add_obstacles(arena, audit.snapshot->status, MU_AUDIT_MARKS_UNTESTED, &audit.facts);
    return audit;
}

/* Returns why a tolerance might rely on an untested node, or null. Only single failures are
 * simulated again, because the others are many. */
static const char *
untested_describe(struct mu_arena *arena, struct search *search, uint32_t tolerates)
{
    const struct mu_audit worst = untested_assume_broken(arena, *search->audit);
    const uint32_t first = search->audit->facts.obstacles_count;
    const uint32_t count = worst.facts.obstacles_count - first;
    bool might_rely = count > 0 && tolerates > 1;

    for (uint32_t i = 0; count > 0 && !might_rely && i < search->online_count; i++) {
        mu_arena_reset(&search->scratch);
        might_rely = mu_audit_lose(&search->scratch, &worst, &search->online[i], 1)->cause != NULL;
    }
    if (!might_rely || !worst.facts.obstacles) {
        return NULL;
    }
    return mu_text_make(arena, "%s is untested on %s since it failed there%s",
                        worst.facts.obstacles[first].resource, worst.facts.obstacles[first].node,
                        count > 1 ? mu_text_make(arena, ", and %u more", count - 1) : "");
}

/* Returns why 'tolerates' might be too high, or null. */
static const char *
doubt_describe(struct mu_arena *arena, struct search *search, uint32_t tolerates)
{
    const struct mu_audit *audit = search->audit;
    const char *address = checked_address_find(audit);
    const char *untested;

    if (audit->facts.fencing_failed && audit->snapshot->config->options.fencing_enabled) {
        return mu_text_make(arena, "the last fencing of %s failed", audit->facts.fencing_failed);
    }
    untested = untested_describe(arena, search, tolerates);
    if (untested || !address) {
        return untested;
    }
    return mu_text_make(arena, "the service behind %s is checked on one node only", address);
}

const char *
mu_verdict_format_no_tolerance(struct mu_arena *arena, const char *cause)
{
    return mu_text_make(arena, "cannot tolerate a node failure: %s", cause);
}

const struct mu_verdict *
mu_verdict_make(struct mu_arena *arena, const struct mu_audit *audit, const bool *known)
{
    size_t count = (size_t)audit->snapshot->status->nodes_count + 1;
    struct mu_verdict *verdict = mu_arena_new(arena, struct mu_verdict, 1);
    const char **causes = mu_arena_new(arena, const char *, count);
    struct search search = {
        .audit = audit, .known = known, .online = mu_arena_new(arena, uint32_t, count)};
    const char *cause;
    const char *doubt;

    mu_arena_init(&search.scratch, scratch_size_max);
    cause = single_node_losses_simulate(arena, &search, causes);
    verdict->causes = causes;
    verdict->has_fault = search.has_fault;
    verdict->tolerates = cause ? 0 : tolerates_two_node_losses(&search) ? 2 : 1;
    while (verdict->tolerates >= 2 &&
           tolerates_n_node_losses(arena, &search, verdict->tolerates + 1)) {
        verdict->tolerates++;
    }
    doubt = cause ? NULL : doubt_describe(arena, &search, verdict->tolerates);
    mu_arena_done(&search.scratch);
    verdict->text = cause ? mu_verdict_format_no_tolerance(arena, cause)
                          : mu_text_make(arena, "tolerates %u node failure%s%s", verdict->tolerates,
                                         verdict->tolerates == 1 ? "" : "s", caveat_text(audit));
    verdict->is_unverified = doubt != NULL;
    if (doubt) {
        verdict->text = mu_text_make(arena, "%s (unverified: %s)", verdict->text, doubt);
    }
    if (!cause && audit->remotes.skipped > 0) {
        verdict->text =
            mu_text_make(arena, "%s (simulated for %u of %u busy remote nodes)", verdict->text,
                         audit->remotes.tried, audit->remotes.tried + audit->remotes.skipped);
    }
    return verdict;
}

struct mu_verdict_summary
mu_verdict_summarize(struct mu_arena *arena, const struct mu_audit *audit, const bool *known)
{
    struct mu_verdict_summary summary = {.verdict = mu_verdict_make(arena, audit, known)};
    enum mu_audit_level *levels =
        mu_arena_new(arena, enum mu_audit_level, (size_t)audit->events_count + 1);

    for (uint32_t i = 0; i < audit->events_count; i++) {
        struct mu_audit_event event = audit->events[i];

        if (event.kind == MU_AUDIT_NODE && summary.verdict->causes[event.first]) {
            levels[i] = MU_AUDIT_LOST;
            summary.lost_nodes++;
        } else if (event.kind == MU_AUDIT_PAIR && !known[i]) {
            levels[i] = MU_AUDIT_LOST;
            summary.lost_pairs++;
        }
    }
    summary.figure = mu_audit_figure(arena, audit, levels);
    return summary;
}

struct mu_verdict_summary
mu_verdict_assess(struct mu_arena *arena, const struct mu_audit *audit)
{
    bool *known = mu_arena_new(arena, bool, (size_t)audit->events_count + 1);
    struct mu_arena scratch;

    mu_arena_init(&scratch, scratch_size_max);
    for (uint32_t i = 0; i < audit->events_count; i++) {
        struct mu_audit_event event = audit->events[i];

        if (event.kind == MU_AUDIT_NODE || event.kind == MU_AUDIT_PAIR) {
            mu_arena_reset(&scratch);
            known[i] = !mu_audit_run(&scratch, audit, event)->cause;
        }
    }
    mu_arena_done(&scratch);
    return mu_verdict_summarize(arena, audit, known);
}
