/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "model/device.h"

#include <string.h>

#include "base/array.h"
#include "base/limits.h"
#include "base/text.h"
#include "base/value.h"
#include "model/fence_caps.h"
#include "model/fence_plugin.h"
#include "model/lease.h"
#include "model/names.h"
#include "model/option.h"
#include "model/status.h"

/* Some devices take one session at a time, and have others to serve. */
enum { CHECK_MS_MIN = 60000 };

static const char pair_ends[] = "; \t\n";
static const char pair_name_ends[] = ":=; \t\n";

bool
mu_device_is_fencing_requested(const char *terminate)
{
    return mu_value_bool(terminate, false) || mu_value_number(terminate, 0) > 0;
}

bool
mu_device_is_enabled(const struct mu_config *config, uint32_t index)
{
    const struct mu_config_resource *resource = &config->resources[index];
    const struct mu_params_context context = {.config = config,
                                              .resource = index};
    const char *role;

    if (resource->kind != MU_RESOURCE_PRIMITIVE ||
        resource->agent_class != MU_AGENT_FENCE) {
        return false;
    }
    role = mu_params_meta(&context, "target-role", NULL);
    return !role || mu_text_casecmp(role, "Stopped") != 0;
}

bool
mu_device_unfences(const struct mu_params_context *device)
{
    const char *provides = mu_params_meta(device, "provides", device->next);

    return provides && mu_text_casecmp(provides, "unfencing") == 0;
}

int64_t
mu_device_check_interval_ms(const struct mu_config *config)
{
    int64_t interval_ms = config->options.fencing_check_interval_ms;

    for (uint32_t i = 0; i < config->resources_count; i++) {
        if (config->options.fencing_enabled && interval_ms > 0 &&
            mu_device_is_enabled(config, i)) {
            return interval_ms > CHECK_MS_MIN ? interval_ms : CHECK_MS_MIN;
        }
    }
    return 0;
}

const char *
mu_device_param(const struct mu_params_context *device, const char *name)
{
    const struct mu_rule_input input = {.now_ms = device->now_ms};

    return mu_config_lookup(&device->config->resources[device->resource].params,
                            name, &input, NULL);
}

/* Returns the port that the parameters name, whatever the victim; or null. */
static const char *
port_fixed(const struct mu_params_context *device)
{
    static const char *const usual[] = {"plug", "port"};
    const char *argument = mu_device_param(device, "pcmk_host_argument");

    for (size_t i = 0; i < sizeof(usual) / sizeof(usual[0]); i++) {
        const char *port =
            mu_device_param(device, argument ? argument : usual[i]);

        if (port && strcmp(port, "dynamic") != 0) {
            return port;
        }
    }
    return NULL;
}

/* Returns the next character of the word at '*at', which ends at one of 'ends' unless a backslash
 * precedes it. At the end of the word, returns 0 and stays there. */
static char
word_next(const char **at, const char *ends)
{
    if (!**at || strchr(ends, **at)) {
        return '\0';
    }
    if (**at == '\\' && (*at)[1] != '\0') {
        (*at)++;
    }
    return *(*at)++;
}

/* Copies the word at '*at', and leaves '*at' at its end. */
static const char *
word_take(struct mu_arena *arena, const char **at, const char *ends)
{
    size_t length = 0;
    char *word;

    for (const char *end = *at; word_next(&end, ends);) {
        length++;
    }
    word = mu_arena_new(arena, char, length + 1);
    for (size_t i = 0; i < length; i++) {
        word[i] = word_next(at, ends);
    }
    return word;
}

/* Tells whether the word at '*at' is 'name', and leaves '*at' at its end. It allocates nothing,
 * because a list of all nodes is searched for each node. */
static bool
word_match(const char **at, const char *ends, const char *name)
{
    bool is_equal = true;

    for (char next; (next = word_next(at, ends)); name += *name != '\0') {
        is_equal = is_equal && (next == *name || mu_text_casecmp((char[]){next, '\0'},
                                                                 (char[]){*name, '\0'}) == 0);
    }
    return is_equal && !*name;
}

/* Takes the next pair at '*at'; its value is empty when it is none. False at
 * the end. */
static bool
pair_take(struct mu_arena *arena, const char **at, struct mu_pair *ret_pair)
{
    *at += strspn(*at, pair_ends);
    if (!**at) {
        return false;
    }
    *ret_pair = (struct mu_pair){word_take(arena, at, pair_name_ends), ""};
    if (**at == ':' || **at == '=') {
        (*at)++;
        ret_pair->value = word_take(arena, at, pair_ends);
    }
    return true;
}

const char *
mu_device_map_find(struct mu_arena *arena, const char *map, const char *name)
{
    while (*(map += strspn(map, pair_ends))) {
        bool is_match = word_match(&map, pair_name_ends, name);

        if (*map == ':' || *map == '=') {
            const char *value = ++map;

            if (!word_match(&map, pair_ends, "") && is_match) {
                return word_take(arena, &value, pair_ends);
            }
        }
    }
    return NULL;
}

uint32_t
mu_device_limit(const char *text)
{
    int64_t limit = 1;

    if (!text || mu_text_parse_int64(text, &limit) < 0 || limit == 0) {
        return 1; /* Zero would fence nobody. */
    }
    return limit < 0 || limit > UINT32_MAX ? UINT32_MAX : (uint32_t)limit;
}

/* Judges a list of pairs; with 'option' each value is one of that. */
static const char *
map_judge(struct mu_arena *arena, const char *map,
          const struct mu_option *option)
{
    struct mu_pair pair;

    while (pair_take(arena, &map, &pair)) {
        const char *fault = !*pair.value ? "is not a NODE:VALUE pair such as "
                                           "node1:4"
                            : option
                                ? mu_option_judge(option, pair.value, arena)
                                : NULL;

        if (fault) {
            return mu_text_make(arena, "is invalid for node %s: \"%s\" %s",
                                pair.name, *pair.value ? pair.value : pair.name,
                                fault);
        }
    }
    return NULL;
}

const char *
mu_device_judge(struct mu_arena *arena, const char *name, const char *value)
{
    const struct mu_option *option = mu_option_find(MU_SCOPE_DEVICE, name);

    if ((strcmp(name, "pcmk_reboot_action") == 0 ||
         strcmp(name, "pcmk_off_action") == 0 || strcmp(name, "action") == 0) &&
        mu_fence_caps_is_harmless_action(value)) {
        return "would not fence the node; remove this parameter, or specify an "
               "action that fences the node";
    }
    if (!option) {
        return strncmp(name, "pcmk_", strlen("pcmk_")) == 0
                   ? "has no effect: unknown parameter; see "
                     "muster-properties(7)"
                   : NULL;
    }
    if (strcmp(name, "pcmk_host_map") == 0) {
        return map_judge(arena, value, NULL);
    }
    return option->type == MU_OPTION_DURATION && strpbrk(value, ":=")
               ? map_judge(arena, value, option)
               : mu_option_judge(option, value, arena);
}

static bool
list_has(const char *list, const char *name)
{
    static const char blanks[] = ",; \t\n";

    while (*(list += strspn(list, blanks))) {
        if (word_match(&list, blanks, name)) {
            return true;
        }
    }
    return false;
}

/* Whether two names have the same first label; addresses have none. */
static bool
is_same_host(struct mu_arena *arena, const char *a, const char *b)
{
    return a[strspn(a, "0123456789.")] != '\0' &&
           mu_text_casecmp(word_take(arena, &a, "."),
                           word_take(arena, &b, ".")) == 0;
}

/* Returns the entry of 'device' that is probably meant as 'target', with the name
 * of its parameter; or null. */
static const char *
near_entry(struct mu_arena *arena, const struct mu_params_context *device,
           const char *target)
{
    static const char separators[] = ",; \t\n";
    const char *list = mu_device_param(device, "pcmk_host_list");
    const char *map = mu_device_param(device, "pcmk_host_map");
    struct mu_pair pair;

    while (list && *(list += strspn(list, separators))) {
        const char *name = word_take(arena, &list, separators);

        if (is_same_host(arena, name, target)) {
            return mu_text_make(arena, "\"%s\" in pcmk_host_list", name);
        }
    }
    while (map && pair_take(arena, &map, &pair)) {
        if (is_same_host(arena, pair.name, target) ||
            is_same_host(arena, pair.value, target)) {
            return mu_text_make(arena, "\"%s:%s\" in pcmk_host_map (NODE:PORT)",
                                pair.name, pair.value);
        }
    }
    return NULL;
}

const char *
mu_device_near_miss(struct mu_arena *arena,
                    const struct mu_params_context *context, const char *target)
{
    struct mu_params_context device = *context;

    for (uint32_t i = 0; i < context->config->resources_count; i++) {
        const char *entry;

        device.resource = i;
        entry = mu_device_is_enabled(context->config, i) &&
                        !mu_device_knows(arena, &device, target, NULL)
                    ? near_entry(arena, &device, target)
                    : NULL;
        if (entry) {
            return mu_text_make(arena,
                                "fence device \"%s\" has %s, but the node's "
                                "name is \"%s\"; use that name in the device's "
                                "parameter",
                                context->config->resources[i].id, entry,
                                target);
        }
    }
    return NULL;
}

static bool
is_listed(struct mu_arena *arena, const char *list, const char *map, const char *name)
{
    return (list && list_has(list, name)) || (map && mu_device_map_find(arena, map, name));
}

bool
mu_device_knows(struct mu_arena *arena, const struct mu_params_context *device,
                const char *target, const char **ret_port)
{
    const char *map = mu_device_param(device, "pcmk_host_map");
    const char *list = mu_device_param(device, "pcmk_host_list");
    const char *check = mu_device_param(device, "pcmk_host_check");
    const char *port = map ? mu_device_map_find(arena, map, target) : NULL;
    const char *type = device->config->resources[device->resource].type;
    bool is_plugin = !device->ignores_plugins && mu_fence_plugin_is_type(type);
    const char *host = is_plugin && mu_fence_plugin_has_one_host(type)
                           ? mu_device_param(device, "hostname")
                           : NULL;

    if (port && ret_port) {
        *ret_port = port;
    }
    /* A list can give that machine another name, but cannot add a second machine. */
    if (host && mu_text_casecmp(host, target) != 0) {
        return is_listed(arena, list, map, target) && !is_listed(arena, list, map, host) &&
               !MU_ANY(node, device->config->nodes, device->config->nodes_count,
                       mu_text_casecmp(node->name, target) != 0 &&
                           (mu_text_casecmp(node->name, host) == 0 ||
                            is_listed(arena, list, map, node->name)));
    }
    if (port || (list && list_has(list, target))) {
        return true;
    }
    if (check && strcmp(check, "static-list") != 0) {
        return true; /* The device is asked, or takes whatever comes. */
    }
    if (list || map || check) {
        return false;
    }
    port = is_plugin ? NULL : port_fixed(device);
    return !port || mu_text_casecmp(port, target) == 0;
}

int64_t
mu_device_delay_ms(struct mu_arena *arena,
                   const struct mu_params_context *device, const char *name,
                   const char *target)
{
    const char *text = mu_device_param(device, name);
    int64_t delay_ms = 0;

    if (text && strpbrk(text, ":=")) {
        text = mu_device_map_find(arena, text, target);
    }
    return text && mu_text_parse_duration(text, &delay_ms) == 0 && delay_ms > 0
               ? delay_ms
               : 0;
}

const char *
mu_device_find_unknown_delay_target(struct mu_arena *arena, const struct mu_params_context *device)
{
    const struct mu_config *config = device->config;
    const char *text = mu_device_param(device, "pcmk_delay_base");
    struct mu_pair pair;

    if (!text || !strpbrk(text, ":=") ||
        !MU_ANY(node, config->nodes, config->nodes_count, node->kind == MU_NODE_MEMBER)) {
        return NULL;
    }
    while (pair_take(arena, &text, &pair)) {
        if (!MU_ANY(node, config->nodes, config->nodes_count,
                    mu_text_casecmp(node->name, pair.name) == 0)) {
            return pair.name;
        }
    }
    return NULL;
}

static bool
location_is_of(const struct mu_config_location *location, uint32_t resource)
{
    if (location->resource == resource) {
        return true;
    }
    if (MU_ANY(match, location->matches, location->matches_count, match->resource == resource)) {
        return true;
    }
    for (uint32_t i = 0; i < location->sets_count; i++) {
        const struct mu_config_set *set = &location->sets[i];

        for (uint32_t k = 0; k < set->resources_count; k++) {
            if (set->resources[k] == resource) {
                return true;
            }
        }
    }
    return false;
}

/* Tells whether 'location' bans from the node or, unless 'is_ban', admits to it. */
static bool
location_says(const struct mu_config_location *location,
              const struct mu_params_context *device, bool is_ban)
{
    const struct mu_rule_input input = {.now_ms = device->now_ms,
                                        .node_lookup = mu_params_lookup_node,
                                        .node_context = device,
                                        .params_lookup = mu_params_lookup_param,
                                        .meta_lookup = mu_params_lookup_meta,
                                        .resource_context = device};

    if (is_ban && location->role == MU_ROLE_PROMOTED) {
        return false;
    }
    if (location->node) {
        return (is_ban ? location->score <= -MU_SCORE_INFINITY : location->score >= 0) &&
               mu_text_casecmp(location->node, device->node->name) == 0;
    }
    for (uint32_t i = 0; i < location->rules_count; i++) {
        const struct mu_config_location_rule *rule = &location->rules[i];
        bool is_score = is_ban ? !rule->score_attribute && rule->score <= -MU_SCORE_INFINITY &&
                                     rule->role != MU_ROLE_PROMOTED
                               : rule->score_attribute || rule->score >= 0;

        if (is_score && mu_rule_is_true(rule->rule, &input, NULL)) {
            return true;
        }
    }
    return false;
}

enum mu_device_cover
mu_device_cover(struct mu_arena *arena, const struct mu_params_context *context,
                const char *target)
{
    struct mu_params_context device = *context;
    enum mu_device_cover cover = MU_DEVICE_NONE;

    for (uint32_t i = 0; i < context->config->resources_count; i++) {
        device.resource = i;
        if (!mu_device_is_enabled(context->config, i)) {
            continue;
        }
        if (mu_device_knows(arena, &device, target, NULL)) {
            return MU_DEVICE_KNOWS;
        }
        cover = MU_DEVICE_MISSES;
    }
    return cover;
}

static bool
is_located(const struct mu_params_context *device, bool is_ban)
{
    const struct mu_config *config = device->config;

    for (uint32_t i = 0; device->node && i < config->locations_count; i++) {
        uint32_t at = device->resource;

        while (at != MU_CONFIG_NONE &&
               !location_is_of(&config->locations[i], at)) {
            at = config->resources[at].parent;
        }
        if (at != MU_CONFIG_NONE &&
            location_says(&config->locations[i], device, is_ban)) {
            return true;
        }
    }
    return false;
}

bool
mu_device_is_banned(const struct mu_params_context *device)
{
    return is_located(device, true);
}

bool
mu_device_is_opted_in(const struct mu_params_context *device)
{
    return is_located(device, false);
}

bool
mu_device_level_works(struct mu_arena *arena,
                      const struct mu_params_context *context,
                      const struct mu_config_level *level, const char *target)
{
    struct mu_params_context device = *context;

    for (uint32_t i = 0; i < level->devices_count; i++) {
        device.resource =
            mu_config_find_resource(device.config, level->devices[i]);
        if (device.resource == MU_CONFIG_NONE ||
            !mu_device_is_enabled(device.config, device.resource) ||
            !mu_device_knows(arena, &device, target, NULL)) {
            return false;
        }
    }
    return level->devices_count > 0;
}

bool
mu_device_level_is_for(const struct mu_config_level *level, const char *target,
                       const char *value)
{
    if (level->target) {
        return mu_text_casecmp(level->target, target) == 0;
    }
    if (level->target_attribute && level->target_value) {
        return value && strcmp(value, level->target_value) == 0;
    }
    return level->target_pattern &&
           mu_config_pattern_fits(level->target_pattern, target);
}

const struct mu_config_level *
mu_device_topology_find(const struct mu_params_context *context)
{
    const struct mu_config_level *found = NULL;

    for (uint32_t i = 0; i < context->config->levels_count; i++) {
        const struct mu_config_level *level = &context->config->levels[i];
        const char *value =
            level->target_attribute
                ? mu_params_node_attribute(context, level->target_attribute,
                                           NULL)
                : NULL;

        if (mu_device_level_is_for(level, context->node->name, value)) {
            if (level->target) {
                return level;
            }
            found = found ? found : level;
        }
    }
    return found;
}

bool
mu_device_level_belongs(const struct mu_config_level *level,
                        const struct mu_config_level *first)
{
    if (level->target || first->target) {
        return level->target && first->target &&
               mu_text_casecmp(level->target, first->target) == 0;
    }
    return mu_text_equal_or_null(level->target_pattern, first->target_pattern) &&
           mu_text_equal_or_null(level->target_attribute, first->target_attribute) &&
           mu_text_equal_or_null(level->target_value, first->target_value);
}

uint32_t
mu_device_find_first(struct mu_arena *arena, struct mu_params_context context, const char *target)
{
    const struct mu_config *config = context.config;
    const struct mu_status_node node = {.name = target};
    const struct mu_config_level *topology;
    const struct mu_config_level *first = NULL;

    if (MU_ANY(level, config->levels, config->levels_count, level->target_attribute)) {
        return MU_CONFIG_NONE;
    }
    context.node = &node;
    topology = mu_device_topology_find(&context);
    context.node = NULL;
    for (uint32_t i = 0; topology && i < config->levels_count; i++) {
        const struct mu_config_level *level = &config->levels[i];

        if (mu_device_level_belongs(level, topology) && (!first || level->level < first->level) &&
            level->devices_count > 0 && mu_device_level_works(arena, &context, level, target)) {
            first = level;
        }
    }
    for (uint32_t i = 0; !topology && i < config->devices_count; i++) {
        context.resource = config->devices[i];
        if (mu_device_is_enabled(config, context.resource) &&
            !mu_lease_is_device(config, context.resource) &&
            mu_device_knows(arena, &context, target, NULL)) {
            return context.resource;
        }
    }
    return first ? mu_config_find_resource(config, first->devices[0]) : MU_CONFIG_NONE;
}
