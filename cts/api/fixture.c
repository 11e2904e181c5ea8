/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cts/api/fixture.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "base/panic.h"
#include "base/text.h"
#include "node/core_private.h"

#define DUMMY "class='ocf' provider='heartbeat' type='Dummy'"
#define CONFIGURATION \
    "<configuration><crm_config><cluster_property_set id='o'>" \
    "<nvpair id='e' name='enable-acl' value='%s'/></cluster_property_set></crm_config>" \
    "<nodes><node id='1' uname='n1'/></nodes><resources>" \
    "<primitive id='web' " DUMMY "><meta_attributes id='web-meta'></meta_attributes></primitive>" \
    "<primitive id='db' " DUMMY "><instance_attributes id='db-params'>" \
    "<nvpair id='db-pw' name='password' value='" FIXTURE_PASSWORD "'/></instance_attributes>" \
    "<meta_attributes id='db-meta'><nvpair id='db-prio' name='priority' value='9'/>" \
    "</meta_attributes></primitive><primitive id='old' " DUMMY ">" \
    "<instance_attributes id-ref='db-params'/></primitive>" \
    "<primitive id='w1' class='ocf' provider='pacemaker' type='remote'/></resources><constraints>" \
    "<rsc_location rsc='retired' node='n1' score='-INFINITY' id='ban'></rsc_location>" \
    "<rsc_location id='both' rsc='web' node='w1' score='-INFINITY'><resource_set id='both-set'>" \
    "<resource_ref id='old'/></resource_set></rsc_location></constraints>" \
    "<fencing-topology></fencing-topology><tags><tag id='retired'><obj_ref id='old'/></tag></tags>" \
    "<alerts><alert path='/bin/true' id='mail'></alert></alerts><acls>" \
    "<acl_role id='all'><acl_permission id='all-1' kind='write' xpath='/cib'/></acl_role>" \
    "<acl_role id='one'><acl_permission id='one-1' kind='read' xpath='/cib'/>%s</acl_role>" \
    "<acl_target id='admin'><role id='all'/></acl_target>" \
    "<acl_target id='viewer'><role id='all'/></acl_target>" \
    "<acl_target id='operator'><role id='one'/></acl_target></acls></configuration>"

static struct mu_span
span_copy(struct fixture *fixture, const void *data, size_t size)
{
    unsigned char *copy = mu_arena_new(&fixture->arena, unsigned char, size + 1);

    return (struct mu_span){size > 0 ? memcpy(copy, data, size) : copy, size};
}

static void
on_response(void *context, uint64_t client, struct mu_mapping_text json)
{
    struct fixture *fixture = context;

    mu_assert(client == fixture->client && fixture->response.size == 0);
    fixture->response = span_copy(fixture, json.data, json.size);
}

static uint64_t
on_submit(void *context, const struct mu_request *change)
{
    struct fixture *fixture = context;

    fixture->is_submitted = true;
    fixture->submitted_xml = span_copy(fixture, change->xml.data, change->xml.size);
    return fixture->client;
}

static uint64_t
on_job(void *context, uint64_t client, const struct mu_job_entry *entry)
{
    ((struct fixture *)context)->is_submitted = entry != NULL;
    return client;
}

static const struct mu_core *
core_get(void *context)
{
    return ((const struct fixture *)context)->core;
}

static int64_t
wall_ms_get(void *context)
{
    return core_get(context)->state.wall_ms;
}

static const char *
trouble_get(void *context)
{
    return core_get(context) ? NULL : "no core";
}

void
fixture_init(struct fixture *fixture, bool has_acls, const char *permissions)
{
    struct mu_errbuf err;
    struct mu_state *state;
    int rc;

    *fixture = (struct fixture){.core = mu_core_new(),
                                .api = mu_api_new(&(struct mu_api_host){.context = fixture,
                                                                        .respond = on_response,
                                                                        .submit = on_submit,
                                                                        .job = on_job,
                                                                        .core = core_get,
                                                                        .wall_ms = wall_ms_get,
                                                                        .trouble = trouble_get})};
    mu_arena_init(&fixture->arena, 1 << 28);
    fixture->xml =
        mu_text_make(&fixture->arena, CONFIGURATION, has_acls ? "true" : "false", permissions);
    state = &fixture->core->state;
    state->wall_ms = 1700000000000;
    mu_state_add_node(state, 1, "n1")->state = MU_NODE_STATE_ACTIVE;
    mu_state_add_node(state, mu_state_remote_id("w1"), "w1")->state = MU_NODE_STATE_ACTIVE;
    rc = mu_state_set_config(state, span_copy(fixture, fixture->xml, strlen(fixture->xml)), &err);
    mu_assert(rc == 0);
}

void
fixture_done(struct fixture *fixture)
{
    mu_api_free(fixture->api);
    mu_core_free(fixture->core);
    mu_arena_done(&fixture->arena);
}

void
fixture_send(struct fixture *fixture, enum fixture_user user, const char *request)
{
    static const struct mu_api_credentials users[FIXTURE_USERS_COUNT] = {
        {.uid = 0, .user = "root", .groups = "muster\n"},
        {.uid = 1, .user = "admin", .groups = "muster\n"},
        {.uid = 2, .user = "viewer", .groups = "muster-view\n"},
        {.uid = 3, .user = "operator", .groups = "muster\n"},
        {.uid = 4, .user = "roleless", .groups = "muster\n"},
        {.uid = 5, .user = "submitter", .groups = "muster-job\n"},
    };
    struct mu_api_credentials who = users[user];

    if (user == FIXTURE_REMOTE) {
        mu_credentials_make_remote(
            "w1", &(struct mu_api_frame){.user = "root", .is_root = true, .may_change = true},
            &who);
    } else {
        (void)mu_credentials_set_group_rights(&who, who.groups);
    }
    fixture->response = fixture->submitted_xml = span_copy(fixture, "", 0);
    fixture->is_submitted = false;
    mu_api_request(fixture->api, ++fixture->client, &who, request, strlen(request));
    mu_api_client_gone(fixture->api, fixture->client);
}

static const char *
text_replace(struct mu_arena *arena, const char *text, const char *old, const char *replacement)
{
    const char *at = strstr(text, old);

    mu_assert(at);
    return mu_text_make(arena, "%.*s%s%s", (int)(at - text), text, replacement, at + strlen(old));
}

void
fixture_insert(struct fixture *fixture, enum fixture_user user, const char *anchor, const char *xml)
{
    struct mu_arena *arena = &fixture->arena;
    const char *seen = text_replace(arena, fixture->xml, FIXTURE_PASSWORD, "[removed]");
    json_auto_t *request =
        json_pack("{s:s, s:s}", "request", "config", "xml",
                  text_replace(arena, seen, anchor, mu_text_make(arena, "%s%s", anchor, xml)));
    char *text = json_dumps(request, JSON_COMPACT);

    fixture_send(fixture, user, text ? text : "");
    free(text);
}
