/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/service_log.h"

#include <errno.h>
#include <stdlib.h>

#include "api/node_query.h"
#include "base/field.h"
#include "base/text.h"
#include "model/names.h"
#include "model/unit_name.h"

bool
mu_service_log_covers_resource(const struct mu_config_resource *resource)
{
    enum mu_agent_class class = resource->kind == MU_RESOURCE_PRIMITIVE && resource->type
                                    ? mu_names_agent_class(resource->class_name)
                                    : MU_AGENT_OTHER;

    return class != MU_AGENT_FENCE && class != MU_AGENT_OTHER &&
           !(class == MU_AGENT_OCF && mu_text_equal(resource->type, "remote"));
}

/* journalctl(1) also lists "wheel", but Debian gives that group no access. */
static bool
may_read_journal(const struct mu_authorize_client *client)
{
    const struct mu_api_credentials *who = client->who;
    const struct mu_acl_user user = {who->user, who->groups ? who->groups : ""};

    return mu_authorize_get_read_scope(client->state, who) == MU_AUTHORIZE_ALL ||
           mu_acl_is_group_member(&user, "systemd-journal") || mu_acl_is_group_member(&user, "adm");
}

/* Returns the part of muster-logs-excerpt's task that selects the messages, or null. */
static json_t *
source_describe(const struct mu_config *config, const char *id, struct mu_arena *arena)
{
    uint32_t index = mu_state_find_primitive(config, id);
    const struct mu_config_resource *resource =
        index == MU_CONFIG_NONE ? NULL : &config->resources[index];
    char unit[MU_NAME_SIZE_MAX];

    if (!resource || !mu_service_log_covers_resource(resource) ||
        !mu_text_is_instance(id, resource->id)) {
        return NULL;
    }
    if (mu_names_agent_class(resource->class_name) == MU_AGENT_OCF) {
        /* This is the syslog tag of ocf_log. */
        return json_pack("{s:s}", "tag", mu_text_make(arena, "%s(%s)", resource->type, id));
    }
    return mu_unit_name_make(resource->type, unit, sizeof(unit)) < 0
               ? NULL
               : json_pack("{s:s}", "unit", unit);
}

/* Restricted users read the CIB, which rounds times down to the second. */
static int64_t
failure_time_refine(const struct mu_state *state, const char *name, const char *id, int64_t at_ms)
{
    const struct mu_state_node *node = mu_state_find_node_by_name(state, name);
    const struct mu_state_history key = {
        .node_id = node ? node->id : 0, .op.resource = id, .slot = MU_SLOT_FAILURE};
    const struct mu_state_history *failure = node ? mu_state_find_history(state, &key) : NULL;

    if (at_ms % 1000 != 0 || at_ms > INT64_MAX - 1000) {
        return at_ms;
    }
    return failure && failure->changed_ms / 1000 == at_ms / 1000 ? failure->changed_ms
                                                                 : at_ms + 999;
}

int
mu_service_log_translate_query(const struct mu_authorize_client *client, struct mu_request *change,
                               struct mu_arena *arena, struct mu_errbuf *err)
{
    json_auto_t *asked = NULL;
    json_auto_t *task = NULL;
    struct mu_node_query query;
    const char *id;
    json_int_t at_ms;
    json_int_t lines;
    char *text;

    if (mu_node_query_parse(change->name, &query, err) < 0) {
        return -EACCES;
    }
    if (!may_read_journal(client)) {
        mu_errbuf_set(err,
                      "permission denied: user \"%s\" cannot read the system journal; root can "
                      "add the user to the group \"systemd-journal\"",
                      client->who->user);
        return -EACCES;
    }
    asked = json_loads(query.text, 0, NULL);
    id = mu_field_text(asked, "resource");
    at_ms = mu_field_number(asked, "at");
    lines = mu_field_number(asked, "lines");
    if (json_object_size(asked) != 3 || !id || at_ms <= 0 || lines < 1 ||
        lines > MU_SERVICE_LOG_LINES_MAX) {
        mu_errbuf_set(err, "invalid query: expected the fields resource, at and lines (1 to %d)",
                      MU_SERVICE_LOG_LINES_MAX);
        return -EINVAL;
    }
    task = client->state ? source_describe(client->state->config, id, arena) : NULL;
    if (!task) {
        mu_errbuf_set(err, "resource \"%.80s\" is not configured, or has no log", id);
        return -ENOENT;
    }
    at_ms = failure_time_refine(client->state, query.node, id, at_ms);
    mu_field_set(task, "at", json_integer(at_ms));
    mu_field_set(task, "lines", json_integer(lines));
    text = json_dumps(task, JSON_COMPACT);
    query.type = MU_NODE_QUERY_LOGS;
    query.text = text ? text : "{}";
    change->name = mu_node_query_format(&query, arena);
    free(text);
    return 0;
}
