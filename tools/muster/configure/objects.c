/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Objects: commands of the level configure that are more than a statement. */

#include <stdio.h>
#include <string.h>

#include "base/text.h"
#include "crm/crm.h"
#include "crm/operation.h"
#include "cib/cib_schema.h"
#include "model/option.h"
#include "tools/common/agent/agent_rules.h"
#include "tools/common/agent/agents.h"
#include "tools/common/cli/arguments.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/cli/error.h"
#include "tools/common/cli/output.h"
#include "tools/common/config/xml.h"
#include "tools/muster/cli/json_result.h"
#include "tools/muster/commands.h"

#define SCHEMA_NEWEST "pacemaker-3.9"
#define SCHEMA_ACCEPTED "pacemaker-4.0"

struct names {
    char **items;
    int count;
};

struct schema {
    const char *name;
};

static const char *const agent_words[] = {"class", "provider", "type"};

enum { AGENT_WORDS_COUNT = sizeof(agent_words) / sizeof(agent_words[0]) };

/* Returns the element that names the agent, or null. */
static const struct mu_doc_element *
agent_source(const struct mu_doc *cib, const char *id)
{
    const struct mu_doc_element *one = mu_doc_find(mu_doc_root(cib), id);
    const char *template = mu_doc_get(one, "template");

    return template ? mu_doc_find(mu_doc_root(cib), template) : one;
}

static const struct mu_verify_agent *
agent_of(struct mu_cib_edit *edit, struct mu_agent_rules *rules, const char *id)
{
    const struct mu_doc_element *source = agent_source(edit->doc, id);

    return source && mu_doc_get(source, "class") && mu_doc_get(source, "type")
               ? mu_agent_rules_find(rules, mu_doc_get(source, "class"),
                                     mu_doc_get(source, "provider"),
                                     mu_doc_get(source, "type"))
               : NULL;
}

static int
change_timeouts(struct mu_cib_edit *edit, void *context)
{
    const struct names *names = context;
    struct mu_tool *tool = edit->tool;
    struct mu_agent_rules rules = {.arena = &tool->arena};

    for (int i = 0; i < names->count; i++) {
        const char *id = names->items[i];
        const struct mu_verify_agent *agent = agent_of(edit, &rules, id);
        struct mu_report report;
        int error;

        if (!agent) {
            return mu_tool_fail(tool,
                                "\"%s\" is not a primitive, or its agent is "
                                "not installed on this node; run \"%s "
                                "configure show type:primitive\"",
                                id, tool->program);
        }
        mu_report_init(&report, &tool->arena);
        error = mu_operation_advise(edit->doc, id, agent, &report);
        mu_diagnostic_report(tool, NULL, "", &report, error != 0);
        if (error) {
            return MU_TOOL_FAILED;
        }
    }
    return MU_TOOL_OK;
}

int
mu_muster_objects_default_timeouts(struct mu_tool *tool, int argc, char **argv)
{
    struct names names = {argv, argc};

    return mu_cib_edit_run(tool, change_timeouts, &names);
}

int
mu_muster_objects_validate_all(struct mu_tool *tool, int argc, char **argv)
{
    const struct mu_doc_element *primitive;
    const struct mu_doc_element *source;
    MU_CIB_EDIT_AUTO struct mu_cib_edit edit = {0};
    char **words;
    int count = 0;
    int code;

    code = mu_cib_edit_open(tool, false, &edit);
    if (code) {
        return code;
    }
    primitive = mu_doc_find(mu_doc_root(edit.doc), argv[0]);
    source = agent_source(edit.doc, argv[0]);
    words = mu_arena_new(&tool->arena, char *, 512);
    if (!source || !mu_doc_get(source, "type")) {
        code = mu_tool_fail(tool,
                            "primitive \"%s\" not found; run \"%s configure "
                            "show type:primitive\"",
                            argv[0], tool->program);
    } else {
        const char *provider = mu_doc_get(source, "provider");

        words[count++] =
            mu_text_make(&tool->arena, "%s:%s%s%s", mu_doc_get(source, "class"),
                         provider ? provider : "", provider ? ":" : "",
                         mu_doc_get(source, "type"));
        for (const struct mu_doc_element *one = primitive; one && count < 500;
             one = mu_doc_walk(one, primitive)) {
            const char *value = mu_doc_get(one, "value");

            if (mu_doc_is(one, "nvpair") && value &&
                mu_doc_is(mu_doc_parent(one), "instance_attributes") &&
                mu_doc_parent(mu_doc_parent(one)) == primitive) {
                words[count++] = mu_text_make(&tool->arena, "%s=%s",
                                              mu_doc_get(one, "name"), value);
            }
        }
    }
    return code ? code : mu_muster_ra_validate(tool, count, words);
}

static int
change_schema(struct mu_cib_edit *edit, void *context)
{
    const struct schema *schema = context;

    mu_doc_set(mu_doc_edit(edit->doc, mu_doc_root(edit->doc)), "validate-with",
               schema->name);
    return MU_TOOL_OK;
}

int
mu_muster_objects_schema(struct mu_tool *tool, int argc, char **argv)
{
    struct schema schema = {argc > 0 ? argv[0] : NULL};
    struct mu_cib_edit edit;
    const char *name;
    int code;

    if (argc > 1 ||
        (schema.name && strncmp(schema.name, "pacemaker-", 10) != 0)) {
        return mu_tool_usage(tool, "invalid arguments: expected one schema "
                                   "name, such as " SCHEMA_NEWEST);
    }
    if (schema.name && !tool->file) {
        return mu_tool_fail(
            tool, "cannot set the schema version of a running cluster, only of "
                  "a CIB file; the cluster accepts every schema up "
                  "to " SCHEMA_ACCEPTED);
    }
    if (schema.name) {
        return mu_cib_edit_run(tool, change_schema, &schema);
    }
    code = mu_cib_edit_open(tool, false, &edit);
    if (!code) {
        name = mu_doc_get(mu_doc_root(edit.doc), "validate-with");
        mu_json_result_print_value(tool, NULL, "validate-with",
                             name ? name : SCHEMA_NEWEST);
        mu_cib_edit_close(&edit);
    }
    return code;
}

/* A later schema has other defaults, so it must not be lowered. */
static int
raise_schema(struct mu_cib_edit *edit, void *context)
{
    int version = mu_cib_schema_doc_version(edit->doc);

    return version == MU_CIB_SCHEMA_4_0 || version == MU_CIB_SCHEMA_NEWER
               ? MU_TOOL_OK
               : change_schema(edit, context);
}

int
mu_muster_objects_upgrade(struct mu_tool *tool, int argc, char **argv)
{
    struct schema schema = {SCHEMA_NEWEST};

    if (argc > 1 || (argc == 1 && strcmp(argv[0], "force") != 0)) {
        return mu_error_unexpected_argument(tool, argv[argc - 1]);
    }
    if (!tool->file) {
        mu_tool_say(tool, "no upgrade is needed: the cluster accepts every "
                          "schema up to " SCHEMA_ACCEPTED);
        return MU_TOOL_OK;
    }
    return mu_cib_edit_run(tool, raise_schema, &schema);
}

/* Returns the value that counts: that of the first set that has it. */
static const char *
property_get(const struct mu_doc *cib, const char *name)
{
    const struct mu_doc_element *top =
        mu_doc_first_named(mu_doc_root(cib), "configuration");

    return mu_doc_get(mu_xml_search(mu_doc_first_named(top, "crm_config"),
                                    "nvpair", "name", name),
                      "value");
}

static int
print_property(struct mu_tool *tool, const struct mu_doc *cib, const char *name,
               bool is_set_only, json_t *values)
{
    const struct mu_option *option = mu_option_find(MU_SCOPE_CLUSTER, name);
    const char *value = property_get(cib, name);

    if (!value && option && !is_set_only) {
        value = option->default_value;
    }
    if (!value) {
        return mu_tool_fail(tool,
                            option ? "property \"%s\" is not set"
                                   : "property \"%s\" not found",
                            name);
    }
    (void)json_object_set_new(values, name, json_string(value));
    if (!tool->is_json) {
        mu_output_line(value);
    }
    return MU_TOOL_OK;
}

int
mu_muster_objects_get_property(struct mu_tool *tool, int argc, char **argv)
{
    const struct mu_option *option = NULL;
    bool is_set_only = mu_arguments_has(tool, "-t");
    MU_CIB_EDIT_AUTO struct mu_cib_edit edit = {0};
    json_t *values;
    int code = mu_cib_edit_open(tool, false, &edit);

    if (code) {
        return code;
    }
    values = json_object();
    for (int i = 0; !code && i < argc; i++) {
        code = print_property(tool, edit.doc, argv[i], is_set_only, values);
    }
    while (!code && argc == 0 &&
           (option = mu_option_next(MU_SCOPE_CLUSTER, option))) {
        const char *names[] = {option->name, option->old_name};

        for (size_t i = 0; i < 2 && names[i]; i++) {
            const char *value = property_get(edit.doc, names[i]);

            value = value || is_set_only ? value : option->default_value;
            if (value && tool->is_json) {
                (void)json_object_set_new(values, names[i], json_string(value));
            } else if (value) {
                mu_output_format("%s=%s\n", names[i], value);
            }
        }
    }
    (void)mu_tool_answer(tool, json_pack("{s:o}", "properties", values));
    return code;
}

/* Returns "BASE-1", or the first number that is free. */
static const char *
free_id(struct mu_cib_edit *edit, const char *base)
{
    const char *id;
    unsigned number = 0;

    do {
        id = mu_text_make(&edit->tool->arena, "%s-%u", base, ++number);
    } while (mu_doc_find(mu_doc_root(edit->doc), id));
    return id;
}

/* Tells whether all have this parameter with this value. */
static bool
is_common(const struct mu_cib_edit *edit, const struct names *names,
          const struct mu_doc_element *pair)
{
    const char *value = mu_doc_get(pair, "value");

    for (int i = 0; i < names->count; i++) {
        const struct mu_doc_element *other = mu_xml_find_pair(
            mu_doc_find(mu_doc_root(edit->doc), names->items[i]),
            "instance_attributes", mu_doc_get(pair, "name"));

        if (!value || !mu_doc_attribute_equals(other, "value", value)) {
            return false;
        }
    }
    return true;
}

/* Returns a template with the agent and the parameters that all have. */
static struct mu_doc_element *
template_make(struct mu_cib_edit *edit, const struct names *names,
              const char *id)
{
    const struct mu_doc_element *first =
        mu_doc_find(mu_doc_root(edit->doc), names->items[0]);
    struct mu_doc_element *template = mu_doc_make(edit->doc, "template");
    struct mu_doc_element *set = NULL;
    struct mu_arena *arena = &edit->tool->arena;

    mu_doc_set(template, "id", id);
    for (size_t j = 0; j < AGENT_WORDS_COUNT; j++) {
        if (mu_doc_get(first, agent_words[j])) {
            mu_doc_set(template, agent_words[j],
                       mu_doc_get(first, agent_words[j]));
        }
    }
    MU_DOC_FOREACH_IN_TREE(one, first) {
        const char *name = mu_doc_get(one, "name");

        if (!name ||
            one != mu_xml_find_pair(first, "instance_attributes", name) ||
            !is_common(edit, names, one)) {
            continue;
        }
        if (!set) {
            set = mu_doc_add(template, "instance_attributes");
            mu_doc_set(set, "id",
                       mu_text_make(arena, "%s-instance_attributes", id));
        }
        mu_xml_add_nvpair(
            set, mu_text_make(arena, "%s-instance_attributes-%s", id, name),
            name, mu_doc_get(one, "value"));
    }
    return template;
}

/* Takes away from a primitive what its template has. */
static void
template_use(struct mu_cib_edit *edit, const struct mu_doc_element *template,
             const struct mu_doc_element *primitive)
{
    struct mu_doc_element *changed = mu_doc_edit(edit->doc, primitive);
    const struct mu_doc_element *set = mu_doc_first(template);

    for (size_t j = 0; j < AGENT_WORDS_COUNT; j++) {
        mu_doc_unset(changed, agent_words[j]);
    }
    mu_doc_set(changed, "template", mu_doc_get(template, "id"));
    MU_DOC_FOREACH(pair, set) {
        const struct mu_doc_element *own = mu_xml_find_pair(
            primitive, "instance_attributes", mu_doc_get(pair, "name"));
        const struct mu_doc_element *parent = own ? mu_doc_parent(own) : NULL;

        if (own) {
            mu_doc_remove(mu_doc_edit(edit->doc, own));
        }
        if (parent && !mu_doc_first(parent)) {
            mu_doc_remove(mu_doc_edit(edit->doc, parent));
        }
    }
}

/* What all of them have in common goes to a template. */
static int
change_template(struct mu_cib_edit *edit, void *context)
{
    const struct names *names = context;
    const struct mu_doc_element *root = mu_doc_root(edit->doc);
    const struct mu_doc_element *first = mu_doc_find(root, names->items[0]);
    const char *id = free_id(edit, "template");
    struct mu_doc_element *template;

    for (int i = 0; i < names->count; i++) {
        const struct mu_doc_element *one = mu_doc_find(root, names->items[i]);

        for (size_t j = 0; j < AGENT_WORDS_COUNT; j++) {
            const char *ours = mu_doc_get(first, agent_words[j]);
            const char *theirs = mu_doc_get(one, agent_words[j]);

            if (!one || !mu_doc_is(one, "primitive") ||
                strcmp(ours ? ours : "", theirs ? theirs : "") != 0) {
                return mu_tool_fail(edit->tool,
                                    "cannot create a template: \"%s\" is not a "
                                    "primitive with the same agent as \"%s\"",
                                    names->items[i], names->items[0]);
            }
        }
    }
    template = template_make(edit, names, id);
    for (int i = 0; i < names->count; i++) {
        template_use(edit, template, mu_doc_find(root, names->items[i]));
    }
    mu_doc_insert_before(
        mu_doc_edit(edit->doc, mu_doc_first(mu_doc_first_named(
                                   mu_doc_first_named(root, "configuration"),
                                   "resources"))),
        template);
    mu_tool_say(edit->tool, "created template \"%s\"", id);
    return MU_TOOL_OK;
}

int
mu_muster_objects_template(struct mu_tool *tool, int argc, char **argv)
{
    struct names names = {argv, argc};

    return mu_cib_edit_run(tool, change_template, &names);
}

static int
apply(struct mu_cib_edit *edit, const char *text)
{
    struct mu_crm_options options = {.mode = MU_CRM_TYPED,
                                     .providers = mu_agents_find_providers,
                                     .context = &edit->tool->arena};
    struct mu_report report;
    int error;

    mu_report_init(&report, &edit->tool->arena);
    error = mu_crm_apply(edit->doc, mu_tool_span(text, strlen(text)), &options,
                         &report);
    mu_diagnostic_report(edit->tool, NULL, text, &report, error != 0);
    return error ? MU_TOOL_FAILED : MU_TOOL_OK;
}

/* They want to be together, but no one keeps the others from running. */
static int
change_bond(struct mu_cib_edit *edit, void *context)
{
    const struct names *names = context;
    struct mu_tool *tool = edit->tool;
    const char *dummy = free_id(edit, "place-dummy");
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, &tool->arena);
    mu_text_buffer_add(&text,
                       "primitive %s ocf:heartbeat:Dummy op monitor "
                       "interval=30s timeout=20s\ncolocation %s 100: (",
                       dummy, free_id(edit, "place-constraint"));
    for (int i = 0; i < names->count; i++) {
        mu_text_buffer_add(&text, " %s", names->items[i]);
    }
    mu_text_buffer_add(&text, " ) %s\n", dummy);
    return apply(edit, text.data);
}

int
mu_muster_objects_weak_bond(struct mu_tool *tool, int argc, char **argv)
{
    struct names names = {argv, argc};

    return mu_cib_edit_run(tool, change_bond, &names);
}
