/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_API_FENCE_ANSWERS_H
#define MU_API_FENCE_ANSWERS_H

/* Fence answers: could each node be fenced, by what its devices have said?
 *
 * The nodes ask their devices, see fence_check.h; here it is judged what the
 * answers of all of them mean together. */

#include <jansson.h>

/* 'machines' is an array with one entry a node: "node", "member", and "facts",
 * what it says of its devices, null for one that is silent. Returns an array
 * with one entry a node, a new reference: {"node", "can_be_fenced", "devices":
 * [{"device", "level", "by", "state", "good", "text"}]}; "text" is what is wrong,
 * or null. A node without a device has a "hint" if the cause is known. The lease
 * step is a device that also has "lease"; see muster-fence(8). */
json_t *mu_fence_answers_evaluate(const json_t *machines);

#endif /* MU_API_FENCE_ANSWERS_H */
