/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CTS_API_FIXTURE_H
#define MU_CTS_API_FIXTURE_H

/* The daemon's API on a small cluster state, with one client of each kind. Changes end where the
 * daemon would multicast them, so the state stays the same. */

#include "daemon/api/api.h"

#define FIXTURE_PASSWORD "sw0rdfish-of-db"

enum fixture_user {
    FIXTURE_ROOT,
    FIXTURE_ADMIN,     /* The group muster, with a role that may write everything. */
    FIXTURE_VIEWER,    /* The group muster-view, with the same role. */
    FIXTURE_OPERATOR,  /* The group muster, with the role under test. */
    FIXTURE_ROLELESS,  /* The group muster. */
    FIXTURE_SUBMITTER, /* The group muster-job. */
    FIXTURE_REMOTE,    /* Root on the remote node w1. */
    FIXTURE_USERS_COUNT,
};

#define FIXTURE_WRITE(id, xpath) "<acl_permission id='" id "' kind='write' xpath=\"" xpath "\"/>"
/* The role that muster-security(7) recommends. */
#define FIXTURE_WEB_ROLE \
    FIXTURE_WRITE("p1", "//primitive[@id='web']/meta_attributes") \
    FIXTURE_WRITE("p2", "//rsc_location[@rsc='web']")

struct fixture {
    struct mu_arena arena;
    struct mu_core *core;
    struct mu_api *api;
    uint64_t client;
    const char *xml; /* The configuration. */
    /* The effects of the last request: */
    struct mu_span response;
    bool is_submitted;
    struct mu_span submitted_xml;
};

/* The operator may read everything, and also has 'permissions'. */
void fixture_init(struct fixture *fixture, bool has_acls, const char *permissions);
void fixture_done(struct fixture *fixture);

void fixture_send(struct fixture *fixture, enum fixture_user user, const char *request);

/* Sends the configuration as the user sees it, with 'xml' inserted after the text 'anchor'. */
void fixture_insert(struct fixture *fixture, enum fixture_user user, const char *anchor,
                    const char *xml);

#endif /* MU_CTS_API_FIXTURE_H */
