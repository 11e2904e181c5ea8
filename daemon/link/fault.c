/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon/link/fault.h"

#include <errno.h>
#include <string.h>

#include "base/panic.h"

/* The address might be that of a healthy node of another cluster. */
#define REJOIN \
    "check the address of the connection; if it is right, run \"muster cluster destroy\" on the " \
    "node and join it again"
#define REPLACE "if pacemaker-remoted listens there, replace it with the package muster-remote"
#define INSPECT "run \"journalctl -u muster-remoted\" on the node"

static const struct {
    enum mu_link_fault fault;
    const char *problem; /* The peer's address follows. */
    const char *remedy;
} faults[] = {
    [MU_TLS_FAULT_CONNECT] = {MU_LINK_FAULT_UNREACHABLE, "cannot connect to",
                              "check the node, the network and the firewall"},
    [MU_TLS_FAULT_TIMEOUT] = {MU_LINK_FAULT_UNREACHABLE, "timed out in the TLS handshake with",
                              "check that muster-remoted listens there and does not hang"},
    /* A port forwarder does this while the daemon behind it starts. */
    [MU_TLS_FAULT_HANGUP] = {MU_LINK_FAULT_REFUSED, "the TLS handshake was aborted by", REPLACE},
    [MU_TLS_FAULT_FOREIGN] = {MU_LINK_FAULT_HANDSHAKE, "another program than muster-remoted is at",
                              REPLACE},
    [MU_TLS_FAULT_NO_KEY] = {MU_LINK_FAULT_HANDSHAKE, "there is no key file on the node at",
                             "join the node to the cluster; if it has joined before, run \"muster "
                             "cluster destroy\" on it first"},
    [MU_TLS_FAULT_OTHER_NAME] = {MU_LINK_FAULT_HANDSHAKE, "the key of another node is at", REJOIN},
    [MU_TLS_FAULT_WRONG_KEY] = {MU_LINK_FAULT_HANDSHAKE, "wrong key at", REJOIN},
    [MU_TLS_FAULT_POLICY] = {MU_LINK_FAULT_HANDSHAKE, "no common TLS cipher with",
                             MU_TLS_POLICY_REMEDY},
    [MU_TLS_FAULT_CLOSED] = {MU_LINK_FAULT_HANGUP, "the connection was closed by", INSPECT},
    [MU_TLS_FAULT_OVERSIZED] = {MU_LINK_FAULT_OVERFLOW, "a message that is too large came from",
                                INSPECT},
    [MU_TLS_FAULT_STALLED] = {MU_LINK_FAULT_OVERFLOW, "messages are not being read by",
                              "restart muster-remoted on the node"},
};

enum mu_link_fault
mu_link_fault_explain(const struct mu_link_failure *failure, struct mu_errbuf *ret_text)
{
    bool is_refused = failure->fault == MU_TLS_FAULT_CONNECT && failure->error == ECONNREFUSED;

    mu_assert(faults[failure->fault].problem);
    mu_errbuf_set(ret_text, "%s %s port %u%s%s; %s", faults[failure->fault].problem,
                  failure->address, (unsigned)failure->port, failure->error ? ": " : "",
                  failure->error ? strerror(failure->error) : "",
                  is_refused ? "run \"systemctl start muster-remoted\" on the node"
                             : faults[failure->fault].remedy);
    return is_refused ? MU_LINK_FAULT_REFUSED : faults[failure->fault].fault;
}
