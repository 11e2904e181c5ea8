/* SPDX-License-Identifier: GPL-2.0-or-later */
/* TCP connections between members and remote daemons. What cannot be delivered is sent again
 * until the other end has it, or answers with a reset. */

#include "base/panic.h"
#include "cts/sim/sim.h"

enum { RESEND_US = 200000, GIVE_UP_US = 120000000 };

enum side { TO_REMOTE, TO_MEMBER };

struct segment {
    struct segment *next;
    enum mu_link_change change;
    enum mu_link_fault fault;
    struct mu_span bytes;
    int64_t sent_us;
};

struct mu_sim_link {
    uint64_t ids[2];  /* As each receiver knows it. */
    uint32_t ends[2]; /* The machines that receive. */
    uint64_t generations[2];
    bool is_closed[2]; /* That receiver reads no more. */
    bool is_accepted;  /* By the kernel of a frozen daemon. */
    int64_t heard_us;  /* When it was opened, or the member's kernel last received something. */
    struct segment *heads[2];
    struct segment *tails[2];
};

static void on_pump(struct mu_sim *sim, const struct mu_sim_event *event);

static void
pump_later(struct mu_sim *sim, struct mu_sim_link *link, enum side side, int64_t delay_us)
{
    mu_sim_world_after(&sim->world, delay_us,
                       (struct mu_sim_event){.handler = on_pump, .tag = side, .data = link});
}

static void
segment_send(struct mu_sim *sim, struct mu_sim_link *link, enum side side, struct segment content)
{
    struct segment *segment;

    if (link->is_closed[side]) {
        return;
    }
    segment = mu_arena_copy(&sim->world.arena, &content, sizeof(content));
    segment->bytes.data = mu_arena_copy(&sim->world.arena, content.bytes.data, content.bytes.size);
    segment->sent_us = sim->world.now_us;
    mu_sim_story_mix_bytes(&sim->story, content.bytes);
    if (link->heads[side]) {
        link->tails[side]->next = segment;
    } else {
        link->heads[side] = segment;
        pump_later(sim, link, side, mu_sim_world_draw_wide(&sim->remotes.prng, 100, 5000));
    }
    link->tails[side] = segment;
}

/* The receiver of 'side' closes its socket. */
static void
end_close(struct mu_sim *sim, struct mu_sim_link *link, enum side side, enum mu_link_fault fault)
{
    link->is_closed[side] = true;
    segment_send(sim, link, !side, (struct segment){.change = MU_LINK_CLOSED, .fault = fault});
}

static bool
is_isolated(const struct mu_sim *sim, uint32_t member)
{
    for (uint32_t other = 1; other <= sim->options.nodes_count; other++) {
        if (other != member && sim->ring.is_linked[member][other]) {
            return false;
        }
    }
    return sim->remotes.isolation_cuts && sim->options.nodes_count > 1;
}

static bool
is_quorate_alone(const struct mu_sim *sim, uint32_t member)
{
    for (uint32_t other = 1; other <= sim->options.nodes_count; other++) {
        if (other != member && mu_sim_ring_has(sim, member, other)) {
            return false;
        }
    }
    return mu_sim_ring_is_quorate(sim, member);
}

static bool
is_passable(struct mu_sim *sim, const struct mu_sim_link *link, enum side side)
{
    const struct mu_sim_machine *remote = &sim->remotes.machines[link->ends[TO_REMOTE]];
    uint32_t member = link->ends[TO_MEMBER];

    /* An isolated member that keeps quorum must fence the nodes that it cannot reach. */
    if (is_isolated(sim, member) &&
        (sim->options.nodes_count == 2 || is_quorate_alone(sim, member))) {
        mu_sim_remote_trouble(sim, link->ends[TO_REMOTE], 0);
    }
    return sim->nodes[member].is_powered && remote->is_powered && !is_isolated(sim, member) &&
           !(remote->cut_us > sim->world.now_us && (remote->cut_mask >> member & 1)) &&
           !(side == TO_REMOTE && remote->frozen_us > sim->world.now_us);
}

static void
member_deliver(struct mu_sim *sim, struct mu_sim_link *link, const struct segment *segment)
{
    const struct mu_event event = {.type = MU_EVENT_LINK,
                                   .link = {.id = link->ids[TO_MEMBER],
                                            .change = segment->change,
                                            .cluster = "sim",
                                            .bytes = segment->bytes,
                                            .fault = segment->fault,
                                            .text = segment->fault == MU_LINK_FAULT_REFUSED
                                                        ? "connection refused"
                                                        : "connection reset"}};

    if (sim->nodes[link->ends[TO_MEMBER]].generation != link->generations[TO_MEMBER]) {
        end_close(sim, link, TO_MEMBER, MU_LINK_FAULT_HANGUP);
        return;
    }
    link->is_closed[TO_MEMBER] = segment->change == MU_LINK_CLOSED;
    link->heard_us = sim->world.now_us;
    mu_sim_node_push(sim, link->ends[TO_MEMBER], &event);
}

static void
remote_deliver(struct mu_sim *sim, struct mu_sim_link *link, const struct segment *segment)
{
    uint32_t machine = link->ends[TO_REMOTE];
    const struct mu_sim_machine *self = &sim->remotes.machines[machine];
    struct mu_remote_event event = {
        .type = segment->change == MU_LINK_OPENED  ? MU_REMOTE_EVENT_OPENED
                : segment->change == MU_LINK_FRAME ? MU_REMOTE_EVENT_FRAME
                                                   : MU_REMOTE_EVENT_CLOSED,
        .link = {.id = link->ids[TO_REMOTE], .bytes = segment->bytes, .text = "a member"}};

    if (segment->change == MU_LINK_OPENED && self->daemon) {
        link->generations[TO_REMOTE] = self->generation;
        segment_send(sim, link, TO_MEMBER, (struct segment){.change = MU_LINK_OPENED});
    }
    if (!self->daemon || self->generation != link->generations[TO_REMOTE]) {
        end_close(sim, link, TO_REMOTE,
                  segment->change == MU_LINK_OPENED ? MU_LINK_FAULT_REFUSED : MU_LINK_FAULT_HANGUP);
        return;
    }
    link->is_closed[TO_REMOTE] = segment->change == MU_LINK_CLOSED;
    if (segment->change == MU_LINK_FRAME) {
        sim->remotes.machines[machine].peer = link->ends[TO_MEMBER];
        mu_check_remote_frame(sim, machine, segment->bytes);
    }
    mu_sim_remote_step(sim, machine, event);
}

static void
on_pump(struct mu_sim *sim, const struct mu_sim_event *event)
{
    struct mu_sim_link *link = event->data;
    enum side side = (enum side)event->tag;
    const struct segment *segment = link->heads[side];

    /* Nobody repeats a SYN for a socket that is closed. */
    if (link->is_closed[side] || sim->world.now_us - segment->sent_us > GIVE_UP_US ||
        (segment->change == MU_LINK_OPENED && side == TO_REMOTE && link->is_closed[TO_MEMBER])) {
        link->is_closed[side] = true;
        return;
    }
    if (!is_passable(sim, link, side)) {
        int64_t waited_us = sim->world.now_us - segment->sent_us;

        if (side == TO_REMOTE && segment->change == MU_LINK_OPENED && !link->is_accepted &&
            sim->remotes.machines[link->ends[side]].daemon && is_passable(sim, link, TO_MEMBER)) {
            link->is_accepted = true;
            segment_send(sim, link, TO_MEMBER, (struct segment){.change = MU_LINK_ACCEPTED});
        }
        pump_later(sim, link, side, waited_us / 4 > RESEND_US ? waited_us / 4 : RESEND_US);
        return;
    }
    link->heads[side] = segment->next;
    if (segment->next) {
        pump_later(sim, link, side, 10);
    }
    (side == TO_MEMBER ? member_deliver : remote_deliver)(sim, link, segment);
}

static void
link_open(struct mu_sim *sim, uint32_t member, const struct mu_effect_link *effect)
{
    struct mu_sim_remotes *remotes = &sim->remotes;
    struct mu_sim_link *link = mu_arena_new(&sim->world.arena, struct mu_sim_link, 1);

    *mu_vec_add(&sim->world.arena, &remotes->links) = link;
    *mu_vec_add(&sim->world.arena, &remotes->member_links[member]) = link;
    *link = (struct mu_sim_link){.ids = {remotes->links.count, effect->id},
                                 .ends = {mu_sim_remote_find_machine(sim, effect->node), member},
                                 .generations = {0, sim->nodes[member].generation},
                                 .heard_us = sim->world.now_us};
    mu_assert(link->ends[TO_REMOTE] != UINT32_MAX);
    segment_send(sim, link, TO_REMOTE, (struct segment){.change = MU_LINK_OPENED});
}

/* A core's ids only grow. */
static struct mu_sim_link *
link_find(const struct mu_sim *sim, uint32_t member, uint64_t id)
{
    void *const *links = sim->remotes.member_links[member].items;
    size_t low = 0;
    size_t high = sim->remotes.member_links[member].count;

    while (low < high) {
        size_t middle = low + (high - low) / 2;
        struct mu_sim_link *link = links[middle];

        if (link->ids[TO_MEMBER] == id) {
            return link;
        }
        if (link->ids[TO_MEMBER] < id) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return NULL;
}

static bool
is_repeated(struct mu_sim *sim, const struct mu_sim_link *link, struct mu_span bytes)
{
    struct mu_link_frame frame;

    return sim->remotes.machines[link->ends[TO_REMOTE]].repeat_us > sim->world.now_us &&
           mu_link_frame_decode(&sim->world.arena, bytes, &frame) && frame.type == MU_LINK_DO &&
           frame.run.sequence != 0;
}

static void
on_expired(struct mu_sim *sim, const struct mu_sim_event *event)
{
    const struct mu_sim_link *link = event->data;
    uint32_t member = link->ends[TO_MEMBER];

    if (sim->nodes[member].generation == link->generations[TO_MEMBER]) {
        mu_sim_node_push(sim, member,
                         &(struct mu_event){.type = MU_EVENT_LINK,
                                            .link = {.id = link->ids[TO_MEMBER],
                                                     .change = MU_LINK_CLOSED,
                                                     .fault = MU_LINK_FAULT_QUIET}});
    }
}

static void
link_expire(struct mu_sim *sim, struct mu_sim_link *link)
{
    if (sim->world.now_us - link->heard_us >= (int64_t)MU_LINK_QUIET_MS * 1000) {
        end_close(sim, link, TO_MEMBER, MU_LINK_FAULT_HANGUP);
        mu_sim_world_after(&sim->world, 0,
                           (struct mu_sim_event){.handler = on_expired, .data = link});
    }
}

void
mu_sim_link_perform(struct mu_sim *sim, uint32_t member, const struct mu_effect *effect)
{
    const struct segment frame = {.change = MU_LINK_FRAME, .bytes = effect->link.bytes};
    struct mu_sim_link *link;

    if (!sim->remotes.machines) {
        return; /* A script without such machines: nothing answers. */
    }
    if (effect->type == MU_EFFECT_LINK_OPEN) {
        link_open(sim, member, &effect->link);
        return;
    }
    link = link_find(sim, member, effect->link.id);
    if (!link) {
        mu_sim_fail(sim, "n%u uses a link that it has not opened", member);
    } else if (effect->type == MU_EFFECT_LINK_CLOSE) {
        end_close(sim, link, TO_MEMBER, MU_LINK_FAULT_HANGUP);
    } else if (effect->type == MU_EFFECT_LINK_EXPIRE) {
        link_expire(sim, link);
    } else {
        segment_send(sim, link, TO_REMOTE, frame);
        if (is_repeated(sim, link, frame.bytes)) {
            segment_send(sim, link, TO_REMOTE, frame);
        }
    }
}

void
mu_sim_link_answer(struct mu_sim *sim, const struct mu_remote_effect *effect)
{
    struct mu_sim_link *link = sim->remotes.links.items[effect->link.id - 1];

    if (effect->type == MU_REMOTE_EFFECT_CLOSE) {
        end_close(sim, link, TO_REMOTE, MU_LINK_FAULT_HANGUP);
    } else if (!link->is_closed[TO_REMOTE]) {
        segment_send(sim, link, TO_MEMBER,
                     (struct segment){.change = MU_LINK_FRAME, .bytes = effect->link.bytes});
    }
}

void
mu_sim_link_hang_up(struct mu_sim *sim, uint32_t machine)
{
    enum side side = machine < MU_SIM_REMOTE_FIRST ? TO_MEMBER : TO_REMOTE;

    for (size_t i = 0; i < sim->remotes.links.count; i++) {
        struct mu_sim_link *link = sim->remotes.links.items[i];

        if (link->ends[side] == machine && !link->is_closed[side] && link->generations[side] != 0) {
            end_close(sim, link, side, MU_LINK_FAULT_HANGUP);
        }
    }
}

void
mu_sim_link_break(struct mu_sim *sim, uint32_t machine)
{
    const struct segment reset = {.change = MU_LINK_CLOSED, .fault = MU_LINK_FAULT_HANGUP};

    for (size_t i = 0; i < sim->remotes.links.count; i++) {
        struct mu_sim_link *link = sim->remotes.links.items[i];

        if (link->ends[TO_REMOTE] == machine && link->generations[TO_REMOTE] != 0) {
            segment_send(sim, link, TO_MEMBER, reset);
            segment_send(sim, link, TO_REMOTE, reset);
        }
    }
}
