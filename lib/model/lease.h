/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_LEASE_H
#define MU_MODEL_LEASE_H

/* Lease: what the configuration asks of self-fencing, and what each node reports about it.
 *
 * Each daemon publishes the report of its guard in transient attributes of its node, so
 * the scheduler, the audit and the status see the same, also in a saved CIB.
 *
 * Invariant: only lease_status.c knows the names and the text of those attributes. */

#include <stdbool.h>
#include <stdint.h>

#include "base/arena.h"
#include "base/watchdog_timing.h"
#include "model/params.h"
#include "model/status.h"

/* The name of the lease step in a fencing topology and in the fencing history. */
#define MU_LEASE_DEVICE "watchdog"

enum { MU_LEASE_DISKS_MAX = 3 };

struct mu_lease_policy {
    bool is_on;           /* Fencing is enabled, and a property or a device asks for leases. */
    int64_t outage_ms;    /* self-fencing-outage; 0: the default. */
    int64_t least_ms;     /* fencing-watchdog-timeout; -1: twice SBD_WATCHDOG_TIMEOUT; 0: none. */
    const char *witness;  /* self-fencing-witness, "ADDRESS[:PORT]"; or null. */
    uint32_t disk_device; /* Index of the enabled SBD device resource, or MU_CONFIG_NONE. */
    const char *disks[MU_LEASE_DISKS_MAX]; /* Its devices; none: each node's SBD_DEVICE. */
    uint32_t disks_count;
};

/* The strings are on 'arena' or in 'config'. */
struct mu_lease_policy mu_lease_read_policy(struct mu_arena *arena, const struct mu_config *config,
                                            int64_t now_ms);

/* Returns whether a witness or a disk grants leases beside the nodes. */
bool mu_lease_has_arbiter(const struct mu_lease_policy *policy);

/* Returns whether 'name' is one of the self-fencing properties. Release 0.2 takes any value for
 * these, and so must the reader of the configuration. */
bool mu_lease_is_property(const char *name);

/* Returns what is wrong with 'value' of the property 'name', as the end of a sentence that
 * begins with the value. Null if it is valid, or no self-fencing property. */
const char *mu_lease_validate_property(struct mu_arena *arena, const char *name, const char *value);

/* Returns a message about the first such value in 'config' that 'former', which can be null,
 * does not have too; or null. */
const char *mu_lease_validate_change(struct mu_arena *arena, const struct mu_config *config,
                                     const struct mu_config *former);

/* Returns whether resource 'index' stands for the lease step: fence_watchdog, fence_sbd or
 * external/sbd. */
bool mu_lease_is_device(const struct mu_config *config, uint32_t index);

enum mu_lease_agent {
    MU_LEASE_AGENT_NONE,
    MU_LEASE_AGENT_WATCHDOG, /* fence_watchdog */
    MU_LEASE_AGENT_SBD,      /* fence_sbd, external/sbd */
};

/* Classifies the type of a resource of class stonith. */
enum mu_lease_agent mu_lease_classify_agent(const char *type);

/* Returns how many disks the SBD device resource of the context names, on 'arena'. That can
 * be more than MU_LEASE_DISKS_MAX. */
uint32_t mu_lease_list_disks(struct mu_arena *arena, const struct mu_params_context *device,
                             const char ***ret_disks);

/* Returns whether self-fencing is on and no pcmk_host_list excludes 'target', regardless of the
 * topology. '*ret_device' is the lease device that is responsible, or MU_CONFIG_NONE. Of the
 * context, the node and the resource do not count. */
bool mu_lease_allows_target(struct mu_arena *arena, const struct mu_params_context *context,
                            const char *target, uint32_t *ret_device);

/* Returns whether 'name', a device of a topology level, stands for the lease step. */
bool mu_lease_is_device_name(const struct mu_config *config, const char *name);

/* As mu_device_level_works(), for a level that can also name MU_LEASE_DEVICE. */
bool mu_lease_level_works(struct mu_arena *arena, const struct mu_params_context *context,
                          const struct mu_config_level *level, const char *target);

/* Returns whether a fencing of the node of 'context' includes the lease step, so that the
 * node is to be armed. Of the context, the resource does not count. */
bool mu_lease_covers_node(struct mu_arena *arena, const struct mu_params_context *context);

enum mu_lease_state {
    MU_LEASE_UNKNOWN,  /* The node has not reported. */
    MU_LEASE_UNARMED,  /* "unarmed": it cannot be fenced by lease. */
    MU_LEASE_LAPSED,   /* "no-lease": armed and empty, but it cannot start anything. */
    MU_LEASE_DEGRADED, /* "degraded": armed, but no expiry could be proven now. */
    MU_LEASE_ARMED,    /* "armed" */
};

/* Voters or disks, as a guard lists them. They are decoded on demand, so that reading a status
 * allocates nothing. */
struct mu_lease_list {
    const char *encoded;
};

/* The strings are never null. */
struct mu_absence {
    const char *line; /* The whole entry, for display. */
    const char *name; /* Of a node; "witness"; or the path of a disk. */
    const char *cause;
};

struct mu_absences {
    const struct mu_absence *items;
    uint32_t count;
};

/* Returns the entries of 'list' on 'arena'. */
struct mu_absences mu_lease_decode_list(struct mu_arena *arena, struct mu_lease_list list);

/* Returns the first entry for 'name', or null. */
const struct mu_absence *mu_lease_find_entry(struct mu_absences absences, const char *name);

struct mu_lease_list mu_lease_append_entry(struct mu_arena *arena, struct mu_lease_list list,
                                           const char *name);

bool mu_lease_has_entries(struct mu_lease_list list);

/* The strings are never null; see struct mu_guard_report for their meaning. */
struct mu_lease_status {
    enum mu_lease_state state;
    int64_t outage_ms;
    int64_t wait_ms;
    const char *problem;
    struct mu_lease_list missing;
    struct mu_lease_list silent_links;
    struct mu_lease_list disks; /* The paths of the node's SBD disks. */
    const char *watchdog;
    const char *last_reset;
    const char *last_test;
    enum mu_guard_timing timing;
    bool is_left_to_sbd; /* The daemon sbd runs on the node, so the SBD agent fences it. */
};

/* The strings are borrowed from 'node'. */
struct mu_lease_status mu_lease_read_status(const struct mu_status_node *node);

/* Returns whether 'node' has published a state, even an invalid one. */
bool mu_lease_has_status(const struct mu_status_node *node);

enum mu_lease_fields {
    MU_LEASE_FIELDS_ALL,      /* With an unknown state, all are deleted. */
    MU_LEASE_FIELDS_STATE,    /* The state, its times and the problem. */
    MU_LEASE_FIELDS_WATCHDOG, /* What a remote node publishes. */
};

enum { MU_LEASE_ATTRIBUTES_MAX = 10 };

/* In the order in which to set them; a null value deletes the attribute. */
struct mu_lease_attributes {
    struct mu_pair items[MU_LEASE_ATTRIBUTES_MAX];
    uint32_t count;
};

/* Returns the attributes of 'node' that must change, so that it has the 'fields' of 'status'.
 * Null strings in 'status' count as empty. */
struct mu_lease_attributes mu_lease_encode_changes(struct mu_arena *arena,
                                                   const struct mu_lease_status *status,
                                                   enum mu_lease_fields fields,
                                                   const struct mu_status_node *node);

/* Returns the name of 'state' in JSON; "unknown" if unknown. */
const char *mu_lease_state_name(enum mu_lease_state state);

#endif /* MU_MODEL_LEASE_H */
