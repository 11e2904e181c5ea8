/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "guard/terms.h"

#include <string.h>

#include "base/text.h"
#include "guard/guard_private.h"

/* A renewal is this old at most when its grant arrives and the watchdog is fed. */
static const int64_t RENEWAL_MS = 500;
/* A late keepalive, and the time that a reset takes. */
static const int64_t MARGIN_MS = MU_GUARD_LATE_MS + 50;

struct mu_digest
mu_guard_derive_key(struct mu_span authkey)
{
    static const char label[] = "muster-guard key 1";

    return mu_digest_keyed(mu_digest_of(authkey.data, authkey.size), label, sizeof(label) - 1);
}

int64_t
mu_guard_default_outage_ms(int64_t detection_ms)
{
    return detection_ms <= 1000 ? 1000 : (detection_ms + 999) / 1000 * 1000;
}

int64_t
mu_guard_lease_ms(int64_t outage_ms)
{
    return outage_ms + RENEWAL_MS;
}

/* The eighth covers a software watchdog whose clock NTP slews, by 10 % at most. */
int64_t
mu_guard_fencing_wait_ms(int64_t outage_ms)
{
    int64_t lease_ms = mu_guard_lease_ms(outage_ms);

    return lease_ms + (lease_ms + 7) / 8 + MARGIN_MS;
}

/* A two-stage timer, such as the iTCO of QEMU's q35, resets at its second expiry. The extra
 * second is for timers that count in coarse ticks. */
int64_t
mu_guard_watchdog_firing_ms(int64_t timeout_ms, enum mu_guard_timing timing)
{
    return timing == MU_GUARD_TIMING_EXACT ? timeout_ms : 2 * timeout_ms + 1000;
}

int
mu_guard_find_voter(const struct mu_guard_terms *terms, uint32_t id)
{
    for (uint32_t i = 0; i < terms->voters_count; i++) {
        if (terms->voters[i].id == id) {
            return (int)i;
        }
    }
    return -1;
}

/* Returns the weight of the marked voters, less that of the others. */
static int64_t
vote_margin(const struct mu_guard_terms *terms, const bool *marks)
{
    int64_t lead = 0;

    for (uint32_t i = 0; i < terms->voters_count; i++) {
        lead += marks[i] ? (int64_t)terms->voters[i].weight : -(int64_t)terms->voters[i].weight;
    }
    return lead;
}

bool
mu_guard_is_majority(const struct mu_guard_terms *terms, const bool *marks)
{
    return vote_margin(terms, marks) > 0;
}

bool
mu_guard_blocks_majority(const struct mu_guard_terms *terms, const bool *marks)
{
    return terms->voters_count > 0 && vote_margin(terms, marks) >= 0;
}

uint32_t
mu_guard_disks_needed_to_grant_lease(const struct mu_guard_terms *terms)
{
    return (terms->disks_count + 1) / 2;
}

uint32_t
mu_guard_disks_needed_to_prove_expiry(const struct mu_guard_terms *terms)
{
    return terms->disks_count == 0
               ? 0
               : terms->disks_count - mu_guard_disks_needed_to_grant_lease(terms) + 1;
}

bool
mu_guard_has_third_voter(const struct mu_guard_terms *terms)
{
    return terms->voters_count >= 3 || (terms->voters_count == 2 && terms->disks_count > 0 &&
                                        mu_guard_find_voter(terms, MU_GUARD_WITNESS_ID) < 0);
}

uint64_t
mu_guard_voter_set_digest(const struct mu_guard_terms *terms)
{
    unsigned char bytes[8];
    struct mu_digest digest = {terms->disks_count, 0};

    for (uint32_t i = 0; i < terms->voters_count; i++) {
        uint64_t voter = (uint64_t)terms->voters[i].id << 32 | terms->voters[i].weight;

        for (unsigned k = 0; k < sizeof(bytes); k++) {
            bytes[k] = (unsigned char)(voter >> (8 * k));
        }
        digest = mu_digest_keyed(digest, bytes, sizeof(bytes));
    }
    return digest.low | 1;
}

bool
mu_guard_addresses_equal(const struct mu_guard_voter *a, const struct mu_guard_voter *b)
{
    if (a->addresses_count != b->addresses_count) {
        return false;
    }
    for (uint32_t i = 0; i < a->addresses_count; i++) {
        if (a->addresses[i].port != b->addresses[i].port ||
            memcmp(a->addresses[i].ip, b->addresses[i].ip, sizeof(a->addresses[i].ip)) != 0) {
            return false;
        }
    }
    return true;
}

static bool
voters_equal(const struct mu_guard_voter *a, const struct mu_guard_voter *b)
{
    return a->id == b->id && a->weight == b->weight && strcmp(a->name, b->name) == 0 &&
           mu_guard_addresses_equal(a, b);
}

bool
mu_guard_terms_equal(const struct mu_guard_terms *a, const struct mu_guard_terms *b)
{
    bool is_equal = a->self_id == b->self_id && a->cluster == b->cluster &&
                    mu_digest_is_equal(a->key, b->key) && a->voters_count == b->voters_count &&
                    a->disks_count == b->disks_count && a->outage_ms == b->outage_ms;

    for (uint32_t i = 0; is_equal && i < a->voters_count; i++) {
        is_equal = voters_equal(&a->voters[i], &b->voters[i]);
    }
    for (uint32_t i = 0; is_equal && i < a->disks_count; i++) {
        is_equal = strcmp(a->disks[i], b->disks[i]) == 0;
    }
    return is_equal;
}

void
mu_guard_visit_count(struct mu_archive *archive, uint32_t *count, uint32_t count_max)
{
    mu_archive_u32(archive, count);
    if (archive->reader && *count > count_max) {
        archive->reader->has_failed = true;
        *count = 0;
    }
}

static void
visit_string(struct mu_archive *archive, char *buffer, size_t size)
{
    const char *text = buffer;

    mu_archive_text(archive, &text);
    if (archive->reader && !mu_text_format(buffer, size, "%s", text)) {
        archive->reader->has_failed = true;
    }
}

static void
visit_address(struct mu_archive *archive, struct mu_guard_address *address)
{
    uint32_t port = address->port;

    for (size_t i = 0; i < sizeof(address->ip); i++) {
        if (archive->reader) {
            address->ip[i] = mu_reader_u8(archive->reader);
        } else {
            mu_writer_u8(archive->writer, address->ip[i]);
        }
    }
    mu_archive_u32(archive, &port);
    if (archive->reader) {
        address->port = (uint16_t)port;
    }
}

void
mu_guard_visit_terms(struct mu_archive *archive, struct mu_guard_terms *terms)
{
    mu_archive_u32(archive, &terms->self_id);
    mu_archive_u64(archive, &terms->cluster);
    mu_archive_u64(archive, &terms->key.high);
    mu_archive_u64(archive, &terms->key.low);
    mu_archive_i64(archive, &terms->outage_ms);
    mu_guard_visit_count(archive, &terms->voters_count, MU_GUARD_VOTERS_MAX);
    for (uint32_t i = 0; i < terms->voters_count; i++) {
        struct mu_guard_voter *voter = &terms->voters[i];

        mu_archive_u32(archive, &voter->id);
        mu_archive_u32(archive, &voter->weight);
        visit_string(archive, voter->name, sizeof(voter->name));
        mu_guard_visit_count(archive, &voter->addresses_count, MU_GUARD_LINKS_MAX);
        for (uint32_t k = 0; k < voter->addresses_count; k++) {
            visit_address(archive, &voter->addresses[k]);
        }
    }
    mu_guard_visit_count(archive, &terms->disks_count, MU_GUARD_DISKS_MAX);
    for (uint32_t i = 0; i < terms->disks_count; i++) {
        visit_string(archive, terms->disks[i], sizeof(terms->disks[i]));
    }
    if (archive->reader && terms->voters_count > 0 &&
        (mu_guard_find_voter(terms, terms->self_id) < 0 || terms->outage_ms <= 0 ||
         terms->outage_ms > MU_GUARD_OUTAGE_MS_MAX)) {
        archive->reader->has_failed = true;
    }
}

void
mu_guard_copy_terms(struct mu_guard_terms *to, const struct mu_guard_terms *from)
{
    to->self_id = from->self_id;
    to->cluster = from->cluster;
    to->key = from->key;
    to->voters_count = from->voters_count;
    memcpy(to->voters, from->voters, from->voters_count * sizeof(*from->voters));
    to->disks_count = from->disks_count;
    memcpy(to->disks, from->disks, sizeof(to->disks));
    to->outage_ms = from->outage_ms;
}
