/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/setup/state.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/text.h"
#include "client/connection.h"
#include "sys/retire.h"
#include "tools/common/host/local_settings.h"
#include "tools/setup/guard.h"
#include "tools/setup/machine.h"

enum { ASK_MS = 5000, STOP_MS = 30 * 60 * 1000, PAUSE_US = 100000 };

const char *
mu_setup_state_directory(struct mu_tool *tool)
{
    return mu_local_settings_read(tool)->state_folder;
}

const char *
mu_setup_state_run_directory(struct mu_tool *tool)
{
    return mu_local_settings_read(tool)->run_folder;
}

uint16_t
mu_setup_state_remote_port(struct mu_tool *tool)
{
    return (uint16_t)mu_local_settings_read(tool)->remote_port;
}

bool
mu_setup_state_has_config(struct mu_tool *tool)
{
    glob_t found;
    int rc = glob(mu_text_make(&tool->arena, "%s/config/*", mu_setup_state_directory(tool)),
                  GLOB_NOSORT, NULL, &found);

    globfree(&found);
    return rc == 0;
}

static const char *
note_path(struct mu_tool *tool, const char *name)
{
    return mu_text_make(&tool->arena, "%s/setup-%s", mu_setup_state_directory(tool), name);
}

bool
mu_setup_state_has_note(struct mu_tool *tool, const char *name, const char *text)
{
    char *stored;
    size_t size;

    return !mu_tool_read_file(tool, note_path(tool, name), &stored, &size) &&
           strcmp(stored, text) == 0;
}

void
mu_setup_state_write_note(struct mu_tool *tool, const char *name, const char *text)
{
    if (!mu_setup_state_has_note(tool, name, text)) {
        (void)!mu_tool_write_file(note_path(tool, name), text, strlen(text));
    }
}

/* Returns a descriptor that holds the lock, or a negative errno. */
static int
lock_take(const char *directory)
{
    int fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int error;

    if (fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) == 0) {
        return fd;
    }
    error = -errno;
    if (fd >= 0) {
        (void)close(fd);
    }
    return error;
}

/* For a daemon that systemd has not started. */
static bool
daemon_terminate(void)
{
    struct ucred peer = {0};
    socklen_t size = sizeof(peer);
    struct mu_connection *ipc;

    if (mu_connection_open(NULL, ASK_MS, &ipc, NULL)) {
        return false;
    }
    (void)getsockopt(mu_connection_get_fd(ipc), SOL_SOCKET, SO_PEERCRED, &peer, &size);
    mu_connection_close(ipc);
    return peer.pid > 1 && kill(peer.pid, SIGTERM) == 0;
}

int
mu_setup_state_stop_daemon(struct mu_tool *tool)
{
    const char *directory = mu_setup_state_directory(tool);
    int64_t end_ms;
    int fd;

    (void)mu_setup_machine_systemctl("stop", "musterd");
    end_ms = mu_tool_now_ms() + (!daemon_terminate() ? ASK_MS : mu_tool_timeout_ms(tool, STOP_MS));
    while ((fd = lock_take(directory)) == -EWOULDBLOCK) {
        if (mu_setup_machine_is_interrupted() || mu_tool_now_ms() > end_ms) {
            return mu_tool_fail(tool, "musterd has not stopped; run \"muster "
                                      "status\" to see what it is waiting for");
        }
        (void)usleep(PAUSE_US);
    }
    if (fd >= 0) {
        (void)close(fd);
    }
    return MU_TOOL_OK;
}

static int
entries_move_back(const char *path, int directory)
{
    DIR *retired = opendir(path);
    const struct dirent *entry;
    int error = retired ? 0 : -errno;

    while (!error && retired && (entry = readdir(retired))) {
        if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0 &&
            renameat(dirfd(retired), entry->d_name, directory, entry->d_name) < 0) {
            error = -errno;
        }
    }
    if (retired) {
        (void)closedir(retired);
    }
    return error ? error : fsync(directory) < 0 || rmdir(path) < 0 ? -errno : 0;
}

static int
state_directory_swap(struct mu_tool *tool, const char *directory, const char *back,
                     const char **ret_path)
{
    int fd = lock_take(directory);
    char *path = mu_arena_new(&tool->arena, char, PATH_MAX);
    struct mu_errbuf err;
    int code = MU_TOOL_OK;

    *ret_path = NULL;
    if (fd < 0) {
        return fd == -ENOENT
                   ? MU_TOOL_OK
                   : mu_tool_fail(tool, "cannot lock \"%s\": %s", directory,
                                  fd == -EWOULDBLOCK ? "musterd is running" : strerror(-fd));
    }
    if (mu_retire_archive_state_dir(directory, path, &err)) {
        code = mu_tool_fail(tool, "%s", err.text);
    } else if (back && entries_move_back(back, fd)) {
        code = mu_tool_fail(tool,
                            "cannot move the state in \"%s\" back to "
                            "\"%s\"",
                            back, directory);
    } else if (*path) {
        *ret_path = path;
    }
    (void)close(fd);
    return code;
}

int
mu_setup_state_archive(struct mu_tool *tool, const char **ret_path)
{
    int code = mu_setup_guard_stop(tool);

    *ret_path = NULL;
    return code ? code : state_directory_swap(tool, mu_setup_state_directory(tool), NULL, ret_path);
}

int
mu_setup_state_archive_in(struct mu_tool *tool, const char *directory, const char **ret_path)
{
    return state_directory_swap(tool, directory, NULL, ret_path);
}

void
mu_setup_state_unarchive(struct mu_tool *tool, const char *path)
{
    if (!mu_setup_guard_stop(tool)) {
        mu_setup_state_unarchive_in(tool, mu_setup_state_directory(tool), path);
    }
}

void
mu_setup_state_unarchive_in(struct mu_tool *tool, const char *directory, const char *path)
{
    const char *ignored;

    (void)state_directory_swap(tool, directory, path, &ignored);
}
