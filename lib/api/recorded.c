/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "api/recorded.h"

#include <errno.h>
#include <stdlib.h>

#include "api/response.h"
#include "base/field.h"
#include "base/time.h"
#include "recording/past.h"

int
mu_recorded_parse_query(const json_t *request, const struct mu_authorize_client *client,
                        struct mu_recorded_query *ret_query, struct mu_errbuf *err)
{
    const char *at = mu_field_text(request, "at");
    const char *name = mu_field_text(request, "name");
    const struct mu_api_credentials *who = client->who;

    *ret_query =
        (struct mu_recorded_query){.name = name ? name : "status",
                                   .user = who->uid == 0 ? NULL : who->user,
                                   .hides_secrets = client->view && !client->view->is_writer};
    if (who->remote_node[0]) {
        mu_errbuf_set(err, "remote nodes keep no recording; run the command on a cluster member");
        return -EPERM;
    }
    /* Without a configuration the roles are unknown, but the recording has everything. */
    if (who->uid != 0 && !(client->state && client->state->config)) {
        mu_errbuf_set(err, "permission denied: while this node has no configuration, only root "
                           "can read its recording");
        return -EACCES;
    }
    if (mu_time_parse(at, &ret_query->wall_ms) < 0) {
        mu_errbuf_set(err, "invalid value for the field \"at\": expected a time such as "
                           "2026-11-22T09:00:00.000Z");
        return -EINVAL;
    }
    return 0;
}

/* Takes 'text'. The daemon's own filter knows only the secrets of the present configuration. */
static char *
hide_secrets(char *text, const struct mu_status_context *context, const char *user)
{
    struct mu_acl_view view = {0};
    char *clean;

    mu_acl_view_init(&view);
    (void)mu_acl_view_make(&view, context->state, &(struct mu_acl_user){user, ""}, true,
                           context->wall_ms);
    clean = mu_acl_view_filter(&view, text, strlen(text), false);
    mu_acl_view_done(&view);
    free(text);
    return clean;
}

char *
mu_recorded_make_response(const struct mu_recorded_query *query, struct mu_span entries,
                          struct mu_arena *arena)
{
    struct mu_player *player = mu_player_new(arena);
    struct mu_past past = {.arena = arena, .user = query->user};
    struct mu_errbuf err = {0};
    int rc = mu_player_seek(player, entries, query->wall_ms, &err);
    json_t *result = NULL;
    json_t *response;
    char *text;

    if (rc == 0) {
        mu_past_init_context(&past, player, query->wall_ms);
        result = mu_past_answer_request(&past, query->name, &err);
        rc = result ? 0 : -EINVAL;
    }
    response = rc == 0 ? mu_response_make_result(result) : mu_response_make_error(rc, err.text);
    text = json_dumps(response, JSON_COMPACT);
    json_decref(response);
    if (text && rc == 0 && query->hides_secrets) {
        text = hide_secrets(text, &past.sight, query->user);
    }
    mu_player_done(player);
    return text;
}
