/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/health_check.h"

#include <string.h>

#include "base/value.h"
#include "model/lookup.h"
#include "model/option.h"

#define NAME "health-check"
#define DIGITS "0123456789"
#define HOST_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.-_" DIGITS
#define IPV6_CHARACTERS "abcdefABCDEF:." DIGITS

/* muster-check applies the timeout itself, because it can tell what it was waiting for. */
enum { HELPER_MARGIN_MS = 3000 };

static bool
has_prefix(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

bool
mu_health_check_is_option(const char *name)
{
    return name[0] == 'h' && has_prefix(name, NAME) && mu_option_find(MU_SCOPE_RESOURCE, name);
}

static bool
has_target(const struct mu_config_blocks *blocks)
{
    return MU_ANY(block, blocks->blocks, blocks->count,
                  mu_pair_find(block->pairs, block->pairs_count, NAME) != NULL);
}

bool
mu_health_check_is_set(const struct mu_config_resource *resource)
{
    return has_target(&resource->meta);
}

/* Returns the length of the host at 'text', or 0. */
static size_t
host_measure(const char *text)
{
    size_t length;

    if (text[0] != '[') {
        return strspn(text, HOST_CHARACTERS);
    }
    length = strspn(text + 1, IPV6_CHARACTERS);
    return length > 1 && text[length + 1] == ']' ? length + 2 : 0;
}

static const char *
authority_validate(const char *authority, bool is_tcp)
{
    const char *end = authority + strcspn(authority, "/?#");
    const char *user_end = memchr(authority, '@', (size_t)(end - authority));
    const char *host = user_end ? user_end + 1 : authority;
    const char *colon = host + host_measure(host);
    int port = 0;

    if (colon == host || (colon != end && *colon != ':')) {
        return "the URL has no valid host; write an IPv6 address in brackets";
    }
    if (is_tcp && (colon == end || *end || user_end)) {
        return "expected tcp://HOST:PORT";
    }
    for (const char *at = colon + 1; at < end && port <= UINT16_MAX; at++) {
        port = strchr(DIGITS, *at) ? port * 10 + (*at - '0') : INT32_MAX;
    }
    return colon != end && (port < 1 || port > UINT16_MAX)
               ? "the port of the URL is not a number from 1 to 65535"
               : NULL;
}

const char *
mu_health_check_validate_target(const char *target)
{
    bool is_tcp = has_prefix(target, "tcp://");

    if (mu_health_check_is_command(target)) {
        return NULL;
    }
    if (!is_tcp && !has_prefix(target, "http://") && !has_prefix(target, "https://")) {
        return "expected an http:// or https:// URL, tcp://HOST:PORT, or a command with an "
               "absolute path; the scheme must be in lowercase";
    }
    /* These would also end the URL for the code that masks its credentials. */
    if (strpbrk(target, " \t\r\n\"'<>")) {
        return "the URL contains whitespace, a quote or an angle bracket; use percent-encoding";
    }
    return authority_validate(target + strcspn(target, ":") + strlen("://"), is_tcp);
}

static const char *
text_validate(const char *text)
{
    return !*text || strlen(text) > MU_HEALTH_TEXT_LENGTH_MAX || strpbrk(text, "\r\n")
               ? "expected one line of 1 to 200 bytes"
               : NULL;
}

const char *
mu_health_check_validate_text(const char *target, const char *text)
{
    return target && has_prefix(target, "http")
               ? text_validate(text)
               : "only an http:// or https:// check can expect a text";
}

/* Returns why 'resource' cannot have a check, or null. */
static const char *
carrier_validate(const struct mu_config_resource *resource)
{
    if (resource->kind != MU_RESOURCE_PRIMITIVE) {
        return "a group, clone or bundle cannot have a health-check; set it on the primitive that "
               "serves the clients";
    }
    if (resource->agent_class == MU_AGENT_FENCE) {
        return "a fence device cannot have a health-check; use its monitor operation";
    }
    if (resource->remote_node != MU_CONFIG_NONE || resource->guest_node != MU_CONFIG_NONE) {
        return "a remote or guest node cannot have a health-check, because its recovery is a "
               "fencing; set it on a resource that runs on the node";
    }
    return NULL;
}

static int64_t
number_read(const struct mu_params_context *context, const char *name)
{
    const struct mu_option *option = mu_option_find(MU_SCOPE_RESOURCE, name);
    int64_t (*parse)(const char *, int64_t) =
        option->type == MU_OPTION_DURATION ? mu_value_duration_ms : mu_value_number;
    int64_t number = parse(mu_params_meta(context, name, NULL), -1);

    return number >= option->min && number <= option->max ? number
                                                          : parse(option->default_value, 0);
}

static const char *
text_read(const struct mu_params_context *context, const char *name)
{
    const char *text = mu_params_meta(context, name, NULL);

    return text ? text : "";
}

static int64_t
patience_read(const struct mu_params_context *context)
{
    enum { CHECKS_MAX = 3 };
    const int64_t failures = number_read(context, "health-check-failures");

    if (*text_read(context, "health-check-timeout")) {
        return 0;
    }
    return number_read(context, "health-check-timeout") *
           (failures < CHECKS_MAX ? failures : CHECKS_MAX);
}

struct mu_health_check
mu_health_check_read(const struct mu_config *config, uint32_t index, int64_t now_ms)
{
    const struct mu_params_context context = {
        .config = config, .resource = index, .now_ms = now_ms};
    const char *target;

    if (index == MU_CONFIG_NONE || !mu_health_check_is_set(&config->resources[index]) ||
        carrier_validate(&config->resources[index])) {
        return (struct mu_health_check){0};
    }
    target = text_read(&context, NAME);
    return (struct mu_health_check){
        .target = mu_health_check_validate_target(target) ? NULL : target,
        .address = text_read(&context, "health-check-address"),
        .ca = text_read(&context, "health-check-ca"),
        .text = text_read(&context, "health-check-text"),
        .interval_ms = number_read(&context, "health-check-interval"),
        .timeout_ms = number_read(&context, "health-check-timeout"),
        .patience_ms = patience_read(&context),
        .grace_ms = number_read(&context, "health-check-grace"),
        .failures = number_read(&context, "health-check-failures"),
        .needs_consent = mu_value_bool(mu_config_option(config, "enable-acl"), false)};
}

static const char *
value_validate(struct mu_arena *arena, const struct mu_pair *pair)
{
    const char *value = pair->value;
    const char *fault;

    if (strcmp(pair->name, NAME) == 0) {
        return mu_health_check_validate_target(value);
    }
    if (strcmp(pair->name, "health-check-text") == 0) {
        return text_validate(value);
    }
    if (strcmp(pair->name, "health-check-ca") == 0) {
        return value[0] == '/' || strcmp(value, "none") == 0
                   ? NULL
                   : "expected the absolute path of a PEM file, or none";
    }
    if (strcmp(pair->name, "health-check-address") == 0) {
        bool is_ipv6 =
            !value[strspn(value, IPV6_CHARACTERS)] && strchr(value, ':') != strrchr(value, ':');

        return is_ipv6 || (*value && !value[strspn(value, HOST_CHARACTERS)])
                   ? NULL
                   : "expected an IP address or a host name, without a port";
    }
    fault = mu_option_judge(mu_option_find(MU_SCOPE_RESOURCE, pair->name), value, arena);
    return fault ? mu_text_make(arena, "\"%.40s\" %s", value, fault) : NULL;
}

static const char *
values_validate(struct mu_arena *arena, const struct mu_config_blocks *blocks)
{
    for (uint32_t i = 0; i < blocks->count; i++) {
        for (uint32_t k = 0; k < blocks->blocks[i].pairs_count; k++) {
            const struct mu_pair *pair = &blocks->blocks[i].pairs[k];
            const char *fault = pair->value && mu_health_check_is_option(pair->name)
                                    ? value_validate(arena, pair)
                                    : NULL;

            if (fault) {
                return mu_text_make(arena, "invalid value of %s: %s", pair->name, fault);
            }
        }
    }
    return NULL;
}

static bool
has_monitor(struct mu_arena *arena, const struct mu_params_context *context, enum mu_role role)
{
    const struct mu_config_resource *resource = &context->config->resources[context->resource];

    for (uint32_t i = 0; i < resource->ops_count; i++) {
        const struct mu_config_op *op = &resource->ops[i];
        struct mu_params params;

        if (op->interval_ms > 0 && strcmp(op->name, "monitor") == 0) {
            mu_params_resolve_values(arena, context, op->name, op->interval_ms, &params);
            if (params.is_enabled && (params.role == role || (params.role == MU_ROLE_UNKNOWN &&
                                                              role != MU_ROLE_PROMOTED))) {
                return true;
            }
        }
    }
    return false;
}

static const char *
monitors_validate(struct mu_arena *arena, const struct mu_config *config, uint32_t index)
{
    const struct mu_params_context context = {.config = config, .resource = index};
    bool is_promotable = mu_params_is_promotable(config, index, 0);

    /* A primitive is often defined with its roles before it is cloned. */
    if (!has_monitor(arena, &context, MU_ROLE_UNPROMOTED) &&
        (is_promotable || !has_monitor(arena, &context, MU_ROLE_STARTED))) {
        return "health-check requires an enabled recurring monitor; add \"op monitor interval=10s\"";
    }
    if (is_promotable && !has_monitor(arena, &context, MU_ROLE_PROMOTED)) {
        return "health-check requires a monitor of the promoted role; add \"op monitor "
               "role=Promoted interval=9s\"";
    }
    return NULL;
}

/* The text can be inherited, and rules can choose among several checks. */
static const char *
text_use_validate(struct mu_arena *arena, const struct mu_config *config, uint32_t index)
{
    const struct mu_config_blocks *meta = &config->resources[index].meta;
    const char *text = text_read(&(struct mu_params_context){.config = config, .resource = index},
                                 "health-check-text");

    for (uint32_t i = 0; *text && i < meta->count; i++) {
        const char *target = mu_pair_find(meta->blocks[i].pairs, meta->blocks[i].pairs_count, NAME);
        const char *fault = target ? mu_health_check_validate_text(target, text) : NULL;

        if (fault) {
            return mu_text_make(arena, "%s; remove health-check-text", fault);
        }
    }
    return NULL;
}

const char *
mu_health_check_validate(struct mu_arena *arena, const struct mu_config *config, uint32_t index)
{
    const struct mu_config_resource *resource;
    const char *fault;

    if (index == MU_CONFIG_NONE) {
        fault = has_target(&config->resource_defaults) || has_target(&config->op_defaults)
                    ? "health-check has no default; set it on each primitive"
                    : values_validate(arena, &config->resource_defaults);
        return fault ? mu_text_make(arena, "defaults: %s", fault) : NULL;
    }
    resource = &config->resources[index];
    fault = values_validate(arena, &resource->meta);
    if (!fault && MU_ANY(op, resource->ops, resource->ops_count, has_target(&op->meta))) {
        fault =
            "an operation cannot have a health-check; set it as a meta attribute of the resource";
    }
    if (!fault && mu_health_check_is_set(resource)) {
        fault = carrier_validate(resource);
        fault = fault ? fault : text_use_validate(arena, config, index);
        fault = fault ? fault : monitors_validate(arena, config, index);
    }
    return fault ? mu_text_make(arena, "resource \"%.80s\": %s", resource->id, fault) : NULL;
}

const char *
mu_health_check_validate_change(struct mu_arena *arena, const struct mu_config *config,
                                const struct mu_config *former)
{
    for (uint32_t i = 0; i < config->resources_count; i++) {
        const char *fault = mu_health_check_validate(arena, config, i);
        uint32_t before = fault && former ? mu_config_find_resource(former, config->resources[i].id)
                                          : MU_CONFIG_NONE;

        if (fault &&
            (before == MU_CONFIG_NONE || !mu_health_check_validate(arena, former, before))) {
            return fault;
        }
    }
    return former && mu_health_check_validate(arena, former, MU_CONFIG_NONE)
               ? NULL
               : mu_health_check_validate(arena, config, MU_CONFIG_NONE);
}

static void
privileged_values_add(struct mu_text_buffer *text, const char *owner,
                      const struct mu_config_blocks *blocks)
{
    for (uint32_t i = 0; i < blocks->count; i++) {
        for (uint32_t k = 0; k < blocks->blocks[i].pairs_count; k++) {
            const struct mu_pair *pair = &blocks->blocks[i].pairs[k];

            if (pair->value && mu_names_is_among(pair->name, MU_HEALTH_PRIVILEGED_OPTIONS)) {
                mu_text_buffer_add(text, "%s %s %zu %s\n", owner, pair->name, strlen(pair->value),
                                   pair->value);
            }
        }
    }
}

const char *
mu_health_check_join_privileged(struct mu_arena *arena, const struct mu_config *config)
{
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, arena);
    privileged_values_add(&text, "", &config->resource_defaults);
    for (uint32_t i = 0; i < config->resources_count; i++) {
        privileged_values_add(&text, config->resources[i].id, &config->resources[i].meta);
    }
    return text.data ? text.data : "";
}

struct mu_exec_request
mu_health_check_make_request(struct mu_arena *arena, const struct mu_health_check *check,
                             const char *resource, enum mu_role role)
{
    const struct mu_pair params[] = {
        {MU_HEALTH_TARGET, mu_arena_strdup(arena, check->target)},
        {MU_HEALTH_ADDRESS, mu_arena_strdup(arena, check->address)},
        {MU_HEALTH_CA, mu_arena_strdup(arena, check->ca)},
        {MU_HEALTH_TEXT, mu_arena_strdup(arena, check->text)},
        {MU_HEALTH_TIMEOUT, mu_text_make(arena, "%lld", (long long)check->timeout_ms)},
        {MU_HEALTH_ROLE, mu_names_role(role)},
        {MU_HEALTH_DETAIL, "true"},
        {MU_HEALTH_NEEDS_CONSENT, check->needs_consent ? "true" : ""},
    };

    return (struct mu_exec_request){
        .op = {mu_arena_strdup(arena, resource), MU_HEALTH_OP, check->interval_ms},
        .agent_class = MU_AGENT_OTHER,
        .type = NAME,
        .timeout_ms =
            check->timeout_ms + (mu_health_check_is_command(check->target) ? 0 : HELPER_MARGIN_MS),
        .params = mu_arena_copy(arena, params, sizeof(params)),
        .params_count = MU_COUNT(params),
        .is_beside = true};
}

bool
mu_health_check_is_request(const struct mu_exec_request *request)
{
    return request->agent_class == MU_AGENT_OTHER && strcmp(request->op.name, MU_HEALTH_OP) == 0 &&
           mu_pair_find(request->params, request->params_count, MU_HEALTH_TARGET);
}
