/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "crm/schedule_check.h"

#include <string.h>

#include "base/text.h"
#include "job/schedule_config.h"
#include "model/series_name.h"

static bool
is_critical(const struct mu_config_resource *resource)
{
    for (uint32_t i = 0; i < resource->meta.count; i++) {
        const struct mu_config_block *block = &resource->meta.blocks[i];

        for (uint32_t k = 0; k < block->pairs_count; k++) {
            bool is_true;

            if (strcmp(block->pairs[k].name, "critical") == 0 &&
                mu_text_parse_bool(block->pairs[k].value, &is_true) == 0) {
                return is_true;
            }
        }
    }
    return true;
}

/* Returns what a schedule that fails takes along, or null. */
static const char *
affected_resource_find(const struct mu_config *config, uint32_t index)
{
    uint32_t parent = config->resources[index].parent;

    if (parent != MU_CONFIG_NONE && config->resources[parent].kind == MU_RESOURCE_GROUP &&
        config->resources[parent].children_count > 1) {
        uint32_t first = config->resources[parent].first_child;

        return config->resources[first == index ? first + 1 : first].id;
    }
    for (uint32_t i = 0; i < config->colocations_count; i++) {
        const struct mu_config_colocation *one = &config->colocations[i];

        if (one->dependent == index && one->primary != MU_CONFIG_NONE && one->score > 0 &&
            (!one->has_influence || one->influence)) {
            return config->resources[one->primary].id;
        }
    }
    return NULL;
}

void
mu_schedule_check(const struct mu_config *config, struct mu_report *report)
{
    for (uint32_t i = 0; i < config->resources_count; i++) {
        const struct mu_config_resource *resource = &config->resources[i];
        const char *companion = mu_series_is_schedule(resource) && is_critical(resource)
                                    ? affected_resource_find(config, i)
                                    : NULL;

        if (companion) {
            mu_report_warning(report, NULL, resource->id,
                              "schedule \"%.80s\": a failure of the schedule "
                              "also moves resource \"%.80s\" to another node; "
                              "add \"meta critical=false\"",
                              resource->id, companion);
        }
    }
}

static bool
has_capacity(const struct mu_config *config, const char *name)
{
    for (uint32_t i = 0; i < config->nodes_count; i++) {
        const struct mu_config_blocks *blocks = &config->nodes[i].utilization;

        for (uint32_t k = 0; k < blocks->count; k++) {
            if (mu_pair_find(blocks->blocks[k].pairs, blocks->blocks[k].pairs_count, name)) {
                return true;
            }
        }
    }
    return strcmp(name, "cpu") == 0 || strcmp(name, "memory") == 0; /* These are measured. */
}

static void
capacity_needs_check(const struct mu_schedule *schedule, const char *id,
                     const struct mu_config *config, struct mu_report *report)
{
    for (uint32_t i = 0; i < schedule->needs_count; i++) {
        const char *name = schedule->needs[i].name;

        if (!has_capacity(config, name)) {
            mu_report_warning(report, NULL, id,
                              "schedule \"%.80s\": no node has the capacity \"%.80s\"; its jobs "
                              "wait until you run \"muster node utilization NODE set %.80s "
                              "AMOUNT\"",
                              id, name, name);
        }
    }
}

static void
suspicious_values_check(const struct mu_schedule *schedule, const char *id,
                        const struct mu_verify_options *options, struct mu_report *report)
{
    if (mu_calendar_has_step_beyond_range(&schedule->due.calendar)) {
        mu_report_warning(report, NULL, id, "schedule \"%.80s\": when=\"%.100s\" %s", id,
                          schedule->when, MU_CALENDAR_LONG_STEP);
    }
    if (options->now_ms > 0 &&
        mu_due_next_s(&schedule->due, options->now_ms / 1000) == MU_CALENDAR_NEVER) {
        mu_report_warning(report, NULL, id,
                          "schedule \"%.80s\" has no due time in the future; change the "
                          "parameter when, or delete the schedule",
                          id);
    }
    if (schedule->retry_delay_ms > 0 && schedule->retries == 0) {
        mu_report_warning(report, NULL, id,
                          "schedule \"%.80s\": retry_delay has no effect; set retries too", id);
    }
    if (options->has_user && !options->has_user(schedule->user)) {
        mu_report_warning(report, NULL, id,
                          "schedule \"%.80s\": user \"%.80s\" not found on this node; the "
                          "schedule can start only on nodes that have the user",
                          id, schedule->user);
    }
}

/* Text that a crontab or a shell would change, but a schedule takes literally. */
static void
unexpanded_syntax_check(const struct mu_schedule *schedule, const char *id,
                        struct mu_report *report)
{
    if (strstr(schedule->command, "\\%")) {
        mu_report_warning(report, NULL, id,
                          "schedule \"%.80s\": the shell gets the backslash of \"\\%%\" in the "
                          "command; unlike in a crontab, write \"%%\" without one",
                          id);
    }
    for (uint32_t i = 0; i < schedule->environment_count; i++) {
        const struct mu_pair *pair = &schedule->environment[i];

        if (strstr(pair->value, mu_text_make(report->arena, "$%s", pair->name)) ||
            strstr(pair->value, mu_text_make(report->arena, "${%s}", pair->name)) ||
            strstr(pair->value, "$HOME")) {
            mu_report_warning(report, NULL, id,
                              "schedule \"%.80s\": variables are not expanded in the value of "
                              "%.80s; write the value in full, or set it in the command",
                              id, pair->name);
        }
    }
}

void
mu_schedule_check_values(const struct mu_config *config, uint32_t index,
                         const struct mu_verify_options *options, struct mu_report *report)
{
    struct mu_errbuf err = {.text = ""};
    const struct mu_schedule_reader reader = {
        .arena = report->arena, .zones = options->zones, .err = &err};
    const struct mu_schedule_place place = {
        .config = config, .resource = index, .now_ms = options->now_ms};
    struct mu_schedule schedule;
    struct mu_diagnostics faults;

    if (!options->zones || !mu_series_is_schedule(&config->resources[index])) {
        return;
    }
    faults = mu_schedule_config_find_faults(&reader, config, index);
    for (size_t i = 0; i < faults.count; i++) {
        (void)mu_report_error(report, MU_CODE_VALUE, NULL, "%s", faults.items[i].message);
        mu_report_set_name(report, report->count - 1, faults.items[i].field);
    }
    if (mu_schedule_config_read(&reader, &place, &schedule) == 0) {
        suspicious_values_check(&schedule, config->resources[index].id, options, report);
        unexpanded_syntax_check(&schedule, config->resources[index].id, report);
        capacity_needs_check(&schedule, config->resources[index].id, config, report);
    }
}
