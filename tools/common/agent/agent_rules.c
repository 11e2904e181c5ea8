/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/agent/agent_rules.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/text.h"
#include "base/value.h"
#include "base/vec.h"
#include "doc/doc.h"
#include "model/hook.h"
#include "model/names.h"
#include "sys/pcmk_command.h"
#include "tools/common/agent/agents.h"
#include "tools/common/cli/tool.h"
#include "tools/common/config/xml.h"

struct mu_agent_rules_answer {
    struct mu_agent_rules_answer *next;
    const char *name;                    /* CLASS:PROVIDER:TYPE */
    const struct mu_verify_agent *agent; /* Null: there is none. */
};

/* Tells whether the cluster itself says this to a fence agent. */
static bool
is_supplied(const char *name)
{
    return strcmp(name, "plug") == 0 || strcmp(name, "port") == 0 ||
           strcmp(name, "nodename") == 0 || strcmp(name, "action") == 0;
}

static void
parameters_read(struct mu_arena *arena, const struct mu_doc_element *root,
                bool is_fence, struct mu_verify_agent *agent)
{
    MU_VEC(struct mu_verify_parameter) parameters = {0};

    MU_DOC_FOREACH_NAMED(item, mu_doc_first_named(root, "parameters"), "parameter") {
        const struct mu_doc_element *content =
            mu_doc_first_named(item, "content");
        const char *name = mu_doc_get(item, "name");
        const char *value = mu_doc_get(content, "default");
        const char *old_name = mu_doc_get(item, "obsoletes");
        MU_VEC(const char *) options = {0};

        MU_DOC_FOREACH_NAMED(option, content, "option") {
            *mu_vec_add(arena, &options) =
                mu_arena_strdup(arena, mu_doc_get_or(option, "value", ""));
        }
        if (name) {
            *mu_vec_add(arena, &parameters) = (struct mu_verify_parameter){
                .name = mu_arena_strdup(arena, name),
                .old_name = old_name ? mu_arena_strdup(arena, old_name) : NULL,
                .type = mu_arena_strdup(arena, mu_doc_get(content, "type")),
                .options = options.items,
                .options_count = options.count,
                /* What has a default need not be given, nor a name of old. */
                .is_required = mu_value_bool(mu_doc_get(item, "required"), false) &&
                               !mu_value_bool(mu_doc_get(item, "deprecated"), false) &&
                               (!value || !*value) && !(is_fence && is_supplied(name)),
                .is_unique = mu_value_bool(mu_doc_get(item, "unique"), false) ||
                             mu_doc_get(item, "unique-group"),
            };
        }
    }
    agent->parameters = parameters.items;
    agent->parameters_count = parameters.count;
}

static void
actions_read(struct mu_arena *arena, const struct mu_doc_element *root,
             struct mu_verify_agent *agent)
{
    MU_VEC(struct mu_verify_action) actions = {0};

    MU_DOC_FOREACH_NAMED(item, mu_doc_first_named(root, "actions"), "action") {
        const char *name = mu_doc_get(item, "name");

        agent->is_automatic |= mu_value_bool(mu_doc_get(item, "automatic"), false);
        if (name) {
            *mu_vec_add(arena, &actions) = (struct mu_verify_action){
                .name = mu_arena_strdup(arena, name),
                .timeout = mu_arena_strdup(arena, mu_doc_get(item, "timeout")),
                .depth = mu_arena_strdup(arena, mu_doc_get(item, "depth")),
            };
        }
    }
    agent->actions = actions.items;
    agent->actions_count = actions.count;
}

/* Tells whether dlm_controld asks this cluster for fencing: by what it calls if
 * nothing is said, or by what its file says. */
static bool
has_dlm_fencing(void)
{
    static const char folder[] = MU_HELPERS_FOLDER "/";
    FILE *file = fopen("/etc/dlm/dlm.conf", "re");
    char command[256] = "/usr/sbin/dlm_stonith";
    char *target;
    bool is_ours;
    char line[512];

    while (file && fgets(line, sizeof(line), file)) {
        (void)sscanf(line, " fence_all %255s", command);
    }
    if (file) {
        (void)fclose(file);
    }
    target = realpath(command, NULL);
    is_ours = strncmp(target ? target : command, folder, sizeof(folder) - 1) == 0;
    free(target);
    return is_ours;
}

/* Returns what this machine lacks for an agent of shared storage: those that
 * need the locks of DLM. Null: nothing. */
static const char *
lack_find(const char *type)
{
    bool needs_dlm =
        strcmp(type, "controld") == 0 || strcmp(type, "lvmlockd") == 0;

    return needs_dlm && !has_dlm_fencing()
               ? "DLM cannot request fencing, so GFS2, OCFS2 and lvmlockd will "
                 "hang after a node failure; "
                 "add \"fence_all " MU_HELPERS_FOLDER "/dlm_stonith\" to "
                 "/etc/dlm/dlm.conf on each node"
               : NULL;
}

const char *
mu_agent_rules_find_lack(const struct mu_agent_rules *rules, const char *provider, const char *type)
{
    struct mu_arena *arena = rules->arena;
    const struct mu_hook *known = mu_hook_find(type);
    struct mu_hook hook = {.caller = "the agent", .harm = "the call fails"};

    if (known && !rules->skips_hooks && !mu_pcmk_command_is_ours(known->command)) {
        hook = *known;
    } else if (!known && provider) {
        hook.command = mu_pcmk_command_find_foreign(
            arena, mu_text_make(arena, "%s/resource.d/%s/%s", mu_agents_ocf_root(), provider, type));
    }
    return hook.command ? mu_text_make(arena, "%s; " MU_HOOK_REMEDY, mu_hook_describe_problem(arena, &hook))
                        : lack_find(type);
}

static const struct mu_verify_agent *
agent_ask(const struct mu_agent_rules *rules, const struct mu_agents_name *name)
{
    static const struct mu_verify_agent service = {0};
    struct mu_arena *arena = rules->arena;
    struct mu_verify_agent *agent;
    MU_XML_AUTO struct mu_doc *doc = NULL;
    size_t size = 0;
    char *xml = NULL;

    if (mu_names_is_among(name->class_name, "systemd lsb service")) {
        return mu_agents_is_service_here(name->class_name, name->type)
                   ? &service
                   : NULL;
    }
    if (mu_agents_metadata(arena, name, &xml, &size, NULL) < 0 ||
        mu_doc_parse(mu_tool_span(xml, size), &doc, NULL) < 0) {
        return NULL;
    }
    agent = mu_arena_new(arena, struct mu_verify_agent, 1);
    parameters_read(arena, mu_doc_root(doc),
                    strcmp(name->class_name, "stonith") == 0, agent);
    actions_read(arena, mu_doc_root(doc), agent);
    agent->lack = mu_agent_rules_find_lack(rules, name->provider, name->type);
    return agent;
}

const struct mu_verify_agent *
mu_agent_rules_find(void *context, const char *class_name, const char *provider,
                    const char *type)
{
    struct mu_agent_rules *rules = context;
    struct mu_agents_name name = {
        .class_name = class_name, .provider = provider, .type = type};
    const char *text = mu_text_make(rules->arena, "%s:%s:%s", class_name,
                                    provider ? provider : "", type);
    struct mu_agent_rules_answer *answer = rules->answers;

    while (answer && strcmp(answer->name, text) != 0) {
        answer = answer->next;
    }
    if (!answer) {
        answer = mu_arena_new(rules->arena, struct mu_agent_rules_answer, 1);
        *answer = (struct mu_agent_rules_answer){
            .next = rules->answers,
            .name = text,
            .agent = agent_ask(rules, &name),
        };
        rules->answers = answer;
    }
    return answer->agent;
}

const char *
mu_agent_rules_program(struct mu_arena *arena, const char *path)
{
    struct stat status;

    if (path[0] != '/') {
        return mu_text_make(arena, "\"%s\" is not an absolute path", path);
    }
    if (stat(path, &status) < 0) {
        return mu_text_make(arena, "%s: %s", path, strerror(errno));
    }
    /* Whoever runs it is not whoever asks. */
    return S_ISREG(status.st_mode) &&
                   (status.st_mode & (S_IXUSR | S_IXGRP | S_IXOTH)) != 0
               ? NULL
               : mu_text_make(arena, "\"%s\" is not executable", path);
}
