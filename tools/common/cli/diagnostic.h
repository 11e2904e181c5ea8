/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_DIAGNOSTIC_H
#define MU_TOOLS_COMMON_DIAGNOSTIC_H

/* Diagnostic: prints the errors and warnings about a change, also as JSON. */

#include "base/text.h"
#include "crm/report.h"
#include "tools/common/cli/tool.h"

/* Returns whether messages omit the name of the command, as muster-web requests for the console. */
bool mu_diagnostic_is_bare(void);

/* Returns the name of the file 'path' in messages; "" for standard input if they are bare. */
const char *mu_diagnostic_name_input(const char *path);

/* Says what a report of the crm language holds. 'thing' names the text, null
 * for a typed statement; 'text' is shown with a caret on terminals. */
void mu_diagnostic_report(struct mu_tool *tool, const char *thing, const char *text,
                          const struct mu_report *report, bool is_failed);

/* Holds back the notes that follow, because they describe a change that can still be refused. */
void mu_diagnostic_hold_notes(void);

/* Prints or holds back a note about a change. 'text' must be in the arena of 'tool'. */
void mu_diagnostic_note(struct mu_tool *tool, const char *text);

/* Prints the notes that were held back if 'is_accepted', and otherwise discards them. */
void mu_diagnostic_release_notes(const struct mu_tool *tool, bool is_accepted);

/* Appends "SUBJECT: MESSAGE" and a line with the remedy. 'subject' may be null. The message is
 * indented and wrapped at 'width', unless that is 0; the remedy never, so that it can be pasted. */
void mu_diagnostic_write(const struct mu_diagnostic *one, const char *subject, unsigned width,
                         struct mu_text_buffer *text);

#define MU_DIAGNOSTIC_ANNOTATION "muster-annotation"

/* With --format json, adds the fields of 'fields' to the result of the command; see
 * muster/cli/json_result.h. Takes the reference. */
void mu_diagnostic_annotate(const struct mu_tool *tool, json_t *fields);

/* Adds 'message' to the field "diagnostics" of the result. */
void mu_diagnostic_add(const struct mu_tool *tool, const struct mu_diagnostic *message);

/* Reports why a change is refused, and returns MU_TOOL_FAILED. A dry run only warns and returns
 * MU_TOOL_OK, so that it still shows the effects. 'is_forcible': --force overrides the refusal. */
MU_NODISCARD int mu_diagnostic_refuse(const struct mu_tool *tool, const char *text,
                                      bool is_forcible);

#endif /* MU_TOOLS_COMMON_DIAGNOSTIC_H */
