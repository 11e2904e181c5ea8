/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Who may see and change what: as Pacemaker documents its access control lists. */

#include <check.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "acl/acl.h"
#include "acl/acl_partial.h"
#include "acl/acl_root.h"
#include "acl/acl_summary.h"
#include "base/text.h"
#include "model/secret.h"

#define CIB(enabled, resources, roles) \
    "<cib epoch='3' update-user='root'><configuration><crm_config>" \
    "<cluster_property_set id='o'><nvpair id='o1' name='enable-acl' value='" enabled \
    "'/></cluster_property_set></crm_config><nodes><node id='1' uname='n1'/></nodes>" \
    "<resources>" resources "</resources><constraints/><acls>" roles \
    "</acls></configuration></cib>"

#define WEB \
    "<primitive id='web' type='Dummy'><instance_attributes id='wi'>" \
    "<nvpair id='wp' name='password' value='secret'/></instance_attributes>" \
    "<meta_attributes id='wm'/></primitive>"
#define DB "<primitive id='db' type='Dummy'/>"

#define ROLES \
    "<acl_role id='look'><acl_permission id='all' kind='read' xpath='/cib'/>" \
    "<acl_permission id='no-passwords' kind='deny' " \
    "xpath=\"//nvpair[@name='password']\"/></acl_role>" \
    "<acl_role id='webmaster'><acl_permission id='may-web' kind='write' " \
    "reference='web'/></acl_role>" \
    "<acl_role id='blind'><acl_permission id='dark' kind='deny' " \
    "object-type='nodes'/></acl_role>" \
    "<acl_role id='broken'><acl_permission id='wrong' kind='deny' xpath='//['/>" \
    "</acl_role>" \
    "<acl_target id='anna'><role id='look'/></acl_target>" \
    "<acl_target id='b' name='bert'><role id='look'/><role id='webmaster'/>" \
    "</acl_target><acl_target id='cleo'><role id='look'/><role id='broken'/>" \
    "</acl_target><acl_group id='night'><role id='look'/><role id='blind'/>" \
    "</acl_group>"

static const char standard[] = CIB("true", WEB DB, ROLES);
static struct mu_arena arena;
static struct mu_doc *docs[16];
static unsigned docs_count;

static void
setup(void)
{
    mu_arena_init(&arena, 1 << 26);
}

static void
teardown(void)
{
    while (docs_count > 0) {
        mu_doc_free(docs[--docs_count]);
    }
    mu_arena_done(&arena);
}

static const struct mu_doc *
read_doc(const char *xml)
{
    const struct mu_span span = {(const unsigned char *)xml, strlen(xml)};

    ck_assert_int_eq(mu_doc_parse(span, &docs[docs_count], NULL), 0);
    return docs[docs_count++];
}

/* What a user sees of the standard configuration. */
static const char *
seen_by(const char *name, const char *groups)
{
    const struct mu_acl_user user = {name, groups};
    const struct mu_doc *cib = read_doc(standard);
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, &arena);
    docs[docs_count] = mu_acl_filter_cib(mu_acl_evaluate(&arena, cib, cib, &user), &arena);
    mu_doc_write_line(mu_doc_root(docs[docs_count++]), &text);
    return text.data;
}

/* Empty when a user may make the resources into these, else why not. */
static const char *
refusal(const char *name, const char *to)
{
    static struct mu_errbuf err;
    const struct mu_acl_user user = {name, ""};

    err = (struct mu_errbuf){.text = ""};
    return mu_acl_check_change(&arena, read_doc(standard), read_doc(to), &user, &err) == 0
               ? ""
               : err.text;
}

START_TEST(nobody_is_asked_unless_it_is_wanted)
{
    const struct mu_doc *off = read_doc(CIB("false", WEB, ROLES));
    const struct mu_doc *on = read_doc(standard);

    ck_assert(!mu_acl_is_enforced(off, &(struct mu_acl_user){"anna", ""}));
    ck_assert(mu_acl_is_enforced(on, &(struct mu_acl_user){"anna", ""}));
    ck_assert(!mu_acl_is_enforced(on, &(struct mu_acl_user){"root", ""}));
    ck_assert(!mu_acl_is_enforced(on, &(struct mu_acl_user){"hacluster", ""}));
}
END_TEST

START_TEST(what_is_denied_further_in_is_not_seen)
{
    const char *seen = seen_by("anna", "");

    ck_assert_ptr_nonnull(strstr(seen, "\"web\""));
    ck_assert_ptr_nonnull(strstr(seen, "\"n1\""));
    ck_assert_ptr_null(strstr(seen, "secret"));
}
END_TEST

START_TEST(groups_have_roles_and_strangers_none)
{
    ck_assert_ptr_null(strstr(seen_by("dora", "late night\n"), "\"web\""));
    ck_assert_ptr_null(strstr(seen_by("dora", "day\nnight\n"), "\"n1\""));
    ck_assert_ptr_nonnull(strstr(seen_by("dora", "day\nnight\n"), "\"web\""));
    ck_assert_ptr_null(strstr(seen_by("eve", "day "), "\"web\""));
    ck_assert_ptr_null(strstr(seen_by("eve", "day "), "root"));
}
END_TEST

/* Else a slip of the pen would open what was to be closed. */
START_TEST(a_deny_that_is_not_understood_denies_all)
{
    ck_assert_ptr_null(strstr(seen_by("cleo", ""), "\"n1\""));
}
END_TEST

START_TEST(who_may_only_look_changes_nothing)
{
    static const char *const attempts[] = {
        CIB("true", WEB, ROLES),                                   /* Deletes. */
        CIB("true", WEB DB "<primitive id='x' type='y'/>", ROLES), /* Makes. */
        CIB("true", DB WEB, ROLES),                                /* Moves. */
        CIB("true", WEB "<primitive id='db' type='z'/>", ROLES),   /* Changes. */
        CIB("false", WEB DB, ROLES),                               /* Opens the door. */
        CIB("true", WEB DB, ROLES "<acl_group id='x'/>"),
    };

    ck_assert_str_eq(refusal("anna", standard), "");
    for (size_t i = 0; i < sizeof(attempts) / sizeof(attempts[0]); i++) {
        const char *text = refusal("anna", attempts[i]);

        ck_assert_msg(strstr(text, "user \"anna\" may not"), "%zu: %s", i, text);
        mu_doc_free(docs[--docs_count]);
        mu_doc_free(docs[--docs_count]);
    }
    ck_assert_ptr_nonnull(
        strstr(refusal("anna", attempts[0]),
               "user \"anna\" may not delete primitive \"db\": restricted by all in "
               "role \"look\""));
}
END_TEST

START_TEST(who_may_write_a_thing_writes_that_alone)
{
    ck_assert_str_eq(refusal("bert", CIB("true", "<primitive id='web' type='other'/>" DB, ROLES)),
                     "permission denied: user \"bert\" may not delete nvpair \"wp\": restricted by "
                     "no-passwords in role \"look\"; root can grant access with \"muster configure "
                     "edit type:role type:acl_target\"");
    ck_assert_str_eq(
        refusal("bert", CIB("true",
                            "<primitive id='web' type='other'><instance_attributes id='wi'>"
                            "<nvpair id='wp' name='password' value='secret'/>"
                            "</instance_attributes><meta_attributes id='wm'>"
                            "<nvpair id='n' name='target-role' value='Stopped'/>"
                            "</meta_attributes></primitive>" DB,
                            ROLES)),
        "");
    ck_assert_str_ne(refusal("bert", CIB("true", WEB, ROLES)), "");
}
END_TEST

/* Whoever gives a role sees what it means. */
START_TEST(people_read_who_may_do_what)
{
    static const char *const expected[][2] = {
        {"anna", "may read everything except wp; may change nothing"},
        {"bert", "may read everything except wp; may change web; effectively root: may "
                 "change the agent of web"},
        {"cleo", "may read nothing; may change nothing"},
        {"group night", "may read everything except nodes, wp; may change nothing"},
        {"others", "no access; root and hacluster have full access"}};
    const struct mu_acl_lines lines = mu_acl_summary_make(&arena, read_doc(standard));

    ck_assert_uint_eq(lines.count, 5);
    for (uint32_t i = 0; i < lines.count; i++) {
        ck_assert_str_eq(lines.items[i].who, expected[i][0]);
        ck_assert_str_eq(lines.items[i].text, expected[i][1]);
    }
    ck_assert_uint_eq(mu_acl_summary_make(&arena, read_doc(CIB("false", WEB, ""))).count, 0);
}
END_TEST

/* Who may not change a password does not see it, whatever its role says. */
START_TEST(a_password_is_for_those_who_may_change_it)
{
    const struct mu_doc *doc = read_doc(CIB("true", WEB, ""));
    const struct mu_acl *acl = mu_acl_evaluate(&arena, NULL, doc, &(struct mu_acl_user){"", ""});
    struct mu_doc *seen = mu_acl_filter_cib(acl, &arena);
    const struct mu_doc_element *one = mu_doc_find(mu_doc_root(seen), "wp");

    ck_assert(mu_acl_can_read_all(acl));
    ck_assert_str_eq(mu_doc_get(one, "value"), "[removed]");
    mu_doc_free(seen);
}
END_TEST

#define WRITER(xpath) \
    CIB("true", WEB, \
        "<acl_role id='r'><acl_permission id='p' kind='write' xpath=\"" xpath \
        "\"/></acl_role><acl_target id='anna'><role id='r'/></acl_target>")

static const struct {
    const char *cib;
    const char *reason;
} root_cases[] = {
    {WRITER("/cib"), "may change the agent of a resource"},
    {WRITER("//primitive"), "may change the agent of web"},
    {WRITER("//nvpair[@id='wp']"), "may change the parameters of web"},
    {WRITER("//alerts"), "may change alerts, whose agents run as hacluster"},
    {WRITER("//acl_target"), "may change the ACLs or enable-acl"},
    {WRITER("//cluster_property_set"), "may change the ACLs or enable-acl"},
    {WRITER("//meta_attributes"), NULL},
    {WRITER("//nodes | //constraints"), NULL},
    {WRITER("//*[@id='new']"), NULL},
};

START_TEST(root_access_is_found)
{
    ck_assert_pstr_eq(mu_acl_root_explain_equivalence(&arena, read_doc(root_cases[_i].cib),
                                                      &(struct mu_acl_user){"anna", ""}),
                      root_cases[_i].reason);
}
END_TEST

START_TEST(write_access_to_missing_elements_is_shown)
{
    ck_assert_str_eq(mu_acl_summary_make(&arena, read_doc(WRITER("//rsc_location"))).items[0].text,
                     "may read nothing; may create and change //rsc_location");
}
END_TEST

START_TEST(access_follows_the_groups_of_accounts)
{
    static const struct mu_acl_account items[] = {{{"anna", "night\n"}, true, true},
                                                  {{"bert", ""}, false, false},
                                                  {{"dora", "night\n"}, true, false},
                                                  {{"hank", ""}, true, true},
                                                  {{"hacluster", ""}, true, true}};
    const struct mu_acl_lines lines = mu_acl_summary_with_accounts(
        &arena, read_doc(standard), &(struct mu_acl_accounts){items, 5});

    ck_assert_uint_eq(lines.count, 6);
    ck_assert_str_eq(lines.items[0].text, "may read everything except nodes, wp; may "
                                          "change nothing");
    ck_assert_ptr_nonnull(strstr(lines.items[1].text, "has no access"));
    ck_assert_ptr_nonnull(strstr(lines.items[2].text, "user not found"));
    ck_assert_str_eq(lines.items[4].who, "dora");
    ck_assert_ptr_nonnull(strstr(lines.items[5].text, "no access, including hank;"));
}
END_TEST

START_TEST(references_to_hidden_elements_are_pruned)
{
    const struct mu_doc_element *root = mu_doc_root(read_doc(
        "<cib><configuration><resources>" DB "<clone id='gone1'/></resources><constraints>"
        "<rsc_location id='kept1' rsc='db'/><rsc_location id='gone2' rsc='gone1'/>"
        "<rsc_order id='gone3'><resource_set id='s'><resource_ref id='hid'/></resource_set>"
        "</rsc_order><rsc_colocation id='gone4' rsc='db' with-rsc='hid'/></constraints>"
        "<tags><tag id='kept2'><obj_ref id='hid'/><obj_ref id='db'/></tag></tags>"
        "<fencing-topology><fencing-level id='gone5' devices='db,hid'/></fencing-topology>"
        "</configuration></cib>"));
    struct mu_text_buffer text;

    mu_acl_partial_prune_dangling(&arena, docs[0]);
    mu_text_buffer_init(&text, &arena);
    mu_doc_write_line(root, &text);
    ck_assert_msg(!strstr(text.data, "gone") && !strstr(text.data, "hid"), "%s", text.data);
    ck_assert(mu_doc_find(root, "kept1") && mu_doc_find(root, "kept2"));
}
END_TEST

static const char *const mask_cases[][2] = {
    {"http://localhost:80/server-status?auto", NULL},
    {"ops@example.org rc=1 password=***", NULL},
    {"https://u:p@h:8/a", "https://[removed]@h:8/a"},
    {"https://u:p/q@h/a", "https://[removed]@h/a"},
    {"https://[::1]/a?sig=x&b=y", "https://[::1]/a?sig=[removed]&b=[removed]"},
    {"curl 'https://h/ping/0123456789abcdef' -s", "curl 'https://h/ping/[removed]' -s"},
    {"host=db password='a b' port=1", "host=db password='[removed]' port=1"},
    {"jdbc:sqlserver://h:1433;user=a;password=p@ss",
     "jdbc:sqlserver://h:1433;user=a;password=[removed]"},
    {"src=smb://h/share,ro,password=x -v", "src=smb://h/share,ro,password=[removed] -v"},
    {"https://h/a?b=c;token=x", "https://h/a?b=[removed];token=[removed]"},
    {"mongodb://a:1,b:2/db;ro", NULL},
    {"dump --password x -v", "dump --password [removed] -v"},
    {"dump -token  'a b' c", "dump -token  '[removed]' c"},
    {"dump --password --no-password db; the password is wrong", NULL},
    {"dump --password=x -v", "dump --password=[removed] -v"},
};

START_TEST(secrets_in_text_are_masked)
{
    const char *text = mask_cases[_i][0];
    const char *masked = mu_secret_mask(&arena, text, MU_SECRET_URL_TOKENS);

    ck_assert_str_eq(masked, mask_cases[_i][1] ? mask_cases[_i][1] : text);
    ck_assert_ptr_eq(mu_secret_mask(&arena, masked, MU_SECRET_URL_TOKENS), masked);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("acl");
    TCase *tcase = tcase_create("permissions");
    SRunner *runner;
    int failed;

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, nobody_is_asked_unless_it_is_wanted);
    tcase_add_test(tcase, what_is_denied_further_in_is_not_seen);
    tcase_add_test(tcase, groups_have_roles_and_strangers_none);
    tcase_add_test(tcase, a_deny_that_is_not_understood_denies_all);
    tcase_add_test(tcase, who_may_only_look_changes_nothing);
    tcase_add_test(tcase, who_may_write_a_thing_writes_that_alone);
    tcase_add_test(tcase, people_read_who_may_do_what);
    tcase_add_test(tcase, a_password_is_for_those_who_may_change_it);
    tcase_add_test(tcase, write_access_to_missing_elements_is_shown);
    tcase_add_test(tcase, access_follows_the_groups_of_accounts);
    tcase_add_test(tcase, references_to_hidden_elements_are_pruned);
    tcase_add_loop_test(tcase, root_access_is_found, 0, sizeof(root_cases) / sizeof(root_cases[0]));
    tcase_add_loop_test(tcase, secrets_in_text_are_masked, 0,
                        sizeof(mask_cases) / sizeof(mask_cases[0]));
    suite_add_tcase(suite, tcase);
    runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
