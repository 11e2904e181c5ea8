/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Plays musterd for one muster-guard: it gives one order, confirms each lease, and reconnects
 * until it is killed.
 *
 * usage: orderer SOCKET SELF OUTAGE_MS none|some|off VOTER...
 *
 * A voter is IPV4:PORT for the node with the next ID, witness=IPV4:PORT, or disk=PATH. The key
 * is 000102030405060708090a0b0c0d0e0f. */

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/panic.h"
#include "base/text.h"
#include "guard/control.h"

static struct mu_guard_order order;
static struct mu_guard_report report;
static unsigned char packet[MU_GUARD_CONTROL_SIZE_MAX];

static void
voter_add(struct mu_guard_terms *terms, char *word)
{
    char *equals = strchr(word, '=');
    char *colon = strchr(word, ':');
    struct mu_guard_voter *voter = &terms->voters[terms->voters_count];

    if (equals && word[0] == 'd') {
        (void)mu_text_format(terms->disks[terms->disks_count++], MU_GUARD_PATH_SIZE, "%s",
                             equals + 1);
        return;
    }
    mu_assert(colon);
    *colon = '\0';
    terms->voters_count++;
    *voter = (struct mu_guard_voter){.id = equals ? MU_GUARD_WITNESS_ID : terms->voters_count,
                                     .weight = equals ? 1 : 2,
                                     .addresses = {{.ip = {[10] = 0xff, [11] = 0xff},
                                                    .port = (uint16_t)strtol(colon + 1, NULL, 10)}},
                                     .addresses_count = 1};
    (void)mu_text_format(voter->name, sizeof(voter->name), equals ? "witness" : "n%u", voter->id);
    mu_assert(inet_pton(AF_INET, equals ? equals + 1 : word, voter->addresses[0].ip + 12) == 1);
}

static void
connection_serve(int fd, struct mu_arena *arena)
{
    bool has_changed = true;
    ssize_t size;

    for (;;) {
        mu_arena_reset(arena);
        if (has_changed) {
            struct mu_span bytes = mu_guard_encode_order(&order, arena);

            (void)send(fd, bytes.data, bytes.size, MSG_NOSIGNAL);
        }
        size = recv(fd, packet, sizeof(packet), 0);
        if (size <= 0) {
            return;
        }
        mu_assert(mu_guard_decode_report((struct mu_span){packet, (size_t)size}, arena, &report));
        has_changed = order.lease_id != report.lease_id;
        order.lease_id = report.lease_id;
    }
}

int
main(int argc, char **argv)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    struct mu_arena arena;

    mu_assert(argc >= 5);
    (void)mu_text_format(address.sun_path, sizeof(address.sun_path), "%s", argv[1]);
    order.has_policy = true;
    order.is_wanted = strcmp(argv[4], "off") != 0;
    order.work = strcmp(argv[4], "some") == 0 ? MU_GUARD_WORK_SOME : MU_GUARD_WORK_NONE;
    order.terms.self_id = (uint32_t)strtol(argv[2], NULL, 10);
    order.terms.outage_ms = strtol(argv[3], NULL, 10);
    order.terms.cluster = 1;
    order.terms.key = (struct mu_digest){0x0001020304050607, 0x08090a0b0c0d0e0f};
    for (int i = 5; i < argc; i++) {
        voter_add(&order.terms, argv[i]);
    }
    mu_arena_init(&arena, 1 << 20);
    for (;;) {
        int fd = socket(AF_UNIX, SOCK_SEQPACKET, 0);

        if (connect(fd, (struct sockaddr *)&address, sizeof(address)) == 0) {
            connection_serve(fd, &arena);
        }
        (void)close(fd);
        (void)usleep(20000);
    }
}
