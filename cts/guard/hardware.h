/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CTS_GUARD_HARDWARE_H
#define MU_CTS_GUARD_HARDWARE_H

/* Hardware: models the shared disks, clocks and watchdogs for this simulator and for cts/sim.
 *
 * A disk request writes, reads and returns at three different times, and each machine's path to a
 * disk can be slow, hang or fail. Disks are named "/d0" and so on, and nodes "n1".
 *
 * Invariant: the time, the random numbers and the event queue are the caller's. */

#include "base/prng.h"
#include "guard/guard.h"

enum {
    HARDWARE_SLOTS = 8,
    /* The largest errors that the protocol allows. */
    HARDWARE_CLOCK_PPM_MAX = 5000,
    HARDWARE_WATCHDOG_PERMILLE_MAX = 110,
};

/* Each trouble lasts until the time given. */
struct trouble {
    int64_t slow_ms;
    int64_t hung_ms;
    int64_t failing_ms;
};

struct shared_disk {
    struct mu_guard_disk_row rows[HARDWARE_SLOTS]; /* No node id: no heartbeat. */
};

/* One request in progress. */
struct exchange {
    enum { EXCHANGE_WRITE, EXCHANGE_READ, EXCHANGE_RESULT } phase; /* The next one. */
    uint32_t disk;
    uint32_t slot;
    struct mu_guard_disk_request request; /* Its pointers are invalid. */
    enum mu_guard_pill pills[HARDWARE_SLOTS];
    struct mu_guard_disk_result result;
    struct mu_guard_disk_row rows[HARDWARE_SLOTS];
};

/* Starts one of the three troubles; 'kind' can be any number. */
void trouble_start(struct trouble *trouble, uint32_t kind, int64_t until_ms);

struct exchange *exchange_new(struct mu_arena *arena, const struct mu_guard_disk_request *request);

/* Returns the time until the next phase. */
int64_t exchange_draw_delay_ms(const struct trouble *path, int64_t now_ms, struct mu_prng *prng);

/* Performs the next phase. Returns true when the guard is to get the result. */
bool exchange_advance(struct exchange *exchange, struct shared_disk *disk, bool is_failing,
                      struct mu_prng *prng);

/* Convert between a true duration and that on a clock which is fast by 'drift_ppm'. */
int64_t drift_to_clock(int64_t duration, int64_t drift_ppm);
int64_t drift_to_true(int64_t duration, int64_t drift_ppm);

#endif /* MU_CTS_GUARD_HARDWARE_H */
