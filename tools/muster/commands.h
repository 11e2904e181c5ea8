/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_MUSTER_COMMANDS_H
#define MU_TOOLS_MUSTER_COMMANDS_H

/* Commands: the functions behind the rows of command.def, and what commands
 * have of each other. */

#include "crm/crm.h"
#include "tools/common/cli/tool.h"
#include "tools/common/config/cib_edit.h"

/* All have one form; a row that allows no words leaves nothing to look at. */
#pragma GCC diagnostic ignored "-Wunused-parameter"

/* Some stand in several rows. */
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wredundant-decls"
#define COMMAND(name, aliases, function, ...) mu_tool_function function;
#define ALSO(...)
#define STATEMENT(...)
#include "tools/muster/command.def"
#pragma GCC diagnostic pop

/* The language's statements, and simulate for a file of its own. */
mu_tool_function mu_muster_configure_run;
mu_tool_function mu_muster_simulate_run;

/* "fence check --watchdog" for the one node in 'argv'. */
mu_tool_function mu_muster_fence_watchdog_test;

/* A file to load; the fields are the arguments of mu_muster_configure_put(). */
struct mu_muster_input {
    const char *thing;
    char *text;
    size_t size;
    const char *mode;
    bool is_changed; /* By mu_muster_input_put(); set only for a JSON result. */
};

/* Commits 'input', and reports whether that is a change. Returns an exit code. */
MU_NODISCARD int mu_muster_input_commit(struct mu_tool *tool, struct mu_muster_input *input);

/* Reads 'path', or standard input for "-", into 'input'. Returns an exit code. */
MU_NODISCARD int mu_muster_input_read(struct mu_tool *tool, const char *path,
                                      struct mu_muster_input *input);

/* A mu_cib_edit_change whose context is a struct mu_muster_input. */
int mu_muster_input_put(struct mu_cib_edit *edit, void *context);

/* Puts 'text', in XML or the crm language, into the document. 'mode' is
 * replace, update, push, apply (a push that leaves all nodes) or apply-update; 'thing'
 * names the text in errors. */
MU_NODISCARD int mu_muster_configure_put(struct mu_cib_edit *edit, const char *thing,
                                         const char *text, size_t size, const char *mode);

/* Applies 'text' of the crm language, called 'thing' in errors, and says what
 * is to be said. Returns an exit code. */
MU_NODISCARD int mu_muster_configure_apply(struct mu_cib_edit *edit, const char *thing,
                                           const char *text, size_t size,
                                           const struct mu_crm_options *options);

/* Says what may not work, or not do what was meant, since the change that
 * 'edit' holds. */
void mu_muster_configure_warn(const struct mu_cib_edit *edit);

/* The same of the object 'name' alone, which a command has changed. */
void mu_muster_configure_warn_of(const struct mu_cib_edit *edit, const char *name);

/* Appends the selected objects to 'text'. Returns an exit code. */
MU_NODISCARD int mu_muster_configure_print(struct mu_tool *tool, const struct mu_doc *doc,
                                           bool is_xml, const struct mu_crm_selection *selection,
                                           struct mu_text_buffer *text);

/* Puts the names of the objects that the draft changed in the place of the word
 * "changed". Returns an exit code. */
MU_NODISCARD int mu_muster_draft_expand(struct mu_tool *tool, const char *const **words,
                                        size_t *count);

/* Merges the draft in 'folder' into what 'tool' works on and commits it; the
 * draft stays. Returns an exit code. */
MU_NODISCARD int mu_muster_draft_merge(struct mu_tool *tool, const char *folder, bool is_forced);

/* Lets the options of the session, or of the person, take effect. */
void mu_muster_options_take(struct mu_tool *tool);

/* Runs the statement "delete ..." or "rename ..." when what it
 * names does not run, or was stopped with --force. */
int mu_muster_delete_run(struct mu_tool *tool, int argc, char **argv, mu_tool_function *statement);

/* The refusal of a command that cannot act on a file. */
#define MU_MUSTER_LIVE_ONLY \
    "this command acts on the live cluster; omit --file and --shadow, " \
    "and unset CIB_file and CIB_shadow"

/* Runs a command that acts on this machine and only prints messages, and
 * implements --format json and --message for it. Returns its exit code. */
int mu_muster_setup_run_and_log(struct mu_tool *tool, mu_tool_function *run, int argc, char **argv);

/* Tells whether the program runs as "crm"; see muster-pacemaker(7). */
static inline bool
mu_muster_is_crm(const struct mu_tool *tool)
{
    return mu_text_equal(tool->program, "crm");
}

/* Refuses to end maintenance mode while a node is too old to join. Returns an exit code. */
MU_NODISCARD int mu_muster_maintenance_check_end(struct mu_tool *tool);

#endif /* MU_TOOLS_MUSTER_COMMANDS_H */
