/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "remote/link.h"

#include "model/status_edit.h"
#include "wire/archive.h"

/* Longer than any operation; sums of times stay far from overflow. */
static const int64_t DURATION_MS_MAX = (int64_t)1 << 48;

static void
decode_fail_unless(struct mu_archive *archive, bool is_valid)
{
    if (archive->reader && !is_valid) {
        archive->reader->has_failed = true;
    }
}

static void
text_visit(struct mu_archive *archive, const char **text, size_t size_max)
{
    if (!*text) {
        *text = "";
    }
    mu_archive_text(archive, text);
    decode_fail_unless(archive, strlen(*text) < size_max);
}

static void
optional_text_visit(struct mu_archive *archive, const char **text, size_t size_max)
{
    text_visit(archive, text, size_max);
    if (!**text) {
        *text = NULL;
    }
}

static void
duration_visit(struct mu_archive *archive, int64_t *ms)
{
    mu_archive_i64(archive, ms);
    decode_fail_unless(archive, *ms >= 0 && *ms <= DURATION_MS_MAX);
}

static void
pairs_visit(struct mu_archive *archive, const struct mu_pair **pairs, uint32_t *count)
{
    struct mu_pair *copy = NULL;

    if (archive->writer) {
        copy = mu_arena_copy(archive->arena, *pairs, *count * sizeof(**pairs));
    }
    mu_archive_pairs(archive, &copy, count);
    *pairs = copy;
}

static void
link_id_visit(struct mu_archive *archive, struct mu_link_number *link)
{
    mu_archive_u64(archive, &link->epoch);
    mu_archive_u64(archive, &link->op_id);
}

static void
terms_visit(struct mu_archive *archive, struct mu_link_terms *terms)
{
    duration_visit(archive, &terms->lease_ms);
    duration_visit(archive, &terms->watchdog_ms);
    decode_fail_unless(archive, (terms->lease_ms == 0) == (terms->watchdog_ms == 0));
}

static struct mu_span
remainder_read(struct mu_archive *archive)
{
    struct mu_reader *reader = archive->reader;
    struct mu_span rest = {.data = mu_arena_copy(archive->arena, reader->data, reader->size),
                           .size = reader->size};

    reader->size = 0;
    return rest;
}

static void
takeover_frame_visit(struct mu_archive *archive, struct mu_link_take *take)
{
    mu_archive_u32(archive, &take->version_min);
    mu_archive_u32(archive, &take->version_max);
    if (archive->reader &&
        (take->version_min > MU_LINK_VERSION || take->version_max < MU_LINK_VERSION_MIN)) {
        take->cluster = take->executor = take->node = "";
        archive->reader->size = 0;
        return;
    }
    text_visit(archive, &take->cluster, (size_t)2 * MU_NAME_SIZE_MAX);
    text_visit(archive, &take->executor, MU_NAME_SIZE_MAX);
    text_visit(archive, &take->node, MU_NAME_SIZE_MAX);
    mu_archive_u32(archive, &take->node_id);
    link_id_visit(archive, &take->link);
    if (archive->reader && take->version_max > MU_LINK_VERSION) {
        archive->reader->size = 0; /* What later versions have added. */
    }
}

static void
welcome_visit(struct mu_archive *archive, struct mu_link_welcome *welcome)
{
    mu_archive_u32(archive, &welcome->version);
    text_visit(archive, &welcome->release, 64);
    text_visit(archive, &welcome->boot_id, MU_NAME_SIZE_MAX);
    mu_archive_u64(archive, &welcome->incarnation);
    link_id_visit(archive, &welcome->previous);
    mu_archive_u64(archive, &welcome->sequence);
    mu_archive_u32(archive, &welcome->processors);
    terms_visit(archive, &welcome->terms);
    if (welcome->version >= MU_LINK_VERSION_MACHINE_ID &&
        mu_archive_more(archive, welcome->machine_id != 0)) {
        mu_archive_u64(archive, &welcome->machine_id);
    }
    decode_fail_unless(archive, welcome->incarnation != 0 && *welcome->boot_id &&
                                    welcome->sequence < UINT64_MAX / 2);
}

static void
heartbeat_visit(struct mu_archive *archive, struct mu_link_beat *beat)
{
    mu_archive_u64(archive, &beat->number);
    terms_visit(archive, &beat->terms);
    mu_archive_bool(archive, &beat->is_empty);
    mu_archive_u64(archive, &beat->received_count);
    text_visit(archive, &beat->fault, MU_CHANGE_TEXT_SIZE_MAX);
    beat->has_watchdog = mu_archive_more(archive, beat->has_watchdog);
    if (beat->has_watchdog) {
        text_visit(archive, &beat->watchdog.name, MU_CHANGE_TEXT_SIZE_MAX);
        text_visit(archive, &beat->watchdog.timing, MU_NAME_SIZE_MAX);
        text_visit(archive, &beat->watchdog.last_test, MU_CHANGE_TEXT_SIZE_MAX);
    }
}

static void
flags_visit(struct mu_archive *archive, struct mu_exec_request *request)
{
    enum { BESIDE = 1, TIMEOUT_OPEN = 2, BOUND = 4 };
    unsigned flags = mu_archive_enum(
        archive, (request->is_beside ? BESIDE : 0) | (request->is_timeout_open ? TIMEOUT_OPEN : 0),
        BOUND);

    request->is_beside = (flags & BESIDE) != 0;
    request->is_timeout_open = (flags & TIMEOUT_OPEN) != 0;
}

static void
op_request_visit(struct mu_archive *archive, struct mu_link_do *run)
{
    struct mu_exec_request *request = &run->request;

    mu_archive_u64(archive, &run->sequence);
    mu_archive_bool(archive, &run->is_removed);
    duration_visit(archive, &run->probe_ms);
    text_visit(archive, &request->op.resource, MU_NAME_SIZE_MAX);
    text_visit(archive, &request->op.name, MU_OP_NAME_SIZE_MAX);
    duration_visit(archive, &request->op.interval_ms);
    request->agent_class = mu_archive_enum(archive, request->agent_class, MU_AGENT_OTHER + 1);
    optional_text_visit(archive, &request->provider, MU_VALUE_SIZE_MAX);
    text_visit(archive, &request->type, MU_VALUE_SIZE_MAX);
    duration_visit(archive, &request->timeout_ms);
    duration_visit(archive, &request->delay_ms);
    pairs_visit(archive, &request->params, &request->params_count);
    pairs_visit(archive, &request->meta, &request->meta_count);
    mu_archive_u32(archive, &run->planned_count);
    decode_fail_unless(archive, run->planned_count <= request->meta_count);
    flags_visit(archive, request);
    optional_text_visit(archive, &request->replica_node, MU_NAME_SIZE_MAX);
    decode_fail_unless(archive, *request->op.resource && *request->op.name &&
                                    run->sequence < UINT64_MAX / 2);
    if (archive->reader) {
        request->replica_key = remainder_read(archive);
    } else if (request->replica_key.size > 0) {
        mu_writer_raw(archive->writer, request->replica_key.data, request->replica_key.size);
    }
}

static void
op_result_visit(struct mu_archive *archive, struct mu_link_done *done)
{
    struct mu_exec_result *result = &done->result;

    result->end = mu_archive_enum(archive, result->end, MU_OP_END_ERROR + 1);
    mu_archive_i32(archive, &result->rc);
    duration_visit(archive, &result->exec_ms);
    optional_text_visit(archive, &result->exit_reason, MU_CHANGE_TEXT_SIZE_MAX);
    /* An agent that can reload every parameter has an empty list, which is not none. */
    for (int i = 0; i < 2; i++) {
        const char **list = i == 0 ? &result->restart_params : &result->private_params;
        bool is_present = *list != NULL;

        mu_archive_bool(archive, &is_present);
        if (is_present) {
            text_visit(archive, list, MU_LINK_NAMES_SIZE_MAX);
        }
    }
    pairs_visit(archive, &done->params, &done->params_count);
    mu_archive_bool(archive, &done->has_moved);
}

static void
frame_visit(struct mu_archive *archive, struct mu_link_frame *frame)
{
    frame->type = mu_archive_enum(archive, frame->type, MU_LINK_TYPES_COUNT);
    mu_archive_u64(archive, &frame->number);
    switch (frame->type) {
    case MU_LINK_TAKE:
        takeover_frame_visit(archive, &frame->take);
        break;
    case MU_LINK_WELCOME:
        welcome_visit(archive, &frame->welcome);
        break;
    case MU_LINK_BEAT:
        heartbeat_visit(archive, &frame->beat);
        break;
    case MU_LINK_DO:
        op_request_visit(archive, &frame->run);
        break;
    case MU_LINK_DONE:
        op_result_visit(archive, &frame->done);
        break;
    case MU_LINK_REFUSED:
    case MU_LINK_NEWS:
        text_visit(archive, &frame->text, (size_t)4 * MU_CHANGE_TEXT_SIZE_MAX);
        if (frame->type == MU_LINK_REFUSED && mu_archive_more(archive, frame->is_in_use)) {
            mu_archive_bool(archive, &frame->is_in_use);
        }
        break;
    case MU_LINK_KILL:
    case MU_LINK_LEAVE:
    case MU_LINK_BYE:
    case MU_LINK_MOVED:
        break;
    case MU_LINK_JOB:
    case MU_LINK_ASK:
    case MU_LINK_ANSWER:
        mu_archive_span(archive, &frame->payload);
        break;
    }
}

struct mu_span
mu_link_frame_encode(struct mu_arena *arena, const struct mu_link_frame *frame)
{
    struct mu_link_frame copy = *frame;
    struct mu_writer writer;

    mu_writer_init(&writer, arena);
    frame_visit(&(struct mu_archive){.writer = &writer, .arena = arena}, &copy);
    return mu_writer_get(&writer);
}

bool
mu_link_frame_decode(struct mu_arena *arena, struct mu_span bytes, struct mu_link_frame *ret_frame)
{
    struct mu_reader reader;

    memset(ret_frame, 0, sizeof(*ret_frame));
    mu_reader_init(&reader, bytes);
    frame_visit(&(struct mu_archive){.reader = &reader, .arena = arena}, ret_frame);
    return mu_reader_is_done(&reader);
}

const char *
mu_link_frame_name(enum mu_link_frame_type type)
{
    static const char *const NAMES[MU_LINK_TYPES_COUNT] = {
        "TAKE", "REFUSED", "WELCOME", "BEAT",  "DO",  "KILL", "DONE",
        "NEWS", "LEAVE",   "BYE",     "MOVED", "JOB", "ASK",  "ANSWER",
    };

    return NAMES[type];
}

bool
mu_link_probe_found_inactive(const struct mu_exec_result *probe)
{
    return probe->end == MU_OP_END_NOT_INSTALLED ||
           (probe->end == MU_OP_END_EXITED &&
            (probe->rc == MU_RC_NOT_RUNNING || probe->rc == MU_RC_NOT_INSTALLED));
}

bool
mu_link_is_running(const struct mu_exec_result *probe)
{
    return probe->end == MU_OP_END_EXITED && mu_status_rc_is_running(probe->rc);
}

struct mu_exec_result
mu_link_correct_stop_result(const struct mu_exec_result *stop)
{
    struct mu_exec_result result = *stop;

    if (stop->end == MU_OP_END_NOT_INSTALLED || stop->rc == MU_RC_NOT_INSTALLED) {
        result.end = MU_OP_END_EXITED;
        result.rc = 1;
        result.exit_reason =
            stop->exit_reason && *stop->exit_reason
                ? stop->exit_reason
                : "the resource is running, but its stop returned \"not installed\"";
    }
    return result;
}

int
mu_link_compare_age(struct mu_link_number a, struct mu_link_number b)
{
    if (a.epoch != b.epoch) {
        return a.epoch < b.epoch ? -1 : 1;
    }
    return a.op_id < b.op_id ? -1 : a.op_id > b.op_id;
}
