/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/job/job_transfer.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <jansson.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/field.h"
#include "base/text.h"
#include "daemon/job/job_chunk.h"
#include "daemon/job/job_record.h"
#include "replica/state.h"
#include "sys/clock.h"
#include "sys/log.h"
#include "sys/spawn.h"

enum {
    TRANSFERS_COUNT_MAX = 16, /* In both directions together. */
    PEERS_COUNT_MAX = 64,     /* For which a failure is remembered. */
    SMALL_SIZE = 2048,        /* So few bytes are not worth two processes. */
    OFFER_SIZE_MAX = 256,
    TEXT_SIZE_MAX = 2 * MU_JOB_CHUNK_DIRECT_SIZE + MU_JOB_CHUNK_OVERHEAD,
    QUEUE_MS = 2000,
    START_MS = 4000,
    OFFER_MS = QUEUE_MS + START_MS + 2000,
    HELPER_MS = 10000,
    REAP_MS = 1000,
    RETRY_MS = 60000, /* The ring is used for this long after a failure. */
};

enum stage {
    UNUSED,
    /* On the client's node. */
    REQUESTED,
    AWAITING_OFFER,
    RECEIVING,
    /* On the node that has the output. */
    QUEUED,
    STARTING,
    SENDING,
    /* The helper was killed and has yet to exit. */
    KILLED,
};

struct transfer {
    struct mu_job_transfers *owner;
    enum stage stage;
    struct mu_loop_timer deadline; /* The deadline of the stage. */
    struct mu_job_fetch fetch;     /* In a sender, 'query.node' is the client's node. */
    uint32_t source_id;            /* The node that has the output. */
    pid_t pid;                     /* The helper; 0: none. */
    int fd;                        /* The helper's standard output. */
    char *text;                    /* What the helper has printed; on the heap. */
    size_t length;
};

/* The last failure of a transfer from a node, which may be this one. */
struct failure {
    uint32_t source_id;
    struct mu_instant retry;
};

struct mu_job_transfers {
    struct mu_job_transfer_config config;
    struct transfer transfers[TRANSFERS_COUNT_MAX];
    struct failure failures[PEERS_COUNT_MAX]; /* By node ID, modulo their number. */
    const struct transfer *sender;            /* Holds the port; null: none. */
};

static void on_helper_output(void *user, int fd, int events);

static void
stage_enter(struct transfer *transfer, enum stage stage, int64_t timeout_ms)
{
    transfer->stage = stage;
    mu_loop_timer_arm(&transfer->deadline, mu_instant_after(mu_clock_now(), timeout_ms));
}

/* A transfer whose helper still runs keeps its slot, so that helpers stay bounded. */
static void
transfer_end(struct transfer *transfer)
{
    mu_loop_timer_disarm(&transfer->deadline);
    transfer->stage = transfer->pid > 0 ? KILLED : UNUSED;
    if (transfer->pid > 0) {
        (void)kill(transfer->pid, SIGKILL);
    }
}

static struct transfer *
free_slot_find(struct mu_job_transfers *transfers)
{
    for (size_t i = 0; i < TRANSFERS_COUNT_MAX; i++) {
        if (transfers->transfers[i].stage == UNUSED) {
            return &transfers->transfers[i];
        }
    }
    return NULL;
}

static bool
is_direct_usable(const struct mu_job_transfers *transfers, uint32_t source_id)
{
    const struct failure *failure = &transfers->failures[source_id % PEERS_COUNT_MAX];

    return transfers->config.port != 0 &&
           (failure->source_id != source_id || mu_instant_is_due(failure->retry, mu_clock_now()));
}

static void
failure_record(const struct transfer *transfer, const char *cause)
{
    struct mu_job_transfers *transfers = transfer->owner;

    if (is_direct_usable(transfers, transfer->source_id)) {
        mu_log(MU_TRACE_INFO,
               "cannot transfer job output directly between this node and node "
               "\"%s\": %.200s; sending job output through Corosync for the "
               "next %d s; see transfer_port in muster.conf(5)",
               transfer->fetch.query.node, cause, RETRY_MS / 1000);
    }
    transfers->failures[transfer->source_id % PEERS_COUNT_MAX] =
        (struct failure){transfer->source_id, mu_instant_after(mu_clock_now(), RETRY_MS)};
}

/* ---- Helper processes ----------------------------------------------------------------- */

/* Starts a sender of the file 'path', or else a receiver. Returns 0 or a negative errno. */
static int
helper_start(struct transfer *transfer, int64_t port, const char *path, int stdin_fd)
{
    char numbers[3][24];
    const char *argv[] = {MU_TRANSFER_PROGRAM,
                          path ? "send" : "receive",
                          numbers[0],
                          numbers[1],
                          path ? numbers[2] : NULL,
                          path,
                          NULL};
    struct mu_spawn spawn = {.argv = argv,
                             .options = {.resets_signals = true,
                                         .stdin_fd = stdin_fd,
                                         .closes_fds = true,
                                         .parent_death_signal = SIGKILL}};
    struct mu_loop *loop = transfer->owner->config.loop;
    int output[2];
    int result;

    mu_text_format(numbers[0], sizeof(numbers[0]), "%" PRIu32, transfer->source_id);
    mu_text_format(numbers[1], sizeof(numbers[1]), "%" PRId64, port);
    mu_text_format(numbers[2], sizeof(numbers[2]), "%" PRIu64, transfer->fetch.query.offset);
    if (pipe2(output, O_CLOEXEC) < 0) {
        return -errno;
    }
    spawn.options.stdout_fd = output[1];
    transfer->text = malloc(TEXT_SIZE_MAX + 1);
    result = transfer->text ? mu_loop_fd_add(loop, output[0], POLLIN, on_helper_output, transfer)
                            : -ENOMEM;
    if (result == 0) {
        (void)fcntl(output[0], F_SETFL, O_NONBLOCK);
        result = mu_spawn_start(&spawn, NULL);
    }
    (void)close(output[1]);
    if (result < 0) {
        mu_loop_fd_remove(loop, output[0]);
        (void)close(output[0]);
        free(transfer->text);
        transfer->text = NULL;
        return result;
    }
    transfer->pid = result;
    transfer->fd = output[0];
    transfer->length = 0;
    return 0;
}

/* Reaps a helper that is exiting. Returns whether it has succeeded. */
static bool
helper_reap(struct transfer *transfer)
{
    pid_t pid = transfer->pid;

    mu_loop_fd_remove(transfer->owner->config.loop, transfer->fd);
    (void)close(transfer->fd);
    transfer->pid = 0;
    return mu_spawn_wait(pid, REAP_MS) == 0;
}

/* ---- The client's node ---------------------------------------------------------------- */

static void
query_send(const struct transfer *transfer, enum mu_node_query_type type)
{
    const struct mu_job_transfer_config *config = &transfer->owner->config;
    struct mu_node_query query = transfer->fetch.query;
    struct mu_request request = {.type = MU_REQUEST_NODE_QUERY,
                                 .client = transfer->fetch.client,
                                 .request = transfer->fetch.request,
                                 .user = "musterd"};
    struct mu_arena arena;

    query.type = type;
    mu_arena_init(&arena, 1 << 20);
    request.name = mu_node_query_format(&query, &arena);
    config->query(config->user, &request);
    mu_arena_done(&arena);
}

static void
chunk_deliver(struct transfer *transfer, const char *text)
{
    const struct mu_job_transfer_config *config = &transfer->owner->config;

    config->deliver(config->user, &(struct mu_effect_node_query){.node = transfer->fetch.query.node,
                                                                 .request = transfer->fetch.request,
                                                                 .is_for_us = true,
                                                                 .facts = text});
    transfer_end(transfer);
}

static void
fetch_via_corosync(struct transfer *transfer, const char *cause)
{
    failure_record(transfer, cause);
    query_send(transfer, MU_NODE_QUERY_JOB_OUTPUT);
    transfer_end(transfer);
}

static void
fetch_start(struct transfer *transfer)
{
    const struct mu_job_transfer_config *config = &transfer->owner->config;
    const struct mu_node_query *query = &transfer->fetch.query;
    const struct mu_state *state = mu_core_get_state(config->core);
    const struct mu_state_node *source = mu_state_find_node_by_name(state, query->node);

    if (transfer->fetch.is_local) {
        char *text = mu_job_link_output_reply(config->jobs, query->run, query->offset);

        chunk_deliver(transfer, text ? text : "");
        free(text);
    } else if (source && !source->is_remote && is_direct_usable(transfer->owner, source->id)) {
        transfer->source_id = source->id;
        query_send(transfer, MU_NODE_QUERY_JOB_TRANSFER);
        stage_enter(transfer, AWAITING_OFFER, OFFER_MS);
    } else {
        query_send(transfer, MU_NODE_QUERY_JOB_OUTPUT);
        transfer_end(transfer);
    }
}

bool
mu_job_transfers_fetch_chunk(struct mu_job_transfers *transfers, const struct mu_job_fetch *fetch)
{
    struct transfer *transfer = free_slot_find(transfers);

    if (transfer) {
        transfer->fetch = *fetch;
        stage_enter(transfer, REQUESTED, 0);
    }
    return transfer != NULL;
}

/* The key travels through a pipe: every user can read a process's arguments. */
static void
receiver_start(struct transfer *transfer, const json_t *offer)
{
    const json_t *key = json_object_get(offer, "key");
    int input[2];
    int error = pipe2(input, O_CLOEXEC) < 0 ? -errno : 0;

    if (!error) {
        bool is_written = json_is_string(key) &&
                          write(input[1], json_string_value(key), json_string_length(key)) > 0;

        (void)close(input[1]);
        error = is_written ? helper_start(transfer, mu_field_number(offer, "port"), NULL, input[0])
                           : -EBADMSG;
        (void)close(input[0]);
    }
    if (error) {
        fetch_via_corosync(transfer, strerror(-error));
    } else {
        stage_enter(transfer, RECEIVING, HELPER_MS);
    }
}

bool
mu_job_transfers_take_reply(struct mu_job_transfers *transfers,
                            const struct mu_effect_node_query *reply)
{
    json_t *json = strnlen(reply->facts, OFFER_SIZE_MAX) < OFFER_SIZE_MAX
                       ? json_loads(reply->facts, 0, NULL)
                       : NULL;
    const json_t *offer = json_object_get(json, "transfer");
    bool is_offer = offer != NULL;

    for (size_t i = 0; i < TRANSFERS_COUNT_MAX; i++) {
        struct transfer *transfer = &transfers->transfers[i];

        if (transfer->stage != AWAITING_OFFER || transfer->fetch.request != reply->request ||
            strcmp(transfer->fetch.query.node, reply->node) != 0) {
            continue;
        }
        if (is_offer) {
            receiver_start(transfer, offer);
        } else {
            transfer_end(transfer);
        }
    }
    json_decref(json);
    return is_offer;
}

/* ---- The node that has the output ----------------------------------------------------- */

static void
reply_send(const struct transfer *transfer, const char *text)
{
    const struct mu_job_transfer_config *config = &transfer->owner->config;

    config->reply(config->user,
                  &(struct mu_effect_node_query){.node = transfer->fetch.query.node,
                                                 .request = transfer->fetch.request},
                  text);
}

static void
reply_via_corosync(struct transfer *transfer)
{
    const struct mu_node_query *query = &transfer->fetch.query;
    char *text = mu_job_link_output_reply(transfer->owner->config.jobs, query->run, query->offset);

    if (text) {
        reply_send(transfer, text);
    }
    free(text);
    transfer_end(transfer);
}

static struct transfer *
oldest_queued_find(struct mu_job_transfers *transfers)
{
    struct transfer *oldest = NULL;

    for (size_t i = 0; i < TRANSFERS_COUNT_MAX; i++) {
        struct transfer *transfer = &transfers->transfers[i];

        if (transfer->stage == QUEUED &&
            (!oldest || transfer->deadline.deadline.ms < oldest->deadline.deadline.ms)) {
            oldest = transfer;
        }
    }
    return oldest;
}

static void
queued_sender_start(struct mu_job_transfers *transfers)
{
    struct transfer *next;

    while (!transfers->sender && (next = oldest_queued_find(transfers))) {
        char path[MU_JOB_RUN_PATH_SIZE];
        int error;

        mu_job_link_output_path(transfers->config.jobs, next->fetch.query.run, path);
        error = helper_start(next, transfers->config.port, path, MU_SPAWN_NULL);
        if (error) {
            failure_record(next, strerror(-error));
            reply_via_corosync(next);
        } else {
            transfers->sender = next;
            stage_enter(next, STARTING, START_MS);
        }
    }
}

char *
mu_job_transfers_handle_query(struct mu_job_transfers *transfers,
                              const struct mu_effect_node_query *effect,
                              const struct mu_node_query *query, uint32_t own_id)
{
    struct transfer *transfer = free_slot_find(transfers);
    char path[MU_JOB_RUN_PATH_SIZE];
    int64_t size;

    mu_job_link_output_path(transfers->config.jobs, query->run, path);
    size = mu_job_record_output_size(path);
    if (!transfer || !is_direct_usable(transfers, own_id) || size <= SMALL_SIZE ||
        (uint64_t)(size - SMALL_SIZE) <= (query->offset & ~MU_JOB_CHUNK_MAY_SKIP)) {
        return mu_job_link_output_reply(transfers->config.jobs, query->run, query->offset);
    }
    transfer->fetch = (struct mu_job_fetch){.request = effect->request, .query = *query};
    mu_text_format(transfer->fetch.query.node, sizeof(transfer->fetch.query.node), "%s",
                   effect->node);
    transfer->source_id = own_id;
    stage_enter(transfer, QUEUED, QUEUE_MS);
    queued_sender_start(transfers);
    return NULL;
}

/* ---- Events --------------------------------------------------------------------------- */

/* Ends the present stage, which has timed out or failed for 'cause'. */
static void
stage_abort(struct transfer *transfer, const char *cause)
{
    switch (transfer->stage) {
    case AWAITING_OFFER:
    case RECEIVING:
        fetch_via_corosync(transfer, cause);
        break;
    case STARTING:
        failure_record(transfer, cause);
        reply_via_corosync(transfer);
        break;
    case QUEUED:
        reply_via_corosync(transfer);
        break;
    case SENDING: /* The receiver notices, and falls back. */
    case KILLED:
    case REQUESTED:
    case UNUSED:
        transfer_end(transfer);
        break;
    }
}

static void
on_deadline(void *user)
{
    struct transfer *transfer = user;

    if (transfer->stage == REQUESTED) {
        fetch_start(transfer);
    } else {
        stage_abort(transfer, "timed out");
    }
}

static void
helper_finish(struct transfer *transfer)
{
    struct mu_job_transfers *transfers = transfer->owner;
    bool has_succeeded = helper_reap(transfer);

    if (has_succeeded && transfer->stage == RECEIVING) {
        chunk_deliver(transfer, transfer->text);
    } else if (has_succeeded && transfer->stage == SENDING) {
        transfer_end(transfer);
    } else {
        stage_abort(transfer, transfer->length > 0 ? transfer->text : "muster-transfer failed");
    }
    free(transfer->text);
    transfer->text = NULL;
    if (transfers->sender == transfer) {
        transfers->sender = NULL;
        queued_sender_start(transfers);
    }
}

/* A helper closes its output only by exiting. */
static void
on_helper_output(void *user, int fd, int events)
{
    struct transfer *transfer = user;
    ssize_t count = read(fd, transfer->text + transfer->length, TEXT_SIZE_MAX - transfer->length);
    char *newline;

    (void)events;
    if (count < 0 && (errno == EAGAIN || errno == EINTR)) {
        return;
    }
    transfer->length += count > 0 ? (size_t)count : 0;
    transfer->text[transfer->length] = '\0';
    if (count <= 0) {
        helper_finish(transfer);
        return;
    }
    newline = transfer->stage == STARTING ? strchr(transfer->text, '\n') : NULL;
    if (newline) {
        *newline = '\0';
        reply_send(transfer, transfer->text);
        stage_enter(transfer, SENDING, HELPER_MS);
    }
}

struct mu_job_transfers *
mu_job_transfers_new(const struct mu_job_transfer_config *config)
{
    struct mu_job_transfers *transfers = calloc(1, sizeof(*transfers));

    if (!transfers) {
        return NULL;
    }
    transfers->config = *config;
    for (size_t i = 0; i < TRANSFERS_COUNT_MAX; i++) {
        struct transfer *transfer = &transfers->transfers[i];

        transfer->owner = transfers;
        mu_loop_timer_init(&transfer->deadline, config->loop, on_deadline, transfer);
    }
    return transfers;
}

void
mu_job_transfers_free(struct mu_job_transfers *transfers)
{
    for (size_t i = 0; transfers && i < TRANSFERS_COUNT_MAX; i++) {
        struct transfer *transfer = &transfers->transfers[i];

        transfer_end(transfer);
        if (transfer->pid > 0) {
            (void)helper_reap(transfer);
        }
        free(transfer->text);
    }
    free(transfers);
}
