/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Determines which units belong to a protected service, and their order. */

#include "base/array.h"
#include "drill/json.h"
#include "drill/takeover.h"
#include "model/names.h"

const json_t *
mu_takeover_get_facts(const struct mu_takeover_unit *unit, const struct mu_takeover_node *node)
{
    return node ? json_object_get(unit->facts, node->name) : NULL;
}

bool
mu_takeover_is_running(const struct mu_takeover_unit *unit, const struct mu_takeover_node *node)
{
    return mu_names_is_among(mu_drill_get_text(mu_takeover_get_facts(unit, node), "ActiveState"),
                             "active reloading refreshing");
}

bool
mu_takeover_is_enabled(const struct mu_takeover_unit *unit, const struct mu_takeover_node *node)
{
    return mu_field_is_true(mu_takeover_get_facts(unit, node), "enabled");
}

bool
mu_takeover_runs_any_unit(const struct mu_takeover *takeover, const struct mu_takeover_node *node)
{
    return MU_ANY(unit, takeover->units.items, takeover->units.count,
                  mu_takeover_is_running(unit, node));
}

static bool
has_suffix(const char *name, const char *suffixes)
{
    const char *dot = strrchr(name, '.');

    return dot && mu_names_is_among(dot, suffixes);
}

bool
mu_takeover_is_trigger(const char *name)
{
    return has_suffix(name, ".socket .timer .path");
}

struct mu_takeover_unit *
mu_takeover_find_unit(const struct mu_takeover *takeover, const char *name)
{
    return MU_FIND(unit, takeover->units.items, takeover->units.count,
                   mu_text_equal(unit->name, name));
}

void
mu_takeover_request_unit(struct mu_takeover *takeover, const char *name)
{
    struct mu_takeover_unit *unit = mu_takeover_find_unit(takeover, name);

    if (!unit) {
        unit = mu_vec_add(takeover->arena, &takeover->units);
        *unit = (struct mu_takeover_unit){.name = name, .is_new = true};
    }
    unit->is_requested = true;
}

void
mu_takeover_add_companions(struct mu_takeover *takeover, size_t index)
{
    const struct mu_takeover_unit unit = takeover->units.items[index];
    const bool is_socket = has_suffix(unit.name, ".socket");

    for (size_t i = 0; unit.is_new && i < takeover->nodes.count; i++) {
        const json_t *facts = mu_takeover_get_facts(&unit, &takeover->nodes.items[i]);
        const char *service = mu_drill_get_text(facts, "Triggers");
        char *names = mu_text_make(
            takeover->arena, "%s %s %s", mu_drill_get_text(facts, "TriggeredBy"),
            mu_drill_get_text(facts, "ConsistsOf"), mu_drill_get_text(facts, "BoundBy"));

        /* With Accept=yes, each connection has an instance of its own. */
        if (is_socket && *service && mu_drill_field_equals(facts, "Accept", "no")) {
            mu_takeover_request_unit(takeover, service);
        }
        for (const char *name; (name = strsep(&names, " "));) {
            if (mu_takeover_is_trigger(name)) {
                mu_takeover_request_unit(takeover, name);
            }
        }
    }
}

/* Returns whether a property of the unit includes 'value' on any node. */
static bool
has_value(const struct mu_takeover *takeover, const struct mu_takeover_unit *unit,
          const char *property, const char *value)
{
    return MU_ANY(
        node, takeover->nodes.items, takeover->nodes.count,
        mu_names_is_among(value, mu_drill_get_text(mu_takeover_get_facts(unit, node), property)));
}

static bool
is_used(const struct mu_takeover *takeover, const struct mu_takeover_unit *unit)
{
    return !unit->is_new || !mu_takeover_is_trigger(unit->name) ||
           MU_ANY(node, takeover->nodes.items, takeover->nodes.count,
                  mu_takeover_is_running(unit, node) || mu_takeover_is_enabled(unit, node));
}

/* A job exits when it is done, which the cluster would treat as a failure. A timer's service can be
 * of any type, and is a job unless it also starts at boot. */
static bool
is_job(const struct mu_takeover *takeover, const struct mu_takeover_unit *unit)
{
    const bool is_oneshot = has_value(takeover, unit, "Type", "oneshot");
    const bool is_enabled = MU_ANY(node, takeover->nodes.items, takeover->nodes.count,
                                   mu_takeover_is_enabled(unit, node));

    return unit->is_new && !has_value(takeover, unit, "RemainAfterExit", "yes") &&
           MU_ANY(trigger, takeover->units.items, takeover->units.count,
                  has_value(takeover, unit, "TriggeredBy", trigger->name) &&
                      (is_oneshot || (!is_enabled && !has_suffix(trigger->name, ".socket"))));
}

static bool
is_only_tied(const struct mu_takeover *takeover, const char *name)
{
    return mu_takeover_is_trigger(name) &&
           !MU_ANY(unit, takeover->units.items, takeover->units.count,
                   has_value(takeover, unit, "TriggeredBy", name));
}

void
mu_takeover_prune_units(struct mu_takeover *takeover, size_t named_count)
{
    struct mu_takeover_unit *units = takeover->units.items;

    for (size_t i = named_count; i < takeover->units.count; i++) {
        units[i].is_optional = is_only_tied(takeover, units[i].name);
    }
    MU_KEEP_IF(unit, units, takeover->units.count,
               unit < units + named_count || is_used(takeover, unit));
    MU_KEEP_IF(unit, units, takeover->units.count, !is_job(takeover, unit));
    takeover->is_unit_new = MU_ANY(unit, units, takeover->units.count, unit->is_new);
}

static bool
has_foreign_starter(const struct mu_takeover *takeover, const json_t *facts)
{
    char *starters = mu_arena_strdup(takeover->arena, mu_drill_get_text(facts, "starter"));

    for (const char *name; (name = strsep(&starters, " ")) && *name;) {
        if (!mu_takeover_find_unit(takeover, name)) {
            return true;
        }
    }
    return false;
}

/* Returns why an optional unit cannot follow the service on 'node', or null. */
static const char *
obstacle_find(const struct mu_takeover *takeover, const struct mu_takeover_unit *unit,
              const struct mu_takeover_node *node)
{
    const struct mu_takeover_unit *service = mu_takeover_find_checked_unit(takeover);
    const json_t *facts = mu_takeover_get_facts(unit, node);
    const bool may_hold = node == takeover->holder || mu_takeover_has_address(node) ||
                          mu_takeover_is_running(service, node);

    if (!mu_drill_field_equals(mu_takeover_get_facts(service, node), "LoadState", "loaded")) {
        return NULL;
    }
    if (!mu_drill_field_equals(facts, "LoadState", "loaded") ||
        mu_drill_field_equals(facts, "Transient", "yes")) {
        return "has no usable unit file";
    }
    if (mu_drill_field_equals(facts, "RefuseManualStart", "yes") ||
        mu_drill_field_equals(facts, "RefuseManualStop", "yes")) {
        return "refuses a manual start or stop";
    }
    if ((node->is_remote || !mu_field_is_true(facts, "can_be_exclusive")) &&
        has_foreign_starter(takeover, facts)) {
        return "is started by another unit";
    }
    if (may_hold && !mu_takeover_is_running(unit, node) &&
        has_value(takeover, unit, "ActiveState", "active")) {
        return "runs elsewhere, but not";
    }
    return NULL;
}

bool
mu_takeover_admit_unit(struct mu_takeover *takeover, const struct mu_takeover_unit *unit,
                       bool is_claimed)
{
    const char *cause = is_claimed ? "conflicts with another resource" : NULL;

    if (!unit->is_optional) {
        return true;
    }
    for (size_t i = 0; !cause && i < takeover->nodes.count; i++) {
        const struct mu_takeover_node *node = &takeover->nodes.items[i];
        const char *obstacle = obstacle_find(takeover, unit, node);

        if (obstacle) {
            cause = mu_text_make(takeover->arena, "%s on node \"%s\"", obstacle, node->name);
        }
    }
    if (cause) {
        mu_takeover_add_finding(
            takeover, MU_TAKEOVER_WARNING, "unit",
            "omitting the related unit \"%s\", which %s; to add it, correct that and specify it too",
            unit->name, cause);
    }
    return !cause;
}

/* systemd knows only the dependencies of loaded units, so the chain is followed from both ends. */
static bool
precedes_indirectly(const struct mu_takeover *takeover, const struct mu_takeover_unit *first,
                    const struct mu_takeover_unit *then)
{
    for (size_t i = 0; first != then && i < takeover->nodes.count; i++) {
        const struct mu_takeover_node *node = &takeover->nodes.items[i];
        const char *earlier = mu_drill_get_text(mu_takeover_get_facts(then, node), "earlier");
        char *later = mu_arena_strdup(
            takeover->arena, mu_drill_get_text(mu_takeover_get_facts(first, node), "later"));

        for (const char *name; (name = strsep(&later, " ")) && *name;) {
            if (mu_names_is_among(name, earlier)) {
                return true;
            }
        }
    }
    return false;
}

static bool
must_precede(const struct mu_takeover *takeover, const struct mu_takeover_unit *first,
             const struct mu_takeover_unit *then)
{
    if (!first->is_new && !then->is_new) {
        return first < then;
    }
    /* A job usually needs the services, and a timer must not start one that is being stopped. */
    if (has_suffix(first->name, ".timer .path") != has_suffix(then->name, ".timer .path")) {
        return has_suffix(then->name, ".timer .path");
    }
    return has_value(takeover, first, "Before", then->name) ||
           has_value(takeover, then, "After", first->name) ||
           precedes_indirectly(takeover, first, then);
}

static const struct mu_takeover_unit *
predecessor_find(const struct mu_takeover *takeover, const struct mu_takeover_unit *units,
                 size_t count, size_t index)
{
    return MU_FIND(unit, units, count, must_precede(takeover, unit, &units[index]));
}

/* Returns the first unit, or what it waits for, so that no unrelated unit overtakes it. In a cycle,
 * the order of the arguments decides. */
static size_t
first_find(const struct mu_takeover *takeover, const struct mu_takeover_unit *units, size_t count)
{
    size_t index = 0;

    for (size_t step = 0; step < count; step++) {
        const struct mu_takeover_unit *earlier = predecessor_find(takeover, units, count, index);

        if (!earlier) {
            return index;
        }
        index = (size_t)(earlier - units);
    }
    return 0;
}

void
mu_takeover_sort_units(struct mu_takeover *takeover)
{
    struct mu_takeover_unit *rest = takeover->units.items;

    for (size_t count = takeover->units.count; count > 1; count--, rest++) {
        const size_t index = first_find(takeover, rest, count);
        const struct mu_takeover_unit next = rest[index];

        memmove(rest + 1, rest, index * sizeof(*rest));
        *rest = next;
    }
}

const struct mu_takeover_unit *
mu_takeover_find_checked_unit(const struct mu_takeover *takeover)
{
    const struct mu_takeover_unit *last = NULL;

    mu_takeover_foreach_unit(unit, takeover)
    {
        if (!last || !mu_takeover_is_trigger(unit->name)) {
            last = unit;
        }
    }
    return last;
}

int64_t
mu_takeover_find_longest_ms(const struct mu_takeover_unit *unit, const char *name)
{
    int64_t longest_ms = 0;
    const char *node;
    json_t *facts;

    json_object_foreach(unit->facts, node, facts)
    {
        int64_t ms = mu_field_number(facts, name);

        longest_ms = ms > longest_ms ? ms : longest_ms;
    }
    return longest_ms;
}
