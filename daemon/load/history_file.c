/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/load/history_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "sys/atomic_file.h"
#include "sys/clock.h"
#include "sys/file_io.h"

static const char FILE_NAME[] = "usage";
static const size_t FILE_SIZE_MAX = 64 << 20;
static const size_t ARENA_SIZE_MAX = (size_t)1 << 31;

void
mu_load_history_file_open(struct mu_load_history_file *file, const char *directory)
{
    *file = (struct mu_load_history_file){.directory_fd =
                                              open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
    mu_arena_init(&file->arena, ARENA_SIZE_MAX);
    mu_load_history_init(&file->history, &file->arena);
}

void
mu_load_history_file_close(struct mu_load_history_file *file)
{
    if (file->directory_fd >= 0) {
        (void)close(file->directory_fd);
    }
    mu_arena_done(&file->arena);
}

static void
history_replace(struct mu_load_history_file *file, struct mu_span bytes)
{
    mu_arena_done(&file->arena);
    mu_load_history_init(&file->history, &file->arena);
    (void)!mu_load_history_decode(&file->history, bytes);
}

static void
history_load(struct mu_load_history_file *file)
{
    struct mu_arena scratch;
    struct mu_span content;

    mu_arena_init(&scratch, ARENA_SIZE_MAX);
    if (mu_file_load(file->directory_fd, FILE_NAME, FILE_SIZE_MAX, &scratch, &content) == 0) {
        history_replace(file, content);
    }
    mu_arena_done(&scratch);
}

struct mu_load_history *
mu_load_history_file_get(struct mu_load_history_file *file)
{
    if (!file->is_loaded) {
        history_load(file);
        file->is_loaded = true;
    }
    file->is_changed = true;
    return &file->history;
}

void
mu_load_history_file_store(struct mu_load_history_file *file)
{
    const struct mu_atomic_file target = {.directory_fd = file->directory_fd,
                                          .name = FILE_NAME,
                                          .temporary_name = "usage.new",
                                          .mode = 0600,
                                          .sync = MU_ATOMIC_FILE_SYNC_CONTENT};
    struct mu_arena scratch;
    struct mu_span bytes;

    if (!file->is_changed) {
        return;
    }
    mu_arena_init(&scratch, ARENA_SIZE_MAX);
    bytes = mu_load_history_encode(&file->history, mu_clock_wall_ms(), &scratch);
    file->is_changed = mu_atomic_file_replace(&target, bytes) < 0;
    history_replace(file, bytes);
    mu_arena_done(&scratch);
}
