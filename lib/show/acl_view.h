/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SHOW_ACL_VIEW_H
#define MU_SHOW_ACL_VIEW_H

/* ACL view: the part of the cluster that one user may read.
 *
 * It is computed from the ACLs and the CIB with its status, for the most recently requested user.
 * Secrets are visible only to users who may change them. They are not masked in the text of
 * restricted users, where a mask would confirm a guess.
 *
 * Invariant: a user whose access cannot be evaluated sees nothing. */

#include <jansson.h>

#include "acl/acl.h"
#include "base/index.h"
#include "base/vec.h"
#include "doc/doc.h"
#include "model/secret.h"
#include "replica/request.h"
#include "replica/state.h"

/* The view of the most recently requested user. It is rebuilt when the state or the user
 * changes. */
struct mu_acl_view {
    struct mu_arena arena;
    bool is_frugal; /* Set by the owner: a view that would be expensive is left unmade. */
    bool is_made;
    bool is_asked;         /* False: access is unrestricted. */
    bool is_open;          /* All may be seen. */
    bool is_all_hidden;    /* Nothing may be. */
    bool is_status_hidden; /* A node's state or a visible resource's history is. */
    bool is_reader;        /* Sees all and changes nothing: no list was asked. */
    const struct mu_state *state;
    uint64_t position; /* Of a reader: of the configuration. */
    struct mu_acl_user user;
    struct mu_doc *cib; /* With its status, abridged by acl_status.h. */
    const struct mu_acl *acl;
    struct mu_index hidden;     /* Names of hidden objects. */
    struct mu_index visible;    /* Names of visible objects. */
    mu_secret_values secrets;   /* Values that are in no answer. */
    mu_secret_values literals;  /* Values that restricted users can have stored; never masked. */
    bool is_writer;             /* No secret is kept from this user, now or ever. */
    struct mu_index attributes; /* The attributes of hidden attributes of nodes. */
};

/* Makes 'view' empty. */
void mu_acl_view_init(struct mu_acl_view *view);

/* Releases what it holds. */
void mu_acl_view_done(struct mu_acl_view *view);

/* Makes 'view' what 'user' may see of 'state', which has a configuration, now; with
 * 'is_reader' all but secrets. Returns null when nothing limits the user. */
struct mu_acl_view *mu_acl_view_make(struct mu_acl_view *view, const struct mu_state *state,
                                     const struct mu_acl_user *user, bool is_reader,
                                     int64_t wall_ms);

/* Returns whether mu_acl_view_make() would only reuse 'view'. */
bool mu_acl_view_is_current(const struct mu_acl_view *view, const struct mu_state *state,
                            const struct mu_acl_user *user, bool is_reader);

/* Adds the history of 'resource' on every node to 'view->cib'. */
void mu_acl_view_add_resource_history(struct mu_acl_view *view, const char *resource);

/* Returns whether the user may read all of a response or an event. */
bool mu_acl_view_is_all_visible(const struct mu_acl_view *view, const char *text, size_t size);

/* Returns whether mu_acl_view_filter() removes 'item' from a list. */
bool mu_acl_view_is_item_hidden(const struct mu_acl_view *view, const json_t *item);

/* Returns the text of a visible event as mu_acl_view_filter() leaves it, a new reference. 'view' is
 * null for a client without restrictions. */
json_t *mu_acl_view_redact_event_text(const struct mu_acl_view *view, const json_t *event);

/* Returns on 'arena' the UTF-8 'text', which quotes no secret, without hidden names. 'view' is null
 * for a client without restrictions. */
const char *mu_acl_view_mask_names(const struct mu_acl_view *view, struct mu_arena *arena,
                                   const char *text);

/* Returns the readable part of a response or an event, on the heap, or null if there is none. */
char *mu_acl_view_filter(struct mu_acl_view *view, const char *text, size_t size, bool is_event);

/* As mu_acl_view_filter(), for the results of mu_show_cib_apart() in the state of 'view', which has
 * a CIB. Edits 'rest', and returns the XML. */
struct mu_span mu_acl_view_filter_cib(struct mu_acl_view *view, struct mu_arena *arena,
                                      struct mu_span xml, json_t *rest);

/* Restores the values that are MU_NAMES_HIDDEN in the configuration of 'request', which comes from
 * a restricted user or from a report. Returns -EINVAL with a message if 'state' has no such
 * value. */
MU_NODISCARD int mu_acl_view_restore_hidden(const struct mu_state *state,
                                            struct mu_request *request, struct mu_arena *scratch,
                                            struct mu_errbuf *err);

#endif /* MU_SHOW_ACL_VIEW_H */
