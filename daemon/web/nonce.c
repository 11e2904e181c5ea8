/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "daemon/web/nonce.h"

#include <errno.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/mman.h>

#include "base/digest.h"

struct mu_web_nonces {
    atomic_ulong digests[MU_WEB_NONCES_COUNT_MAX]; /* Filled in order; 0 is free. */
};

struct mu_web_nonces *
mu_web_nonces_new(void)
{
    void *memory = mmap(NULL, sizeof(struct mu_web_nonces), PROT_READ | PROT_WRITE,
                        MAP_SHARED | MAP_ANONYMOUS, -1, 0);

    return memory == MAP_FAILED ? NULL : memory;
}

int
mu_web_nonces_claim(struct mu_web_nonces *nonces, const char *nonce, struct mu_errbuf *err)
{
    unsigned long digest = (unsigned long)mu_digest_of(nonce, strlen(nonce)).low | 1;

    for (size_t i = 0; i < MU_WEB_NONCES_COUNT_MAX; i++) {
        unsigned long found = 0;

        if (atomic_compare_exchange_strong(&nonces->digests[i], &found, digest)) {
            return 0;
        }
        if (found == digest) {
            mu_errbuf_set(err, "this request was already received, and was not repeated; check "
                               "whether it took effect, and if not, start again");
            return -EALREADY;
        }
    }
    mu_errbuf_set(err, "this session has made too many changes; log out and log in again");
    return -ENOSPC;
}
