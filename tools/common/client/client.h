/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_TOOLS_COMMON_CLIENT_H
#define MU_TOOLS_COMMON_CLIENT_H

/* Client: one question to the local daemon, one answer.
 *
 * Says itself on standard error when there is no answer or it is a refusal; a
 * command only has to pass the exit code on. */

#include <jansson.h>
#include <stdint.h>

#include "base/attr.h"
#include "client/connection.h"
#include "tools/common/cli/tool.h"

/* An answer, or a refusal for callers that can do something about it. */
struct mu_client_answer {
    bool takes_refusal; /* Set by the caller: hand a refusal back with
                           MU_TOOL_FAILED and say nothing. */
    json_t *result;     /* A new reference on MU_TOOL_OK, else null. */
    int error;          /* Refused: negative errno of the daemon. */
    const char *text;   /* Refused: why, on the tool's arena. */
    const char *diagnostics; /* Refused by the review: its findings as JSON, there too. */
};

/* Asks 'request', whose reference is taken, and waits at most the tool's
 * time-out (default half a minute). Returns an exit code; '*ret_result' is a
 * new reference, set on MU_TOOL_OK only. */
MU_NODISCARD int mu_client_ask(struct mu_tool *tool, json_t *request,
                               json_t **ret_result);

/* The same on a connection of the caller's, for several questions or events,
 * with a time-out (negative: none) and a place for refusals. */
MU_NODISCARD int mu_client_ask_on(struct mu_tool *tool,
                                  struct mu_connection *ipc, json_t *request,
                                  int64_t timeout_ms,
                                  struct mu_client_answer *answer);

/* Returns the status, a new reference, for a remark that the command can do without: null,
 * and no message, if the daemon does not give it. */
json_t *mu_client_try_status(void);

/* The same for any request without fields. */
json_t *mu_client_try(const char *name);

/* The same for a request with arguments, whose reference it takes. */
json_t *mu_client_try_request(json_t *request);

/* The same, but returns the whole response, which can be an error. */
json_t *mu_client_exchange(json_t *request);

/* The same with a timeout. Returns 0, or the negative errno of the connection. */
MU_NODISCARD int mu_client_exchange_within(json_t *request, int64_t timeout_ms,
                                           json_t **ret_response);

/* Fails if the user named a file, so that an answer of the cluster is never taken
 * for that of the file. Every connection that is opened here checks this. A shadow
 * copy and Pacemaker's commands may use the cluster. Returns an exit code. */
MU_NODISCARD int mu_client_refuse_file(const struct mu_tool *tool);

/* Returns the exit code for the negative errno of a connection: a daemon that
 * refuses, or takes too long, is there. */
int mu_client_exit(int error);

/* Connects; says what is wrong. Returns an exit code. */
MU_NODISCARD int mu_client_open(struct mu_tool *tool,
                                struct mu_connection **ret_ipc);

/* Adds to a request that changes something what asks for it and why: the
 * operator's message, or else the command line. */
void mu_client_sign(const struct mu_tool *tool, json_t *request);

/* Waits until the cluster is idle when the tool is to wait. */
MU_NODISCARD int mu_client_settle(struct mu_tool *tool);

/* Waits until the cluster is idle, at most the tool's time-out; '*ret_is_idle'
 * tells whether it came to that. Returns an exit code. */
MU_NODISCARD int mu_client_wait_idle(struct mu_tool *tool, bool *ret_is_idle);

/* Asks whether the user may send the request 'change', whose reference is taken. If not,
 * '*ret_refusal' is the reason, or null if the daemon cannot tell. Prints nothing. */
bool mu_client_authorize(struct mu_tool *tool, json_t *change, const char **ret_refusal);

/* As mu_client_ask(), for a request without fields. */
MU_NODISCARD int mu_client_get(struct mu_tool *tool, const char *name, json_t **ret_result);

/* As mu_client_ask_on(), on a connection of its own. */
MU_NODISCARD int mu_client_call(struct mu_tool *tool, json_t *request, int64_t timeout_ms,
                                struct mu_client_answer *answer);

/* Opens a connection that receives events. On failure there is no connection to close. */
MU_NODISCARD int mu_client_subscribe(struct mu_tool *tool, int64_t timeout_ms,
                                     struct mu_connection **ret_ipc);

/* The program of a revision that continues the previous one of the same command. */
#define MU_CLIENT_CONTINUED "muster (continued)"

#endif /* MU_TOOLS_COMMON_CLIENT_H */
