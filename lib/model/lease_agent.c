/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/lease_agent.h"

#include <string.h>

#include "base/text.h"
#include "model/device.h"

struct parameter {
    const char *name;
    bool is_for_disks;
    bool is_obeyed;
    const char *text; /* What it does; or why it does nothing. */
};

static const char no_agent[] = "no agent is run; remove the parameter";
static const char no_wait[] = "the lease determines all waits; set self-fencing-outage";
static const char no_log[] = "no agent is run; see \"journalctl -u muster-guard\"";
static const char one_node[] = "Limit the device to this node; prefer pcmk_host_list";

static const struct parameter parameters[] = {
    {"devices", true, true, "One to three shared disks, separated by commas (default: SBD_DEVICE)"},
    {"sbd_device", true, true, "Another name for devices"},
    {"delay", false, true, "Seconds for which a node that still renews its lease is spared"},
    {"plug", false, true, one_node},
    {"port", false, true, one_node},
    {"action", false, false, "the cluster chooses the action; set fencing-action"},
    {"nodename", false, false, "the cluster names the node; set pcmk_host_list"},
    {"crashdump", true, false, "each node chooses how it resets; set SBD_TIMEOUT_ACTION"},
    {"method", true, false, no_agent},
    {"sbd_path", true, false, no_agent},
    {"timeout_bypass", true, false, no_wait},
    {"disable_timeout", false, false, no_wait},
    {"login_timeout", false, false, no_wait},
    {"power_timeout", false, false, no_wait},
    {"power_wait", false, false, no_wait},
    {"shell_timeout", false, false, no_wait},
    {"stonith_status_sleep", false, false, no_wait},
    {"retry_on", false, false, no_agent},
    {"separator", false, false, no_agent},
    {"plug_separator", false, false, no_agent},
    {"help", false, false, no_agent},
    {"version", false, false, no_agent},
    {"quiet", false, false, no_log},
    {"verbose", false, false, no_log},
    {"verbose_level", false, false, no_log},
    {"debug", false, false, no_log},
    {"debug_file", false, false, no_log},
};

enum { PARAMETERS_COUNT = sizeof(parameters) / sizeof(parameters[0]) };

char *
mu_lease_agent_metadata(struct mu_arena *arena, const char *type)
{
    static const char *const actions[] = {"start", "stop",   "monitor", "status",  "list",
                                          "off",   "reboot", "on",      "metadata"};
    enum mu_lease_agent agent = mu_lease_classify_agent(type);
    struct mu_text_buffer xml;

    if (agent == MU_LEASE_AGENT_NONE) {
        return NULL;
    }
    mu_text_buffer_init(&xml, arena);
    mu_text_buffer_add(
        &xml,
        "<?xml version=\"1.0\"?>\n<resource-agent name=\"%s\">\n"
        "<shortdesc lang=\"en\">Self-fencing by %s</shortdesc>\n"
        "<longdesc>This device is built into Muster. It enables self-fencing for the nodes in "
        "pcmk_host_list (default: all nodes); see self-fencing in muster-properties(7).%s"
        "</longdesc>\n<parameters>\n",
        type, agent == MU_LEASE_AGENT_SBD ? "watchdog and shared disks" : "watchdog",
        agent == MU_LEASE_AGENT_SBD ? " A node on which sbd runs calls the installed agent." : "");
    for (size_t i = 0; i < PARAMETERS_COUNT; i++) {
        const struct parameter *parameter = &parameters[i];

        if (!parameter->is_for_disks || agent == MU_LEASE_AGENT_SBD) {
            mu_text_buffer_add(&xml,
                               "<parameter name=\"%s\" unique=\"0\" required=\"0\"%s>"
                               "<content type=\"string\"/><shortdesc lang=\"en\">%s%s</shortdesc>"
                               "</parameter>\n",
                               parameter->name, parameter->is_obeyed ? "" : " deprecated=\"1\"",
                               parameter->is_obeyed ? "" : "No effect: ", parameter->text);
        }
    }
    mu_text_buffer_add(&xml, "</parameters>\n<actions>\n");
    for (size_t i = 0; i < sizeof(actions) / sizeof(actions[0]); i++) {
        mu_text_buffer_add(&xml, "<action name=\"%s\"/>\n", actions[i]);
    }
    mu_text_buffer_add(&xml, "</actions>\n</resource-agent>\n");
    return xml.data;
}

const char *
mu_lease_agent_validate(const char *name, const char *value)
{
    const char *suffix = strrchr(name, '_');

    for (size_t i = 0; i < PARAMETERS_COUNT; i++) {
        if (strcmp(parameters[i].name, name) == 0) {
            return parameters[i].is_obeyed ? NULL : parameters[i].text;
        }
    }
    if (strcmp(name, "pcmk_host_map") == 0) {
        return "the nodes in the map are fenced under their own names; set pcmk_host_list";
    }
    if (strcmp(name, "pcmk_action_limit") == 0 && mu_device_limit(value) != UINT32_MAX) {
        return "leases expire concurrently; set concurrent-fencing=false";
    }
    if (strncmp(name, "pcmk_", strlen("pcmk_")) == 0 && strcmp(suffix, "_action") == 0) {
        return "no agent is run; set fencing-action";
    }
    return strcmp(name, "pcmk_host_argument") == 0 ? no_agent : NULL;
}
