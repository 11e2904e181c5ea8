/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_CIB_FILE_H
#define MU_TOOLS_COMMON_CIB_FILE_H

/* CIB file: CIB_file and shadow copies, read and written as Pacemaker does.
 *
 * cib_edit.h uses this for Pacemaker's commands. A file is validated against
 * its schema, CIB_user sees and changes only what the ACLs allow, the status
 * section can be changed, and each commit advances epoch (configuration) or
 * num_updates.
 *
 * Each command has its own wording, so failures are returned, not printed. Only
 * a change that violates the schema is listed on standard error. */

#include "acl/cib_access.h"
#include "tools/common/config/cib_edit.h"

/* Failures, beside those of enum mu_tool_exit. Each is MU_CIB_FILE_FAILED plus
 * Pacemaker's exit code. */
enum mu_cib_file_failure {
    MU_CIB_FILE_FAILED = 1000,
    MU_CIB_FILE_DENIED = 1004,
    MU_CIB_FILE_TOO_NEW = 1076, /* crm_feature_set */
    MU_CIB_FILE_INVALID = 1078,
    MU_CIB_FILE_OLD = 1103,
    MU_CIB_FILE_MISSING = 1105,
};

/* Returns Pacemaker's text for a failure, such as "Permission denied"; null for
 * the codes of enum mu_tool_exit, whose message has been printed. */
const char *mu_cib_file_strerror(int code);

/* Returns 'top' as Pacemaker writes it, indented or on one line. */
char *mu_cib_file_format_xml(struct mu_arena *arena, const struct mu_doc_element *top,
                             bool is_indented);

/* Returns 'name' with the groups that the name service lists for it. */
struct mu_acl_user mu_cib_file_lookup_acl_user(struct mu_tool *tool, const char *name);

/* Returns the permissions of CIB_user in 'cib', or null if no ACLs apply. */
struct mu_cib_access *mu_cib_file_get_permissions(struct mu_tool *tool, const struct mu_doc *cib);

/* Returns whether 'doc' conforms to its schema, or is of the latest schema and
 * acceptable to a cluster. A missing validate-with becomes "none". */
bool mu_cib_file_is_acceptable(struct mu_tool *tool, struct mu_doc *doc, struct mu_errbuf *err);

/* Returns whether the user chose Pacemaker 3, and 'doc' has pacemaker-next or no schema. */
bool mu_cib_file_is_schema_removed(const struct mu_doc *doc);

/* Prints Pacemaker's warning if 'doc' has validate-with="none", at most once in
 * a process. */
void mu_cib_file_warn_unvalidated(const struct mu_doc *doc);

/* Reads the tool's file without applying ACLs. The caller frees the document.
 * Fails (MISSING or INVALID) where Pacemaker "could not connect to the CIB". */
MU_NODISCARD int mu_cib_file_load(struct mu_tool *tool, struct mu_doc **ret_doc);

/* Reads what CIB_user may see into 'edit'; DENIED if that is nothing. With
 * 'is_whole', ACLs are left to the commit. */
MU_NODISCARD int mu_cib_file_open(struct mu_cib_edit *edit, bool is_whole);

/* Writes the changes in 'edit', which may then be edited and committed again.
 */
MU_NODISCARD int mu_cib_file_commit(struct mu_cib_edit *edit);

#endif /* MU_TOOLS_COMMON_CIB_FILE_H */
