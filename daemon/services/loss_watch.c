/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/services/loss_watch.h"

#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/field.h"
#include "base/panic.h"
#include "daemon/store/symptom_file.h"
#include "replica/remotes.h"
#include "sys/clock.h"

enum {
    GAP_MS = 2000,       /* The event loop runs at least once a second. */
    GAP_KEPT_MS = 60000, /* For this long, a shorter gap does not replace a longer one. */
    SILENCE_MS = 2000,   /* A member receives a heartbeat each second. */
    UNWITNESSED_S = 10,  /* How long a node waits for a peer that has seen its reset. */
};

struct peer {
    uint32_t id;
    bool is_online;
    int64_t lost_ms; /* 0: not lost. */
    unsigned flags;  /* Of enum mu_loss_flag. */
};

/* Times are those of mu_clock_now(), except for the symptoms. */
struct mu_loss_watch {
    const struct mu_core *core;
    json_t *report;
    struct mu_symptom_file *file;
    int64_t symptoms_ms[MU_SYMPTOMS_COUNT];
    int64_t ran_ms;
    int64_t resumed_ms;  /* The end of the last gap. */
    int64_t received_ms; /* The last message, or the end of a later gap. */
    int64_t detection_ms;
    bool is_silent;
    int unwitnessed_s; /* Counts down while a reset is unexplained. */
    uint64_t explained_view;
    uint64_t counted_view;
    uint64_t ring_seq;
    uint32_t ring_nodes_count;
    struct peer peers[MU_MEMBERS_COUNT_MAX];    /* In the order of the voters. */
    int64_t changes_ms[MU_MACHINE_CHANGES_MAX]; /* A ring buffer. */
    size_t changes_count;
};

static void
count_change(struct mu_loss_watch *watch)
{
    watch->changes_ms[watch->changes_count++ % MU_MACHINE_CHANGES_MAX] = watch->ran_ms;
}

static void
record_symptom(struct mu_loss_watch *watch, enum mu_symptom symptom)
{
    watch->symptoms_ms[symptom] = mu_clock_wall_ms();
    mu_symptom_file_save(watch->file, watch->symptoms_ms);
}

static void
detect_gap(struct mu_loss_watch *watch, struct mu_instant now)
{
    const int64_t gap_ms = now.ms - watch->ran_ms;
    int64_t *at_ms = watch->symptoms_ms;

    if (watch->ring_seq != 0 && gap_ms >= GAP_MS) {
        const int64_t wall_ms = mu_clock_wall_ms();

        watch->resumed_ms = watch->received_ms = now.ms;
        if (gap_ms > at_ms[MU_SYMPTOM_GAP_END] - at_ms[MU_SYMPTOM_GAP_START] ||
            wall_ms - at_ms[MU_SYMPTOM_GAP_END] > GAP_KEPT_MS) {
            at_ms[MU_SYMPTOM_GAP_START] = wall_ms - gap_ms;
            record_symptom(watch, MU_SYMPTOM_GAP_END);
        }
    }
    watch->ran_ms = now.ms;
}

static void
record_ring(struct mu_loss_watch *watch, const struct mu_event_ring *ring)
{
    const uint32_t count = ring->ring_nodes_count;

    /* The next poll saves this, because a write now would delay the survivor of a pair. */
    if (count < watch->ring_nodes_count &&
        2 * count <= mu_state_count_voters(mu_core_get_state(watch->core))) {
        watch->symptoms_ms[MU_SYMPTOM_ISOLATION] = mu_clock_wall_ms();
    }
    /* The token was lost, but all nodes were back in time. */
    if (count > 1 && count == watch->ring_nodes_count && ring->ring.seq != watch->ring_seq) {
        count_change(watch);
    }
    watch->ring_seq = ring->ring.seq;
    watch->ring_nodes_count = count;
}

void
mu_loss_watch_record_event(struct mu_loss_watch *watch, const struct mu_event *event)
{
    detect_gap(watch, event->now);
    if (event->type == MU_EVENT_MESSAGE) {
        watch->received_ms = event->now.ms;
        if (watch->is_silent) {
            watch->symptoms_ms[MU_SYMPTOM_SILENCE] = 0;
        }
        watch->is_silent = false;
    } else if (event->type == MU_EVENT_RING) {
        record_ring(watch, &event->ring);
    } else if (event->type == MU_EVENT_QUORUM) {
        watch->detection_ms = event->quorum.round_ms;
    } else if (event->type == MU_EVENT_RING_LOST) {
        watch->ring_nodes_count = 0;
        record_symptom(watch, MU_SYMPTOM_NO_COROSYNC);
    }
}

/* Returns null unless this node is online. */
static const struct mu_state_node *
find_own_node(const struct mu_loss_watch *watch)
{
    const struct mu_state_node *node =
        mu_state_find_node(mu_core_get_state(watch->core), mu_core_get_node_id(watch->core));

    return node && node->state == MU_NODE_STATE_ACTIVE ? node : NULL;
}

static void
explain_loss(struct mu_loss_watch *watch, int64_t lost_ms, unsigned flags)
{
    const struct mu_state_node *own = find_own_node(watch);
    json_t *cause;

    if (!own || own->joined_view == watch->explained_view) {
        return;
    }
    watch->explained_view = own->joined_view;
    watch->unwitnessed_s = 0;
    cause = mu_machine_explain_loss(
        &(struct mu_loss){lost_ms, watch->detection_ms, flags, watch->symptoms_ms});
    if (cause) {
        mu_field_set(cause, "id", json_integer(lost_ms));
        mu_field_set(watch->report, "return", cause);
    }
    /* They must not explain the next loss too. */
    memset(watch->symptoms_ms, 0, sizeof(watch->symptoms_ms));
    mu_symptom_file_save(watch->file, watch->symptoms_ms);
}

void
mu_loss_watch_receive_loss(struct mu_loss_watch *watch, const json_t *loss)
{
    const int64_t age_ms = mu_field_number(loss, "age_ms");

    if (loss && age_ms >= 0) {
        explain_loss(watch, mu_clock_wall_ms() - age_ms, (unsigned)mu_field_number(loss, "flags"));
    }
}

void
mu_loss_watch_poll(struct mu_loss_watch *watch)
{
    detect_gap(watch, mu_clock_now());
    if (mu_core_get_phase(watch->core) == MU_CORE_ACTIVE) {
        /* A fencing can come before this node has formed a ring of its own. */
        if (!watch->is_silent && watch->ring_nodes_count > 1 &&
            watch->ran_ms - watch->received_ms >= SILENCE_MS) {
            watch->is_silent = true;
            record_symptom(watch, MU_SYMPTOM_SILENCE);
        }
        if (watch->unwitnessed_s > 0 && find_own_node(watch) && --watch->unwitnessed_s == 0) {
            explain_loss(watch, watch->symptoms_ms[MU_SYMPTOM_RESET], 0);
        }
    }
    mu_symptom_file_save(watch->file, watch->symptoms_ms);
    mu_machine_report_changes(watch->report, watch->changes_ms, watch->ran_ms);
}

static bool
is_being_fenced(const struct mu_state *state, const struct mu_state_node *node)
{
    return node->was_fenced || MU_ANY(one, state->fences, state->fences_count,
                                      one->target_id == node->id && one->ended_wall_ms == 0 &&
                                          strcmp(one->action, "on") != 0);
}

static void
record_loss(struct mu_loss_watch *watch, struct peer *peer, const struct mu_state_node *node)
{
    const struct mu_state *state = mu_core_get_state(watch->core);
    const bool is_unclean = node->state == MU_NODE_STATE_UNCLEAN;
    const bool has_majority = 2 * state->members_count > mu_state_count_voters(state);
    const bool has_half = 2 * state->members_count == mu_state_count_voters(state);
    const bool was_paused = watch->ran_ms - watch->resumed_ms <= watch->detection_ms + GAP_MS;

    /* A node that was cut off or paused itself is no witness. */
    if ((!has_majority && (was_paused || (!has_half && !state->is_quorate))) ||
        (node->state == MU_NODE_STATE_DOWN && !node->was_fenced)) {
        return;
    }
    peer->lost_ms = watch->ran_ms;
    if (is_being_fenced(state, node) || (is_unclean && mu_state_find_member(state, node->id))) {
        peer->flags |= MU_LOSS_FENCED_ONLINE;
    } else if (node->state == MU_NODE_STATE_LOST_GRACE) {
        peer->flags |= MU_LOSS_DAEMON_FIRST;
    } else if (is_unclean && state->view != watch->counted_view) {
        watch->counted_view = state->view;
        count_change(watch);
    }
}

json_t *
mu_loss_watch_update_nodes(struct mu_loss_watch *watch, const json_t *disks)
{
    const struct mu_state *state = mu_core_get_state(watch->core);
    struct peer *peer = watch->peers;
    json_t *losses = NULL;

    for (const struct mu_state_node *node = mu_remotes_next_voter(state, NULL); node;
         node = mu_remotes_next_voter(state, node), peer++) {
        const bool is_online =
            node->state == MU_NODE_STATE_ACTIVE || node->state == MU_NODE_STATE_LEAVING;

        if (peer->id != node->id || node->id == mu_core_get_node_id(watch->core)) {
            *peer = (struct peer){.id = node->id};
        }
        if (peer->is_online && !is_online) {
            record_loss(watch, peer, node);
        }
        peer->is_online = is_online;
        if (peer->lost_ms == 0) {
            /* The view that shows the loss can already have cleared both facts. */
            peer->flags = json_object_get(disks, node->name) ? MU_LOSS_BAD_DISK : 0;
            peer->flags |= is_being_fenced(state, node) ? MU_LOSS_FENCED_ONLINE : 0;
            continue;
        }
        peer->flags |= node->state == MU_NODE_STATE_UNCLEAN ? MU_LOSS_UNCLEAN : 0;
        peer->flags |= is_being_fenced(state, node) ? MU_LOSS_FENCED : 0;
        if (is_online) {
            losses = losses ? losses : json_object();
            mu_field_set(losses, node->name,
                         json_pack("{s:I, s:i}", "age_ms",
                                   (json_int_t)(watch->ran_ms - peer->lost_ms), "flags",
                                   (int)peer->flags));
            *peer = (struct peer){.id = node->id, .is_online = true};
        }
    }
    return losses;
}

struct mu_loss_watch *
mu_loss_watch_new(const struct mu_core *core, const char *directory, const char *boot_id,
                  json_t *report)
{
    struct mu_loss_watch *watch = calloc(1, sizeof(*watch));
    const int64_t started_ms = mu_clock_wall_ms();

    mu_assert(watch);
    watch->core = core;
    watch->report = report;
    watch->file = mu_symptom_file_open(directory, boot_id, watch->symptoms_ms);
    if (!watch->file) {
        free(watch);
        return NULL;
    }
    watch->unwitnessed_s = watch->symptoms_ms[MU_SYMPTOM_RESET] >= started_ms ? UNWITNESSED_S : 0;
    return watch;
}

void
mu_loss_watch_free(struct mu_loss_watch *watch)
{
    if (watch) {
        mu_symptom_file_close(watch->file, watch->symptoms_ms);
        free(watch);
    }
}
