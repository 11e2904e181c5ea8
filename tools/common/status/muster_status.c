/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/status/muster_status.h"

#include <string.h>

#include "base/index.h"
#include "base/name_ranges.h"
#include "base/steps.h"
#include "base/time.h"
#include "base/vec.h"
#include "show/fence_event.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/table.h"
#include "tools/common/status/load_text.h"
#include "tools/common/status/override_text.h"
#include "tools/common/status/self_fencing_text.h"
#include "tools/common/status/status_cause.h"
#include "tools/common/status/status_fold.h"

enum {
    NODES_SHOWN_MAX = 4,    /* More are counted. */
    REPLICAS_SHOWN_MAX = 6, /* Of a healthy bundle with more, none is listed. */
    SUBJECTS_NAMED_MAX = 4, /* Likewise, of those that share a problem. */
    ROWS_UNFOLDED_MAX = 14, /* More healthy resources are folded by node. */
    FENCING_NEWS_MS = 86400000, /* So long a node that is back shows it. */
    SAME_MOMENT_MS = 1000,
    UNSERVED_LENGTH = 30, /* Further names in the heading are counted. */
    COLUMN_NAME = 0,
    COLUMN_STATE,
    COLUMN_NODE,
    COLUMN_SINCE,
    COLUMN_NOTE,
    COLUMNS_COUNT,
};

/* One resource of the answer with those inside it. */
struct item {
    const json_t *json;
    const char *id;
    MU_VEC(uint32_t) children;
    bool is_top;
};

struct page {
    const json_t *whole;  /* With all entries; see status_cause.h. */
    const json_t *status; /* The same, or shortened; see status_fold.h. */
    size_t *next_same;    /* By problem: the next that is told with it, or 0. */
    bool *is_repeated;    /* By problem: it is told with an earlier one, or in the heading. */
    size_t problems_count; /* Problems that are neither repeated nor notices. */
    bool has_verdict_problem;
    struct mu_index told;  /* Subjects of errors and warnings. */
    const struct mu_muster_status_view *view;
    struct mu_text_buffer *text;
    int64_t now_ms;
    MU_VEC(struct item) items;
};

struct tally { /* Primitives below an item. */
    unsigned count;
    unsigned active;
    unsigned promoted;
    unsigned healthy;
    unsigned unknown; /* On an unclean node; neither active nor promoted. */
    const char *transition; /* The operation of one that starts or stops, and so is not active. */
    bool has_failed;  /* One has failed and has not stopped yet; it is not active. */
    bool has_partial; /* A replica has both active and stopped parts. */
    MU_VEC(const char *) nodes;
    MU_VEC(const char *) promoted_nodes;
};

static void
write_jobs(const struct page *page)
{
    const json_t *jobs = json_object_get(page->status, "jobs");
    bool has_ended = mu_field_number(jobs, "failed") > 0 || mu_field_number(jobs, "lost") > 0;
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, page->text->arena);
    mu_muster_status_jobs(page->status, &text);
    if (text.length > 0) {
        mu_text_buffer_add(page->text, "JOBS\n  %s   see: muster job list%s\n", text.data,
                           has_ended ? " --all" : "");
    }
}

/* Problems have the same key if they differ in their node only, or, where neither names a node,
 * in what they are about only: what comes next is told of the first. */
static const char *
problem_key(const json_t *problem, struct mu_arena *arena)
{
    static const char *const fields[] = {"severity", "text", "clear", "what", "next"};
    size_t count = mu_field_text(problem, "node") ? 5 : 3;
    struct mu_text_buffer key;

    mu_text_buffer_init(&key, arena);
    for (size_t i = 0; i < count; i++) {
        const char *text = mu_field_text(problem, fields[i]);

        mu_text_buffer_add(&key, "%s\n", text ? text : "");
    }
    return key.data;
}

static bool
is_in_heading(const struct page *page, const json_t *problem)
{
    const char *verdict = mu_muster_status_verdict(page->status);

    return verdict && !page->view->is_quiet && !page->view->is_full &&
           mu_field_text_equals(problem, "what", "resilience") &&
           mu_field_text_equals(problem, "text", verdict);
}

static bool
is_notice(const json_t *problem)
{
    return mu_field_text_equals(problem, "severity", "notice");
}

static void
read_problems(struct page *page)
{
    const json_t *problems = json_object_get(page->status, "problems");
    struct mu_arena *arena = page->text->arena;
    size_t *last = mu_arena_new(arena, size_t, json_array_size(problems) + 1);
    struct mu_index firsts;
    const json_t *one;
    size_t i;

    page->next_same = mu_arena_new(arena, size_t, json_array_size(problems) + 1);
    page->is_repeated = mu_arena_new(arena, bool, json_array_size(problems) + 1);
    mu_index_init(&firsts, arena);
    json_array_foreach(problems, i, one)
    {
        const char *key = problem_key(one, arena);
        size_t first;

        page->is_repeated[i] = !mu_index_add(&firsts, key, (uint32_t)i);
        first = mu_index_find(&firsts, key);
        if (page->is_repeated[i]) {
            page->next_same[last[first]] = i;
        }
        last[first] = i;
        if (is_in_heading(page, one)) {
            page->is_repeated[i] = page->has_verdict_problem = true;
        }
        page->problems_count += !page->is_repeated[i] && !is_notice(one);
    }
    mu_index_init(&page->told, arena);
    json_array_foreach(json_object_get(page->whole, "problems"), i, one)
    {
        if (mu_field_text(one, "what") && mu_field_text(one, "severity") && !is_notice(one)) {
            (void)mu_index_add(&page->told, mu_field_text(one, "what"), 0);
        }
    }
}

static const char *
symbol(const struct page *page, const char *fancy, const char *plain)
{
    return page->view->is_ascii ? plain : fancy;
}

/* Adds a piece of the heading, on a new line when it does not fit. */
static void
add_piece(const struct page *page, unsigned *column, const char *piece)
{
    unsigned length = mu_table_length(piece);

    if (*column + 3 + length > page->view->width) {
        mu_text_buffer_append(page->text, "\n  ", 3);
        *column = 2;
    } else {
        mu_text_buffer_append(page->text, "   ", 3);
        *column += 3;
    }
    mu_text_buffer_append(page->text, piece, strlen(piece));
    *column += length;
}

const char *
mu_muster_status_unmonitored(const json_t *status, struct mu_arena *arena)
{
    MU_VEC(const char *) names = {0};

    mu_field_foreach(one, status, "resources") {
        if (json_is_false(json_object_get(one, "monitored"))) {
            const char *id = mu_field_text_or(one, "id", "?");

            *mu_vec_add(arena, &names) = mu_arena_strndup(arena, id, strcspn(id, ":"));
        }
    }
    return names.count > 0 ? mu_text_make(arena, "not monitored: %s",
                                          mu_name_ranges_format(arena, names.items, names.count,
                                                                UNSERVED_LENGTH))
                           : NULL;
}

static void
write_header(const struct page *page)
{
    static const struct {
        const char *word;
        enum mu_table_color color;
    } words[] = {
        {"healthy", MU_TABLE_GREEN},
        {"degraded", MU_TABLE_YELLOW},
        {"OUTAGE", MU_TABLE_RED},
        {"healthy but at risk", MU_TABLE_YELLOW},
        {"UNKNOWN", MU_TABLE_RED},
    };
    const json_t *cluster = json_object_get(page->status, "cluster");
    const char *name = mu_field_text(cluster, "name");
    const char *coordinator = mu_field_text(cluster, "coordinator");
    const char *revision = mu_field_text(cluster, "revision");
    size_t problems = page->problems_count;
    /* A daemon that waits to start has probed nothing, so resources might be running. */
    int health = mu_field_text(cluster, "waiting_for")      ? 4
                 : mu_muster_status_is_at_risk(page->whole) ? 3
                                                            : mu_muster_status_exit(page->status);
    struct mu_arena *arena = page->text->arena;
    const char *device = mu_muster_status_device(page->status, arena);
    const char *unserved = mu_muster_status_unserved(page->whole, arena);
    const char *unmonitored = mu_muster_status_unmonitored(page->whole, arena);
    unsigned column;

    mu_text_buffer_add(page->text, "cluster %s  ", name ? name : "(unnamed)");
    mu_table_paint(page->view->is_color, words[health].color,
                   mu_text_make(arena, "%s %s", symbol(page, "●", "*"),
                                words[health].word),
                   page->text);
    column = 12 + mu_table_length(name) + (unsigned)strlen(words[health].word);
    if (mu_field_is_true(cluster, "remote_fencing_paused")) {
        add_piece(page, &column, "FENCING PAUSED");
    }
    if (unserved) {
        add_piece(page, &column, unserved);
    }
    add_piece(page, &column,
              mu_text_make(arena, "%s, %s",
                           mu_muster_status_nodes(page->whole, "up", arena),
                           mu_muster_status_quorum(page->status, "NO QUORUM", arena)));
    if (coordinator) {
        add_piece(page, &column,
                  mu_text_make(arena, "coordinator %s", coordinator));
    }
    if (revision) {
        add_piece(page, &column, mu_text_make(arena, "rev %s", revision));
    }
    if (problems > 0) {
        add_piece(page, &column,
                  mu_text_make(arena, "%zu problem%s", problems,
                               problems == 1 ? "" : "s"));
    }
    if (device) {
        add_piece(page, &column, mu_text_make(arena, "quorum device %s", device));
    }
    if (mu_muster_status_verdict(page->status)) {
        add_piece(page, &column, mu_muster_status_verdict(page->status));
    } else if (json_is_null(json_object_get(cluster, "verdict")) &&
               mu_field_text_equals(page->status, "health", "healthy")) {
        add_piece(page, &column, "failure tolerance unknown; to calculate it, run: muster audit");
    }
    if (page->has_verdict_problem) {
        add_piece(page, &column, "see: muster audit");
    }
    if (json_is_false(json_object_get(cluster, "fencing_enabled"))) {
        add_piece(page, &column, "fencing disabled");
    }
    if (unmonitored) {
        add_piece(page, &column, unmonitored);
    }
    if (mu_field_is_true(cluster, "maintenance")) {
        add_piece(page, &column, "MAINTENANCE: nothing is managed");
    }
    mu_text_buffer_append(page->text, "\n", 1);
}

static void
write_self_fencing(const struct page *page)
{
    static const char label[] = "  self-fencing: ";
    const char *summary = mu_self_fencing_text_summarize(page->whole, page->text->arena);

    if (summary) {
        mu_text_buffer_add(page->text, "%s", label);
        mu_table_wrap(summary, sizeof(label) - 1, 4, page->view->width, page->text);
        mu_text_buffer_append(page->text, "\n", 1);
    }
}

/* "web on n1, n2" where several nodes have it; "web, db, ip and 7 more" where
 * several things have it and no node in particular. */
static const char *
subject_of(const struct page *page, const json_t *problems, size_t index)
{
    const json_t *problem = json_array_get(problems, index);
    const char *node = mu_field_text(problem, "node");
    struct mu_text_buffer subject;
    size_t named = 1;

    mu_text_buffer_init(&subject, page->text->arena);
    mu_text_buffer_add(&subject, "%s%s%s", mu_field_text_or(problem, "what", "cluster"),
                       node ? " on " : "", node ? node : "");
    for (size_t i = page->next_same[index]; i != 0; i = page->next_same[i]) {
        const json_t *other = json_array_get(problems, i);

        if (node || named < SUBJECTS_NAMED_MAX || page->view->is_full) {
            mu_text_buffer_add(&subject, ", %s",
                               mu_field_text(other, node ? "node" : "what"));
        }
        named++;
    }
    if (!node && named > SUBJECTS_NAMED_MAX && !page->view->is_full) {
        mu_text_buffer_add(&subject, " and %zu more",
                           named - SUBJECTS_NAMED_MAX);
    }
    return subject.data;
}

/* Returns how long ago something was, or with --utc when; null for 0. */
static const char *
age_of(const struct page *page, int64_t when_ms)
{
    char text[MU_TIME_SIZE];

    if (when_ms == 0) {
        return NULL;
    }
    if (page->view->is_utc) {
        mu_time_format(when_ms, text);
        return mu_text_make(page->text->arena, "%.10s %.8sZ", text, text + 11);
    }
    mu_time_span(page->now_ms - when_ms, text);
    return mu_arena_strdup(page->text->arena, text);
}

/* Wraps one step, but never within a command after a colon, which is to be pasted. */
static void
write_step(const struct page *page, char *step, unsigned column, unsigned indent)
{
    char *run = strstr(step, ": muster ");

    if (!run || column + mu_table_length(step) <= page->view->width) {
        mu_table_wrap(step, column, indent, page->view->width, page->text);
        return;
    }
    run[1] = '\0';
    mu_table_wrap(step, column, indent, page->view->width, page->text);
    mu_text_buffer_add(page->text, "\n%*s%s", (int)indent, "",
                       mu_text_clean(page->text->arena, run + 2, MU_TEXT_LINE));
}

/* Writes each step of "first; second" on a line of its own, the first at 'column'. */
static void
write_steps(const struct page *page, const char *steps, unsigned column, unsigned indent)
{
    struct mu_arena *arena = page->text->arena;

    for (; steps; column = indent) {
        write_step(page, mu_arena_strdup(arena, mu_steps_split_next(arena, &steps)), column,
                   indent + 2);
        mu_text_buffer_add(page->text, "\n%*s", steps ? (int)indent : 0, "");
    }
}

/* The age follows the first step, because a later one can end with a command. */
static const char *
problem_describe(const struct page *page, const json_t *problem)
{
    const char *when = age_of(page, mu_field_time_or(problem, "since", 0));
    const char *rest = mu_field_text_or(problem, "text", "");
    const char *first;

    if (!when) {
        return rest;
    }
    first = mu_steps_split_next(page->text->arena, &rest);
    return mu_text_make(page->text->arena, "%s (%s%s)%s%s", first, when,
                        page->view->is_utc ? "" : " ago", rest ? "; " : "", rest ? rest : "");
}

/* Writes a problem, with all nodes or things that have the same one. */
static void
write_problem(const struct page *page, const json_t *problems, size_t index)
{
    const json_t *problem = json_array_get(problems, index);
    struct mu_text_buffer *text = page->text;
    const char *severity = mu_field_text(problem, "severity");
    const char *sentence = problem_describe(page, problem);
    bool is_mild = severity && strcmp(severity, "error") != 0;
    const char *subject = subject_of(page, problems, index);

    mu_text_buffer_append(text, "  ", 2);
    mu_table_paint(
        page->view->is_color, is_mild ? MU_TABLE_YELLOW : MU_TABLE_RED,
        mu_text_make(text->arena, "%s %s",
                     is_mild ? "!" : symbol(page, "✗", "x"), subject),
        text);
    if (mu_field_text(problem, "example")) {
        mu_text_buffer_add(text, "   %lld similar problems, such as\n      ",
                           (long long)mu_field_number(problem, "folded"));
        write_steps(page, mu_text_make(text->arena, "%s: %s", mu_field_text(problem, "example"),
                                       sentence), 6, 6);
    } else {
        mu_text_buffer_append(text, "   ", 3);
        write_steps(page, sentence, 4 + mu_table_length(subject) + 3, 6);
    }
    mu_field_foreach(detail, problem, "details") {
        mu_text_buffer_append(text, "      ", 6);
        write_steps(page, json_is_string(detail) ? json_string_value(detail) : "", 6, 6);
    }
    if (mu_field_text(problem, "affected")) {
        mu_text_buffer_append(text, "      ", 6);
        write_steps(page, mu_field_text(problem, "affected"), 6, 6);
    }
    if (mu_field_text(problem, "next")) {
        mu_text_buffer_append(text, "      next: ", 12);
        write_steps(page, mu_field_text(problem, "next"), 12, 12);
    }
    if (mu_field_text(problem, "clear")) {
        mu_text_buffer_add(text, "      clear with: %s\n", mu_field_text(problem, "clear"));
    }
}

static void
write_problems(const struct page *page, const char *heading, bool are_notices)
{
    const json_t *problems = json_object_get(page->status, "problems");
    struct mu_text_buffer *text = page->text;

    for (size_t i = 0; i < json_array_size(problems); i++) {
        if (page->is_repeated[i] || is_notice(json_array_get(problems, i)) != are_notices) {
            continue;
        }
        if (heading) {
            mu_table_paint(page->view->is_color, MU_TABLE_BOLD, heading, text);
            mu_text_buffer_append(text, "\n", 1);
            heading = NULL;
        }
        write_problem(page, problems, i);
    }
}

/* What is worth saying about a node: who it is, how it was fenced, why it is
 * in its state. */
static const char *
node_note(const struct page *page, const json_t *node)
{
    const char *name = mu_field_text(node, "name");
    const char *reason = mu_field_text(node, "reason");
    const json_t *fencing =
        mu_field_is_true(node, "explained") ? NULL : json_object_get(page->status, "fencing");
    const char *load = mu_load_text_overload(node, page->text->arena);
    struct mu_text_buffer note;

    mu_text_buffer_init(&note, page->text->arena);
    if (mu_field_is_true(node, "coordinator")) {
        mu_text_buffer_add(&note, "coordinator");
    } else if (mu_status_fold_is_remote(node)) {
        mu_text_buffer_add(&note, "%s", mu_muster_status_remote(node, note.arena));
    }
    for (size_t i = json_array_size(fencing); name && i > 0; i--) {
        const json_t *one = json_array_get(fencing, i - 1);
        const char *target = mu_field_text(one, "target");
        const char *state = mu_field_text(one, "state");
        const bool is_confirmed = mu_field_text_equals(one, "state", "done") &&
                                  mu_fence_event_is_confirmation(mu_field_text(one, "device"));
        const char *when;
        bool is_back;

        if (!target || !state || strcmp(target, name) != 0) {
            continue;
        }
        when = age_of(page, mu_field_time_or(one, "ended", 0));
        /* A node that has changed its state since then is down for another reason. */
        is_back =
            strcmp(state, "done") == 0 && (mu_field_is_true(node, "online") ||
                                           mu_field_time_or(node, "since", 0) >
                                               mu_field_time_or(one, "ended", 0) + SAME_MOMENT_MS);
        if ((is_back || strcmp(state, "cancelled") == 0) &&
            (mu_field_is_true(node, "unclean") ||
             mu_field_text_equals(node, "state", "offline") ||
             page->now_ms - mu_field_time_or(one, "ended", 0) > FENCING_NEWS_MS)) {
            break; /* History. */
        }
        mu_text_buffer_add(&note, "%s%s", note.length ? ", " : "",
                           is_confirmed                    ? "fencing ended"
                           : is_back                       ? "was fenced"
                           : strcmp(state, "done") == 0    ? "fenced"
                           : strcmp(state, "running") == 0 ? "being fenced"
                           : strcmp(state, "cancelled") == 0 ? "fencing cancelled"
                                                           : "fencing failed");
        mu_text_buffer_add(&note, "%s%s", when ? " " : "", when ? when : "");
        mu_text_buffer_add(&note, "%s%s", when && !page->view->is_utc ? " ago" : "",
                           strcmp(state, "cancelled") == 0
                               ? ""
                               : mu_self_fencing_text_method(one, note.arena));
        if (mu_field_text(one, "cause")) {
            mu_text_buffer_add(&note, " (%s%s)",
                               is_back                          ? "cause at that time: "
                               : strcmp(state, "retrying") == 0 || strcmp(state, "cancelled") == 0
                                   ? "requested because "
                                                                : "",
                               mu_field_text(one, "cause"));
        }
        break;
    }
    if (reason) {
        mu_text_buffer_add(&note, "%s%s", note.length ? ", " : "", reason);
    }
    if (!load && page->view->is_full && mu_field_is_true(node, "online")) {
        load = mu_load_text_brief(node, note.arena);
    }
    if (load) {
        mu_text_buffer_add(&note, "%s%s", note.length ? ", " : "", load);
    }
    return note.data;
}

static void
write_nodes(const struct page *page)
{
    struct mu_table table = {.arena = page->text->arena,
                             .columns_count = 4,
                             .dispensable = 4,
                             .width = page->view->width,
                             .is_color = page->view->is_color};

    mu_table_paint(page->view->is_color, MU_TABLE_BOLD, "NODES", page->text);
    mu_text_buffer_append(page->text, "\n", 1);
    mu_field_foreach(node, page->status, "nodes") {
        struct mu_table_row *row;
        const char *state = mu_field_text(node, "state");
        const json_t *count = json_object_get(node, "resources");
        bool is_online = mu_field_is_true(node, "online");
        bool is_bad = mu_field_is_true(node, "unclean");
        bool is_calm = mu_field_is_true(node, "standby") ||
                       mu_field_is_true(node, "maintenance");

        /* The replicas of its bundle stand for it. */
        if (mu_field_text_equals(node, "kind", "bundle") && !page->view->is_full && !is_bad && !is_calm) {
            continue;
        }
        row = mu_table_add(&table);
        row->indent = 2;
        row->cells[0].text = mu_field_text(node, "name");
        row->cells[1].text = mu_text_make(table.arena, "%s %s",
                                          is_bad      ? symbol(page, "✗", "x")
                                          : is_online ? symbol(page, "●", "*")
                                                      : symbol(page, "○", "-"),
                                          state       ? state
                                          : is_online ? "online"
                                                      : "offline");
        row->cells[1].color = is_bad                  ? MU_TABLE_RED
                              : !is_online || is_calm ? MU_TABLE_YELLOW
                                                      : MU_TABLE_GREEN;
        if (json_is_integer(count) && (is_online || (is_bad && json_integer_value(count) > 0))) {
            row->cells[2].text = mu_text_make(
                table.arena, "%d resource%s", (int)json_integer_value(count),
                json_integer_value(count) == 1 ? "" : "s");
        }
        row->cells[3].text = node_note(page, node);
    }
    mu_table_write(&table, page->text);
}

static void
read_items(struct page *page)
{
    const json_t *resources = json_object_get(page->status, "resources");
    json_auto_t *index = json_object();
    const json_t *one;
    size_t i;

    json_array_foreach(resources, i, one)
    {
        struct item *item = mu_vec_add(page->text->arena, &page->items);

        item->json = one;
        item->id = mu_field_text_or(one, "id", "?");
        (void)json_object_set_new(index, item->id, json_integer((json_int_t)i));
    }
    for (i = 0; i < page->items.count; i++) {
        struct item *item = &page->items.items[i];
        const char *parent = mu_field_text(item->json, "parent");
        const json_t *place = parent ? json_object_get(index, parent) : NULL;

        /* Parents come first in the list; anything else would be a cycle. */
        if (!place || json_integer_value(place) >= (json_int_t)i) {
            item->is_top = true;
            continue;
        }
        *mu_vec_add(page->text->arena,
                    &page->items.items[json_integer_value(place)].children) =
            (uint32_t)i;
    }
}

static void
add_places(const struct page *page, const json_t *resource, bool is_promoted, struct tally *tally)
{
    mu_field_foreach(node, resource, "nodes") {
        const char *name = json_string_value(node);
        bool is_known = !name;

        for (size_t j = 0; j < tally->nodes.count && !is_known; j++) {
            is_known = mu_text_equal(tally->nodes.items[j], name);
        }
        if (!is_known) {
            *mu_vec_add(page->text->arena, &tally->nodes) = name;
        }
        if (name && is_promoted) {
            *mu_vec_add(page->text->arena, &tally->promoted_nodes) = name;
        }
    }
}

static void count_below(const struct page *page, const struct item *item, struct tally *tally);

/* A replica counts as one, and is where its container is. */
static void
count_replica(const struct page *page, const struct item *item, struct tally *tally)
{
    struct tally parts = {0};

    for (size_t i = 0; i < item->children.count; i++) {
        count_below(page, &page->items.items[item->children.items[i]], &parts);
    }
    tally->count++;
    tally->active += parts.active == parts.count;
    tally->has_partial |= parts.active > 0 && parts.active < parts.count;
    tally->transition = tally->transition ? tally->transition : parts.transition;
    tally->has_failed |= parts.has_failed;
    tally->promoted += parts.promoted > 0;
    tally->unknown += parts.unknown > 0;
    tally->healthy += parts.healthy == parts.count;
    add_places(page, item->json, parts.promoted > 0, tally);
}

static void
count_below(const struct page *page, const struct item *item,
            struct tally *tally)
{
    bool is_unknown = mu_field_text_equals(item->json, "state", "unknown");
    bool is_placed = !is_unknown && json_array_size(json_object_get(item->json, "nodes")) > 0;
    bool is_changing = is_placed && json_is_false(json_object_get(item->json, "serving"));
    bool is_failed = is_placed && mu_field_is_true(item->json, "failed");
    bool is_active = is_placed && !is_changing && !is_failed;
    bool is_promoted = is_active && mu_field_text_equals(item->json, "role", "Promoted") &&
                       !mu_field_text_equals(item->json, "pending", "promote");
    unsigned weight = (unsigned)mu_field_number(item->json, "weight");

    if (mu_field_text_equals(item->json, "kind", "replica")) {
        count_replica(page, item, tally);
        return;
    }
    if (item->children.count > 0) {
        for (size_t i = 0; i < item->children.count; i++) {
            count_below(page, &page->items.items[item->children.items[i]],
                        tally);
        }
        return;
    }
    weight = weight > 0 ? weight : 1;
    tally->count += weight;
    tally->active += is_active ? weight : 0;
    if (is_changing && !tally->transition) {
        tally->transition = mu_field_text(item->json, "pending");
    }
    tally->has_failed |= is_failed;
    tally->promoted += is_promoted ? weight : 0;
    tally->unknown += is_unknown ? weight : 0;
    tally->healthy += mu_status_fold_is_healthy(item->json) ? weight : 0;
    add_places(page, item->json, is_promoted, tally);
}

/* The state that an operation in flight leads through. */
static const char *
pending_word(const char *task)
{
    static const struct {
        const char *task;
        const char *word;
    } words[] = {
        {"start", "starting"},         {"stop", "stopping"},
        {"promote", "promoting"},      {"demote", "demoting"},
        {"monitor", "monitoring"},     {"migrate_to", "migrating"},
        {"migrate_from", "migrating"},
    };

    for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
        if (strcmp(words[i].task, task) == 0) {
            return words[i].word;
        }
    }
    return task;
}

/* Returns whether a problem is about 'resource' itself. */
static bool
has_problem(const struct page *page, const json_t *resource)
{
    const char *id = mu_field_text_or(resource, "example", mu_field_text(resource, "id"));

    return mu_index_find(&page->told, id) != MU_INDEX_NONE;
}

/* Returns whether the problems give the reason of 'item', or of the child that it has it from. */
static bool
is_reason_above(const struct page *page, const struct item *item)
{
    const char *reason = mu_field_text(item->json, "reason");

    for (size_t i = 0; i < item->children.count && !page->view->is_full; i++) {
        const json_t *child = page->items.items[item->children.items[i]].json;

        if (mu_field_text_equals(child, "reason", reason) &&
            (has_problem(page, child) || mu_field_is_true(child, "explained"))) {
            return true;
        }
    }
    return has_problem(page, item->json);
}

static const char *
note_of(const struct page *page, const struct item *item)
{
    const json_t *resource = item->json;
    const char *reason = mu_field_text(resource, "reason");
    const char *example = mu_field_text(resource, "example");
    const json_t *managed = json_object_get(resource, "managed");
    struct mu_text_buffer note;

    mu_text_buffer_init(&note, page->text->arena);
    if (mu_field_text(resource, "names")) {
        mu_text_buffer_add(&note, "%s", mu_field_text(resource, "names"));
    } else if (example) {
        mu_text_buffer_add(&note, "%lld %ss", (long long)mu_field_number(resource, "folded"),
                           mu_field_text(resource, "noun"));
    }
    if (mu_field_is_true(resource, "blocked")) {
        mu_text_buffer_add(&note, "%sblocked", note.length ? ", " : "");
    }
    /* A block also makes the resource unmanaged, which would read like a user's setting. */
    if (json_is_false(managed) && !mu_field_is_true(resource, "blocked")) {
        mu_text_buffer_add(&note, "%sunmanaged", note.length ? ", " : "");
    }
    if (reason && is_reason_above(page, item)) {
        mu_text_buffer_add(&note, "%ssee above", note.length ? ", " : "");
    } else if (reason && example) {
        mu_text_buffer_add(&note, "; %s, for example: %s", example, reason);
    } else if (reason) {
        mu_text_buffer_add(&note, "%s%s", note.length ? ", " : "", reason);
    }
    return note.data;
}

static bool
is_promoted_on(const struct tally *tally, const char *node)
{
    for (size_t i = 0; i < tally->promoted_nodes.count; i++) {
        if (strcmp(tally->promoted_nodes.items[i], node) == 0) {
            return true;
        }
    }
    return false;
}

/* "n2 (promoted) n1 n3": promoted nodes come first, so they are not cut off. */
static const char *
nodes_text(const struct page *page, const struct tally *tally)
{
    struct mu_text_buffer text;
    size_t count = 0;

    mu_text_buffer_init(&text, page->text->arena);
    for (int pass = 0; pass < 2; pass++) {
        for (size_t i = 0; i < tally->nodes.count; i++) {
            const char *node = tally->nodes.items[i];

            if (is_promoted_on(tally, node) != (pass == 0)) {
                continue;
            }
            if (count == NODES_SHOWN_MAX && !page->view->is_full) {
                mu_text_buffer_add(&text, " +%zu", tally->nodes.count - count);
                return text.data;
            }
            mu_text_buffer_add(&text, "%s%s%s", count++ ? " " : "", node,
                               pass == 0 && tally->nodes.count > 1 ? " (promoted)" : "");
        }
    }
    return text.data ? text.data : "-";
}

static void
fill_state(const struct page *page, struct mu_table_row *row,
           const struct item *item, const struct tally *tally)
{
    const char *pending = mu_field_text(item->json, "pending");
    const char *since = age_of(page, mu_field_time_or(item->json, "since", 0));
    struct mu_arena *arena = page->text->arena;
    const char *mark = symbol(page, "○", "-");
    const char *word = "stopped";
    enum mu_table_color color = MU_TABLE_YELLOW;

    if (tally->unknown > 0 && tally->active == 0) {
        mark = "?";
        word = "unknown";
        color = MU_TABLE_RED;
        pending = NULL;
    } else if (mu_field_is_true(item->json, "failed") ||
               (tally->has_failed && tally->active == 0 && !tally->has_partial)) {
        mark = symbol(page, "✗", "x");
        word = "failed";
        color = MU_TABLE_RED;
    } else if (tally->promoted > 0) {
        mark = symbol(page, "◉", "+");
        word = "promoted";
        color = MU_TABLE_GREEN;
    } else if (tally->active > 0 || tally->has_partial) {
        mark = symbol(page, "●", "*");
        word = tally->active < tally->count ? "partly started" : "started";
        color =
            tally->healthy < tally->count ? MU_TABLE_YELLOW : MU_TABLE_GREEN;
    } else if (!pending) {
        pending = tally->transition;
    }
    /* "since" dates neither an action that is only planned, nor the loss of an instance. */
    if ((pending && !tally->transition) ||
        (tally->active > 0 && tally->active < tally->count && tally->promoted == 0 &&
         !mu_field_text_equals(item->json, "kind", "group"))) {
        since = NULL;
    }
    if (pending) {
        mark = symbol(page, "◌", "~");
        word = pending_word(pending);
        color = MU_TABLE_YELLOW;
    }
    row->cells[COLUMN_STATE].text = mu_text_make(arena, "%s %s", mark, word);
    row->cells[COLUMN_STATE].color = color;
    row->cells[COLUMN_NODE].text = mu_field_text(item->json, "places")
                                       ? mu_field_text(item->json, "places")
                                       : nodes_text(page, tally);
    row->cells[COLUMN_SINCE].text =
        since && mu_field_is_true(item->json, "since_inexact")
            ? mu_text_make(arena, "%s%s", page->view->is_utc ? "before " : ">", since)
            : since;
    if (item->children.count == 0 || tally->active < tally->count) {
        row->cells[COLUMN_NOTE].text = note_of(page, item);
    }
}

static void add_item(const struct page *page, struct mu_table *table,
                     const struct item *item, unsigned indent);

static bool
shows_replicas(const struct item *item)
{
    return mu_field_text_equals(item->json, "kind", "bundle") && item->children.count <= REPLICAS_SHOWN_MAX;
}

/* Returns whether the row of 'resource' shows just that it is stopped or unknown, and a reason. */
static bool
is_out_of_service(const json_t *resource)
{
    return (mu_field_text_equals(resource, "state", "stopped") ||
            mu_field_text_equals(resource, "state", "unknown")) &&
           mu_status_cause_is_controlled(resource);
}

/* Returns whether a row for 'child' would only repeat a problem, or the row of its parent. */
static bool
is_redundant(const struct page *page, const struct item *parent, const struct item *child)
{
    const json_t *json = child->json;
    const char *reason = mu_field_text(json, "reason");

    if (has_problem(page, json) || mu_field_text(json, "example")) {
        return false;
    }
    if (mu_field_is_true(json, "explained")) {
        return true;
    }
    return is_out_of_service(parent->json) && is_out_of_service(json) &&
           child->children.count == 0 && !mu_field_text_equals(parent->json, "kind", "replica") &&
           (!reason || mu_field_text_equals(parent->json, "reason", reason));
}

static void
add_children(const struct page *page, struct mu_table *table,
             const struct item *item, unsigned indent)
{
    for (size_t i = 0; i < item->children.count; i++) {
        const struct item *child = &page->items.items[item->children.items[i]];
        struct tally tally = {0};

        count_below(page, child, &tally);
        if (page->view->is_full || shows_replicas(item) ||
            (tally.healthy < tally.count && !is_redundant(page, item, child))) {
            add_item(page, table, child, indent);
        }
    }
}

/* Adds the line of a resource and, unless all in it is well, of what is in
 * it. */
static void
add_item(const struct page *page, struct mu_table *table,
         const struct item *item, unsigned indent)
{
    struct mu_table_row *row = mu_table_add(table);
    const char *kind = mu_field_text(item->json, "kind");
    struct tally tally = {0};

    count_below(page, item, &tally);
    row->indent = indent;
    row->cells[COLUMN_NAME].text = item->id;
    if (mu_field_text_equals(item->json, "kind", "replica")) {
        const char *address = mu_field_text(item->json, "address");

        row->cells[COLUMN_NAME].text =
            address ? mu_text_make(table->arena, "%s  %s", item->id, address) : item->id;
    } else if (item->children.count > 0) {
        row->cells[COLUMN_NAME].text = mu_text_make(
            table->arena, "%s  %s %u/%u", item->id,
            mu_field_is_true(item->json, "promotable") ? "promotable"
            : kind                                     ? kind
                                                       : "",
            tally.active, tally.count);
    }
    fill_state(page, row, item, &tally);
    /* The reason is that of one instance, which gets a row below unless a problem explains it. */
    if (mu_text_equal_or_null(kind, "clone") && tally.healthy > 0 && tally.healthy < tally.count &&
        tally.active > 0 && !mu_field_text(item->json, "example") && !is_reason_above(page, item)) {
        row->cells[COLUMN_NOTE].text = NULL;
    }
    /* The parts of a replica that is stopped altogether have the same reason. */
    if (mu_field_text_equals(item->json, "kind", "replica") && !page->view->is_full &&
        mu_field_text_equals(item->json, "state", "stopped")) {
        return;
    }
    if (item->children.count > 0 &&
        (page->view->is_full || tally.healthy < tally.count || shows_replicas(item))) {
        add_children(page, table, item, indent + 2);
    }
}

/* The connection of a guest node is in no configuration; its node stands for it. */
static bool
is_left_out(const struct page *page, const struct item *item)
{
    return !page->view->is_full && mu_field_is_true(item->json, "implied") &&
           mu_status_fold_is_healthy(item->json);
}

/* Many healthy primitives: one list per node. */
static void
write_folded(const struct page *page, struct mu_table *table)
{
    table->columns_count = 2;
    table->dispensable = 2;
    mu_field_foreach(node, page->status, "nodes") {
        const char *name = mu_field_text(node, "name");
        struct mu_text_buffer list;
        struct mu_table_row *row;

        mu_text_buffer_init(&list, table->arena);
        for (size_t j = 0; j < page->items.count && name; j++) {
            const struct item *item = &page->items.items[j];
            const json_t *nodes = json_object_get(item->json, "nodes");
            const char *at = json_string_value(json_array_get(nodes, 0));

            if (item->is_top && mu_field_text_equals(item->json, "kind", "primitive") &&
                !is_left_out(page, item) && mu_status_fold_is_healthy(item->json) &&
                json_array_size(nodes) == 1 && at && strcmp(at, name) == 0) {
                mu_text_buffer_add(&list, "%s%s", list.length ? " " : "",
                                   item->id);
            }
        }
        if (list.data) {
            row = mu_table_add(table);
            row->indent = 2;
            row->cells[0].text = mu_text_make(table->arena, "%s started on %s",
                                              symbol(page, "●", "*"), name);
            row->cells[0].color = MU_TABLE_GREEN;
            row->cells[1].text = list.data;
        }
    }
    mu_table_write(table, page->text);
}

static void
write_resources(struct page *page)
{
    struct mu_table table = {.arena = page->text->arena,
                             .columns_count = COLUMNS_COUNT,
                             .dispensable = COLUMN_SINCE,
                             .width = page->view->width,
                             .is_color = page->view->is_color};
    struct mu_table_row *head;
    unsigned folded = 0;
    unsigned rows = 0;

    read_items(page);
    if (page->items.count == 0) {
        mu_text_buffer_add(page->text,
                           json_array_size(json_object_get(page->status, "nodes")) == 0
                               ? "RESOURCES\n  unknown until this node has joined the cluster\n"
                               : "RESOURCES\n  none   define one with: muster "
                                 "configure primitive ID AGENT ...\n");
        return;
    }
    head = mu_table_add(&table);
    head->is_heading = true;
    head->cells[COLUMN_NAME] =
        (struct mu_table_cell){"RESOURCES", MU_TABLE_BOLD};
    head->cells[COLUMN_STATE] = (struct mu_table_cell){"STATE", MU_TABLE_DIM};
    head->cells[COLUMN_NODE] = (struct mu_table_cell){"NODE", MU_TABLE_DIM};
    head->cells[COLUMN_SINCE] = (struct mu_table_cell){"SINCE", MU_TABLE_DIM};
    head->cells[COLUMN_NOTE] = (struct mu_table_cell){"NOTE", MU_TABLE_DIM};
    for (size_t i = 0; i < page->items.count; i++) {
        rows += page->items.items[i].is_top ? 1 : 0;
    }
    for (size_t i = 0; i < page->items.count; i++) {
        const struct item *item = &page->items.items[i];
        const char *kind = mu_field_text(item->json, "kind");

        if (!item->is_top || is_left_out(page, item)) {
            continue;
        }
        if (rows > ROWS_UNFOLDED_MAX && !page->view->is_full && kind &&
            !mu_field_is_true(page->status, "nodes_hidden") && page->status == page->whole &&
            strcmp(kind, "primitive") == 0 && mu_status_fold_is_healthy(item->json) &&
            json_array_size(json_object_get(item->json, "nodes")) == 1) {
            folded++;
            continue;
        }
        add_item(page, &table, item, 2);
    }
    mu_table_write(&table, page->text);
    if (folded > 0) {
        table.rows.count = 0;
        write_folded(page, &table);
    }
}

static void
write_replication(const struct page *page)
{
    struct mu_table table = {.arena = page->text->arena,
                             .columns_count = 3,
                             .dispensable = 3,
                             .width = page->view->width,
                             .is_color = page->view->is_color};

    mu_field_foreach(one, page->whole, "resources") {
        const json_t *replica = json_object_get(one, "replication");
        const bool is_healthy = mu_field_is_true(replica, "healthy");
        const char *id = mu_field_text_or(one, "id", "?");
        struct mu_table_row *row;

        if (!replica ||
            (is_healthy && page->status != page->whole && table.rows.count >= ROWS_UNFOLDED_MAX)) {
            continue;
        }
        row = mu_table_add(&table);
        row->indent = 2;
        row->cells[0].text = mu_arena_strndup(table.arena, id, strcspn(id, ":"));
        row->cells[1].text = json_string_value(json_array_get(json_object_get(one, "nodes"), 0));
        row->cells[2].text =
            mu_text_make(table.arena, "%s %s", is_healthy ? symbol(page, "●", "*") : "!",
                         mu_field_text_or(replica, "text", "unknown"));
        row->cells[2].color = is_healthy ? MU_TABLE_GREEN : MU_TABLE_YELLOW;
    }
    if (table.rows.count > 0) {
        mu_table_paint(page->view->is_color, MU_TABLE_BOLD, "REPLICATION", page->text);
        mu_text_buffer_append(page->text, "\n", 1);
        mu_table_write(&table, page->text);
    }
}

static void
write_drill(const struct page *page)
{
    const json_t *drill = json_object_get(json_object_get(page->status, "cluster"), "drill");
    const char *when = age_of(page, mu_field_time_or(drill, "at", 0));

    if (when && !page->view->is_quiet) {
        mu_text_buffer_add(
            page->text, "DRILL\n  %s; oldest result: %s%s\n",
            mu_muster_status_drill_counts(json_object_get(drill, "counts"), page->text->arena),
            when, page->view->is_utc ? "" : " ago");
        if (mu_field_number(json_object_get(drill, "counts"), "not tested")) {
            mu_text_buffer_add(page->text, "  to test the rest, run: muster drill\n");
        }
    }
}

void
mu_muster_status_render(const json_t *status,
                        const struct mu_muster_status_view *view,
                        struct mu_text_buffer *text)
{
    json_auto_t *grouped = view->is_full ? NULL : mu_status_cause_group(status, text->arena);
    const json_t *whole = grouped ? grouped : status;
    json_auto_t *folded = view->is_full ? NULL : mu_status_fold(whole, text->arena);
    struct page page = {
        .whole = whole, .status = folded ? folded : whole, .view = view, .text = text};

    read_problems(&page);
    page.now_ms = mu_field_time_or(status, "now", 0);
    if (!view->is_quiet) {
        write_header(&page);
        write_self_fencing(&page);
    }
    write_problems(&page, "PROBLEMS", false);
    write_problems(&page, "NOTICES", true);
    if (!view->is_quiet) {
        mu_override_text_write(status, view, text);
        write_nodes(&page);
    }
    write_resources(&page);
    write_replication(&page);
    write_jobs(&page);
    write_drill(&page);
    if (view->is_full && !view->is_quiet) {
        mu_load_text_write(status, view->is_color, text);
    }
    if (folded && !view->is_quiet) {
        mu_text_buffer_add(text, "Similar entries are summarized; to list all, run: muster status "
                                 "--full\n");
    }
}

const char *
mu_muster_status_remote(const json_t *node, struct mu_arena *arena)
{
    const char *host = mu_field_text(node, "connection_host");
    const char *container = mu_field_text(node, "container");
    const char *kind = mu_field_text(node, "kind");
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, arena);
    if (mu_field_text(node, "names")) {
        mu_text_buffer_add(&text, "%s nodes %s", kind, mu_field_text(node, "names"));
    } else if (mu_field_number(node, "folded") > 0) {
        mu_text_buffer_add(&text, "%lld %s nodes", (long long)mu_field_number(node, "folded"),
                           kind);
    } else {
        mu_text_buffer_add(&text, "%s node%s%s", kind, container ? " in " : "",
                           container ? container : "");
    }
    if (host) {
        mu_text_buffer_add(&text, ", connected to %s", host);
    }
    return text.data;
}

const char *
mu_muster_status_nodes(const json_t *status, const char *state,
                       struct mu_arena *arena)
{
    const json_t *nodes = json_object_get(status, "nodes");
    bool are_hidden = mu_field_is_true(status, "nodes_hidden");
    /* A node that waits for the cluster to start is up, but not online. */
    bool counts_waiting = strcmp(state, "up") == 0 &&
                          mu_field_text(json_object_get(status, "cluster"), "waiting_for");
    size_t online[2] = {0}; /* Of members, and of remote and guest nodes. */
    size_t total[2] = {0};

    if (are_hidden && json_array_size(nodes) == 0) {
        return "nodes hidden by your roles";
    }
    mu_field_foreach_in(node, nodes) {
        bool is_up = counts_waiting && mu_field_is_true(node, "pending");

        if (!mu_field_text_equals(node, "kind", "bundle")) {
            online[mu_status_fold_is_remote(node)] += is_up || mu_field_is_true(node, "online");
            total[mu_status_fold_is_remote(node)]++;
        }
    }
    return mu_text_make(
        arena, "%zu of %zu %snodes %s%s", online[0], total[0], are_hidden ? "visible " : "",
        total[1] > 0 ? mu_text_make(arena, "and %zu of %zu remote nodes ", online[1], total[1])
                     : "",
        state);
}

const char *
mu_muster_status_quorum(const json_t *status, const char *lacking, struct mu_arena *arena)
{
    const json_t *cluster = json_object_get(status, "cluster");
    const char *awaited = mu_field_text(cluster, "waiting_for");

    if (awaited) {
        return *awaited ? mu_text_make(arena, "waiting for %s", awaited) : "waiting to start";
    }
    return mu_field_is_true(cluster, "quorate") ? "quorate" : lacking;
}

bool
mu_muster_status_is_at_risk(const json_t *status)
{
    const json_t *count = json_object_get(json_object_get(status, "cluster"), "tolerates");

    return mu_field_text_equals(status, "health", "healthy") && json_is_integer(count) &&
           json_integer_value(count) == 0 &&
           json_array_size(json_object_get(status, "nodes")) > 1;
}

const char *
mu_muster_status_summarize_problems(const json_t *status, struct mu_arena *arena)
{
    const json_t *first = NULL;
    size_t count = 0;

    mu_field_foreach(one, status, "problems") {
        first = !first || (is_notice(first) && !is_notice(one)) ? one : first;
    }
    mu_field_foreach(one, status, "problems") {
        count += is_notice(one) == is_notice(first);
    }
    return first ? mu_text_make(arena, "%zu %s%s: %s: %s", count,
                                is_notice(first) ? "notice" : "problem", count == 1 ? "" : "s",
                                mu_field_text_or(first, "what", "cluster"),
                                mu_field_text_or(first, "text", ""))
                 : NULL;
}

const char *
mu_muster_status_unserved(const json_t *status, struct mu_arena *arena)
{
    static const char *const labels[][2] = {
        {"down", "down"}, {"unknown", "possibly down"}, {"pending", "not serving now"}};
    struct mu_text_buffer text;

    if (mu_field_text(json_object_get(status, "cluster"), "waiting_for")) {
        return NULL;
    }
    mu_text_buffer_init(&text, arena);
    for (size_t i = 0; i < sizeof(labels) / sizeof(labels[0]); i++) {
        MU_VEC(const char *) names = {0};

        mu_field_foreach(one, status, "unserved") {
            if (mu_field_text_equals(one, "state", labels[i][0])) {
                *mu_vec_add(arena, &names) = mu_field_text_or(one, "id", "?");
            }
        }
        if (names.count > 0) {
            mu_text_buffer_add(&text, "%s%s: %s", text.length ? "; " : "", labels[i][1],
                               mu_name_ranges_format(arena, names.items, names.count,
                                                     UNSERVED_LENGTH));
        }
    }
    return text.data;
}

const char *
mu_muster_status_verdict(const json_t *status)
{
    const json_t *cluster = json_object_get(status, "cluster");

    /* An older daemon has only 'survives'. */
    return mu_field_text(cluster,
                         json_object_get(cluster, "verdict") ? "verdict" : "survives");
}

const char *
mu_muster_status_device(const json_t *status, struct mu_arena *arena)
{
    const json_t *device =
        json_object_get(json_object_get(status, "cluster"), "quorum_device");
    const char *host = mu_field_text(device, "host");

    return json_is_object(device)
               ? mu_text_make(arena, "%s%s(%s): %s", host ? host : "", host ? " " : "",
                              mu_field_text(device, "algorithm"),
                              mu_field_is_true(device, "voting") ? "voting" : "NO VOTE")
               : NULL;
}

const char *
mu_muster_status_drill_counts(const json_t *counts, struct mu_arena *arena)
{
    static const char *const names[] = {"failed",     "warning",       "outdated",
                                        "not tested", "partly tested", "passed"};
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, arena);
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        if (mu_field_number(counts, names[i]) > 0) {
            mu_text_buffer_add(&text, "%s%lld %s", text.length ? ", " : "",
                               (long long)mu_field_number(counts, names[i]),
                               mu_text_equal(names[i], "warning") ? "with warnings" : names[i]);
        }
    }
    return text.length ? text.data : "nothing to test";
}

void
mu_muster_status_jobs(const json_t *status, struct mu_text_buffer *text)
{
    static const char *const names[][2] = {{"lost", "lost in the last 24 hours"},
                                           {"failed", "failed in the last 24 hours"},
                                           {"unknown", "unknown (on an unclean node)"},
                                           {"running", "running"},
                                           {"waiting", "waiting"}};
    const json_t *jobs = json_object_get(status, "jobs");
    const char *between = "";

    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        int64_t count = mu_field_number(jobs, names[i][0]);

        if (strcmp(names[i][0], "running") == 0) {
            count -= mu_field_number(jobs, "unknown");
        }
        if (count > 0) {
            mu_text_buffer_add(text, "%s%lld %s", between, (long long)count, names[i][1]);
            between = ", ";
        }
    }
}

int
mu_muster_status_exit(const json_t *status)
{
    if (mu_field_text_equals(status, "health", "healthy")) {
        return 0;
    }
    return mu_field_text_equals(status, "health", "outage") ? 2 : 1;
}
