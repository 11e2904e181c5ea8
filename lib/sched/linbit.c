/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sched/linbit.h"

#include "base/array.h"
#include "base/scan.h"
#include "base/text.h"
#include "cib/hook.h"
#include "model/rule.h"

/* The positions in the parameter adjust_master_score. */
enum grade { ONLY_CONSISTENT, ONLY_REMOTE, PEER_UNKNOWN, CONNECTED };

bool
mu_linbit_is_agent(const struct mu_config_resource *resource)
{
    return resource->kind == MU_RESOURCE_PRIMITIVE && resource->agent_class == MU_AGENT_OCF &&
           mu_text_equal(resource->type, "drbd") &&
           !mu_text_equal_or_null(resource->provider, "muster");
}

bool
mu_linbit_may_freeze(const struct mu_config *config, uint32_t primitive)
{
    return mu_linbit_is_agent(&config->resources[primitive]) &&
           !MU_ANY(one, config->locations, config->locations_count,
                   mu_scan_has_prefix(one->id, MU_HOOK_DRBD_FENCE_PREFIX) &&
                       one->resource == mu_config_outermost(config, primitive));
}

/* A diskless client has one point less than a node with a disk. It counts only at the top grade,
 * where all disks are current, or it could pass for the successor of the last one. */
static bool
has_grade(struct mu_arena *arena, const struct mu_linbit_instance *instance, enum grade grade)
{
    static const int32_t defaults[] = {0, 10, 1000, 10000};
    const char *text = mu_params_lookup_param(&instance->context, "adjust_master_score");
    size_t length = 0;
    int32_t score;

    for (unsigned i = 0; text && i <= grade; i++) {
        text += length;
        text += strspn(text, " ");
        length = strcspn(text, " ");
    }
    if (length == 0 || mu_text_parse_score(mu_arena_strndup(arena, text, length), &score) != 0) {
        score = defaults[grade];
    }
    return instance->score > 0 && instance->score >= (grade == CONNECTED ? score - 1 : score);
}

static const struct mu_config_location *
fence_find(const struct mu_params_context *context)
{
    const struct mu_config *config = context->config;
    const struct mu_rule_input input = {
        .now_ms = context->now_ms, .node_lookup = mu_params_lookup_node, .node_context = context};

    return MU_FIND(one, config->locations, config->locations_count,
                   mu_scan_has_prefix(one->id, MU_HOOK_DRBD_FENCE_PREFIX) &&
                       one->resource == mu_config_outermost(config, context->resource) &&
                       one->rules_count > 0 && mu_rule_is_true(one->rules[0].rule, &input, NULL));
}

const char *
mu_linbit_find_problem(struct mu_arena *arena, const struct mu_linbit_instance *instance)
{
    const struct mu_config_location *fence =
        instance->is_promoted ? NULL : fence_find(&instance->context);

    if (fence) {
        return mu_text_make(
            arena,
            "DRBD has marked this copy as outdated; let it resynchronize with the other node, and do not delete constraint \"%s\" unless \"drbdadm status\" shows both copies as connected and UpToDate",
            fence->id);
    }
    if (!has_grade(arena, instance, PEER_UNKNOWN) && !has_grade(arena, instance, CONNECTED)) {
        return instance->has_primary
                   ? "this DRBD copy is not up to date: it is resynchronizing or disconnected, or it has no working disk; run \"drbdadm status\""
                   : "this DRBD copy is not known to be up to date; start the other node, and run \"drbdadm status\"";
    }
    /* With more instances, the unknown peer need not be the primary. */
    if (instance->is_pair && instance->has_primary && !instance->is_promoted &&
        !has_grade(arena, instance, CONNECTED)) {
        return "this DRBD copy is not connected to the primary; check the replication link, and search the kernel log for \"Split-Brain\"";
    }
    return NULL;
}
