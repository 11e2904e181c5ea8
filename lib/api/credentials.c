/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/credentials.h"

#include <string.h>

#include "acl/acl.h"
#include "base/text.h"

void
mu_credentials_make_remote(const char *node, const struct mu_api_frame *ask,
                           struct mu_api_credentials *ret_credentials)
{
    char user[MU_API_USER_SIZE / 2];

    *ret_credentials = (struct mu_api_credentials){.uid = UINT32_MAX,
                                                   .gid = UINT32_MAX,
                                                   .may_change = ask->may_change,
                                                   .is_job_only = ask->is_job_only,
                                                   .is_remote_root = ask->is_root};
    mu_text_clean_to(user, sizeof(user), ask->user, MU_TEXT_LINE);
    (void)mu_text_format(ret_credentials->user, MU_API_USER_SIZE, "%s on %s", user, node);
    (void)mu_text_format(ret_credentials->remote_node, MU_NAME_SIZE_MAX, "%s", node);
}

bool
mu_credentials_set_group_rights(struct mu_api_credentials *credentials, const char *groups)
{
    const struct mu_acl_user user = {.groups = groups};
    bool may_view;

    credentials->may_change = mu_acl_is_group_member(&user, MU_GROUP_CHANGE) ||
                              mu_acl_is_group_member(&user, MU_GROUP_PACEMAKER) ||
                              strcmp(credentials->user, MU_USER_CLUSTER) == 0;
    may_view = credentials->may_change || mu_acl_is_group_member(&user, MU_GROUP_VIEW);
    credentials->may_submit = mu_acl_is_group_member(&user, MU_GROUP_JOB);
    credentials->is_job_only = credentials->may_submit && !may_view;
    return may_view || credentials->is_job_only;
}

struct mu_digest
mu_credentials_digest(struct mu_arena *scratch, const struct mu_api_credentials *who)
{
    const char *text =
        mu_text_make(scratch, "%u %d%d%d%d%d\n%s\n%s\n%s\n%s", who->uid, who->may_change,
                     who->may_submit, who->is_job_only, who->is_unnamed, who->is_remote_root,
                     who->remote_node, who->user, who->incomplete, who->groups ? who->groups : "");

    return mu_digest_of(text, strlen(text));
}
