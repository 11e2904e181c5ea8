/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/services/updater.h"

#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "base/panic.h"
#include "daemon/services/background.h"
#include "procedure/update_step.h"
#include "sys/clock.h"
#include "sys/log.h"

enum {
    CHANGE_DELAY_MS = 200,
    POLL_MS = 1000,
    NICENESS = 5,
    RECORD_SIZE_MAX = 4 << 20,
};

struct mu_updater {
    struct mu_updater_config config;
    struct mu_loop_timer timer;
    struct mu_background child;
    unsigned char *record; /* Shared with the child: a record exceeds what its pipe carries. */
    struct mu_update_step step;
    uint64_t state_version; /* What the child saw. */
    bool is_failing;
};

static bool
is_coordinating(const struct mu_core *core)
{
    return mu_core_get_phase(core) == MU_CORE_ACTIVE &&
           mu_core_get_coordinator(core) == mu_core_get_node_id(core) &&
           !mu_core_is_deaf(core, mu_clock_now());
}

static bool
step_compute(void *user, struct mu_arena *arena)
{
    struct mu_updater *updater = user;
    struct mu_audit_facts facts;
    struct mu_update_step_input input = {
        .state = mu_core_get_state(updater->config.core),
        .snapshot = updater->config.snapshot(updater->config.user, arena, &facts),
        .is_idle = mu_core_is_idle(updater->config.core)};
    struct mu_span *record = &updater->step.record;

    if (!input.snapshot) {
        record->size = 0;
        return true;
    }
    input.facts = facts;
    updater->step = mu_update_step(arena, &input);
    mu_assert(record->size <= RECORD_SIZE_MAX);
    if (record->size > 0) {
        record->data = memcpy(updater->record, record->data, record->size);
    }
    return true;
}

/* A step that is dropped or refused is computed again. */
static void
step_submit(void *user, bool has_answer)
{
    struct mu_updater *updater = user;
    const struct mu_core *core = updater->config.core;
    const struct mu_job_entry entry = {
        .type = MU_JOB_ENTRY_UPDATE, .action = MU_UPDATE_STEP, .update = updater->step.record};

    if (!has_answer && !updater->is_failing) {
        mu_log(MU_TRACE_WARNING, "cannot compute the next step of the cluster update: the process "
                                 "was killed or has timed out; trying again");
    }
    updater->is_failing = !has_answer;
    if (has_answer && entry.update.size > 0 && is_coordinating(core) &&
        (!updater->step.is_disruptive ||
         mu_core_get_state(core)->version == updater->state_version)) {
        (void)updater->config.submit(updater->config.user, 0, &entry);
    }
}

static void
on_timer(void *user)
{
    struct mu_updater *updater = user;
    const struct mu_state *state = mu_core_get_state(updater->config.core);
    const bool is_free = mu_background_reap(&updater->child);

    if (is_free && is_coordinating(updater->config.core) && mu_update_step_is_due(state)) {
        const int error = mu_background_start(&updater->child);

        updater->state_version = state->version;
        if (error) {
            mu_log(MU_TRACE_WARNING, "cannot compute the next step of the cluster update: %s",
                   strerror(-error));
        }
    }
    if (!is_free || mu_update_is_open(&state->jobs.update)) {
        mu_loop_timer_arm(&updater->timer, mu_instant_after(mu_clock_now(), POLL_MS));
    }
}

void
mu_updater_changed(struct mu_updater *updater)
{
    if (mu_update_is_open(&mu_core_get_state(updater->config.core)->jobs.update)) {
        mu_loop_timer_arm(&updater->timer,
                          mu_instant_min(updater->timer.deadline,
                                         mu_instant_after(mu_clock_now(), CHANGE_DELAY_MS)));
    }
}

struct mu_updater *
mu_updater_new(const struct mu_updater_config *config)
{
    struct mu_updater *updater = calloc(1, sizeof(*updater));

    mu_assert(updater);
    updater->config = *config;
    updater->child = (struct mu_background){.loop = config->loop,
                                            .name = "muster-update",
                                            .niceness = NICENESS,
                                            .answer = &updater->step,
                                            .answer_size = sizeof(updater->step),
                                            .compute = step_compute,
                                            .done = step_submit,
                                            .user = updater};
    updater->record =
        mmap(NULL, RECORD_SIZE_MAX, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    mu_assert(updater->record != MAP_FAILED);
    mu_loop_timer_init(&updater->timer, config->loop, on_timer, updater);
    return updater;
}

void
mu_updater_free(struct mu_updater *updater)
{
    if (updater) {
        mu_loop_timer_disarm(&updater->timer);
        mu_background_stop(&updater->child);
        (void)munmap(updater->record, RECORD_SIZE_MAX);
        free(updater);
    }
}
