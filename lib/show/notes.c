/* SPDX-License-Identifier: GPL-2.0-or-later */
/* History: what this node has seen happen, as a bounded list of notes.
 *
 * Notes render the changes of replica/state_diff.h, and those of this daemon's own findings.
 * Each has an id that is made of replicated numbers, so that all nodes call the
 * same thing by the same name, and names the note that caused it: a failure
 * leads to a plan, a plan to an operation, an operation to its result. Times
 * are those of this node when it saw the change: a few milliseconds late at
 * most, and so between nodes. */

#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/field.h"
#include "base/heap.h"
#include "base/map.h"
#include "base/text.h"
#include "base/time.h"
#include "model/health_check.h"
#include "node/force.h"
#include "replica/fence_lease.h"
#include "replica/job_health.h"
#include "replica/old_reason.h"
#include "replica/remotes.h"
#include "replica/state_diff.h"
#include "show/event_search.h"
#include "show/fence_event.h"
#include "show/notes.h"
#include "show/remote.h"
#include "show/show.h"
#include "show/timeline.h"

enum {
    NOTES_COUNT_MAX = 2000,
    CAUSES_MAX = MU_STATE_FENCES_MAX + 2 * MU_NODES_COUNT_MAX,
    ID_SIZE = 32,
    OVERLAP_MS = 60000,
    SAME_TIME_MS = 2000, /* How far the times of one note differ between nodes. */
    MISSED_SIZE_MAX = 48 << 10, /* Bytes of JSON. */
};

#define FORCED_ID "fs" /* The prefix of the id of a forced start. */

/* Where a note stands in the chain of causes. */
struct link {
    char id[ID_SIZE]; /* Empty: none. */
    char chain[ID_SIZE];
    unsigned depth;
};

/* An event of a node or of its fencing, which the next event of that fencing names as its cause. */
struct cause {
    uint32_t node_id;
    uint64_t fence_id; /* 0: the event is about the node. */
    struct link link;
    struct mu_fence_event_seen seen;
};

struct seen_flight {
    uint64_t op_id;
    uint32_t node_id;
    int64_t interval_ms;
    const char *op_name;  /* On the heap. */
    const char *resource; /* Likewise. */
    bool is_there;        /* Still in flight. */
    bool is_new; /* Its "initiated" event is still due. */
    struct link link;
};

enum { LINE_SIZE = MU_NOTES_LINE_SIZE };

struct mu_notes {
    struct mu_note_log log;
    uint64_t numbers; /* Of the newest note. */
    json_t *ended;    /* Timelines that nobody has taken yet. */
    struct mu_timeline *timeline;
    struct mu_arena scratch; /* Of one comparison. */
    struct mu_arena arena;   /* Of the baseline. */
    struct mu_state_baseline baseline;
    bool is_paused;          /* The fencing of remote nodes. */
    char newest[MU_TIME_SIZE];    /* So far the daemon before this one knew. */
    bool has_seen;                    /* The rest is meaningful. */
    struct mu_resilience_answer outlook; /* No nodes: none yet. */
    char balance[LINE_SIZE];             /* The notice of load balancing; empty: none. */
    json_t *drill_failures;              /* The keys are the texts of their events; or null. */
    uint64_t readings_version;           /* Of the readings that 'drill_failures' is from. */
    char started[MU_TIME_SIZE];          /* The time of the first comparison. */
    uint64_t forced_view; /* Of the newest forced start. */
    uint32_t coordinator;
    uint64_t jobs_decided;
    uint64_t update_serial;
    struct mu_procedure procedure; /* Its node is in 'procedure_node'. */
    char procedure_node[MU_NAME_SIZE_MAX];
    int64_t job_ended_ms; /* When the newest run of a job had ended. */
    uint64_t next_op_id;
    int64_t splits_ms[MU_MEMBERS_COUNT_MAX]; /* Like sight->splits; 0: not noted. */
    struct cause causes[CAUSES_MAX]; /* A ring buffer. */
    uint64_t causes_count;
    struct seen_flight *flights; /* On the heap. */
    uint32_t flights_count;
    uint32_t flights_capacity;
    int64_t looked_wall_ms; /* When this was so. */
    struct link view_link;
    struct link plan_link;
    struct link trigger; /* What the next plan is made for. */
};

struct pass { /* One comparison. */
    struct mu_notes *history;
    const struct mu_status_context *sight;
    const struct mu_state *state;
    json_t *notes; /* New ones. */
    struct mu_arena *arena;
    struct mu_state_diff diff;
    /* Indexes into what was seen, plus one. */
    struct mu_map flights;       /* By op id. */
    struct mu_map first_flights; /* By node id. */
    uint32_t *next_flights;      /* By flight: the next on its node. */
};

/* What a note says besides its text. */
struct about {
    const char *kind;
    const char *node;         /* Or null. */
    const char *resource;     /* Or null. */
    const char *by;           /* The author of a revision; or null. */
    const struct link *cause; /* Or null. */
    json_t *operation;        /* What was done, with figures; or null. Its
                                 reference is taken. */
};

static const char *
at_of(const json_t *note)
{
    const char *at = mu_field_text(note, "at");

    return at ? at : "";
}

/* Puts a note where its time is: what was heard of later stands later in the file. */
static void
insert(struct mu_notes *history, json_t *one)
{
    uint32_t at = history->log.count;

    while (at > 0 && strcmp(history->log.entries[at - 1].at, at_of(one)) > 0) {
        at--;
    }
    mu_note_log_insert(&history->log, at, one);
}

/* What others are asked for begins a little earlier: the power may have taken the last
 * notes along, and each node dates what it sees by its own clock. What is known already
 * is not taken again. */
static void
newest_keep(struct mu_notes *history, const char *at)
{
    int64_t wall_ms;

    if (mu_time_parse(at, &wall_ms) == 0) {
        mu_time_format(wall_ms - OVERLAP_MS, history->newest);
    }
}

/* The newest keeps its number, and there are no gaps. */
static void
number_anew(struct mu_notes *history)
{
    size_t count = history->log.count;

    history->numbers = history->numbers > count ? history->numbers : count;
    for (size_t i = 0; i < count; i++) {
        history->log.entries[i].number = (json_int_t)(history->numbers - (count - 1 - i));
    }
}

struct mu_notes *
mu_notes_new(void)
{
    struct mu_notes *history = calloc(1, sizeof(*history));

    if (history) {
        mu_arena_init(&history->scratch, SIZE_MAX / 2);
        mu_arena_init(&history->arena, SIZE_MAX / 2);
        history->ended = json_array();
        history->timeline = mu_timeline_new();
    }
    if (history && !history->timeline) {
        mu_notes_free(history);
        return NULL;
    }
    return history;
}

static void
flight_forget(struct seen_flight *flight)
{
    free((void *)(uintptr_t)flight->op_name);
    free((void *)(uintptr_t)flight->resource);
}

void
mu_notes_free(struct mu_notes *history)
{
    if (!history) {
        return;
    }
    for (uint32_t i = 0; i < history->flights_count; i++) {
        flight_forget(&history->flights[i]);
    }
    free(history->flights);
    mu_arena_done(&history->scratch);
    mu_arena_done(&history->arena);
    mu_timeline_free(history->timeline);
    mu_note_log_done(&history->log);
    json_decref(history->drill_failures);
    json_decref(history->ended);
    free(history);
}

MU_PRINTF(2, 3)
static struct link
link_make(const struct link *cause, const char *format, ...)
{
    struct link link = {0};
    va_list args;

    va_start(args, format);
    (void)mu_text_vformat(link.id, sizeof(link.id), format, args);
    va_end(args);
    if (cause && *cause->id) {
        memcpy(link.chain, cause->chain, sizeof(link.chain));
        link.depth = cause->depth + 1;
    } else {
        memcpy(link.chain, link.id, sizeof(link.chain));
    }
    return link;
}

static void
note(struct pass *pass, const struct about *about, const struct link *link,
     const char *text)
{
    char line[LINE_SIZE];
    json_t *one;

    /* Users and agents supply parts of the text, which must remain one line. */
    mu_text_clean_to(line, sizeof(line), text, MU_TEXT_LINE);
    one = json_pack(
        "{s:I, s:s, s:s?, s:s, s:i, s:o, s:s, s:s?, s:s?, s:s, s:o*, s:s*}", "number",
        (json_int_t)++pass->history->numbers, "id", link->id, "cause",
        about->cause && *about->cause->id ? about->cause->id : NULL, "chain",
        link->chain, "depth", (int)link->depth, "at",
        mu_show_time(pass->sight->wall_ms), "kind", about->kind, "node",
        about->node, "resource", about->resource, "text", line,
        "operation", about->operation, "by", about->by);

    mu_timeline_note(pass->history->timeline, one, pass->sight->wall_ms);
    (void)json_array_append_new(pass->notes, one);
}

static void
pass_index(struct pass *pass)
{
    const struct mu_notes *history = pass->history;

    mu_map_init(&pass->flights, pass->arena);
    mu_map_init(&pass->first_flights, pass->arena);
    pass->next_flights = mu_arena_new(pass->arena, uint32_t, history->flights_count + 1);
    for (uint32_t i = history->flights_count; i > 0; i--) {
        uint32_t *first = mu_map_at(&pass->first_flights, history->flights[i - 1].node_id);

        pass->next_flights[i - 1] = *first;
        *first = i;
        *mu_map_at(&pass->flights, history->flights[i - 1].op_id) = i;
    }
}

static void
record_cause(struct mu_notes *history, struct cause cause)
{
    history->causes[history->causes_count++ % CAUSES_MAX] = cause;
    history->trigger = cause.link;
}

static const struct cause *
find_cause(const struct mu_notes *history, uint32_t node_id, uint64_t fence_id)
{
    for (uint64_t age = 1; age <= history->causes_count && age <= CAUSES_MAX; age++) {
        const struct cause *one = &history->causes[(history->causes_count - age) % CAUSES_MAX];

        if (one->node_id == node_id && one->fence_id == fence_id) {
            return one;
        }
    }
    return NULL;
}

static void
compare_view(struct pass *pass)
{
    struct mu_notes *history = pass->history;
    const char *coordinator =
        mu_show_node(pass->state, pass->sight->coordinator);
    struct link link;
    char text[256];

    if (pass->diff.has_new_view && pass->state->view > 0) {
        mu_text_format(text, sizeof(text),
                       "membership change %" PRIu64 ": %" PRIu32 " member%s, %s",
                       pass->state->view, pass->state->members_count,
                       pass->state->members_count == 1 ? "" : "s",
                       pass->state->is_quorate ? "quorate" : "no quorum");
        history->view_link = link_make(NULL, "v%" PRIu64, pass->state->view);
        note(pass, &(struct about){.kind = "view"}, &history->view_link, text);
        history->trigger = history->view_link;
    }
    if (pass->diff.has_forced_start) {
        link = link_make(NULL, "vf%" PRIu64, pass->state->view);
        note(pass, &(struct about){.kind = "view"}, &link,
             "forced start: the cluster runs without a majority of its nodes");
    }
    if (pass->sight->coordinator != history->coordinator && coordinator) {
        mu_text_format(text, sizeof(text), "%s is the coordinator",
                       coordinator);
        link = link_make(&history->view_link, "c%" PRIu64 ".%" PRIu32,
                         pass->state->view, pass->sight->coordinator);
        note(pass,
             &(struct about){.kind = "coordinator",
                             .node = coordinator,
                             .cause = &history->view_link},
             &link, text);
    }
}

/* It has the kind of a revision, because restricted users must not see its message either. */
static void
note_forced_start(struct pass *pass)
{
    const struct mu_forced_start *start = pass->sight->forced_start;
    const char *node;

    if (!start || start->view == pass->history->forced_view) {
        return;
    }
    node = mu_show_node(pass->state, start->node_id);
    pass->history->forced_view = start->view;
    pass->history->trigger = link_make(NULL, FORCED_ID "%" PRIu64, start->view);
    note(pass,
         &(struct about){.kind = MU_NOTES_KIND_CONFIGURATION, .node = node, .by = start->user},
         &pass->history->trigger,
         mu_text_make(pass->arena, "force-start on %s by %s%s%s", node ? node : "?", start->user,
                      *start->message ? MU_NOTES_MESSAGE_SEPARATOR : "", start->message));
}

/* Uses the terms of "muster status", and explains the terse state names. */
static const char *
node_state_text(enum mu_node_state state)
{
    return state == MU_NODE_STATE_UNKNOWN      ? "has not joined yet"
           : state == MU_NODE_STATE_ACTIVE     ? "online"
           : state == MU_NODE_STATE_DOWN       ? "offline"
           : state == MU_NODE_STATE_LOST_GRACE ? "lost (musterd is not responding)"
                                               : mu_state_node_word(state);
}

/* The version of the state makes the id, as a lease can change many times in one view. */
static void
note_lease(struct pass *pass, const struct mu_state_node *node, bool is_reset)
{
    static const char *const texts[] = {
        [MU_LEASE_UNARMED] = "is not armed for self-fencing",
        [MU_LEASE_LAPSED] = "has no self-fencing lease, and cannot start resources",
        [MU_LEASE_DEGRADED] = "is armed, but the other nodes cannot rely on its self-fencing",
        [MU_LEASE_ARMED] = "is armed for self-fencing"};
    const struct mu_lease_status lease = mu_fence_lease_status(node);
    const struct about about = {.kind = "lease", .node = node->name};
    char text[LINE_SIZE];
    struct link link;

    if (is_reset) {
        link = link_make(NULL, "lr%" PRIu32 ".%" PRIu64, node->id, pass->state->view);
        mu_text_format(text, sizeof(text), "%s had reset itself; cause recorded at %s", node->name,
                       lease.last_reset);
    } else {
        link = link_make(NULL, "l%" PRIu32 ".%" PRIu64 ".%" PRIu64, node->id, pass->state->view,
                         (uint64_t)pass->state->version);
        mu_text_format(text, sizeof(text), "%s %s%s%s", node->name, texts[lease.state],
                       *lease.problem ? ": " : "", lease.problem);
    }
    note(pass, &about, &link, text);
}

static void
node_describe(const struct mu_state *state, const struct mu_state_node *node, char *text,
              size_t size)
{
    const char *failure = node->remote.failure ? node->remote.failure : "";
    const char *host = mu_show_node(state, node->executor_id);

    if (mu_state_is_voter(node)) {
        mu_text_format(text, size, "%s %s%s", node->name,
                       node->state == MU_NODE_STATE_UNKNOWN ? "" : "is ",
                       node_state_text(node->state));
        return;
    }
    mu_text_format(text, size, "%s node %s is %s%s%s", mu_show_remote_kind(node), node->name,
                   node->state == MU_NODE_STATE_LOST_GRACE || node->state == MU_NODE_STATE_UNKNOWN
                       ? "not connected"
                       : node_state_text(node->state),
                   host       ? ", connected to "
                   : *failure ? ": "
                              : "",
                   host ? host : failure);
}

/* Returns whether the node has just been declared down, with no fencing that would record it. */
static bool
is_declared_down(const struct pass *pass, const struct mu_state_node *node)
{
    for (uint32_t i = 0; i < pass->state->fences_count; i++) {
        if (pass->state->fences[i].target_id == node->id &&
            pass->state->fences[i].ended_wall_ms >= node->since_ms) {
            return false;
        }
    }
    return mu_state_is_voter(node) && node->state == MU_NODE_STATE_DOWN && node->was_fenced &&
           (node->is_confirmed_off || mu_state_level(pass->state) < MU_FEATURE_CONFIRMED_OFF) &&
           node->since_ms + SAME_TIME_MS >= pass->history->looked_wall_ms;
}

/* Returns the local time of a change that the state dates 'changed_ms'. A node that joins learns
 * of it late. Only its age is taken from the state, because the clocks of the nodes can differ. */
static int64_t
local_time_ms(const struct pass *pass, int64_t changed_ms)
{
    const int64_t age_ms = changed_ms > 0 ? pass->state->wall_ms - changed_ms : 0;

    return pass->sight->wall_ms - (age_ms > SAME_TIME_MS ? age_ms : 0);
}

static void
note_nodes(struct pass *pass)
{
    struct mu_notes *history = pass->history;

    for (size_t i = 0; i < pass->diff.nodes.count; i++) {
        const struct mu_state_node *node = pass->diff.nodes.items[i].node;
        const enum mu_node_change_kind kind = pass->diff.nodes.items[i].kind;
        /* A remote node changes many times in one view, and not because of the view. */
        const struct link *cause = mu_state_is_voter(node) ? &history->view_link : NULL;
        struct link link;
        char text[512];

        if (kind == MU_NODE_CHANGE_RESET || kind == MU_NODE_CHANGE_LEASE) {
            note_lease(pass, node, kind == MU_NODE_CHANGE_RESET);
        }
        if (kind != MU_NODE_CHANGE_STATE) {
            continue;
        }
        link = link_make(cause, "n%" PRIu32 ".%" PRIu64 ".%d", node->id,
                         cause ? pass->state->view : (uint64_t)node->since_ms, (int)node->state);
        node_describe(pass->state, node, text, sizeof(text));
        if (is_declared_down(pass, node)) {
            mu_text_format(text, sizeof(text),
                           "%s is offline: confirmed by force-start or clearstate", node->name);
        }
        if (node->state == MU_NODE_STATE_UNCLEAN) {
            mu_timeline_begin(history->timeline, link.id, node->name, NULL,
                              local_time_ms(pass, node->since_ms));
            if (mu_state_find_member(pass->state, node->id)) {
                mu_timeline_flag(history->timeline, link.id, "was_online");
            }
        }
        note(pass, &(struct about){.kind = "node", .node = node->name, .cause = cause}, &link,
             text);
        record_cause(history, (struct cause){.node_id = node->id, .link = link});
    }
}

/* A node that receives the cluster state has not seen what ended before, and would give it the
 * present time. It gets those events from the history of a peer. */
static bool
is_inherited(const struct pass *pass, int64_t ended_ms)
{
    return pass->diff.is_first_view && ended_ms != 0 && ended_ms < pass->history->looked_wall_ms;
}

static struct link
fence_link_make(const struct link *cause, const struct mu_state_fence *fence)
{
    return link_make(cause, "f%" PRIu64 ".%" PRIu32 ".%d", fence->op_id, fence->attempt,
                     (int)fence->state);
}

/* A new view replaces an attempt without its failure, or brings attempts of long ago. */
static void
note_failed_attempts(struct pass *pass, const struct mu_state_fence *fence, const char *target,
                     const struct cause *previous)
{
    const struct mu_fence_event_seen seen =
        previous ? previous->seen : (struct mu_fence_event_seen){0};
    const struct about about = {
        .kind = "fencing", .node = target, .cause = previous ? &previous->link : NULL};

    for (uint32_t i = seen.attempt; !pass->diff.has_new_view && i < fence->attempt; i++) {
        const struct mu_state_fence *failed =
            mu_fence_event_find_failure(pass->state, fence, seen, i, pass->arena);
        char text[512];

        if (failed) {
            const struct link link = fence_link_make(about.cause, failed);

            mu_fence_event_describe(failed, target, false, text, sizeof(text));
            note(pass, &about, &link, text);
        }
    }
}

static void
note_fences(struct pass *pass)
{
    struct mu_notes *history = pass->history;

    for (size_t i = 0; i < pass->diff.fences.count; i++) {
        const struct mu_state_fence *one = pass->diff.fences.items[i].fence;
        const char *target = mu_show_node(pass->state, one->target_id);
        const bool is_first = pass->diff.fences.items[i].kind == MU_FENCE_CHANGE_REQUESTED;
        struct mu_state_fence shown = *one;
        const struct cause *previous = find_cause(history, one->target_id, is_first ? 0 : one->op_id);
        const struct link *cause = previous ? &previous->link : NULL;
        json_t *operation = NULL;
        struct link link;
        char text[512];

        if (!target || is_inherited(pass, one->ended_wall_ms) ||
            (!is_first && pass->diff.fences.items[i].kind != MU_FENCE_CHANGE_PROGRESS)) {
            continue;
        }
        note_failed_attempts(pass, one, target, previous);
        link = fence_link_make(cause, one);
        shown.cause = mu_old_reason_reword_prefix(pass->arena, one->cause);
        mu_fence_event_describe(&shown, target, is_first, text, sizeof(text));
        if (one->state == MU_FENCE_DONE) {
            operation =
                json_pack("{s:s, s:i, s:b, s:I, s:s}", "task", one->action,
                          "interval", 0, "ok", 1, "ms",
                          (json_int_t)(one->ended_wall_ms - one->asked_wall_ms),
                          "reason", "");
        }
        note(pass,
             &(struct about){.kind = "fencing",
                             .node = target,
                             .cause = cause,
                             .operation = operation},
             &link, text);
        shown.asked_wall_ms = local_time_ms(pass, one->asked_wall_ms);
        mu_timeline_fence(history->timeline, target, &shown,
                          pass->sight->wall_ms);
        record_cause(history,
                     (struct cause){one->target_id, one->op_id, link,
                                    {one->attempt, one->rounds, one->state == MU_FENCE_RUNNING}});
    }
}

static void
compare_pause(struct pass *pass)
{
    const char *pause = mu_show_remote_diagnose_fence_pause(pass->state, pass->arena).message;
    const struct link link =
        link_make(NULL, "fp%" PRIu64 ".%" PRIu64, pass->state->view, pass->state->version);

    if ((pause != NULL) != pass->history->is_paused) {
        note(pass, &(struct about){.kind = "fencing"}, &link,
             pause ? pause : "fencing of remote nodes is no longer paused");
    }
    pass->history->is_paused = pause != NULL;
}

static void
compare_splits(struct pass *pass)
{
    const struct mu_core_splits *splits = pass->sight->splits;

    for (uint32_t i = 0; splits && i < splits->count; i++) {
        const struct mu_core_split *split = &splits->items[i];
        const char *node = mu_show_node(pass->state, split->node_id);
        struct link link;
        char text[512];

        if (!node || split->wall_ms == pass->history->splits_ms[i]) {
            continue;
        }
        pass->history->splits_ms[i] = split->wall_ms;
        link = link_make(NULL, "s%" PRIu32 ".%" PRId64, split->node_id, split->wall_ms);
        mu_text_format(text, sizeof(text),
                       "split brain: %s was assumed to be off, but kept running "
                       "with quorum; resources might have run on two nodes at "
                       "once; see SPLIT BRAIN in muster-recovery(7)",
                       node);
        mu_timeline_split(pass->history->timeline, node);
        note(pass, &(struct about){.kind = "node", .node = node}, &link, text);
    }
}

static void
note_kept(struct pass *pass, const struct mu_revision *kept)
{
    struct link link =
        link_make(NULL, "r%" PRId64 ".%" PRId64, kept->admin_epoch, kept->config_epoch);
    char text[512];

    mu_text_format(text, sizeof(text),
                   "%s rejoined with a conflicting configuration; it is kept "
                   "as revision %" PRId64 ".%" PRId64 " and not applied; see "
                   "muster-recovery(7)",
                   kept->author.node, kept->admin_epoch, kept->config_epoch);
    note(pass, &(struct about){.kind = MU_NOTES_KIND_CONFIGURATION, .node = kept->author.node},
         &link, text);
}

static void
note_config(struct pass *pass)
{
    const struct mu_state *state = pass->state;
    const struct mu_revision *newest = mu_revision_newest(state);
    const struct mu_revision *kept = mu_show_kept_revision(state);
    char text[512];

    if (!pass->diff.has_new_config || !newest) {
        return;
    }
    if (kept && kept + 1 == newest) {
        note_kept(pass, kept);
    } else if (is_inherited(pass, newest->author.wall_ms)) {
        return;
    }
    mu_text_format(text, sizeof(text),
                   "revision %" PRId64 ".%" PRId64 " by %s%s%s",
                   state->admin_epoch, state->config_epoch, newest->author.user,
                   *newest->author.message ? MU_NOTES_MESSAGE_SEPARATOR : "",
                   mu_revision_message(pass->arena, &newest->author));
    pass->history->trigger = link_make(NULL, "r%" PRId64 ".%" PRId64,
                                       state->admin_epoch, state->config_epoch);
    note(pass, &(struct about){.kind = MU_NOTES_KIND_CONFIGURATION, .by = newest->author.user},
         &pass->history->trigger, text);
}

/* The operation whose result this is, or null. */
static struct seen_flight *
flight_find(const struct pass *pass, const struct mu_state_history *result)
{
    for (uint32_t at = mu_map_find(&pass->first_flights, result->node_id); at > 0;
         at = pass->next_flights[at - 1]) {
        struct seen_flight *one = &pass->history->flights[at - 1];

        if (one->interval_ms == result->op.interval_ms &&
            strcmp(one->op_name, result->op.name) == 0 &&
            strcmp(one->resource, result->op.resource) == 0) {
            return one;
        }
    }
    return NULL;
}

static void
note_begin(struct pass *pass, const char *op_name, const char *resource,
           const char *node, const struct link *link)
{
    char text[512];

    mu_text_format(text, sizeof(text), "%s of %s on %s initiated", op_name,
                   resource, node ? node : "?");
    note(pass,
         &(struct about){.kind = "begin",
                         .node = node,
                         .resource = resource,
                         .cause = &pass->history->plan_link},
         link, text);
    if (strcmp(op_name, "start") == 0) {
        mu_timeline_start(pass->history->timeline, resource, pass->sight);
    }
}

static void
note_initiated(struct pass *pass, struct seen_flight *op)
{
    op->is_new = false;
    op->link = link_make(&pass->history->plan_link, "o%" PRIu64, op->op_id);
    note_begin(pass, op->op_name, op->resource, mu_show_node(pass->state, op->node_id), &op->link);
}

/* An operation that was never pending in this node's copy of the state has a beginning, too.
 * Returns its link; an empty one when it began before, or is of no interest. */
static struct link
begin_link(struct pass *pass, const struct mu_state_history *result,
           const char *node)
{
    struct link link;

    if (strcmp(result->op.name, "monitor") == 0 ||
        result->changed_ms - result->exec_ms < pass->history->looked_wall_ms) {
        return (struct link){0};
    }
    link = link_make(&pass->history->plan_link, "x%" PRId32, result->call_id);
    note_begin(pass, result->op.name, result->op.resource, node, &link);
    return link;
}

/* The link of the event that initiated the operation; empty if there is none. */
static struct link
cause_link(struct pass *pass, const struct mu_state_history *result, const char *node)
{
    struct seen_flight *op = flight_find(pass, result);

    if (op && op->is_new) {
        note_initiated(pass, op);
    }
    return op ? op->link : begin_link(pass, result, node);
}

/* A health check that cannot be run, or is in its grace period, has failed nothing. */
static bool
is_unconfirmed(const struct mu_state *state, const struct mu_state_history *row)
{
    return (row->rc == MU_RC_DEGRADED || row->rc == MU_RC_DEGRADED_PROMOTED) &&
           row->slot == MU_SLOT_RECURRING &&
           mu_health_check_read(state->config,
                                mu_state_find_primitive(state->config, row->op.resource),
                                state->wall_ms).target;
}

static void
note_result(struct pass *pass, const struct mu_state_history *one)
{
    const char *node = mu_show_node(pass->state, one->node_id);
    struct mu_notes *history = pass->history;
    bool is_probe =
        strcmp(one->op.name, "monitor") == 0 && one->op.interval_ms == 0;
    bool is_good = one->status == MU_OP_STATUS_DONE &&
                   (one->rc == one->expected_rc ||
                    (is_probe && (one->rc == 0 || one->rc == 8)));
    const struct link cause = cause_link(pass, one, node);
    /* Not every node has seen the operation begin, but all know its call ID. */
    struct link link = link_make(&cause, "x%" PRId32 ".end", one->call_id);
    json_t *operation;
    /* The output of an operation that succeeded is noise, such as an agent's warnings. */
    const char *exit_reason = is_good ? "" : mu_old_reason_reword_exit(one);
    char reason[512];
    char text[768];

    if ((is_probe && one->rc == one->expected_rc) ||
        one->status == MU_OP_STATUS_CANCELLED) {
        return; /* As many as resources times nodes, or cut short: no news. */
    }
    mu_text_format(
        text, sizeof(text), "%s of %s on %s: %s (%" PRId64 " ms)%s%s",
        is_probe ? "probe" : one->op.name, one->op.resource, node ? node : "?",
        one->status == MU_OP_STATUS_TIMEOUT ? "timed out"
        : one->rc == one->expected_rc       ? "ok"
        : is_good                           ? "found running"
        : is_unconfirmed(pass->state, one)  ? "degraded"
        : one->rc == 7                      ? "not running"
                                            : "failed",
        one->exec_ms, *exit_reason ? ": " : "", exit_reason);
    if (!is_good && !is_unconfirmed(pass->state, one)) {
        history->trigger = link;
        mu_timeline_begin(history->timeline, link.id, node, one->op.resource,
                          pass->sight->wall_ms);
        if (is_probe) {
            mu_timeline_flag(history->timeline, link.id, "probe");
        }
    }
    mu_text_format(reason, sizeof(reason), "%s", mu_old_reason_reword_exit(one));
    operation = json_pack(
        "{s:s, s:I, s:b, s:I, s:s}", "task", one->op.name, "interval",
        (json_int_t)one->op.interval_ms, "ok",
        one->status == MU_OP_STATUS_DONE && one->rc == one->expected_rc, "ms",
        (json_int_t)one->exec_ms, "reason", mu_show_clean(reason));
    if (is_unconfirmed(pass->state, one)) {
        (void)json_object_set_new(operation, "unconfirmed", json_true());
    }
    note(pass,
         &(struct about){.kind = "result",
                         .node = node,
                         .resource = one->op.resource,
                         .cause = &cause,
                         .operation = operation},
         &link, text);
}

static void
note_results(struct pass *pass)
{
    for (size_t i = 0; i < pass->diff.results.count && !pass->diff.is_renumbered; i++) {
        const struct mu_result_change *one = &pass->diff.results.items[i];

        if (one->kind != MU_RESULT_CHANGE_FAILURE_COPY &&
            !(one->kind == MU_RESULT_CHANGE_REPLACED && pass->diff.is_first_view) &&
            !is_inherited(pass, one->row->changed_ms)) {
            note_result(pass, one->row);
        }
    }
}

static bool
has_note(const json_t *notes, const char *id)
{
    for (size_t i = json_array_size(notes); i > 0; i--) {
        if (strcmp(mu_field_text(json_array_get(notes, i - 1), "id"), id) == 0) {
            return true;
        }
    }
    return false;
}

static void
note_job(struct pass *pass, const struct mu_job *job)
{
    struct link link = link_make(NULL, "j%" PRIu64 ".%" PRId64, job->id, job->ended_ms);
    struct mu_job_failure failure;
    struct mu_arena arena;

    if (has_note(pass->notes, link.id) ||
        MU_ANY(one, pass->history->log.entries, pass->history->log.count,
               strcmp(one->id, link.id) == 0)) {
        return;
    }
    mu_arena_init(&arena, 1 << 20);
    failure = mu_job_health_describe_failure(pass->state, job, &arena);
    note(pass, &(struct about){.kind = "job", .node = failure.node, .resource = failure.resource},
         &link, failure.text);
    mu_arena_done(&arena);
}

static void
note_returns(struct pass *pass)
{
    json_t *machines = (json_t *)(uintptr_t)pass->sight->readings.machines;
    const struct mu_note_log *log = &pass->history->log;
    const json_t *report;
    const char *name;

    json_object_foreach(machines, name, report)
    {
        const struct mu_state_node *node = mu_state_find_node_by_name(pass->state, name);
        const json_t *cause = json_object_get(report, "return");
        struct link link;

        if (!node || !cause) {
            continue;
        }
        link = link_make(NULL, "nr%" PRIu32 ".%" PRIx32, node->id,
                         (uint32_t)mu_field_number(cause, "id"));
        if (!MU_ANY(one, log->entries, log->count, strcmp(one->id, link.id) == 0)) {
            note(pass, &(struct about){.kind = "node", .node = node->name}, &link,
                 mu_text_make(pass->arena, "%s has returned; cause of its absence: %s", node->name,
                              mu_field_text_or(cause, "text", "unknown")));
            mu_field_set(json_array_get(pass->notes, json_array_size(pass->notes) - 1),
                         "loss_cause", json_string(mu_field_text_or(cause, "cause", "unknown")));
        }
    }
}

static void
compare_update(struct pass *pass)
{
    const struct mu_update *update = &pass->state->jobs.update;
    const uint64_t seen = pass->history->update_serial;
    struct link *link = &pass->history->trigger;

    if (is_inherited(pass, update->changed_ms)) {
        return;
    }
    for (uint32_t i = 0; update->serial > seen && i < update->nodes_count; i++) {
        const struct mu_update_node *node = &update->nodes[i];

        if (node->serial > seen) {
            *link = link_make(NULL, "u%" PRIu64 ".%" PRIu32, node->serial, i);
            note(pass, &(struct about){.kind = "update", .node = node->name}, link,
                 mu_update_describe_node(update, node, pass->arena));
        }
    }
    if (update->state_serial > seen) {
        *link = link_make(NULL, "u%" PRIu64, update->state_serial);
        note(pass, &(struct about){.kind = "update"}, link,
             mu_update_describe(update, pass->arena));
    }
}

/* Names the first stage that was not completed. */
static const char *
drill_describe(const struct mu_drill_progress *progress, struct mu_arena *arena)
{
    static const char *const causes[] = {
        [MU_DRILL_CAUSE_NONE] = "timed out",
        [MU_DRILL_CAUSE_ABORTED] = "was aborted",
        [MU_DRILL_CAUSE_TIMEOUT] = "timed out",
        [MU_DRILL_CAUSE_FAILURE] = "failed, because an operation failed",
        [MU_DRILL_CAUSE_DOWN] = "failed, because a resource stayed down",
        [MU_DRILL_CAUSE_NODE_LOST] = "failed, because a node was lost",
        [MU_DRILL_CAUSE_CHANGED] = "was overruled by another change",
        [MU_DRILL_CAUSE_REFUSED] = "failed, because its overrides were refused",
        [MU_DRILL_CAUSE_TOLERANCE] = "was stopped, because the failure tolerance fell",
        [MU_DRILL_CAUSE_NO_FENCING] = "failed, because the node was not fenced"};

    for (enum mu_drill_stage stage = MU_DRILL_LEAVING; stage < MU_DRILL_DONE; stage++) {
        if (progress->outcomes[stage].cause != MU_DRILL_CAUSE_COMPLETED) {
            return mu_text_make(arena, ": the %s %s",
                                stage == MU_DRILL_LEAVING ? "failover" : "failback",
                                causes[progress->outcomes[stage].cause]);
        }
    }
    return progress->has_failure ? ": failover and failback completed, but an operation failed"
                                 : ": failover and failback completed";
}

/* An update has events of its own. */
static void
note_procedure(struct pass *pass, const struct mu_procedure *one, bool has_ended)
{
    const struct mu_drill_record *drill = &pass->state->jobs.procedures.drill;
    struct link link = link_make(NULL, "w%" PRId64 "%c", one->started_ms, has_ended ? 'e' : 's');
    const char *resource = NULL;
    const char *outcome = "";

    if (one->kind <= MU_PROCEDURE_UPDATE || !pass->history->has_seen) {
        return;
    }
    if (one->kind == MU_PROCEDURE_DRILL && drill->owner != 0 && drill->owner == one->owner) {
        resource = *drill->resource ? drill->resource : NULL;
        outcome = has_ended ? drill_describe(&drill->progress, pass->arena) : "";
    } else if (one->kind == MU_PROCEDURE_REMOVAL && has_ended) {
        const struct mu_state_node *node = mu_state_find_node_by_name(pass->state, one->node);

        if (node && node->state == MU_NODE_STATE_ACTIVE) {
            outcome = ": the node is still in the cluster";
        }
    }
    note(pass,
         &(struct about){
             .kind = "procedure", .node = *one->node ? one->node : NULL, .resource = resource},
         &link,
         mu_text_make(pass->arena, "%s%s%s%s%s %s%s",
                      one->kind == MU_PROCEDURE_COROSYNC ? "Corosync change"
                                                         : mu_procedure_kind_name(one->kind),
                      resource ? " of " : "", resource ? resource : "", *one->node ? " on " : "",
                      one->node, has_ended ? "ended" : "started", outcome));
}

static void
compare_procedure(struct pass *pass)
{
    struct mu_notes *history = pass->history;
    const struct mu_procedure now = mu_procedure_find_active(&pass->state->jobs, pass->state->wall_ms);

    if (now.kind != history->procedure.kind || now.started_ms != history->procedure.started_ms) {
        note_procedure(pass, &history->procedure, true);
        note_procedure(pass, &now, false);
        mu_text_format(history->procedure_node, sizeof(history->procedure_node), "%s", now.node);
        history->procedure = now;
        history->procedure.node = history->procedure_node;
    }
}

/* Jobs that have ended without success; that they succeed is no news. */
static void
compare_jobs(struct pass *pass)
{
    const struct mu_jobs *jobs = &pass->state->jobs;

    if (jobs->decided == pass->history->jobs_decided) {
        return;
    }
    for (uint32_t i = jobs->ends_count;
         i > 0 && jobs->ends[i - 1].ended_ms >= pass->history->job_ended_ms; i--) {
        const struct mu_job_end *end = &jobs->ends[i - 1];
        const struct mu_job *job = mu_job_table_find(jobs, end->job);

        if (job && job->ended_ms == end->ended_ms && mu_job_health_has_failed(job)) {
            note_job(pass, job);
        }
    }
}

static void
note_plan(struct pass *pass)
{
    uint32_t counts[MU_TASK_PSEUDO + 1] = {0};
    struct mu_arena *arena;
    struct mu_arena scratch;
    struct mu_text_buffer text;
    bool is_first = true;

    if (!pass->diff.has_new_plan) {
        return;
    }
    for (uint32_t i = 0; i < pass->state->actions_count; i++) {
        if (pass->state->actions[i].kind != MU_ACTION_PSEUDO &&
            pass->state->actions[i].task <= MU_TASK_PSEUDO &&
            !mu_remotes_is_retrying_connection(pass->state, pass->state->actions[i].op.resource)) {
            counts[pass->state->actions[i].task]++;
        }
    }
    mu_arena_init(&scratch, 1 << 20);
    arena = &scratch;
    mu_text_buffer_init(&text, arena);
    for (unsigned task = 0; task < MU_TASK_PSEUDO; task++) {
        if (counts[task] > 0) {
            mu_text_buffer_add(&text, "%s%" PRIu32 " %s",
                               is_first ? "scheduled operations: " : ", ", counts[task],
                               mu_plan_task_name((enum mu_task)task));
            is_first = false;
        }
    }
    if (!is_first) {
        struct mu_notes *history = pass->history;

        history->plan_link =
            link_make(&history->trigger, "p%" PRIu64, pass->state->plan_number);
        note(pass, &(struct about){.kind = "plan", .cause = &history->trigger},
             &history->plan_link, text.data);
    }
    mu_arena_done(&scratch);
}

/* Probes are as many as resources times nodes, and recurring monitors begin for ever: they are no
 * news, but their results may be. */
static bool
is_silent(const struct mu_state *state, const struct mu_pending_op *op)
{
    return op->task == MU_TASK_MONITOR || op->task == MU_TASK_CANCEL ||
           op->task == MU_TASK_DELETE || mu_remotes_is_retrying_connection(state, op->op.resource);
}

/* Returns null if memory is exhausted. */
static struct seen_flight *
flight_add(struct mu_notes *history, const struct mu_pending_op *op, bool is_new)
{
    struct seen_flight seen = {.op_id = op->op_id,
                               .node_id = op->node_id,
                               .interval_ms = op->op.interval_ms,
                               .op_name = strdup(op->op.name),
                               .resource = strdup(op->op.resource),
                               .is_new = is_new,
                               .link = history->plan_link};

    if (!seen.resource || !seen.op_name ||
        !MU_HEAP_RESERVE(history->flights, history->flights_count, history->flights_capacity)) {
        flight_forget(&seen);
        return NULL;
    }
    history->flights[history->flights_count] = seen;
    return &history->flights[history->flights_count++];
}

void
mu_notes_track_operations(struct mu_notes *history, const struct mu_state *state)
{
    uint32_t first = MU_LOWER_BOUND(op, state->pending_ops, state->pending_ops_count,
                                    op->op_id < history->next_op_id);

    for (uint32_t i = first; i < state->pending_ops_count; i++) {
        if (!is_silent(state, &state->pending_ops[i])) {
            (void)flight_add(history, &state->pending_ops[i], true);
        }
    }
    history->next_op_id = state->next_op_id;
}

/* Operations that have begun. */
static void
compare_flights(struct pass *pass)
{
    struct mu_notes *history = pass->history;
    const struct mu_state *state = pass->state;

    for (uint32_t i = 0; i < history->flights_count; i++) {
        history->flights[i].is_there = false;
    }
    for (uint32_t i = 0; i < state->pending_ops_count; i++) {
        const struct mu_pending_op *one = &state->pending_ops[i];
        uint32_t at = mu_map_find(&pass->flights, one->op_id);
        struct seen_flight *seen =
            at > 0 ? &history->flights[at - 1] : flight_add(history, one, !is_silent(state, one));

        if (!seen) {
            return;
        }
        seen->is_there = true;
        if (seen->is_new) {
            note_initiated(pass, seen);
        }
    }
}

/* A change that makes the cluster weaker is told at once, not when the next
 * node is lost; so is every change of the failure tolerance. */
static void
compare_outlook(struct pass *pass)
{
    const struct mu_resilience_answer *now = pass->sight->outlook;
    const struct mu_resilience_answer *before = &pass->history->outlook;
    bool is_worse = now && before->nodes > 0 &&
                    (now->lost_nodes != before->lost_nodes
                         ? now->lost_nodes > before->lost_nodes
                         : now->lost_pairs > before->lost_pairs);
    struct link link;
    char text[3 * MU_RESILIENCE_TEXT_SIZE];

    if (is_worse ||
        (now && before->nodes > 0 && now->tolerates != before->tolerates)) {
        mu_text_format(text, sizeof(text),
                       "the cluster now %s", now->text);
        if (strcmp(now->text, before->text) == 0) {
            mu_text_format(text, sizeof(text),
                           "the cluster still %s; there are now more %s whose failure "
                           "would cause an outage",
                           now->text,
                           now->lost_nodes > before->lost_nodes ? "nodes" : "pairs of nodes");
        }
        link = link_make(&pass->history->trigger, "o%" PRIu64,
                         pass->history->numbers + 1);
        note(pass,
             &(struct about){.kind = "resilience",
                             .cause = &pass->history->trigger},
             &link, text);
    }
    if (now) {
        pass->history->outlook = *now;
    }
}

static void
compare_balance(struct pass *pass)
{
    const json_t *notice = pass->sight->readings.balance;
    const char *text = mu_field_text(notice, "text");
    const struct link link = link_make(NULL, "b%" PRIu64, pass->history->numbers + 1);

    if (text && strcmp(text, pass->history->balance) != 0) {
        note(pass, &(struct about){.kind = "balance", .node = mu_field_text(notice, "node")}, &link,
             text);
    }
    mu_text_format(pass->history->balance, sizeof(pass->history->balance), "%s", text ? text : "");
}

/* A failure that is older than this daemon is already in the history. */
static void
compare_drill(struct pass *pass)
{
    struct mu_notes *history = pass->history;
    json_t *known = history->drill_failures;
    json_t *finding;
    size_t i;

    if (pass->sight->readings.version == history->readings_version) {
        return;
    }
    history->readings_version = pass->sight->readings.version;
    history->drill_failures = json_object();
    json_array_foreach(json_object_get(pass->sight->readings.drill, "findings"), i, finding)
    {
        const char *at = at_of(finding);
        const struct link link =
            link_make(NULL, "d%" PRIx32, (uint32_t)mu_digest_of(at, strlen(at)).low);
        struct about about = {.kind = "drill"};
        const char *result = NULL;
        const char *checks = NULL;
        char text[LINE_SIZE];

        if (json_unpack(finding, "{s:s, s:s, s:s, s:s}", "resource", &about.resource, "node",
                        &about.node, "result", &result, "text", &checks) < 0 ||
            strcmp(result, "failed") != 0) {
            continue;
        }
        mu_text_format(text, sizeof(text), "resource \"%s\" failed the drill on node \"%s\" (%s)",
                       about.resource, about.node, checks);
        (void)json_object_set_new(history->drill_failures, text, json_true());
        if (!json_object_get(known, text) && strcmp(at, history->started) > 0) {
            note(pass, &about, &link, text);
        }
    }
    json_decref(known);
}

/* Those that are over have had their notes. */
static void
flights_forget(struct mu_notes *history)
{
    uint32_t kept = 0;

    for (uint32_t i = 0; i < history->flights_count; i++) {
        if (history->flights[i].is_there) {
            history->flights[kept++] = history->flights[i];
        } else {
            flight_forget(&history->flights[i]);
        }
    }
    history->flights_count = kept;
}

static void
remember(const struct pass *pass)
{
    struct mu_notes *history = pass->history;
    const struct mu_status_context *sight = pass->sight;
    const struct mu_state *state = sight->state;

    history->has_seen = true;
    history->coordinator = sight->coordinator;
    history->jobs_decided = state->jobs.decided;
    history->update_serial = state->jobs.update.serial;
    history->job_ended_ms = state->jobs.ends_count > 0
                                ? state->jobs.ends[state->jobs.ends_count - 1].ended_ms
                                : 0;
    history->next_op_id = state->next_op_id;
    history->looked_wall_ms = sight->wall_ms;
}

json_t *
mu_notes_update(struct mu_notes *history,
                const struct mu_status_context *sight)
{
    struct pass pass = {.history = history,
                        .arena = &history->scratch,
                        .sight = sight,
                        .state = sight->state,
                        .notes = json_array()};

    if (!sight->state) {
        return pass.notes;
    }
    mu_arena_reset(&history->scratch);
    pass.diff = mu_state_find_changes(sight->state, &history->baseline,
                                      (struct mu_diff_scope){.has_leases = true}, &history->arena,
                                      &history->scratch);
    pass_index(&pass);
    compare_procedure(&pass);
    if (history->has_seen) {
        compare_splits(&pass);
        compare_view(&pass);
        note_forced_start(&pass);
        note_nodes(&pass);
        note_returns(&pass);
        compare_pause(&pass);
        note_fences(&pass);
        note_config(&pass);
        note_results(&pass);
        compare_jobs(&pass);
        compare_update(&pass);
        note_plan(&pass);
        compare_flights(&pass);
        compare_drill(&pass);
        compare_outlook(&pass);
        compare_balance(&pass);
        mu_timeline_look(history->timeline, sight, history->ended);
    } else {
        char text[] = "musterd started recording events on this node";
        struct link link = link_make(NULL, "v%" PRIu64, sight->state->view);

        if (history->log.count > 0) {
            newest_keep(history, history->log.entries[history->log.count - 1].at);
        }
        mu_time_format(sight->wall_ms, history->started);
        number_anew(history);
        note(&pass, &(struct about){.kind = "view"}, &link, text);
        compare_flights(&pass);
    }
    flights_forget(history);
    remember(&pass);
    for (size_t i = 0; i < json_array_size(pass.notes); i++) {
        mu_note_log_insert(&history->log, history->log.count, json_array_get(pass.notes, i));
    }
    mu_note_log_shorten(&history->log, NOTES_COUNT_MAX);
    return pass.notes;
}

json_t *
mu_notes_take_ended(struct mu_notes *history)
{
    json_t *ended = history->ended;

    if (json_array_size(ended) == 0) {
        return NULL;
    }
    history->ended = json_array();
    return ended;
}

const char *
mu_notes_newest(const struct mu_notes *history)
{
    return history->newest;
}

/* Moves items that happened after 'at' from the end of 'from' to the front of 'to', as
 * long as there is room. */
static void
take_after(json_t *to, const json_t *from, const char *key, const char *at, size_t *room)
{
    for (size_t i = json_array_size(from); i > 0; i--) {
        json_t *one = json_array_get(from, i - 1);
        const char *its = mu_field_text(one, key);
        size_t size = json_dumpb(one, NULL, 0, JSON_COMPACT);

        if (!its || strcmp(its, at) <= 0 || size > *room) {
            return;
        }
        *room -= size;
        (void)json_array_insert(to, 0, one);
    }
}

json_t *
mu_notes_after(const struct mu_notes *history, const char *at)
{
    json_t *notes = json_array();
    json_t *failovers = json_array();
    json_t *all = mu_timeline_ended(history->timeline);
    size_t room = MISSED_SIZE_MAX / 2;

    take_after(failovers, all, "lost", at, &room);
    room += MISSED_SIZE_MAX / 2;
    for (uint32_t i = history->log.count; i > 0; i--) {
        const struct mu_note_log_entry *entry = &history->log.entries[i - 1];

        if (strcmp(entry->at, at) <= 0 || strlen(entry->text) > room) {
            break;
        }
        room -= strlen(entry->text);
        (void)json_array_insert_new(notes, 0, mu_note_log_read(&history->log, i - 1));
    }
    json_decref(all);
    return json_pack("{s:o, s:o}", "notes", notes, "failovers", failovers);
}

static bool
has_same(const json_t *one, const json_t *other, const char *key)
{
    return mu_text_equal_or_null(mu_field_text(one, key), mu_field_text(other, key));
}

/* Another release words the same note differently. Notes about a view are exempt: the
 * first note of a daemon shares its id with the view. */
static bool
is_reworded(const json_t *one, const json_t *other)
{
    int64_t one_ms;
    int64_t other_ms;

    return has_same(one, other, "kind") && has_same(one, other, "node") &&
           has_same(one, other, "resource") && !mu_field_text_equals(one, "kind", "view") &&
           mu_time_parse(at_of(one), &one_ms) == 0 && mu_time_parse(at_of(other), &other_ms) == 0 &&
           llabs(one_ms - other_ms) <= SAME_TIME_MS;
}

static bool
is_known(const json_t *all, const json_t *one)
{
    const char *id = mu_field_text(one, "id");
    const json_t *other;
    size_t i;

    json_array_foreach(all, i, other)
    {
        const char *its = mu_field_text(other, "id");

        /* Numbers of operations begin anew when all nodes were off. */
        if (!id || (its && strcmp(its, id) == 0 &&
                    (has_same(one, other, "text") || is_reworded(one, other)))) {
            return true;
        }
    }
    return false;
}

/* Returns the entry for 'one' if the log has that note, possibly in other words; else null. */
static const struct mu_note_log_entry *
entry_find(const struct mu_note_log *log, const json_t *one)
{
    for (uint32_t i = 0; i < log->count; i++) {
        if (mu_field_text_equals(one, "id", log->entries[i].id)) {
            json_auto_t *candidates = json_pack("[o]", mu_note_log_read(log, i));

            if (is_known(candidates, one)) {
                return &log->entries[i];
            }
        }
    }
    return NULL;
}

json_t *
mu_notes_merge(struct mu_notes *history, const json_t *missed)
{
    json_t *known = mu_timeline_list(history->timeline);
    json_t *notes = json_array();
    json_t *failovers = json_array();
    json_t *one;
    size_t i;

    json_array_foreach(json_object_get(missed, "notes"), i, one)
    {
        if (mu_field_text(one, "id") && !entry_find(&history->log, one)) {
            mu_notes_recall_note(history, one);
            (void)json_array_append(notes, one);
        }
    }
    json_array_foreach(json_object_get(missed, "failovers"), i, one)
    {
        if (!is_known(known, one)) {
            mu_timeline_recall(history->timeline, one);
            (void)json_array_append(failovers, one);
        }
    }
    number_anew(history);
    json_array_foreach(notes, i, one)
    {
        const struct mu_note_log_entry *entry = entry_find(&history->log, one);

        if (entry) {
            (void)json_object_set_new(one, "number", json_integer(entry->number));
        }
    }
    json_decref(known);
    return json_pack("{s:o, s:o}", "notes", notes, "failovers", failovers);
}

void
mu_notes_recall_note(struct mu_notes *history, json_t *one)
{
    const json_t *number = json_object_get(one, "number");

    if (json_is_integer(number) && json_integer_value(number) > 0 &&
        json_is_string(json_object_get(one, "id")) &&
        json_is_string(json_object_get(one, "at")) &&
        json_is_string(json_object_get(one, "text"))) {
        insert(history, one);
        if ((uint64_t)json_integer_value(number) > history->numbers) {
            history->numbers = (uint64_t)json_integer_value(number);
        }
        mu_note_log_shorten(&history->log, NOTES_COUNT_MAX);
    }
}

void
mu_notes_recall_timeline(struct mu_notes *history, json_t *one)
{
    mu_timeline_recall(history->timeline, one);
}

json_t *
mu_notes_build(const struct mu_notes *history, const struct mu_event_search *search,
               const struct mu_acl_view *view)
{
    json_t *result = mu_event_search_run(search, &history->log, view);

    (void)json_object_set_new(result, "failovers", mu_timeline_list(history->timeline));
    (void)json_object_set_new(result, "capacity", json_integer(NOTES_COUNT_MAX));
    return result;
}

json_t *
mu_notes_timeline(const struct mu_notes *history, const char *id, const char *lost)
{
    json_auto_t *found = mu_timeline_get(history->timeline, id, lost);
    json_t *timeline = json_copy(found);
    const json_t *settled = json_object_get(found, "settled_after_ms");
    char ended[MU_TIME_SIZE];

    /* No daemon witnesses an outage of all nodes, so the last timeline is not the last outage. */
    mu_time_format(mu_field_number(found, "lost_ms") + json_integer_value(settled), ended);
    for (uint32_t i = 0; !id && json_is_integer(settled) && i < history->log.count; i++) {
        const struct mu_note_log_entry *one = &history->log.entries[i];

        if (strncmp(one->id, FORCED_ID, strlen(FORCED_ID)) == 0 && strcmp(one->at, ended) > 0) {
            (void)json_object_set_new(timeline, "forced_start", json_string(one->at));
        }
    }
    return timeline;
}
