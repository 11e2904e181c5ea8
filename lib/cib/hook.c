/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cib/hook.h"

#include "base/text.h"
#include "model/names.h"

static const struct mu_hook hooks[] = {
    {"SAPHana SAPHanaController", "the replication hook of SAP HANA", "crm_attribute",
     "an outdated secondary might be promoted"},
    {"drbd", "the fence-peer handler of DRBD", "cibadmin", "an outdated peer might be promoted"},
    {"storage-mon", "the agent", "attrd_updater", "failed storage is not reported"},
};

const struct mu_hook *
mu_hook_find(const char *provider, const char *type)
{
    if (mu_text_equal_or_null(provider, "muster")) {
        return NULL;
    }
    for (size_t i = 0; type && i < sizeof(hooks) / sizeof(hooks[0]); i++) {
        if (mu_names_is_among(type, hooks[i].types)) {
            return &hooks[i];
        }
    }
    return NULL;
}

const char *
mu_hook_describe_problem(struct mu_arena *arena, const struct mu_hook *hook)
{
    return mu_text_make(arena,
                        "%s calls " MU_HOOK_DIRECTORY "%s, which is not Muster's command, so %s",
                        hook->caller, hook->command, hook->harm);
}
