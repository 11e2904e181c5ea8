/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/muster_status.h"

#include <string.h>

#include "base/time.h"
#include "base/vec.h"
#include "tools/common/field.h"
#include "tools/common/load_text.h"
#include "tools/common/override_text.h"
#include "tools/common/self_fencing_text.h"
#include "tools/common/table.h"

enum {
    NODES_SHOWN_MAX = 4,    /* More are counted. */
    SUBJECTS_NAMED_MAX = 4, /* Likewise, of those that share a problem. */
    ROWS_UNFOLDED_MAX = 14, /* More healthy resources are folded by node. */
    FENCING_NEWS_MS = 86400000, /* So long a node that is back shows it. */
    SAME_MOMENT_MS = 1000,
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
    const json_t *status;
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
    int64_t since_ms; /* Newest change; 0 unknown. */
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

static int64_t
time_of(const json_t *object, const char *name)
{
    const char *text = mu_field_text(object, name);
    int64_t when_ms;

    return text && mu_time_parse(text, &when_ms) == 0 ? when_ms : 0;
}

static bool
is_equal(const json_t *a, const json_t *b, const char *name)
{
    const char *text_a = mu_field_text(a, name);
    const char *text_b = mu_field_text(b, name);

    return (!text_a && !text_b) ||
           (text_a && text_b && strcmp(text_a, text_b) == 0);
}

/* Tells whether two problems differ in their node only, or, where neither names
 * a node, in what they are about only: what comes next is told of the first. */
static bool
is_same(const json_t *problem, const json_t *other)
{
    bool has_node = mu_field_text(problem, "node") != NULL;

    if (has_node != (mu_field_text(other, "node") != NULL) ||
        (has_node && !is_equal(problem, other, "what"))) {
        return false;
    }
    return is_equal(problem, other, "severity") &&
           is_equal(problem, other, "text") &&
           (!has_node || is_equal(problem, other, "next")) &&
           is_equal(problem, other, "clear");
}

/* The first problem that is told together with this one. */
static size_t
first_same(const json_t *problems, size_t index)
{
    const json_t *problem = json_array_get(problems, index);

    for (size_t i = 0; i < index; i++) {
        if (is_same(problem, json_array_get(problems, i))) {
            return i;
        }
    }
    return index;
}

/* How many problems are told, each with all that have it. */
static size_t
problems_count(const json_t *problems)
{
    size_t count = 0;

    for (size_t i = 0; i < json_array_size(problems); i++) {
        count += first_same(problems, i) == i ? 1 : 0;
    }
    return count;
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
    };
    const json_t *cluster = json_object_get(page->status, "cluster");
    const char *name = mu_field_text(cluster, "name");
    const char *coordinator = mu_field_text(cluster, "coordinator");
    const char *revision = mu_field_text(cluster, "revision");
    size_t problems = problems_count(json_object_get(page->status, "problems"));
    int health =
        mu_muster_status_is_at_risk(page->status) ? 3 : mu_muster_status_exit(page->status);
    struct mu_arena *arena = page->text->arena;
    const char *device = mu_muster_status_device(page->status, arena);
    unsigned column;

    mu_text_buffer_add(page->text, "cluster %s  ", name ? name : "(unnamed)");
    mu_table_paint(page->view->is_color, words[health].color,
                   mu_text_make(arena, "%s %s", symbol(page, "●", "*"),
                                words[health].word),
                   page->text);
    column = 12 + mu_table_length(name) + (unsigned)strlen(words[health].word);
    add_piece(page, &column,
              mu_text_make(arena, "%s, %s",
                           mu_muster_status_nodes(page->status, "up", arena),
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
    }
    if (json_is_false(json_object_get(cluster, "fencing_enabled"))) {
        add_piece(page, &column, "fencing disabled");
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
    const char *summary = mu_self_fencing_text_summarize(page->status, page->text->arena);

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
    const char *what = mu_field_text(problem, "what");
    const char *node = mu_field_text(problem, "node");
    struct mu_text_buffer subject;
    size_t named = 1;

    mu_text_buffer_init(&subject, page->text->arena);
    mu_text_buffer_add(&subject, "%s%s%s", what ? what : "cluster",
                       node ? " on " : "", node ? node : "");
    for (size_t i = index + 1; i < json_array_size(problems); i++) {
        const json_t *other = json_array_get(problems, i);

        if (!is_same(problem, other)) {
            continue;
        }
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

/* Wraps one step, but never within the command after "run: ", which is to be pasted. */
static void
write_step(const struct page *page, char *step, unsigned column, unsigned indent)
{
    char *run = strstr(step, "run: muster ");

    if (!run || column + mu_table_length(step) <= page->view->width) {
        mu_table_wrap(step, column, indent, page->view->width, page->text);
        return;
    }
    run[strlen("run:")] = '\0';
    mu_table_wrap(step, column, indent, page->view->width, page->text);
    mu_text_buffer_add(page->text, "\n%*s%s", (int)indent, "",
                       mu_text_clean(page->text->arena, run + strlen("run: "), MU_TEXT_LINE));
}

/* Returns the first "; " that is not in parentheses, or null. */
static char *
step_end(char *text)
{
    unsigned depth = 0;

    for (char *at = text; *at; at++) {
        depth += *at == '(';
        depth -= *at == ')' && depth > 0;
        if (depth == 0 && at[0] == ';' && at[1] == ' ') {
            return at;
        }
    }
    return NULL;
}

/* Writes each step of "first; second" on a line of its own, the first at 'column'. */
static void
write_steps(const struct page *page, const char *steps, unsigned column, unsigned indent)
{
    char *step = mu_arena_strdup(page->text->arena, steps);

    for (char *end; (end = step_end(step)); step = end + 2, column = indent) {
        *end = '\0';
        write_step(page, step, column, indent + 2);
        mu_text_buffer_add(page->text, "\n%*s", (int)indent, "");
    }
    write_step(page, step, column, indent + 2);
    mu_text_buffer_append(page->text, "\n", 1);
}

/* Writes a problem, with all nodes or things that have the same one, unless it
 * has been written with an earlier one. */
static void
write_problem(const struct page *page, const json_t *problems, size_t index)
{
    const json_t *problem = json_array_get(problems, index);
    struct mu_text_buffer *text = page->text;
    const char *severity = mu_field_text(problem, "severity");
    const char *sentence = mu_field_text(problem, "text");
    const char *when;
    bool is_mild = severity && strcmp(severity, "error") != 0;
    const char *subject;

    if (first_same(problems, index) != index) {
        return;
    }
    subject = subject_of(page, problems, index);
    mu_text_buffer_append(text, "  ", 2);
    mu_table_paint(
        page->view->is_color, is_mild ? MU_TABLE_YELLOW : MU_TABLE_RED,
        mu_text_make(text->arena, "%s %s",
                     is_mild ? "!" : symbol(page, "✗", "x"), subject),
        text);
    mu_text_buffer_append(text, "   ", 3);
    write_steps(page, sentence ? sentence : "", 4 + mu_table_length(subject) + 3, 6);
    if (mu_field_text(problem, "next")) {
        mu_text_buffer_append(text, "      next: ", 12);
        write_steps(page, mu_field_text(problem, "next"), 12, 12);
    }
    when = age_of(page, time_of(problem, "since"));
    if (when) {
        mu_text_buffer_add(text, "      since: %s%s\n", when, page->view->is_utc ? "" : " ago");
    }
    if (mu_field_text(problem, "clear")) {
        mu_text_buffer_add(text, "      clear with: %s\n", mu_field_text(problem, "clear"));
    }
}

static void
write_problems(const struct page *page)
{
    const json_t *problems = json_object_get(page->status, "problems");
    struct mu_text_buffer *text = page->text;

    if (json_array_size(problems) == 0) {
        return;
    }
    mu_table_paint(page->view->is_color, MU_TABLE_BOLD, "PROBLEMS", text);
    mu_text_buffer_append(text, "\n", 1);
    for (size_t i = 0; i < json_array_size(problems); i++) {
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
    const json_t *fencing = json_object_get(page->status, "fencing");
    const char *load = mu_load_text_overload(node, page->text->arena);
    struct mu_text_buffer note;

    mu_text_buffer_init(&note, page->text->arena);
    if (mu_field_is_true(node, "coordinator")) {
        mu_text_buffer_add(&note, "coordinator");
    }
    for (size_t i = json_array_size(fencing); name && i > 0; i--) {
        const json_t *one = json_array_get(fencing, i - 1);
        const char *target = mu_field_text(one, "target");
        const char *state = mu_field_text(one, "state");
        const char *when = age_of(page, time_of(one, "ended"));
        bool is_back;

        if (!target || !state || strcmp(target, name) != 0) {
            continue;
        }
        /* A node that has changed its state since then is down for another reason. */
        is_back = strcmp(state, "done") == 0 &&
                  (mu_field_is_true(node, "online") ||
                   time_of(node, "since") > time_of(one, "ended") + SAME_MOMENT_MS);
        if (is_back && (mu_field_is_true(node, "unclean") ||
                        page->now_ms - time_of(one, "ended") > FENCING_NEWS_MS)) {
            break; /* History. */
        }
        mu_text_buffer_add(&note, "%s%s", note.length ? ", " : "",
                           is_back                         ? "was fenced"
                           : strcmp(state, "done") == 0    ? "fenced"
                           : strcmp(state, "running") == 0 ? "being fenced"
                                                           : "fencing failed");
        mu_text_buffer_add(&note, "%s%s", when ? " " : "", when ? when : "");
        mu_text_buffer_add(&note, "%s%s", when && !page->view->is_utc ? " ago" : "",
                           mu_self_fencing_text_means(one, note.arena));
        if (mu_field_text(one, "cause")) {
            mu_text_buffer_add(&note, " (%s)", mu_field_text(one, "cause"));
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
    const json_t *node;
    size_t i;

    mu_table_paint(page->view->is_color, MU_TABLE_BOLD, "NODES", page->text);
    mu_text_buffer_append(page->text, "\n", 1);
    json_array_foreach(json_object_get(page->status, "nodes"), i, node)
    {
        struct mu_table_row *row = mu_table_add(&table);
        const char *state = mu_field_text(node, "state");
        const json_t *count = json_object_get(node, "resources");
        bool is_online = mu_field_is_true(node, "online");
        bool is_bad = mu_field_is_true(node, "unclean");
        bool is_calm = mu_field_is_true(node, "standby") ||
                       mu_field_is_true(node, "maintenance");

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
        if (json_is_integer(count) && (is_online || is_bad)) {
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
    json_t *index = json_object();
    const json_t *one;
    size_t i;

    json_array_foreach(resources, i, one)
    {
        struct item *item = mu_vec_add(page->text->arena, &page->items);
        const char *id = mu_field_text(one, "id");

        item->json = one;
        item->id = id ? id : "?";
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
    json_decref(index);
}

static bool
is_healthy(const json_t *resource)
{
    const json_t *managed = json_object_get(resource, "managed");

    return !mu_field_text(resource, "reason") &&
           !mu_field_text(resource, "pending") &&
           !mu_field_is(resource, "state", "unknown") &&
           !mu_field_is_true(resource, "failed") &&
           !mu_field_is_true(resource, "blocked") && !json_is_false(managed);
}

static void
count_below(const struct page *page, const struct item *item,
            struct tally *tally)
{
    const json_t *nodes = json_object_get(item->json, "nodes");
    bool is_unknown = mu_field_is(item->json, "state", "unknown");
    bool is_promoted = !is_unknown && mu_field_is(item->json, "role", "Promoted");
    const json_t *node;
    int64_t since_ms;
    size_t i;

    if (item->children.count > 0) {
        for (i = 0; i < item->children.count; i++) {
            count_below(page, &page->items.items[item->children.items[i]],
                        tally);
        }
        return;
    }
    tally->count++;
    tally->active += json_array_size(nodes) > 0 && !is_unknown ? 1 : 0;
    tally->promoted += is_promoted ? 1 : 0;
    tally->unknown += is_unknown ? 1 : 0;
    tally->healthy += is_healthy(item->json) ? 1 : 0;
    since_ms = time_of(item->json, "since");
    if (since_ms > tally->since_ms) {
        tally->since_ms = since_ms;
    }
    json_array_foreach(nodes, i, node)
    {
        const char *name = json_string_value(node);
        bool is_known = !name;

        for (size_t j = 0; j < tally->nodes.count && !is_known; j++) {
            is_known = strcmp(tally->nodes.items[j], name) == 0;
        }
        if (!is_known) {
            *mu_vec_add(page->text->arena, &tally->nodes) = name;
        }
        if (name && is_promoted) {
            *mu_vec_add(page->text->arena, &tally->promoted_nodes) = name;
        }
    }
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

/* Whether the problems, which come first, tell what is wrong with 'id'. */
static bool
is_told(const struct page *page, const char *id)
{
    const json_t *problem;
    size_t i;

    json_array_foreach(json_object_get(page->status, "problems"), i, problem)
    {
        const char *what = mu_field_text(problem, "what");
        const char *severity = mu_field_text(problem, "severity");

        if (id && what && strcmp(what, id) == 0 && severity &&
            strcmp(severity, "notice") != 0) {
            return true;
        }
    }
    return false;
}

static const char *
note_of(const struct page *page, const json_t *resource)
{
    const char *reason = mu_field_text(resource, "reason");
    const json_t *managed = json_object_get(resource, "managed");
    struct mu_text_buffer note;

    mu_text_buffer_init(&note, page->text->arena);
    if (mu_field_is_true(resource, "blocked")) {
        mu_text_buffer_add(&note, "blocked");
    }
    if (json_is_false(managed)) {
        mu_text_buffer_add(&note, "%sunmanaged", note.length ? ", " : "");
    }
    if (reason) {
        mu_text_buffer_add(&note, "%s%s", note.length ? ", " : "",
                           is_told(page, mu_field_text(resource, "id"))
                               ? "see above"
                               : reason);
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
    struct mu_arena *arena = page->text->arena;
    const char *mark = symbol(page, "○", "-");
    const char *word = "stopped";
    enum mu_table_color color = MU_TABLE_YELLOW;

    if (tally->unknown > 0 && tally->active == 0) {
        mark = "?";
        word = "unknown";
        color = MU_TABLE_RED;
        pending = NULL;
    } else if (mu_field_is_true(item->json, "failed")) {
        mark = symbol(page, "✗", "x");
        word = "failed";
        color = MU_TABLE_RED;
    } else if (tally->promoted > 0) {
        mark = symbol(page, "◉", "+");
        word = "promoted";
        color = MU_TABLE_GREEN;
    } else if (tally->active > 0) {
        mark = symbol(page, "●", "*");
        word = tally->active < tally->count ? "partly started" : "started";
        color =
            tally->healthy < tally->count ? MU_TABLE_YELLOW : MU_TABLE_GREEN;
    }
    if (pending) {
        mark = symbol(page, "◌", "~");
        word = pending_word(pending);
        color = MU_TABLE_YELLOW;
    }
    row->cells[COLUMN_STATE].text = mu_text_make(arena, "%s %s", mark, word);
    row->cells[COLUMN_STATE].color = color;
    row->cells[COLUMN_NODE].text = nodes_text(page, tally);
    row->cells[COLUMN_SINCE].text = age_of(page, tally->since_ms);
    if (item->children.count == 0 || tally->active < tally->count) {
        row->cells[COLUMN_NOTE].text = note_of(page, item->json);
    }
}

static void add_item(const struct page *page, struct mu_table *table,
                     const struct item *item, unsigned indent);

static void
add_children(const struct page *page, struct mu_table *table,
             const struct item *item, unsigned indent)
{
    for (size_t i = 0; i < item->children.count; i++) {
        const struct item *child = &page->items.items[item->children.items[i]];
        struct tally tally = {0};

        count_below(page, child, &tally);
        if (page->view->is_full || tally.healthy < tally.count) {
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
    unsigned wanted;

    count_below(page, item, &tally);
    row->indent = indent;
    row->cells[COLUMN_NAME].text = item->id;
    if (item->children.count > 0) {
        wanted = mu_field_is_true(item->json, "promotable") ? tally.promoted
                                                            : tally.active;
        row->cells[COLUMN_NAME].text = mu_text_make(
            table->arena, "%s  %s %u/%u", item->id,
            mu_field_is_true(item->json, "promotable") ? "promotable"
            : kind                                     ? kind
                                                       : "",
            wanted, tally.count);
    }
    fill_state(page, row, item, &tally);
    if (item->children.count > 0 &&
        (page->view->is_full || tally.healthy < tally.count)) {
        add_children(page, table, item, indent + 2);
    }
}

/* Many healthy primitives: one list per node. */
static void
write_folded(const struct page *page, struct mu_table *table)
{
    const json_t *node;
    size_t i;

    table->columns_count = 2;
    table->dispensable = 2;
    json_array_foreach(json_object_get(page->status, "nodes"), i, node)
    {
        const char *name = mu_field_text(node, "name");
        struct mu_text_buffer list;
        struct mu_table_row *row;

        mu_text_buffer_init(&list, table->arena);
        for (size_t j = 0; j < page->items.count && name; j++) {
            const struct item *item = &page->items.items[j];
            const json_t *nodes = json_object_get(item->json, "nodes");
            const char *at = json_string_value(json_array_get(nodes, 0));
            const char *kind = mu_field_text(item->json, "kind");

            if (item->is_top && kind && strcmp(kind, "primitive") == 0 &&
                is_healthy(item->json) && json_array_size(nodes) == 1 && at &&
                strcmp(at, name) == 0) {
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
                           "RESOURCES\n  none   define one with: muster "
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

        if (!item->is_top) {
            continue;
        }
        if (rows > ROWS_UNFOLDED_MAX && !page->view->is_full && kind &&
            !mu_field_is_true(page->status, "nodes_hidden") &&
            strcmp(kind, "primitive") == 0 && is_healthy(item->json) &&
            json_array_size(json_object_get(item->json, "nodes")) == 1) {
            folded++;
            continue;
        }
        add_item(page, &table, item, 2);
    }
    if (folded > 0) {
        mu_table_write(&table, page->text);
        table.rows.count = 0;
        write_folded(page, &table);
        return;
    }
    mu_table_write(&table, page->text);
}

void
mu_muster_status_render(const json_t *status,
                        const struct mu_muster_status_view *view,
                        struct mu_text_buffer *text)
{
    struct page page = {.status = status, .view = view, .text = text};

    page.now_ms = time_of(status, "now");
    if (!view->is_quiet) {
        write_header(&page);
        write_self_fencing(&page);
    }
    write_problems(&page);
    if (!view->is_quiet) {
        mu_override_text_write(status, view, text);
        write_nodes(&page);
    }
    write_resources(&page);
    write_jobs(&page);
    if (view->is_full && !view->is_quiet) {
        mu_load_text_write(status, view->is_color, text);
    }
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
    const json_t *node;
    size_t online = 0;
    size_t i;

    if (are_hidden && json_array_size(nodes) == 0) {
        return "nodes hidden by your roles";
    }
    json_array_foreach(nodes, i, node)
    {
        bool is_up = counts_waiting && mu_field_is_true(node, "pending");

        online += is_up || mu_field_is_true(node, "online") ? 1 : 0;
    }
    return mu_text_make(arena, "%zu of %zu %snodes %s", online,
                        json_array_size(nodes), are_hidden ? "visible " : "",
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

    return mu_field_is(status, "health", "healthy") && json_is_integer(count) &&
           json_integer_value(count) == 0 &&
           json_array_size(json_object_get(status, "nodes")) > 1;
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

void
mu_muster_status_jobs(const json_t *status, struct mu_text_buffer *text)
{
    static const char *const names[][2] = {{"lost", "lost since yesterday"},
                                           {"failed", "failed since yesterday"},
                                           {"running", "running"},
                                           {"waiting", "waiting"}};
    const json_t *jobs = json_object_get(status, "jobs");
    const char *between = "";

    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        int64_t count = mu_field_number(jobs, names[i][0]);

        if (count > 0) {
            mu_text_buffer_add(text, "%s%lld %s", between, (long long)count, names[i][1]);
            between = ", ";
        }
    }
}

int
mu_muster_status_exit(const json_t *status)
{
    const char *health = mu_field_text(status, "health");

    if (health && strcmp(health, "healthy") == 0) {
        return 0;
    }
    return health && strcmp(health, "outage") == 0 ? 2 : 1;
}
