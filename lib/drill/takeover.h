/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DRILL_TAKEOVER_H
#define MU_DRILL_TAKEOVER_H

/* Takeover: decides whether, and on which node, the cluster can take charge of systemd units
 * and their address. It is the policy of "muster protect".
 *
 * The facts of a node come from daemon/drill/protect.c:
 *
 *   error        why the node could not be examined
 *   address      assigned, prefix, nic, fault (why it cannot be used), fatal (on any node)
 *   addresses    the primary addresses of the node, but for those of the loopback interface
 *   host         the address at which the other nodes reach it
 *   keepalived   that service is active
 *   silent_gateway  the gateway of the address, if it does not answer
 *
 * Those of a unit on a node are its properties as systemd names them, and: enabled, start_ms and
 * stop_ms (0 is infinite), trigger (a socket, timer or path unit that would start it), starter (the
 * units that depend on it even if it is disabled), can_be_exclusive (the node supports
 * exclusive-unit, which release 0.4 does not), can_exceed_timeouts (a correct start or stop can
 * take longer than those limits), earlier and later (the unit and those ordered with it, also
 * indirectly),
 * running_job (the service of a timer or path unit, if it runs).
 *
 * Invariant: if a new service runs anywhere, it runs on the holder, or there is a refusal. */

#include "drill/drill.h"

struct mu_takeover_node {
    const char *name;
    json_t *facts;
    bool is_local;
    bool is_remote; /* Nothing keeps systemd from starting a unit there. */
    bool is_standby;
    bool is_in_maintenance;
    bool lacked_unit;  /* The cluster has recorded that the unit is not installed. */
    bool is_banned;    /* An earlier "muster protect --force" has excluded it. */
    bool was_outside;  /* The previous --nodes did not include it. */
    const char *fault; /* Result: why it cannot run the service, or null. */
};

struct mu_takeover_unit {
    const char *name;  /* With its suffix. */
    const char *id;    /* Of its primitive. */
    json_t *facts;     /* By node name. */
    bool is_new;       /* The cluster does not manage it yet. */
    bool was_enabled;  /* It started at boot before the takeover. */
    bool is_requested; /* The command names it, or a unit to which it belongs. */
    bool is_optional;  /* The command does not name it, and it starts none of the units. */
};

enum mu_takeover_level {
    MU_TAKEOVER_WARNING,
    MU_TAKEOVER_FORCIBLE, /* A refusal that --force overrides. */
    MU_TAKEOVER_REFUSAL,
};

struct mu_takeover_finding {
    enum mu_takeover_level level;
    const char *option; /* The argument that it is about, or null. */
    const char *text;
};

struct mu_takeover {
    struct mu_arena *arena;
    MU_VEC(struct mu_takeover_unit) units;
    const char *address;     /* In canonical form, or null. */
    const char *check;       /* A health check that is not in force yet, or null. */
    bool is_unit_new;        /* The cluster does not manage one of the units yet. */
    bool is_address_new;     /* The cluster does not manage the address yet. */
    bool is_address_changed; /* The address is new, or gets other parameters. */
    json_t *directories;     /* An array of the paths that move with the service, or null. */
    bool lowers_tolerance;   /* Result: a node is admitted, but would fail a drill. */
    MU_VEC(struct mu_takeover_node) nodes;
    struct mu_takeover_node *holder; /* Where the service is and stays, or null. */
    MU_VEC(struct mu_takeover_finding) findings;
};

/* NOLINTBEGIN(bugprone-macro-parentheses): 'unit' is a declarator. */
#define mu_takeover_foreach_unit(unit, takeover) \
    for (struct mu_takeover_unit *unit = (takeover)->units.items; \
         unit && unit < (takeover)->units.items + (takeover)->units.count; unit++)
/* NOLINTEND(bugprone-macro-parentheses) */

MU_PRINTF(4, 5)
void mu_takeover_add_finding(struct mu_takeover *takeover, enum mu_takeover_level level,
                             const char *option, const char *format, ...);

/* Records why 'node' cannot run the service. */
void mu_takeover_reject_node(struct mu_takeover *takeover, struct mu_takeover_node *node,
                             const char *option, const char *fault);

/* Returns whether the cluster or the access to its nodes needs 'unit' on every node. */
bool mu_takeover_is_essential_unit(const char *unit);

/* Reviews the facts. Chooses the holder, unless the caller has set that of an existing group. */
void mu_takeover_review_facts(struct mu_takeover *takeover);

/* Compares the drill inventory of 'node' with 'reference', the holder's, which may be null.
 * 'site' has the settings of the group, and whether the unit is active. */
void mu_takeover_review_inventory(struct mu_takeover *takeover, struct mu_takeover_node *node,
                                  json_t *inventory, json_t *reference, struct mu_drill_site site);

/* Names the local data that the service of the group 'name' writes. */
void mu_takeover_review_data(struct mu_takeover *takeover, const char *name, json_t *reference,
                             const struct mu_drill_site *site);

/* Checks that the user, and not chance, chooses the instance of a service that is not stateless. */
void mu_takeover_review_instances(struct mu_takeover *takeover);

/* Checks that the cluster can recover a service that is not stateless. */
void mu_takeover_review_fencing(struct mu_takeover *takeover, const struct mu_snapshot *snapshot,
                                bool can_be_stateless);

bool mu_takeover_has_address(const struct mu_takeover_node *node);

/* Returns whether the instance on 'node' must be stopped before the cluster probes it. */
bool mu_takeover_needs_stop(const struct mu_takeover *takeover, const struct mu_takeover_unit *unit,
                            const struct mu_takeover_node *node);

/* Returns whether the holder must get the address before the cluster probes it. Otherwise, the
 * start of the address would restart the unit that is ordered after it. */
bool mu_takeover_needs_address(const struct mu_takeover *takeover);

/* Returns whether the health check 'check' might connect to 'address'. */
bool mu_takeover_check_needs_address(const char *check, const char *address);

/* takeover_units.c */

/* Returns whether a unit stays in the list. An optional one never causes a refusal: it is omitted
 * with a warning. 'is_claimed': another resource has the unit or its ID. */
bool mu_takeover_admit_unit(struct mu_takeover *takeover, const struct mu_takeover_unit *unit,
                            bool is_claimed);

/* In these, 'node' may be null. */
const json_t *mu_takeover_get_facts(const struct mu_takeover_unit *unit,
                                    const struct mu_takeover_node *node);
bool mu_takeover_is_running(const struct mu_takeover_unit *unit,
                            const struct mu_takeover_node *node);
bool mu_takeover_is_enabled(const struct mu_takeover_unit *unit,
                            const struct mu_takeover_node *node);
bool mu_takeover_runs_any_unit(const struct mu_takeover *takeover,
                               const struct mu_takeover_node *node);

/* Returns whether 'name' is that of a socket, timer or path unit. */
bool mu_takeover_is_trigger(const char *name);

/* Returns the unit 'name', or null. */
struct mu_takeover_unit *mu_takeover_find_unit(const struct mu_takeover *takeover,
                                               const char *name);

/* Marks the unit 'name' as requested, and appends it as a new one if it is unknown. */
void mu_takeover_request_unit(struct mu_takeover *takeover, const char *name);

/* Requests the sockets, timers and paths of the new unit at 'index', or the service of a socket. */
void mu_takeover_add_companions(struct mu_takeover *takeover, size_t index);

/* Removes the triggers from position 'named_count' on that no node uses, and the jobs that a
 * remaining trigger starts. */
void mu_takeover_prune_units(struct mu_takeover *takeover, size_t named_count);

/* Sorts the units as systemd would start them. Unrelated and configured units keep their order. */
void mu_takeover_sort_units(struct mu_takeover *takeover);

/* Returns the unit that has the health check, or null. It is the last service, because a start
 * waits for the check, which might need all of them. */
const struct mu_takeover_unit *mu_takeover_find_checked_unit(const struct mu_takeover *takeover);

/* Returns the largest value of the unit's fact 'name' on any node. */
int64_t mu_takeover_find_longest_ms(const struct mu_takeover_unit *unit, const char *name);

#endif /* MU_DRILL_TAKEOVER_H */
