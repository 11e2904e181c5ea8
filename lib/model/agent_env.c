/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/agent_env.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "base/value.h"

/* For sorting: a total order, the last value of a name last. */
struct env_entry {
    char *variable;
    size_t length;   /* The length of the name. */
    size_t sequence; /* In which order they were set. */
};

/* The feature set of the agents' helper commands; agents choose between old
 * and new spellings by it. */
static const char feature_set[] = "3.16.1";

/* The variables of systemd would let an agent act as this service, and those of an outer cluster
 * manager do not apply to the agent. */
bool
mu_agent_env_is_inherited(const char *variable)
{
    static const char *const prefixes[] = {
        "OCF_",
        "HA_",
        "PCMK_",
        "NOTIFY_SOCKET=",
        "WATCHDOG_",
        "LISTEN_",
        "JOURNAL_STREAM=",
        "INVOCATION_ID=",
        "CREDENTIALS_DIRECTORY=",
        "MUSTER_OPERATION_ID=",
    };
    /* Only an administrator sets these, for ocf-shellfuncs. An agent that lost one in a handover
     * would not find the state of its running service. */
    static const char *const settings[] = {
        "HA_RSCTMP=", "HA_VARRUN=", "HA_VARLIB=", "HA_VARLOCK=", "HA_DEBUGLOG=", "HA_DATEFMT=",
    };

    if (MU_ANY(name, settings, MU_COUNT(settings), strncmp(variable, *name, strlen(*name)) == 0)) {
        return true;
    }
    return !MU_ANY(prefix, prefixes, MU_COUNT(prefixes),
                   strncmp(variable, *prefix, strlen(*prefix)) == 0) &&
           strchr(variable, '=') != NULL;
}

/* Agents and tools know these under two prefixes. */
static void
prefixed_variables_set(struct mu_agent_env *env, const char *name, const char *value)
{
    char full[64];

    (void)mu_text_format(full, sizeof(full), "HA_%s", name);
    mu_agent_env_put(env, full, value);
    (void)mu_text_format(full, sizeof(full), "PCMK_%s", name);
    mu_agent_env_put(env, full, value);
}

static const char *
path_variable_find(char *const *inherited)
{
    static const char prefix[] = "PATH=";

    for (char *const *variable = inherited; *variable; variable++) {
        if (strncmp(*variable, prefix, sizeof(prefix) - 1) == 0) {
            return *variable + sizeof(prefix) - 1;
        }
    }
    return NULL;
}

void
mu_agent_env_init(struct mu_agent_env *env, const struct mu_agent_context *context,
                  char *const *inherited, const char *service)
{
    const struct mu_agent_host *host = context->host;
    /* A user who runs an agent manually reads its output. */
    const char *log_file = host->log_file ? host->log_file : "none";
    const char *path = path_variable_find(inherited);

    *env = (struct mu_agent_env){.arena = context->arena};
    for (char *const *variable = inherited; *variable; variable++) {
        if (mu_agent_env_is_inherited(*variable)) {
            *mu_vec_add(env->arena, &env->variables) = *variable;
        }
    }
    if (!path || path[0] == '\0') {
        path = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
    }
    mu_agent_env_put(env, "PATH", mu_text_make(env->arena, "%s:%s", host->helpers_folder, path));
    mu_agent_env_put(env, MU_AGENT_MARKER_NAME, context->marker);
    mu_agent_env_put(env, "HA_SBIN_DIR", host->helpers_folder);
    mu_agent_env_put(env, "HA_LOGFACILITY", "daemon");
    prefixed_variables_set(env, "logfacility", "daemon");
    /* Both in three spellings: agents of all ages look for theirs. */
    prefixed_variables_set(env, "logfile", log_file);
    if (strcmp(log_file, "none") != 0) {
        mu_agent_env_put(env, "HA_LOGFILE", log_file);
    }
    prefixed_variables_set(env, "debug", host->is_debug ? "1" : "0");
    prefixed_variables_set(env, "cluster_type", "corosync");
    prefixed_variables_set(env, "quorum_type", "corosync");
    prefixed_variables_set(env, "mcp", "true");
    mu_agent_env_put(env, "PCMK_service", service);
    mu_agent_env_put(env, "PCMK_watchdog", host->has_watchdog ? "true" : "false");
    if (context->request && context->request->agent_class == MU_AGENT_FENCE) {
        /* The standard error of a fence agent becomes the reason of its failure. */
        mu_agent_env_put(env, "PYTHONWARNINGS", "ignore");
    }
}

void
mu_agent_env_put(struct mu_agent_env *env, const char *name, const char *value)
{
    size_t name_size = strlen(name);
    size_t value_size = strlen(value) + 1;
    char *variable = mu_arena_new(env->arena, char, name_size + 1 + value_size);

    memcpy(variable, name, name_size + 1);
    variable[name_size] = '=';
    memcpy(variable + name_size + 1, value, value_size);
    *mu_vec_add(env->arena, &env->variables) = variable;
}

static size_t
name_length(const char *variable)
{
    return strcspn(variable, "=");
}

static int
variable_cmp(const void *a, const void *b)
{
    const struct env_entry *left = a;
    const struct env_entry *right = b;
    size_t length = left->length < right->length ? left->length : right->length;
    int order = memcmp(left->variable, right->variable, length);

    if (order != 0) {
        return order;
    }
    if (left->length != right->length) {
        return left->length < right->length ? -1 : 1;
    }
    return left->sequence < right->sequence ? -1 : 1;
}

char **
mu_agent_env_finish(struct mu_agent_env *env)
{
    size_t count = env->variables.count;
    struct env_entry *entries = mu_arena_new(env->arena, struct env_entry, count);
    char **envp = mu_arena_new(env->arena, char *, count + 1);
    size_t kept = 0;

    for (size_t i = 0; i < count; i++) {
        entries[i].variable = env->variables.items[i];
        entries[i].length = name_length(entries[i].variable);
        entries[i].sequence = i;
    }
    qsort(entries, count, sizeof(*entries), variable_cmp);
    for (size_t i = 0; i < count; i++) {
        size_t length = entries[i].length;

        if (i + 1 < count && length == entries[i + 1].length &&
            memcmp(entries[i].variable, entries[i + 1].variable, length) == 0) {
            continue; /* A later value follows. */
        }
        envp[kept++] = entries[i].variable;
    }
    envp[kept] = NULL;
    return envp;
}

const char *
mu_agent_get_param(const struct mu_exec_request *request, const char *name)
{
    return mu_pair_find(request->params, request->params_count, name);
}

/* Agents see the number of an instance only where instances differ. */
static const char *
instance_name_for_agent(struct mu_arena *arena, const char *instance,
                        const struct mu_exec_request *request)
{
    const char *colon = strrchr(instance, ':');
    bool is_unique = false;

    for (uint32_t i = 0; i < request->meta_count; i++) {
        const struct mu_pair *pair = &request->meta[i];

        if (pair->value && (strcmp(pair->name, "globally_unique") == 0 ||
                            strcmp(pair->name, "globally-unique") == 0)) {
            is_unique = mu_value_bool(pair->value, false);
        }
    }
    if (!colon || is_unique) {
        return instance;
    }
    return mu_text_make(arena, "%.*s", (int)(colon - instance), instance);
}

static void
meta_set(struct mu_agent_env *env, const char *name, const char *value)
{
    char *full = mu_text_make(env->arena, "OCF_RESKEY_CRM_meta_%s", name);
    bool is_list = strncmp(name, "notify_", 7) == 0 && value[0] == '\0';

    for (char *c = full; *c; c++) {
        if (*c == '-') {
            *c = '_'; /* Shells cannot read names with dashes. */
        }
    }
    /* Agents test notify lists for being set: an empty one is one blank. */
    mu_agent_env_put(env, full, is_list ? " " : value);
}

static void
metas_set(struct mu_agent_env *env, const struct mu_exec_request *request)
{
    mu_agent_env_put(env, "OCF_RESKEY_CRM_meta_timeout",
                     mu_text_make(env->arena, "%" PRId64, request->timeout_ms));
    if (request->op.interval_ms > 0) {
        mu_agent_env_put(env, "OCF_RESKEY_CRM_meta_interval",
                         mu_text_make(env->arena, "%" PRId64, request->op.interval_ms));
    }
    for (uint32_t i = 0; i < request->meta_count; i++) {
        const struct mu_pair *pair = &request->meta[i];

        if (request->is_timeout_open && strcmp(pair->name, "timeout") == 0) {
            continue; /* The executor might have raised it. */
        }
        if (pair->value && pair->name[0] != '\0' && !strchr(pair->name, '=')) {
            meta_set(env, pair->name, pair->value);
        }
    }
}

void
mu_agent_env_put_ocf(struct mu_agent_env *env, const struct mu_agent_context *context)
{
    const struct mu_exec_request *request = context->request;
    struct mu_arena *arena = context->arena;

    mu_agent_env_put(env, "OCF_ROOT", context->host->ocf_root);
    mu_agent_env_put(env, "OCF_RA_VERSION_MAJOR", "1");
    mu_agent_env_put(env, "OCF_RA_VERSION_MINOR", "1");
    mu_agent_env_put(env, "OCF_EXIT_REASON_PREFIX", "ocf-exit-reason:");
    mu_agent_env_put(env, "OCF_OUTPUT_FORMAT", "text");
    mu_agent_env_put(env, "OCF_RESOURCE_INSTANCE",
                     instance_name_for_agent(arena, request->op.resource, request));
    mu_agent_env_put(env, "OCF_RESOURCE_PROVIDER", request->provider);
    mu_agent_env_put(env, "OCF_RESOURCE_TYPE", request->type);
    mu_agent_env_put(env, "OCF_RESKEY_crm_feature_set", feature_set);
    if (context->host->node_name[0] != '\0') {
        mu_agent_env_put(env, "OCF_RESKEY_CRM_meta_on_node", context->host->node_name);
        mu_agent_env_put(env, "OCF_RESKEY_CRM_meta_on_node_uuid",
                         mu_text_make(arena, "%u", context->host->node_id));
    }
    metas_set(env, request);
}

void
mu_agent_env_put_param(struct mu_agent_env *env, const char *name, const char *value)
{
    if (strcmp(name, "OCF_CHECK_LEVEL") != 0) {
        name = mu_text_make(env->arena, "OCF_RESKEY_%s", name);
    }
    mu_agent_env_put(env, name, value);
}

int32_t
mu_agent_lsb_to_ocf_rc(const char *op_name, int32_t rc)
{
    if (strcmp(op_name, "monitor") != 0 && strcmp(op_name, "status") != 0) {
        /* Codes 0 to 7 mean the same in both worlds. */
        return rc >= 0 && rc <= 7 ? rc : 1;
    }
    switch (rc) {
    case 0:
        return 0;
    case 1: /* Dead, its pid file is left. */
    case 2: /* Dead, its lock file is left. */
    case 3: /* Not running. */
        return 7;
    case 150:
        return 5;
    case 151:
        return 4;
    case 152:
        return 6;
    default:
        return 1;
    }
}
