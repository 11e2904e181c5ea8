/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_SETUP_MANAGER_H
#define MU_TOOLS_SETUP_MANAGER_H

/* Setup manager: one of the two cluster managers that this machine may have, Pacemaker and Muster.
 *
 * Both are queried and controlled through their own programs, which have the same names and
 * options: a handover works in both directions. The caller determines the order of the steps. */

#include <stdbool.h>

#include "base/attr.h"
#include "doc/doc.h"
#include "tools/common/cli/tool.h"

struct mu_setup_manager {
    const char *name;     /* The display name. */
    const char *service;  /* Its unit. */
    const char *programs; /* Directory with its cibadmin and the others. */
    const char *state;    /* Directory with the configuration that it keeps. */
    bool is_ours;         /* It is Muster. */
};

/* Pacemaker, or Muster if 'is_ours'. */
struct mu_setup_manager mu_setup_manager_get(struct mu_tool *tool, bool is_ours);

/* Whether it is installed, and whether it runs here. */
bool mu_setup_manager_is_installed(struct mu_tool *tool, const struct mu_setup_manager *manager);
bool mu_setup_manager_is_active(const struct mu_setup_manager *manager);

/* Runs one of its programs: 'words' are the name and what follows, ended by null. '*ret_text' (may
 * be null) is its standard output and error. Returns its exit status, or -1 on timeout. */
int mu_setup_manager_run_tool(struct mu_tool *tool, const struct mu_setup_manager *manager,
                              const char *const *words, const char **ret_text);

/* Converts the CIB in 'path' to its newest schema, in place. Returns whether that succeeded. */
bool mu_setup_manager_upgrade_cib(struct mu_tool *tool, const struct mu_setup_manager *manager,
                                  const char *path);

/* Gets its configuration with the status; the caller frees the document. Prints any error. Returns
 * an exit code. */
MU_NODISCARD int mu_setup_manager_query_cib(struct mu_tool *tool,
                                            const struct mu_setup_manager *manager,
                                            struct mu_doc **ret_cib);

/* The same without a message: null if it does not answer. */
struct mu_doc *mu_setup_manager_try_query_cib(struct mu_tool *tool,
                                              const struct mu_setup_manager *manager);

/* Returns whether it has stored a configuration on this node. */
bool mu_setup_manager_has_config(struct mu_tool *tool, const struct mu_setup_manager *manager);

/* Validates the CIB in 'path' and prints the findings. Returns an exit code;
 * warnings are no failure. */
MU_NODISCARD int mu_setup_manager_verify_cib(struct mu_tool *tool,
                                             const struct mu_setup_manager *manager,
                                             const char *path);

/* What it would do with services if 'path' were its configuration and status: a line each, "" for
 * nothing, null on failure. */
const char *mu_setup_manager_simulate(struct mu_tool *tool, const struct mu_setup_manager *manager,
                                      const char *path);

#endif /* MU_TOOLS_SETUP_MANAGER_H */
