/* SPDX-License-Identifier: GPL-2.0-or-later */
/* muster-inventory: reads the task of a drill from standard input, and prints the inventory. */
#include "daemon/drill/inventory.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "model/names.h"
#include "model/secret.h"

enum {
    SUBJECTS_COUNT_MAX = 300,
    SUBJECTS_SIZE_MAX = 119 << 10, /* The daemon rejects a reply above 120 KiB. */
    DETAIL_LENGTH_MAX = 1000,
    FILE_SIZE_MAX = 1 << 20,
    OUTPUT_SIZE_MAX = 256 << 10,
};

static json_t *
check_entry_make(struct mu_inventory *inventory, const char *check, const char *name,
                 enum mu_drill_need need)
{
    const char *key = mu_text_make(inventory->arena, "%s %s", check, name);

    mu_field_set(inventory->subjects, key,
                 json_pack("{s:s, s:s, s:i}", "check", check, "name", name, "need", (int)need));
    return json_object_get(inventory->subjects, key);
}

void
mu_inventory_add_skipped(struct mu_inventory *inventory, const char *check, const char *name,
                         const char *cause)
{
    mu_drill_set_text(check_entry_make(inventory, check, name, MU_DRILL_NEED_REQUIRED), "skipped",
                      cause);
}

json_t *
mu_inventory_add_subject(struct mu_inventory *inventory, const char *check, const char *name,
                         enum mu_drill_need need)
{
    json_t *subject =
        json_object_get(inventory->subjects, mu_text_make(inventory->arena, "%s %s", check, name));

    if (subject) {
        if (need >= MU_DRILL_NEED_NAMED && !inventory->is_advisory) {
            (void)json_object_del(subject, "advisory");
        } else if (inventory->is_advisory &&
                   mu_field_number(subject, "need") < MU_DRILL_NEED_NAMED) {
            mu_field_set(subject, "advisory", json_true());
        }
        if (need > mu_field_number(subject, "need")) {
            mu_field_set(subject, "need", json_integer(need));
        }
        return NULL;
    }
    if (json_object_size(inventory->subjects) >= SUBJECTS_COUNT_MAX &&
        mu_names_is_among(check, "file program")) {
        mu_inventory_add_skipped(inventory, "file", "",
                                 "the resource refers to more than 300 files");
        return NULL;
    }
    subject = check_entry_make(inventory, check, name, need);
    if (!subject) {
        mu_inventory_add_skipped(inventory, check, "", "a name is not valid UTF-8");
    }
    mu_drill_set_text(subject, "origin", inventory->origin);
    if (inventory->is_advisory || mu_names_is_among(check, "certificate data share")) {
        mu_field_set(subject, "advisory", json_true());
    }
    return subject;
}

/* A service's user can replace its files by links at any moment, so the type is checked on the
 * descriptor. Files in /proc have the size 0, and reading one can consume data, as with kmsg. */
static int
regular_file_open(const char *path, bool is_kernel)
{
    int handle = open(path, O_PATH | O_CLOEXEC);
    struct stat status;
    char name[64];
    int fd = -1;

    if (handle < 0) {
        return -1;
    }
    if (fstat(handle, &status) == 0 && S_ISREG(status.st_mode)) {
        (void)mu_text_format(name, sizeof(name), "/proc/self/fd/%d", handle);
        fd = open(is_kernel || status.st_size > 0 ? name : "/dev/null",
                  O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    }
    (void)close(handle);
    return fd;
}

int
mu_inventory_open_file(const char *path)
{
    return regular_file_open(path, false);
}

/* Closes 'fd'. */
static char *
content_read(struct mu_inventory *inventory, int fd, size_t *ret_size)
{
    struct mu_text_buffer text;
    char chunk[2048];
    ssize_t size = -1;

    if (fd < 0) {
        return NULL;
    }
    mu_text_buffer_init(&text, inventory->arena);
    while (text.length <= FILE_SIZE_MAX && (size = read(fd, chunk, sizeof(chunk))) > 0) {
        mu_text_buffer_append(&text, chunk, (size_t)size);
    }
    (void)close(fd);
    if (ret_size) {
        *ret_size = text.length;
    }
    if (size != 0) {
        return NULL;
    }
    return text.data ? text.data : mu_arena_strdup(inventory->arena, "");
}

char *
mu_inventory_read_file(struct mu_inventory *inventory, const char *path, size_t *ret_size)
{
    struct stat status;

    return stat(path, &status) == 0 && status.st_size <= FILE_SIZE_MAX
               ? content_read(inventory, mu_inventory_open_file(path), ret_size)
               : NULL;
}

char *
mu_inventory_read_kernel_file(struct mu_inventory *inventory, const char *path)
{
    return content_read(inventory, regular_file_open(path, true), NULL);
}

int
mu_inventory_run_program(struct mu_inventory *inventory, struct mu_spawn spawn, char **ret_output)
{
    const struct mu_spawn_limits limits = {mu_field_number(inventory->task, "timeout_ms"),
                                           OUTPUT_SIZE_MAX, true};
    struct mu_text_buffer output;
    int status;

    spawn.options.group = MU_SPAWN_NEW_GROUP;
    spawn.options.stdin_fd = MU_SPAWN_NULL;
    spawn.options.stderr_fd = spawn.options.stderr_fd ? spawn.options.stderr_fd : MU_SPAWN_NULL;
    spawn.options.parent_death_signal = SIGKILL;
    mu_text_buffer_init(&output, inventory->arena);
    status = mu_spawn_capture(&spawn, &limits, &output);
    *ret_output = output.data ? output.data : mu_arena_strdup(inventory->arena, "");
    return status;
}

void
mu_inventory_set_detail(struct mu_inventory *inventory, json_t *subject, const char *output)
{
    const char *detail = mu_secret_mask(inventory->arena, output, MU_SECRET_URL_TOKENS);

    if (strlen(detail) > DETAIL_LENGTH_MAX) {
        detail += strlen(detail) - DETAIL_LENGTH_MAX;
    }
    mu_drill_set_text(subject, "detail", mu_text_clean(inventory->arena, detail, MU_TEXT_LINES));
}

const char *
mu_inventory_resolve_path(struct mu_inventory *inventory, const char *path)
{
    char *real = realpath(path, NULL);
    const char *copy = real ? mu_arena_strdup(inventory->arena, real) : NULL;

    free(real);
    return copy;
}

bool
mu_inventory_is_provided(struct mu_inventory *inventory, const char *path)
{
    const json_t *provided = json_object_get(inventory->task, "provided");
    const char *real =
        json_array_size(provided) > 0 ? mu_inventory_resolve_path(inventory, path) : NULL;

    for (size_t i = 0; i < json_array_size(provided); i++) {
        const char *directory = json_string_value(json_array_get(provided, i));

        if (directory && (mu_drill_is_within(path, directory) ||
                          (real && mu_drill_is_within(real, directory)))) {
            return true;
        }
    }
    return false;
}

/* Examines what the active node has found. */
static void
requested_subjects_add(struct mu_inventory *inventory)
{
    const char *key;
    json_t *wanted;

    json_object_foreach(json_object_get(inventory->task, "wanted"), key, wanted)
    {
        const char *check = mu_drill_get_text(wanted, "check");
        const char *name = mu_drill_get_text(wanted, "name");

        if (mu_text_equal(check, "file")) {
            (void)mu_inventory_add_file(inventory, name, MU_DRILL_NEED_FOREIGN,
                                        mu_field_is_true(wanted, "compared"));
        } else if (mu_text_equal(check, "program")) {
            mu_inventory_add_program(inventory, name, MU_DRILL_NEED_FOREIGN);
        } else if (mu_text_equal(check, "data")) {
            mu_inventory_add_data(inventory, name, MU_DRILL_USE_READ);
        } else if (mu_text_equal(check, "share")) {
            (void)mu_inventory_add_share(inventory, name, true);
        } else if (mu_text_equal(check, "certificate")) {
            *mu_vec_add(inventory->arena, &inventory->certificates) = name;
        } else if (mu_text_equal(check, "port")) {
            mu_inventory_add_port(inventory, name);
        } else if (mu_text_equal(check, "locale")) {
            mu_inventory_add_locale(inventory, name, MU_DRILL_NEED_FOREIGN);
        } else if (mu_text_equal(check, "host")) {
            mu_inventory_add_host(inventory, name);
        } else if (mu_text_equal(check, "sysctl")) {
            mu_inventory_add_nonlocal_bind(inventory, true);
        } else if (mu_names_is_among(check, "user group")) {
            mu_inventory_add_account(inventory, check, name, MU_DRILL_NEED_FOREIGN);
        }
    }
}

/* The daemon's protection from the OOM killer must not extend to a test. */
static void
oom_protection_drop(void)
{
    FILE *file = fopen("/proc/self/oom_score_adj", "we");

    if (file) {
        (void)fputs("500", file);
        (void)fclose(file);
    }
}

/* A server with many sites must still get a result for the rest. */
static void
excess_subjects_drop(struct mu_inventory *inventory)
{
    const size_t total = json_dumpb(inventory->subjects, NULL, 0, JSON_COMPACT);
    size_t size = total;
    const char *key;
    json_t *subject;
    void *next;

    json_object_foreach_safe(inventory->subjects, next, key, subject)
    {
        if (size > SUBJECTS_SIZE_MAX && mu_field_is_true(subject, "advisory")) {
            size -= strlen(key) + json_dumpb(subject, NULL, 0, JSON_COMPACT);
            (void)json_object_del(inventory->subjects, key);
        }
    }
    if (size < total) {
        mu_inventory_add_skipped(inventory, "file", "", "the resource refers to too many paths");
    }
}

static json_t *
inventory_collect(struct mu_inventory *inventory)
{
    char *files;

    inventory->subjects = json_object();
    inventory->runtime = json_object();
    files = mu_arena_strdup(inventory->arena, mu_drill_get_text(inventory->task, "files"));
    for (const char *path; (path = strsep(&files, " ,"));) {
        if (*path == '/') {
            (void)mu_inventory_add_file(inventory, path, MU_DRILL_NEED_REQUIRED, true);
        } else if (*path) {
            mu_inventory_add_skipped(inventory, "file", path,
                                     "drill-files requires an absolute path");
        }
    }
    mu_inventory_add_agent(inventory);
    mu_inventory_add_referenced(inventory);
    if (mu_field_is_true(inventory->task, "active")) {
        mu_inventory_add_processes(inventory);
    }
    mu_inventory_add_linked_settings(inventory);
    requested_subjects_add(inventory);
    mu_inventory_add_recorded_data(inventory);
    mu_inventory_add_certificates(inventory);
    mu_inventory_add_syntax_test(inventory);
    excess_subjects_drop(inventory);
    json_decref(inventory->unit);
    return json_pack("{s:o}", "inventory", inventory->subjects);
}

int
main(int argc, char **argv)
{
    struct mu_arena arena;
    struct mu_inventory inventory = {.arena = &arena,
                                     .task = argc == 1 ? json_loadf(stdin, 0, NULL) : NULL};
    json_t *reply;
    int error;

    if (!inventory.task) {
        (void)fprintf(stderr, "usage: %s <TASK (internal helper of \"muster drill\")\n", argv[0]);
        return 2;
    }
    oom_protection_drop();
    (void)umask(026); /* As for every agent. */
    mu_arena_init(&arena, (size_t)1 << 30);
    reply = json_object_get(inventory.task, "step") ? mu_inventory_run_protect_step(&inventory)
                                                    : inventory_collect(&inventory);
    error = json_dumpf(reply, stdout, JSON_COMPACT);
    json_decref(reply);
    json_decref(inventory.task);
    json_decref(inventory.runtime);
    mu_arena_done(&arena);
    return error || fflush(stdout) ? 1 : 0;
}
