/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "adopt/service.h"

#include "adopt/variable.h"
#include "base/array.h"
#include "base/text.h"
#include "model/names.h"

/* These marks are a stored format: a later handover must find them. */
static const char HEADER[] = "# BEGIN muster-adopt\n";
static const char FOOTER[] = "# END muster-adopt\n";

/* These and the limits shape what agents inherit, or when the manager may start and stop. */
static const char COPIED_DIRECTIVES[] =
    "EnvironmentFile PassEnvironment UnsetEnvironment SupplementaryGroups CPUAffinity Nice "
    "TasksMax RequiresMountsFor WantsMountsFor BindsTo PartOf Requisite OnFailure";

/* systemd or the handover itself provides the relation to these, and to Muster's own units. */
static const char STANDARD_UNITS[] =
    "-.mount system.slice sysinit.target basic.target multi-user.target shutdown.target "
    "systemd-journald.socket pacemaker.service pacemaker_remote.service sbd.service";

static const char DEPENDENTS[] = "RequiredBy RequisiteOf BoundBy ConsistsOf WantedBy";

enum { STOP_TIMEOUT_MS = 30 * 60 * 1000 }; /* TimeoutStopSec= of musterd.service */

struct comparison {
    struct mu_review *review;
    const struct mu_service *from;
    const struct mu_service *to;
    struct mu_text_buffer variables;
    struct mu_text_buffer drop_in;
    const char *section; /* The last section in 'drop_in', or null. */
};

static bool
has_setting(const mu_assignments *list, const struct mu_assignment *setting)
{
    return MU_ANY(one, list->items, list->count,
                  mu_text_equal(one->name, setting->name) &&
                      mu_text_equal(one->value, setting->value));
}

/* Returns whether one of the directives in 'names' lists 'token'. */
static bool
has_token(const mu_assignments *list, const char *names, const char *token)
{
    return MU_ANY(one, list->items, list->count,
                  mu_names_is_among(one->name, names) && mu_names_is_among(token, one->value));
}

static bool
is_packaged_file(const struct comparison *c, const char *path)
{
    return has_token(&c->from->packaged, "EnvironmentFile", path) ||
           has_token(&c->from->packaged, "EnvironmentFile",
                     mu_text_make(c->review->arena, "-%s", path));
}

/* These specifiers expand to the name of the unit, so a copy would have another value. */
static bool
has_unit_specifier(const char *text)
{
    for (const char *at = text; (at = strchr(at, '%')) && at[1] != '\0'; at += 2) {
        if (strchr("nNpPjJfdyY", at[1])) {
            return true;
        }
    }
    return false;
}

static void
drop_in_add(struct comparison *c, const char *section, const char *text)
{
    if (!mu_text_equal_or_null(c->section, section)) {
        mu_text_buffer_add(&c->drop_in, "%s%s\n", c->section ? "" : HEADER, section);
        c->section = section;
    }
    mu_text_buffer_add(&c->drop_in, "%s\n", text);
}

static void
variable_review(struct comparison *c, const struct mu_assignment *one)
{
    const struct mu_assignment *own =
        MU_FIND(other, c->to->settings.items, c->to->settings.count,
                other->is_variable && mu_text_equal(other->name, one->name));

    if (!mu_variable_review(c->review, one) || has_setting(&c->to->settings, one)) {
        return;
    }
    if (own) {
        mu_review_warn(c->review,
                       "%s in %s will have no effect: %s sets another value; correct that file "
                       "to keep the value",
                       one->name, one->path, own->path);
    } else if (c->review->is_back || (one->section && has_unit_specifier(one->value))) {
        mu_review_warn(c->review, "%s in %s will have no effect; copy the variable to %s",
                       one->name, one->path, c->to->environment_file);
    } else if (one->section) {
        drop_in_add(c, one->section, one->text);
        mu_review_add_step(c->review, "copy %s from %s", one->name, one->path);
    } else if (is_packaged_file(c, one->path)) {
        /* The package takes its files with it. Any other file keeps its EnvironmentFile=. */
        mu_text_buffer_add(&c->variables, "%s\n", one->text);
        mu_review_add_step(c->review, "copy %s from %s", one->name, one->path);
    }
}

static bool
can_copy_directive(const struct comparison *c, const struct mu_assignment *one)
{
    const char *rest = one->value;
    int64_t ms;

    /* After this time, systemd kills musterd. Pacemaker has SendSIGKILL=no. */
    if (mu_text_equal(one->name, "TimeoutStopSec")) {
        return mu_names_is_among(one->value, "infinity 0") ||
               (mu_text_parse_duration(one->value, &ms) == 0 && ms >= STOP_TIMEOUT_MS);
    }
    if (has_unit_specifier(one->value) && !mu_text_equal(one->name, "OnFailure")) {
        return false;
    }
    /* musterd must not start Pacemaker or sbd, nor stop with them. */
    for (const char *unit; (unit = mu_assignment_next_token(c->review->arena, &rest));) {
        if (mu_names_is_among(unit, STANDARD_UNITS) ||
            has_token(&c->from->properties, DEPENDENTS, unit)) {
            return false;
        }
    }
    return mu_names_is_among(one->name, COPIED_DIRECTIVES) ||
           strncmp(one->name, "Limit", strlen("Limit")) == 0;
}

static void
directive_review(struct comparison *c, const struct mu_assignment *one)
{
    if (has_setting(&c->to->settings, one) ||
        mu_names_is_among(one->name, "Description Documentation Wants Requires After Before")) {
        return;
    }
    /* Its variables are copied. musterd would fail to start once the package is purged. */
    if (mu_text_equal(one->name, "EnvironmentFile") && is_packaged_file(c, one->value)) {
        return;
    }
    if (!c->review->is_back && can_copy_directive(c, one)) {
        drop_in_add(c, one->section, one->text);
        mu_review_add_step(c->review, "copy %s= from %s", one->name, one->path);
    } else {
        mu_review_warn(c->review,
                       "%s= in %s will have no effect: it applies only to %s; if you need the "
                       "directive, add it with \"systemctl edit %s\"",
                       one->name, one->path, c->from->unit, c->to->unit);
    }
}

static void
dependency_review(struct comparison *c, const char *kind, const char *unit)
{
    const struct mu_service *from = c->from;
    const struct mu_service *to = c->to;
    bool is_late_start = mu_text_equal(kind, "After") && mu_text_equal(unit, "multi-user.target");
    /* musterd starts after more units than Pacemaker, so Before= could close a cycle too. */
    bool risks_cycle = is_late_start || mu_text_equal(kind, "Before") ||
                       (mu_text_equal(kind, "After") && has_token(&to->properties, "Before", unit));

    if ((mu_names_is_among(unit, STANDARD_UNITS) && !is_late_start) ||
        strncmp(unit, "muster", strlen("muster")) == 0) {
        return;
    }
    if (mu_names_is_among(kind, DEPENDENTS)) {
        if (!mu_text_equal(kind, "WantedBy") && mu_names_is_among(unit, from->resource_units)) {
            c->review->casualty = mu_text_make(c->review->arena, "unit \"%s\"", unit);
        }
        mu_review_warn(c->review, "unit \"%s\" depends on %s, so %s; make it depend on %s instead",
                       unit, from->unit,
                       mu_text_equal(kind, "WantedBy") ? "its start would stop the new manager"
                                                       : "the handover stops it",
                       to->unit);
        return;
    }
    if (has_token(&from->packaged, kind, unit) || has_token(&to->settings, kind, unit) ||
        (has_token(&from->properties, DEPENDENTS, unit) && !is_late_start) ||
        mu_names_is_among(unit, from->resource_units) ||
        (c->review->is_back && !has_token(&from->settings, kind, unit))) {
        return;
    }
    if (!c->review->is_back && !risks_cycle) {
        drop_in_add(c, "[Unit]", mu_text_make(c->review->arena, "%s=%s", kind, unit));
        mu_review_add_step(c->review, "copy %s=%s from %s", kind, unit, from->unit);
    } else if (!has_token(&to->properties, kind, unit)) {
        mu_review_warn(c->review,
                       "%s=%s of %s will have no effect; if you need the dependency, add it with "
                       "\"systemctl edit %s\"",
                       kind, unit, from->unit, to->unit);
    }
}

/* "systemctl show" quotes a name such as "srv-a\\x2db.mount"; a unit file must not. */
static const char *
unit_name_unquote(struct mu_arena *arena, const char *token)
{
    char *name = mu_arena_new(arena, char, strlen(token) + 1);
    size_t length = 0;

    if (*token != '"') {
        return token;
    }
    for (const char *at = token + 1; *at != '\0' && *at != '"'; at++) {
        at += at[0] == '\\' && at[1] != '\0';
        name[length++] = *at;
    }
    return name;
}

struct mu_service_copy
mu_service_review(struct mu_review *review, const struct mu_service *from,
                  const struct mu_service *to)
{
    struct comparison c = {.review = review, .from = from, .to = to};

    mu_text_buffer_init(&c.variables, review->arena);
    mu_text_buffer_init(&c.drop_in, review->arena);
    for (size_t i = 0; i < from->properties.count; i++) {
        const struct mu_assignment *one = &from->properties.items[i];
        const char *rest = one->text + strlen(one->name) + 1;

        for (const char *unit; (unit = mu_assignment_next_token(review->arena, &rest));) {
            dependency_review(&c, one->name, unit_name_unquote(review->arena, unit));
        }
    }
    for (size_t i = 0; i < from->settings.count; i++) {
        const struct mu_assignment *one = &from->settings.items[i];

        if (has_setting(&from->packaged, one)) {
            continue;
        }
        if (one->is_variable) {
            variable_review(&c, one);
        } else {
            directive_review(&c, one);
        }
    }
    if (c.variables.data) {
        mu_review_add_step(review, "write %s", to->environment_file);
    }
    if (c.drop_in.data) {
        mu_review_add_step(review, "write " MU_SERVICE_DROP_IN);
    }
    return (struct mu_service_copy){c.variables.data ? c.variables.data : "",
                                    c.drop_in.data ? c.drop_in.data : ""};
}

void
mu_service_review_daemon(struct mu_review *review, const char *path, const char *text)
{
    static const char internal[] =
        "log_level memory_lock recording_size transfer_port remote_port remote_address "
        "state_directory state_folder run_directory run_folder helpers_directory helpers_folder";
    mu_assignments settings = {0};

    mu_assignment_parse_environment(review->arena, path, text, &settings);
    for (size_t i = 0; review->is_back && i < settings.count; i++) {
        const struct mu_assignment *one = &settings.items[i];

        if (!mu_names_is_among(one->name, internal) && !mu_text_equal(one->value, "none")) {
            mu_review_warn(review, "%s in %s will have no effect; %s", one->name, path,
                           mu_text_equal(one->name, "watchdog")
                               ? "use sbd, and set SBD_WATCHDOG_DEV"
                               : "check that the agents are in the standard directories");
        }
    }
}

bool
mu_service_has_copy(const char *text)
{
    return strstr(text, HEADER) != NULL;
}

const char *
mu_service_replace_variables(struct mu_arena *arena, const char *text, const char *variables)
{
    const char *start = strstr(text, HEADER);
    const char *end = start ? strstr(start, FOOTER) : NULL;

    if (end) {
        text = mu_text_make(arena, "%.*s%s", (int)(start - text), text, end + strlen(FOOTER));
    }
    return *variables ? mu_text_make(arena, "%s%s%s%s", HEADER, variables, FOOTER, text) : text;
}
