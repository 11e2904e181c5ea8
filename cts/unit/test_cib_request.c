/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The schema, upgrades, requests and ACLs of CIB files. cts/pcmk compares them
 * with Pacemaker; these tests also run without it, and cover a cluster's rules.
 */

#include <check.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "acl/cib_access.h"
#include "cib/cib_request.h"
#include "cib/cib_schema.h"
#include "cib/cib_upgrade.h"

#define WEB "<primitive id='web' class='lsb' type='x'/>"

static struct mu_arena arena;

static struct mu_doc *
parse(const char *xml)
{
    struct mu_doc *doc = NULL;

    ck_assert_int_eq(
        mu_doc_parse((struct mu_span){(const unsigned char *)xml, strlen(xml)}, &doc, NULL), 0);
    return doc;
}

static struct mu_doc *
cib_make(const char *schema, const char *resources, const char *rest)
{
    return parse(mu_text_make(&arena,
                              "<cib validate-with='%s' admin_epoch='0' epoch='5' "
                              "num_updates='0'><configuration>"
                              "<crm_config/><nodes/><resources>%s</"
                              "resources><constraints/>%s</configuration></cib>",
                              schema, resources, rest));
}

static bool
contains(const struct mu_doc *doc, const char *part)
{
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, &arena);
    mu_doc_write_line(mu_doc_root(doc), &text);
    return strstr(text.data, part) != NULL;
}

START_TEST(the_named_schema_decides_what_is_valid)
{
    static const char bundle[] = "<bundle id='b'><podman image='i'/></bundle>";
    static const struct {
        const char *schema;
        const char *resources;
        int rc;
    } rows[] = {
        {"pacemaker-3.9", WEB, 0},
        {"pacemaker-3.9", WEB WEB, -EBADMSG},
        {"none", WEB WEB, 0},
        {"pacemaker-9.9", WEB, -EBADMSG},
        {"pacemaker-3.9", "<primitive id='a' class='ocf' type='x'/>", -EBADMSG},
        {"pacemaker-3.9", "<primitive id='a' class='lsb' type='x' y='z'/>", -EBADMSG},
        {"pacemaker-3.9", "<primitive id='a' template='nosuch'/>", -EBADMSG},
        {"pacemaker-3.9", "<group id='g'/>", -EBADMSG},
        {"pacemaker-3.2", bundle, 0},
        {"pacemaker-3.1", bundle, -EBADMSG},
    };

    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct mu_doc *doc = cib_make(rows[i].schema, rows[i].resources, "");

        ck_assert_msg(mu_cib_schema_check(&arena, doc, mu_cib_schema_doc_version(doc), NULL) ==
                          rows[i].rc,
                      "row %zu", i);
        mu_doc_free(doc);
    }
}
END_TEST

START_TEST(an_upgrade_keeps_the_rule_of_a_moved_option)
{
    struct mu_doc *doc =
        cib_make("pacemaker-1.2",
                 "<primitive id='web' class='lsb' type='x'><operations>"
                 "<op id='o' name='start' interval='0'><instance_attributes id='s'>"
                 "<rule id='r' score='1'><expression id='e' attribute='a' "
                 "operation='defined'/></rule>"
                 "<nvpair id='n' name='requires' value='nothing'/><nvpair id='t' "
                 "name='timeout' value='5'/>"
                 "</instance_attributes></op></operations></primitive>",
                 "<acls><acl_user id='ann'><read id='p' "
                 "xpath='/cib'/></acl_user></acls>");

    ck_assert(mu_cib_upgrade(&arena, doc));
    ck_assert_int_eq(mu_cib_schema_doc_version(doc), MU_CIB_SCHEMA_LATEST);
    ck_assert_int_eq(mu_cib_schema_check(&arena, doc, MU_CIB_SCHEMA_LATEST, NULL), 0);
    ck_assert(contains(doc, "</rule><nvpair id=\"n\""));
    ck_assert(contains(doc, "</rule><nvpair id=\"t\""));
    ck_assert(contains(doc, "<acl_target id=\"ann\"><role id=\"auto-ann\"/>"));
    ck_assert(!mu_cib_upgrade(&arena, doc));
    mu_doc_free(doc);
}
END_TEST

START_TEST(requests_differ_between_files_and_clusters)
{
    static const char tag[] = "<tag id='t'><obj_ref id='web'/></tag>";
    static const struct {
        const char *scope;
        const char *input;
        enum mu_cib_request_kind kind;
        int file_rc;
        int live_rc;
    } rows[] = {
        {"resources", WEB, MU_CIB_REQUEST_CREATE, -EEXIST, -EEXIST},
        {NULL, tag, MU_CIB_REQUEST_CREATE, -ENXIO, 0},
        {"tags", tag, MU_CIB_REQUEST_CREATE, -EINVAL, 0},
        {"tags", "<tags/>", MU_CIB_REQUEST_REPLACE, -ENXIO, 0},
        {NULL, "<cib admin_epoch='0' epoch='4'/>", MU_CIB_REQUEST_REPLACE, -ESTALE, -ESTALE},
        {NULL, "<cib><configuration/></cib>", MU_CIB_REQUEST_REPLACE, -ESTALE, 0},
        {NULL,
         "<diff format='2'><version><source admin_epoch='0' epoch='5' "
         "num_updates='7'/>"
         "</version></diff>",
         MU_CIB_REQUEST_PATCH, -EAGAIN, 0},
    };

    for (size_t i = 0; i < 2 * sizeof(rows) / sizeof(rows[0]); i++) {
        struct mu_doc *doc = cib_make("pacemaker-3.9", WEB, "");
        struct mu_doc *input = parse(rows[i / 2].input);
        struct mu_cib_request request = {
            .kind = rows[i / 2].kind, .scope = rows[i / 2].scope, .input = input, .is_live = i % 2};

        ck_assert_msg(mu_cib_request_apply(&arena, doc, &request) ==
                          (request.is_live ? rows[i / 2].live_rc : rows[i / 2].file_rc),
                      "case %zu", i);
        mu_doc_free(input);
        mu_doc_free(doc);
    }
}
END_TEST

START_TEST(acls_filter_reads_and_limit_writes)
{
    static const char acls[] = "<acls><acl_target id='ann'><role id='r'/></acl_target><acl_role "
                               "id='r'>"
                               "<acl_permission id='p' kind='read' xpath='//resources'/>"
                               "<acl_permission id='q' kind='write' "
                               "xpath='//nvpair[@name=\"target-role\"]'/>"
                               "</acl_role></acls>";
    static const char changed[] =
        "<primitive id='web' class='lsb' type='x'><meta_attributes id='m'>"
        "<nvpair id='n' name='%s' value='1'/></meta_attributes></primitive>";
    struct mu_doc *cib = cib_make("pacemaker-3.9", WEB, acls);
    struct mu_doc *docs[] = {
        cib_make("pacemaker-3.9", mu_text_make(&arena, changed, "target-role"), acls),
        cib_make("pacemaker-3.9", mu_text_make(&arena, changed, "priority"), acls),
        cib_make("pacemaker-3.9", "", acls)};
    struct mu_cib_access *ann = mu_cib_access_make(&arena, cib, &(struct mu_acl_user){"ann", ""});
    struct mu_doc *seen = mu_cib_access_filter_readable(ann);

    ck_assert(contains(seen, "<cib><configuration><resources><primitive id=\"web\" class"));
    ck_assert(!contains(seen, "acls"));
    ck_assert_ptr_null(mu_cib_access_filter_readable(
        mu_cib_access_make(&arena, cib, &(struct mu_acl_user){"bob", ""})));
    for (size_t i = 0; i < 3; i++) {
        ck_assert(mu_cib_access_allows_change(ann, docs[i], false) == (i == 0));
    }
    for (size_t i = 0; i < 3; i++) {
        mu_doc_free(docs[i]);
    }
    mu_doc_free(seen);
    mu_doc_free(cib);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("cib_request");
    TCase *tcase = tcase_create("files");
    SRunner *runner = srunner_create(suite);
    int failed;

    mu_arena_init(&arena, 1 << 24);
    tcase_add_test(tcase, the_named_schema_decides_what_is_valid);
    tcase_add_test(tcase, an_upgrade_keeps_the_rule_of_a_moved_option);
    tcase_add_test(tcase, requests_differ_between_files_and_clusters);
    tcase_add_test(tcase, acls_filter_reads_and_limit_writes);
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    mu_arena_done(&arena);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
