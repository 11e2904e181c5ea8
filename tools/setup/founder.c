/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Founder: decides whether an unattended setup may create a cluster; see unattended.h. */
#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/array.h"
#include "base/text.h"
#include "sys/clock.h"
#include "tools/common/cli/field.h"
#include "tools/setup/secret.h"
#include "tools/setup/setup.h"
#include "tools/setup/unattended.h"

enum {
    HELLO_VALID_MS = 30000,
    SERVE_MS = 5000, /* Then the deadline is checked, even if more machines are connecting. */
    QUIET_MS = 500,  /* Ends that time early; shorter than the pause of a waiting machine. */
    LISTEN_MS_MIN = 3000,
    PINGS_PER_TOKEN = 4, /* Corosync's pings to an absent node. */
    NODES_ASSUMED = 34,  /* The token timeout grows with the cluster: 32 nodes, and a margin. */
};

struct candidate {
    json_t *hello; /* Owns the strings of the node. */
    int64_t valid_until_ms;
    uint32_t round_trip_us;
};

struct founder {
    struct mu_setup_unattended *setup;
    struct mu_ringconf *conf;     /* Has one node per listed machine. */
    struct candidate *candidates; /* One per listed machine; the first is not used. */
    struct mu_setup_listener listener;
    struct mu_errbuf refusal; /* The last one, or empty. */
};

/* Sets the cause if a machine is missing. */
static bool
is_complete(struct founder *founder)
{
    struct mu_setup_unattended *setup = founder->setup;
    const char *first = NULL;
    unsigned count = 0;

    for (size_t i = 1; i < setup->hosts.count; i++) {
        if (founder->candidates[i].valid_until_ms < mu_clock_now().ms) {
            first = first ? first : setup->hosts.items[i];
            count++;
        }
    }
    if (first) {
        mu_errbuf_set(&setup->cause,
                      "no cluster answers, and a new one needs this command on all listed "
                      "machines, with TCP port %d open; %u missing, first %s%s%s",
                      MU_SETUP_SECRET_PORT, count, first,
                      founder->refusal.text[0] ? "; refused a machine: " : "",
                      founder->refusal.text);
    }
    return !first;
}

/* Returns false with a message if 'hello' describes another cluster than this command. */
static bool
is_compatible(const struct founder *founder, const json_t *hello, struct mu_errbuf *err)
{
    const json_t *own = founder->setup->hello;
    const char *nodes = mu_field_text(hello, "nodes");
    const json_t *fencing = json_object_get(hello, "self_fencing");
    const json_t *own_fencing = json_object_get(own, "self_fencing");

    if (nodes && !mu_field_text_equals(own, "nodes", nodes)) {
        mu_errbuf_set(err, "--nodes differs from that of node \"%s\"; use --nodes %s everywhere",
                      founder->setup->machine.name, mu_field_text(own, "nodes"));
        return false;
    }
    if (fencing && own_fencing && !json_equal(fencing, own_fencing)) {
        mu_errbuf_set(err,
                      "the self-fencing options differ from those of node \"%s\"; use the same "
                      "options everywhere",
                      founder->setup->machine.name);
        return false;
    }
    return mu_setup_init_match_settings(json_object_get(hello, "settings"), founder->conf, err);
}

/* Records a listed machine; others join later. Returns false with a message. */
static bool
candidate_record(struct founder *founder, json_t *hello, struct mu_errbuf *err)
{
    struct mu_setup_unattended *setup = founder->setup;
    struct mu_ringconf_node *nodes = founder->conf->nodes;
    const char *host = mu_field_text(hello, "listed_as");
    size_t at = MU_FIND_INDEX(one, setup->hosts.items, setup->hosts.count, 0,
                              host && strcmp(*one, host) == 0);
    struct mu_ringconf_node node;

    /* A machine that already has a corosync.conf must not count as free. */
    if (mu_field_is_true(hello, "remote") || mu_field_text(hello, "cluster")) {
        return true;
    }
    if (!mu_setup_admit_parse_hello(hello, founder->conf, &node, err)) {
        return false;
    }
    at = at ? at
            : MU_FIND_INDEX(one, setup->hosts.items, setup->hosts.count, 0,
                            mu_setup_contact_is_node(*one, &node));
    if (at == 0) {
        return true;
    }
    if (MU_ANY(one, nodes, setup->hosts.count,
               one != &nodes[at] && one->name && mu_text_casecmp(one->name, node.name) == 0)) {
        mu_errbuf_set(err, "two machines have the host name \"%s\"; give each its own", node.name);
        return false;
    }
    if (!is_compatible(founder, hello, err)) {
        return false;
    }
    json_decref(founder->candidates[at].hello);
    founder->candidates[at] =
        (struct candidate){json_incref(hello), mu_clock_now().ms + HELLO_VALID_MS, 0};
    nodes[at] = node;
    nodes[at].id = (uint32_t)at + 1;
    return true;
}

/* Returns false if no machine has come. */
static bool
connection_serve(struct founder *founder)
{
    struct mu_setup_unattended *setup = founder->setup;
    struct mu_setup_channel *channel;
    char local[MU_SETUP_ADDRESS_SIZE];
    uint32_t round_trip_us = 0;
    json_t *hello;
    int error = mu_setup_channel_accept(&founder->listener, QUIET_MS, &channel, &hello);

    if (error == -EACCES) {
        mu_errbuf_set(&founder->refusal, "its secret differs");
    }
    if (error) {
        return error != -ETIMEDOUT;
    }
    if (!setup->node.addresses[0]) {
        mu_setup_channel_local_address(channel, local, sizeof(local));
        setup->node.addresses[0] = mu_arena_strdup(&setup->tool->arena, local);
    }
    founder->conf->nodes[0] = setup->node;
    if (!candidate_record(founder, hello, &founder->refusal)) {
        (void)mu_setup_channel_send(channel, json_pack("{s:s}", "refused", founder->refusal.text));
    } else if (mu_setup_admit_measure_round_trip(channel, &round_trip_us) == 0) {
        (void)mu_setup_channel_send(channel, json_pack("{s:s}", "wait",
                                                       is_complete(founder)
                                                           ? "checking that no cluster exists"
                                                           : setup->cause.text));
    }
    for (size_t i = 1; i < setup->hosts.count; i++) {
        struct candidate *one = &founder->candidates[i];

        one->round_trip_us = one->hello == hello ? round_trip_us : one->round_trip_us;
    }
    json_decref(hello);
    mu_setup_channel_free(channel);
    return true;
}

/* Returns a socket on the port of a Corosync link, or -1. */
static int
link_bind(const char *address, unsigned link)
{
    struct addrinfo *own = NULL;
    char port[8];
    int fd;

    mu_text_format(port, sizeof(port), "%u", MU_SETUP_CHANNEL_PORT + link);
    if (!address ||
        getaddrinfo(address, port, &(struct addrinfo){.ai_socktype = SOCK_DGRAM}, &own)) {
        return -1;
    }
    fd = socket(own->ai_family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd >= 0 && bind(fd, own->ai_addr, own->ai_addrlen) < 0) {
        (void)close(fd);
        fd = -1;
    }
    freeaddrinfo(own);
    return fd;
}

static void
sender_record(struct mu_setup_unattended *setup, int fd)
{
    struct sockaddr_storage from;
    socklen_t size = sizeof(from);
    char sender[MU_SETUP_ADDRESS_SIZE];

    if (recvfrom(fd, sender, 1, 0, (struct sockaddr *)&from, &size) >= 0 &&
        !getnameinfo((struct sockaddr *)&from, size, sender, sizeof(sender), NULL, 0,
                     NI_NUMERICHOST)) {
        setup->unlisted = mu_arena_strdup(&setup->tool->arena, sender);
        mu_errbuf_set(&setup->cause,
                      "the cluster on %s has this machine as a node; on that machine, run \"muster "
                      "cluster add --secret-file FILE\" or \"muster cluster destroy\"",
                      sender);
    }
}

/* If all listed machines were reinstalled, nodes that joined later can still run the cluster.
 * Their Corosync keeps sending to this address, on any link. Sets the cause unless it is silent. */
static bool
is_corosync_silent(struct mu_setup_unattended *setup, const struct mu_token_profile *pace)
{
    uint32_t ping_ms = mu_token_profile_token_ms(pace, NODES_ASSUMED) / PINGS_PER_TOKEN;
    struct pollfd links[MU_RINGCONF_LINKS_COUNT_MAX];
    int count = -1;

    mu_errbuf_set(&setup->cause, "cannot use UDP port 5405 of this machine; check that it has an "
                                 "IP address, and stop the program that uses the port");
    for (unsigned i = 0; i < MU_COUNT(links); i++) {
        links[i] = (struct pollfd){.fd = link_bind(setup->node.addresses[0], i), .events = POLLIN};
    }
    if (links[0].fd >= 0) {
        count =
            poll(links, MU_COUNT(links), ping_ms > LISTEN_MS_MIN ? (int)ping_ms : LISTEN_MS_MIN);
    }
    for (unsigned i = 0; i < MU_COUNT(links); i++) {
        if (links[i].fd >= 0) {
            sender_record(setup, links[i].fd);
            (void)close(links[i].fd);
        }
    }
    return count == 0;
}

static bool
may_create(struct founder *founder)
{
    struct mu_setup_unattended *setup = founder->setup;

    if (mu_setup_machine_is_interrupted() || setup->is_answered || !is_complete(founder)) {
        return false;
    }
    if (!setup->node.addresses[0]) {
        setup->node.addresses[0] = mu_setup_machine_address(setup->tool);
    }
    return is_corosync_silent(setup, &founder->conf->pace);
}

static int
candidates_gather(struct founder *founder)
{
    struct mu_setup_unattended *setup = founder->setup;

    for (;;) {
        int code = mu_setup_contact_ask_all(setup);
        int64_t end_ms;

        if (code || setup->answer || may_create(founder)) {
            return code;
        }
        code = mu_setup_contact_pause(setup, founder->listener.fd);
        if (code) {
            return code;
        }
        end_ms = mu_clock_now().ms + SERVE_MS;
        while (connection_serve(founder) && mu_clock_now().ms < end_ms) {
        }
    }
}

/* Copies the nodes out of the hellos, which it releases. */
static void
conf_finish(struct founder *founder)
{
    struct mu_arena *arena = &founder->setup->tool->arena;
    struct mu_ringconf *conf = founder->conf;
    uint32_t round_trip_us = 0;

    conf->nodes[0] = founder->setup->node;
    conf->nodes_count = (uint32_t)founder->setup->hosts.count;
    for (uint32_t i = 1; i < conf->nodes_count; i++) {
        const struct candidate *one = &founder->candidates[i];
        struct mu_ringconf_node *node = &conf->nodes[i];

        node->name = node->name ? mu_arena_strdup(arena, node->name) : NULL;
        for (size_t k = 0; k < MU_RINGCONF_LINKS_COUNT_MAX && node->addresses[k]; k++) {
            node->addresses[k] = mu_arena_strdup(arena, node->addresses[k]);
        }
        round_trip_us = one->round_trip_us > round_trip_us ? one->round_trip_us : round_trip_us;
        json_decref(one->hello);
    }
    (void)mu_token_profile_choose(conf->pace.name, round_trip_us, &conf->pace);
}

int
mu_setup_founder_wait(struct mu_setup_unattended *setup, struct mu_ringconf *conf)
{
    struct mu_arena *arena = &setup->tool->arena;
    struct founder founder = {.setup = setup,
                              .conf = conf,
                              .candidates =
                                  mu_arena_new(arena, struct candidate, setup->hosts.count),
                              .listener.key = setup->key};
    int code;

    founder.listener.fd = mu_setup_channel_listen("::", MU_SETUP_SECRET_PORT);
    if (founder.listener.fd < 0) {
        founder.listener.fd = mu_setup_channel_listen("0.0.0.0", MU_SETUP_SECRET_PORT);
    }
    if (founder.listener.fd < 0) {
        return mu_tool_fail(setup->tool,
                            "cannot listen on TCP port %d: %s; stop the program that uses it",
                            MU_SETUP_SECRET_PORT, strerror(-founder.listener.fd));
    }
    conf->nodes = mu_arena_new(arena, struct mu_ringconf_node, setup->hosts.count);
    conf->nodes_count = 1;
    code = candidates_gather(&founder);
    mu_setup_channel_drop_pending(&founder.listener);
    (void)close(founder.listener.fd);
    conf_finish(&founder);
    return code;
}
