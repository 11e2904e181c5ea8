/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A file changes only what the operator has declared, whenever the file was saved. */

#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "base/prng.h"
#include "crm/crm.h"
#include "crm/data_record.h"
#include "crm/preserve.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))
#define RESOURCES "primitive web Dummy meta priority=1\nprimitive db Stateful\n"
#define CLUSTER "node 1: n1\nnode 2: n2\n" RESOURCES "clone dbs db meta promotable=true\n"
#define FENCE(id, node) "location " id " dbs rule $role=Master -inf: #uname ne " node

/* Statements that write an entry, write another value, and delete the entry. */
static const struct writes {
    enum mu_change_source source;
    enum mu_writer_kind writer;
    const char *texts[3];
} writes[] = {
    {MU_SOURCE_AGENT,
     MU_WRITER_AGENT,
     {"node n2 attributes copy=good", "node n2 attributes copy=stale", "node n2"}},
    {MU_SOURCE_AGENT,
     MU_WRITER_AGENT,
     {"primitive db Stateful params at=1", "primitive db Stateful params at=2",
      "primitive db Stateful"}},
    {MU_SOURCE_EXTERNAL,
     MU_WRITER_AGENT,
     {"property sr: site_B=SOK", "property sr: site_B=SFAIL", "delete sr"}},
    {MU_SOURCE_EXTERNAL,
     MU_WRITER_AGENT,
     {FENCE("peer", "n1"), FENCE("peer", "n2"), "delete peer"}},
    {MU_SOURCE_COMMAND,
     MU_WRITER_OVERRIDE,
     {"node n1 attributes standby=on", "node n1 attributes standby=off", "node n1"}},
    {MU_SOURCE_EXTERNAL,
     MU_WRITER_OVERRIDE,
     {"property maintenance-mode=true", "property maintenance-mode=false",
      "delete cib-bootstrap-options"}},
    {MU_SOURCE_COMMAND,
     MU_WRITER_OVERRIDE,
     {"location cli-prefer-web web inf: n1", "location cli-prefer-web web inf: n2",
      "delete cli-prefer-web"}},
    {MU_SOURCE_COMMAND,
     MU_WRITER_OVERRIDE,
     {"primitive web Dummy meta $id=cli-maintenance-web inf: rule date lt 2099-01-01 "
      "maintenance=true meta $id=web-meta_attributes priority=1",
      "primitive web Dummy meta $id=web-meta_attributes priority=1 is-managed=false",
      "primitive web Dummy meta $id=web-meta_attributes priority=1"}},
};

static struct mu_arena arena;
static struct mu_doc *current;
static struct mu_writers writers;
static struct mu_preserve options;

static struct mu_doc *
text_apply(const char *text, enum mu_crm_mode mode)
{
    struct mu_doc *doc = mu_doc_copy(current);
    struct mu_report report;

    mu_report_init(&report, &arena);
    if (mu_crm_apply(doc, (struct mu_span){(const unsigned char *)text, strlen(text)},
                     &(struct mu_crm_options){.mode = mode}, &report)) {
        ck_abort_msg("%s: %s", text, report.items[0].message);
    }
    return doc;
}

static enum mu_writer_kind
commit(struct mu_doc *doc, enum mu_change_source source)
{
    const enum mu_writer_kind writer = mu_writers_record(
        &writers, mu_cib_entry_list(&arena, current), mu_cib_entry_list(&arena, doc), source, true);

    mu_doc_free(current);
    current = doc;
    return writer;
}

static enum mu_writer_kind
change(enum mu_change_source source, const char *text)
{
    return commit(text_apply(text, strstr(text, "delete") ? MU_CRM_TYPED : MU_CRM_UPDATE), source);
}

static mu_preserve_findings
apply_as(const char *text, enum mu_preserve_origin origin)
{
    mu_preserve_findings findings;

    options.proposed = text_apply(text, MU_CRM_PUSH);
    options.current = current;
    options.writers = writers;
    options.origin = origin;
    findings = mu_preserve_merge_into_proposal(&arena, &options);
    (void)commit(options.proposed, MU_SOURCE_FILE);
    return findings;
}

static mu_preserve_findings
apply(const char *text)
{
    const struct mu_span span = {(const unsigned char *)text, strlen(text)};

    return apply_as(text, mu_preserve_classify_origin(&arena, span));
}

static const char *
print(enum mu_crm_detail detail)
{
    struct mu_text_buffer text;
    struct mu_report report;

    mu_report_init(&report, &arena);
    mu_text_buffer_init(&text, &arena);
    ck_assert(!mu_crm_print(current, &(struct mu_crm_selection){0},
                            &(struct mu_crm_print_options){.detail = detail}, &report, &text));
    return text.data;
}

static bool
has(const char *text)
{
    return strstr(print(MU_CRM_BRIEF), text);
}

static bool
is_only(mu_preserve_findings findings, enum mu_preserve_outcome outcome)
{
    return findings.count == 1 && findings.items[0].outcome == outcome;
}

static void
setup(void)
{
    mu_arena_init(&arena, 1 << 30);
    current = mu_doc_new("configuration");
    writers = (struct mu_writers){.is_tracked = true};
    options = (struct mu_preserve){0};
    (void)apply(CLUSTER);
}

static void
teardown(void)
{
    mu_doc_free(current);
    mu_arena_done(&arena);
}

START_TEST(no_saved_file_changes_what_others_wrote)
{
    const char *files[30] = {CLUSTER};
    unsigned steps[COUNT(writes)] = {0};
    struct mu_prng prng;

    mu_prng_init(&prng, (uint64_t)_i);
    for (size_t i = 1; i < COUNT(files); i++) {
        const size_t at = mu_prng_below(&prng, COUNT(writes));
        const char *file;
        const char *expected;

        ck_assert_int_eq(change(writes[at].source, writes[at].texts[steps[at]++ % 3]),
                         writes[at].writer);
        files[i] = print(MU_CRM_BRIEF);
        file = files[mu_prng_below(&prng, i + 1)];
        expected = print(MU_CRM_FULL);
        (void)apply(file);
        ck_assert_str_eq(print(MU_CRM_FULL), expected);
        (void)apply(mu_text_make(&arena, "%sprimitive extra Dummy\n", file));
        (void)change(MU_SOURCE_COMMAND, "delete extra");
        ck_assert_str_eq(print(MU_CRM_FULL), expected);
    }
}
END_TEST

START_TEST(a_file_can_change_and_remove_its_declarations)
{
    (void)apply(CLUSTER "property maintenance-mode=true site=a\n" FENCE("mine", "n1"));
    ck_assert(has("maintenance-mode=true") && has("site=a") && has("mine"));
    ck_assert(apply(CLUSTER "property site=b").count == 0);
    ck_assert(!has("maintenance-mode") && has("site=b") && !has("mine"));
    ck_assert(writers.count == 0);
}
END_TEST

START_TEST(a_file_can_stop_a_resource_that_a_command_started)
{
    (void)apply("primitive a Dummy\ngroup g a");
    (void)change(MU_SOURCE_COMMAND, "primitive a Dummy meta target-role=Stopped");
    (void)change(MU_SOURCE_COMMAND, "primitive a Dummy meta target-role=Started");
    (void)apply("node n1\nprimitive a Dummy meta target-role=Stopped\ngroup g a");
    ck_assert(has("Stopped"));
    (void)change(MU_SOURCE_COMMAND, "primitive a Dummy meta target-role=Started");
    (void)apply("primitive a Dummy\ngroup g a meta target-role=Stopped");
    ck_assert(has("Stopped") && !has("Started"));
}
END_TEST

START_TEST(replacing_overrides_keeps_the_values_of_agents)
{
    (void)change(MU_SOURCE_COMMAND, "property maintenance-mode=true");
    ck_assert(is_only(apply(CLUSTER "property maintenance-mode=false"), MU_PRESERVE_KEPT_OVERRIDE));
    (void)change(MU_SOURCE_EXTERNAL, FENCE("peer", "n1"));
    options.scope = MU_PRESERVE_OVERRIDES;
    ck_assert(is_only(apply(CLUSTER), MU_PRESERVE_KEPT_AGENT));
    ck_assert(has("peer") && !has("maintenance-mode"));
}
END_TEST

START_TEST(an_unknown_writer_matters_only_for_promotions)
{
    (void)change(MU_SOURCE_BACKUP, "node n2 attributes copy=stale\nlocation home web 5: n1\n"
                                   "property maintenance-mode=true batch-limit=3");
    if (_i) {
        writers = mu_writers_make_default(mu_cib_entry_list(&arena, current));
    }
    ck_assert(apply(print(MU_CRM_BRIEF)).count == 0);
    options.keeps_unknown = true;
    (void)apply(CLUSTER);
    ck_assert(has("copy=stale") && has("maintenance-mode") && !has("home") && !has("batch-limit"));
    options.keeps_unknown = false;
    ck_assert(is_only(apply(CLUSTER "property maintenance-mode=true"), MU_PRESERVE_UNKNOWN));
}
END_TEST

START_TEST(a_corrected_or_loaded_value_of_an_agent_stays_protected)
{
    (void)change(MU_SOURCE_AGENT, "node n2 attributes copy=good");
    (void)change(MU_SOURCE_COMMAND, "node n2 attributes copy=worse");
    (void)change(MU_SOURCE_COMMAND, "node n2 attributes copy=stale");
    ck_assert(is_only(apply(RESOURCES), MU_PRESERVE_UNKNOWN));
    ck_assert(is_only(apply(CLUSTER "property db_REPL_INFO=n1"), MU_PRESERVE_IMPORTED));
    ck_assert(is_only(apply(CLUSTER "property db_REPL_INFO=n2"), MU_PRESERVE_UNKNOWN));
    (void)apply(CLUSTER);
    (void)change(MU_SOURCE_EXTERNAL, FENCE("peer", "n1"));
    (void)change(MU_SOURCE_COMMAND, "delete peer");
    options.keeps_unknown = true;
    ck_assert(is_only(apply(CLUSTER FENCE("peer", "n1")), MU_PRESERVE_OMITTED));
    options.keeps_unknown = false;
    (void)apply(CLUSTER FENCE("peer", "n1"));
    ck_assert(is_only(apply(CLUSTER), MU_PRESERVE_UNKNOWN));
}
END_TEST

/* A protection, and a file that evades it. */
static const char *const orphans[][2] = {
    {FENCE("peer", "n1"), RESOURCES "ms renamed db"},
    {FENCE("peer", "n1"), "primitive web Dummy"},
    {"node n2 attributes db-copy=stale", "primitive new Stateful\nclone dbs new meta promotable=1"},
    {"clone dbs db meta promotable=true maintenance=true", RESOURCES "clone dbs web"},
    {FENCE("peer", "n1"), RESOURCES "clone dbs web\nms other db"},
    {"location cli-ban-dbs-on-n2 dbs -inf: n2", RESOURCES "ms renamed db"},
};

START_TEST(a_protection_is_not_lost_quietly)
{
    mu_preserve_findings findings;

    (void)change(MU_SOURCE_EXTERNAL, orphans[_i][0]);
    findings = apply(orphans[_i][1]);
    ck_assert(findings.count > 0 && findings.items[0].outcome == MU_PRESERVE_ORPHANED);
}
END_TEST

START_TEST(an_override_does_not_end_quietly_with_its_group)
{
    (void)apply(CLUSTER "group g web");
    (void)change(MU_SOURCE_COMMAND, _i ? "group g web meta target-role=Stopped"
                                       : "location cli-ban-g-on-n1 g -inf: n1");
    ck_assert(is_only(apply(CLUSTER "group renamed web"), MU_PRESERVE_ENDED));
}
END_TEST

START_TEST(an_edit_ends_an_override_only_if_it_changes_nothing_else)
{
    (void)change(MU_SOURCE_COMMAND,
                 "property maintenance-mode=true\nnode n1 attributes standby=on");
    options.scope = MU_PRESERVE_EDITED;
    (void)apply(CLUSTER "primitive extra Dummy");
    ck_assert(has("maintenance-mode=true") && has("standby=on"));
    (void)apply(CLUSTER "primitive extra Dummy");
    ck_assert(!has("maintenance-mode") && !has("standby"));
}
END_TEST

START_TEST(a_written_file_can_turn_an_override_on_again)
{
    (void)change(MU_SOURCE_COMMAND, "property maintenance-mode=true");
    (void)change(MU_SOURCE_COMMAND, "property maintenance-mode=false");
    (void)apply(RESOURCES "property maintenance-mode=true");
    ck_assert(has("maintenance-mode=true"));
    (void)change(MU_SOURCE_COMMAND, "property maintenance-mode=false");
    (void)apply(RESOURCES "property maintenance-mode=true");
    ck_assert(has("maintenance-mode=false"));
    (void)apply("property maintenance-mode=true");
    ck_assert(has("maintenance-mode=true"));
}
END_TEST

START_TEST(a_rollback_keeps_the_kind_of_writer)
{
    (void)change(MU_SOURCE_COMMAND, "rsc_defaults is-managed=true");
    (void)change(MU_SOURCE_ROLLBACK, "rsc_defaults is-managed=false\nproperty maintenance-mode=on");
    (void)apply(CLUSTER);
    ck_assert(has("is-managed=false") && !has("maintenance-mode"));
}
END_TEST

START_TEST(the_rows_of_deleted_entries_are_limited)
{
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, &arena);
    for (unsigned i = 0; i <= MU_WRITERS_DELETED_MAX; i++) {
        mu_text_buffer_add(&text, "location l%u web 1: n1\n", i);
    }
    (void)change(MU_SOURCE_AGENT, text.data);
    ck_assert(writers.count == MU_WRITERS_DELETED_MAX + 1);
    (void)commit(text_apply(CLUSTER, MU_CRM_PUSH), MU_SOURCE_AGENT);
    ck_assert(writers.count == MU_WRITERS_DELETED_MAX);
}
END_TEST

START_TEST(a_backup_restores_a_target_role)
{
    const char *backup;

    (void)change(MU_SOURCE_COMMAND, "primitive web Dummy meta target-role=Stopped");
    backup = print(MU_CRM_BRIEF);
    (void)change(MU_SOURCE_COMMAND, "primitive web Dummy meta target-role=Started");
    (void)apply_as(backup, MU_PRESERVE_BACKUP);
    ck_assert_str_eq(print(MU_CRM_BRIEF), backup);
}
END_TEST

/* A value, its source, and whether it records the state of the clone's data. */
static const struct {
    const char *text;
    enum mu_change_source source;
    bool is_data;
} values[] = {
    {"node n2 attributes anything=1", MU_SOURCE_AGENT, true},
    {"node n2 attributes pgsql-data-status=LATEST", MU_SOURCE_EXTERNAL, true},
    {"node n2 attributes db_position=7", MU_SOURCE_EXTERNAL, true},
    {"property sr: site_B=SFAIL", MU_SOURCE_EXTERNAL, true},
    {FENCE("drbd-fence-by-handler-r0-dbs", "n1"), MU_SOURCE_EXTERNAL, true},
    {FENCE("peer", "n1"), MU_SOURCE_EXTERNAL, true},
    {"location peer dbs rule $role=Master -inf: site ne A", MU_SOURCE_EXTERNAL, true},
    {"location away dbs -inf: n2", MU_SOURCE_EXTERNAL, true},
    {"location away web -inf: n2", MU_SOURCE_EXTERNAL, false},
    {"location home dbs 10: n1", MU_SOURCE_EXTERNAL, false},
    {"location ping dbs rule $role=Master -inf: not_defined pingd", MU_SOURCE_BACKUP, false},
    {"node n2 attributes rack=1", MU_SOURCE_BACKUP, false},
    {"node n2 attributes size=5", MU_SOURCE_EXTERNAL, false},
    {"property dbus=rsync", MU_SOURCE_EXTERNAL, false},
    {"property build-number=7", MU_SOURCE_EXTERNAL, false},
    {"node n2 attributes standby=on", MU_SOURCE_COMMAND, false},
    {FENCE("mine", "n1"), MU_SOURCE_FILE, false},
};

START_TEST(a_forced_replacement_protects_only_data_records)
{
    const char *saved = print(MU_CRM_BRIEF);
    struct mu_doc *without = mu_doc_copy(current);
    mu_data_record_changes changes;
    mu_preserve_findings findings;

    (void)change(values[_i].source, values[_i].text);
    ck_assert(mu_data_record_list_changes(&arena, current, current, &writers).count == 0);
    changes = mu_data_record_list_changes(&arena, current, without, &writers);
    ck_assert_uint_eq(changes.count, values[_i].is_data);
    for (size_t i = 0; i < changes.count; i++) {
        ck_assert_str_eq(changes.items[i].clone, "dbs");
    }
    mu_doc_free(without);
    options = (struct mu_preserve){.mode = MU_PRESERVE_REPLACE, .scope = MU_PRESERVE_OVERRIDES};
    findings = apply(saved);
    ck_assert(values[_i].is_data ==
              (is_only(findings, MU_PRESERVE_UNKNOWN) || strcmp(print(MU_CRM_BRIEF), saved) != 0));
}
END_TEST

START_TEST(a_load_stores_what_it_names)
{
    options.mode = _i ? MU_PRESERVE_REPLACE : MU_PRESERVE_UPDATE;
    (void)change(MU_SOURCE_COMMAND, "property maintenance-mode=true\n"
                                    "primitive a Dummy meta target-role=Started");
    (void)change(MU_SOURCE_COMMAND, "property maintenance-mode=false\n"
                                    "primitive a Dummy meta target-role=Stopped is-managed=false");
    (void)change(MU_SOURCE_EXTERNAL, "property site=north");
    (void)apply(CLUSTER "property maintenance-mode=true site=south\n"
                        "primitive a Dummy meta target-role=Started");
    ck_assert(has("maintenance-mode=true") && has("site=south") && has("target-role=Started"));
    ck_assert(has("is-managed=false"));
}
END_TEST

START_TEST(apply_keeps_the_value_of_a_script_in_any_cluster)
{
    (void)apply(RESOURCES "property site=south");
    (void)change(MU_SOURCE_EXTERNAL, "property site=north");
    ck_assert(is_only(apply(RESOURCES "property site=south"), MU_PRESERVE_KEPT_AGENT));
    ck_assert(has("site=north"));
}
END_TEST

START_TEST(a_saved_file_does_not_declare_a_stale_copy_good)
{
    const char *saved;

    (void)change(MU_SOURCE_FILE, _i ? "node n2 attributes copy=sync"
                                    : "node n2 attributes copy=good\n"
                                      "location fresh dbs rule $role=Master -inf: copy ne good");
    saved = print(MU_CRM_BRIEF);
    (void)change(MU_SOURCE_EXTERNAL, "node n2 attributes copy=behind");
    options.mode = MU_PRESERVE_REPLACE;
    ck_assert(is_only(apply(saved), MU_PRESERVE_KEPT_AGENT));
    ck_assert(has("copy=behind"));
}
END_TEST

START_TEST(a_saved_file_keeps_the_attribute_of_an_unrecognized_hook)
{
    const char *saved;

    (void)change(_i % 2 ? MU_SOURCE_FILE : MU_SOURCE_EXTERNAL, "node n2 attributes copy=good");
    saved = print(MU_CRM_BRIEF);
    (void)change(MU_SOURCE_EXTERNAL, "node n2 attributes copy=behind");
    options.mode = _i < 2 ? MU_PRESERVE_UPDATE : MU_PRESERVE_REPLACE;
    options.scope = _i < 4 ? MU_PRESERVE_DECLARATIONS : MU_PRESERVE_OVERRIDES;
    ck_assert(is_only(apply(saved), MU_PRESERVE_KEPT_AGENT));
    /* Only a forced replacement removes what the file omits. */
    options.scope = MU_PRESERVE_DECLARATIONS;
    ck_assert(is_only(apply(CLUSTER), MU_PRESERVE_KEPT_AGENT));
    ck_assert(has("copy=behind"));
    ck_assert(is_only(apply_as(saved, MU_PRESERVE_WRITTEN), MU_PRESERVE_OBEYED));
    ck_assert(has("copy=good"));
}
END_TEST

static const struct {
    const char *text;
    enum mu_change_source source;
    enum mu_preserve_author author;
} authors[] = {
    {"property db_REPL_INFO=n1", MU_SOURCE_AGENT, MU_PRESERVE_BY_AGENT},
    {"property db_REPL_INFO=n1", MU_SOURCE_EXTERNAL, MU_PRESERVE_BY_SCRIPT_OR_HOOK},
    {"property hana_a_site_srHook_B=SFAIL", MU_SOURCE_EXTERNAL, MU_PRESERVE_BY_AGENT},
    {FENCE("drbd-fence-by-handler-r0-dbs", "n1"), MU_SOURCE_EXTERNAL, MU_PRESERVE_BY_AGENT},
};

START_TEST(a_script_is_told_from_the_agent_whose_name_it_uses)
{
    struct mu_doc *before = mu_doc_copy(current);
    struct mu_doc *after;

    (void)change(authors[_i].source, authors[_i].text);
    ck_assert_int_eq(mu_preserve_classify_author(&arena, before, current, current, &writers),
                     authors[_i].author);
    after = mu_doc_copy(current);
    (void)change(MU_SOURCE_AGENT, "property db_REPL_INFO=n2");
    ck_assert_int_eq(mu_preserve_classify_author(&arena, before, after, current, &writers),
                     authors[_i].author);
    ck_assert_int_eq(mu_preserve_classify_author(&arena, after, current, current, &writers),
                     MU_PRESERVE_BY_AGENT);
    mu_doc_free(after);
    mu_doc_free(before);
}
END_TEST

START_TEST(a_written_file_keeps_a_data_record)
{
    options.mode = MU_PRESERVE_UPDATE;
    (void)change(MU_SOURCE_AGENT, "property holder=n1");
    ck_assert(is_only(apply(CLUSTER "property holder=n2"), MU_PRESERVE_KEPT_AGENT));
    ck_assert(is_only(apply_as(CLUSTER "property holder=n2", MU_PRESERVE_WRITTEN),
                      MU_PRESERVE_KEPT_AGENT));
    ck_assert(has("holder=n1"));
    (void)change(MU_SOURCE_EXTERNAL, "property holder=n3");
    ck_assert(is_only(apply_as(CLUSTER "property holder=n2", MU_PRESERVE_WRITTEN),
                      MU_PRESERVE_KEPT_AGENT));
    ck_assert(has("holder=n3"));
}
END_TEST

START_TEST(a_script_counts_as_an_agent_beside_release_0_4)
{
    struct mu_doc *after = text_apply("property site=north", MU_CRM_UPDATE);

    (void)mu_writers_record(&writers, mu_cib_entry_list(&arena, current),
                            mu_cib_entry_list(&arena, after), MU_SOURCE_EXTERNAL, _i);
    ck_assert_int_eq(mu_preserve_classify_author(&arena, current, after, after, &writers),
                     _i ? MU_PRESERVE_BY_SCRIPT : MU_PRESERVE_BY_AGENT);
    mu_doc_free(after);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("preserve");
    TCase *cases = tcase_create("preserve");
    SRunner *runner;
    int failed;

    tcase_set_timeout(cases, 300);
    tcase_add_checked_fixture(cases, setup, teardown);
    tcase_add_loop_test(cases, no_saved_file_changes_what_others_wrote, 0, 10);
    tcase_add_test(cases, a_file_can_change_and_remove_its_declarations);
    tcase_add_test(cases, a_file_can_stop_a_resource_that_a_command_started);
    tcase_add_test(cases, replacing_overrides_keeps_the_values_of_agents);
    tcase_add_loop_test(cases, an_unknown_writer_matters_only_for_promotions, 0, 2);
    tcase_add_test(cases, a_corrected_or_loaded_value_of_an_agent_stays_protected);
    tcase_add_loop_test(cases, a_protection_is_not_lost_quietly, 0, COUNT(orphans));
    tcase_add_loop_test(cases, an_override_does_not_end_quietly_with_its_group, 0, 2);
    tcase_add_test(cases, an_edit_ends_an_override_only_if_it_changes_nothing_else);
    tcase_add_test(cases, a_written_file_can_turn_an_override_on_again);
    tcase_add_test(cases, a_rollback_keeps_the_kind_of_writer);
    tcase_add_test(cases, the_rows_of_deleted_entries_are_limited);
    tcase_add_test(cases, a_backup_restores_a_target_role);
    tcase_add_loop_test(cases, a_forced_replacement_protects_only_data_records, 0, COUNT(values));
    tcase_add_loop_test(cases, a_load_stores_what_it_names, 0, 2);
    tcase_add_test(cases, apply_keeps_the_value_of_a_script_in_any_cluster);
    tcase_add_loop_test(cases, a_saved_file_does_not_declare_a_stale_copy_good, 0, 2);
    tcase_add_test(cases, a_written_file_keeps_a_data_record);
    tcase_add_loop_test(cases, a_script_counts_as_an_agent_beside_release_0_4, 0, 2);
    tcase_add_loop_test(cases, a_saved_file_keeps_the_attribute_of_an_unrecognized_hook, 0, 6);
    tcase_add_loop_test(cases, a_script_is_told_from_the_agent_whose_name_it_uses, 0,
                        COUNT(authors));
    suite_add_tcase(suite, cases);
    runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
