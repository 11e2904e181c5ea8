/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_READ_CIB_H
#define MU_TOOLS_COMMON_READ_CIB_H

/* Read CIB: parses a <cib> in this machine's time zone. */

#include "model/cib_status.h"

/* As mu_cib_status_read_cib(), which knows no zone: dates without an offset are
 * those of this machine, as they are for a daemon that runs here. */
MU_NODISCARD int mu_read_cib(struct mu_arena *arena, struct mu_span xml, int64_t now_ms,
                             enum mu_config_strictness strictness,
                             struct mu_snapshot **ret_snapshot, struct mu_errbuf *err);

#endif /* MU_TOOLS_COMMON_READ_CIB_H */
