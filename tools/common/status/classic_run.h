/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_CLASSIC_RUN_H
#define MU_TOOLS_COMMON_CLASSIC_RUN_H

/* Classic run: asks the daemon, or reads the tool's file, and shows the classic
 * form on standard output, or puts it into a file. */

#include "tools/common/cli/tool.h"
#include "tools/pcmk/classic.h"

/* Shows what 'call' asks for. Returns an exit code of muster; with -s it is 0
 * or 1 by the health. A file that is kept up to date says so when the daemon does
 * not answer. */
MU_NODISCARD int mu_classic_run(struct mu_tool *tool,
                                const struct mu_classic_call *call);

/* Makes the tree on the tool's arena. Returns an exit code, or for
 * Pacemaker's commands an unprinted failure of cib_file.h. '*ret_answer' is
 * the daemon's answer that the tree borrows from, or null. */
MU_NODISCARD int mu_classic_run_read(struct mu_tool *tool,
                                     struct mu_classic *classic,
                                     json_t **ret_answer);

/* Makes the tree of the CIB in 'origin->xml' as of 'origin->now_ms', and fills in
 * the rest of 'origin'. Errors as for mu_config_read(). */
MU_NODISCARD int mu_classic_run_make(struct mu_arena *arena,
                                     struct mu_classic_origin *origin,
                                     struct mu_classic *classic, struct mu_errbuf *err);

/* Returns the HTML page that shows 'text'. */
struct mu_text_buffer mu_classic_run_make_html(struct mu_tool *tool,
                                               const struct mu_classic_call *call,
                                               const char *text);

#endif /* MU_TOOLS_COMMON_CLASSIC_RUN_H */
