/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef MU_API_JSON_TEXT_H
#define MU_API_JSON_TEXT_H

/* Serializes large responses several times faster than json_dumps().
 *
 * Invariant: the text equals that of json_dumps() with JSON_COMPACT. Jansson still writes real
 * numbers, and strings that are not plain ASCII. */

#include <jansson.h>

/* Returns the text of 'json' on the heap, or null if it is null or cannot be encoded. 'json' must
 * have no cycle. */
char *mu_json_text_make(json_t *json);

#endif /* MU_API_JSON_TEXT_H */
