/* SPDX-License-Identifier: GPL-2.0-or-later */
/* crm_simulate: shows what the cluster would do now or after injected events.
 *
 * The output is Pacemaker's, for agents and scripts; "muster simulate" is the human-readable
 * form. */

#include "tools/pcmk/simulate.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cib/cib_schema.h"
#include "cib/cib_update.h"
#include "cib/cib_upgrade.h"
#include "explain/annotate.h"
#include "model/params.h"
#include "tools/common/cli/output.h"
#include "tools/common/client/snapshot.h"
#include "tools/common/config/cib_file.h"
#include "tools/common/config/read_cib.h"
#include "tools/common/config/xml.h"
#include "tools/common/status/classic_run.h"
#include "tools/pcmk/date.h"
#include "tools/pcmk/inject.h"
#include "tools/pcmk/pcmk.h"
#include "tools/pcmk/result.h"

enum { EXIT_IO = 74, LETTERS_COUNT = 128 };

const struct option mu_pcmk_simulate_options[] = {
    {"run", no_argument, NULL, 'R'},
    {"simulate", no_argument, NULL, 'S'},
    {"in-place", no_argument, NULL, 'X'},
    {"show-attrs", no_argument, NULL, 'A'},
    {"show-failcounts", no_argument, NULL, 'c'},
    {"show-scores", no_argument, NULL, 's'},
    {"show-utilization", no_argument, NULL, 'U'},
    {"pending", no_argument, NULL, 'j'},
    {"node-up", required_argument, NULL, 'u'},
    {"node-down", required_argument, NULL, 'd'},
    {"node-fail", required_argument, NULL, 'f'},
    {"op-inject", required_argument, NULL, 'i'},
    {"op-fail", required_argument, NULL, 'F'},
    {"set-datetime", required_argument, NULL, 't'},
    {"quorum", required_argument, NULL, 'q'},
    {"watchdog", required_argument, NULL, 'w'},
    {"ticket-grant", required_argument, NULL, 'g'},
    {"ticket-revoke", required_argument, NULL, 'r'},
    {"ticket-standby", required_argument, NULL, 'b'},
    {"ticket-activate", required_argument, NULL, 'e'},
    {"save-input", required_argument, NULL, 'I'},
    {"save-output", required_argument, NULL, 'O'},
    {"save-graph", required_argument, NULL, 'G'},
    {"save-dotfile", required_argument, NULL, 'D'},
    {"all-actions", no_argument, NULL, 'a'},
    {"profile", required_argument, NULL, 'P'},
    {"repeat", required_argument, NULL, 'N'},
    {"live-check", no_argument, NULL, 'L'},
    {"xml-file", required_argument, NULL, 'x'},
    {"xml-pipe", no_argument, NULL, 'p'},
    MU_PCMK_RESULT_OPTIONS,
    {"quiet", no_argument, NULL, 'Q'},
    {NULL, 0, NULL, 0},
};

/* The events, in the order in which they are applied. */
static const struct event {
    char letter;
    int value;          /* Of the attribute, or an enum mu_pcmk_node_event. */
    const char *before; /* Its line, around the name. */
    const char *after;
    const char *action;    /* Its name in XML. */
    const char *attribute; /* Of a ticket; null for a node. */
} events[] = {
    {'u', MU_PCMK_NODE_UP, "Bringing node ", " online", "Online", NULL},
    {'d', MU_PCMK_NODE_DOWN, "Taking node ", " offline", "Offline", NULL},
    {'f', MU_PCMK_NODE_FAILED, "Failing node ", "", "Failing", NULL},
    {'g', true, "Granting ticket ", "", "Granting", "granted"},
    {'r', false, "Revoking ticket ", "", "Revoking", "granted"},
    {'b', true, "Making ticket ", " standby", "Standby", "standby"},
    {'e', false, "Activating ticket ", "", "Activating", "standby"},
};

struct run {
    struct mu_tool *tool;
    MU_VEC(const char *)
    values[LETTERS_COUNT]; /* By option; "" without a value. */
    MU_VEC(struct mu_pcmk_operation) failures;
    const char *source; /* -x, or "-"; null: the cluster, CIB_file or a shadow copy. */
    bool is_quiet;
    bool is_filtered;  /* ACLs hide a part of the CIB. */
    bool is_separated; /* The next part needs an empty line first. */
    int64_t now_ms;
    struct mu_text_buffer text;
    struct mu_classic_page page;
    struct mu_pcmk_simulation simulation;
};

/* Returns whether any of the options 'letters' was given. */
static bool
has_option(const struct run *run, const char *letters)
{
    while (*letters && run->values[(size_t)*letters].count == 0) {
        letters++;
    }
    return *letters != '\0';
}

/* Returns the last value of an option, or null. */
static const char *
option_value(const struct run *run, char letter)
{
    size_t count = run->values[(size_t)letter].count;

    return count > 0 ? run->values[(size_t)letter].items[count - 1] : NULL;
}

/* Opens a part of the output, after an empty line unless it is the first. */
static void
output_section_open(struct run *run, const char *heading, const char *tag, const char *const *pairs)
{
    if (run->is_separated) {
        mu_classic_page_add_raw_line(&run->page, "");
    }
    mu_classic_page_open_list(run->simulation.page, heading, tag, pairs);
    mu_classic_page_flush_headings(run->simulation.page);
}

static struct mu_span
cib_serialize(struct run *run)
{
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, &run->tool->arena);
    mu_doc_write_line(mu_doc_root(run->simulation.doc), &text);
    return mu_tool_span(text.data, text.length);
}

/* Prints at which time the simulation runs, unless that is now. */
static void
time_write(struct run *run)
{
    struct mu_arena *arena = &run->tool->arena;
    const char *utc = mu_classic_words_utc(arena, run->now_ms);

    if (has_option(run, "t")) {
        mu_classic_page_add_raw_line(
            run->simulation.page,
            mu_text_make(arena, "Setting effective cluster time: %s", option_value(run, 't')));
    } else if (mu_doc_get(mu_doc_root(run->simulation.doc), "execution-date")) {
        mu_classic_page_add_raw_line(
            run->simulation.page,
            mu_text_make(arena, "Using the original execution date of: %s", utc));
    }
}

static void
notices_write(struct run *run, const struct mu_classic *classic)
{
    if (classic->snapshot->config->options.maintenance_mode) {
        mu_classic_write_maintenance(classic, &run->page);
        run->is_separated = true;
    }
    if (classic->disabled_count + classic->blocked_count > 0) {
        mu_classic_page_add_raw_line(
            &run->page,
            mu_text_make(&run->tool->arena,
                         "%s%" PRIu32 " of %" PRIu32 " resource instances DISABLED and %" PRIu32
                         " BLOCKED from further action due to failure",
                         run->is_separated ? "\n" : "", classic->disabled_count,
                         classic->instances_count, classic->blocked_count));
        run->is_separated = true;
    }
}

static int
status_write(struct run *run, bool is_first)
{
    struct mu_classic_origin origin = {.now_ms = run->now_ms, .xml = cib_serialize(run)};
    const struct mu_classic_view view = {
        .parts = MU_CLASSIC_NODES | MU_CLASSIC_RESOURCES |
                 (has_option(run, "A") ? MU_CLASSIC_ATTRIBUTES : 0) |
                 (has_option(run, "c") ? MU_CLASSIC_FAILCOUNTS | MU_CLASSIC_FAILURES : 0),
        .has_inactive = true,
        .has_failure_details = true,
        .hides_pending = !is_first};
    struct mu_errbuf err = {.text = ""};
    struct mu_classic classic;

    if (run->is_quiet) {
        return MU_PCMK_OK;
    }
    if (mu_classic_run_make(&run->tool->arena, &origin, &classic, &err)) {
        return mu_pcmk_result_error(run->tool, MU_PCMK_INVALID, "%s", err.text);
    }
    time_write(run);
    if (is_first) {
        notices_write(run, &classic);
    }
    output_section_open(run, is_first ? "Current cluster status" : "Revised Cluster Status",
                        is_first ? "cluster_status" : "revised_cluster_status", NULL);
    run->page.has_section = false;
    mu_classic_write(&classic, &view, &run->page);
    (void)mu_classic_page_close_list(&run->page);
    run->is_separated = true;
    return MU_PCMK_OK;
}

static int
snapshot_read(struct run *run, struct mu_snapshot **ret_snapshot)
{
    struct mu_errbuf err = {.text = ""};

    if (mu_read_cib(&run->tool->arena, cib_serialize(run), run->now_ms, MU_CONFIG_LENIENT,
                    ret_snapshot, &err)) {
        return mu_pcmk_result_error(run->tool, MU_PCMK_INVALID, "%s", err.text);
    }
    (*ret_snapshot)->now_ms = run->now_ms;
    run->simulation.is_start_failure_fatal =
        (*ret_snapshot)->config->options.start_failure_is_fatal;
    return MU_PCMK_OK;
}

static int
unknown_node_fail(struct run *run, const char *node)
{
    return mu_pcmk_result_error(run->tool, MU_PCMK_NOT_THERE,
                                "node \"%s\" not found; --node-up adds a node", node);
}

static int
op_spec_parse(struct run *run, const char *spec, struct mu_pcmk_operation *ret_operation)
{
    if (mu_pcmk_inject_parse_op_spec(&run->tool->arena, spec, ret_operation)) {
        return MU_PCMK_OK;
    }
    mu_pcmk_result_error_unprefixed(
        run->tool, "Invalid operation spec: %s. Use RESOURCE_TASK_INTERVAL@NODE=RC", spec);
    return MU_PCMK_NOT_THERE;
}

static bool
is_in_unique_clone(const struct mu_config *config, uint32_t index)
{
    const struct mu_params_context top = {.config = config,
                                          .resource = mu_config_outermost(config, index)};

    return config->resources[top.resource].kind == MU_RESOURCE_CLONE && mu_params_is_unique(&top);
}

static int
operation_inject(struct run *run, const struct mu_config *config, const char *spec)
{
    struct mu_arena *arena = &run->tool->arena;
    struct mu_pcmk_operation operation;
    uint32_t index;
    int code = op_spec_parse(run, spec, &operation);

    if (code) {
        return code;
    }
    mu_classic_page_add_entry(run->simulation.page,
                              mu_text_make(arena, "Injecting %s into the configuration", spec),
                              "inject_spec", MU_XML_PAIRS("spec", spec));
    index = mu_config_find_resource(
        config, mu_arena_strndup(arena, operation.resource, strcspn(operation.resource, ":")));
    if (index == MU_CONFIG_NONE || config->resources[index].kind != MU_RESOURCE_PRIMITIVE ||
        (!strchr(operation.resource, ':') && is_in_unique_clone(config, index))) {
        mu_pcmk_result_error_unprefixed(run->tool, "Invalid resource name: %s", operation.resource);
        return MU_PCMK_NOT_THERE;
    }
    operation.class_name = config->resources[index].class_name;
    operation.provider = config->resources[index].provider;
    operation.type = config->resources[index].type;
    operation.reason = "Simulated action result";
    return mu_pcmk_inject_result(&run->simulation, &operation, true)
               ? MU_PCMK_OK
               : unknown_node_fail(run, operation.node);
}

static int
event_inject(struct run *run, const struct event *event, const char *name)
{
    mu_classic_page_add_entry(
        run->simulation.page,
        mu_text_make(&run->tool->arena, "%s%s%s", event->before, name, event->after),
        event->attribute ? "modify_ticket" : "modify_node",
        MU_XML_PAIRS("action", event->action, event->attribute ? "ticket" : "node", name));
    if (event->attribute) {
        mu_pcmk_inject_ticket(&run->simulation, name, event->attribute, event->value);
        return MU_PCMK_OK;
    }
    return mu_pcmk_inject_node_event(&run->simulation, name, (enum mu_pcmk_node_event)event->value)
               ? MU_PCMK_OK
               : unknown_node_fail(run, name);
}

static void
quorum_and_watchdog_inject(struct run *run)
{
    struct mu_pcmk_simulation *simulation = &run->simulation;
    const char *quorum = option_value(run, 'q');
    const char *watchdog = option_value(run, 'w');

    output_section_open(run, "Performing Requested Modifications", "modifications",
                        MU_XML_PAIRS("quorum", quorum, "watchdog", watchdog));
    if (quorum) {
        mu_classic_page_add_entry(simulation->page,
                                  mu_text_make(simulation->arena, "Setting quorum: %s", quorum),
                                  NULL, NULL);
        mu_pcmk_inject_quorum(simulation, quorum);
    }
    if (watchdog) {
        mu_classic_page_add_entry(simulation->page,
                                  mu_text_make(simulation->arena, "Setting watchdog: %s", watchdog),
                                  NULL, NULL);
        mu_pcmk_inject_watchdog(simulation, watchdog);
    }
}

static int
events_inject(struct run *run)
{
    struct mu_snapshot *snapshot = NULL;
    int code = snapshot_read(run, &snapshot);

    if (code) {
        return code;
    }
    quorum_and_watchdog_inject(run);
    for (size_t i = 0; i < sizeof(events) / sizeof(events[0]); i++) {
        size_t letter = (size_t)events[i].letter;

        for (size_t j = 0; j < run->values[letter].count && !code; j++) {
            code = event_inject(run, &events[i], run->values[letter].items[j]);
        }
    }
    for (size_t i = 0; i < run->values['i'].count && !code; i++) {
        code = operation_inject(run, snapshot->config, run->values['i'].items[i]);
    }
    (void)mu_classic_page_close_list(run->simulation.page);
    time_write(run);
    run->is_separated = true;
    return code;
}

/* 'code' is the exit code of a failure. */
static int
file_write(struct run *run, const char *path, const struct mu_text_buffer *text, int code)
{
    int error = mu_tool_write_over(path, text->data, text->length);

    return error ? mu_pcmk_result_error(run->tool, code, "Could not create '%s': %s", path,
                                        strerror(-error))
                 : MU_PCMK_OK;
}

/* Writes the CIB as it is now, unless 'path' is null. */
static int
cib_write(struct run *run, const char *path)
{
    struct mu_text_buffer text;

    if (!path) {
        return MU_PCMK_OK;
    }
    mu_text_buffer_init(&text, &run->tool->arena);
    mu_doc_write_file(run->simulation.doc, &text);
    return file_write(run, path, &text, MU_PCMK_CANNOT_CREATE);
}

/* Adds the node and the resource to the history entry of a failure. */
static void
failure_label(struct mu_doc *doc, const char *node, const struct mu_classic_failure *failure)
{
    const struct mu_doc_element *state = mu_doc_first_with(
        mu_doc_first_named(mu_doc_root(doc), "status"), "node_state", "uname", node);
    const struct mu_doc_element *entry =
        state && failure->op->id ? mu_xml_search(state, "lrm_rsc_op", "id", failure->op->id) : NULL;

    if (entry) {
        mu_doc_set(mu_doc_edit(doc, entry), "uname", node);
        mu_doc_set(mu_doc_edit(doc, entry), "rsc-id", failure->resource);
    }
}

/* As in Pacemaker, the saved input labels the failed actions. */
static int
input_save(struct run *run)
{
    struct mu_classic_origin origin = {.now_ms = run->now_ms, .xml = cib_serialize(run)};
    MU_XML_AUTO struct mu_doc *doc = mu_doc_copy(run->simulation.doc);
    struct mu_errbuf err = {.text = ""};
    struct mu_text_buffer text;
    struct mu_classic classic;

    if (!mu_classic_run_make(&run->tool->arena, &origin, &classic, &err)) {
        for (size_t i = 0; i < classic.failures.count; i++) {
            const struct mu_classic_failure *failure = &classic.failures.items[i];

            failure_label(doc, classic.snapshot->status->nodes[failure->node].name, failure);
        }
    }
    mu_text_buffer_init(&text, &run->tool->arena);
    mu_doc_write_file(doc, &text);
    return file_write(run, option_value(run, 'I'), &text, MU_PCMK_CANNOT_CREATE);
}

static int
graphs_write(struct run *run, const struct mu_snapshot *snapshot, const struct mu_plan *plan)
{
    struct mu_arena *arena = &run->tool->arena;
    struct mu_text_buffer text;
    int code = MU_PCMK_OK;

    if (has_option(run, "G")) {
        struct mu_doc *graph = mu_pcmk_graph_make(arena, snapshot, plan);

        mu_text_buffer_init(&text, arena);
        mu_doc_write_pretty(mu_doc_root(graph), 0, &text);
        code = file_write(run, option_value(run, 'G'), &text, EXIT_IO);
        mu_doc_free(graph);
    }
    if (!code && has_option(run, "D")) {
        mu_text_buffer_init(&text, arena);
        mu_pcmk_graph_write_dot(snapshot, plan, &text);
        code = file_write(run, option_value(run, 'D'), &text, EXIT_IO);
    }
    return code;
}

static void
scores_write(struct run *run, const struct mu_snapshot *snapshot, const struct mu_plan *plan)
{
    static const char *const names[][2] = {
        {"Allocation Scores", "allocations"},
        {"Utilization Information", "utilizations"},
        {"Allocation Scores and Utilization Information", "allocations_utilizations"}};
    const char *const *name =
        names[has_option(run, "U") + (has_option(run, "U") && has_option(run, "s"))];
    const char *heading =
        mu_pcmk_is_v3() && has_option(run, "s")
            ? mu_text_make(&run->tool->arena, "Assignment%s", strchr(name[0], ' '))
            : name[0];
    struct mu_classic_page *page = run->simulation.page;

    /* They are wanted with --quiet, too. */
    run->simulation.page = &run->page;
    output_section_open(run, heading, name[1], NULL);
    mu_pcmk_scores_write(snapshot, plan, has_option(run, "s"), has_option(run, "U"), &run->page);
    (void)mu_classic_page_close_list(&run->page);
    run->simulation.page = page;
    run->is_separated = true;
}

static int
plan_compute_and_simulate(struct run *run)
{
    struct mu_classic_page *page = run->simulation.page;
    struct mu_snapshot *snapshot = NULL;
    const struct mu_plan *plan;
    int code = snapshot_read(run, &snapshot);

    if (code) {
        return code;
    }
    plan = mu_annotate_plan(&run->tool->arena, snapshot,
                            MU_SCHED_BARE | MU_SCHED_OUTLINE | MU_SCHED_SCORES);
    if (has_option(run, "sU")) {
        scores_write(run, snapshot, plan);
    }
    code = graphs_write(run, snapshot, plan);
    if (!code && !run->is_quiet) {
        output_section_open(run, "Transition Summary", "actions", NULL);
        mu_pcmk_summary_write(snapshot, plan, page);
        (void)mu_classic_page_close_list(page);
    }
    if (code || !has_option(run, "SXF")) {
        return code;
    }
    output_section_open(run, "Executing Cluster Transition", "transition", NULL);
    mu_pcmk_simulate_transition(&run->simulation, snapshot, plan, run->failures.items,
                                run->failures.count);
    (void)mu_classic_page_close_list(page);
    return status_write(run, false);
}

static bool
is_on_shadow(const struct run *run)
{
    const char *shadow = getenv("CIB_shadow");

    return shadow && *shadow && !run->source;
}

/* A shadow copy keeps the changes even without --in-place. */
static int
resulting_cib_save(struct run *run)
{
    bool is_kept = has_option(run, "X") || is_on_shadow(run);
    int code = cib_write(run, option_value(run, 'O'));

    if (code || !is_kept || !run->simulation.has_changed) {
        return code;
    }
    if (run->is_filtered) {
        return mu_pcmk_result_error(run->tool, MU_PCMK_NO_RIGHT,
                                    "cannot store the result: %s; use --save-output",
                                    mu_cib_file_strerror(MU_CIB_FILE_DENIED));
    }
    return cib_write(run, run->source ? run->source : run->tool->file);
}

static int
simulate(struct run *run)
{
    struct mu_doc_element *cib = mu_doc_edit(run->simulation.doc, mu_doc_root(run->simulation.doc));
    int64_t date_s = mu_cib_update_counter_get(cib, "execution-date", 0);
    int code;

    if (!mu_doc_first_named(cib, "status")) {
        (void)mu_doc_add(cib, "status");
    }
    if (!has_option(run, "t") && date_s > 0 && date_s < INT64_MAX / 1000) {
        run->now_ms = date_s * 1000;
    }
    code = run->source || (run->tool->file && !run->is_filtered)
               ? mu_pcmk_simulate_input_check(run->tool, run->simulation.doc)
               : MU_PCMK_OK;
    if (!code && mu_pcmk_is_v3() && !is_on_shadow(run)) {
        run->simulation.has_changed |=
            mu_cib_upgrade_to(&run->tool->arena, run->simulation.doc, MU_CIB_SCHEMA_4_0);
    }
    code = code ? code : status_write(run, true);
    if (!code && has_option(run, "udfigrbeqw")) {
        code = events_inject(run);
    }
    code = code || !has_option(run, "I") ? code : input_save(run);
    /* Agents read the summary of a running cluster without asking for it. */
    if (!code && (has_option(run, "RSXFsUGD") || (!run->source && !run->tool->file))) {
        code = plan_compute_and_simulate(run);
    }
    return code ? code : resulting_cib_save(run);
}

static int
cluster_read(struct run *run)
{
    struct mu_cib_edit edit;
    int code = mu_cib_edit_open(run->tool, true, &edit);

    if (mu_cib_file_strerror(code) && mu_pcmk_is_v3()) {
        return mu_pcmk_report_v3_query_failure(run->tool, code);
    }
    if (code == MU_CIB_FILE_MISSING || code == MU_CIB_FILE_INVALID) {
        return mu_pcmk_result_error(run->tool, MU_PCMK_NO_INPUT,
                                    "CIB query failed: Input file not available");
    }
    if (code) {
        return mu_cib_file_strerror(code)
                   ? mu_pcmk_result_error(run->tool, mu_pcmk_exit_of(code), "CIB query failed: %s",
                                          mu_cib_file_strerror(code))
                   : mu_pcmk_exit_of(code);
    }
    mu_snapshot_warn_hidden(run->tool);
    run->simulation.doc = mu_doc_copy(edit.doc);
    run->is_filtered = edit.seen != NULL;
    mu_cib_edit_close(&edit);
    return MU_PCMK_OK;
}

/* Without a source option, the CIB comes from standard input if that has any.
 */
static int
input_read(struct run *run)
{
    const char *path = run->source                                    ? run->source
                       : has_option(run, "L") || isatty(STDIN_FILENO) ? NULL
                                                                      : "-";
    struct mu_errbuf err = {.text = ""};
    size_t size = 0;
    char *text = NULL;

    if (path && mu_tool_read_text(run->tool, path, &text, &size)) {
        return MU_PCMK_NO_INPUT;
    }
    if (!run->source && size == 0) {
        return cluster_read(run);
    }
    run->source = path;
    if (mu_doc_parse(mu_tool_span(text, size), &run->simulation.doc, &err)) {
        return mu_pcmk_result_error(run->tool, MU_PCMK_INVALID, "cannot read \"%s\": %s", path,
                                    err.text);
    }
    mu_pcmk_dialect_select_for_cib(run->simulation.doc);
    return MU_PCMK_OK;
}

static int
options_check(struct run *run)
{
    struct mu_tool *tool = run->tool;
    struct mu_pcmk_date date = {0};
    bool flag;
    int code = MU_PCMK_OK;

    for (const char *letter = "qw"; *letter; letter++) {
        if (option_value(run, *letter) && mu_text_parse_bool(option_value(run, *letter), &flag)) {
            return mu_pcmk_result_error(tool, MU_PCMK_NOT_THERE,
                                        "invalid value \"%s\" for -%c; use true or false",
                                        option_value(run, *letter), *letter);
        }
    }
    if (has_option(run, "t") && !mu_pcmk_date_parse(&tool->arena, option_value(run, 't'), &date)) {
        return mu_pcmk_result_error(tool, MU_PCMK_NOT_THERE,
                                    "invalid value \"%s\" for --set-datetime; use ISO 8601",
                                    option_value(run, 't'));
    }
    run->now_ms = has_option(run, "t") ? date.at_s * 1000 : mu_tool_now_ms();
    for (size_t i = 0; i < run->values['F'].count && !code; i++) {
        code =
            op_spec_parse(run, run->values['F'].items[i], mu_vec_add(&tool->arena, &run->failures));
    }
    return code;
}

static int
options_read(struct run *run, int argc, char **argv)
{
    struct mu_tool *tool = run->tool;
    int letter;

    while ((letter = mu_pcmk_result_getopt(tool, argc, argv, mu_pcmk_simulate_options)) != -1) {
        if (letter == '?') {
            return MU_PCMK_USAGE;
        }
        *mu_vec_add(&tool->arena, &run->values[letter]) = optarg ? optarg : "";
        if (strchr("xpL", letter)) {
            run->source = letter == 'x' ? optarg : letter == 'p' ? "-" : NULL;
            mu_pcmk_dialect_select_for_file(run->source);
        }
    }
    if (optind < argc) {
        return mu_pcmk_result_error(tool, MU_PCMK_USAGE, "unexpected argument \"%s\"",
                                    argv[optind]);
    }
    if (has_option(run, "N") && !has_option(run, "P")) {
        return mu_pcmk_result_error(tool, MU_PCMK_USAGE, "--repeat requires --profile");
    }
    return options_check(run);
}

static int
profile(struct run *run)
{
    int64_t repeats = 1;

    if (has_option(run, "N") &&
        (mu_text_parse_int64(option_value(run, 'N'), &repeats) || repeats < 1)) {
        return mu_pcmk_result_error(run->tool, MU_PCMK_USAGE,
                                    "invalid value \"%s\" for --repeat; use a number above 0",
                                    option_value(run, 'N'));
    }
    if (mu_pcmk_result_wants_xml()) {
        return mu_pcmk_result_error(run->tool, MU_PCMK_USAGE,
                                    "--profile has no XML output; use --output-as=text");
    }
    return mu_pcmk_profile_run(run->tool, option_value(run, 'P'), repeats);
}

/* Scores come without headings, but those of a running cluster keep them:
 * agents look for "Transition Summary:" in the output of -Ls. */
static enum mu_classic_form
output_format_choose(const struct run *run)
{
    bool is_live = !run->source && !run->tool->file;

    return mu_pcmk_result_wants_xml() ? MU_CLASSIC_XML
           : (mu_pcmk_is_v3() ? has_option(run, "s") && run->is_quiet : has_option(run, "sU")) &&
                   !is_live && !mu_pcmk_result_is_fancy()
               ? MU_CLASSIC_PLAIN
               : MU_CLASSIC_FANCY;
}

int
mu_pcmk_simulate_run(struct mu_tool *tool, int argc, char **argv)
{
    struct run *run = mu_arena_new(&tool->arena, struct run, 1);
    struct mu_text_buffer unseen;
    struct mu_classic_page muted = {.text = &unseen};
    int code;

    run->tool = tool;
    code = options_read(run, argc, argv);
    if (code || has_option(run, "P")) {
        return code ? code : profile(run);
    }
    run->is_quiet = has_option(run, "Q") && !mu_pcmk_result_wants_xml();
    run->simulation = (struct mu_pcmk_simulation){.arena = &tool->arena,
                                                  .page = run->is_quiet ? &muted : &run->page,
                                                  .now_s = mu_tool_now_ms() / 1000,
                                                  .adds_nodes = has_option(run, "u")};
    code = input_read(run);
    if (!code && has_option(run, "X") &&
        (run->source ? strcmp(run->source, "-") == 0 : !tool->file)) {
        code = mu_pcmk_result_error(tool, MU_PCMK_USAGE, "--in-place requires --xml-file");
    }
    mu_text_buffer_init(&unseen, &tool->arena);
    mu_text_buffer_init(&run->text, &tool->arena);
    run->page = (struct mu_classic_page){.text = &run->text,
                                         .form = output_format_choose(run),
                                         .indent = mu_pcmk_result_wants_xml()};
    code = code ? code : simulate(run);
    if (run->text.data) {
        (mu_pcmk_result_wants_xml() ? mu_output_xml : mu_output_print)(run->text.data);
    }
    mu_doc_free(run->simulation.doc);
    return code;
}
