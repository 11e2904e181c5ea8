/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Report recording: adds the recording of this node to a report, without its secrets. */

#include <errno.h>

#include "recording/entry.h"
#include "recording/redact.h"
#include "sys/segment_list.h"
#include "tools/common/host/local_settings.h"
#include "tools/muster/history/report_private.h"

enum { BLOCK_SIZE = 4096 };

/* A segment that belongs in the report. The newest file still grows, and only what the first
 * pass has seen may be written. */
struct part {
    const char *path;
    const char *name;
    size_t size;
    int64_t until_ms;
};

static bool
is_private(void *user, const struct mu_doc_element *pair)
{
    return mu_scrub_is_private(user, pair);
}

static void
report_omission(struct mu_report_archive *report, const char *name, const struct mu_errbuf *err)
{
    mu_text_buffer_add(&report->manifest, "%s: missing or incomplete: %s\n", name, err->text);
    mu_tool_warn(report->tool, "the report lacks all or part of \"%s\": %s", name, err->text);
}

/* Leaves the size at 0 if the segment is too old or unusable. */
static int
collect_secrets(struct mu_report_archive *report, struct mu_masker *masker, struct part *part,
                struct mu_arena *arena, struct mu_errbuf *err)
{
    struct mu_segment segment;
    struct mu_redacted copy;
    int rc = mu_segment_read(part->path, arena, &segment, err);

    if (rc < 0 || segment.until_ms < report->from_ms || segment.header.start_ms > report->to_ms) {
        return rc;
    }
    (void)!mu_redact_segment(masker, segment.entries, arena, &copy, NULL);
    part->size = segment.entries.size;
    part->until_ms = segment.until_ms;
    mu_errbuf_set(err, "the original is truncated or damaged; run \"muster replay\"");
    return segment.end == MU_SEGMENT_TRUNCATED || segment.end == MU_SEGMENT_DAMAGED ? -EBADMSG : 0;
}

/* Splits 'whole' into blocks, so that a damaged copy is readable in part, like the original. */
static struct mu_span
encode_file(const struct mu_segment_header *header, struct mu_segment_block whole,
            struct mu_arena *arena)
{
    struct mu_segment_encoder *encoder = mu_segment_encoder_new(header);
    struct mu_segment_block block = {.entries.data = whole.entries.data};
    struct mu_reader reader;
    struct mu_writer file;
    struct mu_entry entry;
    bool has_entry;

    mu_reader_init(&reader, whole.entries);
    mu_writer_init(&file, arena);
    do {
        block.entries.size = (size_t)(reader.data - block.entries.data);
        has_entry = mu_entry_read(&reader, &entry);
        if (!has_entry || block.entries.size >= BLOCK_SIZE) {
            struct mu_span bytes;

            block.until_ms = has_entry ? entry.wall_ms - 1 : whole.until_ms;
            block.is_last = !has_entry && whole.is_last;
            bytes = mu_segment_encode_block(encoder, &block, arena);
            mu_writer_raw(&file, bytes.data, bytes.size);
            block.entries.data += block.entries.size;
        }
    } while (has_entry);
    mu_segment_encoder_free(encoder);
    return mu_writer_get(&file);
}

/* Writes what precedes an error too, since a report might be made because of that error. */
static int
write_redacted_segment(struct mu_report_archive *report, struct mu_masker *masker,
                       const struct part *part, struct mu_arena *arena, struct mu_errbuf *err)
{
    struct mu_segment_block block;
    struct mu_redacted copy = {0};
    struct mu_segment segment;
    struct mu_span bytes;
    int rc = mu_segment_read(part->path, arena, &segment, err);

    if (segment.entries.size > part->size) {
        segment.entries.size = part->size;
    }
    rc = rc < 0 ? rc : mu_redact_segment(masker, segment.entries, arena, &copy, err);
    if (copy.entries.size == 0) {
        return rc;
    }
    block.entries = copy.entries;
    block.until_ms = rc < 0 ? copy.failed_ms - 1 : part->until_ms;
    block.is_last = segment.end == MU_SEGMENT_CLOSED && segment.until_ms == block.until_ms;
    segment.header.is_redacted = true;
    bytes = encode_file(&segment.header, block, arena);
    (void)mu_report_write_file(report, part->name, (const char *)bytes.data, bytes.size);
    return rc;
}

void
mu_report_add_recording(struct mu_report_archive *report)
{
    struct mu_arena *kept = &report->tool->arena;
    const char *directory = mu_local_settings_read(report->tool)->state_folder;
    struct mu_masker masker = {.arena = kept,
                               .secrets = &report->scrub.secrets,
                               .is_private = is_private,
                               .user = &report->scrub};
    struct mu_errbuf err = {0};
    struct mu_segment newest;
    mu_segment_files files;
    struct mu_arena arena;
    struct part *parts;

    mu_arena_init(&arena, SIZE_MAX / 2);
    if (report->ipc) { /* Waits until the daemon has written what preceded this command. */
        (void)!mu_segment_list_read_at_time(directory, report->tool->started_ms, &arena, &newest,
                                            NULL);
    }
    if (mu_segment_list_open(directory, kept, &files, &err) < 0) {
        report_omission(report, MU_SEGMENT_DIRECTORY, &err);
    }
    mu_masker_init(&masker);
    parts = mu_arena_new(kept, struct part, files.count + 1);
    for (size_t i = 0; i < files.count; i++) {
        parts[i].path = files.items[i].path;
        parts[i].name = mu_text_make(kept, MU_SEGMENT_DIRECTORY "/%s",
                                     mu_segment_list_file_name(kept, files.items[i].number));
        mu_arena_reset(&arena);
        if (collect_secrets(report, &masker, &parts[i], &arena, &err) < 0) {
            report_omission(report, parts[i].name, &err);
        }
    }
    for (size_t i = 0; i < files.count; i++) {
        mu_arena_reset(&arena);
        if (parts[i].size > 0 &&
            write_redacted_segment(report, &masker, &parts[i], &arena, &err) < 0) {
            report_omission(report, parts[i].name, &err);
        }
    }
    if (files.count > 0) {
        *mu_vec_add(kept, &report->scrub.removed) = mu_text_make(
            kept,
            MU_SEGMENT_DIRECTORY ": %u values with secrets, all comments, and the commands "
                                 "of submitted jobs (not those of schedules)",
            masker.numbers.used);
    }
    mu_masker_done(&masker);
    mu_arena_done(&arena);
}
