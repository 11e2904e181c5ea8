/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "whatif/rooms.h"

#include "base/text.h"

bool
mu_rooms_can_split_evenly(uint32_t nodes_count)
{
    return nodes_count > 2 && nodes_count % 2 == 0;
}

const char *
mu_rooms_list_missing_requirements(struct mu_arena *arena, const struct mu_lease_policy *policy,
                                   bool has_quorum_device)
{
    const char *const parts[] = {
        has_quorum_device ? NULL : "a quorum device at a third site",
        policy->is_on ? NULL : "self-fencing (self-fencing=true)",
        mu_lease_has_arbiter(policy)
            ? NULL
            : "a witness (self-fencing-witness) or an SBD disk at a third site"};
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, arena);
    for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]); i++) {
        if (parts[i]) {
            mu_text_buffer_add(&text, "%s%s", text.length > 0 ? ", and " : "", parts[i]);
        }
    }
    return text.data;
}
