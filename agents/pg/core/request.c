/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/pg/core/request.h"

#include "base/array.h"

enum { SLEEP_MAX_MS = 1000 };

static const char *const prefixes[] = {"archived",
                                       "force-promote",
                                       "master",
                                       "postgresql",
                                       "readable",
                                       "replication-lag",
                                       "replication-loss",
                                       "replication-notice",
                                       "replication-problem",
                                       "replication-progress",
                                       "replication-quorum",
                                       "replication-required",
                                       "replication-restart",
                                       "replication-state"};

static bool
is_own_attribute(const char *prefix)
{
    return MU_ANY(one, prefixes, MU_COUNT(prefixes), mu_text_equal(*one, prefix));
}

bool
mu_pg_request_is_valid(const struct mu_pg_request *request, size_t size)
{
    const size_t header_size = offsetof(struct mu_pg_request, text);
    const struct mu_pg_names *names = &request->names;

    if (size <= header_size || size - header_size > sizeof(request->text) ||
        request->text[size - header_size - 1] != '\0' ||
        !memchr(request->prefix, '\0', sizeof(request->prefix)) || names->count > MU_PG_NODES_MAX ||
        !MU_ALL(one, names->items, names->count, memchr(*one, '\0', MU_PG_NAME_SIZE))) {
        return false;
    }
    if (request->kind == MU_PG_REQUEST_SET || request->kind == MU_PG_REQUEST_DELETE) {
        return is_own_attribute(request->prefix);
    }
    return request->kind <= MU_PG_REQUEST_KILL_OLD && request->number >= 0 &&
           (request->kind != MU_PG_REQUEST_SLEEP || request->number <= SLEEP_MAX_MS);
}
