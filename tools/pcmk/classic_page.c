/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/pcmk/classic_page.h"

#include "base/panic.h"
#include "doc/doc.h"

static const char *
tag_make(struct mu_arena *arena, const char *tag, const char *const *pairs)
{
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, arena);
    mu_text_buffer_add(&text, "<%s", tag);
    for (; pairs && pairs[0]; pairs += 2) {
        if (pairs[1]) {
            mu_text_buffer_add(&text, " %s=\"", pairs[0]);
            mu_doc_write_value(pairs[1], &text);
            mu_text_buffer_append(&text, "\"", 1);
        }
    }
    return text.data;
}

/* Writes 'words' at 'depth', with the indentation and bullet of the form. */
static void
line_begin(struct mu_classic_page *page, unsigned depth, const char *words)
{
    int width = page->form == MU_CLASSIC_PLAIN ? 0 : 2 * (int)(page->indent + depth);

    mu_text_buffer_add(page->text, "%s%*s%s%s", page->is_tag_open ? ">\n" : "", width, "",
                       page->form == MU_CLASSIC_FANCY && width > 0 ? "* " : "", words);
    page->is_tag_open = false;
}

void
mu_classic_page_open_list(struct mu_classic_page *page, const char *heading, const char *tag,
                          const char *const *pairs)
{
    mu_assert(page->depth < MU_CLASSIC_DEPTH_MAX);
    page->lists[page->depth].head =
        page->form == MU_CLASSIC_XML ? tag_make(page->text->arena, tag, pairs) : heading;
    page->lists[page->depth].tag = tag;
    page->lists[page->depth++].is_section = false;
}

void
mu_classic_page_open_section(struct mu_classic_page *page, const char *heading, const char *tag)
{
    mu_classic_page_open_list(page, heading, tag, NULL);
    page->lists[page->depth - 1].is_section = true;
}

void
mu_classic_page_flush_headings(struct mu_classic_page *page)
{
    for (; page->shown_count < page->depth; page->shown_count++) {
        const char *head = page->lists[page->shown_count].head;

        if (page->lists[page->shown_count].is_section) {
            if (page->has_section) {
                mu_classic_page_add_raw_line(page, "");
            }
            page->has_section = true;
        }
        if (page->form == MU_CLASSIC_XML) {
            line_begin(page, page->shown_count, head);
            page->is_tag_open = true;
        } else if (page->form == MU_CLASSIC_FANCY && head) {
            line_begin(page, page->shown_count, head);
            mu_text_buffer_add(page->text, ":\n");
        }
    }
}

bool
mu_classic_page_close_list(struct mu_classic_page *page)
{
    if (page->shown_count < page->depth--) {
        return false;
    }
    page->shown_count--;
    if (page->is_tag_open) {
        mu_text_buffer_add(page->text, "/>\n");
        page->is_tag_open = false;
    } else if (page->form == MU_CLASSIC_XML) {
        line_begin(page, page->depth, "");
        mu_text_buffer_add(page->text, "</%s>\n", page->lists[page->depth].tag);
    }
    return true;
}

void
mu_classic_page_add_entry(struct mu_classic_page *page, const char *line, const char *tag,
                          const char *const *pairs)
{
    if (page->form == MU_CLASSIC_XML && tag) {
        mu_classic_page_open_list(page, NULL, tag, pairs);
        mu_classic_page_flush_headings(page);
        (void)mu_classic_page_close_list(page);
    } else if (page->form != MU_CLASSIC_XML && line) {
        mu_classic_page_flush_headings(page);
        line_begin(page, page->depth, line);
        mu_text_buffer_add(page->text, "\n");
    }
}

void
mu_classic_page_add_xml_text(struct mu_classic_page *page, const char *tag, const char *content)
{
    if (page->form == MU_CLASSIC_XML && mu_text_is_id(tag)) {
        mu_classic_page_flush_headings(page);
        line_begin(page, page->depth, mu_text_make(page->text->arena, "<%s>", tag));
        mu_doc_write_value(content, page->text);
        mu_text_buffer_add(page->text, "</%s>\n", tag);
    }
}

void
mu_classic_page_add_labeled(struct mu_classic_page *page, const char *label, const char *line)
{
    mu_classic_page_add_entry(page,
                              page->form == MU_CLASSIC_FANCY
                                  ? mu_text_make(page->text->arena, "%s: %s", label, line)
                                  : line,
                              NULL, NULL);
}

void
mu_classic_page_add_raw_line(struct mu_classic_page *page, const char *line)
{
    if (page->form != MU_CLASSIC_XML) {
        mu_text_buffer_add(page->text, "%s\n", line);
    }
}
