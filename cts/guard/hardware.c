/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cts/guard/hardware.h"

enum { MILLION = 1000000, SLOW_MS_MAX = 600, FAST_MS_MAX = 2 };

void
trouble_start(struct trouble *trouble, uint32_t kind, int64_t until_ms)
{
    int64_t *ends_ms[] = {&trouble->hung_ms, &trouble->failing_ms, &trouble->slow_ms};

    *ends_ms[kind % 3] = until_ms;
}

struct exchange *
exchange_new(struct mu_arena *arena, const struct mu_guard_disk_request *request)
{
    struct exchange *exchange = mu_arena_new(arena, struct exchange, 1);

    exchange->disk = (uint32_t)(request->path[2] - '0');
    exchange->slot = (uint32_t)(request->node[1] - '1');
    exchange->request = *request;
    exchange->result = (struct mu_guard_disk_result){.number = request->number,
                                                     .uuid = {(uint8_t)(exchange->disk + 1)},
                                                     .sender = "a guard",
                                                     .is_from_guard = true,
                                                     .rows = exchange->rows};
    for (uint32_t i = 0; i < request->pills_count; i++) {
        exchange->pills[request->pills[i].node[1] - '1'] = request->pills[i].pill;
    }
    return exchange;
}

int64_t
exchange_draw_delay_ms(const struct trouble *path, int64_t now_ms, struct mu_prng *prng)
{
    uint64_t most_ms = now_ms < path->slow_ms ? SLOW_MS_MAX : FAST_MS_MAX;

    return (int64_t)mu_prng_below(prng, most_ms + 1) +
           (now_ms < path->hung_ms ? path->hung_ms - now_ms : 0);
}

static void
exchange_write(const struct exchange *exchange, struct shared_disk *disk)
{
    if (exchange->request.has_heartbeat) {
        disk->rows[exchange->slot].heartbeat = exchange->request.heartbeat;
    }
    if (exchange->request.clears_mailbox) {
        disk->rows[exchange->slot].pill = MU_GUARD_PILL_NONE;
    }
    for (uint32_t i = 0; i < HARDWARE_SLOTS; i++) {
        if (exchange->pills[i] != MU_GUARD_PILL_NONE) {
            disk->rows[i].pill = exchange->pills[i];
        }
    }
}

static void
exchange_read(struct exchange *exchange, const struct shared_disk *disk)
{
    exchange->result.pill = disk->rows[exchange->slot].pill;
    for (uint32_t i = 0; i < HARDWARE_SLOTS; i++) {
        if (disk->rows[i].heartbeat.node_id != 0) {
            exchange->rows[exchange->result.rows_count++] = disk->rows[i];
        }
    }
}

bool
exchange_advance(struct exchange *exchange, struct shared_disk *disk, bool is_failing,
                 struct mu_prng *prng)
{
    if (is_failing) {
        exchange->result.fault = "input/output error";
    }
    switch (exchange->phase) {
    case EXCHANGE_WRITE:
        /* A write that has failed might have reached the disk. */
        if (!is_failing || mu_prng_below(prng, 100) < 10) {
            exchange_write(exchange, disk);
        }
        exchange->phase = EXCHANGE_READ;
        return false;
    case EXCHANGE_READ:
        exchange_read(exchange, disk);
        exchange->phase = EXCHANGE_RESULT;
        return false;
    case EXCHANGE_RESULT:
        break;
    }
    return true;
}

int64_t
drift_to_clock(int64_t duration, int64_t drift_ppm)
{
    return duration * (MILLION + drift_ppm) / MILLION;
}

int64_t
drift_to_true(int64_t duration, int64_t drift_ppm)
{
    return duration * MILLION / (MILLION + drift_ppm);
}
