/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SIM_REMOTE_H
#define MU_SIM_REMOTE_H

/* Sim remote: remote, guest and bundle nodes, whose daemons are the real mu_remote_handle_event().
 *
 * They have services of their own, which can also run on the members; those of sim_config.h
 * are only probed there. A machine is a member (1 to MU_SIM_NODES_MAX) or, from
 * MU_SIM_REMOTE_FIRST on, one of these nodes. check_remote.c lists what is checked.
 *
 * Invariant: a connection delivers frames in order, however late, until it is reset. */

#include <stdbool.h>
#include <stdint.h>

#include "base/prng.h"
#include "base/text.h"
#include "base/vec.h"
#include "cts/sim/sim_members.h"
#include "model/config.h"
#include "node/effect.h"
#include "remote/ledger.h"
#include "remote/remote.h"

struct mu_sim;
struct mu_sim_fault;
struct mu_sim_options;
struct mu_sim_work;
struct mu_state;

enum { MU_SIM_REMOTE_FIRST = MU_SIM_NODES_MAX + 1, MU_SIM_REMOTE_LARGE = 1000 };

/* What changes with the versions of the configuration. Machines are 0 if there is none. */
struct mu_sim_remote_wishes {
    uint32_t removed;  /* Its connection is not configured. */
    uint32_t disabled; /* Its connection has target-role=Stopped. */
    uint32_t standby;
    uint32_t favored;  /* A member that the connection to the first remote node prefers. */
    uint32_t stopped;  /* A service, counted from 1. */
    uint32_t rotation; /* Shifts the nodes that the services prefer. */
    uint32_t dropped;  /* A guest that is not configured, nor its container; or the bundle. */
};

struct mu_sim_service {
    char name[24];
    uint32_t most;  /* Instances that may be active at once. */
    uint32_t guest; /* A container: the machine in it. Else 0. */
    bool is_plain;  /* Neither a container nor cloned. */
};

/* One service on one machine, as it is. */
struct mu_sim_copy {
    bool is_active;
    bool is_starting;
    bool is_promoted;
    bool has_lost_move; /* As in struct mu_sim_instance. */
    bool was_settled;   /* It was active when the stage of the takeover began. */
    int64_t watched_us;
};

struct mu_sim_machine {
    char name[16];
    enum mu_remote_kind kind;
    uint32_t container; /* The service that it is in. */
    uint32_t host;      /* The machine on which that runs, or 0. */
    bool is_powered;
    bool is_dead; /* It never gets power again. */
    uint64_t boots_count;
    int64_t booted_us;
    int64_t downtime_us; /* As in struct mu_sim_node. */

    struct mu_remote *daemon; /* Null: it does not run. */
    uint64_t generation;      /* Counts starts and ends of the daemon. */
    int64_t timer_at_us;      /* -1: none. */
    struct mu_remote_memory memory;
    bool has_memory;
    struct mu_ledger ledger;
    MU_VEC(struct mu_remote_event) job_outbox;
    const char *cluster; /* That it is bound to, or null. */
    int64_t watchdog_us; /* The timeout. */
    int64_t reset_us;    /* When the watchdog fires; 0: it is stopped. */

    /* Each fault lasts until then. */
    int64_t frozen_us, cut_us, repeat_us, slow_us, fail_us;
    int64_t stop_us; /* For scripts: how long a stop takes; 0: as any operation. */
    /* Release 0.3 has removed it, and so does not wait for its probes. */
    bool is_role_untracked;
    bool is_stuck;     /* For scripts: every stop fails. */
    uint32_t cut_mask; /* The members that it cannot reach. */
    /* After a failure of its link or peer: the seconds with frames that show a working link. */
    uint32_t doubtful_s;
    int64_t heard_s;     /* The second of the last frame. */
    uint32_t peer;       /* The member that has sent the last frame. */
    int64_t troubled_us; /* Until when there was a reason to fence it; 0: never. */

    uint32_t heard_version; /* The index of the acknowledged configuration at its last frame. */

    struct mu_sim_work *works; /* Operations, oldest first. */
    struct mu_sim_copy *services;
    MU_VEC(uint64_t) asked; /* The operations that were sent to it, but monitors. */
    uint64_t begun_count;   /* Those that it has executed. */
};

enum mu_sim_remote_stage {
    MU_SIM_REMOTE_STAGE_FAULTS,
    MU_SIM_REMOTE_STAGE_TAKEOVER, /* The busiest executor has failed. */
    MU_SIM_REMOTE_STAGE_LOSS,     /* A remote node has lost power permanently. */
};

struct mu_sim_remotes {
    struct mu_prng prng;
    struct mu_sim_machine *machines; /* Null: the run has no remote nodes. */
    uint32_t machines_count;
    struct mu_sim_service *services;
    uint32_t services_count;
    struct mu_index names; /* Of machines and, after 'machines_count', of services. */
    MU_VEC(void *) links;  /* By the id that the remote daemon has, less 1. */
    MU_VEC(void *) member_links[MU_SIM_NODES_MAX + 1]; /* By the core's id. */
    bool has_clone;
    bool has_bundle;
    bool isolation_cuts; /* A member that reaches no other reaches no remote node either. */
    enum mu_sim_remote_stage stage;
    uint32_t victim;
    int64_t stage_us;
    uint64_t takes_count; /* Links that remote daemons have accepted. */
};

/* Shape and configuration (sim_remote_config.c). */

uint32_t mu_sim_remote_draw_count(struct mu_prng *prng);
/* Changes the options of a seed that has remote nodes. */
void mu_sim_remote_draw(struct mu_prng *prng, struct mu_sim_options *options);
/* Makes the machines and services, and queues their faults. */
void mu_sim_remote_init(struct mu_sim *sim);
/* For scripts: makes 'remotes_count' remote nodes r1..., a guest guest1 in vm1, the replicas of
 * a bundle "box" around "inner", and the services s0 to s2. Nothing goes wrong by itself. */
void mu_sim_remote_init_calm(struct mu_sim *sim);
/* Each returns the index by name, or UINT32_MAX. */
uint32_t mu_sim_remote_find_machine(const struct mu_sim *sim, const char *name);
uint32_t mu_sim_remote_find_service(const struct mu_sim *sim, const char *name);
/* Parts of the next version of the configuration. */
void mu_sim_remote_change(struct mu_sim *sim);
/* Returns whether 'wishes' leave a service out, as a part of a guest or bundle that is dropped. */
bool mu_sim_remote_is_dropped(const struct mu_sim *sim, const struct mu_sim_remote_wishes *wishes,
                              uint32_t service);
void mu_sim_remote_write_nodes(struct mu_sim *sim, struct mu_text_buffer *text);
void mu_sim_remote_write_resources(struct mu_sim *sim, struct mu_text_buffer *text);
void mu_sim_remote_write_constraints(struct mu_sim *sim, struct mu_text_buffer *text);

/* Machines and their faults (sim_remote.c). */

void mu_sim_remote_power_on(struct mu_sim *sim, uint32_t machine);
/* Also for a member that has lost power: its services and guests go with it. */
void mu_sim_remote_power_off(struct mu_sim *sim, uint32_t machine);
/* Stops the daemon, then the machine, which boots within 'downtime_us'. */
void mu_sim_remote_reboot(struct mu_sim *sim, uint32_t machine, int64_t downtime_us);
/* Starts the daemon if the machine has power. */
void mu_sim_remote_start(struct mu_sim *sim, uint32_t machine);
/* Steps the daemon, which runs and is not frozen; the time is filled in. */
void mu_sim_remote_step(struct mu_sim *sim, uint32_t machine, struct mu_remote_event event);
/* Records that there is a reason to fence the machine for 'duration_us' from now. */
void mu_sim_remote_trouble(struct mu_sim *sim, uint32_t machine, int64_t duration_us);
/* The members in 'mask' cannot reach the machine for so long. */
void mu_sim_remote_cut(struct mu_sim *sim, uint32_t machine, uint32_t mask, int64_t duration_us);
void mu_sim_remote_begin_fault(struct mu_sim *sim, const struct mu_sim_fault *fault);
void mu_sim_remote_heal(struct mu_sim *sim);
/* The daemon of a member freezes or ends. */
void mu_sim_remote_member_silent(struct mu_sim *sim, uint32_t member);
/* The daemon of a member has ended. */
void mu_sim_remote_member_lost(struct mu_sim *sim, uint32_t member);
void mu_sim_remote_done(struct mu_sim *sim);

/* Agents (sim_remote_agent.c). */

/* Runs an operation. On a member, returns false if it is one for sim_agent.h. */
bool mu_sim_remote_exec(struct mu_sim *sim, uint32_t machine,
                        const struct mu_exec_request *request);
void mu_sim_remote_kill(struct mu_sim *sim, uint32_t machine, uint64_t exec_id);
/* The daemon has ended: what waits is dropped, and what runs goes on. */
void mu_sim_remote_orphan(struct mu_sim *sim, uint32_t machine);
/* Appends what an earlier daemon had started to migrate from 'machine' to a list. */
void mu_sim_remote_moved(struct mu_sim *sim, uint32_t machine, const char *const **moved,
                         uint32_t *count);

/* Connections (sim_link.c). */

/* Performs a LINK effect of a member's core. */
void mu_sim_link_perform(struct mu_sim *sim, uint32_t member, const struct mu_effect *effect);
/* Performs SEND or CLOSE of a remote daemon. */
void mu_sim_link_answer(struct mu_sim *sim, const struct mu_remote_effect *effect);
/* The kernel of 'machine' closes the connections of a daemon that has ended. */
void mu_sim_link_hang_up(struct mu_sim *sim, uint32_t machine);
/* Something on the way resets the connections of the remote 'machine'. */
void mu_sim_link_break(struct mu_sim *sim, uint32_t machine);

/* Checks (check_remote.c). */

/* A remote daemon gets 'bytes'; it, or a member, executes 'request'. */
void mu_check_remote_frame(struct mu_sim *sim, uint32_t machine, struct mu_span bytes);
void mu_check_remote_exec(struct mu_sim *sim, uint32_t machine,
                          const struct mu_exec_request *request);
/* The truth about 'service' has changed. */
void mu_check_remote_truth(struct mu_sim *sim, uint32_t service);
/* A device is asked to fence 'machine', or it resets itself. */
void mu_check_remote_fenced(struct mu_sim *sim, uint32_t machine, const char *how);
/* A member has logged 'trace'. */
void mu_check_remote_trace(struct mu_sim *sim, const struct mu_trace *trace);
/* Returns what the remote nodes still wait for after the faults, or null. */
const char *mu_check_remote_end(struct mu_sim *sim, const struct mu_state *state,
                                const struct mu_sim_remote_wishes *wishes);
/* Does what operators would do. */
void mu_check_remote_tend(struct mu_sim *sim);
/* All is well: begins the next stage. Returns false if there is none. */
bool mu_check_remote_advance(struct mu_sim *sim, const struct mu_state *state);

#endif /* MU_SIM_REMOTE_H */
