/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Check: asks every node how it finds itself, and shows what will hurt at the
 * next failover. What is a finding is decided in lib/whatif/finding. */

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/limits.h"
#include "base/name_ranges.h"
#include "base/seconds.h"
#include "base/text.h"
#include "crm/remote_check.h"
#include "drill/drill.h"
#include "model/stateless.h"
#include "sched/sched.h"
#include "show/diagnostic.h"
#include "show/hazard.h"
#include "show/readiness.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/client/client.h"
#include "tools/common/client/live.h"
#include "tools/common/client/machines.h"
#include "tools/common/client/snapshot.h"
#include "tools/common/config/cib_edit.h"
#include "tools/common/config/validate.h"
#include "tools/common/host/accounts.h"
#include "tools/muster/commands.h"
#include "tools/muster/configure/access.h"
#include "whatif/finding.h"
#include "whatif/finding_lease.h"
#include "whatif/finding_ring.h"
#include "whatif/pause_limit.h"
#include "whatif/rooms.h"

enum { NODES_NAMED_MAX = 8, NAMES_LENGTH_MAX = 240 };

struct check {
    struct mu_tool *tool;
    const struct mu_snapshot *snapshot;
    struct mu_machine machines[MU_NODES_COUNT_MAX];
    uint32_t machines_count;
    json_t *answers; /* What the machines point into; null without them. */
    json_t *status;  /* Null for a file. */
    struct mu_audit_facts facts;
    json_t *readiness;
    struct mu_pause_limit pause;
    struct mu_diagnostics findings;
    struct mu_diagnostics notes;   /* They do not affect the exit status. */
    struct mu_acl_lines access; /* Who may do what. */
};

static const char *const *
texts_read(struct check *check, const json_t *array, uint32_t *ret_count)
{
    const char **texts = mu_arena_new(&check->tool->arena, const char *,
                                      json_array_size(array) + 1);
    const json_t *one;
    size_t i;

    json_array_foreach(array, i, one)
    {
        if (json_is_string(one)) {
            texts[(*ret_count)++] = json_string_value(one);
        }
    }
    return texts;
}

/* What cannot be run on a machine, each under 'key' with its problem. */
static const struct mu_machine_agent *
agents_read(struct check *check, const json_t *array, const char *key,
            uint32_t *ret_count)
{
    struct mu_machine_agent *agents =
        mu_arena_new(&check->tool->arena, struct mu_machine_agent,
                     json_array_size(array) + 1);
    const json_t *one;
    size_t i;

    json_array_foreach(array, i, one)
    {
        struct mu_machine_agent *next = &agents[*ret_count];

        next->resource = mu_field_text(one, key);
        next->problem = mu_field_text(one, "problem");
        *ret_count += next->resource && next->problem ? 1 : 0;
    }
    return agents;
}

static void
services_read(struct mu_arena *arena, const json_t *array,
              struct mu_machine *machine)
{
    struct mu_machine_service *services = mu_arena_new(
        arena, struct mu_machine_service, json_array_size(array) + 1);
    const json_t *one;
    size_t i;

    machine->services = services;
    json_array_foreach(array, i, one)
    {
        int64_t stop_ms = mu_field_number(one, "stop_ms");

        if (mu_field_text(one, "resource")) {
            services[machine->services_count++] = (struct mu_machine_service){
                .resource = mu_field_text(one, "resource"),
                .stop_ms = stop_ms < 0 ? INT64_MAX : stop_ms,
                .missing_program = mu_field_text(one, "missing_program")};
        }
    }
}

static const struct mu_machine_quorum *
quorum_read(struct mu_arena *arena, const json_t *object)
{
    struct mu_machine_quorum *quorum;

    if (!json_is_object(object)) {
        return NULL;
    }
    quorum = mu_arena_new(arena, struct mu_machine_quorum, 1);
    quorum->is_two_node = mu_field_is_true(object, "two_node");
    quorum->device = mu_field_text(object, "device");
    quorum->has_device_vote = mu_field_is_true(object, "device_vote");
    return quorum;
}

static const struct mu_machine_guard *
guard_read(struct check *check, const json_t *object)
{
    const json_t *sbd = json_object_get(object, "sbd");
    json_t *settings = json_object_get(sbd, "settings");
    struct mu_arena *arena = &check->tool->arena;
    struct mu_pair *pairs = mu_arena_new(arena, struct mu_pair, json_object_size(settings) + 1);
    struct mu_machine_guard *guard = mu_arena_new(arena, struct mu_machine_guard, 1);
    const char *name;
    json_t *value;

    *guard = (struct mu_machine_guard){
        .is_off_at_boot = json_is_false(json_object_get(object, "guard_at_boot")),
        .is_sbd_enabled = mu_field_is_true(object, "sbd_at_boot"),
        .is_virtual = mu_field_is_true(object, "virtual_machine"),
        .has_kdump = mu_field_is_true(object, "kdump"),
        .runtime_watchdog = mu_field_text(object, "runtime_watchdog"),
        .sbd_path = mu_field_text(sbd, "path"),
        .sbd_problem = mu_field_text(sbd, "problem"),
        .sbd_settings = pairs};
    guard->sbd_ignored =
        texts_read(check, json_object_get(sbd, "ignored"), &guard->sbd_ignored_count);
    json_object_foreach(settings, name, value)
    {
        if (json_is_string(value)) {
            pairs[guard->sbd_settings_count++] = (struct mu_pair){name, json_string_value(value)};
        }
    }
    return json_is_object(object) ? guard : NULL;
}

static void
timers_read(struct mu_machine *machine, const json_t *facts)
{
    machine->token_ms = mu_field_number(facts, "token_ms");
    machine->failover = mu_field_text(facts, "failover");
    machine->round_trip_us = mu_field_number(facts, "round_trip_us");
    machine->round_trip_error_us = mu_field_number(facts, "round_trip_error_us");
    machine->ping_timeout_ms = mu_field_number(facts, "ping_timeout_ms");
    machine->consensus_ms = mu_field_number(facts, "consensus_ms");
    machine->pause_ms = mu_field_number(facts, "pause_ms");
    machine->watchdog_pause_ms = mu_field_number(facts, "watchdog_pause_ms");
}

static void
machine_read(struct check *check, struct mu_machine *machine,
             const json_t *answer)
{
    const json_t *facts = json_object_get(answer, "facts");
    const json_t *disks = json_object_get(facts, "disks");
    const json_t *links = json_object_get(facts, "links");
    struct mu_arena *arena = &check->tool->arena;
    struct mu_machine_disk *disk =
        mu_arena_new(arena, struct mu_machine_disk, json_array_size(disks) + 1);
    struct mu_machine_link *link =
        mu_arena_new(arena, struct mu_machine_link, json_array_size(links) + 1);
    const json_t *one;
    size_t i;

    machine->node = mu_field_text(answer, "node");
    machine->is_member = mu_field_is_true(answer, "member");
    machine->is_unclean = mu_field_is_true(answer, "unclean");
    machine->is_remote = mu_field_is_true(answer, "remote");
    machine->has_answered = json_is_object(facts);
    machine->offset_ms = mu_field_number(answer, "offset_ms");
    machine->version = mu_field_text(facts, "version");
    machine->hostname = mu_field_text(facts, "hostname");
    timers_read(machine, facts);
    machine->neighbors_max = mu_field_number(facts, "neighbors_max");
    machine->files_max = mu_field_number(facts, "files_max");
    machine->is_clock_synchronized =
        mu_field_is_true(facts, "clock_synchronized");
    machine->addresses =
        texts_read(check, json_object_get(facts, "addresses"),
                   &machine->addresses_count);
    machine->units = texts_read(check, json_object_get(facts, "units"),
                                &machine->units_count);
    machine->broken_hooks =
        texts_read(check, json_object_get(facts, "broken_hooks"), &machine->broken_hooks_count);
    machine->agents = agents_read(check, json_object_get(facts, "agents"),
                                  "resource", &machine->agents_count);
    machine->alerts = agents_read(check, json_object_get(facts, "alerts"),
                                  "alert", &machine->alerts_count);
    services_read(arena, json_object_get(facts, "services"), machine);
    machine->quorum = quorum_read(arena, json_object_get(facts, "quorum"));
    machine->guard = guard_read(check, json_object_get(facts, "self_fencing"));
    machine->disks = disk;
    json_array_foreach(disks, i, one)
    {
        disk[machine->disks_count++] = (struct mu_machine_disk){
            .folder = mu_field_text(one, "folder")
                          ? mu_field_text(one, "folder")
                          : "?",
            .free_mib = mu_field_number(one, "free_mib"),
            .free_percent = mu_field_number(one, "free_percent"),
            .free_inodes_percent = mu_field_number(one, "free_inodes_percent")};
    }
    machine->links = link;
    json_array_foreach(links, i, one)
    {
        link[machine->links_count++] = (struct mu_machine_link){
            .number = mu_field_number(one, "link"),
            .interface = mu_field_text(one, "interface"),
            .mtu = mu_field_number(one, "mtu"),
            .is_up = mu_field_is_true(one, "is_up")};
    }
}

/* Asks all nodes; those that do not answer in time are reported as such. */
static int
survey(struct check *check)
{
    struct mu_tool *tool = check->tool;
    struct mu_connection *ipc;
    const json_t *one;
    size_t i;
    int code = mu_client_open(tool, &ipc);

    if (code) {
        return code;
    }
    code = mu_machines_ask(tool, ipc, NULL, &check->answers);
    mu_connection_close(ipc);
    json_array_foreach(check->answers, i, one)
    {
        if (check->machines_count < MU_NODES_COUNT_MAX) {
            machine_read(check, &check->machines[check->machines_count++], one);
        }
    }
    return code;
}

/* A running cluster is not assumed to be armed, and has its own votes. */
static int
status_get(struct check *check, struct mu_finding_view *view)
{
    struct mu_arena *arena = &check->tool->arena;
    int code = mu_live_status(check->tool, &check->status);

    check->facts = mu_hazard_read_audit_facts(json_object_get(check->status, "cluster"), arena);
    view->leases = mu_leases_make(arena, view->snapshot,
                                  check->facts.votes
                                      ? check->facts.votes
                                      : mu_votes_make_default(arena, view->snapshot->status));
    return code;
}

/* Returns the daemon's verdict if it is current, which saves an audit. */
static const struct mu_verdict *
verdict_get(const struct check *check)
{
    const json_t *cluster = json_object_get(check->status, "cluster");
    struct mu_arena *arena = &check->tool->arena;
    struct mu_verdict *verdict = mu_arena_new(arena, struct mu_verdict, 1);
    const struct mu_audit *audit;

    verdict->text = mu_field_text(cluster, "verdict");
    verdict->tolerates = (uint32_t)mu_field_number(cluster, "tolerates");
    if (verdict->text) {
        return verdict;
    }
    audit = mu_audit_make_with(arena, check->snapshot, &check->facts);
    return audit->members > 0 ? mu_verdict_make(arena, audit, NULL) : NULL;
}

static json_t *
readiness_build(const struct check *check, const struct mu_finding_view *view)
{
    const struct mu_config *config = check->snapshot->config;
    struct mu_readiness_input input = {.findings = &check->findings,
                                       .status = check->status,
                                       .verdict = verdict_get(check),
                                       .has_fencing = config->options.fencing_enabled,
                                       .is_all_stateless = mu_stateless_applies_to_all(
                                           config, check->snapshot->now_ms),
                                       .has_self_fencing = view->leases != NULL};

    for (uint32_t i = 0; i < check->machines_count; i++) {
        input.silent_count += !check->machines[i].has_answered;
        input.voters_count += !check->machines[i].is_remote;
        input.device_votes_count +=
            check->machines[i].quorum && check->machines[i].quorum->has_device_vote;
    }
    input.rooms_missing = mu_rooms_list_missing_requirements(
        &check->tool->arena, view->leases ? &view->leases->policy : &(struct mu_lease_policy){0},
        view->quorum && view->quorum->device);
    if (!input.rooms_missing && mu_rooms_can_split_evenly(input.voters_count)) {
        input.sites = mu_site_loss_simulate(
            &check->tool->arena,
            mu_audit_make_with(&check->tool->arena, check->snapshot, &check->facts));
    }
    for (uint32_t i = 0; i < config->resources_count; i++) {
        input.needs_drill |= mu_drill_covers_resource(config, i);
    }
    return mu_readiness_build(&input, &check->tool->arena);
}

static void
readiness_print(const json_t *readiness)
{
    const json_t *one;
    size_t i;

    mu_output_format("Failover readiness: %s%s\n", mu_field_text(readiness, "state"),
                     mu_field_text_equals(readiness, "state", "unknown")
                         ? " (no check has failed, but some have no current result)"
                         : "");
    json_array_foreach(json_object_get(readiness, "areas"), i, one)
    {
        const char *command = mu_field_text(one, "command");

        mu_output_format("  %-13s  %-7s  %s%s%s\n", mu_field_text(one, "area"),
                         mu_field_text(one, "state"), mu_field_text(one, "text"),
                         command ? "; for details, run: " : "", command ? command : "");
    }
    mu_output_line("");
}

/* A remote node's agents need not be on this machine, and each node has checked its own. */
static bool
has_remote_machine(const struct check *check)
{
    return check->machines_count > 0 && check->machines[check->machines_count - 1].is_remote;
}

/* What 'muster verify' says belongs to the same report. */
static void
judge_language(struct check *check, const struct mu_doc *doc)
{
    struct mu_agent_rules rules = {.arena = &check->tool->arena, .skips_hooks = !check->tool->file};
    struct mu_validate_options options = {
        .may_lack_nodes = check->tool->is_partial,
        .skips_unit_stops = !check->tool->file};
    struct mu_report report;

    (void)(mu_validate_config(&rules, doc, &options, &report) != 0);
    mu_accounts_check(check->tool, doc, &report);
    for (size_t i = 0; i < report.count; i++) {
        struct mu_diagnostic one = report.items[i];
        struct mu_diagnostics *list =
            one.severity == MU_SEVERITY_NOTICE ? &check->notes : &check->findings;

        one.remedies.command = mu_text_make(list->arena, "muster configure edit%s%s",
                                            one.object ? " " : "", one.object ? one.object : "");
        one.object = "configuration";
        if (one.code != MU_CODE_AGENT || !has_remote_machine(check)) {
            *mu_vec_add(list->arena, list) = one;
        }
    }
}

static void
judge_probes(struct check *check)
{
    const char *text = mu_remote_check_probe_count(check->snapshot->config, &check->tool->arena);

    if (text) {
        mu_finding_add(&check->findings, MU_SEVERITY_NOTICE, "configuration",
                       "name the nodes of each resource in a location constraint with "
                       "resource-discovery=exclusive",
                       "%s", text)
            ->code = MU_CODE_CONFIGURATION;
    }
}

/* Remote nodes and members of release 0.3 report no files. */
static void
corosync_files_compare(struct check *check)
{
    struct mu_ring_node *nodes = mu_arena_new(&check->tool->arena, struct mu_ring_node,
                                              json_array_size(check->answers) + 1);
    uint32_t count = 0;

    mu_field_foreach_in(one, check->answers) {
        const json_t *facts = json_object_get(one, "facts");

        if (mu_field_is_true(one, "remote") || !json_is_object(facts)) {
            continue;
        }
        nodes[count] = mu_machines_read_ring_node(mu_field_text(one, "node"),
                                                  json_object_get(facts, "corosync"));
        if (nodes[count].presence == MU_RING_PRESENT) {
            count++;
        } else if (json_object_get(facts, "links")) {
            mu_finding_add(&check->notes, MU_SEVERITY_NOTICE, nodes[count].name, "upgrade the node",
                           "corosync.conf and the authkey were not compared")
                ->code = MU_CODE_NODE;
        }
    }
    mu_finding_ring_compare_nodes(nodes, count, &check->findings);
}

static json_t *
findings_json(const struct mu_diagnostics *findings)
{
    return mu_diagnostic_list_to_json(findings->items, findings->count, MU_DIAGNOSTIC_FINDING);
}

static json_t *
pause_json(const struct mu_pause_limit *pause)
{
    return pause->pause_ms == 0
               ? json_null()
               : json_pack("{s:I, s:I, s:s, s:s}", "survives_ms", (json_int_t)pause->pause_ms,
                           "failover_ms", (json_int_t)pause->failover_ms, "limited_by",
                           pause->timer, "node", pause->node);
}

static void
pause_print(struct mu_arena *arena, const struct mu_pause_limit *pause)
{
    if (pause->pause_ms > 0) {
        mu_output_format("A node survives a pause of %s; a failover begins after about %s.\n"
                         "  limited by the %s on %s; to tolerate a longer pause, %s\n\n",
                         mu_seconds_format(arena, pause->pause_ms),
                         mu_seconds_format(arena, pause->failover_ms),
                         mu_text_equal(pause->timer, "token") ? "Corosync token timeout"
                                                              : pause->timer,
                         pause->node, pause->remedy);
    }
}

static void
print_json(const struct check *check)
{
    json_t *nodes = json_object();
    const json_t *machine;
    json_t *answer;
    size_t i;

    json_array_foreach(check->answers, i, machine)
    {
        (void)json_object_set(nodes, mu_field_text(machine, "node"),
                              json_object_get(machine, "facts"));
    }
    answer = json_pack("{s:O, s:o, s:o, s:o, s:o}", "failover", check->readiness,
                       "findings", findings_json(&check->findings), "notes",
                       findings_json(&check->notes), "nodes", nodes, "access",
                       mu_access_json(&check->access));
    (void)json_object_set_new(answer, "pause", pause_json(&check->pause));
    mu_tool_print_json(answer);
    json_decref(answer);
}

/* A 'label' takes the place of the risk. */
static void
findings_print(const struct mu_diagnostics *findings, const char *label)
{
    for (size_t i = 0; i < findings->count; i++) {
        const struct mu_diagnostic *one = &findings->items[i];
        bool are_many = one->nodes.count > NODES_NAMED_MAX;
        const char *subject = are_many ? mu_name_ranges_format(findings->arena, one->nodes.items,
                                                               one->nodes.count, NAMES_LENGTH_MAX)
                                       : one->object;
        struct mu_text_buffer text = {.arena = findings->arena};

        for (size_t k = 1; k < one->nodes.count && !are_many; k++) {
            subject = mu_text_make(findings->arena, "%s, %s", subject, one->nodes.items[k]);
        }
        mu_diagnostic_write(one, subject, 0, &text);
        mu_output_format("\n%-6s  ", label ? label : mu_diagnostic_risks[one->severity]);
        mu_output_print(text.data);
    }
}

static void
write_findings(const struct check *check)
{
    const struct mu_diagnostics *findings = &check->findings;
    uint32_t answered = 0;

    if (check->tool->is_json) {
        print_json(check);
        return;
    }
    for (uint32_t i = 0; i < check->machines_count; i++) {
        answered += check->machines[i].has_answered ? 1 : 0;
    }
    readiness_print(check->readiness);
    pause_print(&check->tool->arena, &check->pause);
    if (check->tool->file) {
        mu_output_format("%zu findings; only the configuration in the file was "
                         "checked, not the nodes\n",
                         findings->count);
    } else {
        mu_output_format("%zu findings; %u of %u nodes responded\n",
                         findings->count, answered, check->machines_count);
    }
    findings_print(findings, NULL);
    findings_print(&check->notes, "note");
    if (check->access.count > 0) {
        mu_output_format("\n"
                         "Permissions:\n");
        mu_access_print(&check->access);
    }
}

/* Returns the exit code. */
static int
result_print(const struct check *check)
{
    if (!mu_arguments_has(check->tool, "--verdict")) {
        write_findings(check);
        return check->findings.count > 0 ? MU_TOOL_WARNED : MU_TOOL_OK;
    }
    if (!mu_tool_answer(check->tool, json_pack("{s:O}", "failover", check->readiness))) {
        mu_output_line(mu_field_text(check->readiness, "state"));
    }
    return mu_field_text_equals(check->readiness, "state", "ready") ? MU_TOOL_OK : MU_TOOL_WARNED;
}

int
mu_muster_check_run(struct mu_tool *tool, int argc, char **argv)
{
    struct check *check = mu_arena_new(&tool->arena, struct check, 1);
    const struct mu_snapshot *snapshot;
    struct mu_finding_view view;
    struct mu_cib_edit edit;
    int code;

    if (argc == 1 && strcmp(argv[0], "fencing") == 0 && !mu_arguments_has(tool, "--verdict")) {
        return mu_muster_fence_check(tool, 0, NULL);
    }
    if (argc > 0) {
        return mu_tool_usage(tool, "unexpected argument \"%s\"", argv[0]);
    }
    check->tool = tool;
    check->findings.arena = check->notes.arena = &tool->arena;
    code = mu_snapshot_get(tool, &snapshot);
    if (!code) {
        code = mu_cib_edit_open(tool, false, &edit);
    }
    if (code) {
        return code;
    }
    check->snapshot = snapshot;
    view = mu_finding_look(&tool->arena, snapshot,
                           mu_sched_plan(&tool->arena, snapshot, 0));
    if (!tool->file) {
        view.lacks_quorum = !snapshot->is_quorate;
        code = status_get(check, &view);
        code = code ? code : survey(check);
    }
    for (uint32_t i = 0; i < check->machines_count && !view.quorum; i++) {
        view.quorum = check->machines[i].quorum;
    }
    if (!code) {
        mu_finding_judge_machines(&view, check->machines,
                                  check->machines_count, &check->findings);
        corosync_files_compare(check);
        mu_finding_judge_config(&view, &check->findings);
        judge_language(check, edit.doc);
        judge_probes(check);
        mu_finding_merge(&view, &check->findings);
        mu_finding_sort(&check->findings);
        if (view.leases) {
            mu_finding_lease_check_watchdogs(view.leases, &check->notes);
            mu_diagnostic_set_default_code(&check->notes, MU_CODE_SELF_FENCING);
            mu_finding_merge(&view, &check->notes);
        }
        check->access = mu_access_summarize_acls(tool, edit.doc);
        check->pause = mu_pause_limit_find(&view, check->machines, check->machines_count);
        check->readiness = readiness_build(check, &view);
        code = result_print(check);
    }
    json_decref(check->readiness);
    json_decref(check->status);
    json_decref(check->answers);
    mu_cib_edit_close(&edit);
    return code;
}
