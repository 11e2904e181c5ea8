/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MUSTER_CLIENT_H
#define MUSTER_CLIENT_H

/* Asks the cluster manager on this machine, and hears what happens in its cluster.
 *
 * Which requests there are and what is in the answers is in muster-api(7). A program
 * opens a connection, asks on it as often as it likes, and closes it:
 *
 *     struct muster *muster;
 *     struct muster_value *request = muster_request("status");
 *     struct muster_value *answer = NULL;
 *
 *     if (muster_open(&muster, NULL, 5000) < 0 ||
 *         muster_ask(muster, request, 5000, &answer) < 0) {
 *         fprintf(stderr, "%s\n", muster_error(muster));
 *     } else {
 *         printf("%s\n", muster_text(answer, "cluster.name"));
 *     }
 *     muster_free(answer);
 *     muster_free(request);
 *     muster_close(muster);
 *
 * Functions that can fail return 0 or a negative errno. Every wait ends after
 * 'timeout_ms' at the latest; a negative one waits for ever. A connection belongs to
 * one thread at a time. */

#include <stdbool.h>
#include <stddef.h>

#ifdef __cplusplus
extern "C" {
#endif

struct muster;       /* A connection. */
struct muster_value; /* A request, an answer, an event, or a part of one. */

/* ---- Connections ----------------------------------------------------------- */

/* Connects to the daemon at 'socket'; null: the default. '*ret_muster' is set in any case, so that
 * muster_error() can report the error, and must be closed; it is null only when there is no
 * memory. */
int muster_open(struct muster **ret_muster, const char *socket, int timeout_ms);

/* Closes the connection; null is accepted. */
void muster_close(struct muster *muster);

/* Returns the message of the last error, with cause and remedy. It is valid until the next call
 * with 'muster'; null is accepted. */
const char *muster_error(const struct muster *muster);

/* Returns the descriptor, to be polled for input by a program with a loop of its own.
 * When it is ready, ask muster_next_event() with a time-out of 0 until it returns
 * -ETIMEDOUT. */
int muster_fd(const struct muster *muster);

/* ---- Requests -------------------------------------------------------------- */

/* Makes the request called 'name'; null when there is no memory. */
struct muster_value *muster_request(const char *name);

/* Give a request a member. */
int muster_set_text(struct muster_value *request, const char *member, const char *text);
int muster_set_number(struct muster_value *request, const char *member, long long number);
int muster_set_flag(struct muster_value *request, const char *member, bool flag);

/* Sends 'request', which the caller still owns. '*ret_answer' is the caller's and set on success
 * only. A refusal returns the daemon's errno. After -ETIMEDOUT, -ECONNRESET and -EBADMSG the
 * connection can only be closed. */
int muster_ask(struct muster *muster, const struct muster_value *request, int timeout_ms,
               struct muster_value **ret_answer);

/* Waits for the next event; the request "events" must have been asked. '*ret_event' is
 * the caller's. -ETIMEDOUT: nothing has happened, and the connection is good. */
int muster_next_event(struct muster *muster, int timeout_ms, struct muster_value **ret_event);

/* Releases what muster_request(), muster_ask() or muster_next_event() gave; null is
 * accepted. */
void muster_free(struct muster_value *value);

/* ---- Answers ---------------------------------------------------------------
 *
 * 'path' leads to a part of 'value': names of members and numbers in lists (from 0),
 * with dots between them, such as "nodes.0.name". Null or "" is 'value' itself; a
 * name that has dots in it is reached with muster_member(). What is not there, or is of
 * another type, reads as null, 0 or false. All that is returned lives as long as what
 * it is part of. */

const struct muster_value *muster_get(const struct muster_value *value, const char *path);
const char *muster_text(const struct muster_value *value, const char *path);
long long muster_number(const struct muster_value *value, const char *path);
bool muster_is_true(const struct muster_value *value, const char *path);

/* Returns how many items a list has, or members an object. */
size_t muster_count(const struct muster_value *value, const char *path);

/* Returns the member called 'name', whatever is in the name. */
const struct muster_value *muster_member(const struct muster_value *value, const char *name);

/* Returns all of 'value' as JSON text, which the caller releases with free(); null when
 * there is no memory. */
char *muster_write(const struct muster_value *value);

#ifdef __cplusplus
}
#endif

#endif /* MUSTER_CLIENT_H */
