/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_AGENTS_PG_AGENT_H
#define MU_AGENTS_PG_AGENT_H

/* Agent: the adapters of ocf:muster:postgresql, which collect facts and perform the steps of
 * policy.h. A function that returns false or null has set 'error', unless it only tests something.
 *
 * Invariants: each action becomes the database's user for good before it reads a file, because that
 * user controls them all. Only its relay stays root; see request.h. One process at a time performs
 * steps: the supervisor, or an action that has killed it. */

#include <libpq-fe.h>
#include <poll.h>

#include "agents/pg/conf.h"
#include "agents/pg/core/backlog.h"
#include "agents/pg/core/peers.h"
#include "agents/pg/core/request.h"
#include "agents/pg/core/summary.h"
#include "agents/pg/core/syntax.h"
#include "agents/pg/params.h"
#include "muster/client.h"
#include "sys/clock.h"
#include "sys/spawn.h"

#define MU_PG_SUPERVISOR "muster-postgres" /* The name of the process. */
#define MU_PG_ROLE "muster_replication"
#define MU_PG_PASSWORD_FILE "password" /* In the run directory. */
#define MU_PG_STORAGE_FILE "storage"   /* In the run directory. */
#define MU_PG_GAP_FILE "archive-gap"   /* In the state directory. */
#define MU_PG_OWN_SLOT "slot_type = 'physical' AND slot_name ~ '^muster_.+_[1-9][0-9]*$'"
#define MU_PG_ARCHIVE_SLOT \
    "muster_archive_0" /* Release 0.4 drops it as the slot of a past term. \
                        */
#define MU_PG_SPOOL "pg_wal/muster_backlog"

enum { MU_PG_QUERY_MS = 10000, MU_PG_TOOL_MS = 60000, MU_PG_ARENA_SIZE = 256 << 20 };

enum { MU_PG_HUNG_MS = 5000 }; /* The status reports storage that has stalled for so long. */

enum { MU_PG_LIMITS_COUNT = 5 };

/* From postmaster.pid. */
struct mu_pg_postmaster {
    pid_t pid; /* 0: it is not running. */
    uint64_t port;
    char host[256]; /* The directory of its socket. */
    bool is_ready;
    bool is_warm_standby; /* It runs without hot_standby. */
};

/* What users have set up that the agent must not change. */
struct mu_pg_hazards {
    struct mu_errbuf problem, notice;
};

enum mu_pg_topic {
    MU_PG_TOPIC_ARCHIVE,
    MU_PG_TOPIC_SETTINGS,
    MU_PG_TOPIC_SLOTS,
    MU_PG_TOPIC_OTHER,
    MU_PG_TOPICS_COUNT
};

/* A WAL sender for which a shutdown waits only so long. */
struct mu_pg_sender {
    pid_t pid;
    int64_t grace_ms;
};

struct mu_pg_agent {
    struct mu_arena *arena; /* Reset before each observation. */
    struct mu_pg_params params;
    struct mu_errbuf invalid; /* Empty if the parameters are valid. */
    const char *id, *node, *state_directory, *run_directory;
    struct mu_spawn_user user;
    struct mu_pg_names names;
    struct mu_pg_facts facts;
    struct mu_errbuf error;
    bool has_system_error; /* It has caused the failure of the last login. */
    struct mu_pg_hazards hazards[MU_PG_TOPICS_COUNT];
    /* Optional: called during long waits, which end if it returns false. */
    bool (*on_wait)(struct mu_pg_agent *agent);

    /* archive.c */
    enum mu_pg_backlog backlog;
    struct mu_errbuf archive_error;

    /* For the next shutdown. */
    struct mu_pg_sender senders[MU_PG_NODES_MAX];
    size_t senders_count;
    bool skips_backlog; /* It does not wait for the archiver. */
    bool is_abandoning; /* The storage hangs, so killed processes need not exit. */

    /* logical.c and settings.c */
    struct mu_errbuf left_slots;          /* Describes those that do not fail over. */
    uint64_t settings[MU_PG_PARTS_COUNT]; /* As in the report. */

    /* cluster.c */
    pid_t relay_pid;                 /* 0: a supervisor has taken it over. */
    int relay_fd;                    /* Negative: the relay is lost. */
    struct mu_pg_reply reply;        /* The latest. */
    struct mu_pg_cluster_facts view; /* The latest; 'facts' has that of the last observation. */
    int64_t active_ms;               /* When something last happened. */
    int64_t lag_ms;                  /* When the lag was last published. */

    /* daemon.c, only in the relay */
    struct muster *requests, *events;
    struct muster_value *nodes, *cib;
    bool is_deleted;   /* The resource is no longer in the configuration. */
    int64_t status_ms; /* When the status was last read. */

    /* server.c and start.c */
    struct mu_pg_postmaster postmaster;
    struct mu_pg_standbys standbys;
    pid_t started_pid; /* Until it accepts connections. */
    pid_t reloaded_pid;
    bool is_identity_outdated;           /* In primary_conninfo. */
    off_t log_offset;                    /* At the last start. */
    uint64_t limits[MU_PG_LIMITS_COUNT]; /* Needed, and above the configuration; or 0. */
    uint64_t free_bytes, segment_size;
    bool is_demoted;    /* The demote action has started this supervisor. */
    int64_t free_ms;    /* When the disk was last seen with free space. */
    int64_t control_ms; /* When the control file was last read. */
    int64_t clean_ms;   /* Since when it has shown the shutdown of a primary; or 0. */

    /* observe.c */
    PGconn *sql, *checkpoint, *source;
    struct mu_pg_peer peers[MU_PG_NODES_MAX];
    uint64_t timeline, timeline_position; /* The last answer of a standby. */
    uint64_t replay_mark;
    uint64_t unreplayed; /* What the standby had received at 'unreplayed_ms'. */
    int64_t unreplayed_ms;
    int64_t replayed_after_ms;  /* How long the previous such position has waited. */
    const char *source_history; /* Valid while the source is reachable. */
    uint64_t source_timeline;
    pid_t startup_pid, receiver_pid;
    bool awaits_flush; /* A process of the primary waits for the WAL's storage. */
    bool has_logical_slots;
    int64_t observed_ms, reloaded_ms, checkpoint_failed_ms;
    int64_t awaited_ms; /* When the synchronous standbys were changed; 0: that has taken effect. */

    /* repair.c */
    const char *repair_state; /* While a rewind or a copy runs. */
    int percent;
};

/* agent.c */

/* Sets 'error', and returns false. */
MU_PRINTF(2, 3) bool mu_pg_fail(struct mu_pg_agent *agent, const char *format, ...);
/* To syslog, and between the server's own messages. */
MU_PRINTF(2, 3) void mu_pg_log(struct mu_pg_agent *agent, const char *format, ...);
char *mu_pg_make_path(const struct mu_pg_agent *agent, const char *directory, const char *name);
bool mu_pg_has_file(const struct mu_pg_agent *agent, const char *directory, const char *name);
/* A missing file is empty. */
char *mu_pg_read_file(struct mu_pg_agent *agent, const char *directory, const char *name);
/* Atomically and durably. */
bool mu_pg_write_file(struct mu_pg_agent *agent, const char *directory, const char *name,
                      const char *text);
bool mu_pg_sync_file(struct mu_pg_agent *agent, const char *directory, const char *name);
/* Creates or deletes an empty file in the run directory. */
void mu_pg_set_flag(const struct mu_pg_agent *agent, const char *name, bool is_set);
bool mu_pg_load_local(struct mu_pg_agent *agent);
bool mu_pg_save_local(struct mu_pg_agent *agent, const struct mu_pg_local *local);
/* Returns whether 'input' became ready in time. */
bool mu_pg_wait(struct mu_pg_agent *agent, struct pollfd input, int64_t deadline_ms);
/* Describes a program of bindir that dies with this process. */
struct mu_spawn mu_pg_prepare_tool(struct mu_pg_agent *agent, const char *const *argv);
/* Returns the output of a program that succeeds. */
const char *mu_pg_run_tool(struct mu_pg_agent *agent, const char *const *argv);
struct mu_pg_summary_context mu_pg_make_context(const struct mu_pg_agent *agent);

/* archive.c */

/* Renews 'backlog' and 'archive_error'. */
void mu_pg_archive_update(struct mu_pg_agent *agent);
/* Drops the slot of the backlog if it keeps at least 'size_min' bytes. */
void mu_pg_archive_release_slot(struct mu_pg_agent *agent, uint64_t size_min);
/* Keeps that slot from filling the disk while no update advances it, as when musterd is down. */
void mu_pg_archive_limit_slot(struct mu_pg_agent *agent);
/* Waits until the deadline for holders that are fetching the backlog. */
bool mu_pg_archive_has_successor(struct mu_pg_agent *agent, int64_t deadline_ms);
/* Stops the archiver between two files. Returns false if its command still runs. */
bool mu_pg_archive_pause(struct mu_pg_agent *agent, int64_t timeout_ms);
/* For a primary whose archiver has stopped, so that its successor archives no file again. */
void mu_pg_archive_publish_last_mark(struct mu_pg_agent *agent);

/* cluster.c */

/* Sends a request without a text, and renews 'reply'. */
bool mu_pg_cluster_request(struct mu_pg_agent *agent, enum mu_pg_request_kind kind, int number);
/* Renews 'view'. */
bool mu_pg_cluster_read(struct mu_pg_agent *agent);
/* Fails if the configuration has changed since it was read. */
bool mu_pg_cluster_store(struct mu_pg_agent *agent, const struct mu_pg_record *record);
/* Sets the transient attribute PREFIX-ID of this node, unless it has that value. */
bool mu_pg_cluster_set(struct mu_pg_agent *agent, const char *prefix, const char *value);
bool mu_pg_cluster_publish(struct mu_pg_agent *agent, const struct mu_pg_summary *summary);
/* Publishes an instance that cannot be promoted; a null 'state' deletes the attributes. */
void mu_pg_cluster_publish_state(struct mu_pg_agent *agent, enum mu_pg_phase phase,
                                 const char *state);
/* Ends early if an event concerns the resource. */
void mu_pg_cluster_sleep(struct mu_pg_agent *agent, int64_t duration_ms);

/* relay.c and daemon.c: the root side of cluster.c */

/* If this fails, so does every request. */
void mu_pg_relay_start(struct mu_pg_agent *agent);
/* Reaps the relay of an action that has started no supervisor. */
void mu_pg_relay_stop(struct mu_pg_agent *agent);
bool mu_pg_daemon_read(struct mu_pg_agent *agent);
bool mu_pg_daemon_store(struct mu_pg_agent *agent, const struct mu_pg_record *record);
bool mu_pg_daemon_set(struct mu_pg_agent *agent, const char *prefix, const char *value);
void mu_pg_daemon_sleep(struct mu_pg_agent *agent, int64_t duration_ms);

/* identity.c */

bool mu_pg_identity_write_password(struct mu_pg_agent *agent);
bool mu_pg_identity_write_service(struct mu_pg_agent *agent);
/* Launches the server with the service; returns what mu_spawn_start() does. */
pid_t mu_pg_identity_launch(struct mu_pg_agent *agent, struct mu_spawn spawn);
bool mu_pg_identity_has_service(struct mu_pg_agent *agent);
/* Returns the part of primary_conninfo that identifies the running server. */
const char *mu_pg_identity_format(struct mu_pg_agent *agent);

/* logical.c */

/* Returns the query for 'failover_slots' of the server facts. */
const char *mu_pg_logical_get_digest_query(const struct mu_pg_agent *agent);
/* Returns the lines for failover slots, to replace those of the file 'before'. */
const char *mu_pg_logical_format_settings(struct mu_pg_agent *agent, const char *before,
                                          mu_pg_nodes awaited);
void mu_pg_logical_update(struct mu_pg_agent *agent);

/* process.c */

/* Returns until when to wait for the exit of a killed process. */
int64_t mu_pg_process_make_kill_deadline(struct mu_pg_agent *agent);
void mu_pg_process_find_postmaster(struct mu_pg_agent *agent);
/* Returns the end of the WAL segment at which recovery sleeps, or 0. */
uint64_t mu_pg_process_find_idle_segment(struct mu_pg_agent *agent);
/* Kills the tools that an earlier supervisor has left. */
bool mu_pg_process_kill_tools(struct mu_pg_agent *agent);
/* Shuts the server down, and after 'grace_ms' kills what is left of it. */
bool mu_pg_process_stop_server(struct mu_pg_agent *agent, int64_t grace_ms);

/* server.c */

bool mu_pg_server_is_empty(const char *directory);
/* Returns UINT64_MAX if it is unknown. */
uint64_t mu_pg_server_get_free_bytes(const char *directory);
/* Returns the output of pg_controldata, and sets the facts from it. */
const char *mu_pg_server_read_control(struct mu_pg_agent *agent);
/* Saves the position of the stopped server, so that any older backup is recognized. */
void mu_pg_server_raise_floor(struct mu_pg_agent *agent);
/* A machine that joins the cluster can run a database of its own at the same path. */
bool mu_pg_server_is_foreign(struct mu_pg_agent *agent);
/* Sets the facts that need no connection. */
bool mu_pg_server_inspect(struct mu_pg_agent *agent);
bool mu_pg_server_has_unlogged_tables(struct mu_pg_agent *agent);
/* Returns the major version of the programs, or 0. */
int mu_pg_server_get_version(struct mu_pg_agent *agent);
const char *mu_pg_server_make_conninfo(struct mu_pg_agent *agent);
/* Writes the settings of MU_PG_AWAIT, MU_PG_RESUME, MU_PG_FOLLOW, MU_PG_CATCH_UP or MU_PG_DETACH.
 */
bool mu_pg_server_configure(struct mu_pg_agent *agent, const struct mu_pg_step *step);
void mu_pg_server_renew_slot_settings(struct mu_pg_agent *agent);
/* Ends the pause of a standby between two attempts to get WAL. */
void mu_pg_server_wake_replay(struct mu_pg_agent *agent);
/* Removes what keeps a standby from its promotion, its vote or its primary. */
void mu_pg_server_unblock_standby(struct mu_pg_agent *agent);
/* Corrects Debian's start.conf as release 0.4 has written it, which prevented a reload. */
void mu_pg_server_allow_reload(struct mu_pg_agent *agent);
/* Lets a standby that was started by hand continue to stream, also during a maintenance. */
void mu_pg_server_renew_identity(struct mu_pg_agent *agent);
/* Makes the stopped server a standby that follows no primary. */
bool mu_pg_server_seal(struct mu_pg_agent *agent);
bool mu_pg_server_promote(struct mu_pg_agent *agent);

/* restart.c */

/* Returns whether the facts are outdated. 'error' is a lasting one, or null. */
bool mu_pg_restart_update(struct mu_pg_agent *agent, const char *error);
/* Fails a request in 'view', and takes no other. */
void mu_pg_restart_abandon(struct mu_pg_agent *agent, const char *cause);

/* restore.c */

/* Fetches the next segment that this standby needs, if the primary has removed it. */
void mu_pg_restore_catch_up(struct mu_pg_agent *agent);
/* These keep a promotion of old data from reusing the number of an archived timeline. Call them
 * before a new term is stored, before the promotion, after it, and before a start. */
bool mu_pg_restore_note_record(struct mu_pg_agent *agent, const struct mu_pg_record *record);
bool mu_pg_restore_reserve_timelines(struct mu_pg_agent *agent);
void mu_pg_restore_finish_promotion(struct mu_pg_agent *agent);
void mu_pg_restore_release_timelines(struct mu_pg_agent *agent);

/* settings.c */

struct mu_pg_conf mu_pg_settings_read(struct mu_pg_agent *agent);
/* Fails if the server would not start with its files as they are now. */
bool mu_pg_settings_check(struct mu_pg_agent *agent);
void mu_pg_settings_update(struct mu_pg_agent *agent);

/* shutdown.c */

void mu_pg_shutdown_prepare(struct mu_pg_agent *agent, int64_t timeout_ms, bool is_demotion);

/* storage.c */

/* Sets 'is_hung'. Only the supervisor calls it. */
void mu_pg_storage_update(struct mu_pg_agent *agent);
void mu_pg_storage_note_progress(void);
/* Returns for how long the storage has completed no flush. */
int64_t mu_pg_storage_get_stall_ms(struct mu_pg_agent *agent);

/* start.c */

/* Starts the stopped server in the role that its files give it. */
bool mu_pg_start_launch(struct mu_pg_agent *agent);
bool mu_pg_start_server(struct mu_pg_agent *agent);
bool mu_pg_start_resume(struct mu_pg_agent *agent, const struct mu_pg_step *step);
/* Returns false once if the started server has exited before it accepted connections. */
bool mu_pg_start_check_result(struct mu_pg_agent *agent);
bool mu_pg_start_needs_higher_limits(struct mu_pg_agent *agent);

/* sql.c */

struct mu_pg_rows {
    const char ***items; /* By row and column; NULL is "". Null after a failure. */
    int count;
};

PGconn *mu_pg_sql_connect(struct mu_pg_agent *agent, const char *conninfo, const char *more);
PGconn *mu_pg_sql_connect_until(struct mu_pg_agent *agent, const char *conninfo,
                                int64_t deadline_ms);
const char *mu_pg_sql_make_local_conninfo(struct mu_pg_agent *agent);
/* Returns the rows of the last statement. A failure closes the connection; a null one fails. */
MU_PRINTF(4, 5)
struct mu_pg_rows mu_pg_sql_query(struct mu_pg_agent *agent, PGconn **connection,
                                  int64_t timeout_ms, const char *format, ...);
void mu_pg_sql_close(PGconn **connection);
/* Returns the names of their slots, separated by commas. */
const char *mu_pg_sql_format_slots(struct mu_pg_agent *agent, mu_pg_nodes nodes);
bool mu_pg_sql_set_slots(struct mu_pg_agent *agent, mu_pg_nodes nodes);
void mu_pg_sql_find_hazards(struct mu_pg_agent *agent, struct mu_pg_hazards *ret_hazards);
void mu_pg_sql_release_commits(struct mu_pg_agent *agent);
bool mu_pg_sql_ensure_role(struct mu_pg_agent *agent);

/* queue.c */

struct mu_pg_archiver {
    pid_t pid;
    bool is_always;  /* It also runs on a standby. */
    bool is_working; /* It has archived a file since its last failure. */
    const char *failed_file;
    uint64_t failures;
};

/* Lowers 'mark' to the files that wait for the archiver. */
bool mu_pg_queue_lower_mark(struct mu_pg_agent *agent, struct mu_pg_mark *mark);
/* Removes from the queue of a former primary what its successor has archived. */
void mu_pg_queue_mark_done(struct mu_pg_agent *agent, const struct mu_pg_mark *mark);
/* Deletes the archived files, or all if 'mark' is null. */
void mu_pg_queue_clear_spool(struct mu_pg_agent *agent, const struct mu_pg_mark *mark);
/* Queues the backlog of the earlier timelines, and records whether a part is missing. */
bool mu_pg_queue_inherit(struct mu_pg_agent *agent, const struct mu_pg_archiver *archiver,
                         const struct mu_pg_mark *mark);
bool mu_pg_queue_record_gap(struct mu_pg_agent *agent, const struct mu_pg_mark *mark);
/* Defers an inherited file that fails, and retries the deferred files. */
void mu_pg_queue_unblock(struct mu_pg_agent *agent, const struct mu_pg_archiver *archiver);
/* Reports an archive that fails or lags. */
void mu_pg_queue_check_progress(struct mu_pg_agent *agent, const struct mu_pg_archiver *archiver);
void mu_pg_queue_find_hazards(struct mu_pg_agent *agent, struct mu_pg_hazards *hazards);

/* observe.c */

/* Renews all facts. Returns false if none may be used; 'error' can also explain missing ones. */
bool mu_pg_observe(struct mu_pg_agent *agent);

/* repair.c */

bool mu_pg_repair_rewind(struct mu_pg_agent *agent, const struct mu_pg_step *step);
bool mu_pg_repair_copy(struct mu_pg_agent *agent, const struct mu_pg_step *step);
/* Returns a notice about data that was kept, or null. */
const char *mu_pg_repair_describe_saved(struct mu_pg_agent *agent);

/* supervisor.c */

/* Returns whether a supervisor runs, and is not stuck for another cause than hung storage. */
bool mu_pg_supervisor_is_alive(struct mu_pg_agent *agent);
void mu_pg_supervisor_write_heartbeat(void);
bool mu_pg_supervisor_stop(struct mu_pg_agent *agent);
/* Replaces a running one. */
bool mu_pg_supervisor_start(struct mu_pg_agent *agent);
/* Performs the steps of a promotion in this process. */
bool mu_pg_supervisor_promote(struct mu_pg_agent *agent, int64_t timeout_ms);

#endif /* MU_AGENTS_PG_AGENT_H */
