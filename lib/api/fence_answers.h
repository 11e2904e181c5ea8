/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_API_FENCE_ANSWERS_H
#define MU_API_FENCE_ANSWERS_H

/* Fence answers: determines from the devices' replies whether each node could be fenced.
 *
 * The nodes query their devices (fence_check.h); this module combines the results. */

#include <jansson.h>

/* 'machines' is an array with one entry a node: "node", "member", and "facts",
 * what it says of its devices, null for one that is silent. Returns an array
 * with one entry a node, a new reference: {"node", "can_be_fenced", "devices":
 * [{"device", "level", "level_size", "by", "state", "good", "text"}]}; "text" is what is
 * wrong, or null. A node that lacks a device or a reply has a "hint" if the cause is known.
 * The lease step is a device that also has "lease"; see muster-fence(8). */
json_t *mu_fence_answers_evaluate(const json_t *machines);

#endif /* MU_API_FENCE_ANSWERS_H */
