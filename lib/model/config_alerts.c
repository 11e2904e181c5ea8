/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <string.h>

#include "model/config_read.h"

static void
select_read(struct mu_config_reader *reader, const struct mu_doc_element *element,
            struct mu_config_alert *alert)
{
    static const char *const names[MU_ALERT_KINDS_COUNT] = {
        [MU_ALERT_NODE] = "select_nodes",
        [MU_ALERT_FENCING] = "select_fencing",
        [MU_ALERT_RESOURCE] = "select_resources",
        [MU_ALERT_ATTRIBUTE] = "select_attributes",
    };
    const struct mu_doc_element *select = mu_doc_first_named(element, "select");
    const struct mu_doc_element *attributes =
        select ? mu_doc_first_named(select, "select_attributes") : NULL;
    const struct mu_doc_element *one =
        attributes ? mu_doc_first_named(attributes, "attribute") : NULL;
    MU_VEC(const char *) wanted = {0};

    for (unsigned kind = 0; kind < MU_ALERT_KINDS_COUNT; kind++) {
        /* Attributes change often, so an alert must select them explicitly. */
        alert->kinds[kind] = select && mu_doc_first(select)
                                 ? mu_doc_first_named(select, names[kind]) != NULL
                                 : kind != MU_ALERT_ATTRIBUTE;
    }
    for (; one; one = mu_doc_next_named(one, "attribute")) {
        const char *name = mu_config_reader_text(reader, one, "name");

        if (name) {
            *mu_vec_add(reader->arena, &wanted) = name;
        }
    }
    alert->attributes = wanted.items;
    alert->attributes_count = (uint32_t)wanted.count;
}

/* 'element' is null for the placeholder of an alert without recipients. */
static struct mu_config_recipient
recipient_read(struct mu_config_reader *reader, const struct mu_doc_element *alert,
               const struct mu_doc_element *element)
{
    const struct mu_config_blocks_source params = {.owners = {alert, element},
                                                   .name = "instance_attributes"};
    const struct mu_config_blocks_source meta = {.owners = {alert, element},
                                                 .name = "meta_attributes"};

    return (struct mu_config_recipient){
        .id = element ? mu_config_reader_text(reader, element, "id") : NULL,
        .value = element ? mu_config_reader_text(reader, element, "value") : NULL,
        .params = mu_config_blocks_read(reader, &params),
        .meta = mu_config_blocks_read(reader, &meta)};
}

static void
recipients_read(struct mu_config_reader *reader, const struct mu_doc_element *element,
                struct mu_config_alert *alert)
{
    const struct mu_doc_element *one = mu_doc_first_named(element, "recipient");
    MU_VEC(struct mu_config_recipient) recipients = {0};

    if (!one) {
        *mu_vec_add(reader->arena, &recipients) = recipient_read(reader, element, NULL);
    }
    for (; one && mu_config_reader_may_go_on(reader); one = mu_doc_next_named(one, "recipient")) {
        *mu_vec_add(reader->arena, &recipients) = recipient_read(reader, element, one);
    }
    alert->recipients = recipients.items;
    alert->recipients_count = (uint32_t)recipients.count;
}

void
mu_config_alerts_read(struct mu_config_reader *reader)
{
    const struct mu_doc_element *section = mu_doc_first_named(reader->root, "alerts");
    const struct mu_doc_element *element = section ? mu_doc_first_named(section, "alert") : NULL;
    MU_VEC(struct mu_config_alert) alerts = {0};

    for (; element && mu_config_reader_may_go_on(reader);
         element = mu_doc_next_named(element, "alert")) {
        struct mu_config_alert alert = {.id = mu_config_reader_text(reader, element, "id"),
                                        .path = mu_config_reader_text(reader, element, "path")};

        if (!alert.id || !alert.path) {
            continue; /* Validation has already reported this. */
        }
        select_read(reader, element, &alert);
        recipients_read(reader, element, &alert);
        *mu_vec_add(reader->arena, &alerts) = alert;
    }
    reader->config->alerts = alerts.items;
    reader->config->alerts_count = (uint32_t)alerts.count;
}
