/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"

#include "daemon/web/page.h"

#include <errno.h>
#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>
#include <string.h>

#include "base/text.h"

/* The page itself. */
__asm__(".pushsection .rodata\n"
        "mu_web_page: .incbin \"" WEB_PAGE "\"\n"
        ".byte 0\n"
        ".popsection\n");
extern const char mu_web_page[];

enum { HASH_SIZE = 64 };

enum MHD_Result
mu_web_page_answer(const struct mu_web_page *page, const struct mu_web_request *request)
{
    const char *const headers[] = {"Content-Security-Policy",
                                   page->policy,
                                   "Referrer-Policy",
                                   "no-referrer",
                                   "Cross-Origin-Opener-Policy",
                                   "same-origin",
                                   NULL};

    return mu_web_server_answer(request,
                                &(struct mu_web_answer){.status = MHD_HTTP_OK,
                                                        .type = "text/html; charset=utf-8",
                                                        .text = strdup(mu_web_page),
                                                        .size = strlen(mu_web_page),
                                                        .headers = headers});
}

/* ---- What it may do ---------------------------------------------------------------- */

/* The digest by which a browser knows what stands in the page's element 'name'. */
static bool
hash_of(const char *name, char text[HASH_SIZE])
{
    unsigned char digest[32];
    char begin[16];
    char end[16];
    const char *from;
    const char *to;
    gnutls_datum_t base64 = {0};

    mu_text_format(begin, sizeof(begin), "<%s>", name);
    mu_text_format(end, sizeof(end), "</%s>", name);
    from = strstr(mu_web_page, begin);
    to = from ? strstr(from, end) : NULL;
    if (!to) {
        return false;
    }
    from += strlen(begin);
    if (gnutls_hash_fast(GNUTLS_DIG_SHA256, from, (size_t)(to - from), digest) < 0 ||
        gnutls_base64_encode2(&(gnutls_datum_t){digest, sizeof(digest)}, &base64) < 0) {
        return false;
    }
    mu_text_format(text, HASH_SIZE, "%.*s", (int)base64.size, (char *)base64.data);
    gnutls_free(base64.data);
    return true;
}

int
mu_web_page_init(struct mu_web_page *page)
{
    char script[HASH_SIZE];
    char style[HASH_SIZE];

    if (!hash_of("script", script) || !hash_of("style", style)) {
        return -EINVAL;
    }
    mu_text_format(page->policy, sizeof(page->policy),
                   "default-src 'none'; script-src 'sha256-%s'; style-src 'sha256-%s'; "
                   "connect-src 'self'; img-src data:; base-uri 'none'; form-action "
                   "'none'; frame-ancestors 'none'",
                   script, style);
    return 0;
}
