/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reason codes: no text of an agent becomes one, and release 0.3 gets its sentences. */

#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "model/names.h"
#include "replica/evidence.h"
#include "replica/feature.h"
#include "replica/old_reason.h"

enum { ARENA_SIZE_MAX = 1 << 24 };

static const char PRESUMED[] = "presumed active: removed without a probe";
static const struct mu_failure_reason TIMEOUT = {.code = MU_FAILURE_TIMEOUT, .number = 20};
static const struct mu_failure_reason UNARMED = {.code = MU_FAILURE_UNARMED, .text = "no device"};

static struct mu_arena arenas[4];
static struct mu_state state;
static struct mu_state joiner;
static struct mu_state_member member;
static struct mu_state_history *row;
static struct mu_state_fence *fence;

static void
setup(void)
{
    for (size_t i = 0; i < 4; i++) {
        mu_arena_init(&arenas[i], ARENA_SIZE_MAX);
    }
    mu_state_init(&state, &arenas[0], &arenas[1]);
    mu_state_init(&joiner, &arenas[2], &arenas[3]);
    member = (struct mu_state_member){.node_id = 1, .feature_level = MU_FEATURE_LEVEL};
    state.members = &member;
    state.members_count = 1;
    row = mu_state_put_history(
        &state, &(struct mu_state_history){.node_id = 1, .op.resource = "web", .op.name = "stop"});
    fence = mu_state_add_fence(&state, 1);
}

static void
teardown(void)
{
    for (size_t i = 0; i < 4; i++) {
        mu_arena_done(&arenas[i]);
    }
}

static bool
is_encoded(const char *text)
{
    const struct mu_span bytes = mu_state_encode(&state, state.arena);

    return memmem(bytes.data, bytes.size, text, strlen(text)) != NULL;
}

/* Transfers the state at 'level', upgrades both replicas, and returns the joiner's row. */
static const struct mu_state_history *
transfer(int level)
{
    member.feature_level = (uint32_t)level;
    if (level < MU_FEATURE_REASON_CODES) {
        mu_old_reason_downgrade(&state);
    }
    ck_assert_int_eq(mu_state_decode(&joiner, mu_state_encode(&state, state.arena)), 0);
    member.feature_level = joiner.members[0].feature_level = MU_FEATURE_LEVEL;
    ck_assert(mu_digest_is_equal(mu_state_digest(&state, state.arena),
                                 mu_state_digest(&joiner, state.arena)));
    ck_assert_str_eq(joiner.fences[0].reason, fence->reason);
    return mu_evidence_find_last_op(&joiner, 1, "web");
}

START_TEST(an_agent_cannot_forge_a_presumption)
{
    mu_reason_set_exit(&state, row, MU_FAILURE_TEXT, PRESUMED);
    ck_assert_str_eq(row->exit_reason, PRESUMED);
    ck_assert(!mu_evidence_is_presumed(&state, row));
    ck_assert(!mu_evidence_is_presumed(&joiner, transfer(_i)));
    mu_evidence_mark_presumed(&state, row);
    ck_assert(mu_evidence_is_presumed(&joiner, transfer(_i)));
    ck_assert(!is_encoded(row->exit_reason));
    mu_reason_set_exit(&state, row, MU_FAILURE_TEXT, row->exit_reason);
    ck_assert(!mu_evidence_is_presumed(&joiner, transfer(_i)));
}
END_TEST

START_TEST(every_reason_survives_a_change_of_level)
{
    fence->cause = "db:1 failed there: its stop timed out";
    fence->cause_resource = "db:1";
    for (unsigned i = 0; i < 4 * MU_FAILURE_CODES_COUNT; i++) {
        const struct mu_failure_reason reason = {(enum mu_failure_code)(i / 4), 3,
                                                 i & 1 ? "x" : ""};

        mu_reason_set_failure(&state, fence, reason);
        if (i & 2) {
            mu_reason_set_obstacle(&state, fence, UNARMED);
        }
        (void)transfer(_i);
        ck_assert_str_eq(joiner.fences[0].cause_resource, "db:1");
    }
}
END_TEST

START_TEST(release_0_3_gets_its_sentences)
{
    member.feature_level = MU_FEATURE_REASON_CODES - 1;
    mu_evidence_mark_presumed(&state, row);
    ck_assert(is_encoded(PRESUMED));
    mu_reason_set_failure(&state, fence, TIMEOUT);
    ck_assert_str_eq(fence->reason, "timed out");
    mu_reason_set_obstacle(&state, fence, UNARMED);
    ck_assert(
        is_encoded("no answer in time; and the node is not armed for self-fencing: no device"));
}
END_TEST

START_TEST(an_obstacle_is_not_repeated)
{
    mu_reason_set_failure(&state, fence, TIMEOUT);
    mu_reason_set_obstacle(&state, fence, UNARMED);
    mu_reason_set_obstacle(&state, fence, UNARMED);
    ck_assert_str_eq(fence->reason, "timed out after 20 ms; and "
                                    "the node is not armed for self-fencing: no device");
}
END_TEST

START_TEST(only_revisions_of_an_earlier_daemon_are_reworded)
{
    const struct mu_status_op op = {
        .key.name = "start", .rc = 1, .exit_reason = "folder /a makes no sense"};
    struct mu_revision_author author = {.program = "musterd", .message = "ban ends at its time"};

    ck_assert_str_eq(mu_names_failure(state.arena, &op),
                     "its start failed: folder /a makes no sense");
    ck_assert_str_eq(mu_revision_message(state.arena, &author), "ban expired");
    author.program = "muster";
    ck_assert_str_eq(mu_revision_message(state.arena, &author), author.message);
}
END_TEST

START_TEST(texts_of_release_0_3_are_reworded_but_not_those_of_agents)
{
    row->exit_reason = "not done within 20s, killed: no pipe: x";
    row->status = MU_OP_STATUS_DONE;
    ck_assert_str_eq(mu_old_reason_reword_exit(row), row->exit_reason);
    row->status = MU_OP_STATUS_TIMEOUT;
    ck_assert_str_eq(mu_old_reason_reword_exit(row), "no pipe: x");
    row->exit_reason = "not done within 20s";
    ck_assert_str_eq(mu_old_reason_reword_exit(row), "");
    ck_assert_str_eq(mu_old_reason_reword_prefix(state.arena, "no pipe: no pipe: x"),
                     "cannot create a pipe: no pipe: x");
    ck_assert_str_eq(mu_old_reason_reword_prefix(state.arena, "a: no pipe: x"), "a: no pipe: x");
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("reason");
    TCase *tcase = tcase_create("all");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_loop_test(tcase, an_agent_cannot_forge_a_presumption, MU_FEATURE_LEVEL_MIN,
                        MU_FEATURE_LEVEL + 1);
    tcase_add_loop_test(tcase, every_reason_survives_a_change_of_level, MU_FEATURE_LEVEL_MIN,
                        MU_FEATURE_LEVEL + 1);
    tcase_add_test(tcase, release_0_3_gets_its_sentences);
    tcase_add_test(tcase, an_obstacle_is_not_repeated);
    tcase_add_test(tcase, only_revisions_of_an_earlier_daemon_are_reworded);
    tcase_add_test(tcase, texts_of_release_0_3_are_reworded_but_not_those_of_agents);
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
