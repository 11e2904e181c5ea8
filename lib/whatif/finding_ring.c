/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "whatif/finding_ring.h"

#include "base/array.h"
#include "base/text.h"
#include "whatif/finding.h"

typedef bool equality_function(const struct mu_ring_node *a, const struct mu_ring_node *b);

static bool
links_equal(const struct mu_ringconf_links *a, const struct mu_ringconf_links *b)
{
    return !MU_ANY(one, a->addresses, MU_COUNT(a->addresses),
                   !mu_text_equal_or_null(*one, b->addresses[one - a->addresses]));
}

static bool
settings_equal(const struct mu_ring_node *a, const struct mu_ring_node *b)
{
    return mu_text_equal_or_null(a->settings, b->settings) && links_equal(&a->file, &b->file);
}

static bool
options_equal(const struct mu_ring_node *a, const struct mu_ring_node *b)
{
    return mu_text_equal_or_null(a->options, b->options);
}

static bool
keys_equal(const struct mu_ring_node *a, const struct mu_ring_node *b)
{
    return mu_text_equal_or_null(a->key, b->key);
}

static bool
is_key_unloaded(const struct mu_ring_node *node)
{
    return !node->is_key_unused && node->running_key &&
           !mu_text_equal_or_null(node->key, node->running_key);
}

static const char *
unloaded_setting_name(const struct mu_ring_node *node)
{
    return node->unloaded || links_equal(&node->file, &node->running) ? node->unloaded
                                                                      : "an address";
}

/* Files that Corosync runs with count for more than any number of others. */
static const struct mu_ring_node *
reference_choose(const struct mu_ring_node *nodes, uint32_t count, equality_function *are_equal)
{
    const struct mu_ring_node *best = nodes;
    uint32_t best_score = 0;

    for (const struct mu_ring_node *node = nodes; node < nodes + count; node++) {
        const bool is_loaded = are_equal == keys_equal ? node->key && !is_key_unloaded(node)
                                                       : !unloaded_setting_name(node);
        uint32_t score = is_loaded ? count : 0;

        for (uint32_t i = 0; i < count; i++) {
            score += are_equal(node, &nodes[i]);
        }
        if (score > best_score) {
            best = node;
            best_score = score;
        }
    }
    return best;
}

static void
files_compare(const struct mu_ring_node *nodes, uint32_t count, struct mu_diagnostics *findings)
{
    static const char copy[] =
        "repeat an interrupted \"muster cluster link\", or copy the correct file to all nodes and run \"corosync-cfgtool -R\"";
    const struct mu_ring_node *settings = reference_choose(nodes, count, settings_equal);
    const struct mu_ring_node *options = reference_choose(nodes, count, options_equal);

    for (const struct mu_ring_node *node = nodes; node < nodes + count; node++) {
        if (!settings_equal(node, settings)) {
            mu_finding_add(
                findings, MU_SEVERITY_ERROR, node->name, copy,
                "corosync.conf differs from that of node \"%s\" in the totem, quorum or nodelist section",
                settings->name);
        } else if (!options_equal(node, options)) {
            mu_finding_add(
                findings, MU_SEVERITY_NOTICE, node->name, "compare the two files",
                "corosync.conf differs from that of node \"%s\" in interface, logging or other local options",
                options->name);
        }
        if (node->file.has_temporary) {
            mu_finding_add(findings, MU_SEVERITY_WARNING, node->name, "muster cluster link change",
                           "a change of Corosync link %d is unfinished", node->file.replaced);
        } else if (unloaded_setting_name(node)) {
            mu_finding_add(
                findings, MU_SEVERITY_WARNING, node->name,
                node->unloaded
                    ? "undo the edit, or apply it with \"corosync-cfgtool -R\"; some settings need a restart"
                    : "make or repeat the change with \"muster cluster link\"",
                "%s in corosync.conf differs from the running configuration",
                unloaded_setting_name(node));
        }
    }
}

static void
keys_compare(const struct mu_ring_node *nodes, uint32_t count, struct mu_diagnostics *findings)
{
    static const char rotate[] = "muster cluster rotate-keys";
    const struct mu_ring_node *reference = reference_choose(nodes, count, keys_equal);

    for (const struct mu_ring_node *node = nodes; node < nodes + count; node++) {
        if (node->is_key_unused && !keys_equal(node, reference)) {
            mu_finding_add(
                findings, MU_SEVERITY_NOTICE, node->name, "copy one authkey to all nodes",
                "the authkey %s that of node \"%s\"; Corosync does not use it, but self-fencing and remote nodes do",
                node->key ? "differs from" : "is missing, unlike", reference->name);
        } else if (!keys_equal(node, reference)) {
            mu_finding_add(
                findings, MU_SEVERITY_ERROR, node->name, rotate,
                "Corosync's authkey %s that of node \"%s\": a reload or a reboot can isolate the node",
                node->key ? "differs from" : "is missing, unlike", reference->name);
        } else if (is_key_unloaded(node)) {
            mu_finding_add(
                findings, MU_SEVERITY_ERROR, node->name, rotate,
                "Corosync's authkey differs from the running key: a reboot can isolate the node");
        } else if (node->next_key) {
            mu_finding_add(findings, MU_SEVERITY_NOTICE, node->name, rotate,
                           "a rotation of Corosync's authkey is unfinished");
        }
    }
}

void
mu_finding_ring_compare_nodes(const struct mu_ring_node *nodes, uint32_t count,
                              struct mu_diagnostics *findings)
{
    files_compare(nodes, count, findings);
    keys_compare(nodes, count, findings);
    mu_diagnostic_set_default_code(findings, MU_CODE_NODE);
}
