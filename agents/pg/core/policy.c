/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/pg/core/policy.h"

#include "agents/pg/core/quorum.h"

enum { STALLED_MS = 15000, FAILED_STARTS_MAX = 3, SERIAL_GAP = 1000 };

static struct mu_pg_step
step_make(enum mu_pg_action action, mu_pg_nodes nodes)
{
    return (struct mu_pg_step){.action = action, .nodes = nodes};
}

static struct mu_pg_step
record_store(struct mu_pg_record record)
{
    record.serial++;
    record.is_quorum &= (record.holders & ~record.primary) != 0;
    return (struct mu_pg_step){.action = MU_PG_STORE, .record = record};
}

/* The serial stays, so that a newer record of another member still replaces this one. */
static struct mu_pg_step
doubt_store(struct mu_pg_record record)
{
    record.is_doubtful = true;
    return (struct mu_pg_step){.action = MU_PG_STORE, .record = record};
}

static struct mu_pg_step
holders_store(const struct mu_pg_facts *facts, mu_pg_nodes holders)
{
    struct mu_pg_record record = facts->cluster.record;

    record.holders = holders;
    return record_store(record);
}

static struct mu_pg_step
local_save(struct mu_pg_local local)
{
    return (struct mu_pg_step){.action = MU_PG_SAVE, .local = local};
}

mu_pg_nodes
mu_pg_policy_select_nodes(const struct mu_pg_facts *facts, enum mu_pg_phase phase)
{
    mu_pg_nodes nodes = 0;

    for (mu_pg_nodes rest = facts->cluster.online & ~facts->self; rest; rest &= rest - 1) {
        if (facts->cluster.reports[__builtin_ctzll(rest)].phase >= phase) {
            nodes |= rest & -rest;
        }
    }
    return nodes;
}

mu_pg_nodes
mu_pg_policy_select_unconfirmed(const struct mu_pg_facts *facts)
{
    const struct mu_pg_record *record = &facts->cluster.record;
    mu_pg_nodes nodes = record->members & ~facts->self;

    for (mu_pg_nodes rest = mu_pg_policy_select_nodes(facts, MU_PG_PHASE_UNAVAILABLE); rest;
         rest &= rest - 1) {
        const struct mu_pg_report *report = &facts->cluster.reports[__builtin_ctzll(rest)];

        if (!mu_pg_record_is_older(record, report->term, report->serial)) {
            nodes &= ~(rest & -rest);
        }
    }
    return nodes;
}

bool
mu_pg_policy_has_source(const struct mu_pg_facts *facts)
{
    const struct mu_pg_record *record = &facts->cluster.record;

    return (record->primary & mu_pg_policy_select_nodes(facts, MU_PG_PHASE_PRIMARY)) &&
           facts->cluster.reports[__builtin_ctzll(record->primary)].term == record->term;
}

/* The record was deleted, or the cluster runs an older configuration. */
static bool
is_record_outdated(const struct mu_pg_facts *facts)
{
    return mu_pg_record_is_older(&facts->cluster.record, facts->local.stored.term,
                                 facts->local.stored.serial);
}

bool
mu_pg_policy_is_authorized(const struct mu_pg_facts *facts)
{
    const struct mu_pg_record *record =
        is_record_outdated(facts) ? &facts->local.stored : &facts->cluster.record;

    return facts->local.may_write && record->primary == facts->self &&
           record->term == facts->local.term;
}

/* Machines from one image have unused databases with the same system identifier. */
static bool
has_usable_data(const struct mu_pg_facts *facts)
{
    return facts->server.system_id == facts->cluster.record.system_id &&
           facts->local.data < MU_PG_FORKED &&
           (facts->server.directory != MU_PG_UNUSED || facts->local.term != 0);
}

static bool
is_foreign(const struct mu_pg_facts *facts)
{
    const struct mu_pg_server_facts *server = &facts->server;

    return server->directory == MU_PG_FILES
               ? facts->local.data < MU_PG_REWINDING
               : server->directory == MU_PG_DATABASE &&
                     server->system_id != facts->cluster.record.system_id;
}

static bool
is_stalled(const struct mu_pg_facts *facts)
{
    return facts->server.stalled_ms >= STALLED_MS;
}

/* The standby has followed a former primary through a promotion by hand, to a timeline whose number
 * the cluster can use again. MU_PG_FOLLOW saves the timeline of the term as the mark. */
static bool
has_strayed(const struct mu_pg_facts *facts)
{
    return facts->local.mark != 0 && facts->server.timeline > facts->local.mark &&
           facts->local.term != facts->cluster.record.term;
}

/* A forced start can run on an old configuration. */
static bool
is_in_doubt(const struct mu_pg_facts *facts)
{
    return facts->cluster.generation != facts->cluster.record.generation &&
           !mu_pg_policy_has_source(facts) && mu_pg_policy_select_unconfirmed(facts);
}

/* Data that was chosen by force has no floor. It can be a backup, and needs a new timeline. */
bool
mu_pg_policy_can_resume(const struct mu_pg_facts *facts)
{
    const struct mu_pg_record *record = &facts->cluster.record;
    const struct mu_pg_server_facts *server = &facts->server;
    const struct mu_pg_local *local = &facts->local;
    const uint64_t term = facts->progress.is_resuming ? facts->progress.claimed_term : local->term;

    return server->role == MU_PG_STOPPED && server->is_clean && has_usable_data(facts) &&
           (record->primary & record->holders & facts->self) && term == record->term &&
           record->ballot == 0 && server->checkpoint_timeline == record->timeline &&
           server->checkpoint >= local->floor && (local->floor != 0 || record->copy_term == 0);
}

bool
mu_pg_policy_is_intact(const struct mu_pg_facts *facts)
{
    return facts->server.role == MU_PG_STANDBY && facts->server.is_responding &&
           has_usable_data(facts) && facts->local.term > 0 && !has_strayed(facts) &&
           facts->server.position >= facts->local.floor;
}

static enum mu_pg_obstacle
own_obstacle_find(const struct mu_pg_facts *facts)
{
    const struct mu_pg_record *record = &facts->cluster.record;
    const struct mu_pg_server_facts *server = &facts->server;

    if (record->term == 0) {
        return MU_PG_NO_RECORD;
    }
    if (is_foreign(facts)) {
        return MU_PG_FOREIGN;
    }
    if (server->role == MU_PG_PRIMARY || facts->local.data == MU_PG_FORKED) {
        return MU_PG_PROMOTED_BY_HAND;
    }
    if (server->role == MU_PG_STOPPED && server->is_expected) {
        return MU_PG_EXITED;
    }
    if (server->is_paused) {
        return MU_PG_PAUSED;
    }
    if (record->is_doubtful || is_in_doubt(facts) || is_record_outdated(facts)) {
        return MU_PG_DOUBTFUL;
    }
    if (!(record->holders & facts->self)) {
        return MU_PG_NO_HOLDER;
    }
    if (!has_usable_data(facts) || facts->local.term == 0) {
        return MU_PG_ALTERED;
    }
    if (mu_pg_policy_can_resume(facts)) {
        return MU_PG_ELIGIBLE;
    }
    if (!server->is_responding && is_stalled(facts) &&
        server->stalled_before < facts->local.floor) {
        return MU_PG_ALTERED;
    }
    if (!server->is_responding) {
        /* After a crash amid many subtransactions, a standby opens only when it is promoted. */
        return is_stalled(facts) && facts->local.data == MU_PG_INTACT ? MU_PG_ELIGIBLE
                                                                      : MU_PG_NOT_READY;
    }
    if (server->position < facts->local.floor) {
        return server->is_replayed ? MU_PG_ALTERED : MU_PG_NOT_READY;
    }
    return MU_PG_ELIGIBLE;
}

enum mu_pg_obstacle
mu_pg_policy_find_obstacle(const struct mu_pg_facts *facts)
{
    const enum mu_pg_obstacle obstacle = own_obstacle_find(facts);

    return obstacle == MU_PG_ELIGIBLE && mu_pg_quorum_lacks_voter(facts) ? MU_PG_NO_VOTER
                                                                         : obstacle;
}

/* ---- The primary ---- */

/* Returns the nodes for which this server waits as much as 'record' requires of a holder. */
static mu_pg_nodes
covered_select(const struct mu_pg_facts *facts, const struct mu_pg_record *record)
{
    const struct mu_pg_server_facts *server = &facts->server;
    const mu_pg_nodes awaited =
        server->is_commit_weak || (server->is_quorum && !record->is_quorum) ? 0 : server->awaited;

    return awaited & MU_PG_SENTINEL ? ~UINT64_C(0) : awaited | facts->self;
}

/* A quorum hides a slow standby from commits, but a promotion or a shutdown would wait for it. */
static mu_pg_nodes
unwanted_select(const struct mu_pg_facts *facts)
{
    const mu_pg_nodes unwanted = facts->peers.lost | facts->settings.async_nodes;
    const mu_pg_nodes fast = facts->cluster.record.holders & ~unwanted & ~facts->peers.slow &
                             mu_pg_policy_select_nodes(facts, MU_PG_PHASE_STANDBY);

    return unwanted | (facts->settings.is_quorum && fast ? facts->peers.slow : 0);
}

/* Returns those of 'standbys' that are worth waiting for. One that is starting is, if it is the
 * last; if writes must block, even a lost one is, because it stays promotable. */
static mu_pg_nodes
standbys_select(const struct mu_pg_facts *facts, mu_pg_nodes standbys)
{
    const mu_pg_nodes alive = standbys & ~unwanted_select(facts);
    mu_pg_nodes kept = alive & mu_pg_policy_select_nodes(facts, MU_PG_PHASE_STANDBY);

    kept = kept ? kept : alive & mu_pg_policy_select_nodes(facts, MU_PG_PHASE_STARTING);
    return kept || !facts->settings.blocks ? kept : standbys & ~facts->self;
}

static mu_pg_nodes
candidates_select(const struct mu_pg_facts *facts)
{
    const struct mu_pg_server_facts *server = &facts->server;

    if (server->is_commit_weak && !facts->cluster.record.is_async) {
        return 0;
    }
    return (server->awaited | (server->is_applied ? facts->peers.near : 0)) &
           ~unwanted_select(facts) & mu_pg_policy_select_nodes(facts, MU_PG_PHASE_STANDBY);
}

static mu_pg_nodes
awaited_select(const struct mu_pg_facts *facts, mu_pg_nodes candidates)
{
    const struct mu_pg_record *record = &facts->cluster.record;
    const mu_pg_nodes standbys = (record->holders & ~facts->self) | candidates;

    if (record->is_async) {
        return 0;
    }
    return !standbys && facts->settings.blocks && record->has_replicated ? MU_PG_SENTINEL
                                                                         : standbys;
}

static struct mu_pg_record
record_update(const struct mu_pg_facts *facts)
{
    const struct mu_pg_record *record = &facts->cluster.record;
    struct mu_pg_record next = *record;
    mu_pg_nodes standbys = record->holders;

    if (record->is_async) {
        /* One that has just left is still awaited, but need not be streaming. */
        standbys |= candidates_select(facts) & facts->peers.near;
        standbys = facts->settings.is_async ? standbys : 0;
    } else {
        if (facts->server.is_applied && facts->progress.barrier_serial == record->serial) {
            standbys |= facts->peers.at_barrier & facts->server.awaited;
        }
        standbys &= covered_select(facts, record);
    }
    next.holders = standbys_select(facts, standbys) | facts->self;
    next.members = (record->members & facts->cluster.known) | next.holders |
                   mu_pg_policy_select_nodes(facts, MU_PG_PHASE_UNAVAILABLE);
    next.has_replicated |= next.holders != facts->self;
    next.timeline = facts->server.timeline;
    next.is_async = facts->settings.is_async;
    next.is_quorum = mu_pg_quorum_decide_flag(facts, next.holders);
    next.ballot = 0;
    next.is_doubtful = false;
    next.generation = facts->cluster.generation;
    /* What a standby has stored before the record was lost must not replace this one. */
    next.serial += record->is_doubtful ? SERIAL_GAP : 0;
    return next;
}

/* A holder that lacks commits which were acknowledged without it can still be promoted. Until all
 * holders have passed a barrier, this data can therefore become their last copy. */
static struct mu_pg_step
own_commits_decide(const struct mu_pg_facts *facts)
{
    const struct mu_pg_record *record = &facts->cluster.record;
    const mu_pg_nodes standbys = record->holders & ~facts->self;
    struct mu_pg_local local = facts->local;

    if (standbys && facts->progress.barrier_serial != record->serial) {
        return step_make(MU_PG_SET_BARRIER, 0);
    }
    local.has_own_commits = false;
    return standbys & ~facts->peers.at_barrier ? step_make(MU_PG_WAIT, 0) : local_save(local);
}

/* Backends learn from the checkpointer whether there are synchronous standbys at all, so the
 * barrier of the first one follows a checkpoint. pg_rewind needs one on the new timeline, and a
 * resumed server one that reaches its floor. */
static struct mu_pg_step
barrier_decide(const struct mu_pg_facts *facts)
{
    const struct mu_pg_record *record = &facts->cluster.record;
    const struct mu_pg_server_facts *server = &facts->server;
    const bool needs_barrier = ((server->awaited & ~record->holders & ~MU_PG_SENTINEL) ||
                                (record->is_quorum && !server->is_quorum)) &&
                               facts->progress.barrier_serial != record->serial;

    if (!server->is_applied) {
        return step_make(MU_PG_WAIT, 0);
    }
    if (needs_barrier && (record->holders != facts->self || facts->progress.is_checkpointed)) {
        return step_make(MU_PG_SET_BARRIER, 0);
    }
    if (facts->progress.is_new && (record->holders & ~facts->self & ~facts->peers.near)) {
        return step_make(MU_PG_WAIT, 0); /* A checkpoint would delay the first commits. */
    }
    if ((needs_barrier || server->checkpoint_timeline != server->timeline ||
         server->checkpoint + 1 == facts->local.floor) &&
        !facts->progress.is_checkpointing) {
        return step_make(MU_PG_CHECKPOINT, 0);
    }
    return facts->local.has_own_commits ? own_commits_decide(facts) : step_make(MU_PG_WAIT, 0);
}

/* A change can take effect although its writer never learns that. With the doubt saved first, the
 * primary keeps waiting for new holders until the cluster acknowledges another change. */
static struct mu_pg_step
update_store(const struct mu_pg_facts *facts, struct mu_pg_record next)
{
    struct mu_pg_local local = facts->local;
    const bool promises_more =
        (next.holders & ~local.stored.holders) || (local.stored.is_quorum && !next.is_quorum);

    if (promises_more && !local.stored.is_doubtful) {
        local.stored.is_doubtful = true;
        return local_save(local);
    }
    return record_store(next);
}

/* A WAL sender counts the others by their own priorities, which they reload one by one. It could
 * take a new or removed standby for a holder, so all priorities are withdrawn first. That needs
 * three standbys: the holder, the one of the sender, and the one that is miscounted. In a
 * quorum, all have the same priority, so only its withdrawal shows that a sender has reloaded. */
static struct mu_pg_step
awaited_change(const struct mu_pg_facts *facts, struct mu_pg_step step)
{
    const struct mu_pg_record *record = &facts->cluster.record;
    const mu_pg_nodes standbys =
        (record->members | facts->server.awaited) & ~facts->self & ~MU_PG_SENTINEL;
    const bool is_withdrawing = facts->server.is_quorum || facts->server.awaited == MU_PG_SENTINEL;

    if (step.nodes == 0 || (!is_withdrawing && (record->holders == facts->self ||
                                                __builtin_popcountll(standbys) < 3))) {
        return step;
    }
    if (facts->server.awaited != MU_PG_SENTINEL) {
        return step_make(MU_PG_AWAIT, MU_PG_SENTINEL);
    }
    return facts->server.is_applied ? step : step_make(MU_PG_WAIT, 0);
}

static bool
is_superseded(const struct mu_pg_facts *facts)
{
    for (mu_pg_nodes rest = facts->cluster.online & ~facts->self; rest; rest &= rest - 1) {
        if (facts->cluster.reports[__builtin_ctzll(rest)].term > facts->cluster.record.term) {
            return true;
        }
    }
    return false;
}

static struct mu_pg_step
primary_decide(const struct mu_pg_facts *facts)
{
    const struct mu_pg_record *record = &facts->cluster.record;
    const struct mu_pg_server_facts *server = &facts->server;
    const struct mu_pg_record next = record_update(facts);
    const mu_pg_nodes leaving = record->holders & ~next.holders;
    const mu_pg_nodes slots = record->members & ~facts->self & ~facts->peers.oversized;
    const mu_pg_nodes awaited = awaited_select(facts, candidates_select(facts));
    const struct mu_pg_step change = {.action = MU_PG_AWAIT,
                                      .nodes = awaited,
                                      .is_quorum = record->is_quorum &&
                                                   mu_pg_quorum_is_wanted(facts, record->holders)};

    /* The node with the later term is about to restore its own record. */
    if (record->is_doubtful && is_superseded(facts)) {
        return step_make(MU_PG_WAIT, 0);
    }
    if (server->slots & facts->peers.oversized) {
        return step_make(MU_PG_SET_SLOTS, server->slots & ~facts->peers.oversized);
    }
    /* The lag must not grow while the cluster could still promote them. A change of the mode that
     * the cluster has not acknowledged can still be lost. A WAL sender with an old setting could
     * get its old priority back, and then seem to have the new one. */
    if (record->is_async && facts->local.stored.is_async && (leaving & ~server->awaited) &&
        (server->is_applied || server->awaited != MU_PG_SENTINEL)) {
        return step_make(MU_PG_AWAIT,
                         !server->is_quorum && server->is_applied ? leaving : MU_PG_SENTINEL);
    }
    /* A record that another node has written might not be on a majority of disks yet. */
    if (!mu_pg_record_is_equal(&next, record) ||
        !mu_pg_record_is_equal(record, &facts->local.stored)) {
        return update_store(facts, next);
    }
    if (server->awaited != awaited || server->is_quorum != change.is_quorum || server->is_edited) {
        return awaited_change(facts, change);
    }
    if (server->slots != slots || server->has_old_slots) {
        return step_make(MU_PG_SET_SLOTS, slots);
    }
    return barrier_decide(facts);
}

/* ---- Promotion ---- */

static struct mu_pg_step
term_claim(const struct mu_pg_facts *facts)
{
    const struct mu_pg_record *record = &facts->cluster.record;
    struct mu_pg_step step = record_store(*record);

    step.action = MU_PG_CLAIM;
    step.is_resuming = mu_pg_policy_can_resume(facts);
    step.record.term++;
    step.record.ballot = 0;
    step.record.primary = facts->self;
    step.record.generation = facts->cluster.generation;
    step.record.holders = standbys_select(facts, record->holders) | facts->self;
    step.record.timeline =
        (facts->server.is_responding ? facts->server.timeline : record->timeline) +
        !step.is_resuming;
    if (record->primary != facts->self && record->is_async) {
        step.record.lossy_term = step.record.term;
    }
    /* This server has not seen the last timeline, and so can reuse its number. */
    if (record->primary != facts->self &&
        (has_strayed(facts) || facts->server.timeline != record->timeline)) {
        step.record.copy_term = step.record.term;
        step.record.holders = facts->self;
    }
    step.record.is_quorum &= step.record.holders != facts->self;
    return step;
}

static struct mu_pg_step
promotion_decide(const struct mu_pg_facts *facts)
{
    const struct mu_pg_record *record = &facts->cluster.record;
    const struct mu_pg_server_facts *server = &facts->server;
    const mu_pg_nodes slots = record->members & ~facts->self;
    struct mu_pg_local local = {.stored = facts->local.stored,
                                .term = record->term,
                                .floor = facts->local.floor,
                                .may_write = true,
                                .has_own_commits = facts->local.has_own_commits};

    if (facts->progress.claimed_term != record->term || record->primary != facts->self ||
        facts->progress.is_resuming != mu_pg_policy_can_resume(facts)) {
        const struct mu_pg_step vote = mu_pg_quorum_decide_promotion(facts);

        if (vote.action != MU_PG_CLAIM) {
            return vote;
        }
        if (server->is_responding && server->timeline != record->timeline && !server->is_replayed) {
            return step_make(server->followed_term ? MU_PG_DETACH : MU_PG_WAIT, 0);
        }
        return term_claim(facts);
    }
    if (!mu_pg_record_is_equal(record, &local.stored)) {
        return record_store(*record);
    }
    if (facts->progress.is_resuming) {
        local.floor = server->checkpoint + 1; /* A copy of the stopped data must not resume too. */
        return (struct mu_pg_step){
            .action = MU_PG_RESUME, .nodes = awaited_select(facts, 0), .local = local};
    }
    if (server->is_responding && (server->slots != slots || server->has_old_slots)) {
        return step_make(MU_PG_SET_SLOTS, slots);
    }
    if (server->awaited != awaited_select(facts, 0) || server->is_quorum || server->followed_term) {
        return step_make(MU_PG_AWAIT, awaited_select(facts, 0));
    }
    if (!mu_pg_policy_is_authorized(facts)) {
        return local_save(local);
    }
    return step_make(server->is_applied || !server->is_responding ? MU_PG_PROMOTE : MU_PG_WAIT, 0);
}

/* The clock puts the term above those that this node cannot know. */
static struct mu_pg_step
force_decide(const struct mu_pg_facts *facts)
{
    const struct mu_pg_record *record = &facts->cluster.record;
    const struct mu_pg_server_facts *server = &facts->server;
    const uint64_t term = facts->wall_s > record->term ? facts->wall_s : record->term + 1;
    const struct mu_pg_record next = {.term = term,
                                      .serial = record->serial + 1,
                                      .system_id = server->system_id,
                                      .timeline = server->checkpoint_timeline,
                                      .lossy_term = term,
                                      .copy_term = record->term ? term : 0,
                                      .generation = facts->cluster.generation,
                                      .primary = facts->self,
                                      .holders = facts->self,
                                      .members = facts->self,
                                      .is_async = facts->settings.is_async};

    if (mu_pg_policy_has_source(facts) || server->directory < MU_PG_UNUSED ||
        (server->role == MU_PG_PRIMARY && mu_pg_policy_is_authorized(facts)) ||
        (facts->local.data == MU_PG_REWINDING && facts->local.mark == server->checkpoint)) {
        return step_make(MU_PG_DISMISS, 0);
    }
    return (struct mu_pg_step){
        .action = MU_PG_FORCE,
        .record = next,
        .local = {.stored = next, .term = term, .may_write = !server->has_signal}};
}

/* ---- A standby ---- */

/* Until the cluster has acknowledged a record to someone, it can be lost, and the former one can
 * make this node a holder again. There must be a source. */
static bool
is_record_durable(const struct mu_pg_facts *facts)
{
    const struct mu_pg_record *record = &facts->cluster.record;

    return mu_pg_record_is_equal(record, &facts->local.stored) ||
           facts->cluster.reports[__builtin_ctzll(record->primary)].serial >= record->serial;
}

static struct mu_pg_step
repair_decide(const struct mu_pg_facts *facts, enum mu_pg_action action)
{
    const struct mu_pg_record *record = &facts->cluster.record;
    const struct mu_pg_local *local = &facts->local;
    struct mu_pg_step step = {.local = {.stored = local->stored, .term = record->term}};

    if (record->holders & facts->self) {
        return holders_store(facts, record->holders & ~facts->self);
    }
    if (!is_record_durable(facts)) {
        return step_make(MU_PG_WAIT, 0);
    }
    step.keeps_data = local->has_own_commits || local->term < record->lossy_term;
    step.action = step.keeps_data ? MU_PG_COPY : action;
    step.local.data = step.action == MU_PG_COPY ? MU_PG_COPIED : MU_PG_REWOUND;
    return step.action == MU_PG_COPY || facts->source.is_checkpointed ? step
                                                                      : step_make(MU_PG_WAIT, 0);
}

/* Only a change of its own proves that this node's copy of the record is not outdated. The primary
 * stores each record of another node once more, so one later record must be enough. */
static bool
has_left_holders(const struct mu_pg_facts *facts)
{
    const struct mu_pg_record *record = &facts->cluster.record;
    const struct mu_pg_record *stored = &facts->local.stored;

    return !((record->holders | stored->holders) & facts->self) && stored->term == record->term &&
           record->serial - stored->serial <= 1;
}

static struct mu_pg_step
source_follow(const struct mu_pg_facts *facts)
{
    const struct mu_pg_record *record = &facts->cluster.record;
    const struct mu_pg_local *local = &facts->local;

    if (!has_left_holders(facts) && (local->term == 0 || facts->server.position < local->floor)) {
        return holders_store(facts, record->holders & ~facts->self);
    }
    /* That this primary has the own commits does not mean that the next one will. */
    return (struct mu_pg_step){.action = MU_PG_FOLLOW,
                               .local = {.stored = local->stored,
                                         .term = record->term,
                                         .floor = facts->server.position,
                                         .mark = record->timeline,
                                         .data = local->data,
                                         .has_own_commits = local->has_own_commits}};
}

static bool
needs_copy(const struct mu_pg_facts *facts)
{
    const struct mu_pg_record *record = &facts->cluster.record;

    return !has_usable_data(facts) ||
           (facts->local.term < record->copy_term && !(record->holders & facts->self)) ||
           (facts->server.failed_starts >= FAILED_STARTS_MAX && facts->local.data != MU_PG_COPIED);
}

static struct mu_pg_step
rejoin_decide(const struct mu_pg_facts *facts)
{
    const struct mu_pg_server_facts *server = &facts->server;
    const bool is_same_term = facts->local.term == facts->cluster.record.term;

    if (server->followed_term) {
        return is_stalled(facts) && !facts->source.is_slot_active ? repair_decide(facts, MU_PG_COPY)
                                                                  : step_make(MU_PG_WAIT, 0);
    }
    /* A rewound server can need the primary's WAL before it accepts connections. */
    if (!server->is_responding) {
        if (is_same_term && (facts->local.data == MU_PG_REWOUND || is_stalled(facts))) {
            return source_follow(facts);
        }
        return is_stalled(facts) ? repair_decide(facts, MU_PG_COPY) : step_make(MU_PG_WAIT, 0);
    }
    if (!server->is_replayed) {
        return step_make(MU_PG_WAIT, 0);
    }
    if (has_strayed(facts)) {
        return repair_decide(facts, MU_PG_COPY);
    }
    if (server->position > facts->source.fork) {
        return repair_decide(facts, is_same_term ? MU_PG_COPY : MU_PG_REWIND);
    }
    return source_follow(facts);
}

static struct mu_pg_step
standby_decide(const struct mu_pg_facts *facts)
{
    const struct mu_pg_server_facts *server = &facts->server;
    const enum mu_pg_obstacle obstacle = mu_pg_policy_find_obstacle(facts);
    const struct mu_pg_record *record = &facts->cluster.record;
    const bool has_source = facts->source.is_reachable && !record->is_doubtful && !record->ballot;
    struct mu_pg_local local = facts->local;

    if (facts->is_promoting && obstacle == MU_PG_NO_VOTER && record->ballot &&
        server->is_responding) {
        return step_make(MU_PG_WAIT, 0); /* The voter might be restarting. */
    }
    if (facts->is_promoting && obstacle != MU_PG_NOT_READY) {
        return obstacle ? step_make(MU_PG_REFUSE, 0) : promotion_decide(facts);
    }
    if (!facts->cluster.is_managed || obstacle == MU_PG_FOREIGN || obstacle == MU_PG_EXITED) {
        return step_make(MU_PG_WAIT, 0);
    }
    if (mu_pg_policy_can_resume(facts)) {
        return step_make(MU_PG_WAIT, 0);
    }
    if (server->needs_restart && has_usable_data(facts)) {
        return step_make(MU_PG_START, 0);
    }
    if (has_source && needs_copy(facts)) {
        return repair_decide(facts, MU_PG_COPY);
    }
    if (server->role == MU_PG_STOPPED) {
        return step_make(has_usable_data(facts) ? MU_PG_START : MU_PG_WAIT, 0);
    }
    if (server->followed_term ? server->followed_term != record->term || record->ballot
                              : server->awaited != MU_PG_SENTINEL) {
        return step_make(MU_PG_DETACH, 0);
    }
    if (!server->is_streaming) {
        return has_source ? rejoin_decide(facts) : step_make(MU_PG_WAIT, 0);
    }
    if (local.data == MU_PG_REWOUND || local.data == MU_PG_COPIED) {
        local.data = MU_PG_INTACT;
        return local_save(local);
    }
    return step_make(server->slots || server->has_old_slots ? MU_PG_SET_SLOTS : MU_PG_WAIT, 0);
}

/* The data has no standby.signal, and its server is stopped or has no right to be a primary. */
static struct mu_pg_step
writable_decide(const struct mu_pg_facts *facts)
{
    const struct mu_pg_record *record = &facts->cluster.record;
    struct mu_pg_local local = facts->local;
    const mu_pg_nodes covered = covered_select(facts, &local.stored);
    /* In doubt, the cluster can have a holder that this node has not saved. */
    const bool is_uncovered =
        !local.stored.is_async &&
        ((local.stored.holders & ~covered) || (local.stored.is_doubtful && covered == facts->self));

    if (is_uncovered && mu_pg_policy_is_authorized(facts) && record->holders != facts->self &&
        facts->server.checkpoint >= local.floor) {
        return holders_store(facts, facts->self);
    }
    if (!local.may_write ||
        (!local.has_own_commits && (is_uncovered || facts->server.role == MU_PG_PRIMARY))) {
        local.data = local.may_write ? local.data : MU_PG_FORKED;
        local.has_own_commits = true;
        return local_save(local);
    }
    if (facts->server.role == MU_PG_STOPPED && facts->cluster.is_managed) {
        return step_make(MU_PG_SEAL, 0);
    }
    return step_make(facts->is_promoting ? MU_PG_REFUSE : MU_PG_WAIT, 0);
}

struct mu_pg_step
mu_pg_policy_decide(const struct mu_pg_facts *facts)
{
    const struct mu_pg_server_facts *server = &facts->server;
    struct mu_pg_record record = facts->cluster.record;

    if (is_record_outdated(facts)) {
        return doubt_store(facts->local.stored);
    }
    if (facts->cluster.is_promotion_forced) {
        return force_decide(facts);
    }
    if (server->role == MU_PG_PRIMARY && mu_pg_policy_is_authorized(facts)) {
        return server->is_responding ? primary_decide(facts) : step_make(MU_PG_WAIT, 0);
    }

    /* The report of a running primary can be older than its record, so it ends the doubt itself. */
    if (record.is_doubtful && !mu_pg_policy_select_unconfirmed(facts) &&
        !mu_pg_policy_select_nodes(facts, MU_PG_PHASE_PRIMARY)) {
        record.is_doubtful = false;
        record.generation = facts->cluster.generation;
        return record_store(record);
    }
    if (record.term && has_usable_data(facts) && !server->has_signal &&
        server->role != MU_PG_STANDBY) {
        return writable_decide(facts);
    }
    if (record.term == 0 || server->role == MU_PG_PRIMARY) {
        return step_make(facts->is_promoting ? MU_PG_REFUSE : MU_PG_WAIT, 0);
    }
    if (facts->local.may_write && server->has_signal &&
        (!facts->is_promoting || server->role == MU_PG_STOPPED)) {
        return step_make(MU_PG_SEAL, 0);
    }
    return standby_decide(facts);
}
