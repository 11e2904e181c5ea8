/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A preview that differs from what then happens is worse than none: each request is
 * tried out on a picture of a cluster, then made for real, and both leave the same
 * state and the same plan. */

#include <check.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api/review_json.h"
#include "base/field.h"
#include "base/panic.h"
#include "base/text.h"
#include "cts/sim/sim.h"
#include "daemon/api/api_private.h"
#include "model/cib_status.h"
#include "replica/state_dump.h"
#include "review/caveat.h"
#include "sched/sched.h"

#define SETTLE_US ((int64_t)60 * 1000000)
#define SIZE_MAX_OF_ARENA ((size_t)1 << 28)

enum { ASKED = 1 }; /* The node whose daemon is asked. */

static struct mu_sim *sim;
static struct mu_arena arena;

static struct mu_span
config_read(const char *name)
{
    const char *top = getenv("srcdir");
    FILE *file = fopen(mu_text_make(&arena, "%s/cts/script/%s", top ? top : ".", name), "re");
    char *text = mu_arena_new(&arena, char, 1 << 16);
    size_t size;

    mu_assert(file);
    size = fread(text, 1, 1 << 16, file);
    (void)fclose(file);
    return (struct mu_span){(const unsigned char *)text, size};
}

static void
setup(void)
{
    mu_arena_init(&arena, SIZE_MAX_OF_ARENA);
    sim = calloc(1, sizeof(*sim));
    mu_assert(sim);
    sim->options = (struct mu_sim_options){
        .nodes_count = 5, .ring = {.detect_us_min = 300000, .detect_us_max = 300000}};
    sim->agents.duration_us_max = 40000;
    mu_sim_init(sim);
    for (uint32_t node = 1; node <= sim->options.nodes_count; node++) {
        mu_sim_node_power_on(sim, node);
    }
    mu_sim_run_until(sim, SETTLE_US);
    mu_sim_client_configure(sim, ASKED, config_read("five.xml"));
    mu_sim_run_until(sim, 2 * SETTLE_US);
}

static void
teardown(void)
{
    mu_sim_done(sim);
    free(sim);
    mu_arena_done(&arena);
}

static const struct mu_state *
state_now(void)
{
    return mu_core_get_state(sim->nodes[ASKED].core);
}

/* Without what counts messages, and remembers who has asked, and when. */
static struct mu_span
bytes_of(const struct mu_state *state)
{
    struct mu_state *one = mu_arena_copy(&arena, state, sizeof(*state));

    one->position = 0;
    one->requests_count = 0;
    one->revisions.count = 0;
    return mu_state_encode(one, &arena);
}

/* What would be done, a line for each action. */
static const char *
plan_text(const struct mu_snapshot *snapshot)
{
    const struct mu_plan *plan = mu_sched_plan(&arena, snapshot, 0);
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, &arena);
    mu_text_buffer_add(&text, "plan:\n");
    for (uint32_t i = 0; i < plan->actions_count; i++) {
        const struct mu_action *action = &plan->actions[i];

        mu_text_buffer_add(
            &text, "%d %s %s %s %lld on %d\n", (int)action->task, action->name ? action->name : "",
            action->op.resource ? action->op.resource : "", action->op.name ? action->op.name : "",
            (long long)action->op.interval_ms, (int)action->node);
    }
    return text.data;
}

static const char *
plan_of(const struct mu_state *state, uint32_t coordinator, int64_t wall_ms)
{
    return plan_text(mu_state_make_snapshot(state, coordinator, wall_ms, &arena));
}

/* Until the answer comes: it comes when the request is carried out, before anything
 * follows from it. */
static void
make_for_real(const struct mu_request *wanted)
{
    struct mu_event event = {.type = MU_EVENT_REQUEST, .request = *wanted};
    const struct mu_sim_request *request = mu_sim_client_ask(sim, ASKED, &event);

    ck_assert_ptr_nonnull(request);
    while (request->state == MU_SIM_REQUEST_OPEN && !sim->is_failed) {
        mu_sim_run_until(sim, sim->world.heap[0].at_us);
    }
    ck_assert_msg(!sim->is_failed, "%s", sim->failure);
}

/* A copy of the cluster's state, to try something out on. */
struct picture {
    struct mu_arena arenas[2];
    struct mu_state state;
    uint32_t coordinator;
};

static struct picture *
picture_take(void)
{
    struct picture *picture = mu_arena_new(&arena, struct picture, 1);
    struct mu_span bytes = mu_state_dump_encode(
        state_now(), mu_core_get_coordinator(sim->nodes[ASKED].core), "test", &arena);

    mu_arena_init(&picture->arenas[0], SIZE_MAX_OF_ARENA);
    mu_arena_init(&picture->arenas[1], SIZE_MAX_OF_ARENA);
    mu_state_init(&picture->state, &picture->arenas[0], &picture->arenas[1]);
    ck_assert_int_eq(mu_state_dump_decode(bytes, "test", &picture->state, &picture->coordinator),
                     0);
    return picture;
}

static void
picture_drop(struct picture *picture)
{
    mu_arena_done(&picture->arenas[0]);
    mu_arena_done(&picture->arenas[1]);
}

struct prediction {
    struct mu_span state;
    const char *plan;
};

/* What 'request' does to a picture of the cluster. */
static struct prediction
foretell(const struct mu_request *request, int64_t wall_ms, int error)
{
    struct picture *picture = picture_take();
    struct prediction prediction;
    const char *text;

    ck_assert_int_eq(mu_state_dump_change(&picture->state, request, wall_ms, &arena, &text), error);
    if (request->type == MU_REQUEST_TICKET && error == 0) {
        /* Its answer waits for the disks, and meanwhile an empty plan is installed. */
        picture->state.plan_version = picture->state.version;
        picture->state.plan_number++;
        /* One barrier follows each change, and another precedes a grant. */
        picture->state.jobs.decided +=
            1U + (strcmp(request->value, "grant") == 0 || strcmp(request->value, "activate") == 0);
        picture->state.is_plan_dropped = false;
    }
    prediction = (struct prediction){bytes_of(&picture->state),
                                     plan_of(&picture->state, picture->coordinator, wall_ms)};
    picture_drop(picture);
    return prediction;
}

/* Returns the plan that follows. 'error' is what the request is refused with, or
 * 0. */
static const char *
play(struct mu_request request, int error)
{
    int64_t wall_ms = mu_sim_node_wall_ms(sim, ASKED);
    struct mu_span before = bytes_of(state_now());
    struct prediction prediction;
    struct mu_span now;
    bool is_changed;

    request.user = "sim"; /* As all clients there. */
    prediction = foretell(&request, wall_ms, error);
    make_for_real(&request);
    now = bytes_of(state_now());
    ck_assert_str_eq(
        prediction.plan,
        plan_of(state_now(), mu_core_get_coordinator(sim->nodes[ASKED].core), wall_ms));
    ck_assert_uint_eq(prediction.state.size, now.size);
    ck_assert_mem_eq(prediction.state.data, now.data, now.size);
    is_changed = before.size != now.size || memcmp(before.data, now.data, now.size) != 0;
    ck_assert_int_eq(is_changed, error == 0);
    mu_sim_run_until(sim, sim->world.now_us + SETTLE_US);
    return prediction.plan;
}

START_TEST(failures_and_what_forgets_them)
{
    const struct mu_request fail = {.type = MU_REQUEST_FAIL, .resource = "web", .node = "n2"};
    const struct mu_request cleanup = {.type = MU_REQUEST_CLEANUP, .resource = "web"};
    const struct mu_request refresh = {.type = MU_REQUEST_CLEANUP, .is_all = true};
    const struct mu_request count = {.type = MU_REQUEST_ATTRIBUTE,
                                     .node = "n2",
                                     .name = "fail-count-web#monitor_5000",
                                     .value = "INFINITY"};

    ck_assert_ptr_nonnull(strstr(play(fail, 0), "web stop"));
    ck_assert_pstr_eq(
        mu_state_get_attribute(mu_state_find_node(mu_core_get_state(sim->nodes[1].core), 2),
                               "fail-count-web#asyncmon_0"),
        "1");
    (void)play(cleanup, 0);
    (void)play(count, 0);
    (void)play(cleanup, 0);
    ck_assert_ptr_nonnull(strstr(play(refresh, 0), "web monitor"));
}
END_TEST

START_TEST(attributes_and_tickets)
{
    static const char *const verbs[] = {"grant", "standby", "activate", "revoke"};
    struct mu_request request = {
        .type = MU_REQUEST_ATTRIBUTE, .node = "n2", .name = "standby", .value = "on"};

    ck_assert_ptr_nonnull(strstr(play(request, 0), "web stop"));
    request.value = NULL;
    (void)play(request, 0);
    request.name = "load";
    request.value = "5";
    request.delay_ms = 5000;
    (void)play(request, 0);
    for (unsigned i = 0; i < 4; i++) {
        request = (struct mu_request){.type = MU_REQUEST_TICKET, .name = "geo", .value = verbs[i]};
        (void)play(request, 0);
    }
}
END_TEST

START_TEST(fencing_and_its_confirmation)
{
    const struct mu_request fence = {.type = MU_REQUEST_FENCE, .node = "n3"};
    const struct mu_request confirm = {.type = MU_REQUEST_CONFIRM, .node = "n5"};

    sim->agents.has_op_failed[3] = true; /* A reason to be shot. */
    (void)play(fence, 0);
    mu_sim_node_power_off(sim, 5);
    mu_sim_run_until(sim, sim->world.now_us + 400000);
    (void)play(confirm, 0);
}
END_TEST

START_TEST(what_is_refused)
{
    const struct mu_request cleanup = {.type = MU_REQUEST_CLEANUP, .resource = "nothing"};
    const struct mu_request ticket = {.type = MU_REQUEST_TICKET, .name = "geo", .value = "give"};
    const struct mu_request fail = {.type = MU_REQUEST_FAIL, .resource = "nothing", .node = "n1"};

    (void)play(cleanup, -ENOENT);
    (void)play(ticket, -EBADMSG);
    (void)play(fail, -ENOENT);
}
END_TEST

/* What a client sees of the cluster, with the configuration that it wants. */
static const char *
foretell_configuration(struct mu_span wanted, int64_t wall_ms)
{
    uint32_t coordinator = mu_core_get_coordinator(sim->nodes[ASKED].core);
    const struct mu_status_context context = {
        .state = state_now(),
        .snapshot = mu_state_make_snapshot(state_now(), coordinator, wall_ms, &arena),
        .phase = MU_CORE_ACTIVE,
        .coordinator = coordinator,
        .is_quorate = true,
        .wall_ms = wall_ms,
    };
    json_t *answer = mu_show_cib(&context, true, &arena);
    const char *xml = json_string_value(json_object_get(answer, "xml"));
    const char *from = strstr(xml, "<configuration>");
    const char *to = strstr(xml, "</configuration>") + strlen("</configuration>");
    const char *whole = mu_text_make(&arena, "%.*s%.*s%s", (int)(from - xml), xml, (int)wanted.size,
                                     (const char *)wanted.data, to);
    struct mu_snapshot *snapshot;
    struct mu_errbuf err = {0};

    ck_assert_msg(mu_cib_status_read_cib(
                      &arena, (struct mu_span){(const unsigned char *)whole, strlen(whole)},
                      wall_ms, MU_CONFIG_STRICT, &snapshot, &err) == 0,
                  "%s", err.text);
    json_decref(answer);
    return plan_text(snapshot);
}

static struct mu_span
replace(struct mu_span config, const char *from, const char *to)
{
    const char *text = mu_arena_strndup(&arena, (const char *)config.data, config.size);
    const char *at = strstr(text, from);
    const char *whole;

    mu_assert(at);
    whole = mu_text_make(&arena, "%.*s%s%s", (int)(at - text), text, to, at + strlen(from));
    return (struct mu_span){(const unsigned char *)whole, strlen(whole)};
}

/* Only one instance has a promotion score, and people move the role to a node that
 * has no instance: the score goes along, and with it an instance. */
START_TEST(score_that_goes_with_the_role)
{
    static const char from[] = "name=\"notify\" value=\"true\"/>";
    static const char to[] = "name=\"clone-max\" value=\"2\"/>";
    struct mu_request request = {.type = MU_REQUEST_CONFIG,
                                 .xml = replace(config_read("promoted.xml"), from, to)};

    sim->options.is_cloned = true;
    (void)play(request, 0);
    mu_sim_client_score(sim, 1, "database", 100);
    mu_sim_run_until(sim, sim->world.now_us + SETTLE_US);
    request.xml = replace(config_read("promoted-move.xml"), from, to);
    request.xml = replace(request.xml, "value=\"n2\"", "value=\"n3\"");
    ck_assert_ptr_nonnull(strstr(play(request, 0), "database start 0 on 2"));
}
END_TEST

START_TEST(configurations)
{
    /* clang-format off */
    static const char *const names[] = {
        "company.xml",         "company-tuned.xml",   "company-tuned-color.xml",
        "company-standby.xml", "company-move.xml",    "company-restart.xml",
        "promoted.xml",        "promoted-move.xml",   "promoted-standby.xml",
        "migrate.xml",         "migrate-to-n3.xml",   "balance.xml",
        "five.xml",            "company-unfence.xml", "removed-unseen.xml",
    };
    /* clang-format on */

    unsigned stops = 0;

    sim->options.is_cloned = true;
    for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++) {
        struct mu_request request = {.type = MU_REQUEST_CONFIG, .xml = config_read(names[i])};
        int64_t wall_ms = mu_sim_node_wall_ms(sim, ASKED);
        const char *foretold = foretell_configuration(request.xml, wall_ms);

        ck_assert_str_eq(foretold, play(request, 0));
        stops += strstr(foretold, " stop ") != NULL;
    }
    ck_assert_uint_gt(stops, 7); /* Else they say little. */
}
END_TEST

static void
configure(struct mu_span xml)
{
    mu_sim_client_configure(sim, ASKED, xml);
    mu_sim_run_until(sim, sim->world.now_us + SETTLE_US);
    ck_assert_msg(!sim->is_failed, "%s", sim->failure);
}

/* Checks that the preview of 'xml' has one warning, which contains 'part'; with null, none. */
static void
check_warning(struct mu_span xml, const char *part)
{
    struct picture *picture = picture_take();
    const struct mu_request request = {.type = MU_REQUEST_CONFIG, .xml = xml};
    const struct mu_review_outcome *outcome = mu_outcome_apply(
        &picture->state, &request, picture->coordinator, mu_sim_node_wall_ms(sim, ASKED), &arena);
    mu_caveats warnings;

    ck_assert_msg(outcome->error == 0, "%s", outcome->answer);
    warnings = mu_caveat_list_warnings(outcome);
    ck_assert_uint_eq(warnings.count, part != NULL);
    ck_assert_msg(!part || strstr(warnings.items[0], part), "%s", warnings.items[0]);
    picture_drop(picture);
}

/* Returns 'xml' with an attribute in the primitive whose agent is 'type'. */
static struct mu_span
add_attribute(struct mu_span xml, const char *type, const char *set, const char *name,
              const char *value)
{
    const char *head = mu_text_make(&arena, "type=\"%s\">", type);

    return replace(
        xml, head,
        mu_text_make(&arena, "%s<%s id=\"set\"><nvpair id=\"pair\" name=\"%s\" value=\"%s\"/></%s>",
                     head, set, name, value, set));
}

START_TEST(possible_fencing_of_a_remote_node)
{
    const struct mu_span with = config_read("remote.xml");
    const struct mu_span moved =
        add_attribute(with, "remote", "instance_attributes", "server", "192.0.2.9");

    sim->options.remotes_count = 1;
    mu_sim_remote_init_calm(sim);
    check_warning(with, "node \"r1\" would be fenced if it does not answer, and");
    configure(with);
    check_warning(with, NULL);
    check_warning(moved, "node \"r1\" would be fenced if it cannot be reached after");
    configure(config_read("force-empty.xml"));
    configure(config_read("five.xml"));
    check_warning(with, "remote node \"r1\" was removed");
    check_warning(moved, "node \"r1\" would be fenced if it does not answer, and");
}
END_TEST

START_TEST(possible_fencing_after_maintenance)
{
    const struct mu_span managed = config_read("five.xml");

    configure(replace(managed, "</cluster_property_set>",
                      "<nvpair id=\"pause\" name=\"maintenance-mode\" value=\"true\"/>"
                      "</cluster_property_set>"));
    check_warning(managed, NULL);
    mu_sim_node_push(sim, 2, &(struct mu_event){.type = MU_EVENT_SHUTDOWN});
    mu_sim_run_until(sim, sim->world.now_us + SETTLE_US);
    check_warning(managed, "node \"n2\" would be fenced unless its daemon returns");
}
END_TEST

START_TEST(older_file_with_a_released_resource)
{
    const struct mu_span with = config_read("remote-removed.xml");
    const struct mu_span unmanaged =
        add_attribute(with, "Work", "meta_attributes", "maintenance", "true");

    configure(with);
    configure(config_read("force-empty.xml"));
    check_warning(with, NULL);
    configure(unmanaged);
    configure(config_read("force-empty.xml"));
    check_warning(with, "\"s0\" was removed while it was unmanaged");
    check_warning(unmanaged, NULL);
}
END_TEST

START_TEST(older_file_with_postgresql)
{
    const struct mu_span bare =
        replace(replace(config_read("remote-removed.xml"), "\"sim\" type=\"Work\"",
                        "\"muster\" type=\"postgresql\""),
                "<constraints>",
                "<constraints><rsc_location id=\"at\" rsc=\"s0\" node=\"n2\" score=\"9\"/>");
    const struct mu_span with =
        add_attribute(bare, "postgresql", "instance_attributes", "hosts", "n1=a n2=b");

    check_warning(with, "runs outside the cluster");
    configure(with);
    check_warning(replace(with, "n1=a ", ""), NULL);
    check_warning(replace(with, " n2=b", ""), "would lose node \"n2\"");
}
END_TEST

/* Returns a line for each disruption in the preview of 'request' after 'delay_ms'. */
static const char *
list_disruptions(struct mu_request request, int64_t delay_ms, bool *ret_has_retry)
{
    struct picture *picture = picture_take();
    struct mu_review_outcome *outcome =
        mu_outcome_apply(&picture->state, &request, picture->coordinator,
                         mu_sim_node_wall_ms(sim, ASKED) + delay_ms, &arena);
    json_auto_t *all = mu_review_json_write_disruptions(outcome, NULL);
    const char *text = "\n";

    for (size_t i = 0; i < json_array_size(all); i++) {
        const json_t *one = json_array_get(all, i);

        text =
            mu_text_make(&arena, "%s%s %s %s %s\n", text, mu_field_text(one, "kind"),
                         mu_field_text(one, "resource"), mu_field_text_or(one, "node", "anywhere"),
                         mu_field_text_or(one, "condition", "always"));
    }
    *ret_has_retry = outcome->chain->has_due_retry;
    picture_drop(picture);
    return text;
}

START_TEST(only_a_race_makes_disruptions_possible)
{
    const struct mu_request standby = {
        .type = MU_REQUEST_ATTRIBUTE, .node = "n2", .name = "standby", .value = "on"};
    const struct mu_request add = {.type = MU_REQUEST_CONFIG, .xml = config_read("promoted.xml")};
    bool has_retry;
    const char *text = list_disruptions(standby, 0, &has_retry);

    ck_assert_msg(strstr(text, "\nstop web n2 always\n") && !strstr(text, "possible"), "%s", text);
    text = list_disruptions(add, 0, &has_retry);
    ck_assert_msg(strstr(text, "\npossible-promote database anywhere new-score\n"), "%s", text);
    ck_assert_msg(!strstr(text, "anywhere always"), "%s", text);
}
END_TEST

START_TEST(due_retry)
{
    const struct mu_request other = {
        .type = MU_REQUEST_ATTRIBUTE, .node = "n2", .name = "color", .value = "red"};
    struct mu_span xml = add_attribute(config_read("remote-removed.xml"), "Work", "meta_attributes",
                                       "failure-backoff", "200s");
    bool has_retry;

    xml = replace(
        xml, "<nvpair id=\"pair\"",
        "<nvpair id=\"once\" name=\"migration-threshold\" value=\"1\"/><nvpair id=\"pair\"");
    configure(xml);
    for (uint32_t node = 1; node <= sim->options.nodes_count; node++) {
        make_for_real(&(struct mu_request){
            .type = MU_REQUEST_FAIL, .resource = "s0", .node = sim->nodes[node].name});
        mu_sim_run_until(sim, sim->world.now_us + 1000000);
    }
    (void)list_disruptions(other, 0, &has_retry);
    ck_assert(!has_retry);
    (void)list_disruptions(other, 3600000, &has_retry);
    ck_assert(has_retry);
}
END_TEST

/* The runs that have started on the picture begin where it says. */
static void
check_runs(const struct mu_jobs *foretold)
{
    for (uint32_t i = 0; i < foretold->runs_count; i++) {
        const struct mu_job_run *run = &foretold->runs[i];
        const struct mu_sim_job_run *real = sim->jobs.runs;
        const struct mu_sim_job_run *end = real + sim->jobs.runs_count;

        while (real < end && (real->job != run->job || real->part != run->part)) {
            real++;
        }
        ck_assert_msg(real < end, "%d.%d has not begun", (int)run->job, (int)run->part);
        ck_assert_uint_eq(real->node, run->node_id);
    }
}

/* Plays a submission, or a word about a job. Returns how many parts begin at once. */
static uint32_t
play_job(struct mu_job_entry entry, int error)
{
    struct picture *picture = picture_take();
    const struct mu_sim_job *asked;
    struct mu_job_answer answer;
    struct mu_span foretold;
    struct mu_span now;
    uint32_t count;

    entry.incarnation = mu_state_find_member(state_now(), ASKED)->incarnation;
    entry.request = MU_SIM_JOBS_FIRST + sim->jobs.asked_count + 1;
    answer = mu_state_dump_change_job(&picture->state, &entry, &arena);
    ck_assert_int_eq(answer.error, error);
    foretold = bytes_of(&picture->state);
    asked = mu_sim_job_ask(sim, ASKED, &entry);
    while (!asked->is_answered && !sim->is_failed) {
        mu_sim_run_until(sim, sim->world.heap[0].at_us);
    }
    ck_assert_msg(!sim->is_failed, "%s", sim->failure);
    now = bytes_of(state_now());
    ck_assert_int_eq(asked->error, error);
    ck_assert_uint_eq(asked->id, answer.id);
    ck_assert_uint_eq(foretold.size, now.size);
    ck_assert_mem_eq(foretold.data, now.data, now.size);
    mu_state_dump_begin_jobs(&picture->state, NULL, mu_sim_node_wall_ms(sim, ASKED), &arena);
    mu_sim_run_until(sim, sim->world.now_us + SETTLE_US);
    check_runs(&picture->state.jobs);
    count = picture->state.jobs.runs_count;
    picture_drop(picture);
    return count;
}

START_TEST(jobs)
{
    struct mu_job_entry submission = {
        .type = MU_JOB_ENTRY_SUBMIT,
        .job = {
            .name = "j1", .user = "alice", .series = "", .node = "", .parts = 40, .at_once = 7}};
    struct mu_job_entry word = {
        .type = MU_JOB_ENTRY_CONTROL, .user = "alice", .word = MU_JOB_HOLD, .id = 2};

    ck_assert_uint_eq(play_job(submission, 0), 5); /* One on each: it has one processor. */
    submission.job.name = "j2";
    submission.job.is_held = true;
    submission.job.node = "n3";
    submission.job.parts = 1000; /* More than end meanwhile. */
    ck_assert_uint_eq(play_job(submission, 0), 0);
    (void)play_job(word, 0);
    word.word = MU_JOB_RELEASE;
    ck_assert_uint_gt(play_job(word, 0), 0);
    word.word = MU_JOB_CANCEL;
    (void)play_job(word, 0);
    word.word = MU_JOB_RETRY;
    (void)play_job(word, 0);
    word.id = 99;
    (void)play_job(word, -ENOENT);
}
END_TEST

/* The simulator fails if a resource's stop begins before that of a run bound to it. */
START_TEST(bound_jobs_stop_before_their_resource)
{
    struct mu_job_entry entry = {
        .type = MU_JOB_ENTRY_SUBMIT,
        .job = {.user = "alice", .series = "", .name = "bound", .resource = "web", .parts = 200}};
    unsigned stopped = 0;
    unsigned unbound = 0;

    (void)mu_sim_job_ask(sim, ASKED, &entry);
    entry.job.name = "unbound";
    entry.job.resource = "";
    (void)mu_sim_job_ask(sim, ASKED, &entry);
    mu_sim_run_until(sim, sim->world.now_us + 1000000);
    mu_sim_agent_die(sim, 2, mu_sim_agent_resource(sim, "web"));
    mu_sim_run_until(sim, sim->world.now_us + 10000000);

    ck_assert_str_eq(sim->failure, "");
    for (uint32_t i = 0; i < sim->jobs.runs_count; i++) {
        const struct mu_sim_job_run *run = &sim->jobs.runs[i];

        ck_assert(*run->resource || !run->is_stopping);
        stopped += run->is_stopping ? 1 : 0;
        unbound += *run->resource ? 0 : 1;
    }
    ck_assert_uint_gt(stopped, 0);
    ck_assert_uint_gt(unbound, 0);
}
END_TEST

#define CONNECTION(id) "<primitive id='" id "' class='ocf' provider='pacemaker' type='remote'/>"
#define META(id, name, value) \
    "<meta_attributes id='" id "'><nvpair id='" id "-1' name='" name "' value='" value \
    "'/></meta_attributes>"

/* Runs a clone on all nodes. Its primary is on a guest of n2, but r1 and r2 have the same score. */
static struct mu_span
configure_workers(void)
{
    /* clang-format off */
    static const char text[] =
        "<configuration><crm_config/><nodes/><resources>"
        "<primitive id='fence' class='stonith' type='fence_sim'/>"
        CONNECTION("r1") CONNECTION("r2")
        "<primitive id='vm1' class='ocf' provider='sim' type='Work'>"
        META("guest", "remote-node", "guest1") "</primitive>"
        "<clone id='workers'>" META("roles", "promotable", "true")
        "<primitive id='worker' class='ocf' provider='sim' type='Work'/></clone>"
        "</resources><constraints><rsc_location id='host' rsc='vm1' node='n2' score='100'/>"
        "<rsc_location id='lead' rsc='workers'><rule id='rule' role='Promoted' score='10'>"
        "<expression id='kind' attribute='#kind' operation='ne' value='cluster'/>"
        "</rule></rsc_location></constraints></configuration>";
    /* clang-format on */
    const struct mu_span xml = {(const unsigned char *)text, sizeof(text) - 1};

    sim->options.remotes_count = 2;
    sim->remotes.has_clone = true;
    mu_sim_remote_init_calm(sim);
    configure(replace(xml, "'ne' value='cluster'", "'eq' value='container'"));
    configure(xml);
    return xml;
}

START_TEST(removal_of_a_remote_node_is_exact)
{
    const struct mu_request removal = {.type = MU_REQUEST_CONFIG,
                                       .xml = replace(configure_workers(), CONNECTION("r1"), "")};
    bool has_retry;
    const char *text = list_disruptions(removal, 0, &has_retry);

    ck_assert_msg(strstr(text, "stop worker r1") && !strstr(text, "stop worker r2") &&
                      !strstr(text, "stop worker guest1"),
                  "%s", text);
    mu_check_preview_require_exact(sim, &removal, SETTLE_US);
    ck_assert_msg(!sim->is_failed, "%s", sim->failure);
}
END_TEST

START_TEST(restart_of_a_guest_is_exact)
{
    const struct mu_request standby = {
        .type = MU_REQUEST_ATTRIBUTE, .node = "n2", .name = "standby", .value = "on"};
    bool has_retry;
    const char *text;

    (void)configure_workers();
    text = list_disruptions(standby, 0, &has_retry);
    ck_assert_msg(strstr(text, "demote worker guest1") && strstr(text, "promote worker r"), "%s",
                  text);
    mu_check_preview_require_exact(sim, &standby, SETTLE_US);
    ck_assert_msg(!sim->is_failed, "%s", sim->failure);
}
END_TEST

int
main(void)
{
    Suite *suite = suite_create("preview");
    TCase *tcase = tcase_create("preview");
    SRunner *runner = srunner_create(suite);
    int failed;

    tcase_set_timeout(tcase, 300);
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_test(tcase, failures_and_what_forgets_them);
    tcase_add_test(tcase, attributes_and_tickets);
    tcase_add_test(tcase, fencing_and_its_confirmation);
    tcase_add_test(tcase, what_is_refused);
    tcase_add_test(tcase, configurations);
    tcase_add_test(tcase, possible_fencing_of_a_remote_node);
    tcase_add_test(tcase, possible_fencing_after_maintenance);
    tcase_add_test(tcase, older_file_with_a_released_resource);
    tcase_add_test(tcase, older_file_with_postgresql);
    tcase_add_test(tcase, score_that_goes_with_the_role);
    tcase_add_test(tcase, only_a_race_makes_disruptions_possible);
    tcase_add_test(tcase, due_retry);
    tcase_add_test(tcase, jobs);
    tcase_add_test(tcase, bound_jobs_stop_before_their_resource);
    tcase_add_test(tcase, removal_of_a_remote_node_is_exact);
    tcase_add_test(tcase, restart_of_a_guest_is_exact);
    suite_add_tcase(suite, tcase);
    srunner_run_all(runner, CK_NORMAL);
    failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    return failed == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}
