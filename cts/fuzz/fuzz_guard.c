/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Arbitrary bytes as the record of a guard, as orders and as datagrams. It must not abort.
 *
 * The input is a list of parts: a kind, a length, and the bytes. The first part is the record.
 * A record and most datagrams get a valid code, so that they reach what is behind that check. */

#include <stdint.h>

#include "guard/guard.h"
#include "guard/packet.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { KIND_SIGNED, KIND_RAW, KIND_ORDER, KIND_REPORT, KINDS_COUNT };

static const struct mu_digest KEY = {0};

static struct mu_span
sign(struct mu_span bytes, struct mu_arena *arena)
{
    struct mu_writer writer;

    mu_writer_init(&writer, arena);
    for (size_t i = 0; i < bytes.size; i++) {
        mu_writer_u8(&writer, bytes.data[i]);
    }
    mu_guard_sign(&writer, KEY);
    return mu_writer_get(&writer);
}

static struct mu_guard_event
event_make(unsigned kind, struct mu_span bytes, struct mu_arena *arena)
{
    static struct mu_guard_order order;
    static struct mu_guard_report report;

    if (kind == KIND_SIGNED || kind == KIND_RAW) {
        return (struct mu_guard_event){.type = MU_GUARD_EVENT_DATAGRAM,
                                       .datagram.bytes =
                                           kind == KIND_RAW ? bytes : sign(bytes, arena)};
    }
    if (kind == KIND_ORDER && mu_guard_decode_order(bytes, arena, &order)) {
        return (struct mu_guard_event){.type = MU_GUARD_EVENT_ORDER, .order = &order};
    }
    return (struct mu_guard_event){.type = mu_guard_decode_report(bytes, arena, &report)
                                               ? MU_GUARD_EVENT_HANGUP
                                               : MU_GUARD_EVENT_TIMER};
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct mu_guard *guard = mu_guard_new();
    struct mu_guard_effects effects;
    struct mu_arena arena;
    int64_t now_ms = 1000;

    mu_arena_init(&arena, 64 << 20);
    for (size_t at = 0; at + 2 <= size;) {
        size_t length = 4 * (size_t)data[at + 1] + data[at] / 64;
        struct mu_span bytes = {data + at + 2, length < size - at - 2 ? length : size - at - 2};
        struct mu_guard_event event = {.type = MU_GUARD_EVENT_BOOT, .boot.session = 1};

        if (at == 0) {
            event.boot.record = sign(bytes, &arena);
        } else {
            event = event_make(data[at] % KINDS_COUNT, bytes, &arena);
        }
        now_ms += (int64_t)(data[at] / KINDS_COUNT % 16) * 100;
        event.now.ms = now_ms;
        mu_guard_handle_event(guard, &event, &effects);
        mu_arena_reset(&arena);
        at += 2 + bytes.size;
    }
    mu_arena_done(&arena);
    mu_guard_free(guard);
    return 0;
}
