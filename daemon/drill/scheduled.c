/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "daemon/drill/scheduled.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>

#include "api/node_query.h"
#include "base/field.h"
#include "client/connection.h"
#include "drill/collect.h"
#include "replica/state_dump.h"
#include "sys/clock.h"

enum { REPLY_MS = 60000 };

struct session {
    struct mu_arena *scratch;
    struct mu_state state;
    struct mu_instant deadline;
    struct mu_errbuf *err;
};

/* Each query has its own connection, so that it gets no late reply to an earlier one. */
static int
on_node_query(void *user, const char *node, const json_t *document, json_t **ret_reply)
{
    const struct session *session = user;
    char *text = json_dumps(document, JSON_COMPACT);
    struct mu_node_query query = {.type = node ? MU_NODE_QUERY_DRILL : MU_NODE_QUERY_DRILL_RESULTS,
                                  .text = text};
    struct mu_connection *connection = NULL;
    json_t *answer = NULL;
    json_t *request;
    int error = mu_connection_open(NULL, REPLY_MS, &connection, session->err);

    (void)mu_text_format(query.node, sizeof(query.node), "%s", node ? node : "");
    request = json_pack("{s:s, s:s}", "request", "survey", "name",
                        mu_node_query_format(&query, session->scratch));
    free(text);
    error = error
                ? error
                : mu_connection_request_json(connection, request, REPLY_MS, &answer, session->err);
    if (json_object_get(answer, "error")) {
        mu_errbuf_set(session->err, "%s",
                      mu_field_text_or(json_object_get(answer, "error"), "text", ""));
        error = -EPROTO;
    }
    if (!error &&
        mu_connection_next_event(connection, REPLY_MS, &text, &(struct mu_errbuf){0}) == 0) {
        json_t *event = json_loads(text, 0, NULL);

        *ret_reply = mu_field_text_equals(event, "node", node)
                         ? json_incref(json_object_get(event, "facts"))
                         : NULL;
        json_decref(event);
        free(text);
    }
    mu_connection_close(connection);
    json_decref(answer);
    json_decref(request);
    return error;
}

static int
on_state_fetch(void *user, const struct mu_snapshot **ret_snapshot)
{
    struct session *session = user;
    struct mu_connection *connection = NULL;
    struct mu_connection_reply reply = {0};
    uint32_t coordinator;
    int error = mu_connection_open(NULL, REPLY_MS, &connection, session->err);

    error = error ? error
                  : mu_connection_request_bytes(connection, "{\"request\":\"state\"}", REPLY_MS,
                                                &reply, session->err);
    mu_connection_close(connection);
    mu_arena_reset(session->scratch);
    *ret_snapshot = NULL;
    if (!error &&
        mu_state_dump_decode((struct mu_span){(const unsigned char *)reply.data, reply.size},
                             PACKAGE_VERSION, &session->state, &coordinator) == 0) {
        *ret_snapshot = mu_state_make_snapshot(&session->state, coordinator, mu_clock_wall_ms(),
                                               session->scratch);
    }
    free(reply.data);
    if (!error && !*ret_snapshot) {
        mu_errbuf_set(session->err, "this node has no cluster state");
        return -EAGAIN;
    }
    return error;
}

static bool
on_pause(void *user, int ms)
{
    const struct session *session = user;

    (void)poll(NULL, 0, ms);
    return !mu_instant_is_due(session->deadline, mu_clock_now());
}

void
mu_drill_scheduled_run(const struct mu_core *core, const json_t *known, struct mu_arena *arena,
                       struct mu_errbuf *err)
{
    const size_t size_max = (size_t)1 << 31;
    struct session session = {.scratch = mu_arena_new_child(arena, size_max),
                              .deadline = mu_instant_after(mu_clock_now(), MU_DRILL_TIMEOUT_MS),
                              .err = err};
    struct mu_drill_collector collector = {
        .io = {on_node_query, on_state_fetch, on_pause, &session},
        .scope = mu_drill_scope_make(arena, mu_core_make_snapshot(core, arena, mu_clock_wall_ms())),
        .id = mu_text_make(arena, "0-%lld", (long long)mu_clock_monotonic_us()),
        .is_comparison = known != NULL,
        .known = known,
        .report = json_pack("{s:[], s:[]}", "tests", "without_standby")};

    mu_state_init(&session.state, mu_arena_new_child(arena, size_max),
                  mu_arena_new_child(arena, size_max));
    if (mu_drill_collect_results(&collector, mu_core_get_state(core)) == 0) {
        err->text[0] = '\0';
    }
    json_decref(collector.report);
}
