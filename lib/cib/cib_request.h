/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CIB_CIB_REQUEST_H
#define MU_CIB_CIB_REQUEST_H

/* CIB request: the operations of cibadmin on a document.
 *
 * Validation, ACLs and the version counters that follow a change are left to the caller that
 * commits it. */

#include "base/arena.h"
#include "base/attr.h"
#include "doc/doc.h"

enum mu_cib_request_kind {
    MU_CIB_REQUEST_CREATE,
    MU_CIB_REQUEST_MODIFY,
    MU_CIB_REQUEST_REPLACE,
    MU_CIB_REQUEST_DELETE,
    MU_CIB_REQUEST_PATCH,
    MU_CIB_REQUEST_ERASE,
    MU_CIB_REQUEST_BUMP,
    MU_CIB_REQUEST_UPGRADE,
};

struct mu_cib_request {
    enum mu_cib_request_kind kind;
    const char *scope;          /* A section or an XPath; null: the whole CIB. */
    const struct mu_doc *input; /* Or null. */
    bool is_xpath;
    bool allows_create;
    bool is_multiple; /* Delete every match of the XPath. */
    /* For a cluster, which keeps the version and the status itself. It also
     * infers a missing scope and creates a missing section. */
    bool is_live;
    bool is_v3; /* As in Pacemaker 3: upgrade to 4.0, and report a replaced element as touched. */

    /* Results. */
    const struct mu_doc_element *subject; /* The last input that was to be created. */
    const struct mu_doc_element *touched; /* Where the input was appended. */
};

/* Returns a CIB that holds nothing. The caller frees it. */
struct mu_doc *mu_cib_request_make_empty_cib(int64_t epoch);

/* Returns the section 'scope' of 'doc', or null if it is missing. Null, "all"
 * and any name that is not a section stand for the root. */
const struct mu_doc_element *mu_cib_request_find_section(const struct mu_doc *doc,
                                                         const char *scope);

/* Returns the element of the CIB in or below 'top' that 'pattern' would delete.
 */
const struct mu_doc_element *mu_cib_request_find_to_delete(const struct mu_doc_element *top,
                                                           const struct mu_doc_element *pattern);

/* Compares the version of 'cib' with the one that 'patch' was made for. 0,
 * -ESTALE if the patch is too old, -EAGAIN if it is too new. */
MU_NODISCARD int mu_cib_request_patch_check_version(const struct mu_doc *cib,
                                                    const struct mu_doc *patch, bool is_live);

/* Performs 'request'. 0; -ENXIO if its target is missing; -EEXIST; -EINVAL if
 * the input is missing or does not apply; -ESTALE or -EAGAIN for versions;
 * -EBADMSG if a patch does not fit. After a failure 'doc' may be partly
 * changed. */
MU_NODISCARD int mu_cib_request_apply(struct mu_arena *arena, struct mu_doc *doc,
                                      struct mu_cib_request *request);

#endif /* MU_CIB_CIB_REQUEST_H */
