/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_AGENTS_PG_CONF_H
#define MU_AGENTS_PG_CONF_H

/* Conf: reads and validates the configuration files of a server, which need not run. The agent and
 * its setup share it, and call it as the database's user.
 *
 * Invariant: comments, spacing, the agent's own settings and the files named *.local.conf make no
 * difference between two nodes. */

#include "agents/pg/core/syntax.h"
#include "base/vec.h"

#define MU_PG_AUTO_FILE "postgresql.auto.conf"
#define MU_PG_RULE_ERROR_QUERY \
    "SELECT 'line ' || line_number || ' of pg_hba.conf: ' || coalesce(error, 'invalid')" \
    " FROM pg_hba_file_rules WHERE type IS NULL  LIMIT 1"
/* Reading pg_file_settings sets pending_restart even before a reload. */
#define MU_PG_PENDING_QUERY(more) \
    "SELECT count(*) FROM pg_file_settings; SELECT string_agg(name, ', ')" more \
    " FROM pg_settings WHERE pending_restart AND source <> 'command line' AND name <> 'data_directory'" \
    " AND (source = 'configuration file' OR name IN (SELECT name FROM pg_file_settings))" \
    " AND NOT (source = 'override' AND (name, boot_val) IN (SELECT name, setting FROM pg_file_settings))"
/* A valid value that would end the replication at the next start. */
#define MU_PG_HARM_QUERY \
    MU_PG_HARM_QUERY_FOR( \
        "(SELECT f.setting FROM pg_file_settings f WHERE lower(f.name) = s.name ORDER BY seqno DESC LIMIT 1)")
#define MU_PG_HARM_QUERY_FOR(value) \
    "SELECT name || ' = ' || quote_literal(next) FROM pg_settings s, coalesce(" value \
    ", boot_val) next" \
    " WHERE name IN ('listen_addresses', 'wal_level', 'max_wal_senders', 'max_replication_slots')" \
    " AND lower(next) <> lower(setting) AND CASE" \
    " WHEN name = 'listen_addresses' THEN next ~ '^([ ,]|localhost|127[.0-9]+|::1)*$'" \
    " WHEN name = 'wal_level' THEN EXISTS (SELECT FROM pg_replication_slots WHERE slot_type = 'logical')" \
    " WHEN next ~ '^[0-9]{1,9}$' THEN next::int < (SELECT greatest(count(*), 2) FROM pg_replication_slots)" \
    " END LIMIT 1"
/* Whether a reload would certainly end the login of the session's user without a password. */
#define MU_PG_LOCKOUT_QUERY \
    "SELECT coalesce((SELECT auth_method NOT IN ('peer', 'trust') AND NOT is_vague FROM pg_hba_file_rules," \
    " textregexeq((database || user_name)::text, '[+/]|samerole|samegroup') is_vague WHERE type = 'local' AND (is_vague" \
    " OR database && '{all,postgres,sameuser}' AND user_name && ARRAY['all', user::text]) LIMIT 1), true)"

struct mu_pg_conf_entry {
    struct mu_pg_setting setting;
    enum mu_pg_part part;
    bool is_compared; /* It is the last value in its part, and is not specific to the node. */
    bool is_local;
};

struct mu_pg_conf {
    struct mu_arena *arena;
    const char *pgdata, *path;
    MU_VEC(struct mu_pg_conf_entry) entries; /* In the order in which the server reads them. */
    MU_VEC(const char *) files;              /* That all nodes should have alike. */
    MU_VEC(const char *) needed;             /* The files and directories that those must find. */
    uint64_t digests[MU_PG_PARTS_COUNT];
    uint64_t version; /* Changes with any byte that a user edits. */
};

/* 'config' is postgresql.conf; if it is null or empty, that of 'pgdata'. */
struct mu_pg_conf mu_pg_conf_read(struct mu_arena *arena, const char *pgdata, const char *config);

/* Returns the last value, or "". */
const char *mu_pg_conf_get(const struct mu_pg_conf *conf, const char *name);

/* Returns why the server would not start, or null. It loads the libraries and certificates, but
 * binds no port and allocates no shared memory. The optional 'text' stands in for the shared files.
 * 'directory' takes temporary files. */
const char *mu_pg_conf_check(const struct mu_pg_conf *conf, const char *bindir,
                             const char *directory, const char *text);

/* Returns whether the user has a password file for libpq. */
bool mu_pg_conf_has_password(struct mu_arena *arena);

/* Serializes changes of postgresql.auto.conf until the result is closed. Returns -errno on failure.
 */
int mu_pg_conf_lock(const char *pgdata);

#endif /* MU_AGENTS_PG_CONF_H */
