/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_SETUP_SETUP_H
#define MU_TOOLS_SETUP_SETUP_H

/* Setup: creates a cluster, and adds and removes nodes.
 *
 * A program of its own, which muster starts: it needs a library for encrypted connections that
 * would slow down every other command. */

#include "base/attr.h"
#include "ring/ringconf.h"
#include "tools/common/cli/tool.h"
#include "tools/common/client/admission.h"

/* Takes the name of the cluster, and a host. */
#define MU_SETUP_OTHER_CLUSTER \
    "this machine is already a node of cluster \"%s\", which has no node at %s; to join another " \
    "cluster, remove this node with \"muster cluster remove\" or \"muster cluster destroy\" first"

struct mu_setup_channel;
struct mu_setup_machine;
struct mu_setup_self_fencing;

/* The commands, by file. Each returns an exit code. */
mu_tool_function mu_setup_init_run;
mu_tool_function mu_setup_join_run;
mu_tool_function mu_setup_join_service_run;
mu_tool_function mu_setup_admit_run;
mu_tool_function mu_setup_remove_run;
mu_tool_function mu_setup_adopt_run;
mu_tool_function mu_setup_destroy_run;
mu_tool_function mu_setup_link_run;
mu_tool_function mu_setup_max_pause_run;
mu_tool_function mu_setup_rotate_keys_run;
mu_tool_function mu_setup_backup_run;
mu_tool_function mu_setup_restore_run;
mu_tool_function mu_setup_all_start;
mu_tool_function mu_setup_all_stop;
mu_tool_function mu_setup_web_run;

/* Asks 'question' unless --yes is given. Returns an exit code. */
MU_NODISCARD int mu_setup_confirm(const struct mu_tool *tool, const char *question);

/* Returns the --message option for a muster command that this command runs: the
 * user's message, else 'fallback'. */
const char *mu_setup_message_option(struct mu_tool *tool, const char *fallback);

/* Returns the managed or the unmanaged resources of 'status' that run on 'node'
 * (null: on any), with commas between them; "" for none. Connections
 * are left out. */
const char *mu_setup_resources_on(struct mu_tool *tool, const json_t *status, const char *node,
                                  bool is_unmanaged);

/* Prints the findings and the actions of mu_setup_remove_drain(). */
void mu_setup_remove_preview_drain(struct mu_tool *tool, const char *name);

/* Moves all resources off the node 'name'. Returns an exit code. */
MU_NODISCARD int mu_setup_remove_drain(struct mu_tool *tool, struct mu_admission *admission);

/* Lets machines join this member for a time (0: the default), in the background, and prints the
 * command to run on the first of them. Returns an exit code. */
MU_NODISCARD int mu_setup_admit_start(struct mu_tool *tool, int64_t open_ms);

/* Prints the join command that is valid now, or how to get one. */
void mu_setup_admit_print(struct mu_tool *tool);

/* Answers the 'hello' of a machine that has proven the secret, and is to become a member. */
void mu_setup_admit_with_secret(struct mu_tool *tool, struct mu_setup_channel *channel,
                                const json_t *hello);

/* Returns whether an unattended machine may take the place of the node 'name', which is not online
 * in 'status'. It may not while the previous machine might run resources; false with a message. */
bool mu_setup_admit_may_replace(const json_t *status, const char *name, struct mu_errbuf *err);

/* Parses a request to join the cluster 'conf'. Returns false with a message if it is invalid. */
bool mu_setup_admit_parse_hello(const json_t *hello, const struct mu_ringconf *conf,
                                struct mu_ringconf_node *ret_node, struct mu_errbuf *err);

/* Measures the shortest of a few round trips to a joining machine. 0 or a negative errno. */
int mu_setup_admit_measure_round_trip(struct mu_setup_channel *channel, uint32_t *ret_us);

/* Lets no more machines join this member. */
void mu_setup_admit_stop(void);

/* Sets the addresses of 'node' to those in 'text', with commas between them.
 * Returns an exit code. */
MU_NODISCARD int mu_setup_parse_addresses(struct mu_tool *tool, const char *text,
                                          struct mu_ringconf_node *node);

/* ---- The steps of "init" and "join"; an int is an exit code ----------------------------- */

/* Makes the configuration of a new cluster from the options, without nodes. */
MU_NODISCARD int mu_setup_init_read_settings(struct mu_tool *tool, struct mu_ringconf *ret_conf);

/* Returns those options as an object. */
json_t *mu_setup_init_pack_settings(const struct mu_tool *tool);

/* Returns whether 'conf' agrees with such an object; false with a message. */
bool mu_setup_init_match_settings(const json_t *settings, const struct mu_ringconf *conf,
                                  struct mu_errbuf *err);

/* Retires an old state, and writes 'conf' and a new key. */
MU_NODISCARD int mu_setup_init_write_files(struct mu_setup_machine *machine,
                                           const struct mu_ringconf *conf);

/* Stores the first configuration. Returns false, without a message, if it is not accepted. */
bool mu_setup_init_store_config(struct mu_tool *tool);

/* Refuses the options that contradict how 'machine', which is in its nodelist, is set up. */
MU_NODISCARD int mu_setup_init_check_repeat(const struct mu_setup_machine *machine);

/* Completes a repeated command on a node that is set up. It starts no stopped daemon. */
MU_NODISCARD int mu_setup_init_repeat(const struct mu_setup_machine *machine,
                                      const struct mu_setup_self_fencing *choice);

/* Refuses a machine on which a join would damage another cluster. */
MU_NODISCARD int mu_setup_join_check_machine(const struct mu_setup_machine *machine);

/* Returns the addresses of 'node' as an array. */
json_t *mu_setup_join_pack_addresses(const struct mu_ringconf_node *node);

/* Writes the files that a member has sent, as far as mu_setup_machine_undo() restores them. */
MU_NODISCARD int mu_setup_join_write_package(struct mu_setup_machine *machine,
                                             const json_t *package);

/* Writes the remaining files, and warns about the quorum options. */
void mu_setup_join_finish_package(struct mu_tool *tool, const json_t *package);

/* Prints the next join command of a member's 'message', if it has one, below 'heading'. */
void mu_setup_join_print_next(const struct mu_tool *tool, const char *heading,
                              const json_t *message);

#endif /* MU_TOOLS_SETUP_SETUP_H */
