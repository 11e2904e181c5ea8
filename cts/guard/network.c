/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The network: it loses, delays, duplicates, reorders, replays and forges datagrams. */

#include "cts/guard/world.h"
#include "guard/packet.h"

struct mu_digest
network_key(uint32_t key)
{
    return (struct mu_digest){key + 1, 0x6b6579};
}

/* The two guards of a witness have one address. */
struct mu_guard_address
network_address(uint32_t machine)
{
    uint32_t host = machine < NODES_MAX ? machine : machine - (machine - NODES_MAX) % 2;

    return (struct mu_guard_address){.ip = {(uint8_t)host}, .port = MU_GUARD_PORT};
}

struct machine *
network_witness(const struct config *config)
{
    return config->witness == 0
               ? NULL
               : &world.machines[NODES_MAX + 2 * (config->witness - 1) + config->key % 2];
}

void
network_cut(uint32_t from, uint32_t to, int64_t duration_ms)
{
    for (uint32_t i = 0; i < MACHINES_MAX; i++) {
        for (uint32_t k = 0; k < MACHINES_MAX; k++) {
            int64_t *cut_ms = &world.network.cut_ms[i][k];

            if ((from >> i & to >> k & 1) && *cut_ms < world.now_ms + duration_ms) {
                *cut_ms = world.now_ms + duration_ms;
            }
        }
    }
}

static struct datagram *
datagram_make(uint32_t from, uint32_t to, struct mu_span bytes)
{
    struct datagram *datagram = mu_arena_new(&world.arena, struct datagram, 1);

    *datagram = (struct datagram){
        from, to, {mu_arena_copy(&world.arena, bytes.data, bytes.size), bytes.size}};
    return datagram;
}

/* Answers a request with all that its sender hopes for, but without the key. */
static void
answer_forge(const struct datagram *request)
{
    struct mu_guard_packet packet;
    struct mu_span bytes;
    unsigned char *forged;
    uint32_t key = world_below(2);

    if (!mu_guard_decode_packet(request->bytes, &packet) || packet.type != MU_GUARD_RENEW) {
        return;
    }
    packet.type = world_chance(80) ? MU_GUARD_REPLY : MU_GUARD_WRONG_KEY;
    packet.grant = world_chance(80) ? MU_GUARD_GRANTED : MU_GUARD_FENCED;
    packet.is_recorded = true;
    for (uint32_t i = 0; i < packet.entries_count; i++) {
        packet.entries[i].answer = MU_GUARD_EXPIRED;
        packet.entries[i].binding_id = packet.binding.id;
    }
    bytes = mu_guard_encode_packet(&packet, network_key(world_chance(70) ? key : 9), &world.arena);
    forged = mu_arena_copy(&world.arena, bytes.data, bytes.size);
    forged[bytes.size - 1 - world_below(16)] ^= (unsigned char)(1U << world_below(8));
    bytes = (struct mu_span){forged, world_chance(90) ? bytes.size : world_below(80) % bytes.size};
    world_post(EVENT_DATAGRAM, &world.machines[request->from], 1,
               datagram_make(request->to, request->from, bytes));
}

static uint32_t
route(const struct mu_guard_datagram *send)
{
    uint32_t to = send->peer.ip[0];
    const struct mu_guard *second = to >= NODES_MAX ? world.machines[to + 1].guard : NULL;

    return to + (second && mu_guard_has_packet_key(second, send->bytes));
}

void
network_send(const struct machine *from, const struct mu_guard_datagram *send)
{
    struct network *network = &world.network;
    struct datagram *datagram = datagram_make(from->index, route(send), send->bytes);
    bool is_lossy = world.now_ms < network->lossy_ms;
    bool is_slow = world.now_ms < network->slow_ms;
    /* Reservoir sampling. */
    uint32_t kept = network->sent_count < HISTORY_MAX ? network->sent_count
                                                      : world_below(network->sent_count + 1);

    network->sent_count++;
    if (kept < HISTORY_MAX) {
        network->history[kept] = datagram;
    }
    if (world.now_ms < network->forged_ms) {
        answer_forge(datagram);
    }
    if (world.now_ms < network->cut_ms[datagram->from][datagram->to] ||
        (is_lossy && world_chance(50))) {
        return;
    }
    do {
        world_post(EVENT_DATAGRAM, &world.machines[datagram->to],
                   world_between(0, is_slow && world_chance(70) ? world.config.outage_ms : 2),
                   datagram);
    } while ((is_lossy || is_slow) && world_chance(15));
}

void
network_replay(void)
{
    for (uint32_t i = 0; i < HISTORY_MAX && i < world.network.sent_count; i++) {
        struct datagram *datagram = world.network.history[i];
        uint32_t to = world_chance(85) ? datagram->to : world_below(MACHINES_MAX);

        world_post(EVENT_DATAGRAM, &world.machines[to], world_between(0, 1000), datagram);
    }
}
