/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Serves the connections of the slots: sends them files and tasks, and spools their output. */

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/field.h"
#include "base/map.h"
#include "sys/clock.h"
#include "tools/task/mapper.h"

enum {
    OPEN_MS = 30000,
    LAST_FRAMES_MS = 400, /* For what a slot has sent before its run ended. */
    STALL_MS = 10 * 60 * 1000,
    SCRATCH_SIZE_MAX = 16 << 20,
};

static unsigned char chunk[MU_TASK_ARGUMENT_SIZE];

static void
slot_send(const struct mu_mapper_slot *slot, const struct mu_task_frame *frame)
{
    static unsigned char buffer[MU_TASK_FRAME_SIZE];

    mu_tls_stream_send(slot->stream, mu_task_frame_encode(frame, buffer));
}

static void
slot_free(struct mu_mapper_slot *slot)
{
    struct mu_mapper_slot **at = &slot->mapper->slots;

    while (*at != slot) {
        at = &(*at)->next;
    }
    *at = slot->next;
    mu_mapper_schedule_work(slot->mapper);
    mu_tls_stream_free(slot->stream);
    free(slot);
}

/* The slot kills its command when it notices, but its task must wait until that is certain. */
static void
slot_disconnect(struct mu_mapper_slot *slot)
{
    if (slot->state == MU_MAPPER_SLOT_BUSY) {
        mu_tls_stream_free(slot->stream);
        slot->stream = NULL;
    } else {
        slot_free(slot);
    }
}

static void
slot_close(struct mu_mapper_slot *slot, enum mu_task_close reason)
{
    const int status = reason == MU_TASK_CLOSE_DONE
                           ? mu_mapper_get_status(slot->mapper)
                           : slot->mapper->node_failures[slot->node].status;

    slot_send(slot, &(struct mu_task_frame){
                        .type = MU_TASK_CLOSE, .value = reason, .number = (uint64_t)status});
    slot->state = MU_MAPPER_SLOT_CLOSED;
    slot->mapper->has_closed_job |= reason == MU_TASK_CLOSE_DONE;
}

static void
broken_node_report(struct mu_mapper *mapper, uint32_t node)
{
    if (!mapper->is_node_reported[node] && mapper->dispatch.nodes[node].tally.streak > 0 &&
        mu_dispatch_is_node_broken(&mapper->dispatch, node)) {
        mapper->is_node_reported[node] = true;
        mu_mapper_warn(
            "tasks keep failing on %s, but not elsewhere, so other nodes are preferred; the last had exit status %d%s%s",
            mapper->node_names[node], mapper->node_failures[node].status,
            *mapper->node_failures[node].error ? ": " : "", mapper->node_failures[node].error);
    }
}

/* The output of a run that is repeated is never printed, so keep its first error. */
static void
node_failure_record(struct mu_mapper *mapper, uint32_t node, const struct mu_mapper_task *task)
{
    struct mu_mapper_failure *failure = &mapper->node_failures[node];
    size_t size = sizeof(failure->error) - 1;

    *failure = (struct mu_mapper_failure){.status = task->status};
    (void)!mu_spool_read(&mapper->outputs, &task->errors, &(struct mu_spool_cursor){0},
                         (unsigned char *)failure->error, &size);
    failure->error[strcspn(failure->error, "\n")] = '\0';
}

/* The end and the status of the task are set. */
static void
task_finish(struct mu_mapper_slot *slot, enum mu_dispatch_result result)
{
    struct mu_mapper *mapper = slot->mapper;
    struct mu_mapper_task *task = mu_mapper_get_task(mapper, slot->task);
    const bool is_finished = mu_dispatch_record_result(&mapper->dispatch, slot->task, slot->node,
                                                       result, mu_clock_now().ms);

    if (task->status != 0) {
        node_failure_record(mapper, slot->node, task);
    }
    if (is_finished && task->status != 0 &&
        (mapper->failure_status == 0 || slot->task < mapper->first_failure)) {
        mapper->first_failure = slot->task;
        mapper->failure_status = task->status;
    }
    if (!is_finished || task->end >= MU_MAPPER_LOST) {
        mu_spool_stream_clear(&task->output);
        mu_spool_stream_clear(&task->errors);
    }
    if (is_finished) {
        task->node = slot->node;
        mapper->finished_count++;
        mapper->failed_count += task->status != 0;
        mapper->backlog_size += task->input.size + task->output.size + task->errors.size;
    }
    slot->state = MU_MAPPER_SLOT_IDLE;
    mu_mapper_schedule_work(mapper);
}

static void
task_start(struct mu_mapper_slot *slot)
{
    struct mu_mapper *mapper = slot->mapper;
    struct mu_mapper_task *task = mu_mapper_get_task(mapper, slot->task);
    size_t size = mapper->block_size > 0 ? 0 : sizeof(chunk);

    task->end = MU_MAPPER_EXITED;
    slot->state = MU_MAPPER_SLOT_BUSY;
    slot->cursor = (struct mu_spool_cursor){0};
    if (mu_mapper_check_spool(
            mapper, mu_spool_read(&mapper->inputs, &task->input, &slot->cursor, chunk, &size))) {
        slot_send(slot, &(struct mu_task_frame){.type = mapper->block_size > 0 ? MU_TASK_RUN_PIPE
                                                                               : MU_TASK_RUN,
                                                .number = slot->task + 1,
                                                .value = mapper->limit_ms,
                                                .data = {chunk, size}});
    }
}

static void
file_start(struct mu_mapper_slot *slot)
{
    const struct mu_mapper_file *file = &slot->mapper->files[slot->files_count];

    slot->state = MU_MAPPER_SLOT_COPYING;
    slot->cursor = (struct mu_spool_cursor){0};
    slot_send(slot, &(struct mu_task_frame){
                        .type = MU_TASK_FILE,
                        .value = file->mode,
                        .data = {(const unsigned char *)file->name, strlen(file->name)}});
}

/* 'has_worked': it has just finished a task, so that it makes progress even if files take long. */
static void
idle_slot_serve(struct mu_mapper_slot *slot, bool has_worked)
{
    struct mu_mapper *mapper = slot->mapper;
    const int64_t now_ms = mu_clock_now().ms;
    const bool is_old = now_ms - slot->started_ms >= MU_TASK_SLOT_MS;
    const bool has_work_left =
        !mapper->is_input_done || mapper->finished_count < mapper->dispatch.end;
    const uint64_t fresh = mapper->dispatch.next;

    if (mapper->is_closing) {
        slot_close(slot, mu_dispatch_is_node_broken(&mapper->dispatch, slot->node)
                             ? MU_TASK_CLOSE_REFUSE
                             : MU_TASK_CLOSE_DONE);
    } else if (has_worked && has_work_left &&
               mu_dispatch_claim_move(&mapper->dispatch, slot->node, now_ms)) {
        slot_close(slot, MU_TASK_CLOSE_MOVE);
    } else if (!slot->is_draining && slot->files_count < mapper->files_count) {
        file_start(slot);
    } else if (!slot->is_draining && !(is_old && has_worked) &&
               mu_dispatch_take_task(&mapper->dispatch, slot->node,
                                     mapper->backlog_size < MU_MAPPER_BACKLOG_SIZE, now_ms,
                                     &slot->task)) {
        if (slot->task == fresh) {
            mapper->unstarted_size -= mu_mapper_get_task(mapper, fresh)->input.size;
            mu_mapper_get_task(mapper, fresh)->output_start = mapper->outputs.size;
        }
        task_start(slot);
    } else if ((is_old || slot->is_draining) && has_work_left) {
        slot_close(slot, MU_TASK_CLOSE_YIELD);
    }
}

void
mu_mapper_serve_slots(struct mu_mapper *mapper)
{
    for (struct mu_mapper_slot *slot = mapper->slots; slot; slot = slot->next) {
        if (slot->state == MU_MAPPER_SLOT_IDLE) {
            broken_node_report(mapper, slot->node);
            idle_slot_serve(slot, false);
        }
    }
}

/* Each new slot reads the file again, and all tasks must get the same version. */
static bool
file_has_changed(const struct mu_mapper_file *file)
{
    struct stat status;

    return fstat(file->fd, &status) < 0 || status.st_size != file->size ||
           status.st_mtim.tv_sec != file->modified.tv_sec ||
           status.st_mtim.tv_nsec != file->modified.tv_nsec;
}

static bool
file_read(const struct mu_mapper_file *file, struct mu_spool_cursor *cursor, size_t *size)
{
    const ssize_t count = pread(file->fd, chunk, *size, (off_t)cursor->offset);
    const int error = errno;

    *size = count > 0 ? (size_t)count : 0;
    cursor->offset += *size;
    if (count < 0 || (count == 0 && file_has_changed(file))) {
        mu_mapper_warn("cannot send \"%s\": %s", file->name,
                       count < 0 ? strerror(error) : "it has changed while the map runs");
        return false;
    }
    return true;
}

static void
data_send(struct mu_mapper_slot *slot)
{
    struct mu_mapper *mapper = slot->mapper;
    size_t size = MU_TASK_DATA_SIZE;

    if (slot->state == MU_MAPPER_SLOT_COPYING) {
        if (!file_read(&mapper->files[slot->files_count], &slot->cursor, &size)) {
            mu_mapper_abort(mapper, EXIT_FAILURE);
        }
    } else {
        (void)mu_mapper_check_spool(
            mapper, mu_spool_read(&mapper->inputs, &mu_mapper_get_task(mapper, slot->task)->input,
                                  &slot->cursor, chunk, &size));
    }
    if (mapper->exit_status == 0) {
        slot_send(slot, &(struct mu_task_frame){.type = MU_TASK_DATA, .data = {chunk, size}});
    }
}

static void
output_receive(struct mu_mapper_slot *slot, const struct mu_task_frame *frame)
{
    struct mu_mapper *mapper = slot->mapper;
    struct mu_mapper_task *task = mu_mapper_get_task(mapper, slot->task);

    if (task->output.size + task->errors.size + frame->data.size > MU_MAPPER_OUTPUT_SIZE_MAX) {
        task->end = MU_MAPPER_OVERSIZED;
        slot_disconnect(slot);
        return;
    }
    (void)mu_mapper_check_spool(
        mapper, mu_spool_append(&mapper->outputs,
                                frame->type == MU_TASK_STDOUT ? &task->output : &task->errors,
                                frame->data));
}

static void
exit_receive(struct mu_mapper_slot *slot, const struct mu_task_frame *frame)
{
    const bool is_task = slot->state == MU_MAPPER_SLOT_BUSY;

    if (is_task) {
        struct mu_mapper_task *task = mu_mapper_get_task(slot->mapper, slot->task);

        task->end = frame->number == MU_TASK_TIMED_OUT       ? MU_MAPPER_LATE
                    : frame->number == MU_TASK_OUT_OF_MEMORY ? MU_MAPPER_OUT_OF_MEMORY
                                                             : MU_MAPPER_EXITED;
        task->status = (int)(frame->value & 0xff);
        task_finish(slot, frame->number == MU_TASK_NOT_STARTED ? MU_DISPATCH_NOT_STARTED
                          : task->status != 0                  ? MU_DISPATCH_FAILED
                                                               : MU_DISPATCH_SUCCEEDED);
    } else {
        slot->files_count++;
        slot->state = MU_MAPPER_SLOT_IDLE;
    }
    idle_slot_serve(slot, is_task);
}

static void
on_received(void *user, struct mu_span message)
{
    struct mu_mapper_slot *slot = user;
    const bool is_working =
        slot->state == MU_MAPPER_SLOT_BUSY || slot->state == MU_MAPPER_SLOT_COPYING;
    struct mu_task_frame frame = {.type = MU_TASK_FRAME_TYPES_COUNT};

    (void)mu_task_frame_decode(message, &frame);
    if (frame.type == MU_TASK_HELLO && slot->run == 0) {
        slot->run = frame.number;
        mu_mapper_schedule_poll(slot->mapper);
    } else if (frame.type == MU_TASK_READ && is_working) {
        data_send(slot);
    } else if (frame.type == MU_TASK_EXIT && is_working) {
        exit_receive(slot, &frame);
    } else if ((frame.type == MU_TASK_STDOUT || frame.type == MU_TASK_STDERR) &&
               slot->state == MU_MAPPER_SLOT_BUSY) {
        output_receive(slot, &frame);
    } else {
        slot_disconnect(slot);
    }
}

static void
on_opened(void *user)
{
    ((struct mu_mapper_slot *)user)->started_ms = mu_clock_now().ms;
}

static void
on_failed(void *user, enum mu_tls_fault fault, int error)
{
    (void)fault;
    (void)error;
    slot_disconnect(user);
}

static enum mu_tls_fault
key_find(void *user, const char *identity, struct mu_tls_key *ret_key)
{
    *ret_key = ((const struct mu_mapper_slot *)user)->mapper->key;
    return strcmp(identity, MU_TASK_IDENTITY) == 0 ? MU_TLS_FAULT_NONE : MU_TLS_FAULT_OTHER_NAME;
}

void
mu_mapper_accept_slot(void *user, int fd, int events)
{
    static const struct mu_tls_stream_handler handler = {.message_size_max = MU_TASK_FRAME_SIZE,
                                                         .queue_size_max =
                                                             (size_t)4 * MU_TASK_FRAME_SIZE,
                                                         .open_ms = OPEN_MS,
                                                         .stall_ms = STALL_MS,
                                                         .find_key = key_find,
                                                         .opened = on_opened,
                                                         .received = on_received,
                                                         .failed = on_failed};
    struct mu_mapper *mapper = user;
    struct mu_mapper_slot *slot = calloc(1, sizeof(*slot));
    const int connection = slot ? accept4(fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK) : -1;

    (void)events;
    if (connection >= 0) {
        *slot = (struct mu_mapper_slot){.next = mapper->slots, .mapper = mapper};
        slot->stream = mu_tls_stream_new(&(struct mu_tls_stream_config){
            .loop = mapper->loop, .handler = &handler, .user = slot, .fd = connection});
    }
    if (slot && slot->stream) {
        mapper->slots = slot;
    } else {
        free(slot);
    }
}

static uint32_t
node_number(struct mu_mapper *mapper, const char *name)
{
    uint32_t number = mu_index_find(&mapper->node_numbers, name);

    if (number == MU_INDEX_NONE) {
        /* Only nodes that come and go could exceed the limit; they then share a tally. */
        number = mapper->nodes_count++ % MU_NODES_COUNT_MAX;
        mapper->node_names[number] = mu_arena_strdup(&mapper->arena, name);
        (void)mu_index_add(&mapper->node_numbers, mapper->node_names[number], number);
    }
    return number;
}

static void
ended_slot_remove(struct mu_mapper_slot *slot)
{
    slot->ended_ms = slot->ended_ms ? slot->ended_ms : mu_clock_now().ms;
    if (slot->state == MU_MAPPER_SLOT_BUSY && slot->stream &&
        mu_clock_now().ms - slot->ended_ms < LAST_FRAMES_MS) {
        return;
    }
    if (slot->state == MU_MAPPER_SLOT_BUSY) {
        struct mu_mapper_task *task = mu_mapper_get_task(slot->mapper, slot->task);
        const bool is_oversized = task->end == MU_MAPPER_OVERSIZED;

        task->end = is_oversized ? MU_MAPPER_OVERSIZED : MU_MAPPER_LOST;
        task->status = MU_JOB_STATUS_NO_OUTCOME;
        task_finish(slot, is_oversized ? MU_DISPATCH_ABORTED : MU_DISPATCH_LOST);
    }
    slot_free(slot);
}

void
mu_mapper_update_slots(struct mu_mapper *mapper, const json_t *runs)
{
    struct mu_arena scratch;
    struct mu_map nodes; /* By run, counted from 1. */
    bool is_draining[MU_NODES_COUNT_MAX] = {false};
    struct mu_mapper_slot *next;

    mu_arena_init(&scratch, SCRATCH_SIZE_MAX);
    mu_map_init(&nodes, &scratch);
    for (uint32_t i = 0; i < MU_NODES_COUNT_MAX; i++) {
        mapper->dispatch.nodes[i].has_slots = false;
    }
    for (size_t i = 0; i < json_array_size(runs); i++) {
        const json_t *run = json_array_get(runs, i);
        const char *name = mu_field_text(run, "node");
        const uint32_t node = node_number(mapper, name ? name : "a removed node");

        mapper->dispatch.nodes[node].has_slots = true;
        is_draining[node] = mu_field_is_true(run, "draining");
        *mu_map_at(&nodes, (uint64_t)mu_field_number(run, "run")) = node + 1;
    }
    for (struct mu_mapper_slot *slot = mapper->slots; slot; slot = next) {
        const uint32_t node = mu_map_find(&nodes, slot->run);

        next = slot->next;
        slot->is_draining = node == 0 || is_draining[node - 1];
        /* A new slot can be ahead of this node's table. */
        if (slot->state == MU_MAPPER_SLOT_NEW && node > 0) {
            slot->node = node - 1;
            slot->state = MU_MAPPER_SLOT_IDLE;
        } else if (slot->state != MU_MAPPER_SLOT_NEW && node == 0) {
            ended_slot_remove(slot);
        }
    }
    mu_arena_done(&scratch);
}
