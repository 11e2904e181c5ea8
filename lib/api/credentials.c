/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/credentials.h"

#include <string.h>

#include "model/acl.h"

bool
mu_credentials_grant(struct mu_api_credentials *credentials, const char *groups)
{
    const struct mu_acl_user user = {.groups = groups};
    bool may_view;

    credentials->may_change = mu_acl_is_member(&user, MU_GROUP_CHANGE) ||
                              mu_acl_is_member(&user, MU_GROUP_PACEMAKER) ||
                              strcmp(credentials->user, MU_USER_CLUSTER) == 0;
    may_view =
        credentials->may_change || mu_acl_is_member(&user, MU_GROUP_VIEW);
    credentials->may_submit = mu_acl_is_member(&user, MU_GROUP_JOB);
    credentials->is_job_only = credentials->may_submit && !may_view;
    return may_view || credentials->is_job_only;
}
