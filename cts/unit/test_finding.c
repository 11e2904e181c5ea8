/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A report is worth reading when it names what will hurt, and nothing else:
 * each case is a fault that operators have met at a failover. */

#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "model/cib_status.h"
#include "sched/sched.h"
#include "whatif/finding.h"
#include "whatif/pause_limit.h"
#include "whatif/verdict.h"

static const char cib[] =
    "<cib><configuration><crm_config>"
    "<cluster_property_set id=\"o\"><nvpair id=\"o-t\" "
    "name=\"stonith-timeout\" value=\"60s\"/></cluster_property_set>"
    "</crm_config><nodes><node id=\"1\" uname=\"a\"/>"
    "<node id=\"2\" uname=\"b\"/></nodes><resources>"
    "<primitive id=\"ip\" class=\"ocf\" provider=\"heartbeat\" "
    "type=\"IPaddr2\"><instance_attributes id=\"ip-i\"><nvpair id=\"ip-ip\" "
    "name=\"ip\" value=\"192.0.2.1\"/></instance_attributes>"
    "<meta_attributes id=\"ip-m\"><nvpair id=\"ip-f\" "
    "name=\"failure-timeout\" value=\"20s\"/></meta_attributes>"
    "<operations><op id=\"ip-op\" name=\"monitor\" interval=\"30s\"/>"
    "</operations></primitive>"
    "<primitive id=\"f\" class=\"stonith\" type=\"fence_x\">"
    "<instance_attributes id=\"f-i\"><nvpair id=\"f-l\" "
    "name=\"pcmk_host_list\" value=\"ab a\"/><nvpair id=\"f-t\" "
    "name=\"pcmk_reboot_timeout\" value=\"90\"/></instance_attributes>"
    "</primitive><primitive id=\"app\" class=\"systemd\" type=\"app\"/>"
    "<primitive id=\"slow\" class=\"systemd\" type=\"slow\"><operations>"
    "<op id=\"slow-op\" name=\"stop\" interval=\"0\" timeout=\"300s\"/>"
    "</operations></primitive>"
    "<primitive id=\"fs\" class=\"ocf\" provider=\"heartbeat\" "
    "type=\"Filesystem\"><instance_attributes id=\"fs-i\"><nvpair id=\"fs-d\" "
    "name=\"directory\" value=\"/srv/a\"/></instance_attributes></primitive>"
    "</resources><constraints>"
    "<rsc_location id=\"l\" rsc=\"ip\" node=\"b\" score=\"-INFINITY\"/>"
    "</constraints></configuration><status>"
    "<node_state id=\"1\" uname=\"a\" in_ccm=\"true\" crmd=\"online\" "
    "join=\"member\" expected=\"member\"/>"
    "<node_state id=\"2\" uname=\"b\" in_ccm=\"true\" crmd=\"online\" "
    "join=\"member\" expected=\"member\"/></status></cib>";

static struct mu_arena arena;
static struct mu_snapshot *snapshot;
static struct mu_finding_view view;
static struct mu_diagnostics findings;
static struct mu_machine machines[2];

/* Two machines that have nothing to say. */
static void
setup(void)
{
    mu_arena_init(&arena, 1 << 26);
    memset(&findings, 0, sizeof(findings));
    memset(machines, 0, sizeof(machines));
    findings.arena = &arena;
    ck_assert_int_eq(
        mu_cib_status_read_cib(
            &arena,
            (struct mu_span){(const unsigned char *)cib, sizeof(cib) - 1}, 0,
            MU_CONFIG_LENIENT, &snapshot, NULL),
        0);
    view = mu_finding_look(&arena, snapshot, mu_sched_plan(&arena, snapshot, 0));
    for (int i = 0; i < 2; i++) {
        machines[i].node = machines[i].hostname = i == 0 ? "a" : "b";
        machines[i].is_member = machines[i].has_answered = true;
        machines[i].is_clock_synchronized = true;
        machines[i].version = "1";
    }
}

static void
teardown(void)
{
    mu_arena_done(&arena);
}

/* How many findings about 'what' have 'word' in them. */
static int
told(const char *what, const char *word)
{
    int count = 0;

    for (size_t i = 0; i < findings.count; i++) {
        const struct mu_diagnostic *one = &findings.items[i];

        ck_assert(*mu_diagnostic_get_remedy(one));
        count += strcmp(one->object, what) == 0 && strstr(one->message, word) ? 1 : 0;
    }
    return count;
}

static void
judge(void)
{
    findings.count = 0;
    mu_finding_judge_machines(&view, machines, 2, &findings);
}

START_TEST(self_fencing_depends_on_the_settings_of_each_machine)
{
    static const struct mu_pair timeouts[] = {{"SBD_WATCHDOG_TIMEOUT", "5"},
                                              {"SBD_WATCHDOG_TIMEOUT", "15"}};
    const char *end = strstr(cib, "</cluster_property_set>");
    const char *xml =
        mu_text_make(&arena, "%.*s<nvpair id='s' name='self-fencing' value='true'/>%s",
                     (int)(end - cib), cib, end);
    struct mu_machine_guard guards[2] = {{.sbd_settings = &timeouts[0], .sbd_settings_count = 1},
                                         {.is_off_at_boot = true,
                                          .is_sbd_enabled = true,
                                          .is_virtual = true,
                                          .has_kdump = true,
                                          .runtime_watchdog = "30s",
                                          .sbd_settings = &timeouts[1],
                                          .sbd_settings_count = 1}};

    machines[0].guard = &guards[0];
    machines[1].guard = &guards[1];
    judge();
    ck_assert_uint_eq(findings.count, 0);
    ck_assert_int_eq(mu_cib_status_read_cib(
                         &arena, (struct mu_span){(const unsigned char *)xml, strlen(xml)}, 0,
                         MU_CONFIG_LENIENT, &snapshot, NULL),
                     0);
    view = mu_finding_look(&arena, snapshot, view.plan);
    judge();
    ck_assert_int_eq(told("a", ""), 0);
    ck_assert_int_eq(told("b", "muster-guard is masked"), 1);
    ck_assert_int_eq(told("b", "sbd is enabled"), 1);
    ck_assert_int_eq(told("b", "RuntimeWatchdogSec=30s"), 1);
    ck_assert_int_eq(told("b", "kdump"), 1);
    ck_assert_int_eq(told("b", "storage of resource \"fs\""), 1);
    ck_assert_int_eq(told("b", "SBD_WATCHDOG_TIMEOUT is 15 on this node, but 5 on a"), 1);
}
END_TEST

/* A report that cries wolf is not read again. */
START_TEST(two_sound_machines_give_no_finding)
{
    judge();
    ck_assert_uint_eq(findings.count, 0);
}
END_TEST

START_TEST(an_agent_matters_only_where_its_resource_may_run)
{
    const struct mu_machine_agent agent = {"ip", "there is no IPaddr2"};

    for (int i = 0; i < 2; i++) {
        machines[i].agents = &agent;
        machines[i].agents_count = 1;
    }
    judge();
    ck_assert_int_eq(told("a", "cannot run"), 1);
    ck_assert_int_eq(told("b", "cannot run"), 0);
}
END_TEST

/* Reads the CIB again, with 'text' inserted before 'mark'. */
static void
cib_extend(const char **xml, const char *mark, const char *text)
{
    const char *end = strstr(*xml, mark);

    *xml = mu_text_make(&arena, "%.*s%s%s", (int)(end - *xml), *xml, text, end);
    ck_assert_int_eq(mu_cib_status_read_cib(
                         &arena, (struct mu_span){(const unsigned char *)*xml, strlen(*xml)}, 0,
                         MU_CONFIG_LENIENT, &snapshot, NULL),
                     0);
    view = mu_finding_look(&arena, snapshot, mu_sched_plan(&arena, snapshot, 0));
}

START_TEST(an_agent_does_not_matter_where_a_rule_bans_its_resource)
{
    const struct mu_machine_agent agent = {"ip", "there is no IPaddr2"};
    const char *xml = cib;

    cib_extend(&xml, "</constraints>",
               "<rsc_location id='k' rsc='ip'><rule id='r' score='-INFINITY'><expression id='e' "
               "attribute='#kind' operation='eq' value='cluster'/></rule></rsc_location>");
    machines[0].agents = &agent;
    machines[0].agents_count = 1;
    judge();
    ck_assert_int_eq(told("a", "cannot run"), 0);
}
END_TEST

START_TEST(a_remote_node_without_a_device_must_be_armed)
{
    const char *xml = cib;
    struct mu_status_node *nodes;
    struct mu_status status;

    cib_extend(&xml, "</cluster_property_set>", "<nvpair id='s' name='self-fencing' value='1'/>");
    cib_extend(&xml, "</resources>",
               "<primitive id='w' class='ocf' provider='pacemaker' type='remote'/>");
    status = *snapshot->status;
    status.nodes = nodes = mu_arena_copy(&arena, status.nodes, status.nodes_count * sizeof(*nodes));
    snapshot->status = &status;
    ck_assert_str_eq(nodes[2].name, "w");
    nodes[2].remote_state = MU_REMOTE_STATE_ONLINE;
    nodes[2].is_armed = _i == 1;
    view.leases = mu_leases_make(&arena, snapshot, mu_votes_make_default(&arena, &status));
    mu_finding_judge_config(&view, &findings);
    ck_assert_int_eq(told("w", "is not armed"), 1 - _i);

    const struct mu_lease_attributes extended = mu_lease_encode_changes(
        &arena, &(struct mu_lease_status){.state = MU_LEASE_ARMED, .outage_ms = 142000},
        MU_LEASE_FIELDS_ALL, &nodes[2]);

    nodes[2].attributes = extended.items;
    nodes[2].attributes_count = extended.count;
    nodes[2].lease_wait_ms = nodes[2].is_armed ? 269000 : 0;
    ck_assert_int_eq(mu_leases_get_times(view.leases, 2).outage_ms, _i == 1 ? 142000 : 30000);
}
END_TEST

START_TEST(an_alert_without_its_program_is_told_of)
{
    const struct mu_machine_agent alert = {"mailer", "/bin/mailer does not exist"};

    machines[1].alerts = &alert;
    machines[1].alerts_count = 1;
    judge();
    ck_assert_int_eq(told("a", "mailer"), 0);
    ck_assert_int_eq(told("b", "\"mailer\" cannot be delivered"), 1);
}
END_TEST

START_TEST(a_clock_that_is_off_is_worse_the_more_it_is_off)
{
    machines[0].offset_ms = -700;
    machines[1].offset_ms = 61200;
    judge();
    ck_assert_int_eq(told("a", "0.7 s behind"), 1);
    ck_assert_int_eq(told("b", "61.2 s ahead"), 1);
    mu_finding_sort(&findings);
    ck_assert_str_eq(findings.items[0].object, "b");
    ck_assert_int_eq(findings.items[0].severity, MU_SEVERITY_ERROR);
}
END_TEST

START_TEST(an_address_of_the_cluster_on_the_wrong_machine_is_found)
{
    static const char *const managed[] = {"192.0.2.1"};
    static const char *const shared[] = {"192.0.2.77"};

    machines[1].addresses = managed;
    machines[1].addresses_count = 1;
    judge();
    ck_assert_int_eq(told("b", "belongs to resource \"ip\""), 1);
    machines[0].addresses = machines[1].addresses = shared;
    machines[0].addresses_count = 1;
    judge();
    ck_assert_int_eq(told("b", "192.0.2.77"), 1);
    ck_assert_uint_eq(findings.count, 1);
}
END_TEST

START_TEST(links_that_differ_or_are_down_are_found)
{
    struct mu_machine_link links[2][2] = {
        {{0, "eth0", 1500, true}, {1, "eth1", 1500, true}},
        {{0, "eth0", 9000, true}, {1, "eth1", 1500, false}}};

    for (int i = 0; i < 2; i++) {
        machines[i].links = links[i];
        machines[i].links_count = 2;
    }
    judge();
    ck_assert_int_eq(told("b", "MTU 9000"), 1);
    ck_assert_int_eq(told("b", "link 1 (eth1) is down"), 1);
    ck_assert_uint_eq(findings.count, 2);
}
END_TEST

/* Two nodes, failover normal: a token of 1000 ms is what was chosen. */
START_TEST(a_token_fits_the_choice_and_the_network)
{
    for (int i = 0; i < 2; i++) {
        machines[i].failover = "normal";
        machines[i].token_ms = 1000;
        machines[i].round_trip_us = 200;
    }
    judge();
    ck_assert_uint_eq(findings.count, 0);
    machines[0].token_ms = machines[1].token_ms = 3000;
    judge();
    ck_assert_int_eq(told("a", "failover profile \"normal\" requires"), 1);
    ck_assert_int_eq(told("b", "failover"), 0);
    machines[1].round_trip_us = 30000; /* It is long for a reason. */
    machines[0].round_trip_us = 30000;
    judge();
    ck_assert_uint_eq(findings.count, 0);
    machines[0].round_trip_us = 90000;
    judge();
    ck_assert_int_eq(told("a", "a slow node"), 1);
    machines[0].round_trip_error_us = 89000;
    judge();
    ck_assert_uint_eq(findings.count, 0);
}
END_TEST

START_TEST(the_shortest_timer_limits_the_pause)
{
    const struct mu_finding_view plain = {0};

    machines[0].token_ms = machines[1].token_ms = 30000;
    ck_assert_str_eq(mu_pause_limit_find(&plain, machines, 2).timer, "release");
    machines[0].pause_ms = machines[1].pause_ms = 30000;
    ck_assert_int_eq(mu_pause_limit_find(&plain, machines, 2).pause_ms, 30000);
    machines[1].watchdog_pause_ms = 7500;
    ck_assert_int_eq(mu_pause_limit_find(&plain, machines, 2).pause_ms, 7500);
    ck_assert_str_eq(mu_pause_limit_find(&plain, machines, 2).node, "b");
    ck_assert_int_eq(mu_pause_limit_find(&plain, machines, 2).failover_ms, 66000);
}
END_TEST

START_TEST(what_only_a_boot_or_a_full_disk_would_show_is_found)
{
    static const char *const units[] = {"nginx.service"};
    const struct mu_machine_disk disk = {"/var/lib/muster", 90, 1, 80};

    machines[0].units = units;
    machines[0].units_count = 1;
    machines[1].disks = &disk;
    machines[1].disks_count = 1;
    judge();
    ck_assert_int_eq(told("a", "nginx.service is managed by the cluster but also enabled"), 1);
    ck_assert_int_eq(told("b", "/var/lib/muster has only 90 MiB"), 1);
}
END_TEST

START_TEST(a_machine_without_an_answer_is_not_taken_for_sound)
{
    machines[0].is_member = machines[0].has_answered = false;
    machines[1].has_answered = false;
    judge();
    ck_assert_int_eq(told("a", "it is offline"), 1);
    ck_assert_int_eq(told("b", "did not respond"), 1);
    machines[0].is_remote = machines[0].is_unclean = true;
    judge();
    ck_assert_int_eq(told("a", "the remote node is unclean"), 1);
}
END_TEST

START_TEST(a_finding_that_nodes_share_is_reported_once)
{
    machines[0].is_clock_synchronized = false;
    machines[1].is_clock_synchronized = false;
    machines[1].hostname = "other";
    judge();
    mu_finding_merge(&view, &findings);
    ck_assert_uint_eq(findings.count, 2);
    ck_assert_uint_eq(findings.items[0].nodes.count, 2);
    ck_assert_str_eq(findings.items[0].nodes.items[1], "b");
    ck_assert_uint_eq(findings.items[1].nodes.count, 1);
}
END_TEST

START_TEST(a_full_disk_is_a_high_risk)
{
    const struct mu_machine_disk disk = {"/var/lib/muster", 0, 0, 80};

    machines[1].disks = &disk;
    machines[1].disks_count = 1;
    judge();
    ck_assert_uint_eq(findings.count, 1);
    ck_assert_int_eq(findings.items[0].severity, MU_SEVERITY_ERROR);
}
END_TEST

START_TEST(two_nodes_without_a_delay_are_warned_of_a_fence_race)
{
    struct mu_config config = *snapshot->config;
    struct mu_snapshot delayed = *snapshot;

    mu_finding_judge_config(&view, &findings);
    ck_assert_int_eq(told("pcmk_delay_base", "fence race"), 1);
    config.options.priority_fencing_delay_ms = 15000;
    delayed.config = &config;
    view.snapshot = &delayed;
    findings.count = 0;
    mu_finding_judge_config(&view, &findings);
    ck_assert_int_eq(told("pcmk_delay_base", "fence race"), 0);
}
END_TEST

START_TEST(a_stop_timeout_is_compared_with_the_unit_of_each_node)
{
    const struct mu_machine_service services[2][2] = {
        {{"app", 180000, NULL}, {"slow", 300000, NULL}},
        {{"app", 3600000, NULL}, {"slow", INT64_MAX, NULL}}};

    for (int i = 0; i < 2; i++) {
        machines[i].services = services[i];
        machines[i].services_count = 2;
    }
    judge();
    ck_assert_int_eq(told("b", "100 s is below the unit's TimeoutStopSec (3600"), 1);
    ck_assert_int_eq(told("b", "300 s is below the unit's TimeoutStopSec (inf"), 1);
    ck_assert_uint_eq(findings.count, 2);
}
END_TEST

START_TEST(a_missing_program_is_found_unless_the_cluster_mounts_it)
{
    const struct mu_machine_service services[] = {{"app", 1000, "/srv/a/run"},
                                                  {"slow", 1000, "/srv/ab/run"},
                                                  {"app", 0, NULL}};

    machines[0].services = services;
    machines[0].services_count = 2;
    machines[1].services = services + 2;
    machines[1].services_count = 1;
    judge();
    ck_assert_int_eq(told("a", "/srv/ab/run, is missing"), 1);
    ck_assert_int_eq(told("b", "was not checked"), 1);
    ck_assert_uint_eq(findings.count, 2);
}
END_TEST

START_TEST(a_quorum_device_needs_a_vote_and_ffsplit_an_even_number)
{
    struct mu_machine_quorum quorum = {.device = "ffsplit",
                                       .has_device_vote = true};
    struct mu_machine three[] = {machines[0], machines[1], machines[1]};

    machines[0].quorum = three[0].quorum = &quorum;
    judge();
    ck_assert_uint_eq(findings.count, 0);
    mu_finding_judge_machines(&view, three, 3, &findings);
    ck_assert_int_eq(told("a", "odd number of nodes (3)"), 1);
    quorum = (struct mu_machine_quorum){.device = "lms"};
    findings.count = 0;
    mu_finding_judge_machines(&view, three, 3, &findings);
    ck_assert_int_eq(told("a", "casts no vote"), 1);
    ck_assert_uint_eq(findings.count, 1);
}
END_TEST

START_TEST(a_ping_timeout_must_exceed_the_interval_of_knet)
{
    machines[0].ping_timeout_ms = 175;
    machines[1].ping_timeout_ms = 500;
    judge();
    ck_assert_int_eq(told("a", "ping timeout of 175 ms"), 1);
    ck_assert_uint_eq(findings.count, 1);
}
END_TEST

START_TEST(many_remote_nodes_need_higher_kernel_limits)
{
    struct mu_config config = *snapshot->config;
    struct mu_config_node *nodes = mu_arena_new(&arena, struct mu_config_node, 1002);

    machines[0].neighbors_max = machines[0].files_max = 1024;
    machines[1].neighbors_max = machines[1].files_max = 8192;
    judge();
    ck_assert_uint_eq(findings.count, 0);
    for (uint32_t i = 0; i < 1002; i++) {
        nodes[i] = config.nodes[i % 2];
        nodes[i].remote_kind = i < 2 ? MU_REMOTE_KIND_NONE : MU_REMOTE_KIND_REMOTE;
    }
    config.nodes = nodes;
    config.nodes_count = 1002;
    snapshot->config = &config;
    judge();
    ck_assert_int_eq(told("a", "holds 1024 entries (gc_thresh3): if the 1000 remote nodes"), 1);
    ck_assert_int_eq(told("a", "may open 1024 files"), 1);
    ck_assert_uint_eq(findings.count, 2);
}
END_TEST

/* Reads the example with 'replacement' in place of the first 'original'. */
static void
example_edit(const char *original, const char *replacement)
{
    const char *at = strstr(cib, original);
    const char *text =
        mu_text_make(&arena, "%.*s%s%s", (int)(at - cib), cib, replacement, at + strlen(original));

    ck_assert_int_eq(
        mu_cib_status_read_cib(&arena, (struct mu_span){(const unsigned char *)text, strlen(text)},
                               0, MU_CONFIG_LENIENT, &snapshot, NULL),
        0);
    view = mu_finding_look(&arena, snapshot, mu_sched_plan(&arena, snapshot, 0));
}

START_TEST(only_a_delay_that_differs_prevents_a_fence_race)
{
    static const struct {
        const char *name;
        const char *value;
        const char *remedy; /* Null: there is no race. */
    } cases[] = {
        {"pcmk_delay_base", "0", "param f set pcmk_delay_base a:15s"},
        {"pcmk_delay_base", "10s", "param f set pcmk_delay_base a:25s"},
        {"pcmk_delay_base", "a:10s;b:10s", "param f set pcmk_delay_base a:25s"},
        {"pcmk_delay_base", "a:15s", NULL},
        {"pcmk_delay_max", "10s", NULL},
    };

    example_edit("value=\"ab a\"/>",
                 mu_text_make(&arena, "value='a b'/><nvpair id='d' name='%s' value='%s'/>",
                              cases[_i].name, cases[_i].value));
    mu_finding_judge_config(&view, &findings);
    ck_assert_int_eq(told("pcmk_delay_base", "fence race"), cases[_i].remedy ? 1 : 0);
    for (size_t i = 0; i < findings.count; i++) {
        if (strcmp(findings.items[i].object, "pcmk_delay_base") == 0) {
            ck_assert_ptr_nonnull(strstr(findings.items[i].remedies.advice, cases[_i].remedy));
        }
    }
}
END_TEST

START_TEST(a_delay_of_a_later_device_prevents_no_fence_race)
{
    example_edit("</resources>",
                 "<primitive id='g' class='stonith' type='fence_x'><instance_attributes id='g-i'>"
                 "<nvpair id='g-l' name='pcmk_host_list' value='a'/>"
                 "<nvpair id='g-d' name='pcmk_delay_base' value='15s'/>"
                 "</instance_attributes></primitive></resources>");
    mu_finding_judge_config(&view, &findings);
    ck_assert_int_eq(told("pcmk_delay_base", "fence race"), 1);
}
END_TEST

START_TEST(the_priority_of_a_connection_is_reported_as_ineffective)
{
    struct mu_config config;
    struct mu_snapshot delayed;

    example_edit("</resources>",
                 "<primitive id='r' class='ocf' provider='pacemaker' type='remote'>"
                 "<meta_attributes id='r-m'><nvpair id='r-p' name='priority' value='100'/>"
                 "</meta_attributes></primitive></resources>");
    mu_finding_judge_config(&view, &findings);
    ck_assert_int_eq(told("r", "does not count for priority-fencing-delay"), 0);
    config = *snapshot->config;
    config.options.priority_fencing_delay_ms = 15000;
    delayed = *snapshot;
    delayed.config = &config;
    view.snapshot = &delayed;
    mu_finding_judge_config(&view, &findings);
    ck_assert_int_eq(told("r", "does not count for priority-fencing-delay"), 1);
}
END_TEST

START_TEST(no_fencing_is_announced_while_it_is_disabled)
{
    struct mu_config config = *snapshot->config;
    struct mu_snapshot unfenced = *snapshot;
    struct mu_plan plan = *view.plan;
    struct mu_plan_node nodes[2] = {plan.nodes_before[0], plan.nodes_before[1]};

    nodes[1].is_unclean = true;
    plan.nodes_before = nodes;
    config.options.fencing_enabled = false;
    unfenced.config = &config;
    unfenced.is_quorate = true;
    ck_assert_str_eq(mu_verdict_find_current_fault(&arena, &unfenced, &plan),
                     "b is unclean, and fencing is disabled");
}
END_TEST

START_TEST(there_is_no_fence_race_if_only_one_side_keeps_quorum)
{
    struct mu_machine_quorum quorum = {0};

    view.quorum = &quorum;
    mu_finding_judge_config(&view, &findings);
    ck_assert_int_eq(told("pcmk_delay_base", "fence race"), 0);
    quorum.is_two_node = true;
    mu_finding_judge_config(&view, &findings);
    ck_assert_int_eq(told("pcmk_delay_base", "fence race"), 1);
}
END_TEST

/* A host list is words: "ab" is not "a", and "b" is in neither. */
START_TEST(the_configuration_is_judged_without_any_machine)
{
    mu_finding_judge_config(&view, &findings);
    ck_assert_int_eq(told("b", "no fence device can fence this node"), 1);
    ck_assert_int_eq(told("configuration", "nobody is reset"), 0); /* By verify. */
    ck_assert_int_eq(told("a", "no fence device can fence this node"), 0);
    ck_assert_int_eq(told("f", "can take 90 s"), 1);
    ck_assert_int_eq(told("f", "is not running"), 1);
    ck_assert_int_eq(told("ip", "failure-timeout (20 s)"), 1);
}
END_TEST

START_TEST(a_fence_device_is_not_blamed_for_what_delays_its_start)
{
    snapshot->is_quorate = true;
    view.plan = mu_sched_plan(&arena, snapshot, 0);
    mu_finding_judge_config(&view, &findings);
    ck_assert_int_eq(told("f", "its start is pending"), 1);
    ck_assert_int_eq(told("quorum", ""), 0);

    findings.count = 0;
    snapshot->is_quorate = false;
    view.plan = mu_sched_plan(&arena, snapshot, 0);
    view.lacks_quorum = true;
    mu_finding_judge_config(&view, &findings);
    ck_assert_int_eq(told("quorum", "no quorum"), 1);
    ck_assert_int_eq(told("f", "is not running"), 0);
}
END_TEST

/* A leftover move of a promoted role costs data when its node comes back; one that
 * the cluster ends is nobody's concern. */
START_TEST(a_promoted_role_that_is_moved_for_good_is_found)
{
    struct mu_config config = *snapshot->config;
    struct mu_snapshot moved = *snapshot;
    const struct mu_config_location location = {.id = "cli-prefer-ip",
                                                .resource = 0,
                                                .role = MU_ROLE_PROMOTED,
                                                .node = "a"};

    config.locations = &location;
    config.locations_count = 1;
    moved.config = &config;
    ck_assert_str_eq(config.resources[0].id, "ip");
    mu_finding_judge_config(&view, &findings);
    ck_assert_int_eq(told("ip", "promoted role to a"), 0);
    view.snapshot = &moved;
    mu_finding_judge_config(&view, &findings);
    ck_assert_int_eq(told("ip", "promoted role to a"), 1);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("finding");
    TCase *tcase = tcase_create("finding");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, two_sound_machines_give_no_finding);
    tcase_add_test(tcase, self_fencing_depends_on_the_settings_of_each_machine);
    tcase_add_test(tcase, an_agent_matters_only_where_its_resource_may_run);
    tcase_add_test(tcase, an_agent_does_not_matter_where_a_rule_bans_its_resource);
    tcase_add_loop_test(tcase, a_remote_node_without_a_device_must_be_armed, 0, 2);
    tcase_add_test(tcase, an_alert_without_its_program_is_told_of);
    tcase_add_test(tcase, a_clock_that_is_off_is_worse_the_more_it_is_off);
    tcase_add_test(tcase, an_address_of_the_cluster_on_the_wrong_machine_is_found);
    tcase_add_test(tcase, links_that_differ_or_are_down_are_found);
    tcase_add_test(tcase, a_token_fits_the_choice_and_the_network);
    tcase_add_test(tcase, the_shortest_timer_limits_the_pause);
    tcase_add_test(tcase, what_only_a_boot_or_a_full_disk_would_show_is_found);
    tcase_add_test(tcase, a_machine_without_an_answer_is_not_taken_for_sound);
    tcase_add_test(tcase, the_configuration_is_judged_without_any_machine);
    tcase_add_test(tcase, a_promoted_role_that_is_moved_for_good_is_found);
    tcase_add_test(tcase, a_finding_that_nodes_share_is_reported_once);
    tcase_add_test(tcase, a_full_disk_is_a_high_risk);
    tcase_add_test(tcase, a_fence_device_is_not_blamed_for_what_delays_its_start);
    tcase_add_test(tcase, two_nodes_without_a_delay_are_warned_of_a_fence_race);
    tcase_add_test(tcase, a_stop_timeout_is_compared_with_the_unit_of_each_node);
    tcase_add_test(tcase, a_missing_program_is_found_unless_the_cluster_mounts_it);
    tcase_add_test(tcase, a_ping_timeout_must_exceed_the_interval_of_knet);
    tcase_add_test(tcase, many_remote_nodes_need_higher_kernel_limits);
    tcase_add_test(tcase, a_quorum_device_needs_a_vote_and_ffsplit_an_even_number);
    tcase_add_test(tcase, a_delay_of_a_later_device_prevents_no_fence_race);
    tcase_add_test(tcase, the_priority_of_a_connection_is_reported_as_ineffective);
    tcase_add_test(tcase, no_fencing_is_announced_while_it_is_disabled);
    tcase_add_test(tcase, there_is_no_fence_race_if_only_one_side_keeps_quorum);
    tcase_add_loop_test(tcase, only_a_delay_that_differs_prevents_a_fence_race, 0, 5);
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_NORMAL);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
