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
    node->server.term = term;
    /* Without fencing, a superseded promotion can finish. It must then acknowledge nothing. */
    if (term >= world.promoted_term && term >= world.waived_term) {
        world.promoted_term = term;
        invariant_check(!(world.guaranteed & ~commits_get(node)), node,
                        "lost: is promoted without an acknowledged commit");
    }
}

/* Finds a loss without waiting for the failover that would show it. */
void
holders_check(const struct mu_pg_record *record)
{
    if (record->is_async || record->is_doubtful || record->generation != world.generation) {
        return;
    }
    for (struct node *node = world.nodes; node < world.end; node++) {
        if ((record->holders & node->bit & ~world.altered) &&
            (world.guaranteed & ~commits_get(node))) {
            invariant_check(node->local.data >= MU_PG_REWINDING, node,
                            "lost: is a holder without an acknowledged commit");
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

void
server_receive(struct node *node)
{
    struct node *source = node->data.followed;

    if (node->server.role != MU_PG_STANDBY || !server_is_reachable(node, source)) {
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
    const struct mu_pg_standbys *list = &primary->data.awaited;
    const unsigned char *place = memchr(list->order, (int)standby->index, list->count);

    return place ? (unsigned)(place - list->order) + 1 : 0;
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
        primary->server.senders[node->index].priority = server_get_priority(primary, node);
        primary->server.senders[node->index].required = primary->data.awaited.count;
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
