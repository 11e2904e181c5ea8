/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs the actions of setup-data on the nodes, and finds what an interrupted command has left. */

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/file.h>
#include <unistd.h>

#include "sys/clock.h"
#include "tools/common/cli/field.h"
#include "tools/muster/protect/data.h"

enum { PROGRESS_MS = 5000, RETRY_MS = 3000, ATTEMPTS_COUNT_MAX = 5 };

static void
task_set(struct mu_protect *protect, const char *action)
{
    const struct mu_data *data = protect->data;
    json_t *units = json_array();

    mu_takeover_foreach_unit(unit, &protect->takeover)
    {
        (void)json_array_append_new(units, json_string(unit->name));
    }
    protect->setup = mu_protect_keep_json(
        protect,
        json_pack("{s:s, s:s, s:s, s:O*, s:o, s:s*, s:s*, s:s*, s:s*, s:s*, s:b, s:b, s:I, s:O*}",
                  "agent", "data", "action", action, "id", data->id, "directories",
                  data->directories, "units", units, "disk", data->disk, "uuid", data->uuid,
                  "device", data->device, "path",
                  data->kind == MU_DATA_MIRROR ? data->device : data->disk, "source", data->source,
                  "mirror", data->kind == MU_DATA_MIRROR, "configured", data->is_configured,
                  "files", (json_int_t)data->files_count, "owners", data->owners));
    mu_field_set(protect->setup, "uid", json_integer(geteuid()));
    if (protect->takeover.holder) {
        mu_field_set(protect->setup, "holder", json_string(protect->takeover.holder->name));
    }
}

static int
action_collect(struct mu_protect *protect, const char *action, mu_protect_filter *filter)
{
    task_set(protect, action);
    protect->data->replies = mu_protect_keep_json(protect, json_object());
    return mu_protect_collect_step(protect, "setup", filter, protect->data->replies);
}

int
mu_data_run_action(struct mu_protect *protect, const char *action, mu_protect_filter *filter)
{
    const int code = action_collect(protect, action, filter);

    return mu_protect_report_errors(protect, protect->data->replies, code);
}

json_t *
mu_data_get_reply(const struct mu_protect *protect, const struct mu_takeover_node *node)
{
    return json_object_get(protect->data->replies, node->name);
}

/* The job loads its node and outlives a restart of the daemon, so a failed poll is no failed job.
 */
static int
job_poll(struct mu_protect *protect)
{
    const struct mu_takeover_node *holder = protect->takeover.holder;

    for (int attempt = 1;; attempt++) {
        /* A failed attempt must not become the error of a JSON result. */
        const struct mu_tool_voice voice = mu_tool_hush(protect->tool);
        const int code = action_collect(protect, "await", mu_protect_is_holder);
        const json_t *reply = mu_data_get_reply(protect, holder);

        mu_tool_speak(protect->tool, voice);
        if (!mu_field_text(reply, "error") || json_object_get(reply, "active") ||
            attempt == ATTEMPTS_COUNT_MAX || mu_protect_is_interrupted()) {
            return mu_protect_report_errors(protect, protect->data->replies, code);
        }
        mu_tool_warn(protect->tool, "cannot read the progress on node \"%s\": %s; retrying",
                     holder->name, mu_field_text(reply, "error"));
        (void)poll(NULL, 0, RETRY_MS);
    }
}

int
mu_data_run_job(struct mu_protect *protect, const char *action, bool is_copy)
{
    struct mu_instant report = mu_clock_now();
    const int64_t size = protect->data->size;
    int code = mu_data_run_action(protect, action, mu_protect_is_holder);

    while (!code) {
        const json_t *reply;
        int64_t copied;

        code = job_poll(protect);
        reply = mu_data_get_reply(protect, protect->takeover.holder);
        copied = mu_field_number(reply, "copied");
        if (!mu_field_is_true(reply, "active")) {
            break;
        }
        if (is_copy && mu_protect_is_interrupted()) {
            (void)mu_data_run_action(protect, "cancel", mu_protect_is_holder);
            return MU_TOOL_FAILED;
        }
        if (is_copy && size > 0 && copied > 0 && mu_instant_is_due(report, mu_clock_now())) {
            mu_tool_say(protect->tool, "%s %lld of %lld MiB",
                        mu_field_is_true(reply, "verifying") ? "verified" : "copied",
                        mu_data_to_mib(copied < size ? copied : size), mu_data_to_mib(size));
            report = mu_instant_after(mu_clock_now(), PROGRESS_MS);
        }
    }
    return code;
}

/* A switch stops and starts units, so they can be examined only after it. */
static bool
is_any_switching(const struct mu_protect *protect)
{
    const char *node;
    json_t *reply;

    json_object_foreach(protect->data->replies, node, reply)
    {
        if (mu_tool_is_one_of(mu_field_text_or(json_object_get(reply, "job"), "action", "-"),
                              "switch-in switch-out")) {
            return true;
        }
    }
    return false;
}

int
mu_data_read_records(struct mu_protect *protect)
{
    struct mu_takeover *takeover = &protect->takeover;
    struct mu_data *data = protect->data;
    const int code = action_collect(protect, "status", NULL);

    data->record = NULL;
    data->phase = MU_DATA_UNCLAIMED;
    for (size_t i = 0; i < takeover->nodes.count; i++) {
        json_t *record =
            json_object_get(mu_data_get_reply(protect, &takeover->nodes.items[i]), "record");
        const enum mu_data_phase phase = (enum mu_data_phase)mu_field_number(record, "phase");

        if (phase > data->phase) {
            data->phase = phase;
            data->record = record;
            if (phase > (data->is_configured ? MU_DATA_RETURNING : MU_DATA_CLAIMED)) {
                takeover->holder = &takeover->nodes.items[i];
            }
        }
    }
    return code;
}

int
mu_data_require_nodes(struct mu_protect *protect)
{
    const struct mu_takeover *takeover = &protect->takeover;
    const struct mu_takeover_node *absent =
        MU_FIND(node, takeover->nodes.items, takeover->nodes.count,
                mu_field_text(node->facts, "error") != NULL);

    return absent
               ? mu_tool_fail(
                     protect->tool,
                     "cannot examine the disk of node \"%s\": %s; repeat the command when the node is back or has been removed",
                     absent->name, mu_field_text(absent->facts, "error"))
               : MU_TOOL_OK;
}

static int
conflict_refuse(struct mu_protect *protect, const char *node)
{
    return mu_tool_fail(
        protect->tool,
        "another \"muster protect\" or \"muster unprotect\" with data is running on node \"%s\"; wait for it, or interrupt it",
        node);
}

static bool
is_local(const struct mu_takeover *takeover, const struct mu_takeover_node *node)
{
    (void)takeover;
    return node->is_local;
}

/* Each command locks its own node before it tests the others, so at most one of two continues. */
int
mu_data_lock_nodes(struct mu_protect *protect)
{
    const struct mu_takeover *takeover = &protect->takeover;
    const struct mu_takeover_node *local =
        MU_FIND(one, takeover->nodes.items, takeover->nodes.count, one->is_local);
    int code;

    if (!local) {
        return mu_tool_fail(
            protect->tool,
            "cannot move the data from here; run the command on one of the service's nodes");
    }
    code = mu_data_run_action(protect, "grant-lock", is_local);
    if (code) {
        return code;
    }
    protect->lock = fopen(MU_DATA_LOCK, "re");
    if (!protect->lock) {
        return mu_tool_fail(protect->tool, "cannot open \"%s\": %s", MU_DATA_LOCK, strerror(errno));
    }
    if (flock(fileno(protect->lock), LOCK_EX | LOCK_NB) < 0) {
        return conflict_refuse(protect, local->name);
    }
    code = mu_data_read_records(protect);
    for (size_t i = 0; !code && i < takeover->nodes.count; i++) {
        const struct mu_takeover_node *node = &takeover->nodes.items[i];

        if (node != local && mu_field_is_true(mu_data_get_reply(protect, node), "locked")) {
            code = conflict_refuse(protect, node->name);
        }
    }
    if (!code && is_any_switching(protect)) {
        mu_tool_say(protect->tool, "waiting for the last copy of an interrupted command");
    }
    while (!code && is_any_switching(protect)) {
        code = action_collect(protect, "await", NULL);
        code = code ? code : mu_data_read_records(protect);
    }
    return code;
}
