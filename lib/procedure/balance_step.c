/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "procedure/balance_step.h"

#include <inttypes.h>

#include "base/text.h"
#include "crm/edit.h"
#include "procedure/balance_auto.h"
#include "procedure/procedure_inspect.h"
#include "replica/feature.h"

enum { POLL_MIN_MS = 1000, POLL_MAX_MS = 30000, POLLS_PER_HOLD = 10 };

static const char AUTHOR[] = "musterd";

static const struct mu_procedure_request START = {.kind = MU_PROCEDURE_BALANCE,
                                                  .owner = MU_PROCEDURE_OWNER_CLUSTER,
                                                  .duration_ms = MU_PROCEDURE_BALANCE_MS};

static const char *
revision_name(struct mu_arena *arena, int64_t admin_epoch, int64_t config_epoch)
{
    return mu_text_make(arena, "%" PRId64 ".%" PRId64, admin_epoch, config_epoch);
}

static struct mu_balance_history
history_make(struct mu_arena *arena, const struct mu_state *state)
{
    struct mu_balance_history history = {0};

    for (uint32_t i = state->revisions.count; i > 0; i--) {
        const struct mu_revision *one = &state->revisions.items[i - 1];
        const struct mu_procedure_change *change = mu_procedure_find_balance_change(state, one);
        const struct mu_balance_revision revision = {
            .name = revision_name(arena, one->admin_epoch, one->config_epoch),
            .user = one->author.user,
            .legacy_message = one->author.writer == MU_WRITER_UNKNOWN ? one->author.message : NULL,
            .change = change ? change->balance : (struct mu_balance_change){0},
            .wall_ms = one->author.wall_ms};

        if (mu_revision_writer(&one->author) != MU_WRITER_AGENT) {
            mu_balance_record_add_revision(arena, &history, &revision);
        }
    }
    return history;
}

bool
mu_balance_step_is_committed(const struct mu_state *state)
{
    const struct mu_procedures *record = &state->jobs.procedures;

    for (uint32_t i = 0; record->changes_count > 0 && i < state->revisions.count; i++) {
        if (mu_procedure_find_balance_change(state, &state->revisions.items[i]) ==
            &record->changes[record->changes_count - 1]) {
            return true;
        }
    }
    return false;
}

struct mu_procedure_poll
mu_balance_step_poll(struct mu_arena *arena, const struct mu_procedure_input *input)
{
    const struct mu_state *state = input->state;
    struct mu_procedure_poll poll = {MU_PROCEDURE_NEED_NOTHING, POLL_MAX_MS};
    struct mu_balance_history history = {0};
    struct mu_balance_policy policy;

    if (!state->config || !state->is_quorate ||
        mu_procedure_find_active(&state->jobs, state->wall_ms).kind != MU_PROCEDURE_NONE) {
        return poll;
    }
    policy = mu_balance_policy(state->config, state->wall_ms);
    if (policy.hold_ms / POLLS_PER_HOLD < POLL_MAX_MS) {
        poll.interval_ms = policy.hold_ms / POLLS_PER_HOLD;
        poll.interval_ms = poll.interval_ms < POLL_MIN_MS ? POLL_MIN_MS : poll.interval_ms;
    }
    if (policy.mode == MU_BALANCE_AUTO) {
        history = history_make(arena, state);
    }
    if (mu_balance_is_due(&policy, &input->loads, &history, input->reviewed_ms)) {
        poll.need = input->is_idle ? MU_PROCEDURE_NEED_ANALYSIS : MU_PROCEDURE_NEED_WAIT;
    }
    return poll;
}

/* Sets the request of 'step', or a notice if the configuration does not permit the change. */
static void
config_request_make(struct mu_arena *arena, const struct mu_state *state,
                    const struct mu_balance_step *decision, struct mu_procedure_step *step)
{
    const struct mu_balance_move *move = decision->move;
    const struct mu_edit_place place = {.resource = move ? move->resource : NULL,
                                        .node = move ? move->to.node : NULL,
                                        .until = mu_balance_time_text(arena, decision->until_ms),
                                        .is_once = true};
    struct mu_text_buffer text;
    struct mu_report report;
    struct mu_doc *cib;

    if (mu_doc_parse(state->config_xml, &cib, NULL) < 0) {
        return; /* It is in force, so it has been read before. */
    }
    mu_report_init(&report, arena);
    if ((move ? mu_edit_move(cib, &place, &report)
              : mu_edit_property(cib, MU_BALANCE_PAUSE_PROPERTY, place.until, &report)) < 0) {
        step->notice =
            (struct mu_procedure_notice){.text = "load balancing cannot change the configuration",
                                         .next = "for the cause, run: muster balance --apply"};
    } else {
        mu_text_buffer_init(&text, arena);
        mu_doc_write_pretty(mu_doc_root(cib), 1, &text);
        step->is_warning = !move;
        step->request = (struct mu_request){
            .type = MU_REQUEST_CONFIG,
            .user = AUTHOR,
            .program = AUTHOR,
            .message = decision->message,
            .objects_count = 1,
            .xml = {(const unsigned char *)text.data, text.length},
            .base_revision = revision_name(arena, state->admin_epoch, state->config_epoch)};
    }
    mu_doc_free(cib);
}

/* Returns the change of the procedure in progress, if 'wanted' differs from it only in figures. */
static const struct mu_balance_change *
admitted_change_find(const struct mu_procedures *record, const struct mu_procedure_change *wanted)
{
    const struct mu_procedure_change *stored =
        record->current.kind == MU_PROCEDURE_BALANCE && record->changes_count > 0
            ? &record->changes[record->changes_count - 1]
            : NULL;

    if (!stored || stored->config_epoch != wanted->config_epoch ||
        stored->balance.action != wanted->balance.action) {
        return NULL;
    }
    return stored->balance.action == MU_BALANCE_PAUSE ||
                   (mu_text_equal_or_null(stored->balance.move.resource,
                                          wanted->balance.move.resource) &&
                    mu_text_equal_or_null(stored->balance.move.to.node,
                                          wanted->balance.move.to.node))
               ? &stored->balance
               : NULL;
}

struct mu_procedure_step
mu_balance_step_compute(struct mu_arena *arena, const struct mu_procedure_input *input)
{
    const struct mu_state *state = input->state;
    const struct mu_balance_history history = history_make(arena, state);
    const struct mu_balance_input question = {
        .snapshot = input->snapshot,
        .facts = input->facts,
        .loads = input->loads,
        .history = history,
        .fencing = history.count > 0
                       ? mu_procedure_find_fencing(arena, state, history.items[0].wall_ms - 1, NULL)
                       : NULL,
        .procedure = mu_procedure_find_conflict(&state->jobs, &START, state->wall_ms, arena)};
    struct mu_balance_step decision = mu_balance_step(arena, &question, input->reviewed_ms);
    struct mu_procedure_step step = {.is_disruptive = true,
                                     .notice = {decision.node, decision.text, decision.next},
                                     .reviewed_ms = decision.reviewed_ms};
    struct mu_procedure_request start = START;
    const struct mu_balance_change *admitted;

    if (decision.action == MU_BALANCE_WAIT || !input->is_coordinator) {
        return step;
    }
    start.change = (struct mu_procedure_change){
        .config_epoch = state->config_epoch + 1, .user = AUTHOR, .balance.action = decision.action};
    if (decision.move) {
        start.change.balance.move = *decision.move;
        start.node = decision.move->from.node;
    }
    admitted = admitted_change_find(&state->jobs.procedures, &start.change);
    if (admitted && decision.move) {
        decision.message = mu_balance_format_move_message(arena, &admitted->move);
    }
    config_request_make(arena, state, &decision, &step);
    if (step.request.xml.size > 0 && !admitted && mu_state_level(state) >= MU_FEATURE_PROCEDURE) {
        step.request = (struct mu_request){0};
        step.entry = mu_procedure_make_entry(start, arena);
    }
    return step;
}
