/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_WHATIF_FINDING_H
#define MU_WHATIF_FINDING_H

/* Finding: what will hurt at the next failover, though all is well now?
 *
 * Judges the configuration together with what each machine says of itself. It
 * does not know how the machines were asked, and takes the plan as it comes.
 *
 * Always true: each finding names its risk and a remedy; the same input gives
 * the same findings in the same order. */

#include <stdbool.h>
#include <stdint.h>

#include "base/diagnostic.h"
#include "base/vec.h"
#include "model/snapshot.h"
#include "sched/plan.h"
#include "whatif/leases.h"

/* An agent that a machine cannot run. */
struct mu_machine_agent {
    const char *resource; /* Id of the primitive. */
    const char *problem;  /* A sentence. */
};

struct mu_machine_disk {
    const char *folder;
    int64_t free_mib;
    int64_t free_percent;
    int64_t free_inodes_percent;
};

struct mu_machine_link {
    int64_t number;        /* Of Corosync. */
    const char *interface; /* Null when not known. */
    int64_t mtu;           /* 0: not known. */
    bool is_up;
};

/* A systemd service of the configuration, as one machine has it. */
struct mu_machine_service {
    const char *resource; /* Id of the primitive. */
    int64_t stop_ms;      /* TimeoutStopSec; INT64_MAX: infinity; 0: unknown. */
    const char *missing_program; /* An ExecStart that cannot be run, or null. */
};

/* How Corosync decides quorum on one machine. */
struct mu_machine_quorum {
    bool is_two_node;     /* Both sides of a split keep quorum. */
    const char *device;   /* Algorithm of the quorum device; null: no device. */
    bool has_device_vote; /* The device votes for this machine now. */
};

/* What matters to self-fencing on one machine. */
struct mu_machine_guard {
    bool is_off_at_boot; /* systemd would not start muster-guard. */
    bool is_sbd_enabled; /* systemd would start sbd. */
    bool is_virtual;
    bool has_kdump;
    const char *runtime_watchdog; /* systemd's RuntimeWatchdogSec; null if it is off. */
    const char *sbd_path;         /* Of the SBD settings; null without the file. */
    const char *sbd_problem;      /* An invalid setting; or null. */
    const struct mu_pair *sbd_settings; /* Those that all nodes should share. */
    uint32_t sbd_settings_count;
    const char *const *sbd_ignored; /* A sentence for each ignored setting. */
    uint32_t sbd_ignored_count;
};

/* What one machine says of itself. */
struct mu_machine {
    const char *node;    /* Name in the cluster. */
    bool is_member;      /* It takes part now. */
    bool is_unclean;     /* It must be fenced. */
    bool is_remote;      /* In a list of machines, these come last. */
    bool has_answered;   /* Else the rest is empty. */
    const char *version; /* Of musterd. */
    const char *hostname;
    int64_t offset_ms; /* Its clock less ours, as far as messages tell. */
    bool is_clock_synchronized;
    int64_t consensus_ms;  /* Of Corosync; 0: not known. */
    int64_t pause_ms;      /* The token timeout that musterd's timers follow, or 0. */
    int64_t watchdog_pause_ms; /* The pause that the daemon's watchdog device allows, or 0. */
    int64_t token_ms;      /* Of Corosync; 0: not known. */
    const char *failover;  /* What was chosen, see ring/token_profile.h; or null. */
    int64_t round_trip_us; /* To the farthest node; 0: not known. */
    int64_t round_trip_error_us; /* By how much that might be too high. */
    int64_t ping_timeout_ms; /* The shortest of its Corosync links; 0: unknown. */
    int64_t neighbors_max; /* The size of the kernel's neighbor tables; 0: unknown. */
    int64_t files_max;     /* The limit of musterd on open files; 0: unknown. */
    const struct mu_machine_agent *agents;
    uint32_t agents_count;
    const struct mu_machine_agent *alerts; /* The same for programs of alerts;
                                              'resource' is the alert. */
    uint32_t alerts_count;
    const struct mu_machine_disk *disks;
    uint32_t disks_count;
    const struct mu_machine_link *links;
    uint32_t links_count;
    const char *const *addresses;
    uint32_t addresses_count;
    const char *const *units; /* Managed by the cluster, yet started at boot. */
    uint32_t units_count;
    const char *const *broken_hooks; /* IDs of primitives; see cib/hook.h. */
    uint32_t broken_hooks_count;
    const struct mu_machine_service *services;
    uint32_t services_count;
    const struct mu_machine_quorum *quorum; /* Null: unknown. */
    const struct mu_machine_guard *guard;   /* Null: unknown. */
};

/* The cluster as the judges see it. */
struct mu_finding_view {
    const struct mu_snapshot *snapshot;
    const struct mu_plan *plan;
    const char *const *addresses; /* Which IP address a resource brings; as
                                     many as resources, null for most. */
    const struct mu_machine_quorum *quorum; /* Of any machine; null: unknown. */
    const struct mu_leases *leases;         /* Null: self-fencing is off. */
    bool lacks_quorum; /* The running cluster has no quorum; false for a file. */
};

/* Looks at 'snapshot' with 'plan', the plan for it. Both are borrowed, the rest
 * is on 'arena'. */
struct mu_finding_view mu_finding_look(struct mu_arena *arena,
                                       const struct mu_snapshot *snapshot,
                                       const struct mu_plan *plan);

/* Adds what 'machines' (as many as 'count') say to 'findings'. */
void mu_finding_judge_machines(const struct mu_finding_view *view,
                               const struct mu_machine *machines,
                               uint32_t count, struct mu_diagnostics *findings);

/* Adds what can be said without asking a machine: fence devices, and times that
 * do not fit together. */
void mu_finding_judge_config(const struct mu_finding_view *view,
                             struct mu_diagnostics *findings);

/* Makes one finding of those that differ only in their node. Its 'what' is the
 * first of its 'nodes'; a finding that is not about a node has none. */
void mu_finding_merge(const struct mu_finding_view *view,
                      struct mu_diagnostics *findings);

/* Sorts by risk; what was found first stays first. */
void mu_finding_sort(struct mu_diagnostics *findings);

/* Adds a finding and returns it. 'format' is the message. Without 'advice', the caller sets a
 * command. The risk is an error if a failover will fail or data is in danger. */
MU_PRINTF(5, 6)
struct mu_diagnostic *mu_finding_add(struct mu_diagnostics *findings, enum mu_severity risk,
                                     const char *what, const char *advice, const char *format,
                                     ...);

#endif /* MU_WHATIF_FINDING_H */
