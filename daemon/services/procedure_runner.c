/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/services/procedure_runner.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "base/panic.h"
#include "base/size.h"
#include "daemon/services/background.h"
#include "procedure/procedure_step.h"
#include "replica/body.h"
#include "sys/clock.h"
#include "sys/log.h"

enum {
    CHANGE_DELAY_MS = 200,
    CONFIG_DELAY_MS = 1000,
    RETRY_MS = 1000,
    REST_FACTOR = 20, /* An analysis waits so many times longer than the last child ran. */
    NICENESS = 5,     /* Not the lowest priority: an overloaded node needs the child most. */
    STEP_SIZE_MAX = MU_CONFIG_SIZE_MAX + (4 << 20),
};
#define ARENA_SIZE_MAX MU_SIZE_GIB(4)

struct mu_procedure_runner {
    struct mu_procedure_runner_config config;
    struct mu_loop_timer timer;
    struct mu_background child;
    unsigned char *shared; /* While there is a child: a step exceeds what its pipe carries. */
    size_t step_size;      /* The child's answer; 0: it had no snapshot. */
    struct mu_instant started;
    struct mu_instant rest_until;
    uint64_t config_index; /* The newest configuration that the timer has considered. */
    int64_t reviewed_ms;
    json_t *notice;
    uint64_t notice_version;
    bool is_failing;
};

static bool
has_current_state(const struct mu_core *core)
{
    return mu_core_get_phase(core) == MU_CORE_ACTIVE && !mu_core_is_deaf(core, mu_clock_now());
}

static struct mu_procedure_input
input_make(const struct mu_procedure_runner *runner, struct mu_arena *arena)
{
    const struct mu_core *core = runner->config.core;

    return (struct mu_procedure_input){.state = mu_core_get_state(core),
                                       .is_idle = mu_core_is_idle(core),
                                       .is_submitting = mu_core_is_submitting_config(core),
                                       .is_coordinator = mu_core_get_coordinator(core) ==
                                                         mu_core_get_node_id(core),
                                       .loads = mu_core_loads(core, arena, mu_clock_now()),
                                       .reviewed_ms = runner->reviewed_ms};
}

static bool
step_compute(void *user, struct mu_arena *arena)
{
    struct mu_procedure_runner *runner = user;
    struct mu_procedure_input input = input_make(runner, arena);

    input.snapshot = runner->config.snapshot(runner->config.user, arena, &input.facts);
    runner->step_size = 0;
    if (input.snapshot || mu_core_is_planning_suspended(runner->config.core)) {
        struct mu_procedure_step step = mu_procedure_step(arena, &input);
        const struct mu_span bytes = mu_body_encode(arena, mu_procedure_step_visit, &step);

        mu_assert(bytes.size <= STEP_SIZE_MAX);
        memcpy(runner->shared, bytes.data, bytes.size);
        runner->step_size = bytes.size;
    }
    return true;
}

/* Null clears the notice. */
static void
notice_set(struct mu_procedure_runner *runner, const struct mu_procedure_notice *notice)
{
    json_t *json = notice && *notice->text
                       ? json_pack("{s:s?, s:s, s:s}", "node", *notice->node ? notice->node : NULL,
                                   "text", notice->text, "next", notice->next)
                       : NULL;
    const bool is_same = json == runner->notice || json_equal(json, runner->notice);

    json_decref(runner->notice);
    runner->notice = json;
    if (!is_same) {
        runner->notice_version++;
        runner->config.changed(runner->config.user);
    }
}

static void
step_submit(struct mu_procedure_runner *runner, struct mu_arena *arena)
{
    const struct mu_procedure_input input = input_make(runner, arena);
    const struct mu_span bytes = {runner->shared, runner->step_size};
    struct mu_procedure_step step = {0};

    if (!mu_body_decode(arena, bytes, mu_procedure_step_visit, &step) ||
        !mu_procedure_step_is_valid(&step, &input)) {
        return;
    }
    runner->reviewed_ms = step.reviewed_ms;
    notice_set(runner, &step.notice);
    if (step.entry.update.size > 0) {
        (void)runner->config.submit_entry(runner->config.user, 0, &step.entry);
    }
    for (uint32_t i = 0; i < step.attributes_count; i++) {
        (void)runner->config.submit_request(runner->config.user, &step.attributes[i]);
    }
    if (step.request.xml.size > 0) {
        mu_log(step.is_warning ? MU_TRACE_WARNING : MU_TRACE_INFO, "%s", step.request.message);
        (void)runner->config.submit_request(runner->config.user, &step.request);
    }
}

/* 'failure' is null if the child has answered. */
static void
child_finish(struct mu_procedure_runner *runner, const char *failure)
{
    const struct mu_instant now = mu_clock_now();

    if (failure && !runner->is_failing) {
        mu_log(MU_TRACE_WARNING, "cannot compute the next step of planned work: %s; trying again",
               failure);
    }
    runner->is_failing = failure != NULL;
    runner->rest_until = mu_instant_after(now, (now.ms - runner->started.ms) * REST_FACTOR);
    if (runner->shared) {
        (void)munmap(runner->shared, STEP_SIZE_MAX);
        runner->shared = NULL;
    }
}

static void
on_step_computed(void *user, bool has_answer)
{
    struct mu_procedure_runner *runner = user;
    struct mu_arena arena;

    if (has_answer && has_current_state(runner->config.core)) {
        mu_arena_init(&arena, ARENA_SIZE_MAX);
        step_submit(runner, &arena);
        mu_arena_done(&arena);
    }
    child_finish(runner, has_answer ? NULL : "the process was killed or has timed out");
}

static void
child_start(struct mu_procedure_runner *runner)
{
    void *shared = mmap(NULL, STEP_SIZE_MAX, PROT_READ | PROT_WRITE,
                        MAP_SHARED | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    int error;

    runner->shared = shared == MAP_FAILED ? NULL : shared;
    runner->started = mu_clock_now();
    error = runner->shared ? mu_background_start(&runner->child) : -ENOMEM;
    if (error) {
        child_finish(runner, strerror(-error));
    }
}

static void
on_timer(void *user)
{
    struct mu_procedure_runner *runner = user;
    const bool is_free = mu_background_reap(&runner->child);
    struct mu_procedure_poll poll = {MU_PROCEDURE_NEED_NOTHING, RETRY_MS};

    if (has_current_state(runner->config.core)) {
        struct mu_procedure_input input;
        struct mu_arena arena;

        mu_arena_init(&arena, ARENA_SIZE_MAX);
        input = input_make(runner, &arena);
        poll = mu_procedure_poll(&arena, &input);
        mu_arena_done(&arena);
    }
    if (poll.need == MU_PROCEDURE_NEED_NOTHING) {
        notice_set(runner, NULL);
    } else if (is_free && (poll.need == MU_PROCEDURE_NEED_STEP ||
                           (poll.need == MU_PROCEDURE_NEED_ANALYSIS &&
                            mu_instant_is_due(runner->rest_until, mu_clock_now())))) {
        child_start(runner);
    }
    mu_loop_timer_arm(&runner->timer, mu_instant_after(mu_clock_now(), poll.interval_ms));
}

void
mu_procedure_runner_on_change(struct mu_procedure_runner *runner)
{
    const struct mu_state *state = mu_core_get_state(runner->config.core);
    const uint64_t index = mu_core_is_quorate(runner->config.core) ? state->config_index + 1 : 0;
    const bool is_open = mu_procedure_is_in_progress(state);

    if (is_open || index != runner->config_index) {
        const struct mu_instant soon =
            mu_instant_after(mu_clock_now(), is_open ? CHANGE_DELAY_MS : CONFIG_DELAY_MS);

        runner->config_index = index;
        mu_loop_timer_arm(&runner->timer, mu_instant_min(runner->timer.deadline, soon));
    }
}

const json_t *
mu_procedure_runner_get_notice(const struct mu_procedure_runner *runner, uint64_t *version)
{
    *version += runner->notice_version;
    return runner->notice;
}

struct mu_procedure_runner *
mu_procedure_runner_new(const struct mu_procedure_runner_config *config)
{
    struct mu_procedure_runner *runner = calloc(1, sizeof(*runner));

    mu_assert(runner);
    runner->config = *config;
    runner->child = (struct mu_background){.loop = config->loop,
                                           .name = "muster-step",
                                           .niceness = NICENESS,
                                           .answer = &runner->step_size,
                                           .answer_size = sizeof(runner->step_size),
                                           .compute = step_compute,
                                           .done = on_step_computed,
                                           .user = runner};
    mu_loop_timer_init(&runner->timer, config->loop, on_timer, runner);
    return runner;
}

void
mu_procedure_runner_free(struct mu_procedure_runner *runner)
{
    if (runner) {
        mu_loop_timer_disarm(&runner->timer);
        mu_background_stop(&runner->child);
        child_finish(runner, NULL);
        json_decref(runner->notice);
        free(runner);
    }
}
