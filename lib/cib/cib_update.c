/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cib/cib_update.h"

#include <string.h>

#include "base/text.h"
#include "base/value.h"
#include "doc/doc_query.h"

enum { SCORE_MAX = 1000000 };

void
mu_cib_update_set_attribute(struct mu_doc_element *element, const char *name, const char *value)
{
    const char *old = mu_doc_get(element, name);
    size_t length = strlen(name);

    if (old && strncmp(value, name, length) == 0 && value[length] == '+' &&
        (value[length + 1] == '+' || value[length + 1] == '=')) {
        int64_t sum = mu_value_score(old, 0) +
                      (value[length + 1] == '+' ? 1 : mu_value_score(value + length + 2, 0));

        mu_cib_update_counter_set(element, name, sum > SCORE_MAX ? SCORE_MAX : sum);
    } else if (old != value) {
        mu_doc_set(element, name, value);
    }
}

void
mu_cib_update_expand_increments(struct mu_doc *doc)
{
    struct mu_doc_element *root = mu_doc_edit(doc, mu_doc_root(doc));

    MU_DOC_FOREACH_IN_TREE(one, root)
    {
        struct mu_doc_element *next;

        for (unsigned i = 0; i < mu_doc_attributes_count(one); i++) {
            mu_cib_update_set_attribute(one, mu_doc_attribute_name(one, i),
                                        mu_doc_attribute_value(one, i));
        }
        for (struct mu_doc_element *node = mu_doc_first_node(one); node; node = next) {
            next = mu_doc_next_node(node);
            if (mu_doc_kind(node) == MU_DOC_TEXT) {
                mu_doc_remove(node);
            }
        }
    }
}

static void
comment_merge(struct mu_doc *doc, struct mu_doc_element *to, const char *text)
{
    for (const struct mu_doc_element *node = mu_doc_first_node(to); node;
         node = mu_doc_next_node(node)) {
        if (mu_doc_kind(node) == MU_DOC_COMMENT && mu_text_casecmp(mu_doc_text(node), text) == 0) {
            return;
        }
    }
    mu_doc_append(to, mu_doc_make_comment(doc, text));
}

/* Depth is bounded by the parser. */
void
/* NOLINTNEXTLINE(misc-no-recursion) */
mu_cib_update_merge(struct mu_doc *doc, struct mu_doc_element *to,
                    const struct mu_doc_element *from)
{
    for (unsigned i = 0; i < mu_doc_attributes_count(from); i++) {
        mu_cib_update_set_attribute(to, mu_doc_attribute_name(from, i),
                                    mu_doc_attribute_value(from, i));
    }
    for (const struct mu_doc_element *child = mu_doc_first_node(from); child;
         child = mu_doc_next_node(child)) {
        const char *name = mu_doc_name(child);
        const char *key = mu_doc_get(child, "id") ? "id" : "id-ref";
        const char *id = mu_doc_get(child, key);
        struct mu_doc_element *own;

        if (mu_doc_kind(child) == MU_DOC_COMMENT) {
            comment_merge(doc, to, mu_doc_text(child));
        } else if (mu_doc_kind(child) == MU_DOC_ELEMENT) {
            own = id ? mu_doc_first_with(to, name, key, id) : mu_doc_first_named(to, name);
            mu_cib_update_merge(doc, own ? own : mu_doc_add(to, name), child);
        }
    }
}

int64_t
mu_cib_update_counter_get(const struct mu_doc_element *cib, const char *name, int64_t fallback)
{
    const char *text = mu_doc_get(cib, name);
    int64_t value = 0;

    return text && mu_text_parse_int64(text, &value) == 0 && value < INT64_MAX ? value : fallback;
}

void
mu_cib_update_counter_set(struct mu_doc_element *cib, const char *name, int64_t value)
{
    char text[24];

    mu_text_format(text, sizeof(text), "%lld", (long long)value);
    mu_doc_set(cib, name, text);
}

int
mu_cib_update_version_cmp(const struct mu_doc_element *a, const struct mu_doc_element *b,
                          unsigned count)
{
    static const char *const names[] = {"admin_epoch", "epoch", "num_updates"};

    for (unsigned i = 0; i < count && i < 3; i++) {
        int64_t left = mu_cib_update_counter_get(a, names[i], -1);
        int64_t right = mu_cib_update_counter_get(b, names[i], -1);

        if (left != right) {
            return left < right ? -1 : 1;
        }
    }
    return 0;
}
