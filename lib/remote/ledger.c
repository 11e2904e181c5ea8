/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "remote/ledger.h"

static struct mu_ledger_run *
run_find_or_add(struct mu_ledger *ledger, uint64_t number)
{
    struct mu_ledger_run *run;

    for (size_t i = 0; i < ledger->runs.count; i++) {
        if (ledger->runs.items[i].number == number) {
            return &ledger->runs.items[i];
        }
    }
    run = mu_vec_add(ledger->arena, &ledger->runs);
    run->number = number;
    return run;
}

static void
run_remove(struct mu_ledger *ledger, struct mu_ledger_run *run)
{
    *run = ledger->runs.items[--ledger->runs.count];
}

static bool
is_run_finished(const struct mu_work *sync, uint64_t number)
{
    for (uint32_t i = 0; i < sync->open_count; i++) {
        if (sync->open[i] == number) {
            return false;
        }
    }
    return number < sync->number;
}

static struct mu_ledger_actions
run_list_reconcile(struct mu_ledger *ledger, const struct mu_work *sync, struct mu_arena *scratch)
{
    struct mu_ledger_actions actions = {0};

    ledger->synced_below = sync->number;
    for (size_t i = ledger->runs.count; i-- > 0;) {
        struct mu_ledger_run *run = &ledger->runs.items[i];

        if (!is_run_finished(sync, run->number)) {
            continue;
        }
        *mu_vec_add(scratch, &actions.list) = (struct mu_ledger_action){
            .type = run->has_ended ? MU_LEDGER_RELEASE : MU_LEDGER_STOP, .number = run->number};
        if (run->has_ended) {
            run_remove(ledger, run);
        }
    }
    /* A former daemon might have started them. */
    for (uint32_t i = 0; i < sync->open_count; i++) {
        (void)run_find_or_add(ledger, sync->open[i]);
    }
    return actions;
}

struct mu_ledger_actions
mu_ledger_receive(struct mu_ledger *ledger, const struct mu_work *work, struct mu_arena *scratch)
{
    uint64_t number = work->type == MU_WORK_BEGIN ? work->order.number : work->number;
    struct mu_ledger_actions actions = {0};

    if (work->type == MU_WORK_SYNC) {
        return run_list_reconcile(ledger, work, scratch);
    }
    if (work->type == MU_WORK_BEGIN) {
        (void)run_find_or_add(ledger, number);
        *mu_vec_add(scratch, &actions.list) =
            (struct mu_ledger_action){.type = MU_LEDGER_BEGIN, .number = number};
    }
    if (work->type == MU_WORK_STOP || (work->type == MU_WORK_BEGIN && work->is_stopping)) {
        (void)run_find_or_add(ledger, number);
        *mu_vec_add(scratch, &actions.list) =
            (struct mu_ledger_action){.type = MU_LEDGER_STOP, .number = number};
    }
    if (work->type == MU_WORK_TAKEN) {
        run_remove(ledger, run_find_or_add(ledger, number));
        *mu_vec_add(scratch, &actions.list) =
            (struct mu_ledger_action){.type = MU_LEDGER_RELEASE, .number = number};
    }
    return actions;
}

bool
mu_ledger_adopt_abandoned_run(struct mu_ledger *ledger, uint64_t number)
{
    const size_t known_count = ledger->runs.count;

    (void)run_find_or_add(ledger, number);
    return ledger->runs.count > known_count && number < ledger->synced_below;
}

struct mu_work
mu_ledger_record_run_result(struct mu_ledger *ledger, uint64_t number,
                            const struct mu_job_result *result)
{
    run_find_or_add(ledger, number)->has_ended = true;
    return (struct mu_work){.type = MU_WORK_END, .number = number, .result = *result};
}

bool
mu_ledger_has_active_runs(const struct mu_ledger *ledger)
{
    for (size_t i = 0; i < ledger->runs.count; i++) {
        if (!ledger->runs.items[i].has_ended) {
            return true;
        }
    }
    return false;
}
