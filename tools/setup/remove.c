/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Remove: a node leaves the cluster permanently. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "api/node_query.h"
#include "base/text.h"
#include "sys/spawn.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/cli/result.h"
#include "tools/common/client/client.h"
#include "tools/common/client/live.h"
#include "tools/setup/machine.h"
#include "tools/setup/members.h"
#include "tools/setup/peers.h"
#include "tools/setup/remote.h"
#include "tools/setup/secret.h"
#include "tools/setup/self_fencing.h"
#include "tools/setup/setup.h"
#include "tools/setup/state.h"

enum { LEAVE_MS = 600000, RELOAD_MS = 60000, PREVIEW_MS = 120000 };

struct removal {
    char *name;
    const struct mu_ringconf_node *node; /* Its entry in corosync.conf. */
    const char *warning;                 /* About the new file, or null. */
    const char *fencing_warning;         /* About self-fencing, or null. */
    bool is_moving;                      /* --move, or the node runs job tasks. */
    uint32_t id;                         /* Corosync's, which the file need not state. */
    struct mu_admission admission;
    bool is_online;
};

/* Checks whether the node can be removed, and prints why not. */
static int
node_check(struct mu_tool *tool, const json_t *status, const char *name, bool is_moving)
{
    const json_t *node = mu_live_node(status, name);
    const char *services = mu_setup_resources_on(tool, status, name, false);
    const char *unmanaged = mu_setup_resources_on(tool, status, name, true);

    if (!node) {
        return mu_tool_fail(tool,
                            "node \"%s\" not found; run \"muster node show\" "
                            "to list the nodes, or \"muster node delete %s\" if only its entry "
                            "in the configuration is left",
                            name, name);
    }
    if (mu_field_text_equals(json_object_get(status, "cluster"), "local", name)) {
        return mu_tool_fail(tool,
                            "cannot remove node \"%s\": it is the local "
                            "node; run the command on another node",
                            name);
    }
    if (mu_field_text_equals(node, "kind", "bundle")) {
        return mu_tool_fail(tool,
                            "cannot remove node \"%s\": it is a replica of a bundle; reduce the "
                            "replicas of that bundle, or delete the bundle",
                            name);
    }
    if (mu_field_is_true(node, "unclean")) {
        return mu_tool_fail(tool,
                            "cannot remove node \"%s\": it is unclean and "
                            "might still be running resources; fence it first "
                            "with \"muster node fence\"; if fencing fails, power the node off "
                            "and run \"muster node clearstate %s\"",
                            name, name);
    }
    if (*unmanaged) {
        return mu_tool_fail(tool,
                            "cannot remove node \"%s\": it runs unmanaged "
                            "resources, which cannot move: %s; run \"muster "
                            "resource manage\" for these resources first",
                            name, unmanaged);
    }
    if (*services && !is_moving) {
        return mu_tool_fail(tool,
                            "cannot remove node \"%s\": it is running %s; move "
                            "these resources first, or use --move",
                            name, services);
    }
    return MU_TOOL_OK;
}

static bool
is_cleanly_offline(const json_t *status, void *context)
{
    const json_t *node = mu_live_node(status, context);

    return !node || (!mu_field_is_true(node, "online") && !mu_field_is_true(node, "unclean"));
}

static bool
is_absent_from_nodelist(const json_t *status, void *context)
{
    return mu_field_number(mu_live_node(status, context), "id") == 0;
}

static bool
wait_until(struct mu_tool *tool, int64_t default_ms, mu_live_enough *is_enough, char *name)
{
    json_t *status = NULL;
    bool is_so = false;
    int code = mu_live_wait(tool, tool->timeout_ms >= 0 ? tool->timeout_ms : default_ms, is_enough,
                            name, &status, &is_so);

    json_decref(status);
    return !code && is_so;
}

static const char *
message_option_make(struct mu_tool *tool, const char *name)
{
    return mu_setup_message_option(tool,
                                   mu_text_make(&tool->arena, "muster cluster remove %s", name));
}

/* Starts or renews the removal. Returns why it must stop, with the remedy, or null. */
static const char *
admission_renew(struct mu_tool *tool, struct mu_admission *admission)
{
    const char *fencing = mu_admission_find_fencing(tool, admission);
    const char *conflict = fencing ? fencing : mu_admission_start_procedure(tool, admission);
    const char *cause =
        conflict || tool->is_forced ? conflict : mu_admission_find_new_incident(tool, admission);

    return cause ? mu_text_make(&tool->arena,
                                "cannot remove node \"%s\": %s; check \"muster status\", and try "
                                "again later%s",
                                admission->node, cause, conflict ? "" : ", or use --force")
                 : NULL;
}

static int
removal_admit(struct mu_tool *tool, struct mu_admission *admission)
{
    const char *refusal = admission_renew(tool, admission);

    return refusal ? mu_tool_fail(tool, "%s", refusal) : MU_TOOL_OK;
}

/* An offline node needs no admission, unless a procedure has taken it down. */
static int
offline_node_procedure_check(struct mu_tool *tool, const json_t *status, const char *name)
{
    const json_t *procedure = json_object_get(status, "procedure");
    json_auto_t *update =
        mu_field_text_equals(procedure, "kind", "update") ? mu_client_try("update") : NULL;
    bool is_expected = mu_field_text_equals(procedure, "kind", "drill") &&
                       mu_field_text_equals(procedure, "node", name);

    mu_field_foreach(one, update, "nodes")
    {
        is_expected |= mu_field_text_equals(update, "state", "running") &&
                       mu_field_text_equals(one, "name", name) &&
                       mu_field_text_equals(one, "phase", "rebooting");
    }
    return is_expected && !tool->is_forced
               ? mu_tool_fail(tool,
                              "cannot remove node \"%s\": %s, and waits for the node to return; "
                              "try again later, or use --force",
                              name, mu_field_text(procedure, "text"))
               : MU_TOOL_OK;
}

void
mu_setup_remove_preview_drain(struct mu_tool *tool, const char *name)
{
    const struct mu_spawn spawn = {
        .argv = (const char *[]){"muster", "--dry-run", "node", "drain", name, NULL},
        .options = {.stdin_fd = MU_SPAWN_NULL}};

    mu_output_format("Node \"%s\" would first be drained:\n", name);
    if (mu_spawn_run(&spawn, PREVIEW_MS)) {
        mu_tool_warn(tool,
                     "the preview of the drain has failed; node \"%s\" is removed only if its "
                     "drain succeeds",
                     name);
    }
}

/* The renewal stops the removal after an incident during the drain. */
int
mu_setup_remove_drain(struct mu_tool *tool, struct mu_admission *admission)
{
    const char *name = admission->node;
    json_auto_t *status = NULL;
    int code =
        !tool->is_forced && setenv(MU_ADMISSION_REMOVAL_VARIABLE, "1", 1) < 0
            ? MU_TOOL_FAILED
            : mu_setup_machine_run_interruptible((const char *[]){
                  "muster", "-q", message_option_make(tool, name), "node", "drain", name, NULL});

    if (mu_setup_machine_is_interrupted()) {
        code = mu_tool_fail(tool, "interrupted: node \"%s\" was not removed", name);
    } else if (code) {
        code =
            mu_tool_fail(tool, "node \"%s\" was not removed, because its drain has stopped", name);
    } else {
        code = removal_admit(tool, admission);
    }
    status = code ? mu_client_try("status") : NULL;
    if (mu_field_is_true(mu_live_node(status, name), "standby")) {
        mu_result_set_changed(tool, true);
        mu_tool_warn(
            tool, "node \"%s\" stays in standby; to bring it back, run \"muster node online %s\"",
            name, name);
    }
    return code;
}

/* Corosync does not lower the expected votes below those of its members, so the
 * node must have left before the reload. A node without a daemon cannot be
 * asked to, and runs nothing: its Corosync is shut down. */
static int
corosync_leave_ensure(struct mu_tool *tool, const struct removal *removal, struct mu_errbuf *err)
{
    if (mu_setup_peers_wait_left(removal->id, removal->is_online ? RELOAD_MS : 0)) {
        return 0;
    }
    (void)mu_setup_machine_run_program(
        (const char *[]){"corosync-cfgtool", "-k", mu_text_make(&tool->arena, "%u", removal->id),
                         NULL},
        true);
    if (mu_setup_peers_wait_left(removal->id, RELOAD_MS)) {
        return 0;
    }
    mu_errbuf_set(err,
                  "Corosync is still running on node \"%s\"; stop Corosync on "
                  "that node, then run this command again",
                  removal->name);
    return -EIO;
}

/* Only when all members have accepted the change is the node asked to leave. */
static int
node_stop(struct mu_tool *tool, void *context, struct mu_errbuf *err)
{
    struct removal *removal = context;
    const char *refusal = removal->is_online ? admission_renew(tool, &removal->admission) : NULL;

    if (refusal) {
        mu_errbuf_set(err, "%s", refusal);
        return -ECANCELED;
    }
    if (!removal->is_online) {
        return corosync_leave_ensure(tool, removal, err);
    }
    if (mu_setup_members_destroy_node(tool, removal->name, err)) {
        return -EIO;
    }
    if (!wait_until(tool, LEAVE_MS, is_cleanly_offline, removal->name)) {
        mu_errbuf_set(err,
                      "node \"%s\" has not stopped; run \"muster cluster "
                      "destroy --force\" on it, then run this command again",
                      removal->name);
        return -EIO;
    }
    refusal = mu_admission_find_fencing(tool, &removal->admission);
    if (refusal) {
        mu_errbuf_set(
            err,
            "cannot remove node \"%s\": %s; check \"muster status\", then run this command again",
            removal->name, refusal);
        return -ECANCELED;
    }
    return corosync_leave_ensure(tool, removal, err);
}

/* Makes the edit that each member will make, and discards it. */
static int
nodelist_edit_dry_run(struct mu_tool *tool, struct removal *removal)
{
    struct mu_ringconf conf;
    struct mu_errbuf err;
    char *after;
    char *text;
    size_t size;
    int error = mu_tool_read_file(tool, MU_SETUP_CONF, &text, &size);

    if (access(MU_NODELIST_PROXMOX, F_OK) == 0) {
        return mu_tool_fail(tool, MU_NODELIST_PROXMOX_REFUSAL);
    }
    if (error) {
        return mu_tool_fail(tool, "cannot read \"" MU_SETUP_CONF "\": %s", strerror(-error));
    }
    mu_ringconf_read(&tool->arena, text, &conf);
    removal->node = mu_ringconf_find_node(&conf, removal->name);
    if (!removal->node) {
        return mu_tool_fail(tool,
                            "node \"%s\" not found in the nodelist of " MU_SETUP_CONF
                            "; to delete it from the cluster "
                            "configuration, run \"muster node delete %s\"",
                            removal->name, removal->name);
    }
    if (mu_ringconf_remove_node(&tool->arena, text, removal->name, &after, &err) ||
        mu_setup_members_check_online(tool, removal->name, &err)) {
        return mu_tool_fail(tool, "cannot remove node \"%s\": %s", removal->name, err.text);
    }
    if (mu_setup_peers_is_member(removal->id) && !tool->is_forced &&
        !mu_ringconf_is_quorate_without(&tool->arena, text, removal->name)) {
        return mu_tool_fail(tool,
                            "cannot remove node \"%s\": the other nodes would "
                            "lose quorum until Corosync has reloaded, so "
                            "resources might restart; use --force to remove "
                            "the node anyway",
                            removal->name);
    }
    removal->warning = mu_ringconf_quorum_warning(&tool->arena, after);
    removal->fencing_warning = mu_setup_self_fencing_warning(tool, conf.nodes_count - 1);
    return MU_TOOL_OK;
}

static int
node_remove(struct mu_tool *tool, struct removal *removal)
{
    char *name = removal->name;
    const char *message = message_option_make(tool, name);
    struct mu_errbuf err;

    if (removal->is_online && removal->is_moving &&
        mu_setup_remove_drain(tool, &removal->admission)) {
        return MU_TOOL_FAILED;
    }
    if (mu_setup_members_change(tool,
                                &(struct mu_setup_members_change){
                                    .change = mu_setup_members_remove_request(name),
                                    .undo = mu_setup_members_add_request(removal->node, 0),
                                    .absent = name,
                                    .before_reload = node_stop,
                                    .context = removal},
                                &err)) {
        return mu_tool_fail(tool, "%s", err.text);
    }
    /* The cluster would add a node again that is deleted too early. */
    if (!wait_until(tool, RELOAD_MS, is_absent_from_nodelist, name) ||
        mu_setup_machine_run_program(
            (const char *[]){"muster", message, "node", "delete", name, NULL}, true)) {
        mu_tool_warn(tool,
                     "cannot delete the node from the cluster configuration; "
                     "if \"muster configure show\" still lists it, run "
                     "\"muster node delete %s\"",
                     name);
    }
    mu_output_format("Node \"%s\" was removed from the cluster.\n", name);
    mu_output_line(removal->is_online
                       ? "The removed node is stopping Corosync and archiving its state, "
                         "corosync.conf and key."
                       : "The node still has the cluster's state, corosync.conf and key. "
                         "Run \"muster cluster destroy\" on the removed node as soon as "
                         "possible.");
    return MU_TOOL_OK;
}

static void
consequences_print(struct mu_tool *tool, const json_t *status, const struct removal *removal)
{
    const json_t *node = mu_live_node(status, removal->name);
    bool has_database = false;

    if (removal->is_online && mu_field_number(node, "tasks") > 0) {
        mu_tool_say(tool,
                    "node \"%s\" runs job tasks; the removal moves restartable tasks at once, and "
                    "waits up to 10 min for the others; a job with more --nodes than remain "
                    "cannot restart",
                    removal->name);
    }
    mu_field_foreach(one, status, "resources")
    {
        has_database |= mu_field_text_equals(one, "agent", "ocf:muster:postgresql");
    }
    if (has_database) {
        mu_tool_say(
            tool,
            "to remove the node from pg_hba.conf too, run \"muster protect postgresql\" afterwards");
    }
}

static int
removal_run(struct mu_tool *tool, char *name)
{
    struct removal removal = {0};
    json_t *status = NULL;
    int code;

    removal.is_moving = mu_arguments_has(tool, "--move");
    removal.name = name;
    code = mu_live_status(tool, &status);
    if (!code) {
        code = node_check(tool, status, name, removal.is_moving);
    }
    removal.admission = (struct mu_admission){
        .kind = MU_PROCEDURE_REMOVAL, .node = name, .duration_ms = MU_PROCEDURE_REMOVAL_MS};
    removal.is_online = mu_field_is_true(mu_live_node(status, name), "online");
    removal.is_moving |= mu_field_number(mu_live_node(status, name), "tasks") > 0;
    if (!code) {
        code = removal.is_online ? removal_admit(tool, &removal.admission)
                                 : offline_node_procedure_check(tool, status, name);
    }
    if (!code) {
        consequences_print(tool, status, &removal);
    }
    if (!code && (mu_field_text_equals(mu_live_node(status, name), "kind", "remote") ||
                  mu_field_text_equals(mu_live_node(status, name), "kind", "guest"))) {
        code = mu_setup_remote_remove(tool, status, &removal.admission);
        mu_admission_end_procedure(tool, &removal.admission, MU_PROCEDURE_FINISH);
        json_decref(status);
        return code;
    }
    removal.id = (uint32_t)mu_field_number(mu_live_node(status, name), "id");
    json_decref(status);
    /* The daemon would refuse only after the node has been drained. */
    if (!code && !tool->is_dry_run && geteuid() != 0) {
        code = mu_tool_fail(tool, "permission denied: only root can remove a cluster node");
    }
    if (!code) {
        code = nodelist_edit_dry_run(tool, &removal);
    }
    if (!code && tool->is_dry_run) {
        if (removal.is_online && removal.is_moving) {
            mu_setup_remove_preview_drain(tool, name);
        }
        mu_output_format("Node \"%s\" would %sbe removed from " MU_SETUP_CONF " "
                         "on all nodes and from the cluster configuration.\n",
                         name,
                         removal.is_online ? "stop and disable its cluster services, archive "
                                             "its state and key, and "
                                           : "");
    } else if (!code) {
        code = node_remove(tool, &removal);
    }
    mu_admission_end_procedure(tool, &removal.admission, MU_PROCEDURE_FINISH);
    if (!code && removal.warning) {
        mu_tool_warn(tool, "%s", removal.warning);
    }
    if (!code && removal.fencing_warning) {
        mu_tool_warn(tool, "%s", removal.fencing_warning);
    }
    return code;
}

static bool
is_unknown(struct mu_tool *tool, const char *name)
{
    json_auto_t *status = mu_setup_machine_daemon_status(tool);

    return status && !mu_live_node(status, name);
}

/* An empty file per removed node distinguishes a repeated command from a misspelled name. */
int
mu_setup_remove_run(struct mu_tool *tool, int argc, char **argv)
{
    const char *directory;
    const char *record;
    int code;

    if (argc != 1) {
        return mu_tool_usage(tool, "expected one argument: NODE");
    }
    directory = mu_text_make(&tool->arena, "%s/removed-nodes", mu_setup_state_directory(tool));
    record =
        strchr(argv[0], '/') ? NULL : mu_text_make(&tool->arena, "%s/node-%s", directory, argv[0]);
    if (record && access(record, F_OK) == 0 && is_unknown(tool, argv[0])) {
        mu_result_set_changed(tool, false);
        mu_output_format("Node \"%s\" has already been removed.\n", argv[0]);
        return MU_TOOL_OK;
    }
    code = removal_run(tool, argv[0]);
    if (!code && access(MU_SETUP_SECRET_PATH, F_OK) == 0) {
        mu_tool_say(tool,
                    "A removed machine that has the setup secret can join again. To replace the "
                    "secret, run \"muster cluster add --secret-file FILE\" on each node.");
    }
    if (!code && !tool->is_dry_run && record) {
        (void)mkdir(directory, 0700);
        (void)!mu_tool_write_file(record, "", 0);
    }
    return code;
}
