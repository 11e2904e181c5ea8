/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Arbitrary bytes as the payloads of JOB frames: runs, load reports and node queries. No decoder
 * may abort, what decodes must encode to what decodes to the same, and the ledger must take any
 * sequence of messages.
 *
 * The input is a list of payloads, each after a length of two bytes. */

#include <stdint.h>
#include <string.h>

#include "base/panic.h"
#include "load/report.h"
#include "remote/ledger.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void
same_check(struct mu_span first, struct mu_span second)
{
    mu_assert(first.size == second.size && memcmp(first.data, second.data, first.size) == 0);
}

static void
load_check(struct mu_arena *arena, struct mu_span bytes)
{
    struct mu_load load;
    struct mu_span first;

    if (mu_load_decode(bytes, arena, &load)) {
        load = mu_load_copy(&load, arena);
        first = mu_load_encode(&load, arena);
        mu_assert(mu_load_decode(first, arena, &load));
        same_check(first, mu_load_encode(&load, arena));
    }
}

static void
ledger_check(struct mu_ledger *ledger, const struct mu_work *work, struct mu_arena *arena)
{
    const struct mu_ledger_actions actions = mu_ledger_receive(ledger, work, arena);

    for (size_t i = 0; i < actions.list.count; i++) {
        const struct mu_ledger_action *action = &actions.list.items[i];

        mu_assert(action->type != MU_LEDGER_BEGIN ||
                  (work->type == MU_WORK_BEGIN && action->number == work->order.number));
    }
    if (work->type == MU_WORK_END) {
        mu_assert(mu_ledger_record_run_result(ledger, work->number, &work->result).number ==
                  work->number);
    }
}

static void
payload_check(struct mu_ledger *ledger, struct mu_arena *arena, struct mu_span bytes)
{
    struct mu_work work;
    struct mu_work again;
    struct mu_span first;

    if (!mu_work_decode(bytes, arena, &work)) {
        return;
    }
    mu_assert(mu_work_is_from_remote(bytes) ==
              (work.type == MU_WORK_END || work.type == MU_WORK_LOAD ||
               work.type == MU_WORK_REPLY || work.type == MU_WORK_CARRIERS));
    first = mu_work_encode(&work, arena);
    mu_assert(mu_work_decode(first, arena, &again));
    same_check(first, mu_work_encode(&again, arena));
    if (work.type == MU_WORK_LOAD) {
        load_check(arena, work.bytes);
    } else if (work.type == MU_WORK_MEASURE) {
        mu_assert(mu_load_targets_copy(&work.measure.targets, arena).count ==
                  work.measure.targets.count);
    }
    ledger_check(ledger, &work, arena);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct mu_arena own;
    struct mu_arena scratch;
    struct mu_ledger ledger = {.arena = &own};

    mu_arena_init(&own, (size_t)1 << 30);
    mu_arena_init(&scratch, (size_t)1 << 30);
    for (size_t at = 0; at + 2 <= size;) {
        size_t length = (size_t)data[at] | (size_t)data[at + 1] << 8;

        at += 2;
        length = length < size - at ? length : size - at;
        payload_check(&ledger, &scratch, (struct mu_span){.data = data + at, .size = length});
        mu_arena_reset(&scratch);
        at += length;
    }
    mu_arena_done(&scratch);
    mu_arena_done(&own);
    return 0;
}
