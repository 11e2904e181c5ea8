/* SPDX-License-Identifier: GPL-2.0-or-later */
#define _GNU_SOURCE /* memfd_create */
#include "tools/common/preview/audit_run.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/size.h"
#include "base/text.h"
#include "sys/spawn.h"
#include "tools/common/cli/field.h"
#include "tools/common/config/read_cib.h"

enum {
    WORKERS_MAX = 16,
    EVENTS_PER_WORKER_MIN = 4, /* A process for fewer is not worth it. */
    WORKER_SECONDS_MAX = 600,
    ALARM_SIZE_MAX = 200000, /* Nodes x nodes x resources: 0.2 s. */
    ALARM_NODES_MAX = 3,     /* Named in one sentence. */
};

#define ARENA_SIZE_MAX MU_SIZE_GIB(8)

struct worker {
    pid_t pid;
    int fd; /* Where it writes; read when it has ended. */
};

static unsigned
workers_count(const struct mu_audit *audit, unsigned kinds)
{
    long processors = sysconf(_SC_NPROCESSORS_ONLN);
    unsigned events = 0;
    unsigned count;

    for (uint32_t i = 0; i < audit->events_count; i++) {
        events += (kinds >> audit->events[i].kind) & 1;
    }
    count = events / EVENTS_PER_WORKER_MIN + 1;
    if (processors > 0 && count > (unsigned long)processors) {
        count = (unsigned)processors;
    }
    return count > WORKERS_MAX ? WORKERS_MAX : count;
}

static const char *
level_word(enum mu_audit_level level)
{
    static const char *const words[] = {
        [MU_AUDIT_KEPT] = "kept",
        [MU_AUDIT_DEGRADED] = "degraded",
        [MU_AUDIT_LOST] = "lost",
    };

    return words[level];
}

static const char *
kind_word(const struct mu_audit *audit, struct mu_audit_event event)
{
    static const char *const kinds[] = {
        [MU_AUDIT_NODE] = "node",
        [MU_AUDIT_PAIR] = "pair",
        [MU_AUDIT_RESOURCE] = "resource",
        [MU_AUDIT_DEVICE] = "fence_device",
        [MU_AUDIT_MAINTENANCE] = "maintenance",
        [MU_AUDIT_ARBITER] = "sbd_disk",
        [MU_AUDIT_NETWORK] = "network",
    };

    return event.kind == MU_AUDIT_ARBITER && audit->leases->arbiters[event.first].is_witness
               ? "witness"
               : kinds[event.kind];
}

static json_t *
about_make(const struct mu_audit *audit, struct mu_audit_event event)
{
    const struct mu_status_node *nodes = audit->snapshot->status->nodes;

    switch (event.kind) {
    case MU_AUDIT_NODE:
    case MU_AUDIT_MAINTENANCE:
        return json_pack("[s]", nodes[event.first].name);
    case MU_AUDIT_PAIR:
        return json_pack("[s, s]", nodes[event.first].name, nodes[event.second].name);
    case MU_AUDIT_RESOURCE:
    case MU_AUDIT_DEVICE:
        return json_pack("[s]", audit->snapshot->config->resources[event.first].id);
    case MU_AUDIT_ARBITER:
        return json_pack("[s]", audit->leases->arbiters[event.first].address);
    case MU_AUDIT_NETWORK:
        break;
    }
    return json_array();
}

/* Returns null if self-fencing is off. */
static json_t *
resets_make(const struct mu_audit *audit, const struct mu_resets *resets)
{
    json_t *names = audit->leases ? json_array() : NULL;

    for (uint32_t i = 0; i < resets->count; i++) {
        (void)json_array_append_new(
            names, json_string(audit->snapshot->status->nodes[resets->nodes[i]].name));
    }
    return names;
}

static json_t *
row_make(const struct mu_audit *audit, const struct mu_audit_outcome *outcome,
         struct mu_arena *arena)
{
    const struct mu_audit_event event = outcome->event;
    const struct mu_status_node *nodes = audit->snapshot->status->nodes;
    json_t *losses = json_array();
    json_t *shifts = json_array();

    for (uint32_t i = 0; i < outcome->losses_count; i++) {
        const struct mu_audit_loss *loss = &outcome->losses[i];

        (void)json_array_append_new(
            losses, json_pack("{s:s, s:s, s:s, s:s}", "service", loss->service,
                              "part", loss->part, "level",
                              level_word(loss->level), "reason", loss->text));
    }
    for (uint32_t i = 0; i < outcome->shifts.count; i++) {
        const struct mu_rebalance *shift = &outcome->shifts.items[i];

        (void)json_array_append_new(
            shifts, json_pack("{s:s, s:s, s:s, s:s, s:i}", "service",
                              shift->service, "part", shift->instance, "from",
                              nodes[shift->from].name, "to",
                              nodes[shift->to].name, "stickiness",
                              (int)shift->stickiness));
    }
    return json_pack(
        "{s:s, s:o, s:s, s:s, s:b, s:i, s:i, s:i, s:o, s:o, s:s?, s:s?, s:o*}", "kind",
        kind_word(audit, event), "about", about_make(audit, event), "event",
        mu_audit_event_text(arena, audit, event), "level",
        level_word(outcome->level), "quorum", outcome->has_quorum, "lost",
        (int)outcome->lost_count, "degraded", (int)outcome->degraded_count,
        "moved", (int)outcome->moved_count, "losses", losses, "shifts", shifts,
        "advice", mu_audit_advice(arena, outcome), "cause", outcome->cause, "resets",
        resets_make(audit, &outcome->resets));
}

/* Every 'share[1]'th event, from 'share[0]' on. */
static void
worker_run(const struct mu_audit *audit, const unsigned share[2], FILE *out)
{
    struct mu_arena arena;

    mu_arena_init(&arena, ARENA_SIZE_MAX);
    for (uint32_t i = share[0]; i < audit->events_count && !ferror(out); i += share[1]) {
        json_t *row;

        mu_arena_reset(&arena);
        row = row_make(audit, mu_audit_run(&arena, audit, audit->events[i]),
                       &arena);
        (void)json_object_set_new(row, "index", json_integer(i));
        (void)json_dumpf(row, out, JSON_COMPACT);
        (void)fputc('\n', out);
        (void)fflush(out); /* The next event might end this process. */
        json_decref(row);
    }
    mu_arena_done(&arena);
}

static int
worker_start(const struct mu_audit *audit, const unsigned share[2], struct worker *ret_worker)
{
    FILE *out;

    ret_worker->fd = memfd_create("muster-audit", MFD_CLOEXEC);
    if (ret_worker->fd < 0) {
        return -errno;
    }
    ret_worker->pid = mu_spawn_fork(&(struct mu_spawn_worker){
        .timeout_s = WORKER_SECONDS_MAX, .options.parent_death_signal = SIGKILL});
    if (ret_worker->pid < 0) {
        (void)close(ret_worker->fd);
        return ret_worker->pid;
    }
    if (ret_worker->pid > 0) {
        return 0;
    }
    out = fdopen(ret_worker->fd, "w");
    if (!out) {
        _exit(EXIT_FAILURE);
    }
    worker_run(audit, share, out);
    _exit(fclose(out) == 0 ? EXIT_SUCCESS : EXIT_FAILURE);
}

/* Takes over the reference. */
static void
row_take(struct mu_tool *tool, struct mu_audit_run *run, json_t *row)
{
    json_int_t i = mu_field_number(row, "index");
    const char *level = mu_field_text(row, "level");
    struct mu_audit_outcome *outcome =
        mu_arena_new(&tool->arena, struct mu_audit_outcome, 1);

    if (i < 0 || i >= run->audit->events_count || !level || run->rows[i]) {
        json_decref(row);
        return;
    }
    outcome->event = run->audit->events[i];
    outcome->lost_count = (uint32_t)mu_field_number(row, "lost");
    outcome->degraded_count = (uint32_t)mu_field_number(row, "degraded");
    outcome->moved_count = (uint32_t)mu_field_number(row, "moved");
    for (int word = MU_AUDIT_KEPT; word <= MU_AUDIT_LOST; word++) {
        if (strcmp(level_word((enum mu_audit_level)word), level) == 0) {
            outcome->level = (enum mu_audit_level)word;
        }
    }
    (void)json_object_del(row, "index");
    run->outcomes[i] = outcome;
    run->levels[i] = outcome->level;
    run->rows[i] = row;
}

static int
worker_read(struct mu_tool *tool, struct mu_audit_run *run,
            const struct worker *worker)
{
    int status = 0;
    FILE *in = fdopen(worker->fd, "r");
    json_t *row;

    while (waitpid(worker->pid, &status, 0) < 0 && errno == EINTR) {
    }
    if (!in) {
        (void)close(worker->fd);
        return -ENOMEM;
    }
    rewind(in);
    while ((row = json_loadf(in, JSON_DISABLE_EOF_CHECK, NULL))) {
        row_take(tool, run, row);
    }
    (void)fclose(in);
    return WIFSIGNALED(status) && WTERMSIG(status) == SIGALRM ? -ETIMEDOUT : 0;
}

static void
unknown_row_add(struct mu_tool *tool, struct mu_audit_run *run, uint32_t index, bool is_late)
{
    const struct mu_audit_outcome outcome = {
        .event = run->audit->events[index],
        .cause = is_late ? "the simulation ran out of time" : "the simulation ended abnormally"};
    json_t *row = row_make(run->audit, &outcome, &tool->arena);

    (void)json_object_update_new(
        row, json_pack("{s:i, s:s, s:s}", "index", (int)index, "level", "unknown", "advice",
                       "if this happens again, report it as a bug"));
    row_take(tool, run, row);
    run->is_verdict_unknown |= (MU_AUDIT_RUN_NODES >> outcome.event.kind) & 1;
}

/* Gives each event of 'share' a row. If the worker has died, another one continues after the event
 * at which that happened, unless the time is up. */
static int
share_finish(struct mu_tool *tool, struct mu_audit_run *run, const unsigned share[2],
             struct worker *worker)
{
    int error = worker_read(tool, run, worker);

    for (uint32_t i = share[0]; i < run->audit->events_count; i += share[1]) {
        if (run->rows[i]) {
            continue;
        }
        unknown_row_add(tool, run, i, error == -ETIMEDOUT);
        if (!error) {
            error = worker_start(run->audit, (unsigned[2]){i + share[1], share[1]}, worker);
            error = error ? error : worker_read(tool, run, worker);
        }
    }
    return error == -ETIMEDOUT ? 0 : error;
}

int
mu_audit_run_start(struct mu_tool *tool, const struct mu_snapshot *snapshot,
                   const struct mu_audit_facts *facts, struct mu_audit_run *ret_run)
{
    const struct mu_audit *audit = mu_audit_make_with(&tool->arena, snapshot, facts);
    const unsigned kinds = MU_AUDIT_RUN_ALL;
    bool *known = mu_arena_new(&tool->arena, bool, (size_t)audit->events_count + 1);
    struct worker workers[WORKERS_MAX];
    unsigned count = workers_count(audit, kinds);
    unsigned started = 0;
    int error = 0;

    *ret_run = (struct mu_audit_run){
        .audit = audit,
        .outcomes =
            mu_arena_new(&tool->arena, const struct mu_audit_outcome *,
                         (size_t)audit->events_count + 1),
        .rows = mu_arena_new(&tool->arena, json_t *,
                             (size_t)audit->events_count + 1),
        .levels = mu_arena_new(&tool->arena, enum mu_audit_level,
                               (size_t)audit->events_count + 1)};
    (void)fflush(stdout);
    while (started < count && error == 0) {
        error = worker_start(audit, (unsigned[2]){started, count},
                             &workers[started]);
        started += error == 0;
    }
    for (unsigned i = 0; i < started; i++) {
        int result = share_finish(tool, ret_run, (unsigned[2]){i, count}, &workers[i]);

        error = error ? error : result;
    }
    if (error) {
        mu_audit_run_done(ret_run);
        return mu_tool_fail(tool, "cannot complete the audit: %s; try again",
                            strerror(-error));
    }
    if (ret_run->is_verdict_unknown) {
        /* A verdict would repeat that simulation in this process. */
        static const struct mu_verdict unknown = {
            .text = "it is unknown how many node failures are tolerated"};

        ret_run->summary = (struct mu_verdict_summary){.verdict = &unknown, .figure = unknown.text};
        return MU_TOOL_OK;
    }
    for (uint32_t i = 0; i < audit->events_count; i++) {
        known[i] = ret_run->rows[i] && !mu_field_text(ret_run->rows[i], "cause");
    }
    ret_run->summary = mu_verdict_summarize(&tool->arena, audit, known);
    return MU_TOOL_OK;
}

void
mu_audit_run_done(struct mu_audit_run *run)
{
    for (uint32_t i = 0; i < run->audit->events_count; i++) {
        json_decref(run->rows[i]);
        run->rows[i] = NULL;
    }
}

/* How many services the loss of 'node' costs, and the first of them. */
static uint32_t
lost_at(struct mu_arena *arena, const struct mu_audit *audit, const char *node,
        const struct mu_audit_loss **ret_loss)
{
    for (uint32_t i = 0; i < audit->events_count; i++) {
        struct mu_audit_event event = audit->events[i];
        const struct mu_audit_outcome *outcome;

        if (event.kind != MU_AUDIT_NODE ||
            strcmp(audit->snapshot->status->nodes[event.first].name, node) !=
                0) {
            continue;
        }
        outcome = mu_audit_run(arena, audit, event);
        if (ret_loss && outcome->lost_count > 0) {
            *ret_loss = &outcome->losses[0];
        }
        return outcome->lost_count;
    }
    return 0;
}

const char *
mu_audit_run_alarm(struct mu_tool *tool, struct mu_span before,
                   const struct mu_snapshot *after)
{
    uint64_t nodes_count = after->status->nodes_count;
    const struct mu_audit *old = NULL;
    const struct mu_audit *new;
    const struct mu_audit_loss *first = NULL;
    struct mu_text_buffer names;
    const char *worse = NULL;
    uint32_t count = 0;

    if (nodes_count * nodes_count * after->config->resources_count >
        ALARM_SIZE_MAX) {
        return NULL;
    }
    new = mu_audit_make(&tool->arena, after);
    mu_text_buffer_init(&names, &tool->arena);
    for (uint32_t i = 0; i < after->status->nodes_count; i++) {
        const char *node = after->status->nodes[i].name;
        const struct mu_audit_loss *loss = NULL;
        uint32_t lost = lost_at(&tool->arena, new, node, &loss);
        uint32_t lost_before;

        if (lost > 0 && !old) {
            struct mu_snapshot *without;

            if (mu_read_cib(&tool->arena, before, after->now_ms,
                            MU_CONFIG_LENIENT, &without, NULL)) {
                return NULL;
            }
            old = mu_audit_make(&tool->arena, without);
        }
        lost_before = lost > 0 ? lost_at(&tool->arena, old, node, NULL) : 0;
        if (lost_before > 0 && lost > lost_before && !worse) {
            worse = mu_text_make(&tool->arena,
                                 "the cluster already cannot tolerate the failure of %s; after "
                                 "this change, %u resources would go down instead of %u",
                                 node, lost, lost_before);
        }
        if (lost == 0 || lost_before > 0) {
            continue;
        }
        first = first ? first : loss;
        if (++count <= ALARM_NODES_MAX) {
            mu_text_buffer_add(&names, "%s%s", count > 1 ? ", " : "", node);
        }
    }
    if (!first) {
        return worse;
    }
    if (count > ALARM_NODES_MAX) {
        mu_text_buffer_add(&names, " and %u more", count - ALARM_NODES_MAX);
    }
    return mu_text_make(&tool->arena,
                        "after this change, the cluster can no longer tolerate "
                        "the failure of %s: %s: %s",
                        names.data, first->part, first->text);
}
