/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_PCMK_RESOURCE_H
#define MU_TOOLS_PCMK_RESOURCE_H

/* Pcmk resource: a call of crm_resource, as its options describe it. */

#include "base/pair.h"
#include "base/vec.h"
#include "tools/pcmk/pcmk.h"

/* Options without a short form. */
enum mu_pcmk_resource_option {
    MU_PCMK_STANDARDS = 1000,
    MU_PCMK_PROVIDERS,
    MU_PCMK_ALTERNATIVES,
    MU_PCMK_AGENTS,
    MU_PCMK_METADATA,
    MU_PCMK_LIST_OPTIONS,
    MU_PCMK_WAIT,
    MU_PCMK_RESTART,
    MU_PCMK_DIGESTS,
    MU_PCMK_VALIDATE,
    MU_PCMK_FORCE_CHECK,
    MU_PCMK_FORCE_START,
    MU_PCMK_FORCE_STOP,
    MU_PCMK_FORCE_PROMOTE,
    MU_PCMK_FORCE_DEMOTE,
    /* Modifiers. */
    MU_PCMK_PROMOTED,
    MU_PCMK_CLASS,
    MU_PCMK_AGENT,
    MU_PCMK_PROVIDER,
    MU_PCMK_OPTION,
    MU_PCMK_RECURSIVE,
    MU_PCMK_ALL,
    MU_PCMK_ELEMENT,
};

struct mu_pcmk_pairs {
    MU_VEC(struct mu_pair) all; /* Names are distinct. */
};

struct mu_pcmk_resource {
    int what;             /* The command: a letter or a constant of above. */
    const char *argument; /* That of the command, or null. */
    const char *resource;
    const char *node;
    const char *value;
    const char *lifetime;  /* Of a move or ban. */
    const char *element;   /* --resource-type */
    const char *set_tag;   /* Element name of the attribute sets; null: --element. */
    const char *set_id;    /* --set-name */
    const char *pair_id;   /* --nvpair */
    const char *operation; /* Whose failures are cleared. */
    const char *interval;
    const char *class_name;
    const char *provider;
    const char *type;
    const char *timeout;
    const char *xml_file;
    struct mu_pcmk_pairs options;   /* --option */
    struct mu_pcmk_pairs overrides; /* Arguments of the form NAME=VALUE. */
    int64_t timeout_ms;             /* 0: the default. */
    bool is_promoted;
    bool is_expired;
    bool is_recursive;
    bool is_quiet;
    bool is_forced;
    bool is_all;
};

/* Runs a call whose options are complete. Returns an exit code of Pacemaker. */
int mu_pcmk_resource_perform(struct mu_tool *tool,
                             const struct mu_pcmk_resource *call);

/* Returns the value of 'name', or null. */
const char *mu_pcmk_pairs_get(const struct mu_pcmk_pairs *pairs,
                              const char *name);

/* Adds a pair, or replaces the value of its name. */
void mu_pcmk_pairs_put(struct mu_arena *arena, struct mu_pcmk_pairs *pairs,
                       struct mu_pair pair);

#endif /* MU_TOOLS_PCMK_RESOURCE_H */
