/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_LOAD_MOVE_H
#define MU_LOAD_MOVE_H

/* Describes the changes that load balancing makes. procedure/balance.h finds them, and
 * job/procedure.h stores them. */

#include <stdbool.h>
#include <stdint.h>

enum mu_balance_metric { MU_BALANCE_CPU, MU_BALANCE_MEMORY, MU_BALANCE_METRICS_COUNT };

/* One end of a move. Figures are per cent of the node's capacity, without jobs. */
struct mu_balance_end {
    const char *node;
    int32_t before;
    int32_t after; /* Expected. */
};

struct mu_balance_move {
    const char *resource; /* The outermost resource that gets the constraint. */
    const char **members; /* All outermost resources that move. */
    uint32_t members_count;
    enum mu_balance_metric metric; /* What the source is short of. */
    struct mu_balance_end from;
    struct mu_balance_end to;
    bool is_live; /* Nothing is stopped. */
};

enum mu_balance_action { MU_BALANCE_WAIT, MU_BALANCE_MOVE, MU_BALANCE_PAUSE };

struct mu_balance_change {
    enum mu_balance_action action;
    struct mu_balance_move move; /* Of MU_BALANCE_MOVE. */
};

#endif /* MU_LOAD_MOVE_H */
