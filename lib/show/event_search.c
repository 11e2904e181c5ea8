/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "show/event_search.h"

#include <errno.h>
#include <string.h>

#include "base/field.h"
#include "base/text.h"
#include "base/time.h"
#include "model/names.h"
#include "show/name_list.h"
#include "show/notes.h"

enum { LIMIT_DEFAULT = 100, TEXT_LENGTH_MAX = 256, LIST_LENGTH_MAX = 8192, KIND_SIZE = 32 };

static const char KINDS[] = "balance begin configuration coordinator drill fencing job lease node "
                            "plan procedure resilience result update view";

/* An empty filter is no filter. */
static int
filter_read(const json_t *request, const char *key, size_t length_max, const char **ret_text,
            struct mu_errbuf *err)
{
    const char *text = mu_field_text(request, key);

    if (text && strlen(text) > length_max) {
        mu_errbuf_set(err, "invalid value for \"%s\": expected at most %zu bytes", key, length_max);
        return -EINVAL;
    }
    *ret_text = text && *text ? text : NULL;
    return 0;
}

static int
time_read(const json_t *request, const char *key, int64_t *ret_ms, struct mu_errbuf *err)
{
    const char *text = mu_field_text(request, key);

    if (text && mu_time_parse(text, ret_ms) < 0) {
        mu_errbuf_set(err, "invalid value for \"%s\": expected a time such as 2026-11-22T09:00:00Z",
                      key);
        return -EINVAL;
    }
    return 0;
}

static int
kinds_check(const char *list, struct mu_errbuf *err)
{
    while (list && *list) {
        size_t length = strcspn(list, ",");
        char kind[KIND_SIZE];

        if (!mu_text_format(kind, sizeof(kind), "%.*s", (int)length, list) ||
            !mu_names_is_among(kind, KINDS)) {
            char shown[KIND_SIZE];

            mu_text_clean_to(shown, sizeof(shown), kind, MU_TEXT_LINE);
            mu_errbuf_set(err, "unknown kind of event \"%s\"; expected one of: %s", shown, KINDS);
            return -EINVAL;
        }
        list += length + (list[length] == ',');
    }
    return 0;
}

int
mu_event_search_parse_request(const json_t *request, struct mu_event_search *ret_search,
                              struct mu_errbuf *err)
{
    const json_t *limit = json_object_get(request, "limit");
    const json_t *before = json_object_get(request, "before");
    struct mu_event_search search = {
        .limit = json_is_integer(limit) ? (size_t)json_integer_value(limit) : LIMIT_DEFAULT,
        .before = json_is_integer(before) ? json_integer_value(before) : INT64_MAX,
        .since_ms = INT64_MIN,
        .until_ms = INT64_MAX,
        .skips_routine = json_is_false(json_object_get(request, "routine"))};

    if (json_is_integer(limit) && json_integer_value(limit) < 1) {
        mu_errbuf_set(err, "\"limit\" must be at least 1");
        return -EINVAL;
    }
    if (filter_read(request, "text", TEXT_LENGTH_MAX, &search.text, err) < 0 ||
        filter_read(request, "chain", TEXT_LENGTH_MAX, &search.chain, err) < 0 ||
        filter_read(request, "kinds", TEXT_LENGTH_MAX, &search.kinds, err) < 0 ||
        filter_read(request, "node", LIST_LENGTH_MAX, &search.nodes, err) < 0 ||
        filter_read(request, "resource", LIST_LENGTH_MAX, &search.resources, err) < 0 ||
        time_read(request, "since", &search.since_ms, err) < 0 ||
        time_read(request, "until", &search.until_ms, err) < 0 ||
        kinds_check(search.kinds, err) < 0) {
        return -EINVAL;
    }
    *ret_search = search;
    return 0;
}

/* An instance "ID:N" is also listed by its ID. */
static bool
is_listed(const char *list, const char *name)
{
    return !list || (name && (mu_name_list_has(list, name, strlen(name)) ||
                              mu_name_list_has(list, name, strcspn(name, ":"))));
}

static bool
is_routine(const json_t *event)
{
    const json_t *operation = json_object_get(event, "operation");
    const char *kind = mu_field_text(event, "kind");
    const char *task = mu_field_text(operation, "task");

    return (kind && mu_names_is_among(kind, "begin plan")) ||
           (task && mu_names_is_among(task, "monitor notify") && mu_field_is_true(operation, "ok"));
}

static bool
is_in_period(const struct mu_event_search *search, const json_t *event)
{
    int64_t at_ms;

    return (search->since_ms == INT64_MIN && search->until_ms == INT64_MAX) ||
           (mu_time_parse(mu_field_text(event, "at"), &at_ms) == 0 && at_ms >= search->since_ms &&
            at_ms <= search->until_ms);
}

static void
lower_copy(char *to, size_t size, const char *from)
{
    size_t i = 0;

    for (; i + 1 < size && from[i]; i++) {
        to[i] = (char)(from[i] >= 'A' && from[i] <= 'Z' ? from[i] - 'A' + 'a' : from[i]);
    }
    to[i] = '\0';
}

static bool
contains_search_terms(const json_t *event, const char *terms, const struct mu_acl_view *view)
{
    json_t *readable = mu_acl_view_redact_event_text(view, event);
    char line[MU_NOTES_LINE_SIZE];
    char wanted[TEXT_LENGTH_MAX + 1];

    lower_copy(line, sizeof(line), readable ? json_string_value(readable) : "");
    lower_copy(wanted, sizeof(wanted), terms);
    json_decref(readable);
    for (const char *term = wanted; *term; term += strspn(term, " ")) {
        size_t length = strcspn(term, " ");

        if (length > 0 && !memmem(line, strlen(line), term, length)) {
            return false;
        }
        term += length;
    }
    return true;
}

static bool
is_visible(const json_t *event, const struct mu_acl_view *view)
{
    return !view || !mu_acl_view_is_item_hidden(view, event);
}

static bool
is_match(const struct mu_event_search *search, const json_t *event, const struct mu_acl_view *view)
{
    return is_visible(event, view) && !(search->skips_routine && is_routine(event)) &&
           is_listed(search->kinds, mu_field_text(event, "kind")) &&
           is_listed(search->nodes, mu_field_text(event, "node")) &&
           is_listed(search->resources, mu_field_text(event, "resource")) &&
           (!search->chain ||
            mu_text_equal_or_null(search->chain, mu_field_text(event, "chain"))) &&
           is_in_period(search, event) &&
           (!search->text || contains_search_terms(event, search->text, view));
}

json_t *
mu_event_search_run(const struct mu_event_search *search, const struct mu_note_log *events,
                    const struct mu_acl_view *view)
{
    json_t *page = json_array();
    json_t *next = NULL;
    const char *oldest = NULL;

    for (uint32_t i = events->count; i > 0 && !next; i--) {
        json_auto_t *event =
            events->entries[i - 1].number < search->before ? mu_note_log_read(events, i - 1) : NULL;

        if (!event || !is_match(search, event, view)) {
            continue;
        }
        if (json_array_size(page) < search->limit) {
            (void)json_array_insert(page, 0, event);
        } else {
            next = json_object_get(json_array_get(page, 0), "number");
        }
    }
    for (uint32_t i = 0; i < events->count && !oldest; i++) {
        json_auto_t *event = mu_note_log_read(events, i);

        oldest = is_visible(event, view) ? events->entries[i].at : NULL;
    }
    return json_pack("{s:o, s:O?, s:s?}", "notes", page, "next", next, "oldest", oldest);
}
