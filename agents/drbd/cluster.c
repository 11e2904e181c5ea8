/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/drbd/cluster.h"

#include <errno.h>
#include <inttypes.h>
#include <poll.h>
#include <syslog.h>

#include "agents/drbd/names.h"
#include "base/value.h"
#include "doc/doc.h"
#include "model/replication_mark.h"

enum { REQUEST_MS = 10000 };

static void
cib_drop(struct mu_drbd_cluster *cluster)
{
    muster_free(cluster->cib);
    cluster->cib = NULL;
}

void
mu_drbd_cluster_close(struct mu_drbd_cluster *cluster)
{
    muster_close(cluster->requests);
    muster_close(cluster->events);
    muster_free(cluster->cib);
    muster_free(cluster->nodes);
    *cluster = (struct mu_drbd_cluster){.device = cluster->device};
}

/* Frees 'request'. Replaces '*kept' with the answer, unless 'kept' is null. */
static bool
request_send(struct mu_drbd_cluster *cluster, struct muster **connection,
             struct muster_value *request, struct muster_value **kept)
{
    struct muster_value *answer = NULL;
    const bool is_ok = (*connection || muster_open(connection, NULL, REQUEST_MS) == 0) &&
                       muster_ask(*connection, request, REQUEST_MS, &answer) == 0;

    muster_free(request);
    muster_free(kept ? *kept : answer);
    if (kept) {
        *kept = answer;
    }
    if (!is_ok) {
        mu_errbuf_set(&cluster->device->error, "a request to musterd failed: %s",
                      muster_error(*connection));
        mu_drbd_cluster_close(cluster);
    }
    return is_ok;
}

static bool
events_drain(struct mu_drbd_cluster *cluster)
{
    struct muster_value *event;
    bool has_changed = false;
    int rc;

    while ((rc = muster_next_event(cluster->events, 0, &event)) == 0) {
        const char *kind = muster_text(event, "kind");

        has_changed |= mu_text_equal_or_null(kind, "configuration") ||
                       mu_text_equal_or_null(kind, "view") || mu_text_equal_or_null(kind, "node");
        muster_free(event);
    }
    if (rc != -ETIMEDOUT) {
        mu_drbd_cluster_close(cluster);
    } else if (has_changed) {
        cib_drop(cluster);
    }
    return has_changed;
}

bool
mu_drbd_cluster_wait(struct mu_drbd_cluster *cluster, int timeout_ms)
{
    if (!cluster->events) {
        cib_drop(cluster);
        (void)request_send(cluster, &cluster->events, muster_request("events"), NULL);
    }
    (void)poll(&(struct pollfd){cluster->events ? muster_fd(cluster->events) : -1, POLLIN, 0}, 1,
               timeout_ms);
    return cluster->events && events_drain(cluster);
}

/* Returns the configuration section, or null. The caller frees '*ret_doc' in either case. */
static struct mu_doc_element *
configuration_parse(struct mu_drbd_cluster *cluster, struct mu_doc **ret_doc)
{
    const char *xml = muster_text(cluster->cib, "xml");
    const struct mu_span span = {(const unsigned char *)xml, xml ? strlen(xml) : 0};
    const struct mu_doc_element *top = NULL;

    *ret_doc = NULL;
    if (xml && mu_doc_parse(span, ret_doc, NULL) >= 0) {
        top = mu_doc_first_named(mu_doc_root(*ret_doc), "configuration");
    }
    if (!top) {
        mu_errbuf_set(&cluster->device->error, "cannot read the cluster's configuration");
        cib_drop(cluster);
    }
    return top ? mu_doc_edit(*ret_doc, top) : NULL;
}

static struct mu_doc_element *
child_ensure(struct mu_doc_element *parent, const char *tag, const char *key, const char *value)
{
    struct mu_doc_element *child = mu_doc_first_with(parent, tag, key, value);

    if (!child) {
        child = mu_doc_add(parent, tag);
        mu_doc_set(child, key, value);
    }
    return child;
}

struct record {
    struct mu_doc_element *current;
    struct mu_doc_element *generation;
};

static struct mu_doc_element *
pair_ensure(struct mu_arena *arena, struct mu_doc_element *set, const char *name)
{
    struct mu_doc_element *pair = child_ensure(set, "nvpair", "name", name);

    mu_doc_set(pair, "id", mu_text_make(arena, "%s-%s", mu_doc_get(set, "id"), name));
    return pair;
}

static struct record
record_ensure(const struct mu_drbd_device *device, struct mu_doc_element *top)
{
    struct mu_arena *arena = device->arena;
    const char *id = device->params.id;
    struct mu_doc_element *section = mu_doc_first_named(top, "crm_config");
    struct mu_doc_element *set =
        child_ensure(section ? section : mu_doc_add(top, "crm_config"), "cluster_property_set",
                     "id", mu_text_make(arena, MU_DRBD_RECORD_SET, id));
    struct record record;

    record.current = pair_ensure(arena, set, mu_text_make(arena, MU_DRBD_RECORD_CURRENT, id));
    record.generation = pair_ensure(arena, set, mu_text_make(arena, MU_DRBD_RECORD_GENERATION, id));
    return record;
}

static bool
record_read(struct mu_drbd_cluster *cluster)
{
    struct muster_value *request = muster_request("cib");
    struct mu_doc_element *top;
    struct mu_doc *doc;

    (void)muster_set_flag(request, "status", false);
    if (!request_send(cluster, &cluster->requests, request, &cluster->cib)) {
        return false;
    }
    top = configuration_parse(cluster, &doc);
    if (top) {
        cluster->holders = mu_drbd_params_parse_holders(
            cluster->device->arena, &cluster->device->params,
            mu_doc_get(record_ensure(cluster->device, top).current, "value"));
    }
    mu_doc_free(doc);
    return cluster->cib != NULL;
}

bool
mu_drbd_cluster_store(struct mu_drbd_cluster *cluster, enum mu_drbd_holders holders)
{
    struct mu_arena *arena = cluster->device->arena;
    const struct mu_drbd_params *params = &cluster->device->params;
    const char *sole = holders == MU_DRBD_SELF ? params->node : params->peer;
    const char *names =
        holders == MU_DRBD_BOTH ? mu_text_make(arena, "%s %s", params->node, params->peer) : sole;
    const char *message = mu_text_make(arena, "%s: current data is on %s", params->id, names);
    struct mu_doc *doc;
    struct mu_doc_element *top = configuration_parse(cluster, &doc);
    struct muster_value *request;
    struct mu_text_buffer xml;
    struct record record;
    uint64_t generation;

    if (!top) {
        mu_doc_free(doc);
        return false;
    }
    /* The generation makes every store a new revision, as rule 3 of policy.h requires. */
    record = record_ensure(cluster->device, top);
    generation = (uint64_t)mu_value_number(mu_doc_get(record.generation, "value"), 0) + 1;
    mu_doc_set(record.generation, "value", mu_text_make(arena, "%" PRIu64, generation));
    mu_doc_set(record.current, "value", names);
    mu_text_buffer_init(&xml, arena);
    mu_doc_write_pretty(top, 0, &xml);
    mu_doc_free(doc);
    request = muster_request("config");
    (void)muster_set_text(request, "source", "agent");
    (void)muster_set_text(request, "program", "drbd");
    (void)muster_set_text(request, "message", message);
    if (muster_set_text(request, "base", muster_text(cluster->cib, "base")) == 0) {
        (void)muster_set_text(request, "xml", xml.data);
    }
    cib_drop(cluster);
    if (!request_send(cluster, &cluster->requests, request, NULL)) {
        return false;
    }
    syslog(LOG_NOTICE, "%s", message);
    return true;
}

static const struct muster_value *
node_find(const struct mu_drbd_cluster *cluster, const char *name)
{
    for (size_t i = 0; i < muster_count(cluster->nodes, "nodes"); i++) {
        char path[32];
        const struct muster_value *node;

        (void)mu_text_format(path, sizeof(path), "nodes.%zu", i);
        node = muster_get(cluster->nodes, path);
        if (mu_text_equal_or_null(muster_text(node, "name"), name)) {
            return node;
        }
    }
    return NULL;
}

static const char *
attribute_name(const struct mu_drbd_cluster *cluster, const char *prefix)
{
    return mu_text_make(cluster->device->arena, "%s%s", prefix, cluster->device->params.id);
}

static const char *
attribute_get(const struct mu_drbd_cluster *cluster, const char *node, const char *prefix)
{
    const struct muster_value *all = muster_get(node_find(cluster, node), "attributes");

    return muster_text(muster_member(all, attribute_name(cluster, prefix)), NULL);
}

static bool
nodes_read(struct mu_drbd_cluster *cluster)
{
    return request_send(cluster, &cluster->requests, muster_request("nodes"), &cluster->nodes);
}

bool
mu_drbd_cluster_read(struct mu_drbd_cluster *cluster, struct mu_drbd_facts *facts)
{
    const struct mu_drbd_params *params = &cluster->device->params;
    const char *peer_state;

    if (cluster->events) {
        (void)events_drain(cluster);
    }
    if (!nodes_read(cluster) || (!(cluster->events && cluster->cib) && !record_read(cluster))) {
        return false;
    }
    peer_state = attribute_get(cluster, params->peer, MU_REPLICATION_MARK_STATE);
    facts->holders = cluster->holders;
    facts->is_peer_member = muster_is_true(node_find(cluster, params->peer), "member");
    facts->is_peer_failed = facts->is_peer_member && mu_text_equal_or_null(peer_state, "failed");
    facts->is_peer_attached = facts->is_peer_member && peer_state && !facts->is_peer_failed;
    facts->is_promotion_requested =
        mu_value_bool(attribute_get(cluster, params->node, MU_DRBD_REQUEST_PROMOTE), false);
    facts->is_discard_requested =
        mu_value_bool(attribute_get(cluster, params->node, MU_DRBD_REQUEST_DISCARD), false);
    return true;
}

bool
mu_drbd_cluster_set(struct mu_drbd_cluster *cluster, const char *prefix, const char *value)
{
    const char *node = cluster->device->params.node;
    struct muster_value *request;

    if (!cluster->nodes && !nodes_read(cluster)) {
        return false;
    }
    if (mu_text_equal_or_null(attribute_get(cluster, node, prefix), value)) {
        return true;
    }
    request = muster_request("attribute");
    (void)muster_set_text(request, "node", node);
    (void)muster_set_text(request, "name", attribute_name(cluster, prefix));
    (void)muster_set_text(request, "program", "drbd");
    if (value) {
        (void)muster_set_text(request, "value", value);
    }
    return request_send(cluster, &cluster->requests, request, NULL);
}
