/* SPDX-License-Identifier: GPL-2.0-or-later */

/* The model of the cluster, and of the adapters that observe facts and perform steps. Any other
 * event can happen between the parts of a step. */

#include <inttypes.h>

#include "cts/pg/world.h"

enum { PROMOTION_WAITS_MAX = 100 };

void
cluster_read(struct node *node)
{
    if (!is_online(node)) {
        return;
    }
    node->view.record = world.record;
    node->view.known = world.all;
    node->view.online = 0;
    node->view.is_managed = !world.is_unmanaged;
    node->view.generation = world.generation;
    node->view.is_promotion_forced = node->is_promotion_forced;
    for (struct node *other = world.nodes; other < world.end; other++) {
        node->view.online |= is_online(other) ? other->bit : 0;
        node->view.reports[other->index] = other->report;
    }
}

void
cluster_flush(struct node *node)
{
    if (!is_online(node)) {
        return;
    }
    world.durable = world.record;
    for (struct node *other = world.nodes; other < world.end; other++) {
        if (is_online(other)) {
            other->disk = world.record;
        }
    }
}

/* ---- Facts ---- */

static struct mu_pg_server_facts
server_observe(const struct node *node)
{
    const struct data *data = &node->data;
    const struct server *server = &node->server;
    struct mu_pg_server_facts facts = {.directory = data->directory,
                                       .role = server->role,
                                       .system_id = data->system_id,
                                       .followed_term = data->followed_term,
                                       .awaited = data->awaited.nodes,
                                       .is_quorum = data->awaited.is_quorum,
                                       .is_clean = data->is_clean,
                                       .is_edited = data->is_edited,
                                       .has_signal = data->has_signal,
                                       .is_expected = node->is_expected,
                                       .stalled_ms = (int64_t)node->stalls * 1000,
                                       .stalled_before =
                                           node->data.end ? node->data.end->position : 0};

    if (!data->end) {
        return facts;
    }
    facts.checkpoint = data->checkpoint->position;
    facts.checkpoint_timeline = data->checkpoint->timeline;
    if (!server->is_responding) {
        return facts;
    }
    const struct entry *at = server->role == MU_PG_PRIMARY ? data->end : server->replayed;

    facts.is_responding = true;
    facts.is_commit_weak = world.is_commit_weak;
    facts.is_streaming = server->upstream != NULL;
    facts.is_replayed = !server->upstream && at == data->end;
    facts.is_detached = data->followed_term == 0;
    facts.timeline = at->timeline;
    facts.position = at->position;
    facts.received = data->end->position;
    facts.slots = data->slots_term == node->view.record.term ? data->slots : 0;
    facts.has_old_slots = facts.slots != data->slots;
    facts.is_applied = true;
    for (struct node *other = world.nodes; other < world.end; other++) {
        const struct sender *sender = &server->senders[other->index];

        facts.is_applied &=
            !sender->flushed || sender->priority == server_get_priority(node, other);
    }
    return facts;
}

/* Safety must not depend on timeouts, so they expire at random. */
static struct mu_pg_peer_facts
peers_observe(const struct node *node)
{
    struct mu_pg_peer_facts facts = {0};

    for (struct node *other = world.nodes; other < world.end; other++) {
        const struct entry *flushed = node->server.senders[other->index].flushed;

        if (flushed) {
            facts.near |= other->bit;
            facts.slow |= !world.is_calm && random_below(200) == 0 ? other->bit : 0;
            facts.at_barrier |=
                flushed->position >= node->process.progress.barrier ? other->bit : 0;
        }
        if (other != node && node->server.role == MU_PG_PRIMARY &&
            (flushed ? !world.is_calm && random_below(60) == 0 : random_below(16) == 0)) {
            facts.lost |= other->bit;
        }
    }
    return facts;
}

static struct node *
primary_get(const struct mu_pg_record *record)
{
    return &world.nodes[__builtin_ctzll(record->primary)];
}

/* The slot of the term identifies the primary of that term. */
static struct node *
source_connect(const struct node *node)
{
    struct node *source = primary_get(&node->process.base);

    return server_is_reachable(node, source) && (source->data.slots & node->bit) &&
                   source->data.slots_term == node->process.base.term
               ? source
               : NULL;
}

static void
source_observe(struct node *node, struct mu_pg_facts *facts)
{
    const struct node *source =
        mu_pg_policy_has_source(facts) && !node->server.upstream ? source_connect(node) : NULL;

    if (source) {
        node->process.source_commits = commits_get(source);
        facts->source = (struct mu_pg_source_facts){
            .is_reachable = true,
            .is_checkpointed = source->data.checkpoint->timeline == source->data.end->timeline,
            .fork = wal_find_fork(source->data.end, facts->server.timeline),
            .position = source->data.end->position};
    }
}

static struct mu_pg_report
report_make(const struct node *node, const struct mu_pg_facts *facts)
{
    const enum mu_pg_obstacle obstacle = mu_pg_policy_find_obstacle(facts);
    enum mu_pg_phase phase = MU_PG_PHASE_UNAVAILABLE;

    if (node->server.role == MU_PG_PRIMARY && mu_pg_policy_is_authorized(facts)) {
        phase = MU_PG_PHASE_PRIMARY;
    } else if (node->server.role == MU_PG_STANDBY && node->server.is_responding) {
        phase = MU_PG_PHASE_STANDBY;
    } else if (obstacle == MU_PG_NOT_READY || mu_pg_policy_can_resume(facts)) {
        phase = MU_PG_PHASE_STARTING;
    }
    struct mu_pg_report report = {
        .phase = phase, .term = node->local.stored.term, .serial = node->local.stored.serial};

    mu_pg_quorum_vote(facts, &report);
    return report;
}

static void
floor_raise(struct node *node, const struct mu_pg_server_facts *server)
{
    const bool is_primary = node->report.phase == MU_PG_PHASE_PRIMARY;
    const uint64_t reached = is_primary ? server->checkpoint : server->position;

    if ((is_primary || server->is_streaming) && reached > node->local.floor &&
        random_below(4) == 0) {
        node->local.floor = reached;
    }
}

/* ---- The parts of steps. One that returns false ends its step. ---- */

static bool
term_announce(struct node *node)
{
    if (!is_online(node)) {
        return false;
    }
    node->report = node->process.report;
    node->report.term = node->process.step.record.term;
    return true;
}

static bool
record_swap(struct node *node)
{
    const struct mu_pg_record *next = &node->process.step.record;

    if (!is_online(node) || !mu_pg_record_is_equal(&world.record, &node->process.base)) {
        return false;
    }
    if (node->process.step.action == MU_PG_FORCE ||
        (node->process.step.action == MU_PG_CLAIM && next->is_async)) {
        world.waived_term = next->term > world.waived_term ? next->term : world.waived_term;
    }
    if (node->process.step.action == MU_PG_FORCE || next->is_async) {
        world.guaranteed = 0;
        world.was_redundant = false;
    }
    if (node->process.step.action != MU_PG_STORE) {
        node->claimed_term = next->term;
    }
    world.record = *next;
    node->process.is_unconfirmed = true;
    story_print(node,
                "record term=%" PRIu64 " serial=%" PRIu64 " primary=%" PRIx64 " holders=%" PRIx64
                " members=%" PRIx64 " timeline=%" PRIu64 " lossy=%" PRIu64 " copy=%" PRIu64
                "%s%s%s%s",
                next->term, next->serial, next->primary, next->holders, next->members,
                next->timeline, next->lossy_term, next->copy_term, next->is_async ? " async" : "",
                next->is_doubtful ? " doubtful" : "", next->is_quorum ? " quorum" : "",
                next->ballot ? " ballot" : "");
    return true;
}

static bool
record_confirm(struct node *node)
{
    struct process *process = &node->process;

    if (!is_online(node)) {
        return false;
    }
    cluster_flush(node);
    cluster_read(node);
    process->is_unconfirmed = false;
    node->local.stored = process->step.record;
    if (process->step.action == MU_PG_CLAIM) {
        process->progress.claimed_term = process->step.record.term;
        process->progress.is_resuming = process->step.is_resuming;
    }
    return true;
}

static bool
request_dismiss(struct node *node)
{
    node->is_promotion_forced = false;
    node->view.is_promotion_forced = false;
    return true;
}

static bool
local_save(struct node *node)
{
    node->local = node->process.step.local;
    return true;
}

/* Safety depends on the order of the list, so the real code writes it. */
static void
awaited_write(struct mu_pg_standbys *list, mu_pg_nodes nodes, bool is_quorum)
{
    static struct mu_pg_names names = {{"n1", "n2", "n4", "n8"}, NODES_MAX};
    struct mu_arena arena;

    if (list->nodes != nodes || list->is_quorum != is_quorum) {
        mu_arena_init(&arena, 1 << 20);
        (void)mu_pg_syntax_parse_standbys(
            &arena, &names, mu_pg_syntax_format_standbys(&arena, &names, list, nodes, is_quorum),
            list);
        mu_arena_done(&arena);
    }
}

static bool
settings_write(struct node *node)
{
    const struct process *process = &node->process;
    const bool follows = process->step.action == MU_PG_FOLLOW;
    const bool awaits = process->step.action == MU_PG_AWAIT || process->step.action == MU_PG_RESUME;

    server_disconnect(node);
    node->stalls = follows || node->server.is_responding ? 0 : node->stalls;
    awaited_write(&node->data.awaited, awaits ? process->step.nodes : MU_PG_SENTINEL,
                  process->step.is_quorum);
    node->data.is_edited = false;
    node->data.followed = follows ? primary_get(&process->base) : NULL;
    node->data.followed_term = follows ? process->base.term : 0;
    node->process.progress = (struct mu_pg_progress){.claimed_term = process->progress.claimed_term,
                                                     .is_resuming = process->progress.is_resuming};
    return true;
}

static bool
donor_follow(struct node *node)
{
    (void)settings_write(node);
    node->process.progress.donor = node->process.step.nodes;
    node->data.followed = &world.nodes[__builtin_ctzll(node->process.step.nodes)];
    node->data.followed_term = UINT64_MAX;
    return true;
}

static bool
signal_delete(struct node *node)
{
    node->data.has_signal = false;
    return true;
}

static bool
signal_create(struct node *node)
{
    node->data.has_signal = true;
    return true;
}

static bool
permission_clear(struct node *node)
{
    node->local.may_write = false;
    return true;
}

static bool
standby_start(struct node *node)
{
    server_start(node);
    return true;
}

static bool
repair_begin(struct node *node)
{
    server_stop(node);
    node->is_expected = false;
    if (node->process.step.keeps_data) {
        world.saved |= commits_get(node);
        node->data = (struct data){0};
    }
    if (node->local.data == MU_PG_REWINDING && node->process.step.action == MU_PG_COPY) {
        return true;
    }
    node->local.data = node->process.step.action == MU_PG_COPY ? MU_PG_COPYING : MU_PG_REWINDING;
    node->local.mark = node->data.end ? node->data.checkpoint->position : 0;
    return true;
}

static bool
data_overwrite(struct node *node)
{
    commit_set elsewhere = world.saved | (world.destroyed & node->process.source_commits);

    for (struct node *other = world.nodes; other < world.end; other++) {
        elsewhere |= other == node ? 0 : commits_get(other);
    }
    invariant_check(!(commits_get(node) & world.acknowledged & ~elsewhere), node,
                    "overwritten: had the last copy of an acknowledged commit");
    invariant_check(node->data.directory != MU_PG_DATABASE || node->data.system_id == SYSTEM_ID,
                    node, "overwritten: had another database");
    if (node->process.step.action == MU_PG_COPY) {
        node->data = (struct data){.directory = MU_PG_FILES};
        node->local.data = MU_PG_COPYING;
    } else {
        node->data.is_torn = true;
    }
    return true;
}

/* pg_rewind finds the common ancestor by the timeline histories. */
static void
rewind_check(const struct node *node, const struct node *source)
{
    const struct entry *own = wal_truncate(node->data.end, source->data.end->position);
    const struct entry *other = wal_truncate(source->data.end, own->position);

    while (own->parent != other->parent) {
        own = own->parent;
        other = other->parent;
    }
    invariant_check(own == other || own->timeline != other->timeline, node,
                    "corrupt: is rewound to another timeline of the same number");
    invariant_check(source->data.checkpoint->timeline == source->data.end->timeline, node,
                    "corrupt: is rewound by an outdated control file");
}

static bool
data_fetch(struct node *node)
{
    const struct node *source = source_connect(node);

    if (!source) {
        return false;
    }
    if (node->data.end) {
        rewind_check(node, source);
    }
    node->data = source->data;
    node->data.slots = 0;
    node->data.has_signal = true;
    return settings_write(node);
}

static bool
slots_set(struct node *node)
{
    if (!node->server.is_responding) {
        return false;
    }
    node->data.slots = node->process.step.nodes;
    node->data.slots_term = node->process.base.term;
    return true;
}

static bool
checkpoint_begin(struct node *node)
{
    node->process.progress.is_checkpointing = true;
    return true;
}

static bool
barrier_set(struct node *node)
{
    node->process.progress.barrier = node->process.position;
    node->process.progress.barrier_serial = node->process.base.serial;
    return true;
}

static bool
promotion_finish(struct node *node)
{
    if (node->process.step.action != MU_PG_REFUSE) {
        (node->process.step.action == MU_PG_RESUME ? server_resume
                                                   : server_promote)(node, node->process.base.term);
        if (node->server.role == MU_PG_PRIMARY) {
            node->report = (struct mu_pg_report){.phase = MU_PG_PHASE_PRIMARY,
                                                 .term = node->local.stored.term,
                                                 .serial = node->local.stored.serial};
        }
    }
    agent_kill(node);
    return false;
}

static const struct {
    const char *name;
    bool (*parts[5])(struct node *node);
} actions[] = {
    [MU_PG_STORE] = {"store", {record_swap, record_confirm}},
    [MU_PG_CLAIM] = {"claim", {term_announce, record_swap, record_confirm}},
    [MU_PG_FORCE] = {"force", {record_swap, record_confirm, local_save, request_dismiss}},
    [MU_PG_DISMISS] = {"dismiss", {request_dismiss}},
    [MU_PG_SAVE] = {"save", {local_save}},
    [MU_PG_SEAL] = {"seal", {settings_write, signal_create, permission_clear}},
    [MU_PG_START] = {"start", {settings_write, standby_start}},
    [MU_PG_DETACH] = {"detach", {settings_write}},
    [MU_PG_FOLLOW] = {"follow", {local_save, settings_write}},
    [MU_PG_REWIND] = {"rewind", {repair_begin, data_overwrite, data_fetch, local_save}},
    [MU_PG_COPY] = {"copy", {repair_begin, data_overwrite, data_fetch, local_save}},
    [MU_PG_SET_SLOTS] = {"set slots", {slots_set}},
    [MU_PG_AWAIT] = {"await", {settings_write}},
    [MU_PG_CHECKPOINT] = {"checkpoint", {checkpoint_begin}},
    [MU_PG_SET_BARRIER] = {"set barrier", {barrier_set}},
    [MU_PG_CATCH_UP] = {"catch up", {donor_follow}},
    [MU_PG_RESUME] = {"resume", {local_save, settings_write, signal_delete, promotion_finish}},
    [MU_PG_PROMOTE] = {"promote", {promotion_finish}},
    [MU_PG_REFUSE] = {"refuse", {promotion_finish}},
};

/* The one case in which the model relies on fencing; see the README. */
static bool
needs_fencing(const struct node *node)
{
    const struct mu_pg_cluster_facts *view = &node->view;
    bool has_successor = false;

    if (!view->record.is_doubtful || node->server.role != MU_PG_PRIMARY) {
        return false;
    }
    for (struct node *other = world.nodes; other < world.end; other++) {
        has_successor |= other->claimed_term > view->record.term &&
                         !((view->online & other->bit) && view->reports[other->index].phase);
    }
    return has_successor;
}

void
agent_decide(struct node *node)
{
    static struct mu_pg_facts facts; /* It is too large for the stack. */
    struct process *process = &node->process;

    if (process->step.action != MU_PG_WAIT) {
        return;
    }
    if (needs_fencing(node)) {
        story_print(node, "is fenced");
        server_stop(node);
    }
    process->is_promoting &= node->server.role != MU_PG_PRIMARY;
    node->promotion_waits = process->is_promoting ? node->promotion_waits + 1 : 0;
    if (node->promotion_waits > PROMOTION_WAITS_MAX) {
        agent_kill(node);
    }
    facts.self = node->bit;
    facts.is_promoting = process->is_promoting;
    facts.wall_s = UINT64_C(100) * (world.tick + 1);
    facts.nonce = world.tick + 1;
    facts.settings = world.settings;
    facts.cluster = node->view;
    facts.local = node->local;
    facts.server = server_observe(node);
    facts.peers = peers_observe(node);
    facts.source = (struct mu_pg_source_facts){0};
    facts.progress = process->progress;
    node->is_expected |= node->server.is_responding;
    process->base = node->view.record;
    source_observe(node, &facts);
    process->position = facts.server.position;
    process->step = mu_pg_policy_decide(&facts);
    process->part = 0;
    process->is_unconfirmed = false;
    process->report = report_make(node, &facts);
    if (process->step.action == MU_PG_WAIT && !process->is_promoting) {
        node->report = process->report;
        node->is_eligible = mu_pg_policy_find_obstacle(&facts) == MU_PG_ELIGIBLE;
        floor_raise(node, &facts.server);
    }
}

void
agent_act(struct node *node)
{
    struct process *process = &node->process;
    const enum mu_pg_action action = process->step.action;

    if (action == MU_PG_WAIT) {
        return;
    }
    story_print(node, "%s.%u nodes=%" PRIx64 "%s", actions[action].name, process->part,
                process->step.nodes, process->step.keeps_data ? ", keeps the data" : "");
    if (!actions[action].parts[process->part++](node) || !actions[action].parts[process->part]) {
        process->step.action = MU_PG_WAIT;
    }
}

void
agent_kill(struct node *node)
{
    if (node->process.step.action == MU_PG_STORE && node->process.part == 0) {
        node->killed = node->process;
    }
    node->process = (struct process){0};
}

void
cluster_deliver(struct node *node)
{
    const struct process running = node->process;

    if (node->killed.step.action == MU_PG_STORE) {
        node->process = node->killed;
        (void)record_swap(node);
        node->process = running;
        node->killed = (struct process){0};
    }
}
