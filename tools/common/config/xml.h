/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_XML_H
#define MU_TOOLS_XML_H

/* XML: the searches and edits that commands apply to a document (doc/doc.h).
 *
 * A null element has no attributes and no children, so searches can be chained. Results are
 * borrowed from the document. */

#include "doc/doc_query.h"

/* Names and values in turn, terminated by a null name. A pair with a null value is omitted. */
#define MU_XML_PAIRS(...) ((const char *const[]){__VA_ARGS__, NULL})

/* Declares a document that is freed at the end of the block, as json_auto_t does for JSON. */
#define MU_XML_AUTO __attribute__((cleanup(mu_xml_release)))
void mu_xml_release(struct mu_doc **doc);

/* Returns a new document, or null if 'xml' is not well-formed. */
struct mu_doc *mu_xml_parse(struct mu_span xml);

/* Returns the content of a file that holds 'doc'. */
const char *mu_xml_format(struct mu_arena *arena, const struct mu_doc *doc);

/* Returns the first element in or below 'top' that is called 'name' and whose 'attribute' is
 * 'value', or null. A null 'name' or 'attribute' matches every element. */
const struct mu_doc_element *mu_xml_search(const struct mu_doc_element *top, const char *name,
                                           const char *attribute, const char *value);

/* Returns the nvpair 'name' from the sets 'set_name' of 'owner' that have no rule, or null. */
const struct mu_doc_element *mu_xml_find_pair(const struct mu_doc_element *owner,
                                              const char *set_name, const char *name);

/* Returns 'element' or its nearest ancestor that is called 'name', or null. */
const struct mu_doc_element *mu_xml_find_ancestor(const struct mu_doc_element *element,
                                                  const char *name);

/* Appends an element with the attributes 'pairs'; see MU_XML_PAIRS. */
struct mu_doc_element *mu_xml_add(struct mu_doc_element *parent, const char *name,
                                  const char *const *pairs);
void mu_xml_add_nvpair(struct mu_doc_element *set, const char *id, const char *name,
                       const char *value);

/* Replaces 'old' with a copy of 'source', which can belong to another document. */
void mu_xml_replace(struct mu_doc *doc, const struct mu_doc_element *old,
                    const struct mu_doc_element *source);

#endif /* MU_TOOLS_XML_H */
