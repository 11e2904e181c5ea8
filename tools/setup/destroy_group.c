/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/setup/destroy_group.h"

#include <corosync/cpg.h>
#include <unistd.h>

#include "base/array.h"
#include "base/vec.h"
#include "tools/setup/peers.h"

enum { WAIT_MS = 30 * 1000, PAUSE_US = 20000 };

enum phase { EXPECTED, JOINED, LEFT, LOST };

struct member {
    uint32_t id;
    enum phase phase;
};

struct mu_setup_destroy_group {
    struct mu_arena *arena;
    cpg_handle_t handle;
    unsigned local_id;
    MU_VEC(struct member) members;
};

static const struct cpg_name group_name = {.length = 14, .value = "muster-destroy"};

static struct member *
find_member(const struct mu_setup_destroy_group *group, uint32_t id)
{
    return MU_FIND(one, group->members.items, group->members.count, one->id == id);
}

static void
set_phase(struct mu_setup_destroy_group *group, uint32_t id, enum phase phase)
{
    struct member *member = find_member(group, id);

    member = member ? member : mu_vec_add(group->arena, &group->members);
    *member = (struct member){id, phase};
}

/* NOLINTBEGIN(readability-function-size): Corosync defines these parameters. */
static void
on_change(cpg_handle_t handle, const struct cpg_name *name, const struct cpg_address *members,
          size_t members_count, const struct cpg_address *left, size_t left_count,
          const struct cpg_address *joined, size_t joined_count)
{
    void *group = NULL;

    (void)name;
    (void)joined;
    (void)joined_count;
    if (cpg_context_get(handle, &group) != CS_OK) {
        return;
    }
    for (size_t i = 0; i < members_count; i++) {
        set_phase(group, members[i].nodeid, JOINED);
    }
    for (size_t i = 0; i < left_count; i++) {
        set_phase(group, left[i].nodeid, left[i].reason == CPG_REASON_LEAVE ? LEFT : LOST);
    }
}
/* NOLINTEND(readability-function-size) */

/* Corosync is busy while it forms a ring. */
static bool
request(const struct mu_setup_destroy_group *group,
        cs_error_t (*call)(cpg_handle_t, const struct cpg_name *))
{
    const int64_t end_ms = mu_tool_now_ms() + WAIT_MS;
    cs_error_t rc;

    while ((rc = call(group->handle, &group_name)) == CS_ERR_TRY_AGAIN &&
           mu_tool_now_ms() < end_ms) {
        (void)usleep(PAUSE_US);
    }
    return rc == CS_OK;
}

static bool
has_no_other_member(const struct mu_setup_destroy_group *group)
{
    return !MU_ANY(one, group->members.items, group->members.count,
                   one->id != group->local_id &&
                       (one->phase == JOINED ||
                        (one->phase == EXPECTED && mu_setup_peers_is_member(one->id))));
}

static bool
has_left(const struct mu_setup_destroy_group *group)
{
    const struct member *local = find_member(group, group->local_id);

    return local && local->phase == LEFT;
}

static void
dispatch_until(const struct mu_setup_destroy_group *group,
               bool (*is_done)(const struct mu_setup_destroy_group *))
{
    const int64_t end_ms = mu_tool_now_ms() + WAIT_MS;

    while (cpg_dispatch(group->handle, CS_DISPATCH_ALL) == CS_OK && !is_done(group) &&
           mu_tool_now_ms() < end_ms) {
        (void)usleep(PAUSE_US);
    }
}

struct mu_setup_destroy_group *
mu_setup_destroy_group_join(struct mu_tool *tool)
{
    struct mu_setup_destroy_group *group =
        mu_arena_new(&tool->arena, struct mu_setup_destroy_group, 1);
    cpg_model_v1_data_t model = {.model = CPG_MODEL_V1, .cpg_confchg_fn = on_change};

    group->arena = &tool->arena;
    if (cpg_model_initialize(&group->handle, CPG_MODEL_V1, (cpg_model_data_t *)&model, group) !=
        CS_OK) {
        return NULL;
    }
    if (cpg_local_get(group->handle, &group->local_id) != CS_OK || !request(group, cpg_join)) {
        (void)cpg_finalize(group->handle);
        return NULL;
    }
    return group;
}

void
mu_setup_destroy_group_expect(struct mu_setup_destroy_group *group, uint32_t id)
{
    if (group) {
        set_phase(group, id, EXPECTED);
    }
}

void
mu_setup_destroy_group_leave(struct mu_setup_destroy_group *group, bool awaits_others)
{
    if (!group) {
        return;
    }
    if (awaits_others) {
        dispatch_until(group, has_no_other_member);
    }
    /* Corosync is stopped next, and must have sent the message by then. */
    if (request(group, cpg_leave)) {
        dispatch_until(group, has_left);
    }
    (void)cpg_finalize(group->handle);
}

enum mu_setup_destroy_result
mu_setup_destroy_group_get_result(const struct mu_setup_destroy_group *group, uint32_t id)
{
    const struct member *member = group ? find_member(group, id) : NULL;

    if (!member) {
        return MU_SETUP_DESTROY_UNKNOWN;
    }
    return member->phase == LEFT ? MU_SETUP_DESTROY_LEFT : MU_SETUP_DESTROY_FAILED;
}
