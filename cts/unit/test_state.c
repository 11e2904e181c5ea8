/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The replicated state and its rules: rows that encode and decode alike, and a
 * kernel that refuses what could make a resource run twice. */

#include <check.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/prng.h"
#include "replica/apply.h"
#include "replica/difference.h"
#include "replica/fence.h"
#include "replica/runner.h"
#include "replica/safety.h"
#include "replica/state.h"
#include "replica/state_dump.h"

static struct mu_arena arena;
static struct mu_arena config_arena;
static struct mu_arena scratch;
static struct mu_state state;

static const char config_xml[] =
    "<configuration><crm_config/><nodes><node id=\"3\" uname=\"c\"/>"
    "<node id=\"2\" uname=\"b\"/></nodes><resources>"
    "<primitive id=\"web\" class=\"ocf\" provider=\"pacemaker\" "
    "type=\"Dummy\"/>"
    "<primitive id=\"free\" class=\"ocf\" provider=\"pacemaker\" "
    "type=\"Dummy\"><meta_attributes id=\"free-m\"><nvpair id=\"free-r\" "
    "name=\"requires\" value=\"quorum\"/></meta_attributes></primitive>"
    "<clone id=\"all\"><primitive id=\"ping\" class=\"ocf\" "
    "provider=\"pacemaker\" type=\"Dummy\"/></clone>"
    "<clone id=\"two\"><meta_attributes id=\"two-m\"><nvpair id=\"two-x\" "
    "name=\"clone-max\" value=\"2\"/></meta_attributes><primitive id=\"few\" "
    "class=\"ocf\" provider=\"pacemaker\" type=\"Dummy\"/></clone>"
    "<clone id=\"dbs\"><meta_attributes id=\"dbs-m\"><nvpair id=\"dbs-p\" "
    "name=\"promotable\" value=\"true\"/></meta_attributes><primitive "
    "id=\"db\" class=\"ocf\" provider=\"pacemaker\" type=\"Stateful\"/>"
    "</clone>"
    "<primitive id=\"f1\" class=\"stonith\" type=\"fence_dummy\">"
    "<instance_attributes id=\"f1-i\"><nvpair id=\"f1-m\" "
    "name=\"pcmk_host_map\" value=\"b:port-b;c:port-c\"/>"
    "</instance_attributes></primitive>"
    "<primitive id=\"f2\" class=\"stonith\" type=\"fence_dummy\">"
    "<instance_attributes id=\"f2-i\"><nvpair id=\"f2-m\" "
    "name=\"pcmk_host_list\" value=\"b, c\"/></instance_attributes>"
    "</primitive></resources><constraints/></configuration>";

/* Three members, quorate, nobody has looked for anything yet. */
static void
setup(void)
{
    static const char *const names[] = {"a", "b", "c"};
    struct mu_span xml = {(const unsigned char *)config_xml,
                          sizeof(config_xml) - 1};

    mu_arena_init(&arena, 1 << 26);
    mu_arena_init(&config_arena, 1 << 26);
    mu_arena_init(&scratch, 1 << 26);
    mu_state_init(&state, &arena, &config_arena);
    for (uint32_t i = 0; i < 3; i++) {
        struct mu_state_node *node = mu_state_add_node(&state, i + 1, names[i]);

        node->state = MU_NODE_STATE_ACTIVE;
    }
    state.members = mu_arena_new(&arena, struct mu_state_member, 3);
    state.members_count = 3;
    for (uint32_t i = 0; i < 3; i++) {
        state.members[i].node_id = i + 1;
        state.members[i].processors = 2;
        state.members[i].feature_level = MU_FEATURE_LEVEL_MIN;
    }
    state.is_quorate = true;
    ck_assert_int_eq(mu_state_set_config(&state, xml, NULL), 0);
}

static void
teardown(void)
{
    mu_arena_done(&arena);
    mu_arena_done(&config_arena);
    mu_arena_done(&scratch);
}

static void
record(uint32_t node_id, const char *resource, const char *op_name, int32_t rc)
{
    const struct mu_state_history key = {
        .node_id = node_id, .op.resource = resource, .op.name = op_name};
    struct mu_state_history *row = mu_state_put_history(&state, &key);

    row->op.name = mu_state_text(&state, op_name);
    row->rc = rc;
    row->agent.class_name = "ocf";
}

static bool
may_do(enum mu_task task, uint32_t node_id, const char *resource)
{
    const struct mu_state_action action = {.kind = MU_ACTION_RESOURCE,
                                           .task = task,
                                           .op.resource = resource,
                                           .agent.class_name = "ocf",
                                           .node_id = node_id};
    struct mu_errbuf err;

    return mu_safety_may_release(&state, &action, &err);
}

static bool
may_start(uint32_t node_id, const char *resource)
{
    return may_do(MU_TASK_START, node_id, resource);
}

static void
probed_everywhere(const char *resource)
{
    for (uint32_t i = 1; i <= 3; i++) {
        record(i, resource, "monitor", 7);
    }
}

/* Replicas compare bytes: what is decoded must encode to the same again. */
START_TEST(encoding_and_decoding_again_gives_the_same_bytes)
{
    struct mu_span first;
    struct mu_span second;
    struct mu_state_fence *fence;

    probed_everywhere("web");
    record(2, "web", "start", 0);
    mu_state_add_pending_op(&state, 5)->op.resource = "web";
    state.pending_ops[0].op.name = "start";
    state.pending_ops[0].instance = state.pending_ops[0].agent.class_name = "";
    state.pending_ops[0].agent.provider = state.pending_ops[0].agent.type = "";
    state.pending_ops[0].migrate_source = state.pending_ops[0].migrate_target = "";
    fence = mu_state_add_fence(&state, 9);
    fence->target_id = 3;
    fence->action = "off";
    ck_assert(mu_state_set_attribute(&state, &state.nodes[0], "b", "2"));
    ck_assert(mu_state_set_attribute(&state, &state.nodes[0], "a", "1"));
    mu_state_add_request(&state, 1, 2);
    mu_state_put_lock(&state, &(struct mu_state_lock){3, "web", 5000});
    mu_apply_move_lost(&state, &(struct mu_pending_op){
                                   .node_id = 1,
                                   .op.resource = "web",
                                   .migrate_target = "b"});
    mu_state_put_lock(&state, &(struct mu_state_lock){2, "web", 4000});
    first = mu_state_encode(&state, &scratch);
    ck_assert_int_eq(mu_state_decode(&state, first), 0);
    second = mu_state_encode(&state, &scratch);
    ck_assert_uint_eq(first.size, second.size);
    ck_assert_mem_eq(first.data, second.data, first.size);
    ck_assert_ptr_nonnull(state.config);
    ck_assert_str_eq(state.nodes[0].attributes[0].name, "a");
    ck_assert_uint_eq(state.locks[0].node_id, 2);
}
END_TEST

/* A peer's snapshot is input: whatever is changed in it, decoding accepts or
 * refuses, and the state is usable afterwards. */
START_TEST(sec_a_damaged_snapshot_is_refused_or_harmless)
{
    struct mu_span good;
    struct mu_prng prng;

    probed_everywhere("web");
    good = mu_state_encode(&state, &scratch);
    good.data = mu_arena_copy(&scratch, good.data, good.size);
    mu_prng_init(&prng, 7);
    for (int round = 0; round < 3000; round++) {
        unsigned char *bytes = malloc(good.size);
        size_t size = good.size - (size_t)mu_prng_below(&prng, 3);
        struct mu_arena other;
        int r;

        ck_assert_ptr_nonnull(bytes);
        memcpy(bytes, good.data, good.size);
        bytes[mu_prng_below(&prng, good.size)] =
            (unsigned char)mu_prng_next(&prng);
        r = mu_state_decode(&state, (struct mu_span){bytes, size});
        ck_assert(r == 0 || r == -EBADMSG);
        mu_arena_init(&other, 1 << 26);
        (void)mu_state_encode(&state, &other);
        (void)mu_state_make_status(&state, &other);
        mu_arena_done(&other);
        free(bytes);
    }
}
END_TEST

/* Nobody has looked: it may run anywhere, so it may start nowhere. */
START_TEST(an_unprobed_resource_is_not_started)
{
    ck_assert(!may_start(1, "web"));
    record(1, "web", "monitor", 7);
    record(2, "web", "monitor", 7);
    ck_assert(!may_start(1, "web"));
    record(3, "web", "monitor", 7);
    ck_assert(may_start(1, "web"));
}
END_TEST

/* The heart of the matter. */
START_TEST(a_resource_that_another_node_holds_is_not_started)
{
    probed_everywhere("web");
    record(2, "web", "start", 0);
    ck_assert(!may_start(1, "web"));
    record(2, "web", "stop", 0);
    ck_assert(may_start(1, "web"));
    record(2, "web", "stop", 1);
    ck_assert(!may_start(1, "web"));
}
END_TEST

/* A failed start may have left half a service behind. */
START_TEST(a_failed_start_still_holds)
{
    probed_everywhere("web");
    record(2, "web", "start", 1);
    ck_assert(!may_start(1, "web"));
}
END_TEST

/* Clones are allowed on every node; their number is the planner's business. */
START_TEST(an_anonymous_instance_may_run_beside_others)
{
    record(1, "ping", "monitor", 7);
    record(2, "ping", "start", 0);
    record(3, "ping", "start", 0);
    ck_assert(may_start(1, "ping"));
}
END_TEST

/* Two instances on three nodes: one may run, or may run unseen, beside a new one. */
START_TEST(a_clone_has_no_more_instances_than_it_may)
{
    record(1, "few", "monitor", 7);
    record(2, "few", "start", 0);
    ck_assert(!may_start(1, "few"));
    record(3, "few", "start", 0);
    ck_assert(!may_start(1, "few"));
    record(3, "few", "stop", 0);
    ck_assert(may_start(1, "few"));
}
END_TEST

/* Two databases that take writes are as bad as one that runs twice. */
START_TEST(no_more_are_promoted_than_may_be)
{
    record(1, "db", "start", 0);
    record(2, "db", "start", 0);
    record(3, "db", "promote", 0);
    ck_assert(!may_do(MU_TASK_PROMOTE, 1, "db"));
    record(3, "db", "demote", 1);
    ck_assert(!may_do(MU_TASK_PROMOTE, 1, "db"));
    record(3, "db", "demote", 0);
    ck_assert(may_do(MU_TASK_PROMOTE, 1, "db"));
    record(2, "db", "monitor", 8);
    ck_assert(!may_do(MU_TASK_PROMOTE, 1, "db"));
    record(2, "db", "stop", 0);
    ck_assert(may_do(MU_TASK_PROMOTE, 1, "db"));
}
END_TEST

/* A node whose daemon is just coming back runs what it ran; one that is lost
 * may have been told to promote by a message that nobody else has seen. */
START_TEST(nothing_is_promoted_beside_a_node_that_was_not_asked)
{
    record(1, "db", "start", 0);
    record(3, "db", "monitor", 7);
    record(2, "db", "promote", 0);
    state.nodes[1].state = MU_NODE_STATE_PENDING;
    ck_assert(!may_do(MU_TASK_PROMOTE, 1, "db"));
    record(2, "db", "start", 0);
    ck_assert(may_do(MU_TASK_PROMOTE, 1, "db"));
    state.nodes[1].state = MU_NODE_STATE_UNCLEAN;
    ck_assert(!may_do(MU_TASK_PROMOTE, 1, "db"));
    state.nodes[1].state = MU_NODE_STATE_DOWN;
    ck_assert(may_do(MU_TASK_PROMOTE, 1, "db"));
}
END_TEST

/* A daemon that joins again is looked at anew, and what it knew is forgotten: it
 * may die again before the first look has ended. */
START_TEST(nothing_is_promoted_beside_a_node_that_nobody_has_looked_at)
{
    record(1, "db", "start", 0);
    record(3, "db", "monitor", 7);
    ck_assert(!may_do(MU_TASK_PROMOTE, 1, "db"));
    state.nodes[1].state = MU_NODE_STATE_LOST_GRACE;
    ck_assert(!may_do(MU_TASK_PROMOTE, 1, "db"));
    state.nodes[1].state = MU_NODE_STATE_UNCLEAN;
    ck_assert(!may_do(MU_TASK_PROMOTE, 1, "db"));
    state.nodes[1].state = MU_NODE_STATE_DOWN;
    ck_assert(may_do(MU_TASK_PROMOTE, 1, "db"));
    state.nodes[1].state = MU_NODE_STATE_ACTIVE;
    record(2, "db", "monitor", 7);
    ck_assert(may_do(MU_TASK_PROMOTE, 1, "db"));
}
END_TEST

/* A lost node may run what it was seen to run, until it is proved dead. */
START_TEST(an_unclean_holder_blocks_until_it_is_down)
{
    probed_everywhere("web");
    record(3, "web", "start", 0);
    state.nodes[2].state = MU_NODE_STATE_UNCLEAN;
    ck_assert(!may_start(1, "web"));
    state.nodes[2].state = MU_NODE_STATE_DOWN;
    ck_assert(may_start(1, "web"));
}
END_TEST

/* A lost node may have seen messages that nobody else got, and acted on them:
 * its record is no proof. Only a resource that its operator frees from fencing
 * goes by the record. */
START_TEST(the_record_of_an_unclean_node_is_no_proof)
{
    probed_everywhere("web");
    probed_everywhere("free");
    state.nodes[2].state = MU_NODE_STATE_UNCLEAN;
    ck_assert(!may_start(1, "web"));
    ck_assert(may_start(1, "free"));
}
END_TEST

/* So may one whose daemon joins again, until it has been asked. */
START_TEST(the_record_of_a_returning_node_is_no_proof)
{
    probed_everywhere("web");
    probed_everywhere("db");
    record(1, "db", "start", 0);
    record(1, "few", "monitor", 7);
    record(2, "few", "start", 0);
    record(3, "few", "monitor", 7);
    state.nodes[2].state = MU_NODE_STATE_PENDING;
    state.nodes[2].has_run = true;
    ck_assert(!may_start(1, "web"));
    ck_assert(!may_start(1, "few"));
    ck_assert(!may_do(MU_TASK_PROMOTE, 1, "db"));
    state.nodes[2].state = MU_NODE_STATE_ACTIVE;
    ck_assert(may_start(1, "web"));
    ck_assert(may_start(1, "few"));
    ck_assert(may_do(MU_TASK_PROMOTE, 1, "db"));
    state.nodes[2].state = MU_NODE_STATE_PENDING;
    state.nodes[2].has_run = false; /* It has just booted. */
    ck_assert(may_start(1, "web"));
}
END_TEST

/* Without quorum nothing starts, whatever a plan says. */
START_TEST(nothing_starts_without_quorum)
{
    probed_everywhere("web");
    state.is_quorate = false;
    ck_assert(!may_start(1, "web"));
}
END_TEST

/* A node that does not take part is asked for nothing. */
START_TEST(a_pending_node_starts_nothing)
{
    probed_everywhere("web");
    state.nodes[0].state = MU_NODE_STATE_PENDING;
    ck_assert(!may_start(1, "web"));
}
END_TEST

static struct mu_apply
apply_make(void)
{
    return (struct mu_apply){.state = &state, .scratch = &scratch};
}

static void
attribute_ask(struct mu_apply *apply, const char *node, const char *value,
              int64_t delay_ms)
{
    static uint64_t number;
    struct mu_body_request request = {.request = ++number,
                                      .type = MU_REQUEST_ATTRIBUTE,
                                      .user = "",
                                      .message = "",
                                      .resource = "",
                                      .node = node,
                                      .name = "gateway",
                                      .value = value,
                                      .has_value = true,
                                      .delay_ms = delay_ms};

    mu_apply_message(apply, MU_MSG_REQUEST,
                     mu_body_encode(&scratch, mu_body_request, &request));
}

static void
time_pass(struct mu_apply *apply, int64_t time_ms)
{
    struct mu_body_tick tick = {.time_ms = time_ms};

    mu_apply_message(apply, MU_MSG_TICK,
                     mu_body_encode(&scratch, mu_body_tick, &tick));
}

START_TEST(a_tick_counts_only_if_all_members_can_decode_it)
{
    struct mu_apply apply = apply_make();
    struct mu_body_tick ticks[] = {
        {.time_ms = 1000, .pause_ms = 3000},
        {.time_ms = 1000, .stalled = &state.nodes[2].id, .stalled_count = 1}};
    const struct mu_span body = mu_body_encode(&scratch, mu_body_tick, &ticks[_i]);

    state.members[0].feature_level = state.members[1].feature_level = MU_FEATURE_PAUSE;
    state.members[2].feature_level = MU_FEATURE_PAUSE - 1;
    mu_apply_message(&apply, MU_MSG_TICK, body);
    ck_assert_int_eq(state.time_ms, 0);
    state.members[2].feature_level = MU_FEATURE_PAUSE;
    mu_apply_message(&apply, MU_MSG_TICK, body);
    ck_assert_int_eq(state.time_ms, 1000);
}
END_TEST

/* Two nodes lose the gateway. If the first one's word counted before the second
 * one has looked, its services would move there, and back. */
START_TEST(damped_attributes_count_together)
{
    struct mu_apply apply = apply_make();
    uint64_t version;
    struct mu_span bytes;

    attribute_ask(&apply, "a", "1000", 0);
    attribute_ask(&apply, "b", "1000", 0);
    ck_assert_str_eq(mu_state_get_attribute(&state.nodes[0], "gateway"),
                     "1000");
    version = state.version;
    attribute_ask(&apply, "a", "0", 5000);
    time_pass(&apply, 4000);
    attribute_ask(&apply, "b", "0", 5000); /* All wait anew. */
    time_pass(&apply, 8000);
    attribute_ask(&apply, "b", "0", 5000); /* That is no news. */
    ck_assert_uint_eq(state.version, version);
    bytes = mu_state_encode(&state, &scratch);
    ck_assert_int_eq(mu_state_decode(&state, bytes), 0);
    ck_assert_str_eq(mu_state_get_attribute(&state.nodes[0], "gateway"),
                     "1000");
    time_pass(&apply, 9000);
    ck_assert_str_eq(mu_state_get_attribute(&state.nodes[0], "gateway"), "0");
    ck_assert_str_eq(mu_state_get_attribute(&state.nodes[1], "gateway"), "0");
    ck_assert_uint_eq(state.version, version + 1);
}
END_TEST

static const struct mu_state_fence *
fence_begin(struct mu_apply *apply, uint32_t target_id)
{
    const struct mu_state_action action = {.kind = MU_ACTION_FENCE,
                                           .task = MU_TASK_FENCE_REBOOT,
                                           .node_id = target_id};
    uint64_t op_id = mu_fence_begin(apply, target_id, &action, MU_PLAN_NONE);

    return mu_state_get_fence(&state, op_id);
}

static void
fence_fail(struct mu_apply *apply, const struct mu_state_fence *fence)
{
    const struct mu_body_result result = {.op_id = fence->op_id,
                                          .attempt = fence->attempt,
                                          .result.end = MU_OP_END_EXITED,
                                          .result.rc = 1,
                                          .result.reason = "no power switch",
                                          .params_digest = ""};

    mu_fence_result(apply, &result);
}

/* The device is told its own name for the node; the target never shoots
 * itself while somebody else can. */
START_TEST(a_fencing_names_the_port_and_another_node)
{
    struct mu_apply apply = apply_make();
    const struct mu_state_fence *fence;
    struct mu_fence_attempt attempt;

    state.nodes[1].state = MU_NODE_STATE_UNCLEAN;
    fence = fence_begin(&apply, 2);
    ck_assert_int_eq(fence->state, MU_FENCE_RUNNING);
    ck_assert_uint_ne(fence->executor_id, 2);
    ck_assert(mu_fence_describe(&state, fence, &scratch, &attempt));
    ck_assert_str_eq(attempt.port, "port-b");
    ck_assert_str_eq(fence->device, "f1");
}
END_TEST

/* A device that fails is tried twice, then the next one; after all have failed
 * it pauses and begins again: a fencing is never given up. */
START_TEST(a_failed_device_gives_way_to_the_next)
{
    struct mu_apply apply = apply_make();
    const struct mu_state_fence *fence;

    state.nodes[1].state = MU_NODE_STATE_UNCLEAN;
    fence = fence_begin(&apply, 2);
    fence_fail(&apply, fence);
    ck_assert_str_eq(fence->device, "f1");
    fence_fail(&apply, fence);
    ck_assert_str_eq(fence->device, "f2");
    fence_fail(&apply, fence);
    fence_fail(&apply, fence);
    ck_assert_int_eq(fence->state, MU_FENCE_PAUSING);
    ck_assert_str_eq(fence->reason, "no power switch");
    state.time_ms = fence->due_ms;
    mu_fence_tick(&apply);
    ck_assert_int_eq(fence->state, MU_FENCE_RUNNING);
    ck_assert_str_eq(fence->device, "f1");
}
END_TEST

/* The answer of an attempt that was given up must not open the gate: the
 * newer attempt may be switching the node on again right now. */
START_TEST(a_late_answer_is_ignored)
{
    struct mu_apply apply = apply_make();
    const struct mu_state_fence *fence;
    struct mu_body_result late = {.result.end = MU_OP_END_EXITED,
                                  .result.reason = "",
                                  .params_digest = ""};

    state.nodes[1].state = MU_NODE_STATE_UNCLEAN;
    fence = fence_begin(&apply, 2);
    late.op_id = fence->op_id;
    late.attempt = fence->attempt;
    fence_fail(&apply, fence);
    mu_fence_result(&apply, &late);
    ck_assert_int_eq(state.nodes[1].state, MU_NODE_STATE_UNCLEAN);
    late.attempt = fence->attempt;
    mu_fence_result(&apply, &late);
    ck_assert_int_eq(state.nodes[1].state, MU_NODE_STATE_DOWN);
    ck_assert(state.nodes[1].was_fenced);
}
END_TEST

/* An executor that dies takes its attempt with it; another one goes on. */
START_TEST(a_dead_executor_is_replaced)
{
    struct mu_apply apply = apply_make();
    const struct mu_state_fence *fence;
    uint32_t first;

    state.nodes[1].state = MU_NODE_STATE_UNCLEAN;
    fence = fence_begin(&apply, 2);
    first = fence->executor_id;
    mu_state_get_node(&state, first)->state = MU_NODE_STATE_UNCLEAN;
    mu_fence_reassign(&apply);
    ck_assert_int_eq(fence->state, MU_FENCE_RUNNING);
    ck_assert_uint_ne(fence->executor_id, first);
    ck_assert_uint_ne(fence->executor_id, 2);
    ck_assert_uint_eq(fence->attempt, 2);
}
END_TEST

/* A digest reuses the digests of unchanged parts, and still sees every change. */
START_TEST(the_digest_covers_every_part)
{
    struct mu_digest digest;

    digest = mu_state_digest(&state, &scratch);
    state.time_ms++;
    ck_assert(!mu_digest_is_equal(mu_state_digest(&state, &scratch), digest));
    state.time_ms--;
    ck_assert(mu_digest_is_equal(mu_state_digest(&state, &scratch), digest));
    state.jobs.next_job++;
    ck_assert(!mu_digest_is_equal(mu_state_digest(&state, &scratch), digest));
    state.jobs.next_job--;
    ck_assert_int_eq(
        mu_state_set_config(
            &state,
            (struct mu_span){(const unsigned char *)"<configuration/>", 16}, NULL),
        0);
    ck_assert(!mu_digest_is_equal(mu_state_digest(&state, &scratch), digest));
}
END_TEST

/* A disk of an older version may hold what is refused today. */
START_TEST(what_was_in_force_opens_with_its_faults)
{
    static const char xml[] =
        "<configuration><crm_config><cluster_property_set id=\"o\"><nvpair id=\"p\" "
        "name=\"maintenance-mode\" value=\"perhaps\"/></cluster_property_set>"
        "</crm_config></configuration>";

    ck_assert_int_eq(
        mu_state_set_config(
            &state, (struct mu_span){(const unsigned char *)xml, sizeof(xml) - 1}, NULL),
        0);
    ck_assert_uint_eq(state.config->faults_count, 1);
    ck_assert_uint_eq(state.config_xml.size, sizeof(xml) - 1);
}
END_TEST

/* The message that proposes 'xml', as this state sends it. */
static struct mu_span
config_message(uint64_t request, const char *xml)
{
    struct mu_body_config config = {
        .request = request,
        .base_revision = "",
        .user = "",
        .program = "",
        .message = "",
        .xml = {(const unsigned char *)xml, strlen(xml)},
    };

    return mu_difference_encode(&state, mu_body_encode(&scratch, mu_body_config, &config),
                                &scratch);
}

static bool
is_proposed(const char *xml)
{
    return state.proposal.is_present && state.proposal.xml.size == strlen(xml) &&
           memcmp(state.proposal.xml.data, xml, strlen(xml)) == 0;
}

/* A difference is about one configuration. Where another one has come into force,
 * nobody takes it, and its sender begins anew. */
START_TEST(a_difference_is_taken_as_it_was_meant_or_not_at_all)
{
    static const char other[] = "<configuration><crm_config/></configuration>";
    char *wanted = mu_arena_strndup(&scratch, config_xml, sizeof(config_xml) - 1);
    struct mu_apply apply = apply_make();
    struct mu_span message;

    memcpy(strstr(wanted, "port-b"), "port-x", 6);
    state.is_complete = true;
    message = config_message(1, wanted);
    ck_assert_uint_lt(message.size, strlen(wanted));

    ck_assert_int_eq(
        mu_state_set_config(
            &state,
            (struct mu_span){(const unsigned char *)other, sizeof(other) - 1}, NULL),
        0);
    mu_apply_message(&apply, MU_MSG_CONFIG, message);
    ck_assert(!state.proposal.is_present);
    ck_assert_int_eq(apply.outcomes.items[apply.outcomes.count - 1].error, -EAGAIN);

    mu_apply_message(&apply, MU_MSG_CONFIG, config_message(1, wanted));
    ck_assert(is_proposed(wanted));
}
END_TEST

static void
proposal_store(struct mu_apply *apply)
{
    const struct mu_body_stored stored = {.index = state.proposal.index,
                                          .epoch = state.epoch,
                                          .is_stored = true,
                                          .reason = ""};

    for (apply->sender_id = 1; state.proposal.is_present; apply->sender_id++) {
        ck_assert_uint_le(apply->sender_id, 3);
        mu_apply_stored(apply, &stored);
    }
}

/* However often a value changes, the configuration stays where it is, and what is left
 * behind does not pile up. A state that was taken over meanwhile is changed as well. */
START_TEST(a_changed_value_costs_its_resource)
{
    enum { CHANGES_COUNT = 300 };
    struct mu_apply_draft draft = {.config = NULL};
    struct mu_apply apply = apply_make();
    unsigned whole_count = 0;

    mu_arena_init(&draft.arena, 1 << 26);
    apply.draft = &draft;
    state.is_complete = true;
    for (unsigned i = 0; i < CHANGES_COUNT; i++) {
        char *wanted = mu_arena_strndup(&scratch, config_xml, sizeof(config_xml) - 1);
        const char *type = mu_text_make(&scratch, "D%04u", i);
        const struct mu_config *config;

        memcpy(strstr(wanted, "Dummy"), type, strlen(type));
        mu_apply_message(&apply, MU_MSG_CONFIG, config_message(i + 1, wanted));
        ck_assert(is_proposed(wanted));
        if (i % 100 == 1) {
            ck_assert_int_eq(mu_state_decode(&state, mu_state_encode(&state, &scratch)), 0);
        }
        config = state.config;
        proposal_store(&apply);
        whole_count += state.config == config ? 0 : 1;
        ck_assert_str_eq(
            state.config->resources[mu_config_find_resource(state.config, "web")].type,
            type);
        ck_assert_uint_eq(state.config_xml.size, strlen(wanted));
        ck_assert_mem_eq(state.config_xml.data, wanted, strlen(wanted));
    }
    ck_assert_uint_lt(whole_count, CHANGES_COUNT / 10);
    ck_assert_uint_lt(config_arena.used, 1 << 18);
    mu_arena_done(&draft.arena);
}
END_TEST

/* A node without a way to a device is not asked to use it; a device that nobody can
 * use gives way to the next. */
START_TEST(a_banned_node_never_runs_the_device)
{
    static const struct {
        const char *banned;
        uint32_t executor_id;
        const char *device;
    } cases[] = {
        {"a", 3, "f1"}, {"c", 1, "f1"}, {"A c", 1, "f2"}, {"", 1, "f1"}};
    struct mu_apply apply = apply_make();

    /* The target has left the view: a member could fence itself. */
    state.members[1] = state.members[2];
    state.members_count = 2;
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct mu_text_buffer xml;
        const struct mu_state_fence *fence;

        mu_text_buffer_init(&xml, &scratch);
        mu_text_buffer_append(&xml, config_xml,
                              strlen(config_xml) -
                                  strlen("<constraints/></configuration>"));
        mu_text_buffer_add(&xml, "<constraints>");
        for (const char *c = cases[i].banned; *c; c++) {
            if (*c != ' ') {
                mu_text_buffer_add(&xml,
                                   "<rsc_location id=\"l%c\" rsc=\"f1\" "
                                   "node=\"%c\" score=\"-INFINITY\"/>",
                                   *c, *c);
            }
        }
        mu_text_buffer_add(&xml, "</constraints></configuration>");
        ck_assert_int_eq(
            mu_state_set_config(&state,
                                (struct mu_span){(unsigned char *)xml.data,
                                                 xml.length},
                                NULL),
            0);
        state.fences_count = 0;
        state.nodes[1].state = MU_NODE_STATE_UNCLEAN;
        fence = fence_begin(&apply, 2);
        ck_assert_int_eq(fence->state, MU_FENCE_RUNNING);
        ck_assert_str_eq(fence->device, cases[i].device);
        ck_assert_uint_eq(fence->executor_id, cases[i].executor_id);
    }
}
END_TEST

/* Puts 'more' behind the resources; with 'is_fabric' both devices unfence.
 * 'param', which may be null, is given to both. */
static void
fencing_configure(bool is_fabric, const struct mu_pair *param, const char *more)
{
    static const char end[] = "<constraints/></configuration>";
    struct mu_text_buffer xml;
    const char *at = config_xml;
    const char *device;

    mu_text_buffer_init(&xml, &scratch);
    while ((device = strstr(at, "type=\"fence_dummy\">"))) {
        device += strlen("type=\"fence_dummy\">");
        mu_text_buffer_append(&xml, at, (size_t)(device - at));
        if (is_fabric) {
            mu_text_buffer_add(&xml,
                               "<meta_attributes id=\"m%td\"><nvpair "
                               "id=\"p%td\" name=\"provides\" "
                               "value=\"unfencing\"/></meta_attributes>",
                               device - config_xml, device - config_xml);
        }
        if (param) {
            mu_text_buffer_add(&xml,
                               "<instance_attributes id=\"i%td\"><nvpair "
                               "id=\"v%td\" name=\"%s\" value=\"%s\"/>"
                               "</instance_attributes>",
                               device - config_xml, device - config_xml,
                               param->name, param->value);
        }
        at = device;
    }
    mu_text_buffer_append(&xml, at, strlen(at) - strlen(end));
    mu_text_buffer_add(&xml, "%s%s</configuration>",
                       strstr(more, "<constraints>") ? "" : "<constraints/>",
                       more);
    ck_assert_int_eq(
        mu_state_set_config(&state,
                            (struct mu_span){(unsigned char *)xml.data,
                                             xml.length},
                            NULL),
        0);
}

/* What a fencing does until it ends: "off f1,off f2,on f1". */
static const char *
fencing_tell(struct mu_apply *apply, const struct mu_state_fence *fence,
             uint32_t executor_id)
{
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, &scratch);
    while (fence->state == MU_FENCE_RUNNING) {
        const struct mu_body_result good = {.op_id = fence->op_id,
                                            .attempt = fence->attempt,
                                            .result.end = MU_OP_END_EXITED,
                                            .result.reason = "",
                                            .params_digest = ""};
        struct mu_fence_attempt attempt;

        ck_assert(mu_fence_describe(&state, fence, &scratch, &attempt));
        ck_assert(executor_id == 0 || fence->executor_id == executor_id);
        mu_text_buffer_add(&text, "%s%s %s%s", text.length > 0 ? "," : "",
                           attempt.action, fence->device,
                           attempt.is_return ? " again" : "");
        mu_fence_result(apply, &good);
    }
    ck_assert_int_eq(fence->state, MU_FENCE_DONE);
    return text.data;
}

/* Of several supplies all are off before the first is on again, or the machine
 * never was. */
START_TEST(a_level_is_off_before_it_is_on)
{
    struct mu_apply apply = apply_make();

    fencing_configure(false, NULL,
                      "<fencing-topology><fencing-level id=\"l\" "
                      "target=\"b\" index=\"1\" devices=\"f1,f2\"/>"
                      "</fencing-topology>");
    state.nodes[1].state = MU_NODE_STATE_UNCLEAN;
    ck_assert_str_eq(fencing_tell(&apply, fence_begin(&apply, 2), 0),
                     "off f1,off f2,on f1 again,on f2 again");
}
END_TEST

/* Only the node itself knows its key, and each device has to let it in. */
START_TEST(a_node_lets_itself_in_everywhere)
{
    const struct mu_state_action action = {.kind = MU_ACTION_FENCE,
                                           .task = MU_TASK_FENCE_ON,
                                           .node_id = 2};
    struct mu_apply apply = apply_make();
    uint64_t op_id;

    fencing_configure(true, NULL, "");
    op_id = mu_fence_begin(&apply, 2, &action, MU_PLAN_NONE);
    ck_assert_str_eq(
        fencing_tell(&apply, mu_state_get_fence(&state, op_id), 2),
        "on f1,on f2");
    ck_assert_ptr_nonnull(
        mu_state_get_attribute(&state.nodes[1], "#node-unfenced"));
    ck_assert_int_eq(state.nodes[1].state, MU_NODE_STATE_ACTIVE);
}
END_TEST

/* Where the target may not run the agent somebody else lets it in; whether the
 * agent can do that is for the executor to say. */
START_TEST(a_banned_node_is_let_in_by_another)
{
    const struct mu_state_action action = {.kind = MU_ACTION_FENCE,
                                           .task = MU_TASK_FENCE_ON,
                                           .node_id = 2};
    struct mu_apply apply = apply_make();
    const struct mu_state_fence *fence;

    fencing_configure(true, NULL,
                      "<constraints><rsc_location id=\"l\" rsc=\"f1\" "
                      "node=\"b\" score=\"-INFINITY\"/></constraints>");
    fence = mu_state_get_fence(
        &state, mu_fence_begin(&apply, 2, &action, MU_PLAN_NONE));
    ck_assert_str_eq(fence->device, "f1");
    ck_assert_uint_eq(fence->executor_id, 1);
}
END_TEST

/* Only one of many nodes may have a way to the device: each round begins with
 * another one. */
START_TEST(every_node_gets_its_turn_at_a_device)
{
    struct mu_apply apply = apply_make();
    const struct mu_state_fence *fence;
    bool has_tried[4] = {false};

    fencing_configure(false, &(struct mu_pair){"pcmk_reboot_retries", "1"},
                      "");
    state.nodes[1].state = MU_NODE_STATE_UNCLEAN;
    fence = fence_begin(&apply, 2);
    for (int i = 0; i < 12; i++) {
        const struct mu_body_result bad = {.op_id = fence->op_id,
                                           .attempt = fence->attempt,
                                           .result.end = MU_OP_END_EXITED,
                                           .result.rc = 1,
                                           .result.reason = "",
                                           .params_digest = ""};

        if (fence->state == MU_FENCE_PAUSING) {
            state.time_ms = fence->due_ms;
            mu_fence_tick(&apply);
        }
        ck_assert_int_eq(fence->state, MU_FENCE_RUNNING);
        has_tried[fence->executor_id] |= strcmp(fence->device, "f1") == 0;
        mu_fence_result(&apply, &bad);
    }
    ck_assert(has_tried[1] && !has_tried[2] && has_tried[3]);
}
END_TEST

/* While a device hangs at switching a node, its start waits for it: that is no
 * failure of the device. */
START_TEST(a_start_that_waits_for_a_fencing_is_not_late)
{
    struct mu_apply apply = apply_make();
    const struct mu_state_fence *fence;
    struct mu_pending_op *flight = mu_state_add_pending_op(&state, 5);

    flight->node_id = 1;
    flight->op.resource = "f1";
    flight->deadline_ms = 50000;
    state.nodes[1].state = MU_NODE_STATE_UNCLEAN;
    fence = fence_begin(&apply, 2);
    ck_assert_uint_eq(fence->executor_id, 1);
    ck_assert_int_eq(flight->deadline_ms, 50000 + fence->due_ms);
    ck_assert_int_eq(mu_fence_busy_ms(&state, 1, "f1"), fence->due_ms);
    ck_assert_int_eq(mu_fence_busy_ms(&state, 3, "f1"), 0);
    ck_assert_int_eq(mu_fence_busy_ms(&state, 1, "f2"), 0);
}
END_TEST

/* A switch that does one thing at a time is not late with the second node
 * because of the first. */
START_TEST(a_fencing_waits_for_its_turn_at_the_device)
{
    static const struct {
        const char *limit;
        bool is_waiting;
    } cases[] = {{"1", true}, {"0", true}, {"2", false}, {"-1", false}};
    struct mu_apply apply = apply_make();

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        int64_t first_ms;
        const struct mu_state_fence *second;

        fencing_configure(
            false, &(struct mu_pair){"pcmk_action_limit", cases[i].limit}, "");
        state.fences_count = 0;
        state.nodes[1].state = MU_NODE_STATE_UNCLEAN;
        state.nodes[2].state = MU_NODE_STATE_UNCLEAN;
        first_ms = fence_begin(&apply, 2)->due_ms;
        second = fence_begin(&apply, 3);
        ck_assert_str_eq(second->device, "f1");
        ck_assert_int_eq(second->due_ms,
                         cases[i].is_waiting ? 2 * first_ms : first_ms);
    }
}
END_TEST

/* Delays decide who shoots first; letting a node in shoots at nobody. */
START_TEST(only_a_node_that_is_ended_is_given_a_delay)
{
    struct mu_state_fence fence = {.target_id = 2, .attempt = 1};
    struct mu_fence_attempt attempt;

    fencing_configure(true, &(struct mu_pair){"pcmk_delay_base", "b:5s;c:7s"},
                      "");
    fence.action = "on";
    ck_assert(mu_fence_describe(&state, &fence, &scratch, &attempt));
    ck_assert_int_eq(attempt.delay_ms, 0);
    fence.action = "off";
    ck_assert(mu_fence_describe(&state, &fence, &scratch, &attempt));
    ck_assert_int_eq(attempt.delay_ms, 5000);
    fence.attempt = 2;
    ck_assert(mu_fence_describe(&state, &fence, &scratch, &attempt));
    ck_assert_int_eq(attempt.delay_ms, 0);
}
END_TEST

/* Both halves of two nodes are quorate and see the same last state: exactly one
 * of them may shoot at once, or both would be dead. */
START_TEST(only_one_of_two_nodes_shoots_at_once)
{
    struct mu_state_fence shot_at_a = {.target_id = 1, .attempt = 1};
    struct mu_state_fence shot_at_b = {.target_id = 2, .attempt = 1};
    struct mu_fence_attempt by_b;
    struct mu_fence_attempt by_a;
    static const char *const holders[] = {"none", "a", "b"};

    state.nodes_count = 2;
    state.members_count = 1;
    for (uint32_t holder = 0; holder < 3; holder++) {
        bool has_b = strcmp(holders[holder], "b") == 0;

        record(1, "web", holder == 1 ? "start" : "stop", 0);
        record(2, "web", holder == 2 ? "start" : "stop", 0);
        shot_at_a.action = shot_at_b.action = "reboot";
        state.members[0].node_id = 1;
        ck_assert(mu_fence_describe(&state, &shot_at_b, &scratch, &by_a));
        state.members[0].node_id = 2;
        state.nodes[0].name = "c"; /* A name that the devices know. */
        ck_assert(mu_fence_describe(&state, &shot_at_a, &scratch, &by_b));
        state.nodes[0].name = "a";
        ck_assert_int_eq(by_a.delay_ms > 0, has_b);
        ck_assert_int_eq(by_b.delay_ms > 0, !has_b);
    }
}
END_TEST

/* What the kernel objects to waits, with what follows it; unrelated recovery
 * must not wait with it. */
START_TEST(a_refused_action_holds_up_only_what_follows_it)
{
    struct mu_apply apply = {.state = &state, .scratch = &scratch};
    uint32_t after_first[] = {0};
    struct mu_state_action actions[] = {
        {.op.resource = "web"}, {.op.resource = "late"}, {.op.resource = "free"}};
    struct mu_body_decide decide = {.actions = actions, .actions_count = 3};

    for (uint32_t i = 0; i < decide.actions_count; i++) {
        actions[i].kind = MU_ACTION_RESOURCE;
        actions[i].task = MU_TASK_START;
        actions[i].node_id = 2;
        actions[i].timeout_ms = 1000;
        actions[i].op.name = "start";
        actions[i].instance = actions[i].agent.provider = actions[i].agent.type = "";
        actions[i].agent.class_name = "ocf";
        probed_everywhere(actions[i].op.resource);
    }
    actions[1].after = after_first;
    actions[1].after_count = 1;
    record(1, "web", "start", 0);
    mu_runner_install(&apply, &decide);
    ck_assert_int_eq(state.actions[0].run, MU_RUN_HELD);
    ck_assert_int_eq(state.actions[1].run, MU_RUN_WAITING);
    ck_assert_int_eq(state.actions[2].run, MU_RUN_RUNNING);
    ck_assert_uint_eq(state.pending_ops_count, 1);
    ck_assert(!state.is_plan_dropped);
    ck_assert(mu_runner_is_held(&state));
    record(1, "web", "stop", 0);
    mu_runner_install(&apply, &decide);
    ck_assert_int_eq(state.actions[0].run, MU_RUN_RUNNING);
    ck_assert(!mu_runner_is_held(&state));
}
END_TEST

static const struct {
    const char *option;
    uint32_t nodes_count; /* The actions go to so many nodes in turn. */
    enum mu_task task;
    uint32_t running;     /* Of four, when they have run for a minute. */
} limits[] = {
    {"batch-limit=\"2\"", 2, MU_TASK_START, 2},
    {"node-action-limit=\"1\"", 2, MU_TASK_START, 2},
    {"node-action-limit=\"0\"", 1, MU_TASK_START, 4},
    {"migration-limit=\"1\"", 1, MU_TASK_MIGRATE_TO, 1},
    {"migration-limit=\"1\"", 1, MU_TASK_STOP, 4},
    {"migration-limit=\"-1\"", 1, MU_TASK_MIGRATE_TO, 4},
};

/* A limit that was set holds for as long as operations run; the one that holds
 * by itself does not make anybody wait for slow work of others. */
START_TEST(limits_count_what_runs)
{
    static struct mu_pair ends[] = {{"migrate_source", "a"},
                                    {"migrate_target", "c"}};
    static const char *const names[] = {"r1", "r2", "r3", "r4"};
    const char *equals = strchr(limits[_i].option, '=');
    const char *text = mu_text_make(
        &scratch,
        "<configuration><crm_config><cluster_property_set id='o'><nvpair "
        "id='n' name='%.*s' value%s/></cluster_property_set></crm_config>"
        "</configuration>",
        (int)(equals - limits[_i].option), limits[_i].option, equals);
    struct mu_apply apply = {.state = &state, .scratch = &scratch};
    struct mu_state_action actions[4] = {0};
    struct mu_body_decide decide = {.actions = actions, .actions_count = 4};
    uint32_t running = 0;

    ck_assert_int_eq(
        mu_state_set_config(&state,
                            (struct mu_span){(const unsigned char *)text,
                                             strlen(text)},
                            NULL),
        0);
    for (uint32_t i = 0; i < 4; i++) {
        record(1, names[i], "monitor", 7);
        record(2, names[i], "monitor", 7);
        record(3, names[i], "monitor", 7);
        actions[i] = (struct mu_state_action){
            .kind = MU_ACTION_RESOURCE,
            .task = limits[_i].task,
            .op.name = "",
            .op.resource = names[i],
            .instance = "",
            .agent.class_name = "ocf",
            .agent.provider = "pacemaker",
            .agent.type = "Dummy",
            .node_id = 1 + i % limits[_i].nodes_count,
            .timeout_ms = 600000,
            .meta = ends,
            .meta_count = 2,
        };
    }
    mu_runner_install(&apply, &decide);
    for (int i = 0; i < 20; i++) {
        state.time_ms += 3000;
        mu_runner_tick(&apply);
    }
    for (uint32_t i = 0; i < 4; i++) {
        ck_assert_int_ne(state.actions[i].run, MU_RUN_HELD);
        running += state.actions[i].run == MU_RUN_RUNNING;
    }
    ck_assert_uint_eq(running, limits[_i].running);
}
END_TEST

/* A clock that is wrong by an hour made failures expire as they arrived, and
 * the planner looked again without end. */
START_TEST(a_wrong_clock_does_not_date_a_result)
{
    struct mu_apply apply = {.state = &state};
    int64_t now_ms = INT64_C(1790000000000);

    state.wall_ms = now_ms;
    ck_assert_int_eq(mu_apply_bound_wall_ms(&apply, now_ms + 900),
                     now_ms + 900);
    ck_assert_int_eq(mu_apply_bound_wall_ms(&apply, now_ms - 3600000), now_ms);
    ck_assert_int_eq(mu_apply_bound_wall_ms(&apply, INT64_MAX), now_ms);
    ck_assert_int_eq(mu_apply_bound_wall_ms(&apply, INT64_MIN), now_ms);
}
END_TEST

/* What a tool sees must be what the daemon has, or nothing at all: programs of
 * another version, and bytes that were cut short, are refused. */
START_TEST(a_picture_shows_the_same_state_to_the_same_version_only)
{
    struct mu_span picture;
    struct mu_span before;
    uint32_t coordinator = 0;

    probed_everywhere("web");
    record(2, "web", "start", 0);
    before = mu_state_encode(&state, &scratch);
    picture = mu_state_dump_encode(&state, 2, "1.0", &scratch);
    ck_assert_int_eq(mu_state_dump_decode(picture, "1.1", &state, &coordinator),
                     -EPROTO);
    ck_assert_int_eq(mu_state_dump_decode(picture, "1.0", &state, &coordinator),
                     0);
    ck_assert_uint_eq(coordinator, 2);
    ck_assert_mem_eq(mu_state_encode(&state, &scratch).data, before.data,
                     before.size);
    ck_assert_ptr_nonnull(mu_state_make_snapshot(&state, 2, 0, &scratch));
    for (size_t size = 0; size < picture.size; size += 7) {
        ck_assert_int_lt(
            mu_state_dump_decode((struct mu_span){picture.data, size}, "1.0",
                                 &state, &coordinator),
            0);
    }
}
END_TEST

/* Nobody looks again for a resource that is no longer configured: forgotten, it
 * would run for ever. Its failures can be forgotten, so that stopping it is
 * tried again. */
START_TEST(a_cleanup_does_not_lose_what_still_runs_and_is_not_configured)
{
    struct mu_apply apply = {.state = &state, .scratch = &scratch};
    const struct mu_body_request refresh = {.type = MU_REQUEST_CLEANUP,
                                            .name = "",
                                            .resource = "",
                                            .node = "",
                                            .is_all = true,
                                            .request = 1};
    const struct mu_state_history failure = {.node_id = 1,
                                             .op.resource = "old",
                                             .slot = MU_SLOT_FAILURE,
                                             .op.name = "stop"};

    record(1, "old", "start", 0);
    record(1, "gone", "stop", 0);
    record(1, "web", "start", 0);
    mu_apply_request(&apply, &refresh);
    ck_assert_int_eq(mu_safety_hold(&state, &state.nodes[0], "old"),
                     MU_HOLD_YES);
    ck_assert_int_eq(mu_safety_hold(&state, &state.nodes[0], "gone"),
                     MU_HOLD_UNKNOWN);
    ck_assert_int_eq(mu_safety_hold(&state, &state.nodes[0], "web"),
                     MU_HOLD_UNKNOWN);
    record(1, "old", "stop", 1);
    mu_state_put_history(&state, &failure)->op.name = "stop";
    mu_apply_request(&apply, &(struct mu_body_request){
                                 .type = MU_REQUEST_CLEANUP,
                                 .name = "",
                                 .resource = "",
                                 .node = "",
                                 .request = 2});
    ck_assert_uint_eq(mu_state_node_history(&state, 1)->count, 1);
    ck_assert_str_eq(mu_state_node_history(&state, 1)->rows[0].op.name, "monitor");
    ck_assert_int_eq(mu_state_node_history(&state, 1)->rows[0].rc, 0);
}
END_TEST

/* Lets an operation of web on node b end with 'rc'. */
static void
web_ends(enum mu_task task, int32_t rc, int64_t lock_ms)
{
    struct mu_apply apply = {.state = &state, .scratch = &scratch};
    struct mu_pending_op *flight =
        mu_state_add_pending_op(&state, state.next_op_id);

    flight->node_id = 2;
    flight->op.resource = flight->instance = "web";
    flight->agent.class_name = "ocf";
    flight->agent.provider = flight->agent.type = "";
    flight->migrate_source = flight->migrate_target = "";
    flight->task = task;
    flight->op.name = mu_plan_task_name(task);
    flight->lock_ms = lock_ms;
    flight->action = MU_PLAN_NONE;
    mu_apply_result(&apply, &(struct mu_body_result){.op_id = state.next_op_id,
                                                     .result.rc = rc,
                                                     .result.reason = "",
                                                     .params_digest = ""});
    state.next_op_id++;
}

/* A live move brings a resource to its target while the source works. Probes of
 * the target that looked before the source had ended said it was stopped, and it
 * was started a second time. */
START_TEST(a_move_that_was_lost_from_sight_may_have_arrived)
{
    struct mu_apply apply = {.state = &state, .scratch = &scratch};
    struct mu_pending_op *flight = mu_state_add_pending_op(&state, 90);

    flight->node_id = 2;
    flight->op.resource = flight->instance = "web";
    flight->op.name = "migrate_to";
    flight->agent.class_name = "ocf";
    flight->agent.provider = flight->agent.type = "";
    flight->migrate_source = "b";
    flight->migrate_target = "c";
    flight->task = MU_TASK_MIGRATE_TO;
    flight->action = MU_PLAN_NONE;
    probed_everywhere("web");
    ck_assert_int_eq(mu_safety_hold(&state, &state.nodes[2], "web"),
                     MU_HOLD_YES);
    mu_apply_node_lost(&apply, &state.nodes[1]);
    record(3, "web", "monitor", 7);
    mu_state_get_node_history(&state, 3)->rows[0].call_id = 99;
    ck_assert_int_eq(mu_safety_hold(&state, &state.nodes[2], "web"),
                     MU_HOLD_YES);
    ck_assert(!may_start(1, "web"));
    web_ends(MU_TASK_MONITOR, 7, 0); /* The source has ended. */
    ck_assert_uint_eq(state.moves_count, 0);
    ck_assert_int_eq(mu_safety_hold(&state, &state.nodes[2], "web"),
                     MU_HOLD_UNKNOWN);
    ck_assert(!may_start(1, "web"));
    record(3, "web", "monitor", 7);
    ck_assert(may_start(1, "web"));
}
END_TEST

/* It was looked for too early, and is not looked for again once nobody wants it:
 * it would run on for ever. */
START_TEST(what_moved_while_it_was_removed_is_stopped_where_it_may_be)
{
    static const char *const names[] = {"old", "web"};

    for (uint32_t i = 0; i < 2; i++) {
        struct mu_state_history *row;

        record(3, names[i], "monitor", 7);
        row = mu_state_put_history(
            &state, &(struct mu_state_history){.node_id = 2,
                                               .op.resource = names[i],
                                               .op.name = "migrate_to"});
        row->migrate_target = "c";
        row->call_id = ++state.next_call_id;
        ck_assert(mu_apply_moves_doubt(&state, &state.nodes[1], names[i]));
        ck_assert(!mu_apply_moves_doubt(&state, &state.nodes[1], names[i]));
    }
    ck_assert_int_eq(mu_safety_hold(&state, &state.nodes[2], "old"),
                     MU_HOLD_YES);
    ck_assert(mu_state_find_history(
        &state, &(struct mu_state_history){.node_id = 3, .op.resource = "old"}));
    ck_assert(!mu_state_find_history(
        &state, &(struct mu_state_history){.node_id = 3, .op.resource = "web"}));
}
END_TEST

/* A disk that was full may have room again, and nobody else may be able to
 * decide. */
START_TEST(who_could_not_store_a_change_may_do_so_later)
{
    struct mu_apply apply = {.state = &state, .scratch = &scratch};
    struct mu_state_proposal *proposal = &state.proposal;
    struct mu_body_stored stored = {.index = 1, .reason = "it is full"};

    *proposal = mu_state_no_proposal();
    proposal->is_present = true;
    proposal->index = 1;
    apply.sender_id = 2;
    mu_apply_stored(&apply, &stored);
    ck_assert_uint_eq(proposal->refused_count, 1);
    stored.is_stored = true;
    mu_apply_stored(&apply, &stored);
    ck_assert_uint_eq(proposal->refused_count, 0);
    ck_assert_uint_eq(proposal->acked_count, 1);
}
END_TEST

/* What waits for its node must not be forgotten with everything else that is
 * known of the node, and must not wait for ever either. */
START_TEST(a_lock_holds_until_the_node_is_back_or_fails_or_a_person_says_so)
{
    struct mu_apply apply = {.state = &state, .scratch = &scratch};
    struct mu_body_request refresh = {.type = MU_REQUEST_CLEANUP,
                                      .name = "",
                                      .resource = "web",
                                      .node = "",
                                      .is_all = true,
                                      .request = 1};
    const struct mu_status *status;

    web_ends(MU_TASK_STOP, 1, 5000);
    ck_assert_uint_eq(state.locks_count, 0); /* It may still run there. */
    web_ends(MU_TASK_STOP, 0, 5000);
    mu_apply_node_forget(&apply, &state.nodes[1]);
    state.nodes[1].state = MU_NODE_STATE_UNKNOWN;
    status = mu_state_make_status(&state, &scratch);
    ck_assert(status->nodes[1].is_seen);
    ck_assert_str_eq(status->nodes[1].resources[0].id, "web");
    ck_assert_int_eq(status->nodes[1].resources[0].shutdown_lock_ms, 5000);
    web_ends(MU_TASK_MONITOR, 7, 0);
    mu_apply_request(&apply, &refresh);
    ck_assert_uint_eq(state.locks_count, 1);
    refresh.node = "b";
    refresh.request = 2;
    mu_apply_request(&apply, &refresh);
    ck_assert_uint_eq(state.locks_count, 0);
    web_ends(MU_TASK_STOP, 0, 5000);
    web_ends(MU_TASK_START, 0, 0);
    ck_assert_uint_eq(state.locks_count, 0);
    web_ends(MU_TASK_STOP, 0, 5000);
    mu_apply_node_state(&apply, &state.nodes[1], MU_NODE_STATE_UNCLEAN, "");
    ck_assert_uint_eq(state.locks_count, 0);
}
END_TEST

/* Rules for parameters ask for the attributes that are configured for a node:
 * each node has its own, or none. */
START_TEST(each_node_has_its_own_place_in_the_configuration)
{
    const struct mu_status *status = mu_state_make_status(&state, &scratch);

    ck_assert_uint_eq(status->nodes[0].config_node, MU_CONFIG_NONE);
    for (uint32_t i = 1; i < status->nodes_count; i++) {
        const struct mu_status_node *node = &status->nodes[i];

        ck_assert_uint_lt(node->config_node, state.config->nodes_count);
        ck_assert_str_eq(state.config->nodes[node->config_node].name,
                         node->name);
    }
}
END_TEST

static bool
has_standby(uint32_t node)
{
    const struct mu_status_node *one = &mu_state_make_status(&state, &scratch)->nodes[node];

    return mu_pair_find(one->attributes, one->attributes_count, "standby") != NULL;
}

START_TEST(a_node_that_a_drill_has_fenced_is_in_standby_at_once)
{
    struct mu_procedures *record = &state.jobs.procedures;
    struct mu_state_fence *fence = mu_state_add_fence(&state, 1);

    record->current = (struct mu_procedure){.kind = MU_PROCEDURE_DRILL, .owner = 1, .until_ms = 9};
    record->drill = (struct mu_drill_record){
        .owner = 1, .method = MU_DRILL_FENCE, .origin = "b", .progress.stage = MU_DRILL_LEAVING};
    fence->target_id = 2;
    fence->action = "reboot";
    ck_assert(!has_standby(1));
    fence->state = MU_FENCE_DONE;
    ck_assert(has_standby(1) && !has_standby(0));
    state.wall_ms = record->current.until_ms;
    ck_assert(!has_standby(1));
    state.wall_ms--;
    record->drill.progress.is_fenced = record->drill.progress.is_applied = true;
    ck_assert(!has_standby(1));
}
END_TEST

/* The three nodes as they are, with 'd' in Corosync's list as well. */
static const struct mu_state_node *
node_added(void)
{
    struct mu_apply apply = apply_make();
    struct mu_body_node nodelist[] = {{1, "a"}, {2, "b"}, {3, "c"}, {4, "d"}};
    struct mu_body_view_member members[] = {
        {.node_id = 1}, {.node_id = 2}, {.node_id = 3}};
    uint32_t ring[] = {1, 2, 3};

    mu_apply_view(&apply, &(struct mu_body_view){.number = 2,
                                                 .epoch = 2,
                                                 .is_quorate = true,
                                                 .members = members,
                                                 .members_count = 3,
                                                 .ring_nodes = ring,
                                                 .ring_nodes_count = 3,
                                                 .nodelist = nodelist,
                                                 .nodelist_count = 4});
    ck_assert_uint_eq(state.nodes_count, 4);
    return mu_state_get_node(&state, 4);
}

START_TEST(a_node_that_is_added_is_waited_for_and_not_shot)
{
    ck_assert_int_eq(node_added()->state, MU_NODE_STATE_DOWN);
}
END_TEST

START_TEST(a_node_that_a_new_state_does_not_know_may_run_something)
{
    state.nodes_count = 0;
    ck_assert_int_eq(node_added()->state, MU_NODE_STATE_UNKNOWN);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("state");
    TCase *tcase = tcase_create("state");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, what_was_in_force_opens_with_its_faults);
    tcase_add_test(tcase, damped_attributes_count_together);
    tcase_add_test(tcase, encoding_and_decoding_again_gives_the_same_bytes);
    tcase_add_test(tcase, each_node_has_its_own_place_in_the_configuration);
    tcase_add_test(tcase, a_node_that_a_drill_has_fenced_is_in_standby_at_once);
    tcase_add_test(tcase, the_digest_covers_every_part);
    tcase_add_test(tcase, a_difference_is_taken_as_it_was_meant_or_not_at_all);
    tcase_add_test(tcase, a_changed_value_costs_its_resource);
    tcase_add_test(tcase, sec_a_damaged_snapshot_is_refused_or_harmless);
    tcase_add_test(tcase, an_unprobed_resource_is_not_started);
    tcase_add_test(tcase, a_resource_that_another_node_holds_is_not_started);
    tcase_add_test(tcase, a_failed_start_still_holds);
    tcase_add_test(tcase, an_anonymous_instance_may_run_beside_others);
    tcase_add_test(tcase, an_unclean_holder_blocks_until_it_is_down);
    tcase_add_test(tcase, no_more_are_promoted_than_may_be);
    tcase_add_test(tcase, a_clone_has_no_more_instances_than_it_may);
    tcase_add_test(tcase, nothing_is_promoted_beside_a_node_that_was_not_asked);
    tcase_add_test(tcase,
                   nothing_is_promoted_beside_a_node_that_nobody_has_looked_at);
    tcase_add_test(tcase, the_record_of_an_unclean_node_is_no_proof);
    tcase_add_test(tcase, the_record_of_a_returning_node_is_no_proof);
    tcase_add_test(tcase, nothing_starts_without_quorum);
    tcase_add_test(tcase, a_pending_node_starts_nothing);
    tcase_add_test(tcase, a_fencing_names_the_port_and_another_node);
    tcase_add_test(tcase, a_failed_device_gives_way_to_the_next);
    tcase_add_test(tcase, a_late_answer_is_ignored);
    tcase_add_test(tcase, a_dead_executor_is_replaced);
    tcase_add_test(tcase, a_banned_node_never_runs_the_device);
    tcase_add_test(tcase, a_level_is_off_before_it_is_on);
    tcase_add_test(tcase, a_node_lets_itself_in_everywhere);
    tcase_add_test(tcase, a_banned_node_is_let_in_by_another);
    tcase_add_test(tcase, every_node_gets_its_turn_at_a_device);
    tcase_add_test(tcase, a_start_that_waits_for_a_fencing_is_not_late);
    tcase_add_test(tcase, a_fencing_waits_for_its_turn_at_the_device);
    tcase_add_test(tcase, only_a_node_that_is_ended_is_given_a_delay);
    tcase_add_test(tcase, only_one_of_two_nodes_shoots_at_once);
    tcase_add_test(tcase, a_refused_action_holds_up_only_what_follows_it);
    tcase_add_loop_test(tcase, limits_count_what_runs, 0,
                        (int)(sizeof(limits) / sizeof(limits[0])));
    tcase_add_test(tcase, a_wrong_clock_does_not_date_a_result);
    tcase_add_loop_test(tcase, a_tick_counts_only_if_all_members_can_decode_it, 0, 2);
    tcase_add_test(
        tcase,
        a_cleanup_does_not_lose_what_still_runs_and_is_not_configured);
    tcase_add_test(tcase, a_move_that_was_lost_from_sight_may_have_arrived);
    tcase_add_test(tcase,
                   what_moved_while_it_was_removed_is_stopped_where_it_may_be);
    tcase_add_test(tcase, who_could_not_store_a_change_may_do_so_later);
    tcase_add_test(
        tcase,
        a_lock_holds_until_the_node_is_back_or_fails_or_a_person_says_so);
    tcase_add_test(
        tcase, a_picture_shows_the_same_state_to_the_same_version_only);
    tcase_add_test(tcase, a_node_that_is_added_is_waited_for_and_not_shot);
    tcase_add_test(tcase,
                   a_node_that_a_new_state_does_not_know_may_run_something);
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_NORMAL);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
