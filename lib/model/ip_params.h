/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_MODEL_IP_PARAMS_H
#define MU_MODEL_IP_PARAMS_H

/* IP params: reads the parameters of ocf:muster:ip, for the agent and for the validation of a
 * configuration. Nothing here depends on the node. An empty value is the default. */

#include "base/errbuf.h"
#include "base/ip.h"

struct mu_ip_params_info {
    const char *name; /* Null ends the list. */
    const char *type;
    const char *fallback; /* Optional. */
    const char *summary;
    const char *description;
};

extern const struct mu_ip_params_info mu_ip_params_infos[];

struct mu_ip_params {
    struct mu_ip ip;
    unsigned prefix;       /* 0: not specified. */
    const char *nic;       /* Optional; may end with ":LABEL". */
    const char *label;     /* Optional. */
    const char *broadcast; /* Null, "+", "-" or an address. */
    uint32_t announce_count;
    uint32_t announce_interval_ms;
    uint32_t refresh_count;
    uint32_t preferred_s; /* UINT32_MAX: forever. */
    bool announces_in_background;
    bool detects_duplicates;
    bool has_no_prefix_route;
};

struct mu_ip_params_reader {
    const char *(*lookup)(const void *context, const char *name); /* Null: not set. */
    const void *context;
    struct mu_errbuf *err;
};

/* Returns false for an invalid parameter, which is the field of the error. Even then 'ip' and
 * 'nic' are set if they are valid, so that the address can be stopped. */
bool mu_ip_params_read(const struct mu_ip_params_reader *reader, struct mu_ip_params *ret_params);

/* Returns false for the network address and the broadcast address of an IPv4 subnet. */
bool mu_ip_params_check_host(const struct mu_ip *ip, unsigned prefix, struct mu_errbuf *err);

/* Both arguments may be null. */
bool mu_ip_params_is_agent(const char *provider, const char *type);

/* Returns whether 'type' is an OCF agent, of any provider, that manages an IP address. */
bool mu_ip_params_is_address_type(const char *type);

#endif /* MU_MODEL_IP_PARAMS_H */
