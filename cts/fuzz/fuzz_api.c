/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Arbitrary requests to the daemon's API, with ACLs. No restricted user may read the password or
 * submit more than the role permits, and no change by the operator of web may constrain db.
 *
 * The first byte selects the user. The rest is a JSON object, or a byte that selects a place in the
 * configuration, followed by XML to insert there. */

#include <stdint.h>
#include <string.h>

#include "base/array.h"
#include "base/panic.h"
#include "cts/api/fixture.h"
#include "sys/log.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const char *const anchors[] = {
    "<constraints>", "id='web-meta'>", "id='ban'>",   "id='both-set'>",
    "id='retired'>", "id='db-meta'>",  "<resources>", "<acls>",
};

static bool
set_has_resource(const struct mu_config_set *set, uint32_t resource)
{
    return MU_ANY(one, set->resources, set->resources_count, *one == resource);
}

static void
db_check(const struct mu_config *config)
{
    uint32_t db = mu_config_find_resource(config, "db");

    mu_assert(db != MU_CONFIG_NONE);
    mu_assert(config->colocations_count + config->orders_count + config->tickets_count == 0);
    mu_assert(!MU_ANY(one, config->resources, config->resources_count, one->container == db));
    for (uint32_t i = 0; i < config->locations_count; i++) {
        const struct mu_config_location *location = &config->locations[i];

        mu_assert(location->resource != db && !location->pattern);
        for (uint32_t k = 0; k < location->sets_count; k++) {
            mu_assert(!set_has_resource(&location->sets[k], db));
        }
    }
}

static void
effects_check(struct fixture *fixture, enum fixture_user user, const char *input)
{
    const struct mu_config *config;
    struct mu_doc *doc = NULL;

    if (user >= FIXTURE_OPERATOR && !strstr(input, FIXTURE_PASSWORD)) {
        mu_assert(!strstr((const char *)fixture->response.data, FIXTURE_PASSWORD));
    }
    mu_assert(user != FIXTURE_ROLELESS || !fixture->is_submitted);
    if (user <= FIXTURE_ADMIN || fixture->submitted_xml.size == 0) {
        return;
    }
    mu_assert(user == FIXTURE_OPERATOR);
    if (mu_doc_parse(fixture->submitted_xml, &doc, NULL) == 0 &&
        mu_config_read(&fixture->arena, doc, MU_CONFIG_STRICT, &config, NULL) == 0) {
        db_check(config);
    }
    mu_doc_free(doc);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct fixture fixture;
    enum fixture_user user;
    const char *input;

    if (size < 2 || memchr(data, 0, size)) {
        return 0;
    }
    mu_log_open(
        &(struct mu_log_config){.name = "fuzz", .level_min = MU_TRACE_ERROR, .is_stderr = true},
        NULL);
    fixture_init(&fixture, true, FIXTURE_WEB_ROLE);
    user = (enum fixture_user)(data[0] % 8 % FIXTURE_USERS_COUNT);
    input = mu_arena_strndup(&fixture.arena, (const char *)data + 1, size - 1);
    if (input[0] == '{') {
        fixture_send(&fixture, user, input);
    } else {
        fixture_insert(&fixture, user, anchors[data[1] % MU_COUNT(anchors)], input + 1);
    }
    effects_check(&fixture, user, input);
    fixture_done(&fixture);
    mu_log_close();
    return 0;
}
