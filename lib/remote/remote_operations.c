/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The operations of a remote node: each runs once, and its result waits for any executor.
 *
 * No executor can determine when a result may be dropped, because the others might never receive
 * what it has applied. So a record stays until the same operation is run again. */

#include "base/panic.h"
#include "model/names.h"
#include "model/status.h"
#include "remote/remote_private.h"

static const size_t COMPACT_SIZE_MIN = (size_t)32 << 10;
/* The result of an operation is kept until so many others have arrived. */
static const uint64_t RECORD_AGE_MAX = 1 << 16;
static const size_t RECORDS_KEPT = 1024;

static struct mu_span
span_copy(struct mu_arena *arena, struct mu_span span)
{
    return (struct mu_span){.data = mu_arena_copy(arena, span.data, span.size), .size = span.size};
}

static struct mu_op
op_copy(struct mu_arena *arena, struct mu_op op)
{
    return (struct mu_op){.resource = mu_arena_strdup(arena, op.resource),
                          .name = mu_arena_strdup(arena, op.name),
                          .interval_ms = op.interval_ms};
}

static struct mu_link_frame
stored_frame_decode(struct mu_remote *remote, struct mu_span bytes)
{
    struct mu_link_frame frame;
    bool is_valid = mu_link_frame_decode(&remote->scratch, bytes, &frame);

    mu_assert(is_valid);
    return frame;
}

static struct mu_span
frame_store(struct mu_remote *remote, const struct mu_link_frame *frame)
{
    return span_copy(&remote->operations.arena, mu_link_frame_encode(&remote->scratch, frame));
}

void
mu_remote_operations_compact(struct mu_remote *remote)
{
    struct mu_remote_operations *all = &remote->operations;
    struct mu_remote_operations former = *all;

    if (all->arena.used < COMPACT_SIZE_MIN || all->arena.used < 2 * all->live_size) {
        return;
    }
    mu_arena_init(&all->arena, former.arena.size_max);
    memset(&all->records, 0, sizeof(all->records));
    memset(&all->moved, 0, sizeof(all->moved));
    for (size_t i = 0; i < former.records.count; i++) {
        const struct mu_remote_record *record = &former.records.items[i];

        if (former.records.count > RECORDS_KEPT && record->op.interval_ms == 0 &&
            record->result.size > 0 && all->sequence - record->sequence > RECORD_AGE_MAX) {
            all->discarded = record->sequence > all->discarded ? record->sequence : all->discarded;
            continue;
        }
        *mu_vec_add(&all->arena, &all->records) =
            (struct mu_remote_record){.op = op_copy(&all->arena, record->op),
                                      .sequence = record->sequence,
                                      .order = span_copy(&all->arena, record->order),
                                      .result = span_copy(&all->arena, record->result)};
    }
    for (size_t i = 0; i < former.moved.count; i++) {
        *mu_vec_add(&all->arena, &all->moved) = mu_arena_strdup(&all->arena, former.moved.items[i]);
    }
    mu_arena_done(&former.arena);
    all->live_size = all->arena.used;
}

static struct mu_remote_record *
record_find(const struct mu_remote *remote, struct mu_op op)
{
    for (size_t i = 0; i < remote->operations.records.count; i++) {
        if (mu_op_equal(remote->operations.records.items[i].op, op)) {
            return &remote->operations.records.items[i];
        }
    }
    return NULL;
}

static struct mu_remote_record *
record_of_run(const struct mu_remote *remote, const struct mu_remote_run *run)
{
    for (size_t i = 0; run->sequence != 0 && i < remote->operations.records.count; i++) {
        if (remote->operations.records.items[i].sequence == run->sequence) {
            return &remote->operations.records.items[i];
        }
    }
    return NULL;
}

/* Returns whether 'resource' was on the list of unknown migrations. */
static bool
unreported_migration_remove(struct mu_remote *remote, const char *resource)
{
    struct mu_remote_operations *all = &remote->operations;

    for (size_t i = 0; i < all->moved.count; i++) {
        if (strcmp(all->moved.items[i], resource) == 0) {
            all->moved.items[i] = all->moved.items[--all->moved.count];
            return true;
        }
    }
    return false;
}

static void
unreported_migration_add(struct mu_remote *remote, const char *resource)
{
    struct mu_remote_operations *all = &remote->operations;

    (void)unreported_migration_remove(remote, resource);
    *mu_vec_add(&all->arena, &all->moved) = mu_arena_strdup(&all->arena, resource);
}

void
mu_remote_operations_boot(struct mu_remote *remote, const struct mu_remote_boot *boot)
{
    remote->operations.next_exec_id = ((boot->incarnation & 0xffffff) << 32) + 1;
    for (uint32_t i = 0; i < boot->moved_count; i++) {
        unreported_migration_add(remote, boot->moved[i]);
    }
}

static void
run_kill(struct mu_remote *remote, struct mu_remote_run *run)
{
    run->is_killed = true;
    mu_remote_add_effect(remote, MU_REMOTE_EFFECT_KILL)->kill_exec_id = run->exec_id;
}

void
mu_remote_operations_on_link_lost(struct mu_remote *remote)
{
    for (size_t i = 0; i < remote->operations.runs.count; i++) {
        struct mu_remote_run *run = &remote->operations.runs.items[i];
        const struct mu_remote_record *record = record_of_run(remote, run);

        /* The next executor could not cancel it, and a stop would wait for it. */
        if (run->sequence == 0 && run->number != 0) {
            run_kill(remote, run);
        }
        if (record && strcmp(record->op.name, "migrate_to") == 0) {
            unreported_migration_add(remote, record->op.resource);
        }
        run->number = 0;
    }
}

static struct mu_remote_run *
run_start(struct mu_remote *remote, const struct mu_link_frame *order, bool is_probe_for_stop)
{
    struct mu_exec_request request = order->run.request;

    request.exec_id = remote->operations.next_exec_id++;
    if (is_probe_for_stop) {
        request.op.name = "monitor";
        request.timeout_ms = order->run.probe_ms;
        request.is_timeout_open = false;
    }
    *mu_vec_add(&remote->own, &remote->operations.runs) =
        (struct mu_remote_run){.exec_id = request.exec_id,
                               .sequence = order->run.sequence,
                               .number = order->number,
                               .is_probe_for_stop = is_probe_for_stop};
    mu_remote_add_effect(remote, MU_REMOTE_EFFECT_EXEC)->exec = request;
    return &remote->operations.runs.items[remote->operations.runs.count - 1];
}

/* A repetition gets what only the plan knew of the first run. */
static void
recurring_op_start(struct mu_remote *remote, struct mu_link_frame *order,
                   const struct mu_remote_record *record)
{
    struct mu_exec_request *request = &order->run.request;

    if (record) {
        const struct mu_link_do first = stored_frame_decode(remote, record->order).run;
        struct mu_pair *meta = mu_arena_new(&remote->scratch, struct mu_pair,
                                            request->meta_count + first.planned_count + 1);

        memcpy(meta, request->meta, request->meta_count * sizeof(*meta));
        memcpy(meta + request->meta_count,
               first.request.meta + (first.request.meta_count - first.planned_count),
               first.planned_count * sizeof(*meta));
        request->meta = meta;
        request->meta_count += first.planned_count;
    }
    run_start(remote, order, false);
}

static void
params_restore(struct mu_remote *remote, struct mu_exec_request *request)
{
    const struct mu_remote_record *last = NULL;

    for (size_t i = 0; i < remote->operations.records.count; i++) {
        const struct mu_remote_record *record = &remote->operations.records.items[i];

        if (strcmp(record->op.resource, request->op.resource) == 0 &&
            (!last || record->sequence > last->sequence) &&
            strcmp(stored_frame_decode(remote, record->order).run.request.type, request->type) ==
                0) {
            last = record;
        }
    }
    if (last) {
        const struct mu_exec_request former = stored_frame_decode(remote, last->order).run.request;

        request->params = former.params;
        request->params_count = former.params_count;
        request->replica_node = former.replica_node;
    }
}

static bool
is_masked(const char *value)
{
    return strstr(value, MU_NAMES_HIDDEN) != NULL;
}

/* Returns the newest unmasked value of 'param' that 'resource' has run with, or else its own. */
static const char *
secret_find(struct mu_remote *remote, const char *resource, const struct mu_pair *param)
{
    const char *found = param->value;
    uint64_t sequence = 0;

    for (size_t i = 0; i < remote->operations.records.count; i++) {
        const struct mu_remote_record *record = &remote->operations.records.items[i];

        if (record->sequence > sequence && strcmp(record->op.resource, resource) == 0) {
            const struct mu_exec_request former =
                stored_frame_decode(remote, record->order).run.request;
            const char *value = mu_pair_find(former.params, former.params_count, param->name);

            if (value && !is_masked(value)) {
                found = value;
                sequence = record->sequence;
            }
        }
    }
    return found;
}

/* The executor masks the secrets of a resource that may no longer run here. */
static void
secrets_restore(struct mu_remote *remote, struct mu_exec_request *request)
{
    struct mu_pair *params =
        mu_arena_copy(&remote->scratch, request->params, request->params_count * sizeof(*params));

    for (uint32_t i = 0; i < request->params_count; i++) {
        if (is_masked(params[i].value)) {
            params[i].value = secret_find(remote, request->op.resource, &params[i]);
            request->params = params;
        }
    }
}

static void
result_send(struct mu_remote *remote, const struct mu_remote_record *record, uint64_t number)
{
    struct mu_link_frame done = stored_frame_decode(remote, record->result);
    const struct mu_exec_request request = stored_frame_decode(remote, record->order).run.request;

    done.number = number;
    done.done.params = request.params;
    done.done.params_count = request.params_count;
    mu_remote_send(remote, &done);
}

/* The executor has taken over an operation that another one has sent. */
static void
known_op_reattach(struct mu_remote *remote, const struct mu_remote_record *record, uint64_t number)
{
    if (strcmp(record->op.name, "migrate_to") == 0) {
        (void)unreported_migration_remove(remote, record->op.resource);
    }
    if (record->result.size > 0) {
        result_send(remote, record, number);
        return;
    }
    for (size_t i = 0; i < remote->operations.runs.count; i++) {
        if (remote->operations.runs.items[i].sequence == record->sequence) {
            remote->operations.runs.items[i].number = number;
        }
    }
}

static void
superseded_op_refuse(struct mu_remote *remote, uint64_t number)
{
    mu_remote_send(remote, &(struct mu_link_frame){
                               .type = MU_LINK_DONE,
                               .number = number,
                               .done.result = {.end = MU_OP_END_CANCELLED,
                                               .rc = 1,
                                               .exit_reason = "superseded by a later operation"}});
}

void
mu_remote_operations_execute(struct mu_remote *remote, struct mu_link_frame *frame)
{
    struct mu_remote_operations *all = &remote->operations;
    struct mu_link_do *run = &frame->run;
    struct mu_remote_record *record = record_find(remote, run->request.op);
    struct mu_link_frame kept;

    secrets_restore(remote, &run->request);
    if (run->sequence == 0) {
        recurring_op_start(remote, frame, record);
        return;
    }
    if (record && record->sequence == run->sequence) {
        known_op_reattach(remote, record, frame->number);
        return;
    }
    if (run->sequence <= (record ? record->sequence : all->discarded)) {
        superseded_op_refuse(remote, frame->number);
        return;
    }
    if (run->is_removed) {
        params_restore(remote, &run->request);
    }
    if (!record) {
        record = mu_vec_add(&all->arena, &all->records);
        record->op = op_copy(&all->arena, run->request.op);
    }
    kept = *frame;
    kept.run.request.replica_key = (struct mu_span){.size = 0};
    record->sequence = run->sequence;
    record->order = frame_store(remote, &kept);
    record->result = (struct mu_span){.size = 0};
    all->sequence = run->sequence > all->sequence ? run->sequence : all->sequence;
    all->link = remote->holder.link;
    if (strcmp(record->op.name, "monitor") != 0 && strcmp(record->op.name, "stop") != 0) {
        mu_remote_lease_mark_busy(remote);
    }
    run_start(remote, frame, run->probe_ms > 0);
}

void
mu_remote_operations_kill(struct mu_remote *remote, uint64_t number)
{
    for (size_t i = 0; number != 0 && i < remote->operations.runs.count; i++) {
        if (remote->operations.runs.items[i].number == number) {
            run_kill(remote, &remote->operations.runs.items[i]);
        }
    }
}

static const char *
text_truncate(struct mu_remote *remote, const char *text, size_t size)
{
    return text && strlen(text) >= size ? mu_arena_strndup(&remote->scratch, text, size - 1) : text;
}

static struct mu_link_frame
result_frame_make(struct mu_remote *remote, const struct mu_exec_result *result, uint64_t number)
{
    struct mu_link_frame done = {.type = MU_LINK_DONE, .number = number, .done.result = *result};
    struct mu_exec_result *bounded = &done.done.result;

    bounded->exec_ms = result->exec_ms > 0 ? result->exec_ms : 0;
    bounded->exit_reason = text_truncate(remote, result->exit_reason, MU_REASON_SIZE_MAX);
    /* Without a list, every change of a parameter restarts the resource. */
    if (result->restart_params && strlen(result->restart_params) >= MU_LINK_NAMES_SIZE_MAX) {
        bounded->restart_params = NULL;
    }
    if (result->private_params && strlen(result->private_params) >= MU_LINK_NAMES_SIZE_MAX) {
        bounded->private_params = NULL;
    }
    return done;
}

static void
record_finish(struct mu_remote *remote, struct mu_remote_record *record,
              const struct mu_remote_run *run, struct mu_link_frame *done)
{
    struct mu_link_frame order = stored_frame_decode(remote, record->order);
    struct mu_exec_result *result = &done->done.result;

    if (run->is_probe_for_stop && mu_link_probe_found_inactive(result)) {
        result->end = MU_OP_END_EXITED;
        result->rc = MU_RC_OK;
        result->exit_reason = NULL;
    } else if (run->is_probe_for_stop && !run->is_killed) {
        order.number = run->number;
        run_start(remote, &order, false)->was_found_running = mu_link_is_running(result);
        return;
    } else if (run->is_probe_for_stop) {
        result->end = MU_OP_END_CANCELLED;
    } else if (run->was_found_running) {
        *result = mu_link_correct_stop_result(result);
    }
    if (record->op.interval_ms == 0 &&
        (order.run.is_removed || strcmp(record->op.name, "monitor") == 0)) {
        done->done.has_moved = unreported_migration_remove(remote, record->op.resource);
    }
    record->result = frame_store(remote, done);
    if (run->number != 0) {
        result_send(remote, record, run->number);
    }
}

void
mu_remote_operations_on_result(struct mu_remote *remote, const struct mu_exec_result *result)
{
    struct mu_remote_operations *all = &remote->operations;

    for (size_t i = 0; i < all->runs.count; i++) {
        const struct mu_remote_run run = all->runs.items[i];
        struct mu_remote_record *record;
        struct mu_link_frame done;

        if (run.exec_id != result->exec_id) {
            continue;
        }
        all->runs.items[i] = all->runs.items[--all->runs.count];
        record = record_of_run(remote, &run);
        done = result_frame_make(remote, result, run.number);
        if (record) {
            record_finish(remote, record, &run, &done);
        } else if (run.number != 0) {
            mu_remote_send(remote, &done);
        }
        return;
    }
}

bool
mu_remote_operations_are_busy(const struct mu_remote *remote)
{
    for (size_t i = 0; i < remote->operations.runs.count; i++) {
        if (remote->operations.runs.items[i].sequence != 0) {
            return true;
        }
    }
    return false;
}
