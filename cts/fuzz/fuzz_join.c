/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Arbitrary bytes as the frames of a setup channel. Each message is taken as the hello of a cluster
 * node, as that of a remote node, and as a join package. Nothing may abort, and an accepted hello
 * must add one node and nothing else. No address of the input is resolved or contacted. */

#include <string.h>
#include <unistd.h>

#include "base/field.h"
#include "base/panic.h"
#include "base/text.h"
#include "sys/file_io.h"
#include "tools/setup/message_stream.h"
#include "tools/setup/remote_entry.h"
#include "tools/setup/setup.h"
#include "tools/setup/unattended.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const char CONF[] =
    "totem {\n version: 2\n cluster_name: web\n}\n"
    "quorum {\n provider: corosync_votequorum\n}\n"
    "nodelist {\n node {\n  name: n1\n  nodeid: 1\n  ring0_addr: 192.0.2.1\n }\n}\n";
static const unsigned char CIB[] =
    "<cib><configuration><crm_config/><nodes><node id='1' uname='n1'/></nodes><resources>"
    "<primitive id='vm' class='ocf' provider='heartbeat' type='VirtualDomain'/>"
    "</resources><constraints/></configuration></cib>";

static void
member_hello_check(const json_t *hello, struct mu_arena *arena)
{
    const struct mu_ringconf_node *added;
    struct mu_ringconf_node node;
    struct mu_ringconf conf;
    struct mu_errbuf err;
    char *text;

    mu_ringconf_read(arena, CONF, &conf);
    if (!mu_setup_init_match_settings(json_object_get(hello, "settings"), &conf, &err) ||
        !mu_setup_admit_parse_hello(hello, &conf, &node, &err) ||
        !mu_setup_contact_choose_address(hello, &conf, &node, &err) ||
        mu_ringconf_find_node(&conf, node.name) ||
        mu_ringconf_add_node(arena, CONF, &node, &text, &err)) {
        return;
    }
    mu_ringconf_read(arena, text, &conf);
    added = mu_ringconf_find_node(&conf, node.name);
    mu_assert(conf.nodes_count == 2 && strcmp(conf.cluster_name, "web") == 0 && !conf.key_path);
    mu_assert(added && mu_text_equal_or_null(added->addresses[0], node.addresses[0]));
}

static void
remote_hello_check(const json_t *hello, struct mu_arena *arena)
{
    const struct mu_setup_remote_entry entry = {.name = mu_field_text(hello, "name"),
                                                .address = mu_field_text(hello, "address"),
                                                .port = (uint16_t)mu_field_number(hello, "port"),
                                                .salt = "0123456789abcdef",
                                                .guest =
                                                    json_object_get(hello, "guest") ? "vm" : NULL};
    const struct mu_config *config;
    struct mu_report report;
    struct mu_errbuf err;
    struct mu_doc *cib;

    mu_report_init(&report, arena);
    mu_assert(!mu_doc_parse((struct mu_span){CIB, sizeof(CIB) - 1}, &cib, NULL));
    mu_assert(!mu_config_read(arena, cib, MU_CONFIG_LENIENT, &config, &err));
    if (!mu_setup_remote_entry_check(cib, config, &entry, &err) &&
        !mu_setup_remote_entry_add(cib, &entry, &report) &&
        !mu_config_read(arena, cib, MU_CONFIG_LENIENT, &config, &err)) {
        mu_assert(config->nodes_count == 2 && config->resources_count == 2);
    }
    mu_doc_free(cib);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct mu_setup_stream stream = {.fd = mu_file_open_memory(data, size)};
    struct mu_arena arena;
    json_t *message;

    mu_arena_init(&arena, 256 << 20);
    while (mu_setup_stream_receive(&stream, 0, &message) == 0) {
        const char *conf = mu_field_text(message, "conf");

        member_hello_check(message, &arena);
        if (mu_field_is_true(message, "remote")) {
            remote_hello_check(message, &arena);
        }
        if (conf) {
            mu_ringconf_read(&arena, conf, &(struct mu_ringconf){0});
        }
        json_decref(message);
        mu_arena_reset(&arena);
    }
    mu_arena_done(&arena);
    mu_setup_stream_close(&stream);
    return 0;
}
