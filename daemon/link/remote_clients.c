/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/link/remote_clients.h"

#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#include "api/remote_throttle.h"
#include "api/request_kind.h"
#include "base/panic.h"
#include "remote/api_frame.h"
#include "remote/link.h"
#include "sys/clock.h"

enum {
    SCRATCH_SIZE_MAX = 16 << 20,
    CHUNKS_COUNT_MAX = 16,       /* To one node in one turn of the loop. */
    SHARE = 10,                  /* A request that took 1 ms uses up the node's right to 10 ms. */
    COST_MIN_MS = 20,            /* A change has its cost later, on all members. */
    BURST_MS = 10000,            /* So much of that right can be saved. */
    SMALL_SIZE = 1 << 20,        /* An answer up to this size is always queued. */
    WAITING_SIZE_MAX = 32 << 20, /* Of the answers to all nodes; a larger one must be alone. */
};

#define FIRST_CLIENT (UINT64_C(1) << 63)

struct client {
    TAILQ_ENTRY(client) entry;
    uint64_t id;     /* For the API. */
    uint64_t number; /* On the link. */
    struct mu_api_credentials credentials;
    char *request; /* On the heap, until it is handled. */
    enum { UNPARSED, READ, CHANGE } request_type;
    bool is_answer_due;
    bool is_registered; /* The handler knows the client. */
    bool is_gone;
};

struct answer {
    STAILQ_ENTRY(answer) entry;
    uint64_t number;
    bool is_event;
    size_t size;
    size_t sent;
    struct mu_mapping_text tail; /* Follows 'data', and counts in 'size'. */
    unsigned char data[];
};

struct mu_remote_clients_node {
    TAILQ_ENTRY(mu_remote_clients_node) entry; /* While it has clients. */
    struct mu_remote_clients *server;
    char *name;
    struct mu_tls_stream *stream; /* Null after the close. */
    TAILQ_HEAD(, client) clients;
    STAILQ_HEAD(, answer) answers;
    size_t events_size;     /* Of those answers. */
    struct mu_instant turn; /* No request is handled before. */
    struct mu_remote_throttle pace;
};

struct mu_remote_clients {
    struct mu_ipc_handler handler;
    const struct mu_core *core;
    TAILQ_HEAD(, mu_remote_clients_node) nodes;
    struct mu_loop_timer work;
    struct mu_arena scratch;
    uint64_t next_id;
    size_t waiting_size;
};

static void
work_timer_arm(struct mu_remote_clients *server, struct mu_instant at)
{
    mu_loop_timer_arm(&server->work, mu_instant_min(server->work.deadline, at));
}

static void
answer_pop(struct mu_remote_clients_node *node)
{
    struct answer *answer = STAILQ_FIRST(&node->answers);

    STAILQ_REMOVE_HEAD(&node->answers, entry);
    node->server->waiting_size -= answer->size;
    node->events_size -= answer->is_event ? answer->size : 0;
    mu_mapping_unref(answer->tail.mapping);
    free(answer);
}

/* A chunk at a time, so that other frames pass a large answer. */
void
mu_remote_clients_send_queued(struct mu_remote_clients_node *node)
{
    struct answer *answer;

    for (unsigned count = 0; node && (answer = STAILQ_FIRST(&node->answers)) &&
                             !mu_tls_stream_has_unsent_data(node->stream);
         count++) {
        struct mu_arena *scratch = &node->server->scratch;
        size_t head = answer->size - answer->tail.size;
        bool is_tail = answer->tail.data && answer->sent >= head;
        size_t left = (is_tail ? answer->size : head) - answer->sent;
        struct mu_api_frame_chunk chunk = {.is_event = answer->is_event};
        struct mu_link_frame frame = {.type = MU_LINK_ANSWER, .number = answer->number};

        if (count == CHUNKS_COUNT_MAX && !TAILQ_EMPTY(&node->clients)) {
            work_timer_arm(node->server, mu_clock_now());
            return;
        }
        chunk.bytes.data = is_tail
                               ? (const unsigned char *)answer->tail.data + (answer->sent - head)
                               : answer->data + answer->sent;
        chunk.bytes.size = left < MU_ASK_CHUNK_SIZE_MAX ? left : MU_ASK_CHUNK_SIZE_MAX;
        chunk.is_last = answer->sent + chunk.bytes.size == answer->size;
        frame.payload = mu_api_frame_encode_chunk(scratch, &chunk);
        mu_tls_stream_send(node->stream, mu_link_frame_encode(scratch, &frame));
        mu_arena_reset(scratch);
        answer->sent += chunk.bytes.size;
        if (chunk.is_last) {
            answer_pop(node);
            work_timer_arm(node->server, mu_clock_now());
        }
    }
}

static void
answer_queue(struct mu_remote_clients_node *node, struct client *client, bool is_event,
             struct mu_mapping_text text)
{
    static const char busy[] = "{\"error\":{\"code\":-11,\"soon\":true,\"text\":\"too many large "
                               "responses to remote nodes are pending; try again later\"}}";
    struct mu_remote_clients *server = node->server;
    struct mu_mapping_text tail;
    struct answer *answer;

    if (is_event && node->events_size + text.size > SMALL_SIZE) {
        return;
    }
    if (text.size > SMALL_SIZE && server->waiting_size > SMALL_SIZE &&
        server->waiting_size + text.size > WAITING_SIZE_MAX) {
        text = (struct mu_mapping_text){busy, sizeof(busy) - 1, NULL};
    }
    tail = mu_mapping_ref_tail(text);
    answer = malloc(sizeof(*answer) + text.size - tail.size);
    mu_assert(answer);
    *answer = (struct answer){.number = client->number, .is_event = is_event, .size = text.size};
    answer->tail = tail;
    memcpy(answer->data, text.data, text.size - tail.size);
    STAILQ_INSERT_TAIL(&node->answers, answer, entry);
    server->waiting_size += text.size;
    node->events_size += is_event ? text.size : 0;
    client->is_answer_due = client->is_answer_due && is_event;
    mu_remote_clients_send_queued(node);
}

bool
mu_remote_clients_send_reply(struct mu_remote_clients *server, uint64_t id, enum mu_frame_kind kind,
                             struct mu_mapping_text text)
{
    struct mu_remote_clients_node *node;
    struct client *client;

    if (id < FIRST_CLIENT) {
        return false;
    }
    TAILQ_FOREACH(node, &server->nodes, entry) {
        TAILQ_FOREACH(client, &node->clients, entry) {
            if (client->id == id && !client->is_gone) {
                answer_queue(node, client, kind == MU_FRAME_EVENT, text);
                return true;
            }
        }
    }
    return true;
}

bool
mu_remote_clients_disconnect(struct mu_remote_clients *server, uint64_t id)
{
    return mu_remote_clients_send_reply(server, id, MU_FRAME_EVENT,
                                        (struct mu_mapping_text){.data = ""});
}

static void
node_free(struct mu_remote_clients_node *node)
{
    free(node->name);
    free(node);
}

/* A closed node goes with its last client. */
static void
client_free(struct mu_remote_clients_node *node, struct client *client)
{
    TAILQ_REMOVE(&node->clients, client, entry);
    free(client->request);
    free(client);
    if (TAILQ_EMPTY(&node->clients)) {
        TAILQ_REMOVE(&node->server->nodes, node, entry);
        if (node->stream) {
            mu_remote_clients_send_queued(node); /* on_work() no longer visits the node. */
        } else {
            node_free(node);
        }
    }
}

static void
request_handle(struct mu_remote_clients_node *node, struct client *client, struct mu_instant now)
{
    struct mu_remote_clients *server = node->server;
    char *request = client->request;
    int64_t cost_ms;

    TAILQ_REMOVE(&server->nodes, node, entry);
    TAILQ_INSERT_TAIL(&server->nodes, node, entry);
    TAILQ_REMOVE(&node->clients, client, entry);
    TAILQ_INSERT_TAIL(&node->clients, client, entry);
    client->request = NULL;
    client->is_registered = true;
    server->handler.request(server->handler.context, client->id, &client->credentials, request,
                            strlen(request));
    free(request);
    cost_ms = (mu_clock_now().ms - now.ms) * SHARE;
    node->turn.ms = node->turn.ms > now.ms - BURST_MS ? node->turn.ms : now.ms - BURST_MS;
    node->turn.ms += cost_ms > COST_MIN_MS ? cost_ms : COST_MIN_MS;
}

/* Returns false if the request of 'client' is a change that must wait. */
static bool
request_passes_throttle(struct mu_remote_clients_node *node, struct client *client,
                        struct mu_instant now)
{
    const struct mu_state *state = mu_core_get_state(node->server->core);

    if (client->request_type == UNPARSED) {
        const struct mu_request_kind *kind = mu_request_kind_parse(client->request);

        client->request_type = kind && kind->is_change ? CHANGE : READ;
    }
    return client->request_type == READ || !state ||
           mu_remote_throttle_admit_change(&node->pace, state, now);
}

/* Does one thing for the node, or arms the timer for it. The node can be freed if true. */
static bool
node_serve(struct mu_remote_clients_node *node, struct mu_instant now)
{
    const struct mu_ipc_handler *handler = &node->server->handler;
    struct client *waiting = NULL;
    struct client *client;

    TAILQ_FOREACH(client, &node->clients, entry) {
        if (client->is_gone) {
            if (client->is_registered) {
                handler->gone(handler->context, client->id);
            }
            client_free(node, client);
            return true;
        }
        waiting = !waiting && client->request ? client : waiting;
    }
    if (!STAILQ_EMPTY(&node->answers) && !mu_tls_stream_has_unsent_data(node->stream)) {
        mu_remote_clients_send_queued(node);
        return true;
    }
    if (!waiting || !STAILQ_EMPTY(&node->answers)) {
        return false;
    }
    if (!mu_instant_is_due(node->turn, now)) {
        work_timer_arm(node->server, node->turn);
        return false;
    }
    for (client = waiting; client; client = TAILQ_NEXT(client, entry)) {
        if (client->request && request_passes_throttle(node, client, now)) {
            request_handle(node, client, now);
            return true;
        }
    }
    work_timer_arm(node->server, mu_instant_after(now, COST_MIN_MS));
    return false;
}

static void
on_work(void *user)
{
    struct mu_remote_clients *server = user;
    struct mu_instant now = mu_clock_now();
    struct mu_remote_clients_node *node;

    TAILQ_FOREACH(node, &server->nodes, entry) {
        if (node_serve(node, now)) {
            work_timer_arm(server, now);
            return;
        }
    }
}

static struct client *
client_add(struct mu_remote_clients_node *node, uint64_t number, const struct mu_api_frame *ask)
{
    struct client *client = malloc(sizeof(*client));

    mu_assert(client);
    *client = (struct client){.id = node->server->next_id++, .number = number};
    mu_credentials_make_remote(node->name, ask, &client->credentials);
    if (TAILQ_EMPTY(&node->clients)) {
        TAILQ_INSERT_TAIL(&node->server->nodes, node, entry);
    }
    TAILQ_INSERT_TAIL(&node->clients, client, entry);
    return client;
}

static const char *
request_receive(struct mu_remote_clients_node *node, uint64_t number,
                const struct mu_api_frame *ask)
{
    struct client *found = NULL;
    struct client *client;
    uint32_t count = 0;

    TAILQ_FOREACH(client, &node->clients, entry) {
        count += !client->is_gone;
        found = !client->is_gone && client->number == number ? client : found;
    }
    if (ask->is_gone) {
        if (found && found->is_registered) {
            found->is_gone = true;
        } else if (found) {
            client_free(node, found);
        }
        return NULL;
    }
    if (found ? found->is_answer_due : count == MU_ASK_CLIENTS_MAX) {
        return "floods the cluster with requests";
    }
    client = found ? found : client_add(node, number, ask);
    client->request = strdup(ask->request);
    mu_assert(client->request);
    client->request_type = UNPARSED;
    client->is_answer_due = true;
    return NULL;
}

const char *
mu_remote_clients_receive(struct mu_remote_clients_node *node,
                          const struct mu_effect_link_ask *frame)
{
    struct mu_remote_clients *server = node->server;
    struct mu_api_frame ask;
    const char *offense = mu_api_frame_decode(&server->scratch, frame->bytes, &ask)
                              ? request_receive(node, frame->number, &ask)
                              : "has sent a malformed request";

    mu_arena_reset(&server->scratch);
    work_timer_arm(server, mu_clock_now());
    return offense;
}

struct mu_remote_clients_node *
mu_remote_clients_add_node(struct mu_remote_clients *server, const char *name,
                           struct mu_tls_stream *stream)
{
    struct mu_remote_clients_node *node = malloc(sizeof(*node));

    mu_assert(node);
    *node =
        (struct mu_remote_clients_node){.server = server, .name = strdup(name), .stream = stream};
    mu_assert(node->name);
    TAILQ_INIT(&node->clients);
    STAILQ_INIT(&node->answers);
    return node;
}

void
mu_remote_clients_remove_node(struct mu_remote_clients_node *node)
{
    struct client *client;

    if (!node) {
        return;
    }
    node->stream = NULL;
    while (!STAILQ_EMPTY(&node->answers)) {
        answer_pop(node);
    }
    TAILQ_FOREACH(client, &node->clients, entry) {
        client->is_gone = true;
    }
    work_timer_arm(node->server, mu_clock_now());
    if (TAILQ_EMPTY(&node->clients)) {
        node_free(node);
    }
}

struct mu_remote_clients *
mu_remote_clients_new(struct mu_loop *loop, const struct mu_ipc_handler *handler,
                      const struct mu_core *core)
{
    struct mu_remote_clients *server = malloc(sizeof(*server));

    mu_assert(server);
    *server =
        (struct mu_remote_clients){.handler = *handler, .core = core, .next_id = FIRST_CLIENT};
    TAILQ_INIT(&server->nodes);
    mu_loop_timer_init(&server->work, loop, on_work, server);
    mu_arena_init(&server->scratch, SCRATCH_SIZE_MAX);
    return server;
}

void
mu_remote_clients_free(struct mu_remote_clients *server)
{
    if (!server) {
        return;
    }
    for (struct mu_remote_clients_node *node = TAILQ_FIRST(&server->nodes), *next; node;
         node = next) {
        next = TAILQ_NEXT(node, entry);
        for (struct client *client = TAILQ_FIRST(&node->clients), *after; client; client = after) {
            after = TAILQ_NEXT(client, entry);
            free(client->request);
            free(client);
        }
        node_free(node);
    }
    mu_loop_timer_disarm(&server->work);
    mu_arena_done(&server->scratch);
    free(server);
}
