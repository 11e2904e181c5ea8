/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "review/review.h"

#include "base/array.h"
#include "base/text.h"
#include "replica/state.h"
#include "review/rule.h"
#include "sched/sched.h"
#include "sched/suspension.h"
#include "whatif/inject.h"

enum {
    CONFIG = MU_REVIEW_CONFIG,
    STATUS = MU_REVIEW_STATUS,
    DRAIN = MU_REVIEW_DRAIN,
    SHUTDOWN = MU_REVIEW_SHUTDOWN,
};

static const char SUSPENDED[] = "planning is suspended";

static const struct rule {
    void (*check)(struct mu_review *review);
    enum mu_code code;
    unsigned subjects;
    enum mu_review_stage stage;
    enum mu_review_action actions[MU_ENTRANCES_COUNT];
    enum mu_review_action forced;
} rules[] = {
#define RULE(name, code, subjects, stage, api, pacemaker, command, file, removal, restore, draft, \
             forced) \
    {mu_rule_check_##name, \
     MU_CODE_##code, \
     subjects, \
     MU_REVIEW_##stage, \
     {MU_REVIEW_##api, MU_REVIEW_##pacemaker, MU_REVIEW_##command, MU_REVIEW_##file, \
      MU_REVIEW_##removal, MU_REVIEW_##restore, MU_REVIEW_##draft}, \
     MU_REVIEW_##forced},
#include "review/rule.def"
#undef RULE
};

enum mu_review_subject
mu_review_classify_request(const struct mu_request *request)
{
    return request->type == MU_REQUEST_CONFIG ? MU_REVIEW_CONFIG : MU_REVIEW_STATUS;
}

static void
outcome_start(struct mu_review *review, const struct mu_snapshot *before)
{
    review->outcome = mu_arena_new(review->arena, struct mu_review_outcome, 1);
    *review->outcome = (struct mu_review_outcome){.arena = review->arena, .before = before};
    if (!before && !review->obstacle) {
        review->obstacle = "the status of the cluster is unknown";
    }
}

static int
config_read(struct mu_review *review, struct mu_errbuf *err)
{
    struct mu_doc *doc;
    int rc = mu_doc_parse(review->request.xml, &doc, err);

    if (rc < 0) {
        return rc;
    }
    rc = review->options.entrance == MU_ENTRANCE_DRAFT
             ? mu_config_read(review->arena, doc, MU_CONFIG_LENIENT, &review->config, err)
             : mu_config_read_change(review->arena, doc, review->former, &review->config, err);
    mu_doc_free(doc);
    if (rc < 0 && err->line > 0) {
        mu_errbuf_set(err, "line %u: %s", err->line, mu_arena_strdup(review->arena, err->text));
    }
    return rc;
}

int
mu_review_propose_config(struct mu_review *review, const struct mu_snapshot *before,
                         const struct mu_request *request, struct mu_errbuf *err)
{
    int rc;

    review->subject = MU_REVIEW_CONFIG;
    review->request = *request;
    outcome_start(review, before);
    rc = config_read(review, err);
    if (rc == 0 && before) {
        struct mu_snapshot *after = mu_arena_copy(review->arena, before, sizeof(*before));

        *review->config->zone = *before->config->zone;
        after->config = review->config;
        review->outcome->after = after;
        review->outcome->xml = request->xml;
    }
    return rc;
}

static void
state_take(struct mu_review *review, struct mu_state *state, uint32_t coordinator)
{
    struct mu_request trial = review->request;
    const char *base = review->request.base_revision;
    const char *name = review->request.node;
    const struct mu_state_node *node = name ? mu_state_find_node_by_name(state, name) : NULL;

    review->former = state->config;
    review->former_xml = state->config_xml;
    review->writers = state->writers;
    review->jobs = &state->jobs;
    review->node_id = node ? node->id : 0;
    /* A client with an old base has to start again, and must not be refused for undoing what it
     * has not seen. The base might also be current by the time that the members get the change. */
    if (base && *base && review->options.entrance != MU_ENTRANCE_RESTORE &&
        !mu_text_equal(base, mu_text_make(review->arena, "%lld.%lld", (long long)state->admin_epoch,
                                          (long long)state->config_epoch))) {
        review->options = (struct mu_review_options){.entrance = MU_ENTRANCE_API};
    }
    trial.base_revision = NULL;
    review->outcome =
        mu_outcome_apply(state, &trial, coordinator, review->host.now_ms, review->arena);
}

int
mu_review_propose_request(struct mu_review *review, struct mu_state *state, uint32_t coordinator,
                          const struct mu_request *request, struct mu_errbuf *err)
{
    review->subject = mu_review_classify_request(request);
    review->request = *request;
    if (state) {
        state_take(review, state, coordinator);
    } else {
        outcome_start(review, NULL);
    }
    if (review->subject != MU_REVIEW_CONFIG) {
        return 0;
    }
    if (review->outcome->after) {
        review->config = review->outcome->after->config;
        return 0;
    }
    /* The daemon retries a change that the membership refuses, so the refusal is no protection. */
    return mu_review_propose_config(review, review->outcome->before, request, err);
}

void
mu_review_propose_departure(struct mu_review *review, const struct mu_snapshot *before,
                            enum mu_review_subject subject, const char *node)
{
    const uint32_t index = before ? mu_status_find_node(before->status, node) : MU_CONFIG_NONE;

    review->subject = subject;
    review->request = (struct mu_request){.node = node};
    outcome_start(review, before);
    if (index != MU_CONFIG_NONE) {
        review->outcome->after = mu_inject_node_standby(review->arena, before, index);
    }
}

static struct mu_review_finding
blank_make(const struct rule *rule, const struct mu_review_options *options)
{
    enum mu_review_action action = rule->actions[options->entrance];

    if (options->is_forced && action > rule->forced) {
        action = rule->forced;
    }
    if (action == MU_REVIEW_ASK && !options->can_ask) {
        action = MU_REVIEW_WARN;
    }
    /* The console takes an error for a flaw of the input, which no user can override. */
    return (struct mu_review_finding){
        .diagnostic = {.code = rule->code,
                       .severity = action == MU_REVIEW_REJECT ? MU_SEVERITY_ERROR
                                   : action >= MU_REVIEW_NOTE ? MU_SEVERITY_WARNING
                                                              : MU_SEVERITY_NOTICE},
        .action = action,
        .is_forcible = action >= MU_REVIEW_REFUSE && rule->forced < MU_REVIEW_REFUSE};
}

static bool
has_plan(struct mu_review *review)
{
    if (review->obstacle || !review->outcome->before || !review->outcome->after) {
        return false;
    }
    if (mu_outcome_get_plan(review->outcome)->suspension) {
        review->obstacle = SUSPENDED;
    }
    return !review->obstacle;
}

static void
rules_evaluate(struct mu_review *review, enum mu_review_stage stage)
{
    for (const struct rule *rule = rules; rule < rules + MU_COUNT(rules); rule++) {
        const struct mu_review_finding *objection = mu_review_find_objection(&review->findings);

        if (objection && objection->action == MU_REVIEW_REJECT) {
            return;
        }
        review->blank = blank_make(rule, &review->options);
        if (rule->stage == stage && (rule->subjects & review->subject) &&
            review->blank.action != MU_REVIEW_SKIP &&
            (stage != MU_REVIEW_ADVISORY || has_plan(review))) {
            rule->check(review);
        }
    }
}

void
mu_review_run_stage(struct mu_review *review)
{
    const struct mu_snapshot *before = review->outcome->before;

    if (review->stage == MU_REVIEW_ESSENTIAL && before) {
        review->is_suspended |= mu_suspension_find_cause(review->arena, before) != NULL;
    }
    review->obstacle = review->is_suspended ? SUSPENDED : review->obstacle;
    rules_evaluate(review, review->stage);
    review->stage++;
}

mu_review_findings
mu_review_run(struct mu_review *review)
{
    while (review->stage < MU_REVIEW_LAST) {
        mu_review_run_stage(review);
    }
    return mu_review_list_findings(review);
}

mu_review_findings
mu_review_list_findings(const struct mu_review *review)
{
    struct mu_review copy = *review;

    copy.findings = (mu_review_findings){0};
    for (size_t i = 0; i < review->findings.count; i++) {
        *mu_vec_add(review->arena, &copy.findings) = review->findings.items[i];
    }
    rules_evaluate(&copy, MU_REVIEW_LAST);
    return copy.findings;
}

const struct mu_review_finding *
mu_review_find_objection(const mu_review_findings *findings)
{
    const struct mu_review_finding *strongest = NULL;

    for (size_t i = 0; i < findings->count; i++) {
        if (findings->items[i].action > (strongest ? strongest->action : MU_REVIEW_WARN)) {
            strongest = &findings->items[i];
        }
    }
    return strongest;
}

struct mu_diagnostic *
mu_rule_report(struct mu_review *review, const char *object, const char *message)
{
    struct mu_review_finding *finding = mu_vec_add(review->arena, &review->findings);

    *finding = review->blank;
    finding->diagnostic.object = mu_arena_strdup(review->arena, object);
    finding->diagnostic.message = mu_arena_strdup(review->arena, message);
    return &finding->diagnostic;
}

const struct mu_plan *
mu_rule_get_former_plan(struct mu_review *review)
{
    if (!review->former_plan) {
        review->former_plan = mu_sched_plan(review->arena, review->outcome->before, MU_SCHED_AHEAD);
    }
    return review->former_plan;
}

void
mu_rule_check_fatal(struct mu_review *review)
{
    if (review->stage == MU_REVIEW_ESSENTIAL) {
        const char *message = mu_text_make(
            review->arena,
            "the cluster could not run this configuration: its trial has crashed, timed out, or exceeded %d s of CPU time (%d s with a watchdog) or %d GiB of memory",
            MU_REVIEW_CPU_SECONDS_MAX, MU_REVIEW_WATCHDOG_CPU_SECONDS_MAX, MU_REVIEW_GIB_MAX);

        mu_rule_report(review, NULL, message)->remedies.advice =
            "use fewer instances or constraints, or try another node if this node is overloaded";
    }
}

void
mu_rule_check_incomplete(struct mu_review *review)
{
    if (review->obstacle || review->stage < MU_REVIEW_LAST) {
        const char *message = mu_text_make(
            review->arena, "cannot review the effects of this change: %s",
            review->obstacle ? review->obstacle : "the review has crashed or exceeded its limits");

        mu_rule_report(review, NULL, message)->remedies.advice = "check \"muster status\"";
    }
}
