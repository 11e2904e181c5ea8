/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "tools/muster/status/top_view.h"

#include <string.h>

#include "base/text.h"
#include "tools/common/cli/field.h"
#include "tools/common/cli/tool.h"
#include "tools/common/status/load_text.h"
#include "tools/common/status/muster_status.h"
#include "tools/common/status/self_fencing_text.h"
#include "tools/common/status/status_fold.h"
#include "tools/muster/status/top_action.h"

enum {
    EVENTS_SHOWN_MAX = 6,
    FLIGHTS_SHOWN_MAX = 4,
    NAME_WIDTH_MAX = 28,
    CELL_WIDTH_MAX = 12,
    GRID_NODES_MAX = 32,
    PLACES_WIDTH = 30,
    BAR_WIDTH = 10,
    TALL = 18, /* Lines from which on events are shown. */
};

struct screen {
    struct mu_arena *arena;
    const struct mu_top_view_input *input;
    struct mu_top_view *view;
    struct mu_top_view_lines *out;
    MU_VEC(struct mu_top_view_line) rows; /* Of the scrolled part. */
    int64_t now_ms;
    const json_t *listed; /* The status whose entries the main screen lists. */
    unsigned name_width;
    unsigned cell_width; /* 0: there are too many nodes for a grid. */
};

/* Cuts a text to a number of columns, and takes control characters out: what
 * agents print must not move the cursor. */
static const char *
fit(struct screen *screen, const char *text, unsigned width)
{
    char *copy = mu_arena_strdup(screen->arena, text);
    unsigned columns = 0;

    for (char *at = copy; *at; at++) {
        if (((unsigned char)*at & 0xc0) == 0x80) {
            continue;
        }
        if (columns == width) {
            *at = '\0';
            break;
        }
        if ((unsigned char)*at < 0x20 || *at == 0x7f) {
            *at = ' ';
        }
        columns++;
    }
    return copy;
}

static void
line_add(struct screen *screen, enum mu_table_color color, const char *text)
{
    *mu_vec_add(screen->arena, &screen->out->lines) = (struct mu_top_view_line){
        .text = fit(screen, text, screen->view->width), .color = color};
}

/* As above, with something to show for what is missing. */
static const char *
word_of(const json_t *object, const char *name)
{
    return mu_field_text_or(object, name, "?");
}

static const char *
role_of(const json_t *resource)
{
    return mu_field_text_equals(resource, "state", "unknown") ? "unknown"
                                                     : word_of(resource, "role");
}

static void
add_header(struct screen *screen)
{
    const json_t *status = screen->input->status;
    const json_t *cluster = json_object_get(status, "cluster");
    const char *health =
        mu_field_text(cluster, "waiting_for") ? NULL : mu_field_text(status, "health");
    const char *coordinator = mu_field_text(cluster, "coordinator");
    const char *armed = mu_self_fencing_text_armed_count(status, screen->arena);
    const char *problems = mu_muster_status_summarize_problems(screen->listed, screen->arena);
    struct mu_text_buffer text;

    if (screen->input->trouble) {
        line_add(screen, MU_TABLE_RED, screen->input->trouble);
        return;
    }
    mu_text_buffer_init(&text, screen->arena);
    mu_text_buffer_add(&text, "cluster %s  %s %s%s   %s", mu_field_text_or(cluster, "name", "?"),
                       screen->view->is_ascii ? "*" : "●", health ? health : "unknown",
                       mu_muster_status_is_at_risk(status) ? " but at risk" : "",
                       mu_muster_status_quorum(status, "NO QUORUM", screen->arena));
    if (mu_field_is_true(cluster, "remote_fencing_paused")) {
        mu_text_buffer_add(&text, "   FENCING PAUSED");
    }
    if (json_is_integer(json_object_get(cluster, "tolerates"))) {
        int64_t count = mu_field_number(cluster, "tolerates");

        mu_text_buffer_add(&text, "   tolerates %lld node failure%s%s", (long long)count,
                           count == 1 ? "" : "s",
                           mu_field_is_true(cluster, "tolerance_unverified") ? " (unverified)" : "");
    }
    if (json_is_false(json_object_get(cluster, "fencing_enabled"))) {
        mu_text_buffer_add(&text, "   fencing disabled");
    }
    if (armed) {
        mu_text_buffer_add(&text, "   self-fencing: %s", armed);
    }
    if (coordinator) {
        mu_text_buffer_add(&text, "   coordinator %s", coordinator);
    }
    if (problems) {
        mu_text_buffer_add(&text, "   %s", problems);
    } else {
        mu_text_buffer_add(&text, "   %s",
                           mu_field_is_true(cluster, "idle") ? "idle" : "busy");
    }
    if (json_is_object(json_object_get(status, "jobs"))) {
        mu_text_buffer_add(&text, "   jobs: ");
        mu_muster_status_jobs(status, &text);
    }
    line_add(screen,
             !health || strcmp(health, "outage") == 0 ? MU_TABLE_RED
             : mu_muster_status_is_at_risk(status)    ? MU_TABLE_YELLOW
             : strcmp(health, "healthy") == 0         ? MU_TABLE_GREEN
                                                      : MU_TABLE_YELLOW,
             text.data);
}

static const char *
age(struct screen *screen, const json_t *object, const char *name)
{
    int64_t when_ms = mu_field_time_or(object, name, INT64_MIN);

    return when_ms == INT64_MIN
               ? NULL
               : mu_text_make(screen->arena, "%s%s",
                              mu_field_is_true(object, "since_inexact") ? ">" : "",
                              mu_tool_format_span(screen->arena, screen->now_ms - when_ms));
}

static void
row_add(struct screen *screen, enum mu_table_color color, const char *text)
{
    *mu_vec_add(screen->arena, &screen->rows) =
        (struct mu_top_view_line){.text = text, .color = color};
}

static const char *
pad(struct screen *screen, const char *text, unsigned width)
{
    const char *cut = fit(screen, text ? text : "", width - 1);

    return mu_text_make(screen->arena, "%s%*s", cut,
                        (int)(width - mu_table_length(cut)), "");
}

static unsigned
name_width(const struct screen *screen)
{
    unsigned width = 8;

    mu_field_foreach(one, screen->listed, "resources") {
        unsigned length = mu_table_length(mu_field_text(one, "id")) +
                          (mu_field_text(one, "parent") ? 4 : 0);

        width = length > width ? length : width;
    }
    mu_field_foreach(one, screen->listed, "nodes") {
        unsigned length = mu_table_length(mu_field_text(one, "name"));

        width = length > width ? length : width;
    }
    return (width > NAME_WIDTH_MAX ? NAME_WIDTH_MAX : width) + 2;
}

static void
add_node_row(struct screen *screen, const json_t *node)
{
    const char *state = mu_field_text(node, "state");
    const char *since = age(screen, node, "since");
    const char *reason = mu_field_text(node, "reason");
    bool is_online = mu_field_is_true(node, "online");
    const char *overload = mu_load_text_overload(node, screen->arena);
    const char *load = overload ? overload : mu_load_text_brief(node, screen->arena);

    row_add(screen,
            mu_field_is_true(node, "unclean")                                   ? MU_TABLE_RED
            : !is_online || overload || (state && strcmp(state, "online") != 0) ? MU_TABLE_YELLOW
                                                                                : MU_TABLE_PLAIN,
            mu_text_make(screen->arena, "%s%s  %3d resources  %s%s%s%s%s",
                         pad(screen, mu_field_text(node, "name"), screen->name_width),
                         pad(screen, state ? state : "?", CELL_WIDTH_MAX),
                         (int)mu_field_number(node, "resources"),
                         load && is_online ? mu_text_make(screen->arena, "%s  ", load) : "",
                         mu_field_is_true(node, "coordinator") ? "coordinator  "
                         : mu_status_fold_is_remote(node)
                             ? mu_text_make(screen->arena, "%s  ",
                                            mu_muster_status_remote(node, screen->arena))
                             : "",
                         since ? "since " : "", since ? since : "",
                         reason ? mu_text_make(screen->arena, "  %s", reason) : ""));
}

static const char *
note_of(struct screen *screen, const json_t *resource)
{
    const char *pending = mu_field_text(resource, "pending");
    const char *reason = mu_field_text(resource, "reason");
    const char *replication = mu_field_text(json_object_get(resource, "replication"), "text");
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, screen->arena);
    if (mu_field_is_true(resource, "blocked")) {
        mu_text_buffer_add(&text, "blocked");
    }
    if (json_is_false(json_object_get(resource, "managed"))) {
        mu_text_buffer_add(&text, "%sunmanaged", text.length ? ", " : "");
    }
    if (pending) {
        mu_text_buffer_add(&text, "%s%s", text.length ? ", " : "", pending);
    }
    if (reason) {
        mu_text_buffer_add(&text, "%s%s", text.length ? ", " : "", reason);
    }
    if (replication) {
        mu_text_buffer_add(&text, "%s%s", text.length ? ", " : "", replication);
    }
    if (mu_field_text(resource, "names") && text.length > 0) {
        mu_text_buffer_add(&text, "; %s", mu_field_text(resource, "names"));
    }
    return text.data;
}

/* Groups stand in clones, members in groups. */
static unsigned
depth_of(const struct screen *screen, const json_t *resource)
{
    const json_t *resources = json_object_get(screen->listed, "resources");
    const char *parent = mu_field_text(resource, "parent");

    if (!parent) {
        return 0;
    }
    return mu_field_text(mu_field_find(resources, "id", parent), "parent") ? 2
                                                                           : 1;
}

/* What a resource is on a node, as one sign; empty when it is not there. */
static const char *
cell_of(const struct screen *screen, const json_t *resource, const char *node)
{
    const json_t *nodes = json_object_get(resource, "nodes");

    if (!node || !mu_field_contains(nodes, node)) {
        return "";
    }
    if (mu_field_text_equals(resource, "state", "unknown") ||
        mu_field_is_true(
            mu_field_find(json_object_get(screen->input->status, "nodes"), "name", node),
            "unclean")) {
        return "?";
    }
    if (mu_field_is_true(resource, "failed")) {
        return screen->view->is_ascii ? "x" : "✗";
    }
    if (mu_field_text(resource, "pending")) {
        return screen->view->is_ascii ? "~" : "◌";
    }
    if (mu_field_text_equals(resource, "role", "Promoted")) {
        return screen->view->is_ascii ? "P" : "◆";
    }
    return screen->view->is_ascii ? "*" : "●";
}

static unsigned
cell_width(const struct screen *screen)
{
    const json_t *nodes = json_object_get(screen->input->status, "nodes");
    size_t count = json_array_size(nodes);
    unsigned room = screen->view->width / 2;
    unsigned width = 3;

    if (count > GRID_NODES_MAX || screen->input->folded) {
        return 0;
    }
    mu_field_foreach_in(one, nodes) {
        unsigned length = mu_table_length(mu_field_text(one, "name")) + 2;

        width = length > width ? length : width;
    }
    width = width > CELL_WIDTH_MAX ? CELL_WIDTH_MAX : width;
    if (count > 0 && width * count > room) {
        width = room / (unsigned)count;
    }
    return width < 2 ? 2 : width;
}

/* Replaces the cells of the grid with the state and the nodes. */
static const char *
places_of(struct screen *screen, const json_t *resource)
{
    const json_t *nodes = json_object_get(resource, "nodes");
    const char *first = json_string_value(json_array_get(nodes, 0));
    const char *places = mu_field_text(resource, "places");

    if (!places) {
        places = first && json_array_size(nodes) > 1
                     ? mu_text_make(screen->arena, "%s +%zu", first, json_array_size(nodes) - 1)
                     : first;
    }
    return mu_text_make(screen->arena, "%s%s",
                        pad(screen, word_of(resource, "state"), CELL_WIDTH_MAX),
                        pad(screen, places ? places : "-", PLACES_WIDTH));
}

static void
add_resource_row(struct screen *screen, const json_t *resource)
{
    const json_t *nodes = json_object_get(screen->input->status, "nodes");
    const char *note = note_of(screen, resource);
    const bool is_well = mu_status_fold_is_healthy(resource) &&
                         mu_field_is_true(json_object_get(resource, "replication"), "healthy");
    const char *since = age(screen, resource, "since");
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, screen->arena);
    mu_text_buffer_add(&text, "%s",
                       pad(screen,
                           mu_text_make(screen->arena, "%*s%s",
                                        (int)depth_of(screen, resource) * 2, "",
                                        word_of(resource, "id")),
                           screen->name_width));
    if (screen->cell_width == 0) {
        mu_text_buffer_add(&text, "%s", places_of(screen, resource));
        nodes = NULL;
    }
    mu_field_foreach_in(node, nodes) {
        mu_text_buffer_add(&text, "%s",
                           pad(screen, cell_of(screen, resource, mu_field_text(node, "name")),
                               screen->cell_width));
    }
    mu_text_buffer_add(&text, "%s%s", pad(screen, since ? since : "-", 6),
                       note ? note : "");
    row_add(screen,
            mu_field_is_true(resource, "failed") ||
                    mu_field_is_true(resource, "blocked")
                ? MU_TABLE_RED
            : note && !is_well ? MU_TABLE_YELLOW
                               : MU_TABLE_PLAIN,
            text.data);
}

/* Names of the nodes above the columns of the grid. */
static void
add_grid_head(struct screen *screen)
{
    const json_t *nodes = json_object_get(screen->input->status, "nodes");
    struct mu_text_buffer text;

    mu_text_buffer_init(&text, screen->arena);
    mu_text_buffer_add(&text, "%s", pad(screen, "NAME", screen->name_width));
    if (screen->cell_width == 0) {
        mu_text_buffer_add(&text, "%s%s", pad(screen, "STATE", CELL_WIDTH_MAX),
                           pad(screen, "NODE", PLACES_WIDTH));
        nodes = NULL;
    }
    mu_field_foreach_in(node, nodes) {
        mu_text_buffer_add(&text, "%s",
                           pad(screen, mu_field_text(node, "name"), screen->cell_width));
    }
    mu_text_buffer_add(&text, "SINCE NOTE");
    line_add(screen, MU_TABLE_BOLD, text.data);
}

/* Shows as many rows as leave 'below' lines, the selected one among them. */
static void
show_rows(struct screen *screen, size_t below, bool is_selecting)
{
    struct mu_top_view *view = screen->view;
    size_t used = screen->out->lines.count + below;
    size_t room = view->height > used ? view->height - used : 1;
    size_t count = screen->rows.count;

    if (is_selecting) {
        view->selected = count == 0                ? 0
                         : view->selected >= count ? count - 1
                                                   : view->selected;
        if (view->selected < view->first) {
            view->first = view->selected;
        }
        if (view->selected >= view->first + room) {
            view->first = view->selected - room + 1;
        }
    }
    if (view->first + room > count) {
        view->first = count > room ? count - room : 0;
    }
    for (size_t i = 0; i < room; i++) {
        if (view->first + i >= count) {
            line_add(screen, MU_TABLE_PLAIN, "");
            continue;
        }
        line_add(screen, screen->rows.items[view->first + i].color,
                 screen->rows.items[view->first + i].text);
        screen->out->lines.items[screen->out->lines.count - 1].is_selected =
            is_selecting && view->first + i == view->selected;
    }
}

/* The bar is the share of its time-out that an operation has used. */
static void
add_flight(struct screen *screen, const json_t *flight)
{
    int64_t timeout_ms = mu_field_number(flight, "timeout");
    const char *resource = mu_field_text(flight, "resource");
    const char *node = mu_field_text(flight, "node");
    int64_t begun_ms = mu_field_time_or(flight, "since", screen->now_ms);
    int64_t used_ms;
    char bar[BAR_WIDTH + 1] = {0};

    used_ms = screen->now_ms > begun_ms ? screen->now_ms - begun_ms : 0;
    for (int64_t i = 0; i < BAR_WIDTH; i++) {
        bar[i] =
            timeout_ms > 0 && used_ms * BAR_WIDTH > i * timeout_ms ? '#' : '-';
    }
    line_add(screen, MU_TABLE_PLAIN,
             mu_text_make(screen->arena, "  [%s] %s%s%s%s%s   %s%s%s", bar, word_of(flight, "task"),
                          resource ? " " : "", resource ? resource : "", node ? " on " : "",
                          node ? node : "", mu_tool_format_span(screen->arena, used_ms),
                          timeout_ms > 0 ? ", timeout " : "",
                          timeout_ms > 0 ? mu_tool_format_span(screen->arena, timeout_ms) : ""));
}

static void
add_flights(struct screen *screen, unsigned max)
{
    const json_t *flights = json_object_get(screen->input->plan, "flights");
    size_t count = json_array_size(flights);

    if (max == 0) {
        return;
    }
    line_add(screen, MU_TABLE_BOLD,
             mu_text_make(screen->arena, "IN PROGRESS  %zu", count));
    for (size_t i = 0; i < max; i++) {
        add_flight(screen, json_array_get(flights, i));
    }
}

static void
add_event(struct screen *screen, const json_t *event, bool is_row)
{
    const char *at = mu_field_text(event, "at");
    const json_t *operation = json_object_get(event, "operation");
    const char *line =
        mu_text_make(screen->arena, "  %.12s  %s", at && strlen(at) > 11 ? at + 11 : "",
                     mu_field_text_or(event, "text", ""));
    enum mu_table_color color = operation && !mu_field_is_true(operation, "ok")
                                    ? MU_TABLE_RED
                                    : MU_TABLE_PLAIN;

    if (is_row) {
        row_add(screen, color, line);
    } else {
        line_add(screen, color, line);
    }
}

static void
add_events(struct screen *screen, unsigned max)
{
    size_t count = json_array_size(screen->input->events);

    if (max == 0) {
        return;
    }
    line_add(screen, MU_TABLE_BOLD, "EVENTS");
    for (size_t i = count > max ? count - max : 0; i < count; i++) {
        add_event(screen, json_array_get(screen->input->events, i), false);
    }
    for (size_t i = count; i < max; i++) {
        line_add(screen, MU_TABLE_PLAIN, "");
    }
}

static void
add_foot(struct screen *screen, const char *keys)
{
    line_add(screen, MU_TABLE_DIM, keys);
}

static void
build_main(struct screen *screen)
{
    const json_t *flights = json_object_get(screen->input->plan, "flights");
    size_t flying = json_array_size(flights);
    unsigned events = screen->view->height >= TALL ? EVENTS_SHOWN_MAX : 0;
    unsigned shown =
        flying < FLIGHTS_SHOWN_MAX ? (unsigned)flying : FLIGHTS_SHOWN_MAX;

    mu_field_foreach(one, screen->listed, "nodes") {
        add_node_row(screen, one);
    }
    mu_field_foreach(one, screen->listed, "resources") {
        add_resource_row(screen, one);
    }
    add_grid_head(screen);
    show_rows(screen,
              (shown > 0 ? shown + 1 : 0) + (events > 0 ? events + 1 : 0) + 1,
              true);
    add_flights(screen, shown);
    add_events(screen, events);
    add_foot(screen, screen->view->is_ascii
                         ? "arrows select   Enter details   ? keys   q quit"
                         : "↑↓ select   Enter details   ? keys   q quit");
}

/* Rows for a text of several lines. */
static void
add_text(struct screen *screen, const char *text)
{
    while (*text) {
        size_t length = strcspn(text, "\n");

        row_add(screen, MU_TABLE_PLAIN,
                mu_arena_strndup(screen->arena, text, length));
        text += length + (text[length] == '\n' ? 1 : 0);
    }
}

/* What a primitive uses on each node where it is active. */
static void
add_usage(struct screen *screen, const json_t *resource)
{
    mu_field_foreach(node, screen->input->status, "nodes") {
        const char *name = word_of(node, "name");
        const char *usage = mu_load_text_resource(node, word_of(resource, "id"), screen->arena);

        if (usage && mu_field_text_equals(resource, "kind", "primitive") &&
            *cell_of(screen, resource, name)) {
            row_add(screen, MU_TABLE_PLAIN,
                    mu_text_make(screen->arena, "  on %s: %s", name, usage));
        }
    }
}

static void
add_load(struct screen *screen, const json_t *node)
{
    const char *details = mu_load_text_details(node, screen->arena);

    if (details) {
        row_add(screen, MU_TABLE_PLAIN, "");
        row_add(screen, MU_TABLE_BOLD, "LOAD");
        add_text(screen, details);
    }
}

static void
build_resource(struct screen *screen)
{
    const json_t *one =
        mu_field_find(json_object_get(screen->input->status, "resources"), "id",
                      screen->view->item);

    if (!one) {
        row_add(screen, MU_TABLE_YELLOW,
                mu_text_make(screen->arena,
                             "resource \"%s\" is no longer "
                             "configured",
                             screen->view->item ? screen->view->item : "?"));
    } else {
        const char *agent = mu_field_text(one, "agent");
        const char *since = age(screen, one, "since");
        const char *note = note_of(screen, one);

        row_add(screen, MU_TABLE_BOLD,
                mu_text_make(screen->arena, "%s   %s%s%s", word_of(one, "id"),
                             agent ? agent : word_of(one, "kind"),
                             since ? "   since " : "", since ? since : ""));
        row_add(screen, MU_TABLE_PLAIN,
                mu_text_make(screen->arena, "  role %s, target role %s%s%s",
                             role_of(one), word_of(one, "target_role"),
                             note ? "   " : "", note ? note : ""));
        add_usage(screen, one);
    }
    row_add(screen, MU_TABLE_PLAIN, "");
    row_add(screen, MU_TABLE_BOLD, "REASONS");
    add_text(screen, screen->input->reasons ? screen->input->reasons
                                            : "  none available");
    row_add(screen, MU_TABLE_PLAIN, "");
    row_add(screen, MU_TABLE_BOLD, "HISTORY");
    mu_field_foreach_in(event, screen->input->events) {
        const char *resource = mu_field_text(event, "resource");

        if (resource && screen->view->item &&
            strncmp(resource, screen->view->item, strlen(resource)) == 0) {
            add_event(screen, event, true);
        }
    }
    show_rows(screen, 1, false);
    add_foot(screen, screen->view->is_ascii
                         ? "arrows scroll   Esc back   q quit"
                         : "↑↓ scroll   Esc back   q quit");
}

static void
build_node(struct screen *screen)
{
    const json_t *status = screen->input->status;
    const char *item = screen->view->item ? screen->view->item : "?";
    const json_t *node =
        mu_field_find(json_object_get(status, "nodes"), "name", item);
    const char *name;

    if (!node) {
        row_add(screen, MU_TABLE_YELLOW,
                mu_text_make(screen->arena,
                             "node \"%s\" is no longer in the "
                             "cluster",
                             item));
    } else {
        add_node_row(screen, node);
        add_load(screen, node);
    }
    row_add(screen, MU_TABLE_PLAIN, "");
    row_add(screen, MU_TABLE_BOLD, "RESOURCES");
    mu_field_foreach(one, status, "resources") {
        const char *cell = cell_of(screen, one, item);

        if (*cell && mu_field_text_equals(one, "kind", "primitive")) {
            const char *usage = mu_load_text_resource(node, word_of(one, "id"), screen->arena);

            row_add(screen, MU_TABLE_PLAIN,
                    mu_text_make(screen->arena, "  %s %s   %s%s%s", cell, word_of(one, "id"),
                                 role_of(one), usage ? "   " : "", usage ? usage : ""));
        }
    }
    row_add(screen, MU_TABLE_PLAIN, "");
    row_add(screen, MU_TABLE_BOLD, "ATTRIBUTES");
    json_object_foreach(
        (json_t *)(uintptr_t)json_object_get(node, "attributes"), name, node)
    {
        const char *value = json_string_value(node);

        row_add(
            screen, MU_TABLE_PLAIN,
            mu_text_make(screen->arena, "  %s = %s", name, value ? value : ""));
    }
    row_add(screen, MU_TABLE_PLAIN, "");
    row_add(screen, MU_TABLE_BOLD, "HISTORY");
    mu_field_foreach_in(one, screen->input->events) {
        if (mu_field_text_equals(one, "node", item)) {
            add_event(screen, one, true);
        }
    }
    show_rows(screen, 1, false);
    add_foot(screen, screen->view->is_ascii
                         ? "arrows scroll   Esc back   q quit"
                         : "↑↓ scroll   Esc back   q quit");
}

static void
build_keys(struct screen *screen)
{
    static const char *const lines[] = {
        "  arrows, j k         select or scroll",
        "  PgUp PgDn Home g    scroll by page, or go to the top",
        "  Enter               show details and history of the selection",
        "  Esc                 back",
        "  q                   quit",
    };

    row_add(screen, MU_TABLE_BOLD, "KEYS");
    for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++) {
        row_add(screen, MU_TABLE_PLAIN, lines[i]);
    }
    for (int pass = 0; pass < 2; pass++) {
        enum mu_top_view_screen about =
            pass == 0 ? MU_TOP_VIEW_RESOURCE : MU_TOP_VIEW_NODE;

        row_add(screen, MU_TABLE_PLAIN, "");
        row_add(screen, MU_TABLE_BOLD,
                pass == 0 ? "RESOURCE ACTIONS (a preview is shown first)"
                          : "NODE ACTIONS");
        for (size_t i = 0; i < mu_top_action_count; i++) {
            const struct mu_top_action *one = &mu_top_action_items[i];

            if (one->screen == about) {
                row_add(screen, MU_TABLE_PLAIN,
                        mu_text_make(screen->arena, "  %c                   %s",
                                     one->key, one->summary));
            }
        }
    }
    show_rows(screen, 1, false);
    add_foot(screen, "Esc back   q quit");
}

static void
build_action(struct screen *screen)
{
    const char *item = screen->view->item ? screen->view->item : "";

    row_add(screen, MU_TABLE_BOLD,
            mu_text_make(screen->arena, "muster %s", item));
    row_add(screen, MU_TABLE_PLAIN, "");
    add_text(screen, screen->input->reasons ? screen->input->reasons : "");
    show_rows(screen, 1, false);
    add_foot(screen, screen->view->is_done ? "Esc back   q quit"
                                           : "y confirm   Esc cancel");
}

void
mu_top_view_build(struct mu_arena *arena, const struct mu_top_view_input *input,
                  struct mu_top_view *view, struct mu_top_view_lines *ret_lines)
{
    struct screen screen = {
        .arena = arena, .input = input, .view = view, .out = ret_lines};

    memset(ret_lines, 0, sizeof(*ret_lines));
    screen.now_ms = mu_field_time_or(input->status, "now", 0) + input->elapsed_ms;
    screen.listed = input->folded ? input->folded : input->status;
    screen.name_width = name_width(&screen);
    screen.cell_width = cell_width(&screen);
    add_header(&screen);
    switch (view->screen) {
    case MU_TOP_VIEW_MAIN:
        build_main(&screen);
        break;
    case MU_TOP_VIEW_RESOURCE:
        build_resource(&screen);
        break;
    case MU_TOP_VIEW_NODE:
        build_node(&screen);
        break;
    case MU_TOP_VIEW_KEYS:
        build_keys(&screen);
        break;
    case MU_TOP_VIEW_ACTION:
        build_action(&screen);
        break;
    }
    while (ret_lines->lines.count < view->height) {
        line_add(&screen, MU_TABLE_PLAIN, "");
    }
    ret_lines->lines.count = view->height;
}

const char *
mu_top_view_selected(const struct mu_top_view_input *input,
                     const struct mu_top_view *view,
                     enum mu_top_view_screen *ret_screen)
{
    const json_t *listed = input->folded ? input->folded : input->status;
    const json_t *nodes = json_object_get(listed, "nodes");
    size_t count = json_array_size(nodes);
    bool is_node = view->selected < count;
    const json_t *row =
        is_node ? json_array_get(nodes, view->selected)
                : json_array_get(json_object_get(listed, "resources"), view->selected - count);

    *ret_screen = json_object_get(row, "folded") ? MU_TOP_VIEW_MAIN
                  : is_node                      ? MU_TOP_VIEW_NODE
                                                 : MU_TOP_VIEW_RESOURCE;
    return mu_field_text(row, is_node ? "name" : "id");
}
