/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "drill/evaluate.h"

#include "base/text.h"
#include "drill/json.h"
#include "model/names.h"

/* In order of severity. */
enum level { IRRELEVANT, PASSED, ACCEPTED, UNTESTED, WARNING, FAILED };

struct outcome {
    enum level level;
    const char *text;
};

struct evaluation {
    const struct mu_drill_site *site;
    json_t *reference;
    struct mu_arena *arena;
    const char *used_mount;   /* An absent file system that the resource uses, or null. */
    const char *direct_mount; /* One that a parameter refers to, or null. */
    bool is_invalid;          /* validate-all has failed, with or without an excuse. */
};

static bool
wildcard_matches(const char *pattern, size_t length, const char *text)
{
    if (length > 0 && pattern[length - 1] == '*') {
        return strncmp(pattern, text, length - 1) == 0;
    }
    return strlen(text) == length && strncmp(pattern, text, length) == 0;
}

bool
mu_drill_is_finding_accepted(const struct mu_drill_site *site, const char *check, const char *name)
{
    for (const char *at = site->accepted; *at; at += strspn(at, " ,")) {
        size_t length = strcspn(at, " ,");

        if (length > 0 &&
            (wildcard_matches(at, length, check) || wildcard_matches(at, length, name))) {
            return true;
        }
        at += length;
    }
    return false;
}

static const char *
mount_find(const struct mu_drill_site *site, const char *path)
{
    for (size_t i = 0; i < site->mounts.count; i++) {
        if (mu_drill_is_within(path, site->mounts.items[i])) {
            return site->mounts.items[i];
        }
    }
    return NULL;
}

static const char *
subject_mount_find(const struct mu_drill_site *site, const json_t *subject)
{
    const char *mount = mount_find(site, mu_drill_get_text(subject, "name"));

    return mount ? mount : mount_find(site, mu_drill_get_text(subject, "real"));
}

static bool
field_differs(const json_t *own, const json_t *active, const char *field)
{
    const json_t *left = json_object_get(own, field);
    const json_t *right = json_object_get(active, field);

    return left && right && !json_equal(left, right);
}

static bool
is_name_char(char c)
{
    return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '-' ||
           c == '_';
}

/* Returns whether 'text' has the address or directory 'word', and not as a part of another. */
static bool
contains_whole_token(const char *text, const char *word)
{
    size_t length = strlen(word);

    while (length > 1 && word[length - 1] == '/') {
        length--;
    }
    for (const char *at = text; *at; at++) {
        if (strncmp(at, word, length) == 0 && !is_name_char(at[length]) &&
            (at == text || !is_name_char(at[-1]))) {
            return true;
        }
    }
    return false;
}

/* Returns what the cluster would provide first and might explain a failed validation, or null. */
static const char *
validation_dependency_find(const struct evaluation *evaluation, const char *output)
{
    const struct mu_drill_site *site = evaluation->site;

    for (size_t i = 0; i < site->mounts.count; i++) {
        if (contains_whole_token(output, site->mounts.items[i])) {
            return site->mounts.items[i];
        }
    }
    for (size_t i = 0; i < site->addresses.count; i++) {
        if (contains_whole_token(output, site->addresses.items[i])) {
            return site->addresses.items[i];
        }
    }
    /* check_binary in ocf-shellfuncs prints this; no volume provides a tool in PATH. */
    if (strstr(output, "couldn't find command: ") && !strstr(output, "find command: /")) {
        return NULL;
    }
    return evaluation->direct_mount ? evaluation->direct_mount : site->supplier;
}

/* Returns the absent dependency because of which a subject cannot be tested, or null. */
static const char *
absent_dependency_find(const struct evaluation *evaluation, const json_t *own, const json_t *active)
{
    const struct mu_drill_site *site = evaluation->site;
    const char *mount = subject_mount_find(site, own);

    if (mu_drill_field_equals(own, "check", "validate-all")) {
        return *mu_drill_get_text(own, "fault")
                   ? validation_dependency_find(evaluation, mu_drill_get_text(own, "detail"))
                   : NULL;
    }
    mount = mount ? mount : subject_mount_find(site, active);
    if (!mount && !mu_field_is_true(own, "exists") &&
        (mu_field_is_true(active, "pooled") ||
         mu_names_is_among(mu_drill_get_text(own, "check"), "device interface"))) {
        return site->supplier;
    }
    return mount;
}

/* Returns a group that a user has only on the active node, or null. */
static const char *
missing_group_find(struct mu_arena *arena, const json_t *own, const json_t *active)
{
    const char *groups = mu_text_make(arena, "\n%s", mu_drill_get_text(own, "groups"));

    for (const char *at = mu_drill_get_text(active, "groups"); *at; at += strspn(at, "\n")) {
        const char *group = mu_arena_strndup(arena, at, strcspn(at, "\n"));

        if (!strstr(groups, mu_text_make(arena, "\n%s\n", group))) {
            return group;
        }
        at += strlen(group);
    }
    return NULL;
}

/* Whether a node would bind its own address in place of the active node's is unknown. */
static struct outcome
port_evaluate(const struct mu_drill_site *site, const json_t *own)
{
    const char *name = mu_drill_get_text(own, "name");
    bool is_portable = strstr(name, "/0.0.0.0:") || strstr(name, "/[::]:") ||
                       strstr(name, "/127.") || strstr(name, "/[::1]:");

    if (site->is_active) {
        return (struct outcome){PASSED, NULL};
    }
    if (mu_field_is_true(own, "exists")) {
        return (struct outcome){FAILED, "is already in use; \"ss -lntup\" shows the process"};
    }
    for (size_t i = 0; i < site->addresses.count; i++) {
        is_portable |= contains_whole_token(name, site->addresses.items[i]);
    }
    return is_portable ? (struct outcome){PASSED, NULL}
                       : (struct outcome){UNTESTED, "the address does not move with the resource"};
}

static bool
content_differs(const json_t *own, const json_t *active)
{
    return field_differs(own, active, "digest") &&
           !json_equal(json_object_get(own, "neutral"), json_object_get(active, "neutral"));
}

/* Each instance of a stateless service may write its own files, but none may be missing. */
static struct outcome
data_evaluate(const struct mu_drill_site *site, const json_t *own, const json_t *active)
{
    const int64_t use = site->is_stateless ? MU_DRILL_USE_READ : mu_field_number(active, "use");
    const enum level level = use >= MU_DRILL_USE_STATE ? FAILED : WARNING;

    if (!active) {
        return (struct outcome){IRRELEVANT, NULL};
    }
    if (use == MU_DRILL_USE_OPEN) {
        return (struct outcome){FAILED, "is written on the active node only"};
    }
    if (field_differs(own, active, "names")) {
        const char *extra = "has extra files, and might lack some that the active node has";

        return mu_field_number(own, "files") > mu_field_number(active, "files")
                   ? (struct outcome){level, extra}
                   : (struct outcome){FAILED, "lacks files that the active node has"};
    }
    if (content_differs(own, active)) {
        return (struct outcome){level, "has other content than on the active node"};
    }
    if (mu_field_is_true(active, "partial") || mu_field_is_true(own, "partial")) {
        return (struct outcome){level == FAILED ? FAILED : UNTESTED,
                                "is local, and has too many files to compare"};
    }
    return (struct outcome){PASSED, NULL};
}

static struct outcome
certificate_evaluate(const struct evaluation *evaluation, const json_t *own, const json_t *active)
{
    const char *fault = mu_drill_get_text(own, "fault");
    const bool is_served = mu_field_is_true(active, "keyed") || mu_field_is_true(own, "keyed");

    /* A failover does not make this worse. */
    if (*fault && mu_drill_field_equals(active, "fault", fault)) {
        return (struct outcome){
            WARNING, mu_text_make(evaluation->arena, "%s, also on the active node", fault)};
    }
    if (*fault) {
        return (struct outcome){
            is_served || (active && mu_field_is_true(own, "exists")) ? FAILED : WARNING, fault};
    }
    return is_served && !mu_field_is_true(own, "keyed")
               ? (struct outcome){FAILED, "has no matching private key"}
               : (struct outcome){PASSED, NULL};
}

static struct outcome
subject_compare_with_active(const struct evaluation *evaluation, const json_t *own,
                            const json_t *active)
{
    struct mu_arena *arena = evaluation->arena;
    const char *group = missing_group_find(arena, own, active);

    if (field_differs(own, active, "id") && evaluation->used_mount) {
        return (struct outcome){
            FAILED,
            mu_text_make(arena,
                         "has the ID %s, but %s on the active node, which owns the files in %s",
                         mu_drill_get_text(own, "id"), mu_drill_get_text(active, "id"),
                         evaluation->used_mount)};
    }
    if (field_differs(own, active, "owner") || field_differs(own, active, "mode")) {
        return (struct outcome){
            WARNING,
            mu_text_make(arena, "has owner and mode %s %s, but %s %s on the active node",
                         mu_drill_get_text(own, "owner"), mu_drill_get_text(own, "mode"),
                         mu_drill_get_text(active, "owner"), mu_drill_get_text(active, "mode"))};
    }
    if (field_differs(own, active, "group")) {
        return (struct outcome){WARNING,
                                mu_text_make(arena, "has the group %s, but %s on the active node",
                                             mu_drill_get_text(own, "group"),
                                             mu_drill_get_text(active, "group"))};
    }
    if (group) {
        return (struct outcome){
            WARNING, mu_text_make(arena, "is in the group %s only on the active node", group)};
    }
    if (field_differs(own, active, "empty") && mu_field_is_true(own, "empty")) {
        return (struct outcome){WARNING, "is empty, but has files on the active node"};
    }
    if (field_differs(own, active, "size")) {
        return (struct outcome){WARNING, "has another size than on the active node"};
    }
    if (content_differs(own, active) || field_differs(own, active, "source")) {
        return (struct outcome){WARNING, "differs from the active node's"};
    }
    if (evaluation->reference && !mu_field_is_true(active, "exists") &&
        mu_field_is_true(own, "matched")) {
        return (struct outcome){WARNING, "is included here, but not on the active node"};
    }
    /* The active node does not prove that this fault is harmless: it might be newer than the start.
     */
    if (*mu_drill_get_text(own, "fault") &&
        (!evaluation->reference || *mu_drill_get_text(own, "detail"))) {
        return (struct outcome){UNTESTED, mu_text_make(arena, "%s, which might be intended",
                                                       mu_drill_get_text(own, "fault"))};
    }
    return (struct outcome){PASSED, NULL};
}

static struct outcome
subject_evaluate(const struct evaluation *evaluation, const json_t *own, const json_t *active)
{
    const char *excuse = absent_dependency_find(evaluation, own, active);
    const char *fault = mu_drill_get_text(own, "fault");
    int64_t need = mu_field_number(own, "need");

    /* A file on shared storage will be the same file here, with the same references. */
    if (need == MU_DRILL_NEED_FOREIGN &&
        mount_find(evaluation->site, mu_drill_get_text(active, "origin"))) {
        need = mu_field_number(active, "need");
    }
    if (need < MU_DRILL_NEED_REQUIRED && !mu_field_is_true(own, "exists") &&
        !mu_field_is_true(active, "exists")) {
        return need == MU_DRILL_NEED_DIRECT && !evaluation->reference && !excuse
                   ? (struct outcome){UNTESTED, "not found, but the start might create it"}
                   : (struct outcome){IRRELEVANT, NULL};
    }
    if (*mu_drill_get_text(own, "skipped")) {
        return (struct outcome){UNTESTED, mu_drill_get_text(own, "skipped")};
    }
    if (excuse) {
        return (struct outcome){
            UNTESTED,
            mu_text_make(evaluation->arena, "depends on %s, which is not active here", excuse)};
    }
    if (mu_drill_field_equals(own, "check", "port")) {
        return port_evaluate(evaluation->site, own);
    }
    if (mu_drill_field_equals(own, "check", "data")) {
        return data_evaluate(evaluation->site, own, active);
    }
    if (mu_drill_field_equals(own, "check", "certificate")) {
        return certificate_evaluate(evaluation, own, active);
    }
    if (*fault && !mu_field_is_true(own, "tolerable")) {
        return (struct outcome){need >= MU_DRILL_NEED_NAMED ? FAILED : WARNING, fault};
    }
    /* A service can have its own library path, or only read a directory. */
    if (*fault && evaluation->reference && !mu_drill_field_equals(active, "fault", fault)) {
        return (struct outcome){need >= MU_DRILL_NEED_NAMED ? FAILED : WARNING, fault};
    }
    if (!mu_field_is_true(own, "exists")) {
        /* A running instance has started without it, and a start can create a directory. That is
         * not assumed for logs if an excused validate-all might hide the error. */
        bool is_certain =
            need >= MU_DRILL_NEED_NAMED && !evaluation->site->is_active &&
            (need == MU_DRILL_NEED_REQUIRED || !mu_field_is_true(active, "directory") ||
             (evaluation->is_invalid && mu_field_is_true(own, "logs")));

        return (struct outcome){is_certain ? FAILED : WARNING, "not found"};
    }
    return *mu_drill_get_text(own, "risk")
               ? (struct outcome){WARNING, mu_drill_get_text(own, "risk")}
               : subject_compare_with_active(evaluation, own, active);
}

static void
used_mounts_record(struct evaluation *evaluation, json_t *inventory)
{
    const char *key;
    json_t *subject;

    json_object_foreach(inventory, key, subject)
    {
        const char *mount = subject_mount_find(evaluation->site, subject);

        /* An agent reads the paths of its parameters, and follows symbolic links. */
        if (mount &&
            (!json_object_get(subject, "origin") ||
             !mount_find(evaluation->site, mu_drill_get_text(subject, "name"))) &&
            mu_field_number(subject, "need") != MU_DRILL_NEED_FOREIGN) {
            evaluation->direct_mount = mount;
        }
        evaluation->used_mount = mount ? mount : evaluation->used_mount;
    }
}

/* What could not be found on the active node was not checked here. */
static void
untested_subjects_add(json_t *inventory, json_t *reference)
{
    const char *key;
    json_t *active;

    json_object_foreach(reference, key, active)
    {
        const char *check = mu_drill_get_text(active, "check");

        if (json_object_get(inventory, key) || mu_text_equal(check, "validate-all")) {
            continue;
        }
        if (json_object_get(active, "skipped")) {
            mu_field_set(inventory, key, json_incref(active));
        } else if (mu_names_is_among(check, "certificate data share")) {
            mu_field_set(inventory, key,
                         json_pack("{s:s, s:s, s:s}", "check", check, "name",
                                   mu_drill_get_text(active, "name"), "skipped",
                                   "the node runs an older release, or has too many paths"));
        }
    }
}

static json_t *
check_result_build(const char *check, const char *name, struct outcome outcome, const char *detail)
{
    static const char *const results[] = {[PASSED] = "passed",
                                          [ACCEPTED] = "accepted",
                                          [UNTESTED] = "not tested",
                                          [WARNING] = "warning",
                                          [FAILED] = "failed"};

    return json_pack("{s:s, s:s, s:s, s:s?, s:s?}", "check", check, "subject", name, "result",
                     results[outcome.level], "text", outcome.text, "detail",
                     *detail ? detail : NULL);
}

json_t *
mu_drill_evaluate(const struct mu_drill_site *site, json_t *inventory, json_t *reference,
                  struct mu_arena *arena)
{
    static const char *const results[] = {
        [IRRELEVANT] = "not tested",  [PASSED] = "passed",   [ACCEPTED] = "passed",
        [UNTESTED] = "partly tested", [WARNING] = "warning", [FAILED] = "failed"};
    struct evaluation evaluation = {.site = site, .reference = reference, .arena = arena};
    json_t *checks = json_array();
    enum level worst = IRRELEVANT;
    bool is_fatal = false;
    const char *key;
    json_t *own;

    evaluation.is_invalid =
        *mu_drill_get_text(json_object_get(inventory, "validate-all "), "fault") != '\0';
    used_mounts_record(&evaluation, inventory);
    used_mounts_record(&evaluation, reference);
    untested_subjects_add(inventory, reference);
    json_object_foreach(inventory, key, own)
    {
        struct outcome outcome =
            subject_evaluate(&evaluation, own, json_object_get(reference, key));
        const char *check = mu_drill_get_text(own, "check");
        const char *name = mu_drill_get_text(own, "name");

        if (outcome.level >= WARNING && mu_drill_is_finding_accepted(site, check, name)) {
            outcome.level = ACCEPTED;
        }
        if (outcome.level == FAILED && mu_field_is_true(own, "fatal")) {
            is_fatal = true;
            outcome.text = mu_text_make(
                arena, "%s; after such a start no other node is tried, so fix it or ban this node",
                outcome.text);
        }
        if (outcome.level != IRRELEVANT) {
            (void)json_array_append_new(
                checks, check_result_build(check, name, outcome, mu_drill_get_text(own, "detail")));
        }
        worst = outcome.level > worst ? outcome.level : worst;
    }
    if (!reference) {
        const struct outcome outcome = {
            UNTESTED, "there is no active node; a failure of an earlier comparison stays"};

        (void)json_array_append_new(checks, check_result_build("comparison", "", outcome, ""));
        worst = worst > UNTESTED ? worst : UNTESTED;
    }
    return json_pack("{s:s, s:b, s:o}", "result", results[worst], "fatal", is_fatal, "checks",
                     checks);
}
