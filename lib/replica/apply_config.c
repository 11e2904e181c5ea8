/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Changes of the configuration: proposed, stored by a majority, then valid.
 *
 * One proposal at a time: it is valid for every member at the same position,
 * and only when enough members have said in the order that they have it on
 * disk. See muster-protocol(7), CONFIGURATION. */

#include <errno.h>
#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "doc/doc.h"
#include "model/health_check.h"
#include "model/lease.h"
#include "model/stateless.h"
#include "replica/apply_link.h"
#include "replica/apply_writers.h"
#include "replica/difference.h"
#include "replica/failure_record.h"
#include "replica/fence.h"
#include "replica/fence_methods.h"
#include "replica/inactive_set.h"
#include "replica/omission.h"
#include "replica/readmission.h"
#include "replica/removed.h"
#include "replica/revision.h"
#include "replica/unproven.h"
#include "replica/waiver.h"
#include "wire/delta.h"

static const char empty_xml[] =
    "<configuration><crm_config/><nodes/><resources/><constraints/></configuration>";

/* The limit is not the reader's, which must refuse exactly what release 0.2 refuses. A
 * configuration that already exceeds it can still be changed. */
static int
nodes_count_check(const struct mu_state *state, const struct mu_config *config,
                  struct mu_errbuf *err)
{
    if (mu_state_level(state) < MU_FEATURE_RULES_0_3 ||
        config->nodes_count <= MU_NODES_COUNT_MAX ||
        (state->config && config->nodes_count <= state->config->nodes_count)) {
        return 0;
    }
    mu_errbuf_set(err,
                  "too many nodes: a cluster can have at most %d; remove "
                  "unused nodes",
                  MU_NODES_COUNT_MAX);
    return -E2BIG;
}

static int
lease_check(const struct mu_apply *apply, const struct mu_config *config,
            const struct mu_config *former, struct mu_errbuf *err)
{
    const char *fault = mu_state_level(apply->state) >= MU_FEATURE_RULES_0_3
                            ? mu_lease_validate_change(apply->scratch, config, former)
                            : NULL;

    if (fault) {
        mu_errbuf_set(err, "%s", fault);
    }
    return fault ? -EBADMSG : 0;
}

static int
health_checks_validate(const struct mu_apply *apply, const struct mu_config *config,
                       const struct mu_config *former, struct mu_errbuf *err)
{
    const char *fault =
        mu_state_level(apply->state) >= MU_FEATURE_HEALTH_CHECK
            ? mu_health_check_validate_change(apply->scratch, config, former)
            : NULL;

    if (fault) {
        mu_errbuf_set(err, "%s", fault);
    }
    return fault ? -EBADMSG : 0;
}

/* Returns the absent node of a pair with stateless resources, or null; see node/provisional.h. */
static const struct mu_state_node *
absent_stateless_peer_find(const struct mu_state *state)
{
    if (!state->config || state->members_count != 1 || mu_state_count_voters(state) != 2 ||
        mu_state_level(state) < MU_FEATURE_STATELESS) {
        return NULL;
    }
    for (uint32_t i = 0; i < state->config->resources_count; i++) {
        if (mu_stateless_applies(state->config, i, state->wall_ms)) {
            return MU_FIND(node, state->nodes, state->nodes_count,
                           mu_state_is_voter(node) && !mu_state_find_member(state, node->id));
        }
    }
    return NULL;
}

/* A fence device is no exception: the absent node might not know of it. */
static int
stateless_check(const struct mu_state *state, const struct mu_config *config, struct mu_errbuf *err)
{
    const struct mu_state_node *peer = absent_stateless_peer_find(state);

    for (uint32_t i = 0; peer && i < config->resources_count; i++) {
        const char *id = config->resources[i].id;

        if (config->resources[i].kind == MU_RESOURCE_PRIMITIVE &&
            !mu_stateless_applies(config, i, state->wall_ms) &&
            mu_stateless_applies(state->config, mu_state_find_primitive(state->config, id),
                                 state->wall_ms)) {
            mu_errbuf_set(err,
                          "resource \"%s\" must stay stateless: node \"%s\" is offline, and might "
                          "start it from its stored configuration; start that node first, or "
                          "remove it from the cluster",
                          id, peer->name);
            return -EBADMSG;
        }
    }
    return 0;
}

/* Returns the model whose faults a change may keep, or null. A reduced member knows fewer of them,
 * and must not refuse what the others acknowledge, so all then use the smallest model. */
static const struct mu_config *
common_model_read(const struct mu_apply *apply)
{
    const struct mu_state *state = apply->state;
    const struct mu_config *config = NULL;
    struct mu_doc *doc;
    int r;

    if (!state->config || mu_state_level(state) < MU_FEATURE_REDUCED_BASE ||
        !MU_ANY(member, state->members, state->members_count,
                mu_omission_is_published(state, member->node_id)) ||
        mu_doc_parse(state->config_xml, &doc, NULL) < 0) {
        return state->config;
    }
    r = mu_omission_read(apply->scratch, MU_OMISSION_DETAILS, doc, &config, NULL);
    mu_doc_free(doc);
    return r < 0 ? NULL : config;
}

/* Reads the configuration in 'body', and keeps what was read for when it comes into
 * force. Sets '*ret_doc', which the caller frees, if it has parsed the whole text. */
static int
config_read(struct mu_apply *apply, const struct mu_body_config *body, struct mu_doc **ret_doc,
            struct mu_errbuf *err)
{
    const struct mu_state *state = apply->state;
    struct mu_apply_draft *draft = apply->draft;
    const struct mu_config *former = common_model_read(apply);
    const struct mu_config *config;
    struct mu_doc *doc;
    int r;

    if (draft) {
        mu_arena_reset(&draft->arena);
        draft->config = NULL;
        draft->base = state->config_digest;
        draft->digest = body->is_difference ? body->whole
                                            : mu_digest_of(body->xml.data, body->xml.size);
        draft->incarnation = apply->sender_incarnation;
        draft->request = body->request;
        draft->has_part =
            former == state->config && !absent_stateless_peer_find(state) &&
            mu_state_find_part(state, &draft->arena, body->xml, &draft->part);
        if (draft->has_part) {
            return 0;
        }
    }
    r = mu_doc_parse(body->xml, &doc, err);
    if (r < 0) {
        return r;
    }
    r = mu_config_read_change(draft ? &draft->arena : apply->scratch, doc, former, &config, err);
    *ret_doc = doc;
    if (r == 0) {
        r = nodes_count_check(state, config, err);
    }
    if (r == 0) {
        r = lease_check(apply, config, former, err);
    }
    if (r == 0) {
        r = health_checks_validate(apply, config, former, err);
    }
    if (r == 0) {
        r = stateless_check(state, config, err);
    }
    if (r == 0 && mu_state_level(state) >= MU_FEATURE_RULES_0_3 &&
        (!mu_remotes_check_config(state, config, apply->scratch, err) ||
         !mu_removed_check_size_limit(state, config, err))) {
        r = -EBADMSG;
    }
    if (r == 0 && draft) {
        draft->config = config;
    }
    if (r < 0 && err->line > 0) {
        struct mu_errbuf placed = *err;

        mu_errbuf_set(err, "line %u: %s", placed.line, placed.text);
    }
    return r;
}

/* Checks all of a proposal, whose text becomes the whole configuration. */
static int
proposal_check(struct mu_apply *apply, struct mu_body_config *body, struct mu_doc **ret_doc,
               struct mu_errbuf *err)
{
    struct mu_state *state = apply->state;
    char revision[64];
    int r = mu_apply_may_change(state, "the configuration", err);
    bool is_fencing_only = state->is_complete && mu_apply_is_fencing_only(state);

    (void)mu_text_format(revision, sizeof(revision), "%lld.%lld",
                         (long long)state->admin_epoch,
                         (long long)state->config_epoch);
    if (r < 0 && !is_fencing_only) {
        return r;
    }
    if (strlen(body->user) + strlen(body->program) + strlen(body->message) >
        MU_CHANGE_TEXT_SIZE_MAX) {
        mu_errbuf_set(err, "the change message is too long (limit %d bytes)",
                      MU_CHANGE_TEXT_SIZE_MAX);
        return -E2BIG;
    }
    if (state->proposal.is_present) {
        state->is_config_waiting = state->proposal.is_jobs;
        mu_errbuf_set(err, "configuration not changed: another change is in "
                           "progress; try again");
        return -EAGAIN;
    }
    if (*body->base_revision && strcmp(body->base_revision, revision) != 0 &&
        strcmp(body->base_revision, mu_revision_make_drill_base(apply->scratch, state)) != 0) {
        mu_errbuf_set(err,
                      "cannot apply the change: another user or program "
                      "changed the configuration first (it is at revision %s, "
                      "not %s); review the configuration and try again",
                      revision, body->base_revision);
        return -ESTALE;
    }
    r = mu_difference_reconstruct_config(state, body, apply->scratch, &body->xml, err);
    if (r == 0 && is_fencing_only && !mu_apply_is_fencing_change(state, body->xml)) {
        return mu_apply_may_change(state, "the configuration", err);
    }
    return r < 0 ? r : config_read(apply, body, ret_doc, err);
}

static struct mu_span
span_copy(struct mu_state *state, struct mu_span span)
{
    return (struct mu_span){mu_arena_copy(state->arena, span.data, span.size), span.size};
}

/* A kept configuration is followed by the one in force, so nothing changes. Returns the
 * kept one, or nothing; 'body' then has the one in force. */
static struct mu_span
kept_take(const struct mu_state *state, struct mu_body_config *body)
{
    struct mu_span kept = body->xml;

    if (!body->is_kept) {
        return (struct mu_span){0};
    }
    body->xml = state->config_xml.size > 0
                    ? state->config_xml
                    : (struct mu_span){(const unsigned char *)empty_xml, strlen(empty_xml)};
    return kept;
}

void
mu_apply_config(struct mu_apply *apply, struct mu_body_config *body)
{
    struct mu_state *state = apply->state;
    struct mu_state_proposal *proposal = &state->proposal;
    struct mu_errbuf err = {.text = ""};
    struct mu_span kept = kept_take(state, body);
    struct mu_doc *doc = NULL;
    int r;

    if ((body->is_kept && mu_state_level(state) < MU_FEATURE_RULES_0_3) ||
        (body->kept_index != 0 && mu_state_level(state) < MU_FEATURE_STRAY_REMOTE) ||
        (body->source != MU_SOURCE_EXTERNAL && mu_state_level(state) < MU_FEATURE_WRITERS)) {
        return; /* A member that joined meanwhile cannot read it. It is sent again. */
    }
    if (mu_state_find_request(state, apply->sender_incarnation,
                              body->request)) {
        mu_apply_answer(apply, body->request, 0,
                        "the configuration has been applied");
        return;
    }
    if (proposal->is_present && !proposal->is_jobs &&
        proposal->origin_incarnation == apply->sender_incarnation &&
        proposal->request == body->request) {
        return; /* Sent again after a view change; it is being stored. */
    }
    r = proposal_check(apply, body, &doc, &err);
    if (r < 0) {
        mu_doc_free(doc);
        mu_apply_answer(apply, body->request, r, err.text);
        return;
    }
    *proposal = (struct mu_state_proposal){
        .is_present = true,
        .origin_incarnation = apply->sender_incarnation,
        .request = body->request,
        .refusal = "",
        .xml = span_copy(state, body->xml),
        .kept = body->is_kept ? span_copy(state, kept) : kept,
        .author = {.user = mu_state_text(state, body->user),
                   .node = mu_state_text(
                       state, mu_apply_node_name(apply, apply->sender_id)),
                   .program = mu_state_text(state, body->program),
                   .message = mu_state_text(state, body->message),
                   .wall_ms = state->wall_ms,
                   .objects_count = body->objects_count},
    };
    proposal->index = mu_state_sequence(state) + mu_revision_steps(proposal);
    if (state->config_index > 0) {
        proposal->former = span_copy(
            state, mu_delta_make(apply->scratch, body->is_kept ? kept : body->xml,
                                 state->config_xml));
    }
    mu_apply_writers_propose(apply, body->source, doc);
    mu_doc_free(doc);
    if (body->kept_index != 0) {
        mu_apply_remote_mark_untracked_unclean(apply, kept, body->kept_index);
    }
    state->is_config_waiting = false;
    mu_apply_ask_members(state, false);
}

static void
refusal_take_back(struct mu_state_proposal *proposal, uint32_t id)
{
    MU_KEEP_IF(item, proposal->refused, proposal->refused_count, *item != id);
}

static bool
ids_have(const uint32_t *ids, uint32_t count, uint32_t id)
{
    return MU_ANY(item, ids, count, *item == id);
}

void
mu_apply_stored(struct mu_apply *apply, const struct mu_body_stored *body)
{
    struct mu_state *state = apply->state;
    struct mu_state_proposal *proposal = &state->proposal;

    /* Stored in an older epoch it does not count: a disk that has promised this
     * one, and not stored it, would be taken for the newer. */
    if (!proposal->is_present || proposal->is_refused ||
        body->index != proposal->index || body->epoch != state->epoch ||
        !mu_state_get_member(state, apply->sender_id) ||
        ids_have(proposal->acked, proposal->acked_count, apply->sender_id)) {
        return;
    }
    if (body->is_stored) {
        if (proposal->acked_count < MU_MEMBERS_COUNT_MAX) {
            proposal->acked[proposal->acked_count++] = apply->sender_id;
        }
        refusal_take_back(proposal, apply->sender_id);
    } else if (!ids_have(proposal->refused, proposal->refused_count,
                         apply->sender_id)) {
        proposal->refused[proposal->refused_count++] = apply->sender_id;
        if (!*proposal->refusal) {
            proposal->refusal = mu_state_text(
                state,
                mu_text_make(apply->scratch, "node %s cannot store it: %s",
                             mu_apply_node_name(apply, apply->sender_id),
                             body->reason));
        }
    }
    mu_apply_settle_proposal(apply);
}

/* A majority of all voters; where fewer are a complete view, all of it. */
static uint32_t
votes_needed(const struct mu_state *state)
{
    uint32_t majority = mu_state_majority(state);

    return state->members_count < majority ? state->members_count : majority;
}

void
mu_apply_ask_members(struct mu_state *state, bool is_new_epoch)
{
    struct mu_state_proposal *proposal = &state->proposal;
    uint32_t needed = votes_needed(state);

    if (!proposal->is_present) {
        return;
    }
    for (uint32_t i = 0; i < state->members_count; i++) {
        uint32_t id = state->members[i].node_id;

        if (!ids_have(proposal->asked, proposal->asked_count, id) &&
            proposal->asked_count < MU_MEMBERS_COUNT_MAX) {
            proposal->asked[proposal->asked_count++] = id;
        }
    }
    /* While all who were asked have stayed, none has decided it with fewer votes. */
    if (proposal->needed_count == 0 ||
        (needed > proposal->needed_count && !proposal->was_interrupted &&
         mu_state_level(state) >= MU_FEATURE_RULES_0_3) ||
        (needed < proposal->needed_count && mu_apply_may_complete(state))) {
        proposal->needed_count = needed;
    }
    if (is_new_epoch) {
        /* All say it anew: a disk may have room again. */
        proposal->acked_count = 0;
        proposal->refused_count = 0;
    }
}

/* Tells whether so many have refused that nobody, however little of the order
 * we have seen, can have taken the proposal for accepted. */
static bool
is_impossible(const struct mu_state *state)
{
    const struct mu_state_proposal *proposal = &state->proposal;
    uint32_t possible = 0;

    for (uint32_t i = 0; i < proposal->asked_count; i++) {
        possible += ids_have(proposal->refused, proposal->refused_count,
                             proposal->asked[i])
                        ? 0
                        : 1;
    }
    return possible < proposal->needed_count;
}

static void
proposal_reject(struct mu_apply *apply)
{
    struct mu_state *state = apply->state;
    struct mu_state_proposal proposal = state->proposal;
    struct mu_outcome *outcome;

    state->proposal = mu_state_no_proposal();
    if (proposal.is_jobs) {
        mu_apply_jobs_reject(apply, &proposal);
        return;
    }
    outcome = mu_apply_add(apply, MU_OUTCOME_ANSWER);
    outcome->incarnation = proposal.origin_incarnation;
    outcome->request = proposal.request;
    outcome->error = -ENOSPC; /* A withdrawn one has no client any more. */
    outcome->text =
        mu_text_make(apply->scratch,
                     "configuration not changed: too few nodes could store "
                     "it: %s",
                     proposal.refusal);
    mu_apply_trace(apply, MU_TRACE_ERROR, MU_TOPIC_CONFIG, NULL, "%s",
                   outcome->text);
}

/* A disk that has stored it would bring it back one day. Once a majority has
 * promised a newer epoch without it, none can. */
static void
proposal_refuse(struct mu_apply *apply)
{
    struct mu_state *state = apply->state;

    state->proposal.is_refused = true;
    mu_apply_epoch_begin(state, mu_state_epoch_after(state->epoch));
}

/* Only the sender could have acknowledged the proposal to a client, and it has reported a
 * timeout instead. */
void
mu_apply_withdraw(struct mu_apply *apply, const struct mu_body_request *body)
{
    struct mu_state *state = apply->state;
    struct mu_state_proposal *proposal = &state->proposal;
    const char *request =
        mu_text_make(apply->scratch, "%llu", (unsigned long long)proposal->request);

    if (mu_state_level(state) < MU_FEATURE_RULES_0_3 || !state->is_quorate ||
        !proposal->is_present || proposal->is_refused || proposal->is_jobs ||
        proposal->origin_incarnation != apply->sender_incarnation ||
        strcmp(request, body->name) != 0 || !mu_apply_may_complete(state)) {
        return;
    }
    proposal->refusal = "the request timed out and was withdrawn";
    proposal_refuse(apply);
}

static int
config_enforce(struct mu_apply *apply, const struct mu_state_proposal *proposal)
{
    struct mu_apply_draft *draft = apply->draft;
    struct mu_state *state = apply->state;
    bool is_read = draft && draft->incarnation == proposal->origin_incarnation &&
                   draft->request == proposal->request;

    if (is_read && draft->config) {
        mu_state_take_config(state, proposal->xml, draft->digest, draft->config,
                             &draft->arena);
    } else if (is_read && draft->has_part && state->config &&
               mu_digest_is_equal(draft->base, state->config_digest)) {
        mu_state_take_part(state, proposal->xml, draft->digest, &draft->part);
    } else {
        return mu_state_set_config(state, proposal->xml, NULL);
    }
    draft->config = NULL;
    draft->has_part = false;
    return 0;
}

/* A repaired device is tried at once. After other changes, the pause spares a device that fails. */
static struct mu_digest
failed_methods_digest(const struct mu_state *state)
{
    return state->config && mu_state_level(state) >= MU_FEATURE_REPAIRED_DEVICE &&
                   MU_ANY(fence, state->fences, state->fences_count,
                          fence->state == MU_FENCE_PAUSING)
               ? mu_fence_methods_digest(state)
               : (struct mu_digest){0};
}

static void
proposal_commit(struct mu_apply *apply)
{
    struct mu_state *state = apply->state;
    struct mu_state_proposal proposal = state->proposal;
    const struct mu_digest methods = failed_methods_digest(state);
    struct mu_removed former;
    struct mu_removed instances;
    struct mu_waivers waivers;
    const char **bans;
    struct mu_outcome *outcome;

    state->proposal = mu_state_no_proposal();
    if (proposal.is_jobs) {
        mu_apply_jobs_commit(apply, &proposal);
        return;
    }
    former = mu_removed_list_primitives(apply->scratch, state->config,
                             mu_state_level(state) >= MU_FEATURE_RULES_0_3);
    instances = mu_removed_list_instances(apply->scratch, state, state->config, former);
    bans = mu_apply_remote_list_bans(apply);
    waivers = mu_waiver_list(apply);
    mu_apply_remote_keep_containers(state);
    /* It was accepted when it was proposed, by the same reader. */
    if (config_enforce(apply, &proposal) < 0) {
        return;
    }
    mu_apply_remote_compare_bans(apply, bans);
    mu_apply_remote_config(apply, &former, &proposal);
    mu_apply_roles_moved(apply);
    state->revisions = mu_revision_after(state->arena, state, &proposal);
    state->writers = proposal.writers;
    state->config_epoch += mu_revision_steps(&proposal);
    if (state->superseded_index == 0 && mu_apply_has_unfenced_voter(state) &&
        mu_state_level(state) >= MU_FEATURE_SUPERSEDED_INDEX) {
        state->superseded_index = state->config_index;
    }
    state->config_index += mu_revision_steps(&proposal);
    if (mu_apply_is_fencing_only(state) ||
        !mu_digest_is_equal(methods, failed_methods_digest(state))) {
        mu_fence_retry(state);
    }
    mu_inactive_set_expand_changed(state);
    mu_unproven_add_new(apply, &former);
    mu_removed_record_primitives(state, &instances);
    mu_unproven_retry_changed(apply);
    mu_inactive_set_drop_removed(state);
    mu_waiver_doubt_new(apply, &waivers, &former);
    mu_state_forget_durations(state);
    mu_failure_record_revise(apply);
    mu_state_forget_locks(state);
    mu_readmission_apply(apply);
    state->config_view_epoch = state->epoch;
    mu_state_add_request(state, proposal.origin_incarnation, proposal.request);
    outcome = mu_apply_add(apply, MU_OUTCOME_ANSWER);
    outcome->incarnation = proposal.origin_incarnation;
    outcome->request = proposal.request;
    outcome->text =
        mu_text_make(apply->scratch, "stored on %u of %u nodes",
                     proposal.acked_count, mu_state_count_voters(state));
    outcome->revision =
        mu_text_make(apply->scratch, "%lld.%lld", (long long)state->admin_epoch,
                     (long long)state->config_epoch);
    mu_apply_trace(apply, MU_TRACE_INFO, MU_TOPIC_CONFIG, NULL,
                   "configuration revision %s committed by %s%s%s",
                   outcome->revision,
                   *proposal.author.user ? proposal.author.user : "?",
                   *proposal.author.message ? ": " : "",
                   mu_revision_message(apply->scratch, &proposal.author));
    mu_apply_touch(apply);
}

/* Only a complete view decides: in another one the nodes that are not here may
 * decide otherwise. A majority of all voters must have it; where fewer are a
 * complete view, all of its members. */
void
mu_apply_settle_proposal(struct mu_apply *apply)
{
    struct mu_state *state = apply->state;
    const struct mu_state_proposal *proposal = &state->proposal;
    uint32_t majority = mu_state_majority(state);
    uint32_t present = 0;

    if (!proposal->is_present || !state->is_complete) {
        return;
    }
    if (proposal->is_refused) {
        proposal_reject(apply);
        return;
    }
    for (uint32_t i = 0; i < state->members_count; i++) {
        present += ids_have(proposal->acked, proposal->acked_count,
                            state->members[i].node_id)
                       ? 1
                       : 0;
    }
    if (proposal->acked_count >= majority || present == state->members_count) {
        proposal_commit(apply);
    } else if (is_impossible(state)) {
        proposal_refuse(apply);
    }
}

/* Replicas store the refusal, so its text depends on the feature level. */
static const char *
fencing_remedy_describe(const struct mu_state *state)
{
    const struct mu_config *config = state->config;

    if (mu_state_level(state) < MU_FEATURE_STATELESS ||
        (config && MU_ANY(one, config->resources, config->resources_count,
                          one->agent_class == MU_AGENT_FENCE))) {
        return "correct the device";
    }
    return "the cluster has none, so bring the node back";
}

/* After each change of the membership its members confirm it by a promise on
 * disk, which takes a moment; too few nodes cannot. */
static int
incomplete_explain(const struct mu_state *state, const char *what,
                   struct mu_errbuf *err)
{
    if (!mu_apply_may_complete(state) && mu_apply_are_others_down(state)) {
        mu_errbuf_set(err, "cannot change %s: musterd runs on only %u of %u nodes; run "
                           "\"muster cluster start\" on more of them, or \"muster cluster "
                           "force-start\" if the others stay off",
                      what, state->members_count, mu_state_count_voters(state));
        return -EPROTO;
    }
    if (!mu_apply_may_complete(state) ||
        (state->is_complete && mu_apply_is_fencing_only(state))) {
        mu_errbuf_set(err, "cannot change %s: a lost node is not known to be down, so only "
                           "fence devices can be changed; %s, or power the "
                           "node off and run \"muster node clearstate NODE\"",
                      what, fencing_remedy_describe(state));
        return -EPROTO;
    }
    for (uint32_t i = 0; i < state->members_count; i++) {
        const struct mu_state_node *node =
            mu_state_find_node(state, state->members[i].node_id);

        if (!state->members[i].has_promised && node) {
            mu_errbuf_set(err,
                          "cannot apply the change: node \"%s\" has not stored "
                          "the new membership on disk yet; check the musterd "
                          "log on that node and try again",
                          node->name);
            break;
        }
    }
    return -EAGAIN;
}

int
mu_apply_may_change(const struct mu_state *state, const char *what,
                    struct mu_errbuf *err)
{
    if (!state->is_quorate) {
        mu_errbuf_set(err,
                      "cannot change %s: this partition has no quorum; "
                      "start more nodes and try again",
                      what);
        return -EPROTO;
    }
    return state->is_complete && !mu_apply_is_fencing_only(state)
               ? 0
               : incomplete_explain(state, what, err);
}
