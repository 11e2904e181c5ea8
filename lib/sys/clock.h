/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SYS_CLOCK_H
#define MU_SYS_CLOCK_H

/* Clock: reads the clocks. No other module does; pure code gets the time as an
 * argument. */

#include <stdint.h>
#include <time.h>

#include "base/instant.h"

/* Returns the boot-time clock: it goes on while the machine sleeps and never
 * jumps. */
struct mu_instant mu_clock_now(void);

/* Returns a positive time that counts suspend too, and that NTP does not slew. Two readings
 * can be out of order by a millisecond. */
struct mu_instant mu_clock_unslewed(void);

/* Returns what people call the time, in milliseconds since 1970. It may jump.
 */
int64_t mu_clock_wall_ms(void);

/* Returns CLOCK_MONOTONIC, which stops during suspend, like the timeouts of poll(2). */
int64_t mu_clock_monotonic_us(void);

/* Converts a reading of any clock, for a timed wait of pthreads. */
struct timespec mu_clock_timespec(int64_t at_us);

#endif /* MU_SYS_CLOCK_H */
