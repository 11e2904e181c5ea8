/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "adopt/variable.h"

#include "base/array.h"
#include "base/text.h"
#include "model/agent_env.h"
#include "model/names.h"

#define OFF "no false off n 0"

/* Pacemaker reads most of these with the prefix PCMK_ or HA_. */
static const struct option {
    const char *names;
    const char *defaults; /* The values that change nothing. */
    const char *remedy;
} options[] = {
    {"node_start_state", "default",
     "a node always rejoins in the state in which it left; to keep resources off a node that has "
     "rebooted, run \"muster cluster disable\" on it, and start the daemon manually"},
    {"node_action_limit", "0", "set the property node-action-limit, which applies to all nodes"},
    {"fail_fast", OFF,
     "systemd restarts musterd after a crash, and resources keep running; to reset a node whose "
     "daemon stays down, set watchdog in muster.conf(5)"},
    {"panic_action", "reboot",
     "a node that fences itself reboots; with self-fencing, set SBD_TIMEOUT_ACTION to off or "
     "crashdump, see muster-guard(8)"},
    {"debug stderr", OFF, "set log_level in muster.conf(5)"},
    {"logpriority", "notice", "set log_level in muster.conf(5)"},
    {"trace_functions trace_files trace_formats trace_tags", "", "set log_level in muster.conf(5)"},
    {"logfacility LOGFACILITY", "daemon",
     "musterd and the agents use the facility daemon; filter by program name in your syslog rules"},
    {"logfile LOGFILE logfile_mode", "/var/log/pacemaker/pacemaker.log 0660",
     "agents write to /var/log/pacemaker/pacemaker.log, and musterd to the journal; run "
     "\"journalctl -u musterd\""},
    {"blackbox trace_blackbox", OFF,
     "musterd always records; see recording_size in muster.conf(5)"},
    {"authkey_location", "/etc/pacemaker/authkey",
     "copy the key of the remote nodes to /etc/pacemaker/authkey"},
    {"remote_port", "3121",
     "set the parameter port of each connection, and remote_port in muster.conf(5) on each remote "
     "node"},
    {"remote_address", "", "set remote_address in muster.conf(5) on each remote node"},
    {"ca_file cert_file crl_file key_file", "",
     "remote nodes authenticate with keys, not certificates; see muster-remote(7)"},
    {"tls_priorities dh_min_bits dh_max_bits", "0",
     "restrict TLS in the system-wide configuration of GnuTLS"},
    {"ipc_type ipc_buffer cib_timeout cluster_type schema_directory remote_schema_directory "
     "remote_pid1 shutdown_delay mcp quorum_type valgrind_enabled callgrind_enabled",
     OFF " corosync default", "it tunes the internals of Pacemaker's daemons; no action is needed"},
};

static const char *
prefix_skip(const char *name, const char *prefix)
{
    return strncmp(name, prefix, strlen(prefix)) == 0 ? name + strlen(prefix) : NULL;
}

static const struct option *
option_find(const char *name)
{
    const char *stem = prefix_skip(name, *name == 'H' ? "HA_" : "PCMK_");

    return stem ? MU_FIND(one, options, MU_COUNT(options), mu_names_is_among(stem, one->names))
                : NULL;
}

bool
mu_variable_review(struct mu_review *review, const struct mu_assignment *variable)
{
    const char *name = variable->name;
    const struct option *option = option_find(name);
    const char *remedy = "Muster does not know the variable, and does not pass it to agents; if "
                         "an agent needs the value, use a parameter or another prefix";

    if (prefix_skip(name, "SBD_")) {
        /* guard/sbd_settings.h covers sbd's own file. */
        if (!review->is_back && !mu_text_equal_or_null(strrchr(variable->path, '/'), "/sbd")) {
            mu_review_warn(
                review,
                "%s in %s will have no effect; move the variable to the file sbd in /etc/default or /etc/sysconfig",
                name, variable->path);
        }
        return false;
    }
    /* These have no effect under Pacemaker, which sets LC_ALL=C for its agents. */
    if (mu_names_is_among(name, "VALGRIND_OPTS LANG LANGUAGE") || prefix_skip(name, "LC_")) {
        return false;
    }
    if (mu_agent_env_is_inherited(mu_text_make(review->arena, "%s=", name))) {
        return true;
    }
    if (!review->is_back && *variable->value != '\0' &&
        !(option && mu_names_is_among(variable->value, option->defaults))) {
        mu_review_warn(review, "%s in %s will have no effect: %s", name, variable->path,
                       option ? option->remedy : remedy);
    }
    return false;
}
