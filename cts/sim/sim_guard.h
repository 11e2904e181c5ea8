/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SIM_GUARD_H
#define MU_SIM_GUARD_H

/* Sim guard: a real guard beside each core, with its watchdog, and a witness.
 *
 * This tests what musterd adds to the lease protocol: the gate, the proof of emptiness and the
 * confirmation of a lease. Datagrams follow the links of the ring. The SBD disks and the drift of
 * the guards' clocks are those of cts/guard/hardware.h.
 *
 * Invariant: without options.has_guards nothing here draws a number or queues an event. */

#include <stdbool.h>
#include <stdint.h>

#include "base/prng.h"
#include "cts/guard/hardware.h"
#include "cts/sim/sim_members.h"
#include "guard/guard.h"

struct mu_sim;
struct mu_sim_options;

/* The witness has the place of node 0. */
#define MU_SIM_WITNESS_ADDRESS "192.0.2.100"
enum { MU_SIM_WITNESS = 0 };

struct mu_sim_guard {
    struct mu_guard *logic; /* Null: the process does not run. */
    uint64_t generation;    /* Counts starts and ends. */
    struct mu_span record;  /* On disk. */
    struct mu_guard_memory memory;
    bool has_memory;
    bool is_lapsed;     /* Its newest report was MU_GUARD_NO_LEASE. */
    uint64_t link;      /* Number of the connection to the daemon; 0: none. */
    int64_t timer_us;   /* When the TIMER is due. */
    int64_t timeout_ms; /* Of the watchdog. */
    int64_t fire_us;    /* When the watchdog fires; 0: it is stopped. */
    uint64_t resets_count;
    int64_t drift_ppm;     /* Of its clock. */
    int64_t late_permille; /* Of its watchdog. */
    struct trouble paths[MU_GUARD_DISKS_MAX];
    int64_t lossy_until_us;  /* Half of its datagrams are lost. */
    int64_t remote_until_us; /* It does not reach the witness. */
};

struct mu_sim_guards {
    struct mu_prng prng;
    struct mu_sim_guard items[MU_SIM_NODES_MAX + 1];
    struct shared_disk disks[MU_GUARD_DISKS_MAX];
    uint64_t next_number;        /* Of sessions and connections. */
    struct mu_guard_order order; /* Too large for the stack. */
};

/* Starts the witness. */
void mu_sim_guard_init(struct mu_sim *sim);
void mu_sim_guard_done(struct mu_sim *sim);

/* The machine has got, or lost, its power. */
void mu_sim_guard_power_on(struct mu_sim *sim, uint32_t node);
void mu_sim_guard_power_off(struct mu_sim *sim, uint32_t node);

/* The daemon has had its BOOT event, or is gone. */
void mu_sim_guard_daemon_started(struct mu_sim *sim, uint32_t node);
void mu_sim_guard_daemon_lost(struct mu_sim *sim, uint32_t node);

/* Performs MU_EFFECT_GUARD_ORDER. */
void mu_sim_guard_order(struct mu_sim *sim, uint32_t node, const struct mu_guard_order *order);

/* kill -9 of a guard, which starts again after 'down_us'. Its watchdog runs on. */
void mu_sim_guard_kill(struct mu_sim *sim, uint32_t node, int64_t down_us);

/* The guard is asked to stop, and starts again at once. */
void mu_sim_guard_restart(struct mu_sim *sim, uint32_t node);

#endif /* MU_SIM_GUARD_H */
