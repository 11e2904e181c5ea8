/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/permissions.h"

#include "acl/acl_override.h"
#include "base/index.h"
#include "base/text.h"
#include "base/vec.h"
#include "doc/doc_child.h"
#include "doc/doc_query.h"
#include "model/names.h"

/* Each permission, and the request without which it is of no use. */
/* clang-format off */
static const struct {
    const char *key;
    const char *request;
} permissions[] = {
    {"read_all", "revision"},       {"fence_check", "survey"},
    {"jobs", "job-word"},           {"configuration", "config"},
    {"rollback", "config"},         {"new_resource", "config"},
    {"constraints", "config"},      {"options", "config"},
    {"maintenance", "config"},      {"resource", "config"},
    {"start", "config"},            {"move", "config"},
    {"cleanup", "cleanup"},         {"resource_maintenance", "config"},
    {"node", "config"},             {"standby", "config"},
    {"node_maintenance", "config"}, {"fence", "fence"},
    {"job_preview", "state"},
};
/* clang-format on */

/* An element that a change would write. */
struct probe {
    const char *key;
    const char *name; /* The name of the resource or node; null for the cluster. */
    const struct mu_doc_element *element;
    const struct mu_doc_element *created; /* Null, or an element that must be created first. */
};

struct evaluation {
    const struct mu_authorize_client *client;
    struct mu_arena *scratch;
    struct mu_doc_element *configuration; /* A copy, to which the probes are added. */
    MU_VEC(struct probe) probes;
    json_t *granted;           /* For each key, the names for which it is granted. */
    json_t *denied;            /* The keys that are denied at least once. */
    struct mu_index histories; /* Resources that have one. */
    struct mu_index guarded;   /* Resources with a history that the client cannot write. */
};

static bool
may_send_request(const struct mu_authorize_client *client, const char *name)
{
    json_t *request = json_pack("{s:s, s:s}", "request", name, "name", "fencing");
    const struct mu_request_kind *kind = NULL;
    struct mu_errbuf err = {.text = ""};
    bool is_allowed = mu_request_kind_find(request, &kind, &err) == 0 &&
                      mu_authorize_request(client, kind, request, &err) == 0 &&
                      (!kind->is_work || mu_authorize_job_change(client->who, &err) == 0);

    json_decref(request);
    return is_allowed;
}

static void
permission_record(struct evaluation *work, const char *key, const char *name, bool is_granted)
{
    if (!json_object_get(work->granted, key)) {
        (void)json_object_set_new(work->granted, key, json_array());
    }
    if (!is_granted) {
        (void)json_object_set_new(work->denied, key, json_true());
    } else if (name) {
        (void)json_array_append_new(json_object_get(work->granted, key), json_string(name));
    }
}

static struct probe *
trial_edit_add(struct evaluation *work, const char *key, const char *name,
               const struct mu_doc_element *element)
{
    struct probe *probe = mu_vec_add(work->scratch, &work->probes);

    *probe = (struct probe){.key = key, .name = name, .element = element};
    return probe;
}

static struct mu_doc_element *
section_get(struct evaluation *work, const char *name)
{
    return mu_doc_ensure_child(work->configuration, name, NULL);
}

static enum mu_acl_access
element_access_get(const struct evaluation *work, const struct mu_doc_element *element)
{
    return mu_acl_get_access(work->client->view->acl, element, NULL);
}

static bool
is_visible(const struct evaluation *work, const char *name)
{
    return name && mu_index_find(&work->client->view->visible, name) != MU_INDEX_NONE;
}

/* Asking mu_authorize_change() would search the whole status once for each resource. */
static void
history_access_collect(struct evaluation *work, const struct mu_doc_element *status)
{
    mu_index_init(&work->histories, work->scratch);
    mu_index_init(&work->guarded, work->scratch);
    MU_DOC_FOREACH_IN_TREE(one, status)
    {
        const char *id = mu_doc_is(one, "lrm_resource") ? mu_doc_get(one, "id") : NULL;

        if (id) {
            (void)mu_index_add(&work->histories, id, 0);
        }
        if (id && element_access_get(work, one) != MU_ACL_WRITE) {
            (void)mu_index_add(&work->guarded, id, 0);
        }
    }
}

static void
resource_rights_test(struct evaluation *work, struct mu_doc_element *resource, const char *id)
{
    struct mu_doc_element *location = mu_doc_add(section_get(work, "constraints"), "rsc_location");

    mu_doc_set(location, "id", mu_text_make(work->scratch, "cli-prefer-%s", id));
    mu_doc_set(location, "rsc", id);
    trial_edit_add(work, "move", id, location);
    trial_edit_add(work, "resource", id, resource);
    trial_edit_add(work, "start", id,
                   mu_acl_override_ensure_nvpair(resource, "meta_attributes", "target-role"));
    trial_edit_add(work, "resource_maintenance", id,
                   mu_acl_override_ensure_nvpair(resource, "meta_attributes", "maintenance"));
}

static void
all_resource_rights_test(struct evaluation *work, const struct mu_doc_element *status)
{
    struct mu_doc_element *resources = section_get(work, "resources");

    history_access_collect(work, status);
    MU_DOC_FOREACH_IN_TREE(one, resources)
    {
        const char *id = mu_doc_get(one, "id");

        if (!mu_names_is_among(mu_doc_name(one), "primitive group clone master bundle") ||
            !is_visible(work, id)) {
            continue;
        }
        resource_rights_test(work, one, id);
        permission_record(work, "cleanup", id,
                          mu_index_find(&work->histories, id) == MU_INDEX_NONE
                              ? element_access_get(work, status) == MU_ACL_WRITE
                              : mu_index_find(&work->guarded, id) == MU_INDEX_NONE);
    }
    trial_edit_add(work, "new_resource", NULL, mu_doc_add(resources, "primitive"));
}

static void
node_rights_test(struct evaluation *work, struct mu_doc_element *node, bool is_new)
{
    const char *name = mu_doc_get(node, "uname");
    struct mu_request fence = {.type = MU_REQUEST_FENCE, .node = name};
    struct mu_errbuf err = {.text = ""};

    if (!is_visible(work, name)) {
        return;
    }
    permission_record(work, "fence", name,
                      mu_authorize_change(work->client, NULL, &fence, work->scratch, &err) == 0);
    trial_edit_add(work, "node", name, node);
    trial_edit_add(work, "standby", name,
                   mu_acl_override_ensure_nvpair(node, "instance_attributes", "standby"))
        ->created = is_new ? node : NULL;
    trial_edit_add(work, "node_maintenance", name,
                   mu_acl_override_ensure_nvpair(node, "instance_attributes", "maintenance"))
        ->created = is_new ? node : NULL;
}

static void
all_node_rights_test(struct evaluation *work, const struct mu_doc_element *status)
{
    struct mu_doc_element *nodes = section_get(work, "nodes");

    MU_DOC_FOREACH(one, nodes)
    {
        node_rights_test(work, one, false);
    }
    /* A remote node is in the section only once it has an attribute. */
    MU_DOC_FOREACH(one, status)
    {
        const char *name = mu_doc_get(one, "uname");

        if (name && !mu_doc_first_with(nodes, "node", "uname", name)) {
            struct mu_doc_element *node = mu_doc_add(nodes, "node");

            mu_doc_set(node, "id", name);
            mu_doc_set(node, "uname", name);
            node_rights_test(work, node, true);
        }
    }
}

static void
cluster_rights_test(struct evaluation *work)
{
    struct mu_doc_element *options = section_get(work, "crm_config");

    trial_edit_add(work, "constraints", NULL,
                   mu_doc_add(section_get(work, "constraints"), "rsc_order"));
    trial_edit_add(
        work, "options", NULL,
        mu_acl_override_ensure_nvpair(options, "cluster_property_set", "no-quorum-policy"));
    trial_edit_add(
        work, "maintenance", NULL,
        mu_acl_override_ensure_nvpair(options, "cluster_property_set", "maintenance-mode"));
}

static void
acls_evaluate(struct evaluation *work)
{
    const struct mu_acl_view *view = work->client->view;
    const struct mu_doc_element *status = mu_doc_first_named(mu_doc_root(view->cib), "status");
    struct mu_doc *trial = mu_doc_copy(view->cib);
    struct mu_doc_element *root = mu_doc_edit(trial, mu_doc_root(trial));
    const struct mu_acl *acl;
    bool is_any_writable = false;

    if (status) {
        mu_doc_remove(mu_doc_first_named(root, "status"));
    }
    work->configuration = mu_doc_first_named(root, "configuration");
    all_resource_rights_test(work, status);
    all_node_rights_test(work, status);
    cluster_rights_test(work);
    acl = mu_acl_evaluate(work->scratch, view->is_reader ? NULL : view->cib, trial, &view->user);
    for (size_t i = 0; i < work->probes.count; i++) {
        const struct probe *probe = &work->probes.items[i];

        permission_record(
            work, probe->key, probe->name,
            mu_acl_get_access(acl, probe->element, NULL) == MU_ACL_WRITE &&
                (!probe->created || mu_acl_get_access(acl, probe->created, NULL) == MU_ACL_WRITE));
    }
    MU_DOC_FOREACH_IN_TREE(one, work->configuration)
    {
        if (mu_acl_get_access(acl, one, NULL) == MU_ACL_WRITE) {
            is_any_writable = true;
        } else {
            permission_record(work, "rollback", NULL, false);
        }
    }
    permission_record(work, "configuration", NULL, is_any_writable);
    permission_record(work, "rollback", NULL, view->is_open);
    mu_doc_free(trial);
}

static json_t *
permission_to_json(const struct evaluation *work, const char *key, const char *request)
{
    json_t *names = json_object_get(work->granted, key);

    if (!may_send_request(work->client, request)) {
        return json_false();
    }
    if (json_object_get(work->denied, key)) {
        return json_array_size(names) > 0 ? json_incref(names) : json_false();
    }
    /* Without an object to check, only an unrestricted client gets a change. */
    return json_boolean(names || !work->client->view ||
                        !mu_names_is_among(request, "config cleanup fence"));
}

json_t *
mu_permissions_list(const struct mu_authorize_client *client, struct mu_arena *scratch)
{
    struct evaluation work = {
        .client = client, .scratch = scratch, .granted = json_object(), .denied = json_object()};
    json_t *result = work.granted && work.denied ? json_object() : NULL;

    if (result && client->view && client->view->cib && may_send_request(client, "config")) {
        acls_evaluate(&work);
    }
    for (size_t i = 0; result && i < sizeof(permissions) / sizeof(permissions[0]); i++) {
        (void)json_object_set_new(
            result, permissions[i].key,
            permission_to_json(&work, permissions[i].key, permissions[i].request));
    }
    json_decref(work.granted);
    json_decref(work.denied);
    return result;
}
