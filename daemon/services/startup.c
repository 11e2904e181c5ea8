/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/services/startup.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/panic.h"
#include "base/text.h"
#include "sys/log.h"

enum { PATH_SIZE = MU_SETTINGS_VALUE_SIZE + 32 };

void
mu_startup_prepare_process(const struct mu_settings *settings, const char *program,
                           bool is_foreground)
{
    (void)umask(027);
    (void)signal(SIGPIPE, SIG_IGN);
    mu_log_init(&(struct mu_log_config){
        .name = program, .level_min = settings->log_level, .is_stderr = is_foreground});
    if (settings->is_memory_locked && mlockall(MCL_CURRENT | MCL_FUTURE | MCL_ONFAULT) < 0) {
        mu_log(MU_TRACE_WARNING, "cannot lock memory: %s", strerror(errno));
    }
}

int
mu_startup_read_boot_id(char ret_id[static MU_MACHINE_BOOT_ID_SIZE], struct mu_errbuf *err)
{
    if (mu_machine_boot_id(ret_id)) {
        return 0;
    }
    mu_errbuf_set(err, "cannot determine the boot ID: MUSTER_BOOT_ID is too long, or it is unset "
                       "and /proc/sys/kernel/random/boot_id cannot be read");
    return -ENOENT;
}

static int
directory_make(const char *path, mode_t mode, struct mu_errbuf *err)
{
    /* The umask is narrower than what the directory for clients needs. */
    if (mkdir(path, mode) == 0 ? chmod(path, mode) < 0 : errno != EEXIST) {
        int error = -errno;

        mu_errbuf_set(err, "cannot create directory \"%s\": %s", path, strerror(-error));
        return error;
    }
    return 0;
}

int
mu_startup_make_directories(const struct mu_settings *settings, struct mu_errbuf *err)
{
    int error = directory_make(settings->run_folder, 0755, err);

    return error ? error : directory_make(settings->state_folder, 0750, err);
}

/* Empty settings mean the executor's own defaults. */
static const char *
null_if_empty(const char *setting)
{
    return setting[0] == '\0' ? NULL : setting;
}

int
mu_startup_open_agent_runner(const struct mu_settings *settings, const struct mu_exec_config *base,
                             struct mu_exec **ret_exec, struct mu_errbuf *err)
{
    struct mu_exec_config config = *base;
    int count;
    int error;

    config.run_folder = settings->run_folder;
    config.host.ocf_root = null_if_empty(settings->ocf_root);
    config.host.lsb_folder = null_if_empty(settings->lsb_folder);
    config.host.fence_folder = null_if_empty(settings->fence_folder);
    config.host.helpers_folder = null_if_empty(settings->helpers_folder);
    config.host.is_debug = settings->log_level == MU_TRACE_DEBUG;
    error = mu_exec_new(&config, ret_exec, err);
    count = error ? 0 : mu_exec_recover(*ret_exec);
    if (count > 0) {
        mu_log(MU_TRACE_INFO, "%d operations started by the previous %s are still running", count,
               program_invocation_short_name);
    } else if (count < 0) {
        mu_log(MU_TRACE_WARNING, "cannot check for operations left by the previous %s: %s",
               program_invocation_short_name, strerror(-count));
    }
    return error;
}

const char **
mu_startup_list_moved_resources(const struct mu_exec *exec, uint32_t *ret_count)
{
    const char **moved;
    uint32_t count = 0;

    while (mu_exec_get_moved(exec, count)) {
        count++;
    }
    moved = calloc(count + 1, sizeof(*moved));
    mu_assert(moved);
    for (uint32_t i = 0; i < count; i++) {
        moved[i] = mu_exec_get_moved(exec, i);
    }
    *ret_count = count;
    return moved;
}

uint64_t
mu_startup_generate_incarnation(void)
{
    uint64_t incarnation = 0;

    while (incarnation == 0) {
        if (getrandom(&incarnation, sizeof(incarnation), 0) != (ssize_t)sizeof(incarnation)) {
            incarnation = 0;
        }
    }
    return incarnation;
}

uint32_t
mu_startup_count_processors(void)
{
    long count = sysconf(_SC_NPROCESSORS_ONLN);

    return count > 0 ? (uint32_t)count : 1;
}

static const char *
pid_path(const struct mu_settings *settings, const char *program, char path[static PATH_SIZE])
{
    (void)mu_text_format(path, PATH_SIZE, "%s/%s.pid", settings->run_folder, program);
    return path;
}

void
mu_startup_write_pid(const struct mu_settings *settings, const char *program)
{
    char path[PATH_SIZE];
    FILE *file = fopen(pid_path(settings, program, path), "we");

    if (!file || fprintf(file, "%d\n", (int)getpid()) < 0) {
        mu_log(MU_TRACE_WARNING, "cannot write \"%s\": %s", path, strerror(errno));
    }
    if (file) {
        (void)fclose(file);
    }
}

void
mu_startup_remove_pid(const struct mu_settings *settings, const char *program)
{
    char path[PATH_SIZE];

    (void)unlink(pid_path(settings, program, path));
}
