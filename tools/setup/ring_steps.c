/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/setup/ring_steps.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#include "base/array.h"
#include "base/time.h"
#include "base/value.h"
#include "crm/edit.h"
#include "doc/doc_query.h"
#include "sys/clock.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/cli/result.h"
#include "tools/common/cli/timespec.h"
#include "tools/common/client/admission.h"
#include "tools/common/client/client.h"
#include "tools/common/client/machines.h"
#include "tools/common/config/cib_edit.h"
#include "tools/setup/machine.h"
#include "tools/setup/members.h"

enum {
    PROCEDURE_MS = 30000, /* A killed command blocks the next one for so long. */
    RENEWAL_MS = 5000,
    WAIT_MS = 60000,
    REJOIN_MS = 30000,
    PAUSE_US = 400000,
    REPEATS_COUNT_MAX = 3,
    NO_EDIT = -1, /* Ends an edit without the result "unchanged". */
};

struct run {
    struct mu_setup_ring *ring;
    struct mu_tool *tool;
    struct mu_admission admission;
    int64_t renewed_ms;
    int64_t progress_ms; /* The end of the previous step. */
    struct mu_ring_step previous;
    unsigned repeats_count;
    int64_t steps_left; /* For tests; negative: no limit. */
    bool is_wait_shown;
    bool keeps_secrets; /* A remote node still has a former key. */
};

static volatile sig_atomic_t is_interrupted;

static void
on_signal(int number)
{
    is_interrupted = number;
}

/* Takes the reference to 'request'. */
static int
members_ask(struct mu_tool *tool, json_t *request, json_t **ret_machines)
{
    char *text = json_dumps(request, JSON_COMPACT);
    const int code = mu_machines_query(
        tool, &(struct mu_node_query){.type = MU_NODE_QUERY_COROSYNC, .text = text ? text : ""},
        ret_machines);

    free(text);
    json_decref(request);
    return code;
}

static bool
is_in_corosync(const json_t *machines, uint32_t id)
{
    mu_field_foreach_in(one, machines)
    {
        mu_field_foreach(member, json_object_get(one, "facts"), "members")
        {
            if (json_integer_value(member) == id) {
                return true;
            }
        }
    }
    return false;
}

static void
node_read(struct mu_setup_ring *ring, const json_t *machines, uint32_t at)
{
    const struct mu_ringconf_node *listed = &ring->conf.nodes[at];
    struct mu_ring_node *node = &ring->change.nodes[at];
    const json_t *entry = NULL;
    const json_t *facts;

    mu_field_foreach(one, ring->nodes, "nodes")
    {
        entry =
            mu_field_number(one, "id") == listed->id && mu_field_text_equals(one, "kind", "member")
                ? one
                : entry;
    }
    facts = json_object_get(mu_field_find(machines, "node", mu_field_text(entry, "name")), "facts");
    *node = mu_machines_read_ring_node(listed->name, facts);
    if (node->presence == MU_RING_SILENT && mu_field_text_equals(entry, "state", "down") &&
        !is_in_corosync(machines, listed->id)) {
        node->presence = MU_RING_DOWN;
    }
    node->is_lease_pending |= ring->was_armed[at] && !mu_field_is_true(facts, "armed");
    ring->was_armed[at] |= mu_field_is_true(facts, "armed");
}

int
mu_setup_ring_observe(struct mu_setup_ring *ring)
{
    json_t *machines = NULL;
    int code = members_ask(ring->tool, json_pack("{s:s}", "action", "observe"), &machines);

    (void)json_array_append_new(ring->replies, machines);
    json_decref(ring->nodes);
    ring->nodes = NULL;
    code = code ? code : mu_client_get(ring->tool, "nodes", &ring->nodes);
    for (uint32_t i = 0; !code && i < ring->conf.nodes_count; i++) {
        const struct mu_ring_node *node = &ring->change.nodes[i];

        node_read(ring, machines, i);
        if (mu_field_text_equals(ring->nodes, "local", node->name) && node->settings &&
            !ring->pause && strcmp(node->settings, ring->summary.settings) != 0) {
            code =
                mu_tool_fail(ring->tool, "corosync.conf has changed meanwhile; repeat the command");
        }
    }
    mu_field_foreach(one, ring->nodes, "nodes")
    {
        ring->change.has_remotes |= !mu_field_text_equals(one, "kind", "member");
    }
    return code;
}

int
mu_setup_ring_open(struct mu_tool *tool, struct mu_setup_ring *ring)
{
    char *text;
    size_t size;

    *ring = (struct mu_setup_ring){.tool = tool, .replies = json_array()};
    mu_result_set_changed(tool, false);
    if (geteuid() != 0) {
        return mu_tool_fail(tool, "permission denied: this command must be run as root");
    }
    if (mu_tool_read_text(tool, MU_SETUP_CONF, &text, &size)) {
        return MU_TOOL_FAILED;
    }
    mu_ringconf_read(&tool->arena, text, &ring->conf);
    mu_ringconf_summarize(&tool->arena, text, &ring->summary);
    if (ring->conf.nodes_count == 0) {
        return mu_tool_fail(tool, MU_SETUP_CONF " lists no nodes; copy it from a cluster node");
    }
    ring->change = (struct mu_ring_change){
        .link = MU_RINGCONF_NO_LINK,
        .addresses = mu_arena_new(&tool->arena, const char *, ring->conf.nodes_count),
        .is_forced = tool->is_forced,
        .summary = &ring->summary,
        .nodes = mu_arena_new(&tool->arena, struct mu_ring_node, ring->conf.nodes_count),
        .nodes_count = ring->conf.nodes_count};
    ring->was_armed = mu_arena_new(&tool->arena, bool, ring->conf.nodes_count);
    return mu_setup_ring_observe(ring);
}

void
mu_setup_ring_close(struct mu_setup_ring *ring)
{
    json_decref(ring->nodes);
    json_decref(ring->replies);
}

/* ---- The procedure ---- */

/* A fencing cancels a procedure. The next step takes the lost node into account, so a new procedure
 * continues the change. Returns null, or what to wait for. */
static const char *
procedure_renew(struct run *run)
{
    const int64_t now_ms = mu_clock_now().ms;
    const char *refusal;

    if (run->admission.is_started && now_ms - run->renewed_ms < RENEWAL_MS) {
        return NULL;
    }
    refusal = mu_admission_start_procedure(run->tool, &run->admission);
    if (refusal) {
        mu_admission_end_procedure(run->tool, &run->admission, MU_PROCEDURE_FINISH);
    }
    run->renewed_ms = now_ms;
    return refusal ? mu_text_make(&run->tool->arena, "%s; see \"muster status\"", refusal) : NULL;
}

/* ---- Steps ---- */

/* A node that does not reply is left to the next observation, except in a test. */
static int
action_send(const struct run *run, json_t *request, bool is_test)
{
    json_auto_t *machines = NULL;
    int code = members_ask(run->tool, request, &machines);
    const json_t *failed = NULL;

    mu_field_foreach_in(one, machines)
    {
        const json_t *facts = json_object_get(one, "facts");

        if ((mu_field_text(facts, "problem") &&
             (!failed || !mu_field_is_true(facts, "unanswered"))) ||
            (!failed && is_test && mu_field_is_true(one, "member") && !json_is_object(facts))) {
            failed = one;
        }
    }
    return failed ? mu_tool_fail(run->tool, "node \"%s\" %s; then repeat this command",
                                 mu_field_text(failed, "node"),
                                 mu_field_text_or(json_object_get(failed, "facts"), "problem",
                                                  "did not respond; see \"muster status\""))
                  : code;
}

static int
key_stage(const struct run *run)
{
    struct mu_text_buffer hex = {.arena = &run->tool->arena};
    unsigned char key[MU_SETUP_KEY_SIZE];

    if (MU_ANY(node, run->ring->change.nodes, run->ring->change.nodes_count, node->next_key)) {
        mu_tool_warn(
            run->tool,
            "authkey.next is not the same new key on all nodes, so it is replaced "
            "with a generated key; if the former key is compromised, copy your key to every node "
            "and rotate again");
    }
    if (getrandom(key, sizeof(key), 0) != (ssize_t)sizeof(key)) {
        return mu_tool_fail(run->tool, "cannot generate random numbers for the key");
    }
    for (size_t i = 0; i < sizeof(key); i++) {
        mu_text_buffer_add(&hex, "%02x", key[i]);
    }
    return action_send(run, json_pack("{s:s, s:s}", "action", "stage", "key", hex.data), false);
}

static int
key_action_send(const struct run *run, const char *action, const struct mu_ring_step *step)
{
    return action_send(run, json_pack("{s:s, s:s}", "action", action, "key_id", step->key), false);
}

/* Different key files must not stay: any reload would split the cluster. */
static int
key_install(const struct run *run, const struct mu_ring_step *step)
{
    const int code = key_action_send(run, "install", step);

    if (code && mu_setup_ring_observe(run->ring) == MU_TOOL_OK) {
        struct mu_ring_change undo = run->ring->change;

        undo.goal = MU_RING_ABORT_ROTATION;
        if (mu_ring_change_next_step(&run->tool->arena, &undo).type == MU_RING_RESTORE_KEY) {
            (void)key_action_send(run, "restore", step);
        }
    }
    return code;
}

static int
corosync_reload(const struct run *run)
{
    struct mu_errbuf err;

    if (mu_setup_members_reload(&err)) {
        return mu_tool_fail(run->tool, "%s", err.text);
    }
    (void)usleep(PAUSE_US);
    return MU_TOOL_OK;
}

/* The maintenance of a key reload, and the operator's settings that it displaces. */
struct maintenance {
    int64_t until_ms;
    const char *until;        /* Null if the operator's maintenance lasts long enough. */
    const char *former_until; /* Or null. */
    const char *former_mode;  /* An explicit "false", or null. */
};

static const char *
maintenance_end_get(const struct mu_cib_edit *edit)
{
    const struct mu_doc_element *date =
        mu_doc_find(mu_doc_root(edit->doc), "cli-maintenance-lifetime");

    return date ? mu_arena_strdup(&edit->tool->arena, mu_doc_get(date, "end")) : NULL;
}

static const char *
maintenance_mode_get(const struct mu_cib_edit *edit)
{
    const struct mu_doc_element *set = mu_doc_find(mu_doc_root(edit->doc), "cib-bootstrap-options");
    const struct mu_doc_element *pair =
        set ? mu_doc_first_with(set, "nvpair", "name", "maintenance-mode") : NULL;

    return pair ? mu_arena_strdup(&edit->tool->arena, mu_doc_get(pair, "value")) : NULL;
}

/* Null removes the timed maintenance, or leaves the property out. */
static int
maintenance_write(struct mu_cib_edit *edit, const char *until, const char *mode)
{
    const struct mu_edit_timed timed = {.kind = MU_EDIT_TIMED_MAINTENANCE, .until = until};
    struct mu_report report;

    edit->is_silent = true;
    mu_report_init(&report, &edit->tool->arena);
    if (mu_edit_timed(edit->doc, &timed, &report) ||
        (mode && mu_edit_property(edit->doc, "maintenance-mode", mode, &report))) {
        mu_diagnostic_report(edit->tool, NULL, "", &report, true);
        return MU_TOOL_FAILED;
    }
    return MU_TOOL_OK;
}

static bool
is_later(const char *time, int64_t than_ms)
{
    int64_t time_ms;

    return time && mu_time_parse(time, &time_ms) == 0 && time_ms > than_ms;
}

static int
maintenance_begin(struct mu_cib_edit *edit, void *context)
{
    struct maintenance *own = context;

    own->former_until = maintenance_end_get(edit);
    own->former_mode = maintenance_mode_get(edit);
    own->until = mu_value_bool(own->former_mode, is_later(own->former_until, own->until_ms))
                     ? NULL
                     : mu_moment_text(edit->tool, own->until_ms);
    return own->until ? maintenance_write(edit, own->until, NULL) : NO_EDIT;
}

/* What the operator has set meanwhile stays. */
static int
maintenance_end(struct mu_cib_edit *edit, void *context)
{
    const struct maintenance *own = context;
    const char *mode = maintenance_mode_get(edit);

    if (!mu_text_equal_or_null(maintenance_end_get(edit), own->until)) {
        return NO_EDIT;
    }
    return maintenance_write(
        edit, is_later(own->former_until, mu_tool_now_ms()) ? own->former_until : NULL,
        mode ? mode : own->former_mode);
}

/* The edit is a part of a step, so it has no output or result of its own. */
static int
maintenance_edit(struct mu_tool *tool, mu_cib_edit_change *change, struct maintenance *own)
{
    const bool was_quiet = tool->is_quiet;
    int code;

    tool->is_quiet = true;
    tool->message = tool->message ? tool->message : "muster cluster rotate-keys";
    code = mu_cib_edit_run(tool, change, own);
    tool->is_quiet = was_quiet;
    return code == NO_EDIT ? MU_TOOL_OK : code;
}

/* Corosync's nodes switch keys without waiting for each other. A slow node can miss a message, and
 * drop out until the next membership. In maintenance, it is not fenced and stops nothing. The
 * maintenance expires in case this command is killed. */
static int
key_reload(struct run *run)
{
    struct mu_setup_ring *ring = run->ring;
    const struct mu_token_profile *pace = &ring->conf.pace;
    const int64_t rejoin_ms =
        REJOIN_MS + 3 * (pace->token_ms + (int64_t)pace->step_ms * ring->conf.nodes_count);
    struct maintenance own = {.until_ms = mu_tool_now_ms() + rejoin_ms + REJOIN_MS};
    int64_t end_ms;
    int code;

    if (maintenance_edit(run->tool, maintenance_begin, &own)) {
        return mu_tool_fail(
            run->tool,
            "cannot start maintenance, so the new key is not loaded; repeat this command, or use --abort");
    }
    code = corosync_reload(run);
    end_ms = mu_clock_now().ms + rejoin_ms;
    while (mu_clock_now().ms < end_ms &&
           (mu_setup_ring_observe(ring) || !mu_field_is_true(ring->nodes, "quorate") ||
            mu_ring_change_next_step(&run->tool->arena, &ring->change).type == MU_RING_WAIT)) {
        (void)usleep(PAUSE_US);
    }
    return own.until && maintenance_edit(run->tool, maintenance_end, &own) ? MU_TOOL_FAILED : code;
}

static int
remote_rekey(struct run *run, const json_t *node)
{
    const char *name = mu_field_text(node, "name");
    struct mu_node_query query = {.type = MU_NODE_QUERY_REMOTE_KEY, .text = "new"};
    json_auto_t *machines = NULL;
    const json_t *facts;
    const char *problem;

    (void)mu_text_format(query.node, sizeof(query.node), "%s", name);
    if (mu_field_is_true(node, "member") && mu_machines_query(run->tool, &query, &machines)) {
        return MU_TOOL_FAILED;
    }
    facts = json_object_get(mu_field_find(machines, "node", name), "facts");
    if (mu_field_is_true(facts, "replaced")) {
        return MU_TOOL_OK;
    }
    run->keeps_secrets = true;
    problem = json_is_object(facts) ? mu_field_text(facts, "problem")
              : machines            ? "does not respond, or runs release 0.3"
                                    : "is offline";
    if (problem && !run->tool->is_forced) {
        return mu_tool_fail(
            run->tool,
            "node \"%s\" %s, and keeps its former key; repeat this command later, or use --force",
            name, problem);
    }
    mu_tool_warn(run->tool, "node \"%s\" %s, and keeps its key; see KEYS in muster-remote(7)", name,
                 problem ? problem : "uses /etc/pacemaker/authkey");
    return MU_TOOL_OK;
}

static int
remotes_rekey(struct run *run)
{
    bool has_bundle = false;
    int code = MU_TOOL_OK;

    mu_field_foreach(one, run->ring->nodes, "nodes")
    {
        const char *refusal = procedure_renew(run);

        if (refusal || is_interrupted) {
            return mu_tool_fail(run->tool, "%s; repeat this command",
                                refusal ? refusal : "interrupted");
        }
        if (mu_field_text_equals(one, "kind", "bundle")) {
            has_bundle |= !mu_field_text_equals(one, "state", "down");
        } else if (!mu_field_text_equals(one, "kind", "member") && remote_rekey(run, one)) {
            code = MU_TOOL_FAILED;
        }
    }
    if (has_bundle) {
        mu_tool_warn(run->tool,
                     "running bundles keep their keys; restart them before the next rotation");
        run->keeps_secrets = true;
    }
    return code;
}

static int
step_perform(struct run *run, const struct mu_ring_step *step)
{
    const bool is_probe = step->type == MU_RING_PROBE_LINK;

    switch (step->type) {
    case MU_RING_PROBE_LINK:
    case MU_RING_WRITE_LINK:
        return action_send(run,
                           json_pack("{s:s, s:i, s:s?, s:i}", "action", is_probe ? "probe" : "link",
                                     "link", step->link.number, "addresses", step->link.addresses,
                                     "replaces", step->link.replaces),
                           is_probe);
    case MU_RING_WRITE_TOKEN:
        return action_send(
            run, json_pack("{s:s, s:s}", "action", "token", "pause", run->ring->pause), false);
    case MU_RING_PROBE_WITNESS:
        return action_send(
            run, json_pack("{s:s, s:s}", "action", "witness", "witness", run->ring->witness), true);
    case MU_RING_RELOAD:
        return run->ring->change.goal == MU_RING_ROTATE_KEYS ? key_reload(run)
                                                             : corosync_reload(run);
    case MU_RING_STAGE_KEY:
        return key_stage(run);
    case MU_RING_INSTALL_KEY:
        return key_install(run, step);
    case MU_RING_RESTORE_KEY:
        return key_action_send(run, "restore", step);
    case MU_RING_REKEY_REMOTES:
        return remotes_rekey(run);
    case MU_RING_CLEAN_KEYS:
        return action_send(
            run,
            json_pack("{s:s, s:b}", "action", "clean", "revoke",
                      run->ring->change.goal == MU_RING_ROTATE_KEYS && !run->keeps_secrets),
            true);
    case MU_RING_DONE:
    case MU_RING_REFUSE:
    case MU_RING_WAIT:
        break;
    }
    return MU_TOOL_OK;
}

/* A dry run performs only the tests that precede the first change. */
static int
step_take(struct run *run, const struct mu_ring_step *step)
{
    struct mu_tool *tool = run->tool;
    bool is_real;
    int code;

    run->repeats_count =
        step->type == run->previous.type && step->link.number == run->previous.link.number
            ? run->repeats_count + 1
            : 0;
    if (run->repeats_count >= REPEATS_COUNT_MAX) {
        return mu_tool_fail(
            tool,
            "the step \"%s\" has no effect on a node; see \"muster check\" and \"journalctl -u corosync\"",
            step->text);
    }
    if (step->type >= MU_RING_WRITE_LINK) {
        run->ring->is_changed = true;
        run->steps_left--;
        mu_result_set_changed(tool, true);
    }
    is_real = !tool->is_dry_run || !run->ring->is_changed;
    if (!tool->is_quiet) {
        mu_output_format("%s%s\n", is_real ? "" : "would ", step->text);
        (void)fflush(stdout);
    }
    code = is_real ? step_perform(run, step) : MU_TOOL_OK;
    mu_ring_change_record_step(&run->ring->change, step);
    run->previous = *step;
    run->progress_ms = mu_clock_now().ms;
    run->is_wait_shown = false;
    return code;
}

static int
condition_await(struct run *run, const char *cause)
{
    const int64_t waited_ms = mu_clock_now().ms - run->progress_ms;

    if (run->tool->is_dry_run || waited_ms >= mu_tool_timeout_ms(run->tool, WAIT_MS)) {
        return mu_tool_fail(run->tool, "%s; then repeat this command", cause);
    }
    if (!run->is_wait_shown && waited_ms > WAIT_MS / 6) {
        mu_tool_say(run->tool, "waiting: %s", cause);
        run->is_wait_shown = true;
    }
    (void)usleep(PAUSE_US);
    return MU_TOOL_OK;
}

static bool
is_other_change_running(const struct run *run)
{
    json_auto_t *update = run->admission.is_started ? NULL : mu_client_try("update");

    return mu_field_text_equals(json_object_get(update, "procedure"), "kind", "corosync");
}

/* Takes 'step', or waits for what it needs. */
static int
step_advance(struct run *run, const struct mu_ring_step *step)
{
    const bool is_owner =
        run->admission.is_started && mu_clock_now().ms - run->renewed_ms < PROCEDURE_MS / 2;
    const char *obstacle;

    /* What another command is changing can look like a reason to refuse. */
    if (step->type == MU_RING_REFUSE && !is_other_change_running(run)) {
        return mu_tool_fail(run->tool, "%s%s", step->text,
                            run->ring->is_changed ? "; then repeat this command" : "");
    }
    if ((is_interrupted && step->type != MU_RING_RELOAD) ||
        (run->steps_left == 0 && step->type != MU_RING_WAIT)) {
        return mu_tool_fail(run->tool, "interrupted; to resume, repeat this command on any node");
    }
    obstacle = mu_field_is_true(run->ring->nodes, "quorate")
                   ? procedure_renew(run)
                   : "this node has no quorum; see OFFLINE NODES in muster-corosync(8)";
    if (obstacle || step->type == MU_RING_WAIT || step->type == MU_RING_REFUSE) {
        return condition_await(run, obstacle ? obstacle : step->text);
    }
    if (is_owner || run->tool->is_dry_run) {
        return step_take(run, step);
    }
    return run->repeats_count++ < REPEATS_COUNT_MAX
               ? MU_TOOL_OK
               : condition_await(run, "the nodes respond too slowly; reduce their load");
}

static int
quorum_policy_read(struct mu_setup_ring *ring)
{
    MU_CIB_EDIT_AUTO struct mu_cib_edit edit = {0};
    const int code = mu_cib_edit_open(ring->tool, false, &edit);

    if (code) {
        return code;
    }
    /* A value counts under any rule, because a node can stay outside for any time. */
    MU_DOC_FOREACH_IN_TREE(pair, mu_doc_root(edit.doc))
    {
        ring->change.ignores_quorum |=
            mu_text_equal_or_null(mu_doc_get(pair, "name"), "no-quorum-policy") &&
            mu_text_casecmp(mu_doc_get_or(pair, "value", ""), "ignore") == 0;
    }
    return MU_TOOL_OK;
}

int
mu_setup_ring_run_steps(struct mu_setup_ring *ring)
{
    struct mu_tool *tool = ring->tool;
    const char *limit = getenv("MUSTER_TEST_COROSYNC_STEPS");
    struct run run = {
        .ring = ring,
        .tool = tool,
        .admission = {.kind = MU_PROCEDURE_COROSYNC,
                      .node = mu_arena_strdup(&tool->arena, mu_field_text(ring->nodes, "local")),
                      .duration_ms = PROCEDURE_MS},
        .progress_ms = mu_clock_now().ms,
        .steps_left = limit ? strtol(limit, NULL, 10) : -1};
    int code = quorum_policy_read(ring);

    if (access(MU_NODELIST_PROXMOX, F_OK) == 0) {
        return mu_tool_fail(
            tool, "cannot change Corosync: Proxmox VE manages its files; edit " MU_NODELIST_PROXMOX
                  " as pvecm(1) describes");
    }
    (void)signal(SIGINT, on_signal);
    (void)signal(SIGTERM, on_signal);
    (void)signal(SIGHUP, on_signal);
    (void)signal(SIGPIPE, on_signal);
    while (!code) {
        const struct mu_ring_step step = mu_ring_change_next_step(&tool->arena, &ring->change);

        if (step.type == MU_RING_DONE) {
            break;
        }
        code = step_advance(&run, &step);
        code = code || tool->is_dry_run ? code : mu_setup_ring_observe(ring);
    }
    mu_admission_end_procedure(tool, &run.admission, MU_PROCEDURE_FINISH);
    return code;
}
