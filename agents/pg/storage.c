/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tells hung storage from a busy or an idle server.
 *
 * A server whose WAL position advances is not hung, however slow it is. While the position stands
 * still, a process of its own flushes an unnamed file, which unlike a commit adds nothing to the
 * archive. The times are in the run directory, because the supervisor can hang with the storage. */

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

#include "agents/pg/agent.h"

enum { PROBE_INTERVAL_MS = 2000 };

enum time {
    ADVANCED,      /* On the monotonic clock. */
    PROBING_SINCE, /* The same; 0: the last probe has succeeded. */
    WAITED,        /* For how long the server was seen waiting for the same flush. */
};

static struct {
    int fd;
    pid_t prober;
    uint64_t position;
    int64_t waiting_ms; /* Since when; or 0. */
} storage = {.fd = -1};

static int64_t
time_get(int fd, enum time which)
{
    int64_t ms = 0;

    (void)!pread(fd, &ms, sizeof(ms), (off_t)(which * sizeof(ms)));
    return ms;
}

static void
time_set(enum time which, int64_t ms)
{
    (void)!pwrite(storage.fd, &ms, sizeof(ms), (off_t)(which * sizeof(ms)));
}

/* A full disk has a report of its own. Some file systems have no unnamed files. */
static bool
directory_probe(const char *path)
{
    const int fd = open(path, O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
    const bool is_working = (fd >= 0 && write(fd, "", 1) == 1 && fdatasync(fd) == 0) ||
                            (errno != EIO && errno != EROFS);

    if (fd >= 0) {
        (void)close(fd);
    }
    return is_working;
}

_Noreturn static void
prober_run(const char *pgdata, const char *wal)
{
    bool is_working = time_get(storage.fd, PROBING_SINCE) == 0;

    for (int pause_ms = is_working ? PROBE_INTERVAL_MS : 0;; pause_ms = PROBE_INTERVAL_MS) {
        (void)poll(NULL, 0, pause_ms);
        if (is_working && mu_clock_now().ms - time_get(storage.fd, ADVANCED) < PROBE_INTERVAL_MS) {
            continue;
        }
        if (is_working) {
            time_set(PROBING_SINCE, mu_clock_now().ms);
        }
        is_working = directory_probe(wal) && directory_probe(pgdata);
        if (is_working) {
            time_set(PROBING_SINCE, 0);
        }
    }
}

static void
prober_start(struct mu_pg_agent *agent)
{
    const struct mu_spawn_worker worker = {
        .name = "muster-pg-probe",
        .options = {.closes_fds = true, .kept_fd = storage.fd, .parent_death_signal = SIGKILL}};

    storage.prober = mu_spawn_fork(&worker);
    if (storage.prober == 0) {
        prober_run(agent->params.pgdata, mu_pg_make_path(agent, agent->params.pgdata, "pg_wal"));
    }
}

static int64_t
stall_get_ms(int fd)
{
    const int64_t probing_ms = time_get(fd, PROBING_SINCE);
    const int64_t waited_ms = time_get(fd, WAITED);
    const int64_t advanced_ms = time_get(fd, ADVANCED);
    const int64_t probed_ms =
        probing_ms ? mu_clock_now().ms - (probing_ms > advanced_ms ? probing_ms : advanced_ms) : 0;

    return probed_ms > waited_ms ? probed_ms : waited_ms;
}

void
mu_pg_storage_note_progress(void)
{
    time_set(ADVANCED, mu_clock_now().ms);
}

void
mu_pg_storage_update(struct mu_pg_agent *agent)
{
    struct mu_pg_server_facts *server = &agent->facts.server;
    const uint64_t position = server->role == MU_PG_PRIMARY ? server->position : server->received;

    if (storage.fd < 0) {
        storage.fd = open(mu_pg_make_path(agent, agent->run_directory, MU_PG_STORAGE_FILE),
                          O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    }
    if (storage.fd >= 0 && (storage.prober <= 0 || kill(storage.prober, 0) < 0)) {
        prober_start(agent);
    }
    if (!server->is_responding || !agent->awaits_flush || position != storage.position) {
        storage.waiting_ms = 0;
    } else if (storage.waiting_ms == 0) {
        storage.waiting_ms = mu_clock_now().ms;
    }
    if (server->is_responding && position != storage.position) {
        storage.position = position;
        mu_pg_storage_note_progress();
    }
    time_set(WAITED, storage.waiting_ms ? mu_clock_now().ms - storage.waiting_ms : 0);
    server->is_hung = stall_get_ms(storage.fd) >= MU_PG_HUNG_MS;
}

int64_t
mu_pg_storage_get_stall_ms(struct mu_pg_agent *agent)
{
    const int fd = open(mu_pg_make_path(agent, agent->run_directory, MU_PG_STORAGE_FILE),
                        O_RDONLY | O_CLOEXEC);
    const int64_t stall_ms = fd >= 0 ? stall_get_ms(fd) : 0;

    if (fd >= 0) {
        (void)close(fd);
    }
    return stall_ms;
}
