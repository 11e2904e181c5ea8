/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_GUARD_KEYS_H
#define MU_DAEMON_GUARD_KEYS_H

/* Keys: reads the key files of a witness. */

#include <stdbool.h>
#include <stdint.h>

#include "base/digest.h"

enum { MU_GUARDD_KEYS_MAX = 256, MU_GUARDD_KEY_NAME_SIZE = 64 };

struct mu_guardd_keys {
    struct {
        struct mu_digest key;
        char name[MU_GUARDD_KEY_NAME_SIZE];
    } items[MU_GUARDD_KEYS_MAX];
    uint32_t count;
    uint64_t problems_id; /* A digest of the problems that were logged. */
};

/* Replaces 'keys' with the valid files NAME.key of 'directory'. Logs the problems if they have
 * changed. A directory that cannot be read changes nothing. */
void mu_guardd_keys_read(struct mu_guardd_keys *keys, const char *directory);

#endif /* MU_DAEMON_GUARD_KEYS_H */
