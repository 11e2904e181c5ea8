/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The whole path of a change: a real core parses, applies and stores it, plans, encodes the plan,
 * decodes it and runs it. No review comes first, as with a change through a member of release 0.4.
 *
 * The input is a series of configurations, separated by form feeds. Whatever they are, the core
 * must survive them, and then their removal. */

#include <string.h>

#include "base/panic.h"
#include "cts/unit/lone_core.h"
#include "sched/sched.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { CHANGES_MAX = 4 };

/* The way out of a crash loop must work with every configuration. */
static void
suspension_check(struct mu_lone_core *lone, enum mu_suspension suspension)
{
    const struct mu_snapshot *current = mu_core_make_snapshot(lone->core, &lone->arena, 0);

    if (current) {
        struct mu_snapshot snapshot = *current;

        snapshot.suspension = suspension;
        mu_assert(mu_sched_plan(&lone->arena, &snapshot, 0)->suspension);
    }
}

static void
change_submit(struct mu_lone_core *lone, const void *xml, size_t size)
{
    mu_lone_core_submit(lone, (struct mu_request){.type = MU_REQUEST_CONFIG, .xml = {xml, size}});
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char empty[] = "<configuration/>";
    struct mu_lone_core lone;
    size_t at = 0;

    mu_lone_core_start(&lone, (struct mu_crash_record){0});
    for (unsigned i = 0; i < CHANGES_MAX && at < size; i++) {
        const uint8_t *end = memchr(data + at, '\f', size - at);
        size_t length = end ? (size_t)(end - data) - at : size - at;

        change_submit(&lone, data + at, length);
        at += length + 1;
    }
    suspension_check(&lone, MU_SUSPENSION_ACTIONS);
    suspension_check(&lone, MU_SUSPENSION_RESOURCES);
    change_submit(&lone, empty, strlen(empty));
    mu_lone_core_done(&lone);
    return 0;
}
