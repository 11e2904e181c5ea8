/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/drill/runner.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/panic.h"
#include "base/text.h"
#include "daemon/exec/exec_process.h"
#include "drill/json.h"
#include "sys/clock.h"
#include "sys/file_io.h"

enum {
    SLOTS_COUNT = 8,
    MARGIN_MS = 60000, /* For all but validate-all, and for the client to fetch the result. */
    RESULT_MS = 2 * MARGIN_MS,  /* How long a result is kept. */
    ABANDONED_MS = 15000,       /* The same if another task needs its slot. */
    REPLY_SIZE_MAX = 120 << 10, /* A remote node's reply is dropped above 128 KiB. */
};

struct slot {
    char id[64];   /* Empty: the slot is free, once its process has exited. */
    int output_fd; /* A memory file, while 'id' is set. */
    bool has_succeeded;
    bool has_timed_out;
    uint64_t fetched; /* Orders the slots whose result has been fetched; otherwise 0. */
    struct mu_exec_process process;
    struct mu_loop_timer timer;
};

struct mu_drill_runner {
    const struct mu_exec_config *exec;
    const char *program;
    uint64_t fetched_count;
    struct slot slots[SLOTS_COUNT];
};

static void
slot_release(struct slot *slot)
{
    if (slot->id[0]) {
        (void)close(slot->output_fd);
        slot->id[0] = '\0';
        mu_loop_timer_disarm(&slot->timer);
    }
}

static void
on_helper_exit(void *user, const struct mu_exec_exit *exit)
{
    struct slot *slot = user;

    slot->has_succeeded = exit->status == 0;
    mu_exec_process_done(&slot->process);
    mu_loop_timer_arm(&slot->timer, mu_instant_after(mu_clock_now(), RESULT_MS));
}

static void
on_deadline(void *user)
{
    struct slot *slot = user;

    if (slot->process.state == MU_EXEC_PROCESS_IDLE) {
        slot_release(slot);
    } else {
        slot->has_timed_out = true;
        mu_exec_process_signal(&slot->process, SIGKILL);
    }
}

static int
helper_start(struct slot *slot, const char *program, const json_t *task)
{
    char *text = json_dumps(task, JSON_COMPACT);
    int input_fd = text ? mu_file_open_memory(text, strlen(text)) : -1;
    int output_fd = memfd_create("muster-drill-inventory", MFD_CLOEXEC);
    int error = -ENOMEM;

    free(text);
    if (input_fd >= 0 && output_fd >= 0) {
        error = mu_exec_process_spawn(
            &slot->process, &(struct mu_spawn){.argv = (const char *[]){program, NULL},
                                               .options = {.resets_signals = true,
                                                           .group = MU_SPAWN_NEW_SESSION,
                                                           .stdin_fd = input_fd,
                                                           .stdout_fd = output_fd,
                                                           .closes_fds = true,
                                                           .parent_death_signal = SIGKILL}});
    }
    if (input_fd >= 0) {
        (void)close(input_fd);
    }
    if (error) {
        if (output_fd >= 0) {
            (void)close(output_fd);
        }
        return error;
    }
    (void)mu_text_format(slot->id, sizeof(slot->id), "%s", mu_drill_get_text(task, "id"));
    slot->output_fd = output_fd;
    slot->has_timed_out = false;
    slot->fetched = 0;
    mu_loop_timer_arm(
        &slot->timer,
        mu_instant_after(mu_clock_now(), mu_field_number(task, "timeout_ms") + MARGIN_MS));
    return 0;
}

static char *
error_reply(const char *problem, const char *cause)
{
    char text[256];

    (void)mu_text_format(text, sizeof(text), "{\"error\": \"%s: %s\"}", problem, cause);
    return strdup(text);
}

static char *
helper_result_poll(struct mu_drill_runner *runner, struct slot *slot)
{
    off_t size;
    char *text;

    if (slot->has_timed_out) {
        slot->fetched = ++runner->fetched_count;
        return error_reply("timed out", "a file system or the name service might hang");
    }
    if (slot->process.state != MU_EXEC_PROCESS_IDLE) {
        return strdup("{\"running\": true}");
    }
    size = lseek(slot->output_fd, 0, SEEK_END);
    text = slot->has_succeeded && size > 0 && size <= REPLY_SIZE_MAX ? calloc(1, (size_t)size + 1)
                                                                     : NULL;
    if (!text || pread(slot->output_fd, text, (size_t)size, 0) != size) {
        free(text);
        text = error_reply("the helper program failed", size > REPLY_SIZE_MAX
                                                            ? "its output exceeds 120 KiB"
                                                            : "see the log of the node");
    }
    slot->fetched = ++runner->fetched_count;
    return text;
}

/* Frees the slot of the oldest fetched result, or of one that a killed client will never fetch.
 * Returns that slot, or null. */
static struct slot *
slot_reclaim(struct mu_drill_runner *runner)
{
    const struct mu_instant limit = mu_instant_after(mu_clock_now(), RESULT_MS - ABANDONED_MS);
    struct slot *oldest = NULL;

    for (struct slot *slot = runner->slots; slot < runner->slots + SLOTS_COUNT; slot++) {
        if (slot->process.state == MU_EXEC_PROCESS_IDLE &&
            (slot->fetched != 0 || mu_instant_is_due(slot->timer.deadline, limit)) &&
            (!oldest || slot->fetched < oldest->fetched)) {
            oldest = slot;
        }
    }
    if (oldest) {
        slot_release(oldest);
    }
    return oldest;
}

static char *
task_handle(struct mu_drill_runner *runner, json_t *task)
{
    const struct mu_agent_host *host = &runner->exec->host;
    struct slot *free_slot = NULL;
    int error;

    for (struct slot *slot = runner->slots; slot < runner->slots + SLOTS_COUNT; slot++) {
        if (slot->id[0] && mu_drill_field_equals(task, "id", slot->id)) {
            return helper_result_poll(runner, slot);
        }
        if (!slot->id[0] && slot->process.state == MU_EXEC_PROCESS_IDLE) {
            free_slot = slot;
        }
    }
    if (!*mu_drill_get_text(task, "id") ||
        (!*mu_drill_get_text(task, "type") && !json_object_get(task, "step"))) {
        return error_reply("test not found", "the daemon has restarted or the resource is removed");
    }
    if ((uint64_t)mu_field_number(task, "timeout_ms") > INT32_MAX) {
        mu_field_set(task, "timeout_ms", json_integer(INT32_MAX));
    }
    free_slot = free_slot ? free_slot : slot_reclaim(runner);
    if (!free_slot) {
        return error_reply("too many tests at once", "other drills are running, or hang");
    }
    mu_field_set(task, "host",
                 json_pack("{s:s, s:s, s:s, s:s, s:I}", "ocf", host->ocf_root, "lsb",
                           host->lsb_folder, "helpers", host->helpers_folder, "secrets",
                           host->secrets_folder, "id", (json_int_t)host->node_id));
    error = helper_start(free_slot, runner->program, task);
    return error ? error_reply("cannot run the helper program", strerror(-error))
                 : helper_result_poll(runner, free_slot);
}

char *
mu_drill_runner_reply(struct mu_drill_runner *runner, const char *text)
{
    json_t *task = json_loads(text, 0, NULL);
    char *reply = task_handle(runner, task);

    json_decref(task);
    return reply;
}

struct mu_drill_runner *
mu_drill_runner_new(const struct mu_exec_config *exec)
{
    return mu_drill_runner_new_for(exec, MU_INVENTORY_PROGRAM);
}

struct mu_drill_runner *
mu_drill_runner_new_for(const struct mu_exec_config *exec, const char *program)
{
    struct mu_drill_runner *runner = calloc(1, sizeof(*runner));

    mu_assert(runner);
    runner->exec = exec;
    runner->program = program;
    for (struct slot *slot = runner->slots; slot < runner->slots + SLOTS_COUNT; slot++) {
        mu_exec_process_init(&slot->process, exec->loop, on_helper_exit, slot);
        mu_loop_timer_init(&slot->timer, exec->loop, on_deadline, slot);
    }
    return runner;
}

void
mu_drill_runner_free(struct mu_drill_runner *runner)
{
    for (size_t i = 0; runner && i < SLOTS_COUNT; i++) {
        struct slot *slot = &runner->slots[i];

        if (slot->process.state != MU_EXEC_PROCESS_IDLE) {
            mu_exec_process_signal(&slot->process, SIGKILL);
        }
        mu_exec_process_done(&slot->process);
        mu_loop_timer_disarm(&slot->timer);
        slot_release(slot);
    }
    free(runner);
}
