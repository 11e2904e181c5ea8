/* SPDX-License-Identifier: GPL-2.0-or-later */
/* All: starts or stops the daemons of all nodes. */
#include <string.h>
#include <unistd.h>

#include "base/array.h"
#include "base/text.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/cli/result.h"
#include "tools/common/client/live.h"
#include "tools/setup/machine.h"
#include "tools/setup/members.h"
#include "tools/setup/peers.h"
#include "tools/setup/setup.h"

enum { START_MS = 120000 };

/* Fails, with the reason, unless this machine is a node of a cluster. */
static int
cluster_read(struct mu_tool *tool, struct mu_setup_machine *ret_machine)
{
    int code = mu_setup_machine_inspect(tool, ret_machine);

    if (!code && !mu_setup_machine_corosync_conf(ret_machine)) {
        return mu_tool_fail(tool, "this machine is not a cluster node; run "
                                  "\"muster cluster init\" to create a "
                                  "cluster, or run the command on a cluster "
                                  "node");
    }
    return code || mu_setup_peers_find_local_node(&ret_machine->conf)
               ? code
               : mu_tool_fail(tool, "this machine is not in the nodelist of "
                                    "" MU_SETUP_CONF "; run the command on a "
                                    "node of the cluster");
}

/* Reports what the stop leaves running. Returns false if that is unknown. */
static bool
resources_left_running_report(struct mu_tool *tool, const json_t *status)
{
    const char *unmanaged = mu_setup_resources_on(tool, status, NULL, true);
    bool is_quorate = mu_field_is_true(json_object_get(status, "cluster"), "quorate");
    bool is_known = true;

    if (*unmanaged) {
        mu_tool_warn(tool, "unmanaged resources keep running: %s", unmanaged);
    }
    mu_field_foreach(node, status, "nodes")
    {
        if (mu_field_is_true(node, "unclean") ||
            (!is_quorate && !mu_field_is_true(node, "online"))) {
            mu_tool_warn(tool,
                         "node \"%s\" is not reachable and might still run "
                         "resources; run \"muster cluster stop\" on that node, "
                         "or power it off",
                         mu_field_text(node, "name"));
            is_known = false;
        }
    }
    return is_known;
}

static bool
is_in_list(struct mu_tool *tool, const char *list, const char *name)
{
    return list && strstr(mu_text_make(&tool->arena, ", %s,", list),
                          mu_text_make(&tool->arena, ", %s,", name));
}

/* Reports the state after a stop that has not finished. 'is_accepted': all
 * daemons have received the request. */
static int
incomplete_stop_report(struct mu_tool *tool, const struct mu_ringconf *conf, bool is_accepted)
{
    const char *running = mu_setup_peers_list_running(tool, conf, true);
    struct mu_text_buffer others;

    if (!running) {
        return mu_tool_fail(tool, "cannot determine the state of the nodes: Corosync "
                                  "is not responding; run \"muster cluster stop\" on "
                                  "each node");
    }
    if (!*running) {
        return MU_TOOL_OK;
    }
    mu_text_buffer_init(&others, &tool->arena);
    for (uint32_t i = 0; i < conf->nodes_count; i++) {
        if (!is_in_list(tool, running, conf->nodes[i].name)) {
            mu_text_buffer_add(&others, "%s%s",
                               others.length ? ", " : ", and no longer answers on ",
                               conf->nodes[i].name);
        }
    }
    return mu_tool_fail(tool,
                        "the cluster has not stopped: musterd is %s on %s%s; %s; to undo the "
                        "stop, run \"muster cluster start --all\" after the shutdown has "
                        "finished",
                        is_accepted ? "still stopping resources" : "running", running,
                        others.length ? others.data : "",
                        is_accepted ? "the shutdown continues in the background and cannot be "
                                      "cancelled; run \"muster status\" on those nodes to see "
                                      "what is pending"
                                    : "check \"muster status\" on those nodes; if no stop is "
                                      "in progress, run \"muster cluster stop --all\" on one "
                                      "of them");
}

/* One message asks all daemons to stop, so either all receive it or none. */
static int
all_daemons_stop(struct mu_tool *tool, const struct mu_ringconf *conf)
{
    if (mu_setup_machine_is_interrupted()) {
        return mu_tool_fail(tool, "interrupted; nothing was stopped");
    }
    mu_result_set_changed(tool, true);
    if (mu_setup_members_stop(tool, NULL)) {
        return incomplete_stop_report(tool, conf, false);
    }
    return mu_setup_peers_wait_stopped(tool, conf) ? MU_TOOL_OK
                                                   : incomplete_stop_report(tool, conf, true);
}

int
mu_setup_all_stop(struct mu_tool *tool, int argc, char **argv)
{
    struct mu_setup_machine machine = {0};
    struct mu_errbuf err;
    const char *running;
    json_t *status = NULL;
    bool is_known;
    int code =
        argc > 0 ? mu_error_unexpected_argument(tool, argv[0]) : cluster_read(tool, &machine);

    if (code) {
        return code;
    }
    running = mu_setup_peers_list_running(tool, &machine.conf, true);
    if (running && !*running) {
        mu_result_set_changed(tool, false);
        mu_output_line("musterd is not running on any node that Corosync can "
                       "reach.");
        return MU_TOOL_OK;
    }
    code = mu_live_status(tool, &status);
    if (code) {
        return incomplete_stop_report(tool, &machine.conf, false) ? code : MU_TOOL_OK;
    }
    is_known = resources_left_running_report(tool, status);
    json_decref(status);
    if (mu_setup_members_can_stop(tool, &err)) {
        return mu_tool_fail(tool,
                            "cannot stop all nodes at once: %s; nothing was "
                            "stopped; run \"muster cluster stop\" on each node",
                            err.text);
    }
    running = running ? running : "all nodes";
    if (tool->is_dry_run) {
        mu_output_format("All resources would stop, then musterd on %s.\n", running);
        return MU_TOOL_OK;
    }
    code = all_daemons_stop(tool, &machine.conf);
    if (!code) {
        mu_output_format("musterd has stopped on %s. To start it again, run: "
                         "muster cluster start --all\n",
                         running);
    }
    return code || is_known ? code : MU_TOOL_FAILED;
}

/* Runs 'command' on the other nodes whose daemon is down, except those marked
 * in 'has_failed'. Returns false if it has failed on one. */
static bool
run_on_other_nodes(struct mu_tool *tool, const struct mu_ringconf *conf, const char *command,
                   bool *has_failed)
{
    const struct mu_ringconf_node *local = mu_setup_peers_find_local_node(conf);
    const char *running = mu_setup_peers_list_running(tool, conf, false);
    bool is_good = true;

    for (uint32_t i = 0; i < conf->nodes_count; i++) {
        const struct mu_ringconf_node *node = &conf->nodes[i];
        const char *cause = NULL;

        if (node != local && !has_failed[i] && !is_in_list(tool, running, node->name)) {
            cause = mu_setup_peers_run_by_ssh(tool, node, command);
        }
        if (cause) {
            (void)mu_tool_fail(tool,
                               "cannot start node \"%s\" by ssh: %s; run "
                               "\"muster cluster start\" on that node",
                               node->name, cause);
            has_failed[i] = true;
        }
        is_good = is_good && !has_failed[i];
    }
    return is_good;
}

/* A start of musterd would stop Pacemaker. With muster-pacemaker-compat, they are one unit. */
static const char pacemaker_check[] =
    "if systemctl -q is-active pacemaker && ! systemctl -q is-active musterd; then "
    "echo 'it runs Pacemaker, whose resources would stop' >&2; exit 1; fi";

int
mu_setup_all_start(struct mu_tool *tool, int argc, char **argv)
{
    struct mu_setup_machine machine = {0};
    const char *command;
    const char *running;
    const char *missing;
    bool *has_failed;
    bool is_good;
    int code =
        argc > 0 ? mu_error_unexpected_argument(tool, argv[0]) : cluster_read(tool, &machine);

    if (code) {
        return code;
    }
    command = machine.conf.has_device ? "systemctl start --no-block musterd corosync-qdevice"
                                      : "systemctl start --no-block musterd";
    has_failed = mu_arena_new(&tool->arena, bool, machine.conf.nodes_count);
    if (!run_on_other_nodes(tool, &machine.conf, pacemaker_check, has_failed) && !tool->is_forced) {
        return mu_tool_fail(tool, "no node was started: some nodes are unreachable or run "
                                  "Pacemaker, and the others might gain quorum and fence them; "
                                  "use --force to start only the others");
    }
    running = mu_setup_peers_list_running(tool, &machine.conf, true);
    mu_result_set_changed(tool, MU_ANY(node, machine.conf.nodes, machine.conf.nodes_count,
                                       !has_failed[node - machine.conf.nodes] &&
                                           !is_in_list(tool, running, node->name)) ||
                                    (machine.conf.has_device &&
                                     !mu_setup_machine_systemctl("is-active", "corosync-qdevice")));
    if (tool->is_dry_run) {
        mu_output_format("On each node: %s\n", command);
        return MU_TOOL_OK;
    }
    is_good = run_on_other_nodes(tool, &machine.conf, command, has_failed);
    if (mu_setup_machine_run_program((const char *[]){"sh", "-c", command, NULL}, false)) {
        return mu_tool_fail(tool, "cannot start musterd on this node; see "
                                  "\"systemctl status musterd\"");
    }
    if (!is_good) {
        return mu_tool_fail(tool, "only the reachable nodes were started");
    }
    missing = mu_setup_machine_wait_nodes(&machine, mu_tool_timeout_ms(tool, START_MS));
    if (*missing) {
        return mu_tool_fail(tool,
                            "timed out waiting for these nodes to come online: "
                            "%s; run \"journalctl -u corosync -u musterd\" on "
                            "them",
                            missing);
    }
    mu_output_line("All nodes are online.");
    return MU_TOOL_OK;
}
