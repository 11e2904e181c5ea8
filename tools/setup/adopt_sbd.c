/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/setup/adopt_sbd.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "model/lease.h"
#include "sys/agent_lease.h"
#include "sys/clock.h"
#include "sys/sbd_settings.h"
#include "tools/common/cli/capture.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/output.h"
#include "tools/common/client/snapshot.h"
#include "tools/common/config/read_cib.h"
#include "tools/common/host/sbd_task.h"

enum { ASK_MS = 10000, ARM_MS = 60000, STOP_MS = 180000, PAUSE_US = 200000 };

/* One of these exists if sbd goes with Pacemaker. The second means that it may have been disabled
 * here, and so outlasts a handover to Muster. */
static const char enabled_file[] = MU_HANDOVER_DIRECTORY "/sbd.enabled";
static const char disabled_file[] = MU_HANDOVER_DIRECTORY "/sbd.disabled";

/* What decides about sbd on this node. */
struct facts {
    struct mu_lease_policy policy;
    struct mu_sbd_settings *settings;
    bool is_needed; /* Pacemaker cannot run this configuration without sbd. */
    bool is_active;
    bool is_stopping; /* This change stops sbd, */
    bool is_starting; /* or starts it. */
};

static bool
sbd_systemctl(const char *verb)
{
    return mu_setup_machine_systemctl(verb, "sbd");
}

static bool
exists(const char *path)
{
    return access(path, F_OK) == 0;
}

/* Returns the first line that a program prints; "" if it prints nothing. */
static const char *
first_output_line(struct mu_tool *tool, const char *const *argv)
{
    const struct mu_capture capture = {.timeout_ms = ASK_MS, .size_max = 4096};
    char *text = NULL;
    size_t size = 0;
    int error = mu_capture_run(&tool->arena, &capture, argv, &text, &size);

    return error && error != -EIO ? "" : mu_arena_strndup(&tool->arena, text, strcspn(text, "\n"));
}

static struct facts
sbd_setup_read(const struct mu_adopt *adopt, const struct mu_doc *cib)
{
    struct mu_arena *arena = &adopt->tool->arena;
    struct facts facts = {.policy.disk_device = MU_CONFIG_NONE,
                          .settings = mu_arena_new(arena, struct mu_sbd_settings, 1),
                          .is_active = sbd_systemctl("is-active")};
    struct mu_snapshot *snapshot;
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, arena);
    mu_doc_write_file(cib, &text);
    if (mu_read_cib(arena, mu_tool_span(text.data, text.length), mu_tool_now_ms(),
                    MU_CONFIG_LENIENT, &snapshot, NULL) == 0) {
        facts.policy = mu_lease_read_policy(arena, snapshot->config, mu_tool_now_ms());
    }
    mu_sbd_read_settings(facts.settings);
    facts.is_needed = facts.policy.least_ms != 0 || facts.policy.disk_device != MU_CONFIG_NONE;
    if (adopt->to.manager.is_ours) {
        facts.is_stopping = facts.is_active || sbd_systemctl("is-enabled");
    } else {
        facts.is_starting =
            !facts.is_active && (facts.is_needed || exists(disabled_file)) && sbd_systemctl("cat");
    }
    return facts;
}

/* ---- Checks -------------------------------------------------------------- */

static bool
is_nowayout(struct mu_tool *tool, const struct mu_sbd_settings *settings)
{
    char *device = realpath(*settings->watchdog ? settings->watchdog : "/dev/watchdog", NULL);
    const char *name = device ? strrchr(device, '/') + 1 : "";
    const char *path = mu_text_make(&tool->arena, "/sys/class/watchdog/%s/nowayout",
                                    mu_text_equal(name, "watchdog") ? "watchdog0" : name);
    char *text = NULL;
    size_t size;

    free(device);
    return !settings->is_watchdog_off && !mu_setup_machine_is_container() &&
           mu_tool_read_file(tool, path, &text, &size) == 0 && *text == '1';
}

static bool
is_two_node(struct mu_tool *tool)
{
    return strstr(first_output_line(
                      tool, (const char *[]){"corosync-cmapctl", "-g", "quorum.two_node", NULL}),
                  "= 1") != NULL;
}

/* Returns why stopping sbd would reset a node; or null. */
static const char *
reset_risk_find(struct mu_tool *tool, const struct facts *facts)
{
    if (!facts->is_active) {
        return mu_agent_lease_is_sbd_running() ? "sbd runs outside sbd.service; stop it first"
                                               : NULL;
    }
    if (is_nowayout(tool, facts->settings)) {
        return "the watchdog cannot be stopped (nowayout), so stopping sbd would reset this "
               "node; load its driver with nowayout=0 and reboot the node first";
    }
    if (facts->settings->disks_count == 0 && is_two_node(tool)) {
        return "with two_node and no disk, sbd resets the other node when it stops on this one; "
               "replace two_node with a quorum device, or add an SBD disk, first";
    }
    return NULL;
}

static const char *
disks_check(struct mu_tool *tool, const struct facts *facts, bool is_for_sbd)
{
    bool is_own = !is_for_sbd && facts->policy.disks_count > 0;
    uint32_t count = is_own ? facts->policy.disks_count : facts->settings->disks_count;

    for (uint32_t i = 0; i < count; i++) {
        struct mu_sbd_task task = {.path =
                                       is_own ? facts->policy.disks[i] : facts->settings->disks[i]};
        const struct mu_sbd_task_result *result = mu_sbd_task_run(tool, &task);

        if (result->fault.text[0] != '\0') {
            return mu_text_make(&tool->arena, "cannot use disk \"%s\": %s", task.path,
                                result->fault.text);
        }
    }
    return NULL;
}

/* Returns why Muster would not arm this node; or null. */
static const char *
guard_obstacle_find(const struct mu_adopt *adopt, const struct facts *facts)
{
    const struct mu_ringconf *conf = &adopt->machine.conf;
    bool has_disks = facts->policy.disk_device != MU_CONFIG_NONE;

    if (facts->is_needed && *facts->settings->problem) {
        return facts->settings->problem;
    }
    if (!exists(conf->key_path ? conf->key_path : MU_SETUP_KEY)) {
        return "self-fencing needs Corosync's key; run \"corosync-keygen\" and copy " MU_SETUP_KEY
               " to all nodes";
    }
    if (conf->nodes_count == 2 && !has_disks && !facts->policy.witness) {
        return "two nodes need a third voter for self-fencing, and a quorum device is none; set "
               "the property self-fencing-witness first, see muster-setup(7)";
    }
    return has_disks ? disks_check(adopt->tool, facts, false) : NULL;
}

static bool
is_sbd_disk(const struct mu_sbd_settings *settings, const char *path)
{
    char *device = realpath(path, NULL);
    bool is_found = false;

    for (uint32_t i = 0; device && !is_found && i < settings->disks_count; i++) {
        char *other = realpath(settings->disks[i], NULL);

        is_found = mu_text_equal_or_null(device, other);
        free(other);
    }
    free(device);
    return is_found;
}

/* Returns why sbd could not do what the configuration asks of it; or null. */
static const char *
sbd_obstacle_find(struct mu_tool *tool, const struct facts *facts)
{
    const struct mu_sbd_settings *settings = facts->settings;

    if (!facts->is_starting) {
        return facts->is_needed && !facts->is_active
                   ? "Pacemaker needs sbd for stonith-watchdog-timeout or an SBD device, and sbd "
                     "is not installed; install it, or configure another fence device instead"
                   : NULL;
    }
    for (uint32_t i = 0; i < facts->policy.disks_count; i++) {
        if (!is_sbd_disk(settings, facts->policy.disks[i])) {
            return mu_text_make(&tool->arena,
                                "sbd would not read the poison pills on disk \"%s\"; add the "
                                "disk to SBD_DEVICE in /etc/default/sbd or /etc/sysconfig/sbd on "
                                "each node",
                                facts->policy.disks[i]);
        }
    }
    if (facts->policy.least_ms > 0 && facts->policy.least_ms < settings->watchdog_ms) {
        return mu_text_make(&tool->arena,
                            "Pacemaker exits if stonith-watchdog-timeout (%g s) is less than "
                            "SBD_WATCHDOG_TIMEOUT (%g s); set the property to twice that",
                            (double)facts->policy.least_ms / 1000,
                            (double)settings->watchdog_ms / 1000);
    }
    return *settings->problem ? settings->problem : disks_check(tool, facts, true);
}

int
mu_adopt_sbd_check(const struct mu_adopt *adopt, const struct mu_doc *cib)
{
    struct mu_tool *tool = adopt->tool;
    struct facts facts = sbd_setup_read(adopt, cib);
    const char *obstacle = adopt->to.manager.is_ours ? reset_risk_find(tool, &facts) : NULL;

    if (obstacle) {
        return mu_tool_fail(tool, "cannot hand over this node: %s", obstacle);
    }
    if (!adopt->to.manager.is_ours) {
        obstacle = sbd_obstacle_find(tool, &facts);
    } else if (facts.policy.is_on) {
        obstacle = guard_obstacle_find(adopt, &facts);
    }
    if (obstacle && !tool->is_forced) {
        return mu_tool_fail(tool, "%s could not fence this node: %s", adopt->to.manager.name,
                            obstacle);
    }
    if (obstacle) {
        mu_tool_warn(tool, "%s", obstacle);
    }
    return MU_TOOL_OK;
}

void
mu_adopt_sbd_print_plan(const struct mu_adopt *adopt, const struct mu_doc *cib)
{
    struct facts facts = sbd_setup_read(adopt, cib);
    const struct mu_sbd_settings *settings = facts.settings;

    if (facts.is_starting) {
        mu_output_line("  before Pacemaker starts: stop muster-guard and enable sbd");
    }
    if (!adopt->to.manager.is_ours && facts.policy.is_on && !facts.is_needed) {
        mu_output_line("  note: self-fencing ends, because Pacemaker ignores that property");
    }
    if (!facts.is_stopping) {
        return;
    }
    mu_output_line("  before Pacemaker stops: disable and stop sbd; Corosync keeps running");
    if (!facts.policy.is_on) {
        mu_output_line("  note: nothing will use the watchdog; to change that, set the property "
                       "self-fencing=true");
        return;
    }
    mu_output_line("  note: no node fences itself until all nodes have switched");
    for (const char *note = settings->notes; *note != '\0'; note = strchr(note, '\n') + 1) {
        mu_output_format("  note: %.*s\n", (int)strcspn(note, "\n"), note);
    }
    if (settings->is_watchdog_off) {
        mu_output_line("  note: sbd ran without a watchdog, but muster-guard uses one");
    }
    if (*settings->node && mu_text_casecmp(settings->node, adopt->machine.name) != 0) {
        mu_output_format("  note: the slot of this node will be \"%s\", not \"%s\"\n",
                         adopt->machine.name, settings->node);
    }
}

/* ---- Changes ------------------------------------------------------------- */

/* Makes 'path' the only one of the two files. */
static int
marker_file_set(struct mu_tool *tool, const char *path)
{
    int error = mu_tool_write_file(path, "", 0);

    if (error) {
        return mu_error_file(tool, "write", path, error);
    }
    (void)unlink(path == enabled_file ? disabled_file : enabled_file);
    return MU_TOOL_OK;
}

int
mu_adopt_sbd_save_marker(const struct mu_adopt *adopt, const struct mu_doc *cib)
{
    struct facts facts = sbd_setup_read(adopt, cib);

    if (facts.is_stopping || facts.is_starting) {
        return marker_file_set(adopt->tool, facts.is_stopping ? enabled_file : disabled_file);
    }
    (void)unlink(enabled_file);
    if (!adopt->to.manager.is_ours) {
        (void)unlink(disabled_file);
    }
    return MU_TOOL_OK;
}

static bool
is_stopped(struct mu_tool *tool, const char *unit)
{
    const char *state =
        first_output_line(tool, (const char *[]){"systemctl", "is-active", unit, NULL});

    return mu_text_equal(state, "inactive") || mu_text_equal(state, "failed");
}

/* A signal does not end the wait: a unit that is half stopped cannot be restored. */
static int
stop_wait(struct mu_tool *tool, const char *unit, const struct mu_setup_manager *pinged)
{
    int64_t end_ms = mu_clock_now().ms + STOP_MS;

    while (!is_stopped(tool, unit)) {
        if (mu_clock_now().ms > end_ms) {
            return mu_tool_fail(tool,
                                "timed out after %d s waiting for %s to stop; see "
                                "\"journalctl -u %s\"",
                                STOP_MS / 1000, unit, unit);
        }
        /* With SBD_SYNC_RESOURCE_STARTUP, pacemakerd exits only after a ping from sbd. */
        if (pinged) {
            (void)mu_setup_manager_run_tool(
                tool, pinged,
                (const char *[]){"crmadmin", "--pacemakerd", "--ipc-name", "sbd", NULL}, NULL);
        }
        (void)usleep(PAUSE_US);
    }
    return MU_TOOL_OK;
}

int
mu_adopt_sbd_stop(const struct mu_adopt *adopt)
{
    struct mu_tool *tool = adopt->tool;
    struct mu_setup_manager pacemaker = mu_setup_manager_get(tool, false);

    if (!exists(enabled_file) && !exists(disabled_file)) {
        return MU_TOOL_OK;
    }
    if (marker_file_set(tool, disabled_file)) {
        return MU_TOOL_FAILED;
    }
    if (sbd_systemctl("cat") && !sbd_systemctl("disable")) {
        return mu_tool_fail(tool, "cannot disable sbd; for the cause, run \"systemctl disable "
                                  "sbd\"");
    }
    (void)mu_setup_machine_run_program(
        (const char *[]){"systemctl", "kill", "--kill-who=main", "--signal=TERM", "sbd", NULL},
        true);
    if (stop_wait(tool, "sbd", NULL)) {
        return MU_TOOL_FAILED;
    }
    /* Its ExecStop finds no process to kill. */
    (void)sbd_systemctl("reset-failed");
    (void)mu_setup_machine_run_program(
        (const char *[]){"systemctl", "stop", "--no-block", pacemaker.service, NULL}, true);
    return stop_wait(tool, pacemaker.service, &pacemaker);
}

int
mu_adopt_sbd_enable(const struct mu_adopt *adopt)
{
    if (!exists(disabled_file)) {
        return MU_TOOL_OK;
    }
    return sbd_systemctl("enable")
               ? marker_file_set(adopt->tool, enabled_file)
               : mu_tool_fail(adopt->tool, "cannot enable sbd; for the cause, run "
                                           "\"systemctl enable sbd\"");
}

/* Returns a node that is not armed although it should be, with the cause; or null. */
static const char *
unarmed_node_find(struct mu_tool *tool)
{
    struct mu_state *state;
    uint32_t coordinator;
    const struct mu_snapshot *snapshot = mu_snapshot_try(tool, ASK_MS, &state, &coordinator);

    if (!snapshot) {
        return "musterd does not answer; see \"journalctl -u musterd\"";
    }
    for (uint32_t i = 0; i < snapshot->status->nodes_count; i++) {
        const struct mu_params_context context = {.config = snapshot->config,
                                                  .node = &snapshot->status->nodes[i],
                                                  .now_ms = snapshot->now_ms};
        struct mu_lease_status lease = mu_lease_read_status(context.node);

        if (lease.state != MU_LEASE_ARMED && mu_lease_covers_node(&tool->arena, &context)) {
            return mu_text_make(&tool->arena, "node \"%s\" is not armed: %s", context.node->name,
                                *lease.problem ? lease.problem
                                               : "see \"journalctl -u muster-guard\" on it");
        }
    }
    return NULL;
}

int
mu_adopt_sbd_wait_guards_armed(const struct mu_adopt *adopt)
{
    struct mu_tool *tool = adopt->tool;
    int64_t end_ms = mu_clock_now().ms + mu_tool_timeout_ms(tool, ARM_MS);
    const char *unarmed;

    while ((unarmed = unarmed_node_find(tool)) && mu_clock_now().ms < end_ms) {
        (void)usleep(2 * PAUSE_US);
        if (mu_setup_machine_is_interrupted()) {
            return mu_tool_fail(tool, "interrupted");
        }
    }
    if (unarmed && !tool->is_forced) {
        return mu_tool_fail(tool, "Muster could not fence every node: %s", unarmed);
    }
    if (unarmed) {
        mu_tool_warn(tool, "%s", unarmed);
    }
    return MU_TOOL_OK;
}
