/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The input of crm_simulate: upgraded and validated before it is scheduled. */

#include "cib/cib_schema.h"
#include "cib/cib_upgrade.h"
#include "tools/common/config/cib_file.h"
#include "tools/pcmk/pcmk.h"
#include "tools/pcmk/result.h"
#include "tools/pcmk/simulate.h"

/* A CIB may use the syntax of a later schema than it claims. If it conforms to
 * none, the latest decides. */
static void
schema_upgrade(struct mu_arena *arena, struct mu_doc *doc, int version)
{
    while (version < MU_CIB_SCHEMA_LATEST && mu_cib_schema_check(arena, doc, version, NULL)) {
        version = mu_cib_schema_next_version(version);
    }
    mu_doc_set(mu_doc_edit(doc, mu_doc_root(doc)), "validate-with",
               mu_cib_schema_name(arena, version));
    (void)mu_cib_upgrade(arena, doc);
}

int
mu_pcmk_simulate_input_check(struct mu_tool *tool, struct mu_doc *doc)
{
    const int version = mu_cib_schema_doc_version(doc);
    struct mu_errbuf err = {0};

    if (mu_pcmk_is_v3() &&
        (version == MU_CIB_SCHEMA_UNKNOWN || mu_cib_file_is_schema_removed(doc))) {
        return mu_pcmk_result_error(tool, MU_PCMK_ERROR,
                                    "unknown schema in validate-with; use pacemaker-4.0");
    }
    if (version == MU_CIB_SCHEMA_UNKNOWN) {
        mu_pcmk_result_error_unprefixed(
            tool,
            "Cannot upgrade configuration (claiming schema %s) to at least "
            "pacemaker-3.0 because it does not validate with any schema from "
            "unknown to " MU_CIB_SCHEMA_LATEST_NAME,
            mu_doc_get(mu_doc_root(doc), "validate-with"));
        return MU_PCMK_INVALID;
    }
    if (version < MU_CIB_SCHEMA_SUPPORTED) {
        schema_upgrade(&tool->arena, doc, version);
    }
    if (!mu_cib_file_is_acceptable(tool, doc, &err)) {
        (void)mu_tool_fail_errbuf(tool, "the configuration", &err);
        return MU_PCMK_INVALID;
    }
    mu_cib_file_warn_unvalidated(doc);
    return MU_PCMK_OK;
}
