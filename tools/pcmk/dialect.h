/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_PCMK_DIALECT_H
#define MU_TOOLS_PCMK_DIALECT_H

/* Dialect: selects whether a command answers as Pacemaker 2.1.5 or as 3.0.
 *
 * The dialect decides where output, exit codes or the resulting CIB conflict. It holds for the
 * whole process: the user's choice, else that of the CIB file, else 2.1.5. What 3.0 has added is
 * always accepted. What it has removed is refused only if the user chose 3.0. */

#include "doc/doc.h"
#include "model/pcmk_names.h"

bool mu_pcmk_is_v3(void);

/* Returns the text for the selected dialect. */
const char *mu_pcmk_dialect_choose(const char *v2, const char *v3);

/* Returns the version of the schema of XML output. */
const char *mu_pcmk_dialect_get_api_version(void);

/* Return the texts for an agent's exit code and for an execution status. */
const char *mu_pcmk_dialect_format_rc(int32_t rc);
const char *mu_pcmk_dialect_format_status(enum mu_op_status status);

/* Records the user's choice, which no CIB overrides. */
void mu_pcmk_dialect_force(bool is_v3);
bool mu_pcmk_dialect_is_forced_v3(void);

/* Returns whether the long option 'name' is refused because Pacemaker 3.0 has removed it. */
bool mu_pcmk_dialect_refuses_option(const char *program, const char *name);

/* The message for such an option. */
#define MU_PCMK_DIALECT_REFUSAL \
    "Unknown option --%s: Pacemaker 3 has removed it; unset MUSTER_PACEMAKER to use it"

/* Selects the dialect of 'doc', unless it is null or no <cib>. */
void mu_pcmk_dialect_select_for_cib(const struct mu_doc *doc);

/* Does the same from the start of a regular file, before a command reads the file. */
void mu_pcmk_dialect_select_for_file(const char *path);

#endif /* MU_TOOLS_PCMK_DIALECT_H */
