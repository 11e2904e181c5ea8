/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists the installed agents, one per line as crm_resource does, or as XML. */

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/text.h"
#include "doc/doc.h"
#include "model/fence_plugin.h"
#include "model/names.h"
#include "sys/file_io.h"
#include "tools/common/agent/agents.h"
#include "tools/common/cli/capture.h"
#include "tools/common/cli/output.h"
#include "tools/common/config/xml.h"
#include "tools/pcmk/context.h"
#include "tools/pcmk/dialect.h"
#include "tools/pcmk/result.h"

enum { FENCER_ERROR = -201, OUTPUT_SIZE_MAX = 1 << 20 };

#define RUNNING_SYSTEMD "/run/systemd/system"

/* Its units are of no use on a machine that runs without it. */
static bool
has_systemd(void)
{
    return access(RUNNING_SYSTEMD, F_OK) == 0;
}

/* Prints 'names' as the list 'title'; in XML, as children of 'tags[0]' that are
 * called 'tags[1]'. */
static void
names_print(struct mu_tool *tool, const struct mu_agents_list *names, const char *title,
            const char *const *tags, const char *const *pairs)
{
    struct mu_pcmk_list list = {.title = title};
    struct mu_text_buffer items;

    mu_text_buffer_init(&items, &tool->arena);
    for (size_t i = 0; i < names->count; i++) {
        *mu_vec_add(&tool->arena, &list.items) = names->names[i];
        mu_pcmk_result_add_element(&items, 2, tags[1], NULL, names->names[i]);
    }
    if (mu_pcmk_result_wants_xml()) {
        mu_output_xml(mu_pcmk_xml_wrap(&tool->arena, 1, tags[0], pairs, items.data));
    } else {
        mu_pcmk_list_print(tool, &list);
    }
}

int
mu_pcmk_agents_standards(struct mu_tool *tool)
{
    static const char *const names[] = {"ocf", "lsb", "service", "systemd", "stonith"};
    struct mu_pcmk_list list = {.title = "Standards"};

    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        if (strcmp(names[i], "systemd") != 0 || has_systemd()) {
            *mu_vec_add(&tool->arena, &list.items) = names[i];
        }
    }
    mu_pcmk_list_print(tool, &list);
    return MU_PCMK_OK;
}

/* The OCF agents of one provider after those of the other. */
static struct mu_agents_list
ocf_list(struct mu_arena *arena)
{
    const struct mu_agents_list providers = mu_agents_providers(arena);
    MU_VEC(const char *) names = {0};

    for (size_t i = 0; i < providers.count; i++) {
        const struct mu_agents_list types = mu_agents_types(arena, "ocf", providers.names[i]);

        for (size_t j = 0; j < types.count; j++) {
            *mu_vec_add(arena, &names) = types.names[j];
        }
    }
    return (struct mu_agents_list){names.items, names.count};
}

int
mu_pcmk_agents_list(struct mu_tool *tool, const char *standard, const char **ret_problem)
{
    const char *colon = strchr(standard, ':');
    const char *name = mu_arena_strndup(&tool->arena, standard, strcspn(standard, ":"));
    const char *provider = colon && colon[1] ? colon + 1 : NULL;
    struct mu_agents_list list = strcmp(name, "ocf") == 0 && !provider
                                     ? ocf_list(&tool->arena)
                                     : mu_agents_types(&tool->arena, name, provider);

    if (list.count == 0 || (strcmp(name, "systemd") == 0 && !has_systemd())) {
        *ret_problem = mu_text_make(&tool->arena, "No agents found for standard '%s%s%s'", name,
                                    colon ? "' and provider '" : "", colon ? colon + 1 : "");
        return MU_PCMK_ERROR;
    }
    names_print(tool, &list, mu_text_make(&tool->arena, "%s agents", provider ? provider : name),
                (const char *[]){"agents", "agent"},
                (const char *[]){"standard", name, "provider", provider, NULL});
    return MU_PCMK_OK;
}

int
mu_pcmk_agents_providers(struct mu_tool *tool, const char *type, const char **ret_problem)
{
    struct mu_agents_list list =
        type ? mu_agents_providers_of(&tool->arena, type) : mu_agents_providers(&tool->arena);

    if (list.count == 0) {
        *ret_problem = mu_text_make(&tool->arena, "No OCF providers found%s%s", type ? " for " : "",
                                    type ? type : "");
        return MU_PCMK_NOT_THERE;
    }
    names_print(tool, &list, "Providers", (const char *[]){"providers", "provider"},
                (const char *[]){type ? "for" : "standard", type ? type : "ocf", NULL});
    return MU_PCMK_OK;
}

/* Generates generic metadata for a unit or script. Returns null if it does not exist. */
static const char *
generic_metadata_make(struct mu_tool *tool, const struct mu_agents_name *name)
{
    struct mu_agents_list list = mu_agents_types(&tool->arena, name->class_name, NULL);
    struct mu_text_buffer text;
    size_t i = 0;

    while (i < list.count && strcmp(list.names[i], name->type) != 0) {
        i++;
    }
    if (i == list.count || (strcmp(name->class_name, "systemd") == 0 && !has_systemd())) {
        return NULL;
    }
    mu_text_buffer_init(&text, &tool->arena);
    mu_doc_write_value(name->type, &text);
    return mu_text_make(&tool->arena,
                        "<?xml version=\"1.0\"?>\n<resource-agent name=\"%s\" "
                        "version=\"1.0\">\n"
                        "  <version>1.1</version>\n"
                        "  <longdesc lang=\"en\">%s service %s</longdesc>\n"
                        "  <shortdesc lang=\"en\">%s service %s</shortdesc>\n"
                        "  <parameters/>\n  <actions>\n"
                        "    <action name=\"start\" timeout=\"100s\"/>\n"
                        "    <action name=\"stop\" timeout=\"100s\"/>\n"
                        "    <action name=\"status\" timeout=\"100s\"/>\n"
                        "    <action name=\"monitor\" timeout=\"100s\" interval=\"60s\"/>\n"
                        "    <action name=\"meta-data\" timeout=\"5s\"/>\n"
                        "  </actions>\n</resource-agent>\n",
                        text.data, name->class_name, text.data, name->class_name, text.data);
}

/* Adapts a fence agent's metadata to a cluster device: the cluster supplies the action and the
 * target, and starts and stops the device. */
static const char *
fence_metadata_adapt(struct mu_tool *tool, const char *xml, size_t size)
{
    static const char *const added[] = {"stop", "start"};
    const struct mu_doc_element *actions;
    struct mu_text_buffer text;
    MU_XML_AUTO struct mu_doc *doc = NULL;

    if (mu_doc_parse(mu_tool_span(xml, size), &doc, NULL)) {
        return xml;
    }
    MU_DOC_FOREACH_IN_TREE(one, mu_doc_root(doc))
    {
        const char *name = mu_doc_get(one, "name");

        if (name && mu_doc_is(one, "parameter") && mu_names_is_among(name, "action plug port")) {
            mu_doc_set(mu_doc_edit(doc, one), "required", "0");
        }
    }
    actions = mu_doc_first_named(mu_doc_root(doc), "actions");
    for (size_t i = 0; i < 2 && actions; i++) {
        mu_xml_add(mu_doc_edit(doc, actions), "action",
                   MU_XML_PAIRS("name", added[i], "timeout", "20s"));
    }
    mu_text_buffer_init(&text, &tool->arena);
    mu_doc_write_pretty(mu_doc_root(doc), 0, &text);
    return text.data;
}

int
mu_pcmk_agents_metadata(struct mu_tool *tool, const char *name, const char **ret_problem)
{
    struct mu_errbuf err = {.text = ""};
    struct mu_agents_name agent;
    const char *colon = strchr(name, ':');
    bool is_ocf = strncmp(name, "ocf:", 4) == 0;
    bool is_name = colon && mu_agents_parse(&tool->arena, name, &agent) &&
                   is_ocf == (strchr(colon + 1, ':') != NULL);
    const char *agent_output = NULL;
    size_t size;
    char *xml;

    if (is_name && !is_ocf && strcmp(agent.class_name, "stonith") != 0) {
        agent_output = generic_metadata_make(tool, &agent);
    } else if (is_name && mu_agents_metadata(&tool->arena, &agent, &xml, &size, &err) == 0) {
        agent_output = is_ocf || mu_fence_plugin_is_type(agent.type)
                           ? xml
                           : fence_metadata_adapt(tool, xml, size);
    }
    if (!agent_output) {
        *ret_problem =
            mu_text_make(&tool->arena,
                         is_name ? "Metadata query for %s failed: No such device or address"
                                 : "'%s' is not a valid agent specification",
                         name);
        return MU_PCMK_NOT_THERE;
    }
    if (!mu_pcmk_result_wants_xml()) {
        /* As it is: it may be in any encoding. */
        return fputs(agent_output, stdout) < 0 ? MU_PCMK_ERROR : MU_PCMK_OK;
    }
    mu_output_xml(mu_pcmk_xml_cdata(&tool->arena, 1, "metadata", agent_output));
    return MU_PCMK_OK;
}

/* Returns the target parameter that the cluster adds for an agent that needs it. */
static const char *
dummy_target_parameter(struct mu_tool *tool, const char *agent, const char *options)
{
    const struct mu_agents_name name = {"stonith", NULL, agent};
    struct mu_errbuf err = {.text = ""};
    size_t size;
    char *xml;
    bool is_named = strncmp(options, "port=", 5) == 0 || strncmp(options, "plug=", 5) == 0 ||
                    strstr(options, "\nport=") || strstr(options, "\nplug=");

    return !is_named && mu_agents_metadata(&tool->arena, &name, &xml, &size, &err) == 0 &&
                   strstr(xml, "<parameter name=\"port\"")
               ? "port=node1\n"
               : "";
}

/* 'rc' is a code of Pacemaker's fencer; the texts may be null. */
static void
validation_result_print(struct mu_tool *tool, const char *agent, int rc, const char *output,
                        const char *errors)
{
    if (mu_pcmk_result_wants_xml()) {
        mu_output_xml(mu_pcmk_xml_wrap(
            &tool->arena, 1, "validate",
            (const char *[]){"agent", agent, "valid", rc == 0 ? "true" : "false", NULL},
            mu_pcmk_xml_command_output(
                &tool->arena, mu_pcmk_is_v3() && rc != FENCER_ERROR ? -rc : rc, output, errors)));
        return;
    }
    mu_output_format("Validation of %s %s\n", agent, rc == 0 ? "succeeded" : "failed");
    if (output) {
        mu_output_line(output);
    }
    if (errors) {
        mu_output_line(errors);
    }
}

int
mu_pcmk_agents_validate(struct mu_tool *tool, const char *agent, const char *options,
                        int64_t timeout_ms)
{
    const char *path = mu_text_make(&tool->arena, "/usr/sbin/%s", agent);
    char *errors = NULL;
    char *output = NULL;
    size_t size = 0;
    int rc = -1;
    int input;
    int error;

    if (strncmp(agent, "fence_", 6) != 0 || strchr(agent, '/') || access(path, X_OK)) {
        validation_result_print(tool, agent, -ENOENT, NULL,
                                mu_text_make(&tool->arena, "Agent %s not found", agent));
        return MU_PCMK_NOT_THERE;
    }
    options = mu_text_make(&tool->arena, "action=validate-all\n%s%s",
                           dummy_target_parameter(tool, agent, options), options);
    input = mu_file_open_memory(options, strlen(options));
    if (input < 0) {
        return mu_pcmk_result_error(tool, MU_PCMK_ERROR, "cannot run %s: %s", agent,
                                    strerror(errno));
    }
    error = mu_capture_run(&tool->arena,
                           &(struct mu_capture){.timeout_ms = timeout_ms,
                                                .size_max = OUTPUT_SIZE_MAX,
                                                .is_truncated = true,
                                                .input = input,
                                                .ret_errors = &errors,
                                                .ret_rc = &rc},
                           (const char *[]){path, NULL}, &output, &size);
    (void)close(input);
    validation_result_print(tool, agent,
                            rc == 0               ? 0
                            : error == -ETIMEDOUT ? -ETIME
                            : errors              ? FENCER_ERROR
                                                  : -ENODATA,
                            size > 0 ? output : NULL, errors);
    return rc == 0 ? MU_PCMK_OK : error == -ETIMEDOUT ? MU_PCMK_TIMEOUT : MU_PCMK_ERROR;
}
