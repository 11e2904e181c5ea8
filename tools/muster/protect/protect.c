/* SPDX-License-Identifier: GPL-2.0-or-later */
/* "muster protect": puts a systemd service and its address under the cluster's control.
 *
 * The nodes are first brought into the state that the group will have, so that the probes of the
 * single commit find nothing to start or stop. The unit is disabled last: at no time is neither
 * systemd nor the cluster in charge of it. */
#include "tools/muster/protect/protect.h"

#include <errno.h>
#include <signal.h>
#include <strings.h>
#include <unistd.h>

#include "base/array.h"
#include "base/ip.h"
#include "base/limits.h"
#include "model/unit_name.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/common/client/client.h"
#include "tools/common/client/live.h"
#include "tools/common/client/request.h"
#include "tools/common/client/snapshot.h"
#include "tools/common/config/precondition.h"
#include "tools/muster/commands.h"
#include "whatif/inject.h"

enum { START_WAIT_MS = 300000 };

static volatile sig_atomic_t caught_signal;

static int
unit_parse(struct mu_protect *protect, const char *text)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.@-";
    struct mu_tool *tool = protect->tool;
    char *unit = mu_arena_new(&tool->arena, char, MU_NAME_SIZE_MAX);

    if (mu_protect_parse_address(&tool->arena, text)) {
        return mu_tool_usage(tool, "\"%s\" is an address, not a unit; use --ip %s", text, text);
    }
    if (text[strspn(text, allowed)] || mu_unit_name_make(text, unit, MU_NAME_SIZE_MAX) < 0 ||
        !mu_text_equal_or_null(strrchr(unit, '.'), ".service") || strstr(unit, "@.")) {
        return mu_error_invalid_value(tool, text, "UNIT",
                                      "a systemd service, such as nginx or openvpn@office");
    }
    if (mu_takeover_is_essential_unit(unit)) {
        return mu_tool_reject(tool, MU_TOOL_FAILED, "unit",
                              "cannot protect unit \"%s\": every node needs it; to fail over only "
                              "an address, omit the unit",
                              unit);
    }
    protect->takeover.unit = unit;
    return MU_TOOL_OK;
}

int
mu_protect_set_address(struct mu_protect *protect, const char *option, const char *text)
{
    char *rest = mu_arena_strdup(&protect->tool->arena, text);
    int64_t length = 0;

    protect->takeover.address = mu_protect_parse_address(&protect->tool->arena, strsep(&rest, "/"));
    protect->prefix = rest;
    if (!protect->takeover.address ||
        (rest && (mu_text_parse_int64(rest, &length) < 0 || length < 1 ||
                  length > (strchr(text, ':') ? 128 : 32)))) {
        return mu_error_invalid_value(protect->tool, text, option,
                                      "a unicast address, such as 192.0.2.10 or 2001:db8::10/64");
    }
    return MU_TOOL_OK;
}

static int
repetition_refuse(struct mu_tool *tool)
{
    static const struct {
        const char *option, *remedy;
    } rows[] = {
        {"--ip",
         "protect the service with one address, and add each other one with \"muster configure primitive ID ocf:muster:ip params ip=ADDRESS op monitor interval=5s\" and \"muster configure modgroup NAME add ID\""},
        {"--read-ip", "a database has one address for reading"},
        {"--pgdata", "protect each database with its own --name"},
        {"--check", "to combine several checks, specify a script that runs them"},
        {"--check-text", "a check expects one text"},
        {"--gateway", "an address has one gateway"},
        {"--nic", "an address has one interface"},
    };

    for (size_t i = 0; i < MU_COUNT(rows); i++) {
        size_t cursor = 0;

        (void)mu_arguments_next_value(tool, rows[i].option, &cursor);
        if (mu_arguments_next_value(tool, rows[i].option, &cursor)) {
            return mu_tool_reject(tool, MU_TOOL_USAGE, rows[i].option,
                                  "%s can be specified only once; %s", rows[i].option,
                                  rows[i].remedy);
        }
    }
    return MU_TOOL_OK;
}

static int
arguments_parse(struct mu_protect *protect, const char *unit)
{
    struct mu_tool *tool = protect->tool;
    const char *address = mu_arguments_text(tool, "--ip");
    const char *name = mu_arguments_text(tool, "--name");
    int code = unit ? unit_parse(protect, unit) : MU_TOOL_OK;

    protect->nic = mu_arguments_text(tool, "--nic");
    protect->gateway = mu_arguments_text(tool, "--gateway");
    protect->check = mu_arguments_text(tool, "--check");
    protect->check_text = mu_arguments_text(tool, "--check-text");
    protect->is_stateless = mu_arguments_has(tool, "--stateless");
    if (!unit && !address && !name && !protect->name) {
        return mu_error_missing_argument(tool, "UNIT or --ip ADDRESS");
    }
    if (name && !mu_text_is_id(name)) {
        return mu_error_invalid_value(tool, name, "--name", "an ID, such as web");
    }
    if (name) {
        mu_protect_set_name(protect, name);
    }
    if (protect->nic && (!*protect->nic || !mu_doc_can_hold(protect->nic))) {
        return mu_error_invalid_value(tool, protect->nic, "--nic", "an interface, or none");
    }
    if (protect->gateway && !mu_tool_is_one_of(protect->gateway, "auto none") &&
        !mu_protect_parse_address(&tool->arena, protect->gateway)) {
        return mu_error_invalid_value(tool, protect->gateway, "--gateway",
                                      "an IP address, auto or none");
    }
    if (protect->check && !mu_text_equal(protect->check, "none") &&
        (!mu_doc_can_hold(protect->check) || mu_health_check_validate_target(protect->check))) {
        return mu_error_invalid_value(tool, protect->check, "--check",
                                      "an http:// or https:// URL, tcp://HOST:PORT, a command with "
                                      "an absolute path, or none");
    }
    return code || !address ? code : mu_protect_set_address(protect, "--ip", address);
}

static bool
is_enabled(const struct mu_takeover *takeover, const struct mu_takeover_node *node)
{
    (void)takeover;
    return mu_takeover_is_enabled(node);
}

static bool
is_repaired(const struct mu_takeover *takeover, const struct mu_takeover_node *node)
{
    return !takeover->is_unit_new && node->lacked_unit && !node->fault &&
           !json_object_get(node->facts, "error");
}

/* One node tests the address: simultaneous probes would look like a conflict. */
static bool
is_prober(const struct mu_takeover *takeover, const struct mu_takeover_node *node)
{
    const struct mu_takeover_node *first = takeover->holder;

    for (size_t i = 0; !first && i < takeover->nodes.count; i++) {
        const struct mu_takeover_node *one = &takeover->nodes.items[i];

        first = one->fault || json_object_get(one->facts, "error") ? NULL : one;
    }
    return node == first;
}

int
mu_protect_probe_address(struct mu_protect *protect)
{
    return protect->takeover.is_address_new
               ? mu_protect_run_step(protect, "probe-address", is_prober)
               : MU_TOOL_OK;
}

static bool
adds_address(const struct mu_protect *protect)
{
    return !protect->is_address_replaced && mu_takeover_needs_address(&protect->takeover);
}

static bool
check_awaits_address(const struct mu_takeover *takeover)
{
    return takeover->check && mu_takeover_needs_address(takeover) &&
           mu_takeover_check_needs_address(takeover->check, takeover->address);
}

static int
check_try(struct mu_protect *protect, const struct mu_snapshot *after)
{
    const struct mu_takeover *takeover = &protect->takeover;
    uint32_t last = mu_config_find_resource(after->config, takeover->unit ? protect->unit_id
                                                                          : protect->address_id);

    protect->health = mu_health_check_read(after->config, last, after->now_ms);
    if (!takeover->check) {
        return MU_TOOL_OK;
    }
    if (protect->health.needs_consent && mu_health_check_is_command(takeover->check)) {
        mu_tool_warn(
            protect->tool,
            "ACLs are enabled, so the check runs only on nodes where root has created /etc/muster/allow-check-commands; see muster-security(7)");
    }
    if (protect->is_address_replaced && takeover->holder &&
        mu_takeover_check_needs_address(takeover->check, takeover->address)) {
        return mu_tool_reject(protect->tool, MU_TOOL_FAILED, "--check",
                              "cannot test the health check before the address has changed; change "
                              "the address with the check \"none\", and then set the check");
    }
    if (!takeover->holder || (takeover->unit && !mu_takeover_is_running(takeover->holder))) {
        mu_tool_warn(protect->tool, "the health check is untested, because the service is not "
                                    "running; a start succeeds only if the check passes");
        return MU_TOOL_OK;
    }
    return check_awaits_address(takeover)
               ? MU_TOOL_OK
               : mu_protect_run_step(protect, "check", mu_protect_is_holder);
}

/* Changes nothing. */
static int
nodes_review(struct mu_protect *protect, const struct mu_doc *cib)
{
    struct mu_takeover *takeover = &protect->takeover;
    int code = mu_protect_examine_nodes(protect, cib);

    if (code) {
        return code;
    }
    mu_takeover_review_facts(takeover);
    if (!protect->is_stateless && (takeover->is_unit_new || takeover->is_address_new)) {
        mu_takeover_review_fencing(takeover, protect->snapshot, true);
        mu_takeover_review_instances(takeover);
    }
    if (!protect->check) {
        mu_takeover_add_finding(takeover, MU_TAKEOVER_WARNING, "--check",
                                "without --check, the cluster does not detect a service that %s or "
                                "answers with errors",
                                takeover->unit ? "hangs" : "exits, hangs");
    }
    code = takeover->unit ? mu_protect_compare_nodes(protect) : MU_TOOL_OK;
    code = code ? code : mu_protect_report_findings(protect);
    return code ? code : mu_protect_probe_address(protect);
}

static void
steps_announce(struct mu_protect *protect)
{
    const struct mu_takeover *takeover = &protect->takeover;
    struct mu_arena *arena = takeover->arena;
    const char *unit = takeover->unit;

    if (takeover->is_unit_new && takeover->holder && mu_takeover_is_running(takeover->holder)) {
        mu_protect_announce_step(protect, "keep", mu_protect_is_holder,
                                 mu_text_make(arena, "take over the running %s", unit));
    }
    if (adds_address(protect)) {
        mu_protect_announce_step(protect, "add-address", mu_protect_is_holder,
                                 mu_text_make(arena, "add the address %s", takeover->address));
    }
    if (check_awaits_address(takeover)) {
        mu_protect_announce_step(protect, "check", mu_protect_is_holder,
                                 "test the health check, and cancel if it fails");
    }
    if (unit) {
        mu_protect_announce_step(protect, "stop", mu_takeover_needs_stop,
                                 mu_text_make(arena, "stop %s", unit));
        mu_protect_announce_step(
            protect, "probe", is_repaired,
            mu_text_make(arena, "probe %s again, as it is now installed", unit));
        mu_protect_announce_step(protect, "disable", is_enabled,
                                 mu_text_make(arena, "disable %s at boot", unit));
    }
}

/* Adds what the probes will find to '*after'. Refuses a plan that would disturb a new member. */
static int
outcome_predict(struct mu_protect *protect, struct mu_cib_edit *edit, struct mu_snapshot **after)
{
    struct mu_takeover *takeover = &protect->takeover;
    const struct mu_takeover_node *holder = takeover->holder;
    uint32_t node = holder ? mu_status_find_node((*after)->status, holder->name) : MU_CONFIG_NONE;
    const char *kept = NULL;
    const struct mu_plan *plan;

    if (!holder || node == MU_CONFIG_NONE) {
        return MU_TOOL_OK;
    }
    if (takeover->is_address_new && !protect->is_address_replaced) {
        kept = protect->address_id;
        *after = mu_inject_found_running(takeover->arena, *after, node, kept);
    }
    if (takeover->is_unit_new && mu_takeover_is_running(holder)) {
        kept = protect->unit_id;
        *after = mu_inject_found_running(takeover->arena, *after, node, kept);
    }
    plan = mu_snapshot_plan_change(protect->tool, *after, mu_cib_edit_before(edit));
    for (uint32_t i = 0; i < plan->actions_count; i++) {
        const struct mu_action *one = &plan->actions[i];

        if (kept && one->task == MU_TASK_STOP && mu_text_equal_or_null(one->op.resource, kept)) {
            mu_takeover_add_finding(takeover, MU_TAKEOVER_FORCIBLE, NULL,
                                    "the cluster would stop the service on node \"%s\"; --dry-run "
                                    "shows the cause, and --force accepts the interruption",
                                    holder->name);
        }
    }
    return mu_protect_report_findings(protect);
}

static void
incomplete_warn(const struct mu_protect *protect)
{
    mu_tool_warn(protect->tool, "the takeover is incomplete; repeat the command to complete it");
}

static void
address_warn(const struct mu_protect *protect)
{
    const struct mu_takeover *takeover = &protect->takeover;

    mu_tool_warn(
        protect->tool,
        "address %s might be unmanaged on node \"%s\"; to remove it, run \"ip address flush to %s\" there",
        takeover->address, takeover->holder->name, takeover->address);
}

/* Adds the address and stops the other instances. Unless that succeeds, removes the address. */
static int
nodes_prepare(struct mu_protect *protect)
{
    const struct mu_takeover *takeover = &protect->takeover;
    int code = MU_TOOL_OK;

    if (adds_address(protect)) {
        code = mu_protect_run_step(protect, "add-address", mu_protect_is_holder);
        if (!code && !caught_signal && check_awaits_address(takeover)) {
            code = mu_protect_run_step(protect, "check", mu_protect_is_holder);
        }
    }
    if (!code && !caught_signal) {
        code = mu_protect_run_step(protect, "stop", mu_takeover_needs_stop);
        if (code) {
            incomplete_warn(protect);
        }
    }
    if (!code && caught_signal) {
        incomplete_warn(protect);
        code = MU_TOOL_FAILED;
    }
    if (code && adds_address(protect) &&
        mu_protect_run_step(protect, "remove-address", mu_protect_is_holder)) {
        address_warn(protect);
    }
    return code;
}

static int
takeover_run(struct mu_protect *protect, bool is_changed)
{
    int code = mu_precondition_check_current(protect->tool);

    code = code ? code : nodes_prepare(protect);
    if (code) {
        return code;
    }
    for (size_t i = 0; !code && i < protect->takeover.nodes.count; i++) {
        const struct mu_takeover_node *node = &protect->takeover.nodes.items[i];

        if (is_repaired(&protect->takeover, node)) {
            struct mu_tool_voice voice = mu_tool_hush(protect->tool);

            code = mu_request_send(
                protect->tool, "refresh",
                (const char *[]){"resource", protect->unit_id, "node", node->name, NULL});
            mu_tool_speak(protect->tool, voice);
        }
    }
    if (!code && is_changed) {
        bool is_waiting = protect->tool->is_waiting;

        protect->tool->is_waiting = false;
        code = mu_cib_edit_run(protect->tool, mu_protect_write_group, protect);
        protect->tool->is_waiting = is_waiting;
    }
    if (code && adds_address(protect)) {
        address_warn(protect);
    }
    code = code ? code : mu_protect_run_step(protect, "disable", is_enabled);
    if (code) {
        incomplete_warn(protect);
    }
    return code;
}

static void
on_signal(int number)
{
    static const char text[] =
        "muster: interrupted; waiting for the current step; a second interrupt can leave the address unmanaged until you repeat the command\n";
    const int saved_errno = errno;
    ssize_t written = write(STDERR_FILENO, text, sizeof(text) - 1);

    (void)written;
    (void)signal(number, SIG_DFL);
    caught_signal = number;
    errno = saved_errno;
}

/* Defers a signal until the address is removed or, once the commit has begun, the unit is disabled.
 */
static int
takeover_run_interruptible(struct mu_protect *protect, bool is_changed)
{
    static const int numbers[] = {SIGINT, SIGTERM};
    const struct sigaction action = {.sa_handler = on_signal, .sa_flags = SA_RESTART};
    struct sigaction before[MU_COUNT(numbers)] = {0};
    int code;

    for (size_t i = 0; i < MU_COUNT(numbers); i++) {
        if (sigaction(numbers[i], NULL, &before[i]) == 0 && before[i].sa_handler == SIG_DFL) {
            (void)sigaction(numbers[i], &action, NULL);
        }
    }
    code = takeover_run(protect, is_changed);
    for (size_t i = 0; i < MU_COUNT(numbers); i++) {
        (void)sigaction(numbers[i], &before[i], NULL);
    }
    if (caught_signal) {
        (void)fflush(stdout);
        (void)raise(caught_signal);
    }
    return code;
}

static bool
is_settled(const json_t *status, void *context)
{
    return mu_field_is_true(json_object_get(status, "cluster"), "idle") &&
           mu_live_resource(status, ((const struct mu_protect *)context)->name);
}

static int
result_await(struct mu_protect *protect)
{
    struct mu_tool *tool = protect->tool;
    const char *last = protect->takeover.unit ? protect->unit_id : protect->address_id;
    json_auto_t *status = NULL;
    bool is_idle = false;
    const char *place;
    int code = mu_live_wait(tool, mu_tool_timeout_ms(tool, START_WAIT_MS), is_settled, protect,
                            &status, &is_idle);

    if (code) {
        return code;
    }
    place = mu_live_places(tool, status, last);
    if (!*place && mu_field_text_equals(mu_live_resource(status, last), "target_role", "Stopped")) {
        mu_tool_say(tool, "%s stays stopped until \"muster resource start %s\"", protect->name,
                    protect->name);
        return MU_TOOL_OK;
    }
    if (!is_idle || !*place || mu_field_is_true(mu_live_resource(status, last), "failed")) {
        mu_diagnostic_annotate(tool, json_pack("{s:b, s:n}", "ok", false, "node"));
        return mu_tool_fail(tool, "group \"%s\" is configured, but %s; run \"muster why %s\"",
                            protect->name, is_idle ? "is not running" : "the cluster is still busy",
                            last);
    }
    mu_diagnostic_annotate(tool, json_pack("{s:s}", "node", place));
    mu_tool_say(tool, "%s is protected and runs on %s; to undo this, run \"muster unprotect %s\"",
                protect->name, place, protect->name);
    return MU_TOOL_OK;
}

static int
unchanged_report(const struct mu_protect *protect, struct mu_cib_edit *edit)
{
    const struct mu_takeover *takeover = &protect->takeover;
    const char *node = NULL;

    if (!takeover->holder ||
        (takeover->unit && !json_object_get(takeover->holder->facts, "error") &&
         !mu_takeover_is_running(takeover->holder))) {
        mu_tool_warn(edit->tool,
                     "group \"%s\" is configured, but is not running; run \"muster why %s\"",
                     protect->name, takeover->unit ? protect->unit_id : protect->address_id);
    } else {
        node = takeover->holder->name;
    }
    mu_protect_report_unchanged(protect, edit, node);
    return mu_client_settle(edit->tool);
}

static int
check_text_validate(const struct mu_protect *protect)
{
    const char *text = protect->check_text;
    const char *fault = text ? mu_health_check_validate_text(protect->check, text) : NULL;

    if (text && !mu_doc_can_hold(text)) {
        return mu_error_invalid_value(protect->tool, text, "--check-text",
                                      "printable text, or none");
    }
    return fault ? mu_tool_reject(protect->tool, MU_TOOL_USAGE, "--check-text",
                                  "cannot use --check-text: %s; the value none removes the text",
                                  fault)
                 : MU_TOOL_OK;
}

static int
service_protect(struct mu_cib_edit *edit, void *context)
{
    struct mu_protect *protect = context;
    struct mu_tool *tool = edit->tool;
    struct mu_snapshot *after = NULL;
    struct mu_ip ip;
    int code = mu_protect_find_group(protect, edit->doc);

    if (!code && !protect->takeover.unit && !protect->takeover.address) {
        return mu_error_missing_argument(tool, "UNIT or --ip ADDRESS");
    }
    if (!code && !protect->takeover.address && (protect->nic || protect->gateway)) {
        return mu_tool_reject(tool, MU_TOOL_USAGE, "--ip", "--nic and --gateway require --ip");
    }
    if (!code && !protect->nic && mu_ip_parse(protect->takeover.address, &ip) &&
        mu_ip_is_link_local(&ip)) {
        return mu_tool_reject(tool, MU_TOOL_USAGE, "--nic",
                              "address %s is link-local, and fits every interface; use --nic",
                              protect->takeover.address);
    }
    code = code ? code : check_text_validate(protect);
    code = code ? code : nodes_review(protect, edit->doc);
    code = code ? code : mu_protect_write_group(edit, protect);
    if (code) {
        return code;
    }
    steps_announce(protect);
    if (!mu_cib_edit_has_changed(edit) && json_array_size(protect->steps) == 0) {
        return unchanged_report(protect, edit);
    }
    code = mu_snapshot_foretell(tool, edit->doc, &after);
    code = code ? code : check_try(protect, after);
    code = code ? code : outcome_predict(protect, edit, &after);
    code = code ? code : mu_protect_confirm(protect, edit, after);
    if (code || tool->is_dry_run) {
        return code;
    }
    code = takeover_run_interruptible(protect, mu_cib_edit_has_changed(edit));
    return code ? code : result_await(protect);
}

static int
foreign_options_refuse(struct mu_tool *tool, bool is_database)
{
    static const char *const of_unit[] = {"--check", "--check-text", "--stateless", NULL};
    static const char *const of_database[] = {"--read-ip", "--mode",   "--without-standby",
                                              "--max-lag", "--pgdata", NULL};

    for (const char *const *name = is_database ? of_unit : of_database; *name; name++) {
        if (mu_arguments_has(tool, *name)) {
            return mu_tool_reject(
                tool, MU_TOOL_USAGE, *name, "%s %s", *name,
                is_database
                    ? "does not apply to a replicated database; omit it or, for a plain unit, specify postgresql.service"
                    : "applies only to \"muster protect postgresql\"");
        }
    }
    return MU_TOOL_OK;
}

static bool
resembles_database(const char *unit)
{
    return strcasecmp(unit, "postgres") == 0 || strcasecmp(unit, "postgresql") == 0 ||
           strncasecmp(unit, "postgresql@", strlen("postgresql@")) == 0;
}

int
mu_muster_protect_run(struct mu_tool *tool, int argc, char **argv)
{
    struct mu_protect protect = {.tool = tool, .takeover.arena = &tool->arena};
    bool is_database = argc > 0 && mu_text_equal(argv[0], "postgresql");
    int code = repetition_refuse(tool);

    if (is_database) {
        mu_protect_set_name(&protect, argv[0]);
    } else if (argc > 0 && resembles_database(argv[0])) {
        mu_tool_warn(
            tool,
            "\"%s\" is treated as a plain unit, which fails over without its data; to replicate the database, run \"muster protect postgresql\"",
            argv[0]);
    }
    code = code ? code : foreign_options_refuse(tool, is_database);
    code = code ? code : arguments_parse(&protect, argc > 0 && !is_database ? argv[0] : NULL);
    return code ? code
                : mu_protect_run_command(&protect,
                                         is_database ? mu_protect_take_database : service_protect);
}
