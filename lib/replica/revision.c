/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "replica/revision.h"

#include <errno.h>
#include <string.h>

#include "base/limits.h"
#include "base/text.h"
#include "model/names.h"
#include "replica/feature.h"
#include "replica/old_reason.h"
#include "replica/state.h"
#include "wire/delta.h"
#include "wire/list.h"

#define CONTENT_ARENA_SIZE_MAX ((size_t)1 << 30)

struct mu_revision_author
mu_revision_nobody(void)
{
    return (struct mu_revision_author){
        .user = "", .node = "", .program = "", .message = ""};
}

static bool
is_by_agent(const struct mu_revision *revision)
{
    return revision->author.writer == MU_WRITER_AGENT;
}

/* Returns the position of the oldest entry that still fits beside 'newest'. */
static uint32_t
first_fitting(const struct mu_revisions *log, const struct mu_revision *newest)
{
    uint32_t count = !is_by_agent(newest);
    uint32_t first = log->count;

    while (first > 0 && count < MU_REVISIONS_COUNT_MAX) {
        count += !is_by_agent(&log->items[--first]);
    }
    return first;
}

struct mu_revisions
mu_revision_add(struct mu_arena *arena, const struct mu_revisions *log,
                const struct mu_revision *newest, struct mu_span former)
{
    uint32_t first = first_fitting(log, newest);
    struct mu_revisions added = {
        mu_arena_new(arena, struct mu_revision, log->count + 1 - first), 0};
    size_t size = 0;

    for (uint32_t i = first; i < log->count; i++) {
        added.items[added.count++] = log->items[i];
    }
    if (added.count > 0) {
        added.items[added.count - 1].delta = former;
    }
    /* From the newest back: what is behind the first that has no room, or no
     * content, cannot be made any more. */
    for (uint32_t i = added.count; i > 0; i--) {
        struct mu_span *delta = &added.items[i - 1].delta;

        if (delta->size == 0 || size + delta->size > MU_REVISIONS_SIZE_MAX) {
            size = MU_REVISIONS_SIZE_MAX;
            *delta = (struct mu_span){NULL, 0};
        }
        size += delta->size;
    }
    added.items[added.count] = *newest;
    added.items[added.count++].delta = (struct mu_span){NULL, 0};
    return added;
}

/* Returns 'log' with space for one more revision of an agent. */
static struct mu_revisions
agents_limit(struct mu_arena *arena, const struct mu_revisions *log)
{
    struct mu_revisions rest = {0};
    uint32_t at = log->count;
    uint32_t count = 0;

    while (at > 0 && count < MU_REVISION_AGENTS_MAX) {
        count += is_by_agent(&log->items[--at]);
    }
    if (count < MU_REVISION_AGENTS_MAX) {
        return *log;
    }
    rest.items = mu_arena_new(arena, struct mu_revision, log->count);
    for (uint32_t i = 0; i < log->count; i++) {
        if (i != at) {
            rest.items[rest.count++] = log->items[i];
        }
    }
    if (at > 0) {
        rest.items[at - 1].delta =
            mu_delta_compose(arena, log->items[at].delta, log->items[at - 1].delta);
    }
    return rest;
}

struct mu_revisions
mu_revision_after(struct mu_arena *arena, const struct mu_state *state,
                  const struct mu_state_proposal *proposal)
{
    struct mu_revision newest = {.index = state->config_index + 1,
                                 .admin_epoch = state->admin_epoch,
                                 .config_epoch = state->config_epoch + 1,
                                 .author = proposal->author};
    struct mu_revisions log =
        is_by_agent(&newest) ? agents_limit(arena, &state->revisions) : state->revisions;

    log = mu_revision_add(arena, &log, &newest, proposal->former);
    if (proposal->kept.size == 0) {
        return log;
    }
    newest.index++;
    newest.config_epoch++;
    newest.author.program = "musterd";
    newest.author.message = mu_state_level(state) >= MU_FEATURE_REASON_CODES
                                ? "keep the current configuration"
                                : MU_OLD_REASON_KEPT;
    return mu_revision_add(arena, &log, &newest,
                           mu_delta_make(arena, proposal->xml, proposal->kept));
}

uint32_t
mu_revision_steps(const struct mu_state_proposal *proposal)
{
    return proposal->kept.size > 0 ? 2 : 1;
}

void
mu_revision_visit_author(struct mu_archive *archive,
                         struct mu_revision_author *author)
{
    mu_archive_text(archive, &author->user);
    mu_archive_text(archive, &author->node);
    mu_archive_text(archive, &author->program);
    mu_archive_text(archive, &author->message);
    mu_archive_i64(archive, &author->wall_ms);
    mu_archive_u32(archive, &author->objects_count);
}

static void
visit_revision(struct mu_archive *archive, struct mu_revision *revision)
{
    mu_archive_u64(archive, &revision->index);
    mu_archive_i64(archive, &revision->admin_epoch);
    mu_archive_i64(archive, &revision->config_epoch);
    mu_revision_visit_author(archive, &revision->author);
    mu_archive_span(archive, &revision->delta);
}

void
mu_revision_visit(struct mu_archive *archive, struct mu_revisions *log)
{
    MU_ARCHIVE_LIST(archive, log->items, log->count, visit_revision);
    if (archive->reader &&
        (log->count > MU_REVISIONS_COUNT_MAX + MU_REVISION_AGENTS_MAX ||
         (log->count > 0 &&
          !mu_revision_is_sound(log, log->items[log->count - 1].index)))) {
        archive->reader->has_failed = true;
        log->count = 0;
    }
}

static void
visit_row(struct mu_archive *archive, struct mu_writers_row *row)
{
    mu_archive_u64(archive, &row->key);
    row->writer = (enum mu_writer_kind)mu_archive_enum(archive, row->writer, MU_WRITER_AGENT + 1);
    mu_archive_bool(archive, &row->is_deleted);
    mu_archive_bool(archive, &row->was_on);
    mu_archive_bool(archive, &row->was_off);
    mu_archive_bool(archive, &row->was_declared);
}

void
mu_revision_visit_table(struct mu_archive *archive, struct mu_writers *writers)
{
    mu_archive_bool(archive, &writers->is_tracked);
    MU_ARCHIVE_LIST(archive, writers->rows, writers->count, visit_row);
}

void
mu_revision_visit_writer(struct mu_archive *archive, struct mu_revision_author *author)
{
    author->writer =
        (enum mu_writer_kind)mu_archive_enum(archive, author->writer, MU_WRITER_CLUSTER + 1);
}

void
mu_revision_visit_writers(struct mu_archive *archive, struct mu_revisions *log)
{
    for (uint32_t i = 0; i < log->count; i++) {
        mu_revision_visit_writer(archive, &log->items[i].author);
    }
}

void
mu_revision_downgrade(struct mu_revisions *log)
{
    if (log->count > MU_REVISIONS_COUNT_MAX) {
        log->items += log->count - MU_REVISIONS_COUNT_MAX;
        log->count = MU_REVISIONS_COUNT_MAX;
    }
    for (uint32_t i = 0; i < log->count; i++) {
        log->items[i].index = log->items[log->count - 1].index - (log->count - 1 - i);
        log->items[i].author.writer = MU_WRITER_UNKNOWN;
    }
}

enum mu_writer_kind
mu_revision_writer(const struct mu_revision_author *author)
{
    return author->writer == MU_WRITER_UNKNOWN &&
                   mu_names_is_among(author->program, "crm_attribute crm_master")
               ? MU_WRITER_AGENT
               : author->writer;
}

bool
mu_revision_is_by_cluster(const struct mu_revision_author *author)
{
    return strcmp(author->program, "musterd") == 0;
}

bool
mu_revision_is_sound(const struct mu_revisions *log, uint64_t index)
{
    size_t size = 0;

    if (log->count > index ||
        (log->count > 0 && log->items[log->count - 1].delta.size > 0)) {
        return false;
    }
    for (uint32_t i = 0; i < log->count; i++) {
        size += log->items[i].delta.size;
        if ((i + 1 < log->count ? log->items[i].index >= log->items[i + 1].index
                                : log->items[i].index != index) ||
            (i + 2 < log->count && log->items[i].delta.size > 0 &&
             log->items[i + 1].delta.size == 0)) {
            return false;
        }
    }
    return size <= MU_REVISIONS_SIZE_MAX;
}

const struct mu_revision *
mu_revision_newest(const struct mu_state *state)
{
    const struct mu_revisions *log = &state->revisions;

    return log->count > 0 ? &log->items[log->count - 1] : NULL;
}

const char *
mu_revision_make_drill_base(struct mu_arena *arena, const struct mu_state *state)
{
    const struct mu_drill_record *drill = &state->jobs.procedures.drill;
    const char *revision = mu_text_make(arena, "%lld.%lld", (long long)state->admin_epoch,
                                        (long long)state->config_epoch);

    if (mu_state_level(state) < MU_FEATURE_DRILL_BASE ||
        !mu_procedure_has_drill(&state->jobs.procedures)) {
        return revision;
    }
    return mu_text_make(arena, "%s/%llu.%u", revision, (unsigned long long)drill->owner,
                        drill->progress.serial);
}

/* "12", "0.12" or "0.12.3"; the third number does not count configurations. */
static bool
number_parse(const char *text, int64_t *ret_admin, int64_t *ret_epoch,
             bool *ret_has_admin)
{
    int64_t numbers[3] = {0};
    unsigned count = 0;

    while (count < 3) {
        size_t length = strcspn(text, ".");
        char digits[20];

        if (length == 0 || length >= sizeof(digits)) {
            return false;
        }
        memcpy(digits, text, length);
        digits[length] = '\0';
        if (mu_text_parse_int64(digits, &numbers[count++]) != 0) {
            return false;
        }
        if (text[length] == '\0') {
            *ret_has_admin = count > 1;
            *ret_admin = count > 1 ? numbers[0] : 0;
            *ret_epoch = count > 1 ? numbers[1] : numbers[0];
            return true;
        }
        text += length + 1;
    }
    return false;
}

static const struct mu_revision *
find_number(const struct mu_state *state, const char *text)
{
    const struct mu_revisions *log = &state->revisions;
    int64_t admin = 0;
    int64_t epoch = 0;
    bool has_admin = false;

    if (strcmp(text, "current") == 0) {
        return mu_revision_newest(state);
    }
    if (!number_parse(text, &admin, &epoch, &has_admin)) {
        return NULL;
    }
    if (epoch < 0 && !has_admin) {
        for (uint32_t i = log->count; i > 1; i--) {
            if (mu_writers_is_operator(mu_revision_writer(&log->items[i - 1].author)) &&
                ++epoch == 0) {
                return &log->items[i - 2];
            }
        }
        return NULL;
    }
    for (uint32_t i = log->count; i > 0; i--) {
        const struct mu_revision *one = &log->items[i - 1];
        const bool precedes_gap =
            i < log->count && one->config_epoch < epoch && epoch < one[1].config_epoch;

        if ((one->config_epoch == epoch || precedes_gap) &&
            (!has_admin || one->admin_epoch == admin)) {
            return one;
        }
    }
    return NULL;
}

static uint32_t
first_with_content(const struct mu_revisions *log)
{
    uint32_t at = log->count - 1;

    while (at > 0 && log->items[at - 1].delta.size > 0) {
        at--;
    }
    return at;
}

static void
refuse(const struct mu_state *state, const char *text, struct mu_errbuf *err)
{
    const struct mu_revisions *log = &state->revisions;
    const struct mu_revision *newest = mu_revision_newest(state);
    const struct mu_revision *oldest;

    if (!newest) {
        mu_errbuf_set(err,
                      "revision \"%.40s\" not found: the cluster has no "
                      "configuration yet",
                      text);
        return;
    }
    oldest = &log->items[first_with_content(log)];
    if (find_number(state, text)) {
        mu_errbuf_set(err,
                      "revision %.40s is no longer stored; the oldest "
                      "available revision is %lld.%lld",
                      text, (long long)oldest->admin_epoch,
                      (long long)oldest->config_epoch);
        return;
    }
    mu_errbuf_set(
        err,
        "revision \"%.40s\" not found; revisions %lld.%lld to "
        "%lld.%lld are available; run \"muster revisions\" to list "
        "them",
        text, (long long)oldest->admin_epoch, (long long)oldest->config_epoch,
        (long long)newest->admin_epoch, (long long)newest->config_epoch);
}

const struct mu_revision *
mu_revision_find(const struct mu_state *state, const char *text,
                 struct mu_errbuf *err)
{
    const struct mu_revision *found = find_number(state, text);

    if (found && mu_revision_has_content(state, found)) {
        return found;
    }
    refuse(state, text, err);
    return NULL;
}

bool
mu_revision_has_content(const struct mu_state *state,
                        const struct mu_revision *revision)
{
    return revision == mu_revision_newest(state) || revision->delta.size > 0;
}

int
mu_revision_content(const struct mu_state *state,
                    const struct mu_revision *revision, struct mu_arena *arena,
                    struct mu_span *ret_xml)
{
    const struct mu_revisions *log = &state->revisions;
    uint32_t at = (uint32_t)(revision - log->items);
    struct mu_span xml = state->config_xml;
    struct mu_arena steps[2]; /* One holds the base, the other the target. */
    int r = 0;

    if (!mu_revision_has_content(state, revision)) {
        return -ENOENT;
    }
    mu_arena_init(&steps[0], CONTENT_ARENA_SIZE_MAX);
    mu_arena_init(&steps[1], CONTENT_ARENA_SIZE_MAX);
    for (uint32_t i = log->count - 1; i > at && r == 0; i--) {
        mu_arena_done(&steps[i % 2]);
        r = mu_delta_apply(&steps[i % 2], xml, log->items[i - 1].delta,
                           MU_CONFIG_SIZE_MAX, &xml);
    }
    if (r == 0) {
        *ret_xml = (struct mu_span){mu_arena_copy(arena, xml.data, xml.size),
                                    xml.size};
    }
    mu_arena_done(&steps[0]);
    mu_arena_done(&steps[1]);
    return r == 0 ? 0 : -EBADMSG;
}

const char *
mu_revision_message(struct mu_arena *arena,
                    const struct mu_revision_author *author)
{
    /* Earlier releases recorded no writer. */
    return mu_revision_is_by_cluster(author) && author->writer == MU_WRITER_UNKNOWN
               ? mu_old_reason_reword_revision(arena, author->message)
               : author->message;
}
