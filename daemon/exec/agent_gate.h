/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_EXEC_AGENT_GATE_H
#define MU_DAEMON_EXEC_AGENT_GATE_H

/* Agent gate: keeps exclusive units from running on a standby.
 *
 * Each unit has a file in /etc/muster/units, from which muster-generator makes a condition:
 * systemd starts the unit only if a file of the same name, its permit, is in /run/muster/units. A
 * unit behind a closed gate is also monitored, and that monitor stops it if it runs. The file of a
 * timer or path unit names the service that it starts, which needs the same permit.
 *
 * Invariants: no permit survives a boot, and opening a gate writes nothing to disk. A unit that is
 * no longer exclusive has a permit, also if /etc is read-only. */

#include "daemon/exec/agent_systemd.h"
#include "model/exclusive_unit.h"

struct mu_agent_gate {
    struct mu_agent_gate *next;
    struct mu_agent_systemd *systemd;
    char unit[MU_NAME_SIZE_MAX + 16];
    bool is_listed; /* It is in the newest list. */
    bool is_closed;
    bool has_daemon;                     /* The unit has been seen with a lasting process. */
    struct mu_instant restart_deadline;  /* Until then, another client may leave it stopped. */
    struct mu_instant upgrade_deadline;  /* Until then, dpkg may leave it stopped. */
    struct mu_agent_systemd_op *monitor; /* Null: none is running. */
    struct mu_loop_timer timer;          /* The next monitor, or the deadline of the running one. */
};

struct mu_agent_gates {
    struct mu_agent_systemd *systemd;
    const struct mu_agent_systemd_config *config;
    struct mu_agent_gate *first;
    bool is_pruned; /* The directory lists no unit that lacks a gate. */
};

/* Replaces the list. Returns whether systemd must reload. */
bool mu_agent_gates_set(struct mu_agent_gates *gates, const struct mu_unit_permit *permits,
                        size_t count);

/* Returns null unless the unit is exclusive. */
struct mu_agent_gate *mu_agent_gates_find(const struct mu_agent_gates *gates, const char *unit);

/* Returns whether the unit must not run. Null is accepted. */
bool mu_agent_gate_forbids(const struct mu_agent_gate *gate);

/* Permits the unit until the next list. Null is accepted. */
void mu_agent_gate_open(struct mu_agent_gate *gate);

/* Records the service that shares the permit, or "". Returns whether systemd must reload. */
bool mu_agent_gate_set_service(const struct mu_agent_gate *gate, const char *service);

/* Reacts to the end of a job that another client of systemd has requested. Null is accepted. */
void mu_agent_gate_note_job(struct mu_agent_gate *gate);

/* Frees the gates. Their files stay, because a node without its daemon is still a standby. */
void mu_agent_gates_clear(struct mu_agent_gates *gates);

/* Returns whether the client that has stopped the unit can still be expected to start it. */
bool mu_agent_gate_expects_start(const struct mu_agent_gate *gate);

#endif /* MU_DAEMON_EXEC_AGENT_GATE_H */
