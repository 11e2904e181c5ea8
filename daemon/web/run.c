/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "base/arena.h"
#include "daemon/web/run.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "sys/file_io.h"
#include "sys/spawn.h"

enum { ANSWER_SIZE_MAX = 32 << 20 };

static int
muster_spawn(const char *const *words, int64_t timeout_ms, const int fds[3], int *ret_code)
{
    const char *argv[MU_WEB_RUN_WORDS_MAX + 2] = {"muster"};
    static char bare[] = "MUSTER_BARE_MESSAGES=1";
    struct mu_arena arena;
    struct mu_spawn spawn = {
        .argv = argv,
        .options = {
            .resets_signals = true, .stdin_fd = fds[0], .stdout_fd = fds[1], .stderr_fd = fds[2]}};
    int status;

    for (unsigned i = 0; words[i]; i++) {
        if (i == MU_WEB_RUN_WORDS_MAX) {
            return -E2BIG;
        }
        argv[i + 1] = words[i];
    }
    mu_arena_init(&arena, ANSWER_SIZE_MAX);
    spawn.envp = mu_spawn_environment(&arena, (char *[]){bare, NULL});
    status = mu_spawn_run(&spawn, timeout_ms);
    mu_arena_done(&arena);
    if (status < 0) {
        return status;
    }
    *ret_code = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
    return 0;
}

static int
output_read(int fd, char **ret_text, size_t *ret_size)
{
    struct stat status;
    size_t size;
    char *text;

    if (fstat(fd, &status) < 0 || status.st_size > ANSWER_SIZE_MAX) {
        return -E2BIG;
    }
    size = (size_t)status.st_size;
    text = malloc(size + 1);
    if (!text) {
        return -ENOMEM;
    }
    if (lseek(fd, 0, SEEK_SET) != 0 || mu_file_read_fd(fd, text, size) != (ssize_t)size) {
        free(text);
        return -EIO;
    }
    text[size] = '\0';
    *ret_text = text;
    *ret_size = size;
    return 0;
}

int
mu_web_run_muster(const char *const *words, const char *input, int64_t timeout_ms,
                  struct mu_web_run_answer *ret_answer)
{
    struct mu_web_run_answer answer = {0};
    int in = mu_file_open_memory(input ? input : "", input ? strlen(input) : 0);
    int out = memfd_create("out", MFD_CLOEXEC);
    int messages = memfd_create("said", MFD_CLOEXEC);
    size_t messages_size;
    int error = in < 0 || out < 0 || messages < 0
                    ? -errno
                    : muster_spawn(words, timeout_ms, (int[]){in, out, messages}, &answer.code);

    if (!error) {
        error = output_read(out, &answer.out, &answer.out_size);
    }
    if (!error) {
        error = output_read(messages, &answer.messages, &messages_size);
    }
    if (error) {
        free(answer.out);
    } else {
        *ret_answer = answer;
    }
    if (in >= 0) {
        (void)close(in);
    }
    if (out >= 0) {
        (void)close(out);
    }
    if (messages >= 0) {
        (void)close(messages);
    }
    return error;
}
