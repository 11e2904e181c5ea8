/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_PCMK_RESOURCE_CHANGE_H
#define MU_TOOLS_PCMK_RESOURCE_CHANGE_H

/* Resource change: a change of the configuration by crm_resource.
 *
 * A change consists of steps, each of which is one CIB call in Pacemaker. A
 * file is written after each step, so that its version is the same as with
 * Pacemaker. A cluster gets all steps as one revision, or none. */

#include "tools/common/config/cib_edit.h"
#include "tools/pcmk/context.h"

struct mu_pcmk_change {
    struct mu_pcmk_context *ctx;
    struct mu_cib_edit *edit;
    const void *context;
    struct mu_text_buffer settings; /* The content of <resource-settings> in XML output. */
    struct mu_text_buffer messages;
};

/* Edits 'change->edit->doc'; may be called again. Returns an exit code of
 * Pacemaker. */
typedef int mu_pcmk_change_function(struct mu_pcmk_change *change);

/* Makes a change and prints what it reported. Returns an exit code of
 * Pacemaker. */
int mu_pcmk_change_run(struct mu_pcmk_context *ctx, mu_pcmk_change_function *function,
                       const void *context);

/* Ends a step. Returns an exit code of Pacemaker. */
MU_NODISCARD int mu_pcmk_change_commit_if_file(struct mu_pcmk_change *change);

/* Reports a line, as mu_pcmk_context_print_info() would. */
MU_PRINTF(2, 3)
void mu_pcmk_change_add_message(struct mu_pcmk_change *change, const char *format, ...);

/* Returns the element of a resource for editing, or null. */
struct mu_doc_element *mu_pcmk_change_get_resource_xml(struct mu_pcmk_change *change,
                                                       const char *id);

#endif /* MU_TOOLS_PCMK_RESOURCE_CHANGE_H */
