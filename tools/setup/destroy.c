/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Destroy: a machine stops being a node, and keeps nothing that could bring its
 * cluster back by accident. */
#include <errno.h>
#include <glob.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agents/data/protocol.h"
#include "api/node_query.h"
#include "base/text.h"
#include "replica/feature.h"
#include "sys/pcmk_disk.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/cli/result.h"
#include "tools/common/client/client.h"
#include "tools/common/client/live.h"
#include "tools/setup/adopt_settings.h"
#include "tools/setup/destroy_group.h"
#include "tools/setup/guard.h"
#include "tools/setup/machine.h"
#include "tools/setup/manager.h"
#include "tools/setup/members.h"
#include "tools/setup/peers.h"
#include "tools/setup/remote.h"
#include "tools/setup/secret.h"
#include "tools/setup/self_fencing.h"
#include "tools/setup/setup.h"
#include "tools/setup/state.h"
#include "tools/setup/units.h"

struct destroy {
    struct mu_setup_machine machine;
    json_t *status;                       /* Null: the daemon does not answer. */
    const char *local;                    /* This node, as the daemon calls it; or null. */
    const char *others;                   /* Other nodes whose daemon runs; "" for none. */
    bool is_all;                          /* --all */
    bool is_after_all;                    /* --after-all */
    bool keeps_corosync;                  /* Other software depends on it. */
    struct mu_setup_destroy_group *group; /* While all nodes stop together; or null. */
};

/* The conditions stay, or a unit could start on its empty directories. */
static void
volumes_announce(void)
{
    glob_t found = {0};

    if (glob(MU_DATA_DROP_IN("*"), 0, NULL, &found) == 0) {
        mu_output_line(
            "  leave their data on its disk, unmounted; to keep using it here, first run \"muster unprotect\"");
    }
    globfree(&found);
}

static int
preconditions_check(struct mu_tool *tool, const struct destroy *destroy)
{
    const struct mu_ringconf *conf = &destroy->machine.conf;

    if (destroy->is_all && conf->nodes_count > 0 && !mu_setup_peers_find_local_node(conf)) {
        return mu_tool_fail(tool, "cannot use --all: this machine is not in the "
                                  "nodelist of " MU_SETUP_CONF);
    }
    if (destroy->is_all || tool->is_forced || !*destroy->others) {
        return MU_TOOL_OK;
    }
    return mu_tool_fail(tool,
                        "cannot destroy only this node: its vote still counts "
                        "toward the quorum of %s; run \"muster cluster remove "
                        "%s\" on another node, use --all to destroy the whole "
                        "cluster, or use --force",
                        destroy->others, destroy->local ? destroy->local : destroy->machine.name);
}

static void
plan_print(struct mu_tool *tool, const struct destroy *destroy)
{
    const char *node = destroy->is_all ? NULL : destroy->local;
    const char *running = mu_setup_resources_on(tool, destroy->status, node, false);
    const char *unmanaged = mu_setup_resources_on(tool, destroy->status, node, true);
    const char *remotes = mu_setup_remote_names(tool, destroy->status, true);

    mu_output_format("On %s:\n", destroy->is_all ? "all nodes" : "this node");
    if (!destroy->status) {
        mu_output_line("  musterd is not responding, so any resources that are "
                       "running on this node will not be stopped");
    }
    if (*running) {
        mu_output_format("  stop the resources %s\n", running);
    }
    if (*unmanaged) {
        mu_output_format("  leave unmanaged resources running: %s\n", unmanaged);
    }
    mu_output_line(destroy->keeps_corosync ? "  stop and disable musterd; keep Corosync and its "
                                             "files, because Proxmox VE or Pacemaker uses them"
                                           : "  stop and disable musterd and Corosync");
    if (mu_setup_self_fencing_is_on(tool)) {
        mu_output_line("  disarm self-fencing, and stop muster-guard");
    }
    mu_output_line("  leave the systemd units of protected services, if any, disabled");
    volumes_announce();
    if (mu_setup_machine_systemctl("is-active", "muster-web")) {
        mu_output_line(
            "  leave muster-web running; to stop it, run \"systemctl disable --now muster-web\"");
    }
    mu_output_format("  move the state%s to %s/retired\n",
                     destroy->keeps_corosync ? "" : ", corosync.conf and the key",
                     mu_setup_state_directory(tool));
    if (*remotes && destroy->is_all) {
        mu_output_format("On the remote nodes %s:\n"
                         "  stop and disable muster-remoted, and delete the key\n",
                         remotes);
    } else if (*remotes && !*destroy->others) {
        mu_output_format("On the remote nodes %s:\n"
                         "  stop the resources; keep muster-remoted and the key\n",
                         remotes);
    }
}

static int
corosync_stop(struct mu_tool *tool)
{
    static const char *const services[] = {"corosync-qdevice", "corosync"};

    for (size_t i = 0; i < sizeof(services) / sizeof(services[0]); i++) {
        (void)mu_setup_machine_run_program(
            (const char *[]){"systemctl", "disable", "--now", services[i], NULL}, true);
    }
    if (!mu_setup_peers_has_corosync(tool)) {
        return MU_TOOL_OK;
    }
    /* It was started without systemd. Corosync accepts the request before it shuts down. */
    (void)mu_setup_machine_run_program((const char *[]){"corosync-cfgtool", "-H", "--force", NULL},
                                       true);
    return mu_setup_peers_wait_corosync_exited(tool)
               ? MU_TOOL_OK
               : mu_tool_fail(tool, "cannot stop Corosync; stop it, and run the command again");
}

/* Moves a file into 'directory'. Of a symbolic link only the link goes. If
 * there is no such directory or no space in it, the file is renamed where it
 * is. */
static int
file_move_aside(struct mu_tool *tool, const struct mu_setup_file *file, const char *directory)
{
    const char *path =
        directory ? mu_text_make(&tool->arena, "%s/%s", directory, basename(file->path)) : NULL;
    int rc;

    if (!file->before) {
        return MU_TOOL_OK;
    }
    if (path && mu_tool_write_file(path, file->before, file->size) == 0) {
        rc = unlink(file->path);
    } else {
        path = mu_text_make(&tool->arena, "%s.retired", file->path);
        for (unsigned n = 1; access(path, F_OK) == 0; n++) {
            path = mu_text_make(&tool->arena, "%s.retired.%u", file->path, n);
        }
        rc = rename(file->path, path);
    }
    if (rc < 0) {
        return mu_tool_fail(tool, "cannot move \"%s\" out of the way: %s", file->path,
                            strerror(errno));
    }
    mu_output_format("Moved %s to %s\n", file->path, path);
    return MU_TOOL_OK;
}

/* The next cluster on this machine would take them for its own unfinished rotation. */
static int
rotation_keys_move_aside(struct mu_tool *tool, const char *key_path, const char *directory)
{
    static const char *const suffixes[] = {MU_RINGCONF_NEXT_KEY, MU_RINGCONF_OLD_KEY, NULL};
    int code = MU_TOOL_OK;

    for (const char *const *suffix = suffixes; *suffix && !code; suffix++) {
        struct mu_setup_file file = {.path = mu_text_make(&tool->arena, "%s%s", key_path, *suffix)};

        if (mu_tool_read_file(tool, file.path, &file.before, &file.size) == 0) {
            code = file_move_aside(tool, &file, directory);
        }
    }
    return code;
}

static int
local_destroy(struct mu_tool *tool, const struct destroy *destroy)
{
    const struct mu_setup_machine *machine = &destroy->machine;
    const char *retired = NULL;
    int code;

    mu_setup_admit_stop();
    (void)mu_setup_machine_systemctl("disable", "musterd");
    mu_result_set_changed(tool, true);
    code = mu_setup_secret_disable(tool);
    code = code ? code : mu_setup_state_stop_daemon(tool);
    if (code && destroy->is_all && destroy->is_after_all) {
        mu_tool_warn(tool, "the other nodes continue to destroy the cluster; when musterd has "
                           "stopped, run \"muster cluster destroy\" on this node");
    }
    /* The other nodes need our vote until their resources have stopped. */
    if (!code && destroy->is_after_all && !mu_setup_peers_wait_stopped(tool, &machine->conf)) {
        code = mu_tool_fail(tool, "musterd has stopped on this node, but might "
                                  "still be running on other nodes; no files were "
                                  "moved; check \"muster status\" on those nodes, "
                                  "then run this command again");
    }
    /* Without Corosync, the other nodes would fence a node that is still armed. */
    if (!code) {
        mu_setup_destroy_group_leave(destroy->group, destroy->is_all);
        code = mu_setup_guard_stop(tool);
    }
    if (!code && !destroy->keeps_corosync) {
        code = corosync_stop(tool);
    }
    if (!code) {
        code = mu_setup_state_archive(tool, &retired);
    }
    if (!code) {
        mu_pcmk_disk_remove_cibs(MU_PCMK_DISK_TOP);
        mu_setup_units_release(tool);
    }
    if (retired) {
        mu_output_format("Moved the state to %s\n", retired);
    }
    if (!code && !destroy->keeps_corosync) {
        code = rotation_keys_move_aside(tool, machine->files[1].path, retired);
    }
    for (size_t i = 0; i < MU_SETUP_FILES_COUNT && !code && !destroy->keeps_corosync; i++) {
        code = file_move_aside(tool, &machine->files[i], retired);
    }
    if (!code) {
        mu_adopt_settings_print_copies(tool);
        mu_output_line("This machine is no longer part of a Muster cluster.");
    }
    return code;
}

/* The nodes that no daemon could notify are tried by ssh. */
static int
other_nodes_destroy(struct mu_tool *tool, const struct destroy *destroy)
{
    const struct mu_ringconf *conf = &destroy->machine.conf;
    const struct mu_ringconf_node *local = mu_setup_peers_find_local_node(conf);
    int code = MU_TOOL_OK;

    for (uint32_t i = 0; i < conf->nodes_count; i++) {
        const struct mu_ringconf_node *node = &conf->nodes[i];
        const enum mu_setup_destroy_result result =
            mu_setup_destroy_group_get_result(destroy->group, node->id);
        const char *cause;

        if (node == local) {
            continue;
        }
        if (result == MU_SETUP_DESTROY_FAILED) {
            code = mu_tool_fail(tool,
                                "node \"%s\" still has its cluster files: it was fenced or lost "
                                "while the resources were stopping, or its command has failed; run "
                                "\"muster cluster destroy\" on that node",
                                node->name);
            continue;
        }
        if (destroy->is_after_all &&
            mu_field_is_true(mu_live_node(destroy->status, node->name), "online")) {
            mu_output_format("Node \"%s\" %s; see \"journalctl -u muster-destroy\" on that node.\n",
                             node->name,
                             result == MU_SETUP_DESTROY_LEFT
                                 ? "has stopped and is archiving its cluster files"
                                 : "has not confirmed that it is archiving its cluster files");
            continue;
        }
        cause = mu_setup_peers_run_by_ssh(tool, node, "muster cluster destroy --yes --force");
        if (cause) {
            code = mu_tool_fail(tool,
                                "cannot destroy the cluster on node \"%s\" by "
                                "ssh: %s; run \"muster cluster destroy\" on "
                                "that node",
                                node->name, cause);
        } else {
            mu_output_format("Destroyed the cluster on node \"%s\".\n", node->name);
        }
    }
    return code;
}

static void
remotes_print(struct mu_tool *tool, const struct destroy *destroy)
{
    const char *online = mu_setup_remote_names(tool, destroy->status, true);
    const char *offline = mu_setup_remote_names(tool, destroy->status, false);

    if (*online && destroy->is_after_all) {
        mu_output_format("These remote nodes are stopping and deleting their keys: %s\n", online);
        online = "";
    }
    if (*online || *offline) {
        mu_output_format("Run \"muster cluster destroy\" on these remote nodes: %s%s%s\n", online,
                         *online && *offline ? ", " : "", offline);
    }
}

static bool
has_nothing_to_destroy(struct mu_tool *tool, const struct destroy *destroy)
{
    const struct mu_setup_machine *machine = &destroy->machine;
    const struct mu_setup_service *musterd = &machine->services[MU_SETUP_SERVICES_COUNT - 1];

    if (access(MU_SETUP_SECRET_PATH, F_OK) == 0) {
        return false;
    }
    if (destroy->keeps_corosync) {
        return !destroy->is_all && !musterd->was_enabled && !musterd->was_active &&
               !destroy->status && !mu_setup_state_has_config(tool);
    }
    for (size_t i = 0; i < MU_SETUP_SERVICES_COUNT; i++) {
        if (machine->services[i].was_enabled || machine->services[i].was_active) {
            return false;
        }
    }
    return !machine->files[0].before && !machine->files[1].before &&
           !mu_setup_state_has_config(tool) && !destroy->status &&
           !mu_setup_peers_has_corosync(tool);
}

static void
group_open(struct mu_tool *tool, struct destroy *destroy)
{
    const struct mu_ringconf *conf = &destroy->machine.conf;
    json_auto_t *nodes = mu_client_try("nodes");
    const int64_t level = mu_field_number(nodes, "feature_level");

    destroy->group = mu_setup_destroy_group_join(tool);
    for (uint32_t i = 0; level >= MU_FEATURE_DESTROY_GROUP && i < conf->nodes_count; i++) {
        if (mu_field_is_true(mu_live_node(destroy->status, conf->nodes[i].name), "online")) {
            mu_setup_destroy_group_expect(destroy->group, conf->nodes[i].id);
        }
    }
}

static int
run(struct mu_tool *tool, struct destroy *destroy)
{
    struct mu_errbuf err;
    int code = preconditions_check(tool, destroy);

    if (code) {
        return code;
    }
    if (has_nothing_to_destroy(tool, destroy)) {
        mu_result_set_changed(tool, false);
        mu_output_line("This machine is not a cluster node; nothing was changed.");
        return MU_TOOL_OK;
    }
    plan_print(tool, destroy);
    if (tool->is_dry_run) {
        return MU_TOOL_OK;
    }
    code = mu_setup_confirm(tool, "Destroy?");
    if (!code && destroy->is_all && destroy->local &&
        (*destroy->others || *mu_setup_remote_names(tool, destroy->status, true)) &&
        mu_setup_members_can_stop(tool, &err) == 0) {
        destroy->is_after_all = true;
        group_open(tool, destroy);
        code = *mu_setup_remote_names(tool, destroy->status, true)
                   ? mu_setup_remote_destroy_all(tool)
                   : MU_TOOL_OK;
        code = code ? code : mu_setup_members_stop(tool, destroy->local);
    } else if (!code && destroy->is_after_all) {
        destroy->group = mu_setup_destroy_group_join(tool);
    }
    if (!code) {
        code = local_destroy(tool, destroy);
    }
    if (!code && destroy->is_all) {
        code = other_nodes_destroy(tool, destroy);
        remotes_print(tool, destroy);
    } else if (!code && *destroy->others && !destroy->is_after_all) {
        mu_output_format("If you have not done so already, run on another "
                         "node: muster cluster remove %s\n",
                         destroy->local ? destroy->local : destroy->machine.name);
    }
    return code;
}

int
mu_setup_destroy_run(struct mu_tool *tool, int argc, char **argv)
{
    struct mu_setup_manager pacemaker = mu_setup_manager_get(tool, false);
    struct destroy destroy = {0};
    int code;

    destroy.is_all = mu_arguments_has(tool, "--all");
    destroy.is_after_all = mu_arguments_has(tool, "--after-all");
    if (argc > 0) {
        return mu_tool_usage(tool,
                             "unexpected argument \"%s\"; to remove another "
                             "node, run \"muster cluster remove NODE\"",
                             argv[0]);
    }
    code = mu_setup_machine_inspect(tool, &destroy.machine);
    if (code) {
        return code;
    }
    if (mu_setup_remote_is_configured(tool) && !mu_setup_state_has_config(tool)) {
        return mu_setup_remote_destroy(tool);
    }
    destroy.status = mu_setup_machine_daemon_status(tool);
    destroy.local = mu_field_text(json_object_get(destroy.status, "cluster"), "local");
    destroy.others = mu_setup_peers_list_running(tool, &destroy.machine.conf, false);
    destroy.others = destroy.others ? destroy.others : "";
    destroy.keeps_corosync =
        access(MU_NODELIST_PROXMOX, F_OK) == 0 ||
        (!destroy.status && !*destroy.others && mu_setup_manager_is_active(&pacemaker));
    code = run(tool, &destroy);
    json_decref(destroy.status);
    return code;
}
