/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_API_REQUEST_KIND_H
#define MU_API_REQUEST_KIND_H

/* The table of the requests of muster-api(7): the fields of each, and the rights that it
 * requires. A request that is not in the table is refused. */

#include <jansson.h>
#include <stdbool.h>

#include "base/attr.h"
#include "base/errbuf.h"

/* The version of the interface. It is raised when something is removed or changes its
 * meaning, not when something is added. */
enum { MU_API_VERSION = 1 };

enum mu_api_type { MU_API_TEXT, MU_API_NUMBER, MU_API_FLAG, MU_API_OBJECT };

struct mu_request_field {
    const char *name;
    enum mu_api_type type;
    bool is_required;
};

enum { MU_REQUEST_FIELDS_MAX = 11 };

/* What the work for a request grows with; see request_cost.h. */
enum mu_request_cost {
    MU_COST_FIXED,
    MU_COST_NODES, /* With their attributes. */
    MU_COST_CONFIG,
    MU_COST_CLUSTER, /* Nodes times resources. */
    MU_COST_JOBS,
    MU_COST_UNKNOWN, /* The state does not show it. */
};

struct mu_request_kind {
    const char *name;
    enum mu_request_cost cost;
    bool is_change;     /* Requires root or the group muster. */
    bool needs_root;    /* Runs commands as root. */
    bool is_whole;      /* Requires read access to the whole CIB. */
    bool is_work;       /* Runs jobs: requires muster-job or full write access. */
    bool is_raw;        /* The response cannot be filtered: requires access to secrets. */
    bool is_open;       /* Reveals nothing about the cluster: open to every client. */
    bool is_job;        /* Also open to clients that may only submit jobs. */
    bool runs_alerts;   /* Requires write access to the alerts section. */
    bool is_idempotent; /* A change that has no further effect if it is sent again. */
    struct mu_request_field fields[MU_REQUEST_FIELDS_MAX]; /* The last has no name. */
};

/* Finds the kind of 'request'. Returns 0, or -EBADMSG or -ENOSYS with a message. */
MU_NODISCARD int mu_request_kind_find(const json_t *request,
                                      const struct mu_request_kind **ret_kind,
                                      struct mu_errbuf *err);

/* Returns the kind of the request in the JSON text 'request', or null if it has none. */
const struct mu_request_kind *mu_request_kind_parse(const char *request);

/* Returns whether a remote node may send a request again when its response is lost. The only jobs
 * that it submits have a due time, which is accepted once. Null is accepted. */
bool mu_request_kind_is_repeatable(const struct mu_request_kind *kind);

/* Checks the names and types of the fields. Returns 0, or -EINVAL with a message. */
MU_NODISCARD int mu_request_kind_check(const struct mu_request_kind *kind, json_t *request,
                                       struct mu_errbuf *err);

/* Returns a new array that describes all kinds, for the response to "hello". */
json_t *mu_request_kind_list(void);

#endif /* MU_API_REQUEST_KIND_H */
