/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/remote/relay.h"

#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#include "api/request_kind.h"
#include "base/panic.h"
#include "base/text.h"
#include "daemon/api/ipc.h"
#include "remote/api_frame.h"
#include "sys/clock.h"
#include "sys/settings.h"
#include "wire/writer.h"

enum { TAKEOVER_MS = 15000, ARENA_SIZE_MAX = 1 << 30 };

#define REFUSAL(code, text) "{\"error\":{\"code\":" #code ",\"text\":\"" text "\"}}"

static const char unconnected[] =
    REFUSAL(-107, "this remote node is not connected to a cluster; run \\\"muster status\\\" on a "
                  "cluster member, and \\\"journalctl -u muster-remoted\\\" here");
static const char oversized[] =
    REFUSAL(-7, "the request is too large for a remote node; run the command on a cluster member");
static const char doubtful[] =
    REFUSAL(-110, "the connection to the cluster was lost, and it is unknown whether the request "
                  "was applied; check the cluster state before you retry");
static const char subscription[] = "{\"request\":\"events\"}";
static const char subscribed[] = "{\"result\":{\"subscribed\":true}}";

struct client {
    TAILQ_ENTRY(client) entry;
    uint64_t id;
    struct mu_api_credentials credentials;
    char *request;    /* On the heap, until it is answered. */
    bool is_doubtful; /* A former executor might have carried the request out. */
    bool is_subscribed;
    bool is_unknown; /* The executor has yet to get the subscription. */
    enum { NOTHING, REQUEST, SUBSCRIPTION } sent; /* What the executor has not answered. */
};

struct mu_remoted_relay {
    struct mu_remoted_relay_config config;
    struct mu_ipc *ipc;
    TAILQ_HEAD(, client) clients;
    bool is_connected;
    struct mu_instant wait_deadline; /* Without an executor, requests wait until then. */
    struct mu_loop_timer work;
    struct mu_arena arena;
    struct mu_writer answer; /* The chunks so far, on 'arena'. */
};

static struct client *
client_find(const struct mu_remoted_relay *relay, uint64_t id)
{
    struct client *client;

    TAILQ_FOREACH(client, &relay->clients, entry) {
        if (client->id == id) {
            return client;
        }
    }
    return NULL;
}

static void
request_forward(const struct mu_remoted_relay *relay, const struct client *client,
                const char *request)
{
    const struct mu_api_frame ask = {.is_gone = !request,
                                     .is_root = client->credentials.uid == 0,
                                     .may_change = client->credentials.may_change,
                                     .is_job_only = client->credentials.is_job_only,
                                     .user = client->credentials.user,
                                     .request = request};
    struct mu_remote_event event = {.type = MU_REMOTE_EVENT_ASK, .call.number = client->id};
    struct mu_arena arena;

    mu_arena_init(&arena, ARENA_SIZE_MAX);
    event.call.bytes = mu_api_frame_encode(&arena, &ask);
    relay->config.step(relay->config.user, &event);
    mu_arena_done(&arena);
}

static void
client_respond(const struct mu_remoted_relay *relay, struct client *client, const char *text,
               size_t size)
{
    free(client->request);
    client->request = NULL;
    client->is_doubtful = false;
    mu_ipc_send(relay->ipc, client->id, MU_FRAME_RESPONSE, text, size);
}

static void
pending_requests_forward(void *user)
{
    struct mu_remoted_relay *relay = user;
    struct client *client;

    TAILQ_FOREACH(client, &relay->clients, entry) {
        if (client->is_doubtful &&
            !mu_request_kind_is_repeatable(mu_request_kind_parse(client->request))) {
            client_respond(relay, client, doubtful, strlen(doubtful));
        }
    }
    if (!relay->is_connected && !mu_instant_is_due(relay->wait_deadline, mu_clock_now())) {
        mu_loop_timer_arm(&relay->work, relay->wait_deadline);
        return;
    }
    TAILQ_FOREACH(client, &relay->clients, entry) {
        if (!relay->is_connected && client->request &&
            mu_instant_is_due(relay->wait_deadline, mu_clock_now())) {
            client_respond(relay, client, unconnected, strlen(unconnected));
        }
        if (relay->is_connected && client->sent == NOTHING &&
            (client->is_unknown || client->request)) {
            client->sent = client->is_unknown ? SUBSCRIPTION : REQUEST;
            request_forward(relay, client, client->is_unknown ? subscription : client->request);
        }
    }
}

static void
on_request(void *context, uint64_t id, const struct mu_api_credentials *credentials,
           const char *json, size_t size)
{
    struct mu_remoted_relay *relay = context;
    struct client *client = client_find(relay, id);

    if (!client) {
        client = malloc(sizeof(*client));
        mu_assert(client);
        *client = (struct client){.id = id, .credentials = *credentials};
        TAILQ_INSERT_TAIL(&relay->clients, client, entry);
    }
    if (size > MU_ASK_REQUEST_SIZE_MAX) {
        client_respond(relay, client, oversized, strlen(oversized));
        return;
    }
    client->request = strdup(json);
    mu_assert(client->request);
    pending_requests_forward(relay);
}

static void
on_client_closed(void *context, uint64_t id)
{
    struct mu_remoted_relay *relay = context;
    struct client *client = client_find(relay, id);

    mu_assert(client);
    TAILQ_REMOVE(&relay->clients, client, entry);
    if (relay->is_connected) {
        request_forward(relay, client, NULL);
    }
    free(client->request);
    free(client);
}

static void
answer_buffer_reset(struct mu_remoted_relay *relay)
{
    mu_arena_done(&relay->arena);
    mu_arena_init(&relay->arena, ARENA_SIZE_MAX);
    mu_writer_init(&relay->answer, &relay->arena);
}

static void
answer_deliver(struct mu_remoted_relay *relay, struct client *client, bool is_event)
{
    const char *text = (const char *)relay->answer.data;
    size_t size = relay->answer.size;

    if (is_event) {
        mu_ipc_send(relay->ipc, client->id, MU_FRAME_EVENT, text, size);
        return;
    }
    if (client->sent == REQUEST) {
        client->is_subscribed |= size == strlen(subscribed) && memcmp(text, subscribed, size) == 0;
        client_respond(relay, client, text, size);
    } else {
        client->is_unknown = false;
        mu_loop_timer_arm(&relay->work, mu_clock_now());
    }
    client->sent = NOTHING;
}

void
mu_remoted_relay_receive(struct mu_remoted_relay *relay, const struct mu_remote_call *call)
{
    struct client *client = client_find(relay, call->number);
    struct mu_api_frame_chunk chunk;

    if (!mu_api_frame_decode_chunk(call->bytes, &chunk)) {
        return;
    }
    if (chunk.bytes.size == 0) {
        if (chunk.is_event && chunk.is_last) { /* See mu_remote_clients_disconnect(). */
            mu_ipc_disconnect(relay->ipc, call->number,
                              "the connection host cannot build a response or an event; check "
                              "the load and the free memory of that node");
        }
        return;
    }
    /* The socket refuses a response that is over the limit. */
    if (client && relay->answer.size <= MU_FRAME_RESPONSE_SIZE_MAX) {
        mu_writer_raw(&relay->answer, chunk.bytes.data, chunk.bytes.size);
    }
    if (client && chunk.is_last) {
        answer_deliver(relay, client, chunk.is_event);
    }
    if (chunk.is_last) {
        answer_buffer_reset(relay);
    }
}

static void
connection_state_set(struct mu_remoted_relay *relay, bool is_connected)
{
    struct client *client;

    TAILQ_FOREACH(client, &relay->clients, entry) {
        client->is_doubtful |= client->sent == REQUEST;
        client->sent = NOTHING;
        client->is_unknown = client->is_subscribed;
    }
    answer_buffer_reset(relay);
    relay->is_connected = is_connected;
    relay->wait_deadline = mu_instant_after(mu_clock_now(), TAKEOVER_MS);
    mu_loop_timer_arm(&relay->work, mu_clock_now());
}

void
mu_remoted_relay_on_connected(struct mu_remoted_relay *relay)
{
    connection_state_set(relay, true);
}

void
mu_remoted_relay_on_disconnected(struct mu_remoted_relay *relay)
{
    if (relay->is_connected) {
        connection_state_set(relay, false);
    }
}

int
mu_remoted_relay_new(const struct mu_remoted_relay_config *config,
                     struct mu_remoted_relay **ret_relay, struct mu_errbuf *err)
{
    struct mu_remoted_relay *relay = malloc(sizeof(*relay));
    char path[MU_SETTINGS_VALUE_SIZE + 16];
    int error;

    mu_assert(relay);
    *relay = (struct mu_remoted_relay){
        .config = *config,
        .wait_deadline = mu_instant_after(mu_clock_now(), config->is_awaited ? TAKEOVER_MS : 0)};
    TAILQ_INIT(&relay->clients);
    mu_loop_timer_init(&relay->work, config->loop, pending_requests_forward, relay);
    answer_buffer_reset(relay);
    (void)mu_text_format(path, sizeof(path), "%s/musterd.sock", config->run_directory);
    error = mu_ipc_new(
        config->loop, path,
        &(struct mu_ipc_handler){.context = relay, .request = on_request, .gone = on_client_closed},
        &relay->ipc, err);
    if (error) {
        free(relay);
        return error;
    }
    *ret_relay = relay;
    return 0;
}

void
mu_remoted_relay_free(struct mu_remoted_relay *relay)
{
    if (relay) {
        relay->is_connected = false;
        mu_ipc_free(relay->ipc);
        mu_loop_timer_disarm(&relay->work);
        mu_arena_done(&relay->arena);
        free(relay);
    }
}
