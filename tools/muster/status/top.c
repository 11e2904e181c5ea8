/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Top: a full screen that shows the cluster as it is, drawn again at each
 * event. The lines come from top_view.c; here they are only drawn. */

#include <curses.h>
#include <errno.h>
#include <locale.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text.h"
#include "client/connection.h"
#include "tools/common/cli/capture.h"
#include "tools/common/client/client.h"
#include "tools/common/status/load_text.h"
#include "tools/common/status/status_fold.h"
#include "tools/muster/commands.h"
#include "tools/muster/status/top_action.h"
#include "tools/muster/status/top_view.h"

enum {
    ANSWER_MS = 5000,
    OPEN_MS = 1000,
    RETRY_MS = 1000, /* Between tries while there is no daemon. */
    TICK_MS = 500,   /* Progress of what is in flight. */
    CALM_MS = 5000,  /* Ages and load, when nothing is in flight. */
    BURST_MS = 20,   /* Events come in bursts: draw once for all of them. */
    EVENTS_MAX = 500,
    REASONS_MS = 3000,
    ACTION_MS = 10000, /* What takes longer goes on without us. */
    REASONS_SIZE_MAX = 1 << 18,
    ITEM_SIZE = 512,
    ESCAPE = 27,
};
#define ARENA_SIZE_MAX ((size_t)1 << 28)

struct top {
    struct mu_tool *tool;
    struct mu_connection *ipc; /* Null while there is no daemon. */
    struct mu_top_view view;
    struct mu_top_view_input input;
    json_t *status;
    json_t *folded;   /* Null for a small cluster; see status_fold.h. */
    bool is_unfolded; /* The user has opened a summary. */
    json_t *plan;
    json_t *events;
    char *item;    /* On the heap: name on the screen of one thing. */
    char *reasons; /* On the heap. */
    const struct mu_top_action *action; /* Proposed, or null. */
    char *target;                       /* On the heap: what it is for. */
    int64_t fetched_ms;
    int64_t tried_ms;
    bool is_over;
};

static void
screen_open(const struct mu_tool *tool)
{
    (void)setlocale(LC_CTYPE, "");
    (void)initscr();
    (void)cbreak();
    (void)noecho();
    (void)keypad(stdscr, TRUE);
    (void)nodelay(stdscr, TRUE);
    (void)curs_set(0);
    (void)set_escdelay(25);
    if (tool->is_color && has_colors()) {
        (void)start_color();
        (void)use_default_colors();
        (void)init_pair(MU_TABLE_GREEN, COLOR_GREEN, -1);
        (void)init_pair(MU_TABLE_YELLOW, COLOR_YELLOW, -1);
        (void)init_pair(MU_TABLE_RED, COLOR_RED, -1);
    }
}

static void
lose(struct top *top)
{
    mu_connection_close(top->ipc);
    top->ipc = NULL;
    top->input.trouble = top->status ? "connection to musterd lost, retrying; "
                                       "showing the last known state"
                                     : "cannot connect to musterd, retrying; "
                                       "to start it, run: systemctl start "
                                       "musterd";
}

/* Returns the answer, or null and the connection is closed. */
static json_t *
ask(struct top *top, const char *name)
{
    struct mu_errbuf err = {0};
    char request[64];
    char *text = NULL;
    json_auto_t *answer = NULL;
    json_t *result;

    if (!top->ipc) {
        return NULL;
    }
    mu_text_format(request, sizeof(request), "{\"request\":\"%s\"}", name);
    if (mu_connection_request(top->ipc, request, ANSWER_MS,
                              &text, &err)) {
        lose(top);
        return NULL;
    }
    answer = json_loads(text, JSON_ALLOW_NUL, NULL);
    result = json_incref(json_object_get(answer, "result"));
    free(text);
    return result;
}

/* Takes the reference to 'status'. */
static void
status_set(struct top *top, json_t *status)
{
    struct mu_arena arena;

    json_decref(top->status);
    json_decref(top->folded);
    mu_arena_init(&arena, ARENA_SIZE_MAX);
    top->status = status;
    top->folded = mu_status_fold(status, &arena);
    mu_arena_done(&arena);
}

static void
input_update(struct top *top)
{
    top->input.status = top->status;
    top->input.folded = top->is_unfolded ? NULL : top->folded;
}

/* Asks for all that the screen shows; connects first when that is needed. */
static void
fetch(struct top *top)
{
    struct mu_errbuf err = {0};
    json_t *status;
    json_t *plan;
    json_t *load;

    top->tried_ms = mu_tool_now_ms();
    if (!top->ipc) {
        json_t *history;

        if (mu_connection_open(NULL, OPEN_MS, &top->ipc, &err)) {
            top->ipc = NULL;
            lose(top);
            return;
        }
        json_decref(ask(top, "events"));
        history = ask(top, "history");
        if (json_is_array(json_object_get(history, "notes"))) {
            json_decref(top->events);
            top->events = json_incref(json_object_get(history, "notes"));
        }
        json_decref(history);
    }
    status = ask(top, "status");
    plan = ask(top, "plan");
    load = ask(top, "load");
    mu_load_text_add_to_status(status, load);
    json_decref(load);
    if (!status || !plan) {
        json_decref(status);
        json_decref(plan);
        lose(top);
        return;
    }
    status_set(top, status);
    json_decref(top->plan);
    top->plan = plan;
    top->fetched_ms = mu_tool_now_ms();
    top->input.trouble = NULL;
}

static void
draw(struct top *top)
{
    struct mu_top_view_lines lines;
    struct mu_arena arena;
    int height;
    int width;

    getmaxyx(stdscr, height, width);
    top->view.height = height > 0 ? (unsigned)height : 1;
    top->view.width = width > 0 ? (unsigned)width : 1;
    input_update(top);
    top->input.plan = top->plan;
    top->input.events = top->events;
    top->input.reasons = top->reasons;
    top->input.elapsed_ms = mu_tool_now_ms() - top->fetched_ms;
    mu_arena_init(&arena, ARENA_SIZE_MAX);
    mu_top_view_build(&arena, &top->input, &top->view, &lines);
    (void)erase();
    for (size_t i = 0; i < lines.lines.count; i++) {
        const struct mu_top_view_line *line = &lines.lines.items[i];
        attr_t look = line->is_selected              ? A_REVERSE
                      : line->color == MU_TABLE_BOLD ? A_BOLD
                      : line->color == MU_TABLE_DIM  ? A_DIM
                                                     : A_NORMAL;
        short pair = line->color == MU_TABLE_GREEN ||
                             line->color == MU_TABLE_YELLOW ||
                             line->color == MU_TABLE_RED
                         ? (short)line->color
                         : 0;

        (void)attr_set(look, pair, NULL);
        (void)mvaddstr((int)i, 0, line->text);
    }
    (void)attr_set(A_NORMAL, 0, NULL);
    (void)refresh();
    mu_arena_done(&arena);
}

/* Takes what a command says as the text of the screen. */
static void
say_of(struct top *top, const char *const *words, int64_t timeout_ms)
{
    struct mu_arena arena;
    char *text = NULL;
    size_t size;

    free(top->reasons);
    top->reasons = NULL;
    mu_arena_init(&arena, ARENA_SIZE_MAX);
    if (mu_capture_run(&arena,
                       &(struct mu_capture){.timeout_ms = timeout_ms,
                                            .size_max = REASONS_SIZE_MAX,
                                            .with_errors = true,
                                            .is_truncated = true,
                                            .keeps_environment = true},
                       words, &text, &size) != -ETIMEDOUT &&
        text) {
        top->reasons = strdup(text);
    }
    mu_arena_done(&arena);
}

/* The reasons are those of 'muster why', and so it is asked. */
static void
reasons_read(struct top *top)
{
    say_of(top, (const char *[]){"/proc/self/exe", "why", top->item, NULL},
           REASONS_MS);
}

static void
enter(struct top *top)
{
    enum mu_top_view_screen screen;
    const char *name;

    input_update(top);
    name = mu_top_view_selected(&top->input, &top->view, &screen);
    if (!name || screen == MU_TOP_VIEW_MAIN) {
        top->is_unfolded |= name != NULL;
        return;
    }
    free(top->item);
    free(top->reasons);
    top->reasons = NULL;
    top->item = strdup(name);
    top->view.item = top->item;
    top->view.screen = screen;
    top->view.first = 0;
    if (screen == MU_TOP_VIEW_RESOURCE && top->item) {
        reasons_read(top);
    }
}

static void
action_do(struct top *top, const char *how, int64_t timeout_ms)
{
    const struct mu_top_action *action = top->action;

    char item[ITEM_SIZE];

    mu_text_format(item, sizeof(item), "%s %s %s", action->level, action->verb,
                   top->target);
    free(top->item);
    top->item = strdup(item);
    top->view.item = top->item;
    say_of(top,
           (const char *[]){"/proc/self/exe", how, action->level, action->verb,
                            top->target, NULL},
           timeout_ms);
}

/* Shows what the command of 'key' would do with what is selected. */
static void
action_propose(struct top *top, int key)
{
    enum mu_top_view_screen screen;
    const struct mu_top_action *action;
    const char *name;

    input_update(top);
    name = mu_top_view_selected(&top->input, &top->view, &screen);
    action = name ? mu_top_action_find(key, screen) : NULL;
    if (!action) {
        return;
    }
    free(top->target);
    top->target = strdup(name);
    top->action = action;
    top->view.screen = MU_TOP_VIEW_ACTION;
    top->view.first = 0;
    top->view.is_done = false;
    if (top->target) {
        action_do(top, "--dry-run", REASONS_MS);
    }
}

static void
take_key(struct top *top, int key)
{
    struct mu_top_view *view = &top->view;
    bool is_main = view->screen == MU_TOP_VIEW_MAIN;
    size_t *at = is_main ? &view->selected : &view->first;
    size_t page = view->height > 4 ? view->height - 4 : 1;

    switch (key) {
    case KEY_UP:
    case 'k':
        *at -= *at > 0 ? 1 : 0;
        break;
    case KEY_DOWN:
    case 'j':
        *at += 1;
        break;
    case KEY_PPAGE:
        *at = *at > page ? *at - page : 0;
        break;
    case KEY_NPAGE:
        *at += page;
        break;
    case KEY_HOME:
    case 'g':
        *at = 0;
        break;
    case '\n':
    case '\r':
    case KEY_ENTER:
    case KEY_RIGHT:
        if (is_main) {
            enter(top);
        }
        break;
    case ESCAPE:
    case KEY_LEFT:
    case KEY_BACKSPACE:
        top->is_unfolded &= !is_main;
        view->screen = MU_TOP_VIEW_MAIN;
        view->first = 0;
        break;
    case 'q':
        top->is_over = true;
        break;
    case '?':
    case 'h':
        view->screen = MU_TOP_VIEW_KEYS;
        view->first = 0;
        break;
    case 'y':
        if (view->screen == MU_TOP_VIEW_ACTION && !view->is_done) {
            view->is_done = true;
            action_do(top, "--yes", ACTION_MS);
        }
        break;
    default: /* KEY_RESIZE too: each drawing takes the size anew. */
        if (is_main) {
            action_propose(top, key);
        }
        break;
    }
}

static void
take_events(struct top *top)
{
    struct mu_errbuf err = {0};
    char *text;

    for (unsigned i = 0; top->ipc && i < EVENTS_MAX; i++) {
        int error = mu_connection_next_event(top->ipc, BURST_MS, &text, &err);

        if (error == -ETIMEDOUT) {
            return;
        }
        if (error) {
            lose(top);
            return;
        }
        (void)json_array_append_new(top->events, json_loads(text, 0, NULL));
        free(text);
        if (json_array_size(top->events) > EVENTS_MAX) {
            (void)json_array_remove(top->events, 0);
        }
    }
}

/* Waits for a key, an event or the next tick. */
static void
turn(struct top *top)
{
    bool is_flying = json_array_size(json_object_get(top->plan, "flights")) > 0;
    struct pollfd fds[2] = {
        {.fd = STDIN_FILENO, .events = POLLIN},
        {.fd = top->ipc ? mu_connection_get_fd(top->ipc) : -1,
         .events = POLLIN}};
    int key;

    (void)poll(fds, 2, !top->ipc ? RETRY_MS : is_flying ? TICK_MS : CALM_MS);
    while ((key = getch()) != ERR) {
        take_key(top, key);
    }
    if (top->ipc && fds[1].revents) {
        take_events(top);
        fetch(top);
    } else if (!top->ipc && mu_tool_now_ms() - top->tried_ms >= RETRY_MS) {
        fetch(top);
    } else if (top->ipc && mu_tool_now_ms() - top->fetched_ms >= CALM_MS) {
        fetch(top);
    }
}

int
mu_muster_top_run(struct mu_tool *tool, int argc, char **argv)
{
    struct top top = {
        .tool = tool, .is_unfolded = tool->is_full, .view.is_ascii = tool->is_ascii};

    if (mu_client_refuse_file(tool)) {
        return MU_TOOL_FAILED;
    }
    if (!isatty(STDIN_FILENO) || !isatty(STDOUT_FILENO) || !getenv("TERM")) {
        return mu_tool_fail(tool, "this command requires a terminal; use "
                                  "\"muster status --watch\" instead");
    }
    top.events = json_array();
    screen_open(tool);
    fetch(&top);
    while (!top.is_over) {
        draw(&top);
        turn(&top);
    }
    (void)endwin();
    mu_connection_close(top.ipc);
    json_decref(top.status);
    json_decref(top.folded);
    json_decref(top.plan);
    json_decref(top.events);
    free(top.item);
    free(top.reasons);
    free(top.target);
    return MU_TOOL_OK;
}
