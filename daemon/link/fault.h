/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_DAEMON_LINK_FAULT_H
#define MU_DAEMON_LINK_FAULT_H

/* Fault: classifies the failure of a link's transport, and words its cause and remedy. */

#include <stdint.h>

#include "base/errbuf.h"
#include "node/link_io.h"
#include "sys/tls_stream.h"

struct mu_link_failure {
    enum mu_tls_fault fault;
    int error; /* As the stream reports it. */
    const char *address;
    uint16_t port;
};

enum mu_link_fault mu_link_fault_explain(const struct mu_link_failure *failure,
                                         struct mu_errbuf *ret_text);

#endif /* MU_DAEMON_LINK_FAULT_H */
