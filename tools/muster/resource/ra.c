/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Ra: the agents of this machine and what they say about themselves. */

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/field.h"
#include "doc/doc.h"
#include "model/names.h"
#include "sys/spawn.h"
#include "tools/common/agent/agents.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/output.h"
#include "tools/common/cli/table.h"
#include "tools/common/config/xml.h"
#include "tools/muster/commands.h"

static const char *const classes[] = {"lsb",     "ocf",     "service",
                                      "stonith", "systemd", NULL};

int
mu_muster_ra_classes(struct mu_tool *tool, int argc, char **argv)
{
    struct mu_agents_list providers = mu_agents_providers(&tool->arena);

    if (tool->is_json) {
        json_t *answer = json_object();

        for (size_t i = 0; classes[i]; i++) {
            size_t count = strcmp(classes[i], "ocf") == 0 ? providers.count : 0;

            mu_field_set(answer, classes[i], mu_field_build_strings(providers.names, count));
        }
        (void)mu_tool_answer(tool, answer);
        return MU_TOOL_OK;
    }
    for (size_t i = 0; classes[i]; i++) {
        mu_output_print(classes[i]);
        if (strcmp(classes[i], "ocf") == 0) {
            mu_output_print(" /");
            for (size_t j = 0; j < providers.count; j++) {
                mu_output_format(" %s", providers.names[j]);
            }
        }
        (void)putchar('\n');
    }
    return MU_TOOL_OK;
}

static int
print_list(const struct mu_tool *tool, const struct mu_agents_list *list)
{
    if (!mu_tool_answer(tool, mu_field_build_strings(list->names, list->count))) {
        for (size_t i = 0; i < list->count; i++) {
            mu_output_line(list->names[i]);
        }
    }
    return MU_TOOL_OK;
}

int
mu_muster_ra_list(struct mu_tool *tool, int argc, char **argv)
{
    struct mu_agents_list list;
    bool is_known = false;

    for (size_t i = 0; classes[i]; i++) {
        is_known = is_known || strcmp(classes[i], argv[0]) == 0;
    }
    if (!is_known) {
        const char *nearest = mu_tool_nearest(argv[0], classes);

        return mu_error_not_found(tool, "agent class", argv[0], nearest,
                                  "ra classes");
    }
    list = mu_agents_types(&tool->arena, argv[0], argc > 1 ? argv[1] : NULL);
    return print_list(tool, &list);
}

int
mu_muster_ra_providers(struct mu_tool *tool, int argc, char **argv)
{
    struct mu_agents_list list;

    list = mu_agents_providers_of(&tool->arena, argv[0]);
    if (list.count == 0) {
        return mu_error_not_found(tool, "OCF agent", argv[0], NULL,
                                  "ra list ocf");
    }
    return print_list(tool, &list);
}

/* The text of a child with its blanks made single. */
static const char *
one_line(struct mu_tool *tool, const struct mu_doc_element *parent,
         const char *name)
{
    const struct mu_doc_element *child = mu_doc_first_named(parent, name);
    const char *from = child ? mu_doc_text(child) : NULL;
    char *line = mu_arena_strdup(&tool->arena, from ? from : "");
    char *to = line;

    for (from = line; *from; from++) {
        bool is_blank = *from == ' ' || *from == '\n' || *from == '\t';

        if (!is_blank) {
            *to++ = *from;
        } else if (to > line && to[-1] != ' ') {
            *to++ = ' ';
        }
    }
    while (to > line && to[-1] == ' ') {
        to--;
    }
    *to = '\0';
    return line;
}

static bool
is_set(const struct mu_doc_element *parameter, const char *flag)
{
    return mu_doc_attribute_equals(parameter, flag, "1");
}

/* The cluster passes the action and the target to a fence agent. */
static bool
parameter_is_automatic(const struct mu_doc_element *agent,
                       const struct mu_doc_element *parameter)
{
    const char *type = mu_doc_get(agent, "name");
    const char *name = mu_doc_get(parameter, "name");

    return type && name && strncmp(type, "fence_", 6) == 0 &&
           mu_names_is_among(name, "action plug port");
}

/* Whether the user must set it: a deprecated name has a successor. */
static bool
parameter_is_required(const struct mu_doc_element *agent,
                      const struct mu_doc_element *parameter)
{
    return is_set(parameter, "required") && !is_set(parameter, "deprecated") &&
           !parameter_is_automatic(agent, parameter);
}

static json_t *
parameter_json(struct mu_tool *tool, const struct mu_doc_element *agent,
               const struct mu_doc_element *one)
{
    const struct mu_doc_element *content = mu_doc_first_named(one, "content");
    const char *name = mu_doc_get(one, "name");
    json_t *choices = json_array();

    MU_DOC_FOREACH_NAMED(option, content, "option") {
        if (mu_doc_get(option, "value")) {
            (void)json_array_append_new(choices, json_string(mu_doc_get(option, "value")));
        }
    }
    /* OCF 1.1 marks a deprecated parameter with an element, fence agents with an attribute. */
    return json_pack(
        "{s:s?, s:b, s:s?, s:s?, s:s, s:s, s:o, s:b, s:s?, s:b, s:b}", "name", name, "required",
        parameter_is_required(agent, one), "type", mu_doc_get(content, "type"), "default",
        mu_doc_get(content, "default"), "shortdesc", one_line(tool, one, "shortdesc"), "longdesc",
        one_line(tool, one, "longdesc"), "choices", choices, "deprecated",
        is_set(one, "deprecated") || mu_doc_first_named(one, "deprecated"), "obsoletes",
        mu_doc_get(one, "obsoletes"), "secret", name && mu_names_is_secret(name, strlen(name)),
        "automatic", parameter_is_automatic(agent, one));
}

static json_t *
actions_json(const struct mu_doc_element *agent)
{
    json_t *actions = json_array();

    MU_DOC_FOREACH_NAMED(one, mu_doc_first_named(agent, "actions"), "action") {
        (void)json_array_append_new(
            actions, json_pack("{s:s?, s:s?, s:s?, s:s?, s:s?}", "name", mu_doc_get(one, "name"),
                               "interval", mu_doc_get(one, "interval"), "timeout",
                               mu_doc_get(one, "timeout"), "role", mu_doc_get(one, "role"), "depth",
                               mu_doc_get(one, "depth")));
    }
    return actions;
}

static json_t *
info_json(struct mu_tool *tool, const struct mu_doc *doc)
{
    const struct mu_doc_element *agent = mu_doc_root(doc);
    json_t *parameters = json_array();

    MU_DOC_FOREACH_NAMED(one, mu_doc_first_named(agent, "parameters"), "parameter") {
        (void)json_array_append_new(parameters, parameter_json(tool, agent, one));
    }
    return json_pack("{s:s?, s:s, s:s, s:o, s:o}", "name", mu_doc_get(agent, "name"),
                     "shortdesc", one_line(tool, agent, "shortdesc"),
                     "longdesc", one_line(tool, agent, "longdesc"),
                     "parameters", parameters, "actions", actions_json(agent));
}

static void
write_parameters(struct mu_tool *tool, const struct mu_doc_element *agent,
                 struct mu_text_buffer *text)
{
    MU_DOC_FOREACH_NAMED(one, mu_doc_first_named(agent, "parameters"), "parameter") {
        const struct mu_doc_element *content =
            mu_doc_first_named(one, "content");
        const char *type = mu_doc_get(content, "type");
        const char *value = mu_doc_get(content, "default");
        const char *name = mu_doc_get(one, "name");
        bool is_required = parameter_is_required(agent, one);

        if (is_set(one, "deprecated") && !tool->is_full) {
            continue;
        }
        mu_text_buffer_add(text, "\n  %s%s (%s%s%s%s): %s\n", name ? name : "?",
                           is_required ? "*" : "", type ? type : "string",
                           value && *value ? ", default " : "",
                           value ? value : "",
                           is_set(one, "deprecated") ? ", deprecated" : "",
                           one_line(tool, one, "shortdesc"));
        if (tool->is_full) {
            mu_text_buffer_add(text, "      ");
            mu_table_wrap(one_line(tool, one, "longdesc"), 6, 6, tool->width,
                          text);
            mu_text_buffer_append(text, "\n", 1);
        }
    }
}

static void
write_actions(const struct mu_doc_element *agent, struct mu_text_buffer *text)
{
    MU_DOC_FOREACH_NAMED(one, mu_doc_first_named(agent, "actions"), "action") {
        const char *name = mu_doc_get(one, "name");

        mu_text_buffer_add(text, "  %s", name ? name : "?");
        for (unsigned i = 0; i < mu_doc_attributes_count(one); i++) {
            if (strcmp(mu_doc_attribute_name(one, i), "name") != 0) {
                mu_text_buffer_add(text, " %s=%s",
                                   mu_doc_attribute_name(one, i),
                                   mu_doc_attribute_value(one, i));
            }
        }
        mu_text_buffer_append(text, "\n", 1);
    }
}

static void
write_info(struct mu_tool *tool, const struct mu_doc *doc)
{
    const struct mu_doc_element *agent = mu_doc_root(doc);
    const char *name = mu_doc_get(agent, "name");
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, &tool->arena);
    mu_text_buffer_add(&text, "%s: %s\n\n", name ? name : "agent",
                       one_line(tool, agent, "shortdesc"));
    mu_table_wrap(one_line(tool, agent, "longdesc"), 0, 0, tool->width, &text);
    mu_text_buffer_add(&text, "\n\nParameters (* required):\n");
    write_parameters(tool, agent, &text);
    if (name && strncmp(name, "fence_", 6) == 0) {
        mu_text_buffer_add(
            &text,
            "\n"
            "  Common to all fence devices (the cluster sets action, plug and "
            "port):\n"
            "  pcmk_host_list: nodes that the device can fence, such as "
            "\"node1 node2\"; default: query the device\n"
            "  pcmk_host_map: maps node names to ports, such as "
            "\"node1:3;node2:4\"\n"
            "  pcmk_delay_base, pcmk_delay_max: fixed and maximum random delay "
            "before fencing\n"
            "\n"
            "Example of a device that can fence all nodes:\n"
            "  muster configure primitive power stonith:%s op monitor "
            "interval=60s\n",
            name);
    }
    mu_text_buffer_add(&text, "\n"
                              "Recommended operation settings:\n");
    write_actions(agent, &text);
    mu_output_print(text.data);
}

int
mu_muster_ra_info(struct mu_tool *tool, int argc, char **argv)
{
    struct mu_agents_name name;
    struct mu_errbuf err = {0};
    MU_XML_AUTO struct mu_doc *doc = NULL;
    size_t size;
    char *xml;

    if (!mu_agents_parse(&tool->arena, argv[0], &name)) {
        return mu_error_invalid_value(tool, argv[0], "AGENT",
                                "[CLASS:[PROVIDER:]]TYPE");
    }
    if (mu_agents_metadata(&tool->arena, &name, &xml, &size, &err)) {
        return mu_tool_fail(tool, "%s", err.text);
    }
    if (mu_doc_parse(mu_tool_span(xml, size), &doc, &err)) {
        return mu_tool_fail_errbuf(tool, argv[0], &err);
    }
    if (!mu_tool_answer(tool, info_json(tool, doc))) {
        write_info(tool, doc);
    }
    return MU_TOOL_OK;
}

/* Returns this process's environment with the agent's parameters, given as NAME=VALUE. */
static char **
validate_environment(struct mu_arena *arena, int count, char **parameters)
{
    char **variables = mu_arena_new(arena, char *, (size_t)count + 4);
    size_t used = 0;

    variables[used++] = mu_text_make(arena, "OCF_ROOT=%s", mu_agents_ocf_root());
    variables[used++] = mu_arena_strdup(arena, "OCF_RESOURCE_INSTANCE=validate");
    variables[used++] = mu_arena_strdup(arena, "OCF_RESKEY_crm_feature_set=3.16.1");
    for (int i = 0; i < count; i++) {
        if (strchr(parameters[i], '=')) {
            variables[used++] = mu_text_make(arena, "OCF_RESKEY_%s", parameters[i]);
        }
    }
    return mu_spawn_environment(arena, variables);
}

int
mu_muster_ra_validate(struct mu_tool *tool, int argc, char **argv)
{
    struct mu_agents_name name;
    const char *path;
    int status;

    if (argc == 0 || !mu_agents_parse(&tool->arena, argv[0], &name)) {
        return argc == 0 ? mu_error_missing_argument(tool, "AGENT")
                         : mu_error_invalid_value(tool, argv[0], "AGENT",
                                            "[CLASS:[PROVIDER:]]TYPE");
    }
    if (strcmp(name.class_name, "ocf") != 0) {
        return mu_tool_fail(tool,
                            "cannot validate parameters for \"%s\": only "
                            "OCF agents support validation",
                            argv[0]);
    }
    path = mu_text_make(&tool->arena, "%s/resource.d/%s/%s",
                        mu_agents_ocf_root(), name.provider, name.type);
    if (strchr(name.type, '/') || access(path, X_OK)) {
        return mu_error_not_found(tool, "OCF agent", argv[0], NULL,
                                  "ra list ocf");
    }
    status = mu_spawn_run(
        &(struct mu_spawn){.argv = (const char *const[]){path, "validate-all", NULL},
                           .envp = validate_environment(&tool->arena, argc - 1, argv + 1)},
        MU_SPAWN_NO_TIMEOUT);
    if (status != 0) {
        return mu_tool_fail(tool,
                            "agent \"%s\" rejected the parameters (exit status "
                            "%d)",
                            argv[0],
                            status < 0 ? 127 : mu_spawn_exit_status(status));
    }
    mu_tool_say(tool, "agent \"%s\" accepted the parameters", argv[0]);
    return MU_TOOL_OK;
}
