/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "show/readiness.h"

#include "base/field.h"
#include "whatif/rooms.h"

/* From the best to the worst. */
enum state { STATE_OK, STATE_OFF, STATE_WARNING, STATE_UNKNOWN, STATE_FAILED };
enum area {
    CONFIGURATION,
    NODES,
    QUORUM,
    AUDIT,
    FENCING,
    SELF_FENCING,
    ROOMS,
    DRILLS,
    PROCEDURE,
    AREAS_COUNT,
};

struct result {
    enum state state;
    const char *text;
};

static const struct {
    const char *name;
    const char *command; /* Shows the details. */
} areas[AREAS_COUNT] = {
    [CONFIGURATION] = {"configuration", "muster verify"},
    [NODES] = {"nodes", "muster status"},
    [QUORUM] = {"quorum", "muster status"},
    [AUDIT] = {"audit", "muster audit"},
    [FENCING] = {"fencing", "muster fence check"},
    [SELF_FENCING] = {"self-fencing", "muster fence check"},
    [ROOMS] = {"rooms", "muster audit"},
    [DRILLS] = {"drills", "muster drill"},
    [PROCEDURE] = {"procedure", "muster history --kind procedure,update"},
};

static void
state_escalate(struct result *result, enum state state, const char *text)
{
    if (state > result->state) {
        *result = (struct result){state, text};
    }
}

/* All other codes concern the configuration or resources. */
static const enum area code_areas[MU_CODES_COUNT] = {
    [MU_CODE_DAEMON] = NODES,     [MU_CODE_NODE] = NODES,
    [MU_CODE_QUORUM] = QUORUM,    [MU_CODE_SPLIT_BRAIN] = QUORUM,
    [MU_CODE_FENCING] = FENCING,  [MU_CODE_SELF_FENCING] = SELF_FENCING,
    [MU_CODE_UPDATE] = PROCEDURE, [MU_CODE_PROCEDURE] = PROCEDURE,
    [MU_CODE_PLANNING] = NODES};

static bool
is_positive(const json_t *object, const char *name)
{
    return mu_field_number(object, name) > 0;
}

/* Problems of resources are left to the verdict. */
static void
area_escalate_for_problem(const json_t *problem, struct result *results, struct mu_arena *arena)
{
    const char *severity = mu_field_text(problem, "severity");
    const char *node = mu_field_text(problem, "node");

    for (enum mu_code code = MU_CODE_NONE; code < MU_CODES_COUNT; code++) {
        if (code_areas[code] != CONFIGURATION &&
            mu_field_text_equals(problem, "code", mu_diagnostic_code_name(code)) &&
            !mu_text_equal_or_null(severity, "notice")) {
            bool has_failed =
                mu_text_equal_or_null(severity, "error") || code == MU_CODE_SPLIT_BRAIN;

            state_escalate(&results[code_areas[code]], has_failed ? STATE_FAILED : STATE_WARNING,
                           mu_text_make(arena, "%s: %s",
                                        node ? node : mu_field_text(problem, "what"),
                                        mu_field_text(problem, "text")));
        }
    }
}

static void
fencing_assess(const json_t *cluster, struct result *result, struct mu_arena *arena)
{
    const json_t *faults = json_object_get(cluster, "faults");
    const char *failed = mu_field_text(cluster, "fencing_failed");

    if (failed) {
        state_escalate(result, STATE_UNKNOWN,
                       mu_text_make(arena,
                                    "the last fencing of %s failed; repair its fence device, and "
                                    "test it with: muster node fence %s",
                                    failed, failed));
    }
    if (!mu_field_is_true(cluster, "fencing_checked")) {
        state_escalate(result, STATE_UNKNOWN, "not every node has passed a fence check");
    }
    for (size_t i = 0; i < json_array_size(faults); i++) {
        const json_t *one = json_array_get(faults, i);

        if (mu_field_text(one, "fencing")) {
            state_escalate(result, STATE_FAILED,
                           mu_text_make(arena, "%s cannot be fenced: %s",
                                        mu_field_text(one, "node"), mu_field_text(one, "fencing")));
        }
    }
}

static struct result
drills_assess(const json_t *drill, struct mu_arena *arena)
{
    const json_t *counts = json_object_get(drill, "counts");

    if (!counts) {
        return (struct result){STATE_UNKNOWN, "no drill has tested the failover nodes"};
    }
    if (is_positive(counts, "failed")) {
        return (struct result){STATE_FAILED, "a node cannot take over a resource"};
    }
    if (is_positive(counts, "outdated") || is_positive(counts, "not tested")) {
        return (struct result){STATE_UNKNOWN, "some results are missing or outdated"};
    }
    if (is_positive(counts, "warning") || is_positive(counts, "partly tested")) {
        return (struct result){STATE_WARNING, "some tests had warnings or were incomplete"};
    }
    return (struct result){STATE_OK, mu_text_make(arena, "passed; the oldest result is from %s",
                                                  mu_field_text(drill, "at"))};
}

/* Half of the nodes keep their leases with the witness, or with half of the disks. With
 * 'is_certain', an arbiter in an unknown state does not count. */
static bool
has_arbiter(const json_t *summary, bool is_certain)
{
    const json_t *disks = json_object_get(summary, "disks");
    const json_t *witness = json_object_get(json_object_get(summary, "witness"), "granting");
    size_t count = 0;

    for (size_t i = 0; i < json_array_size(disks); i++) {
        const json_t *disk = json_object_get(json_array_get(disks, i), "granting");

        count += json_is_true(disk) || (!is_certain && json_is_null(disk));
    }
    return json_is_true(witness) || (!is_certain && json_is_null(witness)) ||
           (count > 0 && 2 * count >= json_array_size(disks));
}

/* Most clusters are in one room, so a lack is no fault by itself. */
static struct result
site_loss_assess(const struct mu_readiness_input *input, struct mu_arena *arena)
{
    const json_t *summary =
        json_object_get(json_object_get(input->status, "cluster"), "self_fencing");
    const int64_t armed = mu_field_number(summary, "armed");

    if (!mu_rooms_can_split_evenly(input->voters_count)) {
        return (struct result){STATE_OFF, "not applicable: the check for the loss of a server room "
                                          "requires 4, 6, 8, ... nodes"};
    }
    if (input->rooms_missing) {
        return (struct result){STATE_OFF, mu_text_make(arena,
                                                       "to survive the loss of either half "
                                                       "of the nodes, add %s",
                                                       input->rooms_missing)};
    }
    if (input->sites.is_single) {
        return (struct result){STATE_OFF, "all members have the same \"site-name\""};
    }
    if (input->device_votes_count < input->voters_count) {
        return (struct result){
            STATE_FAILED,
            "a node does not answer or lacks the vote of the quorum device, so its half "
            "might not keep quorum"};
    }
    if (json_is_object(summary) &&
        armed + mu_field_number(summary, "unknown") < input->voters_count) {
        return (struct result){
            STATE_FAILED, "not every node is armed, so a half that is lost with its fence devices "
                          "cannot be fenced"};
    }
    if (json_is_object(summary) && !has_arbiter(summary, true)) {
        return has_arbiter(summary, false)
                   ? (struct result){STATE_UNKNOWN, "no node has reported on the witness or disks"}
                   : (struct result){STATE_FAILED,
                                     "the witness or the disks do not grant every lease, so the "
                                     "loss of half of the nodes can reset the others"};
    }
    if (is_positive(summary, "unknown")) {
        return (struct result){STATE_UNKNOWN, "not every node has reported its lease"};
    }
    if (input->sites.site) {
        return (struct result){STATE_FAILED,
                               mu_text_make(arena, "cannot tolerate the loss of site \"%s\": %s",
                                            input->sites.site, input->sites.cause)};
    }
    if (input->sites.is_known) {
        return (struct result){STATE_OK, "tolerates the loss of any one site"};
    }
    /* A service with one permitted node in each room is safe, but looks the same. */
    if (input->verdict && input->verdict->tolerates < input->voters_count / 2) {
        return (struct result){STATE_UNKNOWN,
                               mu_text_make(arena,
                                            "a service might be confined to one room; set the "
                                            "attribute \"site-name\" to the node's room on %s",
                                            input->sites.nodes)};
    }
    return (struct result){STATE_OK, "configured for the loss of either half of the nodes"};
}

static void
cluster_assess(const struct mu_readiness_input *input, struct result *results,
               struct mu_arena *arena)
{
    const json_t *cluster = json_object_get(input->status, "cluster");
    const json_t *problems = json_object_get(input->status, "problems");
    const char *procedure = mu_field_text(json_object_get(input->status, "procedure"), "text");

    /* Only the problem of an update shows whether it is paused. */
    for (size_t i = 0; i < json_array_size(problems); i++) {
        const json_t *one = json_array_get(problems, i);

        if (mu_field_text_equals(one, "code", mu_diagnostic_code_name(MU_CODE_UPDATE)) &&
            mu_field_text_equals(json_object_get(input->status, "procedure"), "kind", "update")) {
            procedure = mu_field_text(one, "text");
        }
    }
    results[PROCEDURE] = procedure ? (struct result){STATE_WARNING, procedure}
                                   : (struct result){STATE_OK, "no planned work is in progress"};
    results[ROOMS] = site_loss_assess(input, arena);
    results[QUORUM] = (struct result){STATE_OK, "no findings"};
    results[NODES] = (struct result){STATE_OK, "no findings"};
    results[FENCING] = (struct result){STATE_OK, "every online node passed the last fence check"};
    results[SELF_FENCING] = (struct result){STATE_OK, "no findings"};
    results[DRILLS] = drills_assess(json_object_get(cluster, "drill"), arena);
    fencing_assess(cluster, &results[FENCING], arena);
    if (mu_field_is_true(cluster, "forced")) {
        state_escalate(
            &results[QUORUM], STATE_FAILED,
            "forced start: if the other nodes boot and cannot reach this one, resources can run twice");
    }
    if (input->silent_count > 0) {
        state_escalate(&results[NODES], STATE_UNKNOWN, "not every node was checked");
    }
    if (is_positive(json_object_get(cluster, "self_fencing"), "unknown")) {
        state_escalate(&results[SELF_FENCING], STATE_UNKNOWN,
                       "not every node has reported its lease");
    }
    for (size_t i = 0; i < json_array_size(problems); i++) {
        area_escalate_for_problem(json_array_get(problems, i), results, arena);
    }
}

static void
areas_assess(const struct mu_readiness_input *input, struct result *results, struct mu_arena *arena)
{
    for (enum area area = CONFIGURATION; area < AREAS_COUNT; area++) {
        results[area] = (struct result){STATE_UNKNOWN, "requires a running cluster"};
    }
    results[CONFIGURATION] = (struct result){STATE_OK, "no findings"};
    if (input->status) {
        cluster_assess(input, results, arena);
    }
    if (input->verdict) {
        results[AUDIT] = (struct result){input->verdict->tolerates > 0 ? STATE_OK : STATE_FAILED,
                                         input->verdict->text};
    }
    if (!input->has_fencing) {
        results[FENCING] = (struct result){STATE_FAILED, "turned off"};
    }
    if (input->is_all_stateless) {
        results[FENCING] = (struct result){STATE_OFF, "not needed: all resources are stateless"};
    }
    if (!input->has_self_fencing) {
        results[SELF_FENCING] = (struct result){STATE_OFF, "not configured"};
    }
    if (!input->needs_drill) {
        results[DRILLS] = (struct result){STATE_OFF, "no resource to test"};
    }
}

json_t *
mu_readiness_build(const struct mu_readiness_input *input, struct mu_arena *arena)
{
    static const char *const states[] = {"ok", "off", "warning", "unknown", "failed"};
    static const char *const answers[] = {"ready", "ready", "ready", "unknown", "at risk"};
    struct result results[AREAS_COUNT];
    enum state worst = STATE_OK;
    json_t *rows = json_array();

    areas_assess(input, results, arena);
    for (size_t i = 0; i < input->findings->count; i++) {
        const struct mu_diagnostic *one = &input->findings->items[i];

        state_escalate(&results[code_areas[one->code]],
                       one->severity == MU_SEVERITY_ERROR ? STATE_FAILED : STATE_WARNING, NULL);
    }
    for (enum area area = CONFIGURATION; area < AREAS_COUNT; area++) {
        const struct result one = results[area];
        bool has_details = one.text && one.state > STATE_OFF && (input->status || area == AUDIT);

        worst = one.state > worst ? one.state : worst;
        (void)json_array_append_new(
            rows, json_pack("{s:s, s:s, s:s, s:s?}", "area", areas[area].name, "state",
                            states[one.state], "text", one.text ? one.text : "see the findings",
                            "command", has_details ? areas[area].command : NULL));
    }
    return json_pack("{s:s, s:o}", "state", answers[worst], "areas", rows);
}
