/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes the resources that a bundle implies. Names and parameters are those of
 * Pacemaker to the byte: histories hold digests of them. */
#include <string.h>

#include "base/limits.h"
#include "base/text.h"
#include "model/config_bundle.h"
#include "model/config_read.h"
#include "model/names.h"

enum {
    MONITOR_INTERVAL_MS = 60000,    /* Of containers and addresses. */
    CONNECTION_INTERVAL_MS = 30000, /* Of the monitor of a connection. */
    OCTETS_COUNT = 4,
    OCTET_LAST = 254, /* The highest that a replica gets. */
    PARTS_MAX = 3,    /* Of one replica. */
};

struct maker {
    struct mu_config_reader *reader;
    struct mu_arena *arena;
    struct mu_config_bundle *bundle;
    const char *id;
    uint32_t index; /* Of the bundle. */
    bool has_primitive;
    const char **addresses; /* By replica; null without ip-range-start. */
    MU_VEC(struct mu_config_resource) parts;
};

#define BLOCKS(arena, ...) \
    mu_config_blocks_make(arena, (const struct mu_pair[]){__VA_ARGS__}, \
                          sizeof((const struct mu_pair[]){__VA_ARGS__}) / sizeof(struct mu_pair))

static struct mu_config_resource *
implicit_resource_add(struct maker *maker, enum mu_resource_kind kind, const char *id)
{
    struct mu_config_resource *part = mu_vec_add(maker->reader->scratch, &maker->parts);

    *part = (struct mu_config_resource){.id = id,
                                        .kind = kind,
                                        .parent = maker->index,
                                        .first_child = MU_CONFIG_NONE,
                                        .is_implied = true,
                                        .is_only_kept = true};
    return part;
}

/* Adds an OCF primitive with a monitor. */
static struct mu_config_resource *
primitive_add(struct maker *maker, const char *id, const char *type)
{
    struct mu_config_resource *part = implicit_resource_add(maker, MU_RESOURCE_PRIMITIVE, id);
    struct mu_config_op *monitor = mu_arena_new(maker->arena, struct mu_config_op, 1);
    bool is_connection = mu_config_is_connection("pacemaker", type);

    monitor->name = "monitor";
    monitor->interval_ms = is_connection ? CONNECTION_INTERVAL_MS : MONITOR_INTERVAL_MS;
    monitor->id =
        mu_text_make(maker->arena, "%s-monitor-%ds", id, (int)(monitor->interval_ms / 1000));
    if (is_connection) {
        monitor->meta = BLOCKS(maker->arena, {"timeout", "30s"});
    }
    part->agent_class = MU_AGENT_OCF;
    part->class_name = "ocf";
    part->provider = is_connection ? "pacemaker" : "heartbeat";
    part->type = type;
    part->ops = monitor;
    part->ops_count = 1;
    return part;
}

/* Returns the address after 'last', or null if there is none. */
static const char *
address_next(struct mu_arena *arena, const char *last)
{
    unsigned octets[OCTETS_COUNT] = {0};
    unsigned at = 0;

    for (const char *c = last; *c; c++) {
        if (*c == '.' && at + 1 < OCTETS_COUNT) {
            at++;
        } else if (*c >= '0' && *c <= '9' && octets[at] <= OCTET_LAST) {
            octets[at] = octets[at] * 10 + (unsigned)(*c - '0');
        } else {
            return NULL;
        }
    }
    if (at + 1 < OCTETS_COUNT || (octets[2] >= OCTET_LAST && octets[3] >= OCTET_LAST)) {
        return NULL;
    }
    if (octets[3] >= OCTET_LAST) {
        octets[2]++;
        octets[3] = 0;
    }
    return mu_text_make(arena, "%u.%u.%u.%u", octets[0], octets[1], octets[2], octets[3] + 1);
}

/* Returns false if there are not enough of them. */
static bool
addresses_make(struct maker *maker)
{
    const char *address = maker->bundle->ip_range_start;

    if (!address) {
        return true;
    }
    maker->addresses =
        mu_arena_new(maker->reader->scratch, const char *, (size_t)maker->bundle->replicas);
    for (int32_t i = 0; i < maker->bundle->replicas; i++) {
        if (!address) {
            return false;
        }
        maker->addresses[i] = address;
        address = address_next(maker->arena, address);
    }
    return true;
}

static const char *
control_port(const struct maker *maker)
{
    return maker->bundle->control_port ? maker->bundle->control_port : MU_BUNDLE_CONTROL_PORT;
}

/* The parameters of one container while they are written. */
struct launch {
    const struct maker *maker;
    const char *name;    /* The name of the replica. */
    const char *address; /* Or null. */
    struct mu_text_buffer options;
    struct mu_text_buffer directories; /* Which the agent creates. */
};

static void
mount_add(struct launch *launch, const struct mu_config_storage *storage)
{
    const char *source = storage->source;

    if (!source || !storage->target) {
        return;
    }
    if (storage->is_source_root) {
        source = mu_text_make(launch->maker->reader->scratch, "%s/%s", source, launch->name);
        mu_text_buffer_add(&launch->directories, "%s%s", launch->directories.data ? "," : "",
                           source);
    }
    mu_text_buffer_add(&launch->options, " -v %s:%s%s%s", source, storage->target,
                       storage->options ? ":" : "", storage->options ? storage->options : "");
}

static void
mounts_add(struct launch *launch)
{
    static const struct mu_config_storage key = {.source = MU_BUNDLE_KEY_PATH,
                                                 .target = MU_BUNDLE_KEY_PATH};
    static const struct mu_config_storage logs = {
        .source = MU_BUNDLE_LOG_ROOT, .is_source_root = true, .target = "/var/log"};
    const struct mu_config_bundle *bundle = launch->maker->bundle;
    bool has_logs = false;

    for (uint32_t i = 0; i < bundle->storages_count; i++) {
        mount_add(launch, &bundle->storages[i]);
        has_logs = has_logs || mu_text_equal_or_null(bundle->storages[i].target, logs.target);
    }
    if (launch->maker->has_primitive) {
        mount_add(launch, &key);
        if (!has_logs) {
            mount_add(launch, &logs);
        }
    }
}

static void
port_add(struct launch *launch, const struct mu_config_port *port)
{
    const char *outer = port->port ? port->port : port->range;
    const char *inner = port->port && port->internal_port ? port->internal_port : outer;

    if (!outer || !*outer) {
        return;
    }
    if (launch->address) {
        mu_text_buffer_add(&launch->options, " -p %s:%s:%s", launch->address, outer, inner);
    } else if (!mu_text_equal_or_null(launch->maker->bundle->network, "host")) {
        mu_text_buffer_add(&launch->options, " -p %s:%s", outer, inner);
    }
}

static void
run_options_write(struct launch *launch)
{
    const struct maker *maker = launch->maker;
    const struct mu_config_bundle *bundle = maker->bundle;
    struct mu_text_buffer *text = &launch->options;

    if (strcmp(bundle->runtime, "docker") == 0) {
        mu_text_buffer_add(text, " --restart=no");
    }
    if (launch->address) {
        mu_text_buffer_add(text, " -h %s", launch->name);
    }
    mu_text_buffer_add(text, " -e PCMK_stderr=1");
    if (bundle->network) {
        mu_text_buffer_add(text, " --net=%s", bundle->network);
    }
    mu_text_buffer_add(text, " -e PCMK_remote_port=%s", control_port(maker));
    mounts_add(launch);
    for (uint32_t i = 0; i < bundle->ports_count; i++) {
        port_add(launch, &bundle->ports[i]);
    }
    if (maker->has_primitive) {
        port_add(launch, &(struct mu_config_port){.port = control_port(maker)});
    }
    if (bundle->options) {
        mu_text_buffer_add(text, " %s", bundle->options);
    }
    mu_text_buffer_add(text, " ");
    for (int32_t i = 0; launch->address && bundle->add_host && i < bundle->replicas; i++) {
        mu_text_buffer_add(text, " --add-host=%s-%d:%s", maker->id, (int)i, maker->addresses[i]);
    }
}

static void
container_add(struct maker *maker, struct launch *launch, const char *id)
{
    const struct mu_config_bundle *bundle = maker->bundle;
    const char *command = bundle->run_command;
    const char *options;
    const char *directories;

    mu_text_buffer_init(&launch->options, maker->reader->scratch);
    mu_text_buffer_init(&launch->directories, maker->reader->scratch);
    run_options_write(launch);
    options = mu_arena_strdup(maker->arena, launch->options.data);
    directories = mu_arena_strdup(maker->arena, launch->directories.data);
    if (!command && maker->has_primitive) {
        command = MU_BUNDLE_RUN_COMMAND;
    }
    primitive_add(maker, id, bundle->runtime)->params = BLOCKS(
        maker->arena, {"image", bundle->image}, {"allow_pull", "true"}, {"force_kill", "false"},
        {"reuse", "false"}, {"run_opts", options}, {"mount_points", directories ? directories : ""},
        {"run_cmd", command}, {"monitor_cmd", "/bin/true"});
}

static void
ip_resource_add(struct maker *maker, const char *address)
{
    const struct mu_config_bundle *bundle = maker->bundle;
    char *id = mu_arena_strdup(
        maker->arena, mu_text_make(maker->reader->scratch, "%s-ip-%s", maker->id, address));

    for (char *colon = strchr(id, ':'); colon; colon = strchr(colon, ':')) {
        *colon = '.'; /* A colon would introduce the number of an instance. */
    }
    primitive_add(maker, id, "IPaddr2")->params =
        BLOCKS(maker->arena, {"ip", address}, {"nic", bundle->host_interface},
               {"cidr_netmask", bundle->host_netmask ? bundle->host_netmask : "32"});
}

static void
replica_add(struct maker *maker, int32_t number)
{
    const char *container =
        mu_text_make(maker->arena, "%s-%s-%d", maker->id, maker->bundle->runtime, (int)number);
    struct launch launch = {
        .maker = maker,
        .name = mu_text_make(maker->arena, "%s-%d", maker->id, (int)number),
        .address = maker->addresses ? maker->addresses[number] : NULL,
    };
    struct mu_config_resource *connection;

    container_add(maker, &launch, container);
    if (launch.address) {
        ip_resource_add(maker, launch.address);
    }
    if (maker->has_primitive) {
        connection = primitive_add(maker, launch.name, "remote");
        connection->meta = BLOCKS(maker->arena, {"container", container});
        connection->params =
            BLOCKS(maker->arena, {"addr", launch.address ? launch.address : MU_BUNDLE_HOST_ADDRESS},
                   {"port", control_port(maker)});
    }
}

static void
clone_add(struct maker *maker)
{
    const struct mu_config_bundle *bundle = maker->bundle;
    struct mu_arena *arena = maker->arena;
    bool is_promotable = bundle->promoted_max > 0;
    const char *id = mu_text_make(arena, "%s-%s", maker->id, is_promotable ? "master" : "clone");
    const char *replicas = mu_text_make(arena, "%d", (int)bundle->replicas);
    const char *per_host = mu_text_make(arena, "%d", (int)bundle->replicas_per_host);
    const char *promoted = mu_text_make(arena, "%d", (int)bundle->promoted_max);

    implicit_resource_add(maker, MU_RESOURCE_CLONE, id)->meta =
        BLOCKS(arena, {"ordered", "true"}, {"clone-max", replicas}, {"clone-node-max", per_host},
               {"globally-unique", bundle->replicas_per_host > 1 ? "true" : "false"},
               {"promotable", is_promotable ? "true" : NULL},
               {"promoted-max", is_promotable ? promoted : NULL});
}

/* Returns why the bundle cannot have replicas, with the remedy; or null. */
static const char *
settings_check(struct maker *maker)
{
    const struct mu_config_bundle *bundle = maker->bundle;

    if (!bundle->runtime || strcmp(bundle->runtime, "rkt") == 0) {
        return "its container runtime is not supported; use podman or docker";
    }
    if (maker->has_primitive && !bundle->ip_range_start && !bundle->control_port) {
        return "its primitive cannot be reached; set ip-range-start or control-port in its "
               "network";
    }
    if (bundle->replicas > MU_INSTANCES_COUNT_MAX ||
        maker->index + (uint32_t)bundle->replicas * PARTS_MAX + 2 >= MU_RESOURCES_COUNT_MAX) {
        return "it has too many replicas; reduce replicas";
    }
    if (!addresses_make(maker)) {
        return "ip-range-start is not followed by an IPv4 address for each replica; choose "
               "another address";
    }
    return NULL;
}

/* Likewise for the ids of what has been made. */
static const char *
id_collisions_check(const struct maker *maker)
{
    const struct mu_config_reader *reader = maker->reader;

    for (size_t i = 0; i < maker->parts.count; i++) {
        const char *id = maker->parts.items[i].id;
        uint32_t other = mu_index_find(&reader->elements_index, id);

        if (strlen(id) >= MU_NAME_SIZE_MAX) {
            return "the ids of its parts would be too long; shorten its id";
        }
        if (mu_config_find_resource(reader->config, id) != MU_CONFIG_NONE ||
            (other != MU_INDEX_NONE && mu_names_is_among(mu_doc_name(reader->elements.items[other]),
                                                         "primitive group clone master bundle"))) {
            return mu_text_make(reader->scratch,
                                "it needs the id \"%s\", which another resource has; rename one "
                                "of them",
                                id);
        }
    }
    return NULL;
}

const struct mu_config_resource *
mu_config_bundle_imply(struct mu_config_reader *reader, const struct mu_doc_element *element,
                       struct mu_config_resource *resource, uint32_t index)
{
    struct maker maker = {
        .reader = reader,
        .arena = reader->arena,
        .bundle = mu_config_bundle_read(reader, element),
        .id = resource->id,
        .index = index,
        .has_primitive = mu_doc_first_named(element, "primitive") != NULL,
    };
    struct mu_config_bundle *bundle = maker.bundle;
    const char *fault = settings_check(&maker);

    if (!fault && maker.has_primitive && !bundle->ip_range_start && bundle->replicas_per_host > 1) {
        mu_config_reader_warn(reader, element,
                              "replicas-per-host=%d is ignored: the replicas on a host would "
                              "share the control port; set ip-range-start",
                              (int)bundle->replicas_per_host);
        bundle->replicas_per_host = 1;
    }
    for (int32_t i = 0; !fault && i < bundle->replicas && mu_config_reader_may_go_on(reader); i++) {
        replica_add(&maker, i);
    }
    if (maker.has_primitive) {
        clone_add(&maker);
    }
    fault = fault ? fault : id_collisions_check(&maker);
    if (fault) {
        /* Only a warning: release 0.2 accepts all of this. */
        mu_config_reader_warn(reader, element, "the bundle is not started: %s", fault);
        bundle->replicas = 0;
        maker.parts.count = 0;
    }
    if (fault && maker.has_primitive) {
        /* Constraints may name the primitive. No document can have this id. */
        clone_add(&maker);
        maker.parts.items[0].id = mu_text_make(maker.arena, "%s#clone", maker.id);
    }
    resource->bundle = bundle;
    resource->children_count = (uint32_t)maker.parts.count;
    resource->first_child = maker.parts.count > 0 ? index + 1 : MU_CONFIG_NONE;
    return maker.parts.items;
}
