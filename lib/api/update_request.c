/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/update_request.h"

#include <errno.h>
#include <string.h>

#include "api/job_request.h"
#include "base/field.h"
#include "base/text.h"
#include "replica/body.h"

enum {
    DEFAULT_TIMEOUT_MS = 15 * 60 * 1000,
    DEFAULT_COMMAND_TIMEOUT_MS = 60 * 60 * 1000,
    TIMEOUT_MIN_MS = 1000,
    TIMEOUT_MAX_MS = 7 * 24 * 60 * 60 * 1000,
    MESSAGE_LENGTH_MAX = 1000,
};
#define DELAY_MAX_MS (INT64_C(366) * 24 * 60 * 60 * 1000)

struct reader {
    const struct mu_state *state;
    struct mu_arena *arena;
    struct mu_errbuf *err;
};

/* A command has the form and the limits of a job's. */
static int
command_read(const struct reader *reader, json_t *command, struct mu_span *ret_spec)
{
    static const struct mu_api_credentials root = {.uid = 0, .user = "root"};
    json_t *request = json_pack("{s:{s:O, s:s}}", "job", "command", command, "directory", "/");
    struct mu_job_entry entry;
    const int r = mu_job_request_read(request, &root, reader->arena, &entry, reader->err);

    json_decref(request);
    *ret_spec = entry.job.spec;
    if (r < 0 || ret_spec->size > MU_JOB_SPEC_SIZE_MAX) {
        mu_errbuf_set(reader->err,
                      "invalid command: expected a program and its arguments, of at most %d "
                      "bytes; install a longer script on the nodes",
                      MU_JOB_SPEC_SIZE_MAX);
        return -EINVAL;
    }
    return 0;
}

static int
nodes_read(const struct reader *reader, const json_t *names, struct mu_update *update)
{
    const struct mu_state *state = reader->state;
    bool *is_listed = mu_arena_new(reader->arena, bool, state->nodes_count + 1);

    if (json_array_size(names) == 0 || json_array_size(names) > MU_NODES_COUNT_MAX) {
        mu_errbuf_set(reader->err, "invalid list of nodes: expected 1 to %d names",
                      MU_NODES_COUNT_MAX);
        return -EINVAL;
    }
    update->nodes = mu_arena_new(reader->arena, struct mu_update_node, json_array_size(names));
    for (size_t i = 0; i < json_array_size(names); i++) {
        const char *name = json_string_value(json_array_get(names, i));
        const struct mu_state_node *node = name ? mu_state_find_node_by_name(state, name) : NULL;

        if (!node) {
            mu_errbuf_set(reader->err, "node \"%.64s\" not found; see \"muster status\"",
                          name ? name : "");
            return -ENOENT;
        }
        if (node->remote.kind == MU_REMOTE_KIND_BUNDLE) {
            mu_errbuf_set(reader->err,
                          "cannot update node \"%s\": it is part of a bundle; change the "
                          "bundle's image instead",
                          name);
            return -EINVAL;
        }
        if (!is_listed[node - state->nodes]) {
            is_listed[node - state->nodes] = true;
            update->nodes[update->nodes_count++].name = node->name;
        }
    }
    return 0;
}

static int
limits_check(const struct reader *reader, const struct mu_update_options *options)
{
    static const char *const names[] = {"drain", "command", "reboot", "wait"};
    const int64_t timeouts[] = {options->drain_timeout_ms, options->command_timeout_ms,
                                options->reboot_timeout_ms, options->wait_timeout_ms};

    for (size_t i = 0; i < sizeof(timeouts) / sizeof(timeouts[0]); i++) {
        if (timeouts[i] < TIMEOUT_MIN_MS || timeouts[i] > TIMEOUT_MAX_MS) {
            mu_errbuf_set(reader->err, "invalid timeout (--%s-timeout): expected 1 s to 7 days",
                          names[i]);
            return -EINVAL;
        }
    }
    if (options->batch_size == 0) {
        mu_errbuf_set(reader->err, "invalid batch size: expected 1 to %d", MU_NODES_COUNT_MAX);
    } else if (options->start_ms < 0 || options->start_ms - reader->state->wall_ms > DELAY_MAX_MS) {
        mu_errbuf_set(reader->err, "invalid start time: expected a time within a year from now");
    } else if (options->hold_ms < 0 || options->hold_ms > TIMEOUT_MAX_MS) {
        mu_errbuf_set(reader->err, "invalid hold time (--hold): expected at most 7 days");
    } else if (options->hold_ms > 0 && mu_state_level(reader->state) < MU_FEATURE_PROCEDURE) {
        mu_errbuf_set(reader->err, "a hold time is not supported while a member runs Muster 0.3; "
                                   "update one node at a time with --node");
        return -EOPNOTSUPP;
    } else if (strlen(options->message) > MESSAGE_LENGTH_MAX) {
        mu_errbuf_set(reader->err, "the message is too long; the limit is %d bytes",
                      MESSAGE_LENGTH_MAX);
    } else {
        return 0;
    }
    return -EINVAL;
}

static int
start_request_read(const struct reader *reader, json_t *json, struct mu_update *update)
{
    json_t *command = NULL;
    json_t *reboot = NULL;
    json_t *nodes = NULL;
    json_int_t batch = 1;
    json_int_t start_ms = 0;
    json_int_t drain_ms = DEFAULT_TIMEOUT_MS;
    json_int_t command_ms = DEFAULT_COMMAND_TIMEOUT_MS;
    json_int_t reboot_ms = DEFAULT_TIMEOUT_MS;
    json_int_t wait_ms = DEFAULT_TIMEOUT_MS;
    json_int_t hold_ms = 0;
    const char *message = "";
    int may_stop = 0;
    int has_failback = 1;
    json_error_t error;
    int r;

    if (json_unpack_ex(json, &error, JSON_STRICT,
                       "{s:o, s?o, s?o, s?I, s?I, s?I, s?I, s?I, s?I, s?s, s?b, s?b, s?I}",
                       "command", &command, "reboot", &reboot, "nodes", &nodes, "batch", &batch,
                       "start_ms", &start_ms, "drain_timeout_ms", &drain_ms, "command_timeout_ms",
                       &command_ms, "reboot_timeout_ms", &reboot_ms, "wait_timeout_ms", &wait_ms,
                       "message", &message, "allow_stop", &may_stop, "failback", &has_failback,
                       "hold_ms", &hold_ms) < 0) {
        mu_errbuf_set(reader->err, "invalid value for field \"update\": %s; see muster-api(7)",
                      mu_text_clean(reader->arena, error.text, MU_TEXT_LINE));
        return -EINVAL;
    }
    update->options = (struct mu_update_options){
        .message = message,
        .batch_size = batch > 0 && batch <= MU_NODES_COUNT_MAX ? (uint32_t)batch : 0,
        .may_stop = may_stop != 0,
        .has_failback = has_failback != 0,
        .start_ms = start_ms,
        .hold_ms = hold_ms,
        .drain_timeout_ms = drain_ms,
        .command_timeout_ms = command_ms,
        .reboot_timeout_ms = reboot_ms,
        .wait_timeout_ms = wait_ms};
    r = limits_check(reader, &update->options);
    r = r < 0 ? r : command_read(reader, command, &update->options.command);
    r = r < 0 || !reboot ? r : command_read(reader, reboot, &update->options.reboot);
    return r < 0 || !nodes ? r : nodes_read(reader, nodes, update);
}

static int
timeouts_read(const struct reader *reader, json_t *json, struct mu_update *update)
{
    const struct mu_update *old = &reader->state->jobs.update;
    json_int_t drain_ms = old->options.drain_timeout_ms;
    json_int_t command_ms = old->options.command_timeout_ms;
    json_int_t reboot_ms = old->options.reboot_timeout_ms;
    json_int_t wait_ms = old->options.wait_timeout_ms;

    if (json_unpack_ex(json, NULL, JSON_STRICT, "{s?I, s?I, s?I, s?I}", "drain_timeout_ms",
                       &drain_ms, "command_timeout_ms", &command_ms, "reboot_timeout_ms",
                       &reboot_ms, "wait_timeout_ms", &wait_ms) < 0) {
        mu_errbuf_set(reader->err, "invalid value for field \"update\": a resume accepts only "
                                   "timeouts; see muster-api(7)");
        return -EINVAL;
    }
    for (uint32_t i = 0; command_ms != old->options.command_timeout_ms && i < old->nodes_count;
         i++) {
        if (old->nodes[i].phase == MU_UPDATE_NODE_UPDATING && !old->nodes[i].is_failed) {
            mu_errbuf_set(reader->err, "cannot change the timeout of a running command; pause the "
                                       "update, and wait until the command has finished");
            return -EBUSY;
        }
    }
    update->options = (struct mu_update_options){.message = "",
                                                 .batch_size = 1,
                                                 .drain_timeout_ms = drain_ms,
                                                 .command_timeout_ms = command_ms,
                                                 .reboot_timeout_ms = reboot_ms,
                                                 .wait_timeout_ms = wait_ms};
    return limits_check(reader, &update->options);
}

int
mu_update_request_read(const json_t *request, const struct mu_state *state, struct mu_arena *arena,
                       struct mu_job_entry *ret_entry, struct mu_errbuf *err)
{
    static const char *const actions[] = {"start", "pause", "resume", "skip", "abort"};
    const char *name = mu_field_text(request, "action");
    json_t *json = json_object_get(request, "update");
    struct mu_update update = {.id = state->jobs.update.id + 1};
    unsigned action = MU_UPDATE_START;
    int r = 0;

    while (action < MU_UPDATE_STEP && strcmp(actions[action], name) != 0) {
        action++;
    }
    if (action == MU_UPDATE_STEP ||
        (action != MU_UPDATE_RESUME && (action == MU_UPDATE_START) != json_is_object(json))) {
        mu_errbuf_set(err, "invalid action: expected start with the field \"update\", resume, "
                           "or pause, skip or abort without it");
        return -EINVAL;
    }
    *ret_entry =
        (struct mu_job_entry){.type = MU_JOB_ENTRY_UPDATE, .action = (enum mu_update_action)action};
    if (action == MU_UPDATE_START) {
        r = start_request_read(&(struct reader){state, arena, err}, json, &update);
        ret_entry->update = mu_body_encode(arena, mu_update_visit, &update);
    } else if (json_object_size(json) > 0 && mu_update_is_unfinished(&state->jobs.update)) {
        r = timeouts_read(&(struct reader){state, arena, err}, json, &update);
        ret_entry->update = mu_body_encode(arena, mu_update_visit, &update);
    }
    return r;
}
