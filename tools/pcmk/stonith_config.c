/* SPDX-License-Identifier: GPL-2.0-or-later */
/* stonith_admin: registers and deregisters devices and levels. */

#include <errno.h>
#include <string.h>

#include "base/limits.h"
#include "model/config.h"
#include "tools/common/agent/agents.h"
#include "tools/common/config/cib_edit.h"
#include "tools/common/config/xml.h"
#include "tools/pcmk/pcmk.h"
#include "tools/pcmk/result.h"
#include "tools/pcmk/stonith.h"

/* Starts the ids of registered levels, and of the parameter sets of registered devices. */
#define PREFIX "stonith_admin-"

enum { SOFTWARE_ERROR = 70 };

static struct mu_doc_element *
section_ensure(struct mu_doc *cib, const char *name)
{
    const struct mu_doc_element *top = mu_doc_first_named(mu_doc_root(cib), "configuration");
    const struct mu_doc_element *section = mu_doc_first_named(top, name);

    return section ? mu_doc_edit(cib, section) : mu_doc_add(mu_doc_edit(cib, top), name);
}

static int
refuse_configured(struct mu_tool *tool, const char *id)
{
    return mu_pcmk_result_error(tool, MU_TOOL_FAILED,
                                "cannot change \"%s\": it was not registered with stonith_admin; "
                                "run \"muster configure edit\"",
                                id);
}

static int
device_change(struct mu_cib_edit *edit, void *context)
{
    const struct mu_pcmk_stonith *call = context;
    struct mu_arena *arena = &edit->tool->arena;
    struct mu_doc_element *resources = section_ensure(edit->doc, "resources");
    const struct mu_doc_element *old = mu_doc_find(resources, call->name);
    const char *set_id = mu_text_make(arena, PREFIX "%s", call->name);
    const struct mu_doc_element *old_set = mu_xml_search(old, "instance_attributes", "id", set_id);
    struct mu_doc_element *device;
    struct mu_doc_element *set;

    if (old && !old_set) {
        return refuse_configured(edit->tool, call->name);
    }
    if (old) {
        mu_doc_remove(mu_doc_edit(edit->doc, call->is_removal ? old : old_set));
    }
    if (call->is_removal) {
        return MU_TOOL_OK;
    }
    device = old ? mu_doc_edit(edit->doc, old)
                 : mu_xml_add(resources, "primitive",
                              MU_XML_PAIRS("id", call->name, "class", "stonith"));
    mu_doc_set(device, "type", call->agent);
    set = mu_xml_add(device, "instance_attributes", MU_XML_PAIRS("id", set_id));
    for (size_t i = 0; i < call->options.count; i++) {
        mu_xml_add_nvpair(set, mu_text_make(arena, "%s.%zu", set_id, i),
                          call->options.items[i].name, call->options.items[i].value);
    }
    return MU_TOOL_OK;
}

int
mu_pcmk_stonith_edit_device(struct mu_tool *tool, struct mu_pcmk_stonith *call)
{
    const struct mu_agents_name agent = {"stonith", NULL, call->agent};
    struct mu_errbuf err;
    size_t size;
    char *xml;

    if (!call->is_removal &&
        mu_agents_metadata(&tool->arena, &agent, &xml, &size, &err) == -ENOENT) {
        return mu_pcmk_result_error(tool, MU_PCMK_NOT_THERE, "%s", err.text);
    }
    return mu_pcmk_exit_of(mu_cib_edit_run(tool, device_change, call));
}

static const struct mu_doc_element *
level_find(const struct mu_doc_element *topology, const char *const *pairs)
{
    const struct mu_doc_element *level = mu_doc_first_named(topology, "fencing-level");

    for (; level; level = mu_doc_next_named(level, "fencing-level")) {
        const char *const *pair = pairs;

        while (pair[0] && mu_text_equal_or_null(mu_doc_get(level, pair[0]), pair[1])) {
            pair += 2;
        }
        if (!pair[0]) {
            break;
        }
    }
    return level;
}

static const char *
level_make_id(struct mu_arena *arena, const struct mu_doc_element *topology)
{
    const char *id;
    unsigned number = 0;

    do {
        id = mu_text_make(arena, PREFIX "%u", ++number);
    } while (mu_doc_find(topology, id));
    return id;
}

/* Pacemaker adds to an existing level. Dropping a device could leave a power supply on. */
static void
level_add_devices(struct mu_arena *arena, struct mu_doc_element *level, const char *devices)
{
    char *rest = NULL;

    for (const char *one = strtok_r(mu_arena_strdup(arena, devices), ",", &rest); one;
         one = strtok_r(NULL, ",", &rest)) {
        const char *old = mu_doc_get(level, "devices");

        if (!old || !strstr(mu_text_make(arena, ",%s,", old), mu_text_make(arena, ",%s,", one))) {
            mu_doc_set(level, "devices", old ? mu_text_make(arena, "%s,%s", old, one) : one);
        }
    }
}

/* The target is NAME, @PATTERN or ATTRIBUTE=VALUE. */
static int
level_change(struct mu_cib_edit *edit, void *context)
{
    const struct mu_pcmk_stonith *call = context;
    struct mu_arena *arena = &edit->tool->arena;
    struct mu_doc_element *topology = section_ensure(edit->doc, "fencing-topology");
    const char *pattern = call->name[0] == '@' ? call->name + 1 : NULL;
    const char *equals = pattern ? NULL : strchr(call->name, '=');
    const char *const *pairs = MU_XML_PAIRS(
        "target", pattern || equals ? NULL : call->name, "target-pattern", pattern,
        "target-attribute",
        equals ? mu_arena_strndup(arena, call->name, (size_t)(equals - call->name)) : NULL,
        "target-value", equals ? equals + 1 : NULL, "index",
        mu_text_make(arena, "%d", (int)call->index));
    struct mu_doc_element *level = mu_doc_edit(edit->doc, level_find(topology, pairs));

    if (level && strncmp(mu_doc_get(level, "id"), PREFIX, strlen(PREFIX)) != 0) {
        return refuse_configured(edit->tool, mu_doc_get(level, "id"));
    }
    if (!level) {
        level = mu_xml_add(topology, "fencing-level", pairs);
        mu_doc_set(level, "id", level_make_id(arena, topology));
    }
    if (call->is_removal) {
        mu_doc_remove(level);
    } else {
        level_add_devices(arena, level, call->devices);
    }
    if (!mu_doc_first_named(topology, "fencing-level")) {
        mu_doc_remove(topology);
    }
    return MU_TOOL_OK;
}

static int
levels_remove_all(struct mu_cib_edit *edit, void *context)
{
    struct mu_pcmk_stonith one = *(const struct mu_pcmk_stonith *)context;
    int code = MU_TOOL_OK;

    for (one.index = 1; one.index <= MU_FENCING_LEVEL_MAX && !code; one.index++) {
        code = level_change(edit, &one);
    }
    return code;
}

int
mu_pcmk_stonith_edit_level(struct mu_tool *tool, struct mu_pcmk_stonith *call)
{
    if (call->is_removal && call->index == 0) {
        return mu_pcmk_exit_of(mu_cib_edit_run(tool, levels_remove_all, call));
    }
    if (call->index < 1 || call->index > MU_FENCING_LEVEL_MAX) {
        return mu_pcmk_result_error(tool, SOFTWARE_ERROR,
                                    "invalid value for --index: expected 1 to %d",
                                    MU_FENCING_LEVEL_MAX);
    }
    if (!call->is_removal && !call->devices) {
        return mu_pcmk_result_error(tool, MU_PCMK_USAGE, "missing option --device");
    }
    return mu_pcmk_exit_of(mu_cib_edit_run(tool, level_change, call));
}
