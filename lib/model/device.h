/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_DEVICE_H
#define MU_MODEL_DEVICE_H

/* Device: which fence devices can switch a node?
 *
 * Answers from the configuration alone. It does not know who is there to run
 * the agent, nor whether the device works. */

#include "base/arena.h"
#include "model/params.h"

/* The transient node attribute with the action that a user has requested: off or reboot. It
 * counts only together with "terminate". */
#define MU_DEVICE_REQUESTED_ACTION "#terminate-action"

/* Returns whether this value of the node attribute "terminate", which may be null, requests the
 * fencing of the node. Pacemaker's tools also store the time of the request. */
bool mu_device_is_fencing_requested(const char *terminate);

/* Tells whether resource 'index' is a fence device and nobody stopped it. */
bool mu_device_is_enabled(const struct mu_config *config, uint32_t index);

/* Tells whether the cluster is to let nodes in with 'device', a fence device, when
 * they come back. */
bool mu_device_unfences(const struct mu_params_context *device);

/* Returns how often all devices are to be asked whether they could do their work;
 * 0: never, or there is none. */
int64_t mu_device_check_interval_ms(const struct mu_config *config);

/* Returns a parameter of 'device', or null. Of the context, the node does not
 * count. */
const char *mu_device_param(const struct mu_params_context *device,
                            const char *name);

/* Finds 'name' in a list of pairs and returns its value on 'arena', or null.
 * Pairs are "name:value" or "name=value", separated by semicolons or blanks; a
 * backslash takes the meaning from the character after it; the case of names does
 * not count. */
const char *mu_device_map_find(struct mu_arena *arena, const char *map,
                               const char *name);

/* Returns how long fencing 'target' with 'device' is to wait, by the parameter
 * 'name': one duration for all nodes, or a list of pairs. */
int64_t mu_device_delay_ms(struct mu_arena *arena,
                           const struct mu_params_context *device,
                           const char *name, const char *target);

/* Returns the first name in pcmk_delay_base that is not that of a node, or null. A configuration
 * that lists no cluster nodes has no such name. */
const char *mu_device_find_unknown_delay_target(struct mu_arena *arena,
                                                const struct mu_params_context *device);

/* Returns how many operations a device takes at once when its pcmk_action_limit
 * is 'text': one unless it says otherwise (null: it says nothing). */
uint32_t mu_device_limit(const char *text);

/* Says what is wrong with a parameter of a fence device, as the end of a
 * sentence that begins with it: "would end no node". On 'arena'; null when
 * nothing is, or when the parameter is for the agent alone. */
const char *mu_device_judge(struct mu_arena *arena, const char *name,
                            const char *value);

/* Tells whether 'device' may switch 'target', and puts what the device calls it
 * into '*ret_port' (may be null; on 'arena', left alone where the device has no
 * name of its own for it). Its pcmk_host_map and pcmk_host_list say so; where
 * pcmk_host_check leaves it to the device, all nodes count as known, and it is
 * asked when the time comes. Without any of them it is the same; unless a port is
 * written into its parameters: it switches one machine only, the node of that
 * name. */
bool mu_device_knows(struct mu_arena *arena,
                     const struct mu_params_context *device,
                     const char *target, const char **ret_port);

/* Returns a hint if the pcmk_host_list or pcmk_host_map of a device has an entry
 * that differs from 'target' only in its domain, or a pair of the map is the
 * wrong way round; otherwise null. Case never matters. Of 'context' the resource
 * does not count. */
const char *mu_device_near_miss(struct mu_arena *arena,
                                const struct mu_params_context *context,
                                const char *target);

enum mu_device_cover {
    MU_DEVICE_NONE,   /* No fence device is there, or all were stopped. */
    MU_DEVICE_MISSES, /* None that is there knows the node. */
    MU_DEVICE_KNOWS,
};

/* Tells whether any device may switch 'target'. Of 'context' the resource does not
 * count. */
enum mu_device_cover mu_device_cover(struct mu_arena *arena,
                                     const struct mu_params_context *context,
                                     const char *target);

/* Tells whether a location constraint bans 'device' from the node of the context:
 * it must not run the agent there. */
bool mu_device_is_banned(const struct mu_params_context *device);

/* Tells whether a location constraint admits it to that node in an opt-in cluster. */
bool mu_device_is_opted_in(const struct mu_params_context *device);

/* Tells whether 'level' of the topology is for node 'target'; 'value' is that
 * of the node's attribute 'level->target_attribute', or null. */
bool mu_device_level_is_for(const struct mu_config_level *level,
                            const char *target, const char *value);

/* Returns the first level of the topology that counts for the node of the
 * context, or null: one that names it, else the first whose pattern or attribute
 * fits. */
const struct mu_config_level *
mu_device_topology_find(const struct mu_params_context *context);

/* Tells whether 'level' is for the same nodes as 'first', in the same words: such
 * levels are tried one after the other, and no others. */
bool mu_device_level_belongs(const struct mu_config_level *level,
                             const struct mu_config_level *first);

/* Tells whether 'level' can do its work on 'target': each of its devices is
 * there, was not stopped, and knows it. With one left out, or with a device of
 * another node, the target may run on while it counts as switched off. Of
 * 'context' the resource does not count. */
bool mu_device_level_works(struct mu_arena *arena,
                           const struct mu_params_context *context,
                           const struct mu_config_level *level,
                           const char *target);

/* Returns the device that is tried first for 'target', or MU_CONFIG_NONE if the configuration does
 * not tell: levels that select nodes by an attribute depend on the status. */
uint32_t mu_device_find_first(struct mu_arena *arena, struct mu_params_context context,
                              const char *target);

#endif /* MU_MODEL_DEVICE_H */
