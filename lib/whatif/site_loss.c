/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "whatif/site_loss.h"

#include "base/name_ranges.h"
#include "base/size.h"
#include "base/text.h"
#include "model/params.h"

enum { NAMES_LENGTH_MAX = 60 };

static const char *
names_format(struct mu_arena *arena, const struct mu_status *status, const uint32_t *nodes,
             uint32_t count)
{
    const char **names = mu_arena_new(arena, const char *, count);

    for (uint32_t i = 0; i < count; i++) {
        names[i] = status->nodes[nodes[i]].name;
    }
    return mu_name_ranges_format(arena, names, count, NAMES_LENGTH_MAX);
}

/* Returns the site of each node, or null if the layout is unknown. A guest or a bundle node has no
 * site: it is lost with its host. */
static const char **
sites_read(struct mu_arena *arena, const struct mu_snapshot *snapshot, const char **ret_missing)
{
    uint32_t *missing = mu_arena_new(arena, uint32_t, snapshot->status->nodes_count + 1);
    uint32_t count = 0;
    const char **sites = mu_arena_new(arena, const char *, snapshot->status->nodes_count + 1);

    for (uint32_t i = 0; i < snapshot->status->nodes_count; i++) {
        const struct mu_params_context context = {.config = snapshot->config,
                                                  .node = &snapshot->status->nodes[i],
                                                  .now_ms = snapshot->now_ms};

        if (mu_text_equal_or_null(mu_params_node_attribute(&context, "#kind", NULL), "container")) {
            continue;
        }
        sites[i] = mu_params_node_attribute(&context, "site-name", NULL);
        if (!sites[i]) {
            missing[count++] = i;
        }
    }
    *ret_missing = count > 0 ? names_format(arena, snapshot->status, missing, count) : NULL;
    return count > 0 ? NULL : sites;
}

static bool
has_single_site(const struct mu_status *status, const char *const *sites)
{
    const char *first = NULL;

    for (uint32_t i = 0; i < status->nodes_count; i++) {
        if (sites[i] && !status->nodes[i].is_remote) {
            first = first ? first : sites[i];
            if (mu_text_casecmp(first, sites[i]) != 0) {
                return false;
            }
        }
    }
    return true;
}

struct mu_site_losses
mu_site_loss_simulate(struct mu_arena *arena, const struct mu_audit *audit)
{
    const uint32_t nodes_count = audit->snapshot->status->nodes_count;
    const char *missing;
    const char **sites = sites_read(arena, audit->snapshot, &missing);
    uint32_t *lost = mu_arena_new(arena, uint32_t, nodes_count + 1);
    struct mu_site_losses result = {.is_known = sites != NULL, .nodes = missing};
    struct mu_arena scratch;

    if (sites && has_single_site(audit->snapshot->status, sites)) {
        result.is_single = true;
        return result;
    }
    mu_arena_init(&scratch, MU_SIZE_GIB(4));
    for (uint32_t i = 0; sites && i < nodes_count && !result.site; i++) {
        const char *site = sites[i];
        const char *cause;
        uint32_t count = 0;

        for (uint32_t k = i; site && k < nodes_count; k++) {
            if (sites[k] && mu_text_casecmp(sites[k], site) == 0 &&
                audit->plan->nodes_before[k].is_online) {
                sites[k] = NULL;
                lost[count++] = k;
            }
        }
        mu_arena_reset(&scratch);
        cause = count > 0 ? mu_audit_lose(&scratch, audit, lost, count)->cause : NULL;
        if (cause) {
            result.site = site;
            result.nodes = names_format(arena, audit->snapshot->status, lost, count);
            result.outcome = mu_audit_lose(arena, audit, lost, count);
            result.cause = result.outcome->cause;
        }
    }
    mu_arena_done(&scratch);
    return result;
}
