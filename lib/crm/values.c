/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "crm/values.h"

#include <errno.h>
#include <stdint.h>
#include <string.h>

#include "base/text.h"
#include "doc/doc_query.h"
#include "model/device.h"
#include "model/lease.h"

enum { NAMES_COUNT_MAX = 200 };

bool
mu_values_is_known(enum mu_option_scope scope, const char *name)
{
    return mu_option_find(scope, name) != NULL;
}

const char *
mu_values_nearest(enum mu_option_scope scope, const char *name)
{
    const struct mu_option *option = NULL;
    const char *names[NAMES_COUNT_MAX];
    size_t count = 0;

    while ((option = mu_option_next(scope, option)) &&
           count + 2 <= NAMES_COUNT_MAX) {
        names[count++] = option->name;
        if (option->old_name) {
            names[count++] = option->old_name;
        }
    }
    return mu_report_nearest(name, names, count);
}

/* Tells which options stand in 'set'. */
static bool
scope_find(const struct mu_doc_element *set, enum mu_option_scope *ret_scope)
{
    *ret_scope =
        mu_doc_is(set, "cluster_property_set") ? MU_SCOPE_CLUSTER
        : mu_doc_parent(set) && mu_doc_is(mu_doc_parent(set), "op_defaults")
            ? MU_SCOPE_OPERATION
            : MU_SCOPE_RESOURCE;
    return *ret_scope == MU_SCOPE_CLUSTER || mu_doc_is(set, "meta_attributes");
}

struct mu_doc_element *
mu_values_find(struct mu_doc_element *set, const char *name)
{
    struct mu_doc_element *pair =
        mu_doc_first_with(set, "nvpair", "name", name);
    enum mu_option_scope scope;

    if (pair || !scope_find(set, &scope)) {
        return pair;
    }
    for (pair = mu_doc_first(set); pair; pair = mu_doc_next(pair)) {
        const char *other =
            mu_doc_is(pair, "nvpair") ? mu_doc_get(pair, "name") : NULL;

        if (other && mu_option_is_same(scope, name, other)) {
            return pair;
        }
    }
    return NULL;
}

static const char *
type_text(const struct mu_option *option, struct mu_arena *arena)
{
    char *words;

    switch (option->type) {
    case MU_OPTION_TEXT:
        break;
    case MU_OPTION_BOOL:
        return "true or false";
    case MU_OPTION_SCORE:
        return "an integer, INFINITY or -INFINITY";
    case MU_OPTION_COUNT:
        return mu_text_make(arena, "an integer of at least %lld, or INFINITY",
                            (long long)option->min);
    case MU_OPTION_INTEGER:
        return option->min == option->max
                   ? "an integer"
                   : mu_text_make(arena, "an integer of at least %lld",
                                  (long long)option->min);
    case MU_OPTION_DURATION:
        return "a duration such as 20s, 5min or PT5M";
    case MU_OPTION_PERCENT:
        return "a percentage such as 80%";
    case MU_OPTION_WORD:
    case MU_OPTION_QUORUM:
    case MU_OPTION_ROLE:
    case MU_OPTION_ON_FAIL:
        words = mu_arena_strdup(arena, option->words);
        for (char *c = strchr(words, ' '); c; c = strchr(c, ' ')) {
            *c = '|';
        }
        return words;
    }
    return "a different value";
}

static int
value_validate(struct mu_report *report, const struct mu_option *option,
               const char *name, const char *value, const struct mu_word *word)
{
    const char *fault = option->scope == MU_SCOPE_CLUSTER
                            ? mu_lease_validate_property(report->arena, name, value)
                            : NULL;

    if (fault) {
        return mu_report_error(report, MU_CODE_VALUE, word, "%s=%.80s %s", name, value,
                               fault);
    }
    /* "#default" is the same as not to set it. */
    if (strcmp(value, "#default") == 0 ||
        !mu_option_judge(option, value, report->arena)) {
        return 0;
    }
    return mu_report_error(report, MU_CODE_VALUE, word,
                           "invalid value \"%.80s\" for %s: expected %s", value,
                           name, type_text(option, report->arena));
}

static int
value_check(struct mu_report *report, const struct mu_option *option,
            const char *name, const char *value, const struct mu_word *word)
{
    size_t first = report->count;
    int result = value_validate(report, option, name, value, word);

    mu_report_set_name(report, first, name);
    if (result < 0) {
        report->items[first].value = mu_arena_strdup(report->arena, value);
    }
    return result;
}

int
mu_values_check_one(struct mu_report *report, enum mu_option_scope scope,
                    const char *name, const char *value,
                    const struct mu_word *word)
{
    const struct mu_option *option = mu_option_find(scope, name);
    const char *fault;

    if (scope != MU_SCOPE_DEVICE || !option) {
        return option ? value_check(report, option, name, value, word) : 0;
    }
    fault = mu_device_judge(report->arena, name, value);
    if (!fault) {
        return 0;
    }
    (void)mu_report_error(report, MU_CODE_VALUE, word, "%s=%.80s %s", name, value, fault);
    mu_report_set_name(report, report->count - 1, name);
    return -EBADMSG;
}

int
mu_values_check_pair(struct mu_report *report,
                     const struct mu_doc_element *pair,
                     const struct mu_word *word)
{
    const struct mu_doc_element *set = mu_doc_parent(pair);
    const struct mu_doc_element *owner = mu_doc_parent(set);
    const char *name = mu_doc_get(pair, "name");
    const char *value = mu_doc_get(pair, "value");
    enum mu_option_scope scope = MU_SCOPE_DEVICE;

    if (!name || !value ||
        (!mu_doc_is(set, "instance_attributes") && !scope_find(set, &scope))) {
        return 0;
    }
    if (owner && (mu_doc_is(owner, "alert") || mu_doc_is(owner, "recipient"))) {
        if (scope == MU_SCOPE_DEVICE || strcmp(name, "timeout") != 0) {
            return 0;
        }
        scope = MU_SCOPE_OPERATION;
    } else if (owner && mu_doc_is(owner, "op") && scope == MU_SCOPE_RESOURCE) {
        scope = MU_SCOPE_OPERATION;
    }
    return mu_values_check_one(report, scope, name, value, word);
}

static int
alert_check(struct mu_report *report, const struct mu_doc_element *alert)
{
    int result = 0;

    MU_DOC_FOREACH_IN_TREE (one, alert) {
        if (mu_doc_is(one, "nvpair") &&
            mu_values_check_pair(report, one, mu_doc_origin(one, "value")) < 0) {
            result = -EBADMSG;
        }
    }
    return result;
}

static int
part_check(struct mu_report *report, const struct mu_doc_element *part,
           const char *const *names)
{
    size_t count = 0;
    int result = 0;

    while (names[count]) {
        count++;
    }
    for (unsigned i = 0; i < mu_doc_attributes_count(part); i++) {
        const char *name = mu_doc_attribute_name(part, i);
        size_t j = 0;

        while (j < count && strcmp(names[j], name) != 0) {
            j++;
        }
        if (j == count) {
            result = mu_report_error(
                report, MU_CODE_VALUE, mu_doc_origin(part, name),
                "%s has no attribute \"%.80s\"", mu_doc_name(part), name);
            mu_report_suggest(report, name, names, count);
        }
    }
    return result;
}

/* The parts of a bundle take certain attributes only. */
static int
bundle_check(struct mu_report *report, struct mu_doc_element *bundle)
{
    static const struct {
        const char *tag;
        const char *names[9];
    } parts[] = {
        {"docker",
         {"image", "replicas", "replicas-per-host", "promoted-max", "masters",
          "run-command", "network", "options", NULL}},
        {"network",
         {"ip-range-start", "control-port", "host-interface", "host-netmask",
          "add-host", NULL}},
        {"port-mapping", {"id", "port", "internal-port", "range", NULL}},
        {"storage-mapping",
         {"id", "source-dir", "source-dir-root", "target-dir", "options",
          NULL}},
    };
    int result = 0;

    MU_DOC_FOREACH_IN_TREE (element, bundle) {
        const char *tag =
            mu_doc_is(element, "podman") || mu_doc_is(element, "rkt")
                ? "docker"
                : mu_doc_name(element);

        for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]); i++) {
            if (tag && strcmp(parts[i].tag, tag) == 0 &&
                part_check(report, element, parts[i].names) < 0) {
                result = -EBADMSG;
            }
        }
    }
    return result;
}

/* Checks the parameters of a fence device that are not for its agent. */
static int
device_check(struct mu_report *report, const struct mu_doc_element *device)
{
    int result = 0;

    MU_DOC_FOREACH_NAMED (set, device, "instance_attributes") {
        MU_DOC_FOREACH (pair, set) {
            const char *name = mu_doc_get(pair, "name");
            const char *value = name ? mu_doc_get(pair, "value") : NULL;
            const char *fault =
                value ? mu_device_judge(report->arena, name, value) : NULL;

            if (fault && (mu_values_is_known(MU_SCOPE_DEVICE, name) ||
                          strcmp(name, "action") == 0)) {
                result = mu_report_error(report, MU_CODE_VALUE,
                                         mu_doc_origin(pair, "value"),
                                         "%s=%.80s %s", name, value, fault);
            }
        }
    }
    return result;
}

static bool
is_part_of(const struct mu_doc_element *element,
           const struct mu_doc_element *object)
{
    while (element != object && mu_kinds_of(element) == MU_KIND_NONE) {
        element = mu_doc_parent(element);
    }
    return element == object;
}

static int
pair_check(struct mu_report *report, enum mu_option_scope scope,
           const struct mu_doc_element *pair)
{
    const char *name = mu_doc_get(pair, "name");
    const char *value = mu_doc_get(pair, "value");
    const struct mu_option *option = name ? mu_option_find(scope, name) : NULL;

    if (!option || !value) {
        return 0;
    }
    return value_check(report, option, name, value,
                       mu_doc_origin(pair, "value"));
}

int
mu_values_check(struct mu_report *report, enum mu_kind kind,
                struct mu_doc_element *object)
{
    enum mu_option_scope scope = kind == MU_KIND_PROPERTY ? MU_SCOPE_CLUSTER
                                 : kind == MU_KIND_OP_DEFAULTS
                                     ? MU_SCOPE_OPERATION
                                     : MU_SCOPE_RESOURCE;
    bool has_meta = mu_kinds_is_resource(kind) || kind == MU_KIND_TEMPLATE ||
                    mu_kinds_is_options(kind);
    int result = 0;

    if (kind == MU_KIND_BUNDLE) {
        result = bundle_check(report, object);
    }
    if (kind == MU_KIND_ALERT) {
        result = alert_check(report, object);
    }
    if (mu_doc_attribute_equals(object, "class", "stonith")) {
        result = device_check(report, object);
    }
    for (struct mu_doc_element *element = object; element && has_meta;
         element = mu_doc_walk(element, object)) {
        bool is_op = mu_doc_is(element, "op");

        if (!is_part_of(element, object)) {
            continue; /* A member is an object of its own. */
        }
        for (unsigned i = 0; is_op && i < mu_doc_attributes_count(element);
             i++) {
            const char *name = mu_doc_attribute_name(element, i);
            const struct mu_option *option =
                mu_option_find(MU_SCOPE_OPERATION, name);

            if (option && value_check(report, option, name,
                                      mu_doc_attribute_value(element, i),
                                      mu_doc_origin(element, name)) < 0) {
                report->items[report->count - 1].operation =
                    mu_arena_strdup(report->arena, mu_doc_get(element, "name"));
                result = -EBADMSG;
            }
        }
        if (mu_doc_is(element, "nvpair") &&
            (mu_doc_is(mu_doc_parent(element), "meta_attributes") ||
             mu_doc_is(mu_doc_parent(element), "cluster_property_set")) &&
            pair_check(report,
                       mu_doc_is(mu_doc_parent(mu_doc_parent(element)), "op")
                           ? MU_SCOPE_OPERATION
                           : scope,
                       element) < 0) {
            result = -EBADMSG;
        }
    }
    return result;
}

static bool
is_duration(enum mu_option_scope scope, const char *name)
{
    const struct mu_option *option = mu_option_find(scope, name);

    return option && option->type == MU_OPTION_DURATION;
}

static bool
holds_duration(const char *tag, const char *name)
{
    if (strcmp(tag, "cluster_property_set") == 0) {
        return is_duration(MU_SCOPE_CLUSTER, name);
    }
    if (strcmp(tag, "instance_attributes") == 0) {
        return is_duration(MU_SCOPE_DEVICE, name);
    }
    return (strcmp(tag, "op") == 0 || strcmp(tag, "meta_attributes") == 0) &&
           (is_duration(MU_SCOPE_OPERATION, name) ||
            is_duration(MU_SCOPE_RESOURCE, name));
}

/* Returns 'value' as one number and a unit; 'value' itself if it has that form
 * or is no duration. Pacemaker reads ISO 8601 in a few places only, and uses
 * the default elsewhere. */
static const char *
duration_convert(struct mu_arena *arena, const char *value)
{
    static const struct {
        const char *name;
        int64_t ms;
    } units[] = {{"h", 3600000}, {"min", 60000}, {"s", 1000}, {"ms", 1}};
    size_t i = 0;
    int64_t ms;

    if ((!strpbrk(value, "Pp") && mu_text_parse_duration(value, &ms) == 0) ||
        mu_text_parse_user_duration(value, &ms) < 0) {
        return value;
    }
    if (ms == 0) {
        return "0s";
    }
    while (ms % units[i].ms != 0) {
        i++;
    }
    return mu_text_make(arena, "%lld%s", (long long)(ms / units[i].ms),
                        units[i].name);
}

/* The same for each duration in a list such as "node1:1m30s;node2:0". */
static const char *
map_convert(struct mu_arena *arena, const char *map)
{
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, arena);
    for (const char *at = map; *at;) {
        size_t head = strcspn(at, ":=");
        size_t length;

        head += at[head] != '\0';
        length = strcspn(at + head, "; \t\n");
        mu_text_buffer_add(
            &text, "%.*s%s", (int)head, at,
            duration_convert(arena, mu_arena_strndup(arena, at + head, length)));
        at += head + length;
    }
    return strcmp(text.data, map) == 0 ? map : text.data;
}

const char *
mu_values_convert(struct mu_arena *arena, const char *tag, const char *name,
                  const char *value)
{
    if (!name || !value || !holds_duration(tag, name)) {
        return value;
    }
    /* Pacemaker reads an ISO 8601 interval, and ids are derived from it. */
    if (strcmp(name, "interval") == 0 && *value == 'P') {
        return value;
    }
    return strcmp(tag, "instance_attributes") == 0 && strpbrk(value, ":=")
               ? map_convert(arena, value)
               : duration_convert(arena, value);
}

size_t
mu_values_convert_all(struct mu_arena *arena, struct mu_doc_element *object)
{
    size_t count = 0;

    MU_DOC_FOREACH_IN_TREE (element, object) {
        bool is_pair = element != object && mu_doc_is(element, "nvpair");
        bool is_op = mu_doc_is(element, "op");

        for (unsigned i = 0;
             (is_pair || is_op) && i < mu_doc_attributes_count(element); i++) {
            const char *key = mu_doc_attribute_name(element, i);
            const char *value = mu_doc_attribute_value(element, i);
            const char *stored = value;

            if (is_op) {
                stored = mu_values_convert(arena, "op", key, value);
            } else if (strcmp(key, "value") == 0) {
                stored = mu_values_convert(arena,
                                           mu_doc_name(mu_doc_parent(element)),
                                           mu_doc_get(element, "name"), value);
            }
            if (stored != value) {
                mu_doc_set(element, key, stored);
                count++;
            }
        }
    }
    return count;
}

static bool
property_downgrade(struct mu_doc_element *pair)
{
    const char *name = mu_doc_get(pair, "name");
    const struct mu_option *option =
        name ? mu_option_find(MU_SCOPE_CLUSTER, name) : NULL;

    if (!option || strcmp(name, option->name) != 0) {
        return false;
    }
    if (option->type == MU_OPTION_QUORUM &&
        mu_text_equal_or_null(mu_doc_get(pair, "value"), "fence")) {
        mu_doc_set(pair, "value", "suicide");
        return true;
    }
    /* An option without effect must not gain one. And Pacemaker exits if
     * stonith-watchdog-timeout is set and sbd is not running. */
    if (!option->old_name || !mu_option_is_obeyed(option) ||
        strcmp(name, "fencing-watchdog-timeout") == 0) {
        return false;
    }
    mu_doc_set(pair, "name", option->old_name);
    return true;
}

size_t
mu_values_downgrade(struct mu_doc_element *configuration)
{
    struct mu_doc_element *section =
        mu_doc_first_named(configuration, "crm_config");
    size_t count = 0;

    MU_DOC_FOREACH_IN_TREE (element, section) {
        if (mu_doc_is(element, "nvpair") && property_downgrade(element)) {
            count++;
        }
    }
    return count;
}
