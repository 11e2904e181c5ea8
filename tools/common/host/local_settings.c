/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/host/local_settings.h"

#include <errno.h>

#include "ring/ringconf.h"

const struct mu_settings *
mu_local_settings_read(struct mu_tool *tool)
{
    struct mu_settings *settings = mu_arena_new(&tool->arena, struct mu_settings, 1);
    struct mu_errbuf err;
    int error;

    mu_settings_init(settings);
    error = mu_settings_read(settings, MU_SETTINGS_PATH, &err);
    if (error && error != -ENOENT) {
        mu_tool_warn(tool, MU_SETTINGS_PATH ": %s", err.text);
    }
    return settings;
}

bool
mu_local_settings_read_corosync(struct mu_tool *tool, struct mu_ringconf *ret_conf)
{
    char *text;
    size_t size;

    if (mu_tool_read_file(tool, MU_LOCAL_SETTINGS_COROSYNC, &text, &size)) {
        return false;
    }
    mu_ringconf_read(&tool->arena, text, ret_conf);
    return true;
}
