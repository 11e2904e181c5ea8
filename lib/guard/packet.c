/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "guard/packet.h"

enum { MAGIC = 0x3150474d, CODE_SIZE = 16 };

uint64_t
mu_guard_key_id(struct mu_digest key)
{
    return mu_digest_keyed(key, "key id", 6).low;
}

void
mu_guard_visit_binding(struct mu_archive *archive, struct mu_guard_binding *binding)
{
    mu_archive_u64(archive, &binding->id);
    mu_archive_u64(archive, &binding->set_id);
    mu_archive_i64(archive, &binding->wait_ms);
}

static void
visit_renew(struct mu_archive *archive, struct mu_guard_packet *packet)
{
    mu_guard_visit_binding(archive, &packet->binding);
    mu_archive_u64(archive, &packet->set_id);
    mu_archive_bool(archive, &packet->may_leave);
    for (uint32_t i = 0; i < packet->entries_count; i++) {
        struct mu_guard_entry *entry = &packet->entries[i];

        mu_archive_u32(archive, &entry->target_id);
        entry->ask = mu_archive_enum(archive, entry->ask, MU_GUARD_ASK_PROVEN + 1);
    }
}

static void
visit_reply(struct mu_archive *archive, struct mu_guard_packet *packet)
{
    packet->grant = mu_archive_enum(archive, packet->grant, MU_GUARD_FENCED + 1);
    mu_archive_u32(archive, &packet->blocker_id);
    mu_archive_bool(archive, &packet->is_recorded);
    mu_archive_bool(archive, &packet->is_leaving);
    for (uint32_t i = 0; i < packet->entries_count; i++) {
        struct mu_guard_entry *entry = &packet->entries[i];

        mu_archive_u32(archive, &entry->target_id);
        entry->answer = mu_archive_enum(archive, entry->answer, MU_GUARD_EXPIRED + 1);
        mu_archive_u64(archive, &entry->binding_id);
    }
}

static bool
visit_packet(struct mu_archive *archive, struct mu_guard_packet *packet)
{
    uint32_t magic = MAGIC;

    mu_archive_u32(archive, &magic);
    packet->type = mu_archive_enum(archive, packet->type, MU_GUARD_WRONG_KEY + 1);
    mu_archive_u64(archive, &packet->key_id);
    mu_archive_u32(archive, &packet->holder_id);
    mu_archive_u32(archive, &packet->voter_id);
    mu_archive_u64(archive, &packet->session);
    mu_archive_i64(archive, &packet->stamp_ms);
    mu_archive_u64(archive, &packet->lease_id);
    mu_archive_u64(archive, &packet->challenge);
    mu_guard_visit_count(archive, &packet->entries_count, MU_GUARD_ENTRIES_MAX);
    if (packet->type == MU_GUARD_RENEW) {
        visit_renew(archive, packet);
    } else if (packet->type == MU_GUARD_REPLY) {
        visit_reply(archive, packet);
    }
    if (packet->type != MU_GUARD_WRONG_KEY &&
        (!archive->reader || archive->reader->size > CODE_SIZE)) {
        mu_archive_bool(archive, &packet->has_claim);
    }
    return magic == MAGIC;
}

void
mu_guard_sign(struct mu_writer *writer, struct mu_digest key)
{
    struct mu_digest code = mu_digest_keyed(key, writer->data, writer->size);

    mu_writer_u64(writer, code.high);
    mu_writer_u64(writer, code.low);
}

struct mu_span
mu_guard_encode_packet(struct mu_guard_packet *packet, struct mu_digest key, struct mu_arena *arena)
{
    bool is_signed = packet->type != MU_GUARD_WRONG_KEY;
    struct mu_writer writer;

    if (is_signed) {
        packet->key_id = mu_guard_key_id(key);
    }
    mu_writer_init(&writer, arena);
    (void)visit_packet(&(struct mu_archive){.writer = &writer}, packet);
    if (is_signed) {
        mu_guard_sign(&writer, key);
    }
    return mu_writer_get(&writer);
}

bool
mu_guard_decode_packet(struct mu_span bytes, struct mu_guard_packet *ret_packet)
{
    struct mu_reader reader;

    *ret_packet = (struct mu_guard_packet){0};
    mu_reader_init(&reader, bytes);
    return visit_packet(&(struct mu_archive){.reader = &reader}, ret_packet) &&
           !reader.has_failed &&
           (ret_packet->type == MU_GUARD_WRONG_KEY || reader.size >= CODE_SIZE);
}

bool
mu_guard_is_authentic(struct mu_span bytes, struct mu_digest key)
{
    const unsigned char *data = bytes.data;
    struct mu_reader reader;
    struct mu_digest code;
    uint64_t difference;

    if (bytes.size < CODE_SIZE) {
        return false;
    }
    code = mu_digest_keyed(key, data, bytes.size - CODE_SIZE);
    mu_reader_init(&reader, (struct mu_span){data + bytes.size - CODE_SIZE, CODE_SIZE});
    /* The time taken must not reveal which half was wrong. */
    difference = code.high ^ mu_reader_u64(&reader);
    difference |= code.low ^ mu_reader_u64(&reader);
    return difference == 0;
}
