/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/data/task.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <sys/stat.h>
#include <unistd.h>

#include "sys/atomic_file.h"
#include "sys/spawn.h"

enum { OUTPUT_SIZE_MAX = 4 << 20 };

/* It is outside the daemon's state, which "muster cluster destroy" moves away. */
static const char record_directory[] = "/var/lib/muster-data";

const char *
mu_data_get_text(const struct mu_data_task *task, const char *name)
{
    return mu_field_text_or(task->request, name, "");
}

bool
mu_data_fail(struct mu_data_task *task, const char *format, ...)
{
    const char *text;
    va_list args;

    va_start(args, format);
    text = mu_text_clean(task->arena, mu_text_vmake(task->arena, format, args), MU_TEXT_LINE);
    va_end(args);
    if (!mu_field_text(task->reply, "error")) {
        mu_field_set(task->reply, "error", json_string(text));
    }
    return false;
}

bool
mu_data_check(struct mu_data_task *task, int64_t result, const char *verb, const char *path)
{
    if (result < 0) {
        (void)mu_data_fail(task, "cannot %s \"%s\": %s", verb, path, strerror(errno));
    }
    return result >= 0;
}

int
mu_data_capture(struct mu_data_task *task, const char *const *argv, char **ret_output)
{
    const struct mu_spawn spawn = {
        .argv = argv, .options = {.stdin_fd = MU_SPAWN_NULL, .stderr_fd = STDOUT_FILENO}};
    const struct mu_spawn_limits limits = {MU_DATA_PROGRAM_MS, OUTPUT_SIZE_MAX, true};
    struct mu_text_buffer output;
    int status;

    mu_text_buffer_init(&output, task->arena);
    status = mu_spawn_capture(&spawn, &limits, &output);
    while (output.length > 0 && output.data[output.length - 1] == '\n') {
        output.data[--output.length] = '\0';
    }
    *ret_output = mu_text_make(task->arena, "%s%s", output.data ? output.data : "",
                               status < 0 ? strerror(-status) : "");
    return mu_spawn_exit_status(status);
}

bool
mu_data_run(struct mu_data_task *task, const char *const *argv)
{
    char *output;

    return mu_data_capture(task, argv, &output) == 0 ||
           mu_data_fail(task, "%s failed: %.500s", argv[0], output);
}

const char *
mu_data_get_parent(struct mu_data_task *task, const char *path)
{
    return dirname(mu_arena_strdup(task->arena, path));
}

bool
mu_data_sync_parent(struct mu_data_task *task, const char *path)
{
    const int fd = open(mu_data_get_parent(task, path), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const bool is_done = mu_data_check(task, fd < 0 ? fd : fsync(fd), "flush", path);

    if (fd >= 0) {
        (void)close(fd);
    }
    return is_done;
}

bool
mu_data_make_directory(struct mu_data_task *task, const char *path)
{
    return access(path, F_OK) == 0 ||
           (MU_DATA_RUN(task, "mkdir", "-p", "--", path) && mu_data_sync_parent(task, path));
}

bool
mu_data_write_text(struct mu_data_task *task, const char *path, const char *text)
{
    const struct mu_atomic_file file = {
        .directory_fd = AT_FDCWD, .name = path, .mode = 0644, .sync = MU_ATOMIC_FILE_SYNC_CONTENT};

    if (!mu_data_make_directory(task, mu_data_get_parent(task, path))) {
        return false;
    }
    errno =
        -mu_atomic_file_replace(&file, (struct mu_span){(const unsigned char *)text, strlen(text)});
    return mu_data_check(task, -errno, "write", path) && mu_data_sync_parent(task, path);
}

bool
mu_data_write_json(struct mu_data_task *task, const char *path, const json_t *value)
{
    const size_t size = json_dumpb(value, NULL, 0, JSON_COMPACT);
    char *text = mu_arena_new(task->arena, char, size + 1);

    (void)json_dumpb(value, text, size, JSON_COMPACT);
    return mu_data_write_text(task, path, text);
}

static const char *
record_locate(struct mu_data_task *task)
{
    return mu_text_make(task->arena, "%s/%s.json", record_directory, task->id);
}

enum mu_data_phase
mu_data_get_phase(const struct mu_data_task *task)
{
    const enum mu_data_phase phase = (enum mu_data_phase)mu_field_number(task->record, "phase");

    return phase < MU_DATA_MOVED && mu_field_is_true(task->request, "configured") ? MU_DATA_MOVED
                                                                                  : phase;
}

bool
mu_data_set_phase(struct mu_data_task *task, enum mu_data_phase phase)
{
    const char *path = record_locate(task);

    if (phase == MU_DATA_UNCLAIMED) {
        return access(path, F_OK) < 0 || (mu_data_check(task, unlink(path), "delete", path) &&
                                          mu_data_sync_parent(task, path));
    }
    (void)json_object_update(task->record, task->request);
    mu_field_set(task->record, "phase", json_integer(phase));
    return mu_data_write_json(task, path, task->record);
}

static const char **
strings_read(struct mu_data_task *task, const char *name)
{
    const json_t *array = json_object_get(task->request, name);
    const char **strings = mu_arena_new(task->arena, const char *, json_array_size(array) + 1);

    for (size_t i = 0; i < json_array_size(array); i++) {
        strings[i] = json_string_value(json_array_get(array, i));
    }
    return strings;
}

bool
mu_data_open_task(struct mu_data_task *task, json_t *request)
{
    const char *path;

    task->request = request;
    task->id = mu_data_get_text(task, "id");
    task->directories = strings_read(task, "directories");
    task->units = strings_read(task, "units");
    if (!mu_text_is_id(task->id)) {
        return mu_data_fail(task, "invalid task; this program is a helper of \"muster protect\"");
    }
    (void)mkdir(MU_DATA_RUN_DIRECTORY, 0700);
    path = record_locate(task);
    task->record = access(path, F_OK) == 0 ? json_load_file(path, 0, NULL) : json_object();
    return task->record || mu_data_fail(task, "cannot read \"%s\"; see muster-protect(8)", path);
}
