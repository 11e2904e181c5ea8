/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cib/cib_pin.h"

#include "base/value.h"
#include "cib/cib_request.h"
#include "doc/doc_query.h"
#include "model/cib_pacemaker3.h"
#include "model/params.h"

static const char *
unused_id_make(struct mu_arena *arena, const struct mu_doc *doc, const char *stem)
{
    const char *id = stem;

    for (unsigned i = 1; mu_doc_find(mu_doc_root(doc), id); i++) {
        id = mu_text_make(arena, "%s-%u", stem, i);
    }
    return id;
}

/* The pair gets a set of its own, because another resource might refer to an existing set. */
static void
uniqueness_set(struct mu_arena *arena, struct mu_doc *doc, struct mu_doc_element *clone,
               const char *value)
{
    const char *id =
        unused_id_make(arena, doc, mu_text_make(arena, "%s-uniqueness", mu_doc_get(clone, "id")));
    struct mu_doc_element *set = mu_doc_add(clone, "meta_attributes");
    struct mu_doc_element *pair = mu_doc_add(set, "nvpair");

    mu_doc_set(set, "id", id);
    mu_doc_set(pair, "id",
               unused_id_make(arena, doc, mu_text_make(arena, "%s-globally-unique", id)));
    mu_doc_set(pair, "name", "globally-unique");
    mu_doc_set(pair, "value", value);
}

static unsigned
clones_pin(struct mu_arena *scratch, struct mu_doc *doc, bool is_unique)
{
    struct mu_params_context context = {0};
    unsigned count = 0;

    if (mu_cib_pacemaker3_is_required(mu_doc_root(doc)) != is_unique ||
        mu_config_read(scratch, doc, MU_CONFIG_LENIENT, &context.config, NULL)) {
        return 0;
    }
    MU_DOC_FOREACH(one, mu_doc_edit(doc, mu_cib_request_find_section(doc, "resources")))
    {
        context.resource = mu_config_find_resource(context.config, mu_doc_get_or(one, "id", ""));
        if (context.resource != MU_CONFIG_NONE &&
            context.config->resources[context.resource].kind == MU_RESOURCE_CLONE &&
            !mu_params_meta(&context, "globally-unique", NULL) &&
            mu_value_score(mu_params_meta(&context, "clone-node-max", NULL), 1) > 1 &&
            mu_params_is_unique(&context) == is_unique) {
            uniqueness_set(scratch, doc, one, is_unique ? "true" : "false");
            count++;
        }
    }
    return count;
}

unsigned
mu_cib_pin_defaults(struct mu_arena *scratch, struct mu_doc *doc)
{
    return clones_pin(scratch, doc, true);
}

unsigned
mu_cib_pin_anonymous(struct mu_arena *scratch, struct mu_doc *doc)
{
    return clones_pin(scratch, doc, false);
}
