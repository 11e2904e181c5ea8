/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/preview/preview.h"

#include <stdio.h>
#include <string.h>

#include "api/review_json.h"
#include "base/array.h"
#include "base/index.h"
#include "base/steps.h"
#include "base/vec.h"
#include "crm/crm.h"
#include "doc/doc_stream.h"
#include "explain/annotate.h"
#include "explain/why.h"
#include "cib/cib_request.h"
#include "model/names.h"
#include "model/override.h"
#include "review/caveat.h"
#include "show/stateless.h"
#include "tools/common/cli/field.h"
#include "tools/common/config/read_cib.h"
#include "sched/sched.h"
#include "show/show.h"
#include "tools/common/cli/line_fold.h"
#include "tools/common/cli/output.h"
#include "tools/common/cli/scrub.h"
#include "tools/common/cli/table.h"
#include "tools/common/client/review.h"
#include "tools/common/client/snapshot.h"
#include "tools/common/config/xml.h"
#include "tools/common/preview/audit_run.h"
#include "tools/common/preview/lease_preview.h"
#include "tools/common/preview/load_preview.h"
#include "tools/common/preview/pending_preview.h"
#include "tools/common/preview/plan_names.h"
#include "whatif/downtime.h"
#include "whatif/oscillation.h"

enum { HEAD_SIZE = 256 };

/* One object of a printed configuration. */
struct paragraph {
    const char *text;
    size_t size;
    char head[HEAD_SIZE]; /* Keyword and id. */
};

struct paragraphs {
    MU_VEC(struct paragraph) items;
    struct mu_index heads; /* Position of the first with a head. */
};

/* An object that is not the same in both; null where it is not there. */
struct difference {
    const struct paragraph *old;
    const struct paragraph *new;
};

/* What of two configurations is not the same. */
struct change {
    struct paragraphs old; /* Perhaps a little more. */
    struct paragraphs new;
    MU_VEC(struct difference) differences;
};

static enum mu_doc_stream_choice
keep_configuration(void *context, const struct mu_doc_stream_tag *tag)
{
    (void)context;
    if (strcmp(tag->name, "cib") == 0) {
        return MU_DOC_STREAM_KEEP_ENTER;
    }
    return strcmp(tag->name, "status") == 0 ? MU_DOC_STREAM_SKIP
                                            : MU_DOC_STREAM_KEEP;
}

static int
read_configuration(struct mu_tool *tool, struct mu_span xml,
                   struct mu_doc **ret_doc)
{
    const struct mu_doc_stream stream = {.start = keep_configuration,
                                         .keeps_comments = true};
    struct mu_errbuf err = {0};

    return mu_doc_stream_read(xml, &stream, ret_doc, &err)
               ? mu_tool_fail_errbuf(tool, "configuration", &err)
               : MU_TOOL_OK;
}

static bool
has_reference(const struct mu_doc_element *top)
{
    MU_DOC_FOREACH_IN_TREE(one, top) {
        if (mu_doc_get(one, "id-ref")) {
            return true;
        }
    }
    return false;
}

/* Removes what is the same in a section of both. What refers to parts of
 * others stays: these are printed differently when something does. */
static void
forget_equal(struct mu_tool *tool, struct mu_doc *old, struct mu_doc *new,
             const char *section)
{
    const struct mu_doc_element *from = mu_cib_request_find_section(old, section);
    const struct mu_doc_element *to = mu_cib_request_find_section(new, section);
    MU_VEC(const struct mu_doc_element *) ones = {0};
    const struct mu_doc_element *next;
    struct mu_index ids;

    if (!from || !to) {
        return;
    }
    mu_index_init(&ids, &tool->arena);
    for (next = mu_doc_first(to); next; next = mu_doc_next(next)) {
        if (mu_doc_get(next, "id") &&
            mu_index_add(&ids, mu_doc_get(next, "id"), (uint32_t)ones.count)) {
            *mu_vec_add(&tool->arena, &ones) = next;
        }
    }
    next = mu_doc_first(from);
    while (next) {
        const struct mu_doc_element *one = next;
        uint32_t at = mu_index_find(&ids, mu_doc_get(one, "id"));

        next = mu_doc_next(one);
        if (at != MU_INDEX_NONE && !has_reference(one) &&
            mu_digest_is_equal(mu_doc_digest(one),
                               mu_doc_digest(ones.items[at]))) {
            mu_doc_remove(mu_doc_edit(old, one));
            mu_doc_remove(mu_doc_edit(new, ones.items[at]));
        }
    }
}

/* Names the object whose statement starts with 'line', of 'size' bytes. */
static void
head_set(struct paragraph *paragraph, const char *line, size_t size)
{
    static const char id_start[] = " id=\"";
    const char *id = strncmp(line, "xml <", strlen("xml <")) == 0
                         ? strstr(line, id_start)
                         : NULL;
    size_t length = strcspn(line, " \n");

    if (id && id < line + size) {
        const char *tag = line + strlen("xml <");

        id += strlen(id_start);
        mu_text_format(paragraph->head, HEAD_SIZE, "%.*s %.*s",
                       (int)strcspn(tag, " "), tag, (int)strcspn(id, "\""), id);
        return;
    }
    if (length < size) {
        length += 1 + strcspn(line + length + 1, " \n");
    }
    mu_text_format(paragraph->head, HEAD_SIZE, "%.*s", (int)length, line);
}

/* An object is its comments, its statement and the continuation lines. */
static void
split(struct mu_tool *tool, const char *text, struct paragraphs *paragraphs)
{
    struct paragraph *current = NULL;
    bool is_continued = false;

    while (*text) {
        size_t size = strcspn(text, "\n");
        size_t whole = size + (text[size] ? 1 : 0);

        if (!current || (*current->head && !is_continued && *text != '\t' &&
                         *text != ' ')) {
            current = mu_vec_add(&tool->arena, &paragraphs->items);
            *current = (struct paragraph){.text = text};
        }
        if (!*current->head && *text != '#') {
            head_set(current, text, size);
        }
        is_continued = *text != '#' && size > 0 && text[size - 1] == '\\';
        current->size += whole;
        text += whole;
    }
    mu_index_init(&paragraphs->heads, &tool->arena);
    for (size_t i = 0; i < paragraphs->items.count; i++) {
        (void)mu_index_add(&paragraphs->heads, paragraphs->items.items[i].head,
                           (uint32_t)i);
    }
}

static int
print_objects(struct mu_tool *tool, const struct mu_doc *doc,
              struct paragraphs *ret_paragraphs)
{
    struct mu_crm_print_options options = {.detail = MU_CRM_FULL};
    struct mu_crm_selection everything = {0};
    struct mu_report report;
    struct mu_text_buffer text;

    mu_report_init(&report, &tool->arena);
    mu_text_buffer_init(&text, &tool->arena);
    if (mu_crm_print(doc, &everything, &options, &report, &text)) {
        return mu_tool_fail(tool, "cannot show the configuration: %s",
                            report.count ? report.items[0].message : "unknown");
    }
    split(tool, text.data ? text.data : "", ret_paragraphs);
    return MU_TOOL_OK;
}

static const struct paragraph *
find(const struct paragraphs *paragraphs, const char *head)
{
    uint32_t at = mu_index_find(&paragraphs->heads, head);

    return at == MU_INDEX_NONE ? NULL : &paragraphs->items.items[at];
}

static void
compare(struct mu_tool *tool, struct change *change)
{
    for (size_t i = 0; i < change->old.items.count; i++) {
        const struct paragraph *one = &change->old.items.items[i];
        const struct paragraph *other = find(&change->new, one->head);

        if (!other || other->size != one->size ||
            memcmp(other->text, one->text, one->size) != 0) {
            *mu_vec_add(&tool->arena, &change->differences) =
                (struct difference){one, other};
        }
    }
    for (size_t i = 0; i < change->new.items.count; i++) {
        const struct paragraph *one = &change->new.items.items[i];

        if (!find(&change->old, one->head)) {
            *mu_vec_add(&tool->arena, &change->differences) =
                (struct difference){NULL, one};
        }
    }
}

/* Prints what differs between two <cib>s: most changes leave nearly all objects
 * as they are. */
static int
print_changed(struct mu_tool *tool, struct mu_span before, struct mu_span after,
              struct change *ret_change)
{
    MU_XML_AUTO struct mu_doc *old = NULL;
    MU_XML_AUTO struct mu_doc *new = NULL;
    int code = read_configuration(tool, before, &old);

    if (!code) {
        code = read_configuration(tool, after, &new);
    }
    if (!code) {
        static const char *const sections[] = {"nodes", "resources",
                                               "constraints"};

        for (unsigned i = 0; i < sizeof(sections) / sizeof(*sections); i++) {
            forget_equal(tool, old, new, sections[i]);
        }
        code = print_objects(tool, old, &ret_change->old);
    }
    if (!code) {
        code = print_objects(tool, new, &ret_change->new);
    }
    if (!code) {
        compare(tool, ret_change);
    }
    return code;
}

/* Compares lines without the backslash that joins them. */
static bool
has_line(const struct paragraph *paragraph, const char *line, size_t size)
{
    const char *at = paragraph->text;
    const char *end = paragraph->text + paragraph->size;

    while (at < end) {
        size_t whole = strcspn(at, "\n");
        size_t its = whole;

        while (its > 0 && (at[its - 1] == '\\' || at[its - 1] == ' ')) {
            its--;
        }
        if (its == size && memcmp(at, line, size) == 0) {
            return true;
        }
        at += whole + 1;
    }
    return false;
}

/* Tells whether 'other' has a line that looks like 'shown' once its secrets are removed. */
static bool
has_scrubbed_line(struct mu_arena *arena, const struct paragraph *other, const char *shown)
{
    struct mu_scrub scrub = {.arena = arena};
    struct mu_text_buffer text;

    if (!other || !strstr(shown, MU_NAMES_HIDDEN)) {
        return false;
    }
    mu_text_buffer_init(&text, arena);
    mu_scrub_text(&scrub, "", other->text, other->size, &text);
    return text.data &&
           has_line(&(struct paragraph){.text = text.data, .size = strlen(text.data)}, shown,
                    strlen(shown));
}

/* Writes the lines of 'from' that 'other' does not have; its head always. What
 * changes is shown to colleagues: of a secret only that it does. */
static void
write_lines(const struct mu_tool *tool, const struct paragraph *from,
            const struct paragraph *other, char sign,
            struct mu_text_buffer *text)
{
    const char *at = from->text;
    const char *end = from->text + from->size;
    struct mu_scrub scrub = {.arena = text->arena};
    bool is_first = true;

    while (at < end) {
        size_t whole = strcspn(at, "\n");
        size_t size = whole;
        bool is_common;

        while (size > 0 && (at[size - 1] == '\\' || at[size - 1] == ' ')) {
            size--;
        }
        is_common = other && has_line(other, at, size);
        if (!is_common || (is_first && *at != '#' && sign == '-')) {
            struct mu_text_buffer line;

            mu_text_buffer_init(&line, text->arena);
            mu_text_buffer_add(&line, "%c ", is_common ? ' ' : sign);
            mu_scrub_text(&scrub, "", at, size, &line);
            if (!is_common && sign == '+' &&
                has_scrubbed_line(text->arena, other, line.data + strlen("+ "))) {
                mu_text_buffer_add(&line, "  # a hidden value differs");
            }
            mu_table_paint(tool->is_color,
                           is_common     ? MU_TABLE_PLAIN
                           : sign == '-' ? MU_TABLE_RED
                                         : MU_TABLE_GREEN,
                           line.data, text);
            mu_text_buffer_append(text, "\n", 1);
        }
        is_first = is_first && *at == '#';
        at += whole + 1;
    }
}

int
mu_preview_diff(struct mu_tool *tool, struct mu_span before,
                struct mu_span after, struct mu_text_buffer *text)
{
    struct change change = {0};
    int code = print_changed(tool, before, after, &change);

    for (size_t i = 0; i < change.differences.count; i++) {
        const struct difference *one = &change.differences.items[i];

        if (one->old) {
            write_lines(tool, one->old, one->new, '-', text);
        }
        if (one->new) {
            write_lines(tool, one->new, one->old, '+', text);
        }
    }
    return code;
}

static json_t *
object_json(const struct difference *one)
{
    const struct paragraph *before = one->old;
    const struct paragraph *after = one->new;

    return json_pack(
        "{s:s, s:s, s:o, s:o}", "object", before ? before->head : after->head,
        "change", !before ? "added" : !after ? "deleted" : "changed", "before",
        before ? json_stringn(before->text, before->size) : json_null(),
        "after", after ? json_stringn(after->text, after->size) : json_null());
}

int
mu_preview_diff_json(struct mu_tool *tool, struct mu_span before,
                     struct mu_span after, json_t **ret_json)
{
    struct change change = {0};
    int code = print_changed(tool, before, after, &change);

    if (code) {
        return code;
    }
    *ret_json = json_array();
    for (size_t i = 0; i < change.differences.count; i++) {
        (void)json_array_append_new(*ret_json,
                                    object_json(&change.differences.items[i]));
    }
    return MU_TOOL_OK;
}

static void
write_action(struct mu_why_waits *waits, uint32_t index, struct mu_table *table)
{
    const struct mu_snapshot *snapshot = waits->why->snapshot;
    const struct mu_action *action = &waits->why->plan->actions[index];
    const char *until = mu_why_spared(waits, index);
    const char *cause = action->cause;
    struct mu_table_row *row = mu_table_add(table);
    const char *node = mu_plan_names_node(snapshot, action->node);

    row->indent = 2;
    row->cells[0].text = action->task == MU_TASK_FENCE_ON ? "unfence"
                         : action->kind == MU_ACTION_FENCE
                             ? mu_text_make(table->arena, "fence (%s)",
                                            mu_plan_task_name(action->task))
                             : mu_plan_word(action->task, action->op.name);
    row->cells[0].color =
        action->kind == MU_ACTION_FENCE || action->task == MU_TASK_STOP
            ? MU_TABLE_YELLOW
            : MU_TABLE_PLAIN;
    row->cells[1].text =
        mu_text_make(table->arena, "%s%s%s%s",
                     action->instance   ? action->instance
                     : action->op.resource ? action->op.resource
                                        : "",
                     action->op.resource && node ? " on " : "", node ? node : "",
                     action->in_flight ? " (in progress)" : "");
    row->cells[2].text = mu_why_first_line(table->arena, &cause);
    while (cause) {
        mu_table_add(table)->cells[2].text = mu_steps_split_next(table->arena, &cause);
    }
    if (until) {
        mu_table_add(table)->cells[2].text = mu_text_make(table->arena, "after %s", until);
    }
}

/* With 'is_partial', only downtimes that begin and end within this plan are written. */
static void
write_downtimes(const struct mu_snapshot *snapshot, const struct mu_plan *plan, bool is_partial,
                struct mu_text_buffer *text)
{
    const struct mu_downtimes *downtimes =
        mu_downtime_estimate(text->arena, snapshot, plan);
    const char *heading = "impact on resources:\n";

    for (uint32_t i = 0; i < downtimes->count; i++) {
        if (!is_partial || downtimes->items[i].kind == MU_DOWNTIME_PAUSES) {
            mu_text_buffer_add(text, "%s  %s\n", heading,
                               mu_downtime_text(text->arena, snapshot, plan, &downtimes->items[i]));
            heading = "";
        }
    }
}

/* The heading begins with 'when'. */
static void
write_actions(const struct mu_tool *tool, const struct mu_snapshot *snapshot,
              const struct mu_plan *plan, const char *when, struct mu_text_buffer *text)
{
    struct mu_table table = {.arena = text->arena,
                             .columns_count = 3,
                             .dispensable = 3,
                             .width = tool->width,
                             .is_color = tool->is_color};
    const struct mu_why why = {text->arena, snapshot, plan};
    struct mu_why_waits waits = mu_why_waits_look(&why);
    bool *is_done = mu_arena_new(text->arena, bool, plan->actions_count + 1);
    uint32_t left = plan->actions_count;
    bool is_moving = true;

    if (plan->suspension) {
        mu_text_buffer_add(text, "%sthe cluster could not plan its actions\n", when);
        return;
    }
    /* Repeated passes: an action is listed after all that it waits for. The
     * plan has no cycle, so each pass lists at least one. */
    while (left > 0 && is_moving) {
        is_moving = false;
        for (uint32_t i = 0; i < plan->actions_count; i++) {
            const struct mu_action *one = &plan->actions[i];
            bool is_ready = !is_done[i];

            for (uint32_t j = 0; j < one->after_count && is_ready; j++) {
                is_ready = is_done[one->after[j]];
            }
            if (!is_ready) {
                continue;
            }
            is_done[i] = true;
            is_moving = true;
            left--;
            if (mu_preview_is_of_interest(tool, one)) {
                write_action(&waits, i, &table);
            }
        }
    }
    mu_text_buffer_add(text, "%s%s\n", when,
                       table.rows.count > 0 ? "the cluster would then:"
                                            : "the cluster would do nothing");
    mu_table_write(&table, text);
}

static bool
stays_stopped(const struct mu_plan_placement *one)
{
    return one->role <= MU_ROLE_STOPPED && one->reason && !one->is_removed;
}

/* What stays stopped, and the warnings. */
static void
write_outcome(const struct mu_snapshot *snapshot, const struct mu_plan *plan,
              struct mu_text_buffer *text)
{
    const char *restless = mu_oscillation_predict(text->arena, snapshot, plan);

    for (uint32_t i = 0; i < plan->after_count; i++) {
        const struct mu_plan_placement *one = &plan->after[i];

        if (stays_stopped(one)) {
            const char *reason = one->reason;

            mu_text_buffer_add(text, "%s stays stopped: %s\n",
                               one->instance ? one->instance : one->resource,
                               mu_why_first_line(text->arena, &reason));
            while (reason) {
                mu_text_buffer_add(text, "  %s\n", mu_steps_split_next(text->arena, &reason));
            }
        }
    }
    for (uint32_t i = 0; i < plan->warnings_count; i++) {
        mu_text_buffer_add(text, "warning: %s\n", plan->warnings[i]);
    }
    if (restless) {
        mu_text_buffer_add(text, "warning: %s\n", restless);
    }
}

static void
add_folded(const struct mu_tool *tool, const struct mu_snapshot *snapshot,
           const struct mu_text_buffer *plan, struct mu_text_buffer *text)
{
    mu_text_buffer_add(text, "%s",
                       mu_line_fold_is_wanted(tool, snapshot->status)
                           ? mu_line_fold(text->arena, plan->data)
                           : plan->data);
}

void
mu_preview_plan(const struct mu_tool *tool, const struct mu_snapshot *snapshot,
                const struct mu_plan *plan, struct mu_text_buffer *text)
{
    struct mu_text_buffer own;

    mu_text_buffer_init(&own, text->arena);
    write_actions(tool, snapshot, plan, "", &own);
    write_downtimes(snapshot, plan, false, &own);
    write_outcome(snapshot, plan, &own);
    add_folded(tool, snapshot, &own, text);
}

/* Tells whether the plan clears a failure. Only the next plan can start what it has blocked. */
static bool
is_clearing(const struct mu_plan *plan)
{
    for (uint32_t i = 0; i < plan->actions_count; i++) {
        if (plan->actions[i].task == MU_TASK_CLEAR_FAILCOUNT) {
            return true;
        }
    }
    return false;
}

static bool
has_news(const struct mu_tool *tool, const struct mu_plan *plan)
{
    for (uint32_t i = 0; i < plan->actions_count; i++) {
        if (mu_preview_is_of_interest(tool, &plan->actions[i])) {
            return true;
        }
    }
    return false;
}

static json_t *
downtime_json(struct mu_arena *arena, const struct mu_snapshot *snapshot,
              const struct mu_plan *plan, const struct mu_downtime *one)
{
    static const char *const kinds[] = {
        [MU_DOWNTIME_BEGINS] = "begins",
        [MU_DOWNTIME_PAUSES] = "pauses",
        [MU_DOWNTIME_ENDS] = "ends",
        [MU_DOWNTIME_MIGRATES] = "migrates",
    };

    return json_pack(
        "{s:s, s:b, s:s, s:s?, s:s?, s:I, s:o, s:b, s:s}", "service", one->service, "promotion",
        one->is_promotion, "kind", kinds[one->kind], "from",
        mu_plan_names_node(snapshot, one->from), "to", mu_plan_names_node(snapshot, one->to),
        "begin_ms", (json_int_t)one->begin_ms, "end_ms",
        one->end_ms == INT64_MAX ? json_null() : json_integer((json_int_t)one->end_ms), "measured",
        one->unmeasured == MU_PLAN_NONE, "text", mu_downtime_text(arena, snapshot, plan, one));
}

static json_t *
downtimes_json(struct mu_arena *arena, const struct mu_snapshot *snapshot,
               const struct mu_plan *plan)
{
    const struct mu_downtimes *downtimes = mu_downtime_estimate(arena, snapshot, plan);
    json_t *services = json_array();

    for (uint32_t i = 0; i < downtimes->count; i++) {
        (void)json_array_append_new(services,
                                    downtime_json(arena, snapshot, plan, &downtimes->items[i]));
    }
    return services;
}

/* The downtime of a service over several plans. */
struct joined_downtime {
    struct mu_downtime downtime;
    const struct mu_plan *plan; /* That its 'unmeasured' refers to. */
};

/* Returns the effect of plans of which each starts when the previous one is complete. */
static json_t *
downtimes_join_json(struct mu_arena *arena, const struct mu_plan_chain *chain)
{
    MU_VEC(struct joined_downtime) all = {0};
    struct joined_downtime elapsed = {.downtime.unmeasured = MU_PLAN_NONE};
    json_t *services = json_array();

    for (const struct mu_plan_step *step = chain->steps; step < chain->steps + chain->count; step++) {
        const struct mu_downtimes *own = mu_downtime_estimate(arena, step->snapshot, step->expected);
        size_t earlier_count = all.count;

        for (uint32_t i = 0; i < own->count; i++) {
            struct joined_downtime one = {own->items[i], step->expected};
            struct mu_downtime *now = &one.downtime;
            struct joined_downtime *down = MU_FIND(
                old, all.items, earlier_count,
                now->kind == MU_DOWNTIME_BEGINS && old->downtime.kind == MU_DOWNTIME_ENDS &&
                    old->downtime.is_promotion == now->is_promotion &&
                    strcmp(old->downtime.service, now->service) == 0);

            if (!down) {
                *mu_vec_add(arena, &all) = one;
                continue;
            }
            now->kind = MU_DOWNTIME_PAUSES;
            now->from = down->downtime.from;
            now->begin_ms = down->downtime.begin_ms;
            now->end_ms += elapsed.downtime.end_ms;
            if (now->unmeasured == MU_PLAN_NONE && elapsed.plan) {
                now->unmeasured = elapsed.downtime.unmeasured;
                one.plan = elapsed.plan;
            }
            *down = one;
        }
        elapsed.downtime.end_ms += own->whole_ms;
        if (own->unmeasured != MU_PLAN_NONE) {
            elapsed.downtime.unmeasured = own->unmeasured;
            elapsed.plan = step->expected;
        }
    }
    for (size_t i = 0; i < all.count; i++) {
        (void)json_array_append_new(services, downtime_json(arena, chain->steps[0].snapshot,
                                                            all.items[i].plan, &all.items[i].downtime));
    }
    return services;
}

/* Tells whether the plan keeps a former primary stopped, which the next plan starts. */
static bool
is_switching(const struct mu_plan *plan)
{
    for (uint32_t i = 0; i < plan->reasons_count; i++) {
        if (plan->reasons[i].kind == MU_REASON_LOCATION &&
            strcmp(plan->reasons[i].source, MU_OVERRIDE_STOP_FIRST) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns how the heading of 'step', which is not the first, begins. */
static const char *
describe_transition(const struct mu_plan_step *step)
{
    const struct mu_plan_step *previous = step - 1;

    if (step->is_reverted) {
        return "after that, the change is reverted, and ";
    }
    if (is_clearing(previous->plan)) {
        return "with the failures cleared, ";
    }
    return MU_ANY(action, previous->expected->actions, previous->expected->actions_count,
                  mu_plan_chain_find_connected(previous->snapshot, action))
               ? "with the remote nodes connected, "
               : "after that, ";
}

static void
write_chain(const struct mu_tool *tool, const struct mu_plan_chain *chain, const char *move,
            struct mu_text_buffer *text)
{
    const struct mu_plan_step *first = chain->steps;
    const struct mu_plan_step *last = &chain->steps[chain->count - 1];
    struct mu_text_buffer own;

    mu_text_buffer_init(&own, text->arena);
    if (move) {
        mu_text_buffer_add(text, "%s\n", move);
    }
    write_actions(tool, first->snapshot, first->plan, move ? "apart from that, " : "", &own);
    if (!move) {
        write_downtimes(first->snapshot, first->expected,
                        first != last && (first[1].is_reverted || is_switching(first->plan)), &own);
    }
    for (const struct mu_plan_step *step = first + 1; step <= last; step++) {
        write_actions(tool, step->snapshot, step->plan, describe_transition(step), &own);
        write_downtimes(step->snapshot, step->expected, true, &own);
    }
    write_outcome(last->snapshot, last->plan, &own);
    add_folded(tool, first->snapshot, &own, text);
}

static void
add_chain_json(struct mu_arena *arena, const struct mu_plan_chain *chain, json_t *answer)
{
    json_auto_t *later = json_array();

    for (uint32_t i = 0; i < chain->count; i++) {
        json_t *plan = mu_preview_plan_json(arena, chain->steps[i].snapshot, chain->steps[i].plan);

        if (i < 2) {
            (void)json_object_set_new(answer, i == 0 ? "plan" : "next_plan", plan);
        } else {
            (void)json_array_append_new(later, plan);
            (void)json_object_set(answer, "later_plans", later);
        }
    }
    if (chain->count > 1) {
        bool is_reverted = MU_ANY(step, chain->steps, chain->count, step->is_reverted);

        (void)json_object_set_new(answer, "services", downtimes_join_json(arena, chain));
        (void)json_object_set_new(answer, "reverts", json_boolean(is_reverted));
    }
}

void
mu_preview_add_outcome(struct mu_tool *tool, struct mu_review_outcome *outcome,
                       const char *move, json_t *answer, struct mu_text_buffer *text)
{
    struct mu_plan_chain chain = *mu_outcome_get_chain(outcome);
    const mu_caveats warnings = mu_caveat_list_warnings(outcome);
    const mu_caveats limits = mu_caveat_list_limits(outcome);

    MU_KEEP_IF(step, chain.steps, chain.count, step == chain.steps || has_news(tool, step->plan));
    if (!answer) {
        write_chain(tool, &chain, move, text);
        for (size_t i = 0; i < warnings.count; i++) {
            if (mu_review_record_finding(tool, warnings.items[i])) {
                mu_text_buffer_add(text, "warning: %s\n", warnings.items[i]);
            }
        }
        for (size_t i = 0; i < limits.count; i++) {
            mu_text_buffer_add(text, "note: %s\n", limits.items[i]);
        }
        return;
    }
    add_chain_json(text->arena, &chain, answer);
    (void)json_object_set_new(answer, "disruptions", mu_review_json_write_disruptions(outcome, NULL));
    if (move) {
        (void)json_object_set_new(answer, "balance", json_string(move));
    }
    for (size_t i = 0; i < warnings.count; i++) {
        (void)json_array_append_new(json_object_get(json_object_get(answer, "plan"), "warnings"),
                                    json_string(warnings.items[i]));
    }
    if (limits.count > 0) {
        (void)json_object_set_new(answer, "limits", mu_field_build_strings(limits.items, limits.count));
    }
}

static void
warn_stranded(struct mu_tool *tool, const struct mu_snapshot *snapshot, const struct mu_plan *plan)
{
    const char *stranded = mu_show_stateless_describe_stranded(snapshot, plan, &tool->arena);

    if (stranded) {
        mu_tool_warn(tool, "%s", stranded);
    }
}

/* Tells whether the plan stops resources, and every node that is online is in standby. */
static bool
is_emptying(const struct mu_snapshot *snapshot, const struct mu_plan *plan)
{
    bool has_standby = false;
    bool has_stop = false;

    for (uint32_t i = 0; i < snapshot->status->nodes_count; i++) {
        const struct mu_plan_node *node = &plan->nodes_after[i];

        if (node->is_online && !node->is_standby) {
            return false;
        }
        has_standby |= node->is_online;
    }
    for (uint32_t i = 0; i < plan->actions_count; i++) {
        has_stop |= plan->actions[i].task == MU_TASK_STOP;
    }
    return has_standby && has_stop;
}

static void
add_self_fencing(const char *consequence, json_t *answer, struct mu_text_buffer *text)
{
    if (consequence && answer) {
        (void)json_object_set_new(answer, "self_fencing", json_string(consequence));
    } else if (consequence) {
        mu_text_buffer_add(text, "self-fencing: %s\n", consequence);
    }
}

static void
add_pending(struct mu_pending_preview change, struct mu_span before, json_t *answer,
            struct mu_text_buffer *text)
{
    struct mu_snapshot *without;

    if (mu_pending_preview_is_needed(change.plan) &&
        !mu_read_cib(text->arena, before, change.after->now_ms, MU_CONFIG_LENIENT, &without,
                     NULL)) {
        change.before = without;
        mu_pending_preview_add_warnings(&change, answer, text);
    }
}

/* A plan from a part of the cluster can be wrong, but the daemon has planned with all of it. */
static int
show_daemon_disruptions(const struct mu_cib_edit *edit)
{
    struct mu_tool *tool = edit->tool;
    struct mu_text_buffer text;
    int code;

    mu_text_buffer_init(&text, &tool->arena);
    code = mu_preview_diff(tool, mu_cib_edit_before(edit), mu_cib_edit_after(edit), &text);
    if (code) {
        return code;
    }
    mu_tool_warn(tool, "your roles hide part of the cluster, so this preview lists only the "
                       "disruptions, with \"...\" for a hidden name");
    mu_text_buffer_add(&text, "the cluster would%s\n",
                       json_array_size(edit->disruptions) > 0 ? ":" : " disrupt nothing");
    mu_field_foreach_in(one, edit->disruptions) {
        const char *resource = mu_field_text(one, "resource");

        mu_text_buffer_add(&text, "  %s %s%s%s\n", mu_field_text_or(one, "kind", ""),
                           resource ? resource : "", resource ? " on " : "",
                           mu_field_text_or(one, "node", "any node"));
    }
    mu_output_print(text.data);
    return MU_TOOL_OK;
}

int
mu_preview_show(const struct mu_cib_edit *edit)
{
    const bool prefers_daemon = edit->tool->is_partial && edit->disruptions;

    return prefers_daemon && !edit->tool->is_json ? show_daemon_disruptions(edit)
                                                  : mu_preview_show_assuming(edit, NULL);
}

int
mu_preview_show_assuming(const struct mu_cib_edit *edit, struct mu_snapshot *snapshot)
{
    struct mu_tool *tool = edit->tool;
    struct mu_span before = mu_cib_edit_before(edit);
    struct mu_review_outcome outcome = {
        .arena = &tool->arena, .after = snapshot, .xml = mu_cib_edit_after(edit)};
    struct mu_text_buffer text;
    const struct mu_plan *plan;
    json_t *answer = NULL;
    const char *alarm;
    int code;

    mu_text_buffer_init(&text, &tool->arena);
    code = mu_preview_diff(tool, before, outcome.xml, &text);
    if (!code && !snapshot && edit->has_status && !tool->is_status_hidden) {
        code = mu_snapshot_get_outcome(tool, edit->doc, &outcome);
    }
    if (code) {
        return code;
    }
    if (tool->is_json) {
        answer = json_pack("{s:s, s:s*, s:o*}", "difference", text.data ? text.data : "",
                           "revision", edit->base, "partial",
                           tool->is_partial ? json_true() : NULL);
    } else if (!text.data) {
        mu_text_buffer_add(&text, "the configuration would not change\n");
    }
    if (edit->has_status && tool->is_status_hidden) {
        mu_text_buffer_add(&text, MU_PREVIEW_UNKNOWN "\n");
        if (answer) {
            (void)json_object_set_new(answer, "plan", json_null());
            (void)json_object_set_new(answer, "alarm", json_null());
            (void)json_object_set_new(answer, "status_hidden", json_true());
        }
    } else if (edit->has_status) {
        const char *difference = text.data ? mu_arena_strdup(&tool->arena, text.data) : NULL;

        mu_cib_edit_warn_partial(tool);
        outcome.after = snapshot = mu_arena_copy(&tool->arena, outcome.after, sizeof(*snapshot));
        outcome.plan = plan = mu_snapshot_plan_change(tool, snapshot, before);
        alarm = mu_audit_run_alarm(tool, before, snapshot);
        if (is_emptying(snapshot, plan)) {
            mu_tool_warn(tool, "no node would be left to run resources, because all are in "
                               "standby or offline; bring another node online first");
        }
        warn_stranded(tool, snapshot, plan);
        mu_preview_add_outcome(tool, &outcome, mu_load_preview_describe_move(tool, snapshot), answer,
                               &text);
        add_pending(
            (struct mu_pending_preview){.after = snapshot, .plan = plan, .difference = difference},
            before, answer, &text);
        add_self_fencing(mu_lease_preview_change(tool, before, snapshot), answer, &text);
        if (answer) {
            (void)json_object_set_new(answer, "alarm",
                                      alarm ? json_string(alarm)
                                            : json_null());
        } else if (alarm) {
            mu_table_paint(tool->is_color, MU_TABLE_RED, alarm, &text);
            mu_text_buffer_add(&text, "\n");
        }
    }
    if (answer && tool->is_partial && edit->disruptions) {
        (void)json_object_set(answer, "disruptions", edit->disruptions);
    }
    if (!answer || !mu_tool_answer(tool, answer)) {
        mu_output_print(text.data);
    }
    return MU_TOOL_OK;
}

static bool
is_routine(const struct mu_action *action)
{
    return action->kind == MU_ACTION_PSEUDO || action->task == MU_TASK_MONITOR ||
           action->task == MU_TASK_NOTIFY || action->task == MU_TASK_CANCEL ||
           action->task == MU_TASK_DELETE;
}

static json_t *
stopped_json(const struct mu_plan *plan)
{
    json_t *stopped = json_array();

    for (uint32_t i = 0; i < plan->after_count; i++) {
        const struct mu_plan_placement *one = &plan->after[i];

        if (stays_stopped(one)) {
            (void)json_array_append_new(
                stopped, json_pack("{s:s, s:s}", "resource",
                                   one->instance ? one->instance : one->resource, "reason",
                                   one->reason));
        }
    }
    return stopped;
}

json_t *
mu_preview_plan_json(struct mu_arena *arena, const struct mu_snapshot *snapshot,
                     const struct mu_plan *plan)
{
    json_t *actions = mu_show_actions(snapshot, plan, arena);
    const char *restless = mu_oscillation_predict(arena, snapshot, plan);
    json_t *warnings = mu_field_build_strings(plan->warnings, plan->warnings_count);
    json_t *one;
    size_t at;

    json_array_foreach(actions, at, one)
    {
        /* These are for those who watch a plan. */
        (void)json_object_del(one, "kind");
        (void)json_object_del(one, "in_flight");
        (void)json_object_set_new(one, "routine", json_boolean(is_routine(&plan->actions[at])));
    }
    if (restless) {
        (void)json_array_append_new(warnings, json_string(restless));
    }
    return json_pack("{s:o, s:o, s:o, s:o}", "actions", actions, "services",
                     downtimes_json(arena, snapshot, plan), "warnings",
                     warnings, "stopped", stopped_json(plan));
}

bool
mu_preview_is_of_interest(const struct mu_tool *tool,
                          const struct mu_action *action)
{
    return action->kind != MU_ACTION_PSEUDO && (tool->is_full || !is_routine(action));
}
