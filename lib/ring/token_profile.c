/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "ring/token_profile.h"

#include <stddef.h>
#include <string.h>

#include "base/text.h"

/* A busy machine delays the token as a slow network does, so the timeout allows this many round
 * trips. */
enum { ROUND_TRIPS = 50 };

enum { DURATION_MS_MIN = 1000, DURATION_MS_MAX = 120000 };

static const struct mu_token_profile paces[] = {
    {"fast", 300, 50},
    {"normal", 1000, 200},
    {"patient", 5000, 650},
};

uint32_t
mu_token_profile_estimate_round_trip(uint32_t min_us, uint32_t max_us, uint32_t samples)
{
    enum { STARTUP_PINGS = 4 };
    const uint64_t total_us = (uint64_t)min_us * samples;
    const uint64_t startup_us = (uint64_t)max_us * STARTUP_PINGS;

    return samples > STARTUP_PINGS && total_us > startup_us
               ? (uint32_t)((total_us - startup_us) / (samples - STARTUP_PINGS))
               : 0;
}

uint32_t
mu_token_profile_min_ms(uint32_t round_trip_us)
{
    return round_trip_us / 1000 * ROUND_TRIPS + round_trip_us % 1000 * ROUND_TRIPS / 1000;
}

bool
mu_token_profile_choose(const char *name, uint32_t round_trip_us, struct mu_token_profile *ret_pace)
{
    uint32_t least_ms = mu_token_profile_min_ms(round_trip_us);

    for (size_t i = 0; i < sizeof(paces) / sizeof(paces[0]); i++) {
        if (strcmp(paces[i].name, name) == 0) {
            *ret_pace = paces[i];
            ret_pace->token_ms = least_ms > ret_pace->token_ms ? least_ms : ret_pace->token_ms;
            return true;
        }
    }
    return false;
}

bool
mu_token_profile_parse(const char *text, struct mu_token_profile *ret_profile)
{
    int64_t token_ms;

    if (mu_text_parse_user_duration(text, &token_ms) < 0) {
        return mu_token_profile_choose(text, 0, ret_profile);
    }
    *ret_profile = (struct mu_token_profile){.token_ms = (uint32_t)token_ms};
    return token_ms >= DURATION_MS_MIN && token_ms <= DURATION_MS_MAX;
}

const char *
mu_token_profile_format(struct mu_arena *arena, const struct mu_token_profile *profile)
{
    return mu_text_make(arena, "token: %u, token_coefficient: %u (%s)", profile->token_ms,
                        profile->step_ms, profile->name ? profile->name : "custom");
}

uint32_t
mu_token_profile_token_ms(const struct mu_token_profile *profile, uint32_t nodes_count)
{
    uint32_t token_ms = profile->token_ms ? profile->token_ms : MU_TOKEN_PROFILE_TOKEN_MS;

    return nodes_count > 2 ? token_ms + (nodes_count - 2) * profile->step_ms : token_ms;
}

uint32_t
mu_token_profile_detection_ms(const struct mu_token_profile *profile, uint32_t nodes_count)
{
    uint32_t token_ms = mu_token_profile_token_ms(profile, nodes_count);

    return token_ms + token_ms * 6 / 5;
}

uint32_t
mu_token_profile_qdevice_detect_ms(const struct mu_token_profile *profile, uint32_t nodes_count)
{
    uint32_t lost_ms = mu_token_profile_detection_ms(profile, nodes_count);

    return lost_ms > MU_TOKEN_PROFILE_DEVICE_MS ? lost_ms : MU_TOKEN_PROFILE_DEVICE_MS;
}
