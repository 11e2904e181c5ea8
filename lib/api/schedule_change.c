/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/schedule_change.h"

#include <string.h>

#include "doc/doc.h"
#include "job/schedule_config.h"
#include "model/config_part.h"

static bool
mentions_schedule(struct mu_span xml)
{
    static const char type[] = "schedule";
    const size_t length = sizeof(type) - 1;

    for (size_t i = 0; i + length <= xml.size; i++) {
        if (xml.data[i] == 's' && memcmp(xml.data + i, type, length) == 0) {
            return true;
        }
    }
    return false;
}

int
mu_schedule_change_check(const struct mu_schedule_reader *reader, const struct mu_state *state,
                         struct mu_span xml)
{
    const struct mu_config *former = state ? state->config : NULL;
    const struct mu_config *config;
    struct mu_config_part part;
    struct mu_doc *doc;
    int rc;

    /* Most changes need not be read as a whole, or at all. */
    if (!mentions_schedule(xml)) {
        return 0;
    }
    if (former &&
        mu_config_part_find_changed(reader->arena, former, state->config_xml, xml, &part)) {
        xml = part.xml;
    }
    if (mu_doc_parse(xml, &doc, NULL) < 0) {
        return 0;
    }
    rc = mu_config_read(reader->arena, doc, MU_CONFIG_LENIENT, &config, NULL);
    mu_doc_free(doc);
    return rc < 0 ? 0 : mu_schedule_config_check_change(reader, config, former);
}
