/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/authorize_remote.h"

#include <errno.h>
#include <string.h>

#include "base/text.h"
#include "model/attribute_mark.h"
#include "model/config_bundle.h"
#include "model/names.h"
#include "model/params.h"
#include "model/replication_mark.h"
#include "replica/evidence.h"

/* Attributes are in the state of every member. */
enum { ATTRIBUTES_COUNT_MAX = 512, VALUE_SIZE_MAX = 4096 };

int
mu_authorize_remote_request(const struct mu_authorize_client *client,
                            const struct mu_request_kind *kind, struct mu_errbuf *err)
{
    const struct mu_api_credentials *who = client->who;

    if (kind->is_open) {
        return 0;
    }
    if (!client->view) {
        mu_errbuf_set(err, "the connection host has no configuration yet; try again later");
        return -EAGAIN;
    }
    if (!who->is_remote_root && mu_authorize_has_acls(client->state)) {
        mu_errbuf_set(err,
                      "permission denied: with enable-acl=true, only root can use remote node "
                      "\"%s\"; run the command on a cluster member",
                      who->remote_node);
        return -EACCES;
    }
    if (strcmp(kind->name, "config") == 0) {
        mu_errbuf_set(err,
                      "permission denied: remote node \"%s\" cannot change the configuration; run "
                      "the command on a cluster member, or set a transient attribute "
                      "(\"muster node status-attr\", \"crm_attribute --lifetime reboot\")",
                      who->remote_node);
        return -EPERM;
    }
    /* schedule_remote.h decides about a submission. */
    if (kind->is_raw || (kind->is_work && strcmp(kind->name, "job-submit") != 0) ||
        (kind->is_change && !mu_names_is_among(kind->name, "attribute cleanup refresh fail"))) {
        mu_errbuf_set(err,
                      "permission denied: remote node \"%s\" cannot send the request \"%s\"; run "
                      "the command on a cluster member",
                      who->remote_node, kind->name);
        return -EPERM;
    }
    return 0;
}

/* With container-attribute-target=host, the agent in a bundle keeps its attributes on the host
 * of its container. Their names contain the name of the resource. */
static bool
is_container_host_attribute(const struct mu_state *state, const char *asker,
                            const struct mu_state_node *host, const char *name)
{
    static const char *const marks[] = {MU_REPLICATION_MARKS};
    const struct mu_config *config = state->config;
    uint32_t index = mu_state_find_configured(state, asker);
    struct mu_params_context context = {.config = config, .now_ms = state->wall_ms};
    const struct mu_state_history *last;
    const char *target;
    const char *id;
    size_t length;

    if (index == MU_CONFIG_NONE || config->nodes[index].remote_kind != MU_REMOTE_KIND_BUNDLE) {
        return false;
    }
    last = mu_evidence_find_last_op(state, host->id,
                                    config->resources[config->nodes[index].container].id);
    context.resource = mu_config_bundle_primitive(
        config, mu_config_bundle_of(config, config->nodes[index].container));
    target = mu_params_meta(&context, "container-attribute-target", NULL);
    if (!last || mu_evidence_get_activity(state, last) != MU_HOLD_YES ||
        !mu_text_equal_or_null(target, "host")) {
        return false;
    }
    id = config->resources[context.resource].id;
    length = strlen(id);
    if (strncmp(name, "master-", strlen("master-")) == 0) {
        return mu_text_is_instance(name + strlen("master-"), id);
    }
    for (size_t i = 0; i < sizeof(marks) / sizeof(marks[0]); i++) {
        if (strncmp(name, marks[i], strlen(marks[i])) == 0 &&
            strcmp(name + strlen(marks[i]), id) == 0) {
            return true;
        }
    }
    return strncmp(name, id, length) == 0 && (name[length] == '-' || name[length] == '_');
}

/* The right to set an attribute includes its options. */
static const char *
subject_name(const char *name)
{
    const char *subject = mu_attribute_mark_get_subject(name);

    return subject ? subject : name;
}

static uint32_t
attributes_count(const struct mu_state *state, const struct mu_state_node *node)
{
    uint32_t count = node->attributes_count;

    for (uint32_t i = 0; i < state->damped_count; i++) {
        count += state->damped[i].node_id == node->id;
    }
    return count;
}

static int
attribute_check(const struct mu_state *state, const struct mu_state_node *node,
                const struct mu_request *change, struct mu_errbuf *err)
{
    const char *name = subject_name(change->name);

    if (name[0] == '#' && strncmp(name, "#health", strlen("#health")) != 0) {
        mu_errbuf_set(err,
                      "permission denied: a remote node cannot set the internal attribute "
                      "\"%.64s\"; use a name that does not start with \"#\"",
                      change->name);
        return -EPERM;
    }
    if (strlen(change->name) >= MU_NAME_SIZE_MAX ||
        (change->value && strlen(change->value) > VALUE_SIZE_MAX)) {
        mu_errbuf_set(err,
                      "cannot set attribute \"%.64s\" from a remote node: expected a name of at "
                      "most %d bytes and a value of at most %d bytes",
                      change->name, MU_NAME_SIZE_MAX - 1, VALUE_SIZE_MAX);
        return -E2BIG;
    }
    if (change->name[mu_text_shown(change->name, MU_TEXT_LINE)] != '\0') {
        mu_errbuf_set(err, "invalid attribute name: it contains a control character");
        return -EINVAL;
    }
    if ((change->value || change->delay_ms > 0) && !mu_state_get_attribute(node, change->name) &&
        attributes_count(state, node) >= ATTRIBUTES_COUNT_MAX) {
        mu_errbuf_set(err,
                      "cannot set attribute \"%.64s\" from a remote node: node \"%s\" already has "
                      "%d transient attributes; delete some with \"attrd_updater -D -n NAME\"",
                      change->name, node->name, ATTRIBUTES_COUNT_MAX);
        return -ENOSPC;
    }
    return 0;
}

int
mu_authorize_remote_change(const struct mu_authorize_client *client, struct mu_request *change,
                           struct mu_errbuf *err)
{
    const char *asker = client->who->remote_node;
    const struct mu_state_node *node =
        change->node ? mu_state_find_node_by_name(client->state, change->node) : NULL;
    bool is_attribute = change->type == MU_REQUEST_ATTRIBUTE;

    if (!node || (strcmp(node->name, asker) != 0 &&
                  !(is_attribute && is_container_host_attribute(client->state, asker, node,
                                                                subject_name(change->name))))) {
        mu_errbuf_set(err,
                      "permission denied: remote node \"%s\" can change only its own status; "
                      "specify that node, or run the command on a cluster member",
                      asker);
        return -EPERM;
    }
    /* Whether an earlier fencing can still take effect is read from that history. */
    if (change->type == MU_REQUEST_CLEANUP &&
        mu_text_equal_or_null(change->name, MU_CLEANUP_FENCING)) {
        mu_errbuf_set(err,
                      "permission denied: remote node \"%s\" cannot clear the fencing history; run "
                      "the command on a cluster member",
                      asker);
        return -EPERM;
    }
    change->remote_id = mu_state_remote_id(asker);
    return is_attribute ? attribute_check(client->state, node, change, err) : 0;
}
