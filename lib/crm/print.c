/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "crm/print.h"

#include <string.h>

#include "base/panic.h"
#include "crm/compare.h"
#include "crm/lexer.h"
#include "doc/doc.h"
#include "doc/doc_query.h"

/* Comments are whole lines of their own in front of the head. Other tools
 * write them without '#' and over several lines. */
static void
comments_print(struct mu_print *print, const struct mu_doc_element *object)
{
    for (const struct mu_doc_element *child = mu_doc_first_node(object); child;
         child = mu_doc_next_node(child)) {
        const char *text =
            mu_doc_kind(child) == MU_DOC_COMMENT ? mu_doc_text(child) : "";

        while (*text) {
            size_t length = strcspn(text, "\r\n");
            size_t blank = strspn(text, " \t");
            size_t end = length;

            /* A backslash at the end would take in the next line. */
            while (end > blank && strchr(" \t\\", text[end - 1])) {
                end--;
            }
            if (blank < end) {
                mu_print_line(print,
                              mu_text_make(print->arena, "%s%.*s",
                                           text[blank] == '#' ? "" : "# ",
                                           (int)(end - blank), text + blank));
            }
            text += length + strspn(text + length, "\r\n");
        }
    }
}

static void
section_print(struct mu_print *print, const struct mu_doc_element *set,
              const char *keyword, const char *prefix)
{
    struct mu_text_buffer line;

    mu_text_buffer_init(&line, print->arena);
    mu_text_buffer_add(&line, "%s", keyword);
    mu_print_set(print, set, prefix, &line);
    /* Nothing is to be said about an empty set, except in full. */
    if (strcmp(line.data, keyword) != 0 || print->is_full) {
        mu_print_line(print, line.data);
    }
}

static void
node_print(struct mu_print *print, const struct mu_doc_element *node)
{
    const char *id = mu_doc_get(node, "id");
    const char *uname = mu_doc_get(node, "uname");
    const char *type = mu_doc_get(node, "type");
    struct mu_text_buffer line;

    uname = uname ? uname : "";
    mu_text_buffer_init(&line, print->arena);
    mu_text_buffer_add(&line, "node");
    if (id && strcmp(id, uname) != 0) {
        const char *quoted = mu_lexer_quote(print->arena, id);

        mu_text_buffer_add(&line, quoted == id ? " %s:" : " $id=%s", quoted);
    }
    mu_text_buffer_add(&line, " %s", uname);
    if (type && strcmp(type, "normal") != 0) {
        mu_text_buffer_add(&line, ":%s", type);
    }
    mu_print_line(print, line.data);
    mu_print_description(print, node);
    MU_DOC_FOREACH (set, node) {
        section_print(print, set, mu_doc_is(set, "utilization") ? "utilization" : "attributes",
                      uname);
    }
}

static void
op_print(struct mu_print *print, const struct mu_doc_element *op,
         const char *prefix)
{
    const char *name = mu_doc_get(op, "name");
    const char *id = mu_doc_get(op, "id");
    const char *usual =
        mu_print_usual_id(print, op,
                          mu_text_make(print->arena, "%s-%s-%s", prefix ? prefix : "",
                                       name ? name : "", mu_doc_get_or(op, "interval", "0")));
    struct mu_text_buffer line;

    mu_text_buffer_init(&line, print->arena);
    mu_text_buffer_add(&line, "op %s", name ? name : "");
    if (mu_print_needs_id(print, op, usual)) {
        mu_text_buffer_add(&line, " $id=%s", id);
    }
    for (unsigned i = 0; i < mu_doc_attributes_count(op); i++) {
        if (strcmp(mu_doc_attribute_name(op, i), "id") != 0 &&
            strcmp(mu_doc_attribute_name(op, i), "name") != 0) {
            mu_print_pair(print, mu_doc_attribute_name(op, i),
                          mu_doc_attribute_value(op, i), &line);
        }
    }
    mu_print_line(print, line.data);
    MU_DOC_FOREACH (set, op) {
        section_print(print, set, mu_doc_is(set, "meta_attributes") ? "op_meta" : "op_params",
                      id ? id : usual);
    }
}

static void
operations_print(struct mu_print *print,
                 const struct mu_doc_element *operations, const char *prefix)
{
    const char *reference = mu_doc_get(operations, "id-ref");
    const char *id = mu_doc_get(operations, "id");

    if (reference) {
        mu_print_line(print, mu_text_make(print->arena, "operations $id-ref=%s",
                                          reference));
        return;
    }
    /* Their ids begin with that of the operations. */
    if (id) {
        mu_print_line(print,
                      mu_text_make(print->arena, "operations $id=%s", id));
        prefix = id;
    }
    MU_DOC_FOREACH (op, operations) {
        op_print(print, op, prefix);
    }
}

static void
primitive_print(struct mu_print *print, const struct mu_doc_element *primitive)
{
    const char *id = mu_doc_get(primitive, "id");
    const char *template = mu_doc_get(primitive, "template");
    const char *class = mu_doc_get(primitive, "class");
    const char *provider = mu_doc_get(primitive, "provider");
    const char *type = mu_doc_get(primitive, "type");
    struct mu_text_buffer line;

    mu_text_buffer_init(&line, print->arena);
    mu_text_buffer_add(&line, "%s %s ",
                       mu_kinds_info(mu_kinds_of(primitive))->keyword,
                       id ? id : "");
    if (template) {
        mu_text_buffer_add(&line, "@%s", template);
    } else if (class && type && provider && !print->is_full &&
               strcmp(class, "ocf") == 0 &&
               strcmp(provider, "heartbeat") == 0) {
        mu_text_buffer_add(&line, "%s", type);
    } else if (class && type) {
        mu_text_buffer_add(&line, "%s:%s%s%s", class, provider ? provider : "",
                           provider ? ":" : "", type);
    }
    mu_print_line(print, line.data);
    mu_print_description(print, primitive);
    MU_DOC_FOREACH (child, primitive) {
        if (mu_doc_is(child, "operations")) {
            operations_print(print, child, id);
        } else if (mu_doc_is(child, "instance_attributes")) {
            section_print(print, child, "params", id);
        } else if (mu_doc_is(child, "meta_attributes")) {
            section_print(print, child, "meta", id);
        } else {
            section_print(print, child, mu_doc_name(child), id);
        }
    }
}

static void
attributes_append(const struct mu_print *print,
                  const struct mu_doc_element *element,
                  struct mu_text_buffer *line)
{
    for (unsigned i = 0; i < mu_doc_attributes_count(element); i++) {
        mu_print_pair(print, mu_doc_attribute_name(element, i),
                      mu_doc_attribute_value(element, i), line);
    }
}

static void
bundle_print(struct mu_print *print, const struct mu_doc_element *bundle)
{
    const char *id = mu_doc_get(bundle, "id");

    mu_print_line(print, mu_text_make(print->arena, "bundle %s", id ? id : ""));
    mu_print_description(print, bundle);
    MU_DOC_FOREACH (child, bundle) {
        struct mu_text_buffer line;

        if (mu_doc_is(child, "meta_attributes")) {
            section_print(print, child, "meta", id);
            continue;
        }
        mu_text_buffer_init(&line, print->arena);
        mu_text_buffer_add(&line, "%s", mu_doc_name(child));
        if (mu_doc_is(child, "primitive")) {
            mu_text_buffer_add(&line, " %s", mu_doc_get_or(child, "id", ""));
            mu_print_line(print, line.data);
            continue;
        }
        attributes_append(print, child, &line);
        MU_DOC_FOREACH (mapping, child) {
            mu_text_buffer_add(&line, " %s", mu_doc_name(mapping));
            attributes_append(print, mapping, &line);
        }
        mu_print_line(print, line.data);
    }
}

static void
container_print(struct mu_print *print, const struct mu_doc_element *container,
                const char *keyword)
{
    const char *id = mu_doc_get(container, "id");
    struct mu_text_buffer line;

    mu_text_buffer_init(&line, print->arena);
    mu_text_buffer_add(&line, "%s %s", keyword, id ? id : "");
    MU_DOC_FOREACH (child, container) {
        if (mu_kinds_of(child) != MU_KIND_NONE) {
            mu_text_buffer_add(&line, " %s", mu_doc_get_or(child, "id", ""));
        }
    }
    mu_print_line(print, line.data);
    mu_print_description(print, container);
    MU_DOC_FOREACH (child, container) {
        if (mu_doc_is(child, "meta_attributes")) {
            section_print(print, child, "meta", id);
        } else if (mu_doc_is(child, "instance_attributes")) {
            section_print(print, child, "params", id);
        }
    }
}

static void
tag_print(struct mu_print *print, const struct mu_doc_element *tag)
{
    struct mu_text_buffer line;

    mu_text_buffer_init(&line, print->arena);
    mu_text_buffer_add(&line, "tag %s", mu_doc_get_or(tag, "id", ""));
    MU_DOC_FOREACH (child, tag) {
        const char *reference = mu_doc_get(child, "id");

        if (reference) {
            mu_text_buffer_add(&line, " %s", reference);
        }
    }
    mu_print_line(print, line.data);
}

/* Each rule and each pair has a line of its own. */
static void
options_print(struct mu_print *print, const struct mu_doc_element *set,
              const char *keyword)
{
    const char *id = mu_doc_get(set, "id");
    const char *reference = mu_doc_get(set, "id-ref");
    const char *score = mu_doc_get(set, "score");
    struct mu_text_buffer line;

    mu_text_buffer_init(&line, print->arena);
    mu_text_buffer_add(&line, "%s", keyword);
    if (reference) {
        mu_text_buffer_add(&line, " $id-ref=%s", reference);
    } else {
        mu_text_buffer_add(&line, " %s:", id ? id : "");
    }
    if (score) {
        mu_text_buffer_add(&line, " %s:", score);
    }
    mu_print_line(print, line.data);
    MU_DOC_FOREACH (child, set) {
        struct mu_text_buffer part;

        mu_text_buffer_init(&part, print->arena);
        if (mu_doc_is(child, "rule")) {
            mu_print_rule(print, child, id, &part);
        } else {
            mu_print_nvpair(print, child, id, &part);
        }
        mu_print_line(print, part.data + 1);
    }
}

static void
lines_make(struct mu_print *print, enum mu_kind kind,
           const struct mu_doc_element *object)
{
    const char *keyword = mu_kinds_info(kind)->keyword;

    comments_print(print, object);
    switch (kind) {
    case MU_KIND_NODE:
        node_print(print, object);
        break;
    case MU_KIND_TEMPLATE:
    case MU_KIND_PRIMITIVE:
        primitive_print(print, object);
        break;
    case MU_KIND_BUNDLE:
        bundle_print(print, object);
        break;
    case MU_KIND_GROUP:
    case MU_KIND_MASTER:
    case MU_KIND_CLONE:
        container_print(print, object, keyword);
        break;
    case MU_KIND_TAG:
        tag_print(print, object);
        break;
    case MU_KIND_LOCATION:
    case MU_KIND_COLOCATION:
    case MU_KIND_ORDER:
    case MU_KIND_TICKET:
        mu_print_constraint(print, object);
        break;
    case MU_KIND_FENCING:
        mu_print_fencing(print, object);
        break;
    case MU_KIND_PROPERTY:
    case MU_KIND_RSC_DEFAULTS:
    case MU_KIND_OP_DEFAULTS:
        options_print(print, object, keyword);
        break;
    case MU_KIND_ROLE:
    case MU_KIND_TARGET:
    case MU_KIND_ACL_GROUP:
        mu_print_acl(print, object);
        break;
    case MU_KIND_ALERT:
        mu_print_alert(print, object);
        break;
    case MU_KIND_USER:
    case MU_KIND_NONE:
        mu_print_line(print, "");
        break;
    }
}

static const char *
lines_join(const struct mu_print *print)
{
    struct mu_text_buffer text;
    bool is_head = true;

    mu_text_buffer_init(&text, print->arena);
    for (size_t i = 0; i < print->lines.count; i++) {
        const char *line = print->lines.items[i];

        if (line[0] == '#' && is_head) {
            mu_text_buffer_add(&text, "%s\n", line);
            continue;
        }
        if (!is_head) {
            mu_text_buffer_add(&text, " \\\n\t");
        }
        mu_text_buffer_append(&text, line, strlen(line));
        is_head = false;
    }
    mu_text_buffer_append(&text, "\n", 1);
    return text.data;
}

static bool
has_comment(const struct mu_doc_element *element)
{
    const struct mu_doc_element *node = mu_doc_first_node(element);

    while (node && mu_doc_kind(node) != MU_DOC_COMMENT) {
        node = mu_doc_next_node(node);
    }
    return node != NULL;
}

/* Tells whether there is a comment inside a part of 'object', where the
 * language has no place for it. */
static bool
has_inner_comment(const struct mu_doc_element *object)
{
    MU_DOC_FOREACH (part, object) {
        const struct mu_doc_element *element =
            mu_kinds_of(part) == MU_KIND_NONE ? part : NULL;

        for (; element; element = mu_doc_walk(element, part)) {
            if (has_comment(element)) {
                return true;
            }
        }
    }
    return false;
}

const char *
mu_print_object(const struct mu_print *print,
                const struct mu_doc_element *object)
{
    enum mu_kind kind = mu_kinds_of(object);
    struct mu_print plain = *print;
    const char *text;

    mu_assert(kind != MU_KIND_NONE);
    plain.obscured = NULL;
    plain.lines = (struct mu_print_lines){0};
    lines_make(&plain, kind, object);
    text = lines_join(&plain);
    if (text[mu_text_shown(text, MU_TEXT_LINES)]) {
        /* Only XML has a way to write these that harms no terminal. */
        return mu_text_clean(print->arena,
                             mu_print_xml(print->arena, object, true),
                             MU_TEXT_XML);
    }
    if (!mu_compare_text(print->workspace, text, object, print->is_full) ||
        (print->is_full && has_inner_comment(object))) {
        return mu_print_xml(print->arena, object, true);
    }
    if (print->obscured) {
        plain.obscured = print->obscured;
        plain.lines = (struct mu_print_lines){0};
        lines_make(&plain, kind, object);
        text = lines_join(&plain);
    }
    return text;
}

/* A statement is made of lines, so a comment must be one. XML allows neither
 * two hyphens in it nor one at its end. */
static void
comment_write(struct mu_text_buffer *buffer, const char *text)
{
    mu_text_buffer_add(buffer, "<!--");
    for (; *text; text++) {
        bool is_end = *text == '\n' || *text == '\r';

        mu_text_buffer_append(buffer, is_end ? " " : text, 1);
        if (*text == '-' && (text[1] == '-' || !text[1])) {
            mu_text_buffer_append(buffer, " ", 1);
        }
    }
    mu_text_buffer_add(buffer, "-->");
}

static void
xml_tag_write(struct mu_text_buffer *buffer,
              const struct mu_doc_element *element)
{
    mu_text_buffer_add(buffer, "<%s", mu_doc_name(element));
    for (unsigned i = 0; i < mu_doc_attributes_count(element); i++) {
        mu_text_buffer_add(buffer, " %s=\"", mu_doc_attribute_name(element, i));
        mu_doc_write_value(mu_doc_attribute_value(element, i), buffer);
        mu_text_buffer_append(buffer, "\"", 1);
    }
}

/* As deep as the document was. */
static void
xml_write(struct mu_text_buffer *buffer, const struct mu_doc_element *element,
          unsigned depth, const char *end)
{
    mu_text_buffer_add(buffer, "%*s", (int)depth * 2, "");
    if (mu_doc_kind(element) != MU_DOC_ELEMENT) {
        comment_write(buffer, mu_doc_text(element));
        mu_text_buffer_add(buffer, "%s", end);
        return;
    }
    xml_tag_write(buffer, element);
    if (!mu_doc_first_node(element)) {
        mu_text_buffer_add(buffer, "/>%s", end);
        return;
    }
    mu_text_buffer_add(buffer, ">%s", end);
    for (const struct mu_doc_element *child = mu_doc_first_node(element); child;
         child = mu_doc_next_node(child)) {
        xml_write(buffer, child, depth + 1, end);
    }
    mu_text_buffer_add(buffer, "%*s</%s>%s", (int)depth * 2, "",
                       mu_doc_name(element), end);
}

const char *
mu_print_xml(struct mu_arena *arena, const struct mu_doc_element *object,
             bool is_statement)
{
    struct mu_text_buffer text;
    enum mu_kind kind = mu_kinds_of(object);
    bool is_defaults = is_statement && (kind == MU_KIND_RSC_DEFAULTS ||
                                        kind == MU_KIND_OP_DEFAULTS);
    const char *end = is_statement ? " \\\n" : "\n";

    mu_text_buffer_init(&text, arena);
    mu_text_buffer_add(&text, "%s", is_statement ? "xml " : "");
    if (is_defaults) {
        mu_text_buffer_add(&text, "<%s>%s", mu_kinds_info(kind)->section, end);
    }
    xml_write(&text, object, is_defaults, end);
    if (is_defaults) {
        mu_text_buffer_add(&text, "</%s>%s", mu_kinds_info(kind)->section, end);
    }
    /* The last line goes on with nothing. */
    text.length -= strlen(end);
    text.data[text.length] = '\0';
    mu_text_buffer_append(&text, "\n", 1);
    return text.data;
}
