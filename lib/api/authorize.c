/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/authorize.h"

#include <errno.h>
#include <string.h>

#include "acl/acl_effective.h"
#include "acl/acl_override.h"
#include "acl/acl_root.h"
#include "api/authorize_remote.h"
#include "api/node_query.h"
#include "api/request.h"
#include "api/service_log.h"
#include "base/array.h"
#include "base/field.h"
#include "base/text.h"
#include "base/value.h"
#include "doc/doc_patch.h"
#include "doc/doc_path.h"
#include "model/device.h"
#include "replica/feature.h"
#include "show/show.h"

bool
mu_authorize_has_acls(const struct mu_state *state)
{
    return mu_value_bool(mu_config_option(state->config, "enable-acl"), false);
}

enum mu_authorize_scope
mu_authorize_get_read_scope(const struct mu_state *state, const struct mu_api_credentials *who)
{
    if (who->uid == 0 || !state || !state->config) {
        return MU_AUTHORIZE_ALL;
    }
    if (who->remote_node[0]) {
        return MU_AUTHORIZE_NO_SECRETS;
    }
    if (mu_authorize_has_acls(state)) {
        return mu_acl_is_exempt(who->user) ? MU_AUTHORIZE_ALL : MU_AUTHORIZE_BY_ROLES;
    }
    return who->may_change ? MU_AUTHORIZE_ALL : MU_AUTHORIZE_NO_SECRETS;
}

static struct mu_acl_user
acl_user_from_credentials(const struct mu_api_credentials *who)
{
    return who->remote_node[0] ? (struct mu_acl_user){"", ""}
                               : (struct mu_acl_user){who->user, who->groups ? who->groups : ""};
}

bool
mu_authorize_is_cached(const struct mu_acl_view *cache, const struct mu_state *state,
                       const struct mu_api_credentials *who)
{
    const struct mu_acl_user user = acl_user_from_credentials(who);
    enum mu_authorize_scope scope = mu_authorize_get_read_scope(state, who);

    return scope == MU_AUTHORIZE_ALL ||
           mu_acl_view_is_current(cache, state, &user, scope == MU_AUTHORIZE_NO_SECRETS);
}

struct mu_authorize_client
mu_authorize_client(struct mu_acl_view *cache, const struct mu_state *state,
                    const struct mu_api_credentials *who, int64_t wall_ms)
{
    struct mu_authorize_client client = {.who = who, .state = state};
    const struct mu_acl_user user = acl_user_from_credentials(who);
    enum mu_authorize_scope scope = mu_authorize_get_read_scope(state, who);

    if (scope != MU_AUTHORIZE_ALL) {
        client.view =
            mu_acl_view_make(cache, state, &user, scope == MU_AUTHORIZE_NO_SECRETS, wall_ms);
    }
    return client;
}

/* An incomplete lookup must not let a client skip a role that denies something. */
static int
identity_check(const struct mu_acl_view *view, const struct mu_api_credentials *who,
               struct mu_errbuf *err)
{
    if (!who->incomplete[0] || view->is_reader || !view->cib ||
        !mu_acl_might_deny(view->cib, &view->user, who->is_unnamed)) {
        return 0;
    }
    mu_errbuf_set(err,
                  "permission denied: cannot determine which deny roles apply to user "
                  "\"%s\": %s; try again, or check the name service with \"id %u\"",
                  who->user, who->incomplete, who->uid);
    return -EACCES;
}

static int
acl_check(const struct mu_acl_view *view, const struct mu_api_credentials *who,
          const struct mu_request_kind *kind, struct mu_errbuf *err)
{
    if (!view || kind->is_open || (kind->is_job && who->is_job_only)) {
        return 0;
    }
    if (identity_check(view, who, err) < 0) {
        return -EACCES;
    }
    if (view->is_all_hidden) {
        mu_errbuf_set(err,
                      "permission denied: user \"%s\" has no role that grants "
                      "read access; root can assign one with \"muster "
                      "configure acl_target %s ROLE\"",
                      view->user.name, view->user.name);
        return -EACCES;
    }
    if (kind->is_whole && !view->is_open) {
        mu_errbuf_set(err,
                      "permission denied: this request requires read access to "
                      "the whole cluster, which user \"%s\" does not have; to "
                      "list the roles, run \"muster configure show type:role "
                      "type:acl_target\"",
                      view->user.name);
        return -EACCES;
    }
    if (kind->is_work && !view->is_reader && !who->may_submit &&
        mu_acl_get_access(view->acl, mu_doc_first_named(mu_doc_root(view->cib), "configuration"),
                          NULL) != MU_ACL_WRITE) {
        mu_errbuf_set(err,
                      "permission denied: user \"%s\" cannot submit jobs; this "
                      "requires a role with write access to the whole "
                      "configuration, or the group \"muster-job\"",
                      view->user.name);
        return -EACCES;
    }
    if (kind->is_raw && !view->is_writer) {
        mu_errbuf_set(err,
                      "permission denied: user \"%s\" cannot read the full "
                      "cluster state, because the state contains passwords; "
                      "run the command as root",
                      view->user.name);
        return -EACCES;
    }
    if (kind->runs_alerts) {
        const struct mu_doc_element *configuration =
            mu_doc_first_named(mu_doc_root(view->cib), "configuration");
        const struct mu_doc_element *alerts = mu_doc_first_named(configuration, "alerts");

        return mu_acl_check_write(view->acl, alerts ? alerts : configuration, "run the agents in",
                                  err);
    }
    return 0;
}

static bool
needs_change_right(const struct mu_request_kind *kind, const json_t *request)
{
    enum mu_node_query_permission permission;

    if (strcmp(kind->name, "survey") != 0) {
        return kind->is_change;
    }
    permission = mu_node_query_permission(mu_field_text(request, "name"));
    return permission != MU_NODE_PERMISSION_READ && permission != MU_NODE_PERMISSION_JOURNAL;
}

int
mu_authorize_request(const struct mu_authorize_client *client, const struct mu_request_kind *kind,
                     const json_t *request, struct mu_errbuf *err)
{
    const struct mu_api_credentials *who = client->who;

    if (needs_change_right(kind, request) && !who->may_change) {
        mu_errbuf_set(err,
                      "permission denied: user \"%s\" has read-only "
                      "access; changes require root or the group "
                      "\"muster\"",
                      who->user);
        return -EPERM;
    }
    if (kind->needs_root && who->uid != 0) {
        mu_errbuf_set(err,
                      "permission denied: user \"%s\" cannot start or control a cluster update; "
                      "this requires root",
                      who->user);
        return -EPERM;
    }
    if (who->is_job_only && !kind->is_job && !kind->is_open) {
        mu_errbuf_set(err,
                      "permission denied: user \"%s\" can only submit jobs and "
                      "view their own jobs; read access to the cluster "
                      "requires the group \"muster-view\"",
                      who->user);
        return -EPERM;
    }
    return who->remote_node[0] ? mu_authorize_remote_request(client, kind, err)
                               : acl_check(client->view, who, kind, err);
}

/* Returns a copy of 'cib' without 'section', which is a child of the root or null. */
static struct mu_doc *
cib_copy_without(const struct mu_doc *cib, const struct mu_doc_element *section)
{
    const struct mu_doc_element *from = mu_doc_root(cib);
    struct mu_doc *copy = mu_doc_new(mu_doc_name(from));
    struct mu_doc_element *to = mu_doc_edit(copy, mu_doc_root(copy));

    for (unsigned i = 0; i < mu_doc_attributes_count(from); i++) {
        mu_doc_set(to, mu_doc_attribute_name(from, i), mu_doc_attribute_value(from, i));
    }
    for (const struct mu_doc_element *one = mu_doc_first_node(from); one;
         one = mu_doc_next_node(one)) {
        if (one != section) {
            mu_doc_append(to, mu_doc_make_copy(copy, one));
        }
    }
    return copy;
}

/* Returns the patch that puts 'configuration' into 'seen', or null if they are equal. */
static struct mu_doc *
patch_make(const struct mu_doc *seen, const struct mu_doc_element *configuration,
           struct mu_arena *scratch)
{
    struct mu_doc *full = cib_copy_without(seen, mu_doc_first(mu_doc_root(seen)));
    struct mu_doc *patch;

    mu_doc_append(mu_doc_edit(full, mu_doc_root(full)), mu_doc_make_copy(full, configuration));
    patch = mu_doc_patch_make(scratch, seen, full);
    mu_doc_free(full);
    return patch;
}

/* Adds the parts that are hidden from the client to its configuration 'xml'. Returns a new
 * document, or null with a message. */
static struct mu_doc *
config_restore_hidden(struct mu_acl_view *view, const struct mu_doc *current, struct mu_span xml,
                      struct mu_arena *scratch, struct mu_errbuf *err)
{
    struct mu_doc *full = mu_doc_copy(current);
    struct mu_doc *wanted = NULL;
    struct mu_doc *patch = NULL;
    int rc = mu_doc_parse(xml, &wanted, err);

    if (rc == 0 && !mu_doc_is(mu_doc_root(wanted), "configuration")) {
        mu_errbuf_set(err, "the request contains no configuration");
        rc = -EBADMSG;
    }
    if (rc == 0) {
        struct mu_doc *seen =
            mu_acl_filter_cib(mu_acl_evaluate(scratch, view->cib, current, &view->user), scratch);

        if (mu_doc_first(mu_doc_root(seen))) {
            patch = patch_make(seen, mu_doc_root(wanted), scratch);
        } else {
            /* A client that sees only the status cannot know what it replaces. */
            mu_errbuf_set(err,
                          "permission denied: user \"%s\" cannot change the "
                          "configuration without a role that grants read "
                          "access to the configuration",
                          view->user.name);
            rc = -EACCES;
        }
        mu_doc_free(seen);
    }
    if (patch) {
        rc = mu_doc_patch_apply(scratch, full, patch, err);
    }
    mu_doc_free(patch);
    mu_doc_free(wanted);
    if (rc < 0) {
        mu_doc_free(full);
        return NULL;
    }
    return full;
}

/* Returns the XPath of the status elements that 'change' modifies, or null. */
static const char *
change_status_xpath(const struct mu_request *change, struct mu_arena *arena)
{
    const char *node =
        change->node ? mu_text_make(arena, "node_state[@uname='%s']", change->node) : "node_state";

    switch (change->type) {
    case MU_REQUEST_ATTRIBUTE:
        return mu_text_make(arena, "/cib/status/%s/transient_attributes", node);
    case MU_REQUEST_CLEANUP:
    case MU_REQUEST_FAIL:
        return change->resource ? mu_text_make(arena, "/cib/status/%s//lrm_resource[@id='%s']",
                                               node, change->resource)
                                : mu_text_make(arena, "/cib/status/%s", node);
    case MU_REQUEST_FENCE:
    case MU_REQUEST_UNFENCE:
    case MU_REQUEST_CONFIRM:
        return mu_text_make(arena, "/cib/status/%s", node);
    case MU_REQUEST_TICKET:
        return "/cib/status/tickets";
    case MU_REQUEST_FORCE_START:
    case MU_REQUEST_WITHDRAW:
    case MU_REQUEST_FENCE_RELEASE:
        return "/cib/status";
    case MU_REQUEST_CONFIG:
    case MU_REQUEST_NODE_QUERY:
    case MU_REQUEST_NODE_REPLY:
        break;
    }
    return NULL;
}

static int
status_authorize(const struct mu_acl_view *view, const struct mu_request *change,
                 struct mu_arena *scratch, struct mu_errbuf *err)
{
    const struct mu_doc_element *status;
    struct mu_doc_path found = {0};
    const char *path;
    int rc = 0;

    path = change_status_xpath(change, scratch);
    status = mu_doc_first_named(mu_doc_root(view->cib), "status");
    if (!path || (change->node && strchr(change->node, '\'')) ||
        (change->resource && strchr(change->resource, '\'')) ||
        mu_doc_path_find(view->cib, path, scratch, &found, err) < 0 || found.count == 0) {
        /* To create an element requires write access to its container. */
        return mu_acl_check_write(view->acl, status ? status : mu_doc_root(view->cib), "change",
                                  err);
    }
    for (size_t i = 0; i < found.count && rc == 0; i++) {
        rc = mu_acl_check_write(view->acl, found.items[i], "change", err);
    }
    return rc;
}

static bool
is_terminating(const struct mu_config_block *set)
{
    return MU_ANY(pair, set->pairs, set->pairs_count,
                  mu_text_equal(pair->name, "terminate") &&
                      mu_device_is_fencing_requested(pair->value));
}

/* Returns whether 'node', which may be null, has a true "terminate" under any rule. */
static bool
has_terminate(const struct mu_config_node *node)
{
    return node &&
           MU_ANY(set, node->attributes.blocks, node->attributes.count, is_terminating(set));
}

/* The permanent attribute "terminate" fences a node, so it needs the permission for a fencing. */
static int
terminate_authorize(const struct mu_acl_view *view, const struct mu_doc *wanted,
                    struct mu_arena *scratch, struct mu_errbuf *err)
{
    const struct mu_config *config;
    struct mu_errbuf cause;
    int rc = mu_config_read(scratch, wanted, MU_CONFIG_LENIENT, &config, err);

    for (uint32_t i = 0; rc == 0 && i < config->nodes_count; i++) {
        const struct mu_request fence = {.type = MU_REQUEST_FENCE, .node = config->nodes[i].name};

        if (has_terminate(&config->nodes[i]) &&
            !has_terminate(mu_config_find_node(view->state->config, fence.node)) &&
            status_authorize(view, &fence, scratch, &cause) < 0 &&
            !mu_acl_root_explain_equivalence(scratch, view->cib, &view->user)) {
            mu_errbuf_set(
                err,
                "permission denied: user \"%s\" may not set \"terminate\", which fences the node; this requires write access to the node's status",
                view->user.name);
            rc = -EACCES;
        }
    }
    return rc;
}

static int
config_authorize(struct mu_acl_view *view, struct mu_request *change, struct mu_arena *scratch,
                 struct mu_errbuf *err)
{
    struct mu_doc *current =
        cib_copy_without(view->cib, mu_doc_first_named(mu_doc_root(view->cib), "status"));
    struct mu_doc *wanted;
    struct mu_text_buffer text;
    int rc = -EACCES;

    wanted = config_restore_hidden(view, current, change->xml, scratch, err);
    if (wanted) {
        rc = mu_acl_override_check(scratch, current, wanted, &view->user, err);
    }
    if (rc == 0) {
        rc = mu_acl_root_check_escalation(scratch, current, wanted, &view->user, err);
    }
    if (rc == 0) {
        rc = mu_acl_effective_check(scratch, current, wanted, &view->user, err);
    }
    if (rc == 0) {
        mu_text_buffer_init(&text, scratch);
        /* Indented as by the tools, so that the members read only what has changed. */
        mu_doc_write_pretty(mu_doc_first(mu_doc_root(wanted)), 1, &text);
        change->xml = (struct mu_span){(const unsigned char *)text.data, text.length};
        /* The authorization holds only for this revision. */
        if (!change->base_revision) {
            change->base_revision = mu_show_revision_name(view->state, scratch, false);
        }
        if (strstr(text.data, "terminate")) {
            rc = terminate_authorize(view, wanted, scratch, err);
        }
    }
    mu_doc_free(wanted);
    mu_doc_free(current);
    return rc;
}

/* READ and WRITE were checked when the request was admitted. */
static int
node_query_authorize(const struct mu_authorize_client *client, const char *name,
                     struct mu_errbuf *err)
{
    const struct mu_acl_view *view = client->view;
    enum mu_node_query_permission permission = mu_node_query_permission(name);
    struct mu_node_query query;

    if (mu_node_query_parse(name, &query, err) < 0) {
        return -EACCES;
    }
    if (client->state && ((query.type == MU_NODE_QUERY_PROTECT &&
                           mu_state_level(client->state) < MU_FEATURE_HEALTH_CHECK) ||
                          (query.type == MU_NODE_QUERY_COROSYNC &&
                           mu_state_level(client->state) < MU_FEATURE_PROCEDURE))) {
        mu_errbuf_set(err, "not supported while a node runs release 0.3 or older; upgrade all "
                           "nodes, and check with \"muster version\"");
        return -EACCES;
    }
    if (permission == MU_NODE_PERMISSION_ROOT && client->who->uid != 0) {
        mu_errbuf_set(err, "permission denied: only root can send the node query \"%s\"; %s",
                      mu_node_query_name(query.type),
                      query.type == MU_NODE_QUERY_JOB_OUTPUT
                          ? "to read the output of your own job, use the request \"job-output\""
                          : "run the command as root");
        return -EACCES;
    }
    if (view && (permission == MU_NODE_PERMISSION_WRITE_ALL ||
                 permission == MU_NODE_PERMISSION_WRITE_RESOURCES)) {
        const struct mu_doc_element *configuration =
            mu_doc_first_named(mu_doc_root(view->cib), "configuration");
        const struct mu_doc_element *section = permission == MU_NODE_PERMISSION_WRITE_ALL
                                                   ? NULL
                                                   : mu_doc_first_named(configuration, "resources");

        return mu_acl_check_write(view->acl, section ? section : configuration, "change", err);
    }
    return 0;
}

static int
request_authorize(const struct mu_authorize_client *client, struct mu_request *change,
                  struct mu_arena *scratch, struct mu_errbuf *err)
{
    struct mu_acl_view *view = client->view;

    if (!view) {
        return 0;
    }
    if (change->resource) {
        mu_acl_view_add_resource_history(view, change->resource);
    }
    if (!view->cib) {
        mu_errbuf_set(err, "cannot evaluate the access control lists at the "
                           "moment; try again later");
        return -EAGAIN;
    }
    if (change->type == MU_REQUEST_CONFIG) {
        return config_authorize(view, change, scratch, err);
    }
    if (change->type == MU_REQUEST_ATTRIBUTE && change->node && change->name &&
        mu_acl_override_may_set(scratch, view->cib, &view->user, change->node, change->name)) {
        return 0;
    }
    return status_authorize(view, change, scratch, err);
}

static int
change_authorize(const struct mu_authorize_client *client, struct mu_request *change,
                 struct mu_arena *scratch, struct mu_errbuf *err)
{
    struct mu_node_query query;
    struct mu_request fence = {.type = MU_REQUEST_FENCE, .node = query.node};

    if (client->who->remote_node[0]) {
        return mu_authorize_remote_change(client, change, err);
    }
    if (change->type != MU_REQUEST_NODE_QUERY) {
        return request_authorize(client, change, scratch, err);
    }
    if (mu_node_query_permission(change->name) == MU_NODE_PERMISSION_JOURNAL) {
        return mu_service_log_translate_query(client, change, scratch, err);
    }
    if (mu_node_query_permission(change->name) != MU_NODE_PERMISSION_FENCE) {
        return node_query_authorize(client, change->name, err);
    }
    return mu_node_query_parse(change->name, &query, err) < 0
               ? -EACCES
               : request_authorize(client, &fence, scratch, err);
}

/* Once the placeholders are restored, a correct guess would look like no change. */
static int
secret_guessing_check(const struct mu_acl_view *view, const struct mu_request *change,
                      struct mu_arena *scratch, struct mu_errbuf *err)
{
    struct mu_doc *configuration;
    struct mu_doc *sent;
    int rc;

    if (!view || !view->cib || view->is_reader || view->is_writer ||
        change->type != MU_REQUEST_CONFIG || mu_doc_parse(change->xml, &configuration, NULL) < 0) {
        return 0;
    }
    sent = mu_doc_new("cib");
    mu_doc_append(mu_doc_edit(sent, mu_doc_root(sent)),
                  mu_doc_make_copy(sent, mu_doc_root(configuration)));
    rc = mu_acl_check_secret_guesses(view->acl, sent, scratch, err);
    mu_doc_free(sent);
    mu_doc_free(configuration);
    return rc;
}

int
mu_authorize_change(const struct mu_authorize_client *client, const json_t *request,
                    struct mu_request *change, struct mu_arena *scratch, struct mu_errbuf *err)
{
    /* A restricted client has seen another text, so it cannot send a part of this one. */
    struct mu_span in_force =
        client->state && !client->view ? client->state->config_xml : (struct mu_span){0};
    int rc = mu_request_complete(request, in_force, change, scratch, err);

    rc = rc < 0 ? rc : secret_guessing_check(client->view, change, scratch, err);
    rc = rc < 0 ? rc : mu_acl_view_restore_hidden(client->state, change, scratch, err);
    return rc < 0 ? rc : change_authorize(client, change, scratch, err);
}

int
mu_authorize_job_change(const struct mu_api_credentials *who, struct mu_errbuf *err)
{
    if (who->may_change || who->may_submit) {
        return 0;
    }
    mu_errbuf_set(err,
                  "permission denied: user \"%s\" cannot submit jobs; this "
                  "requires root, or the group \"muster\" or \"muster-job\"",
                  who->user);
    return -EPERM;
}

bool
mu_authorize_is_job_owner(const struct mu_api_credentials *who, const struct mu_job *job)
{
    return who->uid == 0 || strcmp(job->user, who->user) == 0;
}
