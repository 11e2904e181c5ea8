/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The functions of results.h that convert to and from text. */

#include <inttypes.h>
#include <string.h>

#include "job/results.h"

/* The header is repeated, so that the end of a long text can be read by itself. */
enum { RUNS_PER_HEADER = 1000 };

/* The unread rest of a line. */
struct line {
    const char *at;
    const char *end;
    bool has_failed;
};

/* Takes a decimal number of at most 'max', and the space after it. Signed values are written
 * as the unsigned ones with the same bits. */
static uint64_t
number_parse(struct line *line, uint64_t max)
{
    const char *start = line->at;
    uint64_t number = 0;

    for (; line->at < line->end && *line->at >= '0' && *line->at <= '9'; line->at++) {
        line->has_failed |= __builtin_mul_overflow(number, 10, &number) ||
                            __builtin_add_overflow(number, (unsigned)(*line->at - '0'), &number);
    }
    if (line->at == start || line->at == line->end || *line->at != ' ' || number > max) {
        line->has_failed = true;
        return 0;
    }
    line->at++;
    return number;
}

static uint32_t
u32_parse(struct line *line)
{
    return (uint32_t)number_parse(line, UINT32_MAX);
}

static int64_t
i64_parse(struct line *line)
{
    return (int64_t)number_parse(line, UINT64_MAX);
}

static struct mu_job_results *
header_read(struct mu_job_results_list *list, struct mu_arena *arena, struct line *line)
{
    struct mu_job_results key = {.id = number_parse(line, INT64_MAX)};

    key.submitted_ms = i64_parse(line);
    key.owner = number_parse(line, UINT64_MAX);
    key.account = number_parse(line, UINT64_MAX);
    key.first_index = u32_parse(line);
    key.index_step = u32_parse(line);
    key.tasks = u32_parse(line);
    return line->has_failed || key.index_step == 0 ? NULL
                                                   : mu_job_results_find_or_add(list, arena, &key);
}

static void
run_read(struct mu_job_results *results, struct mu_arena *arena, struct line *line)
{
    struct mu_job_end end = {
        .job = results->id, .number = number_parse(line, INT64_MAX), .text = ""};

    end.part = u32_parse(line);
    end.node_id = u32_parse(line);
    end.tries = u32_parse(line);
    end.how = (enum mu_job_end_cause)number_parse(line, MU_JOB_LOST);
    end.rc = (int32_t)u32_parse(line);
    end.is_final = number_parse(line, 1) == 1;
    end.granted_ms = i64_parse(line);
    end.ended_ms = i64_parse(line);
    if (line->has_failed) {
        return;
    }
    if (line->at < line->end) {
        end.text = mu_arena_strndup(arena, line->at, (size_t)(line->end - line->at));
    }
    *mu_vec_add(arena, &results->ends) = end;
}

/* A job that is retried finishes again. Success is always its last outcome. */
static void
outcome_read(struct mu_job_results *results, struct mu_arena *arena, struct line *line)
{
    int64_t ended_ms = i64_parse(line);
    bool is_ok = number_parse(line, 1) == 1;
    const char *tab = memchr(line->at, '\t', (size_t)(line->end - line->at));

    if (line->has_failed || !tab || results->is_ok || (!is_ok && ended_ms < results->ended_ms)) {
        return;
    }
    results->ended_ms = ended_ms;
    results->is_ok = is_ok;
    results->summary = mu_arena_strndup(arena, line->at, (size_t)(tab - line->at));
    results->details = mu_arena_strndup(arena, tab + 1, (size_t)(line->end - tab - 1));
}

void
mu_job_results_read(struct mu_job_results_list *list, struct mu_arena *arena, const char *text,
                    size_t size)
{
    const char *const end = text + size;
    struct mu_job_results *results = NULL;

    for (const char *next; text < end && (next = memchr(text, '\n', (size_t)(end - text)));
         text = next + 1) {
        /* Only a complete line ends with the mark. */
        bool is_whole = next - text >= 3 && text[1] == ' ' && next[-1] == ';';
        struct line line = {.at = is_whole ? text + 2 : text, .end = is_whole ? next - 1 : text};
        uint64_t number;

        if (text[0] == 'H') {
            results = header_read(list, arena, &line);
        } else if (text[0] == 'O') {
            number = number_parse(&line, INT64_MAX);
            list->older = number > list->older ? number : list->older;
        } else if (results && text[0] == 'R') {
            run_read(results, arena, &line);
        } else if (results && text[0] == 'J') {
            outcome_read(results, arena, &line);
        } else if (results && text[0] == 'T') {
            number = u32_parse(&line);
            results->ends_total =
                number > results->ends_total ? (uint32_t)number : results->ends_total;
        }
    }
}

static void
header_write(const struct mu_job_results *results, struct mu_text_buffer *text)
{
    mu_text_buffer_add(text, "H %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 " %u %u %u ;\n",
                       results->id, (uint64_t)results->submitted_ms, results->owner,
                       results->account, results->first_index, results->index_step, results->tasks);
}

void
mu_job_results_write(const struct mu_job_results *results, struct mu_text_buffer *text)
{
    header_write(results, text);
    for (size_t i = 0; i < results->ends.count; i++) {
        const struct mu_job_end *end = &results->ends.items[i];

        if (i % RUNS_PER_HEADER == RUNS_PER_HEADER - 1) {
            header_write(results, text);
        }
        mu_text_buffer_add(text, "R %" PRIu64 " %u %u %u %u %u %d %" PRIu64 " %" PRIu64 " %s;\n",
                           end->number, end->part, end->node_id, end->tries, (unsigned)end->how,
                           (uint32_t)end->rc, end->is_final, (uint64_t)end->granted_ms,
                           (uint64_t)end->ended_ms, end->text);
    }
    if (results->ends_total > results->ends.count) {
        mu_text_buffer_add(text, "T %u ;\n", results->ends_total);
    }
    if (results->ended_ms != 0) {
        mu_text_buffer_add(text, "J %" PRIu64 " %d %s\t%s;\n", (uint64_t)results->ended_ms,
                           results->is_ok, results->summary, results->details);
    }
}

const char *
mu_job_results_format_reply(struct mu_job_results_list *list,
                            const struct mu_job_results_query *query, struct mu_arena *arena)
{
    uint64_t first = query->is_page ? mu_job_results_page_start(query) : query->id;
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, arena);
    mu_text_buffer_add(&text, "O %" PRIu64 " ;\n", list->older);
    for (uint64_t id = first; id <= query->id; id++) {
        struct mu_job_results *results = mu_job_results_find(list, id, query->submitted_ms);

        if (results) {
            (void)mu_job_results_filter_runs(results, query, arena);
            mu_job_results_write(results, &text);
        }
    }
    return text.data;
}

const char *
mu_job_results_query_format(const struct mu_job_results_query *query, uint64_t known,
                            struct mu_arena *arena)
{
    return mu_text_make(arena, "%d %" PRIu64 " %" PRIu64 " %u %u %" PRIu64 " ;", query->is_page,
                        query->id, (uint64_t)query->submitted_ms, query->first, query->last, known);
}

bool
mu_job_results_query_parse(const char *text, struct mu_job_results_query *ret_query,
                           uint64_t *ret_known)
{
    struct line line = {.at = text, .end = text + strlen(text)};

    ret_query->is_page = number_parse(&line, 1) == 1;
    ret_query->id = number_parse(&line, INT64_MAX);
    ret_query->submitted_ms = i64_parse(&line);
    ret_query->first = u32_parse(&line);
    ret_query->last = u32_parse(&line);
    *ret_known = number_parse(&line, UINT64_MAX);
    return !line.has_failed;
}
