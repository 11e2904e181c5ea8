/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/token_profile.h"

#include <stddef.h>
#include <string.h>

/* A busy machine delays the token as a slow network does, so the timeout allows this many round
 * trips. */
enum { ROUND_TRIPS = 50 };

static const struct mu_token_profile paces[] = {
    {"fast", 300, 50},
    {"normal", 1000, 200},
    {"patient", 5000, 650},
};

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
