/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "guard/control.h"

enum { ORDER_MAGIC = 0x314f474d, REPORT_MAGIC = 0x3152474d };

static void
visit_magic(struct mu_archive *archive, uint32_t expected)
{
    uint32_t magic = expected;

    mu_archive_u32(archive, &magic);
    if (archive->reader && magic != expected) {
        archive->reader->has_failed = true;
    }
}

static void
visit_order(struct mu_archive *archive, struct mu_guard_order *order)
{
    visit_magic(archive, ORDER_MAGIC);
    mu_archive_u64(archive, &order->number);
    mu_archive_bool(archive, &order->has_policy);
    mu_guard_visit_terms(archive, &order->terms);
    mu_archive_bool(archive, &order->is_wanted);
    mu_archive_bool(archive, &order->is_outage_default);
    mu_archive_bool(archive, &order->is_start_clean);
    order->action = mu_archive_enum(archive, order->action, MU_GUARD_CRASHDUMP + 1);
    mu_archive_bool(archive, &order->may_drop);
    order->work = mu_archive_enum(archive, order->work, MU_GUARD_WORK_SOME + 1);
    mu_archive_u64(archive, &order->lease_id);
    mu_guard_visit_count(archive, &order->revocations_count, MU_MEMBERS_COUNT_MAX);
    for (uint32_t i = 0; i < order->revocations_count; i++) {
        struct mu_guard_revocation *revocation = &order->revocations[i];

        mu_archive_u64(archive, &revocation->op_id);
        mu_archive_u32(archive, &revocation->target_id);
        mu_archive_i64(archive, &revocation->delay_ms);
        mu_archive_i64(archive, &revocation->least_ms);
        mu_archive_bool(archive, &revocation->is_off);
    }
    if (!archive->reader || archive->reader->size > 0) {
        mu_archive_bool(archive, &order->has_claim);
    }
}

static void
visit_report(struct mu_archive *archive, struct mu_guard_report *report)
{
    visit_magic(archive, REPORT_MAGIC);
    mu_archive_u64(archive, &report->order_number);
    report->state = mu_archive_enum(archive, report->state, MU_GUARD_ARMED + 1);
    mu_archive_bool(archive, &report->is_bound);
    mu_archive_bool(archive, &report->is_holding);
    mu_archive_u64(archive, &report->lease_id);
    mu_archive_bool(archive, &report->has_lapsed);
    mu_archive_i64(archive, &report->outage_ms);
    mu_archive_i64(archive, &report->wait_ms);
    mu_archive_text(archive, &report->problem);
    mu_archive_text(archive, &report->missing);
    mu_guard_visit_count(archive, &report->proofs_count, MU_MEMBERS_COUNT_MAX);
    for (uint32_t i = 0; i < report->proofs_count; i++) {
        struct mu_guard_proof *proof = &report->proofs[i];

        mu_archive_u64(archive, &proof->op_id);
        proof->verdict = mu_archive_enum(archive, proof->verdict, MU_GUARD_FAILED + 1);
        mu_archive_text(archive, &proof->reason);
    }
    mu_archive_text(archive, &report->watchdog);
    mu_archive_text(archive, &report->last_reset);
    mu_archive_text(archive, &report->last_test);
    if (archive->reader && archive->reader->size == 0) {
        report->timing = MU_GUARD_TIMING_EXACT;
        report->silent_links = "";
        return;
    }
    report->timing = mu_archive_enum(archive, report->timing, MU_GUARD_TIMING_LATE + 1);
    mu_archive_text(archive, &report->silent_links);
    if (!archive->reader || archive->reader->size > 0) {
        mu_archive_bool(archive, &report->has_lost_race);
    }
}

/* A visit assigns enumerators, so it needs a copy even to write. */
struct mu_span
mu_guard_encode_order(const struct mu_guard_order *order, struct mu_arena *arena)
{
    struct mu_guard_order *copy = mu_arena_copy(arena, order, sizeof(*order));
    struct mu_writer writer;

    mu_writer_init(&writer, arena);
    visit_order(&(struct mu_archive){.writer = &writer}, copy);
    return mu_writer_get(&writer);
}

struct mu_span
mu_guard_encode_report(const struct mu_guard_report *report, struct mu_arena *arena)
{
    struct mu_guard_report copy = *report;
    struct mu_writer writer;

    mu_writer_init(&writer, arena);
    visit_report(&(struct mu_archive){.writer = &writer}, &copy);
    return mu_writer_get(&writer);
}

bool
mu_guard_decode_order(struct mu_span bytes, struct mu_arena *arena,
                      struct mu_guard_order *ret_order)
{
    struct mu_reader reader;

    mu_reader_init(&reader, bytes);
    ret_order->has_claim = false;
    visit_order(&(struct mu_archive){.reader = &reader, .arena = arena}, ret_order);
    return !reader.has_failed;
}

bool
mu_guard_decode_report(struct mu_span bytes, struct mu_arena *arena,
                       struct mu_guard_report *ret_report)
{
    struct mu_reader reader;

    mu_reader_init(&reader, bytes);
    ret_report->has_lost_race = false;
    visit_report(&(struct mu_archive){.reader = &reader, .arena = arena}, ret_report);
    return !reader.has_failed;
}
