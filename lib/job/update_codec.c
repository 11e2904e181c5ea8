/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Encodes the record of a cluster update. Only this file knows the form of release 0.3, which has
 * lists as text, and two flags as a boot of 0. */

#include <string.h>

#include "base/text.h"
#include "job/update.h"

/* A record with extensions adds this to its state, which release 0.3 then cannot decode. */
enum { STATES = MU_UPDATE_DONE + 1 };

static void
visit_optional_text(struct mu_archive *archive, const char **text)
{
    const char *empty = "";

    mu_archive_text(archive, *text || archive->reader ? text : &empty);
}

/* The text is "done a b" for a failback, and otherwise "a +b ", where "+" is the promoted role. */
static void
visit_services(struct mu_archive *archive, struct mu_update_services *services, bool is_failback)
{
    struct mu_text_buffer buffer;
    const char *text = "";

    if (archive->writer) {
        mu_text_buffer_init(&buffer, archive->writer->arena);
        for (size_t i = 0; i < services->list.count; i++) {
            const struct mu_update_service *one = &services->list.items[i];

            if (is_failback) {
                mu_text_buffer_add(&buffer, "%s %s", i == 0 ? "done" : "", one->id);
            } else {
                mu_text_buffer_add(&buffer, "%s%s ", one->is_promoted ? "+" : "", one->id);
            }
        }
        mu_writer_text(archive->writer, buffer.data);
        return;
    }
    *services = (struct mu_update_services){0};
    mu_archive_text(archive, &text);
    text += is_failback ? strcspn(text, " ") : 0;
    for (text += strspn(text, " "); *text; text += strspn(text, " ")) {
        struct mu_update_service *one = mu_vec_add(archive->arena, &services->list);

        one->is_promoted = !is_failback && *text == '+';
        text += one->is_promoted;
        one->id = mu_arena_strndup(archive->arena, text, strcspn(text, " "));
        text += strlen(one->id);
    }
}

static void
visit_launch(struct mu_archive *archive, struct mu_update_node *node)
{
    uint64_t life = node->is_launched && !node->must_reprobe ? node->life : 0;

    mu_archive_u64(archive, &life);
    if (archive->reader) {
        node->life = life;
        node->is_launched = life != 0;
        node->must_reprobe = life == 0 && node->phase == MU_UPDATE_NODE_PROBING;
    }
}

static void
visit_node(struct mu_archive *archive, struct mu_update_node *node)
{
    mu_archive_text(archive, &node->name);
    node->phase =
        (enum mu_update_phase)mu_archive_enum(archive, node->phase, MU_UPDATE_NODE_SKIPPED + 1);
    mu_archive_bool(archive, &node->is_failed);
    visit_optional_text(archive, &node->reason);
    mu_archive_u32(archive, &node->batch);
    mu_archive_u32(archive, &node->node_id);
    visit_launch(archive, node);
    mu_archive_u64(archive, &node->job);
    mu_archive_u64(archive, &node->reboot_job);
    mu_archive_i64(archive, &node->since_ms);
    mu_archive_u64(archive, &node->serial);
    visit_services(archive, &node->returns, true);
}

static void
visit_options(struct mu_archive *archive, struct mu_update_options *options)
{
    mu_archive_span(archive, &options->command);
    mu_archive_span(archive, &options->reboot);
    visit_optional_text(archive, &options->message);
    mu_archive_u32(archive, &options->batch_size);
    mu_archive_bool(archive, &options->may_stop);
    mu_archive_bool(archive, &options->has_failback);
    mu_archive_i64(archive, &options->start_ms);
    mu_archive_i64(archive, &options->drain_timeout_ms);
    mu_archive_i64(archive, &options->command_timeout_ms);
    mu_archive_i64(archive, &options->reboot_timeout_ms);
    mu_archive_i64(archive, &options->wait_timeout_ms);
}

static void
visit_extensions(struct mu_archive *archive, struct mu_update *update)
{
    mu_archive_i64(archive, &update->options.hold_ms);
    mu_archive_i64(archive, &update->baseline.since_ms);
    mu_archive_bool(archive, &update->baseline.has_tolerance);
    mu_archive_u32(archive, &update->baseline.tolerance);
    mu_archive_bool(archive, &update->baseline.is_met);
    mu_archive_bool(archive, &update->baseline.has_waited);
    mu_archive_bool(archive, &update->baseline.is_violated);
    for (uint32_t i = 0; i < update->nodes_count; i++) {
        mu_archive_bool(archive, &update->nodes[i].was_armed);
    }
}

/* No step sets another extension without 'baseline.since_ms'. */
void
mu_update_visit(struct mu_archive *archive, struct mu_update *update)
{
    unsigned state;
    uint32_t capacity;

    if (archive->reader) {
        *update = (struct mu_update){0};
    }
    state = update->state +
            (update->options.hold_ms != 0 || update->baseline.since_ms != 0 ? STATES : 0U);
    mu_archive_u64(archive, &update->id);
    mu_archive_u64(archive, &update->serial);
    state = mu_archive_enum(archive, state, 2 * STATES);
    update->state = (enum mu_update_state)(state % STATES);
    mu_archive_u64(archive, &update->state_serial);
    visit_options(archive, &update->options);
    mu_archive_i64(archive, &update->started_ms);
    mu_archive_i64(archive, &update->changed_ms);
    visit_optional_text(archive, &update->waiting);
    MU_ARCHIVE_ROWS(archive, update->nodes, update->nodes_count, capacity, visit_node);
    (void)capacity; /* A step replaces all rows. */
    visit_services(archive, &update->services, false);
    if (state >= STATES) {
        visit_extensions(archive, update);
    }
}

bool
mu_update_has_extended_format(struct mu_span record)
{
    const size_t state_offset = 2 * sizeof(uint64_t);

    return record.size > state_offset && record.data[state_offset] >= STATES;
}

void
mu_update_downgrade(struct mu_update *update)
{
    if (update->options.hold_ms != 0 && update->state == MU_UPDATE_RUNNING) {
        update->state = MU_UPDATE_PAUSED;
        update->waiting = "a node with Muster 0.3 has joined, so --hold no longer applies";
    }
    update->options.hold_ms = 0;
    update->baseline = (struct mu_update_baseline){0};
    for (uint32_t i = 0; i < update->nodes_count; i++) {
        update->nodes[i].was_armed = false;
    }
}
