/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/drbd/params.h"

#include "base/array.h"
#include "base/scan.h"
#include "base/value.h"

/* The limits of DRBD and of drbdadm. */
enum { NAME_LENGTH_MAX = 63, PATH_LENGTH_MAX = 127, MINOR_MAX = 1048575 };

static bool
is_plain(const char *text, const char *punctuation, size_t length_max)
{
    for (const char *at = text; at && *at; at++) {
        const char lower = mu_scan_to_lower(*at);

        if (!mu_scan_is_digit(*at) && (lower < 'a' || lower > 'z') && !strchr(punctuation, *at)) {
            return false;
        }
    }
    return text && *text && strlen(text) <= length_max;
}

static bool
is_name(const char *text)
{
    return is_plain(text, "_.-", NAME_LENGTH_MAX) && *text != '-' && *text != '.';
}

bool
mu_drbd_params_parse_pairs(struct mu_arena *arena, const char *text,
                           struct mu_drbd_pairs *ret_pairs)
{
    const char *at = text ? text + strspn(text, " ") : "";

    for (size_t i = 0; i < MU_COUNT(ret_pairs->nodes); i++) {
        const size_t length = strcspn(at, " ");
        const size_t name = strcspn(at, "=");

        ret_pairs->nodes[i] = mu_arena_strndup(arena, at, name);
        if (name >= length || !is_name(ret_pairs->nodes[i])) {
            return false;
        }
        ret_pairs->values[i] = mu_arena_strndup(arena, at + name + 1, length - name - 1);
        at += length + strspn(at + length, " ");
    }
    return !*at && !mu_text_equal(ret_pairs->nodes[0], ret_pairs->nodes[1]);
}

const char *
mu_drbd_params_find_disk(struct mu_arena *arena, const char *text, const char *node)
{
    struct mu_drbd_pairs pairs;

    if (mu_drbd_params_parse_pairs(arena, text, &pairs)) {
        const size_t index = mu_text_equal(pairs.nodes[0], node) ? 0 : 1;

        text = mu_text_equal(pairs.nodes[index], node) ? pairs.values[index] : NULL;
    }
    return text && is_plain(text, "_.+/=:@-", PATH_LENGTH_MAX) && *text == '/' ? text : NULL;
}

static bool
value_reject(struct mu_errbuf *err, const char *name, const char *expected)
{
    mu_errbuf_set(err, "invalid value of parameter %s; expected %s", name, expected);
    return false;
}

static bool
hosts_parse(struct mu_arena *arena, const struct mu_drbd_settings *settings,
            struct mu_drbd_params *params, struct mu_errbuf *err)
{
    struct mu_drbd_pairs hosts;
    const bool is_pair = mu_drbd_params_parse_pairs(arena, settings->hosts, &hosts);
    const size_t own = is_pair && mu_text_equal_or_null(hosts.nodes[1], params->node) ? 1 : 0;

    if (!is_pair || !mu_ip_parse(hosts.values[own], &params->address) ||
        !mu_ip_parse(hosts.values[1 - own], &params->peer_address) ||
        params->address.size != params->peer_address.size ||
        mu_ip_equal(&params->address, &params->peer_address)) {
        return value_reject(err, "hosts",
                            "NODE=ADDRESS for two nodes, with two IP addresses of one family");
    }
    params->disk = mu_drbd_params_find_disk(arena, settings->disk, hosts.nodes[own]);
    if (!params->disk || !mu_drbd_params_find_disk(arena, settings->disk, hosts.nodes[1 - own])) {
        return value_reject(err, "disk", "the path of a device, or NODE=DEVICE for both hosts");
    }
    if (mu_text_equal_or_null(hosts.nodes[own], params->node)) {
        params->peer = hosts.nodes[1 - own];
    }
    return true;
}

bool
mu_drbd_params_parse(struct mu_arena *arena, const struct mu_drbd_settings *settings,
                     struct mu_drbd_params *ret_params, struct mu_errbuf *err)
{
    const int64_t minor = mu_value_number(settings->minor, -1);
    const int64_t port = mu_value_number(settings->port, 0);

    *ret_params = (struct mu_drbd_params){.id = settings->id, .node = settings->node};
    /* To drbdsetup, "all" means every resource. */
    if (!is_name(settings->resource) || mu_text_equal(settings->resource, "all")) {
        return value_reject(err, "resource",
                            "at most 63 letters, digits or characters of \"_.-\", and not \"all\"");
    }
    if (minor < 0 || minor > MINOR_MAX) {
        return value_reject(err, "minor", "a number from 0 to 1048575");
    }
    ret_params->resource = settings->resource;
    ret_params->minor = (int)minor;
    if (port < 1 || port > UINT16_MAX) {
        return value_reject(err, "port", "a number from 1 to 65535");
    }
    if (!is_plain(settings->secret, "_.+/=:@-", NAME_LENGTH_MAX)) {
        return value_reject(err, "secret", "1 to 63 letters, digits or characters of \"_.+/=:@-\"");
    }
    if (settings->id && !is_plain(settings->id, "_.:-", PATH_LENGTH_MAX)) {
        mu_errbuf_set(err, "invalid resource ID; expected at most 127 ASCII characters");
        return false;
    }
    ret_params->port = (int)port;
    ret_params->secret = settings->secret;
    return hosts_parse(arena, settings, ret_params, err);
}

static bool
is_listed(struct mu_arena *arena, const char *names, const char *node)
{
    return !names || strstr(mu_text_make(arena, " %s ", names), mu_text_make(arena, " %s ", node));
}

enum mu_drbd_holders
mu_drbd_params_parse_holders(struct mu_arena *arena, const struct mu_drbd_params *params,
                             const char *names)
{
    /* The handler does not know the name of the peer. */
    const bool has_peer = params->peer ? is_listed(arena, names, params->peer)
                                       : !mu_text_equal_or_null(names, params->node);

    if (!is_listed(arena, names, params->node)) {
        return MU_DRBD_OTHER;
    }
    return has_peer ? MU_DRBD_BOTH : MU_DRBD_SELF;
}

const char *
mu_drbd_params_format_endpoint(struct mu_arena *arena, const struct mu_ip *address, int port,
                               char separator)
{
    return mu_text_make(arena, address->size == MU_IP_V4_SIZE ? "ipv4%c%s:%d" : "ipv6%c[%s]:%d",
                        separator, mu_ip_format(address).text, port);
}

static void
options_format(struct mu_text_buffer *text, const char *const *options)
{
    for (; *options; options++) {
        const char *name = *options + strlen("--");
        const int length = (int)strcspn(name, "=");

        mu_text_buffer_add(text, "        %.*s %s;\n", length, name, name + length + 1);
    }
    mu_text_buffer_add(text, "    }\n");
}

const char *
mu_drbd_params_format_file(struct mu_arena *arena, const struct mu_drbd_params *params,
                           const char *hostname, const char *agent)
{
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, arena);
    mu_text_buffer_add(&text,
                       "# Generated by ocf:muster:drbd; see muster-drbd(7).\n"
                       "resource \"%s\" {\n"
                       "    device minor %d;\n"
                       "    disk \"%s\";\n"
                       "    meta-disk internal;\n"
                       "    disk {\n",
                       params->resource, params->minor, params->disk);
    options_format(&text, (const char *[]){MU_DRBD_DISK_OPTIONS, NULL});
    mu_text_buffer_add(&text, "    net {\n        shared-secret \"%s\";\n", params->secret);
    options_format(&text, (const char *[]){MU_DRBD_NET_OPTIONS, NULL});
    mu_text_buffer_add(&text,
                       "    handlers {\n"
                       "        fence-peer \"exec %s fence-peer %s %s\";\n"
                       "        split-brain \": >" MU_DRBD_RUN_DIRECTORY "/%s.split\";\n"
                       "    }\n",
                       agent, params->id, params->node, params->resource);
    mu_text_buffer_add(
        &text, "    on \"%s\" { address %s; }\n    on \"%s\" { address %s; }\n}\n", hostname,
        mu_drbd_params_format_endpoint(arena, &params->address, params->port, ' '),
        mu_text_equal(hostname, params->peer) ? params->node : params->peer,
        mu_drbd_params_format_endpoint(arena, &params->peer_address, params->port, ' '));
    return text.data;
}
