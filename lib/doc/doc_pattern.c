/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "doc/doc_pattern.h"

#include <string.h>

#include "base/array.h"
#include "base/scan.h"
#include "doc/doc_private.h"

enum {
    STEPS_COUNT_MAX = 31, /* Each has a bit, and a further bit stands for a match. */
    XPATH_SIZE_MAX = 4096,
};

#define NAME_START "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_"

static bool
name_parse(struct mu_arena *arena, const char **at, const char **ret_name)
{
    size_t length = strspn(*at, NAME_START) > 0 ? strspn(*at, NAME_START "0123456789-") : 0;

    *ret_name = mu_arena_strndup(arena, *at, length);
    *at += length;
    return length > 0;
}

static bool
predicate_parse(struct mu_arena *arena, const char **at, struct mu_doc_pattern_test *test)
{
    const char *end;

    if (!mu_scan_skip_prefix(at, "@") || !name_parse(arena, at, &test->attribute)) {
        return false;
    }
    if (!mu_scan_skip_prefix(at, "=") && !mu_scan_skip_prefix(at, " = ")) {
        return true;
    }
    end = **at == '\'' || **at == '"' ? strchr(*at + 1, **at) : NULL;
    if (!end) {
        return false;
    }
    test->value = mu_arena_strndup(arena, *at + 1, (size_t)(end - *at - 1));
    *at = end + 1;
    return mu_doc_can_hold(test->value);
}

static bool
step_parse(struct mu_arena *arena, const char **at, struct mu_doc_pattern_step *step)
{
    bool is_alternative = false;

    *step = (struct mu_doc_pattern_step){.is_descendant = mu_scan_skip_prefix(at, "/")};
    if (!mu_scan_skip_prefix(at, "*") && !name_parse(arena, at, &step->name)) {
        return false;
    }
    if (!mu_scan_skip_prefix(at, "[")) {
        return true;
    }
    do {
        struct mu_doc_pattern_test test = {.is_alternative = is_alternative};

        if (!predicate_parse(arena, at, &test)) {
            return false;
        }
        *mu_vec_add(arena, &step->tests) = test;
        is_alternative = mu_scan_skip_prefix(at, " or ");
    } while (is_alternative || mu_scan_skip_prefix(at, " and "));
    return mu_scan_skip_prefix(at, "]");
}

bool
mu_doc_pattern_parse(struct mu_arena *arena, const char *xpath, struct mu_doc_pattern *ret_pattern)
{
    bool is_valid = *xpath && strlen(xpath) <= XPATH_SIZE_MAX;

    *ret_pattern = (struct mu_doc_pattern){0};
    while (is_valid && *xpath) {
        is_valid = ret_pattern->steps.count < STEPS_COUNT_MAX && mu_scan_skip_prefix(&xpath, "/") &&
                   step_parse(arena, &xpath, mu_vec_add(arena, &ret_pattern->steps));
    }
    return is_valid;
}

static bool
step_matches_element(const struct mu_doc_pattern_step *step, const struct mu_doc_element *element)
{
    bool holds = true;

    if (step->name && (*step->name != *element->name || strcmp(step->name, element->name) != 0)) {
        return false;
    }
    for (size_t i = 0; i < step->tests.count; i++) {
        const struct mu_doc_pattern_test *test = &step->tests.items[i];
        const char *value = mu_doc_get(element, test->attribute);

        if (test->is_alternative && holds) {
            break;
        }
        holds = (holds || test->is_alternative) && value &&
                (!test->value || strcmp(value, test->value) == 0);
    }
    return holds;
}

/* 'active' has a bit for each step that 'element' may match. Returns those for its children. */
static uint32_t
advance_active_steps(const struct mu_doc_pattern *pattern, uint32_t active,
                     const struct mu_doc_element *element)
{
    uint32_t next = 0;

    for (size_t i = 0; i < pattern->steps.count; i++) {
        if (active & (1U << i)) {
            next |= pattern->steps.items[i].is_descendant ? 1U << i : 0;
            next |= step_matches_element(&pattern->steps.items[i], element) ? 2U << i : 0;
        }
    }
    return next;
}

struct mu_doc_path
mu_doc_pattern_find_elements(struct mu_arena *arena, const struct mu_doc_pattern *pattern,
                             const struct mu_doc *doc)
{
    const uint32_t matched = 1U << pattern->steps.count;
    MU_VEC(const struct mu_doc_element *) found = {0};
    MU_VEC(uint32_t) ancestors = {0};
    uint32_t active = 1;

    for (const struct mu_doc_element *one = doc->root; one;) {
        uint32_t next =
            one->kind == MU_DOC_ELEMENT ? advance_active_steps(pattern, active, one) : 0;

        if (next & matched) {
            /* NOLINTNEXTLINE(bugprone-sizeof-expression): a vector of pointers. */
            *mu_vec_add(arena, &found) = one;
        }
        if ((next & ~matched) && one->first) {
            *mu_vec_add(arena, &ancestors) = active;
            active = next;
            one = one->first;
            continue;
        }
        while (!one->next && ancestors.count > 0) {
            active = ancestors.items[--ancestors.count];
            one = one->parent;
        }
        one = one->next;
    }
    /* NOLINTNEXTLINE(bugprone-sizeof-expression): a vector of pointers. */
    *mu_vec_add(arena, &found) = NULL;
    return (struct mu_doc_path){found.items, found.count - 1};
}

bool
mu_doc_pattern_supports_doc(const struct mu_doc *doc)
{
    return !MU_ANY(name, doc->names.items, doc->names.count,
                   strcmp(*name, "xmlns") == 0 || strchr(*name, ':'));
}
