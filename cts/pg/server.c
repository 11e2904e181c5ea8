/* SPDX-License-Identifier: GPL-2.0-or-later */

/* The model of PostgreSQL, and the invariants that a client could observe. */

#include <assert.h>
#include <inttypes.h>

#include "cts/pg/world.h"

static struct entry entries[ENTRIES_MAX];

const struct entry *
wal_append(const struct entry *parent, uint64_t timeline)
{
    assert(world.entries_count < ENTRIES_MAX);
    entries[world.entries_count] = (struct entry){parent, parent ? parent->position + 1 : 1,
                                                  timeline, parent ? parent->commits : 0};
    return &entries[world.entries_count++];
}

const struct entry *
wal_truncate(const struct entry *end, uint64_t position)
{
    while (end->parent && end->position > position) {
        end = end->parent;
    }
    return end;
}

uint64_t
wal_find_fork(const struct entry *end, uint64_t timeline)
{
    while (end && end->timeline != timeline) {
        end = end->parent;
    }
    return end ? end->position : 0;
}

/* A split of the cluster need not affect replication. */
bool
server_is_reachable(const struct node *from, const struct node *primary)
{
    return primary && primary != from && primary->server.role == MU_PG_PRIMARY &&
           (from->is_split == primary->is_split || world.seed % 3 == 0);
}

void
server_start(struct node *node)
{
    if (node->server.role != MU_PG_STOPPED || !node->data.end) {
        return;
    }
    invariant_check(!node->data.is_torn, node, "corrupt: starts after half a rewind");
    node->data.is_clean = false;
    node->server = (struct server){.role = node->data.has_signal ? MU_PG_STANDBY : MU_PG_PRIMARY,
                                   .replayed = node->data.checkpoint,
                                   .is_closed = world.seed % 7 == 0 && random_below(4) == 0,
                                   .backends_wait = node->data.awaited.nodes != 0};
}

void
server_disconnect(struct node *node)
{
    if (node->server.upstream) {
        node->server.upstream->server.senders[node->index] = (struct sender){0};
        node->server.upstream = NULL;
    }
}

void
server_stop(struct node *node)
{
    for (struct node *other = world.nodes; other < world.end; other++) {
        if (other == node || other->server.upstream == node) {
            server_disconnect(other);
        }
    }
    node->server = (struct server){0};
    node->stalls = 0;
}

/* The second entry is the end of the checkpoint's record. */
void
server_shut_down(struct node *node)
{
    struct data *data = &node->data;

    if (node->server.role == MU_PG_PRIMARY) {
        data->checkpoint = wal_append(data->end, data->end->timeline);
        data->end = wal_append(data->checkpoint, data->end->timeline);
        data->is_clean = true;
    }
    server_stop(node);
}

static void
term_begin(struct node *node, uint64_t term)
{
    node->server.term = term;
    /* Without fencing, a superseded promotion can finish. It must then acknowledge nothing. */
    if (term >= world.promoted_term && term >= world.waived_term) {
        world.promoted_term = term;
        invariant_check(!(world.guaranteed & ~commits_get(node)), node,
                        "lost: is promoted without an acknowledged commit");
    }
}

void
server_promote(struct node *node, uint64_t term)
{
    if (node->server.role != MU_PG_STANDBY) {
        return;
    }
    server_disconnect(node);
    node->data.end = wal_append(node->data.end, ++node->data.newest_timeline);
    node->data.has_signal = false;
    node->server.role = MU_PG_PRIMARY;
    term_begin(node, term);
}

void
server_resume(struct node *node, uint64_t term)
{
    server_start(node);
    term_begin(node, term);
}

/* Finds a loss without waiting for the failover that would show it. */
void
holders_check(const struct mu_pg_record *record)
{
    bool may_lack = record->is_quorum;

    if (record->is_async || record->is_doubtful || record->generation != world.generation) {
        return;
    }
    for (struct node *node = world.nodes; node < world.end; node++) {
        if ((record->holders & node->bit & ~world.altered) &&
            (world.guaranteed & ~commits_get(node)) && node->local.data < MU_PG_REWINDING) {
            invariant_check(may_lack && node->bit != record->primary, node,
                            "lost: is a holder without an acknowledged commit");
            may_lack = false;
        }
    }
}

static void
commits_acknowledge(struct node *node, commit_set commits, bool is_alone)
{
    commits &= node->server.pending;
    if (!commits) {
        return;
    }
    story_print(node, "acknowledges %" PRIx64 "%s", commits, is_alone ? " alone" : "");
    node->server.pending &= ~commits;
    world.acknowledged |= commits;
    if (node->server.term < world.waived_term || node->data.is_edited ||
        node->local.stored.is_async || world.record.is_async) {
        return;
    }
    invariant_check(!(is_alone && world.settings.blocks && world.was_redundant), node,
                    "alone: acknowledges a commit although writes must block");
    world.guaranteed |= commits;
    for (struct node *other = world.nodes; other < world.end; other++) {
        invariant_check(other->server.term != world.promoted_term ||
                            !(commits & ~commits_get(other)),
                        node, "lost: acknowledges a commit that a newer primary lacks");
    }
}

/* The last commit is reserved for the end of the run. */
void
server_commit(struct node *node)
{
    if (node->server.role != MU_PG_PRIMARY || world.commits_count + !world.is_calm >= COMMITS_MAX ||
        (!world.is_calm && __builtin_popcountll(node->server.pending) > 1)) {
        return;
    }
    const commit_set commit = UINT64_C(1) << world.commits_count++;

    node->data.end = wal_append(node->data.end, node->data.end->timeline);
    entries[world.entries_count - 1].commits |= commit;
    node->server.pending |= commit;
    story_print(node, "writes %" PRIx64 " at %" PRIu64, commit, node->data.end->position);
    if (world.is_commit_weak) {
        node->server.pending &= ~commit; /* The client has waived all guarantees. */
    } else if (!node->server.backends_wait) {
        commits_acknowledge(node, commit, true);
    }
}

/* PostgreSQL compares only timeline numbers and positions. */
static void
receiver_connect(struct node *node, struct node *source)
{
    struct data *data = &node->data;

    if (source->data.end->timeline > data->newest_timeline) {
        data->newest_timeline = source->data.end->timeline;
    }
    if (!(source->data.slots & node->bit) || source->data.slots_term != data->followed_term ||
        data->end->position > wal_find_fork(source->data.end, data->end->timeline)) {
        node->stalls++;
        return;
    }
    invariant_check(wal_truncate(source->data.end, data->end->position) == data->end, node,
                    "corrupt: streams the WAL of another history");
    node->server.upstream = source;
    node->stalls = 0;
    source->server.senders[node->index].flushed = data->end;
    server_reload_sender(node);
}

/* Without a slot, and under a name that confirms no commit. The donor can have any role by now. */
static void
donor_receive(struct node *node, const struct node *donor)
{
    struct data *data = &node->data;

    if (donor->server.is_responding &&
        wal_truncate(donor->data.end, data->end->position) == data->end) {
        data->end = wal_truncate(donor->data.end, data->end->position + 1 + random_below(3));
        if (donor->data.end->timeline > data->newest_timeline) {
            data->newest_timeline = donor->data.end->timeline;
        }
    }
}

void
server_receive(struct node *node)
{
    struct node *source = node->data.followed;

    if (node->server.role == MU_PG_STANDBY && node->data.followed_term == UINT64_MAX) {
        donor_receive(node, source);
    } else if (node->server.role != MU_PG_STANDBY || !server_is_reachable(node, source)) {
        server_disconnect(node);
    } else if (node->server.upstream) {
        node->data.end =
            wal_truncate(source->data.end, node->data.end->position + 1 + random_below(3));
    } else if (node->server.replayed == node->data.end) {
        receiver_connect(node, source);
    }
}

void
server_replay(struct node *node)
{
    struct server *server = &node->server;

    if (server->role != MU_PG_STOPPED) {
        server->replayed =
            wal_truncate(node->data.end, server->replayed->position + random_below(8));
        server->is_responding |=
            !server->is_closed || server->upstream || server->role == MU_PG_PRIMARY;
        node->stalls += !server->is_responding && server->replayed == node->data.end;
    }
}

unsigned
server_get_priority(const struct node *primary, const struct node *standby)
{
    return mu_pg_syntax_get_priority(&primary->data.awaited, standby->index);
}

/* Returns the commits that 'required' senders with any priority have flushed. */
static commit_set
quorum_count(const struct server *server, unsigned required)
{
    commit_set by_count[NODES_MAX + 1] = {~UINT64_C(0)};

    for (const struct sender *one = server->senders; one < server->senders + NODES_MAX; one++) {
        for (unsigned count = NODES_MAX; one->priority > 0 && count > 0; count--) {
            by_count[count] |= by_count[count - 1] & one->flushed->commits;
        }
    }
    return by_count[required];
}

/* As in PostgreSQL's syncrep.c, a WAL sender takes the number of standbys from its own copy of the
 * setting, and selects them by the priority that each has taken from its copy. Ties are broken
 * arbitrarily. It releases commits only if there are enough, and it is one of them. */
void
server_reply(struct node *node)
{
    struct node *primary = node->server.upstream;

    if (!primary) {
        return;
    }
    struct sender *own = &primary->server.senders[node->index];
    const unsigned first = random_below(NODES_MAX);
    unsigned missing = own->required;
    commit_set flushed = primary->server.pending;
    bool is_selected = false;

    own->flushed = node->data.end;
    if (own->is_quorum && own->priority > 0) {
        commits_acknowledge(primary, quorum_count(&primary->server, own->required), false);
        return;
    }
    for (unsigned priority = 1; priority < NODES_MAX && flushed; priority++) {
        for (unsigned i = 0; i < NODES_MAX && missing > 0; i++) {
            const struct sender *sender = &primary->server.senders[(first + i) % NODES_MAX];

            if (sender->priority == priority) {
                flushed &= sender->flushed->commits;
                is_selected |= sender == own;
                missing--;
            }
        }
    }
    if (missing == 0 && is_selected) {
        commits_acknowledge(primary, flushed, false);
    }
}

void
server_reload_sender(struct node *node)
{
    struct node *primary = node->server.upstream;

    if (primary) {
        struct sender *sender = &primary->server.senders[node->index];

        sender->priority = server_get_priority(primary, node);
        sender->is_quorum = primary->data.awaited.is_quorum;
        sender->required = primary->data.awaited.count - sender->is_quorum;
    }
}

void
server_run_checkpointer(struct node *node)
{
    struct mu_pg_progress *progress = &node->process.progress;

    node->server.backends_wait = node->data.awaited.nodes != 0;
    if (!node->server.backends_wait) {
        commits_acknowledge(node, node->server.pending, true);
    }
    if (node->server.role == MU_PG_PRIMARY && progress->is_checkpointing &&
        !progress->is_checkpointed) {
        node->data.end = wal_append(node->data.end, node->data.end->timeline);
        node->data.checkpoint = node->data.end;
        progress->is_checkpointed = true;
    }
}
