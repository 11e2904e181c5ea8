/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_CIB_EDIT_H
#define MU_TOOLS_COMMON_CIB_EDIT_H

/* Cib edit: get the configuration, change it, put it back.
 *
 * The configuration is that of the cluster or of a file (--file, CIB_file). A
 * change is validated here, where the words came from, and again by the
 * daemon; it is refused whole or taken whole. When somebody else was faster,
 * the change is made again on what is there now. */

#include <stdbool.h>
#include <stddef.h>

#include "base/attr.h"
#include "base/text.h"
#include "doc/doc.h"
#include "cib/writers.h"
#include "review/review.h"
#include "tools/common/cli/tool.h"

/* Which counter a commit advances: by default, that of what has changed. */
enum mu_cib_edit_touched {
    MU_CIB_EDIT_NOTHING,
    MU_CIB_EDIT_STATUS,        /* At least num_updates. */
    MU_CIB_EDIT_CONFIGURATION, /* Always epoch. */
    MU_CIB_EDIT_MINOR,         /* Always num_updates. */
};

struct mu_cib_edit {
    struct mu_tool *tool;
    struct mu_doc *doc; /* The <cib>, with <status> if it was asked. */
    const char *before; /* Its text as it was. */
    size_t before_size;
    struct mu_span in_force; /* The configuration as the daemon has it, when it takes
                                a part of it for the whole; else empty. */
    const char *base; /* Revision it came from; null for files. */
    const char *cluster_name; /* Null for files and drafts. */
    bool has_status;  /* 'doc' holds the status. */
    bool was_refused; /* The last commit found that somebody was
                         faster. */
    bool is_silent;   /* Commit without a word on success. */
    bool is_restore;  /* It was in force before: see "restore" in muster-api(7). */
    bool is_whole;    /* The change erases or replaces without naming the entries. */
    bool is_replacement; /* "cibadmin --replace"; see also mu_cib_access_allows_change(). */
    bool has_writers; /* The daemon supports the request "writers" and the field "source". */
    bool has_review;  /* The daemon reviews changes. */
    struct mu_review_options review; /* What differs from an ordinary command. */
    enum mu_change_source source; /* By default, it follows from the program. */
    const char *revision; /* That a commit to the cluster has made, or null. */
    json_t *disruptions;  /* Those that the daemon has previewed, or null. */
    struct mu_doc *facts; /* What cib_facts.h added to 'doc', or null. */

    /* Only for Pacemaker's commands on a file, see cib_file.h. */
    struct mu_doc *stored; /* What the file holds. */
    struct mu_doc *seen;   /* 'doc' as it was, if ACLs filtered it; else null. */
    enum mu_cib_edit_touched touched;
};

enum mu_cib_edit_restore {
    MU_CIB_EDIT_NO_RESTORE,
    MU_CIB_EDIT_RESTORE,
    MU_CIB_EDIT_FORCED_RESTORE,
};

/* Returns whether "muster cluster restore" runs this command, which it always gives --force. */
enum mu_cib_edit_restore mu_cib_edit_restore_mode(void);

/* Returns whether 'edit' brings back a configuration that was in force before. */
bool mu_cib_edit_is_restore(const struct mu_cib_edit *edit);

/* Returns what the daemon is told about the writer. */
enum mu_change_source mu_cib_edit_get_source(const struct mu_cib_edit *edit);

/* A <cib> that holds nothing. */
extern const char mu_cib_edit_empty[];

/* Changes 'edit->doc'. Called again with a new document when somebody else was
 * faster. Returns an exit code and says itself what is wrong. */
typedef int mu_cib_edit_change(struct mu_cib_edit *edit, void *context);

/* Reads the configuration, with the status if 'with_status'. Returns an exit
 * code. */
MU_NODISCARD int mu_cib_edit_open(struct mu_tool *tool, bool with_status,
                                  struct mu_cib_edit *ret_edit);

/* Warns that a result is incomplete, if ACLs hide a part of the CIB that was opened. */
void mu_cib_edit_warn_partial(const struct mu_tool *tool);

/* For commands that only read: removes what refers to hidden elements, from the document
 * and its text, and warns as above. Do not commit 'edit' afterwards. */
void mu_cib_edit_prune(struct mu_cib_edit *edit);

/* Releases what open() got. */
void mu_cib_edit_close(struct mu_cib_edit *edit);

/* Declares an edit that is closed at the end of the block. Initialize it with {0}. */
#define MU_CIB_EDIT_AUTO __attribute__((cleanup(mu_cib_edit_close)))

/* Reads, calls 'change', validates and commits, or shows what would happen
 * with --dry-run. Returns an exit code. */
MU_NODISCARD int mu_cib_edit_run(struct mu_tool *tool,
                                 mu_cib_edit_change *change, void *context);

/* The same for changes that look at the status first: 'edit->has_status' is
 * true, with or without --dry-run. */
MU_NODISCARD int mu_cib_edit_run_seeing(struct mu_tool *tool,
                                        mu_cib_edit_change *change,
                                        void *context);

/* For those who do more than mu_cib_edit_run(). Nodes that were listed and are
 * not any more can be listed again, without what was configured for them: they
 * are there because they are in the ring. Then: whether 'edit' changes what the
 * configuration means, its text before and after, and the last step of it.
 * Commit validates first, shows what would happen with --dry-run, and returns
 * an exit code; 'edit->was_refused' says that somebody was faster. */
void mu_cib_edit_keep_nodes(struct mu_cib_edit *edit);
bool mu_cib_edit_has_changed(const struct mu_cib_edit *edit);
struct mu_span mu_cib_edit_before(const struct mu_cib_edit *edit);
struct mu_span mu_cib_edit_after(const struct mu_cib_edit *edit);
MU_NODISCARD int mu_cib_edit_commit(struct mu_cib_edit *edit);

/* Marks the result as unchanged, and warns if the configuration might be out of date. */
void mu_cib_edit_report_unchanged(const struct mu_cib_edit *edit);

/* Judges the document strictly; says what is wrong. Returns an exit code. */
MU_NODISCARD int mu_cib_edit_validate(struct mu_tool *tool, const char *thing,
                                      const struct mu_doc *doc);

#endif /* MU_TOOLS_COMMON_CIB_EDIT_H */
