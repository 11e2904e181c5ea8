/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_AGENTS_VOLUME_RELEASE_H
#define MU_AGENTS_VOLUME_RELEASE_H

/* Release: unmounts a file system in all mount namespaces, and terminates its users.
 *
 * Invariants: success means that the kernel has closed the device, and not only that no mount is
 * visible. A process without a file there is killed only if its namespace has a mount that
 * nothing else removes, because the node would otherwise be fenced. */

#include "agents/volume/mounts.h"

struct mu_release {
    dev_t device;
    const char *device_path; /* Null if the device has disappeared. */
    const char *root;
    const char *const *directories;
    size_t directories_count;
    int64_t deadline_ms; /* On mu_clock_now(). */
};

/* Returns false if the device is still in use at the deadline. */
bool mu_release_run(const struct mu_release *release);

#endif /* MU_AGENTS_VOLUME_RELEASE_H */
