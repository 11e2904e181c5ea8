/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Init: the first machine of a cluster. */
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#include "base/array.h"
#include "base/limits.h"
#include "base/seconds.h"
#include "base/text.h"
#include "sys/hypervisor.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/cli/result.h"
#include "tools/common/host/local_settings.h"
#include "tools/setup/machine.h"
#include "tools/setup/peers.h"
#include "tools/setup/remote.h"
#include "tools/setup/self_fencing.h"
#include "tools/setup/setup.h"
#include "tools/setup/state.h"
#include "tools/setup/unattended.h"

struct init {
    struct mu_setup_machine machine;
    struct mu_ringconf conf;
    struct mu_ringconf_node node;
    struct mu_setup_self_fencing self_fencing;
    const char *address; /* As given, or null. */
    bool is_again;       /* corosync.conf is written already. */
    bool is_example;     /* There is a file, which no cluster uses. */
};

int
mu_setup_parse_addresses(struct mu_tool *tool, const char *text, struct mu_ringconf_node *node)
{
    char *rest = mu_arena_strdup(&tool->arena, text);
    struct mu_errbuf err;
    unsigned count = 0;

    while (rest && count < MU_RINGCONF_LINKS_COUNT_MAX) {
        char *comma = strchr(rest, ',');

        if (comma) {
            *comma++ = '\0';
        }
        if (!mu_setup_machine_has_address(rest)) {
            return mu_tool_usage(tool,
                                 "invalid value \"%s\" for --address: "
                                 "expected an IP address of this machine",
                                 rest);
        }
        node->addresses[count++] = rest;
        rest = comma;
    }
    if (rest) {
        return mu_tool_usage(tool,
                             "invalid value \"%s\" for --address: "
                             "expected at most %d addresses",
                             text, MU_RINGCONF_LINKS_COUNT_MAX);
    }
    return mu_ringconf_check_node(node, &err) ? mu_tool_usage(tool, "%s", err.text) : MU_TOOL_OK;
}

json_t *
mu_setup_init_pack_settings(const struct mu_tool *tool)
{
    return json_pack("{s:s*, s:s*, s:s*}", "name", mu_arguments_text(tool, "--name"), "failover",
                     mu_arguments_text(tool, "--failover"), "quorum-device",
                     mu_arguments_text(tool, "--quorum-device"));
}

bool
mu_setup_init_match_settings(const json_t *settings, const struct mu_ringconf *conf,
                             struct mu_errbuf *err)
{
    const struct {
        const char *option;
        const char *value;
    } rows[] = {{"name", conf->cluster_name},
                {"failover", conf->pace.name ? conf->pace.name : "custom"},
                {"quorum-device", conf->device_host ? conf->device_host : "none"}};

    for (size_t i = 0; i < MU_COUNT(rows); i++) {
        const char *given = mu_field_text(settings, rows[i].option);

        if (given && strcmp(given, rows[i].value) != 0) {
            mu_errbuf_set(err,
                          "--%s is \"%s\", but the cluster has \"%s\"; specify that, or omit "
                          "the option",
                          rows[i].option, given, rows[i].value);
            return false;
        }
    }
    return true;
}

/* The node may have more links, which were added later. */
static bool
has_addresses(struct mu_tool *tool, const struct mu_ringconf_node *node, const char *text)
{
    char *rest = text ? mu_arena_strdup(&tool->arena, text) : NULL;

    for (size_t i = 0; rest && i < MU_RINGCONF_LINKS_COUNT_MAX; i++) {
        if (node->addresses[i] && strcmp(node->addresses[i], strsep(&rest, ",")) != 0) {
            return false;
        }
    }
    return !rest;
}

int
mu_setup_init_check_repeat(const struct mu_setup_machine *machine)
{
    struct mu_tool *tool = machine->tool;
    const struct mu_ringconf *conf = &machine->conf;
    json_auto_t *settings = mu_setup_init_pack_settings(tool);
    struct mu_errbuf err = {.text = "--address differs from its addresses; omit the option"};

    if (!mu_setup_init_match_settings(settings, conf, &err) ||
        !has_addresses(tool, mu_ringconf_find_node(conf, machine->name),
                       mu_arguments_text(tool, "--address"))) {
        return mu_tool_fail(tool,
                            "this machine is already a node of cluster \"%s\": %s; the settings "
                            "are in " MU_SETUP_CONF "; to create a new cluster, run \"muster "
                            "cluster destroy\" first",
                            conf->cluster_name, err.text);
    }
    if (!machine->files[1].before) {
        return mu_tool_fail(tool,
                            MU_SETUP_KEY " not found; copy it from another node of cluster "
                                         "\"%s\", or run \"muster cluster destroy\" before "
                                         "you create a new cluster",
                            conf->cluster_name);
    }
    return MU_TOOL_OK;
}

int
mu_setup_init_repeat(const struct mu_setup_machine *machine,
                     const struct mu_setup_self_fencing *choice)
{
    struct mu_tool *tool = machine->tool;
    json_auto_t *status = mu_setup_machine_daemon_status(tool);

    mu_output_format("This machine is already node %s of cluster \"%s\".\n", machine->name,
                     machine->conf.cluster_name);
    if (!status && !mu_setup_self_fencing_is_repeat(tool, choice)) {
        return mu_tool_fail(tool, "cannot apply the self-fencing options: musterd is not running; "
                                  "run \"muster cluster start\" first, or omit them");
    }
    if (!status) {
        mu_tool_warn(tool, "musterd is not running%s; to start it, run \"muster cluster start\"",
                     choice->is_wanted || choice->is_declined
                         ? ", so the self-fencing options were not compared with the configuration"
                         : "");
        return MU_TOOL_OK;
    }
    if (!mu_field_is_true(json_object_get(status, "cluster"), "quorate")) {
        mu_tool_warn(tool, "the cluster has no quorum; see \"muster status\"");
    }
    if (tool->is_dry_run) {
        mu_setup_self_fencing_preview(tool, choice, NULL);
        return MU_TOOL_OK;
    }
    return mu_setup_self_fencing_apply(tool, choice);
}

/* Checks the existing configuration: none, an example, this cluster, or a foreign one that must not
 * be changed. */
static int
existing_config_check(struct mu_tool *tool, struct init *init)
{
    int code;

    if (!mu_setup_machine_corosync_conf(&init->machine)) {
        return mu_setup_peers_check_none_running(tool);
    }
    if (!mu_setup_machine_is_node(&init->machine)) {
        init->is_example = true;
        return MU_TOOL_OK;
    }
    init->conf = init->machine.conf;
    init->is_again = true;
    code = mu_setup_machine_check_in_nodelist(&init->machine, &init->conf);
    return code ? code : mu_setup_init_check_repeat(&init->machine);
}

static int
quorum_device_check(struct mu_tool *tool, const char *host)
{
    const struct mu_ringconf_node node = {.name = "device", .id = 1, .addresses = {host}};
    struct mu_errbuf err;

    return mu_ringconf_check_node(&node, &err)
               ? mu_tool_usage(tool, "invalid value for --quorum-device: %s", err.text)
               : mu_setup_machine_check_qdevice(tool);
}

/* One qnetd distinguishes its clusters by their names alone, so the default name
 * is made unique. */
static const char *
name_prompt(struct mu_tool *tool, const char *uuid)
{
    const char *name = mu_text_make(&tool->arena, "muster-%.6s", uuid);
    char line[MU_NAME_SIZE_MAX];

    if (tool->is_yes || tool->is_dry_run || !isatty(STDIN_FILENO)) {
        mu_tool_say(tool, "Clusters that share a quorum device need unique "
                          "names; use --name to choose one.");
        return name;
    }
    mu_output_format("Cluster name (must be unique on the quorum device) [%s]: ", name);
    (void)fflush(stdout);
    if (!fgets(line, sizeof(line), stdin)) {
        return name;
    }
    line[strcspn(line, "\r\n")] = '\0';
    return *line ? mu_arena_strdup(&tool->arena, line) : name;
}

/* Gives the cluster a name and, in the format of pcs, a UUID. */
static int
name_and_uuid_make(struct mu_tool *tool, struct mu_ringconf *conf)
{
    const char *name = mu_arguments_text(tool, "--name");
    unsigned long long random[2];

    if (getrandom(random, sizeof(random), 0) != (ssize_t)sizeof(random)) {
        return mu_tool_fail(tool, "cannot generate random numbers for the UUID");
    }
    conf->cluster_uuid = mu_text_make(&tool->arena, "%016llx%016llx", random[0], random[1]);
    conf->cluster_name = name                ? name
                         : conf->device_host ? name_prompt(tool, conf->cluster_uuid)
                                             : "muster";
    if (!*conf->cluster_name || strpbrk(conf->cluster_name, "{}\r\n")) {
        return mu_tool_usage(tool, "invalid cluster name: it must not be empty "
                                   "or contain braces or line breaks");
    }
    return MU_TOOL_OK;
}

static int
profile_choose(struct mu_tool *tool, struct mu_token_profile *ret_profile)
{
    const char *failover = mu_arguments_text(tool, "--failover");

    return mu_token_profile_choose(failover ? failover : "normal", 0, ret_profile)
               ? MU_TOOL_OK
               : mu_error_invalid_value(tool, failover, "--failover", "fast, normal or patient");
}

int
mu_setup_init_read_settings(struct mu_tool *tool, struct mu_ringconf *ret_conf)
{
    const char *device = mu_arguments_text(tool, "--quorum-device");
    int code = device ? quorum_device_check(tool, device) : MU_TOOL_OK;

    *ret_conf = (struct mu_ringconf){.device_host = device};
    code = code ? code : profile_choose(tool, &ret_conf->pace);
    return code ? code : name_and_uuid_make(tool, ret_conf);
}

static int
corosync_conf_prepare(struct mu_tool *tool, struct init *init)
{
    int code = profile_choose(tool, &init->conf.pace);

    code = code ? code : existing_config_check(tool, init);
    if (code || init->is_again) {
        return code;
    }
    if (!init->address) {
        init->address = mu_setup_machine_address(tool);
    }
    if (!init->address) {
        return mu_tool_fail(tool, "this machine has no IP address that other "
                                  "nodes could reach; configure one first");
    }
    init->node = (struct mu_ringconf_node){.name = init->machine.name, .id = 1};
    code = mu_setup_parse_addresses(tool, init->address, &init->node);
    code = code ? code : mu_setup_init_read_settings(tool, &init->conf);
    init->conf.nodes = &init->node;
    init->conf.nodes_count = 1;
    return code;
}

static void
print_token_profile(const struct mu_ringconf *conf)
{
    uint32_t nodes = conf->nodes_count < 2 ? 2 : conf->nodes_count;
    uint32_t token_ms = mu_token_profile_token_ms(&conf->pace, nodes);

    if (conf->device_host) {
        mu_output_format("  failover %s: a node failure is detected after up "
                         "to %u ms, including the quorum device's timeout\n",
                         conf->pace.name, mu_token_profile_qdevice_detect_ms(&conf->pace, nodes));
        return;
    }
    mu_output_format("  failover %s: a node failure is detected after %u ms "
                     "(token timeout %u ms, consensus %u ms)\n",
                     conf->pace.name ? conf->pace.name : "custom",
                     mu_token_profile_detection_ms(&conf->pace, nodes), token_ms,
                     mu_token_profile_detection_ms(&conf->pace, nodes) - token_ms);
}

static void
print_plan(const struct init *init)
{
    if (init->is_again) {
        mu_output_format("This machine is already node %s of cluster \"%s\".\n", init->machine.name,
                         init->conf.cluster_name);
        mu_output_line("  enable and start corosync and musterd");
        mu_setup_self_fencing_preview(init->machine.tool, &init->self_fencing, NULL);
        return;
    }
    mu_output_format("Create cluster \"%s\" with this machine as its first "
                     "node:\n"
                     "  node %s, address %s\n",
                     init->conf.cluster_name, init->node.name, init->address);
    print_token_profile(&init->conf);
    if (mu_hypervisor_is_present()) {
        mu_output_format(
            "  this is a virtual machine: a snapshot or migration that pauses it for more than %s\n"
            "    can get it fenced; to allow more, run \"muster cluster max-pause TIME\" later\n",
            mu_seconds_format(&init->machine.tool->arena, init->conf.pace.token_ms));
    }
    if (init->conf.device_host) {
        mu_output_format("  use the quorum device on %s (the connection is not encrypted)\n",
                         init->conf.device_host);
    }
    mu_output_format("  %s %s, and write a new key to %s\n",
                     init->is_example ? "replace the example configuration in" : "write",
                     MU_SETUP_CONF, MU_SETUP_KEY);
    if (mu_setup_state_has_config(init->machine.tool)) {
        mu_output_format("  move the configuration and state of a previous "
                         "cluster to %s/retired\n",
                         mu_setup_state_directory(init->machine.tool));
    }
    mu_output_line("  enable and start corosync and musterd");
    mu_setup_self_fencing_preview(init->machine.tool, &init->self_fencing, &init->conf);
}

int
mu_setup_init_write_files(struct mu_setup_machine *machine, const struct mu_ringconf *conf)
{
    struct mu_tool *tool = machine->tool;
    const char *text = mu_ringconf_format(&tool->arena, conf, mu_setup_machine_is_container());
    unsigned char key[MU_SETUP_KEY_SIZE];
    int code = mu_setup_machine_read_authkey(machine, conf);

    if (getrandom(key, sizeof(key), 0) != (ssize_t)sizeof(key)) {
        return mu_tool_fail(tool, "cannot generate random numbers for the Corosync key");
    }
    machine->retires_state = true;
    code = code ? code : mu_setup_machine_write_config(machine, text, key, sizeof(key));
    explicit_bzero(key, sizeof(key));
    return code;
}

bool
mu_setup_init_store_config(struct mu_tool *tool)
{
    struct mu_ringconf conf;

    return mu_local_settings_read_corosync(tool, &conf) &&
           mu_setup_machine_run_program(
               (const char *[]){"muster", mu_setup_message_option(tool, "muster cluster init"),
                                "configure", "property",
                                mu_text_make(&tool->arena, "cluster-name=%s", conf.cluster_name),
                                NULL},
               true) == 0;
}

static int
cluster_create(struct mu_tool *tool, struct init *init)
{
    int code = init->is_again ? MU_TOOL_OK : mu_setup_init_write_files(&init->machine, &init->conf);

    if (!code && (!init->is_again || !mu_setup_machine_is_quorate(tool, init->machine.name))) {
        code = mu_setup_machine_start_services(&init->machine, init->machine.name);
    }
    /* From the first configuration on a node can leave in order. */
    if (!code && !mu_setup_state_has_config(tool) && !mu_setup_init_store_config(tool)) {
        code = mu_tool_fail(tool, "cannot store the initial configuration; see "
                                  "\"journalctl -u musterd\"");
    }
    if (code) {
        mu_setup_machine_undo(&init->machine);
    }
    return code;
}

/* Scripts rely on a running daemon after "init" without a secret. */
static bool
is_daemon_running(const struct mu_setup_machine *machine)
{
    json_auto_t *status = mu_setup_machine_daemon_status(machine->tool);

    return status || machine->services[MU_SETUP_SERVICES_COUNT - 1].was_active;
}

int
mu_setup_init_run(struct mu_tool *tool, int argc, char **argv)
{
    struct init init = {0};
    int code;

    init.address = mu_arguments_text(tool, "--address");
    mu_result_set_changed(tool, false);
    if (argc > 0) {
        return mu_error_unexpected_argument(tool, argv[0]);
    }
    if (mu_arguments_has(tool, "--secret-file")) {
        return mu_arguments_has(tool, "--nodes")
                   ? mu_setup_unattended_run(tool, mu_arguments_text(tool, "--nodes"))
                   : mu_tool_usage(tool, "--secret-file requires --nodes, so that a reinstalled "
                                         "machine finds its cluster; list all cluster nodes");
    }
    if (mu_arguments_has(tool, "--nodes") || mu_arguments_has(tool, "--remote")) {
        return mu_tool_usage(tool, "--nodes and --remote require --secret-file");
    }
    code = mu_setup_machine_inspect(tool, &init.machine);
    code = code ? code : mu_setup_remote_fail_if_set_up(tool);
    if (!code) {
        code = mu_setup_self_fencing_read_args(tool, &init.self_fencing);
    }
    if (!code) {
        code = corosync_conf_prepare(tool, &init);
    }
    if (code) {
        return code;
    }
    if (init.is_again && mu_setup_state_has_config(tool) && is_daemon_running(&init.machine)) {
        code = mu_setup_init_repeat(&init.machine, &init.self_fencing);
        mu_setup_admit_print(tool);
        return code;
    }
    print_plan(&init);
    if (tool->is_dry_run) {
        mu_result_set_changed(tool, true);
        return MU_TOOL_OK;
    }
    if (!init.is_again && mu_setup_confirm(tool, "Continue?")) {
        return MU_TOOL_USAGE;
    }
    code = cluster_create(tool, &init);
    if (!code) {
        mu_result_set_changed(tool, true);
        mu_output_format("Cluster \"%s\" is running and has quorum.\n", init.conf.cluster_name);
        code = mu_setup_self_fencing_apply(tool, &init.self_fencing);
    }
    return code ? code : mu_setup_admit_start(tool, 0);
}
