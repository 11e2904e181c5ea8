/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REMOTE_LINK_PAUSE_H
#define MU_REMOTE_LINK_PAUSE_H

/* Link pause: carries the pause of model/pause.h from an executor to its remote node.
 *
 * It takes the place of the count in the executor's BEAT, which release 0.4 sends as 0 and ignores.
 * The state has no pause before MU_FEATURE_PAUSE. */

#include "remote/link.h"

struct mu_remote;

static inline void
mu_link_set_pause(struct mu_link_beat *beat, int64_t pause_ms)
{
    beat->received_count = (uint64_t)pause_ms;
}

/* Returns 0 if the pause is unknown, or is no token timeout. */
static inline int64_t
mu_link_get_pause_ms(const struct mu_link_beat *beat)
{
    return beat->received_count <= UINT32_MAX ? (int64_t)beat->received_count : 0;
}

/* Returns the pause in the newest BEAT of an executor, or 0. */
int64_t mu_remote_get_pause_ms(const struct mu_remote *remote);

#endif /* MU_REMOTE_LINK_PAUSE_H */
