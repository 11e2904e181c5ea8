/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/metadata.h"

#include <string.h>

static void
text_print(FILE *out, const char *text)
{
    for (; *text; text++) {
        (void)fprintf(out, strchr("<>&\"", *text) ? "&#%d;" : "%c", *text);
    }
}

static void
attribute_print(FILE *out, const char *name, const char *value)
{
    if (value) {
        (void)fprintf(out, " %s=\"", name);
        text_print(out, value);
        (void)fputc('"', out);
    }
}

static void
descriptions_print(FILE *out, const char *description, const char *summary)
{
    (void)fputs("<longdesc lang=\"en\">", out);
    text_print(out, description);
    (void)fputs("</longdesc>\n<shortdesc lang=\"en\">", out);
    text_print(out, summary);
    (void)fputs("</shortdesc>\n", out);
}

static void
parameter_print(FILE *out, const struct mu_metadata_parameter *parameter)
{
    (void)fputs("<parameter", out);
    attribute_print(out, "name", parameter->name);
    attribute_print(out, "required", parameter->is_required ? "1" : "0");
    attribute_print(out, "unique", parameter->unique_group ? "1" : NULL);
    attribute_print(out, "unique-group", parameter->unique_group);
    attribute_print(out, "reloadable", parameter->is_reloadable ? "1" : NULL);
    (void)fputs(">\n", out);
    descriptions_print(out, parameter->description,
                       parameter->summary ? parameter->summary : parameter->name);
    (void)fputs("<content", out);
    attribute_print(out, "type", parameter->type);
    attribute_print(out, "default", parameter->fallback);
    if (!parameter->options || !*parameter->options) {
        (void)fputs("/>\n</parameter>\n", out);
        return;
    }
    (void)fputs(">\n", out);
    for (const char *const *option = parameter->options; *option; option++) {
        (void)fputs("<option", out);
        attribute_print(out, "value", *option);
        (void)fputs("/>\n", out);
    }
    (void)fputs("</content>\n</parameter>\n", out);
}

static void
action_print(FILE *out, const struct mu_metadata_action *action)
{
    (void)fputs("<action", out);
    attribute_print(out, "name", action->name);
    (void)fprintf(out, " timeout=\"%us\"", action->timeout_s);
    if (action->interval_s > 0) {
        (void)fprintf(out, " interval=\"%us\" depth=\"0\"", action->interval_s);
    }
    attribute_print(out, "role", action->role);
    (void)fputs("/>\n", out);
}

void
mu_metadata_print(const struct mu_metadata *metadata, FILE *out)
{
    struct mu_metadata_parameter parameter;

    (void)fputs("<?xml version=\"1.0\"?>\n<resource-agent", out);
    attribute_print(out, "name", metadata->name);
    (void)fputs(" version=\"1.0\">\n<version>1.1</version>\n", out);
    descriptions_print(out, metadata->description, metadata->summary);
    (void)fputs("<parameters>\n", out);
    for (size_t i = 0; (parameter = metadata->get_parameter(i)).name; i++) {
        parameter_print(out, &parameter);
    }
    (void)fputs("</parameters>\n<actions>\n", out);
    for (const struct mu_metadata_action *action = metadata->actions; action->name; action++) {
        action_print(out, action);
    }
    action_print(out, &(struct mu_metadata_action){.name = "meta-data", .timeout_s = 5});
    (void)fputs("</actions>\n</resource-agent>\n", out);
}
