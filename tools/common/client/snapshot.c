/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "tools/common/client/snapshot.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "doc/doc.h"
#include "explain/annotate.h"
#include "acl/acl_partial.h"
#include "replica/apply.h"
#include "replica/earlier.h"
#include "replica/state_dump.h"
#include "review/outcome.h"
#include "sys/clock.h"
#include "tools/common/cli/tool_past.h"
#include "tools/common/client/client.h"
#include "tools/common/config/cib_edit.h"
#include "tools/common/config/draft.h"
#include "tools/common/config/read_cib.h"
#include "tools/common/config/validate.h"
#include "tools/common/preview/load_preview.h"

enum { TIMEOUT_MS = 30000 };
#define STATE_SIZE_MAX ((size_t)1 << 31)

void
mu_snapshot_warn_hidden(const struct mu_tool *tool)
{
    if (tool->is_status_hidden) {
        mu_tool_warn(tool, "your roles hide all or part of /cib/status, so "
                           "this command cannot show the state of nodes and "
                           "resources; run \"muster resource status\" instead");
    }
}

int
mu_snapshot_require_status(const struct mu_tool *tool)
{
    if (tool->is_status_hidden && !tool->is_peer) {
        return mu_tool_fail(tool, "cannot predict what the cluster would do: "
                                  "your roles hide all or part of /cib/status; "
                                  "ask an administrator for read access to "
                                  "/cib/configuration/nodes and /cib/status");
    }
    mu_snapshot_warn_hidden(tool);
    return MU_TOOL_OK;
}

static int
read_cib(struct mu_tool *tool, const char *thing, const char *text, size_t size,
         const struct mu_snapshot **ret_snapshot)
{
    struct mu_span xml = {(const unsigned char *)text, size};
    struct mu_snapshot *snapshot;
    struct mu_errbuf err = {0};

    if (mu_read_cib(&tool->arena, xml, mu_tool_now_ms(),
                    MU_CONFIG_LENIENT, &snapshot, &err) < 0) {
        return mu_tool_fail_errbuf(tool, thing, &err);
    }
    *ret_snapshot = snapshot;
    return MU_TOOL_OK;
}

static int
get_file(struct mu_tool *tool, const struct mu_snapshot **ret_snapshot)
{
    char *text;
    size_t size;
    int code = mu_tool_read_text(tool, tool->file, &text, &size);

    if (!code) {
        code = read_cib(tool, tool->file, text, size, ret_snapshot);
    }
    if (!code) {
        mu_validate_print_parse_warnings(tool, tool->file, (*ret_snapshot)->config);
    }
    return code;
}

/* Null when the daemon gives no picture that can be read here. */
static const struct mu_snapshot *
get_picture(struct mu_tool *tool, const struct mu_state **ret_state)
{
    const struct mu_snapshot *snapshot;
    struct mu_state *state;
    uint32_t coordinator;

    snapshot = mu_snapshot_try(tool, TIMEOUT_MS, &state, &coordinator);
    *ret_state = snapshot ? state : NULL;
    return snapshot;
}

static int
get_cib(struct mu_tool *tool, const struct mu_snapshot **ret_snapshot)
{
    MU_CIB_EDIT_AUTO struct mu_cib_edit edit = {0};
    int code = mu_cib_edit_open(tool, true, &edit);

    if (code) {
        return code;
    }
    code = mu_snapshot_require_status(tool);
    if (!code) {
        mu_cib_edit_prune(&edit);
        code = read_cib(tool, "the configuration", edit.before,
                        edit.before_size, ret_snapshot);
    }
    return code;
}

/* '*ret_state' is null when it comes from XML. */
static int
get(struct mu_tool *tool, const struct mu_snapshot **ret_snapshot,
    const struct mu_state **ret_state)
{
    bool is_draft = tool->draft && mu_draft_is_open(tool, tool->draft);

    *ret_state = NULL;
    if (tool->file && !is_draft) {
        return get_file(tool, ret_snapshot);
    }
    *ret_snapshot = is_draft ? NULL : get_picture(tool, ret_state);
    /* A daemon of another version, or one that has no state to show: the long
     * way tells what is wrong, if anything is. */
    return *ret_snapshot ? MU_TOOL_OK : get_cib(tool, ret_snapshot);
}

int
mu_snapshot_get(struct mu_tool *tool, const struct mu_snapshot **ret_snapshot)
{
    const struct mu_state *state;

    return get(tool, ret_snapshot, &state);
}

int
mu_snapshot_plan(struct mu_tool *tool, const struct mu_snapshot **ret_snapshot,
                 const struct mu_plan **ret_plan)
{
    const struct mu_state *state;
    struct mu_snapshot *snapshot;
    int code = get(tool, ret_snapshot, &state);

    if (code) {
        return code;
    }
    *ret_plan = mu_annotate_plan(&tool->arena, *ret_snapshot, 0);
    if ((*ret_plan)->has_changed_params && state) {
        snapshot =
            mu_arena_copy(&tool->arena, *ret_snapshot, sizeof(*snapshot));
        snapshot->earlier = mu_earlier_list(&tool->arena, state,
                                            &snapshot->earlier_count);
        *ret_snapshot = snapshot;
        *ret_plan = mu_annotate_plan(&tool->arena, snapshot, 0);
    }
    return MU_TOOL_OK;
}

const struct mu_plan *
mu_snapshot_plan_change(struct mu_tool *tool, struct mu_snapshot *snapshot,
                        struct mu_span before)
{
    const struct mu_plan *plan =
        mu_annotate_plan(&tool->arena, snapshot, MU_SCHED_AHEAD);
    struct mu_snapshot_earlier *earlier;
    struct mu_snapshot *then;

    if (!plan->has_changed_params ||
        mu_read_cib(&tool->arena, before, snapshot->now_ms,
                    MU_CONFIG_LENIENT, &then, NULL) < 0) {
        return plan;
    }
    earlier = mu_arena_new(&tool->arena, struct mu_snapshot_earlier, 1);
    earlier->config = then->config;
    snapshot->earlier = earlier;
    snapshot->earlier_count = 1;
    return mu_annotate_plan(&tool->arena, snapshot, MU_SCHED_AHEAD);
}

/* Returns 0 or a negative errno: as mu_state_dump_decode(), or of the connection. */
static int
picture_read(struct mu_tool *tool, int64_t timeout_ms,
             struct mu_state **ret_state, uint32_t *ret_coordinator)
{
    struct mu_state *state = mu_arena_new(&tool->arena, struct mu_state, 1);
    struct mu_connection *ipc;
    struct mu_errbuf err = {0};
    struct mu_connection_reply reply;
    int r = mu_connection_open(NULL, timeout_ms, &ipc, &err);

    if (r < 0) {
        return r;
    }
    r = mu_connection_request_bytes(ipc, "{\"request\":\"state\"}", timeout_ms,
                                    &reply, &err);
    mu_connection_close(ipc);
    if (r < 0) {
        return r;
    }
    mu_state_init(state, mu_arena_new_child(&tool->arena, STATE_SIZE_MAX),
                  mu_arena_new_child(&tool->arena, STATE_SIZE_MAX));
    r = mu_state_dump_decode(mu_tool_span(reply.data, reply.size), PACKAGE_VERSION, state,
                             ret_coordinator);
    free(reply.data);
    *ret_state = r < 0 ? NULL : state;
    return r;
}

const struct mu_snapshot *
mu_snapshot_try(struct mu_tool *tool, int64_t timeout_ms,
                struct mu_state **ret_state, uint32_t *ret_coordinator)
{
    if (tool->past) {
        *ret_state = tool->past->state;
        *ret_coordinator = tool->past->coordinator;
        return !*ret_state ? NULL
                           : mu_state_make_snapshot(*ret_state, *ret_coordinator,
                                                    tool->past->wall_ms, &tool->arena);
    }
    return picture_read(tool, timeout_ms, ret_state, ret_coordinator) < 0
               ? NULL
               : mu_state_make_snapshot(*ret_state, *ret_coordinator,
                                        mu_tool_now_ms(), &tool->arena);
}

/* Returns null if the change cannot be applied to the cluster's state; '*ret_obstacle' is then the
 * reason, except for a file. */
static struct mu_review_outcome *
configured(struct mu_tool *tool, const struct mu_doc *cib, const char **ret_obstacle)
{
    const struct mu_doc_element *configuration =
        mu_doc_first_named(mu_doc_root(cib), "configuration");
    struct mu_request request = {.type = MU_REQUEST_CONFIG};
    struct mu_review_outcome *outcome;
    struct mu_text_buffer text;
    struct mu_state *state;
    uint32_t coordinator;
    int r;

    *ret_obstacle = NULL;
    if (tool->file || !configuration) {
        return NULL;
    }
    r = picture_read(tool, TIMEOUT_MS, &state, &coordinator);
    if (r < 0) {
        *ret_obstacle = r == -EPROTO ? "musterd and this program have different versions"
                                     : "musterd did not return the full state, which it withholds "
                                       "from restricted roles and from remote nodes";
        return NULL;
    }
    mu_text_buffer_init(&text, &tool->arena);
    mu_doc_write_pretty(configuration, 1, &text);
    request.xml = mu_tool_span(text.data, text.length);
    outcome = mu_outcome_apply(state, &request, coordinator, mu_tool_now_ms(), &tool->arena);
    if (!outcome->after) {
        *ret_obstacle = outcome->answer;
        return NULL;
    }
    outcome->after = mu_load_preview_add_attributes(outcome->after, cib, &tool->arena);
    return outcome;
}

const char *
mu_snapshot_find_refusal(struct mu_tool *tool, struct mu_span configuration)
{
    struct mu_errbuf err = {0};
    struct mu_state *state;
    uint32_t coordinator;

    if (picture_read(tool, TIMEOUT_MS, &state, &coordinator) < 0 ||
        mu_apply_may_change(state, "the configuration", &err) != -EPROTO) {
        return NULL;
    }
    /* The daemon can force these changes by itself; see mu_force_request_before_change(). */
    if (state->is_quorate &&
        (mu_apply_are_others_down(state) || mu_apply_is_fencing_change(state, configuration))) {
        return NULL;
    }
    return mu_arena_strdup(&tool->arena, err.text);
}

void
mu_snapshot_await_fencing(const struct mu_tool *tool, int64_t timeout_ms)
{
    enum { POLL_MS = 500, SCRATCH_SIZE = 1 << 30 };
    const int64_t until_ms = mu_clock_now().ms + timeout_ms;
    struct mu_tool scratch = *tool;
    bool is_blocked = false;

    do {
        struct mu_errbuf err = {0};
        struct mu_state *state;
        uint32_t coordinator;

        (void)poll(NULL, 0, is_blocked ? POLL_MS : 0);
        mu_arena_init(&scratch.arena, SCRATCH_SIZE);
        /* A restart of the daemon does not end the wait. */
        if (picture_read(&scratch, TIMEOUT_MS, &state, &coordinator) >= 0) {
            is_blocked = state->is_quorate && !mu_apply_are_others_down(state) &&
                         mu_apply_may_change(state, "the configuration", &err) < 0;
        }
        mu_arena_done(&scratch.arena);
    } while (is_blocked && mu_clock_now().ms < until_ms);
}

int
mu_snapshot_get_outcome(struct mu_tool *tool, const struct mu_doc *cib,
                        struct mu_review_outcome *ret_outcome)
{
    const char *obstacle;
    const struct mu_review_outcome *exact = configured(tool, cib, &obstacle);
    struct mu_snapshot *snapshot;
    struct mu_text_buffer text;
    struct mu_errbuf err = {0};

    if (exact) {
        *ret_outcome = *exact;
        return MU_TOOL_OK;
    }
    if (mu_snapshot_require_status(tool)) {
        return MU_TOOL_FAILED;
    }
    mu_text_buffer_init(&text, &tool->arena);
    if (tool->is_partial) {
        struct mu_doc *pruned = mu_doc_copy(cib);

        mu_acl_partial_prune_dangling(&tool->arena, pruned);
        mu_doc_write_line(mu_doc_root(pruned), &text);
        mu_doc_free(pruned);
    } else {
        mu_doc_write_line(mu_doc_root(cib), &text);
    }
    *ret_outcome = (struct mu_review_outcome){
        .arena = &tool->arena, .xml = mu_tool_span(text.data, text.length), .obstacle = obstacle};
    if (mu_read_cib(&tool->arena, ret_outcome->xml, mu_tool_now_ms(), MU_CONFIG_STRICT, &snapshot,
                    &err)) {
        return mu_tool_fail_errbuf(tool, "refused", &err);
    }
    ret_outcome->after = snapshot;
    return MU_TOOL_OK;
}

int
mu_snapshot_foretell(struct mu_tool *tool, const struct mu_doc *cib,
                     struct mu_snapshot **ret_snapshot)
{
    struct mu_review_outcome outcome = {0};
    int code = mu_snapshot_get_outcome(tool, cib, &outcome);

    if (!code) {
        *ret_snapshot = mu_arena_copy(&tool->arena, outcome.after, sizeof(*outcome.after));
    }
    return code;
}

int
mu_snapshot_get_state(struct mu_tool *tool, struct mu_state **ret_state,
                      uint32_t *ret_coordinator)
{
    struct mu_cib_edit edit;
    int r = picture_read(tool, TIMEOUT_MS, ret_state, ret_coordinator);
    int code;

    if (r < 0 && r != -EPROTO) {
        /* This waits for a daemon that has just been started, or tells what is
         * wrong. */
        code = mu_cib_edit_open(tool, false, &edit);
        if (code) {
            return code;
        }
        mu_cib_edit_close(&edit);
        r = picture_read(tool, TIMEOUT_MS, ret_state, ret_coordinator);
    }
    if (r == -EPROTO) {
        return mu_tool_fail(tool, "cannot preview the change: musterd and this "
                                  "program have different versions; run "
                                  "\"muster version\"");
    }
    return r < 0 || !(*ret_state)->config
               ? mu_tool_fail(tool, "musterd did not return the cluster state; "
                                    "run \"muster status\"")
               : MU_TOOL_OK;
}

bool
mu_snapshot_is_confirmed_off(struct mu_tool *tool, const char *node)
{
    enum { WAIT_MS = 2000 };
    const struct mu_state_node *found = NULL;
    struct mu_state *state = NULL;
    uint32_t coordinator;

    if (!tool->file && mu_snapshot_try(tool, WAIT_MS, &state, &coordinator)) {
        found = mu_state_find_node_by_name(state, node);
    }
    /* A full history might have dropped the node's fencing. */
    return found && found->state == MU_NODE_STATE_DOWN && found->was_fenced &&
           state->fences_count < MU_STATE_FENCES_MAX;
}
