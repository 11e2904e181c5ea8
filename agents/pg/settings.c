/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reports settings that differ between the nodes, that wait for a restart, or with which the server
 * would not start or could not be promoted. */

#include "agents/pg/agent.h"

enum { INTERVAL_MS = 2000, LOGIN_MS = 20000, CHECK_MS = 300000 };

static struct {
    int64_t due_ms, login_ms, check_ms;
    uint64_t version;
    pid_t pid;
    bool has_standby_slots;
    struct mu_errbuf invalid, refusal, rule_error, harm, pending;
    int64_t differing_ms; /* Since when; 0: nothing differs. */
} settings;

struct mu_pg_conf
mu_pg_settings_read(struct mu_pg_agent *agent)
{
    return mu_pg_conf_read(agent->arena, agent->params.pgdata, agent->params.config);
}

/* An established connection outlives a change of pg_hba.conf, but a promotion needs a new one. */
static void
server_ask(struct mu_pg_agent *agent)
{
    PGconn *connection = mu_pg_sql_connect(agent, mu_pg_sql_make_local_conninfo(agent), "");
    const bool was_refused = *settings.refusal.text;
    struct mu_pg_server_facts *server = &agent->facts.server;
    bool is_unreadable = false;
    struct mu_pg_rows rows;

    mu_errbuf_set(&settings.refusal, "%s", connection ? "" : agent->error.text);
    rows = mu_pg_sql_query(
        agent, &connection, MU_PG_QUERY_MS,
        MU_PG_PENDING_QUERY(", (" MU_PG_RULE_ERROR_QUERY "), (" MU_PG_LOCKOUT_QUERY
                            "), (SELECT bool_or(applied) FROM pg_file_settings), (" MU_PG_HARM_QUERY
                            ")"));
    mu_pg_sql_close(&connection);
    if (rows.count > 0) {
        const char **row = rows.items[0];

        mu_errbuf_set(&settings.pending, "%s", row[0]);
        mu_errbuf_set(&settings.rule_error, "%s", row[1]);
        mu_errbuf_set(&settings.harm, "%s", row[4]);
        settings.login_ms = mu_clock_now().ms + LOGIN_MS;
        is_unreadable = *row[3] == 'f';
        if (is_unreadable ||
            (!*row[1] && *row[2] == 't' && !mu_pg_conf_has_password(agent->arena))) {
            mu_errbuf_set(&settings.refusal, is_unreadable
                                                 ? "the server cannot reload its files"
                                                 : "the next reload ends its local access");
        }
    }
    /* A single refusal can come from a lack of free connections. */
    server->is_uncontrolled =
        *settings.refusal.text && (was_refused || (is_unreadable && server->role == MU_PG_PRIMARY));
}

static void
files_check(struct mu_pg_agent *agent, const struct mu_pg_conf *conf)
{
    const char *cause = mu_pg_conf_check(conf, agent->params.bindir, agent->run_directory, NULL);

    mu_errbuf_set(&settings.invalid, "%s", cause ? cause : "");
    settings.check_ms = mu_clock_now().ms + (cause ? 0 : CHECK_MS);
}

/* Returns null if the server would start, and could be controlled. */
static const char *
fault_describe(struct mu_pg_agent *agent)
{
    const char *cause = *settings.invalid.text ? settings.invalid.text : settings.rule_error.text;

    if (*cause) {
        return mu_text_make(
            agent->arena, "the server would not start again: %s; correct its configuration", cause);
    }
    if (*settings.harm.text) {
        return mu_text_make(
            agent->arena,
            "%s would cut off standbys or subscribers, or prevent the next start; correct it, or drop the replication slots that need the old value",
            settings.harm.text);
    }
    return agent->facts.server.is_uncontrolled
               ? mu_text_make(
                     agent->arena,
                     "the agent cannot connect, so this server could not be promoted: %s; user \"%s\" must be able to log in locally without a password",
                     settings.refusal.text, agent->params.user)
               : NULL;
}

bool
mu_pg_settings_check(struct mu_pg_agent *agent)
{
    const struct mu_pg_conf conf = mu_pg_settings_read(agent);

    files_check(agent, &conf);
    settings.rule_error.text[0] = settings.harm.text[0] = '\0';
    if (agent->postmaster.is_ready) {
        server_ask(agent);
    }
    agent->facts.server.is_uncontrolled = agent->postmaster.is_ready && *settings.refusal.text;
    return !fault_describe(agent) || mu_pg_fail(agent, "%s", fault_describe(agent));
}

static const char *
differences_describe(struct mu_pg_agent *agent)
{
    static const char *const parts[] = {"postgresql.conf", "ALTER SYSTEM",
                                        "pg_hba.conf or pg_ident.conf"};
    const mu_pg_nodes standbys = mu_pg_policy_select_nodes(&agent->facts, MU_PG_PHASE_STANDBY);
    struct mu_text_buffer text = {.arena = agent->arena};

    for (size_t i = 0; i < MU_PG_PARTS_COUNT; i++) {
        mu_pg_nodes nodes = 0;

        for (mu_pg_nodes rest = standbys; rest; rest &= rest - 1) {
            const uint64_t other = agent->facts.cluster.reports[__builtin_ctzll(rest)].settings[i];

            nodes |= other && other != agent->settings[i] ? rest & -rest : 0;
        }
        if (nodes && agent->settings[i]) {
            mu_text_buffer_add(&text, "%s%s on %s", text.data ? ", " : "", parts[i],
                               mu_pg_names_format(agent->arena, &agent->names, nodes));
        }
    }
    return text.data;
}

/* The nodes notice the same change at different times, so a difference must last. */
static void
hazards_set(struct mu_pg_agent *agent, struct mu_pg_hazards *hazards)
{
    const char *differences =
        agent->facts.server.role == MU_PG_PRIMARY ? differences_describe(agent) : NULL;
    const int64_t now_ms = mu_clock_now().ms;

    if (!differences || settings.differing_ms == 0) {
        settings.differing_ms = differences ? now_ms : 0;
    }
    if (fault_describe(agent)) {
        mu_errbuf_set(&hazards->problem, "%s", fault_describe(agent));
    } else if (differences && now_ms - settings.differing_ms > INTERVAL_MS + 1000) {
        mu_errbuf_set(
            &hazards->problem,
            "the settings of a standby differ from the primary's (%s); run \"muster postgresql reload\" on the node with the right ones",
            differences);
    }
    if (*settings.pending.text) {
        mu_errbuf_set(&hazards->notice,
                      "a restart is pending for %s; run \"muster resource restart %s\"",
                      settings.pending.text, agent->id);
    } else if (settings.has_standby_slots && agent->facts.server.failover_slots) {
        mu_errbuf_set(
            &hazards->notice,
            "the agent overrides synchronized_standby_slots with the cluster's standbys; remove your own value");
    }
}

static void
settings_renew(struct mu_pg_agent *agent, int64_t now_ms)
{
    const struct mu_pg_conf conf = mu_pg_settings_read(agent);
    const struct mu_errbuf error = agent->error;
    const bool has_changed = conf.version != settings.version;

    memcpy(agent->settings, conf.digests, sizeof(conf.digests));
    settings.version = conf.version;
    settings.has_standby_slots = *mu_pg_conf_get(&conf, "synchronized_standby_slots");
    settings.due_ms = now_ms + INTERVAL_MS;
    if (has_changed || now_ms >= settings.check_ms) {
        files_check(agent, &conf);
    }
    if (has_changed || now_ms >= settings.login_ms || *settings.refusal.text) {
        server_ask(agent);
    }
    agent->error = error;
}

void
mu_pg_settings_update(struct mu_pg_agent *agent)
{
    const int64_t now_ms = mu_clock_now().ms;

    agent->hazards[MU_PG_TOPIC_SETTINGS] = (struct mu_pg_hazards){0};
    if (!agent->facts.server.is_responding) {
        return;
    }
    /* The first check can wait until the clients are served again. */
    if (settings.pid != agent->postmaster.pid) {
        memset(&settings, 0, sizeof(settings));
        settings.pid = agent->postmaster.pid;
        settings.due_ms = now_ms + INTERVAL_MS;
        agent->facts.server.is_uncontrolled = false;
    }
    if (now_ms >= settings.due_ms) {
        settings_renew(agent, now_ms);
    }
    hazards_set(agent, &agent->hazards[MU_PG_TOPIC_SETTINGS]);
}
