/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_PCMK_CLASSIC_PAGE_H
#define MU_TOOLS_PCMK_CLASSIC_PAGE_H

/* Classic page: nested lists, written as Pacemaker's text or as its XML.
 *
 * Each call gives both forms, and the page picks one. A list appears with its
 * first entry, so an empty list leaves no heading unless it is shown
 * explicitly. 'pairs' are attribute names and values, ended by a null name;
 * null values are left out. */

#include <stdbool.h>

#include "base/text.h"

enum mu_classic_form {
    MU_CLASSIC_FANCY, /* Headings, indentation and bullets. */
    MU_CLASSIC_PLAIN, /* Entries only. */
    MU_CLASSIC_XML,
};

enum { MU_CLASSIC_DEPTH_MAX = 10 };

struct mu_classic_page {
    struct mu_text_buffer *text;
    enum mu_classic_form form;
    unsigned indent; /* Levels around the page. */
    struct {
        const char *head; /* The heading, or the start tag without ">". */
        const char *tag;
        bool is_section;
    } lists[MU_CLASSIC_DEPTH_MAX];
    unsigned depth;       /* Open lists. */
    unsigned shown_count; /* The outermost so many have been written. */
    bool is_tag_open;     /* The last start tag lacks its end. */
    bool has_section;     /* The next section needs an empty line first. */
};

/* Opens a list. Without 'heading' it only indents its entries. */
void mu_classic_page_open_list(struct mu_classic_page *page, const char *heading, const char *tag,
                               const char *const *pairs);

/* Opens a list that an empty line separates from the previous section. */
void mu_classic_page_open_section(struct mu_classic_page *page, const char *heading,
                                  const char *tag);

/* Writes the open lists even if they stay empty. */
void mu_classic_page_flush_headings(struct mu_classic_page *page);

/* Closes the innermost list; returns whether it was written. */
bool mu_classic_page_close_list(struct mu_classic_page *page);

/* Adds an entry. A null 'line' or 'tag' leaves it out of that form. */
void mu_classic_page_add_entry(struct mu_classic_page *page, const char *line, const char *tag,
                               const char *const *pairs);

/* Adds <TAG>CONTENT</TAG> to XML. */
void mu_classic_page_add_xml_text(struct mu_classic_page *page, const char *tag,
                                  const char *content);

/* Adds "LABEL: LINE" to text; plain text has no labels. */
void mu_classic_page_add_labeled(struct mu_classic_page *page, const char *label, const char *line);

/* Appends a line to text as it is, outside the lists. */
void mu_classic_page_add_raw_line(struct mu_classic_page *page, const char *line);

#endif /* MU_TOOLS_PCMK_CLASSIC_PAGE_H */
