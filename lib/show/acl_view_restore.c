/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Restores masked passwords in a submitted configuration, so that an edit does not lose them. */

#include <errno.h>
#include <string.h>

#include "base/text.h"
#include "doc/doc.h"
#include "model/names.h"
#include "show/acl_view.h"

/* Finds the element of 'current' with the same name, and the same id or parent. */
static const struct mu_doc_element *
original_find(const struct mu_doc *current, const struct mu_doc_element *element)
{
    const struct mu_doc_element *parent = mu_doc_parent(element);
    const char *id = mu_doc_get(element, "id");

    if (id) {
        const struct mu_doc_element *found = mu_doc_find(mu_doc_root(current), id);

        return mu_doc_is(found, mu_doc_name(element)) ? found : NULL;
    }
    id = parent ? mu_doc_get(parent, "id") : NULL;
    parent = id ? mu_doc_find(mu_doc_root(current), id) : NULL;
    return parent ? mu_doc_first_named(parent, mu_doc_name(element)) : NULL;
}

/* Returns the value of 'original' that 'masked' stands for, or null. */
static const char *
unmasked_value_find(const struct mu_doc_element *original, const char *name, const char *masked,
                    struct mu_arena *scratch)
{
    for (unsigned i = 0; original && i < mu_doc_attributes_count(original); i++) {
        if (strcmp(mu_doc_attribute_name(original, i), name) == 0 &&
            (strcmp(masked, MU_NAMES_HIDDEN) == 0 ||
             strcmp(masked, mu_secret_mask_attribute(scratch, original, i, NULL)) == 0)) {
            return mu_doc_attribute_value(original, i);
        }
    }
    return NULL;
}

/* Puts back in 'element' what 'current' has in its place. */
static int
values_restore(const struct mu_doc *current, struct mu_doc_element *element,
               struct mu_arena *scratch, struct mu_errbuf *err)
{
    const char *id = mu_doc_get(element, "id");

    for (unsigned i = 0; i < mu_doc_attributes_count(element); i++) {
        const char *name = mu_doc_attribute_name(element, i);
        const char *value = mu_doc_attribute_value(element, i);

        if (!strstr(value, MU_NAMES_HIDDEN)) {
            continue;
        }
        value = unmasked_value_find(original_find(current, element), name, value, scratch);
        if (value) {
            mu_doc_set(element, name, value);
        } else if (strcmp(name, "description") != 0) {
            mu_errbuf_set(err,
                          "cannot restore the hidden value of %.80s: " MU_NAMES_HIDDEN
                          " is a placeholder, and the cluster "
                          "has no stored value for it; specify the actual value",
                          id ? id : "an attribute");
            return -EINVAL;
        }
    }
    return 0;
}

int
mu_acl_view_restore_hidden(const struct mu_state *state, struct mu_request *request,
                           struct mu_arena *scratch, struct mu_errbuf *err)
{
    static const char hidden[] = MU_NAMES_HIDDEN;
    struct mu_doc *current = NULL;
    struct mu_doc *wanted = NULL;
    struct mu_text_buffer text;
    int rc = 0;

    if (request->type != MU_REQUEST_CONFIG || !state ||
        !memmem(request->xml.data, request->xml.size, hidden, sizeof(hidden) - 1) ||
        mu_doc_parse(state->config_xml, &current, NULL) < 0) {
        return 0;
    }
    /* Invalid XML is reported by the full validation. */
    if (mu_doc_parse(request->xml, &wanted, NULL) == 0) {
        struct mu_doc_element *root = mu_doc_edit(wanted, mu_doc_root(wanted));

        for (struct mu_doc_element *one = root; one && rc == 0; one = mu_doc_walk(one, root)) {
            rc = values_restore(current, one, scratch, err);
        }
        mu_text_buffer_init(&text, scratch);
        mu_doc_write_pretty(mu_doc_root(wanted), 0, &text);
        request->xml = (struct mu_span){(const unsigned char *)text.data, text.length};
    }
    mu_doc_free(wanted);
    mu_doc_free(current);
    return rc;
}
