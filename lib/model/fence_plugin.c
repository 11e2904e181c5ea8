/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/fence_plugin.h"

#include <errno.h>
#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "model/names.h"

/* cluster-glue passes the names of the plugin and the target through a shell. */
static bool
is_safe_name(const char *name)
{
    static const char allowed[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.-";

    return name && *name && *name != '-' && *name != '.' && !name[strspn(name, allowed)];
}

static const char *
skip_prefix(const char *type, const char *prefix)
{
    return strncmp(type, prefix, strlen(prefix)) == 0 ? type + strlen(prefix) : NULL;
}

bool
mu_fence_plugin_is_type(const char *type)
{
    return type && !skip_prefix(type, "fence_") &&
           (is_safe_name(skip_prefix(type, "external/")) ||
            is_safe_name(skip_prefix(type, "rhcs/")) ||
            mu_names_is_among(type, "apcmaster apcmastersnmp apcsmart baytech bladehpi cyclades "
                                    "drac3 ibmhmc ipmilan meatware null nw_rpc100s rcd_serial "
                                    "rps10 ssh suicide vacm wti_mpc wti_nps"));
}

const char *
mu_fence_plugin_get_file(struct mu_arena *arena, const char *type)
{
    const char *agent = skip_prefix(type, "rhcs/");

    if (agent) {
        return mu_text_make(arena, "rhcs/fence_%s", agent);
    }
    return strchr(type, '/') ? type : mu_text_make(arena, "stonith2/%s.so", type);
}

bool
mu_fence_plugin_has_one_host(const char *type)
{
    return mu_names_is_among(type, "external/drac5 external/hetzner external/ibmrsa external/ipmi "
                                   "external/nut ipmilan");
}

int
mu_fence_plugin_translate(const struct mu_call *call, const char *target,
                          const char *ret_arguments[3], struct mu_errbuf *err)
{
    static const struct {
        const char *action;
        const char *calls; /* The calls that may be mapped to the action. */
        const char *option;
        const char *request;
    } rows[] = {
        {"reboot", "reboot off", "-T", "reset"},
        {"reset", "reboot off", "-T", "reset"},
        {"off", "reboot off", "-T", "off"},
        {"poweroff", "reboot off", "-T", "off"},
        {"on", "on", "-T", "on"},
        {"poweron", "on", "-T", "on"},
        {"list", "list monitor", "-l", NULL},
        {"hostlist", "list monitor", "-l", NULL},
        {"monitor", "monitor", "-S", NULL},
        {"status", "monitor", "-S", NULL},
        {"stat", "monitor", "-S", NULL},
        {"metadata", "monitor", "-m", NULL},
    };

    for (size_t i = 0; i < MU_COUNT(rows); i++) {
        if (mu_text_casecmp(call->action, rows[i].action) != 0 ||
            !mu_names_is_among(call->name, rows[i].calls)) {
            continue;
        }
        if (rows[i].request && !is_safe_name(target)) {
            mu_errbuf_set(err, "cannot pass the node name to a Linux-HA plugin: it has special "
                               "characters; use an agent of fence-agents");
            return -ENOTSUP;
        }
        ret_arguments[0] = rows[i].option;
        ret_arguments[1] = rows[i].request;
        ret_arguments[2] = rows[i].request ? target : NULL;
        return 0;
    }
    mu_errbuf_set(err, "Linux-HA plugins do not support pcmk_%s_action=%s; remove this parameter",
                  call->name, call->action);
    return -ENOTSUP;
}
