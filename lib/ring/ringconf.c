/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "ring/ringconf.h"

#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/digest.h"
#include "base/limits.h"
#include "base/text.h"
#include "model/names.h"

/* The profile is stored in a comment, because Corosync rejects unknown keys. */
static const char chosen[] = "# failover: ";

/* As Corosync reads it: a line opens a section, closes one, or is "key: value". */
struct line {
    size_t begin;
    size_t end;          /* Behind the line's end. */
    const char *key;     /* Of a pair or an opening; "" of others. */
    const char *value;   /* Of a pair, else null. */
    const char *section; /* Outermost one that the line is in, its opening and
                            closing included; "". */
    unsigned depth;      /* Sections around it, itself included if it opens or
                            closes one. */
    bool is_opening;
    bool is_closing;
};

struct lines {
    struct line *items;
    size_t count;
    const char *text;
    const char *newline;
};

/* A replacement for 'length' bytes. */
struct splice {
    size_t at;
    size_t length;
    const char *text;
};

enum { SPLICES_COUNT_MAX = 32, DEPTH_MAX = 16 };

struct edit {
    struct splice items[SPLICES_COUNT_MAX];
    size_t count;
};

static const char *
trimmed_copy(struct mu_arena *arena, const char *begin, const char *end)
{
    while (begin < end && strchr(" \t\r\n", *begin)) {
        begin++;
    }
    while (end > begin && strchr(" \t\r\n", end[-1])) {
        end--;
    }
    return mu_arena_strndup(arena, begin, (size_t)(end - begin));
}

static void
line_read(struct mu_arena *arena, const char *text, struct line *line)
{
    const char *all = trimmed_copy(arena, text + line->begin, text + line->end);
    const char *brace = strchr(all, '{');
    const char *colon = strchr(all, ':');

    line->key = "";
    if (*all == '#') {
        line->key = all;
    } else if (brace) {
        line->key = trimmed_copy(arena, all, brace);
        line->is_opening = true;
    } else if (colon) {
        line->key = trimmed_copy(arena, all, colon);
        line->value = trimmed_copy(arena, colon + 1, colon + strlen(colon));
    } else if (strchr(all, '}')) {
        line->is_closing = true;
    }
}

static struct lines
lines_read(struct mu_arena *arena, const char *text)
{
    struct lines lines = {.text = text, .newline = "\n"};
    size_t size = strlen(text);
    size_t at = strncmp(text, "\xef\xbb\xbf", 3) == 0 ? 3 : 0;
    const char *sections[DEPTH_MAX] = {"", ""};
    const char *first = strchr(text, '\n');
    unsigned depth = 0;
    size_t count = 1;

    if (first && first > text && first[-1] == '\r') {
        lines.newline = "\r\n";
    }
    for (size_t i = 0; i < size; i++) {
        count += text[i] == '\n';
    }
    lines.items = mu_arena_new(arena, struct line, count);
    while (at < size) {
        const char *end = strchr(text + at, '\n');
        struct line *line = &lines.items[lines.count++];

        line->begin = at;
        line->end = end ? (size_t)(end - text) + 1 : size;
        line_read(arena, text, line);
        if (line->is_opening && depth + 1 < DEPTH_MAX) {
            sections[++depth] = line->key;
        }
        line->depth = depth;
        line->section = depth > 0 ? sections[1] : "";
        if (line->is_closing && depth > 0) {
            depth--;
        }
        at = line->end;
    }
    return lines;
}

static bool
line_has_key(const struct line *line, const char *section, const char *key)
{
    return line->value && line->depth == 1 && strcmp(line->section, section) == 0 &&
           strcmp(line->key, key) == 0;
}

static uint32_t
u32_parse_or_zero(const char *text)
{
    int64_t value;

    return mu_text_parse_int64(text, &value) == 0 && value >= 0 && value <= UINT32_MAX
               ? (uint32_t)value
               : 0;
}

/* Returns the number of the link if 'line' is the address of a node. */
static int
line_link(const struct line *line)
{
    return line->value && strcmp(line->section, "nodelist") == 0 &&
                   strncmp(line->key, "ring", 4) == 0 && line->key[4] >= '0' &&
                   line->key[4] < '0' + MU_RINGCONF_LINKS_COUNT_MAX &&
                   strcmp(line->key + 5, "_addr") == 0
               ? line->key[4] - '0'
               : MU_RINGCONF_NO_LINK;
}

static void
node_read(struct mu_ringconf_node *node, const struct line *line)
{
    if (strcmp(line->key, "name") == 0) {
        node->name = line->value;
    } else if (strcmp(line->key, "nodeid") == 0) {
        node->id = u32_parse_or_zero(line->value);
    } else if (strcmp(line->key, "quorum_votes") == 0) {
        node->votes = line->value;
    } else if (line_link(line) != MU_RINGCONF_NO_LINK) {
        node->addresses[line_link(line)] = line->value;
    }
}

static void
nodelist_read(struct mu_ringconf *conf, const struct line *line)
{
    if (line->is_opening) {
        conf->nodes[conf->nodes_count++].name = "";
    } else if (line->value && conf->nodes_count > 0) {
        node_read(&conf->nodes[conf->nodes_count - 1], line);
        conf->links |= line_link(line) == MU_RINGCONF_NO_LINK ? 0 : 1U << line_link(line);
    } else if (line->is_closing && conf->nodes_count > 0) {
        struct mu_ringconf_node *node = &conf->nodes[conf->nodes_count - 1];

        if (!*node->name && node->addresses[0]) {
            node->name = node->addresses[0];
        }
    }
}

static void
addresses_compact(struct mu_ringconf_node *node, unsigned links)
{
    for (unsigned link = 0, count = 0; link < MU_RINGCONF_LINKS_COUNT_MAX; link++) {
        const char *address = node->addresses[link];

        node->addresses[link] = NULL;
        if (links >> link & 1) {
            node->addresses[count++] = address;
        }
    }
}

/* The reverse: indexes the addresses by link number. */
static struct mu_ringconf_node
addresses_spread(const struct mu_ringconf_node *node, unsigned links)
{
    struct mu_ringconf_node spread = *node;

    for (unsigned link = 0, count = 0; link < MU_RINGCONF_LINKS_COUNT_MAX; link++) {
        spread.addresses[link] =
            links >> link & 1 || links >> link == 0 ? node->addresses[count++] : NULL;
    }
    return spread;
}

void
mu_ringconf_read(struct mu_arena *arena, const char *text, struct mu_ringconf *ret_conf)
{
    struct lines lines = lines_read(arena, text);
    struct mu_ringconf *conf = ret_conf;

    *conf = (struct mu_ringconf){
        .cluster_name = "",
        .nodes = mu_arena_new(arena, struct mu_ringconf_node, lines.count + 1),
        .pace.step_ms = MU_TOKEN_PROFILE_STEP_MS,
    };
    for (size_t i = 0; i < lines.count; i++) {
        const struct line *line = &lines.items[i];

        if (line_has_key(line, "totem", "cluster_name")) {
            conf->cluster_name = line->value;
        } else if (line_has_key(line, "totem", "cluster_uuid")) {
            conf->cluster_uuid = line->value;
        } else if (line_has_key(line, "totem", "keyfile")) {
            conf->key_path = line->value;
        } else if (line_has_key(line, "totem", "token")) {
            conf->pace.token_ms = u32_parse_or_zero(line->value);
        } else if (line_has_key(line, "totem", "token_coefficient")) {
            conf->pace.step_ms = u32_parse_or_zero(line->value);
        } else if (strncmp(line->key, chosen, strlen(chosen)) == 0) {
            conf->pace.name = line->key + strlen(chosen);
        } else if (strcmp(line->section, "quorum") == 0 && line->is_opening &&
                   strcmp(line->key, "device") == 0) {
            conf->has_device = true;
        } else if (strcmp(line->section, "quorum") == 0 && conf->has_device && line->value &&
                   strcmp(line->key, "host") == 0) {
            conf->device_host = line->value;
        } else if (strcmp(line->section, "nodelist") == 0 && line->depth == 2) {
            nodelist_read(conf, line);
        }
    }
    for (uint32_t i = 0; i < conf->nodes_count; i++) {
        addresses_compact(&conf->nodes[i], conf->links);
    }
}

const struct mu_ringconf_node *
mu_ringconf_find_node(const struct mu_ringconf *conf, const char *name)
{
    return MU_FIND(node, conf->nodes, conf->nodes_count, strcmp(node->name, name) == 0);
}

bool
mu_ringconf_is_example(const struct mu_ringconf *conf)
{
    for (uint32_t i = 0; i < conf->nodes_count; i++) {
        const char *address = conf->nodes[i].addresses[0];

        if (address && strncmp(address, "127.", 4) != 0 && strcmp(address, "::1") != 0 &&
            strcmp(address, "localhost") != 0) {
            return false;
        }
    }
    return true;
}

static uint32_t
node_links_count(const struct mu_ringconf_node *node)
{
    uint32_t count = MU_RINGCONF_LINKS_COUNT_MAX;

    while (count > 0 && !node->addresses[count - 1]) {
        count--;
    }
    return count;
}

uint32_t
mu_ringconf_links_count(const struct mu_ringconf *conf)
{
    uint32_t most = 0;

    for (uint32_t i = 0; i < conf->nodes_count; i++) {
        uint32_t count = node_links_count(&conf->nodes[i]);

        most = count > most ? count : most;
    }
    return most;
}

static bool
is_valid_name(const char *text)
{
    static const char letters[] = "abcdefghijklmnopqrstuvwxyz"
                                  "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_:";

    return *text && *text != '-' && strlen(text) < MU_NAME_SIZE_MAX &&
           text[strspn(text, letters)] == '\0';
}

int
mu_ringconf_check_node(const struct mu_ringconf_node *node, struct mu_errbuf *err)
{
    if (!node->name || !is_valid_name(node->name) || strchr(node->name, ':')) {
        mu_errbuf_set(err,
                      "invalid node name \"%s\": expected letters, "
                      "digits, dots and dashes",
                      node->name ? node->name : "");
        return -EINVAL;
    }
    if (node->id == 0 || !node->addresses[0]) {
        mu_errbuf_set(err, "node \"%s\" has no node ID or no address", node->name);
        return -EINVAL;
    }
    if (node->votes && !is_valid_name(node->votes)) {
        mu_errbuf_set(err, "invalid quorum_votes for node \"%s\"", node->name);
        return -EINVAL;
    }
    for (uint32_t i = 0; i < MU_RINGCONF_LINKS_COUNT_MAX; i++) {
        if (node->addresses[i] && !is_valid_name(node->addresses[i])) {
            mu_errbuf_set(err, "invalid address \"%s\"", node->addresses[i]);
            return -EINVAL;
        }
    }
    return 0;
}

/* The lines of one node, each behind 'indent' and ended by 'newline'. */
static void
node_write(struct mu_text_buffer *buffer, const struct mu_ringconf_node *node, const char *indent,
           const char *step, const char *newline)
{
    mu_text_buffer_add(buffer, "%snode {%s", indent, newline);
    mu_text_buffer_add(buffer, "%s%sname: %s%s", indent, step, node->name, newline);
    mu_text_buffer_add(buffer, "%s%snodeid: %u%s", indent, step, node->id, newline);
    for (unsigned i = 0; i < MU_RINGCONF_LINKS_COUNT_MAX; i++) {
        if (node->addresses[i]) {
            mu_text_buffer_add(buffer, "%s%sring%u_addr: %s%s", indent, step, i, node->addresses[i],
                               newline);
        }
    }
    if (node->votes) {
        mu_text_buffer_add(buffer, "%s%squorum_votes: %s%s", indent, step, node->votes, newline);
    }
    mu_text_buffer_add(buffer, "%s}%s", indent, newline);
}

/* The quorum device gives quorum to one of two halves. Certificates are created manually, so TLS
 * must be disabled explicitly. */
static const char *
qdevice_section_format(struct mu_arena *arena, const char *host)
{
    return host ? mu_text_make(arena,
                               "    device {\n"
                               "        model: net\n"
                               "        votes: 1\n"
                               "        net {\n"
                               "            host: %s\n"
                               "            algorithm: ffsplit\n"
                               "            tls: off\n"
                               "        }\n"
                               "    }\n",
                               host)
                : "";
}

static char *ping_timers_add(struct mu_arena *arena, char *text, unsigned links, bool is_new);

char *
mu_ringconf_format(struct mu_arena *arena, const struct mu_ringconf *conf, bool is_container)
{
    struct mu_text_buffer buffer;

    mu_text_buffer_init(&buffer, arena);
    mu_text_buffer_add(&buffer,
                       "# Made by muster cluster init; see corosync.conf(5).\n"
                       "totem {\n"
                       "    version: 2\n"
                       "    cluster_name: %s\n"
                       "%s"
                       "    transport: knet\n"
                       "    crypto_cipher: aes256\n"
                       "    crypto_hash: sha256\n"
                       "}\n"
                       "nodelist {\n",
                       conf->cluster_name,
                       conf->cluster_uuid
                           ? mu_text_make(arena, "    cluster_uuid: %s\n", conf->cluster_uuid)
                           : "");
    for (uint32_t i = 0; i < conf->nodes_count; i++) {
        node_write(&buffer, &conf->nodes[i], "    ", "    ", "\n");
    }
    mu_text_buffer_add(&buffer,
                       "}\n"
                       "quorum {\n"
                       "    provider: corosync_votequorum\n"
                       "%s%s"
                       "}\n"
                       "logging {\n"
                       "    to_syslog: yes\n"
                       "}\n",
                       conf->nodes_count == 2 && !conf->device_host ? "    two_node: 1\n" : "",
                       qdevice_section_format(arena, conf->device_host));
    if (is_container) {
        mu_text_buffer_add(&buffer, "# As a container allows it.\n"
                                    "system {\n"
                                    "    sched_rr: no\n"
                                    "    move_to_root_cgroup: no\n"
                                    "    allow_knet_handle_fallback: yes\n"
                                    "}\n");
    }
    return ping_timers_add(arena, mu_ringconf_set_token_profile(arena, buffer.data, &conf->pace),
                           UINT_MAX, true);
}

static void
edit_add_splice(struct edit *edit, size_t at, size_t length, const char *text)
{
    if (edit->count < SPLICES_COUNT_MAX) {
        edit->items[edit->count++] = (struct splice){at, length, text};
    }
}

static char *
edit_apply(struct mu_arena *arena, const char *text, struct edit *edit)
{
    struct mu_text_buffer buffer;
    size_t at = 0;

    for (size_t i = 1; i < edit->count; i++) {
        for (size_t k = i; k > 0 && edit->items[k].at < edit->items[k - 1].at; k--) {
            struct splice later = edit->items[k - 1];

            edit->items[k - 1] = edit->items[k];
            edit->items[k] = later;
        }
    }
    mu_text_buffer_init(&buffer, arena);
    for (size_t i = 0; i < edit->count; i++) {
        mu_text_buffer_append(&buffer, text + at, edit->items[i].at - at);
        mu_text_buffer_add(&buffer, "%s", edit->items[i].text);
        at = edit->items[i].at + edit->items[i].length;
    }
    mu_text_buffer_add(&buffer, "%s", text + at);
    return buffer.data;
}

/* Returns the leading whitespace of a line. */
static const char *
line_indent(struct mu_arena *arena, const struct lines *lines, const struct line *line)
{
    const char *begin = lines->text + line->begin;

    return mu_arena_strndup(arena, begin, strspn(begin, " \t"));
}

/* Gives a pair another value, or takes it out for null. */
static void
value_set(struct mu_arena *arena, const struct lines *lines, const struct line *line,
          const char *value, struct edit *edit)
{
    edit_add_splice(edit, line->begin, line->end - line->begin,
                    value ? mu_text_make(arena, "%s%s: %s%s", line_indent(arena, lines, line),
                                         line->key, value, lines->newline)
                          : "");
}

/* Sets every occurrence of "key: value" in a top-level section, or removes it for a null value. A
 * missing section is not created. */
static void
key_set(struct mu_arena *arena, const struct lines *lines, const char *section,
        const char *const pair[2], struct edit *edit)
{
    const char *indent = "    ";
    const struct line *end = NULL;
    bool is_found = false;

    for (size_t i = 0; i < lines->count; i++) {
        const struct line *line = &lines->items[i];

        if (line->depth != 1 || strcmp(line->section, section) != 0) {
            continue;
        }
        indent = line->value ? line_indent(arena, lines, line) : indent;
        end = line->is_closing ? line : end;
        if (line_has_key(line, section, pair[0])) {
            value_set(arena, lines, line, pair[1], edit);
            is_found = true;
        }
    }
    if (!is_found && end && pair[1]) {
        edit_add_splice(
            edit, end->begin, 0,
            mu_text_make(arena, "%s%s: %s%s", indent, pair[0], pair[1], lines->newline));
    }
}

/* Returns the value of a key in an outermost section, or null. The last one
 * counts, as in Corosync. */
static const char *
key_get(const struct lines *lines, const char *section, const char *key)
{
    const char *value = NULL;

    for (size_t i = 0; i < lines->count; i++) {
        if (line_has_key(&lines->items[i], section, key)) {
            value = lines->items[i].value;
        }
    }
    return value;
}

static bool
is_key_enabled(const struct lines *lines, const char *quorum_option)
{
    const char *value = key_get(lines, "quorum", quorum_option);

    return value && u32_parse_or_zero(value) != 0;
}

static bool
is_key_disabled(const struct lines *lines, const char *quorum_option)
{
    return key_get(lines, "quorum", quorum_option) && !is_key_enabled(lines, quorum_option);
}

/* The vote settings of the file. */
struct votes {
    uint32_t nodes_count;
    uint32_t of_nodes;
    const struct line *of_device; /* Null: the device's are not given. */
    bool has_device;
    bool is_lms;
};

static struct votes
votes_read(const struct lines *lines)
{
    struct votes votes = {0};
    uint32_t of_node = 1;

    for (size_t i = 0; i < lines->count; i++) {
        const struct line *line = &lines->items[i];
        bool is_node = strcmp(line->section, "nodelist") == 0 && line->depth == 2;
        bool is_device = strcmp(line->section, "quorum") == 0 && line->depth >= 2;

        if (is_node && line->is_closing) {
            votes.nodes_count++;
            votes.of_nodes += of_node;
            of_node = 1;
        } else if (!line->value) {
            continue;
        } else if (is_node && strcmp(line->key, "quorum_votes") == 0) {
            of_node = u32_parse_or_zero(line->value);
        } else if (is_device && strcmp(line->key, "model") == 0) {
            votes.has_device = *line->value != '\0';
        } else if (is_device && strcmp(line->key, "votes") == 0) {
            votes.of_device = line;
        } else if (is_device && strcmp(line->key, "algorithm") == 0) {
            votes.is_lms = strcmp(line->value, "lms") == 0;
        }
    }
    return votes;
}

static uint32_t
device_votes(const struct votes *votes)
{
    if (!votes->has_device) {
        return 0;
    }
    return votes->of_device ? u32_parse_or_zero(votes->of_device->value) : votes->of_nodes - 1;
}

/* Returns the device's votes. Under lms they let the last node keep the quorum,
 * so they follow the nodes' votes, unless the user chose another number. */
static uint32_t
device_votes_adjust(struct mu_arena *arena, const struct lines *lines, const struct votes *before,
                    const struct votes *after, struct edit *edit)
{
    uint32_t count = device_votes(after);

    if (after->of_device && after->is_lms && count + 1 == before->of_nodes) {
        count = after->of_nodes - 1;
        value_set(arena, lines, after->of_device, mu_text_make(arena, "%u", count), edit);
    }
    return count;
}

/* Takes the node 'id' out of the tie breakers; the default of both is the
 * lowest id. */
static void
tie_breakers_drop(struct mu_arena *arena, const struct lines *lines, uint32_t id, struct edit *edit)
{
    for (size_t i = 0; i < lines->count && id != 0; i++) {
        const struct line *line = &lines->items[i];
        struct mu_text_buffer kept;
        bool is_named = false;

        if (!line->value || strcmp(line->section, "quorum") != 0 ||
            (strcmp(line->key, "auto_tie_breaker_node") != 0 &&
             strcmp(line->key, "tie_breaker") != 0)) {
            continue;
        }
        mu_text_buffer_init(&kept, arena);
        for (const char *at = line->value; *at; at += strspn(at, " \t")) {
            const char *one = mu_arena_strndup(arena, at, strcspn(at, " \t"));

            at += strlen(one);
            if (u32_parse_or_zero(one) == id) {
                is_named = true;
            } else {
                mu_text_buffer_add(&kept, "%s%s", kept.length ? " " : "", one);
            }
        }
        if (is_named) {
            value_set(arena, lines, line, kept.length ? kept.data : "lowest", edit);
        }
    }
}

/* With an odd number of votes Corosync needs wait_for_all beside
 * auto_tie_breaker. Without it, it turns the tie breaker off, or, with
 * last_man_standing, ignores the reload and does not start again. */
static int
tie_breaker_adjust(struct mu_arena *arena, const struct lines *lines, const struct votes *after,
                   struct edit *edit, struct mu_errbuf *err)
{
    if (!is_key_enabled(lines, "auto_tie_breaker") || after->of_nodes % 2 == 0 ||
        is_key_enabled(lines, "wait_for_all")) {
        return 0;
    }
    if (is_key_enabled(lines, "last_man_standing") || is_key_disabled(lines, "wait_for_all")) {
        mu_errbuf_set(err, "auto_tie_breaker with an odd number of votes "
                           "requires wait_for_all; set \"wait_for_all: 1\" in "
                           "corosync.conf on all nodes and restart Corosync");
        return -ENOTSUP;
    }
    key_set(arena, lines, "quorum", (const char *[]){"wait_for_all", "1"}, edit);
    return 0;
}

/* Corosync exits on a node that joins with a lower version than the others. */
static void
config_version_increment(struct mu_arena *arena, const struct lines *lines, struct edit *edit)
{
    const char *value = key_get(lines, "totem", "config_version");
    int64_t version;

    if (value && mu_text_parse_int64(value, &version) == 0 && version > 0 && version < INT64_MAX) {
        value = mu_text_make(arena, "%lld", (long long)version + 1);
        key_set(arena, lines, "totem", (const char *[]){"config_version", value}, edit);
    }
}

/* Sets '*ret_text' to 'text', whose nodelist was that of 'old', with a quorum
 * that fits. */
static int
quorum_adjust(struct mu_arena *arena, const struct lines *old, const char *text, char **ret_text,
              struct mu_errbuf *err)
{
    struct lines lines = lines_read(arena, text);
    struct votes before = votes_read(old);
    struct votes after = votes_read(&lines);
    struct edit edit = {0};
    bool is_two = after.nodes_count == 2 && after.of_nodes == 2 && !after.has_device &&
                  !is_key_enabled(&lines, "auto_tie_breaker");
    uint32_t total;

    if (after.of_nodes == 0) {
        mu_errbuf_set(err, "no remaining node would have a vote; first set "
                           "quorum_votes for a remaining node in corosync.conf");
        return -ENOTSUP;
    }
    if (tie_breaker_adjust(arena, &lines, &after, &edit, err)) {
        return -ENOTSUP;
    }
    total = after.of_nodes + device_votes_adjust(arena, &lines, &before, &after, &edit);
    if (key_get(&lines, "quorum", "expected_votes")) {
        /* With a device, Corosync refuses the key unless the device's votes are
         * given and the nodes have two. Without the key it counts by itself. */
        bool is_refused = after.has_device && (!after.of_device || after.of_nodes < 2);
        const char *value = is_refused ? NULL : mu_text_make(arena, "%u", total);

        key_set(arena, &lines, "quorum", (const char *[]){"expected_votes", value}, &edit);
    }
    key_set(arena, &lines, "quorum", (const char *[]){"two_node", is_two ? "1" : NULL}, &edit);
    config_version_increment(arena, &lines, &edit);
    *ret_text = edit_apply(arena, text, &edit);
    return 0;
}

/* Whether auto_tie_breaker lets 'node' decide a tie while all nodes are up. */
static bool
is_tie_breaker(const struct lines *lines, const struct mu_ringconf *conf,
               const struct mu_ringconf_node *node)
{
    const char *choice = key_get(lines, "quorum", "auto_tie_breaker_node");
    bool is_highest = choice && strcmp(choice, "highest") == 0;
    int64_t first = 0; /* Of a list of node ids. */

    for (const char *at = choice ? choice : ""; *at >= '0' && *at <= '9' && first <= UINT32_MAX;
         at++) {
        first = first * 10 + (*at - '0');
    }
    for (uint32_t i = 0; i < conf->nodes_count && first == 0; i++) {
        if (is_highest ? conf->nodes[i].id > node->id : conf->nodes[i].id < node->id) {
            return false;
        }
    }
    return first == 0 || first == node->id;
}

bool
mu_ringconf_is_quorate_without(struct mu_arena *arena, const char *text, const char *name)
{
    struct lines lines = lines_read(arena, text);
    struct votes votes = votes_read(&lines);
    const char *expected = key_get(&lines, "quorum", "expected_votes");
    uint32_t total = votes.of_nodes + device_votes(&votes);
    const struct mu_ringconf_node *node;
    struct mu_ringconf conf;
    uint32_t left;

    mu_ringconf_read(arena, text, &conf);
    node = mu_ringconf_find_node(&conf, name);
    if (!node) {
        return true;
    }
    left = total - (node->votes ? u32_parse_or_zero(node->votes) : 1);
    if (expected && u32_parse_or_zero(expected) > total) {
        total = u32_parse_or_zero(expected);
    }
    if (is_key_enabled(&lines, "auto_tie_breaker")) {
        return 2 * left > total || (2 * left == total && !is_tie_breaker(&lines, &conf, node));
    }
    return 2 * left > total || (is_key_enabled(&lines, "two_node") && votes.nodes_count == 2);
}

const char *
mu_ringconf_quorum_warning(struct mu_arena *arena, const char *text)
{
    struct lines lines = lines_read(arena, text);
    struct votes votes = votes_read(&lines);

    if (votes.nodes_count == 1 && device_votes(&votes) >= votes.of_nodes) {
        return "the remaining node has no quorum without the quorum device; unless you add a "
               "node, stop the cluster, delete the \"device\" block from corosync.conf, disable "
               "corosync-qdevice, and start the cluster again";
    }
    if (votes.has_device && !votes.is_lms && votes.nodes_count % 2 == 1) {
        return mu_text_make(arena,
                            "the quorum device uses the ffsplit algorithm, which is designed "
                            "for an even number of nodes, but the cluster now has %u: while "
                            "the quorum device is down, the cluster tolerates one less node "
                            "failure; add or remove a node, or see the \"lms\" algorithm in "
                            "corosync-qdevice(8)",
                            votes.nodes_count);
    }
    if (is_key_enabled(&lines, "two_node") && is_key_disabled(&lines, "wait_for_all")) {
        return "with two_node and \"wait_for_all: 0\", a node that boots "
               "without a network link fences the healthy node; remove "
               "\"wait_for_all: 0\" from corosync.conf on both nodes";
    }
    if (is_key_enabled(&lines, "auto_tie_breaker")) {
        return "Corosync reads auto_tie_breaker_node and wait_for_all only at "
               "startup; if they have changed, restart Corosync on all nodes";
    }
    if (is_key_enabled(&lines, "expected_votes_tracking") ||
        is_key_enabled(&lines, "allow_downscale")) {
        return "Corosync does not lower the expected votes automatically; "
               "after you remove a node, lower them with \"corosync-quorumtool "
               "-e VOTES\"";
    }
    return NULL;
}

static bool
has_same_address(const struct mu_ringconf_node *a, const struct mu_ringconf_node *b)
{
    bool is_same = false;

    for (uint32_t i = 0; i < MU_RINGCONF_LINKS_COUNT_MAX; i++) {
        is_same = is_same || (a->addresses[i] && b->addresses[i] &&
                              strcmp(a->addresses[i], b->addresses[i]) == 0);
    }
    return is_same;
}

/* Whether something of 'node' belongs to another one. */
static int
duplicate_node_check(const struct mu_ringconf *conf, const struct mu_ringconf_node *node,
                     struct mu_errbuf *err)
{
    for (uint32_t i = 0; i < conf->nodes_count; i++) {
        const struct mu_ringconf_node *other = &conf->nodes[i];

        if (strcmp(other->name, node->name) == 0 || other->id == node->id) {
            mu_errbuf_set(err,
                          "cannot add node \"%s\": a node with this name "
                          "or ID already exists",
                          node->name);
            return -EEXIST;
        }
        if (has_same_address(other, node)) {
            mu_errbuf_set(err,
                          "cannot add node \"%s\": its address is already "
                          "used by node \"%s\"",
                          node->name, other->name);
            return -EEXIST;
        }
    }
    return 0;
}

int
mu_ringconf_add_node(struct mu_arena *arena, const char *text, const struct mu_ringconf_node *node,
                     char **ret_text, struct mu_errbuf *err)
{
    struct lines lines = lines_read(arena, text);
    const struct line *end = NULL;
    const char *indent = NULL;
    const char *step = "    ";
    struct mu_ringconf_node spread;
    struct mu_text_buffer buffer;
    struct mu_ringconf conf;
    struct edit edit = {0};
    int error = mu_ringconf_check_node(node, err);

    mu_ringconf_read(arena, text, &conf);
    if (!error) {
        error = duplicate_node_check(&conf, node, err);
    }
    for (size_t i = 0; i < lines.count && !end; i++) {
        const struct line *line = &lines.items[i];

        if (strcmp(line->section, "nodelist") != 0) {
            continue;
        }
        if (line->is_opening && line->depth == 2 && !indent) {
            indent = line_indent(arena, &lines, line);
        }
        end = line->is_closing && line->depth == 1 ? line : NULL;
    }
    if (error) {
        return error;
    }
    if (!end || !indent) {
        mu_errbuf_set(err, "corosync.conf has no nodelist section");
        return -ENOENT;
    }
    step = *indent ? indent : step;
    mu_text_buffer_init(&buffer, arena);
    spread = addresses_spread(node, conf.links);
    node_write(&buffer, &spread, indent, step, lines.newline);
    edit_add_splice(&edit, end->begin, 0, buffer.data);
    return quorum_adjust(arena, &lines, edit_apply(arena, text, &edit), ret_text, err);
}

int
mu_ringconf_remove_node(struct mu_arena *arena, const char *text, const char *name, char **ret_text,
                        struct mu_errbuf *err)
{
    struct lines lines = lines_read(arena, text);
    const struct line *begin = NULL;
    uint32_t position = 0;
    bool is_found = false;
    struct mu_ringconf conf;
    struct edit edit = {0};

    mu_ringconf_read(arena, text, &conf);
    if (conf.nodes_count == 1) {
        mu_errbuf_set(err, "cannot remove node \"%s\": it is the only node", conf.nodes[0].name);
        return -EINVAL;
    }
    for (size_t i = 0; i < lines.count; i++) {
        const struct line *line = &lines.items[i];

        if (strcmp(line->section, "nodelist") != 0 || line->depth != 2) {
            continue;
        }
        if (line->is_opening) {
            begin = line;
            is_found = strcmp(conf.nodes[position++].name, name) == 0;
        } else if (line->is_closing && begin && is_found) {
            edit_add_splice(&edit, begin->begin, line->end - begin->begin, "");
            tie_breakers_drop(arena, &lines, conf.nodes[position - 1].id, &edit);
            return quorum_adjust(arena, &lines, edit_apply(arena, text, &edit), ret_text, err);
        }
    }
    mu_errbuf_set(err, "node \"%s\" not found", name);
    return -ENOENT;
}

char *
mu_ringconf_set_token_profile(struct mu_arena *arena, const char *text,
                              const struct mu_token_profile *profile)
{
    struct lines lines = lines_read(arena, text);
    struct edit edit = {0};

    for (size_t i = 0; i < lines.count; i++) {
        const struct line *line = &lines.items[i];

        if (strncmp(line->key, chosen, strlen(chosen)) == 0) {
            edit_add_splice(&edit, line->begin, line->end - line->begin, "");
        }
        if (profile->name && line->is_closing && line->depth == 1 &&
            strcmp(line->section, "totem") == 0) {
            edit_add_splice(
                &edit, line->begin, 0,
                mu_text_make(arena, "    %s%s%s", chosen, profile->name, lines.newline));
        }
    }
    if (profile->token_ms) {
        key_set(arena, &lines, "totem",
                (const char *[]){"token", mu_text_make(arena, "%u", profile->token_ms)}, &edit);
        key_set(arena, &lines, "totem",
                (const char *[]){"token_coefficient", mu_text_make(arena, "%u", profile->step_ms)},
                &edit);
    }
    return edit_apply(arena, text, &edit);
}

/* ---- Links ---- */

enum { PORT_DEFAULT = 5405 };

/* Corosync rejects the interface section of a link that does not exist. While a link is replaced,
 * its section is a comment with this prefix. */
static const char parked[] = "#replaced# ";
static const char temporary_mark[] = "# temporary: link ";

static const char *
mark_format(struct mu_arena *arena, int temporary, int replaced)
{
    return mu_text_make(arena, "%s%d replaces link %d", temporary_mark, temporary, replaced);
}

static bool
is_mark(const struct line *line)
{
    return strncmp(line->key, temporary_mark, strlen(temporary_mark)) == 0;
}

static void
links_read(struct mu_arena *arena, const char *text, const struct lines *lines,
           struct mu_ringconf_links *links)
{
    const struct line *mark = MU_FIND(line, lines->items, lines->count, is_mark(line));
    struct mu_ringconf conf;

    mu_ringconf_read(arena, text, &conf);
    for (int link = 0; link < MU_RINGCONF_LINKS_COUNT_MAX; link++) {
        struct mu_text_buffer list = {.arena = arena};

        for (uint32_t i = 0; conf.links >> link & 1 && i < conf.nodes_count; i++) {
            const struct mu_ringconf_node node = addresses_spread(&conf.nodes[i], conf.links);

            mu_text_buffer_add(&list, "%s%s", i > 0 ? "," : "",
                               node.addresses[link] ? node.addresses[link] : "");
        }
        links->addresses[link] = list.data;
        for (int other = 0; mark && list.data && other < MU_RINGCONF_LINKS_COUNT_MAX; other++) {
            if (other != link && strcmp(mark->key, mark_format(arena, link, other)) == 0) {
                links->has_temporary = true;
                links->temporary = link;
                links->replaced = other;
            }
        }
    }
}

static const char *
pairs_digest(struct mu_arena *arena, const struct mu_pair *pairs, size_t count)
{
    char *text = mu_arena_new(arena, char, MU_DIGEST_TEXT_SIZE);
    struct mu_digest sum = {0};

    for (size_t i = 0; i < count; i++) {
        const struct mu_digest one =
            mu_digest_keyed(mu_digest_of(pairs[i].name, strlen(pairs[i].name)), pairs[i].value,
                            strlen(pairs[i].value));

        sum = (struct mu_digest){sum.high + one.high, sum.low + one.low};
    }
    mu_digest_to_text(sum, text);
    return text;
}

/* The last value counts, as in Corosync. */
static void
shared_setting_add(struct mu_ringconf_summary *summary, struct mu_pair pair)
{
    struct mu_pair *known =
        MU_FIND(one, summary->shared, summary->shared_count, strcmp(one->name, pair.name) == 0);

    *(known ? known : &summary->shared[summary->shared_count++]) = pair;
}

void
mu_ringconf_summarize(struct mu_arena *arena, const char *text,
                      struct mu_ringconf_summary *ret_summary)
{
    const struct lines lines = lines_read(arena, text);
    struct mu_pair *options = mu_arena_new(arena, struct mu_pair, lines.count + 1);
    const char *paths[DEPTH_MAX] = {""};
    size_t options_count = 0;
    unsigned position = 0;

    *ret_summary =
        (struct mu_ringconf_summary){.shared = mu_arena_new(arena, struct mu_pair, lines.count + 1),
                                     .has_inline_key = key_get(&lines, "totem", "key") != NULL};
    for (size_t i = 0; i < lines.count; i++) {
        const struct line *line = &lines.items[i];
        const bool is_node = strcmp(line->section, "nodelist") == 0 && line->depth == 2;
        const struct mu_pair pair = {
            mu_text_make(arena, "%s%s", paths[line->depth - line->is_opening], line->key),
            line->value};

        if (line->is_opening) {
            paths[line->depth] = is_node ? mu_text_make(arena, "%s.%u.", pair.name, position++)
                                         : mu_text_make(arena, "%s.", pair.name);
        }
        if (!line->value || line_link(line) != MU_RINGCONF_NO_LINK ||
            mu_names_is_among(pair.name, "totem.key totem.nodeid totem.interface.bindnetaddr")) {
            continue;
        }
        if (is_node || line_has_key(line, "totem", line->key) ||
            (strcmp(line->section, "quorum") == 0 && !strstr(pair.name, ".heuristics."))) {
            shared_setting_add(ret_summary, pair);
        } else {
            options[options_count++] = pair;
        }
    }
    ret_summary->settings = pairs_digest(arena, ret_summary->shared, ret_summary->shared_count);
    ret_summary->options = pairs_digest(arena, options, options_count);
    links_read(arena, text, &lines, &ret_summary->links);
}

const char *
mu_ringconf_get_setting(const struct mu_ringconf_summary *summary, const char *name,
                        const char *fallback)
{
    const struct mu_pair *found =
        MU_FIND(one, summary->shared, summary->shared_count, strcmp(one->name, name) == 0);

    return found ? found->value : fallback;
}

const char *
mu_ringconf_get_address(struct mu_arena *arena, const char *addresses, uint32_t position)
{
    for (; addresses && position > 0; position--) {
        addresses = strchr(addresses, ',');
        addresses = addresses ? addresses + 1 : NULL;
    }
    return addresses ? mu_arena_strndup(arena, addresses, strcspn(addresses, ",")) : "";
}

struct interface {
    size_t first; /* Its lines; 'end' is behind them. */
    size_t end;
    uint32_t link;
    uint32_t port; /* 0: the default. */
};

static struct interface
interface_find(const struct lines *lines, int link)
{
    struct interface one = {0};

    for (size_t i = 0; i < lines->count; i++) {
        const struct line *line = &lines->items[i];

        if (strcmp(line->section, "totem") != 0 || line->depth != 2) {
            continue;
        }
        if (line->is_opening) {
            one = (struct interface){.first = i};
        } else if (line->is_closing && one.link == (uint32_t)link) {
            one.end = i + 1;
            return one;
        } else if (strcmp(line->key, "linknumber") == 0 || strcmp(line->key, "ringnumber") == 0) {
            one.link = u32_parse_or_zero(line->value);
        } else if (strcmp(line->key, "mcastport") == 0) {
            one.port = u32_parse_or_zero(line->value);
        }
    }
    return (struct interface){0};
}

/* Gives those of 'links' a usable ping timeout that would get none from the profile. A new cluster
 * also gets the timers with the profile "normal": knet would round its interval up to 400 ms, so a
 * short pause could take the link down for over a second. Other edits must equal those of 0.4. */
static char *
ping_timers_add(struct mu_arena *arena, char *text, unsigned links, bool is_new)
{
    const struct lines lines = lines_read(arena, text);
    const struct line *end =
        MU_FIND(line, lines.items, lines.count,
                line->is_closing && line->depth == 1 && strcmp(line->section, "totem") == 0);
    const char *eol = lines.newline;
    struct mu_ringconf conf;
    struct edit edit = {0};

    mu_ringconf_read(arena, text, &conf);
    if (!end || !conf.pace.name || conf.pace.token_ms == 0 ||
        conf.pace.token_ms / 2 > MU_TOKEN_PROFILE_PING_TIMEOUT_MS ||
        (conf.pace.token_ms / 2 == MU_TOKEN_PROFILE_PING_TIMEOUT_MS && !is_new)) {
        return text;
    }
    for (int link = 0; link < MU_RINGCONF_LINKS_COUNT_MAX; link++) {
        if ((links & conf.links) >> link & 1 && interface_find(&lines, link).end == 0) {
            edit_add_splice(&edit, end->begin, 0,
                            mu_text_make(arena,
                                         "    interface {%s        linknumber: %d%s"
                                         "        knet_ping_interval: %d%s"
                                         "        knet_ping_timeout: %d%s    }%s",
                                         eol, link, eol, MU_TOKEN_PROFILE_PING_INTERVAL_MS, eol,
                                         MU_TOKEN_PROFILE_PING_TIMEOUT_MS, eol, eol));
        }
    }
    return edit_apply(arena, text, &edit);
}

char *
mu_ringconf_change_token_profile(struct mu_arena *arena, const char *text,
                                 const struct mu_token_profile *profile)
{
    return ping_timers_add(arena, mu_ringconf_set_token_profile(arena, text, profile), ~0U, false);
}

uint16_t
mu_ringconf_get_link_port(struct mu_arena *arena, const char *text, int link)
{
    const struct lines lines = lines_read(arena, text);
    const uint32_t port = interface_find(&lines, link).port;

    return (uint16_t)(port != 0 ? port : PORT_DEFAULT + (uint32_t)link);
}

static const char *
interface_adjust(struct mu_arena *arena, const char *text, const struct mu_ringconf_link *link)
{
    const struct lines lines = lines_read(arena, text);
    const struct interface section = interface_find(&lines, link->number);
    struct mu_text_buffer buffer = {.arena = arena};
    struct mu_ringconf_links links = {0};
    bool is_replaced;

    links_read(arena, text, &lines, &links);
    is_replaced = links.has_temporary && links.replaced == link->number;
    for (size_t i = 0; i < lines.count; i++) {
        const bool is_removed = !link->addresses && i >= section.first && i < section.end;
        size_t begin = i == 0 ? 0 : lines.items[i].begin;

        if (is_replaced && link->addresses && strncmp(text + begin, parked, strlen(parked)) == 0) {
            begin += strlen(parked);
        }
        if (!is_removed || is_replaced) {
            mu_text_buffer_add(&buffer, "%s%.*s", is_removed ? parked : "",
                               (int)(lines.items[i].end - begin), text + begin);
        }
    }
    return buffer.data ? buffer.data : "";
}

static int
link_check(struct mu_arena *arena, const char *text, const struct mu_ringconf_link *link,
           struct mu_errbuf *err)
{
    struct mu_ringconf_summary summary;
    struct mu_ringconf conf;

    mu_ringconf_read(arena, text, &conf);
    mu_ringconf_summarize(arena, text, &summary);
    if (strcmp(mu_ringconf_get_setting(&summary, "totem.transport", "knet"), "knet") != 0) {
        mu_errbuf_set(
            err,
            "links can change only with \"transport: knet\"; set that in corosync.conf while the cluster is stopped");
        return -EINVAL;
    }
    if (link->number < 0 || link->number >= MU_RINGCONF_LINKS_COUNT_MAX || conf.nodes_count == 0 ||
        *mu_ringconf_get_address(arena, link->addresses, conf.nodes_count) ||
        (!link->addresses && conf.links == 1U << link->number)) {
        mu_errbuf_set(err, "the change of link %d does not fit the nodelist; run \"muster check\"",
                      link->number);
        return -EINVAL;
    }
    for (uint32_t i = 0; i < conf.nodes_count; i++) {
        if (!mu_ringconf_get_setting(&summary, mu_text_make(arena, "nodelist.node.%u.name", i),
                                     NULL)) {
            mu_errbuf_set(
                err,
                "several links require a name for every node; add \"name:\" to node %u in corosync.conf on all nodes, and run \"corosync-cfgtool -R\"",
                conf.nodes[i].id);
            return -EINVAL;
        }
        if (link->addresses && !is_valid_name(mu_ringconf_get_address(arena, link->addresses, i))) {
            mu_errbuf_set(err, "invalid address for node \"%s\"", conf.nodes[i].name);
            return -EINVAL;
        }
    }
    return 0;
}

/* Returns the line before which a node gets its address for 'link', so that they stay in order. */
static const struct line *
address_place_find(const struct lines *lines, const struct line *opening, int link)
{
    const struct line *place = opening + 1;

    for (const struct line *line = place; line < lines->items + lines->count && !line->is_closing;
         line++) {
        if (line_link(line) >= link) {
            return line;
        }
        place = line_link(line) != MU_RINGCONF_NO_LINK ? line + 1 : place;
    }
    return place;
}

int
mu_ringconf_set_link(struct mu_arena *arena, const char *text, const struct mu_ringconf_link *link,
                     char **ret_text, struct mu_errbuf *err)
{
    const bool is_temporary = link->replaces != MU_RINGCONF_NO_LINK;
    struct mu_text_buffer buffer = {.arena = arena};
    const struct line *place = NULL;
    uint32_t position = 0;
    struct lines lines;

    if (link_check(arena, text, link, err)) {
        return -EINVAL;
    }
    lines = lines_read(arena, interface_adjust(arena, text, link));
    for (size_t i = 0; i < lines.count; i++) {
        const struct line *line = &lines.items[i];
        const size_t begin = i == 0 ? 0 : line->begin;

        if (line == place) {
            mu_text_buffer_add(
                &buffer, "%sring%d_addr: %s%s",
                line_indent(arena, &lines, line->value ? line : line - 1), link->number,
                mu_ringconf_get_address(arena, link->addresses, position++), lines.newline);
        }
        if (line_link(line) != link->number && !(is_temporary && is_mark(line))) {
            mu_text_buffer_append(&buffer, lines.text + begin, line->end - begin);
        }
        if (!link->addresses || !line->is_opening || strcmp(line->section, "nodelist") != 0) {
            continue;
        }
        if (line->depth == 2) {
            place = address_place_find(&lines, line, link->number);
        } else if (is_temporary) {
            mu_text_buffer_add(&buffer, "    %s%s",
                               mark_format(arena, link->number, link->replaces), lines.newline);
        }
    }
    *ret_text = ping_timers_add(arena, buffer.data, 1U << link->number, false);
    return 0;
}
