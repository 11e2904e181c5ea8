/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Scripts change a copy of the configuration and send what is different: what
 * arrives must be their copy, and nothing else. */

#include <check.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "doc/doc_patch.h"

static struct mu_arena arena;

static struct mu_doc *
parse(const char *xml)
{
    struct mu_errbuf err = {.text = ""};
    struct mu_doc *doc;

    ck_assert_msg(
        mu_doc_parse((struct mu_span){(const unsigned char *)xml, strlen(xml)}, &doc, &err) == 0,
        "%s: %s", xml, err.text);
    return doc;
}

static const char *
text_of(const struct mu_doc *doc)
{
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, &arena);
    mu_doc_write_line(mu_doc_root(doc), &text);
    return text.data;
}

static const char *const states[] = {
    "<cib epoch='1'><a><b id='1'/><b id='2' x='y'><c/></b><b id='3'/></a></cib>",
    "<cib epoch='2'><a><b id='3'/><b id='1'/><b id='2' x='y'><c/></b></a></cib>",
    "<cib epoch='2'><a><b id='3' z='&lt;'/><b id='2'><c/><c k='1'/></b></a><d/>"
    "</cib>",
    "<cib><d/><a><b id='4'/><b id='2'><c k='2'/><e id='5'><f/></e><c/><c/></b>"
    "<b id='1'/><b id='3'/></a></cib>",
    "<cib><a><b id='1' x='y'/><b id='2'/><b id='1' x='z'/><b/></a></cib>",
    "<cib><a><b id='1' x='y'/><b id='1'/><b id='1' x='z'/></a></cib>",
    "<cib id='r'/>",
    "<cib/>",
};
enum { STATES_COUNT = sizeof(states) / sizeof(states[0]) };

START_TEST(a_patch_leads_from_any_state_to_any_other)
{
    struct mu_errbuf err = {.text = ""};

    for (int i = 0; i < STATES_COUNT * STATES_COUNT; i++) {
        struct mu_doc *from = parse(states[i / STATES_COUNT]);
        struct mu_doc *to = parse(states[i % STATES_COUNT]);
        struct mu_doc *patch = mu_doc_patch_make(&arena, from, to);

        ck_assert((patch == NULL) == (i / STATES_COUNT == i % STATES_COUNT));
        if (patch) {
            ck_assert_msg(mu_doc_patch_apply(&arena, from, patch, &err) == 0, "%s", err.text);
            ck_assert(mu_digest_is_equal(mu_doc_digest(mu_doc_root(from)),
                                         mu_doc_digest(mu_doc_root(to))));
        }
        mu_doc_free(patch);
        mu_doc_free(from);
        mu_doc_free(to);
    }
}
END_TEST

START_TEST(unchanged_siblings_cost_no_memory)
{
    struct mu_doc *from = parse("<cib><a/></cib>");
    size_t used = arena.used;
    struct mu_doc *patch;
    struct mu_doc *to;

    for (int i = 0; i < 20000; i++) {
        (void)mu_doc_add(mu_doc_edit(from, mu_doc_first(mu_doc_root(from))), "b");
    }
    to = mu_doc_copy(from);
    (void)mu_doc_add(mu_doc_edit(to, mu_doc_root(to)), "c");
    patch = mu_doc_patch_make(&arena, from, to);
    ck_assert_ptr_nonnull(patch);
    ck_assert_uint_lt(arena.used - used, 20000);
    mu_doc_free(patch);
    mu_doc_free(to);
    mu_doc_free(from);
}
END_TEST

START_TEST(an_exact_patch_keeps_comments_and_the_order_of_attributes)
{
    static const char *const texts[] = {
        "<r><!--a--><p id='1' x='1' y='2'/><!--b--><p id='2'><!--c--></p></r>",
        "<r><p id='2'/><!--b--><p y='2' x='1' id='1'/><!--a--></r>",
        "<r><!--a--><!--a--><p id='3'/><p id='2'><!--d--><!--c--></p><p id='1'/></r>",
        "<r><p id='1' x='1' y='2'/><p id='2'/><p id='3'/></r>",
        "<r/>",
    };
    enum { COUNT = sizeof(texts) / sizeof(texts[0]) };

    for (int i = 0; i < COUNT * COUNT; i++) {
        struct mu_doc *from = parse(texts[i / COUNT]);
        struct mu_doc *to = parse(texts[i % COUNT]);
        struct mu_doc *patch = mu_doc_patch_make_exact(&arena, from, to, true);

        if (patch) {
            ck_assert_int_eq(mu_doc_patch_apply_exact(&arena, from, patch, NULL), 0);
        }
        ck_assert_str_eq(text_of(from), text_of(to));
        mu_doc_free(patch);
        mu_doc_free(from);
        mu_doc_free(to);
    }
}
END_TEST

/* Other tools read it. */
START_TEST(a_patch_says_what_others_expect)
{
    struct mu_doc *from = parse("<cib><r><p id='x' v='1'/><p id='y'/></r></cib>");
    struct mu_doc *to = parse("<cib><r><p id='n'/><p id='x' v='2'/></r></cib>");
    struct mu_doc *patch = mu_doc_patch_make(&arena, from, to);

    ck_assert_str_eq(text_of(patch),
                     "<diff format=\"2\">"
                     "<change operation=\"delete\" path=\"/cib/r/p[@id='y']\"/>"
                     "<change operation=\"create\" path=\"/cib/r\" position=\"0\">"
                     "<p id=\"n\"/></change>"
                     "<change operation=\"modify\" path=\"/cib/r/p[@id='x']\">"
                     "<change-list><change-attr name=\"v\" operation=\"set\" value=\"2\"/>"
                     "</change-list><change-result><p id=\"x\" v=\"2\"/></change-result>"
                     "</change></diff>");
    mu_doc_free(patch);
    mu_doc_free(from);
    mu_doc_free(to);
}
END_TEST

/* Two may take the same thing away, and both are right. */
START_TEST(what_is_gone_is_deleted_already)
{
    struct mu_doc *doc = parse(states[0]);
    struct mu_doc *patch =
        parse("<diff format='2'><change operation='delete' path='/cib/q'/></diff>");
    struct mu_digest before = mu_doc_digest(mu_doc_root(doc));
    struct mu_errbuf err = {.text = ""};

    ck_assert_int_eq(mu_doc_patch_apply(&arena, doc, patch, &err), 0);
    ck_assert(mu_digest_is_equal(before, mu_doc_digest(mu_doc_root(doc))));
    mu_doc_free(patch);
    mu_doc_free(doc);
}
END_TEST

START_TEST(what_cannot_be_done_is_refused)
{
    static const struct {
        const char *patch;
        int rc;
    } rows[] = {
        {"<diff format='1'/>", -EBADMSG},
        {"<cib/>", -EBADMSG},
        {"<diff format='2'><change operation='delete'/></diff>", -EBADMSG},
        {"<diff format='2'><change operation='delete' path='/cib'/></diff>", -EBADMSG},
        {"<diff format='2'><change operation='x' path='/cib/a'/></diff>", -EBADMSG},
        {"<diff format='2'><change operation='create' path='/cib'/></diff>", -EBADMSG},
        {"<diff format='2'><change operation='modify' path='/cib/q'/></diff>", -ENOENT},
    };

    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
        struct mu_doc *doc = parse(states[0]);
        struct mu_doc *patch = parse(rows[i].patch);
        struct mu_errbuf err = {.text = ""};

        ck_assert_int_eq(mu_doc_patch_apply(&arena, doc, patch, &err), rows[i].rc);
        ck_assert_str_ne(err.text, "");
        mu_doc_free(patch);
        mu_doc_free(doc);
    }
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("doc_patch");
    TCase *tcase = tcase_create("patches");
    SRunner *runner = srunner_create(suite);
    int failed;

    mu_arena_init(&arena, 1 << 24);
    tcase_add_test(tcase, a_patch_leads_from_any_state_to_any_other);
    tcase_add_test(tcase, an_exact_patch_keeps_comments_and_the_order_of_attributes);
    tcase_add_test(tcase, a_patch_says_what_others_expect);
    tcase_add_test(tcase, what_cannot_be_done_is_refused);
    tcase_add_test(tcase, what_is_gone_is_deleted_already);
    tcase_add_test(tcase, unchanged_siblings_cost_no_memory);
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_ENV);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    mu_arena_done(&arena);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
