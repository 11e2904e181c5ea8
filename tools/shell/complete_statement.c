/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Statements: what may follow in a statement of the configuration language. */

#include <string.h>

#include "model/option.h"
#include "tools/common/agent/agents.h"
#include "tools/common/cli/tool.h"
#include "tools/common/config/xml.h"
#include "tools/shell/complete.h"

enum { NOTE_SIZE = 200 };

#define PRIMITIVE_SECTIONS "params|meta|utilization|op|operations"

/* Returns the last of the sections' keywords that was given, or null. */
static const char *
section_of(const struct mu_complete *complete, int from, const char *sections)
{
    const char *section = NULL;

    for (int i = from; i < complete->count; i++) {
        const char *word = complete->words[i];
        const char *found = strchr(word, '|') ? NULL : strstr(sections, word);
        size_t length = strlen(word);

        if (found && length > 0 && (found == sections || found[-1] == '|') &&
            (found[length] == '|' || found[length] == '\0')) {
            section = word;
        }
    }
    return section;
}

/* Returns the agent of a primitive or template; null when it has none. */
static const char *
agent_of(const struct mu_complete *complete, const char *name)
{
    const struct mu_doc_element *found =
        complete->cib ? mu_doc_find(mu_doc_root(complete->cib), name) : NULL;
    const char *provider = mu_doc_get(found, "provider");

    return found && mu_doc_get(found, "class") && mu_doc_get(found, "type")
               ? mu_text_make(&complete->tool->arena, "%s:%s%s%s",
                              mu_doc_get(found, "class"),
                              provider ? provider : "", provider ? ":" : "",
                              mu_doc_get(found, "type"))
               : NULL;
}

/* Returns what an agent says about itself; null when it says nothing. */
static struct mu_doc *
agent_read(const struct mu_complete *complete, const char *name)
{
    struct mu_agents_name agent;
    struct mu_doc *doc = NULL;
    size_t size;
    char *xml;

    if (*name == '@') {
        name = agent_of(complete, name + 1);
    }
    if (!name || !mu_agents_parse(&complete->tool->arena, name, &agent) ||
        mu_agents_metadata(&complete->tool->arena, &agent, &xml, &size, NULL) ||
        mu_doc_parse(mu_tool_span(xml, size), &doc, NULL)) {
        return NULL;
    }
    return doc;
}

static void
offer_parameter_values(const struct mu_complete *complete,
                       const struct mu_doc_element *parameter)
{
    const struct mu_doc_element *content =
        mu_doc_first_named(parameter, "content");
    const char *usual = mu_doc_get(content, "default");
    const char *name = mu_doc_get(parameter, "name");
    struct mu_arena *arena = &complete->tool->arena;

    MU_DOC_FOREACH_NAMED(option, content, "option") {
        const char *value = mu_doc_get(option, "value");

        mu_complete_offer(
            complete, mu_text_make(arena, "%s=%s", name, value ? value : ""),
            NULL);
    }
    if (mu_doc_attribute_equals(content, "type", "boolean")) {
        mu_complete_offer(complete, mu_text_make(arena, "%s=true", name), NULL);
        mu_complete_offer(complete, mu_text_make(arena, "%s=false", name),
                          NULL);
    } else if (usual && *usual && !strchr(usual, ' ')) {
        mu_complete_offer(complete, mu_text_make(arena, "%s=%s", name, usual),
                          "the agent's default");
    }
}

/* Tells whether "name=" stands in the section already. */
static bool
is_given(const struct mu_complete *complete, const char *name)
{
    size_t length = strlen(name);

    for (int i = complete->count - 1; i >= 0; i--) {
        const char *word = complete->words[i];

        if (strncmp(word, name, length) == 0 && word[length] == '=') {
            return true;
        }
        if (strcmp(word, "op") == 0 || strcmp(word, "params") == 0 ||
            strcmp(word, "meta") == 0) {
            return false;
        }
    }
    return false;
}

static const char *
with_equals(const struct mu_complete *complete, const char *name)
{
    return mu_text_make(&complete->tool->arena, "%s%s", name,
                        complete->is_bare ? "" : "=");
}

/* The first line of the text of a child, shortened. */
static const char *
one_line(const struct mu_complete *complete,
         const struct mu_doc_element *parent, const char *name)
{
    const struct mu_doc_element *child = mu_doc_first_named(parent, name);
    const char *text = child ? mu_doc_text(child) : NULL;
    size_t size;

    if (!text) {
        return "";
    }
    text += strspn(text, " \t\n");
    size = strcspn(text, "\n\t");
    return mu_arena_strndup(&complete->tool->arena, text,
                            size < NOTE_SIZE ? size : NOTE_SIZE);
}

static void
offer_parameters(const struct mu_complete *complete, const struct mu_doc *agent)
{
    const struct mu_doc_element *list =
        mu_doc_first_named(mu_doc_root(agent), "parameters");
    size_t length = strcspn(complete->start, "=");

    MU_DOC_FOREACH_NAMED(one, list, "parameter") {
        const char *name = mu_doc_get(one, "name");

        if (!name) {
            continue;
        }
        if (complete->start[length] == '=') {
            if (strlen(name) == length &&
                strncmp(name, complete->start, length) == 0) {
                offer_parameter_values(complete, one);
            }
        } else if (!is_given(complete, name)) {
            mu_complete_offer(
                complete, with_equals(complete, name),
                mu_text_make(&complete->tool->arena, "%s%s",
                             mu_doc_attribute_equals(one, "required", "1") ? "(required) "
                                                              : "",
                             one_line(complete, one, "shortdesc")));
        }
    }
}

static void
offer_option(const struct mu_complete *complete,
             const struct mu_option *option, const char *name)
{
    const char *usual = option->default_value;

    if (!is_given(complete, name)) {
        mu_complete_offer(complete, with_equals(complete, name),
                          mu_text_make(&complete->tool->arena, "%s%s%s%s",
                                       option->help, usual ? " (default: " : "",
                                       usual ? usual : "", usual ? ")" : ""));
    }
}

static void
offer_option_values(const struct mu_complete *complete,
                    const struct mu_option *option, const char *name)
{
    const char *words =
        option->type == MU_OPTION_BOOL ? "true false" : option->words;

    while (words && *words) {
        size_t size = strcspn(words, " ");

        mu_complete_offer(complete,
                          mu_text_make(&complete->tool->arena, "%s=%.*s", name,
                                       (int)size, words),
                          NULL);
        words += size;
        words += *words ? 1 : 0;
    }
}

/* Names with an equals sign, or the values of the name that stands there. */
static void
offer_options(const struct mu_complete *complete, enum mu_option_scope scope)
{
    const struct mu_option *option = NULL;
    size_t length = strcspn(complete->start, "=");

    while ((option = mu_option_next(scope, option))) {
        const char *names[] = {option->name, option->old_name};

        for (size_t i = 0; i < 2 && names[i]; i++) {
            if (complete->start[length] != '=') {
                offer_option(complete, option, names[i]);
            } else if (strlen(names[i]) == length &&
                       strncmp(names[i], complete->start, length) == 0) {
                offer_option_values(complete, option, names[i]);
            }
        }
    }
}

static void
offer_actions(const struct mu_complete *complete, const struct mu_doc *agent)
{
    const struct mu_doc_element *list =
        agent ? mu_doc_first_named(mu_doc_root(agent), "actions") : NULL;
    const struct mu_doc_element *one = mu_doc_first_named(list, "action");

    if (!one) {
        mu_complete_offer_words(complete, "monitor|start|stop");
    }
    for (; one; one = mu_doc_next_named(one, "action")) {
        const char *name = mu_doc_get(one, "name");
        const char *timeout = mu_doc_get(one, "timeout");

        if (name && strcmp(name, "meta-data") != 0) {
            mu_complete_offer(complete, name,
                              timeout ? mu_text_make(&complete->tool->arena,
                                                     "recommended: timeout=%s",
                                                     timeout)
                                      : NULL);
        }
    }
}

/* What the agent advises for the operation that stands there. */
static void
offer_advice(const struct mu_complete *complete, const struct mu_doc *agent)
{
    const struct mu_doc_element *list =
        agent ? mu_doc_first_named(mu_doc_root(agent), "actions") : NULL;
    const struct mu_doc_element *one = mu_doc_first_named(list, "action");
    const char *operation = NULL;

    for (int i = 0; i + 1 < complete->count; i++) {
        if (strcmp(complete->words[i], "op") == 0) {
            operation = complete->words[i + 1];
        }
    }
    for (; one && operation; one = mu_doc_next_named(one, "action")) {
        static const char *const names[] = {"interval", "timeout"};

        if (!mu_doc_attribute_equals(one, "name", operation)) {
            continue;
        }
        for (size_t i = 0; i < 2; i++) {
            const char *value = mu_doc_get(one, names[i]);

            if (value && !is_given(complete, names[i]) &&
                strchr(complete->start, '=')) {
                mu_complete_offer(complete,
                                  mu_text_make(&complete->tool->arena, "%s=%s",
                                               names[i], value),
                                  "recommended by the agent");
            }
        }
        return;
    }
}

static void
offer_section(const struct mu_complete *complete, const char *section,
              const struct mu_doc *agent)
{
    if (strcmp(section, "params") == 0 && agent) {
        offer_parameters(complete, agent);
    } else if (strcmp(section, "meta") == 0) {
        offer_options(complete, MU_SCOPE_RESOURCE);
    } else if (strcmp(section, "op") == 0) {
        if (strcmp(complete->words[complete->count - 1], "op") == 0) {
            offer_actions(complete, agent);
        } else {
            offer_advice(complete, agent);
            offer_options(complete, MU_SCOPE_OPERATION);
        }
    }
}

static void
offer_sections(const struct mu_complete *complete, const char *sections)
{
    static const char *const notes[][2] = {
        {"params", "agent parameters"},
        {"meta", "meta-attributes"},
        {"utilization", "capacity that a resource requires or a node provides"},
        {"op", "an operation: monitor, start, stop, ..."},
        {"operations", "ID of the operation set"},
        {"attributes", "node attributes"},
    };

    for (size_t i = 0; i < sizeof(notes) / sizeof(notes[0]); i++) {
        const char *found = strstr(sections, notes[i][0]);
        size_t length = strlen(notes[i][0]);

        if (found && (found[length] == '|' || found[length] == '\0')) {
            mu_complete_offer(complete, notes[i][0], notes[i][1]);
        }
    }
}

static void
offer_primitive(const struct mu_complete *complete)
{
    const char *section = section_of(complete, 2, PRIMITIVE_SECTIONS);
    const struct mu_doc_element *root =
        complete->cib ? mu_doc_root(complete->cib) : NULL;
    MU_XML_AUTO struct mu_doc *agent = NULL;

    if (complete->count == 1) {
        (void)mu_complete_offer_kind(complete, "AGENT");
        MU_DOC_FOREACH_IN_TREE(one, root) {
            if (mu_doc_is(one, "template") && mu_doc_get(one, "id")) {
                mu_complete_offer(complete,
                                  mu_text_make(&complete->tool->arena, "@%s",
                                               mu_doc_get(one, "id")),
                                  "template");
            }
        }
    }
    if (complete->count < 2) {
        return;
    }
    agent = agent_read(complete, complete->words[1]);
    offer_section(complete, section ? section : "params", agent);
    offer_sections(complete, PRIMITIVE_SECTIONS);
}

/* location, colocation, order, rsc_ticket, tag. */
static void
offer_constraint(const struct mu_complete *complete, const char *keyword)
{
    int count = complete->count;

    if (count == 0 || strcmp(keyword, "alert") == 0 ||
        strcmp(keyword, "xml") == 0 || strcmp(keyword, "set") == 0) {
        return; /* A new name, or something that nobody can guess. */
    }
    if (strcmp(keyword, "location") == 0) {
        if (count == 1) {
            (void)mu_complete_offer_kind(complete, "RESOURCE");
        } else if (complete->words[count - 1]
                                  [strlen(complete->words[count - 1]) - 1] ==
                   ':') {
            (void)mu_complete_offer_kind(complete, "NODE");
        } else {
            mu_complete_offer_words(complete, "inf:|-inf:|100:|rule|"
                                              "resource-discovery=");
        }
        return;
    }
    if (strcmp(keyword, "colocation") == 0 && count == 1) {
        mu_complete_offer_words(complete, "inf:|-inf:|100:");
    } else if (strcmp(keyword, "order") == 0 && count == 1) {
        mu_complete_offer_words(complete, "Mandatory:|Optional:|Serialize:");
        (void)mu_complete_offer_kind(complete, "RESOURCE");
    } else if (strcmp(keyword, "rsc_ticket") != 0 || count > 1) {
        (void)mu_complete_offer_kind(complete, "RESOURCE");
    }
    if (strcmp(keyword, "order") == 0 && count > 2) {
        mu_complete_offer_words(complete, "symmetrical=true|symmetrical=false");
    } else if (strcmp(keyword, "rsc_ticket") == 0 && count > 2) {
        mu_complete_offer_words(complete,
                                "loss-policy=stop|loss-policy=demote|"
                                "loss-policy=fence|loss-policy=freeze");
    }
}

void
mu_complete_statement(const struct mu_complete *complete, const char *keyword)
{
    int count = complete->count;

    if (strcmp(keyword, "primitive") == 0 ||
        strcmp(keyword, "rsc_template") == 0) {
        offer_primitive(complete);
    } else if (strcmp(keyword, "property") == 0) {
        offer_options(complete, MU_SCOPE_CLUSTER);
    } else if (strcmp(keyword, "rsc_defaults") == 0) {
        offer_options(complete, MU_SCOPE_RESOURCE);
    } else if (strcmp(keyword, "op_defaults") == 0) {
        offer_options(complete, MU_SCOPE_OPERATION);
    } else if (strcmp(keyword, "group") == 0 || strcmp(keyword, "clone") == 0 ||
               strcmp(keyword, "ms") == 0) {
        bool is_group = strcmp(keyword, "group") == 0;

        if (section_of(complete, 2, "params|meta")) {
            offer_section(complete, section_of(complete, 2, "params|meta"),
                          NULL);
        } else if (count >= 1 && (is_group || count == 1)) {
            (void)mu_complete_offer_kind(complete,
                                         is_group ? "MEMBER" : "CHILD");
        }
        if (count >= 2) {
            offer_sections(complete, "params|meta");
        }
    } else if (strcmp(keyword, "node") == 0) {
        if (count == 0) {
            (void)mu_complete_offer_kind(complete, "NODE");
        } else {
            offer_sections(complete, "attributes|utilization");
        }
    } else if (strcmp(keyword, "monitor") == 0) {
        if (count == 0) {
            (void)mu_complete_offer_kind(complete, "PRIMITIVE");
        }
    } else if (strcmp(keyword, "fencing_topology") == 0) {
        (void)mu_complete_offer_kind(complete, "PRIMITIVE");
        (void)mu_complete_offer_kind(complete, "NODE");
    } else if (strcmp(keyword, "modgroup") == 0) {
        static const char *const kinds[] = {"GROUP", NULL, "MEMBER", NULL,
                                            "MEMBER"};

        if (count == 1) {
            mu_complete_offer_words(complete, "add|remove");
        } else if (count == 3) {
            mu_complete_offer_words(complete, "before|after");
        } else if (count < 5) {
            (void)mu_complete_offer_kind(complete, kinds[count]);
        }
    } else if (strcmp(keyword, "delete") == 0 ||
               (strcmp(keyword, "rename") == 0 && count == 0)) {
        (void)mu_complete_offer_kind(complete, "ID");
    } else if (strcmp(keyword, "erase") == 0) {
        mu_complete_offer(complete, "nodes",
                          "also delete the node definitions");
    } else if (count >= 1 && (strcmp(keyword, "acl_target") == 0 ||
                              strcmp(keyword, "acl_group") == 0)) {
        (void)mu_complete_offer_kind(complete, "ROLE");
    } else if (strcmp(keyword, "role") == 0 && count >= 1) {
        mu_complete_offer_words(complete, "read|write|deny|xpath:|ref:|type:");
    } else {
        offer_constraint(complete, keyword);
    }
}

void
mu_complete_names(struct mu_complete *complete, const char *command)
{
    const char *name = complete->count > 0 ? complete->words[0] : "";
    struct mu_doc *agent;

    complete->is_bare = true;
    if (strcmp(command, "resource meta") == 0) {
        offer_options(complete, MU_SCOPE_RESOURCE);
    } else if (strcmp(command, "configure get_property") == 0) {
        offer_options(complete, MU_SCOPE_CLUSTER);
    } else if (strcmp(command, "resource param") == 0) {
        const char *full = agent_of(complete, name);

        agent = full ? agent_read(complete, full) : NULL;
        if (agent) {
            offer_parameters(complete, agent);
        }
        mu_doc_free(agent);
    }
    complete->is_bare = false;
}
