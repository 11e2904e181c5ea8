/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_AGENTS_DRBD_SETUP_PORT_H
#define MU_AGENTS_DRBD_SETUP_PORT_H

/* Setup port: tests a TCP port before DRBD uses it, because DRBD never reports why it cannot
 * connect. Addresses are numeric.
 *
 * Invariant: no data is sent or read. */

#include <stdbool.h>

#include "base/errbuf.h"

bool mu_drbd_port_is_free(const char *host, int port);

/* Listens at 'host' and connects to 'peer', which must do the reverse at the same time. */
bool mu_drbd_port_probe(const char *host, const char *peer, int port, struct mu_errbuf *err);

#endif /* MU_AGENTS_DRBD_SETUP_PORT_H */
