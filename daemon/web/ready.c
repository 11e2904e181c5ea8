/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/web/ready.h"

#include <stdbool.h>
#include <string.h>

#include "base/field.h"
#include "base/text.h"

enum { DEPTH_MAX = 8 }; /* Maximum nesting of resources. */

static const json_t *
find_by_field(const json_t *list, const char *key, const char *name)
{
    const json_t *one;
    size_t i;

    json_array_foreach(list, i, one)
    {
        if (strcmp(mu_field_text_or(one, key, ""), name) == 0) {
            return one;
        }
    }
    return NULL;
}

/* Whether 'one' is 'name', an instance of it, or below it. */
static bool
belongs_to_resource(const json_t *resources, const json_t *one, const char *name)
{
    for (unsigned depth = 0; one && depth < DEPTH_MAX; depth++) {
        if (mu_text_is_instance(mu_field_text_or(one, "id", ""), name)) {
            return true;
        }
        one = find_by_field(resources, "id", mu_field_text_or(one, "parent", ""));
    }
    return false;
}

static bool
has_role_on_node(const json_t *one, const char *node, const char *role)
{
    const char *has = mu_field_text_or(one, "role", "");
    const json_t *name;
    size_t i;

    if (strcmp(role, "started") == 0 ? strcmp(has, "Stopped") == 0
                                     : mu_text_casecmp(has, role) != 0) {
        return false;
    }
    json_array_foreach(json_object_get(one, "nodes"), i, name)
    {
        if (strcmp(json_string_value(name), node) == 0) {
            return !mu_field_is_true(one, "failed");
        }
    }
    return false;
}

/* A clone needs one local instance; a group needs all of its members. */
static enum mu_web_ready_result
evaluate_resource(const json_t *resources, const struct mu_web_ready_query *question,
                  const char *role)
{
    enum mu_web_ready_result word = MU_WEB_READY_UNKNOWN;
    const json_t *one;
    size_t i;

    json_array_foreach(resources, i, one)
    {
        const char *id = mu_field_text_or(one, "id", "");
        size_t length = strcspn(id, ":");
        bool is_found = false;
        const json_t *sibling;
        size_t k;

        if (strcmp(mu_field_text_or(one, "kind", ""), "primitive") != 0 ||
            !belongs_to_resource(resources, one, question->resource)) {
            continue;
        }
        json_array_foreach(resources, k, sibling)
        {
            const char *other = mu_field_text_or(sibling, "id", "");

            is_found |= strncmp(other, id, length) == 0 &&
                        (other[length] == '\0' || other[length] == ':') &&
                        has_role_on_node(sibling, question->node, role);
        }
        if (!is_found) {
            return MU_WEB_READY_NO;
        }
        word = MU_WEB_READY_YES;
    }
    return word;
}

enum mu_web_ready_result
mu_web_ready_evaluate(const json_t *status, const struct mu_web_ready_query *question,
                      char text[MU_WEB_READY_TEXT_SIZE])
{
    const json_t *cluster = json_object_get(status, "cluster");
    const json_t *node = find_by_field(json_object_get(status, "nodes"), "name", question->node);
    const char *role = question->role ? question->role : "started";
    enum mu_web_ready_result word;

    if (!mu_text_is_id(role) || (strcmp(role, "started") != 0 && strcmp(role, "promoted") != 0 &&
                                 strcmp(role, "unpromoted") != 0)) {
        mu_text_format(text, MU_WEB_READY_TEXT_SIZE,
                       "invalid role; expected started, promoted or unpromoted");
        return MU_WEB_READY_WRONG;
    }
    if (!node && mu_field_is_true(status, "nodes_hidden")) {
        mu_text_format(text, MU_WEB_READY_TEXT_SIZE,
                       "node not found, or hidden by the ACL roles of "
                       "muster-web; give muster-web a role with: read "
                       "xpath:/cib");
        return MU_WEB_READY_NO;
    }
    if (!node) {
        mu_text_format(text, MU_WEB_READY_TEXT_SIZE, "node not found");
        return MU_WEB_READY_UNKNOWN;
    }
    if (!mu_field_is_true(cluster, "quorate")) {
        mu_text_format(text, MU_WEB_READY_TEXT_SIZE, "this partition has no quorum");
        return MU_WEB_READY_NO;
    }
    if (!mu_field_is_true(node, "online") || mu_field_is_true(node, "unclean")) {
        mu_text_format(text, MU_WEB_READY_TEXT_SIZE, "%s is %s", question->node,
                       mu_field_text_or(node, "state", ""));
        return MU_WEB_READY_NO;
    }
    if (!question->resource) {
        bool is_standby = mu_field_is_true(node, "standby");

        mu_text_format(text, MU_WEB_READY_TEXT_SIZE, "%s is %s", question->node,
                       is_standby ? "in standby" : "online");
        return is_standby ? MU_WEB_READY_NO : MU_WEB_READY_YES;
    }
    word = evaluate_resource(json_object_get(status, "resources"), question, role);
    mu_text_format(text, MU_WEB_READY_TEXT_SIZE,
                   word == MU_WEB_READY_UNKNOWN ? "resource not found"
                   : word == MU_WEB_READY_YES   ? "%s is %s on %s"
                                                : "%s is not %s on %s",
                   question->resource, role, question->node);
    return word;
}
