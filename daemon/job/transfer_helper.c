/* SPDX-License-Identifier: GPL-2.0-or-later */
/* muster-transfer: carries one chunk of a job's output between two nodes, over TLS.
 *
 *   muster-transfer send NODE_ID PORT OFFSET FILE
 *       Listens on the ring address of NODE_ID, which is this node, and prints the offer:
 *       one line of JSON with the port and a random key. Sends the chunk to the first
 *       client that has the key.
 *   muster-transfer receive NODE_ID PORT
 *       Reads the key from standard input, fetches the chunk from the ring address of
 *       NODE_ID and prints it; see job_chunk.h.
 *
 * Both give up root before they read from the network.
 *
 * On the connection, a chunk is its offset and size as 64 bits in network order, then its bytes.
 * On failure the cause is printed and the exit status is 1. musterd enforces the overall
 * deadline; see job_transfer.h. */

#include <corosync/cfg.h>
#include <endian.h>
#include <errno.h>
#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "daemon/job/job_chunk.h"
#include "sys/clock.h"
#include "sys/privilege.h"
#include "sys/tls.h"

enum {
    CONNECT_MS = 1000, /* The delay for a user if a firewall drops the packets. */
    ACCEPT_MS = 5000,
    RECEIVE_MS = 5000,
    LINKS_COUNT_MAX = 8,
    KEY_TEXT_SIZE = 2 * MU_TLS_KEY_SIZE + 1,
};

struct endpoint {
    char address[NI_MAXHOST];
    uint16_t port;
};

static unsigned char chunk[MU_JOB_CHUNK_DIRECT_SIZE];

static int
fail(const char *what, int error)
{
    (void)printf("%s: %s", what, strerror(-error));
    return EXIT_FAILURE;
}

/* Asking the local Corosync means that no message can direct us to another host. */
static int
ring_address_find(uint32_t node_id, struct endpoint *endpoint)
{
    corosync_cfg_node_address_t links[LINKS_COUNT_MAX] = {0};
    struct sockaddr_storage address = {0};
    corosync_cfg_handle_t handle;
    int count = 0;
    cs_error_t result = corosync_cfg_initialize(&handle, NULL);

    if (result != CS_OK) {
        return -ENOTCONN;
    }
    result = corosync_cfg_get_node_addrs(handle, node_id, LINKS_COUNT_MAX, &count, links);
    (void)corosync_cfg_finalize(handle);
    memcpy(&address, links[0].address, sizeof(links[0].address));
    return result == CS_OK && count > 0 &&
                   getnameinfo((struct sockaddr *)&address, sizeof(address), endpoint->address,
                               sizeof(endpoint->address), NULL, 0, NI_NUMERICHOST) == 0
               ? 0
               : -EADDRNOTAVAIL;
}

/* A connection without the key does not use the offer up. Returns null at the deadline. */
static struct mu_tls *
client_accept(int listener, const struct mu_tls_key *key)
{
    int64_t deadline_ms = mu_clock_now().ms + ACCEPT_MS;
    struct pollfd ready = {.fd = listener, .events = POLLIN};

    for (int64_t left_ms = ACCEPT_MS; left_ms > 0; left_ms = deadline_ms - mu_clock_now().ms) {
        int fd = poll(&ready, 1, (int)left_ms) > 0 ? accept(listener, NULL, NULL) : -1;
        struct mu_tls *tls;

        if (fd >= 0 && mu_tls_open(fd, key, MU_TLS_SERVER, &tls) == 0) {
            return tls;
        }
    }
    return NULL;
}

static int
chunk_send(const struct endpoint *endpoint, uint64_t offset, const char *path)
{
    int64_t size = mu_job_chunk_read(path, &offset, chunk, sizeof(chunk));
    const uint64_t header[] = {htobe64(offset), htobe64((uint64_t)size)};
    char text[KEY_TEXT_SIZE];
    struct mu_tls_key key;
    struct mu_tls *tls;
    int listener;
    int error;

    if (size < 0) {
        return fail(path, (int)size);
    }
    if (gnutls_rnd(GNUTLS_RND_KEY, key.bytes, sizeof(key.bytes)) < 0 ||
        gnutls_hex_encode(&(gnutls_datum_t){key.bytes, sizeof(key.bytes)}, text,
                          &(size_t){sizeof(text)}) < 0) {
        return fail("cannot generate a key", -EIO);
    }
    listener = mu_tls_listen(endpoint->address, endpoint->port);
    if (listener < 0) {
        return fail("cannot listen", listener);
    }
    error = mu_privilege_drop(NULL);
    if (error) {
        return fail("cannot drop privileges", error);
    }
    (void)printf("{\"transfer\":{\"port\":%u,\"key\":\"%s\"}}\n", endpoint->port, text);
    (void)fflush(stdout);
    tls = client_accept(listener, &key);
    (void)close(listener);
    if (!tls) {
        return fail("cannot accept a connection", -ETIMEDOUT);
    }
    error = mu_tls_send(tls, header, sizeof(header));
    error = error ? error : mu_tls_send(tls, chunk, (size_t)size);
    mu_tls_free(tls);
    return error ? fail("cannot send", error) : EXIT_SUCCESS;
}

static int
receive_all(struct mu_tls *tls, void *buffer, size_t size)
{
    for (size_t at = 0; at < size;) {
        ssize_t count = mu_tls_receive(tls, (char *)buffer + at, size - at, RECEIVE_MS);

        if (count <= 0) {
            return count < 0 ? (int)count : -ETIMEDOUT;
        }
        at += (size_t)count;
    }
    return 0;
}

static int
chunk_receive(const struct endpoint *endpoint)
{
    char text[KEY_TEXT_SIZE] = "";
    struct mu_tls_key key = {0};
    struct mu_tls *tls = NULL;
    uint64_t header[2] = {0};
    uint64_t size;
    char *reply;
    int error;
    int fd;

    if (fread(text, sizeof(text) - 1, 1, stdin) != 1 ||
        gnutls_hex2bin(text, sizeof(text) - 1, key.bytes, &(size_t){sizeof(key.bytes)}) < 0) {
        return fail("cannot read the key", -EINVAL);
    }
    fd = mu_tls_connect(endpoint->address, endpoint->port, CONNECT_MS);
    error = mu_privilege_drop(NULL);
    if (error) {
        return fail("cannot drop privileges", error);
    }
    error = fd < 0 ? fd : mu_tls_open(fd, &key, MU_TLS_CLIENT, &tls);
    if (error) {
        return fail("cannot connect", error);
    }
    error = receive_all(tls, header, sizeof(header));
    size = be64toh(header[1]);
    if (!error) {
        error = size > sizeof(chunk) ? -EMSGSIZE : receive_all(tls, chunk, (size_t)size);
    }
    mu_tls_free(tls);
    reply = error ? NULL : mu_job_chunk_format(be64toh(header[0]), chunk, (int64_t)size);
    if (!reply) {
        return fail("cannot receive", error ? error : -ENOMEM);
    }
    error = fputs(reply, stdout) < 0 || fflush(stdout) != 0;
    free(reply);
    return error ? EXIT_FAILURE : EXIT_SUCCESS;
}

int
main(int argc, char **argv)
{
    bool is_sender = argc == 6 && strcmp(argv[1], "send") == 0;
    bool is_receiver = argc == 4 && strcmp(argv[1], "receive") == 0;
    struct endpoint endpoint;
    int64_t node_id;
    int64_t port;
    int64_t offset = 0;
    int error;

    if ((!is_sender && !is_receiver) || mu_text_parse_int64(argv[2], &node_id) < 0 ||
        mu_text_parse_int64(argv[3], &port) < 0 || port < 1 || port > UINT16_MAX ||
        (is_sender && mu_text_parse_int64(argv[4], &offset) < 0)) {
        return fail("muster-transfer is run by musterd only", -EINVAL);
    }
    endpoint.port = (uint16_t)port;
    error = ring_address_find((uint32_t)node_id, &endpoint);
    if (error) {
        return fail("cannot get the ring address from Corosync", error);
    }
    return is_sender ? chunk_send(&endpoint, (uint64_t)offset, argv[5]) : chunk_receive(&endpoint);
}
