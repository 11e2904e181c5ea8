/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_PCMK_CIB_XML_H
#define MU_TOOLS_PCMK_CIB_XML_H

/* CIB XML: what cibadmin, crm_shadow, crm_diff and crm_verify share: reading
 * and printing XML, digests, and sending a request to a file or the cluster. */

#include "cib/cib_request.h"
#include "tools/common/cli/tool.h"

/* Parses 'text', or else the file 'path' ("-": standard input). Returns null if
 * that fails, with the cause on standard error unless the file is missing. */
struct mu_doc *mu_pcmk_xml_read(struct mu_tool *tool, const char *text, const char *path);

void mu_pcmk_xml_print(struct mu_tool *tool, const struct mu_doc_element *top);

/* Returns an empty CIB of the selected dialect. The caller frees it. */
struct mu_doc *mu_pcmk_xml_make_empty_cib(int64_t epoch);

/* Records in 'patch' the versions of the CIBs that it was made from. */
void mu_pcmk_xml_add_patch_versions(struct mu_doc *patch, const struct mu_doc *from,
                                    const struct mu_doc *to);

/* Returns the MD5 digest that Pacemaker uses for 'feature_set'; null gives the
 * one of files on disk. */
const char *mu_pcmk_xml_digest(struct mu_tool *tool, const struct mu_doc *doc,
                               const char *feature_set);

/* Returns whether 'doc' has the digest that 'patch' expects, if it expects one.
 */
bool mu_pcmk_xml_matches_digest(struct mu_tool *tool, const struct mu_doc *doc,
                                const struct mu_doc *patch);

struct mu_pcmk_outcome {
    int code;           /* Exit code. */
    const char *reason; /* Null on success, or if it has been printed. */
    bool is_unopened;   /* The CIB could not be read at all. */
};

/* Returns the outcome for an error of mu_cib_request_apply(), */
struct mu_pcmk_outcome mu_pcmk_xml_outcome_from_errno(int error);

/* and for a code of cib_edit.h. */
struct mu_pcmk_outcome mu_pcmk_xml_outcome_from_code(int code);

/* Performs and commits 'request' in the tool's file or the cluster. */
struct mu_pcmk_outcome mu_pcmk_xml_apply_request(struct mu_tool *tool,
                                                 struct mu_cib_request *request);

/* Prints 'doc' with the access that its ACLs give 'user'. 'form' is a value of
 * cibadmin --show-access. Returns an exit code. */
int mu_pcmk_xml_show_access(struct mu_tool *tool, const struct mu_doc *doc, const char *user,
                            const char *form);

/* Prints what differs between two CIBs. Returns 1 if anything does, else 0. */
int mu_pcmk_xml_print_changes(struct mu_tool *tool, const struct mu_doc *from,
                              const struct mu_doc *to);

#endif /* MU_TOOLS_PCMK_CIB_XML_H */
