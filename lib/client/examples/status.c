/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Prints where each service runs, and exits with 1 when something is not as wanted.
 *
 *     cc -o status status.c $(pkg-config --cflags --libs muster) */

#include <muster/client.h>
#include <stdio.h>

enum { TIMEOUT_MS = 10000 };

static void
print(const struct muster_value *status)
{
    for (size_t i = 0; i < muster_count(status, "resources"); i++) {
        const struct muster_value *all = muster_get(status, "resources");
        char path[32];
        const struct muster_value *one;
        const char *node;

        (void)snprintf(path, sizeof(path), "%zu", i);
        one = muster_get(all, path);
        node = muster_text(one, "nodes.0");
        printf("%s: %s%s%s\n", muster_text(one, "id"), muster_text(one, "role"), node ? " on " : "",
               node ? node : "");
    }
}

int
main(void)
{
    struct muster *muster;
    struct muster_value *request = muster_request("status");
    struct muster_value *status = NULL;
    int code = 2;

    if (muster_open(&muster, NULL, TIMEOUT_MS) < 0 ||
        muster_ask(muster, request, TIMEOUT_MS, &status) < 0) {
        fprintf(stderr, "status: %s\n", muster_error(muster));
    } else {
        print(status);
        code = muster_count(status, "problems") > 0;
    }
    muster_free(status);
    muster_free(request);
    muster_close(muster);
    return code;
}
