/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "remote/remote.h"

#include <stdarg.h>

#include "base/panic.h"
#include "base/text.h"
#include "remote/remote_private.h"

static const size_t ARENA_SIZE_MAX = (size_t)1 << 30;
static const int64_t TAKE_MS = 10000;
/* Longer than the executor's own limit: only the cluster decides that a link is lost. */
static const int64_t SILENCE_MS = 15000;
/* For so long after its last frame, a link keeps older ones out. */
static const int64_t PRECEDENCE_MS = 60000;
static const int64_t REFUSAL_LOG_MS = 60000;
/* How long a stop waits for an executor, and for the services to move. */
static const int64_t LEAVE_ALONE_MS = 20000;
static const int64_t LEAVE_MS = (int64_t)20 * 60 * 1000;

struct mu_remote *
mu_remote_new(void)
{
    struct mu_arena own;
    struct mu_remote *remote;

    mu_arena_init(&own, ARENA_SIZE_MAX);
    remote = mu_arena_new(&own, struct mu_remote, 1);
    remote->own = own;
    mu_arena_init(&remote->scratch, ARENA_SIZE_MAX);
    mu_arena_init(&remote->operations.arena, ARENA_SIZE_MAX);
    return remote;
}

void
mu_remote_free(struct mu_remote *remote)
{
    struct mu_arena own;

    if (!remote) {
        return;
    }
    mu_arena_done(&remote->scratch);
    mu_arena_done(&remote->operations.arena);
    own = remote->own;
    mu_arena_done(&own);
}

struct mu_remote_effect *
mu_remote_add_effect(struct mu_remote *remote, enum mu_remote_effect_type type)
{
    struct mu_remote_effect *effect = mu_vec_add(&remote->scratch, &remote->effects);

    effect->type = type;
    return effect;
}

void
mu_remote_trace(struct mu_remote *remote, enum mu_trace_level level, const char *format, ...)
{
    struct mu_remote_effect *effect = mu_remote_add_effect(remote, MU_REMOTE_EFFECT_TRACE);
    va_list args;

    effect->trace.level = level;
    va_start(args, format);
    effect->trace.text = mu_text_clean(&remote->scratch,
                                       mu_text_vmake(&remote->scratch, format, args), MU_TEXT_LINE);
    va_end(args);
}

static void
frame_send(struct mu_remote *remote, uint64_t id, const struct mu_link_frame *frame)
{
    mu_remote_add_effect(remote, MU_REMOTE_EFFECT_SEND)->link =
        (struct mu_remote_link){.id = id, .bytes = mu_link_frame_encode(&remote->scratch, frame)};
}

void
mu_remote_send(struct mu_remote *remote, const struct mu_link_frame *frame)
{
    if (remote->holder.id != 0) {
        frame_send(remote, remote->holder.id, frame);
    }
}

static void
executor_link_drop(struct mu_remote *remote)
{
    remote->holder.id = 0;
    mu_remote_operations_on_link_lost(remote);
}

void
mu_remote_disconnect(struct mu_remote *remote)
{
    if (remote->holder.id != 0) {
        mu_remote_add_effect(remote, MU_REMOTE_EFFECT_CLOSE)->link.id = remote->holder.id;
        executor_link_drop(remote);
    }
}

static void
boot_handle(struct mu_remote *remote, const struct mu_remote_boot *event)
{
    mu_assert(event->incarnation != 0);
    remote->is_booted = true;
    remote->boot_id = mu_arena_strdup(&remote->own, event->boot_id);
    remote->machine_id = event->machine_id;
    remote->incarnation = event->incarnation;
    remote->processors = event->processors > 0 ? event->processors : 1;
    remote->release = mu_arena_strdup(&remote->own, event->release);
    if (event->cluster && *event->cluster) {
        remote->cluster = mu_arena_strdup(&remote->own, event->cluster);
    }
    remote->binding_path = mu_arena_strdup(&remote->own, event->binding_path);
    mu_remote_operations_boot(remote, event);
    mu_remote_lease_restore(remote, event->memory);
}

static struct mu_remote_caller *
pending_link_find(struct mu_remote *remote, uint64_t id)
{
    for (size_t i = 0; i < MU_REMOTE_CALLERS_MAX; i++) {
        if (remote->callers[i].id == id) {
            return &remote->callers[i];
        }
    }
    return NULL;
}

static void
pending_link_close(struct mu_remote *remote, struct mu_remote_caller *caller)
{
    mu_remote_add_effect(remote, MU_REMOTE_EFFECT_CLOSE)->link.id = caller->id;
    caller->id = 0;
}

static void
pending_link_add(struct mu_remote *remote, const struct mu_remote_link *link)
{
    struct mu_remote_caller *caller = pending_link_find(remote, 0);

    if (link->is_unbound && remote->holder.id == 0) {
        remote->cluster = NULL;
        remote->holder.node[0] = '\0';
    }
    if (!caller) {
        caller = &remote->callers[0];
        for (size_t i = 1; i < MU_REMOTE_CALLERS_MAX; i++) {
            if (remote->callers[i].deadline.ms < caller->deadline.ms) {
                caller = &remote->callers[i];
            }
        }
        pending_link_close(remote, caller);
    }
    caller->id = link->id;
    caller->deadline = mu_instant_after(remote->now, TAKE_MS);
    (void)mu_text_format(caller->address, sizeof(caller->address), "%s",
                         link->text ? link->text : "an unknown address");
}

static void
pending_link_refuse(struct mu_remote *remote, struct mu_remote_caller *caller, const char *why,
                    bool is_in_use)
{
    frame_send(
        remote, caller->id,
        &(struct mu_link_frame){.type = MU_LINK_REFUSED, .is_in_use = is_in_use, .text = why});
    if (remote->refusal_logged.ms == 0 ||
        remote->now.ms - remote->refusal_logged.ms >= REFUSAL_LOG_MS) {
        remote->refusal_logged = remote->now;
        mu_remote_trace(remote, MU_TRACE_WARNING, "refused a connection from %s: %s",
                        caller->address, why);
    }
    pending_link_close(remote, caller);
}

/* Returns why 'take' is refused, or null. */
static const char *
takeover_validate(struct mu_remote *remote, const struct mu_link_take *take, bool *ret_is_in_use)
{
    const struct mu_remote_holder *holder = &remote->holder;
    struct mu_arena *arena = &remote->scratch;
    bool is_held = holder->node[0] && remote->now.ms - holder->last_received.ms < PRECEDENCE_MS;

    if (take->version_min > MU_LINK_VERSION || take->version_max < MU_LINK_VERSION_MIN) {
        return mu_text_make(
            arena,
            "muster-remoted supports protocol versions %d to %d, and the cluster "
            "%u to %u; upgrade Muster on %s",
            MU_LINK_VERSION_MIN, MU_LINK_VERSION, take->version_min, take->version_max,
            take->version_min > MU_LINK_VERSION ? "the remote node" : "the cluster nodes");
    }
    if (remote->cluster && strcmp(remote->cluster, take->cluster) != 0) {
        return mu_text_make(arena,
                            "the machine belongs to the cluster \"%s\", not to \"%s\"; to move "
                            "it, remove it from that cluster, then delete %s on it",
                            remote->cluster, take->cluster,
                            remote->binding_path ? remote->binding_path : "its cluster binding");
    }
    if (remote->lease.is_testing) {
        return "the node is testing its watchdog; wait until it has rebooted";
    }
    if (is_held && !holder->is_released && strcmp(holder->node, take->node) != 0) {
        return mu_text_make(arena,
                            "the machine is already connected as node \"%s\"; correct the address "
                            "of node \"%s\"",
                            holder->node, take->node);
    }
    if (is_held && mu_link_compare_age(take->link, holder->link) < 0) {
        *ret_is_in_use = !holder->is_released && take->version_max >= MU_LINK_VERSION_IN_USE;
        return mu_text_make(arena,
                            "cluster node \"%s\" has made a newer connection, which takes "
                            "precedence until it has been silent for %lld s",
                            holder->executor, (long long)(PRECEDENCE_MS / 1000));
    }
    return NULL;
}

static void
takeover_accept(struct mu_remote *remote, struct mu_remote_caller *caller,
                const struct mu_link_take *take)
{
    struct mu_remote_holder *holder = &remote->holder;
    uint32_t version = take->version_max < MU_LINK_VERSION ? take->version_max : MU_LINK_VERSION;
    const struct mu_link_frame welcome = {.type = MU_LINK_WELCOME,
                                          .welcome = {.version = version,
                                                      .release = remote->release,
                                                      .boot_id = remote->boot_id,
                                                      .machine_id = remote->machine_id,
                                                      .incarnation = remote->incarnation,
                                                      .previous = remote->operations.link,
                                                      .sequence = remote->operations.sequence,
                                                      .processors = remote->processors,
                                                      .terms = mu_remote_lease_get_terms(remote)}};

    mu_remote_send(remote, &(struct mu_link_frame){.type = MU_LINK_MOVED});
    mu_remote_disconnect(remote);
    if (!remote->cluster) {
        remote->cluster = mu_arena_strdup(&remote->own, take->cluster);
        mu_remote_add_effect(remote, MU_REMOTE_EFFECT_BIND)->text = remote->cluster;
    }
    *holder = (struct mu_remote_holder){
        .version = version, .id = caller->id, .link = take->link, .last_received = remote->now};
    (void)mu_text_format(holder->node, sizeof(holder->node), "%s", take->node);
    (void)mu_text_format(holder->executor, sizeof(holder->executor), "%s", take->executor);
    caller->id = 0;
    mu_remote_trace(remote, MU_TRACE_INFO, "connected as node \"%s\" to cluster node \"%s\" (%s)",
                    take->node, take->executor, caller->address);
    mu_remote_send(remote, &welcome);
    mu_remote_lease_send_heartbeat(remote);
    if (remote->is_leaving) {
        mu_remote_send(remote, &(struct mu_link_frame){.type = MU_LINK_LEAVE});
    }
    mu_remote_add_effect(remote, MU_REMOTE_EFFECT_TAKEN)->taken = *take;
}

static void
pending_link_receive(struct mu_remote *remote, struct mu_remote_caller *caller,
                     struct mu_span bytes)
{
    struct mu_link_frame frame;
    const char *why = "the first frame is not a valid TAKE; check that the peer is musterd";
    bool is_in_use = false;

    if (mu_link_frame_decode(&remote->scratch, bytes, &frame) && frame.type == MU_LINK_TAKE) {
        why = takeover_validate(remote, &frame.take, &is_in_use);
    }
    if (why) {
        pending_link_refuse(remote, caller, why, is_in_use);
    } else {
        takeover_accept(remote, caller, &frame.take);
    }
}

/* Returns false if an executor does not send such a frame. */
static bool
executor_frame_dispatch(struct mu_remote *remote, struct mu_link_frame *frame)
{
    switch (frame->type) {
    case MU_LINK_BEAT:
        remote->holder.beats_count++;
        mu_remote_lease_on_heartbeat(remote, &frame->beat);
        return true;
    case MU_LINK_DO:
        mu_remote_operations_execute(remote, frame);
        return true;
    case MU_LINK_KILL:
        mu_remote_operations_kill(remote, frame->number);
        return true;
    case MU_LINK_BYE:
        mu_remote_trace(remote, MU_TRACE_INFO, "cluster node \"%s\" has stopped the connection",
                        remote->holder.executor);
        remote->holder.is_released = true;
        mu_remote_disconnect(remote);
        return true;
    case MU_LINK_JOB:
    case MU_LINK_ANSWER:
        mu_remote_add_effect(remote, frame->type == MU_LINK_JOB ? MU_REMOTE_EFFECT_JOB
                                                                : MU_REMOTE_EFFECT_ANSWER)
            ->call = (struct mu_remote_call){.number = frame->number, .bytes = frame->payload};
        return true;
    case MU_LINK_TAKE:
    case MU_LINK_REFUSED:
    case MU_LINK_WELCOME:
    case MU_LINK_DONE:
    case MU_LINK_NEWS:
    case MU_LINK_LEAVE:
    case MU_LINK_MOVED:
    case MU_LINK_ASK:
        break;
    }
    return false;
}

static void
frame_receive(struct mu_remote *remote, const struct mu_remote_link *link)
{
    struct mu_remote_caller *caller = pending_link_find(remote, link->id);
    struct mu_link_frame frame;

    if (caller) {
        pending_link_receive(remote, caller, link->bytes);
        return;
    }
    if (link->id != remote->holder.id) {
        return;
    }
    remote->holder.last_received = remote->now;
    if (!mu_link_frame_decode(&remote->scratch, link->bytes, &frame) ||
        !executor_frame_dispatch(remote, &frame)) {
        mu_remote_trace(remote, MU_TRACE_ERROR,
                        "closing the connection: cluster node \"%s\" sent an invalid frame; check "
                        "that both run a supported version of Muster",
                        remote->holder.executor);
        mu_remote_disconnect(remote);
    }
}

static void
on_link_closed(struct mu_remote *remote, const struct mu_remote_link *link)
{
    struct mu_remote_caller *caller = pending_link_find(remote, link->id);

    if (caller) {
        caller->id = 0;
    } else if (link->id == remote->holder.id) {
        mu_remote_trace(remote, MU_TRACE_WARNING,
                        "lost the connection to cluster node \"%s\": %s; resources keep running",
                        remote->holder.executor, link->text ? link->text : "closed");
        executor_link_drop(remote);
    }
}

static void
shutdown_start(struct mu_remote *remote)
{
    if (!remote->is_leaving) {
        remote->is_leaving = true;
        remote->leaving_since = remote->now;
        mu_remote_send(remote, &(struct mu_link_frame){.type = MU_LINK_LEAVE});
    }
}

static struct mu_instant
shutdown_deadline(const struct mu_remote *remote)
{
    const struct mu_remote_holder *holder = &remote->holder;
    struct mu_instant since = remote->leaving_since;

    if (!remote->is_leaving) {
        return MU_INSTANT_NEVER;
    }
    if (holder->id != 0) {
        return mu_instant_after(since, LEAVE_MS);
    }
    if (holder->is_released || !remote->lease.memory.is_holding) {
        return since;
    }
    return mu_instant_after(holder->last_received.ms > since.ms ? holder->last_received : since,
                            LEAVE_ALONE_MS);
}

static void
shutdown_finish(struct mu_remote *remote)
{
    bool is_clean = remote->holder.is_released || !remote->lease.memory.is_holding;

    if (!is_clean) {
        mu_remote_trace(remote, MU_TRACE_ERROR,
                        "exiting although resources might still run on this node: %s; start "
                        "muster-remoted again, or the node will be fenced",
                        remote->holder.id != 0 ? "timed out moving them"
                                               : "no cluster node is connected");
    }
    mu_remote_disconnect(remote);
    mu_remote_lease_on_exit(remote);
    mu_remote_add_effect(remote, MU_REMOTE_EFFECT_EXIT)->exit_code = is_clean ? 0 : 1;
    remote->has_ended = true;
}

static void
event_dispatch(struct mu_remote *remote, const struct mu_remote_event *event)
{
    switch (event->type) {
    case MU_REMOTE_EVENT_BOOT:
        boot_handle(remote, &event->boot);
        break;
    case MU_REMOTE_EVENT_TIMER:
        break;
    case MU_REMOTE_EVENT_OPENED:
        pending_link_add(remote, &event->link);
        break;
    case MU_REMOTE_EVENT_FRAME:
        frame_receive(remote, &event->link);
        break;
    case MU_REMOTE_EVENT_CLOSED:
        on_link_closed(remote, &event->link);
        break;
    case MU_REMOTE_EVENT_OP_RESULT:
        mu_remote_operations_on_result(remote, &event->op_result);
        break;
    case MU_REMOTE_EVENT_CHECK:
        mu_remote_send(
            remote, &(struct mu_link_frame){.type = MU_LINK_NEWS, .text = event->check_resource});
        break;
    case MU_REMOTE_EVENT_SHUTDOWN:
        shutdown_start(remote);
        break;
    case MU_REMOTE_EVENT_JOB:
    case MU_REMOTE_EVENT_ASK:
        mu_remote_send(remote, &(struct mu_link_frame){.type = event->type == MU_REMOTE_EVENT_JOB
                                                                   ? MU_LINK_JOB
                                                                   : MU_LINK_ASK,
                                                       .number = event->call.number,
                                                       .payload = event->call.bytes});
        break;
    case MU_REMOTE_EVENT_JOBS_BUSY:
        remote->lease.is_jobs_busy = event->is_jobs_busy;
        if (event->is_jobs_busy) {
            mu_remote_lease_mark_busy(remote);
        }
        break;
    case MU_REMOTE_EVENT_TEST:
        mu_remote_lease_test_watchdog(remote);
        break;
    case MU_REMOTE_EVENT_WATCHDOG:
        mu_remote_lease_on_watchdog_event(remote, &event->watchdog);
        break;
    }
}

static void
timers_process(struct mu_remote *remote)
{
    struct mu_remote_holder *holder = &remote->holder;

    for (size_t i = 0; i < MU_REMOTE_CALLERS_MAX; i++) {
        if (remote->callers[i].id != 0 &&
            mu_instant_is_due(remote->callers[i].deadline, remote->now)) {
            pending_link_close(remote, &remote->callers[i]);
        }
    }
    if (holder->id != 0 && remote->now.ms - holder->last_received.ms >= SILENCE_MS) {
        mu_remote_trace(remote, MU_TRACE_WARNING,
                        "lost the connection to cluster node \"%s\": nothing received for %lld s",
                        holder->executor, (long long)(SILENCE_MS / 1000));
        mu_remote_disconnect(remote);
    }
    mu_remote_lease_update_watchdog(remote);
    if (holder->id != 0 && mu_instant_is_due(holder->beat_due, remote->now)) {
        mu_remote_lease_send_heartbeat(remote);
    }
    if (mu_instant_is_due(shutdown_deadline(remote), remote->now)) {
        shutdown_finish(remote);
    }
}

void
mu_remote_handle_event(struct mu_remote *remote, const struct mu_remote_event *event,
                       struct mu_remote_effects *ret_effects)
{
    mu_assert(event->now.ms >= remote->now.ms);
    mu_assert(remote->is_booted == (event->type != MU_REMOTE_EVENT_BOOT));
    mu_arena_reset(&remote->scratch);
    memset(&remote->effects, 0, sizeof(remote->effects));
    remote->now = event->now;
    mu_remote_operations_compact(remote);
    if (!remote->has_ended) {
        mu_remote_lease_check_expiry(remote);
    }
    if (!remote->has_ended) {
        event_dispatch(remote, event);
    }
    if (!remote->has_ended) {
        timers_process(remote);
    }
    ret_effects->items = remote->effects.items;
    ret_effects->count = (uint32_t)remote->effects.count;
}

struct mu_instant
mu_remote_deadline(const struct mu_remote *remote)
{
    struct mu_instant deadline;

    if (!remote->is_booted || remote->has_ended) {
        return MU_INSTANT_NEVER;
    }
    deadline = mu_instant_min(shutdown_deadline(remote), mu_remote_lease_deadline(remote));
    for (size_t i = 0; i < MU_REMOTE_CALLERS_MAX; i++) {
        if (remote->callers[i].id != 0) {
            deadline = mu_instant_min(deadline, remote->callers[i].deadline);
        }
    }
    return remote->holder.id != 0 ? mu_instant_min(deadline, remote->holder.beat_due) : deadline;
}

bool
mu_remote_is_connected(const struct mu_remote *remote)
{
    return remote->holder.id != 0;
}
