/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "node/machine_id.h"

#include "base/text.h"
#include "node/core_private.h"
#include "replica/feature.h"
#include "wire/list.h"

enum { RESEND_MS = 2000, LOST_COUNT_MAX = 64 };

bool
mu_machine_id_is_lost(const struct mu_state_node *node)
{
    return node->machine_id != 0 &&
           (node->state == MU_NODE_STATE_UNCLEAN || node->state == MU_NODE_STATE_UNKNOWN ||
            (node->state == MU_NODE_STATE_LOST_GRACE && !node->is_remote));
}

struct mu_machine_id_list
mu_machine_id_list_lost(const struct mu_state *state, struct mu_arena *arena)
{
    struct mu_machine_id_list list = {
        mu_arena_new(arena, struct mu_machine_id_entry, LOST_COUNT_MAX), 0};

    for (uint32_t i = 0; i < state->nodes_count && list.count < LOST_COUNT_MAX; i++) {
        if (mu_machine_id_is_lost(&state->nodes[i])) {
            list.items[list.count++] =
                (struct mu_machine_id_entry){state->nodes[i].id, state->nodes[i].machine_id};
        }
    }
    return list;
}

static void
entry_visit(struct mu_archive *archive, struct mu_machine_id_entry *entry)
{
    mu_archive_u32(archive, &entry->node_id);
    mu_archive_u64(archive, &entry->machine_id);
}

void
mu_machine_id_visit_list(struct mu_archive *archive, struct mu_machine_id_list *list)
{
    MU_ARCHIVE_LIST(archive, list->items, list->count, entry_visit);
}

void
mu_machine_id_restore_lost(struct mu_state *state, struct mu_machine_id_list list)
{
    for (uint32_t i = 0; i < list.count && mu_state_level(state) >= MU_FEATURE_MACHINE_ID; i++) {
        struct mu_state_node *node = mu_state_get_node(state, list.items[i].node_id);

        if (node && node->state == MU_NODE_STATE_UNKNOWN) {
            node->machine_id = list.items[i].machine_id;
        }
    }
}

/* The cluster itself starts and stops the machine of a guest. */
bool
mu_machine_id_is_unrecorded(const struct mu_state *state, const struct mu_state_node *node,
                            uint64_t machine_id)
{
    return node->machine_id != machine_id && mu_state_level(state) >= MU_FEATURE_MACHINE_ID &&
           (!node->is_remote || node->remote.kind == MU_REMOTE_KIND_REMOTE);
}

/* Without fencing, nothing would end the wait. */
bool
mu_machine_id_is_substitute(const struct mu_state *state, const struct mu_state_node *node,
                            const char *boot_id, uint64_t machine_id)
{
    return node && node->machine_id != 0 && machine_id != 0 && node->machine_id != machine_id &&
           node->state != MU_NODE_STATE_DOWN && !mu_text_equal(node->boot_id, boot_id) &&
           state->config && state->config->options.fencing_enabled;
}

const char *
mu_machine_id_describe_substitute(struct mu_arena *arena, const char *name)
{
    return mu_text_make(arena,
                        "node \"%s\" has started on another machine, and is admitted when its "
                        "previous machine is fenced; if that is off, run \"muster node "
                        "clearstate %s\"",
                        name, name);
}

static void
substitutes_log(struct mu_core *core)
{
    const char *names[MU_MEMBERS_COUNT_MAX];
    uint32_t count = 0;
    uint64_t sum = 0;

    for (uint32_t i = 0; i < core->membership.hellos_count; i++) {
        const struct mu_core_hello *hello = &core->membership.hellos[i];
        const struct mu_state_node *node = mu_state_find_node(&core->state, hello->node_id);

        if (mu_machine_id_is_substitute(&core->state, node, hello->body.boot_id,
                                        hello->body.machine_id)) {
            names[count++] = node->name;
            sum += hello->incarnation;
        }
    }
    for (uint32_t i = 0; i < count && sum != core->machine.logged_incarnations; i++) {
        mu_core_trace(core, MU_TRACE_WARNING, MU_TOPIC_VIEW, "%s",
                      mu_machine_id_describe_substitute(&core->scratch, names[i]));
    }
    core->machine.logged_incarnations = sum;
}

void
mu_machine_id_reconcile(struct mu_core *core)
{
    const struct mu_state_node *self;

    if (core->phase != MU_CORE_ACTIVE) {
        return;
    }
    if (core->membership.hellos_count > core->state.members_count) {
        substitutes_log(core);
    }
    self = mu_state_find_node(&core->state, core->node_id);
    if (self && mu_machine_id_is_unrecorded(&core->state, self, core->machine_id) &&
        mu_instant_is_due(core->machine.report_due, core->now)) {
        struct mu_body_link entry = {
            .news = MU_LINK_NEWS_MACHINE, .node_id = core->node_id, .machine_id = core->machine_id};
        struct mu_body_links body = {&entry, 1};

        core->machine.report_due = mu_instant_after(core->now, RESEND_MS);
        (void)mu_outbox_send(core, MU_MSG_LINKS, MU_LANE_RESULT,
                             mu_body_encode(&core->scratch, mu_body_links, &body));
    }
}
