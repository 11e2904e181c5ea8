/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SYS_AGENT_H
#define MU_SYS_AGENT_H

/* Agent: finds the program of an agent and builds the command for an operation: its
 * path, arguments, environment and standard input. Nothing is run here. */

#include "base/arena.h"
#include "base/attr.h"
#include "base/digest.h"
#include "base/errbuf.h"
#include "base/span.h"
#include "model/agent_env.h"

/* An agent's name in the configuration. */
struct mu_agent_name {
    enum mu_agent_class agent_class;
    const char *provider; /* OCF only, else null. */
    const char *type;
};

struct mu_agent_command {
    char *path;           /* The path of the program. */
    char **argv;          /* Ends with null. */
    char **envp;          /* Ends with null; sorted. */
    struct mu_span input; /* Standard input; empty: /dev/null. */
};

/* Finds the executable of an agent; '*ret_path' is on 'arena'. 0, -ENOTSUP for classes that have no
 * executables, -EINVAL for a name that may not become part of a path, or negative errno when there
 * is no such program; with a message. */
MU_NODISCARD int mu_agent_locate(struct mu_arena *arena, const struct mu_agent_host *host,
                                 const struct mu_agent_name *name, char **ret_path,
                                 struct mu_errbuf *err);

/* The program that runs Linux-HA fence plugins; see model/fence_plugin.h. */
#define MU_AGENT_STONITH "/usr/sbin/stonith"

/* Finds the file of such a plugin. Returns 0, or -ENOENT with a message. */
MU_NODISCARD int mu_agent_locate_plugin(struct mu_arena *arena, const char *type, char **ret_path,
                                        struct mu_errbuf *err);

/* Returns whether 'path' is a program that can be run here. 0, or negative errno with a
 * sentence. */
MU_NODISCARD int mu_agent_check_path(const char *path, struct mu_errbuf *err);

/* The same for the operation in 'context'. */
MU_NODISCARD int mu_agent_locate_for_op(const struct mu_agent_context *context, char **ret_path,
                                        struct mu_errbuf *err);

/* Returns a value that changes whenever the program at 'path' is written or replaced, even by
 * one with the same modification time; zeros if there is none. Compare it only on this machine. */
struct mu_digest mu_agent_file_fingerprint(const char *path);

/* Builds the command of an OCF agent on the context's arena. Returns 0, or a negative
 * errno with a message if the agent cannot be run: -ENOENT, -EACCES, -EINVAL. */
MU_NODISCARD int mu_agent_ocf_command(const struct mu_agent_context *context,
                                      struct mu_agent_command *ret_command, struct mu_errbuf *err);

/* The same for a script in /etc/init.d. */
MU_NODISCARD int mu_agent_lsb_command(const struct mu_agent_context *context,
                                      struct mu_agent_command *ret_command, struct mu_errbuf *err);

#endif /* MU_SYS_AGENT_H */
