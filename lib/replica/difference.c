/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "replica/difference.h"

#include <errno.h>

#include "base/limits.h"
#include "wire/delta.h"

struct mu_span
mu_difference_encode(const struct mu_state *state, struct mu_span body, struct mu_arena *scratch)
{
    struct mu_body_config config = {0};
    struct mu_span delta;

    if (!mu_body_decode(scratch, body, mu_body_config, &config)) {
        return body;
    }
    if (mu_state_level(state) < MU_FEATURE_WRITERS) {
        config.source = MU_SOURCE_EXTERNAL;
    }
    delta = state->config_xml.size > 0 ? mu_delta_make(scratch, state->config_xml, config.xml)
                                       : config.xml;
    if (delta.size < config.xml.size) {
        config.is_difference = true;
        config.base = state->config_digest;
        config.whole = mu_digest_of(config.xml.data, config.xml.size);
        config.xml = delta;
    }
    return mu_body_encode(scratch, mu_body_config, &config);
}

int
mu_difference_reconstruct_config(const struct mu_state *state, const struct mu_body_config *body,
                                 struct mu_arena *scratch, struct mu_span *ret_xml,
                                 struct mu_errbuf *err)
{
    *ret_xml = body->xml;
    if (!body->is_difference) {
        return 0;
    }
    if (!mu_digest_is_equal(body->base, state->config_digest) ||
        mu_delta_apply(scratch, state->config_xml, body->xml, MU_CONFIG_SIZE_MAX, ret_xml) < 0 ||
        !mu_digest_is_equal(body->whole, mu_digest_of(ret_xml->data, ret_xml->size))) {
        mu_errbuf_set(err, "configuration not changed: your request is based "
                           "on an outdated configuration, because another "
                           "change was committed first; try again");
        return -EAGAIN;
    }
    return 0;
}
