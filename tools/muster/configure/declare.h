/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_MUSTER_DECLARE_H
#define MU_TOOLS_MUSTER_DECLARE_H

/* Limits a file, an editor's text, a draft or a revision to what the operator has declared.
 *
 * It runs crm/preserve.h with the cluster's writers and the command's options, and prints the
 * findings. A CIB file that is no shadow copy of the cluster has no writers, and is replaced. */

#include "crm/preserve.h"
#include "tools/common/config/cib_edit.h"

/* Call it after 'edit->doc' has been replaced. Of 'preserve', set only 'base', 'scope',
 * 'mode' and 'origin'. Returns an exit code. */
MU_NODISCARD int mu_declare_preserve_on_replace(struct mu_cib_edit *edit,
                                                struct mu_preserve preserve);

/* The same after the file 'text' has been loaded; 'is_whole' if it deletes what it omits. */
MU_NODISCARD int mu_declare_preserve_on_load(struct mu_cib_edit *edit, struct mu_span text,
                                             enum mu_preserve_mode mode, bool is_whole);

/* Call it after objects have been deleted, renamed or erased. A draft that discards an agent's
 * value with a resource is committed like a file, because the resource can be back by then.
 * Returns an exit code. */
MU_NODISCARD int mu_declare_mark_removal(struct mu_cib_edit *edit);

/* Brings the overrides and agents' values in both versions of a draft up to date with
 * 'edit->doc', so that a merge neither reverts them nor finds a conflict. If 'edit->is_whole',
 * the draft counts as a file. Returns an exit code. */
MU_NODISCARD int mu_declare_rebase_draft(struct mu_cib_edit *edit, struct mu_doc *before,
                                         struct mu_doc *after, bool is_forced);

/* Call it before "load replace" applies 'text'. It does nothing unless the options ask for it. */
void mu_declare_reset_node_overrides(struct mu_cib_edit *edit, struct mu_span text);

#endif /* MU_TOOLS_MUSTER_DECLARE_H */
