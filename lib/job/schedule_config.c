/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "job/schedule_config.h"

#include <errno.h>
#include <string.h>

#include "base/text.h"
#include "model/names.h"
#include "model/params.h"
#include "model/series_name.h"

/* The value is in a file on each node (sys/agent_secret.h), or ACLs hide it. */
static bool
is_secret(const char *value)
{
    return strcmp(value, "lrm://") == 0 || strcmp(value, MU_NAMES_HIDDEN) == 0;
}

static struct mu_params
params_resolve(struct mu_arena *arena, const struct mu_schedule_place *place)
{
    const struct mu_params_context context = {
        .config = place->config,
        .resource = place->resource,
        .node = place->node,
        .now_ms = place->now_ms,
    };
    struct mu_params params;

    mu_params_resolve_values(arena, &context, "start", 0, &params);
    return params;
}

int
mu_schedule_config_read(const struct mu_schedule_reader *reader,
                        const struct mu_schedule_place *place, struct mu_schedule *ret_schedule)
{
    struct mu_params params = params_resolve(reader->arena, place);

    for (uint32_t i = 0; i < params.params_count; i++) {
        if (params.params[i].value && is_secret(params.params[i].value)) {
            mu_errbuf_set(reader->err, "parameter \"%s\" is a secret that only the agent can read",
                          params.params[i].name);
            return -EACCES;
        }
    }
    return mu_schedule_read(reader, params.params, params.params_count, ret_schedule);
}

static void
fault_add(const struct mu_schedule_reader *reader, const char *id, struct mu_diagnostics *faults)
{
    *mu_vec_add(reader->arena, faults) = (struct mu_diagnostic){
        .code = MU_CODE_VALUE,
        .object = id,
        .field = reader->err->field,
        .message = mu_text_make(reader->arena, "schedule \"%.80s\": %s", id, reader->err->text)};
}

struct mu_diagnostics
mu_schedule_config_find_faults(const struct mu_schedule_reader *reader,
                               const struct mu_config *config, uint32_t index)
{
    const struct mu_config_resource *resource = &config->resources[index];
    const struct mu_schedule_place place = {.config = config, .resource = index};
    struct mu_params params = params_resolve(reader->arena, &place);
    struct mu_diagnostics faults = {0};
    struct mu_schedule schedule;

    for (uint32_t i = 0; i < resource->params.count; i++) {
        const struct mu_config_block *block = &resource->params.blocks[i];

        for (uint32_t k = 0; k < block->pairs_count; k++) {
            const struct mu_pair *pair = &block->pairs[k];

            if (pair->value && !is_secret(pair->value) &&
                mu_schedule_check_value(reader, pair->name, pair->value) < 0) {
                mu_errbuf_set_field(reader->err, pair->name);
                fault_add(reader, resource->id, &faults);
            }
        }
    }
    /* Valid values can still contradict each other. A missing one is reported as for any
     * agent: Pacemaker's commands set one parameter at a time. */
    if (faults.count == 0 && mu_pair_find(params.params, params.params_count, "when") &&
        mu_pair_find(params.params, params.params_count, "command")) {
        int rc = mu_schedule_config_read(reader, &place, &schedule);

        if (rc < 0 && rc != -EACCES) {
            fault_add(reader, resource->id, &faults);
        }
    }
    return faults;
}

/* Returns the first of 'faults' that is not in 'known', or null. */
static const struct mu_diagnostic *
first_new_fault_find(struct mu_diagnostics faults, struct mu_diagnostics known)
{
    for (size_t i = 0; i < faults.count; i++) {
        size_t k = 0;

        while (k < known.count && strcmp(known.items[k].message, faults.items[i].message) != 0) {
            k++;
        }
        if (k == known.count) {
            return &faults.items[i];
        }
    }
    return NULL;
}

int
mu_schedule_config_check_change(const struct mu_schedule_reader *reader,
                                const struct mu_config *config, const struct mu_config *former)
{
    for (uint32_t i = 0; i < config->resources_count; i++) {
        struct mu_diagnostics faults = {0};
        struct mu_diagnostics known = {0};
        uint32_t before = MU_CONFIG_NONE;
        const struct mu_diagnostic *fault;

        if (mu_series_is_schedule(&config->resources[i])) {
            faults = mu_schedule_config_find_faults(reader, config, i);
        }
        if (faults.count > 0 && former) {
            before = mu_config_find_resource(former, config->resources[i].id);
        }
        if (before != MU_CONFIG_NONE && mu_series_is_schedule(&former->resources[before])) {
            known = mu_schedule_config_find_faults(reader, former, before);
        }
        fault = first_new_fault_find(faults, known);
        if (fault) {
            /* A value that was shortened can end in half a character, which is not JSON. */
            mu_text_clean_to(reader->err->text, sizeof(reader->err->text), fault->message,
                             MU_TEXT_LINE);
            mu_errbuf_set_field(reader->err, fault->field);
            return -EBADMSG;
        }
    }
    return 0;
}
