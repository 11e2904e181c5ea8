/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Self-fencing in the configuration: what enables it, and what is refused or warned about. */

#include <arpa/inet.h>
#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "base/prng.h"
#include "base/text.h"
#include "crm/crm.h"
#include "crm/lease_check.h"
#include "crm/verify.h"
#include "doc/doc.h"
#include "model/lease.h"
#include "model/witness.h"

#define COUNT(array) ((int)(sizeof(array) / sizeof((array)[0])))
#define ON "property self-fencing=true "
#define THIRD "\nnode 3: n3"
#define SBD "primitive s stonith:fence_sbd params "
#define POWER \
    "\nprimitive p stonith:fence_x params pcmk_host_list=\"n1 n2 n3\" " \
    "op monitor interval=1h\n"

static struct mu_arena arena;
static struct mu_report report;
static struct mu_doc *cib;

static struct mu_span
span_of(const char *text)
{
    return (struct mu_span){(const unsigned char *)text, strlen(text)};
}

static void
setup(void)
{
    static const char base[] =
        "<cib validate-with=\"pacemaker-3.9\"><configuration><crm_config/><nodes>"
        "<node id=\"1\" uname=\"n1\"/><node id=\"2\" uname=\"n2\"/></nodes><resources>"
        "<primitive id=\"a\" class=\"ocf\" provider=\"pacemaker\" type=\"Dummy\"><operations>"
        "<op id=\"m\" name=\"monitor\" interval=\"10s\"/></operations></primitive>"
        "</resources><constraints/></configuration></cib>";

    mu_arena_init(&arena, 1u << 30);
    mu_report_init(&report, &arena);
    ck_assert_int_eq(mu_doc_parse(span_of(base), &cib, NULL), 0);
}

static void
teardown(void)
{
    mu_doc_free(cib);
    mu_arena_done(&arena);
}

static int
apply(const char *text)
{
    return mu_crm_apply(cib, span_of(text), &(struct mu_crm_options){.mode = MU_CRM_TYPED},
                        &report);
}

static const struct mu_config *
config_read(void)
{
    const struct mu_config *config;

    ck_assert_int_eq(mu_config_read(&arena, cib, MU_CONFIG_STRICT, &config, NULL), 0);
    return config;
}

static const struct {
    const char *text;
    bool is_refused;
    const char *message; /* Null: there is none at all. */
} findings[] = {
    {ON THIRD, false, NULL},
    {ON "self-fencing-witness=[2001:db8::9]:99 self-fencing-outage=1min", false, NULL},
    {"property stonith-watchdog-timeout=10s" THIRD, false, NULL},
    {"property stonith-watchdog-timeout=-1" THIRD, false, NULL},
    {SBD "devices=/dev/a,/dev/b,/dev/c pcmk_action_limit=-1 pcmk_delay_max=5", false, NULL},
    {ON THIRD POWER "fencing_topology p watchdog", false, NULL},
    {ON "self-fencing-outage=2h", true, "above the maximum of 3600s"},
    {ON "self-fencing-outage=-3s", true, "below the minimum"},
    {ON "self-fencing-outage=2500ms", true, "specify 3s"},
    {"property self-fencing=ture", true, "not a boolean"},
    {ON "self-fencing-witness=arbiter.example.com", true, "is not an IP address"},
    {ON "self-fencing-witness=n1", true, "is not an IP address"},
    {ON "self-fencing-witness=192.0.2.9:0", true, "invalid port"},
    {ON "self-fencing-witness=fe80::1", true, "link-local"},
    {ON "self-fencing-witness=192.0.2.3:99\nnode 3: 192.0.2.3", true, "is the cluster node"},
    {SBD "devices=/dev/a,/dev/b,/dev/c,/dev/d", true, "names 4 disks"},
    {SBD "devices=\"/dev/a;/dev/a\"", true, "twice"},
    {SBD "devices=sda", true, "not an absolute path"},
    {SBD "devices=/dev/a sbd_device=/dev/b", true, "both devices and sbd_device"},
    {SBD "devices=/dev/a\nprimitive t stonith:external/sbd", true, "both name SBD disks"},
    {SBD "devices=/dev/a power_timeout=30", false, "power_timeout has no effect unless the sbd"},
    {SBD "devices=/dev/a pcmk_host_map=\"n1:a;n2:b\"", false, "under their own names"},
    {SBD "devices=/dev/a pcmk_reboot_action=off", false, "set fencing-action"},
    {SBD "devices=/dev/a meta provides=unfencing", false, "nothing to unfence"},
    {"property stonith-watchdog-timeout=10s self-fencing-outage=10s" THIRD, false,
     "(10.0 s) is shorter than the 12.1 s"},
    {ON THIRD POWER "fencing_topology n2: p", false, "node \"n2\" does not fence itself"},
    {SBD "devices=/dev/a\nproperty self-fencing=false", false, "\"s\" (fence_sbd) keeps"},
    {"property self-fencing=no stonith-watchdog-timeout=-1", false, "watchdog-timeout keeps"},
    {SBD "devices=/dev/a meta target-role=Stopped" POWER "property self-fencing=no", false, NULL},
    {ON "self-fencing-witness=none" THIRD, false, NULL},
    {ON "self-fencing-witness=none", false, "without a third voter"},
    {ON, false, "without a third voter"},
    {ON "fencing-action=off" THIRD, false, "powers itself off"},
    {ON "fencing-enabled=false", false, "self-fencing has no effect while fencing is disabled"},
    {"property self-fencing-witness=192.0.2.9", false, "witness has no effect while self-fencing"},
    {"property self-fencing-outage=5s", false, "outage has no effect while self-fencing"},
    {POWER "fencing_topology p watchdog", false, "\"watchdog\" has no effect while self-fencing"},
    {"property have-watchdog=true", false, "set self-fencing=true"},
};

START_TEST(findings_have_cause_and_remedy)
{
    const char *expected = findings[_i].message;
    int result = apply(findings[_i].text);
    bool is_found = false;

    if (result == 0) {
        result = mu_verify_config(cib, &(struct mu_verify_options){0}, &report);
    }
    for (size_t i = 0; i < report.count; i++) {
        ck_assert_msg(expected, "%s: %s", findings[_i].text, report.items[i].message);
        is_found |= strstr(report.items[i].message, expected) != NULL;
    }
    ck_assert_msg(is_found || !expected, "%s: %s", findings[_i].text,
                  report.count > 0 ? report.items[0].message : "no message");
    ck_assert_int_eq(result < 0, findings[_i].is_refused);
}
END_TEST

static const struct {
    const char *text;
    bool is_on;
    bool covers_n1;
} policies[] = {
    {ON, true, true},
    {ON "fencing-enabled=false", false, false},
    {"property have-watchdog=true", false, false},
    {"property stonith-watchdog-timeout=0", false, false},
    {"property stonith-watchdog-timeout=-1", true, true},
    {"primitive s stonith:external/sbd", true, true},
    {"primitive s stonith:fence_sbd meta target-role=Stopped", false, false},
    {ON "\nprimitive watchdog stonith:fence_watchdog params pcmk_host_list=n2", true, false},
    {ON POWER "fencing_topology n1: p", true, false},
    {ON POWER "fencing_topology n2: p", true, true},
    {ON POWER "fencing_topology n1: p,watchdog", true, true},
    {SBD "devices=/dev/a" POWER "fencing_topology n1: p s", true, true},
};

START_TEST(properties_and_devices_enable_it)
{
    const struct mu_status_node node = {.name = "n1", .id = "1"};
    struct mu_params_context context = {.node = &node, .resource = MU_CONFIG_NONE};

    ck_assert_int_eq(apply(policies[_i].text), 0);
    context.config = config_read();
    ck_assert_int_eq(mu_lease_read_policy(&arena, context.config, 0).is_on, policies[_i].is_on);
    ck_assert_int_eq(mu_lease_covers_node(&arena, &context), policies[_i].covers_n1);
}
END_TEST

START_TEST(the_policy_has_the_disks_and_the_waits)
{
    struct mu_lease_policy policy;

    ck_assert_int_eq(apply("property stonith-watchdog-timeout=-1 self-fencing-outage=7\n"
                           "primitive s stonith:external/sbd params sbd_device=\"/dev/a; /dev/b\""),
                     0);
    policy = mu_lease_read_policy(&arena, config_read(), 0);
    ck_assert_int_eq(policy.least_ms, -1);
    ck_assert_int_eq(policy.outage_ms, 7000);
    ck_assert_uint_eq(policy.disks_count, 2);
    ck_assert_str_eq(policy.disks[1], "/dev/b");
}
END_TEST

/* Replicas of both releases must agree on what the reader refuses. */
START_TEST(an_invalid_value_from_release_0_2_stays_readable)
{
    const struct mu_config *config;

    ck_assert_int_eq(apply("property self-fencing-outage=5s"), 0);
    mu_doc_set(mu_doc_edit(
                   cib, mu_doc_find(mu_doc_root(cib), "cib-bootstrap-options-self-fencing-outage")),
               "value", "soon");
    config = config_read();
    ck_assert_ptr_nonnull(mu_lease_validate_change(&arena, config, NULL));
    ck_assert_ptr_null(mu_lease_validate_change(&arena, config, config));
}
END_TEST

START_TEST(no_link_of_a_node_can_be_the_witness)
{
    struct mu_ringconf_node node = {.name = "n1", .addresses = {"a", "192.0.2.1", "2001:db8::1"}};
    const struct mu_ringconf conf = {.nodes = &node, .nodes_count = 1};

    mu_lease_check_witness(&conf, "192.0.2.9", &report);
    ck_assert_uint_eq(report.count, 0);
    mu_lease_check_witness(&conf, "192.0.2.1:99", &report);
    mu_lease_check_witness(&conf, "[2001:DB8:0::1]", &report);
    ck_assert_uint_eq(report.errors_count, 2);
    ck_assert_ptr_nonnull(strstr(report.items[0].message, "is the cluster node \"n1\""));
}
END_TEST

START_TEST(a_status_survives_its_attribute)
{
    const struct mu_lease_status sent = {
        .state = MU_LEASE_LAPSED,
        .outage_ms = 3000,
        .wait_ms = 4188,
        .timing = MU_GUARD_TIMING_LATE,
        .disks = mu_lease_append_entry(&arena, (struct mu_lease_list){"/a"}, "/b")};
    struct mu_lease_attributes pairs =
        mu_lease_encode_changes(&arena, &sent, MU_LEASE_FIELDS_ALL, &(struct mu_status_node){0});
    const struct mu_status_node node = {.attributes = pairs.items, .attributes_count = pairs.count};
    struct mu_lease_status read = mu_lease_read_status(&node);

    ck_assert_uint_eq(pairs.count, 3);
    ck_assert_str_eq(pairs.items[0].value, "late");
    ck_assert_str_eq(pairs.items[1].value, "/a\n/b");
    ck_assert_str_eq(pairs.items[2].value, "no-lease 3000 4188");
    ck_assert_uint_eq(mu_lease_encode_changes(&arena, &read, MU_LEASE_FIELDS_ALL, &node).count, 0);
    ck_assert_str_eq(mu_lease_decode_list(&arena, read.disks).items[1].name, "/b");
    ck_assert_int_eq(read.state, MU_LEASE_LAPSED);
    ck_assert_int_eq(read.outage_ms, 3000);
    ck_assert_int_eq(read.wait_ms, 4188);
    pairs.items[2].value = "arm 99999999999999999999 -4";
    read = mu_lease_read_status(&node);
    ck_assert_int_eq(read.state, MU_LEASE_UNKNOWN);
    ck_assert_int_eq(read.outage_ms + read.wait_ms, 0);
}
END_TEST

START_TEST(ipv6_addresses_are_read_as_by_the_c_library)
{
    static const char *const parts[] = {
        "1:", "db8:", "2001:", "ABCD:", ":", "::", "7", "0:", "1:2:3:", "12345", "g", "9.8.7.6"};
    struct mu_prng prng;
    unsigned valid_count = 0;

    mu_prng_init(&prng, 1);
    for (unsigned i = 0; i < 50000; i++) {
        const char *text = "2001:";
        struct mu_witness_address address;
        uint8_t ip[16];
        bool is_valid;

        for (uint64_t left = 1 + mu_prng_below(&prng, 7); left > 0; left--) {
            text = mu_text_make(&arena, "%s%s", text, parts[mu_prng_below(&prng, COUNT(parts))]);
        }
        is_valid = inet_pton(AF_INET6, text, ip) == 1;
        if (is_valid != !mu_witness_parse(mu_text_make(&arena, "[%s]:7", text), &address) ||
            (is_valid && (memcmp(ip, address.ip, sizeof(ip)) != 0 || address.port != 7))) {
            ck_abort_msg("%s", text);
        }
        valid_count += is_valid;
    }
    ck_assert_uint_gt(valid_count, 500);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("lease_config");
    TCase *tests = tcase_create("all");
    SRunner *runner = srunner_create(suite);
    int failed_count;

    tcase_set_timeout(tests, 120);
    tcase_add_checked_fixture(tests, setup, teardown);
    tcase_add_loop_test(tests, findings_have_cause_and_remedy, 0, COUNT(findings));
    tcase_add_loop_test(tests, properties_and_devices_enable_it, 0, COUNT(policies));
    tcase_add_test(tests, the_policy_has_the_disks_and_the_waits);
    tcase_add_test(tests, an_invalid_value_from_release_0_2_stays_readable);
    tcase_add_test(tests, no_link_of_a_node_can_be_the_witness);
    tcase_add_test(tests, a_status_survives_its_attribute);
    tcase_add_test(tests, ipv6_addresses_are_read_as_by_the_c_library);
    suite_add_tcase(suite, tests);
    srunner_run_all(runner, CK_ENV);
    failed_count = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed_count == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
