/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The log of revisions: what a configuration was, by whom and why, for as long
 * as is promised and in as much room as is allowed. */

#include <check.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/prng.h"
#include "base/text.h"
#include "doc/doc_cut.h"
#include "model/objects.h"
#include "replica/earlier.h"
#include "replica/origin.h"
#include "replica/removed.h"
#include "replica/revision.h"
#include "replica/state.h"
#include "wire/delta.h"

static struct mu_arena arena;
static struct mu_arena config_arena;
static struct mu_state state;

static void
setup(void)
{
    mu_arena_init(&arena, 1 << 28);
    mu_arena_init(&config_arena, 1 << 26);
    mu_state_init(&state, &arena, &config_arena);
}

static void
teardown(void)
{
    mu_arena_done(&arena);
    mu_arena_done(&config_arena);
}

static struct mu_span
span(const char *text)
{
    return (struct mu_span){(const unsigned char *)text, strlen(text)};
}

static bool
says(struct mu_span bytes, const char *text)
{
    return bytes.size == strlen(text) &&
           memcmp(bytes.data, text, bytes.size) == 0;
}

/* A configuration with 'count' primitives, the last of which has another
 * name. */
static const char *
config(unsigned count, unsigned other)
{
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, &arena);
    mu_text_buffer_add(&text, "<configuration>\n<crm_config/>\n<nodes/>\n"
                              "<resources>\n");
    for (unsigned i = 0; i < count; i++) {
        mu_text_buffer_add(
            &text,
            "<primitive id=\"r%u\" class=\"ocf\" provider=\"pacemaker\" "
            "type=\"Dummy\"/>\n",
            i + 1 == count ? other : i);
    }
    mu_text_buffer_add(&text, "</resources>\n<constraints/>\n"
                              "</configuration>\n");
    return text.data;
}

/* What apply does with a proposal that is accepted. */
static void
commit_as(enum mu_writer_kind writer, const char *xml, const char *message)
{
    struct mu_state_proposal proposal = {
        .index = state.config_index + 1,
        .xml = span(xml),
        .author = mu_revision_nobody(),
    };

    proposal.author.message = message;
    proposal.author.writer = writer;
    if (state.config_index > 0) {
        proposal.former =
            mu_delta_make(&arena, proposal.xml, state.config_xml);
    }
    state.revisions = mu_revision_after(&arena, &state, &proposal);
    state.config_xml = proposal.xml;
    state.config_index++;
    state.config_epoch++;
}

static void
commit(const char *xml, const char *message)
{
    commit_as(MU_WRITER_OPERATOR, xml, message);
}

static const char *
content(const char *name)
{
    const struct mu_revision *found = mu_revision_find(&state, name, NULL);
    struct mu_span xml;

    ck_assert_ptr_nonnull(found);
    ck_assert_int_eq(mu_revision_content(&state, found, &arena, &xml), 0);
    return mu_arena_strndup(&arena, (const char *)xml.data, xml.size);
}

/* A configuration that keeps web off n1 until then; an empty 'until': it does
 * not. */
static const char *
banned(const char *until, const char *more)
{
    return mu_text_make(
        &arena,
        "<configuration>\n<crm_config/>\n<nodes>\n<node id=\"1\" "
        "uname=\"n1\"/>\n</nodes>\n<resources>\n<primitive id=\"web\" "
        "class=\"ocf\" provider=\"pacemaker\" type=\"Dummy\"/>\n%s"
        "</resources>\n<constraints>\n%s%s%s</constraints>\n"
        "</configuration>\n",
        more,
        *until ? "<rsc_location id=\"cli-ban-web-on-n1\" rsc=\"web\"><rule "
                 "id=\"r\" score=\"-INFINITY\"><expression id=\"e\" "
                 "attribute=\"#uname\" operation=\"eq\" value=\"n1\"/>"
                 "<date_expression id=\"d\" operation=\"lt\" end=\""
               : "",
        until, *until ? "\"/></rule></rsc_location>\n" : "");
}

static struct mu_origins
origins_now(const struct mu_origins *old)
{
    struct mu_span xml = {mu_arena_copy(&arena, state.config_xml.data,
                                        state.config_xml.size),
                          state.config_xml.size};
    struct mu_overrides overrides;

    ck_assert_int_eq(mu_state_set_config(&state, xml, NULL), 0);
    overrides = mu_override_list(&arena, state.config);
    return mu_origin_find(&arena, &arena, &state, &overrides, old);
}

/* Who asked for it is whom to ask: the author of the revision that brought an
 * override, not of those that came later, and of a new end who gave it. */
START_TEST(an_override_is_of_whom_first_set_it)
{
    static const char other[] =
        "<primitive id=\"x\" class=\"ocf\" provider=\"pacemaker\" "
        "type=\"Dummy\"/>\n";
    struct mu_origins none = {0};
    struct mu_origins old;
    struct mu_origins now;

    commit(banned("", ""), "begin");
    commit(banned("2030-01-01 00:00:00Z", ""), "ban it");
    commit(banned("2030-01-01 00:00:00Z", other), "something else");
    old = origins_now(&none);
    ck_assert_uint_eq(old.count, 1);
    ck_assert(old.items[0].is_known);
    ck_assert_str_eq(old.items[0].author.message, "ban it");
    commit(banned("2031-01-01 00:00:00Z", other), "for longer");
    commit(banned("2031-01-01 00:00:00Z", ""), "away with x");
    now = origins_now(&old);
    ck_assert_str_eq(now.items[0].author.message, "for longer");
    now = origins_now(&none);
    ck_assert_str_eq(now.items[0].author.message, "for longer");
}
END_TEST

/* Who asks what a parameter was reads on until it is found: newest first, each
 * with the revision that ended it. */
START_TEST(earlier_configurations_come_newest_first)
{
    const struct mu_snapshot_earlier *earlier;
    uint32_t count;

    commit(config(1, 1), "");
    commit(config(2, 2), "");
    commit(config(3, 3), "");
    earlier = mu_earlier_list(&arena, &state, &count);
    ck_assert_uint_eq(count, 2);
    ck_assert_uint_eq(earlier[0].config->resources_count, 2);
    ck_assert_str_eq(earlier[0].revision, "0.3");
    ck_assert_uint_eq(earlier[1].config->resources_count, 1);
    ck_assert_str_eq(earlier[1].revision, "0.2");
}
END_TEST

/* Every pair of texts must come back, also those without lines. */
START_TEST(a_delta_gives_the_target)
{
    static const char *const texts[] = {
        "",      "a",       "a\n",       "b",      "a\nb\nc\n", "c\nb\na\n",
        "a\nc\n", "a\nb\nc", "x\na\nb\n", "a\na\n", "a\na\na\nb\n"};
    size_t count = sizeof(texts) / sizeof(texts[0]);

    for (size_t i = 0; i < count; i++) {
        for (size_t k = 0; k < count; k++) {
            struct mu_span delta =
                mu_delta_make(&arena, span(texts[i]), span(texts[k]));
            struct mu_span target;

            ck_assert_uint_gt(delta.size, 0);
            ck_assert_int_eq(mu_delta_apply(&arena, span(texts[i]), delta, 64,
                                            &target),
                             0);
            ck_assert(says(target, texts[k]));
        }
    }
}
END_TEST

/* One object of a thousand: the log must not hold the other 999. */
START_TEST(a_small_change_is_a_small_delta)
{
    const char *before = config(1000, 7000);
    const char *after = config(1000, 7001);

    ck_assert_uint_lt(mu_delta_make(&arena, span(after), span(before)).size,
                      200);
}
END_TEST

/* Deltas come from peers and from disks. */
START_TEST(sec_a_damaged_delta_is_refused_in_order)
{
    struct mu_span base = span(config(20, 1));
    struct mu_span delta = mu_delta_make(&arena, base, span(config(30, 2)));
    struct mu_prng prng;
    struct mu_span target;

    mu_prng_init(&prng, 7);
    ck_assert_int_eq(mu_delta_apply(&arena, base, delta, 10, &target), -E2BIG);
    for (unsigned i = 0; i < 2000; i++) {
        size_t size = 1 + mu_prng_below(&prng, delta.size);
        unsigned char *bytes = malloc(size);

        ck_assert_ptr_nonnull(bytes);
        memcpy(bytes, delta.data, size);
        bytes[mu_prng_below(&prng, size)] ^=
            (unsigned char)(1 + mu_prng_below(&prng, 255));
        (void)!mu_delta_apply(&arena, base, (struct mu_span){bytes, size}, 4096,
                              &target);
        free(bytes);
    }
}
END_TEST

/* People address revisions in several ways; each must mean the same one. */
START_TEST(each_revision_can_be_had_again)
{
    commit(config(3, 100), "one");
    commit(config(4, 200), "two");
    commit(config(3, 300), "three");
    ck_assert_str_eq(content("0.1"), config(3, 100));
    ck_assert_str_eq(content("1"), config(3, 100));
    ck_assert_str_eq(content("-2"), config(3, 100));
    ck_assert_str_eq(content("0.2.77"), config(4, 200));
    ck_assert_str_eq(content("current"), config(3, 300));
    ck_assert_str_eq(content("3"), config(3, 300));
    ck_assert_str_eq(mu_revision_newest(&state)->author.message, "three");
    ck_assert_ptr_null(mu_revision_find(&state, "4", NULL));
    ck_assert_ptr_null(mu_revision_find(&state, "1.1", NULL));
    ck_assert_ptr_null(mu_revision_find(&state, "-3", NULL));
    ck_assert_ptr_null(mu_revision_find(&state, "x", NULL));
    ck_assert_ptr_null(mu_revision_find(&state, "", NULL));
}
END_TEST

/* A hundred are promised; what is older is gone, and the refusal says what is
 * there instead. */
START_TEST(the_last_hundred_are_kept)
{
    struct mu_errbuf err = {.text = ""};

    for (unsigned i = 1; i <= 300; i++) {
        commit(config(20, i + 1000), "");
    }
    ck_assert_uint_eq(state.revisions.count, MU_REVISIONS_COUNT_MAX);
    ck_assert(mu_revision_is_sound(&state.revisions, 300));
    ck_assert_str_eq(content("201"), config(20, 1201));
    ck_assert_ptr_null(mu_revision_find(&state, "100", &err));
    ck_assert_ptr_nonnull(strstr(err.text, "0.173 to 0.300 are available"));
}
END_TEST

static struct mu_span
random_lines(struct mu_prng *prng)
{
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, &arena);
    mu_text_buffer_add(&text, "%s", "");
    for (uint64_t count = mu_prng_below(prng, 30); count > 0; count--) {
        mu_text_buffer_add(&text, "%*s\n", (int)mu_prng_below(prng, 9), "x");
    }
    return (struct mu_span){(const unsigned char *)text.data, text.length};
}

START_TEST(composed_deltas_lead_to_the_oldest_text)
{
    struct mu_prng prng;

    mu_prng_init(&prng, 1);
    for (unsigned round = 0; round < 200; round++) {
        const struct mu_span oldest = random_lines(&prng);
        struct mu_span delta = mu_delta_make(&arena, oldest, oldest);
        struct mu_span text = oldest;

        for (unsigned i = 0; i < 6; i++) {
            const struct mu_span newer = random_lines(&prng);
            struct mu_span made;

            delta = mu_delta_compose(&arena, mu_delta_make(&arena, newer, text), delta);
            text = newer;
            ck_assert_int_eq(mu_delta_apply(&arena, text, delta, SIZE_MAX, &made), 0);
            ck_assert_str_eq((const char *)made.data, (const char *)oldest.data);
        }
        ck_assert_uint_eq(mu_delta_compose(&arena, delta, (struct mu_span){0}).size, 0);
    }
}
END_TEST

START_TEST(agents_displace_no_revision_of_an_operator)
{
    const unsigned count = 5 * MU_REVISIONS_COUNT_MAX;

    for (unsigned i = 1; i <= count; i++) {
        commit_as(i % 5 == 1 ? MU_WRITER_OPERATOR : MU_WRITER_AGENT, config(3, i + 1000), "");
        ck_assert(mu_revision_is_sound(&state.revisions, i));
    }
    ck_assert_uint_eq(state.revisions.count, MU_REVISIONS_COUNT_MAX + MU_REVISION_AGENTS_MAX);
    for (unsigned i = 1; i <= count; i += 5) {
        ck_assert_str_eq(content(mu_text_make(&arena, "%u", i)), config(3, i + 1000));
    }
    ck_assert_str_eq(content("9"), config(3, 1006));
    ck_assert_str_eq(content("-1"), config(3, count - 5 + 1000));
    /* Release 0.3 refuses a longer log, and one with gaps. */
    mu_revision_downgrade(&state.revisions);
    ck_assert_uint_eq(state.revisions.count, MU_REVISIONS_COUNT_MAX);
    ck_assert_uint_eq(state.revisions.items[0].index, count - MU_REVISIONS_COUNT_MAX + 1);
    ck_assert_str_eq(content("101"), config(3, 1101));
}
END_TEST

/* Whoever replaces everything time and again must not fill the memory: who and
 * why stays known, what it was is given up from the oldest on. */
START_TEST(content_is_bounded_in_bytes)
{
    struct mu_errbuf err = {.text = ""};
    size_t size = 0;

    for (unsigned i = 0; i < 10; i++) {
        size_t length = 4 << 20;
        char *text = mu_arena_new(&arena, char, length + 1);

        memset(text, 'a' + (int)i, length);
        commit(text, "all");
    }
    for (uint32_t i = 0; i < state.revisions.count; i++) {
        size += state.revisions.items[i].delta.size;
    }
    ck_assert_uint_le(size, MU_REVISIONS_SIZE_MAX);
    ck_assert_uint_eq(state.revisions.count, 10);
    ck_assert(mu_revision_is_sound(&state.revisions, 10));
    ck_assert_ptr_nonnull(mu_revision_find(&state, "8", NULL));
    ck_assert_ptr_null(mu_revision_find(&state, "1", &err));
    ck_assert_ptr_nonnull(strstr(err.text, "no longer stored; the oldest available "
                                           "revision is 0.7"));
}
END_TEST

/* The log goes to joiners and to the disk: what is read is what was written,
 * and a log that does not fit the state is no state. */
START_TEST(the_log_goes_with_the_state)
{
    struct mu_arena scratch;
    struct mu_span bytes;

    mu_arena_init(&scratch, 1 << 26);
    for (unsigned i = 1; i <= 5; i++) {
        commit(config(3, i + 100), "m");
    }
    bytes = mu_state_encode(&state, &scratch);
    ck_assert_int_eq(mu_state_decode(&state, bytes), 0);
    ck_assert_uint_eq(state.revisions.count, 5);
    ck_assert_str_eq(content("2"), config(3, 102));
    state.config_index++;
    bytes = mu_state_encode(&state, &scratch);
    ck_assert_int_eq(mu_state_decode(&state, bytes), -EBADMSG);
    mu_arena_done(&scratch);
}
END_TEST

static unsigned
changes(const char *before, const char *after)
{
    struct mu_doc *old;
    struct mu_doc *new;
    unsigned count;

    ck_assert_int_eq(mu_doc_parse(span(before), &old, NULL), 0);
    ck_assert_int_eq(mu_doc_parse(span(after), &new, NULL), 0);
    count = mu_objects_count_changes(&arena, old, new);
    mu_doc_free(old);
    mu_doc_free(new);
    return count;
}

static unsigned
changes_cut(const char *before, const char *after)
{
    struct mu_span old = span(before);
    struct mu_span new = span(after);

    mu_doc_cut_to_difference(&arena, &old, &new);
    return changes(mu_arena_strndup(&arena, (const char *)old.data, old.size),
                   mu_arena_strndup(&arena, (const char *)new.data, new.size));
}

/* Objects that come, go, move and change, some of them in others. */
static const char *
random_config(struct mu_prng *prng)
{
    static const char *const sections[] = {"crm_config", "nodes", "resources"};
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, &arena);
    mu_text_buffer_add(&text, "<configuration>\n");
    for (unsigned s = 0; s < 3; s++) {
        mu_text_buffer_add(&text, "  <%s>\n", sections[s]);
        for (unsigned i = 0; i < 9; i++) {
            uint64_t draw = mu_prng_below(prng, 80);
            const char *type = draw == 2 ? "T" : "";
            unsigned id = draw == 1 ? 10 + i : i;

            if (draw == 0) {
                continue;
            }
            if (i % 3 == 0) {
                mu_text_buffer_add(&text, "    <group id=\"%c%u\">", sections[s][0], i);
            }
            mu_text_buffer_add(&text, "    <primitive id=\"p%c%u\" type='/>%s'/>%s\n",
                               sections[s][0], id, type, i % 3 ? "" : "</group>");
        }
        mu_text_buffer_add(&text, "  </%s>\n", sections[s]);
    }
    mu_text_buffer_add(&text, "</configuration>\n");
    return text.data;
}

/* What is the same before and behind a change need not be read to count it. */
START_TEST(what_is_cut_out_has_not_changed)
{
    struct mu_prng prng;
    unsigned shorter = 0;

    mu_prng_init(&prng, 1);
    for (unsigned i = 0; i < 3000; i++) {
        const char *before = random_config(&prng);
        const char *after = random_config(&prng);
        struct mu_span old = span(before);
        struct mu_span new = span(after);

        mu_doc_cut_to_difference(&arena, &old, &new);
        shorter += old.size < strlen(before) / 2 ? 1 : 0;
        ck_assert_msg(changes(before, after) == changes_cut(before, after),
                      "%s\n%s", before, after);
    }
    ck_assert_uint_gt(shorter, 300);
    ck_assert_uint_eq(changes_cut("<configuration><nodes/></configuration>",
                                  "<configuration><nodes><node id=\"1\"/></nodes>"
                                  "</configuration>"),
                      1);
    ck_assert_uint_eq(
        changes_cut("<cib><configuration><nodes><node id=\"1\"/></nodes>"
                    "</configuration><status/></cib>",
                    "<cib><configuration><nodes><node id=\"2\"/></nodes>"
                    "</configuration><status/></cib>"),
        2);
}
END_TEST

/* "How much did that change?" is answered in objects as people name them. */
START_TEST(changes_are_counted_in_objects)
{
    static const char group[] =
        "<configuration><resources><group id=\"g\"><primitive id=\"a\"/>"
        "<primitive id=\"b\"/></group></resources></configuration>";

    ck_assert_uint_eq(changes(group, group), 0);
    ck_assert_uint_eq(
        changes(group, "<configuration><resources><group id=\"g\"><primitive "
                       "id=\"a\" type=\"T\"/><primitive id=\"b\"/></group>"
                       "</resources></configuration>"),
        1);
    ck_assert_uint_eq(
        changes(group, "<cib><configuration><resources><group id=\"g\">"
                       "<primitive id=\"a\"/></group><primitive id=\"c\"/>"
                       "</resources></configuration></cib>"),
        3);
    ck_assert_uint_eq(changes(group, "<configuration/>"), 3);
}
END_TEST

/* A forced start keeps the configuration of a returning node, and never applies it. */
START_TEST(a_resource_of_a_kept_revision_is_not_presumed_active)
{
    commit(config(2, 7), "");
    commit(config(2, 8), "");
    state.revisions.items[1].author.program = MU_REVISION_KEPT;
    commit(config(2, 9), "");
    ck_assert_int_eq(mu_state_set_config(&state, state.config_xml, NULL), 0);
    mu_removed_load(&state, &arena);
    ck_assert_uint_eq(state.removed_count, 1);
    ck_assert_str_eq(state.removed[0].resource, "r7");
    ck_assert_ptr_nonnull(mu_removed_read_config(&arena, &state, "r7", NULL));
    ck_assert_ptr_null(mu_removed_read_config(&arena, &state, "r8", NULL));
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("revision");
    TCase *tcase = tcase_create("revision");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, a_delta_gives_the_target);
    tcase_add_test(tcase, an_override_is_of_whom_first_set_it);
    tcase_add_test(tcase, earlier_configurations_come_newest_first);
    tcase_add_test(tcase, a_small_change_is_a_small_delta);
    tcase_add_test(tcase, sec_a_damaged_delta_is_refused_in_order);
    tcase_add_test(tcase, each_revision_can_be_had_again);
    tcase_add_test(tcase, the_last_hundred_are_kept);
    tcase_add_test(tcase, composed_deltas_lead_to_the_oldest_text);
    tcase_add_test(tcase, agents_displace_no_revision_of_an_operator);
    tcase_add_test(tcase, content_is_bounded_in_bytes);
    tcase_add_test(tcase, the_log_goes_with_the_state);
    tcase_add_test(tcase, changes_are_counted_in_objects);
    tcase_add_test(tcase, what_is_cut_out_has_not_changed);
    tcase_add_test(tcase, a_resource_of_a_kept_revision_is_not_presumed_active);
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_NORMAL);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
