/* SPDX-License-Identifier: GPL-2.0-or-later */
/* crm_shadow --diff: a patch in the form of Pacemaker's log. */

#include <string.h>

#include "cib/cib_update.h"
#include "doc/doc_patch.h"
#include "tools/common/cli/output.h"
#include "tools/common/config/xml.h"
#include "tools/pcmk/cib_xml.h"
#include "tools/pcmk/pcmk.h"

static const char *
version_text(struct mu_arena *arena, const struct mu_doc *doc)
{
    const struct mu_doc_element *cib = mu_doc_root(doc);

    return mu_text_make(arena, "%lld.%lld.%lld",
                        (long long)mu_cib_update_counter_get(cib, "admin_epoch", 1),
                        (long long)mu_cib_update_counter_get(cib, "epoch", 1),
                        (long long)mu_cib_update_counter_get(cib, "num_updates", 1));
}

/* The path stands before the first line; the others are aligned with it. */
static void
creation_print(struct mu_arena *arena, const char *path, const struct mu_doc_element *created)
{
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, arena);
    mu_doc_write_pretty(created, 0, &text);
    for (const char *line = text.data; *line; line += strcspn(line, "\n") + 1) {
        bool is_first = line == text.data;
        int length = (int)strcspn(line, "\n");
        /* Pacemaker closes the first tag even if children follow. */
        bool is_closed = is_first && mu_doc_first_node(created);

        mu_output_format("++ %*s%c  %.*s%s\n", (int)strlen(path), is_first ? path : "",
                         is_first ? ':' : ' ', length - is_closed, line, is_closed ? "/>" : "");
    }
}

static void
attributes_print(struct mu_arena *arena, const char *path, const struct mu_doc_element *list,
                 bool is_set)
{
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, arena);
    MU_DOC_FOREACH(one, list)
    {
        const char *value = mu_doc_get(one, "value");

        if ((value != NULL) == is_set) {
            mu_text_buffer_add(&text, "%s@%s%s%s", text.length > 0 ? ", " : "",
                               mu_doc_get(one, "name"), value ? "=" : "", value ? value : "");
        }
    }
    if (text.length > 0) {
        mu_output_format("%s %s:  %s\n", is_set ? "+ " : "--", path, text.data);
    }
}

static void
change_print(struct mu_arena *arena, const struct mu_doc_element *change)
{
    const char *operation = mu_doc_get(change, "operation");
    const char *position = mu_doc_get(change, "position");
    const char *path = mu_doc_get(change, "path");

    if (strcmp(operation, "create") == 0) {
        creation_print(arena, path, mu_doc_first_node(change));
    } else if (strcmp(operation, "move") == 0) {
        mu_output_format("+~ %s moved to offset %s\n", path, position);
    } else if (strcmp(operation, "modify") == 0) {
        attributes_print(arena, path, mu_doc_first(change), true);
        attributes_print(arena, path, mu_doc_first(change), false);
    } else if (position) {
        mu_output_format("-- %s (%s)\n", path, position);
    } else {
        mu_output_format("-- %s\n", path);
    }
}

int
mu_pcmk_xml_print_changes(struct mu_tool *tool, const struct mu_doc *from, const struct mu_doc *to)
{
    struct mu_doc *patch = mu_doc_patch_make_exact(&tool->arena, from, to, tool->file != NULL);
    const char *old_version = version_text(&tool->arena, from);
    const char *version = version_text(&tool->arena, to);

    if (!patch) {
        return MU_PCMK_OK;
    }
    if (strcmp(old_version, version) != 0) {
        mu_output_format("Diff: --- %s 2\nDiff: +++ %s (null)\n", old_version, version);
    } else if (strcmp(version, "0.0.0") != 0) {
        mu_output_format("  : Local-only Change: %s\n", version);
    }
    MU_DOC_FOREACH(change, mu_doc_root(patch))
    {
        change_print(&tool->arena, change);
    }
    mu_doc_free(patch);
    return MU_PCMK_ERROR;
}
