/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Prints what a fence agent would be told: fence_call ACTION NAME=VALUE...
 * and for how many nodes at once; or after how many seconds all devices are
 * asked again, by an option of the cluster: fence_call every NAME=VALUE
 * That also prints how many scheduler inputs the daemon keeps; cts/lab/test_pcmk_files.py
 * checks the files. */

#include <stdio.h>
#include <string.h>

#include "acl/acl.h"
#include "base/text.h"
#include "daemon/exec/agent_fence.h"
#include "daemon/exec/exec.h"
#include "doc/doc.h"
#include "model/config.h"
#include "model/device.h"
#include "model/fence_caps.h"

static int
interval_print(struct mu_arena *arena, const char *option)
{
    const char *value = strchr(option, '=');
    const char *xml =
        mu_text_make(arena,
                     "<configuration><crm_config><cluster_property_set id='o'><nvpair "
                     "id='i' name='%.*s' value='%s'/></cluster_property_set></crm_config>"
                     "<nodes/><resources><primitive id='f' class='stonith' type='x'/>"
                     "</resources><constraints/></configuration>",
                     value ? (int)(value - option) : 0, option, value ? value + 1 : "");
    const struct mu_config *config;
    struct mu_errbuf err;
    struct mu_doc *doc;

    if (mu_doc_parse((struct mu_span){(const unsigned char *)xml, strlen(xml)}, &doc, &err) < 0 ||
        mu_config_read(arena, doc, MU_CONFIG_STRICT, &config, &err) < 0) {
        return 1;
    }
    (void)printf("%lld s, %lld inputs\n", (long long)mu_device_check_interval_ms(config) / 1000,
                 (long long)config->options.inputs_max);
    mu_doc_free(doc);
    return 0;
}

/* Returns whether an option has somebody asked what he may do. */
static int
asked_print(const char *option)
{
    static const char form[] =
        "<cib><configuration><crm_config><cluster_property_set id='o'><nvpair "
        "id='i' name='%.*s' value='%s'/></cluster_property_set></crm_config>"
        "</configuration></cib>";
    const char *value = strchr(option, '=');
    struct mu_doc *cib;
    char xml[512];

    if (!value ||
        !mu_text_format(xml, sizeof(xml), form, (int)(value - option), option, value + 1) ||
        mu_doc_parse((struct mu_span){(const unsigned char *)xml, strlen(xml)}, &cib, NULL) < 0) {
        return 1;
    }
    (void)puts(mu_acl_is_enforced(cib, &(struct mu_acl_user){"anna", ""}) ? "yes" : "no");
    mu_doc_free(cib);
    return 0;
}

int
main(int argc, char **argv)
{
    static const struct mu_agent_host host = {
        .fence_folder = "/bin", .helpers_folder = "/bin", .log_file = "none"};
    struct mu_pair params[32];
    struct mu_exec_request effect = {.agent_class = MU_AGENT_FENCE,
                                     .type = "true", /* Any program. */
                                     .op.resource = "device",
                                     .target = "node1",
                                     .params = params};
    struct mu_agent_context context = {.host = &host, .request = &effect, .marker = "m"};
    struct mu_call_request request = {.type = "true", .params = params};
    const struct mu_fence_caps caps = {0}; /* It takes whatever it is told. */
    struct mu_call calls[MU_CALLS_MAX];
    struct mu_agent_command command;
    struct mu_arena arena;
    struct mu_errbuf err;
    int count;

    if (argc < 2 || argc > 32) {
        return 2;
    }
    if (argc == 3 && strcmp(argv[1], "asked") == 0) {
        return asked_print(argv[2]);
    }
    mu_arena_init(&arena, 1 << 24);
    if (argc == 3 && strcmp(argv[1], "every") == 0) {
        count = interval_print(&arena, argv[2]);
        mu_arena_done(&arena);
        return count;
    }
    for (int i = 2; i < argc; i++) {
        char *value = strchr(argv[i], '=');

        if (!value) {
            return 2;
        }
        *value = '\0';
        params[effect.params_count++] = (struct mu_pair){argv[i], value + 1};
    }
    context.arena = &arena;
    effect.op.name = request.op_name = argv[1];
    request.params_count = effect.params_count;
    count = mu_fence_caps_plan_calls(&caps, &request, calls, &err);
    for (int i = 0; i < count; i++) {
        if (mu_agent_fence_command(&context, &calls[i], "outlet 3", &command, &err) < 0) {
            return 1;
        }
        (void)fwrite(command.input.data, 1, command.input.size, stdout);
    }
    (void)printf("%u at once\n", mu_agent_fence_limit(&effect));
    mu_arena_done(&arena);
    return count > 0 ? 0 : 1;
}
