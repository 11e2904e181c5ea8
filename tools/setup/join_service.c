/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Join service: a member admits the machines that have the secret; see unattended.h.
 *
 * systemd starts it for a connection to muster-join.socket, and it exits when it is idle. It
 * outlasts the intervals of systemd's start and trigger limits, so no client can exceed them. */
#include <errno.h>
#include <poll.h>
#include <sys/socket.h>
#include <syslog.h>
#include <unistd.h>

#include "sys/clock.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/common/client/live.h"
#include "tools/common/host/local_settings.h"
#include "tools/setup/remote_admit.h"
#include "tools/setup/secret.h"
#include "tools/setup/setup.h"
#include "tools/setup/state.h"
#include "tools/setup/unattended.h"

enum { LISTENER = STDIN_FILENO, IDLE_MS = 10000, GATHER_MS = 200, BATCH_MS = 5000 };
#define ARENA_SIZE_MAX ((size_t)1024 << 20)

/* Returns the answer to a remote node, or null if it can be added now. */
static json_t *
remote_answer(struct mu_tool *tool, const json_t *hello)
{
    json_auto_t *status = mu_setup_machine_daemon_status(tool);
    const json_t *node = mu_live_node(status, mu_field_text(hello, "name"));
    bool is_repeat = mu_field_is_true(hello, "repeat");
    struct mu_errbuf err;

    if (!mu_setup_state_has_config(tool) ||
        !mu_field_is_true(json_object_get(status, "cluster"), "quorate")) {
        return json_pack("{s:s}", "wait", "the cluster is starting, or has no quorum");
    }
    if (!mu_setup_self_fencing_is_applied(tool, json_object_get(hello, "self_fencing"))) {
        return json_pack("{s:s}", is_repeat ? "refused" : "wait",
                         "the self-fencing options differ from the cluster's settings; omit "
                         "them, or run this command on a cluster node first");
    }
    if (is_repeat && !node) {
        return json_pack("{s:s}", "refused",
                         "this machine is set up as a remote node, but not of this cluster; run "
                         "\"muster cluster destroy\" first");
    }
    if (is_repeat) {
        return mu_setup_remote_admit_check(tool, hello, &err)
                   ? json_pack("{s:b}", "joined", 1)
                   : json_pack("{s:s}", "refused", err.text);
    }
    if (!mu_setup_admit_may_replace(status, mu_field_text(hello, "name"), &err)) {
        return json_pack("{s:s}", "wait", err.text);
    }
    return mu_field_is_true(node, "online")
               ? json_pack("{s:s}", "wait", "a node with this host name is online")
               : NULL;
}

/* Returns false for a remote node that is left to the batch. */
static bool
candidate_serve(struct mu_tool *tool, const struct mu_ringconf *conf,
                const struct mu_setup_remote_candidate *one)
{
    struct mu_errbuf err;
    json_t *answer;

    if (!mu_setup_init_match_settings(json_object_get(one->hello, "settings"), conf, &err)) {
        answer = json_pack("{s:s}", "refused", err.text);
    } else if (mu_field_is_true(one->hello, "remote")) {
        answer = remote_answer(tool, one->hello);
    } else {
        mu_setup_admit_with_secret(tool, one->channel, one->hello);
        return true;
    }
    if (!answer) {
        return false;
    }
    (void)mu_setup_channel_send(one->channel, answer);
    return true;
}

static void
batch_serve(struct mu_tool *tool, const struct mu_ringconf *conf,
            struct mu_setup_listener *listener)
{
    struct mu_setup_remote_candidate batch[MU_SETUP_REMOTE_BATCH_MAX];
    struct mu_setup_remote_offer offer = {0};
    int64_t end_ms = mu_clock_now().ms + BATCH_MS;
    size_t count = 0;
    int error;

    do {
        struct mu_setup_remote_candidate *one = &batch[count];

        error = mu_setup_channel_accept(listener, GATHER_MS, &one->channel, &one->hello);
        if (error == -EACCES) {
            syslog(LOG_WARNING, "join attempt rejected: the client does not have the secret");
        } else if (!error && candidate_serve(tool, conf, one)) {
            json_decref(one->hello);
            mu_setup_channel_free(one->channel);
        } else if (!error) {
            count++;
        }
    } while (count > 0 && count < MU_SETUP_REMOTE_BATCH_MAX && mu_clock_now().ms < end_ms &&
             error != -ETIMEDOUT);
    if (count > 0 && !mu_setup_remote_admit_prepare(
                         tool, conf->key_path ? conf->key_path : MU_SETUP_KEY, &offer)) {
        (void)mu_setup_remote_admit(tool, &offer, batch, count);
    }
    for (size_t i = 0; i < count; i++) {
        json_decref(batch[i].hello);
        mu_setup_channel_free(batch[i].channel);
    }
}

int
mu_setup_join_service_run(struct mu_tool *tool, int argc, char **argv)
{
    struct pollfd ready = {.fd = LISTENER, .events = POLLIN};
    struct mu_setup_listener *listener = mu_arena_new(&tool->arena, struct mu_setup_listener, 1);
    int is_listening = 0;

    if (argc > 0) {
        return mu_error_unexpected_argument(tool, argv[0]);
    }
    if (getsockopt(LISTENER, SOL_SOCKET, SO_ACCEPTCONN, &is_listening, &(socklen_t){sizeof(int)}) ||
        !is_listening) {
        return mu_tool_fail(tool, "only muster-join.socket can start this service");
    }
    openlog("muster-setup", LOG_PID, LOG_DAEMON);
    listener->fd = LISTENER;
    while (listener->count > 0 || poll(&ready, 1, IDLE_MS) > 0) {
        struct mu_tool round = *tool;
        struct mu_ringconf conf;

        mu_arena_init(&round.arena, ARENA_SIZE_MAX);
        if (mu_setup_secret_load(&round, &listener->key) &&
            mu_local_settings_read_corosync(&round, &conf)) {
            batch_serve(&round, &conf, listener);
        } else if (listener->count > 0) {
            mu_setup_channel_drop_pending(listener);
        } else {
            (void)close(accept4(LISTENER, NULL, NULL, SOCK_CLOEXEC));
        }
        mu_arena_done(&round.arena);
    }
    return MU_TOOL_OK;
}
