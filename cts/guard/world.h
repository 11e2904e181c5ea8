/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CTS_GUARD_WORLD_H
#define MU_CTS_GUARD_WORLD_H

/* World: what surrounds the real guards in one run of the simulator.
 *
 * Times are true milliseconds unless a name says "clock". The world sees a guard only through
 * guard/guard.h.
 *
 * Invariant: a run depends on its seed alone. */

#include "base/prng.h"
#include "cts/guard/hardware.h"
#include "guard/guard.h"

enum {
    NODES_MAX = 5,
    /* A witness has one guard for each key, and there are two addresses and two keys. */
    MACHINES_MAX = NODES_MAX + 4,
    DISKS_MAX = MU_GUARD_DISKS_MAX + 1,
    HISTORY_MAX = 32,
    TICK_MS = 50,
};

struct config {
    bool is_on;
    uint32_t nodes_count;
    uint32_t witness; /* 0: none; else which address it has. */
    uint32_t key;     /* 0 or 1; no witness has key 2. */
    uint32_t first_disk;
    uint32_t disks_count;
    int64_t outage_ms;
};

enum event_type {
    /* For a guard process; they wait while it is stalled. */
    EVENT_TIMER,
    EVENT_WAKE,
    EVENT_DATAGRAM,
    EVENT_ORDER,
    EVENT_STORED,
    EVENT_DISK_RESULT,
    EVENT_LEAVE,
    /* For its surroundings; they end with the process too. */
    EVENT_DISK_ACCESS,
    EVENT_REPORT,
    EVENT_CONFIRMED,
    /* For a machine; they end with the boot. */
    EVENT_WATCHDOG,
    EVENT_RESET,
    EVENT_START,
    /* For the world. */
    EVENT_TICK,
    EVENT_ACTION,
};

struct machine;

struct event {
    int64_t at_ms;
    uint64_t number;
    enum event_type type;
    uint32_t epoch; /* The epoch of the process or the boot; filled in by world_post(). */
    struct machine *machine;
    void *data; /* On the world's arena. */
};

struct datagram {
    uint32_t from;
    uint32_t to;
    struct mu_span bytes;
};

/* The part of a report that musterd acts on. */
struct summary {
    uint64_t order_number;
    enum mu_guard_state state;
    bool is_holding;
    bool has_lapsed;
    uint64_t lease_id;
    int64_t outage_ms;
    int64_t wait_ms;
};

struct fencing {
    uint64_t op_id; /* 0: there is none. */
    int64_t delay_ms;
    int64_t proven_ms;
    bool has_failed;
};

struct daemon {
    bool is_up;
    int64_t probed_ms; /* Until then it has no view, and does not know what runs. */
    struct config config;
    bool is_unwanted;
    bool may_drop;
    uint64_t order_number;
    enum mu_guard_work work;
    uint64_t some_number; /* Of the first of the orders that have said SOME since. */
    struct summary report;
    uint64_t asked_id; /* The lease whose confirmation has been sent. */
    uint64_t lease_id;
    bool has_launch;
    int64_t launch_ms;                  /* It is deferred until then. */
    bool is_launch_void;                /* The node was fenced after the launch had been decided. */
    struct fencing fencings[NODES_MAX]; /* That it executes, by target. */
};

struct watchdog {
    bool is_open;
    bool is_unkept;
    bool is_lost;     /* It runs, and has refused to be opened again, so nothing can stop it. */
    int64_t least_ms; /* The smallest timeout that it takes. */
    enum mu_guard_timing timing;
    int64_t permille; /* Of its timeout, the time that it really takes. */
    int64_t timeout_ms;
    int64_t fire_ms; /* 0: it is stopped. */
    int64_t event_ms;
    int64_t broken_ms; /* Until then it cannot be opened or fed. */
};

/* Stalls or crashes a guard between two effects. */
struct trap {
    bool is_set;
    enum mu_guard_effect_type before;
    bool is_crash;
    int64_t duration_ms;
};

struct machine {
    uint32_t index;
    char name[8];
    bool is_on;
    uint32_t boot_epoch;
    int64_t booted_ms; /* Moved on by a pause. */
    int64_t drift_ppm;
    int64_t paused_ms;
    int64_t reset_ms; /* When it was last reset by its guard or watchdog; 0: never. */
    bool wants_work;
    bool is_running; /* Work. */
    bool is_empty;   /* Its guard has acted on an order that said so. */
    bool is_halting; /* It is switched off when its guard has exited. */

    struct mu_guard *guard; /* Null while there is no process. */
    uint32_t process_epoch;
    struct mu_guard_effects effects; /* Those that are not performed yet. */
    struct mu_guard_event answer;
    bool has_answer;
    bool has_sent_empty;
    int64_t stalled_ms;
    int64_t stepped_ms;
    int64_t calm_ms; /* After a late keepalive, the protocol assumes no fault until then. */
    int64_t timer_ms;
    int64_t restart_ms; /* How long after its exit it is started again. */
    struct trap trap;
    struct mu_guard_memory memory;
    bool has_memory;
    struct mu_span record;
    struct mu_span writing;
    struct trouble store;
    struct trouble paths[DISKS_MAX];
    struct watchdog watchdog;
    struct daemon daemon;
};

struct network {
    int64_t cut_ms[MACHINES_MAX][MACHINES_MAX]; /* From, to: nothing passes until then. */
    int64_t lossy_ms;
    int64_t slow_ms;
    int64_t forged_ms;
    uint32_t links_count;
    struct datagram *history[HISTORY_MAX];
    uint32_t sent_count;
};

struct totals {
    uint64_t steps;
    uint64_t proofs;
    uint64_t resets;
    int64_t time_ms;
};

struct world {
    struct mu_arena arena;
    struct mu_prng prng;
    int64_t now_ms;
    bool tells_story;
    bool is_over;
    char failure[600]; /* Empty while no check has failed. */
    bool is_rough;     /* Clocks, timers and watchdogs are as bad as the protocol allows. */
    uint32_t spared;   /* A bit for each node that must not be reset. */
    int64_t reboot_ms; /* How long a reset node stays off; 0: until the faults are repaired. */
    uint32_t nodes_count;
    struct config config;
    struct machine machines[MACHINES_MAX];
    struct network network;
    struct shared_disk disks[DISKS_MAX];
    uint64_t ops_count;
    struct totals totals;
};

extern struct world world;

/* world.c */
void world_run(uint64_t seed, bool tells_story);
void world_post(enum event_type type, struct machine *machine, int64_t delay_ms, void *data);
/* Both limits are included. */
int64_t world_between(int64_t least, int64_t most);
uint32_t world_below(uint32_t bound);
bool world_chance(uint32_t percent);
MU_PRINTF(2, 3)
void world_trace(const struct machine *machine, const char *format, ...);
MU_PRINTF(2, 3)
void world_fail(const struct machine *machine, const char *format, ...);

/* machine.c: power, the guard's process, its record and its watchdog. */
void machine_boot(struct machine *machine);
void machine_cut_power(struct machine *machine);
void machine_crash(struct machine *machine, int64_t restart_ms);
void machine_pause(struct machine *machine, int64_t duration_ms);
void machine_step(struct machine *machine, struct mu_guard_event event);
/* Performs the effects that a stall has held up. */
void machine_resume(struct machine *machine);
void machine_handle(const struct event *event);

/* network.c */
struct mu_digest network_key(uint32_t key);
struct mu_guard_address network_address(uint32_t machine);
/* Returns the witness that serves 'config', or null. */
struct machine *network_witness(const struct config *config);
void network_send(const struct machine *from, const struct mu_guard_datagram *send);
void network_replay(void);
/* Cuts each link from a machine in 'from' to one in 'to'; both have a bit for each. */
void network_cut(uint32_t from, uint32_t to, int64_t duration_ms);

/* disk.c */
void disk_submit(struct machine *machine, const struct mu_guard_disk_request *request);
void disk_handle(const struct event *event);

/* daemon.c: the stand-in for musterd, and the check of safety. */
void daemon_start(struct machine *machine);
void daemon_stop(struct machine *machine);
/* The guard has started or ended. */
void daemon_reconnect(struct machine *machine);
void daemon_order(struct machine *machine);
void daemon_fence(struct machine *executor, uint32_t target, int64_t delay_ms);
void daemon_take_report(struct machine *machine);
void daemon_tick(struct machine *machine);
void daemon_handle(const struct event *event);

/* action.c: faults and operations. */
enum action_type {
    ACTION_CUT,
    ACTION_ONE_WAY,
    ACTION_ISOLATE,
    ACTION_BLACKOUT,
    ACTION_LOSE,
    ACTION_DELAY,
    ACTION_FORGE,
    ACTION_REPLAY,
    ACTION_STALL,
    ACTION_TRAP,
    ACTION_CRASH,
    ACTION_RESTART,
    ACTION_RESTART_DAEMON,
    ACTION_POWER_CUT,
    ACTION_STORE,
    ACTION_DISK,
    ACTION_BREAK_WATCHDOG,
    ACTION_TOGGLE_WORK,
    ACTION_DISARM,
    ACTION_WRONG_KEY,
    ACTION_CHANGE,
    ACTION_FENCE,
    ACTION_CANCEL,
    ACTIONS_RANDOM_COUNT, /* The others are not part of random runs. */
    ACTION_CONFIGURE = ACTIONS_RANDOM_COUNT,
    ACTION_BOOT,
    ACTION_ARM,
    ACTION_PAUSE,
    ACTION_SLOW_FEED,
    ACTION_STOP_WORK,
    ACTION_HALT,
};

struct action {
    enum action_type type;
    uint32_t machine;
    uint32_t other;
    int64_t duration_ms;
};

void action_plan(int64_t delay_ms, struct action action);
void action_perform(const struct action *action);
void action_repair_all(void);

/* scenario.c: what happens in a run, and the checks of progress. */
void scenario_begin(uint64_t seed);
void scenario_tick(void);

#endif /* MU_CTS_GUARD_WORLD_H */
