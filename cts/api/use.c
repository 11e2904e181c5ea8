/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Uses what the examples of the library leave out; test_client.py has the other end. */

#include <errno.h>
#include <muster/client.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { ENOUGH_MS = 60000, SHORT_MS = 20 };

static void
need(bool is_so, const char *what)
{
    if (!is_so) {
        fprintf(stderr, "not so: %s\n", what);
        exit(1);
    }
}
#define NEED(condition) need(condition, #condition)

static void
inspect(const struct muster_value *answer)
{
    char *text = muster_write(muster_get(answer, "c"));

    NEED(strcmp(text, "[[true]]") == 0);
    free(text);
    NEED(muster_number(muster_member(answer, "a.b"), NULL) == 5);
    NEED(muster_is_true(answer, "c.0.0"));
    NEED(muster_count(answer, "c") == 1 && muster_count(answer, NULL) == 2);
    /* What is not there harms nobody. */
    NEED(!muster_get(answer, "c.1") && !muster_get(answer, "c.x.y"));
    NEED(!muster_text(answer, "c") && muster_number(NULL, "c") == 0);
}

int
main(void)
{
    struct muster *muster;
    struct muster_value *request = muster_request("history");
    struct muster_value *other = muster_request("silence");
    struct muster_value *answer = NULL;

    NEED(muster_open(&muster, "/nowhere/socket", SHORT_MS) == -ENOENT);
    NEED(muster_error(muster)[0] != '\0' && muster_fd(muster) == -1);
    NEED(muster_ask(muster, request, SHORT_MS, &answer) == -ENOTCONN);
    muster_close(muster);

    NEED(muster_open(&muster, NULL, ENOUGH_MS) == 0 && muster_fd(muster) >= 0);
    NEED(muster_set_number(request, "limit", 7) == 0);
    NEED(muster_set_text(request, "id", "x") == 0);
    NEED(muster_set_flag(request, "flag", true) == 0);
    NEED(muster_set_text(request, "id", "\xff") == -EINVAL);
    NEED(muster_ask(muster, request, ENOUGH_MS, &answer) == 0);
    inspect(answer);
    muster_free(answer);

    /* An event that came before the answer is kept. */
    NEED(muster_next_event(muster, ENOUGH_MS, &answer) == 0);
    NEED(strcmp(muster_text(answer, "text"), "early") == 0);
    muster_free(answer);
    NEED(muster_next_event(muster, SHORT_MS, &answer) == -ETIMEDOUT);
    NEED(muster_ask(muster, other, SHORT_MS, &answer) == -ETIMEDOUT);
    muster_free(other);
    muster_free(request);
    muster_close(muster);
    muster_close(NULL);
    muster_free(NULL);
    puts("good");
    return 0;
}
