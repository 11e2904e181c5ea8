/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_AGENT_CACHE_H
#define MU_TOOLS_COMMON_AGENT_CACHE_H

/* Agent cache: stores the metadata of agents, so that not every command runs them.
 *
 * It is in the user's cache directory (XDG_CACHE_HOME, ~/.cache), if the user owns that. An entry
 * is valid only for the path, inode, change time and content of the file that it was made from,
 * and only during the same boot of the same machine: nodes can share a home directory. A missing
 * cache is never an error. */

#include <stddef.h>

#include "base/arena.h"
#include "base/attr.h"
#include "base/digest.h"

struct mu_agent_cache_entry {
    char *file;           /* Null: this agent cannot be cached. */
    struct mu_digest key; /* Identifies the agent's file. */
};

/* Returns the entry for the agent at 'path'. Call it before you run the agent, which might be
 * replaced while it runs. */
struct mu_agent_cache_entry mu_agent_cache_locate(struct mu_arena *arena, const char *path);

/* Returns 0 and the metadata, on 'arena'; -ENOENT if the agent must be run. */
MU_NODISCARD int mu_agent_cache_get(struct mu_arena *arena,
                                    const struct mu_agent_cache_entry *entry, char **ret_text,
                                    size_t *ret_size);

void mu_agent_cache_put(struct mu_arena *arena, const struct mu_agent_cache_entry *entry,
                        const char *text, size_t size);

#endif /* MU_TOOLS_COMMON_AGENT_CACHE_H */
