/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/setup/remote_admit.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <syslog.h>
#include <unistd.h>

#include "base/text.h"
#include "tools/common/cli/field.h"
#include "tools/common/client/live.h"
#include "tools/common/config/cib_edit.h"
#include "tools/setup/machine.h"
#include "tools/setup/remote_entry.h"
#include "tools/setup/setup.h"

enum { REACH_MS = 2000, READY_MS = 30000 };
#define ARENA_SIZE_MAX ((size_t)1024 << 20)

struct joiner {
    struct mu_setup_channel *channel; /* Null once it was refused, or is gone. */
    struct mu_setup_remote_entry entry;
};

struct batch {
    struct mu_tool tool; /* With an arena that lasts for this batch only. */
    const struct mu_setup_remote_offer *offer;
    struct mu_remote_secret secret;
    struct joiner *joiners;
    size_t count;
};

static const struct mu_config *
config_read(struct mu_tool *tool, const struct mu_doc *cib)
{
    const struct mu_config *config = NULL;
    struct mu_errbuf err;

    if (mu_config_read(&tool->arena, cib, MU_CONFIG_LENIENT, &config, &err)) {
        (void)mu_tool_fail_errbuf(tool, "the configuration", &err);
        return NULL;
    }
    return config;
}

/* Returns false with a message. */
static bool
secret_read(const struct mu_setup_remote_offer *offer, struct mu_remote_secret *ret_secret,
            struct mu_errbuf *err)
{
    return !mu_remote_key_read_secret(offer->key_path, ret_secret, err) ||
           !mu_remote_key_read_secret(MU_REMOTE_KEY_PACEMAKER_PATH, ret_secret,
                                      &(struct mu_errbuf){0});
}

int
mu_setup_remote_admit_prepare(struct mu_tool *tool, const char *key_path,
                              struct mu_setup_remote_offer *offer)
{
    const struct mu_config *config;
    MU_CIB_EDIT_AUTO struct mu_cib_edit edit = {0};
    struct mu_errbuf err;
    int code;

    offer->key_path = key_path;
    if (!secret_read(offer, &(struct mu_remote_secret){0}, &err)) {
        return mu_tool_fail(tool, "%s; see KEYS in muster-remote(7)", err.text);
    }
    if (!offer->guest) {
        return MU_TOOL_OK;
    }
    code = mu_cib_edit_open(tool, false, &edit);
    if (code) {
        return code;
    }
    config = config_read(tool, edit.doc);
    code = config ? MU_TOOL_OK : MU_TOOL_FAILED;
    if (config && mu_setup_remote_entry_check_guest(config, offer->guest, &err)) {
        code = mu_tool_fail(tool, "%s", err.text);
    }
    return code;
}

bool
mu_setup_remote_admit_check(struct mu_tool *tool, const json_t *hello, struct mu_errbuf *err)
{
    const struct mu_setup_remote_entry entry = {.name = mu_field_text(hello, "name"),
                                                .address = mu_field_text(hello, "address")};
    MU_CIB_EDIT_AUTO struct mu_cib_edit edit = {0};
    const struct mu_config *config =
        mu_cib_edit_open(tool, false, &edit) ? NULL : config_read(tool, edit.doc);

    mu_errbuf_set(err, "cannot read the configuration; run \"muster status\" on a cluster node");
    return config && mu_setup_remote_entry_check(edit.doc, config, &entry, err) == 0;
}

static void
refuse(struct joiner *joiner, const char *text)
{
    syslog(LOG_WARNING, "refused to add a remote node: %s", text);
    (void)mu_setup_channel_send(joiner->channel, json_pack("{s:s}", "refused", text));
    joiner->channel = NULL;
}

/* Returns false with a message. */
static bool
is_unique_and_reachable(const struct batch *batch, const struct joiner *joiner,
                        const json_t *status, struct mu_errbuf *err)
{
    const struct mu_setup_remote_entry *entry = &joiner->entry;
    bool is_taken = mu_field_is_true(
        mu_field_find_any_case(json_object_get(status, "nodes"), "name", entry->name), "online");
    int fd;

    for (const struct joiner *other = batch->joiners; other < joiner; other++) {
        is_taken |= other->channel && mu_text_casecmp(other->entry.name, entry->name) == 0;
    }
    if (is_taken) {
        mu_errbuf_set(err,
                      "node \"%s\" already exists and is online; give this machine a different "
                      "host name",
                      entry->name);
        return false;
    }
    if (!mu_setup_admit_may_replace(status, entry->name, err)) {
        return false;
    }
    fd = mu_tls_connect(entry->address, entry->port, REACH_MS);
    if (fd < 0) {
        mu_errbuf_set(err,
                      "the cluster node cannot connect to %s, TCP port %u: %s; open that port in "
                      "the firewall, or use --address",
                      entry->address, entry->port, strerror(-fd));
        return false;
    }
    (void)close(fd);
    return true;
}

static void
key_send(struct batch *batch, struct joiner *joiner)
{
    char text[MU_REMOTE_KEY_TEXT_SIZE];
    struct mu_remote_key key;
    uint64_t salt;

    if (getrandom(&salt, sizeof(salt), 0) != (ssize_t)sizeof(salt)) {
        refuse(joiner, "the cluster node cannot generate random numbers; try again");
        return;
    }
    joiner->entry.salt = mu_text_make(&batch->tool.arena, "%016" PRIx64, salt);
    mu_remote_key_derive(&batch->secret, joiner->entry.name, joiner->entry.salt, &key);
    mu_remote_key_format(&key, text);
    if (mu_setup_channel_send(joiner->channel, json_pack("{s:s}", "key", text))) {
        joiner->channel = NULL;
    }
    explicit_bzero(&key, sizeof(key));
    explicit_bzero(text, sizeof(text));
}

static void
keys_send(struct batch *batch)
{
    MU_CIB_EDIT_AUTO struct mu_cib_edit edit = {0};
    json_auto_t *status = mu_setup_machine_daemon_status(&batch->tool);
    bool is_open = status && mu_cib_edit_open(&batch->tool, false, &edit) == MU_TOOL_OK;
    const struct mu_config *config = is_open ? config_read(&batch->tool, edit.doc) : NULL;

    for (struct joiner *one = batch->joiners; one < batch->joiners + batch->count; one++) {
        struct mu_errbuf err = {
            .text = "musterd on the cluster node is not responding; run \"muster status\" there"};

        if (!one->channel) {
            continue;
        }
        if (config && mu_setup_remote_entry_check(edit.doc, config, &one->entry, &err) == 0 &&
            is_unique_and_reachable(batch, one, status, &err) &&
            secret_read(batch->offer, &batch->secret, &err)) {
            key_send(batch, one);
        } else {
            refuse(one, err.text);
        }
    }
}

/* Returns how many machines have stored their key. */
static size_t
keys_stored_wait(struct batch *batch)
{
    int64_t end_ms = mu_tool_now_ms() + READY_MS;
    size_t count = 0;

    for (struct joiner *one = batch->joiners; one < batch->joiners + batch->count; one++) {
        int64_t left_ms = end_ms - mu_tool_now_ms();
        json_t *answer = NULL;

        if (one->channel && (mu_setup_channel_receive(
                                 one->channel, left_ms > REACH_MS ? left_ms : REACH_MS, &answer) ||
                             !mu_field_is_true(answer, "ready"))) {
            one->channel = NULL;
        }
        count += one->channel != NULL;
        json_decref(answer);
    }
    return count;
}

static int
nodes_add_to_cib(struct mu_cib_edit *edit, void *context)
{
    struct batch *batch = context;
    const struct mu_config *config = config_read(edit->tool, edit->doc);
    struct mu_report report;
    struct mu_errbuf err;

    edit->is_silent = true;
    mu_report_init(&report, &edit->tool->arena);
    for (struct joiner *one = batch->joiners; config && one < batch->joiners + batch->count;
         one++) {
        /* The configuration might have changed since the first check. */
        if (one->channel && mu_setup_remote_entry_check(edit->doc, config, &one->entry, &err)) {
            refuse(one, err.text);
        }
        if (one->channel && mu_setup_remote_entry_add(edit->doc, &one->entry, &report)) {
            refuse(one, report.items[report.count - 1].message);
        }
    }
    return config ? MU_TOOL_OK : MU_TOOL_FAILED;
}

/* Returns null, or what the commit has printed: this process has no terminal. */
static const char *
commit(struct batch *batch)
{
    struct mu_tool *tool = &batch->tool;
    char *text = mu_arena_new(&tool->arena, char, MU_REASON_SIZE_MAX + 1);
    int errors = memfd_create("errors", MFD_CLOEXEC);
    ssize_t length;
    int code;

    tool->is_collected = false;
    (void)dup2(errors, STDERR_FILENO);
    code = mu_cib_edit_run(tool, nodes_add_to_cib, batch);
    (void)fflush(stderr);
    length = pread(errors, text, MU_REASON_SIZE_MAX, 0);
    (void)close(errors);
    while (length > 0 && text[length - 1] == '\n') {
        length--;
    }
    return code ? mu_text_make(&tool->arena, "the cluster did not accept the node: %.*s",
                               (int)(length > 0 ? length : 0), text)
                : NULL;
}

static void
join_request_parse(const struct mu_setup_remote_offer *offer,
                   const struct mu_setup_remote_candidate *candidate, struct joiner *ret_joiner)
{
    json_int_t port = json_integer_value(json_object_get(candidate->hello, "port"));

    *ret_joiner = (struct joiner){.channel = candidate->channel,
                                  .entry = {.name = mu_field_text(candidate->hello, "name"),
                                            .address = mu_field_text(candidate->hello, "address"),
                                            .port = (uint16_t)port,
                                            .guest = offer->guest}};
    if (!mu_field_is_true(candidate->hello, "remote") || port < 1 || port > UINT16_MAX) {
        refuse(ret_joiner, "this join code admits only remote nodes; use --remote, or run "
                           "\"muster cluster add\" without --remote on a cluster node");
    }
}

size_t
mu_setup_remote_admit(const struct mu_tool *tool, const struct mu_setup_remote_offer *offer,
                      const struct mu_setup_remote_candidate *candidates, size_t count)
{
    struct batch batch = {.tool = *tool, .offer = offer, .count = count};
    const char *failure = NULL;
    size_t joined = 0;

    mu_arena_init(&batch.tool.arena, ARENA_SIZE_MAX);
    batch.tool.is_waiting = false;
    batch.tool.message = tool->message ? tool->message : "muster cluster join --remote";
    batch.joiners = mu_arena_new(&batch.tool.arena, struct joiner, count);
    for (size_t i = 0; i < count; i++) {
        join_request_parse(offer, &candidates[i], &batch.joiners[i]);
    }
    keys_send(&batch);
    if (keys_stored_wait(&batch) > 0) {
        failure = commit(&batch);
    }
    for (struct joiner *one = batch.joiners; one < batch.joiners + count; one++) {
        if (one->channel && failure) {
            refuse(one, failure);
        } else if (one->channel) {
            syslog(LOG_NOTICE, "remote node \"%s\" has joined the cluster", one->entry.name);
            (void)mu_setup_channel_send(one->channel, json_pack("{s:b}", "joined", 1));
            joined++;
        }
    }
    mu_arena_done(&batch.tool.arena);
    return joined;
}
