/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/agent/agent_rules.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/text.h"
#include "crm/agent_metadata.h"
#include "cib/hook.h"
#include "model/names.h"
#include "sys/pcmk_command.h"
#include "tools/common/agent/agents.h"
#include "tools/common/cli/tool.h"

struct mu_agent_rules_answer {
    struct mu_agent_rules_answer *next;
    const char *name;                    /* CLASS:PROVIDER:TYPE */
    const struct mu_verify_agent *agent; /* Null: there is none. */
};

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
    const struct mu_hook *known = mu_hook_find(provider, type);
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
    size_t size = 0;
    char *xml = NULL;

    if (mu_names_is_among(name->class_name, "systemd lsb service")) {
        return mu_agents_is_service_here(name->class_name, name->type)
                   ? &service
                   : NULL;
    }
    if (mu_agents_metadata(arena, name, &xml, &size, NULL) < 0) {
        return NULL;
    }
    agent = mu_agent_metadata_parse(arena, mu_tool_span(xml, size),
                                    strcmp(name->class_name, "stonith") == 0);
    if (agent) {
        agent->lack = mu_agent_rules_find_lack(rules, name->provider, name->type);
    }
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
