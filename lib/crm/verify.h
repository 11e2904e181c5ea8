/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CRM_VERIFY_H
#define MU_CRM_VERIFY_H

/* Verify: what is wrong, or probably not meant, in a configuration that can be
 * read?
 *
 * Errors are what cannot work: an agent that lacks a parameter it needs, a
 * value that is none. Warnings are what works differently than one would
 * think. What it knows of agents is what the caller tells it. */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/attr.h"
#include "crm/report.h"
#include "doc/doc.h"
#include "zone/zone_database.h"

struct mu_verify_parameter {
    const char *name;
    bool is_required;
    bool is_unique;             /* No two resources of the agent may share a value. */
    const char *old_name;       /* By which it may be given as well; null: none. */
    const char *type;           /* Or null. */
    const char *const *options; /* The values of a "select". */
    size_t options_count;
};

struct mu_verify_action {
    const char *name;
    const char *timeout; /* Advised at least; null when it says nothing. */
    const char *depth;   /* The OCF_CHECK_LEVEL that the advice is for; null means 0. */
};

struct mu_verify_agent {
    const struct mu_verify_parameter *parameters;
    size_t parameters_count;
    const struct mu_verify_action *actions;
    size_t actions_count;
    bool is_automatic; /* A fence agent whose nodes the cluster must let in. */
    const char *lack;  /* What this machine lacks for it: a sentence. Or null. */
};

/* Returns what is known of an agent, or null when it is not installed here: of
 * units and scripts of init just that they are there. 'provider' may be null. */
typedef const struct mu_verify_agent *mu_verify_agent_fn(void *context, const char *class,
                                                         const char *provider, const char *type);

/* Returns what keeps the program at 'path' from being run on this machine, on
 * 'arena'; null: nothing. */
typedef const char *mu_verify_program_fn(struct mu_arena *arena, const char *path);

/* Returns the TimeoutStopSec of the systemd unit 'type' on this machine, as
 * mu_params_check_unit_stop() takes it. */
typedef int64_t mu_verify_unit_stop_fn(struct mu_arena *arena, const char *type);

/* Returns the installed agent whose name is most like 'type', on 'arena', or null. That is
 * 'type' itself if the agent is installed but provides no metadata. */
typedef const char *mu_verify_nearest_fn(struct mu_arena *arena, const char *class,
                                         const char *provider, const char *type);

/* Whether a role exists may depend on a statement that is still to come. */
enum mu_verify_roles {
    MU_VERIFY_ROLES_TOO,
    MU_VERIFY_ROLES_LATER, /* Omit the findings about roles. */
    MU_VERIFY_ROLES_ONLY,  /* Report only those. */
};

struct mu_verify_options {
    enum mu_verify_roles roles;
    mu_verify_agent_fn *agent;            /* Null: agents are not checked. */
    void *context;                        /* Handed to 'agent'. */
    mu_verify_nearest_fn *nearest;        /* Null: no agent is suggested. */
    mu_verify_program_fn *program;        /* Null: programs are not looked for. */
    mu_verify_unit_stop_fn *unit_stop;    /* Null: stop timeouts are not checked. */
    const struct mu_zone_database *zones; /* Null: values of schedules are not checked. */
    bool (*has_user)(const char *name);   /* Null: their users are not checked. */
    const char *const *names;             /* Objects to look at; null: all. */
    size_t names_count;
    bool may_lack_nodes;  /* ACLs might hide some nodes. */
    bool may_lack_agents; /* One that is not here is a warning only. */
    int64_t now_ms;       /* Wall clock; 0: whether a date is over is not
                             asked. */
};

/* Reports all findings about 'cib'. 0, or -EBADMSG when one is an error. */
MU_NODISCARD int mu_verify_config(const struct mu_doc *cib, const struct mu_verify_options *options,
                                  struct mu_report *report);

#endif /* MU_CRM_VERIFY_H */
