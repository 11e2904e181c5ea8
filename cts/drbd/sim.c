/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs the policy of ocf:muster:drbd on a model of DRBD 8.4, under random faults.
 *
 * Usage: sim [LAST-SEED [FIRST-SEED]]; a single seed also prints its events. The harms are:
 *   lost    a copy that lacks an acknowledged write could be promoted
 *   erased  a request has discarded the copy that is in use
 *   stuck   the service or the redundancy has not returned by itself
 *
 * The model assumes that fencing works. No user forces a promotion, so the history is linear, and a
 * number describes the data of a disk. */

#include <stdio.h>
#include <stdlib.h>

#include "agents/drbd/policy.h"
#include "base/array.h"
#include "base/prng.h"
#include "base/value.h"

enum { EVENTS = 300, RECOVERY_ROUNDS = 6, DEFAULT_SEEDS = 10000 };

struct node {
    struct node *peer;
    bool is_on;
    bool has_handler;
    struct mu_drbd_state state;
    struct mu_drbd_evidence evidence;
    const struct node *stored_holder; /* The record on this node's system disk. */
    struct {
        unsigned writes;
        enum mu_drbd_disk state;
        struct mu_drbd_flags flags;
        bool is_broken;
    } disk;
    struct {
        unsigned base; /* 0: no store is delayed. */
        const struct node *holder;
    } delayed;
};

static struct world {
    struct mu_prng prng;
    struct node nodes[2];
    const struct node *holder; /* Null: both. */
    unsigned revision;
    unsigned writes;
    bool is_linked; /* Each node notices the end of the connection separately. */
    const char *harm;
} world;

static bool
one_in(unsigned count)
{
    return mu_prng_below(&world.prng, count) == 0;
}

static bool
has_disk(const struct node *node)
{
    return node->state.disk != MU_DRBD_DISKLESS;
}

static bool
is_outdated(enum mu_drbd_disk disk)
{
    return disk == MU_DRBD_INCONSISTENT || disk == MU_DRBD_OUTDATED;
}

/* The kernels exchange their states, and write their metadata. */
static void
states_propagate(void)
{
    for (struct node *node = world.nodes; node < world.nodes + 2; node++) {
        if (world.is_linked) {
            node->state.peer_disk = node->peer->state.disk;
        }
        if (has_disk(node)) {
            node->disk.state =
                is_outdated(node->state.disk) ? node->state.disk : MU_DRBD_CONSISTENT;
            node->disk.flags.is_peer_outdated = is_outdated(node->state.peer_disk);
            node->disk.flags.is_connected = node->state.link == MU_DRBD_CONNECTED;
        }
    }
}

static struct mu_drbd_facts
facts_make(const struct node *node)
{
    const struct node *peer = node->peer;
    struct mu_drbd_facts facts = {.state = node->state,
                                  .evidence = node->evidence,
                                  .is_peer_failed = peer->state.exists && !has_disk(peer),
                                  .is_handler_lost = !node->has_handler};

    if (world.holder) {
        facts.holders = world.holder == node ? MU_DRBD_SELF : MU_DRBD_OTHER;
    }
    facts.evidence = mu_drbd_policy_update_evidence(&facts);
    return facts;
}

static void
record_store(const struct node *holder)
{
    world.holder = holder;
    world.revision++;
    for (struct node *node = world.nodes; node < world.nodes + 2; node++) {
        node->stored_holder = node->is_on ? holder : node->stored_holder;
    }
}

static void
store_deliver(struct node *node)
{
    if (node->delayed.base == world.revision) {
        record_store(node->delayed.holder);
    }
    node->delayed.base = 0;
}

static bool
verdict_obey(const struct node *node, enum mu_drbd_verdict verdict)
{
    if (verdict == MU_DRBD_PERMIT_IF_STORED) {
        record_store(node);
    }
    return verdict != MU_DRBD_REFUSE;
}

static void
link_cut(struct node *node)
{
    (void)node;
    world.is_linked = false;
}

static void
cut_notice(struct node *node)
{
    struct mu_drbd_state *state = &node->state;

    if (world.is_linked || state->link != MU_DRBD_CONNECTED) {
        return;
    }
    state->link = MU_DRBD_CONNECTING;
    if (!is_outdated(state->peer_disk)) {
        state->peer_disk = MU_DRBD_UNKNOWN;
        state->is_suspended = node->has_handler = state->is_primary && has_disk(node);
    }
}

/* Stands for the comparison of the UUIDs: the higher rank is the source of a resynchronization. */
static unsigned
rank_get(const struct node *node)
{
    if (node->state.disk == MU_DRBD_INCONSISTENT) {
        return 0;
    }
    return 1 + 2 * node->disk.writes + (node->disk.flags.is_peer_outdated ? 1 : 0);
}

static void
link_connect(struct node *node)
{
    struct node *peer = node->peer;

    for (const struct node *one = world.nodes; one < world.nodes + 2; one++) {
        /* A diskless primary accepts only its own UUID, which changes when it loses the peer. */
        if (one->state.link != MU_DRBD_CONNECTING ||
            (one->state.is_primary && !has_disk(one) &&
             (one->disk.flags.is_peer_outdated || one->peer->disk.writes != world.writes))) {
            return;
        }
    }
    if (has_disk(node) && has_disk(peer) && rank_get(node) != rank_get(peer)) {
        (rank_get(node) < rank_get(peer) ? node : peer)->state.disk = MU_DRBD_INCONSISTENT;
    }
    for (struct node *one = world.nodes; one < world.nodes + 2; one++) {
        one->state.link = MU_DRBD_CONNECTED;
        one->state.is_suspended = one->has_handler = false;
        if (one->state.disk >= MU_DRBD_OUTDATED) {
            one->state.disk = MU_DRBD_UP_TO_DATE;
        }
    }
    world.is_linked = true;
}

static void
resync_finish(struct node *node)
{
    if (world.is_linked && node->state.disk == MU_DRBD_INCONSISTENT &&
        node->state.peer_disk == MU_DRBD_UP_TO_DATE) {
        node->state.disk = MU_DRBD_UP_TO_DATE;
        node->disk.writes = node->peer->disk.writes;
    }
}

static void
client_write(struct node *node)
{
    const bool is_local = node->state.disk == MU_DRBD_UP_TO_DATE;
    const bool is_remote = node->state.peer_disk == MU_DRBD_UP_TO_DATE;

    if (node->state.is_primary && !node->state.is_suspended &&
        (is_remote ? world.is_linked : is_local)) {
        world.writes++;
        node->disk.writes += is_local ? 1 : 0;
        node->peer->disk.writes += is_remote ? 1 : 0;
    }
}

static void
handler_run(struct node *node)
{
    const struct mu_drbd_facts facts = facts_make(node);

    if (node->has_handler && verdict_obey(node, mu_drbd_policy_check_fence(&facts))) {
        node->state.peer_disk = MU_DRBD_OUTDATED;
        node->state.is_suspended = false;
    }
    node->has_handler = false;
}

static void
handler_kill(struct node *node)
{
    node->has_handler = false;
}

static void
step_run(struct node *node, bool manages_link)
{
    struct mu_drbd_facts facts = facts_make(node);
    enum mu_drbd_step step;

    node->evidence = facts.evidence;
    facts.manages_link = manages_link;
    step = mu_drbd_policy_choose_step(&facts);
    if (step == MU_DRBD_RECORD_SELF || step == MU_DRBD_RECORD_PEER || step == MU_DRBD_RECORD_BOTH) {
        const struct node *sole = step == MU_DRBD_RECORD_SELF ? node : node->peer;

        node->delayed.base = world.revision;
        node->delayed.holder = step == MU_DRBD_RECORD_BOTH ? NULL : sole;
    } else if (step == MU_DRBD_RECORD_AND_RESUME) {
        record_store(node);
        node->state.is_suspended = false;
    } else if (step == MU_DRBD_DISCONNECT) {
        link_cut(node);
        cut_notice(node);
        node->state.link = MU_DRBD_STANDALONE;
    } else if (step == MU_DRBD_CONNECT) {
        node->state.link = MU_DRBD_CONNECTING;
    }
}

static void
watcher_run(struct node *node)
{
    step_run(node, false);
}

static void
monitor_run(struct node *node)
{
    step_run(node, true);
}

static void
discard_request(struct node *node)
{
    struct mu_drbd_facts facts = facts_make(node);

    facts.is_discard_requested = true;
    if (mu_drbd_policy_choose_step(&facts) == MU_DRBD_DISCARD &&
        (node->state.is_primary || node->disk.writes > node->peer->disk.writes) &&
        world.holder == node) {
        world.harm = "erased";
    }
}

static void
role_raise(struct node *node)
{
    if (node->state.link != MU_DRBD_CONNECTED && !is_outdated(node->state.peer_disk)) {
        node->has_handler = true;
        handler_run(node);
    }
    if (world.is_linked || is_outdated(node->state.peer_disk)) {
        node->state.is_primary = true;
        node->state.disk = MU_DRBD_UP_TO_DATE;
    }
}

static void
promote(struct node *node)
{
    const struct mu_drbd_facts facts = facts_make(node);

    if (!node->state.is_primary && !node->peer->state.is_primary &&
        verdict_obey(node, mu_drbd_policy_check_promotion(&facts))) {
        cut_notice(node);
        role_raise(node);
    }
}

/* A user runs "drbdadm primary" on a node that the record excludes. */
static void
promote_by_hand(struct node *node)
{
    if (world.holder == node->peer && node->state.disk >= MU_DRBD_CONSISTENT &&
        node->state.peer_disk == MU_DRBD_UNKNOWN) {
        role_raise(node);
    }
}

static void
demote(struct node *node)
{
    store_deliver(node);
    node->state.is_primary = false;
}

static void
start(struct node *node)
{
    if (node->state.exists) {
        return;
    }
    node->is_on = true;
    /* A node that boots alone is started by force, with the record that it has. */
    record_store(node->peer->is_on ? world.holder : node->stored_holder);
    node->state.exists = true;
    if (!node->disk.is_broken) {
        node->state.link = MU_DRBD_CONNECTING;
        node->state.disk = node->disk.state;
        if (node->disk.flags.is_peer_outdated && !mu_drbd_policy_is_flag_stale(&node->disk.flags) &&
            node->disk.state == MU_DRBD_CONSISTENT) {
            node->state.disk = MU_DRBD_UP_TO_DATE;
            node->state.peer_disk = MU_DRBD_OUTDATED;
        }
    }
}

static void
power_cut(struct node *node)
{
    *node = (struct node){.peer = node->peer,
                          .state.peer_disk = MU_DRBD_UNKNOWN,
                          .stored_holder = node->stored_holder,
                          .disk = node->disk};
    link_cut(node);
}

static void
stop(struct node *node)
{
    const bool is_on = node->is_on;

    demote(node);
    if (world.is_linked && node->peer->state.is_primary && mu_drbd_state_is_in_sync(&node->state)) {
        node->state.disk = MU_DRBD_OUTDATED;
        states_propagate();
    }
    power_cut(node);
    node->is_on = is_on;
}

static void
disk_fail(struct node *node)
{
    node->disk.is_broken = true;
    node->state.disk = MU_DRBD_DISKLESS;
}

/* The source cannot write the end of the resynchronization to its metadata. */
static void
resync_end_fail(struct node *node)
{
    if (node->state.peer_disk == MU_DRBD_INCONSISTENT) {
        resync_finish(node->peer);
        disk_fail(node);
    }
}

static void
disk_repair(struct node *node)
{
    node->disk.is_broken = false;
}

#define EVENT(function, rarity) \
    { \
#function, function, rarity \
    }

/* Those with a rarity of 1 are no faults. */
static const struct event {
    const char *name;
    void (*run)(struct node *);
    unsigned rarity;
} events[] = {
    EVENT(start, 1),
    EVENT(cut_notice, 1),
    EVENT(handler_run, 1),
    EVENT(link_connect, 1),
    EVENT(resync_finish, 1),
    EVENT(watcher_run, 1),
    EVENT(store_deliver, 1),
    EVENT(promote, 1),
    EVENT(client_write, 1),
    EVENT(disk_repair, 1),
    EVENT(monitor_run, 3),
    EVENT(link_cut, 4),
    EVENT(handler_kill, 4),
    EVENT(demote, 6),
    EVENT(stop, 8),
    EVENT(power_cut, 8),
    EVENT(disk_fail, 10),
    EVENT(resync_end_fail, 10),
    EVENT(discard_request, 10),
    EVENT(promote_by_hand, 10),
};

static void
event_run(const struct event *event, struct node *node)
{
    event->run(node);
    states_propagate();
    for (const struct node *one = world.nodes; one < world.nodes + 2; one++) {
        if (one->disk.writes != world.writes && has_disk(one)) {
            const struct mu_drbd_facts facts = facts_make(one);

            if (one->state.is_primary || mu_drbd_policy_check_promotion(&facts) != MU_DRBD_REFUSE) {
                world.harm = "lost";
            }
        }
    }
}

/* Returns whether writes succeed after a time without faults, and without the event 'skipped'. */
static bool
recovery_run(void (*skipped)(struct node *))
{
    const unsigned writes = world.writes;

    for (size_t i = 0; i < RECOVERY_ROUNDS * MU_COUNT(events); i++) {
        const struct event *event = &events[i % MU_COUNT(events)];

        if (event->rarity == 1 && event->run != skipped) {
            event_run(event, &world.nodes[0]);
            event_run(event, &world.nodes[1]);
        }
    }
    return world.writes > writes;
}

/* Both copies must become current, and either must then survive the loss of the other. */
static bool
is_recovering(void)
{
    struct node *survivor = &world.nodes[one_in(2) ? 0 : 1];

    for (struct node *node = world.nodes; node < world.nodes + 2; node++) {
        disk_repair(node);
        if (!has_disk(node)) {
            stop(node);
        }
    }
    if (!recovery_run(NULL) || world.holder) {
        return false;
    }
    power_cut(survivor->peer);
    cut_notice(survivor);
    if (one_in(2)) {
        handler_kill(survivor);
    }
    return recovery_run(start);
}

static const char *
seed_run(uint64_t seed, bool is_verbose)
{
    world = (struct world){.revision = 1};
    mu_prng_init(&world.prng, seed);
    for (size_t i = 0; i < 2; i++) {
        world.nodes[i] =
            (struct node){.peer = &world.nodes[1 - i], .disk.state = MU_DRBD_CONSISTENT};
        power_cut(&world.nodes[i]);
    }
    for (unsigned count = 0; count < EVENTS && !world.harm;) {
        const struct event *event = &events[mu_prng_below(&world.prng, MU_COUNT(events))];
        const int index = one_in(2) ? 0 : 1;
        struct node *node = &world.nodes[index];

        if (!one_in(event->rarity)) {
            continue;
        }
        count++;
        event_run(event, node);
        if (is_verbose) {
            printf("%d %-16s primary %d link %d disks %d/%d writes %u/%u holders %d\n", index,
                   event->name, node->state.is_primary, (int)node->state.link,
                   (int)node->state.disk, (int)node->state.peer_disk, node->disk.writes,
                   world.writes, (int)facts_make(node).holders);
        }
    }
    return world.harm || is_recovering() ? world.harm : "stuck";
}

int
main(int argc, char **argv)
{
    const int64_t last = mu_value_number(argc > 1 ? argv[1] : NULL, DEFAULT_SEEDS);
    const int64_t first = mu_value_number(argc > 2 ? argv[2] : NULL, 1);

    for (int64_t seed = first; seed <= last; seed++) {
        const char *harm = seed_run((uint64_t)seed, first == last);

        if (harm) {
            printf("seed %lld: %s\n", (long long)seed, harm);
            return EXIT_FAILURE;
        }
    }
    return EXIT_SUCCESS;
}
