/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/setup/handover.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "adopt/cib_review.h"
#include "base/text.h"
#include "base/value.h"
#include "cib/cib_pin.h"
#include "cib/cib_request.h"
#include "crm/values.h"
#include "model/adopt_mark.h"
#include "model/cib_pacemaker3.h"
#include "tools/common/cli/output.h"
#include "tools/common/config/xml.h"
#include "tools/setup/machine.h"

#define MARK_ID MU_ADOPT_MARK_ID
/* The id of the mark's property, if it has replaced maintenance-mode=false. */
#define REPLACING_ID MARK_ID "-for-false"

static const char scratch_file[] = MU_HANDOVER_DIRECTORY "/scratch.xml";

typedef bool element_filter(const struct mu_doc_element *element);

/* Returns the first element from 'one' on, within 'top', that matches. */
static const struct mu_doc_element *
match_find(const struct mu_doc_element *one, const struct mu_doc_element *top,
           element_filter *matches)
{
    while (one && !matches(one)) {
        one = mu_doc_walk(one, top);
    }
    return one;
}

static void
matches_remove(struct mu_doc *cib, element_filter *matches)
{
    const struct mu_doc_element *top = mu_doc_root(cib);
    const struct mu_doc_element *one = top;

    while ((one = match_find(one, top, matches))) {
        const struct mu_doc_element *parent = mu_doc_parent(one);

        mu_doc_remove(mu_doc_edit(cib, one));
        one = parent;
    }
}

static bool
is_handover_marker(const struct mu_doc_element *element)
{
    return mu_doc_is(element, "cluster_property_set") &&
           mu_doc_attribute_equals(element, "id", MARK_ID);
}

static bool
is_saved_attribute_set(const struct mu_doc_element *element)
{
    const char *id = mu_doc_get(element, "id");

    return mu_doc_is(element, "instance_attributes") && id &&
           strncmp(id, MARK_ID "-", sizeof(MARK_ID)) == 0;
}

static bool
is_maintenance_off(const struct mu_doc_element *element)
{
    return mu_doc_attribute_equals(element, "name", "maintenance-mode") &&
           !mu_value_bool(mu_doc_get(element, "value"), false);
}

static bool
is_marker_maintenance_pair(const struct mu_doc_element *element)
{
    return mu_doc_attribute_equals(element, "name", "maintenance-mode") &&
           is_handover_marker(mu_doc_parent(element));
}

static bool
is_conflicting_property(const struct mu_doc_element *element)
{
    return is_maintenance_off(element) && !is_marker_maintenance_pair(element);
}

static bool
is_user_property(const struct mu_doc_element *element)
{
    return mu_doc_is(element, "nvpair") &&
           !mu_doc_attribute_equals(element, "name", "dc-version") &&
           !mu_doc_attribute_equals(element, "name", "cluster-infrastructure") &&
           !mu_doc_attribute_equals(element, "name", "cluster-name") &&
           !mu_doc_attribute_equals(element, "name", "have-watchdog");
}

bool
mu_handover_is_in_progress(const struct mu_doc *cib)
{
    const struct mu_doc_element *properties = mu_cib_request_find_section(cib, "crm_config");

    return match_find(properties, properties, is_handover_marker);
}

bool
mu_handover_is_in_maintenance(const struct mu_doc *cib)
{
    const struct mu_doc_element *top = mu_cib_request_find_section(cib, "crm_config");

    return match_find(top, top, is_marker_maintenance_pair) &&
           !match_find(top, top, is_maintenance_off);
}

bool
mu_handover_is_unconfigured(const struct mu_doc *cib)
{
    const struct mu_doc_element *properties = mu_cib_request_find_section(cib, "crm_config");
    const struct mu_doc_element *resources = mu_cib_request_find_section(cib, "resources");

    return !(resources && mu_doc_first(resources)) &&
           !match_find(properties, properties, is_user_property);
}

static int
file_save(struct mu_tool *tool, const struct mu_text_buffer *text, const char *path)
{
    (void)mkdir(MU_HANDOVER_DIRECTORY, 0700);
    return mu_tool_save(tool, path, text->data, text->length);
}

int
mu_handover_save_cib(struct mu_tool *tool, const struct mu_doc *cib, const char *path)
{
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, &tool->arena);
    mu_doc_write_file(cib, &text);
    return file_save(tool, &text, path);
}

/* Rewrites the durations and option names that 'to' would misread. Returns how many. */
static size_t
values_convert(struct mu_tool *tool, const struct mu_setup_manager *to, struct mu_doc *cib)
{
    const struct mu_doc_element *configuration =
        mu_doc_first_named(mu_doc_root(cib), "configuration");

    if (to->is_ours || !configuration) {
        return 0;
    }
    return mu_values_downgrade(mu_doc_edit(cib, configuration)) +
           mu_values_convert_all(&tool->arena, mu_doc_edit(cib, configuration));
}

/* Pacemaker 3 starts with schema 4.0, which lacks <master> and more. If its own upgrade fails, the
 * validation reports the cause. */
static int
schema_upgrade(struct mu_tool *tool, const struct mu_setup_manager *to, struct mu_doc **cib,
               struct mu_review *review)
{
    struct mu_doc *upgraded = NULL;
    char *text;
    size_t size;

    if (mu_cib_pin_anonymous(&tool->arena, *cib) > 0) {
        mu_review_add_step(review, "set globally-unique=false in clones with clone-node-max, "
                                   "because Pacemaker 3 has another default");
    }
    mu_doc_set(mu_doc_edit(*cib, mu_doc_root(*cib)), "validate-with", "pacemaker-3.10");
    if (mu_handover_save_cib(tool, *cib, scratch_file)) {
        return MU_TOOL_FAILED;
    }
    if (mu_setup_manager_upgrade_cib(tool, to, scratch_file) &&
        mu_tool_read_file(tool, scratch_file, &text, &size) == 0) {
        upgraded = mu_xml_parse(mu_tool_span(text, size));
    }
    (void)unlink(scratch_file);
    if (upgraded) {
        mu_review_add_step(review, "convert the configuration with \"cibadmin --upgrade\"");
        mu_cib_review_upgrade(review, *cib, upgraded);
        mu_doc_free(*cib);
        *cib = upgraded;
    }
    return MU_TOOL_OK;
}

/* The configuration is loaded into a new CIB, whose versions therefore apply to it. */
static int
schema_convert(struct mu_tool *tool, const struct mu_setup_manager *to, struct mu_doc **cib,
               struct mu_review *review)
{
    const char *text;
    int rc =
        mu_setup_manager_run_tool(tool, to, (const char *[]){"cibadmin", "--empty", NULL}, &text);
    const char *xml = rc ? NULL : strstr(text, "<cib");
    MU_XML_AUTO struct mu_doc *empty = xml ? mu_xml_parse(mu_tool_span(xml, strlen(xml))) : NULL;

    if (!empty) {
        return mu_tool_fail(tool,
                            "cannot determine the schema of %s; for the cause, run \"%s/cibadmin "
                            "--empty\"",
                            to->name, to->programs);
    }
    if (mu_cib_pacemaker3_is_required(mu_doc_root(empty)) &&
        schema_upgrade(tool, to, cib, review)) {
        return MU_TOOL_FAILED;
    }
    mu_doc_copy_attributes(mu_doc_edit(*cib, mu_doc_root(*cib)), mu_doc_root(empty));
    return MU_TOOL_OK;
}

int
mu_handover_convert_cib(struct mu_tool *tool, const struct mu_setup_manager *to,
                        struct mu_doc **cib, struct mu_review *review)
{
    struct mu_review unused = {.arena = &tool->arena};
    size_t count = values_convert(tool, to, *cib);

    review = review ? review : &unused;
    if (count > 0) {
        mu_review_add_step(review,
                           "%s would misread %zu setting%s; the handover converts such settings, "
                           "for example PT2M to 2min and fencing-enabled to stonith-enabled",
                           to->name, count, count == 1 ? "" : "s");
    }
    if (!to->is_ours) {
        return schema_convert(tool, to, cib, review);
    }
    if (mu_cib_pin_defaults(&tool->arena, *cib) > 0) {
        mu_review_add_step(review, "set globally-unique=true in clones with clone-node-max, "
                                   "which is the default only in Pacemaker 3");
    }
    return MU_TOOL_OK;
}

/* Runs a program of 'manager'; 'purpose' completes "cannot ...". */
static int
manager_command_run(struct mu_tool *tool, const struct mu_setup_manager *manager,
                    const char *purpose, const char *const *arguments)
{
    const char *text = "";
    size_t length;

    if (!mu_setup_machine_is_interrupted() &&
        mu_setup_manager_run_tool(tool, manager, arguments, &text) == 0) {
        return MU_TOOL_OK;
    }
    if (mu_setup_machine_is_interrupted()) {
        return mu_tool_fail(tool, "interrupted");
    }
    length = strlen(text);
    length -= length > 0 && text[length - 1] == '\n';
    return mu_tool_fail(tool, "cannot %s in %s: %s failed: %.*s", purpose, manager->name,
                        arguments[0], (int)length, text);
}

static const char *const wait_arguments[] = {"crm_resource", "--wait", "--timeout=120", NULL};

static int
idle_wait(struct mu_tool *tool, const struct mu_setup_manager *manager, const char *purpose)
{
    int code = manager_command_run(tool, manager, purpose, wait_arguments);

    if (code && !mu_setup_machine_is_interrupted()) {
        mu_tool_warn(tool, "a failed or blocked resource can keep the cluster "
                           "from becoming idle; repair such resources and run "
                           "\"crm_resource --cleanup\" before you retry");
    }
    return code;
}

/* ---- Plans --------------------------------------------------------------- */

static bool
is_fence_device(const struct mu_doc *cib, const char *id)
{
    const struct mu_doc_element *resources = mu_cib_request_find_section(cib, "resources");
    const struct mu_doc_element *one = mu_doc_find(resources, id);

    if (one && mu_doc_get(one, "template")) {
        one = mu_doc_find(resources, mu_doc_get(one, "template"));
    }
    return mu_doc_attribute_equals(one, "class", "stonith");
}

/* 'line' is like "  * Start  power:0  ( node1 )". A started fence device is
 * only a registration with its manager, which every new manager must repeat. */
static bool
is_harmless_action(struct mu_arena *arena, const struct mu_doc *cib, const char *line)
{
    const char *verb = line + strspn(line, " *");
    const char *id = verb + strcspn(verb, " ");

    id += strspn(id, " ");
    return !*verb || strstr(line, "(blocked)") ||
           (strncmp(verb, "Fence ", strlen("Fence ")) != 0 &&
            is_fence_device(cib, mu_arena_strndup(arena, id, strcspn(id, ": "))));
}

/* Prints what 'manager' would do to services, given 'cib', which is in the
 * scratch file. Returns an exit code. */
static int
plan_check(struct mu_tool *tool, const struct mu_setup_manager *manager, const struct mu_doc *cib)
{
    const char *plan = mu_setup_manager_simulate(tool, manager, scratch_file);
    char *rest = plan ? mu_arena_strdup(&tool->arena, plan) : NULL;
    unsigned count = 0;

    if (mu_setup_machine_is_interrupted()) {
        (void)unlink(scratch_file);
        return mu_tool_fail(tool, "interrupted");
    }
    if (!plan) {
        return mu_tool_fail(tool,
                            "cannot predict the actions of %s; for the cause, "
                            "run \"%s/crm_simulate -S -x %s\"",
                            manager->name, manager->programs, scratch_file);
    }
    while (rest) {
        const char *line = strsep(&rest, "\n");

        if (!is_harmless_action(&tool->arena, cib, line)) {
            mu_output_write(stderr, mu_text_make(&tool->arena, "%s\n", line));
            count++;
        }
    }
    (void)unlink(scratch_file);
    return count == 0 || tool->is_forced
               ? MU_TOOL_OK
               : mu_tool_fail(tool,
                              "%s would take the actions above; wait until the "
                              "cluster is idle, remove the cause of the "
                              "actions, or use --force to allow the actions",
                              manager->name);
}

/* Other names with "#" are internal to a manager, but agents and administrators set #health. */
static bool
is_attribute_copied(const struct mu_doc_element *pair)
{
    const char *name = mu_doc_get(pair, "name");

    return name && !mu_doc_is(mu_doc_parent(pair), "utilization") &&
           (*name != '#' || strncmp(name, "#health", strlen("#health")) == 0) &&
           strcmp(name, "shutdown") != 0 && strcmp(name, "probe_complete") != 0;
}

/* The status that a new manager neither receives nor finds by probing. */
static bool
is_untransferred_status(const struct mu_doc_element *element)
{
    if (mu_doc_is(element, "nvpair")) {
        const struct mu_doc_element *owner = mu_doc_parent(mu_doc_parent(element));

        return owner && mu_doc_is(owner, "transient_attributes") && !is_attribute_copied(element);
    }
    return mu_doc_is(element, "lrm_resource") &&
           mu_doc_attribute_equals(element, "class", "stonith");
}

int
mu_handover_check(struct mu_tool *tool, const struct mu_setup_manager *to, const struct mu_doc *cib)
{
    MU_XML_AUTO struct mu_doc *expected = mu_doc_copy(cib);
    bool is_started = mu_handover_is_in_progress(cib);
    int code = mu_handover_convert_cib(tool, to, &expected, NULL);

    /* "muster verify" would reject a later node for an agent that only other nodes need. */
    if (code || (is_started && to->is_ours)) {
        return code;
    }
    matches_remove(expected, is_untransferred_status);
    code = mu_handover_save_cib(tool, expected, scratch_file);
    if (code) {
        return code;
    }
    if (mu_setup_manager_verify_cib(tool, to, scratch_file) && !mu_setup_machine_is_interrupted()) {
        (void)unlink(scratch_file);
        return mu_tool_fail(tool,
                            "%s does not accept the configuration; correct the "
                            "errors above",
                            to->name);
    }
    if (is_started) {
        (void)unlink(scratch_file);
        return MU_TOOL_OK;
    }
    return plan_check(tool, to, cib);
}

int
mu_handover_check_final_plan(struct mu_tool *tool, const struct mu_setup_manager *to)
{
    MU_XML_AUTO struct mu_doc *cib = NULL;
    int code = idle_wait(tool, to, "wait for the probes");

    if (!code) {
        code = mu_setup_manager_query_cib(tool, to, &cib);
    }
    if (!code) {
        matches_remove(cib, is_handover_marker);
        code = mu_handover_save_cib(tool, cib, scratch_file);
    }
    if (!code) {
        code = plan_check(tool, to, cib);
    }
    return code;
}

void
mu_handover_wait_probes(struct mu_tool *tool, const struct mu_setup_manager *to)
{
    /* In maintenance, Pacemaker never counts as idle while a resource is failed. */
    (void)mu_setup_manager_run_tool(
        tool, to, (const char *[]){"crm_resource", "--wait", "--timeout=15", NULL}, NULL);
}

/* ---- Maintenance --------------------------------------------------------- */

/* Writes what is known of a node for as long as it runs as a set of the node.
 */
static void
attributes_write(const struct mu_doc_element *state, struct mu_text_buffer *text)
{
    const char *id = mu_doc_get(state, "id");
    unsigned count = 0;

    mu_text_buffer_add(text, "<node id=\"%s\"><instance_attributes id=\"" MARK_ID "-%s\">", id, id);
    MU_DOC_FOREACH_IN_TREE(one, state)
    {
        if (mu_doc_is(one, "nvpair") && mu_doc_get(one, "value") && is_attribute_copied(one)) {
            mu_text_buffer_add(text, "<nvpair id=\"" MARK_ID "-%s-%u\" name=\"", id, count++);
            mu_doc_write_value(mu_doc_get(one, "name"), text);
            mu_text_buffer_add(text, "\" value=\"");
            mu_doc_write_value(mu_doc_get(one, "value"), text);
            mu_text_buffer_add(text, "\"/>");
        }
    }
    mu_text_buffer_add(text, "</instance_attributes></node>");
}

static int
attributes_save(struct mu_tool *tool, const struct mu_setup_manager *from, const struct mu_doc *cib)
{
    const struct mu_doc_element *status = mu_doc_first_named(mu_doc_root(cib), "status");
    struct mu_text_buffer nodes;

    mu_text_buffer_init(&nodes, &tool->arena);
    mu_text_buffer_add(&nodes, "<nodes>");
    MU_DOC_FOREACH_NAMED(state, status, "node_state")
    {
        /* A remote node is offline during a handover, and need not be listed. */
        if (mu_doc_get(state, "id") && !mu_doc_attribute_equals(state, "remote_node", "true")) {
            attributes_write(state, &nodes);
        }
    }
    mu_text_buffer_add(&nodes, "</nodes>");
    return file_save(tool, &nodes, scratch_file)
               ? MU_TOOL_FAILED
               : manager_command_run(tool, from, "save the transient attributes",
                                     (const char *[]){"cibadmin", "--modify", "-o", "nodes", "-x",
                                                      scratch_file, NULL});
}

static int
property_delete(struct mu_tool *tool, const struct mu_setup_manager *manager, const char *element,
                const char *id)
{
    return manager_command_run(
        tool, manager, "change maintenance-mode",
        (const char *[]){"cibadmin", "--delete", "-o", "crm_config", "-X",
                         mu_text_make(&tool->arena, "<%s id=\"%s\"/>", element, id), NULL});
}

int
mu_handover_enter_maintenance(struct mu_tool *tool, const struct mu_setup_manager *from,
                              const struct mu_doc *cib)
{
    const struct mu_doc_element *top = mu_cib_request_find_section(cib, "crm_config");
    const struct mu_doc_element *off = match_find(top, top, is_conflicting_property);
    const struct mu_doc_element *own = match_find(top, top, is_marker_maintenance_pair);
    const char *mark =
        mu_text_make(&tool->arena,
                     "<cluster_property_set id=\"" MARK_ID "\"><nvpair id=\"%s\" "
                     "name=\"maintenance-mode\" value=\"true\"/></cluster_property_set>",
                     own   ? mu_doc_get(own, "id")
                     : off ? REPLACING_ID
                           : MARK_ID "-on");
    int code = MU_TOOL_OK;

    if (!own || is_maintenance_off(own)) {
        code = manager_command_run(tool, from, "enable maintenance mode",
                                   (const char *[]){"cibadmin", "--modify", "--allow-create", "-o",
                                                    "crm_config", "-X", mark, NULL});
    }
    /* These could take precedence over the mark. */
    for (; off && !code; off = match_find(mu_doc_walk(off, top), top, is_conflicting_property)) {
        code = property_delete(tool, from, "nvpair", mu_doc_get(off, "id"));
    }
    top = mu_cib_request_find_section(cib, "nodes");
    if (!code && !match_find(top, top, is_saved_attribute_set)) {
        code = attributes_save(tool, from, cib);
    }
    return code ? code : idle_wait(tool, from, "wait for running operations");
}

int
mu_handover_leave_maintenance(struct mu_tool *tool, const struct mu_setup_manager *to)
{
    MU_XML_AUTO struct mu_doc *cib = NULL;
    int code = mu_setup_manager_query_cib(tool, to, &cib);

    if (!code && mu_handover_is_in_progress(cib)) {
        code = property_delete(tool, to, "cluster_property_set", MARK_ID);
        /* The rest has no bearing on the result: false is the default. */
        if (!code && mu_doc_find(mu_doc_root(cib), REPLACING_ID)) {
            (void)mu_setup_manager_run_tool(
                tool, to,
                (const char *[]){"crm_attribute", "-n", "maintenance-mode", "-v", "false", NULL},
                NULL);
        }
        if (!code) {
            (void)mu_setup_manager_run_tool(tool, to, wait_arguments, NULL);
        }
    }
    (void)unlink(scratch_file);
    return code;
}

/* ---- Carrying ------------------------------------------------------------ */

static int
attributes_copy(struct mu_tool *tool, const struct mu_setup_manager *to, const struct mu_doc *cib)
{
    const struct mu_doc_element *top = mu_cib_request_find_section(cib, "nodes");
    int code = MU_TOOL_OK;

    for (const struct mu_doc_element *one = top; one && !code; one = mu_doc_walk(one, top)) {
        const struct mu_doc_element *set = mu_doc_parent(one);

        if (mu_doc_is(one, "nvpair") && is_saved_attribute_set(set)) {
            code = manager_command_run(tool, to, "set a transient attribute",
                                       (const char *[]){"crm_attribute", "-l", "reboot", "-N",
                                                        mu_doc_get(mu_doc_parent(set), "uname"),
                                                        "-n", mu_doc_get(one, "name"), "-v",
                                                        mu_doc_get(one, "value"), NULL});
        }
    }
    return code;
}

/* Builds the command line that gives a ticket 'state'. */
static const char *const *
ticket_arguments(struct mu_tool *tool, const struct mu_doc_element *state)
{
    unsigned count = mu_doc_attributes_count(state);
    const char **words = mu_arena_new(&tool->arena, const char *, 4 * (size_t)count + 8);
    size_t at = 0;

    words[at++] = "crm_ticket";
    words[at++] = "--force";
    words[at++] = "-t";
    words[at++] = mu_doc_get(state, "id");
    for (unsigned i = 0; i < count; i++) {
        const char *name = mu_doc_attribute_name(state, i);

        if (strcmp(name, "id") != 0 && strcmp(name, "last-granted") != 0) {
            words[at++] = "-S";
            words[at++] = name;
            words[at++] = "-v";
            words[at++] = mu_doc_attribute_value(state, i);
        }
    }
    return words;
}

static bool
is_ticket(const struct mu_doc_element *element)
{
    return mu_doc_is(element, "ticket_state") && mu_doc_get(element, "id");
}

static int
tickets_copy(struct mu_tool *tool, const struct mu_setup_manager *to, const struct mu_doc *cib)
{
    const struct mu_doc_element *top = mu_doc_root(cib);
    int code = MU_TOOL_OK;

    for (const struct mu_doc_element *one = top; one && !code; one = mu_doc_walk(one, top)) {
        if (is_ticket(one)) {
            code = manager_command_run(tool, to, "set a ticket", ticket_arguments(tool, one));
        }
    }
    return code;
}

static int
configuration_copy(struct mu_tool *tool, const struct mu_setup_manager *to,
                   const struct mu_doc *cib)
{
    MU_XML_AUTO struct mu_doc *bare = mu_doc_copy(cib);
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, &tool->arena);
    matches_remove(bare, is_saved_attribute_set);
    (void)values_convert(tool, to, bare);
    mu_doc_write_pretty(mu_doc_first_named(mu_doc_root(bare), "configuration"), 0, &text);
    return file_save(tool, &text, scratch_file)
               ? MU_TOOL_FAILED
               : manager_command_run(tool, to, "load the configuration",
                                     (const char *[]){"cibadmin", "--replace", "--force", "-o",
                                                      "configuration", "-x", scratch_file, NULL});
}

int
mu_handover_load_saved_cib(struct mu_tool *tool, const struct mu_setup_manager *to,
                           const struct mu_doc *saved)
{
    const struct mu_doc_element *nodes;
    const struct mu_doc_element *top;
    const struct mu_doc *source;
    struct mu_doc *live = NULL;
    int code = mu_setup_manager_query_cib(tool, to, &live);

    if (code) {
        return code;
    }
    /* What the manager has already is at least as new as what was saved. */
    source = saved && mu_handover_is_unconfigured(live) ? saved : live;
    top = mu_doc_root(live);
    nodes = mu_cib_request_find_section(source, "nodes");
    if (source == saved || match_find(nodes, nodes, is_saved_attribute_set)) {
        code = attributes_copy(tool, to, source);
        if (!code && saved && (source == saved || !match_find(top, top, is_ticket))) {
            code = tickets_copy(tool, to, saved);
        }
        if (!code) {
            code = configuration_copy(tool, to, source);
        }
    }
    mu_doc_free(live);
    return code;
}
