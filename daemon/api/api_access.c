/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Access: what each client may see and change.
 *
 * Permissions speak of elements of the CIB, answers are JSON that is made of them. Who
 * may see all of the CIB gets answers as they are. Who may not gets them without
 * whatever is about a hidden element, and with its name taken out of sentences; the
 * answers that nothing could be taken out of are not for him. */

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "api/node_query.h"
#include "base/text.h"
#include "daemon/api/api_private.h"
#include "doc/doc_patch.h"
#include "doc/doc_path.h"
#include "model/acl_override.h"
#include "model/acl_root.h"
#include "show/acl_view.h"

struct client {
    uint64_t id;
    struct mu_api_credentials credentials;
};

struct mu_api_access {
    struct client *clients; /* On the heap. */
    uint32_t clients_count;
    uint32_t clients_capacity;
    struct mu_acl_view view;
};

struct mu_api_access *
mu_api_access_new(void)
{
    struct mu_api_access *access = calloc(1, sizeof(*access));

    if (access) {
        mu_acl_view_init(&access->view);
    }
    return access;
}

void
mu_api_access_free(struct mu_api_access *access)
{
    if (access) {
        mu_acl_view_done(&access->view);
        free(access->clients);
        free(access);
    }
}

void
mu_api_access_forget(struct mu_api_access *access, uint64_t client)
{
    for (uint32_t i = access->clients_count; i > 0; i--) {
        if (access->clients[i - 1].id == client) {
            access->clients[i - 1] = access->clients[--access->clients_count];
        }
    }
}

static const struct mu_api_credentials *
client_find(const struct mu_api_access *access, uint64_t client)
{
    for (uint32_t i = 0; i < access->clients_count; i++) {
        if (access->clients[i].id == client) {
            return &access->clients[i].credentials;
        }
    }
    return NULL;
}

static bool
client_remember(struct mu_api_access *access, uint64_t client,
                const struct mu_api_credentials *credentials)
{
    if (client_find(access, client)) {
        return true;
    }
    if (access->clients_count == access->clients_capacity) {
        uint32_t capacity = access->clients_capacity + 16;
        struct client *grown =
            reallocarray(access->clients, capacity, sizeof(*grown));

        if (!grown) {
            return false;
        }
        access->clients = grown;
        access->clients_capacity = capacity;
    }
    access->clients[access->clients_count++] =
        (struct client){.id = client, .credentials = *credentials};
    return true;
}

/* Whether the configuration has anybody asked at all: else nothing of this costs
 * anything. */
static bool
is_enabled(const struct mu_state *state)
{
    const char *value = mu_config_option(state->config, "enable-acl");
    bool is_true = false;

    return value && mu_text_parse_bool(value, &is_true) == 0 && is_true;
}

/* The limits of a client; null: there are none. */
static struct mu_acl_view *
limits_of(struct mu_api *api, uint64_t client)
{
    const struct mu_api_credentials *who = client_find(api->access, client);
    const struct mu_state *state = mu_api_state(api);
    struct mu_acl_user user;
    bool is_reader;

    if (!who || who->uid == 0 || !state || !state->config) {
        return NULL;
    }
    is_reader = !is_enabled(state);
    user = (struct mu_acl_user){who->user, who->groups ? who->groups : ""};
    return is_reader && who->may_change
               ? NULL
               : mu_acl_view_make(&api->access->view, state, &user, is_reader,
                                  api->host.wall_ms(api->host.context));
}

bool
mu_api_access_is_limited(struct mu_api *api, uint64_t client)
{
    return limits_of(api, client) != NULL;
}

/* ---- What is asked for ------------------------------------------------------------ */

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

int
mu_api_access_admit(struct mu_api *api, const struct mu_api_call *call,
                    const struct mu_api_kind *kind, struct mu_errbuf *err)
{
    const struct mu_acl_view *view;

    if (!client_remember(api->access, call->client, call->credentials)) {
        mu_errbuf_set(err, "out of memory");
        return -ENOMEM;
    }
    view = limits_of(api, call->client);
    if (!view || kind->is_open || (kind->is_job && call->credentials->is_job_only)) {
        return 0;
    }
    if (identity_check(view, call->credentials, err) < 0) {
        return -EACCES;
    }
    if (view->is_blind) {
        mu_errbuf_set(err, "%s may not see anything of the cluster: no role permits "
                           "it; root can give one: muster configure acl_target "
                           "%s ROLE",
                      view->user.name, view->user.name);
        return -EACCES;
    }
    if (kind->is_whole && !view->is_open) {
        mu_errbuf_set(err, "%s may not see all of the cluster, which this needs; "
                           "its roles are shown by: muster configure show "
                           "type:role type:acl_target",
                      view->user.name);
        return -EACCES;
    }
    if (kind->is_work && !view->is_reader && !call->credentials->may_submit &&
        mu_acl_get(view->acl,
                   mu_doc_first_named(mu_doc_root(view->cib), "configuration"),
                   NULL) != MU_ACL_WRITE) {
        mu_errbuf_set(err, "%s may not submit jobs: no role lets it change the whole "
                           "configuration; the group muster-job is for jobs alone",
                      view->user.name);
        return -EACCES;
    }
    if (kind->is_raw && !view->is_writer) {
        mu_errbuf_set(err, "%s may not see passwords, which are in the replicated state; "
                           "root can ask for it",
                      view->user.name);
        return -EACCES;
    }
    if (kind->is_change && kind->answer) {
        const struct mu_doc_element *configuration =
            mu_doc_first_named(mu_doc_root(view->cib), "configuration");
        const struct mu_doc_element *alerts =
            mu_doc_first_named(configuration, "alerts");

        return mu_acl_check_write(view->acl, alerts ? alerts : configuration,
                                  "run what is in", err);
    }
    return 0;
}

/* Returns what leads from 'seen' to the same document with 'configuration' in it;
 * null: nothing. */
static struct mu_doc *
wish_make(const struct mu_doc *seen, const struct mu_doc_element *configuration,
          struct mu_arena *scratch)
{
    struct mu_doc *full = mu_doc_copy(seen);
    struct mu_doc *patch;

    mu_doc_remove(mu_doc_edit(full, mu_doc_first(mu_doc_root(full))));
    mu_doc_append(mu_doc_edit(full, mu_doc_root(full)),
                  mu_doc_make_copy(full, configuration));
    patch = mu_doc_patch_make(scratch, seen, full);
    mu_doc_free(full);
    return patch;
}

/* Puts what is hidden from the client into the configuration 'xml' that it wants.
 * Returns the whole, which the caller frees; null with a sentence. */
static struct mu_doc *
config_complete(struct mu_acl_view *view, const struct mu_doc *current, struct mu_span xml,
                struct mu_arena *scratch, struct mu_errbuf *err)
{
    struct mu_doc *full = mu_doc_copy(current);
    struct mu_doc *wanted = NULL;
    struct mu_doc *patch = NULL;
    int rc = mu_doc_parse(xml, &wanted, err);

    if (rc == 0 && !mu_doc_is(mu_doc_root(wanted), "configuration")) {
        mu_errbuf_set(err, "the request holds no configuration");
        rc = -EBADMSG;
    }
    if (rc == 0) {
        struct mu_doc *seen = mu_acl_filter(
            mu_acl_make(scratch, view->cib, current, &view->user), scratch);

        if (mu_doc_first(mu_doc_root(seen))) {
            patch = wish_make(seen, mu_doc_root(wanted), scratch);
        } else {
            /* Who sees the status alone could not know what he changes. */
            mu_errbuf_set(err, "%s may not change the configuration: no role "
                               "permits to see any of it",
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

static int
config_judge(struct mu_api *api, struct mu_acl_view *view, struct mu_event_request *wish,
             struct mu_errbuf *err)
{
    struct mu_doc *current = mu_doc_copy(view->cib);
    const struct mu_doc_element *status =
        mu_doc_first_named(mu_doc_root(current), "status");
    struct mu_doc *wanted;
    struct mu_text_buffer text;
    int rc = -EACCES;

    if (status) {
        mu_doc_remove(mu_doc_edit(current, status));
    }
    wanted = config_complete(view, current, wish->xml, &api->scratch, err);
    if (wanted) {
        rc = mu_acl_override_check(&api->scratch, current, wanted, &view->user, err);
    }
    if (rc == 0) {
        rc = mu_acl_root_check(&api->scratch, current, wanted, &view->user, err);
    }
    if (rc == 0) {
        mu_text_buffer_init(&text, &api->scratch);
        mu_doc_write_pretty(mu_doc_first(mu_doc_root(wanted)), 0, &text);
        wish->xml =
            (struct mu_span){(const unsigned char *)text.data, text.length};
        /* What was judged is what must still be there. */
        if (!wish->base_revision) {
            wish->base_revision = mu_show_revision_name(view->state, &api->scratch, false);
        }
    }
    mu_doc_free(wanted);
    mu_doc_free(current);
    return rc;
}

/* Which elements of the status a wish changes, as a path. */
static const char *
path_of(const struct mu_event_request *wish, struct mu_arena *arena)
{
    const char *node =
        wish->node ? mu_text_make(arena, "node_state[@uname='%s']", wish->node)
                   : "node_state";

    switch (wish->type) {
    case MU_REQUEST_ATTRIBUTE:
        return mu_text_make(arena, "/cib/status/%s/transient_attributes", node);
    case MU_REQUEST_CLEANUP:
    case MU_REQUEST_FAIL:
        return wish->resource
                   ? mu_text_make(arena, "/cib/status/%s//lrm_resource[@id='%s']",
                                  node, wish->resource)
                   : mu_text_make(arena, "/cib/status/%s", node);
    case MU_REQUEST_FENCE:
    case MU_REQUEST_CONFIRM:
        return mu_text_make(arena, "/cib/status/%s", node);
    case MU_REQUEST_TICKET:
        return "/cib/status/tickets";
    case MU_REQUEST_FORCE_START:
    case MU_REQUEST_WITHDRAW:
        return "/cib/status";
    case MU_REQUEST_CONFIG:
    case MU_REQUEST_SURVEY:
    case MU_REQUEST_FACTS:
        break;
    }
    return NULL;
}

/* READ and WRITE were checked when the request was admitted. */
static int
node_query_authorize(struct mu_api *api, uint64_t client, const struct mu_acl_view *view,
                     const char *name, struct mu_errbuf *err)
{
    const struct mu_api_credentials *credentials = client_find(api->access, client);
    enum mu_node_query_permission permission = mu_node_query_permission(name);
    struct mu_node_query query;

    if (mu_node_query_parse(name, &query, err) < 0) {
        return -EACCES;
    }
    if (permission == MU_NODE_PERMISSION_ROOT && (!credentials || credentials->uid != 0)) {
        mu_errbuf_set(err, "permission denied: this node query requires root; for the "
                           "output of your own job, use the request \"job-output\"");
        return -EACCES;
    }
    if (view && permission == MU_NODE_PERMISSION_WRITE_NODES) {
        const struct mu_doc_element *configuration =
            mu_doc_first_named(mu_doc_root(view->cib), "configuration");
        const struct mu_doc_element *nodes =
            mu_doc_first_named(configuration, "nodes");

        return mu_acl_check_write(view->acl, nodes ? nodes : configuration, "change",
                                  err);
    }
    return 0;
}

int
mu_api_access_judge(struct mu_api *api, uint64_t client,
                    struct mu_event_request *wish, struct mu_errbuf *err)
{
    struct mu_acl_view *view = limits_of(api, client);
    const struct mu_doc_element *status;
    struct mu_doc_path found = {0};
    const char *path;
    int rc = 0;

    if (wish->type == MU_REQUEST_SURVEY) {
        return node_query_authorize(api, client, view, wish->name, err);
    }
    if (!view) {
        return 0;
    }
    if (!view->cib) {
        mu_errbuf_set(err, "who may change what cannot be judged now; try again");
        return -EAGAIN;
    }
    if (wish->type == MU_REQUEST_CONFIG) {
        return config_judge(api, view, wish, err);
    }
    if (wish->type == MU_REQUEST_ATTRIBUTE && wish->node && wish->name &&
        mu_acl_override_may_set(&api->scratch, view->cib, &view->user, wish->node,
                                wish->name)) {
        return 0;
    }
    path = path_of(wish, &api->scratch);
    status = mu_doc_first_named(mu_doc_root(view->cib), "status");
    if (!path || (wish->node && strchr(wish->node, '\'')) ||
        (wish->resource && strchr(wish->resource, '\'')) ||
        mu_doc_path_find(view->cib, path, &api->scratch, &found, err) < 0 ||
        found.count == 0) {
        /* Nothing of it is there yet: who makes it changes what it will be in. */
        return mu_acl_check_write(view->acl,
                                  status ? status : mu_doc_root(view->cib),
                                  "change", err);
    }
    for (size_t i = 0; i < found.count && rc == 0; i++) {
        rc = mu_acl_check_write(view->acl, found.items[i], "change", err);
    }
    return rc;
}

/* ---- What is told ------------------------------------------------------------------ */

/* Takes the reference. */
static void
send_open(struct mu_api *api, uint64_t client, json_t *answer)
{
    char *json = answer ? json_dumps(answer, JSON_COMPACT) : NULL;

    if (json) {
        api->host.respond(api->host.context, client, json, strlen(json));
    } else {
        mu_api_access_respond(api, client, "{}", 2);
    }
    free(json);
    json_decref(answer);
}

void
mu_api_access_refuse(struct mu_api *api, uint64_t client, int error,
                     const char *text)
{
    send_open(api, client,
              json_pack("{s:{s:i, s:s}}", "error", "code", error, "text", text));
}

void
mu_api_access_tell(struct mu_api *api, uint64_t client, json_t *result)
{
    send_open(api, client, json_pack("{s:o}", "result", result));
}

void
mu_api_access_respond(struct mu_api *api, uint64_t client, const char *text,
                      size_t size)
{
    static const char nothing[] =
        "{\"error\":{\"code\":-13,\"text\":\"the answer is not for you\"}}";
    struct mu_acl_view *view = limits_of(api, client);
    char *clean;

    if (!view || mu_acl_view_is_clear(view, text, size)) {
        api->host.respond(api->host.context, client, text, size);
        return;
    }
    clean = mu_acl_view_cut(view, text, size, false);
    api->host.respond(api->host.context, client, clean ? clean : nothing,
                      clean ? strlen(clean) : sizeof(nothing) - 1);
    free(clean);
}

void
mu_api_access_notify(struct mu_api *api, uint64_t client, const char *text,
                     size_t size)
{
    struct mu_acl_view *view = limits_of(api, client);
    char *clean;

    if (!view || mu_acl_view_is_clear(view, text, size)) {
        api->host.notify(api->host.context, client, text, size);
        return;
    }
    clean = mu_acl_view_cut(view, text, size, true);
    if (clean) {
        api->host.notify(api->host.context, client, clean, strlen(clean));
    }
    free(clean);
}
