/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_REMOTE_WORK_H
#define MU_REMOTE_WORK_H

/* Work: the messages about jobs, load, links and node queries between an executor (E) and a remote
 * daemon (R). Each is the payload of one JOB frame. See muster-protocol(7), REMOTE NODES.
 *
 * Every message about a run may be repeated, so a new executor needs nothing from the former one. A
 * later release may append fields.
 *
 * Invariant: decoding is total, and no message names a node for the remote daemon to report on. */

#include "base/attr.h"
#include "job/spec.h"
#include "load/load.h"
#include "load/target.h"
#include "model/address_target.h"
#include "model/config.h"

enum mu_work_type {
    /* E, before any BEGIN: of the runs below 'number', only 'open' are not over. */
    MU_WORK_SYNC,
    MU_WORK_BEGIN,     /* E: start 'order' unless it was started; repeat its END if it has ended. */
    MU_WORK_STOP,      /* E: stop the run 'number'. */
    MU_WORK_END,       /* R: the run 'number' has ended with 'result'. */
    MU_WORK_TAKEN,     /* E: the cluster has stored the end of the run 'number'. */
    MU_WORK_MEASURE,   /* E: what to measure; a LOAD follows at once. */
    MU_WORK_LOAD,      /* R: 'bytes' is a load report. */
    MU_WORK_QUERY,     /* E: answered by one REPLY, in order. */
    MU_WORK_REPLY,     /* R: 'text' is JSON, or empty. */
    MU_WORK_ADDRESSES, /* E: monitor the links of 'addresses'; a CARRIERS follows at once. */
    MU_WORK_CARRIERS,  /* R: 'text' is the value for MU_ADDRESS_LINK_ATTRIBUTE, or empty. */
    MU_WORK_TYPES_COUNT,
};

struct mu_work_query {
    bool is_ping;     /* It asks nothing: its reply shows that all before it was read. */
    const char *text; /* A node query as on the wire; see lib/api/node_query.def. */
    /* The primitives that it is about, of which only the ID and the agent are sent. */
    struct mu_config_resource *resources;
    uint32_t resources_count;
};

struct mu_work_measure {
    struct mu_load_policy policy;
    uint32_t reporters_count;
    struct mu_load_targets targets;
    uint64_t targets_sum;
};

/* Only the members that the type names mean anything. */
struct mu_work {
    enum mu_work_type type;
    uint64_t number;
    uint64_t *open; /* Sorted. */
    uint32_t open_count;
    struct mu_job_order order;
    bool is_stopping; /* BEGIN: as if a STOP followed at once. */
    struct mu_job_result result;
    struct mu_work_measure measure;
    struct mu_address_targets addresses; /* Only the list is sent. */
    struct mu_span bytes;
    struct mu_work_query query;
    const char *text;
};

struct mu_span mu_work_encode(const struct mu_work *work, struct mu_arena *arena);
MU_NODISCARD bool mu_work_decode(struct mu_span bytes, struct mu_arena *arena,
                                 struct mu_work *ret_work);

/* Returns MU_WORK_TYPES_COUNT if the type is unknown. */
enum mu_work_type mu_work_decode_type(struct mu_span bytes);

/* Returns whether 'bytes' has one of the types that a remote daemon sends.
 * An executor decodes no others, because those can take far more memory than their size. */
bool mu_work_is_from_remote(struct mu_span bytes);

#endif /* MU_REMOTE_WORK_H */
