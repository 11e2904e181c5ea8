/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/client/replica_wait.h"

#include "tools/common/cli/field.h"
#include "tools/common/client/live.h"

struct wait {
    struct mu_tool *tool;
    bool has_waited;
};

bool
mu_replica_wait_has_copy(const json_t *status)
{
    mu_field_foreach(one, status, "resources")
    {
        const json_t *replica = json_object_get(one, "replication");

        if (mu_field_is_true(replica, "rejoining") &&
            (mu_field_text_equals(replica, "state", "copying") ||
             mu_field_text_equals(replica, "state", "rewinding"))) {
            return true;
        }
    }
    return false;
}

static bool
is_over(const json_t *status, void *context)
{
    struct wait *wait = context;

    mu_field_foreach(one, status, "resources")
    {
        const json_t *replica = json_object_get(one, "replication");

        if (!mu_field_is_true(replica, "rejoining")) {
            continue;
        }
        if (!wait->has_waited) {
            mu_tool_say(wait->tool, "waiting for resource \"%s\" to catch up: %s",
                        mu_field_text(one, "id"), mu_field_text(replica, "text"));
        }
        wait->has_waited = true;
        return false;
    }
    return !wait->has_waited || mu_field_is_true(json_object_get(status, "cluster"), "idle");
}

int
mu_replica_wait_run(struct mu_tool *tool, int64_t timeout_ms)
{
    json_auto_t *status = NULL;
    bool is_done;

    return mu_live_wait(tool, timeout_ms, is_over, &(struct wait){.tool = tool}, &status, &is_done);
}
