/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sys/clock.h"

#include <time.h>

#include "base/panic.h"

static int64_t
read_us(clockid_t clock)
{
    struct timespec now;
    int rc = clock_gettime(clock, &now);

    mu_assert(rc == 0);
    return (int64_t)now.tv_sec * 1000000 + now.tv_nsec / 1000;
}

struct mu_instant
mu_clock_now(void)
{
    return (struct mu_instant){read_us(CLOCK_BOOTTIME) / 1000};
}

/* No single clock has both properties. A preemption between the two readings whose difference
 * is the suspended time would count as suspend, so they are then repeated. */
struct mu_instant
mu_clock_unslewed(void)
{
    for (;;) {
        int64_t awake_us = read_us(CLOCK_MONOTONIC);
        int64_t boot_us = read_us(CLOCK_BOOTTIME);
        int64_t raw_us = read_us(CLOCK_MONOTONIC_RAW);

        if (read_us(CLOCK_MONOTONIC) - awake_us < 1000) {
            return (struct mu_instant){(raw_us + boot_us - awake_us) / 1000 + 1};
        }
    }
}

int64_t
mu_clock_wall_ms(void)
{
    return read_us(CLOCK_REALTIME) / 1000;
}

int64_t
mu_clock_monotonic_us(void)
{
    return read_us(CLOCK_MONOTONIC);
}

struct timespec
mu_clock_timespec(int64_t at_us)
{
    return (struct timespec){.tv_sec = at_us / 1000000, .tv_nsec = at_us % 1000000 * 1000};
}
