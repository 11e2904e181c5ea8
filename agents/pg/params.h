/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_AGENTS_PG_PARAMS_H
#define MU_AGENTS_PG_PARAMS_H

/* Params: the parameters of ocf:muster:postgresql, from the environment, and its metadata. */

#include "agents/pg/core/policy.h"
#include "base/errbuf.h"

/* An unset text is empty. */
struct mu_pg_params {
    const char *pgdata, *bindir, *config, *logfile, *user, *password, *hosts, *async_nodes;
    int64_t storage_timeout_ms;
    struct mu_pg_settings settings;
};

/* Sets 'err' for an invalid value. A typing error must not stop a database, so a safe value applies
 * where there is one; otherwise returns false. The texts are set even then, for a stop. */
bool mu_pg_params_read(struct mu_arena *arena, struct mu_pg_params *ret_params,
                       struct mu_errbuf *err);

/* Returns the address at which standbys reach 'node'; 'node' itself if hosts lacks it. */
const char *mu_pg_params_find_host(struct mu_arena *arena, const struct mu_pg_params *params,
                                   const char *node);

void mu_pg_params_print_metadata(void);

#endif /* MU_AGENTS_PG_PARAMS_H */
