/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Adopt: changes the manager of a running cluster, one node at a time, without
 * an effect on any service.
 *
 * The first node begins the handover (handover.h). Each node saves the CIB and
 * switches its units. The last node gives the CIB to the new manager, which
 * might not accept one before it has a majority.
 *
 * Invariant: a failure restores the cluster if every node that has changed has
 * its follower (followers.h). From every other state, the same command
 * continues and the command for the opposite direction returns. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "tools/common/arguments.h"
#include "tools/common/output.h"
#include "tools/setup/followers.h"
#include "tools/setup/handover.h"
#include "tools/setup/machine.h"
#include "tools/setup/manager.h"
#include "tools/setup/peers.h"
#include "tools/setup/setup.h"
#include "tools/setup/state.h"

enum {
    START_MS = 180000,
    REJOIN_MS = 45000,
    FOLLOW_MS = 24 * 3600 * 1000,
    PAUSE_US = 300000,
};

/* A manager as the destination of a change. */
struct side {
    struct mu_setup_manager manager;
    const char *command;   /* The command that changes a node to it. */
    const char *saved_cib; /* The file with the CIB that is meant for it. */
};

struct adopt {
    struct mu_tool *tool;
    struct mu_setup_machine machine;
    struct side from;
    struct side to;
    const char *retired; /* Where the earlier state of 'to' is; or null. */
    size_t changed_count; /* Other nodes that no longer run 'from'. */
    bool is_first;       /* This run has begun the handover. */
    bool is_retired;     /* This run has retired the earlier state of 'to'. */
    bool is_switching;   /* This run has touched the units. */
    bool is_returning;   /* 'to' managed the cluster before the handover. */
    bool is_ending;      /* The maintenance might be over. */
};

enum progress {
    PROGRESS_UNKNOWN,  /* The manager does not answer. */
    PROGRESS_WAITING,  /* The manager does not run on all nodes. */
    PROGRESS_COMPLETE, /* It runs on all nodes; the handover is not finished. */
    PROGRESS_DONE,
};

/* Exists on a node that has returned, or is returning, from an unfinished change. */
static const char returning_file[] = MU_HANDOVER_DIRECTORY "/returning";

/* Turns this node's part of the change around: the saved CIB is now meant for
 * 'origin'. A manager that was restarted on all nodes has lost its tickets. */
static void
return_start(const struct side *abandoned, const struct side *origin)
{
    (void)rename(abandoned->saved_cib, origin->saved_cib);
    /* Without the file, the return only makes the checks of a new change. */
    if (mu_tool_write_file(returning_file, "", 0)) {
        (void)unlink(returning_file);
    }
}

/* Newer versions write since when instead of yes. */
static bool
is_yes(const char *value)
{
    return value &&
           (strcmp(value, "true") == 0 || strcmp(value, "online") == 0 ||
            (*value > '0' && *value <= '9'));
}

static const struct mu_doc_element *
state_find(const struct mu_doc *cib, const char *node)
{
    const struct mu_doc_element *one = mu_doc_root(cib);

    for (; one; one = mu_doc_walk(one, mu_doc_root(cib))) {
        const char *name = mu_doc_get(one, "uname");

        if (mu_doc_is(one, "node_state") && name && strcmp(name, node) == 0) {
            return one;
        }
    }
    return NULL;
}

static bool
is_member(const struct mu_doc *cib, const char *node)
{
    const struct mu_doc_element *state = state_find(cib, node);

    return state && is_yes(mu_doc_get(state, "in_ccm")) &&
           is_yes(mu_doc_get(state, "crmd"));
}

static bool
is_down(const struct mu_ringconf_node *node)
{
    return node->id != 0 && !mu_setup_peers_is_member(node->id);
}

static size_t
absent_count(const struct adopt *adopt, const struct mu_doc *cib)
{
    size_t count = 0;

    for (uint32_t i = 0; i < adopt->machine.conf.nodes_count; i++) {
        count += !is_member(cib, adopt->machine.conf.nodes[i].name);
    }
    return count;
}

/* Returns the other nodes of corosync.conf that take part, or those that do not,
 * separated by commas. A return does not wait for nodes that are down: their
 * manager has the mark or no configuration, and the old one fences them. */
static const char *
others_find(const struct adopt *adopt, const struct mu_doc *cib, bool are_there)
{
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, &adopt->tool->arena);
    mu_text_buffer_add(&text, "%s", "");
    for (uint32_t i = 0; i < adopt->machine.conf.nodes_count; i++) {
        const struct mu_ringconf_node *node = &adopt->machine.conf.nodes[i];
        const char *name = node->name;

        if (is_member(cib, name) == are_there &&
            strcmp(name, adopt->machine.name) != 0 &&
            !(adopt->is_returning && is_down(node))) {
            mu_text_buffer_add(&text, "%s%s", text.length > 0 ? ", " : "",
                               name);
        }
    }
    return text.data;
}

/* Whether both name the same nodes, and all of them can change. */
static int
nodes_check(const struct adopt *adopt, const struct mu_doc *cib)
{
    const struct mu_doc_element *one = mu_doc_root(cib);

    for (; one; one = mu_doc_walk(one, mu_doc_root(cib))) {
        const char *name = mu_doc_get(one, "uname");
        const char *type = mu_doc_get(one, "type");

        if (!mu_doc_is(one, "node") || !name) {
            continue;
        }
        if (type && strcmp(type, "remote") == 0) {
            return mu_tool_fail(adopt->tool,
                                "cannot hand over the cluster: remote node "
                                "\"%s\" is not supported during a handover; "
                                "remove the remote node from the configuration "
                                "first",
                                name);
        }
        if (!mu_ringconf_find(&adopt->machine.conf, name)) {
            return mu_tool_fail(adopt->tool,
                                "node \"%s\" not found in " MU_SETUP_CONF
                                "; add "
                                "\"name: %s\" to its nodelist entry on all "
                                "nodes, then run \"corosync-cfgtool -R\"",
                                name, name);
        }
    }
    return MU_TOOL_OK;
}

static int
check(const struct adopt *adopt, const struct mu_doc *cib)
{
    struct mu_tool *tool = adopt->tool;
    const char *absent = others_find(adopt, cib, false);
    int code = nodes_check(adopt, cib);

    if (code) {
        return code;
    }
    if (!mu_setup_manager_is_installed(tool, &adopt->to.manager)) {
        return mu_tool_fail(tool,
                            "%s is not installed on this node; install its "
                            "package, but do not start the service",
                            adopt->to.manager.name);
    }
    if (mu_setup_machine_run(
            (const char *[]){"systemctl", "-q", "is-active", "sbd", NULL},
            true) == 0) {
        return mu_tool_fail(tool,
                            "sbd is monitoring %s and would reset this node "
                            "during the handover; see MIGRATION FROM PACEMAKER "
                            "in muster-setup(7)",
                            adopt->from.manager.name);
    }
    for (uint32_t i = 0; i < adopt->machine.conf.nodes_count; i++) {
        if (is_down(&adopt->machine.conf.nodes[i])) {
            return mu_tool_fail(tool,
                                "node \"%s\" is down, but the handover "
                                "requires all nodes; boot that node first",
                                adopt->machine.conf.nodes[i].name);
        }
    }
    /* Until then it does not know which nodes have changed. */
    if (!is_member(cib, adopt->machine.name)) {
        return mu_tool_fail(tool,
                            "%s is still starting on this node; try again when "
                            "\"%s\" shows this node as online",
                            adopt->from.manager.name,
                            adopt->from.manager.is_ours ? "muster status"
                                                        : "crm_mon -1");
    }
    if (mu_handover_is_marked(cib)) {
        return MU_TOOL_OK;
    }
    return *absent
               ? mu_tool_fail(tool,
                              "%s is not running on %s; start it on those "
                              "nodes, or remove those nodes from the cluster "
                              "first",
                              adopt->from.manager.name, absent)
               : mu_handover_check(tool, &adopt->to.manager, cib);
}

/* ---- Units --------------------------------------------------------------- */

static int
unit_change(const struct adopt *adopt, const struct side *side,
            const char *verb)
{
    const char *unit = side->manager.service;
    bool is_lasting = strstr(verb, "able") != NULL;
    int rc = mu_setup_machine_run(
        (const char *[]){"systemctl", "-q", verb, unit,
                         is_lasting ? "--now" : NULL, NULL},
        false);

    if (mu_setup_machine_is_interrupted()) {
        return mu_tool_fail(adopt->tool, "interrupted");
    }
    return rc ? mu_tool_fail(adopt->tool,
                             "cannot %s systemd unit %s; see \"journalctl -u "
                             "%s\"",
                             verb, unit, unit)
              : MU_TOOL_OK;
}

/* Returns the file that exists if the unit was enabled before the change. */
static const char *
enabled_path(const struct adopt *adopt, const struct side *side)
{
    return mu_text_make(&adopt->tool->arena,
                        MU_HANDOVER_DIRECTORY "/%s.enabled",
                        side->manager.service);
}

static int
enabled_save(const struct adopt *adopt, const struct side *side)
{
    const char *path = enabled_path(adopt, side);
    int error = 0;

    if (mu_setup_machine_run((const char *[]){"systemctl", "-q", "is-enabled",
                                              side->manager.service, NULL},
                             true) == 0) {
        error = mu_tool_write_file(path, "", 0);
    } else {
        (void)unlink(path);
    }
    return error ? mu_tool_fail(adopt->tool, "cannot write \"%s\": %s", path,
                                strerror(-error))
                 : MU_TOOL_OK;
}

/* Starts or stops a unit, and enables it only if it was enabled before. */
static int
unit_restore(const struct adopt *adopt, const struct side *side, bool is_active)
{
    bool was_enabled = access(enabled_path(adopt, side), F_OK) == 0;

    return unit_change(adopt, side,
                       is_active ? (was_enabled ? "enable" : "start")
                                 : (was_enabled ? "stop" : "disable"));
}

/* ---- The new manager ----------------------------------------------------- */

static enum progress
progress_get(const struct adopt *adopt, const char **ret_absent)
{
    struct mu_doc *cib =
        mu_setup_manager_try_cib(adopt->tool, &adopt->to.manager);
    const struct mu_doc_element *local;
    enum progress progress;

    if (!cib) {
        return PROGRESS_UNKNOWN;
    }
    local = state_find(cib, adopt->machine.name);
    *ret_absent = others_find(adopt, cib, false);
    if (!mu_handover_is_blank(cib) && !mu_handover_is_marked(cib)) {
        progress = PROGRESS_DONE;
    } else if (**ret_absent || !local || !is_yes(mu_doc_get(local, "crmd"))) {
        progress = PROGRESS_WAITING;
    } else {
        progress = PROGRESS_COMPLETE;
    }
    mu_doc_free(cib);
    return progress;
}

/* Waits until the new manager runs on all nodes, or for 'wait_ms'. Returns an
 * exit code. */
static int
progress_wait(const struct adopt *adopt, int64_t wait_ms,
              enum progress *ret_progress, const char **ret_absent)
{
    const struct mu_setup_manager *to = &adopt->to.manager;
    int64_t end_ms = mu_tool_now_ms() + wait_ms;

    do {
        (void)usleep(PAUSE_US);
        *ret_progress = progress_get(adopt, ret_absent);
        if (mu_setup_machine_is_interrupted()) {
            return mu_tool_fail(adopt->tool, "interrupted");
        }
        if (!mu_setup_manager_is_active(to)) {
            return mu_tool_fail(adopt->tool,
                                "%s has exited; see \"journalctl -u %s\"",
                                to->name, to->service);
        }
    } while (*ret_progress < PROGRESS_COMPLETE && mu_tool_now_ms() < end_ms);
    return MU_TOOL_OK;
}

/* '*ret_cib' stays null if there is no such file. */
static int
saved_read(const struct adopt *adopt, struct mu_doc **ret_cib)
{
    const char *path = adopt->to.saved_cib;
    struct mu_errbuf err = {0};
    char *text = NULL;
    size_t size = 0;
    int error = mu_tool_read_file(adopt->tool, path, &text, &size);

    if (error == -ENOENT) {
        return MU_TOOL_OK;
    }
    return error || mu_doc_parse(
                        (struct mu_span){(const unsigned char *)text, size},
                        ret_cib, &err)
               ? mu_tool_fail(adopt->tool, "cannot read \"%s\": %s", path,
                              error ? strerror(-error) : err.text)
               : MU_TOOL_OK;
}

/* Finishes the handover to a manager that runs on all nodes. */
static int
finish(struct adopt *adopt, bool is_restarted)
{
    const struct mu_setup_manager *to = &adopt->to.manager;
    struct mu_doc *saved = NULL;
    int code = saved_read(adopt, &saved);

    if (!code) {
        code = mu_handover_carry(adopt->tool, to, saved);
    }
    mu_doc_free(saved);
    /* Nothing may keep the old manager from recovering what has failed since. */
    if (!code && is_restarted && adopt->is_returning) {
        mu_handover_wait_probes(adopt->tool, to);
    } else if (!code && is_restarted) {
        code = mu_handover_check_end(adopt->tool, to);
    }
    if (!code) {
        adopt->is_ending = true;
        mu_setup_machine_ignore_signals();
        code = mu_handover_end(adopt->tool, to);
    }
    if (!code) {
        (void)unlink(adopt->to.saved_cib);
        (void)unlink(returning_file);
        mu_followers_send(to, MU_FOLLOWERS_EXIT);
    }
    return code;
}

static int64_t
start_timeout_ms(const struct adopt *adopt)
{
    return adopt->tool->timeout_ms >= 0 ? adopt->tool->timeout_ms : START_MS;
}

static int
timeout_fail(const struct adopt *adopt, const char *absent)
{
    return mu_tool_fail(adopt->tool,
                        "timed out waiting for %s on %s; run \"journalctl -u "
                        "%s\" on each of those nodes",
                        adopt->to.manager.name,
                        *absent ? absent : adopt->machine.name,
                        adopt->to.manager.service);
}

/* Continues once the new manager is started here. 'left' has the nodes that
 * still run the old one; null if that is unknown. */
static int
arrive(struct adopt *adopt, const char *left)
{
    const char *name = adopt->to.manager.name;
    const char *absent = "";
    enum progress progress;
    int code = progress_wait(adopt,
                             !left   ? REJOIN_MS
                             : *left ? 0
                                     : start_timeout_ms(adopt),
                             &progress, &absent);

    if (code) {
        return code;
    }
    if (progress == PROGRESS_DONE) {
        (void)unlink(adopt->to.saved_cib);
        mu_output_format("%s manages this cluster.\n", name);
    } else if (progress == PROGRESS_COMPLETE && !(left && *left)) {
        code = finish(adopt, true);
        if (!code && adopt->is_returning) {
            mu_output_format("%s manages this cluster as before.\n", name);
        } else if (!code) {
            mu_output_format("%s manages this cluster now; %s.\n", name,
                             adopt->tool->is_forced
                                 ? "maintenance mode has ended"
                                 : "no resource was affected");
        }
    } else if (left && !*left) {
        code = timeout_fail(adopt, absent);
    } else {
        if (!adopt->is_returning) {
            mu_followers_start(adopt->tool, &adopt->to.manager);
        }
        mu_output_format("%s is now running on this node. Resources keep "
                         "running, and the cluster stays in maintenance mode "
                         "until all nodes have switched.\n"
                         "Now run on %s:\n"
                         "  %s\n",
                         name,
                         left      ? left
                         : *absent ? absent
                                   : "the other nodes",
                         adopt->to.command);
    }
    return code;
}

/* ---- Failures ------------------------------------------------------------ */

/* The result of a run that cannot restore the cluster by itself. */
static int
remedy_print(const struct adopt *adopt)
{
    mu_tool_warn(adopt->tool,
                 "the cluster is still in maintenance mode, so failed "
                 "resources are not recovered; to continue with %s, run \"%s\" "
                 "on this node again and then on each node that its output "
                 "lists; to return to %s, run \"%s\" in the same way",
                 adopt->to.manager.name, adopt->to.command,
                 adopt->from.manager.name, adopt->from.command);
    return MU_TOOL_FAILED;
}

static struct adopt
reversed(const struct adopt *adopt)
{
    return (struct adopt){.tool = adopt->tool,
                          .machine = adopt->machine,
                          .from = adopt->to,
                          .to = adopt->from,
                          .is_returning = true};
}

/* Returns the other nodes to the old manager, and ends the handover there. */
static int
cluster_restore(const struct adopt *adopt)
{
    struct adopt back = reversed(adopt);
    enum progress progress = PROGRESS_COMPLETE;
    const char *absent = "";
    bool is_restarted = adopt->is_switching || adopt->changed_count > 0;
    int code = MU_TOOL_OK;

    return_start(&adopt->to, &adopt->from);
    if (adopt->changed_count > 0) {
        mu_output_format("The other nodes are returning to %s.\n",
                         adopt->from.manager.name);
        mu_followers_send(&adopt->to.manager, MU_FOLLOWERS_RETURN);
    }
    if (is_restarted) {
        code = progress_wait(&back, START_MS, &progress, &absent);
    }
    if (!code && progress < PROGRESS_COMPLETE) {
        code = timeout_fail(&back, absent);
    }
    return code ? code : finish(&back, is_restarted);
}

static int
undo(const struct adopt *adopt, bool is_whole)
{
    int code = MU_TOOL_OK;

    if (adopt->is_switching) {
        code = unit_restore(adopt, &adopt->to, false);
    }
    if (!code && adopt->is_retired) {
        mu_setup_state_reinstate_in(adopt->tool, adopt->to.manager.state,
                                    adopt->retired);
    }
    if (!code && adopt->is_switching) {
        code = unit_restore(adopt, &adopt->from, true);
    }
    if (!code && is_whole) {
        code = cluster_restore(adopt);
    }
    if (code) {
        return remedy_print(adopt);
    }
    (void)unlink(adopt->to.saved_cib);
    mu_output_format("%s manages this %s as before.\n",
                     adopt->from.manager.name, is_whole ? "cluster" : "node");
    return is_whole ? MU_TOOL_FAILED : remedy_print(adopt);
}

/* Restores as much as possible. 'is_last': no other node runs the old manager. */
static int
failure_handle(const struct adopt *adopt, bool is_last)
{
    if (adopt->is_ending) {
        return remedy_print(adopt);
    }
    mu_setup_machine_ignore_signals();
    if (adopt->changed_count == 0 ||
        mu_followers_count(&adopt->to.manager) == adopt->changed_count) {
        return undo(adopt, true);
    }
    /* The last of several nodes would gain nothing by returning alone. */
    return is_last && mu_setup_manager_is_active(&adopt->to.manager)
               ? remedy_print(adopt)
               : undo(adopt, false);
}

/* Stopping a manager that is out of maintenance would stop services, so one that
 * has a configuration and does not respond is left running. */
static bool
can_stop(const struct adopt *adopt)
{
    const struct mu_setup_manager *to = &adopt->to.manager;
    struct mu_doc *cib = mu_setup_manager_try_cib(adopt->tool, to);
    bool is_safe =
        cib ? mu_handover_is_blank(cib) || mu_handover_is_in_maintenance(cib)
            : !mu_setup_manager_is_active(to) ||
                  !mu_setup_manager_has_config(adopt->tool, to);

    mu_doc_free(cib);
    return is_safe;
}

/* Runs on a node that has changed, until the handover is over. */
static int
follow(const struct adopt *adopt)
{
    enum mu_followers_order order =
        mu_followers_receive(&adopt->to.manager, FOLLOW_MS);

    if (order == MU_FOLLOWERS_EXIT) {
        (void)unlink(adopt->to.saved_cib);
    }
    if (order != MU_FOLLOWERS_RETURN ||
        access(adopt->to.saved_cib, F_OK) != 0 || !can_stop(adopt)) {
        return MU_TOOL_OK;
    }
    mu_setup_machine_ignore_signals();
    mu_output_format("The handover failed on another node; returning to %s.\n",
                     adopt->from.manager.name);
    if (unit_restore(adopt, &adopt->to, false) ||
        unit_restore(adopt, &adopt->from, true)) {
        return remedy_print(adopt);
    }
    return_start(&adopt->to, &adopt->from);
    return MU_TOOL_OK;
}

/* ---- The ways ------------------------------------------------------------ */

static int
node_switch(struct adopt *adopt, const struct mu_doc *before,
            const char **ret_left)
{
    struct mu_tool *tool = adopt->tool;
    struct mu_doc *cib = NULL;
    int code;

    /* These can be left from an earlier change. */
    (void)unlink(adopt->from.saved_cib);
    (void)unlink(adopt->to.saved_cib);
    (void)unlink(returning_file);
    code = mu_handover_begin(tool, &adopt->from.manager, before);
    if (!code) {
        code = mu_setup_manager_cib(tool, &adopt->from.manager, &cib);
    }
    if (!code) {
        *ret_left = others_find(adopt, cib, true);
        (void)mu_handover_convert(tool, &adopt->to.manager, cib);
        code = mu_handover_save(tool, cib, adopt->to.saved_cib);
    }
    mu_doc_free(cib);
    if (code || enabled_save(adopt, &adopt->from) ||
        enabled_save(adopt, &adopt->to) ||
        mu_setup_state_retire_in(tool, adopt->to.manager.state,
                                 &adopt->retired)) {
        return MU_TOOL_FAILED;
    }
    adopt->is_retired = true;
    adopt->is_switching = true;
    code = unit_change(adopt, &adopt->from, "disable");
    return code ? code : unit_change(adopt, &adopt->to, "enable");
}

static void
plan_print(const struct adopt *adopt)
{
    mu_output_format("%s will take over from %s on this node:\n",
                     adopt->to.manager.name, adopt->from.manager.name);
    if (adopt->is_first) {
        mu_output_line("  enable maintenance mode: resources keep running, but "
                       "are not monitored until all nodes have switched");
    }
    mu_output_format("  systemctl disable --now %s\n"
                     "  systemctl enable --now %s\n"
                     "  on the last node: hand over the configuration, and end "
                     "maintenance mode if no resource would be affected\n",
                     adopt->from.manager.service, adopt->to.manager.service);
}

/* While Pacemaker's log exists, "crm history" reads it instead of the journal.
 */
static void
old_log_rotate(const struct adopt *adopt)
{
    static const char path[] = "/var/log/pacemaker/pacemaker.log";

    if (adopt->to.manager.is_ours) {
        (void)rename(path, mu_text_make(&adopt->tool->arena, "%s-%lld", path,
                                        (long long)(mu_tool_now_ms() / 1000)));
    }
}

/* Changes a node on which the old manager runs, with the CIB 'cib'. */
static int
change(struct adopt *adopt, const struct mu_doc *cib)
{
    const char *left = "";
    int code = check(adopt, cib);

    adopt->is_first = !mu_handover_is_marked(cib);
    if (code) {
        return adopt->is_first ? code : remedy_print(adopt);
    }
    adopt->changed_count = absent_count(adopt, cib);
    plan_print(adopt);
    if (adopt->is_first && adopt->to.manager.is_ours) {
        mu_output_line("Members of the group haclient keep their access; see "
                       "muster-security(7).");
    }
    if (adopt->tool->is_dry_run) {
        return MU_TOOL_OK;
    }
    code = mu_setup_confirm(adopt->tool, "Continue?");
    if (code) {
        return code;
    }
    (void)mu_followers_stop();
    if (node_switch(adopt, cib, &left)) {
        return failure_handle(adopt, false);
    }
    if (arrive(adopt, left)) {
        return failure_handle(adopt, !*left);
    }
    old_log_rotate(adopt);
    return MU_TOOL_OK;
}

/* Returns a node that has changed to a manager without a configuration. The
 * other manager still has its state. 'cib' is null if there is no answer. */
static int
cancel(struct adopt *adopt, const struct mu_doc *cib)
{
    const char *left = cib ? others_find(adopt, cib, true) : NULL;
    int code;

    mu_output_format("The handover to %s is incomplete; returning this node to "
                     "%s.\n",
                     adopt->from.manager.name, adopt->to.manager.name);
    if (adopt->tool->is_dry_run) {
        return MU_TOOL_OK;
    }
    code = mu_setup_confirm(adopt->tool, "Continue?");
    if (code) {
        return code;
    }
    adopt->is_returning = true;
    (void)mu_followers_stop();
    if (unit_restore(adopt, &adopt->from, false) ||
        unit_restore(adopt, &adopt->to, true)) {
        return remedy_print(adopt);
    }
    return_start(&adopt->from, &adopt->to);
    return arrive(adopt, left && *left ? left : NULL) ? remedy_print(adopt)
                                                      : MU_TOOL_OK;
}

/* Continues on a node where the old manager has stopped. */
static int
resume(struct adopt *adopt)
{
    const struct mu_setup_manager *to = &adopt->to.manager;
    bool is_active = mu_setup_manager_is_active(to);
    bool is_saved = access(adopt->to.saved_cib, F_OK) == 0;
    struct mu_doc *cib =
        is_active ? mu_setup_manager_try_cib(adopt->tool, to) : NULL;
    bool is_marked = cib && mu_handover_is_marked(cib);
    bool is_silent = is_active && !cib;
    const char *absent;

    /* A node without a saved CIB has never left the manager that has the mark. */
    adopt->is_returning = !is_saved || access(returning_file, F_OK) == 0;
    absent = cib ? others_find(adopt, cib, false) : "";
    mu_doc_free(cib);
    if (!is_saved && !is_active) {
        return mu_tool_fail(adopt->tool,
                            "%s is not running on this node, so there is "
                            "nothing to take over; run \"systemctl start %s\" "
                            "first",
                            adopt->from.manager.name,
                            adopt->from.manager.service);
    }
    if (!is_saved && !is_marked) {
        mu_output_format("%s already manages this node.\n", to->name);
        return MU_TOOL_OK;
    }
    if (adopt->tool->is_dry_run) {
        mu_output_format("The handover to %s would continue.\n", to->name);
        return MU_TOOL_OK;
    }
    /* The follower exits when the last node has changed. */
    if (mu_followers_stop() && is_silent) {
        absent = "the other nodes";
    }
    return (!is_active && unit_change(adopt, &adopt->to, "enable")) ||
                   arrive(adopt, *absent ? absent : NULL)
               ? remedy_print(adopt)
               : MU_TOOL_OK;
}

static int
run(struct adopt *adopt)
{
    const struct mu_setup_manager *from = &adopt->from.manager;
    bool is_active = mu_setup_manager_is_active(from);
    struct mu_doc *cib =
        is_active ? mu_setup_manager_try_cib(adopt->tool, from) : NULL;
    int code = MU_TOOL_OK;

    if (access(adopt->from.saved_cib, F_OK) == 0 &&
        (cib ? mu_handover_is_blank(cib)
             : !mu_setup_manager_has_config(adopt->tool, from))) {
        code = cancel(adopt, cib);
    } else if (!is_active) {
        code = resume(adopt);
    } else {
        if (!cib) {
            code = mu_setup_manager_cib(adopt->tool, from, &cib);
        }
        code = code ? code : change(adopt, cib);
    }
    mu_doc_free(cib);
    return code;
}

int
mu_setup_adopt_run(struct mu_tool *tool, int argc, char **argv)
{
    bool is_back = mu_arguments_has(tool, "--back");
    const struct side muster = {mu_setup_manager_get(tool, true),
                                "muster cluster adopt",
                                MU_ADOPTION_CIB};
    const struct side pacemaker = {mu_setup_manager_get(tool, false),
                                   "muster cluster adopt --back",
                                   MU_HANDOVER_DIRECTORY "/cib-back.xml"};
    struct adopt adopt = {.tool = tool,
                          .from = is_back ? muster : pacemaker,
                          .to = is_back ? pacemaker : muster};
    int code;

    if (argc > 0) {
        return mu_tool_usage(tool, "unexpected argument \"%s\"", argv[0]);
    }
    code = mu_setup_machine_begin(tool, &adopt.machine);
    if (code) {
        return code;
    }
    if (!mu_setup_machine_conf(&adopt.machine)) {
        return mu_tool_fail(tool, MU_SETUP_CONF
                            " not found, so this machine "
                            "is not a cluster node; to create a cluster, "
                            "run \"muster cluster init\"");
    }
    code = mu_setup_machine_check_ours(&adopt.machine, &adopt.machine.conf);
    if (code) {
        return code;
    }
    if (!mu_arguments_has(tool, "--follower")) {
        return run(&adopt);
    }
    return tool->is_dry_run
               ? mu_tool_usage(tool, "--follower does not support --dry-run")
               : follow(&adopt);
}
