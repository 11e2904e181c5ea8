/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Gathering: the round of HELLOs with which every ring begins, and who of those
 * who have spoken is the source of the first view in it. */

#include "base/array.h"
#include "node/core_private.h"
#include "node/provisional.h"

/* So many epochs further a cluster begins that starts from disks. Who is not here
 * may have begun some, one with each ring and each daemon that came or went, and
 * lost its quorum before any of them was on enough disks: it must not be taken for
 * the newer one. */
static const uint64_t COLD_EPOCHS = 100000;

/* A quarter of what the others wait for an objection. */
static const int64_t HELLO_AGAIN_MS = 250;

/* Less than the silence for which a source is left out. */
static const int64_t ABSENT_MS = 2000;

struct choice {
    const struct mu_core_hello *source; /* Null: nobody can start. */
    bool is_cold;
};

/* Fewer than half can never change the configuration. */
static bool
are_few(const struct mu_core *core, uint32_t members_count)
{
    return 2 * members_count < core->nodelist_count;
}

uint64_t
mu_gather_next_epoch(const struct mu_core *core, uint64_t epoch,
                     uint32_t members_count)
{
    return are_few(core, members_count) ? mu_state_epoch_of_few(epoch)
                                        : mu_state_epoch_after(epoch);
}

/* A cold start can load a change that was only proposed, and commits it with the first complete
 * view. If quorum is lost before that view, the other nodes can start without the change. */
static bool
is_cold_start_interrupted(const struct mu_state *state)
{
    const uint32_t level = mu_state_level(state);

    return mu_apply_is_unconfirmed(state, level) &&
           (!state->is_quorate || (level >= MU_FEATURE_RESERVATION &&
                                   state->epoch != mu_state_epoch_known(state->epoch)));
}

static uint64_t
state_index(const struct mu_state *state)
{
    const uint64_t sequence = mu_state_sequence(state);
    const bool is_uncommitted = sequence > 0 && is_cold_start_interrupted(state);

    if (state->proposal.is_present) {
        return state->proposal.index | MU_HELLO_PROPOSED;
    }
    return is_uncommitted ? sequence | MU_HELLO_PROPOSED : sequence;
}

/* The link to a dead node can look up for seconds, so it counts only in a contested
 * ring. An older daemon could not decode the report, so only members may hear it. */
static bool
has_linked_peer(const struct mu_core *core)
{
    for (uint32_t i = 0; i < core->membership.ring_nodes_count; i++) {
        if (!mu_state_find_member(&core->state, core->membership.ring_nodes[i])) {
            return false;
        }
    }
    return !core->membership.is_decided && core->membership.is_quorate && core->membership.ring_nodes_count > 1 &&
           core->membership.ring_contested.ms == core->membership.ring_started.ms &&
           core->membership.linked_count > core->membership.ring_nodes_count;
}

void
mu_gather_hello(struct mu_core *core)
{
    struct mu_body_hello hello = {
        .boot_id = core->boot_id,
        .machine_id = core->machine_id,
        .feature_level = core->feature_level,
        .processors = core->processors,
        .is_hot = core->membership.is_hot,
        .is_damaged = core->is_damaged,
        .is_quorate = core->membership.is_quorum_known && core->membership.is_quorate,
        .nodelist = core->nodelist,
        .nodelist_count = core->nodelist_count,
        .wants_force = !core->membership.is_decided && mu_force_is_pending(core),
        .has_linked_peer = has_linked_peer(core),
    };

    mu_storage_hello(core, &hello);
    if (!hello.is_hot && core->feature_level >= MU_FEATURE_MISSED_BOOT) {
        mu_storage_list_live_nodes(core, &hello);
    }
    if (core->membership.is_hot) {
        struct mu_digest digest =
            mu_state_digest(&core->state, &core->scratch);

        hello.state_epoch = core->state.epoch;
        hello.state_view =
            core->state.view |
            (core->state.is_quorate ? 0 : MU_HELLO_NO_QUORUM);
        hello.position = core->state.position;
        hello.state_index = state_index(&core->state);
        hello.is_outvoted = core->membership.is_outvoted;
        hello.digest_high = digest.high;
        hello.digest_low = digest.low;
    } else if (core->feature_level >= MU_FEATURE_FALLBACK && mu_fallback_get_if_newer(core).size > 0) {
        hello.state_index = core->fallback.index; /* Older daemons ignore it. */
    }
    core->membership.is_hello_sent = core->membership.is_hello_pending = true;
    core->membership.hello_due = mu_instant_after(core->now, HELLO_AGAIN_MS);
    (void)mu_outbox_send(
        core, MU_MSG_HELLO, MU_LANE_VIEW,
        mu_body_encode(&core->scratch, mu_body_hello, &hello));
}

static bool
has_everybody_spoken(struct mu_core *core)
{
    for (uint32_t i = 0; i < core->membership.members_count; i++) {
        const struct mu_group_member *member = &core->membership.members[i];
        const struct mu_core_hello *hello = mu_view_find_hello(core, member->node_id);

        /* Corosync may list members that are not in the ring (ghosts). */
        if (!mu_view_has_ring_node(core, member->node_id) ||
            mu_view_is_excluded(core, member->node_id, member->pid)) {
            continue;
        }
        if (!hello || hello->pid != member->pid) {
            return false;
        }
    }
    return core->membership.hellos_count > 0;
}

static uint64_t
own_view(const struct mu_core *core)
{
    return core->phase == MU_CORE_ACTIVE ? core->state.view : 0;
}

/* The lowest of those who have spoken leaves out those who have not. */
static void
silent_exclude(struct mu_core *core)
{
    uint32_t lowest = UINT32_MAX;

    if (!mu_view_has_hello(core, core->node_id)) {
        core->membership.is_hello_sent = false; /* Ours was lost: say it again. */
    }
    for (uint32_t i = 0; i < core->membership.hellos_count; i++) {
        if (core->membership.hellos[i].node_id < lowest) {
            lowest = core->membership.hellos[i].node_id;
        }
    }
    if (lowest != core->node_id) {
        if (lowest == UINT32_MAX) {
            core->membership.is_hello_sent = false; /* Not even ours came back. */
        }
        return;
    }
    for (uint32_t i = 0; i < core->membership.members_count; i++) {
        const struct mu_group_member *member = &core->membership.members[i];
        const struct mu_core_hello *hello = mu_view_find_hello(core, member->node_id);
        struct mu_body_exclude exclude = {own_view(core), member->node_id,
                                          member->pid};

        if (mu_view_has_ring_node(core, member->node_id) &&
            (!hello || hello->pid != member->pid)) {
            (void)mu_outbox_send(
                core, MU_MSG_EXCLUDE, MU_LANE_VIEW,
                mu_body_encode(&core->scratch, mu_body_exclude, &exclude));
        }
    }
}

/* What all who have spoken know: by that they choose. */
static uint32_t
hellos_level(const struct mu_core *core)
{
    uint32_t level = UINT32_MAX;

    for (uint32_t i = 0; i < core->membership.hellos_count; i++) {
        uint32_t own = core->membership.hellos[i].body.feature_level;

        level = own < level ? own : level;
    }
    return level;
}

/* The newest configuration in force that any of the states has. */
static uint64_t
index_in_force(const struct mu_core *core)
{
    uint64_t generation = 0;
    uint64_t index = 0;

    /* The indexes of an earlier generation belong to another history. */
    for (uint32_t i = 0; i < core->membership.hellos_count; i++) {
        uint64_t own = mu_state_epoch_generation(core->membership.hellos[i].body.state_epoch);

        generation = own > generation ? own : generation;
    }
    for (uint32_t i = 0; i < core->membership.hellos_count; i++) {
        const struct mu_body_hello *body = &core->membership.hellos[i].body;

        if (body->is_hot && (body->state_index & MU_HELLO_PROPOSED) == 0 &&
            mu_state_epoch_generation(body->state_epoch) >= generation &&
            body->state_index > index) {
            index = body->state_index;
        }
    }
    return index;
}

static bool
hello_is_newer(const struct mu_body_hello *a, const struct mu_body_hello *b)
{
    if (a->state_epoch != b->state_epoch) {
        return a->state_epoch > b->state_epoch;
    }
    /* Who has heard of a proposal may have stored it for somebody who took it
     * for accepted; who knows that it was accepted has heard more. */
    if (a->state_index != b->state_index) {
        uint64_t index = a->state_index & ~MU_HELLO_PROPOSED;
        uint64_t other = b->state_index & ~MU_HELLO_PROPOSED;

        return index > other || (index == other && (a->state_index & MU_HELLO_PROPOSED) == 0);
    }
    /* A view without quorum keeps the epoch. Who had none to the last, or went on
     * alone for a moment and has counted further, knows less than those who stayed. */
    if (a->state_view != b->state_view) {
        return a->state_view < b->state_view;
    }
    return a->position > b->position;
}

/* Both of two voters can have quorum. The one that is fenced by its lease lives on if it runs
 * nothing, and counts epochs as the other one does; but it promises none of them. */
static bool
is_pair(const struct mu_core *core)
{
    return core->nodelist_count == 2;
}

/* Returns whether 'a' has continued alone, while 'b' is still trying to fence it. */
static bool
has_won_split(const struct mu_core *core, const struct mu_body_hello *a,
              const struct mu_body_hello *b)
{
    return is_pair(core) && hellos_level(core) >= MU_FEATURE_SPLIT_WINNER &&
           ((a->state_view | b->state_view) & MU_HELLO_NO_QUORUM) == 0 && a->promised_count == 1 &&
           a->promised_epoch == a->state_epoch && a->durable_epoch == a->state_epoch &&
           b->promised_epoch < a->promised_epoch &&
           mu_state_epoch_generation(a->state_epoch) == mu_state_epoch_generation(b->state_epoch);
}

static bool
state_precedes(const struct mu_core *core, const struct mu_core_hello *a,
               const struct mu_core_hello *b)
{
    if (has_won_split(core, &b->body, &a->body)) {
        return false;
    }
    return has_won_split(core, &a->body, &b->body) || hello_is_newer(&a->body, &b->body) ||
           (!hello_is_newer(&b->body, &a->body) && a->node_id < b->node_id);
}

/* A half that has regained quorum counts epochs without promising them. Only the promises of its
 * nodes show whether 'disk' has written in an epoch that the half has missed. */
static bool
has_missed_epoch(const struct mu_core *core, const struct mu_body_hello *disk,
                 const struct mu_body_hello *hot)
{
    return hot->is_outvoted && hellos_level(core) >= MU_FEATURE_SILENT_QUORUM &&
           disk->durable_epoch > hot->promised_epoch &&
           mu_state_epoch_generation(disk->durable_epoch) ==
               mu_state_epoch_generation(hot->state_epoch) &&
           !MU_ANY(one, core->membership.hellos, core->membership.hellos_count,
                   &one->body != disk && one->body.is_hot &&
                       one->body.promised_epoch >= disk->durable_epoch);
}

/* A state that has lost quorum can be in an epoch that no majority has reserved. Returns whether
 * 'disk' has a change from a membership without the node of 'hot', and outranks that node's disk.
 * A disk that merely lags behind its state shows nothing about an uncommitted change. */
static bool
outranks_unreserved(const struct mu_core *core, const struct mu_body_hello *disk,
                    const struct mu_body_hello *hot, uint32_t hot_id)
{
    const uint64_t index = hot->state_index & ~MU_HELLO_PROPOSED;
    const bool has_later = disk->durable_index > index && disk->durable_epoch >= hot->durable_epoch;
    const bool has_rival = hot->state_index != index && hot->durable_index == index &&
                           disk->durable_index == index && disk->durable_epoch > hot->durable_epoch;

    return (has_later || has_rival) && hot->is_outvoted &&
           hot->durable_epoch < mu_state_epoch_known(hot->state_epoch) &&
           hellos_level(core) >= MU_FEATURE_RESERVATION &&
           mu_state_epoch_generation(disk->durable_epoch) ==
               mu_state_epoch_generation(hot->state_epoch) &&
           !MU_ANY(id, disk->promised_ids, disk->promised_count, *id == hot_id) &&
           !MU_ANY(one, core->membership.hellos, core->membership.hellos_count,
                   one->body.durable_epoch > disk->durable_epoch);
}

/* Whether a disk knows of a configuration that may have been acknowledged and
 * that the state 'hot' lacks. The number of one in force tells: no two of them
 * have the same. That of a proposal does not: in a newer epoch another one may
 * have got it. */
static bool
disk_is_newer(const struct mu_core *core, const struct mu_body_hello *disk,
              const struct mu_body_hello *hot)
{
    bool is_unpromised = is_pair(core) && hot->promised_epoch < hot->state_epoch;
    uint64_t known = mu_state_epoch_known(is_unpromised ? hot->promised_epoch : hot->state_epoch);
    uint64_t index = hot->state_index & ~MU_HELLO_PROPOSED;
    bool is_proposed = hot->state_index != index;
    /* Quorum can come from the Corosync of the node with that disk, before its daemon joins. */
    bool is_running =
        (hot->state_view & MU_HELLO_NO_QUORUM) == 0 &&
        !((is_unpromised || hot->is_outvoted) && hellos_level(core) >= MU_FEATURE_SILENT_QUORUM);

    if (disk->durable_index <= index - (is_proposed ? 1 : 0)) {
        return false;
    }
    /* A running cluster does not take over what a node stored while it was forced. */
    if (is_running &&
        mu_state_epoch_generation(disk->durable_epoch) >
            mu_state_epoch_generation(hot->state_epoch)) {
        return false;
    }
    return disk->durable_epoch > hot->state_epoch ||
           (disk->durable_index > index &&
            (disk->durable_epoch >= known || has_missed_epoch(core, disk, hot)));
}

static bool
is_anybody_quorate(const struct mu_core *core)
{
    return MU_ANY(hello, core->membership.hellos, core->membership.hellos_count,
                  hello->body.is_quorate);
}

static bool
is_anybody_forced(const struct mu_core *core)
{
    return MU_ANY(hello, core->membership.hellos, core->membership.hellos_count,
                  hello->body.wants_force);
}

static bool
is_anybody_damaged(const struct mu_core *core)
{
    return MU_ANY(hello, core->membership.hellos, core->membership.hellos_count,
                  hello->body.is_damaged);
}

/* Returns the votes of the nodes without a sound disk here, and those of the others. */
static uint64_t
absent_votes_count(const struct mu_core *core, uint64_t *ret_present)
{
    uint64_t present = 0;
    uint64_t absent = 0;

    for (uint32_t i = 0; i < core->nodelist_count; i++) {
        if (MU_ANY(hello, core->membership.hellos, core->membership.hellos_count,
                   hello->node_id == core->nodelist[i].id && !hello->body.is_damaged)) {
            present += core->nodelist_votes[i];
        } else {
            absent += core->nodelist_votes[i];
        }
    }
    *ret_present = present;
    return absent;
}

/* Returns whether the nodes without a sound disk here can have had quorum on their own, although
 * they are a minority. Half of the votes are enough with a tie breaker. */
static bool
may_minority_be_quorate(const struct mu_core *core)
{
    uint64_t present;
    const uint64_t absent = absent_votes_count(core, &present);

    return core->allows_minority || (absent > 0 && absent >= present);
}

/* Returns whether a majority of the daemons owes its quorum to a node that has most of the votes,
 * but no daemon. Such a node stores changes alone while the others are cut off. */
static bool
is_quorum_borrowed(const struct mu_core *core)
{
    uint64_t present;
    const uint64_t absent = absent_votes_count(core, &present);

    return absent > present && 2 * core->membership.hellos_count > core->nodelist_count &&
           core->membership.ring_nodes_count > core->membership.hellos_count &&
           hellos_level(core) >= MU_FEATURE_BORROWED_QUORUM;
}

/* Without a living state that had quorum to the last, the newest acknowledged
 * configuration must be known to one of those who are here: surely so when a
 * majority has lost nothing, or when everybody is here with whom the newest
 * promise was made. When all nodes are here, there is nobody to wait for.
 * Where a quorate minority can acknowledge changes, a majority is not enough. */
static bool
is_newest_here(const struct mu_core *core)
{
    const struct mu_core_hello *promise = NULL;
    uint32_t sound = 0;
    bool has_majority;

    for (uint32_t i = 0; i < core->membership.hellos_count; i++) {
        const struct mu_core_hello *at = &core->membership.hellos[i];

        sound += at->body.is_damaged ? 0 : 1;
        if (!promise ||
            at->body.promised_epoch > promise->body.promised_epoch) {
            promise = at;
        }
    }
    if (!promise) {
        return false;
    }
    has_majority = sound >= core->nodelist_count / 2 + 1;
    if ((has_majority && (!may_minority_be_quorate(core) || promise->body.promised_epoch == 0)) ||
        (sound > 0 && core->membership.hellos_count >= core->nodelist_count)) {
        return true;
    }
    if (promise->body.promised_epoch == 0 ||
        (!has_majority && are_few(core, promise->body.promised_count))) {
        return false; /* So few could change nothing, and know of no change. */
    }
    for (uint32_t i = 0; i < promise->body.promised_count; i++) {
        bool is_here =
            MU_ANY(hello, core->membership.hellos, core->membership.hellos_count,
                   hello->node_id == promise->body.promised_ids[i] && !hello->body.is_damaged);

        if (!is_here) {
            return false;
        }
    }
    return promise->body.promised_count > 0;
}

/* A sound disk before a damaged one, then the newer one. */
static bool
disk_precedes(const struct mu_core *core, const struct mu_core_hello *a,
              const struct mu_core_hello *b)
{
    if (a->body.is_damaged != b->body.is_damaged) {
        return b->body.is_damaged;
    }
    if (a->body.durable_epoch != b->body.durable_epoch) {
        return a->body.durable_epoch > b->body.durable_epoch;
    }
    if (a->body.durable_index != b->body.durable_index) {
        return a->body.durable_index > b->body.durable_index;
    }
    /* The status beside a tentative promise is the newer one. */
    return a->body.promised_epoch != b->body.promised_epoch &&
                   hellos_level(core) >= MU_FEATURE_RESERVATION
               ? a->body.promised_epoch > b->body.promised_epoch
               : a->node_id < b->node_id;
}

/* Returns the node with the newest fallback that is ahead of 'disk'; or else 'disk'. A fallback
 * is committed, so within a generation its index alone ranks it. */
static const struct mu_core_hello *
fallback_choose(const struct mu_core *core, const struct mu_core_hello *disk)
{
    const struct mu_core_hello *best = NULL;

    for (uint32_t i = 0; i < core->membership.hellos_count; i++) {
        const struct mu_core_hello *at = &core->membership.hellos[i];

        if (!at->body.is_hot && at->body.state_index > disk->body.durable_index &&
            mu_state_epoch_generation(at->body.durable_epoch) ==
                mu_state_epoch_generation(disk->body.durable_epoch) &&
            (!best || at->body.state_index > best->body.state_index ||
             (at->body.state_index == best->body.state_index && disk_precedes(core, at, best)))) {
            best = at;
        }
    }
    return best ? best : disk;
}

/* Returns whether the state 'hot' is outranked on any node that has it. Without quorum it stays in
 * use, because its nodes need a view to stop their resources. */
static bool
is_outranked(const struct mu_core *core, const struct mu_core_hello *disk,
             const struct mu_body_hello *hot)
{
    return disk && is_anybody_quorate(core) &&
           MU_ANY(one, core->membership.hellos, core->membership.hellos_count,
                  mu_gather_has_same_state(&one->body, hot) &&
                      outranks_unreserved(core, &disk->body, &one->body, one->node_id));
}

/* Everybody computes the same from the same HELLOs. The newest state counts,
 * unless a disk knows of a newer configuration than any state; then, and when
 * nobody has a state, the cluster starts from that disk. */
static struct choice
source_choose(const struct mu_core *core)
{
    const struct mu_core_hello *hot = NULL;
    const struct mu_core_hello *disk = NULL;
    uint32_t level = hellos_level(core);
    uint64_t index = index_in_force(core);
    bool is_forced = is_anybody_forced(core);

    for (uint32_t i = 0; i < core->membership.hellos_count; i++) {
        const struct mu_core_hello *at = &core->membership.hellos[i];

        if ((!at->body.is_damaged || is_forced) && (!disk || disk_precedes(core, at, disk))) {
            disk = at;
        }
    }
    for (uint32_t i = 0; i < core->membership.hellos_count; i++) {
        const struct mu_core_hello *at = &core->membership.hellos[i];

        if (is_outranked(core, disk, &at->body)) {
            continue;
        }
        /* Whose state lacks what is in force elsewhere does not count, however
         * many epochs it has begun since. */
        if (at->body.is_hot &&
            (at->body.state_index & ~MU_HELLO_PROPOSED) >= index &&
            (!hot || state_precedes(core, at, hot))) {
            hot = at;
        }
    }
    if (hot && disk && disk_is_newer(core, &disk->body, &hot->body)) {
        hot = NULL;
    }
    /* Who had no quorum may go on with a majority: what others know in addition is
     * on a disk of theirs. Unless that disk is damaged, or an absent node could decide alone. */
    if (hot && hot->body.is_outvoted && is_anybody_quorate(core) &&
        (is_anybody_damaged(core) || is_quorum_borrowed(core)) && !is_newest_here(core) &&
        !is_forced) {
        return (struct choice){NULL, false};
    }
    if (hot) {
        return (struct choice){hot, false};
    }
    if (!disk || !is_anybody_quorate(core) || !(is_newest_here(core) || is_forced)) {
        return (struct choice){NULL, false};
    }
    if (level >= MU_FEATURE_FALLBACK && !is_newest_here(core)) {
        disk = fallback_choose(core, disk);
    }
    return (struct choice){disk, true};
}

bool
mu_gather_has_same_state(const struct mu_body_hello *a, const struct mu_body_hello *b)
{
    return a->is_hot && b->is_hot && a->state_epoch == b->state_epoch &&
           a->state_view == b->state_view && a->position == b->position &&
           a->digest_high == b->digest_high && a->digest_low == b->digest_low;
}

static void
view_first_send(struct mu_core *core, struct choice choice)
{
    const struct mu_body_hello *own = &choice.source->body;
    struct mu_body_view view = {
        .is_cold = choice.is_cold,
        .previous = choice.is_cold ? 0 : own->state_view & ~MU_HELLO_NO_QUORUM,
        .number = 1,
        .was_away = !choice.is_cold && core->membership.was_away,
    };
    uint64_t epoch_max = 0;

    view.members = mu_arena_new(&core->scratch, struct mu_body_view_member,
                                core->membership.hellos_count + 1);
    for (uint32_t i = 0; i < core->membership.hellos_count; i++) {
        const struct mu_core_hello *hello = &core->membership.hellos[i];
        const struct mu_body_hello *body = &hello->body;
        bool is_same = !choice.is_cold && mu_gather_has_same_state(body, own);
        bool is_source = hello->node_id == core->node_id;
        uint64_t number = body->state_view & ~MU_HELLO_NO_QUORUM;

        view.is_quorate |= body->is_quorate;
        view.number = number >= view.number ? number + 1 : view.number;
        epoch_max = body->state_epoch > epoch_max ? body->state_epoch
                                                  : epoch_max;
        epoch_max = body->promised_epoch > epoch_max ? body->promised_epoch
                                                     : epoch_max;
        epoch_max = body->durable_epoch > epoch_max ? body->durable_epoch
                                                    : epoch_max;
        if (is_source || is_same ||
            (choice.is_cold ? !mu_gather_is_unsupported(core, hello->body.feature_level) &&
                                  !mu_storage_is_substitute(core, hello)
                            : mu_view_may_join(core, hello))) {
            mu_view_add_member(&view, hello, !is_source && !is_same);
        }
    }
    epoch_max += choice.is_cold ? COLD_EPOCHS : 0;
    view.epoch = view.is_quorate ? mu_gather_next_epoch(core, epoch_max, view.members_count)
                                 : own->state_epoch;
    if (view.is_quorate && is_anybody_forced(core) && !is_newest_here(core)) {
        view.epoch =
            mu_state_epoch_forced(view.epoch, core->wall_ms) + mu_state_epoch_carry(view.epoch);
    }
    mu_view_announce(core, &view);
}

/* Nodes that boot together find each other a moment before they find one that has
 * lived on without them. Until then they do not begin from their disks. */
static struct mu_instant
absent_awaited(const struct mu_core *core)
{
    bool may_live =
        core->storage.promised_epoch > 0 && core->membership.ring_nodes_count < core->nodelist_count;

    return mu_instant_after(core->membership.ring_started, may_live ? ABSENT_MS : 0);
}

/* The simulator plays an old release with this code, which must accept its own level. */
bool
mu_gather_is_unsupported(const struct mu_core *core, uint32_t level)
{
    return level < MU_FEATURE_LEVEL_MIN && level < core->feature_level;
}

bool
mu_gather_runs_outdated_daemon(const struct mu_core *core, uint32_t node_id)
{
    return MU_ANY(hello, core->membership.hellos, core->membership.hellos_count,
                  hello->node_id == node_id &&
                      mu_gather_is_unsupported(core, hello->body.feature_level) &&
                      mu_view_has_member(core, node_id, hello->pid));
}

/* Corosync's quorum counts the nodes of unsupported daemons: a minority that started
 * without them would fence them all. */
bool
mu_gather_is_deferring(const struct mu_core *core)
{
    uint32_t supported = 1;
    uint32_t unsupported = 0;

    for (uint32_t i = 0; i < core->membership.hellos_count; i++) {
        const struct mu_core_hello *hello = &core->membership.hellos[i];

        if (mu_gather_is_unsupported(core, hello->body.feature_level)) {
            unsupported++;
        } else if (hello->node_id != core->node_id) {
            supported++;
        }
    }
    return !core->membership.is_decided && !core->membership.is_hot && unsupported > 0 &&
           2 * supported <= core->nodelist_count;
}

bool
mu_gather_is_blocked_by(const struct mu_core *core, uint32_t node_id)
{
    const struct mu_core_membership *membership = &core->membership;

    for (uint32_t i = 0; membership->is_refusing && i < membership->others_count; i++) {
        if (membership->others[i].node_id == node_id) {
            return mu_view_has_member(core, node_id, membership->others[i].pid);
        }
    }
    for (uint32_t i = 0; i < membership->hellos_count; i++) {
        if (membership->hellos[i].node_id == node_id) {
            return mu_gather_is_unsupported(core, membership->hellos[i].body.feature_level) &&
                   mu_gather_is_deferring(core);
        }
    }
    return false;
}

void
mu_gather_show_stored(struct mu_core *core)
{
    core->is_changed = true;
    if (core->membership.is_hot || core->membership.shows_stored) {
        return;
    }
    core->membership.shows_stored = true;
    if (core->membership.is_provisional) {
        return; /* It is loaded already. */
    }
    mu_applied_mark_replaced(core);
    mu_storage_load(core, true);
    for (uint32_t i = 0; i < core->nodelist_count; i++) {
        if (!mu_state_find_node(&core->state, core->nodelist[i].id)) {
            (void)mu_state_add_node(&core->state, core->nodelist[i].id, core->nodelist[i].name);
        }
    }
}

void
mu_gather_consider(struct mu_core *core)
{
    struct choice choice;

    if (!has_everybody_spoken(core)) {
        if (mu_instant_is_due(core->membership.view_deadline, core->now)) {
            silent_exclude(core);
            core->membership.view_deadline = mu_instant_after(core->now, MU_VIEW_SILENCE_MS);
        }
        return;
    }
    choice = source_choose(core);
    if (!choice.source) {
        if (!core->membership.is_waiting_logged) {
            mu_core_trace(
                core, MU_TRACE_WARNING, MU_TOPIC_VIEW,
                "waiting for more nodes: %u of %u are online%s, too few to "
                "determine which configuration is the latest",
                core->membership.hellos_count, core->nodelist_count,
                is_anybody_damaged(core) ? " (some with corrupt state)" : "");
            mu_gather_show_stored(core);
        }
        core->membership.is_waiting_logged = true;
        /* A HELLO that was lost is said again, however often: without ours the
         * others may be too few. */
        if (!mu_view_has_hello(core, core->node_id) &&
            mu_instant_is_due(core->membership.view_deadline, core->now)) {
            mu_gather_hello(core);
            core->membership.view_deadline = mu_instant_after(core->now, MU_VIEW_SILENCE_MS);
        }
        mu_provisional_enter_if_due(core);
        return;
    }
    core->membership.is_waiting_logged = false;
    if (choice.source->node_id == core->node_id && mu_gather_is_deferring(core)) {
        /* The others exclude this node for its silence, and choose again. */
        core->membership.view_deadline = mu_instant_after(core->now, MU_VIEW_SILENCE_MS);
    } else if (choice.source->node_id == core->node_id) {
        /* Who was left out may be alive, and have a state; or a newer one than
         * ours, which had no quorum or was away. */
        if ((choice.is_cold || !core->state.is_quorate || core->membership.was_away) &&
            !mu_instant_is_due(core->membership.objection_deadline, core->now)) {
            return;
        }
        if (choice.is_cold && !mu_instant_is_due(absent_awaited(core), core->now)) {
            return;
        }
        if (!core->membership.is_view_sent) {
            view_first_send(core, choice);
        }
    } else if (mu_instant_is_due(core->membership.view_deadline, core->now)) {
        mu_gather_exclude(core, choice.source->node_id, choice.source->pid);
    }
}

struct mu_instant
mu_gather_deadline(const struct mu_core *core)
{
    const struct mu_instant waits[] = {core->membership.objection_deadline, absent_awaited(core)};
    struct mu_instant deadline = core->membership.view_deadline;

    for (size_t i = 0; i < sizeof(waits) / sizeof(waits[0]); i++) {
        if (!mu_instant_is_due(waits[i], core->now)) {
            deadline = mu_instant_min(deadline, waits[i]);
        }
    }
    return deadline;
}

/* A node that has spoken and now does not do its part is left out by the lowest
 * of the others. In a view these are its members: they heed nobody else. */
void
mu_gather_exclude(struct mu_core *core, uint32_t node_id, uint32_t pid)
{
    struct mu_body_exclude exclude = {own_view(core), node_id, pid};

    core->membership.view_deadline = mu_instant_after(core->now, MU_VIEW_SILENCE_MS);
    for (uint32_t i = 0; i < core->membership.hellos_count; i++) {
        const struct mu_core_hello *other = &core->membership.hellos[i];

        if (other->node_id != node_id && other->node_id < core->node_id &&
            (!core->membership.is_decided || mu_view_is_of_member(core, other))) {
            return;
        }
    }
    (void)mu_outbox_send(
        core, MU_MSG_EXCLUDE, MU_LANE_VIEW,
        mu_body_encode(&core->scratch, mu_body_exclude, &exclude));
}

bool
mu_gather_is_overtaken(const struct mu_core *core)
{
    const struct mu_state *state = &core->state;
    struct mu_body_hello own = {.state_epoch = state->epoch,
                                .state_view = state->is_quorate ? 0 : MU_HELLO_NO_QUORUM,
                                .is_outvoted = core->membership.is_outvoted,
                                .state_index = state_index(state)};
    bool is_leading = state->is_quorate && !are_few(core, state->members_count);

    /* A half that cannot store changes might lack those of the other half. */
    if (core->phase != MU_CORE_ACTIVE || !core->membership.is_quorate ||
        (is_leading && mu_apply_may_complete(state))) {
        return false;
    }
    mu_storage_hello(core, &own);
    for (uint32_t i = 0; i < core->membership.hellos_count; i++) {
        const struct mu_body_hello *body = &core->membership.hellos[i].body;

        if ((!is_leading && body->is_hot && body->state_epoch > state->epoch) ||
            (!body->is_damaged && (disk_is_newer(core, body, &own) ||
                                   outranks_unreserved(core, body, &own, core->node_id)))) {
            return true;
        }
    }
    return false;
}

/* What a damaged disk had accepted while this state was cut off is forgotten: with
 * it there would be a majority again, and nobody who knows. */
bool
mu_gather_may_count(const struct mu_core *core, const struct mu_core_hello *hello)
{
    return !hello->body.is_damaged || !core->membership.is_outvoted || is_newest_here(core) ||
           is_anybody_forced(core);
}

void
mu_gather_learn_others(struct mu_core *core, const struct mu_body_view *view)
{
    core->membership.others_count = view->members_count;
    for (uint32_t i = 0; i < view->members_count; i++) {
        core->membership.others[i] = (struct mu_group_member){view->members[i].node_id,
                                                   view->members[i].pid};
    }
}

bool
mu_gather_has_others(const struct mu_core *core)
{
    return MU_ANY(other, core->membership.others, core->membership.others_count,
                  mu_view_has_member(core, other->node_id, other->pid));
}

void
mu_gather_repeat_hello(struct mu_core *core)
{
    core->membership.is_hello_sent &= core->membership.is_decided;
}
