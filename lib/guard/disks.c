/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Disks: writes this node's heartbeat, obeys its mailbox, and watches the other heartbeats.
 *
 * A disk is a passive voter: a heartbeat that has been written is a grant, and one that
 * stands still has expired. A poison pill makes its node stop the heartbeat, but no proof
 * relies on the pill, so anyone can clear it at any time. */

#include <string.h>

#include "base/text.h"
#include "guard/guard_private.h"

void
mu_guard_disks_reset(struct mu_guard *guard, const struct mu_guard_terms *next)
{
    const struct mu_guard_terms *terms = &guard->arming.terms;

    for (uint32_t i = 0; i < MU_GUARD_DISKS_MAX; i++) {
        struct mu_guard_disk *disk = &guard->disks[i];
        bool is_kept = i < terms->disks_count && i < next->disks_count &&
                       strcmp(terms->disks[i], next->disks[i]) == 0;
        uint64_t number = disk->number;

        if (is_kept) {
            memset(disk->beats, 0, sizeof(disk->beats));
        } else if (i < terms->disks_count || disk->is_known) {
            memset(disk, 0, sizeof(*disk));
            disk->number = number; /* The worker is still busy; its result does not count. */
        }
    }
}

int64_t
mu_guard_disks_last_grant_ms(const struct mu_guard *guard)
{
    const struct mu_guard_terms *terms = &guard->arming.terms;
    int64_t best_ms = 0;

    for (uint32_t i = 0; i < terms->disks_count; i++) {
        int64_t at_ms = guard->disks[i].granted_ms;
        uint32_t count = 0;

        for (uint32_t k = 0; k < terms->disks_count; k++) {
            count += guard->disks[k].granted_ms >= at_ms;
        }
        if (count >= mu_guard_disks_needed_to_grant_lease(terms) && at_ms > best_ms) {
            best_ms = at_ms;
        }
    }
    return best_ms;
}

bool
mu_guard_disks_is_start_refused(const struct mu_guard *guard)
{
    for (uint32_t i = 0; i < guard->arming.terms.disks_count; i++) {
        if (guard->disks[i].is_start_refused) {
            return true;
        }
    }
    return false;
}

/* A node that fences this one also withholds its own grant, so a majority of grants shows
 * that the fencing is over. */
static bool
may_clear_pill(const struct mu_guard *guard, const struct mu_guard_disk *disk)
{
    return disk->pill != MU_GUARD_PILL_NONE && !disk->is_start_refused &&
           (disk->is_pill_stale || guard->policy.may_drop ||
            mu_guard_holder_voter_grant_ms(guard) > disk->pill_ms);
}

void
mu_guard_disks_submit_io(struct mu_guard *guard)
{
    const struct mu_guard_terms *terms = &guard->arming.terms;

    for (uint32_t i = 0; i < terms->disks_count; i++) {
        struct mu_guard_disk *disk = &guard->disks[i];
        struct mu_guard_disk_request request;

        if (disk->number != 0) {
            continue;
        }
        disk->number = ++guard->disk_requests_count;
        disk->submitted_ms = guard->now_ms;
        disk->is_clearing = disk->fault[0] == '\0' && may_clear_pill(guard, disk);
        disk->is_beating =
            disk->read_ms != 0 && disk->fault[0] == '\0' && disk->pill == MU_GUARD_PILL_NONE;
        request = (struct mu_guard_disk_request){
            .number = disk->number,
            .disk = i,
            .path = terms->disks[i],
            .cluster = terms->cluster,
            .node = terms->voters[mu_guard_find_voter(terms, terms->self_id)].name,
            .has_heartbeat = disk->is_beating,
            .heartbeat = {terms->self_id, guard->session, disk->number,
                          mu_guard_arming_get_binding(guard), guard->policy.has_claim},
            .clears_mailbox = disk->is_clearing};
        /* Of two nodes that fence each other, the one that was poisoned first gives up. */
        if (disk->is_beating) {
            request.pills_count = mu_guard_revoker_list_pills(guard, disk, &request.pills);
        }
        mu_guard_add_effect(guard, MU_GUARD_EFFECT_DISK)->disk = request;
    }
}

static void
user_pill_execute(struct mu_guard *guard, const char *path,
                  const struct mu_guard_disk_result *result)
{
    const char *from =
        mu_text_make(&guard->scratch, "from \"%s\" on disk \"%s\"", result->sender, path);

    if (result->pill == MU_GUARD_PILL_TEST) {
        mu_guard_trace(guard, MU_TRACE_INFO, "received a test message %s", from);
    } else if (result->pill == MU_GUARD_PILL_EXIT) {
        guard->arming.is_suspended = true;
        mu_guard_trace(guard, MU_TRACE_WARNING, "received the message \"exit\" %s", from);
    } else {
        mu_guard_reset_node(guard,
                            result->pill == MU_GUARD_PILL_OFF         ? MU_GUARD_OFF
                            : result->pill == MU_GUARD_PILL_CRASHDUMP ? MU_GUARD_CRASHDUMP
                                                                      : MU_GUARD_REBOOT,
                            mu_text_make(&guard->scratch, "it received a poison pill %s", from));
    }
}

static void
mailbox_pill_handle(struct mu_guard *guard, uint32_t index,
                    const struct mu_guard_disk_result *result)
{
    struct mu_guard_disk *disk = &guard->disks[index];
    bool is_new = result->pill != disk->pill || disk->is_clearing;
    bool is_fatal = result->pill != MU_GUARD_PILL_TEST && result->pill != MU_GUARD_PILL_EXIT;

    disk->pill = result->pill;
    if (result->pill == MU_GUARD_PILL_NONE) {
        disk->is_start_refused = false;
    } else if (!disk->is_known) { /* It was meant for an earlier boot. */
        disk->is_pill_stale = true;
        disk->is_start_refused =
            is_fatal && guard->policy.is_start_clean && !guard->memory.is_holding;
    } else if (!result->is_from_guard && (is_new || !disk->is_pill_stale)) {
        disk->is_pill_stale = true;
        user_pill_execute(guard, guard->arming.terms.disks[index], result);
    } else if (is_new) {
        disk->is_pill_stale = false;
        disk->pill_ms = guard->now_ms;
    }
    disk->is_known = true;
}

static void
heartbeats_record(struct mu_guard *guard, struct mu_guard_disk *disk,
                  const struct mu_guard_disk_result *result)
{
    const struct mu_guard_terms *terms = &guard->arming.terms;

    for (uint32_t i = 0; i < terms->voters_count; i++) {
        struct mu_guard_beat *beat = &disk->beats[i];
        const struct mu_guard_disk_row *row = NULL;
        uint32_t count = 0;

        for (uint32_t k = 0; k < result->rows_count; k++) {
            const struct mu_guard_disk_row *other = &result->rows[k];

            /* A renamed node has left a heartbeat in its former slot. */
            if (other->heartbeat.node_id == terms->voters[i].id) {
                row = other;
                count++;
            }
        }
        if (count != 1) {
            *beat = (struct mu_guard_beat){0};
            continue;
        }
        if (beat->changed_ms == 0 || beat->row.heartbeat.session != row->heartbeat.session ||
            beat->row.heartbeat.counter != row->heartbeat.counter) {
            /* The first read can show the last heartbeat of a dead node. */
            if (beat->changed_ms != 0 && row->heartbeat.has_claim &&
                row->heartbeat.node_id != terms->self_id) {
                mu_guard_holder_note_claim(guard, guard->now_ms);
            }
            beat->changed_ms = guard->now_ms;
        }
        beat->row = *row;
    }
}

/* One disk under two paths would count twice. */
static const char *
disk_fault_find(struct mu_guard *guard, uint32_t index, const struct mu_guard_disk_result *result)
{
    for (uint32_t i = 0; !result->fault && i < guard->arming.terms.disks_count; i++) {
        if (i != index && guard->disks[i].read_ms != 0 &&
            memcmp(guard->disks[i].uuid, result->uuid, sizeof(result->uuid)) == 0) {
            return mu_text_make(&guard->scratch,
                                "it is the same disk as \"%s\"; list each disk once",
                                guard->arming.terms.disks[i]);
        }
    }
    return result->fault;
}

void
mu_guard_disks_handle_result(struct mu_guard *guard, const struct mu_guard_disk_result *result)
{
    uint32_t index = 0;
    struct mu_guard_disk *disk;
    const char *fault;

    while (index < MU_GUARD_DISKS_MAX && guard->disks[index].number != result->number) {
        index++;
    }
    if (index == MU_GUARD_DISKS_MAX || result->number == 0) {
        return;
    }
    disk = &guard->disks[index];
    disk->number = 0;
    if (disk->submitted_ms == 0) {
        return;
    }
    fault = disk_fault_find(guard, index, result);
    if (fault && !mu_text_equal(fault, disk->fault)) {
        mu_guard_trace(guard, MU_TRACE_ERROR, "cannot use disk \"%s\": %s",
                       guard->arming.terms.disks[index], fault);
    }
    (void)mu_text_format(disk->fault, sizeof(disk->fault), "%s", fault ? fault : "");
    if (fault) {
        return;
    }
    memcpy(disk->uuid, result->uuid, sizeof(disk->uuid));
    disk->watchdog_ms = result->watchdog_ms;
    disk->read_ms = disk->submitted_ms;
    if (disk->is_beating) {
        disk->granted_ms = disk->submitted_ms;
    }
    heartbeats_record(guard, disk, result);
    mailbox_pill_handle(guard, index, result);
    if (guard->was_start_refused != mu_guard_disks_is_start_refused(guard)) {
        guard->was_start_refused = !guard->was_start_refused;
        (void)mu_guard_record_mark_dirty(guard);
    }
}
