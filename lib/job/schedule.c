/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "job/schedule.h"

#include <errno.h>
#include <string.h>

#include "base/text.h"
#include "base/vec.h"
#include "job/need.h"
#include "job/shell_words.h"
#include "job/spec.h"

/* The cluster refuses a longer pause between retries. */
#define DELAY_MAX_MS (INT64_C(30) * 86400 * 1000)

enum parameter {
    WHEN,
    COMMAND,
    USER,
    TIMEZONE,
    WHERE,
    MISSED,
    OVERLAP,
    LIMIT,
    RETRIES,
    RETRY_DELAY,
    RANDOM_DELAY,
    ENVIRONMENT,
    DIRECTORY,
    SHELL,
    PRIORITY,
    NEEDS,
    CONSTRAINT,
    EXCLUDE,
    PARAMETERS_COUNT,
};

/* clang-format off */
const struct mu_schedule_parameter mu_schedule_parameters[PARAMETERS_COUNT + 1] = {
    [WHEN] = {.name = "when", .type = "string", .is_required = true,
              .description = "When to run the command, in crontab format (30 2 * * 1-5, @daily) "
                             "or as a systemd calendar event (Mon..Fri 02:30, weekly)"},
    [COMMAND] = {.name = "command", .type = "string", .is_required = true,
                 .description = "Command to run with the shell"},
    [USER] = {.name = "user", .type = "string", .fallback = "root",
              .description = "User that runs the command"},
    [TIMEZONE] = {.name = "timezone", .type = "string",
                  .description = "Time zone of the schedule, such as Europe/Berlin (default: "
                                 "the node's time zone)"},
    [WHERE] = {.name = "where", .type = "string", .fallback = "here",
               .description = "Where to run the command: here (on the node that runs this "
                              "resource; the command stops when the resource stops) or best "
                              "(on any node with free capacity)"},
    [MISSED] = {.name = "missed", .type = "string", .fallback = "once",
                .description = "How to handle missed runs: once (catch up with a single run) "
                               "or skip"},
    [OVERLAP] = {.name = "overlap", .type = "string", .fallback = "skip",
                 .description = "How to handle a run that is due while the previous one is "
                                "still in progress: skip or queue"},
    [LIMIT] = {.name = "limit", .type = "string",
               .description = "Time limit after which a run is terminated, such as 2h "
                              "(default: no limit)"},
    [RETRIES] = {.name = "retries", .type = "integer", .fallback = "0",
                 .description = "Number of times to retry a failed run"},
    [RETRY_DELAY] = {.name = "retry_delay", .type = "string",
                     .description = "Pause before each retry, such as 5m (default: none)"},
    [RANDOM_DELAY] = {.name = "random_delay", .type = "string",
                      .description = "Delay each run by a random time up to this duration, "
                                     "such as 30m (default: none)"},
    [ENVIRONMENT] = {.name = "environment", .type = "string",
                     .description = "Environment variables, such as: LANG=C NOTE='two words'"},
    [DIRECTORY] = {.name = "directory", .type = "string",
                   .description = "Working directory (default: the user's home directory)"},
    [SHELL] = {.name = "shell", .type = "string", .fallback = "/bin/sh",
               .description = "Shell that runs the command"},
    [PRIORITY] = {.name = "priority", .type = "integer", .fallback = "0",
                  .description = "Priority of the jobs; a higher one starts first"},
    [NEEDS] = {.name = "needs", .type = "string",
               .description = "Capacity to reserve for a run, such as: cpu=2 memory=4G"},
    [CONSTRAINT] = {.name = "constraint", .type = "string",
                    .description = "With where=best, the attributes that a node must have, such "
                                   "as: gpu,site=north"},
    [EXCLUDE] = {.name = "exclude", .type = "string",
                 .description = "With where=best, nodes that must not run the command, separated "
                                "by commas"},
};
/* clang-format on */

/* One value while it is read. */
struct value {
    const struct mu_schedule_reader *reader;
    const char *name;
    const char *text;
};

static int
invalid_value_report(const struct value *value, const char *expected)
{
    mu_errbuf_set(value->reader->err, "invalid value \"%.100s\" for %s: expected %s", value->text,
                  value->name, expected);
    return -EBADMSG;
}

static int
choice_read(const struct value *value, const char *no, const char *yes, bool *ret_is_yes)
{
    *ret_is_yes = strcmp(value->text, yes) == 0;
    return *ret_is_yes || strcmp(value->text, no) == 0
               ? 0
               : invalid_value_report(value,
                                      mu_text_make(value->reader->arena, "%s or %s", no, yes));
}

static int
number_read(const struct value *value, int min, int max, int64_t *ret_number)
{
    if (mu_text_parse_int64(value->text, ret_number) < 0 || *ret_number < min ||
        *ret_number > max) {
        return invalid_value_report(
            value, mu_text_make(value->reader->arena, "an integer from %d to %d", min, max));
    }
    return 0;
}

static int
duration_read(const struct value *value, int64_t max_ms, int64_t *ret_ms)
{
    if (mu_text_parse_user_duration(value->text, ret_ms) < 0 || *ret_ms < 0) {
        return invalid_value_report(value, "a duration such as 90 or 2h");
    }
    return *ret_ms > max_ms ? invalid_value_report(value, "at most 30 days") : 0;
}

static int
path_read(const struct value *value, const char **ret_path)
{
    *ret_path = value->text;
    return value->text[0] == '/' ? 0 : invalid_value_report(value, "an absolute path");
}

/* The messages quote no value: it might be a secret. */
static int
environment_read(const struct value *value, struct mu_schedule *schedule)
{
    struct mu_arena *arena = value->reader->arena;
    MU_VEC(struct mu_pair) pairs = {0};
    const char *at = value->text;
    char *word;
    int rc;

    while ((rc = mu_shell_words_next(arena, &at, &word)) > 0) {
        size_t length = mu_shell_words_variable_length(word);

        if (length == 0 || word[length] != '=') {
            mu_errbuf_set(value->reader->err,
                          "invalid item %zu in environment: expected NAME=VALUE; put a value "
                          "that contains spaces in quotes",
                          pairs.count + 1);
            return -EBADMSG;
        }
        word[length] = '\0';
        if (mu_pair_find(pairs.items, (uint32_t)pairs.count, word)) {
            mu_errbuf_set(value->reader->err, "environment sets \"%.80s\" twice; remove one", word);
            return -EBADMSG;
        }
        *mu_vec_add(arena, &pairs) = (struct mu_pair){.name = word, .value = word + length + 1};
    }
    if (rc < 0) {
        mu_errbuf_set(value->reader->err, "invalid value for environment: a quote is not closed");
    }
    schedule->environment = pairs.items;
    schedule->environment_count = (uint32_t)pairs.count;
    return rc;
}

static int
needs_read(const struct value *value, struct mu_schedule *schedule)
{
    static const char separators[] = ", \t";
    char *rest = NULL;

    for (char *item =
             strtok_r(mu_arena_strdup(value->reader->arena, value->text), separators, &rest);
         item; item = strtok_r(NULL, separators, &rest)) {
        char *equals = strchr(item, '=');
        int32_t amount = 0;

        if (equals && equals != item) {
            *equals = '\0';
            amount = mu_job_need_parse_amount(item, equals + 1);
        }
        if (amount == 0) {
            return invalid_value_report(
                value, "NAME=AMOUNT with a positive integer, such as cpu=2 memory=4G");
        }
        for (uint32_t i = 0; i < schedule->needs_count; i++) {
            if (strcmp(schedule->needs[i].name, item) == 0) {
                return invalid_value_report(value, "each name only once");
            }
        }
        if (schedule->needs_count == MU_JOB_NEEDS_MAX) {
            return invalid_value_report(
                value, mu_text_make(value->reader->arena, "at most %d names", MU_JOB_NEEDS_MAX));
        }
        if (mu_job_need_has_unit(equals + 1)) {
            schedule->memory_mib = amount;
        }
        schedule->needs[schedule->needs_count++] =
            (struct mu_job_need){.name = item, .amount = amount};
    }
    return 0;
}

static int
calendar_parameter_read(const struct mu_schedule_reader *reader, struct mu_schedule *schedule)
{
    int rc = mu_due_parse_calendar(schedule->when, schedule->timezone, reader->zones,
                                   &schedule->due, reader->err);

    if (rc < 0) {
        mu_errbuf_wrap(reader->err, "when=\"%.100s\"", schedule->when);
        mu_errbuf_set_field(reader->err, "when");
    }
    return rc;
}

static int
value_read(const struct value *value, enum parameter parameter, struct mu_schedule *schedule)
{
    switch (parameter) {
    case WHEN:
        schedule->when = value->text;
        return calendar_parameter_read(value->reader, schedule);
    case COMMAND:
        schedule->command = value->text;
        return 0;
    case USER:
        schedule->user = value->text;
        return strpbrk(value->text, ":/\t\n") ? invalid_value_report(value, "the name of a user")
                                              : 0;
    case TIMEZONE:
        schedule->timezone = value->text;
        return mu_due_check_zone(value->text, value->reader->zones, value->reader->err);
    case WHERE:
        return choice_read(value, "here", "best", &schedule->is_anywhere);
    case MISSED:
        return choice_read(value, "once", "skip", &schedule->skips_missed);
    case OVERLAP:
        return choice_read(value, "skip", "queue", &schedule->is_queued);
    case LIMIT:
        return duration_read(value, INT64_MAX, &schedule->limit_ms);
    case RETRIES:
        return number_read(value, 0, MU_JOB_RETRIES_MAX, &schedule->retries);
    case RETRY_DELAY:
        return duration_read(value, DELAY_MAX_MS, &schedule->retry_delay_ms);
    case RANDOM_DELAY:
        return duration_read(value, DELAY_MAX_MS, &schedule->random_delay_ms);
    case ENVIRONMENT:
        return environment_read(value, schedule);
    case DIRECTORY:
        return path_read(value, &schedule->directory);
    case SHELL:
        if (strpbrk(value->text, " \t")) {
            return invalid_value_report(
                value, "the path of a shell without options; set them in the command, "
                       "as in \"set -e; ...\"");
        }
        return path_read(value, &schedule->shell);
    case PRIORITY:
        return number_read(value, -MU_JOB_PRIORITY_MAX, MU_JOB_PRIORITY_MAX, &schedule->priority);
    case NEEDS:
        return needs_read(value, schedule);
    case CONSTRAINT:
    case EXCLUDE:
        *(parameter == EXCLUDE ? &schedule->filter.excluded : &schedule->filter.constraint) =
            value->text;
        return mu_job_filter_validate(&schedule->filter, value->reader->err) < 0 ? -EBADMSG : 0;
    case PARAMETERS_COUNT:
        break;
    }
    return 0;
}

static int
parameter_read(const struct mu_schedule_reader *reader, enum parameter parameter, const char *text,
               struct mu_schedule *schedule)
{
    const struct mu_schedule_parameter *declared = &mu_schedule_parameters[parameter];
    const struct value value = {
        .reader = reader,
        .name = declared->name,
        .text = text && text[0] ? text : declared->fallback,
    };

    if (!value.text && declared->is_required) {
        mu_errbuf_set(reader->err, "missing required parameter \"%s\"", declared->name);
        return -EBADMSG;
    }
    return value.text ? value_read(&value, parameter, schedule) : 0;
}

/* The cluster would refuse every job of a schedule whose command is too large. */
static int
command_size_check(const struct mu_schedule_reader *reader, const struct mu_schedule *schedule)
{
    const char *words[] = {schedule->shell, "-c", schedule->command};
    struct mu_job_spec spec = {
        .folder = schedule->directory,
        .output = "",
        .script = "",
        .words = words,
        .words_count = sizeof(words) / sizeof(words[0]),
        .environment = mu_arena_copy(reader->arena, schedule->environment,
                                     schedule->environment_count * sizeof(struct mu_pair)),
        .environment_count = schedule->environment_count,
    };
    struct mu_writer writer;
    struct mu_archive archive = {.writer = &writer};
    size_t size;

    mu_writer_init(&writer, reader->arena);
    mu_job_spec_visit(&archive, &spec);
    size = mu_writer_get(&writer).size;
    if (size > MU_JOB_SPEC_SIZE_MAX) {
        mu_errbuf_set(reader->err,
                      "command and environment are too large (%zu bytes, limit %d); move "
                      "them to a script on the nodes",
                      size, MU_JOB_SPEC_SIZE_MAX);
        mu_errbuf_set_field(reader->err, "command");
        return -EBADMSG;
    }
    return 0;
}

static void
schedule_init(struct mu_schedule *schedule)
{
    *schedule = (struct mu_schedule){
        .when = "", .timezone = "", .command = "", .shell = "", .user = "", .directory = ""};
}

const struct mu_schedule_parameter *
mu_schedule_find_parameter(const char *name)
{
    for (const struct mu_schedule_parameter *one = mu_schedule_parameters; one->name; one++) {
        if (strcmp(one->name, name) == 0) {
            return one;
        }
    }
    return NULL;
}

int
mu_schedule_read(const struct mu_schedule_reader *reader, const struct mu_pair *params,
                 uint32_t params_count, struct mu_schedule *ret_schedule)
{
    int rc = 0;

    schedule_init(ret_schedule);
    for (enum parameter i = 0; rc == 0 && i < PARAMETERS_COUNT; i++) {
        rc = parameter_read(reader, i,
                            mu_pair_find(params, params_count, mu_schedule_parameters[i].name),
                            ret_schedule);
    }
    if (rc == 0 && ret_schedule->timezone[0]) {
        rc = calendar_parameter_read(reader, ret_schedule); /* Again, now that its zone is known. */
    }
    if (rc == 0 && !ret_schedule->is_anywhere && !mu_job_filter_is_empty(&ret_schedule->filter)) {
        mu_errbuf_set(reader->err, "constraint and exclude need where=best; with where=here, place "
                                   "the schedule with a location constraint");
        mu_errbuf_set_field(reader->err, "where");
        return -EBADMSG;
    }
    return rc < 0 ? rc : command_size_check(reader, ret_schedule);
}

int
mu_schedule_check_value(const struct mu_schedule_reader *reader, const char *name,
                        const char *value)
{
    const struct mu_schedule_parameter *declared = mu_schedule_find_parameter(name);
    struct mu_schedule schedule;

    schedule_init(&schedule);
    return declared ? parameter_read(reader, (enum parameter)(declared - mu_schedule_parameters),
                                     value, &schedule)
                    : 0;
}
