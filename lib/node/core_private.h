/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_NODE_CORE_PRIVATE_H
#define MU_NODE_CORE_PRIVATE_H

/* The parts of one node's core, for the files of lib/node only.
 *
 * Any file can read any part. Only its owners write it; cts/tidy/owners.py lists and
 * checks them. */

#include "base/vec.h"
#include "model/op.h"
#include "node/applied.h"
#include "node/arming.h"
#include "node/coordination.h"
#include "node/core.h"
#include "node/crash_loop.h"
#include "node/damping.h"
#include "node/execution.h"
#include "node/fallback.h"
#include "node/force.h"
#include "node/handover.h"
#include "node/jobs.h"
#include "node/lease.h"
#include "node/lease_report.h"
#include "node/links.h"
#include "node/load_attributes.h"
#include "node/loads.h"
#include "node/machine_id.h"
#include "node/membership.h"
#include "node/outbox.h"
#include "node/outside_check.h"
#include "node/remote_loads.h"
#include "node/remote_work.h"
#include "node/revocation.h"
#include "node/storage.h"
#include "node/ticket_timers.h"
#include "replica/apply.h"
#include "replica/state.h"

struct mu_core {
    /* The step (core.c). */
    struct mu_arena own;     /* Holds this struct. */
    struct mu_arena scratch; /* One step. */
    struct mu_instant now;
    int64_t wall_ms;
    struct mu_zone zone; /* Of this machine. */
    MU_VEC(struct mu_effect) effects;
    enum mu_core_phase phase;
    bool is_changed;        /* Readers may look again. */
    bool has_heartbeat;     /* An empty LINKS message has arrived in this step. */
    bool is_shutting;       /* Asked to stop. */
    uint64_t shutdown_view; /* This node's joined_view when it last requested that; or 0. */
    struct mu_instant shutdown_deadline;
    struct mu_instant cluster_shutdown; /* When all members were asked to stop; or 0. */

    /* Who we are (core.c, from BOOT). */
    struct mu_arena boot_arena;
    uint32_t node_id;
    const char *boot_id;
    uint64_t machine_id;
    uint64_t incarnation;
    uint32_t feature_level;
    uint32_t processors;
    bool has_watchdog;
    struct mu_arena nodelist_arena;
    struct mu_body_node *nodelist;
    uint32_t *nodelist_votes; /* Indexed like 'nodelist'. */
    uint32_t nodelist_count;
    bool allows_minority; /* As in struct mu_event_boot. */
    bool is_two_node;     /* As in struct mu_event_boot. */
    bool is_damaged;

    /* The replicated state. */
    struct mu_arena state_arena;
    struct mu_arena config_arena;
    struct mu_apply_draft draft;
    struct mu_state state;

    struct mu_applied applied;
    struct mu_core_storage storage;
    struct mu_core_fallback fallback;
    struct mu_core_membership membership;
    struct mu_core_handover handover;
    struct mu_core_machine_id machine;
    struct mu_core_force force;
    struct mu_core_outbox outbox;
    struct mu_core_lease lease;
    struct mu_core_execution execution;
    struct mu_core_outside_checks outside_checks;
    struct mu_core_links links;
    struct mu_core_coordination coordination;
    struct mu_core_damping damping;
    struct mu_core_crash_loop crash_loop;
    struct mu_core_jobs jobs;
    struct mu_core_rename rename;
    struct mu_core_expiry expiry;
    struct mu_core_arming arming;
    struct mu_core_revocations revocations;
    struct mu_core_lease_report lease_report;
    struct mu_core_loads loads;
    struct mu_core_load_attributes load_attributes;
    struct mu_core_remote_loads remote_loads;
    struct mu_core_remote_work remote_work;
    struct mu_core_ticket_timers ticket_timers;
};

/* core.c: effects and the story. */
struct mu_effect *mu_core_add(struct mu_core *core, enum mu_effect_type type);
/* Returns the new trace, so that the caller can set its kind. */
MU_PRINTF(4, 5)
struct mu_trace *mu_core_trace(struct mu_core *core, enum mu_trace_level level, enum mu_topic topic,
                               const char *format, ...);
/* Reads the outcomes of an apply with our own identity in mind. */
void mu_core_settle_outcomes(struct mu_core *core, struct mu_apply *apply);
/* Prepares an apply of a message by 'node_id'. */
struct mu_apply mu_core_make_apply(struct mu_core *core, uint32_t node_id, uint64_t incarnation);

#endif /* MU_NODE_CORE_PRIVATE_H */
