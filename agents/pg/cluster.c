/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The record, the transient attributes and all else that needs root, through the relay. */

#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

#include "agents/pg/agent.h"

enum { REPLY_MS = 60000 }; /* Above the sum of the relay's own timeouts. */
enum { LAG_INTERVAL_MS = 5000 };

static struct mu_pg_request request; /* It is too large for the stack. */

/* After a failure the socket is closed, or a late reply would answer the next request. */
static bool
request_exchange(struct mu_pg_agent *agent, enum mu_pg_request_kind kind, const char *text)
{
    const size_t size =
        offsetof(struct mu_pg_request, text) + strnlen(text, sizeof(request.text) - 1) + 1;
    struct pollfd input = {agent->relay_fd, POLLIN, 0};
    struct mu_pg_reply *reply = &agent->reply;

    request.kind = kind;
    request.names = agent->names;
    (void)mu_text_format(request.text, sizeof(request.text), "%s", text);
    if (input.fd < 0 || send(input.fd, &request, size, MSG_NOSIGNAL) < 0 ||
        TEMP_FAILURE_RETRY(poll(&input, 1, REPLY_MS)) <= 0 ||
        recv(input.fd, reply, sizeof(*reply), 0) != (ssize_t)sizeof(*reply)) {
        if (input.fd >= 0) {
            (void)close(input.fd);
        }
        agent->relay_fd = -1;
        reply->is_connected = false;
        return mu_pg_fail(agent, "the process muster-pg-relay has exited or does not respond");
    }
    agent->names = reply->names;
    agent->view = reply->view;
    agent->active_ms = reply->active_ms > agent->active_ms ? reply->active_ms : agent->active_ms;
    if (*reply->error.text) {
        agent->error = reply->error;
    }
    return reply->is_ok;
}

bool
mu_pg_cluster_request(struct mu_pg_agent *agent, enum mu_pg_request_kind kind, int number)
{
    request.number = number;
    return request_exchange(agent, kind, "");
}

bool
mu_pg_cluster_read(struct mu_pg_agent *agent)
{
    return mu_pg_cluster_request(agent, MU_PG_REQUEST_READ, 0);
}

void
mu_pg_cluster_sleep(struct mu_pg_agent *agent, int64_t duration_ms)
{
    if (!mu_pg_cluster_request(agent, MU_PG_REQUEST_SLEEP, (int)duration_ms)) {
        (void)poll(NULL, 0, (int)duration_ms);
    }
}

bool
mu_pg_cluster_store(struct mu_pg_agent *agent, const struct mu_pg_record *record)
{
    if (!mu_pg_record_is_equal(&agent->view.record, &agent->facts.cluster.record)) {
        return mu_pg_fail(agent, "the configuration has changed");
    }
    return request_exchange(agent, MU_PG_REQUEST_STORE,
                            mu_pg_encode(agent->arena, &agent->names, MU_PG_RECORD, record));
}

bool
mu_pg_cluster_set(struct mu_pg_agent *agent, const char *prefix, const char *value)
{
    (void)mu_text_format(request.prefix, sizeof(request.prefix), "%s", prefix);
    return request_exchange(agent, value ? MU_PG_REQUEST_SET : MU_PG_REQUEST_DELETE,
                            value ? value : "");
}

/* Each change of an attribute runs the scheduler. */
static bool
lag_publish(struct mu_pg_agent *agent, const char *lag)
{
    if (lag && agent->lag_ms > 0 && mu_clock_now().ms - agent->lag_ms < LAG_INTERVAL_MS) {
        return true;
    }
    agent->lag_ms = lag ? mu_clock_now().ms : 0;
    return mu_pg_cluster_set(agent, "replication-lag", lag);
}

bool
mu_pg_cluster_publish(struct mu_pg_agent *agent, const struct mu_pg_summary *summary)
{
    const char *report = mu_pg_encode(agent->arena, &agent->names, MU_PG_REPORT, &summary->report);

    /* Other nodes wait for the report before they compete with this score. */
    return mu_pg_cluster_set(agent, "master", summary->score) &&
           mu_pg_cluster_set(agent, "postgresql", summary->report.phase ? report : NULL) &&
           mu_pg_cluster_set(agent, "readable", summary->readable) &&
           lag_publish(agent, summary->lag) &&
           mu_pg_cluster_set(agent, "replication-required", summary->required) &&
           mu_pg_cluster_set(agent, "replication-quorum", summary->quorum) &&
           mu_pg_cluster_set(agent, "replication-loss", summary->loss) &&
           mu_pg_cluster_set(agent, "replication-problem", summary->problem) &&
           mu_pg_cluster_set(agent, "replication-notice", summary->notice) &&
           mu_pg_cluster_set(agent, "replication-progress", summary->progress) &&
           mu_pg_cluster_set(agent, "replication-state", summary->state);
}

void
mu_pg_cluster_publish_state(struct mu_pg_agent *agent, enum mu_pg_phase phase, const char *state)
{
    const struct mu_pg_record *stored = &agent->facts.local.stored;
    const bool is_loaded = mu_pg_load_local(agent);

    (void)mu_pg_cluster_publish(
        agent, &(struct mu_pg_summary){.report = {.phase = is_loaded ? phase : MU_PG_PHASE_ABSENT,
                                                  .term = stored->term,
                                                  .serial = stored->serial},
                                       .score = state ? MU_PG_SCORE_NEVER : NULL,
                                       .state = state});
}
