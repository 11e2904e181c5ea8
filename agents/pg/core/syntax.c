/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/pg/core/syntax.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <strings.h>

#include "base/array.h"
#include "base/digest.h"

static const char sentinel[] = "muster: no standby";

static const char *
line_skip(const char *line)
{
    line += strcspn(line, "\n");
    return *line ? line + 1 : line;
}

uint64_t
mu_pg_syntax_parse_position(const char *text)
{
    char *end;
    const uint64_t high = strtoull(text, &end, 16);

    return *end == '/' ? high << 32 | strtoull(end + 1, NULL, 16) : 0;
}

uint64_t
mu_pg_syntax_parse_last_number(const char *output)
{
    for (const char *line = output; *line; line = line_skip(line)) {
        output = *line == '\n' ? output : line;
    }
    return strtoull(output, NULL, 10);
}

uint64_t
mu_pg_syntax_find_fork(const char *history, uint64_t timeline)
{
    uint64_t fork = 0;

    for (const char *line = history; *line; line = line_skip(line)) {
        char *end;
        const uint64_t parent = strtoull(line, &end, 10);
        const uint64_t position = mu_pg_syntax_parse_position(end);

        /* A later timeline can fork before its parent has begun. */
        if (position > 0 && (parent == timeline || position < fork)) {
            fork = position;
        }
    }
    return fork;
}

uint64_t
mu_pg_syntax_find_timeline(const char *history, uint64_t end)
{
    for (const char *line = history; *line; line = line_skip(line)) {
        const uint64_t timeline = strtoull(line, NULL, 10);

        if (mu_pg_syntax_find_fork(line, timeline) >= end) {
            return timeline;
        }
    }
    return 0;
}

const char *
mu_pg_syntax_find_control(const char *output, const char *label)
{
    const size_t length = strlen(label);

    for (const char *line = output; *line; line = line_skip(line)) {
        if (strncmp(line, label, length) == 0 && line[length] == ':') {
            return line + length + 1 + strspn(line + length + 1, " ");
        }
    }
    return "";
}

/* Returns the start of the value if the line sets 'name', or null. */
static const char *
value_find(const char *line, const char *name)
{
    size_t gap;

    line += strspn(line, " \t");
    if (strncasecmp(line, name, strlen(name)) != 0) {
        return NULL;
    }
    line += strlen(name);
    gap = strspn(line, " \t=");
    return gap > 0 ? line + gap : NULL;
}

const char *
mu_pg_syntax_get_setting(struct mu_arena *arena, const char *file, const char *name)
{
    const char *last = "";

    for (const char *line = file; *line; line = line_skip(line)) {
        const char *value = value_find(line, name);

        last = value ? value + (*value == '\'') : last;
    }
    return mu_arena_strndup(arena, last, strcspn(last, "'\r\n"));
}

const char *
mu_pg_syntax_escape(struct mu_arena *arena, const char *text, const char *special)
{
    char *escaped = mu_arena_new(arena, char, 2 * strlen(text) + 1);

    for (char *to = escaped; *text; text++) {
        if (*text == '\\' || strchr(special, *text)) {
            *to++ = '\\';
        }
        *to++ = *text;
    }
    return escaped;
}

const char *
mu_pg_syntax_set_setting(struct mu_arena *arena, const char *file, const char *name,
                         const char *value)
{
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, arena);
    for (const char *line = file; *line; line = line_skip(line)) {
        if (!value_find(line, name)) {
            mu_text_buffer_add(&text, "%.*s\n", (int)strcspn(line, "\n"), line);
        }
    }
    mu_text_buffer_add(&text, "%s = '%s'\n", name, mu_pg_syntax_escape(arena, value, "'"));
    return text.data;
}

static const char *
quoted_parse(struct mu_arena *arena, const char *text)
{
    static const char letters[] = "bfnrt";
    char *value = mu_arena_new(arena, char, strcspn(text, "\n") + 1);

    for (char *to = value; *text && *text != '\n' && (*text != '\'' || text[1] == '\''); text++) {
        const char *letter = NULL;

        if ((*text == '\\' || *text == '\'') && text[1] && text[1] != '\n') {
            letter = strchr(letters, *++text);
        }
        *to++ = *(letter ? &"\b\f\n\r\t"[letter - letters] : text);
    }
    return value;
}

struct mu_pg_setting
mu_pg_syntax_parse_setting(struct mu_arena *arena, const char *text)
{
    char *name;

    text += strspn(text, " \t\r");
    name = mu_arena_strndup(arena, text, strcspn(text, " \t\r\n='#"));
    text += strlen(name);
    text += strspn(text, " \t\r=");
    for (char *at = name; *at; at++) {
        *at = (char)tolower((unsigned char)*at);
    }
    return (struct mu_pg_setting){
        name, *text == '\'' ? quoted_parse(arena, text + 1)
                            : mu_arena_strndup(arena, text, strcspn(text, " \t\r\n#"))};
}

char *
mu_pg_syntax_normalize_rule(struct mu_arena *arena, const char *text)
{
    char *rule = mu_arena_new(arena, char, strcspn(text, "\n") + 1);
    bool is_quoted = false;
    size_t length = 0;

    for (; *text && *text != '\n' && (is_quoted || *text != '#'); text++) {
        is_quoted ^= *text == '"';
        if (is_quoted || !strchr(" \t\r", *text)) {
            rule[length++] = *text;
        } else if (length > 0 && !strchr(" \t\r\n#", text[1])) {
            rule[length++] = ' ';
        }
    }
    return rule;
}

static enum mu_pg_owner
owner_find(const char *line)
{
    static const char *const names[] = {"synchronous_standby_names", "primary_conninfo",
                                        "primary_slot_name"};
    static const char *const starts[] = {MU_PG_SLOT_SYNC_LINE, MU_PG_FEEDBACK_LINE,
                                         "synchronized_standby_slots = 'muster_"};

    return MU_ANY(one, names, MU_COUNT(names), value_find(line, *one)) ||
                   MU_ANY(one, starts, MU_COUNT(starts), strncmp(line, *one, strlen(*one)) == 0)
               ? MU_PG_OWNER_AGENT
               : MU_PG_OWNER_USER;
}

const char *
mu_pg_syntax_select_lines(struct mu_arena *arena, const char *file, enum mu_pg_owner owner)
{
    struct mu_text_buffer text = {.arena = arena};

    for (const char *line = file; *line; line = line_skip(line)) {
        if (owner_find(line) == owner) {
            mu_text_buffer_add(&text, "%.*s\n", (int)strcspn(line, "\n"), line);
        }
    }
    return text.data ? text.data : "";
}

static bool
has_setting(const char *file, const char *name)
{
    while (*file && !value_find(file, name)) {
        file = line_skip(file);
    }
    return *file;
}

const char *
mu_pg_syntax_merge_settings(struct mu_arena *arena, const char *file, const char *preferred)
{
    const char *own = mu_pg_syntax_select_lines(arena, preferred, MU_PG_OWNER_USER);
    struct mu_text_buffer text = {.arena = arena};

    mu_text_buffer_add(&text, "%s", own);
    for (const char *line = file; *line; line = line_skip(line)) {
        const char *name = mu_pg_syntax_parse_setting(arena, line).name;

        if (owner_find(line) == MU_PG_OWNER_USER && (*name ? !has_setting(own, name) : !*own)) {
            mu_text_buffer_add(&text, "%.*s\n", (int)strcspn(line, "\n"), line);
        }
    }
    return text.data ? text.data : "";
}

const char *
mu_pg_syntax_make_restore(struct mu_arena *arena, const char *restore_command,
                          const char *archive_command, const char *name, const char *path)
{
    static const char verb[] = " archive-push ";
    const char *push = strstr(archive_command, verb);
    struct mu_text_buffer text = {.arena = arena};
    const char *at = restore_command;

    if (!*at && push && strstr(archive_command, "pgbackrest ") &&
        !strpbrk(archive_command, ";&|<>")) {
        at = mu_text_make(arena, "%.*s archive-get %%f %s", (int)(push - archive_command),
                          archive_command, push + strlen(verb));
    }
    for (; *at; at++) {
        if (*at == '%' && at[1] && strchr("fpr", at[1])) {
            at++;
            /* The oldest file that is needed is unknown, so the command must delete none. */
            mu_text_buffer_add(&text, "%s",
                               *at == 'f'   ? name
                               : *at == 'p' ? path
                                            : "000000000000000000000000");
        } else {
            at += *at == '%' && at[1] == '%';
            mu_text_buffer_add(&text, "%c", *at);
        }
    }
    return text.data;
}

static const char *
name_append(struct mu_arena *arena, const char *text, const struct mu_pg_names *names, unsigned at)
{
    return mu_text_make(arena, "%s%s\"%s\"", text, *text ? ", " : "",
                        at < MU_PG_NODES_MAX ? names->items[at] : sentinel);
}

const char *
mu_pg_syntax_format_standbys(struct mu_arena *arena, const struct mu_pg_names *names,
                             const struct mu_pg_standbys *before, mu_pg_nodes nodes, bool is_quorum)
{
    const char *text = "";

    for (mu_pg_nodes rest = nodes & ~before->nodes; rest; rest &= rest - 1) {
        text = name_append(arena, text, names, (unsigned)__builtin_ctzll(rest));
    }
    for (unsigned i = 0; i < before->count; i++) {
        if (nodes >> before->order[i] & 1) {
            text = name_append(arena, text, names, before->order[i]);
        }
    }
    return nodes ? mu_text_make(arena, "%s %d (%s)", is_quorum ? "ANY" : "FIRST",
                                __builtin_popcountll(nodes) - is_quorum, text)
                 : "";
}

bool
mu_pg_syntax_parse_standbys(struct mu_arena *arena, struct mu_pg_names *names, const char *text,
                            struct mu_pg_standbys *ret_list)
{
    struct mu_pg_standbys list = {0};
    char *rest = mu_arena_strdup(arena, text);

    *ret_list = list;
    list.is_quorum = *text == 'A' && !strstr(text, sentinel);
    for (const char *name; strsep(&rest, "\"") && (name = strsep(&rest, "\""));) {
        const mu_pg_nodes node =
            mu_text_equal(name, sentinel) ? MU_PG_SENTINEL : mu_pg_names_add(names, name);

        if (!(node & ~list.nodes)) {
            return false;
        }
        list.order[list.count++] = (unsigned char)__builtin_ctzll(node);
        list.nodes |= node;
    }
    if (!mu_text_equal(
            text, mu_pg_syntax_format_standbys(arena, names, &list, list.nodes, list.is_quorum))) {
        return false;
    }
    *ret_list = list;
    return true;
}

unsigned
mu_pg_syntax_get_priority(const struct mu_pg_standbys *list, unsigned node)
{
    const unsigned char *place = memchr(list->order, (int)node, list->count);

    return !place ? 0 : list->is_quorum ? 1 : (unsigned)(place - list->order) + 1;
}

const char *
mu_pg_syntax_make_slot(struct mu_arena *arena, const char *node, uint64_t term)
{
    char *name = mu_text_make(arena, "%.26s", node);

    for (char *at = name; *(at += strspn(at, "abcdefghijklmnopqrstuvwxyz0123456789_"));) {
        *at = '_';
    }
    if (!mu_text_equal(name, node)) {
        name = mu_text_make(arena, "%s_%08" PRIx32, name,
                            (uint32_t)mu_digest_of(node, strlen(node)).low);
    }
    return mu_text_make(arena, "muster_%s_%" PRIu64, name, term);
}
