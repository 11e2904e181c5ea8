/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_CLIENT_MUSTER_IPC_H
#define MU_CLIENT_MUSTER_IPC_H

/* The former names of client/connection.h, for callers that still use them. */

#include "client/act_as.h"
#include "client/connection.h"

#define mu_muster_ipc mu_connection
#define mu_muster_ipc_open mu_connection_open
#define mu_muster_ipc_close mu_connection_close
#define mu_muster_ipc_act_as mu_act_as_on_connect
#define mu_muster_ipc_request_bytes(connection, json, timeout_ms, ret_data, ret_size, err) \
    __extension__({                                                                        \
        struct mu_connection_reply reply = {0};                                            \
        int result = mu_connection_request_bytes(connection, json, timeout_ms, &reply, err); \
        *(ret_data) = reply.data;                                                          \
        *(ret_size) = reply.size;                                                          \
        result;                                                                            \
    })

#endif /* MU_CLIENT_MUSTER_IPC_H */
