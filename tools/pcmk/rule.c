/* SPDX-License-Identifier: GPL-2.0-or-later */
/* crm_rule: checks whether a rule is in effect at a given time. */

#include <string.h>

#include "base/text.h"
#include "tools/common/config/cib_edit.h"
#include "tools/common/config/xml.h"
#include "tools/pcmk/date.h"
#include "tools/pcmk/pcmk.h"
#include "tools/pcmk/result.h"

enum { UNIMPLEMENTED = 3 };

#define NEEDS_YEARS "Rule must either not use date_spec, or use date_spec with years="

const struct option mu_pcmk_rule_options[] = {
    {"check", no_argument, NULL, 'c'},
    {"xml-text", required_argument, NULL, 'X'},
    {"date", required_argument, NULL, 'd'},
    {"rule", required_argument, NULL, 'r'},
    MU_PCMK_RESULT_OPTIONS,
    {NULL, 0, NULL, 0},
};

struct verdict {
    int code;
    const char *text; /* What holds for the rule, or why that is unknown. */
};

static const struct verdict in_effect = {MU_PCMK_OK, "is still in effect"};
static const struct verdict expired = {MU_PCMK_EXPIRED, "is expired"};
static const struct verdict not_yet = {MU_PCMK_NOT_YET, "has not yet taken effect"};
static const struct verdict malformed = {MU_PCMK_UNDETERMINED, "Error parsing rule"};

/* The first field that does not match decides. */
static struct verdict
date_spec_fields_check(const struct mu_doc_element *spec, const struct mu_rule_date *now)
{
    const struct {
        const char *name;
        int64_t value;
    } fields[] = {
        {"years", now->year},        {"months", now->month},        {"monthdays", now->month_day},
        {"hours", now->hour},        {"minutes", now->minute},      {"seconds", now->second},
        {"yeardays", now->year_day}, {"weekyears", now->week_year}, {"weeks", now->week},
        {"weekdays", now->week_day},
    };

    for (size_t i = 0; i < sizeof(fields) / sizeof(fields[0]); i++) {
        const char *range = mu_doc_get(spec, fields[i].name);
        int64_t low;
        int64_t high;

        if (!range) {
            continue;
        }
        if (!mu_rule_date_range_parse(range, &low, &high)) {
            return malformed;
        }
        if (fields[i].value < low || fields[i].value > high) {
            return fields[i].value < low ? not_yet : expired;
        }
    }
    return (struct verdict){MU_PCMK_OK, "satisfies conditions"};
}

static struct verdict
date_spec_check(const struct mu_doc_element *spec, struct mu_pcmk_date now)
{
    struct mu_rule_date parts;

    if (!spec || !mu_doc_get(spec, "years") || (mu_doc_get(spec, "moon") && !mu_pcmk_is_v3())) {
        return (struct verdict){UNIMPLEMENTED,
                                mu_pcmk_dialect_choose(NEEDS_YEARS " but not moon=", NEEDS_YEARS)};
    }
    mu_rule_date_from(now.at_s + now.offset_s, &parts);
    return date_spec_fields_check(spec, &parts);
}

/* Adds the <duration> 'span' to 'date'. False when it is invalid. */
static bool
duration_add(const struct mu_doc_element *span, struct mu_pcmk_date *date)
{
    static const char *const names[] = {"years", "months",  "weeks",  "days",
                                        "hours", "minutes", "seconds"};
    int64_t numbers[7] = {0};

    for (size_t i = 0; i < 7; i++) {
        const char *text = mu_doc_get(span, names[i]);

        if (text && (mu_text_parse_int64(text, &numbers[i]) || numbers[i] > INT32_MAX ||
                     numbers[i] < -INT32_MAX)) {
            return false;
        }
    }
    *date = mu_pcmk_date_add(*date, &(struct mu_rule_duration){numbers[0], numbers[1], numbers[2],
                                                               numbers[3], numbers[4], numbers[5],
                                                               numbers[6]});
    return true;
}

static struct verdict
expression_check(struct mu_arena *arena, const struct mu_doc_element *date, struct mu_pcmk_date now)
{
    const char *operation = mu_doc_get(date, "operation");
    bool is_gt = mu_text_equal_or_null(operation, "gt");
    bool is_lt = mu_text_equal_or_null(operation, "lt");
    const char *first = is_lt ? NULL : mu_doc_get(date, "start");
    const char *last = is_gt ? NULL : mu_doc_get(date, "end");
    const struct mu_doc_element *span = mu_doc_first_named(date, "duration");
    struct mu_pcmk_date start = {INT64_MIN, 0};
    struct mu_pcmk_date end = {INT64_MAX, 0};

    if (mu_text_equal_or_null(operation, "date_spec")) {
        return date_spec_check(mu_doc_first_named(date, "date_spec"), now);
    }
    if ((!first && !last) || (first && !mu_pcmk_date_parse(arena, first, &start)) ||
        (last && !mu_pcmk_date_parse(arena, last, &end))) {
        return malformed;
    }
    if (span && !last && !is_gt) {
        end = start;
        if (!duration_add(span, &end)) {
            return malformed;
        }
    }
    /* A range includes its ends; gt and lt do not. */
    if (now.at_s < start.at_s + is_gt) {
        return not_yet;
    }
    return now.at_s > end.at_s - is_lt ? expired : in_effect;
}

static struct verdict
rule_check(struct mu_arena *arena, const struct mu_doc_element *top, const char *id,
           struct mu_pcmk_date now)
{
    const struct mu_doc_element *rule = mu_doc_find(top, id);
    const struct mu_doc_element *date = NULL;

    if (!mu_doc_is(rule, "rule")) {
        return (struct verdict){MU_PCMK_NOT_THERE, "Rule not found"};
    }
    MU_DOC_FOREACH_IN_TREE(one, rule)
    {
        if (mu_doc_is(one, "date_expression") && date) {
            return (struct verdict){UNIMPLEMENTED, "Rule has more than one date expression"};
        }
        date = mu_doc_is(one, "date_expression") ? one : date;
    }
    return date ? expression_check(arena, date, now)
                : (struct verdict){UNIMPLEMENTED, "Rule does not have a date expression"};
}

static void
verdict_print(struct mu_tool *tool, const char *id, struct verdict verdict)
{
    if (mu_pcmk_result_wants_xml()) {
        mu_pcmk_result_print_element(
            tool, "rule-check",
            (const char *[]){"rule-id", id, "rc", mu_text_make(&tool->arena, "%d", verdict.code),
                             NULL},
            NULL);
    }
    if (verdict.code == MU_PCMK_OK || verdict.code == MU_PCMK_EXPIRED ||
        verdict.code == MU_PCMK_NOT_YET) {
        mu_pcmk_result_info(tool, "Rule %s %s", id, verdict.text);
    } else {
        mu_pcmk_result_error_unprefixed(
            tool, "Could not determine whether rule %s is in effect: %s", id, verdict.text);
    }
}

/* Reads the XML of --xml-text, or else the CIB. Returns an exit code. */
static int
input_open(struct mu_tool *tool, const char *xml, struct mu_cib_edit *ret_edit)
{
    bool is_stdin = xml && strcmp(xml, "-") == 0;
    struct mu_errbuf err = {.text = ""};
    size_t size = xml ? strlen(xml) : 0;
    char *piped = NULL;

    if (!xml) {
        return mu_pcmk_query(tool, "CIB query failed", ret_edit);
    }
    *ret_edit = (struct mu_cib_edit){.tool = tool};
    if (is_stdin && mu_tool_read_text(tool, "-", &piped, &size)) {
        return MU_PCMK_NOT_XML;
    }
    if (!mu_doc_parse(mu_tool_span((piped ? piped : xml), size), &ret_edit->doc, &err)) {
        return MU_PCMK_OK;
    }
    return is_stdin
               ? mu_pcmk_result_error(tool, MU_PCMK_NOT_XML, "Couldn't parse input from STDIN\n")
               : mu_pcmk_result_error(tool, MU_PCMK_NOT_XML, "Couldn't parse input string: %s\n",
                                      xml);
}

int
mu_pcmk_rule_run(struct mu_tool *tool, int argc, char **argv)
{
    const char **ids = mu_arena_new(&tool->arena, const char *, (size_t)argc);
    struct mu_pcmk_date now = mu_pcmk_date_now();
    struct mu_cib_edit edit;
    const char *xml = NULL;
    const char *date = NULL;
    unsigned count = 0;
    bool is_check = false;
    int option;
    int code;

    while ((option = mu_pcmk_result_getopt(tool, argc, argv, mu_pcmk_rule_options)) != -1) {
        if (option == '?') {
            return MU_PCMK_USAGE;
        }
        is_check |= option == 'c';
        xml = option == 'X' ? optarg : xml;
        date = option == 'd' ? optarg : date;
        if (option == 'r') {
            ids[count++] = optarg;
        }
    }
    if (!is_check || count == 0) {
        return mu_pcmk_result_error(tool, MU_PCMK_USAGE,
                                    is_check ? "--check requires use of --rule="
                                             : "No mode operation given");
    }
    if (date && !mu_pcmk_date_parse(&tool->arena, date, &now)) {
        return mu_pcmk_result_error(tool, MU_PCMK_NOT_XML, "Invalid date specified: '%s'", date);
    }
    code = input_open(tool, xml, &edit);
    if (code) {
        return code;
    }
    for (unsigned i = 0; i < count; i++) {
        struct verdict verdict = rule_check(&tool->arena, mu_doc_root(edit.doc), ids[i], now);

        if (verdict.code == malformed.code && mu_pcmk_is_v3()) {
            verdict.code = MU_PCMK_INVALID;
        }
        verdict_print(tool, ids[i], verdict);
        code = verdict.code; /* The last rule decides, as in Pacemaker. */
    }
    mu_cib_edit_close(&edit);
    return code;
}
