/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_API_RESPONSE_H
#define MU_API_RESPONSE_H

/* Builds the responses of muster-api(7) that need no I/O. lib/show builds the results that
 * describe the cluster. */

#include <jansson.h>

#include "api/credentials.h"
#include "base/attr.h"
#include "base/errbuf.h"
#include "base/span.h"

/* Returns a new response with 'result', whose reference it takes. */
json_t *mu_response_make_result(json_t *result);

/* Returns a new response with the negative errno 'error'. */
json_t *mu_response_make_error(int error, const char *text);

/* Builds the result of "hello" for musterd 'version'. Returns 0, or -EPROTONOSUPPORT with a
 * message if the client asks for an unsupported version of the interface. */
MU_NODISCARD int mu_response_make_hello(const json_t *request, const struct mu_api_credentials *who,
                                        const char *version, json_t **ret_result,
                                        struct mu_errbuf *err);

/* Returns the text of a response whose result has "xml" and then the fields of 'rest', on
 * the heap, or null. Takes the reference to 'rest'. For a large configuration this is much
 * faster than json_dumps(). */
char *mu_response_with_xml(struct mu_span xml, json_t *rest, size_t *ret_size);

#endif /* MU_API_RESPONSE_H */
