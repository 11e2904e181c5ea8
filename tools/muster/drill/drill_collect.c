/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/muster/drill/drill_collect.h"

#include <poll.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/text.h"
#include "drill/evaluate.h"
#include "drill/json.h"
#include "sys/clock.h"
#include "tools/common/cli/field.h"
#include "tools/common/client/machines.h"
#include "tools/common/client/snapshot.h"

enum { PAUSE_MIN_MS = 40, PAUSE_MAX_MS = 1000 };

struct probe {
    uint32_t node;
    struct mu_drill_site site;
    json_t *reply; /* The newest one; null before the first. */
};

struct round {
    struct mu_drill_collector *collector;
    const char *resource;
    const char *id;
    json_t *wanted; /* The subjects of the active node, or null. */
    bool has_moved; /* The resource is not where it was at the start of the drill. */
};

/* Starts the test, or polls it. */
static int
probe_step(const struct round *round, struct probe *probe)
{
    struct mu_drill_collector *collector = round->collector;
    const char **absence = &collector->absences[probe->node];
    struct mu_node_query query = {.type = MU_NODE_QUERY_DRILL};
    json_t *machines = NULL;
    json_t *task = probe->reply
                       ? json_pack("{s:s}", "id", round->id)
                       : json_pack("{s:s, s:s, s:b, s:b, s:O*}", "id", round->id, "resource",
                                   round->resource, "active", probe->site.is_active, "validate",
                                   !mu_drill_is_accepted(&probe->site, "validate-all", ""),
                                   "wanted", round->wanted);
    char *text = json_dumps(task, JSON_COMPACT);
    int code = MU_TOOL_OK;
    json_t *reply;

    if (!*absence && mu_instant_is_due(collector->deadline, mu_clock_now())) {
        *absence = "the drill timed out; raise --timeout";
    }
    if (!*absence) {
        query.text = text;
        (void)mu_text_format(query.node, sizeof(query.node), "%s", probe->site.node);
        code = mu_machines_ask(collector->tool, collector->connection, &query, &machines);
    }
    reply = json_object_get(mu_field_find(machines, "node", probe->site.node), "facts");
    if (!*absence && !json_is_object(reply)) {
        *absence = "the node did not reply";
    }
    json_decref(probe->reply);
    probe->reply = *absence ? json_pack("{s:s}", "error", *absence) : json_incref(reply);
    json_decref(machines);
    json_decref(task);
    free(text);
    return code;
}

static int
probes_run(const struct round *round, struct probe *probes, size_t count)
{
    for (int pause_ms = PAUSE_MIN_MS;; pause_ms += pause_ms < PAUSE_MAX_MS ? pause_ms / 3 : 0) {
        bool is_running = false;

        for (size_t i = 0; i < count; i++) {
            int code = !probes[i].reply || mu_field_is_true(probes[i].reply, "running")
                           ? probe_step(round, &probes[i])
                           : MU_TOOL_OK;

            if (code) {
                return code;
            }
            is_running |= mu_field_is_true(probes[i].reply, "running");
        }
        if (!is_running) {
            return MU_TOOL_OK;
        }
        (void)poll(NULL, 0, pause_ms);
    }
}

/* A resource that has moved would be validated while it runs, and reported for its own port. */
static int
placement_check(struct round *round, uint32_t resource)
{
    struct mu_tool scratch = *round->collector->tool;
    const struct mu_snapshot *now;
    int code;

    mu_arena_init(&scratch.arena, (size_t)1 << 32);
    code = mu_snapshot_get(&scratch, &now);
    round->has_moved =
        code || !mu_drill_is_current(round->collector->scope, resource, now, &scratch.arena);
    mu_arena_done(&scratch.arena);
    return code;
}

/* Checksums stay with this command; the standby nodes get only names. */
static json_t *
wanted_build(json_t *reference)
{
    json_t *wanted = json_object();
    const char *key;
    json_t *subject;

    json_object_foreach(reference, key, subject)
    {
        if (mu_field_is_true(subject, "exists")) {
            mu_field_set(wanted, key,
                         json_pack("{s:s, s:s, s:b}", "check", mu_drill_text(subject, "check"),
                                   "name", mu_drill_text(subject, "name"), "compared",
                                   json_object_get(subject, "digest") != NULL));
        }
    }
    return wanted;
}

/* Without the inventory of the active node, a result could clear a finding that still applies. */
static json_t *
test_build(const struct round *round, const struct probe *probe, const struct probe *active,
           struct mu_arena *arena)
{
    json_t *inventory = json_object_get(probe->reply, "inventory");
    json_t *reference = json_object_get(active->reply, "inventory");
    json_t *test = json_pack("{s:s, s:s, s:s?, s:s, s:n, s:[]}", "resource", round->resource,
                             "node", probe->site.node, "compared_with", active->site.node, "result",
                             "not tested", "text", "checks");

    if (round->has_moved) {
        mu_drill_set_text(
            test, "text",
            "the resource has changed its state; run \"muster wait\" and repeat the drill");
    } else if (active->reply && !reference) {
        mu_drill_set_text(test, "text",
                          mu_text_make(arena, "cannot examine the active node \"%s\": %s",
                                       active->site.node, mu_drill_text(active->reply, "error")));
    } else if (inventory) {
        (void)json_object_update_new(test,
                                     mu_drill_evaluate(&probe->site, inventory, reference, arena));
    } else {
        mu_drill_set_text(test, "text", mu_drill_text(probe->reply, "error"));
    }
    round->collector->is_incomplete |= mu_drill_is(test, "result", "not tested");
    return test;
}

int
mu_drill_collect(struct mu_drill_collector *collector, uint32_t resource, const bool *is_tested,
                 json_t *tests)
{
    const struct mu_drill_scope *scope = collector->scope;
    struct round round = {.collector = collector,
                          .resource = scope->snapshot->config->resources[resource].id};
    struct probe active = {.node = mu_drill_find_reference(scope, resource)};
    MU_VEC(struct probe) probes = {0};
    struct mu_arena arena;
    int code = MU_TOOL_OK;

    mu_arena_init(&arena, (size_t)1 << 32);
    round.id = mu_text_make(&arena, "%d-%lld", (int)getpid(), (long long)mu_clock_monotonic_us());
    for (uint32_t i = 0; i < scope->snapshot->status->nodes_count; i++) {
        if (is_tested[i]) {
            *mu_vec_add(&arena, &probes) =
                (struct probe){i, mu_drill_site_make(scope, resource, i, &arena), NULL};
        }
    }
    if (probes.count > 0 && active.node != MU_CONFIG_NONE) {
        active.site = mu_drill_site_make(scope, resource, active.node, &arena);
        code = probes_run(&round, &active, 1);
        round.wanted = wanted_build(json_object_get(active.reply, "inventory"));
    }
    if (!code && probes.count > 0) {
        code = placement_check(&round, resource);
    }
    if (!code && probes.count > 0 && !round.has_moved) {
        code = probes_run(&round, probes.items, probes.count);
        code = code ? code : placement_check(&round, resource);
    }
    for (size_t i = 0; i < probes.count; i++) {
        (void)json_array_append_new(tests, test_build(&round, &probes.items[i], &active, &arena));
        json_decref(probes.items[i].reply);
    }
    json_decref(active.reply);
    json_decref(round.wanted);
    mu_arena_done(&arena);
    return code;
}
