/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/guard/witness.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/panic.h"
#include "base/text.h"
#include "daemon/guard/file.h"
#include "daemon/guard/keys.h"
#include "daemon/guard/logger.h"
#include "daemon/guard/process.h"
#include "daemon/guard/systemd.h"
#include "daemon/guard/udp.h"
#include "guard/packet.h"
#include "sys/log.h"

enum {
    UDP_FD = MU_GUARDD_PROCESS_FDS,
    FDS_COUNT,
    DATAGRAMS_MAX = 64,
    SCAN_PAUSE_MS = 1000,
    COMPLAINT_PAUSE_MS = 60000,
    EXIT_FLUSH_MS = 1000,
};

/* It is never freed, because its worker remains. */
struct cluster {
    struct cluster *next;
    struct mu_guard *guard; /* Null after its key was removed, or it has left. */
    struct mu_digest key;
    char name[MU_GUARDD_KEY_NAME_SIZE];
    struct mu_guardd_file record;
};

struct witness {
    const struct mu_guardd_witness_options *options;
    struct mu_guardd_process process;
    struct mu_guardd_udp udp;
    struct cluster *clusters;
    struct cluster stranger; /* Has a random key, and so answers that any other is wrong. */
    struct mu_instant scan_allowed;
    struct mu_instant complaint_allowed;
    bool is_leaving;
    struct mu_guardd_keys keys;
};

static void
cluster_step(struct witness *witness, struct cluster *cluster, struct mu_guard_event *event)
{
    struct mu_guard_effects effects;
    bool has_left = false;

    if (!cluster->guard) {
        return;
    }
    event->now = mu_guardd_process_now(&witness->process);
    mu_guard_handle_event(cluster->guard, event, &effects);
    for (const struct mu_guard_effect *effect = effects.items;
         effects.count > 0 && effect < effects.items + effects.count; effect++) {
        if (effect->type == MU_GUARD_EFFECT_SEND) {
            mu_guardd_udp_send(&witness->udp, &effect->send, true);
        } else if (effect->type == MU_GUARD_EFFECT_STORE && cluster != &witness->stranger) {
            mu_guardd_file_write(&cluster->record, effect->record);
        } else if (effect->type == MU_GUARD_EFFECT_TRACE) {
            mu_guardd_log(effect->trace.level, "key \"%s\": %s", cluster->name, effect->trace.text);
        }
        has_left = has_left || effect->type == MU_GUARD_EFFECT_EXIT;
    }
    if (has_left) {
        mu_guard_free(cluster->guard);
        cluster->guard = NULL;
    }
}

static void
cluster_guard_start(struct witness *witness, struct cluster *cluster)
{
    cluster->guard = mu_guard_new();
    cluster_step(witness, cluster,
                 &(struct mu_guard_event){.type = MU_GUARD_EVENT_BOOT,
                                          .boot = {.session = mu_guardd_process_random(),
                                                   .record = cluster->record.content,
                                                   .is_witness = true,
                                                   .witness_key = cluster->key}});
}

/* A record is named after its key, so that renaming the key file loses nothing. */
static void
cluster_add_for_key(struct witness *witness, struct mu_digest key, const char *name)
{
    struct cluster *cluster = witness->clusters;
    char record[MU_DIGEST_TEXT_SIZE];
    int error;

    while (cluster && !mu_digest_is_equal(cluster->key, key)) {
        cluster = cluster->next;
    }
    if (!cluster) {
        cluster = calloc(1, sizeof(*cluster));
        mu_assert(cluster);
        cluster->next = witness->clusters;
        cluster->key = key;
        witness->clusters = cluster;
        (void)mu_text_format(record, sizeof(record), "%016llx",
                             (unsigned long long)mu_guard_key_id(key));
        mu_guardd_file_init(&cluster->record, witness->options->state, record);
    }
    if (cluster->guard || cluster->record.worker.is_busy) {
        return;
    }
    (void)mu_text_format(cluster->name, sizeof(cluster->name), "%s", name);
    error = mu_guardd_file_read(&cluster->record);
    if (error) {
        mu_guardd_log(MU_TRACE_ERROR,
                      "cannot read \"%s\": %s; the nodes announce their leases again",
                      cluster->record.path, strerror(-error));
    }
    mu_guardd_log(MU_TRACE_INFO, "serving key \"%s\" on UDP port %u", name, witness->options->port);
    cluster_guard_start(witness, cluster);
}

static void
keys_reload(struct witness *witness)
{
    struct mu_guardd_keys *keys = &witness->keys;
    char status[sizeof("STATUS=keys: 4294967295")];

    mu_guardd_keys_read(keys, witness->options->keys);
    for (struct cluster *cluster = witness->clusters; cluster; cluster = cluster->next) {
        uint32_t i = 0;

        while (i < keys->count && !mu_digest_is_equal(keys->items[i].key, cluster->key)) {
            i++;
        }
        if (i == keys->count && cluster->guard) {
            mu_guardd_log(MU_TRACE_INFO, "no longer serving key \"%s\"", cluster->name);
            mu_guard_free(cluster->guard);
            cluster->guard = NULL;
        }
    }
    for (uint32_t i = 0; i < keys->count; i++) {
        cluster_add_for_key(witness, keys->items[i].key, keys->items[i].name);
    }
    (void)mu_text_format(status, sizeof(status), "STATUS=keys: %u", keys->count);
    mu_guardd_systemd_notify(status);
    witness->scan_allowed =
        mu_instant_after(mu_guardd_process_now(&witness->process), SCAN_PAUSE_MS);
}

static struct cluster *
cluster_find(const struct witness *witness, struct mu_span bytes)
{
    struct cluster *cluster = witness->clusters;

    while (cluster && !(cluster->guard && mu_guard_has_packet_key(cluster->guard, bytes))) {
        cluster = cluster->next;
    }
    return cluster;
}

static void
unknown_peer_log(struct witness *witness, const struct mu_guard_address *peer)
{
    char text[INET6_ADDRSTRLEN] = "";

    if (mu_instant_is_due(witness->complaint_allowed, witness->process.now)) {
        (void)inet_ntop(AF_INET6, peer->ip, text, sizeof(text));
        mu_guardd_log(MU_TRACE_WARNING,
                      "refusing %s: its key is unknown; store the output of \"muster fence "
                      "witness-key\" on that node as \"%s/NAME.key\"",
                      strchr(text, '.') ? strrchr(text, ':') + 1 : text, witness->options->keys);
        witness->complaint_allowed = mu_instant_after(witness->process.now, COMPLAINT_PAUSE_MS);
    }
}

static void
datagram_handle(struct witness *witness, struct mu_guard_event *event)
{
    struct mu_span bytes = event->datagram.bytes;
    struct cluster *cluster = cluster_find(witness, bytes);
    struct mu_guard_packet packet;

    if (!cluster && (witness->is_leaving || !mu_guard_decode_packet(bytes, &packet) ||
                     packet.type != MU_GUARD_RENEW)) {
        return;
    }
    if (!cluster &&
        mu_instant_is_due(witness->scan_allowed, mu_guardd_process_now(&witness->process))) {
        keys_reload(witness);
        cluster = cluster_find(witness, bytes);
        if (!cluster) {
            unknown_peer_log(witness, &event->datagram.peer);
        }
    }
    cluster_step(witness, cluster ? cluster : &witness->stranger, event);
}

static void
cluster_poll(struct witness *witness, struct cluster *cluster)
{
    const char *fault = cluster->record.fault;

    if (mu_guardd_worker_take_finished(&cluster->record.worker)) {
        cluster_step(witness, cluster,
                     &(struct mu_guard_event){.type = MU_GUARD_EVENT_STORED,
                                              .store_fault = fault[0] != '\0' ? fault : NULL});
    }
    if (witness->process.has_stop_signal && !witness->is_leaving) {
        cluster_step(witness, cluster, &(struct mu_guard_event){.type = MU_GUARD_EVENT_LEAVE});
    }
    if (cluster->guard && mu_instant_is_due(mu_guard_next_timer(cluster->guard),
                                            mu_guardd_process_now(&witness->process))) {
        cluster_step(witness, cluster, &(struct mu_guard_event){.type = MU_GUARD_EVENT_TIMER});
    }
}

static void
loop_run(struct witness *witness)
{
    struct mu_instant due = MU_INSTANT_NEVER;
    bool is_serving = false;

    while (is_serving || !witness->is_leaving) {
        struct pollfd fds[FDS_COUNT] = {[UDP_FD] = {.fd = witness->udp.fd, .events = POLLIN}};
        struct mu_guard_event event = {.type = MU_GUARD_EVENT_DATAGRAM};

        mu_guardd_process_wait(&witness->process, fds, FDS_COUNT, due);
        for (int i = 0; i < DATAGRAMS_MAX && mu_guardd_udp_receive(&witness->udp, &event.datagram);
             i++) {
            datagram_handle(witness, &event);
        }
        if (witness->process.has_reload_signal && !witness->is_leaving) {
            witness->process.has_reload_signal = false;
            witness->keys.problems_id = 0;
            keys_reload(witness);
        }
        due = MU_INSTANT_NEVER;
        is_serving = false;
        for (struct cluster *cluster = witness->clusters; cluster; cluster = cluster->next) {
            cluster_poll(witness, cluster);
            due = cluster->guard ? mu_instant_min(due, mu_guard_next_timer(cluster->guard)) : due;
            is_serving = is_serving || cluster->guard;
        }
        witness->is_leaving = witness->process.has_stop_signal;
        (void)mu_guardd_log_write_pending();
    }
}

/* The lock lasts until the process ends. */
static int
state_lock(const char *directory)
{
    int fd;

    (void)mkdir(directory, 0700);
    fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0 || access(directory, W_OK) < 0) {
        mu_log(MU_TRACE_ERROR,
               "cannot use state directory \"%s\": %s; specify another with --state", directory,
               strerror(errno));
        return MU_GUARDD_EXIT_FAILED;
    }
    if (flock(fd, LOCK_EX | LOCK_NB) < 0 && errno == EWOULDBLOCK) {
        mu_log(MU_TRACE_ERROR, "another witness is running with state directory \"%s\"", directory);
        return MU_GUARDD_EXIT_BUSY;
    }
    return MU_GUARDD_EXIT_OK;
}

int
mu_guardd_witness_run(const struct mu_guardd_witness_options *options)
{
    static struct witness witness;
    int status = state_lock(options->state);
    int error;

    witness.options = options;
    witness.udp.fd = -1;
    (void)mu_guardd_systemd_init();
    if (status != MU_GUARDD_EXIT_OK || !mu_guardd_process_init(&witness.process)) {
        return status != MU_GUARDD_EXIT_OK ? status : MU_GUARDD_EXIT_FAILED;
    }
    error = mu_guardd_udp_open(&witness.udp, options->port);
    if (error) {
        mu_log(MU_TRACE_ERROR,
               "cannot listen on UDP port %u: %s; a witness cannot run on a node of its own "
               "cluster; on any other machine, specify another port with --port",
               options->port, strerror(-error));
        return MU_GUARDD_EXIT_FAILED;
    }
    witness.stranger.key =
        (struct mu_digest){mu_guardd_process_random(), mu_guardd_process_random()};
    cluster_guard_start(&witness, &witness.stranger);
    keys_reload(&witness);
    mu_guardd_systemd_ready();
    loop_run(&witness);
    mu_guardd_log_flush(mu_guardd_process_now(&witness.process).ms + EXIT_FLUSH_MS);
    return MU_GUARDD_EXIT_OK;
}
