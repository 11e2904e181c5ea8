/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "guard/sbd_format.h"

#include <errno.h>
#include <string.h>

#include "base/digest.h"
#include "base/text.h"

static const char HEADER_MAGIC[] = "SBD_SBD_";
static const char HEARTBEAT_MAGIC[] = "MUSTERH1";
static const char PILL_MAGIC[] = "MUSTERP1";

enum { MAGIC_SIZE = 8, VERSION = 2, MINOR_VERSION = 1 };

/* Offsets in a sector. */
enum {
    HEADER_VERSION = 8,
    HEADER_SLOTS = 9,
    HEADER_SECTOR_SIZE = 12,
    HEADER_WATCHDOG = 16,
    HEADER_ALLOCATE = 20,
    HEADER_LOOP = 24,
    HEADER_MSGWAIT = 28,
    HEADER_MINOR_VERSION = 32,
    HEADER_UUID = 33,

    SLOT_TEXT = 1, /* The name or the sender, after one byte for "in use" or the command. */
    MAILBOX_MARK = SLOT_TEXT + MU_GUARD_NAME_SIZE,

    HEARTBEAT_OWNER = 8,
    HEARTBEAT_CLUSTER = 16,
    HEARTBEAT_SESSION = 24,
    HEARTBEAT_COUNTER = 32,
    HEARTBEAT_BINDING = 40,
    HEARTBEAT_SET = 48,
    HEARTBEAT_WAIT = 56,
    HEARTBEAT_NODE = 64,
    HEARTBEAT_CLAIM = 68, /* An older guard writes zero here. */
    HEARTBEAT_CHECKSUM = MU_SBD_RECORD_SIZE - 8,
};

static void
put32(unsigned char *at, uint32_t value)
{
    for (int i = 0; i < 4; i++) {
        at[i] = (unsigned char)(value >> (24 - 8 * i));
    }
}

static void
put64(unsigned char *at, uint64_t value)
{
    put32(at, (uint32_t)(value >> 32));
    put32(at + 4, (uint32_t)value);
}

static uint32_t
get32(const unsigned char *at)
{
    return (uint32_t)at[0] << 24 | (uint32_t)at[1] << 16 | (uint32_t)at[2] << 8 | at[3];
}

static uint64_t
get64(const unsigned char *at)
{
    return (uint64_t)get32(at) << 32 | get32(at + 4);
}

uint32_t
mu_sbd_slot_sector(uint32_t index, enum mu_sbd_part part)
{
    if (part == MU_SBD_HEARTBEAT) {
        return 1 + 2 * MU_SBD_SLOTS_MAX + index;
    }
    return 2 * index + (part == MU_SBD_NAME ? 1 : 2);
}

/* A guard can miss a pill by one period and then hang until its lease expires. */
static int64_t
msgwait_min_ms(int64_t outage_ms, enum mu_guard_timing timing)
{
    return MU_GUARD_PERIOD_MS +
           mu_guard_fencing_wait_ms(mu_guard_watchdog_firing_ms(outage_ms, timing));
}

struct mu_sbd_header
mu_sbd_make_header(uint32_t sector_size, int64_t outage_ms)
{
    uint32_t watchdog_s = (uint32_t)((outage_ms + 999) / 1000);
    int64_t least_ms = msgwait_min_ms(watchdog_s * INT64_C(1000), MU_GUARD_TIMING_UNTESTED);

    /* The other timeouts are sbd's defaults. */
    return (struct mu_sbd_header){.slots_count = MU_SBD_SLOTS_MAX,
                                  .sector_size = sector_size,
                                  .watchdog_s = watchdog_s,
                                  .allocate_s = 2,
                                  .loop_s = 1,
                                  .msgwait_s = (uint32_t)((least_ms + 999) / 1000)};
}

bool
mu_sbd_check_msgwait(const struct mu_sbd_header *header, int64_t outage_ms,
                     enum mu_guard_timing timing, struct mu_errbuf *err)
{
    int64_t least_ms = msgwait_min_ms(outage_ms, timing);

    if (header->msgwait_s * INT64_C(1000) >= least_ms) {
        return true;
    }
    mu_errbuf_set(err,
                  "its msgwait of %u s is less than the %.1f s that a poison pill can take "
                  "(%.1f s between two reads + %.1f s until a lease that survives an outage of "
                  "%g s has expired%s), so \"sbd message\" can return before the node is reset",
                  header->msgwait_s, (double)least_ms / 1000, MU_GUARD_PERIOD_MS / 1000.0,
                  (double)(least_ms - MU_GUARD_PERIOD_MS) / 1000, (double)outage_ms / 1000,
                  timing == MU_GUARD_TIMING_EXACT  ? ""
                  : timing == MU_GUARD_TIMING_LATE ? " with a late watchdog"
                                                   : " with an untested watchdog");
    return false;
}

void
mu_sbd_encode_header(const struct mu_sbd_header *header, unsigned char *sector)
{
    memset(sector, 0, MU_SBD_RECORD_SIZE);
    memcpy(sector, HEADER_MAGIC, MAGIC_SIZE);
    sector[HEADER_VERSION] = VERSION;
    sector[HEADER_SLOTS] = (unsigned char)header->slots_count;
    put32(sector + HEADER_SECTOR_SIZE, header->sector_size);
    put32(sector + HEADER_WATCHDOG, header->watchdog_s);
    put32(sector + HEADER_ALLOCATE, header->allocate_s);
    put32(sector + HEADER_LOOP, header->loop_s);
    put32(sector + HEADER_MSGWAIT, header->msgwait_s);
    sector[HEADER_MINOR_VERSION] = MINOR_VERSION;
    memcpy(sector + HEADER_UUID, header->uuid, sizeof(header->uuid));
}

int
mu_sbd_decode_header(const unsigned char *sector, struct mu_sbd_header *ret_header)
{
    if (memcmp(sector, HEADER_MAGIC, MAGIC_SIZE) != 0) {
        return -ENODATA;
    }
    /* Version 2.0 has no UUID, without which one disk could count twice. */
    if (sector[HEADER_VERSION] != VERSION || sector[HEADER_MINOR_VERSION] < MINOR_VERSION) {
        return -EPROTO;
    }
    *ret_header = (struct mu_sbd_header){.slots_count = sector[HEADER_SLOTS],
                                         .sector_size = get32(sector + HEADER_SECTOR_SIZE),
                                         .watchdog_s = get32(sector + HEADER_WATCHDOG),
                                         .allocate_s = get32(sector + HEADER_ALLOCATE),
                                         .loop_s = get32(sector + HEADER_LOOP),
                                         .msgwait_s = get32(sector + HEADER_MSGWAIT)};
    memcpy(ret_header->uuid, sector + HEADER_UUID, sizeof(ret_header->uuid));
    return 0;
}

/* Ties a heartbeat to the disk's UUID and to the slot's name. */
static uint64_t
owner_digest(const struct mu_sbd_header *header, const struct mu_sbd_slot *slot)
{
    struct mu_digest key = {get64(header->uuid), get64(header->uuid + 8)};

    return mu_digest_keyed(key, slot->name, strlen(slot->name)).low;
}

static void
heartbeat_encode(const struct mu_sbd_header *header, const struct mu_sbd_slot *slot,
                 unsigned char *sector)
{
    memcpy(sector, HEARTBEAT_MAGIC, MAGIC_SIZE);
    put64(sector + HEARTBEAT_OWNER, owner_digest(header, slot));
    put64(sector + HEARTBEAT_CLUSTER, slot->cluster);
    put64(sector + HEARTBEAT_SESSION, slot->heartbeat.session);
    put64(sector + HEARTBEAT_COUNTER, slot->heartbeat.counter);
    put64(sector + HEARTBEAT_BINDING, slot->heartbeat.binding.id);
    put64(sector + HEARTBEAT_SET, slot->heartbeat.binding.set_id);
    put64(sector + HEARTBEAT_WAIT, (uint64_t)slot->heartbeat.binding.wait_ms);
    put32(sector + HEARTBEAT_NODE, slot->heartbeat.node_id);
    sector[HEARTBEAT_CLAIM] = slot->heartbeat.has_claim;
    put64(sector + HEARTBEAT_CHECKSUM, mu_digest_of(sector, HEARTBEAT_CHECKSUM).low);
}

static enum mu_sbd_heartbeat_state
heartbeat_decode(const struct mu_sbd_header *header, const unsigned char *sector,
                 struct mu_sbd_slot *slot)
{
    if (memcmp(sector, HEARTBEAT_MAGIC, MAGIC_SIZE) != 0) {
        return MU_SBD_HEARTBEAT_NONE;
    }
    if (get64(sector + HEARTBEAT_CHECKSUM) != mu_digest_of(sector, HEARTBEAT_CHECKSUM).low ||
        get64(sector + HEARTBEAT_WAIT) > INT32_MAX) {
        return MU_SBD_HEARTBEAT_TORN;
    }
    if (get64(sector + HEARTBEAT_OWNER) != owner_digest(header, slot)) {
        return MU_SBD_HEARTBEAT_NONE;
    }
    slot->cluster = get64(sector + HEARTBEAT_CLUSTER);
    slot->heartbeat = (struct mu_guard_heartbeat){
        .node_id = get32(sector + HEARTBEAT_NODE),
        .session = get64(sector + HEARTBEAT_SESSION),
        .counter = get64(sector + HEARTBEAT_COUNTER),
        .has_claim = sector[HEARTBEAT_CLAIM] == 1,
        .binding = {get64(sector + HEARTBEAT_BINDING), get64(sector + HEARTBEAT_SET),
                    (int64_t)get64(sector + HEARTBEAT_WAIT)}};
    return MU_SBD_HEARTBEAT_VALID;
}

static void
text_encode(const char *text, unsigned char *sector)
{
    (void)mu_text_format((char *)sector + SLOT_TEXT, MU_GUARD_NAME_SIZE, "%s", text);
}

static void
text_decode(const unsigned char *sector, char text[MU_GUARD_NAME_SIZE])
{
    memcpy(text, sector + SLOT_TEXT, MU_GUARD_NAME_SIZE - 1);
    text[MU_GUARD_NAME_SIZE - 1] = '\0';
}

void
mu_sbd_encode_slot(const struct mu_sbd_header *header, const struct mu_sbd_slot *slot,
                   enum mu_sbd_part part, unsigned char *sector)
{
    memset(sector, 0, MU_SBD_RECORD_SIZE);
    if (part == MU_SBD_NAME && slot->name[0] != '\0') {
        sector[0] = 1;
        text_encode(slot->name, sector);
    } else if (part == MU_SBD_MAILBOX && slot->pill != MU_GUARD_PILL_NONE) {
        sector[0] = (unsigned char)slot->pill;
        text_encode(slot->sender, sector);
        if (slot->is_from_guard) {
            memcpy(sector + MAILBOX_MARK, PILL_MAGIC, MAGIC_SIZE);
        }
    } else if (part == MU_SBD_HEARTBEAT && slot->heartbeat_state == MU_SBD_HEARTBEAT_VALID) {
        heartbeat_encode(header, slot, sector);
    }
}

bool
mu_sbd_decode_slot(const struct mu_sbd_header *header, const unsigned char *sector,
                   enum mu_sbd_part part, struct mu_sbd_slot *slot)
{
    if (part == MU_SBD_NAME) {
        text_decode(sector, slot->name);
        return sector[0] != 0;
    }
    if (part == MU_SBD_MAILBOX) {
        slot->pill = sector[0] <= MU_GUARD_PILL_CRASHDUMP ? (enum mu_guard_pill)sector[0]
                                                          : MU_GUARD_PILL_TEST;
        text_decode(sector, slot->sender);
        slot->is_from_guard = memcmp(sector + MAILBOX_MARK, PILL_MAGIC, MAGIC_SIZE) == 0;
        return slot->pill != MU_GUARD_PILL_NONE;
    }
    slot->heartbeat_state = heartbeat_decode(header, sector, slot);
    return slot->heartbeat_state != MU_SBD_HEARTBEAT_NONE;
}

const char *
mu_sbd_pill_name(enum mu_guard_pill pill)
{
    static const char *const names[] = {"clear", "test", "reset", "off", "exit", "crashdump"};

    return names[pill];
}

void
mu_sbd_format_uuid(const struct mu_sbd_header *header, char text[MU_SBD_UUID_TEXT_SIZE])
{
    const uint8_t *uuid = header->uuid;

    (void)mu_text_format(text, MU_SBD_UUID_TEXT_SIZE, "%08x-%04x-%04x-%04x-%04x%08x", get32(uuid),
                         get32(uuid + 4) >> 16, get32(uuid + 4) & 0xffff, get32(uuid + 8) >> 16,
                         get32(uuid + 8) & 0xffff, get32(uuid + 12));
}
