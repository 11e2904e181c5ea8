/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/cib_pacemaker3.h"

#include <string.h>

#include "doc/doc_query.h"

bool
mu_cib_pacemaker3_is_required(const struct mu_doc_element *cib)
{
    static const char prefix[] = "pacemaker-4.";

    return mu_cib_pacemaker3_has_feature_set(mu_doc_get(cib, "crm_feature_set")) ||
           strncmp(mu_doc_get_or(cib, "validate-with", ""), prefix, strlen(prefix)) == 0;
}
