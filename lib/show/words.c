/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Texts that several answers need: revisions, names, times. */

#include "base/text.h"
#include "base/time.h"
#include "model/lease.h"
#include "show/show.h"

const char *
mu_show_revision_name(const struct mu_state *state, struct mu_arena *arena,
                      bool is_full)
{
    if (is_full) {
        return mu_text_make(
            arena, "%lld.%lld.%llu", (long long)state->admin_epoch,
            (long long)state->config_epoch, (unsigned long long)state->version);
    }
    return mu_text_make(arena, "%lld.%lld", (long long)state->admin_epoch,
                        (long long)state->config_epoch);
}

bool
mu_show_is_by_lease(const struct mu_state *state, const struct mu_state_fence *fence)
{
    return fence->state == MU_FENCE_DONE
               ? fence->is_by_lease
               : state->config && mu_lease_is_device_name(state->config, fence->device);
}

const char *
mu_show_node(const struct mu_state *state, uint32_t id)
{
    const struct mu_state_node *node =
        state && id ? mu_state_find_node(state, id) : NULL;

    return node ? node->name : NULL;
}

char *
mu_show_clean(char *text)
{
    for (char *at = text; *at;) {
        uint32_t code;
        unsigned length = mu_text_character(at, &code);

        if (length == 0) {
            *at = '?';
        }
        at += length > 0 ? length : 1;
    }
    return text;
}

json_t *
mu_show_time(int64_t wall_ms)
{
    char text[MU_TIME_SIZE];

    if (wall_ms == 0) {
        return json_null();
    }
    mu_time_format(wall_ms, text);
    return json_string(text);
}
