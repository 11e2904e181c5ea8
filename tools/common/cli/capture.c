/* SPDX-License-Identifier: GPL-2.0-or-later */
#define _GNU_SOURCE /* memfd_create */
#include "tools/common/cli/capture.h"

#include <errno.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/text.h"
#include "sys/spawn.h"
#include "tools/common/agent/agents.h"

/* 'errors' is a file for standard error, or negative. */
static int
run(struct mu_arena *arena, const struct mu_capture *capture,
    const char *const *words, int errors, struct mu_text_buffer *text)
{
    char *const neutral[] = {
        mu_arena_strdup(arena, "PATH=/usr/sbin:/usr/bin:/sbin:/bin"),
        mu_text_make(arena, "OCF_ROOT=%s", mu_agents_ocf_root()),
        mu_arena_strdup(arena, "LC_ALL=C.UTF-8"), NULL};
    const struct mu_spawn spawn = {
        .argv = words,
        .envp = capture->variables || capture->keeps_environment ? capture->variables
                                                                 : neutral,
        .options = {.group = MU_SPAWN_NEW_GROUP,
                    .stdin_fd = capture->input > 0 ? capture->input : MU_SPAWN_NULL,
                    .stderr_fd = capture->with_errors ? STDOUT_FILENO
                                 : errors >= 0        ? errors
                                                      : MU_SPAWN_NULL}};
    const struct mu_spawn_limits limits = {.timeout_ms = capture->timeout_ms,
                                           .size_max = capture->size_max,
                                           .is_truncated = capture->is_truncated};
    int result = mu_spawn_capture(&spawn, &limits, text);

    if (capture->ret_rc) {
        *capture->ret_rc = mu_spawn_exit_status(result);
    }
    return result > 0 ? -EIO : result;
}

int
mu_capture_run(struct mu_arena *arena, const struct mu_capture *capture,
               const char *const *words, char **ret_text, size_t *ret_size)
{
    int errors = capture->ret_errors ? memfd_create("errors", MFD_CLOEXEC) : -1;
    struct mu_text_buffer text;
    int error;

    mu_text_buffer_init(&text, arena);
    error = run(arena, capture, words, errors, &text);
    *ret_text = text.data ? text.data : mu_arena_strdup(arena, "");
    *ret_size = text.length;
    if (errors >= 0) {
        char *said = mu_arena_new(arena, char, capture->size_max + 1);

        *capture->ret_errors =
            pread(errors, said, capture->size_max, 0) > 0 ? said : NULL;
        (void)close(errors);
    }
    return error;
}
