/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_PCMK_PCMK_H
#define MU_TOOLS_PCMK_PCMK_H

/* Pcmk: the commands of Pacemaker, for agents, scripts and other shells.
 *
 * One program under many names, in a folder of its own that is first in the
 * agents' PATH, so that promotable agents run unmodified. Options, output and
 * exit codes are those that the callers were written for. What cannot be obeyed
 * is refused: nothing is taken and left out. */

#include <getopt.h>

#include "doc/doc.h"
#include "tools/common/cli/tool.h"
#include "tools/pcmk/dialect.h"

/* What callers compare with; it says which behaviour they may expect. */
#define MU_PCMK_PEER_VERSION "2.1.5"

enum mu_pcmk_exit {
    MU_PCMK_OK = 0,
    MU_PCMK_ERROR = 1,
    MU_PCMK_INVALID_PARAM = 2,
    MU_PCMK_UNIMPLEMENTED = 3,
    MU_PCMK_NO_RIGHT = 4,
    MU_PCMK_USAGE = 64,
    MU_PCMK_NOT_XML = 65,
    MU_PCMK_NO_INPUT = 66,
    MU_PCMK_NO_USER = 67,
    MU_PCMK_CANNOT_CREATE = 73,
    MU_PCMK_NO_CIB = 76,
    MU_PCMK_INVALID = 78,
    MU_PCMK_NOT_CONNECTED = 102,
    MU_PCMK_OLD = 103,
    MU_PCMK_NOT_THERE = 105,
    MU_PCMK_UNSAFE = 107,
    MU_PCMK_EXISTS = 108,
    MU_PCMK_MULTIPLE = 109,
    MU_PCMK_EXPIRED = 110,
    MU_PCMK_NOT_YET = 111,
    MU_PCMK_UNDETERMINED = 112,
    MU_PCMK_TIMEOUT = 124,
};

/* One command; 'argv[0]' is the name. Returns an exit code. */
typedef int mu_pcmk_function(struct mu_tool *tool, int argc, char **argv);

mu_pcmk_function mu_pcmk_attribute_run;       /* crm_attribute */
mu_pcmk_function mu_pcmk_crm_master_run;    /* crm_master */
mu_pcmk_function mu_pcmk_attrd_updater_run;   /* attrd_updater */
mu_pcmk_function mu_pcmk_crm_failcount_run; /* crm_failcount */
mu_pcmk_function mu_pcmk_node_run;            /* crm_node */
mu_pcmk_function mu_pcmk_resource_run;        /* crm_resource */
mu_pcmk_function mu_pcmk_mon_run;             /* crm_mon */
mu_pcmk_function mu_pcmk_simulate_run;        /* crm_simulate */
mu_pcmk_function mu_pcmk_diff_run;            /* crm_diff */
mu_pcmk_function mu_pcmk_admin_run;           /* crmadmin */
mu_pcmk_function mu_pcmk_version;             /* pacemakerd, or any --version */
mu_pcmk_function mu_pcmk_daemon_run;          /* pacemaker-controld, ... */
mu_pcmk_function mu_pcmk_verify_run;          /* crm_verify */
mu_pcmk_function mu_pcmk_shadow_run;          /* crm_shadow */
mu_pcmk_function mu_pcmk_rule_run;            /* crm_rule */
mu_pcmk_function mu_pcmk_date_run;            /* iso8601 */
mu_pcmk_function mu_pcmk_error_run;           /* crm_error */
mu_pcmk_function mu_pcmk_crm_standby_run;   /* crm_standby */

mu_pcmk_function mu_pcmk_cibadmin_run; /* cibadmin */
mu_pcmk_function mu_pcmk_ticket_run;   /* crm_ticket */
mu_pcmk_function mu_pcmk_stonith_run;  /* stonith_admin */
mu_pcmk_function mu_pcmk_stonith_dlm;  /* dlm_stonith */

/* What they take, for --help too. */
extern const struct option mu_pcmk_admin_options[];
extern const struct option mu_pcmk_attribute_options[];
extern const struct option mu_pcmk_cibadmin_options[];
extern const struct option mu_pcmk_diff_options[];
extern const struct option mu_pcmk_failures_options[];
extern const struct option mu_pcmk_node_options[];
extern const struct option mu_pcmk_resource_options[];
extern const struct option mu_pcmk_rule_options[];
extern const struct option mu_pcmk_date_options[];
extern const struct option mu_pcmk_error_options[];
extern const struct option mu_pcmk_shadow_options[];
extern const struct option mu_pcmk_simulate_options[];
extern const struct option mu_pcmk_stonith_options[];
extern const struct option mu_pcmk_ticket_options[];
extern const struct option mu_pcmk_updater_options[];
extern const struct option mu_pcmk_verify_options[];

/* Returns the file of a shadow copy, there or not; null for what is no name. */
const char *mu_pcmk_shadow_path(struct mu_tool *tool, const char *name);

/* Agents of this machine: the standards; those of a standard, "ocf" or
 * "ocf:heartbeat"; providers that have an OCF agent (null: all providers); and
 * the metadata of an agent. Each returns an exit code, and on failure a message
 * in '*ret_problem'. */
int mu_pcmk_agents_standards(struct mu_tool *tool);
int mu_pcmk_agents_list(struct mu_tool *tool, const char *standard,
                        const char **ret_problem);
int mu_pcmk_agents_providers(struct mu_tool *tool, const char *type,
                             const char **ret_problem);
int mu_pcmk_agents_metadata(struct mu_tool *tool, const char *name,
                            const char **ret_problem);

/* Asks a fence agent whether it takes 'options': NAME=VALUE, a line each. */
int mu_pcmk_agents_validate(struct mu_tool *tool, const char *agent,
                            const char *options, int64_t timeout_ms);

/* Has the cluster forget what 'top', an element of its status, tells. Returns an
 * exit code. */
int mu_pcmk_strike(struct mu_tool *tool, const struct mu_doc_element *top);

/* Reads the CIB for a command that only queries it. Reports "PREFIX: REASON" if
 * a file cannot be read. Returns an exit code. */
struct mu_cib_edit;
MU_NODISCARD int mu_pcmk_query(struct mu_tool *tool, const char *prefix,
                               struct mu_cib_edit *ret_edit);

/* Reports a failure of cib_file.h as Pacemaker 3 does. Returns an exit code. */
int mu_pcmk_report_v3_query_failure(struct mu_tool *tool, int code);

/* Turns an exit code of muster's functions into one of these. */
int mu_pcmk_exit_of(int code);

/* Returns what an exit code means, in the words that programs know. */
const char *mu_pcmk_exit_words(int code);

/* Returns the value of the option that getopt_long() has just found and that
 * may go without: it may stand behind it as a word of its own, too. Null:
 * none. */
char *mu_pcmk_optional_value(int argc, char **argv);

/* Asks the daemon for nodes and transient attributes. Returns an exit code. */
MU_NODISCARD int mu_pcmk_nodes(struct mu_tool *tool, json_t **ret_nodes);

/* The same from the status that the tool's file holds, if it has one. There is
 * no local node then, unless this machine is called as one of them. */
MU_NODISCARD int mu_pcmk_nodes_seen(struct mu_tool *tool, json_t **ret_nodes);

/* Returns the node called 'name' (null: this one), or null. */
const json_t *mu_pcmk_find_node(const json_t *nodes, const char *name);

#endif /* MU_TOOLS_PCMK_PCMK_H */
