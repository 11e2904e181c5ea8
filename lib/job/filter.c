/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "job/filter.h"

#include <errno.h>
#include <string.h>

#include "base/array.h"
#include "base/text.h"

/* A part of a text. */
struct slice {
    const char *text;
    size_t length;
};

struct term {
    struct slice name;
    struct slice values; /* Empty: the attribute is tested as a boolean. */
    bool is_negated;
};

static const char *
text_or_empty(const char *text)
{
    return text ? text : "";
}

static int
to_lower(char letter)
{
    return letter >= 'A' && letter <= 'Z' ? letter - 'A' + 'a' : letter;
}

static bool
list_contains(struct slice list, char separator, const char *item)
{
    const char *end = list.text + list.length;

    for (const char *at = list.text; at < end; at++) {
        const char *other = item;

        for (; at < end && *at != separator && to_lower(*at) == to_lower(*other); at++) {
            other++;
        }
        if (!*other && (at == end || *at == separator)) {
            return true;
        }
        while (at < end && *at != separator) {
            at++;
        }
    }
    return false;
}

/* Reads the term at '*text', and moves to the next one. Returns false if it is invalid. */
static bool
term_read(const char **text, struct term *ret_term)
{
    const bool has_leading_not = **text == '!';
    const char *at = *text + has_leading_not;

    *ret_term = (struct term){.name = {at, strcspn(at, ",=!|&<>()[]*'\" \t\n")},
                              .is_negated = has_leading_not};
    at += ret_term->name.length;
    if (!has_leading_not && (at[0] == '=' || (at[0] == '!' && at[1] == '='))) {
        ret_term->is_negated = at[0] == '!';
        at += 1 + ret_term->is_negated;
        ret_term->values = (struct slice){at, strcspn(at, ",=& \t\n")};
        if (ret_term->values.length == 0) {
            return false;
        }
        at += ret_term->values.length;
    }
    *text = at + (at[0] == ',');
    return ret_term->name.length > 0 && (!at[0] || (at[0] == ',' && at[1]));
}

static bool
term_holds(const struct term *term, const struct mu_pair *attributes, uint32_t count)
{
    const struct mu_pair *found = MU_FIND(
        pair, attributes, count,
        !strncmp(pair->name, term->name.text, term->name.length) && !pair->name[term->name.length]);
    bool is_true = found && found->value && *found->value;
    bool flag;

    if (is_true && term->values.length > 0) {
        is_true = list_contains(term->values, '|', found->value);
    } else if (is_true && mu_text_parse_bool(found->value, &flag) == 0) {
        is_true = flag;
    }
    return is_true != term->is_negated;
}

static bool
is_node_list(const char *text)
{
    const size_t length = strlen(text);

    return length == 0 || (!strpbrk(text, "[]*?=|; \t\n") && text[0] != ',' &&
                           text[length - 1] != ',' && !strstr(text, ",,"));
}

bool
mu_job_filter_is_empty(const struct mu_job_filter *filter)
{
    return !*text_or_empty(filter->constraint) && !*text_or_empty(filter->excluded);
}

bool
mu_job_filter_is_equal(const struct mu_job_filter *a, const struct mu_job_filter *b)
{
    return mu_text_equal(text_or_empty(a->constraint), text_or_empty(b->constraint)) &&
           mu_text_equal(text_or_empty(a->excluded), text_or_empty(b->excluded));
}

int
mu_job_filter_validate(const struct mu_job_filter *filter, struct mu_errbuf *err)
{
    const char *at = text_or_empty(filter->constraint);
    const char *excluded = text_or_empty(filter->excluded);
    struct term term;

    if (strlen(at) > MU_JOB_FILTER_SIZE_MAX || strlen(excluded) > MU_JOB_FILTER_SIZE_MAX) {
        mu_errbuf_set(err,
                      "the selection of nodes is longer than %d bytes; mark the nodes with an "
                      "attribute, and name that in a constraint",
                      MU_JOB_FILTER_SIZE_MAX);
        return -EINVAL;
    }
    while (*at) {
        if (!term_read(&at, &term)) {
            mu_errbuf_set(err,
                          "invalid constraint \"%.100s\": expected node attributes as NAME, !NAME, "
                          "NAME=VALUE, NAME=VALUE|VALUE or NAME!=VALUE, separated by commas",
                          filter->constraint);
            return -EINVAL;
        }
    }
    if (!is_node_list(excluded)) {
        mu_errbuf_set(err,
                      "invalid list of excluded nodes \"%.100s\": expected whole node names, "
                      "separated by commas",
                      excluded);
        return -EINVAL;
    }
    return 0;
}

bool
mu_job_filter_matches(const struct mu_job_filter *filter, const char *node,
                      const struct mu_pair *attributes, uint32_t attributes_count)
{
    const char *excluded = text_or_empty(filter->excluded);
    struct term term;

    for (const char *at = text_or_empty(filter->constraint); *at;) {
        if (!term_read(&at, &term) || !term_holds(&term, attributes, attributes_count)) {
            return false;
        }
    }
    return is_node_list(excluded) &&
           !list_contains((struct slice){excluded, strlen(excluded)}, ',', node);
}
