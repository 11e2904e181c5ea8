/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/reload.h"

#include <string.h>

#include "base/text.h"
#include "base/value.h"
#include "doc/doc.h"
#include "doc/doc_query.h"

/* Returns whether the agent conforms to OCF 1.1 or later. In earlier versions "reload" applies new
 * parameters; since then it reloads the service's own files. */
static bool
is_ocf_1_1_or_later(const struct mu_doc_element *root)
{
    const struct mu_doc_element *version = mu_doc_first_named(root, "version");
    const char *text = version ? mu_doc_text(version) : NULL;

    return text && mu_text_natural_cmp(text, "1.1") >= 0;
}

/* Returns the action that takes new parameters, or null. */
static const char *
reload_action_find(const struct mu_doc_element *root, bool is_new)
{
    const char *wanted = is_new ? "reload-agent" : "reload";

    MU_DOC_FOREACH_IN_TREE(at, root)
    {
        if (mu_doc_is(at, "action") && mu_doc_attribute_equals(at, "name", wanted)) {
            return wanted;
        }
    }
    return NULL;
}

static const char *
list_text_or_null(const struct mu_text_buffer *list)
{
    return list->length > 1 ? list->data : NULL;
}

int
mu_reload_parse_metadata(struct mu_arena *arena, struct mu_span metadata,
                         struct mu_reload *ret_reload, struct mu_errbuf *err)
{
    struct mu_text_buffer restart;
    struct mu_text_buffer secret;
    const struct mu_doc_element *root;
    struct mu_doc *doc;
    bool is_new;
    int rc = mu_doc_parse(metadata, &doc, err);

    if (rc < 0) {
        return rc;
    }
    root = mu_doc_root(doc);
    is_new = is_ocf_1_1_or_later(root);
    mu_text_buffer_init(&restart, arena);
    mu_text_buffer_init(&secret, arena);
    mu_text_buffer_add(&restart, " ");
    mu_text_buffer_add(&secret, " ");
    MU_DOC_FOREACH_IN_TREE(at, root)
    {
        const char *name = mu_doc_get(at, "name");

        if (!name || !mu_doc_is(at, "parameter")) {
            continue;
        }
        if (is_new ? !mu_value_bool(mu_doc_get(at, "reloadable"), false)
                   : mu_value_bool(mu_doc_get(at, "unique"), false)) {
            mu_text_buffer_add(&restart, "%s ", name);
        }
        if (mu_value_bool(mu_doc_get(at, "private"), false)) {
            mu_text_buffer_add(&secret, "%s ", name);
        }
    }
    *ret_reload = (struct mu_reload){.action = reload_action_find(root, is_new),
                                     .private_params = list_text_or_null(&secret)};
    if (ret_reload->action) {
        ret_reload->restart_params = restart.data;
    }
    mu_doc_free(doc);
    return 0;
}
