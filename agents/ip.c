/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The agent ocf:muster:ip: a virtual IP address; see muster-agents(7).
 *
 * A stop or a probe never fails because of a parameter or a missing interface. A monitor ignores
 * the carrier, which is the scheduler's concern, and never gives up the address for a duplicate.
 * It adds a missing address only between its start and its stop, and if the daemon permits it.
 *
 * The kernel sleeps when the last descriptor of a packet socket is closed. A start leaves that
 * to its background process, because clients are waiting. */

#include <errno.h>
#include <fcntl.h>
#include <malloc.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <syslog.h>
#include <unistd.h>

#include "agents/exit_reason.h"
#include "agents/metadata.h"
#include "base/array.h"
#include "base/text.h"
#include "base/value.h"
#include "model/ip_params.h"
#include "sys/address_record.h"
#include "sys/clock.h"
#include "sys/neighbor.h"
#include "sys/spawn.h"

enum {
    START_PROBE_MS = 3, /* It prolongs every move. The first monitor finds a slower host. */
    PROBE_MS = 50,
    RETRY_MS = 200,
    RETRIES_COUNT = 5,
    RESTORES_MAX = 10, /* In a series, which ends after RESTORE_PAUSE_S without one. */
    RESTORE_PAUSE_S = 5,
    ANSWERS_MAX = 256,
    MAPPED_SIZE_MIN = 16384,
};

struct agent {
    struct mu_arena *arena; /* Lives until the process exits. */
    struct mu_ip_params params;
    struct mu_ip_text ip;
    struct mu_netlink_state state;
    const struct mu_netlink_link *link;
    struct mu_neighbor neighbor;
    uint8_t other_mac[MU_NETLINK_MAC_SIZE]; /* Of the duplicate that was found last. */
    bool is_stateless;
    bool is_single; /* The parameter cidr_netmask leaves no host bits. */
};

static struct mu_metadata_parameter
parameter_describe(size_t index)
{
    const struct mu_ip_params_info *one = &mu_ip_params_infos[index];
    const bool is_address = mu_text_equal_or_null(one->name, "ip");

    return (struct mu_metadata_parameter){.name = one->name,
                                          .type = one->type,
                                          .fallback = one->fallback,
                                          .summary = one->summary,
                                          .description = one->description,
                                          .unique_group = is_address ? "address" : NULL,
                                          .is_required = is_address};
}

static void
metadata_print(void)
{
    static const struct mu_metadata_action advertised[] = {
        {.name = "start", .timeout_s = 20},
        {.name = "stop", .timeout_s = 20},
        {.name = "monitor", .timeout_s = 20, .interval_s = 10},
        {.name = "validate-all", .timeout_s = 20},
        {0},
    };
    static const struct mu_metadata metadata = {
        .name = "ip",
        .summary = "Virtual IP address",
        .description =
            "Adds a virtual (floating) IPv4 or IPv6 address to an "
            "interface, announces it to the network, and detects a duplicate address. The "
            "address leaves a node whose interface has no carrier.",
        .get_parameter = parameter_describe,
        .actions = advertised,
    };

    mu_metadata_print(&metadata, stdout);
}

static const char *
parameter_lookup(const void *context, const char *name)
{
    const struct agent *agent = context;

    return getenv(mu_text_make(agent->arena, "OCF_RESKEY_%s", name));
}

static int
error_report(const struct agent *agent, const char *action, int error)
{
    return exit_reason_print(error == -EPERM || error == -EACCES ? OCF_ERR_PERM : OCF_ERR_GENERIC,
                             "cannot %s address %s: %s", action, agent->ip.text, strerror(-error));
}

static const char *
mark_get_path(const struct agent *agent, const struct mu_ip *ip, uint32_t link)
{
    return mu_text_make(agent->arena, MU_ADDRESS_RECORD_DIRECTORY "/%s%%%u", mu_ip_format(ip).text,
                        link);
}

static bool
mark_create(const struct agent *agent, uint32_t link)
{
    (void)mkdir(MU_ADDRESS_RECORD_DIRECTORY, 0755);
    return mknod(mark_get_path(agent, &agent->params.ip, link), S_IFREG | 0644, 0) == 0 ||
           errno == EEXIST;
}

/* An address that was taken over has no tag in the kernel. */
static bool
is_marked(const struct agent *agent, const struct mu_netlink_address *address)
{
    return address->is_tagged ||
           access(mark_get_path(agent, &address->ip, address->link), F_OK) == 0;
}

/* The kernel lists the oldest first for IPv4. For IPv6 most versions list it last, and an
 * autoconfigured address often precedes the node's static one. */
static bool
is_older(const struct mu_netlink_address *one, const struct mu_netlink_address *other)
{
    if (one->link != other->link || one->ip.size != other->ip.size ||
        mu_ip_equal(&one->ip, &other->ip)) {
        return false;
    }
    return one->ip.size == MU_IP_V4_SIZE
               ? one < other
               : one > other && !one->is_dynamic && one->created_cs <= other->created_cs;
}

/* An address that the agent has not added is taken over only if it is static, and the node keeps
 * an older one of its own in the subnet. One that is configured as /32 or /128 has no subnet. */
static bool
is_node_address(const struct agent *agent, const struct mu_netlink_address *address)
{
    bool is_single = agent->is_single && address->prefix == agent->params.prefix;

    if (is_marked(agent, address)) {
        return false;
    }
    return address->is_dynamic ||
           !MU_ANY(one, agent->state.addresses.items, agent->state.addresses.count,
                   is_older(one, address) &&
                       (mu_ip_is_in_subnet(&address->ip, &one->ip, one->prefix) ||
                        (is_single && !mu_ip_is_link_local(&one->ip))) &&
                       !is_marked(agent, one));
}

/* Returns whether the resource can be on that interface. */
static bool
is_eligible(const struct agent *agent, uint32_t index)
{
    const char *nic = agent->params.nic;
    const struct mu_netlink_link *link =
        nic ? mu_netlink_find_link(&agent->state, nic) : mu_netlink_get_link(&agent->state, index);

    return link && link->index == index && (nic || !link->is_loopback);
}

/* Returns whether the resource can have been started there before nic or the interface's name
 * changed. A link-local address, or one on the loopback, can belong to another resource. */
static bool
was_eligible(const struct agent *agent, uint32_t index)
{
    const char *nic = agent->params.nic;
    const struct mu_netlink_link *wanted = nic ? mu_netlink_find_link(&agent->state, nic) : NULL;
    const struct mu_netlink_link *link = mu_netlink_get_link(&agent->state, index);

    return link && !link->is_loopback && !(wanted && wanted->is_loopback) &&
           !mu_ip_is_link_local(&agent->params.ip);
}

static bool
is_instance(const struct agent *agent, const struct mu_netlink_address *address)
{
    if (!mu_ip_equal(&address->ip, &agent->params.ip)) {
        return false;
    }
    return is_eligible(agent, address->link)
               ? !is_node_address(agent, address)
               : was_eligible(agent, address->link) && is_marked(agent, address);
}

static const struct mu_netlink_address *
instance_find(const struct agent *agent)
{
    return MU_FIND(one, agent->state.addresses.items, agent->state.addresses.count,
                   is_instance(agent, one));
}

static bool
is_local_mac(const struct agent *agent, const uint8_t *mac)
{
    return MU_ANY(link, agent->state.links.items, agent->state.links.count,
                  memcmp(link->mac, mac, sizeof(link->mac)) == 0);
}

/* A holder must not probe. It cannot just listen either, because Linux does not defend an address.
 * The source is the node's own, since the other holder ignores one that it has itself. */
static int
request_send(const struct agent *agent)
{
    if (!instance_find(agent)) {
        return mu_neighbor_probe(&agent->neighbor);
    }
    return mu_neighbor_request(
        &agent->neighbor,
        mu_netlink_find_own_address(&agent->state, agent->link->index, &agent->params.ip));
}

/* Other interfaces of this node on the same network answer too, and a switch can answer for the
 * previous holder. Neither is a duplicate. */
static bool
duplicate_find(struct agent *agent, int wait_ms)
{
    int64_t deadline_us;

    if (!agent->params.detects_duplicates || request_send(agent) < 0) {
        return false;
    }
    deadline_us = mu_clock_monotonic_us() + (int64_t)wait_ms * 1000;
    for (int i = 0;
         i < ANSWERS_MAX && mu_neighbor_await(&agent->neighbor, deadline_us, agent->other_mac);
         i++) {
        if (!is_local_mac(agent, agent->other_mac)) {
            return mu_neighbor_confirm(&agent->neighbor, agent->other_mac, wait_ms);
        }
    }
    return false;
}

/* The previous holder gets a moment to disappear, as after a power switch has reported "off". */
static bool
duplicate_find_lasting(struct agent *agent)
{
    bool is_found = duplicate_find(agent, START_PROBE_MS);

    for (int i = 0; i < RETRIES_COUNT && is_found; i++) {
        (void)poll(NULL, 0, RETRY_MS);
        is_found = duplicate_find(agent, PROBE_MS);
    }
    return is_found;
}

static int
duplicate_report(const struct agent *agent, int code)
{
    const uint8_t *mac = agent->other_mac;

    return exit_reason_print(
        code,
        "address %s is in use by host %02x:%02x:%02x:%02x:%02x:%02x on %s; remove it from that host, or choose another address",
        agent->ip.text, mac[0], mac[1], mac[2], mac[3], mac[4], mac[5], agent->link->name);
}

static bool
is_ipv6_router(const struct agent *agent)
{
    char value;
    bool is_router;
    int fd;

    if (agent->params.ip.size != MU_IP_V6_SIZE) {
        return false;
    }
    fd =
        open(mu_text_make(agent->arena, "/proc/sys/net/ipv6/conf/%s/forwarding", agent->link->name),
             O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return false;
    }
    is_router = read(fd, &value, 1) == 1 && value != '0';
    (void)close(fd);
    return is_router;
}

static void
announcement_send(const struct agent *agent)
{
    (void)mu_neighbor_announce(&agent->neighbor, is_ipv6_router(agent));
}

/* An announcement after a stop would take the clients away from the next holder. */
static void
announcements_repeat(struct agent *agent)
{
    struct mu_arena scratch;
    struct mu_netlink_state now;

    mu_arena_init(&scratch, MU_NETLINK_ARENA_SIZE);
    for (uint32_t i = 1; i < agent->params.announce_count; i++) {
        (void)poll(NULL, 0, (int)agent->params.announce_interval_ms);
        mu_arena_reset(&scratch);
        if (mu_netlink_read(&scratch, MU_NETLINK_ADDRESSES, &now) < 0 ||
            !mu_netlink_find_address(&now, agent->link->index, &agent->params.ip)) {
            break;
        }
        announcement_send(agent);
    }
    mu_arena_done(&scratch);
}

static void
announcements_start(struct agent *agent)
{
    pid_t pid = -1;

    announcement_send(agent);
    if (agent->params.announces_in_background) {
        pid = mu_spawn_fork(&(struct mu_spawn_worker){.options = {MU_SPAWN_DETACHED}});
    }
    if (pid <= 0) {
        announcements_repeat(agent);
    }
    if (pid == 0) {
        _exit(EXIT_SUCCESS);
    }
}

static int
local_use_check(const struct agent *agent)
{
    const struct mu_ip *ip = &agent->params.ip;
    const struct mu_netlink_address *found =
        mu_netlink_find_address(&agent->state, agent->link->index, ip);

    if (!found && !mu_ip_is_link_local(ip)) {
        found = mu_netlink_find_address(&agent->state, 0, ip);
    }
    if (found && is_node_address(agent, found)) {
        return exit_reason_print(OCF_ERR_CONFIGURED,
                                 "address %s is this node's own address; choose an unused address",
                                 agent->ip.text);
    }
    if (found && found->link != agent->link->index) {
        return exit_reason_print(
            OCF_ERR_INSTALLED,
            "address %s is in use on another interface than %s; delete it, or correct the parameter nic",
            agent->ip.text, agent->link->name);
    }
    return OCF_SUCCESS;
}

/* Sets the agent's interface and prefix. It sends nothing: another node may run the resource. */
static int
validate(struct agent *agent)
{
    struct mu_ip_params *params = &agent->params;
    const struct mu_netlink_choice choice =
        mu_address_record_choose(&agent->state, &params->ip, params->nic, params->prefix);
    struct mu_errbuf err;

    agent->link = choice.link;
    params->prefix = choice.prefix;
    if (!choice.link && params->nic) {
        return exit_reason_print(
            OCF_ERR_INSTALLED, "interface \"%s\" not found on this node; correct the parameter nic",
            params->nic);
    }
    if (!choice.link || choice.prefix == 0) {
        return exit_reason_print(
            OCF_ERR_INSTALLED,
            "address %s is in no subnet of %s; correct it, or set nic and cidr_netmask",
            agent->ip.text, choice.link ? choice.link->name : "this node's interfaces");
    }
    if (choice.link->uses_arp && !choice.link->is_ethernet) {
        return exit_reason_print(
            OCF_ERR_INSTALLED,
            "interface \"%s\" is not supported, because it is not Ethernet; use ocf:heartbeat:IPaddr2",
            choice.link->name);
    }
    if (params->label &&
        strlen(choice.link->name) + 1 + strlen(params->label) >= MU_NETLINK_NAME_SIZE) {
        return exit_reason_print(OCF_ERR_INSTALLED,
                                 "label \"%s:%.80s\" has more than 15 characters; shorten iflabel",
                                 choice.link->name, params->label);
    }
    if (!mu_ip_params_check_host(&params->ip, choice.prefix, &err)) {
        return exit_reason_print(OCF_ERR_INSTALLED, "%s", err.text);
    }
    return local_use_check(agent);
}

static int
address_add(const struct agent *agent)
{
    const struct mu_ip_params *params = &agent->params;
    const struct mu_netlink_address address = {
        .link = agent->link->index, .ip = params->ip, .prefix = params->prefix};
    struct mu_netlink_address_options options = {
        .preferred_s = params->preferred_s, .has_no_prefix_route = params->has_no_prefix_route};
    int rc;

    if (params->label) {
        options.label = mu_text_make(agent->arena, "%s:%s", agent->link->name, params->label);
    }
    if (!mu_ip_parse(params->broadcast, &options.broadcast) && params->ip.size == MU_IP_V4_SIZE &&
        params->prefix <= 30) {
        options.broadcast = mu_ip_fill_host(&params->ip, params->prefix,
                                            !mu_text_equal_or_null(params->broadcast, "-"));
    }
    if (!mark_create(agent, address.link)) {
        return error_report(agent, "create a file in " MU_ADDRESS_RECORD_DIRECTORY " for", -errno);
    }
    rc = mu_netlink_add_address(&address, &options);
    return rc < 0 ? error_report(agent, "add", rc) : OCF_SUCCESS;
}

static int
start(struct agent *agent)
{
    int rc = validate(agent);

    if (rc != OCF_SUCCESS) {
        return rc;
    }
    rc = mu_neighbor_open(&agent->neighbor, agent->link, &agent->params.ip);
    if (rc < 0 && rc != -EOPNOTSUPP) {
        return error_report(agent, "announce", rc);
    }
    if (!instance_find(agent)) {
        /* In a split, a failed start would keep this node from taking over later. */
        if (!agent->is_stateless && duplicate_find_lasting(agent)) {
            return duplicate_report(agent, OCF_ERR_GENERIC);
        }
        rc = address_add(agent);
        if (rc != OCF_SUCCESS) {
            return rc;
        }
    }
    if (agent->neighbor.fd >= 0 && agent->params.announce_count > 0) {
        announcements_start(agent);
    }
    return OCF_SUCCESS;
}

static int
address_delete(const struct mu_netlink_address *address)
{
    int rc = 0;

    /* Also for a secondary address, which a concurrent stop can promote. */
    if (address->ip.size == MU_IP_V4_SIZE) {
        rc = mu_netlink_promote_secondaries(address->link);
    }
    if (rc == 0 || address->is_secondary) {
        rc = mu_netlink_delete_address(address);
    }
    return rc == -EADDRNOTAVAIL || rc == -ENODEV || rc == -ENXIO ? 0 : rc;
}

static int
stop(struct agent *agent)
{
    const struct mu_netlink_state *state = &agent->state;

    for (size_t i = 0; i < state->addresses.count; i++) {
        const struct mu_netlink_address *address = &state->addresses.items[i];

        if (is_instance(agent, address)) {
            int rc = address_delete(address);

            if (rc < 0) {
                return error_report(agent, "delete", rc);
            }
        }
    }
    for (size_t i = 0; i < state->links.count; i++) {
        const struct mu_netlink_link *link = &state->links.items[i];

        if (is_eligible(agent, link->index) || was_eligible(agent, link->index)) {
            (void)unlink(mark_get_path(agent, &agent->params.ip, link->index));
        }
    }
    mu_address_record_prune(state, &agent->params.ip);
    return OCF_SUCCESS;
}

static int
state_read(struct agent *agent, bool chooses_link)
{
    const int rc = mu_netlink_read(agent->arena,
                                   chooses_link && !(agent->params.nic && agent->params.prefix)
                                       ? MU_NETLINK_ALL
                                       : MU_NETLINK_LINKS | MU_NETLINK_ADDRESSES,
                                   &agent->state);

    return rc < 0 ? error_report(agent, "list the interfaces for", rc) : OCF_SUCCESS;
}

/* A program that keeps removing the address makes the node unfit for it. The mark grows by a byte
 * with each restoration of a series. */
static bool
restore_admit(const struct agent *agent, uint32_t link)
{
    const char *path = mark_get_path(agent, &agent->params.ip, link);
    struct stat mark;
    off_t count;

    if (stat(path, &mark) < 0) {
        return true; /* The interface was created anew. */
    }
    count = mu_clock_wall_ms() / 1000 - mark.st_mtime <= RESTORE_PAUSE_S ? mark.st_size : 0;
    return count < RESTORES_MAX && truncate(path, count + 1) == 0 &&
           utimensat(AT_FDCWD, path, NULL, 0) == 0;
}

static int
restore(struct agent *agent)
{
    const struct mu_ip_params *params = &agent->params;
    struct mu_netlink_choice choice;
    int rc;

    if (!mu_value_bool(parameter_lookup(agent, "CRM_meta_may_restore_address"), false) ||
        !mu_address_record_is_started(&params->ip)) {
        return exit_reason_print(OCF_NOT_RUNNING, "address %s was removed from its interface",
                                 agent->ip.text);
    }
    rc = state_read(agent, true);
    if (rc != OCF_SUCCESS) {
        return rc;
    }
    choice = mu_netlink_choose(&agent->state, &params->ip, params->nic, params->prefix);
    /* The daemon reports the lost link, and runs the monitor again when the link returns. */
    if (!choice.link || choice.prefix == 0 ||
        mu_netlink_find_lost_carrier(&agent->state, choice.link)) {
        return OCF_SUCCESS;
    }
    if (!restore_admit(agent, choice.link->index)) {
        return exit_reason_print(
            OCF_NOT_RUNNING,
            "address %s is removed from %s again and again; check the network configuration of the node",
            agent->ip.text, choice.link->name);
    }
    if (start(agent) != OCF_SUCCESS) {
        return OCF_NOT_RUNNING;
    }
    openlog("muster-ip", 0, LOG_DAEMON);
    syslog(LOG_WARNING, "restored address %s, which was removed from interface \"%s\"",
           agent->ip.text, choice.link->name);
    return OCF_SUCCESS;
}

static int
monitor(struct agent *agent)
{
    const struct mu_netlink_address *address = instance_find(agent);
    const char *interval = parameter_lookup(agent, "CRM_meta_interval");
    bool is_probe = !interval || mu_text_equal(interval, "0");
    bool is_duplicate;

    if (!address) {
        return is_probe ? OCF_NOT_RUNNING : restore(agent);
    }
    /* One that was taken over stays the cluster's, even if the node loses its own address. */
    if (!address->is_tagged) {
        (void)mark_create(agent, address->link);
    }
    if (is_probe) {
        return OCF_SUCCESS;
    }
    if (!is_eligible(agent, address->link)) {
        return exit_reason_print(
            OCF_ERR_GENERIC, "address %s is not on the interface that the parameter nic specifies",
            agent->ip.text);
    }
    if (address->is_rejected) {
        return exit_reason_print(
            OCF_ERR_GENERIC, "the kernel has disabled address %s as a duplicate", agent->ip.text);
    }
    agent->link = mu_netlink_get_link(&agent->state, address->link);
    /* Without a carrier, waiting for an answer would only delay the stop. */
    if (!agent->link || mu_netlink_find_lost_carrier(&agent->state, agent->link) ||
        mu_neighbor_open(&agent->neighbor, agent->link, &agent->params.ip) < 0) {
        return OCF_SUCCESS;
    }
    /* In a split, two holders that both announce would take turns with the clients. */
    is_duplicate = duplicate_find(agent, PROBE_MS);
    for (uint32_t i = 0; !(is_duplicate && agent->is_stateless) && i < agent->params.refresh_count;
         i++) {
        announcement_send(agent);
    }
    return is_duplicate ? duplicate_report(agent, OCF_DEGRADED) : OCF_SUCCESS;
}

static const struct action {
    const char *name;
    int (*run)(struct agent *);
    bool validates;
} actions[] = {
    {"start", start, true},           {"stop", stop, false},
    {"monitor", monitor, false},      {"status", monitor, false},
    {"validate-all", validate, true},
};

int
main(int argc, char **argv)
{
    static struct mu_arena arena;
    const char *name = argc == 2 ? argv[1] : "";
    const struct action *action =
        MU_FIND(one, actions, MU_COUNT(actions), mu_text_equal(one->name, name));
    struct agent agent = {.arena = &arena, .neighbor.fd = -1};
    struct mu_errbuf err;
    const struct mu_ip_params_reader reader = {parameter_lookup, &agent, &err};
    int rc;

    if (mu_text_equal(name, "meta-data")) {
        metadata_print();
        return OCF_SUCCESS;
    }
    if (!action) {
        (void)fputs("usage: ip start|stop|monitor|validate-all|meta-data\n", stderr);
        return OCF_ERR_UNIMPLEMENTED;
    }
    /* On the heap, calloc() would touch each page of the arena's mostly unused blocks. */
    (void)mallopt(M_MMAP_THRESHOLD, MAPPED_SIZE_MIN);
    (void)mallopt(M_TOP_PAD, 0);
    mu_arena_init(&arena, MU_NETLINK_ARENA_SIZE);
    if (!mu_ip_params_read(&reader, &agent.params) && action->validates) {
        return exit_reason_print(OCF_ERR_CONFIGURED, "%s", err.text);
    }
    agent.ip = mu_ip_format(&agent.params.ip);
    agent.is_single = agent.params.prefix == agent.params.ip.size * 8U;
    agent.is_stateless = mu_value_bool(parameter_lookup(&agent, "CRM_meta_stateless"), false);
    rc = state_read(&agent, action->validates);
    return rc == OCF_SUCCESS ? action->run(&agent) : rc;
}
