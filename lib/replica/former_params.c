/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "replica/former_params.h"

#include <string.h>

#include "base/text.h"
#include "model/params.h"
#include "replica/evidence.h"
#include "replica/remotes.h"

/* The value of both attributes is "OPERATION DIGEST". */
#define SAVED "#former-params-%s" /* The next probe has the configured parameters. */
#define DUE "#former-probe-%s"    /* It has the former ones. */

static bool
is_running(int32_t rc)
{
    return rc == MU_RC_OK || rc == MU_RC_PROMOTED || rc == MU_RC_DEGRADED ||
           rc == MU_RC_DEGRADED_PROMOTED;
}

/* After a failed stop or probe, a change of the parameters is probably the user's correction. */
bool
mu_former_params_are_active(const struct mu_state_history *row)
{
    return mu_text_equal(row->op.name, "monitor") ? is_running(row->rc)
                                                  : !mu_text_equal(row->op.name, "stop");
}

bool
mu_former_params_differ(struct mu_apply *apply, const struct mu_state_history *row)
{
    const struct mu_state *state = apply->state;
    struct mu_params_context context = {.config = state->config, .now_ms = state->wall_ms};
    char digest[MU_DIGEST_TEXT_SIZE];
    struct mu_params params;

    if (!row || !*row->params_digest) {
        return false;
    }
    context.resource = mu_state_find_primitive(state->config, row->op.resource);
    if (context.resource == MU_CONFIG_NONE) {
        return false;
    }
    context.node = mu_state_node_status(state, row->node_id, apply->scratch);
    mu_params_resolve(apply->scratch, &context, row->op.name, row->op.interval_ms, &params);
    mu_params_digest(&params, digest);
    return !mu_text_equal(digest, row->params_digest);
}

void
mu_former_params_save(struct mu_apply *apply, struct mu_state_node *node, const char *resource)
{
    struct mu_state *state = apply->state;
    const struct mu_state_history *row = mu_evidence_find_last_op(state, node->id, resource);

    if (mu_state_level(state) < MU_FEATURE_CRASH_LOOP || !row ||
        !mu_former_params_are_active(row) || mu_remotes_find_by_connection(state, resource) ||
        mu_evidence_runs_former_agent(state, node->id, resource)) {
        return;
    }
    if (mu_former_params_differ(apply, row)) {
        (void)mu_state_set_attribute(
            state, node, mu_text_make(apply->scratch, SAVED, resource),
            mu_text_make(apply->scratch, "%s %s", row->op.name, row->params_digest));
    }
}

bool
mu_former_params_on_result(struct mu_apply *apply, const struct mu_pending_op *pending,
                           const struct mu_op_result *result)
{
    struct mu_state *state = apply->state;
    struct mu_state_node *node = mu_state_get_node(state, pending->node_id);
    const bool has_exited = result->end == MU_OP_END_EXITED;
    const char *saved;
    const char *due;

    if (!node || pending->task != MU_TASK_MONITOR || pending->op.interval_ms > 0 ||
        mu_state_level(state) < MU_FEATURE_CRASH_LOOP) {
        return false;
    }
    saved = mu_text_make(apply->scratch, SAVED, pending->op.resource);
    due = mu_text_make(apply->scratch, DUE, pending->op.resource);
    if (mu_state_set_attribute(state, node, due, NULL)) {
        return !has_exited || !is_running(result->rc);
    }
    if (has_exited && (result->rc == MU_RC_NOT_RUNNING || result->rc == MU_RC_NOT_INSTALLED ||
                       result->rc == MU_RC_INVALID_PARAM)) {
        (void)mu_state_set_attribute(state, node, due, mu_state_get_attribute(node, saved));
    }
    (void)mu_state_set_attribute(state, node, saved, NULL);
    return mu_state_get_attribute(node, due) != NULL;
}

const struct mu_state_history *
mu_former_params_find(struct mu_arena *arena, const struct mu_state *state, uint32_t node_id,
                      const char *resource)
{
    const struct mu_state_node *node = mu_state_find_node(state, node_id);
    const char *value = node && mu_state_level(state) >= MU_FEATURE_CRASH_LOOP
                            ? mu_state_get_attribute(node, mu_text_make(arena, DUE, resource))
                            : NULL;
    const char *space = value ? strchr(value, ' ') : NULL;
    struct mu_state_history row = {.node_id = node_id, .op.resource = resource};

    if (!space) {
        return NULL;
    }
    row.op.name = mu_arena_strndup(arena, value, (size_t)(space - value));
    row.params_digest = space + 1;
    return mu_arena_copy(arena, &row, sizeof(row));
}
