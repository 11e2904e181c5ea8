/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Init: the first machine of a cluster. */
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#include "base/limits.h"
#include "base/text.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/output.h"
#include "tools/setup/machine.h"
#include "tools/setup/peers.h"
#include "tools/setup/remote.h"
#include "tools/setup/self_fencing.h"
#include "tools/setup/setup.h"
#include "tools/setup/state.h"

struct init {
    struct mu_setup_machine machine;
    struct mu_ringconf conf;
    struct mu_ringconf_node node;
    struct mu_setup_self_fencing self_fencing;
    const char *name;     /* As given, or null. */
    const char *failover; /* As given, or null. */
    const char *address;  /* As given, or null. */
    const char *device;   /* As given, or null. */
    bool is_again;        /* It is so already. */
    bool is_example;      /* There is a file, which no cluster uses. */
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

/* Checks the existing configuration: none, an example, this cluster, or a foreign one that must not
 * be changed. */
static int
existing_config_check(struct mu_tool *tool, struct init *init)
{
    const char *text = mu_setup_machine_corosync_conf(&init->machine);
    struct mu_ringconf found;
    int code;

    if (!text) {
        return mu_setup_peers_check_none_running(tool);
    }
    mu_ringconf_read(&tool->arena, text, &found);
    if (mu_ringconf_is_example(&found)) {
        init->is_example = true;
        return MU_TOOL_OK;
    }
    code = mu_setup_machine_check_in_nodelist(&init->machine, &found);
    if (code) {
        return code;
    }
    if ((init->name && strcmp(init->name, found.cluster_name) != 0) ||
        (init->address &&
         strcmp(init->address, mu_ringconf_find_node(&found, init->machine.name)->addresses[0]) !=
             0) ||
        (init->failover && found.pace.name && strcmp(init->failover, found.pace.name) != 0) ||
        (init->device && (!found.device_host || strcmp(init->device, found.device_host) != 0))) {
        return mu_tool_fail(tool,
                            "this machine is already a node of cluster \"%s\", "
                            "whose settings differ from those that you "
                            "specified; to change the settings, edit " MU_SETUP_CONF
                            " on all nodes and run "
                            "\"corosync-cfgtool -R\"; to create a new cluster, "
                            "run \"muster cluster destroy\" first",
                            found.cluster_name);
    }
    if (!init->machine.files[1].before) {
        return mu_tool_fail(tool,
                            MU_SETUP_KEY " not found; copy it from another node of cluster "
                                         "\"%s\", or run \"muster cluster destroy\" before "
                                         "you create a new cluster",
                            found.cluster_name);
    }
    init->conf = found;
    init->is_again = true;
    return MU_TOOL_OK;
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
name_and_uuid_make(struct mu_tool *tool, struct init *init)
{
    struct mu_ringconf *conf = &init->conf;
    unsigned long long random[2];

    if (getrandom(random, sizeof(random), 0) != (ssize_t)sizeof(random)) {
        return mu_tool_fail(tool, "cannot generate random numbers for the UUID");
    }
    conf->cluster_uuid = mu_text_make(&tool->arena, "%016llx%016llx", random[0], random[1]);
    conf->cluster_name = init->name     ? init->name
                         : init->device ? name_prompt(tool, conf->cluster_uuid)
                                        : "muster";
    if (!*conf->cluster_name || strpbrk(conf->cluster_name, "{}\r\n")) {
        return mu_tool_usage(tool, "invalid cluster name: it must not be empty "
                                   "or contain braces or line breaks");
    }
    return mu_setup_machine_read_authkey(&init->machine, conf);
}

static int
corosync_conf_prepare(struct mu_tool *tool, struct init *init)
{
    struct mu_token_profile profile;
    int code;

    if (!mu_token_profile_choose(init->failover ? init->failover : "normal", 0, &profile)) {
        return mu_tool_usage(tool,
                             "invalid value \"%s\" for --failover: "
                             "expected fast, normal or patient",
                             init->failover);
    }
    code = existing_config_check(tool, init);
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
    if (init->device) {
        code = quorum_device_check(tool, init->device);
        if (code) {
            return code;
        }
    }
    init->node = (struct mu_ringconf_node){.name = init->machine.name, .id = 1};
    code = mu_setup_parse_addresses(tool, init->address, &init->node);
    init->conf = (struct mu_ringconf){
        .nodes = &init->node,
        .nodes_count = 1,
        .pace = profile,
        .device_host = init->device,
    };
    return code ? code : name_and_uuid_make(tool, init);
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
        mu_setup_self_fencing_preview(init->machine.tool, &init->self_fencing, NULL);
        return;
    }
    mu_output_format("Create cluster \"%s\" with this machine as its first "
                     "node:\n"
                     "  node %s, address %s\n",
                     init->conf.cluster_name, init->node.name, init->address);
    print_token_profile(&init->conf);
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

static int
cluster_create(struct mu_tool *tool, struct init *init)
{
    unsigned char key[MU_SETUP_KEY_SIZE];
    int code = MU_TOOL_OK;

    if (!init->is_again) {
        if (getrandom(key, sizeof(key), 0) != (ssize_t)sizeof(key)) {
            return mu_tool_fail(tool, "cannot generate random numbers for the "
                                      "Corosync key");
        }
        code = mu_setup_machine_write_config(
            &init->machine,
            mu_ringconf_format(&tool->arena, &init->conf, mu_setup_machine_is_container()), key,
            sizeof(key));
        explicit_bzero(key, sizeof(key));
    }
    init->machine.retires_state = !init->is_again;
    if (!code && (!init->is_again || !mu_setup_machine_is_quorate(tool, init->machine.name))) {
        code = mu_setup_machine_start_services(&init->machine, init->machine.name);
    }
    /* From the first configuration on a node can leave in order. */
    if (!code && !init->is_again &&
        mu_setup_machine_run_program(
            (const char *[]){"muster", mu_setup_message_option(tool, "muster cluster init"),
                             "configure", "property",
                             mu_text_make(&tool->arena, "cluster-name=%s", init->conf.cluster_name),
                             NULL},
            true)) {
        code = mu_tool_fail(tool, "cannot store the initial configuration; see "
                                  "\"journalctl -u musterd\"");
    }
    if (code) {
        mu_setup_machine_undo(&init->machine);
    }
    return code;
}

int
mu_setup_init_run(struct mu_tool *tool, int argc, char **argv)
{
    struct init init = {0};
    int code;

    init.name = mu_arguments_text(tool, "--name");
    init.address = mu_arguments_text(tool, "--address");
    init.failover = mu_arguments_text(tool, "--failover");
    init.device = mu_arguments_text(tool, "--quorum-device");
    if (argc > 0) {
        return mu_error_unexpected_argument(tool, argv[0]);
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
    print_plan(&init);
    if (tool->is_dry_run) {
        return MU_TOOL_OK;
    }
    if (!init.is_again && mu_setup_confirm(tool, "Continue?")) {
        return MU_TOOL_USAGE;
    }
    code = cluster_create(tool, &init);
    if (!code) {
        mu_output_format("Cluster \"%s\" is running and has quorum.\n", init.conf.cluster_name);
        code = mu_setup_self_fencing_apply(tool, &init.self_fencing);
    }
    return code ? code : mu_setup_admit_start(tool, 0);
}
