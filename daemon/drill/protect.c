/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs one step of "muster protect" or "muster unprotect" on this node. Every step can be repeated.
 * drill/takeover.h describes the reply to "inspect"; the others reply {} or {"error", "option"}. */

#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/array.h"
#include "daemon/drill/inventory.h"
#include "daemon/exec/agent_health.h"
#include "daemon/exec/agent_unit.h"
#include "model/health_check.h"
#include "model/names.h"
#include "ring/ringconf.h"
#include "sys/clock.h"
#include "sys/file_io.h"
#include "sys/neighbor.h"

enum { PROBES_COUNT = 3, PROBE_MS = 100, REPLY_SIZE_MAX = 1 << 20, ORDER_DEPTH_MAX = 4 };

static const char drop_in_directory[] = "/run/systemd/system";

struct step {
    struct mu_inventory *inventory;
    struct mu_arena *arena;
    const char *unit; /* Empty: none. */
    json_t *params;   /* Of ocf:muster:ip. */
    struct mu_ip ip;
    json_t *reply;
};

MU_PRINTF(3, 4)
static void
step_fail(struct step *step, const char *option, const char *format, ...)
{
    const char *text;
    va_list args;

    va_start(args, format);
    text = mu_text_vmake(step->arena, format, args);
    va_end(args);
    mu_drill_set_text(step->reply, "error", mu_text_clean(step->arena, text, MU_TEXT_LINE));
    mu_drill_set_text(step->reply, "option", option);
}

/* Returns as mu_spawn_capture(). '*ret_line' is the last line of the output and the errors. */
static int
program_run(struct step *step, struct mu_spawn spawn, const char **ret_line)
{
    char *output;
    int status;

    spawn.options.stderr_fd = STDOUT_FILENO;
    status = mu_inventory_run_program(step->inventory, spawn, &output);
    if (status < 0) {
        *ret_line = status == -ETIMEDOUT ? "timed out" : strerror(-status);
        return status;
    }
    *ret_line = mu_text_make(step->arena, "exit status %d", mu_spawn_exit_status(status));
    for (const char *line; (line = strsep(&output, "\n"));) {
        *ret_line = *line ? line : *ret_line;
    }
    return status;
}

/* 'argument' may be null. */
static void
systemctl_run(struct step *step, const char *verb, const char *argument)
{
    const char *const argv[] = {"systemctl", verb, "--", argument, NULL};
    const char *line;

    if (program_run(step, (struct mu_spawn){.argv = argv}, &line) != 0) {
        step_fail(step, NULL, "\"systemctl %s\" failed for unit \"%s\": %s", verb, step->unit,
                  line);
    }
}

static bool
unit_has_state(struct step *step, const char *verb, const char *unit, const char *state)
{
    const char *const argv[] = {"systemctl", verb, "--", unit, NULL};
    const char *line;

    return program_run(step, (struct mu_spawn){.argv = argv}, &line) == 0 &&
           mu_text_equal(line, state);
}

/* systemd applies a timeout to each command anew, and a service that notifies can extend it. */
static bool
can_exceed_timeouts(const json_t *all)
{
    static const char *const extras[] = {"ExecCondition", "ExecStartPre", "ExecStartPost",
                                         "ExecStopPost"};

    return !mu_drill_field_equals(all, "NotifyAccess", "none") ||
           strchr(mu_drill_get_text(all, "ExecStart"), '\n') ||
           strchr(mu_drill_get_text(all, "ExecStop"), '\n') ||
           MU_ANY(name, extras, MU_COUNT(extras), *mu_drill_get_text(all, *name) != '\0');
}

/* Returns the properties that the command needs as a new object, or null after a failure. */
static json_t *
properties_read(struct step *step)
{
    char *names = mu_arena_strdup(
        step->arena,
        "Id LoadState ActiveState SubState Transient Type RemainAfterExit KillMode SendSIGKILL "
        "TimeoutStartUSec TimeoutStopUSec TriggeredBy Triggers RequiredBy WantedBy BoundBy "
        "UpheldBy ConsistsOf Before After NRestarts FragmentPath Accept RefuseManualStart "
        "RefuseManualStop");
    json_auto_t *all = NULL;
    json_t *properties;

    if (!mu_agent_unit_is_systemd_here()) {
        return json_pack("{s:s}", "LoadState", "not-found");
    }
    all = mu_inventory_read_unit(step->inventory, step->unit);
    if (!all) {
        step_fail(step, NULL, "systemd does not respond");
        return NULL;
    }
    properties = json_object();
    for (const char *name; (name = strsep(&names, " "));) {
        mu_drill_set_text(properties, name, mu_drill_get_text(all, name));
    }
    mu_field_set(properties, "can_exceed_timeouts", json_boolean(can_exceed_timeouts(all)));
    return properties;
}

/* 'text' is like "1min 30.500000s". Returns 0 for "infinity". */
static json_t *
timeout_parse(struct mu_arena *arena, const char *text)
{
    char *rest = mu_arena_strdup(arena, text);
    int64_t sum_ms = 0;

    for (const char *part; (part = strsep(&rest, " "));) {
        char *unit;
        double number = strtod(part, &unit);
        int64_t ms;

        if (!*unit || mu_text_parse_user_duration(mu_text_make(arena, "1%s", unit), &ms) < 0) {
            return json_integer(0);
        }
        sum_ms += (int64_t)(number * (double)ms);
    }
    return json_integer(sum_ms);
}

static bool
has_dependency_link(struct step *step, const char *directory, const char *user)
{
    static const char *const kinds[] = {"wants", "requires", "upholds"};

    return MU_ANY(
        kind, kinds, MU_COUNT(kinds),
        faccessat(AT_FDCWD,
                  mu_text_make(step->arena, "%s/%s.%s/%s", directory, user, *kind, step->unit),
                  F_OK, AT_SYMLINK_NOFOLLOW) == 0);
}

/* Returns whether "systemctl disable" ends the dependency of 'user' on the enabled unit. The boot
 * targets also get it by an alias such as default.target, or from the links of an init script. */
static bool
is_enablement(struct step *step, const char *user)
{
    return !has_dependency_link(step, "/lib/systemd/system", user) &&
           !has_dependency_link(step, "/usr/lib/systemd/system", user) &&
           (has_dependency_link(step, "/etc/systemd/system", user) ||
            mu_names_is_among(user, "multi-user.target graphical.target"));
}

/* Returns the units that would start the unit even if it is disabled, or null. */
static const char *
starters_find(struct step *step, const json_t *facts)
{
    static const char *const names[] = {"RequiredBy", "BoundBy", "UpheldBy", "WantedBy"};
    const char *found = NULL;

    for (size_t i = 0; i < MU_COUNT(names); i++) {
        char *users = mu_arena_strdup(step->arena, mu_drill_get_text(facts, names[i]));

        for (const char *one; (one = strsep(&users, " ")) && *one;) {
            if (!mu_field_is_true(facts, "enabled") || !is_enablement(step, one)) {
                found = found ? mu_text_make(step->arena, "%s %s", found, one) : one;
            }
        }
    }
    return found;
}

/* Default dependencies and the cluster's drop-in say nothing about what a service needs. */
static bool
conveys_order(const char *unit)
{
    const char *suffix = strrchr(unit, '.');

    return suffix && mu_names_is_among(suffix, ".service .target") &&
           strncmp(unit, "systemd-", strlen("systemd-")) != 0 &&
           !mu_names_is_among(
               unit, "sysinit.target basic.target sockets.target timers.target paths.target "
                     "shutdown.target musterd.service muster-remoted.service");
}

/* Returns the units that a breadth-first search reaches by 'property', which is Before or After. */
static const char *
order_follow(struct step *step, const json_t *facts, const char *property)
{
    const char *const command[] = {"systemctl", "show", "--value", "-p", property, "--"};
    char *names = mu_arena_strdup(step->arena, mu_drill_get_text(facts, property));
    const char *found = step->unit;

    for (int depth = 1;; depth++) {
        MU_VEC(const char *) argv = {0};

        for (size_t i = 0; i < MU_COUNT(command); i++) {
            *mu_vec_add(step->arena, &argv) = command[i];
        }
        for (const char *name; (name = strsep(&names, " \n"));) {
            if (conveys_order(name) && !mu_names_is_among(name, found)) {
                found = mu_text_make(step->arena, "%s %s", found, name);
                *mu_vec_add(step->arena, &argv) = name;
            }
        }
        if (argv.count == MU_COUNT(command) || depth == ORDER_DEPTH_MAX) {
            return found;
        }
        *mu_vec_add(step->arena, &argv) = NULL;
        if (mu_inventory_run_program(step->inventory, (struct mu_spawn){.argv = argv.items},
                                     &names) != 0) {
            return found;
        }
    }
}

/* Returns the service of a timer or path unit if it is running, or null. */
static const char *
running_job_find(struct step *step, const json_t *facts)
{
    const char *name = mu_drill_get_text(facts, "Triggers");
    const bool has_job = *name && !mu_text_equal_or_null(strrchr(step->unit, '.'), ".socket");
    json_auto_t *job = has_job ? mu_inventory_read_unit(step->inventory, name) : NULL;

    return job && !mu_names_is_among(mu_drill_get_text(job, "ActiveState"), "inactive failed")
               ? name
               : NULL;
}

static void
unit_inspect(struct step *step)
{
    json_t *facts = properties_read(step);
    char *triggers = mu_arena_strdup(step->arena, mu_drill_get_text(facts, "TriggeredBy"));

    mu_field_set(step->reply, "unit", facts);
    if (!mu_drill_field_equals(facts, "LoadState", "loaded")) {
        return;
    }
    /* Unlike UnitFileState, this also covers init scripts. */
    mu_field_set(facts, "enabled",
                 json_boolean(unit_has_state(step, "is-enabled", step->unit, "enabled")));
    mu_field_set(facts, "can_be_exclusive", json_true());
    mu_drill_set_text(facts, "starter", starters_find(step, facts));
    mu_drill_set_text(facts, "earlier", order_follow(step, facts, "After"));
    mu_drill_set_text(facts, "later", order_follow(step, facts, "Before"));
    mu_drill_set_text(facts, "running_job", running_job_find(step, facts));
    mu_field_set(facts, "start_ms",
                 timeout_parse(step->arena, mu_drill_get_text(facts, "TimeoutStartUSec")));
    mu_field_set(facts, "stop_ms",
                 timeout_parse(step->arena, mu_drill_get_text(facts, "TimeoutStopUSec")));
    for (const char *one; (one = strsep(&triggers, " ")) && *one;) {
        if (unit_has_state(step, "is-active", one, "active") ||
            unit_has_state(step, "is-enabled", one, "enabled")) {
            mu_drill_set_text(facts, "trigger", one);
        }
    }
}

/* Returns the exit status of ocf:muster:ip, or a negative number. */
static int
agent_run(struct step *step, const char *action, const char **ret_reason)
{
    static const char marker[] = "ocf-exit-reason:";
    const char *root = mu_drill_get_text(json_object_get(step->inventory->task, "host"), "ocf");
    const char *const argv[] = {mu_text_make(step->arena, "%s/resource.d/muster/ip", root), action,
                                NULL};
    char **envp = mu_arena_new(step->arena, char *, json_object_size(step->params) + 1);
    size_t count = 0;
    const char *name;
    json_t *value;
    int status;

    json_object_foreach(step->params, name, value)
    {
        envp[count++] = mu_text_make(step->arena, "OCF_RESKEY_%s=%s", name,
                                     mu_drill_get_text(step->params, name));
    }
    status = program_run(step, (struct mu_spawn){.argv = argv, .envp = envp}, ret_reason);
    if (status < 0) {
        *ret_reason = mu_text_make(step->arena, "cannot run %s: %s", argv[0], *ret_reason);
    } else if (strncmp(*ret_reason, marker, strlen(marker)) == 0) {
        *ret_reason += strlen(marker);
    }
    return mu_spawn_exit_status(status);
}

static bool
network_read(struct step *step, struct mu_netlink_state *state)
{
    int error = mu_netlink_read(step->arena, MU_NETLINK_ALL, state);

    if (error < 0) {
        step_fail(step, NULL, "cannot list the interfaces: %s", strerror(-error));
    }
    return error >= 0;
}

static const struct mu_netlink_link *
link_choose(const struct step *step, const struct mu_netlink_state *state)
{
    unsigned prefix = mu_ip_parse_prefix(&step->ip, mu_field_text(step->params, "cidr_netmask"));

    return mu_netlink_choose(state, &step->ip, mu_field_text(step->params, "nic"), prefix).link;
}

/* A link of Corosync can use a secondary address, which the agent would take over. */
static bool
is_corosync_address(struct step *step)
{
    char *rest = mu_inventory_read_file(step->inventory, "/etc/corosync/corosync.conf", NULL);
    struct mu_ip ip;

    for (const char *token; (token = strsep(&rest, " \t\n"));) {
        if (mu_ip_parse(token, &ip) && mu_ip_equal(&ip, &step->ip)) {
            return true;
        }
    }
    return false;
}

static void
address_inspect(struct step *step, const struct mu_netlink_state *state)
{
    const struct mu_netlink_address *found = mu_netlink_find_address(state, 0, &step->ip);
    const struct mu_netlink_link *link = link_choose(step, state);
    const char *fault;
    int rc = agent_run(step, "validate-all", &fault);

    if (rc == MU_RC_OK && found && is_corosync_address(step)) {
        rc = MU_RC_NOT_CONFIGURED;
        fault = "Corosync uses the address; choose an unused address";
    } else if (rc == MU_RC_NOT_INSTALLED && !link && !mu_field_text(step->params, "nic")) {
        fault = mu_text_make(step->arena,
                             "address %s is in the subnet of no interface; correct the address or "
                             "specify its prefix length and --nic",
                             mu_ip_format(&step->ip).text);
    } else if (rc == MU_RC_OK && link && mu_drill_field_equals(step->params, "gateway", "auto") &&
               !mu_netlink_find_gateway(state, link->index, &step->ip)) {
        rc = MU_RC_NOT_INSTALLED;
        fault = mu_text_make(step->arena,
                             "interface \"%s\" has no default route; specify --gateway ADDRESS",
                             link->name);
    }
    mu_field_set(step->reply, "address",
                 json_pack("{s:b, s:i, s:s*, s:s*, s:b}", "assigned", found != NULL, "prefix",
                           found ? (int)found->prefix : 0, "nic", link ? link->name : NULL, "fault",
                           rc == MU_RC_OK ? NULL : fault, "fatal", rc == MU_RC_NOT_CONFIGURED));
    mu_field_set(step->reply, "keepalived",
                 json_boolean(found && mu_agent_unit_is_systemd_here() &&
                              unit_has_state(step, "is-active", "keepalived", "active")));
}

static bool
is_own_mac(const struct mu_netlink_state *state, const uint8_t *mac)
{
    return MU_ANY(own, state->links.items, state->links.count,
                  memcmp(own->mac, mac, sizeof(own->mac)) == 0);
}

/* Returns whether another machine answers one probe. */
static bool
answer_await(const struct mu_neighbor *neighbor, const struct mu_netlink_state *state,
             const struct mu_ip *source, uint8_t *ret_mac)
{
    const struct mu_instant deadline = mu_instant_after(mu_clock_now(), PROBE_MS);

    (void)mu_neighbor_request(neighbor, source);
    for (int64_t left_ms = PROBE_MS; left_ms > 0; left_ms = deadline.ms - mu_clock_now().ms) {
        if (poll(&(struct pollfd){.fd = neighbor->fd, .events = POLLIN}, 1, (int)left_ms) > 0 &&
            mu_neighbor_receive(neighbor, ret_mac) && !is_own_mac(state, ret_mac)) {
            return true;
        }
    }
    return false;
}

static void
gateway_inspect(struct step *step, const struct mu_netlink_state *state)
{
    const struct mu_netlink_link *link = link_choose(step, state);
    const char *text = mu_field_text(step->params, "gateway");
    const struct mu_ip *gateway;
    uint8_t mac[MU_NETLINK_MAC_SIZE];
    struct mu_neighbor neighbor;
    struct mu_ip given;
    bool has_answered = false;

    if (!link || !text) {
        return;
    }
    gateway =
        mu_ip_parse(text, &given) ? &given : mu_netlink_find_gateway(state, link->index, &step->ip);
    if (!gateway || mu_neighbor_open(&neighbor, link, gateway) < 0) {
        return;
    }
    for (int i = 0; i < PROBES_COUNT && !has_answered; i++) {
        const struct mu_ip *source = mu_netlink_find_source(state, link->index, gateway);
        const struct mu_ip link_local = mu_neighbor_make_link_local(&neighbor);

        /* A request without a source can disturb a router, so it is the last attempt. */
        has_answered = answer_await(&neighbor, state,
                                    source || i == PROBES_COUNT - 1 ? source : &link_local, mac);
    }
    mu_neighbor_close(&neighbor);
    if (!has_answered) {
        mu_drill_set_text(step->reply, "silent_gateway", mu_ip_format(gateway).text);
    }
}

/* Prefers the address of Corosync's first link, then that of the node's name. */
static const char *
host_choose(struct step *step, const json_t *addresses)
{
    const char *text = mu_inventory_read_file(step->inventory, "/etc/corosync/corosync.conf", NULL);
    const char *name = mu_drill_get_text(step->inventory->task, "node");
    const char *host = json_string_value(json_array_get(addresses, 0));
    const struct mu_ringconf_node *node;
    struct addrinfo *found = NULL;
    struct mu_ringconf conf;
    char number[MU_IP_TEXT_SIZE] = "";

    mu_ringconf_read(step->arena, text ? text : "", &conf);
    node = mu_ringconf_find_node(&conf, name);
    if (getaddrinfo(node && node->addresses[0] ? node->addresses[0] : name, NULL, NULL, &found) ==
        0) {
        (void)getnameinfo(found->ai_addr, found->ai_addrlen, number, sizeof(number), NULL, 0,
                          NI_NUMERICHOST);
        freeaddrinfo(found);
    }
    for (size_t i = 0; i < json_array_size(addresses); i++) {
        const char *one = json_string_value(json_array_get(addresses, i));

        host = mu_text_equal(one, number) ? one : host;
    }
    return host;
}

static void
node_inspect(struct step *step)
{
    struct mu_netlink_state state;
    json_t *addresses;

    if (!network_read(step, &state)) {
        return;
    }
    addresses = json_array();
    for (size_t i = 0; i < state.addresses.count; i++) {
        const struct mu_netlink_address *one = &state.addresses.items[i];
        const struct mu_netlink_link *link = mu_netlink_get_link(&state, one->link);

        if (link && !link->is_loopback && !one->is_secondary) {
            (void)json_array_append_new(addresses, json_string(mu_ip_format(&one->ip).text));
        }
    }
    mu_field_set(step->reply, "addresses", addresses);
    if (*step->unit) {
        unit_inspect(step);
    } else {
        mu_drill_set_text(step->reply, "host", host_choose(step, addresses));
    }
    if (step->ip.size > 0) {
        address_inspect(step, &state);
        gateway_inspect(step, &state);
    }
}

static void
address_probe(struct step *step)
{
    struct mu_netlink_state state;
    const struct mu_netlink_link *link =
        network_read(step, &state) ? link_choose(step, &state) : NULL;
    uint8_t mac[MU_NETLINK_MAC_SIZE];
    struct mu_neighbor neighbor;

    if (!link || mu_neighbor_open(&neighbor, link, &step->ip) < 0) {
        return; /* A tunnel has no neighbors; the start reports any other cause. */
    }
    for (int i = 0; i < PROBES_COUNT; i++) {
        if (answer_await(&neighbor, &state, NULL, mac) &&
            mu_neighbor_confirm(&neighbor, mac, PROBE_MS)) {
            step_fail(step, "--ip",
                      "address %s is in use by host %02x:%02x:%02x:%02x:%02x:%02x on %s; remove it "
                      "from that host, or choose another address",
                      mu_ip_format(&step->ip).text, mac[0], mac[1], mac[2], mac[3], mac[4], mac[5],
                      link->name);
            break;
        }
    }
    mu_neighbor_close(&neighbor);
}

static void
address_add(struct step *step)
{
    const char *reason;

    if (agent_run(step, "start", &reason) != MU_RC_OK) {
        step_fail(step, "--ip", "%s", reason);
    }
}

static void
address_remove(struct step *step)
{
    const char *reason;

    if (agent_run(step, "stop", &reason) != MU_RC_OK) {
        step_fail(step, "--ip", "%s", reason);
    }
}

static void
check_run(struct step *step)
{
    json_t *task = step->inventory->task;
    const json_t *settings = json_object_get(task, "check");
    const struct mu_health_check check = {.target = mu_drill_get_text(settings, "target"),
                                          .address = mu_drill_get_text(settings, "address"),
                                          .ca = mu_drill_get_text(settings, "ca"),
                                          .text = mu_drill_get_text(settings, "text"),
                                          .timeout_ms = mu_field_number(settings, "timeout_ms")};
    const struct mu_exec_request request = mu_health_check_make_request(
        step->arena, &check, mu_drill_get_text(task, "resource"), MU_ROLE_STARTED);
    const struct mu_agent_host host = mu_inventory_read_host(task);
    const struct mu_agent_command command = mu_agent_health_make_command(
        &(struct mu_agent_context){step->arena, &host, &request, NULL, "protect"});
    const char *line;

    mu_field_set(task, "timeout_ms", json_integer(request.timeout_ms));
    if (program_run(
            step,
            (struct mu_spawn){.argv = mu_spawn_const_argv(command.argv), .envp = command.envp},
            &line) != 0) {
        step_fail(
            step, "--check",
            "the running service fails the health check (%.300s); nothing was changed; correct --check or the service",
            line);
    }
}

static void
unit_stop(struct step *step)
{
    /* The cluster might have moved the service here since the preview. */
    if (mu_field_is_true(step->inventory->task, "managed") &&
        mu_agent_unit_is_taken(drop_in_directory, step->unit)) {
        step_fail(step, NULL, "the cluster runs unit \"%s\" on this node; check \"muster status\"",
                  step->unit);
    } else {
        systemctl_run(step, "stop", step->unit);
    }
}

/* "systemctl disable" also removes the link to a unit file outside the search path. */
static void
unit_disable(struct step *step)
{
    json_t *properties = properties_read(step);
    const char *link = mu_text_make(step->arena, "/etc/systemd/system/%s",
                                    basename(mu_drill_get_text(properties, "FragmentPath")));
    char *target = realpath(link, NULL);

    systemctl_run(step, "disable", step->unit);
    if (target && access(link, F_OK) < 0) {
        if (symlink(target, link) < 0) {
            step_fail(step, NULL, "cannot restore %s; run \"systemctl link %s\"", link, target);
        }
        systemctl_run(step, "daemon-reload", NULL);
    }
    free(target);
    json_decref(properties);
}

static void
unit_enable(struct step *step)
{
    systemctl_run(step, "enable", step->unit);
}

/* The unit's own Restart= applies again. */
static void
unit_release(struct step *step)
{
    int rc = strchr(step->unit, '/') ? 0 : mu_agent_unit_release(drop_in_directory, step->unit);

    if (rc < 0) {
        step_fail(step, NULL, "cannot remove the drop-in file of unit \"%s\": %s", step->unit,
                  strerror(-rc));
    } else if (rc > 0) {
        systemctl_run(step, "daemon-reload", NULL);
    }
}

/* Passes the task to setup-AGENT, which comes with an agent, and returns its reply. */
static void
setup_run(struct step *step)
{
    static const char own[] = MU_INVENTORY_PROGRAM;
    json_t *task = json_object_get(step->inventory->task, "setup");
    const char *agent = mu_drill_get_text(task, "agent");
    const char *const argv[] = {
        mu_text_make(step->arena, "%.*s/setup-%s", (int)(strrchr(own, '/') - own), own, agent),
        NULL};
    const struct mu_spawn_limits limits = {mu_field_number(step->inventory->task, "timeout_ms"),
                                           REPLY_SIZE_MAX, false};
    struct mu_spawn spawn = {
        .argv = argv, .options = {.group = MU_SPAWN_NEW_GROUP, .parent_death_signal = SIGKILL}};
    struct mu_text_buffer output;
    char *text;
    int status = -ENOMEM;

    mu_drill_set_text(task, "node", mu_drill_get_text(step->inventory->task, "node"));
    mu_drill_set_text(task, "ocf",
                      mu_drill_get_text(json_object_get(step->inventory->task, "host"), "ocf"));
    text = json_dumps(task, JSON_COMPACT);
    spawn.options.stdin_fd = text ? mu_file_open_memory(text, strlen(text)) : -1;
    free(text);
    mu_text_buffer_init(&output, step->arena);
    if (spawn.options.stdin_fd >= 0) {
        status = mu_text_is_id(agent) ? mu_spawn_capture(&spawn, &limits, &output) : -EINVAL;
        (void)close(spawn.options.stdin_fd);
    }
    if (status == -ENOENT) {
        step_fail(step, NULL, "%s not found; install the package muster-%s", argv[0], agent);
    } else if (status == -ETIMEDOUT) {
        step_fail(step, NULL, "%s timed out after %lld s; check the disks, or raise --timeout",
                  argv[0], (long long)(limits.timeout_ms / 1000));
    } else if (status != 0 ||
               json_object_update_new(step->reply, json_loads(output.data, 0, NULL)) < 0) {
        step_fail(step, NULL, "%s failed: %s", argv[0],
                  status < 0 ? strerror(-status) : "see the log of the node");
    }
}

json_t *
mu_inventory_run_protect_step(struct mu_inventory *inventory)
{
    static const struct row {
        const char *name;
        void (*run)(struct step *step);
    } rows[] = {
        {"inspect", node_inspect},    {"probe-address", address_probe},
        {"add-address", address_add}, {"remove-address", address_remove},
        {"check", check_run},         {"stop", unit_stop},
        {"disable", unit_disable},    {"enable", unit_enable},
        {"release", unit_release},    {"setup", setup_run},
    };
    const struct row *row = MU_FIND(one, rows, MU_COUNT(rows),
                                    mu_drill_field_equals(inventory->task, "step", one->name));
    struct step step = {.inventory = inventory,
                        .arena = inventory->arena,
                        .unit = mu_drill_get_text(inventory->task, "type"),
                        .params = json_object_get(inventory->task, "params"),
                        .reply = json_object()};

    (void)mu_ip_parse(mu_field_text(step.params, "ip"), &step.ip);
    if (row) {
        row->run(&step);
    } else {
        step_fail(&step, NULL, "unknown step; run \"muster version\" to compare the nodes");
    }
    return step.reply;
}
