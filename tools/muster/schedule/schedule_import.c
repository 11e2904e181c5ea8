/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/muster/schedule/schedule_import.h"

#include <stdarg.h>
#include <string.h>

#include "crm/crm.h"
#include "job/schedule.h"
#include "job/shell_words.h"
#include "sys/zone.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/output.h"
#include "tools/muster/commands.h"

enum { ID_LENGTH_MAX = 48 };

static const char preface[] =
    "# Each schedule runs once in the cluster; clone one that must run on every node.\n"
    "# A run is skipped while the previous run has not finished; see muster-schedule(8).\n";

int
mu_import_read_lines(struct mu_import *import, const char *path, mu_import_lines *lines)
{
    static const char byte_order_mark[] = "\xef\xbb\xbf";
    struct mu_tool *tool = import->tool;
    unsigned number = 1;
    char *text;
    size_t size;
    /* Not as text: converting the encoding would change the commands. */
    int error = mu_tool_read_file(tool, path, &text, &size);

    if (error) {
        return mu_error_file(tool, "read", path, error);
    }
    if (strlen(text) != size) {
        return mu_tool_fail(tool, "cannot import \"%s\": it is not a text file in UTF-8", path);
    }
    if (strncmp(text, byte_order_mark, strlen(byte_order_mark)) == 0) {
        text += strlen(byte_order_mark);
    }
    if (!strchr(text, '\n') && strchr(text, '\r') && strchr(text, '\r')[1]) {
        return mu_tool_fail(tool,
                            "cannot import \"%s\": its lines end in a carriage return; "
                            "convert it with: tr '\\r' '\\n'",
                            path);
    }
    while (*text) {
        size_t length = strcspn(text, "\n");
        bool is_unterminated = !text[length];
        char *next = text + length + (is_unterminated ? 0 : 1);

        text[length > 0 && text[length - 1] == '\r' ? length - 1 : length] = '\0';
        *mu_vec_add(&tool->arena, lines) = (struct mu_import_line){
            .path = path, .number = number++, .text = text, .is_unterminated = is_unterminated};
        text = next;
    }
    return MU_TOOL_OK;
}

char *
mu_import_trim(char *text)
{
    size_t length = strlen(text);

    while (length > 0 && strchr(" \t", text[length - 1])) {
        text[--length] = '\0';
    }
    return text + strspn(text, " \t");
}

void
mu_import_set_pair(struct mu_import *import, mu_import_pairs *pairs, const char *name,
                   const char *value)
{
    mu_import_pairs changed = {0}; /* A new array: copies of 'pairs' stay as they are. */

    for (size_t i = 0; i < pairs->count; i++) {
        if (strcmp(pairs->items[i].name, name) != 0) {
            *mu_vec_add(&import->tool->arena, &changed) = pairs->items[i];
        }
    }
    if (value) {
        *mu_vec_add(&import->tool->arena, &changed) =
            (struct mu_pair){.name = name, .value = value};
    }
    *pairs = changed;
}

/* Returns "FILE:LINE" in a form that is safe in a comment. */
static const char *
source_position(struct mu_arena *arena, const struct mu_import_line *line)
{
    const char *path =
        strcmp(line->path, "-") == 0 ? "stdin" : mu_text_clean(arena, line->path, MU_TEXT_LINE);

    return line->number > 0 ? mu_text_make(arena, "%s:%u", path, line->number) : path;
}

void
mu_import_warn_omitted(struct mu_import *import, const struct mu_import_line *line,
                       const char *format, ...)
{
    struct mu_arena *arena = &import->tool->arena;
    const char *place = source_position(arena, line);
    const char *text;
    va_list args;

    va_start(args, format);
    text = mu_text_clean(arena, mu_text_vmake(arena, format, args), MU_TEXT_LINE);
    va_end(args);
    mu_tool_warn(import->tool, "%s: %s", place, text);
    mu_text_buffer_add(&import->text, "# %s: %s.\n", place, text);
    (void)json_array_append_new(import->omissions,
                                json_pack("{s:s, s:s}", "source", place, "text", text));
}

static const char *
id_make(struct mu_import *import, const char *name)
{
    struct mu_arena *arena = &import->tool->arena;
    bool is_letter = (name[0] | 0x20) >= 'a' && (name[0] | 0x20) <= 'z';
    char *stem = mu_text_make(arena, "%s%.*s", is_letter ? "" : "job-", ID_LENGTH_MAX, name);
    const char *id = stem;

    for (char *at = stem; *at; at++) {
        if (!(*at >= '0' && *at <= '9') && mu_shell_words_variable_length(at) == 0) {
            *at = '-';
        }
    }
    while (!mu_index_add(&import->names, id, (uint32_t)import->suffixes.count)) {
        id = mu_text_make(arena, "%s-%u", stem,
                          ++import->suffixes.items[mu_index_find(&import->names, stem)]);
    }
    *mu_vec_add(arena, &import->suffixes) = 1;
    return id;
}

static struct mu_doc_element *
child_add(struct mu_doc_element *parent, const char *name, const char *id)
{
    struct mu_doc_element *child = mu_doc_add(parent, name);

    mu_doc_set(child, "id", id);
    return child;
}

static void
pairs_add(struct mu_arena *arena, struct mu_doc_element *primitive, const char *kind,
          const struct mu_pair *pairs, size_t count)
{
    const char *id = mu_text_make(arena, "%s-%s", mu_doc_get(primitive, "id"), kind);
    struct mu_doc_element *set = child_add(primitive, kind, id);

    for (size_t i = 0; i < count; i++) {
        struct mu_doc_element *pair =
            child_add(set, "nvpair", mu_text_make(arena, "%s-%s", id, pairs[i].name));

        mu_doc_set(pair, "name", pairs[i].name);
        mu_doc_set(pair, "value", pairs[i].value);
    }
}

/* The printer of the crm language knows how to quote any value. */
static void
primitive_print(struct mu_import *import, const char *id, const char *description,
                const mu_import_pairs *params)
{
    static const struct mu_pair meta = {.name = "critical", .value = "false"};
    static const struct mu_crm_print_options options = {.detail = MU_CRM_BRIEF};
    static const struct mu_crm_selection all = {0};
    struct mu_arena *arena = &import->tool->arena;
    struct mu_doc *doc = mu_doc_new("cib");
    struct mu_doc_element *primitive = child_add(
        mu_doc_add(mu_doc_add(mu_doc_edit(doc, mu_doc_root(doc)), "configuration"), "resources"),
        "primitive", id);
    struct mu_doc_element *op;
    struct mu_report report;

    mu_doc_set(primitive, "class", "ocf");
    mu_doc_set(primitive, "provider", "muster");
    mu_doc_set(primitive, "type", "schedule");
    if (description) {
        mu_doc_set(primitive, "description", mu_text_clean(arena, description, MU_TEXT_LINE));
    }
    pairs_add(arena, primitive, "instance_attributes", params->items, params->count);
    op = child_add(mu_doc_add(primitive, "operations"), "op",
                   mu_text_make(arena, "%s-monitor-30s", id));
    mu_doc_set(op, "name", "monitor");
    mu_doc_set(op, "interval", "30s");
    pairs_add(arena, primitive, "meta_attributes", &meta, 1);
    mu_report_init(&report, arena);
    (void)(mu_crm_print(doc, &all, &options, &report, &import->text) != 0); /* It is a CIB. */
    mu_doc_free(doc);
}

/* Returns the parameters in the order of the manual, with the environment. */
static mu_import_pairs
params_complete(struct mu_import *import, const struct mu_import_entry *entry)
{
    struct mu_arena *arena = &import->tool->arena;
    mu_import_pairs given = entry->params;
    mu_import_pairs params = {0};
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, arena);
    for (size_t i = 0; i < entry->environment.count; i++) {
        const struct mu_pair *pair = &entry->environment.items[i];

        mu_text_buffer_add(&text, "%s%s=%s", i > 0 ? " " : "", pair->name,
                           mu_shell_words_quote(arena, pair->value));
    }
    mu_import_set_pair(import, &given, "environment", text.data);
    for (const struct mu_schedule_parameter *one = mu_schedule_parameters; one->name; one++) {
        const char *value = mu_pair_find(given.items, (uint32_t)given.count, one->name);

        if (value && value[0] && !mu_text_equal_or_null(value, one->fallback)) {
            *mu_vec_add(arena, &params) = (struct mu_pair){.name = one->name, .value = value};
        }
    }
    return params;
}

void
mu_import_add_schedule(struct mu_import *import, const struct mu_import_line *line,
                       const struct mu_import_entry *entry)
{
    struct mu_arena *arena = &import->tool->arena;
    struct mu_errbuf err = {.text = ""};
    const struct mu_schedule_reader reader = {
        .arena = arena, .zones = &mu_zone_database, .err = &err};
    mu_import_pairs params = params_complete(import, entry);
    struct mu_schedule schedule;
    json_t *values;
    const char *id;

    for (size_t i = 0; i < params.count; i++) {
        if (!mu_doc_can_hold(params.items[i].value) ||
            params.items[i].value[mu_text_shown(params.items[i].value, MU_TEXT_LINES)]) {
            mu_import_warn_omitted(
                import, line,
                "not imported: the parameter %s would contain control characters or "
                "bytes that are not UTF-8; move them to a script",
                params.items[i].name);
            return;
        }
    }
    if (mu_schedule_read(&reader, params.items, (uint32_t)params.count, &schedule) < 0) {
        mu_import_warn_omitted(import, line, "not imported: %s", err.text);
        return;
    }
    if (mu_calendar_has_step_beyond_range(&schedule.due.calendar)) {
        mu_tool_warn(import->tool, "%s: \"%s\" %s", source_position(arena, line), schedule.when,
                     MU_CALENDAR_LONG_STEP);
    }
    id = id_make(import, entry->name);
    mu_text_buffer_add(&import->text, "# From %s\n", source_position(arena, line));
    primitive_print(import, id, entry->description, &params);
    values = json_object();
    for (size_t i = 0; i < params.count; i++) {
        (void)json_object_set_new(values, params.items[i].name, json_string(params.items[i].value));
    }
    (void)json_array_append_new(import->schedules,
                                json_pack("{s:s, s:s, s:o}", "name", id, "source",
                                          source_position(arena, line), "parameters", values));
}

static bool
has_suffix(const char *text, const char *suffix)
{
    return strlen(text) >= strlen(suffix) &&
           strcmp(text + strlen(text) - strlen(suffix), suffix) == 0;
}

static int
file_import(struct mu_import *import, const char *path)
{
    if (has_suffix(path, ".service")) {
        return MU_TOOL_OK; /* It is read with its timer, which is checked before. */
    }
    return has_suffix(path, ".timer") ? mu_import_timer(import, path)
                                      : mu_import_crontab(import, path);
}

/* A service may be named only next to its timer, as "backup.*" does. */
static int
arguments_check(const struct mu_import *import, int argc, char **argv)
{
    struct mu_tool *tool = import->tool;

    if (import->user && (import->is_system || !import->user[0])) {
        return mu_tool_usage(tool, "--user needs a name, and cannot be combined with --system");
    }
    for (int i = 0; i < argc; i++) {
        const char *timer = mu_text_make(&tool->arena, "%.*s.timer",
                                         (int)(strlen(argv[i]) - strlen(".service")), argv[i]);
        bool is_valid = !has_suffix(argv[i], ".service");

        for (int k = 0; k < argc && !is_valid; k++) {
            is_valid = strcmp(argv[k], timer) == 0;
        }
        if (!is_valid) {
            return mu_tool_usage(tool,
                                 "unexpected argument \"%s\": specify the timer unit; its "
                                 "service is read with it",
                                 argv[i]);
        }
    }
    return MU_TOOL_OK;
}

int
mu_muster_schedule_import(struct mu_tool *tool, int argc, char **argv)
{
    struct mu_import import = {.tool = tool,
                               .user = mu_arguments_text(tool, "--user"),
                               .is_system = mu_arguments_has(tool, "--system"),
                               .schedules = json_array(),
                               .omissions = json_array()};
    int code = arguments_check(&import, argc, argv);

    mu_index_init(&import.names, &tool->arena);
    mu_text_buffer_init(&import.text, &tool->arena);
    mu_text_buffer_add(&import.text, "%s", preface);
    for (int i = 0; !code && i < argc; i++) {
        code = file_import(&import, argv[i]);
    }
    if (!code && !import.has_crontab && mu_arguments_has(tool, "--environment-file")) {
        code = mu_tool_usage(tool, "--environment-file applies only to crontabs; for a timer, set "
                                   "EnvironmentFile= in its service");
    }
    if (!code && json_array_size(import.schedules) == 0) {
        code = mu_tool_fail(tool, "no schedule was found that can be imported");
    }
    if (!code &&
        !mu_tool_answer(tool, json_pack("{s:s, s:O, s:O}", "crm", import.text.data, "schedules",
                                        import.schedules, "omissions", import.omissions))) {
        mu_output_print(import.text.data);
    }
    if (!code && json_array_size(import.omissions) > 0) {
        code = MU_TOOL_WARNED;
    }
    json_decref(import.schedules);
    json_decref(import.omissions);
    return code;
}
