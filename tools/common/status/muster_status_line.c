/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Status line: a whole cluster in one line, for monitoring. */

#include "tools/common/cli/field.h"
#include "tools/common/status/muster_status.h"

void
mu_muster_status_line_write(const json_t *status, struct mu_text_buffer *text)
{
    static const char *const words[] = {"OK", "DEGRADED", "OUTAGE"};
    const json_t *cluster = json_object_get(status, "cluster");
    const char *problems = mu_muster_status_summarize_problems(status, text->arena);
    const char *unserved = mu_muster_status_unserved(status, text->arena);
    const char *unmonitored = mu_muster_status_unmonitored(status, text->arena);
    const char *name = mu_field_text(cluster, "name");

    mu_text_buffer_add(text, "CLUSTER %s: %s%s%s, %s",
                       words[mu_muster_status_exit(status)], name ? name : "",
                       name ? ": " : "",
                       mu_muster_status_nodes(status, "online", text->arena),
                       mu_muster_status_quorum(status, "NO quorum", text->arena));
    if (mu_muster_status_is_at_risk(status)) {
        mu_text_buffer_add(text, ", at risk");
    }
    if (json_is_false(json_object_get(cluster, "fencing_enabled"))) {
        mu_text_buffer_add(text, ", fencing disabled");
    }
    if (unserved) {
        mu_text_buffer_add(text, ", %s", unserved);
    }
    if (unmonitored) {
        mu_text_buffer_add(text, ", %s", unmonitored);
    }
    if (problems) {
        mu_text_buffer_add(text, ", %s", problems);
    }
    mu_text_buffer_append(text, "\n", 1);
}
