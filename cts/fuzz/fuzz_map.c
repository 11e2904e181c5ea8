/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Arbitrary frames from the slots of a map. Its client must not abort, give one task to two slots
 * at once, or count a task twice.
 *
 * The first byte has the options of the map. Parts follow: a slot with an enum kind, a length, and
 * the bytes. This file takes the place of the TLS streams, the event loop and the terminal. */

#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/panic.h"
#include "sys/file_io.h"
#include "tools/task/mapper.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum kind { KIND_FRAME, KIND_SHORT_FRAME, KIND_TABLE, KIND_HANGUP, KINDS_COUNT };
enum { SLOTS_COUNT = 4, TASKS_COUNT = 24 };

struct mu_tls_stream {
    const struct mu_tls_stream_handler *handler; /* Null: closed. */
    void *user;
};

static struct mu_tls_stream streams[SLOTS_COUNT];
static struct mu_tls_stream *connecting;

struct mu_tls_stream *
mu_tls_stream_new(const struct mu_tls_stream_config *config)
{
    (void)close(config->fd);
    *connecting = (struct mu_tls_stream){config->handler, config->user};
    return connecting;
}

void
mu_tls_stream_send(struct mu_tls_stream *stream, struct mu_span message)
{
    struct mu_task_frame frame;

    mu_assert(stream->handler && mu_task_frame_decode(message, &frame) &&
              frame.type >= MU_TASK_RUN);
}

void
mu_tls_stream_free(struct mu_tls_stream *stream)
{
    if (stream) {
        stream->handler = NULL;
    }
}

void
mu_mapper_schedule_work(struct mu_mapper *mapper)
{
    (void)mapper;
}

void
mu_mapper_schedule_poll(struct mu_mapper *mapper)
{
    (void)mapper;
}

void
mu_mapper_abort(struct mu_mapper *mapper, int exit_status)
{
    mapper->exit_status = exit_status;
}

bool
mu_mapper_check_spool(struct mu_mapper *mapper, int error)
{
    (void)mapper;
    mu_assert(error >= 0);
    return true;
}

void
mu_mapper_warn(const char *format, ...)
{
    (void)format;
}

static void
slot_connect(struct mu_mapper *mapper, struct mu_tls_stream *stream)
{
    static struct sockaddr_un address = {.sun_family = AF_UNIX};
    static socklen_t size = sizeof(address);
    static int listener = -1;
    int fd = socket(AF_UNIX, SOCK_STREAM, 0);

    if (listener < 0) {
        listener = socket(AF_UNIX, SOCK_STREAM, 0);
        /* Without a path, the kernel chooses an abstract name. */
        mu_assert(!bind(listener, (struct sockaddr *)&address, sizeof(address.sun_family)));
        mu_assert(!listen(listener, 1) &&
                  !getsockname(listener, (struct sockaddr *)&address, &size));
    }
    mu_assert(!connect(fd, (struct sockaddr *)&address, size));
    connecting = stream;
    mu_mapper_accept_slot(mapper, listener, 0);
    mu_assert(stream->handler);
    stream->handler->opened(stream->user);
    (void)close(fd);
}

/* Each byte is a run of the job: its number, its node, and whether that node is draining. */
static void
table_update(struct mu_mapper *mapper, struct mu_span bytes)
{
    json_auto_t *runs = json_array();

    for (size_t i = 0; i < bytes.size && i < SLOTS_COUNT; i++) {
        (void)json_array_append_new(runs,
                                    json_pack("{s:i, s:o, s:b}", "run", 1 + bytes.data[i] % 16,
                                              "node", json_sprintf("n%d", bytes.data[i] % 3),
                                              "draining", bytes.data[i] >= 128));
    }
    mu_mapper_update_slots(mapper, runs);
}

static void
part_apply(struct mu_mapper *mapper, unsigned head, struct mu_span bytes)
{
    static unsigned char buffer[MU_TASK_FRAME_SIZE];
    struct mu_tls_stream *stream = &streams[head / KINDS_COUNT % SLOTS_COUNT];
    enum kind kind = head % KINDS_COUNT;

    if (!stream->handler) {
        slot_connect(mapper, stream);
    }
    if (kind == KIND_SHORT_FRAME && bytes.size >= 3) {
        const struct mu_task_frame frame = {bytes.data[0] % MU_TASK_RUN,
                                            bytes.data[1],
                                            bytes.data[2],
                                            {bytes.data + 3, bytes.size - 3}};

        bytes = mu_task_frame_encode(&frame, buffer);
    }
    if (kind == KIND_TABLE) {
        table_update(mapper, bytes);
    } else if (kind == KIND_HANGUP) {
        stream->handler->failed(stream->user, MU_TLS_FAULT_CLOSED, 0);
    } else {
        stream->handler->received(stream->user, bytes);
    }
    mapper->is_closing = mapper->finished_count == TASKS_COUNT;
    mu_mapper_serve_slots(mapper);
}

static void
tasks_check(const struct mu_mapper *mapper)
{
    bool is_running[TASKS_COUNT] = {false};
    uint64_t count = mapper->finished_count + mapper->dispatch.again_count;

    for (const struct mu_mapper_slot *slot = mapper->slots; slot; slot = slot->next) {
        if (slot->state == MU_MAPPER_SLOT_BUSY) {
            mu_assert(slot->task < TASKS_COUNT && !is_running[slot->task]);
            is_running[slot->task] = true;
            count++;
        }
    }
    mu_assert(count == mapper->dispatch.next);
}

static void
mapper_init(struct mu_mapper *mapper, unsigned options)
{
    static const unsigned char input[] = "input";

    memset(mapper, 0, sizeof(*mapper));
    mu_arena_init(&mapper->arena, 16 << 20);
    mu_index_init(&mapper->node_numbers, &mapper->arena);
    mapper->inputs.fd = mu_file_open_memory("", 0);
    mapper->outputs.fd = mu_file_open_memory("", 0);
    mapper->files = mu_arena_new(&mapper->arena, struct mu_mapper_file, 1);
    *mapper->files = (struct mu_mapper_file){.name = "file", .fd = mapper->inputs.fd};
    mapper->files_count = options & 1;
    mapper->block_size = options & 2;
    mapper->dispatch.is_once = options & 4;
    mapper->dispatch.retries = options / 8 % 4;
    mapper->dispatch.end = TASKS_COUNT;
    mapper->is_input_done = true;
    for (size_t i = 0; i < TASKS_COUNT; i++) {
        mu_assert(!mu_spool_append(&mapper->inputs, &mapper->tasks[i].input,
                                   (struct mu_span){input, sizeof(input)}));
    }
}

static void
mapper_done(struct mu_mapper *mapper)
{
    for (size_t i = 0; i < SLOTS_COUNT; i++) {
        if (streams[i].handler) {
            streams[i].handler->failed(streams[i].user, MU_TLS_FAULT_CLOSED, 0);
        }
    }
    mu_mapper_update_slots(mapper, NULL);
    mu_assert(!mapper->slots);
    for (size_t i = 0; i < TASKS_COUNT; i++) {
        mu_spool_stream_clear(&mapper->tasks[i].input);
        mu_spool_stream_clear(&mapper->tasks[i].output);
        mu_spool_stream_clear(&mapper->tasks[i].errors);
    }
    (void)close(mapper->inputs.fd);
    (void)close(mapper->outputs.fd);
    mu_arena_done(&mapper->arena);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct mu_mapper mapper;

    mapper_init(&mapper, size > 0 ? data[0] : 0);
    for (size_t at = 1; at + 2 <= size && mapper.exit_status == 0;) {
        size_t length = data[at + 1] < size - at - 2 ? data[at + 1] : size - at - 2;

        part_apply(&mapper, data[at], (struct mu_span){data + at + 2, length});
        tasks_check(&mapper);
        at += 2 + length;
    }
    mapper_done(&mapper);
    return 0;
}
