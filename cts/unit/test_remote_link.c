/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A core that is the only member of its cluster, against scripted remote nodes. */

#include <check.h>
#include <stdlib.h>

#include "base/text.h"
#include "base/vec.h"
#include "load/report.h"
#include "model/names.h"
#include "node/core.h"
#include "procedure/procedure_step.h"
#include "remote/link.h"
#include "remote/work.h"
#include "replica/body.h"
#include "replica/remotes.h"
#include "replica/state.h"

static struct mu_arena arena;
static struct mu_core *core;
static struct mu_instant now;
static MU_VEC(struct mu_event) events;

enum { PEERS_COUNT = MU_REMOTES_PAUSE_COUNT_MIN + 1 };

static struct peer {
    uint64_t id; /* The id of the open link, or 0. */
    uint64_t beats_count;
    uint64_t received_count;
    struct mu_link_beat grant; /* The newest. */
    const char *refusal;
    const char *probed_password;
    const char *started_password;
    const char *stopped_password;
    struct mu_exec_result probe_result; /* Replaces the usual one if it has an exit code. */
    struct mu_exec_result stop_result;
    uint64_t run_number;        /* Of the newest job run that it was given. */
    struct mu_span held_result; /* Of the start, with 'holds_start'. */
    uint32_t targets_count;     /* The resources that it is to measure. */
    unsigned opens_count;
    bool is_upgraded;
    bool holds_start;
    bool is_unresolved;
    bool is_silent;
    bool is_lease_expired;
    bool is_starved;       /* Its kernel accepts connections, but its daemon does not run. */
    bool has_unread_input; /* The transport has it, but delivers no frame. */
    bool ignores_monitors;
    bool claims_activity;
    bool is_cut_off;
    bool is_tried_after_pause;
    bool is_fenced;
    bool was_fenced_untried;
} peers[PEERS_COUNT];

/* The node that acts: "r1", except within an effect or a beat. */
static struct peer *peer;

static void
peer_send_bytes(struct mu_span bytes)
{
    *mu_vec_add(&arena, &events) = (struct mu_event){
        .type = MU_EVENT_LINK, .link = {.id = peer->id, .change = MU_LINK_FRAME, .bytes = bytes}};
}

static void
peer_send(struct mu_link_frame frame)
{
    peer_send_bytes(mu_link_frame_encode(&arena, &frame));
}

static void
peer_run(const struct mu_link_frame *frame)
{
    const struct mu_exec_request *request = &frame->run.request;
    const char *password = mu_pair_find(request->params, request->params_count, "password");
    bool is_probe = strcmp(request->op.name, "monitor") == 0 && request->op.interval_ms == 0;
    struct mu_link_frame done = {
        .type = MU_LINK_DONE,
        .number = frame->number,
        .done = {.params = request->params, .params_count = request->params_count}};

    if (is_probe) {
        peer->probed_password = password;
        done.done.result.rc = peer->claims_activity                      ? MU_RC_OK
                              : password && mu_names_is_hidden(password) ? MU_RC_NOT_CONFIGURED
                                                                         : MU_RC_NOT_RUNNING;
        done.done.result = peer->probe_result.rc != 0 ? peer->probe_result : done.done.result;
    } else if (strcmp(request->op.name, "stop") == 0) {
        done.done.result = peer->stop_result;
        peer->stopped_password = password;
    } else if (strcmp(request->op.name, "start") == 0) {
        peer->started_password = password;
        if (peer->holds_start) {
            peer->held_result = mu_link_frame_encode(&arena, &done);
            return;
        }
    }
    if (frame->run.sequence != 0 || !peer->ignores_monitors) {
        peer_send(done);
    }
}

static void
peer_send_work(struct mu_work work)
{
    peer_send(
        (struct mu_link_frame){.type = MU_LINK_JOB, .payload = mu_work_encode(&work, &arena)});
}

static void
peer_work(struct mu_span payload)
{
    static const struct mu_load load = {
        .cpu_capacity_milli = 4000, .memory_total_mib = 1000, .memory_available_mib = 1000};
    struct mu_work work;

    ck_assert(mu_work_decode(payload, &arena, &work));
    if (work.type == MU_WORK_MEASURE) {
        peer->targets_count = work.measure.targets.count;
        peer_send_work(
            (struct mu_work){.type = MU_WORK_LOAD, .bytes = mu_load_encode(&load, &arena)});
    } else if (work.type == MU_WORK_BEGIN) {
        peer->run_number = work.order.number;
    }
}

static void
peer_receive(struct mu_span bytes)
{
    struct mu_link_frame frame;

    ck_assert(mu_link_frame_decode(&arena, bytes, &frame));
    if (frame.type == MU_LINK_TAKE && peer->refusal) {
        peer_send((struct mu_link_frame){.type = MU_LINK_REFUSED, .text = peer->refusal});
    } else if (frame.type == MU_LINK_TAKE) {
        peer_send(
            (struct mu_link_frame){.type = MU_LINK_WELCOME,
                                   .welcome = {.version = peer->is_upgraded ? MU_LINK_VERSION : 1,
                                               .boot_id = "b",
                                               .incarnation = 7,
                                               .processors = 1}});
    } else if (frame.type == MU_LINK_BEAT) {
        peer->received_count++;
        peer->grant = frame.beat;
    } else if (frame.type == MU_LINK_DO) {
        peer_run(&frame);
    } else if (frame.type == MU_LINK_JOB) {
        peer_work(frame.payload);
    }
}

static bool
is_paused(void)
{
    return mu_remotes_count_unreachable(mu_core_get_state(core)).is_paused;
}

/* Takes "r1" or "r1.example". */
static struct peer *
peer_find(const char *name)
{
    ck_assert(name[0] == 'r' && name[1] >= '1' && name[1] < '1' + PEERS_COUNT);
    return &peers[name[1] - '1'];
}

static void
link_perform(const struct mu_effect *effect)
{
    if (effect->type == MU_EFFECT_LINK_OPEN) {
        peer = peer_find(effect->link.address);
        ck_assert_str_eq(effect->link.address + 2, ".example");
        peer->id = effect->link.id;
        peer->opens_count++;
        peer->received_count = 0;
        peer->is_tried_after_pause = !is_paused();
        if (peer->is_starved) {
            *mu_vec_add(&arena, &events) = (struct mu_event){
                .type = MU_EVENT_LINK, .link = {.id = peer->id, .change = MU_LINK_ACCEPTED}};
        } else if (!peer->is_cut_off) {
            *mu_vec_add(&arena, &events) = (struct mu_event){
                .type = MU_EVENT_LINK,
                .link = {.id = peer->id,
                         .change = peer->is_unresolved ? MU_LINK_CLOSED : MU_LINK_OPENED,
                         .fault = MU_LINK_FAULT_UNRESOLVED,
                         .cluster = "alpha"}};
        }
    }
    for (peer = peers; peer < peers + PEERS_COUNT; peer++) {
        if (peer->id == effect->link.id && effect->type == MU_EFFECT_LINK_CLOSE) {
            peer->id = 0;
        } else if (peer->id == effect->link.id && effect->type == MU_EFFECT_LINK_EXPIRE &&
                   !peer->has_unread_input) {
            *mu_vec_add(&arena, &events) = (struct mu_event){
                .type = MU_EVENT_LINK,
                .link = {.id = peer->id, .change = MU_LINK_CLOSED, .fault = MU_LINK_FAULT_QUIET}};
            peer->id = 0;
        } else if (peer->id == effect->link.id && effect->type == MU_EFFECT_LINK_SEND &&
                   !peer->is_lease_expired && !peer->is_cut_off) {
            peer_receive(effect->link.bytes);
        }
    }
    peer = peers;
}

static void
effect_perform(const struct mu_effect *effect)
{
    if (effect->type == MU_EFFECT_PERSIST) {
        *mu_vec_add(&arena, &events) = (struct mu_event){
            .type = MU_EVENT_STORED, .stored.persist_id = effect->persist.persist_id};
    } else if (effect->type == MU_EFFECT_SEND) {
        struct mu_span bytes = effect->send.bytes;

        bytes.data = mu_arena_copy(&arena, bytes.data, bytes.size);
        *mu_vec_add(&arena, &events) = (struct mu_event){
            .type = MU_EVENT_MESSAGE, .message = {.node_id = 1, .pid = 100, .bytes = bytes}};
    } else if (effect->type == MU_EFFECT_EXEC) {
        ck_assert(strncmp(effect->exec.op.resource, "db", 2) == 0);
        *mu_vec_add(&arena, &events) = (struct mu_event){
            .type = MU_EVENT_OP_RESULT,
            .op_result = {.exec_id = effect->exec.exec_id, .rc = MU_RC_NOT_RUNNING}};
    } else if (effect->type == MU_EFFECT_LINK_OPEN || effect->type == MU_EFFECT_LINK_CLOSE ||
               effect->type == MU_EFFECT_LINK_SEND || effect->type == MU_EFFECT_LINK_EXPIRE) {
        link_perform(effect);
    } else if (effect->type == MU_EFFECT_TRACE && effect->trace.kind == MU_LOG_FENCING_REQUESTED) {
        struct peer *target = peer_find(effect->trace.node);

        target->is_fenced = true;
        target->was_fenced_untried |= !target->is_tried_after_pause;
    }
}

static void
drain(void)
{
    for (size_t next = 0; next < events.count; next++) {
        struct mu_event event = events.items[next];
        struct mu_effects effects;

        event.now = now;
        event.wall_ms = now.ms;
        mu_core_step(core, &event, &effects);
        for (uint32_t i = 0; i < effects.count; i++) {
            effect_perform(&effects.items[i]);
        }
    }
    events.count = 0;
}

static void
step(struct mu_event event)
{
    *mu_vec_add(&arena, &events) = event;
    drain();
}

static void
pass(int64_t duration_ms)
{
    for (int64_t end_ms = now.ms + duration_ms; now.ms < end_ms;) {
        now.ms += 100;
        for (peer = peers; now.ms % 1000 == 500 && peer < peers + PEERS_COUNT; peer++) {
            if (peer->id != 0 && !peer->is_silent && !peer->is_cut_off) {
                peer_send((struct mu_link_frame){.type = MU_LINK_BEAT,
                                                 .beat = {.number = ++peer->beats_count,
                                                          .received_count = peer->received_count}});
            }
        }
        peer = peers;
        if (mu_instant_is_due(mu_core_deadline(core), now)) {
            mu_vec_add(&arena, &events)->type = MU_EVENT_TIMER;
        }
        drain();
    }
}

static void
xml_apply(const char *xml)
{
    step((struct mu_event){
        .type = MU_EVENT_REQUEST,
        .request = {.type = MU_REQUEST_CONFIG,
                    .client = 1,
                    .request = (uint64_t)now.ms,
                    .user = "root",
                    .xml = {.data = (const unsigned char *)xml, .size = strlen(xml)}}});
    pass(2000);
}

/* The resource "db" may run only on the remote node, and there with 'score'. */
static void
configure(const char *property, const char *score)
{
    const char *xml = mu_text_make(
        &arena,
        "<configuration><crm_config><cluster_property_set id='o'><nvpair id='f' %s/>"
        "</cluster_property_set></crm_config><nodes><node id='1' uname='n1'/></nodes><resources>"
        "<primitive id='r1' class='ocf' provider='pacemaker' type='remote'>"
        "<instance_attributes id='i'><nvpair id='s' name='server' value='r1.example'/>"
        "</instance_attributes></primitive>"
        "<primitive id='db' class='ocf' provider='heartbeat' type='Dummy'>"
        "<instance_attributes id='j'><nvpair id='p' name='password' value='hunter2'/>"
        "</instance_attributes><operations><op id='m' name='monitor' interval='5s' timeout='5s'/>"
        "</operations></primitive></resources><constraints>"
        "<rsc_location id='a' rsc='db' node='n1' score='-INFINITY'/>"
        "<rsc_location id='b' rsc='db' node='r1' score='%s'/></constraints></configuration>",
        property ? property : "name='stonith-enabled' value='false'", score);

    xml_apply(xml);
}

static const struct mu_state_node *
row(void)
{
    return mu_state_find_node_by_name(mu_core_get_state(core), "r1");
}

static void
failure_await(const char *text, int64_t within_ms)
{
    for (int64_t end_ms = now.ms + within_ms; !*row()->remote.failure && now.ms < end_ms;) {
        pass(100);
    }
    ck_assert_msg(strstr(row()->remote.failure, text), "failure: %s", row()->remote.failure);
    ck_assert_uint_eq(row()->executor_id, 0);
}

static void
setup(void)
{
    static const struct mu_node_id_name node = {.id = 1, .name = "n1"};
    static const struct mu_group_member member = {.node_id = 1, .pid = 100};
    const struct mu_ring_id ring = {.node = 1, .seq = 4};

    mu_arena_init(&arena, 1 << 28);
    memset(&events, 0, sizeof(events));
    memset(peers, 0, sizeof(peers));
    peer = peers;
    core = mu_core_new();
    now.ms = 1000;
    step((struct mu_event){.type = MU_EVENT_BOOT,
                           .boot = {.node_id = 1,
                                    .boot_id = "b",
                                    .incarnation = 5,
                                    .nodelist = &node,
                                    .nodelist_count = 1}});
    step((struct mu_event){.type = MU_EVENT_RING,
                           .ring = {.ring = ring,
                                    .ring_nodes = &node.id,
                                    .ring_nodes_count = 1,
                                    .members = &member,
                                    .members_count = 1}});
    step((struct mu_event){.type = MU_EVENT_QUORUM, .quorum = {.ring = ring, .is_quorate = true}});
    pass(5000);
}

static void
teardown(void)
{
    mu_core_free(core);
    mu_arena_done(&arena);
}

START_TEST(secrets_go_only_where_the_resource_may_run)
{
    peer->claims_activity = _i == 1;
    configure(NULL, "-INFINITY");
    ck_assert_str_eq(peer->probed_password, MU_NAMES_HIDDEN);
    ck_assert_pstr_eq(peer->stopped_password, _i == 1 ? MU_NAMES_HIDDEN : NULL);
    configure(NULL, "100");
    pass(5000);
    ck_assert_pstr_eq(peer->started_password, "hunter2");
}
END_TEST

START_TEST(only_the_links_of_configured_addresses_are_published)
{
    peer->is_upgraded = _i;
    xml_apply("<configuration><crm_config><cluster_property_set id='o'>"
              "<nvpair id='f' name='stonith-enabled' value='false'/></cluster_property_set>"
              "</crm_config><nodes><node id='1' uname='n1'/></nodes><resources>"
              "<primitive id='r1' class='ocf' provider='pacemaker' type='remote'>"
              "<instance_attributes id='i'><nvpair id='s' name='server' value='r1.example'/>"
              "</instance_attributes></primitive>"
              "<primitive id='db-ip' class='ocf' provider='muster' type='ip'>"
              "<instance_attributes id='j'><nvpair id='p' name='ip' value='192.0.2.1'/>"
              "</instance_attributes></primitive></resources><constraints/></configuration>");
    pass(3000);
    if (peer->is_upgraded) {
        peer_send_work((struct mu_work){.type = MU_WORK_CARRIERS, .text = "down eth1 other db-ip"});
    }
    pass(100);
    ck_assert_pstr_eq(mu_state_get_attribute(row(), "#links"),
                      _i ? "down eth1 db-ip" : "unmonitored");
}
END_TEST

START_TEST(a_resource_that_starts_slowly_is_measured)
{
    peer->holds_start = true;
    configure(NULL, "100");
    pass(5000);
    ck_assert_uint_eq(peer->targets_count, 0);
    peer_send_bytes(peer->held_result);
    pass(3000);
    ck_assert_uint_eq(peer->targets_count, 1);
}
END_TEST

static const struct mu_state_history *
failure_find(void)
{
    return mu_state_find_history(mu_core_get_state(core),
                                 &(struct mu_state_history){.node_id = row()->id,
                                                            .op.resource = "db",
                                                            .slot = MU_SLOT_FAILURE});
}

static void
request_send(struct mu_request request)
{
    request.client = 1;
    request.request = (uint64_t)now.ms;
    request.user = "root";
    step((struct mu_event){.type = MU_EVENT_REQUEST, .request = request});
    pass(100);
}

START_TEST(a_stop_that_fails_without_secrets_has_a_way_out)
{
    bool is_stopped_by_hand = _i == 1;

    peer->claims_activity = true;
    peer->stop_result.rc = MU_RC_NOT_CONFIGURED;
    configure(NULL, "-INFINITY");
    /* "Not configured" would keep the resource off every node. */
    ck_assert_int_eq(failure_find()->rc, MU_RC_INVALID_PARAM);
    ck_assert_ptr_nonnull(strstr(failure_find()->exit_reason, "stop it there by hand"));
    peer->claims_activity = !is_stopped_by_hand;
    if (!is_stopped_by_hand) {
        configure(NULL, "100");
    }
    request_send((struct mu_request){.type = MU_REQUEST_CLEANUP, .resource = "db"});
    pass(2000);
    ck_assert_str_eq(peer->probed_password, is_stopped_by_hand ? MU_NAMES_HIDDEN : "hunter2");
    /* A probe that finds the resource active is kept in the same slot. */
    ck_assert(!failure_find() || failure_find()->rc == MU_RC_OK);
}
END_TEST

START_TEST(an_exit_reason_is_recorded_without_control_characters)
{
    peer->probe_result = (struct mu_exec_result){
        .rc = 1, .exit_reason = mu_text_make(&arena, "\033[2J\xff\n%0900d", 0)};
    configure(NULL, "100");
    ck_assert_ptr_null(strpbrk(failure_find()->exit_reason, "\033\xff\n"));
    ck_assert_uint_lt(strlen(failure_find()->exit_reason), MU_REASON_SIZE_MAX);
}
END_TEST

START_TEST(only_the_present_executor_passes_on_a_change)
{
    struct mu_request request = {
        .type = MU_REQUEST_ATTRIBUTE, .node = "r1", .name = "score", .value = "new"};

    configure(NULL, "100");
    request.remote_id = row()->id;
    request_send(request);
    ck_assert_pstr_eq(mu_state_get_attribute(row(), "score"), "new");
    peer->is_cut_off = true;
    failure_await("no answer", 4000);
    request.value = "stale";
    request_send(request);
    pass(4000);
    ck_assert_pstr_eq(mu_state_get_attribute(row(), "score"), "new");
}
END_TEST

START_TEST(a_failing_name_service_is_no_silence_of_the_node)
{
    configure(NULL, "100");
    peer->is_unresolved = true;
    step((struct mu_event){
        .type = MU_EVENT_LINK,
        .link = {.id = peer->id, .change = MU_LINK_CLOSED, .fault = MU_LINK_FAULT_HANGUP}});
    pass(6000);
    ck_assert_uint_gt(peer->opens_count, 3);
    ck_assert_int_eq(row()->state, MU_NODE_STATE_LOST_GRACE);
}
END_TEST

START_TEST(a_violation_closes_the_link_and_the_node_is_connected_again)
{
    static const char *const TEXTS[] = {
        "not given",           "unexpected or invalid WELCOME", "decoded", "floods", "invalid JOB",
        "invalid load report", "a query that it was not sent"};
    static const struct mu_span GARBAGE = {.data = (const unsigned char *)"\xff\xff", .size = 2};

    configure(NULL, "100");
    if (_i == 0) {
        peer_send((struct mu_link_frame){.type = MU_LINK_DONE, .number = 12345});
    } else if (_i == 1) {
        peer_send((struct mu_link_frame){.type = MU_LINK_WELCOME,
                                         .welcome = {.boot_id = "c", .incarnation = 8}});
    } else if (_i == 2) {
        peer_send_bytes(GARBAGE);
    } else if (_i == 4) {
        peer_send((struct mu_link_frame){.type = MU_LINK_JOB, .payload = GARBAGE});
    } else if (_i > 4) {
        peer_send_work(
            (struct mu_work){.type = _i == 5 ? MU_WORK_LOAD : MU_WORK_REPLY, .bytes = GARBAGE});
    }
    for (int i = 0; _i == 3 && i < 6000; i++) {
        peer_send((struct mu_link_frame){.type = MU_LINK_NEWS, .text = "none"});
    }
    failure_await(TEXTS[_i], 1000);
    ck_assert_int_eq(row()->remote.cause, MU_LINK_CAUSE_MISBEHAVED);
    pass(10000);
    ck_assert_int_eq(row()->state, MU_NODE_STATE_ACTIVE);
    ck_assert_uint_eq(peer->opens_count, 2);
}
END_TEST

START_TEST(a_node_that_neglects_its_link_loses_it)
{
    static const char *const TEXTS[] = {"no answer within 3 s", "stopped reading",
                                        "does not answer monitors"};
    static const int64_t WITHIN_MS[] = {3100, 20000, 75000};

    configure(NULL, "100");
    pass(100000);
    ck_assert_uint_eq(peer->opens_count, 1);
    peer->is_silent = _i == 0;
    peer->is_lease_expired = _i <= 1;
    peer->ignores_monitors = _i == 2;
    failure_await(TEXTS[_i], WITHIN_MS[_i]);
}
END_TEST

START_TEST(a_pause_of_the_member_is_no_silence_of_the_node)
{
    configure(NULL, "100");
    now.ms += 3000;
    step((struct mu_event){.type = MU_EVENT_TIMER});
    pass(10000);
    ck_assert_uint_eq(peer->opens_count, 1);
}
END_TEST

START_TEST(a_backlog_of_the_member_is_no_silence_of_the_node)
{
    configure(NULL, "100");
    peer->is_silent = peer->is_lease_expired = peer->has_unread_input = true;
    pass(8000);
    peer->is_silent = peer->is_lease_expired = peer->has_unread_input = false;
    pass(10000);
    ck_assert_uint_eq(peer->opens_count, 1);

    /* Input that never becomes a frame does not keep the link. */
    peer->is_silent = peer->is_lease_expired = peer->has_unread_input = true;
    failure_await("no answer within", 13100);
}
END_TEST

START_TEST(a_refusal_is_recorded_without_control_characters)
{
    peer->refusal = "no\033[2J; do this";
    configure(NULL, "100");
    failure_await("; do this", 0);
    ck_assert_ptr_null(strchr(row()->remote.failure, '\033'));
}
END_TEST

START_TEST(no_work_starts_before_the_node_is_armed)
{
    configure("name='self-fencing' value='true'", "100");
    pass(5000);
    ck_assert_int_gt(peer->grant.terms.lease_ms, 0);
    ck_assert_uint_gt(peer->grant.number, 0);
    ck_assert_ptr_null(peer->started_password);
    peer->is_silent = true;
    peer_send((struct mu_link_frame){.type = MU_LINK_BEAT,
                                     .beat = {.number = ++peer->beats_count,
                                              .terms = peer->grant.terms,
                                              .received_count = peer->received_count}});
    pass(1000);
    ck_assert_int_gt(row()->remote.watchdog_ms, 0);
    ck_assert_pstr_eq(peer->started_password, "hunter2");
    ck_assert(!peer->grant.is_empty);
}
END_TEST

/* All nodes run an instance of "db". */
static void
configure_all(const char *operations)
{
    const char *connections = "";

    for (int i = 1; i <= PEERS_COUNT; i++) {
        connections = mu_text_make(
            &arena,
            "%s<primitive id='r%d' class='ocf' provider='pacemaker' type='remote'>"
            "<instance_attributes id='i%d'><nvpair id='s%d' name='server' value='r%d.example'/>"
            "</instance_attributes><operations>%s</operations></primitive>",
            connections, i, i, i, i, i == 1 ? operations : "");
    }
    xml_apply(mu_text_make(
        &arena,
        "<configuration><crm_config><cluster_property_set id='o'>"
        "<nvpair id='f' name='have-watchdog' value='true'/></cluster_property_set></crm_config>"
        "<nodes><node id='1' uname='n1'/></nodes><resources>%s"
        "<clone id='dbs'><primitive id='db' class='ocf' provider='heartbeat' type='Dummy'>"
        "<instance_attributes id='j'><nvpair id='p' name='password' value='hunter2'/>"
        "</instance_attributes></primitive></clone></resources><constraints>"
        "<rsc_location id='a' rsc='dbs' node='n1' score='-INFINITY'/>"
        "</constraints></configuration>",
        connections));
}

static struct mu_span
spec_make(void)
{
    const char *words[] = {"true"};
    struct mu_writer writer;

    mu_writer_init(&writer, &arena);
    mu_job_spec_visit(&(struct mu_archive){.writer = &writer, .arena = &arena},
                      &(struct mu_job_spec){.words = words, .words_count = 1});
    return mu_writer_get(&writer);
}

START_TEST(a_node_cannot_end_the_job_run_of_another)
{
    const struct mu_jobs *jobs = &mu_core_get_state(core)->jobs;
    const struct mu_job_entry entry = {.type = MU_JOB_ENTRY_SUBMIT,
                                       .user = "ann",
                                       .text = "",
                                       .job = {.name = "night",
                                               .user = "ann",
                                               .queue = "",
                                               .node = "r2",
                                               .resource = "",
                                               .series = "",
                                               .parts = 1,
                                               .spec = spec_make()}};
    struct mu_work end = {.type = MU_WORK_END};

    configure_all("");
    step((struct mu_event){.type = MU_EVENT_JOB,
                           .job = {.client = 1, .request = 1, .entry = &entry}});
    pass(3000);
    end.number = peers[1].run_number;
    ck_assert_uint_ne(end.number, 0);
    peer_send_work(end);
    failure_await("has reported on a job run that it was not given; check", 1000);
    pass(2000);
    ck_assert_ptr_nonnull(mu_job_table_find_run(jobs, end.number));
    peer = &peers[1];
    peer_send_work(end);
    pass(2000);
    ck_assert_ptr_null(mu_job_table_find_run(jobs, end.number));
    ck_assert_uint_eq(peers[1].opens_count, 1);
}
END_TEST

/* How long a node may be away, and after how long it is fenced. */
static const struct {
    const char *operations;
    bool is_starved;
    int64_t tolerated_ms;
    int64_t fenced_ms;
} absences[] = {
    {"", false, 2000, 7000},
    {"", true, 12000, 17000},
    {"<op id='c' name='monitor' interval='60s'/>", false, 2000, 7000},
    {"<op id='c' name='monitor' interval='60s' timeout='45s' enabled='false'/>", false, 2000, 7000},
    {"<op id='c' name='monitor' interval='60s' timeout='45s'/>", false, 43000, 53000},
    {"<op id='c' name='monitor' interval='60s' timeout='45s'/>", true, 43000, 56000},
};

START_TEST(a_node_is_fenced_only_after_its_time)
{
    configure_all(absences[_i].operations);
    peer->is_starved = absences[_i].is_starved;
    peer->is_cut_off = true;
    pass(absences[_i].tolerated_ms);
    peer->is_starved = peer->is_cut_off = false;
    if (row()->executor_id == 0 && peer->id != 0) {
        step((struct mu_event){.type = MU_EVENT_LINK,
                               .link = {.id = peer->id, .change = MU_LINK_OPENED, .cluster = "a"}});
    }
    pass(30000);
    ck_assert(!peer->is_fenced);
    ck_assert_int_eq(row()->state, MU_NODE_STATE_ACTIVE);
    ck_assert_ptr_null(peer->stopped_password);

    peer->is_starved = absences[_i].is_starved;
    peer->is_cut_off = true;
    pass(absences[_i].fenced_ms);
    ck_assert(peer->is_fenced);
}
END_TEST

/* The network fails. */
static void
pause_begin(void)
{
    configure_all("");
    for (int i = 0; i < PEERS_COUNT; i++) {
        ck_assert_ptr_nonnull(peers[i].started_password);
        peers[i].is_cut_off = true;
    }
    pass(60000);
    ck_assert(is_paused());
    for (int i = 0; i < PEERS_COUNT; i++) {
        ck_assert(!peers[i].is_fenced);
    }
}

START_TEST(after_a_pause_each_node_is_tried_again_before_it_is_fenced)
{
    /* Two nodes end the pause. The others are dead, or return when it has ended. */
    bool do_others_return = _i == 1;

    pause_begin();
    peers[0].is_cut_off = peers[1].is_cut_off = false;
    for (int64_t end_ms = now.ms + 30000; is_paused() && now.ms < end_ms;) {
        pass(100);
    }
    ck_assert(!is_paused());
    for (int i = 2; i < PEERS_COUNT; i++) {
        peers[i].is_cut_off = !do_others_return;
        peers[i].id = 0; /* An attempt that has started is not answered. */
    }
    pass(30000);
    for (int i = 0; i < PEERS_COUNT; i++) {
        ck_assert_int_eq(peers[i].is_fenced, peers[i].is_cut_off);
        ck_assert(!peers[i].was_fenced_untried);
        ck_assert_ptr_null(peers[i].stopped_password);
    }
}
END_TEST

START_TEST(a_release_fences_the_unreachable_nodes)
{
    pause_begin();
    step((struct mu_event){.type = MU_EVENT_REQUEST,
                           .request = {.type = MU_REQUEST_FENCE_RELEASE,
                                       .client = 1,
                                       .request = (uint64_t)now.ms,
                                       .user = "root"}});
    pass(1000);
    ck_assert(!is_paused());
    for (int i = 0; i < PEERS_COUNT; i++) {
        ck_assert(peers[i].is_fenced);
    }
}
END_TEST

/* Does the work of the daemon's adapter until the node has its command. */
static void
update_advance(void)
{
    const struct mu_state *state = mu_core_get_state(core);

    for (uint64_t request = 2; peer->run_number == 0; request++) {
        const struct mu_procedure_input input = {
            .state = state,
            .snapshot = mu_state_make_snapshot(state, 1, state->wall_ms, &arena),
            .is_idle = true,
            .is_coordinator = true};
        const struct mu_job_entry entry = mu_procedure_step(&arena, &input).entry;

        ck_assert_msg(request < 20, "%s", mu_update_describe(&state->jobs.update, &arena));
        if (entry.update.size > 0) {
            step((struct mu_event){.type = MU_EVENT_JOB,
                                   .job = {.client = 1, .request = request, .entry = &entry}});
        }
        pass(1000);
    }
}

START_TEST(a_connection_stops_while_the_command_of_an_update_runs)
{
    struct mu_update update = {.id = 1,
                               .options = {.command = spec_make(),
                                           .batch_size = 1,
                                           .drain_timeout_ms = 600000,
                                           .command_timeout_ms = 600000,
                                           .reboot_timeout_ms = 600000,
                                           .wait_timeout_ms = 600000},
                               .nodes = &(struct mu_update_node){.name = "r1"},
                               .nodes_count = 1};
    const struct mu_job_entry entry = {.type = MU_JOB_ENTRY_UPDATE,
                                       .action = MU_UPDATE_START,
                                       .user = "root",
                                       .update = mu_body_encode(&arena, mu_update_visit, &update)};

    configure(NULL, "-INFINITY");
    step((struct mu_event){.type = MU_EVENT_JOB,
                           .job = {.client = 1, .request = 1, .entry = &entry}});
    update_advance();
    configure("name='stonith-enabled' value='false'/>"
              "<nvpair id='g' name='stop-all-resources' value='true'",
              "-INFINITY");
    ck_assert_uint_eq(peer->id, 0);
    ck_assert_ptr_nonnull(mu_job_table_find_run(&mu_core_get_state(core)->jobs, peer->run_number));
}
END_TEST

/* "db" is to be promoted on "r1". On the other nodes, 'count' more resources are probed. */
static void
configure_promotable(unsigned count)
{
    struct mu_text_buffer xml;

    mu_text_buffer_init(&xml, &arena);
    mu_text_buffer_add(&xml, "<configuration><crm_config><cluster_property_set id='o'>"
                             "<nvpair id='f' name='have-watchdog' value='true'/>"
                             "<nvpair id='g' name='symmetric-cluster' value='false'/>"
                             "</cluster_property_set></crm_config><nodes/><resources>"
                             "<clone id='dbs'><meta_attributes id='m'>"
                             "<nvpair id='p' name='promotable' value='true'/></meta_attributes>"
                             "<primitive id='db' class='ocf' provider='a' type='b'/></clone>");
    for (unsigned i = 1; i <= PEERS_COUNT; i++) {
        mu_text_buffer_add(&xml,
                           "<primitive id='r%u' class='ocf' provider='pacemaker' type='remote'>"
                           "<instance_attributes id='i%u'><nvpair id='s%u' name='server' "
                           "value='r%u.example'/></instance_attributes></primitive>",
                           i, i, i, i);
    }
    for (unsigned i = 0; i < count; i++) {
        mu_text_buffer_add(&xml, "<primitive id='db%u' class='ocf' provider='a' type='b'/>", i);
    }
    mu_text_buffer_add(&xml,
                       "</resources><constraints>"
                       "<rsc_location id='a' rsc-pattern='^r' node='n1' score='0'/>"
                       "<rsc_location id='d' rsc-pattern='^db[0-9]' node='r1' score='-INFINITY' "
                       "resource-discovery='never'/>"
                       "<rsc_location id='b' rsc='dbs' node='r1' score='0'/>"
                       "<rsc_location id='c' rsc='dbs' role='Promoted' node='r1' score='100'/>"
                       "</constraints></configuration>");
    xml_apply(xml.data);
}

/* The promotion is held, because "r2" cannot be probed. */
START_TEST(probes_cost_no_plans_while_an_action_is_held)
{
    const struct mu_state *state = mu_core_get_state(core);

    peers[1].is_cut_off = true;
    configure_promotable(100);
    ck_assert_uint_gt(state->held_count, 0);
    ck_assert_ptr_nonnull(
        mu_state_find_history(state, &(struct mu_state_history){.node_id = mu_state_remote_id("r3"),
                                                                .op.resource = "db99"}));
    ck_assert_uint_lt(state->plan_number, 20);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("remote_link");
    TCase *tcase = tcase_create("remote_link");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_set_timeout(tcase, 300);
    tcase_add_loop_test(tcase, secrets_go_only_where_the_resource_may_run, 0, 2);
    tcase_add_loop_test(tcase, a_violation_closes_the_link_and_the_node_is_connected_again, 0, 7);
    tcase_add_loop_test(tcase, a_stop_that_fails_without_secrets_has_a_way_out, 0, 2);
    tcase_add_loop_test(tcase, only_the_links_of_configured_addresses_are_published, 0, 2);
    tcase_add_test(tcase, a_resource_that_starts_slowly_is_measured);
    tcase_add_test(tcase, an_exit_reason_is_recorded_without_control_characters);
    tcase_add_test(tcase, only_the_present_executor_passes_on_a_change);
    tcase_add_test(tcase, a_failing_name_service_is_no_silence_of_the_node);
    tcase_add_test(tcase, a_node_cannot_end_the_job_run_of_another);
    tcase_add_loop_test(tcase, a_node_that_neglects_its_link_loses_it, 0, 3);
    tcase_add_test(tcase, a_pause_of_the_member_is_no_silence_of_the_node);
    tcase_add_test(tcase, a_backlog_of_the_member_is_no_silence_of_the_node);
    tcase_add_test(tcase, a_refusal_is_recorded_without_control_characters);
    tcase_add_test(tcase, no_work_starts_before_the_node_is_armed);
    tcase_add_loop_test(tcase, after_a_pause_each_node_is_tried_again_before_it_is_fenced, 0, 2);
    tcase_add_loop_test(tcase, a_node_is_fenced_only_after_its_time, 0,
                        sizeof(absences) / sizeof(absences[0]));
    tcase_add_test(tcase, a_release_fences_the_unreachable_nodes);
    tcase_add_test(tcase, a_connection_stops_while_the_command_of_an_update_runs);
    tcase_add_test(tcase, probes_cost_no_plans_while_an_action_is_held);
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
