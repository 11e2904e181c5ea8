/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/config/read_cib.h"

#include "sys/zone.h"

/* As mu_cib_status_read_cib(). */
int
/* NOLINTNEXTLINE(readability-function-size) */
mu_read_cib(struct mu_arena *arena, struct mu_span xml, int64_t now_ms,
            enum mu_config_strictness strictness, struct mu_snapshot **ret_snapshot,
            struct mu_errbuf *err)
{
    int r = mu_cib_status_read_cib(arena, xml, now_ms, strictness, ret_snapshot, err);

    if (r == 0) {
        mu_zone_read_local((*ret_snapshot)->now_ms, (*ret_snapshot)->config->zone);
    }
    return r;
}
