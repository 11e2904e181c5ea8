/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_GUARD_GUARD_PRIVATE_H
#define MU_GUARD_GUARD_PRIVATE_H

/* The parts of a guard, for the files of lib/guard only. Each part names the file that owns
 * it. Times are milliseconds on the clock of the events, and 0 means never. */

#include "base/vec.h"
#include "guard/guard.h"
#include "guard/packet.h"

enum {
    /* A voter or disk that has not answered for so long counts as missing. */
    MU_GUARD_FRESH_MS = 1000,
    /* A node that returns from an outage has so long to rejoin before it is blocked. */
    MU_GUARD_REJOIN_MS = 3000,
    /* An address is reported when its voter has answered only at others for so long. */
    MU_GUARD_SILENT_MS = 5000,
    MU_GUARD_PEERS_MAX = 2 * MU_MEMBERS_COUNT_MAX,
};

/* What musterd has asked for (guard.c). */
struct mu_guard_policy {
    bool is_connected;
    uint64_t order_number;
    bool is_wanted;
    bool is_outage_default;
    bool is_start_clean;
    enum mu_guard_action action;
    bool may_drop;
    bool has_claim;
    enum mu_guard_work work;
    uint64_t lease_id;
    struct mu_guard_terms terms;
};

/* The keys that this guard accepts, besides that of its binding (keys.c). */
struct mu_guard_keys {
    bool has_present; /* It is kept when self-fencing is switched off. */
    bool has_former;
    struct mu_digest present;
    struct mu_digest former;
};

/* What this voter knows of a holder (voter.c). */
struct mu_guard_peer {
    uint32_t id;
    struct mu_guard_binding binding;
    uint64_t version; /* The version of the first record that has 'binding'. */
    uint64_t session;
    uint64_t challenge; /* What the next session must echo. */
    int64_t stamp_ms;   /* Of its newest RENEW, on its own clock. */
    int64_t last_received_ms;
    int64_t back_ms;    /* When it last ended a silence. */
    int64_t expiry_ms;  /* When the last grant has run out. */
    int64_t blocked_ms; /* Until when it gets no grant. */
    uint32_t blocker_id;
    uint64_t lease_id;         /* The newest that it has named. */
    uint64_t expired_lease_id; /* The same when this voter last answered EXPIRED. */
    uint64_t fenced_lease_id;
    bool may_leave;
    bool has_present_key; /* It has used that key since the key has changed. */
};

struct mu_guard_peers {
    uint64_t challenges_count;
    uint32_t claimant_id; /* The holder that has last claimed the takeover, and when. */
    int64_t claimed_ms;
    uint32_t count;
    struct mu_guard_peer items[MU_GUARD_PEERS_MAX];
};

/* What the holder knows of a voter (holder.c). Each time is the stamp of a RENEW. */
struct mu_guard_link {
    uint64_t challenge;
    int64_t replied_ms;
    int64_t granted_ms;
    int64_t recorded_ms;
    int64_t wrong_key_ms;
    int64_t silent_ms[MU_GUARD_LINKS_MAX]; /* A duration for each address of the voter. */
    enum mu_guard_grant grant;             /* Of the newest reply. */
    uint32_t blocker_id;
    bool is_leaving;
};

struct mu_guard_holder {
    int64_t stamp_ms; /* Of the newest round of renewals. */
    int64_t due_ms;   /* An extra round is due then. */
    int64_t hurry_ms; /* Until then rounds are frequent. */
    int64_t yield_ms; /* Until then the claim of another node counts. */
    bool is_in_danger;
    uint64_t danger_id;                              /* A digest of the last DANGER text. */
    struct mu_guard_link links[MU_GUARD_VOTERS_MAX]; /* Indexed like the voters. */
};

enum mu_guard_phase {
    MU_GUARD_FREE,
    MU_GUARD_BINDING, /* The record is being stored; nothing is announced yet. */
    MU_GUARD_BOUND,
    MU_GUARD_RELEASING, /* Still bound, until enough voters or disks know of the release. */
};

/* The terms in force (arming.c). */
struct mu_guard_arming {
    enum mu_guard_phase phase;
    struct mu_guard_binding binding;
    int64_t asked_ms;            /* The outage that was asked for when the node bound itself. */
    int64_t outage_ms;           /* The same, or the watchdog's timeout if that is longer. */
    int64_t announced_ms;        /* Renewals from then on carry the present announcement. */
    uint64_t version;            /* BINDING: the version of the record with the binding. */
    bool is_suspended;           /* By a poison pill "exit". */
    struct mu_guard_terms terms; /* While FREE, those of the policy. */
};

enum mu_guard_device_state {
    MU_GUARD_CLOSED,
    MU_GUARD_OPENING,
    MU_GUARD_OPEN,
    MU_GUARD_BROKEN,
};

enum mu_guard_test {
    MU_GUARD_NO_TEST,
    MU_GUARD_TEST_WANTED,
    MU_GUARD_TESTING,
};

/* The watchdog (watchdog.c). */
struct mu_guard_device {
    enum mu_guard_device_state state;
    int64_t asked_ms;
    int64_t timeout_ms;
    enum mu_guard_timing timing;
    bool is_unkept;
    bool is_running;
    bool is_feeding; /* The answer to a FEED is awaited. */
    int64_t fed_ms;
    int64_t fed_deadline_ms; /* Of the lease at that time. */
    int64_t late_fed_ms;     /* When a late keepalive returned that no lease covers yet. */
    int64_t retry_ms;        /* BROKEN: when it is opened again. */
    enum mu_guard_test test;
    char fault[MU_GUARD_TEXT_SIZE];
};

/* The record on disk (record.c). Each change has the next version. */
struct mu_guard_store {
    uint64_t version;
    uint64_t writing; /* 0: no STORE is in progress. */
    uint64_t stored;
    int64_t retry_ms;
    char fault[MU_GUARD_TEXT_SIZE]; /* Empty if the newest STORE has succeeded. */
};

/* A node's heartbeat on a disk. */
struct mu_guard_beat {
    struct mu_guard_disk_row row;
    int64_t changed_ms; /* When the first read that showed it had finished; 0: it has none. */
};

/* A shared disk (disks.c). */
struct mu_guard_disk {
    uint64_t number;      /* The number of the request in progress; 0: none. */
    int64_t submitted_ms; /* Of that request. */
    bool is_beating;      /* That request writes a heartbeat. */
    bool is_clearing;     /* That request clears the mailbox. */
    int64_t read_ms;      /* When the newest good request was submitted. */
    int64_t granted_ms;   /* The same for one that has written a heartbeat. */
    bool is_known;        /* It has been read since the boot, so a user's pill is new. */
    uint8_t uuid[16];
    int64_t watchdog_ms;
    enum mu_guard_pill pill;
    int64_t pill_ms;       /* Since when it is known. */
    bool is_pill_stale;    /* It has been dealt with, and can be cleared. */
    bool is_start_refused; /* It was found at boot, and a user has to clear it. */
    char fault[MU_GUARD_TEXT_SIZE];
    struct mu_guard_beat beats[MU_GUARD_VOTERS_MAX]; /* Indexed like the voters. */
};

struct mu_guard_vote {
    enum mu_guard_answer answer;
    uint64_t binding_id;
    int64_t stamp_ms;
};

/* A revocation (revoker.c). */
struct mu_guard_op {
    struct mu_guard_revocation request;
    enum mu_guard_verdict verdict;
    bool is_ordered; /* It is in musterd's newest order. */
    bool may_block;
    int64_t start_ms;
    int64_t hopeful_ms;  /* When it could last block. */
    int64_t expired_ms;  /* When the voters had proven their part; the disks must confirm. */
    uint64_t binding_id; /* For which they had. */
    int64_t ended_ms;
    char reason[MU_GUARD_TEXT_SIZE];
    struct mu_guard_vote votes[MU_GUARD_VOTERS_MAX]; /* Indexed like the voters. */
};

struct mu_guard {
    struct mu_arena scratch; /* One step. */
    MU_VEC(struct mu_guard_effect) effects;
    int64_t now_ms;
    int64_t started_ms;
    uint64_t session;
    bool is_witness;
    bool has_ended;
    int64_t leave_ms;   /* When it exits at the latest; 0: it is not leaving. */
    uint64_t report_id; /* A digest of the newest report. */

    struct mu_guard_memory memory; /* The deadline is INT64_MAX unless the node is bound. */
    struct mu_guard_memory remembered;
    struct mu_guard_keys keys;
    struct mu_guard_store store;
    struct mu_guard_device device;
    struct mu_guard_holder holder;
    uint64_t disk_requests_count;
    bool was_start_refused; /* In the record; a restart must not make an old pill a new one. */
    uint32_t ops_count;

    /* These are large, and mostly unused. */
    struct mu_guard_policy policy;
    struct mu_guard_arming arming;
    struct mu_guard_peers peers;
    struct mu_guard_disk disks[MU_GUARD_DISKS_MAX];
    struct mu_guard_op ops[MU_GUARD_ENTRIES_MAX];
};

static inline bool
mu_guard_is_armed(const struct mu_guard *guard)
{
    return guard->arming.phase == MU_GUARD_BOUND || guard->arming.phase == MU_GUARD_RELEASING;
}

/* Returns whether the watchdog has to run. */
static inline bool
mu_guard_needs_watchdog(const struct mu_guard *guard)
{
    return mu_guard_is_armed(guard) && guard->memory.is_holding;
}

static inline bool
mu_guard_has_lease(const struct mu_guard *guard)
{
    return guard->memory.deadline_ms > guard->now_ms;
}

static inline bool
mu_guard_is_timestamp_fresh(const struct mu_guard *guard, int64_t at_ms)
{
    return at_ms > 0 && guard->now_ms - at_ms <= MU_GUARD_FRESH_MS;
}

/* guard.c. Adding an effect first adds a REMEMBER if the memory has changed. */
struct mu_guard_effect *mu_guard_add_effect(struct mu_guard *guard, enum mu_guard_effect_type type);
MU_PRINTF(3, 4)
void mu_guard_trace(struct mu_guard *guard, enum mu_trace_level level, const char *format, ...);
void mu_guard_reset_node(struct mu_guard *guard, enum mu_guard_action action, const char *cause);

/* record.c */
void mu_guard_record_load(struct mu_guard *guard, struct mu_span record);
/* Returns the version that will have the change. */
uint64_t mu_guard_record_mark_dirty(struct mu_guard *guard);
void mu_guard_record_write_done(struct mu_guard *guard, const char *fault);
void mu_guard_record_write_if_dirty(struct mu_guard *guard);

/* keys.c */
void mu_guard_keys_change(struct mu_guard *guard, struct mu_digest key);
/* Returns null if this guard does not accept the key. */
const struct mu_digest *mu_guard_keys_find(const struct mu_guard *guard, uint64_t key_id);
/* Discards the former key if no node needs it any more. */
void mu_guard_keys_retire_previous(struct mu_guard *guard);
/* Returns a second key with which this holder addresses 'voter_id', or null. */
const struct mu_digest *mu_guard_keys_get_alternate(const struct mu_guard *guard,
                                                    uint32_t voter_id);

/* voter.c */
struct mu_guard_peer *mu_guard_voter_find_peer(struct mu_guard *guard, uint32_t id);
struct mu_guard_peer *mu_guard_voter_add_peer(struct mu_guard *guard, uint32_t id);
/* Returns false if 'renew' gets no answer. */
bool mu_guard_voter_handle_renewal(struct mu_guard *guard, const struct mu_guard_packet *renew,
                                   struct mu_guard_packet *ret_reply);
/* Answers 'entry' of the node 'asker_id', whose voters are 'set_id', in place. */
void mu_guard_voter_answer_revocation(struct mu_guard *guard, uint32_t asker_id, uint64_t set_id,
                                      struct mu_guard_entry *entry);
void mu_guard_voter_clear_bindings(struct mu_guard *guard);
/* Discards the bindings of nodes that the policy does not name; another machine can get the id. */
void mu_guard_voter_clear_nonvoter_bindings(struct mu_guard *guard);
/* Returns whether a holder might still depend on this voter. */
bool mu_guard_voter_is_needed(const struct mu_guard *guard);

/* holder.c */
void mu_guard_holder_handle_reply(struct mu_guard *guard, const struct mu_guard_packet *reply,
                                  const struct mu_guard_address *from);
/* Records that another node claimed the takeover at 'at_ms'. */
void mu_guard_holder_note_claim(struct mu_guard *guard, int64_t at_ms);
/* Acts on a deadline that has passed. Comes before anything that could extend it. */
void mu_guard_holder_check_expiry(struct mu_guard *guard);
/* Returns when that check ends the current lease. */
int64_t mu_guard_holder_expiry_ms(const struct mu_guard *guard);
void mu_guard_holder_extend_lease(struct mu_guard *guard);
void mu_guard_holder_track_workload(struct mu_guard *guard);
/* Sends the next round if it is due. */
void mu_guard_holder_renew_if_due(struct mu_guard *guard);
/* Asks for a round now, and for frequent ones for a moment. */
void mu_guard_holder_renew_now(struct mu_guard *guard);
int64_t mu_guard_holder_next_renewal_ms(const struct mu_guard *guard);
/* Returns the newest stamp that a majority of the voters has granted, or 0. */
int64_t mu_guard_holder_voter_grant_ms(const struct mu_guard *guard);
/* Returns the same for the voters or the disks, whichever is newer. */
int64_t mu_guard_holder_last_grant_ms(const struct mu_guard *guard);
/* Returns whether the lease would be renewed without leaving voters and without 'absent_id'. */
bool mu_guard_holder_can_renew(const struct mu_guard *guard, uint32_t absent_id);

/* arming.c */
void mu_guard_arming_advance_phase(struct mu_guard *guard);
/* Returns what this node announces to its voters and disks. */
struct mu_guard_binding mu_guard_arming_get_binding(const struct mu_guard *guard);
/* Returns the outage that the node is to survive. */
int64_t mu_guard_arming_wanted_outage_ms(const struct mu_guard *guard);
/* Returns whether the node is to be bound, as far as the policy goes. */
bool mu_guard_arming_is_wanted(const struct mu_guard *guard);
/* Returns when the witness or the disks of a two-node cluster last granted; else now. */
int64_t mu_guard_arming_third_voter_grant_ms(const struct mu_guard *guard);

/* watchdog.c */
void mu_guard_watchdog_boot(struct mu_guard *guard);
void mu_guard_watchdog_handle_opened(struct mu_guard *guard,
                                     const struct mu_guard_watchdog *answer);
void mu_guard_watchdog_handle_fed(struct mu_guard *guard);
/* Resets the node if no lease has come to cover a late keepalive. */
void mu_guard_watchdog_check_late_feed(struct mu_guard *guard);
void mu_guard_watchdog_test(struct mu_guard *guard);
void mu_guard_watchdog_update_device(struct mu_guard *guard);
void mu_guard_watchdog_close_on_exit(struct mu_guard *guard);
/* Returns whether a keepalive now would let the watchdog fire by 'deadline_ms'. */
bool mu_guard_watchdog_fires_by(const struct mu_guard *guard, int64_t deadline_ms);
int64_t mu_guard_watchdog_due_ms(const struct mu_guard *guard);

/* disks.c */
void mu_guard_disks_reset(struct mu_guard *guard, const struct mu_guard_terms *next);
void mu_guard_disks_submit_io(struct mu_guard *guard);
void mu_guard_disks_handle_result(struct mu_guard *guard,
                                  const struct mu_guard_disk_result *result);
/* Returns the newest submission of a heartbeat that enough disks have, or 0. */
int64_t mu_guard_disks_last_grant_ms(const struct mu_guard *guard);
bool mu_guard_disks_is_start_refused(const struct mu_guard *guard);

/* revoker.c */
void mu_guard_revoker_set_requests(struct mu_guard *guard,
                                   const struct mu_guard_revocation *requests, uint32_t count);
void mu_guard_revoker_clear_votes(struct mu_guard *guard);
/* Adds the entries of a new round, and asks this node's own voter. */
void mu_guard_revoker_request_votes(struct mu_guard *guard, struct mu_guard_packet *renew);
void mu_guard_revoker_handle_reply(struct mu_guard *guard, uint32_t voter,
                                   const struct mu_guard_packet *reply);
/* Returns how many pills are to be written to 'disk' now; they are on the scratch arena. */
uint32_t mu_guard_revoker_list_pills(struct mu_guard *guard, const struct mu_guard_disk *disk,
                                     const struct mu_guard_disk_pill **ret_pills);
void mu_guard_revoker_advance_ops(struct mu_guard *guard);

/* report.c. The strings are on 'arena'. */
const char *mu_guard_voter_name(const struct mu_guard *guard, uint32_t id, struct mu_arena *arena);
/* Returns why a voter or a disk does not grant; null if it does. */
const char *mu_guard_voter_fault(const struct mu_guard *guard, uint32_t voter,
                                 struct mu_arena *arena);
const char *mu_guard_disk_fault(const struct mu_guard *guard, uint32_t disk);
/* Returns those faults, joined by 'separator'. A grant before 'since_ms' does not count. */
const char *mu_guard_list_missing_grants(const struct mu_guard *guard, int64_t since_ms,
                                         const char *separator, struct mu_arena *arena);

/* terms.c */

bool mu_guard_addresses_equal(const struct mu_guard_voter *a, const struct mu_guard_voter *b);

#endif /* MU_GUARD_GUARD_PRIVATE_H */
