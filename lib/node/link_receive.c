/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Takes what a remote node sends. The node is not trusted: it can answer only what it was asked on
 * this link, and any violation closes the link. */

#include <string.h>

#include "base/text.h"
#include "node/core_private.h"
#include "node/health.h"
#include "replica/remotes.h"

enum {
    /* Per second. */
    FLOOD_FRAMES = 5000,
    FLOOD_SIZE = 32 << 20,
    UNREAD_BEATS_MAX = 15,
    PROCESSORS_MAX = 1 << 16,
};

/* After MOVED, the new executor has this long to notify the cluster. */
static const int64_t HANDOVER_MS = 3000;
/* For a machine that has accepted the connection. A new try would only add to its load. */
static const int64_t HANDSHAKE_MS = 6000;

static void
close_for_violation(struct mu_core *core, struct mu_core_link *link, const char *what)
{
    link->attempt_end.ms = 0;
    mu_links_mark_lost(
        core, link, MU_LINK_CAUSE_MISBEHAVED,
        mu_text_make(&core->scratch,
                     "the node %s; check the machine, and restart muster-remoted on it", what));
}

static void
on_accepted(const struct mu_core *core, struct mu_core_link *link)
{
    if (link->phase == MU_LINK_PHASE_OPENING && !link->is_accepted) {
        link->is_accepted = true;
        link->limit = mu_instant_after(core->now, HANDSHAKE_MS);
    }
}

static void
on_opened(struct mu_core *core, struct mu_core_link *link, const char *cluster)
{
    const struct mu_state_node *node = mu_state_find_node(&core->state, link->node_id);
    const struct mu_state_node *own = mu_state_find_node(&core->state, core->node_id);

    if (link->phase != MU_LINK_PHASE_OPENING || !node || !own) {
        return;
    }
    link->phase = MU_LINK_PHASE_TAKING;
    link->extensions_count = 0;
    link->limit = mu_instant_after(core->now, MU_LINK_SILENCE_MS);
    (void)mu_links_send(core, link,
                        &(struct mu_link_frame){.type = MU_LINK_TAKE,
                                                .take = {.version_min = MU_LINK_VERSION_MIN,
                                                         .version_max = MU_LINK_VERSION,
                                                         .cluster = cluster,
                                                         .executor = own->name,
                                                         .node = node->name,
                                                         .node_id = node->id,
                                                         .link = {.epoch = link->number.epoch,
                                                                  .op_id = link->number.op_id}}});
}

/* The adapter's remedy, after the semicolon, is for a machine. A replica has no systemd. */
static const char *
close_reason_format(struct mu_core *core, const struct mu_core_link *link,
                    const struct mu_event_link *event)
{
    const struct mu_state_node *node = mu_state_find_node(&core->state, link->node_id);
    const struct mu_config_node *entry = node ? mu_remotes_find_config(&core->state, node) : NULL;
    const char *text = event->text ? event->text : "the connection was closed";
    const struct mu_config_resource *container;

    if (!entry || entry->remote_kind != MU_REMOTE_KIND_BUNDLE ||
        (event->fault != MU_LINK_FAULT_REFUSED && event->fault != MU_LINK_FAULT_HANGUP)) {
        return text;
    }
    container = &core->state.config->resources[entry->container];
    return mu_text_make(&core->scratch,
                        "%.*s; the container must run muster-remoted; run \"%s logs %s\" on its "
                        "host",
                        (int)strcspn(text, ";"), text, container->type, container->id);
}

static void
on_closed(struct mu_core *core, struct mu_core_link *link, const struct mu_event_link *event)
{
    enum mu_link_cause cause = event->fault == MU_LINK_FAULT_UNREACHABLE ? MU_LINK_CAUSE_SILENT
                               : event->fault == MU_LINK_FAULT_OVERFLOW  ? MU_LINK_CAUSE_MISBEHAVED
                                                                         : MU_LINK_CAUSE_CLOSED;

    link->id = 0;
    if (event->fault == MU_LINK_FAULT_QUIET) {
        mu_links_mark_unresponsive(core, link);
    } else {
        mu_links_mark_lost(core, link, cause, close_reason_format(core, link, event));
    }
}

static void
on_welcome(struct mu_core *core, struct mu_core_link *link, const struct mu_link_welcome *welcome)
{
    const struct mu_state_node *node = mu_state_find_node(&core->state, link->node_id);

    if (welcome->version < MU_LINK_VERSION_MIN || welcome->version > MU_LINK_VERSION) {
        close_for_violation(core, link, "has chosen a protocol version that was not offered");
        return;
    }
    if (node &&
        mu_machine_id_is_substitute(&core->state, node, welcome->boot_id, welcome->machine_id)) {
        mu_links_mark_lost(core, link, MU_LINK_CAUSE_CLOSED,
                           mu_machine_id_describe_substitute(&core->scratch, node->name));
        return;
    }
    link->phase = MU_LINK_PHASE_WELCOMED;
    link->machine_id = welcome->machine_id;
    mu_text_clean_to(link->boot_id, sizeof(link->boot_id), welcome->boot_id, MU_TEXT_LINE);
    mu_text_clean_to(link->release, sizeof(link->release), welcome->release, MU_TEXT_LINE);
    link->version = welcome->version;
    link->incarnation = welcome->incarnation;
    link->previous =
        (struct mu_state_link){.epoch = welcome->previous.epoch, .op_id = welcome->previous.op_id};
    link->sequence = welcome->sequence;
    link->processors = welcome->processors < PROCESSORS_MAX ? welcome->processors : PROCESSORS_MAX;
    link->lease.terms = welcome->terms;
    link->cause = MU_LINK_CAUSE_NONE;
    link->reason[0] = '\0';
    link->report_due = core->now;
    mu_links_wake(core, link);
}

static const char *
text_clean(struct mu_core *core, const char *text)
{
    return text ? mu_text_clean(&core->scratch, text, MU_TEXT_LINE) : NULL;
}

static void
op_result_receive(struct mu_core *core, struct mu_core_link *link, struct mu_link_frame *frame)
{
    struct mu_exec_result *result = &frame->done.result;
    char reason[MU_REASON_SIZE_MAX];

    if (result->exit_reason) {
        mu_text_clean_to(reason, sizeof(reason), result->exit_reason, MU_TEXT_LINE);
        result->exit_reason = mu_arena_strdup(&core->scratch, reason);
    }
    /* Other values have a meaning of their own in a RESULT message. */
    if (result->rc < 0 || result->rc > UINT8_MAX) {
        result->rc = 1;
    }
    result->restart_params = text_clean(core, result->restart_params);
    result->private_params = text_clean(core, result->private_params);
    if (!mu_execution_done(core, &link->agents, frame->number, &frame->done)) {
        close_for_violation(core, link, "has reported on an operation that it was not given");
    } else if (link->agents.deferred.count > 0) {
        mu_links_wake(core, link);
    }
}

static void
heartbeat_receive(struct mu_core *core, struct mu_core_link *link, const struct mu_link_beat *beat)
{
    /* The count is only as recent as the BEAT, which can have waited for this daemon. */
    link->unread_count =
        beat->received_count == link->beats_read && link->beats_sent > beat->received_count + 1
            ? link->unread_count + 1
            : 0;
    link->beats_read = beat->received_count;
    if (link->unread_count > UNREAD_BEATS_MAX &&
        link->beats_sent - link->beats_read > UNREAD_BEATS_MAX / 2) {
        close_for_violation(core, link, "has stopped reading its connection");
        return;
    }
    mu_link_lease_on_heartbeat(core, link, beat);
}

static void
job_receive(struct mu_core *core, struct mu_core_link *link, struct mu_span payload)
{
    const char *offense = link->phase == MU_LINK_PHASE_UP
                              ? mu_remote_work_receive(core, link->node_id, payload)
                              : NULL;

    if (offense) {
        close_for_violation(core, link, offense);
    }
}

static void
api_request_receive(struct mu_core *core, const struct mu_core_link *link,
                    const struct mu_link_frame *frame)
{
    const struct mu_state_node *node = mu_state_find_node(&core->state, link->node_id);

    if (node) {
        mu_core_add(core, MU_EFFECT_LINK_ASK)->link_ask = (struct mu_effect_link_ask){
            .id = link->id, .node = node->name, .number = frame->number, .bytes = frame->payload};
    }
}

/* Returns false if a welcomed node does not send such a frame. */
static bool
frame_dispatch(struct mu_core *core, struct mu_core_link *link, struct mu_link_frame *frame)
{
    switch (frame->type) {
    case MU_LINK_BEAT:
        heartbeat_receive(core, link, &frame->beat);
        return true;
    case MU_LINK_DONE:
        op_result_receive(core, link, frame);
        return true;
    case MU_LINK_NEWS:
        mu_health_note_change(core, &link->agents, frame->text);
        mu_links_wake(core, link);
        return true;
    case MU_LINK_LEAVE:
        link->is_leaving = true;
        mu_links_wake(core, link);
        return true;
    case MU_LINK_MOVED:
        mu_links_record_takeover(core, link);
        link->attempt_end.ms = 0;
        mu_links_mark_lost(core, link, MU_LINK_CAUSE_CLOSED,
                           "another cluster node has taken the connection over");
        link->report_due = mu_instant_after(core->now, HANDOVER_MS);
        return true;
    case MU_LINK_JOB:
        job_receive(core, link, frame->payload);
        return true;
    case MU_LINK_ASK:
        api_request_receive(core, link, frame);
        return true;
    case MU_LINK_TAKE:
    case MU_LINK_REFUSED:
    case MU_LINK_WELCOME:
    case MU_LINK_DO:
    case MU_LINK_KILL:
    case MU_LINK_BYE:
    case MU_LINK_ANSWER:
        break;
    }
    return false;
}

static bool
is_flood(const struct mu_core *core, struct mu_core_link *link, size_t size)
{
    if (mu_instant_is_due(link->window_end, core->now)) {
        link->window_end = mu_instant_after(core->now, 1000);
        link->window_frames = 0;
        link->window_size = 0;
    }
    link->window_size += size;
    return ++link->window_frames > FLOOD_FRAMES || link->window_size > FLOOD_SIZE;
}

static void
frame_receive(struct mu_core *core, struct mu_core_link *link, struct mu_span bytes)
{
    bool is_taking = link->phase == MU_LINK_PHASE_TAKING;
    struct mu_link_frame frame;

    if (is_flood(core, link, bytes.size)) {
        close_for_violation(core, link, "floods its connection");
        return;
    }
    if (bytes.size > MU_LINK_REMOTE_SIZE_MAX ||
        !mu_link_frame_decode(&core->scratch, bytes, &frame)) {
        close_for_violation(core, link, "has sent a frame that cannot be decoded");
        return;
    }
    link->limit = mu_instant_after(core->now, mu_links_silence_ms(core, link));
    link->extensions_count = 0;
    if (is_taking && frame.type == MU_LINK_WELCOME) {
        on_welcome(core, link, &frame.welcome);
    } else if (is_taking && frame.type == MU_LINK_REFUSED) {
        link->is_in_use |= frame.is_in_use;
        mu_links_mark_lost(core, link, MU_LINK_CAUSE_CLOSED, frame.text);
    } else if (link->phase < MU_LINK_PHASE_WELCOMED || !frame_dispatch(core, link, &frame)) {
        close_for_violation(core, link,
                            mu_text_make(&core->scratch,
                                         "has sent an unexpected or invalid %s frame",
                                         mu_link_frame_name(frame.type)));
    }
}

void
mu_link_receive_event(struct mu_core *core, const struct mu_event_link *event)
{
    struct mu_core_link *link = mu_links_find(core, (uint32_t)event->id);

    if (!link || link->id != event->id) {
        return;
    }
    switch (event->change) {
    case MU_LINK_ACCEPTED:
        on_accepted(core, link);
        break;
    case MU_LINK_OPENED:
        on_opened(core, link, event->cluster);
        break;
    case MU_LINK_FRAME:
        frame_receive(core, link, event->bytes);
        break;
    case MU_LINK_CLOSED:
        on_closed(core, link, event);
        break;
    }
}
