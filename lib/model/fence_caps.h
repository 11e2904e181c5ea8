/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_FENCE_CAPS_H
#define MU_MODEL_FENCE_CAPS_H

/* Fence caps: reads the capabilities of a fence agent, and plans the calls for an operation.
 *
 * Agents differ: some only cut a node off from its disks or network, some only wait for its crash
 * dump, and some cannot list their targets. The metadata determines how an operation is performed.
 * This module runs nothing.
 *
 * Invariant: a fencing operation never succeeds through read-only calls alone. */

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/attr.h"
#include "base/errbuf.h"
#include "base/pair.h"
#include "base/span.h"

enum mu_fence_caps_action {
    MU_FENCE_CAPS_REBOOT = 1 << 0,
    MU_FENCE_CAPS_OFF = 1 << 1,
    MU_FENCE_CAPS_ON = 1 << 2,
    MU_FENCE_CAPS_STATUS = 1 << 3,
    MU_FENCE_CAPS_LIST = 1 << 4,
    MU_FENCE_CAPS_MONITOR = 1 << 5,
};

struct mu_fence_caps {
    /* Flags of enum mu_fence_caps_action; 0: unknown, all actions are assumed to work. */
    uint32_t actions;
    bool is_automatic; /* The cluster unfences a node with "on" when it rejoins, never earlier. */
    bool is_on_target; /* "on" works on the node itself only. */
    bool takes_port;   /* The agent accepts a target port. */
};

/* The purpose of one agent call. */
enum mu_call_purpose {
    MU_CALL_LIST,   /* Lists the targets, to check that the device can fence the node. */
    MU_CALL_STATUS, /* The same; any power state is a yes. */
    MU_CALL_ACT,    /* The operation itself. */
    MU_CALL_RETURN, /* Powers the node on again; a failure does not fail the operation. */
};

struct mu_call {
    enum mu_call_purpose purpose;
    const char *name;   /* The NAME in the device's pcmk_NAME_... parameters. */
    const char *action; /* The action passed to the agent. */
    bool may_fail;      /* Then the next one decides. */
};

enum { MU_CALLS_MAX = 3 };

/* One operation on a fence device. */
struct mu_call_request {
    /* reboot, off, on, status, list, monitor; check: could it fence the node?
     * host-check: is the node among its targets? */
    const char *op_name;
    bool is_return;               /* "on" after an "off" of the same fencing. */
    const char *type;             /* The agent, for sentences. */
    const struct mu_pair *params; /* Of the device. */
    uint32_t params_count;
};

/* Parses an agent's metadata. Returns 0, or negative errno with a message if it is invalid. */
MU_NODISCARD int mu_fence_caps_read(struct mu_span metadata, struct mu_fence_caps *ret_caps,
                                    struct mu_errbuf *err);

/* Returns how many calls make up the operation, in turn; 0 when there is
 * nothing to do. -ENOTSUP with a message when the agent cannot do it. Names
 * and actions are constants, or borrowed from the parameters. */
MU_NODISCARD int mu_fence_caps_plan_calls(const struct mu_fence_caps *caps,
                                          const struct mu_call_request *request,
                                          struct mu_call calls[MU_CALLS_MAX],
                                          struct mu_errbuf *err);

/* Returns whether 'action' is a standard agent action that fences nothing. */
bool mu_fence_caps_is_harmless_action(const char *action);

/* Finds 'node' in the output of "list", where each line has a plug and its alias, and copies the
 * plug to 'plug'. Returns 0; -ENOENT if it is not listed; -ENOTUNIQ if several plugs have the name,
 * so that one might not suffice; -ENODATA if the output is not a list. */
MU_NODISCARD int mu_fence_caps_find_plug(struct mu_span answer, const char *node, char *plug,
                                         size_t plug_size);

#endif /* MU_MODEL_FENCE_CAPS_H */
