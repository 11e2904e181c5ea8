/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/pg/params.h"

#include "agents/metadata.h"
#include "base/array.h"
#include "base/size.h"
#include "base/value.h"

enum {
    PGDATA,
    BINDIR,
    CONFIG,
    LOGFILE,
    USER,
    PASSWORD,
    HOSTS,
    MODE,
    WITHOUT_STANDBY,
    MAX_LAG,
    MAX_SLOT_SIZE,
    STANDBY_TIMEOUT,
    STORAGE_TIMEOUT,
    ASYNC_NODES,
    PARAMS_COUNT
};

static const struct row {
    const char *name;
    const char *fallback; /* Null: required. */
    const char *summary;
    const char *expected;
    const char *type;       /* Null: "string". */
    const char *options[4]; /* Of a "select"; null-terminated. */
} rows[PARAMS_COUNT + 1] = {
    [PGDATA] = {"pgdata", NULL, "Data directory", .expected = "an absolute path"},
    [BINDIR] = {"bindir", NULL, "Directory of postgres and pg_rewind",
                .expected = "an absolute path"},
    [CONFIG] = {"config", "", "postgresql.conf, if it is outside pgdata",
                .expected = "an absolute path"},
    [LOGFILE] = {"logfile", "", "File for the server's standard error",
                 .expected = "an absolute path"},
    [USER] = {"user", "postgres", "Owner of the data, and superuser", .expected = "a user name"},
    [PASSWORD] = {"replication_password", NULL, "Password of the role muster_replication",
                  .expected = "one line of text"},
    [HOSTS] = {"hosts", "", "Addresses for replication, instead of the node names",
               .expected = "NODE=ADDRESS pairs, separated by spaces"},
    [MODE] = {"mode", "sync", "For which standbys a commit waits",
              .expected = "quorum, sync or, with without_standby=continue, async", .type = "select",
              .options = {"sync", "async", "quorum"}},
    [WITHOUT_STANDBY] = {"without_standby", "continue", "What commits do when no standby is left",
                         .expected = "continue or block", .type = "select",
                         .options = {"continue", "block"}},
    [MAX_LAG] = {"max_lag", "16MB", "Lag up to which a standby is current",
                 .expected = MU_SIZE_EXPECTED, .type = "size"},
    [MAX_SLOT_SIZE] = {"max_slot_size", "", "WAL that is kept for a standby",
                       .expected = MU_SIZE_EXPECTED, .type = "size"},
    [STANDBY_TIMEOUT] = {"standby_timeout", "5s", "Time after which a silent standby is lost",
                         .expected = "a duration from 1s to 1h", .type = "duration"},
    [STORAGE_TIMEOUT] = {"storage_timeout", "30s",
                         "Time after which a primary with hung storage is replaced",
                         .expected = "a duration of at least 5s", .type = "duration"},
    [ASYNC_NODES] = {"async_nodes", "", "Nodes that are never awaited or promoted",
                     .expected = "node names, separated by spaces or commas"},
};

static bool
is_host_valid(const char *host)
{
    return *host && !strpbrk(host, "=,/'\\\t\r\n");
}

static bool
are_hosts_valid(struct mu_arena *arena, const char *text)
{
    char *rest = mu_arena_strdup(arena, text);

    for (const char *pair; (pair = strsep(&rest, " "));) {
        const char *host = strchr(pair, '=');

        if (*pair && (!host || host == pair || !is_host_valid(host + 1))) {
            return false;
        }
    }
    return true;
}

static bool
is_valid(struct mu_arena *arena, char *const *values, int index)
{
    const char *text = values[index];

    if (!*text || strpbrk(text, "\r\n")) {
        return !*text && rows[index].fallback;
    }
    switch (index) {
    case HOSTS:
        return are_hosts_valid(arena, text);
    case MODE:
        return mu_text_equal(text, "sync") || mu_text_equal(text, "quorum") ||
               (mu_text_equal(text, "async") && !mu_text_equal(values[WITHOUT_STANDBY], "block"));
    case WITHOUT_STANDBY:
        return mu_text_equal(text, "block") || mu_text_equal(text, "continue");
    case MAX_LAG:
    case MAX_SLOT_SIZE:
        return mu_size_parse(text) > 0;
    case STANDBY_TIMEOUT:
        return mu_value_duration_ms(text, 0) >= 1000 && mu_value_duration_ms(text, 0) <= 3600000;
    case STORAGE_TIMEOUT:
        return mu_value_duration_ms(text, 0) >= 5000;
    default:
        return index > LOGFILE || *text == '/';
    }
}

static const char *
substitute_choose(char *const *values, int index)
{
    if (index == WITHOUT_STANDBY && !mu_text_equal(values[MODE], "async")) {
        return "block";
    }
    return index == HOSTS ? values[HOSTS] : rows[index].fallback;
}

bool
mu_pg_params_read(struct mu_arena *arena, struct mu_pg_params *ret_params, struct mu_errbuf *err)
{
    char *values[PARAMS_COUNT];
    bool is_usable = true;

    for (int i = 0; i < PARAMS_COUNT; i++) {
        const char *text = getenv(mu_text_make(arena, "OCF_RESKEY_%s", rows[i].name));

        text = text && *text ? text : rows[i].fallback;
        values[i] = mu_arena_strdup(arena, text ? text : "");
    }
    for (size_t end = strlen(values[PGDATA]); end > 0 && values[PGDATA][end - 1] == '/';) {
        values[PGDATA][--end] = '\0';
    }
    for (int i = 0; i < PARAMS_COUNT && is_usable; i++) {
        if (!is_valid(arena, values, i)) {
            is_usable = i > PASSWORD;
            mu_errbuf_set(err, "parameter %s is %s%s; specify %s", rows[i].name,
                          *values[i] ? "invalid" : "missing",
                          is_usable ? ", so a safe value applies" : "", rows[i].expected);
            values[i] =
                is_usable ? mu_arena_strdup(arena, substitute_choose(values, i)) : values[i];
        }
    }
    *ret_params = (struct mu_pg_params){
        .pgdata = values[PGDATA],
        .bindir = values[BINDIR],
        .config = values[CONFIG],
        .logfile = values[LOGFILE],
        .user = values[USER],
        .password = values[PASSWORD],
        .hosts = values[HOSTS],
        .async_nodes = values[ASYNC_NODES],
        .storage_timeout_ms = mu_value_duration_ms(values[STORAGE_TIMEOUT], 0),
        .settings = {.is_quorum = mu_text_equal(values[MODE], "quorum"),
                     .is_async = mu_text_equal(values[MODE], "async"),
                     .blocks = mu_text_equal(values[WITHOUT_STANDBY], "block"),
                     .max_lag = mu_size_parse(values[MAX_LAG]),
                     .max_slot_size = mu_size_parse(values[MAX_SLOT_SIZE]),
                     .standby_timeout_ms = mu_value_duration_ms(values[STANDBY_TIMEOUT], 0)}};
    return is_usable;
}

const char *
mu_pg_params_find_host(struct mu_arena *arena, const struct mu_pg_params *params, const char *node)
{
    char *rest = mu_arena_strdup(arena, params->hosts);

    for (char *host; (host = strsep(&rest, " "));) {
        if (mu_text_equal(strsep(&host, "="), node) && host && is_host_valid(host)) {
            return host;
        }
    }
    return node;
}

static struct mu_metadata_parameter
parameter_describe(size_t index)
{
    static char description[256];
    const struct row *row = &rows[index];

    if (row->name) {
        (void)mu_text_format(description, sizeof(description), "%s: %s.", row->summary,
                             row->expected);
    }
    return (struct mu_metadata_parameter){
        .name = row->name,
        .type = row->type ? row->type : "string",
        .options = row->options,
        .fallback = row->fallback && *row->fallback ? row->fallback : NULL,
        .summary = row->summary,
        .description = description,
        .unique_group = index == PGDATA ? "data" : NULL,
        .is_required = !row->fallback,
        .is_reloadable = index >= PASSWORD};
}

void
mu_pg_params_print_metadata(void)
{
    static const struct mu_metadata_action actions[] = {
        {.name = "start", .timeout_s = 60},
        {.name = "stop", .timeout_s = 120},
        {.name = "promote", .timeout_s = 300},
        {.name = "demote", .timeout_s = 120},
        {.name = "monitor", .timeout_s = 10, .interval_s = 1, .role = "Promoted"},
        {.name = "monitor", .timeout_s = 10, .interval_s = 5, .role = "Unpromoted"},
        {.name = "reload-agent", .timeout_s = 20},
        {.name = "validate-all", .timeout_s = 20},
        {0},
    };
    static const struct mu_metadata metadata = {
        .name = "postgresql",
        .summary = "PostgreSQL with streaming replication",
        .description = "Runs PostgreSQL as a promotable clone. It promotes only a standby that has "
                       "every acknowledged commit, and creates, rewinds and copies standbys by "
                       "itself. See muster-postgresql(7).",
        .get_parameter = parameter_describe,
        .actions = actions,
    };

    mu_metadata_print(&metadata, stdout);
}
