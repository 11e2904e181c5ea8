/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Restore: makes a machine a node of the cluster in a backup, and loads the
 * configuration once all nodes are there. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "doc/doc.h"
#include "model/config.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/config/xml.h"
#include "tools/setup/archive.h"
#include "tools/setup/backup.h"
#include "tools/setup/machine.h"
#include "tools/setup/peers.h"
#include "tools/setup/remote.h"
#include "tools/setup/setup.h"

enum { NODES_MS = 15000 };

struct restore {
    struct mu_setup_machine machine;
    struct mu_setup_archive archive;
    const char *path;
    const struct mu_setup_archive_file *cib;
    const struct mu_setup_archive_file *conf_file;
    const struct mu_setup_archive_file *key; /* Null: the cluster has none. */
    struct mu_ringconf conf;                 /* Of the backup. */
    bool is_node;                            /* The machine has a corosync.conf of that cluster. */
    MU_VEC(const char *) created;            /* Secrets and their directories, in order. */
};

static int
cib_check(struct mu_tool *tool, const struct mu_setup_archive_file *cib, struct mu_errbuf *err)
{
    const struct mu_config *config;
    MU_XML_AUTO struct mu_doc *doc = NULL;
    int error = mu_doc_parse(mu_tool_span(cib->data, cib->size), &doc, err);

    if (!error) {
        error = mu_config_read(&tool->arena, doc, MU_CONFIG_STRICT, &config, err);
    }
    return error;
}

static int
backup_read(struct mu_tool *tool, struct restore *restore)
{
    const struct mu_setup_archive *archive = &restore->archive;
    struct mu_errbuf err = {0};
    char *bytes;
    size_t size;
    int error = mu_tool_read_file(tool, restore->path, &bytes, &size);

    if (error) {
        (void)mu_tool_fail(tool, "cannot read \"%s\": %s", restore->path, strerror(-error));
        return MU_TOOL_FAILED;
    }
    if (mu_setup_archive_unpack(&tool->arena, bytes, size, &restore->archive, &err)) {
        (void)mu_tool_fail(tool, "invalid backup \"%s\": %s", restore->path, err.text);
        return MU_TOOL_FAILED;
    }
    restore->cib = mu_setup_archive_find(archive, MU_SETUP_BACKUP_CIB);
    restore->conf_file = mu_setup_archive_find(archive, MU_SETUP_BACKUP_CONF);
    restore->key = mu_setup_archive_find(archive, MU_SETUP_BACKUP_KEY);
    if (!restore->cib || !restore->conf_file) {
        (void)mu_tool_fail(tool, "invalid backup \"%s\": %s is missing", restore->path,
                           restore->cib ? MU_SETUP_BACKUP_CONF : MU_SETUP_BACKUP_CIB);
        return MU_TOOL_FAILED;
    }
    mu_ringconf_read(&tool->arena, restore->conf_file->data, &restore->conf);
    return cib_check(tool, restore->cib, &err)
               ? mu_tool_fail_errbuf(tool, MU_SETUP_BACKUP_CIB, &err)
               : MU_TOOL_OK;
}

/* Without a UUID the key distinguishes two clusters of the same name. */
static bool
is_same_cluster(const struct restore *restore)
{
    const struct mu_ringconf *here = &restore->machine.conf;
    const struct mu_setup_file *own = &restore->machine.files[1];
    const struct mu_setup_archive_file *key = restore->key;

    if (!mu_setup_machine_corosync_conf(&restore->machine) ||
        !mu_text_equal_or_null(here->cluster_name, restore->conf.cluster_name)) {
        return false;
    }
    if (here->cluster_uuid && restore->conf.cluster_uuid) {
        return strcmp(here->cluster_uuid, restore->conf.cluster_uuid) == 0;
    }
    return !key || !own->before ||
           (key->size == own->size && memcmp(key->data, own->before, key->size) == 0);
}

static int
machine_check(struct mu_tool *tool, struct restore *restore)
{
    struct mu_setup_machine *machine = &restore->machine;
    const struct mu_ringconf *here = &machine->conf;
    const struct mu_ringconf *saved = &restore->conf;
    const struct mu_ringconf_node *node = mu_setup_peers_find_local_node(saved);

    restore->is_node = is_same_cluster(restore);
    if (restore->is_node) {
        return MU_TOOL_OK;
    }
    if (!mu_ringconf_is_example(here)) {
        return mu_tool_fail(
            tool,
            "this machine is a node of cluster \"%s\", which "
            "is not the cluster in the backup; run \"muster "
            "cluster destroy\" first%s",
            here->cluster_name,
            (!here->cluster_uuid || !saved->cluster_uuid) &&
                    mu_text_equal_or_null(here->cluster_name, saved->cluster_name)
                ? ", unless only its key was rotated since: then load cib.xml from the backup with \"muster configure load\""
                : "");
    }
    if (!node || !node->addresses[0] || !mu_setup_machine_has_address(node->addresses[0])) {
        return mu_tool_fail(tool,
                            "the backup has no node with the name and address "
                            "of this machine (%s); to restore only the "
                            "resources, load cib.xml from the backup with "
                            "\"muster configure load\"",
                            machine->name);
    }
    return mu_setup_remote_fail_if_set_up(tool) || mu_setup_peers_check_none_running(tool)
               ? MU_TOOL_FAILED
               : mu_setup_machine_read_authkey(machine, saved);
}

static void
plan_print(const struct restore *restore)
{
    const char *conf = mu_setup_machine_corosync_conf(&restore->machine);

    mu_output_format("Restore the cluster \"%s\":\n", restore->conf.cluster_name);
    if (restore->is_node) {
        mu_output_format(
            "  this machine is already a node of that cluster, "
            "and keeps its corosync.conf%s and key\n"
            "  replace the cluster configuration with the one in "
            "the backup\n",
            strcmp(conf, restore->conf_file->data) == 0 ? "" : " (which differs from the backup)");
        return;
    }
    mu_output_line("  write corosync.conf and the keys, and archive any leftover state\n"
                   "  enable and start corosync and musterd\n"
                   "  load the configuration when all nodes are online, unless the "
                   "cluster already has resources\n"
                   "If the cluster is still running on machines that this machine cannot "
                   "reach, its resources will run twice. A running cluster admits this machine "
                   "when the previous machine of this node has shut down or was fenced.");
}

static int
secret_write(struct mu_tool *tool, struct restore *restore, char *path,
             const struct mu_setup_archive_file *file)
{
    int error;

    for (char *at = strchr(path + 1, '/'); at; at = strchr(at + 1, '/')) {
        *at = '\0';
        if (mkdir(path, 0700) == 0) {
            *mu_vec_add(&tool->arena, &restore->created) = mu_arena_strdup(&tool->arena, path);
        }
        *at = '/';
    }
    error = mu_tool_write_file(path, file->data, file->size);
    if (error) {
        return mu_error_file(tool, "write", path, error);
    }
    *mu_vec_add(&tool->arena, &restore->created) = path;
    return MU_TOOL_OK;
}

static void
secrets_remove(struct mu_tool *tool, struct restore *restore)
{
    while (restore->created.count > 0) {
        const char *path = restore->created.items[--restore->created.count];

        if (remove(path) < 0 && errno != ENOTEMPTY) {
            mu_tool_warn(tool, "cannot delete \"%s\": %s", path, strerror(errno));
        }
    }
}

/* Files that exist stay: they may be newer than the backup. */
static int
secrets_write(struct mu_tool *tool, struct restore *restore)
{
    const struct mu_setup_archive *archive = &restore->archive;
    int code = MU_TOOL_OK;

    for (size_t i = 0; i < archive->files.count; i++) {
        const struct mu_setup_archive_file *file = &archive->files.items[i];

        for (const struct mu_setup_backup_directory *directory = mu_setup_backup_directories;
             directory->member && !code; directory++) {
            size_t length = strlen(directory->member);
            char *path =
                strncmp(file->name, directory->member, length) == 0
                    ? mu_text_make(&tool->arena, "%s%s", directory->path, file->name + length)
                    : NULL;

            if (path && access(path, F_OK) < 0) {
                code = secret_write(tool, restore, path, file);
            }
        }
    }
    return code;
}

static int
node_start(struct mu_tool *tool, struct restore *restore)
{
    struct mu_setup_machine *machine = &restore->machine;
    const struct mu_setup_archive_file *key =
        restore->is_node && machine->files[1].before ? NULL : restore->key;
    json_t *status = mu_setup_machine_daemon_status(tool);
    bool is_running = restore->is_node && status;
    int code = secrets_write(tool, restore);

    json_decref(status);
    if (code) {
        secrets_remove(tool, restore);
        return code;
    }
    machine->retires_state = !restore->is_node;
    code = mu_setup_machine_write_config(machine,
                                         restore->is_node ? mu_setup_machine_corosync_conf(machine)
                                                          : restore->conf_file->data,
                                         key ? key->data : NULL, key ? key->size : 0);
    if (!code && !is_running) {
        code = mu_setup_machine_start_services(machine, NULL);
    }
    if (code) {
        mu_setup_machine_undo(machine);
        secrets_remove(tool, restore);
    }
    return code;
}

/* The warnings about a part of the configuration would not be true of the whole. */
static bool
xml_load(struct mu_tool *tool, const struct restore *restore, const char *xml, size_t size,
         bool is_part)
{
    char path[] = "/run/muster/restore.XXXXXX";
    const char *message = mu_setup_message_option(
        tool, mu_text_make(&tool->arena, "restored from %s", restore->path));
    static const char *const options[] = {"--replace-all", "--replace-overrides", "--keep-unknown"};
    const char *argv[11] = {"muster", "--force", message, "configure", "load", "replace", path};
    size_t count = 7;
    int fd = mkstemp(path);
    int rc;

    for (size_t i = 0; i < sizeof(options) / sizeof(options[0]); i++) {
        if (mu_arguments_has(tool, options[i])) {
            argv[count++] = options[i];
        }
    }
    rc = fd < 0 || close(fd) < 0 || mu_tool_write_file(path, xml, size) ||
         setenv("MUSTER_RESTORE", tool->is_forced ? "force" : "1", 1) < 0 ||
         mu_setup_machine_run_program(argv, is_part);
    (void)unlink(path);
    return rc == 0;
}

static int
configuration_load(struct mu_tool *tool, const struct restore *restore)
{
    const char *connections =
        mu_setup_remote_connections_cib(tool, mu_tool_span(restore->cib->data, restore->cib->size));
    bool is_loaded =
        !connections || xml_load(tool, restore, connections, strlen(connections), true);

    if (is_loaded && connections && mu_setup_remote_wait_online(tool)) {
        return MU_TOOL_FAILED;
    }
    if (!is_loaded || !xml_load(tool, restore, restore->cib->data, restore->cib->size, false)) {
        return mu_tool_fail(tool, "cannot load the configuration; see the messages above and "
                                  "\"muster status\", then run this command again");
    }
    mu_output_line("The configuration is restored.");
    return MU_TOOL_OK;
}

/* A configuration with fence devices would fence the nodes that are still being
 * restored. */
static int
nodes_wait_and_load(struct mu_tool *tool, struct restore *restore)
{
    const char *missing =
        mu_setup_machine_wait_nodes(&restore->machine, mu_tool_timeout_ms(tool, NODES_MS));

    if (mu_setup_machine_is_interrupted()) {
        return mu_tool_fail(tool, "interrupted: this node is running, but the "
                                  "configuration was not loaded; run this "
                                  "command again");
    }
    if (!restore->is_node && mu_setup_machine_has_resources(tool)) {
        mu_output_line("This node has joined the running cluster, which keeps "
                       "its current configuration. To replace that "
                       "configuration with the backup, run this command again.");
        return MU_TOOL_OK;
    }
    if (*missing && !restore->is_node) {
        mu_output_format("This node is restored. The configuration will be "
                         "loaded when the last node is restored; not online "
                         "yet: %s.\n"
                         "Run this command on the other nodes. If a node is "
                         "permanently lost, run this command again on this "
                         "node with --force --keep-unknown.\n",
                         missing);
        return MU_TOOL_OK;
    }
    if (*missing && !tool->is_forced) {
        return mu_tool_fail(tool,
                            "cannot load the configuration while nodes are "
                            "offline: %s; restore or start those nodes, or use "
                            "--force --keep-unknown, after which the cluster might "
                            "fence the offline nodes",
                            missing);
    }
    return configuration_load(tool, restore);
}

int
mu_setup_restore_run(struct mu_tool *tool, int argc, char **argv)
{
    struct restore restore = {.path = argv[0]};
    int code = argc == 1 ? mu_setup_machine_inspect(tool, &restore.machine)
                         : mu_tool_usage(tool, "expected one argument: FILE");

    if (!code) {
        code = backup_read(tool, &restore);
    }
    if (!code) {
        code = machine_check(tool, &restore);
    }
    if (code) {
        return code;
    }
    plan_print(&restore);
    if (tool->is_dry_run) {
        return MU_TOOL_OK;
    }
    code = mu_setup_confirm(tool, "Restore?");
    if (!code) {
        code = node_start(tool, &restore);
    }
    if (!code) {
        code = nodes_wait_and_load(tool, &restore);
    }
    /* A node that this command has started keeps running, and needs them. */
    if (code && !restore.machine.is_started) {
        secrets_remove(tool, &restore);
    }
    return code;
}
