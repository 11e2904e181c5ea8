/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_TASK_CHANNEL_H
#define MU_TOOLS_TASK_CHANNEL_H

/* Channel: the ports of jobs, and a blocking connection that carries the frames of protocol.h.
 *
 * A command can take any time, so the deadline of a wait is that of TCP keepalive. A port says
 * nothing about its job: a peer counts only once it has proved that it has the job's key. */

#include "base/attr.h"
#include "tools/task/protocol.h"

enum {
    MU_TASK_PORT_FIRST = 28300,
    MU_TASK_PORTS_COUNT = 128,
    MU_TASK_HOSTS_MAX = 16,
};

/* 'count' ports from the one with the index 'start'; the range wraps around. */
struct mu_task_ports {
    uint64_t start;
    unsigned count;
};

/* Listens on all addresses, at the first of 'ports' that is free. Returns a socket, or a negative
 * errno. '*ret_index' is the index of the port. */
MU_NODISCARD int mu_task_listen(struct mu_task_ports ports, unsigned *ret_index);

struct mu_task_channel;

/* Connects to the holder of 'key' at one of 'ports' of one of 'hosts', which ends with null.
 * Returns 0; -EDESTADDRREQ if no name resolves; -EPIPE if a peer was silent; -EPROTONOSUPPORT if
 * the crypto policies differ; or the negative errno of a connection. */
MU_NODISCARD int mu_task_channel_connect(const char *const *hosts, struct mu_task_ports ports,
                                         const struct mu_tls_key *key,
                                         struct mu_task_channel **ret_channel);

/* Describes a result of mu_task_channel_connect(). */
const char *mu_task_channel_describe_error(int error);

/* Takes ownership of 'fd'. Returns null unless the peer has the key. */
struct mu_task_channel *mu_task_channel_accept(int fd, const struct mu_tls_key *key);

/* Poll it for input only while no frame is buffered. */
int mu_task_channel_get_fd(const struct mu_task_channel *channel);
bool mu_task_channel_has_frame(const struct mu_task_channel *channel);

/* Both return false once the connection has ended. A frame is valid until the next is received. */
MU_NODISCARD bool mu_task_channel_send(struct mu_task_channel *channel,
                                       const struct mu_task_frame *frame);
MU_NODISCARD bool mu_task_channel_receive(struct mu_task_channel *channel,
                                          struct mu_task_frame *ret_frame);

/* Null is accepted. */
void mu_task_channel_free(struct mu_task_channel *channel);

#endif /* MU_TOOLS_TASK_CHANNEL_H */
