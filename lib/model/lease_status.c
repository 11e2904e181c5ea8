/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The codec of the "#lease" attributes. Release 0.3 reads and sends them, so their format is fixed:
 * "STATE OUTAGE_MS WAIT_MS" for the state, and in lists one "NAME" or "NAME: CAUSE" per line. */
#include <inttypes.h>
#include <string.h>

#include "base/text.h"
#include "base/vec.h"
#include "model/lease.h"

enum field { PROBLEM, MISSING, LINKS, WATCHDOG, RESET, TEST, TIMING, DISKS, SBD, STATE, END };

static const char *const attribute_names[END] = {
    [PROBLEM] = "#lease-problem",
    [MISSING] = "#lease-missing",
    [LINKS] = "#lease-silent-links",
    [WATCHDOG] = "#lease-watchdog",
    [RESET] = "#lease-reset",
    [TEST] = "#lease-test",
    [TIMING] = "#lease-timing",
    [DISKS] = "#lease-disks",
    [SBD] = "#lease-sbd",
    [STATE] = "#lease",
};

/* What readers wait for comes last, so that its explanation is there before it. */
static const enum field selections[][MU_LEASE_ATTRIBUTES_MAX + 1] = {
    [MU_LEASE_FIELDS_ALL] = {PROBLEM, MISSING, LINKS, WATCHDOG, RESET, TEST, TIMING, DISKS, SBD,
                             STATE, END},
    [MU_LEASE_FIELDS_STATE] = {PROBLEM, STATE, END},
    [MU_LEASE_FIELDS_WATCHDOG] = {WATCHDOG, TIMING, TEST, END},
};

static const char *const state_names[] = {
    [MU_LEASE_UNKNOWN] = "unknown", [MU_LEASE_UNARMED] = "unarmed",
    [MU_LEASE_LAPSED] = "no-lease", [MU_LEASE_DEGRADED] = "degraded",
    [MU_LEASE_ARMED] = "armed",
};

static void
read_values(const struct mu_status_node *node, const char *fallback, const char *values[END])
{
    for (unsigned k = 0; k < END; k++) {
        values[k] = fallback;
    }
    for (uint32_t i = node->attributes_count; i > 0; i--) {
        const struct mu_pair *one = &node->attributes[i - 1];

        for (unsigned k = 0; k < END && *one->name == '#' && one->value; k++) {
            if (strcmp(one->name, attribute_names[k]) == 0) {
                values[k] = one->value;
                break;
            }
        }
    }
}

/* Reads the next number at '*at'; 0 if there is none, or if it is absurd. */
static int64_t
next_number_read(const char **at)
{
    const char *text = *at + strspn(*at, " ");
    size_t length = strcspn(text, " ");
    char copy[16];
    int64_t number;

    *at = text + length;
    return length > 0 && mu_text_format(copy, sizeof(copy), "%.*s", (int)length, text) &&
                   mu_text_parse_int64(copy, &number) == 0 && number > 0 && number <= INT32_MAX
               ? number
               : 0;
}

struct mu_lease_status
mu_lease_read_status(const struct mu_status_node *node)
{
    struct mu_lease_status status;
    const char *values[END];
    size_t length;

    read_values(node, "", values);
    status = (struct mu_lease_status){.problem = values[PROBLEM],
                                      .missing = {values[MISSING]},
                                      .silent_links = {values[LINKS]},
                                      .disks = {values[DISKS]},
                                      .watchdog = values[WATCHDOG],
                                      .timing = mu_guard_parse_timing(values[TIMING]),
                                      .last_reset = values[RESET],
                                      .last_test = values[TEST],
                                      .is_left_to_sbd = *values[SBD] != '\0'};
    length = strcspn(values[STATE], " ");
    for (unsigned i = 0; i <= MU_LEASE_ARMED; i++) {
        if (strlen(state_names[i]) == length &&
            strncmp(values[STATE], state_names[i], length) == 0) {
            status.state = (enum mu_lease_state)i;
        }
    }
    values[STATE] += length;
    status.outage_ms = next_number_read(&values[STATE]);
    status.wait_ms = next_number_read(&values[STATE]);
    return status;
}

bool
mu_lease_has_status(const struct mu_status_node *node)
{
    const char *values[END];

    read_values(node, NULL, values);
    return values[STATE];
}

struct mu_lease_attributes
mu_lease_encode_changes(struct mu_arena *arena, const struct mu_lease_status *status,
                        enum mu_lease_fields fields, const struct mu_status_node *node)
{
    const bool is_deleted = fields == MU_LEASE_FIELDS_ALL && status->state == MU_LEASE_UNKNOWN;
    const char *const wanted[END] = {
        [PROBLEM] = status->problem,
        [MISSING] = status->missing.encoded,
        [LINKS] = status->silent_links.encoded,
        [WATCHDOG] = status->watchdog,
        [RESET] = status->last_reset,
        [TEST] = status->last_test,
        [TIMING] = mu_guard_watchdog_timing_name(status->timing),
        [DISKS] = status->disks.encoded,
        [SBD] = status->is_left_to_sbd ? "true" : NULL,
        [STATE] = mu_text_make(arena, "%s %" PRId64 " %" PRId64, state_names[status->state],
                               status->outage_ms, status->wait_ms),
    };
    struct mu_lease_attributes changes = {0};
    const char *values[END];

    read_values(node, NULL, values);
    for (const enum field *field = selections[fields]; *field != END; field++) {
        const char *value =
            !is_deleted && wanted[*field] && *wanted[*field] ? wanted[*field] : NULL;

        if (!mu_text_equal_or_null(value, values[*field])) {
            changes.items[changes.count++] = (struct mu_pair){attribute_names[*field], value};
        }
    }
    return changes;
}

const char *
mu_lease_state_name(enum mu_lease_state state)
{
    return state_names[state];
}

bool
mu_lease_has_entries(struct mu_lease_list list)
{
    return list.encoded && *list.encoded;
}

struct mu_lease_list
mu_lease_append_entry(struct mu_arena *arena, struct mu_lease_list list, const char *name)
{
    list.encoded =
        mu_lease_has_entries(list) ? mu_text_make(arena, "%s\n%s", list.encoded, name) : name;
    return list;
}

struct mu_absences
mu_lease_decode_list(struct mu_arena *arena, struct mu_lease_list list)
{
    const char *rest = list.encoded ? list.encoded : "";
    MU_VEC(struct mu_absence) entries = {0};

    while (*(rest += strspn(rest, "\n"))) {
        const char *line = mu_arena_strndup(arena, rest, strcspn(rest, "\n"));
        const char *colon = strstr(line, ": ");
        const char *cause = colon ? colon + 2 : "";
        const char *name = colon ? mu_arena_strndup(arena, line, (size_t)(colon - line)) : line;

        *mu_vec_add(arena, &entries) = (struct mu_absence){line, name, cause};
        rest += strlen(line);
    }
    return (struct mu_absences){entries.items, (uint32_t)entries.count};
}

const struct mu_absence *
mu_lease_find_entry(struct mu_absences absences, const char *name)
{
    for (uint32_t i = 0; i < absences.count; i++) {
        if (strcmp(absences.items[i].name, name) == 0) {
            return &absences.items[i];
        }
    }
    return NULL;
}
