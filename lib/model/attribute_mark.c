/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/attribute_mark.h"

#include <string.h>

#include "base/text.h"
#include "base/value.h"
#include "model/failcount.h"
#include "model/names.h"

const char *
mu_attribute_mark_get_subject(const char *name)
{
    size_t length = strlen(MU_ATTRIBUTE_MARK);

    return name[0] == '#' && strncmp(name, MU_ATTRIBUTE_MARK, length) == 0 ? name + length : NULL;
}

bool
mu_attribute_mark_is_reserved(const char *name)
{
    struct mu_failcount_key key;

    return name[0] == '#' || mu_failcount_parse_name(name, &key) ||
           mu_names_is_among(name,
                             "maintenance resource-discovery-enabled shutdown standby terminate");
}

/* The format is the kind's letter, the delay, and optionally a colon and the set. */
struct mu_attribute_options
mu_attribute_mark_parse(const char *value)
{
    struct mu_attribute_options options = {.kind = MU_ATTRIBUTE_PLAIN};
    char digits[24];
    size_t length;

    if (!value || !*value) {
        return options;
    }
    if (*value == MU_ATTRIBUTE_PRIVATE || *value == MU_ATTRIBUTE_UTILIZATION) {
        options.kind = (enum mu_attribute_kind)value[0];
    }
    length = strspn(++value, "0123456789");
    if (mu_text_format(digits, sizeof(digits), "%.*s", (int)length, value)) {
        options.delay_ms = mu_value_number(digits, 0);
    }
    if (value[length] == ':' && value[length + 1]) {
        options.set = value + length + 1;
    }
    return options;
}

const char *
mu_attribute_mark_format(struct mu_arena *arena, const struct mu_attribute_options *options)
{
    if (options->kind == MU_ATTRIBUTE_PLAIN && options->delay_ms == 0 && !options->set) {
        return NULL;
    }
    return mu_text_make(arena, "%c%lld%s%s", (int)options->kind, (long long)options->delay_ms,
                        options->set ? ":" : "", options->set ? options->set : "");
}

/* A null 'name' matches every mark. The attributes are sorted, so the search ends early. */
static const char *
find_value(const struct mu_status_node *node, const char *name)
{
    for (uint32_t i = 0;
         i < node->attributes_count && (unsigned char)node->attributes[i].name[0] <= '#'; i++) {
        const char *subject = mu_attribute_mark_get_subject(node->attributes[i].name);

        if (subject && (!name || strcmp(subject, name) == 0)) {
            return node->attributes[i].value;
        }
    }
    return NULL;
}

struct mu_attribute_options
mu_attribute_mark_find(const struct mu_status_node *node, const char *name)
{
    struct mu_attribute_options options = mu_attribute_mark_parse(find_value(node, name));

    if (options.kind != MU_ATTRIBUTE_PLAIN && mu_attribute_mark_is_reserved(name)) {
        options.kind = MU_ATTRIBUTE_PLAIN;
    }
    return options;
}

bool
mu_attribute_mark_exists(const struct mu_status_node *node)
{
    return find_value(node, NULL) != NULL;
}

void
mu_attribute_mark_apply(struct mu_arena *arena, struct mu_status_node *node)
{
    const struct mu_status_node all = *node;
    struct mu_pair *plain = mu_arena_new(arena, struct mu_pair, all.attributes_count + 1);
    struct mu_pair *capacities = mu_arena_new(arena, struct mu_pair, all.attributes_count + 1);

    node->attributes = plain;
    node->utilization = capacities;
    node->attributes_count = node->utilization_count = 0;
    for (uint32_t i = 0; i < all.attributes_count; i++) {
        const struct mu_pair *pair = &all.attributes[i];
        enum mu_attribute_kind kind = mu_attribute_mark_find(&all, pair->name).kind;

        if (mu_attribute_mark_get_subject(pair->name) &&
            !mu_attribute_mark_parse(pair->value).set) {
            continue;
        }
        if (kind == MU_ATTRIBUTE_PLAIN) {
            plain[node->attributes_count++] = *pair;
        } else if (kind == MU_ATTRIBUTE_UTILIZATION) {
            capacities[node->utilization_count++] = *pair;
        }
    }
}
