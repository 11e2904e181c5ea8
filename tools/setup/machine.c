/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/setup/machine.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/text.h"
#include "sys/spawn.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/client/client.h"
#include "tools/common/client/live.h"
#include "tools/common/host/local_settings.h"
#include "tools/setup/secret.h"
#include "tools/setup/setup.h"
#include "tools/setup/state.h"

enum {
    START_MS = 120000,
    ASK_MS = 5000,
    PAUSE_US = 200000,
    HOST_NAME_SIZE = 256,
};

static volatile sig_atomic_t is_interrupted;

static void
on_signal(int number)
{
    is_interrupted = number;
}

bool
mu_setup_machine_is_interrupted(void)
{
    return is_interrupted != 0;
}

void
mu_setup_machine_ignore_signals(void)
{
    (void)signal(SIGINT, SIG_IGN);
    (void)signal(SIGTERM, SIG_IGN);
    (void)signal(SIGHUP, SIG_IGN);
    is_interrupted = 0;
}

int
mu_setup_machine_run_program(const char *const *argv, bool is_quiet)
{
    const struct mu_spawn spawn = {.argv = argv,
                                   .options = {.stdin_fd = MU_SPAWN_NULL,
                                               .stdout_fd = MU_SPAWN_NULL,
                                               .stderr_fd = is_quiet ? MU_SPAWN_NULL : 0}};
    pid_t child = mu_spawn_start(&spawn, NULL);
    int status = 0;

    while (child > 0 && waitpid(child, &status, 0) < 0 && errno == EINTR) {
        (void)kill(child, SIGTERM); /* Terminate the child together with this process. */
    }
    return child < 0 ? 127 : mu_spawn_exit_status(status);
}

int
mu_setup_machine_run_interruptible(const char *const *argv)
{
    enum { SIGNALS_COUNT = 3 };
    static const int numbers[SIGNALS_COUNT] = {SIGINT, SIGTERM, SIGHUP};
    const struct sigaction action = {.sa_handler = on_signal};
    struct sigaction before[SIGNALS_COUNT] = {0};
    int code;

    for (size_t i = 0; i < SIGNALS_COUNT; i++) {
        if (sigaction(numbers[i], NULL, &before[i]) == 0 && before[i].sa_handler != SIG_IGN) {
            (void)sigaction(numbers[i], &action, NULL);
        }
    }
    code = mu_setup_machine_run_program(argv, false);
    for (size_t i = 0; i < SIGNALS_COUNT && !is_interrupted; i++) {
        (void)sigaction(numbers[i], &before[i], NULL);
    }
    return code;
}

bool
mu_setup_machine_systemctl(const char *verb, const char *unit)
{
    return mu_setup_machine_run_program((const char *[]){"systemctl", "-q", verb, unit, NULL},
                                        true) == 0;
}

static int
file_read(struct mu_tool *tool, const char *path, struct mu_setup_file *file)
{
    int error;

    *file = (struct mu_setup_file){.path = path};
    error = mu_tool_read_file(tool, path, &file->before, &file->size);
    return error && error != -ENOENT
               ? mu_tool_fail(tool, "cannot read \"%s\": %s", path, strerror(-error))
               : MU_TOOL_OK;
}

int
mu_setup_machine_read_authkey(struct mu_setup_machine *machine, const struct mu_ringconf *conf)
{
    return file_read(machine->tool, conf->key_path ? conf->key_path : MU_SETUP_KEY,
                     &machine->files[1]);
}

int
mu_setup_machine_inspect(struct mu_tool *tool, struct mu_setup_machine *ret_machine)
{
    static const char *const services[MU_SETUP_SERVICES_COUNT] = {"corosync", "corosync-qdevice",
                                                                  "musterd"};
    const struct sigaction action = {.sa_handler = on_signal};
    struct mu_setup_machine machine = {.tool = tool};
    char host[HOST_NAME_SIZE];

    if (geteuid() != 0) {
        return mu_tool_fail(tool, "permission denied: this command must be run "
                                  "as root");
    }
    if (gethostname(host, sizeof(host)) < 0) {
        return mu_tool_fail(tool, "cannot get the host name of this machine; "
                                  "set it with hostnamectl");
    }
    host[sizeof(host) - 1] = '\0';
    host[strcspn(host, ".")] = '\0';
    machine.name = mu_arena_strdup(&tool->arena, host);
    if (file_read(tool, MU_SETUP_CONF, &machine.files[0])) {
        return MU_TOOL_FAILED;
    }
    mu_ringconf_read(&tool->arena, machine.files[0].before ? machine.files[0].before : "",
                     &machine.conf);
    if (mu_setup_machine_read_authkey(&machine, &machine.conf)) {
        return MU_TOOL_FAILED;
    }
    for (size_t i = 0; i < MU_SETUP_SERVICES_COUNT; i++) {
        machine.services[i] = (struct mu_setup_service){
            .name = services[i],
            .was_enabled = mu_setup_machine_systemctl("is-enabled", services[i]),
            .was_active = mu_setup_machine_systemctl("is-active", services[i]),
        };
    }
    (void)sigaction(SIGINT, &action, NULL);
    (void)sigaction(SIGTERM, &action, NULL);
    (void)sigaction(SIGHUP, &action, NULL);
    *ret_machine = machine;
    return MU_TOOL_OK;
}

const char *
mu_setup_machine_corosync_conf(const struct mu_setup_machine *machine)
{
    return machine->files[0].before;
}

bool
mu_setup_machine_is_node(const struct mu_setup_machine *machine)
{
    return machine->files[0].before && !mu_ringconf_is_example(&machine->conf);
}

int
mu_setup_machine_check_in_nodelist(const struct mu_setup_machine *machine,
                                   const struct mu_ringconf *conf)
{
    return mu_ringconf_find_node(conf, machine->name)
               ? MU_TOOL_OK
               : mu_tool_fail(machine->tool,
                              MU_SETUP_CONF " defines cluster \"%s\", which does not include "
                                            "this machine (%s); if that cluster is no longer "
                                            "needed, run \"muster cluster destroy\" first",
                              conf->cluster_name, machine->name);
}

/* Returns the interface of the default route, or "". */
static void
default_route_interface(char name[IF_NAMESIZE])
{
    FILE *file = fopen("/proc/net/route", "re");
    char line[256];

    name[0] = '\0';
    while (file && fgets(line, sizeof(line), file)) {
        char *destination = line + strcspn(line, "\t");

        if (strncmp(destination, "\t00000000", 9) == 0) {
            *destination = '\0';
            mu_text_format(name, IF_NAMESIZE, "%s", line);
            break;
        }
    }
    if (file) {
        (void)fclose(file);
    }
}

/* How good an address is for others: 0 is of no use. */
static int
address_format_and_rank(const struct ifaddrs *one, const char *interface,
                        char text[INET6_ADDRSTRLEN])
{
    const struct sockaddr_in *four = (const void *)one->ifa_addr;
    const struct sockaddr_in6 *six = (const void *)one->ifa_addr;
    int more = strcmp(one->ifa_name, interface) == 0 ? 2 : 0;

    if (!one->ifa_addr || (one->ifa_flags & IFF_LOOPBACK) || !(one->ifa_flags & IFF_UP)) {
        return 0;
    }
    if (four->sin_family == AF_INET &&
        inet_ntop(AF_INET, &four->sin_addr, text, INET6_ADDRSTRLEN)) {
        return 2 + more;
    }
    return four->sin_family == AF_INET6 && !IN6_IS_ADDR_LINKLOCAL(&six->sin6_addr) &&
                   inet_ntop(AF_INET6, &six->sin6_addr, text, INET6_ADDRSTRLEN)
               ? 1 + more
               : 0;
}

const char *
mu_setup_machine_address(struct mu_tool *tool)
{
    char interface[IF_NAMESIZE];
    const char *best = NULL;
    struct ifaddrs *all = NULL;
    int best_worth = 0;

    default_route_interface(interface);
    if (getifaddrs(&all) < 0) {
        return NULL;
    }
    for (const struct ifaddrs *one = all; one; one = one->ifa_next) {
        char text[INET6_ADDRSTRLEN];
        int worth = address_format_and_rank(one, interface, text);

        if (worth > best_worth) {
            best = mu_arena_strdup(&tool->arena, text);
            best_worth = worth;
        }
    }
    freeifaddrs(all);
    return best;
}

bool
mu_setup_machine_has_address(const char *address)
{
    unsigned char wanted[sizeof(struct in6_addr)];
    int family = inet_pton(AF_INET, address, wanted) == 1    ? AF_INET
                 : inet_pton(AF_INET6, address, wanted) == 1 ? AF_INET6
                                                             : AF_UNSPEC;
    struct ifaddrs *all = NULL;
    bool is_found = family == AF_UNSPEC || getifaddrs(&all) < 0;

    for (const struct ifaddrs *one = all; one && !is_found; one = one->ifa_next) {
        const struct sockaddr_in *four = (const void *)one->ifa_addr;
        const struct sockaddr_in6 *six = (const void *)one->ifa_addr;

        if (one->ifa_addr && one->ifa_addr->sa_family == family) {
            is_found = family == AF_INET ? memcmp(&four->sin_addr, wanted, 4) == 0
                                         : memcmp(&six->sin6_addr, wanted, 16) == 0;
        }
    }
    freeifaddrs(all);
    return is_found;
}

bool
mu_setup_machine_is_container(void)
{
    return access("/run/systemd/container", F_OK) == 0;
}

static int
file_write(struct mu_setup_machine *machine, struct mu_setup_file *file, const char *data,
           size_t size)
{
    mode_t mode = file == &machine->files[1] ? 0400 : 0644;
    int error;

    if (file->before && file->size == size && memcmp(file->before, data, size) == 0) {
        return MU_TOOL_OK;
    }
    (void)mkdir("/etc/corosync", 0755);
    file->is_written = true;
    error = mu_tool_write_file(file->path, data, size);
    if (error || chmod(file->path, mode) < 0) {
        return mu_tool_fail(machine->tool, "cannot write \"%s\": %s", file->path,
                            strerror(error ? -error : errno));
    }
    return MU_TOOL_OK;
}

static int
previous_state_archive(struct mu_setup_machine *machine)
{
    struct mu_tool *tool = machine->tool;
    bool has_config = mu_setup_state_has_config(tool);

    if (!machine->retires_state || machine->is_retired) {
        return MU_TOOL_OK;
    }
    machine->is_started = true;
    mu_setup_admit_stop();
    machine->is_retired = !mu_setup_secret_disable(tool) && !mu_setup_state_stop_daemon(tool) &&
                          !mu_setup_state_archive(tool, &machine->retired);
    if (machine->retired && has_config) {
        mu_output_format("Moved the state of a previous cluster to %s\n", machine->retired);
    }
    return machine->is_retired ? MU_TOOL_OK : MU_TOOL_FAILED;
}

int
mu_setup_machine_write_config(struct mu_setup_machine *machine, const char *conf, const void *key,
                              size_t key_size)
{
    /* In this order, a crash cannot leave the new corosync.conf with an old state or key. */
    int code = previous_state_archive(machine);

    code = code || !key ? code : file_write(machine, &machine->files[1], key, key_size);
    return code ? code : file_write(machine, &machine->files[0], conf, strlen(conf));
}

json_t *
mu_setup_machine_daemon_status(struct mu_tool *tool)
{
    struct mu_client_answer answer = {.takes_refusal = true};
    struct mu_connection *ipc;
    int code;

    if (mu_connection_open(NULL, ASK_MS, &ipc, NULL)) {
        return NULL;
    }
    code = mu_client_ask_on(tool, ipc, json_pack("{s:s}", "request", "status"), ASK_MS, &answer);
    mu_connection_close(ipc);
    return code ? NULL : answer.result;
}

bool
mu_setup_machine_is_quorate(struct mu_tool *tool, const char *name)
{
    json_auto_t *status = mu_setup_machine_daemon_status(tool);
    const json_t *cluster = json_object_get(status, "cluster");

    return mu_field_text_equals(cluster, "local", name) && mu_field_is_true(cluster, "quorate");
}

bool
mu_setup_machine_has_resources(struct mu_tool *tool)
{
    json_auto_t *status = mu_setup_machine_daemon_status(tool);

    return json_array_size(json_object_get(status, "resources")) > 0;
}

int
mu_setup_machine_check_qdevice(struct mu_tool *tool)
{
    return access("/usr/sbin/corosync-qdevice", X_OK) == 0
               ? MU_TOOL_OK
               : mu_tool_fail(tool, "a quorum device requires corosync-qdevice "
                                    "on each node; install that package");
}

/* Rereads corosync.conf after it was written. */
static struct mu_ringconf
conf_read(struct mu_tool *tool)
{
    struct mu_ringconf conf = {0};

    (void)mu_local_settings_read_corosync(tool, &conf);
    return conf;
}

static bool
services_start(bool is_with_device)
{
    const char *device = is_with_device ? "corosync-qdevice" : NULL;

    return !mu_setup_machine_run_program(
               (const char *[]){"systemctl", "-q", "enable", "corosync", "musterd", device, NULL},
               true) &&
           !mu_setup_machine_run_program(
               (const char *[]){"systemctl", "restart", "corosync", "musterd", device, NULL},
               false);
}

const char *
mu_setup_machine_wait_nodes(const struct mu_setup_machine *machine, int64_t wait_ms)
{
    struct mu_tool *tool = machine->tool;
    int64_t end_ms = mu_tool_now_ms() + wait_ms;
    struct mu_ringconf conf = conf_read(tool);
    struct mu_text_buffer missing;

    for (;;) {
        json_t *status = mu_setup_machine_daemon_status(tool);

        mu_text_buffer_init(&missing, &tool->arena);
        for (uint32_t i = 0; i < conf.nodes_count; i++) {
            const char *name = conf.nodes[i].name;

            if (!mu_field_is_true(mu_live_node(status, name), "online")) {
                mu_text_buffer_add(&missing, "%s%s", missing.length ? ", " : "", name);
            }
        }
        json_decref(status);
        if (!missing.length || is_interrupted || mu_tool_now_ms() > end_ms) {
            return missing.length ? missing.data : "";
        }
        (void)usleep(PAUSE_US);
    }
}

int
mu_setup_machine_start_services(struct mu_setup_machine *machine, const char *name)
{
    struct mu_tool *tool = machine->tool;
    bool is_with_device = conf_read(tool).has_device;
    int64_t end_ms = mu_tool_now_ms() + mu_tool_timeout_ms(tool, START_MS);

    if (is_with_device && mu_setup_machine_check_qdevice(tool)) {
        return MU_TOOL_FAILED;
    }
    machine->is_started = true;
    if (previous_state_archive(machine)) {
        return MU_TOOL_FAILED;
    }
    if (!services_start(is_with_device)) {
        return mu_tool_fail(tool, is_interrupted ? "interrupted"
                                                 : "cannot start the cluster services; "
                                                   "see \"journalctl -u corosync -u "
                                                   "musterd\"");
    }
    while (name && !mu_setup_machine_is_quorate(tool, name)) {
        if (is_interrupted) {
            return mu_tool_fail(tool, "interrupted");
        }
        if (mu_tool_now_ms() > end_ms) {
            return mu_tool_fail(tool,
                                "timed out waiting for quorum on node \"%s\"; "
                                "see \"journalctl -u corosync -u musterd%s\"",
                                name, is_with_device ? " -u corosync-qdevice" : "");
        }
        (void)usleep(PAUSE_US);
    }
    return is_interrupted ? mu_tool_fail(tool, "interrupted") : MU_TOOL_OK;
}

void
mu_setup_machine_undo(struct mu_setup_machine *machine)
{
    bool is_changed = machine->is_started;

    mu_setup_machine_ignore_signals();
    /* Ours first: it needs the others. */
    for (int i = MU_SETUP_SERVICES_COUNT - 1; i >= 0 && is_changed; i--) {
        (void)mu_setup_machine_systemctl("stop", machine->services[i].name);
    }
    if (machine->is_retired) {
        mu_setup_state_unarchive(machine->tool, machine->retired);
    }
    for (size_t i = 0; i < MU_SETUP_FILES_COUNT; i++) {
        const struct mu_setup_file *file = &machine->files[i];

        if (file->is_written &&
            (file->before             ? mu_tool_write_file(file->path, file->before, file->size)
             : unlink(file->path) < 0 ? -errno
                                      : 0)) {
            mu_tool_warn(machine->tool,
                         "cannot restore \"%s\" to its previous "
                         "state",
                         file->path);
        }
    }
    for (size_t i = 0; i < MU_SETUP_SERVICES_COUNT && is_changed; i++) {
        const struct mu_setup_service *service = &machine->services[i];

        if (!service->was_enabled) {
            (void)mu_setup_machine_systemctl("disable", service->name);
        }
        if (service->was_active) {
            (void)mu_setup_machine_systemctl("restart", service->name);
        }
    }
    mu_tool_say(machine->tool, "All changes were rolled back; this machine is "
                               "as it was before.");
}
