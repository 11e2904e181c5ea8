/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Fence disk: formats, lists and clears the shared disks of self-fencing.
 *
 * The commands access the disks themselves, so they also work while no daemon runs. */

#include <string.h>
#include <sys/stat.h>

#include "base/array.h"
#include "base/text.h"
#include "model/lease.h"
#include "ring/ringconf.h"
#include "sys/sbd_settings.h"
#include "tools/common/cli/capture.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/output.h"
#include "tools/common/cli/result.h"
#include "tools/common/cli/table.h"
#include "tools/common/client/snapshot.h"
#include "tools/common/host/sbd_task.h"
#include "tools/muster/commands.h"

enum { ASK_MS = 10000, PROBE_MS = 10000 };

struct disks {
    struct mu_tool *tool;
    const char *paths[MU_GUARD_DISKS_MAX];
    uint32_t count;
    struct mu_lease_policy policy;
    /* For each timing of a watchdog, the longest outage that such a node survives; or 0. */
    int64_t armed_ms[MU_GUARD_TIMING_LATE + 1];
};

static void
self_fencing_config_read(struct disks *disks)
{
    struct mu_state *state;
    uint32_t coordinator;
    const struct mu_snapshot *snapshot = mu_snapshot_try(disks->tool, ASK_MS, &state, &coordinator);

    if (!snapshot) {
        return;
    }
    disks->policy = mu_lease_read_policy(&disks->tool->arena, snapshot->config, mu_tool_now_ms());
    for (uint32_t i = 0; i < snapshot->status->nodes_count; i++) {
        const struct mu_lease_status lease = mu_lease_read_status(&snapshot->status->nodes[i]);

        /* No watchdog fires sooner than an exact one, so every node counts for that timing. */
        for (enum mu_guard_timing k = MU_GUARD_TIMING_EXACT; k <= MU_GUARD_TIMING_LATE; k++) {
            if (!snapshot->status->nodes[i].is_remote && lease.outage_ms > disks->armed_ms[k] &&
                (k == MU_GUARD_TIMING_EXACT || lease.timing == k)) {
                disks->armed_ms[k] = lease.outage_ms;
            }
        }
    }
}

/* Takes the disks from the arguments, else from the fence device, else from SBD_DEVICE. */
static int
disks_find(struct disks *disks, int argc, char **argv)
{
    struct mu_tool *tool = disks->tool;
    struct mu_sbd_settings *settings = mu_arena_new(&tool->arena, struct mu_sbd_settings, 1);

    if (argc > MU_GUARD_DISKS_MAX) {
        return mu_tool_usage(tool, "unexpected argument \"%s\": a cluster has at most %d disks",
                             argv[MU_GUARD_DISKS_MAX], MU_GUARD_DISKS_MAX);
    }
    self_fencing_config_read(disks);
    if (argc > 0 || disks->policy.disks_count > 0) {
        disks->count = argc > 0 ? (uint32_t)argc : disks->policy.disks_count;
        for (uint32_t i = 0; i < disks->count; i++) {
            disks->paths[i] = argc > 0 ? argv[i] : disks->policy.disks[i];
        }
        return MU_TOOL_OK;
    }
    mu_sbd_read_settings(settings);
    if (settings->problem[0] != '\0') {
        return mu_tool_fail(tool, "%s", settings->problem);
    }
    for (; disks->count < settings->disks_count; disks->count++) {
        disks->paths[disks->count] = settings->disks[disks->count];
    }
    return disks->count > 0
               ? MU_TOOL_OK
               : mu_tool_fail(tool, "no disk found: neither a fence device of a running cluster "
                                    "nor SBD_DEVICE names one; specify the disk as an argument");
}

/* Names on a disk were written by any program. */
static const char *
text_sanitize(struct mu_tool *tool, const char *text)
{
    return mu_text_clean(&tool->arena, text, MU_TEXT_LINE);
}

static const char *
heartbeat_state_name(const struct mu_sbd_task_result *result, uint32_t i)
{
    if (result->is_beating[i]) {
        return "active";
    }
    return result->slots[i].heartbeat_state == MU_SBD_HEARTBEAT_VALID  ? "stopped"
           : result->slots[i].heartbeat_state == MU_SBD_HEARTBEAT_TORN ? "damaged"
                                                                       : "none";
}

static json_t *
disk_json(struct mu_tool *tool, const char *path, const struct mu_sbd_task_result *result,
          const char *problem)
{
    json_t *disk = json_pack("{s:s, s:s?}", "path", text_sanitize(tool, path), "problem", problem);
    const struct mu_sbd_header *header = &result->header;
    char uuid[MU_SBD_UUID_TEXT_SIZE];
    json_t *slots;

    if (result->fault.text[0] != '\0') {
        return disk;
    }
    slots = json_array();
    for (uint32_t i = 0; i < result->slots_count; i++) {
        const struct mu_sbd_slot *slot = &result->slots[i];

        json_array_append_new(slots,
                              json_pack("{s:i, s:s, s:s, s:s, s:s}", "slot", (int)slot->index,
                                        "node", text_sanitize(tool, slot->name), "message",
                                        mu_sbd_pill_name(slot->pill), "sender",
                                        text_sanitize(tool, slot->sender), "heartbeat",
                                        heartbeat_state_name(result, i)));
    }
    mu_sbd_format_uuid(header, uuid);
    json_object_update_new(disk, json_pack("{s:s, s:i, s:I, s:I, s:o}", "uuid", uuid, "sector_size",
                                           (int)header->sector_size, "watchdog_ms",
                                           (json_int_t)header->watchdog_s * 1000, "msgwait_ms",
                                           (json_int_t)header->msgwait_s * 1000, "slots", slots));
    return disk;
}

static void
disk_print(struct mu_tool *tool, const char *path, const struct mu_sbd_task_result *result)
{
    static const char *const headings[] = {"SLOT", "NODE", "HEARTBEAT", "MAILBOX"};
    struct mu_table table = mu_table_make(tool, 4);
    struct mu_table_row *row;
    char uuid[MU_SBD_UUID_TEXT_SIZE];

    mu_sbd_format_uuid(&result->header, uuid);
    mu_output_format("%s: watchdog timeout %u s, msgwait %u s, UUID %s\n", path,
                     result->header.watchdog_s, result->header.msgwait_s, uuid);
    if (result->slots_count == 0) {
        mu_output_line("  no node uses this disk yet");
        return;
    }
    mu_table_add_heading(&table, 2, headings);
    for (uint32_t i = 0; i < result->slots_count; i++) {
        const struct mu_sbd_slot *slot = &result->slots[i];

        row = mu_table_add(&table);
        row->indent = 2;
        row->cells[0].text = mu_text_make(&tool->arena, "%u", slot->index);
        row->cells[1].text = text_sanitize(tool, slot->name);
        row->cells[2].text = heartbeat_state_name(result, i);
        row->cells[3].text =
            slot->pill == MU_GUARD_PILL_NONE
                ? mu_sbd_pill_name(slot->pill)
                : mu_text_make(&tool->arena, "%s from %s", mu_sbd_pill_name(slot->pill),
                               text_sanitize(tool, slot->sender));
    }
    mu_table_print(&table);
}

/* Returns why msgwait is too short for the nodes whose watchdog has that timing, or null. */
static const char *
msgwait_check(const struct disks *disks, const struct mu_sbd_task_result *result,
              enum mu_guard_timing timing)
{
    int64_t outage_ms = disks->policy.outage_ms > 0 ? disks->policy.outage_ms
                                                    : result->header.watchdog_s * INT64_C(1000);
    int64_t armed_ms = disks->armed_ms[timing];
    struct mu_errbuf err;

    if ((timing != MU_GUARD_TIMING_EXACT && armed_ms == 0) ||
        mu_sbd_check_msgwait(&result->header, armed_ms > outage_ms ? armed_ms : outage_ms, timing,
                             &err)) {
        return NULL;
    }
    return mu_text_make(&disks->tool->arena, "%s; run \"muster fence disk create --force\" on it",
                        err.text);
}

/* Returns null if there is none. */
static const char *
problem_find(const struct disks *disks, const struct mu_sbd_task_result *result)
{
    const char *problem;

    if (result->fault.text[0] != '\0') {
        return text_sanitize(disks->tool, result->fault.text);
    }
    problem = msgwait_check(disks, result, MU_GUARD_TIMING_LATE);
    return problem ? problem : msgwait_check(disks, result, MU_GUARD_TIMING_EXACT);
}

static int
disks_list(const struct disks *disks)
{
    struct mu_tool *tool = disks->tool;
    json_t *all = json_array();
    int code = MU_TOOL_OK;

    for (uint32_t i = 0; i < disks->count; i++) {
        const char *path = disks->paths[i];
        const struct mu_sbd_task_result *result =
            mu_sbd_task_run(tool, &(struct mu_sbd_task){.kind = MU_SBD_TASK_WATCH, .path = path});
        const char *problem = problem_find(disks, result);
        const char *doubt = problem ? NULL : msgwait_check(disks, result, MU_GUARD_TIMING_UNTESTED);

        json_array_append_new(all, disk_json(tool, path, result, problem));
        if (!tool->is_json && result->fault.text[0] == '\0') {
            disk_print(tool, path, result);
        }
        if (problem) {
            mu_tool_warn(tool, "disk \"%s\": %s", path, problem);
            code = MU_TOOL_WARNED;
        } else if (doubt) {
            mu_tool_warn(tool, "disk \"%s\": %s, or \"muster fence check --watchdog NODE\"", path,
                         doubt);
        }
    }
    (void)mu_tool_answer(tool, json_pack("{s:o}", "disks", all));
    return code;
}

/* Returns what a format would destroy, or null. blkid also finds the signatures at the end
 * of a device. */
static const char *
existing_data_describe(struct mu_tool *tool, const char *path,
                       const struct mu_sbd_task_result *result)
{
    const struct mu_capture capture = {.timeout_ms = PROBE_MS, .size_max = 256};
    char *type = NULL;
    size_t size = 0;

    if (result->has_header) {
        return result->slots_count == 0
                   ? "an SBD header"
                   : mu_text_make(&tool->arena, "an SBD header and the slot of node \"%s\"",
                                  result->slots[0].name);
    }
    if (mu_capture_run(&tool->arena, &capture,
                       (const char *[]){"/sbin/blkid", "-p", "-o", "value", "-s", "TYPE", "-s",
                                        "PTTYPE", "--", path, NULL},
                       &type, &size) == 0 &&
        size > 0) {
        return mu_text_make(&tool->arena, "data of type %.*s", (int)strcspn(type, "\n"), type);
    }
    return result->is_blank ? NULL : "data";
}

static bool
is_same_file(const char *path, const char *other_path)
{
    struct stat a;
    struct stat b;

    return stat(path, &a) == 0 && stat(other_path, &b) == 0 &&
           (S_ISBLK(a.st_mode) ? a.st_rdev == b.st_rdev
                               : a.st_dev == b.st_dev && a.st_ino == b.st_ino);
}

/* Returns whether an earlier "create" has done the work. A disk with slots that the configuration
 * does not name might belong to another cluster. */
static bool
is_formatted(const struct disks *disks, const char *path, const struct mu_sbd_task_result *result)
{
    const struct mu_lease_policy *policy = &disks->policy;

    return result->has_header && !problem_find(disks, result) &&
           (policy->outage_ms == 0 ||
            result->header.watchdog_s ==
                mu_sbd_make_header(MU_SBD_RECORD_SIZE, policy->outage_ms).watchdog_s) &&
           (result->slots_count == 0 ||
            MU_ANY(one, policy->disks, policy->disks_count, is_same_file(*one, path)));
}

/* Sets '*ret_kept' if the disk needs no format. */
static int
format_safety_check(const struct disks *disks, uint32_t index,
                    const struct mu_sbd_task_result **ret_kept)
{
    struct mu_tool *tool = disks->tool;
    const char *path = disks->paths[index];
    const struct mu_sbd_task_result *result =
        mu_sbd_task_run(tool, &(struct mu_sbd_task){.kind = MU_SBD_TASK_INSPECT, .path = path});
    const char *content;

    if (result->fault.text[0] != '\0') {
        return mu_tool_fail(tool, "cannot format disk \"%s\": %s", path, result->fault.text);
    }
    for (uint32_t i = 0; i < index; i++) {
        if (is_same_file(disks->paths[i], path)) {
            return mu_tool_fail(tool, "\"%s\" is the same disk as \"%s\"; list each disk once",
                                path, disks->paths[i]);
        }
    }
    if (!tool->is_forced && is_formatted(disks, path, result)) {
        *ret_kept = result;
        return MU_TOOL_OK;
    }
    content = existing_data_describe(tool, path, result);
    if (content && !tool->is_forced) {
        return mu_tool_fail(tool, "cannot format disk \"%s\": it has %s; use --force to erase that",
                            path, content);
    }
    return MU_TOOL_OK;
}

static int64_t
tolerated_outage_ms(const struct disks *disks)
{
    struct mu_tool *tool = disks->tool;
    struct mu_ringconf conf;
    char *text = NULL;
    size_t size;

    if (disks->policy.outage_ms > 0) {
        return disks->policy.outage_ms;
    }
    mu_ringconf_read(
        &tool->arena,
        mu_tool_read_file(tool, "/etc/corosync/corosync.conf", &text, &size) ? "" : text, &conf);
    return mu_guard_default_outage_ms(mu_token_profile_detection_ms(&conf.pace, conf.nodes_count));
}

static int
disks_format(const struct disks *disks)
{
    struct mu_tool *tool = disks->tool;
    struct mu_sbd_task task = {.kind = MU_SBD_TASK_FORMAT, .outage_ms = tolerated_outage_ms(disks)};
    struct mu_sbd_header header = mu_sbd_make_header(MU_SBD_RECORD_SIZE, task.outage_ms);
    const struct mu_sbd_task_result *kept[MU_GUARD_DISKS_MAX] = {0};
    json_t *all;

    for (uint32_t i = 0; i < disks->count; i++) {
        if (format_safety_check(disks, i, &kept[i])) {
            return MU_TOOL_FAILED;
        }
    }
    all = json_array();
    for (uint32_t i = 0; i < disks->count; i++) {
        const struct mu_sbd_task_result *result;

        task.path = disks->paths[i];
        mu_result_set_changed(tool, !kept[i]);
        result = kept[i] || tool->is_dry_run ? kept[i] : mu_sbd_task_run(tool, &task);
        if (result && result->fault.text[0] != '\0') {
            json_decref(all);
            return mu_tool_fail(tool, "cannot format disk \"%s\": %s", task.path,
                                result->fault.text);
        }
        json_array_append_new(all,
                              result ? disk_json(tool, task.path, result, NULL)
                                     : json_pack("{s:s}", "path", text_sanitize(tool, task.path)));
        if (!tool->is_json && kept[i]) {
            mu_output_format("%s is already formatted; nothing was changed\n", task.path);
        } else if (!tool->is_json) {
            mu_output_format("%s %s: watchdog timeout %u s, msgwait %u s\n",
                             result ? "formatted" : "would format", task.path, header.watchdog_s,
                             header.msgwait_s);
        }
    }
    (void)mu_tool_answer(tool, json_pack("{s:o, s:b}", "disks", all, "dry_run", tool->is_dry_run));
    return MU_TOOL_OK;
}

static int
mailbox_clear(const struct disks *disks, const char *node)
{
    struct mu_tool *tool = disks->tool;
    struct mu_sbd_task task = {.kind = tool->is_dry_run ? MU_SBD_TASK_READ : MU_SBD_TASK_CLEAR,
                               .node = node};
    json_t *all = json_array();
    int code = MU_TOOL_OK;

    /* One broken disk must not keep the others from being cleared. */
    for (uint32_t i = 0; i < disks->count; i++) {
        const struct mu_sbd_task_result *result;

        task.path = disks->paths[i];
        result = mu_sbd_task_run(tool, &task);
        if (result->fault.text[0] != '\0') {
            code = mu_tool_fail(tool, "cannot clear the mailbox on disk \"%s\": %s", task.path,
                                result->fault.text);
            continue;
        }
        json_array_append_new(all, json_pack("{s:s, s:s}", "path", text_sanitize(tool, task.path),
                                             "message", mu_sbd_pill_name(result->pill)));
        mu_result_set_changed(tool, result->pill != MU_GUARD_PILL_NONE);
        if (!tool->is_json && result->pill == MU_GUARD_PILL_NONE) {
            mu_output_format("%s: the mailbox of %s is already clear\n", task.path, node);
        } else if (!tool->is_json) {
            mu_output_format("%s: %s \"%s\" from the mailbox of %s\n", task.path,
                             tool->is_dry_run ? "would remove" : "removed",
                             mu_sbd_pill_name(result->pill), node);
        }
    }
    (void)mu_tool_answer(tool, json_pack("{s:s, s:o, s:b}", "node", text_sanitize(tool, node),
                                         "disks", all, "dry_run", tool->is_dry_run));
    return code;
}

int
mu_muster_fence_disk(struct mu_tool *tool, int argc, char **argv)
{
    struct disks disks = {.tool = tool};
    bool is_create = mu_text_equal(argv[0], "create");
    bool is_clear = mu_text_equal(argv[0], "clear");
    int first = is_clear ? 2 : 1;
    int code;

    if (!is_create && !is_clear && !mu_text_equal(argv[0], "list")) {
        return mu_tool_usage(tool, "unknown subcommand \"%s\"; expected create, list or clear",
                             argv[0]);
    }
    if (argc == 1 && (is_create || is_clear)) {
        return mu_error_missing_argument(tool, is_create ? "FILE" : "NODE");
    }
    if (tool->file) {
        return mu_error_needs_cluster(tool);
    }
    if (tool->is_forced && !is_create) {
        mu_tool_warn(tool, "--force has no effect on \"%s\"", argv[0]);
    }
    code = disks_find(&disks, argc - first, argv + first);
    if (code) {
        return code;
    }
    return is_create  ? disks_format(&disks)
           : is_clear ? mailbox_clear(&disks, argv[1])
                      : disks_list(&disks);
}
