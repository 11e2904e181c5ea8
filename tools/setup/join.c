/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Join: this machine becomes a node of a cluster that runs. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text.h"
#include "sys/remote_key.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/cli/result.h"
#include "tools/common/host/local_daemon.h"
#include "tools/setup/channel.h"
#include "tools/setup/machine.h"
#include "tools/setup/peers.h"
#include "tools/setup/remote.h"
#include "tools/setup/self_fencing.h"
#include "tools/setup/setup.h"
#include "tools/setup/state.h"
#include "tools/setup/unattended.h"

enum { MEMBERS_MS = 180000, NEXT_MS = 60000 };

struct join {
    struct mu_setup_machine machine;
    struct mu_setup_channel *channel;
    struct mu_ringconf_node node;
    struct mu_setup_self_fencing self_fencing;
    const char *cluster; /* Of the corosync.conf that is here, or null. */
    bool is_set_up;      /* This machine has been a member of that cluster. */
    json_t *package;     /* The join package from the member. */
};

int
mu_setup_join_check_machine(const struct mu_setup_machine *machine)
{
    struct mu_tool *tool = machine->tool;

    if (!mu_setup_machine_corosync_conf(machine)) {
        return mu_setup_peers_check_none_running(tool);
    }
    if (!mu_setup_machine_is_node(machine)) {
        return !tool->is_forced && mu_setup_machine_has_resources(tool)
                   ? mu_tool_fail(tool, "this machine already has its own cluster, "
                                        "whose resource configuration would be "
                                        "discarded; save that configuration with "
                                        "\"muster configure save FILE\", then use "
                                        "--force")
                   : MU_TOOL_OK;
    }
    return mu_setup_machine_check_in_nodelist(machine, &machine->conf);
}

json_t *
mu_setup_join_pack_addresses(const struct mu_ringconf_node *node)
{
    json_t *addresses = json_array();

    for (size_t i = 0; i < MU_RINGCONF_LINKS_COUNT_MAX; i++) {
        if (node->addresses[i]) {
            (void)json_array_append_new(addresses, json_string(node->addresses[i]));
        }
    }
    return addresses;
}

/* Identifies this machine, and responds until the member sends the join package. */
static int
config_and_keys_receive(struct mu_tool *tool, struct join *join)
{
    json_t *hello =
        json_pack("{s:s, s:o, s:s?, s:b, s:b, s:s*}", "name", join->machine.name, "addresses",
                  mu_setup_join_pack_addresses(&join->node), "cluster", join->cluster,
                  "no_self_fencing", join->self_fencing.is_declined, "has_state", join->is_set_up,
                  "uuid", join->machine.conf.cluster_uuid);
    json_t *message = NULL;

    if (mu_setup_channel_ask(join->channel, hello, MEMBERS_MS, &message)) {
        return mu_tool_fail(tool, "lost the connection to the cluster node; "
                                  "run \"muster cluster add\" on that node to "
                                  "get a new join code");
    }
    if (mu_field_text(message, "refused")) {
        int code = mu_tool_fail(tool, "%s", mu_field_text(message, "refused"));

        json_decref(message);
        return code;
    }
    join->package = message;
    return MU_TOOL_OK;
}

/* A node that only returns keeps its state: the others rely on what it stored. */
static bool
is_same_node(const struct mu_setup_machine *machine, const struct mu_ringconf *conf,
             const void *key, size_t key_size)
{
    const struct mu_setup_file *own = &machine->files[1];
    const struct mu_ringconf_node *before = mu_ringconf_find_node(&machine->conf, machine->name);
    const struct mu_ringconf_node *now = mu_ringconf_find_node(conf, machine->name);

    return before && now && before->id == now->id && own->before && own->size == key_size &&
           memcmp(own->before, key, key_size) == 0;
}

static unsigned char *
bytes_from_json(struct mu_tool *tool, const json_t *bytes)
{
    unsigned char *data = mu_arena_new(&tool->arena, unsigned char, json_array_size(bytes) + 1);

    for (size_t i = 0; i < json_array_size(bytes); i++) {
        data[i] = (unsigned char)json_integer_value(json_array_get(bytes, i));
    }
    return data;
}

/* Without it, this node cannot connect to the remote nodes that came from Pacemaker. */
static void
pacemaker_authkey_store(struct mu_tool *tool, const json_t *bytes)
{
    int error;

    if (json_array_size(bytes) == 0) {
        return;
    }
    (void)mkdir("/etc/pacemaker", 0750);
    error = mu_tool_write_file(MU_REMOTE_KEY_PACEMAKER_PATH,
                               (const char *)bytes_from_json(tool, bytes), json_array_size(bytes));
    if (error) {
        mu_tool_warn(tool,
                     "cannot write \"" MU_REMOTE_KEY_PACEMAKER_PATH "\": %s; copy it from "
                     "another node",
                     strerror(-error));
    }
}

int
mu_setup_join_write_package(struct mu_setup_machine *machine, const json_t *package)
{
    struct mu_tool *tool = machine->tool;
    const char *conf = mu_field_text(package, "conf");
    const json_t *bytes = json_object_get(package, "key");
    size_t size = json_array_size(bytes);
    unsigned char *key = bytes_from_json(tool, bytes);
    struct mu_ringconf parsed;
    int code;

    mu_ringconf_read(&tool->arena, conf ? conf : "", &parsed);
    if (mu_setup_machine_read_authkey(machine, &parsed)) {
        return MU_TOOL_FAILED;
    }
    machine->retires_state = !is_same_node(machine, &parsed, key, size);
    code = conf && size > 0 ? mu_setup_machine_write_config(machine, conf, key, size)
                            : mu_tool_fail(tool, "the cluster node runs an incompatible "
                                                 "version of Muster; upgrade the older of "
                                                 "the two machines");
    explicit_bzero(key, size);
    return code;
}

void
mu_setup_join_finish_package(struct mu_tool *tool, const json_t *package)
{
    const char *warning = mu_ringconf_quorum_warning(&tool->arena, mu_field_text(package, "conf"));

    pacemaker_authkey_store(tool, json_object_get(package, "pacemaker_key"));
    if (warning) {
        mu_tool_warn(tool, "%s", warning);
    }
}

static int
node_configure_and_start(struct mu_tool *tool, struct join *join)
{
    int code = mu_setup_join_write_package(&join->machine, join->package);

    code = code ? code : mu_setup_machine_start_services(&join->machine, join->machine.name);
    if (code) {
        mu_setup_machine_undo(&join->machine);
        return code;
    }
    mu_result_set_changed(tool, true);
    mu_setup_join_finish_package(tool, join->package);
    return MU_TOOL_OK;
}

void
mu_setup_join_print_next(const struct mu_tool *tool, const char *heading, const json_t *message)
{
    const char *next = mu_field_text(message, "next");

    if (next) {
        mu_output_format("%s\n    %s\n", heading, next);
        mu_result_add(tool, json_pack("{s:s*, s:s}", "join_code", mu_field_text(message, "code"),
                                      "join_command", next));
    }
}

/* Reports the result to the member and prints the next steps. Returns an exit code. */
static int
join_result_report(struct mu_tool *tool, struct join *join, int code)
{
    json_auto_t *message = NULL;
    int result;

    if (mu_setup_channel_send(join->channel, json_pack("{s:b}", "joined", code == 0)) ||
        mu_setup_channel_receive(join->channel, NEXT_MS, &message)) {
        message = NULL;
    }
    /* It can ask a question, for which the member must not wait. */
    result = code ? code : mu_setup_self_fencing_apply(tool, &join->self_fencing);
    mu_setup_join_print_next(
        tool,
        code ? "To try again:" : "To add another node, run this command on the new node:", message);
    return result;
}

static int
join_repeat(const struct join *join, const char *host)
{
    const struct mu_ringconf *conf = &join->machine.conf;
    int code = mu_setup_init_check_repeat(&join->machine);

    if (!code && !mu_setup_contact_is_in_nodelist(host, conf)) {
        code = mu_tool_fail(join->machine.tool, MU_SETUP_OTHER_CLUSTER, conf->cluster_name, host);
    }
    return code ? code : mu_setup_init_repeat(&join->machine, &join->self_fencing);
}

static int
run(struct mu_tool *tool, struct join *join, const char *address, const char *code_text)
{
    struct mu_tls_key key;
    char ours[64];
    char code_read[MU_INVITE_SIZE];
    struct mu_errbuf err;
    int code;

    if (mu_invite_parse_code(code_text, code_read)) {
        return mu_tool_fail(tool,
                            "invalid join code \"%s\"; check it for a "
                            "typing error",
                            code_text);
    }
    if (mu_setup_channel_derive_key(code_read, &key) ||
        mu_setup_channel_connect(address, &key, &join->channel, &err)) {
        /* A node without quorum joins again only with a new code. */
        return join->is_set_up ? join_repeat(join, address) : mu_tool_fail(tool, "%s", err.text);
    }
    if (!join->node.addresses[0]) {
        mu_setup_channel_local_address(join->channel, ours, sizeof(ours));
        join->node.addresses[0] = mu_arena_strdup(&tool->arena, ours);
    }
    mu_output_format("Joining the cluster as node %s, address %s.\n", join->machine.name,
                     join->node.addresses[0]);
    code = config_and_keys_receive(tool, join);
    if (!code) {
        code = node_configure_and_start(tool, join);
        if (!code) {
            mu_output_format("This node is now a member of the cluster.\n");
        }
        code = join_result_report(tool, join, code);
    }
    json_decref(join->package);
    mu_setup_channel_free(join->channel);
    return code;
}

int
mu_setup_join_run(struct mu_tool *tool, int argc, char **argv)
{
    struct join join = {0};
    const char *address = mu_arguments_text(tool, "--address");
    int code;

    mu_result_set_changed(tool, false);
    if (mu_arguments_has(tool, "--secret-file")) {
        return argc == 1 ? mu_setup_unattended_run(tool, argv[0])
                         : mu_tool_usage(tool, "expected one argument with --secret-file: "
                                               "ADDRESS[,ADDRESS...]");
    }
    if (argc != 2) {
        return mu_tool_usage(tool, "expected two arguments: ADDRESS and CODE, "
                                   "as printed by \"muster cluster init\" or "
                                   "\"muster cluster add\"");
    }
    if (mu_arguments_has(tool, "--remote") || mu_local_daemon_lacks_musterd()) {
        code = mu_setup_self_fencing_refuse_args(tool);
        return code ? code : mu_setup_remote_join(tool, argv[0], argv[1]);
    }
    code = mu_setup_machine_inspect(tool, &join.machine);
    code = code ? code : mu_setup_remote_fail_if_set_up(tool);
    if (!code) {
        join.node = (struct mu_ringconf_node){.name = join.machine.name, .id = 1};
        code = address ? mu_setup_parse_addresses(tool, address, &join.node) : MU_TOOL_OK;
    }
    if (!code) {
        code = mu_setup_self_fencing_read_args(tool, &join.self_fencing);
    }
    if (!code) {
        code = mu_setup_join_check_machine(&join.machine);
    }
    if (code) {
        return code;
    }
    if (mu_setup_machine_is_node(&join.machine)) {
        join.cluster = join.machine.conf.cluster_name;
        join.is_set_up = mu_setup_state_has_config(tool);
        if (mu_setup_machine_is_quorate(tool, join.machine.name) ||
            (join.is_set_up && tool->is_dry_run)) {
            return join_repeat(&join, argv[0]);
        }
    }
    if (tool->is_dry_run) {
        mu_result_set_changed(tool, true);
        mu_output_format("This machine would join as node %s: it would fetch " MU_SETUP_CONF
                         " and the key from %s, then enable and "
                         "start corosync and musterd.\n",
                         join.machine.name, argv[0]);
        mu_setup_self_fencing_preview(tool, &join.self_fencing, NULL);
        return MU_TOOL_OK;
    }
    return run(tool, &join, argv[0], argv[1]);
}
