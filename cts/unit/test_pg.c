/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The formats of the PostgreSQL agent, how it evaluates standbys, and the rules of its policy whose
 * harm is too rare for the simulator in cts/pg. pg_mutants.py there names these cases. */

#include <check.h>
#include <stdlib.h>

#include "agents/pg/core/backlog.h"
#include "agents/pg/core/peers.h"
#include "agents/pg/core/quorum.h"
#include "agents/pg/core/request.h"
#include "agents/pg/core/summary.h"
#include "agents/pg/core/syntax.h"
#include "agents/pg/core/turn.h"

static struct mu_arena arena;
static struct mu_pg_names names;
static struct mu_pg_facts node;

static void
setup(void)
{
    mu_arena_init(&arena, 1 << 20);
    names.count = 0;
}

static void
teardown(void)
{
    mu_arena_done(&arena);
}

START_TEST(stored_state_keeps_its_format)
{
    static const char text[] = "primary=b holders=a,b members=a,b,c term=7 serial=9 "
                               "system=17724933165395120174 timeline=3 lossy-term=2 copy-term=4 "
                               "async=1 doubtful=1 replicated=1 data=rewound data-term=6 floor=5 "
                               "mark=8 writable=1 own-commits=1";
    struct mu_pg_local local;

    mu_pg_decode(&arena, &names, MU_PG_LOCAL, mu_text_make(&arena, "new=x %s\n", text), &local);
    ck_assert_uint_eq(local.stored.holders, 3);
    ck_assert_int_eq(local.data, MU_PG_REWOUND);
    ck_assert_str_eq(mu_pg_encode(&arena, &names, MU_PG_LOCAL, &local), text);
    mu_pg_decode(&arena, &names, MU_PG_LOCAL, "term=7 data=other", &local);
    ck_assert_uint_eq(local.stored.term, 0);
}
END_TEST

START_TEST(a_new_standby_comes_first_and_all_are_awaited)
{
    struct mu_pg_standbys list;

    ck_assert(mu_pg_syntax_parse_standbys(&arena, &names, "FIRST 1 (\"a\")", &list));
    ck_assert_str_eq(mu_pg_syntax_format_standbys(
                         &arena, &names, &list, list.nodes | mu_pg_names_add(&names, "b-1"), false),
                     "FIRST 2 (\"b-1\", \"a\")");
    ck_assert(!mu_pg_syntax_parse_standbys(&arena, &names, "FIRST 1 (\"a\", \"b\")", &list));
    ck_assert(!mu_pg_syntax_parse_standbys(&arena, &names, "*", &list));
    ck_assert_uint_eq(list.nodes, 0);
}
END_TEST

START_TEST(other_settings_stay)
{
    static const char file[] = "# port = 1\r\n PORT='2'\r\nports = 3\nport = '4'";

    ck_assert_str_eq(mu_pg_syntax_get_setting(&arena, file, "port"), "4");
    ck_assert_str_eq(mu_pg_syntax_set_setting(&arena, file, "port", "it's"),
                     "# port = 1\r\nports = 3\nport = 'it\\'s'\n");
}
END_TEST

START_TEST(a_timeline_ends_at_the_earliest_later_fork)
{
    static const char history[] = "1\t0/A0\treason\n\n# note\n3\t2/F0\treason\n\n4\t2/E0\treason\n";

    ck_assert_uint_eq(mu_pg_syntax_find_fork(history, 1), 0xA0);
    ck_assert_uint_eq(mu_pg_syntax_find_fork(history, 2), 0);
    ck_assert_uint_eq(mu_pg_syntax_find_fork(history, 3), 0x2000000E0);
}
END_TEST

START_TEST(similar_nodes_have_different_slots)
{
    ck_assert_str_eq(mu_pg_syntax_make_slot(&arena, "db_1", 7), "muster_db_1_7");
    ck_assert_str_ne(mu_pg_syntax_make_slot(&arena, "db-1", 7),
                     mu_pg_syntax_make_slot(&arena, "db.1", 7));
}
END_TEST

START_TEST(standbys_are_evaluated_by_progress_lag_and_slot)
{
    static struct mu_pg_peer peers[MU_PG_NODES_MAX] = {
        [1] = {.is_connected = true, .is_streaming = true, .flushed = 90, .retained = 50}};
    static struct mu_pg_facts facts = {.self = 1,
                                       .settings = {.max_lag = 10, .standby_timeout_ms = 5},
                                       .cluster.record = {.members = 3, .holders = 3},
                                       .server.position = 100,
                                       .progress.barrier = 91};

    ck_assert_uint_eq(mu_pg_peers_evaluate(peers, &facts, 50, 1).at_barrier, 0);
    ck_assert_uint_eq(mu_pg_peers_evaluate(peers, &facts, 50, 1).oversized, 0);
    ck_assert_uint_eq(mu_pg_peers_evaluate(peers, &facts, 49, 1).oversized, 2);
    ck_assert_uint_eq(mu_pg_peers_evaluate(peers, &facts, 50, 5).lost, 0);
    ck_assert_uint_eq(mu_pg_peers_evaluate(peers, &facts, 50, 6).lost, 2);
    peers[1].flushed = 91;
    ck_assert_uint_eq(mu_pg_peers_evaluate(peers, &facts, 50, 7).at_barrier, 2);
    facts.server.position = 102;
    ck_assert_uint_eq(mu_pg_peers_evaluate(peers, &facts, 50, 8).lost, 0);
    facts.settings.is_async = true;
    ck_assert_uint_eq(mu_pg_peers_evaluate(peers, &facts, 50, 8).lost, 2);
}
END_TEST

enum { SELF = 1, OTHER = 2, THIRD = 4, FOURTH = 8 };

/* A holder that has lost its primary, OTHER. */
static void
standby_init(void)
{
    const struct mu_pg_record record = {.term = 5,
                                        .serial = 9,
                                        .system_id = 7,
                                        .timeline = 2,
                                        .primary = OTHER,
                                        .holders = SELF | OTHER,
                                        .members = SELF | OTHER};

    memset(&node, 0, sizeof(node));
    node.self = SELF;
    node.cluster.record = record;
    node.cluster.known = node.cluster.online = SELF | OTHER | THIRD | FOURTH;
    node.cluster.reports[1].phase = MU_PG_PHASE_STANDBY;
    node.cluster.is_managed = true;
    node.local = (struct mu_pg_local){.stored = record, .term = 5, .floor = 100};
    node.server = (struct mu_pg_server_facts){.directory = MU_PG_DATABASE,
                                              .role = MU_PG_STANDBY,
                                              .system_id = 7,
                                              .awaited = MU_PG_SENTINEL,
                                              .has_signal = true,
                                              .is_responding = true,
                                              .is_replayed = true,
                                              .is_applied = true,
                                              .timeline = 2,
                                              .position = 100};
}

/* The same node before the last step of its promotion. */
static void
promotion_init(void)
{
    standby_init();
    node.cluster.record.primary = node.local.stored.primary = SELF;
    node.server.awaited = node.server.slots = OTHER;
    node.local.may_write = node.is_promoting = true;
    node.progress.claimed_term = 5;
}

static void
primary_init(void)
{
    promotion_init();
    node.server.role = MU_PG_PRIMARY;
    node.server.has_signal = node.is_promoting = false;
}

static struct mu_pg_step
step_expect(enum mu_pg_action action)
{
    const struct mu_pg_step step = mu_pg_policy_decide(&node);

    ck_assert_int_eq(step.action, action);
    return step;
}

START_TEST(a_promotion_stores_the_change_of_another_node_again)
{
    promotion_init();
    step_expect(MU_PG_PROMOTE);
    node.cluster.record.holders = SELF;
    node.cluster.record.serial++;
    node.cluster.record = node.local.stored = step_expect(MU_PG_STORE).record;
    ck_assert_uint_eq(step_expect(MU_PG_AWAIT).nodes, 0);
}
END_TEST

START_TEST(no_loss_is_advised_while_a_holder_starts)
{
    const struct mu_pg_summary_context context = {&arena, &names, "db", "/data"};
    struct mu_pg_report *report = &node.cluster.reports[__builtin_ctzll(OTHER)];

    (void)mu_pg_names_add(&names, "a");
    (void)mu_pg_names_add(&names, "b");
    standby_init();
    node.cluster.online = node.cluster.record.holders = OTHER;
    report->phase = MU_PG_PHASE_STARTING;
    ck_assert_ptr_null(mu_pg_summary_make(&context, &node).problem);
    report->phase = MU_PG_PHASE_UNAVAILABLE;
    ck_assert_ptr_nonnull(mu_pg_summary_make(&context, &node).problem);
}
END_TEST

START_TEST(the_lag_of_a_stalled_standby_is_unknown)
{
    const struct mu_pg_summary_context context = {&arena, &names, "db", "/data"};

    standby_init();
    node.cluster.reports[1] = (struct mu_pg_report){.phase = MU_PG_PHASE_PRIMARY, .term = 5};
    node.server.is_streaming = true;
    ck_assert_pstr_eq(mu_pg_summary_make(&context, &node).lag, "0");
    node.cluster.record.holders = OTHER;
    ck_assert_ptr_null(mu_pg_summary_make(&context, &node).lag);
}
END_TEST

START_TEST(a_standby_whose_slot_is_taken_is_no_candidate)
{
    const struct mu_pg_summary_context context = {&arena, &names, "db", "/data"};

    standby_init();
    node.cluster.record.holders = OTHER;
    node.source.is_slot_active = true;
    ck_assert_int_eq(mu_pg_summary_make(&context, &node).report.phase, MU_PG_PHASE_STARTING);
    node.server.is_streaming = true;
    ck_assert_int_eq(mu_pg_summary_make(&context, &node).report.phase, MU_PG_PHASE_STANDBY);
}
END_TEST

START_TEST(the_backlog_starts_at_the_oldest_file_that_recovery_needs)
{
    static const char *const files[] = {"000000020000000100000005.ready",
                                        "000000020000000100000007.ready",
                                        "000000020000000100000004.done",
                                        "000000010000000100000002.partial.ready",
                                        "000000010000000100000001.00000028.backup.ready",
                                        "00000003.history.ready",
                                        "0",
                                        NULL};
    struct mu_pg_mark mark = {.term = 5, .timeline = 4, .position = 0x109000000};

    for (const char *const *name = files; *name; name++) {
        const struct mu_pg_wal_file file = mu_pg_backlog_parse_name(*name, ".ready", 16 << 20);

        mu_pg_backlog_add(&mark, &file);
    }
    mu_pg_backlog_merge(&mark, &(struct mu_pg_mark){.term = 4, .position = UINT64_MAX});
    mu_pg_backlog_merge(&mark, &(struct mu_pg_mark){.term = 5, .position = 1});
    ck_assert_str_eq(mu_pg_encode(&arena, &names, MU_PG_MARK, &mark),
                     "term=5 timeline=2 position=4378853376");
    mu_pg_backlog_merge(&mark, &(struct mu_pg_mark){.term = 6, .position = 1});
    ck_assert_uint_eq(mark.position, 1);
}
END_TEST

static bool
is_inherited(const char *history, const char *name)
{
    const struct mu_pg_wal_file file = mu_pg_backlog_parse_name(name, "", 16 << 20);

    return mu_pg_backlog_is_inherited(history, &file);
}

START_TEST(only_complete_files_of_the_own_history_are_inherited)
{
    static const char history[] = "1\t0/30000A0\treason\n\n3\t0/6000000\treason\n";

    ck_assert_uint_eq(mu_pg_backlog_find_start(history), 0x6000000);
    ck_assert(is_inherited(history, "000000010000000000000002"));
    ck_assert(!is_inherited(history, "000000010000000000000003"));
    ck_assert(!is_inherited(history, "000000020000000000000004"));
    ck_assert(is_inherited(history, "000000030000000000000005"));
    ck_assert(!is_inherited(history, "000000030000000000000006"));
    ck_assert(is_inherited(history, "00000003.history"));
    ck_assert(!is_inherited(history, "00000004.history"));
}
END_TEST

static bool
retry_count(struct mu_pg_retries *retries, const char *name, bool accepts_others)
{
    const struct mu_pg_wal_file file = mu_pg_backlog_parse_name(name, "", 16 << 20);

    return mu_pg_backlog_count_retry(retries, &file, 1, accepts_others);
}

START_TEST(single_failures_of_different_files_are_no_refusal)
{
    struct mu_pg_retries retries = {0};

    ck_assert(!retry_count(&retries, "000000010000000000000001", true));
    ck_assert(!retry_count(&retries, "000000010000000000000002", true));
    ck_assert(!retry_count(&retries, "000000010000000000000003", true));
    ck_assert(!retry_count(&retries, "000000010000000000000003", true));
    ck_assert(!retry_count(&retries, "000000010000000000000003", false));
    ck_assert(retry_count(&retries, "000000010000000000000003", true));
}
END_TEST

START_TEST(a_backlog_is_left_only_to_holders_that_keep_it)
{
    standby_init();
    ck_assert_int_eq(mu_pg_backlog_check_successors(&node.cluster, SELF),
                     MU_PG_BACKLOG_UNSUPPORTED);
    node.cluster.reports[1].backlog = MU_PG_BACKLOG_KEPT;
    ck_assert_int_eq(mu_pg_backlog_check_successors(&node.cluster, SELF), MU_PG_BACKLOG_KEPT);
    node.cluster.is_stopping = true;
    ck_assert_int_eq(mu_pg_backlog_check_successors(&node.cluster, SELF), MU_PG_BACKLOG_OFF);
    node.cluster.is_stopping = false;
    node.cluster.record.holders |= THIRD;
    ck_assert_int_eq(mu_pg_backlog_check_successors(&node.cluster, SELF),
                     MU_PG_BACKLOG_UNSUPPORTED);
    node.cluster.record.holders = SELF;
    ck_assert_int_eq(mu_pg_backlog_check_successors(&node.cluster, SELF), MU_PG_BACKLOG_OFF);
}
END_TEST

START_TEST(the_relay_accepts_only_complete_requests_for_its_own_attributes)
{
    static const struct mu_pg_request wrong[] = {
        {.kind = MU_PG_REQUEST_SET, .prefix = "fail-count"},
        {.kind = MU_PG_REQUEST_DELETE, .prefix = "master-other"},
        {.kind = MU_PG_REQUEST_SLEEP, .number = INT32_MAX},
        {.kind = MU_PG_REQUEST_KILL_OLD, .number = -1},
        {.kind = MU_PG_REQUEST_KILL_OLD + 1},
        {.names = {.count = MU_PG_NODES_MAX + 1}},
        {.text = "longer"},
    };
    static struct mu_pg_request request = {
        .kind = MU_PG_REQUEST_SET, .prefix = "master", .text = "1"};
    const size_t size = offsetof(struct mu_pg_request, text) + 2;

    for (size_t i = 0; i < sizeof(wrong) / sizeof(*wrong); i++) {
        ck_assert(!mu_pg_request_is_valid(&wrong[i], size));
    }
    ck_assert(mu_pg_request_is_valid(&request, size));
    ck_assert(!mu_pg_request_is_valid(&request, size - 2));
    ck_assert(!mu_pg_request_is_valid(&request, sizeof(request) + 1));
    memset(request.names.items[request.names.count++], 'a', MU_PG_NAME_SIZE);
    ck_assert(!mu_pg_request_is_valid(&request, size));
}
END_TEST

START_TEST(a_holder_leaves_before_its_repair)
{
    standby_init();
    node.source = (struct mu_pg_source_facts){.is_reachable = true, .fork = 99};
    node.cluster.record = node.local.stored = step_expect(MU_PG_STORE).record;
    ck_assert_uint_eq(node.cluster.record.holders, OTHER);
    step_expect(MU_PG_COPY);
}
END_TEST

START_TEST(a_promotion_seals_before_a_start)
{
    promotion_init();
    node.server.role = MU_PG_STOPPED;
    node.server.is_responding = false;
    step_expect(MU_PG_SEAL);
    node.local.may_write = false;
    step_expect(MU_PG_START);
}
END_TEST

START_TEST(a_restored_record_outranks_the_lost_changes)
{
    primary_init();
    node.cluster.record = (struct mu_pg_record){0};
    node.cluster.record = node.local.stored = step_expect(MU_PG_STORE).record;
    /* Each standby can have left the holders. */
    ck_assert_uint_gt(step_expect(MU_PG_STORE).record.serial, 9 + MU_PG_NODES_MAX);
}
END_TEST

START_TEST(a_standby_leaves_a_doubt_to_the_primary)
{
    standby_init();
    node.cluster.record.is_doubtful = true;
    ck_assert(!step_expect(MU_PG_STORE).record.is_doubtful);
    node.cluster.reports[1].phase = MU_PG_PHASE_PRIMARY;
    step_expect(MU_PG_WAIT);
}
END_TEST

START_TEST(a_closed_backup_is_not_promoted)
{
    standby_init();
    node.is_promoting = true;
    node.server.is_responding = false;
    node.server.stalled_ms = 60000;
    node.server.stalled_before = 100;
    step_expect(MU_PG_CLAIM);
    node.server.stalled_before = 99;
    step_expect(MU_PG_REFUSE);
}
END_TEST

START_TEST(an_unused_clone_is_replaced)
{
    standby_init();
    node.cluster.record.holders = OTHER;
    node.local = (struct mu_pg_local){.stored = node.cluster.record};
    node.source = (struct mu_pg_source_facts){.is_reachable = true, .fork = 100};
    step_expect(MU_PG_FOLLOW);
    node.server.directory = MU_PG_UNUSED;
    step_expect(MU_PG_COPY);
}
END_TEST

START_TEST(altered_data_waits_for_a_durable_record)
{
    standby_init();
    node.cluster.reports[1].serial = node.cluster.record.serial++;
    node.cluster.record.holders = OTHER;
    node.server.position = node.local.floor - 1;
    node.source = (struct mu_pg_source_facts){.is_reachable = true, .fork = 100};
    step_expect(MU_PG_STORE);
    node.local.data = MU_PG_FORKED;
    step_expect(MU_PG_WAIT);
    node.cluster.reports[1].serial++;
    step_expect(MU_PG_COPY);
    node.local.data = MU_PG_INTACT;
    node.cluster.record = node.local.stored = step_expect(MU_PG_STORE).record;
    node.cluster.record.serial++;
    step_expect(MU_PG_FOLLOW);
}
END_TEST

START_TEST(a_timeline_from_a_promotion_by_hand_is_not_trusted)
{
    standby_init();
    node.source = (struct mu_pg_source_facts){.is_reachable = true, .fork = 100};
    node.local = step_expect(MU_PG_FOLLOW).local;
    node.cluster.record.term = 6;
    node.cluster.record.timeline = 3;
    step_expect(MU_PG_FOLLOW);
    node.server.timeline = 3;
    node.is_promoting = true;
    ck_assert_uint_eq(step_expect(MU_PG_CLAIM).record.copy_term, 7);
    node.is_promoting = false;
    node.cluster.record.holders = OTHER;
    node.cluster.reports[1].serial = node.cluster.record.serial;
    step_expect(MU_PG_COPY);
}
END_TEST

START_TEST(priorities_are_withdrawn_among_three_standbys)
{
    primary_init();
    node.cluster.record.members |= THIRD;
    node.cluster.record.has_replicated = true;
    node.local.stored = node.cluster.record;
    node.server.awaited = OTHER | THIRD;
    ck_assert_uint_eq(step_expect(MU_PG_AWAIT).nodes, OTHER);
    node.local.stored.members = node.cluster.record.members |= FOURTH;
    node.server.awaited = step_expect(MU_PG_AWAIT).nodes;
    ck_assert_uint_eq(node.server.awaited, MU_PG_SENTINEL);
    node.server.is_applied = false;
    step_expect(MU_PG_WAIT);
    node.server.is_applied = true;
    ck_assert_uint_eq(step_expect(MU_PG_AWAIT).nodes, OTHER);
}
END_TEST

START_TEST(an_asynchronous_holder_returns_only_if_it_streams)
{
    primary_init();
    node.settings.is_async = node.cluster.record.is_async = true;
    node.cluster.record.holders = SELF;
    ck_assert_uint_eq(step_expect(MU_PG_STORE).record.holders, SELF);
    node.peers.near = OTHER;
    ck_assert_uint_eq(step_expect(MU_PG_STORE).record.holders, SELF | OTHER);
}
END_TEST

START_TEST(the_asynchronous_mode_is_used_only_once_it_is_stored)
{
    primary_init();
    node.settings.is_async = node.cluster.record.is_async = true;
    node.server.awaited = MU_PG_SENTINEL;
    node.peers.lost = OTHER;
    step_expect(MU_PG_STORE);
    node.local.stored = node.cluster.record;
    ck_assert_uint_eq(step_expect(MU_PG_AWAIT).nodes, OTHER);
    node.server.awaited = 0;
    node.server.is_applied = false;
    ck_assert(step_expect(MU_PG_AWAIT).nodes == MU_PG_SENTINEL);
}
END_TEST

START_TEST(commits_without_an_unconfirmed_holder_are_kept)
{
    primary_init();
    node.cluster.record.term = 6;
    node.cluster.record.primary = OTHER;
    node.local.stored.holders = SELF;
    node.local.stored.is_doubtful = true;
    node.server.role = MU_PG_STOPPED;
    step_expect(MU_PG_SEAL);
    node.server.awaited = 0;
    ck_assert(step_expect(MU_PG_SAVE).local.has_own_commits);
}
END_TEST

/* Seed 1006532 of the simulator. */
START_TEST(own_commits_are_kept_after_following_a_primary)
{
    standby_init();
    node.source = (struct mu_pg_source_facts){.is_reachable = true, .fork = 100};
    node.local.has_own_commits = true;
    node.local = step_expect(MU_PG_FOLLOW).local;
    node.cluster.record.term = node.cluster.reports[1].term = 6;
    node.cluster.record.holders = OTHER;
    node.cluster.reports[1].serial = node.cluster.record.serial;
    node.source.fork = node.server.position - 1;
    ck_assert(step_expect(MU_PG_COPY).keeps_data);
}
END_TEST

START_TEST(own_commits_are_kept_until_all_holders_have_them)
{
    struct mu_pg_local local;

    promotion_init();
    node.local.may_write = false;
    node.local.has_own_commits = true;
    local = step_expect(MU_PG_SAVE).local;
    primary_init();
    node.local = local;
    node.cluster.record.has_replicated = node.local.stored.has_replicated = true;
    node.server.checkpoint_timeline = node.server.timeline;
    node.peers.at_barrier = OTHER;
    step_expect(MU_PG_SET_BARRIER);
    node.progress.barrier_serial = node.cluster.record.serial;
    node.peers.at_barrier = 0;
    step_expect(MU_PG_WAIT);
    node.peers.at_barrier = OTHER;
    ck_assert(!step_expect(MU_PG_SAVE).local.has_own_commits);
}
END_TEST

START_TEST(release_0_4_takes_no_standby_of_a_quorum_for_a_holder)
{
    static const char text[] = "primary=b holders=b quorum=a,c members=a,b,c term=7 ballot=3";
    struct mu_pg_record record;

    mu_pg_decode(&arena, &names, MU_PG_RECORD, text, &record);
    ck_assert(record.is_quorum);
    ck_assert_uint_eq(record.holders, record.members);
    ck_assert_str_eq(mu_pg_encode(&arena, &names, MU_PG_RECORD, &record), text);
}
END_TEST

START_TEST(settings_are_read_as_the_server_reads_them)
{
    ck_assert_str_eq(mu_pg_syntax_parse_setting(&arena, " Work_Mem 8MB# more\r\n").name,
                     "work_mem");
    ck_assert_str_eq(mu_pg_syntax_parse_setting(&arena, " Work_Mem 8MB# more\r\n").value, "8MB");
    ck_assert_str_eq(mu_pg_syntax_parse_setting(&arena, "a='#''\\'\\t' # it's").value, "#''\t");
    ck_assert_str_eq(mu_pg_syntax_parse_setting(&arena, "a = 'open\\\nb").value, "open\\");
    ck_assert_str_eq(mu_pg_syntax_normalize_rule(&arena, " local\t \"a  #\"  all peer # x\r"),
                     "local \"a  #\" all peer");
    ck_assert_str_eq(mu_pg_syntax_merge_settings(&arena, "a = '1'\nb = '1'\n" MU_PG_FEEDBACK_LINE,
                                                 "primary_conninfo = ''\nb = '2'\n"),
                     "b = '2'\na = '1'\n");
}
END_TEST

START_TEST(a_segment_is_fetched_from_its_last_timeline)
{
    static const char history[] = "1\t0/A0\treason\n\n3\t0/F0\treason\n";

    ck_assert_uint_eq(mu_pg_syntax_find_timeline(history, 0xA0), 1);
    ck_assert_uint_eq(mu_pg_syntax_find_timeline(history, 0xA1), 3);
    ck_assert_uint_eq(mu_pg_syntax_find_timeline(history, 0xF1), 0);
    ck_assert_str_eq(mu_pg_syntax_make_restore(&arena, "cp %%f/%f %p", "", "F", "P"), "cp %f/F P");
    ck_assert_str_eq(
        mu_pg_syntax_make_restore(&arena, "", "pgbackrest --stanza=a archive-push %p", "F", "P"),
        "pgbackrest --stanza=a archive-get F P");
    ck_assert_ptr_null(
        mu_pg_syntax_make_restore(&arena, "", "pgbackrest archive-push %p && rm x", "F", "P"));
}
END_TEST

static mu_pg_nodes
flushes_play(int64_t other_ms, int64_t third_ms, int seconds)
{
    static struct mu_pg_peer peers[MU_PG_NODES_MAX];
    static int64_t now_ms;
    mu_pg_nodes slow = 0;

    for (int i = 0; i < seconds; i++) {
        for (struct mu_pg_peer *peer = peers + 1; peer <= peers + 2; peer++) {
            peer->is_connected = peer->is_streaming = true;
            peer->delay_ms = peer == peers + 1 ? other_ms : third_ms;
            peer->flushed++;
        }
        slow = mu_pg_peers_evaluate(peers, &node, 0, now_ms += 1000).slow;
    }
    return slow;
}

START_TEST(a_standby_is_slow_only_beside_a_faster_one_and_for_long)
{
    primary_init();
    node.cluster.record.members = node.cluster.record.holders = SELF | OTHER | THIRD;
    ck_assert_uint_eq(flushes_play(150, 200, 20), 0);
    ck_assert_uint_eq(flushes_play(1, 200, 4), 0);
    ck_assert_uint_eq(flushes_play(1, 200, 2), THIRD);
    ck_assert_uint_eq(flushes_play(1, 1, 2), THIRD);
    ck_assert_uint_eq(flushes_play(1, 1, 1), 0);
}
END_TEST

/* A candidate in a ballot, in which THIRD has voted with the same position. */
static struct mu_pg_report *
ballot_init(void)
{
    standby_init();
    node.cluster.record.holders |= THIRD;
    node.cluster.record.is_quorum = node.is_promoting = true;
    node.cluster.record.ballot = 3;
    node.server.received = 100;
    node.cluster.reports[2] =
        (struct mu_pg_report){.can_vote = true, .ballot = 3, .timeline = 2, .position = 100};
    return &node.cluster.reports[2];
}

START_TEST(a_promotion_needs_the_current_vote_of_a_holder)
{
    (void)ballot_init();
    (void)step_expect(MU_PG_CLAIM);
    ballot_init()->position++;
    ck_assert_uint_eq(step_expect(MU_PG_CATCH_UP).nodes, THIRD);
    ballot_init()->ballot--;
    (void)step_expect(MU_PG_WAIT);
    node.cluster.reports[3] = (struct mu_pg_report){.can_vote = true, .ballot = 3};
    (void)step_expect(MU_PG_WAIT);
    ballot_init()->timeline++;
    (void)step_expect(MU_PG_REFUSE);
    ballot_init()->can_vote = false;
    ck_assert_int_eq(mu_pg_policy_find_obstacle(&node), MU_PG_NO_VOTER);
}
END_TEST

START_TEST(a_quorum_ends_in_doubt_and_after_its_setting)
{
    primary_init();
    node.cluster.record.is_quorum = node.local.stored.is_quorum = true;
    node.progress.barrier_serial = node.cluster.record.serial;
    node.peers.at_barrier = OTHER;
    ck_assert(step_expect(MU_PG_SAVE).local.stored.is_doubtful);
    node.server.is_quorum = true;
    ck_assert(mu_pg_quorum_decide_flag(&node, SELF | OTHER));
}
END_TEST

START_TEST(maintenance_keeps_a_quorum)
{
    primary_init();
    node.settings.is_quorum = node.server.is_quorum = true;
    ck_assert(!mu_pg_quorum_is_wanted(&node, SELF | OTHER | THIRD));
    node.cluster.is_managed = false;
    ck_assert(mu_pg_quorum_is_wanted(&node, SELF | OTHER | THIRD));
}
END_TEST

static int
score_get(void)
{
    const struct mu_pg_summary_context context = {&arena, &names, "db", "/data"};

    return (int)strtol(mu_pg_summary_make(&context, &node).score, NULL, 10);
}

START_TEST(commits_outrank_slots_and_slots_outrank_speed)
{
    int delayed;
    int lacking;

    standby_init();
    node.server.received = 200;
    node.server.replay_delay_ms = 1000;
    delayed = score_get();
    node.server.replay_delay_ms = 0;
    node.cluster.reports[1].position = 300;
    ck_assert_int_lt(delayed, score_get());
    node.server.failover_slots = 1;
    node.cluster.reports[1].failover_slots = 2;
    lacking = score_get();
    ck_assert_int_lt(lacking, delayed);
    node.cluster.record.is_async = true;
    ck_assert_int_lt(score_get(), lacking);
}
END_TEST

START_TEST(a_full_primary_yields_late_and_only_to_a_possible_successor)
{
    primary_init();
    node.server.is_disk_full = true;
    ck_assert_int_gt(score_get(), 1000);
    node.server.full_ms = 5000;
    ck_assert_int_lt(score_get(), 500);
    node.cluster.record.is_quorum = true;
    ck_assert_int_gt(score_get(), 1000);
}
END_TEST

static bool
has_vote(void)
{
    struct mu_pg_report report = {0};

    mu_pg_quorum_vote(&node, &report);
    return report.ballot != 0;
}

START_TEST(a_vote_is_the_final_position_of_intact_data)
{
    (void)ballot_init();
    ck_assert(!has_vote());
    node.server.is_detached = true;
    node.server.is_replayed = false;
    ck_assert(has_vote());
    node.server.timeline--;
    ck_assert(!has_vote());
    node.server.timeline++;
    node.local.floor++;
    ck_assert(!has_vote());
}
END_TEST

static void
stopped_init(void)
{
    promotion_init();
    node.server = (struct mu_pg_server_facts){.directory = MU_PG_DATABASE,
                                              .system_id = 7,
                                              .has_signal = true,
                                              .is_clean = true,
                                              .checkpoint = 100,
                                              .checkpoint_timeline = 2};
    node.local.may_write = false;
    node.progress.claimed_term = 0;
}

START_TEST(only_the_last_data_of_a_primary_keeps_its_timeline)
{
    stopped_init();
    ck_assert_uint_eq(step_expect(MU_PG_CLAIM).record.timeline, 2);
    node.progress = (struct mu_pg_progress){.claimed_term = 5, .is_resuming = true};
    node.local.floor = step_expect(MU_PG_RESUME).local.floor;
    (void)step_expect(MU_PG_START);
    stopped_init();
    node.local.term--;
    (void)step_expect(MU_PG_START);
    stopped_init();
    node.local.floor = 0;
    node.cluster.record.copy_term = 5;
    (void)step_expect(MU_PG_START);
}
END_TEST

START_TEST(a_restart_takes_one_node_at_a_time_and_ends_at_a_failure)
{
    static const struct mu_pg_names order = {{"c", "a", "b"}, 3};
    static const enum mu_pg_turn rows[][4] = {
        /* This standby, the primary, the standby that comes first, and the result. */
        {MU_PG_TURN_REQUESTED, MU_PG_TURN_IDLE, MU_PG_TURN_IDLE, MU_PG_TURN_REQUESTED},
        {MU_PG_TURN_REQUESTED, MU_PG_TURN_REQUESTED, MU_PG_TURN_REQUESTED, MU_PG_TURN_REQUESTED},
        {MU_PG_TURN_REQUESTED, MU_PG_TURN_REQUESTED, MU_PG_TURN_RUNNING, MU_PG_TURN_REQUESTED},
        {MU_PG_TURN_REQUESTED, MU_PG_TURN_REQUESTED, MU_PG_TURN_DEFERRED, MU_PG_TURN_RUNNING},
        {MU_PG_TURN_REQUESTED, MU_PG_TURN_REQUESTED, MU_PG_TURN_FAILED, MU_PG_TURN_CANCELLED},
        {MU_PG_TURN_DEFERRED, MU_PG_TURN_REQUESTED, MU_PG_TURN_IDLE, MU_PG_TURN_DEFERRED},
        {MU_PG_TURN_DEFERRED, MU_PG_TURN_IDLE, MU_PG_TURN_IDLE, MU_PG_TURN_RUNNING},
    };

    standby_init();
    node.cluster.reports[1] = (struct mu_pg_report){.phase = MU_PG_PHASE_PRIMARY, .term = 5};
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        memcpy(node.cluster.turns, rows[i], 3 * sizeof(rows[i][0]));
        ck_assert_int_eq(mu_pg_turn_decide(&node, &order, 0), rows[i][3]);
    }
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("pg");
    TCase *tests = tcase_create("all");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_checked_fixture(tests, setup, teardown);
    tcase_add_test(tests, stored_state_keeps_its_format);
    tcase_add_test(tests, a_new_standby_comes_first_and_all_are_awaited);
    tcase_add_test(tests, other_settings_stay);
    tcase_add_test(tests, a_timeline_ends_at_the_earliest_later_fork);
    tcase_add_test(tests, similar_nodes_have_different_slots);
    tcase_add_test(tests, standbys_are_evaluated_by_progress_lag_and_slot);
    tcase_add_test(tests, a_promotion_stores_the_change_of_another_node_again);
    tcase_add_test(tests, no_loss_is_advised_while_a_holder_starts);
    tcase_add_test(tests, the_lag_of_a_stalled_standby_is_unknown);
    tcase_add_test(tests, a_standby_whose_slot_is_taken_is_no_candidate);
    tcase_add_test(tests, the_backlog_starts_at_the_oldest_file_that_recovery_needs);
    tcase_add_test(tests, only_complete_files_of_the_own_history_are_inherited);
    tcase_add_test(tests, single_failures_of_different_files_are_no_refusal);
    tcase_add_test(tests, a_backlog_is_left_only_to_holders_that_keep_it);
    tcase_add_test(tests, the_relay_accepts_only_complete_requests_for_its_own_attributes);
    tcase_add_test(tests, a_holder_leaves_before_its_repair);
    tcase_add_test(tests, a_promotion_seals_before_a_start);
    tcase_add_test(tests, a_restored_record_outranks_the_lost_changes);
    tcase_add_test(tests, a_standby_leaves_a_doubt_to_the_primary);
    tcase_add_test(tests, a_closed_backup_is_not_promoted);
    tcase_add_test(tests, an_unused_clone_is_replaced);
    tcase_add_test(tests, altered_data_waits_for_a_durable_record);
    tcase_add_test(tests, a_timeline_from_a_promotion_by_hand_is_not_trusted);
    tcase_add_test(tests, priorities_are_withdrawn_among_three_standbys);
    tcase_add_test(tests, an_asynchronous_holder_returns_only_if_it_streams);
    tcase_add_test(tests, the_asynchronous_mode_is_used_only_once_it_is_stored);
    tcase_add_test(tests, commits_without_an_unconfirmed_holder_are_kept);
    tcase_add_test(tests, own_commits_are_kept_after_following_a_primary);
    tcase_add_test(tests, own_commits_are_kept_until_all_holders_have_them);
    tcase_add_test(tests, release_0_4_takes_no_standby_of_a_quorum_for_a_holder);
    tcase_add_test(tests, settings_are_read_as_the_server_reads_them);
    tcase_add_test(tests, a_segment_is_fetched_from_its_last_timeline);
    tcase_add_test(tests, a_standby_is_slow_only_beside_a_faster_one_and_for_long);
    tcase_add_test(tests, a_promotion_needs_the_current_vote_of_a_holder);
    tcase_add_test(tests, a_vote_is_the_final_position_of_intact_data);
    tcase_add_test(tests, only_the_last_data_of_a_primary_keeps_its_timeline);
    tcase_add_test(tests, a_restart_takes_one_node_at_a_time_and_ends_at_a_failure);
    tcase_add_test(tests, maintenance_keeps_a_quorum);
    tcase_add_test(tests, a_quorum_ends_in_doubt_and_after_its_setting);
    tcase_add_test(tests, commits_outrank_slots_and_slots_outrank_speed);
    tcase_add_test(tests, a_full_primary_yields_late_and_only_to_a_possible_successor);
    suite_add_tcase(suite, tests);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
