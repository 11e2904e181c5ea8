/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_RING_TOKEN_PROFILE_H
#define MU_RING_TOKEN_PROFILE_H

/* Token profile: presets for the time after which Corosync declares a node lost.
 *
 * The profiles are fast, normal and patient. Corosync's token timeout grows by a step for each node
 * above two. A node is lost after that timeout plus the consensus timeout, which is 1.2 times as
 * long. The timeout is never shorter than the network allows, because a late token would cause a
 * node to be fenced. */

#include <stdbool.h>
#include <stdint.h>

#include "base/arena.h"

struct mu_token_profile {
    const char *name;  /* The selected profile; null: not specified. */
    uint32_t token_ms; /* 0: not set. */
    uint32_t step_ms;  /* Corosync's token_coefficient. */
};

enum {
    MU_TOKEN_PROFILE_TOKEN_MS = 3000, /* Corosync's default. */
    MU_TOKEN_PROFILE_STEP_MS = 650,
    /* With a quorum device Corosync holds a new ring back until qnetd has given
     * up the lost node: up to 1.5 heartbeats of 8 s. */
    MU_TOKEN_PROFILE_DEVICE_MS = 12000,
    /* knet pings only once in this time, whatever its settings. With a shorter ping timeout, it
     * declares healthy links down. The default is half of the token timeout. */
    MU_TOKEN_PROFILE_PING_INTERVAL_MS = 200,
    /* The shortest that tolerates a lost ping; a longer one would delay a change of links. */
    MU_TOKEN_PROFILE_PING_TIMEOUT_MS = 500,
};

/* Sets '*ret_pace' for the profile 'name' in a network with this round trip; 0 us: not measured.
 * False: there is no such profile. */
bool mu_token_profile_choose(const char *name, uint32_t round_trip_us,
                             struct mu_token_profile *ret_pace);

/* Accepts a profile, or a duration from 1 s to 2 min that holds for any number of nodes. */
bool mu_token_profile_parse(const char *text, struct mu_token_profile *ret_profile);

/* Returns the settings as a string on 'arena', by which nodes are compared. */
const char *mu_token_profile_format(struct mu_arena *arena, const struct mu_token_profile *profile);

/* Returns the round-trip time of a link, from the extremes of knet's running average. The first
 * pings are slow while Corosync starts, and would dominate on a new link. 0: not known yet. */
uint32_t mu_token_profile_estimate_round_trip(uint32_t min_us, uint32_t max_us, uint32_t samples);

/* Returns the shortest token timeout that such a network allows. */
uint32_t mu_token_profile_min_ms(uint32_t round_trip_us);

/* Returns the token timeout with that many nodes. */
uint32_t mu_token_profile_token_ms(const struct mu_token_profile *profile, uint32_t nodes_count);

/* Returns after how long a lost node is known, with that many nodes. */
uint32_t mu_token_profile_detection_ms(const struct mu_token_profile *profile,
                                       uint32_t nodes_count);

/* The same at most, in a cluster with a quorum device. */
uint32_t mu_token_profile_qdevice_detect_ms(const struct mu_token_profile *profile,
                                            uint32_t nodes_count);

#endif /* MU_RING_TOKEN_PROFILE_H */
