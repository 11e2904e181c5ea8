/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_SYS_ADDRESS_RECORD_H
#define MU_SYS_ADDRESS_RECORD_H

/* Address record: what ocf:muster:ip and the daemon still know of an address after a network
 * manager has cleared its interface.
 *
 * Invariants: the mark "ADDRESS%INDEX" exists from the start of an address to its stop. Like the
 * addresses, and unlike /run/muster, the files outlive the daemon. */

#include "sys/netlink.h"

#define MU_ADDRESS_RECORD_DIRECTORY "/run/muster-ip"

/* Returns whether 'ip' has a mark for any interface, also for one that was deleted. */
bool mu_address_record_is_started(const struct mu_ip *ip);

/* Deletes the marks of 'ip' for interfaces that no longer exist. */
void mu_address_record_prune(const struct mu_netlink_state *state, const struct mu_ip *ip);

/* Records the interface and the prefix length for mu_address_record_choose(), if possible. */
void mu_address_record_save_choice(const struct mu_ip *ip, struct mu_netlink_choice choice);

/* As mu_netlink_choose(). systemd-networkd and NetworkManager remove a subnet with its carrier, so
 * the recorded choice applies if there is no other, and its interface has no carrier. */
struct mu_netlink_choice mu_address_record_choose(const struct mu_netlink_state *state,
                                                  const struct mu_ip *ip, const char *nic,
                                                  unsigned prefix);

#endif /* MU_SYS_ADDRESS_RECORD_H */
