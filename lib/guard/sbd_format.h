/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_GUARD_SBD_FORMAT_H
#define MU_GUARD_SBD_FORMAT_H

/* SBD format: encodes and decodes the sectors of a shared disk.
 *
 * Sector 0 is the header, and each slot has a sector for its name and one for its mailbox;
 * these 511 sectors are version 2.1 of sbd's format. Behind them each slot has a sector for
 * its heartbeat, which sbd never reads or erases. Numbers are big-endian. Only the first
 * MU_SBD_RECORD_SIZE bytes of a sector are used, and every function takes that many.
 *
 * Invariant: a heartbeat counts only if it is complete, and was written for the present
 * UUID of the disk and the present name of its slot. */

#include <stdbool.h>
#include <stdint.h>

#include "base/attr.h"
#include "base/errbuf.h"
#include "guard/disk_io.h"

enum {
    MU_SBD_RECORD_SIZE = 512,
    MU_SBD_SLOTS_MAX = 255,
    MU_SBD_SECTORS_COUNT = 1 + 3 * MU_SBD_SLOTS_MAX,
    MU_SBD_UUID_TEXT_SIZE = 37,
};

struct mu_sbd_header {
    uint32_t slots_count;
    uint32_t sector_size;
    uint32_t watchdog_s;
    uint32_t allocate_s;
    uint32_t loop_s;
    uint32_t msgwait_s;
    uint8_t uuid[16];
};

enum mu_sbd_heartbeat_state {
    MU_SBD_HEARTBEAT_NONE,
    MU_SBD_HEARTBEAT_TORN,
    MU_SBD_HEARTBEAT_VALID,
};

/* The three sectors of a slot. */
struct mu_sbd_slot {
    uint32_t index;
    char name[MU_GUARD_NAME_SIZE];
    enum mu_guard_pill pill; /* An unknown command is a test: sbd also logs and clears it. */
    char sender[MU_GUARD_NAME_SIZE];
    bool is_from_guard; /* A mark behind the sender, which "sbd message" erases. */
    enum mu_sbd_heartbeat_state heartbeat_state;
    uint64_t cluster;
    struct mu_guard_heartbeat heartbeat;
};

enum mu_sbd_part { MU_SBD_NAME, MU_SBD_MAILBOX, MU_SBD_HEARTBEAT };

/* Returns the number of the sector with that part of slot 'index'. */
uint32_t mu_sbd_slot_sector(uint32_t index, enum mu_sbd_part part);

/* Returns a header without a UUID whose timeouts fit a lease that survives 'outage_ms', even
 * with a late watchdog. */
struct mu_sbd_header mu_sbd_make_header(uint32_t sector_size, int64_t outage_ms);

/* Returns whether the header's msgwait covers the reset of a node whose lease survives
 * 'outage_ms'. If not, 'err' has the arithmetic. */
bool mu_sbd_check_msgwait(const struct mu_sbd_header *header, int64_t outage_ms,
                          enum mu_guard_timing timing, struct mu_errbuf *err);

void mu_sbd_encode_header(const struct mu_sbd_header *header, unsigned char *sector);

/* Returns 0, -ENODATA without sbd's signature, or -EPROTO for another version. */
MU_NODISCARD int mu_sbd_decode_header(const unsigned char *sector,
                                      struct mu_sbd_header *ret_header);

/* A slot without a name, a pill or a valid heartbeat gives an empty sector for that part. */
void mu_sbd_encode_slot(const struct mu_sbd_header *header, const struct mu_sbd_slot *slot,
                        enum mu_sbd_part part, unsigned char *sector);

/* Sets that part of 'slot'; the name must come first. Returns false if the part is empty. */
bool mu_sbd_decode_slot(const struct mu_sbd_header *header, const unsigned char *sector,
                        enum mu_sbd_part part, struct mu_sbd_slot *slot);

/* Returns the name that sbd has for 'pill'. */
const char *mu_sbd_pill_name(enum mu_guard_pill pill);

void mu_sbd_format_uuid(const struct mu_sbd_header *header, char text[MU_SBD_UUID_TEXT_SIZE]);

#endif /* MU_GUARD_SBD_FORMAT_H */
