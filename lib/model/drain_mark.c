/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/drain_mark.h"

#include "base/text.h"
#include "model/names.h"

const char *
mu_drain_mark_demoted_attribute_name(struct mu_arena *arena, const char *primitive,
                                     const char *node)
{
    return mu_text_make(arena, MU_DRAIN_MARK_DEMOTED "%s#%s", primitive, node);
}

bool
mu_drain_mark_needs_stop(const struct mu_params_context *context, bool is_displaced)
{
    const char *text = mu_params_meta(context, "stop-before-promote", NULL);
    bool is_on;

    if (text && mu_text_parse_bool(text, &is_on) == 0) {
        return is_on;
    }
    return is_displaced || mu_names_is_among(context->config->resources[context->resource].type,
                                             "SAPHana SAPHanaController");
}
