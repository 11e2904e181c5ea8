/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/setup/unattended.h"

#include <fcntl.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/array.h"
#include "base/limits.h"
#include "base/text.h"
#include "sys/clock.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/cli/result.h"
#include "tools/common/host/local_daemon.h"
#include "tools/setup/peers.h"
#include "tools/setup/remote.h"
#include "tools/setup/secret.h"
#include "tools/setup/setup.h"
#include "tools/setup/state.h"

enum { SETUP_MS = 15 * 60 * 1000 };

static bool
is_listed(const struct mu_setup_unattended *setup, const char *host)
{
    return MU_ANY(one, setup->hosts.items, setup->hosts.count, mu_text_casecmp(*one, host) == 0);
}

static int
hosts_parse(struct mu_setup_unattended *setup, const char *text)
{
    struct mu_tool *tool = setup->tool;
    char *rest = mu_arena_strdup(&tool->arena, text);
    struct mu_errbuf err;

    while (rest) {
        const char *host = strsep(&rest, ",");
        const struct mu_ringconf_node syntax = {.name = "node", .id = 1, .addresses = {host}};

        if (mu_ringconf_check_node(&syntax, &err) || setup->hosts.count == MU_MEMBERS_COUNT_MAX ||
            is_listed(setup, host)) {
            return mu_error_invalid_value(tool, text, "the list of nodes",
                                          "different IP addresses or names, separated by commas");
        }
        *mu_vec_add(&tool->arena, &setup->hosts) = host;
    }
    return MU_TOOL_OK;
}

/* The lock lasts until the process exits. */
static int
lock_take(struct mu_setup_unattended *setup)
{
    int fd = open("/run/muster-setup.lock", O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    int code = MU_TOOL_OK;

    mu_errbuf_set(&setup->cause, "another setup command is running on this machine");
    while (!code && fd >= 0 && flock(fd, LOCK_EX | LOCK_NB) < 0) {
        code = mu_setup_contact_pause(setup, -1);
    }
    return code;
}

/* Returns the entry of this machine in the list, or null. Addresses and names can appear late
 * during a boot. */
static const char *
local_host_find(struct mu_setup_unattended *setup)
{
    const char **host = MU_FIND(one, setup->hosts.items, setup->hosts.count,
                                mu_setup_contact_is_local(setup, *one));

    (void)json_object_set_new(setup->hello, "listed_as", host ? json_string(*host) : json_null());
    return host ? *host : NULL;
}

/* Starts the node whose files are written, and waits for the cluster. */
static int
node_start(struct mu_setup_unattended *setup)
{
    struct mu_tool *tool = setup->tool;
    struct mu_setup_machine *machine = &setup->machine;
    json_auto_t *status = mu_setup_machine_daemon_status(tool);
    int code = mu_setup_secret_enable(tool, &setup->key);

    mu_result_set_changed(tool, true);
    if (!code && (!status || (machine->files[0].is_written && !machine->is_started))) {
        code = mu_setup_machine_start_services(machine, NULL);
    }
    while (!code) {
        const char *missing = mu_setup_machine_wait_nodes(machine, 0);
        bool is_quorate = mu_setup_machine_is_quorate(tool, machine->name);

        /* Without a configuration, the cluster fences no node that is still starting. */
        if (is_quorate && !*missing && !mu_setup_state_has_config(tool)) {
            (void)mu_setup_init_store_config(tool);
        }
        if (is_quorate && mu_setup_state_has_config(tool)) {
            mu_output_line("This node is now a member of the cluster.");
            return mu_setup_self_fencing_apply(tool, &setup->self_fencing);
        }
        mu_errbuf_set(&setup->cause, "%s%s; see \"journalctl -u corosync -u musterd\"",
                      *missing     ? "these nodes are not online: "
                      : is_quorate ? "the initial configuration is not stored"
                                   : "the cluster has no quorum",
                      missing);
        code = mu_setup_contact_pause(setup, -1);
    }
    return code;
}

/* A member that has extended the nodelist waits for the result, to undo that after a failure. */
static int
package_install(struct mu_setup_unattended *setup)
{
    int code = mu_setup_join_write_package(&setup->machine, setup->answer);

    if (!mu_field_is_true(setup->answer, "known")) {
        code = code ? code : mu_setup_machine_start_services(&setup->machine, setup->machine.name);
        (void)mu_setup_channel_send(setup->channel, json_pack("{s:b}", "joined", code == 0));
    }
    if (code) {
        mu_setup_machine_undo(&setup->machine);
        return code;
    }
    mu_setup_join_finish_package(setup->tool, setup->answer);
    return node_start(setup);
}

static int
cluster_find_or_create(struct mu_setup_unattended *setup, struct mu_ringconf *conf)
{
    int code = mu_setup_secret_disable(setup->tool); /* That of a previous cluster. */

    while (!code && !setup->answer) {
        if (local_host_find(setup) == setup->hosts.items[0] && conf) {
            code = mu_setup_founder_wait(setup, conf);
            break;
        }
        code = mu_setup_contact_ask_all(setup);
        code = code || setup->answer ? code : mu_setup_contact_pause(setup, -1);
    }
    if (code || setup->answer || !conf) {
        return code ? code : package_install(setup);
    }
    mu_output_format("Creating cluster \"%s\".\n", conf->cluster_name);
    code = mu_setup_init_write_files(&setup->machine, conf);
    if (code) {
        mu_setup_machine_undo(&setup->machine);
    }
    return code ? code : node_start(setup);
}

static int
new_node_run(struct mu_setup_unattended *setup)
{
    struct mu_tool *tool = setup->tool;
    bool is_init = mu_arguments_has(tool, "--nodes");
    struct mu_ringconf conf = {0};
    int code = is_init ? mu_setup_init_read_settings(tool, &conf) : MU_TOOL_OK;

    if (code) {
        return code;
    }
    if (!is_init && setup->hosts.count == 1 && local_host_find(setup)) {
        return mu_tool_usage(tool, "cannot join %s: that is this machine; specify a cluster node",
                             setup->hosts.items[0]);
    }
    mu_output_format("Set up this machine as node %s:\n"
                     "  join the cluster of the listed machines%s\n"
                     "  write " MU_SETUP_CONF ", " MU_SETUP_KEY " and " MU_SETUP_SECRET_PATH "\n"
                     "  enable and start corosync, musterd and muster-join.socket\n",
                     setup->machine.name, is_init ? ", which is created if they have none" : "");
    mu_setup_self_fencing_preview(tool, &setup->self_fencing, NULL);
    if (tool->is_dry_run) {
        mu_result_set_changed(tool, true);
        return MU_TOOL_OK;
    }
    code = is_init ? mu_setup_confirm(tool, "Continue?") : MU_TOOL_OK;
    return code ? code : cluster_find_or_create(setup, is_init ? &conf : NULL);
}

/* A list with more machines is that of a growing cluster: each of them adds itself. */
static int
hosts_check(struct mu_setup_unattended *setup)
{
    const struct mu_ringconf *conf = &setup->machine.conf;
    bool has_member = false;

    for (size_t i = 0; i < setup->hosts.count; i++) {
        const char *host = setup->hosts.items[i];

        if (mu_setup_contact_is_in_nodelist(host, conf) || mu_setup_contact_is_local(setup, host)) {
            has_member = true;
        } else {
            mu_tool_warn(
                setup->tool,
                "%s is not in the nodelist; unless it is another address of a member, run this command on that machine to add it",
                host);
        }
    }
    return has_member ? MU_TOOL_OK
                      : mu_tool_fail(setup->tool, MU_SETUP_OTHER_CLUSTER, conf->cluster_name,
                                     setup->hosts.items[0]);
}

static int
existing_node_run(struct mu_setup_unattended *setup)
{
    struct mu_tool *tool = setup->tool;
    const struct mu_ringconf *conf = &setup->machine.conf;
    struct mu_tls_key stored;
    int code = mu_setup_init_check_repeat(&setup->machine);

    code = code ? code : hosts_check(setup);
    if (code) {
        return code;
    }
    if (mu_setup_secret_load(tool, &stored) && memcmp(&stored, &setup->key, sizeof(stored)) != 0) {
        return mu_tool_fail(tool, "wrong secret: this node was set up with a different one; to "
                                  "replace that, run \"muster cluster add --secret-file FILE\" on "
                                  "each node");
    }
    if (mu_setup_state_has_config(tool)) {
        code = mu_setup_init_repeat(&setup->machine, &setup->self_fencing);
        return code ? code : mu_setup_secret_enable(tool, &setup->key);
    }
    mu_output_format("Finish the setup of node %s in cluster \"%s\".\n", setup->machine.name,
                     conf->cluster_name);
    if (tool->is_dry_run) {
        mu_result_set_changed(tool, true);
        return MU_TOOL_OK;
    }
    /* The cluster might have dropped this node after the interruption. */
    setup->node = *mu_ringconf_find_node(conf, setup->machine.name);
    (void)json_object_set_new(setup->hello, "cluster", json_string(conf->cluster_name));
    code = mu_setup_contact_ask_all(setup);
    /* The files can also come from an image, while the previous machine still runs resources. */
    while (!code && !setup->answer && setup->is_unfenced &&
           !mu_setup_peers_is_member(setup->node.id)) {
        code = mu_setup_contact_pause(setup, -1);
        code = code ? code : mu_setup_contact_ask_all(setup);
    }
    return code ? code : setup->answer ? package_install(setup) : node_start(setup);
}

static int
member_run(struct mu_setup_unattended *setup)
{
    struct mu_tool *tool = setup->tool;
    const char *address = mu_arguments_text(tool, "--address");
    int code = mu_setup_remote_fail_if_set_up(tool);

    code = code || !address ? code : mu_setup_parse_addresses(tool, address, &setup->node);
    code = code ? code : mu_setup_self_fencing_read_args(tool, &setup->self_fencing);
    code = code ? code : mu_setup_join_check_machine(&setup->machine);
    if (code) {
        return code;
    }
    return mu_setup_machine_is_node(&setup->machine) ? existing_node_run(setup)
                                                     : new_node_run(setup);
}

static int
remote_run(struct mu_setup_unattended *setup)
{
    const char *host = local_host_find(setup);

    if (!host && !setup->has_remote_secret) {
        mu_tool_warn(setup->tool,
                     "this secret also admits cluster nodes, so this machine can become root on "
                     "all nodes; give remote nodes the secret from \"muster cluster add "
                     "--print-remote-secret\" instead");
    }
    return host ? mu_tool_fail(setup->tool,
                               "this machine is listed as the cluster node %s, so it cannot be a "
                               "remote node; remove it from the list, or install the package "
                               "muster and omit --remote",
                               host)
                : mu_setup_remote_join_unattended(setup);
}

int
mu_setup_unattended_run(struct mu_tool *tool, const char *hosts)
{
    struct mu_setup_unattended *setup = mu_arena_new(&tool->arena, struct mu_setup_unattended, 1);
    bool is_remote = mu_arguments_has(tool, "--remote") || mu_local_daemon_lacks_musterd();
    int code;

    setup->tool = tool;
    setup->end_ms = mu_clock_now().ms + mu_tool_timeout_ms(tool, SETUP_MS);
    code = hosts_parse(setup, hosts);
    code = code ? code : mu_setup_self_fencing_parse_args(tool, &setup->self_fencing);
    code = code ? code
                : mu_setup_secret_read(tool, &setup->key,
                                       is_remote ? &setup->has_remote_secret : NULL);
    code = code || tool->is_dry_run ? code : lock_take(setup);
    code = code ? code : mu_setup_machine_inspect(tool, &setup->machine);
    if (code) {
        return code;
    }
    setup->node = (struct mu_ringconf_node){.name = setup->machine.name, .id = 1};
    /* clang-format off */
    setup->hello = json_pack("{s:s, s:b, s:s*, s:o, s:o*, s:b}", "name", setup->machine.name,
                             "remote", is_remote, "nodes", mu_arguments_text(tool, "--nodes"),
                             "settings", mu_setup_init_pack_settings(tool),
                             "self_fencing", mu_setup_self_fencing_pack(&setup->self_fencing),
                             "no_self_fencing", setup->self_fencing.is_declined);
    /* clang-format on */
    code = is_remote ? remote_run(setup) : member_run(setup);
    json_decref(setup->hello);
    json_decref(setup->answer);
    mu_setup_channel_free(setup->channel);
    return code;
}
