/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/link/transport.h"

#include <errno.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/array.h"
#include "base/panic.h"
#include "base/text.h"
#include "daemon/link/fault.h"
#include "daemon/link/resolver.h"
#include "remote/link.h"
#include "sys/clock.h"

enum {
    ADDRESS_MS = 1200, /* For one of several addresses; TCP repeats its SYN after 1 s. */
    STALE_MS = 300,    /* After this, the addresses of an earlier lookup are used. */
    RESOLVE_MS = 2500, /* Less than the core waits, so that it learns the cause. */
    OPEN_MS = 60000,   /* The core has a shorter deadline. */
    STALL_MS = 10000,
};

struct link {
    struct mu_transport *transport;
    uint64_t id;
    char *identity; /* "NODE SALT", from which a node with a shared authkey derives its key. */
    uint16_t port;
    struct mu_resolver_host *host;
    uint32_t addresses_tried;
    uint32_t address; /* The one that is being tried, modulo the host's count. */
    struct mu_tls_key keys[MU_KEYRING_KEYS_MAX];
    uint32_t keys_count;
    uint32_t key; /* The one that is being tried. */
    struct mu_tls_stream *stream;
    bool is_open;
    struct mu_remote_clients_node *asker; /* Null before the first request. */
    struct mu_loop_timer timer; /* Ends a wait for the resolver or an address; reports a fault. */
    enum mu_link_fault fault;
    char *text; /* Not null: the link has failed. */
};

struct mu_transport {
    struct mu_transport_config config;
    struct mu_resolver *resolver;
    struct link **links; /* Sorted by id. */
    size_t count;
    size_t capacity;
};

static void link_connect(struct link *link);

/* Returns the position of the first link whose id is not below 'id'. */
static size_t
link_lower_bound(const struct mu_transport *transport, uint64_t id)
{
    return MU_LOWER_BOUND(link, transport->links, transport->count, (*link)->id < id);
}

static struct link *
link_find(const struct mu_transport *transport, uint64_t id)
{
    size_t at = link_lower_bound(transport, id);

    return at < transport->count && transport->links[at]->id == id ? transport->links[at] : NULL;
}

static void
stream_close(struct link *link)
{
    mu_remote_clients_remove_node(link->asker);
    link->asker = NULL;
    mu_tls_stream_free(link->stream);
    link->stream = NULL;
    link->is_open = false;
}

/* An address that does not answer must not hide the others from the next attempt. */
static void
address_skip(const struct link *link)
{
    if (link->stream && !link->is_open) {
        link->host->first = link->address + 1;
    }
}

static void
link_free(struct link *link)
{
    struct mu_transport *transport = link->transport;
    size_t at = link_lower_bound(transport, link->id);

    address_skip(link);
    stream_close(link);
    mu_loop_timer_disarm(&link->timer);
    transport->count--;
    memmove(&transport->links[at], &transport->links[at + 1],
            (transport->count - at) * sizeof(struct link *));
    free(link->identity);
    free(link->text);
    explicit_bzero(link->keys, sizeof(link->keys));
    free(link);
}

static void
link_fail(struct link *link, enum mu_link_fault fault, const char *text)
{
    stream_close(link);
    link->fault = fault;
    link->text = strdup(text);
    mu_assert(link->text);
    mu_loop_timer_arm(&link->timer, mu_clock_now());
}

static void
event_report(const struct mu_transport *transport, struct mu_event_link event)
{
    transport->config.step(transport->config.user,
                           &(struct mu_event){.type = MU_EVENT_LINK, .link = event});
}

static void
on_connected(void *user)
{
    const struct link *link = user;

    event_report(link->transport,
                 (struct mu_event_link){.id = link->id, .change = MU_LINK_ACCEPTED});
}

static void
on_opened(void *user)
{
    struct link *link = user;
    const struct mu_identity *identity = link->transport->config.identity;

    link->is_open = true;
    link->host->first = link->address;
    event_report(
        link->transport,
        (struct mu_event_link){.id = link->id,
                               .change = MU_LINK_OPENED,
                               .cluster = identity->uuid[0] ? identity->uuid : identity->name});
}

static void
on_received(void *user, struct mu_span message)
{
    const struct link *link = user;

    event_report(link->transport,
                 (struct mu_event_link){.id = link->id, .change = MU_LINK_FRAME, .bytes = message});
}

static void
on_drained(void *user)
{
    const struct link *link = user;

    mu_remote_clients_send_queued(link->asker);
}

/* Selects the next key or address. Returns false, and fails the link, if there is none. */
static bool
next_key_or_address_select(struct link *link, enum mu_tls_fault fault, int error)
{
    struct mu_errbuf text;

    stream_close(link);
    if (fault == MU_TLS_FAULT_WRONG_KEY && ++link->key < link->keys_count) {
        return true;
    }
    if (fault == MU_TLS_FAULT_CONNECT && ++link->addresses_tried < link->host->count) {
        link->address++;
        return true;
    }
    link->fault = mu_link_fault_explain(
        &(struct mu_link_failure){fault, error, link->host->name, link->port}, &text);
    link_fail(link, link->fault, text.text);
    return false;
}

static void
on_failed(void *user, enum mu_tls_fault fault, int error)
{
    if (next_key_or_address_select(user, fault, error)) {
        link_connect(user);
    }
}

/* Returns 0 or a positive errno. */
static int
stream_open(struct link *link)
{
    static const struct mu_tls_stream_handler handler = {
        .message_size_max = MU_LINK_REMOTE_SIZE_MAX,
        .queue_size_max = (size_t)2 * MU_LINK_SIZE_MAX,
        .open_ms = OPEN_MS,
        .stall_ms = STALL_MS,
        .connected = on_connected,
        .opened = on_opened,
        .received = on_received,
        .drained = on_drained,
        .failed = on_failed,
    };
    union mu_resolver_address address = link->host->addresses[link->address % link->host->count];
    int fd = socket(address.any.sa_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    int error;

    *(address.any.sa_family == AF_INET ? &address.v4.sin_port : &address.v6.sin6_port) =
        htons(link->port);
    if (fd < 0) {
        return errno;
    }
    error = connect(fd, &address.any, sizeof(address)) < 0 && errno != EINPROGRESS ? errno : 0;
    if (error) {
        (void)close(fd);
        return error;
    }
    link->stream =
        mu_tls_stream_new(&(struct mu_tls_stream_config){.loop = link->transport->config.loop,
                                                         .handler = &handler,
                                                         .user = link,
                                                         .fd = fd,
                                                         .identity = link->identity,
                                                         .key = &link->keys[link->key]});
    return link->stream ? 0 : ENOMEM;
}

static void
link_connect(struct link *link)
{
    const struct mu_resolver_host *host = link->host;
    struct mu_errbuf text;
    int error;

    mu_loop_timer_disarm(&link->timer);
    if (host->count == 0) {
        mu_errbuf_set(&text,
                      "cannot resolve \"%s\": %s; correct the address of the connection, or add "
                      "the name to /etc/hosts on all members",
                      host->name, host->is_pending ? "timed out" : gai_strerror(host->error));
        link_fail(link, MU_LINK_FAULT_UNRESOLVED, text.text);
        return;
    }
    do {
        error = stream_open(link);
    } while (error && next_key_or_address_select(link, MU_TLS_FAULT_CONNECT, error));
    /* The node is fenced if two members wait in vain at an address that drops packets. */
    if (link->stream && link->addresses_tried + 1 < host->count) {
        mu_loop_timer_arm(&link->timer, mu_instant_after(mu_clock_now(), ADDRESS_MS));
    }
}

static void
on_timer(void *user)
{
    struct link *link = user;
    struct mu_transport *transport = link->transport;
    struct mu_event_link event = {.id = link->id, .change = MU_LINK_CLOSED, .fault = link->fault};
    char *text = link->text;

    if (link->stream) {
        if (mu_tls_stream_is_connecting(link->stream)) {
            on_failed(link, MU_TLS_FAULT_CONNECT, ETIMEDOUT);
        }
        return;
    }
    if (!text) {
        link_connect(link);
        return;
    }
    link->text = NULL;
    link_free(link);
    event.text = text;
    event_report(transport, event);
    free(text);
}

static void
on_resolved(void *user, const struct mu_resolver_host *host)
{
    const struct mu_transport *transport = user;

    for (size_t i = 0; i < transport->count; i++) {
        struct link *link = transport->links[i];

        if (link->host == host && !link->stream && !link->text) {
            link_connect(link);
        }
    }
}

static struct link *
link_add(struct mu_transport *transport, const struct mu_effect_link *effect)
{
    struct link *link = malloc(sizeof(*link));
    size_t size = strlen(effect->node) + strlen(effect->salt) + 2;
    size_t at = link_lower_bound(transport, effect->id);

    if (transport->count == transport->capacity) {
        transport->capacity = transport->capacity * 2 + 16;
        transport->links =
            reallocarray(transport->links, transport->capacity, sizeof(struct link *));
    }
    mu_assert(link && transport->links);
    *link = (struct link){
        .transport = transport, .id = effect->id, .identity = malloc(size), .port = effect->port};
    mu_assert(link->identity);
    (void)mu_text_format(link->identity, size, "%s %s", effect->node, effect->salt);
    mu_loop_timer_init(&link->timer, transport->config.loop, on_timer, link);
    memmove(&transport->links[at + 1], &transport->links[at],
            (transport->count++ - at) * sizeof(struct link *));
    transport->links[at] = link;
    return link;
}

static void
link_open(struct mu_transport *transport, const struct mu_effect_link *effect)
{
    struct link *link = link_add(transport, effect);
    struct mu_remote_key keys[MU_KEYRING_KEYS_MAX];
    struct mu_errbuf cause = {.text = ""};
    struct mu_errbuf text;

    link->keys_count = mu_keyring_derive_node_keys(&transport->config.keyring, effect->node,
                                                   effect->salt, keys, &cause);
    for (uint32_t i = 0; i < link->keys_count; i++) {
        link->keys[i] = keys[i].key;
    }
    explicit_bzero(keys, sizeof(keys));
    if (link->keys_count == 0) {
        mu_errbuf_set(&text, "%s; create it with \"corosync-keygen\", and copy it to all members",
                      cause.text);
        link_fail(link, MU_LINK_FAULT_HANDSHAKE, text.text);
        return;
    }
    link->host = mu_resolver_lookup(transport->resolver, effect->address);
    link->address = link->host->first;
    if (link->host->is_pending) {
        mu_loop_timer_arm(
            &link->timer,
            mu_instant_after(mu_clock_now(), link->host->count > 0 ? STALE_MS : RESOLVE_MS));
    } else {
        link_connect(link);
    }
}

/* Writes the key file of a replica's node, and returns its size; 0 if there is no key. */
static size_t
replica_key_format(const struct mu_transport *transport, const char *node,
                   char text[MU_REMOTE_KEY_TEXT_SIZE])
{
    struct mu_remote_key keys[MU_KEYRING_KEYS_MAX];

    if (mu_keyring_derive_node_keys(&transport->config.keyring, node, "", keys, NULL) == 0) {
        return 0;
    }
    mu_remote_key_format(&keys[0], text);
    explicit_bzero(keys, sizeof(keys));
    return strlen(text);
}

void
mu_transport_start_exec(const struct mu_transport *transport, struct mu_exec *exec,
                        const struct mu_exec_request *request)
{
    struct mu_exec_request keyed = *request;
    char text[MU_REMOTE_KEY_TEXT_SIZE];

    if (request->replica_node && strcmp(request->op.name, "start") == 0) {
        keyed.replica_key = (struct mu_span){
            (unsigned char *)text, replica_key_format(transport, request->replica_node, text)};
    }
    mu_exec_start(exec, &keyed);
    explicit_bzero(text, sizeof(text));
}

static void
link_send(const struct link *link, const struct mu_effect_link *effect)
{
    size_t size = effect->bytes.size;
    unsigned char *bytes;

    if (!effect->key_node) {
        mu_tls_stream_send(link->stream, effect->bytes);
        return;
    }
    bytes = malloc(size + MU_REMOTE_KEY_TEXT_SIZE);
    mu_assert(bytes);
    memcpy(bytes, effect->bytes.data, size);
    size += replica_key_format(link->transport, effect->key_node, (char *)bytes + size);
    mu_tls_stream_send(link->stream, (struct mu_span){bytes, size});
    explicit_bzero(bytes, size);
    free(bytes);
}

static void
link_receive_api_request(struct link *link, const struct mu_effect_link_ask *ask)
{
    struct mu_errbuf text;
    const char *offense;

    if (!link->asker) {
        link->asker =
            mu_remote_clients_add_node(link->transport->config.asks, ask->node, link->stream);
    }
    offense = mu_remote_clients_receive(link->asker, ask);
    if (offense) {
        mu_errbuf_set(&text, "the node %s; check it for an intrusion, and restart muster-remoted",
                      offense);
        link_fail(link, MU_LINK_FAULT_OVERFLOW, text.text);
    }
}

/* Without a stream, the link's timer runs already. */
static void
link_expire(struct link *link)
{
    if (link->stream && mu_tls_stream_is_quiet(link->stream, MU_LINK_QUIET_MS)) {
        address_skip(link);
        link_fail(link, MU_LINK_FAULT_QUIET, "");
    }
}

void
mu_transport_perform_effect(struct mu_transport *transport, const struct mu_effect *effect)
{
    bool is_ask = effect->type == MU_EFFECT_LINK_ASK;
    struct link *link = link_find(transport, is_ask ? effect->link_ask.id : effect->link.id);

    if (effect->type == MU_EFFECT_LINK_OPEN) {
        mu_assert(!link);
        link_open(transport, &effect->link);
    } else if (link && effect->type == MU_EFFECT_LINK_CLOSE) {
        link_free(link);
    } else if (link && effect->type == MU_EFFECT_LINK_EXPIRE) {
        link_expire(link);
    } else if (link && link->is_open && is_ask) {
        link_receive_api_request(link, &effect->link_ask);
    } else if (link && link->is_open) {
        link_send(link, &effect->link);
    }
}

int
mu_transport_new(const struct mu_transport_config *config, struct mu_transport **ret_transport,
                 struct mu_errbuf *err)
{
    struct mu_transport *transport = malloc(sizeof(*transport));
    int error;

    mu_assert(transport);
    *transport = (struct mu_transport){
        .config = *config, .resolver = mu_resolver_new(config->loop, on_resolved, transport)};
    if (!transport->resolver) {
        error = -errno;
        mu_errbuf_set(err, "cannot start the resolver of host names: %s", strerror(-error));
        free(transport);
        return error;
    }
    *ret_transport = transport;
    return 0;
}

void
mu_transport_free(struct mu_transport *transport)
{
    if (!transport) {
        return;
    }
    while (transport->count > 0) {
        link_free(transport->links[transport->count - 1]);
    }
    mu_resolver_free(transport->resolver);
    free(transport->links);
    free(transport);
}
