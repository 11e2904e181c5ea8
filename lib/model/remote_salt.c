/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/remote_salt.h"

#include "model/params.h"

const char *
mu_remote_salt_find(const struct mu_config *config, const struct mu_config_node *node,
                    int64_t now_ms)
{
    struct mu_params_context context = {
        .config = config, .resource = node->connection, .now_ms = now_ms};
    const char *salt = mu_params_meta(&context, MU_REMOTE_SALT_NAME, NULL);

    if (!salt && node->remote_kind == MU_REMOTE_KIND_GUEST) {
        context.resource = node->container;
        salt = mu_params_meta(&context, MU_REMOTE_SALT_NAME, NULL);
    }
    return salt && node->remote_kind != MU_REMOTE_KIND_BUNDLE ? salt : "";
}
