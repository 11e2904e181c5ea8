/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/node_query.h"

#include <errno.h>
#include <inttypes.h>
#include <string.h>

#include "base/panic.h"
#include "base/text.h"

static const struct row {
    const char *name;
    enum mu_node_query_argument argument;
    enum mu_node_query_permission permission;
    const char *description;
} rows[] = {
#define QUERY(type, handler, name, argument, permission, description) \
    {name, MU_NODE_ARGUMENT_##argument, MU_NODE_PERMISSION_##permission, description},
#include "api/node_query.def"
#undef QUERY
};

/* Each take function consumes a space and one value, and returns the rest of the string.
 * It returns null if the value is missing or invalid, or if 'at' is null. */

static const char *
parse_number(const char *at, uint64_t *ret_number)
{
    uint64_t number = 0;

    if (!at || at[0] != ' ' || at[1] < '0' || at[1] > '9') {
        return NULL;
    }
    for (at++; *at >= '0' && *at <= '9'; at++) {
        unsigned digit = (unsigned)(*at - '0');

        if (number > (UINT64_MAX - digit) / 10) {
            return NULL;
        }
        number = number * 10 + digit;
    }
    *ret_number = number;
    return at;
}

static const char *
parse_node_name(const char *at, const char *delimiters, char node[MU_NAME_SIZE_MAX])
{
    size_t length = at && at[0] == ' ' ? strcspn(at + 1, delimiters) : 0;

    if (length == 0 || length >= MU_NAME_SIZE_MAX) {
        return NULL;
    }
    memcpy(node, at + 1, length);
    node[length] = '\0';
    return at + 1 + length;
}

static const char *
parse_trailing_text(const char *at, const char **ret_text)
{
    if (!at || at[0] != ' ') {
        return NULL;
    }
    *ret_text = at + 1;
    return at + strlen(at);
}

static const char *
parse_argument(const char *at, enum mu_node_query_argument argument, struct mu_node_query *query)
{
    switch (argument) {
    case MU_NODE_ARGUMENT_NONE:
        return at;
    case MU_NODE_ARGUMENT_TEXT:
        return parse_trailing_text(at, &query->text);
    case MU_NODE_ARGUMENT_NODE_TEXT:
        return parse_trailing_text(parse_node_name(at, " ", query->node), &query->text);
    case MU_NODE_ARGUMENT_RUN:
        at = parse_number(parse_number(at, &query->run), &query->offset);
        return parse_node_name(at, "", query->node);
    }
    mu_unreachable();
}

int
mu_node_query_parse(const char *wire, struct mu_node_query *ret_query, struct mu_errbuf *err)
{
    char shown[64];

    wire = wire ? wire : "";
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct mu_node_query query = {.type = (enum mu_node_query_type)i};
        size_t length = strlen(rows[i].name);
        const char *rest = strncmp(wire, rows[i].name, length) == 0
                               ? parse_argument(wire + length, rows[i].argument, &query)
                               : NULL;

        if (rest && *rest == '\0') {
            *ret_query = query;
            return 0;
        }
    }
    mu_text_clean_to(shown, sizeof(shown), wire, MU_TEXT_LINE);
    mu_errbuf_set(err,
                  "permission denied: node query \"%s\" is unknown or has an "
                  "invalid argument; to check that all nodes run the same "
                  "version, run \"muster version\"",
                  shown);
    return -EACCES;
}

const char *
mu_node_query_format(const struct mu_node_query *query, struct mu_arena *arena)
{
    const struct row *row = &rows[query->type];

    switch (row->argument) {
    case MU_NODE_ARGUMENT_NONE:
        return row->name[0] ? row->name : NULL;
    case MU_NODE_ARGUMENT_TEXT:
        return mu_text_make(arena, "%s %s", row->name, query->text);
    case MU_NODE_ARGUMENT_NODE_TEXT:
        return mu_text_make(arena, "%s %s %s", row->name, query->node, query->text);
    case MU_NODE_ARGUMENT_RUN:
        return mu_text_make(arena, "%s %" PRIu64 " %" PRIu64 " %s", row->name, query->run,
                            query->offset, query->node);
    }
    mu_unreachable();
}

const char *
mu_node_query_name(enum mu_node_query_type type)
{
    return rows[type].name;
}

const char *
mu_node_query_describe(enum mu_node_query_type type)
{
    return rows[type].description;
}

enum mu_node_query_permission
mu_node_query_permission(const char *wire)
{
    struct mu_node_query query;
    struct mu_errbuf err;

    return mu_node_query_parse(wire, &query, &err) < 0 ? MU_NODE_PERMISSION_DENIED
                                                       : rows[query.type].permission;
}

bool
mu_node_query_targets_node(const struct mu_node_query *query, const char *node)
{
    return query->node[0] == '\0' || strcmp(query->node, node) == 0;
}

bool
mu_node_query_reaches_remotes(const struct mu_node_query *query)
{
    return query->type == MU_NODE_QUERY_HOST_INFO || query->type == MU_NODE_QUERY_JOB_OUTPUT ||
           query->type == MU_NODE_QUERY_DISMISS || query->type == MU_NODE_QUERY_DISMISS_ALL ||
           query->type == MU_NODE_QUERY_LOGS || query->type == MU_NODE_QUERY_DRILL ||
           query->type == MU_NODE_QUERY_WATCHDOG_TEST || query->type == MU_NODE_QUERY_REMOTE_KEY;
}
