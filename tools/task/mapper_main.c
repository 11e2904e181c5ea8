/* SPDX-License-Identifier: GPL-2.0-or-later */
/* muster-map: the client of a map, which "muster job map" runs, so that muster needs no TLS.
 *
 *   muster-map SETTINGS [FILE...]
 *
 * SETTINGS is the path of a JSON object: the job, and the options that only the client obeys. */

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/field.h"
#include "sys/clock.h"
#include "tools/task/mapper.h"

enum {
    ARENA_SIZE_MAX = 64 << 20,
    /* The wait for the end of a short input, which needs few slots. */
    INPUT_WAIT_MS = 20,
    /* The wait for the end of the job. A slot on a lost node ends only with its fencing. */
    CLOSE_MS = 5000,
};

void
mu_mapper_schedule_work(struct mu_mapper *mapper)
{
    mu_loop_timer_arm(&mapper->work_timer, mu_clock_now());
}

void
mu_mapper_abort(struct mu_mapper *mapper, int exit_status)
{
    mapper->exit_status = mapper->exit_status ? mapper->exit_status : exit_status;
    mu_loop_stop(mapper->loop);
}

bool
mu_mapper_check_spool(struct mu_mapper *mapper, int error)
{
    if (error < 0 && mapper->exit_status == 0) {
        mu_mapper_warn("cannot keep input and output in a temporary file: %s; set TMPDIR to a "
                       "writable directory with enough space",
                       strerror(-error));
        mu_mapper_abort(mapper, EXIT_FAILURE);
    }
    return error >= 0;
}

static void
job_submit_if_due(struct mu_mapper *mapper)
{
    static bool has_waited;

    if (mapper->job_id != 0 || mapper->dispatch.end == 0 || mapper->exit_status != 0) {
        return;
    }
    if (!mapper->is_input_done && !has_waited) {
        has_waited = true;
        mu_loop_timer_arm(&mapper->work_timer, mu_instant_after(mu_clock_now(), INPUT_WAIT_MS));
    } else if (!mu_mapper_submit_job(mapper)) {
        mu_mapper_abort(mapper, EXIT_FAILURE);
    }
}

static void
on_work(void *user)
{
    struct mu_mapper *mapper = user;
    const bool is_printed = mu_mapper_print_output(mapper);

    mu_mapper_read_input(mapper);
    job_submit_if_due(mapper);
    if (!mapper->is_closing && mapper->is_input_done &&
        mapper->finished_count == mapper->dispatch.end) {
        mapper->is_closing = true;
        mapper->close_by_ms = mu_clock_now().ms + CLOSE_MS;
        mu_mapper_schedule_poll(mapper);
    }
    mu_mapper_serve_slots(mapper);
    if (mapper->job_id != 0) {
        mu_mapper_show_progress(mapper);
    }
    if (!is_printed) {
        return;
    }
    if (mapper->has_job_ended && !mapper->is_closing) {
        mu_mapper_warn("job %" PRIu64 " has ended early, with the output of %" PRIu64
                       " tasks printed; for the cause, run \"muster job show %" PRIu64 "\"",
                       mapper->job_id, mapper->dispatch.first, mapper->job_id);
        mu_mapper_abort(mapper, MU_JOB_STATUS_NO_OUTCOME);
    } else if (mapper->is_closing && (mapper->job_id == 0 || mapper->has_job_ended ||
                                      mu_clock_now().ms >= mapper->close_by_ms)) {
        mu_loop_stop(mapper->loop);
    }
}

static void
on_signal(void *user, int signal_number)
{
    mu_mapper_abort(user, MU_JOB_STATUS_SIGNAL + signal_number);
}

static bool
file_open(struct mu_mapper_file *file, const char *path)
{
    const char *slash = strrchr(path, '/');
    struct stat status;

    file->name = slash ? slash + 1 : path;
    file->fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (file->fd < 0 || fstat(file->fd, &status) < 0) {
        mu_mapper_warn("cannot read \"%s\": %s", path, strerror(errno));
        return false;
    }
    if (!S_ISREG(status.st_mode)) {
        mu_mapper_warn("cannot send \"%s\": it is no regular file; pack it with tar", path);
        return false;
    }
    file->mode = (status.st_mode & S_IXUSR) ? S_IRWXU : S_IRUSR | S_IWUSR;
    file->size = status.st_size;
    file->modified = status.st_mtim;
    return true;
}

static bool
mapper_init(struct mu_mapper *mapper, const json_t *settings, int files_count, char **paths)
{
    static const int signals[] = {SIGINT, SIGTERM, SIGHUP};
    const char *variable = getenv("TMPDIR");
    const char *directory = variable && *variable ? variable : "/var/tmp";
    bool is_ready;

    mu_arena_init(&mapper->arena, ARENA_SIZE_MAX);
    mu_index_init(&mapper->node_numbers, &mapper->arena);
    mapper->job = json_object_get(settings, "job");
    mapper->separator = mu_field_is_true(settings, "null") ? '\0' : '\n';
    mapper->block_size = (uint64_t)mu_field_number(settings, "block_size");
    mapper->limit_ms = mu_field_number(settings, "limit_ms");
    mapper->has_progress = mu_field_is_true(settings, "progress");
    mapper->dispatch.retries = (uint32_t)mu_field_number(settings, "retries");
    mapper->dispatch.is_once = mu_field_is_true(settings, "once");
    mapper->files = mu_arena_new(&mapper->arena, struct mu_mapper_file, (size_t)files_count + 1);
    mapper->loop = mu_loop_new();
    is_ready = mapper->loop != NULL;
    for (int i = 0; is_ready && i < files_count; i++) {
        is_ready = file_open(&mapper->files[mapper->files_count++], paths[i]);
    }
    for (size_t i = 0; is_ready && i < sizeof(signals) / sizeof(signals[0]); i++) {
        /* Under nohup(1) the map must go on. */
        if (signal(signals[i], SIG_IGN) != SIG_IGN || signals[i] != SIGHUP) {
            is_ready = mu_loop_signal_add(mapper->loop, signals[i], on_signal, mapper) == 0;
        }
    }
    (void)signal(SIGPIPE, SIG_IGN);
    (void)signal(SIGXFSZ, SIG_IGN);
    return is_ready && mu_mapper_check_spool(mapper, mu_spool_open(&mapper->inputs, directory)) &&
           mu_mapper_check_spool(mapper, mu_spool_open(&mapper->outputs, directory));
}

static int
result_report(struct mu_mapper *mapper)
{
    if (mapper->job_id != 0 && !mapper->has_job_ended &&
        (mapper->exit_status != 0 || !mapper->has_closed_job)) {
        mu_mapper_cancel_job(mapper);
    }
    mu_mapper_show_progress(mapper);
    if (mapper->exit_status > MU_JOB_STATUS_SIGNAL &&
        mapper->exit_status != MU_JOB_STATUS_SIGNAL + SIGPIPE && mapper->job_id != 0) {
        mu_mapper_warn("interrupted; job %" PRIu64 " is cancelled, with the output of %" PRIu64
                       " tasks printed",
                       mapper->job_id, mapper->dispatch.first);
    }
    if (mapper->exit_status != 0) {
        return mapper->exit_status;
    }
    if (mapper->failed_count > 0) {
        mu_mapper_warn("%" PRIu64 " of %" PRIu64 " tasks failed", mapper->failed_count,
                       mapper->dispatch.end);
    }
    return mu_mapper_get_status(mapper);
}

int
main(int argc, char **argv)
{
    static struct mu_mapper mapper;
    json_auto_t *settings = argc > 1 ? json_load_file(argv[1], 0, NULL) : NULL;

    if (!settings) {
        (void)fputs("usage: muster-map SETTINGS [FILE...] (internal helper of muster)\n", stderr);
        return EXIT_FAILURE;
    }
    if (!mapper_init(&mapper, settings, argc - 2, argv + 2)) {
        return EXIT_FAILURE;
    }
    mu_loop_timer_init(&mapper.work_timer, mapper.loop, on_work, &mapper);
    mu_loop_timer_init(&mapper.poll_timer, mapper.loop, mu_mapper_poll_job, &mapper);
    mu_mapper_schedule_work(&mapper);
    mu_loop_run(mapper.loop);
    return result_report(&mapper);
}
