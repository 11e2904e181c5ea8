/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The record and the transient attributes, through the API of muster-api(7). The configuration and
 * the status can be large, so they are read again only after an event. Only the relay runs this. */

#include <errno.h>
#include <strings.h>
#include <unistd.h>

#include "agents/pg/agent.h"
#include "agents/pg/core/quorum.h"
#include "agents/pg/core/turn.h"
#include "base/value.h"
#include "doc/doc.h"

enum { REQUEST_MS = 5000 };

static void
answer_drop(struct muster_value **answer)
{
    muster_free(*answer);
    *answer = NULL;
}

static void
connections_close(struct mu_pg_agent *agent)
{
    muster_close(agent->requests);
    muster_close(agent->events);
    agent->requests = agent->events = NULL;
    answer_drop(&agent->nodes);
    answer_drop(&agent->cib);
}

/* Frees 'request'. 'ret_answer' is optional. */
static bool
request_send(struct mu_pg_agent *agent, struct muster **connection, struct muster_value *request,
             struct muster_value **ret_answer)
{
    struct muster_value *answer = NULL;
    int rc = 0;

    if (!*connection) {
        rc = muster_open(connection, NULL, REQUEST_MS);
    }
    /* A change by a killed supervisor must not follow those of the action that has killed it. */
    if (poll(&(struct pollfd){agent->relay_fd, 0, 0}, 1, 0) > 0) {
        _exit(0);
    }
    rc = rc < 0 ? rc : muster_ask(*connection, request, REQUEST_MS, &answer);
    muster_free(request);
    if (rc < 0) {
        (void)mu_pg_fail(agent, "a request to musterd failed: %s", muster_error(*connection));
        connections_close(agent);
    } else if (ret_answer) {
        muster_free(*ret_answer);
        *ret_answer = answer;
    } else {
        muster_free(answer);
    }
    return rc >= 0;
}

static const struct muster_value *
item_get(const struct muster_value *value, const char *list, size_t index)
{
    char path[64];

    (void)mu_text_format(path, sizeof(path), "%s.%zu", list, index);
    return muster_get(value, path);
}

static const struct muster_value *
own_node_find(const struct mu_pg_agent *agent, const struct muster_value *answer)
{
    const struct muster_value *node;
    size_t index = 0;

    do {
        node = item_get(answer, "nodes", index++);
    } while (node && !mu_text_equal_or_null(muster_text(node, "name"), agent->node));
    return node;
}

static const char *
attribute_get(const struct mu_pg_agent *agent, const struct muster_value *node, const char *prefix)
{
    return muster_text(muster_member(muster_get(node, "attributes"),
                                     mu_text_make(agent->arena, "%s-%s", prefix, agent->id)),
                       NULL);
}

/* Returns whether an event concerns the resource. */
static bool
events_drain(struct mu_pg_agent *agent)
{
    struct muster_value *event;
    bool is_concerned = false;
    int rc = -ETIMEDOUT;

    while (agent->events && (rc = muster_next_event(agent->events, 0, &event)) == 0) {
        const char *kind = muster_text(event, "kind");
        const char *resource = muster_text(event, "resource");

        if (mu_text_equal_or_null(kind, "configuration") || mu_text_equal_or_null(kind, "view") ||
            mu_text_equal_or_null(kind, "node")) {
            answer_drop(&agent->cib);
            is_concerned = true;
        }
        is_concerned |= resource && mu_text_is_instance(resource, agent->id);
        muster_free(event);
    }
    if (rc != -ETIMEDOUT) {
        connections_close(agent);
    }
    agent->active_ms = is_concerned ? mu_clock_now().ms : agent->active_ms;
    return is_concerned;
}

void
mu_pg_daemon_sleep(struct mu_pg_agent *agent, int64_t duration_ms)
{
    const int64_t deadline_ms = mu_clock_now().ms + duration_ms;

    for (int64_t left_ms;
         !events_drain(agent) && (left_ms = deadline_ms - mu_clock_now().ms) > 0;) {
        struct pollfd input = {agent->events ? muster_fd(agent->events) : -1, POLLIN, 0};

        (void)poll(&input, 1, (int)left_ms);
    }
}

static struct mu_doc *
cib_parse(struct mu_pg_agent *agent)
{
    const char *xml = muster_text(agent->cib, "xml");
    struct mu_doc *doc = NULL;

    if (!xml ||
        mu_doc_parse((struct mu_span){(const unsigned char *)xml, strlen(xml)}, &doc, NULL) < 0 ||
        !mu_doc_first_named(mu_doc_root(doc), "configuration")) {
        (void)mu_pg_fail(agent, "cannot read the cluster's configuration");
        mu_doc_free(doc);
        return NULL;
    }
    return doc;
}

/* Finds or adds the property that holds the record. */
static struct mu_doc_element *
property_ensure(const struct mu_pg_agent *agent, struct mu_doc *doc)
{
    const char *set_id = mu_text_make(agent->arena, "%s-replication", agent->id);
    const char *name = mu_text_make(agent->arena, "%s-record", agent->id);
    struct mu_doc_element *top =
        mu_doc_edit(doc, mu_doc_first_named(mu_doc_root(doc), "configuration"));
    struct mu_doc_element *section = mu_doc_first_named(top, "crm_config");
    struct mu_doc_element *set;
    struct mu_doc_element *pair;

    section = section ? section : mu_doc_add(top, "crm_config");
    set = mu_doc_first_with(section, "cluster_property_set", "id", set_id);
    if (!set) {
        set = mu_doc_add(section, "cluster_property_set");
        mu_doc_set(set, "id", set_id);
    }
    pair = mu_doc_first_with(set, "nvpair", "name", name);
    if (!pair) {
        pair = mu_doc_add(set, "nvpair");
        mu_doc_set(pair, "id", mu_text_make(agent->arena, "%s-%s", set_id, name));
        mu_doc_set(pair, "name", name);
    }
    return pair;
}

static bool
status_read(struct mu_pg_agent *agent)
{
    struct mu_pg_cluster_facts *cluster = &agent->view;
    struct muster_value *status = NULL;
    const struct muster_value *one;

    if (!request_send(agent, &agent->requests, muster_request("status"), &status)) {
        return false;
    }
    cluster->generation = (uint64_t)muster_number(status, "cluster.generation");
    cluster->is_managed = false;
    for (size_t i = 0; (one = item_get(status, "resources", i)); i++) {
        const char *id = muster_text(one, "id");

        cluster->is_managed |=
            id && mu_text_is_instance(id, agent->id) && muster_is_true(one, "managed");
    }
    cluster->is_managed &= !muster_is_true(own_node_find(agent, status), "maintenance");
    muster_free(status);
    agent->status_ms = mu_clock_now().ms;
    return true;
}

static bool
has_target_role(const struct mu_doc_element *primitive, const char *wanted)
{
    const struct mu_doc_element *clone = mu_doc_parent(primitive);

    for (const struct mu_doc_element *one = clone; one; one = mu_doc_walk(one, clone)) {
        const char *role = mu_doc_get(one, "value");

        if (role && mu_text_equal_or_null(mu_doc_get(one, "name"), "target-role") &&
            strcasecmp(role, wanted) == 0) {
            return true;
        }
    }
    return false;
}

static bool
record_read(struct mu_pg_agent *agent)
{
    struct muster_value *request = muster_request("cib");
    const struct mu_doc_element *primitive;
    struct mu_doc *doc;

    (void)muster_set_flag(request, "status", false);
    doc = request_send(agent, &agent->requests, request, &agent->cib) ? cib_parse(agent) : NULL;
    if (!doc) {
        answer_drop(&agent->cib);
        return false;
    }
    primitive = mu_doc_find(mu_doc_root(doc), agent->id);
    agent->is_deleted = !primitive;
    agent->view.is_read_only = primitive && has_target_role(primitive, "Unpromoted");
    agent->view.is_stopping =
        !primitive || agent->view.is_read_only || has_target_role(primitive, "Stopped");
    mu_pg_decode(agent->arena, &agent->names, MU_PG_RECORD,
                 mu_doc_get(property_ensure(agent, doc), "value"), &agent->view.record);
    mu_doc_free(doc);
    return status_read(agent);
}

static void
reports_read(struct mu_pg_agent *agent)
{
    struct mu_pg_cluster_facts *cluster = &agent->view;
    const struct muster_value *one;

    cluster->known = cluster->online = cluster->promotable = cluster->forced = 0;
    cluster->mark = (struct mu_pg_mark){0};
    for (size_t i = 0; (one = item_get(agent->nodes, "nodes", i)); i++) {
        const char *name = muster_text(one, "name");
        const char *report = attribute_get(agent, one, "postgresql");
        const mu_pg_nodes node = !name    ? 0
                                 : report ? mu_pg_names_add(&agent->names, name)
                                          : mu_pg_names_find(&agent->names, name);
        struct mu_pg_mark mark;

        mu_pg_decode(agent->arena, &agent->names, MU_PG_MARK, attribute_get(agent, one, "archived"),
                     &mark);
        if (mark.term == cluster->record.term || mark.term + 1 == cluster->record.term) {
            mu_pg_backlog_merge(&cluster->mark, &mark);
        }
        cluster->known |= node;
        if (node && muster_is_true(one, "member")) {
            cluster->online |= node;
            cluster->promotable |=
                mu_value_number(attribute_get(agent, one, "master"), 0) > 0 ? node : 0;
            cluster->forced |=
                mu_value_bool(attribute_get(agent, one, "force-promote"), false) ? node : 0;
            cluster->turns[__builtin_ctzll(node)] =
                mu_pg_turn_parse(attribute_get(agent, one, "replication-restart"));
            mu_pg_decode(agent->arena, &agent->names, MU_PG_REPORT, report,
                         &cluster->reports[__builtin_ctzll(node)]);
        }
    }
    cluster->is_promotion_forced = mu_value_bool(
        attribute_get(agent, own_node_find(agent, agent->nodes), "force-promote"), false);
}

bool
mu_pg_daemon_read(struct mu_pg_agent *agent)
{
    const mu_pg_nodes voters = mu_pg_quorum_select_voters(&agent->view);

    (void)events_drain(agent);
    if ((!agent->events && !request_send(agent, &agent->events, muster_request("events"), NULL)) ||
        (!agent->cib && !record_read(agent))) {
        return false;
    }
    /* A maintenance can also begin or end by the clock. */
    if (mu_clock_now().ms - agent->status_ms > (agent->view.is_managed ? 30000 : 2000) &&
        !status_read(agent)) {
        return false;
    }
    if (!request_send(agent, &agent->requests, muster_request("nodes"), &agent->nodes)) {
        return false;
    }
    reports_read(agent);
    agent->is_deleted &= muster_is_true(agent->nodes, "quorate");
    /* A standby can withdraw its vote for a maintenance before the event of that arrives here. */
    return !(voters & agent->view.online & ~mu_pg_quorum_select_voters(&agent->view)) ||
           status_read(agent);
}

bool
mu_pg_daemon_store(struct mu_pg_agent *agent, const struct mu_pg_record *record)
{
    struct mu_arena *arena = agent->arena;
    const char *base = muster_text(agent->cib, "base");
    const char *text = mu_pg_encode(arena, &agent->names, MU_PG_RECORD, record);
    struct mu_doc *doc = base && mu_doc_can_hold(text) ? cib_parse(agent) : NULL;
    struct muster_value *request;
    struct mu_text_buffer xml;

    if (!doc) {
        return mu_pg_fail(agent, "the configuration has changed");
    }
    mu_doc_set(property_ensure(agent, doc), "value", text);
    mu_text_buffer_init(&xml, arena);
    mu_doc_write_pretty(mu_doc_first_named(mu_doc_root(doc), "configuration"), 0, &xml);
    mu_doc_free(doc);
    request = muster_request("config");
    if (muster_set_text(request, "base", base) == 0) {
        (void)muster_set_text(request, "xml", xml.data);
    }
    (void)muster_set_text(request, "source", "agent");
    (void)muster_set_text(request, "program", "postgresql");
    (void)muster_set_text(request, "message",
                          mu_text_make(arena, "%s: the primary is %s; current data is on %s",
                                       agent->id,
                                       mu_pg_names_format(arena, &agent->names, record->primary),
                                       mu_pg_names_format(arena, &agent->names, record->holders)));
    answer_drop(&agent->cib);
    return request_send(agent, &agent->requests, request, NULL);
}

bool
mu_pg_daemon_set(struct mu_pg_agent *agent, const char *prefix, const char *value)
{
    struct muster_value *request;

    if (!agent->nodes &&
        !request_send(agent, &agent->requests, muster_request("nodes"), &agent->nodes)) {
        return false;
    }
    if (mu_text_equal_or_null(attribute_get(agent, own_node_find(agent, agent->nodes), prefix),
                              value)) {
        return true;
    }
    request = muster_request("attribute");
    (void)muster_set_text(request, "node", agent->node);
    (void)muster_set_text(request, "name", mu_text_make(agent->arena, "%s-%s", prefix, agent->id));
    (void)muster_set_text(request, "program", "postgresql");
    if (value) {
        (void)muster_set_text(request, "value", value);
    }
    answer_drop(&agent->nodes);
    return request_send(agent, &agent->requests, request, NULL);
}
