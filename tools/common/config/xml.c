/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/config/xml.h"

#include "base/arena.h"
#include "base/span.h"
#include "base/text.h"
#include "doc/doc.h"
#include "doc/doc_private.h"

void
mu_xml_release(struct mu_doc **doc)
{
    mu_doc_free(*doc);
}

struct mu_doc *
mu_xml_parse(struct mu_span xml)
{
    struct mu_doc *doc;

    return mu_doc_parse(xml, &doc, NULL) ? NULL : doc;
}

const char *
mu_xml_format(struct mu_arena *arena, const struct mu_doc *doc)
{
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, arena);
    mu_doc_write_file(doc, &text);
    return text.data;
}

const struct mu_doc_element *
mu_xml_search(const struct mu_doc_element *top, const char *name, const char *attribute,
              const char *value)
{
    MU_DOC_FOREACH_IN_TREE(one, top)
    {
        if ((!name || mu_doc_is(one, name)) &&
            (!attribute || mu_doc_attribute_equals(one, attribute, value))) {
            return one;
        }
    }
    return NULL;
}

const struct mu_doc_element *
mu_xml_find_pair(const struct mu_doc_element *owner, const char *set_name, const char *name)
{
    MU_DOC_FOREACH_NAMED(set, owner, set_name)
    {
        const struct mu_doc_element *pair = mu_doc_first_with(set, "nvpair", "name", name);

        if (pair && !mu_doc_first_named(set, "rule")) {
            return pair;
        }
    }
    return NULL;
}

const struct mu_doc_element *
mu_xml_find_ancestor(const struct mu_doc_element *element, const char *name)
{
    while (element && !mu_doc_is(element, name)) {
        element = mu_doc_parent(element);
    }
    return element;
}

struct mu_doc_element *
mu_xml_add(struct mu_doc_element *parent, const char *name, const char *const *pairs)
{
    struct mu_doc_element *element = mu_doc_add(parent, name);

    for (; pairs[0]; pairs += 2) {
        if (pairs[1]) {
            mu_doc_set(element, pairs[0], pairs[1]);
        }
    }
    return element;
}

void
mu_xml_add_nvpair(struct mu_doc_element *set, const char *id, const char *name, const char *value)
{
    mu_xml_add(set, "nvpair", MU_XML_PAIRS("id", id, "name", name, "value", value));
}

void
mu_xml_replace(struct mu_doc *doc, const struct mu_doc_element *old,
               const struct mu_doc_element *source)
{
    mu_doc_insert_before(mu_doc_edit(doc, old), mu_doc_make_copy(doc, source));
    mu_doc_remove(mu_doc_edit(doc, old));
}
