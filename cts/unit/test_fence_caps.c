/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Agents differ in what they can do. A cluster that asks one for something else
 * recovers nothing, or takes a node for dead that runs on. */

#include <check.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "doc/doc.h"
#include "model/fence_caps.h"
#include "model/fence_plugin.h"

#define SPAN(text) ((struct mu_span){(const unsigned char *)(text), strlen(text)})

/* Puts the calls as "list,off+on" into 'text'. */
static const char *
calls_describe(const struct mu_fence_caps *caps, const struct mu_call_request *request, char *text,
               size_t size)
{
    struct mu_call calls[MU_CALLS_MAX];
    struct mu_errbuf err = {.text = ""};
    int count = mu_fence_caps_plan_calls(caps, request, calls, &err);

    if (count < 0) {
        ck_assert_int_eq(count, -ENOTSUP);
        ck_assert(strstr(err.text, request->type) != NULL);
        return "refused";
    }
    ck_assert_int_le(count, MU_CALLS_MAX);
    snprintf(text, size, count == 0 ? "-" : "");
    for (int i = 0; i < count; i++) {
        size_t length = strlen(text);

        snprintf(text + length, size - length, "%s%s",
                 i == 0                               ? ""
                 : calls[i].purpose == MU_CALL_RETURN ? "+"
                                                      : ",",
                 calls[i].action);
    }
    return text;
}

static char *
file_read(const char *path)
{
    FILE *file = fopen(path, "r");
    char *text = calloc(1, 1 << 20);
    size_t size;

    ck_assert_msg(file && text, "%s", path);
    size = fread(text, 1, (1 << 20) - 1, file);
    ck_assert_uint_lt(size, (1 << 20) - 1);
    fclose(file);
    return text;
}

/* Finds the row of an agent; its columns are split into 'columns'. */
static void
row_find(char *row, const char *table, const char *name, const char *columns[static 8])
{
    char key[128];
    const char *found;
    char *rest = row;

    snprintf(key, sizeof(key), "\n%s ", name);
    found = strstr(table, key);
    ck_assert_msg(found, "%s is not in the table", name);
    snprintf(row, 256, "%.*s", (int)strcspn(found + 1, "\n"), found + 1);
    for (int i = 0; i < 8; i++) {
        columns[i] = strtok_r(i == 0 ? row : NULL, " ", &rest);
        ck_assert_msg(columns[i], "%s: column %d", name, i);
    }
}

START_TEST(each_agent_is_asked_for_what_it_can_do)
{
    static const struct mu_pair named[] = {{"pcmk_host_list", "a b"}};
    char *xml = file_read(AGENTS_DIR "/abilities.xml");
    char *table = file_read(AGENTS_DIR "/abilities.txt");
    struct mu_doc *doc;
    struct mu_errbuf err;
    unsigned count = 0;

    ck_assert_int_eq(mu_doc_parse(SPAN(xml), &doc, &err), 0);
    for (const struct mu_doc_element *agent = mu_doc_first(mu_doc_root(doc)); agent;
         agent = mu_doc_next(agent)) {
        struct mu_arena arena;
        struct mu_text_buffer one;
        struct mu_fence_caps caps;
        const char *name = mu_doc_get(agent, "name");
        const char *columns[8];
        char row[256];
        char text[64];
        struct mu_call_request request = {.type = name, .params = named, .params_count = 1};

        mu_arena_init(&arena, 1 << 20);
        mu_text_buffer_init(&one, &arena);
        mu_doc_write_line(agent, &one);
        ck_assert_int_eq(mu_fence_caps_read(SPAN(one.data), &caps, &err), 0);
        row_find(row, table, name, columns);
        for (int i = 1; i <= 5; i++) {
            static const char *const ops[] = {NULL, "reboot", "off", "on", "on", "monitor"};

            request.op_name = ops[i];
            request.is_return = i == 3;
            ck_assert_msg(strcmp(calls_describe(&caps, &request, text, sizeof(text)), columns[i]) ==
                              0,
                          "%s: %s%s: %s, not %s", name, ops[i], request.is_return ? " again" : "",
                          text, columns[i]);
        }
        request = (struct mu_call_request){.op_name = "reboot", .type = name};
        ck_assert_msg((strncmp(calls_describe(&caps, &request, text, sizeof(text)), "list,", 5) ==
                       0) == (strcmp(columns[6], "list") == 0),
                      "%s: %s", name, text);
        ck_assert_str_eq(caps.is_on_target   ? "target"
                         : caps.is_automatic ? "auto"
                                             : "-",
                         columns[7]);
        mu_arena_done(&arena);
        count++;
    }
    ck_assert_uint_ge(count, 80);
    mu_doc_free(doc);
    free(xml);
    free(table);
}
END_TEST

/* A case: the device's parameters, an operation, and the calls. */
START_TEST(parameters_change_the_calls)
{
    static const struct {
        const char *name;
        const char *value;
        const char *op_name;
        const char *calls;
    } cases[] = {
        {"pcmk_reboot_action", "off", "reboot", "off"},
        {"pcmk_reboot_action", "off", "off", "off"},
        {"pcmk_off_action", "cycle", "off", "cycle"},
        {"pcmk_reboot_action", "status", "reboot", "refused"},
        {"pcmk_off_action", "metadata", "off", "refused"},
        {"pcmk_reboot_action", "", "reboot", "reboot"},
        {"pcmk_monitor_action", "metadata", "monitor", "metadata"},
        {"action", "off", "reboot", "off"},
        {"action", "reboot", "off", "off"},
        {"action", "cycle", "off", "cycle"},
        {"action", "off", "monitor", "monitor"},
        {"action", "monitor", "reboot", "refused"},
        {"pcmk_host_check", "none", "reboot", "reboot"},
        {"pcmk_host_check", "none", "check", "status"},
        {"pcmk_host_check", "status", "check", "status"},
        {"pcmk_host_check", "dynamic-list", "check", "list,status"},
        {"pcmk_host_check", "static-list", "reboot", "reboot"},
        {"pcmk_host_check", "status", "off", "status,off"},
        {"pcmk_host_check", "dynamic-list", "off", "list,off"},
        {"pcmk_host_map", "a:1", "off", "off"},
        {"plug", "7", "off", "off"},
        {"port", "dynamic", "off", "list,off"},
        {"ip", "x", "off", "list,off"},
        {"ip", "x", "on", "list,on"},
        {"pcmk_host_check", "status", "on", "on"},
    };
    static const char metadata[] =
        "<resource-agent name=\"x\"><parameters><parameter name=\"plug\"/>"
        "</parameters><actions><action name=\"on\"/><action name=\"off\"/>"
        "<action name=\"reboot\"/><action name=\"status\"/>"
        "<action name=\"list\"/></actions></resource-agent>";
    struct mu_fence_caps caps;
    struct mu_errbuf err;

    ck_assert_int_eq(mu_fence_caps_read(SPAN(metadata), &caps, &err), 0);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        const struct mu_pair params[] = {{cases[i].name, cases[i].value}, {"pcmk_host_list", "a"}};
        bool is_asked =
            strncmp(cases[i].calls, "list,", 5) == 0 || strcmp(cases[i].name, "plug") == 0;
        char text[64];
        const struct mu_call_request request = {.op_name = cases[i].op_name,
                                                .type = "fence_x",
                                                .params = params,
                                                .params_count = is_asked ? 1 : 2};

        ck_assert_msg(strcmp(calls_describe(&caps, &request, text, sizeof(text)), cases[i].calls) ==
                          0,
                      "%s=%s: %s: %s", cases[i].name, cases[i].value, cases[i].op_name, text);
    }
}
END_TEST

/* An agent whose metadata could not be read is taken at the cluster's word, as
 * is one that only has "off" and "on". */
START_TEST(unknown_and_simple_agents_reboot_too)
{
    struct mu_fence_caps caps = {0};
    const struct mu_call_request request = {.op_name = "reboot", .type = "fence_x"};
    char text[64];

    ck_assert_str_eq(calls_describe(&caps, &request, text, sizeof(text)), "reboot");
    caps.actions = MU_FENCE_CAPS_OFF | MU_FENCE_CAPS_ON;
    ck_assert_str_eq(calls_describe(&caps, &request, text, sizeof(text)), "off+on");
    caps.actions = MU_FENCE_CAPS_MONITOR;
    ck_assert_str_eq(calls_describe(&caps, &request, text, sizeof(text)), "refused");
}
END_TEST

START_TEST(what_is_no_metadata_is_refused)
{
    static const char *const texts[] = {"", "usage: fence_x", "<a/>",
                                        ("<resource-agent><actions><action/>"
                                         "</actions></resource-agent>")};
    struct mu_fence_caps caps;
    struct mu_errbuf err;

    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        ck_assert_int_lt(mu_fence_caps_read(SPAN(texts[i]), &caps, &err), 0);
    }
}
END_TEST

START_TEST(plugs_are_found_in_a_list)
{
    static const struct {
        const char *answer;
        const char *node;
        int rc;
        const char *plug;
    } cases[] = {
        {"1,alpha\n2,beta\n", "beta", 0, "2"},
        {"1,alpha\n2,Beta", "beta", 0, "2"},
        {"alpha,\nbeta,\n", "alpha", 0, "alpha"},
        {" 4213 , my host \r\n", "my host", 0, "4213"},
        {"alpha\n", "alpha", 0, "alpha"},
        {"1,alpha\n2,alpha\n", "alpha", -ENOTUNIQ, NULL},
        {"1,alpha\n2,alpha\nalpha,x\n", "alpha", -ENOTUNIQ, NULL},
        {"1,alpha\n", "alph", -ENOENT, NULL},
        {"N/A\n", "alpha", -ENODATA, NULL},
        {"NOTICE: List option is not working\n", "alpha", -ENODATA, NULL},
        {"", "alpha", -ENODATA, NULL},
    };
    char plug[64];

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        ck_assert_int_eq(
            mu_fence_caps_find_plug(SPAN(cases[i].answer), cases[i].node, plug, sizeof(plug)),
            cases[i].rc);
        if (cases[i].rc == 0) {
            ck_assert_str_eq(plug, cases[i].plug);
        }
    }
}
END_TEST

/* stonith(8) would exit with 0 for each of the refused calls, without fencing. */
START_TEST(a_plugin_gets_only_calls_that_fence)
{
    struct mu_call call = {.purpose = MU_CALL_ACT, .name = "reboot", .action = "reboot"};
    const char *arguments[3];
    struct mu_errbuf err;

    ck_assert_int_eq(mu_fence_plugin_translate(&call, "n1", arguments, &err), 0);
    ck_assert_str_eq(arguments[1], "reset");
    ck_assert_int_eq(mu_fence_plugin_translate(&call, "-V", arguments, &err), -ENOTSUP);
    ck_assert_int_eq(mu_fence_plugin_translate(&call, "n1&", arguments, &err), -ENOTSUP);
    call.action = "stat";
    ck_assert_int_eq(mu_fence_plugin_translate(&call, "n1", arguments, &err), -ENOTSUP);
    call.action = "poweron";
    ck_assert_int_eq(mu_fence_plugin_translate(&call, "n1", arguments, &err), -ENOTSUP);
    ck_assert(mu_fence_plugin_is_type("apcsmart") && !mu_fence_plugin_is_type("external/../x"));
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("ability");
    TCase *tcase = tcase_create("all");
    SRunner *runner;
    int failed;

    tcase_add_test(tcase, each_agent_is_asked_for_what_it_can_do);
    tcase_add_test(tcase, parameters_change_the_calls);
    tcase_add_test(tcase, unknown_and_simple_agents_reboot_too);
    tcase_add_test(tcase, what_is_no_metadata_is_refused);
    tcase_add_test(tcase, plugs_are_found_in_a_list);
    tcase_add_test(tcase, a_plugin_gets_only_calls_that_fence);
    suite_add_tcase(suite, tcase);
    runner = srunner_create(suite);
    srunner_run_all(runner, CK_NORMAL);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? 0 : 1;
}
