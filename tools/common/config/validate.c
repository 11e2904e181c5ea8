/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/common/config/validate.h"

#include <string.h>

#include "base/index.h"
#include "base/text.h"
#include "crm/verify.h"
#include "sys/nss.h"
#include "sys/zone.h"
#include "tools/common/agent/agents.h"
#include "tools/common/cli/diagnostic.h"
#include "tools/common/config/xml.h"

enum { WARNINGS_COUNT_MAX = 20 };

static const char *
similar_agent_find(struct mu_arena *arena, const char *class, const char *provider,
                   const char *type)
{
    struct mu_agents_list types = {0};

    if (strcmp(class, "ocf") == 0 || strcmp(class, "stonith") == 0) {
        types = mu_agents_types(arena, class, provider);
    }
    for (size_t i = 0; i < types.count; i++) {
        if (strcmp(types.names[i], type) == 0) {
            return provider || strcmp(class, "stonith") == 0 ? type : NULL;
        }
    }
    return mu_report_nearest(type, types.names, types.count);
}

static bool
has_user(const char *name)
{
    struct mu_nss_user user;

    return mu_nss_find_user(name, &user);
}

int
mu_validate_config(struct mu_agent_rules *rules, const struct mu_doc *doc,
                   const struct mu_validate_options *options, struct mu_report *report)
{
    struct mu_verify_options verify = {
        .roles = options->roles,
        .agent = mu_agent_rules_find,
        .context = rules,
        .nearest = similar_agent_find,
        .program = mu_agent_rules_program,
        .unit_stop = options->skips_unit_stops ? NULL : mu_agents_unit_stop_ms,
        .zones = &mu_zone_database,
        .has_user = has_user,
        .names = options->name ? &options->name : NULL,
        .names_count = options->name ? 1 : 0,
        .may_lack_agents = options->may_lack_agents,
        .may_lack_nodes = options->may_lack_nodes,
        .now_ms = mu_tool_now_ms(),
    };

    mu_report_init(report, rules->arena);
    return mu_verify_config(doc, &verify, report);
}

static void
warn_omitted_count(struct mu_tool *tool, size_t count)
{
    if (count > WARNINGS_COUNT_MAX) {
        mu_tool_warn(tool, "%zu more warnings are not shown; run \"%s verify\"",
                     count - WARNINGS_COUNT_MAX, tool->program);
    }
}

void
mu_validate_print_parse_warnings(struct mu_tool *tool, const char *source_name,
                                 const struct mu_config *config)
{
    const char **lines = mu_arena_new(&tool->arena, const char *, config->warnings_count + 1);

    for (uint32_t i = 0; i < config->warnings_count; i++) {
        lines[i] = mu_text_make(&tool->arena, "line %u: %s", config->warnings[i].line,
                                config->warnings[i].message);
    }
    mu_tool_warn_all(tool, source_name, lines, config->warnings_count);
}

void
mu_validate_warn(struct mu_tool *tool, const char *source_name, const struct mu_doc *doc,
                 const struct mu_config *config)
{
    struct mu_agent_rules rules = {.arena = &tool->arena};
    struct mu_validate_options options = {.may_lack_nodes = tool->is_partial,
                                          .may_lack_agents = true};
    struct mu_report report;
    struct mu_index reported;
    size_t count = 0;

    mu_index_init(&reported, &tool->arena);
    mu_validate_print_parse_warnings(tool, source_name, config);
    for (uint32_t i = 0; i < config->warnings_count; i++) {
        (void)mu_index_add(&reported, config->warnings[i].message, 0);
    }
    (void)(mu_validate_config(&rules, doc, &options, &report) != 0); /* Errors are in the report. */
    for (size_t i = 0; i < report.count; i++) {
        if (mu_index_add(&reported, report.items[i].message, 0) && ++count <= WARNINGS_COUNT_MAX) {
            mu_tool_warn(tool, "%s: %s", source_name, report.items[i].message);
        }
    }
    warn_omitted_count(tool, count);
}

/* Returns whether one of the warnings is an error of the configuration. */
static bool
new_diagnostics_warn(struct mu_tool *tool, struct mu_validate_options options,
                     const struct mu_doc *before, const struct mu_doc *after)
{
    bool has_error = false;
    struct mu_agent_rules rules = {.arena = &tool->arena};
    struct mu_report old = {0};
    struct mu_report new;
    struct mu_index known;
    size_t count = 0;

    if (before) {
        (void)(mu_validate_config(&rules, before, &options, &old) != 0);
    }
    (void)(mu_validate_config(&rules, after, &options, &new) != 0); /* Errors are in the report. */
    mu_index_init(&known, &tool->arena);
    for (size_t i = 0; i < old.count; i++) {
        (void)mu_index_add(&known, old.items[i].message, 0);
    }
    for (size_t i = 0; i < new.count; i++) {
        if (mu_index_add(&known, new.items[i].message, 0) && ++count <= WARNINGS_COUNT_MAX) {
            mu_diagnostic_add(tool, &new.items[i]);
            mu_tool_warn(tool, "%s", new.items[i].message);
            has_error |= new.items[i].severity == MU_SEVERITY_ERROR;
        }
    }
    warn_omitted_count(tool, count);
    return has_error;
}

void
mu_validate_add_json_errors(struct mu_tool *tool, const struct mu_doc *doc,
                            const struct mu_errbuf *err)
{
    struct mu_report report;
    size_t count = 0;

    mu_report_init(&report, &tool->arena);
    if (mu_verify_config(doc, &(struct mu_verify_options){0}, &report) < 0) {
        for (size_t i = 0; i < report.count && count < MU_REPORT_TOLD_MAX; i++) {
            if (report.items[i].severity == MU_SEVERITY_ERROR) {
                mu_diagnostic_add(tool, &report.items[i]);
                count++;
            }
        }
    }
    if (count == 0) {
        mu_diagnostic_add(tool, &(struct mu_diagnostic){.code = MU_CODE_VALUE,
                                                        .field = err->field,
                                                        .message = err->text});
    }
}

enum mu_verify_roles
mu_validate_role_check_mode(const struct mu_tool *tool)
{
    return tool->draft ? MU_VERIFY_ROLES_LATER : MU_VERIFY_ROLES_TOO;
}

bool
mu_validate_warn_new(struct mu_tool *tool, const char *name, const struct mu_doc *before,
                     const struct mu_doc *after)
{
    return new_diagnostics_warn(
        tool,
        (struct mu_validate_options){
            .name = name, .may_lack_agents = true, .roles = mu_validate_role_check_mode(tool)},
        before, after);
}

void
mu_validate_warn_roles(struct mu_tool *tool, const struct mu_doc *before,
                       const struct mu_doc *after)
{
    (void)new_diagnostics_warn(tool, (struct mu_validate_options){.roles = MU_VERIFY_ROLES_ONLY},
                               before, after);
}
