/* SPDX-License-Identifier: GPL-2.0-or-later */
/* setup-data: runs one action of "muster protect --data" on this node; see protocol.h.
 *
 * A long action is a job in a transient unit, so it depends neither on the command nor on musterd,
 * and only one runs at a time. systemd runs the recovery however the job ends. */

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agents/data/disk.h"
#include "agents/data/inspect.h"
#include "agents/data/transfer.h"
#include "agents/data/units.h"
#include "base/array.h"
#include "base/size.h"

enum { AWAIT_MS = 1000, POLL_MS = 20 };

static const char job_unit[] = "muster-data.service";
static const char job_request[] = MU_DATA_RUN_DIRECTORY "/request";
static const char job_reply[] = MU_DATA_RUN_DIRECTORY "/reply";

/* systemd removes the unit's runtime directory after the recovery. */
static bool
is_job_active(void)
{
    return access(MU_DATA_RUN_DIRECTORY "/job", F_OK) == 0;
}

static bool
job_launch(struct mu_data_task *task)
{
    const char *self = mu_data_get_text(task, "program");

    if (is_job_active()) {
        return mu_data_fail(task, "%s is still running; repeat the command later", job_unit);
    }
    (void)unlink(job_reply);
    (void)unlink(MU_DATA_PROGRESS);
    return mu_data_write_json(task, job_request, task->request) &&
           MU_DATA_RUN(task, "systemd-run", "--quiet", "--collect", "--unit", job_unit,
                       "--description=Muster data transfer", "-pType=exec", "-pTimeoutStopSec=1h",
                       "-pRuntimeDirectory=muster-data/job",
                       mu_text_make(task->arena, "-pExecStopPost=%s recover", self), self, "job");
}

static bool
job_cancel(struct mu_data_task *task)
{
    char *output;

    if (is_job_active()) {
        (void)mu_data_capture(task, (const char *[]){"systemctl", "stop", job_unit, NULL}, &output);
    }
    return !is_job_active() || mu_data_fail(task, "cannot stop %s; see its journal", job_unit);
}

static bool
job_await(struct mu_data_task *task)
{
    for (int waited_ms = 0; is_job_active(); waited_ms += POLL_MS) {
        if (waited_ms >= AWAIT_MS) {
            mu_field_set(task->reply, "active", json_true());
            (void)json_object_update_new(task->reply, json_load_file(MU_DATA_PROGRESS, 0, NULL));
            return true;
        }
        (void)poll(NULL, 0, POLL_MS);
    }
    mu_field_set(task->reply, "active", json_false());
    return json_object_update_new(task->reply, json_load_file(job_reply, 0, NULL)) == 0 ||
           mu_data_fail(task, "the transfer was killed; see \"journalctl -u %s\"", job_unit);
}

static bool
status_read(struct mu_data_task *task)
{
    const int fd = open(MU_DATA_LOCK, O_RDONLY | O_CREAT | O_CLOEXEC, 0400);

    if (fd < 0) {
        return mu_data_check(task, fd, "open", MU_DATA_LOCK);
    }
    mu_field_set(task->reply, "locked", json_boolean(flock(fd, LOCK_SH | LOCK_NB) < 0));
    (void)close(fd);
    mu_field_set(task->reply, "record", json_incref(task->record));
    return true;
}

static bool
lock_grant(struct mu_data_task *task)
{
    const uid_t uid = (uid_t)mu_field_number(task->request, "uid");

    return mu_data_check(task, lchown(MU_DATA_LOCK, uid, 0), "change the owner of", MU_DATA_LOCK);
}

static bool
node_inspect(struct mu_data_task *task)
{
    mu_field_set(task->reply, "has_conditions", json_boolean(mu_data_has_conditions(task)));
    return (mu_data_get_phase(task) > MU_DATA_CLAIMED || mu_data_inspect_directories(task)) &&
           (!*mu_data_get_text(task, "disk") || mu_data_inspect_disk(task));
}

static bool
mount_points_create(struct mu_data_task *task)
{
    const char **directory = task->directories;

    while (*directory && mu_data_make_directory(task, *directory)) {
        directory++;
    }
    return !*directory;
}

static bool
disk_claim(struct mu_data_task *task)
{
    return mu_data_get_phase(task) > MU_DATA_CLAIMED ||
           (mount_points_create(task) && mu_data_set_phase(task, MU_DATA_CLAIMED));
}

static bool
data_require(struct mu_data_task *task)
{
    return mount_points_create(task) && mu_data_add_conditions(task);
}

static bool
record_delete(struct mu_data_task *task)
{
    return mu_data_set_phase(task, MU_DATA_UNCLAIMED);
}

static bool
action_run(struct mu_data_task *task, bool is_in_job)
{
    static const struct action {
        const char *name;
        bool (*run)(struct mu_data_task *task);
        bool is_job;
    } actions[] = {
        {"status", status_read, false},
        {"grant-lock", lock_grant, false},
        {"inspect", node_inspect, false},
        {"measure", mu_data_measure, false},
        {"compare-owners", mu_data_compare_owners, false},
        {"write-token", mu_data_write_token, false},
        {"read-token", mu_data_read_token, false},
        {"claim", disk_claim, false},
        {"copy-in", mu_data_copy_in, true},
        {"switch-in", mu_data_switch_in, true},
        {"require", data_require, false},
        {"copy-out", mu_data_copy_out, true},
        {"switch-out", mu_data_switch_out, true},
        {"release", mu_data_remove_conditions, false},
        {"unclaim", record_delete, false},
        {"start-volume", mu_data_start_volume, false},
        {"stop-volume", mu_data_stop_volume, false},
        {"await", job_await, false},
        {"cancel", job_cancel, false},
    };
    const struct action *action = MU_FIND(one, actions, MU_COUNT(actions),
                                          mu_field_text_equals(task->request, "action", one->name));

    if (!action) {
        return mu_data_fail(task, "unknown action; run \"muster version\" to compare the nodes");
    }
    if (is_in_job) {
        return mu_data_recover(task) && action->run(task); /* A power cut skips the recovery. */
    }
    return action->is_job ? job_launch(task) : action->run(task);
}

int
main(int argc, char **argv)
{
    const bool is_job = argc == 2 && mu_text_equal(argv[1], "job");
    const bool is_recovery = argc == 2 && mu_text_equal(argv[1], "recover");
    struct mu_arena arena;
    struct mu_data_task task = {.arena = &arena};
    bool is_done;

    if (argc > 1 && !is_job && !is_recovery) {
        (void)fprintf(stderr, "usage: %s <TASK (internal helper of \"muster protect\")\n", argv[0]);
        return 2;
    }
    (void)umask(022);
    (void)signal(SIGIO, SIG_IGN); /* It announces the break of a lease. */
    mu_arena_init(&arena, MU_SIZE_GIB(16));
    task.reply = json_object();
    /* The job is read before the record, which only a job changes. */
    if (argc == 1 && is_job_active()) {
        mu_field_set(task.reply, "job", json_load_file(job_request, 0, NULL));
    }
    is_done = mu_data_open_task(&task, argc > 1 ? json_load_file(job_request, 0, NULL)
                                                : json_loadf(stdin, 0, NULL));
    mu_field_set(task.request, "program", json_string(argv[0]));
    is_done = is_done && (is_recovery ? mu_data_recover(&task) : action_run(&task, is_job));
    if (argc == 1) {
        is_done = json_dumpf(task.reply, stdout, JSON_COMPACT) == 0;
    } else if (!is_done) {
        (void)fprintf(stderr, "%s\n", mu_field_text_or(task.reply, "error", ""));
    }
    if (is_job) {
        (void)mu_data_write_json(&task, job_reply, task.reply);
    }
    json_decref(task.request);
    json_decref(task.record);
    json_decref(task.reply);
    mu_arena_done(&arena);
    return is_done ? 0 : 1;
}
