/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a handover copies, and what it names. */

#include <check.h>
#include <stdlib.h>

#include "adopt/cib_review.h"
#include "adopt/service.h"
#include "base/array.h"

#define SYSCONFIG "/etc/sysconfig/pacemaker"
#define PACKAGED "[Unit]\nAfter=syslog.service\n[Service]\nType=simple\nEnvironmentFile=-" SYSCONFIG

static struct mu_arena arena;
static struct mu_review review;

static void
setup(void)
{
    mu_arena_init(&arena, 64 << 20);
    review = (struct mu_review){.arena = &arena};
}

static void
teardown(void)
{
    mu_arena_done(&arena);
}

/* 'expected' is a part of the only warning; null if there must be none. */
static void
warning_assert(const char *expected)
{
    const char *last =
        review.warnings.count ? review.warnings.items[review.warnings.count - 1] : "";

    ck_assert_msg(review.warnings.count == (expected ? 1U : 0U), "%zu: %s", review.warnings.count,
                  last);
    ck_assert_msg(strstr(last, expected ? expected : "") && !strstr(last, "hidden"), "%s", last);
}

static const char *
text_or_empty(const char *text)
{
    return text ? text : "";
}

static const struct service_case {
    const char *environment, *drop_in, *properties;
    const char *variables, *directives, *warning;
    bool is_back, is_refused;
} services[] = {
    {.environment = "# A=1\n;B=2\nexport C=3\nVALGRIND_OPTS=x\nPCMK_debug=\"no\"\nLC_ALL=de_DE\n"},
    {.environment = "SBD_DEVICE=hidden", .warning = "move the variable"},
    {.environment = "\xEF\xBB\xBFZ=1\r\nhidden/+==\nA='1'\r\nB=2\\",
     .variables = "A='1'\r\nB=2\\\n\n"},
    {.drop_in = "\xEF\xBB\xBF[Service]\r\nTimeoutStopSec=1h\r\n",
     .directives = "[Service]\nTimeoutStopSec=1h\n"},
    {.environment = "# Agents\rA=1\rB='2'\r", .variables = "A=1\nB='2'\n"},
    {.drop_in = "[Service]\rTimeoutStopSec=1h\r", .directives = "[Service]\nTimeoutStopSec=1h\n"},
    {.drop_in = "[Service]\nTimeoutStopSec=60", .warning = "TimeoutStopSec="},
    {.drop_in = "[Service]\nEnvironmentFile=/etc/%p.env", .warning = "EnvironmentFile="},
    {.drop_in = "[Service]\nEnvironment=A=%n B=%%n",
     .directives = "[Service]\nEnvironment=B=%%n\n",
     .warning = "A in drop-in"},
    {.drop_in = "[Service]\nEnvironmentFile=" SYSCONFIG},
    {.drop_in = "[Unit]\nBindsTo=sbd.service", .warning = "BindsTo="},
    {.properties = "Requires=a.service\nConsistsOf=a.service", .warning = "the handover stops it"},
    {.properties = "RequisiteOf=web.service", .warning = "stops it", .is_refused = true},
    {.properties = "WantedBy=web.service", .warning = "would stop the new"},
    {.properties = "After=late.service", .warning = "After=late.service"},
    {.properties = "After=multi-user.target\nWantedBy=multi-user.target", .warning = "After="},
    {.environment = "A=1\n B = 'x\nPCMK_debug=1'\nA=it's \\\n#2\nHA_RSCTMP=\"/\\\"",
     .variables = "B = 'x\nPCMK_debug=1'\nA=it's \\\n#2\nHA_RSCTMP=\"/\\\"\"\n"},
    {.environment = "HA_debug=yes", .warning = "log_level"},
    {.environment = "PCMK_later=hidden", .warning = "PCMK_later in " SYSCONFIG},
    {.environment = "OCF_RESKEY_x=hidden", .warning = "does not pass it"},
    {.environment = "OWN='1'"},
    {.environment = "OWN=hidden", .warning = "sets another value"},
    {.environment = "A=hidden\nOWN=1\nPCMK_debug=1", .warning = "copy the var", .is_back = true},
    {.drop_in =
         "[Service]\nEnvironment=Z=1\nEnvironment=\nEnvironment=\"A=1 2\" \\\n#x\nPCMK_debug=1",
     .directives = "[Service]\nEnvironment=\"A=1 2\"\n",
     .warning = "PCMK_debug in drop-in"},
    {.drop_in = "[Service]\nLimitNPROC=9\nEnvironmentFile=/a\nExecStartPre=hidden\n",
     .directives = "[Service]\nLimitNPROC=9\nEnvironmentFile=/a\n",
     .warning = "ExecStartPre="},
    {.drop_in = "[Service]\nLimitNPROC=9", .warning = "LimitNPROC=", .is_back = true},
    {.properties = "After=\"a\\\\x2db.mount\" syslog.service web.service sbd.service\nWants=\n",
     .directives = "[Unit]\nAfter=a\\x2db.mount\n"},
    {.properties = "Before=a.service", .warning = "Before=a.service"},
    {.properties = "Before=a.service\nRequiredBy=a.service", .warning = "the handover stops it"},
    {.properties = "WantedBy=a.service multi-user.target", .warning = "would stop the new"},
    {.drop_in = "[Unit]\nAfter=a.service",
     .properties = "After=a.service var.mount",
     .warning = "After=a.service",
     .is_back = true},
};

START_TEST(a_setting_of_the_unit_is_copied_or_named)
{
    const struct service_case *one = &services[_i];
    struct mu_service from = {.unit = "old.service", .resource_units = "web.service"};
    struct mu_service to = {.unit = "new.service", .environment_file = "/new"};
    struct mu_service_copy copy;

    review.is_back = one->is_back;
    mu_assignment_parse_unit(&arena, "unit", PACKAGED, &from.packaged);
    mu_assignment_parse_unit(&arena, "unit", PACKAGED, &from.settings);
    mu_assignment_parse_unit(&arena, "drop-in", text_or_empty(one->drop_in), &from.settings);
    mu_assignment_parse_unit(&arena, "", text_or_empty(one->properties), &from.properties);
    mu_assignment_parse_environment(&arena, SYSCONFIG, text_or_empty(one->environment),
                                    &from.settings);
    mu_assignment_parse_environment(&arena, "/new", "OWN=1", &to.settings);
    mu_assignment_parse_unit(&arena, "", "Before=late.service", &to.properties);
    mu_assignment_parse_environment(&arena, "/etc/default/sbd", "SBD_OPTS=-v", &from.settings);
    copy = mu_service_review(&review, &from, &to);
    ck_assert_int_eq(review.casualty != NULL, one->is_refused);
    ck_assert_str_eq(copy.variables, text_or_empty(one->variables));
    ck_assert_pstr_eq(strchr(copy.drop_in, '['), one->directives);
    warning_assert(one->warning);
}
END_TEST

START_TEST(a_second_copy_replaces_the_first)
{
    const char *first = mu_service_replace_variables(&arena, "OWN=1", "A=1\n");

    ck_assert_str_eq(mu_service_replace_variables(&arena, first, "A=1\n"), first);
    ck_assert_str_eq(mu_service_replace_variables(&arena, first, ""), "OWN=1");
}
END_TEST

START_TEST(a_return_names_the_watchdog)
{
    review.is_back = true;
    mu_service_review_daemon(&review, "conf", "log_level = debug\nwatchdog = /dev/x\n");
    warning_assert("use sbd");
}
END_TEST

#define PAIR(set, name, value) \
    "<" set " id='s'><nvpair id='p' name='" name "' value='" value "'/></" set ">"
#define PROPERTY(name, value) \
    "<crm_config>" PAIR("cluster_property_set", name, value) "</crm_config>"
#define RESOURCE(agent, content) \
    "<resources><primitive id='r' " agent ">" content "</primitive></resources>"
#define DUMMY "class='ocf' provider='heartbeat' type='Dummy'"

static const struct cib_case {
    bool is_back;
    const char *configuration;
    const char *concurrent_default;
    const char *warning;
} cibs[] = {
    {false, RESOURCE("provider='pacemaker' type='remote'", ""), "yes", "pacemaker_remote"},
    {true, RESOURCE(DUMMY, PAIR("meta_attributes", "remote-node", "g")), "yes", "muster-remoted"},
    {false, RESOURCE("class='ocf' type='mariadb'", ""), "yes", "private node attributes"},
    {false, "<alerts><alert id='a'>" PAIR("meta_attributes", "enabled", "no") "</alert></alerts>",
     "yes", "enabled will take effect"},
    {false, "", "false", "concurrent-fencing will change from false to true"},
    {true, "", "false", "concurrent-fencing will change from true to false"},
    {false, PROPERTY("concurrent-fencing", "no"), "false", NULL},
    {false, PROPERTY("later", "1"), "yes", "later will have no effect"},
    {false, PROPERTY("fencing-enabled", "no"), "yes", "will take effect"},
    {false, "<constraints><rsc_order id='o' first-instance='0'/></constraints>", "yes",
     "whole clone"},
    {true, RESOURCE("provider='muster' type='postgresql'", ""), "yes", "without musterd"},
    {true, PROPERTY("hana_site", "1"), "yes", NULL},
    {true, PROPERTY("self-fencing", "no"), "yes", NULL},
    {true, PROPERTY("self-fencing", "yes"), "yes", "use sbd"},
    {true, PROPERTY("job-queue-a", "at-once=1"), "yes", "job list"},
    {true, RESOURCE(DUMMY, PAIR("meta_attributes", "priority", "1")), "yes", NULL},
    {true, RESOURCE(DUMMY, PAIR("meta_attributes", "health-check", "tcp://hidden:1")), "yes",
     "resource \"r\": health-check"},
    {true, RESOURCE(DUMMY, PAIR("instance_attributes", "a", "lrm://")), "yes", "unstash"},
    {true, RESOURCE("class='systemd' type='a'", ""), "yes", "(stop 100 s, start 100 s)"},
    {true, RESOURCE("class='ocf' provider='muster' type='later'", ""), "yes", "without musterd"},
    {true,
     "<alerts><alert id='a' path='/a'>" PAIR("meta_attributes", "events",
                                             "all") "</alert></alerts>",
     "yes", "alert \"a\": events"},
    {false, RESOURCE("template='t'", PAIR("instance_attributes", "pcmk_later", "1")), "yes",
     "pcmk_later"},
};

START_TEST(a_setting_of_the_cib_is_obeyed_or_named)
{
    const struct cib_case *one = &cibs[_i];
    const char *xml = mu_text_make(&arena, "<cib epoch='1'><configuration>%s</configuration></cib>",
                                   one->configuration);
    struct mu_cib_review_pacemaker pacemaker = {.features = "Pacemaker 2.1.5 (Build: a)"};
    struct mu_errbuf err = {0};
    struct mu_doc *cib = NULL;

    review.is_back = one->is_back;
    mu_cib_review_add_options(
        &arena,
        mu_text_make(&arena,
                     "<a><parameter name='later'><content/></parameter>"
                     "<parameter name='stonith-timeout'><content default='1min'/></parameter>"
                     "<parameter name='concurrent-fencing'><content default='%s'/></parameter></a>",
                     one->concurrent_default),
        &pacemaker);
    ck_assert_int_eq(
        mu_doc_parse((struct mu_span){(const unsigned char *)xml, strlen(xml)}, &cib, &err), 0);
    mu_cib_review_run(&review, cib, &pacemaker, 0);
    mu_doc_free(cib);
    ck_assert_pstr_eq(review.casualty, strstr(xml, "postgresql") ? "resource \"r\"" : NULL);
    warning_assert(one->warning);
}
END_TEST

#define NODE_RULE(set) \
    "<" set \
    " id='s'><rule id='u'><expression id='e' attribute='a' operation='defined'/></rule></" set ">"
#define COLOCATION(score) \
    "<constraints><rsc_colocation id='c' with-rsc-role='Promoted' score='" score "'/></constraints>"

static const struct {
    const char *schema, *configuration, *warning;
} meanings[] = {
    {"4.0", "<op_defaults>" NODE_RULE("meta_attributes") "</op_defaults>", "node attributes"},
    {"3.9", "<op_defaults>" NODE_RULE("meta_attributes") "</op_defaults>", NULL},
    {"4.0", RESOURCE(DUMMY, NODE_RULE("instance_attributes")), NULL},
    {"4.0", COLOCATION("2000"), "promotion priority"},
    {"4.0", COLOCATION("INFINITY"), NULL},
    {"4.0",
     "<resources><clone id='c'><group id='g'/>" PAIR("meta_attributes", "promotable",
                                                     "true") "</clone></resources>",
     "promotion priority"},
};

START_TEST(a_meaning_that_pacemaker_3_changed_is_named)
{
    const char *xml = mu_text_make(
        &arena, "<cib validate-with='pacemaker-%s'><configuration>%s</configuration></cib>",
        meanings[_i].schema, meanings[_i].configuration);
    struct mu_cib_review_pacemaker pacemaker = {0};
    struct mu_doc *cib = NULL;

    mu_cib_review_add_options(
        &arena, "<a><parameter name='batch-limit'><content default='0'/></parameter></a>",
        &pacemaker);
    ck_assert_int_eq(
        mu_doc_parse((struct mu_span){(const unsigned char *)xml, strlen(xml)}, &cib, NULL), 0);
    mu_cib_review_run(&review, cib, &pacemaker, 0);
    mu_doc_free(cib);
    warning_assert(meanings[_i].warning);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("adopt_review");
    TCase *all = tcase_create("all");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_checked_fixture(all, setup, teardown);
    tcase_add_loop_test(all, a_setting_of_the_unit_is_copied_or_named, 0, MU_COUNT(services));
    tcase_add_test(all, a_second_copy_replaces_the_first);
    tcase_add_test(all, a_return_names_the_watchdog);
    tcase_add_loop_test(all, a_setting_of_the_cib_is_obeyed_or_named, 0, MU_COUNT(cibs));
    tcase_add_loop_test(all, a_meaning_that_pacemaker_3_changed_is_named, 0, MU_COUNT(meanings));
    suite_add_tcase(suite, all);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
