/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_FENCE_CAPS_H
#define MU_MODEL_FENCE_CAPS_H

/* Ability: what can a fence agent do, and what is it called with for that?
 *
 * Not every agent can do everything: some only cut a node off from its disks or
 * its network, some only wait for its crash dump, some do not know whom they
 * switch. What an agent says about itself decides how an operation is done with
 * it. Nothing is run here.
 *
 * Invariant: an operation that is to end a node never succeeds by calls that
 * only look. */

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
    uint32_t actions;  /* Of enum mu_fence_caps_action; 0: nothing is known, it
                          is taken to do whatever it is asked. */
    bool is_automatic; /* The cluster lets a node in with "on" when it comes
                          back; never before. */
    bool is_on_target; /* "on" works on the node itself only. */
    bool takes_port;   /* It can be told whom to switch. */
};

/* What one call of the agent is for. */
enum mu_call_purpose {
    MU_CALL_LIST,   /* Does the device know the node? The answer is a list. */
    MU_CALL_STATUS, /* The same; any power state is a yes. */
    MU_CALL_ACT,    /* The operation itself. */
    MU_CALL_RETURN, /* Switches on again what was switched off; if it fails, the
                       operation has succeeded all the same. */
};

struct mu_call {
    enum mu_call_purpose purpose;
    const char *name; /* What the device's parameters call it: pcmk_NAME_... */
    const char *action; /* What the agent is told. */
    bool may_fail;      /* Then the next one decides. */
};

enum { MU_CALLS_MAX = 3 };

/* One operation on a fence device. */
struct mu_call_request {
    const char *op_name;          /* reboot, off, on, status, list, monitor; or
                                     check: could it end the node? */
    bool is_return;               /* "on" after an "off" of the same fencing. */
    const char *type;             /* The agent, for sentences. */
    const struct mu_pair *params; /* Of the device. */
    uint32_t params_count;
};

/* Reads what an agent's metadata says. 0, or negative errno with a sentence
 * when it is none. */
MU_NODISCARD int mu_fence_caps_read(struct mu_span metadata,
                                 struct mu_fence_caps *ret_caps,
                                 struct mu_errbuf *err);

/* Returns how many calls make up the operation, in turn; 0 when there is
 * nothing to do. -ENOTSUP with a sentence when the agent cannot do it. Names
 * and actions are constants, or borrowed from the parameters. */
MU_NODISCARD int mu_fence_caps_plan_calls(const struct mu_fence_caps *caps,
                                  const struct mu_call_request *request,
                                  struct mu_call calls[MU_CALLS_MAX],
                                  struct mu_errbuf *err);

/* Tells whether 'action' is a word that agents know and that switches nothing
 * off. */
bool mu_fence_caps_is_harmless_action(const char *action);

/* Finds in what an agent answered to "list" the plug of 'node': its name, or
 * what the device calls a plug. Each line has a plug and what it is called. The
 * plug is copied to 'plug'. 0, -ENOENT when the device does not have it,
 * -ENOTUNIQ when several plugs have the name: switching one of them may switch
 * nothing; -ENODATA when the answer is no list. */
MU_NODISCARD int mu_fence_caps_find_plug(struct mu_span answer, const char *node,
                                      char *plug, size_t plug_size);

#endif /* MU_MODEL_FENCE_CAPS_H */
