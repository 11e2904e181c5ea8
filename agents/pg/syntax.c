/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/pg/syntax.h"

#include <inttypes.h>
#include <stdlib.h>
#include <strings.h>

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
name_append(struct mu_arena *arena, const char *text, const struct mu_pg_names *names, unsigned at)
{
    return mu_text_make(arena, "%s%s\"%s\"", text, *text ? ", " : "",
                        at < MU_PG_NODES_MAX ? names->items[at] : sentinel);
}

const char *
mu_pg_syntax_format_standbys(struct mu_arena *arena, const struct mu_pg_names *names,
                             const struct mu_pg_standbys *before, mu_pg_nodes nodes)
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
    return nodes ? mu_text_make(arena, "FIRST %d (%s)", __builtin_popcountll(nodes), text) : "";
}

bool
mu_pg_syntax_parse_standbys(struct mu_arena *arena, struct mu_pg_names *names, const char *text,
                            struct mu_pg_standbys *ret_list)
{
    struct mu_pg_standbys list = {0};
    char *rest = mu_arena_strdup(arena, text);

    *ret_list = list;
    for (const char *name; strsep(&rest, "\"") && (name = strsep(&rest, "\""));) {
        const mu_pg_nodes node =
            mu_text_equal(name, sentinel) ? MU_PG_SENTINEL : mu_pg_names_add(names, name);

        if (!(node & ~list.nodes)) {
            return false;
        }
        list.order[list.count++] = (unsigned char)__builtin_ctzll(node);
        list.nodes |= node;
    }
    if (!mu_text_equal(text, mu_pg_syntax_format_standbys(arena, names, &list, list.nodes))) {
        return false;
    }
    *ret_list = list;
    return true;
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
