/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reading only what has changed gives what reading the whole gives, whatever
 * changes: daemons that read a configuration in different ways must plan alike.
 */

#include <check.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/diagnostic.h"
#include "base/prng.h"
#include "base/text.h"
#include "doc/doc.h"
#include "model/config_part.h"

enum {
    OBJECTS_COUNT = 16,
    STEPS_COUNT = 6000,
    FAMOUS = 2, /* The object that others mention. */
};

static struct mu_arena scratch; /* Of one step. */
static struct mu_arena arena;   /* The arena of the configuration in force. */
static struct mu_arena whole_arena;

static void
setup(void)
{
    mu_arena_init(&scratch, 1u << 28);
    mu_arena_init(&arena, 1u << 28);
    mu_arena_init(&whole_arena, 1u << 28);
}

static void
teardown(void)
{
    mu_arena_done(&scratch);
    mu_arena_done(&arena);
    mu_arena_done(&whole_arena);
}

static struct mu_span
span(const char *text)
{
    return (struct mu_span){(const unsigned char *)text, strlen(text)};
}

static int
whole_read(struct mu_arena *to, const char *xml, const struct mu_config **ret_config)
{
    struct mu_doc *doc;
    int r;

    mu_arena_reset(to);
    ck_assert_int_eq(mu_doc_parse(span(xml), &doc, NULL), 0);
    r = mu_config_read(to, doc, MU_CONFIG_STRICT, ret_config, NULL);
    mu_doc_free(doc);
    return r;
}

/* Everything that a configuration says of its resources, as text. */

static void
blocks_describe(struct mu_text_buffer *text, const struct mu_config_blocks *blocks)
{
    for (uint32_t i = 0; i < blocks->count; i++) {
        const struct mu_config_block *block = &blocks->blocks[i];

        mu_text_buffer_add(text, " [%s %d %d:", block->id ? block->id : "-", block->score,
                           block->rule != NULL);
        for (uint32_t k = 0; k < block->pairs_count; k++) {
            mu_text_buffer_add(text, " %s=%s", block->pairs[k].name, block->pairs[k].value);
        }
        mu_text_buffer_add(text, "]");
    }
    mu_text_buffer_add(text, ";");
}

static void
resource_describe(struct mu_text_buffer *text, const struct mu_config_resource *resource)
{
    mu_text_buffer_add(text, "%s %d %u %u %u %d %s:%s:%s %d %s %d", resource->id,
                       (int)resource->kind, resource->parent, resource->first_child,
                       resource->children_count, (int)resource->agent_class,
                       resource->class_name ? resource->class_name : "-",
                       resource->provider ? resource->provider : "-",
                       resource->type ? resource->type : "-", resource->is_legacy_master,
                       resource->template_id ? resource->template_id : "-", resource->is_only_kept);
    blocks_describe(text, &resource->params);
    blocks_describe(text, &resource->meta);
    blocks_describe(text, &resource->utilization);
    for (uint32_t i = 0; i < resource->ops_count; i++) {
        const struct mu_config_op *op = &resource->ops[i];

        mu_text_buffer_add(text, " op %s %s %" PRId64 " %d %d", op->id, op->name, op->interval_ms,
                           op->is_off, op->is_doubled);
        blocks_describe(text, &op->meta);
        blocks_describe(text, &op->params);
    }
    mu_text_buffer_add(text, "\n");
}

static const char *
config_describe(const struct mu_config *config)
{
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, &scratch);
    for (uint32_t i = 0; i < config->resources_count; i++) {
        resource_describe(&text, &config->resources[i]);
        ck_assert_uint_eq(mu_config_find_resource(config, config->resources[i].id), i);
    }
    for (uint32_t i = 0; i < config->levels_count; i++) {
        mu_text_buffer_add(&text, "level %s\n", config->levels[i].id);
    }
    for (uint32_t i = 0; i < config->locations_count; i++) {
        mu_text_buffer_add(&text, "location %s %u %u\n", config->locations[i].id,
                           config->locations[i].resource, config->locations[i].matches_count);
    }
    for (uint32_t i = 0; i < config->warnings_count; i++) {
        mu_text_buffer_add(&text, "%s\n", config->warnings[i].message);
    }
    mu_text_buffer_add(&text, "%d\n", config->has_references);
    return text.data;
}

/* Random configurations: each object is made from a seed of its own, so that a
 * new seed changes it alone. */

/* What others may see, or that is refused: seldom, as one is enough. */
static void
oddity_write(struct mu_text_buffer *text, const char *id, struct mu_prng *prng)
{
    switch (mu_prng_below(prng, 200)) {
    case 0:
    case 7:
    case 8:
        mu_text_buffer_add(text, "<utilization id-ref=\"r%d-u\"/>", FAMOUS);
        break;
    case 1:
        mu_text_buffer_add(text,
                           "<meta_attributes id=\"%s-r\"><rule id=\"%s-rule\" "
                           "score=\"1\"><expression id=\"%s-e\" attribute=\"a\" "
                           "operation=\"defined\"/></rule></meta_attributes>",
                           id, id, id);
        break;
    case 2:
        mu_text_buffer_add(text, "<utilization id=\"r%d-u\"/>", FAMOUS);
        break;
    case 3:
        mu_text_buffer_add(text, "<utilization id=\"&#114;%d-u\"/>", FAMOUS);
        break;
    case 4:
        mu_text_buffer_add(text, "<utilization id=\"%s-w\">text</utilization>", id);
        break;
    case 5:
        mu_text_buffer_add(text, "<!-- </primitive> -->");
        break;
    case 6:
        mu_text_buffer_add(text,
                           "<meta_attributes id=\"%s-m\"><nvpair id=\"%s-mm\" "
                           "name=\"priority\" value=\"high\"/></meta_attributes>",
                           id, id);
        break;
    default:
        break;
    }
}

static void
primitive_write(struct mu_text_buffer *text, const char *id, struct mu_prng *prng)
{
    const char *agent =
        mu_prng_below(prng, 12) ? "class=\"ocf\" provider=\"heartbeat\"" : "class=\"stonith\"";
    uint64_t pairs = mu_prng_below(prng, 4);

    if (mu_prng_below(prng, 150) == 0) {
        agent = "template=\"t\"";
    }
    mu_text_buffer_add(text, "<primitive id=\"%s\" %s type=\"%s\">\n", id, agent,
                       mu_prng_below(prng, 2) ? "Dummy" : "Other");
    oddity_write(text, id, prng);
    if (mu_prng_below(prng, 2) == 0) {
        mu_text_buffer_add(text,
                           "<utilization id=\"%s-u\"><nvpair id=\"%s-uu\" name=\"cpu\" "
                           "value=\"%" PRIu64 "\"/></utilization>",
                           id, id, mu_prng_below(prng, 100));
    }
    mu_text_buffer_add(text, "<instance_attributes id=\"%s-p\">\n", id);
    for (uint64_t i = 0; i < pairs; i++) {
        mu_text_buffer_add(
            text, "<nvpair id=\"%s-p%" PRIu64 "\" name=\"n%" PRIu64 "\" value='%" PRIu64 ">\"'/>\n",
            id, i, i, mu_prng_below(prng, 100));
    }
    mu_text_buffer_add(text, "</instance_attributes><operations>");
    for (uint64_t i = mu_prng_below(prng, 3); i > 0; i--) {
        mu_text_buffer_add(text,
                           "<op id=\"%s-o%" PRIu64 "\" name=\"monitor\" interval=\"%" PRIu64
                           "\" timeout=\"%" PRIu64 "s\"/>",
                           id, i, 100 * i + (mu_prng_below(prng, 100) ? i : 0),
                           mu_prng_below(prng, 60));
    }
    mu_text_buffer_add(text, "</operations></primitive>\n");
}

static void
object_write(struct mu_text_buffer *text, unsigned number, uint64_t seed)
{
    static const char *const kinds[] = {"clone", "group"};
    const char *id = mu_text_make(&scratch, "r%u", number);
    struct mu_prng prng;
    uint64_t kind;

    mu_prng_init(&prng, seed);
    kind = (mu_prng_below(&prng, 10) == 0 ? seed : number) % 4;
    if (seed == 0 || kind > 1) {
        if (seed > 0) {
            primitive_write(text, id, &prng);
        }
        return;
    }
    mu_text_buffer_add(text, "<%s id=\"%s\">", kinds[kind], id);
    for (uint64_t i = 0; i <= (mu_prng_below(&prng, 4) ? kind : 0); i++) {
        primitive_write(text, mu_text_make(&scratch, "%s-c%" PRIu64, id, i), &prng);
    }
    mu_text_buffer_add(text, "</%s>\n", kinds[kind]);
}

static const char *
config_write(const uint64_t seeds[OBJECTS_COUNT], uint64_t others)
{
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, &scratch);
    mu_text_buffer_add(&text, "<configuration>\n<resources>\n");
    for (unsigned i = 0; i < OBJECTS_COUNT; i++) {
        if (i == FAMOUS) {
            mu_text_buffer_add(&text,
                               "<template id=\"t\" class=\"ocf\" provider=\"heartbeat\" "
                               "type=\"T%" PRIu64 "\"/>",
                               others % 100);
        }
        object_write(&text, i, seeds[i]);
    }
    mu_text_buffer_add(&text, "</resources><constraints>\n<rsc_location id=\"l\" "
                              "rsc-pattern=\"r.*\" node=\"n\" score=\"1\"/>");
    mu_text_buffer_add(&text, "</constraints>\n");
    if (others % 4 == 1) { /* It may name what does not exist. */
        mu_text_buffer_add(&text, "<tags><tag id=\"tag\"><obj_ref id=\"r%d-p0\"/></tag></tags>",
                           FAMOUS);
    }
    if (others % 4 == 2) { /* Or what is no device. */
        mu_text_buffer_add(&text,
                           "<fencing-topology><fencing-level id=\"f\" index=\"1\" "
                           "target=\"n\" devices=\"r%d\"/></fencing-topology>",
                           FAMOUS);
    }
    mu_text_buffer_add(&text, "</configuration>\n");
    return text.data;
}

static void
change(uint64_t seeds[OBJECTS_COUNT], uint64_t *others, struct mu_prng *prng)
{
    uint64_t at = mu_prng_below(prng, 4) ? mu_prng_below(prng, OBJECTS_COUNT) : FAMOUS;

    seeds[at] = mu_prng_next(prng);
    switch (mu_prng_below(prng, 20)) {
    case 0:
        seeds[at] = 0; /* It goes. */
        break;
    case 1:
        seeds[(at + 1) % OBJECTS_COUNT] = mu_prng_next(prng);
        break;
    case 2:
        *others = mu_prng_next(prng);
        break;
    default:
        break;
    }
}

START_TEST(a_part_gives_what_the_whole_gives)
{
    uint64_t seeds[OBJECTS_COUNT] = {0};
    const struct mu_config *config = NULL;
    char *before = strdup("");
    struct mu_prng prng;
    uint64_t others = 0;
    unsigned parts_count = 0;

    mu_prng_init(&prng, 1);
    for (unsigned i = 0; i < STEPS_COUNT; i++) {
        uint64_t former[OBJECTS_COUNT];
        uint64_t former_others = others;
        const struct mu_config *whole;
        struct mu_config_part part;
        const char *after;
        bool is_part;
        int r;

        mu_arena_reset(&scratch);
        memcpy(former, seeds, sizeof(former));
        change(seeds, &others, &prng);
        after = config_write(seeds, others);
        r = whole_read(&whole_arena, after, &whole);
        is_part = config &&
                  mu_config_part_find_changed(&scratch, config, span(before), span(after), &part);
        if (r < 0) {
            ck_assert_msg(!is_part, "%s\n%s", before, after);
            memcpy(seeds, former, sizeof(seeds));
            others = former_others;
            continue;
        }
        if (is_part) {
            parts_count++;
            mu_config_part_apply(&arena, config, &part);
        } else {
            ck_assert_int_eq(whole_read(&arena, after, &config), 0);
        }
        ck_assert_str_eq(config_describe(config), config_describe(whole));
        free(before);
        before = strdup(after);
    }
    free(before);
    ck_assert_uint_gt(parts_count, STEPS_COUNT / 10);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("config_part");
    TCase *tcase = tcase_create("config_part");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, a_part_gives_what_the_whole_gives);
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_NORMAL);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
