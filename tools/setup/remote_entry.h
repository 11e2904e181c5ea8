/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_SETUP_REMOTE_ENTRY_H
#define MU_TOOLS_SETUP_REMOTE_ENTRY_H

/* Remote entry: adds a remote or guest node to a configuration, and deletes one.
 *
 * Only the document is changed. Invariant: a node that is added gets a new salt, so no key that
 * was issued for its name before is valid afterwards. */

#include <stdint.h>

#include "base/arena.h"
#include "base/attr.h"
#include "base/errbuf.h"
#include "crm/report.h"
#include "doc/doc.h"
#include "model/config.h"

struct mu_setup_remote_entry {
    const char *name;
    const char *address;
    uint16_t port;
    const char *salt;
    const char *guest; /* The resource that runs the machine; null for a remote node. */
};

/* Checks that 'resource' can become a guest node. Returns 0, or -EINVAL with a message. */
MU_NODISCARD int mu_setup_remote_entry_check_guest(const struct mu_config *config,
                                                   const char *resource, struct mu_errbuf *err);

/* Checks that 'entry' is new in 'cib', or is a node that it already has at the same address.
 * 'config' was read from 'cib'. Returns 0, or -EINVAL with a message. */
MU_NODISCARD int mu_setup_remote_entry_check(const struct mu_doc *cib,
                                             const struct mu_config *config,
                                             const struct mu_setup_remote_entry *entry,
                                             struct mu_errbuf *err);

/* Adds an entry that has passed the check. Returns 0, or a negative errno with an error in
 * 'report'. */
MU_NODISCARD int mu_setup_remote_entry_add(struct mu_doc *cib,
                                           const struct mu_setup_remote_entry *entry,
                                           struct mu_report *report);

/* Deletes the node 'name' with its connection, its attributes, and the constraints and fencing
 * levels that name it. The resource 'guest' (or null) stays. Returns as above. */
MU_NODISCARD int mu_setup_remote_entry_delete(struct mu_doc *cib, const char *name,
                                              const char *guest, struct mu_report *report);

#endif /* MU_TOOLS_SETUP_REMOTE_ENTRY_H */
