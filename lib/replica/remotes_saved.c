/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "replica/remotes_saved.h"

#include "model/lookup.h"
#include "replica/apply_link.h"
#include "replica/safety.h"

struct mu_remotes_saved
mu_remotes_saved_make(const struct mu_state *state, struct mu_arena *arena)
{
    struct mu_remotes_saved kept = {.is_present = state->remotes_count > 0,
                                    .serial = state->kept_serial};

    if (!kept.is_present) {
        return kept;
    }
    kept.down_ids = mu_arena_new(arena, uint32_t, state->remotes_count);
    kept.armed_ids = mu_arena_new(arena, uint32_t, state->remotes_count);
    for (uint32_t i = 0; i < state->nodes_count; i++) {
        const struct mu_state_node *node = &state->nodes[i];

        if (node->is_remote && (node->state == MU_NODE_STATE_DOWN || mu_remotes_was_down(node))) {
            kept.down_ids[kept.down_count++] = node->id;
        } else if (node->remote.lease_wait_ms > 0 && !mu_remotes_has_unmanaged(state, node)) {
            kept.armed_ids[kept.armed_count++] = node->id;
            if (node->remote.lease_wait_ms > kept.lease_wait_ms) {
                kept.lease_wait_ms = node->remote.lease_wait_ms;
            }
        }
    }
    return kept;
}

size_t
mu_remotes_saved_size(const struct mu_remotes_saved *kept)
{
    return ((size_t)kept->down_count + kept->armed_count) * sizeof(uint32_t);
}

void
mu_remotes_saved_visit(struct mu_archive *archive, struct mu_remotes_saved *kept)
{
    uint32_t ignored;

    kept->is_present = true;
    mu_archive_u64(archive, &kept->serial);
    MU_ARCHIVE_ROWS(archive, kept->down_ids, kept->down_count, ignored, mu_archive_u32);
    MU_ARCHIVE_ROWS(archive, kept->armed_ids, kept->armed_count, ignored, mu_archive_u32);
    mu_archive_i64(archive, &kept->lease_wait_ms);
    (void)ignored;
}

static bool
is_enabled(const struct mu_state *state, const struct mu_config *config, const char *name)
{
    const struct mu_config_node *entry = config ? mu_config_find_node(config, name) : NULL;

    return entry && entry->connection != MU_CONFIG_NONE &&
           !mu_lookup_is_disabled(config, entry->connection, state->wall_ms);
}

bool
mu_remotes_saved_is_disabled_since(const struct mu_state *state, const struct mu_config *superseded,
                                   const char *name)
{
    return is_enabled(state, superseded, name) && !is_enabled(state, state->config, name);
}

void
mu_remotes_saved_restore(struct mu_apply *apply, const struct mu_remotes_saved *kept,
                         const struct mu_config *superseded)
{
    struct mu_state *state = apply->state;

    for (uint32_t i = 0; i < kept->down_count; i++) {
        struct mu_state_node *node = mu_state_get_node(state, kept->down_ids[i]);

        if (node && node->is_remote && !mu_safety_has_runs(state, node->id) &&
            !mu_remotes_saved_is_disabled_since(state, superseded, node->name)) {
            node->has_run = false; /* See mu_remotes_was_down(). */
        }
    }
    for (uint32_t i = 0; i < kept->armed_count; i++) {
        struct mu_state_node *node = mu_state_get_node(state, kept->armed_ids[i]);

        if (node && node->is_remote) {
            node->remote.lease_wait_ms = kept->lease_wait_ms;
            node->remote.lost_position = state->position;
            mu_apply_remote_clear_unreliable_lease(apply, node);
        }
    }
}
