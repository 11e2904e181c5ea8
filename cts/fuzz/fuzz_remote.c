/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Arbitrary bytes as frames of a link and as events of a remote daemon. It must not abort, every
 * frame must encode to what decodes to the same, and only one link may command the node.
 *
 * The input is a list of parts: a kind with a delay, a length, and the bytes. */

#include <stdint.h>
#include <string.h>

#include "base/panic.h"
#include "remote/api_frame.h"
#include "remote/remote.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum kind { FRAME, OPEN, TAKE, CLOSE, RESULT, WATCHDOG, SHUTDOWN, BUSY, KINDS_COUNT };

enum { RUNNING_MAX = 64 };

struct world {
    struct mu_remote *remote;
    struct mu_arena arena;
    int64_t now_ms;
    uint64_t link;     /* The newest. */
    uint64_t welcomed; /* The newest that has been accepted. */
    uint64_t running[RUNNING_MAX];
    unsigned running_count;
};

/* Returns false if the bytes are no frame. */
static bool
frame_check(struct mu_arena *arena, struct mu_span bytes, struct mu_link_frame *ret_frame)
{
    struct mu_link_frame again;
    struct mu_span first;
    struct mu_span second;

    if (!mu_link_frame_decode(arena, bytes, ret_frame)) {
        return false;
    }
    first = mu_link_frame_encode(arena, ret_frame);
    mu_assert(mu_link_frame_decode(arena, first, &again));
    second = mu_link_frame_encode(arena, &again);
    mu_assert(first.size == second.size && memcmp(first.data, second.data, first.size) == 0);
    return true;
}

static void
payload_check(struct mu_arena *arena, struct mu_span bytes)
{
    struct mu_api_frame_chunk chunk;
    struct mu_api_frame ask;

    if (mu_api_frame_decode(arena, bytes, &ask)) {
        mu_assert(mu_api_frame_encode(arena, &ask).size == bytes.size);
    }
    if (mu_api_frame_decode_chunk(bytes, &chunk)) {
        mu_assert(mu_api_frame_encode_chunk(arena, &chunk).size == bytes.size);
    }
}

static void
step(struct world *world, struct mu_remote_event event)
{
    struct mu_remote_effects effects;

    event.now.ms = world->now_ms;
    mu_remote_handle_event(world->remote, &event, &effects);
    for (uint32_t i = 0; i < effects.count; i++) {
        const struct mu_remote_effect *effect = &effects.items[i];
        struct mu_link_frame frame;

        if (effect->type == MU_REMOTE_EFFECT_SEND) {
            mu_assert(frame_check(&world->arena, effect->link.bytes, &frame));
            world->welcomed = frame.type == MU_LINK_WELCOME ? effect->link.id : world->welcomed;
            mu_assert(effect->link.id == world->welcomed || frame.type == MU_LINK_REFUSED);
        } else if (effect->type == MU_REMOTE_EFFECT_EXEC) {
            mu_assert(event.type != MU_REMOTE_EVENT_FRAME || event.link.id == world->welcomed);
            if (world->running_count < RUNNING_MAX) {
                world->running[world->running_count++] = effect->exec.exec_id;
            }
        }
    }
}

static void
frame_send(struct world *world, uint64_t link, struct mu_span bytes)
{
    struct mu_link_frame frame;

    (void)frame_check(&world->arena, bytes, &frame);
    payload_check(&world->arena, bytes);
    step(world, (struct mu_remote_event){.type = MU_REMOTE_EVENT_FRAME,
                                         .link = {.id = link, .bytes = bytes}});
}

/* Lets other frames get past the first. */
static void
take_send(struct world *world, uint8_t value)
{
    const struct mu_link_frame frame = {.type = MU_LINK_TAKE,
                                        .take = {.version_min = MU_LINK_VERSION_MIN,
                                                 .version_max = MU_LINK_VERSION,
                                                 .cluster = value & 1 ? "other" : "own",
                                                 .executor = "member",
                                                 .node = value & 2 ? "other" : "own",
                                                 .link = {.epoch = 100, .op_id = value >> 2}}};

    frame_send(world, world->link, mu_link_frame_encode(&world->arena, &frame));
}

static void
result_send(struct world *world, uint8_t value)
{
    unsigned at = value % world->running_count;
    const struct mu_exec_result result = {.exec_id = world->running[at],
                                          .end = value & 64 ? MU_OP_END_ERROR : MU_OP_END_EXITED,
                                          .rc = value / 8 % 8};

    world->running[at] = world->running[--world->running_count];
    step(world, (struct mu_remote_event){.type = MU_REMOTE_EVENT_OP_RESULT, .op_result = result});
}

static void
part_run(struct world *world, unsigned head, struct mu_span bytes)
{
    uint8_t value = bytes.size > 0 ? bytes.data[0] : 0;
    enum kind kind = head % KINDS_COUNT;
    uint64_t link = head & KINDS_COUNT && world->welcomed ? world->welcomed : world->link;

    if (kind == OPEN || kind == TAKE || world->link == 0) {
        link = ++world->link;
        step(world, (struct mu_remote_event){.type = MU_REMOTE_EVENT_OPENED,
                                             .link = {.id = link, .is_unbound = value == 255}});
    }
    if (kind == FRAME) {
        frame_send(world, link, bytes);
    } else if (kind == TAKE) {
        take_send(world, value);
    } else if (kind == CLOSE) {
        step(world, (struct mu_remote_event){.type = MU_REMOTE_EVENT_CLOSED, .link.id = link});
    } else if (kind == RESULT && world->running_count > 0) {
        result_send(world, value);
    } else if (kind == WATCHDOG) {
        step(world, (struct mu_remote_event){.type = MU_REMOTE_EVENT_WATCHDOG,
                                             .watchdog = {.timeout_ms = (int64_t)value * 100,
                                                          .fault = value == 1 ? "broken" : NULL}});
    } else if (kind == SHUTDOWN) {
        step(world, (struct mu_remote_event){.type = MU_REMOTE_EVENT_SHUTDOWN});
    } else if (kind == BUSY) {
        step(world, (struct mu_remote_event){.type = MU_REMOTE_EVENT_JOBS_BUSY,
                                             .is_jobs_busy = value & 1});
    }
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct world world = {.remote = mu_remote_new(), .now_ms = 1000};

    mu_arena_init(&world.arena, 64 << 20);
    step(&world, (struct mu_remote_event){
                     .type = MU_REMOTE_EVENT_BOOT,
                     .boot = {.boot_id = "boot", .incarnation = 1, .release = "fuzz"}});
    for (size_t at = 0; at + 2 <= size;) {
        size_t length = data[at + 1] < size - at - 2 ? data[at + 1] : size - at - 2;
        int64_t delay = data[at] / (2 * KINDS_COUNT);

        world.now_ms += delay * delay * 100;
        if (mu_instant_is_due(mu_remote_deadline(world.remote),
                              (struct mu_instant){world.now_ms})) {
            step(&world, (struct mu_remote_event){.type = MU_REMOTE_EVENT_TIMER});
            mu_assert(mu_remote_deadline(world.remote).ms > world.now_ms);
        }
        part_run(&world, data[at], (struct mu_span){data + at + 2, length});
        mu_arena_reset(&world.arena);
        at += 2 + length;
    }
    mu_arena_done(&world.arena);
    mu_remote_free(world.remote);
    return 0;
}
